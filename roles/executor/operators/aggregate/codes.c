#include "codes.h"

#include "roles/executor/memory/each.h"

#define PAUSE_BATCHES 32u

static bool is_integer(const struct sc_vec *v) { return v->form == SC_FLAT && (v->phys == SC_P_I16 || v->phys == SC_P_I32 || v->phys == SC_P_I64); }

#define BY_WIDTH(LOOP)                    \
    switch (v->phys) {                    \
    case SC_P_I16: LOOP(int16_t); break;  \
    case SC_P_I32: LOOP(int32_t); break;  \
    case SC_P_I64: LOOP(int64_t); break;  \
    default: LOOP(uint8_t); break;        \
    }

#define RANGE(T)                                                                       \
    do {                                                                               \
        const T *x = v->data;                                                          \
        for (uint32_t i = 0; i < n; i++) {                                             \
            const uint32_t row = sel ? sel[i] : i;                                     \
            if (v->valid && !sc_bit(v->valid, row)) continue;                          \
            min = SC_MIN(min, (int64_t)x[row]), max = SC_MAX(max, (int64_t)x[row]);    \
        }                                                                              \
    } while (0)

#define OUTSIDE(T)                                                                                       \
    do {                                                                                                 \
        const T *x = v->data;                                                                            \
        for (uint32_t i = 0; i < n; i++) outside |= (uint64_t)(int64_t)x[sel ? sel[i] : i] - *id >= size - 1; \
    } while (0)

/* The values from *id on, with those that it had before if `size` is not 0. */
static uint32_t integer_domain(const struct sc_vec *v, const uint32_t *sel, uint32_t n, uint32_t size, uint64_t *id) {
    int64_t min = size ? (int64_t)*id : INT64_MAX, max = size ? min + (size - 2) : INT64_MIN;
    bool outside = !size || v->valid;
    if (!outside) BY_WIDTH(OUTSIDE)
    if (!outside) return size;
    BY_WIDTH(RANGE)
    *id = (uint64_t)min;
    return min <= max && (uint64_t)max - (uint64_t)min < SC_CODES_MAX ? (uint32_t)(max - min) + 2 : 0;
}

/* Possible values of a key, null included; 0: too many, or unknown. */
static uint32_t domain(const struct sc_vec *v, uint64_t *id) {
    *id = 0;
    if (v->form == SC_DICT && v->phys != SC_P_NONE) {
        *id = v->dict->id;
        return v->dict->n < SC_CODES_MAX ? v->dict->n + 1 : 0;
    }
    if (v->form != SC_FLAT) return 0;
    return v->phys == SC_P_BOOL ? 3 : v->phys == SC_P_I8 ? 257 : 0;
}

#define ADD(T)                                                                                                         \
    do {                                                                                                               \
        const T *x = v->form == SC_DICT ? (const void *)v->codes : v->data;                                            \
        for (uint32_t i = 0; i < n && !valid; i++) at[i] += ((uint32_t)x[sel ? sel[i] : i] - min) * stride;            \
        for (uint32_t i = 0; i < n && valid; i++) {                                                                    \
            const uint32_t row = sel ? sel[i] : i;                                                                     \
            at[i] += (sc_bit(valid, row) ? (uint32_t)x[row] - min : size - 1) * stride;                                \
        }                                                                                                              \
    } while (0)

static void add_codes(const struct sc_vec *v, uint32_t min, uint32_t size, uint32_t stride, const uint32_t *sel, uint32_t n, uint32_t *at) {
    const uint64_t *valid = v->valid;
    if (v->form == SC_DICT) ADD(uint32_t);
    else BY_WIDTH(ADD)
}

/* No group is known for any of n combinations. */
static bool begin(struct sc_codes *c, uint32_t n) {
    if (!c->groups) c->groups = malloc(SC_CODES_MAX * sizeof *c->groups);
    if (!c->groups) return false;
    memset(c->groups, 0, n * sizeof *c->groups);
    c->n = n;
    return true;
}

