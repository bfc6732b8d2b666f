/* SPDX-License-Identifier: Apache-2.0 */
/* JSON lines are scanned, not parsed: long lines arrive cut off. */
#include "config.h"

#include <ctype.h>
#include <string.h>

#include "base/log-template.h"
#include "base/parse.h"

/* Shorter words of the letters a to f are English: "added", "decade". */
#define TEMPLATE_HEX_MIN 8

struct template_text {
    const char *at, *end;
    bool quoted; /* has backslash escapes */
};

struct template_out {
    char *text;
    size_t len;
    size_t after_word; /* the length after the last word or mask */
    bool masked;       /* that was a mask */
    bool has_word, full;
    bool keeps_states, at_state; /* a number here would name one */
};

/* 'at' is after an opening quote. Returns the closing one, or 'end'. */
static const char *
template_string_end(const char *at, const char *end)
{
    while (at < end && *at != '"')
        at += *at == '\\' && at + 1 < end ? 2 : 1;
    return at;
}

static struct template_text
template_message(const char *line, const char *end)
{
    static const char *const json[] = {"\"msg\":", "\"message\":", NULL};
    static const char *const logfmt[] = {" msg=", NULL};
    bool is_json = line < end && *line == '{';

    if (!is_json && memchr(line, '=', (size_t)(end - line)) == NULL)
        return (struct template_text){line, end, false};
    for (const char *const *key = is_json ? json : logfmt; *key != NULL;
         key++) {
        const char *at = memmem(line, (size_t)(end - line), *key, strlen(*key));

        if (at == NULL)
            continue;
        at += strlen(*key);
        at += at < end && *at == ' ';
        if (at < end && *at == '"')
            return (struct template_text){
                at + 1, template_string_end(at + 1, end), true};
    }
    return (struct template_text){line, end, false};
}

static void
template_put(struct template_out *o, const char *text, size_t len)
{
    o->full |= o->len + len >= LOG_TEMPLATE_MAX;
    if (o->full)
        return;
    memcpy(o->text + o->len, text, len);
    o->len += len;
}

static void
template_put_space(struct template_out *o)
{
    if (o->len > 0 && o->text[o->len - 1] != ' ')
        template_put(o, " ", 1);
}

/* Whether the word is a weekday, month or time zone within a date. */
static bool
template_is_date(const struct template_out *o, const char *word, size_t len,
                 const char *end)
{
    static const char names[] = "Mon Tue Wed Thu Fri Sat Sun Jan Feb Mar Apr "
                                "May Jun Jul Aug Sep Oct Nov Dec UTC GMT ";

    if (len != 3 || !isupper((unsigned char)word[0]))
        return false;
    for (const char *name = names; *name != '\0'; name += 4) {
        if (memcmp(name, word, 3) != 0)
            continue;
        /* "Sat Dec  6": a digit follows within six characters. */
        for (const char *p = word + 3; p < end && p < word + 10; p++)
            if (isdigit((unsigned char)*p))
                return true;
        return o->masked && isupper((unsigned char)word[1]); /* a zone */
    }
    return false;
}

static bool
template_is_variable(const struct template_out *o, const char *word, size_t len,
                     const char *end)
{
    size_t hex = 0;

    for (size_t i = 0; i < len; i++) {
        if (isdigit((unsigned char)word[i]))
            return true;
        hex += isxdigit((unsigned char)word[i]) != 0;
    }
    /* A group of a UUID or of a MAC address can lack digits. */
    if (hex == len && o->masked && o->len == o->after_word + 1 &&
        strchr("-:", o->text[o->after_word]) != NULL)
        return true;
    return (hex == len && len >= TEMPLATE_HEX_MIN) ||
           template_is_date(o, word, len, end);
}

static bool
template_ends_with(const char *word, size_t len, const char *const ends[])
{
    for (; *ends != NULL; ends++)
        if (len >= strlen(*ends) &&
            strncasecmp(word + len - strlen(*ends), *ends, strlen(*ends)) == 0)
            return true;
    return false;
}

