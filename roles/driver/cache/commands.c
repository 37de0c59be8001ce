/* What users ask of the cache, and what other commands do to it. Which plans are uncached follows Spark, whose rules
 * differ from command to command: docs/tuning.md has the table. */
#include "file_index.h"
#include "private.h"
#include "roles/driver/compiler/analyzer/analyzer.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/dispatcher.h"
#include "roles/driver/session/statement.h"

/* With its hidden columns, as the plans that are built on it contain it. */
static struct sc_cached_plan plan_of(const struct sc_resolved *r) {
    return (struct sc_cached_plan){r->source.plan, r->time_zone, r->views, r->n_views, r->root_view};
}

static struct sc_error *fingerprint(struct sc_cached_plan plan, struct sc_fingerprint *ret) {
    return sc_fingerprint_in(plan.time_zone, plan.root, NULL, NULL, ret);
}

static struct sc_error *remove_plan(struct sc_session *s, struct sc_cached_plan plan, enum sc_cache_scope scope) {
    struct sc_cache *c = s->env.runner->cache;
    struct sc_fingerprint f;
    if (sc_cache_is_empty(c))
        return NULL;
    SC_TRY(fingerprint(plan, &f));
    sc_cache_remove(c, f.plan, scope);
    return NULL;
}

static struct sc_error *level_of(struct sc_session *s, struct sc_cached_plan plan, struct sc_storage_level *ret) {
    struct sc_cache *c = s->env.runner->cache;
    struct sc_fingerprint f;
    *ret = (struct sc_storage_level){.replication = 1};
    if (sc_cache_is_empty(c))
        return NULL;
    SC_TRY(fingerprint(plan, &f));
    struct sc_cache_entry *entry = sc_cache_find(c, f.plan);
    if (entry)
        *ret = entry->level;
    sc_shared_unref(entry);
    return NULL;
}

/* ---- DataFrames ---- */

struct sc_error *sc_session_persist(struct sc_session *s, const struct sc_dataframe *df,
                                    struct sc_storage_level level) {
    return sc_cache_add(s, plan_of(df->resolved), SC_STR(""), level);
}

struct sc_error *sc_session_unpersist(struct sc_session *s, const struct sc_dataframe *df) {
    return remove_plan(s, plan_of(df->resolved), SC_CACHE_PLAN_ONLY);
}

struct sc_error *sc_session_storage_level(struct sc_session *s, const struct sc_dataframe *df,
                                          struct sc_storage_level *ret) {
    return level_of(s, plan_of(df->resolved), ret);
}

/* ---- tables and views ---- */

static bool is_sql_view(const struct sc_table *t) {
    return t->is_view && !t->dataframe.resolved;
}

static enum sc_cache_scope scope_of(const struct sc_table *t) {
    return t->temporary && !is_sql_view(t) ? SC_CACHE_PLAN_ONLY : SC_CACHE_WITH_DEPENDENTS;
}

static struct sc_error *table_plan(struct sc_run *x, const struct sc_table *t, struct sc_cached_plan *ret) {
    *ret = t->dataframe.resolved ? plan_of(t->dataframe.resolved) : sc_plan_of_statement(x, NULL);
    return t->dataframe.resolved ? NULL : sc_run_analyze_whole(x, t, &ret->root);
}

/* After table_plan. Adds the views that its analysis has looked up. */
static struct sc_error *name_views(struct sc_run *x, const struct sc_table *t, struct sc_cached_plan *plan) {
    SC_VEC(struct sc_str) views = {0};
    plan->root_view = t->name;
    if (t->dataframe.resolved)
        return NULL;
    for (size_t i = 0; i < x->facts.n; i++) {
        const struct sc_fact *f = &x->facts.v[i];
        if (f->kind == SC_FACT_VIEW || f->of_session)
            SC_TRY_ALLOC(sc_vec_push(x->a, &views, f->what.parts[2]));
        for (uint32_t k = 0; f->resolved && k < f->resolved->n_views; k++)
            SC_TRY_ALLOC(sc_vec_push(x->a, &views, f->resolved->views[k]));
    }
    plan->views = views.v;
    plan->n_views = views.n;
    return NULL;
}

