/* SHOW and DESCRIBE. */
#include "parser.h"

static struct sc_error *in_schema(struct sc_parser *p, struct sc_ast_name *ret) {
    return sc_p_take_kw(p, SC_KW_IN) || sc_p_take_kw(p, SC_KW_FROM) ? sc_p_name(p, ret) : NULL;
}

/* [LIKE] 'pattern' */
static struct sc_error *pattern(struct sc_parser *p, struct sc_ast_statement *s) {
    if (!sc_p_take_kw(p, SC_KW_LIKE) && !sc_p_is_string(p, sc_p_tok(p))) return NULL;
    s->show.has_pattern = true;
    return sc_p_string(p, &s->show.pattern);
}

static struct sc_error *list(struct sc_parser *p, struct sc_ast_statement *s, enum sc_ast_object what) {
    s->show.what = (uint8_t)what;
    SC_TRY(in_schema(p, &s->show.schema));
    return pattern(p, s);
}

static struct sc_error *show_functions(struct sc_parser *p, struct sc_ast_statement *s) {
    uint32_t from = p->at;
    s->show.what = SC_O_FUNCTION;
    SC_TRY(in_schema(p, &s->show.schema));
    bool like = sc_p_take_kw(p, SC_KW_LIKE);
    s->show.has_pattern = !sc_p_is(p, SC_TK_END);
    if (!s->show.has_pattern) return like ? sc_p_unexpected(p) : NULL;
    if (sc_p_is_string(p, sc_p_tok(p))) return sc_p_string(p, &s->show.pattern);
    struct sc_ast_name name; /* the old way: SHOW FUNCTIONS abs */
    SC_TRY(sc_p_dotted(p, &name));
    s->show.pattern = name.n ? name.parts[name.n - 1] : sc_p_source(p, from);
    return NULL;
}

static struct sc_error *show_properties(struct sc_parser *p, struct sc_ast_statement *s) {
    s->show.what = SC_O_PROPERTIES;
    SC_TRY(sc_p_name(p, &s->show.name));
    if (!sc_p_take(p, SC_TK_LPAREN)) return NULL;
    uint32_t from = p->at;
    struct sc_ast_name key;
    s->show.has_pattern = true;
    if (sc_p_is_string(p, sc_p_tok(p))) {
        SC_TRY(sc_p_string(p, &s->show.pattern));
    } else {
        SC_TRY(sc_p_dotted(p, &key));
        s->show.pattern = sc_p_source(p, from);
    }
    return sc_p_expect(p, SC_TK_RPAREN);
}

static struct sc_error *show_columns(struct sc_parser *p, struct sc_ast_statement *s) {
    s->show.what = SC_O_COLUMN;
    if (!sc_p_take_kw(p, SC_KW_IN)) SC_TRY(sc_p_expect_kw(p, SC_KW_FROM));
    SC_TRY(sc_p_name(p, &s->show.name));
    return in_schema(p, &s->show.schema);
}

