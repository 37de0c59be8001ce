/* Appends and overwrites. As in Spark, an overwrite removes what the table has when it commits. */
#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/common/value/text.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/tables/iceberg/define/define.h"
#include "roles/driver/tables/snapshot/constants.h"
#include "roles/driver/tables/snapshot/insertion.h"
#include "roles/driver/tables/snapshot/widening.h"

#define PROPERTY_PREFIX "snapshot-property."

struct overwrite {
    bool is_dynamic;
    sc_sql condition; /* of one that is not; NULL: it replaces all rows */
    struct sc_iceberg_isolation isolation;
};

/* ---- what an overwrite removes ---- */

struct sc_error *sc_iceberg_remove_all(struct sc_iceberg_transaction *t) {
    struct sc_iceberg_files live;
    SC_TRY(sc_iceberg_live_files(&t->table, sc_iceberg_branch_head(t), &live));
    t->removed = live.data;
    return NULL;
}

static struct sc_error *partition_key(struct sc_iceberg_transaction *t, const struct sc_iceberg_entry *e,
                                      struct sc_str *ret) {
    struct sc_buf b = {0};
    sc_iceberg_put_partition_key(&b, sc_iceberg_spec_by_id(&t->table.metadata, e->spec_id), e->partition);
    return sc_buf_finish(&b, t->a, ret);
}

/* Leaves the files in the partitions that get rows. As in Iceberg's library, those of other specs are in none. */
static struct sc_error *keep_replaced(struct sc_iceberg_transaction *t, struct sc_iceberg_entries *files) {
    struct sc_map partitions = {0};
    struct sc_str key;
    size_t n = 0;
    if (!t->added.n || !sc_iceberg_spec_by_id(&t->table.metadata, t->added.v[0]->spec_id)->is_partitioned)
        return NULL;
    for (size_t i = 0; i < t->added.n; i++) {
        SC_TRY(partition_key(t, t->added.v[i], &key));
        if (!sc_map_put(t->a, &partitions, key, t))
            return sc_error_no_memory();
    }
    for (size_t i = 0; i < files->n; i++) {
        SC_TRY(partition_key(t, files->v[i], &key));
        if (sc_map_get(&partitions, key))
            files->v[n++] = files->v[i];
    }
    files->n = n;
    return NULL;
}

static struct sc_error *remove_matching(struct sc_iceberg_transaction *t, sc_sql condition) {
    struct sc_data_files all, found;
    SC_TRY(sc_iceberg_numbered_tasks(&t->table, sc_iceberg_branch_head(t), &all));
    SC_TRY(sc_iceberg_find_tasks(t, all, all, condition, &found));
    t->removed = (struct sc_iceberg_entries){0};
    for (size_t i = 0; i < found.n; i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, &t->removed, sc_iceberg_task_of(found.v[i])->entry));
    SC_TRY(sc_iceberg_find_tasks(t, all, found, sc_sql_is_not_true(t->a, condition), &found));
    return found.n
               ? SC_ICEBERG_ERR(&t->table, "overwrite",
                                "in one of its files some, but not all, rows meet the condition; use DELETE or MERGE")
               : NULL;
}

/* By their partitions and bounds, since files that were removed may be gone. */
static struct sc_error *may_match(struct sc_iceberg_transaction *t, struct sc_iceberg_entries files, sc_sql condition,
                                  bool *ret) {
    const struct sc_logical *plan;
    struct sc_data_files tasks;
    struct sc_ast_rel from;
    SC_TRY(sc_iceberg_make_tasks(&t->table, (struct sc_iceberg_files){files}, &tasks));
    SC_TRY(sc_iceberg_rows_of(t, tasks, (struct sc_schema){0}, &from));
    SC_TRY(sc_select_from(t->table.x, from, (struct sc_ast_select){.where = condition}, &plan));
    return sc_file_set_would_read(t->table.x, plan, t->table.root, tasks, ret);
}

