/* SQL executions: one statement or action, its jobs and their plans. An execution belongs to its owner's thread; the
 * loop's thread uses it only while that one waits for a job, and after its end. Its start is emitted with its first
 * job, or else with its end, so a statement without a job costs a single message to the loop. */
#include "events.h"
#include "metrics/events/statement.h"
#include "plan_graph.h"
#include "private.h"
#include "roles/common/value/string/redactor.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/plan/adaptive.h"
#include "side_data.h"

#define DESCRIPTION_BYTES_MAX ((size_t)16 << 10)
/* Of a loop with thousands of jobs only the first plans are drawn. Half of the room is kept for jobs that return rows,
 * because the main job of a statement follows those that fill its caches. */
#define PLANS_MAX 16u
#define TREES_MAX 16u

struct sc_execution {
    struct sc_posted_event *end; /* its arena has everything, also this structure */
    const char *description;
    const char *hidden; /* the pattern of a sc_redactor, as it was at the start */
    sc_ms started;
    struct sc_statement_copy statement;
    uint64_t n_jobs;
    uint32_t n_plans;
    struct job_plan {
        struct sc_plan_graph graph;
        const char *title; /* NULL: the job is not known yet */
    } plans[PLANS_MAX];
};

static const char *copy_description(struct sc_arena *a, const char *hidden, struct sc_str text) {
    struct sc_arena scratch = {0};
    const char *copy = sc_redact_copy(a, sc_redact_matches(&scratch, hidden, sc_str_trim(text)), DESCRIPTION_BYTES_MAX);
    sc_arena_free(&scratch);
    return copy;
}

static struct sc_execution *execution_new(struct sc_app *a, const struct sc_job_owner *owner, const char *hidden) {
    struct sc_posted_event *end = sc_app_event_new(a, SC_EV_SQL_END);
    struct sc_execution *x = end ? SC_NEW(&end->mem, struct sc_execution) : NULL;
    if (!x || (hidden && !(x->hidden = sc_app_event_copy(end, hidden)))) {
        if (end)
            sc_app_event_free(end);
        return NULL;
    }
    const struct sc_job_properties *properties = &owner->properties;
    const struct sc_str text = properties->description ? sc_str_c(properties->description) : owner->text;
    x->end = end;
    end->ends = x;
    x->started = owner->started;
    x->description = copy_description(&end->mem, hidden, text);
    end->event.session = sc_app_event_copy(end, properties->session);
    return x;
}

static const char *copy_label(struct wait *w, const char *text) {
    return text ? sc_arena_strdup(&w->mem, text) : NULL;
}

/* A job whose stored result is lost starts again when that is read, which may be after its statement has ended. So it
 * has its own labels and description. Without memory it lacks some. */
static void copy_labels(struct wait *w, const struct sc_job_properties *p) {
    const char **tags = p->n_tags ? SC_NEW_N(&w->mem, const char *, p->n_tags) : NULL;
    w->labels.session = copy_label(w, p->session);
    w->labels.group = copy_label(w, p->group);
    w->labels.tags = tags;
    for (uint32_t i = 0; tags && i < p->n_tags; i++)
        if ((tags[w->labels.n_tags] = copy_label(w, p->tags[i])))
            w->labels.n_tags++;
}

static const char *describe_job(struct wait *w, const struct sc_execution *x) {
    const char *own = w->origin.description;
    if (x && (!own || w->origin.owner->properties.description))
        return copy_label(w, x->description);
    return own ? copy_description(&w->mem, w->labels.hidden, sc_str_c(own)) : NULL;
}

void sc_app_label_job(struct sc_app *a, struct wait *w) {
    struct sc_job_owner *owner = w->origin.owner;
    if (owner) {
        copy_labels(w, &owner->properties);
        w->labels.pool = owner->properties.pool; /* the scheduler replaces it with its own */
    }
    if (!w->labels.pool)
        w->labels.pool = sc_conf_str(w->conf, SC_K_SCHEDULER_POOL);
    sc_app_check_pool(a, w->labels.pool);
    if (a->fair.is_by_user)
        w->labels.pool = owner ? sc_arena_str(&w->mem, owner->properties.user).p : NULL;
    if (!a->announcements.is_observed)
        return;
    w->labels.hidden = copy_label(w, sc_string_pattern(w->conf));
    if (owner && !owner->execution)
        owner->execution = execution_new(a, owner, sc_string_pattern(w->conf));
    struct sc_execution *x = w->execution = owner ? owner->execution : NULL;
    w->description = describe_job(w, x);
    if (!x)
        return;
    x->n_jobs++;
    if (x->n_plans < (w->retain ? PLANS_MAX / 2 : PLANS_MAX) &&
        sc_plan_graph_make(&x->end->mem, w->query, x->hidden, &x->plans[x->n_plans].graph))
        w->plan = &x->plans[x->n_plans++];
}

static struct sc_plan_info plan_info(const struct sc_plan_graph *g) {
    return (struct sc_plan_info){g->text, g->nodes, g->n_nodes};
}

