/* ORDER BY, LIMIT and OFFSET. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

/* ---- ORDER BY --------------------------------------------------------------------------------------------------------------------------- */

static struct sc_error *all_items(struct sc_frame *f, const struct sc_ast_sort *s, struct sc_order_key **ret, uint32_t *ret_n) {
    *ret = SC_NEW_N(f->an->a, struct sc_order_key, f->n_items);
    SC_TRY_ALLOC(*ret);
    for (uint32_t i = 0; i < f->n_items; i++) (*ret)[i] = (struct sc_order_key){f->items[i].x, s && s->desc, s && s->nulls_last};
    *ret_n = f->n_items;
    return NULL;
}

/* Columns that only sort keys name are behind the select list. As Spark did once, positions may reach them there. */
#define POSITIONS_FIRST "spark.sql.prioritizeOrdinalResolutionInSort.enabled"
struct behind {
    struct sc_frame *f;
    SC_VEC(const struct sc_expr *) cols;
    bool failed;
};

static bool note_behind(const struct sc_expr *e, void *ctx) {
    struct behind *b = ctx;
    if (e->kind != SC_X_COLUMN) return true;
    for (uint32_t i = 0; i < b->f->n_items; i++)
        if (b->f->items[i].x.e->kind == SC_X_COLUMN && b->f->items[i].x.e->col == e->col) return true;
    for (size_t i = 0; i < b->cols.n; i++)
        if (b->cols.v[i]->col == e->col) return true;
    b->failed |= !sc_vec_push(b->f->an->a, &b->cols, e);
    return true;
}

static struct sc_error *column_behind(struct sc_frame *f, const struct sc_ast_query *q, int64_t i, struct sc_typed *ret, bool *found) {
    struct behind b = {.f = f};
    *found = false;
    const char *first = sc_conf_get(f->an->env->conf, POSITIONS_FIRST);
    if (!first || strcmp(first, "false") != 0 || i <= f->n_items || i > f->n_items + (int64_t)q->n_order) return NULL;
    for (uint32_t k = 0; k < q->n_order; k++) {
        struct sc_typed x;
        if (q->order[k].expr->kind == SC_A_LITERAL) continue;
        SC_TRY(sc_an_expr(f, q->order[k].expr, &x));
        sc_expr_walk(x.e, note_behind, &b);
    }
    if (b.failed) return sc_error_no_memory();
    if ((uint64_t)(i - f->n_items) > b.cols.n) return NULL;
    const struct sc_expr *e = b.cols.v[i - f->n_items - 1];
    *ret = (struct sc_typed){.e = e, .label = sc_label_text(f->an->a, e->name), .at = e->at};
    *found = true;
    return NULL;
}

static struct sc_error *key(struct sc_frame *f, const struct sc_ast_query *q, const struct sc_ast_expr *x, struct sc_typed *ret) {
    bool cluster_by = q->n_distribute && q->distribute[0] == q->order[0].expr; /* which has no positions */
    if (!cluster_by && x->kind == SC_A_LITERAL && x->type->id == SC_T_INT && sc_conf_bool(f->an->env->conf, SC_K_ORDER_BY_ORDINAL)) {
        int64_t i = x->value.i;
        bool behind;
        SC_TRY(column_behind(f, q, i, ret, &behind));
        if (behind) return NULL;
        if (i < 1 || i > f->n_items)
            return sc_error_at(SC_ERR(ORDER_BY_POS, {"index", SC_F("%" PRId64, i)}, {"size", SC_F("%u", f->n_items)}), x->at);
        *ret = f->items[i - 1].x;
    } else {
        SC_TRY(sc_an_expr(f, x, ret));
    }
    if (sc_co_is_orderable(ret->e->type)) return NULL;
    return sc_error_at(SC_ERR(INVALID_ORDERING, {"sqlExpr", sc_an_sql(f->an, ret->label)}, {"functionName", "`sortorder`"},
                              {"dataType", sc_an_type(f->an, ret->e->type)}), x->at);
}

