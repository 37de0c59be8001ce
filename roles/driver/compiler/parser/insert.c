/* INSERT and TRUNCATE. */
#include "parser.h"
#include "roles/common/conf/flag.h"

/* With the legacy settings, 01 and NULL are the strings '01' and 'null'. */
static struct sc_error *partition_value(struct sc_parser *p, struct sc_ast_expr **ret) {
    const uint32_t from = p->at;
    SC_TRY(sc_p_value(p, ret));
    if ((*ret)->kind != SC_A_LITERAL || (*ret)->type->id == SC_T_STRING)
        return NULL;
    if ((*ret)->value.null)
        return sc_conf_flag(p->conf, "spark.sql.legacy.parseNullPartitionSpecAsStringLiteral", false)
                   ? sc_p_str_literal(p, from, SC_STR("null"), ret) : NULL;
    return sc_conf_flag(p->conf, "spark.sql.legacy.keepPartitionSpecAsStringLiteral", false)
               ? sc_p_str_literal(p, from, sc_p_source(p, from), ret) : NULL;
}

/* PARTITION (a = 1, b), or nothing. */
struct sc_error *sc_p_partition(struct sc_parser *p, const struct sc_ast_partition **ret, uint32_t *ret_n) {
    SC_VEC(struct sc_ast_partition) v = {0};
    if (!sc_p_is_kw(p, SC_KW_PARTITION) || sc_p_ahead(p, 1)->kind != SC_TK_LPAREN) return NULL;
    sc_p_next(p);
    sc_p_next(p);
    do {
        struct sc_ast_partition part = {0};
        struct sc_ast_expr *e = NULL;
        uint32_t from = p->at;
        SC_TRY(sc_p_ident(p, &part.name));
        if (sc_p_is(p, SC_TK_EQ) && sc_p_ahead_kw(p, 1, SC_KW_DEFAULT)) return sc_error_at(SC_ERR(PARTITION_DEFAULT), sc_p_place(p, from));
        if (sc_p_take(p, SC_TK_EQ)) SC_TRY(partition_value(p, &e));
        part.value = e;
        part.at = sc_p_place(p, from);
        for (size_t i = 0; i < v.n; i++)
            if (sc_str_ieq(v.v[i].name, part.name)) return sc_error_at(SC_ERR(DUPLICATE_KEY, {"keyColumn", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(part.name))}), part.at);
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, part));
    } while (sc_p_take(p, SC_TK_COMMA));
    *ret = v.v;
    *ret_n = (uint32_t)v.n;
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* [LOCAL] DIRECTORY 'path' USING format OPTIONS (…), or with Hive's ROW FORMAT and STORED AS */
static struct sc_error *directory(struct sc_parser *p, struct sc_ast_insert *s) {
    s->is_local = sc_p_take_kw(p, SC_KW_LOCAL);
    SC_TRY(sc_p_expect_kw(p, SC_KW_DIRECTORY));
    if (sc_p_is_string(p, sc_p_tok(p))) SC_TRY(sc_p_string(p, &s->directory));
    if (!sc_p_take_kw(p, SC_KW_USING)) {
        struct sc_p_storage storage = {0};
        for (bool more = true; more;)
            SC_TRY(sc_p_storage_clause(p, &storage, &more));
        return s->directory.p ? sc_p_storage_directory(&storage, s) : sc_p_unexpected(p);
    }
    SC_TRY(sc_p_format(p, &s->format));
    bool path = false;
    if (sc_p_take_kw(p, SC_KW_OPTIONS)) SC_TRY(sc_p_options(p, &s->options, &s->n_options));
    for (uint32_t i = 0; i < s->n_options; i++) path |= sc_str_ieqc(s->options[i].key, "path");
    return path == (s->directory.p != NULL) ? sc_error_at(SC_ERR(DIRECTORY_PATH), sc_p_place(p, p->at)) : NULL;
}

