/* What operators work on: literals, columns, stars, parentheses, CASE, CAST, lambdas, and what may follow each of them:
 * .field [index] ::type COLLATE name :path */
#include "parser.h"

static struct sc_error *star(struct sc_parser *p, uint32_t from, struct sc_ast_name qualifier, struct sc_ast_expr **ret) {
    struct sc_ast_more *more = NULL;
    sc_p_next(p);
    if (sc_p_is_kw(p, SC_KW_EXCEPT) && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN && !sc_p_begins_query(p, 2)) {
        SC_VEC(struct sc_ast_name) v = {0};
        sc_p_next(p);
        do {
            struct sc_ast_name n;
            sc_p_next(p); /* ( or , */
            SC_TRY(sc_p_name(p, &n));
            SC_TRY_ALLOC(sc_vec_push(p->a, &v, n));
        } while (sc_p_is(p, SC_TK_COMMA));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        more = SC_NEW(p->a, struct sc_ast_more);
        SC_TRY_ALLOC(more);
        more->except = v.v;
        more->n_except = (uint32_t)v.n;
    }
    SC_TRY(sc_p_node(p, SC_A_STAR, from, NULL, 0, ret));
    (*ret)->name = qualifier;
    (*ret)->more = more;
    return NULL;
}

static struct sc_error *subquery(struct sc_parser *p, enum sc_ast_expr_kind kind, uint32_t from, struct sc_ast_expr **ret) {
    struct sc_ast_query *q;
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    SC_TRY(sc_p_query(p, &q));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    SC_TRY(sc_p_node(p, kind, from, NULL, 0, ret));
    (*ret)->query = q;
    return sc_p_height(p, &(*ret)->depth, q->depth);
}

/* x -> …, (x, y) -> … */
static struct sc_error *lambda(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_name params = {0};
    struct sc_ast_expr *body;
    if (sc_p_is(p, SC_TK_LPAREN)) SC_TRY(sc_p_ident_list(p, &params.parts, &params.n));
    else SC_TRY(sc_p_push_part(p, &params));
    params.at = sc_p_place(p, from);
    SC_TRY(sc_p_expect(p, SC_TK_ARROW));
    SC_TRY(sc_p_expr(p, &body));
    SC_TRY(sc_p_node(p, SC_A_LAMBDA, from, &(sc_expr_ref){body}, 1, ret));
    (*ret)->name = params;
    return NULL;
}

static struct sc_error *parentheses(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at, match = sc_p_tok(p)->match;
    if (match && p->v[match + 1].kind == SC_TK_ARROW) return lambda(p, ret);
    if (sc_p_begins_query(p, 1)) return subquery(p, SC_A_SUBQUERY, from, ret);
    sc_expr_list items = {0};
    sc_p_next(p);
    SC_TRY(sc_p_named_exprs(p, &items));
    bool row = items.n > 1;
    if (!row && items.v[0]->kind == SC_A_ALIAS) { /* (a b) */
        p->at--;
        return sc_p_unexpected(p);
    }
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    if (row) return sc_p_node(p, SC_A_ROW, from, items.v, items.n, ret);
    *ret = (struct sc_ast_expr *)(uintptr_t)items.v[0]; /* made a moment ago: still ours to write */
    return NULL;
}

static struct sc_error *parameter(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at, ordinal = 0;
    struct sc_ast_name name = {0};
    if (sc_p_take(p, SC_TK_COLON)) {
        SC_TRY(sc_p_push_part(p, &name));
        p->n_named++;
    } else {
        sc_p_next(p);
        ordinal = p->n_params++;
    }
    SC_TRY(sc_p_node(p, SC_A_PARAM, from, NULL, 0, ret));
    (*ret)->name = name;
    (*ret)->ordinal = ordinal;
    return NULL;
}

static struct sc_error *case_when(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_expr *value = NULL, *e;
    sc_expr_list args = {0};
    sc_p_next(p);
    if (!sc_p_is_kw(p, SC_KW_WHEN)) SC_TRY(sc_p_expr(p, &value));
    do {
        SC_TRY(sc_p_expect_kw(p, SC_KW_WHEN));
        uint32_t when = p->at;
        SC_TRY(sc_p_expr(p, &e));
        if (value) SC_TRY(sc_p_fn(p, "=", SC_FORM_OPERATOR, when, (sc_expr_ref[]){value, e}, 2, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, &args, e));
        SC_TRY(sc_p_expect_kw(p, SC_KW_THEN));
        SC_TRY(sc_p_expr(p, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, &args, e));
    } while (sc_p_is_kw(p, SC_KW_WHEN));
    if (sc_p_take_kw(p, SC_KW_ELSE)) {
        SC_TRY(sc_p_expr(p, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, &args, e));
    }
    SC_TRY(sc_p_expect_kw(p, SC_KW_END));
    return sc_p_node(p, SC_A_CASE, from, args.v, args.n, ret);
}

