/* DataFrameReader.load: a DataFrame over the files that some paths have now, or over another provider's table. */
#include "base/json.h"
#include "roles/driver/commands/io.h"
#include "roles/common/formats/names.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/path.h"
#include "roles/driver/cache/file_index.h"
#include "roles/driver/tables/files/deferred.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/tables/provider.h"

void sc_session_check_options(const struct sc_session *s, struct sc_str format, const struct sc_option *v, uint32_t n) {
    sc_options_check_names(s->env.warner, format, v, n);
}

static struct sc_error *qualify(struct sc_run *x, struct sc_str *path) {
    if (!path->n)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot read files"}, {"reason", "a path is the empty string"});
    SC_TRY(sc_run_locate(x, path));
    return sc_path_normalize(x->a, path);
}

/* Partition columns are the directories between basePath and a file, so it must be above every path. */
static struct sc_error *set_locations(struct sc_run *x, const struct sc_file_source *from, struct sc_table *t) {
    struct sc_str *paths = SC_NEW_N(x->a, struct sc_str, from->n_paths);
    struct sc_str base = {0};
    SC_TRY_ALLOC(paths);
    SC_TRY_ALLOC(t->options = SC_NEW_N(x->a, struct sc_option, from->n_options));
    for (; t->n_options < from->n_options; t->n_options++) {
        struct sc_option *o = &t->options[t->n_options];
        *o = from->options[t->n_options];
        if (sc_str_ieqc(o->key, "basePath")) {
            SC_TRY(qualify(x, &o->value));
            base = o->value;
        }
    }
    for (uint32_t i = 0; i < from->n_paths; i++) {
        paths[i] = from->paths[i];
        SC_TRY(qualify(x, &paths[i]));
        if (base.n && !sc_glob_has(paths[i]) && !sc_path_is_within(paths[i], base, NULL))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Wrong basePath " SC_STR_FMT, SC_STR_ARG(base))},
                          {"reason", SC_F(SC_STR_FMT " is not below it", SC_STR_ARG(paths[i]))});
    }
    if (from->n_paths) {
        t->path = paths[0];
        t->more_paths = paths + 1;
        t->n_more_paths = from->n_paths - 1;
    }
    return NULL;
}

/* Files may hold nulls whatever the schema promises. */
static struct sc_error *set_columns(struct sc_run *x, const struct sc_type *schema, struct sc_table *t) {
    bool (*same)(struct sc_str, struct sc_str) =
        sc_conf_bool(&x->s->conf, SC_K_CASE_SENSITIVE) ? sc_str_eq : sc_str_ieq;
    SC_TRY(sc_unchecked_type(x->a, &x->s->conf, &schema, (struct sc_error_place){0}));
    SC_TRY_ALLOC(schema = sc_co_with_nulls(x->a, schema));
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, schema->n_fields));
    for (; t->n_columns < schema->n_fields; t->n_columns++) {
        const struct sc_field *f = &schema->fields[t->n_columns];
        for (uint32_t i = 0; i < t->n_columns; i++)
            if (same(t->columns[i].name, f->name))
                return SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(f->name))});
        t->columns[t->n_columns] = (struct sc_table_column){f->name, f->type, true, f->comment};
    }
    if (t->path.n)
        SC_TRY(sc_run_discover_partitioning(x, t));
    return sc_run_check_types(x, t);
}

/* The catalog's relations are shared, and know nothing of what a client attaches to fields. */
static struct sc_error *add_metadata(struct sc_arena *a, const struct sc_type *schema, const struct sc_relation **rel) {
    struct sc_relation *copy = SC_NEW(a, struct sc_relation);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, (*rel)->schema.n);
    if (!copy || !fields)
        return sc_error_no_memory();
    *copy = **rel;
    for (uint32_t i = 0; i < copy->schema.n; i++) {
        fields[i] = copy->schema.fields[i];
        for (uint32_t k = 0; k < schema->n_fields; k++) {
            const struct sc_field *given = &schema->fields[k];
            if (!sc_str_eq(given->name, fields[i].name))
                continue;
            fields[i].metadata = given->metadata;
            if (given->type != fields[i].type && sc_type_eq(given->type, fields[i].type))
                SC_TRY_ALLOC(fields[i].type = sc_co_with_nulls(a, given->type));
        }
    }
    copy->schema.fields = fields;
    *rel = copy;
    return NULL;
}

struct sc_error *sc_run_table_of_files(struct sc_run *x, const struct sc_file_source *from, struct sc_table *ret) {
    *ret = (struct sc_table){.format = sc_format_short_name(from->format), .external = true, .temporary = true};
    SC_TRY(sc_catalog_check_format(&x->s->conf, ret->format));
    SC_TRY(set_locations(x, from, ret));
    return from->schema && from->schema->n_fields ? set_columns(x, from->schema, ret) : NULL;
}

