#include <math.h>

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
    total->bytes += chunk->packed_bytes;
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

static bool is_real(const struct sc_pq_total *total) {
    return total->node && (total->type->id == SC_T_FLOAT || total->type->id == SC_T_DOUBLE);
}

void sc_pq_total_add_reals(struct sc_pq_total *total, const struct sc_vec *v, const struct sc_pq_slots *slots) {
    if (!is_real(total))
        return;
    const void *values = sc_vec_values(v);
    for (uint32_t i = 0; i < slots->n; i++) {
        if (slots->row[i] == SC_PQ_NO_ROW)
            continue;
        const uint32_t at = sc_vec_index(v, slots->row[i]);
        const double x = v->phys == SC_P_F32 ? (double)((const float *)values)[at] : ((const double *)values)[at];
        total->nans += isnan(x) != 0;
        if (x == 0)
            total->has_zero[signbit(x) != 0] = true;
    }
}

static struct sc_value bound_of(const struct sc_pq_total *total, bool is_max) {
    struct sc_value v = value_of(total, is_max ? &total->range.max : &total->range.min);
    if (total->type->id == SC_T_TIME)
        v.i *= 1000; /* the file has microseconds */
    if (is_real(total) && v.f == 0)
        v.f = (is_max ? total->has_zero[0] : !total->has_zero[1]) ? 0.0 : -0.0;
    return v;
}

void sc_pq_total_put_metrics(struct sc_buf *b, const struct sc_pq_total *total) {
    struct sc_field_metrics metrics = {0};
    if (!total->node)
        return;
    if (total->node->is_leaf)
        metrics = (struct sc_field_metrics){
            {.has_minmax = total->range.set, .has_nulls = true, .nulls = total->nulls}, total->nans, total->bytes};
    if (metrics.stats.has_minmax) {
        metrics.stats.min = bound_of(total, false);
        metrics.stats.max = bound_of(total, true);
    }
    sc_data_file_put_metrics(b, total->type, &metrics);
}
