/* Greedy operator ordering: of all pairs that an equality ties, join the one that gives fewest rows, until one is left.
 * Fegaras, "A New Heuristic for Optimizing Large Queries" (DEXA 1998). */
#include "join_graph.h"

/* A semi join this selective goes first. */
#define SEMI_EARLY 0.4

struct sc_error *sc_join_drop_early(struct sc_join_graph *g, struct sc_join_rel *r) {
    for (size_t i = 0; i < g->semis.n; i++) {
        struct sc_join_semi *s = &g->semis.v[i];
        if (s->used || s->mask == 0 || (s->mask & ~r->mask)) continue;
        struct sc_join_rel after = *r;
        SC_TRY(sc_join_semi_apply(g, s, &after));
        s->used = after.rows < SEMI_EARLY * r->rows;
        if (s->used) *r = after;
    }
    return NULL;
}

/* Before a join that multiplies rows, what can drop some is worth its work. */
static struct sc_error *drop_before(struct sc_join_graph *g, struct sc_join_rel *r, double joined) {
    for (size_t i = 0; i < g->semis.n && joined > r->rows; i++) {
        struct sc_join_semi *s = &g->semis.v[i];
        if (!s->used && s->mask && !(s->mask & ~r->mask)) SC_TRY(sc_join_semi_apply(g, s, r));
    }
    return NULL;
}

struct sc_error *sc_join_pair(struct sc_join_graph *g, struct sc_join_rel *a, struct sc_join_rel *b, double rows, struct sc_join_rel *ret) {
    SC_TRY(drop_before(g, a, rows));
    SC_TRY(drop_before(g, b, rows));
    SC_TRY(sc_join_make(g, a, b, ret));
    return sc_join_drop_early(g, ret);
}

struct sc_error *sc_join_order_greedy(struct sc_join_graph *g, struct sc_join_rel *ret) {
    struct sc_join_rel left[SC_JOIN_RELS_MAX];
    size_t n = g->rels.n;
    for (size_t i = 0; i < n; i++) {
        left[i] = g->rels.v[i];
        SC_TRY(sc_join_drop_early(g, &left[i]));
    }
    while (n > 1) {
        size_t a = 0, b = 1;
        double best = 0, best_in = 0;
        bool best_linked = false, any = false;
        for (size_t i = 0; i < n; i++) {
            for (size_t k = i + 1; k < n; k++) {
                double rows, in = left[i].rows + left[k].rows;
                bool linked;
                SC_TRY(sc_join_estimate(g, &left[i], &left[k], &rows, &linked));
                if (any && (linked != best_linked ? !linked : rows > best || (rows == best && in >= best_in))) continue;
                a = i, b = k, best = rows, best_in = in, best_linked = linked, any = true;
            }
        }
        struct sc_join_rel pair;
        SC_TRY(sc_join_pair(g, &left[a], &left[b], best, &pair));
        left[a] = pair;
        left[b] = left[--n];
    }
    *ret = left[0];
    return NULL;
}
