/* Window functions: OVER, its windows and frames.
 *
 * A call with OVER is resolved like any other, then `sc_an_over` makes an SC_X_WINDOW of it; when the select list is complete,
 * `sc_an_windows` takes these out of its expressions into Window nodes below. */
#include "expression.h"
#include "roles/common/expr/expr_index.h"
#include "roles/driver/compiler/analyzer/types/types.h"

#include "roles/common/expr/function.h"

static const struct sc_type *of(enum sc_type_id id) { return sc_type_of(id); }

/* ---- which window ------------------------------------------------------------------------------------------------------- */

/* The definition that OVER means: its own, or a named one, which may name another. */
static struct sc_error *definition(struct sc_frame *f, const struct sc_ast_window *w, const struct sc_ast_window **ret) {
    for (uint32_t hops = 0; w->base.n; hops++) {
        const struct sc_ast_window *next = NULL;
        for (uint32_t i = 0; f->select && i < f->select->n_windows && !next; i++) /* Spark accepts no other spelling */
            if (sc_str_eq(f->select->windows[i]->name, w->base)) next = f->select->windows[i];
        for (uint32_t i = 0; f->select && i < f->select->n_windows && !next; i++)
            if (sc_an_name_eq(f->an, f->select->windows[i]->name, w->base)) next = f->select->windows[i];
        if (!next && hops) return sc_error_at(SC_ERR(WINDOW_REFERENCE, {"windowName", sc_an_quote(f->an, &w->base, 1)}), w->at);
        if (!next || hops > f->select->n_windows)
            return sc_error_at(SC_ERR(MISSING_WINDOW, {"windowName", SC_F(SC_STR_FMT, SC_STR_ARG(w->base))}, {"docroot", "https://spark.apache.org/docs/latest"}),
                               (struct sc_error_place){0});
        w = next;
    }
    *ret = w;
    return NULL;
}

/* ---- frames -------------------------------------------------------------------------------------------------------------- */

struct over {
    struct sc_call *c;
    const struct sc_ast_window *w;
    struct sc_window_spec *win;
    struct sc_typed *partition, *order;
    struct sc_typed offset[2];       /* as written, constant */
    const struct sc_expr *bounds[2]; /* RANGE: the ORDER BY value that the offset leads to */
    const struct sc_label *frame, *spec;
};

static const struct sc_label *bound_label(struct sc_an *an, uint8_t kind, const struct sc_label *offset) {
    switch (kind) {
    case SC_BOUND_UNBOUNDED_PRECEDING: return sc_label_text(an->a, SC_STR("UNBOUNDED PRECEDING"));
    case SC_BOUND_UNBOUNDED_FOLLOWING: return sc_label_text(an->a, SC_STR("UNBOUNDED FOLLOWING"));
    case SC_BOUND_CURRENT_ROW: return sc_label_text(an->a, SC_STR("CURRENT ROW"));
    default: return sc_label_of(an->a, kind == SC_BOUND_PRECEDING ? "@ PRECEDING" : "@ FOLLOWING", offset);
    }
}

/* An offset that is cast to the order's type shows its sign. */
static const struct sc_label *side_label(struct over *o, uint32_t i, uint8_t kind) {
    struct sc_an *an = o->c->f->an;
    const struct sc_typed *x = &o->offset[i];
    bool cast = !o->win->frame.rows && o->win->n_order && x->e && sc_type_is_numeric(o->order[0].e->type) && !sc_type_eq(x->e->type, o->order[0].e->type);
    return kind == SC_BOUND_PRECEDING && cast ? sc_label_of(an->a, "(- @) FOLLOWING", x->label) : bound_label(an, kind, x->label);
}

static const struct sc_label *frame_label(struct over *o) {
    struct sc_an *an = o->c->f->an;
    const struct sc_frame_spec *s = &o->win->frame;
    return sc_label_of(an->a, s->rows ? "ROWS BETWEEN @ AND @" : "RANGE BETWEEN @ AND @", side_label(o, 0, s->start), side_label(o, 1, s->end));
}

static const struct sc_label *spec_label(struct over *o) {
    struct sc_an *an = o->c->f->an;
    uint32_t n_partition = o->win->n_partition, n_order = o->win->n_order, n = 0;
    struct sc_label_part *parts = SC_NEW_N(an->a, struct sc_label_part, 2 * (size_t)n_partition + 3 * (size_t)n_order + 4);
    if (!parts) return NULL;
    parts[n++].text = SC_STR("(");
    for (uint32_t i = 0; i < n_partition; i++) {
        parts[n++].text = i ? SC_STR(", ") : SC_STR("PARTITION BY ");
        if (!(parts[n++].sub = o->partition[i].label)) return NULL;
    }
    for (uint32_t i = 0; i < n_order; i++) {
        static const char *const ways[] = {" ASC NULLS FIRST", " DESC NULLS FIRST", " ASC NULLS LAST", " DESC NULLS LAST"};
        parts[n++].text = i ? SC_STR(", ") : n_partition ? SC_STR(" ORDER BY ") : SC_STR("ORDER BY ");
        if (!(parts[n++].sub = o->order[i].label)) return NULL;
        parts[n++].text = sc_str_c(ways[o->win->order[i] & 3]);
    }
    parts[n++].text = n_partition + n_order ? SC_STR(" ") : SC_STR("");
    if (!(parts[n++].sub = o->frame)) return NULL;
    parts[n++].text = SC_STR(")");
    return sc_label_join(an->a, parts, n);
}

