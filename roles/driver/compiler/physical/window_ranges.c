/* A window without PARTITION BY, on several executors.
 *
 * Its rows are divided into ranges of the order, and each task computes the functions within its ranges. What a range
 * lacks of the others is found from their edges, the first and last few rows of each, which one task gets:
 *
 *   ranks              add the rows, or the groups of peers, of the ranges before
 *   running aggregates combine with the aggregate of the totals of the ranges before, or after
 *   lag, lead, and     are computed again over the edges, for the rows whose frame reaches into another range
 *   bounded frames
 *
 * The edges are broadcast and joined to the rows. A row inside its range takes the innermost row of the first edge.
 * Aggregates of all rows are a broadcast too, and need no ranges. */
#include "division.h"

#define SLOTS_MIN 4u           /* on fewer, a second shuffle and sort take longer than one task does */
#define LARGE_INPUT_TASKS 16.0 /* of the advisory size: then executors that join later make up for that */
#define REACH_MAX 1024         /* rows of a bounded frame on either side */

enum method { NONE, RANK, WHOLE, CARRIED, SLIDING, AT_AN_END, LOCAL };

struct columns { /* of a window or an aggregate */
    struct sc_exprs fns;
    SC_VEC(struct sc_attr) attrs;
};

/* Its constructors return NULL when out of memory, and pass NULL on. */
struct rewrite {
    struct sc_division d;
    struct sc_opt *o;
    const struct sc_expr *like; /* has the window's keys */
    int64_t reach;
    struct columns local;                       /* over each range, for all its rows */
    struct columns totals;                      /* likewise, for its edges */
    struct columns across;                      /* over the edges of all ranges */
    struct columns whole;                       /* aggregates of all rows */
    const struct sc_expr *edge_row, *edge_rows; /* of `totals`: a row's number in its range, and how many that has */
};

static const struct sc_frame_spec all_rows = {true, SC_BOUND_UNBOUNDED_PRECEDING, SC_BOUND_UNBOUNDED_FOLLOWING};
static const struct sc_frame_spec rows_before = {true, SC_BOUND_UNBOUNDED_PRECEDING, SC_BOUND_PRECEDING, 0, -1};
static const struct sc_frame_spec rows_after = {true, SC_BOUND_FOLLOWING, SC_BOUND_UNBOUNDED_FOLLOWING, 1, 0};
static const struct sc_frame_spec rows_so_far = {true, SC_BOUND_UNBOUNDED_PRECEDING, SC_BOUND_CURRENT_ROW};
static const struct sc_frame_spec peers_so_far = {false, SC_BOUND_UNBOUNDED_PRECEDING, SC_BOUND_CURRENT_ROW};

/* ---- what can be divided ---- */

static bool begins_first(const struct sc_frame_spec *f) {
    return f->start == SC_BOUND_UNBOUNDED_PRECEDING;
}

static bool ends_last(const struct sc_frame_spec *f) {
    return f->end == SC_BOUND_UNBOUNDED_FOLLOWING;
}

/* Does it have all rows of the ranges on one side or both, and none of those on the other? */
static bool takes_whole_ranges(const struct sc_frame_spec *f) {
    if (begins_first(f))
        return ends_last(f) || f->end == SC_BOUND_CURRENT_ROW || (f->rows && (f->end_rows == 0 || f->end_rows == -1));
    return ends_last(f) &&
           (f->start == SC_BOUND_CURRENT_ROW || (f->rows && (f->start_rows == 0 || f->start_rows == 1)));
}

/* first or last with a FILTER, which has become a second argument. Its null may be the value of a row that counts. */
static bool skips_unmarked_rows(const struct sc_expr *e) {
    return sc_fn_info((enum sc_fn)e->fn)->typing == SC_TY_FIRST && e->window->n_args > 1 &&
           e->args[1]->kind != SC_X_LITERAL;
}

static bool skips_nulls(const struct sc_expr *e) {
    return e->window->ignore_nulls || ((e->fn == SC_F_FIRST || e->fn == SC_F_LAST) && e->window->n_args > 1);
}