static struct sc_error *check_isolation(struct sc_iceberg_transaction *t, const struct overwrite *o) {
    struct sc_iceberg_entries changed;
    SC_TRY(sc_iceberg_changes_since(t, o->isolation, &changed));
    if (o->is_dynamic)
        SC_TRY(keep_replaced(t, &changed));
    bool conflicts = changed.n > 0;
    if (conflicts && o->condition)
        SC_TRY(may_match(t, changed, o->condition, &conflicts));
    return conflicts ? SC_ICEBERG_CONFLICT(t, "rows that it may replace were added or deleted after the snapshot of "
                                              "validate-from-snapshot-id")
                     : NULL;
}

static struct sc_error *prepare_overwrite(struct sc_iceberg_transaction *t) {
    const struct overwrite *o = t->arg;
    if ((t->is_void = o->is_dynamic && !t->added.n))
        return NULL;
    SC_TRY(o->condition ? remove_matching(t, o->condition) : sc_iceberg_remove_all(t));
    if (o->is_dynamic)
        SC_TRY(keep_replaced(t, &t->removed));
    return o->isolation.is_given ? check_isolation(t, o) : NULL;
}

/* Iceberg's option only turns an overwrite of everything into a dynamic one. `condition` may be NULL. */
static struct sc_error *is_dynamic_overwrite(struct sc_iceberg_transaction *t, sc_sql condition, bool *ret) {
    const struct sc_str option = sc_iceberg_write_option(t, "overwrite-mode");
    const bool asks = sc_str_ieqc(option, "dynamic");
    if (option.p && !asks && !sc_str_ieqc(option, "static"))
        return SC_ICEBERG_ERR(&t->table, "overwrite", "the option overwrite-mode must be static or dynamic");
    const bool is_planned =
        t->change->kind == SC_CHANGE_INSERT &&
        sc_insertion_is_dynamic(t->table.x, t->change->insert, t->table.metadata.spec->is_partitioned);
    *ret = is_planned || (asks && !condition);
    if (asks && !*ret)
        SC_TRY(sc_constant_is_true(t->table.x, condition, t->table.metadata.schema->columns, ret));
    if (option.p && asks != *ret)
        sc_warn(t->table.x->reader.warner, "The option overwrite-mode is ignored: the write to %s replaces %s.",
                t->table.name, *ret ? "the partitions that get rows" : "the rows that meet its condition");
    return NULL;
}

static struct sc_error *choose_removal(struct sc_iceberg_transaction *t, sc_sql condition, struct overwrite *o) {
    SC_TRY(is_dynamic_overwrite(t, condition, &o->is_dynamic));
    o->condition = o->is_dynamic ? NULL : condition;
    t->operation = o->is_dynamic ? SC_ICEBERG_OVERWRITE : SC_ICEBERG_CHANGE;
    t->arg = o;
    t->prepare = prepare_overwrite;
    return o->is_dynamic ? sc_json_put_text(t->a, &t->summary, "replace-partitions", SC_STR("true")) : NULL;
}

/* ---- columns ---- */

static struct sc_error *type_of_query(struct sc_iceberg_transaction *t, struct sc_type *ret) {
    const struct sc_logical *plan;
    SC_TRY(sc_insertion_query(t->table.x, t->change->insert, NULL, &plan));
    struct sc_field *fields = SC_NEW_N(t->a, struct sc_field, plan->n_out);
    SC_TRY_ALLOC(fields);
    for (uint32_t i = 0; i < plan->n_out; i++)
        fields[i] = (struct sc_field){plan->out[i].name, plan->out[i].type, true,
                                      plan->out[i].declared ? plan->out[i].declared->comment : (struct sc_str){0}};
    *ret = (struct sc_type){SC_T_STRUCT, .n_fields = plan->n_out, .fields = fields};
    return NULL;
}

static bool accepts_any_schema(const struct sc_iceberg_transaction *t) {
    return sc_iceberg_is_on(&t->table.metadata, "write.spark.accept-any-schema", false);
}

static bool asks_to_merge(const struct sc_iceberg_transaction *t) {
    struct sc_str option = sc_iceberg_write_option(t, "merge-schema");
    option = option.p ? option : sc_iceberg_write_option(t, "mergeSchema");
    option = option.p ? option : sc_str_c(sc_conf_get(&t->table.x->s->conf, "spark.sql.iceberg.merge-schema"));
    return sc_str_ieqc(option, "true");
}

