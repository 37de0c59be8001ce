#include "dataframe.h"

#include "analyze.h"
#include "roles/driver/compiler/logical.h"
#include "run.h"

static void release(struct sc_shared *s) {
    sc_hold_release(&((struct sc_dataframe *)s)->hold);
}

struct sc_error *sc_dataframe_new(struct sc_dataframe **ret) {
    SC_TRY_ALLOC(*ret = sc_shared_new(sizeof **ret, release));
    return NULL;
}

const struct sc_dataframe *sc_dataframe_of(const struct sc_shared *s) {
    return s && s->release == release ? (const struct sc_dataframe *)s : NULL;
}

static struct sc_error *set_plan(struct sc_dataframe *df, const struct sc_analysis *an) {
    struct sc_field *fields = SC_NEW_N(&df->shared.mem, struct sc_field, an->plan->n_out);
    SC_TRY_ALLOC(fields);
    for (uint32_t i = 0; i < an->plan->n_out; i++) {
        const struct sc_attr *attr = &an->plan->out[i];
        if (attr->declared)
            fields[i] = *attr->declared;
        fields[i].name = attr->name;
        fields[i].type = attr->type;
        fields[i].nullable = attr->nullable;
    }
    df->schema = (struct sc_schema){an->plan->n_out, fields};
    df->plan = an->plan;
    df->resolved = an->resolved;
    return NULL;
}

struct sc_error *sc_session_analyze(struct sc_session *s, struct sc_dataframe *df, struct sc_str text,
                                    const struct sc_vars *params, const struct sc_cancel *cancel) {
    struct sc_result statement = {.hold = df->hold, .cancel = cancel};
    struct sc_analysis an;
    struct sc_run x;
    SC_TRY(sc_run_begin(s, &statement, &df->shared.mem, text, &x));
    x.env.params = params;
    s->seed = s->seed ? s->seed : x.env.seed;
    if (df->identity)
        x.env.seed = sc_mix64(s->seed ^ df->identity);
    sc_statement_memory_begin(&statement.meter, s->env.memory, x.a);
    struct sc_error *e = sc_run_analyze_relation(&x, df->tree, &an);
    sc_statement_memory_end(&statement.meter, x.a);
    sc_run_end(&x, e);
    df->hold = statement.hold;
    df->reads = x.txn.reads.v;
    df->n_reads = x.txn.reads.n;
    if (e && !e->fixed && !e->query && text.n)
        e->query = sc_arena_strndup(&e->mem, text.p, text.n);
    return e ? e : set_plan(df, &an);
}

struct sc_error *sc_session_analyze_leaf(struct sc_session *s, struct sc_dataframe *df,
                                         const struct sc_relation *relation, const struct sc_cancel *cancel) {
    struct sc_ast_rel *tree = SC_NEW(&df->shared.mem, struct sc_ast_rel);
    SC_TRY_ALLOC(df->tree = tree);
    *tree = (struct sc_ast_rel){.kind = SC_R_RELATION, .depth = 1, .relation = relation};
    return sc_session_analyze(s, df, SC_STR(""), NULL, cancel);
}

const struct sc_ast_query *sc_dataframe_query(struct sc_arena *a, const struct sc_dataframe *df) {
    struct sc_ast_rel *rel = SC_NEW(a, struct sc_ast_rel);
    struct sc_ast_query *q = SC_NEW(a, struct sc_ast_query);
    if (!rel || !q)
        return NULL;
    *rel = (struct sc_ast_rel){.kind = SC_R_RESOLVED, .depth = 1, .resolved = df->resolved};
    *q = (struct sc_ast_query){.depth = 2, .body = rel};
    return q;
}

void sc_session_set_python(struct sc_session *s, const struct sc_python_session *python) {
    s->python = python;
}

struct sc_error *sc_session_run_with(struct sc_session *s, const struct sc_ast_statement *tree,
                                     const struct sc_vars *params, const struct sc_cancel *cancel,
                                     struct sc_result **ret) {
    s->next_params = params;
    struct sc_error *e = sc_session_run_tree(s, tree, cancel, ret);
    s->next_params = NULL;
    return e;
}
