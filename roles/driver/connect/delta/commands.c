#include "private.h"

#define COMMAND(name) CONNECT__DELTA_COMMAND__KIND_##name
#define MODE(name) CONNECT__DELTA_COMMAND__CREATE__MODE__##name

/* Our Python hook sends a column with metadata as the only field of a struct without a name. */
static struct sc_error *plan_column(struct sc_df_planner *p, const Connect__DeltaCommand__Column *m,
                                    struct sc_ast_column *ret) {
    struct sc_field f = {sc_str_c(m->name), .comment = sc_str_c(m->comment)};
    SC_TRY(sc_plan_type(p, m->data_type, &f.type));
    if (!f.name.n && f.type->id == SC_T_STRUCT && f.type->n_fields == 1)
        f = f.type->fields[0];
    if (!f.name.n)
        return sc_plan_invalid("a column of a new table has no name");
    *ret = (struct sc_ast_column){
        f.name, f.type, !m->nullable, f.comment, .metadata = f.metadata, .generated = sc_str_c(m->generated_always_as)};
    if (!m->identity_info)
        return NULL;
    if (!m->identity_info->step || ret->generated.p)
        return sc_plan_invalid("an identity column has the step 0, or an expression too");
    struct sc_ast_identity *identity = SC_NEW(p->a, struct sc_ast_identity);
    SC_TRY_ALLOC(ret->identity = identity);
    *identity = (struct sc_ast_identity){m->identity_info->start, m->identity_info->step,
                                         !m->identity_info->allow_explicit_insert};
    return NULL;
}

static struct sc_error *create(struct sc_df_planner *p, const Connect__DeltaCommand__Create *m) {
    const bool replaces = m->mode == MODE(REPLACE) || m->mode == MODE(CREATE_OR_REPLACE);
    struct sc_ast_column *columns = SC_NEW_N(p->a, struct sc_ast_column, m->n_columns);
    struct sc_plan_options properties = {0};
    struct sc_tree_list partition = {0};
    SC_TRY_ALLOC(columns);
    if (m->mode < MODE(CREATE) || m->mode > MODE(CREATE_OR_REPLACE))
        return sc_plan_invalid("the builder of a Delta table has no mode");
    if (!m->table_name && !m->location)
        return SC_ERR(DELTA_BUILDER_NO_NAME);
    for (size_t i = 0; i < m->n_columns; i++)
        SC_TRY(plan_column(p, m->columns[i], &columns[i]));
    for (size_t i = 0; i < m->n_partitioning_columns; i++)
        sc_tree_add(p, &partition, sc_tree_named(p, sc_str_c(m->partitioning_columns[i])));
    SC_PLAN_OPTIONS(p, &properties, m->properties, m->n_properties);
    struct sc_ast_create c = {.or_replace = replaces,
                              .redefines = replaces,
                              .must_exist = m->mode == MODE(REPLACE),
                              .if_not_exists = m->mode == MODE(CREATE_IF_NOT_EXISTS),
                              .n_columns = (uint32_t)m->n_columns,
                              .columns = columns,
                              .format = SC_DELTA_FORMAT,
                              .n_properties = (uint32_t)properties.n,
                              .properties = properties.v,
                              .location = sc_str_c(m->table_name ? m->location : NULL),
                              .comment = sc_str_c(m->comment),
                              .n_partition = (uint32_t)partition.n,
                              .partition = partition.v};
    SC_TRY(m->table_name ? sc_connect_delta_identifier(p, m->table_name, &c.name)
                         : sc_connect_delta_path(p, m->location, &c.name));
    SC_TRY(sc_connect_set_clustering(p, m->clustering_columns, m->n_clustering_columns, &c));
    return sc_connect_run(p, (struct sc_ast_statement){SC_S_CREATE_TABLE, .create = c}, NULL);
}

