#include "commit.h"

#include "roles/driver/tables/delta/rivals.h"

#define RETRY_MINUTES 10
#define STALE_LISTINGS_MAX 100u /* that lack a version which could not be created */
#define CHECKPOINT_INTERVAL 10

/* The next name is also free if the table has been dropped or created anew, or if its log has been cleaned. */
static struct sc_error *check_same_table(const struct sc_delta_transaction *t, const struct sc_delta_log *log) {
    struct sc_delta_log again = *log;
    const struct sc_delta_snapshot *now;
    if (!t->snapshot || sc_delta_stamp(log, t->snapshot->version) == t->snapshot->stamp)
        return NULL;
    SC_TRY(sc_delta_snapshot_get(t->x->s->env.catalog, &again, SC_DELTA_LATEST, &t->x->r->hold, &now));
    if (log->latest >= t->version - 1 && sc_str_eq(sc_json_get_text(now->metadata.action.tree, "id"),
                                                   sc_json_get_text(t->snapshot->metadata.action.tree, "id")))
        return NULL;
    return SC_DELTA_ERR(t, METADATA_CHANGED, "a new table in the place");
}

/* In-commit timestamps ascend, whatever the writers' clocks say. */
static struct sc_error *choose_time(const struct sc_delta_transaction *t, const struct sc_delta_log *log,
                                    int64_t *ret_ms) {
    const struct sc_delta_commit *last = sc_delta_find_commit(log, t->version - 1);
    const struct sc_json_tree **info;
    *ret_ms = sc_delta_now_ms(t);
    if (!last || !sc_delta_is_on(t, "delta.enableInCommitTimestamps"))
        return NULL;
    SC_TRY(sc_delta_commit_infos(log, last, 1, &info));
    const int64_t before_ms = sc_json_get_integer(*info, "inCommitTimestamp", last->file.mtime_us / 1000);
    *ret_ms = SC_MAX(*ret_ms, before_ms + (before_ms < INT64_MAX));
    return NULL;
}

/* Reading a local log's names costs more the longer it is. A commit that the directory's time is too coarse to show
 * still makes the attempt fail. */
static bool can_skip_listing(const struct sc_delta_transaction *t, const struct sc_delta_log *log) {
    const struct sc_delta_commit *read = sc_delta_find_commit(log, t->version - 1);
    struct sc_file_info now = {0};
    if (!read || !(log->is_whole || log->is_probed) || !t->log_time_us || t->log_time_us != sc_delta_log_time_us(log))
        return false;
    sc_error_free(sc_delta_stat(log, read->file.path, &now));
    return now.path.n && now.size == read->file.size && now.mtime_us == read->file.mtime_us &&
           now.version == read->file.version;
}

/* Takes the error, which may be NULL. */
static void warn_after_commit(const struct sc_delta_transaction *t, const char *problem, struct sc_error *e) {
    char why[SC_WARNING_MAX_BYTES / 2];
    if (!e)
        return;
    sc_error_message(e, why, sizeof why);
    sc_error_free(e);
    sc_warn(t->x->reader.warner, "Version %" PRId64 " of %s is committed, but %s: %s", t->version, t->table.path.p,
            problem, why);
}

static struct sc_error *put_through_catalog(struct sc_delta_transaction *t, const struct sc_delta_log *log,
                                            int64_t time_ms, struct sc_str content, enum sc_commit_outcome *ret) {
    struct sc_error *e = sc_delta_ratify(t, log, time_ms, content, ret);
    if (*ret != SC_COMMITTED)
        return e;
    t->is_unpublished = e != NULL;
    warn_after_commit(t, "publishing it in the log is left to the next writer", e);
    return NULL;
}

static struct sc_error *put_in_directory(struct sc_delta_transaction *t, const struct sc_delta_log *log,
                                         struct sc_str path, struct sc_str content, enum sc_commit_outcome *ret) {
    bool is_replaced;
    SC_TRY(sc_commit_put(log->env.storage, path, content, ret));
    if (*ret != SC_COMMITTED)
        return NULL;
    struct sc_error *e = sc_delta_settle_own(t->x, log, &t->trail, t->version, content.n, &is_replaced);
    *ret = e ? SC_COMMIT_UNKNOWN : is_replaced ? SC_NOT_COMMITTED : SC_COMMITTED;
    return e ? sc_commit_unknown(path.p, e) : NULL;
}

/* Moves the transaction past the commits of other writers, unless the last of them turns out to be replaced. */
static struct sc_error *catch_up(struct sc_delta_transaction *t, const struct sc_delta_log *log,
                                 bool *ret_is_replaced) {
    const struct sc_delta_trail trail = t->trail;
    const int64_t version = t->version;
    struct sc_error *e = sc_delta_rebase(t, log);
    *ret_is_replaced = e && e->cls == SC_E_FILE_CHANGED;
    if (!e)
        e = sc_delta_settle_latest(t->x, log, &t->trail, ret_is_replaced);
    if (!*ret_is_replaced)
        return e;
    sc_error_free(e);
    t->trail = trail;
    t->version = version;
    return NULL;
}

