/* Aggregates whose states grow, or hold arrays, maps and structs. Values are kept as strings of bytes (column/pack.h), whose order is
 * that of the values; outside an operator a state is such a string. */
#include "agg.h"
#include "list.h"
#include "roles/common/column/pack.h"

/* ---- min, max, first, last, any_value of nested values ---- */

struct packed {
    struct sc_strv s;
    bool has, null;
};

static void init_packed(void *s) { memset(s, 0, sizeof(struct packed)); }

static struct sc_error *keep(struct sc_agg_heap *heap, struct sc_str v, struct sc_strv *ret) {
    if (v.n > SC_STRV_INLINE) SC_TRY_ALLOC(v.p = v.n <= INT32_MAX ? heap->keep(heap, v.p, (uint32_t)v.n) : NULL);
    *ret = sc_strv_make(v.p, (uint32_t)v.n);
    return NULL;
}

/* Might the first byte that differs be that of -0.0 and 0.0, or of a NaN whose sign is set? */
static bool may_differ_by_sign(struct sc_str a, struct sc_str b) {
    size_t i = 0;
    while (i < a.n && i < b.n && a.p[i] == b.p[i]) i++;
    if (i == a.n || i == b.n) return false;
    const unsigned low = SC_MIN((unsigned char)a.p[i], (unsigned char)b.p[i]), high = SC_MAX((unsigned char)a.p[i], (unsigned char)b.p[i]);
    return (low == 0x7f && high == 0x80) || (!low && i && a.p[i - 1] == 2);
}

static struct sc_error *compare_values(const struct sc_type *t, struct sc_str a, struct sc_str b, int *ret) {
    struct sc_arena arena = {0};
    struct sc_build both;
    struct sc_vec v;
    struct sc_error *e = sc_build_init(&both, &arena, t);
    if (!e) {
        sc_unpack(&both, a);
        sc_unpack(&both, b);
        e = sc_build_end(&both, &v);
    }
    const int order = e ? 0 : sc_vec_compare(&v, 0, &v, 1);
    if (order) *ret = order; /* the bytes decide a tie, so that the order of the rows does not */
    sc_arena_free(&arena);
    return e;
}

static struct sc_error *offer(const struct sc_agg_fn *f, struct packed *s, struct sc_str v, struct sc_agg_heap *heap) {
    if (s->has) {
        const struct sc_type *t = f->agg->type;
        int order = sc_str_cmp(v, sc_strv_str(&s->s));
        if (may_differ_by_sign(v, sc_strv_str(&s->s)) && (sc_type_has(t, SC_T_DOUBLE) || sc_type_has(t, SC_T_FLOAT))) SC_TRY(compare_values(t, v, sc_strv_str(&s->s), &order));
        if (f->agg->fn == SC_F_MAX ? order <= 0 : order >= 0) return NULL;
    }
    s->has = true;
    return keep(heap, v, &s->s);
}

/* The value of a row as bytes: a state's column has them already. */
static struct sc_error *bytes_of(struct sc_buf *b, const struct sc_vec *v, uint32_t row, struct sc_str *ret) {
    if (v->type->id == SC_T_BINARY && v->phys == SC_P_STR) {
        *ret = sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]);
        return NULL;
    }
    b->n = 0;
    sc_pack(b, v, row, false);
    *ret = (struct sc_str){(const char *)b->p, b->n};
    return b->failed ? sc_error_no_memory() : NULL;
}

static bool is_extreme(const struct sc_agg_fn *f) { return f->agg->fn == SC_F_MIN || f->agg->fn == SC_F_MAX; }

/* A row for the state; `b` is room for its bytes. */
static struct sc_error *see(const struct sc_agg_fn *f, struct packed *s, struct sc_buf *b, const struct sc_vec *v, uint32_t row, struct sc_agg_heap *heap) {
    struct sc_str bytes;
    bool null = sc_vec_is_null(v, row);
    if (is_extreme(f)) {
        if (null) return NULL;
        SC_TRY(bytes_of(b, v, row, &bytes));
        return offer(f, s, bytes, heap);
    }
    if (!sc_agg_overwrites(f->agg) && s->has) return NULL;
    s->has = true;
    s->null = null;
    if (null) return NULL;
    SC_TRY(bytes_of(b, v, row, &bytes));
    return keep(heap, bytes, &s->s);
}

