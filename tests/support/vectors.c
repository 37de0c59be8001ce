#include "tests/support/vectors.h"

#include <math.h>

static int64_t some_int(struct sc_rand *r, int64_t lo, int64_t hi) {
    switch (sc_rand_below(r, 8)) {
    case 0: return lo;
    case 1: return hi;
    case 2: return 0;
    case 3: return lo < 0 ? -1 : 1;
    case 4: return (int64_t)((uint64_t)lo + sc_rand_u64(r) % ((uint64_t)hi - (uint64_t)lo));
    default: return (int64_t)sc_rand_below(r, 40) - (lo < 0 ? 20 : 0);
    }
}

static double some_double(struct sc_rand *r) {
    static const double special[] = {0.0, -0.0, 1e308, -1e308, 4.9e-324, 0.5, -2.5, 1e15};
    uint64_t k = sc_rand_below(r, 12);
    if (k < SC_COUNTOF(special)) return special[k];
    if (k == 8) return (double)NAN;
    if (k == 9) return (double)INFINITY;
    return (double)(int64_t)sc_rand_below(r, 2000) / 8 - 100;
}

static struct sc_strv some_string(struct sc_arena *a, struct sc_rand *r) {
    static const char *const pieces[] = {"", "a", "Ab", " ", "%", "_", "green", "12", "é", "ß", "漢字", "🙂", ".5", "special", "requests", "-", "\\", "x"};
    char buf[200] = "";
    uint32_t n = 0;
    for (uint64_t k = sc_rand_below(r, sc_rand_below(r, 4) ? 4 : 16); k; k--) {
        const char *p = pieces[sc_rand_below(r, SC_COUNTOF(pieces))];
        memcpy(buf + n, p, strlen(p));
        n += (uint32_t)strlen(p);
    }
    return sc_strv_make(sc_arena_strndup(a, buf, n), n);
}

static void fill(struct sc_arena *a, struct sc_rand *r, const struct sc_type *t, unsigned phys, void *data, uint32_t i) {
    switch (phys) {
    case SC_P_BOOL: ((uint8_t *)data)[i] = sc_rand_below(r, 2) != 0; break;
    case SC_P_I8: ((int8_t *)data)[i] = (int8_t)some_int(r, INT8_MIN, INT8_MAX); break;
    case SC_P_I16: ((int16_t *)data)[i] = (int16_t)some_int(r, INT16_MIN, INT16_MAX); break;
    case SC_P_I32: /* dates that have four digits of year */
        ((int32_t *)data)[i] = t->id == SC_T_DATE ? (int32_t)some_int(r, -719162, 2932896) : (int32_t)some_int(r, INT32_MIN, INT32_MAX);
        break;
    case SC_P_I64: {
        int64_t most = INT64_MAX;
        if (t->id == SC_T_DECIMAL) {
            most = 1;
            for (unsigned k = 0; k < t->precision; k++) most *= 10;
            most--;
        } else if (t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ) {
            most = INT64_C(62000000000000000);
        } else if (t->id == SC_T_TIME) {
            ((int64_t *)data)[i] = some_int(r, 0, INT64_C(86399999999999));
            break;
        }
        ((int64_t *)data)[i] = some_int(r, t->id == SC_T_DECIMAL || most != INT64_MAX ? -most : INT64_MIN, most);
        break;
    }
    case SC_P_I128: {
        sc_i128 v = some_int(r, INT64_MIN, INT64_MAX), most = 1;
        for (unsigned k = 0; k < t->precision; k++) most *= 10;
        if (sc_rand_below(r, 3) == 0) v = v * 1000000007 * (int64_t)sc_rand_below(r, 1000);
        ((sc_i128 *)data)[i] = sc_rand_below(r, 10) ? v % most : most - 1;
        break;
    }
    case SC_P_F32: ((float *)data)[i] = (float)some_double(r); break;
    case SC_P_F64: ((double *)data)[i] = some_double(r); break;
    case SC_P_STR: ((struct sc_strv *)data)[i] = some_string(a, r); break;
    case SC_P_INTERVAL:
        ((struct sc_interval *)data)[i] = (struct sc_interval){(int32_t)some_int(r, INT32_MIN, INT32_MAX), (int32_t)some_int(r, INT32_MIN, INT32_MAX),
                                                               some_int(r, INT64_MIN, INT64_MAX)};
        break;
    default: break;
    }
}