/* Returns whether the word is a number that names a state. Call it for each. */
static bool
template_is_state(struct template_out *o, const char *word, size_t len,
                  const char *end)
{
    static const char *const nouns[] = {"state", "role",  "status",
                                        "mode",  "phase", NULL};
    static const char *const links[] = {"from",   "to",      "is", "now",
                                        "change", "changed", NULL};
    const char *next = word + len;
    /* The number begins an address, a time or a fraction. */
    bool is_part = end - next > 1 && (*next == '.' || *next == ':') &&
                   isdigit((unsigned char)next[1]);

    if (o->at_state && len <= 2 && isdigit((unsigned char)word[0]) &&
        isdigit((unsigned char)word[len - 1]) && !is_part) {
        next += next < end && *next == ' ';
        /* Only "->", "=>" and "to" lead to a second state. */
        o->at_state = end - next > 1 &&
                      (next[1] == '>' || strncasecmp(next, "to", 2) == 0);
        return true;
    }
    o->at_state = o->keeps_states &&
                  (template_ends_with(word, len, nouns) ||
                   (o->at_state && template_ends_with(word, len, links)));
    return false;
}

static void
template_put_word(struct template_out *o, const char *word, size_t len,
                  bool variable)
{
    if (!variable) {
        if (!o->has_word) { /* drop the timestamp, but not the "[" of "[INFO" */
            char before = o->len > 0 ? o->text[o->len - 1] : ' ';

            o->len = 0;
            if (strchr("[(<", before) != NULL)
                template_put(o, &before, 1);
        }
        template_put(o, word, len);
        o->has_word = true;
    } else if (o->masked) {
        o->len = o->after_word;
    } else {
        /* -1 and 1 are the same mask. */
        if (o->len > o->after_word + 1 && o->text[o->len - 1] == '-')
            o->len--;
        template_put(o, "#", 1);
    }
    o->masked = variable;
    o->after_word = o->len;
}

static bool
template_in_word(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

/* Consumes one word, escape sequence or character. Returns its length. */
static size_t
template_step(struct template_out *o, const struct template_text *t)
{
    size_t left = (size_t)(t->end - t->at), n = 1;
    unsigned char c = (unsigned char)*t->at;

    if (c >= 0x80) {
        n = c >= 0xf0 ? 4 : c >= 0xe0 ? 3 : 2;
        if (n > left || !utf8_valid(t->at, n))
            return 1;
        if (c != 0xc2 || (unsigned char)t->at[1] >= 0xa0) /* no C1 control */
            template_put_word(o, t->at, n, false);
    } else if (template_in_word(*t->at)) {
        while (n < left && template_in_word(t->at[n]))
            n++;
        template_put_word(o, t->at, n,
                          !template_is_state(o, t->at, n, t->end) &&
                              template_is_variable(o, t->at, n, t->end));
    } else if (c == '\033' && left > 1 && t->at[1] == '[') {
        for (n = 2; n < left && !isalpha((unsigned char)t->at[n]);)
            n++;
        n += n < left;
    } else if (c == '\\' && t->quoted && left > 1) {
        if (t->at[1] == '"' || t->at[1] == '\\' || t->at[1] == '/')
            template_put(o, t->at + 1, 1);
        else
            template_put_space(o);
        n = t->at[1] == 'u' && left >= 6 ? 6 : 2;
    } else if (isgraph(c)) {
        template_put(o, t->at, 1);
    } else {
        template_put_space(o);
    }
    return n;
}

static const char *
template_make(const char *line, size_t len, bool keeps_states,
              char ret[static LOG_TEMPLATE_MAX])
{
    struct template_text t = template_message(line, line + len);
    struct template_out o = {.text = ret, .keeps_states = keeps_states};

    while (t.at < t.end && !o.full)
        t.at += template_step(&o, &t);
    if (!o.has_word)
        o.len = 0;
    while (o.len > 0 && ret[o.len - 1] == ' ')
        o.len--;
    ret[o.len] = '\0';
    return ret;
}

const char *
log_template(const char *line, size_t len, char ret[static LOG_TEMPLATE_MAX])
{
    return template_make(line, len, false, ret);
}

const char *
log_event_template(const char *line, size_t len,
                   char ret[static LOG_TEMPLATE_MAX])
{
    return template_make(line, len, true, ret);
}

static bool
template_contains(const char *pattern, const char *text, size_t len)
{
    const char *end = text + len;

    for (size_t part; *pattern != '\0'; pattern += part) {
        pattern += strspn(pattern, "*");
        part = strcspn(pattern, "*");
        text = memmem(text, (size_t)(end - text), pattern, part);
        if (text == NULL)
            return false;
        text += part;
    }
    return true;
}

bool
log_line_matches(const char *pattern, const char *line, size_t len)
{
    char template[LOG_TEMPLATE_MAX];

    if (template_contains(pattern, line, len))
        return true;
    template_make(line, len, strpbrk(pattern, "0123456789") != NULL, template);
    return template_contains(pattern, template, strlen(template));
}
