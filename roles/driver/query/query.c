/* Queries: analysed with the catalog's help, optimised, planned, run; or explained. */
#include "roles/driver/session/run.h"
#include "roles/common/conf/redact.h"
#include "roles/driver/scheduler/profile.h"
#include "roles/driver/session/python_call.h"
#include "roles/driver/cache/ranges.h"
#include "roles/common/column/json.h"
#include "roles/common/plan/adaptive.h"
#include "roles/common/plan/explain.h"
#include "roles/driver/cache/file_index.h"
#include "roles/driver/cache/reuse.h"
#include "roles/driver/compiler/explain.h"
#include "roles/driver/compiler/needs.h"
#include "roles/driver/compiler/pinning/pinning.h"
#include "roles/driver/compiler/subplan.h"
#include "roles/driver/graph/graph.h"
#include "roles/driver/tables/provider.h"
#include "topology.h"

#define FILE_BYTES_MAX ((uint64_t)16 << 20) /* of a file that goes with a plan */
#define ROUNDS_MAX 1000u /* as deep as views may be nested */

/* A file that a function names, whole. One that cannot be read is told by the analyzer. */
static struct sc_error *read_bytes(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret) {
    const struct sc_storage *s = x->reader.storage;
    struct sc_file *f;
    char *p = NULL;
    *ret = (struct sc_fact){.what = *what, .kind = SC_FACT_ABSENT};
    struct sc_error *e = s->open(s->self, what->parts[2], x->r->cancel, &f);
    if (e) {
        sc_error_free(e);
        return NULL;
    }
    uint64_t n = s->size(s->self, f);
    if (n <= FILE_BYTES_MAX && !(p = sc_arena_alloc(x->a, (size_t)n + 1))) e = sc_error_no_memory();
    if (p) e = s->read(s->self, f, 0, p, (size_t)n, x->r->cancel);
    s->close(s->self, f);
    if (!e && p) {
        ret->kind = SC_FACT_BYTES;
        ret->bytes = (struct sc_str){p, (size_t)n};
    }
    return e;
}

static struct sc_error *call_python(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret) {
    *ret = (struct sc_fact){.what = *what, .kind = SC_FACT_BYTES};
    return sc_run_python_call(x, what->parts[1], what->parts[2], &ret->bytes);
}

static struct sc_error *run_graph_call(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret) {
    struct sc_dataframe *df;
    SC_TRY(sc_dataframe_new(&df));
    SC_TRY(sc_hold_add(&x->r->hold, df));
    x->s->exclusive++; /* the outer statement has borrowed from the session */
    struct sc_job_owner *outer = x->s->owner;
    x->s->owner = x->owner;
    struct sc_error *e = sc_graph_run_call(x->s, what->graph, x->r->cancel, df);
    x->s->owner = outer;
    x->s->exclusive--;
    *ret = (struct sc_fact){.what = *what, .kind = SC_FACT_BYTES, .resolved = df->resolved};
    return e;
}

static struct sc_error *answer_each(struct sc_run *x, const struct sc_analysis *an) {
    struct sc_scope scope = x->scope;
    scope.open = sc_provider_open;
    scope.open_arg = x;
    for (uint32_t i = 0; i < an->n_needs; i++) {
        struct sc_fact f;
        const uint32_t n_held = x->r->hold.n;
        if (an->needs[i].is_routine) SC_TRY(sc_run_routine_fact(x, &an->needs[i], &f));
        else if (an->needs[i].graph) SC_TRY(run_graph_call(x, &an->needs[i], &f));
        else if (an->needs[i].is_python_call) SC_TRY(call_python(x, &an->needs[i], &f));
        else if (an->needs[i].is_bytes) SC_TRY(read_bytes(x, &an->needs[i], &f));
        else SC_TRY(sc_catalog_fact(x->s->env.catalog, &scope, x->a, &x->r->hold, &an->needs[i], &f));
        if (f.kind == SC_FACT_RELATION) SC_TRY(sc_file_index_attach(x, n_held, &f.relation));
        SC_TRY_ALLOC(sc_vec_push(x->a, &x->facts, f));
    }
    return NULL;
}

