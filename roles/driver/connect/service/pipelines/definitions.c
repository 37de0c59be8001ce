/* DefineOutput and DefineFlow. */
#include "pipelines.h"
#include "roles/driver/compiler/parser/clauses.h"
#include "roles/driver/connect/commands/commands.h"
#include "roles/driver/planner/sources/sources.h"

#define OUTPUT(name) CONNECT__OUTPUT_TYPE__##name
#define CASE(name) CONNECT__PIPELINE_COMMAND__DEFINE_##name

static struct sc_pipeline_origin origin_of(const Connect__SourceCodeLocation *m) {
    return m ? (struct sc_pipeline_origin){m->file_name, (uint32_t)m->line_number} : (struct sc_pipeline_origin){0};
}

static struct sc_error *read_name(struct sc_df_planner *p, const char *text, struct sc_ast_name *ret) {
    SC_TRY(sc_plan_identifier(p, text, ret));
    ret->at = (struct sc_error_place){0};
    return NULL;
}

static struct sc_error *resolve_name(struct sc_request *r, const struct sc_pipeline *pipeline,
                                     const struct sc_ast_name *name, bool is_local, struct sc_name_parts *ret) {
    *ret = (struct sc_name_parts){name->parts, name->n};
    return is_local ? NULL
                    : sc_pipeline_qualify(r->session->sql, r->cancel, pipeline->context.schema, name, &r->mem, ret);
}

/* ---- outputs ---- */

static struct sc_error *read_columns(struct sc_df_planner *p,
                                     const Connect__PipelineCommand__DefineOutput__TableDetails *m,
                                     struct sc_ast_create *c) {
    const struct sc_type *row;
    if (!m->schema_case)
        return NULL;
    SC_TRY(m->schema_case == CASE(OUTPUT__TABLE_DETAILS__SCHEMA_SCHEMA_DATA_TYPE)
               ? sc_plan_type(p, m->schema_data_type, &row)
               : sc_plan_type_text(p, sc_str_c(m->schema_string), &row));
    if (row->id != SC_T_STRUCT)
        return sc_request_invalid("the schema of a table is not a struct");
    struct sc_ast_column *columns = SC_NEW_N(p->a, struct sc_ast_column, row->n_fields);
    SC_TRY_ALLOC(c->columns = columns);
    for (; c->n_columns < row->n_fields; c->n_columns++) {
        const struct sc_field *f = &row->fields[c->n_columns];
        columns[c->n_columns] =
            (struct sc_ast_column){f->name, f->type, !f->nullable, f->comment, .metadata = f->metadata};
    }
    return NULL;
}

static struct sc_error *read_table(struct sc_df_planner *p,
                                   const Connect__PipelineCommand__DefineOutput__TableDetails *m,
                                   struct sc_ast_create *c) {
    struct sc_plan_options properties = {0};
    struct sc_tree_list partition = {0};
    SC_PLAN_OPTIONS(p, &properties, m->table_properties, m->n_table_properties);
    const struct sc_str provider = sc_plan_take_option(&properties, "provider");
    const struct sc_str comment = sc_plan_take_option(&properties, "comment");
    SC_TRY(sc_plan_format(p, m->format ? m->format : provider.p, &c->format));
    c->comment = c->comment.p ? c->comment : comment;
    c->properties = properties.v;
    c->n_properties = (uint32_t)properties.n;
    SC_TRY(sc_check_properties(c->properties, c->n_properties, true));
    for (size_t i = 0; i < m->n_partition_cols; i++)
        sc_tree_add(p, &partition, sc_tree_named(p, sc_str_c(m->partition_cols[i])));
    c->partition = partition.v;
    c->n_partition = (uint32_t)partition.n;
    SC_TRY(sc_connect_set_clustering(p, m->clustering_columns, m->n_clustering_columns, c));
    return read_columns(p, m, c);
}