static struct sc_error *update_packed(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                      uint32_t n, struct sc_agg_heap *heap) {
    (void)n_args;
    bool skip = !is_extreme(f) && sc_agg_ignores_nulls(f->agg), last = f->agg->fn == SC_F_LAST;
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n && !e; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (skip && sc_vec_is_null(&args[0], row)) continue;
        if (last && !skip && i + 1 < n && states[i + 1] == states[i]) continue;
        e = see(f, states[i], &b, &args[0], row, heap);
    }
    sc_buf_free(&b);
    return e;
}

/* Columns: the bytes, and whether there was a row. */
static struct sc_error *merge_packed(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n,
                                     struct sc_agg_heap *heap) {
    const uint8_t *has = sc_vec_values(&cols[1]);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        if (!sc_vec_is_null(&cols[1], row) && has[sc_vec_index(&cols[1], row)]) SC_TRY(see(f, states[i], NULL, &cols[0], row, heap));
    }
    return NULL;
}

static void save_packed(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    (void)f;
    for (uint32_t i = 0; i < n; i++) {
        const struct packed *s = states[i];
        ((struct sc_strv *)cols[0].data)[i] = s->s;
        ((uint8_t *)cols[1].data)[i] = s->has;
        if (!s->has || s->null) sc_bit_clear(cols[0].valid, i);
    }
}

static struct sc_error *finish_packed(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    struct sc_build b;
    SC_TRY(sc_build_init(&b, f->heap, f->agg->type));
    for (uint32_t i = 0; i < n; i++) {
        const struct packed *s = states[i];
        if (s->has && !s->null)
            sc_unpack(&b, sc_strv_str(&s->s));
        else
            sc_build_null(&b);
    }
    return sc_build_end(&b, out);
}

/* ---- collect_list: values in chunks, one after another ---- */

#define CHUNK_MAX 16384u

static void init_list(void *s) { memset(s, 0, sizeof(struct sc_agg_list)); }

static struct sc_error *chunk_new(struct sc_agg_heap *heap, uint32_t cap, struct sc_list_chunk **ret) {
    struct sc_list_chunk *c = sc_agg_room(heap, sizeof *c + cap);
    SC_TRY_ALLOC(c);
    *c = (struct sc_list_chunk){.cap = cap};
    *ret = c;
    return NULL;
}

struct sc_error *sc_list_append(struct sc_agg_list *l, const char *p, size_t n, struct sc_agg_heap *heap) {
    struct sc_list_chunk *c = l->last;
    if (n > INT32_MAX / 2) return sc_error_no_memory();
    if (!c || c->cap - c->used < n) {
        uint32_t cap = c ? SC_MIN(c->cap * 2, CHUNK_MAX) : SC_LIST_CHUNK_MIN;
        SC_TRY(chunk_new(heap, SC_MAX(cap, (uint32_t)n), &c));
        if (l->last)
            l->last->next = c;
        else
            l->first = c;
        l->last = c;
    }
    memcpy(c->bytes + c->used, p, n);
    c->used += (uint32_t)n;
    l->bytes += n;
    return NULL;
}

/* Each value is its length and its bytes. */
static struct sc_error *append_value(struct sc_agg_list *l, struct sc_buf *b, const struct sc_vec *v, uint32_t row, struct sc_agg_heap *heap) {
    uint32_t n = 0;
    b->n = 0;
    sc_put_bytes(b, &n, sizeof n);
    sc_pack(b, v, row, false);
    if (b->failed) return sc_error_no_memory();
    n = (uint32_t)(b->n - sizeof n);
    memcpy(b->p, &n, sizeof n);
    return sc_list_append(l, (const char *)b->p, b->n, heap);
}

