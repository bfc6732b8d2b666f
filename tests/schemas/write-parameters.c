/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the parameters of each fault and control as JSON schemas, for
 * docs/write-tables. Fails if a row refuses its own default. */
#include "config.h"

#include <err.h>

#include "nemesis/fault/parameter.h"

#define DESCRIPTION_MAX 1024

static json_t *
new_limit(double limit)
{
    return limit == (double)(json_int_t)limit ? json_integer((json_int_t)limit)
                                              : json_real(limit);
}

static json_t *
new_schema(const struct fault_parameter *p)
{
    CLEANUP(buf_release) struct buf text = {.max = DESCRIPTION_MAX};
    json_auto_t *words = json_array();

    parameter_describe(p, &text);
    for (size_t i = 0; p->words != NULL && p->words[i] != NULL; i++)
        json_array_append_new(words, json_string(p->words[i]));
    json_t *schema = json_pack("{s:s}", "description", buf_text(&text));

    if (p->words != NULL)
        json_object_set(schema, p->type == PARAMETER_WORD ? "enum" : "examples",
                        words);
    if (p->type == PARAMETER_TEXT || p->type == PARAMETER_FLAG)
        json_object_set_new(
            schema, "type",
            json_string(p->type == PARAMETER_TEXT ? "string" : "boolean"));
    if (p->type == PARAMETER_WHOLE || p->type == PARAMETER_NUMBER)
        json_object_update_new(
            schema, json_pack("{s:s, s:o, s:o}", "type",
                              p->type == PARAMETER_WHOLE ? "integer" : "number",
                              "minimum", new_limit(p->min), "maximum",
                              new_limit(p->max)));
    if (p->type == PARAMETER_DURATION)
        json_object_set_new(
            schema, "allOf",
            json_pack("[{s:s}]", "$ref", "#/definitions/duration"));
    return schema;
}

static void
check_default(const struct fault_ops *ops, const struct fault_parameter *p)
{
    const struct fault_parameter rows[] = {*p, {0}};
    json_auto_t *params =
        json_pack("{s:o}", p->name,
                  json_loads(p->fallback, JSON_DECODE_ANY, NULL)
                      ?: json_string(p->fallback));
    const struct fault f = {.ops = &(struct fault_ops){.parameters = rows},
                            .params = params};
    struct error why = {0};

    if (parameter_check_all(&f, &why) < 0)
        errx(1, "the default of fault '%s' is refused: %s", ops->name,
             why.text);
}

static void
add_faults(json_t *all, const struct fault_ops *const *faults)
{
    for (; *faults != NULL; faults++) {
        json_t *parameters = json_object();

        FOR_EACH_PARAMETER (p, *faults) {
            if (p->fallback != NULL)
                check_default(*faults, p);
            json_object_set_new(parameters, p->name, new_schema(p));
        }
        json_object_set_new(all, (*faults)->name,
                            json_pack("{s:s, s:b, s:b, s:o}", "description",
                                      (*faults)->description, "nodes_down",
                                      (*faults)->takes_nodes_down, "durability",
                                      (*faults)->breaks_durability,
                                      "parameters", parameters));
    }
}

int
main(void)
{
    json_auto_t *all = json_object();

    add_faults(all, fault_all());
    add_faults(all, fault_controls());
    return json_dumpf(all, stdout, JSON_REAL_PRECISION(10)) < 0;
}