static struct sc_error *cache_table(struct sc_run *x, const struct sc_ast_name *name, struct sc_storage_level level,
                                    bool is_lazy) {
    const struct sc_table *t;
    struct sc_cached_plan plan;
    SC_TRY(sc_run_find(x, name, &t));
    SC_TRY(table_plan(x, t, &plan));
    SC_TRY(name_views(x, t, &plan));
    const char *text = sc_table_name(x->a, t);
    SC_TRY_ALLOC(text);
    SC_TRY(sc_cache_add(x->s, plan, sc_str_c(text), level));
    if (is_lazy)
        return NULL;
    if (t->dataframe.resolved) /* with the files that its tables have now */
        SC_TRY(sc_run_analyze_whole(x, t, &plan.root));
    return sc_datasets_bind(x, plan.root, SC_READ_FILL, &plan.root);
}

/* CACHE TABLE t AS SELECT … makes a view of the session, in which now() and the seeds of rand() stay what they are. */
static struct sc_error *create_view(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_name *name = &s->cache.name;
    if (name->n > 1)
        return sc_error_at(
            SC_ERR(CACHE_AS_QUALIFIED, {"quoted", SC_F(SC_STR_FMT, SC_STR_ARG(sc_ast_text(s, name->at)))}), name->at);
    struct sc_ast_statement *view = SC_NEW(x->a, struct sc_ast_statement);
    SC_TRY_ALLOC(view);
    view->kind = SC_S_CREATE_VIEW;
    view->text = s->text;
    view->at = s->at;
    view->create = (struct sc_ast_create){
        .name = *name,
        .temporary = true,
        .query = s->cache.query,
        .query_text = s->cache.query_text,
    };
    x->caches = true;
    SC_TRY(x->s->dispatcher->run(x, view));
    x->facts.n = 0; /* its name may have meant a table until now */
    return NULL;
}

struct sc_error *sc_run_cache(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_str level_name = {0};
    struct sc_storage_level level;
    for (uint32_t i = 0; i < s->cache.n_options; i++) {
        const struct sc_option *o = &s->cache.options[i];
        if (sc_str_ieqc(o->key, "storageLevel"))
            level_name = o->value;
        else
            sc_warn(x->s->env.warner, "CACHE TABLE ignores the option " SC_STR_FMT ": it has only storageLevel.",
                    SC_STR_ARG(o->key));
    }
    SC_TRY(sc_storage_level_parse(&x->s->conf, level_name, &level));
    if (s->cache.query)
        SC_TRY(create_view(x, s));
    return cache_table(x, &s->cache.name, level, s->cache.lazy);
}

struct sc_error *sc_run_uncache(struct sc_run *x, const struct sc_ast_statement *s) {
    struct sc_cache *c = x->s->env.runner->cache;
    const struct sc_table *t;
    struct sc_cached_plan plan;
    if (!s->cache.name.n) {
        if (c)
            sc_cache_clear(c);
        return NULL;
    }
    struct sc_error *e = sc_run_find(x, &s->cache.name, &t);
    if (e && s->cache.if_exists && (e->cls == SC_E_TABLE_NOT_FOUND || e->cls == SC_E_SCHEMA_NOT_FOUND)) {
        sc_error_free(e);
        return NULL;
    }
    if (e || sc_cache_is_empty(c))
        return e;
    SC_TRY(table_plan(x, t, &plan));
    return remove_plan(x->s, plan, t->temporary && !s->is_of_catalog_api ? SC_CACHE_PLAN_ONLY : scope_of(t));
}

static struct sc_error *refresh_files(const struct sc_logical *n, const struct sc_fingerprint *f, void *arg) {
    (void)f;
    (void)arg;
    if (n->op == SC_L_RELATION && n->relation.rel->backing.index)
        sc_file_index_refresh(n->relation.rel->backing.index);
    return NULL;
}

struct sc_error *sc_run_refresh_table(struct sc_run *x, const struct sc_ast_name *name) {
    struct sc_cache *c = x->s->env.runner->cache;
    const struct sc_table *t;
    struct sc_cached_plan plan;
    struct sc_fingerprint f;
    SC_TRY(sc_run_find(x, name, &t));
    if (!t->is_view && t->path.n) {
        if (c && t->temporary) {
            atomic_store(&c->has_leaves, true);
            atomic_fetch_add(&c->n_view_refreshes, 1);
        }
        sc_cache_refresh_path(c, t->path);
        return NULL;
    }
    SC_TRY(table_plan(x, t, &plan));
    if (!c)
        return NULL;
    SC_TRY(sc_fingerprint_in(plan.time_zone, plan.root, refresh_files, NULL, &f));
    sc_cache_refresh(c, f.plan);
    return NULL;
}