/* Can its results for two runs of rows be combined? A sum of decimals must have its ten further digits, or that of a
 * run could overflow where the whole does not. */
static bool is_combinable(const struct sc_expr *e) {
    const bool is_float = e->type->id == SC_T_DOUBLE || e->type->id == SC_T_FLOAT;
    switch (e->distinct || sc_opt_overflows_to_null(e) ? SC_F_COALESCE : e->fn) {
    case SC_F_COUNT:
        return true;
    case SC_F_SUM:
        return e->type->id != SC_T_DECIMAL || e->type->precision >= e->args[0]->type->precision + 10;
    case SC_F_AVG:
        return e->type->id == SC_T_DOUBLE && e->args[0]->type->id != SC_T_DECIMAL;
    case SC_F_MIN:
    case SC_F_MAX:
        return is_float || sc_opt_is_plain_key(e->type);
    case SC_F_FIRST:
    case SC_F_LAST:
        return skips_nulls(e);
    default:
        return false;
    }
}

static int64_t distance(int64_t rows) {
    return rows < -REACH_MAX || rows > REACH_MAX ? REACH_MAX + 1 : SC_MAX(rows, -rows);
}

/* How many rows before or after its own a function reads; above REACH_MAX: too many. */
static int64_t reach_of(const struct sc_expr *e) {
    const struct sc_frame_spec *f = &e->window->frame;
    if (e->fn == SC_F_LAG || e->fn == SC_F_LEAD)
        return skips_nulls(e) ? REACH_MAX + 1 : e->window->n_args > 1 ? distance(e->args[1]->value->i) : 1;
    if (!f->rows || begins_first(f) || ends_last(f))
        return REACH_MAX + 1;
    return SC_MAX(distance(f->start_rows), distance(f->end_rows));
}

static enum method method_of(const struct sc_expr *e, bool has_ranges) {
    const struct sc_frame_spec *f = &e->window->frame;
    const bool is_aggregate = sc_fn_info((enum sc_fn)e->fn)->cls == SC_FC_AGG;
    const bool is_whole = is_aggregate && begins_first(f) && ends_last(f) && sc_node_ignores_order(e, f);
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!sc_expr_is_deterministic(e->args[i]))
            return NONE;
    if (skips_unmarked_rows(e))
        return reach_of(e) <= REACH_MAX ? SLIDING : NONE;
    if (is_whole && !e->distinct && !(has_ranges && is_combinable(e)))
        return WHOLE;
    if (!is_aggregate && e->fn != SC_F_LAG && e->fn != SC_F_LEAD && e->fn != SC_F_NTH_VALUE)
        return RANK;
    if (reach_of(e) <= REACH_MAX)
        return SLIDING;
    if (!is_aggregate || !takes_whole_ranges(f))
        return NONE;
    if (is_combinable(e))
        return CARRIED;
    if ((e->fn != SC_F_FIRST && e->fn != SC_F_LAST) || sc_bound_has_offset(f->start) || sc_bound_has_offset(f->end))
        return NONE;
    return (e->fn == SC_F_FIRST ? begins_first(f) : ends_last(f)) ? AT_AN_END : LOCAL;
}

/* Must rows with equal keys stay in one range? */
static bool depends_on_peers(const struct sc_expr *e, enum method method) {
    const struct sc_frame_spec *f = &e->window->frame;
    if (method == RANK)
        return e->fn != SC_F_ROW_NUMBER && e->fn != SC_F_NTILE;
    return method != SLIDING && !f->rows && !(begins_first(f) && ends_last(f));
}

/* ---- expressions ---- */

static const struct sc_expr *number(struct rewrite *r, int64_t value) {
    return sc_expr_literal(r->o->a, sc_type_of(SC_T_LONG), (struct sc_value){.i = value});
}

static const struct sc_expr *cast(struct rewrite *r, const struct sc_expr *e, enum sc_type_id to) {
    return e && e->type->id != to ? sc_expr_cast(r->o->a, e, sc_type_of(to), SC_LEGACY) : e;
}

