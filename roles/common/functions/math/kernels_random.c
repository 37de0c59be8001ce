/* Random numbers, strings and identifiers, and numbers of rows. */
#include <math.h>

#include "base/buf.h"
#include "random.h"
#include "roles/common/expr/eval/program.h"

/* ---- the generator ---- */

/* MurmurHash3 of 8 bytes, big-endian, as Scala's library has it. */
static uint32_t mix(uint32_t h, uint32_t k) {
    k *= 0xcc9e2d51u;
    h ^= (k << 15 | k >> 17) * 0x1b873593u;
    return (h << 13 | h >> 19) * 5 + 0xe6546b64u;
}
static uint32_t hash_seed(uint64_t seed, uint32_t h) {
    h = mix(mix(h, __builtin_bswap32((uint32_t)(seed >> 32))), __builtin_bswap32((uint32_t)seed)) ^ 8;
    h = (h ^ h >> 16) * 0x85ebca6bu;
    h = (h ^ h >> 13) * 0xc2b2ae35u;
    return h ^ h >> 16;
}

void sc_random_seed(struct sc_random *r, int64_t seed) {
    uint32_t low = hash_seed((uint64_t)seed, 0x3c074a61u), high = hash_seed((uint64_t)seed, low);
    r->state = (uint64_t)high << 32 | low;
    r->has_next = false;
    r->rows = 0;
    r->seed = seed;
    r->commons.next = NULL;
}

int32_t sc_random_bits(struct sc_random *r, unsigned bits) {
    return sc_xorshift_bits(&r->state, bits);
}

double sc_random_double(struct sc_random *r) {
    int64_t high = sc_random_bits(r, 26);
    return (double)((high << 27) + sc_random_bits(r, 27)) * 0x1p-53;
}

/* Marsaglia's polar method. */
static double normal(struct sc_random *r) {
    if (r->has_next) {
        r->has_next = false;
        return r->next;
    }
    for (;;) {
        double x = 2 * sc_random_double(r) - 1, y = 2 * sc_random_double(r) - 1, s = x * x + y * y;
        if (s >= 1 || s == 0) continue;
        double by = sqrt(-2 * log(s) / s);
        r->next = y * by;
        r->has_next = true;
        return x * by;
    }
}

/* ---- the other one ---- */

uint32_t sc_random_twist(struct sc_random *r) {
    if (!r->commons.next) sc_commons_seed_twister(&r->commons, (uint64_t)r->seed);
    return r->commons.next(&r->commons);
}

uint32_t sc_random_below(struct sc_random *r, uint32_t n) {
    if (!(n & (n - 1))) return (uint32_t)((uint64_t)n * (sc_random_twist(r) >> 1) >> 31);
    for (;;) { /* numbers above the last whole n would favour the small ones */
        uint32_t bits = sc_random_twist(r) >> 1, value = bits % n;
        if (bits - value + (n - 1) <= INT32_MAX) return value;
    }
}

struct random_local {
    struct sc_local base;
    struct sc_random random, before; /* now; when the batch began */
    uint64_t part;
    uint32_t turn;
};
static void free_random(struct sc_local *l) { free(l); }

struct sc_error *sc_call_random(struct sc_call *c, uint32_t seed, struct sc_random **ret) {
    struct random_local *l = (struct random_local *)*c->local;
    bool fresh = !l;
    if (fresh) {
        l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_random;
        *c->local = &l->base;
    }
    if (fresh || l->part != c->part) {
        const struct sc_vec *v = seed < c->n_args ? &c->args[seed] : NULL;
        int64_t s = v && !sc_vec_is_null(v, 0) ? (int64_t)sc_int_at(v->data, v->phys, 0) : 0;
        /* Spark adds the iteration as it does the partition; keys must not repeat where the sums are equal. */
        uint64_t shift = c->e->fn == SC_F_UUID ? c->part : (uint32_t)c->part + (c->part >> SC_ITERATION_SHIFT);
        sc_random_seed(&l->random, (int64_t)((uint64_t)s + shift));
        l->part = c->part;
        l->before = l->random;
        l->turn = c->turn;
    }
    if (l->turn != c->turn) { /* a batch given up draws its numbers once more, in parts */
        if (c->again && l->turn + 1 == c->turn)
            l->random = l->before;
        else
            l->before = l->random;
        l->turn = c->turn;
    }
    *ret = &l->random;
    return NULL;
}

/* ---- functions ---- */

static struct sc_error *k_rand(struct sc_call *c) {
    struct sc_random *r;
    SC_TRY(sc_call_random(c, 0, &r));
    SC_EACH(c, i) ((double *)c->out)[i] = c->e->fn == SC_F_RANDN ? normal(r) : sc_random_double(r);
    return NULL;
}

