/* LIMIT and OFFSET in a correlated subquery count for each outer row: the rows are grouped by what ties them to it, gathered in a
 * list, sorted there, and given out again by their places. */
#include "unnest.h"

static const struct sc_expr *call(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr *y) {
    return sc_expr_call(a, fn, sc_type_of(SC_T_BOOLEAN), (const struct sc_expr *[]){x, y}, y ? 2 : 1);
}

static const struct sc_expr *number(struct sc_arena *a, int64_t v) { return sc_expr_literal(a, sc_type_of(SC_T_INT), (struct sc_value){.i = v}); }

/* Pairs of a CASE that tell how two rows compare by one key, unless they are equal in it. */
static bool compare_key(struct sc_arena *a, const struct sc_expr *x, const struct sc_expr *y, const struct sc_sort_key *k, struct sc_exprs *to) {
    const struct sc_expr *null[2] = {call(a, SC_F_IS_NULL, x, NULL), call(a, SC_F_IS_NULL, y, NULL)};
    const struct sc_expr *value[2] = {call(a, SC_F_IS_NOT_NULL, x, NULL), call(a, SC_F_IS_NOT_NULL, y, NULL)};
    const struct sc_expr *pairs[] = {call(a, SC_F_AND, null[0], value[1]), number(a, k->nulls_last ? 1 : -1),
                                     call(a, SC_F_AND, value[0], null[1]), number(a, k->nulls_last ? -1 : 1),
                                     call(a, SC_F_LT, x, y), number(a, k->desc ? 1 : -1),
                                     call(a, SC_F_GT, x, y), number(a, k->desc ? -1 : 1)};
    for (size_t i = 0; i < SC_COUNTOF(pairs); i++)
        if (!pairs[i] || !sc_vec_push(a, to, pairs[i])) return false;
    return true;
}

/* array_sort(list, (x, y) -> …) by its structs' first fields. */
static const struct sc_expr *sorted(struct sc_arena *a, const struct sc_expr *list, const struct sc_sort_key *keys, uint32_t n) {
    const struct sc_type *t = list->type->fields[0].type;
    const struct sc_expr *vars[] = {sc_expr_var(a, 0, t, false, SC_STR("x")), sc_expr_var(a, 1, t, false, SC_STR("y"))};
    struct sc_exprs args = {0};
    if (!vars[0] || !vars[1]) return NULL;
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_expr *x = sc_expr_field(a, vars[0], i), *y = sc_expr_field(a, vars[1], i);
        if (!x || !y || !compare_key(a, x, y, &keys[i], &args)) return NULL;
    }
    const struct sc_expr *same = number(a, 0);
    if (!same || !sc_vec_push(a, &args, same)) return NULL;
    const struct sc_expr *both[] = {list, sc_expr_lambda(a, sc_expr_case(a, same->type, args.v, (uint32_t)args.n), vars, 2)};
    return both[1] ? sc_expr_call(a, SC_F_ARRAY_SORT, list->type, both, 2) : NULL;
}

struct sc_error *sc_unnest_limit(struct sc_opt *o, const struct sc_logical *plan, const struct sc_sort_key *keys, uint32_t n_keys, const struct sc_logical *from,
                                 const struct sc_logical *limit, const struct sc_expr *const *ties, const struct sc_attr *tie_out, uint32_t n_ties,
                                 const struct sc_logical **ret) {
    struct sc_arena *a = o->a;
    uint32_t n = n_keys + from->n_out;
    struct sc_field *f = SC_NEW_N(a, struct sc_field, n);
    struct sc_type *row = SC_NEW(a, struct sc_type), *list = SC_NEW(a, struct sc_type);
    struct sc_field *element = SC_NEW(a, struct sc_field);
    const struct sc_expr **values = SC_NEW_N(a, const struct sc_expr *, n);
    SC_TRY_ALLOC(f && row && list && element && values ? o : NULL);
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY_ALLOC(values[i] = i < n_keys ? keys[i].expr : sc_opt_attr(a, &from->out[i - n_keys]));
        f[i] = (struct sc_field){SC_STR("c"), values[i]->type, true};
    }
    *row = (struct sc_type){.id = SC_T_STRUCT, .n_fields = n, .fields = f};
    *element = (struct sc_field){SC_STR("element"), row, false};
    *list = (struct sc_type){.id = SC_T_ARRAY, .n_fields = 1, .fields = element};
    /* The groups and their rows. */
    const struct sc_expr **exprs = SC_NEW_N(a, const struct sc_expr *, (size_t)n_ties + limit->n_out + 1), *one = sc_expr_call(a, SC_F_NAMED_STRUCT, row, values, n);
    struct sc_attr *out = SC_NEW_N(a, struct sc_attr, (size_t)n_ties + limit->n_out + 1);
    SC_TRY_ALLOC(exprs && out && one ? o : NULL);
    if (n_ties) memcpy(exprs, ties, n_ties * sizeof *ties);
    if (n_ties) memcpy(out, tie_out, n_ties * sizeof *out);
    SC_TRY_ALLOC(exprs[n_ties] = sc_expr_call(a, SC_F_COLLECT_LIST, list, &one, 1));
    out[n_ties] = (struct sc_attr){o->next_id++, SC_STR("rows"), list, true};
    SC_TRY_ALLOC(plan = sc_opt_aggregate(o, plan, exprs, out, n_ties + 1, n_ties));
    /* Rows again, those between offset and limit. */
    const struct sc_expr *rows = sc_opt_attr(a, &out[n_ties]);
    if (rows && n_keys) rows = sorted(a, rows, keys, n_keys);
    SC_TRY_ALLOC(rows);
    const struct sc_attr own[] = {{o->next_id++, SC_STR("pos"), sc_type_of(SC_T_INT), false}, {o->next_id++, SC_STR("row"), row, false}};
    SC_TRY_ALLOC(plan = sc_opt_generate(o, plan, rows, false, own, 2));
    const struct sc_expr *pos = sc_opt_attr(a, &own[0]), *bounds[2];
    uint32_t n_bounds = 0;
    uint64_t end = limit->limit.limit > UINT64_MAX - limit->limit.offset ? UINT64_MAX : limit->limit.limit + limit->limit.offset;
    SC_TRY_ALLOC(pos);
    if (limit->limit.offset) SC_TRY_ALLOC(bounds[n_bounds++] = call(a, SC_F_GE, pos, number(a, (int64_t)SC_MIN(limit->limit.offset, (uint64_t)INT32_MAX))));
    if (end <= INT32_MAX) SC_TRY_ALLOC(bounds[n_bounds++] = call(a, SC_F_LT, pos, number(a, (int64_t)end)));
    SC_TRY_ALLOC(plan = sc_opt_filter(o, plan, bounds, n_bounds));
    for (uint32_t i = 0; i < n_ties; i++) SC_TRY_ALLOC(exprs[i] = sc_opt_attr(a, &tie_out[i]));
    const struct sc_expr *item = sc_opt_attr(a, &own[1]);
    SC_TRY_ALLOC(item);
    for (uint32_t i = 0; i < limit->n_out; i++) {
        SC_TRY_ALLOC(exprs[n_ties + i] = sc_expr_field(a, item, n_keys + i));
        out[n_ties + i] = limit->out[i];
        out[n_ties + i].nullable = true;
    }
    SC_TRY_ALLOC(*ret = sc_opt_project(o, plan, exprs, out, n_ties + limit->n_out));
    return NULL;
}