bool sc_codes_of(struct sc_codes *c, const struct sc_vec *keys, uint32_t n_keys, const uint32_t *sel, uint32_t n, uint32_t *at) {
    uint64_t all = 1, id;
    bool has_integers = false;
    if (n_keys > SC_CODES_KEYS) return false;
    for (uint32_t k = 0; k < n_keys; k++) {
        const bool by_value = n_keys > 1 && is_integer(&keys[k]); /* a single one has the table's array */
        if (by_value && c->pause) return c->pause--, false;
        id = c->ids[k];
        const uint32_t size = by_value ? integer_domain(&keys[k], sel, n, c->by_value[k] ? c->sizes[k] : 0, &id) : domain(&keys[k], &id);
        all *= size;
        has_integers |= by_value;
        if (!size || all > SC_CODES_MAX) {
            c->pause = has_integers ? PAUSE_BATCHES : 0;
            return false;
        }
        if (id != c->ids[k] || size != c->sizes[k] || by_value != c->by_value[k]) c->n = 0;
        c->by_value[k] = by_value;
        c->ids[k] = id;
        c->sizes[k] = size;
    }
    if (!c->n && !begin(c, (uint32_t)all)) return false;
    memset(at, 0, n * sizeof *at);
    for (uint32_t k = 0, stride = 1; k < n_keys; stride *= c->sizes[k++]) add_codes(&keys[k], c->by_value[k] ? (uint32_t)c->ids[k] : 0, c->sizes[k], stride, sel, n, at);
    return true;
}

/* run[i] |= does row sel[i] differ from the one before? */
#define DIFFER(T, data, differ)                                                   \
    do {                                                                          \
        const T *v = (const T *)(data);                                           \
        if (sel)                                                                  \
            for (uint32_t i = 1; i < n; i++) run[i] |= differ(v[sel[i - 1]], v[sel[i]]); \
        else                                                                      \
            for (uint32_t i = 1; i < n; i++) run[i] |= differ(v[i - 1], v[i]);    \
    } while (0)
#define NOT_SAME(a, b) ((a) != (b))
#define NOT_SAME_STR(a, b) (!sc_strv_eq(&(a), &(b)))

static bool mark_changes(const struct sc_vec *key, const uint32_t *sel, uint32_t n, uint32_t *run) {
    if (key->phys == SC_P_NONE || (key->valid && key->form != SC_CONST)) return false;
    if (key->form == SC_CONST) return true;
    if (key->form == SC_DICT) {
        DIFFER(uint32_t, key->codes, NOT_SAME);
        return true;
    }
    switch (key->phys) {
    case SC_P_BOOL:
    case SC_P_I8: DIFFER(uint8_t, key->data, NOT_SAME); return true;
    case SC_P_I16: DIFFER(uint16_t, key->data, NOT_SAME); return true;
    case SC_P_I32: DIFFER(uint32_t, key->data, NOT_SAME); return true;
    case SC_P_I64: DIFFER(uint64_t, key->data, NOT_SAME); return true;
    case SC_P_STR: DIFFER(struct sc_strv, key->data, NOT_SAME_STR); return true;
    default: return false;
    }
}

uint32_t sc_key_runs(const struct sc_vec *keys, uint32_t n_keys, const uint32_t *sel, uint32_t n, uint32_t *heads, uint32_t *run) {
    uint32_t runs = 0;
    if (!n) return n;
    memset(run, 0, n * sizeof *run);
    for (uint32_t k = 0; k < n_keys; k++)
        if (!mark_changes(&keys[k], sel, n, run)) return n;
    heads[0] = sel ? sel[0] : 0;
    for (uint32_t i = 0; i < n; i++) {
        runs += run[i];
        heads[runs] = run[i] ? (sel ? sel[i] : i) : heads[runs];
        run[i] = runs;
    }
    return runs + 1;
}

#define RISES(T)                                                    \
    do {                                                            \
        const T *v = key->data;                                     \
        ok = n && v[rows[0]] > *last;                               \
        for (uint32_t i = 1; i < n; i++) ok &= v[rows[i - 1]] < v[rows[i]]; \
        if (ok) *last = v[rows[n - 1]];                             \
    } while (0)

bool sc_key_rises(const struct sc_vec *key, const uint32_t *rows, uint32_t n, int64_t *last) {
    bool ok = false;
    if (key->form != SC_FLAT || key->valid) return false;
    if (key->phys == SC_P_I32) RISES(int32_t);
    if (key->phys == SC_P_I64) RISES(int64_t);
    return ok;
}
