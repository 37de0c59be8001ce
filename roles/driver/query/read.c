/* DataFrameReader.load: a DataFrame over what a provider has now. */
#include "base/json.h"
#include "query.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/cache/file_index.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/uses.h"

struct sc_error *sc_session_check_options(const struct sc_session *s, const char *format, const struct sc_option *v,
                                          uint32_t n) {
    sc_options_check_names(s->env.warner, sc_str_c(format), v, n);
    return sc_use_check(&(struct sc_use){SC_USE_READS, &s->conf, {{v, n}}}, sc_str_c(format));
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

static struct sc_error *load(struct sc_run *x, const struct sc_file_source *from, const struct sc_relation **ret) {
    const struct sc_provider *provider = sc_provider_of(x->s, from->format, SC_USE_TABLE);
    struct sc_table t = {.format = from->format, .n_options = from->n_options};
    const struct sc_type *schema = from->schema;
    t.options = (struct sc_option *)(uintptr_t)from->options; /* not written */
    SC_TRY(sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "to name a path or a data source"));
    SC_TRY(sc_read_check_use(x, &t, schema));
    if (provider->load) {
        SC_TRY(provider->load(x, from, ret));
        return schema && schema->n_fields ? add_metadata(x->a, schema, ret) : NULL;
    }
    SC_TRY(add_paths_option(x->a, from, &t));
    if (!schema || !schema->n_fields)
        return provider->open(x, &t, ret);
    SC_TRY(sc_unchecked_type(x->a, &x->s->conf, &schema, (struct sc_error_place){0}));
    SC_TRY_ALLOC(t.columns = SC_NEW_N(x->a, struct sc_table_column, schema->n_fields));
    for (; t.n_columns < schema->n_fields; t.n_columns++) {
        const struct sc_field *f = &schema->fields[t.n_columns];
        t.columns[t.n_columns] = (struct sc_table_column){f->name, f->type, f->nullable, f->comment};
    }
    SC_TRY(provider->open(x, &t, ret));
    return add_metadata(x->a, schema, ret);
}

struct sc_error *sc_session_read_files(struct sc_session *s, struct sc_dataframe *df, const struct sc_file_source *from,
                                       const struct sc_cancel *cancel) {
    struct sc_result statement = {.hold = df->hold, .cancel = cancel};
    struct sc_ast_rel *rel = SC_NEW(&df->shared.mem, struct sc_ast_rel);
    struct sc_run x;
    SC_TRY_ALLOC(rel);
    *rel = (struct sc_ast_rel){.kind = SC_R_RELATION, .names_path = true, .depth = 1};
    SC_TRY(sc_run_begin(s, &statement, &df->shared.mem, SC_STR(""), &x));
    struct sc_error *e = load(&x, from, &rel->relation);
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
    if (!(*relation)->backing.deferred && !(*relation)->backing.index)
        return NULL;
    SC_TRY(sc_run_begin(s, &statement, a, SC_STR(""), &x));
    struct sc_error *e =
        (*relation)->backing.index ? sc_file_index_relation(&x, (*relation)->backing.index, relation) : NULL;
    if (!e && (*relation)->backing.deferred)
        e = (*relation)->backing.provider->list_deferred(&x, &statement.hold, *relation, &listed);
    *hold = statement.hold;
    *relation = !e && listed ? listed : *relation;
    return e;
}

struct sc_error *sc_session_current_plan(struct sc_session *s, struct sc_arena *a, struct sc_hold *hold,
                                         const struct sc_cancel *cancel, const struct sc_dataframe *df, bool optimized,
                                         const struct sc_logical **ret) {
    struct sc_result statement = {.hold = *hold, .cancel = cancel};
    const struct sc_ast_query *query = sc_dataframe_query(a, df);
    struct sc_run x;
    SC_TRY_ALLOC(query);
    SC_TRY(sc_run_begin(s, &statement, a, SC_STR(""), &x));
    struct sc_error *e = sc_run_analyze(&x, query, ret);
    if (!e && optimized)
        e = sc_optimize(a, *ret, &x.env, ret);
    sc_run_end(&x, e);
    *hold = statement.hold;
    return e;
}