/* Has the offset of a bound the type that the frame takes? */
static struct sc_error *check_offset(struct over *o, uint32_t i) {
    struct sc_an *an = o->c->f->an;
    const struct sc_typed *x = &o->offset[i];
    const char *location = i ? "upper" : "lower", *sql = sc_an_sql(an, o->frame);
    if (!sc_an_is_constant(x->e))
        return sc_error_at(SC_ERR(FRAME_NOT_CONSTANT, {"sqlExpr", sql}, {"location", location}, {"expression", sc_an_sql(an, x->label)}), o->w->at);
    const struct sc_type *t = x->e->type;
    if (o->win->frame.rows ? t->id == SC_T_INT : sc_type_is_numeric(t) || sc_co_is_interval(t)) return NULL;
    const char *expected = o->win->frame.rows ? "\"INT\"" : "(\"NUMERIC\" or \"INTERVAL DAY TO SECOND\" or \"INTERVAL YEAR TO MONTH\" or \"INTERVAL\")";
    return sc_error_at(SC_ERR(FRAME_TYPE, {"sqlExpr", sql}, {"location", location}, {"exprType", sc_an_type(an, t)}, {"expectedType", expected}), o->w->at);
}

/* The offset with its sign: negative before the current row. */
static struct sc_error *signed_offset(struct over *o, uint32_t i, bool turn, struct sc_typed *ret) {
    bool preceding = (i ? o->win->frame.end : o->win->frame.start) == SC_BOUND_PRECEDING;
    *ret = o->offset[i];
    return preceding != turn ? sc_an_apply(o->c, SC_F_NEG, &o->offset[i], 1, ret) : NULL;
}

static struct sc_error *check_sides(struct over *o) {
    struct sc_an *an = o->c->f->an;
    const struct sc_frame_spec *s = &o->win->frame;
    const char *sql = sc_an_sql(an, o->frame);
    if (s->start == SC_BOUND_UNBOUNDED_FOLLOWING || s->end == SC_BOUND_UNBOUNDED_PRECEDING)
        return sc_error_at(SC_ERR(FRAME_BOUND, {"sqlExpr", sql}, {"lower", sc_an_sql(an, bound_label(an, s->start, o->offset[0].label))},
                                  {"upper", sc_an_sql(an, bound_label(an, s->end, o->offset[1].label))}), o->w->at);
    if (!sc_bound_has_offset(s->start) || !sc_bound_has_offset(s->end)) return NULL;
    if (!sc_type_eq(o->offset[0].e->type, o->offset[1].e->type))
        return sc_error_at(SC_ERR(FRAME_DIFF_TYPES, {"sqlExpr", sql}, {"lower", sc_an_sql(an, o->offset[0].label)}, {"upper", sc_an_sql(an, o->offset[1].label)},
                                  {"lowerType", sc_an_type(an, o->offset[0].e->type)}, {"upperType", sc_an_type(an, o->offset[1].e->type)}), o->w->at);
    struct sc_typed side[2], less;
    for (uint32_t i = 0; i < 2; i++) SC_TRY(signed_offset(o, i, false, &side[i]));
    if (side[0].e->type->id == SC_T_INTERVAL) return NULL; /* months and days have no order */
    SC_TRY(sc_an_apply(o->c, SC_F_LE, side, 2, &less));
    SC_TRY(sc_an_fold(an, less.e, &less.e));
    if (less.e->value->null || less.e->value->i) return NULL;
    return sc_error_at(SC_ERR(FRAME_ORDER, {"sqlExpr", sql}, {"comparison", "less than or equal"}), o->w->at);
}

/* May an ORDER BY value of type t be moved by an offset of type o? */
static bool moves(const struct sc_type *t, const struct sc_type *o) {
    if (t->id == SC_T_DATE) return o->id == SC_T_INT || o->id == SC_T_INTERVAL_YM || (o->id == SC_T_INTERVAL_DT && o->from == o->to && o->from == sc_type_of(SC_T_INTERVAL_DT)->from);
    if (t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ) return sc_co_is_interval(o);
    return sc_type_eq(t, o);
}

