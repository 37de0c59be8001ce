/* explain() of a query and of a streaming DataFrame. */
#include "roles/common/value/string/redactor.h"
#include "roles/driver/compiler/explain.h"

#include "private.h"
#include "roles/driver/session/statement.h"

struct explanation {
    const struct sc_logical *plan;
    bool is_extended;
    const char *physical;
    struct sc_arena *a;
    char **ret;
};

/* A DataFrame is analyzed from the start, so its first two plans are the same. */
static struct sc_error *explain(struct sc_run *x, void *arg) {
    const struct explanation *e = arg;
    const struct sc_logical *optimized;
    const char *analyzed = sc_logical_explain(x->a, e->plan);
    const char *head = "";
    SC_TRY_ALLOC(analyzed);
    SC_TRY(sc_optimize(x->a, e->plan, &x->env, &optimized));
    const char *text = sc_logical_explain(x->a, optimized);
    if (e->is_extended)
        head = sc_arena_printf(x->a, "== Parsed Logical Plan ==\n%s\n== Analyzed Logical Plan ==\n%s\n", analyzed,
                               analyzed);
    if (!text || !head)
        return sc_error_no_memory();
    SC_TRY_ALLOC(text = sc_arena_printf(x->a, "%s== Optimized Logical Plan ==\n%s\n", head, text));
    text = sc_redact_matches(x->a, sc_string_pattern(&x->s->conf), sc_str_c(text)).p;
    SC_TRY_ALLOC(*e->ret = sc_arena_printf(e->a, "%s%s", text, e->physical));
    return NULL;
}

struct sc_error *sc_stream_explain(struct sc_stream_query *q, struct sc_session *s, const struct sc_cancel *cancel,
                                   struct sc_arena *a, bool is_extended, char **ret) {
    pthread_mutex_lock(&q->lock);
    *ret = sc_arena_strdup(a, q->plan_text ? q->plan_text : "No physical plan. Waiting for data.");
    pthread_mutex_unlock(&q->lock);
    SC_TRY_ALLOC(*ret);
    struct explanation e = {q->spec.df->plan, true, *ret, a, ret};
    return is_extended ? sc_session_statement(s, cancel, SC_STR(""), explain, &e) : NULL;
}

struct sc_error *sc_stream_explain_dataframe(const struct sc_dataframe *df, struct sc_session *s,
                                             const struct sc_cancel *cancel, struct sc_arena *a, bool is_extended,
                                             char **ret) {
    struct explanation e = {
        df->plan, is_extended,
        "== Physical Plan ==\nEach batch gets its own. StreamingQuery.explain() shows the latest.\n", a, ret};
    return sc_session_statement(s, cancel, SC_STR(""), explain, &e);
}