/* Of the type of its arguments. */
static const struct sc_expr *apply(struct rewrite *r, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr *y) {
    return x && y ? sc_expr_call2(r->o->a, fn, x->type, x, y) : NULL;
}

static const struct sc_expr *test(struct rewrite *r, enum sc_fn fn, const struct sc_expr *x, const struct sc_expr *y) {
    return x && y ? sc_expr_call2(r->o->a, fn, sc_type_of(SC_T_BOOLEAN), x, y) : NULL;
}

static const struct sc_expr *choose(struct rewrite *r, const struct sc_expr *when, const struct sc_expr *then,
                                    const struct sc_expr *otherwise) {
    return when && then && otherwise ? sc_opt_case(r->o->a, when, then, otherwise) : NULL;
}

static const struct sc_expr *ratio(struct rewrite *r, const struct sc_expr *x, const struct sc_expr *count) {
    return apply(r, SC_F_DIV, cast(r, x, SC_T_DOUBLE),
                 cast(r, apply(r, SC_F_GREATEST, count, number(r, 1)), SC_T_DOUBLE));
}

/* The column that has e, which is added unless it is there. */
static const struct sc_expr *column_of(struct rewrite *r, struct columns *c, const struct sc_expr *e) {
    size_t at = 0;
    while (e && at < c->fns.n && !sc_expr_eq(c->fns.v[at], e))
        at++;
    if (!e)
        return NULL;
    const struct sc_attr column = {r->o->next_id++, sc_str_c(sc_fn_info((enum sc_fn)e->fn)->name), e->type,
                                   e->nullable};
    if (at == c->fns.n && (!sc_vec_push(r->o->a, &c->fns, e) || !sc_vec_push(r->o->a, &c->attrs, column)))
        return NULL;
    return sc_opt_attr(r->o->a, &c->attrs.v[at]);
}

/* A window function that has as yet no keys. `arg` NULL: it has no argument either. */
static const struct sc_expr *function(struct rewrite *r, enum sc_fn fn, const struct sc_type *type,
                                      const struct sc_expr *arg, const struct sc_expr *like) {
    struct sc_expr *e = sc_expr_call(r->o->a, fn, type, &arg, arg != NULL);
    struct sc_window_spec *spec = SC_NEW(r->o->a, struct sc_window_spec);
    if (!e || !spec)
        return NULL;
    *spec = (struct sc_window_spec){.n_args = e->n_args, .ignore_nulls = fn == SC_F_FIRST || fn == SC_F_LAST};
    e->kind = SC_X_WINDOW;
    e->window = spec;
    e->mode = like ? like->mode : e->mode;
    e->at = like ? like->at : e->at;
    return e;
}

/* Adds the function e, with this frame, to the window c of r, and returns its column. */
static const struct sc_expr *over(struct rewrite *r, struct columns *c, const struct sc_expr *e,
                                  struct sc_frame_spec frame) {
    static const uint8_t ascending[2];
    const struct sc_window_spec *like = r->like->window;
    const bool is_across = c == &r->across;
    struct sc_expr *copy = e ? SC_NEW(r->o->a, struct sc_expr) : NULL;
    struct sc_window_spec *spec = SC_NEW(r->o->a, struct sc_window_spec);
    const struct sc_expr **args = e ? SC_NEW_N(r->o->a, const struct sc_expr *, e->n_args + like->n_order + 2) : NULL;
    if (!copy || !spec || !args || (is_across && !r->edge_row))
        return NULL;
    *spec = *e->window;
    spec->n_partition = !is_across;
    spec->n_order = is_across ? 2 : like->n_order;
    spec->order = is_across ? ascending : like->order;
    spec->frame = frame;
    *copy = *e;
    copy->window = spec;
    copy->args = args;
    for (copy->n_args = 0; copy->n_args < spec->n_args; copy->n_args++)
        args[copy->n_args] = e->args[copy->n_args];
    args[copy->n_args++] = r->d.range;
    for (uint32_t i = 0; i < (is_across ? 1 : like->n_order); i++)
        args[copy->n_args++] = is_across ? r->edge_row : r->like->args[like->n_args + i];
    return column_of(r, c, copy);
}

