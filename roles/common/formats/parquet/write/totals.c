#include "roles/common/formats/snapshot/data_file.h"
#include "totals.h"

struct sc_error *sc_pq_totals_new(struct sc_arena *a, const struct sc_pq_tree *tree, struct sc_pq_total **ret) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_pq_total, tree->n_leaves));
    for (uint32_t i = 1; i < tree->n_nodes; i = tree->nodes[i].next) {
        while (tree->types[i]->id == SC_T_STRUCT)
            i++;
        (*ret)[tree->nodes[i].leaf] = (struct sc_pq_total){&tree->nodes[i], tree->types[i]};
    }
    return NULL;
}

void sc_pq_total_add_slots(struct sc_pq_total *total, const struct sc_pq_slots *slots) {
    if (!total->node || total->node->is_leaf)
        return;
    for (uint32_t i = 0; i < slots->n; i++)
        total->nulls += slots->def[i] < total->node->max_def;
}

struct sc_error *sc_pq_total_add_chunk(struct sc_arena *a, struct sc_pq_total *total,
                                       const struct sc_pq_chunk_out *chunk) {
    const enum sc_pq_cell cell = (enum sc_pq_cell)chunk->cell;
    if (!total->node || !total->node->is_leaf)
        return NULL;
    total->nulls += chunk->all_nulls;
    for (size_t i = 0; i < chunk->pages.n; i++) {
        const struct sc_pq_range *page = &chunk->pages.v[i].range;
        union sc_pq_value bounds[] = {page->min, page->max};
        for (size_t k = 0; page->set && k < SC_COUNTOF(bounds); k++) {
            if (cell == SC_PQ_C_STR)
                bounds[k].s.n = SC_MIN(bounds[k].s.n, SC_DATA_FILE_BOUND_BYTES);
            if (!sc_pq_range_add(&total->range, cell, &bounds[k], 1, a))
                return sc_error_no_memory();
        }
        total->range.has_nan |= page->has_nan;
    }
    return NULL;
}

static struct sc_value value_of(const struct sc_pq_total *total, const union sc_pq_value *v) {
    switch (sc_pq_cell_of(total->node)) {
    case SC_PQ_C_BOOL:
        return (struct sc_value){.i = v->b};
    case SC_PQ_C_I32:
        return (struct sc_value){.i = v->i};
    case SC_PQ_C_I128:
        return sc_phys_of(total->type) == SC_P_I128 ? (struct sc_value){.i128 = v->w}
                                                    : (struct sc_value){.i = (int64_t)v->w};
    case SC_PQ_C_F32:
        return (struct sc_value){.f = (double)v->f};
    case SC_PQ_C_F64:
        return (struct sc_value){.f = v->d};
    case SC_PQ_C_STR:
        return (struct sc_value){.s = sc_strv_str(&v->s)};
    default:
        return (struct sc_value){.i = v->l};
    }
}

void sc_pq_total_put(struct sc_buf *b, const struct sc_pq_total *total) {
    struct sc_col_stats stats = {
        .has_minmax = total->range.set && !total->range.has_nan, .has_nulls = true, .nulls = total->nulls};
    if (!total->node)
        return;
    if (stats.has_minmax) {
        stats.min = value_of(total, &total->range.min);
        stats.max = value_of(total, &total->range.max);
    }
    sc_data_file_put_statistics(b, total->type, &stats);
}
