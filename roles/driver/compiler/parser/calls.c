/* Function calls, those with a syntax of their own, and windows. */
#include "parser.h"

/* TABLE(query), TABLE t, TABLE(t), with a partitioning: an argument of a table function. */
static struct sc_error *table_arg(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    struct sc_ast_window *w = SC_NEW(p->a, struct sc_ast_window);
    struct sc_ast_query *q;
    SC_TRY_ALLOC(more);
    SC_TRY_ALLOC(w);
    sc_p_next(p);
    bool parens = sc_p_take(p, SC_TK_LPAREN);
    if (parens && sc_p_begins_query(p, 0)) {
        SC_TRY(sc_p_query(p, &q));
    } else {
        struct sc_ast_rel *t;
        q = SC_NEW(p->a, struct sc_ast_query);
        SC_TRY_ALLOC(q);
        SC_TRY(sc_p_rel(p, SC_R_TABLE, p->at, &t));
        SC_TRY(sc_p_name(p, &t->table.name));
        if (!parens) return sc_error_at(SC_ERR(TABLE_WITHOUT_PARENTHESES, {"functionName", SC_F(SC_STR_FMT, SC_STR_ARG(sc_p_source(p, from + 1)))}), sc_p_place(p, from));
        t->at = t->table.name.at;
        *q = (struct sc_ast_query){.at = t->at, .depth = 2, .body = t};
    }
    if (parens) SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    if (sc_p_take_kw2(p, SC_KW_WITH, SC_KW_SINGLE)) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_PARTITION));
        more->single_partition = true;
    } else if (sc_p_take_kw2(p, SC_KW_PARTITION, SC_KW_BY) || sc_p_take_kw2(p, SC_KW_DISTRIBUTE, SC_KW_BY)) {
        struct sc_ast_expr *e; /* several stand in parentheses: a ROW, taken apart */
        SC_TRY(sc_p_expr(p, &e));
        sc_expr_ref *one = SC_NEW(p->a, sc_expr_ref);
        SC_TRY_ALLOC(one);
        *one = e;
        w->partition = e->kind == SC_A_ROW ? e->args : one;
        w->n_partition = e->kind == SC_A_ROW ? e->n_args : 1;
    }
    if (sc_p_take_kw2(p, SC_KW_ORDER, SC_KW_BY) || sc_p_take_kw2(p, SC_KW_SORT, SC_KW_BY)) {
        bool several = sc_p_take(p, SC_TK_LPAREN);
        SC_TRY(sc_p_sort_list(p, several, &w->order, &w->n_order));
        if (several) SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    }
    more->over = w;
    SC_TRY(sc_p_node(p, SC_A_TABLE_ARG, from, NULL, 0, ret));
    (*ret)->more = more;
    (*ret)->query = q;
    SC_TRY(sc_p_window_height(p, &(*ret)->depth, w));
    return sc_p_height(p, &(*ret)->depth, q->depth);
}

static struct sc_error *argument(struct sc_parser *p, bool aliases, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    const struct sc_tok *next = sc_p_ahead(p, 1);
    if (sc_p_is_name(p, sc_p_tok(p)) && next->kind == SC_TK_FAT_ARROW) {
        struct sc_ast_name key = {0};
        struct sc_ast_expr *e;
        SC_TRY(sc_p_push_part(p, &key));
        sc_p_next(p);
        SC_TRY(argument(p, false, &e));
        SC_TRY(sc_p_node(p, SC_A_NAMED_ARG, from, &(sc_expr_ref){e}, 1, ret));
        (*ret)->name = key;
        return NULL;
    }
    if (sc_p_is_kw(p, SC_KW_TABLE) && (next->kind == SC_TK_LPAREN || sc_p_is_name(p, next))) return table_arg(p, ret);
    return aliases ? sc_p_named(p, ret) : sc_p_expr(p, ret);
}

/* first(x IGNORE NULLS) and two more; elsewhere the words stand behind the parentheses. */
static bool takes_nulls_inside(const struct sc_parser *p, uint32_t name) {
    uint16_t kw = p->v[name].kw;
    return kw == SC_KW_FIRST || kw == SC_KW_LAST || kw == SC_KW_ANY_VALUE;
}

