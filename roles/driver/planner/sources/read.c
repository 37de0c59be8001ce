/* DataFrameReader and DataStreamReader: tables, files and streaming sources. */
#include "base/names/name.h"
#include "roles/common/conf/flag.h"
#include "roles/common/formats/names.h"
#include "roles/common/plan/sources/jdbc.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/streaming/query.h"
#include "sources.h"

void sc_plan_set_option(struct sc_df_planner *p, struct sc_plan_options *to, const char *key, struct sc_str value) {
    const struct sc_option o = {sc_tree_copy(p, key ? sc_str_c(key) : SC_STR("")),
                                sc_tree_copy(p, value.p ? value : SC_STR(""))};
    sc_plan_take_option(to, key ? key : "");
    if (!sc_vec_push(p->a, to, o))
        sc_tree_fail(p, sc_error_no_memory());
}

struct sc_str sc_plan_take_option(struct sc_plan_options *from, const char *key) {
    for (size_t i = 0; i < from->n; i++) {
        struct sc_option o = from->v[i];
        if (!sc_str_ieqc(o.key, key))
            continue;
        memmove(&from->v[i], &from->v[i + 1], (--from->n - i) * sizeof o);
        return o.value;
    }
    return (struct sc_str){0};
}

struct sc_error *sc_plan_format(struct sc_df_planner *p, const char *source, struct sc_str *ret) {
    struct sc_str name = sc_tree_copy(p, source ? sc_str_c(source) : SC_STR(""));
    SC_TRY(sc_tree_error(p));
    *ret = sc_format_short_name(name);
    return NULL;
}

struct sc_error *sc_plan_identifier(struct sc_df_planner *p, const char *text, struct sc_ast_name *ret) {
    struct sc_str copy = sc_tree_copy(p, text ? sc_str_c(text) : SC_STR(""));
    SC_TRY(sc_tree_error(p));
    SC_TRY(sc_parse_name(p->a, sc_session_conf(p->session), copy, ret));
    return ret->n ? NULL : SC_ERR(INVALID_PLAN, {"reason", "a table, schema or function has no name"});
}

static struct sc_error *read_table(struct sc_df_planner *p, const char *text, const struct sc_option *options,
                                   size_t n_options, bool is_stream, const struct sc_ast_rel **ret) {
    struct sc_ast_rel table = {.kind = SC_R_TABLE,
                               .table = {.options = options, .n_options = (uint32_t)n_options, .is_stream = is_stream}};
    SC_TRY(sc_plan_identifier(p, text, &table.table.name));
    table.table.name.at = (struct sc_error_place){0};
    *ret = sc_tree_rel(p, table);
    if (*ret && is_stream)
        *ret = sc_tree_rel(p, (struct sc_ast_rel){.kind = SC_R_STREAMING, .streaming = {*ret, .is_source = true}});
    return sc_tree_error(p);
}

bool sc_plan_path_overrides_option(const struct sc_df_planner *p) {
    return sc_conf_flag(sc_session_conf(p->session), "spark.sql.legacy.pathOptionBehavior.enabled", false);
}