static bool shares_a_name(const struct sc_iceberg_transaction *t, const struct sc_type *query) {
    for (uint32_t i = 0; i < query->n_fields; i++)
        if (sc_iceberg_child(&t->table.metadata.schema->root, query->fields[i].name))
            return true;
    return false;
}

/* Spark leaves the columns of a table that accepts any schema to Iceberg, which knows only their names. A query that
 * has none of the table's names, such as VALUES, is refused there unless schemas merge, and goes by position here. */
static struct sc_error *match_columns(struct sc_iceberg_transaction *t, struct sc_ast_insert *s) {
    const bool is_open = accepts_any_schema(t) && !s->n_columns;
    const bool merges = (s->by_name && s->evolves_schema && sc_iceberg_may_evolve(t)) || (is_open && asks_to_merge(t));
    struct sc_type query;
    if (!merges && (!is_open || s->by_name))
        return NULL;
    SC_TRY(type_of_query(t, &query));
    s->by_name = merges || shares_a_name(t, &query);
    return merges ? sc_iceberg_merge_schema(&t->table, &query, &t->is_redefined) : NULL;
}

static struct sc_error *define_columns(struct sc_iceberg_transaction *t, struct sc_ast_insert *s) {
    struct sc_type query;
    if (!t->is_new && sc_iceberg_write_option(t, "branch").n)
        return SC_ICEBERG_ERR(&t->table, "replace",
                              "with the option `branch` its main branch would be empty; overwrite the branch instead");
    s->by_name = false;
    SC_TRY(type_of_query(t, &query));
    return sc_iceberg_redefine(t, &query);
}

static struct sc_error *make_target(struct sc_iceberg_transaction *t, struct sc_target *ret) {
    const struct sc_iceberg_field *root = &t->table.metadata.schema->root;
    struct sc_target_column *columns = SC_NEW_N(t->a, struct sc_target_column, root->children.n);
    SC_TRY_ALLOC(columns);
    *ret =
        (struct sc_target){t->table.name, (uint32_t)root->children.n, columns, .fills_fields = accepts_any_schema(t)};
    for (uint32_t i = 0; i < ret->n; i++) {
        const struct sc_iceberg_field *f = root->children.v[i];
        columns[i] = (struct sc_target_column){f->name, f->type, .is_required = f->is_required,
                                               .is_partition = sc_iceberg_is_constant(t->table.metadata.spec, f)};
        SC_TRY(sc_iceberg_default_sql(t->a, t->table.name, f, &columns[i].default_sql));
    }
    return NULL;
}

/* Else it is a column's default, which has a cast of its own. */
static bool reads_column(const struct sc_expr *e) {
    bool reads = e->kind == SC_X_COLUMN;
    for (uint32_t i = 0; !reads && i < e->n_args; i++)
        reads = reads_column(e->args[i]);
    return reads;
}

/* Spark adds no casts for a table that accepts any schema, and Iceberg takes only what it can promote. `plan` is the
 * analyzer's projection to the target's columns. */
