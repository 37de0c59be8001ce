/* Iceberg's partition transforms as functions. Users find them in the namespace `system` of an Iceberg catalog, and
 * the trees that write a table call them as __iceberg_bucket and so on. */
#include "functions.h"
#include "roles/common/value/transform.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/analyzer/types/types.h"

#define INTERNAL_PREFIX SC_STR("__iceberg_")
#define CATALOG_NAME_MAX 200u

static const struct function {
    const char *name;
    enum sc_fn fn;
    enum sc_transform_kind kind;
    const char *takes;
} functions[] = {
    {"bucket", SC_F_ICEBERG_BUCKET, SC_TRANSFORM_BUCKET,
     "an integer, decimal, date, time, timestamp, string or binary"},
    {"truncate", SC_F_ICEBERG_TRUNCATE, SC_TRANSFORM_TRUNCATE, "an integer, decimal, string or binary"},
    {"years", SC_F_ICEBERG_YEARS, SC_TRANSFORM_YEAR, "a date or timestamp"},
    {"months", SC_F_ICEBERG_MONTHS, SC_TRANSFORM_MONTH, "a date or timestamp"},
    {"days", SC_F_ICEBERG_DAYS, SC_TRANSFORM_DAY, "a date or timestamp"},
    {"hours", SC_F_ICEBERG_HOURS, SC_TRANSFORM_HOUR, "a timestamp"},
};

static const struct function *find_function(const struct sc_ast_name *name) {
    struct sc_str last = name->parts[name->n - 1];
    if (name->n == 1 && sc_str_starts(last, INTERNAL_PREFIX))
        last = sc_str_sub(last, INTERNAL_PREFIX.n, last.n);
    else if (name->n == 1 || name->n > 3 || !sc_str_ieqc(name->parts[name->n - 2], "system"))
        return NULL;
    for (size_t i = 0; i < SC_COUNTOF(functions); i++)
        if (sc_str_ieqc(last, functions[i].name))
            return &functions[i];
    return NULL;
}

static bool is_iceberg_catalog(const struct sc_conf *conf, struct sc_str name) {
    if (name.n > CATALOG_NAME_MAX)
        return false;
    const char *class_name = sc_conf_get(conf, SC_F("spark.sql.catalog." SC_STR_FMT, SC_STR_ARG(name)));
    return class_name && (!strcmp(class_name, "org.apache.iceberg.spark.SparkCatalog") ||
                          !strcmp(class_name, "org.apache.iceberg.spark.SparkSessionCatalog"));
}

static struct sc_str current_catalog(const struct sc_an *an) {
    struct sc_str catalog, namespace;
    struct sc_error *e = sc_schema_show(an->a, an->env->schema, &catalog, &namespace);
    sc_error_free(e);
    return e ? SC_STR("") : catalog;
}

bool sc_an_is_iceberg_function(const struct sc_an *an, const struct sc_ast_name *name) {
    return find_function(name) &&
           (name->n == 1 || is_iceberg_catalog(an->env->conf, name->n == 3 ? name->parts[0] : current_catalog(an)));
}

static struct sc_error *wrong_type(const struct sc_call *c, uint32_t i, const char *wanted) {
    struct sc_an *an = c->f->an;
    return sc_error_at(SC_ERR(DATATYPE_MISMATCH, {"sqlExpr", sc_an_sql(an, c->label)},
                              {"paramIndex", i ? "second" : "first"}, {"requiredType", wanted},
                              {"inputSql", sc_an_sql(an, c->args[i].label)},
                              {"inputType", sc_an_type(an, c->args[i].e->type)}),
                       c->ast->at);
}

static bool is_int_or_less(const struct sc_typed *x) {
    return sc_type_is_integral(x->e->type) && x->e->type->id != SC_T_LONG;
}

struct sc_error *sc_an_iceberg_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret) {
    const struct function *function = find_function(&x->name);
    struct sc_call c = {.f = f, .ast = x, .fn = function->fn, .mode = SC_ANSI};
    SC_TRY(sc_an_check_clauses(f->an, x, 0));
    SC_TRY(sc_an_call_args(&c));
    c.label = c.n == 1 ? sc_label_of(f->an->a, "$(@)", function->name, c.args[0].label)
                       : sc_label_of(f->an->a, "$(@, @)", function->name, c.args[0].label, c.args[1].label);
    SC_TRY_ALLOC(c.label);
    const struct sc_type *source = c.args[c.n - 1].e->type;
    const struct sc_type *result = sc_transform_type((struct sc_transform){function->kind, 1}, source);
    if (c.n == 2 && !is_int_or_less(&c.args[0]))
        return wrong_type(&c, 0, "\"INT\"");
    if (!result)
        return wrong_type(&c, c.n - 1, function->takes);
    for (uint32_t i = 0; i < c.n; i++)
        if (is_int_or_less(&c.args[i]))
            SC_TRY(sc_an_cast(f, &c.args[i], sc_type_of(SC_T_INT)));
    SC_TRY(sc_an_build(&c, result));
    /* Unlike a partition field, the function of a catalog keeps a TINYINT or SMALLINT, and wraps around. */
    if (x->name.n > 1 && function->kind == SC_TRANSFORM_TRUNCATE && source->id != result->id)
        SC_TRY_ALLOC(c.e = sc_expr_cast(f->an->a, c.e, source, SC_LEGACY));
    ret->e = c.e;
    ret->label = c.label;
    return NULL;
}
