#include "downgrade.h"
#include "roles/driver/tables/delta/write/log/commit.h"

/* Delta's readers try two older checkpoints in place of one that they cannot read. */
#define BARRIER_CHECKPOINTS 3u
#define RETENTION "delta.dropFeatureTruncateHistory.retentionDuration"
#define DEFAULT_RETENTION "24 hours"

static struct sc_error *require_checkpoint(struct sc_delta_transaction *t) {
    const struct sc_delta_log *log = &t->table.log;
    SC_TRY(sc_delta_log_list(&t->table.log, 0));
    for (size_t i = 0; i < log->checkpoints.n; i++)
        if (log->checkpoints.v[i].version == t->version)
            return NULL;
    return sc_delta_write_checkpoint(t);
}

/* The checkpoint gets a commit of its own, since the one before may have traces. If `truncates`, the versions beyond
 * the retention are then deleted. */
static struct sc_error *add_checkpoint(struct sc_delta_transaction *t, const struct sc_delta_removable *f,
                                       bool truncates) {
    const int64_t since_ms = sc_delta_retained_since_ms(t, RETENTION, DEFAULT_RETENTION);
    t->operation = "Empty Commit";
    t->is_preliminary = true;
    SC_TRY(sc_delta_commit(t));
    struct sc_error *e = require_checkpoint(t);
    if (e)
        return sc_error_because(SC_DELTA_ERR(t, DROP_CHECKPOINT, sc_delta_removable_name(f)), e);
    if (truncates && since_ms > 0)
        SC_TRY(sc_delta_truncate_log(t, since_ms * 1000));
    SC_TRY(sc_delta_begin(t->x, t->change, t));
    return sc_delta_finish_definition(t);
}

struct sc_error *sc_delta_write_barrier(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    for (unsigned i = 0; i < BARRIER_CHECKPOINTS; i++) {
        SC_TRY(add_checkpoint(t, f, false));
        if (sc_delta_version_uses(t->snapshot, f))
            return SC_DELTA_ERR(t, DROP_CONFLICT, sc_delta_removable_name(f));
    }
    return NULL;
}

/* ---- TRUNCATE HISTORY ---- */

static struct sc_error *must_wait(const struct sc_delta_transaction *t, enum sc_error_class cls,
                                  const struct sc_delta_removable *f) {
    const struct sc_str given = sc_json_get_text(&t->properties, RETENTION);
    const struct sc_str period = given.n ? given : SC_STR(DEFAULT_RETENTION);
    return sc_delta_error(
        t, cls, (const char *[2]){sc_delta_removable_name(f), SC_F(SC_STR_FMT " (" RETENTION ")", SC_STR_ARG(period))});
}

struct search {
    struct sc_delta_visitor visitor;
    const struct sc_delta_removable *feature;
    bool is_found;
};

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct search *s = SC_CONTAINER_OF(v, struct search, visitor);
    if (sc_str_eqc(action->key, "metaData"))
        s->is_found |= sc_delta_metadata_uses(action, s->feature);
    else if (s->feature->id == SC_DELTA_FEATURE_DELETION_VECTORS)
        s->is_found |= sc_json_get_first(action, "deletionVector") != NULL;
    return NULL;
}

static struct sc_error *history_uses(struct sc_delta_transaction *t, const struct sc_delta_removable *f, bool *ret) {
    struct sc_delta_log *log = &t->table.log;
    struct search s = {{visit, .log = log}, f};
    const struct sc_delta_snapshot *oldest;
    SC_TRY(sc_delta_log_list(log, 0));
    SC_TRY(sc_delta_read_commits(&s.visitor, log->commits.v, log->commits.n));
    SC_TRY(sc_delta_table_snapshot(&t->table, sc_delta_earliest(log), &oldest));
    *ret = s.is_found || sc_delta_version_uses(oldest, f);
    return NULL;
}

struct sc_error *sc_delta_truncate_history(struct sc_delta_transaction *t, const struct sc_delta_removable *f,
                                           bool was_used) {
    bool is_used;
    SC_TRY(add_checkpoint(t, f, !was_used));
    if (was_used)
        return must_wait(t, SC_E_DELTA_DROP_WAIT, f);
    SC_TRY(history_uses(t, f, &is_used));
    return is_used ? must_wait(t, SC_E_DELTA_DROP_HISTORY, f) : NULL;
}

static struct sc_error *has_protected(struct sc_delta_transaction *t, bool *ret) {
    const struct sc_delta_log *log = &t->table.log;
    const int64_t before = sc_json_get_integer(&t->properties, SC_DELTA_PROTECTED_BEFORE, 0);
    SC_TRY(sc_delta_log_list(&t->table.log, 0));
    *ret = (log->commits.n && log->commits.v->version < before) ||
           (log->checkpoints.n && log->checkpoints.v->version < before);
    return NULL;
}

struct sc_error *sc_delta_truncate_protected(struct sc_delta_transaction *t, const struct sc_delta_removable *f) {
    bool has;
    SC_TRY(has_protected(t, &has));
    if (!has)
        return NULL;
    SC_TRY(add_checkpoint(t, f, true));
    SC_TRY(has_protected(t, &has));
    return has ? must_wait(t, SC_E_DELTA_DROP_PROTECTED, f) : NULL;
}
