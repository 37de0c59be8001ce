#include "barrier.h"

#include "base/condition.h"
#include "metrics/account/wait.h"
#include "private.h"
#include "roles/common/plan/record.h"
#include "roles/common/proto/messages.h"

#define WAIT_MS 20 /* how soon a cancelled token is seen */
#define MESSAGE_BYTES_MAX ((size_t)48 << 20)

/* ---- the loop's thread, which alone frees tasks ---- */

static const struct task *next_caller(struct sc_executor *x) {
    pthread_mutex_lock(&x->lock);
    struct task *t = x->running;
    while (t && t->barrier.phase != SC_BARRIER_WANTED)
        t = t->next;
    if (t)
        t->barrier.phase = SC_BARRIER_SENT;
    pthread_mutex_unlock(&x->lock);
    return t;
}

static void send_calls(void *arg) {
    struct sc_executor *x = arg;
    for (const struct task *t; (t = next_caller(x));) {
        Sc__BarrierCall m = SC__BARRIER_CALL__INIT;
        m.stage = t->wire;
        m.stage_attempt = t->stage_attempt;
        m.task = t->index;
        m.gathers = t->barrier.gathers;
        m.message = (ProtobufCBinaryData){t->barrier.bytes.n, t->barrier.bytes.p};
        if (x->driver && !sc_msg_send(x->driver, SC_MSG_BarrierCall, &m.base))
            x->driver->close(x->driver);
    }
}

void sc_executor_take_barrier_reply(struct sc_executor *x, const Sc__BarrierReply *m) {
    pthread_mutex_lock(&x->lock);
    for (struct task *t = x->running; t; t = t->next) {
        struct sc_barrier *b = &t->barrier;
        if (t->wire != m->stage || t->stage_attempt != m->stage_attempt || b->phase != SC_BARRIER_SENT)
            continue;
        b->bytes.n = 0;
        if (m->failure[0])
            sc_record_put(&b->bytes, "failure", sc_str_c(m->failure));
        for (size_t i = 0; i < m->n_messages; i++)
            sc_record_put(&b->bytes, "message", (struct sc_str){(const char *)m->messages[i].data, m->messages[i].len});
        b->phase = SC_BARRIER_ANSWERED;
    }
    pthread_cond_broadcast(&x->answered);
    pthread_mutex_unlock(&x->lock);
}

/* ---- the task's thread ---- */

static struct sc_error *call_driver(struct sc_barrier *b, const struct sc_cancel *cancel) {
    struct sc_executor *x = SC_CONTAINER_OF(b, struct task, barrier)->x;
    pthread_mutex_lock(&x->lock);
    b->phase = SC_BARRIER_WANTED;
    struct sc_error *e = sc_loop_post(x->o.loop, send_calls, x) ? NULL : sc_error_no_memory();
    while (!e && b->phase != SC_BARRIER_ANSWERED) {
        SC_WAIT(NETWORK, sc_cond_wait_for(&x->answered, &x->lock, WAIT_MS));
        e = sc_cancel_check(cancel);
    }
    pthread_mutex_unlock(&x->lock);
    return e;
}

struct sc_error *sc_barrier_wait(struct sc_barrier *b, struct sc_str call, const struct sc_cancel *cancel,
                                 struct sc_buf *answer) {
    struct sc_str message;
    if (call.n > MESSAGE_BYTES_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a message of allGather() above 48 MiB"});
    b->bytes.n = 0;
    b->gathers = sc_record_find(&call, "message", &message);
    if (b->gathers)
        sc_put_bytes(&b->bytes, message.p, message.n);
    if (!b->bytes.failed)
        SC_TRY(call_driver(b, cancel));
    if (b->bytes.failed)
        return sc_error_no_memory();
    sc_put_bytes(answer, b->bytes.p, b->bytes.n);
    return NULL;
}