static const struct sc_expr *rank_in_range(struct rewrite *r, struct columns *c, enum sc_fn fn) {
    return cast(r, over(r, c, function(r, fn, sc_type_of(SC_T_INT), NULL, NULL), rows_so_far), SC_T_LONG);
}

static const struct sc_expr *count_in_range(struct rewrite *r, struct columns *c, struct sc_frame_spec frame) {
    return over(r, c, function(r, SC_F_COUNT, sc_type_of(SC_T_LONG), NULL, NULL), frame);
}

/* Aggregates a value of each range that the frame has. The value stands in the last row of its range, or for the ranges
 * after in the first, so that no other row of the same range sees it. */
static const struct sc_expr *carry(struct rewrite *r, enum sc_fn fn, const struct sc_expr *total,
                                   struct sc_frame_spec frame, const struct sc_expr *like) {
    const struct sc_expr *holder = begins_first(&frame) ? r->edge_rows : number(r, 1);
    const struct sc_expr *once =
        total ? choose(r, test(r, SC_F_EQ, r->edge_row, holder), total, sc_opt_null(r->o->a, total->type)) : NULL;
    return once ? over(r, &r->across, function(r, fn, total->type, once, like), frame) : NULL;
}

static const struct sc_expr *carry_count(struct rewrite *r, const struct sc_expr *total, struct sc_frame_spec frame) {
    return apply(r, SC_F_COALESCE, carry(r, SC_F_SUM, total, frame, NULL), number(r, 0));
}

/* Is it among the first or the last so many rows of its range? */
static const struct sc_expr *is_at_edge(struct rewrite *r, const struct sc_expr *row, const struct sc_expr *rows,
                                        int64_t margin) {
    return test(r, SC_F_OR, test(r, SC_F_LE, row, number(r, margin)),
                test(r, SC_F_GT, row, apply(r, SC_F_SUB, rows, number(r, margin))));
}

/* ---- functions ---- */

/* The first tiles have one more row. `row` counts from 0. */
static const struct sc_expr *tile(struct rewrite *r, const struct sc_expr *row, const struct sc_expr *rows,
                                  int64_t tiles) {
    const struct sc_expr *one = number(r, 1), *each = apply(r, SC_F_IDIV, rows, number(r, tiles));
    const struct sc_expr *n_larger = apply(r, SC_F_MOD, rows, number(r, tiles)),
                         *larger = apply(r, SC_F_ADD, each, one);
    const struct sc_expr *later =
        apply(r, SC_F_IDIV, apply(r, SC_F_SUB, row, n_larger), apply(r, SC_F_GREATEST, each, one));
    const struct sc_expr *is_early = test(r, SC_F_LT, row, apply(r, SC_F_MUL, n_larger, larger));
    return apply(r, SC_F_ADD, choose(r, is_early, apply(r, SC_F_IDIV, row, larger), later), one);
}

static const struct sc_expr *rank(struct rewrite *r, const struct sc_expr *e) {
    const bool is_dense = e->fn == SC_F_DENSE_RANK;
    const struct sc_expr *total = is_dense ? rank_in_range(r, &r->totals, SC_F_DENSE_RANK) : r->edge_rows;
    const enum sc_fn fn = e->fn == SC_F_NTILE ? SC_F_ROW_NUMBER : e->fn == SC_F_PERCENT_RANK ? SC_F_RANK : e->fn;
    const struct sc_expr *local =
        fn == SC_F_CUME_DIST ? count_in_range(r, &r->local, peers_so_far) : rank_in_range(r, &r->local, fn);
    const struct sc_expr *global = apply(r, SC_F_ADD, local, carry_count(r, total, rows_before));
    if (fn == e->fn && fn != SC_F_CUME_DIST)
        return cast(r, global, SC_T_INT);
    const struct sc_expr *rows = carry_count(r, r->edge_rows, all_rows), *one = number(r, 1);
    if (e->fn == SC_F_NTILE)
        return cast(r, tile(r, apply(r, SC_F_SUB, global, one), rows, e->args[0]->value->i), SC_T_INT);
    if (e->fn == SC_F_CUME_DIST)
        return ratio(r, global, rows);
    return ratio(r, apply(r, SC_F_SUB, global, one), apply(r, SC_F_SUB, rows, one));
}

