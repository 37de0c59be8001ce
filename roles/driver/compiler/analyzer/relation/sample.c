/* TABLESAMPLE: so many rows from the start, or each row with a probability, as rand() with the same seed tells it. */
#include "relation.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

static struct sc_error *first_rows(struct sc_an *an, const struct sc_around *around, const struct sc_ast_sample *s, struct sc_source *ret) {
    const struct sc_ast_query q = {.limit = s->rows};
    return sc_an_limit(an, around, &q, &ret->plan);
}

struct sc_error *sc_an_sample(struct sc_an *an, const struct sc_around *around, const struct sc_ast_sample *s, struct sc_error_place at, struct sc_source *ret) {
    static const struct sc_str rand = {"rand", 4};
    if (s->kind == SC_SAMPLE_ROWS) return first_rows(an, around, s, ret);
    if (s->kind == SC_SAMPLE_BUCKET && (!s->of || s->bucket > s->of)) return sc_error_at(SC_ERR(INVALID_CLAUSE, {"msg", "The TABLESAMPLE bucket must be from 1 to the number of buckets"}), at);
    double share = s->kind == SC_SAMPLE_BUCKET ? (double)s->bucket / (double)s->of : s->percent / 100;
    struct sc_ast_expr number = {.kind = SC_A_LITERAL, .depth = 1, .at = at, .type = sc_type_of(SC_T_LONG), .value = {.i = s->seed}};
    const struct sc_ast_expr *args[] = {&number};
    struct sc_ast_expr call = {.kind = SC_A_CALL, .form = SC_FORM_CALL, .depth = 2, .n_args = s->has_seed, .args = args, .at = at, .name = {.n = 1, .parts = &rand, .at = at}};
    struct sc_frame f = {.an = an, .around = *around, .clause = SC_CL_WHERE};
    struct sc_typed x;
    SC_TRY(sc_an_expr(&f, &call, &x));
    const struct sc_expr *bound = sc_expr_literal(an->a, sc_type_of(SC_T_DOUBLE), (struct sc_value){.f = share});
    SC_TRY_ALLOC(bound);
    const struct sc_expr *chosen = sc_expr_call2(an->a, SC_F_LT, sc_type_of(SC_T_BOOLEAN), x.e, bound);
    SC_TRY_ALLOC(chosen);
    return sc_an_filter(an, ret->plan, chosen, &ret->plan);
}
