#include "nested.h"

#include <math.h>

#include "base/buf.h"
#include "roles/common/serde/print.h"

struct sc_error *sc_call_begin(struct sc_call *c) {
    const struct sc_type *t = c->e->type;
    c->child = NULL;
    c->open = 0;
    c->items = SC_NEW_N(c->heap, struct sc_build, t->n_fields);
    SC_TRY_ALLOC(c->items);
    for (uint32_t i = 0; i < t->n_fields; i++) SC_TRY(sc_build_init(&c->items[i], c->heap, t->fields[i].type));
    return NULL;
}

/* A struct's fields have a value in every row before `row`. */
static void fill(struct sc_call *c, uint32_t row) {
    for (uint32_t i = 0; i < c->e->type->n_fields; i++)
        while (c->items[i].n < row && !c->items[i].failed) sc_build_null(&c->items[i]);
}

static void finish(struct sc_call *c) {
    if (!c->open || c->e->phys != SC_P_LIST) return;
    ((struct sc_listv *)c->out)[c->open - 1] = (struct sc_listv){c->from, c->items[0].n - c->from};
}

struct sc_build *sc_call_open(struct sc_call *c, uint32_t row) {
    finish(c);
    if (c->e->phys == SC_P_STRUCT)
        fill(c, row);
    else
        c->from = c->items[0].n;
    c->open = row + 1;
    return c->items;
}

void sc_call_copy(struct sc_call *c, uint32_t row, const struct sc_vec *v, uint32_t from) {
    struct sc_build *to = sc_call_open(c, row);
    struct sc_listv l = {v->form == SC_CONST ? 0 : from, 1};
    if (sc_vec_is_null(v, from)) {
        sc_call_null(c, row);
        return;
    }
    if (v->phys == SC_P_LIST) l = ((const struct sc_listv *)v->data)[l.off];
    for (uint32_t i = 0; i < v->n_child; i++) sc_build_range(&to[i], &v->child[i], l.off, l.n);
}

struct sc_error *sc_call_end(struct sc_call *c, struct sc_vec *out) {
    const struct sc_type *t = c->e->type;
    finish(c);
    out->n_child = t->n_fields;
    out->child = c->child;
    out->child_rows = c->child_rows;
    if (c->child) return NULL;
    if (c->e->phys == SC_P_STRUCT) fill(c, c->total);
    out->child = SC_NEW_N(c->heap, struct sc_vec, t->n_fields);
    SC_TRY_ALLOC(out->child);
    for (uint32_t i = 0; i < t->n_fields; i++) SC_TRY(sc_build_end(&c->items[i], &out->child[i]));
    out->child_rows = t->n_fields ? c->items[0].n : 0;
    return NULL;
}

/* ---- maps ---- */

static struct sc_error *twice(struct sc_call *c, const struct sc_vec *keys, uint32_t row) {
    struct sc_buf text = {0};
    SC_TRY(sc_value_print(&text, keys, row, NULL, false));
    struct sc_error *e = SC_ERR(DUPLICATED_MAP_KEY, {"key", SC_F("%.*s", (int)text.n, text.p ? (const char *)text.p : "")},
                                {"mapKeyDedupPolicy", "\"spark.sql.mapKeyDedupPolicy\""});
    sc_buf_free(&text);
    return sc_error_at(e, c->e->at);
}

static bool is_negative_zero(const struct sc_vec *keys, uint32_t row) {
    if (keys->phys != SC_P_F32 && keys->phys != SC_P_F64) return false;
    double key = keys->phys == SC_P_F32 ? (double)((const float *)keys->data)[row] : ((const double *)keys->data)[row];
    return fpclassify(key) == FP_ZERO && signbit(key);
}

/* The key -0.0 becomes 0.0, in the builder that `keys` shows. */
static void normalize_keys(const struct sc_call *c, const struct sc_vec *keys, uint32_t n) {
    if (c->e->legacy || (keys->phys != SC_P_F32 && keys->phys != SC_P_F64)) return;
    const struct sc_build *b = &c->items[0];
    for (uint32_t row = c->from; row < c->from + n; row++)
        if (is_negative_zero(keys, row)) memset((char *)b->data + (size_t)row * b->size, 0, b->size);
}

/* Without normalization (e->legacy), -0.0 and 0.0 are two keys. */
static bool is_same_key(const struct sc_call *c, const struct sc_vec *keys, uint32_t x, uint32_t y) {
    if (c->e->legacy && is_negative_zero(keys, x) != is_negative_zero(keys, y)) return false;
    return sc_vec_compare(keys, x, keys, y) == 0;
}

/* Slots of an open-addressed table: the place of a key in this map, + 1. */
static uint32_t find(const struct sc_call *c, const struct sc_vec *keys, const uint64_t *hash, const uint32_t *slots,
                     uint32_t mask, uint32_t i) {
    uint32_t s = (uint32_t)hash[i] & mask;
    while (slots[s] && (hash[slots[s] - 1] != hash[i] || !is_same_key(c, keys, c->from + slots[s] - 1, c->from + i)))
        s = (s + 1) & mask;
    return s;
}

