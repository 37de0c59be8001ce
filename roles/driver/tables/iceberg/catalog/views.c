/* Between the engine's views and their metadata, as Iceberg's connector for Spark has it. */
#include "views.h"

#include "base/uuid.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/metastore/objects.h"
#include "roles/driver/tables/define/define.h"

#define QUERY_COLUMNS "spark.query-column-names"
#define ENGINE "sparkc " SC_VERSION
#define RETRIES_MAX 20
#define TIMEOUT_MS 60000
#define PAUSE_MAX_MS 200

static bool is_hidden(struct sc_str key) {
    return sc_str_eqc(key, "comment") || sc_str_eqc(key, "owner") || sc_str_eqc(key, "engine_version") ||
           sc_str_eqc(key, "create_engine_version") || sc_str_eqc(key, QUERY_COLUMNS);
}

/* What is shown among the properties, but comes from elsewhere; .p NULL for other keys. */
static struct sc_str derived(const struct sc_iceberg_metadata *m, struct sc_str key) {
    return sc_str_eqc(key, "location")         ? m->location
           : sc_str_eqc(key, "provider")       ? SC_STR(SC_ICEBERG_FORMAT)
           : sc_str_eqc(key, "format-version") ? SC_STR("1")
                                               : (struct sc_str){0};
}

/* Leaves v->json empty if there is no such view. */
static struct sc_error *load(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *view,
                             struct sc_iceberg_version *v, struct sc_iceberg_metadata *ret) {
    const char *name = sc_table_name(x->a, view);
    SC_TRY_ALLOC(name);
    *ret = (struct sc_iceberg_metadata){name, name};
    SC_TRY(sc_iceberg_catalog_storage(x, ns->catalog, v));
    struct sc_error *e = sc_iceberg_kind_of(ns)->load(x, ns, view, v);
    if (!e || e->cls != SC_E_ICEBERG_TABLE_NOT_FOUND)
        return e ? e : sc_iceberg_view_parse(v->a, v->path.p, name, v->json, ret);
    sc_error_free(e);
    v->json = SC_STR("");
    return NULL;
}

/* ---- reading ---- */

static struct sc_error *read_namespace(struct sc_arena *a, const struct sc_json_tree *version, struct sc_table *t) {
    const struct sc_str catalog = sc_json_get_text(version, "default-catalog");
    SC_VEC(struct sc_str) parts = {0};
    SC_TRY_ALLOC(sc_vec_push(a, &parts, catalog.n ? catalog : t->catalog));
    SC_JSON_EACH(part, version, "default-namespace")
        SC_TRY_ALLOC(sc_vec_push(a, &parts, part->text));
    if (sc_str_ieqc(parts.v[0], SC_CATALOG_NAME))
        t->view.schema = parts.n == 2 && parts.v[1].n ? parts.v[1] : SC_STR("default");
    else
        t->view.schema = sc_name_mark(a, (struct sc_name_parts){parts.v, (uint32_t)parts.n});
    return t->view.schema.p ? NULL : sc_error_no_memory();
}

static struct sc_error *read_properties(struct sc_run *x, const struct sc_iceberg_metadata *m, struct sc_table *t) {
    const struct sc_str keys[] = {SC_STR("format-version"), SC_STR("location"), SC_STR("provider")};
    SC_VEC(struct sc_option) all = {0};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        SC_TRY_ALLOC(sc_vec_push(x->a, &all, ((struct sc_option){keys[i], derived(m, keys[i])})));
    SC_JSON_EACH(p, m->document, "properties")
        if (p->text.p && !is_hidden(p->key) && !derived(m, p->key).p)
            SC_TRY_ALLOC(sc_vec_push(x->a, &all, ((struct sc_option){p->key, p->text})));
    t->comment = sc_json_get_text(m->properties, "comment");
    t->n_properties = (uint32_t)all.n;
    return sc_run_sorted(x, all.v, t->n_properties, &t->properties);
}

/* As in Spark, the query's columns are taken by position. */
static struct sc_error *read_view(struct sc_run *x, const struct sc_iceberg_metadata *m, struct sc_table *t) {
    const struct sc_json_tree *version = sc_iceberg_view_version(m), *query = sc_iceberg_view_query(version);
    const struct sc_schema *columns = &m->schema->columns;
    if (!query)
        return SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", m->name}, {"feature", "a view without SQL"});
    if (m->schema->unsupported)
        return SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", m->name},
                      {"feature", SC_F("the type %s", m->schema->unsupported->type_name.p)});
    const struct sc_str dialect = sc_json_get_text(query, "dialect");
    if (!sc_str_ieqc(dialect, SC_ICEBERG_VIEW_DIALECT))
        sc_warn(x->reader.warner,
                "The view %s has no query for Spark. That for " SC_STR_FMT
                " is read as Spark's SQL, in which it may mean something else.",
                m->name, SC_STR_ARG(dialect));
    t->view.text = sc_json_get_text(query, "sql");
    t->view.mode = SC_VIEW_BINDING;
    SC_TRY_ALLOC(t->columns = SC_NEW_N(x->a, struct sc_table_column, columns->n));
    for (const struct sc_field *f = columns->fields; t->n_columns < columns->n; f++)
        t->columns[t->n_columns++] = (struct sc_table_column){f->name, f->type, f->nullable, f->comment};
    SC_TRY(read_namespace(x->a, version, t));
    return read_properties(x, m, t);
}