static struct sc_error *value_bounds(struct over *o) {
    struct sc_an *an = o->c->f->an;
    const struct sc_frame_spec *s = &o->win->frame;
    bool whole = s->start == SC_BOUND_UNBOUNDED_PRECEDING && s->end == SC_BOUND_UNBOUNDED_FOLLOWING, valued = sc_bound_has_offset(s->start) || sc_bound_has_offset(s->end);
    const char *sql = sc_an_sql(an, o->spec);
    if (s->rows || whole) return NULL;
    if (!o->win->n_order) return sc_error_at(SC_ERR(RANGE_FRAME_WITHOUT_ORDER, {"sqlExpr", sql}), o->w->at);
    if (!valued) return NULL;
    if (o->win->n_order > 1) return sc_error_at(SC_ERR(RANGE_FRAME_MULTI_ORDER, {"sqlExpr", sql}, {"orderSpec", sc_an_sql(an, o->order[0].label)}), o->w->at);
    const struct sc_type *t = o->order[0].e->type;
    bool desc = o->win->order[0] & 1;
    for (uint32_t i = 0; i < 2; i++) {
        if (!sc_bound_has_offset(i ? s->end : s->start)) continue;
        struct sc_typed by;
        bool as_is = t->id == SC_T_DATE || t->id == SC_T_TIMESTAMP || t->id == SC_T_TIMESTAMP_NTZ || sc_co_is_interval(o->offset[i].e->type);
        if (!as_is && sc_type_is_numeric(t)) SC_TRY(sc_an_cast(o->c->f, &o->offset[i], t));
        if (sc_type_is_string(t) || t->id == SC_T_BOOLEAN) /* Spark casts the offset to it, then finds that it is none */
            return sc_error_at(SC_ERR(FRAME_TYPE, {"sqlExpr", sc_an_sql(an, o->frame)}, {"location", i ? "upper" : "lower"}, {"exprType", sc_an_type(an, t)},
                                      {"expectedType", "(\"NUMERIC\" or \"INTERVAL DAY TO SECOND\" or \"INTERVAL YEAR TO MONTH\" or \"INTERVAL\")"}), o->w->at);
        if (!moves(t, o->offset[i].e->type) || !(sc_type_is_numeric(t) || as_is))
            return sc_error_at(SC_ERR(RANGE_FRAME_TYPE, {"sqlExpr", sql}, {"orderSpecType", sc_an_type(an, t)}, {"valueBoundaryType", sc_an_type(an, o->offset[i].e->type)}), o->w->at);
        SC_TRY(signed_offset(o, i, desc, &by));
        if (t->id == SC_T_DECIMAL || (sc_type_is_integral(t) && !an->types.ansi)) { /* null means beyond all values of the type */
            struct sc_expr *bound = sc_expr_call2(an->a, SC_F_ADD, t, o->order[0].e, by.e);
            SC_TRY_ALLOC(o->bounds[i] = bound);
            sc_expr_set_mode(bound, SC_TRY);
            continue;
        }
        SC_TRY(sc_an_apply(o->c, SC_F_ADD, (struct sc_typed[]){o->order[0], by}, 2, &by));
        if (by.e->type->id != t->id) SC_TRY(sc_an_explicit_cast(o->c->f, &by, t, SC_ANSI, by.label));
        o->bounds[i] = by.e;
    }
    return NULL;
}

static struct sc_error *written_frame(struct over *o) {
    struct sc_frame_spec *s = &o->win->frame;
    const struct sc_ast_bound *bounds[] = {&o->w->start, &o->w->end};
    *s = (struct sc_frame_spec){.rows = o->w->frame == SC_FRAME_ROWS, .start = o->w->start.kind, .end = o->w->end.kind};
    for (uint32_t i = 0; i < 2; i++)
        if (bounds[i]->offset) SC_TRY(sc_an_expr(o->c->f, bounds[i]->offset, &o->offset[i]));
    SC_TRY_ALLOC(o->frame = frame_label(o));
    const struct sc_type *t = !s->rows && o->win->n_order == 1 ? o->order[0].e->type : NULL;
    for (uint32_t i = 0; i < 2; i++) {
        if (!bounds[i]->offset) continue;
        const struct sc_type *own = o->offset[i].e->type;
        if (t && sc_type_is_numeric(t) && (own->id == SC_T_VOID || sc_type_is_numeric(own) || sc_type_is_string(own))) SC_TRY(sc_an_cast(o->c->f, &o->offset[i], t));
        SC_TRY(check_offset(o, i));
    }
    SC_TRY(check_sides(o));
    for (uint32_t i = 0; s->rows && i < 2; i++) {
        const struct sc_expr *e;
        if (!bounds[i]->offset) continue;
        SC_TRY(sc_an_fold(o->c->f->an, o->offset[i].e, &e));
        int64_t rows = e->value->null ? 0 : e->value->i;
        *(i ? &s->end_rows : &s->start_rows) = (i ? s->end : s->start) == SC_BOUND_PRECEDING ? -rows : rows;
    }
    return NULL;
}

static bool same_frame(const struct sc_frame_spec *a, const struct sc_frame_spec *b) {
    return a->rows == b->rows && a->start == b->start && a->end == b->end && a->start_rows == b->start_rows && a->end_rows == b->end_rows;
}

/* The frame that a function of places has always; false: it takes any. */
static bool own_frame(const struct sc_call *c, struct sc_frame_spec *ret) {
    *ret = (struct sc_frame_spec){.rows = c->fn != SC_F_CUME_DIST, .start = SC_BOUND_UNBOUNDED_PRECEDING, .end = SC_BOUND_CURRENT_ROW};
    if (c->fn == SC_F_LAG || c->fn == SC_F_LEAD) {
        int64_t n = c->args[1].e->value->i;
        ret->start = ret->end = SC_BOUND_FOLLOWING;
        ret->start_rows = ret->end_rows = c->fn == SC_F_LAG ? -n : n;
    }
    return sc_fn_info(c->fn)->cls == SC_FC_WINDOW && c->fn != SC_F_NTH_VALUE;
}

