/* Names. Any word may be one unless spark.sql.ansi.enforceReservedKeywords is set, so wherever a name is optional the words
 * that follow it tell whether it is meant as one. */
#include "parser.h"

bool sc_p_is_name(const struct sc_parser *p, const struct sc_tok *t) {
    if ((t->kw == SC_KW_LEFT || t->kw == SC_KW_RIGHT) && t[1].kind == SC_TK_LPAREN) return true; /* functions */
    if (t->kind == SC_TK_WORD) return !p->reserved || !sc_kw_reserved((enum sc_kw)t->kw);
    return t->kind == SC_TK_QUOTED || t->kind == SC_TK_NAMED || (t->kind == SC_TK_DSTRING && p->double_quoted);
}

bool sc_p_begins_operand(const struct sc_parser *p, const struct sc_tok *t) {
    if (t->kind <= SC_TK_BIGDECIMAL) return t->kind != SC_TK_END;
    switch (t->kind) {
    case SC_TK_LPAREN:
    case SC_TK_BANG:
    case SC_TK_PLUS:
    case SC_TK_MINUS:
    case SC_TK_STAR:
    case SC_TK_TILDE:
    case SC_TK_QUESTION:
    case SC_TK_COLON:
        return true;
    default:
        (void)p;
        return false;
    }
}

/* A quoted name: the quotes off, doubled ones halved. */
static struct sc_error *unquote(struct sc_parser *p, const struct sc_tok *t, struct sc_str *ret) {
    struct sc_str s = sc_p_text(p, t);
    char q = s.p[0], *out = sc_arena_alloc(p->a, s.n);
    SC_TRY_ALLOC(out);
    size_t n = 0;
    for (size_t i = 1; i + 1 < s.n; i++) {
        out[n++] = s.p[i];
        if (s.p[i] == q) i++;
    }
    *ret = (struct sc_str){out, n};
    return NULL;
}

