/* window() and session_window(): rows are grouped by the spans of time in which they lie. The call stands for a column of that name, which
 * is put under the block's groups: a row comes once for each window that it lies in, and has the whole session that it belongs to. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

#define OVERLAPS_MAX 100000 /* windows that one row may lie in */

static const struct sc_type *of(enum sc_type_id id) { return sc_type_of(id); }

bool sc_an_names_time_window(struct sc_str name) { return sc_str_ieqc(name, "session_window") || sc_str_ieqc(name, "window"); }

static bool is_time_window(const struct sc_ast_expr *x, bool *session) {
    if (x->kind != SC_A_CALL || x->name.n != 1) return false;
    *session = sc_str_ieqc(x->name.parts[0], "session_window");
    return sc_an_names_time_window(x->name.parts[0]);
}

/* ---- arguments -------------------------------------------------------------------------------------------------------------- */

static struct sc_error *struct_type(struct sc_an *an, const struct sc_type *time, const struct sc_type **ret) {
    struct sc_field *f = SC_NEW_N(an->a, struct sc_field, 2);
    struct sc_type *t = SC_NEW(an->a, struct sc_type);
    if (!f || !t) return sc_error_no_memory();
    f[0] = (struct sc_field){SC_STR("start"), time, true};
    f[1] = (struct sc_field){SC_STR("end"), time, true};
    *t = (struct sc_type){.id = SC_T_STRUCT, .n_fields = 2, .fields = f};
    *ret = t;
    return NULL;
}

static bool is_window(const struct sc_type *t) {
    return t->id == SC_T_STRUCT && t->n_fields == 2 && (t->fields[1].type->id == SC_T_TIMESTAMP || t->fields[1].type->id == SC_T_TIMESTAMP_NTZ);
}

/* The last microsecond of a window stands for its rows. */
struct sc_error *sc_an_window_time(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    struct sc_typed end = c->args[0], one = {.at = c->ast->at}, r;
    if (!is_window(end.e->type))
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(0)}, {"requiredType", "\"STRUCT<start: TIMESTAMP, end: TIMESTAMP>\""},
                                  {"inputSql", sc_an_sql(an, end.label)}, {"inputType", sc_an_type(an, end.e->type)}), c->ast->at);
    SC_TRY_ALLOC(end.e = sc_expr_field(an->a, end.e, 1));
    SC_TRY_ALLOC(one.e = sc_expr_literal(an->a, of(SC_T_INTERVAL_DT), (struct sc_value){.i = 1}));
    SC_TRY(sc_an_apply(c, SC_F_SUB, (struct sc_typed[]){end, one}, 2, &r));
    c->e = r.e;
    return NULL;
}

/* The first argument as a timestamp of either kind. */
static struct sc_error *time_of(struct sc_call *c) {
    if (is_window(c->args[0].e->type)) {
        SC_TRY(sc_an_window_time(c));
        c->args[0].e = c->e;
    }
    return c->args[0].e->type->id == SC_T_TIMESTAMP_NTZ ? NULL : sc_an_want(c, 0, SC_WANT_TYPE, of(SC_T_TIMESTAMP));
}

