/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Happy path: the program headers, which stand behind the ELF header, tell
 * where the notes are; linkers put them into the first page.
 *
 * Failure modes: numbers that point out of what was read are no notes.
 */
#include "config.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <string.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/buf.h"
#include "base/cleanup.h"
#include "harness/suites/gate/build-id.h"

/* More than headers and notes of any program take. */
#define BUILD_ID_HEAD_BYTES ((size_t)64 << 10)

struct build_id_bytes {
    const unsigned char *p;
    size_t len;
};

/* The bytes from at on, at most len; false: they are not there. */
static bool
build_id_slice(struct build_id_bytes in, uint64_t at, uint64_t len,
               struct build_id_bytes *ret)
{
    if (at > in.len || len > in.len - at)
        return false;
    ret->p = in.p + at;
    ret->len = (size_t)len;
    return true;
}

/* Notes stand one after the other: header, name, description, each padded to
 * four bytes. */
static bool
build_id_in_notes(struct build_id_bytes notes, struct build_id_bytes *ret)
{
    ElfW(Nhdr) note;
    uint64_t at = 0;
    struct build_id_bytes name;

    while (at <= notes.len && notes.len - at >= sizeof(note)) {
        uint64_t name_bytes, id_bytes;

        memcpy(&note, notes.p + at, sizeof(note));
        name_bytes = ((uint64_t)note.n_namesz + 3) & ~UINT64_C(3);
        id_bytes = ((uint64_t)note.n_descsz + 3) & ~UINT64_C(3);
        at += sizeof(note);
        if (note.n_type == NT_GNU_BUILD_ID &&
            build_id_slice(notes, at, sizeof(ELF_NOTE_GNU), &name) &&
            note.n_namesz == sizeof(ELF_NOTE_GNU) &&
            memcmp(name.p, ELF_NOTE_GNU, sizeof(ELF_NOTE_GNU)) == 0)
            return build_id_slice(notes, at + name_bytes, note.n_descsz, ret);
        at += name_bytes + id_bytes;
    }
    return false;
}

static bool
build_id_find(struct build_id_bytes file, struct build_id_bytes *ret)
{
    ElfW(Ehdr) elf;
    ElfW(Phdr) part;
    struct build_id_bytes bytes;

    if (!build_id_slice(file, 0, sizeof(elf), &bytes))
        return false;
    memcpy(&elf, bytes.p, sizeof(elf));
    if (memcmp(elf.e_ident, ELFMAG, SELFMAG) != 0 ||
        elf.e_phentsize != sizeof(part))
        return false;
    for (unsigned i = 0; i < elf.e_phnum; i++) {
        if (!build_id_slice(file, elf.e_phoff + i * sizeof(part), sizeof(part),
                            &bytes))
            return false;
        memcpy(&part, bytes.p, sizeof(part));
        if (part.p_type == PT_NOTE &&
            build_id_slice(file, part.p_offset, part.p_filesz, &bytes) &&
            build_id_in_notes(bytes, ret))
            return true;
    }
    return false;
}

char *
build_id_of(const char *path, struct error *err)
{
    CLEANUP_FREE unsigned char *head = xcalloc(1, BUILD_ID_HEAD_BYTES);
    struct build_id_bytes id;
    struct buf hex;
    CLEANUP_CLOSE int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd < 0 ? -1 : pread(fd, head, BUILD_ID_HEAD_BYTES, 0);

    if (len < 0) {
        error_errno(err, ERROR_ENVIRONMENT, errno, "%s", path);
        return NULL;
    }
    if (!build_id_find((struct build_id_bytes){head, (size_t)len}, &id) ||
        id.len == 0) {
        error_set(err, ERROR_ENVIRONMENT,
                  "%s has no build id (is it linked with --build-id?)", path);
        return NULL;
    }
    buf_init(&hex, 2 * id.len);
    for (size_t i = 0; i < id.len; i++)
        buf_printf(&hex, "%02x", id.p[i]);
    return buf_take(&hex);
}