static void keep(struct sc_dict *d) { (void)d; } /* the arena frees it */

static void make_dict(struct sc_arena *a, struct sc_rand *r, const struct sc_type *t, uint32_t rows, struct sc_vec *v) {
    struct sc_dict *d = SC_NEW(a, struct sc_dict);
    uint32_t *codes = SC_NEW_N(a, uint32_t, rows);
    uint32_t want = 1 + (uint32_t)sc_rand_below(r, 30);
    *d = (struct sc_dict){.id = sc_dict_next_id(), .refs = 1, .phys = v->phys, .data = SC_NEW_N(a, char, want * 16), .free = keep};
    for (uint32_t k = 0; k < want; k++) { /* entries are pairwise different */
        struct sc_vec entries = {.type = t, .phys = v->phys, .data = d->data};
        fill(a, r, t, v->phys, d->data, d->n);
        bool fresh = true;
        for (uint32_t i = 0; i < d->n; i++) fresh &= sc_vec_compare(&entries, i, &entries, d->n) != 0;
        d->n += fresh;
    }
    for (uint32_t i = 0; i < rows; i++) codes[i] = v->valid && !sc_bit(v->valid, i) ? 0 : (uint32_t)sc_rand_below(r, d->n);
    v->codes = codes;
    v->dict = d;
}

struct sc_vec sc_test_vec(struct sc_arena *a, struct sc_rand *r, const struct sc_type *t, uint32_t rows, enum sc_form form, unsigned nulls_percent) {
    struct sc_vec v = {.type = t, .phys = (uint8_t)sc_phys_of(t), .form = (uint8_t)form, .n_child = t->n_fields};
    uint32_t n = form == SC_CONST ? 1 : rows;
    if (nulls_percent) {
        v.valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(n) + 1);
        for (uint32_t i = 0; i < n; i++)
            if (sc_rand_below(r, 100) >= nulls_percent) sc_bit_set(v.valid, i);
    }
    if (form == SC_DICT) {
        make_dict(a, r, t, rows, &v);
        return v;
    }
    v.data = SC_NEW_N(a, char, ((size_t)n + 1) * 16);
    memset(v.data, 0xa5, ((size_t)n + 1) * 16); /* what null rows hold is anything, pointers that lead nowhere included */
    uint32_t elements = 0;
    for (uint32_t i = 0; i < n; i++) {
        if (v.valid && !sc_bit(v.valid, i)) continue;
        fill(a, r, t, v.phys, v.data, i);
        if (v.phys == SC_P_LIST) {
            uint32_t len = (uint32_t)sc_rand_below(r, 4);
            ((struct sc_listv *)v.data)[i] = (struct sc_listv){elements, len};
            elements += len;
        }
    }
    v.child_rows = elements;
    v.child = SC_NEW_N(a, struct sc_vec, v.n_child);
    for (uint32_t i = 0; i < v.n_child; i++)
        v.child[i] = sc_test_vec(a, r, t->fields[i].type, v.phys == SC_P_LIST ? elements : n, SC_FLAT, t->fields[i].nullable ? 20 : 0);
    return v;
}

uint32_t *sc_test_sel(struct sc_arena *a, struct sc_rand *r, uint32_t rows, unsigned percent, uint32_t *ret_n) {
    uint32_t *sel = SC_NEW_N(a, uint32_t, rows + 1), n = 0;
    for (uint32_t i = 0; i < rows; i++)
        if (sc_rand_below(r, 100) < percent) sel[n++] = i;
    *ret_n = n;
    return sel;
}

bool sc_test_same(const struct sc_vec *a, uint32_t row_a, const struct sc_vec *b, uint32_t row_b) {
    bool x = sc_vec_is_null(a, row_a), y = sc_vec_is_null(b, row_b);
    return x || y ? x == y : sc_vec_compare(a, row_a, b, row_b) == 0;
}
