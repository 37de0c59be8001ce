/* What a join looks for: scans of the probe side leave out what is not there. Exact bits by value for integers that lie close together;
 * for others, and strings, a Bloom filter with four bits of one word for each key. */
#include "join.h"
#include "roles/common/plan/adaptive.h"
#include "roles/executor/memory/each.h"

#define BITS_MAX ((uint64_t)1 << 28) /* 32 MiB */
#define BLOOM_BITS_MAX ((uint64_t)1 << 25) /* 4 MiB: a larger one misses the cache as the directory does */
#define BLOOM_KEY_BITS 16u /* one stranger in 200 passes */

static uint64_t *bloom_word(const struct sc_key_filter *f, uint64_t hash) { return &f->bits[(hash & (f->n - 1)) / 64]; }
static uint64_t bloom_bits(uint64_t h) { return (uint64_t)1 << (h >> 58) | (uint64_t)1 << (h >> 52 & 63) | (uint64_t)1 << (h >> 46 & 63) | (uint64_t)1 << (h >> 40 & 63); }

static uint32_t pick_bloom(const struct sc_key_filter *f, const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint32_t *out) {
    uint64_t hash[SC_JOIN_FILTER_ROWS], words[SC_JOIN_FILTER_ROWS];
    uint32_t rows[SC_JOIN_FILTER_ROWS], m = 0;
    for (uint32_t from = 0; from < n; from += SC_JOIN_FILTER_ROWS) {
        uint32_t k = SC_MIN(n - from, SC_JOIN_FILTER_ROWS);
        for (uint32_t i = 0; i < k; i++) rows[i] = sel ? sel[from + i] : from + i;
        sc_vec_hash(v, rows, k, false, hash);
        for (uint32_t i = 0; i < k; i++) words[i] = *bloom_word(f, hash[i]); /* by itself, so that its misses overlap */
        for (uint32_t i = 0; i < k; i++) {
            out[m] = rows[i];
            m += !(~words[i] & bloom_bits(hash[i]));
        }
    }
    return m;
}

/* For 64 rows at a time: which pass, as bits; then their numbers. What lies outside looks at bit n, which is never set. */
#define PICK(T)                                                                             \
    for (uint32_t from = done; from < n; from += 64) {                                      \
        const uint32_t *part = sel ? sel + from : NULL, left = SC_MIN(n - from, 64u);       \
        uint64_t pass = 0;                                                                  \
        SC_EACH(T, v_, left, part ? part[i] : from + i, {                                      \
            uint64_t at = (uint64_t)(int64_t)*v - (uint64_t)f->min;                         \
            at = at < f->n ? at : f->n;                                                     \
            pass |= (f->bits[at >> 6] >> (at & 63) & 1) << i;                               \
        });                                                                                 \
        for (; pass; pass &= pass - 1) {                                                    \
            uint32_t i = (uint32_t)__builtin_ctzll(pass);                                   \
            out[m++] = part ? part[i] : from + i;                                           \
        }                                                                                   \
    }

#ifdef __x86_64__
/* As PICK, for the first n values of a flat vector: the frequent case, by itself for speed. n is a multiple of 64. */
#define PICK_FLAT(T)                                                                                                 \
    __attribute__((target("bmi,bmi2"))) static uint32_t pick_flat_##T(const struct sc_key_filter *f, const T *v, uint32_t n, uint32_t *out) { \
        const uint64_t *bits = f->bits, min = (uint64_t)f->min, outside = f->n;                                      \
        uint32_t m = 0;                                                                                              \
        for (uint32_t from = 0; from < n; from += 64, v += 64) {                                                     \
            uint64_t pass = 0;                                                                                       \
            _Pragma("GCC unroll 16") for (size_t i = 64; i-- > 0;) {                                                 \
                uint64_t at = SC_MIN((uint64_t)(int64_t)v[i] - min, outside);                                        \
                pass = pass * 2 + (bits[at >> 6] >> (at & 63) & 1);                                                  \
            }                                                                                                        \
            for (; pass; pass &= pass - 1) out[m++] = from + (uint32_t)__builtin_ctzll(pass);                        \
        }                                                                                                            \
        return m;                                                                                                    \
    }
PICK_FLAT(int32_t)
PICK_FLAT(int64_t)
#endif

