/* Accumulator updates go to the client as Spark sends them: the binary values of an observed metric. */
#include "service.h"

#define METRIC_NAME "__python_accumulator__"
#define RESPONSE_BYTES ((size_t)1 << 20) /* after which another response begins */

typedef Connect__Expression__Literal literal;

static struct sc_error *send_some(struct sc_request *r, struct sc_reader *updates, struct sc_arena *a) {
    Connect__ExecutePlanResponse response = CONNECT__EXECUTE_PLAN_RESPONSE__INIT;
    Connect__ExecutePlanResponse__ObservedMetrics metric = CONNECT__EXECUTE_PLAN_RESPONSE__OBSERVED_METRICS__INIT;
    Connect__ExecutePlanResponse__ObservedMetrics *metrics[] = {&metric};
    SC_VEC(literal *) values = {0};
    const unsigned char *start = updates->p;
    while (sc_get_left(updates) && (size_t)(updates->p - start) < RESPONSE_BYTES) {
        const uint32_t n = sc_get_u32(updates);
        const char *bytes = (const char *)sc_get_bytes(updates, n);
        if (updates->failed)
            return SC_ERR(PROTOCOL, {"peer", "a Python worker"}, {"reason", "an accumulator update is truncated"});
        literal *value = sc_wire_new(a, &connect__expression__literal__descriptor);
        if (!value || !sc_vec_push(a, &values, value))
            return sc_error_no_memory();
        value->literal_type_case = CONNECT__EXPRESSION__LITERAL__LITERAL_TYPE_BINARY;
        value->binary = (ProtobufCBinaryData){n, (uint8_t *)sc_wire_borrow(bytes)};
    }
    metric.name = sc_wire_borrow(METRIC_NAME);
    metric.values = values.v;
    metric.n_values = values.n;
    response.observed_metrics = metrics;
    response.n_observed_metrics = SC_COUNTOF(metrics);
    return sc_operation_send(r, &response, NULL, NULL);
}

struct sc_error *sc_accumulators_send(struct sc_request *r, struct sc_buf *updates, struct sc_error *failure) {
    struct sc_reader reader = sc_reader(updates->p, updates->n);
    struct sc_error *e = NULL;
    if (updates->failed)
        e = SC_ERR(CONNECT_LIMIT, {"limit", "1 GiB of accumulator updates of an action"},
                   {"remedy", "return large data as rows"});
    while (!e && sc_get_left(&reader)) {
        struct sc_arena response_mem = {0};
        e = send_some(r, &reader, &response_mem);
        sc_arena_free(&response_mem);
    }
    sc_buf_free(updates);
    if (!failure)
        return e;
    sc_error_free(e);
    return failure;
}
