/* Running a DataFrame, and keeping it as a view. */
#include "query.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/objects.h"

static struct sc_error *collect(struct sc_session *s, const struct sc_dataframe *df, struct sc_result *r) {
    struct sc_run x;
    const struct sc_ast_query *q = sc_dataframe_query(&r->mem, df);
    SC_TRY_ALLOC(q);
    SC_TRY(sc_hold_add(&r->hold, sc_shared_ref((void *)(uintptr_t)df)));
    SC_TRY(sc_run_begin(s, r, &r->mem, SC_STR("DataFrame"), &x));
    x.effects.kind = "SELECT";
    struct sc_error *e = sc_run_query(&x, q);
    sc_run_end(&x, e);
    r->schema = df->schema;
    return e;
}

struct sc_error *sc_session_collect(struct sc_session *s, const struct sc_dataframe *df, const struct sc_cancel *cancel,
                                    struct sc_result **ret) {
    return sc_session_stream(s, df, NULL, cancel, ret);
}

struct sc_error *sc_session_stream(struct sc_session *s, const struct sc_dataframe *df, struct sc_early_rows *early,
                                   const struct sc_cancel *cancel, struct sc_result **ret) {
    struct sc_result *r = sc_result_new(s, cancel);
    SC_TRY_ALLOC(r);
    r->early = early;
    struct sc_error *e = collect(s, df, r);
    if (e)
        sc_result_free(r);
    else
        *ret = r;
    return e;
}

static struct sc_error *create_view(struct sc_run *x, struct sc_dataframe *df, struct sc_str name,
                                    enum sc_view_scope scope, bool replace) {
    struct sc_table t = {.is_view = true,
                         .temporary = true,
                         .schema = scope == SC_VIEW_GLOBAL ? SC_STR(SC_GLOBAL_TEMP) : SC_STR(""),
                         .name = name,
                         .created_us = x->env.now_us,
                         .view.text = SC_STR("<DataFrame>"),
                         .dataframe.resolved = df->resolved,
                         .dataframe.owner = &df->shared};
    SC_TRY(sc_run_view_columns(x, NULL, df->plan, (struct sc_error_place){0}, &t));
    for (uint32_t i = 0; i < t.n_columns; i++)
        t.columns[i].comment = df->schema.fields[i].comment;
    const struct sc_str parts[] = {scope == SC_VIEW_GLOBAL ? t.schema : SC_STR(SC_SESSION_SCOPE), name};
    const struct sc_table *old;
    SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, parts, SC_COUNTOF(parts), &old));
    if (replace && old && old->temporary)
        sc_session_uncache_view(x->s, old, df);
    SC_TRY(sc_change_begin_table(x, replace ? SC_OPERATION_REPLACE : SC_OPERATION_CREATE, &t));
    return sc_change_end(x, sc_run_store(x, &t, replace, false));
}

struct sc_error *sc_session_create_view(struct sc_session *s, struct sc_dataframe *df, struct sc_str name,
                                        enum sc_view_scope scope, bool replace, const struct sc_cancel *cancel) {
    struct sc_run x;
    struct sc_result *r = sc_result_new(s, cancel);
    SC_TRY_ALLOC(r);
    struct sc_error *e = sc_run_begin(s, r, &r->mem, SC_STR(""), &x);
    if (!e) {
        x.effects.kind = "CREATE VIEW";
        e = create_view(&x, df, name, scope, replace);
        sc_run_end(&x, e);
    }
    sc_result_free(r);
    return e;
}

bool sc_session_drop_view(struct sc_session *s, struct sc_str name) {
    sc_session_uncache_view(s, sc_table_set_get(&s->temporary, name), NULL);
    return sc_table_set_remove(&s->temporary, name);
}