/* Picks among the first *done rows, if there is a fast way. */
static uint32_t pick_flat(const struct sc_key_filter *f, const struct sc_vec *v, uint32_t n, uint32_t *out, uint32_t *done) {
#ifdef __x86_64__
    if (v->form == SC_FLAT && (v->phys == SC_P_I32 || v->phys == SC_P_I64) && __builtin_cpu_supports("bmi2")) {
        *done = n / 64 * 64;
        return v->phys == SC_P_I32 ? pick_flat_int32_t(f, v->data, *done, out) : pick_flat_int64_t(f, v->data, *done, out);
    }
#else
    (void)f, (void)v, (void)n, (void)out, (void)done;
#endif
    return 0;
}

static uint32_t pick(const struct sc_row_filter *base, const struct sc_vec *v_, const uint32_t *sel, uint32_t n, uint32_t *out) {
    const struct sc_key_filter *f = (const struct sc_key_filter *)base;
    uint32_t m = 0, k = 0, done = 0;
    if (sc_vec_all_null(v_)) return 0;
    if (f->bloom) return pick_bloom(f, v_, sel, n, out);
    if (!sel) m = pick_flat(f, v_, n, out, &done);
    switch (v_->phys) {
    case SC_P_I8: PICK(int8_t) break;
    case SC_P_I16: PICK(int16_t) break;
    case SC_P_I32: PICK(int32_t) break;
    case SC_P_I64: PICK(int64_t) break;
    default: /* carried wider than its type: let all pass */
        for (; m < n; m++) out[m] = sel ? sel[m] : m;
        return m;
    }
    if (!sc_vec_some_null(v_)) return m;
    for (uint32_t i = 0; i < m; i++) {
        out[k] = out[i];
        k += sc_bit(v_->valid, out[i]);
    }
    return k;
}

/* Is anything looked for between the column's bounds? */
static bool may_pass(const struct sc_row_filter *base, const struct sc_col_stats *s, uint64_t rows) {
    const struct sc_key_filter *f = (const struct sc_key_filter *)base;
    if (!f->bits) return true;
    if (!f->n || (s->has_nulls && s->nulls >= rows)) return false;
    if (!s->has_minmax || !((const struct sc_join *)f->join)->integer[f->key]) return true;
    int64_t lo = SC_MAX(s->min.i, f->min), hi = SC_MIN(s->max.i, f->max);
    if (lo > hi || f->bloom) return lo <= hi;
    uint64_t at = (uint64_t)lo - (uint64_t)f->min, end = (uint64_t)hi - (uint64_t)f->min;
    for (; at <= end && at % 64; at++)
        if (sc_bit(f->bits, (uint32_t)at)) return true;
    for (; at + 63 <= end; at += 64)
        if (f->bits[at >> 6]) return true;
    for (; at <= end; at++)
        if (sc_bit(f->bits, (uint32_t)at)) return true;
    return false;
}

static uint32_t values(const struct sc_row_filter *base, int64_t *out, uint32_t most) {
    const struct sc_key_filter *f = (const struct sc_key_filter *)base;
    uint32_t k = 0;
    if (!f->bits || f->bloom) return UINT32_MAX;
    for (uint64_t word = 0; word < SC_BITS_WORDS(f->n); word++) {
        for (uint64_t bits = f->bits[word]; bits; bits &= bits - 1) {
            if (k == most) return UINT32_MAX;
            out[k++] = (int64_t)((uint64_t)f->min + word * 64 + (uint64_t)__builtin_ctzll(bits));
        }
    }
    return k;
}

struct sc_error *sc_join_key_filter(struct sc_node *join, uint32_t k, struct sc_key_filter **ret) {
    struct sc_join *j = (struct sc_join *)join;
    *ret = NULL;
    bool idle = !sc_join_drops_unmatched(j->type);
    enum sc_phys phys = sc_phys_of(j->layout->cols[k].type);
    if (idle || !(j->integer[k] || phys == SC_P_I128 || phys == SC_P_STR) || (j->null_safe && j->null_safe[k])) return NULL;
    struct sc_key_filter *f = SC_NEW(&join->exec->arena, struct sc_key_filter);
    SC_TRY_ALLOC(f);
    *f = (struct sc_key_filter){.base = {.pick = pick, .may_pass = may_pass, .values = values}, .join = join, .key = k, .next_of_join = j->filters};
    j->filters = *ret = f;
    return NULL;
}

static size_t bytes_of(const struct sc_key_filter *f) { return (SC_BITS_WORDS(f->n) + 1) * sizeof *f->bits; }