static bool is_at(uint8_t bound, int64_t rows, int64_t offset) {
    if (bound == SC_BOUND_CURRENT_ROW) return !offset;
    return sc_bound_has_offset(bound) && rows == offset;
}

static bool is_one_row(const struct sc_frame_spec *s, int64_t offset) {
    return s->rows && is_at(s->start, s->start_rows, offset) && is_at(s->end, s->end_rows, offset);
}

static struct sc_error *frame(struct over *o) {
    struct sc_call *c = o->c;
    struct sc_an *an = c->f->an;
    struct sc_frame_spec own;
    bool fixed = own_frame(c, &own);
    const char *name = sc_fn_info(c->fn)->name;
    if (o->w->frame) SC_TRY(written_frame(o));
    if (sc_fn_info(c->fn)->cls == SC_FC_WINDOW && !o->win->n_order)
        return sc_error_at(SC_ERR(WINDOW_NOT_ORDERED, {"wf_name", name}, {"wf_expr", sc_an_sql(an, c->label)}), (struct sc_error_place){0});
    bool is_offset = c->fn == SC_F_LAG || c->fn == SC_F_LEAD;
    if (o->w->frame && is_offset && is_one_row(&o->win->frame, own.start_rows)) o->win->frame = own;
    else if (o->w->frame && is_offset) return sc_error_at(SC_ERR(WINDOW_FRAME_OFFSET, {"funcName", SC_F("\"%s\"", name)}), c->ast->at);
    if (fixed && o->w->frame && !same_frame(&own, &o->win->frame))
        return sc_error_at(SC_ERR(WINDOW_FRAME_MISMATCH, {"funcName", SC_F("\"%s\"", name)}, {"windowExpr", sc_an_sql(an, o->frame)}), o->c->ast->at);
    if (!o->w->frame) {
        struct sc_frame_spec *s = &o->win->frame;
        *s = fixed ? own : (struct sc_frame_spec){.rows = !o->win->n_order, .start = SC_BOUND_UNBOUNDED_PRECEDING,
                                                 .end = o->win->n_order ? SC_BOUND_CURRENT_ROW : SC_BOUND_UNBOUNDED_FOLLOWING};
        if (s->start == SC_BOUND_FOLLOWING) {
            const char *rows = sc_arena_printf(an->a, "%" PRId64, s->start_rows);
            SC_TRY_ALLOC(rows);
            SC_TRY_ALLOC(o->offset[0].label = o->offset[1].label = sc_label_text(an->a, sc_str_c(rows)));
        }
        SC_TRY_ALLOC(o->frame = frame_label(o));
    }
    SC_TRY_ALLOC(o->spec = spec_label(o));
    return value_bounds(o);
}

/* ---- OVER ------------------------------------------------------------------------------------------------------------------ */

static struct sc_error *keys(struct over *o) {
    struct sc_frame *f = o->c->f;
    const struct sc_ast_window *w = o->w;
    uint8_t *order = SC_NEW_N(f->an->a, uint8_t, w->n_order);
    SC_TRY_ALLOC(order);
    SC_TRY_ALLOC(o->partition = SC_NEW_N(f->an->a, struct sc_typed, w->n_partition));
    SC_TRY_ALLOC(o->order = SC_NEW_N(f->an->a, struct sc_typed, w->n_order));
    for (uint32_t i = 0; i < w->n_partition; i++) {
        SC_TRY(sc_an_expr(f, w->partition[i], &o->partition[i]));
        if (!sc_co_is_comparable(o->partition[i].e->type))
            return sc_error_at(SC_ERR(PARTITION_NOT_ORDERABLE, {"expr", sc_an_sql(f->an, o->partition[i].label)}, {"exprType", sc_an_type(f->an, o->partition[i].e->type)}), w->partition[i]->at);
    }
    for (uint32_t i = 0; i < w->n_order; i++) {
        SC_TRY(sc_an_expr(f, w->order[i].expr, &o->order[i]));
        const struct sc_type *t = o->order[i].e->type;
        if (!sc_co_is_orderable(t))
            return sc_error_at(SC_ERR(INVALID_ORDERING, {"sqlExpr", sc_an_sql(f->an, o->order[i].label)}, {"functionName", "`sortorder`"},
                                      {"dataType", sc_an_type(f->an, t)}), w->order[i].at);
        order[i] = (uint8_t)(w->order[i].desc | w->order[i].nulls_last << 1);
    }
    o->win->n_partition = w->n_partition;
    o->win->n_order = w->n_order;
    o->win->order = order;
    return NULL;
}

static bool clause_on(const struct sc_frame *f) { return f->clause == SC_CL_ON || f->clause == SC_CL_ORDER; }

/* FILTER: rows that do not pass have null for an argument. first and kin, which take nulls, get a mark beside the value instead: only
 * rows that have it count. */
