/* Operators, loosest first:
 *   OR  AND  NOT
 *   BETWEEN IN LIKE RLIKE IS (one of them)
 *   = <=> != < <= > >=    |    ^    &    << >> >>>    + - ||    * / % DIV    unary - + ~
 * Chains of one operator are read in a loop; AND and OR become one node, others a tree that leans to the left. */
#include "parser.h"

/* FNV-1a of the tokens up to the one at hand: blanks and the case of letters do not count. */
static uint64_t print_of(const struct sc_parser *p, uint32_t from) {
    uint64_t h = UINT64_C(14695981039346656037);
    for (uint32_t i = from; i < p->at; i++) {
        for (uint32_t k = p->v[i].start; k < p->v[i].stop; k++) {
            uint8_t c = (uint8_t)p->text.p[k];
            h = (h ^ (p->v[i].kind == SC_TK_WORD ? (uint8_t)sc_lower((char)c) : c)) * UINT64_C(1099511628211);
        }
        h = (h ^ ' ') * UINT64_C(1099511628211);
    }
    return h;
}

struct sc_error *sc_p_node(struct sc_parser *p, enum sc_ast_expr_kind kind, uint32_t from, const sc_expr_ref *args, size_t n,
                           struct sc_ast_expr **ret) {
    struct sc_ast_expr *e = SC_NEW(p->a, struct sc_ast_expr);
    SC_TRY_ALLOC(e);
    e->kind = (uint8_t)kind;
    e->at = sc_p_place(p, from);
    if (kind == SC_A_SUBQUERY || kind == SC_A_EXISTS || kind == SC_A_IN_QUERY) e->print = print_of(p, from);
    e->depth = 1;
    if (n) {
        sc_expr_ref *copy = SC_NEW_N(p->a, sc_expr_ref, n);
        SC_TRY_ALLOC(copy);
        memcpy(copy, args, n * sizeof *copy);
        e->args = copy;
        e->n_args = (uint32_t)n;
    }
    for (size_t i = 0; i < n; i++) SC_TRY(sc_p_height(p, &e->depth, args[i]->depth));
    *ret = e;
    return NULL;
}

struct sc_error *sc_p_fn(struct sc_parser *p, const char *name, enum sc_ast_form form, uint32_t from, const sc_expr_ref *args, size_t n,
                         struct sc_ast_expr **ret) {
    struct sc_str *part = SC_NEW(p->a, struct sc_str);
    SC_TRY_ALLOC(part);
    *part = sc_str_c(name);
    SC_TRY(sc_p_node(p, SC_A_CALL, from, args, n, ret));
    (*ret)->form = (uint8_t)form;
    (*ret)->name = (struct sc_ast_name){.n = 1, .parts = part, .at = (*ret)->at};
    return NULL;
}

static struct sc_error *operation(struct sc_parser *p, const char *name, uint32_t from, sc_expr_ref a, sc_expr_ref b, struct sc_ast_expr **ret) {
    return sc_p_fn(p, name, SC_FORM_OPERATOR, from, (sc_expr_ref[]){a, b}, b ? 2 : 1, ret);
}

/* ---- values ---- */

struct operator {
    const char *name;
    uint8_t level, tokens; /* level 0: no operator */
};

/* > > without a gap is one sign; the lexer cannot tell it from the end of ARRAY<ARRAY<INT>>. */
static struct operator greater(const struct sc_parser *p) {
    const struct sc_tok *a = sc_p_tok(p), *b = sc_p_ahead(p, 1), *c = sc_p_ahead(p, 2);
    if (b->kind != SC_TK_GT || b->start != a->stop) return (struct operator){">", 1, 1};
    if (c->kind != SC_TK_GT || c->start != b->stop) return (struct operator){">>", 5, 2};
    return (struct operator){">>>", 5, 3};
}

