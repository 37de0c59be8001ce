/* The cheapest tree of joins, by dynamic programming over sets of relations: the best tree for a set is the best pair of trees for two
 * halves of it. Only halves that an equality ties are looked at, so chains and stars take few steps. Moerkotte and Neumann, "Analysis of
 * Two Existing and One New Dynamic Programming Algorithm" (VLDB 2006), DPsub. */
#include "join_graph.h"

struct set {
    double rows, cost;
    uint32_t left; /* one half; 0: no tree is known */
    double width;
};

struct best {
    struct sc_join_graph *g;
    struct sc_join_rel *rels; /* after the semi joins that go first */
    struct set *sets;         /* by mask */
    uint32_t ties[SC_JOIN_DP_MAX];
};

static void tie(struct best *b, uint64_t x, uint64_t y) {
    for (size_t i = 0; i < b->g->rels.n; i++) {
        if (x >> i & 1) b->ties[i] |= (uint32_t)y;
        if (y >> i & 1) b->ties[i] |= (uint32_t)x;
    }
}

static void find_ties(struct best *b) {
    const struct sc_join_graph *g = b->g;
    for (size_t i = 0; i < g->members.n; i++)
        for (size_t k = i + 1; k < g->members.n; k++)
            if (g->members.v[i].class == g->members.v[k].class) tie(b, g->members.v[i].mask, g->members.v[k].mask);
    for (size_t i = 0; i < g->preds.n; i++) { /* equalities of expressions, over two relations */
        const struct sc_join_pred *p = &g->preds.v[i];
        uint64_t first = p->mask & (0 - p->mask), second = p->mask ^ first;
        bool equality = p->expr->kind == SC_X_CALL && (p->expr->fn == SC_F_EQ || p->expr->fn == SC_F_EQ_NULL);
        if (equality && second && !(second & (second - 1))) tie(b, first, second);
    }
}

static bool tied(const struct best *b, uint32_t x, uint32_t y) {
    for (uint32_t i = 0; x >> i; i++)
        if ((x >> i & 1) && (b->ties[i] & y)) return true;
    return false;
}

static struct sc_volume volume(const struct set *s) { return (struct sc_volume){s->rows, s->width}; }

static struct sc_error *solve(struct best *b, uint32_t all) {
    struct set *s = &b->sets[all];
    uint32_t lowest = all & (0 - all);
    for (uint32_t x = (all - 1) & all; x; x = (x - 1) & all) {
        const struct set *l = &b->sets[x], *r = &b->sets[all ^ x];
        if (!(x & lowest) || !l->left || !r->left || !tied(b, x, all ^ x)) continue; /* each pair once */
        if (!s->left) { /* the same for all trees of a set */
            const struct sc_join_rel left = {NULL, x, l->rows}, right = {NULL, all ^ x, r->rows};
            bool linked;
            SC_TRY(sc_join_estimate(b->g, &left, &right, &s->rows, &linked));
            s->width = l->width + r->width;
        }
        double cost = l->cost + r->cost + sc_cost_of_join(volume(l), volume(r), volume(s));
        if (s->left && cost >= s->cost) continue;
        s->cost = cost;
        s->left = x;
    }
    return NULL;
}

static struct sc_error *make(struct best *b, uint32_t all, struct sc_join_rel *ret) {
    if (!(all & (all - 1))) {
        *ret = b->rels[__builtin_ctz(all)];
        return NULL;
    }
    struct sc_join_rel left, right;
    SC_TRY(make(b, b->sets[all].left, &left));
    SC_TRY(make(b, all ^ b->sets[all].left, &right));
    return sc_join_pair(b->g, &left, &right, b->sets[all].rows, ret);
}

struct sc_error *sc_join_order_best(struct sc_join_graph *g, struct sc_join_rel *ret) {
    uint32_t n = (uint32_t)g->rels.n, all = (1u << n) - 1;
    struct sc_join_rel rels[SC_JOIN_DP_MAX];
    struct best b = {.g = g, .rels = rels, .sets = SC_NEW_N(g->o->a, struct set, (size_t)all + 1)};
    SC_TRY_ALLOC(b.sets);
    find_ties(&b);
    for (uint32_t i = 0; i < n; i++) {
        rels[i] = g->rels.v[i];
        SC_TRY(sc_join_drop_early(g, &rels[i]));
        b.sets[1u << i] = (struct set){rels[i].rows, 0, 1u << i, g->widths[i]};
    }
    for (uint32_t s = 1; s <= all; s++)
        if (s & (s - 1)) SC_TRY(solve(&b, s));
    if (b.sets[all].left) return make(&b, all, ret);
    memcpy(g->rels.v, rels, n * sizeof *rels);
    return sc_join_order_greedy(g, ret); /* something has no tie: a product is due */
}
