/* UPDATE, DELETE and MERGE. */
#include "parser.h"

static struct sc_error *expression(struct sc_parser *p, const struct sc_ast_expr **ret) {
    struct sc_ast_expr *e;
    SC_TRY(sc_p_expr(p, &e));
    *ret = e;
    return NULL;
}

/* SET a = 1, b.c = DEFAULT */
static struct sc_error *assignments(struct sc_parser *p, struct sc_ast_clause *c) {
    SC_VEC(struct sc_ast_assignment) all = {0};
    SC_TRY(sc_p_expect_kw(p, SC_KW_SET));
    do {
        struct sc_ast_assignment one;
        SC_TRY(sc_p_dotted(p, &one.column));
        SC_TRY(sc_p_expect(p, SC_TK_EQ));
        SC_TRY(expression(p, &one.value));
        SC_TRY_ALLOC(sc_vec_push(p->a, &all, one));
    } while (sc_p_take(p, SC_TK_COMMA));
    c->assignments = all.v;
    c->n_assignments = (uint32_t)all.n;
    return NULL;
}

static struct sc_error *check_alias(const struct sc_parser *p, uint32_t from, const struct sc_ast_rel *r) {
    return r->alias.n_columns ? sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "column aliases for the table that is changed"}), sc_p_place(p, from)) : NULL;
}

static struct sc_error *table(struct sc_parser *p, struct sc_ast_modify *m) {
    uint32_t from = p->at;
    struct sc_ast_name name;
    struct sc_ast_rel *r;
    SC_TRY(sc_p_name(p, &name));
    SC_TRY(sc_p_rel(p, SC_R_TABLE, from, &r));
    r->table.name = name;
    m->target = r;
    SC_TRY(sc_p_table_alias(p, &r->alias));
    return check_alias(p, from, r);
}

/* ---- MERGE ---- */

/* INSERT *, INSERT (a, b) VALUES (1, 2) */
static struct sc_error *insert(struct sc_parser *p, struct sc_ast_clause *c) {
    SC_VEC(struct sc_ast_assignment) all = {0};
    uint32_t from = p->at;
    SC_TRY(sc_p_expect_kw(p, SC_KW_INSERT));
    if ((c->is_star = sc_p_take(p, SC_TK_STAR))) return NULL;
    if (sc_p_take(p, SC_TK_LPAREN)) {
        do {
            struct sc_ast_assignment one = {0};
            SC_TRY(sc_p_dotted(p, &one.column));
            SC_TRY_ALLOC(sc_vec_push(p->a, &all, one));
        } while (sc_p_take(p, SC_TK_COMMA));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    }
    size_t n_columns = all.n;
    SC_TRY(sc_p_expect_kw(p, SC_KW_VALUES));
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    do {
        if (c->n_assignments == all.n) SC_TRY_ALLOC(sc_vec_push(p->a, &all, (struct sc_ast_assignment){0}));
        SC_TRY(expression(p, &all.v[c->n_assignments++].value));
    } while (sc_p_take(p, SC_TK_COMMA));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    c->assignments = all.v;
    if (!n_columns || n_columns == c->n_assignments) return NULL;
    return sc_error_at(SC_ERR(MERGE_INSERT_ARITY, {"expectedCount", SC_F("%zu", n_columns)}, {"actualCount", SC_F("%u", c->n_assignments)}), sc_p_place(p, from));
}