struct sc_error *sc_iceberg_find_view(struct sc_run *x, const struct sc_namespace *ns, struct sc_str name,
                                      const struct sc_table **ret) {
    struct sc_table *t = SC_NEW(x->a, struct sc_table);
    struct sc_iceberg_version v = {.a = x->a};
    struct sc_iceberg_metadata m;
    SC_TRY_ALLOC(t);
    SC_TRY(sc_namespace_table(x, ns, name, ret));
    *t = sc_table_borrow(*ret);
    t->is_view = true;
    t->format = SC_STR("");
    SC_TRY(load(x, ns, t, &v, &m));
    t->path = v.path;
    *ret = v.json.n ? t : NULL;
    return v.json.n ? read_view(x, &m, t) : NULL;
}

/* ---- writing ---- */

struct put {
    struct sc_run *x;
    const struct sc_namespace *ns;
    const struct sc_table *view;
    enum sc_if_exists if_exists;
};

static struct sc_error *cannot(const struct sc_iceberg_metadata *m, const char *operation) {
    return SC_ERR(TABLE_OPERATION, {"tableName", m->name}, {"operation", operation});
}

static struct sc_error *begin_document(const struct put *p, struct sc_iceberg_view_change *c) {
    const struct sc_iceberg_catalog_kind *kind = sc_iceberg_kind_of(p->ns);
    const struct sc_option *wanted = sc_option_find(p->view->properties, p->view->n_properties, "location");
    struct sc_str location = wanted ? wanted->value : SC_STR("");
    if (kind->pointers) { /* a server chooses it itself */
        SC_TRY(kind->stage(p->x, p->ns, p->view, location, SC_STR(""), &c->base));
        SC_TRY_ALLOC((location = sc_metastore_location(c->base.a, c->base.path)).p);
    }
    SC_TRY(sc_iceberg_view_new(c->base.a, location, &c->after));
    struct sc_json_tree *properties = sc_json_editable(c->after.properties);
    if (p->x->env.user.n)
        SC_TRY(sc_json_put_text(c->base.a, properties, "owner", p->x->env.user));
    return sc_json_put_text(c->base.a, properties, "create_engine_version", SC_STR(ENGINE));
}

/* ALTER gives all properties, and REPLACE adds to them. */
static struct sc_error *write_properties(struct sc_arena *a, const struct sc_table *view, bool is_new,
                                         struct sc_iceberg_metadata *m) {
    struct sc_json_tree *properties = sc_json_editable(m->properties);
    for (struct sc_json_tree **link = &properties->first; view->path.n && *link;) {
        if (is_hidden((*link)->key) && !sc_str_eqc((*link)->key, "comment"))
            link = &(*link)->next;
        else
            *link = (*link)->next;
    }
    for (uint32_t i = 0; i < view->n_properties; i++) {
        const struct sc_option *o = &view->properties[i];
        const struct sc_str fixed = derived(m, o->key);
        if (!fixed.p)
            SC_TRY(sc_json_set(a, properties, o->key, JK_STRING, o->value));
        else if (!sc_str_eq(fixed, o->value) && !(is_new && sc_str_eqc(o->key, "location")))
            return cannot(m, SC_F("changing the reserved property " SC_STR_FMT, SC_STR_ARG(o->key)));
    }
    return view->comment.p ? sc_json_put_text(a, properties, "comment", view->comment) : NULL;
}