static struct sc_error *filter(struct over *o) {
    struct sc_call *c = o->c;
    struct sc_arena *a = c->f->an->a;
    const struct sc_type *boolean = of(SC_T_BOOLEAN);
    bool value = sc_fn_info(c->fn)->typing == SC_TY_FIRST;
    const struct sc_expr *old = c->e, *both[] = {c->filter, NULL}, *passes = c->filter, *mark = sc_expr_bool(a, true);
    uint32_t n = value ? 2 : SC_MAX(old->n_args, 1u);
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, n);
    struct sc_expr *e = SC_NEW(a, struct sc_expr);
    if (!args || !e || !mark) return sc_error_no_memory();
    if (value && old->n_args > 1) { /* nulls do not count either */
        SC_TRY_ALLOC(both[1] = sc_expr_call(a, SC_F_IS_NOT_NULL, boolean, old->args, 1));
        SC_TRY_ALLOC(passes = sc_expr_call(a, SC_F_AND, boolean, both, 2));
    }
    for (uint32_t i = 0; i < old->n_args && i < n; i++) args[i] = old->args[i];
    uint32_t at = value ? 1 : old->window && old->window->n_args == 0 ? 0 : c->fn == SC_F_PERCENTILE_CONT || c->fn == SC_F_PERCENTILE_DISC ? 1 : 0;
    const struct sc_expr *then[] = {passes, value || !old->n_args ? mark : old->args[at]};
    SC_TRY_ALLOC(args[at] = sc_expr_case(a, then[1]->type, then, 2));
    *e = *old;
    e->args = args;
    e->n_args = n;
    e->filter = NULL;
    c->e = e;
    o->win->ignore_nulls |= value;
    return NULL;
}

static struct sc_error *build(struct over *o) {
    struct sc_call *c = o->c;
    struct sc_arena *a = c->f->an->a;
    const struct sc_expr *fn = c->e;
    struct sc_window_spec *win = o->win;
    uint32_t n = 0;
    win->n_args = fn->n_args;
    win->within = fn->window;
    const struct sc_expr **args = SC_NEW_N(a, const struct sc_expr *, (size_t)fn->n_args + win->n_partition + win->n_order + 2);
    struct sc_expr *e = SC_NEW(a, struct sc_expr);
    SC_TRY_ALLOC(args);
    SC_TRY_ALLOC(e);
    for (uint32_t i = 0; i < fn->n_args; i++) args[n++] = fn->args[i];
    uint32_t keys = n;
    for (uint32_t i = 0; i < win->n_partition; i++) args[n++] = o->partition[i].e;
    for (uint32_t i = 0; i < win->n_order; i++) args[n++] = o->order[i].e;
    for (uint32_t i = keys; i < n; i++) SC_TRY(sc_an_key(o->c->f->an, &args[i]));
    for (uint32_t i = 0; i < 2; i++)
        if (o->bounds[i]) args[n++] = o->bounds[i];
    *e = *fn;
    e->kind = SC_X_WINDOW;
    e->args = args;
    e->n_args = n;
    e->window = win;
    e->nullable = c->fn != SC_F_COUNT && sc_fn_info(c->fn)->nulls != SC_FN_NEVER;
    c->e = e;
    return NULL;
}

/* ---- counter_diff: a CASE over last ------------------------------------------------------------------------------------------ */

/* What x was in the last row before this one that has a counter. */
static struct sc_error *at_last_counter(const struct over *o, struct sc_typed x, struct sc_typed *ret) {
    struct sc_arena *a = o->c->f->an->a;
    struct sc_call last = *o->c;
    struct over w = *o;
    w.c = &last;
    SC_TRY_ALLOC(w.win = SC_NEW(a, struct sc_window_spec));
    *w.win = *o->win;
    w.win->frame = (struct sc_frame_spec){.rows = true, .start = SC_BOUND_UNBOUNDED_PRECEDING, .end = SC_BOUND_PRECEDING, .end_rows = -1};
    last.fn = SC_F_LAST;
    SC_TRY_ALLOC(last.e = sc_expr_call(a, SC_F_LAST, x.e->type, &x.e, 1));
    SC_TRY_ALLOC(last.filter = sc_expr_call(a, SC_F_IS_NOT_NULL, of(SC_T_BOOLEAN), &o->c->args[0].e, 1));
    SC_TRY(filter(&w));
    SC_TRY(build(&w));
    *ret = x;
    ret->e = last.e;
    return NULL;
}

/* An arm of a CASE: when pair[0] is below pair[1], the error that tells them. */
static struct sc_error *refuse_below(struct sc_call *c, const struct sc_typed pair[2], enum sc_fn error, const struct sc_type *t, const struct sc_expr *ret[2]) {
    struct sc_typed below, texts[] = {pair[0], pair[1]};
    SC_TRY(sc_an_apply(c, SC_F_LT, pair, 2, &below));
    for (uint32_t i = 0; i < 2; i++) SC_TRY(sc_an_cast(c->f, &texts[i], of(SC_T_STRING)));
    ret[0] = below.e;
    SC_TRY_ALLOC(ret[1] = sc_expr_call(c->f->an->a, error, t, (const struct sc_expr *[]){texts[0].e, texts[1].e}, error == SC_F_COUNTER_NEGATIVE ? 1 : 2));
    return NULL;
}

