#include "plan_graph.h"

#include "base/vec.h"
#include "roles/common/value/string/redactor.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/formats/format.h"
#include "roles/common/plan/outline.h"
#include "roles/driver/scheduler/profile.h"

struct drawing {
    struct sc_arena *a;
    struct sc_arena scratch; /* of one line */
    const struct sc_query *query;
    struct sc_redactor redactor;
    struct sc_buf text, line;
    SC_VEC(struct sc_plan_node) nodes;
    SC_VEC(struct sc_graph_source) sources;
    bool *is_drawn; /* by stage */
    bool is_cut;
};

/* Sets the node's name and detail, and appends its line to the text. */
static void describe(struct drawing *d, const struct sc_plan *p, const struct sc_stage *input, bool reused,
                     struct sc_plan_node *ret) {
    const char *name = input ? sc_stage_exchange_name(input) : sc_operator_name(p);
    d->line.n = 0;
    sc_arena_reset(&d->scratch);
    if (input)
        sc_stage_put_exchange(&d->line, &d->scratch, input);
    else
        sc_plan_put_line(&d->line, &d->scratch, p);
    struct sc_str whole = {(const char *)d->line.p, d->line.n};
    /* EXPLAIN numbers the stages of one query, and the pages those of the application. */
    while (input && whole.n && !sc_str_ends(whole, SC_STR(", stage ")))
        whole.n--;
    whole.n -= input && whole.n ? strlen(", stage ") : 0;
    whole = sc_redactor_apply(&d->redactor, &d->scratch, whole);
    const char *line = d->line.failed ? NULL : sc_redact_copy(d->a, whole, SC_GRAPH_LINE_BYTES);
    ret->name = reused ? sc_arena_printf(d->a, "Reused%s", name) : name;
    d->text.failed |= !line || !ret->name;
    if (!line || !ret->name)
        return;
    const size_t named = sc_str_starts(sc_str_c(line), sc_str_c(name)) ? strlen(name) : 0; /* the name may be hidden */
    ret->detail = line + named + (line[named] == ' ');
    sc_put_c(&d->text, reused ? "Reused" : "");
    sc_put_c(&d->text, line);
    sc_put_u8(&d->text, '\n');
}

/* False: there is no room for it. */
static bool draw(struct drawing *d, const struct sc_plan *p, uint32_t stage, const struct sc_branch *at) {
    d->is_cut |= d->nodes.n == SC_GRAPH_NODES_MAX || d->text.n >= SC_GRAPH_TEXT_BYTES;
    if (d->is_cut || d->text.failed)
        return false;
    const bool is_exchange = p->op == SC_OP_READ && p->read.stage < d->query->n_stages;
    const struct sc_stage *input = is_exchange ? &d->query->stages[p->read.stage] : NULL;
    const bool reused = input && d->is_drawn[p->read.stage];
    if (input)
        d->is_drawn[p->read.stage] = true;
    const bool is_broadcast = input && input->output == SC_OUT_BROADCAST;
    const uint32_t op = is_broadcast ? input->root->id : p->id;
    const bool writes_files = p->op == SC_OP_WRITE && sc_format_find(p->write.format);
    const struct sc_graph_source source = {stage, op, is_broadcast, p->op == SC_OP_WRITE ? p->children[0]->id : op,
                                           writes_files ? d->query->stages[stage].root->id : UINT32_MAX};
    const size_t index = d->nodes.n;
    struct sc_plan_node node = {.stage = UINT32_MAX};
    sc_branch_put(&d->text, at);
    describe(d, p, input, reused, &node);
    if (!sc_vec_push(d->a, &d->nodes, node) || !sc_vec_push(d->a, &d->sources, source)) {
        d->text.failed = true;
        return false;
    }
    if (input && !reused)
        node.n_children = draw(d, input->root, p->read.stage, &(struct sc_branch){at, false});
    for (uint32_t i = 0; i < p->n_children; i++)
        node.n_children += draw(d, p->children[i], stage, &(struct sc_branch){at, i + 1 < p->n_children});
    if (!d->text.failed)
        d->nodes.v[index].n_children = node.n_children;
    return true;
}

bool sc_plan_graph_make(struct sc_arena *a, const struct sc_query *q, const char *hidden, struct sc_plan_graph *ret) {
    struct drawing d = {.a = a, .query = q, .redactor = {hidden}, .is_drawn = SC_NEW_N(a, bool, q->n_stages)};
    if (!d.is_drawn || !q->n_stages)
        return false;
    sc_put_c(&d.text, "== Physical Plan ==\n");
    draw(&d, q->stages[q->n_stages - 1].root, q->n_stages - 1, &(struct sc_branch){0});
    if (d.is_cut)
        sc_put_c(&d.text, "... (the rest of the plan is omitted; EXPLAIN shows all of it)\n");
    sc_redactor_close(&d.redactor);
    sc_buf_free(&d.line);
    sc_arena_free(&d.scratch);
    *ret = (struct sc_plan_graph){sc_buf_detach(&d.text, a).p, (uint32_t)d.nodes.n, d.nodes.v, d.sources.v};
    return ret->text != NULL;
}

/* Tasks count the bytes of all their writes together, so a stage with several shows the files of none. */
static void measure_files(struct sc_plan_graph *g, uint32_t i, const struct sc_op_figures *figures,
                          uint32_t n_figures) {
    const struct sc_graph_source *source = &g->sources[i];
    const struct sc_stage_profile *stage = source->files_op < n_figures ? figures[source->files_op].profile : NULL;
    if (!stage || !stage->tasks)
        return;
    for (uint32_t k = 0; k < g->n_nodes; k++)
        if (k != i && g->sources[k].files_op == source->files_op)
            return;
    g->nodes[i].has_files = true;
    g->nodes[i].written_files = figures[source->op].rows;
    g->nodes[i].written_bytes = sc_diagnosis_total(stage->tasks)->v[SC_TM_OUTPUT_BYTES];
}

void sc_plan_graph_measure(struct sc_plan_graph *g, uint32_t first_stage, const struct sc_op_figures *figures,
                           uint32_t n_figures) {
    for (uint32_t i = 0; i < g->n_nodes; i++) {
        struct sc_plan_node *node = &g->nodes[i];
        node->stage = first_stage + g->sources[i].stage;
        if (g->sources[i].op >= n_figures)
            continue;
        const struct sc_op_figures *f = &figures[g->sources[i].op];
        node->has_metrics = true;
        node->rows = g->sources[i].rows_op < n_figures ? figures[g->sources[i].rows_op].rows : 0;
        if (g->sources[i].has_only_rows)
            continue;
        node->time_ns = f->cpu_ns;
        node->peak_bytes = f->peak;
        node->spill_bytes = f->spilled;
        node->algorithms = f->algorithms;
        measure_files(g, i, figures, n_figures);
    }
}
