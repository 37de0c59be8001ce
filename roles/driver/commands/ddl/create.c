/* CREATE of schemas, tables and views. */
#include "known_views.h"
#include "roles/common/formats/names.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/storage/path.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/compiler/python.h"
#include "roles/driver/session/access/rights.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/tables/objects.h"

static bool is_built_in_storage(struct sc_str format) {
    return sc_format_find(format) || sc_is_table_format(format) || sc_str_ieqc(format, "hive");
}

/* A table that is like one of a database would be that table. A clone goes on reading its source's files. */
struct sc_error *sc_run_check_create(struct sc_run *x, const struct sc_ast_create *c) {
    const struct sc_table *like = NULL;
    if (x->rights && c->like.n) SC_TRY(sc_run_find(x, &c->like, &like));
    if (c->location.p || c->clone || (c->format.n && !is_built_in_storage(c->format)) || (like && !like->is_view && !is_built_in_storage(like->format)))
        SC_TRY(sc_run_check_server(x, SC_PRIVILEGE_USE_PATHS, "to name a location or a data source, or to clone a table"));
    SC_TRY(sc_run_check_keys(x, SC_KEY_OPTION, c->options, c->n_options));
    return sc_run_check_keys(x, SC_KEY_PROPERTY, c->properties, c->n_properties);
}

static struct sc_error *unless_existing(const struct sc_ast_create *c, struct sc_error *e) {
    if (!e || e->cls != SC_E_TABLE_EXISTS || !c->if_not_exists) return e;
    sc_error_free(e);
    return NULL;
}

/* A user who is to own the table must not get, or replace, one that another has created meanwhile. */
static struct sc_error *create_in_catalog(struct sc_run *x, const struct sc_namespace *ns, const struct sc_ast_create *c) {
    struct sc_ast_create *strict = x->rights && sc_change_claims_name(x) && !c->must_exist ? SC_NEW(x->a, struct sc_ast_create) : NULL;
    if (strict) {
        *strict = *c;
        strict->or_replace = strict->redefines = strict->if_not_exists = false;
    }
    return ns->catalog->ops->create_table(x, ns, strict ? strict : c);
}

static struct sc_error *create_table(struct sc_run *x, const struct sc_ast_create *c) {
    struct sc_namespace ns;
    SC_TRY(sc_run_namespace_for(x, &c->name, &ns));
    const struct sc_str name = c->name.parts[c->name.n - 1];
    struct sc_data_object object = sc_object_in(x, SC_OBJECT_TABLE, &ns, name);
    object.format = c->format.n ? sc_arena_lower(x->a, c->format).p : NULL;
    const struct sc_table *old = NULL;
    if (c->if_not_exists && sc_run_is_recorded(x)) /* catalogs do not tell that they had nothing to do */
        SC_TRY(ns.catalog->ops->find_table(x, &ns, name, &old));
    SC_TRY(sc_change_begin(x, c->or_replace ? SC_OPERATION_REPLACE : SC_OPERATION_CREATE, &object));
    if (old) {
        sc_change_describe_table(x, old);
        sc_change_note_outcome(x, SC_NOT_COMMITTED);
    }
    return sc_change_end(x, create_in_catalog(x, &ns, c));
}

/* ---- views ---- */

static struct sc_error *mismatch(struct sc_run *x, const struct sc_ast_create *c, const struct sc_logical *plan, const struct sc_table *t) {
    const char *named = "", *given = "", *name = sc_table_name(x->a, t);
    for (uint32_t i = 0; named && i < c->n_columns; i++)
        named = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "`", named, i ? ", " : "", SC_STR_ARG(c->columns[i].name));
    for (uint32_t i = 0; given && i < plan->n_out; i++)
        given = sc_arena_printf(x->a, "%s%s`" SC_STR_FMT "`", given, i ? ", " : "", SC_STR_ARG(plan->out[i].name));
    if (!named || !given || !name) return sc_error_no_memory();
    const struct sc_param params[] = {{"viewName", name}, {"viewColumns", named}, {"dataColumns", given}};
    return sc_error_at(sc_error_new(c->n_columns > plan->n_out ? SC_E_VIEW_TOO_FEW_COLUMNS : SC_E_VIEW_TOO_MANY_COLUMNS, params, 3), c->name.at);
}