static struct sc_error *counter_diff(const struct over *o) {
    struct sc_call *c = o->c;
    struct sc_arena *a = c->f->an->a;
    const struct sc_type *t = c->e->type;
    const struct sc_expr *null = sc_expr_literal(a, t, (struct sc_value){.null = true}), *arms[10];
    struct sc_typed value[] = {c->args[0], c->args[0]}, start[] = {c->args[c->n - 1], {0}}, x;
    uint32_t n = 2;
    SC_TRY_ALLOC(null);
    SC_TRY_ALLOC(value[1].e = sc_expr_literal(a, t, (struct sc_value){0}));
    SC_TRY(refuse_below(c, value, SC_F_COUNTER_NEGATIVE, t, arms));
    if (c->n == 2) {
        SC_TRY(at_last_counter(o, start[0], &start[1]));
        SC_TRY(sc_an_apply(c, SC_F_IS_NULL, value, 1, &x));
        arms[n++] = x.e, arms[n++] = null;
        SC_TRY(sc_an_apply(c, SC_F_GT, start, 2, &x));
        arms[n++] = x.e, arms[n++] = null;
        SC_TRY(refuse_below(c, start, SC_F_COUNTER_EARLIER, t, arms + n));
        n += 2;
    }
    SC_TRY(at_last_counter(o, value[0], &value[1]));
    SC_TRY(sc_an_apply(c, SC_F_GE, value, 2, &x));
    arms[n++] = x.e;
    SC_TRY_ALLOC(arms[n++] = sc_expr_call(a, SC_F_SUB, t, (const struct sc_expr *[]){value[0].e, value[1].e}, 2)); /* neither is negative: it fits */
    SC_TRY_ALLOC(c->e = sc_expr_case(a, t, arms, n));
    return NULL;
}

static bool visit_no_window(const struct sc_expr *e, void *ctx) {
    (void)ctx;
    return e->kind != SC_X_WINDOW;
}

bool sc_an_has_window(const struct sc_expr *e) { return !sc_an_walk(e, visit_no_window, NULL); }

struct sc_error *sc_an_over(struct sc_call *c) {
    struct sc_frame *f = c->f;
    static const char *const clauses[] = {[SC_CL_WHERE] = "WHERE", [SC_CL_HAVING] = "HAVING"};
    const char *clause = f->clause < SC_COUNTOF(clauses) ? clauses[f->clause] : NULL;
    if (clause) return SC_ERR(WINDOW_IN_CLAUSE, {"clauseName", clause});
    if (f->in_filter) return sc_error_at(SC_ERR(AGG_FILTER_WINDOW, {"filterExpr", sc_an_sql(f->an, c->label)}), c->ast->at);
    if (f->in_aggregate) return sc_error_at(SC_ERR(WINDOW_UNDER_AGGREGATE, {NULL, NULL}), c->ast->at);
    if (f->clause == SC_CL_GROUP && sc_fn_info(c->fn)->cls == SC_FC_AGG) return sc_error_at(SC_ERR(GROUP_BY_AGGREGATE, {"sqlExpr", sc_an_sql(f->an, c->label)}), c->ast->at);
    if (f->clause == SC_CL_CONSTANT) return sc_error_at(SC_ERR(WINDOW_IN_AGGREGATE, {NULL, NULL}), c->ast->at);
    if (clause_on(f)) return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sc_an_sql(f->an, c->label)}), c->ast->at);
    struct over o = {.c = c, .win = SC_NEW(f->an->a, struct sc_window_spec)};
    SC_TRY_ALLOC(o.win);
    SC_TRY(definition(f, c->ast->more->over, &o.w));
    SC_TRY(keys(&o));
    SC_TRY(frame(&o));
    const struct sc_label *label = sc_label_of(f->an->a, "@ OVER @", c->label, o.spec);
    if (c->e->distinct) return sc_error_at(SC_ERR(WINDOW_DISTINCT, {"windowExpr", sc_an_sql(f->an, label)}), c->ast->at);
    c->label = label;
    o.win->ignore_nulls = c->ast->more->nulls == SC_NULLS_IGNORE && sc_fn_info(c->fn)->typing != SC_TY_COLLECT;
    bool whole = !o.win->n_order && o.win->frame.start == SC_BOUND_UNBOUNDED_PRECEDING && o.win->frame.end == SC_BOUND_UNBOUNDED_FOLLOWING;
    if (!whole && (c->fn == SC_F_PERCENTILE_CONT || c->fn == SC_F_PERCENTILE_DISC || c->fn == SC_F_MEDIAN || (c->fn == SC_F_LISTAGG && c->e->window)))
        return sc_error_at(SC_ERR(WINDOW_SPEC, {"aggFunc", SC_F("\"%s\"", sc_fn_info(c->fn)->name)}), c->ast->at);
    if (c->filter) SC_TRY(filter(&o));
    SC_TRY(c->fn == SC_F_COUNTER_DIFF ? counter_diff(&o) : build(&o));
    return sc_an_no_vars(c);
}

/* ---- functions of places --------------------------------------------------------------------------------------------------- */

