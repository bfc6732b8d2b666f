/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <string.h>

#include "base/params.h"
#include "nemesis/fault/parameter.h"

#define PARAMETER_COUNT_MAX 16

const struct fault_parameter *
parameter_find(const struct fault_ops *ops, const char *name)
{
    FOR_EACH_PARAMETER (p, ops)
        if (strcmp(p->name, name) == 0)
            return p;
    return NULL;
}

bool
parameter_is_given(const struct fault *f, const char *name)
{
    return json_object_get(f->params, name) != NULL;
}

/* ---- phrases ---- */

static void
parameter_put_limit(const struct fault_parameter *p, double limit,
                    struct buf *out)
{
    if (p->type != PARAMETER_DURATION)
        buf_printf(out, "%.10g", limit);
    else if (limit > 0 && limit < 1)
        buf_printf(out, "%gms", limit * 1000);
    else
        buf_printf(out, "%gs", limit);
}

static void
parameter_put_range(const struct fault_parameter *p, struct buf *out)
{
    buf_puts(out, p->max == 0 ? "at least " : "from ");
    parameter_put_limit(p, p->min, out);
    if (p->max == 0)
        return;
    buf_puts(out, " to ");
    parameter_put_limit(p, p->max, out);
}

void
parameter_describe(const struct fault_parameter *p, struct buf *out)
{
    const char *separator = " (";

    buf_puts(out, p->help);
    if (p->min != 0 || p->max != 0) {
        buf_puts(out, separator);
        parameter_put_range(p, out);
        separator = "; ";
    }
    for (size_t i = 0; p->words != NULL && p->words[i] != NULL; i++) {
        buf_printf(out, "%s'%s'", i == 0 ? separator : ", ", p->words[i]);
        separator = "; ";
    }
    if (p->required)
        buf_printf(out, "%srequired)", separator);
    else if (p->fallback != NULL)
        buf_printf(out, "%sdefault: %s)", separator, p->fallback);
    else if (separator[0] == ';')
        buf_puts(out, ")");
}

/* ---- checks ---- */

static int
parameter_check_duration(const struct fault_parameter *p, const json_t *params,
                         struct error *err)
{
    CLEANUP(buf_release) struct buf range = {.max = ERROR_TEXT_MAX};
    int64_t ns = 0;
    double seconds;

    if (params_duration(params, p->name, &ns, err) < 0)
        return -1;
    seconds = (double)ns / NS_PER_S;
    if (seconds >= p->min && (p->max == 0 || seconds <= p->max))
        return 0;
    parameter_put_range(p, &range);
    return error_key(err, p->name, "%s must be %s", p->name, buf_text(&range));
}

static int
parameter_check(const struct fault_parameter *p, const json_t *params,
                struct error *err)
{
    const json_t *value = json_object_get(params, p->name);
    const char *text;
    unsigned whole;
    double number;

    if (value == NULL)
        return p->required ? error_key(err, p->name, "%s is required. %s",
                                       p->name, p->help)
                           : 0;
    switch (p->type) {
    case PARAMETER_TEXT:
        return params_string(params, p->name, &text, err);
    case PARAMETER_FLAG:
        return json_is_boolean(value)
                   ? 0
                   : error_key(err, p->name, "%s must be true or false",
                               p->name);
    case PARAMETER_WORD:
        return params_choice(params, p->name, p->words, &whole, err);
    case PARAMETER_WHOLE:
        return params_whole(params, p->name, (unsigned)p->min, (unsigned)p->max,
                            &whole, err);
    case PARAMETER_NUMBER:
        return params_number(params, p->name, p->min, p->max, &number, err);
    case PARAMETER_DURATION:
        return parameter_check_duration(p, params, err);
    case PARAMETER_OWN:
        break;
    }
    return 0;
}

int
parameter_check_all(const struct fault *f, struct error *err)
{
    const char *names[PARAMETER_COUNT_MAX + 1] = {0};
    size_t count = 0;

    FOR_EACH_PARAMETER (p, f->ops) {
        assert(count < PARAMETER_COUNT_MAX);
        names[count++] = p->name;
    }
    if (params_check_keys(f->params, names, err) < 0)
        return -1;
    FOR_EACH_PARAMETER (p, f->ops)
        if (parameter_check(p, f->params, err) < 0)
            return -1;
    return 0;
}

/* ---- values ---- */

static const struct fault_parameter *
parameter_row(const struct fault *f, const char *name, enum parameter_type type)
{
    const struct fault_parameter *p = parameter_find(f->ops, name);

    assert(p != NULL);
    assert(p->type == type);
    return p;
}

static const char *
parameter_text_of(const struct fault *f, const struct fault_parameter *p)
{
    return json_string_value(json_object_get(f->params, p->name))
               ?: p->fallback;
}

const char *
parameter_text(const struct fault *f, const char *name)
{
    return parameter_text_of(f, parameter_row(f, name, PARAMETER_TEXT));
}

bool
parameter_flag(const struct fault *f, const char *name)
{
    const struct fault_parameter *p = parameter_row(f, name, PARAMETER_FLAG);

    return parameter_is_given(f, name)
               ? json_is_true(json_object_get(f->params, name))
               : strcmp(p->fallback ?: "", "true") == 0;
}

unsigned
parameter_word(const struct fault *f, const char *name)
{
    const struct fault_parameter *p = parameter_row(f, name, PARAMETER_WORD);
    unsigned place = 0;

    params_word(name, parameter_text_of(f, p), p->words, &place,
                &(struct error){0});
    return place;
}

unsigned
parameter_whole(const struct fault *f, const char *name)
{
    const struct fault_parameter *p = parameter_row(f, name, PARAMETER_WHOLE);
    unsigned value = (unsigned)strtoul(p->fallback ?: "0", NULL, 10);

    params_whole(f->params, name, (unsigned)p->min, (unsigned)p->max, &value,
                 &(struct error){0});
    return value;
}

double
parameter_number(const struct fault *f, const char *name)
{
    const struct fault_parameter *p = parameter_row(f, name, PARAMETER_NUMBER);

    return parameter_is_given(f, name)
               ? json_number_value(json_object_get(f->params, name))
               : strtod(p->fallback ?: "0", NULL);
}

int64_t
parameter_duration_ns(const struct fault *f, const char *name)
{
    const char *text =
        parameter_text_of(f, parameter_row(f, name, PARAMETER_DURATION));
    int64_t ns = 0;

    return text != NULL && duration_parse(text, &ns) ? ns : 0;
}