struct sc_error *sc_join_filters_init(struct sc_join *j) {
    for (struct sc_key_filter *f = j->filters; f; f = f->next_of_join) {
        int64_t min = INT64_MAX, max = INT64_MIN;
        void *p;
        for (uint32_t t = 0; t < j->node.exec->width; t++) {
            if (!j->sides[t].rows.n) continue;
            min = SC_MIN(min, j->sides[t].min[f->key]);
            max = SC_MAX(max, j->sides[t].max[f->key]);
        }
        f->min = min;
        f->max = max;
        f->bloom = !j->integer[f->key] || (min <= max && (uint64_t)max - (uint64_t)min >= BITS_MAX);
        f->base.is_costly = f->bloom && !j->filter_only;
        f->n = f->bloom ? 64 : min <= max ? (uint64_t)max - (uint64_t)min + 1 : 0;
        while (f->bloom && f->n < j->rows * BLOOM_KEY_BITS) f->n *= 2;
        /* Without its filter a join still drops the rows, but a runtime filter would let all of them into a shuffle. */
        if (f->bloom && f->n > BLOOM_BITS_MAX && !j->filter_only) continue;
        f->n = SC_MIN(f->n, BITS_MAX);
        SC_TRY(sc_mem_try_alloc(&j->node.mem, bytes_of(f), &p));
        f->bits = p;
    }
    return NULL;
}

static void set_bits(uint64_t *word, uint64_t bits) {
    if (~__atomic_load_n(word, __ATOMIC_RELAXED) & bits) __atomic_fetch_or(word, bits, __ATOMIC_RELAXED);
}

static void fill_bloom(struct sc_key_filter *f, const struct sc_rowcol *c, unsigned char *const *rows, uint32_t n, bool shared) {
    sc_i128 data[SC_JOIN_FILTER_ROWS];
    uint64_t hash[SC_JOIN_FILTER_ROWS];
    unsigned char *known[SC_JOIN_FILTER_ROWS];
    struct sc_vec v = {.type = c->type, .phys = c->phys, .data = data};
    uint32_t k = 0;
    for (uint32_t i = 0; i < n; i++)
        if (!sc_row_null(c, rows[i])) known[k++] = rows[i];
    if (!k) return;
    sc_rows_get(c, known, k, NULL, &v);
    sc_vec_hash(&v, NULL, k, false, hash);
    for (uint32_t i = 0; i < k; i++) sc_touch(bloom_word(f, hash[i]));
    for (uint32_t i = 0; i < k; i++) {
        if (shared) set_bits(bloom_word(f, hash[i]), bloom_bits(hash[i]));
        else *bloom_word(f, hash[i]) |= bloom_bits(hash[i]);
    }
}

static void fill_exact(const struct sc_join *j, struct sc_key_filter *f, unsigned char *const *rows, uint32_t n) {
    const struct sc_rowcol *c = &j->layout->cols[f->key];
    for (uint32_t i = 0; i < n; i++) {
        if (j->has_null[f->key] && sc_row_null(c, rows[i])) continue;
        uint64_t at = (uint64_t)sc_row_integer(c, rows[i]) - (uint64_t)f->min;
        set_bits(&f->bits[at >> 6], (uint64_t)1 << (at & 63));
    }
}

void sc_join_filters_fill(struct sc_join *j, unsigned char *const *rows, uint32_t n) {
    for (struct sc_key_filter *f = j->filters; f; f = f->next_of_join) {
        if (f->bits && f->bloom) fill_bloom(f, &j->layout->cols[f->key], rows, n, true);
        else if (f->bits) fill_exact(j, f, rows, n);
    }
}

void sc_join_filters_fill_page(struct sc_join *j, const struct sc_rows *r, uint32_t page, unsigned how) {
    for (struct sc_key_filter *f = j->filters; f; f = f->next_of_join) {
        unsigned char *rows[SC_JOIN_FILTER_ROWS], *row = sc_rows_first(r, page);
        for (uint32_t left = f->bits && how & (f->bloom ? SC_FILL_BLOOM : SC_FILL_EXACT) ? r->pages[page].n : 0, k; left; left -= k) {
            k = SC_MIN(left, (uint32_t)SC_COUNTOF(rows));
            for (uint32_t i = 0; i < k; i++, row += j->layout->row_bytes) rows[i] = row;
            if (f->bloom) fill_bloom(f, &j->layout->cols[f->key], rows, k, !(how & SC_FILL_ALONE));
            else fill_exact(j, f, rows, k);
        }
    }
}

bool sc_join_has_bloom(const struct sc_join *j) {
    const struct sc_key_filter *f = j->filters;
    while (f && !(f->bits && f->bloom)) f = f->next_of_join;
    return f != NULL;
}

void sc_join_filters_free(struct sc_join *j) {
    for (struct sc_key_filter *f = j->filters; f; f = f->next_of_join) {
        if (f->bits) sc_mem_free(&j->node.mem, f->bits, bytes_of(f));
        f->bits = NULL;
    }
}
