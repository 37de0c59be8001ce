/* What the client and the listener bus are told of each flow. The lines begin as Spark's do. */
#include "private.h"
#include "roles/driver/app/events.h"
#include "roles/driver/app/side_data.h"

static const char *kind_of(const struct sc_flow_node *f) {
    static const char *const kinds[] = {"materialized view", "streaming table", "view", "temporary view", "sink"};
    return f->is->cdc ? "Auto CDC" : kinds[f->target->is->kind];
}

static void post(const struct sc_flow_node *f, sc_ms ms, const struct sc_error *failure) {
    struct sc_posted_event *e =
        sc_app_event_new(sc_app_of_runner(sc_session_env(f->run->host->session)->runner), SC_EV_FLOW);
    struct sc_flow_info *info = e ? SC_NEW(&e->mem, struct sc_flow_info) : NULL;
    SC_VEC(uint32_t) inputs = {0};
    if (!e)
        return;
    for (size_t i = 0; f->state == SC_FLOW_QUEUED && i < f->inputs.n; i++)
        for (size_t k = 0; k < f->inputs.v[i]->flows.n; k++)
            if (!sc_vec_push(&e->mem, &inputs, f->inputs.v[i]->flows.v[k]->number))
                info = NULL;
    if (info)
        *info = (struct sc_flow_info){sc_app_event_copy(e, f->run->id),
                                      f->number,
                                      sc_app_event_copy(e, f->shown),
                                      sc_app_event_copy(e, f->target->shown),
                                      kind_of(f),
                                      f->state,
                                      inputs.v,
                                      (uint32_t)inputs.n};
    e->event.flow = info;
    e->event.rows = atomic_load(&f->rows);
    e->event.ms = ms;
    sc_app_event_post(e, failure);
}

static struct sc_error *report(struct sc_flow_node *f, enum sc_flow_state state, const struct sc_error *failure) {
    struct sc_pipeline_host *host = f->run->host;
    const sc_ms now = sc_now(sc_session_env(host->session)->clock);
    const sc_ms ms = f->state == SC_FLOW_RUNNING ? now - f->started : 0;
    const uint64_t rows = atomic_load(&f->rows);
    struct sc_buf line = {0};
    char why[4096];
    f->state = state;
    f->started = now;
    if (host->has_started)
        post(f, ms, failure);
    if (!failure && (f->target->is->kind == SC_PIPELINE_TEMPORARY_VIEW || state == SC_FLOW_QUEUED))
        return NULL;
    if (failure) {
        sc_put_fmt(&line, "Flow '%s' has FAILED.", f->shown);
        for (; failure; failure = failure->cause) {
            sc_error_message(failure, why, sizeof why);
            sc_put_fmt(&line, "\n[%s] %s", sc_error_name(failure), why);
        }
    } else if (state == SC_FLOW_COMPLETED && !sc_output_is_view(f->target)) {
        sc_put_fmt(&line, "Flow %s has COMPLETED. It wrote %" PRIu64 " row%s in %.2f s.", f->shown, rows,
                   rows == 1 ? "" : "s", (double)ms / 1000);
    } else {
        sc_put_fmt(&line, "Flow %s %s %s%s.", f->shown, state == SC_FLOW_COMPLETED ? "has" : "is",
                   sc_flow_state_name(state),
                   state == SC_FLOW_SKIPPED     ? ", because a flow that it depends on has failed"
                   : state == SC_FLOW_UNCHANGED ? ", because its definition and its inputs are"
                                                : "");
    }
    sc_put_u8(&line, 0);
    struct sc_error *e = line.failed ? sc_error_no_memory() : host->say(host, (const char *)line.p);
    sc_buf_free(&line);
    return e;
}

struct sc_error *sc_flow_report(struct sc_flow_node *f, enum sc_flow_state state) {
    return report(f, state, NULL);
}

struct sc_error *sc_flow_report_failure(struct sc_flow_node *f, struct sc_error *e) {
    e = sc_flow_blame(e, f);
    struct sc_error *unsent = report(f, SC_FLOW_FAILED, e);
    if (f->run->failure)
        sc_error_free(e);
    else
        f->run->failure = e;
    return unsent;
}