static struct sc_error *not_constant(struct sc_call *c, uint32_t i, const char *name) {
    return sc_error_at(SC_ERR(NON_FOLDABLE_ARGUMENT, {"funcName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(c->ast->name.parts[0]))}, {"paramName", SC_F("`%s`", name)},
                              {"paramType", "\"INTERVAL\""}), c->args[i].at);
}

/* '5 minutes', an interval, or a number of microseconds; months have no fixed length. */
static struct sc_error *duration(struct sc_call *c, uint32_t i, const char *name, int64_t *ret) {
    struct sc_typed *x = &c->args[i];
    if (!sc_an_is_constant(x->e)) return not_constant(c, i, name);
    if (sc_type_is_string(x->e->type)) SC_TRY(sc_an_explicit_cast(c->f, x, of(SC_T_INTERVAL), SC_ANSI, x->label));
    const struct sc_type *t = x->e->type;
    if (t->id != SC_T_INTERVAL && t->id != SC_T_INTERVAL_DT && !sc_type_is_integral(t)) return not_constant(c, i, name);
    SC_TRY(sc_an_fold(c->f->an, x->e, &x->e));
    const struct sc_value *v = x->e->value;
    if (v->null) return not_constant(c, i, name);
    *ret = v->i;
    if (t->id != SC_T_INTERVAL) return NULL;
    int64_t days_us;
    if (v->interval.months) return sc_error_at(SC_ERR(INTERVAL_MONTHS, {"interval", sc_an_sql(c->f->an, x->label)}), x->at);
    if (__builtin_mul_overflow((int64_t)v->interval.days, INT64_C(86400000000), &days_us) || __builtin_add_overflow(days_us, v->interval.micros, ret))
        return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", name}, {"reason", "it is too long"}), x->at);
    return NULL;
}

static struct sc_error *arguments(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t most, struct sc_call *c) {
    struct sc_str name = x->name.parts[0];
    *c = (struct sc_call){.f = f, .ast = x, .mode = f->an->types.ansi ? SC_ANSI : SC_LEGACY, .n = x->n_args, .args = SC_NEW_N(f->an->a, struct sc_typed, x->n_args)};
    SC_TRY_ALLOC(c->args);
    if (x->n_args < 2 || x->n_args > most)
        return sc_error_at(SC_ERR(WRONG_NUM_ARGS, {"functionName", sc_an_quote(f->an, &name, 1)}, {"expectedNum", most == 2 ? "2" : "[2, 3, 4]"},
                                  {"actualNum", SC_F("%u", x->n_args)}), x->at);
    for (uint32_t i = 0; i < x->n_args; i++) {
        SC_TRY(sc_an_expr(f, x->args[i], &c->args[i]));
        SC_TRY(sc_an_no_aggregates(f->an, &c->args[i], SC_CL_GROUP));
    }
    c->label = sc_label_text(f->an->a, name);
    SC_TRY_ALLOC(c->label);
    return time_of(c);
}

/* ---- window(time, length [, slide [, start]]) --------------------------------------------------------------------------------- */

static struct sc_error *out_of_range(struct sc_call *c, uint32_t i, const char *name, const char *range, int64_t v) {
    return sc_error_at(SC_ERR(VALUE_OUT_OF_RANGE, {"sqlExpr", sc_an_sql(c->f->an, c->label)}, {"exprName", SC_F("`%s`", name)}, {"valueRange", range},
                              {"currentValue", SC_F("%" PRId64 "L", v)}), c->args[SC_MIN(i, c->n - 1)].at);
}

/* The array of the windows that a row's time lies in. */
static struct sc_error *windows_of(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_expr **ret) {
    static const char *const names[] = {"time", "windowDuration", "slideDuration", "startTime"};
    struct sc_an *an = f->an;
    struct sc_call c;
    int64_t v[4] = {0};
    const struct sc_expr *args[4];
    const struct sc_type *row;
    SC_TRY(arguments(f, x, 4, &c));
    for (uint32_t i = 1; i < c.n; i++) SC_TRY(duration(&c, i, names[i], &v[i]));
    if (c.n < 3) v[2] = v[1];
    for (uint32_t i = 1; i < 3; i++)
        if (v[i] <= 0) return out_of_range(&c, i, names[i], "(0, 9223372036854775807]", v[i]);
    if (v[2] > v[1])
        return sc_error_at(SC_ERR(SLIDE_TOO_LONG, {"sqlExpr", sc_an_sql(an, c.label)}, {"leftExprName", "`slide_duration`"}, {"leftExprValue", SC_F("%" PRId64 "L", v[2])},
                                  {"constraint", "<="}, {"rightExprName", "`window_duration`"}, {"rightExprValue", SC_F("%" PRId64 "L", v[1])}), x->at);
    if (v[3] >= v[2] || v[3] <= -v[2]) return out_of_range(&c, 3, names[3], "less than slideDuration", v[3]);
    if (v[1] / v[2] > OVERLAPS_MAX) return sc_an_unsupported("more than 100,000 windows for each row", x->at);
    args[0] = c.args[0].e;
    for (uint32_t i = 1; i < 4; i++) SC_TRY_ALLOC(args[i] = sc_expr_literal(an->a, of(SC_T_LONG), (struct sc_value){.i = v[i]}));
    SC_TRY(struct_type(an, args[0]->type, &row));
    const struct sc_type *list = sc_co_array(&an->types, row, false);
    SC_TRY_ALLOC(list);
    SC_TRY_ALLOC(*ret = sc_expr_call(an->a, SC_F_TIME_WINDOWS, list, args, 4));
    return NULL;
}

/* ---- session_window(time, gap) ------------------------------------------------------------------------------------------------ */

/* When a row's own session ends: the gap may be another one in each row. */
static struct sc_error *session_of(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_expr **ret_start, const struct sc_expr **ret_end) {
    struct sc_call c;
    struct sc_typed end;
    SC_TRY(arguments(f, x, 2, &c));
    if (sc_an_is_constant(c.args[1].e)) {
        int64_t gap;
        SC_TRY(duration(&c, 1, "gapDuration", &gap));
        if (gap <= 0) return out_of_range(&c, 1, "gapDuration", "(0, 9223372036854775807]", gap);
        SC_TRY_ALLOC(c.args[1].e = sc_expr_literal(f->an->a, of(SC_T_INTERVAL_DT), (struct sc_value){.i = gap}));
    } else if (sc_type_is_string(c.args[1].e->type)) {
        SC_TRY(sc_an_explicit_cast(f, &c.args[1], of(SC_T_INTERVAL), SC_ANSI, c.args[1].label));
    }
    SC_TRY(sc_an_apply(&c, SC_F_ADD, c.args, 2, &end));
    *ret_start = c.args[0].e;
    *ret_end = end.e;
    return NULL;
}

/* fn(arg) OVER (PARTITION BY keys [ORDER BY time ROWS from the first to `last`]) */
static const struct sc_expr *over(struct sc_an *an, enum sc_fn fn, const struct sc_type *t, const struct sc_expr *arg, const struct sc_expr *const *keys, uint32_t n,
                                  const struct sc_expr *time, int64_t last) {
    struct sc_frame_spec frame = {.rows = time != NULL, .start = SC_BOUND_UNBOUNDED_PRECEDING,
                                  .end = !time ? SC_BOUND_UNBOUNDED_FOLLOWING : last ? SC_BOUND_PRECEDING : SC_BOUND_CURRENT_ROW, .end_rows = last};
    return sc_an_window_of(an, sc_expr_call(an->a, fn, t, &arg, 1), keys, n, time, frame);
}

/* Rows of equal keys whose sessions meet have one: a session begins where all those before it have ended. */
static struct sc_error *merge(struct sc_an *an, const struct sc_expr **keys, uint32_t n, const struct sc_expr **start, const struct sc_expr **end, const struct sc_logical **plan) {
    const struct sc_type *t = (*start)->type;
    struct sc_typed x, y;
    const struct sc_expr *args[3];
    SC_TRY_ALLOC(args[0] = over(an, SC_F_MAX, t, *end, keys, n, *start, -1));
    SC_TRY_ALLOC(args[0] = sc_expr_call2(an->a, SC_F_LE, of(SC_T_BOOLEAN), *start, args[0]));
    SC_TRY_ALLOC(args[1] = sc_expr_literal(an->a, of(SC_T_LONG), (struct sc_value){.i = 0}));
    SC_TRY_ALLOC(args[2] = sc_expr_literal(an->a, of(SC_T_LONG), (struct sc_value){.i = 1}));
    SC_TRY_ALLOC(x.e = sc_expr_case(an->a, of(SC_T_LONG), args, 3));
    SC_TRY(sc_an_windows(an, *plan, (struct sc_typed *[]){&x}, 1, plan));
    SC_TRY_ALLOC(x.e = over(an, SC_F_SUM, of(SC_T_LONG), x.e, keys, n, *start, 0));
    SC_TRY(sc_an_windows(an, *plan, (struct sc_typed *[]){&x}, 1, plan));
    keys[n] = x.e; /* the session's number */
    SC_TRY_ALLOC(x.e = over(an, SC_F_MIN, t, *start, keys, n + 1, NULL, 0));
    SC_TRY_ALLOC(y.e = over(an, SC_F_MAX, t, *end, keys, n + 1, NULL, 0));
    SC_TRY(sc_an_windows(an, *plan, (struct sc_typed *[]){&x, &y}, 2, plan));
    *start = x.e;
    *end = y.e;
    return NULL;
}

/* The plan's columns, and behind them the session. */
static struct sc_error *add_session(struct sc_an *an, uint32_t n, const struct sc_attr *session, const struct sc_expr *start, const struct sc_expr *end,
                                    const struct sc_logical **plan) {
    const struct sc_expr *e = sc_expr_call2(an->a, SC_F_NAMED_STRUCT, session->type, start, end);
    SC_TRY_ALLOC(e);
    return sc_an_add_column(an, n, session, e, plan);
}

/* Every set must have the session among its groups: rows without one have nothing to be merged by. */
static struct sc_error *check_sets(const struct sc_sets *sets, uint32_t group, struct sc_error_place at) {
    for (uint32_t i = 0; i < sets->n; i++)
        if (!(sets->v[i] >> group & 1)) return sc_an_unsupported("a session_window that is missing from some grouping sets", at);
    return NULL;
}

struct sc_error *sc_an_sessions(struct sc_an *an, const struct sc_time_window *w, const struct sc_typed *groups, uint32_t n_groups, const struct sc_sets *sets,
                                const struct sc_logical **plan) {
    if (!w->start) return NULL;
    uint32_t n_below = (*plan)->n_out, n = 0;
    const struct sc_expr **keys = SC_NEW_N(an->a, const struct sc_expr *, (size_t)n_groups + 1), *start = w->start, *end = w->end;
    SC_TRY_ALLOC(keys);
    for (uint32_t i = 0; i < n_groups; i++) {
        bool session = groups[i].e->kind == SC_X_COLUMN && groups[i].e->col == w->column.id;
        if (!session) keys[n++] = groups[i].e;
        else SC_TRY(check_sets(sets, i, groups[i].at));
    }
    const struct sc_expr *lasts = sc_expr_call2(an->a, SC_F_GT, of(SC_T_BOOLEAN), end, start); /* not where the time is null, either */
    SC_TRY_ALLOC(lasts);
    SC_TRY(sc_an_filter(an, *plan, lasts, plan));
    if (n < n_groups && !sets->n) SC_TRY(merge(an, keys, n, &start, &end, plan));
    return add_session(an, n_below, &w->column, start, end, plan);
}

struct sc_error *sc_an_sessions_of_sets(struct sc_grouping *g, const struct sc_logical **plan) {
    struct sc_an *an = g->an;
    uint32_t n = 0, at = 0;
    while (at < g->n_sets_groups && g->out.v[at].id != g->time->column.id) at++;
    if (!g->time->start || at == g->n_sets_groups) return NULL;
    const struct sc_expr **keys = SC_NEW_N(an->a, const struct sc_expr *, (size_t)g->n_groups + 1), *start, *end;
    SC_TRY_ALLOC(keys);
    for (uint32_t i = 0; i < g->n_groups; i++) /* the set's number, too */
        if (i != at) keys[n++] = g->exprs.v[i];
    SC_TRY_ALLOC(start = sc_expr_field(an->a, g->exprs.v[at], 0));
    SC_TRY_ALLOC(end = sc_expr_field(an->a, g->exprs.v[at], 1));
    const struct sc_attr session = sc_an_attr(an, g->time->column.name, g->time->column.type, true);
    uint32_t n_below = (*plan)->n_out;
    SC_TRY(merge(an, keys, n, &start, &end, plan));
    SC_TRY(add_session(an, n_below, &session, start, end, plan));
    SC_TRY_ALLOC(g->exprs.v[at] = sc_an_column(an, &session));
    return NULL;
}

/* ---- in a block ---------------------------------------------------------------------------------------------------------------- */

struct search {
    struct sc_frame *f;
    const struct sc_ast_expr *found, *shared; /* shared: the x of CASE x WHEN …, seen once */
    const struct sc_expr *list, *end;
    bool session;
};

bool sc_an_has_time_window(const struct sc_ast_expr *x) {
    bool session;
    if (!x || (x->kind == SC_A_CASE && sc_an_case_operand(x))) return false;
    for (uint32_t i = 0; i < x->n_args; i++)
        if (sc_an_has_time_window(x->args[i])) return true;
    return is_time_window(x, &session) && !session;
}

static struct sc_error *search(struct search *s, const struct sc_ast_expr *x);

static struct sc_error *search_keys(struct search *s, const struct sc_ast_sort *keys, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) SC_TRY(search(s, keys[i].expr));
    return NULL;
}

