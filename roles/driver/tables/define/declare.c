/* A table's definition, as CREATE gives it. */
#include "base/name_index.h"
#include "define.h"
#include "roles/common/column/collation.h"
#include "roles/common/formats/names.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/files/serde.h"

static bool is_path(struct sc_str key) {
    return sc_str_ieqc(key, "path");
}

struct sc_error *sc_run_split_options(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    t->options = SC_NEW_N(x->a, struct sc_option, c->n_options);
    SC_TRY_ALLOC(t->options);
    for (uint32_t i = 0; i < c->n_options; i++) {
        if (is_path(c->options[i].key))
            t->path = c->options[i].value;
        else
            t->options[t->n_options++] = c->options[i];
    }
    if (c->location.p && t->path.n)
        return SC_ERR(PATH_TWICE, {"pathOne", SC_F(SC_STR_FMT, SC_STR_ARG(t->path))},
                      {"pathTwo", SC_F(SC_STR_FMT, SC_STR_ARG(c->location))});
    if (c->location.p)
        t->path = c->location;
    if (t->path.p && !t->path.n && !t->temporary)
        return sc_error_at(SC_ERR(EMPTY_LOCATION, {"location", ""}), c->name.at);
    t->external = t->path.n > 0;
    return NULL;
}

struct sc_error *sc_run_collate(struct sc_arena *a, uint16_t collation, const struct sc_type **t) {
    if (!collation || ((*t)->id != SC_T_STRING && !(*t)->n_fields) || (*t)->collation)
        return NULL;
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, (*t)->n_fields);
    if (!copy || !fields)
        return sc_error_no_memory();
    *copy = **t;
    if (copy->id == SC_T_STRING)
        copy->collation = collation;
    for (uint32_t i = 0; i < copy->n_fields; i++) {
        fields[i] = copy->fields[i];
        SC_TRY(sc_run_collate(a, collation, &fields[i].type));
    }
    copy->fields = fields;
    *t = copy;
    return NULL;
}

struct sc_error *sc_run_default_collation(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    struct sc_schema_info info;
    SC_TRY(sc_txn_schema(&x->txn, t->schema, &info));
    t->collation = c->collation ? c->collation : info.collation;
    for (uint32_t i = 0; i < t->n_columns; i++)
        SC_TRY(sc_run_collate(x->a, t->collation, &t->columns[i].type));
    return NULL;
}

static struct sc_error *add_column(struct sc_run *x, const struct sc_ast_column *from, struct sc_hash_index *by_name,
                                   struct sc_table *t) {
    if (sc_names_first(x->a, by_name, SC_NAMES(t->columns, t->n_columns, name), from->name) < t->n_columns)
        return sc_error_at(SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(from->name))}),
                           from->at);
    struct sc_table_column col = {from->name, from->type, true, from->comment,
                                  .metadata = from->metadata}; /* files do not promise NOT NULL */
    if (from->default_value) {
        SC_TRY(sc_run_default(x, "CREATE TABLE", from->name, from->type, from->default_value, &col.default_sql));
        SC_TRY(sc_run_existence_default(x, from, &col.missing, &(bool){false}));
    }
    t->columns[t->n_columns++] = col;
    return NULL;
}

struct sc_error *sc_run_typed_columns(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, (size_t)c->n_columns + c->n_partition_columns));
    struct sc_hash_index by_name = {0};
    for (uint32_t i = 0; i < c->n_columns; i++)
        SC_TRY(add_column(x, &c->columns[i], &by_name, t));
    for (uint32_t i = 0; i < c->n_partition_columns; i++)
        SC_TRY(add_column(x, &c->partition_columns[i], &by_name, t));
    t->n_partition = c->n_partition_columns;
    return NULL;
}

struct sc_error *sc_run_name_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    *t = (struct sc_table){.comment = c->comment,
                           .created_us = x->env.now_us,
                           .format = c->format,
                           .properties = (struct sc_option *)(uintptr_t)c->properties,
                           .n_properties = c->n_properties, /* copied, not written */
                           .temporary = c->temporary};
    if (c->temporary && !c->global)
        return sc_run_temporary_name("VIEW", &c->name, &t->name);
    const struct sc_str global[] = {SC_STR(SC_GLOBAL_TEMP),
                                    c->name.parts[c->name.n - 1]}; /* whatever the current catalog */
    SC_TRY(sc_run_split(x,
                        c->global && c->name.n == 1 && sc_is_marked(x->scope.schema)
                            ? &(struct sc_ast_name){.n = 2, .parts = global}
                            : &c->name,
                        &t->schema, &t->name));
    if (c->temporary || !sc_str_ieqc(t->schema, SC_GLOBAL_TEMP))
        return NULL;
    return sc_error_at(SC_ERR(SCHEMA_NOT_FOUND, {"schemaName", "`" SC_CATALOG_NAME "`.`" SC_GLOBAL_TEMP "`"}),
                       c->name.at);
}