static struct sc_error *put_version(struct sc_delta_transaction *t, struct sc_commit_attempt *attempt,
                                    struct sc_buf *content) {
    struct sc_delta_log log = t->table.log;
    const struct sc_storage *s = log.env.storage;
    bool is_replaced = false;
    int64_t time_ms;
    log.a = attempt->a;
    if (attempt->number || !can_skip_listing(t, &log))
        SC_TRY(sc_delta_log_list(&log, t->snapshot ? SC_MAX(t->snapshot->version - SC_DELTA_TRAIL_VERSIONS, 0) : 0));
    SC_TRY(check_same_table(t, &log));
    if (log.latest >= t->version)
        SC_TRY(catch_up(t, &log, &is_replaced));
    if (is_replaced)
        return NULL;
    SC_TRY(sc_delta_check_trail(t->x, &log, &t->trail));
    SC_TRY(choose_time(t, &log, &time_ms));
    SC_TRY(sc_delta_put_actions(t, time_ms, content));
    const struct sc_str path = sc_delta_commit_path(&log, t->version);
    SC_TRY_ALLOC(path.p);
    if (!t->snapshot) {
        SC_TRY(s->make_dir(s->self, log.directory));
        SC_TRY(s->sync(s->self, log.root));
    }
    const struct sc_str text = {(const char *)content->p, content->n};
    return log.committer ? put_through_catalog(t, &log, time_ms, text, &attempt->outcome)
                         : put_in_directory(t, &log, path, text, &attempt->outcome);
}

struct commit {
    struct sc_delta_transaction *t;
    unsigned n_stale; /* listings in a row */
};

static struct sc_error *take_version(void *arg, struct sc_commit_attempt *attempt) {
    struct commit *c = arg;
    struct sc_delta_transaction *t = c->t;
    const int64_t version = t->version;
    struct sc_buf content = {0};
    if ((attempt->is_void = !t->operation))
        return NULL;
    if (c->n_stale > STALE_LISTINGS_MAX)
        return SC_ERR(DELTA_LOG_CORRUPT, {"path", sc_delta_commit_path(&t->table.log, t->version).p},
                      {"reason", "the name is taken, but is not listed as a file"});
    struct sc_error *e = put_version(t, attempt, &content);
    sc_buf_free(&content);
    c->n_stale = t->version == version ? c->n_stale + 1 : 0;
    return e;
}

static struct sc_error *give_up(void *arg, int64_t n_attempts) {
    const struct commit *c = arg;
    (void)n_attempts;
    return SC_DELTA_ERR(c->t, COMMIT_RETRIES, SC_F("%d minutes", RETRY_MINUTES));
}

static struct sc_error *maintain_log(struct sc_delta_transaction *t) {
    const int64_t interval = sc_json_get_integer(&t->properties, "delta.checkpointInterval", 0);
    if (t->is_unpublished) /* only a published version may have a checkpoint */
        return NULL;
    if (!t->protects_history && (!t->version || t->version % (interval > 0 ? interval : CHECKPOINT_INTERVAL)))
        return NULL;
    const bool cleans = sc_delta_may_have_expired(t);
    const int64_t from = cleans ? 0 : sc_delta_last_checkpoint(&t->table.log);
    SC_TRY(sc_delta_log_since_checkpoint(&t->table.log, from < t->version ? from : 0, t->version));
    struct sc_error *e = sc_delta_write_checkpoint(t);
    if (sc_delta_is_damage(e) && !t->table.log.is_whole) {
        sc_error_free(e);
        SC_TRY(sc_delta_log_list(&t->table.log, 0));
        e = sc_delta_write_checkpoint(t);
    }
    return e || !cleans ? e : sc_delta_clean_log(t);
}

struct sc_error *sc_delta_commit(struct sc_delta_transaction *t) {
    const struct sc_str path = sc_delta_commit_path(&t->table.log, t->version);
    SC_TRY_ALLOC(path.p);
    if (t->removed.n && t->change->kind != SC_CHANGE_ROWS && !sc_json_get(&t->metrics, "numRemovedFiles")) {
        SC_TRY(sc_delta_add_metric(t, "numRemovedFiles", t->removed.n));
        SC_TRY(sc_delta_add_metric(t, "numRemovedBytes", sc_delta_bytes_of(t->removed)));
    }
    /* Each lost attempt is another writer's progress, so there is no pause. */
    const struct sc_commit_loop loop = {take_version, give_up, &(struct commit){t}, INT64_MAX,
                                        (sc_ms)RETRY_MINUTES * 60 * 1000};
    struct sc_error *e = sc_table_change_commit(t->x, t->change, loop, path, &t->outcome);
    if (t->is_preliminary && !e)
        t->x->txn.outcome = SC_NOT_COMMITTED;
    if (e || t->outcome != SC_COMMITTED)
        return e;
    e = maintain_log(t);
    if (!e)
        sc_delta_note_commit(t->x->s->env.catalog, &t->table.log);
    warn_after_commit(t, "its checkpoint or the clean-up of the log has failed", e);
    warn_after_commit(t, "its symlink manifests are out of date until GENERATE is run", sc_delta_update_manifests(t));
    return NULL;
}
