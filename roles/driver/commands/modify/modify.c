#include "modify.h"
#include "roles/driver/commands/commands.h"
#include "roles/driver/session/vended.h"

/* Attempts whose rows executors hold. Each starts from nothing, so none of them is progress. */
#define ATTEMPTS_MAX 4u

/* A mistyped name is reported first. */
static struct sc_error *refuse(struct sc_modify *m) {
    const struct sc_ast_modify *s = m->s;
    const struct sc_expr *column;
    SC_TRY(sc_modify_analyze(m));
    for (const struct sc_ast_clause *c = s->clauses; c < s->clauses + s->n_clauses; c++)
        for (uint32_t i = 0; i < c->n_assignments && c->assignments[i].column.n; i++)
            SC_TRY(sc_modify_resolve_column(m, c->assignments[i].column, &column));
    return SC_ERR(TABLE_OPERATION, {"tableName", m->name},
                  {"operation", s->source             ? "MERGE INTO TABLE"
                                : s->clauses->deletes ? "DELETE"
                                                      : "UPDATE TABLE"});
}

static struct sc_error *change_rows(struct sc_modify *m) {
    const struct sc_logical *whole_files;
    m->name = m->change->name;
    m->x->facts.n = 0; /* a source that reads the table must not see an older version than the one that is changed */
    SC_TRY(sc_modify_analyze(m));
    SC_TRY(sc_modify_assign(m));
    SC_TRY(sc_modify_whole_files(m, &whole_files));
    if (!whole_files)
        SC_TRY(sc_modify_store_changes(m));
    SC_TRY(whole_files ? sc_modify_remove_files(m, whole_files) : sc_modify_remove_rows(m));
    return m->operations->write(m->change);
}

static struct sc_error *attempt(struct sc_modify *m) {
    const struct sc_table *table;
    SC_TRY(sc_modify_find_target(m, &table));
    const struct sc_provider *format = table->is_view ? NULL : sc_table_format_of(m->x->s, table->format);
    if (!format || !(m->operations = format->row_operations))
        return refuse(m);
    sc_txn_unlock(&m->x->txn);
    SC_TRY(sc_run_vend(m->x, SC_ACCESS_WRITE, &table));
    SC_TRY(m->operations->begin(m->x, table, m->s, &m->change));
    return m->change ? m->operations->end(m->change, change_rows(m)) : NULL;
}

static struct sc_error *report(const struct sc_modify *m, const struct sc_row_change *c) {
    const struct sc_named_count counts[] = {
        {"num_affected_rows", sc_rows_updated(c) + sc_rows_deleted(c) + c->counts[SC_ROW_INSERT]},
        {"num_updated_rows", sc_rows_updated(c)},
        {"num_deleted_rows", sc_rows_deleted(c)},
        {"num_inserted_rows", c->counts[SC_ROW_INSERT]},
    };
    return sc_select_counts(m->x, counts, m->s->source ? SC_COUNTOF(counts) : 1);
}

struct sc_error *sc_run_modify(struct sc_run *x, const struct sc_ast_statement *s) {
    for (unsigned attempts = 1;; attempts++) {
        struct sc_modify m = {x, x->a, &s->modify, .follows_loss = attempts > 1};
        struct sc_error *e = attempt(&m);
        sc_modify_remove_scratch(&m);
        if (!e && m.operations->reports_no_counts)
            return NULL;
        if (!e)
            return report(&m, m.change ? m.change : &(struct sc_row_change){0});
        const bool has_lost_own_rows = e->cls == SC_E_CHECKPOINT_LOST && !m.scratch.path;
        if (!has_lost_own_rows || x->txn.outcome != SC_NOT_COMMITTED || attempts == ATTEMPTS_MAX)
            return e;
        sc_error_free(e);
    }
}