static struct sc_error *read_sink(struct sc_df_planner *p, const Connect__PipelineCommand__DefineOutput__SinkDetails *m,
                                  struct sc_ast_create *c) {
    struct sc_plan_options options = {0};
    if (!m || !m->format || !*m->format)
        return sc_request_invalid("a sink has no format");
    SC_PLAN_OPTIONS(p, &options, m->options, m->n_options);
    c->options = options.v;
    c->n_options = (uint32_t)options.n;
    return sc_plan_format(p, m->format, &c->format);
}

struct sc_error *sc_pipelines_define_output(struct sc_request *r, struct sc_pipeline *pipeline,
                                            const Connect__PipelineCommand__DefineOutput *m,
                                            struct sc_name_parts *ret) {
    static const enum sc_pipeline_output_kind kinds[] = {[OUTPUT(MATERIALIZED_VIEW)] = SC_PIPELINE_MATERIALIZED_VIEW,
                                                         [OUTPUT(TABLE)] = SC_PIPELINE_STREAMING_TABLE,
                                                         [OUTPUT(TEMPORARY_VIEW)] = SC_PIPELINE_TEMPORARY_VIEW,
                                                         [OUTPUT(SINK)] = SC_PIPELINE_SINK};
    struct sc_df_planner *p = &r->planner;
    if (!m->output_type || (size_t)m->output_type >= SC_COUNTOF(kinds))
        return sc_request_invalid("an output of a pipeline has an unknown type");
    struct sc_pipeline_output o = {kinds[m->output_type], .context = pipeline->context,
                                   origin_of(m->source_code_location)};
    const bool is_local = o.kind == SC_PIPELINE_SINK || o.kind == SC_PIPELINE_TEMPORARY_VIEW;
    SC_TRY(read_name(p, m->output_name, &o.create.name));
    if (m->comment && *m->comment)
        o.create.comment = sc_str_c(m->comment);
    if (o.kind == SC_PIPELINE_SINK)
        SC_TRY(read_sink(p, m->details_case == CASE(OUTPUT__DETAILS_SINK_DETAILS) ? m->sink_details : NULL, &o.create));
    if (!is_local && m->details_case == CASE(OUTPUT__DETAILS_TABLE_DETAILS))
        SC_TRY(read_table(p, m->table_details, &o.create));
    SC_TRY(sc_tree_error(p));
    SC_TRY(resolve_name(r, pipeline, &o.create.name, is_local, ret));
    return sc_pipeline_add_output(pipeline, o);
}

/* ---- flows ---- */

static struct sc_error *read_selection(struct sc_df_planner *p, const char *what, Connect__Expression *const *named,
                                       size_t n_named, Connect__Expression *const *others, size_t n_others,
                                       struct sc_ast_selection *ret) {
    const size_t n = n_named + n_others;
    struct sc_str *names = SC_NEW_N(p->a, struct sc_str, n);
    sc_tree_expr *columns;
    SC_TRY_ALLOC(names);
    if (n_named && n_others)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid Auto CDC flow"},
                      {"reason", SC_F("it lists both %s and the exceptions from them; keep one list", what)});
    SC_TRY(sc_plan_exprs(p, n_named ? named : others, n, &columns));
    for (size_t i = 0; i < n; i++) {
        if (columns[i]->kind != SC_A_COLUMN || columns[i]->name.n != 1)
            return SC_ERR(CDC_COLUMN_NAME, {"expression", what});
        names[i] = columns[i]->name.parts[0];
    }
    *ret = (struct sc_ast_selection){(uint32_t)n, names, n_others > 0};
    return NULL;
}

static struct sc_error *read_source(struct sc_df_planner *p, const char *name, const struct sc_ast_query **ret) {
    struct sc_ast_rel table = {.kind = SC_R_TABLE, .table.is_stream = true};
    SC_TRY(read_name(p, name, &table.table.name));
    const struct sc_ast_rel *query = sc_tree_query(p, (struct sc_ast_query){.body = sc_tree_rel(p, table)});
    SC_TRY(sc_tree_error(p));
    *ret = query->query;
    return NULL;
}

