/* DataFrameWriter and DataFrameWriterV2. */
#include "commands.h"
#include "roles/driver/cache/action.h"
#include "roles/driver/compiler/parser/clauses.h"
#include "roles/driver/planner/sources/sources.h"

/* The format noop computes the rows and keeps none. */
static struct sc_error *discard_rows(struct sc_df_planner *p, const struct sc_dataframe *df) {
    const struct sc_batch *b;
    struct sc_result *r;
    struct sc_error *e;
    SC_TRY(sc_session_collect(p->session, df, p->cancel, &r));
    do
        e = sc_result_next(r, &b);
    while (!e && b);
    sc_result_free(r);
    return e;
}

static struct sc_error *save(struct sc_df_planner *p, const struct sc_dataframe *df, const struct sc_save *how) {
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_action_observe(p->session, p->cancel, df));
    if (how->method == SC_SAVE_TO_PATH && sc_provider_has(p->session, how->target.format, SC_PROVIDER_DISCARDS_ROWS))
        return discard_rows(p, df);
    struct sc_error *e = sc_session_save(p->session, df, how, p->cancel);
    sc_plan_cache_invalidate(p->cache);
    return e;
}

static struct sc_error *set_table(struct sc_df_planner *p, const char *name, struct sc_save *how) {
    SC_TRY(sc_plan_identifier(p, name, &how->target.name));
    how->text = sc_str_c(name);
    return NULL;
}

struct sc_error *sc_connect_set_clustering(struct sc_df_planner *p, char *const *columns, size_t n,
                                           struct sc_ast_create *c) {
    struct sc_ast_name *names = SC_NEW_N(p->a, struct sc_ast_name, n);
    SC_TRY_ALLOC(names);
    for (size_t i = 0; i < n; i++)
        SC_TRY(sc_plan_name(p, columns[i], &names[i]));
    c->cluster = names;
    c->n_cluster = (uint32_t)n;
    if (n && c->n_partition)
        return SC_ERR(CLUSTER_AND_PARTITION, {0});
    return n && c->buckets.n_columns ? SC_ERR(CLUSTER_AND_BUCKETS, {0}) : NULL;
}

static struct sc_error *set_options(struct sc_df_planner *p, struct sc_plan_options *options, struct sc_ast_create *c) {
    struct sc_str path = sc_plan_take_option(options, "path");
    if (path.p && c->location.p && !sc_plan_path_overrides_option(p))
        return SC_ERR(PATH_OPTION_AND_SAVE, {0});
    if (!c->location.p)
        c->location = path;
    c->options = options->v;
    c->n_options = (uint32_t)options->n;
    return NULL;
}

/* ---- DataFrameWriter ---- */

static const struct sc_str *strings(struct sc_df_planner *p, char *const *v, size_t n) {
    struct sc_str *all = SC_TREE_NEW(p, struct sc_str, n);
    for (size_t i = 0; all && i < n; i++)
        all[i] = sc_str_c(v[i]);
    return all;
}

static struct sc_error *set_layout(struct sc_df_planner *p, const Connect__WriteOperation *m, struct sc_ast_create *c) {
    struct sc_tree_list partition = {0};
    for (size_t i = 0; i < m->n_partitioning_columns; i++)
        sc_tree_add(p, &partition, sc_tree_named(p, sc_str_c(m->partitioning_columns[i])));
    c->partition = partition.v;
    c->n_partition = (uint32_t)partition.n;
    if (m->n_sort_column_names && !m->bucket_by)
        return SC_ERR(SORT_WITHOUT_BUCKETS, {0});
    if (m->bucket_by && (m->bucket_by->num_buckets <= 0 || !m->bucket_by->n_bucket_column_names))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("bucketBy with %d buckets", m->bucket_by->num_buckets)},
                      {"reason", "it requires a positive number and at least one column"});
    if (m->bucket_by) {
        c->buckets.n = (uint32_t)m->bucket_by->num_buckets;
        c->buckets.n_columns = (uint32_t)m->bucket_by->n_bucket_column_names;
        c->buckets.columns = strings(p, m->bucket_by->bucket_column_names, c->buckets.n_columns);
        c->buckets.n_sort = (uint32_t)m->n_sort_column_names;
        c->buckets.sort = strings(p, m->sort_column_names, c->buckets.n_sort);
    }
    return sc_connect_set_clustering(p, m->clustering_columns, m->n_clustering_columns, c);
}

