/* The driver reads the first blocks of a result while their task still runs. */
#include "private.h"
#include "roles/common/proto/messages.h"

void sc_executor_allow_peek(struct task *t, struct sc_result_writer *w) {
    pthread_mutex_lock(&t->x->lock);
    t->result = w;
    pthread_mutex_unlock(&t->x->lock);
}

struct sc_error *sc_executor_take_peek(struct sc_executor *x, const Sc__PeekResult *m) {
    Sc__ResultBlocks reply = SC__RESULT_BLOCKS__INIT;
    struct sc_buf blocks = {0};
    pthread_mutex_lock(&x->lock);
    for (const struct task *t = x->running; t; t = t->next)
        if (t->result && t->wire == m->stage && t->index == m->task && t->attempt == m->attempt)
            sc_result_writer_peek(t->result, m->first, &blocks);
    pthread_mutex_unlock(&x->lock);
    reply.job = m->job;
    reply.blocks = (ProtobufCBinaryData){blocks.n, blocks.p};
    const bool is_sent = sc_msg_send(x->driver, SC_MSG_ResultBlocks, &reply.base);
    sc_buf_free(&blocks);
    return is_sent ? NULL : SC_ERR(PEER_LOST, {"peer", "the driver"}, {"reason", "a task's rows could not be sent"});
}
