#include "vector.h"

#define XXH_INLINE_ALL /* a call costs as much as hashing a short string */
#include <xxhash.h>

#include "loops.h"

uint64_t sc_dict_next_id(void) {
    static atomic_uint_fast64_t last; /* identities are the process's, not a session's */
    return atomic_fetch_add_explicit(&last, 1, memory_order_relaxed) + 1;
}

/* ---- flatten and copy ---- */

/* One loop for each width, so that values move as whole registers. */
void sc_vec_gather(const struct sc_vec *v, const uint32_t *sel, uint32_t n, void *out, bool dense) {
    const void *from = sc_vec_values(v);
    if (v->form == SC_DICT && !v->dict->n) return; /* every row is null */
#define GATHER(T)                                                                                   \
    do {                                                                                            \
        const T *x = from;                                                                          \
        T *o = out;                                                                                 \
        if (v->form == SC_CONST)                                                                    \
            for (uint32_t i = 0; i < n; i++) o[dense || !sel ? i : sel[i]] = x[0];                  \
        else if (dense && sel && v->form == SC_FLAT)                                                \
            _Pragma("GCC unroll 4") for (uint32_t i = 0; i < n; i++) o[i] = x[sel[i]];              \
        else if (v->form == SC_DICT)                                                                \
            for (uint32_t i = 0; i < n; i++) o[dense || !sel ? i : sel[i]] = x[v->codes[sel ? sel[i] : i]]; \
        else if (sel)                                                                               \
            for (uint32_t i = 0; i < n; i++) o[sel[i]] = x[sel[i]];                                 \
        else                                                                                        \
            memcpy(o, x, (size_t)n * sizeof(T));                                                    \
    } while (0)
    struct pair {
        uint64_t a, b;
    };
    switch (sc_phys_size((enum sc_phys)v->phys)) {
    case 1: GATHER(uint8_t); break;
    case 2: GATHER(uint16_t); break;
    case 4: GATHER(uint32_t); break;
    case 8: GATHER(uint64_t); break;
    case 16: GATHER(struct pair); break;
    default: break;
    }
#undef GATHER
}

struct sc_error *sc_vec_flatten(struct sc_arena *a, const struct sc_vec *v, uint32_t rows, const uint32_t *sel, uint32_t n_sel,
                                struct sc_vec *ret) {
    struct sc_vec r = *v;
    if (v->form == SC_FLAT || v->phys == SC_P_NONE) {
        r.form = SC_FLAT;
        *ret = r;
        return NULL;
    }
    r.form = SC_FLAT;
    r.codes = NULL;
    r.dict = NULL;
    r.data = sc_arena_alloc(a, (size_t)rows * sc_phys_size((enum sc_phys)v->phys));
    SC_TRY_ALLOC(r.data);
    sc_vec_gather(v, sel, sel ? n_sel : rows, r.data, false);
    if (v->form == SC_CONST && v->valid) {
        r.valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(rows));
        SC_TRY_ALLOC(r.valid);
        if (sc_bit(v->valid, 0)) memset(r.valid, 0xff, SC_BITS_WORDS(rows) * 8);
    }
    if (v->phys == SC_P_STRUCT) { /* its fields hold one row as well */
        r.child = SC_NEW_N(a, struct sc_vec, v->n_child);
        SC_TRY_ALLOC(r.child);
        for (uint32_t i = 0; i < v->n_child; i++) {
            struct sc_vec one = v->child[i];
            if (one.form == SC_FLAT) one.form = SC_CONST;
            SC_TRY(sc_vec_flatten(a, &one, rows, sel, n_sel, &r.child[i]));
        }
    }
    *ret = r;
    return NULL;
}

