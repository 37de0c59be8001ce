/* The commit protocol, which tables of files, Delta, Iceberg and the catalogs all follow.
 *
 * A change is prepared where no reader looks: data files that no version names yet, a staging directory, a request in
 * memory. One atomic step then makes all of it count:
 *
 *   a directory of files    its journal becomes durable, or else its only file gets its name (commit.h)
 *   sparkc's own catalog    the entry is replaced, or the step on files that its intent names is made (intent.h)
 *   Delta                   the log's next file is created, unless it exists
 *   Iceberg                 the next numbered metadata file is created, or a catalog moves its pointer
 *   a metastore             one call
 *
 * THE OUTCOME
 *
 * That step ends as SC_NOT_COMMITTED, SC_COMMITTED or SC_COMMIT_UNKNOWN. The outcome travels beside the error and is
 * never derived from it later, because any layer may replace an error, and making one can fail for lack of memory.
 *
 * An error does not prove that nothing happened. Hive calls its listeners after its commit and passes their errors on;
 * a proxy repeats a request and relays the conflict of the second; a reply is lost. So after any failure of a request
 * that was sent, sc_commit_resolve reads the state:
 *
 *                              the state shows     the state cannot    it cannot be read,
 *                              the commit          contain it          or does not tell
 *   the server has replied     committed           not committed       unknown
 *   it has not                 committed           unknown             unknown
 *
 * Without a reply the request may still be on its way, so its absence proves nothing. Object stores read a conditional
 * write back in the same way (net/store/conditional.c).
 *
 * WHAT EACH OUTCOME ALLOWS
 *
 *   not committed    The prepared files are deleted. If the reason is only that another writer was first, the commit
 *                    is tested against that writer's and tried again (sc_commit_retry). The user gets the error, and
 *                    may repeat the statement.
 *   committed        Nothing is deleted or repeated. Later trouble (a checkpoint, the statement's result, a
 *                    cancellation, lack of memory) is a warning, since whoever sees an error repeats the statement and
 *                    has the rows twice. The exception is a commit that readers cannot see yet: INCOMPLETE_COMMIT and
 *                    METASTORE_NOT_UPDATED say both that it counts and what remains to be done. And where the reply
 *                    itself cannot be delivered, the error is COMMITTED_WITHOUT_RESULT.
 *   unknown          Nothing is deleted or repeated; VACUUM and remove_orphan_files take what turns out to be unused.
 *                    The user gets COMMIT_STATE_UNKNOWN, with the error as its cause.
 *
 * The statement keeps the outcome of its commit in sc_txn.outcome, and sc_commit_report applies it to the error with
 * which the work around that commit ends. Commits that only lead up to the one that the user asked for, such as the
 * record of a VACUUM's start, do not count as the statement's. */
#include "protocol.h"

#include "base/map.h"
#include "base/remote.h"
#include "net/loop/blocking.h"

#define REASON_BYTES (SC_WARNING_MAX_BYTES / 2)

/* ---- reporting ---- */

/* Like that of sc_error_no_memory, such a value is never written or freed. */
static struct sc_error *or_fixed(struct sc_error *e, uint32_t n_params, const struct sc_error *fixed) {
    if (!e->fixed && e->n_params == n_params)
        return e;
    sc_error_free(e);
    return (struct sc_error *)(uintptr_t)fixed;
}

struct sc_error *sc_commit_unknown(const char *what, struct sc_error *cause) {
    static const struct sc_param params[] = {{"path", "the table"}};
    static const struct sc_error fixed = {SC_E_STORAGE_OUTCOME_UNKNOWN, SC_COUNTOF(params),
                                          (struct sc_param *)(uintptr_t)params, .fixed = true};
    if (cause && cause->cls == SC_E_STORAGE_OUTCOME_UNKNOWN)
        return cause;
    struct sc_error *e = SC_ERR(STORAGE_OUTCOME_UNKNOWN, {"path", what ? what : params[0].value});
    return sc_error_because(or_fixed(e, SC_COUNTOF(params), &fixed), cause);
}

struct sc_error *sc_commit_incomplete(const char *what, const char *remedy, struct sc_error *cause) {
    static const struct sc_param params[] = {{"path", "the table"},
                                             {"remedy", "the driver is out of memory; do not repeat the statement"}};
    static const struct sc_error fixed = {SC_E_INCOMPLETE_COMMIT, SC_COUNTOF(params),
                                          (struct sc_param *)(uintptr_t)params, .fixed = true};
    struct sc_error *e = SC_ERR(INCOMPLETE_COMMIT, {"path", what ? what : params[0].value}, {"remedy", remedy});
    return sc_error_because(or_fixed(e, SC_COUNTOF(params), &fixed), cause);
}