static struct sc_error *constant(struct sc_call *c, uint32_t i, const char *param) {
    struct sc_an *an = c->f->an;
    const struct sc_type *t = c->args[i].e->type;
    if (c->fn == SC_F_NTILE && t->id != SC_T_INT)
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(i)}, {"requiredType", "\"INT\""},
                                  {"inputSql", sc_an_sql(an, c->args[i].label)}, {"inputType", sc_an_type(an, t)}), c->ast->at);
    SC_TRY(sc_an_want(c, i, SC_WANT_TYPE, of(SC_T_INT)));
    if (!sc_an_is_constant(c->args[i].e))
        return sc_error_at(SC_ERR(NON_FOLDABLE_INPUT, {"sqlExpr", sc_an_sql(an, c->label)}, {"inputName", SC_F("`%s`", param)}, {"inputType", "\"INT\""},
                                  {"inputExpr", sc_an_sql(an, c->args[i].label)}), c->ast->at);
    return sc_an_fold(an, c->args[i].e, &c->args[i].e);
}

static struct sc_error *out_of_range(struct sc_call *c, uint32_t i, const char *param) {
    struct sc_an *an = c->f->an;
    const struct sc_value *v = c->args[i].e->value;
    return sc_error_at(SC_ERR(VALUE_OUT_OF_RANGE, {"sqlExpr", sc_an_sql(an, c->label)}, {"exprName", SC_F("`%s`", param)}, {"valueRange", "(0, 2147483647]"},
                              {"currentValue", v->null ? "NULL" : SC_F("%" PRId64, v->i)}), c->ast->at);
}

/* Arguments that were left out: Spark shows them. */
static struct sc_error *fill(struct sc_call *c, uint32_t to) {
    struct sc_an *an = c->f->an;
    struct sc_typed *args = SC_NEW_N(an->a, struct sc_typed, to);
    SC_TRY_ALLOC(args);
    for (uint32_t i = 0; i < to; i++) {
        bool null = i == 2;
        if (i < c->n) {
            args[i] = c->args[i];
            continue;
        }
        SC_TRY_ALLOC(args[i].e = sc_expr_literal(an->a, of(null ? SC_T_VOID : SC_T_INT), (struct sc_value){.null = null, .i = 1}));
        SC_TRY_ALLOC(args[i].label = sc_an_literal_label(an, args[i].e));
        args[i].at = c->ast->at;
    }
    c->args = args;
    c->n = to;
    return NULL;
}

struct sc_error *sc_an_place_function(struct sc_call *c) {
    static const uint8_t args[] = {[SC_F_NTILE - SC_F_ROW_NUMBER] = 1, [SC_F_LAG - SC_F_ROW_NUMBER] = 3, [SC_F_LEAD - SC_F_ROW_NUMBER] = 3,
                                   [SC_F_NTH_VALUE - SC_F_ROW_NUMBER] = 2};
    if (sc_fn_is_rank(c->fn) || c->fn == SC_F_PERCENT_RANK) c->n = 0; /* they may name what the window is ordered by, which says nothing */
    if (c->fn != SC_F_COUNTER_DIFF) SC_TRY(fill(c, args[c->fn - SC_F_ROW_NUMBER]));
    SC_TRY_ALLOC(c->label = sc_label_call(c));
    if (c->fn == SC_F_NTH_VALUE && c->ast->more && c->ast->more->nulls == SC_NULLS_IGNORE) SC_TRY_ALLOC(c->label = sc_label_of(c->f->an->a, "@ ignore nulls", c->label));
    if (c->fn == SC_F_RANK || c->fn == SC_F_DENSE_RANK || c->fn == SC_F_PERCENT_RANK) /* as Spark's classes say */
        SC_TRY_ALLOC(c->label = sc_label_text(c->f->an->a, c->fn == SC_F_RANK ? SC_STR("RANK()") : c->fn == SC_F_DENSE_RANK ? SC_STR("DENSE_RANK()") : SC_STR("PERCENT_RANK()")));
    switch (c->fn) {
    case SC_F_NTILE:
        SC_TRY(constant(c, 0, "buckets"));
        if (c->args[0].e->value->null || c->args[0].e->value->i <= 0) return out_of_range(c, 0, "buckets");
        return sc_an_build(c, of(SC_T_INT));
    case SC_F_PERCENT_RANK:
    case SC_F_CUME_DIST: return sc_an_build(c, of(SC_T_DOUBLE));
    case SC_F_NTH_VALUE:
        SC_TRY(constant(c, 1, "offset"));
        if (c->args[1].e->value->null || c->args[1].e->value->i <= 0) return out_of_range(c, 1, "offset");
        return sc_an_build(c, c->args[0].e->type);
    case SC_F_COUNTER_DIFF:
        SC_TRY(sc_an_want_exactly(c, 0, SC_WANT_NUMERIC));
        if (c->n == 2 && c->args[1].e->type->id != SC_T_TIMESTAMP_NTZ) SC_TRY(sc_an_want(c, 1, SC_WANT_TYPE, of(SC_T_TIMESTAMP)));
        return sc_an_build(c, c->args[0].e->type);
    case SC_F_LAG:
    case SC_F_LEAD:
        SC_TRY(constant(c, 1, "offset"));
        SC_TRY(sc_an_want(c, 2, SC_WANT_TYPE, c->args[0].e->type));
        return sc_an_build(c, c->args[0].e->type);
    default: return sc_an_build(c, of(SC_T_INT));
    }
}

