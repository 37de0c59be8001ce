/* CREATE VIEW, CREATE TABLE, CREATE SCHEMA. */
#include "parser.h"
#include "roles/driver/compiler/compile.h"

static struct sc_error *if_not_exists(struct sc_parser *p, bool *ret) {
    *ret = sc_p_take_kw2(p, SC_KW_IF, SC_KW_NOT);
    return *ret ? sc_p_expect_kw(p, SC_KW_EXISTS) : NULL;
}

static struct sc_error *provider(struct sc_parser *p, struct sc_ast_create *c) {
    return sc_p_take_kw(p, SC_KW_USING) ? sc_p_format(p, &c->format) : NULL;
}

static struct sc_error *as_query(struct sc_parser *p, struct sc_ast_create *c) {
    struct sc_ast_query *q;
    uint32_t from = p->at;
    SC_TRY(sc_p_query(p, &q));
    c->query = q;
    c->query_text = sc_p_source(p, from);
    return NULL;
}

struct sc_error *sc_p_default_collation(struct sc_parser *p, uint16_t *ret) {
    uint32_t from = p->at;
    return sc_p_take_kw2(p, SC_KW_DEFAULT, SC_KW_COLLATION) ? sc_p_collation(p, from, ret) : NULL;
}

/* Each clause stands once. */
static struct sc_error *check_once(const struct sc_parser *p, const struct sc_ast_create *c) {
    const struct {
        uint16_t kw;
        bool said;
        const char *name;
    } v[] = {{SC_KW_COMMENT, c->comment.p, "COMMENT"},           {SC_KW_TBLPROPERTIES, c->n_properties > 0, "TBLPROPERTIES"},
             {SC_KW_OPTIONS, c->n_options > 0, "OPTIONS"},       {SC_KW_LOCATION, c->location.p, "LOCATION"},
             {SC_KW_CLUSTERED, c->buckets.n > 0, "CLUSTERED BY"}, {SC_KW_PARTITIONED, c->n_partition || c->n_partition_columns, "PARTITIONED BY"}};
    for (size_t i = 0; i < SC_COUNTOF(v); i++)
        if (v[i].said && sc_p_is_kw(p, (enum sc_kw)v[i].kw)) return sc_error_at(SC_ERR(CLAUSE_TWICE, {"clauseName", v[i].name}), sc_p_place(p, p->at));
    return NULL;
}

/* One clause that tables and views share; *ret false when there is none. */
static struct sc_error *clause(struct sc_parser *p, struct sc_ast_create *c, bool *ret) {
    *ret = true;
    SC_TRY(check_once(p, c));
    if (sc_p_take_kw(p, SC_KW_COMMENT)) return sc_p_string(p, &c->comment);
    if (sc_p_take_kw(p, SC_KW_TBLPROPERTIES)) return sc_p_properties(p, true, &c->properties, &c->n_properties);
    if (sc_p_is_kw(p, SC_KW_DEFAULT) && sc_p_ahead_kw(p, 1, SC_KW_COLLATION)) return sc_p_default_collation(p, &c->collation);
    *ret = false;
    return NULL;
}

/* (a, b), (years(ts), …), or columns of their own: (a int, b string) */
static struct sc_error *partitioned_by(struct sc_parser *p, struct sc_ast_create *c) {
    const struct sc_tok *second = sc_p_ahead(p, 2);
    sc_expr_list keys = {0};
    if (second->kind == SC_TK_WORD) return sc_p_columns(p, true, &c->partition_columns, &c->n_partition_columns);
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    SC_TRY(sc_p_exprs(p, &keys));
    c->partition = keys.v;
    c->n_partition = (uint32_t)keys.n;
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* CLUSTERED BY (a, b) [SORTED BY (c [ASC])] INTO n BUCKETS */
static struct sc_error *clustered_by(struct sc_parser *p, struct sc_ast_create *c) {
    SC_VEC(struct sc_str) sorted = {0};
    uint64_t n;
    SC_TRY(sc_p_ident_list(p, &c->buckets.columns, &c->buckets.n_columns));
    if (sc_p_take_kw2(p, SC_KW_SORTED, SC_KW_BY)) {
        SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
        do {
            struct sc_str name;
            SC_TRY(sc_p_ident(p, &name));
            if (sc_p_is_kw(p, SC_KW_DESC)) return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "SORTED BY supports only ASC, not DESC"}), sc_p_place(p, p->at));
            sc_p_take_kw(p, SC_KW_ASC);
            SC_TRY_ALLOC(sc_vec_push(p->a, &sorted, name));
        } while (sc_p_take(p, SC_TK_COMMA));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
        c->buckets.sort = sorted.v;
        c->buckets.n_sort = (uint32_t)sorted.n;
    }
    SC_TRY(sc_p_expect_kw(p, SC_KW_INTO));
    SC_TRY(sc_p_uint(p, INT32_MAX, &n));
    c->buckets.n = (uint32_t)n;
    return sc_p_expect_kw(p, SC_KW_BUCKETS);
}

