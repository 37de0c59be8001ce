/* The atomic step through a catalog: a commit is staged as a file, and counts once the catalog has ratified that. */
#include "commit.h"
#include "roles/common/storage/path.h"
#include "roles/driver/session/vended.h"

#define SENDS_MAX 2u /* of one proposal, while there is no reply */

struct proposal {
    const struct sc_delta_transaction *t;
    const struct sc_delta_log *log;
    struct sc_proposal sent;
    struct sc_str staged_directory, path;
    struct sc_commit_doubt doubt;
    bool is_taken; /* another writer has its version */
};

/* The catalog has allotted the directory of a new table to this writer alone, so version 0 has its plain name. */
static struct sc_error *stage(struct proposal *p) {
    const struct sc_delta_log *log = p->log;
    const struct sc_storage *s = log->env.storage;
    const int64_t version = p->t->version;
    const struct sc_str directory = version ? p->staged_directory : log->directory;
    struct sc_file_info file;
    struct sc_uuid id;
    SC_TRY(sc_uuid_new(id.text));
    const char *name =
        sc_arena_printf(log->a, "%020" PRId64 "%s%s.json", version, version ? "." : "", version ? id.text : "");
    if (!p->staged_directory.p || !name)
        return sc_error_no_memory();
    SC_TRY_ALLOC((p->path = sc_path_join(log->a, directory, sc_str_c(name))).p);
    SC_TRY(s->make_dir(s->self, p->staged_directory)); /* Delta's own writer expects it in a new table */
    SC_TRY(sc_delta_put_file(log, directory, name, p->sent.actions));
    SC_TRY(s->sync(s->self, directory));
    SC_TRY(s->sync(s->self, log->directory));
    SC_TRY(sc_delta_stat(log, p->path, &file));
    p->sent.commit = (struct sc_staged_commit){version, sc_str_c(name), file.size, file.mtime_us / 1000};
    return NULL;
}

/* The staged name is forgotten after publishing, but the txnId stays. */
static struct sc_error *inspect(void *arg, enum sc_commit_outcome *ret) {
    struct proposal *p = arg;
    const int64_t version = p->t->version;
    struct sc_delta_log now = *p->log;
    const struct sc_delta_commit *winner;
    const struct sc_json_tree **info;
    SC_TRY(sc_delta_log_list(&now, version));
    *ret = SC_NOT_COMMITTED;
    if (now.latest < version)
        return NULL;
    SC_TRY(sc_delta_commit_range(&now, version, version, &winner));
    SC_TRY(sc_delta_commit_infos(&now, winner, 1, &info));
    if (sc_str_eqc(sc_json_get_text(*info, "txnId"), p->t->id.text))
        *ret = SC_COMMITTED;
    else /* even a request that is still on its way can only be refused now */
        p->is_taken = p->doubt.is_answered = true;
    return NULL;
}

/* A catalog ratifies one file for each version, so repeating a proposal cannot commit it twice. */
static struct sc_error *propose(struct proposal *p, enum sc_commit_outcome *ret) {
    const struct sc_committer *c = p->log->committer;
    enum sc_delivery delivery = SC_UNDELIVERED, again;
    struct sc_error *e = c->ns.catalog->ops->ratify(c, &p->sent, &delivery);
    for (unsigned n = 1; e && delivery == SC_UNANSWERED && n < SENDS_MAX; n++) {
        struct sc_error *repeated = c->ns.catalog->ops->ratify(c, &p->sent, &again);
        sc_error_free(repeated ? repeated : e);
        e = repeated ? e : NULL;
    }
    *ret = e ? SC_NOT_COMMITTED : SC_COMMITTED;
    if (!e || delivery == SC_UNDELIVERED)
        return e;
    p->doubt = (struct sc_commit_doubt){p->path.p, delivery == SC_ANSWERED, inspect, p, p->log->env.warner};
    e = sc_commit_resolve(&p->doubt, e, ret);
    if (!p->is_taken)
        return e;
    sc_error_free(e);
    return NULL;
}

static void discard(const struct proposal *p) {
    const struct sc_storage *s = p->log->env.storage;
    sc_error_free(s->remove(s->self, p->path));
    if (!p->t->version)
        sc_error_free(s->remove_empty(s->self, p->staged_directory));
}

/* What dead writers have left is published first, because a catalog takes only so many unpublished commits. */
struct sc_error *sc_delta_ratify(const struct sc_delta_transaction *t, const struct sc_delta_log *log, int64_t time_ms,
                                 struct sc_str content, enum sc_commit_outcome *ret) {
    struct proposal p = {t,
                         log,
                         {.time_ms = time_ms, .actions = content},
                         sc_path_join(log->a, log->directory, SC_STR(SC_DELTA_STAGED_DIRECTORY))};
    struct sc_error *unpublished = sc_delta_publish_staged(log);
    struct sc_error *e = stage(&p);
    *ret = SC_NOT_COMMITTED;
    if (!e)
        e = propose(&p, ret);
    if (*ret == SC_COMMITTED)
        return unpublished || !t->version ? unpublished : sc_delta_publish(log, t->version, content);
    if (*ret == SC_NOT_COMMITTED && p.path.p)
        discard(&p);
    if (e && !e->cause && unpublished)
        return sc_error_because(e, unpublished);
    sc_error_free(unpublished);
    return e;
}
