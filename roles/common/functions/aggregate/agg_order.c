/* listagg, which needs all values in the order of WITHIN GROUP.
 *
 * A state gathers rows as bytes, one behind the other, so that it is one BINARY column outside operators and merging is joining. A row:
 * for each gathered column a byte that tells whether it is null, then the value as it lies in memory; a string: u32 length, bytes. The
 * gathered columns are what listagg joins, then the ORDER BY keys of WITHIN GROUP. */
#include "agg.h"
#include "roles/common/column/collation.h"

struct gathered {
    char *p;
    uint32_t n, cap; /* bytes */
    int64_t rows;
};

#define BYTES_MAX UINT32_MAX

static void init(void *s) { memset(s, 0, sizeof(struct gathered)); }

/* Own arguments, then keys. */
static uint32_t own_args(const struct sc_expr *agg) { return agg->window ? agg->window->n_args : agg->n_args; }

/* The other argument is the delimiter. */
static bool is_gathered(const struct sc_expr *agg, uint32_t arg) { return arg >= own_args(agg) || !arg; }

static struct sc_error *room(struct gathered *g, size_t more, struct sc_agg_heap *heap) {
    size_t want = SC_MAX((size_t)g->cap * 2, (size_t)64);
    if (g->n + more <= g->cap) return NULL;
    if (g->n + more > BYTES_MAX) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "an ordered aggregate over more than 4 GiB in one group"});
    while (want < g->n + more) want *= 2;
    want = SC_MIN(want, (size_t)BYTES_MAX);
    char *p = (char *)(uintptr_t)heap->keep(heap, NULL, (uint32_t)want);
    SC_TRY_ALLOC(p);
    if (g->n) memcpy(p, g->p, g->n);
    g->p = p;
    g->cap = (uint32_t)want;
    return NULL;
}

/* A row with null in argument 0 does not count. */
static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel, uint32_t n,
                               struct sc_agg_heap *heap) {
    const struct sc_expr *e = f->agg;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        struct gathered *g = states[i];
        size_t bytes = 0;
        if (sc_vec_is_null(&args[0], row)) continue;
        for (uint32_t c = 0; c < n_args; c++) {
            if (!is_gathered(e, c)) continue;
            bytes += 1;
            if (sc_vec_is_null(&args[c], row)) continue;
            bytes += args[c].phys == SC_P_STR ? 4 + (size_t)((const struct sc_strv *)sc_vec_values(&args[c]))[sc_vec_index(&args[c], row)].n : sc_phys_size(args[c].phys);
        }
        SC_TRY(room(g, bytes, heap));
        for (uint32_t c = 0; c < n_args; c++) {
            if (!is_gathered(e, c)) continue;
            bool null = sc_vec_is_null(&args[c], row);
            g->p[g->n++] = (char)null;
            if (null) continue;
            uint32_t size = sc_phys_size(args[c].phys), at = sc_vec_index(&args[c], row);
            const char *v = (const char *)sc_vec_values(&args[c]) + (size_t)at * size;
            if (args[c].phys == SC_P_STR) {
                const struct sc_strv *s = (const void *)v;
                memcpy(g->p + g->n, &s->n, 4);
                memcpy(g->p + g->n + 4, sc_strv_ptr(s), s->n);
                g->n += 4 + s->n;
            } else {
                memcpy(g->p + g->n, v, size);
                g->n += size;
            }
        }
        g->rows++;
    }
    return NULL;
}

static struct sc_error *merge(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        struct gathered *g = states[i];
        if (sc_vec_is_null(&cols[0], row)) continue;
        const struct sc_strv *s = (const struct sc_strv *)sc_vec_values(&cols[0]) + sc_vec_index(&cols[0], row);
        SC_TRY(room(g, s->n, heap));
        if (s->n) memcpy(g->p + g->n, sc_strv_ptr(s), s->n);
        g->n += s->n;
        g->rows += ((const int64_t *)sc_vec_values(&cols[1]))[sc_vec_index(&cols[1], row)];
    }
    return NULL;
}

static void save(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct gathered *g = states[i];
        ((struct sc_strv *)cols[0].data)[i] = sc_strv_make(g->p, g->n);
        ((int64_t *)cols[1].data)[i] = g->rows;
    }
}

/* ---- the rows in order ---------------------------------------------------------------------------------------------------- */

struct cell {
    const char *p; /* the value, wherever it lies; NULL: null */
    uint32_t n;    /* bytes */
};

struct item {
    struct cell value;         /* of the gathered argument, if there is one */
    const struct cell *keys;
    const struct sc_expr *agg;
    int64_t place;
};

static double real(const char *p, bool wide) {
    double d;
    float x;
    if (wide) {
        memcpy(&d, p, 8);
        return d;
    }
    memcpy(&x, p, 4);
    return (double)x;
}

static sc_i128 whole(const char *p, uint32_t n) {
    int8_t a;
    int16_t b;
    int32_t c;
    int64_t d;
    sc_i128 e;
    switch (n) {
    case 1: memcpy(&a, p, 1); return a;
    case 2: memcpy(&b, p, 2); return b;
    case 4: memcpy(&c, p, 4); return c;
    case 8: memcpy(&d, p, 8); return d;
    default: memcpy(&e, p, 16); return e;
    }
}

/* Of two values that are not null, in SQL's order. */
static int compare(const struct cell *a, const struct cell *b, enum sc_phys phys) {
    if (phys == SC_P_STR) return sc_str_cmp((struct sc_str){a->p, a->n}, (struct sc_str){b->p, b->n});
    if (phys == SC_P_F32 || phys == SC_P_F64) {
        double x = real(a->p, phys == SC_P_F64), y = real(b->p, phys == SC_P_F64);
        return x != x || y != y ? (x != x) - (y != y) : (x > y) - (x < y);
    }
    if (phys == SC_P_INTERVAL) return memcmp(a->p, b->p, a->n);
    sc_i128 x = whole(a->p, a->n), y = whole(b->p, b->n);
    return (x > y) - (x < y);
}