struct sc_error *sc_commit_result_lost(struct sc_error *cause) {
    static const struct sc_error fixed = {SC_E_COMMIT_RESULT_LOST, .fixed = true};
    if (!cause || sc_commit_is_reported(cause))
        return cause;
    return sc_error_because(or_fixed(sc_error_new(SC_E_COMMIT_RESULT_LOST, NULL, 0), 0, &fixed), cause);
}

bool sc_commit_is_reported(const struct sc_error *e) {
    return e && (e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN || e->cls == SC_E_INCOMPLETE_COMMIT ||
                 e->cls == SC_E_METASTORE_BEHIND || e->cls == SC_E_COMMIT_RESULT_LOST);
}

static void warn_instead(const struct sc_warner *warner, const char *lead, struct sc_error *e) {
    char reason[REASON_BYTES];
    sc_error_message(e, reason, sizeof reason);
    sc_error_free(e);
    sc_warn(warner, "%s %s", lead, reason);
}

struct sc_error *sc_commit_report(enum sc_commit_outcome outcome, const struct sc_warner *warner, struct sc_error *e) {
    if (!e || outcome == SC_NOT_COMMITTED || sc_commit_is_reported(e))
        return e;
    if (outcome == SC_COMMIT_UNKNOWN)
        return sc_commit_unknown(NULL, e);
    warn_instead(warner, "The change is committed, but a later step has failed.", e);
    return NULL;
}

/* ---- the atomic step ---- */

bool sc_commit_may_be_sent(const struct sc_error *e) {
    return e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN || e->cls == SC_E_OUT_OF_MEMORY;
}

/* A file that is visible while its directory cannot be synced may not outlast a crash, so that is unknown too. */
struct sc_error *sc_commit_put(const struct sc_storage *s, struct sc_str path, struct sc_str content,
                               enum sc_commit_outcome *ret) {
    bool is_created = false;
    struct sc_error *e = s->put_if_absent(s->self, path, content, &is_created);
    const bool is_open = e && (is_created || (sc_storage_is_remote(s, path) ? sc_commit_may_be_sent(e)
                                                                            : e->cls == SC_E_STORAGE_OUTCOME_UNKNOWN));
    *ret = is_open ? SC_COMMIT_UNKNOWN : is_created ? SC_COMMITTED : SC_NOT_COMMITTED;
    return is_open ? sc_commit_unknown(SC_F(SC_STR_FMT, SC_STR_ARG(path)), e) : e;
}

struct sc_error *sc_commit_resolve(const struct sc_commit_doubt *d, struct sc_error *e, enum sc_commit_outcome *ret) {
    *ret = SC_COMMIT_UNKNOWN;
    struct sc_error *unread = d->inspect(d->arg, ret);
    if (unread || (*ret == SC_NOT_COMMITTED && !d->is_answered))
        *ret = SC_COMMIT_UNKNOWN;
    sc_error_free(unread);
    if (*ret != SC_COMMITTED)
        return *ret == SC_NOT_COMMITTED ? e : sc_commit_unknown(d->what, e);
    if (d->is_answered)
        warn_instead(d->warner, "The change is committed in spite of an error.", e);
    else
        sc_error_free(e);
    return NULL;
}

/* ---- optimistic concurrency ---- */

static void pause_before(const struct sc_commit_loop *loop, int64_t number) {
    const sc_ms longest_ms = SC_MIN(SC_MIN(number, INT32_MAX) * SC_MIN(number, INT32_MAX), loop->pause_max_ms);
    if (longest_ms)
        sc_sleep((sc_ms)(sc_mix64(loop->seed + (uint64_t)number) % (uint64_t)(longest_ms + 1)), loop->cancel);
}

struct sc_error *sc_commit_retry(const struct sc_commit_loop *loop, enum sc_commit_outcome *ret) {
    const sc_ms begun_ms = sc_now(loop->clock);
    *ret = SC_NOT_COMMITTED;
    for (int64_t number = 0;; number++) {
        struct sc_arena memory = {.bank = loop->bank};
        struct sc_commit_attempt attempt = {&memory, number};
        SC_TRY(sc_cancel_check(loop->cancel));
        struct sc_error *e = loop->attempt(loop->arg, &attempt);
        sc_arena_free(&memory);
        *ret = attempt.outcome;
        if (e || attempt.is_void || *ret != SC_NOT_COMMITTED)
            return e;
        if (number >= loop->retries_max || sc_now(loop->clock) - begun_ms > loop->timeout_ms)
            return loop->give_up(loop->arg, number + 1);
        pause_before(loop, number);
    }
}
