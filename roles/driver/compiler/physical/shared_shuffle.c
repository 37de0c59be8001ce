/* One shuffle for an aggregate and the one above it, as count(DISTINCT x) GROUP BY g makes them. Rows that are hashed
 * by g alone are together for both. That pays where a partial aggregate would remove few rows.
 *
 * All rows of an outer group then go to one task. Statistics tell how many groups there are, but not always whether
 * one is large, so the sizes of the partitions decide in the end: skewed ones are divided among tasks that aggregate
 * partially, and the usual exchanges follow. */
#include <math.h>

#include "physical.h"
#include "roles/common/plan/optimizations.h"

#define GROUPS_PER_SLOT_MIN 64
#define SLOT_SHARES_MAX 1.5 /* of the rows, in one group or partition */

static double slots(const struct sc_planner *p) {
    return (double)p->topology.executors * SC_MAX(p->topology.slots_each, 1U);
}

/* Which key of `inner` is e, an expression over n? UINT32_MAX: none, or more than projections lie between them. */
static uint32_t inner_key(const struct sc_logical *n, const struct sc_expr *e, const struct sc_logical *inner) {
    for (; e->kind == SC_X_COLUMN; n = n->children[0]) {
        const uint32_t i = sc_logical_position(n, e->col);
        if (n == inner && i < inner->exprs.n_groups)
            return i;
        if (n->op != SC_L_PROJECT || i == n->n_out)
            break;
        e = n->exprs.exprs[i];
    }
    return UINT32_MAX;
}

static bool is_skewed(const struct sc_planner *p, const struct sc_frag *f) {
    const struct sc_draft *d = sc_exchange_draft(p, f);
    const bool is = d->largest_share * f->bytes > (double)p->settings.sizing.min_bytes &&
                    d->largest_share * SC_MIN(slots(p), (double)f->n_parts) > SLOT_SHARES_MAX;
    return d->has_size && sc_physical_choose(p, SC_CHOICE_SHARED_SKEW, is);
}

struct sc_error *sc_physical_share_shuffle(struct sc_planner *p, const struct sc_logical *outer,
                                           const struct sc_logical *inner, const struct sc_expr *const *groups,
                                           struct sc_frag *f, enum sc_sharing *ret) {
    const uint32_t n_keys = outer ? outer->exprs.n_groups : 0;
    *ret = SC_SHARING_NONE;
    if (!n_keys || !p->settings.splits_skew || !sc_optimizes(p->excluded, SC_OPTIMIZE_SHARED_SHUFFLES) ||
        !sc_optimizes(p->excluded, SC_OPTIMIZE_REPLANNING))
        return NULL;
    const struct sc_expr **bound = SC_NEW_N(p->o.a, const struct sc_expr *, n_keys);
    const struct sc_expr **logical = SC_NEW_N(p->o.a, const struct sc_expr *, n_keys);
    if (!bound || !logical)
        return sc_error_no_memory();
    double largest_share = 1; /* at most, of the group whose keys are all null or frequent */
    for (uint32_t k = 0; k < n_keys; k++) {
        const uint32_t i = inner_key(outer->children[0], outer->exprs.exprs[k], inner);
        if (i == UINT32_MAX)
            return NULL;
        bound[k] = groups[i];
        logical[k] = inner->exprs.exprs[i];
        const struct sc_attr_stats *s = sc_stats_attr(
            logical[k]->kind == SC_X_COLUMN ? sc_stats_of(&p->o, inner->children[0]) : NULL, logical[k]->col);
        largest_share = fmin(largest_share, fmax(s->null_share, s->frequent ? s->frequent->v[0].share : 0));
    }
    for (uint32_t i = 0; i < inner->exprs.n_groups; i++)
        if (groups[i]->kind != SC_X_COLUMN ||
            !(p->seed || sc_stats_attr(sc_stats_of(&p->o, inner->children[0]), inner->exprs.exprs[i]->col)->is_counted))
            return NULL;
    const double n_groups = sc_stats_rows(&p->o, outer);
    const bool pays = n_groups >= GROUPS_PER_SLOT_MIN * slots(p) && largest_share * slots(p) <= SLOT_SHARES_MAX;
    if (!sc_physical_choose(p, SC_CHOICE_SHARED_SHUFFLE, pays))
        return NULL;
    SC_TRY(sc_exchange_hash(p, f, bound, logical, n_keys, sc_exchange_parts(p, f->bytes)));
    *ret = is_skewed(p, f) ? SC_SHARING_SKEWED : SC_SHARING_TOGETHER;
    if (*ret == SC_SHARING_SKEWED)
        f->n_keys = 0;
    return NULL;
}

struct sc_error *sc_physical_keep_hashing(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f) {
    for (uint32_t k = 0; k < f->n_keys && sc_optimizes(p->excluded, SC_OPTIMIZE_SHARED_SHUFFLES); k++)
        for (uint32_t i = 0; i < n->exprs.n_groups; i++) {
            const struct sc_expr *key = n->exprs.exprs[i];
            if (key->kind == SC_X_COLUMN && sc_ids_has(&f->keys[k], key->col) &&
                !sc_ids_add(p->o.a, &f->keys[k], n->out[i].id))
                return sc_error_no_memory();
        }
    return NULL;
}