/* CLUSTER BY (a, b.c), CLUSTER BY NONE */
static struct sc_error *cluster_by(struct sc_parser *p, struct sc_ast_create *c) {
    SC_VEC(struct sc_ast_name) v = {0};
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    do {
        struct sc_ast_name name;
        SC_TRY(sc_p_dotted(p, &name));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, name));
    } while (sc_p_take(p, SC_TK_COMMA));
    c->cluster = v.v;
    c->n_cluster = (uint32_t)v.n;
    return sc_p_expect(p, SC_TK_RPAREN);
}

static struct sc_error *table_clause(struct sc_parser *p, struct sc_ast_create *c, bool *ret) {
    SC_TRY(clause(p, c, ret));
    if (*ret) return NULL;
    *ret = true;
    if (sc_p_take_kw(p, SC_KW_OPTIONS)) return sc_p_table_options(p, &c->options, &c->n_options);
    if (sc_p_take_kw(p, SC_KW_LOCATION)) return sc_p_string(p, &c->location);
    if (sc_p_take_kw2(p, SC_KW_PARTITIONED, SC_KW_BY)) return partitioned_by(p, c);
    if (sc_p_take_kw2(p, SC_KW_CLUSTERED, SC_KW_BY)) return clustered_by(p, c);
    if (sc_p_is_kw(p, SC_KW_USING)) return provider(p, c);
    if (sc_p_take_kw2(p, SC_KW_CLUSTER, SC_KW_BY)) return cluster_by(p, c);
    enum sc_kw k = (enum sc_kw)sc_p_tok(p)->kw;
    if (k == SC_KW_SKEWED)
        return sc_error_at(SC_ERR(WITHOUT_HIVE, {"cmd", SC_F("CREATE TABLE … " SC_STR_FMT, SC_STR_ARG(sc_p_text(p, sc_p_tok(p))))}), sc_p_place(p, p->at));
    *ret = false;
    return NULL;
}

/* SHALLOW CLONE t [VERSION AS OF 1] [TBLPROPERTIES (…)] [LOCATION '…'] */
static struct sc_error *shallow_clone(struct sc_parser *p, struct sc_ast_create *c) {
    struct sc_ast_rel *source;
    bool more;
    if (!sc_p_take_word(p, "shallow"))
        return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "deep clones; use SHALLOW CLONE or AS SELECT"}), sc_p_place(p, p->at));
    sc_p_next(p);
    SC_TRY(sc_p_rel(p, SC_R_TABLE, p->at, &source));
    SC_TRY(sc_p_dotted(p, &source->table.name));
    SC_TRY(sc_p_time_travel(p, source));
    c->clone = source;
    c->format = SC_STR("delta");
    while (sc_p_is_kw(p, SC_KW_TBLPROPERTIES) || sc_p_is_kw(p, SC_KW_LOCATION)) SC_TRY(table_clause(p, c, &more));
    return NULL;
}

/* CONVERT TO DELTA t [NO STATISTICS] [PARTITIONED BY (a int)] */
struct sc_error *sc_p_convert(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_create *c = &s->create;
    s->kind = SC_S_CONVERT;
    c->format = SC_STR("delta");
    p->at += 2;
    if (!sc_p_take_word(p, c->format.p)) return sc_p_unexpected(p);
    SC_TRY(sc_p_name(p, &c->name));
    if ((c->omits_statistics = sc_p_take_word(p, "no"))) SC_TRY(sc_p_expect_kw(p, SC_KW_STATISTICS));
    return sc_p_take_kw2(p, SC_KW_PARTITIONED, SC_KW_BY) ? sc_p_columns(p, true, &c->partition_columns, &c->n_partition_columns) : NULL;
}

