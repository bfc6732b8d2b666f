/* SPDX-License-Identifier: Apache-2.0 */
/* push.py packs and sends the image. */
#include "config.h"

#include "base/arena.h"
#include "base/buf.h"
#include "base/file.h"
#include "base/json-get.h"
#include "base/log.h"
#include "base/program/python.h"
#include "kubevirt/container.h"
#include "vm-images/architecture.h"
#include "vm-images/image.h"

#define CONTAINER_FILE "pushed" /* in the image's directory */

static json_t *
container_log(json_t *question, struct error *err)
{
    (void)err;
    log_message(json_get_is(question, "ask", "warning") ? LOG_WARNING
                                                        : LOG_INFO,
                "image", "%s", json_get_text(question, "text"));
    return json_null();
}

int
container_push(const struct container_push *p, char **ret, struct error *err)
{
    CLEANUP_FREE char *path = xasprintf("%s/" CONTAINER_FILE, p->dir);
    const struct architecture *a = architecture_of_guests(err);
    json_auto_t *request = NULL, *pushed = NULL;

    if (a == NULL)
        return -1;
    request = json_pack("{s:s, s:s, s:b, s:s}", "directory", p->dir,
                        "reference", p->reference, "plain_http", p->plain_http,
                        "architecture", a->name);
    pushed = python_call("kubevirt/push.py", request, container_log, err);
    if (pushed == NULL ||
        (!p->forget &&
         file_write_atomic(path, json_string_value(pushed),
                           json_string_length(pushed), 0644, err) < 0))
        return -1;
    *ret = xstrdup(json_string_value(pushed));
    return 0;
}

int
container_reference(const char *const packages[], char **ret, struct error *err)
{
    CLEANUP_FREE char *dir = NULL, *path = NULL;
    CLEANUP(buf_release) struct buf option = {.max = 300};
    size_t len = 0;

    for (size_t i = 0; packages != NULL && packages[i] != NULL; i++)
        buf_printf(&option, "%s%s", i == 0 ? " --packages " : ",", packages[i]);
    if (image_path_with(packages, &dir, err) < 0)
        return -1;
    path = xasprintf("%s/" CONTAINER_FILE, dir);
    if (!path_exists(path))
        return error_set(err, ERROR_ENVIRONMENT,
                         "the guest image '%s' is in no registry: push it with "
                         "'ordeal image push REGISTRY/NAME%s', or set 'image'",
                         dir, buf_text(&option));
    *ret = file_read(path, 4096, &len, err);
    return *ret == NULL ? -1 : 0;
}
