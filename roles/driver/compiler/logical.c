#include "logical.h"

const struct sc_logical_info *sc_logical_info(const struct sc_logical *n) {
    static const struct sc_logical_info table[] = {
#define HAS_NONE false
#define HAS_ONE(...) true
#define HAS_LIST(...) true
#define HAS_KEYS(...) true
#define SC_LOGICAL(id, name, sql, output, input, order, traits, expressions) \
    {name, sql, SC_L_OUTPUT_##output, SC_L_INPUT_##input, SC_L_ORDER_##order, traits, HAS_##expressions},
#include "logical_ops.def"
#undef SC_LOGICAL
    };
    return &table[n->op];
}

bool sc_logical_is(const struct sc_logical *n, enum sc_logical_trait trait) {
    return (sc_logical_info(n)->traits & trait) != 0;
}

uint32_t sc_logical_first_own(const struct sc_logical *n) {
    return sc_logical_info(n)->output == SC_L_OUTPUT_OWN ? 0 : n->children[0]->n_out;
}

static struct sc_error *map_list(struct sc_arena *a, const struct sc_expr ***list, size_t n, sc_logical_expr_fn fn,
                                 void *ctx) {
    const struct sc_expr **from = *list;
    for (size_t i = 0; i < n; i++) {
        const struct sc_expr *e;
        SC_TRY(fn(from[i], ctx, &e));
        if (e == from[i])
            continue;
        if (*list == from) {
            SC_TRY_ALLOC(*list = SC_NEW_N(a, const struct sc_expr *, n));
            memcpy(*list, from, n * sizeof *from);
        }
        (*list)[i] = e;
    }
    return NULL;
}

static struct sc_error *map_keys(struct sc_arena *a, struct sc_sort_key **list, uint32_t n, sc_logical_expr_fn fn,
                                 void *ctx) {
    const struct sc_sort_key *from = *list;
    SC_TRY_ALLOC(*list = SC_NEW_N(a, struct sc_sort_key, n));
    for (uint32_t i = 0; i < n; i++) {
        (*list)[i] = from[i];
        SC_TRY(fn(from[i].expr, ctx, &(*list)[i].expr));
    }
    return NULL;
}

struct sc_error *sc_logical_map_exprs(struct sc_arena *a, struct sc_logical *n, sc_logical_expr_fn fn, void *ctx) {
    struct sc_logical x = *n;
    switch (n->op) {
#define MAP_NONE return NULL
#define MAP_ONE(member) SC_TRY(x.member ? fn(x.member, ctx, &x.member) : NULL)
#define MAP_LIST(member, count) SC_TRY(map_list(a, &x.member, count, fn, ctx))
#define MAP_KEYS(member, count) SC_TRY(map_keys(a, &x.member, count, fn, ctx))
#define SC_LOGICAL(id, name, sql, output, input, order, traits, expressions) \
    case SC_L_##id:                                                          \
        MAP_##expressions;                                                   \
        break;
#include "logical_ops.def"
#undef SC_LOGICAL
    }
    *n = x;
    return NULL;
}