struct sc_error *sc_p_table_definition(struct sc_parser *p, struct sc_ast_create *c) {
    struct sc_p_storage storage = {0};
    bool more;
    SC_TRY(if_not_exists(p, &c->if_not_exists));
    SC_TRY(sc_p_name(p, &c->name));
    if (!c->temporary && (sc_p_words(p, "SHALLOW CLONE") || sc_p_words(p, "DEEP CLONE") || sc_p_words(p, "CLONE"))) return shallow_clone(p, c);
    if (sc_p_take_kw(p, SC_KW_LIKE)) SC_TRY(sc_p_name(p, &c->like));
    if (sc_p_is(p, SC_TK_LPAREN) && !sc_p_begins_query(p, 1)) SC_TRY(sc_p_table_elements(p, true, &c->columns, &c->n_columns, &c->beyond));
    SC_TRY(provider(p, c));
    do {
        SC_TRY(sc_p_storage_clause(p, &storage, &more));
        if (!more)
            SC_TRY(table_clause(p, c, &more));
    } while (more);
    SC_TRY(sc_p_storage_table(p, &storage, c));
    return sc_p_take_kw(p, SC_KW_AS) || sc_p_begins_query(p, 0) ? as_query(p, c) : NULL;
}

struct sc_error *sc_p_view_mode(struct sc_parser *p, uint8_t *ret) {
    if (!sc_p_take_kw2(p, SC_KW_WITH, SC_KW_SCHEMA)) return NULL;
    if (sc_p_take_kw(p, SC_KW_BINDING)) *ret = SC_VIEW_BINDING;
    else if (sc_p_take_kw(p, SC_KW_COMPENSATION)) *ret = SC_VIEW_COMPENSATION;
    else if (sc_p_take_kw2(p, SC_KW_TYPE, SC_KW_EVOLUTION)) *ret = SC_VIEW_TYPE_EVOLUTION;
    else if (sc_p_take_kw(p, SC_KW_EVOLUTION)) *ret = SC_VIEW_EVOLUTION;
    else return sc_p_unexpected(p);
    return NULL;
}

/* WITH METRICS LANGUAGE YAML AS $$…$$: the text alone is kept. Clauses may stand between them. */
static struct sc_error *metric_view(struct sc_parser *p, struct sc_ast_create *c) {
    struct sc_str language = {0};
    bool more;
    p->at += 2;
    do {
        SC_TRY(clause(p, c, &more));
        if (!more && sc_p_take_word(p, "language")) {
            SC_TRY(sc_p_ident(p, &language));
            more = true;
        }
    } while (more);
    if (!language.n) return sc_p_unexpected(p);
    if (!sc_str_ieqc(language, "yaml"))
        return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "A metric view requires LANGUAGE YAML"}), sc_p_place(p, p->at));
    SC_TRY(sc_p_expect_kw(p, SC_KW_AS));
    if (!sc_p_is(p, SC_TK_CODE) || c->temporary) return sc_p_unexpected(p);
    struct sc_str text = sc_p_text(p, sc_p_tok(p));
    size_t tag = 1 + (size_t)((const char *)memchr(text.p + 1, '$', text.n - 1) - text.p);
    c->is_metric = true;
    c->query_text = sc_str_sub(text, tag, text.n - tag);
    sc_p_next(p);
    return NULL;
}

static struct sc_error *create_view(struct sc_parser *p, struct sc_ast_create *c) {
    bool more, typed = false;
    uint32_t from = p->at;
    SC_TRY(if_not_exists(p, &c->if_not_exists));
    if (c->if_not_exists && c->or_replace) return sc_error_at(SC_ERR(VIEW_REPLACE_AND_EXISTS), sc_p_place(p, from));
    if (c->if_not_exists && c->temporary) return sc_error_at(SC_ERR(TEMP_VIEW_IF_NOT_EXISTS), sc_p_place(p, from));
    SC_TRY(sc_p_name(p, &c->name));
    if (sc_p_is(p, SC_TK_LPAREN)) {
        const struct sc_tok *after = sc_p_ahead(p, 2);
        typed = after->kind == SC_TK_WORD && after->kw != SC_KW_COMMENT;
        SC_TRY(sc_p_columns(p, typed, &c->columns, &c->n_columns));
    }
    if (c->temporary && sc_p_is_kw(p, SC_KW_USING)) {
        SC_TRY(provider(p, c));
        return sc_p_take_kw(p, SC_KW_OPTIONS) ? sc_p_options(p, &c->options, &c->n_options) : NULL;
    }
    if (typed) return sc_p_unexpected(p);
    do SC_TRY(clause(p, c, &more));
    while (more);
    if (sc_p_is_kw(p, SC_KW_PARTITIONED)) return sc_error_at(SC_ERR(INVALID_STATEMENT, {"operation", "CREATE VIEW ... PARTITIONED ON"}), sc_p_place(p, p->at));
    if (sc_p_is_kw(p, SC_KW_WITH) && sc_p_is_word(p, 1, "metrics")) return metric_view(p, c);
    SC_TRY(sc_p_view_mode(p, &c->view_mode));
    if (c->temporary && c->n_properties)
        return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "CREATE TEMPORARY VIEW does not support TBLPROPERTIES"}), sc_p_place(p, from));
    if (c->temporary && c->view_mode) return sc_error_at(SC_ERR(TEMP_VIEW_BINDING), sc_p_place(p, from));
    do SC_TRY(clause(p, c, &more));
    while (more);
    SC_TRY(sc_p_expect_kw(p, SC_KW_AS));
    return as_query(p, c);
}