/* ---- into Window nodes ----------------------------------------------------------------------------------------------------- */

struct group { /* functions that one node computes */
    SC_VEC(const struct sc_expr *) fns;
    struct sc_hash_index index; /* of fns */
    SC_VEC(struct sc_attr) out;
};

struct sc_windows {
    struct sc_an *an;
    SC_VEC(struct group) groups;
    bool more; /* functions are left whose arguments have just become columns */
};

/* Is the order of the one the beginning of the other's, over the same partitions? */
static bool may_share(const struct sc_expr *a, const struct sc_expr *b) {
    const struct sc_window_spec *x = a->window, *y = b->window;
    const struct sc_expr *const *p = a->args + x->n_args, *const *q = b->args + y->n_args;
    if (x->n_partition != y->n_partition || x->n_order != y->n_order) return false;
    for (uint32_t i = 0; i < x->n_partition + x->n_order; i++)
        if (!sc_expr_eq(p[i], q[i])) return false;
    return x->n_order == 0 || memcmp(x->order, y->order, x->n_order) == 0;
}

/* Is e no result of the group's? */
static bool visit_not_made(const struct sc_expr *e, void *ctx) {
    const struct group *g = ctx;
    for (size_t i = 0; e->kind == SC_X_COLUMN && i < g->out.n; i++)
        if (g->out.v[i].id == e->col) return false;
    return true;
}

static const struct sc_expr *take_out(struct sc_arena *a, const struct sc_expr *e, void *ctx);
static const struct sc_expr *take_out_of(const struct sc_expr *e, void *w) { return sc_expr_map(((struct sc_windows *)w)->an->a, e, take_out, w); }

static const struct sc_expr *take_out(struct sc_arena *a, const struct sc_expr *e, void *ctx) {
    struct sc_windows *w = ctx;
    if (e->kind == SC_X_SUBQUERY) return sc_an_map_left(a, e, take_out_of, w);
    if (e->kind != SC_X_WINDOW) return e;
    for (size_t i = 0; i < w->groups.n; i++) /* one of a window function's result needs a node above that one's */
        for (uint32_t j = 0; j < e->n_args; j++)
            if (!sc_an_walk(e->args[j], visit_not_made, &w->groups.v[i])) {
                w->more = true;
                return e;
            }
    size_t i = 0;
    while (i < w->groups.n && !may_share(w->groups.v[i].fns.v[0], e)) i++;
    if (i == w->groups.n && !sc_vec_push(a, &w->groups, (struct group){0})) return NULL;
    struct group *g = &w->groups.v[i];
    uint32_t k = sc_expr_find(a, &g->index, g->fns.v, g->fns.n, e);
    if (k == g->fns.n) {
        const char *name = sc_fn_info((enum sc_fn)e->fn)->name;
        if (!sc_vec_push(a, &g->fns, e) || !sc_vec_push(a, &g->out, sc_an_attr(w->an, sc_str_c(name), e->type, e->nullable))) return NULL;
    }
    return sc_an_column(w->an, &g->out.v[k]);
}

struct sc_error *sc_an_windows(struct sc_an *an, const struct sc_logical *child, struct sc_typed *const *xs, size_t n, const struct sc_logical **ret) {
    struct sc_windows w = {.an = an};
    for (size_t i = 0; i < n; i++) SC_TRY_ALLOC(xs[i]->e = take_out_of(xs[i]->e, &w));
    for (size_t i = 0; i < w.groups.n; i++) {
        const struct group *g = &w.groups.v[i];
        struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, child->n_out + g->out.n);
        SC_TRY_ALLOC(out);
        if (child->n_out) memcpy(out, child->out, child->n_out * sizeof *out);
        memcpy(out + child->n_out, g->out.v, g->out.n * sizeof *out);
        struct sc_logical *l = sc_an_node(an, SC_L_WINDOW, &child, 1, out, (uint32_t)(child->n_out + g->out.n));
        SC_TRY_ALLOC(l);
        l->window.fns = g->fns.v;
        l->window.n = (uint32_t)g->fns.n;
        child = l;
    }
    *ret = child;
    return w.more ? sc_an_windows(an, child, xs, n, ret) : NULL;
}

const struct sc_expr *sc_an_window_of(struct sc_an *an, struct sc_expr *call, const struct sc_expr *const *keys, uint32_t n, const struct sc_expr *order,
                                      struct sc_frame_spec frame) {
    static const uint8_t ascending[1];
    struct sc_window_spec *w = SC_NEW(an->a, struct sc_window_spec);
    const struct sc_expr **args = call ? SC_NEW_N(an->a, const struct sc_expr *, (size_t)call->n_args + n + 1) : NULL;
    if (!w || !args) return NULL;
    *w = (struct sc_window_spec){.n_args = call->n_args, .n_partition = n, .n_order = order != NULL, .order = ascending, .frame = frame};
    for (uint32_t i = 0; i < call->n_args; i++) args[i] = call->args[i];
    for (uint32_t i = 0; i < n; i++) args[call->n_args++] = keys[i];
    if (order) args[call->n_args++] = order;
    call->kind = SC_X_WINDOW;
    call->args = args;
    call->window = w;
    call->nullable = true;
    return call;
}