static struct sc_error *uncache_view(struct sc_run *x, const struct sc_table *view,
                                     const struct sc_dataframe *successor) {
    struct sc_cached_plan plan;
    struct sc_fingerprint old;
    struct sc_fingerprint new;
    SC_TRY(table_plan(x, view, &plan));
    SC_TRY(fingerprint(plan, &old));
    if (!successor) {
        sc_cache_remove(x->s->env.runner->cache, old.plan, scope_of(view));
        return NULL;
    }
    SC_TRY(fingerprint(plan_of(successor->resolved), &new));
    if (is_sql_view(view) || !sc_digest_eq(old.plan, new.plan))
        sc_cache_remove_view(x->s->env.runner->cache, view->name, old.plan, SC_CACHE_WITH_DEPENDENTS);
    return NULL;
}

struct request { /* about a table, outside a statement */
    enum { ADD, ASK, REMOVE_VIEW } kind;
    const struct sc_ast_name *name;
    struct sc_storage_level level; /* to cache it at, or the answer */
    const struct sc_table *view;
    const struct sc_dataframe *successor;
};

static struct sc_error *answer(struct sc_run *x, void *arg) {
    struct request *request = arg;
    const struct sc_table *t;
    struct sc_cached_plan plan;
    if (request->kind == REMOVE_VIEW)
        return uncache_view(x, request->view, request->successor);
    if (request->kind == ADD)
        return cache_table(x, request->name, request->level, true);
    SC_TRY(sc_run_find(x, request->name, &t));
    SC_TRY(table_plan(x, t, &plan));
    return level_of(x->s, plan, &request->level);
}

struct sc_error *sc_session_cache_table(struct sc_session *s, const struct sc_ast_name *name,
                                        struct sc_storage_level level, const struct sc_cancel *cancel) {
    return sc_session_statement(s, cancel, SC_STR(""), answer,
                                &(struct request){.kind = ADD, .name = name, .level = level});
}

struct sc_error *sc_session_is_cached(struct sc_session *s, const struct sc_ast_name *name,
                                      const struct sc_cancel *cancel, bool *ret) {
    struct request request = {.kind = ASK, .name = name};
    SC_TRY(sc_session_statement(s, cancel, SC_STR(""), answer, &request));
    *ret = request.level.use_disk || request.level.use_memory;
    return NULL;
}

/* A view that no longer resolves can be dropped all the same. */
void sc_session_uncache_view(struct sc_session *s, const struct sc_table *view, const struct sc_dataframe *successor) {
    struct request request = {.kind = REMOVE_VIEW, .view = view, .successor = successor};
    if (view && !sc_cache_is_empty(s->env.runner->cache))
        sc_error_free(sc_session_statement(s, NULL, SC_STR(""), answer, &request));
}

/* ---- other commands ---- */

struct target { /* a table or view as it was before the command */
    const struct sc_table *table;
    struct sc_digest plan;
    uint64_t files;
};

struct targets {
    SC_VEC(struct target) all;
};

static struct sc_error *add_target(struct sc_run *x, const struct sc_table *t, struct targets *to) {
    struct sc_cached_plan plan;
    struct sc_fingerprint f;
    SC_TRY(table_plan(x, t, &plan));
    SC_TRY(fingerprint(plan, &f));
    SC_TRY_ALLOC(sc_vec_push(x->a, &to->all, ((struct target){t, f.plan, f.files})));
    return NULL;
}

static struct sc_error *add_schema(struct sc_run *x, const struct sc_ast_name *name, struct targets *to) {
    const struct sc_table **tables;
    struct sc_namespace ns;
    uint32_t n;
    SC_TRY(sc_run_find_namespace(x, name, &ns));
    SC_TRY(ns.catalog->ops->list_tables(x, &ns, &tables, &n));
    for (uint32_t i = 0; i < n && (to->all.v || !to->all.n); i++)
        sc_error_free(add_target(x, tables[i], to));
    return NULL;
}

