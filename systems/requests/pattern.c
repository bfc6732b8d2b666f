/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <assert.h>
#include <stdatomic.h>
#include <string.h>

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include "base/arena.h"
#include "systems/requests/pattern.h"

static void
pattern_free(void *pattern)
{
    pcre2_code_free(pattern);
}

static struct pattern *
pattern_new(const char *source, struct error *err)
{
    PCRE2_UCHAR why[160];
    PCRE2_SIZE offset;
    int code;
    pcre2_code *compiled = pcre2_compile(
        (PCRE2_SPTR)source, PCRE2_ZERO_TERMINATED,
        PCRE2_UTF | PCRE2_UCP | PCRE2_MATCH_INVALID_UTF | PCRE2_ALT_BSUX, &code,
        &offset, NULL);

    if (compiled == NULL) {
        pcre2_get_error_message(code, why, sizeof(why));
        error_set(err, ERROR_CONFIG, "%s at position %zu", why, offset);
    }
    return (struct pattern *)compiled;
}

const struct pattern *
pattern_constant(struct pattern *_Atomic *kept, const char *source)
{
    struct pattern *known = atomic_load(kept), *made;

    if (known != NULL)
        return known;
    made = pattern_new(source, &(struct error){0});
    assert(made != NULL);
    if (atomic_compare_exchange_strong(kept, &known, made))
        return made;
    pattern_free(made);
    return known;
}

const struct pattern *
pattern_compile(struct mempool *p, const char *source, struct error *err)
{
    return mempool_add(p, pattern_new(source, err), pattern_free);
}

unsigned
pattern_group_count(const struct pattern *pattern)
{
    uint32_t count = 0;

    pcre2_pattern_info((const pcre2_code *)pattern, PCRE2_INFO_CAPTURECOUNT,
                       &count);
    return count;
}

bool
pattern_next(const struct pattern *pattern, const char *text, size_t len,
             struct match *m)
{
    pcre2_match_data *data = pcre2_match_data_create(PATTERN_GROUPS_MAX, NULL);
    const PCRE2_SIZE *at;
    int count;

    if (data == NULL)
        arena_out_of_memory(0);
    count = pcre2_match((const pcre2_code *)pattern, (PCRE2_SPTR)text, len,
                        m->end, 0, data, NULL);
    at = pcre2_get_ovector_pointer(data);
    if (count > 0)
        *m = (struct match){.end = at[1] + (at[1] == at[0])};
    for (int i = 0; i < count; i++, at += 2)
        if (at[0] != PCRE2_UNSET && at[0] <= at[1])
            m->group[i] = (struct span){text + at[0], at[1] - at[0]};
    pcre2_match_data_free(data);
    return count > 0;
}

bool
pattern_finds(const struct pattern *pattern, const char *text)
{
    return pattern_next(pattern, text, strlen(text), &(struct match){0});
}

json_t *
pattern_extract(struct mempool *p, const struct pattern *pattern,
                const char *text, size_t len)
{
    struct match m = {0};

    if (!pattern_next(pattern, text, len, &m))
        return NULL;
    return m.group[1].text == NULL
               ? json_null()
               : mempool_string(p, m.group[1].text, m.group[1].len);
}

void
pattern_replace(struct buf *out, const struct pattern *pattern,
                const char *text, size_t len, const char *with)
{
    const char *rest = text;

    for (struct match m = {0}; pattern_next(pattern, text, len, &m);) {
        buf_append(out, rest, (size_t)(m.group[0].text - rest));
        buf_append(out, m.group[1].text ?: "", m.group[1].len);
        buf_puts(out, with);
        rest = m.group[0].text + m.group[0].len;
    }
    buf_append(out, rest, (size_t)(text + len - rest));
}
