/* The outcome of a commit, and the rules that follow from it; protocol.c explains them. The functions run on the
 * statement's thread, and take over the errors that they are given. */
#ifndef SC_COMMIT_PROTOCOL_H
#define SC_COMMIT_PROTOCOL_H

#include "base/cancel.h"
#include "base/clock.h"
#include "base/storage.h"
#include "base/warn.h"

enum sc_commit_outcome {
    SC_NOT_COMMITTED, /* proved: only now may files be deleted, or the commit be tried again */
    SC_COMMITTED,
    SC_COMMIT_UNKNOWN, /* it has happened, may still happen, or never will */
};

/* ---- the atomic step ---- */

/* Creates the file that is a table's next version. SC_NOT_COMMITTED without an error: the name is taken. */
struct sc_error *sc_commit_put(const struct sc_storage *s, struct sc_str path, struct sc_str content,
                               enum sc_commit_outcome *ret);

struct sc_commit_doubt {
    const char *what; /* for messages: "the change to …" */
    bool is_answered; /* the server has replied, so the request is no longer on its way */
    /* Reads the state: SC_COMMITTED if it shows the commit, and SC_NOT_COMMITTED if it cannot contain it. *ret is
     * SC_COMMIT_UNKNOWN at first, and does not count after an error. */
    struct sc_error *(*inspect)(void *arg, enum sc_commit_outcome *ret);
    void *arg;
    const struct sc_warner *warner; /* may be NULL */
};

/* For a request that was sent and has failed with e. Returns NULL if it has committed, e if it has not, and else
 * STORAGE_OUTCOME_UNKNOWN. */
struct sc_error *sc_commit_resolve(const struct sc_commit_doubt *d, struct sc_error *e, enum sc_commit_outcome *ret);
/* Whether a client's error leaves open that its request was sent. Lack of memory may stand for any other error. */
bool sc_commit_may_be_sent(const struct sc_error *e);

/* ---- optimistic concurrency ---- */

struct sc_commit_attempt {
    struct sc_arena *a; /* freed after the attempt */
    int64_t number;     /* from 0 */
    enum sc_commit_outcome outcome;
    bool is_void; /* there is nothing to commit */
};

struct sc_commit_loop {
    /* Catches up with the table, tests for conflicts, builds the next version and makes the atomic step. If it has
     * neither committed nor failed, another writer was first. */
    struct sc_error *(*attempt)(void *arg, struct sc_commit_attempt *attempt);
    struct sc_error *(*give_up)(void *arg, int64_t n_attempts); /* the error for that */
    void *arg;
    int64_t retries_max;
    sc_ms timeout_ms, pause_max_ms;
    uint64_t seed; /* of the pauses; rivals must have others */
    const struct sc_clock *clock;
    const struct sc_cancel *cancel;
    struct sc_arena_bank *bank; /* of the attempts' arenas; may be NULL */
};

struct sc_error *sc_commit_retry(const struct sc_commit_loop *loop, enum sc_commit_outcome *ret);

/* ---- reporting ---- */

/* STORAGE_OUTCOME_UNKNOWN and INCOMPLETE_COMMIT. They keep their classes even without memory. */
struct sc_error *sc_commit_unknown(const char *what, struct sc_error *cause);
struct sc_error *sc_commit_incomplete(const char *what, const char *remedy, struct sc_error *cause);
/* For an error in delivering the result of a statement that has committed; NULL stays NULL. */
struct sc_error *sc_commit_result_lost(struct sc_error *cause);
/* Is it of a class that tells the user not to repeat the statement blindly? No layer may replace such an error. */
bool sc_commit_is_reported(const struct sc_error *e);
/* What to return for work that has ended with e, which may be NULL, after a commit with this outcome. */
struct sc_error *sc_commit_report(enum sc_commit_outcome outcome, const struct sc_warner *warner, struct sc_error *e);

#endif
