/* SPDX-License-Identifier: Apache-2.0 */
#include "config.h"

#include <ctype.h>

#include "systems/api/names.h"

/* The last word of a name decides first. */
static const struct {
    enum field_role role;
    const char *last, *any;
} names_roles[] = {
    {FIELD_ID, "id ids uuid uuids guid uid gid pk handle", ""},
    {FIELD_NAME, "name names key keys slug username", ""},
    {FIELD_REVISION, "revision rev version etag seq sequence generation cas",
     ""},
    {FIELD_UNWANTED, "after before since until",
     "wait watch follow block blocking poll delay sleep dry dryrun cursor "
     "continue pretty callback timeout page"},
    {FIELD_LIFETIME, "",
     "ttl expiry expires expire expiration lifetime retention duration "
     "deadline seconds secs ms millis"},
    {FIELD_ADDRESS,
     "url urls uri uris host hosts hostname addr endpoint endpoints "
     "webhook website ip",
     ""},
    {FIELD_PARTY, "from to src dst source target destination dest parent", ""},
    {FIELD_CONTENT,
     "value values val text description data body message comment note notes "
     "content payload memo reason summary amount delta balance by",
     ""},
};

const char *
names_split(struct mempool *p, const char *name)
{
    const unsigned char *text = (const unsigned char *)name;
    SCOPED_BUF(words);

    for (size_t i = 0; text[i] != '\0'; i++) {
        unsigned char before = i == 0 ? ' ' : text[i - 1];
        /* "HTTPServer" has two words, and "IDs" one. */
        bool ends_capitals = isupper(before) && islower(text[i + 1]) &&
                             (text[i + 1] != 's' || islower(text[i + 2]));

        if (!isalnum(text[i]))
            continue;
        if (words.len > 0 &&
            (!isalnum(before) ||
             (isupper(text[i]) && (!isupper(before) || ends_capitals))))
            buf_puts(&words, " ");
        buf_append(&words, &(char){(char)tolower(text[i])}, 1);
    }
    return mempool_copy(p, buf_text(&words), words.len);
}

static bool
names_has_word(const char *list, const char *word, size_t len)
{
    for (size_t one; *list != '\0'; list += one + (list[one] == ' ')) {
        one = strcspn(list, " ");
        if (one == len && memcmp(list, word, len) == 0)
            return true;
    }
    return false;
}

bool
names_share(const char *words, const char *others)
{
    for (size_t len; *words != '\0'; words += len + (words[len] == ' ')) {
        len = strcspn(words, " ");
        if (names_has_word(others, words, len))
            return true;
    }
    return false;
}

/* The result need not be a word, only the same for both forms. */
static const char *
names_singular(struct mempool *p, const char *word, size_t len)
{
    if (len > 4 && memcmp(word + len - 3, "ies", 3) == 0)
        return mempool_printf(p, "%.*sy", (int)len - 3, word);
    if (len > 2 && word[len - 1] == 's')
        len--;
    if (len > 3 && word[len - 1] == 'e' && strchr("sxh", word[len - 2]))
        len--;
    while (len > 3 && word[len - 1] == 's')
        len--;
    return mempool_copy(p, word, len);
}

const char *
names_last_noun(struct mempool *p, const char *words, const char *skipped)
{
    const char *last = "";
    size_t last_len = 0;

    for (size_t len; *words != '\0'; words += len + (words[len] == ' ')) {
        len = strcspn(words, " ");
        if (!names_has_word(skipped, words, len)) {
            last = words;
            last_len = len;
        }
    }
    return names_singular(p, last, last_len);
}

struct field_name
names_read_field(struct mempool *p, const char *name)
{
    const char *words = names_split(p, name), *space = strrchr(words, ' ');
    const char *last = space == NULL ? words : space + 1;
    struct field_name f = {.noun = names_last_noun(p, words, ""), .suffix = ""};

    if (strstr(words, "idempoten") != NULL)
        return (struct field_name){FIELD_KEY, "", ""};
    if (pattern_finds(PATTERN("(?:^| )(?:(?:request|operation|op|correlation|"
                              "dedup\\w*) (?:id|key)|client token)\\z"),
                      words))
        return (struct field_name){FIELD_REQUEST_ID, "", ""};
    if (strcmp(words, "if match") == 0)
        return (struct field_name){FIELD_REVISION, "", "etag"};
    for (size_t i = 0; i < ARRAY_LEN(names_roles) && f.role == FIELD_OTHER; i++)
        if (names_share(last, names_roles[i].last) ||
            names_share(words, names_roles[i].any))
            f.role = names_roles[i].role;
    if (f.role == FIELD_ID || f.role == FIELD_NAME ||
        f.role == FIELD_REVISION) {
        f.noun = names_last_noun(p, words, last);
        f.suffix = f.role == FIELD_ID ? "id" : names_last_noun(p, last, "");
    }
    return f;
}
