/* Queries: WITH, set operations, ORDER BY and its kin, LIMIT. INTERSECT binds tighter than UNION and EXCEPT. */
#include "parser.h"

/* What may follow a parenthesised query when the parentheses hold a query and not a relation or an operand. */
static bool continues_query(const struct sc_parser *p, uint32_t i) {
    const struct sc_tok *t = &p->v[i], *next = &p->v[SC_MIN(i + 1, p->n - 1)];
    switch (t->kw) {
    case SC_KW_UNION:
    case SC_KW_INTERSECT:
    case SC_KW_EXCEPT:
    case SC_KW_MINUS:
    case SC_KW_LIMIT:
    case SC_KW_OFFSET:
        return true;
    case SC_KW_ORDER:
    case SC_KW_SORT:
    case SC_KW_CLUSTER:
    case SC_KW_DISTRIBUTE:
        return next->kw == SC_KW_BY;
    default:
        return t->kind == SC_TK_RPAREN || t->kind == SC_TK_END || t->kind == SC_TK_OP_PIPE;
    }
}

bool sc_p_begins_query(const struct sc_parser *p, uint32_t i) {
    uint32_t k = SC_MIN(p->at + i, p->n - 1), levels = 0;
    for (; p->v[k].kind == SC_TK_LPAREN; k++)
        if (!p->v[k].match || !continues_query(p, p->v[k].match + 1) || ++levels > SC_AST_DEPTH_MAX) return false;
    const struct sc_tok *next = &p->v[SC_MIN(k + 1, p->n - 1)], *after = &p->v[SC_MIN(k + 2, p->n - 1)];
    switch (p->v[k].kw) {
    case SC_KW_SELECT:
        return sc_p_begins_operand(p, next) || next->kind == SC_TK_HINT;
    case SC_KW_VALUES:
        return sc_p_begins_operand(p, next);
    case SC_KW_FROM:
        return sc_p_is_name(p, next) || next->kind == SC_TK_LPAREN;
    case SC_KW_TABLE:
        return sc_p_is_name(p, next);
    case SC_KW_MAP:
    case SC_KW_REDUCE:
        return sc_p_begins_transform(p, k - p->at);
    case SC_KW_WITH:
        return sc_p_is_name(p, next) && (after->kind == SC_TK_LPAREN || after->kw || (next->kw == SC_KW_RECURSIVE && sc_p_is_name(p, after)));
    default:
        return false;
    }
}

/* ---- set operations ---- */

static struct sc_error *set_operations(struct sc_parser *p, bool intersect, struct sc_ast_rel **ret);

static struct sc_error *parenthesised(struct sc_parser *p, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    struct sc_ast_query *q;
    sc_p_next(p);
    SC_TRY(sc_p_query(p, &q));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    if (!q->n_ctes && !q->n_order && !q->n_distribute && !q->limit && !q->limit_all && !q->offset) {
        *ret = (struct sc_ast_rel *)(uintptr_t)q->body; /* the parentheses say nothing; made a moment ago: still ours to write */
        return NULL;
    }
    SC_TRY(sc_p_rel(p, SC_R_QUERY, from, ret));
    (*ret)->query = q;
    return sc_p_height(p, &(*ret)->depth, q->depth);
}

static struct sc_error *table(struct sc_parser *p, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    SC_TRY(sc_p_rel(p, SC_R_TABLE, from, ret));
    sc_p_next(p);
    SC_TRY(sc_p_name(p, &(*ret)->table.name));
    (*ret)->at = sc_p_place(p, from);
    return NULL;
}

static struct sc_error *operand(struct sc_parser *p, struct sc_ast_rel **ret) {
    if (sc_p_is(p, SC_TK_LPAREN)) return parenthesised(p, ret);
    if (!sc_p_begins_query(p, 0) && !sc_p_is_kw(p, SC_KW_SELECT)) return sc_p_unexpected(p);
    switch (sc_p_tok(p)->kw) {
    case SC_KW_VALUES:
        sc_p_next(p);
        return sc_p_values(p, ret);
    case SC_KW_TABLE:
        return table(p, ret);
    case SC_KW_WITH:
        return sc_p_unexpected(p);
    default:
        return sc_p_select(p, ret);
    }
}

static bool take_set_operator(struct sc_parser *p, bool intersect, uint8_t *op) {
    if (intersect != p->legacy_setops && sc_p_is_kw(p, SC_KW_INTERSECT)) {
        *op = SC_SET_INTERSECT;
        return sc_p_take_kw(p, SC_KW_INTERSECT);
    }
    if (intersect) return false;
    *op = sc_p_is_kw(p, SC_KW_UNION) ? SC_SET_UNION : SC_SET_EXCEPT;
    return sc_p_take_kw(p, SC_KW_UNION) || sc_p_take_kw(p, SC_KW_EXCEPT) || sc_p_take_kw(p, SC_KW_MINUS);
}

