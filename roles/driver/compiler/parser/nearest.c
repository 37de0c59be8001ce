/* a JOIN b EXACT NEAREST 3 BY DISTANCE d: of each row of a, the three rows of b for which d is least. It is read as the lateral join
 *
 *   a JOIN LATERAL (SELECT * EXCEPT (d) FROM (SELECT *, d FROM b) WHERE d IS NOT NULL ORDER BY d LIMIT 3) */
#include "parser.h"
#include "roles/common/conf/flag.h"

enum { RESULTS_MAX = 100000 };

/* The rank's column. Not to be confused with others: no one calls a column so. */
static const struct sc_str rank_name[] = {SC_STR("nearest by: rank")};

bool sc_p_begins_nearest(const struct sc_parser *p) { return (sc_p_is_kw(p, SC_KW_APPROX) || sc_p_is_kw(p, SC_KW_EXACT)) && sc_p_ahead_kw(p, 1, SC_KW_NEAREST); }

static struct sc_error *block(struct sc_parser *p, sc_expr_list items, const struct sc_ast_rel *from, const struct sc_ast_expr *where, struct sc_ast_query *q) {
    struct sc_ast_select *s = SC_NEW(p->a, struct sc_ast_select);
    struct sc_ast_rel *r;
    SC_TRY_ALLOC(s);
    *s = (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v, .from = from, .where = where};
    SC_TRY(sc_p_rel(p, SC_R_SELECT, p->at - 1, &r));
    r->select = s;
    SC_TRY(sc_p_select_height(p, r));
    q->body = r;
    q->at = r->at;
    return sc_p_height(p, &q->depth, r->depth);
}

/* A query in a FROM, whose columns keep the names of their tables. */
static struct sc_error *seen_through(struct sc_parser *p, const struct sc_ast_query *q, struct sc_ast_rel **ret) {
    SC_TRY(sc_p_rel(p, SC_R_QUERY, p->at - 1, ret));
    (*ret)->query = q;
    (*ret)->see_through = true;
    return sc_p_height(p, &(*ret)->depth, q->depth);
}

/* SELECT *, rank FROM b */
static struct sc_error *ranked(struct sc_parser *p, const struct sc_ast_rel *b, struct sc_ast_expr *rank, struct sc_ast_rel **ret) {
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    sc_expr_list items = {0};
    struct sc_ast_expr *star, *named;
    SC_TRY_ALLOC(q);
    SC_TRY(sc_p_node(p, SC_A_STAR, p->at - 1, NULL, 0, &star));
    SC_TRY(sc_p_node(p, SC_A_ALIAS, p->at - 1, &(sc_expr_ref){rank}, 1, &named));
    named->name = (struct sc_ast_name){.n = 1, .parts = rank_name, .at = rank->at};
    if (!sc_vec_push(p->a, &items, star) || !sc_vec_push(p->a, &items, named)) return sc_error_no_memory();
    SC_TRY(block(p, items, b, NULL, q));
    ((struct sc_ast_select *)(uintptr_t)q->body->select)->nearest = true; /* made a moment ago */
    return seen_through(p, q, ret);
}

/* The best of them, without the rank. */
static struct sc_error *best(struct sc_parser *p, const struct sc_ast_rel *from, bool greatest, uint64_t n, struct sc_error_place at, struct sc_ast_rel **ret) {
    struct sc_ast_query *q = SC_NEW(p->a, struct sc_ast_query);
    struct sc_ast_more *more = SC_NEW(p->a, struct sc_ast_more);
    struct sc_ast_name *name = SC_NEW(p->a, struct sc_ast_name);
    struct sc_ast_sort *order = SC_NEW(p->a, struct sc_ast_sort);
    struct sc_ast_expr *star, *rank, *known, *limit;
    sc_expr_list items = {0};
    if (!q || !more || !name || !order) return sc_error_no_memory();
    *name = (struct sc_ast_name){.n = 1, .parts = rank_name, .quoted = 1, .at = at};
    *more = (struct sc_ast_more){.n_except = 1, .except = name};
    SC_TRY(sc_p_node(p, SC_A_STAR, p->at - 1, NULL, 0, &star));
    star->more = more;
    SC_TRY_ALLOC(sc_vec_push(p->a, &items, star));
    SC_TRY(sc_p_node(p, SC_A_COLUMN, p->at - 1, NULL, 0, &rank));
    rank->name = *name;
    rank->at = at;
    SC_TRY(sc_p_fn(p, "isnotnull", SC_FORM_OPERATOR, p->at - 1, &(sc_expr_ref){rank}, 1, &known));
    SC_TRY(block(p, items, from, known, q));
    SC_TRY(sc_p_literal(p, p->at - 1, sc_type_of(SC_T_INT), (struct sc_value){.i = (int64_t)n}, &limit));
    *order = (struct sc_ast_sort){.expr = rank, .desc = greatest, .nulls_last = greatest, .at = at};
    q->order = order;
    q->n_order = 1;
    q->limit = limit;
    SC_TRY(seen_through(p, q, ret));
    (*ret)->lateral = true;
    return NULL;
}

struct sc_error *sc_p_nearest(struct sc_parser *p, const struct sc_ast_rel *join, struct sc_ast_rel **right) {
    uint64_t n = 1;
    uint32_t from = p->at;
    struct sc_ast_expr *rank;
    struct sc_ast_rel *all;
    p->at += 2;
    if (join->join.natural || join->join.cross || (join->join.type != SC_JOIN_INNER && join->join.type != SC_JOIN_LEFT))
        return sc_error_at(SC_ERR(NEAREST_JOIN_TYPE, {NULL, NULL}), sc_p_place(p, from));
    if ((*right)->lateral) return sc_error_at(SC_ERR(NEAREST_LATERAL), sc_p_place(p, from));
    if (!sc_conf_flag(p->conf, "spark.sql.crossJoin.enabled", true)) return sc_error_at(SC_ERR(NEAREST_CROSS_JOIN), sc_p_place(p, from));
    if (!sc_p_is_kw(p, SC_KW_BY)) SC_TRY(sc_p_uint(p, INT64_MAX, &n));
    if (n < 1 || n > RESULTS_MAX) return sc_error_at(SC_ERR(NEAREST_RESULTS, {"numResults", SC_F("%" PRIu64, n)}, {"max", SC_F("%d", RESULTS_MAX)}), sc_p_place(p, from));
    SC_TRY(sc_p_expect_kw(p, SC_KW_BY));
    bool greatest = sc_p_take_kw(p, SC_KW_SIMILARITY);
    if (!greatest) SC_TRY(sc_p_expect_kw(p, SC_KW_DISTANCE));
    SC_TRY(sc_p_expr(p, &rank));
    SC_TRY(ranked(p, *right, rank, &all));
    return best(p, all, greatest, n, rank->at, right);
}