static struct sc_error *cast_node(struct sc_parser *p, uint32_t from, sc_expr_ref e, const struct sc_type *t, bool try_cast,
                                  struct sc_ast_expr **ret) {
    SC_TRY(sc_p_node(p, SC_A_CAST, from, &e, 1, ret));
    (*ret)->type = t;
    (*ret)->try_cast = try_cast;
    return NULL;
}

static struct sc_error *cast(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    bool try_cast = sc_p_is_kw(p, SC_KW_TRY_CAST);
    struct sc_ast_expr *e;
    const struct sc_type *t;
    sc_p_next(p);
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    SC_TRY(sc_p_expr(p, &e));
    SC_TRY(sc_p_expect_kw(p, SC_KW_AS));
    SC_TRY(sc_p_type(p, &t));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return cast_node(p, from, e, t, try_cast, ret);
}

/* t.`a.*`: the columns of t whose names fit. */
static struct sc_error *pattern(struct sc_parser *p, uint32_t from, struct sc_ast_name n, struct sc_ast_expr **ret) {
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    SC_TRY_ALLOC(more);
    more->pattern = n.parts[--n.n];
    SC_TRY(sc_p_node(p, SC_A_STAR, from, NULL, 0, ret));
    (*ret)->name = n;
    (*ret)->more = more;
    return NULL;
}

static bool is_pattern(const struct sc_parser *p, const struct sc_ast_name *n) {
    bool quoted = n->n && n->n <= 32 && n->quoted >> (n->n - 1) & 1;
    return p->name_patterns && p->in_items && quoted && !sc_p_is_plain(n->parts[n->n - 1]);
}

/* IDENTIFIER('a') is a whole column, so .b behind it is a field. It qualifies only a function or a star. */
static bool is_named_column(const struct sc_parser *p) {
    uint32_t i = 1;
    while (sc_p_ahead(p, i)->kind == SC_TK_DOT && sc_p_ahead(p, i + 1)->kind != SC_TK_STAR) i += 2;
    return sc_p_is(p, SC_TK_NAMED) && sc_p_ahead(p, i)->kind != SC_TK_DOT && sc_p_ahead(p, i)->kind != SC_TK_LPAREN;
}

/* a, a.b.c, a.*, a.f(…) */
static struct sc_error *name(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_name n = {0};
    if ((sc_p_is_kw(p, SC_KW_IDENTIFIER) && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN) || (p->whole_names && sc_p_is(p, SC_TK_NAMED))) {
        SC_TRY(sc_p_name(p, &n));
    } else {
        const bool is_whole = is_named_column(p);
        SC_TRY(sc_p_push_parts(p, &n));
        while (!is_whole && sc_p_is(p, SC_TK_DOT)) {
            sc_p_next(p);
            n.at = sc_p_place(p, from);
            if (sc_p_is(p, SC_TK_STAR)) return star(p, from, n, ret);
            SC_TRY(sc_p_push_parts(p, &n));
        }
        n.at = sc_p_place(p, from);
    }
    if (sc_p_is(p, SC_TK_LPAREN)) return sc_p_call(p, from, n, ret);
    if (is_pattern(p, &n)) return pattern(p, from, n, ret);
    SC_TRY(sc_p_node(p, SC_A_COLUMN, from, NULL, 0, ret));
    (*ret)->name = n;
    return NULL;
}

static struct sc_error *constant(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    enum sc_kw k = (enum sc_kw)sc_p_tok(p)->kw;
    sc_p_next(p);
    return sc_p_literal(p, from, sc_type_of(k == SC_KW_NULL ? SC_T_VOID : SC_T_BOOLEAN),
                        (struct sc_value){.null = k == SC_KW_NULL, .i = k == SC_KW_TRUE}, ret);
}

static struct sc_error *word(struct sc_parser *p, struct sc_ast_expr **ret) {
    const struct sc_tok *t = sc_p_tok(p), *next = sc_p_ahead(p, 1);
    bool call = next->kind == SC_TK_LPAREN;
    if (next->kind == SC_TK_ARROW) return lambda(p, ret);
    if (next->kind == SC_TK_DOT) return name(p, ret);
    switch (t->kw) {
    case SC_KW_NULL:
    case SC_KW_TRUE:
    case SC_KW_FALSE:
        if (!call) return constant(p, ret);
        break;
    case SC_KW_CASE:
        if (sc_p_begins_operand(p, next) && next->kw != SC_KW_FROM && next->kw != SC_KW_AS) return case_when(p, ret);
        break;
    case SC_KW_CAST:
    case SC_KW_TRY_CAST:
        if (call) return cast(p, ret);
        break;
    case SC_KW_EXISTS:
        if (call && sc_p_begins_query(p, 2)) {
            sc_p_next(p);
            return subquery(p, SC_A_EXISTS, p->at - 1, ret);
        }
        break;
    default:
        break;
    }
    SC_TRY(sc_p_typed_literal(p, ret));
    if (!*ret) SC_TRY(sc_p_keyword_call(p, ret));
    return *ret ? NULL : name(p, ret);
}

