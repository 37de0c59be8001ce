/* Drafts become stages (stages.h): in an order in which each reads only earlier ones, and equal ones only once. */
#include "physical.h"
#include "roles/common/plan/optimizations.h"

static struct sc_str key_bytes(const struct sc_exchange_key *key) {
    return (struct sc_str){(const char *)key, sizeof *key};
}

const struct sc_submitted *sc_physical_find_submitted(const struct sc_planner *p) {
    return p->submissions ? sc_map_get(&p->submissions->by_key, key_bytes(&p->key)) : NULL;
}

bool sc_physical_has_sizes(const struct sc_planner *p, const struct sc_plan *n) {
    for (uint32_t i = 0; i < n->n_children; i++)
        if (!sc_physical_has_sizes(p, n->children[i]))
            return false;
    return n->op != SC_OP_READ || n->read.stage >= SC_READ_ROUND || p->drafts.v[n->read.stage].has_size;
}

/* ---- skew ---- */

static const struct sc_plan *find_rebalancing(const struct sc_plan *n) {
    const bool is = n->op == SC_OP_REPARTITION && n->repartition.cut == SC_CUT_TASK && n->repartition.split_skew;
    const struct sc_plan *found = is ? n : NULL;
    for (uint32_t i = 0; i < n->n_children && !found; i++)
        found = find_rebalancing(n->children[i]);
    return found;
}

static bool has_union(const struct sc_plan *n) {
    bool has = n->op == SC_OP_UNION;
    for (uint32_t i = 0; i < n->n_children && !has; i++)
        has = has_union(n->children[i]);
    return has;
}

/* Nothing above a rebalancing relies on where its rows are; as in Spark, it divides what exceeds the advisory size.
 * Nor does anything above the input of a division, but its pieces would each read all of a union's other branches.
 * Every task of a join's divided partition reads all of the other side, which must come out the same in each. */
static void allow_skew_division(const struct sc_planner *p, const struct sc_draft *d, struct sc_stage *st) {
    const struct sc_plan *rebalancing = find_rebalancing(st->root);
    const bool unites = has_union(st->root);
    if (rebalancing || (d->divided_read && !unites)) {
        st->sizing.skew_root = (rebalancing ? rebalancing : d->divided_read)->id + 1;
        st->sizing.skew_bytes = rebalancing ? st->sizing.max_bytes : 0;
        st->sizing.skew_factor = 0;
    } else if ((p->settings.splits_skew || unites) && !sc_physical_is_volatile(st->root)) {
        st->sizing.skew_root = st->root->id + 1; /* by which the scheduler also finds the branches of a union */
        st->sizing.skew_bytes = p->settings.splits_skew ? st->sizing.skew_bytes : UINT64_MAX;
    }
}

/* ---- stages ---- */

static void link_inputs(struct sc_planner *p, struct sc_draft *d, struct sc_plan *n) {
    if (n->op == SC_OP_READ && n->read.stage < SC_READ_ROUND) {
        const struct sc_draft *input = &p->drafts.v[n->read.stage];
        n->read.stage = input->number - 1;
        d->is_filtered |= input->is_filtered && !n->read.whole;
        d->divided_read = input->is_divided && !n->read.whole ? n : d->divided_read;
    }
    for (uint32_t i = 0; i < n->n_children; i++)
        link_inputs(p, d, n->children[i]);
}

static void number_nodes(struct sc_submissions *s, struct sc_plan *n) {
    for (uint32_t i = 0; i < n->n_children; i++)
        number_nodes(s, n->children[i]);
    n->id = s->next_id++;
}

static struct sc_error *append(struct sc_planner *p, struct sc_draft *d) {
    struct sc_submissions *s = p->submissions;
    struct sc_stage st = d->stage;
    if (s->outputs && s->stages.n == s->stages.cap)
        return SC_ERR(INTERNAL_ERROR, {"message", "Adaptive execution has made more stages than it had reserved."});
    st.id = (uint32_t)s->stages.n;
    sc_physical_find_determinacy(&st);
    st.sizing = p->settings.sizing;
    number_nodes(s, st.root);
    allow_skew_division(p, d, &st);
    sc_forced_sizing(p, d, &st.sizing);
    SC_TRY(sc_key_ranges_list_splits(p, &st));
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &s->stages, st));
    s->n_key_stages += !d->key.node && st.output != SC_OUT_RESULT;
    d->number = st.id + 1;
    return NULL;
}

static struct sc_error *append_or_reuse(struct sc_planner *p, struct sc_draft *d) {
    struct sc_submissions *s = p->submissions;
    unsigned char digest[SC_STAGE_DIGEST_BYTES];
    const struct sc_str key = {(const char *)digest, sizeof digest};
    if (d->stage.output == SC_OUT_RESULT || sc_physical_is_volatile(d->stage.root) ||
        !sc_optimizes(p->excluded, SC_OPTIMIZE_REUSE_STAGES) || !sc_choose(p->seed, SC_CHOICE_REUSE_STAGES, 0, true))
        return append(p, d);
    SC_TRY(sc_stage_digest(&d->stage, digest));
    d->number = (uint32_t)(uintptr_t)sc_map_get(&s->by_digest, key);
    if (d->number)
        return NULL;
    SC_TRY(append(p, d));
    return sc_map_put(p->o.a, &s->by_digest, key, (void *)(uintptr_t)d->number) ? NULL : sc_error_no_memory();
}

/* No decision depends on the size of a stage without a key, so what reads it need not wait for another iteration. */
static struct sc_error *submit(struct sc_planner *p, struct sc_draft *d) {
    struct sc_submissions *s = p->submissions;
    link_inputs(p, d, d->stage.root);
    SC_TRY(append_or_reuse(p, d));
    d->has_size = !d->key.node;
    if (s->is_last || !d->key.node)
        return NULL;
    s->is_outdated |= s->outputs[d->number - 1].is_complete;
    struct sc_submitted *record = SC_NEW(p->o.a, struct sc_submitted);
    SC_TRY_ALLOC(record);
    *record = (struct sc_submitted){d->number - 1, d->is_filtered, d->cols, d->hashing};
    return sc_map_put(p->o.a, &s->by_key, key_bytes(&d->key), record) ? NULL : sc_error_no_memory();
}

/* Build sides come first: the scheduler prefers earlier stages, and probe sides wait for them. */
static struct sc_error *submit_inputs(struct sc_planner *p, const struct sc_plan *n) {
    bool is_join = n->op == SC_OP_JOIN || n->op == SC_OP_LOOP_JOIN;
    if (n->op == SC_OP_READ && n->read.stage < SC_READ_ROUND)
        return sc_physical_submit(p, n->read.stage);
    for (uint32_t i = 0; i < n->n_children; i++)
        SC_TRY(submit_inputs(p, n->children[is_join ? 1 - i : i]));
    return NULL;
}

struct sc_error *sc_physical_submit(struct sc_planner *p, uint32_t result) {
    struct sc_draft *d = &p->drafts.v[result];
    if (d->number || d->is_visited)
        return NULL;
    d->is_visited = true;
    SC_TRY(submit_inputs(p, d->stage.root));
    bool can_start = !d->is_blocked && sc_physical_has_sizes(p, d->stage.root);
    return can_start || p->submissions->is_last ? submit(p, d) : NULL;
}
