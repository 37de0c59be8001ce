/* Conditions that exclude each other, as those of a pivot's cells. See lookup.h. */
#include "lookup.h"
#include "roles/common/column/sizes.h"
#include "roles/common/expr/expr_index.h"

struct distinct {
    struct sc_arena *a, scratch;
    SC_VEC(const struct sc_expr *) conditions;
    uint32_t *order; /* of them, so that each family stands together */
    struct sc_cell *cells;
};

/* Of the run of conditions that begins at d->order[at]. */
static struct sc_error *add_selector(struct distinct *d, const struct sc_lookup *l, uint32_t at, struct sc_cells *to) {
    const struct sc_type *number = sc_type_of(SC_T_INT);
    const struct sc_expr **args = SC_NEW_N(&d->scratch, const struct sc_expr *, 2 * (size_t)l->n_conditions);
    struct sc_lookup_table table;
    uint32_t n_apart = 0;
    SC_TRY_ALLOC(args);
    SC_TRY(sc_lookup_build(&d->scratch, l, &table));
    for (uint32_t i = 0; i < l->n_conditions; i++)
        n_apart += !table.overlaps[i];
    if (n_apart < SC_SIZE(LOOKUP_CONDITIONS, 0))
        return NULL;
    for (size_t i = 0; i < l->n_conditions; i++) {
        args[2 * i] = d->conditions.v[d->order[at + i]];
        SC_TRY_ALLOC(args[2 * i + 1] = sc_expr_literal(d->a, number, (struct sc_value){.i = (int64_t)i}));
        if (!table.overlaps[i])
            d->cells[d->order[at + i]] = (struct sc_cell){(uint32_t)to->selectors.n + 1, (uint32_t)i};
    }
    const struct sc_expr *selector = sc_expr_case(d->a, number, args, 2 * l->n_conditions);
    SC_TRY_ALLOC(selector ? sc_vec_push(d->a, &to->selectors, selector) : NULL);
    return NULL;
}

static struct sc_error *find_cells(struct distinct *d, const struct sc_expr *const *conditions, uint32_t n,
                                   struct sc_cells *ret) {
    struct sc_hash_index index = {0};
    uint32_t *same = SC_NEW_N(&d->scratch, uint32_t, n);
    const struct sc_expr **grouped = SC_NEW_N(&d->scratch, const struct sc_expr *, n);
    d->cells = SC_NEW_N(&d->scratch, struct sc_cell, n);
    if (!same || !grouped || !d->cells)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        if (!conditions[i])
            continue;
        same[i] = sc_expr_find(&d->scratch, &index, d->conditions.v, d->conditions.n, conditions[i]);
        if (same[i] == d->conditions.n)
            SC_TRY_ALLOC(sc_vec_push(&d->scratch, &d->conditions, conditions[i]));
    }
    const uint32_t n_distinct = (uint32_t)d->conditions.n;
    if (n_distinct < SC_SIZE(LOOKUP_CONDITIONS, 0))
        return NULL;
    SC_TRY(sc_lookup_group(&d->scratch, d->conditions.v, n_distinct, &d->order));
    for (uint32_t i = 0; i < n_distinct; i++)
        grouped[i] = d->conditions.v[d->order[i]];
    for (uint32_t at = 0; at < n_distinct;) {
        struct sc_lookup l;
        SC_TRY(sc_lookup_read(&d->scratch, grouped + at, n_distinct - at, 1, true, &l));
        if (l.n_conditions && l.kind != SC_LOOKUP_WORDS)
            SC_TRY(add_selector(d, &l, at, ret));
        at += SC_MAX(l.n_conditions, 1u);
    }
    for (uint32_t i = 0; i < n; i++)
        if (conditions[i])
            ret->of[i] = d->cells[same[i]];
    return NULL;
}

struct sc_error *sc_lookup_cells(struct sc_arena *a, const struct sc_expr *const *conditions, uint32_t n,
                                 struct sc_cells *ret) {
    struct distinct d = {.a = a};
    *ret = (struct sc_cells){.of = SC_NEW_N(a, struct sc_cell, n)};
    SC_TRY_ALLOC(ret->of);
    struct sc_error *e = n < SC_SIZE(LOOKUP_CONDITIONS, 0) ? NULL : find_cells(&d, conditions, n, ret);
    sc_arena_free(&d.scratch);
    return e;
}