static struct operator infix(const struct sc_parser *p) {
    static const struct operator signs[] = {
        [SC_TK_EQ] = {"=", 1, 1}, [SC_TK_NULL_EQ] = {"<=>", 1, 1}, [SC_TK_NE] = {"!=", 1, 1}, [SC_TK_LT] = {"<", 1, 1},
        [SC_TK_LE] = {"<=", 1, 1}, [SC_TK_GE] = {">=", 1, 1}, [SC_TK_PIPE] = {"|", 2, 1}, [SC_TK_HAT] = {"^", 3, 1},
        [SC_TK_AMP] = {"&", 4, 1}, [SC_TK_SHIFT_LEFT] = {"<<", 5, 1}, [SC_TK_PLUS] = {"+", 6, 1}, [SC_TK_MINUS] = {"-", 6, 1},
        [SC_TK_CONCAT] = {"||", 6, 1}, [SC_TK_STAR] = {"*", 7, 1}, [SC_TK_SLASH] = {"/", 7, 1}, [SC_TK_PERCENT] = {"%", 7, 1},
        [SC_TK_BAD] = {NULL, 0, 0},
    };
    const struct sc_tok *t = sc_p_tok(p);
    if (t->kind == SC_TK_GT) return greater(p);
    if (t->kw == SC_KW_DIV && sc_p_begins_operand(p, sc_p_ahead(p, 1))) return (struct operator){"div", 7, 1};
    return signs[t->kind];
}

static struct sc_error *unary(struct sc_parser *p, struct sc_ast_expr **ret) {
    enum sc_tk k = (enum sc_tk)sc_p_tok(p)->kind, next = (enum sc_tk)sc_p_ahead(p, 1)->kind;
    bool number = next >= SC_TK_INT && next <= SC_TK_BIGDECIMAL;
    if ((k != SC_TK_MINUS && k != SC_TK_PLUS && k != SC_TK_TILDE) || (k == SC_TK_MINUS && number)) return sc_p_primary(p, ret);
    uint32_t from = p->at;
    struct sc_ast_expr *e;
    SC_TRY(sc_p_enter(p));
    sc_p_next(p);
    SC_TRY(unary(p, &e));
    sc_p_leave(p);
    return operation(p, k == SC_TK_MINUS ? "negative" : k == SC_TK_PLUS ? "positive" : "~", from, e, NULL, ret);
}

static struct sc_error *climb(struct sc_parser *p, unsigned level, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_expr *left, *right;
    SC_TRY(unary(p, &left));
    for (struct operator o; (o = infix(p)).level >= level;) {
        p->at += o.tokens;
        SC_TRY(climb(p, o.level + 1u, &right));
        SC_TRY(operation(p, o.name, from, left, right, &left));
    }
    *ret = left;
    return NULL;
}

struct sc_error *sc_p_value(struct sc_parser *p, struct sc_ast_expr **ret) { return climb(p, 1, ret); }

/* ---- predicates ---- */

static struct sc_error *in(struct sc_parser *p, uint32_t from, sc_expr_ref left, struct sc_ast_expr **ret) {
    if (sc_p_begins_query(p, 1)) {
        struct sc_ast_query *q;
        sc_p_next(p);
        SC_TRY(sc_p_query(p, &q));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        SC_TRY(sc_p_node(p, SC_A_IN_QUERY, from, &left, 1, ret));
        (*ret)->query = q;
        return sc_p_height(p, &(*ret)->depth, q->depth);
    }
    sc_expr_list args = {0};
    SC_TRY_ALLOC(sc_vec_push(p->a, &args, left));
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    if (sc_p_take(p, SC_TK_RPAREN)) return sc_error_at(SC_ERR(EMPTY_IN), sc_p_place(p, from));
    SC_TRY(sc_p_exprs(p, &args));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return sc_p_node(p, SC_A_IN, from, args.v, args.n, ret);
}

