/* approx_top_k and its kin: their results have the type of the values. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

#define TRACKED_MAX 1000000

/* Argument i, if given, is a constant number greater than 0. */
static struct sc_error *number(struct sc_call *c, uint32_t i, const char *name, int64_t *ret) {
    struct sc_an *an = c->f->an;
    if (i >= c->n) return NULL;
    SC_TRY(sc_an_want(c, i, SC_WANT_TYPE, sc_type_of(SC_T_INT)));
    if (!sc_an_is_constant(c->args[i].e))
        return sc_error_at(SC_ERR(TYPE_CHECK_HINT, {"sqlExpr", sc_an_sql(an, c->label)}, {"msg", SC_F("%s must be a constant number", name)}, {"hint", ""}), c->ast->at);
    SC_TRY(sc_an_fold(an, c->args[i].e, &c->args[i].e));
    const struct sc_value *v = c->args[i].e->value;
    if (v->null) return sc_error_at(SC_ERR(TOP_K_NULL, {"argName", SC_F("`%s`", name)}), c->ast->at);
    if (v->i <= 0) return sc_error_at(SC_ERR(TOP_K_NOT_POSITIVE, {"argName", SC_F("`%s`", name)}, {"argValue", SC_F("%" PRId64, v->i)}), c->ast->at);
    *ret = v->i;
    return NULL;
}

static struct sc_error *tracked(struct sc_call *c, uint32_t i, int64_t k) {
    int64_t max = TRACKED_MAX;
    SC_TRY(number(c, i, "maxItemsTracked", &max));
    if (max > TRACKED_MAX)
        return sc_error_at(SC_ERR(TOP_K_LIMIT, {"maxItemsTracked", SC_F("%" PRId64, max)}, {"limit", "1000000"}), c->ast->at);
    if (max < k) return sc_error_at(SC_ERR(TOP_K_LESS, {"maxItemsTracked", SC_F("%" PRId64, max)}, {"k", SC_F("%" PRId64, k)}), c->ast->at);
    return NULL;
}

static struct sc_error *structure(struct sc_an *an, const struct sc_field *fields, uint32_t n, const struct sc_type **ret) {
    struct sc_field *f = SC_NEW_N(an->a, struct sc_field, n);
    struct sc_type *t = SC_NEW(an->a, struct sc_type);
    if (!f || !t) return sc_error_no_memory();
    memcpy(f, fields, n * sizeof *f);
    *t = (struct sc_type){.id = SC_T_STRUCT, .n_fields = n, .fields = f};
    *ret = t;
    return NULL;
}

static struct sc_error *build_pairs(struct sc_call *c, const struct sc_type *of) {
    const struct sc_field fields[] = {{SC_STR("item"), of, true}, {SC_STR("count"), sc_type_of(SC_T_LONG), false}};
    const struct sc_type *pair;
    SC_TRY(structure(c->f->an, fields, 2, &pair));
    const struct sc_type *t = sc_co_array(&c->f->an->types, pair, false);
    SC_TRY_ALLOC(t);
    return sc_an_build(c, t);
}

static bool is_sketch(const struct sc_type *t) {
    return t->id == SC_T_STRUCT && t->n_fields == 4 && t->fields[0].type->id == SC_T_BINARY && t->fields[1].type->id == SC_T_INT && t->fields[3].type->id == SC_T_STRING;
}

static struct sc_error *mismatch(struct sc_call *c, const char *wanted, bool sketch) {
    struct sc_an *an = c->f->an;
    const struct sc_type *t = c->args[0].e->type;
    if (sketch && t->id != SC_T_VOID && t->id != SC_T_STRUCT)
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", "first"}, {"requiredType", wanted},
                                  {"inputSql", sc_an_sql(an, c->args[0].label)}, {"inputType", sc_an_type(an, t)}), c->ast->at);
    return sc_error_at(SC_ERR(TYPE_CHECK_HINT, {"sqlExpr", sc_an_sql(an, c->label)}, {"msg", SC_F("the first argument must be %s", wanted)}, {"hint", ""}), c->ast->at);
}

struct sc_error *sc_an_type_top_k(struct sc_call *c) {
    const struct sc_type *of = c->args[0].e->type;
    bool reads = c->fn == SC_F_APPROX_TOP_K_COMBINE || c->fn == SC_F_APPROX_TOP_K_ESTIMATE;
    int64_t k = 1;
    if (reads && !is_sketch(of)) return mismatch(c, "\"STRUCT\"", true);
    if (!reads && (of->id < SC_T_BOOLEAN || of->id > SC_T_TIMESTAMP_NTZ || of->id == SC_T_BINARY)) return mismatch(c, "(\"BOOLEAN\" or \"NUMERIC\" or \"DATE\" or \"TIMESTAMP\" or \"STRING\")", false);
    if (!reads && of->collation) return sc_an_unsupported("approx_top_k on collated strings", c->ast->at);
    if (c->fn == SC_F_APPROX_TOP_K || c->fn == SC_F_APPROX_TOP_K_ESTIMATE) SC_TRY(number(c, 1, "k", &k));
    if (c->fn == SC_F_APPROX_TOP_K_ESTIMATE) return build_pairs(c, of->fields[2].type);
    SC_TRY(tracked(c, c->fn == SC_F_APPROX_TOP_K ? 2 : 1, k));
    if (c->fn == SC_F_APPROX_TOP_K) return build_pairs(c, of);
    if (reads) return sc_an_build(c, of);
    const struct sc_field fields[] = {{SC_STR("sketch"), sc_type_of(SC_T_BINARY), false}, {SC_STR("maxItemsTracked"), sc_type_of(SC_T_INT), false},
                                      {SC_STR("itemDataType"), of, true}, {SC_STR("itemDataTypeDDL"), sc_type_of(SC_T_STRING), false}};
    const struct sc_type *t;
    SC_TRY(structure(c->f->an, fields, 4, &t));
    return sc_an_build(c, t);
}