static struct sc_error *search_over(struct search *s, const struct sc_ast_window *w) {
    for (uint32_t i = 0; i < w->n_partition; i++) SC_TRY(search(s, w->partition[i]));
    return search_keys(s, w->order, w->n_order);
}

static struct sc_error *search(struct search *s, const struct sc_ast_expr *x) {
    bool session;
    if (!x || x == s->shared) return NULL;
    if (!is_time_window(x, &session)) {
        const struct sc_ast_expr *operand = x->kind == SC_A_CASE ? sc_an_case_operand(x) : NULL, *before = s->shared;
        SC_TRY(search(s, operand));
        if (operand) s->shared = operand;
        for (uint32_t i = 0; i < x->n_args; i++) SC_TRY(search(s, x->args[i]));
        s->shared = before;
        return x->more && x->more->over ? search_over(s, x->more->over) : NULL;
    }
    const struct sc_expr *list, *end = NULL;
    SC_TRY(session ? session_of(s->f, x, &list, &end) : windows_of(s->f, x, &list));
    if (s->found && (s->session != session || !sc_expr_eq(s->list, list) || (end && !sc_expr_eq(s->end, end))))
        return sc_error_at(SC_ERR(TIME_WINDOWS, {NULL, NULL}), x->at);
    s->found = x;
    s->list = list;
    s->end = end;
    s->session = session;
    return NULL;
}