/* The results of e for two runs of rows, either of which may be null, as that for both. */
static const struct sc_expr *combine(struct rewrite *r, const struct sc_expr *e, const struct sc_expr *earlier,
                                     const struct sc_expr *later) {
    if (e->fn == SC_F_MIN || e->fn == SC_F_MAX)
        return apply(r, e->fn == SC_F_MIN ? SC_F_LEAST : SC_F_GREATEST, earlier, later);
    if (e->fn == SC_F_FIRST || e->fn == SC_F_LAST)
        return e->fn == SC_F_FIRST ? apply(r, SC_F_COALESCE, earlier, later) : apply(r, SC_F_COALESCE, later, earlier);
    struct sc_expr *sum = earlier && later ? sc_expr_call2(r->o->a, SC_F_ADD, e->type, earlier, later) : NULL;
    if (!sum)
        return NULL;
    sc_expr_set_mode(sum, (enum sc_expr_mode)e->mode);
    sum->at = e->at;
    const struct sc_expr *args[] = {sum, earlier, later};
    return sc_expr_call(r->o->a, SC_F_COALESCE, e->type, args, SC_COUNTOF(args));
}

static const struct sc_expr *carried(struct rewrite *r, const struct sc_expr *e, struct sc_frame_spec frame) {
    if (!e)
        return NULL;
    const struct sc_frame_spec others = !begins_first(&frame) ? rows_after : ends_last(&frame) ? all_rows : rows_before;
    const struct sc_expr *total = over(r, &r->totals, e, all_rows);
    const struct sc_expr *rest =
        e->fn == SC_F_COUNT ? carry_count(r, total, others) : carry(r, e->fn, total, others, e);
    if (begins_first(&frame) && ends_last(&frame))
        return rest;
    const struct sc_expr *own = over(r, &r->local, e, frame);
    return begins_first(&frame) ? combine(r, e, rest, own) : combine(r, e, own, rest);
}

/* The function fn over the rows that count for the average e. */
static const struct sc_expr *part_of_average(struct rewrite *r, const struct sc_expr *e, enum sc_fn fn,
                                             enum sc_type_id type) {
    const struct sc_expr *value = cast(r, e->args[0], SC_T_DOUBLE);
    if (e->filter)
        value = choose(r, e->filter, value, sc_opt_null(r->o->a, e->type));
    return value ? carried(r, function(r, fn, sc_type_of(type), value, NULL), e->window->frame) : NULL;
}

static const struct sc_expr *sliding(struct rewrite *r, const struct sc_expr *e) {
    const struct sc_expr *own = over(r, &r->local, e, e->window->frame);
    if (!reach_of(e))
        return own;
    const struct sc_expr *row = rank_in_range(r, &r->local, SC_F_ROW_NUMBER);
    return choose(r, is_at_edge(r, row, count_in_range(r, &r->local, all_rows), reach_of(e)),
                  over(r, &r->across, e, e->window->frame), own);
}

static const struct sc_expr *aggregate_of_all(struct rewrite *r, const struct sc_expr *e) {
    struct sc_expr *call = SC_NEW(r->o->a, struct sc_expr);
    if (!call)
        return NULL;
    *call = *e;
    call->kind = SC_X_AGG;
    call->n_args = e->window->n_args;
    call->window = e->window->within;
    return column_of(r, &r->whole, call);
}

static const struct sc_expr *rewrite_function(struct rewrite *r, const struct sc_expr *e) {
    switch (method_of(e, r->d.range != NULL)) {
    case RANK:
        return rank(r, e);
    case WHOLE:
        return aggregate_of_all(r, e);
    case CARRIED:
        if (e->fn != SC_F_AVG)
            return carried(r, e, e->window->frame);
        return ratio(r, part_of_average(r, e, SC_F_SUM, SC_T_DOUBLE), part_of_average(r, e, SC_F_COUNT, SC_T_LONG));
    case SLIDING:
        return sliding(r, e);
    case AT_AN_END:
        return over(r, &r->across, e, all_rows);
    default:
        return over(r, &r->local, e, e->window->frame);
    }
}