struct sc_error *sc_call_check_keys(struct sc_call *c) {
    struct sc_build *kb = &c->items[0], *vb = &c->items[1];
    struct sc_vec keys, values;
    uint32_t n = kb->n - c->from, size = 4, kept = 0;
    SC_TRY(sc_build_end(kb, &keys));
    SC_TRY(sc_build_end(vb, &values));
    for (uint32_t i = 0; i < n; i++)
        if (sc_vec_is_null(&keys, c->from + i)) return sc_error_at(SC_ERR(NULL_MAP_KEY, {NULL, NULL}), c->e->at);
    /* As in Spark, these two keep their keys as given unless there are duplicates. */
    if (c->e->fn != SC_F_MAP_FROM_ARRAYS && c->e->fn != SC_F_TRANSFORM_KEYS) normalize_keys(c, &keys, n);
    if (n < 2) return NULL;
    while (size < 2 * n) size *= 2;
    uint32_t *slots = SC_NEW_N(c->heap, uint32_t, size), *rows = SC_NEW_N(c->heap, uint32_t, n);
    uint32_t *order = SC_NEW_N(c->heap, uint32_t, n); /* the row whose value counts, for each key kept */
    uint64_t *hash = SC_NEW_N(c->heap, uint64_t, n);
    if (!slots || !rows || !hash || !order) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) rows[i] = c->from + i;
    sc_vec_hash(&keys, rows, n, false, hash);
    for (uint32_t i = 0; i < n; i++) {
        uint32_t s = find(c, &keys, hash, slots, size - 1, i);
        if (!slots[s]) {
            slots[s] = i + 1;
            rows[i] = kept;
            order[kept++] = i;
        } else if (!c->e->distinct) {
            return twice(c, &keys, c->from + i);
        } else {
            order[rows[slots[s] - 1]] = i;
        }
    }
    if (kept == n) return NULL;
    normalize_keys(c, &keys, n);
    /* The last wins, at the place of the first: the entries follow once more and the map begins there. */
    uint32_t from = kb->n;
    for (uint32_t i = 0; i < kept; i++) {
        sc_build_copy(kb, &keys, c->from + order[i]);
        sc_build_copy(vb, &values, c->from + order[i]);
    }
    c->from = from;
    return NULL;
}

/* ---- picking ---- */

static inline void copy_value(void *to, const void *from, uint32_t size) {
    if (size == 16) memcpy(to, from, 16); /* constant sizes need no call */
    else if (size == 8) memcpy(to, from, 8);
    else if (size == 4) memcpy(to, from, 4);
    else if (size) memcpy(to, from, size);
}

struct sc_error *sc_call_pick(struct sc_call *c, const struct sc_vec *v, const uint32_t *rows) {
    uint32_t size = sc_phys_size((enum sc_phys)c->e->phys);
    const char *from = sc_vec_values(v);
    if (v->phys != c->e->phys && v->phys != SC_P_NONE) return SC_ERR(INTERNAL_ERROR, {"message", "An element's physical type does not match that of the result."});
    SC_EACH(c, i) {
        if (rows[i] == SC_NO_ROW || sc_vec_is_null(v, rows[i]))
            sc_call_null(c, i);
        else if (size)
            copy_value((char *)c->out + (size_t)i * size, from + (size_t)sc_vec_index(v, rows[i]) * size, size);
    }
    if (c->e->phys == SC_P_LIST) { /* views into the same items */
        c->child = v->child;
        c->child_rows = v->child_rows;
    }
    if (c->e->phys != SC_P_STRUCT) return NULL;
    uint32_t *all = SC_NEW_N(c->heap, uint32_t, c->total), n = c->e->type->n_fields;
    bool any = false;
    c->child = SC_NEW_N(c->heap, struct sc_vec, n);
    if (!all || !c->child) return sc_error_no_memory();
    SC_EACH(c, i) {
        if (rows[i] == SC_NO_ROW) continue;
        all[i] = rows[i];
        any = true;
    }
    for (uint32_t f = 0; f < n; f++) {
        if (any)
            SC_TRY(v->form == SC_CONST ? sc_struct_field(c->heap, v, f, 1, &c->child[f]) : sc_vec_take(c->heap, &v->child[f], all, c->total, &c->child[f]));
        else
            SC_TRY(sc_vec_null(c->heap, c->e->type->fields[f].type, &c->child[f]));
    }
    return NULL;
}

/* ---- sorting ---- */

/* May y stand behind x? */
static inline bool in_order(const struct sc_vec *v, uint32_t x, uint32_t y, bool desc, bool nulls_first) {
    bool p = sc_vec_is_null(v, x), q = sc_vec_is_null(v, y);
    if (p || q) return p == q || p == nulls_first;
    int order = sc_vec_compare(v, x, v, y);
    return desc ? order >= 0 : order <= 0;
}