static struct sc_error *arguments(struct sc_parser *p, bool aliases, bool *distinct, uint8_t *nulls, sc_expr_list *ret) {
    bool nulls_inside = p->at > 0 && takes_nulls_inside(p, p->at - 1);
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    if (sc_p_take(p, SC_TK_RPAREN)) return NULL;
    bool all = sc_p_is_kw(p, SC_KW_ALL);
    if ((all || sc_p_is_kw(p, SC_KW_DISTINCT)) && sc_p_begins_operand(p, sc_p_ahead(p, 1))) {
        *distinct = !all;
        sc_p_next(p);
    }
    do {
        struct sc_ast_expr *e;
        SC_TRY(argument(p, aliases, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, ret, e));
    } while (sc_p_take(p, SC_TK_COMMA));
    if (nulls_inside && ret->n == 1 && sc_p_take_kw2(p, SC_KW_IGNORE, SC_KW_NULLS)) *nulls = SC_NULLS_IGNORE;
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* Behind the parentheses: WITHIN GROUP, FILTER, IGNORE NULLS, OVER. */
static struct sc_error *call_tail(struct sc_parser *p, struct sc_ast_more *m, bool *any) {
    struct sc_ast_expr *e;
    if ((*any = m->nulls != SC_NULLS_DEFAULT)) return NULL; /* said inside: nothing may follow */
    if (sc_p_take_kw2(p, SC_KW_WITHIN, SC_KW_GROUP)) {
        SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
        SC_TRY(sc_p_expect_kw(p, SC_KW_ORDER));
        SC_TRY(sc_p_expect_kw(p, SC_KW_BY));
        SC_TRY(sc_p_sort_items(p, &m->within, &m->n_within));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        *any = true;
    }
    if (sc_p_is_kw(p, SC_KW_FILTER) && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN) {
        sc_p_next(p);
        sc_p_next(p);
        SC_TRY(sc_p_expect_kw(p, SC_KW_WHERE));
        SC_TRY(sc_p_expr(p, &e));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        m->filter = e;
        *any = true;
    }
    if (sc_p_take_kw2(p, SC_KW_IGNORE, SC_KW_NULLS)) m->nulls = SC_NULLS_IGNORE;
    else if (sc_p_take_kw2(p, SC_KW_RESPECT, SC_KW_NULLS)) m->nulls = SC_NULLS_RESPECT;
    if (sc_p_is_kw(p, SC_KW_OVER) && (sc_p_ahead(p, 1)->kind == SC_TK_LPAREN || sc_p_is_name(p, sc_p_ahead(p, 1)))) {
        sc_p_next(p);
        SC_TRY(sc_p_over(p, &m->over));
    }
    *any |= m->over || m->nulls != SC_NULLS_DEFAULT;
    return NULL;
}

static bool is_unit(struct sc_str s) {
    static const char *const units[] = {"year", "quarter", "month", "week", "day", "dayofyear", "hour", "minute", "second",
                                        "millisecond", "microsecond"};
    for (size_t i = 0; i < SC_COUNTOF(units); i++)
        if (sc_str_ieqc(s, units[i])) return true;
    return false;
}

/* DATEADD(MONTH, 1, d), DATEDIFF(DAY, a, b): three arguments, the first a bare unit. Makes it a string and names the function. */
static struct sc_error *unit_call(struct sc_parser *p, uint32_t from, const struct sc_ast_name *name, sc_expr_list *args, const char **ret) {
    static const struct {
        uint16_t kw;
        const char *to;
    } names[] = {{SC_KW_TIMESTAMPADD, "timestampadd"}, {SC_KW_DATEADD, "timestampadd"}, {SC_KW_DATE_ADD, "timestampadd"},
                 {SC_KW_TIMESTAMPDIFF, "timestampdiff"}, {SC_KW_DATEDIFF, "timestampdiff"}, {SC_KW_DATE_DIFF, "timestampdiff"},
                 {SC_KW_TIMEDIFF, "timestampdiff"}};
    const char *to = NULL;
    *ret = NULL;
    for (size_t i = 0; name->n == 1 && i < SC_COUNTOF(names); i++)
        if (p->v[from].kw == names[i].kw) to = names[i].to;
    if (!to || args->n != 3) return NULL;
    sc_expr_ref unit = args->v[0];
    if (unit->kind == SC_A_LITERAL && unit->type->id == SC_T_STRING)
        return sc_error_at(SC_ERR(DATETIME_UNIT, {"functionName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name->parts[0]))}, {"parameter", "`unit`"},
                                  {"invalidValue", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(unit->value.s))}), sc_p_place(p, from));
    if (unit->kind != SC_A_COLUMN || unit->name.n != 1 || !is_unit(unit->name.parts[0])) return NULL;
    if (p->v[from + 2].kind == SC_TK_NAMED) /* a unit is a keyword, and no function of that name takes a column for it */
        return sc_error_at(SC_ERR(ROUTINE_NOT_FOUND, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(name->parts[0]))},
                                  {"searchPath", "[`system`.`builtin`, `system`.`session`]"}), sc_p_place(p, from));
    struct sc_ast_expr *s;
    SC_TRY(sc_p_str_literal(p, from, unit->name.parts[0], &s));
    s->at = unit->at;
    args->v[0] = s;
    *ret = to;
    return NULL;
}