/* ---- the plan ---- */

static const struct sc_logical *window(struct rewrite *r, const struct columns *c, const struct sc_logical *input) {
    return input && c->fns.n ? sc_opt_window(r->o, input, c->fns.v, c->attrs.v, (uint32_t)c->fns.n) : input;
}

/* Only the columns of `input` that the functions read. */
static struct sc_error *narrow(struct rewrite *r, const struct columns *c, const struct sc_logical **input) {
    struct sc_logical like = {.out = SC_NEW_N(r->o->a, struct sc_attr, (*input)->n_out)};
    struct sc_ids used = {0};
    SC_TRY_ALLOC(like.out);
    for (size_t i = 0; i < c->fns.n; i++)
        SC_TRY(sc_opt_refs(r->o, c->fns.v[i], &used, NULL));
    for (uint32_t i = 0; i < (*input)->n_out; i++)
        if (sc_ids_has(&used, (*input)->out[i].id))
            like.out[like.n_out++] = (*input)->out[i];
    SC_TRY_ALLOC(*input = sc_opt_shape(r->o, *input, &like));
    return NULL;
}

/* The frames of the rows within `reach` of a border lie within twice that. Returns the results of r->across, and last
 * each row's range and number. */
static struct sc_error *plan_edges(struct rewrite *r, const struct sc_logical **ret) {
    const struct sc_expr *is_edge = is_at_edge(r, r->edge_row, r->edge_rows, SC_MAX(2 * r->reach, 1));
    struct columns result = {0};
    SC_TRY_ALLOC(is_edge);
    SC_TRY_ALLOC(*ret = window(r, &r->totals, r->d.leaf));
    SC_TRY_ALLOC(*ret = sc_opt_filter(r->o, *ret, &is_edge, 1));
    SC_TRY(narrow(r, &r->across, ret));
    SC_TRY_ALLOC(*ret = window(r, &r->across, *ret));
    for (size_t i = 0; i < r->across.attrs.n + 2; i++) {
        const bool is_key = i >= r->across.attrs.n;
        const struct sc_expr *e = !is_key                  ? sc_opt_attr(r->o->a, &r->across.attrs.v[i])
                                  : i == r->across.attrs.n ? r->d.range
                                                           : r->edge_row;
        SC_TRY_ALLOC(e);
        const struct sc_attr column = {is_key ? r->o->next_id++ : e->col, is_key ? SC_STR("edge") : e->name, e->type,
                                       e->nullable};
        if (!sc_vec_push(r->o->a, &result.fns, e) || !sc_vec_push(r->o->a, &result.attrs, column))
            return sc_error_no_memory();
    }
    SC_TRY_ALLOC(*ret = sc_opt_project(r->o, *ret, result.fns.v, result.attrs.v, (uint32_t)result.fns.n));
    return NULL;
}

/* The rows in their order, with the columns of r->local and r->across. */
static struct sc_error *plan_ranges(struct rewrite *r, const struct sc_logical **ret) {
    const struct sc_expr *row = rank_in_range(r, &r->local, SC_F_ROW_NUMBER), *edge = number(r, r->reach + 1);
    const struct sc_logical *edges;
    if (r->reach)
        edge = choose(r, is_at_edge(r, row, count_in_range(r, &r->local, all_rows), r->reach), row, edge);
    SC_TRY_ALLOC(row ? edge : NULL);
    SC_TRY_ALLOC(*ret = window(r, &r->local, r->d.leaf));
    if (!r->across.fns.n)
        return NULL;
    SC_TRY(plan_edges(r, &edges));
    const struct sc_attr *keys = edges->out + edges->n_out - 2;
    const struct sc_expr *condition = test(r, SC_F_AND, test(r, SC_F_EQ, r->d.range, sc_opt_attr(r->o->a, &keys[0])),
                                           test(r, SC_F_EQ, edge, sc_opt_attr(r->o->a, &keys[1])));
    SC_TRY_ALLOC(condition);
    return sc_division_join(&r->d, SC_JOIN_INNER, edges, condition, ret);
}

