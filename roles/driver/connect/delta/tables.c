#include "private.h"
#include "roles/common/plan/table_formats.h"
#include "roles/driver/catalog/path_options.h"
#include "roles/driver/planner/unpack.h"
#include "roles/driver/session/statement.h"

struct sc_error *sc_connect_delta_unpack(struct sc_df_planner *p, const Connect__Any *extension,
                                         const ProtobufCMessageDescriptor *type, void *ret_message) {
    return sc_wire_unpack(&p->scratch, type, (struct sc_str){(const char *)extension->value.data, extension->value.len},
                          ret_message);
}

struct sc_error *sc_connect_delta_path(struct sc_df_planner *p, const char *path, struct sc_ast_name *ret) {
    if (!path || !*path)
        return SC_ERR(PATH_MISSING, {0});
    struct sc_str *parts = SC_TREE_NEW(p, struct sc_str, 2), copy = sc_tree_copy(p, sc_str_c(path));
    SC_TRY(sc_tree_error(p));
    *ret = (struct sc_ast_name){2, .parts = parts};
    return sc_table_path_name(p->a, copy, parts);
}

struct sc_error *sc_connect_delta_identifier(struct sc_df_planner *p, const char *text, struct sc_ast_name *ret) {
    const bool is_path = text && !strchr(text, '`') && (*text == '/' || strstr(text, ":/"));
    SC_TRY((is_path ? sc_connect_delta_path : sc_plan_identifier)(p, text, ret));
    ret->at = (struct sc_error_place){0};
    return NULL;
}

struct probe {
    struct sc_ast_name name;
    const Connect__DeltaTable__Path *path; /* NULL: the table has a name */
    bool is_delta;
};

/* An update or a merge comes without the hadoopConf of its table, so the session keeps that. */
static struct sc_error *keep_options(struct sc_run *x, const struct probe *probe) {
    const size_t n = probe->path->n_hadoop_conf;
    struct sc_option *options = SC_NEW_N(x->a, struct sc_option, n);
    SC_TRY_ALLOC(options);
    for (size_t i = 0; i < n; i++) {
        const struct sc_str key = sc_str_c(probe->path->hadoop_conf[i]->key);
        if (!sc_str_starts(key, SC_STR("fs.")) && !sc_str_starts(key, SC_STR("dfs.")))
            return SC_ERR(DELTA_FOR_PATH_OPTION, {"unsupportedOptions", SC_F(SC_STR_FMT, SC_STR_ARG(key))});
        options[i] = (struct sc_option){key, sc_str_c(probe->path->hadoop_conf[i]->value)};
    }
    return sc_path_options_put(x->a, &x->s->path_options, probe->name.parts[1], options, (uint32_t)n);
}

static struct sc_error *look_up(struct sc_run *x, void *arg) {
    struct probe *probe = arg;
    const struct sc_table *t;
    struct sc_table described;
    if (probe->path && probe->path->n_hadoop_conf)
        SC_TRY(keep_options(x, probe));
    struct sc_error *e = sc_run_find(x, &probe->name, &t);
    if (!e && sc_table_format_of(x->s, t->format) == &sc_provider_delta)
        probe->is_delta = !(e = sc_provider_delta.describe(x, t, &described));
    if (!e || (e->cls != SC_E_TABLE_NOT_FOUND && e->cls != SC_E_TABLE_FORGOTTEN && e->cls != SC_E_TABLE_IN_DERBY &&
               e->cls != SC_E_DELTA_TABLE_NOT_FOUND))
        return sc_ignore_not_found(e);
    sc_error_free(e);
    return NULL;
}

static struct sc_error *probe_table(struct sc_df_planner *p, const Connect__DeltaTable *m, struct probe *ret) {
    ret->path = m->path;
    SC_TRY(m->path ? sc_connect_delta_path(p, m->path->path, &ret->name)
                   : sc_connect_delta_identifier(p, m->table_or_view_name, &ret->name));
    return sc_session_statement(p->session, p->cancel, SC_STR(""), look_up, ret);
}

struct sc_error *sc_connect_delta_table(struct sc_df_planner *p, const Connect__DeltaTable *m,
                                        struct sc_ast_name *ret) {
    struct probe probe = {0};
    if (!m)
        return sc_plan_invalid("a method of DeltaTable has no table");
    SC_TRY(probe_table(p, m, &probe));
    *ret = probe.name;
    return probe.is_delta ? NULL
                          : SC_ERR(DELTA_MISSING_TABLE, {"path", m->path ? m->path->path : m->table_or_view_name});
}

static struct sc_error *describe(struct sc_df_planner *p, const Connect__DeltaRelation__Read *m, bool is_history,
                                 const struct sc_ast_rel **ret) {
    struct sc_ast_statement s = {
        SC_S_DESCRIBE,
        .describe = {SC_O_TABLE, .aspect = is_history ? SC_DESCRIBE_HISTORY : SC_DESCRIBE_DETAIL, .limit = UINT64_MAX}};
    struct sc_plan_rows *rows;
    SC_TRY(sc_connect_delta_table(p, m->table, &s.describe.subject));
    SC_TRY(sc_connect_run(p, s, &rows));
    *ret = sc_tree_rows(p, rows);
    return NULL;
}

struct sc_error *sc_connect_delta_plan(struct sc_df_planner *p, const Connect__Any *extension,
                                       const struct sc_ast_rel **ret) {
    const Connect__DeltaRelation *m;
    struct probe probe = {0};
    SC_TRY(sc_connect_delta_unpack(p, extension, &connect__delta_relation__descriptor, (void *)&m));
    switch (m->kind_case) {
    case SC_DELTA_RELATION(SCAN):
        SC_TRY(sc_connect_delta_table(p, m->scan->table, &probe.name));
        *ret = sc_tree_rel(p, (struct sc_ast_rel){SC_R_TABLE, .table = {probe.name}});
        return NULL;
    case SC_DELTA_RELATION(DESCRIBE_HISTORY):
        return describe(p, m->describe_history, true, ret);
    case SC_DELTA_RELATION(DESCRIBE_DETAIL):
        return describe(p, m->describe_detail, false, ret);
    case SC_DELTA_RELATION(IS_DELTA_TABLE):
        SC_TRY(probe_table(p, &(Connect__DeltaTable){.path = m->is_delta_table}, &probe));
        *ret =
            sc_tree_project(p, NULL, SC_TREE_ARGS(sc_tree_alias(p, sc_tree_bool(p, probe.is_delta), SC_STR("value"))));
        return NULL;
    case SC_DELTA_RELATION(_NOT_SET):
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a method that is newer than delta-spark 4.4"});
    default:
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", "analyzing or transforming a change of a Delta table; collect it as it is"});
    }
}