static struct sc_error *set_operations(struct sc_parser *p, bool intersect, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    struct sc_ast_rel *left, *right, *chain = NULL;
    SC_VEC(const struct sc_ast_rel *) inputs = {0};
    uint8_t op;
    SC_TRY(intersect ? operand(p, &left) : set_operations(p, true, &left));
    while (take_set_operator(p, intersect, &op)) {
        bool all = sc_p_take_kw(p, SC_KW_ALL);
        if (!all) sc_p_take_kw(p, SC_KW_DISTINCT);
        SC_TRY(intersect ? operand(p, &right) : set_operations(p, true, &right));
        if (!chain || op != SC_SET_UNION || chain->setop.op != op || chain->setop.all != all) { /* else the chain goes on */
            SC_TRY(sc_p_rel(p, SC_R_SETOP, from, &chain));
            chain->setop.op = op;
            chain->setop.all = all;
            inputs.v = NULL;
            inputs.n = inputs.cap = 0;
            SC_TRY_ALLOC(sc_vec_push(p->a, &inputs, left));
            SC_TRY(sc_p_height(p, &chain->depth, left->depth));
            left = chain;
        }
        SC_TRY_ALLOC(sc_vec_push(p->a, &inputs, right));
        SC_TRY(sc_p_height(p, &chain->depth, right->depth));
        chain->setop.inputs = inputs.v;
        chain->setop.n = (uint32_t)inputs.n;
        chain->at = sc_p_place(p, from);
    }
    *ret = left;
    return NULL;
}

/* q |> UNION r: the operand on the right is one query, not a chain. */
struct sc_error *sc_p_pipe_setop(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    const struct sc_ast_rel **inputs = SC_NEW_N(p->a, const struct sc_ast_rel *, 2);
    struct sc_ast_rel *right;
    uint8_t op = sc_p_is_kw(p, SC_KW_UNION) ? SC_SET_UNION : sc_p_is_kw(p, SC_KW_INTERSECT) ? SC_SET_INTERSECT : SC_SET_EXCEPT;
    SC_TRY_ALLOC(inputs);
    sc_p_next(p);
    bool all = sc_p_take_kw(p, SC_KW_ALL);
    if (!all) sc_p_take_kw(p, SC_KW_DISTINCT);
    SC_TRY(operand(p, &right));
    SC_TRY(sc_p_rel(p, SC_R_SETOP, from, ret));
    inputs[0] = left;
    inputs[1] = right;
    (*ret)->setop.op = op;
    (*ret)->setop.all = all;
    (*ret)->setop.n = 2;
    (*ret)->setop.inputs = inputs;
    SC_TRY(sc_p_height(p, &(*ret)->depth, left->depth));
    return sc_p_height(p, &(*ret)->depth, right->depth);
}

/* ---- WITH ---- */

static struct sc_error *cte(struct sc_parser *p, struct sc_ast_cte *c) {
    uint32_t from = p->at;
    struct sc_ast_query *q;
    uint64_t level;
    *c = (struct sc_ast_cte){.max_recursion = -1};
    SC_TRY(sc_p_ident(p, &c->alias.name));
    if (sc_p_is(p, SC_TK_LPAREN) && !sc_p_begins_query(p, 1)) SC_TRY(sc_p_ident_list(p, &c->alias.columns, &c->alias.n_columns));
    if (sc_p_take_kw2(p, SC_KW_MAX, SC_KW_RECURSION)) {
        SC_TRY(sc_p_expect_kw(p, SC_KW_LEVEL));
        SC_TRY(sc_p_uint(p, INT32_MAX, &level));
        c->max_recursion = (int64_t)level;
    }
    sc_p_take_kw(p, SC_KW_AS);
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    SC_TRY(sc_p_query(p, &q));
    SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
    c->query = q;
    c->at = sc_p_place(p, from);
    return NULL;
}

struct sc_error *sc_p_ctes(struct sc_parser *p, struct sc_ast_query *q) {
    SC_VEC(struct sc_ast_cte) v = {0};
    struct sc_map seen = {0};
    uint32_t from = p->at;
    sc_p_next(p);
    q->recursive = sc_p_is_kw(p, SC_KW_RECURSIVE) && sc_p_is_name(p, sc_p_ahead(p, 1)) && !sc_p_ahead_kw(p, 1, SC_KW_AS);
    if (q->recursive) sc_p_next(p);
    do {
        struct sc_ast_cte c;
        SC_TRY(cte(p, &c));
        if (c.max_recursion >= 0 && !q->recursive) return sc_error_at(SC_ERR(OPERATION_NOT_ALLOWED, {"message", "MAX RECURSION LEVEL requires WITH RECURSIVE"}), c.at);
        SC_TRY(sc_p_height(p, &q->depth, c.query->depth));
        if (sc_map_get(&seen, c.alias.name))
            return sc_error_at(SC_ERR(DUPLICATED_CTE, {"duplicateNames", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(c.alias.name))}), sc_p_place(p, from));
        if (!sc_map_put(p->a, &seen, c.alias.name, p)) return sc_error_no_memory();
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, c));
    } while (sc_p_take(p, SC_TK_COMMA));
    q->ctes = v.v;
    q->n_ctes = (uint32_t)v.n;
    return NULL;
}