static struct sc_error *set_mode(const Connect__WriteOperation *m, struct sc_save *how) {
    static const enum sc_save_mode modes[] = {
        [CONNECT__WRITE_OPERATION__SAVE_MODE__SAVE_MODE_UNSPECIFIED] = SC_SAVE_ERROR_IF_EXISTS,
        [CONNECT__WRITE_OPERATION__SAVE_MODE__SAVE_MODE_APPEND] = SC_SAVE_APPEND,
        [CONNECT__WRITE_OPERATION__SAVE_MODE__SAVE_MODE_OVERWRITE] = SC_SAVE_OVERWRITE,
        [CONNECT__WRITE_OPERATION__SAVE_MODE__SAVE_MODE_ERROR_IF_EXISTS] = SC_SAVE_ERROR_IF_EXISTS,
        [CONNECT__WRITE_OPERATION__SAVE_MODE__SAVE_MODE_IGNORE] = SC_SAVE_IGNORE,
    };
    if ((size_t)m->mode >= SC_COUNTOF(modes))
        return SC_ERR(INVALID_PLAN, {"reason", "a write has an unknown save mode"});
    how->mode = modes[m->mode];
    return NULL;
}

static struct sc_error *set_target(struct sc_df_planner *p, const Connect__WriteOperation *m, struct sc_save *how) {
    if (m->save_type_case == CONNECT__WRITE_OPERATION__SAVE_TYPE_PATH)
        how->target.location = sc_str_c(m->path);
    if (m->save_type_case != CONNECT__WRITE_OPERATION__SAVE_TYPE_TABLE)
        return m->bucket_by ? SC_ERR(WRITER_BUCKETS, {"operation", "save"}) : NULL;
    SC_TRY(set_table(p, m->table->table_name, how));
    switch (m->table->save_method) {
    case CONNECT__WRITE_OPERATION__SAVE_TABLE__TABLE_SAVE_METHOD__TABLE_SAVE_METHOD_SAVE_AS_TABLE:
        how->method = SC_SAVE_AS_TABLE;
        return NULL;
    case CONNECT__WRITE_OPERATION__SAVE_TABLE__TABLE_SAVE_METHOD__TABLE_SAVE_METHOD_INSERT_INTO:
        how->method = SC_SAVE_INSERT_INTO;
        if (m->bucket_by)
            return SC_ERR(WRITER_BUCKETS, {"operation", "insertInto"});
        if (m->n_clustering_columns)
            return SC_ERR(WRITER_CLUSTERING, {"operation", "insertInto"});
        return m->n_partitioning_columns ? SC_ERR(WRITER_PARTITIONS, {"tableName", m->table->table_name}) : NULL;
    default:
        return SC_ERR(INVALID_PLAN, {"reason", "a write to a table is neither saveAsTable nor insertInto"});
    }
}

struct sc_error *sc_connect_write(struct sc_df_planner *p, const Connect__WriteOperation *m,
                                  struct sc_dataframe **ret_input) {
    struct sc_save how = {.method = SC_SAVE_TO_PATH, .text = SC_STR("DataFrame.write")};
    struct sc_plan_options options = {0};
    how.evolves_schema = m->with_schema_evolution;
    SC_TRY(sc_plan_format(p, m->source, &how.target.format));
    SC_TRY(set_mode(m, &how));
    SC_TRY(set_target(p, m, &how));
    SC_TRY(set_layout(p, m, &how.target));
    SC_PLAN_OPTIONS(p, &options, m->options, m->n_options);
    how.target.options = options.v;
    how.target.n_options = (uint32_t)options.n;
    if (how.method != SC_SAVE_INSERT_INTO) /* where a path is one more option that cannot act */
        SC_TRY(set_options(p, &options, &how.target));
    SC_TRY(sc_plan_relation(p, m->input, ret_input));
    return save(p, *ret_input, &how);
}

/* ---- DataFrameWriterV2 ---- */