struct sc_error *sc_vec_take(struct sc_arena *a, const struct sc_vec *v, const uint32_t *rows, uint32_t n, struct sc_vec *ret) {
    struct sc_vec r = *v;
    if (v->form == SC_CONST || v->phys == SC_P_NONE) { /* is so in every row */
        *ret = r;
        return NULL;
    }
    r.form = SC_FLAT;
    r.codes = NULL;
    r.dict = NULL;
    r.data = sc_arena_alloc(a, (size_t)n * sc_phys_size((enum sc_phys)v->phys));
    SC_TRY_ALLOC(r.data);
    sc_vec_gather(v, rows, n, r.data, true);
    if (v->valid) {
        r.valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(n));
        SC_TRY_ALLOC(r.valid);
        for (uint32_t i = 0; i < n; i++)
            if (sc_bit(v->valid, rows[i])) sc_bit_set(r.valid, i);
    }
    if (v->phys == SC_P_STRUCT) {
        r.child = SC_NEW_N(a, struct sc_vec, v->n_child);
        SC_TRY_ALLOC(r.child);
        for (uint32_t i = 0; i < v->n_child; i++) SC_TRY(sc_vec_take(a, &v->child[i], rows, n, &r.child[i]));
    }
    *ret = r;
    return NULL;
}

struct sc_error *sc_vec_null(struct sc_arena *a, const struct sc_type *t, struct sc_vec *ret) {
    static uint64_t zeros[2], no_bits[1]; /* only read: a value is there and means nothing */
    *ret = (struct sc_vec){.type = t, .phys = (uint8_t)sc_phys_of(t), .form = SC_CONST, .data = zeros, .valid = no_bits, .n_child = t->n_fields};
    if (!t->n_fields) return NULL;
    ret->child = SC_NEW_N(a, struct sc_vec, t->n_fields);
    SC_TRY_ALLOC(ret->child);
    for (uint32_t i = 0; i < t->n_fields; i++) SC_TRY(sc_vec_null(a, t->fields[i].type, &ret->child[i]));
    return NULL;
}

static struct sc_error *copy_vec(struct sc_arena *a, const struct sc_vec *v, const uint32_t *sel, uint32_t n, struct sc_vec *ret);

static struct sc_error *copy_strings(struct sc_arena *a, struct sc_vec *r, uint32_t n) {
    struct sc_strv *s = r->data;
    size_t heap = 0;
    for (uint32_t i = 0; i < n; i++)
        if (!sc_vec_is_null(r, i) && s[i].n > SC_STRV_INLINE && !sc_size_add(heap, s[i].n, &heap)) return sc_error_no_memory();
    char *p = sc_arena_alloc(a, heap);
    SC_TRY_ALLOC(p);
    for (uint32_t i = 0; i < n; i++) {
        if (sc_vec_is_null(r, i)) {
            s[i] = (struct sc_strv){0};
        } else if (s[i].n > SC_STRV_INLINE) {
            memcpy(p, s[i].ptr, s[i].n);
            s[i].ptr = p;
            p += s[i].n;
        }
    }
    return NULL;
}

/* Elements of the lists, one after another. */
static struct sc_error *copy_lists(struct sc_arena *a, struct sc_vec *r, uint32_t n) {
    struct sc_listv *l = r->data;
    uint64_t total = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (sc_vec_is_null(r, i)) l[i] = (struct sc_listv){0, 0};
        total += l[i].n;
    }
    uint32_t *sel = total > UINT32_MAX ? NULL : sc_arena_alloc(a, (size_t)total * sizeof *sel), at = 0;
    struct sc_vec *child = SC_NEW_N(a, struct sc_vec, r->n_child);
    if (!sel || !child) return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        uint32_t from = at;
        for (uint32_t k = 0; k < l[i].n; k++) sel[at++] = l[i].off + k;
        l[i].off = from;
    }
    for (uint32_t i = 0; i < r->n_child; i++) SC_TRY(copy_vec(a, &r->child[i], sel, at, &child[i]));
    r->child = child;
    r->child_rows = at;
    return NULL;
}

