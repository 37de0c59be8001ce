#include "worker.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "metrics/account/wait.h"

#define HEADER_BYTES 8u
#define FRAME_BYTES_MAX (((size_t)1 << 30) - HEADER_BYTES)
#define STATUS_BYTES_MAX 256u
#define STATUS_WAIT_MS 2000 /* the daemon hears of a worker's end after we do */

static struct sc_error *too_large(void) {
    return SC_ERR(VALUE_MEMORY, {"functionName", "a batch of a Python function"},
                  {"limitBytes", SC_F("%zu", FRAME_BYTES_MAX)});
}

void sc_python_frame_begin(struct sc_python_worker *w, enum sc_python_frame_kind kind) {
    if (w->sent) {
        memmove(w->out.p, w->out.p + w->sent, sc_python_unsent(w));
        w->out.n -= w->sent;
        w->sent = 0;
    }
    w->frame_start = w->out.n;
    sc_put_u32(&w->out, kind);
    sc_put_u32(&w->out, 0);
}

struct sc_error *sc_python_frame_end(struct sc_python_worker *w) {
    if (w->out.failed)
        return too_large();
    uint32_t length = (uint32_t)(w->out.n - w->frame_start - HEADER_BYTES);
    memcpy(w->out.p + w->frame_start + sizeof length, &length, sizeof length);
    return NULL;
}

/* A worker that reads no more has either said why, or ended: receiving tells. */
static void send_some(struct sc_python_worker *w) {
    while (sc_python_unsent(w)) {
        ssize_t n = send(w->socket, w->out.p + w->sent, sc_python_unsent(w), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return;
        w->sent = n < 0 ? w->out.n : w->sent + (size_t)n;
    }
}

static struct sc_error *exited(struct sc_python_worker *w, struct sc_python_frame *ret) {
    struct pollfd lifeline = {.fd = w->lifeline, .events = POLLIN};
    w->in.n = 0;
    char *status = (char *)sc_buf_reserve(&w->in, STATUS_BYTES_MAX);
    SC_TRY_ALLOC(status);
    bool has_ended = poll(&lifeline, 1, STATUS_WAIT_MS) > 0;
    ssize_t n = has_ended ? recv(w->lifeline, status, STATUS_BYTES_MAX, MSG_DONTWAIT) : 0;
    struct sc_str how = has_ended ? (struct sc_str){status, n > 0 ? (size_t)n : 0} : SC_STR("closed its connection");
    *ret = (struct sc_python_frame){SC_PYTHON_EXITED, how};
    return NULL;
}

static struct sc_error *receive_some(struct sc_python_worker *w, struct sc_python_frame *ret) {
    for (;;) {
        uint32_t header[2] = {0}; /* kind, length */
        if (w->in.n >= HEADER_BYTES)
            memcpy(header, w->in.p, sizeof header);
        if (header[1] > FRAME_BYTES_MAX)
            return too_large();
        size_t missing = HEADER_BYTES + header[1] - w->in.n;
        if (!missing && header[0] == SC_PYTHON_STARTED && header[1] == sizeof(int) && !w->usage.worker) {
            int pid;
            memcpy(&pid, w->in.p + HEADER_BYTES, sizeof pid);
            sc_python_usage_started(&w->usage, pid);
            w->in.n = 0;
            continue;
        }
        if (!missing && header[0] != SC_PYTHON_BATCH && (header[0] < SC_PYTHON_DONE || header[0] >= SC_PYTHON_STARTED))
            return SC_ERR(PROTOCOL, {"peer", "a Python worker"}, {"reason", "it sent a frame of an unknown kind"});
        if (!missing) {
            w->has_frame = true;
            *ret = (struct sc_python_frame){header[0], {(const char *)w->in.p + HEADER_BYTES, header[1]}};
            return NULL;
        }
        unsigned char *to = sc_buf_reserve(&w->in, missing);
        SC_TRY_ALLOC(to);
        ssize_t n = recv(w->socket, to, missing, MSG_DONTWAIT);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return NULL;
        if (n <= 0)
            return exited(w, ret);
        w->in.n += (size_t)n;
    }
}

struct sc_error *sc_python_exchange(struct sc_python_worker *w, int wait_ms, struct sc_python_frame *ret) {
    /* The lifeline too: a process that the worker has forked may keep the socket open after the worker's end. */
    struct pollfd events[] = {
        {.fd = w->socket, .events = POLLIN | (sc_python_unsent(w) ? POLLOUT : 0)},
        {.fd = w->lifeline, .events = POLLIN},
    };
    *ret = (struct sc_python_frame){0};
    if (w->has_frame)
        w->in.n = 0;
    w->has_frame = false;
    sc_python_usage_settle(&w->usage);
    if (wait_ms && SC_WAIT(PYTHON, poll(events, SC_COUNTOF(events), wait_ms)) <= 0)
        return NULL;
    send_some(w);
    SC_TRY(receive_some(w, ret));
    return !ret->kind && events[1].revents ? exited(w, ret) : NULL;
}

void sc_python_worker_close(struct sc_python_worker *w) {
    if (w->lifeline >= 0)
        close(w->lifeline);
    if (w->usage.sampled.python >= 0)
        close(w->usage.sampled.python);
    if (w->socket >= 0)
        close(w->socket);
    sc_buf_free(&w->out);
    sc_buf_free(&w->in);
}
