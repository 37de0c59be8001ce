#include "division.h"

#include "roles/common/functions/misc/partition.h"
#include "roles/common/native/bound.h"
#include "roles/common/native/range_bounds.h"

#define EXTRA_PASSES 4.0  /* dividing costs about as much as so many tasks of the least size take */
#define SKEWED_SHARES 2.0 /* of a slot: a range with more than that is worth dividing */
#define RANGES_MAX 8192u
#define KEYS_MAX 32u               /* further ones would hardly make the ranges more even */
#define SAMPLE_ROWS_PER_RANGE 32.0 /* a task gets several ranges, which evens them out */
#define SAMPLE_BYTES_MAX ((double)(32 << 20))
#define SAMPLE_SEED 0x5bd1e995
#define OWN_NODES ((uint32_t)1 << 31)
#define OWN_NODE_BITS 8

/* The more slots would idle, the sooner it pays. */
double sc_division_threshold(const struct sc_planner *p) {
    const double most = (double)p->settings.sizing.max_bytes, least = (double)p->settings.sizing.min_bytes;
    return SC_MIN(most, EXTRA_PASSES * SC_MAX(most / (double)sc_physical_slots(p), least));
}

bool sc_division_is_due(const struct sc_planner *p, const struct sc_frag *f, double threshold) {
    const struct sc_draft *draft = sc_exchange_draft(p, f);
    const double share = draft->stage.n_partitions > 1 ? draft->largest_share : 1;
    if (p->division || !draft->has_size || draft->rows < 2 || sc_exchange_parts(p, f->bytes) < 2)
        return false;
    const double even = SC_MAX(1 / (double)sc_physical_slots(p), 1.0 / draft->stage.n_partitions);
    const bool pays = f->bytes * share > threshold && (share > 0.5 || share > SKEWED_SHARES * even);
    return sc_physical_choose(p, SC_CHOICE_DIVISION, pays);
}

/* ---- plans over the leaf ---- */

/* The leaf is a Pin, since nothing looks through one, and its columns keep their statistics. */
static struct sc_error *set_leaf(struct sc_division *d, const struct sc_logical *input, const struct sc_frag *f) {
    d->rows = *f;
    d->leaf = input;
    return sc_opt_put_above(&d->p->o, (struct sc_logical){.op = SC_L_PIN}, &d->leaf);
}

struct sc_error *sc_division_begin(struct sc_planner *p, const struct sc_logical *input, const struct sc_frag *f,
                                   struct sc_division *ret) {
    *ret = (struct sc_division){.p = p, .n_lowered = OWN_NODES | p->key.node << OWN_NODE_BITS};
    double estimate = sc_stats_rows(&p->o, input);
    SC_TRY(set_leaf(ret, input, f));
    ret->rows.spread = SC_SPREAD_PARTS;
    ret->rows.correction = f->rows / estimate;
    sc_exchange_draft(p, f)->is_divided = true;
    return NULL;
}

/* Each reader needs a node of its own, which is renumbered when its stage is submitted. */
struct sc_error *sc_division_read(struct sc_planner *p, struct sc_frag *ret) {
    const struct sc_frag *rows = &p->division->rows;
    *ret = *rows;
    SC_TRY_ALLOC(ret->root = SC_NEW(p->o.a, struct sc_plan));
    *ret->root = *rows->root;
    ret->root->id = p->next_id++;
    SC_TRY_ALLOC(ret->keys = SC_NEW(p->o.a, struct sc_ids));
    return !rows->n_keys || sc_ids_add_all(p->o.a, ret->keys, rows->keys) ? NULL : sc_error_no_memory();
}

static struct sc_error *lower(struct sc_division *d, const struct sc_logical *plan, struct sc_frag *ret) {
    struct sc_planner *p = d->p;
    const uint32_t n_lowered = p->n_lowered;
    p->division = d;
    p->n_lowered = d->n_lowered;
    SC_TRY(sc_physical_lower(p, plan, ret));
    d->n_lowered = p->n_lowered;
    p->n_lowered = n_lowered;
    p->division = NULL;
    return NULL;
}

