#include "logical.h"

#include "roles/common/plan/record.h"

#include "roles/common/native/bound.h"
#include "roles/common/plan/state/python_state.h"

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

uint32_t sc_logical_position(const struct sc_logical *n, uint32_t id) {
    uint32_t at = 0;
    while (at < n->n_out && n->out[at].id != id)
        at++;
    return at;
}

uint32_t sc_logical_first_own(const struct sc_logical *n) {
    return sc_logical_info(n)->output == SC_L_OUTPUT_OWN ? 0 : n->children[0]->n_out;
}

bool sc_logical_keeps_layout(const struct sc_logical *n) {
    switch (n->op) {
    case SC_L_SORT:
        return n->sort.local;
    case SC_L_PYTHON_MAP:
        return !sc_python_state_api(n->python_map.record) && !sc_logical_sorts_groups(n);
    case SC_L_NATIVE:
        return sc_native_of(n->native)->kind == SC_NATIVE_MAP;
    default:
        return sc_logical_is(n, SC_L_KEEPS_LAYOUT);
    }
}

bool sc_logical_pins_input(const struct sc_logical *n, bool is_pinned) {
    return n->op == SC_L_PIN || n->op == SC_L_POSITION ||
           (is_pinned && (n->op == SC_L_LIMIT || sc_logical_keeps_layout(n)));
}

bool sc_logical_can_run_again(const struct sc_logical *n) {
    bool can = !sc_logical_is(n, SC_L_NONDETERMINISTIC) && n->op != SC_L_ROUND;
    for (uint32_t i = 0; i < n->n_children && can; i++)
        can = sc_logical_can_run_again(n->children[i]);
    return can;
}

static bool any_in_list(const struct sc_expr *const *v, size_t n, bool (*test)(const struct sc_expr *e)) {
    for (size_t i = 0; i < n; i++)
        if (v[i] && test(v[i]))
            return true;
    return false;
}

static bool any_in_keys(const struct sc_sort_key *v, uint32_t n, bool (*test)(const struct sc_expr *e)) {
    for (uint32_t i = 0; i < n; i++)
        if (test(v[i].expr))
            return true;
    return false;
}

bool sc_logical_any_expr(const struct sc_logical *n, bool (*test)(const struct sc_expr *e)) {
    const struct sc_logical x = *n;
    switch (n->op) {
#define ANY_NONE false
#define ANY_ONE(member) any_in_list(&x.member, 1, test)
#define ANY_LIST(member, count) any_in_list(x.member, count, test)
#define ANY_KEYS(member, count) any_in_keys(x.member, count, test)
#define SC_LOGICAL(id, name, sql, output, input, order, traits, expressions) \
    case SC_L_##id:                                                          \
        return ANY_##expressions;
#include "logical_ops.def"
#undef SC_LOGICAL
    }
    return false;
}

/* first() and its like are deterministic for one order of their rows. */
static bool varies(const struct sc_expr *e) {
    return e->kind == SC_X_AGG ? any_in_list(e->args, e->n_args, varies) : !sc_expr_is_deterministic(e);
}

bool sc_logical_is_deterministic(const struct sc_logical *n) {
    if (n->op == SC_L_PYTHON_MAP)
        return n->python_map.is_deterministic;
    return !sc_logical_is(n, SC_L_NONDETERMINISTIC) && !sc_logical_any_expr(n, varies);
}

static bool sees_order(const struct sc_expr *e) {
    if (e->kind == SC_X_WINDOW)
        return !sc_node_ignores_order(e, &e->window->frame);
    return e->kind == SC_X_AGG && !sc_node_ignores_order(e, NULL);
}

bool sc_logical_ignores_order(const struct sc_logical *n) {
    return !sc_logical_any_expr(n, sees_order);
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

bool sc_logical_sorts_groups(const struct sc_logical *n) {
    return n->op == SC_L_PYTHON_MAP && sc_record_number(n->python_map.record, "sorted");
}