/* Goes through the values that a list has. A window keeps copies of earlier states, whose chunks have grown since: hence `left`. */
struct item {
    const struct sc_list_chunk *chunk;
    uint32_t at;
    uint64_t left;
};

static struct item items_of(const struct sc_agg_list *l) { return (struct item){l->first, 0, l->bytes}; }

static bool next_item(struct item *i, struct sc_str *ret) {
    if (!i->left) return false;
    while (i->at == i->chunk->used) {
        i->chunk = i->chunk->next;
        i->at = 0;
    }
    uint32_t n;
    memcpy(&n, i->chunk->bytes + i->at, sizeof n);
    *ret = (struct sc_str){i->chunk->bytes + i->at + sizeof n, n};
    i->at += (uint32_t)sizeof n + n;
    i->left -= sizeof n + n;
    return true;
}

static struct sc_error *update_list(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                    uint32_t n, struct sc_agg_heap *heap) {
    (void)f, (void)n_args;
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n && !e; i++) {
        uint32_t row = sel ? sel[i] : i;
        sc_list_prefetch_ends(states, i, n);
        if (sc_vec_is_null(&args[0], row)) continue;
        e = append_value(states[i], &b, &args[0], row, heap);
    }
    sc_buf_free(&b);
    return e;
}

static struct sc_error *merge_list(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *cols, const uint32_t *sel, uint32_t n,
                                   struct sc_agg_heap *heap) {
    (void)f;
    const struct sc_strv *x = sc_vec_values(&cols[0]);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        sc_list_prefetch_ends(states, i, n);
        if (sc_vec_is_null(&cols[0], row)) continue;
        const struct sc_strv *v = &x[sc_vec_index(&cols[0], row)];
        if (v->n) SC_TRY(sc_list_append(states[i], sc_strv_ptr(v), v->n, heap));
    }
    return NULL;
}

static void copy_list(const struct sc_agg_list *l, char *to) {
    const struct sc_list_chunk *c = l->first;
    for (uint64_t left = l->bytes, n; left; left -= n, to += n, c = c->next) {
        n = SC_MIN(left, c->used); /* less in a copy of an earlier state */
        memcpy(to, c->bytes, n);
    }
}

/* All values as one string. Merging could not tell null from nothing when there is no memory for it: hence `failed`. */
static void save_list(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_agg_list *l = states[i];
        sc_list_prefetch_starts(states, i, n);
        char *p = l->bytes <= INT32_MAX ? sc_arena_alloc(f->heap, l->bytes) : NULL;
        *f->failed |= !p;
        if (p) copy_list(l, p);
        ((struct sc_strv *)cols[0].data)[i] = p ? sc_strv_make(p, (uint32_t)l->bytes) : (struct sc_strv){0};
    }
}

static struct sc_error *finish_list(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    struct sc_build b;
    struct sc_str v;
    uint64_t items = 0, bytes = 0;
    SC_TRY(sc_build_init(&b, f->heap, f->agg->type));
    for (uint32_t i = 0; i < n; i++) {
        sc_list_prefetch_starts(states, i, n);
        bytes += ((const struct sc_agg_list *)states[i])->bytes;
        for (struct item at = items_of(states[i]); next_item(&at, &v);) items++;
    }
    SC_TRY(sc_agg_fits(f, bytes));
    sc_build_reserve(&b.child[0], (uint32_t)SC_MIN(items, UINT32_MAX));
    for (uint32_t i = 0; i < n; i++) {
        for (struct item at = items_of(states[i]); next_item(&at, &v);) sc_unpack(&b.child[0], v);
        sc_build_close(&b);
    }
    return sc_build_end(&b, out);
}

/* ---- collect_list of values of four or eight bytes: the chunks hold them as a vector does ---- */

