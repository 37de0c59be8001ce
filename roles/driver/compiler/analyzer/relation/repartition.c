/* Repartitioning hints, DISTRIBUTE BY and CLUSTER BY, and their place between a SELECT and its sort. */
#include "base/warn.h"
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

static const struct kind {
    const char *name;
    enum sc_partitioning how; /* when it has columns */
    bool rebalance;
} kinds[] = {
    {"COALESCE", SC_PARTITIONING_COALESCE, false},
    {"REPARTITION", SC_PARTITIONING_HASH, false},
    {"REPARTITION_BY_RANGE", SC_PARTITIONING_RANGE, false},
    {"REBALANCE", SC_PARTITIONING_HASH, true},
};

static const struct kind *kind_of(const struct sc_ast_hint *h) {
    for (size_t i = 0; i < SC_COUNTOF(kinds); i++)
        if (sc_str_ieqc(h->name, kinds[i].name))
            return &kinds[i];
    return NULL;
}

static bool has_count(const struct sc_ast_hint *h) {
    if (!h->n_args || h->args[0]->kind != SC_A_LITERAL)
        return false;
    enum sc_type_id id = h->args[0]->type->id;
    return id == SC_T_BYTE || id == SC_T_SHORT || id == SC_T_INT;
}

/* ---- resolving the keys ---- */

struct key_list {
    struct sc_order_key *v;
    size_t n, cap;
};

static struct sc_error *add_key(struct sc_frame *f, const struct sc_ast_expr *x, enum sc_partitioning how,
                                struct key_list *to) {
    struct sc_an *an = f->an;
    struct sc_order_key key = {0};
    f->has_aggregate = false;
    SC_TRY(sc_an_expr(f, x, &key.x));
    const struct sc_type *type = key.x.e->type;
    if (f->has_aggregate && x->kind != SC_A_COLUMN)
        return sc_error_at(SC_ERR(NOT_IN_OPERATOR, {"invalidExprSqls", sc_an_sql(an, key.x.label)}), x->at);
    if (how == SC_PARTITIONING_RANGE && !sc_co_is_orderable(type))
        return sc_error_at(SC_ERR(INVALID_ORDERING, {"sqlExpr", sc_an_sql(an, key.x.label)},
                                  {"functionName", "`sortorder`"}, {"dataType", sc_an_type(an, type)}),
                           x->at);
    if (how == SC_PARTITIONING_BY_ID && type->id != SC_T_INT)
        return SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", "\"repartitionById\""}, {"paramIndex", sc_an_ordinal(1)},
                      {"requiredType", "\"INT\""}, {"inputSql", sc_an_sql(an, key.x.label)},
                      {"inputType", sc_an_type(an, type)});
    if (sc_type_has(type, SC_T_VARIANT))
        return sc_an_unsupported("partitioning by a VARIANT (partition by a value extracted from it)", x->at);
    SC_TRY_ALLOC(sc_vec_push(an->a, to, key));
    return NULL;
}

/* Is e an item of the select list, or a field of one? */
static bool is_selected(const struct sc_frame *f, const struct sc_expr *e) {
    for (uint32_t i = 0; i < f->n_items; i++)
        if (sc_expr_eq(f->items[i].x.e, e))
            return true;
    return e->kind == SC_X_CALL && e->fn == SC_F_FIELD && is_selected(f, e->args[0]);
}

static struct sc_error *add_hint_column(struct sc_frame *f, const struct kind *kind, const struct sc_ast_expr *x,
                                        struct key_list *to) {
    struct sc_ast_expr named = {.kind = SC_A_COLUMN, .depth = 1, .at = x->at};
    if (x->kind == SC_A_LITERAL && sc_type_is_string(x->type)) {
        named.name = (struct sc_ast_name){.n = 1, .parts = &x->value.s, .at = x->at};
        x = &named;
    }
    SC_TRY(add_key(f, x, kind->how, to));
    const struct sc_typed *key = &to->v[to->n - 1].x;
    if (x->kind != SC_A_COLUMN)
        return sc_error_at(
            SC_ERR(HINT_COLUMN, {"hintName", kind->name}, {"invalidParams", sc_an_sql(f->an, key->label)}), x->at);
    if (kind->rebalance && !is_selected(f, key->e))
        return sc_error_at(SC_ERR(COLUMN_NOT_FOUND, {"objectName", sc_an_quote(f->an, x->name.parts, x->name.n)},
                                  {"proposal", "the select list's columns"}),
                           x->at);
    return NULL;
}

static struct sc_error *add_hint_keys(struct sc_frame *f, const struct sc_ast_hint *h, struct key_list *to) {
    const struct kind *kind = kind_of(h);
    if (!kind)
        return NULL;
    if (kind->how == SC_PARTITIONING_COALESCE && (h->n_args != 1 || !has_count(h)))
        return SC_ERR(HINT_PARTITIONS, {"hintName", kind->name});
    if (has_count(h) && (h->args[0]->value.i < 1 || h->args[0]->value.i > SC_REPARTITION_MAX)) {
        const char *reason = SC_F("the number of partitions (%" PRId64 ") must be positive and at most %" PRIu32,
                                  h->args[0]->value.i, SC_REPARTITION_MAX);
        return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The hint %s", kind->name)}, {"reason", reason}),
                           h->args[0]->at);
    }
    for (uint32_t i = has_count(h); i < h->n_args; i++)
        SC_TRY(add_hint_column(f, kind, h->args[i], to));
    return NULL;
}