static struct sc_error *copy_vec(struct sc_arena *a, const struct sc_vec *v, const uint32_t *sel, uint32_t n, struct sc_vec *ret) {
    struct sc_vec r = *v;
    static const uint32_t first[1];
    if (v->form == SC_CONST) { /* stays one value */
        sel = first;
        n = 1;
    } else {
        r.form = SC_FLAT;
    }
    r.codes = NULL;
    r.dict = NULL;
    if (v->phys != SC_P_NONE) {
        r.data = sc_arena_alloc(a, (size_t)n * sc_phys_size((enum sc_phys)v->phys));
        SC_TRY_ALLOC(r.data);
        sc_vec_gather(v, sel, n, r.data, true);
    }
    if (v->valid) {
        r.valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(n));
        SC_TRY_ALLOC(r.valid);
        for (uint32_t i = 0; i < n; i++)
            if (sc_bit(v->valid, sel ? sel[i] : i)) sc_bit_set(r.valid, i);
    }
    *ret = r;
    if (v->phys == SC_P_STR) return copy_strings(a, ret, n);
    if (v->phys == SC_P_LIST) return copy_lists(a, ret, n);
    if (v->phys != SC_P_STRUCT) return NULL;
    ret->child = SC_NEW_N(a, struct sc_vec, v->n_child);
    SC_TRY_ALLOC(ret->child);
    for (uint32_t i = 0; i < v->n_child; i++) SC_TRY(copy_vec(a, &v->child[i], sel, n, &ret->child[i]));
    return NULL;
}

struct sc_error *sc_batch_copy(struct sc_arena *a, const struct sc_batch *b, struct sc_batch *ret) {
    uint32_t n = sc_batch_count(b);
    struct sc_vec *cols = SC_NEW_N(a, struct sc_vec, b->n_cols);
    SC_TRY_ALLOC(cols);
    for (uint32_t i = 0; i < b->n_cols; i++) SC_TRY(copy_vec(a, &b->cols[i], b->sel, n, &cols[i]));
    *ret = (struct sc_batch){.rows = n, .n_cols = b->n_cols, .cols = cols};
    return NULL;
}

/* ---- hashes ---- */

#define K1 UINT64_C(0x9e3779b97f4a7c15)
#define K2 UINT64_C(0xd6e8feb86659fd93)
#define NULL_WORD UINT64_C(0x4cf5ad432745937f)

/* Both halves of a 128-bit product, folded: one multiplication mixes every bit into every other. */
static inline uint64_t fold(uint64_t a, uint64_t b) {
    unsigned __int128 p = (unsigned __int128)a * b;
    return (uint64_t)p ^ (uint64_t)(p >> 64);
}
static inline uint64_t mix(uint64_t h, uint64_t word) { return fold((h << 5 | h >> 59) ^ word ^ K1, K2); }

/* A value as the one word that is mixed in. To make hashes collide, the checked build ignores an integer's lowest bit, a double's sign and
 * a string's last byte: few values share a hash, so that large tests stay linear. */
static inline uint64_t word_i64(int64_t v) { return (uint64_t)v | sc_stresses(SC_STRESS_HASHES); }
static inline uint64_t word_i128(sc_i128 v) {
    return v == (int64_t)v ? word_i64((int64_t)v) : fold((uint64_t)v ^ K1, (uint64_t)((unsigned __int128)v >> 64) ^ K2);
}
static inline uint64_t word_f64(double v) {
    uint64_t u;
    if (v == 0) return 0;
    if (v != v) return UINT64_C(0x7ff8000000000000);
    memcpy(&u, &v, 8);
    return u << sc_stresses(SC_STRESS_HASHES);
}
static inline uint64_t word_str(struct sc_strv v) {
    uint64_t u[2];
    if (sc_stresses(SC_STRESS_HASHES)) return XXH3_64bits(sc_strv_ptr(&v), v.n - (v.n > 0));
    if (v.n > SC_STRV_INLINE) return XXH3_64bits(v.ptr, v.n);
    memcpy(u, &v, 16);
    return fold(u[0] ^ K1, u[1] ^ K2);
}
static inline uint64_t word_interval(struct sc_interval v) {
    return fold((uint64_t)(uint32_t)v.months << 32 ^ (uint32_t)v.days ^ K1, (uint64_t)v.micros ^ K2);
}

static uint64_t word_at(const struct sc_vec *v, uint32_t row);

