#include "information.h"

#include "external/external.h"

#include "functions.h"
#include "roles/common/column/collation.h"

#define COLUMNS_MAX 16u

struct rows {
    struct sc_catalog *catalog;
    const struct sc_scope *scope;
    struct sc_hold *hold;
    struct sc_arena mem;
    struct sc_buf sql;
};

/* ---- Cells ---- */

static void text(struct rows *r, struct sc_str s) { /* an empty one is null */
    sc_put_fmt(&r->sql, s.n ? ", '" : ", NULL");
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\'' || s.p[i] == '\\') sc_put_u8(&r->sql, '\\');
        sc_put_u8(&r->sql, (uint8_t)s.p[i]);
    }
    if (s.n) sc_put_u8(&r->sql, '\'');
}

static void word(struct rows *r, const char *s) { /* NULL: memory was exhausted */
    r->sql.failed |= !s;
    text(r, sc_str_c(s ? s : ""));
}

static void number(struct rows *r, bool known, uint32_t n) {
    if (known) sc_put_fmt(&r->sql, ", %u", n);
    else word(r, "");
}

/* Ends the row before, and begins one with its catalog and schema. */
static void row(struct rows *r, struct sc_str schema) {
    sc_put_fmt(&r->sql, "),\n('%s'", SC_CATALOG_NAME);
    text(r, schema);
}

/* ---- Rows ---- */

static void schemata(struct rows *r, const struct sc_schema_info *s) {
    row(r, s->name);
    text(r, s->comment);
}

static struct sc_error *tables(struct rows *r, const struct sc_table *t) {
    row(r, t->schema);
    text(r, t->name);
    word(r, t->is_view ? "VIEW" : "BASE TABLE");
    word(r, t->is_view ? "NO" : "YES");
    text(r, t->format);
    text(r, t->path);
    text(r, t->comment);
    return NULL;
}

static struct sc_error *views(struct rows *r, const struct sc_table *t) {
    if (!t->is_view) return NULL;
    row(r, t->schema);
    text(r, t->name);
    text(r, t->view.metric_text.n ? t->view.metric_text : t->view.text);
    return NULL;
}

static void column(struct rows *r, const struct sc_table *t, const struct sc_table_column *c, uint32_t i, uint32_t n) {
    const struct sc_type *type = c->type;
    row(r, t->schema);
    text(r, t->name);
    text(r, c->name);
    number(r, true, i + 1);
    text(r, c->default_sql);
    word(r, c->nullable ? "YES" : "NO");
    word(r, sc_type_name(&r->mem, type));
    number(r, type->id == SC_T_CHAR || type->id == SC_T_VARCHAR, type->length);
    number(r, type->id == SC_T_DECIMAL, type->precision);
    number(r, type->id == SC_T_DECIMAL, type->scale);
    word(r, sc_type_is_string(type) ? sc_collation_name(&r->mem, type->collation) : "");
    number(r, i + t->n_partition >= n, i + t->n_partition + 1 - n);
    text(r, c->comment);
}

static struct sc_error *columns(struct rows *r, const struct sc_table *t) {
    const struct sc_relation *files;
    for (uint32_t i = 0; i < t->n_columns; i++) column(r, t, &t->columns[i], i, t->n_columns);
    if (t->n_columns || t->is_view) return NULL;
    struct sc_error *e = r->scope->open(r->scope->open_arg, t, &files);
    for (uint32_t i = 0; !e && i < files->schema.n; i++)
        column(r, t, &(struct sc_table_column){files->schema.fields[i].name, files->schema.fields[i].type, true}, i, files->schema.n);
    if (e && e->cls != SC_E_PATH_NOT_FOUND && e->cls != SC_E_UNABLE_TO_INFER_SCHEMA) return e;
    sc_error_free(e); /* its files told its columns, and they are gone: it has none */
    return NULL;
}

static void routines(struct rows *r, const struct sc_routine *f) {
    row(r, f->schema);
    text(r, f->name);
    word(r, "FUNCTION");
    word(r, f->returns ? sc_type_name(&r->mem, f->returns) : "table");
    text(r, f->body);
    text(r, f->comment);
    word(r, SC_CATALOG_NAME);
    text(r, f->schema);
    text(r, f->name);
}

static void parameters(struct rows *r, const struct sc_routine *f) {
    for (uint32_t i = 0; i < f->n_params; i++) {
        row(r, f->schema);
        text(r, f->name);
        number(r, true, i + 1);
        text(r, f->params[i].name);
        word(r, sc_type_name(&r->mem, f->params[i].type));
        text(r, f->params[i].default_sql);
        text(r, f->params[i].comment);
    }
}

static const struct view {
    const char *name;
    const char *columns[COLUMNS_MAX]; /* strings, or integers where they begin with '#' */
    void (*of_schema)(struct rows *r, const struct sc_schema_info *s);
    struct sc_error *(*of_table)(struct rows *r, const struct sc_table *t);
    void (*of_routine)(struct rows *r, const struct sc_routine *f);
} all[] = {
    {"columns", {"table_catalog", "table_schema", "table_name", "column_name", "#ordinal_position", "column_default", "is_nullable", "data_type",
                 "#character_maximum_length", "#numeric_precision", "#numeric_scale", "collation_name", "#partition_position", "comment"}, .of_table = columns},
    {"parameters", {"specific_catalog", "specific_schema", "specific_name", "#ordinal_position", "parameter_name", "data_type", "parameter_default", "comment"},
     .of_routine = parameters},
    {"routines", {"routine_catalog", "routine_schema", "routine_name", "routine_type", "data_type", "routine_definition", "comment",
                  "specific_catalog", "specific_schema", "specific_name"}, .of_routine = routines},
    {"schemata", {"catalog_name", "schema_name", "comment"}, .of_schema = schemata},
    {"tables", {"table_catalog", "table_schema", "table_name", "table_type", "is_insertable_into", "data_source_format", "location", "comment"}, .of_table = tables},
    {"views", {"table_catalog", "table_schema", "table_name", "view_definition"}, .of_table = views},
};

