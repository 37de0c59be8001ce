/* The bytes, little-endian: 0 longs before the hashes (1, 2, 3), 1 version 3, 2 family 3 (compact), 3 and 4 zero, 5 flags, 6 and 7 the hash of the
 * seed; then with 2 or 3 longs the number of hashes and the float 1.0, with 3 longs theta; then the hashes. One hash alone follows the
 * first long at once. */
#include "theta.h"

#include <math.h>

#include "roles/common/column/vector.h"

#define SEED UINT64_C(9001)
#define SEED_HASH 0x93ccu /* 16 bits of the hash of the seed */
enum { READ_ONLY = 2, EMPTY = 4, COMPACT = 8, ORDERED = 16, SINGLE = 32 };

static uint64_t rotate(uint64_t x, unsigned n) { return x << n | x >> (64 - n); }
static uint64_t finish(uint64_t h) {
    h = (h ^ h >> 33) * UINT64_C(0xff51afd7ed558ccd);
    h = (h ^ h >> 33) * UINT64_C(0xc4ceb9fe1a85ec53);
    return h ^ h >> 33;
}

void sc_sketch_hash(const void *p, size_t n, uint64_t ret[2]) {
    const uint64_t c1 = UINT64_C(0x87c37b91114253d5), c2 = UINT64_C(0x4cf5ad432745937f);
    uint64_t h1 = SEED, h2 = SEED, k[2];
    const char *s = p;
    for (size_t left = n;; left -= 16, s += 16) {
        k[0] = k[1] = 0;
        if (left) memcpy(k, s, SC_MIN(left, 16u));
        if (left < 16) break;
        h1 ^= rotate(k[0] * c1, 31) * c2;
        h1 = (rotate(h1, 27) + h2) * 5 + 0x52dce729;
        h2 ^= rotate(k[1] * c2, 33) * c1;
        h2 = (rotate(h2, 31) + h1) * 5 + 0x38495ab5;
    }
    h2 ^= rotate(k[1] * c2, 33) * c1;
    h1 ^= rotate(k[0] * c1, 31) * c2;
    h1 ^= n;
    h2 ^= n;
    h1 += h2;
    h2 += h1;
    h1 = finish(h1);
    h2 = finish(h2);
    ret[0] = h1 + h2;
    ret[1] = ret[0] + h2;
}

uint64_t sc_theta_hash(const void *p, size_t n) {
    uint64_t h[2];
    sc_sketch_hash(p, n, h);
    return h[0] >> 1;
}

/* Arrays count by the bytes of their numbers, a null as 0. */
static struct sc_error *array_key(const struct sc_vec *x, struct sc_listv l, uint64_t *ret) {
    uint32_t size = sc_phys_size((enum sc_phys)x->phys);
    char *bytes = calloc((size_t)l.n + 1, size);
    SC_TRY_ALLOC(bytes);
    for (uint32_t k = 0; k < l.n; k++)
        if (!sc_vec_is_null(x, l.off + k)) memcpy(bytes + (size_t)k * size, (const char *)sc_vec_values(x) + (size_t)sc_vec_index(x, l.off + k) * size, size);
    *ret = sc_theta_hash(bytes, (size_t)l.n * size);
    free(bytes);
    return NULL;
}

struct sc_error *sc_theta_key(const struct sc_vec *v, uint32_t row, uint64_t *ret, bool *ret_any) {
    const void *p = sc_vec_values(v);
    uint32_t at = sc_vec_index(v, row);
    int64_t n = 0;
    double d;
    *ret_any = true;
    switch (v->phys) {
    case SC_P_LIST: {
        struct sc_listv l = ((const struct sc_listv *)p)[at];
        *ret_any = l.n > 0;
        return array_key(&v->child[0], l, ret);
    }
    case SC_P_I32: n = ((const int32_t *)p)[at]; break;
    case SC_P_I64: n = ((const int64_t *)p)[at]; break;
    case SC_P_F32:
    case SC_P_F64:
        d = v->phys == SC_P_F32 ? (double)((const float *)p)[at] : ((const double *)p)[at];
        if (d == 0) d = 0;
        if (isnan(d)) d = NAN;
        memcpy(&n, &d, 8);
        break;
    default: {
        struct sc_str s = sc_strv_str(&((const struct sc_strv *)p)[at]);
        *ret = sc_theta_hash(s.p, s.n);
        *ret_any = s.n > 0;
        return NULL;
    }
    }
    *ret = sc_theta_hash(&n, 8);
    return NULL;
}