static struct sc_error *find_targets(struct sc_run *x, const struct sc_ast_statement *s, struct targets *to) {
    const struct sc_table *t;
    if (s->kind == SC_S_DROP && s->drop.what == SC_O_SCHEMA)
        return add_schema(x, &s->drop.name, to);
    if (s->kind == SC_S_ALTER && s->alter.what == SC_O_SCHEMA)
        return NULL;
    if (s->kind == SC_S_DROP || s->kind == SC_S_ALTER) {
        SC_TRY(sc_run_find(x, s->kind == SC_S_DROP ? &s->drop.name : &s->alter.name, &t));
        return add_target(x, t, to);
    }
    if (!s->create.or_replace || !s->create.name.n)
        return NULL;
    const struct sc_str parts[] = {SC_STR(SC_GLOBAL_TEMP), s->create.name.parts[s->create.name.n - 1]};
    const struct sc_ast_name global = {.n = 2, .parts = parts};
    SC_TRY(sc_run_find(x, s->create.global ? &global : &s->create.name, &t));
    return t->temporary == s->create.temporary ? add_target(x, t, to) : NULL;
}

static bool replaces_sql_view(const struct sc_ast_statement *s, const struct sc_table *old) {
    return is_sql_view(old) &&
           (s->kind == SC_S_ALTER ? s->alter.action == SC_ALTER_QUERY : s->kind == SC_S_CREATE_VIEW);
}

static void uncache_target(struct sc_cache *c, const struct sc_ast_statement *s, const struct target *old) {
    const struct sc_table *t = old->table;
    if (t->temporary ? !s->is_of_catalog_api : replaces_sql_view(s, t))
        sc_cache_remove_view(c, t->name, old->plan, s->kind == SC_S_DROP ? scope_of(t) : SC_CACHE_WITH_DEPENDENTS);
    else
        sc_cache_remove(c, old->plan, scope_of(t));
}

/* A table or view that is altered or replaced stays cached if its plan is the same, unless SQL text defined it.
 * So does one that is renamed. */
static struct sc_error *follow(struct sc_run *x, const struct sc_ast_statement *s, const struct target *old) {
    struct sc_cache *c = x->s->env.runner->cache;
    bool renames = s->kind == SC_S_ALTER && s->alter.action == SC_ALTER_RENAME;
    struct sc_table after = sc_table_borrow(old->table);
    struct sc_name_parts parts;
    if (renames)
        after.name = s->alter.to.parts[s->alter.to.n - 1];
    SC_TRY(sc_table_name_parts(x->a, &after, &parts));
    const struct sc_ast_name name = {.n = parts.n, .parts = parts.v};
    struct targets now = {0};
    const struct sc_table *t;
    if (s->kind != SC_S_DROP && !replaces_sql_view(s, old->table)) {
        struct sc_error *e = sc_run_find(x, &name, &t);
        sc_error_free(e ? e : add_target(x, t, &now));
    }
    if (now.all.n && sc_digest_eq(now.all.v->plan, old->plan)) {
        if (s->kind == SC_S_ALTER && old->table->path.n &&
            (now.all.v->files != old->files || s->alter.action == SC_ALTER_RECOVER))
            sc_cache_refresh_path(c, old->table->path); /* its partitions have changed */
        return NULL;
    }
    struct sc_cache_entry *entry = renames && now.all.n ? sc_cache_find(c, old->plan) : NULL;
    uncache_target(c, s, old);
    struct sc_error *e = entry ? cache_table(x, &name, entry->level, true) : NULL;
    sc_shared_unref(entry);
    return e;
}

/* These lookups are no part of the statement: it must not see their facts, nor count them among its reads. */
static struct sc_run aside(const struct sc_run *x) {
    struct sc_run other = *x;
    memset(&other.facts, 0, sizeof other.facts);
    other.scope.txn = NULL;
    return other;
}

struct sc_error *sc_run_uncaching(struct sc_run *x, const struct sc_ast_statement *s,
                                  struct sc_error *(*run)(struct sc_run *x, const struct sc_ast_statement *s)) {
    struct targets before = {0};
    if (sc_cache_is_empty(x->s->env.runner->cache))
        return run(x, s);
    struct sc_run lookups = aside(x);
    sc_error_free(
        find_targets(&lookups, s, &before)); /* the command reports a wrong name, and may drop a broken view */
    SC_TRY(run(x, s));
    for (size_t i = 0; before.all.v && i < before.all.n; i++) {
        lookups = aside(x);
        SC_TRY(sc_commit_report(x->txn.outcome, x->reader.warner, follow(&lookups, s, &before.all.v[i])));
    }
    return NULL;
}
