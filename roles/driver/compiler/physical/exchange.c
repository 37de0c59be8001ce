/* Stages and what passes between them. */
#include "physical.h"
#include "roles/common/conf/flag.h"
#include "roles/common/plan/code.h"
#include "roles/driver/compiler/shuffle.h"

#define PARTITIONS_MIN 32u
#define PARTITIONS_PER_TASK 8 /* of the advisory size */

/* Partitions are counted generously: the scheduler joins neighbours that turn out small. Powers of two let inputs of
 * similar size meet without another shuffle. */
uint32_t sc_plan_shuffle_partitions(const struct sc_conf *conf, double bytes) {
    int64_t chosen = sc_conf_size(conf, sc_conf_info(SC_K_SHUFFLE_PARTITIONS)->key, 0);
    if (sc_conf_flag(conf, "spark.sql.adaptive.enabled", true) &&
        sc_conf_flag(conf, "spark.sql.adaptive.coalescePartitions.enabled", true))
        chosen = sc_conf_size(conf, "spark.sql.adaptive.coalescePartitions.initialPartitionNum", chosen);
    if (chosen > 0)
        return (uint32_t)SC_MIN(chosen, (int64_t)SC_PLAN_PARTS_MAX);
    double wanted = bytes * PARTITIONS_PER_TASK / (double)sc_conf_int(conf, SC_K_ADVISORY_PARTITION_BYTES);
    uint32_t n = PARTITIONS_MIN;
    while (n < wanted && n < SC_PLAN_PARTS_MAX)
        n *= 2;
    return n;
}

/* Counts as if each task that the bytes are worth had half of the advisory size, which makes four partitions. */
uint32_t sc_plan_partitions_for_slots(const struct sc_conf *conf, uint64_t slots, double bytes) {
    const bool fills_slots = sc_conf_flag(conf, "spark.sql.adaptive.coalescePartitions.parallelismFirst", true);
    const double worthwhile = fills_slots ? bytes / (double)SC_MAX(sc_conf_int(conf, SC_K_MIN_PARTITION_BYTES), 1) : 0;
    const double advisory = (double)sc_conf_int(conf, SC_K_ADVISORY_PARTITION_BYTES);
    return sc_plan_shuffle_partitions(conf, SC_MAX(bytes, SC_MIN(worthwhile, (double)slots) * advisory / 2));
}

uint32_t sc_exchange_parts(const struct sc_planner *p, double bytes) {
    return p->seed ? sc_forced_parts(p) : sc_plan_partitions_for_slots(p->env->conf, sc_physical_slots(p), bytes);
}

/* ---- cutting ---- */

static uint32_t depth(const struct sc_plan *n) {
    uint32_t most = 0;
    for (uint32_t i = 0; i < n->n_children; i++) {
        uint32_t d = depth(n->children[i]);
        most = SC_MAX(most, d);
    }
    return most + 1;
}

/* 0: any number. */
static uint32_t max_tasks(const struct sc_plan *n) {
    uint32_t most = n->op == SC_OP_REPARTITION && n->repartition.cut == SC_CUT_TASK ? n->repartition.n : 0;
    for (uint32_t i = 0; i < n->n_children; i++) {
        uint32_t below = max_tasks(n->children[i]);
        if (below && (!most || below < most))
            most = below;
    }
    return most;
}

/* The scheduler gives the branches of a union tasks of their own, and takes a limit above them for a partial one. */
static bool limits_union(const struct sc_plan *n, bool is_limited) {
    bool does = is_limited && n->op == SC_OP_UNION;
    for (uint32_t i = 0; i < n->n_children && !does; i++)
        does = limits_union(n->children[i], is_limited || n->op == SC_OP_TOPN || n->op == SC_OP_LIMIT);
    return does;
}

static bool is_same_exchange(const struct sc_planner *p, const struct sc_draft *d, const struct sc_submitted *was) {
    const struct sc_stage *st = &p->submissions->stages.v[was->stage];
    bool is_same = st->output == d->stage.output && st->n_partitions == d->stage.n_partitions &&
                   st->root->out.n == d->stage.root->out.n;
    for (uint32_t i = 0; is_same && i < st->root->out.n; i++)
        is_same = d->cols[i] == was->cols[i] || SC_MIN(d->cols[i], was->cols[i]) >= p->submissions->n_attributes;
    return is_same;
}

/* Where the draft has been submitted, and gives f the size of its output once that is known. */
static struct sc_error *recognize(const struct sc_planner *p, struct sc_draft *d, struct sc_frag *f) {
    const struct sc_submitted *was = sc_physical_find_submitted(p);
    if (!was)
        return NULL;
    if (!is_same_exchange(p, d, was))
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("Adaptive execution has changed stage %u after its start. Set "
                                                       "spark.sql.adaptive.enabled to false.", was->stage)});
    const struct sc_stage_output *output = &p->submissions->outputs[was->stage];
    d->number = was->stage + 1;
    d->has_size = output->is_complete;
    d->is_filtered = was->is_filtered;
    if (!d->has_size)
        return NULL;
    d->rows = SC_MAX((double)output->rows, 1);
    d->largest_share = output->largest_share;
    f->correction = d->stage.output == SC_OUT_SINGLE ? 1 : sc_frag_correction(f) * d->rows / SC_MAX(f->rows, 1);
    f->is_filtered |= was->is_filtered;
    f->rows = d->rows;
    f->bytes = (double)output->data_bytes;
    return NULL;
}