static struct sc_error *set_mode_v2(struct sc_df_planner *p, const Connect__WriteOperationV2 *m, struct sc_save *how) {
    switch (m->mode) {
    case CONNECT__WRITE_OPERATION_V2__MODE__MODE_CREATE:
        return NULL;
    case CONNECT__WRITE_OPERATION_V2__MODE__MODE_REPLACE:
    case CONNECT__WRITE_OPERATION_V2__MODE__MODE_CREATE_OR_REPLACE:
        how->mode = SC_SAVE_OVERWRITE;
        how->target.redefines = true;
        how->target.must_exist = m->mode == CONNECT__WRITE_OPERATION_V2__MODE__MODE_REPLACE;
        return NULL;
    case CONNECT__WRITE_OPERATION_V2__MODE__MODE_APPEND:
    case CONNECT__WRITE_OPERATION_V2__MODE__MODE_OVERWRITE:
    case CONNECT__WRITE_OPERATION_V2__MODE__MODE_OVERWRITE_PARTITIONS:
        how->method = SC_SAVE_WRITE_TO;
        how->mode = m->mode == CONNECT__WRITE_OPERATION_V2__MODE__MODE_APPEND ? SC_SAVE_APPEND : SC_SAVE_OVERWRITE;
        return m->mode == CONNECT__WRITE_OPERATION_V2__MODE__MODE_OVERWRITE
                   ? sc_plan_expr(p, m->overwrite_condition, &how->condition)
                   : NULL;
    default:
        return SC_ERR(INVALID_PLAN, {"reason", "a write has an unknown mode"});
    }
}

/* A column or a transform, which the table checks. */
static struct sc_error *plan_transform(struct sc_df_planner *p, const Connect__Expression *m, sc_tree_expr *ret) {
    sc_tree_expr *args;
    if (m->expr_type_case != CONNECT__EXPRESSION__EXPR_TYPE_UNRESOLVED_FUNCTION)
        return sc_plan_expr(p, m, ret);
    const Connect__Expression__UnresolvedFunction *f = m->unresolved_function;
    static const char *const transforms[] = {"bucket", "years", "months", "days", "hours"};
    size_t at = 0;
    while (at < SC_COUNTOF(transforms) && !sc_str_eqc(sc_str_c(f->function_name), transforms[at]))
        at++;
    if (at == SC_COUNTOF(transforms))
        return SC_ERR(PARTITION_TRANSFORM, {"transform", f->function_name ? f->function_name : ""});
    SC_TRY(sc_plan_exprs(p, f->arguments, f->n_arguments, &args));
    *ret = sc_tree_call(p, transforms[at], args, f->n_arguments);
    return sc_tree_error(p);
}

static struct sc_error *set_transforms(struct sc_df_planner *p, const Connect__WriteOperationV2 *m,
                                       struct sc_ast_create *c) {
    sc_tree_expr *v = SC_NEW_N(p->a, sc_tree_expr, m->n_partitioning_columns);
    SC_TRY_ALLOC(v);
    for (size_t i = 0; i < m->n_partitioning_columns; i++)
        SC_TRY(plan_transform(p, m->partitioning_columns[i], &v[i]));
    c->partition = v;
    c->n_partition = (uint32_t)m->n_partitioning_columns;
    return NULL;
}

static struct sc_error *set_properties(struct sc_df_planner *p, const Connect__WriteOperationV2 *m,
                                       struct sc_ast_create *c) {
    struct sc_plan_options properties = {0};
    SC_PLAN_OPTIONS(p, &properties, m->table_properties, m->n_table_properties);
    struct sc_str provider = sc_plan_take_option(&properties, "provider");
    SC_TRY(sc_tree_error(p));
    bool in_properties = provider.p && !(m->provider && *m->provider);
    SC_TRY(sc_plan_format(p, in_properties ? SC_F(SC_STR_FMT, SC_STR_ARG(provider)) : m->provider, &c->format));
    c->comment = sc_plan_take_option(&properties, "comment");
    c->location = sc_plan_take_option(&properties, "location");
    c->properties = properties.v;
    c->n_properties = (uint32_t)properties.n;
    return sc_check_properties(c->properties, c->n_properties, true);
}

struct sc_error *sc_connect_write_v2(struct sc_df_planner *p, const Connect__WriteOperationV2 *m,
                                     struct sc_dataframe **ret_input) {
    struct sc_save how = {.method = SC_SAVE_AS_TABLE, .mode = SC_SAVE_ERROR_IF_EXISTS};
    struct sc_plan_options options = {0};
    SC_TRY(set_table(p, m->table_name, &how));
    SC_TRY(sc_plan_relation(p, m->input, ret_input));
    SC_TRY(set_mode_v2(p, m, &how));
    how.evolves_schema = m->with_schema_evolution;
    SC_TRY(set_properties(p, m, &how.target));
    SC_TRY(set_transforms(p, m, &how.target));
    SC_TRY(sc_connect_set_clustering(p, m->clustering_columns, m->n_clustering_columns, &how.target));
    SC_PLAN_OPTIONS(p, &options, m->options, m->n_options);
    SC_TRY(set_options(p, &options, &how.target));
    return save(p, *ret_input, &how);
}