static struct sc_error *answer(struct sc_run *x, const struct sc_analysis *an) {
    SC_TRY(sc_catalog_probe(x->s->env.catalog, &x->scope, x->a, &x->r->hold, an->needs, an->n_needs));
    struct sc_error *e = answer_each(x, an);
    x->scope.probes = NULL; /* whatever is listed later must see what is there then */
    return e;
}

/* Also what the views among the answers need in turn. What is wrong with one is reported by the next analysis. */
static struct sc_error *answer_deeply(struct sc_run *x, const struct sc_analysis *an) {
    size_t first = x->facts.n;
    SC_TRY(answer(x, an));
    for (size_t i = first; i < x->facts.n; i++) {
        const struct sc_facts facts = {(uint32_t)x->facts.n, x->facts.v};
        struct sc_analysis more = {0};
        if (facts.v[i].kind == SC_FACT_VIEW && !facts.v[i].resolved)
            sc_error_free(sc_view_needs(x->a, &facts.v[i], &x->env, &facts, &more));
        SC_TRY(answer(x, &more));
    }
    return NULL;
}

/* Of the relation `kept`, or else of the statement. */
static struct sc_error *analyze_rounds(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to,
                                       const struct sc_ast_rel *kept, struct sc_analysis *ret) {
    for (unsigned round = 0; round < ROUNDS_MAX; round++) {
        struct sc_facts facts = {(uint32_t)x->facts.n, x->facts.v};
        struct sc_analysis an = {0};
        SC_TRY(sc_cancel_check(x->r->cancel));
        struct sc_error *e = kept ? sc_analyze_relation(x->a, kept, x->text, &x->env, &facts, &an)
                                  : sc_analyze_insert(x->a, s, &x->env, &facts, to, &an);
        SC_TRY(sc_statement_memory_check(x->a, e));
        if (an.plan) {
            x->variable = an.variable;
            *ret = an;
            return NULL;
        }
        if (!an.n_needs) return SC_ERR(INTERNAL_ERROR, {"message", "The analyzer returned neither a plan nor a catalog request."});
        SC_TRY(answer_deeply(x, &an));
    }
    return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid query"}, {"reason", SC_F("its views are nested more than %u levels deep", ROUNDS_MAX)});
}

static struct sc_error *analyze(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to, const struct sc_logical **ret) {
    struct sc_analysis an;
    SC_TRY(analyze_rounds(x, s, to, NULL, &an));
    *ret = an.plan;
    return NULL;
}

struct sc_error *sc_run_analyze_relation(struct sc_run *x, const struct sc_ast_rel *r, struct sc_analysis *ret) {
    return analyze_rounds(x, NULL, NULL, r, ret);
}

struct sc_error *sc_run_analyze(struct sc_run *x, const struct sc_ast_query *q, const struct sc_logical **ret) {
    const struct sc_ast_statement s = {.kind = SC_S_QUERY, .text = x->text, .at = q->at, .query = q};
    struct sc_ast_statement *copy = SC_NEW(x->a, struct sc_ast_statement);
    SC_TRY_ALLOC(copy);
    *copy = s;
    return analyze(x, copy, NULL, ret);
}

struct sc_error *sc_run_analyze_insert(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to, const struct sc_logical **ret) {
    return analyze(x, s, to, ret);
}

