/* How the rows of a join's inputs meet on a cluster. The first that applies:
 *
 *   - a hint (hints.c)
 *   - there are no keys, and the rows of the smaller input are preserved: the larger is divided (join_keyless.c)
 *   - both are hashed by the keys already, or can be read in ranges of a key (key_ranges.c)
 *   - the build side is broadcast, if it is small or there are no keys; never if its rows come out, since every task
 *     would return them
 *   - both are shuffled by the hash of their keys, but one that already is stays
 *   - one task does it all
 *
 * The probe side is shuffled only when the build side's size is known, so a wrong estimate costs one pass over the
 * build side: a shuffle's output can be read as a broadcast, and a broadcast's can be shuffled. */
#include "join.h"

static void set_key(struct sc_planner *p, struct join_input *in) {
    p->key.exchange = in->exchange;
    in->exchange += 2;
}

static struct sc_error *hash_by(struct sc_planner *p, struct join *j, int side, struct sc_join_hashing hashing,
                                uint32_t n_partitions) {
    struct join_input *in = &j->input[side];
    const struct sc_expr **logical = SC_NEW_N(p->o.a, const struct sc_expr *, hashing.n);
    const struct sc_expr **bound;
    SC_TRY_ALLOC(logical);
    for (uint32_t i = 0; i < hashing.n; i++)
        logical[i] = j->keys[side].v[hashing.keys[i]];
    SC_TRY(sc_physical_bind_all(p, logical, hashing.n, &in->f, &bound));
    set_key(p, in);
    SC_TRY(sc_exchange_hash(p, &in->f, bound, logical, hashing.n, n_partitions));
    in->hashing = hashing;
    sc_exchange_draft(p, &in->f)->hashing = hashing;
    return NULL;
}

static struct sc_error *broadcast(struct sc_planner *p, struct join_input *in) {
    set_key(p, in);
    return in->f.spread == SC_SPREAD_FIXED ? NULL : sc_exchange_broadcast(p, &in->f);
}

static struct sc_error *gather(struct sc_planner *p, struct join_input *in) {
    set_key(p, in);
    return sc_frag_is_one(&in->f) ? NULL : sc_exchange_single(p, &in->f);
}

struct sc_error *sc_join_resume_exchanges(struct sc_planner *p, struct join *j, int side) {
    struct join_input *in = &j->input[side];
    for (;;) {
        p->key.exchange = in->exchange;
        const struct sc_submitted *was = sc_physical_find_submitted(p);
        if (!was)
            return NULL;
        const struct sc_stage *stage = &p->submissions->stages.v[was->stage];
        if (stage->output == SC_OUT_HASH) {
            SC_TRY(hash_by(p, j, side, was->hashing, stage->n_partitions));
        } else if (stage->output == SC_OUT_SINGLE) {
            SC_TRY(gather(p, in));
        } else {
            SC_TRY(broadcast(p, in));
            in->f.root->read.whole = false; /* until its size confirms the choice */
            in->f.spread = SC_SPREAD_PARTS;
        }
    }
}

/* ---- shuffles ---- */

/* Which of the join's keys the input is hashed by; none if it is hashed by anything else as well. */
static struct sc_error *find_hashing(struct sc_planner *p, struct join *j, int side) {
    struct join_input *in = &j->input[side];
    const struct sc_exprs *keys = &j->keys[side];
    if (in->hashing.n || in->f.spread != SC_SPREAD_PARTS || !in->f.n_keys)
        return NULL;
    uint32_t *positions = SC_NEW_N(p->o.a, uint32_t, in->f.n_keys);
    SC_TRY_ALLOC(positions);
    for (uint32_t k = 0; k < in->f.n_keys; k++) {
        uint32_t i = 0;
        while (i < keys->n && !(keys->v[i]->kind == SC_X_COLUMN && sc_ids_has(&in->f.keys[k], keys->v[i]->col)))
            i++;
        if (i == keys->n)
            return NULL;
        positions[k] = i;
    }
    in->hashing = (struct sc_join_hashing){in->f.n_keys, positions};
    return NULL;
}