struct sc_error *sc_p_call(struct sc_parser *p, uint32_t from, struct sc_ast_name name, struct sc_ast_expr **ret) {
    sc_expr_list args = {0};
    struct sc_ast_more more = {0};
    bool distinct = false, any;
    const char *renamed;
    SC_TRY(arguments(p, name.n == 1 && p->v[from].kw == SC_KW_STRUCT, &distinct, &more.nulls, &args));
    SC_TRY(unit_call(p, from, &name, &args, &renamed));
    if (renamed && !distinct && !more.nulls) return sc_p_fn(p, renamed, SC_FORM_KEYWORD, from, args.v, args.n, ret);
    SC_TRY(call_tail(p, &more, &any));
    SC_TRY(sc_p_node(p, SC_A_CALL, from, args.v, args.n, ret));
    (*ret)->name = name;
    (*ret)->distinct = distinct;
    if (!any) return NULL;
    struct sc_ast_more *m = SC_NEW(p->a, struct sc_ast_more);
    SC_TRY_ALLOC(m);
    *m = more;
    (*ret)->more = m;
    if (m->filter) SC_TRY(sc_p_height(p, &(*ret)->depth, m->filter->depth));
    SC_TRY(sc_p_sort_height(p, &(*ret)->depth, m->within, m->n_within));
    return m->over ? sc_p_window_height(p, &(*ret)->depth, m->over) : NULL;
}

/* In FROM and LATERAL VIEW: what follows the parentheses is an alias. */
struct sc_error *sc_p_table_call(struct sc_parser *p, uint32_t from, struct sc_ast_name name, struct sc_ast_expr **ret) {
    sc_expr_list args = {0};
    bool distinct = false;
    uint8_t nulls = SC_NULLS_DEFAULT;
    SC_TRY(arguments(p, false, &distinct, &nulls, &args));
    SC_TRY(sc_p_node(p, SC_A_CALL, from, args.v, args.n, ret));
    (*ret)->name = name;
    return distinct || nulls ? sc_p_unexpected(p) : NULL;
}

/* ---- syntax of their own ---- */

/* The arguments parted by `words`; a word may be followed by no further one when the rest is optional. */
static struct sc_error *parted(struct sc_parser *p, const char *name, const uint16_t *words, size_t n, size_t required, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    sc_expr_ref args[4];
    size_t have = 0;
    struct sc_ast_expr *e;
    p->at += 2;
    for (;; have++) {
        SC_TRY(sc_p_value(p, &e));
        args[have] = e;
        if (have == n || (have >= required && !sc_p_is_kw(p, words[have]))) break;
        SC_TRY(sc_p_expect_kw(p, words[have]));
    }
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return sc_p_fn(p, name, SC_FORM_KEYWORD, from, args, have + 1, ret);
}

static struct sc_error *extract(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_str field;
    struct sc_ast_expr *f, *e;
    p->at += 2;
    if (sc_p_is(p, SC_TK_NAMED)) return sc_p_unexpected(p);
    SC_TRY(sc_p_ident(p, &field));
    SC_TRY(sc_p_str_literal(p, from + 2, field, &f));
    SC_TRY(sc_p_expect_kw(p, SC_KW_FROM));
    SC_TRY(sc_p_value(p, &e));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return sc_p_fn(p, "extract", SC_FORM_KEYWORD, from, (sc_expr_ref[]){f, e}, 2, ret);
}

static struct sc_error *trim(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_expr *chars = NULL, *e;
    p->at += 2;
    const char *name = sc_p_is_kw(p, SC_KW_LEADING) ? "ltrim" : sc_p_is_kw(p, SC_KW_TRAILING) ? "rtrim" : "trim";
    if (sc_p_is_kw(p, SC_KW_LEADING) || sc_p_is_kw(p, SC_KW_TRAILING) || sc_p_is_kw(p, SC_KW_BOTH)) sc_p_next(p);
    if (!sc_p_is_kw(p, SC_KW_FROM)) SC_TRY(sc_p_value(p, &chars));
    SC_TRY(sc_p_expect_kw(p, SC_KW_FROM));
    SC_TRY(sc_p_value(p, &e));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return sc_p_fn(p, name, SC_FORM_KEYWORD, from, (sc_expr_ref[]){e, chars}, chars ? 2 : 1, ret);
}