uint64_t sc_app_start_execution(struct sc_app *a, struct sc_execution *x) {
    if (!x)
        return 0;
    struct sc_event *end = &x->end->event;
    if (end->execution)
        return end->execution;
    const struct sc_plan_info plan = plan_info(&x->plans[0].graph);
    end->execution = ++a->announcements.n_executions;
    sc_bus_emit(&a->bus, &(struct sc_event){.type = SC_EV_SQL_START,
                                            .at = x->started,
                                            .text = x->description,
                                            .execution = end->execution,
                                            .session = end->session,
                                            .plan = x->n_plans ? &plan : NULL});
    return end->execution;
}

/* ---- its statement ---- */

static struct sc_app *app_behind(struct sc_runner *runner) {
    return sc_app_of_runner(runner->engine ? runner->engine : runner);
}

bool sc_runner_is_observed(struct sc_runner *runner) {
    const struct sc_app *a = runner ? app_behind(runner) : NULL;
    return a && a->announcements.is_observed;
}

void sc_execution_add_statement(struct sc_runner *runner, struct sc_job_owner *owner, const char *hidden,
                                const struct sc_statement_info *statement) {
    if (!owner->execution)
        owner->execution = execution_new(app_behind(runner), owner, hidden);
    struct sc_execution *x = owner->execution;
    if (!x)
        return;
    sc_statement_add(&x->end->mem, &x->statement, statement);
    if (!x->n_jobs && !sc_str_c(x->description).n)
        x->description = x->statement.info.kind;
}

void sc_app_emit_statement(struct sc_app *a, struct sc_execution *x) {
    const struct sc_event *end = &x->end->event;
    const uint64_t id = sc_app_start_execution(a, x);
    if (x->statement.info.kind)
        sc_bus_emit(&a->bus, &(struct sc_event){.type = SC_EV_STATEMENT,
                                                .at = end->at,
                                                .error = end->error,
                                                .execution = id,
                                                .session = end->session,
                                                .statement = &x->statement.info});
}

/* ---- The plan of a running job. Under adaptive execution that is the stages that are planned by now, which form
 * several trees until the last one is. ---- */

static void mark_inputs(const struct sc_plan *p, bool *is_read, uint32_t n_stages) {
    if (p->op == SC_OP_READ && p->read.stage < n_stages)
        is_read[p->read.stage] = true;
    for (uint32_t i = 0; i < p->n_children; i++)
        mark_inputs(p->children[i], is_read, n_stages);
}

/* The tree that ends in this stage. */
static bool draw_tree(struct sc_arena *a, const struct sc_query *q, const char *hidden, uint32_t stage,
                      const struct sc_live_figures *live, struct sc_plan_graph *ret) {
    struct sc_query part = *q;
    part.n_stages = stage + 1;
    if (!sc_plan_graph_make(a, &part, hidden, ret))
        return false;
    sc_plan_graph_measure(ret, live->first_stage, live->figures, live->n_figures);
    return true;
}

static bool join_trees(struct sc_arena *a, const struct sc_plan_graph *trees, uint32_t n_trees,
                       struct sc_plan_info *ret) {
    struct sc_buf text = {0};
    uint32_t n = 1;
    for (uint32_t i = 0; i < n_trees; i++)
        n += trees[i].n_nodes;
    struct sc_plan_node *next = SC_NEW_N(a, struct sc_plan_node, n);
    *ret = (struct sc_plan_info){.nodes = next, .n_nodes = n};
    if (!next)
        return false;
    *next++ = (struct sc_plan_node){"AdaptiveSparkPlan", "later stages are not planned yet", n_trees, UINT32_MAX};
    for (uint32_t i = 0; i < n_trees; i++) {
        memcpy(next, trees[i].nodes, trees[i].n_nodes * sizeof *next);
        next += trees[i].n_nodes;
        sc_put_fmt(&text, "%s%s", i ? "\n" : "", trees[i].text);
    }
    ret->text = sc_buf_detach(&text, a).p;
    return ret->text != NULL;
}

static bool describe_live(struct sc_arena *a, const struct sc_query *q, const char *hidden,
                          const struct sc_live_figures *live, struct sc_plan_info *ret) {
    struct sc_plan_graph trees[TREES_MAX];
    uint32_t n_trees = 0, n_nodes = 0;
    if (q->stages[q->n_stages - 1].output == SC_OUT_RESULT) {
        if (!draw_tree(a, q, hidden, q->n_stages - 1, live, trees))
            return false;
        *ret = (struct sc_plan_info){trees->text, trees->nodes, trees->n_nodes};
        return true;
    }
    bool *is_read = SC_NEW_N(a, bool, q->n_stages);
    if (!is_read)
        return false;
    for (uint32_t i = 0; i < q->n_stages; i++)
        mark_inputs(q->stages[i].root, is_read, q->n_stages);
    for (uint32_t i = q->n_stages; i-- && n_trees < TREES_MAX && n_nodes < SC_GRAPH_NODES_MAX;) {
        if (is_read[i])
            continue;
        if (!draw_tree(a, q, hidden, i, live, &trees[n_trees]))
            return false;
        n_nodes += trees[n_trees++].n_nodes;
    }
    return join_trees(a, trees, n_trees, ret);
}