static struct sc_error *clone_table(struct sc_df_planner *p, const Connect__DeltaCommand__Clone *m) {
    struct sc_ast_rel from = {SC_R_TABLE, .depth = 2,
                              .table = {.version = m->has_version ? sc_tree_long(p, m->version) : NULL,
                                        .timestamp = m->timestamp ? sc_tree_string(p, sc_str_c(m->timestamp)) : NULL}};
    struct sc_plan_options properties = {0};
    if (!m->is_shallow)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "deep clones; pass isShallow=True, or write a copy"});
    SC_PLAN_OPTIONS(p, &properties, m->properties, m->n_properties);
    struct sc_ast_create c = {.or_replace = m->replace,
                              .redefines = m->replace,
                              .format = SC_DELTA_FORMAT,
                              .n_properties = (uint32_t)properties.n,
                              .properties = properties.v,
                              .clone = &from};
    SC_TRY(sc_connect_delta_table(p, m->table, &from.table.name));
    SC_TRY(sc_connect_delta_identifier(p, m->target, &c.name));
    return sc_connect_run(p, (struct sc_ast_statement){SC_S_CREATE_TABLE, .create = c}, NULL);
}

static struct sc_error *maintain(struct sc_df_planner *p, const Connect__DeltaTable *table,
                                 struct sc_ast_maintenance what) {
    SC_TRY(sc_connect_delta_table(p, table, &what.name));
    return sc_connect_run(p, (struct sc_ast_statement){SC_S_MAINTAIN, .maintenance = what}, NULL);
}

static struct sc_error *set_properties(struct sc_df_planner *p, const Connect__DeltaTable *table,
                                       struct sc_plan_options properties) {
    struct sc_ast_statement s = {SC_S_ALTER, .alter = {SC_O_TABLE, SC_ALTER_SET_PROPERTIES,
                                                       .n_options = (uint32_t)properties.n, .options = properties.v}};
    SC_TRY(sc_connect_delta_table(p, table, &s.alter.name));
    return sc_connect_run(p, s, NULL);
}

static struct sc_error *drop_feature(struct sc_df_planner *p, const Connect__DeltaCommand__Feature *m) {
    struct sc_ast_statement s = {SC_S_ALTER,
                                 .alter = {SC_O_TABLE, SC_ALTER_DROP_FEATURE, .truncates_history = m->truncate_history,
                                           .text = sc_tree_copy(p, sc_str_c(m->feature_name))}};
    SC_TRY(sc_connect_delta_table(p, m->table, &s.alter.name));
    return sc_connect_run(p, s, NULL);
}

struct sc_error *sc_connect_delta_command(struct sc_df_planner *p, const Connect__Any *extension,
                                          struct sc_plan_rows **ret, struct sc_dataframe **ret_observed) {
    struct sc_plan_options properties = {0};
    const Connect__DeltaCommand *m;
    (void)ret, (void)ret_observed;
    SC_TRY(sc_connect_delta_unpack(p, extension, &connect__delta_command__descriptor, (void *)&m));
    switch (m->kind_case) {
    case COMMAND(CREATE_DELTA_TABLE):
        return create(p, m->create_delta_table);
    case COMMAND(CLONE_TABLE):
        return clone_table(p, m->clone_table);
    case COMMAND(VACUUM_TABLE):
        return maintain(p, m->vacuum_table->table,
                        (struct sc_ast_maintenance){SC_MAINTAIN_VACUUM,
                                                    .has_retention = m->vacuum_table->has_retention_hours,
                                                    .retention_hours = m->vacuum_table->retention_hours});
    case COMMAND(GENERATE):
        return maintain(
            p, m->generate->table,
            (struct sc_ast_maintenance){SC_MAINTAIN_GENERATE, .mode = sc_tree_copy(p, sc_str_c(m->generate->mode))});
    case COMMAND(UPGRADE_TABLE_PROTOCOL):
        sc_plan_set_option(p, &properties, "delta.minReaderVersion",
                           sc_str_c(SC_F("%d", m->upgrade_table_protocol->reader_version)));
        sc_plan_set_option(p, &properties, "delta.minWriterVersion",
                           sc_str_c(SC_F("%d", m->upgrade_table_protocol->writer_version)));
        return set_properties(p, m->upgrade_table_protocol->table, properties);
    case COMMAND(ADD_FEATURE_SUPPORT):
        sc_plan_set_option(
            p, &properties,
            SC_F("delta.feature." SC_STR_FMT, SC_STR_ARG(sc_str_c(m->add_feature_support->feature_name))),
            SC_STR("supported"));
        return set_properties(p, m->add_feature_support->table, properties);
    case COMMAND(DROP_FEATURE_SUPPORT):
        return drop_feature(p, m->drop_feature_support);
    default:
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a method that is newer than delta-spark 4.4"});
    }
}
