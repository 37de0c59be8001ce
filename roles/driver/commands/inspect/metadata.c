/* Schemas, tables, columns and functions as spark.catalog describes them. */
#include "roles/common/plan/table_formats.h"
#include "roles/driver/commands/io.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/compiler/python.h"

#define NONE ((struct sc_str){0})

static struct sc_str flag(bool on) {
    return on ? SC_STR("true") : SC_STR("false");
}

static struct sc_str or_null(struct sc_str s) {
    return s.n ? s : NONE;
}

static bool matches(const struct sc_metadata_request *what, struct sc_str name) {
    return !what->pattern.p || sc_pattern_match(what->pattern, name);
}

/* ---- schemas ---- */

static struct sc_error *schema_row(struct sc_run *x, const struct sc_namespace *ns) {
    const bool is_v1 = sc_namespace_has(ns, SC_CATALOG_V1_OUTPUT);
    struct sc_schema_info info;
    struct sc_str location;
    SC_TRY(ns->catalog->ops->describe_namespace(x, ns, &info));
    struct sc_str description = info.comment.n ? info.comment : is_v1 ? SC_STR("") : NONE;
    if (is_v1 && !description.n && sc_str_eqc(info.name, "default"))
        description = SC_STR("default database");
    SC_TRY(sc_run_location(x, info.location, &location));
    return sc_run_row(x, (struct sc_str[]){info.name, sc_namespace_catalog(ns), description, location});
}

static struct sc_error *schemas(struct sc_run *x, const struct sc_metadata_request *what) {
    struct sc_namespace ns;
    struct sc_name_parts all;
    SC_TRY(sc_run_columns(x, (const char *const[]){"~name", "~catalog", "~description", "~locationUri", NULL}));
    if (what->kind == SC_METADATA_SCHEMA) {
        SC_TRY(sc_run_find_namespace(x, &what->name, &ns));
        return schema_row(x, &ns);
    }
    SC_TRY(sc_run_namespace(x, &(struct sc_ast_name){0}, &ns));
    ns.name.n = 0;
    SC_TRY(sc_namespace_children(x, &ns, &all));
    for (uint32_t i = 0; i < all.n; i++) {
        struct sc_error *e =
            matches(what, all.v[i]) ? schema_row(x, &(struct sc_namespace){ns.catalog, {&all.v[i], 1}}) : NULL;
        if (e && e->cls != SC_E_SCHEMA_NOT_FOUND) /* it may have been dropped since */
            return e;
        sc_error_free(e);
    }
    return NULL;
}

/* ---- tables ---- */

static struct sc_error *table_row(struct sc_run *x, const struct sc_table *t) {
    const struct sc_provider *format =
        sc_table_catalog_has(t, SC_CATALOG_DESCRIBES) ? NULL : sc_table_format_of(x->s, t->format);
    struct sc_table described = {.comment = t->comment};
    if (format)
        SC_TRY(format->describe(x, t, &described));
    return sc_run_row(x,
                      (struct sc_str[]){t->name, t->temporary ? NONE : sc_table_catalog(t),
                                        t->schema.n ? sc_table_namespace(t) : SC_STR(""), or_null(described.comment),
                                        t->temporary ? SC_STR("TEMPORARY") : sc_run_table_type(t), flag(t->temporary)});
}

static struct sc_error *tables(struct sc_run *x, const struct sc_metadata_request *what) {
    const struct sc_table **v;
    const struct sc_table *t;
    struct sc_namespace ns;
    uint32_t n;
    SC_TRY(sc_run_columns(x, (const char *const[]){"~name", "~catalog", "~namespace", "~description", "~tableType",
                                                   "?isTemporary", NULL}));
    if (what->kind == SC_METADATA_TABLE) {
        const bool is_path = sc_names_table_path(what->name.parts, what->name.n); /* only its log tells if it exists */
        struct sc_error *e = (is_path ? sc_run_find_described : sc_run_find)(x, &what->name, &t);
        if (e && (e->cls == SC_E_PATH_NOT_FOUND || sc_error_is_no_table(e)))
            return sc_error_because(sc_run_not_found(x, &what->name), e);
        return e ? e : table_row(x, t);
    }
    SC_TRY(sc_run_find_namespace(x, &what->name, &ns));
    SC_TRY(sc_namespace_list(x, &ns, what->kind == SC_METADATA_VIEWS, &v, &n));
    for (uint32_t i = 0; i < n + x->s->temporary.n; i++) {
        t = i < n ? v[i] : x->s->temporary.v[i - n];
        if (matches(what, t->name) && (what->kind == SC_METADATA_TABLES || t->is_view || t->temporary))
            SC_TRY(table_row(x, t));
    }
    return NULL;
}

static bool is_among(struct sc_str name, const struct sc_str *v, uint32_t n) {
    while (n && !sc_str_ieq(v[n - 1], name))
        n--;
    return n > 0;
}

