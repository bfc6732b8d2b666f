/* SPDX-License-Identifier: Apache-2.0 */
/*
 * PEM armour is searched for by memmem; what stands around it is looked at
 * only there (RFC 7468; the OpenSSH form is the same armour).
 */
#include "config.h"

#include <ctype.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/param.h>

#include "base/secrets/recognize.h"

#define SECRETS_BEGIN "-----BEGIN "
#define SECRETS_KEY "PRIVATE KEY-----"
#define SECRETS_OPENSSH "OPENSSH PRIVATE KEY"
/* "ENCRYPTED", "OPENSSH", "RSA": the longest label in use has 9. */
#define SECRETS_LABEL_MAX 24
#define SECRETS_MATERIAL_MIN 16
#define SECRETS_GAP_MAX 200 /* between the armour and the key, in a string */
#define SECRETS_KUBECONFIG "client-key-data: LS0tLS1CRUdJTi"
#define SECRETS_AGE "AGE-SECRET-KEY-1"
#define SECRETS_TEXT_PROBE_BYTES 8192
#define SECRETS_WORD_MAX 80

/* Patterns of fnmatch(3), in any case. */
#define SECRETS_FILES                                                          \
    "@(*.@(env|key|p12|pfx|jks|keystore|tfvars|tfstate)?(.*)|env.*|"           \
    "?(*[-_.])@(pgpass|netrc)?(.conf)|"                                        \
    "?(*[-_.])@(secret|credential|password|passwd|htpasswd|token|api?(_)key)"  \
    "?(s)?(.@(txt|json|yml|yaml|toml|ini)))"
#define SECRETS_SETTING                                                        \
    "@(*@(password|passwd|passphrase|secret|requirepass|masterauth)|"          \
    "?(*[-_.])@(pass|pwd|pw|token)|*erlang?([-_])cookie|*@(api|access|auth)?(" \
    "[-_])@(key|token)|"                                                       \
    "*secret?([-_])key*|?(*[-_.])authorization)"
/* Short values of these are names. */
#define SECRETS_LONG_SETTING                                                   \
    "@(*key|*token|?(*[-_.])@(auth|salt|cookie)|*credential?(s))"
/* A switch, a number, a version, a path, or a reference to the real value. */
#define SECRETS_NO_VALUE                                                       \
    "@(|true|false|yes|no|on|off|null|nil|none|[0-9]?([0-9])?([0-9])|"         \
    "?([~^>]|>=)+([0-9]).[0-9x]*|?(.)/*|+([*~])|[[{<`]*|$[{(]*|$+([A-Z_0-9])|" \
    "%[({]*|!@(env|ref)*)"

/* The line's end, as it is or as JSON and C write it; NULL: none here. */
static const char *
secrets_line_end(const char *p, const char *end)
{
    static const char *const ends[] = {"\r\n", "\n", "\\r\\n", "\\n"};

    for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++) {
        size_t len = strlen(ends[i]);

        if ((size_t)(end - p) >= len && memcmp(p, ends[i], len) == 0)
            return p + len;
    }
    return NULL;
}

static bool
secrets_material(const char *p, const char *end)
{
    if (end - p >= SECRETS_MATERIAL_MIN && memcmp(p, "Proc-Type:", 10) == 0)
        return true;
    for (int i = 0; i < SECRETS_MATERIAL_MIN; i++)
        if (p + i >= end ||
            !(isalnum((unsigned char)p[i]) || p[i] == '+' || p[i] == '/'))
            return false;
    return true;
}

/* 'p' stands behind "-----BEGIN ".  What follows the armour, or NULL. */
static const char *
secrets_armour_end(const char *p, const char *end)
{
    for (int i = 0; i <= SECRETS_LABEL_MAX; i++, p++) {
        if ((size_t)(end - p) < strlen(SECRETS_KEY))
            return NULL;
        if (memcmp(p, SECRETS_KEY, strlen(SECRETS_KEY)) == 0)
            return p + strlen(SECRETS_KEY);
        if (!isupper((unsigned char)*p) && *p != ' ')
            return NULL;
    }
    return NULL;
}

