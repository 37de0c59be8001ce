/* A stage's plan reaches an executor with one message or, if it is large, as a download in chunks. */
#include "roles/common/column/sizes.h"
#include "roles/common/proto/messages.h"
#include "state.h"

static bool is_on_one_host(const struct sc_sched *s, const char *host) {
    size_t n = 0;
    for (const struct executor *x = s->execs.v; x < s->execs.v + s->execs.n; x++) {
        if (x->up && strcmp(x->host, host) != 0)
            return false;
        n += x->up;
    }
    return n > 1;
}

void sc_sched_send_plan(struct sc_sched *s, const struct job *j, struct stage *st, uint32_t exec) {
    Sc__StagePlan m = SC__STAGE_PLAN__INIT;
    m.job = j->id;
    m.stage = st->wire;
    m.stage_attempt = st->attempt;
    m.hash = (ProtobufCBinaryData){sizeof st->hash, st->hash};
    m.conf = j->conf;
    m.n_conf = j->n_conf;
    m.is_on_one_host = is_on_one_host(s, s->execs.v[exec].host);
    if (st->is_barrier)
        m.barrier_addresses = (char *)(uintptr_t)st->barrier.addresses;
    if (st == &j->stages[j->n_stages - 1]) {
        m.retention = j->retention.level;
        if (j->retention.directory)
            m.retention_directory = (char *)(uintptr_t)j->retention.directory;
    }
    if (st->bytes.n > SC_SIZE(SENT_PLAN_BYTES, 0))
        m.plan_size = st->bytes.n;
    else
        m.plan = (ProtobufCBinaryData){st->bytes.n, (uint8_t *)(uintptr_t)st->bytes.p};
    s->act.send(s->act.arg, s->execs.v[exec].id, SC_MSG_StagePlan, &m.base);
}

void sc_sched_serve_plan(struct sc_sched *s, uint32_t executor, const Sc__FetchPlan *request) {
    struct job *j;
    const struct stage *st = sc_sched_stage_by_wire(s, request->stage, &j);
    Sc__ArtifactChunk m = SC__ARTIFACT_CHUNK__INIT;
    m.download = request->download;
    m.unknown = !st || request->offset >= st->bytes.n;
    if (!m.unknown) {
        const size_t n = SC_MIN(st->bytes.n - request->offset, SC_SIZE(PLAN_CHUNK_BYTES, st->bytes.n));
        m.data = (ProtobufCBinaryData){n, (uint8_t *)(uintptr_t)st->bytes.p + request->offset};
    }
    s->act.send(s->act.arg, executor, SC_MSG_ArtifactChunk, &m.base);
}