static struct sc_error *columns(struct sc_parser *p, struct sc_ast_insert *s) {
    SC_VEC(struct sc_ast_name) v = {0};
    sc_p_next(p);
    do {
        struct sc_ast_name name;
        SC_TRY(sc_p_dotted(p, &name));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, name));
    } while (sc_p_take(p, SC_TK_COMMA));
    s->columns = v.v;
    s->n_columns = (uint32_t)v.n;
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* Does a query in parentheses begin at this token, directly after a name? */
static bool follows_name(const struct sc_parser *p, uint32_t i) {
    const struct sc_tok *before = &p->v[i - 1];
    const bool takes_query = before->kw == SC_KW_IN || before->kw == SC_KW_EXISTS || before->kw == SC_KW_AND ||
                             before->kw == SC_KW_OR || before->kw == SC_KW_NOT;
    return i > p->at && sc_p_is_name(p, before) && !takes_query && sc_p_begins_query(p, i + 1 - p->at);
}

/* In ON t.a = s.a (SELECT …) the last name is not a function, so the condition ends there. */
static struct sc_error *replace_condition(struct sc_parser *p, struct sc_ast_replace *r) {
    const struct sc_tok *all = p->v;
    const uint32_t n = p->n;
    struct sc_ast_expr *e = NULL;
    uint32_t end = p->at;
    while (end + 1 < n && !(all[end].kind == SC_TK_LPAREN && follows_name(p, end)))
        end = all[end].kind == SC_TK_LPAREN && all[end].match ? all[end].match : end + 1;
    if (end + 1 < n) {
        struct sc_tok *shorter = SC_NEW_N(p->a, struct sc_tok, end + 1);
        SC_TRY_ALLOC(shorter);
        memcpy(shorter, all, end * sizeof *all);
        shorter[end] = all[n - 1];
        p->v = shorter;
        p->n = end + 1;
    }
    struct sc_error *error = sc_p_expr(p, &e);
    p->v = all;
    p->n = n;
    r->on = e;
    return error;
}

static bool begins_replace(const struct sc_parser *p, uint32_t i) {
    i += sc_p_ahead_kw(p, i, SC_KW_BY) && sc_p_ahead_kw(p, i + 1, SC_KW_NAME) ? 2 : 0;
    return sc_p_ahead_kw(p, i, SC_KW_REPLACE) && (sc_p_ahead_kw(p, i + 1, SC_KW_ON) || sc_p_ahead_kw(p, i + 1, SC_KW_USING));
}

/* [BY NAME] REPLACE {ON condition | USING (a, b)} */
static struct sc_error *replace(struct sc_parser *p, struct sc_str alias, struct sc_ast_insert *s) {
    struct sc_ast_replace *r = SC_NEW(p->a, struct sc_ast_replace);
    SC_TRY_ALLOC(s->replace = r);
    if (s->overwrite || !begins_replace(p, 0)) return sc_p_unexpected(p);
    r->alias = alias;
    s->by_name = sc_p_take_kw2(p, SC_KW_BY, SC_KW_NAME);
    sc_p_next(p);
    const bool is_on = sc_p_is_kw(p, SC_KW_ON);
    const char *key = is_on ? "spark.sql.insertIntoReplaceOn.enabled" : "spark.sql.insertIntoReplaceUsing.enabled";
    if (p->conf && !sc_conf_flag(p->conf, key, true))
        return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("this INSERT while %s is false; set it to true", key)}), sc_p_place(p, p->at));
    sc_p_next(p);
    return is_on ? replace_condition(p, r) : sc_p_ident_list(p, &r->using, &r->n_using);
}

/* (query) AS s, or nothing. */
static struct sc_error *query_alias(struct sc_parser *p, uint32_t from, struct sc_ast_query **q) {
    struct sc_ast_alias alias = {0};
    struct sc_ast_rel *body;
    SC_TRY(sc_p_table_alias(p, &alias));
    if (!alias.name.n) return NULL;
    SC_TRY(sc_p_rel(p, SC_R_QUERY, from, &body));
    body->query = *q;
    body->alias = alias;
    SC_TRY(sc_p_height(p, &body->depth, (*q)->depth));
    SC_TRY_ALLOC(*q = SC_NEW(p->a, struct sc_ast_query));
    **q = (struct sc_ast_query){.at = body->query->at, .body = body};
    return sc_p_height(p, &(*q)->depth, body->depth);
}

