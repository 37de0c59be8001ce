/* The order and the partitions that a node's rows have of themselves. docs/random.md specifies them. */
#include "properties.h"
#include "roles/common/formats/format.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/morsels.h"
#include "roles/driver/compiler/shuffle.h"
#include "roles/driver/compiler/subplan.h"

#define UNKNOWN_COUNT 1024u /* partitions beyond a guess join the last one, in their order */

const struct sc_logical *sc_lineage_of(const struct sc_logical *n) {
    if (n->op != SC_L_RELATION)
        return NULL;
    return sc_subplan_of(n) ? sc_subplan_of(n)->body : n->relation.lineage;
}

bool sc_is_loose(const struct sc_logical *n) {
    return sc_lineage_of(n) && !n->relation.rel->pinned;
}

bool sc_ends_ordered(const struct sc_logical *n) {
    while ((n->op != SC_L_SORT && sc_logical_keeps_layout(n)) || n->op == SC_L_LIMIT)
        n = n->children[0];
    return n->op == SC_L_SORT || (n->op == SC_L_REPARTITION && !n->repartition.is_implicit);
}

bool sc_states_order(const struct sc_logical *n) {
    return !n->relation.is_unordered && sc_ends_ordered(sc_lineage_of(n));
}

bool sc_has_order(const struct sc_logical *n) {
    while (n->op == SC_L_PROJECT || n->op == SC_L_FILTER || sc_logical_is(n, SC_L_ANNOTATES) || n->op == SC_L_EXPAND)
        n = n->children[0];
    switch (n->op) {
    case SC_L_RELATION:
        return !sc_is_loose(n) || sc_states_order(n);
    case SC_L_VALUES:
    case SC_L_RANGE:
    case SC_L_SORT:
    case SC_L_LIMIT:
    case SC_L_UNION:
    case SC_L_WINDOW:
    case SC_L_REPARTITION:
    case SC_L_RECURSE:
    case SC_L_SCRIPT:
        return true;
    default:
        return sc_logical_keeps_layout(n);
    }
}

uint32_t sc_count_splits(const struct sc_relation *r) {
    uint64_t count = 0;
    for (uint32_t i = 0; i < r->n_files; i++)
        count += r->files[i].n_splits;
    if (sc_relation_is_deferred(r) || !(sc_format_find(r->format) || sc_str_eqc(r->format, SC_DATASET_FORMAT)))
        count = UNKNOWN_COUNT;
    return r->pinned ? r->pinned->n_partitions : (uint32_t)SC_MIN(count, (uint64_t)SC_REPARTITION_MAX);
}

bool sc_is_one_split(const struct sc_logical *n) {
    while (sc_logical_is(n, SC_L_KEEPS_LAYOUT) && !sc_logical_any_expr(n, sc_opt_has_subquery))
        n = n->children[0];
    if (n->op == SC_L_RANGE)
        return sc_range_morsels(sc_range_count(n->range.start, n->range.end, n->range.step), n->range.partitions) == 1;
    if (n->op != SC_L_RELATION)
        return n->op == SC_L_VALUES && sc_values_morsels(n->values.n_rows) == 1;
    const struct sc_relation *r = n->relation.rel;
    return !sc_is_loose(n) && sc_count_splits(r) == 1 && r->n_files && r->files->n_splits <= 1;
}

bool sc_is_ordered_throughout(const struct sc_conf *conf, const struct sc_logical *n) {
    if (n->op == SC_L_PIN || !n->n_children)
        return !sc_is_loose(n);
    bool is_ordered = sc_logical_keeps_layout(n) || n->op == SC_L_UNION || n->op == SC_L_LIMIT ||
                      (n->op == SC_L_REPARTITION && !sc_repartition_is_adaptive(conf, &n->repartition));
    for (uint32_t i = 0; i < n->n_children && is_ordered; i++)
        is_ordered = sc_is_ordered_throughout(conf, n->children[i]);
    return is_ordered && !sc_logical_any_expr(n, sc_opt_has_subquery);
}