static int compare(const void *a, const void *b) {
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

void sc_theta_settle(struct sc_theta *t, int lg) {
    uint32_t n = 0;
    if (t->n) qsort(t->hashes, t->n, sizeof *t->hashes, compare);
    for (uint32_t i = 0; i < t->n; i++)
        if (t->hashes[i] < t->theta && (!n || t->hashes[i] != t->hashes[n - 1])) t->hashes[n++] = t->hashes[i];
    t->n = n;
    if (n <= 1u << lg) return;
    t->n = 1u << lg;
    t->theta = t->hashes[t->n];
}

double sc_theta_estimate(const struct sc_theta *t) { return t->theta == SC_THETA_ONE ? t->n : t->n / ((double)t->theta * 0x1p-63); }

struct sc_error *sc_theta_join(struct sc_arena *a, enum sc_theta_op op, const struct sc_theta *x, const struct sc_theta *y, int lg, struct sc_theta *ret) {
    struct sc_theta r = {.theta = SC_MIN(x->theta, y->theta), .hashes = SC_NEW_N(a, uint64_t, (size_t)x->n + y->n + 1)};
    SC_TRY_ALLOC(r.hashes);
    r.empty = op == SC_THETA_UNION ? x->empty && y->empty : op == SC_THETA_DIFFERENCE ? x->empty : x->empty || y->empty;
    if (op == SC_THETA_UNION) {
        if (x->n) memcpy(r.hashes, x->hashes, x->n * sizeof *r.hashes);
        if (y->n) memcpy(r.hashes + x->n, y->hashes, y->n * sizeof *r.hashes);
        r.n = x->n + y->n;
    }
    for (uint32_t i = 0, k = 0; i < x->n && op != SC_THETA_UNION; i++) {
        while (k < y->n && y->hashes[k] < x->hashes[i]) k++;
        bool both = k < y->n && y->hashes[k] == x->hashes[i];
        if (both == (op == SC_THETA_INTERSECTION)) r.hashes[r.n++] = x->hashes[i];
    }
    sc_theta_settle(&r, lg);
    *ret = r;
    return NULL;
}

void sc_theta_write(const struct sc_theta *t, struct sc_buf *out) {
    bool single = t->n == 1 && t->theta == SC_THETA_ONE, empty = t->empty && !t->n;
    uint8_t longs = empty || single ? 1 : t->theta == SC_THETA_ONE ? 2 : 3;
    const uint8_t head[8] = {longs, 3, 3, 0, 0, (uint8_t)(READ_ONLY | COMPACT | ORDERED | (empty ? EMPTY : 0) | (single ? SINGLE : 0)), empty ? 0 : SEED_HASH & 255,
                             empty ? 0 : SEED_HASH >> 8};
    sc_put_bytes(out, head, sizeof head);
    if (empty) return;
    if (!single) {
        sc_put_u32(out, t->n);
        sc_put_u32(out, 0x3f800000u); /* 1.0 */
    }
    if (longs == 3) sc_put_u64(out, t->theta);
    for (uint32_t i = 0; i < t->n; i++) sc_put_u64(out, t->hashes[i]);
}

bool sc_theta_read(struct sc_arena *a, struct sc_str s, struct sc_theta *ret, bool *ret_no_memory) {
    struct sc_reader r = sc_reader(s.p, s.n);
    const unsigned char *head = sc_get_bytes(&r, 8);
    *ret_no_memory = false;
    *ret = (struct sc_theta){.theta = SC_THETA_ONE, .empty = true};
    if (!head || head[1] != 3 || head[2] != 3 || head[0] < 1 || head[0] > 3) return false;
    if (head[5] & EMPTY) return true;
    ret->n = 1;
    ret->empty = false;
    if (head[0] > 1) {
        ret->n = sc_get_u32(&r);
        (void)sc_get_u32(&r);
    }
    if (head[0] > 2) ret->theta = sc_get_u64(&r);
    if (r.failed || !ret->theta || ret->theta > SC_THETA_ONE || ret->n > sc_get_left(&r) / 8) return false;
    ret->hashes = SC_NEW_N(a, uint64_t, (size_t)ret->n + 1);
    *ret_no_memory = !ret->hashes;
    for (uint32_t i = 0; i < ret->n && ret->hashes; i++) ret->hashes[i] = sc_get_u64(&r);
    if (ret->hashes) sc_theta_settle(ret, SC_THETA_LG_MAX);
    return ret->hashes != NULL;
}
