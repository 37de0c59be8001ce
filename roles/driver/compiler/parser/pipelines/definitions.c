/* CREATE MATERIALIZED VIEW, CREATE STREAMING TABLE and CREATE FLOW, with AUTO CDC. */
#include "roles/driver/compiler/parser/parser.h"

static struct sc_error *not_allowed(const struct sc_parser *p, uint32_t from, const char *message) {
    return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", message}), sc_p_place(p, from));
}

/* ---- AUTO CDC ---- */

/* The source would take KEYS (a) for its alias, so it is parsed from tokens that end there. */
static struct sc_error *cdc_source(struct sc_parser *p, const struct sc_ast_query **ret) {
    uint32_t end = p->at + 1;
    while (end < p->n - 1 &&
           (p->v[end].kw != SC_KW_KEYS || p->v[end + 1].kind != SC_TK_LPAREN || p->v[end - 1].kind == SC_TK_DOT))
        end = SC_MAX(end, p->v[end].match) + 1;
    end = SC_MIN(end, p->n - 1);
    struct sc_tok *tokens = SC_NEW_N(p->a, struct sc_tok, end + 1);
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_rel *source;
    if (!tokens || !q)
        return sc_error_no_memory();
    memcpy(tokens, p->v, end * sizeof *tokens);
    tokens[end] = p->v[p->n - 1];
    for (uint32_t i = 0; i < end; i++)
        tokens[i].match = tokens[i].match < end ? tokens[i].match : 0;
    struct sc_parser part = *p;
    part.v = tokens;
    part.n = end + 1;
    SC_TRY(sc_p_primary_relation(&part, &source));
    *q = (struct sc_ast_query){.at = source->at, .body = source};
    *ret = q;
    p->at = part.at;
    return sc_p_height(p, &q->depth, source->depth);
}

/* (a, b) or * EXCEPT (a, b) */
static struct sc_error *selection(struct sc_parser *p, struct sc_ast_selection *ret) {
    ret->is_exclusive = sc_p_take(p, SC_TK_STAR);
    if (ret->is_exclusive)
        SC_TRY(sc_p_expect_kw(p, SC_KW_EXCEPT));
    return sc_p_ident_list(p, &ret->names, &ret->n);
}

static struct sc_error *expression(struct sc_parser *p, const struct sc_ast_expr **ret) {
    struct sc_ast_expr *x;
    SC_TRY(sc_p_expr(p, &x));
    *ret = x;
    return NULL;
}

/* AUTO CDC has been read. Its clauses stand in any order, each once. */
static struct sc_error *cdc(struct sc_parser *p, struct sc_ast_definition *d) {
    struct sc_ast_cdc *c = SC_NEW(p->a, struct sc_ast_cdc);
    const uint32_t from = p->at;
    uint64_t type = 0;
    bool has_type = false;
    SC_TRY_ALLOC(d->cdc = c);
    SC_TRY(sc_p_expect_kw(p, SC_KW_FROM));
    SC_TRY(cdc_source(p, &d->create.query));
    SC_TRY(sc_p_expect_kw(p, SC_KW_KEYS));
    SC_TRY(sc_p_ident_list(p, &c->keys.names, &c->keys.n));
    while (!sc_p_is(p, SC_TK_END)) {
        if (!c->deletes && sc_p_take_words(p, "APPLY AS DELETE WHEN")) {
            SC_TRY(expression(p, &c->deletes));
        } else if (!c->sequence && sc_p_take_words(p, "SEQUENCE BY")) {
            SC_TRY(expression(p, &c->sequence));
        } else if (!c->stored.n && sc_p_take_words(p, "COLUMNS")) {
            SC_TRY(selection(p, &c->stored));
        } else if (!c->tracked.n && sc_p_take_words(p, "TRACK HISTORY ON")) {
            SC_TRY(selection(p, &c->tracked));
        } else if (!has_type && sc_p_take_words(p, "STORED AS SCD TYPE")) {
            SC_TRY(sc_p_uint(p, UINT64_MAX, &type));
            has_type = true;
        } else {
            return not_allowed(p, from,
                               "after its keys, AUTO CDC takes each of these once: APPLY AS DELETE WHEN, SEQUENCE BY, "
                               "COLUMNS, STORED AS SCD TYPE, TRACK HISTORY ON");
        }
    }
    c->keeps_history = type == 2;
    if (has_type && type != 1 && type != 2)
        return not_allowed(p, from, "AUTO CDC requires SCD TYPE 1 or 2");
    return c->sequence ? NULL : not_allowed(p, from, "AUTO CDC requires SEQUENCE BY");
}

