/* Chooses how joins find their pairs and how windows aggregate, among the algorithms that apply (plan/algorithms). */
#include "physical.h"
#include "roles/common/column/sizes.h"
#include "roles/common/plan/algorithms/joins.h"
#include "roles/common/plan/algorithms/windows.h"
#include "roles/common/plan/optimizations.h"

/* Equalities usually propose the fewest pairs, and a single inequality the most. A band stands by for equalities that
 * turn out to have few values. */
static struct sc_error *choose_search(const struct sc_planner *p, struct sc_arena *a, struct sc_plan *join) {
    struct sc_range_bounds bounds = {0};
    struct sc_disjuncts disjuncts = {0};
    if (sc_optimizes(p->excluded, SC_OPTIMIZE_RANGE_JOINS))
        bounds = sc_range_bounds_find(a, join);
    if (sc_optimizes(p->excluded, SC_OPTIMIZE_DISJUNCTIVE_JOINS))
        SC_TRY(sc_disjuncts_find(a, join, &disjuncts));
    const bool is_band = sc_range_is_band(&bounds);
    if (disjuncts.all.n)
        join->join.searches = SC_ALGORITHM_BIT(DISJUNCT_HASHING) | (is_band ? SC_ALGORITHM_BIT(RANGE_SEARCH) : 0);
    else if (!is_band && !join->join.n_keys && sc_optimizes(p->excluded, SC_OPTIMIZE_WORD_JOINS) &&
             sc_substring_find(join).text)
        join->join.searches = SC_ALGORITHM_BIT(SUBSTRING_SEARCH);
    else
        join->join.searches = bounds.n ? SC_ALGORITHM_BIT(RANGE_SEARCH) : 0;
    return NULL;
}

struct sc_error *sc_physical_choose_search(const struct sc_planner *p, struct sc_plan *join) {
    struct sc_arena scratch = {0};
    struct sc_error *e = join->join.condition ? choose_search(p, &scratch, join) : NULL;
    sc_arena_free(&scratch);
    return e;
}

void sc_physical_choose_window_algorithm(const struct sc_planner *p, struct sc_window_fn *f) {
    const enum sc_algorithm best = sc_window_algorithm(f, sc_optimizes(p->excluded, SC_OPTIMIZE_SLIDING_STATES));
    const bool combines_states = best == SC_ALGORITHM_TWO_STACKS || best == SC_ALGORITHM_SEGMENT_TREE;
    const bool is_short = sc_window_is_within(&f->frame, SC_SIZE(WINDOW_TREE_ROWS, 0));
    f->algorithm = (uint8_t)(combines_states && is_short ? SC_ALGORITHM_RECOMPUTATION : best);
}
