/* Values: rows that stand in the plan. */
#include "roles/common/expr/eval/program.h"
#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/operator.h"

struct values {
    struct sc_node node;
    const struct sc_value *const *rows;
    uint64_t n_rows;
};

struct values_state {
    const struct values *op;
    struct sc_arena mem;
    struct sc_frame out;
    struct sc_arena **nested; /* of columns that are arrays, maps or structs; else NULL */
    uint32_t batch_rows;
    uint64_t at, end;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    uint64_t n = ((struct values *)node)->n_rows;
    *ret_morsels = sc_values_morsels(n);
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct values_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (const struct values *)node;
    s->batch_rows = w->exec->batch_rows;
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, s->batch_rows));
    SC_TRY_ALLOC(s->nested = SC_NEW_N(&s->mem, struct sc_arena *, s->out.b.n_cols));
    for (uint32_t c = 0; c < s->out.b.n_cols; c++)
        if (s->out.phys[c] == SC_P_LIST || s->out.phys[c] == SC_P_STRUCT) SC_TRY_ALLOC(s->nested[c] = sc_arena_child(&s->mem));
    return NULL;
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct values_state *s = state;
    s->at = m * SC_VALUES_MORSEL_ROWS;
    s->end = SC_MIN(s->at + SC_VALUES_MORSEL_ROWS, s->op->n_rows);
    return NULL;
}

static void set(struct sc_vec *v, uint32_t row, const struct sc_value *x) {
    switch (v->phys) {
    case SC_P_BOOL:
    case SC_P_I8: ((int8_t *)v->data)[row] = (int8_t)x->i; break;
    case SC_P_I16: ((int16_t *)v->data)[row] = (int16_t)x->i; break;
    case SC_P_I32: ((int32_t *)v->data)[row] = (int32_t)x->i; break;
    case SC_P_I64: ((int64_t *)v->data)[row] = x->i; break;
    case SC_P_I128: ((sc_i128 *)v->data)[row] = x->i128; break;
    case SC_P_F32: ((float *)v->data)[row] = (float)x->f; break;
    case SC_P_F64: ((double *)v->data)[row] = x->f; break;
    case SC_P_STR: ((struct sc_strv *)v->data)[row] = sc_strv_make(x->s.p, (uint32_t)x->s.n); break;
    case SC_P_INTERVAL: ((struct sc_interval *)v->data)[row] = x->interval; break;
    }
    if (v->valid) sc_bit_set(v->valid, row);
}

/* An array, map or struct column. */
static struct sc_error *make_nested(struct values_state *s, const struct sc_value *const *rows, uint32_t n, uint32_t c) {
    const struct sc_value **values;
    sc_arena_reset(s->nested[c]);
    SC_TRY_ALLOC(values = SC_NEW_N(s->nested[c], const struct sc_value *, n));
    for (uint32_t i = 0; i < n; i++) values[i] = &rows[i][c];
    return sc_literal_vec(s->nested[c], s->out.types[c], values, n, &s->out.b.cols[c]);
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct values_state *s = state;
    uint32_t n = (uint32_t)SC_MIN(s->end - s->at, s->batch_rows);
    const struct sc_value *const *rows = s->op->rows + s->at;
    for (uint32_t c = 0; c < s->out.b.n_cols; c++) {
        if (s->nested[c]) {
            SC_TRY(make_nested(s, rows, n, c));
            continue;
        }
        bool nulls = false;
        for (uint32_t i = 0; i < n; i++) nulls |= rows[i][c].null;
        SC_TRY(sc_frame_flat(&s->out, c, nulls));
        for (uint32_t i = 0; i < n; i++)
            if (!rows[i][c].null) set(&s->out.b.cols[c], i, &rows[i][c]);
    }
    s->at += n;
    s->out.b.rows = n;
    *ret = n ? &s->out.b : NULL;
    return NULL;
}

static void close(void *state) {
    struct values_state *s = state;
    sc_arena_free(&s->mem);
    free(s);
}

static const struct sc_source_fns source = {start, open, morsel, next, close};

struct sc_error *sc_values_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used,
                               struct sc_node **ret) {
    (void)used;
    (void)child_used;
    struct values *n = SC_NEW(&x->arena, struct values);
    SC_TRY_ALLOC(n);
    *ret = &n->node;
    n->node.source = &source;
    n->rows = (const struct sc_value *const *)p->values.rows;
    n->n_rows = p->values.n_rows;
    return NULL;
}