struct sc_error *sc_p_show(struct sc_parser *p, struct sc_ast_statement *s) {
    uint32_t from = p->at;
    s->kind = SC_S_SHOW;
    sc_p_next(p);
    const struct sc_tok *t = sc_p_tok(p);
    sc_p_next(p);
    switch (t->kw) {
    case SC_KW_TABLES: return list(p, s, SC_O_TABLE);
    case SC_KW_VIEWS: return list(p, s, SC_O_VIEW);
    case SC_KW_DATABASES:
    case SC_KW_SCHEMAS:
    case SC_KW_NAMESPACES: return list(p, s, SC_O_SCHEMA);
    case SC_KW_CATALOGS: s->show.what = SC_O_CATALOG; return pattern(p, s);
    case SC_KW_COLUMNS: return show_columns(p, s);
    case SC_KW_FUNCTIONS: return show_functions(p, s);
    case SC_KW_TBLPROPERTIES: return show_properties(p, s);
    case SC_KW_TABLE:
        SC_TRY(sc_p_expect_kw(p, SC_KW_EXTENDED));
        s->show.extended = true;
        SC_TRY(list(p, s, SC_O_TABLE));
        if (!s->show.has_pattern) return sc_p_unexpected(p);
        return sc_p_partition(p, &s->show.partition, &s->show.n_partition);
    case SC_KW_CREATE:
        SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
        s->show.what = SC_O_CREATE;
        SC_TRY(sc_p_name(p, &s->show.name));
        s->show.as_serde = sc_p_take_kw2(p, SC_KW_AS, SC_KW_SERDE);
        return NULL;
    case SC_KW_CURRENT:
        s->show.what = SC_O_CURRENT_SCHEMA;
        return sc_p_take_schema(p) ? NULL : sc_p_unexpected(p);
    case SC_KW_PARTITIONS:
        s->show.what = SC_O_PARTITION;
        SC_TRY(sc_p_name(p, &s->show.name));
        return sc_p_partition(p, &s->show.partition, &s->show.n_partition);
    case SC_KW_PROCEDURES: s->show.what = SC_O_PROCEDURE; return in_schema(p, &s->show.schema);
    default:
        break;
    }
    struct sc_str scope = sc_p_text(p, t);
    if (sc_str_ieqc(scope, "collations")) {
        s->show.what = SC_O_COLLATION;
        return pattern(p, s);
    }
    if (p->v[from + 1].kind != SC_TK_NAMED && sc_p_take_kw(p, SC_KW_FUNCTIONS)) {
        if (sc_str_ieqc(scope, "system")) s->show.functions = SC_SHOW_SYSTEM;
        else if (sc_str_ieqc(scope, "user")) s->show.functions = SC_SHOW_USER;
        if (s->show.functions || sc_str_ieqc(scope, "all")) return show_functions(p, s);
        return sc_error_at(SC_ERR(SHOW_FUNCTIONS_SCOPE, {"scope", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(scope))}), sc_p_place(p, from + 1));
    }
    p->at = from + 1;
    return sc_p_unexpected(p);
}

/* ---- DESCRIBE ---- */

static struct sc_error *describe_function(struct sc_parser *p, struct sc_ast_statement *s) {
    s->describe.what = SC_O_FUNCTION;
    s->describe.extended = sc_p_is_kw(p, SC_KW_EXTENDED) && sc_p_ahead(p, 1)->kind != SC_TK_END;
    if (s->describe.extended) sc_p_next(p);
    if (sc_p_is_name(p, sc_p_tok(p))) return sc_p_name(p, &s->describe.name);
    if (sc_p_is(p, SC_TK_END)) return sc_p_unexpected(p);
    struct sc_str *sign = SC_NEW(p->a, struct sc_str); /* DESCRIBE FUNCTION + */
    uint32_t from = p->at;
    SC_TRY_ALLOC(sign);
    if (sc_p_is_string(p, sc_p_tok(p))) {
        SC_TRY(sc_p_string(p, sign));
    } else {
        while (!sc_p_is(p, SC_TK_END)) sc_p_next(p);
        *sign = sc_p_source(p, from);
    }
    s->describe.name = (struct sc_ast_name){.n = 1, .parts = sign, .at = sc_p_place(p, from)};
    return NULL;
}