static struct sc_error *plan(struct sc_run *x, const struct sc_logical *analyzed, enum sc_read_mode mode,
                             const struct sc_logical **optimized, const struct sc_parts **shared, struct sc_query *ret) {
    struct sc_topology topology;
    SC_TRY(sc_datasets_bind(x, analyzed, mode, optimized));
    SC_TRY(sc_pin_inputs(x->a, &x->env, optimized));
    SC_TRY(sc_reuse_optimize(x, *optimized, mode, optimized, shared));
    SC_TRY(x->s->env.runner->topology(x->s->env.runner, &x->s->conf, x->r->cancel, &topology));
    const struct sc_logical *sampled = *optimized;
    SC_TRY(sc_run_plan_scans(x, &sampled));
    sc_topology_allow_growth(&x->s->conf, sampled, &topology);
    SC_TRY(sc_run_sample_ranges(x, &topology, mode, &sampled));
    SC_TRY(sc_run_sample_sort(x, &topology, mode, &sampled));
    return sc_plan_physical(x->a, sampled, &x->env, &topology, ret);
}

/* The relation and its column that a plan's column is a copy of; NULL: it is computed. */
static const struct sc_relation *origin(const struct sc_logical *plan, uint32_t i, uint32_t *ret) {
    for (;;) {
        while (sc_subplan_of(plan))
            plan = sc_subplan_of(plan)->body;
        uint32_t id = plan->out[i].id;
        if (plan->op == SC_L_RELATION) {
            *ret = plan->relation.columns[i];
            return plan->relation.rel;
        }
        if (plan->op == SC_L_PROJECT && plan->exprs.pads_chars) {
            id = plan->children[0]->out[i].id;
        } else if (plan->op == SC_L_PROJECT || (plan->op == SC_L_AGGREGATE && i < plan->exprs.n_groups)) {
            if (plan->exprs.exprs[i]->kind != SC_X_COLUMN) return NULL;
            id = plan->exprs.exprs[i]->col;
        }
        const struct sc_logical *below = NULL, *first = plan->n_children && plan->op != SC_L_UNION ? plan->children[0] : NULL;
        if (first && i < first->n_out && first->out[i].id == id) below = first; /* most columns stay in their place */
        for (uint32_t c = 0; c < plan->n_children && !below && plan->op != SC_L_UNION; c++)
            for (uint32_t k = 0; k < plan->children[c]->n_out && !below; k++)
                if (plan->children[c]->out[k].id == id) below = plan->children[c], i = k;
        if (!below) return NULL;
        plan = below;
    }
}

struct sc_str sc_run_comment(const struct sc_logical *plan, uint32_t i) {
    uint32_t c;
    const struct sc_relation *r = origin(plan, i, &c);
    return r && r->comments ? r->comments[c] : (struct sc_str){0};
}

const struct sc_type *sc_run_declared_type(const struct sc_logical *plan, uint32_t i) {
    uint32_t c;
    const struct sc_relation *r = origin(plan, i, &c);
    const struct sc_type *t = r ? r->schema.fields[c].type : plan->out[i].type;
    return sc_type_has_length(t) ? t : plan->out[i].type;
}

/* Adds SC_SCHEMA_OPTION to a write of Parquet files if the columns have more than their names and types. */
static struct sc_error *declare_schema(struct sc_arena *a, const struct sc_logical *plan, struct sc_write *w) {
    struct sc_schema schema = {plan->n_out - w->n_partition, SC_NEW_N(a, struct sc_field, plan->n_out)};
    struct sc_option *options = SC_NEW_N(a, struct sc_option, (size_t)w->n_options + 1);
    struct sc_buf json = {0};
    if (!schema.fields || !options)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < schema.n; i++) {
        if (plan->out[i].declared)
            schema.fields[i] = *plan->out[i].declared;
        schema.fields[i].name = plan->out[i].name;
        schema.fields[i].type = plan->out[i].type;
    }
    if (!sc_str_ieqc(w->format, "parquet") ||
        !sc_type_is_annotated(&(struct sc_type){.id = SC_T_STRUCT, .n_fields = schema.n, .fields = schema.fields}))
        return NULL;
    sc_schema_json(&json, &schema);
    struct sc_str text = json.failed ? (struct sc_str){0} : sc_arena_str(a, (struct sc_str){(char *)json.p, json.n});
    sc_buf_free(&json);
    for (uint32_t i = 0; i < w->n_options; i++)
        options[i] = w->options[i];
    options[w->n_options++] = (struct sc_option){SC_STR(SC_SCHEMA_OPTION), text};
    w->options = options;
    return text.p ? NULL : sc_error_no_memory();
}

