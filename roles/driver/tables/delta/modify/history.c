/* Under Delta's names, which pipelines read. */
#include "base/json_writer.h"
#include "modify.h"

static struct sc_error *add_list(struct sc_delta_transaction *t, const char *key, struct sc_buf *open_list) {
    struct sc_str text;
    sc_json_close(open_list, ']');
    SC_TRY(sc_buf_finish(open_list, t->a, &text));
    return sc_delta_set_text(t->a, &t->parameters, key, text);
}

static struct sc_error *add_clauses(struct sc_delta_modify *m, enum sc_ast_match match) {
    static const char *const keys[] = {"matchedPredicates", "notMatchedPredicates", "notMatchedBySourcePredicates"};
    struct sc_buf b = {0};
    sc_json_open(&b, NULL, '[');
    for (uint32_t i = 0; i < m->s->n_clauses; i++) {
        if (m->s->clauses[i].match != match)
            continue;
        sc_json_open(&b, NULL, '{');
        sc_json_optional(&b, "predicate", m->change.clause_conditions[i]);
        sc_json_string(&b, "actionType",
                       match == SC_NOT_MATCHED    ? "insert"
                       : m->s->clauses[i].deletes ? "delete"
                                                  : "update");
        sc_json_close(&b, '}');
    }
    return add_list(&m->t, keys[match], &b);
}

static struct sc_error *add_parameters(struct sc_delta_modify *m) {
    struct sc_buf b = {0};
    for (enum sc_ast_match match = SC_MATCHED; m->s->source && match < SC_MATCH_KINDS; match++)
        SC_TRY(add_clauses(m, match));
    sc_json_open(&b, NULL, '[');
    if (m->change.condition)
        sc_json_string(&b, NULL, m->change.condition);
    return add_list(&m->t, "predicate", &b);
}

static struct sc_error *add_metrics(struct sc_delta_modify *m) {
    struct sc_delta_transaction *t = &m->t;
    const struct sc_row_change *c = &m->change;
    const sc_ms now_ms = sc_now(t->x->s->env.clock);
    const bool deletes = m->s->clauses->deletes;
    uint64_t n_written = 0, n_removed_vectors = 0;
    for (size_t i = 0; i < t->added.n; i++)
        n_written += (uint64_t)t->added.v[i]->rows;
    for (size_t i = 0; i < t->removed.n; i++)
        n_removed_vectors += t->removed.v[i]->deleted != NULL;
    const struct {
        const char *of_merge, *of_others;
        uint64_t value;
    } metrics[] = {
        {"numSourceRows", NULL, c->n_source_rows},
        {"numOutputRows", NULL, n_written},
        {"numTargetRowsInserted", NULL, c->counts[SC_ROW_INSERT]},
        {"numTargetRowsUpdated", deletes ? NULL : "numUpdatedRows", sc_rows_updated(c)},
        {"numTargetRowsMatchedUpdated", NULL, c->counts[SC_ROW_UPDATE]},
        {"numTargetRowsNotMatchedBySourceUpdated", NULL, c->counts[SC_ROW_UPDATE_UNMATCHED]},
        {"numTargetRowsDeleted", deletes ? "numDeletedRows" : NULL, sc_rows_deleted(c)},
        {"numTargetRowsMatchedDeleted", NULL, c->counts[SC_ROW_DELETE]},
        {"numTargetRowsNotMatchedBySourceDeleted", NULL, c->counts[SC_ROW_DELETE_UNMATCHED]},
        {"numTargetRowsCopied", "numCopiedRows", n_written - sc_rows_updated(c) - c->counts[SC_ROW_INSERT]},
        {"numTargetFilesAdded", "numAddedFiles", t->added.n},
        {"numTargetBytesAdded", "numAddedBytes", sc_delta_bytes_of(t->added)},
        {"numTargetFilesRemoved", "numRemovedFiles", t->removed.n - m->masked.n},
        {"numTargetBytesRemoved", "numRemovedBytes", sc_delta_bytes_of(t->removed) - sc_delta_bytes_of(m->masked)},
        {"numTargetChangeFilesAdded", "numAddedChangeFiles", t->changes.n},
        {"numTargetDeletionVectorsAdded", "numDeletionVectorsAdded", m->masked.n},
        {"numTargetDeletionVectorsRemoved", "numDeletionVectorsRemoved", n_removed_vectors},
        {"numTargetDeletionVectorsUpdated", "numDeletionVectorsUpdated", m->n_updated_vectors},
        {"executionTimeMs", "executionTimeMs", (uint64_t)(now_ms - m->begun_ms)},
        {"materializeSourceTimeMs", NULL, (uint64_t)c->source_ms},
        {"scanTimeMs", "scanTimeMs", (uint64_t)(m->scanned_ms - m->begun_ms - c->source_ms)},
        {"rewriteTimeMs", "rewriteTimeMs", (uint64_t)(now_ms - m->scanned_ms)},
    };
    for (size_t i = 0; i < SC_COUNTOF(metrics); i++)
        if (m->s->source || metrics[i].of_others)
            SC_TRY(sc_delta_add_metric(t, m->s->source ? metrics[i].of_merge : metrics[i].of_others, metrics[i].value));
    return NULL;
}

/* Spark copies the files that such a MERGE might have changed. Programs then find its metrics in the newest version. */
static bool is_recorded_without_changes(const struct sc_delta_modify *m) {
    const struct sc_row_change *c = &m->change;
    return (c->counts[SC_ROW_KEEP] && c->reads[SC_NOT_MATCHED]) ||
           (m->numbered.n && c->reads[SC_NOT_MATCHED_BY_SOURCE]);
}

struct sc_error *sc_delta_describe_modify(struct sc_delta_modify *m) {
    struct sc_delta_transaction *t = &m->t;
    if (t->added.n || t->removed.n || t->is_redefined || t->app_id.p || is_recorded_without_changes(m))
        t->operation = sc_modify_operation(m->s);
    SC_TRY(add_parameters(m));
    return add_metrics(m);
}
