/* SPDX-License-Identifier: Apache-2.0 */
/*
 * "ordeal-harm follow MS": what a node's logs have beyond what the driver has
 * read. It waits until one of them has more, for at most MS.
 *
 * Standard input has a cursor for each file that was read before, one a line:
 *
 *   OFFSET FINGERPRINT ID
 *
 * A fingerprint covers the first and the last bytes before the offset. So a
 * cursor follows its content when the file is renamed or copied, and a file
 * that was truncated or replaced is noticed, however long it has grown since.
 * An id is a hash of the path, or of the trailer of a gzip file.
 *
 * The answer has a header for each file, then its path, then BYTES bytes:
 *
 *   CURSOR OFFSET BYTES LEFT FINGERPRINT ID LENGTH-OF-PATH
 *
 * CURSOR counts the lines of the input from 0. With an OFFSET of 0 the file is
 * read again from its start. LEFT bytes did not fit into this answer. For a
 * file that gzip has compressed, all numbers are those of its content.
 *
 * With "sample" after MS, the answer also has a part FOLLOW_SAMPLE. Its first
 * line is about the node and the sample, and each other one about a service:
 *
 *   DISK-BYTES COST-NS
 *   NAME PID PROCESSES MEMORY-BYTES DESCRIPTORS
 *
 * Without MS it answers many questions, and standard input is a socket. A
 * question is a line "MS SAMPLE COUNT", with 0 or 1 for SAMPLE, and COUNT
 * cursors. One byte on that socket follows each answer.
 */
#ifndef ORDEAL_NEMESIS_HARM_FOLLOW_H
#define ORDEAL_NEMESIS_HARM_FOLLOW_H

#include <stdint.h>
#include <string.h>

#define FOLLOW_FILES_MAX 512
#define FOLLOW_FILE_BYTES_MAX (1u << 20)   /* of one file in one answer */
#define FOLLOW_ANSWER_BYTES_MAX (4u << 20) /* of all files */
#define FOLLOW_UNPACKED_BYTES_MAX (128u << 20)
#define FOLLOW_CONSOLE "/data/console"
#define FOLLOW_DISK_UNKNOWN (-1) /* as on the FUSE mount of a local node */

/* Instead of a cursor. */
enum {
    FOLLOW_NEW = -1,
    /* Whole lines of the Antithesis SDKs. The node keeps their offsets. */
    FOLLOW_ASSERTIONS = -2,
    FOLLOW_EMPTY_ASSERTIONS = -3, /* such a file exists, but is empty */
    FOLLOW_TOO_MANY = -4,         /* files */
    FOLLOW_UNREADABLE = -5,       /* the log at this path */
    FOLLOW_SAMPLE = -6,
};

/* Whether a log has a name such as "a.log.1", which only a rotation gives. */
static inline bool
follow_is_rotated(const char *path)
{
    const char *dot = strrchr(path, '.');

    return dot != NULL && strcmp(dot, ".log") != 0;
}

/* FNV-1a. 'hash' is that of the bytes before, or 0. */
static inline uint64_t
follow_hash(uint64_t hash, const char *bytes, size_t len)
{
    hash ^= UINT64_C(0xcbf29ce484222325);
    for (size_t i = 0; i < len; i++)
        hash = (hash ^ (unsigned char)bytes[i]) * UINT64_C(0x100000001b3);
    return hash;
}

#endif