static struct sc_error *atom(struct sc_parser *p, struct sc_ast_expr **ret) {
    const struct sc_tok *t = sc_p_tok(p);
    uint32_t from = p->at;
    struct sc_str s;
    if (sc_p_is_string(p, t)) {
        SC_TRY(sc_p_string(p, &s));
        return sc_p_str_literal(p, from, s, ret);
    }
    if (sc_p_is_name(p, t) || t->kind == SC_TK_WORD) return word(p, ret);
    if (t->kind >= SC_TK_INT && t->kind <= SC_TK_BIGDECIMAL) return sc_p_number(p, false, ret);
    switch (t->kind) {
    case SC_TK_MINUS:
        return sc_p_number(p, true, ret);
    case SC_TK_STAR:
        return star(p, from, (struct sc_ast_name){0}, ret);
    case SC_TK_LPAREN:
        return parentheses(p, ret);
    case SC_TK_QUESTION:
    case SC_TK_COLON:
        return parameter(p, ret);
    default:
        return sc_p_unexpected(p);
    }
}

/* x:a.b[0]['c'], as the text behind the colon. */
static struct sc_error *path(struct sc_parser *p, uint32_t from, sc_expr_ref e, struct sc_ast_expr **ret) {
    uint32_t at = p->at;
    struct sc_ast_expr *text;
    struct sc_str part;
    if (!sc_p_is(p, SC_TK_LBRACKET)) SC_TRY(sc_p_ident(p, &part));
    for (;;) {
        if (sc_p_take(p, SC_TK_DOT)) {
            SC_TRY(sc_p_ident(p, &part));
        } else if (sc_p_take(p, SC_TK_LBRACKET)) {
            sc_p_next(p);
            SC_TRY(sc_p_expect(p, SC_TK_RBRACKET));
        } else {
            break;
        }
    }
    SC_TRY(sc_p_str_literal(p, at, sc_p_source(p, at), &text));
    return sc_p_fn(p, "semi_structured_extract", SC_FORM_KEYWORD, from, (sc_expr_ref[]){e, text}, 2, ret);
}

static struct sc_error *collate(struct sc_parser *p, uint32_t from, sc_expr_ref e, struct sc_ast_expr **ret) {
    uint32_t at = p->at;
    struct sc_ast_name collation;
    struct sc_ast_expr *text;
    SC_TRY(sc_p_dotted(p, &collation));
    SC_TRY(sc_p_str_literal(p, at, sc_p_collation_name(p, &collation), &text));
    return sc_p_fn(p, "collate", SC_FORM_KEYWORD, from, (sc_expr_ref[]){e, text}, 2, ret);
}

/* One thing that follows; *ret stays NULL when there is none. */
static struct sc_error *suffix(struct sc_parser *p, uint32_t from, sc_expr_ref e, struct sc_ast_expr **ret) {
    struct sc_ast_name field = {0};
    struct sc_ast_expr *index;
    const struct sc_type *t;
    *ret = NULL;
    if (sc_p_take(p, SC_TK_COLONS)) {
        SC_TRY(sc_p_type(p, &t));
        return cast_node(p, from, e, t, false, ret);
    }
    if (sc_p_is(p, SC_TK_DOT) && sc_p_is_name(p, sc_p_ahead(p, 1))) {
        sc_p_next(p);
        bool column = e->kind == SC_A_COLUMN && e->name.n && p->v[from].kind != SC_TK_NAMED; /* (a).b is a.b */
        if (column) field = e->name;
        SC_TRY(sc_p_push_part(p, &field));
        SC_TRY(sc_p_node(p, column ? SC_A_COLUMN : SC_A_FIELD, from, &e, !column, ret));
        (*ret)->name = field;
        return NULL;
    }
    if (sc_p_take(p, SC_TK_LBRACKET)) {
        SC_TRY(sc_p_value(p, &index));
        SC_TRY(sc_p_expect(p, SC_TK_RBRACKET));
        return sc_p_node(p, SC_A_SUBSCRIPT, from, (sc_expr_ref[]){e, index}, 2, ret);
    }
    if (sc_p_is_kw(p, SC_KW_COLLATE) && sc_p_is_name(p, sc_p_ahead(p, 1))) {
        sc_p_next(p);
        return collate(p, from, e, ret);
    }
    return sc_p_take(p, SC_TK_COLON) ? path(p, from, e, ret) : NULL;
}

struct sc_error *sc_p_primary(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_expr *e;
    SC_TRY(sc_p_enter(p)); /* whatever nests in an expression passes here */
    SC_TRY(atom(p, ret));
    for (;;) {
        SC_TRY(suffix(p, from, *ret, &e));
        if (!e) break;
        *ret = e;
    }
    sc_p_leave(p);
    return NULL;
}
