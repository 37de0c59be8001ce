/* UPDATE, DELETE and MERGE. Tables of files do not change row by row, so nothing is planned of them; what they read is made a query, by which
 * the session tells a mistyped name before it tells that. */
#include "parser.h"

struct modify {
    struct sc_parser *p;
    struct sc_ast_statement *s;
    sc_expr_list reads;                /* conditions and values */
    SC_VEC(struct sc_ast_name) targets;
};

static struct sc_error *read_expr(struct modify *m) {
    struct sc_ast_expr *e;
    SC_TRY(sc_p_expr(m->p, &e));
    return sc_vec_push(m->p->a, &m->reads, e) ? NULL : sc_error_no_memory();
}

static bool is_default(const struct sc_parser *p) {
    const struct sc_tok *next = sc_p_ahead(p, 1);
    return sc_p_is_kw(p, SC_KW_DEFAULT) && (next->kind == SC_TK_COMMA || next->kind == SC_TK_END || next->kind == SC_TK_RPAREN || next->kw == SC_KW_WHERE || next->kw == SC_KW_WHEN);
}

static struct sc_error *value(struct modify *m) {
    if (!is_default(m->p)) return read_expr(m);
    sc_p_next(m->p);
    return NULL;
}

/* a = 1, b.c = DEFAULT */
static struct sc_error *assignments(struct modify *m) {
    do {
        struct sc_ast_name name;
        SC_TRY(sc_p_dotted(m->p, &name));
        SC_TRY_ALLOC(sc_vec_push(m->p->a, &m->targets, name));
        SC_TRY(sc_p_expect(m->p, SC_TK_EQ));
        SC_TRY(value(m));
    } while (sc_p_take(m->p, SC_TK_COMMA));
    return NULL;
}

/* SELECT reads FROM from */
static struct sc_error *make_query(struct modify *m, uint32_t from, struct sc_ast_rel *input) {
    struct sc_parser *p = m->p;
    struct sc_ast_select *select = SC_NEW(p->a, struct sc_ast_select);
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_expr *one;
    struct sc_ast_rel *body;
    if (!select || !q) return sc_error_no_memory();
    if (!m->reads.n) {
        SC_TRY(sc_p_literal(p, from, sc_type_of(SC_T_INT), (struct sc_value){.i = 1}, &one));
        SC_TRY_ALLOC(sc_vec_push(p->a, &m->reads, one));
    }
    SC_TRY(sc_p_rel(p, SC_R_SELECT, from, &body));
    select->items = m->reads.v;
    select->n_items = (uint32_t)m->reads.n;
    select->from = input;
    body->select = select;
    SC_TRY(sc_p_select_height(p, body));
    q->body = body;
    q->at = body->at;
    SC_TRY(sc_p_height(p, &q->depth, body->depth));
    m->s->modify.reads = q;
    m->s->modify.targets = m->targets.v;
    m->s->modify.n_targets = (uint32_t)m->targets.n;
    return NULL;
}

static struct sc_error *table(struct modify *m, struct sc_ast_rel **ret) {
    uint32_t from = m->p->at;
    SC_TRY(sc_p_name(m->p, &m->s->modify.name));
    SC_TRY(sc_p_rel(m->p, SC_R_TABLE, from, ret));
    (*ret)->table.name = m->s->modify.name;
    return sc_p_table_alias(m->p, &(*ret)->alias);
}

/* ---- MERGE ---- */

enum { MATCHED, NOT_MATCHED, NOT_MATCHED_BY_SOURCE, CLAUSES };

