/* Stages and what passes between them. */
#include "physical.h"

/* Partitions are counted generously: the scheduler joins neighbours that turn out small. */
uint32_t sc_exchange_parts(const struct sc_planner *p, double bytes) {
    int64_t wanted = sc_conf_int(p->env->conf, SC_K_SHUFFLE_PARTITIONS), each = sc_conf_int(p->env->conf, SC_K_MIN_PARTITION_BYTES);
    uint64_t slots = (uint64_t)p->topology.executors * SC_MAX(p->topology.slots_each, 1u);
    double most = (double)SC_MIN((uint64_t)SC_MAX(wanted, 1), slots), n = bytes / (double)SC_MAX(each, 1) + 1;
    return (uint32_t)SC_MIN(n, most);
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

static struct sc_error *end_stage(struct sc_planner *p, struct sc_frag *f, struct sc_stage st) {
    if (depth(f->root) > SC_PLAN_DEPTH_MAX) return SC_ERR(PARSE_DEPTH, {"limit", SC_F("%u", SC_PLAN_DEPTH_MAX)});
    st.id = (uint32_t)p->stages.n;
    st.root = f->root;
    st.gang = p->gang;
    st.determinate = sc_physical_is_determinate(&st);
    st.max_tasks = max_tasks(st.root);
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &p->stages, st));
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
    struct sc_stage *from = f->root->op == SC_OP_READ ? &p->stages.v[f->root->read.stage] : NULL;
    if (from && from->output == SC_OUT_SINGLE) { /* nothing was done to it yet: it may as well go to everyone */
        from->output = SC_OUT_BROADCAST;
        f->root->read.whole = true;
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