/* A view that would read itself, perhaps by way of others: its old text, or its name, is among what the analyzer asked for. */
struct sc_error *sc_run_check_cycle(struct sc_run *x, const struct sc_table *old, struct sc_error_place at) {
    struct sc_name_parts whole = {0};
    if (old) SC_TRY(sc_table_name_parts(x->a, old, &whole));
    for (size_t i = 0; old && i < x->facts.n; i++)
        if (x->facts.v[i].kind == SC_FACT_VIEW && (x->facts.v[i].view.text.p == old->view.text.p || sc_name_parts_eq(x->facts.v[i].full_name, whole))) {
            const char *name = sc_table_name(x->a, old);
            return sc_error_at(SC_ERR(RECURSIVE_VIEW, {"viewIdent", name}), at);
        }
    return NULL;
}

static struct sc_error *temp_reference(const char *obj, const char *name, const char *kind, const char *other, struct sc_error_place at) {
    return sc_error_at(SC_ERR(TEMP_OBJ_REFERENCE, {"obj", obj}, {"objName", name}, {"tempObj", kind}, {"tempObjName", other}), at);
}

struct sc_error *sc_run_check_lasting(struct sc_run *x, const char *obj, const char *name, struct sc_error_place at) {
    if (x->variable) return temp_reference(obj, name, "VARIABLE", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(x->variable->name)), at);
    for (size_t i = 0; i < x->facts.n; i++) {
        const struct sc_fact_request *q = &x->facts.v[i].what;
        const struct sc_table *t = NULL;
        if (q->lasting) continue; /* in a view that is there already */
        if (x->facts.v[i].kind == SC_FACT_ROUTINE && !x->facts.v[i].routine->schema.n)
            return temp_reference(obj, name, "FUNCTION", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(x->facts.v[i].routine->name)), at);
        bool is_of_session = q->is_routine && (q->n_parts == 1 || sc_names_session(q->parts + 3 - q->n_parts, q->n_parts));
        if (is_of_session && sc_python_registered_either(x->env.python, q->parts[2]))
            return temp_reference(obj, name, "FUNCTION", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(q->parts[2])), at);
        if (!q->is_path && !q->is_routine && !q->is_python_call && !q->graph && !x->facts.v[i].full_name.n)
            SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, q->parts + 3 - q->n_parts, q->n_parts, &t));
        if (t && t->temporary) return temp_reference(obj, name, "VIEW", sc_table_name(x->a, t), at);
    }
    return NULL;
}

struct sc_error *sc_run_put_view(struct sc_run *x, const struct sc_table *t, enum sc_if_exists if_exists) {
    struct sc_namespace ns;
    if (t->temporary) return sc_run_store(x, t, if_exists == SC_IF_EXISTS_CHANGE, if_exists == SC_IF_EXISTS_SKIP);
    SC_TRY(sc_run_require_catalog(x, t, SC_CATALOG_VIEWS, "changes to views"));
    SC_TRY(sc_run_namespace_of(x, t, &ns));
    return ns.catalog->ops->put_view(x, &ns, t, if_exists);
}

static struct sc_error *put_view(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const bool is_of_session = c->temporary && !c->global;
    const struct sc_table *old = NULL;
    struct sc_namespace ns;
    if (c->temporary) t->schema = c->global ? SC_STR(SC_GLOBAL_TEMP) : SC_STR("");
    if (c->if_not_exists && !c->temporary && sc_run_is_recorded(x)) {
        SC_TRY(sc_run_namespace_of(x, t, &ns));
        SC_TRY(ns.catalog->ops->find_table(x, &ns, t->name, &old));
    }
    SC_TRY(sc_change_begin_table(x, c->or_replace ? SC_OPERATION_REPLACE : SC_OPERATION_CREATE, t));
    if (old) sc_change_note_outcome(x, SC_NOT_COMMITTED);
    if (is_of_session) return sc_change_end(x, sc_table_set_put(&x->s->temporary, t, c->or_replace, c->if_not_exists));
    if (x->rights && sc_change_claims_name(x)) return sc_change_end(x, sc_run_put_view(x, t, SC_IF_EXISTS_FAIL));
    return sc_change_end(x, sc_run_put_view(x, t, c->or_replace ? SC_IF_EXISTS_CHANGE : c->if_not_exists ? SC_IF_EXISTS_SKIP : SC_IF_EXISTS_FAIL));
}

