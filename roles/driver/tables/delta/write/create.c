/* New definitions: of CREATE and REPLACE, and of writes that create a table or overwrite its schema. */
#include "definition.h"
#include "replace.h"
#include "roles/common/conf/storage.h"
#include "roles/driver/tables/columns.h"

struct options { /* as SC_VEC */
    struct sc_option *v;
    size_t n, cap;
};

static struct sc_error *add_option(struct sc_arena *a, const char *prefix, struct sc_option o, struct options *to) {
    o.key = sc_str_c(sc_arena_printf(a, "%s" SC_STR_FMT, prefix, SC_STR_ARG(o.key)));
    return o.key.p && sc_vec_push(a, to, o) ? NULL : sc_error_no_memory();
}

static struct sc_error *add_defaults(struct sc_arena *a, const struct sc_conf *layer, struct options *to) {
    if (layer->below)
        SC_TRY(add_defaults(a, layer->below, to));
    for (uint32_t i = 0; i < layer->values.n; i++) {
        const struct sc_map_entry *e = &layer->values.entries[i];
        const struct sc_str name = sc_delta_key_after(e->key, "spark.databricks.delta.properties.defaults.");
        if (e->value && name.p)
            SC_TRY(add_option(a, "delta.", (struct sc_option){name, sc_str_c(e->value)}, to));
    }
    return NULL;
}

/* As in Spark, SQL's OPTIONS become properties under two keys. Those of the storage may be secrets. */
static struct sc_error *add_options(const struct sc_delta_transaction *t, struct options *to) {
    const struct sc_ast_create *c = t->change->create;
    for (uint32_t i = 0; i < c->n_options; i++) {
        const struct sc_option o = c->options[i];
        const bool is_of_sql =
            !t->change->is_of_dataframe && !sc_is_file_system_key(o.key) && !sc_str_ieqc(o.key, "path");
        if (is_of_sql || sc_delta_key_after(o.key, "delta.").p)
            SC_TRY(add_option(t->a, "", o, to));
        if (is_of_sql)
            SC_TRY(add_option(t->a, "option.", o, to));
    }
    return NULL;
}

/* Those that the table's history depends on, and those that Spark keeps besides. */
static bool outlasts_replacement(struct sc_str key) {
    static const char *const prefixes[] = {"delta.enableDeletionVectors", "delta.enableRowTracking",
                                           "delta.rowTracking", "delta.checkpointPolicy",
                                           "delta.requireCheckpointProtection"};
    for (size_t i = 0; i < SC_COUNTOF(prefixes); i++)
        if (sc_delta_key_after(key, prefixes[i]).p)
            return true;
    return false;
}

struct sc_error *sc_delta_start_definition(struct sc_delta_transaction *t) {
    const struct sc_ast_create *c = t->change->create;
    struct options all = {0};
    for (const struct sc_json_tree *p = t->properties.first; p; p = p->next)
        if (!outlasts_replacement(p->key))
            sc_json_remove(&t->properties, p->key);
    t->row = NULL;
    t->description = c->comment;
    t->is_redefined = t->is_replaced = true;
    SC_TRY(add_defaults(t->a, &t->x->s->conf, &all));
    SC_TRY(add_options(t, &all));
    for (uint32_t i = 0; i < c->n_properties; i++)
        SC_TRY(add_option(t->a, "", c->properties[i], &all));
    return sc_delta_set_properties(t, all.v, all.n);
}

/* ---- columns ---- */

struct sc_error *sc_delta_set_default(struct sc_delta_transaction *t, struct sc_delta_column *c, sc_sql value) {
    const struct sc_type *type = sc_delta_column_field(t->a, c, SC_DELTA_AS_DECLARED).type;
    struct sc_str text;
    SC_TRY_ALLOC(type);
    if (c->parent->parent || sc_json_get(&c->metadata, SC_DELTA_GENERATION) ||
        sc_json_get(&c->metadata, SC_DELTA_IDENTITY("step")))
        return SC_DELTA_ERR(t, NOT_ALLOWED, "a DEFAULT for a nested field or a generated column");
    SC_TRY(sc_run_default(t->x, t->change->alter ? "ALTER TABLE ALTER COLUMN" : "CREATE TABLE", c->name, type, value,
                          &text));
    if (!(t->features & SC_DELTA_BIT(COLUMN_DEFAULTS)))
        return SC_DELTA_COLUMN_ERR(t, DEFAULT_FEATURE, c);
    return sc_delta_set_text(t->a, &c->metadata, SC_DELTA_DEFAULT, text);
}

static struct sc_error *declare_identity(struct sc_arena *a, const struct sc_ast_identity *identity,
                                         struct sc_json_tree *metadata) {
    SC_TRY(sc_delta_set_number(a, metadata, SC_DELTA_IDENTITY("start"), identity->start));
    SC_TRY(sc_delta_set_number(a, metadata, SC_DELTA_IDENTITY("step"), identity->step));
    return sc_json_set(a, metadata, SC_STR(SC_DELTA_IDENTITY("allowExplicitInsert")),
                       identity->is_always ? JK_FALSE : JK_TRUE, sc_str_c(identity->is_always ? "false" : "true"));
}

struct sc_error *sc_delta_declare_column(struct sc_delta_transaction *t, struct sc_delta_column *parent,
                                         const struct sc_ast_column *from, struct sc_delta_column **ret) {
    SC_TRY(sc_delta_column_add(
        t->a, parent, &(struct sc_field){from->name, from->type, !from->not_null, from->comment, from->metadata}, true,
        ret));
    SC_TRY(sc_delta_set_text(t->a, &(*ret)->metadata, SC_DELTA_GENERATION, from->generated));
    if (from->identity)
        SC_TRY(declare_identity(t->a, from->identity, &(*ret)->metadata));
    return from->default_value ? sc_delta_set_default(t, *ret, from->default_value) : NULL;
}