/* WHEN [NOT] MATCHED [BY SOURCE] [AND …] THEN …. `open`: a clause of the kind had no condition, so no later one can come into effect. */
static struct sc_error *when(struct sc_parser *p, bool *open, struct sc_ast_clause *c) {
    static const enum sc_error_class not_last[] = {SC_E_MERGE_MATCHED_LAST, SC_E_MERGE_NOT_MATCHED_LAST, SC_E_MERGE_BY_SOURCE_LAST};
    uint32_t from = p->at;
    sc_p_next(p);
    *c = (struct sc_ast_clause){sc_p_take_kw(p, SC_KW_NOT) ? SC_NOT_MATCHED : SC_MATCHED};
    SC_TRY(sc_p_expect_kw(p, SC_KW_MATCHED));
    if (c->match == SC_NOT_MATCHED && sc_p_take_kw(p, SC_KW_BY)) {
        if (sc_p_take_kw(p, SC_KW_SOURCE)) c->match = SC_NOT_MATCHED_BY_SOURCE;
        else SC_TRY(sc_p_expect_kw(p, SC_KW_TARGET));
    }
    if (open[c->match]) return sc_error_at(sc_error_new(not_last[c->match], NULL, 0), sc_p_place(p, from));
    if (sc_p_take_kw(p, SC_KW_AND)) SC_TRY(expression(p, &c->condition));
    open[c->match] = !c->condition;
    SC_TRY(sc_p_expect_kw(p, SC_KW_THEN));
    if (c->match == SC_NOT_MATCHED) return insert(p, c);
    if ((c->deletes = sc_p_take_kw(p, SC_KW_DELETE))) return NULL;
    SC_TRY(sc_p_expect_kw(p, SC_KW_UPDATE));
    if (!(c->is_star = c->match == SC_MATCHED && sc_p_ahead(p, 1)->kind == SC_TK_STAR)) return assignments(p, c);
    SC_TRY(sc_p_expect_kw(p, SC_KW_SET));
    return sc_p_expect(p, SC_TK_STAR);
}

static struct sc_error *merge(struct sc_parser *p, struct sc_ast_modify *m) {
    SC_VEC(struct sc_ast_clause) clauses = {0};
    struct sc_ast_rel *source;
    bool open[SC_MATCH_KINDS] = {0};
    uint32_t from = p->at;
    if ((m->evolves_schema = sc_p_take_kw2(p, SC_KW_WITH, SC_KW_SCHEMA))) SC_TRY(sc_p_expect_kw(p, SC_KW_EVOLUTION));
    SC_TRY(sc_p_expect_kw(p, SC_KW_INTO));
    SC_TRY(table(p, m));
    SC_TRY(sc_p_expect_kw(p, SC_KW_USING));
    SC_TRY(sc_p_primary_relation(p, &source));
    SC_TRY(sc_p_expect_kw(p, SC_KW_ON));
    SC_TRY(expression(p, &m->condition));
    if (!sc_p_is_kw(p, SC_KW_WHEN)) return sc_p_is(p, SC_TK_END) ? sc_error_at(SC_ERR(MERGE_WITHOUT_WHEN), sc_p_place(p, from)) : sc_p_unexpected(p);
    while (sc_p_is_kw(p, SC_KW_WHEN)) {
        struct sc_ast_clause c;
        SC_TRY(when(p, open, &c));
        SC_TRY_ALLOC(sc_vec_push(p->a, &clauses, c));
    }
    m->source = source;
    m->clauses = clauses.v;
    m->n_clauses = (uint32_t)clauses.n;
    return NULL;
}

struct sc_error *sc_p_modify(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_modify *m = &s->modify;
    s->kind = SC_S_MODIFY;
    if (sc_p_take_kw(p, SC_KW_MERGE)) return merge(p, m);
    struct sc_ast_clause *c = SC_NEW(p->a, struct sc_ast_clause);
    SC_TRY_ALLOC(m->clauses = c);
    m->n_clauses = 1;
    c->deletes = sc_p_take_kw(p, SC_KW_DELETE);
    SC_TRY(sc_p_expect_kw(p, c->deletes ? SC_KW_FROM : SC_KW_UPDATE));
    SC_TRY(table(p, m));
    if (!c->deletes) SC_TRY(assignments(p, c));
    return sc_p_take_kw(p, SC_KW_WHERE) ? expression(p, &m->condition) : NULL;
}
