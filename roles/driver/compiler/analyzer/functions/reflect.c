/* reflect('java.lang.Math', 'max', 1, 2): static methods of Java, of which java.def has those that a function of ours stands in for. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"
#include "roles/common/functions/misc/java_methods.h"

static const struct {
    const char *class, *method, *args;
    enum sc_fn fn;
} methods[] = {
#define SC_JAVA(class, method, args, fn) {class, method, args, SC_F_##fn},
#define SC_JAVA_CLASS(class) {class, "", NULL, SC_F_COALESCE},
#include "java.def"
#undef SC_JAVA
#undef SC_JAVA_CLASS
};

static const struct sc_type *type(const struct sc_call *c, uint32_t i) { return c->args[i].e->type; }

/* The names of class and method are constant strings, what follows plain values. */
static struct sc_error *check(struct sc_call *c) {
    struct sc_an *an = c->f->an;
    for (uint32_t i = 0; i < c->n; i++) {
        const struct sc_type *t = type(c, i);
        if (i < 2) {
            bool constant = sc_type_is_string(t) && sc_an_is_constant(c->args[i].e);
            if (constant) SC_TRY(sc_an_fold(an, c->args[i].e, &c->args[i].e));
            if (constant && !c->args[i].e->value->null) continue;
            return sc_error_at(SC_ERR(NON_FOLDABLE_INPUT, {"sqlExpr", sc_an_sql(an, c->label)}, {"inputName", i ? "`method`" : "`class`"}, {"inputType", "\"STRING\""},
                                      {"inputExpr", sc_an_sql(an, c->args[i].label)}), c->ast->at);
        }
        if (sc_type_is_string(t) || (t->id >= SC_T_BOOLEAN && t->id <= SC_T_DOUBLE)) continue;
        return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)}, {"paramIndex", sc_an_ordinal(i)},
                                  {"requiredType", "(\"BOOLEAN\" or \"TINYINT\" or \"SMALLINT\" or \"INT\" or \"BIGINT\" or \"FLOAT\" or \"DOUBLE\" or \"STRING\")"},
                                  {"inputSql", sc_an_sql(an, c->args[i].label)}, {"inputType", sc_an_type(an, t)}), c->ast->at);
    }
    return NULL;
}

static struct sc_error *literal(const struct sc_call *c, enum sc_type_id id, struct sc_value v, struct sc_typed *ret) {
    *ret = (struct sc_typed){.e = sc_expr_literal(c->f->an->a, sc_type_of(id), v), .label = c->label, .at = c->ast->at};
    SC_TRY_ALLOC(ret->e);
    return NULL;
}

/* Pattern.matches(regex, input): the whole input must match. */
static struct sc_error *matches(struct sc_call *c, struct sc_typed *ret) {
    struct sc_typed parts[3] = {[1] = c->args[2]};
    struct sc_typed args[2] = {c->args[3]};
    SC_TRY(literal(c, SC_T_STRING, (struct sc_value){.s = SC_STR("\\A(?:")}, &parts[0]));
    SC_TRY(literal(c, SC_T_STRING, (struct sc_value){.s = SC_STR(")\\z")}, &parts[2]));
    SC_TRY(sc_an_apply(c, SC_F_CONCAT, parts, 3, &args[1]));
    return sc_an_apply(c, SC_F_RLIKE, args, 2, ret);
}

/* Calls the function that stands in for a method, with the arguments that the method implies. */
static struct sc_error *stand_in(struct sc_call *c, enum sc_fn fn, const char *method, struct sc_typed *ret) {
    struct sc_typed args[2] = {{.label = c->label, .at = c->ast->at}};
    switch (fn) {
    case SC_F_RLIKE: return matches(c, ret);
    case SC_F_UNIX_MILLIS:
        SC_TRY(sc_an_stable(c->f, SC_F_CURRENT_TIMESTAMP, &args[0].e));
        return sc_an_apply(c, fn, args, 1, ret);
    case SC_F_SHA2:
        args[0] = c->args[2];
        SC_TRY(literal(c, SC_T_INT, (struct sc_value){.i = strtol(method + strlen("sha"), NULL, 10)}, &args[1]));
        return sc_an_apply(c, fn, args, 2, ret);
    default: return sc_an_apply(c, fn, c->args + 2, c->n - 2, ret);
    }
}

struct sc_error *sc_an_reflect(struct sc_call *c) {
    struct sc_typed r;
    bool tries = c->fn == SC_F_TRY_REFLECT, known = false;
    size_t k = 0;
    SC_TRY(check(c));
    struct sc_str class = c->args[0].e->value->s, method = c->args[1].e->value->s;
    const struct sc_expr **args = SC_NEW_N(c->f->an->a, const struct sc_expr *, c->n);
    SC_TRY_ALLOC(args);
    for (uint32_t i = 2; i < c->n; i++) args[i - 2] = c->args[i].e;
    c->mode = tries ? SC_TRY : SC_ANSI;
    if (sc_java_find(class, method, args, c->n - 2)) {
        c->fn = SC_F_JAVA_CALL;
        return sc_an_build(c, sc_type_of(SC_T_STRING));
    }
    known = sc_java_has_class(class);
    for (; k < SC_COUNTOF(methods); k++) {
        bool here = sc_str_eqc(class, methods[k].class);
        known |= here;
        if (here && methods[k].args && sc_str_eqc(method, methods[k].method) && sc_java_accepts(methods[k].args, args, c->n - 2)) break;
    }
    const struct sc_param p[] = {{"sqlExpr", sc_an_sql(c->f->an, c->label)}, {"className", SC_F(SC_STR_FMT, SC_STR_ARG(class))}, {"methodName", SC_F(SC_STR_FMT, SC_STR_ARG(method))}};
    if (k == SC_COUNTOF(methods)) return sc_error_at(sc_error_new(known ? SC_E_NO_JAVA_METHOD : SC_E_NO_JAVA_CLASS, p, SC_COUNTOF(p)), c->ast->at);
    SC_TRY(stand_in(c, methods[k].fn, methods[k].method, &r));
    SC_TRY(sc_an_explicit_cast(c->f, &r, sc_type_of(SC_T_STRING), SC_ANSI, c->label));
    c->e = r.e;
    return NULL;
}