/* Spark seeds each partition's generator with the next number of one that has the job's seed. */
static struct sc_error *k_poisson(struct sc_call *c) {
    struct sc_random *r;
    SC_TRY(sc_call_random(c, 1, &r));
    SC_EACH(c, i) {
        if (!r->commons.next) {
            const int64_t seed = SC_ARG(c, int64_t, 1, i);
            struct sc_jvm_random seeds = sc_java_random(seed);
            sc_java_skip(&seeds, 2 * ((uint64_t)r->seed - (uint64_t)seed));
            sc_commons_seed_well(&r->commons, (uint64_t)sc_jvm_next_long(&seeds));
        }
        ((int32_t *)c->out)[i] = (int32_t)sc_commons_next_poisson(&r->commons, SC_MIN(SC_ARG(c, double, 0, i), SC_POISSON_MEAN_MAX));
    }
    return NULL;
}

static struct sc_error *randstr(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    static const char set[] = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
    struct sc_random *r;
    SC_TRY(sc_call_random(c, 1, &r));
    int64_t n = sc_vec_is_null(&c->args[0], i) ? 0 : SC_ARG(c, int32_t, 0, i);
    if (n < 0) return sc_error_at(SC_ERR(SLICE_LENGTH, {"parameter", "`length`"}, {"functionName", "`randstr`"}, {"length", SC_F("%" PRId64, n)}), c->e->at);
    unsigned char *to = sc_buf_reserve(b, (size_t)n);
    for (int64_t k = 0; k < n && to; k++, b->n++) {
        int32_t x = sc_random_bits(r, 32) % 62;
        to[k] = (unsigned char)set[x < 0 ? -x : x];
    }
    return NULL;
}
SC_TEXTS(k_randstr, randstr)

static struct sc_error *uuid(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct sc_random *r;
    (void)i;
    SC_TRY(sc_call_random(c, 0, &r));
    uint32_t x[4];
    for (int k = 0; k < 4; k++) x[k] = sc_random_twist(r);
    x[1] = (x[1] & 0xffff0fffu) | 0x4000u; /* version 4, variant 1 of RFC 4122 */
    x[2] = (x[2] & 0x3fffffffu) | 0x80000000u;
    sc_put_fmt(b, "%08x-%04x-%04x-%04x-%04x%08x", x[0], x[1] >> 16, x[1] & 0xffff, x[2] >> 16, x[2] & 0xffff, x[3]);
    return NULL;
}
SC_TEXTS(k_uuid, uuid)

/* monotonically_increasing_id: the part's number above 33 bits for the row's. */
static struct sc_error *k_row_id(struct sc_call *c) {
    struct sc_random *r;
    SC_TRY(sc_call_random(c, 0, &r));
    const uint64_t first = (c->part << 33) + r->rows;
    const uint32_t n = c->n, *rows = c->rows;
    int64_t *out = c->out;
    for (uint32_t k = 0; !rows && k < n; k++) out[k] = (int64_t)(first + k);
    for (uint32_t k = 0; rows && k < n; k++) out[rows[k]] = (int64_t)(first + k);
    r->rows += n;
    return NULL;
}
static struct sc_error *k_part(struct sc_call *c) {
    SC_EACH(c, i) ((int32_t *)c->out)[i] = (int32_t)c->part;
    return NULL;
}

static struct sc_error *raise_error(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    (void)b;
    bool null = sc_vec_is_null(&c->args[0], i);
    struct sc_str s = null ? SC_STR("null") : sc_arg_str(c, 0, i);
    if (c->e->legacy)
        return sc_error_at(SC_ERR(USER_RAISED_BARE, {"errorMessage", SC_F(SC_STR_FMT, SC_STR_ARG(s))}), c->e->at);
    return sc_error_at(SC_ERR(USER_RAISED_EXCEPTION, {"errorMessage", SC_F(SC_STR_FMT, SC_STR_ARG(s))}), c->e->at);
}
SC_TEXTS(k_raise_error, raise_error)

static struct sc_error *k_counter_error(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str now = sc_arg_str(c, 0, i), before = sc_arg_str(c, c->e->n_args - 1, i);
        const char *text = SC_F(SC_STR_FMT, SC_STR_ARG(now));
        if (c->e->fn == SC_F_COUNTER_NEGATIVE) return SC_ERR(COUNTER_NEGATIVE, {"function", "`counter_diff`"}, {"value", text});
        return SC_ERR(COUNTER_EARLIER, {"function", "`counter_diff`"}, {"currentStartTime", text}, {"previousStartTime", SC_F(SC_STR_FMT, SC_STR_ARG(before))});
    }
    return NULL;
}

#define F(id, k) {.fn = SC_F_##id, .run = k, .flags = SC_K_ROWWISE | SC_K_NULLS}
static const struct sc_kernel sc_kernels_random_table[] = {
    F(RAND, k_rand), F(RANDN, k_rand), F(RANDSTR, k_randstr), F(UUID, k_uuid), F(MONOTONICALLY_INCREASING_ID, k_row_id), F(SPARK_PARTITION_ID, k_part),
    F(PHYSICAL_ROW_ID, k_row_id), F(ROW_POSITION, k_row_id), F(POISSON, k_poisson), F(RAISE_ERROR, k_raise_error),
    {.fn = SC_F_COUNTER_NEGATIVE, .run = k_counter_error, .flags = SC_K_ROWWISE}, {.fn = SC_F_COUNTER_EARLIER, .run = k_counter_error, .flags = SC_K_ROWWISE},
};
SC_KERNELS(sc_kernels_random);