static struct sc_error *search_groups(struct search *s, const struct sc_ast_group *g, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(search(s, g[i].expr));
        SC_TRY(search_groups(s, g[i].parts, g[i].n_parts));
    }
    return NULL;
}

struct sc_error *sc_an_time_windows(struct sc_frame *f, const struct sc_ast_select *b, const struct sc_ast_query *q, struct sc_source *from,
                                    const struct sc_logical **plan, struct sc_time_window *ret) {
    struct sc_an *an = f->an;
    struct search s = {.f = f};
    for (uint32_t i = 0; i < b->n_items; i++) SC_TRY(search(&s, b->items[i]));
    SC_TRY(search_groups(&s, b->groups, b->n_groups));
    for (uint32_t i = 0; i < b->n_windows; i++) SC_TRY(search_over(&s, b->windows[i]));
    if (sc_an_has_time_window(b->where)) SC_TRY(search(&s, b->where));
    if (q && !b->has_group) SC_TRY(search_keys(&s, q->order, q->n_order));
    if (b->repartition) SC_TRY(search_keys(&s, b->repartition->keys, b->repartition->n_keys));
    *ret = (struct sc_time_window){0};
    if (!s.found) return NULL;
    const struct sc_type *t;
    SC_TRY(struct_type(an, s.session ? s.list->type : s.list->type->fields[0].type->fields[0].type, &t));
    ret->column = sc_an_attr(an, s.session ? SC_STR("session_window") : SC_STR("window"), t, false);
    if (s.session) {
        ret->start = s.list;
        ret->end = s.end;
    } else {
        struct sc_generated g = {.list = s.list, .own = {sc_an_attr(an, SC_STR("pos"), of(SC_T_INT), false), ret->column}, .n_own = 2};
        SC_TRY(sc_an_generate(an, *plan, &g, plan));
    }
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, (size_t)from->n + 1);
    SC_TRY_ALLOC(cols);
    if (from->n) memcpy(cols, from->cols, from->n * sizeof *cols);
    cols[from->n] = (struct sc_column){.attr = ret->column, .same = ret->column.id, .time_window = true};
    from->cols = cols;
    from->n++;
    return NULL;
}

struct sc_error *sc_an_time_window_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *found) {
    bool session;
    *found = is_time_window(x, &session);
    if (!*found) return NULL;
    SC_TRY(sc_an_check_clauses(f->an, x, 0));
    const struct sc_column *c = f->from && f->from->n ? &f->from->cols[f->from->n - 1] : NULL;
    if (!c || !c->time_window) return sc_an_unsupported("a time window in this clause (select it as a column first)", x->at);
    *ret = (struct sc_typed){.e = sc_an_column(f->an, &c->attr), .label = sc_label_text(f->an->a, c->attr.name), .at = x->at};
    return ret->e && ret->label ? NULL : sc_error_no_memory();
}
