/* PreaggregateConditions: many aggregates whose conditions overlap but read few values, as for the last week, month and
 * year. The rows are grouped by those values first, so that each condition is tested for groups instead of rows. */
#include "cells.h"
#include "roles/driver/compiler/optimizer/eager.h"

#define CONDITIONS_MIN 6u
#define ROWS_MIN 65536.0
#define GROUPS_MAX 2e5
#define ROWS_PER_GROUP_MIN 10.0

/* Without its filter. */
static const struct sc_expr *part_of(struct sc_arena *a, const struct sc_expr *call) {
    struct sc_expr *part = SC_NEW(a, struct sc_expr);
    if (part) {
        *part = *call;
        part->filter = NULL;
    }
    return part;
}

/* *ret: all its functions can be made of parts. `read`: the columns of their filters. */
static struct sc_error *has_parts(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *read, bool *ret) {
    struct sc_eager x = {.agg = n};
    if (!sc_ids_add_out(o->a, &x.ids, n->children[0]))
        return sc_error_no_memory();
    *ret = sc_logical_is_deterministic(n) && !sc_logical_any_expr(n, sc_opt_calls_python);
    for (uint32_t i = n->exprs.n_groups; *ret && i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i];
        SC_TRY(sc_eager_has_parts(o, &x, e, ret));
        *ret = *ret && e->order == SC_ORDER_ARRIVAL && e->mode != SC_TRY;
        if (e->filter)
            SC_TRY(sc_opt_refs(o, e->filter, read, NULL));
    }
    return NULL;
}

/* columns: the parts' for those of n; values: for those of n's input that the filters read. *ret may stay NULL. */
static struct sc_error *group_parts(struct sc_opt *o, const struct sc_logical *n, const struct sc_ids *read,
                                    const struct sc_expr **columns, const struct sc_expr **values,
                                    const struct sc_logical **ret) {
    const struct sc_logical *input = n->children[0];
    struct sc_calls parts = {.o = o};
    for (uint32_t i = 0; i < n->exprs.n_groups; i++)
        SC_TRY(sc_calls_group(&parts, n->exprs.exprs[i], &columns[i]));
    for (uint32_t i = 0; i < input->n_out; i++) {
        if (!sc_ids_has(read, input->out[i].id))
            continue;
        if (!sc_opt_is_plain_key(input->out[i].type))
            return NULL;
        SC_TRY_ALLOC(values[i] = sc_opt_attr(o->a, &input->out[i]));
        SC_TRY(sc_calls_group(&parts, values[i], &values[i]));
    }
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++) {
        SC_TRY_ALLOC(columns[i] = part_of(o->a, n->exprs.exprs[i]));
        SC_TRY(sc_calls_add(&parts, columns[i], &columns[i]));
    }
    return parts.n_groups ? sc_calls_finish(&parts, input, ret) : NULL;
}

static struct sc_error *merge_parts(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *columns,
                                    const struct sc_expr *const *values, const struct sc_logical **plan) {
    const struct sc_subst to_parts = {n->children[0]->out, values, n->children[0]->n_out};
    struct sc_eager_whole whole = {0};
    for (uint32_t i = 0; i < n->n_out; i++) {
        const struct sc_expr *e = n->exprs.exprs[i], *column = columns[i];
        const struct sc_attr part = {column->col, column->name, column->type, column->nullable};
        SC_TRY(i < n->exprs.n_groups ? sc_eager_group(o, column, &n->out[i], &whole)
                                     : sc_eager_merge(o, e, &part, &n->out[i], &whole));
        if (i < n->exprs.n_groups || !e->filter)
            continue;
        struct sc_expr *call = SC_NEW(o->a, struct sc_expr);
        SC_TRY_ALLOC(call);
        *call = *whole.exprs.v[i];
        whole.exprs.v[i] = call;
        SC_TRY(sc_opt_subst(o, e->filter, &to_parts, &call->filter));
    }
    return sc_eager_finish(o, &(struct sc_eager){.agg = n}, *plan, &whole, plan);
}

/* Of an aggregate with FILTER clauses; *ret stays NULL if it does not pay. */
static struct sc_error *preaggregate(struct sc_opt *o, const struct sc_logical *n, double rows,
                                     const struct sc_logical **ret) {
    const struct sc_expr **columns = SC_NEW_N(o->a, const struct sc_expr *, n->n_out);
    const struct sc_expr **values = SC_NEW_N(o->a, const struct sc_expr *, n->children[0]->n_out);
    const struct sc_logical *parts = NULL;
    struct sc_ids read = {0};
    double groups;
    bool fits;
    if (!columns || !values)
        return sc_error_no_memory();
    SC_TRY(has_parts(o, n, &read, &fits));
    if (fits)
        SC_TRY(group_parts(o, n, &read, columns, values, &parts));
    if (!parts)
        return NULL;
    SC_TRY(sc_stats_rows(o, parts, &groups));
    if (groups > GROUPS_MAX || groups * ROWS_PER_GROUP_MIN > rows)
        return NULL;
    *ret = parts;
    return merge_parts(o, n, columns, values, ret);
}

static struct sc_error *visit(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret) {
    (void)ctx;
    const struct sc_logical *filtered, *grouped = NULL;
    uint32_t n_conditions = 0;
    double rows;
    *ret = n;
    if (n->op != SC_L_AGGREGATE)
        return NULL;
    for (uint32_t i = n->exprs.n_groups; i < n->n_out; i++)
        n_conditions += sc_cell_condition(n->exprs.exprs[i]) != NULL;
    if (n_conditions < CONDITIONS_MIN)
        return NULL;
    SC_TRY(sc_stats_rows(o, n->children[0], &rows));
    if (rows < ROWS_MIN)
        return NULL;
    SC_TRY(sc_cells_as_filters(o, n, NULL, &filtered));
    SC_TRY(preaggregate(o, filtered->children[0], rows, &grouped));
    if (grouped)
        SC_TRY_ALLOC(*ret = sc_opt_with_children(o, filtered, &grouped));
    return NULL;
}

struct sc_error *sc_opt_preaggregate_conditions(struct sc_opt *o, const struct sc_logical *in,
                                                const struct sc_logical **ret) {
    return sc_opt_map_plan(o, in, visit, NULL, ret);
}