/* The statement's text is shown on pages, and the options of a write in it may be credentials. */
static void hide_secrets(char *text, const struct sc_write *to) {
    for (uint32_t i = 0; to && i < to->n_options; i++) {
        struct sc_str value = to->options[i].value;
        if (!value.n || !sc_is_secret_name(to->options[i].key))
            continue;
        for (char *at = text; (at = memmem(at, strlen(at), value.p, value.n)); at += value.n)
            memset(at, '*', value.n);
    }
}

/* Plans into *q and runs; again if a dataset that it reads loses partitions meanwhile. */
static struct sc_error *run_job(struct sc_run *x, const struct sc_logical *analyzed, const struct sc_write *to,
                                const struct sc_buckets *buckets, struct sc_query *q, struct sc_cursor **ret) {
    struct sc_runner *runner = x->s->env.runner;
    char *description = sc_arena_strndup(x->a, x->text.p, x->text.n);
    const struct sc_logical *optimized;
    struct sc_error *e;
    unsigned attempts = 0;
    SC_TRY_ALLOC(description);
    hide_secrets(description, to);
    x->own.text = sc_str_c(description);
    do {
        e = sc_statement_memory_check(x->a, plan(x, analyzed, SC_READ_FILL, &optimized, NULL, q));
        if (e)
            continue;
        if (to)
            SC_TRY(sc_plan_write(x->a, to, buckets, q));
        e = runner->run(runner, q, &x->s->conf, (struct sc_job_origin){x->owner}, x->r->cancel, ret);
    } while (sc_dataset_should_retry(&e, &attempts));
    if (!e && x->on_job) {
        uint32_t n = 0;
        const struct sc_op_figures *figures = (*ret)->figures(*ret, &n);
        x->on_job(x, q, figures, n);
    }
    return e;
}

struct sc_error *sc_run_job(struct sc_run *x, const struct sc_logical *analyzed, const struct sc_write *to, const struct sc_buckets *buckets, struct sc_cursor **ret) {
    struct sc_query *q = SC_NEW(x->a, struct sc_query);
    SC_TRY_ALLOC(q);
    struct sc_write write = to ? *to : (struct sc_write){0};
    if (to)
        SC_TRY(declare_schema(x->a, analyzed, &write));
    return run_job(x, analyzed, to ? &write : NULL, buckets, q, ret);
}

struct sc_error *sc_run_query(struct sc_run *x, const struct sc_ast_query *q) {
    const struct sc_logical *analyzed;
    struct sc_result *r = x->r;
    SC_TRY(sc_run_analyze(x, q, &analyzed));
    SC_TRY(run_job(x, analyzed, NULL, NULL, &r->query, &r->cursor));
    r->schema = r->query.out;
    return NULL;
}

/* ---- EXPLAIN ---- */

static const struct sc_ast_query *query_of(const struct sc_ast_statement *s) {
    if (s->kind == SC_S_QUERY) return s->query;
    if (s->kind == SC_S_DESCRIBE) return s->describe.query;
    if (s->kind == SC_S_INSERT) return s->insert.query;
    return s->kind == SC_S_CREATE_VIEW || s->kind == SC_S_CREATE_TABLE ? s->create.query : NULL;
}

