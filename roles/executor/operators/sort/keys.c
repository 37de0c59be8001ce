#include "keys.h"

#define STR_EXACT 32u /* strings up to this long are whole in the key, their length behind them */
#define STR_CUT 16u   /* bytes of longer ones */

static uint32_t value_bytes(const struct sc_rowcol *c, uint32_t max_len, bool *cut) {
    *cut = c->phys == SC_P_STR && max_len > STR_EXACT;
    if (c->phys == SC_P_STR) return *cut ? STR_CUT : max_len + 1;
    return c->phys == SC_P_F32 ? 8 : sc_phys_size(c->phys); /* floats as doubles */
}

struct sc_error *sc_sort_form_new(struct sc_arena *a, const struct sc_layout *l, const struct sc_sort_col *keys, uint32_t n_keys,
                                  const bool *has_null, const uint32_t *max_len, struct sc_sort_form *ret) {
    *ret = (struct sc_sort_form){.n_keys = n_keys, .layout = l, .keys = SC_NEW_N(a, struct sc_sort_col, n_keys)};
    SC_TRY_ALLOC(ret->keys);
    uint32_t off = 0;
    for (uint32_t k = 0; k < n_keys; k++) {
        struct sc_sort_col *c = &ret->keys[k];
        *c = keys[k];
        if (ret->cut) continue;
        c->off = off;
        c->null_byte = has_null[k];
        c->bytes = c->null_byte + value_bytes(&l->cols[c->row], max_len[k], &c->cut);
        off += c->bytes;
        ret->cut = c->cut;
        ret->n_used++;
    }
    ret->words = (off + 7) / 8;
    return NULL;
}

static inline void put_be(unsigned char *to, uint64_t v, uint32_t bytes) {
    v = __builtin_bswap64(v << (64 - bytes * 8));
    memcpy(to, &v, bytes);
}

/* The value at v: `bytes` of it for strings, the last one their length unless they are cut. `to` is zero. */
static void put_value(enum sc_phys phys, const void *v, uint32_t bytes, bool cut, unsigned char *to) {
    const struct sc_strv *s = v;
    switch (phys) {
    case SC_P_BOOL: *to = *(const uint8_t *)v; break;
    case SC_P_I8: *to = (unsigned char)(*(const uint8_t *)v ^ 0x80); break;
    case SC_P_I16: put_be(to, (uint64_t)(*(const int16_t *)v + 0x8000), 2); break;
    case SC_P_I32: put_be(to, (uint64_t)(*(const int32_t *)v + (int64_t)0x80000000), 4); break;
    case SC_P_I64: put_be(to, *(const uint64_t *)v ^ (uint64_t)1 << 63, 8); break;
    case SC_P_I128:
        put_be(to, ((const uint64_t *)v)[1] ^ (uint64_t)1 << 63, 8);
        put_be(to + 8, ((const uint64_t *)v)[0], 8);
        break;
    case SC_P_F32: put_be(to, sc_sort_float_word(*(const float *)v), 8); break;
    case SC_P_F64: put_be(to, sc_sort_float_word(*(const double *)v), 8); break;
    case SC_P_INTERVAL:
        put_be(to, (uint64_t)(((const struct sc_interval *)v)->months + (int64_t)0x80000000), 4);
        put_be(to + 4, (uint64_t)(((const struct sc_interval *)v)->days + (int64_t)0x80000000), 4);
        put_be(to + 8, (uint64_t)((const struct sc_interval *)v)->micros ^ (uint64_t)1 << 63, 8);
        break;
    case SC_P_STR:
        memcpy(to, sc_strv_ptr(s), SC_MIN(s->n, cut ? bytes : bytes - 1));
        if (!cut) to[bytes - 1] = (unsigned char)s->n;
        break;
    default: break;
    }
}

/* A key's bytes: whether it is null, the value, turned round for a falling order. */
static void put_key(const struct sc_sort_col *key, enum sc_phys phys, const void *v, bool null, unsigned char *to) {
    uint32_t bytes = key->bytes - key->null_byte;
    if (key->null_byte) *to++ = null ? (key->nulls_last ? 2 : 0) : 1;
    if (null) return;
    put_value(phys, v, bytes, key->cut, to);
    if (!key->desc) return;
    for (uint32_t b = 0; b < bytes; b++) to[b] = (unsigned char)~to[b];
}

/* put_key for integers of a width that the compiler knows. */
static inline __attribute__((always_inline)) void put_integer_key(const struct sc_sort_col key, const void *v, uint32_t bytes, bool null,
                                                                  unsigned char *to) {
    if (key.null_byte) *to++ = null ? (key.nulls_last ? 2 : 0) : 1;
    if (null) return;
    uint64_t x = 0, sign = (uint64_t)1 << (8 * bytes - 1);
    memcpy(&x, v, bytes);
    put_be(to, x ^ (key.desc ? ~sign : sign), bytes);
}