/* INSERT *, INSERT (a, b) VALUES (1, 2) */
static struct sc_error *insert(struct modify *m) {
    struct sc_parser *p = m->p;
    if (sc_p_take(p, SC_TK_STAR)) return NULL;
    if (sc_p_take(p, SC_TK_LPAREN)) {
        do {
            struct sc_ast_name name;
            SC_TRY(sc_p_dotted(p, &name));
            SC_TRY_ALLOC(sc_vec_push(p->a, &m->targets, name));
        } while (sc_p_take(p, SC_TK_COMMA));
        SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    }
    SC_TRY(sc_p_expect_kw(p, SC_KW_VALUES));
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    do SC_TRY(value(m));
    while (sc_p_take(p, SC_TK_COMMA));
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* WHEN [NOT] MATCHED [BY SOURCE] [AND …] THEN …. `open`: a clause of the kind had no condition, so no later one can come into effect. */
static struct sc_error *when(struct modify *m, bool *open) {
    static const enum sc_error_class not_last[] = {SC_E_MERGE_MATCHED_LAST, SC_E_MERGE_NOT_MATCHED_LAST, SC_E_MERGE_BY_SOURCE_LAST};
    struct sc_parser *p = m->p;
    uint32_t from = p->at, kind = MATCHED;
    sc_p_next(p);
    if (sc_p_take_kw(p, SC_KW_NOT)) kind = NOT_MATCHED;
    SC_TRY(sc_p_expect_kw(p, SC_KW_MATCHED));
    if (kind && sc_p_take_kw(p, SC_KW_BY)) {
        if (sc_p_take_kw(p, SC_KW_SOURCE)) kind = NOT_MATCHED_BY_SOURCE;
        else SC_TRY(sc_p_expect_kw(p, SC_KW_TARGET));
    }
    if (open[kind]) return sc_error_at(sc_error_new(not_last[kind], NULL, 0), sc_p_place(p, from));
    bool condition = sc_p_take_kw(p, SC_KW_AND);
    open[kind] = !condition;
    if (condition) SC_TRY(read_expr(m));
    SC_TRY(sc_p_expect_kw(p, SC_KW_THEN));
    if (kind == NOT_MATCHED) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_INSERT));
        return insert(m);
    }
    if (sc_p_take_kw(p, SC_KW_DELETE)) return NULL;
    SC_TRY(sc_p_expect_kw(p, SC_KW_UPDATE));
    SC_TRY(sc_p_expect_kw(p, SC_KW_SET));
    return kind == MATCHED && sc_p_take(p, SC_TK_STAR) ? NULL : assignments(m);
}

static struct sc_error *merge(struct modify *m) {
    struct sc_parser *p = m->p;
    struct sc_ast_rel *target, *source, *join;
    struct sc_ast_expr *on;
    bool open[CLAUSES] = {0};
    uint32_t from = p->at;
    if (sc_p_take_kw2(p, SC_KW_WITH, SC_KW_SCHEMA)) SC_TRY(sc_p_expect_kw(p, SC_KW_EVOLUTION));
    SC_TRY(sc_p_expect_kw(p, SC_KW_INTO));
    SC_TRY(table(m, &target));
    SC_TRY(sc_p_expect_kw(p, SC_KW_USING));
    SC_TRY(sc_p_primary_relation(p, &source));
    SC_TRY(sc_p_expect_kw(p, SC_KW_ON));
    SC_TRY(sc_p_expr(p, &on));
    if (!sc_p_is_kw(p, SC_KW_WHEN)) return sc_p_is(p, SC_TK_END) ? sc_error_at(SC_ERR(MERGE_WITHOUT_WHEN), sc_p_place(p, from)) : sc_p_unexpected(p);
    while (sc_p_is_kw(p, SC_KW_WHEN)) SC_TRY(when(m, open));
    SC_TRY(sc_p_rel(p, SC_R_JOIN, from, &join));
    join->join.left = target;
    join->join.right = source;
    join->join.on = on;
    SC_TRY(sc_p_height(p, &join->depth, SC_MAX(SC_MAX(target->depth, source->depth), on->depth)));
    return make_query(m, from, join);
}

struct sc_error *sc_p_modify(struct sc_parser *p, struct sc_ast_statement *s) {
    struct modify m = {.p = p, .s = s};
    struct sc_ast_rel *input;
    uint32_t from = p->at;
    s->kind = SC_S_MODIFY;
    s->modify.what = sc_p_is_kw(p, SC_KW_MERGE) ? "MERGE INTO TABLE" : sc_p_is_kw(p, SC_KW_UPDATE) ? "UPDATE TABLE" : "DELETE";
    if (sc_p_take_kw(p, SC_KW_MERGE)) return merge(&m);
    bool update = sc_p_take_kw(p, SC_KW_UPDATE);
    if (!update) {
        sc_p_next(p);
        SC_TRY(sc_p_expect_kw(p, SC_KW_FROM));
    }
    SC_TRY(table(&m, &input));
    if (update) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_SET));
        SC_TRY(assignments(&m));
    }
    if (sc_p_take_kw(p, SC_KW_WHERE)) SC_TRY(read_expr(&m));
    return make_query(&m, from, input);
}