/* Whether there is armour; with 'material', armour with a key behind it. */
static bool
secrets_find_armour(const void *data, size_t len, bool material)
{
    const char *p = data, *end = p + len, *body;

    for (;;) {
        p = memmem(p, (size_t)(end - p), SECRETS_BEGIN, strlen(SECRETS_BEGIN));
        if (p == NULL)
            return false;
        p += strlen(SECRETS_BEGIN);
        body = secrets_armour_end(p, end);
        if (body != NULL && !material)
            return true;
        if (body != NULL)
            body = secrets_line_end(body, end);
        if (body != NULL && secrets_material(body, end))
            return true;
    }
}

bool
secrets_marker(const void *data, size_t len)
{
    return secrets_find_armour(data, len, false) ||
           memmem(data, len, SECRETS_OPENSSH, strlen(SECRETS_OPENSSH)) != NULL;
}

bool
secrets_key(const void *data, size_t len)
{
    return secrets_find_armour(data, len, true);
}

/* ---- users' files ---- */

static bool
secrets_is_among(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* PKCS #1, #8 and #12 and SEC 1 are a sequence that begins with a small
 * version. */
static bool
secrets_is_der(const unsigned char *p, size_t len)
{
    size_t at = len < 8 || p[1] <= 0x80 ? 2 : 2u + p[1] - 0x80;

    return len >= 8 && p[0] == 0x30 && at <= 4 && p[at] == 2 &&
           p[at + 1] == 1 && (p[at + 2] <= 1 || p[at + 2] == 3) &&
           secrets_is_among((char)p[at + 3], "\x02\x04\x30");
}

static bool
secrets_follows_armour(const char *p, const char *end)
{
    for (int i = 0; i < SECRETS_GAP_MAX && p < end; i++, p++) {
        if (*p == '\\' && p + 1 < end && secrets_is_among(p[1], "nr"))
            p++;
        else if (!secrets_is_among(*p, " \t\r\n\"',+#*\\"))
            break;
    }
    return secrets_material(p, end) ||
           (end - p > 8 &&
            (memcmp(p, "Version:", 8) == 0 || memcmp(p, "Comment:", 8) == 0));
}

bool
secrets_any_key(const void *data, size_t len)
{
    static const char *const armours[] = {SECRETS_KEY,
                                          "PRIVATE KEY BLOCK-----"};
    const char *end = (const char *)data + len;

    for (size_t i = 0; i < sizeof(armours) / sizeof(armours[0]); i++) {
        size_t size = strlen(armours[i]);

        for (const char *p = data;
             (p = memmem(p, (size_t)(end - p), armours[i], size)) != NULL;) {
            const char *from =
                p - MIN(p - (const char *)data, SECRETS_LABEL_MAX);
            bool begins = memmem(from, (size_t)(p - from), "BEGIN ", 6) != NULL;

            p += size;
            if (begins && secrets_follows_armour(p, end))
                return true;
        }
    }
    return secrets_key(data, len) || secrets_is_der(data, len) ||
           (secrets_is_text(data, len) &&
            memmem(data, len, SECRETS_KUBECONFIG, strlen(SECRETS_KUBECONFIG)) !=
                NULL);
}

static bool
secrets_match(const char *pattern, const char *text, size_t len)
{
    char word[SECRETS_WORD_MAX + 1] = "";

    memcpy(word, text, MIN(len, SECRETS_WORD_MAX));
    return fnmatch(pattern, word, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

bool
secrets_file_name(const char *name)
{
    return fnmatch(SECRETS_FILES, name, FNM_EXTMATCH | FNM_CASEFOLD) == 0;
}

bool
secrets_is_text(const void *data, size_t len)
{
    return memchr(data, '\0', MIN(len, SECRETS_TEXT_PROBE_BYTES)) == NULL;
}

static char *
secrets_skip(char *p, const char *end, const char *set)
{
    while (p < end && secrets_is_among(*p, set))
        p++;
    return p;
}

/* Returns what follows the word and its blanks, or 'p' if it is not there. */
static char *
secrets_skip_word(char *p, const char *end, const char *word)
{
    size_t len = strlen(word);

    return (size_t)(end - p) > len && strncasecmp(p, word, len) == 0 &&
                   !isalnum((unsigned char)p[len]) && p[len] != '_'
               ? secrets_skip(p + len, end, " \t")
               : p;
}

bool
secrets_text_key(const char *text, size_t len)
{
    const char *age = memmem(text, len, SECRETS_AGE, strlen(SECRETS_AGE));

    if (age != NULL && age + strlen(SECRETS_AGE) < text + len &&
        isalnum((unsigned char)age[strlen(SECRETS_AGE)]))
        return true;
    return memmem(text, len, "\"kty\"", 5) != NULL &&
           (memmem(text, len, "\"d\"", 3) != NULL ||
            memmem(text, len, "\"k\"", 3) != NULL);
}

bool
secrets_mask_sql(char *text, size_t len)
{
    const char *end = text + len;
    bool found = false;

    for (char *p = text; p < end; p++) {
        char *value, *close;

        if (p > text && !isspace((unsigned char)p[-1]))
            continue;
        value = secrets_skip_word(p, end, "password");
        if (value == p && (value = secrets_skip_word(p, end, "identified")) > p)
            value = secrets_skip_word(value, end, "by");
        if (value == p || value == end || *value != '\'' || value[-1] != ' ')
            continue;
        close = memchr(value + 1, '\'', (size_t)(end - value - 1));
        if (close == NULL || isspace((unsigned char)*++value) ||
            secrets_match(SECRETS_NO_VALUE, value, (size_t)(close - value)))
            continue;
        memset(value, '*', (size_t)(close - value));
        found = true;
    }
    return found;
}

/* Lists of settings give the name as a value: name=X value=Y. Returns the end
 * of that word "value", or 'p'. */
static char *
secrets_skip_to_value(char *p, const char *end)
{
    char *word = secrets_skip(p, end, "\"', \t\r\n");
    char *mark = secrets_skip_word(word, end, "value");

    return mark > word && mark < end && secrets_is_among(*mark, "\":=") ? mark
                                                                        : p;
}

/* Patterns are slow, and most words have none of these. */
static bool
secrets_may_be_setting(const char *name, size_t len)
{
    static const char *const stems[] = {"pass",  "pw",     "secret",
                                        "token", "cookie", "key",
                                        "auth",  "salt",   "credential"};
    char word[SECRETS_WORD_MAX + 1] = "";

    memcpy(word, name, MIN(len, SECRETS_WORD_MAX));
    for (size_t i = 0; i < sizeof(stems) / sizeof(stems[0]); i++)
        if (strcasestr(word, stems[i]) != NULL)
            return true;
    return false;
}

/* One in 64 random keys begins as a path does. */
static bool
secrets_is_no_value(const char *value, size_t len)
{
    char word[SECRETS_WORD_MAX + 1] = "";

    memcpy(word, value, MIN(len, SECRETS_WORD_MAX));
    return secrets_match(SECRETS_NO_VALUE, value, len) &&
           !(word[0] == '/' && strpbrk(word, "._-") == NULL &&
             secrets_looks_random(word));
}

static bool
secrets_names_value(const char *name, size_t name_len, size_t len)
{
    return secrets_match(SECRETS_SETTING, name, name_len) ||
           (len >= SECRETS_MATERIAL_MIN &&
            secrets_match(SECRETS_LONG_SETTING, name, name_len));
}

/* {node} and ${secret:NAME} do, and {{ is a brace. */
static bool
secrets_has_template(const char *value)
{
    for (const char *at = value; (at = strchr(at, '{')) != NULL; at++) {
        size_t len = strspn(at + 1, "abcdefghijklmnopqrstuvwxyz0123456789_.");

        if (at[1] == '{')
            at++;
        else if ((len > 0 && secrets_is_among(at[1 + len], "}|:")) ||
                 (at > value && at[-1] == '$'))
            return true;
    }
    return false;
}

bool
secrets_is_credential(const char *name, const char *value)
{
    return secrets_may_be_setting(name, strlen(name)) &&
           secrets_names_value(name, strlen(name), strlen(value)) &&
           !secrets_is_no_value(value, strlen(value)) &&
           !secrets_has_template(value);
}

static char *
secrets_after_scheme(const char *name, size_t name_len, char *value,
                     const char *end)
{
    static const char *const schemes[] = {"bearer", "basic", "token"};

    if (secrets_match("*authorization", name, name_len))
        for (size_t i = 0; i < sizeof(schemes) / sizeof(schemes[0]); i++)
            value = secrets_skip_word(value, end, schemes[i]);
    return value;
}

const char *
secrets_skip_scheme(const char *name, const char *value)
{
    return secrets_may_be_setting(name, strlen(name))
               ? secrets_after_scheme(name, strlen(name), (char *)value,
                                      value + strlen(value))
               : value;
}

size_t
secrets_narrow(char *data, size_t len)
{
    size_t kept = 0;

    if (len < 2 ||
        (memcmp(data, "\xff\xfe", 2) != 0 && memcmp(data, "\xfe\xff", 2) != 0))
        return len;
    for (size_t at = 2; at < len; at++)
        if (data[at] != '\0')
            data[kept++] = data[at];
    return kept;
}

/* Masks the value that follows the name, which ends at 'p'. Only after the
 * first word of a line, or after an option, is a space a separator. */
static bool
secrets_mask_value(const char *name, char *p, const char *end, bool is_first)
{
    size_t name_len = (size_t)(p - name), len = 0;
    char *mark = secrets_skip(
        secrets_skip(secrets_skip_to_value(p, end), end, "\\\"'"), end, " \t");
    bool is_make = end - mark > 1 && memcmp(mark, "?=", 2) == 0;
    char *value =
        secrets_skip(secrets_skip(mark + is_make, end, ":=>"), end, " \t");
    bool is_bare = value == mark, quoted;
    const char *rest;
    char quote;

    if (is_bare && (value == p || !(is_first || name[0] == '-')))
        return false;
    value = secrets_skip(value, end, "\\"); /* JSON within JSON */
    quoted = value < end && secrets_is_among(*value, "\"'");
    value += quoted;
    quote = value[-1];
    value = secrets_after_scheme(name, name_len, value, end);
    while (value + len < end && value[len] != '\n' &&
           (quoted ? value[len] != quote
                   : !secrets_is_among(value[len], " \t\r<")))
        len++;
    while (quoted && len > 0 && value[len - 1] == '\\')
        len--;
    rest = secrets_skip(value + len, end, "\"' \t\r");
    if (is_bare && name[0] != '-' && rest < end &&
        !secrets_is_among(*rest, "\n#"))
        return false; /* a sentence */
    if (secrets_is_no_value(value, len - (len > 0 && value[len - 1] == ',')) ||
        !secrets_names_value(name, name_len, len))
        return false;
    memset(value, '*', len);
    return true;
}

bool
secrets_mask_settings(char *text, size_t len)
{
    const char *end;
    bool found = false, is_first = true;

    if (len == 0)
        return false;
    end = text + len;
    for (char *p = text; p < end;) {
        const char *name = p;

        while (p < end &&
               (isalnum((unsigned char)*p) || secrets_is_among(*p, "_-.")))
            p++;
        if (p == name) {
            is_first = *p == '\n' || (is_first && isblank((unsigned char)*p));
            p++;
            continue;
        }
        if (secrets_may_be_setting(name, (size_t)(p - name)))
            found |= secrets_mask_value(name, p, end, is_first);
        is_first = is_first && p - name == 3 && memcmp(name, "ENV", 3) == 0;
    }
    return secrets_mask_sql(text, len) || found;
}