/* LIKE ANY (…), its NOT included in the name. */
static struct sc_error *like_many(struct sc_parser *p, uint32_t from, sc_expr_ref left, const char *name, struct sc_ast_expr **ret) {
    sc_expr_list args = {0};
    sc_p_next(p);
    sc_p_next(p);
    if (sc_p_is(p, SC_TK_RPAREN)) return sc_error_at(SC_ERR(INVALID_CLAUSE, {"msg", "LIKE ANY, SOME and ALL require at least one pattern"}), sc_p_place(p, from));
    SC_TRY_ALLOC(sc_vec_push(p->a, &args, left));
    SC_TRY(sc_p_exprs(p, &args));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    return sc_p_fn(p, name, SC_FORM_OPERATOR, from, args.v, args.n, ret);
}

static struct sc_error *like(struct sc_parser *p, uint32_t from, sc_expr_ref left, bool ignore_case, bool *negated, struct sc_ast_expr **ret) {
    static const char *const names[2][2][2] = {{{"like any", "like all"}, {"not like any", "not like all"}},
                                               {{"ilike any", "ilike all"}, {"not ilike any", "not ilike all"}}};
    bool all = sc_p_is_kw(p, SC_KW_ALL), many = all || sc_p_is_kw(p, SC_KW_ANY) || sc_p_is_kw(p, SC_KW_SOME);
    if (many && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN) {
        const char *name = names[ignore_case][*negated][all];
        *negated = false;
        return like_many(p, from, left, name, ret);
    }
    struct sc_ast_expr *pattern, *esc = NULL;
    struct sc_str s;
    SC_TRY(sc_p_value(p, &pattern));
    uint32_t at = p->at + 1;
    if (sc_p_is_kw(p, SC_KW_ESCAPE) && sc_p_is_string(p, sc_p_ahead(p, 1))) {
        sc_p_next(p);
        SC_TRY(sc_p_string(p, &s));
        size_t chars = 0;
        for (size_t i = 0; i < s.n; i++) chars += ((unsigned char)s.p[i] & 0xc0) != 0x80;
        if (chars != 1)
            return sc_error_at(SC_ERR(INVALID_ESCAPE_CHAR, {"invalidEscape", SC_F("\"" SC_STR_FMT "\"", SC_STR_ARG(s))}), sc_p_place(p, at));
        SC_TRY(sc_p_str_literal(p, at, s, &esc));
    }
    return sc_p_fn(p, ignore_case ? "ilike" : "like", SC_FORM_OPERATOR, from, (sc_expr_ref[]){left, pattern, esc}, esc ? 3 : 2, ret);
}

/* Where NOT is a part of a predicate. */
static struct sc_error *no_bang(const struct sc_parser *p) {
    return !sc_p_is(p, SC_TK_BANG) || p->bang_is_not ? NULL : sc_error_at(SC_ERR(BANG_FOR_NOT, {"clause", "!"}), sc_p_place(p, p->at));
}

/* x IS …; NOT is read here and told by *negated. */
static struct sc_error *is(struct sc_parser *p, uint32_t from, sc_expr_ref left, bool *negated, struct sc_ast_expr **ret) {
    SC_TRY(no_bang(p));
    *negated = sc_p_take_kw(p, SC_KW_NOT) || sc_p_take(p, SC_TK_BANG);
    uint32_t at = p->at;
    struct sc_ast_expr *right;
    enum sc_kw k = (enum sc_kw)sc_p_tok(p)->kw;
    if (k == SC_KW_NULL || k == SC_KW_UNKNOWN) {
        const char *name = *negated ? "isnotnull" : "isnull";
        sc_p_next(p);
        *negated = false;
        return operation(p, name, from, left, NULL, ret);
    }
    if (k == SC_KW_DISTINCT) {
        sc_p_next(p);
        SC_TRY(sc_p_expect_kw(p, SC_KW_FROM));
        SC_TRY(sc_p_value(p, &right));
        *negated = !*negated;
    } else if (k == SC_KW_TRUE || k == SC_KW_FALSE) {
        sc_p_next(p);
        SC_TRY(sc_p_literal(p, at, sc_type_of(SC_T_BOOLEAN), (struct sc_value){.i = k == SC_KW_TRUE}, &right));
    } else {
        return sc_p_unexpected(p);
    }
    return operation(p, "<=>", from, left, right, ret);
}

