/* Queries: optimised, planned, run; or explained. */
#include "query.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/value/string/redactor.h"
#include "roles/driver/scheduler/profile.h"
#include "roles/driver/cache/ranges.h"
#include "roles/common/column/json.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/adaptive.h"
#include "roles/common/plan/explain.h"
#include "roles/driver/cache/repair.h"
#include "roles/driver/cache/reuse.h"
#include "roles/driver/compiler/explain.h"
#include "roles/driver/compiler/pinning/pinning.h"
#include "roles/driver/session/analyze.h"
#include "roles/driver/tables/objects.h"
#include "roles/driver/tables/provider.h"
#include "target.h"
#include "topology.h"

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
    SC_TRY(sc_run_sample_ranges(x, &topology, mode, true, &sampled));
    return sc_plan_physical(x->a, sampled, &x->env, &topology, ret);
}

/* Gives a write of Parquet files their schema if the columns have more than their names and types. */
static struct sc_error *declare_schema(struct sc_arena *a, const struct sc_logical *plan, struct sc_write *w) {
    struct sc_schema schema = {plan->n_out - w->n_partition, SC_NEW_N(a, struct sc_field, plan->n_out)};
    struct sc_buf json = {0};
    SC_TRY_ALLOC(schema.fields);
    for (uint32_t i = 0; i < schema.n; i++) {
        if (plan->out[i].declared)
            schema.fields[i] = *plan->out[i].declared;
        schema.fields[i].name = plan->out[i].name;
        schema.fields[i].type = plan->out[i].type;
    }
    if (!sc_format_has(w->format, SC_FORMAT_SPARK_SCHEMA) ||
        !sc_type_is_annotated(&(struct sc_type){.id = SC_T_STRUCT, .n_fields = schema.n, .fields = schema.fields}))
        return NULL;
    sc_schema_json(&json, &schema);
    return sc_buf_finish(&json, a, &w->hints.declared_schema);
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

/* Plans into *q and runs; again if a dataset that it reads loses partitions that cannot be repaired meanwhile. */
static struct sc_error *run_job(struct sc_run *x, const struct sc_logical *analyzed, const struct sc_write *to,
                                const struct sc_buckets *buckets, struct sc_early_rows *early, struct sc_query *q,
                                struct sc_cursor **ret) {
    char *description = sc_arena_strndup(x->a, x->text.p, x->text.n);
    const struct sc_logical *optimized;
    struct sc_error *e;
    struct sc_losses losses = {0};
    SC_TRY_ALLOC(description);
    hide_secrets(description, to);
    x->own.text = sc_str_c(description);
    do {
        e = sc_statement_memory_check(x->a, plan(x, analyzed, SC_READ_FILL, &optimized, NULL, q));
        if (e)
            continue;
        if (to)
            SC_TRY(sc_plan_write(x->a, to, buckets, q));
        e = sc_run_repairing(x, q, (struct sc_job_origin){.owner = x->owner, .early = early}, ret);
    } while (!(early && early->has_begun) && sc_dataset_should_retry(&e, &losses));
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
    const char *label = to ? sc_change_label(x) : NULL;
    if (to)
        SC_TRY(declare_schema(x->a, analyzed, &write));
    if (label)
        SC_TRY_ALLOC((write.label = sc_arena_str(x->a, sc_str_c(label))).p);
    return run_job(x, analyzed, to ? &write : NULL, buckets, NULL, q, ret);
}

struct sc_error *sc_run_query(struct sc_run *x, const struct sc_ast_query *q) {
    const struct sc_logical *analyzed;
    struct sc_result *r = x->r;
    SC_TRY(sc_run_analyze(x, q, &analyzed));
    SC_TRY(run_job(x, analyzed, NULL, NULL, r->early, &r->query, &r->cursor));
    r->schema = r->query.out;
    r->analyzed = analyzed;
    return NULL;
}

/* ---- EXPLAIN ---- */

/* Runs the query to its end; its rows go nowhere, what its operators did is in the text. */
static struct sc_error *explain_run(struct sc_run *x, const struct sc_query *q, const char **ret) {
    struct sc_cursor *c;
    const struct sc_batch *b = NULL;
    SC_TRY(sc_run_repairing(x, q, (struct sc_job_origin){x->owner}, &c));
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
    return sc_buf_detach(&b, a).p;
}

/* Makes the first line of `command` the root of the plan's tree, which follows the heading and ends at an empty line. */
static const char *put_below(struct sc_arena *a, const char *command, const char *plan) {
    struct sc_buf b = {0};
    const char *line = strchr(plan, '\n');
    if (!line++) return plan;
    sc_put_bytes(&b, plan, (size_t)(line - plan));
    sc_put_fmt(&b, "Execute %.*s\n", (int)strcspn(command, "\n"), command);
    for (const char *indent = "+- "; *line && *line != '\n'; indent = "   ") {
        size_t n = strcspn(line, "\n");
        n += line[n] == '\n';
        sc_put_c(&b, indent);
        sc_put_bytes(&b, line, n);
        line += n;
    }
    sc_put_c(&b, line);
    return sc_buf_detach(&b, a).p;
}

static struct sc_error *explain(struct sc_run *x, uint8_t mode, const struct sc_logical *analyzed, const char *command, const char *target) {
    const struct sc_logical *optimized;
    struct sc_query physical = {0};
    const struct sc_parts *shared;
    const char *text = "", *before = "", *after = "", *files = "";
    SC_TRY(sc_run_columns(x, (const char *const[]){"~plan", NULL}));
    uint64_t *fired = x->env.fired = SC_NEW(x->a, uint64_t);
    SC_TRY_ALLOC(fired);
    SC_TRY(plan(x, analyzed, mode == SC_EXPLAIN_ANALYZE ? SC_READ_FILL : SC_READ_AS_IS, &optimized, &shared, &physical));
    if (mode == SC_EXPLAIN_CODEGEN) {
        text = SC_NO_CODEGEN;
    } else if (mode == SC_EXPLAIN_ANALYZE) {
        SC_TRY(explain_run(x, &physical, &text));
    } else {
        text = sc_query_explain_as(x->a, &physical, &(struct sc_explain){.formatted = mode == SC_EXPLAIN_FORMATTED});
        if (text && command) text = put_below(x->a, command, text);
    }
    if (mode == SC_EXPLAIN_EXTENDED) {
        const char *columns = columns_text(x->a, analyzed), *l = sc_logical_explain(x->a, analyzed), *o = sc_logical_explain(x->a, optimized);
        if (!columns || !l || !o) return sc_error_no_memory();
        before = sc_arena_printf(x->a, "== Analyzed Logical Plan ==\n%s\n%s\n== Optimized Logical Plan ==\n%s\n", columns, l, o);
    } else if (mode == SC_EXPLAIN_COST) {
        const char *o, *rules = sc_opt_fired_rules(x->a, *fired);
        SC_TRY_ALLOC(rules);
        SC_TRY(sc_logical_explain_cost(x->a, optimized, &x->env, &o));
        before = sc_arena_printf(x->a, "== Optimized Logical Plan ==\n%s\nRules that fired: %s\n\n", o, rules);
    }
    if (!text || !before) return sc_error_no_memory();
    if (mode != SC_EXPLAIN_CODEGEN)
        SC_TRY(sc_reuse_explain(x, shared, &after));
    if (target && mode != SC_EXPLAIN_CODEGEN)
        SC_TRY(sc_explain_target(x, target, analyzed, &files));
    SC_TRY_ALLOC(text = sc_arena_printf(x->a, "%s%s%s%s", before, text, after, files));
    const struct sc_str shown = sc_redact_matches(x->a, sc_string_pattern(&x->s->conf), sc_str_c(text));
    return sc_run_row(x, &shown);
}

struct sc_error *sc_run_explain_plan(struct sc_run *x, uint8_t mode, const struct sc_logical *analyzed, const char *target) {
    return explain(x, mode, analyzed, target, target);
}

struct sc_error *sc_run_explain_below(struct sc_run *x, uint8_t mode, const struct sc_logical *analyzed, const char *command) {
    return explain(x, mode, analyzed, command, NULL);
}

struct sc_error *sc_run_explain(struct sc_run *x, const struct sc_ast_query *q, uint8_t mode) {
    const struct sc_logical *analyzed;
    SC_TRY(sc_run_analyze(x, q, &analyzed));
    return explain(x, mode, analyzed, NULL, NULL);
}