static struct sc_error *plan_window(struct rewrite *r, const struct sc_logical *n, struct sc_frag *f) {
    const struct sc_logical *plan = r->d.leaf, *result;
    const struct sc_expr **values = SC_NEW_N(r->o->a, const struct sc_expr *, n->window.n);
    SC_TRY_ALLOC(values);
    if (r->d.range) {
        SC_TRY_ALLOC(r->edge_row = rank_in_range(r, &r->totals, SC_F_ROW_NUMBER));
        SC_TRY_ALLOC(r->edge_rows = count_in_range(r, &r->totals, all_rows));
    }
    for (uint32_t i = 0; i < n->window.n; i++)
        SC_TRY_ALLOC(values[i] = rewrite_function(r, n->window.fns[i]));
    if (r->d.range)
        SC_TRY(plan_ranges(r, &plan));
    if (r->whole.fns.n) {
        const struct sc_logical *all =
            sc_opt_aggregate(r->o, r->d.leaf, r->whole.fns.v, r->whole.attrs.v, (uint32_t)r->whole.fns.n, 0);
        SC_TRY(sc_division_join(&r->d, SC_JOIN_INNER, all, NULL, &plan));
    }
    const uint32_t first = n->n_out - n->window.n;
    SC_TRY(sc_opt_extend(r->o, n->children[0], values, n->out + first, n->window.n, &result));
    SC_TRY(sc_division_finish(&r->d, plan, f));
    return sc_physical_project(r->d.p, result->exprs.exprs, result->out, result->n_out, f);
}

static double threshold_of(const struct sc_planner *p) {
    const bool is_wide = sc_physical_slots(p) >= SLOTS_MIN;
    return is_wide ? sc_division_threshold(p) : LARGE_INPUT_TASKS * (double)p->settings.sizing.max_bytes;
}

/* Constants order nothing. */
static struct sc_error *find_keys(struct sc_arena *a, const struct sc_expr *fn, struct sc_sort_key **ret,
                                  uint32_t *ret_n) {
    const struct sc_window_spec *w = fn->window;
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_sort_key, w->n_order));
    *ret_n = 0;
    for (uint32_t i = 0; i < w->n_order; i++)
        if (fn->args[w->n_args + i]->kind != SC_X_LITERAL)
            (*ret)[(*ret_n)++] = (struct sc_sort_key){fn->args[w->n_args + i], w->order[i] & 1, w->order[i] & 2};
    return NULL;
}

struct sc_error *sc_division_window(struct sc_planner *p, const struct sc_logical *n, struct sc_frag *f,
                                    bool *ret_is_done) {
    struct rewrite r = {.o = &p->o, .like = n->window.fns[0]};
    struct sc_sort_key *keys;
    uint32_t n_keys;
    *ret_is_done = false;
    if (n->window.most || !sc_division_is_due(p, f, threshold_of(p)))
        return NULL;
    SC_TRY(find_keys(p->o.a, r.like, &keys, &n_keys));
    bool has_ranges = n_keys > 0;
    for (uint32_t i = 0; i < n->window.n; i++) {
        const struct sc_expr *e = n->window.fns[i];
        const enum method method = method_of(e, false);
        if (method == NONE || (!n_keys && depends_on_peers(e, method)))
            return NULL;
        has_ranges |= method != WHOLE;
        r.reach = SC_MAX(r.reach, method == SLIDING ? reach_of(e) : 0);
    }
    SC_TRY(sc_division_begin(p, n->children[0], f, &r.d));
    if (has_ranges)
        SC_TRY(sc_division_by_ranges(&r.d, keys, sc_division_usable_keys(keys, n_keys)));
    *ret_is_done = true;
    return plan_window(&r, n, f);
}