static struct sc_error *add_once(const struct sc_delta_transaction *t, struct sc_delta_column *c,
                                 struct sc_delta_columns *to) {
    if (sc_delta_is_among(*to, c))
        return SC_DELTA_COLUMN_ERR(t, DUPLICATE_COLUMNS, c);
    return sc_vec_push(t->a, to, c) ? NULL : sc_error_no_memory();
}

struct sc_error *sc_delta_find_partition(struct sc_delta_transaction *t, struct sc_delta_columns *ret) {
    const struct sc_ast_create *create = t->change->create;
    *ret = (struct sc_delta_columns){0};
    for (uint32_t i = 0; i < create->n_partition + create->n_partition_columns; i++) {
        if (create->n_partition && (create->partition[i]->kind != SC_A_COLUMN || create->partition[i]->name.n != 1))
            return SC_DELTA_ERR(t, NOT_ALLOWED, "partitioning by expressions or fields; use a generated column");
        const struct sc_str name =
            create->n_partition ? create->partition[i]->name.parts[0] : create->partition_columns[i].name;
        struct sc_delta_column *c = sc_delta_child(t->a, t->row, name);
        SC_TRY(c ? add_once(t, c, ret) : SC_DELTA_ERR(t, NO_PARTITION_COLUMN, SC_DELTA_TEXT(name)));
    }
    return NULL;
}

struct sc_error *sc_delta_find_clustering(struct sc_delta_transaction *t, const struct sc_ast_name *names, uint32_t n,
                                          struct sc_delta_columns *ret) {
    *ret = (struct sc_delta_columns){0};
    for (uint32_t i = 0; i < n; i++) {
        struct sc_delta_column *c = sc_delta_column_find(t->a, t->row, &names[i]);
        SC_TRY(c ? add_once(t, c, ret)
                 : SC_DELTA_ERR(t, NO_COLUMN, SC_DELTA_TEXT(names[i].parts[names[i].n - 1]), "its clustering"));
    }
    return NULL;
}

/* A column that keeps its name and type stays the same one for streams and for the change data feed. */
static struct sc_error *keep_mapping(struct sc_arena *a, struct sc_delta_column *old,
                                     const struct sc_delta_column *parent) {
    SC_DELTA_EACH(c, parent->children) {
        struct sc_delta_column *same = sc_delta_child(a, old, c->name);
        if (!same || same->type->id != c->type->id || (!c->children.n && !sc_type_eq(same->type, c->type)))
            continue;
        const int64_t id = sc_json_get_integer(&same->metadata, SC_DELTA_FIELD_ID, SC_NO_ID);
        if (id != SC_NO_ID) {
            SC_TRY(sc_delta_set_number(a, &c->metadata, SC_DELTA_FIELD_ID, id));
            SC_TRY(sc_delta_set_text(a, &c->metadata, SC_DELTA_PHYSICAL_NAME, sc_delta_physical_name(same)));
        }
        SC_TRY(keep_mapping(a, same, c));
    }
    return NULL;
}

struct sc_error *sc_delta_set_columns(struct sc_delta_transaction *t, struct sc_delta_column *row) {
    const struct sc_ast_create *create = t->change->create;
    struct sc_delta_column *old;
    t->row = row;
    t->is_redefined = t->is_replaced = true;
    t->is_reclustered = create->n_cluster || t->features & SC_DELTA_BIT(CLUSTERING);
    t->has_unmapped_files = false;
    if (t->snapshot && sc_delta_is_mapped(t)) {
        SC_TRY(sc_delta_columns_load(t->a, &t->snapshot->metadata, &old));
        SC_TRY(keep_mapping(t->a, old, row));
    }
    SC_TRY(sc_delta_find_clustering(t, create->cluster, create->n_cluster, &t->clustering));
    return sc_delta_find_partition(t, &t->partition);
}

/* ---- the statement ---- */

struct sc_error *sc_delta_describe_creation(struct sc_delta_transaction *t) {
    const struct sc_ast_create *c = t->change->create;
    SC_TRY_ALLOC(t->operation = sc_arena_printf(t->a, "%s TABLE%s",
                                                c->must_exist   ? "REPLACE"
                                                : c->or_replace ? "CREATE OR REPLACE"
                                                                : "CREATE",
                                                c->query ? " AS SELECT" : ""));
    SC_TRY(sc_delta_add_columns_parameter(t, "partitionBy", t->partition));
    SC_TRY(sc_delta_add_columns_parameter(t, "clusterBy", t->clustering));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "description", t->description));
    SC_TRY(
        sc_delta_set_text(t->a, &t->parameters, "isManaged", sc_str_c(t->change->table->external ? "false" : "true")));
    return sc_delta_add_parameter(t, "properties", &t->properties);
}

static struct sc_error *declare(struct sc_delta_transaction *t) {
    const struct sc_ast_create *c = t->change->create;
    struct sc_delta_column *row = sc_delta_new_row(t->a), *column;
    SC_TRY_ALLOC(row);
    SC_TRY(sc_delta_start_definition(t));
    for (uint32_t i = 0; i < c->n_columns + c->n_partition_columns; i++)
        SC_TRY(sc_delta_declare_column(
            t, row, i < c->n_columns ? &c->columns[i] : &c->partition_columns[i - c->n_columns], &column));
    return sc_delta_set_columns(t, row);
}

struct sc_error *sc_delta_create(struct sc_delta_transaction *t) {
    SC_TRY(t->change->source ? sc_delta_define_like(t) : declare(t));
    SC_TRY(sc_delta_finish_definition(t));
    SC_TRY(sc_delta_describe_creation(t));
    return sc_delta_remove_all(t);
}
