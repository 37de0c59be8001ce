/* The table functions of graph algorithms: page_rank(TABLE(edges), max_iter => 10) and so on. */
#include "roles/driver/compiler/graph.h"

#include "graph.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/functions/functions.h"
#include "roles/driver/compiler/analyzer/types/types.h"

static const struct parameter {
    const char *name;
    enum sc_type_id type; /* VOID: any */
    const char *expected;
} parameters[] = {
    [SC_GRAPH_EDGES] = {"edges", SC_T_VOID, "TABLE(...), without partitioning or order"},
    [SC_GRAPH_MAX_ITER] = {"max_iter", SC_T_LONG, "a constant integer"},
    [SC_GRAPH_TOL] = {"tol", SC_T_DOUBLE, "a constant number"},
    [SC_GRAPH_RESET_PROBABILITY] = {"reset_probability", SC_T_DOUBLE, "a constant number"},
    [SC_GRAPH_SOURCE_ID] = {"source_id", SC_T_VOID, "a constant ID"},
    [SC_GRAPH_LANDMARKS] = {"landmarks", SC_T_ARRAY, "a constant array of IDs"},
    [SC_GRAPH_IS_DIRECTED] = {"is_directed", SC_T_BOOLEAN, "a constant boolean"},
};

static const struct signature {
    const char *name;
    uint32_t n_required, n;
    enum sc_graph_parameter parameters[5];
} signatures[] = {
    [SC_GRAPH_PAGE_RANK] = {"page_rank",
                            1,
                            5,
                            {SC_GRAPH_EDGES, SC_GRAPH_MAX_ITER, SC_GRAPH_TOL, SC_GRAPH_RESET_PROBABILITY,
                             SC_GRAPH_SOURCE_ID}},
    [SC_GRAPH_CONNECTED_COMPONENTS] = {"connected_components", 1, 1, {SC_GRAPH_EDGES}},
    [SC_GRAPH_STRONGLY_CONNECTED_COMPONENTS] = {"strongly_connected_components", 1, 1, {SC_GRAPH_EDGES}},
    [SC_GRAPH_LABEL_PROPAGATION] = {"label_propagation", 2, 2, {SC_GRAPH_EDGES, SC_GRAPH_MAX_ITER}},
    [SC_GRAPH_SHORTEST_PATHS] = {"shortest_paths", 2, 3, {SC_GRAPH_EDGES, SC_GRAPH_LANDMARKS, SC_GRAPH_IS_DIRECTED}},
    [SC_GRAPH_TRIANGLE_COUNT] = {"triangle_count", 1, 1, {SC_GRAPH_EDGES}},
    [SC_GRAPH_K_CORE] = {"k_core", 1, 1, {SC_GRAPH_EDGES}},
};

static struct sc_error *invalid(const struct sc_graph_call *call, const struct sc_ast_expr *x, const char *reason) {
    return sc_error_at(SC_ERR(GRAPH_INPUT, {"algorithm", call->name}, {"reason", reason}), x->at);
}

static struct sc_error *mismatch(const struct sc_graph_call *call, const struct sc_ast_expr *x,
                                 enum sc_graph_parameter p) {
    return invalid(call, x, SC_F("the argument %s must be %s", parameters[p].name, parameters[p].expected));
}

static struct sc_error *bind_edges(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_graph_call *call) {
    struct sc_source edges;
    if (x->kind != SC_A_TABLE_ARG || x->more->single_partition || x->more->over->n_partition || x->more->over->n_order)
        return mismatch(call, x, SC_GRAPH_EDGES);
    SC_TRY(sc_an_query(f->an, &f->around, x->query, &edges));
    SC_TRY(sc_an_exact(f->an, &edges));
    return sc_an_keep(f->an, &edges, &call->edges);
}

static bool fits(const struct sc_type *t, enum sc_type_id wanted) {
    if (wanted == SC_T_LONG)
        return sc_type_is_integral(t);
    return wanted == SC_T_DOUBLE ? sc_type_is_numeric(t) : wanted == SC_T_VOID || t->id == wanted;
}