static struct sc_error *end_stage(struct sc_planner *p, struct sc_frag *f, struct sc_stage st) {
    if (depth(f->root) > SC_PLAN_DEPTH_MAX) return SC_ERR(PARSE_DEPTH, {"limit", SC_F("%u", SC_PLAN_DEPTH_MAX)});
    st.id = (uint32_t)p->drafts.n;
    st.root = f->root;
    st.gang = p->gang;
    st.excluded = p->excluded;
    sc_physical_find_determinacy(&st);
    st.max_tasks = !p->gang && sc_frag_is_one(f) && limits_union(st.root, false) ? 1 : max_tasks(st.root);
    struct sc_draft draft = {.stage = st, .key = p->key, .cols = f->cols, .rows = f->rows};
    SC_TRY(recognize(p, &draft, f));
    p->key.exchange++;
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &p->drafts, draft));
    if (st.output == SC_OUT_RESULT) return NULL;
    struct sc_plan *read = SC_NEW(p->o.a, struct sc_plan);
    SC_TRY_ALLOC(read);
    *read = (struct sc_plan){.op = SC_OP_READ, .id = p->next_id++, .out = f->root->out, .est_rows = f->rows};
    read->read.stage = st.id;
    read->read.whole = st.output == SC_OUT_BROADCAST;
    f->root = read;
    f->n_keys = 0;
    f->n_parts = st.n_partitions;
    return NULL;
}

bool sc_frag_is_together(const struct sc_frag *f, const struct sc_expr *const *by, uint32_t n) {
    if (sc_frag_is_one(f)) return true;
    if (f->spread != SC_SPREAD_PARTS || f->n_keys == 0) return false;
    for (uint32_t k = 0; k < f->n_keys; k++) { /* every hashed value must be one of them */
        bool found = false;
        for (uint32_t i = 0; i < n; i++) found |= by[i]->kind == SC_X_COLUMN && sc_ids_has(&f->keys[k], by[i]->col);
        if (!found) return false;
    }
    return true;
}

struct sc_error *sc_exchange_single(struct sc_planner *p, struct sc_frag *f) {
    SC_TRY(end_stage(p, f, (struct sc_stage){.output = SC_OUT_SINGLE, .n_partitions = 1}));
    f->spread = SC_SPREAD_ONE;
    return NULL;
}

struct sc_error *sc_exchange_broadcast(struct sc_planner *p, struct sc_frag *f) {
    if (f->root->op == SC_OP_READ) { /* nothing was done to it yet: it may as well go to everyone */
        f->root->read.whole = true;
        f->n_keys = 0;
        f->spread = SC_SPREAD_FIXED;
        return NULL;
    }
    SC_TRY(end_stage(p, f, (struct sc_stage){.output = SC_OUT_BROADCAST, .n_partitions = 1}));
    f->spread = SC_SPREAD_FIXED;
    return NULL;
}

struct sc_error *sc_exchange_hash(struct sc_planner *p, struct sc_frag *f, const struct sc_expr **keys, const struct sc_expr *const *logical, uint32_t n_keys,
                                  uint32_t n_parts) {
    SC_TRY(end_stage(p, f, (struct sc_stage){.output = SC_OUT_HASH, .n_partitions = n_parts, .keys = keys, .n_keys = n_keys}));
    f->spread = SC_SPREAD_PARTS;
    f->n_keys = n_keys;
    SC_TRY_ALLOC(f->keys = SC_NEW_N(p->o.a, struct sc_ids, SC_MAX(n_keys, 1u)));
    for (uint32_t i = 0; i < n_keys; i++)
        if (logical[i]->kind == SC_X_COLUMN) SC_TRY_ALLOC(sc_ids_add(p->o.a, &f->keys[i], logical[i]->col) ? f : NULL);
    return NULL;
}

struct sc_error *sc_exchange_even(struct sc_planner *p, struct sc_frag *f, uint32_t n_parts) {
    SC_TRY(end_stage(p, f, (struct sc_stage){.output = SC_OUT_ROUND_ROBIN, .n_partitions = n_parts}));
    f->spread = SC_SPREAD_PARTS;
    return NULL;
}

struct sc_error *sc_exchange_range(struct sc_planner *p, struct sc_frag *f, struct sc_sort_key *keys, uint32_t n_keys, double min, double max, uint32_t n_parts) {
    const struct sc_expr **bounds = SC_NEW_N(p->o.a, const struct sc_expr *, n_parts);
    SC_TRY_ALLOC(bounds);
    for (uint32_t i = 0; i + 1 < n_parts; i++) {
        const struct sc_value v = {.f = min + (max - min) * (i + 1) / n_parts};
        SC_TRY_ALLOC(bounds[i] = sc_expr_literal(p->o.a, sc_type_of(SC_T_DOUBLE), v));
    }
    SC_TRY(end_stage(p, f, (struct sc_stage){.output = SC_OUT_RANGE, .n_partitions = n_parts, .keys = bounds, .n_keys = n_parts - 1, .sort = keys, .n_sort = n_keys}));
    f->spread = SC_SPREAD_PARTS;
    return NULL;
}

struct sc_error *sc_exchange_result(struct sc_planner *p, struct sc_frag *f) {
    return end_stage(p, f, (struct sc_stage){.output = SC_OUT_RESULT, .n_partitions = 1});
}
