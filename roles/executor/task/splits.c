#include "splits.h"

#include "base/map.h"
#include "base/vec.h"
#include "roles/common/plan/adaptive.h"

struct share { /* of one scan */
    SC_VEC(struct sc_split) splits;
    int64_t key_min, key_max;
};

/* A task may have several adjacent key ranges, which then are one. */
static struct sc_error *deal(struct sc_arena *a, struct sc_map *shares, const struct sc_split *split) {
    const uint64_t scan = split->scan;
    struct share *share = sc_map_get(shares, sc_map_key_u64(&scan));
    if (!share) {
        share = SC_NEW(a, struct share);
        if (!share || !sc_map_put(a, shares, sc_map_key_u64(&scan), share))
            return sc_error_no_memory();
        share->key_min = split->key_min;
    }
    share->key_max = split->key_max;
    if (!split->repeated || split->key_min == share->key_min)
        SC_TRY_ALLOC(sc_vec_push(a, &share->splits, *split));
    return NULL;
}

static const struct sc_expr *compare_key(struct sc_arena *a, const struct sc_plan *scan, enum sc_fn fn, int64_t bound) {
    const uint32_t col = scan->scan.range_key - 1;
    const struct sc_field *field = &scan->out.fields[col];
    const struct sc_expr *key = sc_expr_column(a, col, field->type, field->nullable, field->name);
    const struct sc_expr *literal = sc_expr_literal(a, field->type, (struct sc_value){.i = bound});
    return key && literal ? sc_expr_call2(a, fn, sc_type_of(SC_T_BOOLEAN), key, literal) : NULL;
}

static struct sc_error *restrict_keys(struct sc_arena *a, struct sc_plan *n, const struct share *share) {
    struct sc_scan *scan = &n->scan;
    const enum sc_type_id type = n->out.fields[scan->range_key - 1].type->id;
    const int64_t greatest = type == SC_T_LONG ? INT64_MAX : INT32_MAX;
    if (share->key_min == INT64_MIN && share->key_max == INT64_MAX)
        return NULL;
    const struct sc_expr **filters = SC_NEW_N(a, const struct sc_expr *, (size_t)scan->n_filters + 2);
    SC_TRY_ALLOC(filters);
    for (uint32_t i = 0; i < scan->n_filters; i++)
        filters[i] = scan->filters[i];
    scan->filters = filters;
    bool is_integer = type == SC_T_INT || type == SC_T_LONG || type == SC_T_DATE;
    if (!is_integer || share->key_min > greatest || share->key_max < -greatest - 1)
        return SC_ERR(PROTOCOL, {"peer", "the driver"}, {"reason", "a key range lies outside the type of its key"});
    if (share->key_min > -greatest - 1)
        SC_TRY_ALLOC(filters[scan->n_filters++] = compare_key(a, n, SC_F_GE, share->key_min));
    if (share->key_max < greatest)
        SC_TRY_ALLOC(filters[scan->n_filters++] = compare_key(a, n, SC_F_LE, share->key_max));
    return NULL;
}

static struct sc_error *copy_with_splits(struct sc_arena *a, const struct sc_map *shares, struct sc_plan **node) {
    const struct sc_plan *original = *node;
    if (original->op == SC_OP_RECURSE) /* its scans have all their splits */
        return NULL;
    struct sc_plan *n = *node = SC_NEW(a, struct sc_plan);
    SC_TRY_ALLOC(n);
    *n = *original;
    SC_TRY_ALLOC(n->children = SC_NEW_N(a, struct sc_plan *, n->n_children));
    for (uint32_t i = 0; i < n->n_children; i++) {
        n->children[i] = original->children[i];
        SC_TRY(copy_with_splits(a, shares, &n->children[i]));
    }
    const uint64_t id = n->id;
    if (n->op != SC_OP_SCAN)
        return NULL;
    const struct share *share = sc_map_get(shares, sc_map_key_u64(&id));
    n->scan.splits = share ? share->splits.v : NULL;
    n->scan.n_splits = share ? (uint32_t)share->splits.n : 0;
    return share && n->scan.range_key ? restrict_keys(a, n, share) : NULL;
}

struct sc_error *sc_stage_with_splits(struct sc_arena *a, const struct sc_stage *stage, const struct sc_split *splits,
                                      uint32_t n, const struct sc_stage **ret) {
    struct sc_map shares = {0};
    *ret = NULL;
    if (stage->gang || sc_plan_count_scans(stage->root) < 2)
        return NULL;
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(deal(a, &shares, &splits[i]));
    struct sc_stage *copy = SC_NEW(a, struct sc_stage);
    SC_TRY_ALLOC(*ret = copy);
    *copy = *stage;
    return copy_with_splits(a, &shares, &copy->root);
}
