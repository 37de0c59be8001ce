/* Each thread inserts through a connection of its own, in one transaction that it commits when it leaves the pipeline.
 * To wait for the other threads would hang: one of them may be waiting in the database for a key that this one holds.
 * The scheduler runs such a task again only if it reports that none of its threads has got as far as committing. */
#include "jdbc.h"
#include "roles/common/serde/forms.h"
#include "roles/executor/operators/write/row_count.h"

struct jdbc_write {
    struct sc_counted_write base; /* first */
    struct sc_jdbc_target target;
    struct sc_db_insert insert;
    uint8_t transaction;    /* as in SC_JDBC_INSERT */
    bool always_rolls_back; /* other databases have tables that ignore transactions, such as those of MyISAM */
};

struct write_state {
    struct jdbc_write *op;
    struct sc_arena mem, row_mem;
    struct sc_db *db; /* NULL before the first row */
    struct sc_db_value *row;
};

static struct sc_error *open_state(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct write_state *s = calloc(1, sizeof *s);
    (void)w;
    SC_TRY_ALLOC(*ret = s);
    s->op = (struct jdbc_write *)node;
    SC_TRY_ALLOC(s->row = SC_NEW_N(&s->mem, struct sc_db_value, s->op->insert.n_columns));
    return NULL;
}

static void close_state(void *state) {
    struct write_state *s = state;
    sc_db_close(s->db);
    sc_arena_free(&s->row_mem);
    sc_arena_free(&s->mem);
    free(s);
}

/* False if out of memory. */
static bool get_value(struct write_state *s, const struct sc_vec *v, const struct sc_type *t, uint32_t row,
                      struct sc_db_value *ret) {
    if ((ret->is_null = sc_vec_is_null(v, row)))
        return true;
    const void *values = sc_vec_values(v);
    const uint32_t at = sc_vec_index(v, row);
    if (v->phys == SC_P_STR) {
        ret->s = sc_strv_str((const struct sc_strv *)values + at);
    } else if (v->phys == SC_P_F32 || v->phys == SC_P_F64) {
        ret->f = v->phys == SC_P_F32 ? (double)((const float *)values)[at] : ((const double *)values)[at];
    } else if (v->phys == SC_P_LIST) {
        const struct sc_listv list = ((const struct sc_listv *)values)[at];
        struct sc_db_value *elements = SC_NEW_N(&s->row_mem, struct sc_db_value, list.n);
        ret->array.v = elements;
        ret->array.n = list.n;
        for (uint32_t i = 0; i < list.n; i++)
            if (!elements || !get_value(s, v->child, t->fields[0].type, list.off + i, &elements[i]))
                return false;
    } else if (t->id == SC_T_DECIMAL) {
        ret->unscaled = sc_int_at(values, v->phys, at);
    } else if (t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ) {
        const int64_t us = (int64_t)sc_int_at(values, v->phys, at);
        ret->is_instant = t->id == SC_T_TIMESTAMP;
        ret->timestamp.local_us = ret->is_instant ? sc_zone_to_local(s->op->target.zone, us) : us;
        ret->timestamp.utc_us = ret->is_instant ? us : sc_zone_to_utc(s->op->target.zone, us);
    } else {
        ret->i = (int64_t)sc_int_at(values, v->phys, at);
    }
    return true;
}

static void announce_commit(const struct jdbc_write *op) {
    if (op->base.node.exec->spec->may_have_committed)
        atomic_store(op->base.node.exec->spec->may_have_committed, true);
}

static struct sc_error *begin(struct write_state *s) {
    SC_TRY(sc_db_connect(&s->op->target.address, &s->op->target.options, &s->db));
    if (s->op->transaction)
        SC_TRY(s->db->backend->begin(s->db, s->op->transaction - 1));
    if (!s->op->transaction || !s->op->always_rolls_back)
        announce_commit(s->op);
    return s->db->backend->begin_insert(s->db, &s->op->insert);
}

static struct sc_error *push(void *state, const struct sc_batch *in, enum sc_flow *flow) {
    struct write_state *s = state;
    const struct sc_schema *columns = &s->op->base.node.plan->children[0]->out;
    *flow = SC_NEED_INPUT;
    if (!s->db)
        SC_TRY(begin(s));
    for (uint32_t i = 0; i < sc_batch_count(in); i++) {
        sc_arena_reset(&s->row_mem);
        for (uint32_t c = 0; c < columns->n; c++)
            if (!get_value(s, &in->cols[c], columns->fields[c].type, sc_batch_row(in, i), &s->row[c]))
                return sc_error_no_memory();
        SC_TRY(s->db->backend->insert(s->db, s->row));
    }
    atomic_fetch_add(&s->op->base.rows, sc_batch_count(in));
    return NULL;
}

static struct sc_error *commit(void *state) {
    struct write_state *s = state;
    if (!s->db)
        return NULL;
    SC_TRY(s->db->backend->end_insert(s->db));
    SC_TRY(sc_cancel_check(&s->op->base.node.exec->cancel));
    announce_commit(s->op);
    if (s->op->transaction)
        SC_TRY(s->db->backend->commit(s->db));
    sc_db_close(s->db);
    s->db = NULL;
    return NULL;
}

struct sc_error *sc_jdbc_write_new(struct sc_exec *x, const struct sc_plan *p, const bool *used,
                                   bool *const *child_used, struct sc_node **ret) {
    static const struct sc_sink_fns sink = {.open = open_state, .push = push, .combine = commit, .close = close_state};
    const struct sc_option *insert = sc_option_find(p->write.options, p->write.n_options, SC_JDBC_INSERT);
    struct sc_reader r = insert ? sc_reader(insert->value.p, insert->value.n) : sc_reader(NULL, 0);
    struct jdbc_write *op = SC_NEW(&x->arena, struct jdbc_write);
    (void)used;
    SC_TRY_ALLOC(op);
    SC_TRY(sc_db_decode_insert(&x->arena, &r, &op->insert));
    op->transaction = sc_get_u8(&r);
    if (r.failed || op->transaction > 1 + SC_DB_SERIALIZABLE)
        return SC_ERR(INTERNAL_ERROR, {"message", "A write to a database is malformed."});
    SC_TRY(sc_jdbc_check_types(&p->children[0]->out, op->insert.types, op->insert.n_columns));
    for (uint32_t c = 0; c < op->insert.n_columns; c++)
        child_used[0][c] = true;
    op->base.node.sink = &sink;
    op->base.node.source = &sc_row_count_source;
    /* Connections of several threads would mix up the rows that were sorted for this. */
    op->base.node.one_thread = sc_plan_is_sorted(p->children[0]);
    *ret = &op->base.node;
    SC_TRY(sc_jdbc_decode_target(x, p->write.options, p->write.n_options, &op->target));
    op->always_rolls_back = op->target.address.backend == &sc_db_postgres;
    return NULL;
}