static bool is_visible(const struct rows *r, enum sc_securable securable, struct sc_str schema, struct sc_str name) {
    const struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), schema, name};
    return !r->scope->may_see || r->scope->may_see(r->scope->may_see_arg, securable, (struct sc_name_parts){parts, name.n ? 3 : 2});
}

static struct sc_error *put_schema(struct rows *r, const struct view *v, const struct sc_schema_info *s) {
    const struct sc_table **t = NULL;
    struct sc_str *names = NULL;
    uint32_t n_tables = 0, n_routines = 0;
    if (!is_visible(r, SC_SECURABLE_SCHEMA, s->name, SC_STR(""))) return NULL;
    if (v->of_schema) v->of_schema(r, s);
    if (v->of_table && r->scope->external) SC_TRY(sc_external_tables(r->scope->external, s->name, &t, &n_tables));
    else if (v->of_table) SC_TRY(sc_catalog_tables(r->catalog, &r->mem, r->hold, s->name, &t, &n_tables));
    for (uint32_t i = 0; i < n_tables; i++)
        if (is_visible(r, SC_SECURABLE_TABLE, s->name, t[i]->name)) SC_TRY(v->of_table(r, t[i]));
    if (v->of_routine) SC_TRY(sc_catalog_functions(r->catalog, &r->mem, s->name, &names, &n_routines));
    for (uint32_t i = 0; i < n_routines; i++) {
        const struct sc_routine *f;
        SC_TRY(sc_catalog_function(r->catalog, r->hold, s->name, names[i], &f));
        if (f && is_visible(r, SC_SECURABLE_FUNCTION, s->name, f->name)) v->of_routine(r, f);
    }
    return NULL;
}

static struct sc_error *put_schemas(struct rows *r, const struct view *v) {
    struct sc_schema_info *schemas = NULL;
    struct sc_name_parts names = {0};
    SC_TRY(r->scope->external ? sc_external_schema_names(r->scope->external, &names) : sc_catalog_schemas(r->catalog, &r->mem, &schemas, &names.n));
    for (uint32_t i = 0; i < names.n; i++) {
        struct sc_schema_info fetched;
        if (!schemas) SC_TRY(sc_external_schema(r->scope->external, names.v[i], &fetched));
        SC_TRY(put_schema(r, v, schemas ? &schemas[i] : &fetched));
    }
    return NULL;
}

/* ---- Views ---- */

/* A first row of nulls gives the columns their types, also when no other follows. */
static struct sc_error *put_query(struct rows *r, const struct view *v, const struct sc_table *t) {
    for (uint32_t i = 0; i < t->n_columns; i++)
        sc_put_fmt(&r->sql, "%sNULL::%s", i ? ", " : "SELECT * FROM VALUES (", t->columns[i].type->id == SC_T_INT ? "INT" : "STRING");
    if (r->catalog) SC_TRY(put_schemas(r, v));
    for (uint32_t i = 0; i < t->n_columns; i++) sc_put_fmt(&r->sql, "%s%s", i ? ", " : ") AS t(", t->columns[i].name.p);
    sc_put_fmt(&r->sql, ") WHERE %s IS NOT NULL", t->columns[0].name.p);
    return r->sql.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *make(struct rows r, const struct view *v, const struct sc_table **ret) {
    struct sc_table_column cols[COLUMNS_MAX];
    struct sc_table t = {.is_view = true, .schema = SC_STR(SC_INFORMATION_SCHEMA), .name = sc_str_c(v->name), .columns = cols,
                         .view.schema = SC_STR(SC_INFORMATION_SCHEMA), .view.settings = SC_STR("spark.sql.ansi.enabled=true")};
    struct sc_table_set copy = {0};
    for (const char *const *c = v->columns; *c; c++) {
        struct sc_str name = sc_str_c(*c + (**c == '#'));
        cols[t.n_columns++] = (struct sc_table_column){name, sc_type_of(**c == '#' ? SC_T_INT : SC_T_STRING), true, .source = name};
    }
    struct sc_error *e = put_query(&r, v, &t);
    t.view.text = (struct sc_str){(const char *)r.sql.p, r.sql.n};
    if (!e) e = sc_table_set_put(&copy, &t, false, false);
    if (!e) e = sc_hold_add(r.hold, sc_shared_ref(copy.v[0]));
    if (!e) *ret = copy.v[0];
    sc_table_set_free(&copy);
    sc_buf_free(&r.sql);
    sc_arena_free(&r.mem);
    return e;
}

struct sc_error *sc_information_view(struct sc_catalog *c, const struct sc_scope *s, struct sc_hold *hold, struct sc_str name, const struct sc_table **ret) {
    for (size_t i = 0; i < SC_COUNTOF(all); i++)
        if (sc_str_ieqc(name, all[i].name)) return make((struct rows){c, s, hold}, &all[i], ret);
    return NULL;
}

struct sc_error *sc_information_views(struct sc_arena *a, struct sc_hold *hold, const struct sc_table ***ret, uint32_t *ret_n) {
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, const struct sc_table *, SC_COUNTOF(all)));
    for (*ret_n = 0; *ret_n < SC_COUNTOF(all); ++*ret_n) SC_TRY(make((struct rows){.hold = hold}, &all[*ret_n], &(*ret)[*ret_n]));
    return NULL;
}