/* CREATE TEMPORARY VIEW … USING: files under a name. */
static struct sc_error *create_view_of_files(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    const struct sc_relation *rel;
    SC_TRY(sc_run_split_options(x, c, t));
    SC_TRY(sc_run_typed_columns(x, c, t));
    if (!sc_format_is_files(x, t->format)) {
        SC_TRY(sc_run_define_provided(x, c, t));
        return put_view(x, c, t);
    }
    SC_TRY(sc_catalog_check_format(&x->s->conf, t->format));
    SC_TRY(sc_run_check_types(x, t));
    if (!t->path.n && !t->n_columns) return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(sc_format_title(t->format)))}, {"path", "(the option path is missing)"});
    if (t->n_columns && t->path.n && !t->n_partition)
        SC_TRY(sc_run_discover_partitioning(x, t));
    SC_TRY(sc_provider_open(x, t, &rel));
    return put_view(x, c, t);
}

/* How it follows its tables. A metric view has the columns that it was created with. */
static struct sc_error *view_mode(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t) {
    /* A column list fixes the names, so only the types can evolve. */
    t->view.mode = c->view_mode == SC_VIEW_EVOLUTION && c->n_columns ? SC_VIEW_TYPE_EVOLUTION : c->view_mode;
    if (c->is_metric) return NULL;
    if (sc_conf_bool(&x->s->conf, SC_K_VIEW_BINDING)) {
        if (!t->view.mode) t->view.mode = sc_conf_bool(&x->s->conf, SC_K_VIEW_COMPENSATION) ? SC_VIEW_COMPENSATION : SC_VIEW_BINDING;
        return NULL;
    }
    return !t->view.mode ? NULL : SC_ERR(FEATURE_NOT_ENABLED, {"featureName", "VIEW ... WITH SCHEMA ..."}, {"configKey", "spark.sql.legacy.viewSchemaBindingMode"}, {"configValue", "true"});
}

/* For a catalog whose views are no more than a query and its columns. */
static struct sc_error *name_plain_view(struct sc_run *x, const struct sc_ast_create *c, const struct sc_namespace *ns, struct sc_table *t) {
    const struct sc_table *named;
    SC_TRY(sc_namespace_table(x, ns, c->name.parts[c->name.n - 1], &named));
    *t = sc_table_borrow(named);
    t->format = SC_STR("");
    t->comment = c->comment;
    t->properties = (struct sc_option *)(uintptr_t)c->properties; /* not written */
    t->n_properties = c->n_properties;
    if (!sc_namespace_has(ns, SC_CATALOG_VIEWS))
        return sc_error_at(SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("views in the catalog " SC_STR_FMT "; make the view TEMPORARY, or create it in " SC_CATALOG_NAME, SC_STR_ARG(t->catalog))}), c->name.at);
    if (!c->is_metric && !c->collation && !c->view_mode) return NULL;
    return sc_run_require_catalog(x, t, SC_CATALOG_VIEW_MODES, "WITH SCHEMA, WITH METRICS and DEFAULT COLLATION");
}