static struct sc_error *table(struct sc_parser *p, struct sc_ast_insert *s) {
    struct sc_ast_expr *e;
    sc_p_take_kw(p, SC_KW_TABLE);
    SC_TRY(sc_p_name(p, &s->name));
    if (sc_p_is_kw(p, SC_KW_WITH) && sc_p_ahead(p, 1)->kind == SC_TK_LPAREN) { /* else the query begins with a CTE */
        sc_p_next(p);
        SC_TRY(sc_p_options(p, &s->options, &s->n_options));
    }
    struct sc_str alias = {0};
    if (sc_p_take_kw(p, SC_KW_AS) || (!begins_replace(p, 0) && sc_p_is_name(p, sc_p_tok(p)) && begins_replace(p, 1)))
        SC_TRY(sc_p_ident(p, &alias));
    if (alias.p || begins_replace(p, 0)) return replace(p, alias, s);
    if (sc_p_words(p, "BY NAME REPLACE WHERE")) s->by_name = sc_p_take_kw2(p, SC_KW_BY, SC_KW_NAME);
    if (sc_p_take_kw2(p, SC_KW_REPLACE, SC_KW_WHERE)) {
        SC_TRY(sc_p_expr(p, &e));
        s->replace_where = e;
        return NULL;
    }
    SC_TRY(sc_p_partition(p, &s->partition, &s->n_partition));
    if (sc_p_take_kw2(p, SC_KW_IF, SC_KW_NOT)) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_EXISTS));
        if (!s->overwrite) return sc_error_at(SC_ERR(INVALID_STATEMENT, {"operation", "INSERT INTO ... IF NOT EXISTS"}), sc_p_place(p, p->at));
        for (uint32_t i = 0; i < s->n_partition; i++)
            if (!s->partition[i].value)
                return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", SC_F("IF NOT EXISTS cannot be used with the dynamic partition column " SC_STR_FMT, SC_STR_ARG(s->partition[i].name))}), s->partition[i].at);
        s->if_not_exists = true;
    }
    s->by_name = sc_p_take_kw2(p, SC_KW_BY, SC_KW_NAME);
    return !s->by_name && sc_p_is(p, SC_TK_LPAREN) && !sc_p_begins_query(p, 1) ? columns(p, s) : NULL;
}

/* WITH …, before INSERT: read already, in `with`; the query's own expressions see them. */
static struct sc_error *add_ctes(struct sc_parser *p, uint32_t from, const struct sc_ast_query *with, struct sc_ast_query **q) {
    if (!(*q)->n_ctes) {
        (*q)->ctes = with->ctes;
        (*q)->n_ctes = with->n_ctes;
        (*q)->recursive = with->recursive;
        return sc_p_height(p, &(*q)->depth, with->depth);
    }
    struct sc_ast_query *outer = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_rel *body;
    SC_TRY_ALLOC(outer);
    *outer = *with;
    SC_TRY(sc_p_rel(p, SC_R_QUERY, from, &body));
    body->query = *q;
    SC_TRY(sc_p_height(p, &body->depth, (*q)->depth));
    SC_TRY(sc_p_height(p, &outer->depth, body->depth));
    outer->body = body;
    outer->at = (*q)->at;
    *q = outer;
    return NULL;
}

/* Up to the query. */
static struct sc_error *target(struct sc_parser *p, struct sc_ast_insert *s) {
    SC_TRY(sc_p_expect_kw(p, SC_KW_INSERT));
    s->evolves_schema = sc_p_take_kw2(p, SC_KW_WITH, SC_KW_SCHEMA);
    if (s->evolves_schema) SC_TRY(sc_p_expect_kw(p, SC_KW_EVOLUTION));
    s->overwrite = sc_p_take_kw(p, SC_KW_OVERWRITE);
    if (!s->overwrite) SC_TRY(sc_p_expect_kw(p, SC_KW_INTO));
    bool is_dir = s->overwrite && (sc_p_is_kw(p, SC_KW_DIRECTORY) || (sc_p_is_kw(p, SC_KW_LOCAL) && sc_p_ahead_kw(p, 1, SC_KW_DIRECTORY)));
    return is_dir ? directory(p, s) : table(p, s);
}