static struct sc_error *check_widening(struct sc_iceberg_transaction *t, const struct sc_target *to,
                                       const struct sc_logical *plan) {
    for (uint32_t i = 0; i < to->n; i++) {
        const struct sc_expr *e = plan->exprs.exprs[i];
        if (e->kind != SC_X_CAST || sc_type_widens(e->args[0]->type, e->type) || !reads_column(e))
            continue;
        return SC_ERR(INSERT_CANNOT_CAST, {"tableName", to->name},
                      {"colName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(to->columns[i].name))},
                      {"srcType", sc_type_sql(t->a, e->args[0]->type)}, {"targetType", sc_type_sql(t->a, e->type)});
    }
    return NULL;
}

static struct sc_error *plan_rows(struct sc_iceberg_transaction *t, const struct sc_ast_insert *s,
                                  struct sc_insertion *ret) {
    struct sc_target target;
    SC_TRY(make_target(t, &target));
    SC_TRY(sc_insertion_analyze(t->table.x, s, &target, ret));
    return accepts_any_schema(t) ? check_widening(t, &target, ret->plan) : NULL;
}

/* ---- options ---- */

static struct sc_error *take_option(struct sc_iceberg_transaction *t, const struct sc_option *o) {
    static const char *const known[] = {"path",
                                        "branch",
                                        "mergeSchema",
                                        "merge-schema",
                                        "overwrite-mode",
                                        "isolation-level",
                                        "validate-from-snapshot-id",
                                        "distribution-mode",
                                        "compression-codec",
                                        "compression-level",
                                        "write-format",
                                        "output-spec-id",
                                        "target-file-size-bytes",
                                        "fanout-enabled",
                                        "check-nullability",
                                        "check-ordering",
                                        "checkpointLocation",
                                        "use-table-distribution-and-ordering"};
    if (sc_str_starts(o->key, SC_STR(PROPERTY_PREFIX)))
        return sc_json_set(t->a, &t->summary, sc_str_sub(o->key, strlen(PROPERTY_PREFIX), o->key.n), JK_STRING,
                           o->value);
    for (size_t i = 0; i < SC_COUNTOF(known); i++)
        if (sc_str_ieqc(o->key, known[i]))
            return NULL;
    if (!sc_is_file_system_key(o->key) && t->change->kind != SC_CHANGE_CREATE)
        sc_warn(t->table.x->reader.warner, "The option " SC_STR_FMT " is ignored in a write to the Iceberg table %s.",
                SC_STR_ARG(o->key), t->table.name);
    return NULL;
}

static struct sc_error *read_options(struct sc_iceberg_transaction *t, struct sc_iceberg_layout *ret) {
    const struct sc_ast_insert *s = t->change->insert;
    const struct sc_str spec = sc_iceberg_write_option(t, "output-spec-id");
    int64_t id;
    for (uint32_t i = 0; i < s->n_options; i++)
        SC_TRY(take_option(t, &s->options[i]));
    const bool is_as_defined = !sc_str_ieqc(sc_iceberg_write_option(t, "use-table-distribution-and-ordering"), "false");
    *ret = (struct sc_iceberg_layout){.distribution = is_as_defined ? SC_ICEBERG_AS_DEFINED : SC_ICEBERG_AS_ORDERED};
    return !spec.p || (sc_parse_i64(spec, false, &id) && (ret->spec = sc_iceberg_spec_by_id(&t->table.metadata, id)))
               ? NULL
               : SC_ICEBERG_ERR(&t->table, "write to", "the option output-spec-id is not the ID of one of its specs");
}

struct sc_error *sc_iceberg_insert(struct sc_iceberg_transaction *t) {
    const struct sc_ast_insert *s = t->change->insert;
    const bool defines = t->is_new || t->change->kind == SC_CHANGE_CREATE;
    struct sc_insertion rows;
    struct sc_iceberg_layout layout;
    struct sc_ast_insert matched = *s;
    struct overwrite *overwrite = SC_NEW(t->a, struct overwrite);
    SC_TRY_ALLOC(overwrite);
    if (s->if_not_exists)
        return SC_ERR(TABLE_OPERATION, {"tableName", t->table.name}, {"operation", "INSERT with IF NOT EXISTS"});
    SC_TRY(defines ? define_columns(t, &matched) : match_columns(t, &matched));
    if (!defines && t->change->create)
        SC_TRY(sc_iceberg_check_layout(&t->table, t->change->create));
    SC_TRY(read_options(t, &layout));
    SC_TRY(sc_iceberg_read_isolation(t, &overwrite->isolation));
    SC_TRY(plan_rows(t, &matched, &rows));
    t->operation = SC_ICEBERG_APPEND;
    if (s->overwrite && !defines)
        SC_TRY(choose_removal(t, s->replace_where ? s->replace_where : rows.partition, overwrite));
    else if (overwrite->isolation.is_given)
        sc_warn(t->table.x->reader.warner,
                "The option isolation-level is ignored: the write to %s is not an overwrite.", t->table.name);
    SC_TRY(sc_iceberg_write_rows(t, rows.plan, layout));
    /* Whatever it removes, readers of appends must pass over it. */
    if (s->overwrite && !overwrite->is_dynamic)
        t->operation = t->added.n ? SC_ICEBERG_OVERWRITE : SC_ICEBERG_CHANGE;
    return NULL;
}
