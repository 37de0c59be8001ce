/* What partitions and an order may be derived from where rows have none. It must be the same in every run, so it takes
 * nothing from statistics, and looks through caches. */
#include <math.h>

#include "properties.h"
#include "roles/common/formats/scan/origin.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/morsels.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"
#include "roles/driver/compiler/subplan.h"

#define VALUE_BYTES 8.0

static bool is_stable_node(const struct sc_expr *e, void *arg) {
    const struct sc_content *s = arg;
    switch (e->kind) {
    case SC_X_COLUMN:
        return !sc_ids_has(&s->unstable, e->col);
    case SC_X_LITERAL:
        return !sc_node_is_current_time(e);
    case SC_X_AGG:
    case SC_X_WINDOW:
    case SC_X_SUBQUERY:
        return false;
    default:
        return sc_node_is_deterministic(e) || sc_node_is_positional(e);
    }
}

bool sc_is_stable(struct sc_content *s, const struct sc_expr *e) {
    return sc_expr_walk(e, is_stable_node, s);
}

static bool is_stable_output(struct sc_content *s, const struct sc_logical *n, uint32_t i) {
    bool stable = true;
    if (sc_str_eq(n->out[i].name, SC_ORIGIN_COLUMN)) /* it is there only if an operator above asks for it */
        return false;
    if (n->op == SC_L_RELATION &&
        sc_relation_is_metadata_column(n->relation.rel, n->relation.columns[i])) /* likewise */
        return false;
    switch (n->op) {
    case SC_L_PROJECT:
    case SC_L_AGGREGATE:
        return i + n->exprs.n_recovered < n->n_out && sc_is_stable(s, n->exprs.exprs[i]);
    case SC_L_GENERATE:
        return sc_is_stable(s, n->generate.list);
    case SC_L_EXPAND:
        for (uint32_t set = 0; set < n->expand.n_sets; set++)
            stable &= sc_is_stable(s, n->expand.exprs[(size_t)set * n->n_out + i]);
        return stable;
    case SC_L_UNION:
        for (uint32_t c = 0; c < n->n_children; c++)
            stable &= !sc_ids_has(&s->unstable, n->children[c]->out[i].id);
        return stable;
    default:
        return !n->n_children;
    }
}

static double source_bytes(const struct sc_logical *n) {
    if (n->op == SC_L_RANGE)
        return (double)sc_range_count(n->range.start, n->range.end, n->range.step) * VALUE_BYTES;
    if (n->op != SC_L_RELATION)
        return n->op == SC_L_VALUES ? (double)n->values.n_rows * n->n_out * VALUE_BYTES : 0;
    const struct sc_relation *r = n->relation.rel;
    if (sc_str_eqc(r->format, SC_DATASET_FORMAT))
        return (double)(r->n_files ? r->files->rows : r->analyzed_rows) * r->schema.n * VALUE_BYTES;
    double bytes = sc_relation_is_deferred(r) && !r->deferred_bytes ? (double)INFINITY : (double)r->deferred_bytes;
    for (uint32_t i = 0; i < r->n_files; i++)
        bytes += r->files[i].n_splits ? (double)r->files[i].splits->file_size : 0;
    return bytes;
}

/* A lineage is surveyed once: in a chain of self-joins, the paths to it double with each step. */
static void add_stored(struct sc_opt *o, const struct sc_logical *n, struct sc_content *s) {
    const struct sc_logical *lineage = sc_lineage_of(n);
    o->contents = o->contents ? o->contents : SC_MAKE_N(o, struct sc_map, 1);
    struct sc_content *known = o->contents ? sc_map_get(o->contents, SC_ADDRESS_KEY(lineage)) : NULL;
    if (!known && (known = SC_MAKE_N(o, struct sc_content, 1))) {
        *known = sc_content_of(o, lineage);
        sc_opt_has_memory(o, o->error || sc_map_put(o->a, o->contents, SC_ADDRESS_KEY(lineage), known));
    }
    s->bytes += known ? known->bytes : 0;
    for (uint32_t i = 0; known && i < n->n_out; i++)
        if (sc_ids_has(&known->unstable, lineage->out[n->relation.columns[i]].id))
            sc_ids_insert(o, &s->unstable, n->out[i].id);
}

static void add_content(struct sc_opt *o, const struct sc_logical *n, struct sc_content *s) {
    if (sc_lineage_of(n)) {
        add_stored(o, n, s);
        return;
    }
    s->bytes += source_bytes(n);
    for (uint32_t i = 0; i < n->n_children; i++)
        add_content(o, n->children[i], s);
    for (uint32_t i = n->op == SC_L_JOIN ? n->n_out : sc_logical_first_own(n); i < n->n_out; i++)
        if (!is_stable_output(s, n, i))
            sc_ids_insert(o, &s->unstable, n->out[i].id);
}

struct sc_content sc_content_of(struct sc_opt *o, const struct sc_logical *n) {
    struct sc_content s = {0};
    add_content(o, n, &s);
    return s;
}