static struct sc_error *describe_files(struct sc_df_planner *p, const Connect__Read__DataSource *m,
                                       struct sc_file_source *ret) {
    const char *usual = sc_conf_shown(sc_session_conf(p->session), SC_STR("spark.sql.sources.default"));
    struct sc_plan_options options = {0};
    SC_TRY(sc_plan_format(p, m->format && *m->format ? m->format : usual, &ret->format));
    if (m->n_predicates && !sc_provider_has(p->session, ret->format, SC_PROVIDER_PREDICATES))
        return SC_ERR(INVALID_PLAN, {"reason", "files are read without JDBC predicates"});
    if (m->schema && *m->schema)
        SC_TRY(sc_plan_type_text(p, sc_str_c(m->schema), &ret->schema));
    if (ret->schema && ret->schema->id != SC_T_STRUCT)
        return SC_ERR(INVALID_PLAN, {"reason", "the schema of a data source is not a struct"});
    SC_PLAN_OPTIONS(p, &options, m->options, m->n_options);
    for (size_t i = 0; i < m->n_predicates; i++) {
        const struct sc_option predicate = {sc_tree_copy(p, sc_str_c(SC_F(SC_JDBC_PREDICATE "%zu", i))),
                                            sc_tree_copy(p, sc_str_c(m->predicates[i]))};
        SC_TRY_ALLOC(sc_vec_push(p->a, &options, predicate));
    }
    struct sc_str option = sc_plan_take_option(&options, "path");
    if (!sc_provider_has(p->session, ret->format, SC_PROVIDER_PATHS_OPTION) && sc_plan_take_option(&options, "paths").p)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "the option paths; pass a list to load()"});
    if (option.p && m->n_paths && !sc_plan_path_overrides_option(p))
        return SC_ERR(PATH_OPTION_AND_LOAD, {0});
    const bool reads_option = option.p && m->n_paths != 1; /* as in Spark, only a single path replaces it */
    ret->n_paths = (uint32_t)m->n_paths + reads_option;
    struct sc_str *paths = SC_TREE_NEW(p, struct sc_str, ret->n_paths);
    for (uint32_t i = 0; paths && i < ret->n_paths; i++)
        paths[i] = reads_option && !i ? option : sc_tree_copy(p, sc_str_c(m->paths[i - reads_option]));
    ret->paths = paths;
    ret->options = options.v;
    ret->n_options = (uint32_t)options.n;
    return sc_tree_error(p);
}

static struct sc_error *open_files(struct sc_df_planner *p, const Connect__Read *m, struct sc_dataframe *df,
                                   const struct sc_type **ret_schema) {
    struct sc_file_source source = {0};
    SC_TRY(describe_files(p, m->data_source, &source));
    *ret_schema = source.schema;
    return sc_session_read_files(p->session, df, &source, p->cancel);
}

static struct sc_error *source_name(struct sc_df_planner *p, const char *text, struct sc_str *ret) {
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
    if (text && (!*text || text[strspn(text, allowed)]))
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("The source name '%.100s'", text)},
                      {"reason", "it must consist of ASCII letters, digits and underscores"});
    *ret = sc_tree_copy(p, sc_str_c(text ? text : ""));
    return NULL;
}

static struct sc_error *open_stream(struct sc_df_planner *p, const Connect__Read *m, struct sc_dataframe *df) {
    struct sc_file_source source = {0};
    SC_TRY(describe_files(p, m->data_source, &source));
    if (source.n_paths > 1)
        return SC_ERR(INVALID_PLAN, {"reason", "a streaming source has more than one path"});
    struct sc_stream_read from = {source.format, .path = source.n_paths ? source.paths[0] : SC_STR(""),
                                  .schema = source.schema, .options = source.options, .n_options = source.n_options};
    SC_TRY(source_name(p, m->data_source->source_name, &from.name));
    SC_TRY(sc_tree_error(p));
    return sc_session_read_stream(p->session, df, &from, p->cancel);
}

/* Partition columns come last, except that Spark reads a streaming query's output in the order of a given schema. */
static struct sc_error *order_columns(struct sc_df_planner *p, const struct sc_type *given,
                                      const struct sc_plan_input *in, const struct sc_ast_rel **ret) {
    struct sc_tree_list columns = {0};
    bool is_moved = false;
    bool is_output = false;
    if (!given || given->n_fields > in->schema->n)
        return NULL;
    for (uint32_t i = 0; i < given->n_fields; i++)
        is_moved |= !sc_name_lower_eq(given->fields[i].name, in->schema->fields[i].name);
    if (is_moved)
        SC_TRY(sc_session_reads_stream_output(p->session, in->df, p->cancel, &is_output));
    if (!is_output)
        return NULL;
    bool *is_taken = SC_NEW_N(&p->scratch, bool, in->schema->n);
    SC_TRY_ALLOC(is_taken);
    for (uint32_t i = 0; i <= given->n_fields; i++) { /* the last round takes those that the schema lacks */
        for (uint32_t k = 0; k < in->schema->n; k++) {
            if (is_taken[k] || (i < given->n_fields && !sc_str_eq(given->fields[i].name, in->schema->fields[k].name)))
                continue;
            is_taken[k] = true;
            sc_tree_add(p, &columns, sc_tree_column(p, in, k));
        }
    }
    *ret = sc_tree_project(p, in->rel, columns.v, columns.n);
    return NULL;
}

