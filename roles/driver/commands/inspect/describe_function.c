/* DESCRIBE FUNCTION: built-in functions have a usage, those written in SQL a signature and a body. */
#include "roles/driver/session/private.h"
#include "roles/common/expr/function.h"

static const char *built_in(struct sc_str name, const char **ret_doc) {
    static const struct {
        const char *name, *doc;
    } others[] = {
#define SC_NAME(name, doc) {name, doc},
#include "roles/common/expr/names.def"
#undef SC_NAME
    };
    enum sc_fn fn;
    for (size_t k = 0; k < SC_COUNTOF(others); k++)
        if (sc_str_ieqc(name, others[k].name)) {
            *ret_doc = others[k].doc;
            return others[k].name;
        }
    if (!sc_fn_find(name, &fn)) return NULL;
    *ret_doc = sc_fn_info(fn)->doc;
    return sc_fn_info(fn)->name;
}

/* Lines "Key: value", the values below each other; a line without a key goes on with the one before. */
struct lines {
    struct sc_run *x;
    int width; /* of the keys with their colons */
};

static struct sc_error *line(const struct lines *l, const char *key, const char *value) {
    const char *text = value ? sc_arena_printf(l->x->a, "%-*s %s", l->width, key, value) : NULL;
    SC_TRY_ALLOC(text);
    return sc_run_row(l->x, &(struct sc_str){text, strlen(text)});
}

static struct sc_error *columns(const struct lines *l, const char *key, const struct sc_routine_column *v, uint32_t n, bool extended) {
    int names = 0, types = 0;
    if (!n) return line(l, key, "()");
    for (uint32_t i = 0; i < n; i++) {
        const char *type = sc_type_sql(l->x->a, v[i].type);
        SC_TRY_ALLOC(type);
        names = SC_MAX(names, (int)SC_MIN(v[i].name.n, 255u));
        types = SC_MAX(types, (int)SC_MIN(strlen(type), 255u));
    }
    for (uint32_t i = 0; i < n; i++) {
        bool more = extended && (v[i].default_sql.n || v[i].comment.n);
        const char *s = sc_arena_printf(l->x->a, "%-*.*s %-*s", names, (int)v[i].name.n, v[i].name.p, more ? types : 0, sc_type_sql(l->x->a, v[i].type));
        if (s && extended && v[i].default_sql.n) s = sc_arena_printf(l->x->a, "%s DEFAULT " SC_STR_FMT, s, SC_STR_ARG(v[i].default_sql));
        if (s && extended && v[i].comment.n) s = sc_arena_printf(l->x->a, "%s '" SC_STR_FMT "'", s, SC_STR_ARG(v[i].comment));
        SC_TRY(line(l, i ? "" : key, s));
    }
    return NULL;
}

static struct sc_error *settings(const struct lines *l, struct sc_str all) {
    struct sc_str one;
    for (bool first = true; sc_path_next(&all, &one); first = false)
        SC_TRY(line(l, first ? "Configs:" : "", sc_arena_strndup(l->x->a, one.p, one.n)));
    return NULL;
}

static struct sc_error *routine(struct sc_run *x, const struct sc_routine *r, bool extended) {
    const struct lines l = {x, extended ? (int)strlen("Deterministic:") : (int)strlen("Function:")};
    const char *name = r->schema.n ? sc_arena_printf(x->a, "%s." SC_STR_FMT "." SC_STR_FMT, SC_CATALOG_NAME, SC_STR_ARG(r->schema), SC_STR_ARG(r->name))
                                   : sc_arena_strndup(x->a, r->name.p, r->name.n);
    SC_TRY(line(&l, "Function:", name));
    SC_TRY(line(&l, "Type:", r->is_table ? "TABLE" : "SCALAR"));
    SC_TRY(columns(&l, "Input:", r->params, r->n_params, extended));
    if (r->is_table) SC_TRY(columns(&l, "Returns:", r->columns, r->n_columns, extended));
    else SC_TRY(line(&l, "Returns:", sc_type_sql(x->a, r->returns)));
    if (!extended) return NULL;
    if (r->comment.n) SC_TRY(line(&l, "Comment:", sc_arena_strndup(x->a, r->comment.p, r->comment.n)));
    SC_TRY(settings(&l, r->settings));
    return line(&l, "Body:", sc_arena_strndup(x->a, r->body.p, r->body.n));
}

/* bigint(x), date(x) …: CAST by the name of a type, told in Spark's words, which programs look for. */
static struct sc_error *cast_function(struct sc_run *x, const char *name, bool extended) {
    const struct lines l = {x, 0};
    SC_TRY(line(&l, "Function:", name));
    SC_TRY(line(&l, "Class:", "org.apache.spark.sql.catalyst.expressions.Cast"));
    SC_TRY(line(&l, "Usage:", SC_F("%s(expr) - Casts the value `expr` to the target data type `%s`.", name, name)));
    return extended ? line(&l, "Extended", SC_F("Usage:\n    No example/argument for %s.\n\n    Since: 2.0.1\n", name)) : NULL;
}

static bool is_cast(const char *name) {
    static const char *const types[] = {"bigint", "binary", "boolean", "date", "decimal", "double", "float", "int", "smallint", "string", "time", "timestamp", "tinyint"};
    for (size_t i = 0; i < SC_COUNTOF(types); i++)
        if (!strcmp(name, types[i])) return true;
    return false;
}

struct sc_error *sc_run_describe_function(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_name *n = &s->describe.name;
    const char *doc, *name = n->n ? built_in(n->parts[n->n - 1], &doc) : NULL;
    if (!name && n->n && n->n <= 3) {
        struct sc_fact_request what = {.n_parts = n->n, .schema = sc_env_path(&x->env), .is_routine = true};
        struct sc_fact f;
        for (uint32_t i = 0; i < n->n; i++) what.parts[3 - n->n + i] = n->parts[i];
        SC_TRY(sc_run_routine_fact(x, &what, &f));
        if (f.kind == SC_FACT_ROUTINE) {
            SC_TRY(sc_run_columns(x, (const char *const[]){"function_desc", NULL}));
            return routine(x, f.routine, s->describe.extended);
        }
    }
    if (!name)
        return sc_error_at(SC_ERR(ROUTINE_NOT_FOUND, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(sc_ast_text(s, n->at)))},
                                  {"searchPath", SC_F("[`system`.`builtin`, `%s`.`" SC_STR_FMT "`]", SC_CATALOG_NAME, SC_STR_ARG(x->scope.schema))}), n->at);
    const struct lines l = {x, 0};
    SC_TRY(sc_run_columns(x, (const char *const[]){"function_desc", NULL}));
    if (is_cast(name)) return cast_function(x, name, s->describe.extended);
    SC_TRY(line(&l, "Function:", name));
    return line(&l, "Usage:", doc);
}