/* ---- statements ---- */

static struct sc_error *dataset(struct sc_parser *p, uint32_t from, struct sc_ast_definition *d) {
    struct sc_ast_create *c = &d->create;
    SC_TRY(sc_p_table_definition(p, c));
    bool has_constraint = c->beyond;
    for (uint32_t i = 0; i < c->n_columns; i++)
        has_constraint |= sc_ast_column_beyond(&c->columns[i]) || c->columns[i].default_value;
    if (has_constraint || c->buckets.n || c->n_options || c->location.p || c->stored_as.n || c->like.n || c->clone ||
        c->n_partition_columns || c->collation)
        return not_allowed(p, from,
                           "a dataset of a pipeline takes only columns with types and comments, USING, PARTITIONED BY "
                           "with names, CLUSTER BY, COMMENT and TBLPROPERTIES");
    if (!c->query && sc_p_take_words(p, "FLOW AUTO CDC"))
        SC_TRY(cdc(p, d));
    if (d->what == SC_DEFINE_MATERIALIZED_VIEW && (d->cdc || !c->query))
        return not_allowed(p, from, "a materialized view requires AS and a query");
    return NULL;
}

static struct sc_error *flow(struct sc_parser *p, uint32_t from, struct sc_ast_definition *d) {
    struct sc_ast_statement s = {0};
    SC_TRY(sc_p_name(p, &d->create.name));
    if (sc_p_take_kw(p, SC_KW_COMMENT))
        SC_TRY(sc_p_string(p, &d->create.comment));
    SC_TRY(sc_p_expect_kw(p, SC_KW_AS));
    if (sc_p_take_words(p, "AUTO CDC INTO")) {
        SC_TRY(sc_p_dotted(p, &d->target));
        return cdc(p, d);
    }
    if (!sc_p_is_kw(p, SC_KW_INSERT))
        return sc_p_unexpected(p);
    SC_TRY(sc_p_insert(p, &s));
    const struct sc_ast_insert *insert = &s.insert;
    if (!insert->by_name || insert->overwrite || insert->n_partition || insert->n_columns || insert->n_options ||
        insert->if_not_exists || insert->replace || insert->replace_where || insert->evolves_schema)
        return not_allowed(p, from, "a flow requires INSERT INTO table BY NAME and a query, without other clauses");
    d->target = insert->name;
    d->create.query = insert->query;
    return NULL;
}

bool sc_p_begins_definition(const struct sc_parser *p) {
    return sc_p_words(p, "CREATE MATERIALIZED VIEW") || sc_p_words(p, "CREATE STREAMING TABLE") ||
           sc_p_words(p, "CREATE FLOW");
}

struct sc_error *sc_p_definition(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_definition *d = SC_NEW(p->a, struct sc_ast_definition);
    const uint32_t from = p->at;
    SC_TRY_ALLOC(s->definition = d);
    s->kind = SC_S_DEFINE;
    if (sc_p_take_words(p, "CREATE FLOW")) {
        d->what = SC_DEFINE_FLOW;
        return flow(p, from, d);
    }
    d->what = sc_p_ahead_kw(p, 1, SC_KW_STREAMING) ? SC_DEFINE_STREAMING_TABLE : SC_DEFINE_MATERIALIZED_VIEW;
    p->at += 3;
    return dataset(p, from, d);
}