/* ---- order and limit ---- */

static struct sc_error *cluster_by(struct sc_parser *p, struct sc_ast_query *q) {
    sc_expr_list keys = {0};
    SC_TRY(sc_p_exprs(p, &keys));
    struct sc_ast_sort *order = SC_NEW_N(p->a, struct sc_ast_sort, keys.n);
    SC_TRY_ALLOC(order);
    for (size_t i = 0; i < keys.n; i++) order[i] = (struct sc_ast_sort){.expr = keys.v[i], .at = keys.v[i]->at};
    q->distribute = keys.v;
    q->n_distribute = q->n_order = (uint32_t)keys.n;
    q->order = order;
    q->sort_scope = SC_SORT_PARTITION;
    return NULL;
}

static struct sc_error *sorting(struct sc_parser *p, struct sc_ast_query *q) {
    if (sc_p_take_kw2(p, SC_KW_CLUSTER, SC_KW_BY)) return cluster_by(p, q);
    if (sc_p_take_kw2(p, SC_KW_ORDER, SC_KW_BY)) {
        SC_TRY(sc_p_sort_items(p, &q->order, &q->n_order));
        q->order_all = q->n_order == 1 && sc_p_is_all(q->order[0].expr);
        return NULL;
    }
    if (sc_p_take_kw2(p, SC_KW_DISTRIBUTE, SC_KW_BY)) {
        sc_expr_list keys = {0};
        SC_TRY(sc_p_exprs(p, &keys));
        q->distribute = keys.v;
        q->n_distribute = (uint32_t)keys.n;
    }
    if (!sc_p_take_kw2(p, SC_KW_SORT, SC_KW_BY)) return NULL;
    q->sort_scope = SC_SORT_PARTITION;
    return sc_p_sort_items(p, &q->order, &q->n_order);
}

/* The clauses that sort, in the order in which the grammar has them; 0: none begins here. */
static uint32_t sort_clause(const struct sc_parser *p) {
    static const enum sc_kw clauses[] = {SC_KW_ORDER, SC_KW_CLUSTER, SC_KW_DISTRIBUTE, SC_KW_SORT};
    for (uint32_t i = 0; i < SC_COUNTOF(clauses); i++)
        if (sc_p_is_kw(p, clauses[i]) && sc_p_ahead_kw(p, 1, SC_KW_BY)) return i + 1;
    return 0;
}

struct sc_error *sc_p_organisation(struct sc_parser *p, struct sc_ast_query *q, struct sc_ast_rel *body) {
    struct sc_ast_expr *e;
    uint32_t first = sort_clause(p);
    SC_TRY(sorting(p, q));
    if (sort_clause(p) > first) return sc_error_at(SC_ERR(SORT_CLAUSES, {NULL, NULL}), sc_p_place(p, p->at));
    if (sort_clause(p)) return NULL; /* after a pipe operator, it belongs to the whole query */
    if (body->kind == SC_R_SELECT && !body->select->n_windows && sc_p_take_kw(p, SC_KW_WINDOW)) {
        struct sc_ast_select *s = (struct sc_ast_select *)(uintptr_t)body->select; /* made a moment ago */
        SC_TRY(sc_p_window_clause(p, &s->windows, &s->n_windows));
        for (uint32_t i = 0; i < s->n_windows; i++) SC_TRY(sc_p_window_height(p, &body->depth, s->windows[i]));
    }
    q->limit_all = sc_p_take_kw2(p, SC_KW_LIMIT, SC_KW_ALL);
    if (!q->limit_all && sc_p_take_kw(p, SC_KW_LIMIT)) {
        SC_TRY(sc_p_expr(p, &e));
        q->limit = e;
        SC_TRY(sc_p_height(p, &q->depth, e->depth));
    }
    if (sc_p_take_kw(p, SC_KW_OFFSET)) {
        SC_TRY(sc_p_expr(p, &e));
        q->offset = e;
        SC_TRY(sc_p_height(p, &q->depth, e->depth));
    }
    SC_TRY(sc_p_height(p, &q->depth, body->depth));
    for (uint32_t i = 0; i < q->n_distribute; i++) SC_TRY(sc_p_height(p, &q->depth, q->distribute[i]->depth));
    return sc_p_sort_height(p, &q->depth, q->order, q->n_order);
}

struct sc_error *sc_p_query(struct sc_parser *p, struct sc_ast_query **ret) {
    uint32_t from = p->at;
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_rel *body;
    SC_TRY_ALLOC(q);
    SC_TRY(sc_p_enter(p));
    if (sc_p_is_kw(p, SC_KW_WITH)) SC_TRY(sc_p_ctes(p, q));
    SC_TRY(set_operations(p, false, &body));
    SC_TRY(sc_p_pipes(p, &body));
    SC_TRY(sc_p_organisation(p, q, body));
    q->body = body;
    q->at = sc_p_place(p, from);
    sc_p_leave(p);
    *ret = q;
    return NULL;
}
