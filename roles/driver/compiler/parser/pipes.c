/* Pipe operators: q |> WHERE x |> AGGREGATE … GROUP BY … Each step is a query over the one before it. */
#include "parser.h"

/* A step's input as a relation of its FROM. What comes out of a step still has the names of its tables. */
static struct sc_error *input(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret) {
    const struct sc_ast_select *s = left->kind == SC_R_SELECT ? left->select : NULL;
    /* A relation has one sample, so a second one needs a query around it. */
    if ((left->kind == SC_R_TABLE || (s && s->implied_star)) && !((s ? s->from : left)->sample && sc_p_begins_sample(p))) {
        *ret = s ? (struct sc_ast_rel *)(uintptr_t)s->from : left; /* made a moment ago */
        return NULL;
    }
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    SC_TRY_ALLOC(q);
    *q = (struct sc_ast_query){.at = left->at, .body = left};
    SC_TRY(sc_p_height(p, &q->depth, left->depth));
    SC_TRY(sc_p_rel(p, SC_R_QUERY, p->at, ret));
    (*ret)->query = q;
    (*ret)->see_through = true;
    (*ret)->at = left->at;
    return sc_p_height(p, &(*ret)->depth, q->depth);
}

static struct sc_error *star(struct sc_parser *p, const struct sc_ast_more *more, const struct sc_ast_expr *replace, struct sc_ast_expr **ret) {
    SC_TRY(sc_p_node(p, SC_A_STAR, p->at, &replace, replace != NULL, ret));
    (*ret)->more = more;
    return NULL;
}

static struct sc_error *finish(struct sc_parser *p, struct sc_ast_select *s, uint32_t from, struct sc_ast_rel **ret) {
    SC_TRY(sc_p_rel(p, SC_R_SELECT, from, ret));
    (*ret)->select = s;
    return sc_p_select_height(p, *ret);
}

/* SELECT * FROM r, which the next step sees through. */
static struct sc_error *all_of(struct sc_parser *p, struct sc_ast_rel *r, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    sc_expr_list items = {0};
    struct sc_ast_expr *e;
    SC_TRY_ALLOC(s);
    SC_TRY(star(p, NULL, NULL, &e));
    SC_TRY_ALLOC(sc_vec_push(p->a, &items, e));
    *s = (struct sc_ast_select){.n_items = 1, .items = items.v, .from = r, .implied_star = true};
    return finish(p, s, from, ret);
}

/* ---- steps -------------------------------------------------------------------------------------------------------------- */

static struct sc_error *extend(struct sc_parser *p, struct sc_ast_rel *in, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    sc_expr_list items = {0}, more = {0};
    struct sc_ast_expr *e;
    SC_TRY_ALLOC(s);
    SC_TRY(star(p, NULL, NULL, &e));
    SC_TRY_ALLOC(sc_vec_push(p->a, &items, e));
    SC_TRY(sc_p_named_exprs(p, &more));
    for (size_t i = 0; i < more.n; i++) {
        if (more.v[i]->kind == SC_A_STAR) return sc_error_at(SC_ERR(INVALID_STAR, {"elem", "'*'"}, {"prettyName", "|> EXTEND"}), more.v[i]->at);
        SC_TRY_ALLOC(sc_vec_push(p->a, &items, more.v[i]));
    }
    *s = (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v, .from = in, .pipe = SC_PIPE_EXTEND};
    return finish(p, s, from, ret);
}

/* SET a = x, b = y: one after the other. */
static struct sc_error *set(struct sc_parser *p, struct sc_ast_rel *in, uint32_t from, struct sc_ast_rel **ret) {
    do {
        struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
        sc_expr_list items = {0};
        struct sc_ast_expr *e, *value;
        struct sc_ast_name name = {0};
        uint32_t at = p->at;
        SC_TRY_ALLOC(s);
        SC_TRY(sc_p_push_part(p, &name));
        if (sc_p_is(p, SC_TK_DOT)) return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "|> SET requires an unqualified column name"}), sc_p_place(p, at));
        SC_TRY(sc_p_expect(p, SC_TK_EQ));
        SC_TRY(sc_p_expr(p, &value));
        SC_TRY(sc_p_node(p, SC_A_ALIAS, at, &(sc_expr_ref){value}, 1, &e));
        e->name = name;
        SC_TRY(star(p, NULL, e, &e));
        SC_TRY_ALLOC(sc_vec_push(p->a, &items, e));
        *s = (struct sc_ast_select){.n_items = 1, .items = items.v, .from = in, .pipe = SC_PIPE_SET};
        SC_TRY(finish(p, s, from, ret));
        if (!sc_p_is(p, SC_TK_COMMA)) return NULL;
        SC_TRY(input(p, *ret, &in));
    } while (sc_p_take(p, SC_TK_COMMA));
    return NULL;
}