static struct sc_error *bind_constant(struct sc_frame *f, const struct sc_ast_expr *x, enum sc_graph_parameter p,
                                      struct sc_graph_call *call) {
    struct sc_typed arg;
    if (x->kind == SC_A_TABLE_ARG)
        return mismatch(call, x, p);
    SC_TRY(sc_an_expr(f, x, &arg));
    if (!sc_an_is_constant(arg.e) || !fits(arg.e->type, parameters[p].type))
        return mismatch(call, x, p);
    if (parameters[p].type == SC_T_DOUBLE) {
        struct sc_call c = {.f = f, .ast = x, .n = 1, .args = &arg, .label = arg.label};
        SC_TRY(sc_an_want(&c, 0, SC_WANT_TYPE, sc_type_of(SC_T_DOUBLE)));
    }
    SC_TRY(sc_an_fold(f->an, arg.e, &call->arguments[p]));
    const struct sc_expr *literal = call->arguments[p];
    return literal->kind != SC_X_LITERAL || literal->value->null ? mismatch(call, x, p) : NULL;
}

static uint32_t position_of(const struct signature *s, struct sc_str name) {
    uint32_t i = 0;
    while (i < s->n && !sc_str_ieqc(name, parameters[s->parameters[i]].name))
        i++;
    return i;
}

static struct sc_error *bind(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_graph_call *call) {
    const struct signature *s = &signatures[call->function];
    uint32_t given = 0;
    for (uint32_t i = 0; i < x->n_args; i++) {
        const struct sc_ast_expr *arg = x->args[i];
        const bool is_named = arg->kind == SC_A_NAMED_ARG;
        const uint32_t position = is_named ? position_of(s, arg->name.parts[0]) : i;
        if (position >= s->n && is_named)
            return invalid(call, arg, SC_F("it has no parameter " SC_STR_FMT, SC_STR_ARG(arg->name.parts[0])));
        if (position >= s->n)
            return invalid(call, arg, SC_F("it has too many arguments; the limit is %u", s->n));
        const enum sc_graph_parameter p = s->parameters[position];
        if (given >> position & 1)
            return invalid(call, arg, SC_F("the argument %s is given twice", parameters[p].name));
        given |= 1u << position;
        arg = is_named ? arg->args[0] : arg;
        SC_TRY(p == SC_GRAPH_EDGES ? bind_edges(f, arg, call) : bind_constant(f, arg, p, call));
    }
    for (uint32_t i = 0; i < s->n_required; i++)
        if (!(given >> i & 1))
            return invalid(call, x, SC_F("it requires the argument %s", parameters[s->parameters[i]].name));
    return NULL;
}

static struct sc_error *request_result(struct sc_an *an, const struct sc_ast_expr *x, const struct sc_graph_call *call,
                                       struct sc_source *ret) {
    /* Each round of analysis repeats the last up to here, so the attributes that it has made tell the calls apart. */
    const char *key = sc_arena_printf(an->a, "%s %u %u", call->name, an->next_id, x->at.start);
    SC_TRY_ALLOC(key);
    const struct sc_fact_request request = {.parts[2] = sc_str_c(key), .n_parts = 1, .is_bytes = true, .graph = call};
    const struct sc_fact *result = sc_an_fact(an, &request);
    if (result)
        return sc_an_import(an, result->resolved, false, ret);
    SC_TRY_ALLOC(sc_vec_push(an->a, &an->needs, request));
    return invalid(call, x, "it has not run yet");
}

bool sc_an_is_graph_table(struct sc_str name) {
    for (size_t i = 0; i < SC_COUNTOF(signatures); i++)
        if (sc_str_ieqc(name, signatures[i].name))
            return true;
    return false;
}

struct sc_error *sc_an_graph_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x,
                                   struct sc_source *ret, bool *ret_found) {
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_CONSTANT};
    size_t i = 0;
    while (i < SC_COUNTOF(signatures) && !(x->name.n == 1 && sc_str_ieqc(x->name.parts[0], signatures[i].name)))
        i++;
    *ret_found = i < SC_COUNTOF(signatures);
    if (!*ret_found)
        return NULL;
    struct sc_graph_call *call = SC_NEW(an->a, struct sc_graph_call);
    SC_TRY_ALLOC(call);
    *call = (struct sc_graph_call){(enum sc_graph_function)i, signatures[i].name};
    f.around.outer = NULL; /* the algorithm runs once, not for each row of an outer query */
    SC_TRY(bind(&f, x, call));
    return request_result(an, x, call, ret);
}