static struct sc_error *describe_table(struct sc_parser *p, struct sc_ast_statement *s) {
    s->describe.what = SC_O_TABLE;
    if (sc_p_is_kw(p, SC_KW_TABLE) && sc_p_ahead(p, 1)->kind != SC_TK_END && sc_p_ahead(p, 1)->kind != SC_TK_DOT) sc_p_next(p);
    bool extended = sc_p_is_kw(p, SC_KW_EXTENDED) || sc_p_is_kw(p, SC_KW_FORMATTED);
    s->describe.extended = extended && sc_p_ahead(p, 1)->kind != SC_TK_END && sc_p_ahead(p, 1)->kind != SC_TK_DOT;
    if (s->describe.extended) sc_p_next(p);
    SC_TRY(sc_p_name(p, &s->describe.name));
    SC_TRY(sc_p_partition(p, &s->describe.partition, &s->describe.n_partition));
    if (!sc_p_is(p, SC_TK_END) && !sc_p_is_kw(p, SC_KW_AS)) SC_TRY(sc_p_dotted(p, &s->describe.column));
    s->describe.as_json = sc_p_take_kw2(p, SC_KW_AS, SC_KW_JSON);
    return NULL;
}

static bool begins_aspect(const struct sc_parser *p) {
    const struct sc_tok *next = sc_p_ahead(p, 1);
    return (sc_p_is_word(p, 0, "HISTORY") || sc_p_is_word(p, 0, "DETAIL")) && next->kw != SC_KW_AS && next->kw != SC_KW_PARTITION &&
           (sc_p_is_string(p, next) || sc_p_is_name(p, next));
}

/* HISTORY {name | 'path'} [LIMIT n], DETAIL {name | 'path'} */
static struct sc_error *describe_aspect(struct sc_parser *p, struct sc_ast_statement *s) {
    s->describe.what = SC_O_TABLE;
    s->describe.aspect = sc_p_is_word(p, 0, "HISTORY") ? SC_DESCRIBE_HISTORY : SC_DESCRIBE_DETAIL;
    s->describe.limit = UINT64_MAX;
    SC_TRY(sc_p_dotted(p, &s->describe.name));
    if (sc_p_is_string(p, sc_p_tok(p))) {
        SC_TRY(sc_p_name_or_path(p, &s->describe.subject));
    } else {
        SC_TRY(sc_p_name(p, &s->describe.subject));
        if (sc_p_is(p, SC_TK_END) && !s->describe.subject.identifier) s->describe.column = s->describe.subject;
    }
    return s->describe.aspect == SC_DESCRIBE_HISTORY && sc_p_take_kw(p, SC_KW_LIMIT) ? sc_p_uint(p, INT32_MAX, &s->describe.limit) : NULL;
}

struct sc_error *sc_p_describe(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_query *q;
    s->kind = SC_S_DESCRIBE;
    sc_p_next(p);
    const struct sc_tok *next = sc_p_ahead(p, 1);
    if (begins_aspect(p)) return describe_aspect(p, s);
    if (sc_p_is_kw(p, SC_KW_FUNCTION) && next->kind != SC_TK_END && next->kind != SC_TK_DOT) {
        sc_p_next(p);
        return describe_function(p, s);
    }
    if (sc_p_is_kw(p, SC_KW_PROCEDURE) && next->kind != SC_TK_END && next->kind != SC_TK_DOT) {
        sc_p_next(p);
        s->describe.what = SC_O_PROCEDURE;
        return sc_p_name(p, &s->describe.name);
    }
    if (next->kind != SC_TK_END && next->kind != SC_TK_DOT && sc_p_take_schema(p)) {
        s->describe.what = SC_O_SCHEMA;
        s->describe.extended = sc_p_is_kw(p, SC_KW_EXTENDED) && sc_p_ahead(p, 1)->kind != SC_TK_END;
        if (s->describe.extended) sc_p_next(p);
        return sc_p_name(p, &s->describe.name);
    }
    bool query = sc_p_is_kw(p, SC_KW_QUERY) && sc_p_begins_query(p, 1);
    /* DESCRIBE TABLE t is about a table, although TABLE t alone is a query */
    if (!query && (sc_p_is_kw(p, SC_KW_TABLE) || !sc_p_begins_query(p, 0))) return describe_table(p, s);
    if (query) sc_p_next(p);
    s->describe.what = SC_O_QUERY;
    SC_TRY(sc_p_query(p, &q));
    s->describe.query = q;
    return NULL;
}