static uint64_t word_nested(const struct sc_vec *v, uint32_t row) {
    uint64_t h = K2;
    if (v->phys == SC_P_STRUCT) {
        for (uint32_t c = 0; c < v->n_child; c++) h = mix(h, word_at(&v->child[c], v->form == SC_CONST ? 0 : row));
        return h;
    }
    struct sc_listv l = ((const struct sc_listv *)v->data)[sc_vec_index(v, row)];
    uint64_t sum = 0;
    for (uint32_t i = 0; i < l.n && v->n_child == 2; i++) /* a map's entries have no order */
        sum += mix(word_at(&v->child[0], l.off + i), word_at(&v->child[1], l.off + i));
    for (uint32_t i = 0; i < l.n && v->n_child == 1; i++) h = mix(h, word_at(&v->child[0], l.off + i));
    return mix(h + sum, l.n);
}

/* One value of any type: the slow path, for what is nested. */
static uint64_t word_at(const struct sc_vec *v, uint32_t row) {
    if (sc_vec_is_null(v, row)) return NULL_WORD;
    if (v->phys == SC_P_LIST || v->phys == SC_P_STRUCT) return word_nested(v, row);
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    switch (v->phys) {
    case SC_P_BOOL: return word_i64(((const uint8_t *)p)[i]);
    case SC_P_I8: return word_i64(((const int8_t *)p)[i]);
    case SC_P_I16: return word_i64(((const int16_t *)p)[i]);
    case SC_P_I32: return word_i64(((const int32_t *)p)[i]);
    case SC_P_I64: return word_i64(((const int64_t *)p)[i]);
    case SC_P_I128: return word_i128(((const sc_i128 *)p)[i]);
    case SC_P_F32: return word_f64((double)((const float *)p)[i]);
    case SC_P_F64: return word_f64(((const double *)p)[i]);
    case SC_P_STR: return word_str(((const struct sc_strv *)p)[i]);
    default: return word_interval(((const struct sc_interval *)p)[i]);
    }
}

/* Words of n values that lie one after another. */
static void words_of(const struct sc_vec *v, const void *p, const uint32_t *sel, uint32_t n, uint64_t *out) {
#define WORDS(T, f)                                                              \
    do {                                                                         \
        const T *x = p;                                                          \
        if (sel)                                                                 \
            for (uint32_t i = 0; i < n; i++) out[i] = f(x[sel[i]]);              \
        else                                                                     \
            for (uint32_t i = 0; i < n; i++) out[i] = f(x[i]);                   \
    } while (0)
    switch (v->phys) {
    case SC_P_BOOL: WORDS(uint8_t, word_i64); break;
    case SC_P_I8: WORDS(int8_t, word_i64); break;
    case SC_P_I16: WORDS(int16_t, word_i64); break;
    case SC_P_I32: WORDS(int32_t, word_i64); break;
    case SC_P_I64: WORDS(int64_t, word_i64); break;
    case SC_P_I128: WORDS(sc_i128, word_i128); break;
    case SC_P_F32: WORDS(float, word_f64); break;
    case SC_P_F64: WORDS(double, word_f64); break;
    case SC_P_STR: WORDS(struct sc_strv, word_str); break;
    case SC_P_INTERVAL: WORDS(struct sc_interval, word_interval); break;
    default: break;
    }
#undef WORDS
}

/* Made once for each dictionary; of two threads that make them at the same time one keeps its own. NULL: no memory. */
static const uint64_t *dict_words(const struct sc_vec *v) {
    struct sc_dict *d = v->dict;
    uint64_t *w = atomic_load_explicit(&d->hashes, memory_order_acquire), *expected = NULL;
    if (w) return w;
    w = malloc(SC_MAX((size_t)d->n, 1) * sizeof *w);
    if (!w) return NULL;
    words_of(v, d->data, NULL, d->n, w);
    if (atomic_compare_exchange_strong_explicit(&d->hashes, &expected, w, memory_order_acq_rel, memory_order_acquire)) return w;
    free(w);
    return expected;
}

#define HASH_CHUNK 1024u

#define HASH_INTEGERS(T)                                                                                   \
    do {                                                                                                   \
        const T *x = v->data;                                                                              \
        for (size_t i = 0; i < n; i++) hash[i] = mix(combine ? hash[i] : 0, word_i64(x[sel ? sel[i] : i])); \
    } while (0)