/* Does `word` stand between the parentheses that open at the next token, and not deeper? */
static bool has_inside(const struct sc_parser *p, enum sc_kw word) {
    uint32_t i = p->at + 1, end = p->v[i].match;
    for (i++; i < end; i++) {
        if (p->v[i].kw == word) return true;
        if (p->v[i].kind == SC_TK_LPAREN && p->v[i].match) i = p->v[i].match;
    }
    return false;
}

struct sc_error *sc_p_keyword_call(struct sc_parser *p, struct sc_ast_expr **ret) {
    static const uint16_t in[] = {SC_KW_IN}, from_for[] = {SC_KW_FROM, SC_KW_FOR}, overlay[] = {SC_KW_PLACING, SC_KW_FROM, SC_KW_FOR};
    enum sc_kw k = (enum sc_kw)sc_p_tok(p)->kw;
    bool call = sc_p_ahead(p, 1)->kind == SC_TK_LPAREN;
    *ret = NULL;
    switch (k) {
    case SC_KW_CURRENT_DATE:
    case SC_KW_CURRENT_TIME:
    case SC_KW_CURRENT_TIMESTAMP:
    case SC_KW_CURRENT_USER:
    case SC_KW_SESSION_USER:
    case SC_KW_USER: {
        static const char *const names[] = {[SC_KW_CURRENT_DATE] = "current_date", [SC_KW_CURRENT_TIME] = "current_time", [SC_KW_CURRENT_TIMESTAMP] = "current_timestamp",
                                            [SC_KW_CURRENT_USER] = "current_user", [SC_KW_SESSION_USER] = "session_user", [SC_KW_USER] = "user"};
        if (call) return NULL;
        uint32_t from = p->at;
        sc_p_next(p);
        return sc_p_fn(p, names[k], SC_FORM_KEYWORD, from, NULL, 0, ret);
    }
    case SC_KW_EXTRACT:
        return call && has_inside(p, SC_KW_FROM) ? extract(p, ret) : NULL;
    case SC_KW_TRIM:
        return call && has_inside(p, SC_KW_FROM) ? trim(p, ret) : NULL;
    case SC_KW_POSITION:
        return call && has_inside(p, SC_KW_IN) ? parted(p, "position", in, 1, 1, ret) : NULL;
    case SC_KW_SUBSTR:
    case SC_KW_SUBSTRING:
        return call && has_inside(p, SC_KW_FROM) ? parted(p, "substring", from_for, 2, 1, ret) : NULL;
    case SC_KW_OVERLAY:
        return call && has_inside(p, SC_KW_PLACING) ? parted(p, "overlay", overlay, 3, 2, ret) : NULL;
    default:
        return NULL;
    }
}

/* ---- windows ---- */

struct sc_error *sc_p_window_height(struct sc_parser *p, uint16_t *depth, const struct sc_ast_window *w) {
    for (uint32_t i = 0; i < w->n_partition; i++) SC_TRY(sc_p_height(p, depth, w->partition[i]->depth));
    if (w->start.offset) SC_TRY(sc_p_height(p, depth, w->start.offset->depth));
    if (w->end.offset) SC_TRY(sc_p_height(p, depth, w->end.offset->depth));
    return sc_p_sort_height(p, depth, w->order, w->n_order);
}

/* Made of literals and operators alone: what a frame can be bounded by. */
static bool is_literal(sc_expr_ref e) {
    if (e->kind == SC_A_LITERAL || e->kind == SC_A_TYPED_TEXT) return true;
    if (e->kind != SC_A_CAST && (e->kind != SC_A_CALL || e->form != SC_FORM_OPERATOR)) return false;
    for (uint32_t i = 0; i < e->n_args; i++)
        if (!is_literal(e->args[i])) return false;
    return true;
}

