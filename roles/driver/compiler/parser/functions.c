/* CREATE FUNCTION f(a INT DEFAULT 1) RETURNS … RETURN …: functions written in SQL. */
#include "parser.h"

typedef SC_VEC(struct sc_ast_column) column_list;

/* a INT [NOT NULL] [DEFAULT 1] [COMMENT 'x'], … in parentheses, maybe none. */
static struct sc_error *columns(struct sc_parser *p, bool params, column_list *ret) {
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    if (params && sc_p_take(p, SC_TK_RPAREN)) return NULL;
    do {
        struct sc_ast_column c = {0};
        uint32_t from = p->at;
        SC_TRY(sc_p_ident(p, &c.name));
        if (params || (!sc_p_is(p, SC_TK_COMMA) && !sc_p_is(p, SC_TK_RPAREN))) SC_TRY(sc_p_type(p, &c.type));
        if (sc_p_take_kw2(p, SC_KW_NOT, SC_KW_NULL)) return sc_error_at(SC_ERR(FUNCTION_NOT_NULL, {"input", "NOT NULL"}), sc_p_place(p, from));
        if (sc_p_is_word(p, 0, "generated")) return sc_error_at(SC_ERR(FUNCTION_GENERATED_PARAMETER), sc_p_place(p, from));
        if (params && sc_p_take_kw(p, SC_KW_DEFAULT)) {
            struct sc_ast_expr *e;
            SC_TRY(sc_p_expr(p, &e));
            c.default_value = e;
        }
        if (sc_p_take_kw(p, SC_KW_COMMENT)) SC_TRY(sc_p_string(p, &c.comment));
        c.at = sc_p_place(p, from);
        SC_TRY_ALLOC(sc_vec_push(p->a, ret, c));
    } while (sc_p_take(p, SC_TK_COMMA));
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* What may stand between the signature and RETURN; *ret false when none of it is at hand. */
static struct sc_error *characteristic(struct sc_parser *p, struct sc_ast_function *f, bool *ret) {
    struct sc_str language;
    *ret = true;
    if (sc_p_take_kw(p, SC_KW_COMMENT)) return sc_p_string(p, &f->comment);
    if (sc_p_take_word(p, "language")) {
        SC_TRY(sc_p_ident(p, &language));
        return sc_str_ieqc(language, "sql") ? NULL : SC_ERR(UNSUPPORTED_FEATURE, {"feature", "functions in other languages than SQL"});
    }
    if (sc_p_is_kw(p, SC_KW_NOT)) {
        sc_p_next(p);
        if (!sc_p_take_word(p, "deterministic")) return sc_p_unexpected(p);
        f->volatile_said = true;
        return NULL;
    }
    if (sc_p_take_word(p, "deterministic")) return NULL;
    if (sc_p_take_word(p, "contains")) return sc_p_take_word(p, "sql") ? NULL : sc_p_unexpected(p);
    if (sc_p_take_word(p, "reads")) return sc_p_take_word(p, "sql") && sc_p_take_word(p, "data") ? NULL : sc_p_unexpected(p);
    if (sc_p_take_word(p, "sql")) { /* SQL SECURITY DEFINER */
        if (!sc_p_take_word(p, "security")) return sc_p_unexpected(p);
        return sc_p_take_word(p, "definer") || sc_p_take_word(p, "invoker") ? NULL : sc_p_unexpected(p);
    }
    *ret = false;
    return NULL;
}

static struct sc_error *body(struct sc_parser *p, struct sc_ast_function *f) {
    struct sc_ast_query *q;
    struct sc_ast_expr *e;
    uint32_t from = p->at;
    f->body_is_query = sc_p_begins_query(p, 0) && !sc_p_is(p, SC_TK_LPAREN);
    if (f->body_is_query) SC_TRY(sc_p_query(p, &q));
    else SC_TRY(sc_p_expr(p, &e));
    f->body = sc_p_source(p, from);
    f->body_at = sc_p_place(p, from);
    return NULL;
}

struct sc_error *sc_p_create_function(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_function *f = &s->function;
    column_list params = {0}, returns = {0};
    bool more = true;
    s->kind = SC_S_CREATE_FUNCTION;
    sc_p_next(p); /* CREATE */
    f->or_replace = sc_p_take_kw2(p, SC_KW_OR, SC_KW_REPLACE);
    f->temporary = sc_p_take_kw(p, SC_KW_TEMPORARY) || sc_p_take_kw(p, SC_KW_TEMP);
    SC_TRY(sc_p_expect_kw(p, SC_KW_FUNCTION));
    if (sc_p_take_kw2(p, SC_KW_IF, SC_KW_NOT)) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_EXISTS));
        f->if_not_exists = true;
    }
    SC_TRY(sc_p_name(p, &f->name));
    if (sc_p_is_kw(p, SC_KW_AS)) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "functions that are Java classes"});
    SC_TRY(columns(p, true, &params));
    if (sc_p_take_word(p, "returns")) {
        f->is_table = sc_p_is_kw(p, SC_KW_TABLE);
        if (f->is_table) sc_p_next(p);
        if (f->is_table && sc_p_is(p, SC_TK_LPAREN)) SC_TRY(columns(p, false, &returns));
        if (!f->is_table) SC_TRY(sc_p_type(p, &f->returns));
    }
    while (more) SC_TRY(characteristic(p, f, &more));
    if (!sc_p_take_word(p, "return")) return sc_p_unexpected(p);
    f->params = params.v;
    f->n_params = (uint32_t)params.n;
    f->columns = returns.v;
    f->n_columns = (uint32_t)returns.n;
    return body(p, f);
}

/* CREATE [OR REPLACE] [TEMPORARY] FUNCTION */
bool sc_p_begins_function(const struct sc_parser *p) {
    uint32_t i = 1;
    if (sc_p_ahead_kw(p, i, SC_KW_OR)) i += 2;
    if (sc_p_ahead_kw(p, i, SC_KW_TEMPORARY) || sc_p_ahead_kw(p, i, SC_KW_TEMP)) i++;
    return sc_p_ahead_kw(p, i, SC_KW_FUNCTION);
}
