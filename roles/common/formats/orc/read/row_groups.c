#include "row_groups.h"

#include "base/vec.h"
#include "roles/common/column/collation.h"
#include "roles/common/formats/orc/meta/bloom.h"
#include "roles/common/formats/orc/meta/statistics.h"
#include "roles/common/serde/rebase.h"

struct sc_col_stats sc_orc_column_statistics(const struct sc_orc_column *c, struct sc_str message, uint64_t rows) {
    return sc_orc_statistics(sc_orc_tail_of(&c->context->stripe), c->id, message, rows, !c->context->zone);
}

static uint64_t group_rows(const struct sc_orc_stripe *s, uint64_t group) {
    const uint64_t stride = sc_orc_tail_of(s)->stride;
    return SC_MIN(stride, s->info->rows - group * stride);
}

struct sc_error *sc_orc_group_statistics(const struct sc_orc_column *c, uint64_t group, struct sc_col_stats *ret) {
    const Orc__RowIndex *index = NULL;
    *ret = (struct sc_col_stats){0};
    SC_TRY(sc_orc_stripe_row_index(&c->context->stripe, c->id, &index));
    if (group < index->n_groups)
        *ret = sc_orc_column_statistics(c, sc_protobuf_str(index->groups[group]->statistics),
                                        group_rows(&c->context->stripe, group));
    return NULL;
}

static bool has_statistics(const struct sc_window_column *c) {
    return c->is_filtered && !c->is_missing && !c->is_nested;
}

bool sc_orc_stripe_may_pass(struct sc_scan_windows *w, const struct sc_orc_column *columns,
                            const struct sc_orc_stripe_info *stripe) {
    for (uint32_t i = 0; i < w->scan->table.n; i++)
        if (has_statistics(&w->cols[i]))
            w->stats[i] = sc_orc_column_statistics(
                &columns[i], sc_orc_statistics_of(&stripe->statistics, columns[i].id), stripe->rows);
    return sc_windows_may_pass(w, stripe->rows, true);
}

/* ---- Bloom filters ---- */

struct probe {
    const struct sc_scan_windows *w;
    const struct sc_orc_column *columns;
    uint64_t group;
};

/* The hashes of other types depend on how a writer rounded or printed their values. */
static bool hash_literal(const struct sc_orc_column *c, const struct sc_expr *literal, uint64_t *ret) {
    const struct sc_orc_tail *t = sc_orc_tail_of(&c->context->stripe);
    const enum sc_orc_kind kind = c->node->kind;
    if (literal->kind != SC_X_LITERAL || literal->value->null || literal->type->id != c->type->id ||
        !sc_orc_bloom_is_trusted(t, kind))
        return false;
    if (kind == SC_ORC_STRING || kind == SC_ORC_VARCHAR || kind == SC_ORC_BINARY) {
        *ret = sc_orc_hash_bytes(literal->value->s);
        return sc_collation_is_binary(c->type->collation) && sc_collation_is_binary(literal->type->collation);
    }
    *ret = sc_orc_hash_integer(literal->value->i);
    return (kind >= SC_ORC_BYTE && kind <= SC_ORC_LONG) ||
           (kind == SC_ORC_DATE && (t->is_proleptic || literal->value->i >= SC_REBASE_DAYS));
}

/* Sets *ret if `column` is certain to equal none of the n expressions. */
static struct sc_error *lacks_all(const struct probe *p, const struct sc_expr *column,
                                  const struct sc_expr *const *values, uint32_t n, bool *ret) {
    *ret = false;
    if (column->kind != SC_X_COLUMN || !has_statistics(&p->w->cols[column->col]))
        return NULL;
    const struct sc_orc_column *c = &p->columns[column->col];
    const Orc__BloomIndex *filters = NULL;
    for (uint32_t i = 0; i < n; i++) {
        uint64_t hash = 0;
        if (!hash_literal(c, values[i], &hash))
            return NULL;
        SC_TRY(sc_orc_stripe_bloom_index(&c->context->stripe, c->id, &filters));
        if (p->group >= filters->n_groups || sc_orc_bloom_may_contain(filters->groups[p->group], hash))
            return NULL;
    }
    *ret = true;
    return NULL;
}

/* Sets *ret if no row of the group passes e. */
static struct sc_error *excludes(const struct probe *p, const struct sc_expr *e, bool *ret) {
    *ret = false;
    if (e->kind == SC_X_IN)
        return lacks_all(p, e->args[0], e->args + 1, e->n_args - 1, ret);
    if (e->kind != SC_X_CALL)
        return NULL;
    if (e->fn == SC_F_EQ || e->fn == SC_F_EQ_NULL) {
        const bool is_first = e->args[0]->kind == SC_X_COLUMN;
        return lacks_all(p, e->args[!is_first], &e->args[is_first], 1, ret);
    }
    for (uint32_t i = 0; (e->fn == SC_F_AND || e->fn == SC_F_OR) && i < e->n_args; i++) {
        SC_TRY(excludes(p, e->args[i], ret));
        if (*ret == (e->fn == SC_F_AND))
            break;
    }
    return NULL;
}

static struct sc_error *is_excluded(struct sc_scan_windows *w, struct sc_orc_context *context,
                                    const struct sc_orc_column *columns, uint64_t group, bool *ret) {
    const struct probe probe = {w, columns, group};
    for (uint32_t i = 0; i < w->scan->table.n; i++)
        if (has_statistics(&w->cols[i]))
            SC_TRY(sc_orc_group_statistics(&columns[i], group, &w->stats[i]));
    *ret = !sc_windows_may_pass(w, group_rows(&context->stripe, group), false);
    for (uint32_t i = 0; i < w->scan->n_filters && !*ret; i++)
        SC_TRY(excludes(&probe, w->scan->filters[i], ret));
    return NULL;
}

/* Does a filtered column have an index? Its length then bounds the number of row groups. */
static struct sc_error *has_index(const struct sc_scan_windows *w, const struct sc_orc_column *columns, bool *ret) {
    const Orc__RowIndex *index = NULL;
    for (uint32_t i = 0; i < w->scan->table.n && !(index && index->n_groups); i++)
        if (has_statistics(&w->cols[i]))
            SC_TRY(sc_orc_stripe_row_index(&columns[i].context->stripe, columns[i].id, &index));
    *ret = index && index->n_groups;
    return NULL;
}

struct sc_error *sc_orc_choose_row_groups(struct sc_arena *a, struct sc_scan_windows *w, struct sc_orc_context *context,
                                          const struct sc_orc_column *columns, struct sc_row_span range,
                                          struct sc_row_span **ret, uint32_t *ret_n) {
    const uint64_t stride = sc_orc_tail_of(&context->stripe)->stride;
    SC_VEC(struct sc_row_span) spans = {0};
    bool prunes = false;
    if (w->skips_data)
        SC_TRY(has_index(w, columns, &prunes));
    if (!prunes)
        SC_TRY_ALLOC(sc_vec_push(a, &spans, range));
    for (uint64_t group = prunes ? range.from / stride : 0; prunes && group * stride < range.to; group++) {
        const struct sc_row_span rows = {group * stride, (group + 1) * stride};
        bool is_skipped = false;
        SC_TRY(is_excluded(w, context, columns, group, &is_skipped));
        if (is_skipped)
            continue;
        if (spans.n && spans.v[spans.n - 1].to == rows.from)
            spans.v[spans.n - 1].to = rows.to;
        else
            SC_TRY_ALLOC(sc_vec_push(a, &spans, rows));
    }
    *ret = spans.v;
    *ret_n = (uint32_t)spans.n;
    return NULL;
}