struct sc_error *sc_division_finish(struct sc_division *d, const struct sc_logical *plan, struct sc_frag *ret) {
    SC_TRY(lower(d, plan, ret));
    ret->n_keys = 0;
    ret->rows = d->rows.rows;
    ret->bytes = d->rows.bytes;
    ret->correction = d->rows.correction;
    return NULL;
}

struct sc_error *sc_division_join(struct sc_division *d, enum sc_join_type type, const struct sc_logical *small,
                                  const struct sc_expr *condition, const struct sc_logical **plan) {
    const struct sc_logical hint = {.op = SC_L_HINT, .hint = {SC_JOIN_HINT_BROADCAST, "BROADCAST"}};
    SC_TRY_ALLOC(small);
    SC_TRY(sc_opt_put_above(&d->p->o, hint, &small));
    SC_TRY_ALLOC(*plan = sc_opt_join(&d->p->o, type, *plan, small, condition));
    return NULL;
}

/* ---- ranges ---- */

uint32_t sc_division_usable_keys(const struct sc_sort_key *keys, uint32_t n) {
    uint32_t usable = 0;
    while (usable < SC_MIN(n, KEYS_MAX) && sc_expr_is_deterministic(keys[usable].expr))
        usable++;
    return usable;
}

static const struct sc_expr *encode_keys(struct sc_opt *o, const struct sc_sort_key *keys, uint32_t n) {
    const struct sc_expr *exprs[KEYS_MAX];
    uint8_t orders[KEYS_MAX];
    for (uint32_t i = 0; i < n; i++) {
        exprs[i] = keys[i].expr;
        orders[i] = (uint8_t)(sc_key_order_digit(keys[i].desc, keys[i].nulls_last) - '0');
    }
    return sc_make_sort_key(o, exprs, orders, n);
}

/* Being random, the sample marks its stage as one whose loss restarts all that depends on the bounds. */
static struct sc_error *plan_sample(struct sc_division *d, const struct sc_expr *key, const struct sc_logical **ret) {
    struct sc_opt *o = &d->p->o;
    const double key_bytes = SC_MIN(d->rows.bytes / d->rows.rows, (double)SC_RANGE_BOUND_BYTES_MAX);
    const double size = SC_MIN(SAMPLE_ROWS_PER_RANGE * d->n_ranges, SAMPLE_BYTES_MAX / SC_MAX(key_bytes, 1.0));
    const struct sc_type *real = sc_type_of(SC_T_DOUBLE);
    const struct sc_expr *seed = sc_expr_literal(o->a, sc_type_of(SC_T_LONG), (struct sc_value){.i = SAMPLE_SEED});
    const struct sc_expr *random = seed ? sc_expr_call(o->a, SC_F_RAND, real, &seed, 1) : NULL;
    const struct sc_expr *fraction = sc_expr_literal(o->a, real, (struct sc_value){.f = size / d->rows.rows});
    const struct sc_expr *chosen =
        random && fraction ? sc_expr_call2(o->a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), random, fraction) : NULL;
    const struct sc_attr column = {o->next_id++, SC_STR("key"), key->type, key->nullable};
    SC_TRY_ALLOC(chosen);
    SC_TRY_ALLOC(*ret = sc_opt_filter(o, d->leaf, &chosen, 1));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, *ret, &key, &column, 1));
    return sc_opt_put_above(
        o, (struct sc_logical){.op = SC_L_REPARTITION, .repartition = {.n = 1, .is_implicit = true}}, ret);
}

static struct sc_error *plan_bounds(struct sc_division *d, const struct sc_expr *key, const struct sc_logical **ret) {
    struct sc_opt *o = &d->p->o;
    struct sc_logical *bounds = SC_NEW(o->a, struct sc_logical);
    const struct sc_logical **sample = SC_NEW(o->a, const struct sc_logical *);
    struct sc_attr *out = SC_NEW(o->a, struct sc_attr);
    struct sc_buf model = {0};
    if (!bounds || !sample || !out)
        return sc_error_no_memory();
    SC_TRY(plan_sample(d, key, sample));
    *out = (struct sc_attr){o->next_id++, SC_STR("bounds"), sc_type_of(SC_T_BINARY), true};
    *bounds = (struct sc_logical){SC_L_NATIVE, 1, out, 1, sample};
    sc_put_varint(&model, d->n_ranges);
    if (!model.failed)
        bounds->native = sc_native_bind(o->a, &sc_native_range_bounds, (struct sc_str){(char *)model.p, model.n});
    sc_buf_free(&model);
    SC_TRY_ALLOC(bounds->native.p);
    *ret = bounds;
    return NULL;
}