#define INSERTION_ROWS 16u
#define INSERTION_SORT(T, less)                                                                           \
    for (uint32_t i = 1; i < n; i++) {                                                                    \
        const T *values = v->data;                                                                        \
        uint32_t row = rows[i], at = i;                                                                   \
        for (; at && (desc ? less(&values[rows[at - 1]], &values[row]) : less(&values[row], &values[rows[at - 1]])); at--) \
            rows[at] = rows[at - 1];                                                                      \
        rows[at] = row;                                                                                   \
    }
#define NUMBER_LESS(a, b) (*(a) < *(b))

/* A few integers or strings without nulls. False: they are something else. */
static bool sort_few(const struct sc_vec *v, uint32_t *rows, uint32_t n, bool desc) {
    if (n > INSERTION_ROWS || v->form != SC_FLAT || v->valid) return false;
    switch (v->phys) {
    case SC_P_I32: INSERTION_SORT(int32_t, NUMBER_LESS) return true;
    case SC_P_I64: INSERTION_SORT(int64_t, NUMBER_LESS) return true;
    case SC_P_STR: INSERTION_SORT(struct sc_strv, sc_strv_less) return true;
    default: return false;
    }
}

void sc_sort_rows(const struct sc_vec *v, uint32_t *rows, uint32_t n, bool desc, bool nulls_first, uint32_t *room) {
    if (n < 2 || sort_few(v, rows, n, desc)) return;
    uint32_t half = n / 2, i = 0, k = half, out = 0;
    sc_sort_rows(v, rows, half, desc, nulls_first, room);
    sc_sort_rows(v, rows + half, n - half, desc, nulls_first, room);
    if (in_order(v, rows[half - 1], rows[half], desc, nulls_first)) return;
    memcpy(room, rows, half * sizeof *rows);
    while (i < half && k < n) rows[out++] = in_order(v, room[i], rows[k], desc, nulls_first) ? room[i++] : rows[k++];
    while (i < half) rows[out++] = room[i++];
}

/* ---- fields ---- */

static struct sc_error *field_of_struct(struct sc_arena *a, const struct sc_vec *v, uint32_t field, uint32_t rows, struct sc_vec *ret) {
    if (v->phys == SC_P_NONE) return sc_vec_null(a, v->type->fields[field].type, ret);
    struct sc_vec f = v->child[field];
    static const uint32_t first[1];
    if (v->form == SC_CONST) {
        if (sc_vec_is_null(v, 0)) return sc_vec_null(a, f.type, ret);
        if (f.form != SC_CONST) SC_TRY(sc_vec_take(a, &f, first, 1, &f));
        f.form = SC_CONST;
        *ret = f;
        return NULL;
    }
    if (v->valid && f.phys != SC_P_NONE && !(f.form == SC_CONST && sc_vec_is_null(&f, 0))) {
        if (f.form == SC_CONST) SC_TRY(sc_vec_flatten(a, &f, rows, NULL, 0, &f));
        uint64_t *valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(rows));
        SC_TRY_ALLOC(valid);
        for (size_t w = 0; w < SC_BITS_WORDS(rows); w++) valid[w] = v->valid[w] & (f.valid ? f.valid[w] : UINT64_MAX);
        f.valid = valid;
    }
    *ret = f;
    return NULL;
}

struct sc_error *sc_struct_field(struct sc_arena *a, const struct sc_vec *v, uint32_t field, uint32_t rows, struct sc_vec *ret) {
    if (v->type->id != SC_T_ARRAY) return field_of_struct(a, v, field, rows, ret);
    struct sc_vec r = *v;
    r.child = SC_NEW(a, struct sc_vec);
    SC_TRY_ALLOC(r.child);
    if (v->phys == SC_P_NONE) return sc_vec_null(a, v->type, ret);
    SC_TRY(field_of_struct(a, &v->child[0], field, v->child_rows, r.child));
    *ret = r;
    return NULL;
}

struct sc_error *sc_kernel_struct(struct sc_call *c) {
    uint32_t n = c->e->type->n_fields;
    c->child = SC_NEW_N(c->heap, struct sc_vec, n);
    SC_TRY_ALLOC(c->child);
    if (c->n_args > n) SC_EACH(c, i) if (sc_arg_is_null(c, n, i)) sc_call_null(c, i);
    for (uint32_t i = 0; i < n; i++) {
        struct sc_vec *v = &c->child[i];
        const struct sc_type *t = c->e->type->fields[i].type;
        *v = c->args[i];
        v->type = t;
        if (v->phys == SC_P_NONE || v->phys == sc_phys_of(t)) continue;
        struct sc_build wide; /* a decimal that came in fewer bits */
        SC_TRY(sc_build_init(&wide, c->heap, t));
        for (uint32_t k = 0; k < c->total; k++) sc_build_copy(&wide, &c->args[i], k);
        SC_TRY(sc_build_end(&wide, v));
    }
    return NULL;
}