static inline void put_any_key(const struct sc_sort_col *key, enum sc_phys phys, const void *v, bool null, unsigned char *to) {
    if (phys == SC_P_I64) put_integer_key(*key, v, 8, null, to);
    else if (phys == SC_P_I32) put_integer_key(*key, v, 4, null, to);
    else put_key(key, phys, v, null, to);
}

/* First words, by which TOPN refuses rows before they are stored. A 64-bit integer would not fit behind its null byte, and counts differ in
 * the lowest bits: so all of it is there, but those beyond 62 bits are like the outermost that are not. */
#define WORD_LEAST ((uint64_t)1)
#define WORD_MOST ((uint64_t)1 << 63)

static inline uint64_t long_word(const struct sc_sort_col *key, int64_t x) {
    int64_t most = ((int64_t)1 << 62) - 1;
    x = key->desc ? ~x : x;
    return (uint64_t)(SC_MIN(SC_MAX(x, -most - 1), most) + most + 1) + WORD_LEAST;
}

static uint64_t null_word(const struct sc_sort_col *key) { return key->nulls_last ? UINT64_MAX - 1 : 0; }

bool sc_sort_word_exact(enum sc_phys phys, uint64_t word) {
    return phys == SC_P_I8 || phys == SC_P_I16 || phys == SC_P_I32 || (phys == SC_P_I64 && word > WORD_LEAST && word < WORD_MOST);
}

uint64_t sc_sort_entry_word(const struct sc_sort_form *f, const uint64_t *entry) {
    const struct sc_sort_col *key = &f->keys[0];
    const struct sc_rowcol *c = &f->layout->cols[key->row];
    const unsigned char *row = sc_sort_row(f, entry);
    if (c->phys != SC_P_I64) return entry[0];
    return sc_row_null(c, row) ? null_word(key) : long_word(key, *(const int64_t *)(const void *)(row + c->off));
}

uint64_t sc_sort_value_word(const struct sc_sort_form *f, enum sc_phys phys, const struct sc_value *v) {
    if (phys == SC_P_I64) return v->null ? null_word(&f->keys[0]) : long_word(&f->keys[0], v->i);
    union {
        int8_t i8;
        int16_t i16;
        int32_t i32;
        sc_i128 i128;
        float f32;
        double f64;
        struct sc_strv s;
    } x = {.i128 = 0};
    unsigned char bytes[64] = {0};
    uint64_t word;
    switch (v->null ? SC_P_NONE : phys) {
    case SC_P_I8: x.i8 = (int8_t)v->i; break;
    case SC_P_I16: x.i16 = (int16_t)v->i; break;
    case SC_P_I32: x.i32 = (int32_t)v->i; break;
    case SC_P_I128: x.i128 = v->i128; break;
    case SC_P_F32: x.f32 = (float)v->f; break;
    case SC_P_F64: x.f64 = v->f; break;
    case SC_P_STR: x.s = sc_strv_make(v->s.p, (uint32_t)v->s.n); break;
    default: break;
    }
    put_key(&f->keys[0], phys, &x, v->null, bytes);
    memcpy(&word, bytes, 8);
    return __builtin_bswap64(word);
}

void sc_sort_first_words(const struct sc_sort_form *f, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint64_t *words) {
    const struct sc_sort_col *key = &f->keys[0];
    if (key->null_byte && v->phys == SC_P_I64) {
        const int64_t *x = sc_vec_values(v);
        for (uint32_t i = 0; i < n; i++) {
            uint32_t row = sel ? sel[i] : i;
            words[i] = v->valid && sc_vec_is_null(v, row) ? null_word(key) : long_word(key, x[sc_vec_index(v, row)]);
        }
        return;
    }
    if (key->null_byte && v->form == SC_FLAT && v->phys == SC_P_I32) {
        uint64_t null = key->nulls_last ? (uint64_t)2 << 56 : 0;
        uint32_t turn = (uint32_t)1 << 31 ^ (key->desc ? UINT32_MAX : 0);
        for (uint32_t i = 0; i < n; i++) {
            uint32_t row = sel ? sel[i] : i, x = ((const uint32_t *)v->data)[row] ^ turn;
            words[i] = v->valid && !sc_bit(v->valid, row) ? null : (uint64_t)1 << 56 | (uint64_t)x << 24;
        }
        return;
    }
    if (key->null_byte && v->phys == SC_P_F64 && !v->valid) {
        const uint64_t turn = key->desc ? UINT64_MAX : 0;
        const double *x = sc_vec_values(v);
        for (uint32_t i = 0; i < n; i++) words[i] = (uint64_t)1 << 56 | (sc_sort_float_word(x[sc_vec_index(v, sel ? sel[i] : i)]) ^ turn) >> 8;
        return;
    }
    const unsigned char *data = sc_vec_values(v);
    uint32_t size = sc_phys_size(v->phys);
    for (uint32_t i = 0; i < n; i++) {
        unsigned char bytes[64] = {0};
        uint32_t row = sel ? sel[i] : i;
        bool null = sc_vec_is_null(v, row);
        put_key(key, v->phys, null ? NULL : data + (size_t)sc_vec_index(v, row) * size, null, bytes);
        memcpy(&words[i], bytes, 8);
        words[i] = __builtin_bswap64(words[i]);
    }
}