struct sc_error *sc_an_partition_keys(struct sc_frame *f, const struct sc_ast_select *s, const struct sc_ast_query *q,
                                      struct sc_order_key **keys, uint32_t *n_keys) {
    struct key_list all = {0};
    for (uint32_t i = 0; i < *n_keys; i++)
        SC_TRY_ALLOC(sc_vec_push(f->an->a, &all, (*keys)[i]));
    for (uint32_t i = s ? s->n_hints : 0; i-- > 0;)
        SC_TRY(add_hint_keys(f, &s->hints[i], &all));
    for (uint32_t i = 0; q && i < q->n_distribute; i++) {
        const struct sc_ast_expr *x = q->distribute[i];
        if (x->kind == SC_A_LITERAL && x->type->id == SC_T_INT)
            sc_warn(f->an->env->warner,
                    "A number in DISTRIBUTE BY or CLUSTER BY is a constant, not a position: name the column instead.");
        SC_TRY(add_key(f, x, SC_PARTITIONING_HASH, &all));
    }
    for (uint32_t i = 0; s && s->repartition && i < s->repartition->n_keys; i++) {
        const struct sc_ast_sort *key = &s->repartition->keys[i];
        SC_TRY(add_key(f, key->expr, (enum sc_partitioning)s->repartition->how, &all));
        all.v[all.n - 1].desc = key->desc;
        all.v[all.n - 1].nulls_last = key->nulls_last;
    }
    *keys = all.v;
    *n_keys = (uint32_t)all.n;
    return NULL;
}

/* ---- the nodes ---- */

/* hash() refuses maps. Their entries hash as Spark's partitioning hashes a map; one further inside goes by its text. */
static struct sc_error *make_hashable(struct sc_an *an, const struct sc_expr **e) {
    const struct sc_type *type = (*e)->type;
    if (type->id == SC_T_MAP) {
        struct sc_type *entry = SC_NEW(an->a, struct sc_type);
        SC_TRY_ALLOC(entry);
        *entry = (struct sc_type){.id = SC_T_STRUCT, .n_fields = type->n_fields, .fields = type->fields};
        SC_TRY_ALLOC(type = sc_co_array(&an->types, entry, false));
        SC_TRY_ALLOC(*e = sc_expr_call(an->a, SC_F_MAP_ENTRIES, type, e, 1));
    }
    if (sc_type_has(type, SC_T_MAP))
        SC_TRY_ALLOC(*e = sc_expr_cast(an->a, *e, sc_type_of(SC_T_STRING), SC_ANSI));
    return NULL;
}

static struct sc_error *add_node(struct sc_an *an, struct sc_logical_repartition r, const struct sc_order_key *keys,
                                 const struct sc_logical **plan) {
    struct sc_logical *node = sc_an_node(an, SC_L_REPARTITION, plan, 1, (*plan)->out, (*plan)->n_out);
    SC_TRY_ALLOC(node);
    SC_TRY_ALLOC(r.keys = SC_NEW_N(an->a, struct sc_sort_key, r.n_keys));
    for (uint32_t i = 0; i < r.n_keys; i++) {
        const struct sc_expr **e = &r.keys[i].expr;
        r.keys[i] = (struct sc_sort_key){.expr = keys[i].x.e, .desc = keys[i].desc, .nulls_last = keys[i].nulls_last};
        SC_TRY(sc_an_of_row(an, *e));
        SC_TRY(make_hashable(an, e));
        SC_TRY(sc_an_key(an, e));
    }
    if (!r.n_keys && r.how != SC_PARTITIONING_COALESCE)
        r.how = SC_PARTITIONING_ROUND_ROBIN;
    node->repartition = r;
    *plan = node;
    return NULL;
}

struct sc_error *sc_an_organize(struct sc_an *an, const struct sc_ast_select *s, const struct sc_ast_query *q,
                                const struct sc_order_key *keys, uint32_t n_sort, const struct sc_logical **plan) {
    uint32_t at = n_sort;
    for (uint32_t i = s ? s->n_hints : 0; i-- > 0;) { /* as in Spark, the first hint is applied last */
        const struct sc_ast_hint *h = &s->hints[i];
        const struct kind *kind = kind_of(h);
        if (!kind) {
            SC_TRY(sc_an_hint_result(an, h, plan));
            continue;
        }
        struct sc_logical_repartition r = {.how = kind->how, .rebalance = kind->rebalance};
        r.n = has_count(h) ? (uint32_t)h->args[0]->value.i : 0;
        r.n_keys = h->n_args - has_count(h);
        SC_TRY(add_node(an, r, r.n_keys ? &keys[at] : NULL, plan));
        at += r.n_keys;
    }
    if (q && q->n_distribute) {
        struct sc_logical_repartition r = {.how = SC_PARTITIONING_HASH, .n_keys = q->n_distribute};
        SC_TRY(add_node(an, r, &keys[at], plan));
        at += r.n_keys;
    }
    if (s && s->repartition) {
        const struct sc_ast_repartition *said = s->repartition;
        struct sc_logical_repartition r = {
            .how = (enum sc_partitioning)said->how, .n = said->n, .n_keys = said->n_keys};
        SC_TRY(add_node(an, r, r.n_keys ? &keys[at] : NULL, plan));
    }
    return q && n_sort ? sc_an_sort(an, *plan, keys, n_sort, q->sort_scope == SC_SORT_PARTITION, plan) : NULL;
}
