/* SELECT with all of its clauses up to WINDOW, and Hive's form that begins with FROM. */
#include "parser.h"

/* A hint: name or name(args), parted by commas or blanks. */
static struct sc_error *hints(struct sc_parser *p, struct sc_ast_select *s) {
    SC_VEC(struct sc_ast_hint) v = {0};
    while (sc_p_take(p, SC_TK_HINT)) {
        while (!sc_p_take(p, SC_TK_HINT_END)) {
            struct sc_ast_hint h = {0};
            sc_expr_list args = {0};
            if (sc_p_is(p, SC_TK_NAMED)) return sc_p_unexpected(p);
            SC_TRY(sc_p_ident(p, &h.name));
            if (sc_p_take(p, SC_TK_LPAREN)) {
                SC_TRY(sc_p_exprs(p, &args));
                SC_TRY(sc_p_expect(p, SC_TK_RPAREN));
                h.args = args.v;
                h.n_args = (uint32_t)args.n;
            }
            SC_TRY_ALLOC(sc_vec_push(p->a, &v, h));
            sc_p_take(p, SC_TK_COMMA);
        }
    }
    s->hints = v.v;
    s->n_hints = (uint32_t)v.n;
    return NULL;
}

struct sc_error *sc_p_select_items(struct sc_parser *p, struct sc_ast_select *s) {
    sc_expr_list v = {0};
    SC_TRY(hints(p, s));
    bool all = sc_p_is_kw(p, SC_KW_ALL);
    const struct sc_tok *next = sc_p_ahead(p, 1);
    if ((all || sc_p_is_kw(p, SC_KW_DISTINCT)) && sc_p_begins_operand(p, next) && next->kw != SC_KW_FROM) {
        s->distinct = !all;
        sc_p_next(p);
    }
    bool before = p->in_items;
    p->in_items = true;
    SC_TRY(sc_p_named_exprs(p, &v));
    p->in_items = before;
    s->items = v.v;
    s->n_items = (uint32_t)v.n;
    return NULL;
}

/* ---- GROUP BY ---- */

static struct sc_error *group(struct sc_parser *p, bool inside, struct sc_ast_group *ret);

static struct sc_error *group_parts(struct sc_parser *p, struct sc_ast_group *g) {
    SC_VEC(struct sc_ast_group) v = {0};
    SC_TRY(sc_p_expect(p, SC_TK_LPAREN));
    if (!sc_p_is(p, SC_TK_RPAREN)) {
        do {
            struct sc_ast_group part;
            SC_TRY(group(p, g->kind != SC_G_SET, &part));
            SC_TRY_ALLOC(sc_vec_push(p->a, &v, part));
        } while (sc_p_take(p, SC_TK_COMMA));
    }
    if (g->kind == SC_G_ROLLUP || g->kind == SC_G_CUBE)
        for (size_t i = 0; i < v.n; i++)
            if (v.v[i].kind != SC_G_EXPR && !v.v[i].n_parts)
                return sc_error_at(SC_ERR(EMPTY_GROUPING, {"element", g->kind == SC_G_CUBE ? "CUBE" : "ROLLUP"}), v.v[i].at);
    g->parts = v.v;
    g->n_parts = (uint32_t)v.n;
    return sc_p_expect(p, SC_TK_RPAREN);
}

/* inside: an element of ROLLUP, CUBE or GROUPING SETS, where (a, b) is a set and not a row. */
static struct sc_error *group(struct sc_parser *p, bool inside, struct sc_ast_group *ret) {
    uint32_t from = p->at;
    const struct sc_tok *t = sc_p_tok(p), *next = sc_p_ahead(p, 1);
    *ret = (struct sc_ast_group){.kind = SC_G_EXPR};
    if (t->kw == SC_KW_GROUPING && next->kw == SC_KW_SETS) {
        ret->kind = SC_G_SETS;
        p->at += 2;
    } else if ((t->kw == SC_KW_ROLLUP || t->kw == SC_KW_CUBE) && next->kind == SC_TK_LPAREN) {
        ret->kind = t->kw == SC_KW_CUBE ? SC_G_CUBE : SC_G_ROLLUP;
        sc_p_next(p);
    } else if (inside && t->match && !sc_p_begins_query(p, 1) && (p->v[t->match + 1].kind == SC_TK_COMMA || p->v[t->match + 1].kind == SC_TK_RPAREN)) {
        ret->kind = SC_G_SET;
    }
    if (ret->kind == SC_G_EXPR) {
        struct sc_ast_expr *e;
        SC_TRY(p->named_groups ? sc_p_named(p, &e) : sc_p_expr(p, &e));
        ret->expr = e;
    } else {
        SC_TRY(sc_p_enter(p));
        SC_TRY(group_parts(p, ret));
        sc_p_leave(p);
    }
    ret->at = sc_p_place(p, from);
    return NULL;
}