static struct sc_error *list_files(struct sc_run *x, const struct sc_file_source *from,
                                   const struct sc_relation **ret) {
    struct sc_table t;
    SC_TRY(sc_run_table_of_files(x, from, &t));
    if (!t.path.n && !t.n_columns)
        return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(t.format))},
                      {"path", "(no path specified)"});
    const uint32_t n_held = x->r->hold.n;
    SC_TRY(sc_catalog_relation(x->s->env.catalog, &x->scope, &x->r->hold, &t, ret));
    SC_TRY(sc_file_index_attach(x, n_held, ret));
    return t.n_columns ? add_metadata(x->a, from->schema, ret) : NULL;
}

/* As in Spark, one path is the option `path` and several are `paths`, in JSON. They need not name files. */
static struct sc_error *add_paths_option(struct sc_arena *a, const struct sc_file_source *from, struct sc_table *t) {
    struct sc_buf json = {0};
    if (from->n_paths <= 1)
        return from->n_paths ? sc_options_append(a, &t->options, &t->n_options, SC_STR("path"), from->paths[0]) : NULL;
    for (uint32_t i = 0; i < from->n_paths; i++) {
        sc_put_u8(&json, i ? ',' : '[');
        sc_put_json(&json, from->paths[i]);
    }
    sc_put_u8(&json, ']');
    struct sc_error *e = json.failed ? sc_error_no_memory()
                                     : sc_options_append(a, &t->options, &t->n_options, SC_STR("paths"),
                                                         (struct sc_str){(const char *)json.p, json.n});
    sc_buf_free(&json);
    return e;
}

static struct sc_error *open_provided(struct sc_run *x, const struct sc_file_source *from,
                                      const struct sc_relation **ret) {
    struct sc_table t = {.format = from->format, .n_options = from->n_options};
    const struct sc_type *schema = from->schema;
    t.options = (struct sc_option *)(uintptr_t)from->options; /* not written */
    SC_TRY(add_paths_option(x->a, from, &t));
    if (!schema || !schema->n_fields)
        return sc_provider_open(x, &t, ret);
    SC_TRY(sc_unchecked_type(x->a, &x->s->conf, &schema, (struct sc_error_place){0}));
    SC_TRY_ALLOC(t.columns = SC_NEW_N(x->a, struct sc_table_column, schema->n_fields));
    for (; t.n_columns < schema->n_fields; t.n_columns++) {
        const struct sc_field *f = &schema->fields[t.n_columns];
        t.columns[t.n_columns] = (struct sc_table_column){f->name, f->type, f->nullable, f->comment};
    }
    SC_TRY(sc_provider_open(x, &t, ret));
    return add_metadata(x->a, schema, ret);
}

struct sc_error *sc_session_read_files(struct sc_session *s, struct sc_dataframe *df, const struct sc_file_source *from,
                                       const struct sc_cancel *cancel) {
    struct sc_result statement = {.hold = df->hold, .cancel = cancel};
    struct sc_ast_rel *rel = SC_NEW(&df->shared.mem, struct sc_ast_rel);
    struct sc_run x;
    SC_TRY_ALLOC(rel);
    *rel = (struct sc_ast_rel){.kind = SC_R_RELATION, .depth = 1};
    SC_TRY(sc_run_begin(s, &statement, &df->shared.mem, SC_STR(""), &x));
    struct sc_error *e = (sc_format_is_files(&x, from->format) ? list_files : open_provided)(&x, from, &rel->relation);
    sc_run_end(&x, e);
    df->hold = statement.hold;
    SC_TRY(e);
    df->tree = rel;
    SC_TRY(sc_session_analyze(s, df, SC_STR(""), NULL, cancel));
    df->reads = x.txn.reads.v;
    df->n_reads = x.txn.reads.n;
    return NULL;
}

struct sc_error *sc_session_list_files(struct sc_session *s, struct sc_arena *a, struct sc_hold *hold,
                                       const struct sc_cancel *cancel, const struct sc_relation **relation) {
    struct sc_result statement = {.hold = *hold, .cancel = cancel};
    const struct sc_relation *listed = NULL;
    struct sc_run x;
    if (!(*relation)->deferred && !(*relation)->index)
        return NULL;
    SC_TRY(sc_run_begin(s, &statement, a, SC_STR(""), &x));
    struct sc_error *e = (*relation)->index ? sc_file_index_relation(&x, (*relation)->index, relation) : NULL;
    *hold = statement.hold;
    if (e || !(*relation)->deferred)
        return e;
    SC_TRY(sc_deferred_list((*relation)->deferred, &x.scope, hold, NULL, &listed));
    *relation = listed ? listed : *relation;
    return NULL;
}
