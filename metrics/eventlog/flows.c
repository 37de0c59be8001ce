/* The flows of pipelines, for which Spark has no event. */
#include "decoder.h"
#include "encoder.h"

void sc_log_encode_flow(struct sc_buf *out, const struct sc_event *event, uint64_t unix_ms) {
    const struct sc_flow_info *flow = event->flow;
    if (!flow)
        return;
    sc_log_begin(out, sc_event_name(event->type));
    sc_json_uint(out, "time", unix_ms);
    sc_log_put_string(out, "runId", flow->run_id);
    sc_json_uint(out, "number", flow->number);
    sc_log_put_string(out, "name", flow->name);
    sc_log_put_string(out, "target", flow->target);
    sc_log_put_string(out, "kind", flow->kind);
    sc_log_put_string(out, "state", sc_flow_state_name(flow->state));
    sc_json_uint(out, "rows", event->rows);
    sc_json_uint(out, "ms", (uint64_t)event->ms);
    sc_json_open(out, "inputs", '[');
    for (uint32_t i = 0; i < flow->n_inputs; i++)
        sc_json_uint(out, NULL, flow->inputs[i]);
    sc_json_close(out, ']');
    sc_json_open(out, "sparkc", '{');
    sc_log_put_error(out, event->error);
    sc_json_close(out, '}');
    sc_log_end(out);
}

void sc_log_decode_flow(struct sc_log_decoder *d, json_t *json) {
    json_t *inputs = json_object_get(json, "inputs");
    uint32_t *numbers = sc_log_allocate(d, json_array_size(inputs), sizeof *numbers);
    struct sc_flow_info flow = {sc_log_string(json, "runId"),  sc_log_u32(json, "number"),  sc_log_string(json, "name"),
                                sc_log_string(json, "target"), sc_log_string(json, "kind"), .inputs = numbers};
    const struct sc_str state = sc_str_c(sc_log_string(json, "state"));
    while (flow.state < SC_FLOW_STATE_COUNT && !sc_str_eqc(state, sc_flow_state_name(flow.state)))
        flow.state++;
    if (!numbers || flow.state == SC_FLOW_STATE_COUNT)
        return;
    for (; flow.n_inputs < json_array_size(inputs); flow.n_inputs++)
        numbers[flow.n_inputs] = (uint32_t)sc_log_number(json_array_get(inputs, flow.n_inputs));
    struct sc_event event = {SC_EV_FLOW, sc_log_time(d, json, "time"), .rows = sc_log_u64(json, "rows"),
                             .ms = sc_log_u32(json, "ms"), .flow = &flow};
    sc_log_emit(d, &event, sc_log_error(json, NULL));
}