static inline struct sc_error *update_words(uint32_t size, void *const *states, const struct sc_vec *v, const uint32_t *sel, uint32_t n,
                                            struct sc_agg_heap *heap) {
    const void *values = sc_vec_values(v);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i;
        sc_list_prefetch_ends(states, i, n);
        if (sc_vec_is_null(v, row)) continue;
        int64_t word; /* its low bytes come first */
        if (v->phys == SC_P_F64) memcpy(&word, (const double *)values + sc_vec_index(v, row), sizeof word);
        else word = (int64_t)sc_int_at(values, v->phys, sc_vec_index(v, row));
        struct sc_agg_list *l = states[i];
        struct sc_list_chunk *c = l->last;
        if (c && c->cap - c->used >= size) {
            memcpy(c->bytes + c->used, &word, size);
            c->used += size;
            l->bytes += size;
        } else {
            SC_TRY(sc_list_append(l, (const char *)&word, size, heap));
        }
    }
    return NULL;
}

static struct sc_error *update_words4(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                      uint32_t n, struct sc_agg_heap *heap) {
    (void)f, (void)n_args;
    return update_words(4, states, args, sel, n, heap);
}

static struct sc_error *update_words8(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args, uint32_t n_args, const uint32_t *sel,
                                      uint32_t n, struct sc_agg_heap *heap) {
    (void)f, (void)n_args;
    return update_words(8, states, args, sel, n, heap);
}

static struct sc_error *finish_words(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    struct sc_build b;
    uint64_t bytes = 0;
    SC_TRY(sc_build_init(&b, f->heap, f->agg->type));
    struct sc_build *items = &b.child[0];
    if (items->phys != sc_phys_of(f->agg->args[0]->type)) return sc_agg_damaged(f);
    for (uint32_t i = 0; i < n; i++) {
        uint64_t own = ((const struct sc_agg_list *)states[i])->bytes;
        if (own % items->size) return sc_agg_damaged(f);
        bytes += own;
    }
    SC_TRY(sc_agg_fits(f, bytes));
    sc_build_reserve(items, (uint32_t)SC_MIN(bytes / items->size, UINT32_MAX));
    if (items->failed || items->cap < bytes / items->size) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_agg_list *l = states[i];
        sc_list_prefetch_starts(states, i, n);
        if (l->bytes) copy_list(l, (char *)items->data + (size_t)items->n * items->size);
        items->n += (uint32_t)(l->bytes / items->size);
        sc_build_close(&b);
    }
    return sc_build_end(&b, out);
}

/* ---- choice ---- */

bool sc_agg_nested(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    const struct sc_type *bytes = sc_type_of(SC_T_BINARY);
    if (agg->fn == SC_F_COLLECT_LIST) {
        *ret = (struct sc_agg_fn){.state_size = sizeof(struct sc_agg_list), .n_cols = 1, .cols = {bytes}, .col_phys = {SC_P_STR}, .init = init_list,
                                  .update = update_list, .merge = merge_list, .save = save_list, .finish = finish_list, .agg = agg};
        enum sc_phys item = sc_phys_of(agg->args[0]->type); /* agg_whole.c comes here with other result types too */
        if (item == SC_P_I32 || item == SC_P_I64 || item == SC_P_F64) {
            ret->update = item == SC_P_I32 ? update_words4 : update_words8;
            ret->finish = finish_words;
        }
        return true;
    }
    if (agg->fn != SC_F_MIN && agg->fn != SC_F_MAX && agg->n_args > 1 && agg->args[1]->kind != SC_X_LITERAL) return false;
    bool value = agg->fn == SC_F_LAST || agg->fn == SC_F_MIN || agg->fn == SC_F_MAX || agg->fn == SC_F_FIRST || agg->fn == SC_F_ANY_VALUE;
    if (!value || (agg->phys != SC_P_LIST && agg->phys != SC_P_STRUCT)) return false;
    *ret = (struct sc_agg_fn){.state_size = sizeof(struct packed), .n_cols = 2, .cols = {bytes, sc_type_of(SC_T_BOOLEAN)}, .col_phys = {SC_P_STR, SC_P_BOOL},
                              .init = init_packed, .update = update_packed, .merge = merge_packed, .save = save_packed, .finish = finish_packed, .agg = agg};
    return true;
}