/* Joins *plan with the bounds. */
static struct sc_error *range_by_keys(struct sc_division *d, const struct sc_sort_key *keys, uint32_t n,
                                      const struct sc_logical **plan, const struct sc_expr **ret) {
    struct sc_arena *a = d->p->o.a;
    const struct sc_expr *key = encode_keys(&d->p->o, keys, n);
    const struct sc_str function = sc_native_bind(a, &sc_native_range_of_key, SC_STR(""));
    const struct sc_logical *bounds;
    SC_TRY(sc_opt_take_error(&d->p->o));
    SC_TRY_ALLOC(function.p);
    SC_TRY(plan_bounds(d, key, &bounds));
    SC_TRY(sc_division_join(d, SC_JOIN_LEFT, bounds, NULL, plan));
    const struct sc_expr *args[] = {sc_expr_literal(a, sc_type_of(SC_T_BINARY), (struct sc_value){.s = function}), key,
                                    sc_opt_attr(a, bounds->out)};
    struct sc_expr *call = args[0] && args[2] ? sc_expr_call(a, SC_F_NATIVE, sc_type_of(SC_T_INT), args, 3) : NULL;
    SC_TRY_ALLOC(*ret = call);
    call->name = sc_str_c(sc_native_range_of_key.name);
    return NULL;
}

/* The tasks that read the leaf have its rows in turn. */
static struct sc_error *range_by_task(struct sc_division *d, const struct sc_expr **ret) {
    struct sc_arena *a = d->p->o.a;
    const struct sc_type *t = sc_type_of(SC_T_INT);
    const double tasks =
        (double)sc_physical_slots(d->p) + d->rows.bytes / (double)SC_MAX(d->p->settings.sizing.max_bytes, 1u);
    d->n_ranges = (uint32_t)SC_MIN(2 * tasks, (double)RANGES_MAX);
    const struct sc_expr *task = sc_expr_call(a, SC_F_SPARK_PARTITION_ID, t, NULL, 0);
    const struct sc_expr *last = sc_expr_literal(a, t, (struct sc_value){.i = d->n_ranges - 1});
    SC_TRY_ALLOC(*ret = task && last ? sc_expr_call2(a, SC_F_LEAST, t, task, last) : NULL);
    return NULL;
}

struct sc_error *sc_division_by_ranges(struct sc_division *d, const struct sc_sort_key *keys, uint32_t n) {
    struct sc_planner *p = d->p;
    const struct sc_logical *plan = d->leaf, *ranged;
    const struct sc_expr *range;
    struct sc_sort_key *bound = SC_NEW(p->o.a, struct sc_sort_key);
    struct sc_frag f;
    SC_TRY_ALLOC(bound);
    d->n_ranges = SC_MIN(sc_exchange_parts(p, d->rows.bytes), RANGES_MAX);
    SC_TRY(n ? range_by_keys(d, keys, n, &plan, &range) : range_by_task(d, &range));
    const struct sc_attr column = {p->o.next_id++, SC_STR("range_id"), range->type, range->nullable};
    SC_TRY(sc_opt_extend(&p->o, d->leaf, &range, &column, 1, &ranged));
    SC_TRY_ALLOC(plan = sc_opt_with_children(&p->o, ranged, &plan));
    SC_TRY(lower(d, plan, &f));
    SC_TRY_ALLOC(d->range = sc_opt_attr(p->o.a, &column));
    SC_TRY(sc_physical_bind(p, d->range, &f, NULL, &bound->expr));
    SC_TRY(sc_exchange_range(p, &f, bound, 1, -0.5, d->n_ranges - 0.5, d->n_ranges));
    f.rows = d->rows.rows;
    f.bytes = d->rows.bytes;
    f.correction = d->rows.correction;
    f.n_keys = 1; /* windows and aggregates by the range need no other exchange */
    SC_TRY_ALLOC(f.keys = SC_NEW(p->o.a, struct sc_ids));
    return sc_ids_add(p->o.a, f.keys, column.id) ? set_leaf(d, ranged, &f) : sc_error_no_memory();
}
