/* Joins: their keys, which side is built, and the operator. How the rows of both sides meet: join_exchange.c. */
#include "join.h"

#include "roles/common/plan/optimizations.h"

/* The larger side is worth building when the other one, which would have to be built instead, is so many times larger. */
#define KEYLESS_TURN_COST 1048576.0
#define KEYLESS_TURN_FACTOR 16.0
#define TURN_FACTOR 2.0

static struct sc_error *add_key(struct sc_planner *p, struct join *j, const struct sc_expr *left, const struct sc_expr *right, bool null_safe) {
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &j->keys[0], left));
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &j->keys[1], right));
    SC_TRY_ALLOC(sc_vec_push(p->o.a, &j->null_safe, null_safe));
    return NULL;
}

/* A null-aware join compares one value of each side; the left one may be a constant. */
static struct sc_error *find_compared(struct sc_planner *p, const struct sc_logical *n, struct join *j) {
    const struct sc_expr *e = n->join.condition;
    struct sc_ids right = {0}, refs = {0};
    if (!e || e->kind != SC_X_CALL || e->fn != SC_F_EQ) return SC_ERR(INTERNAL_ERROR, {"message", "A null-aware join has no comparison."});
    SC_TRY_ALLOC(sc_ids_add_out(p->o.a, &right, n->children[1]) ? n : NULL);
    SC_TRY(sc_opt_refs(&p->o, e->args[1], &refs, NULL));
    int r = sc_ids_meet(&refs, &right);
    return add_key(p, j, e->args[1 - r], e->args[r], false);
}

static struct sc_error *find_keys(struct sc_planner *p, const struct sc_logical *n, struct join *j) {
    const struct sc_join_keys on = sc_join_keys_of(&p->o, n);
    j->rest = on.rest;
    for (size_t i = 0; i < on.null_safe.n; i++) SC_TRY(add_key(p, j, on.keys[0].v[i], on.keys[1].v[i], on.null_safe.v[i]));
    return sc_opt_take_error(&p->o);
}

static void turn(struct join *j, enum sc_join_type type) {
    const struct sc_logical *n = j->child[0];
    struct sc_exprs keys = j->keys[0];
    double weight = j->weight[0];
    j->child[0] = j->child[1], j->child[1] = n;
    j->keys[0] = j->keys[1], j->keys[1] = keys;
    j->weight[0] = j->weight[1], j->weight[1] = weight;
    struct join_input input = j->input[0];
    j->input[0] = j->input[1];
    j->input[1] = input;
    j->type = type;
}

static double weight_of(double rows, double bytes) { return sc_cost_of_building((struct sc_volume){rows, bytes / SC_MAX(rows, 1)}); }

/* Builds the smaller side where the type of join leaves the choice. */
static void choose_side(struct join *j) {
    bool left_smaller = j->weight[0] < j->weight[1], much = j->weight[0] * TURN_FACTOR < j->weight[1], keys = j->keys[0].n > 0;
    switch (j->type) {
    case SC_JOIN_INNER:
    case SC_JOIN_FULL:
        if (left_smaller) turn(j, j->type);
        break;
    case SC_JOIN_LEFT:
        if (much && keys) turn(j, SC_JOIN_RIGHT);
        break;
    case SC_JOIN_RIGHT:
        if (!much || !keys || left_smaller) turn(j, SC_JOIN_LEFT);
        break;
    case SC_JOIN_SEMI:
        if (much && keys) turn(j, SC_JOIN_RIGHT_SEMI);
        break;
    case SC_JOIN_ANTI:
        if (much && keys) turn(j, SC_JOIN_RIGHT_ANTI);
        break;
    default: break;
    }
}

/* On one machine, threads share the probe side. Without keys, the few rows of a small one would leave them all pairs. */
static void probe_with_larger(const struct sc_planner *p, struct join *j) {
    if (p->gang && p->topology.slots_each > 1 && !j->keys[0].n && j->type == SC_JOIN_LEFT && j->weight[1] > KEYLESS_TURN_COST &&
        j->weight[0] * KEYLESS_TURN_FACTOR < j->weight[1])
        turn(j, SC_JOIN_RIGHT);
}

