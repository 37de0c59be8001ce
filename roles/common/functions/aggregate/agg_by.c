/* max_by(value, by) and min_by: the value of the row where `by` is greatest or smallest; of equal ones the last, or with a third argument the
 * first (min and max under a collation). Both are kept as bytes whose
 * order is that of the values (column/pack.h). */
#include "agg.h"
#include "roles/common/column/pack.h"

struct state {
    struct sc_strv by, value;
    bool has, null;
};

static void init(void *s) { memset(s, 0, sizeof(struct state)); }

static struct sc_error *keep(struct sc_agg_heap *heap, struct sc_str v, struct sc_strv *ret) {
    if (v.n > SC_STRV_INLINE) SC_TRY_ALLOC(v.p = v.n <= INT32_MAX ? heap->keep(heap, v.p, (uint32_t)v.n) : NULL);
    *ret = sc_strv_make(v.p, (uint32_t)v.n);
    return NULL;
}

static bool wins(const struct sc_agg_fn *f, const struct state *s, struct sc_str by) {
    int order = s->has && by.n >= sizeof s->by.prefix && s->by.n > SC_STRV_INLINE ? memcmp(by.p, s->by.prefix, sizeof s->by.prefix) : 0;
    if (s->has && !order) order = sc_str_cmp(by, sc_strv_str(&s->by)); /* those bytes are seldom in the cache */
    if (s->has && !order) return f->agg->n_args == 2;
    return f->agg->fn == SC_F_MAX_BY ? order >= 0 : order <= 0;
}

#define NO_ROW UINT32_MAX

/* The last row of a run of rows of one state, from *at on, that wins over those before: in sorted input all do, and only this one is kept. `by` has
 * its order then; `b` is room. */
static uint32_t winner(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *order, const uint32_t *sel, uint32_t n, uint32_t *at, struct sc_buf *by,
                       struct sc_buf *b) {
    struct state best = *(const struct state *)states[*at];
    const void *s = states[*at];
    uint32_t won = NO_ROW;
    for (; *at < n && states[*at] == s && !b->failed; ++*at) {
        uint32_t row = sel ? sel[*at] : *at;
        if (sc_vec_is_null(order, row)) continue;
        b->n = 0;
        sc_pack(b, order, row, true);
        if (b->failed || !wins(f, &best, (struct sc_str){(const char *)b->p, b->n})) continue;
        struct sc_buf spare = *by;
        *by = *b;
        *b = spare;
        best.by = sc_strv_make((const char *)by->p, (uint32_t)by->n);
        best.has = true;
        won = row;
    }
    return won;
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                               struct sc_agg_heap *heap) {
    (void)n_args;
    struct sc_buf b = {0}, by = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n && !e;) {
        struct state *s = states[i];
        uint32_t row = winner(f, states, &args[1], sel, n, &i, &by, &b);
        if (b.failed) e = sc_error_no_memory();
        if (e || row == NO_ROW) continue;
        e = keep(heap, (struct sc_str){(const char *)by.p, by.n}, &s->by);
        s->has = true;
        s->null = sc_vec_is_null(&args[0], row);
        if (e || s->null) continue;
        b.n = 0;
        sc_pack(&b, &args[0], row, false);
        e = b.failed ? sc_error_no_memory() : keep(heap, (struct sc_str){(const char *)b.p, b.n}, &s->value);
    }
    sc_buf_free(&b);
    sc_buf_free(&by);
    return e;
}

/* Columns: what it is ordered by, null where there was no row; and the value. */
static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        struct state *s = states[i];
        if (sc_vec_is_null(&cols[0], row)) continue;
        struct sc_str by = sc_strv_str(&((const struct sc_strv *)sc_vec_values(&cols[0]))[sc_vec_index(&cols[0], row)]);
        if (!wins(f, s, by)) continue;
        SC_TRY(keep(heap, by, &s->by));
        s->has = true;
        s->null = sc_vec_is_null(&cols[1], row);
        if (!s->null) SC_TRY(keep(heap, sc_strv_str(&((const struct sc_strv *)sc_vec_values(&cols[1]))[sc_vec_index(&cols[1], row)]), &s->value));
    }
    return NULL;
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct state *s = states[i];
        ((struct sc_strv *)cols[0].data)[i] = s->by;
        ((struct sc_strv *)cols[1].data)[i] = s->value;
        if (!s->has) sc_bit_clear(cols[0].valid, i);
        if (!s->has || s->null) sc_bit_clear(cols[1].valid, i);
    }
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    struct sc_build b;
    struct sc_vec r = {0};
    SC_TRY(sc_build_init(&b, f->heap, f->agg->type));
    for (uint32_t i = 0; i < n; i++) {
        const struct state *s = states[i];
        if (s->has && !s->null)
            sc_unpack(&b, sc_strv_str(&s->value));
        else
            sc_build_null(&b);
    }
    SC_TRY(sc_build_end(&b, &r));
    return sc_agg_put(&r, n, out);
}

bool sc_agg_by(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    if ((agg->fn != SC_F_MAX_BY && agg->fn != SC_F_MIN_BY) || agg->n_args < 2) return false;
    const struct sc_type *bytes = sc_type_of(SC_T_BINARY);
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct state), .n_cols = 2, .cols = {bytes, bytes}, .col_phys = {SC_P_STR, SC_P_STR}, .init = init, .update = update,
                              .merge = merge, .save = save, .finish = finish, .agg = agg};
    return true;
}