/* The most frequent keys, in one pass. */
static inline __attribute__((always_inline)) void hash_integers(const struct sc_vec *v, const uint32_t *sel, uint32_t n, bool combine, uint64_t *hash) {
    if (v->phys == SC_P_I64) HASH_INTEGERS(int64_t);
    else HASH_INTEGERS(int32_t);
}

void sc_vec_hash(const struct sc_vec *v, const uint32_t *sel, uint32_t n, bool combine, uint64_t *hash) {
    if (v->form == SC_FLAT && !v->valid && (v->phys == SC_P_I64 || v->phys == SC_P_I32)) {
        if (combine) hash_integers(v, sel, n, true, hash);
        else hash_integers(v, sel, n, false, hash);
        return;
    }
    uint64_t words[HASH_CHUNK];
    const uint64_t *dict = v->form == SC_DICT && v->phys != SC_P_NONE ? dict_words(v) : NULL;
    bool flat = v->form == SC_FLAT && v->phys != SC_P_NONE && v->phys != SC_P_LIST && v->phys != SC_P_STRUCT &&
                !(v->phys == SC_P_STR && v->valid); /* the pointer of a null string leads nowhere */
    uint64_t one = v->form == SC_CONST && n ? word_at(v, 0) : 0;
    for (uint32_t from = 0; from < n; from += HASH_CHUNK) {
        uint32_t m = SC_MIN(n - from, HASH_CHUNK);
        const uint32_t *s = sel ? sel + from : NULL;
        if (v->form == SC_CONST)
            for (uint32_t i = 0; i < m; i++) words[i] = one;
        else if (dict)
            for (uint32_t i = 0; i < m; i++) words[i] = dict[v->codes[s ? s[i] : from + i]];
        else if (flat)
            words_of(v, (const char *)v->data + (s ? 0 : (size_t)from * sc_phys_size((enum sc_phys)v->phys)), s, m, words);
        else if (v->form == SC_FLAT && v->phys == SC_P_STR)
            for (uint32_t i = 0; i < m; i++) {
                uint32_t row = s ? s[i] : from + i;
                words[i] = sc_bit(v->valid, row) ? word_str(((const struct sc_strv *)v->data)[row]) : NULL_WORD;
            }
        else
            for (uint32_t i = 0; i < m; i++) words[i] = word_at(v, s ? s[i] : from + i);
        if (v->valid && v->form != SC_CONST)
            for (uint32_t i = 0; i < m; i++) words[i] ^= (words[i] ^ NULL_WORD) & ((uint64_t)sc_bit(v->valid, s ? s[i] : from + i) - 1);
        uint64_t *h = hash + from;
        if (combine)
            for (uint32_t i = 0; i < m; i++) h[i] = mix(h[i], words[i]);
        else
            for (uint32_t i = 0; i < m; i++) h[i] = mix(0, words[i]);
    }
}

/* ---- comparison ---- */

static double float_at(const struct sc_vec *v, uint32_t row) {
    const void *p = sc_vec_values(v);
    uint32_t i = sc_vec_index(v, row);
    return v->phys == SC_P_F32 ? (double)((const float *)p)[i] : ((const double *)p)[i];
}

static int compare_floats(double x, double y) {
    if (x != x || y != y) return (x != x) - (y != y);
    return (x > y) - (x < y);
}

/* Nulls come first. */
static int compare_items(const struct sc_vec *a, uint32_t i, const struct sc_vec *b, uint32_t k) {
    bool x = sc_vec_is_null(a, i), y = sc_vec_is_null(b, k);
    return x || y ? y - x : sc_vec_compare(a, i, b, k);
}

static int compare_lists(const struct sc_vec *a, uint32_t row_a, const struct sc_vec *b, uint32_t row_b) {
    struct sc_listv x = ((const struct sc_listv *)a->data)[sc_vec_index(a, row_a)], y = ((const struct sc_listv *)b->data)[sc_vec_index(b, row_b)];
    for (uint32_t i = 0; i < x.n && i < y.n; i++)
        for (uint32_t c = 0; c < a->n_child; c++) {
            int r = compare_items(&a->child[c], x.off + i, &b->child[c], y.off + i);
            if (r) return r;
        }
    return (x.n > y.n) - (x.n < y.n);
}