bool sc_p_is_plain(struct sc_str s) {
    for (size_t i = 0; i < s.n; i++) {
        char c = sc_lower(s.p[i]);
        if (!((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '_')) return false;
    }
    return true;
}

static struct sc_error *invalid(const struct sc_parser *p, uint32_t from) {
    struct sc_str s = sc_p_source(p, from);
    return sc_error_at(SC_ERR(INVALID_IDENTIFIER, {"ident", SC_F(SC_STR_FMT, SC_STR_ARG(s))}), sc_p_place(p, from));
}

/* A parser of another text, one level deeper. */
static struct sc_error *within(const struct sc_parser *p, struct sc_str text, struct sc_parser *ret) {
    struct sc_tokens t = {0};
    size_t end;
    SC_TRY(sc_lex(p->a, text, 0, &t, &end));
    if (end < text.n) return SC_ERR(PARSE_SYNTAX, {"error", "';'"}, {"hint", ""}); /* something stands behind it */
    if (t.n == 1) return SC_ERR(PARSE_EMPTY);
    *ret = *p;
    ret->text = t.text;
    ret->v = t.v;
    ret->n = t.n;
    ret->at = 0;
    return sc_p_enter(ret);
}

struct sc_error *sc_p_name_in(const struct sc_parser *p, struct sc_str text, struct sc_ast_name *ret) {
    struct sc_parser in;
    SC_TRY(within(p, text, &in));
    SC_TRY(sc_p_dotted(&in, ret));
    return sc_p_expect(&in, SC_TK_END);
}

/* The name in the token IDENTIFIER('a.b'). */
static struct sc_error *named(struct sc_parser *p, bool is_whole, struct sc_ast_name *ret) {
    struct sc_str all = sc_p_text(p, sc_p_tok(p)), text = {0};
    struct sc_parser in;
    if (p->whole_names && !is_whole) return sc_p_unexpected(p);
    sc_p_next(p);
    struct sc_error *e = within(p, sc_str_sub(all, strlen("IDENTIFIER"), all.n), &in);
    if (!e) e = sc_p_expect(&in, SC_TK_LPAREN);
    if (!e) e = sc_p_string(&in, &text);
    if (!e) e = sc_p_name_in(p, text, ret);
    if (e && !e->fixed) e->at = sc_p_place(p, p->at - 1); /* its own counts in another text */
    return e;
}

struct sc_error *sc_p_ident(struct sc_parser *p, struct sc_str *ret) {
    const struct sc_tok *t = sc_p_tok(p);
    uint32_t from = p->at;
    if (t->kind == SC_TK_NAMED) {
        struct sc_ast_name n;
        SC_TRY(named(p, false, &n));
        *ret = n.parts[0];
        if (n.n == 1) return NULL;
        return sc_error_at(SC_ERR(NAME_TOO_LONG, {"identifier", SC_F(SC_STR_FMT, SC_STR_ARG(sc_p_source(p, from)))}, {"limit", "1"}), sc_p_place(p, from));
    }
    if (!sc_p_is_name(p, t)) return sc_p_unexpected(p);
    sc_p_next(p);
    if (t->kind != SC_TK_WORD) return unquote(p, t, ret);
    *ret = sc_p_text(p, t);
    return sc_p_is_plain(*ret) ? NULL : invalid(p, from);
}

static struct sc_error *append(struct sc_parser *p, struct sc_ast_name *n, struct sc_str part, bool quoted) {
    struct sc_str *parts = SC_NEW_N(p->a, struct sc_str, (size_t)n->n + 1);
    SC_TRY_ALLOC(parts);
    if (n->n) memcpy(parts, n->parts, n->n * sizeof *parts);
    if (quoted && n->n < 32) n->quoted |= (uint32_t)1 << n->n;
    parts[n->n] = part;
    n->parts = parts;
    return n->n++ < 64 ? NULL : sc_p_too_deep(p);
}

struct sc_error *sc_p_push_part(struct sc_parser *p, struct sc_ast_name *n) {
    struct sc_str part;
    bool quoted = !sc_p_is(p, SC_TK_WORD);
    SC_TRY(sc_p_ident(p, &part));
    return append(p, n, part, quoted);
}

struct sc_error *sc_p_push_parts(struct sc_parser *p, struct sc_ast_name *n) {
    struct sc_ast_name more;
    if (!sc_p_is(p, SC_TK_NAMED)) return sc_p_push_part(p, n);
    SC_TRY(named(p, false, &more));
    for (uint32_t i = 0; i < more.n; i++) SC_TRY(append(p, n, more.parts[i], i < 32 && more.quoted >> i & 1));
    return NULL;
}

struct sc_error *sc_p_no_dash(struct sc_parser *p, uint32_t from) {
    if (!sc_p_is(p, SC_TK_MINUS) || !sc_p_is_name(p, sc_p_ahead(p, 1))) return NULL;
    while (sc_p_take(p, SC_TK_MINUS)) sc_p_next(p);
    return invalid(p, from);
}

struct sc_error *sc_p_dotted(struct sc_parser *p, struct sc_ast_name *ret) {
    uint32_t from = p->at;
    *ret = (struct sc_ast_name){0};
    do SC_TRY(sc_p_push_parts(p, ret));
    while (sc_p_take(p, SC_TK_DOT));
    ret->at = sc_p_place(p, from);
    return sc_p_no_dash(p, from);
}

struct sc_error *sc_p_name(struct sc_parser *p, struct sc_ast_name *ret) {
    uint32_t from = p->at;
    struct sc_ast_expr *e;
    if (p->whole_names && sc_p_is(p, SC_TK_NAMED)) {
        SC_TRY(named(p, true, ret));
        ret->at = sc_p_place(p, from);
        return NULL;
    }
    if (!sc_p_is_kw(p, SC_KW_IDENTIFIER) || sc_p_ahead(p, 1)->kind != SC_TK_LPAREN) return sc_p_dotted(p, ret);
    p->at += 2;
    SC_TRY(sc_p_expr(p, &e));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    *ret = (struct sc_ast_name){.identifier = e, .at = sc_p_place(p, from)};
    return NULL;
}

struct sc_error *sc_p_idents(struct sc_parser *p, const struct sc_str **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_str) v = {0};
    do {
        struct sc_str s;
        SC_TRY(sc_p_ident(p, &s));
        SC_TRY(sc_p_no_dash(p, p->at - 1));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, s));
    } while (sc_p_take(p, SC_TK_COMMA));
    *ret = v.v;
    *ret_n = (uint32_t)v.n;
    return NULL;
}