static struct sc_error *read_cdc(struct sc_df_planner *p,
                                 const Connect__PipelineCommand__DefineFlow__AutoCdcFlowDetails *m,
                                 struct sc_pipeline_flow *f) {
    struct sc_ast_cdc *cdc = SC_NEW(p->a, struct sc_ast_cdc);
    SC_TRY_ALLOC(f->cdc = cdc);
    if (m->apply_as_truncates || m->n_ignore_null_updates_column_list || m->n_ignore_null_updates_except_column_list ||
        (unsigned)m->stored_as_scd_type > CASE(FLOW__SCDTYPE__SCD_TYPE_2))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "Auto CDC with truncations, ignored nulls or other SCD types"});
    cdc->keeps_history = m->stored_as_scd_type == CASE(FLOW__SCDTYPE__SCD_TYPE_2);
    SC_TRY(read_source(p, m->source, &f->query));
    SC_TRY(read_selection(p, "the keys", m->keys, m->n_keys, NULL, 0, &cdc->keys));
    SC_TRY(read_selection(p, "the stored columns", m->column_list, m->n_column_list, m->except_column_list,
                          m->n_except_column_list, &cdc->stored));
    SC_TRY(read_selection(p, "the tracked columns", m->track_history_column_list, m->n_track_history_column_list,
                          m->track_history_except_column_list, m->n_track_history_except_column_list, &cdc->tracked));
    if (m->sequence_by)
        SC_TRY(sc_plan_expr(p, m->sequence_by, &cdc->sequence));
    return m->apply_as_deletes ? sc_plan_expr(p, m->apply_as_deletes, &cdc->deletes) : NULL;
}

static bool writes_to_local(const struct sc_pipeline *pipeline, const struct sc_ast_name *target) {
    for (size_t i = pipeline->outputs.n; target->n == 1 && i--;) {
        const struct sc_pipeline_output *o = &pipeline->outputs.v[i];
        if (o->create.name.n == 1 && sc_str_eq(o->create.name.parts[0], target->parts[0]))
            return o->kind == SC_PIPELINE_SINK || o->kind == SC_PIPELINE_TEMPORARY_VIEW;
    }
    return false;
}

struct sc_error *sc_pipelines_define_flow(struct sc_request *r, struct sc_pipeline *pipeline,
                                          const Connect__PipelineCommand__DefineFlow *m, struct sc_name_parts *ret) {
    struct sc_df_planner *p = &r->planner;
    struct sc_pipeline_flow f = {.context = pipeline->context, origin_of(m->source_code_location)};
    if (m->once)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "flows that run only once, which Spark 4.3 lacks too"});
    SC_TRY(read_name(p, m->flow_name, &f.name));
    SC_TRY(read_name(p, m->target_dataset_name, &f.target));
    for (size_t i = 0; i < m->n_sql_conf; i++)
        SC_TRY(sc_pipeline_set(pipeline, &f.context, sc_str_c(m->sql_conf[i]->key), sc_str_c(m->sql_conf[i]->value)));
    if (m->details_case == CASE(FLOW__DETAILS_AUTO_CDC_FLOW_DETAILS))
        SC_TRY(read_cdc(p, m->auto_cdc_flow_details, &f));
    else if (m->details_case != CASE(FLOW__DETAILS_RELATION_FLOW_DETAILS) ||
             !(f.relation = m->relation_flow_details->relation))
        return sc_request_invalid("a flow has no query");
    for (uint32_t i = 0; i < p->hold.n; i++) /* the DataFrames of subqueries */
        SC_TRY(sc_hold_add(&pipeline->hold, sc_shared_ref(p->hold.v[i])));
    SC_TRY(resolve_name(r, pipeline, &f.name, writes_to_local(pipeline, &f.target), ret));
    return sc_pipeline_add_flow(pipeline, f);
}