/* Runs the query to its end; its rows go nowhere, what its operators did is in the text. */
static struct sc_error *explain_run(struct sc_run *x, const struct sc_query *q, const char **ret) {
    struct sc_runner *runner = x->s->env.runner;
    struct sc_cursor *c;
    const struct sc_batch *b = NULL;
    SC_TRY(runner->run(runner, q, &x->s->conf, (struct sc_job_origin){x->owner}, x->r->cancel, &c));
    struct sc_error *e = NULL;
    do
        e = c->next(c, &b);
    while (!e && b);
    if (!e) {
        struct sc_explain how = {0};
        how.figures = c->figures(c, &how.n_figures);
        how.is_final = sc_query_final(q) != q;
        *ret = sc_append_profiles(x->a, sc_query_explain_as(x->a, sc_query_final(q), &how), sc_query_final(q), &how);
    }
    c->close(c);
    return e;
}

/* "a: int, b: string", as Spark prints above an analysed plan. */
static const char *columns_text(struct sc_arena *a, const struct sc_logical *plan) {
    struct sc_buf b = {0};
    for (uint32_t i = 0; !b.failed && i < plan->n_out; i++) {
        const char *type = sc_type_name(a, plan->out[i].type);
        if (type) sc_put_fmt(&b, "%s" SC_STR_FMT ": %s", i ? ", " : "", SC_STR_ARG(plan->out[i].name), type);
        else b.failed = true;
    }
    const char *s = b.failed ? NULL : sc_arena_strndup(a, (const char *)b.p, b.n);
    sc_buf_free(&b);
    return s;
}

struct sc_error *sc_run_explain(struct sc_run *x, const struct sc_ast_statement *s) {
    const struct sc_ast_query *q = query_of(s->explain.of);
    const struct sc_logical *analyzed, *optimized;
    struct sc_query physical = {0};
    uint8_t mode = s->explain.mode;
    const struct sc_parts *shared;
    const char *text = "", *before = "", *after = "";
    SC_TRY(sc_run_columns(x, (const char *const[]){"~plan", NULL}));
    if (!q || (mode == SC_EXPLAIN_ANALYZE && s->explain.of->kind != SC_S_QUERY)) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "EXPLAIN of commands"});
    SC_TRY(sc_run_analyze(x, q, &analyzed));
    SC_TRY(plan(x, analyzed, mode == SC_EXPLAIN_ANALYZE ? SC_READ_FILL : SC_READ_AS_IS, &optimized, &shared, &physical));
    if (mode == SC_EXPLAIN_CODEGEN) { /* what Spark says when it generates none */
        text = "Found 0 WholeStageCodegen subtrees.\n";
    } else if (mode == SC_EXPLAIN_ANALYZE) {
        SC_TRY(explain_run(x, &physical, &text));
    } else {
        text = sc_query_explain_as(x->a, &physical, &(struct sc_explain){.formatted = mode == SC_EXPLAIN_FORMATTED});
    }
    if (mode == SC_EXPLAIN_EXTENDED) {
        const char *columns = columns_text(x->a, analyzed), *l = sc_logical_explain(x->a, analyzed), *o = sc_logical_explain(x->a, optimized);
        if (!columns || !l || !o) return sc_error_no_memory();
        before = sc_arena_printf(x->a, "== Analyzed Logical Plan ==\n%s\n%s\n== Optimized Logical Plan ==\n%s\n", columns, l, o);
    } else if (mode == SC_EXPLAIN_COST) {
        const char *o;
        SC_TRY(sc_logical_explain_cost(x->a, optimized, &x->env, &o));
        before = sc_arena_printf(x->a, "== Optimized Logical Plan ==\n%s\n", o);
    }
    if (!text || !before) return sc_error_no_memory();
    if (mode != SC_EXPLAIN_CODEGEN)
        SC_TRY(sc_reuse_explain(x, shared, &after));
    SC_TRY_ALLOC(text = sc_arena_printf(x->a, "%s%s%s", before, text, after));
    return sc_run_row(x, &(struct sc_str){text, strlen(text)});
}
