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
        if (sc_p_is_word(p, 0, "unique") || sc_p_is_word(p, 0, "check") || sc_p_words(p, "PRIMARY KEY") ||
            sc_p_is_word(p, 0, "references") || sc_p_is_word(p, 0, "constraint"))
            return sc_error_at(SC_ERR(FUNCTION_CONSTRAINED_PARAMETER), sc_p_place(p, from));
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

/* What may stand between the signature and RETURN: one of each kind. */
enum kind { COMMENT, COLLATION, LANGUAGE, SPECIFIC, DETERMINISM, DATA_ACCESS, NULL_CALL, SECURITY };

static const struct characteristic {
    const char *words;
    uint8_t kind;
    bool refused; /* Spark knows it, and takes it for no function in SQL */
} characteristics[] = {
    {"COMMENT", COMMENT},
    {"DEFAULT COLLATION", COLLATION},
    {"LANGUAGE SQL", LANGUAGE},
    {"LANGUAGE", LANGUAGE, true},
    {"SPECIFIC", SPECIFIC, true},
    {"DETERMINISTIC", DETERMINISM},
    {"NOT DETERMINISTIC", DETERMINISM},
    {"CONTAINS SQL", DATA_ACCESS},
    {"READS SQL DATA", DATA_ACCESS},
    {"NO SQL", DATA_ACCESS, true},
    {"MODIFIES SQL DATA", DATA_ACCESS, true},
    {"CALLED ON NULL INPUT", NULL_CALL},
    {"RETURNS NULL ON NULL INPUT", NULL_CALL, true},
    {"SQL SECURITY DEFINER", SECURITY},
    {"SQL SECURITY INVOKER", SECURITY, true},
};

static struct sc_error *characteristic_list(struct sc_parser *p, struct sc_ast_function *f) {
    for (uint32_t said = 0;;) {
        const struct characteristic *c = characteristics, *end = c + SC_COUNTOF(characteristics);
        uint32_t from = p->at, n = 0;
        while (c < end && !(n = sc_p_words(p, c->words))) c++;
        if (c == end) return NULL;
        if (said >> c->kind & 1) return sc_error_at(SC_ERR(CLAUSE_TWICE, {"clauseName", c->words}), sc_p_place(p, from));
        if (c->refused)
            return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", SC_F("%s is not allowed in the definition of a SQL function", c->words)}), sc_p_place(p, from));
        said |= 1u << c->kind;
        p->at += n;
        if (c->kind == DATA_ACCESS) {
            f->contains_sql = strcmp(c->words, "CONTAINS SQL") == 0;
            f->reads_data = !f->contains_sql;
        }
        if (c->kind == COMMENT) SC_TRY(sc_p_string(p, &f->comment));
        if (c->kind == COLLATION) SC_TRY(sc_p_collation(p, from, &f->collation));
    }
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

/* 'class' [USING JAR 'path', …] */
static struct sc_error *java_class(struct sc_parser *p, struct sc_ast_function *f) {
    SC_VEC(struct sc_str) jars = {0};
    SC_TRY(sc_p_string(p, &f->java_class));
    for (bool more = sc_p_take_kw(p, SC_KW_USING); more; more = sc_p_take(p, SC_TK_COMMA)) {
        struct sc_str path;
        if (sc_p_take_word(p, "file") || sc_p_take_word(p, "archive"))
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "USING FILE and USING ARCHIVE; put the files into the function's JAR"});
        if (!sc_p_take_word(p, "jar")) return sc_p_unexpected(p);
        SC_TRY(sc_p_string(p, &path));
        SC_TRY_ALLOC(sc_vec_push(p->a, &jars, path));
    }
    f->jars = jars.v;
    f->n_jars = (uint32_t)jars.n;
    return NULL;
}

struct sc_error *sc_p_create_function(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_function *f = &s->function;
    column_list params = {0}, returns = {0};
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
    if (sc_p_take_kw(p, SC_KW_AS)) return java_class(p, f);
    SC_TRY(columns(p, true, &params));
    if (!sc_p_words(p, "RETURNS NULL ON") && sc_p_take_word(p, "returns")) {
        f->is_table = sc_p_is_kw(p, SC_KW_TABLE);
        if (f->is_table) sc_p_next(p);
        if (f->is_table && sc_p_is(p, SC_TK_LPAREN)) SC_TRY(columns(p, false, &returns));
        if (!f->is_table) SC_TRY(sc_p_type(p, &f->returns));
    }
    SC_TRY(characteristic_list(p, f));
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