static int by_keys(const void *x, const void *y) {
    const struct item *a = x, *b = y;
    const struct sc_expr *e = a->agg;
    uint32_t own = own_args(e), n = e->window ? e->window->n_order : 0;
    for (uint32_t k = 0; k < n; k++) {
        const struct cell *p = &a->keys[k], *q = &b->keys[k];
        uint8_t way = e->window->order[k];
        if (!p->p != !q->p) return (p->p == NULL) == ((way & 2) != 0) ? 1 : -1;
        int r = p->p ? compare(p, q, (enum sc_phys)e->args[own + k]->phys) : 0;
        if (r) return way & 1 ? -r : r;
    }
    return (a->place > b->place) - (a->place < b->place);
}

static const char *read_cell(const char *p, enum sc_phys phys, struct cell *ret) {
    *ret = (struct cell){0};
    if (*p++) return p;
    ret->n = sc_phys_size(phys);
    if (phys == SC_P_STR) {
        memcpy(&ret->n, p, 4);
        p += 4;
    }
    ret->p = p;
    return p + ret->n;
}

struct sorted {
    struct item *v;
    struct cell *keys;
    int64_t n;
};

static struct sc_error *sort(const struct sc_agg_fn *f, const struct gathered *g, struct sorted *ret) {
    const struct sc_expr *e = f->agg;
    uint32_t own = own_args(e), n_keys = e->n_args - own;
    const char *p = g->p;
    *ret = (struct sorted){.n = g->rows};
    SC_TRY(sc_agg_fits(f, (uint64_t)g->rows * (sizeof *ret->v + n_keys * sizeof *ret->keys)));
    ret->v = calloc((size_t)SC_MAX(g->rows, 1), sizeof *ret->v);
    ret->keys = calloc((size_t)SC_MAX(g->rows, 1) * SC_MAX(n_keys, 1u), sizeof *ret->keys);
    if (!ret->v || !ret->keys) return sc_error_no_memory();
    for (int64_t i = 0; i < g->rows; i++) {
        struct item *t = &ret->v[i];
        *t = (struct item){.keys = ret->keys + (size_t)i * n_keys, .agg = e, .place = i};
        for (uint32_t c = 0; c < e->n_args; c++) {
            struct cell cell;
            if (!is_gathered(e, c)) continue;
            p = read_cell(p, (enum sc_phys)e->args[c]->phys, &cell);
            if (c >= own) ret->keys[(size_t)i * n_keys + (c - own)] = cell;
            else t->value = cell;
        }
    }
    if (n_keys) qsort(ret->v, (size_t)g->rows, sizeof *ret->v, by_keys);
    return NULL;
}

static void sorted_free(struct sorted *s) {
    free(s->v);
    free(s->keys);
}

/* ---- results ----------------------------------------------------------------------------------------------------------------- */

static struct sc_error *join(const struct sorted *s, struct sc_str between, struct sc_arena *a, struct sc_strv *ret) {
    size_t bytes = 0;
    for (int64_t k = 0; k < s->n; k++) bytes += s->v[k].value.n + (k ? between.n : 0);
    if (bytes > BYTES_MAX) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "strings larger than 4 GiB"});
    char *p = sc_arena_alloc(a, SC_MAX(bytes, (size_t)1)), *to = p;
    SC_TRY_ALLOC(p);
    for (int64_t k = 0; k < s->n; k++) {
        if (k && between.n) {
            memcpy(to, between.p, between.n);
            to += between.n;
        }
        if (s->v[k].value.n) memcpy(to, s->v[k].value.p, s->v[k].value.n);
        to += s->v[k].value.n;
    }
    *ret = sc_strv_make(p, (uint32_t)bytes);
    return NULL;
}

static struct sc_error *finish_listagg(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    const struct sc_expr *e = f->agg;
    struct sc_str between = own_args(e) > 1 && !e->args[1]->value->null ? e->args[1]->value->s : (struct sc_str){0};
    for (uint32_t i = 0; i < n; i++) {
        struct sorted s;
        const struct gathered *g = states[i];
        if (!g->rows) {
            sc_bit_clear(out->valid, i);
            continue;
        }
        struct sc_error *x = sort(f, g, &s);
        if (!x) x = join(&s, between, f->heap, &((struct sc_strv *)out->data)[i]);
        sorted_free(&s);
        if (x) return x;
    }
    return NULL;
}

bool sc_agg_ordered(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    if (agg->fn != SC_F_LISTAGG) return false;
    uint32_t own = own_args(agg);
    for (uint32_t i = 0; i < agg->n_args; i++) {
        const struct sc_expr *x = agg->args[i];
        bool null = x->kind == SC_X_LITERAL && x->value->null;
        if (!null && is_gathered(agg, i) && (x->phys >= SC_P_LIST || x->phys == SC_P_NONE || (i >= own && !sc_collation_is_binary(x->type->collation)))) return false;
    }
    if (!own || agg->args[0]->phys != SC_P_STR || (own > 1 && agg->args[1]->kind != SC_X_LITERAL)) return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct gathered), .n_cols = 2, .cols = {sc_type_of(SC_T_BINARY), sc_type_of(SC_T_LONG)},
                              .col_phys = {SC_P_STR, SC_P_I64}, .init = init, .update = update, .merge = merge, .save = save,
                              .finish = finish_listagg, .agg = agg, .large = true};
    return true;
}