void sc_sort_encode_key(const struct sc_sort_form *f, uint32_t k, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint64_t *keys) {
    const struct sc_sort_col *key = &f->keys[k];
    const unsigned char *data = sc_vec_values(v);
    uint32_t size = sc_phys_size(v->phys);
    for (uint32_t i = 0; i < n; i++, keys += f->words) {
        uint32_t row = sel ? sel[i] : i;
        bool null = sc_vec_is_null(v, row);
        put_any_key(key, v->phys, null ? NULL : data + (size_t)sc_vec_index(v, row) * size, null, (unsigned char *)keys + key->off);
    }
}

void sc_sort_encoded(const struct sc_sort_form *f, uint32_t n, uint64_t *keys) {
    for (size_t i = 0; i < (size_t)n * f->words; i++) keys[i] = __builtin_bswap64(keys[i]);
}

void sc_sort_encode(const struct sc_sort_form *f, unsigned char *const *rows, uint32_t n, uint64_t *entries) {
    uint32_t stride = sc_sort_stride(f);
    memset(entries, 0, (size_t)n * stride * sizeof *entries);
    for (uint32_t k = 0; k < f->n_used; k++) {
        const struct sc_sort_col *key = &f->keys[k];
        const struct sc_rowcol *c = &f->layout->cols[key->row];
        uint64_t *e = entries;
        for (uint32_t i = 0; i < n; i++, e += stride)
            put_any_key(key, c->phys, rows[i] + c->off, key->null_byte && sc_row_null(c, rows[i]), (unsigned char *)e + key->off);
    }
    for (uint32_t i = 0; i < n; i++, entries += stride) {
        for (uint32_t w = 0; w < f->words; w++) entries[w] = __builtin_bswap64(entries[w]);
        entries[f->words] = *(const uint64_t *)(const void *)(rows[i] + SC_SORT_SEQ);
        entries[f->words + 1] = (uint64_t)(uintptr_t)rows[i];
    }
}

#define THREE_WAY(x, y) (((x) > (y)) - ((x) < (y)))

static inline int compare_values(const struct sc_rowcol *c, const unsigned char *a, const unsigned char *b) {
    const void *p = a + c->off, *q = b + c->off;
    if (c->phys == SC_P_STR) return sc_str_cmp(sc_strv_str(p), sc_strv_str(q));
    if (sc_rowcol_is_integer(c)) return THREE_WAY(sc_row_integer(c, a), sc_row_integer(c, b));
    if (c->phys == SC_P_F64) return THREE_WAY(sc_sort_float_word(*(const double *)p), sc_sort_float_word(*(const double *)q));
    unsigned char x[16] = {0}, y[16] = {0};
    put_value(c->phys, a + c->off, 0, true, x);
    put_value(c->phys, b + c->off, 0, true, y);
    return memcmp(x, y, sizeof x);
}

/* The first of the keys from … to - 1 by which the rows differ, and how. */
static uint32_t differ(const struct sc_sort_form *f, const unsigned char *x, const unsigned char *y, uint32_t from, uint32_t to, int *how) {
    for (; from < to; from++) {
        const struct sc_sort_col *key = &f->keys[from];
        const struct sc_rowcol *c = &f->layout->cols[key->row];
        bool nx = sc_row_null(c, x), ny = sc_row_null(c, y);
        *how = nx != ny ? (nx == key->nulls_last ? 1 : -1) : nx ? 0 : compare_values(c, x, y);
        if (*how && nx == ny && key->desc) *how = -*how;
        if (*how) return from;
    }
    *how = 0;
    return to;
}

int sc_sort_compare(const struct sc_sort_form *f, const unsigned char *x, const unsigned char *y, uint32_t n) {
    int how;
    differ(f, x, y, 0, n, &how);
    return how;
}

uint32_t sc_sort_rows_common(const struct sc_sort_form *f, const unsigned char *x, const unsigned char *y, uint32_t n) {
    int how;
    return differ(f, x, y, 0, n, &how);
}

/* By the rows themselves, from the first key on whose form is cut. */
static int compare_rows(const struct sc_sort_form *f, const uint64_t *a, const uint64_t *b) {
    int how;
    differ(f, sc_sort_row(f, a), sc_sort_row(f, b), f->n_used - 1, f->n_keys, &how);
    return how;
}

bool sc_sort_less(const struct sc_sort_form *f, const uint64_t *a, const uint64_t *b) {
    for (uint32_t w = 0; w < f->words; w++)
        if (a[w] != b[w]) return a[w] < b[w];
    int r = f->cut ? compare_rows(f, a, b) : 0;
    return r ? r < 0 : a[f->words] < b[f->words];
}
