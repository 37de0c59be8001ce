/* The search for a tree of joins.
 *
 * Up to DP_RELS_MAX relations get the cheapest one, by dynamic programming: the best tree for a set is the best pair of
 * trees for two halves of it. Only halves that an equality ties are looked at, so chains and stars take few steps.
 * Moerkotte and Neumann, "Analysis of Two Existing and One New Dynamic Programming Algorithm" (VLDB 2006), DPsub.
 *
 * Of more relations, or of those that need a product, the pair that gives fewest rows is joined until one is left.
 * Fegaras, "A New Heuristic for Optimizing Large Queries" (DEXA 1998). */
#include "join_graph.h"

#define DP_RELS_MAX 12u

/* ---- joining two ---- */

static const struct sc_expr *in_class(const struct sc_join_graph *g, uint32_t class, uint64_t mask) {
    for (size_t i = 0; i < g->members.n; i++)
        if (g->members.v[i].class == class && g->members.v[i].mask & mask)
            return g->members.v[i].column;
    return NULL;
}

/* The rows that joining a and b gives. `on` gets the conditions, which then count as used; it may be NULL. */
static double link(struct sc_join_graph *g, struct sc_join_rel a, struct sc_join_rel b, struct sc_exprs *on,
                   bool *ret_has_keys) {
    struct sc_opt scratch = {g->scratch};
    struct sc_exprs keys[2] = {{0}};
    struct sc_ids ids[2] = {{0}};
    double share = 1;
    sc_arena_reset(g->scratch);
    for (uint32_t c = 0; c < g->n_classes; c++) {
        if (!(g->class_masks[c] & a.mask) || !(g->class_masks[c] & b.mask))
            continue;
        const struct sc_expr *x = in_class(g, c, a.mask), *y = in_class(g, c, b.mask);
        sc_exprs_add(&scratch, &keys[0], x);
        sc_exprs_add(&scratch, &keys[1], y);
        if (on)
            sc_exprs_add(g->o, on, sc_make_test(g->o, SC_F_EQ, x, y));
    }
    for (size_t i = 0; i < g->rels.n && g->preds.n; i++)
        if ((a.mask | b.mask) >> i & 1)
            sc_ids_insert_all(&scratch, &ids[b.mask >> i & 1], g->ids[i]);
    for (struct sc_join_pred *p = g->preds.v; p && p < g->preds.v + g->preds.n; p++) {
        if (p->is_used || p->mask & ~(a.mask | b.mask) || !(p->mask & a.mask) || !(p->mask & b.mask))
            continue;
        const struct sc_equi k = sc_equi_of(&scratch, p->expr, &ids[0], &ids[1]);
        for (int side = 0; k.left && side < 2; side++)
            sc_exprs_add(&scratch, &keys[side], side ? k.right : k.left);
        share *= k.left ? 1 : sc_selectivity(g->stats, &p->expr, 1);
        p->is_used = on;
        if (on)
            sc_exprs_add(g->o, on, p->expr);
    }
    *ret_has_keys = sc_opt_note(g->o, scratch.error) && keys[0].n;
    const double rows = a.rows * b.rows * share;
    return SC_MAX(*ret_has_keys ? rows * sc_key_selectivity(g->stats, keys, (double[]){a.rows, b.rows}) : rows, 1);
}

static struct sc_join_rel with_semi(struct sc_join_graph *g, struct sc_join_semi *s, struct sc_join_rel r) {
    const struct sc_logical *plan = sc_make_with_child(g->o, s->join, 0, r.plan);
    s->is_used = true;
    return (struct sc_join_rel){plan, r.mask, r.rows * (sc_stats_rows(g->o, plan) / sc_stats_rows(g->o, r.plan))};
}

/* r below those semi joins that pay before a further join; with `grows`, which will multiply its rows, all of them. */
static struct sc_join_rel drop_early(struct sc_join_graph *g, struct sc_join_rel r, double grows) {
    for (struct sc_join_semi *s = g->semis.v; s && s < g->semis.v + g->semis.n; s++) {
        if (s->is_used || !s->mask || s->mask & ~r.mask)
            continue;
        const struct sc_join_rel after = with_semi(g, s, r);
        const struct sc_volume all = {r.rows}, kept = {after.rows}, table = {0};
        s->is_used = grows > r.rows || sc_cost_of_join(all, table, kept) + sc_cost_of_join(kept, table, kept) <
                                           sc_cost_of_join(all, table, all);
        r = s->is_used ? after : r;
    }
    return r;
}

/* With all conditions that can be checked then, and the larger side on the left. It is to give so many `rows`. */
static struct sc_join_rel join_pair(struct sc_join_graph *g, struct sc_join_rel a, struct sc_join_rel b, double rows) {
    const struct sc_join_rel sides[] = {drop_early(g, a, rows), drop_early(g, b, rows)};
    const int left = sides[0].rows < sides[1].rows;
    struct sc_exprs on = {0};
    rows = link(g, sides[left], sides[!left], &on, &(bool){false});
    const struct sc_logical *plan =
        sc_make_join(g->o, SC_JOIN_INNER, sides[left].plan, sides[!left].plan, sc_make_condition(g->o, &on));
    return drop_early(g, (struct sc_join_rel){plan, a.mask | b.mask, rows}, 0);
}