/* Without memory, the previous one stays. */
void sc_app_emit_live_plan(struct sc_app *a, struct wait *w, bool is_milestone) {
    const struct sc_query *q = sc_query_final(w->query);
    struct sc_arena mem = {0};
    struct sc_live_figures live;
    struct sc_plan_info plan;
    if (!w->execution || !q->n_stages || !sc_sched_live_figures(sc_core_sched(a->core), w->job, &mem, &live) ||
        !describe_live(&mem, q, w->execution->hidden, &live, &plan)) {
        sc_arena_free(&mem);
        return;
    }
    sc_arena_free(&w->live_mem);
    w->live_mem = mem;
    w->live_plan = plan;
    sc_bus_emit(&a->bus, &(struct sc_event){.type = SC_EV_SQL_PROGRESS,
                                            .at = sc_now(sc_loop_clock(a->loop)),
                                            .execution = w->execution->end->event.execution,
                                            .plan = &plan,
                                            .is_milestone = is_milestone});
}

static bool copy_live_plan(struct sc_arena *a, const struct wait *w, struct sc_plan_info *ret) {
    const struct sc_plan_info *from = &w->live_plan;
    struct sc_plan_node *nodes = from->n_nodes ? SC_NEW_N(a, struct sc_plan_node, from->n_nodes) : NULL;
    for (uint32_t i = 0; nodes && i < from->n_nodes; i++) {
        nodes[i] = from->nodes[i];
        nodes[i].name = sc_arena_strdup(a, nodes[i].name);
        nodes[i].detail = sc_arena_strdup(a, nodes[i].detail ? nodes[i].detail : "");
        if (!nodes[i].name || !nodes[i].detail)
            return false;
    }
    *ret = (struct sc_plan_info){nodes ? sc_arena_strdup(a, from->text) : NULL, nodes, from->n_nodes};
    return ret->text != NULL;
}

/* ---- after a job ---- */

void sc_app_measure_job(struct wait *w) {
    struct job_plan *plan = w->plan;
    if (!plan || !w->submitted)
        return;
    struct sc_arena *mem = &w->execution->end->mem;
    const struct sc_query *final = sc_query_final(w->query);
    const struct sc_job_result *result = w->result;
    struct sc_plan_graph graph = plan->graph;
    plan->title = sc_arena_printf(mem, "Job %" PRIu32, w->job);
    struct sc_plan_info live;
    if (!result && copy_live_plan(mem, w, &live)) /* how far it came */
        plan->graph = (struct sc_plan_graph){
            .text = live.text, .n_nodes = live.n_nodes, .nodes = (struct sc_plan_node *)(uintptr_t)live.nodes};
    if (!result || (final != w->query && !sc_plan_graph_make(mem, final, w->execution->hidden, &graph)))
        return;
    sc_plan_graph_measure(&graph, result->stage + 1 - final->n_stages, result->figures, result->n_figures);
    plan->graph = graph;
}

/* One tree for several jobs: a root, below it a node for each job, and below that its plan. */
static bool join_plans(struct sc_execution *x, struct sc_plan_info *ret) {
    struct sc_arena *mem = &x->end->mem;
    struct sc_buf text = {0};
    uint32_t n = 1 + x->n_plans;
    for (uint32_t i = 0; i < x->n_plans; i++)
        n += x->plans[i].graph.n_nodes;
    struct sc_plan_node *next = SC_NEW_N(mem, struct sc_plan_node, n);
    *ret = (struct sc_plan_info){.nodes = next, .n_nodes = n};
    if (!next)
        return false;
    const char *count = sc_arena_printf(mem, "%" PRIu32 " of %" PRIu64 " jobs", x->n_plans, x->n_jobs);
    *next++ = (struct sc_plan_node){"Execution", count, x->n_plans, UINT32_MAX};
    for (const struct job_plan *p = x->plans; p < x->plans + x->n_plans; p++) {
        const char *title = p->title ? p->title : "Job";
        *next++ = (struct sc_plan_node){title, NULL, 1, UINT32_MAX};
        memcpy(next, p->graph.nodes, p->graph.n_nodes * sizeof *next);
        next += p->graph.n_nodes;
        sc_put_fmt(&text, "%s%s\n%s", text.n ? "\n" : "", title, p->graph.text);
    }
    ret->text = sc_buf_detach(&text, mem).p;
    return ret->text != NULL;
}

void sc_execution_end(struct sc_execution *x, const struct sc_error *why) {
    if (!x)
        return;
    struct sc_posted_event *end = x->end;
    if (!end->event.execution && !x->statement.info.kind) { /* no job has reached the loop */
        sc_app_event_free(end);
        return;
    }
    struct sc_plan_info *plan = x->n_plans ? SC_NEW(&end->mem, struct sc_plan_info) : NULL;
    if (plan && (x->n_jobs == 1 || !join_plans(x, plan)))
        *plan = plan_info(&x->plans[x->n_plans - 1].graph);
    end->event.plan = plan;
    end->event.ms = sc_now(sc_loop_clock(end->app->loop)) - x->started;
    sc_app_event_post(end, why);
}
