/* Join hints: which side a join builds, and whether that side is broadcast or both are shuffled. Every join is a hash
 * or nested loop join, so MERGE asks for the shuffle alone, and SHUFFLE_REPLICATE_NL for a broadcast. */
#include "physical.h"

#include "base/warn.h"

static bool is_claimed(const struct sc_planner *p, const struct sc_logical *hint) {
    for (size_t i = 0; i < p->claimed_hints.n; i++)
        if (p->claimed_hints.v[i] == hint)
            return true;
    return false;
}

static void warn_ignored(const struct sc_planner *p, const struct sc_logical *hint, const char *reason) {
    sc_warn(p->env->warner, "The hint %s is ignored: %s.", hint->hint.text, reason);
}

/* Joins that subqueries became stand between a hinted relation and the join that the hint is meant for. */
static bool passes_hints(const struct sc_logical *n) {
    if (n->op != SC_L_JOIN)
        return n->n_children == 1;
    return n->join.type == SC_JOIN_SEMI || n->join.type == SC_JOIN_ANTI || n->join.type == SC_JOIN_ANTI_NULL ||
           n->join.type == SC_JOIN_MARK || n->join.type == SC_JOIN_SINGLE;
}

/* Can that child be built at all, and can it be when every task has all of it? Then none of its unmatched rows may be
 * returned: each task would return them. */
static bool can_build(enum sc_join_type type, int side, bool broadcast, bool has_keys) {
    switch (type) {
    case SC_JOIN_INNER:
        return true;
    case SC_JOIN_FULL:
        return !broadcast;
    case SC_JOIN_RIGHT:
        return side == 0 || (!broadcast && has_keys);
    case SC_JOIN_LEFT:
    case SC_JOIN_SEMI:
    case SC_JOIN_ANTI:
        return side == 1 || (!broadcast && has_keys);
    default:
        return side == 1;
    }
}

static bool broadcasts(const struct sc_logical *hint) {
    return hint->hint.strategy == SC_JOIN_HINT_BROADCAST || hint->hint.strategy == SC_JOIN_HINT_REPLICATE;
}

/* NULL when the hint can be followed. */
static const char *obstacle(const struct sc_logical *join, const struct sc_logical *hint, int side, bool has_keys) {
    enum sc_join_type type = (enum sc_join_type)join->join.type;
    if (!broadcasts(hint) && (!has_keys || join->join.null_aware || type == SC_JOIN_ANTI_NULL))
        return "the join has no equality condition to shuffle by";
    if (hint->hint.strategy == SC_JOIN_HINT_REPLICATE && type != SC_JOIN_INNER)
        return "it applies to inner and cross joins only";
    if (hint->hint.strategy == SC_JOIN_HINT_MERGE || can_build(type, side, broadcasts(hint), has_keys))
        return NULL;
    return broadcasts(hint) ? "this join type preserves the rows of that side, so it cannot be broadcast"
                            : "this join type cannot build that side";
}

static void consider(const struct sc_planner *p, const struct sc_logical *hint, int side, const double weight[2],
                     struct sc_join_choice *best) {
    const struct sc_logical *rival = best->hint;
    bool wins = !rival || hint->hint.strategy < rival->hint.strategy;
    if (rival && hint->hint.strategy == rival->hint.strategy)
        wins = best->build >= 0 && weight[side] <= weight[best->build];
    else if (rival)
        warn_ignored(p, wins ? rival : hint, SC_F("%s takes precedence", (wins ? hint : rival)->hint.text));
    if (wins)
        *best = (struct sc_join_choice){hint, broadcasts(hint), hint->hint.strategy == SC_JOIN_HINT_MERGE ? -1 : side};
}

struct sc_error *sc_physical_join_hint(struct sc_planner *p, const struct sc_logical *join, bool has_keys,
                                       const double weight[2], struct sc_join_choice *ret) {
    *ret = (struct sc_join_choice){0};
    for (int side = 0; side < 2; side++) {
        for (const struct sc_logical *n = join->children[side]; passes_hints(n); n = n->children[0]) {
            if (p->division && n->op == SC_L_PIN) /* what is below it has been lowered */
                break;
            if (n->op != SC_L_HINT || is_claimed(p, n))
                continue;
            SC_TRY_ALLOC(sc_vec_push(p->o.a, &p->claimed_hints, n));
            const char *reason = obstacle(join, n, side, has_keys);
            if (reason)
                warn_ignored(p, n, reason);
            else
                consider(p, n, side, weight, ret);
        }
    }
    return NULL;
}

struct sc_error *sc_physical_hint(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *ret) {
    if (!is_claimed(p, n))
        warn_ignored(p, n, "its relation is not part of a join");
    return sc_physical_lower(p, n->children[0], ret);
}
