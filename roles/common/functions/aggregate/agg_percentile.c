/* percentile, median, percentile_cont: a group's values are kept as they come, and in the end those that are asked for are selected, not sorted.
 *
 * Outside an operator a state is the bytes of its values. */
#include <math.h>

#include "agg.h"
#include "roles/common/expr/eval/nested.h"
#include "roles/common/sketch/order.h"

#define PART_MIN 4u /* values */
#define PART_MAX 4096u
#define AHEAD 16u   /* rows whose place is fetched before it is written */

struct part { /* full, but for the last one */
    struct part *next;
    uint64_t cap;
    double v[];
};

struct values {
    double *at, *end; /* free places in the last part */
    struct part *first, *last;
    uint64_t n;
};

/* percentile_cont(share) WITHIN GROUP (ORDER BY value) has its arguments the other way round. */
static bool is_within(const struct sc_expr *agg) { return agg->fn == SC_F_PERCENTILE_CONT; }

static void init(void *s) { memset(s, 0, sizeof(struct values)); }

static struct sc_error *grow(struct values *s, struct sc_agg_heap *heap) {
    uint64_t cap = s->last ? SC_MIN(s->last->cap * 2, (uint64_t)PART_MAX) : PART_MIN;
    const char *p = heap->keep(heap, NULL, (uint32_t)(sizeof(struct part) + cap * sizeof(double) + 7));
    SC_TRY_ALLOC(p);
    struct part *new = (void *)(((uintptr_t)p + 7) & ~(uintptr_t)7);
    new->next = NULL;
    new->cap = cap;
    *(s->last ? &s->last->next : &s->first) = new;
    s->last = new;
    s->at = new->v;
    s->end = new->v + cap;
    return NULL;
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                               struct sc_agg_heap *heap) {
    (void)n_args;
    args += is_within(f->agg);
    bool nulls = sc_agg_has_nulls(&args[0]);
    double room[SC_AGG_CHUNK];
    if (args[0].phys == SC_P_NONE) return NULL;
    for (uint32_t k = 0, m; k < n; k += m) {
        m = SC_MIN(n - k, SC_AGG_CHUNK);
        const double *v = sc_agg_values(&args[0], sel, k, m, room);
        for (uint32_t i = 0; i < m; i++) {
            struct values *s = states[k + i];
            if (i + AHEAD < m) __builtin_prefetch(((struct values *)states[k + i + AHEAD])->at, 1);
            if (nulls && sc_agg_is_null(&args[0], sel, k + i)) continue;
            if (s->at == s->end) SC_TRY(grow(s, heap));
            *s->at++ = v[i];
            s->n++;
        }
    }
    return NULL;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        struct values *s = states[i];
        uint32_t row = sel ? sel[i] : i;
        if (sc_vec_is_null(&cols[0], row)) continue;
        const struct sc_strv *bytes = (const struct sc_strv *)sc_vec_values(&cols[0]) + sc_vec_index(&cols[0], row);
        const char *from = sc_strv_ptr(bytes);
        for (size_t left = bytes->n / sizeof(double), k; left; left -= k, from += k * sizeof(double)) {
            if (s->at == s->end) SC_TRY(grow(s, heap));
            k = SC_MIN((size_t)(s->end - s->at), left);
            memcpy(s->at, from, k * sizeof(double));
            s->at += k;
            s->n += k;
        }
    }
    return NULL;
}

static void copy_values(const struct values *s, void *to) {
    char *at = to;
    uint64_t left = s->n, k;
    for (const struct part *p = s->first; left; p = p->next, left -= k) {
        k = SC_MIN(left, p->cap);
        memcpy(at, p->v, k * sizeof(double));
        at += k * sizeof(double);
    }
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    for (uint32_t i = 0; i < n; i++) {
        const struct values *s = states[i];
        size_t bytes = s->n * sizeof(double);
        char *p = bytes <= INT32_MAX ? sc_arena_alloc(f->heap, SC_MAX(bytes, (size_t)1)) : NULL;
        *f->failed |= !p;
        if (p) copy_values(s, p);
        ((struct sc_strv *)cols[0].data)[i] = p ? sc_strv_make(p, (uint32_t)bytes) : (struct sc_strv){0};
    }
}

/* ---- selection: numbers as integers of the same order, NaN last -------------------------------------------------------------- */

static void to_keys(int64_t *x, uint64_t n) {
    for (uint64_t i = 0; i < n; i++) x[i] = sc_agg_real_key(((const double *)(const void *)x)[i]);
}

/* Between the two values that p stands between. */
static double between(int64_t *x, uint64_t n, double p) {
    double at = p * (double)(n - 1), low = floor(at), high = ceil(at);
    uint64_t k = (uint64_t)low;
    int64_t a = sc_keys_select(x, n, k), b = a;
    if (high > low) {
        b = x[k + 1]; /* none behind the k-th is smaller */
        for (uint64_t i = k + 2; i < n; i++) b = SC_MIN(b, x[i]);
    }
    double y = sc_agg_key_real(a), z = sc_agg_key_real(b);
    return a == b || y == z ? y : (high - at) * y + (at - low) * z;
}

static struct sc_error *finish(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    const struct sc_value half = {.f = 0.5}, *p = f->agg->n_args > 1 ? f->agg->args[!is_within(f->agg)]->value : &half;
    struct sc_build b;
    struct sc_vec r = {0};
    uint64_t most = 0;
    for (uint32_t i = 0; i < n; i++) most = SC_MAX(most, ((const struct values *)states[i])->n);
    SC_TRY(sc_agg_fits(f, most * sizeof(int64_t)));
    int64_t *x = sc_arena_alloc(f->heap, SC_MAX(most, (uint64_t)1) * sizeof *x);
    SC_TRY_ALLOC(x);
    SC_TRY(sc_build_init(&b, f->heap, f->agg->type));
    for (uint32_t i = 0; i < n; i++) {
        const struct values *s = states[i];
        if (!s->n || p->null) {
            sc_build_null(&b);
            continue;
        }
        copy_values(s, x);
        to_keys(x, s->n);
        if (b.phys != SC_P_LIST) {
            SC_BUILD_PUT(&b, double, between(x, s->n, p->f));
            continue;
        }
        for (uint32_t k = 0; k < p->n_items; k++) SC_BUILD_PUT(&b.child[0], double, between(x, s->n, p->items[k].f));
        sc_build_close(&b);
    }
    SC_TRY(sc_build_end(&b, &r));
    return sc_agg_put(&r, n, out);
}

bool sc_agg_percentile(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    bool within = is_within(agg), shares = within || agg->fn == SC_F_PERCENTILE;
    if (within && (agg->n_args != 2 || !agg->window || agg->window->n_order != 1 || agg->window->order[0] & 1)) return false;
    if ((!shares && agg->fn != SC_F_MEDIAN) || agg->n_args < 1u + shares || agg->args[within]->type->id != SC_T_DOUBLE) return false;
    if (agg->n_args > 2 && (agg->args[2]->kind != SC_X_LITERAL || agg->args[2]->value->i != 1)) return false; /* how often each value comes */
    if (shares && (agg->args[!within]->kind != SC_X_LITERAL || !sc_agg_shares_ok(agg->args[!within]))) return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct values), .n_cols = 1, .cols = {sc_type_of(SC_T_BINARY)}, .col_phys = {SC_P_STR},
                              .init = init, .update = update, .merge = merge, .save = save, .finish = finish, .agg = agg, .large = true};
    return true;
}
