/* Functions of tuple sketches. Those of one kind stand together in functions.def: with doubles, with integers. */
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/sketch/tuple.h"

static bool integer_of(const struct sc_call *c) { return (c->e->fn - SC_F_TUPLE_SKETCH_ESTIMATE_DOUBLE) % 2; }
#define NAME_OF(c) SC_F("`%s`", sc_fn_info((enum sc_fn)(c)->e->fn)->name) /* lives as long as the block that it stands in */

static struct sc_error *tuple_at(struct sc_call *c, uint32_t k, uint32_t i, struct sc_tuple *ret) {
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, c->heap};
    bool known;
    SC_TRY(sc_tuple_read(ret, integer_of(c), sc_arg_str(c, k, i), &heap.base, &known));
    if (known) return NULL;
    bool other = sc_tuple_is_other(sc_arg_str(c, k, i));
    return sc_error_at(other ? SC_ERR(TUPLE_FAMILY, {"function", NAME_OF(c)}) : SC_ERR(TUPLE_INVALID, {"function", NAME_OF(c)}), c->e->at);
}

static struct sc_error *mode_at(struct sc_call *c, uint32_t k, uint32_t i, enum sc_tuple_mode *ret) {
    if (sc_tuple_mode(sc_arg_str(c, k, i), ret)) return NULL;
    return sc_error_at(sc_tuple_mode_error(NAME_OF(c), sc_arg_str(c, k, i)), c->e->at);
}

static struct sc_error *k_ask(struct sc_call *c) {
    bool estimates = c->e->fn <= SC_F_TUPLE_SKETCH_ESTIMATE_INTEGER;
    SC_EACH(c, i) {
        struct sc_tuple t;
        SC_TRY(tuple_at(c, 0, i, &t));
        ((double *)c->out)[i] = estimates ? sc_tuple_estimate(&t) : t.theta == SC_THETA_ONE ? 1 : (double)t.theta * 0x1p-63;
    }
    return NULL;
}

static struct sc_error *k_summary(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_tuple t;
        enum sc_tuple_mode mode;
        SC_TRY(tuple_at(c, 0, i, &t));
        SC_TRY(mode_at(c, 1, i, &mode));
        union sc_tuple_value all = sc_tuple_total(&t, mode);
        if (t.integer)
            ((int64_t *)c->out)[i] = all.i;
        else
            ((double *)c->out)[i] = all.d;
    }
    return NULL;
}

/* With another tuple sketch or a theta sketch. */
static struct sc_error *join(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    enum sc_fn fn = (enum sc_fn)(c->e->fn - integer_of(c));
    bool theta = fn == SC_F_TUPLE_UNION_THETA_DOUBLE || fn == SC_F_TUPLE_INTERSECTION_THETA_DOUBLE || fn == SC_F_TUPLE_DIFFERENCE_THETA_DOUBLE;
    bool unites = fn == SC_F_TUPLE_UNION_DOUBLE || fn == SC_F_TUPLE_UNION_THETA_DOUBLE;
    bool differs = fn == SC_F_TUPLE_DIFFERENCE_DOUBLE || fn == SC_F_TUPLE_DIFFERENCE_THETA_DOUBLE;
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, c->heap};
    struct sc_tuple x, y;
    SC_TRY(tuple_at(c, 0, i, &x));
    enum sc_tuple_mode mode = (enum sc_tuple_mode)x.mode;
    int64_t lg = unites ? SC_ARG(c, int32_t, 2, i) : SC_THETA_LG_MAX;
    if (!differs) SC_TRY(mode_at(c, unites ? 3 : 2, i, &mode));
    if (lg < SC_THETA_LG_MIN || lg > SC_THETA_LG_MAX)
        return sc_error_at(SC_ERR(SKETCH_LG, {"function", NAME_OF(c)}, {"min", "4"}, {"max", "26"}, {"value", SC_F("%" PRId64, lg)}), c->e->at);
    if (theta) {
        struct sc_theta t;
        bool no_memory;
        if (!sc_theta_read(c->heap, sc_arg_str(c, 1, i), &t, &no_memory))
            return no_memory ? sc_error_no_memory() : sc_error_at(SC_ERR(THETA_INVALID, {"function", NAME_OF(c)}), c->e->at);
        SC_TRY(sc_tuple_of_theta(&y, x.integer, &t, mode, &heap.base));
    } else {
        SC_TRY(tuple_at(c, 1, i, &y));
    }
    SC_TRY(sc_tuple_join(&x, unites ? SC_THETA_UNION : differs ? SC_THETA_DIFFERENCE : SC_THETA_INTERSECTION, &y, mode, (int)lg, &heap.base));
    struct sc_str s = sc_tuple_write(&x, mode, (int)lg, c->heap);
    SC_TRY_ALLOC(s.p);
    sc_put_bytes(b, s.p, s.n);
    return NULL;
}
SC_TEXTS(k_join, join)

#define BOTH(name, k) {.fn = SC_F_##name##_DOUBLE, .run = k}, {.fn = SC_F_##name##_INTEGER, .run = k}
static const struct sc_kernel sc_kernels_tuple_table[] = {
    BOTH(TUPLE_SKETCH_ESTIMATE, k_ask), BOTH(TUPLE_SKETCH_THETA, k_ask), BOTH(TUPLE_SKETCH_SUMMARY, k_summary), BOTH(TUPLE_UNION, k_join),
    BOTH(TUPLE_INTERSECTION, k_join), BOTH(TUPLE_DIFFERENCE, k_join), BOTH(TUPLE_UNION_THETA, k_join), BOTH(TUPLE_INTERSECTION_THETA, k_join),
    BOTH(TUPLE_DIFFERENCE_THETA, k_join),
};
SC_KERNELS(sc_kernels_tuple);