/* GROUP BY a, b WITH ROLLUP is GROUP BY ROLLUP(a, b). */
static struct sc_error *with_analytics(struct sc_parser *p, enum sc_ast_group_kind kind, uint32_t from, struct sc_ast_select *s) {
    struct sc_ast_group *g = SC_NEW(p->a, struct sc_ast_group);
    SC_TRY_ALLOC(g);
    *g = (struct sc_ast_group){.kind = (uint8_t)kind, .n_parts = s->n_groups, .parts = s->groups, .at = sc_p_place(p, from)};
    s->groups = g;
    s->n_groups = 1;
    return NULL;
}

struct sc_error *sc_p_group_by(struct sc_parser *p, struct sc_ast_select *s) {
    SC_VEC(struct sc_ast_group) v = {0};
    uint32_t from = p->at;
    struct sc_ast_group g;
    do {
        SC_TRY(group(p, false, &g));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, g));
    } while (sc_p_take(p, SC_TK_COMMA));
    if (g.kind == SC_G_EXPR && sc_p_is_kw(p, SC_KW_GROUPING) && sc_p_ahead_kw(p, 1, SC_KW_SETS)) {
        SC_TRY(group(p, false, &g));
        SC_TRY_ALLOC(sc_vec_push(p->a, &v, g));
        s->grouping_columns = true;
    }
    s->has_group = true;
    s->groups = v.v;
    s->n_groups = (uint32_t)v.n;
    s->group_all = v.n == 1 && v.v[0].expr && sc_p_is_all(v.v[0].expr);
    if (sc_p_take_kw2(p, SC_KW_WITH, SC_KW_ROLLUP)) return with_analytics(p, SC_G_ROLLUP, from, s);
    return sc_p_take_kw2(p, SC_KW_WITH, SC_KW_CUBE) ? with_analytics(p, SC_G_CUBE, from, s) : NULL;
}

static struct sc_error *group_height(struct sc_parser *p, uint16_t *depth, const struct sc_ast_group *v, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        if (v[i].expr) SC_TRY(sc_p_height(p, depth, v[i].expr->depth));
        SC_TRY(group_height(p, depth, v[i].parts, v[i].n_parts));
    }
    return NULL;
}

/* ---- the whole ---- */

struct sc_error *sc_p_select_height(struct sc_parser *p, struct sc_ast_rel *r) {
    const struct sc_ast_select *s = r->select;
    for (uint32_t i = 0; i < s->n_items; i++) SC_TRY(sc_p_height(p, &r->depth, s->items[i]->depth));
    for (uint32_t i = 0; i < s->n_windows; i++) SC_TRY(sc_p_window_height(p, &r->depth, s->windows[i]));
    SC_TRY(group_height(p, &r->depth, s->groups, s->n_groups));
    if (s->from) SC_TRY(sc_p_height(p, &r->depth, s->from->depth));
    if (s->where) SC_TRY(sc_p_height(p, &r->depth, s->where->depth));
    if (s->qualify) SC_TRY(sc_p_height(p, &r->depth, s->qualify->depth));
    return s->having ? sc_p_height(p, &r->depth, s->having->depth) : NULL;
}

