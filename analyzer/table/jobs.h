/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The part of a table that a downstream service adds: its calls
 * (base/program/downstream.h), joined with the clients' requests by the names
 * of their jobs.
 *
 *   submission --> job --> task (one step of it) --> calls
 *
 * A tick of a schedule is a job without a submission. Numbers of jobs, tasks,
 * calls and events are TABLE_NONE where there is none.
 *
 * Threads: as the table.
 */
#ifndef ORDEAL_ANALYZER_TABLE_JOBS_H
#define ORDEAL_ANALYZER_TABLE_JOBS_H

#include "analyzer/table/table.h"
#include "base/program/downstream.h"

struct job_call {
    uint32_t begin, end; /* events */
    uint32_t job, task, lane;
    uint16_t node;
    uint8_t result;     /* enum downstream_result */
    uint8_t ending : 2; /* enum downstream_end, if it has an end */
    bool held : 1;      /* a fault delayed it */
};

struct job_task {
    uint32_t step;   /* in 'words' */
    uint32_t effect; /* the first call that had one */
};

enum job_state {
    JOB_UNREAD, /* also an absent job, or a word that is not known */
    JOB_PENDING,
    JOB_FAILED,
    JOB_DONE,
};

/* What a client's attempt has to do with a job. */
struct job_request {
    uint32_t job;
    uint8_t state; /* enum job_state, as a read returned it */
    bool reads, refused;
};

struct job_record {
    uint32_t task;                  /* the first */
    uint32_t first_call, last_call; /* calls */
    uint32_t steps;                 /* that have taken effect */
    uint32_t completed;             /* the event of the last required effect */
    uint32_t troubled;              /* its first call that failed or was slow */
    uint32_t refusals;              /* calls that a fault refused */
    uint32_t moved; /* the event of its first call by a second node */
    bool is_tick;

    /* An outline lacks the rest. */
    uint8_t state;      /* enum job_state: the last one that was read */
    uint32_t operation; /* its first submission */
    uint32_t submitted; /* the event of the first attempt that may count */
    uint32_t accepted;  /* the event of the first acknowledgement */
    /* The operations and the attempts that may have submitted it. */
    uint32_t copies, attempts;
};

/* Numbers names from 0. A decimal number is its own key, and has no text. */
struct job_names {
    struct map map;
    const char **texts;
    uint32_t cap;
};

/* The first call that used its idempotency key in some way. */
struct key_use {
    uint32_t call;
    const char *changed; /* a parameter */
};

struct jobs {
    struct downstream_promises promises;
    struct job_record *items;
    uint32_t count, cap;
    struct job_task *tasks;
    uint32_t task_count, task_cap;
    struct job_call *calls; /* in the order of their arrival */
    uint32_t call_count, call_cap;
    struct job_request *requests; /* by attempt */
    uint32_t request_cap;
    struct job_names names; /* of 'items' */
    struct job_names words; /* of steps and lanes */
    struct map further_tasks;
    struct map unnamed; /* by step: its first effect that names no job */
    /* What calls put around a job's number; NULL: it is not known yet. */
    const char *prefix, *suffix;
    bool has_submissions, has_reads;
    bool has_keys, has_lanes; /* in any call */
    /* By number: a job that a call named before any result had that number. */
    struct map early;
    /* A change that was refused, one that was not, and a key of two steps. */
    struct key_use refused_change, ignored_change, shared_key;
};

/* Returns NULL if the meta declares no downstream service. */
struct jobs *jobs_new(const json_t *meta);
void jobs_free(struct jobs *j);

/* Returns whether the note belongs to a call. A malformed one cuts the table.
 */
bool jobs_add_note(struct table *t, const struct event *e);

/* Adds the invocation or the completion of an attempt. */
void jobs_add_request(struct table *t, const struct event *e, uint32_t attempt);
void jobs_finish(struct table *t);

/* Returns the call that begins with the event, or NULL. 'j' may be NULL. */
const struct job_call *jobs_call_at(const struct jobs *j, uint32_t event);

/* Returns the job with that name, or with the number in it, or TABLE_NONE. */
uint32_t jobs_find(const struct jobs *j, const char *name);

/* A name for people: short, and without control characters. */
struct job_name {
    char s[96];
};
struct job_name jobs_word(const struct job_names *names, uint32_t number);

/* Returns "job 7" or "tick 12". */
struct job_name jobs_name(const struct jobs *j, uint32_t job);

/* Returns the number of calls that name a job, without those of ticks. */
uint32_t jobs_count_calls(const struct jobs *j);

/* Returns whether the caller may have lost patience, or its lease. */
static inline bool
job_call_is_slow(const struct job_call *c)
{
    return c->held || c->end == TABLE_NONE || c->ending == DOWNSTREAM_HUNG_UP;
}

/* Returns whether the service gave the caller an error, or no response. */
static inline bool
job_call_failed(const struct job_call *c)
{
    return c->ending == DOWNSTREAM_DROPPED ||
           (c->result != DOWNSTREAM_EFFECT && c->result != DOWNSTREAM_REPLAYED);
}

#endif