/* The type of the join with its children exchanged. */
static enum sc_join_type mirrored(enum sc_join_type type) {
    switch (type) {
    case SC_JOIN_LEFT:
        return SC_JOIN_RIGHT;
    case SC_JOIN_RIGHT:
        return SC_JOIN_LEFT;
    case SC_JOIN_SEMI:
        return SC_JOIN_RIGHT_SEMI;
    case SC_JOIN_ANTI:
        return SC_JOIN_RIGHT_ANTI;
    default:
        return type;
    }
}

/* ---- the operator ---- */

/* Where the joined rows are, and which attributes have the values they are hashed by. */
static struct sc_error *spread(struct sc_planner *p, const struct join *j, const struct sc_frag *f, struct sc_frag *ret) {
    bool built = sc_join_gives_built_rows(j->type);
    ret->spread = f[0].spread == SC_SPREAD_FIXED ? f[1].spread : f[0].spread;
    ret->n_parts = f[0].n_parts;
    ret->n_keys = j->type == SC_JOIN_FULL || ret->spread != SC_SPREAD_PARTS ? 0 : f[0].n_keys;
    if (ret->n_keys == 0) return NULL;
    SC_TRY_ALLOC(ret->keys = SC_NEW_N(p->o.a, struct sc_ids, ret->n_keys));
    for (uint32_t k = 0; k < ret->n_keys; k++) {
        if (!built) SC_TRY_ALLOC(sc_ids_add_all(p->o.a, &ret->keys[k], &f[0].keys[k]) ? p : NULL);
        if (f[1].n_keys && (built || j->type == SC_JOIN_INNER)) SC_TRY_ALLOC(sc_ids_add_all(p->o.a, &ret->keys[k], &f[1].keys[k]) ? p : NULL);
    }
    return NULL;
}

struct sc_error *sc_join_operator(struct sc_planner *p, const struct sc_logical *n, const struct join *j, struct sc_frag *f, double rows, struct sc_frag *ret) {
    struct sc_plan *children[] = {f[0].root, f[1].root};
    const struct sc_logical *like = n;
    const struct sc_expr *rest = NULL;
    if (j->type != n->join.type || j->child[0] != n->children[0]) SC_TRY_ALLOC(like = sc_opt_join(&p->o, j->type, j->child[0], j->child[1], NULL));
    if (j->rest.n) {
        SC_TRY_ALLOC(rest = sc_opt_join_bool(p->o.a, SC_F_AND, j->rest.v, j->rest.n));
        SC_TRY(sc_physical_bind(p, rest, &f[0], &f[1], &rest));
    }
    /* The children's own columns count: they may come in another order than the logical ones. */
    SC_VEC(struct sc_attr) out = {0};
    for (int s = 0; s < 2; s++) {
        bool extended = j->type == SC_JOIN_FULL || (s ? j->type == SC_JOIN_LEFT || j->type == SC_JOIN_SINGLE : j->type == SC_JOIN_RIGHT);
        for (uint32_t i = 0; i < f[s].root->out.n; i++) {
            uint32_t k = 0;
            while (k < like->n_out && like->out[k].id != f[s].cols[i]) k++;
            if (k == like->n_out) continue;
            struct sc_attr t = like->out[k];
            t.nullable = extended || f[s].root->out.fields[i].nullable;
            SC_TRY_ALLOC(sc_vec_push(p->o.a, &out, t));
        }
    }
    if (j->type == SC_JOIN_MARK) SC_TRY_ALLOC(sc_vec_push(p->o.a, &out, like->out[like->n_out - 1]));
    bool keys = j->keys[0].n > 0;
    SC_TRY(sc_physical_node(p, keys ? SC_OP_JOIN : SC_OP_LOOP_JOIN, out.v, (uint32_t)out.n, children, 2, rows, ret));
    ret->root->join.type = (uint8_t)j->type;
    ret->root->join.null_aware = j->null_aware;
    ret->root->join.condition = rest;
    ret->root->join.n_keys = (uint32_t)j->keys[0].n;
    SC_TRY(sc_physical_choose_search(p, ret->root));
    if (!keys) return NULL;
    SC_TRY(sc_physical_bind_all(p, j->keys[0].v, j->keys[0].n, &f[0], &ret->root->join.left_keys));
    SC_TRY(sc_physical_bind_all(p, j->keys[1].v, j->keys[1].n, &f[1], &ret->root->join.right_keys));
    for (size_t i = 0; i < j->null_safe.n; i++)
        if (j->null_safe.v[i]) ret->root->join.null_safe = j->null_safe.v;
    return NULL;
}

