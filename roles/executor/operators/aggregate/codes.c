#include "codes.h"

#include "roles/executor/memory/each.h"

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

static void add_codes(const struct sc_vec *v, uint32_t size, uint32_t stride, const uint32_t *sel, uint32_t n, uint32_t *at) {
    const uint8_t *bytes = v->data;
    if (v->form == SC_DICT)
        for (uint32_t i = 0; i < n; i++) at[i] += v->codes[sel ? sel[i] : i] * stride;
    else
        for (uint32_t i = 0; i < n; i++) at[i] += bytes[sel ? sel[i] : i] * stride;
    if (!v->valid) return;
    for (uint32_t i = 0; i < n; i++) {
        uint32_t row = sel ? sel[i] : i, code = v->form == SC_DICT ? v->codes[row] : bytes[row];
        if (!sc_bit(v->valid, row)) at[i] += (size - 1 - code) * stride;
    }
}

/* No group is known for any of n combinations. */
static bool begin(struct sc_codes *c, uint32_t n) {
    if (c->cap < n) {
        free(c->groups);
        c->cap = SC_MAX(n, SC_CODES_MAX);
        c->groups = malloc(c->cap * sizeof *c->groups);
        if (!c->groups) c->cap = 0;
    }
    if (!c->groups) return false;
    memset(c->groups, 0, n * sizeof *c->groups);
    c->n = n;
    return true;
}

bool sc_codes_given(struct sc_codes *c, const uint32_t *numbers, uint32_t size, const uint32_t *sel, uint32_t n, uint32_t *at) {
    if (!c->is_given) c->n = 0;
    c->is_given = true;
    if (size > SC_CODES_GIVEN_MAX || (!c->n && !begin(c, size))) return false;
    for (uint32_t i = 0; i < n; i++) at[i] = numbers[sel[i]];
    return true;
}

bool sc_codes_of(struct sc_codes *c, const struct sc_vec *keys, uint32_t n_keys, const uint32_t *sel, uint32_t n, uint32_t *at) {
    uint64_t all = 1, id;
    if (c->is_given) c->n = 0;
    c->is_given = false;
    if (n_keys > SC_CODES_KEYS) return false;
    for (uint32_t k = 0; k < n_keys; k++) {
        uint32_t size = domain(&keys[k], &id);
        all *= size;
        if (!size || all > SC_CODES_MAX) return false;
        if (c->n && (id != c->ids[k] || size != c->sizes[k])) c->n = 0;
        c->ids[k] = id;
        c->sizes[k] = size;
    }
    if (!c->n && !begin(c, (uint32_t)all)) return false;
    memset(at, 0, n * sizeof *at);
    for (uint32_t k = 0, stride = 1; k < n_keys; stride *= c->sizes[k++]) add_codes(&keys[k], c->sizes[k], stride, sel, n, at);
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