static struct sc_error *drop(struct sc_parser *p, struct sc_ast_rel *in, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    SC_VEC(struct sc_ast_name) names = {0};
    sc_expr_list items = {0};
    struct sc_ast_expr *e;
    SC_TRY_ALLOC(s);
    SC_TRY_ALLOC(more);
    do {
        struct sc_ast_name n;
        SC_TRY(sc_p_name(p, &n));
        SC_TRY_ALLOC(sc_vec_push(p->a, &names, n));
    } while (sc_p_take(p, SC_TK_COMMA));
    more->except = names.v;
    more->n_except = (uint32_t)names.n;
    SC_TRY(star(p, more, NULL, &e));
    SC_TRY_ALLOC(sc_vec_push(p->a, &items, e));
    *s = (struct sc_ast_select){.n_items = 1, .items = items.v, .from = in};
    return finish(p, s, from, ret);
}

static struct sc_error *where(struct sc_parser *p, struct sc_ast_rel *in, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_expr *e;
    SC_TRY(all_of(p, in, from, ret));
    SC_TRY(sc_p_expr(p, &e));
    if (sc_p_is_kw(p, SC_KW_WINDOW)) return sc_error_at(SC_ERR(PIPE_WHERE_WINDOW, {NULL, NULL}), sc_p_place(p, from));
    struct sc_ast_select *s = (struct sc_ast_select *)(uintptr_t)(*ret)->select; /* made a moment ago */
    s->where = e;
    s->implied_star = false;
    return sc_p_height(p, &(*ret)->depth, e->depth);
}

static struct sc_error *aggregate(struct sc_parser *p, struct sc_ast_rel *in, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    sc_expr_list items = {0}, aggs = {0};
    SC_TRY_ALLOC(s);
    s->from = in;
    s->pipe = SC_PIPE_AGGREGATE;
    bool nothing = sc_p_is(p, SC_TK_END) || sc_p_is(p, SC_TK_OP_PIPE) || sc_p_is(p, SC_TK_RPAREN);
    if (nothing) return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "|> AGGREGATE requires aggregate expressions, GROUP BY or both"}), sc_p_place(p, from));
    bool grouped = sc_p_is_kw(p, SC_KW_GROUP) && sc_p_ahead_kw(p, 1, SC_KW_BY);
    if (!grouped) SC_TRY(sc_p_named_exprs(p, &aggs));
    if (sc_p_take_kw2(p, SC_KW_GROUP, SC_KW_BY)) {
        p->named_groups = true;
        SC_TRY(sc_p_group_by(p, s));
        p->named_groups = false;
    }
    for (uint32_t i = 0; i < s->n_groups; i++)
        if (s->group_all || s->groups[i].kind != SC_G_EXPR)
            return sc_error_at(SC_ERR(PIPE_AGGREGATE_CASE, {"case", s->group_all ? "GROUP BY ALL" : "GROUPING SETS, ROLLUP or CUBE"}), s->groups[i].at);
    for (uint32_t i = 0; i < s->n_groups; i++) SC_TRY_ALLOC(sc_vec_push(p->a, &items, s->groups[i].expr));
    s->n_pipe_groups = (uint32_t)items.n;
    for (size_t i = 0; i < aggs.n; i++) SC_TRY_ALLOC(sc_vec_push(p->a, &items, aggs.v[i]));
    s->items = items.v;
    s->n_items = (uint32_t)items.n;
    return finish(p, s, from, ret);
}

static struct sc_error *select_items(struct sc_parser *p, struct sc_ast_rel *in, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    SC_TRY_ALLOC(s);
    s->from = in;
    s->pipe = SC_PIPE_SELECT;
    SC_TRY(sc_p_select_items(p, s));
    if (sc_p_take_kw2(p, SC_KW_GROUP, SC_KW_BY)) SC_TRY(sc_p_group_by(p, s));
    if (sc_p_take_kw(p, SC_KW_WINDOW)) SC_TRY(sc_p_window_clause(p, &s->windows, &s->n_windows));
    return finish(p, s, from, ret);
}

/* ORDER BY and its kin, LIMIT, OFFSET. */
static struct sc_error *organise(struct sc_parser *p, struct sc_ast_rel *in, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_rel *body;
    uint32_t at = p->at;
    SC_TRY_ALLOC(q);
    SC_TRY(all_of(p, in, from, &body));
    q->body = body;
    SC_TRY(sc_p_organisation(p, q, body));
    if (p->at == at) return sc_p_unexpected(p);
    if (body->select->n_windows) return sc_error_at(SC_ERR(PIPE_CLAUSE, {"clauses", "the WINDOW clause"}), sc_p_place(p, from));
    if ((q->n_order || q->n_distribute) && (q->limit || q->offset))
        return sc_error_at(SC_ERR(PIPE_SEVERAL, {"clause1", "ORDER BY"}, {"clause2", q->limit ? "LIMIT" : "OFFSET"}), sc_p_place(p, from));
    q->at = sc_p_place(p, from);
    SC_TRY(sc_p_rel(p, SC_R_QUERY, from, ret));
    (*ret)->query = q;
    (*ret)->see_through = true;
    return sc_p_height(p, &(*ret)->depth, q->depth);
}