static void orient(const struct sc_planner *p, struct join *j) {
    if (!sc_optimizes(p->excluded, SC_OPTIMIZE_BUILD_SIDE))
        j->weight[0] = j->weight[1];
    if (!j->hinted.hint || j->hinted.build < 0) {
        choose_side(j);
        probe_with_larger(p, j);
    } else if (j->hinted.build == 0) {
        turn(j, mirrored(j->type));
    }
}

/* Sides are chosen after they have been lowered, when the sizes of their finished stages are known. */
static struct sc_error *lower_for_cluster(struct sc_planner *p, struct join *j) {
    for (int i = 0; i < 2; i++) {
        SC_TRY(sc_physical_lower(p, j->child[i], &j->input[i].f));
        SC_TRY(sc_join_resume_exchanges(p, j, i));
        j->weight[i] = weight_of(j->input[i].f.rows, j->input[i].f.bytes);
        if (p->seed) /* anew once its size is known */
            j->weight[i] = 1 << sc_choose_below(p->seed + sc_physical_has_sizes(p, j->input[i].f.root), SC_CHOICE_BUILD_SIDE, 2 * (uint64_t)p->key.node + i, 5);
    }
    orient(p, j);
    return NULL;
}

/* A runtime filter has anticipated the join on the probe side, whose correction would count it twice. */
static double correction(const struct join *j) {
    const struct sc_frag *probe = &j->input[0].f, *build = &j->input[1].f;
    switch (j->type) {
    case SC_JOIN_INNER:
    case SC_JOIN_SEMI:
        return sc_frag_correction(build) * (probe->is_filtered ? 1 : sc_frag_correction(probe));
    case SC_JOIN_FULL:
        return SC_MAX(sc_frag_correction(probe), sc_frag_correction(build));
    default:
        return sc_join_gives_built_rows(j->type) ? build->correction : probe->correction;
    }
}

struct sc_error *sc_physical_join(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret) {
    struct join j = {.type = n->join.type, .null_aware = n->join.null_aware, .child = {n->children[0], n->children[1]}};
    j.input[1].exchange = 1;
    double rows = sc_stats_rows(&p->o, n);
    for (int i = 0; i < 2; i++) j.weight[i] = weight_of(sc_stats_rows(&p->o, n->children[i]), sc_stats_bytes(&p->o, n->children[i]));
    SC_TRY(j.null_aware || j.type == SC_JOIN_ANTI_NULL ? find_compared(p, n, &j) : find_keys(p, n, &j));
    SC_TRY(sc_physical_join_hint(p, n, j.keys[0].n > 0, j.weight, &j.hinted));
    if (p->gang) {
        orient(p, &j);
        for (int i = 0; i < 2; i++) SC_TRY(sc_physical_lower(p, j.child[i], &j.input[i].f));
    } else {
        SC_TRY(lower_for_cluster(p, &j));
        const int smaller = sc_join_preserved_smaller_side(p, &j);
        if (smaller >= 0) {
            SC_TRY(sc_join_divide_larger(p, n, &j, smaller, rows, ret));
            ret->correction = correction(&j);
            return NULL;
        }
        SC_TRY(sc_join_bring_together(p, &j));
    }
    struct sc_frag f[2] = {j.input[0].f, j.input[1].f};
    *ret = (struct sc_frag){.correction = p->gang ? 0 : correction(&j)};
    SC_TRY(spread(p, &j, f, ret));
    return sc_join_operator(p, n, &j, f, rows, ret);
}