static struct sc_error *bound(struct sc_parser *p, struct sc_ast_bound *ret) {
    struct sc_ast_expr *e;
    if (sc_p_take_kw2(p, SC_KW_UNBOUNDED, SC_KW_PRECEDING)) {
        ret->kind = SC_BOUND_UNBOUNDED_PRECEDING;
    } else if (sc_p_take_kw2(p, SC_KW_UNBOUNDED, SC_KW_FOLLOWING)) {
        ret->kind = SC_BOUND_UNBOUNDED_FOLLOWING;
    } else if (sc_p_take_kw2(p, SC_KW_CURRENT, SC_KW_ROW)) {
        ret->kind = SC_BOUND_CURRENT_ROW;
    } else {
        uint32_t from = p->at;
        SC_TRY(sc_p_expr(p, &e));
        if (!is_literal(e))
            return sc_error_at(SC_ERR(INVALID_CLAUSE, {"msg", "A window frame bound must be a literal"}), sc_p_place(p, from));
        ret->offset = e;
        ret->kind = sc_p_is_kw(p, SC_KW_PRECEDING) ? SC_BOUND_PRECEDING : SC_BOUND_FOLLOWING;
        if (!sc_p_take_kw(p, SC_KW_PRECEDING)) return sc_p_expect_kw(p, SC_KW_FOLLOWING);
    }
    return NULL;
}

static struct sc_error *window_definition(struct sc_parser *p, struct sc_ast_window *w) {
    sc_expr_list partition = {0};
    bool cluster = sc_p_take_kw2(p, SC_KW_CLUSTER, SC_KW_BY);
    if (cluster || sc_p_take_kw2(p, SC_KW_PARTITION, SC_KW_BY) || sc_p_take_kw2(p, SC_KW_DISTRIBUTE, SC_KW_BY)) {
        SC_TRY(sc_p_exprs(p, &partition));
        w->partition = partition.v;
        w->n_partition = (uint32_t)partition.n;
    }
    if (!cluster && (sc_p_take_kw2(p, SC_KW_ORDER, SC_KW_BY) || sc_p_take_kw2(p, SC_KW_SORT, SC_KW_BY)))
        SC_TRY(sc_p_sort_items(p, &w->order, &w->n_order));
    if (sc_p_is_kw(p, SC_KW_RANGE) || sc_p_is_kw(p, SC_KW_ROWS)) {
        w->frame = sc_p_is_kw(p, SC_KW_ROWS) ? SC_FRAME_ROWS : SC_FRAME_RANGE;
        sc_p_next(p);
        w->end.kind = SC_BOUND_CURRENT_ROW;
        bool both = sc_p_take_kw(p, SC_KW_BETWEEN);
        SC_TRY(bound(p, &w->start));
        if (both) {
            SC_TRY(sc_p_expect_kw(p, SC_KW_AND));
            SC_TRY(bound(p, &w->end));
        }
    }
    return NULL;
}

static struct sc_error *window(struct sc_parser *p, struct sc_ast_window *w) {
    uint32_t from = p->at;
    if (!sc_p_take(p, SC_TK_LPAREN)) {
        SC_TRY(sc_p_ident(p, &w->base));
    } else {
        if (sc_p_is_name(p, sc_p_tok(p)) && sc_p_ahead(p, 1)->kind == SC_TK_RPAREN) SC_TRY(sc_p_ident(p, &w->base));
        else SC_TRY(window_definition(p, w));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    }
    w->at = sc_p_place(p, from);
    return NULL;
}

struct sc_error *sc_p_over(struct sc_parser *p, const struct sc_ast_window **ret) {
    struct sc_ast_window *w = SC_NEW(p->a, struct sc_ast_window);
    SC_TRY_ALLOC(w);
    *ret = w;
    return window(p, w);
}

struct sc_error *sc_p_window_clause(struct sc_parser *p, const struct sc_ast_window *const **ret, uint32_t *ret_n) {
    SC_VEC(const struct sc_ast_window *) v = {0};
    uint32_t from = p->at - 1;
    do {
        struct sc_ast_window *w = SC_NEW(p->a, struct sc_ast_window);
        SC_TRY_ALLOC(w);
        SC_TRY(sc_p_ident(p, &w->name));
        SC_TRY(sc_p_expect_kw(p, SC_KW_AS));
        SC_TRY(window(p, w));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, w));
        for (size_t i = 0; i + 1 < v.n; i++)
            if (sc_str_eq(v.v[i]->name, w->name))
                return sc_error_at(SC_ERR(DUPLICATED_WINDOW, {"windowName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(w->name))}), sc_p_place(p, from));
    } while (sc_p_take(p, SC_TK_COMMA));
    *ret = v.v;
    *ret_n = (uint32_t)v.n;
    return NULL;
}