/* FROM t INSERT INTO a SELECT x WHERE … INSERT INTO b SELECT y: one input for all. */
static struct sc_error *several(struct sc_parser *p, const struct sc_ast_query *with, struct sc_ast_insert *s) {
    uint32_t from = p->at;
    struct sc_ast_rel *input;
    sc_p_next(p);
    SC_TRY(sc_p_from(p, &input));
    for (;;) {
        struct sc_ast_query *q;
        SC_TRY(target(p, s));
        if (!sc_p_is_kw(p, SC_KW_SELECT)) return sc_p_unexpected(p);
        SC_TRY(sc_p_query(p, &q));
        struct sc_ast_rel *body = SC_NEW(p->a, struct sc_ast_rel);
        struct sc_ast_select *select = SC_NEW(p->a, struct sc_ast_select);
        if (!body || !select) return sc_error_no_memory();
        if (q->body->kind != SC_R_SELECT || q->body->select->from) return sc_p_unexpected(p);
        *select = *q->body->select;
        *body = *q->body;
        select->from = input;
        body->select = select;
        SC_TRY(sc_p_height(p, &body->depth, input->depth));
        SC_TRY(sc_p_height(p, &q->depth, body->depth));
        q->body = body;
        if (with->n_ctes) SC_TRY(add_ctes(p, from, with, &q));
        s->query = q;
        if (!sc_p_is_kw(p, SC_KW_INSERT)) return NULL;
        struct sc_ast_insert *more = SC_NEW(p->a, struct sc_ast_insert);
        SC_TRY_ALLOC(more);
        s->more = more;
        s = more;
    }
}

static bool begins_modify(const struct sc_tok *t) { return t->kw == SC_KW_MERGE || t->kw == SC_KW_UPDATE || t->kw == SC_KW_DELETE; }

struct sc_error *sc_p_insert(struct sc_parser *p, struct sc_ast_statement *st) {
    struct sc_ast_insert *s = &st->insert;
    struct sc_ast_query with = {0}, *q;
    uint32_t from = p->at;
    st->kind = SC_S_INSERT;
    if (sc_p_is_kw(p, SC_KW_WITH)) SC_TRY(sc_p_ctes(p, &with));
    if (begins_modify(sc_p_ahead(p, 0))) {
        SC_TRY_ALLOC(st->modify.with = q = SC_NEW(p->a, struct sc_ast_query));
        *q = with;
        return sc_p_modify(p, st);
    }
    if (sc_p_is_kw(p, SC_KW_FROM)) return several(p, &with, s);
    SC_TRY(target(p, s));
    SC_TRY(sc_p_query(p, &q));
    if (s->replace) SC_TRY(query_alias(p, from, &q));
    if (with.n_ctes) SC_TRY(add_ctes(p, from, &with, &q));
    s->query = q;
    return NULL;
}

/* WITH a AS (…) INSERT … or MERGE …, FROM a INSERT …: is what begins here no query? */
bool sc_p_begins_insert(const struct sc_parser *p) {
    uint32_t depth = 0;
    bool is_in_ctes = true;
    if (!sc_p_is_kw(p, SC_KW_WITH) && !sc_p_is_kw(p, SC_KW_FROM)) return sc_p_is_kw(p, SC_KW_INSERT);
    for (uint32_t i = p->at; i + 1 < p->n; i++) {
        const struct sc_tok *t = &p->v[i];
        if (!depth && t->kw == SC_KW_INSERT && (t[1].kw == SC_KW_INTO || t[1].kw == SC_KW_OVERWRITE)) return true;
        if (!depth && t->kw == SC_KW_FROM) is_in_ctes = false;
        if (!depth && is_in_ctes && begins_modify(t) && t[-1].kind == SC_TK_RPAREN) return true;
        if (!depth && (t->kw == SC_KW_SELECT || t->kw == SC_KW_VALUES)) return false;
        depth += t->kind == SC_TK_LPAREN;
        depth -= t->kind == SC_TK_RPAREN && depth;
    }
    return false;
}

struct sc_error *sc_p_truncate(struct sc_parser *p, struct sc_ast_statement *s) {
    s->kind = SC_S_TRUNCATE;
    sc_p_next(p);
    SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
    SC_TRY(sc_p_name(p, &s->truncate.name));
    return sc_p_partition(p, &s->truncate.partition, &s->truncate.n_partition);
}