static struct sc_error *clauses(struct sc_parser *p, struct sc_ast_select *s) {
    struct sc_ast_expr *e;
    if (sc_p_take_kw(p, SC_KW_WHERE)) {
        SC_TRY(sc_p_expr(p, &e));
        s->where = e;
    }
    if (sc_p_take_kw2(p, SC_KW_GROUP, SC_KW_BY)) SC_TRY(sc_p_group_by(p, s));
    if (sc_p_take_kw(p, SC_KW_HAVING)) {
        SC_TRY(sc_p_expr(p, &e));
        s->having = e;
    }
    if (sc_p_take_kw(p, SC_KW_WINDOW)) SC_TRY(sc_p_window_clause(p, &s->windows, &s->n_windows));
    if (sc_p_take_kw(p, SC_KW_QUALIFY)) {
        SC_TRY(sc_p_expr(p, &e));
        s->qualify = e;
    }
    return !s->n_windows && sc_p_take_kw(p, SC_KW_WINDOW) ? sc_p_window_clause(p, &s->windows, &s->n_windows) : NULL;
}

/* FROM t alone is SELECT * FROM t. */
static struct sc_error *all_columns(struct sc_parser *p, struct sc_ast_select *s) {
    struct sc_ast_expr *star;
    sc_expr_ref *item = SC_NEW(p->a, sc_expr_ref);
    SC_TRY_ALLOC(item);
    SC_TRY(sc_p_node(p, SC_A_STAR, p->at, NULL, 0, &star));
    *item = star;
    s->items = item;
    s->n_items = 1;
    s->implied_star = true;
    return NULL;
}

/* What follows a FROM that came first, if there is one (`source`), or all of a SELECT. */
static struct sc_error *block(struct sc_parser *p, const struct sc_ast_rel *source, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    struct sc_ast_rel *r;
    SC_TRY_ALLOC(s);
    s->from = source;
    struct sc_ast_rel *transform = NULL;
    if (sc_p_begins_transform(p, 0)) SC_TRY(sc_p_transform(p, s, &transform));
    if (transform || sc_p_take_kw(p, SC_KW_SELECT)) {
        if (!transform) SC_TRY(sc_p_select_items(p, s));
        if (!source && sc_p_take_kw(p, SC_KW_FROM)) {
            SC_TRY(sc_p_from(p, &r));
            s->from = r;
        }
        SC_TRY(clauses(p, s));
    } else {
        SC_TRY(all_columns(p, s));
    }
    SC_TRY(sc_p_rel(p, SC_R_SELECT, from, ret));
    (*ret)->select = s;
    SC_TRY(sc_p_select_height(p, *ret));
    if (!transform) return NULL;
    transform->transform.input = *ret;
    transform->at = (*ret)->at;
    *ret = transform;
    return sc_p_height(p, &transform->depth, transform->transform.input->depth);
}

/* FROM t SELECT a SELECT b: the rows of each, one after the other. */
static struct sc_error *further(struct sc_parser *p, uint32_t from, const struct sc_ast_rel *source, struct sc_ast_rel **ret) {
    SC_VEC(const struct sc_ast_rel *) inputs = {0};
    struct sc_ast_rel *all, *one = *ret;
    SC_TRY(sc_p_rel(p, SC_R_SETOP, from, &all));
    SC_TRY_ALLOC(sc_vec_push(p->a, &inputs, one));
    while (sc_p_is_kw(p, SC_KW_SELECT)) {
        SC_TRY(block(p, source, &one));
        SC_TRY_ALLOC(sc_vec_push(p->a, &inputs, one));
        SC_TRY(sc_p_height(p, &all->depth, one->depth));
    }
    all->setop.op = SC_SET_UNION;
    all->setop.all = true;
    all->setop.inputs = inputs.v;
    all->setop.n = (uint32_t)inputs.n;
    all->at = sc_p_place(p, from);
    *ret = all;
    return NULL;
}

struct sc_error *sc_p_select(struct sc_parser *p, struct sc_ast_rel **ret) {
    uint32_t from = p->at;
    struct sc_ast_rel *source;
    if (!sc_p_take_kw(p, SC_KW_FROM)) return block(p, NULL, ret);
    SC_TRY(sc_p_from(p, &source));
    SC_TRY(block(p, source, ret));
    (*ret)->at = sc_p_place(p, from);
    return sc_p_is_kw(p, SC_KW_SELECT) ? further(p, from, source, ret) : NULL;
}
