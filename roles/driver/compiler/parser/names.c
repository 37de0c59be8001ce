/* Names. Any word may be one unless spark.sql.ansi.enforceReservedKeywords is set, so wherever a name is optional the words
 * that follow it tell whether it is meant as one. */
#include "parser.h"

bool sc_p_is_name(const struct sc_parser *p, const struct sc_tok *t) {
    if ((t->kw == SC_KW_LEFT || t->kw == SC_KW_RIGHT) && t[1].kind == SC_TK_LPAREN) return true; /* functions */
    if (t->kind == SC_TK_WORD) return !p->reserved || !sc_kw_reserved((enum sc_kw)t->kw);
    return t->kind == SC_TK_QUOTED || (t->kind == SC_TK_DSTRING && p->double_quoted);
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

struct sc_error *sc_p_ident(struct sc_parser *p, struct sc_str *ret) {
    const struct sc_tok *t = sc_p_tok(p);
    if (t->kw == SC_KW_IDENTIFIER && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN && sc_p_is_string(p, sc_p_ahead(p, 2))) { /* IDENTIFIER('a') */
        p->at += 2;
        SC_TRY(sc_p_string(p, ret));
        return sc_p_expect(p, SC_TK_RPAREN);
    }
    if (!sc_p_is_name(p, t)) return sc_p_unexpected(p);
    uint32_t from = p->at;
    sc_p_next(p);
    if (t->kind != SC_TK_WORD) return unquote(p, t, ret);
    *ret = sc_p_text(p, t);
    return sc_p_is_plain(*ret) ? NULL : invalid(p, from);
}

struct sc_error *sc_p_push_part(struct sc_parser *p, struct sc_ast_name *n) {
    struct sc_str *parts = SC_NEW_N(p->a, struct sc_str, (size_t)n->n + 1);
    SC_TRY_ALLOC(parts);
    if (n->n) memcpy(parts, n->parts, n->n * sizeof *parts);
    if (sc_p_tok(p)->kind != SC_TK_WORD && n->n < 32) n->quoted |= (uint32_t)1 << n->n;
    SC_TRY(sc_p_ident(p, &parts[n->n]));
    n->parts = parts;
    return n->n++ < 64 ? NULL : sc_p_too_deep(p);
}

struct sc_error *sc_p_name(struct sc_parser *p, struct sc_ast_name *ret) {
    uint32_t from = p->at;
    *ret = (struct sc_ast_name){0};
    if (sc_p_is_kw(p, SC_KW_IDENTIFIER) && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN) {
        struct sc_ast_expr *e;
        sc_p_next(p);
        sc_p_next(p);
        SC_TRY(sc_p_expr(p, &e));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        ret->identifier = e;
    } else {
        do SC_TRY(sc_p_push_part(p, ret));
        while (sc_p_take(p, SC_TK_DOT));
        if (sc_p_is(p, SC_TK_MINUS) && sc_p_is_name(p, sc_p_ahead(p, 1))) { /* my-table: the error names all of it */
            while (sc_p_take(p, SC_TK_MINUS)) sc_p_next(p);
            return invalid(p, from);
        }
    }
    ret->at = sc_p_place(p, from);
    return NULL;
}

struct sc_error *sc_p_idents(struct sc_parser *p, const struct sc_str **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_str) v = {0};
    do {
        struct sc_str s;
        SC_TRY(sc_p_ident(p, &s));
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
        return end || next->kw == SC_KW_ALL || next->kw == SC_KW_DISTINCT || sc_p_begins_query(p, 1);
    case SC_KW_INSERT: /* FROM t INSERT INTO a SELECT x INSERT INTO b … */
        return next->kw == SC_KW_INTO || next->kw == SC_KW_OVERWRITE;
    case SC_KW_WITH:
        return next->kw == SC_KW_ROLLUP || next->kw == SC_KW_CUBE;
    case SC_KW_LATERAL:
        return next->kw == SC_KW_VIEW;
    case SC_KW_TABLESAMPLE:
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
    if (!as && !sc_p_is_alias(p, true)) return NULL;
    if (as) sc_p_next(p);
    if (sc_kw_no_alias((enum sc_kw)sc_p_tok(p)->kw)) return sc_p_unexpected(p);
    SC_TRY(sc_p_ident(p, &ret->name));
    return sc_p_is(p, SC_TK_LPAREN) ? sc_p_ident_list(p, &ret->columns, &ret->n_columns) : NULL;
}