static struct sc_error *create_schema(struct sc_parser *p, struct sc_ast_create *c) {
    SC_TRY(if_not_exists(p, &c->if_not_exists));
    SC_TRY(sc_p_name(p, &c->name));
    for (;;) {
        SC_TRY(check_once(p, c));
        if (sc_p_take_kw(p, SC_KW_COMMENT)) SC_TRY(sc_p_string(p, &c->comment));
        else if (sc_p_take_kw(p, SC_KW_LOCATION)) SC_TRY(sc_p_string(p, &c->location));
        else if (sc_p_take_kw2(p, SC_KW_WITH, SC_KW_DBPROPERTIES) || sc_p_take_kw2(p, SC_KW_WITH, SC_KW_PROPERTIES))
            SC_TRY(sc_p_properties(p, false, &c->properties, &c->n_properties));
        else if (sc_p_is_kw(p, SC_KW_DEFAULT) && sc_p_ahead_kw(p, 1, SC_KW_COLLATION)) SC_TRY(sc_p_default_collation(p, &c->collation));
        else return NULL;
    }
}

/* CREATE TEMPORARY TABLE t (…) USING csv: what is called a temporary view today. */
static struct sc_error *temporary_table(struct sc_parser *p, uint32_t from, struct sc_ast_statement *s) {
    const char *why = s->create.query           ? "CREATE TEMPORARY TABLE … AS is not supported: use CREATE TEMPORARY VIEW"
                      : s->create.if_not_exists ? "CREATE TEMPORARY TABLE does not support IF NOT EXISTS"
                      : !s->create.format.n     ? "CREATE TEMPORARY TABLE requires a USING clause"
                                                : NULL;
    s->kind = SC_S_CREATE_VIEW;
    return why ? sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", why}), sc_p_place(p, from)) : NULL;
}

/* CREATE …, and REPLACE TABLE. */
struct sc_error *sc_p_create(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_create *c = &s->create;
    uint32_t from = p->at;
    if (sc_p_begins_definition(p)) return sc_p_definition(p, s);
    c->must_exist = c->or_replace = sc_p_is_kw(p, SC_KW_REPLACE);
    sc_p_next(p);
    c->or_replace |= sc_p_take_kw2(p, SC_KW_OR, SC_KW_REPLACE);
    c->global = sc_p_take_kw(p, SC_KW_GLOBAL);
    c->temporary = sc_p_take_kw(p, SC_KW_TEMPORARY) || sc_p_take_kw(p, SC_KW_TEMP);
    c->external = sc_p_take_kw(p, SC_KW_EXTERNAL);
    enum sc_kw k = (enum sc_kw)sc_p_tok(p)->kw;
    sc_p_next(p);
    if (k == SC_KW_VIEW && !c->external && (c->temporary || !c->global)) {
        s->kind = SC_S_CREATE_VIEW;
        return create_view(p, c);
    }
    if (k == SC_KW_TABLE && !c->global) {
        s->kind = SC_S_CREATE_TABLE;
        SC_TRY(sc_p_table_definition(p, c));
        if (c->temporary) return temporary_table(p, from, s);
        c->redefines = c->or_replace;
        return NULL;
    }
    if ((k == SC_KW_SCHEMA || k == SC_KW_DATABASE || k == SC_KW_NAMESPACE) && p->at == from + 2) {
        s->kind = SC_S_CREATE_SCHEMA;
        return create_schema(p, c);
    }
    if (k == SC_KW_FUNCTION || k == SC_KW_INDEX || k == SC_KW_TABLE)
        return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the statement " SC_STR_FMT, SC_STR_ARG(sc_p_source(p, from)))}),
                           sc_p_place(p, from));
    p->at--;
    return sc_p_unexpected(p);
}
