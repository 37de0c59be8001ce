#include "modify.h"
#include "roles/driver/commands/commands.h"
#include "roles/driver/query/query.h"
#include "roles/driver/session/vended.h"
#include "roles/driver/tables/objects.h"
#include "roles/driver/tables/uses.h"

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

static struct sc_error *analyze(struct sc_modify *m, const struct sc_logical **ret_whole_files) {
    m->name = m->change->name;
    m->x->facts.n = 0; /* a source that reads the table must not see an older version than the one that is changed */
    SC_TRY(sc_modify_analyze(m));
    SC_TRY(sc_modify_assign(m));
    return sc_modify_whole_files(m, ret_whole_files);
}

static struct sc_error *change_rows(struct sc_modify *m) {
    const struct sc_logical *whole_files;
    SC_TRY(analyze(m, &whole_files));
    if (!whole_files)
        SC_TRY(sc_modify_store_changes(m));
    SC_TRY(whole_files ? sc_modify_remove_files(m, whole_files) : sc_modify_remove_rows(m));
    return m->operations->write(m->change);
}

static enum sc_change_operation operation_of(const struct sc_ast_modify *s) {
    return s->source ? SC_OPERATION_MERGE : s->clauses->deletes ? SC_OPERATION_DELETE : SC_OPERATION_UPDATE;
}

/* If that sets m->change, the format's `end` must follow. */
static struct sc_error *begin(struct sc_modify *m, enum sc_access access, const struct sc_table **ret) {
    SC_TRY(sc_modify_find_target(m, ret));
    const struct sc_table *table = *ret;
    const struct sc_provider *format = table->is_view ? NULL : sc_table_format_of(m->x->s, table->format);
    if (!format || !(m->operations = format->row_operations))
        return refuse(m);
    SC_TRY(sc_table_check_use(m->x, SC_USE_WRITES, table, (struct sc_option_list){0},
                              sc_change_operation_name(operation_of(m->s))));
    sc_txn_unlock(&m->x->txn);
    SC_TRY(sc_run_vend(m->x, access, &table));
    if (access == SC_ACCESS_WRITE && !m->follows_loss)
        SC_TRY(sc_change_begin_table(m->x, operation_of(m->s), m->known_as));
    return m->operations->begin(m->x, table, m->s, &m->change);
}

static struct sc_error *attempt(struct sc_modify *m) {
    const struct sc_table *table;
    SC_TRY(begin(m, SC_ACCESS_WRITE, &table));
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

static void record_counts(struct sc_run *x, const struct sc_row_change *c) {
    struct sc_object_change *recorded = sc_change_current(x);
    if (!recorded || !c)
        return;
    recorded->inserted_rows = (int64_t)c->counts[SC_ROW_INSERT];
    recorded->updated_rows = (int64_t)sc_rows_updated(c);
    recorded->deleted_rows = (int64_t)sc_rows_deleted(c);
}

static struct sc_error *modify(struct sc_run *x, const struct sc_ast_statement *s) {
    for (unsigned attempts = 1;; attempts++) {
        struct sc_modify m = {x, x->a, &s->modify, .follows_loss = attempts > 1};
        struct sc_error *e = attempt(&m);
        sc_modify_remove_scratch(&m);
        if (!e)
            record_counts(x, m.change);
        if (!e && m.operations->reports_no_counts)
            return NULL;
        if (!e)
            return report(&m, m.change ? m.change : &(struct sc_row_change){0});
        const bool has_lost_own_rows = e->cls == SC_E_CHECKPOINT_LOST && !m.scratch.path;
        if (!has_lost_own_rows || x->txn.outcome != SC_NOT_COMMITTED || attempts == ATTEMPTS_MAX)
            return e;
        sc_error_free(e);
        if (sc_change_current(x)) /* the next attempt writes the rows again */
            sc_change_current(x)->rows = sc_change_current(x)->files = sc_change_current(x)->bytes = -1;
    }
}

struct sc_error *sc_run_modify(struct sc_run *x, const struct sc_ast_statement *s) {
    const uint32_t depth = x->effects.depth;
    struct sc_error *e = modify(x, s);
    if (x->effects.depth == depth) /* the change has not begun */
        return e;
    sc_change_note_outcome(x, x->txn.outcome);
    return sc_change_end(x, e);
}

/* ---- EXPLAIN ---- */

static struct sc_error *explain(struct sc_modify *m, const struct sc_table *table, uint8_t mode) {
    const char *name = m->name;
    const struct sc_logical *plan;
    SC_TRY(analyze(m, &plan));
    const char *note = plan ? "\nWhole files are removed."
                       : m->s->source
                           ? "\nThe source is computed once and stored, after which the joins are planned again."
                           : "";
    if (!plan)
        SC_TRY(sc_modify_plan_changes(m, false, &plan));
    const char *target = sc_arena_printf(m->a, "%s %s (" SC_STR_FMT ")%s",
                                         m->s->source             ? "MERGE INTO"
                                         : m->s->clauses->deletes ? "DELETE FROM"
                                                                  : "UPDATE",
                                         name, SC_STR_ARG(table->format), note);
    SC_TRY_ALLOC(target);
    return sc_run_explain_plan(m->x, mode, plan, target);
}

struct sc_error *sc_run_explain_modify(struct sc_run *x, const struct sc_ast_statement *s, uint8_t mode) {
    struct sc_modify m = {x, x->a, &s->modify};
    const struct sc_table *table;
    SC_TRY(begin(&m, SC_ACCESS_READ, &table));
    if (!m.change) {
        SC_TRY(sc_run_columns(x, (const char *const[]){"~plan", NULL}));
        return sc_run_row(x, &SC_STR("The table records that this statement was committed, so it would be skipped.\n"));
    }
    struct sc_error *e = explain(&m, table, mode);
    struct sc_error *ended =
        m.operations->end(m.change, e ? e : sc_error_no_memory()); /* any error keeps it from committing */
    if (e)
        return ended;
    sc_error_free(ended);
    return NULL;
}