static struct sc_error *between(struct sc_parser *p, uint32_t from, sc_expr_ref left, struct sc_ast_expr **ret) {
    struct sc_ast_expr *low, *high;
    SC_TRY(sc_p_value(p, &low));
    SC_TRY(sc_p_expect_kw(p, SC_KW_AND));
    SC_TRY(sc_p_value(p, &high));
    return sc_p_fn(p, "between", SC_FORM_OPERATOR, from, (sc_expr_ref[]){left, low, high}, 3, ret);
}

/* The predicate's word `i` tokens ahead, if it is one and not a name that follows the value. */
static enum sc_kw predicate_word(const struct sc_parser *p, uint32_t i) {
    const struct sc_tok *next = sc_p_ahead(p, i + 1);
    switch (sc_p_ahead(p, i)->kw) {
    case SC_KW_IN:
        return next->kind == SC_TK_LPAREN ? SC_KW_IN : SC_KW_NO_WORD;
    case SC_KW_IS:
        return next->kind == SC_TK_WORD || next->kind == SC_TK_BANG ? SC_KW_IS : SC_KW_NO_WORD;
    case SC_KW_BETWEEN:
    case SC_KW_LIKE:
    case SC_KW_ILIKE:
    case SC_KW_RLIKE:
    case SC_KW_REGEXP:
        return sc_p_begins_operand(p, next) ? (enum sc_kw)sc_p_ahead(p, i)->kw : SC_KW_NO_WORD;
    default:
        return SC_KW_NO_WORD;
    }
}

static struct sc_error *predicated(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_expr *left, *pattern;
    SC_TRY(sc_p_value(p, &left));
    *ret = left;
    bool negated = sc_p_is_kw(p, SC_KW_NOT) || sc_p_is(p, SC_TK_BANG);
    enum sc_kw k = predicate_word(p, negated);
    if (!k || (negated && k == SC_KW_IS)) return NULL;
    SC_TRY(no_bang(p));
    p->at += negated + 1u;
    switch (k) {
    case SC_KW_BETWEEN:
        SC_TRY(between(p, from, left, ret));
        break;
    case SC_KW_IN:
        SC_TRY(in(p, from, left, ret));
        break;
    case SC_KW_LIKE:
    case SC_KW_ILIKE:
        SC_TRY(like(p, from, left, k == SC_KW_ILIKE, &negated, ret));
        break;
    case SC_KW_IS:
        SC_TRY(is(p, from, left, &negated, ret));
        break;
    default:
        SC_TRY(sc_p_value(p, &pattern));
        SC_TRY(operation(p, "rlike", from, left, pattern, ret));
    }
    return negated ? operation(p, "not", from, *ret, NULL, ret) : NULL;
}

/* ---- AND, OR, NOT ---- */

static struct sc_error *negation(struct sc_parser *p, struct sc_ast_expr **ret) {
    bool is_not = (sc_p_is_kw(p, SC_KW_NOT) || sc_p_is(p, SC_TK_BANG)) && sc_p_begins_operand(p, sc_p_ahead(p, 1));
    if (!is_not) return predicated(p, ret);
    uint32_t from = p->at;
    struct sc_ast_expr *e;
    SC_TRY(sc_p_enter(p));
    sc_p_next(p);
    SC_TRY(negation(p, &e));
    sc_p_leave(p);
    return operation(p, "not", from, e, NULL, ret);
}

static struct sc_error *conjunction(struct sc_parser *p, bool or, struct sc_ast_expr **ret) {
    enum sc_kw k = or ? SC_KW_OR : SC_KW_AND;
    uint32_t from = p->at;
    struct sc_ast_expr *e;
    sc_expr_list args = {0};
    SC_TRY(or ? conjunction(p, false, &e) : negation(p, &e));
    *ret = e;
    if (!sc_p_is_kw(p, k) || !sc_p_begins_operand(p, sc_p_ahead(p, 1))) return NULL;
    SC_TRY_ALLOC(sc_vec_push(p->a, &args, e));
    while (sc_p_take_kw(p, k)) {
        SC_TRY(or ? conjunction(p, false, &e) : negation(p, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, &args, e));
    }
    return sc_p_fn(p, or ? "or" : "and", SC_FORM_OPERATOR, from, args.v, args.n, ret);
}

