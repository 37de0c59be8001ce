/* A query: its common table expressions, body, order and limit. */
#include "relation.h"

/* Sorts what a body puts out: only its own columns can be named. */
static struct sc_error *sort_output(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, struct sc_source *s) {
    struct sc_item *items = SC_NEW_N(an->a, struct sc_item, s->n);
    SC_TRY_ALLOC(items);
    for (uint32_t i = 0; i < s->n; i++) {
        const struct sc_attr *a = &s->cols[i].attr;
        items[i] = (struct sc_item){{sc_an_column(an, a), sc_label_text(an->a, a->name), q->at}, a->name};
        SC_TRY_ALLOC(items[i].x.e);
    }
    struct sc_frame f = {.an = an, .around = *around, .from = s, .clause = SC_CL_ORDER, .n_items = s->n, .items = items};
    struct sc_order_key *keys;
    uint32_t n;
    SC_TRY(sc_an_order_keys(&f, q, &keys, &n));
    if (f.has_aggregate) return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sc_an_sql(an, keys[0].x.label)}), q->at);
    uint32_t n_sort = n;
    SC_TRY(sc_an_partition_keys(&f, NULL, q, &keys, &n));
    return sc_an_organize(an, NULL, q, keys, n_sort, &s->plan);
}

/* What nobody names must still be right. */
static struct sc_error *check_unused(struct sc_an *an, const struct sc_cte_scope *c, const struct sc_cte_scope *end) {
    for (; c != end; c = c->up) {
        struct sc_source s;
        if (!c->use->used) SC_TRY(c->round ? sc_an_recursive(an, c, c->cte->at, &s) : sc_an_query(an, &c->around, c->cte->query, &s));
    }
    return NULL;
}

struct sc_error *sc_an_query(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, struct sc_source *ret) {
    struct sc_around in;
    SC_TRY(sc_an_with(an, around, q, &in));
    if (q->body->kind == SC_R_SELECT) {
        SC_TRY(sc_an_select(an, &in, q->body->select, q, ret));
    } else {
        bool plain = q->body->kind == SC_R_QUERY && !q->body->alias.name.n && !q->body->sample; /* (SELECT …) ORDER BY …: its names are still seen */
        SC_TRY(plain ? sc_an_query(an, &in, q->body->query, ret) : sc_an_relation(an, &in, q->body, ret));
        if (q->n_order || q->order_all || q->n_distribute) SC_TRY(sort_output(an, &in, q, ret));
    }
    SC_TRY(sc_an_limit(an, &in, q, &ret->plan));
    SC_TRY(check_unused(an, in.ctes, around->ctes));
    return sc_an_too_big(an);
}
