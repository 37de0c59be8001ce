/* Passes rows on, and reports the range and the sum of their event times. */
#include "state.h"

struct times {
    const struct sc_node *node;
    struct sc_state_report report;
};

static struct sc_error *open_times(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct times *s = calloc(1, sizeof *s);
    (void)w;
    SC_TRY_ALLOC(s);
    s->node = node;
    s->report = (struct sc_state_report){.is_event_time = true, .min_ms = INT64_MAX, .max_ms = INT64_MIN};
    *ret = s;
    return NULL;
}

static struct sc_error *push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    struct sc_state_report *r = &((struct times *)state)->report;
    const struct sc_vec *times = &in->cols[in->n_cols - 1];
    for (uint32_t i = 0; i < sc_batch_count(in); i++) {
        const uint32_t row = sc_batch_row(in, i);
        if (sc_vec_is_null(times, row))
            continue;
        const int64_t us = sc_state_integer(times, row);
        const int64_t ms = us / 1000 - (us % 1000 < 0);
        r->min_ms = SC_MIN(r->min_ms, ms);
        r->max_ms = SC_MAX(r->max_ms, ms);
        r->sum_ms += (double)ms;
        r->rows++;
    }
    *out = in;
    *flow = SC_NEED_INPUT;
    return NULL;
}

static void close_times(void *state) {
    struct times *s = state;
    if (s->report.rows)
        sc_state_send_report(s->node->exec, s->node->plan->stateful, s->report);
    free(s);
}

const struct sc_transform_fns sc_event_time_transform = {open_times, push, close_times};