struct sc_error *sc_p_expr(struct sc_parser *p, struct sc_ast_expr **ret) { return conjunction(p, true, ret); }

/* ---- lists ---- */

struct sc_error *sc_p_exprs(struct sc_parser *p, sc_expr_list *ret) {
    do {
        struct sc_ast_expr *e;
        SC_TRY(sc_p_expr(p, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, ret, e));
    } while (sc_p_take(p, SC_TK_COMMA));
    return NULL;
}

struct sc_error *sc_p_named(struct sc_parser *p, struct sc_ast_expr **ret) {
    uint32_t from = p->at;
    struct sc_ast_expr *e;
    struct sc_ast_name name = {0};
    SC_TRY(sc_p_expr(p, &e));
    *ret = e;
    bool as = sc_p_is_kw(p, SC_KW_AS) && (sc_p_is_name(p, sc_p_ahead(p, 1)) || sc_p_ahead(p, 1)->kind == SC_TK_LPAREN);
    if (!as && !sc_p_is_alias(p, false)) return NULL;
    if (as) sc_p_next(p);
    if (sc_p_is(p, SC_TK_LPAREN)) SC_TRY(sc_p_ident_list(p, &name.parts, &name.n));
    else SC_TRY(sc_p_push_part(p, &name));
    SC_TRY(sc_p_no_dash(p, p->at - 1));
    SC_TRY(sc_p_node(p, SC_A_ALIAS, from, &(sc_expr_ref){e}, 1, ret));
    (*ret)->name = name;
    return NULL;
}

struct sc_error *sc_p_named_exprs(struct sc_parser *p, sc_expr_list *ret) {
    do {
        struct sc_ast_expr *e;
        SC_TRY(sc_p_named(p, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, ret, e));
    } while (sc_p_take(p, SC_TK_COMMA));
    return NULL;
}

struct sc_error *sc_p_sort_items(struct sc_parser *p, const struct sc_ast_sort **ret, uint32_t *ret_n) {
    return sc_p_sort_list(p, true, ret, ret_n);
}

void sc_p_sort_direction(struct sc_parser *p, struct sc_ast_sort *s) {
    s->desc = sc_p_take_kw(p, SC_KW_DESC);
    if (!s->desc) sc_p_take_kw(p, SC_KW_ASC);
    s->nulls_last = s->desc;
    if (sc_p_take_kw2(p, SC_KW_NULLS, SC_KW_LAST)) s->nulls_last = true;
    else if (sc_p_take_kw2(p, SC_KW_NULLS, SC_KW_FIRST)) s->nulls_last = false;
}

struct sc_error *sc_p_sort_list(struct sc_parser *p, bool several, const struct sc_ast_sort **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_ast_sort) v = {0};
    do {
        uint32_t from = p->at;
        struct sc_ast_expr *e;
        SC_TRY(sc_p_expr(p, &e));
        struct sc_ast_sort s = {.expr = e};
        sc_p_sort_direction(p, &s);
        s.at = sc_p_place(p, from);
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, s));
    } while (several && sc_p_take(p, SC_TK_COMMA));
    *ret = v.v;
    *ret_n = (uint32_t)v.n;
    return NULL;
}

struct sc_error *sc_p_sort_height(struct sc_parser *p, uint16_t *depth, const struct sc_ast_sort *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_p_height(p, depth, v[i].expr->depth));
    return NULL;
}

bool sc_p_is_all(const struct sc_ast_expr *e) {
    return e->kind == SC_A_COLUMN && e->name.n == 1 && !e->name.quoted && sc_str_ieqc(e->name.parts[0], "all");
}