static int compare_intervals(struct sc_interval x, struct sc_interval y) {
    if (x.months != y.months) return x.months > y.months ? 1 : -1;
    if (x.days != y.days) return x.days > y.days ? 1 : -1;
    return (x.micros > y.micros) - (x.micros < y.micros);
}

int sc_vec_compare(const struct sc_vec *a, uint32_t row_a, const struct sc_vec *b, uint32_t row_b) {
    switch (a->phys) {
    case SC_P_F32:
    case SC_P_F64: return compare_floats(float_at(a, row_a), float_at(b, row_b));
    case SC_P_STR:
        return sc_str_cmp(sc_strv_str((const struct sc_strv *)sc_vec_values(a) + sc_vec_index(a, row_a)),
                          sc_strv_str((const struct sc_strv *)sc_vec_values(b) + sc_vec_index(b, row_b)));
    case SC_P_INTERVAL:
        return compare_intervals(((const struct sc_interval *)sc_vec_values(a))[sc_vec_index(a, row_a)],
                                 ((const struct sc_interval *)sc_vec_values(b))[sc_vec_index(b, row_b)]);
    case SC_P_LIST: return compare_lists(a, row_a, b, row_b);
    case SC_P_STRUCT:
        for (uint32_t c = 0; c < a->n_child; c++) {
            int r = compare_items(&a->child[c], a->form == SC_CONST ? 0 : row_a, &b->child[c], b->form == SC_CONST ? 0 : row_b);
            if (r) return r;
        }
        return 0;
    case SC_P_NONE: return 0;
    default: {
        sc_i128 x = sc_int_at(sc_vec_values(a), a->phys, sc_vec_index(a, row_a)), y = sc_int_at(sc_vec_values(b), b->phys, sc_vec_index(b, row_b));
        return (x > y) - (x < y);
    }
    }
}

/* Bytes of one value beside its place in the vector. */
static size_t weight(const struct sc_vec *v, uint32_t row) {
    if ((v->phys != SC_P_STR && !v->n_child) || v->form == SC_DICT || sc_vec_is_null(v, row)) return 0;
    uint32_t i = sc_vec_index(v, row);
    size_t sum = 0;
    if (v->phys == SC_P_STR) return ((const struct sc_strv *)v->data)[i].n;
    if (v->phys == SC_P_STRUCT) {
        for (uint32_t c = 0; c < v->n_child; c++) sum += weight(&v->child[c], i);
        return sum;
    }
    enum { LOOK = 8 }; /* elements */
    struct sc_listv l = ((const struct sc_listv *)v->data)[i];
    for (uint32_t c = 0; c < v->n_child && l.n; c++) {
        size_t some = 0, n = SC_MIN(l.n, LOOK);
        for (uint32_t k = 0; k < n; k++) some += weight(&v->child[c], l.off + (uint32_t)((uint64_t)k * l.n / n));
        sum += (size_t)l.n * sc_phys_size((enum sc_phys)v->child[c].phys) + some * l.n / n;
    }
    return sum;
}

size_t sc_batch_row_bytes(const struct sc_batch *b, uint32_t row) {
    size_t sum = 0;
    for (uint32_t c = 0; c < b->n_cols; c++) sum += weight(&b->cols[c], row);
    return sum;
}

uint32_t sc_batch_fit(const struct sc_batch *b, size_t bytes) {
    enum { LOOK = 32 };
    uint32_t n = sc_batch_count(b), looks = SC_MIN(n, LOOK);
    size_t sum = 0;
    for (uint32_t c = 0; c < b->n_cols; c++) {
        const struct sc_vec *v = &b->cols[c];
        if (v->phys != SC_P_STR && !v->n_child) continue;
        for (uint32_t k = 0; k < looks; k++) sum += weight(v, sc_batch_row(b, (uint32_t)((uint64_t)k * n / looks)));
    }
    if (!looks || sum / looks * n <= bytes) return n;
    return (uint32_t)SC_MAX(bytes / (sum / looks), 1);
}