/* ---- dynamic programming ---- */

struct set {
    struct sc_volume volume;
    double cost;
    uint32_t left; /* one half; 0: no tree is known */
    uint32_t tied; /* the relations that an equality ties to one of it */
};

static uint32_t tied_to(const struct sc_join_graph *g, uint64_t rel) {
    uint64_t tied = 0;
    for (uint32_t c = 0; c < g->n_classes; c++)
        tied |= g->class_masks[c] & rel ? g->class_masks[c] : 0;
    for (const struct sc_join_pred *p = g->preds.v; p && p < g->preds.v + g->preds.n; p++)
        if (p->mask & rel && __builtin_popcountll(p->mask) == 2 &&
            (sc_expr_is_call(p->expr, SC_F_EQ) || sc_expr_is_call(p->expr, SC_F_EQ_NULL)))
            tied |= p->mask;
    return (uint32_t)tied;
}

static void solve(struct sc_join_graph *g, struct set *sets, uint32_t all) {
    const uint32_t lowest = all & (0 - all);
    struct set *s = &sets[all];
    s->tied = sets[lowest].tied | sets[all ^ lowest].tied;
    for (uint32_t x = (all - 1) & all; x; x = (x - 1) & all) {
        const struct set *l = &sets[x], *r = &sets[all ^ x];
        if (!(x & lowest) || !l->left || !r->left || !(l->tied & (all ^ x))) /* each pair once */
            continue;
        if (!s->left) { /* the same for all trees of a set */
            const struct sc_join_rel left = {NULL, x, l->volume.rows}, right = {NULL, all ^ x, r->volume.rows};
            s->volume.rows = link(g, left, right, NULL, &(bool){false});
            s->volume.row_bytes = l->volume.row_bytes + r->volume.row_bytes;
        }
        const double cost = l->cost + r->cost + sc_cost_of_join(l->volume, r->volume, s->volume);
        if (!s->left || cost < s->cost)
            *s = (struct set){s->volume, cost, x, s->tied};
    }
}

static struct sc_join_rel make_tree(struct sc_join_graph *g, const struct set *sets, uint32_t all) {
    if (!(all & (all - 1)))
        return g->rels.v[__builtin_ctz(all)];
    const struct sc_join_rel left = make_tree(g, sets, sets[all].left);
    return join_pair(g, left, make_tree(g, sets, all ^ sets[all].left), sets[all].volume.rows);
}

/* Without a plan if some relations have no tie. */
static struct sc_join_rel cheapest(struct sc_join_graph *g) {
    const uint32_t all = (1u << g->rels.n) - 1;
    struct set *sets = SC_MAKE_N(g->o, struct set, (size_t)all + 1);
    for (uint32_t s = 1; sets && s <= all; s++) {
        const int i = __builtin_ctz(s);
        if (s & (s - 1))
            solve(g, sets, s);
        else
            sets[s] = (struct set){{g->rels.v[i].rows, g->widths[i]}, 0, s, tied_to(g, s)};
    }
    return sets && sets[all].left ? make_tree(g, sets, all) : (struct sc_join_rel){0};
}

/* ---- greedy operator ordering ---- */

static struct sc_join_rel greedy(struct sc_join_graph *g) {
    struct sc_join_rel *left = g->rels.v;
    for (size_t n = g->rels.n; n > 1; n--) {
        size_t a = 0, b = 0;
        double best = 0;
        bool best_has_keys = false, has_keys;
        for (size_t i = 0; i < n; i++) {
            for (size_t k = i + 1; k < n; k++) {
                const double rows = link(g, left[i], left[k], NULL, &has_keys);
                const bool is_smaller = left[i].rows + left[k].rows < left[a].rows + left[b].rows;
                if (b && (has_keys != best_has_keys ? !has_keys : rows > best || (rows == best && !is_smaller)))
                    continue;
                a = i, b = k, best = rows, best_has_keys = has_keys;
            }
        }
        left[a] = join_pair(g, left[a], left[b], best);
        left[b] = left[n - 1];
    }
    return left[0];
}

const struct sc_logical *sc_join_search(struct sc_join_graph *g) {
    for (size_t i = 0; i < g->rels.n; i++)
        g->rels.v[i] = drop_early(g, g->rels.v[i], 0);
    struct sc_join_rel all = g->rels.n <= DP_RELS_MAX ? cheapest(g) : (struct sc_join_rel){0};
    all = all.plan ? all : greedy(g);
    for (size_t i = 0; i < g->semis.n; i++)
        all = g->semis.v[i].is_used ? all : with_semi(g, &g->semis.v[i], all);
    return all.plan;
}