static struct sc_error *columns(struct sc_run *x, const struct sc_metadata_request *what) {
    const struct sc_table_column *v;
    const struct sc_table *t;
    uint32_t n;
    SC_TRY(sc_run_columns(x, (const char *const[]){"~name", "~description", "~dataType", "?nullable", "?isPartition",
                                                   "?isBucket", "?isCluster", NULL}));
    SC_TRY(sc_run_find_described(x, &what->name, &t));
    SC_TRY(sc_run_table_columns(x, t, &v, &n));
    for (uint32_t i = 0; i < n; i++) {
        const char *type = sc_type_name(x->a, v[i].type);
        struct sc_buf quoted = {0}; /* as clustering columns are stored */
        sc_run_put_name(&quoted, v[i].name);
        bool failed = quoted.failed || !type;
        bool clusters = is_among((struct sc_str){(const char *)quoted.p, quoted.n}, t->cluster.v, t->cluster.n);
        sc_buf_free(&quoted);
        if (failed)
            return sc_error_no_memory();
        SC_TRY(sc_run_row(x, (struct sc_str[]){v[i].name, or_null(v[i].comment), sc_str_c(type), flag(v[i].nullable),
                                               flag(i >= n - t->n_partition ||
                                                    is_among(v[i].name, t->partition_names.v, t->partition_names.n)),
                                               flag(is_among(v[i].name, t->buckets.columns, t->buckets.n_columns)),
                                               flag(clusters)}));
    }
    return NULL;
}

/* ---- functions ---- */

/* None is a Java class. As in Spark, built-in functions count as temporary. */
static struct sc_error *function_row(struct sc_run *x, const struct sc_ast_name *name) {
    struct sc_fact_request what = {.n_parts = name->n, .schema = sc_env_path(&x->env), .is_routine = true};
    struct sc_str last = name->parts[name->n - 1];
    struct sc_str usage = NONE;
    struct sc_fact fact = {0};
    bool is_ours =
        name->n < 3 || sc_str_ieqc(name->parts[0], SC_CATALOG_NAME) || sc_names_session(name->parts, name->n);
    if (name->n == 1)
        SC_TRY(sc_run_function_usage(x, last, &usage));
    if (name->n <= 3 && is_ours) {
        memcpy(what.parts + 3 - name->n, name->parts, name->n * sizeof *name->parts);
        SC_TRY(sc_run_routine_fact(x, &what, &fact));
    }
    const struct sc_routine *r = fact.routine;
    if (r && !r->schema.n)
        return sc_run_row(x, (struct sc_str[]){r->name, NONE, NONE, or_null(r->comment), NONE, flag(true)});
    if (usage.p || (name->n == 1 && sc_python_registered_either(x->env.python, last)))
        return sc_run_row(x, (struct sc_str[]){last, NONE, NONE, usage, NONE, flag(true)});
    if (r)
        return sc_run_row(
            x, (struct sc_str[]){r->name, SC_STR(SC_CATALOG_NAME), r->schema, or_null(r->comment), NONE, flag(false)});
    return SC_ERR(ROUTINE_NOT_FOUND, {"routineName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(last))},
                  {"searchPath", SC_F("[`system`.`builtin`, `" SC_CATALOG_NAME "`.`" SC_STR_FMT "`]",
                                      SC_STR_ARG(name->n > 1 ? name->parts[name->n - 2] : x->scope.schema))});
}

/* Those of SHOW FUNCTIONS, which qualifies the persistent ones. */
static struct sc_error *functions(struct sc_run *x, const struct sc_metadata_request *what) {
    const struct sc_ast_statement show = {
        .kind = SC_S_SHOW,
        .show = {
            .what = SC_O_FUNCTION, .schema = what->name, .has_pattern = what->pattern.p, .pattern = what->pattern}};
    const struct sc_str prefix = SC_STR(SC_CATALOG_NAME ".");
    struct sc_str schema = NONE;
    if (what->kind == SC_METADATA_FUNCTIONS) {
        struct sc_namespace ns;
        SC_TRY(sc_run_namespace(x, &what->name, &ns));
        if (sc_namespace_has(&ns, SC_CATALOG_FUNCTIONS))
            SC_TRY(sc_run_schema(x, &what->name, &schema));
        SC_TRY(sc_run_show(x, &show));
    }
    const struct sc_str *names = x->r->cells.v;
    size_t n = x->r->cells.n;
    memset(&x->r->cells, 0, sizeof x->r->cells);
    SC_TRY(sc_run_columns(x, (const char *const[]){"~name", "~catalog", "~namespace", "~description", "~className",
                                                   "?isTemporary", NULL}));
    if (what->kind == SC_METADATA_FUNCTION)
        return function_row(x, &what->name);
    for (size_t i = 0; i < n; i++) {
        const struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), schema,
                                       sc_str_sub(names[i], prefix.n + schema.n + 1, names[i].n)};
        bool qualified = sc_str_starts(names[i], prefix);
        SC_TRY(function_row(x, &(struct sc_ast_name){.n = qualified ? 3 : 1, .parts = qualified ? parts : &names[i]}));
    }
    return NULL;
}

static struct sc_error *answer(struct sc_run *x, const struct sc_metadata_request *what) {
    switch (what->kind) {
    case SC_METADATA_SCHEMAS:
    case SC_METADATA_SCHEMA:
        return schemas(x, what);
    case SC_METADATA_TABLES:
    case SC_METADATA_VIEWS:
    case SC_METADATA_TABLE:
        return tables(x, what);
    case SC_METADATA_COLUMNS:
        return columns(x, what);
    default:
        return functions(x, what);
    }
}

struct sc_error *sc_session_metadata(struct sc_session *s, const struct sc_metadata_request *what,
                                     const struct sc_cancel *cancel, struct sc_result **ret) {
    struct sc_run x;
    struct sc_result *r = sc_result_new(s, cancel);
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_run_begin(s, r, &r->mem, SC_STR(""), &x);
    if (!e) {
        e = answer(&x, what);
        sc_run_end(&x, e);
    }
    if (e)
        sc_result_free(r);
    else
        *ret = r;
    return e;
}