static struct sc_error *alias(struct sc_parser *p, struct sc_ast_rel *left, uint32_t from, struct sc_ast_rel **ret) {
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_rel *named;
    SC_TRY_ALLOC(q);
    *q = (struct sc_ast_query){.at = left->at, .body = left};
    SC_TRY(sc_p_height(p, &q->depth, left->depth));
    SC_TRY(sc_p_rel(p, SC_R_QUERY, from, &named));
    named->query = q;
    SC_TRY(sc_p_height(p, &named->depth, q->depth));
    SC_TRY(sc_p_ident(p, &named->alias.name));
    SC_TRY(sc_p_no_dash(p, p->at - 1));
    return all_of(p, named, from, ret);
}

static struct sc_error *step(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    struct sc_ast_rel *in, *r;
    if (sc_p_is_kw(p, SC_KW_UNION) || sc_p_is_kw(p, SC_KW_INTERSECT) || sc_p_is_kw(p, SC_KW_EXCEPT) || sc_p_is_kw(p, SC_KW_MINUS))
        return sc_p_pipe_setop(p, left, ret);
    if (sc_p_take_kw(p, SC_KW_AS)) return alias(p, left, from, ret);
    SC_TRY(input(p, left, &in));
    if (sc_p_take_kw(p, SC_KW_SELECT)) return select_items(p, in, from, ret);
    if (sc_p_take_kw(p, SC_KW_EXTEND)) return extend(p, in, from, ret);
    if (sc_p_take_kw(p, SC_KW_SET)) return set(p, in, from, ret);
    if (sc_p_take_kw(p, SC_KW_DROP)) return drop(p, in, from, ret);
    if (sc_p_take_kw(p, SC_KW_WHERE)) return where(p, in, from, ret);
    if (sc_p_take_kw(p, SC_KW_AGGREGATE)) return aggregate(p, in, from, ret);
    if (sc_p_begins_sample(p)) {
        struct sc_ast_rel *copy = SC_NEW(p->a, struct sc_ast_rel);
        SC_TRY_ALLOC(copy);
        *copy = *in;
        SC_TRY(sc_p_sample(p, copy));
        return all_of(p, copy, from, ret);
    }
    SC_TRY(sc_p_extension(p, in, &r));
    return r ? all_of(p, r, from, ret) : organise(p, in, from, ret);
}

static bool begins_step(const struct sc_tok *t) {
    static const uint16_t words[] = {SC_KW_SELECT, SC_KW_EXTEND, SC_KW_SET, SC_KW_DROP, SC_KW_AS, SC_KW_WHERE, SC_KW_AGGREGATE, SC_KW_PIVOT, SC_KW_UNPIVOT,
                                     SC_KW_TABLESAMPLE, SC_KW_JOIN, SC_KW_INNER, SC_KW_CROSS, SC_KW_FULL, SC_KW_NATURAL, SC_KW_SEMI, SC_KW_ANTI, SC_KW_UNION,
                                     SC_KW_INTERSECT, SC_KW_EXCEPT, SC_KW_MINUS, SC_KW_ORDER, SC_KW_SORT, SC_KW_CLUSTER, SC_KW_DISTRIBUTE, SC_KW_LIMIT,
                                     SC_KW_OFFSET, SC_KW_WINDOW};
    if (!t->kw || t[1].kind == SC_TK_DOT) return false; /* a | window.start */
    if (t->kw == SC_KW_LEFT || t->kw == SC_KW_RIGHT) return t[1].kind != SC_TK_LPAREN; /* also functions */
    for (size_t i = 0; i < SC_COUNTOF(words); i++)
        if (t->kw == words[i]) return true;
    return false;
}

void sc_p_short_pipes(struct sc_tok *v, uint32_t n) {
    for (uint32_t i = 0; i + 1 < n; i++)
        if (v[i].kind == SC_TK_PIPE && begins_step(&v[i + 1])) v[i].kind = SC_TK_OP_PIPE;
}

struct sc_error *sc_p_pipes(struct sc_parser *p, struct sc_ast_rel **rel) {
    while (sc_p_take(p, SC_TK_OP_PIPE)) SC_TRY(step(p, *rel, rel));
    return NULL;
}
