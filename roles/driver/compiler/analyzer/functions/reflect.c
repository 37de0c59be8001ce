/* reflect('java.lang.Math', 'max', 1, 2): static methods of Java, of which java.def has those that a function of ours stands in for. */
#include "functions.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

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
static bool is_java_number(const struct sc_type *t) { return t->id >= SC_T_INT && t->id <= SC_T_DOUBLE; }

static bool takes(const char *letters, const struct sc_call *c) {
    const struct sc_type *number = NULL;
    if (strlen(letters) != c->n - 2) return false;
    for (uint32_t i = 2; i < c->n; i++) {
        const struct sc_type *t = type(c, i);
        char letter = letters[i - 2];
        bool fits = letter == 's'   ? sc_type_is_string(t)
                    : letter == 'b' ? t->id == SC_T_BOOLEAN
                    : letter == 'i' ? t->id == SC_T_INT
                    : letter == 'd' ? t->id == SC_T_DOUBLE
                                    : is_java_number(t) && (!number || number->id == t->id);
        if (!fits) return false;
        if (letter == 'n') number = t;
    }
    return true;
}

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

struct sc_error *sc_an_reflect(struct sc_call *c) {
    struct sc_typed r;
    bool tries = c->fn == SC_F_TRY_REFLECT, known = false;
    size_t k = 0;
    SC_TRY(check(c));
    struct sc_str class = c->args[0].e->value->s, method = c->args[1].e->value->s;
    for (; k < SC_COUNTOF(methods); k++) {
        bool here = sc_str_eqc(class, methods[k].class);
        known |= here;
        if (here && methods[k].args && sc_str_eqc(method, methods[k].method) && takes(methods[k].args, c)) break;
    }
    const struct sc_param p[] = {{"sqlExpr", sc_an_sql(c->f->an, c->label)}, {"className", SC_F(SC_STR_FMT, SC_STR_ARG(class))}, {"methodName", SC_F(SC_STR_FMT, SC_STR_ARG(method))}};
    if (k == SC_COUNTOF(methods)) return sc_error_at(sc_error_new(known ? SC_E_NO_JAVA_METHOD : SC_E_NO_JAVA_CLASS, p, SC_COUNTOF(p)), c->ast->at);
    enum sc_fn fn = tries && methods[k].fn == SC_F_URL_DECODE ? SC_F_TRY_URL_DECODE : methods[k].fn;
    c->mode = tries ? SC_TRY : SC_ANSI;
    SC_TRY(sc_an_apply(c, fn, c->args + 2, c->n - 2, &r));
    SC_TRY(sc_an_explicit_cast(c->f, &r, sc_type_of(SC_T_STRING), SC_ANSI, c->label));
    c->e = r.e;
    return NULL;
}
