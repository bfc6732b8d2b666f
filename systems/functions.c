/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <pthread.h>

#include "base/json-get.h"
#include "base/log.h"
#include "base/yaml.h"
#include "systems/functions.h"

static json_t *functions;

static void
functions_load(void)
{
    struct error err = {0};

    functions = yaml_load_data("systems/functions.yaml", &err);
    if (functions == NULL)
        log_warning("system", "%s", err.text);
}

static json_t *
functions_section(const char *name)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;

    pthread_once(&once, functions_load);
    return json_object_get(functions, name);
}

json_t *
functions_stock(void)
{
    return functions_section("stock");
}

json_t *
functions_of(const char *capability)
{
    return json_object_get(functions_stock(), capability)
               ?: json_object_get(functions_section("reference"), capability);
}

bool
functions_carry(const char *field)
{
    return !json_array_has(functions_section("uncarried"), field);
}