static struct sc_error *create_view(struct sc_run *x, const struct sc_ast_create *c) {
    const struct sc_ast_query *q = c->query;
    struct sc_view_analysis analysis;
    const struct sc_table *old = NULL;
    struct sc_table t;
    struct sc_namespace ns = {0};
    if (!c->temporary) SC_TRY(sc_run_namespace_for(x, &c->name, &ns));
    const bool is_plain = !c->temporary && !sc_namespace_has(&ns, SC_CATALOG_VIEW_MODES);
    SC_TRY(is_plain ? name_plain_view(x, c, &ns, &t) : sc_run_name_table(x, c, &t));
    if (!q && !c->is_metric) return create_view_of_files(x, c, &t);
    if (c->temporary || is_plain) t.collation = c->collation;
    else SC_TRY(sc_run_default_collation(x, c, &t));
    x->env.collation = t.collation;
    t.view.text = c->query_text;
    if (c->is_metric) SC_TRY(sc_run_metric_view(x, c, &t, &q));
    SC_TRY(sc_run_analyze_view(x, q, &analysis));
    const struct sc_logical *plan = analysis.plan;
    if (!c->temporary) SC_TRY(sc_run_check_lasting(x, "VIEW", sc_table_name(x->a, &t), c->name.at));
    if (!c->temporary && sc_reads_stream(plan)) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a view of a stream that is not temporary"});
    if (c->n_columns && c->n_columns != plan->n_out) return mismatch(x, c, plan, &t);
    SC_TRY(sc_run_view_columns(x, c->n_columns ? c->columns : NULL, plan, c->name.at, &t));
    t.is_view = true;
    SC_TRY(view_mode(x, c, &t));
    t.view.schema = sc_env_path(&x->env);
    SC_TRY(sc_run_settings(x, &t.view.settings));
    struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), SC_STR(SC_GLOBAL_TEMP), t.name};
    bool local = c->temporary && !c->global;
    if (!c->temporary && sc_namespace_has(&ns, SC_CATALOG_FLAT)) SC_TRY(sc_run_check_name(t.name, c->name.at));
    if (!c->temporary && sc_namespace_has(&ns, SC_CATALOG_LOCKS)) SC_TRY(sc_txn_lock(&x->txn));
    if (c->or_replace && !c->temporary) SC_TRY(ns.catalog->ops->find_table(x, &ns, t.name, &old));
    if (c->or_replace && c->temporary) SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, local ? parts + 2 : parts, local ? 1 : 3, &old));
    if (old && !old->is_view && !c->temporary) return sc_error_at(SC_ERR(NOT_A_VIEW, {"operation", "CREATE OR REPLACE VIEW"}, {"tableName", sc_table_name(x->a, old)}), c->name.at);
    if (old && old->temporary == c->temporary) SC_TRY(sc_run_check_cycle(x, old, c->name.at));
    if (!c->is_metric && !is_plain) SC_TRY(sc_run_remember_view(x, &t, &analysis));
    return put_view(x, c, &t);
}

/* A schema has one name, behind the catalog's. */
struct sc_error *sc_run_schema_name(struct sc_run *x, const struct sc_ast_name *n, enum sc_error_class cls, struct sc_str *ret) {
    *ret = n->parts[n->n - 1];
    if (n->n == 1 || (n->n == 2 && sc_str_ieqc(n->parts[0], SC_CATALOG_NAME))) return NULL;
    const char *name = SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(x->text, n->at.start, n->at.stop)));
    const struct sc_param params[] = {{"sessionCatalog", SC_CATALOG_NAME}, {"identifier", name}, {"catalog", name}};
    return sc_error_at(sc_error_new(cls, params, SC_COUNTOF(params)), n->at);
}

static struct sc_error *create_namespace(struct sc_run *x, const struct sc_ast_create *c) {
    struct sc_schema_info info = {{0}, c->comment, c->location, c->n_properties, (struct sc_option *)(uintptr_t)c->properties, c->collation};
    struct sc_namespace ns;
    struct sc_str name;
    SC_TRY(sc_run_namespace(x, &c->name, &ns));
    if (sc_namespace_has(&ns, SC_CATALOG_FLAT)) SC_TRY(sc_run_schema_name(x, &c->name, SC_E_ONE_PART_SCHEMA, &name));
    if (c->location.p && !c->location.n) return SC_ERR(EMPTY_LOCATION, {"location", ""});
    SC_TRY(sc_storage_locate(x->a, x->reader.storage, &info.location));
    const struct sc_data_object object = sc_object_in(x, SC_OBJECT_SCHEMA, &ns, SC_STR(""));
    SC_TRY(sc_change_begin(x, SC_OPERATION_CREATE, &object));
    sc_change_locate(x, info.location);
    struct sc_error *e = sc_change_end(x, ns.catalog->ops->create_namespace(x, &ns, &info));
    if (!e || e->cls != SC_E_SCHEMA_EXISTS || !c->if_not_exists) return e;
    sc_error_free(e);
    return NULL;
}

struct sc_error *sc_run_create(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_create *c = &s->create;
    if (s->kind == SC_S_CREATE_SCHEMA) return sc_error_at(create_namespace(x, c), c->name.at);
    struct sc_error *e = s->kind == SC_S_CREATE_TABLE ? create_table(x, c) : create_view(x, c);
    return x->rights ? unless_existing(c, e) : e;
}