static bool is_copartitioned(const struct join *j) {
    const struct join_input *probe = &j->input[0], *build = &j->input[1];
    return probe->hashing.n && probe->hashing.n == build->hashing.n && probe->f.n_parts == build->f.n_parts &&
           memcmp(probe->hashing.keys, build->hashing.keys, probe->hashing.n * sizeof *probe->hashing.keys) == 0;
}

static struct sc_error *hash_build_side(struct sc_planner *p, struct join *j) {
    uint32_t n = (uint32_t)j->keys[1].n;
    uint32_t *positions = SC_NEW_N(p->o.a, uint32_t, n);
    SC_TRY_ALLOC(positions);
    for (uint32_t i = 0; i < n; i++)
        positions[i] = i;
    return hash_by(p, j, 1, (struct sc_join_hashing){n, positions},
                   sc_exchange_parts(p, j->input[0].f.bytes + j->input[1].f.bytes));
}

static struct sc_error *hash_both(struct sc_planner *p, struct join *j) {
    struct join_input *probe = &j->input[0], *build = &j->input[1];
    if (is_copartitioned(j))
        return NULL;
    if (probe->hashing.n && (!build->hashing.n || probe->f.bytes >= build->f.bytes))
        return hash_by(p, j, 1, probe->hashing, probe->f.n_parts);
    if (!build->hashing.n)
        SC_TRY(hash_build_side(p, j));
    SC_TRY(hash_by(p, j, 0, build->hashing, build->f.n_parts));
    sc_exchange_draft(p, &probe->f)->is_blocked = !sc_physical_has_sizes(p, build->f.root);
    return NULL;
}

/* ---- the choice ---- */

static struct sc_error *align_key_ranges(struct sc_planner *p, const struct join *j, bool *ret) {
    *ret = false;
    for (size_t k = 0; k < j->keys[0].n && !*ret; k++) {
        const struct sc_expr *keys[2];
        for (int i = 0; i < 2; i++)
            SC_TRY(sc_physical_bind(p, j->keys[i].v[k], &j->input[i].f, NULL, &keys[i]));
        SC_TRY(sc_key_ranges_align(p, &j->input[0].f, keys[0], &j->input[1].f, keys[1], ret));
    }
    return NULL;
}

static bool is_worth_broadcasting(const struct sc_planner *p, const struct join *j) {
    const struct sc_cluster_settings *s = &p->settings;
    const struct sc_frag *build = &j->input[1].f;
    bool is_measured = build->root->op == SC_OP_READ && sc_physical_has_sizes(p, build->root);
    int64_t limit = is_measured ? s->measured_limit : s->estimated_limit;
    if (p->seed && build->spread != SC_SPREAD_FIXED)
        return sc_choose(p->seed + is_measured, SC_CHOICE_BROADCAST, p->key.node, false);
    if (build->spread == SC_SPREAD_FIXED || (limit >= 0 && build->bytes <= (double)limit))
        return true;
    return !j->input[0].hashing.n && build->bytes <= (double)s->cheaper_limit &&
           build->bytes * p->topology.executors <= j->input[0].f.bytes;
}

struct sc_error *sc_join_bring_together(struct sc_planner *p, struct join *j) {
    bool concerns_all = j->type == SC_JOIN_ANTI_NULL || j->null_aware || !j->keys[0].n; /* a null, or any row, does */
    bool is_aligned = false;
    if (sc_frag_is_one(&j->input[0].f) && sc_frag_is_one(&j->input[1].f))
        return NULL;
    for (int i = 0; i < 2; i++)
        SC_TRY(find_hashing(p, j, i));
    if (j->hinted.hint)
        return j->hinted.broadcast ? broadcast(p, &j->input[1]) : hash_both(p, j);
    if (!concerns_all)
        SC_TRY(align_key_ranges(p, j, &is_aligned));
    if (is_aligned || (!concerns_all && is_copartitioned(j)))
        return NULL;
    if (!sc_join_gives_built_rows(j->type) && (concerns_all || is_worth_broadcasting(p, j)))
        return broadcast(p, &j->input[1]);
    if (j->keys[0].n)
        return hash_both(p, j);
    SC_TRY(gather(p, &j->input[0]));
    return gather(p, &j->input[1]);
}