static struct sc_error *write_query(const struct put *p, struct sc_arena *a, struct sc_iceberg_metadata *m) {
    const struct sc_table *view = p->view;
    const struct sc_str of_session[] = {SC_STR(SC_CATALOG_NAME), view->view.schema};
    struct sc_name_parts current = {of_session, SC_COUNTOF(of_session)};
    struct sc_iceberg_view_definition d = {view->view.text, .now_ms = p->x->env.now_us / 1000};
    struct sc_json_tree *properties = sc_json_editable(m->properties);
    struct sc_buf b = {0};
    struct sc_str names;
    if (view->view.schema.n && memchr(view->view.schema.p, SC_PATH_PART[0], view->view.schema.n))
        return cannot(m, "the schemas of SET PATH; reset it, and qualify the names");
    if (sc_is_marked(view->view.schema))
        SC_TRY(sc_name_unmark(a, view->view.schema, &current));
    d.catalog = sc_str_eq(current.v[0], view->catalog) ? SC_STR("") : current.v[0];
    d.namespace = (struct sc_name_parts){current.v + 1, current.n - 1};
    SC_TRY_ALLOC(d.columns.fields = SC_NEW_N(a, struct sc_field, view->n_columns));
    for (const struct sc_table_column *c = view->columns; d.columns.n < view->n_columns; c++) {
        sc_put_fmt(&b, "%s" SC_STR_FMT, d.columns.n ? "," : "", SC_STR_ARG(c->source));
        d.columns.fields[d.columns.n++] =
            (struct sc_field){.name = c->name, .type = c->type, .nullable = c->nullable, .comment = c->comment};
    }
    SC_TRY(sc_buf_finish(&b, a, &names));
    SC_TRY(sc_json_put_text(a, properties, QUERY_COLUMNS, names));
    SC_TRY(sc_json_put_text(a, properties, "engine_version", SC_STR(ENGINE)));
    return sc_iceberg_view_add_version(a, m, &d);
}

static struct sc_error *name_is_taken(const struct put *p, struct sc_commit_attempt *attempt, const char *name) {
    attempt->is_void = p->if_exists == SC_IF_EXISTS_SKIP;
    return attempt->is_void ? NULL : SC_ERR(TABLE_EXISTS, {"relationName", name});
}

static struct sc_error *try_to_put(void *arg, struct sc_commit_attempt *attempt) {
    const struct put *p = arg;
    struct sc_iceberg_view_change c = {p->view, {.a = attempt->a}};
    const struct sc_table *other = NULL;
    SC_TRY(load(p->x, p->ns, p->view, &c.base, &c.before));
    const bool is_new = !c.base.json.n;
    if (p->view->path.n && (is_new || !sc_str_eq(p->view->path, c.base.path)))
        return SC_ERR(WRITE_CONFLICT, {"table", c.before.name}, {"reason", "the view was changed"});
    if (is_new)
        SC_TRY(p->ns->catalog->ops->find_table(p->x, p->ns, p->view->name, &other));
    if (other && other->is_view) /* it is newer than the load */
        return NULL;
    if (other || (!is_new && p->if_exists != SC_IF_EXISTS_CHANGE))
        return name_is_taken(p, attempt, c.before.name);
    c.after = c.before;
    SC_TRY(is_new ? begin_document(p, &c)
                  : sc_iceberg_view_parse(attempt->a, c.before.path, c.before.name, c.base.json, &c.after));
    SC_TRY(write_properties(attempt->a, p->view, is_new, &c.after));
    if (!p->view->path.n || p->view->view.settings.n) /* which only an analysis of the query gives it */
        SC_TRY(write_query(p, attempt->a, &c.after));
    struct sc_error *e = sc_iceberg_kind_of(p->ns)->swap_view(p->x, p->ns, &c);
    attempt->outcome = c.outcome;
    return e;
}

static struct sc_error *give_up(void *arg, int64_t n_attempts) {
    const struct put *p = arg;
    return SC_ERR(WRITE_CONFLICT, {"table", sc_table_name(p->x->a, p->view)},
                  {"reason", SC_F("%" PRId64 " attempts found its name taken, or the view changed", n_attempts)});
}

struct sc_error *sc_iceberg_put_view(struct sc_run *x, const struct sc_namespace *ns, const struct sc_table *view,
                                     enum sc_if_exists if_exists) {
    struct put p = {x, ns, view, if_exists};
    char id[SC_UUID_CHARS];
    SC_TRY(sc_uuid_new(id));
    const struct sc_commit_loop loop = {
        try_to_put,      give_up,      &p,        RETRIES_MAX, TIMEOUT_MS, PAUSE_MAX_MS, sc_hash_bytes(id, strlen(id)),
        x->s->env.clock, x->r->cancel, x->a->bank};
    struct sc_error *e = sc_commit_retry(&loop, &x->txn.outcome);
    return sc_commit_report(x->txn.outcome, x->reader.warner, e);
}

struct sc_error *sc_iceberg_remove_view_file(struct sc_run *x, const struct sc_namespace *ns,
                                             const struct sc_table *t) {
    const struct sc_option *collects = sc_option_find(t->properties, t->n_properties, "gc.enabled");
    struct sc_iceberg_version v = {0};
    if (!t->is_view || (collects && !sc_str_ieqc(collects->value, "true")))
        return NULL;
    struct sc_error *e = sc_iceberg_catalog_storage(x, ns->catalog, &v);
    if (!e && sc_iceberg_may_delete(&v, t->path))
        e = v.storage->remove(v.storage->self, t->path);
    return sc_commit_report(SC_COMMITTED, x->reader.warner, e);
}