struct sc_error *sc_an_order_keys(struct sc_frame *f, const struct sc_ast_query *q, struct sc_order_key **ret, uint32_t *ret_n) {
    *ret = NULL;
    *ret_n = 0;
    if (q->order_all) {
        struct sc_typed column;
        bool found = false;
        for (uint32_t i = 0; i < f->n_items; i++) found |= q->n_order && sc_str_ieqc(f->items[i].name, "all");
        if (q->n_order && !found) SC_TRY(sc_an_in_from(f, q->order[0].expr, &column, &found));
        if (!found) return all_items(f, q->n_order ? q->order : NULL, ret, ret_n);
    }
    struct sc_order_key *keys = SC_NEW_N(f->an->a, struct sc_order_key, q->n_order);
    SC_TRY_ALLOC(keys);
    for (uint32_t i = 0; i < q->n_order; i++) {
        SC_TRY(key(f, q, q->order[i].expr, &keys[i].x));
        keys[i].desc = q->order[i].desc;
        keys[i].nulls_last = q->order[i].nulls_last;
    }
    *ret = keys;
    *ret_n = q->n_order;
    return NULL;
}

struct sc_error *sc_an_sort(struct sc_an *an, const struct sc_logical *child, const struct sc_order_key *keys, uint32_t n,
                            bool local, const struct sc_logical **ret) {
    SC_TRY(sc_an_no_rounds(an, child, keys[0].x.at));
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_an_of_row(an, keys[i].x.e));
    struct sc_logical *l = sc_an_node(an, SC_L_SORT, &child, 1, child->out, child->n_out);
    SC_TRY_ALLOC(l);
    l->sort.keys = SC_NEW_N(an->a, struct sc_sort_key, n);
    SC_TRY_ALLOC(l->sort.keys);
    for (uint32_t i = 0; i < n; i++) l->sort.keys[i] = (struct sc_sort_key){.expr = keys[i].x.e, .desc = keys[i].desc, .nulls_last = keys[i].nulls_last};
    for (uint32_t i = 0; i < n; i++) SC_TRY(sc_an_key(an, &l->sort.keys[i].expr));
    l->sort.n_keys = n;
    l->sort.local = local;
    *ret = l;
    return NULL;
}

/* ---- LIMIT ------------------------------------------------------------------------------------------------------------------------------- */

static struct sc_error *count(struct sc_an *an, const struct sc_around *around, const struct sc_logical *plan, const struct sc_ast_expr *x, const char *name, uint64_t *ret) {
    struct sc_source s; /* LIMIT a: a is known, but no constant */
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_CONSTANT, .from = &s};
    struct sc_typed t;
    SC_TRY(sc_an_source_of(an, plan, &s));
    SC_TRY(sc_an_expr(&f, x, &t));
    SC_TRY(sc_an_no_routine(f.routine, "LIMIT or OFFSET", x->at));
    const char *sql = sc_an_sql(an, t.label);
    if (!sc_an_is_constant(t.e)) return sc_error_at(SC_ERR(LIMIT_UNFOLDABLE, {"name", name}, {"expr", sql}), x->at);
    if (t.e->type->id != SC_T_INT)
        return sc_error_at(SC_ERR(LIMIT_TYPE, {"name", name}, {"expr", sql}, {"dataType", sc_an_type(an, t.e->type)}), x->at);
    SC_TRY(sc_an_fold(an, t.e, &t.e));
    if (t.e->value->null) return sc_error_at(SC_ERR(LIMIT_NULL, {"name", name}, {"expr", sql}), x->at);
    if (t.e->value->i < 0) return sc_error_at(SC_ERR(INVALID_LIMIT, {"name", name}, {"expr", sql}, {"v", SC_F("%" PRId64, t.e->value->i)}), x->at);
    *ret = (uint64_t)t.e->value->i;
    return NULL;
}

struct sc_error *sc_an_limit(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, const struct sc_logical **plan) {
    uint64_t limit = UINT64_MAX, offset = 0;
    if (an->n_rounds && (q->limit || q->limit_all)) SC_TRY(sc_an_lift_row_limit(an, q->limit_all, plan));
    if (!q->limit && !q->offset) return NULL;
    if (q->limit) SC_TRY(count(an, around, *plan, q->limit, "limit", &limit));
    if (q->offset) SC_TRY(count(an, around, *plan, q->offset, "offset", &offset));
    if (q->limit && limit + offset > INT32_MAX) return sc_error_at(SC_ERR(LIMIT_SUM, {"limit", SC_F("%" PRIu64, limit)}, {"offset", SC_F("%" PRIu64, offset)}), q->limit->at);
    struct sc_logical *l = sc_an_node(an, SC_L_LIMIT, plan, 1, (*plan)->out, (*plan)->n_out);
    SC_TRY_ALLOC(l);
    l->limit.limit = limit;
    l->limit.offset = offset;
    *plan = l;
    return NULL;
}