/* STORED AS is Hive's word for USING. */
struct sc_error *sc_run_choose_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    t->hive |= c->stored_as.n > 0;
    if (c->stored_as.n)
        t->format = c->stored_as;
    if (!t->format.n)
        t->format = sc_format_short_name(sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default"))));
    return sc_table_serde(t) ? NULL : sc_catalog_check_format(&x->s->conf, t->format);
}

struct sc_error *sc_run_analyze_rows(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                     const struct sc_logical **ret) {
    const struct sc_logical *plan;
    if (c->n_columns || c->n_partition_columns)
        return sc_error_at(
            SC_ERR(OPERATION_NOT_ALLOWED,
                   {"message", "CREATE TABLE … AS SELECT cannot have a column list: its columns come from the query"}),
            c->name.at);
    x->env.collation = t->collation;
    SC_TRY(sc_run_analyze(x, c->query, &plan));
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, plan->n_out));
    struct sc_hash_index by_name = {0};
    for (uint32_t i = 0; i < plan->n_out; i++) {
        const struct sc_type *type = sc_char_as_varchar(x->a, &x->s->conf, sc_run_declared_type(plan, i));
        SC_TRY_ALLOC(type);
        struct sc_ast_column col = {.name = plan->out[i].name, .type = type, .at = c->query->at};
        if (plan->out[i].declared && plan->out[i].declared->comment.n)
            col.comment = plan->out[i].declared->comment;
        if (plan->out[i].declared)
            col.metadata = plan->out[i].declared->metadata;
        SC_TRY(add_column(x, &col, &by_name, t));
    }
    *ret = plan;
    return NULL;
}

struct sc_error *sc_run_check_beyond(struct sc_run *x, const struct sc_ast_create *c, const struct sc_table *t) {
    const char *what = !c->redefines ? c->beyond : c->query ? "REPLACE TABLE AS SELECT" : "REPLACE TABLE";
    for (uint32_t i = 0; i < c->n_columns && !what; i++)
        what = sc_ast_column_beyond(&c->columns[i]);
    if (what && !sc_table_format_of(x->s, t->format))
        return sc_error_at(SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)}, {"operation", what}),
                           c->name.at);
    if (c->external && !c->location.p && !c->like.n && !sc_table_format_of(x->s, t->format))
        return sc_error_at(SC_ERR(EXTERNAL_WITHOUT_LOCATION), c->name.at);
    if (c->n_cluster && (c->n_partition || c->n_partition_columns))
        return sc_error_at(SC_ERR(CLUSTER_AND_PARTITION), c->name.at);
    return c->n_cluster && c->buckets.n_columns ? sc_error_at(SC_ERR(CLUSTER_AND_BUCKETS), c->name.at) : NULL;
}

void sc_run_imply_format(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    struct sc_str format = sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default")));
    const struct sc_table *like = NULL;
    if (t->format.n || c->stored_as.n)
        return;
    if (c->like.n)
        sc_error_free(sc_run_find(x, &c->like, &like)); /* that is reported later */
    if (like && !like->is_view)
        format = like->format;
    if (sc_names_table_path(c->name.parts, c->name.n))
        format = t->schema;
    if (sc_table_format_of(x->s, format))
        t->format = format;
}

struct sc_error *sc_run_declare_table(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    t->comment = c->comment;
    t->format = c->format;
    t->properties = (struct sc_option *)(uintptr_t)c->properties; /* not written */
    t->n_properties = c->n_properties;
    sc_run_imply_format(x, c, t);
    SC_TRY(sc_run_check_beyond(x, c, t));
    SC_TRY(sc_run_split_options(x, c, t));
    SC_TRY(sc_run_typed_columns(x, c, t));
    return sc_format_is_files(x, t->format) ? sc_run_choose_format(x, c, t) : NULL;
}

struct sc_error *sc_run_arrange_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t,
                                      const struct sc_logical **ret_rows) {
    *ret_rows = NULL;
    if (c->query)
        SC_TRY(sc_run_analyze_rows(x, c, t, ret_rows));
    SC_TRY(sc_run_partition_by(x, c, t));
    if (c->query)
        return sc_run_arrange(x, t, *ret_rows, ret_rows);
    SC_TRY(sc_run_check_types(x, t));
    return t->n_partition ? NULL : sc_run_discover_partitioning(x, t);
}
