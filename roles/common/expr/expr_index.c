#include "expr_index.h"

#define HASHED_NODES_MAX 64u /* a tree may share its subtrees, and so be far larger than its memory */

static uint64_t value_hash(const struct sc_value *v, enum sc_phys phys) {
    if (v->null)
        return 0;
    switch (phys) {
    case SC_P_NONE:
    case SC_P_LIST:
    case SC_P_STRUCT:
    case SC_P_INTERVAL:
        return 1;
    case SC_P_STR:
        return sc_hash_bytes(v->s.p, v->s.n);
    case SC_P_I128:
        return (uint64_t)v->i128;
    default:
        return (uint64_t)v->i; /* of a floating-point number, its bits */
    }
}

static uint64_t hash(const struct sc_expr *e, uint32_t *budget) {
    if (!e || !*budget)
        return 0;
    --*budget;
    uint64_t h = sc_mix64((uint64_t)e->col << 32 | (uint64_t)e->fn << 8 | e->kind);
    if (e->kind == SC_X_LITERAL)
        h = sc_mix64(h + value_hash(e->value, (enum sc_phys)e->phys));
    for (uint32_t i = 0; i < e->n_args && *budget; i++)
        h = sc_mix64(h + hash(e->args[i], budget));
    return sc_mix64(h + hash(e->filter, budget) + (uintptr_t)e->sub);
}

uint32_t sc_expr_hash(const struct sc_expr *e) {
    uint32_t budget = HASHED_NODES_MAX;
    return (uint32_t)hash(e, &budget);
}

uint32_t sc_expr_find(struct sc_arena *a, struct sc_hash_index *index, const struct sc_expr *const *v, size_t n,
                      const struct sc_expr *e) {
    while (n >= SC_HASH_INDEX_MIN && index->n < n)
        if (!sc_hash_index_add(a, index, sc_expr_hash(v[index->n])))
            break;
    bool indexed = index->n >= n;
    uint32_t i = indexed ? sc_hash_index_first(index, sc_expr_hash(e)) : 0;
    while (i < n && !sc_expr_eq(v[i], e))
        i = indexed ? sc_hash_index_next(index, i) : i + 1;
    return (uint32_t)SC_MIN(i, n);
}