static struct sc_error *read_leaf(struct sc_df_planner *p, const Connect__Read *m, const struct sc_ast_rel **ret) {
    struct sc_arena *outer = p->a;
    struct sc_dataframe *df;
    struct sc_plan_input in;
    const struct sc_type *given = NULL;
    SC_TRY(sc_dataframe_new(&df));
    SC_TRY(sc_plan_hold(p, df));
    p->a = &df->shared.mem;
    struct sc_error *e = m->is_streaming ? open_stream(p, m, df) : open_files(p, m, df, &given);
    p->a = outer;
    SC_TRY(e);
    SC_TRY(sc_plan_use(p, df, &in));
    *ret = in.rel;
    return order_columns(p, given, &in, ret);
}

/* *ret is NULL unless the path of load() is the name of a table. */
static struct sc_error *read_path_as_name(struct sc_df_planner *p, const Connect__Read__DataSource *m, bool is_stream,
                                          const struct sc_ast_rel **ret) {
    struct sc_file_source source = {0};
    const char *usual = sc_conf_shown(sc_session_conf(p->session), SC_STR("spark.sql.sources.default"));
    *ret = NULL;
    if (!sc_table_format_has(sc_str_c(m->format && *m->format ? m->format : usual), SC_TABLE_SELECTORS))
        return NULL;
    SC_TRY(describe_files(p, m, &source));
    if (source.n_paths != 1 || !sc_path_is_table_name(source.format, source.paths[0]))
        return NULL;
    if (source.schema && source.schema->n_fields)
        return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot read the table"}, {"reason", "it has its own schema"});
    return read_table(p, source.paths[0].p, source.options, source.n_options, is_stream, ret);
}

struct sc_error *sc_plan_read(struct sc_df_planner *p, const Connect__Read *m, const struct sc_ast_rel **ret) {
    if (m->read_type_case == CONNECT__READ__READ_TYPE_NAMED_TABLE) {
        struct sc_plan_options options = {0};
        SC_PLAN_OPTIONS(p, &options, m->named_table->options, m->named_table->n_options);
        return read_table(p, m->named_table->unparsed_identifier, options.v, options.n, m->is_streaming, ret);
    }
    if (m->read_type_case == CONNECT__READ__READ_TYPE_DATA_SOURCE) {
        SC_TRY(read_path_as_name(p, m->data_source, m->is_streaming, ret));
        if (*ret)
            return NULL;
    }
    if (m->read_type_case != CONNECT__READ__READ_TYPE__NOT_SET)
        return read_leaf(p, m, ret);
    return SC_ERR(INVALID_PLAN, {"reason", "a read has neither a table nor a data source"});
}

struct sc_error *sc_plan_read_path(struct sc_df_planner *p, struct sc_str format, struct sc_str path,
                                   struct sc_plan_input *ret) {
    struct sc_dataframe *df;
    SC_TRY(sc_dataframe_new(&df));
    SC_TRY(sc_plan_hold(p, df));
    struct sc_str *copy = SC_NEW(&df->shared.mem, struct sc_str);
    SC_TRY_ALLOC(copy);
    SC_TRY_ALLOC((*copy = sc_arena_str(&df->shared.mem, path)).p);
    SC_TRY(sc_session_read_files(p->session, df, &(struct sc_file_source){format, .n_paths = 1, .paths = copy},
                                 p->cancel));
    return sc_plan_use(p, df, ret);
}
