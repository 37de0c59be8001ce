/* The flows of the runs of pipelines. */
#include "private.h"

#define MAX_INPUTS 1000u

static void set_inputs(struct sc_collection *c, struct sc_status_flow *flow, const struct sc_flow_info *info) {
    const uint32_t n = SC_MIN(info->n_inputs, MAX_INPUTS);
    flow->inputs = n ? malloc(n * sizeof *flow->inputs) : NULL;
    if (!flow->inputs)
        return;
    memcpy(flow->inputs, info->inputs, n * sizeof *flow->inputs);
    flow->n_inputs = n;
    sc_collection_charge(c, &flow->entry, (ptrdiff_t)(n * sizeof *flow->inputs));
}

static struct sc_status_flow *need_flow(struct sc_status *s, const struct sc_event *e) {
    const struct sc_flow_info *info = e->flow;
    const uint64_t key = sc_status_text_key(info->run_id) + info->number;
    struct sc_collection *c = &s->flows;
    struct sc_status_flow *flow = sc_collection_find(c, key);
    if (flow || !(flow = sc_collection_add(c, key, sizeof *flow)))
        return flow;
    flow->run = (struct sc_status_run){SC_TIME_UNKNOWN, SC_TIME_UNKNOWN, .state = SC_RUN_PENDING};
    flow->number = info->number;
    flow->queued = e->at;
    sc_status_set_text(c, &flow->entry, &flow->run_id, info->run_id, MAX_NAME_BYTES);
    sc_status_set_text(c, &flow->entry, &flow->name, info->name, MAX_NAME_BYTES);
    sc_status_set_text(c, &flow->entry, &flow->target, info->target, MAX_NAME_BYTES);
    sc_status_set_text(c, &flow->entry, &flow->kind, info->kind, MAX_NAME_BYTES);
    set_inputs(c, flow, info);
    return flow;
}

void sc_status_flow(struct sc_status *s, const struct sc_event *e) {
    struct sc_status_flow *flow = e->flow && e->flow->run_id ? need_flow(s, e) : NULL;
    if (!flow)
        return;
    flow->state = e->flow->state;
    flow->rows = e->rows;
    if (flow->state == SC_FLOW_RUNNING)
        sc_run_begin(&flow->run, e->at);
    if (flow->state == SC_FLOW_QUEUED || flow->state == SC_FLOW_RUNNING)
        return;
    const bool has_run = flow->state != SC_FLOW_SKIPPED && flow->state != SC_FLOW_EXCLUDED;
    sc_run_end(&flow->run, has_run ? sc_event_outcome(e) : SC_RUN_SKIPPED, e->at);
    sc_status_set_error(&s->flows, &flow->entry, &flow->run, e->error);
    sc_collection_set_finished(&s->flows, &flow->entry, true);
}

void sc_status_delete_flow(struct sc_status *s, void *record) {
    struct sc_status_flow *flow = record;
    free(flow->run.error);
    free(flow->run_id);
    free(flow->name);
    free(flow->target);
    free(flow->kind);
    free(flow->inputs);
    sc_collection_delete(&s->flows, &flow->entry);
}