struct sc_error *sc_p_ident_list(struct sc_parser *p, const struct sc_str **ret, uint32_t *ret_n) {
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    SC_TRY(sc_p_idents(p, ret, ret_n));
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* Does a SELECT without FROM follow the token at hand? Where a query need not reach the end of its text, Spark takes a
 * set operator before such a SELECT for a column alias. */
static bool precedes_bare_select(const struct sc_parser *p) {
    if (!sc_p_ahead_kw(p, 1, SC_KW_SELECT)) return false;
    for (uint32_t i = p->at + 2; i < p->n && p->v[i].kind != SC_TK_RPAREN && p->v[i].kw != SC_KW_SELECT; i++) {
        if (p->v[i].kw == SC_KW_FROM) return false;
        if (p->v[i].kind == SC_TK_LPAREN && p->v[i].match) i = p->v[i].match;
    }
    return true;
}

/* Does the word at hand begin a clause, going by what comes after it? */
static bool begins_clause(const struct sc_parser *p, bool of_table) {
    const struct sc_tok *next = sc_p_ahead(p, 1);
    bool end = next->kind == SC_TK_END; /* Spark takes the last word of SELECT 1 UNION for a name; that helps nobody */
    switch (sc_p_tok(p)->kw) {
    case SC_KW_DO: return p->in_script; /* FOR SELECT 1 FROM t DO */
    case SC_KW_GROUP:
    case SC_KW_ORDER:
    case SC_KW_SORT:
    case SC_KW_CLUSTER:
    case SC_KW_DISTRIBUTE:
        return next->kw == SC_KW_BY;
    case SC_KW_FROM:
    case SC_KW_WHERE:
    case SC_KW_HAVING:
    case SC_KW_QUALIFY:
        return end || sc_p_begins_operand(p, next);
    case SC_KW_LIMIT:
    case SC_KW_OFFSET:
    case SC_KW_WINDOW:
    case SC_KW_FOR:
    case SC_KW_AS:
        return sc_p_begins_operand(p, next);
    case SC_KW_UNION:
    case SC_KW_INTERSECT:
    case SC_KW_EXCEPT:
    case SC_KW_MINUS:
        if (p->open_ended && !of_table && precedes_bare_select(p)) return false;
        return end || next->kw == SC_KW_ALL || next->kw == SC_KW_DISTINCT || sc_p_begins_query(p, 1);
    case SC_KW_INSERT: /* FROM t INSERT INTO a SELECT x INSERT INTO b … */
        return next->kw == SC_KW_INTO || next->kw == SC_KW_OVERWRITE;
    case SC_KW_WITH:
        return next->kw == SC_KW_ROLLUP || next->kw == SC_KW_CUBE;
    case SC_KW_GROUPING:
        return next->kw == SC_KW_SETS;
    case SC_KW_LATERAL:
        return next->kw == SC_KW_VIEW;
    case SC_KW_TABLESAMPLE:
        return of_table && sc_p_begins_sample(p);
    case SC_KW_PIVOT:
        return of_table && next->kind == SC_TK_LPAREN;
    case SC_KW_UNPIVOT:
        return of_table && (next->kind == SC_TK_LPAREN || next->kw == SC_KW_INCLUDE || next->kw == SC_KW_EXCLUDE);
    case SC_KW_MAP: /* FROM t MAP a USING 'program' */
    case SC_KW_REDUCE:
        return of_table && sc_p_begins_transform(p, 0);
    case SC_KW_SELECT: /* FROM t SELECT a SELECT b */
        return sc_p_begins_operand(p, next);
    case SC_KW_APPROX: /* a JOIN b APPROX NEAREST … */
    case SC_KW_EXACT:
        return of_table && next->kw == SC_KW_NEAREST;
    case SC_KW_SET: /* UPDATE t SET a = 1 */
        return of_table && sc_p_is_name(p, next);
    default:
        return false;
    }
}

bool sc_p_is_alias(const struct sc_parser *p, bool of_table) {
    const struct sc_tok *t = sc_p_tok(p);
    if (!sc_p_is_name(p, t)) return false;
    if (t->kind != SC_TK_WORD) return true;
    if (of_table && (sc_p_begins_asof(p, 0) || sc_p_begins_match(p))) return false;
    return !(of_table && sc_kw_no_alias((enum sc_kw)t->kw)) && !begins_clause(p, of_table);
}

struct sc_error *sc_p_table_alias(struct sc_parser *p, struct sc_ast_alias *ret) {
    bool as = sc_p_is_kw(p, SC_KW_AS) && sc_p_is_name(p, sc_p_ahead(p, 1));
    /* In VALUES 1 AS (c), the word AS is the alias. */
    bool is_named_as = sc_p_is_kw(p, SC_KW_AS) && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN && !sc_p_begins_query(p, 1);
    if (!as && !is_named_as && !sc_p_is_alias(p, true)) return NULL;
    if (as) sc_p_next(p);
    if (sc_kw_no_alias((enum sc_kw)sc_p_tok(p)->kw)) return sc_p_unexpected(p);
    SC_TRY(sc_p_ident(p, &ret->name));
    return sc_p_is(p, SC_TK_LPAREN) ? sc_p_ident_list(p, &ret->columns, &ret->n_columns) : NULL;
}
