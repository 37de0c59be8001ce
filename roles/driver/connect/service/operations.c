/* Operations: executions of a plan, which a client can interrupt, lose and reattach to.
 *
 * The thread of the ExecutePlan call produces all responses, also after its stream has broken. They go through a queue
 * to whichever call is attached: normally that same one, which then writes each before it produces the next. Responses
 * stay in the queue until the client releases them or the retry buffer is full.
 *
 * The server ends a stream that has lasted or been silent for long, and its client reattaches at once. If a proxy ended
 * it instead, the client would count a failure and back off. Everything here is under the server's mutex. */
#include "base/condition.h"
#include "base/protobuf.h"
#include "roles/common/proto/messages.h"
#include "roles/driver/commit/protocol.h"
#include "service.h"

#define STATE(name) CONNECT__GET_STATUS_RESPONSE__OPERATION_STATUS__OPERATION_STATE__OPERATION_STATE_##name
#define UNSENT_BYTES_MAX ((size_t)4 << 20)
#define SILENCE_MIN_MS 500
#define OPERATIONS_MAX 4096u /* of a session */
#define INDEX_DIGITS 12u     /* the last group of a response's ID is its index */
#define ARROW_BATCH_FIELD 2u /* of ExecutePlanResponse */
#define ARROW_DATA_FIELD 2u  /* of ArrowBatch */

struct response {
    struct response *next;
    uint32_t refs; /* the queue, and calls that are writing it */
    uint64_t index;
    struct sc_buf parts[2]; /* the message, with the bytes of an Arrow batch apart */
};

struct sc_operation {
    struct sc_operation *next;
    struct sc_connect_session *session;
    struct sc_uuid id, response_id;
    struct sc_arena mem;
    struct sc_map tags;
    struct sc_cancel cancel;
    struct sc_cancel work; /* of its statements; follows `cancel` until the operation has made its change */
    pthread_cond_t changed;
    uint32_t refs; /* calls */
    bool reattachable;
    bool has_rows;  /* a response has had some */
    bool completed; /* the last response is queued */
    bool finished;  /* nothing more will be produced */
    bool released;  /* nobody will ask for responses again */
    bool abandoned;
    bool has_changed; /* only the producer uses this */
    bool is_background;
    struct sc_error *error;
    enum sc_phase phase;

    const struct sc_call_stream *reader; /* NULL: detached */
    sc_ms attached_ms;                   /* when it was last known to have a client */
    sc_ms stream_began_ms, written_ms;   /* of the last stream */
    sc_ms silence_max_ms;                /* 0: no limit */
    uint32_t n_writing;                  /* calls that have released the mutex to write */
    bool has_ended_stream;               /* the server has, rather than the client or a proxy */
    struct response *first, *last, *unsent;
    uint64_t n_responses;
    size_t queued_bytes, unsent_bytes, retry_bytes_max;
};

/* ---- the queue ---- */

static size_t response_bytes(const struct response *x) {
    return sizeof *x + x->parts[0].n + x->parts[1].n;
}

static void response_unref(struct response *x) {
    if (--x->refs)
        return;
    sc_buf_free(&x->parts[0]);
    sc_buf_free(&x->parts[1]);
    free(x);
}

static void drop_first(struct sc_operation *op) {
    struct response *x = op->first;
    op->first = x->next;
    op->queued_bytes -= response_bytes(x);
    if (op->unsent == x) {
        op->unsent = x->next;
        op->unsent_bytes -= response_bytes(x);
    }
    if (!op->first)
        op->last = NULL;
    response_unref(x);
}

static void append(struct sc_operation *op, struct response *x) {
    *(op->last ? &op->last->next : &op->first) = x;
    op->last = x;
    if (!op->unsent)
        op->unsent = x;
    op->n_responses++;
    op->queued_bytes += response_bytes(x);
    op->unsent_bytes += response_bytes(x);
    while (op->first != op->unsent && op->queued_bytes - op->unsent_bytes > op->retry_bytes_max)
        drop_first(op);
    pthread_cond_broadcast(&op->changed);
}

static struct sc_uuid response_id(const struct sc_operation *op, uint64_t index) {
    struct sc_uuid id = op->response_id;
    (void)snprintf(id.text + sizeof id.text - 1 - INDEX_DIGITS, INDEX_DIGITS + 1, "%012" PRIx64,
                   index & 0xffffffffffffu);
    return id;
}

static bool response_index(const struct sc_operation *op, const char *text, uint64_t *ret) {
    struct sc_uuid id;
    size_t prefix = sizeof id.text - 1 - INDEX_DIGITS;
    if (!sc_uuid_parse(text, &id) || memcmp(id.text, op->response_id.text, prefix) != 0)
        return false;
    *ret = strtoull(id.text + prefix, NULL, 16);
    return *ret < op->n_responses;
}

/* ---- life ---- */

static uint8_t state_of(const struct sc_operation *op) {
    if (op->completed)
        return STATE(SUCCEEDED);
    if (sc_cancelled(&op->cancel))
        return op->finished ? STATE(CANCELLED) : STATE(TERMINATING);
    return op->finished ? STATE(FAILED) : STATE(RUNNING);
}

static void operation_free(struct sc_operation *op) {
    while (op->first)
        drop_first(op);
    sc_error_free(op->error);
    sc_arena_free(&op->mem);
    pthread_cond_destroy(&op->changed);
    free(op);
}

static void free_if_unused(struct sc_operation *op) {
    struct sc_connect_session *s = op->session;
    if (op->refs || !op->released)
        return;
    struct sc_operation **link = &s->operations;
    while (*link != op)
        link = &(*link)->next;
    *link = op->next;
    s->n_operations--;
    s->ended[s->n_ended++ % SC_ENDED_OPERATIONS_MAX] = (struct sc_ended_operation){op->id, state_of(op), op->abandoned};
    operation_free(op);
}

/* May free it. */
static void release(struct sc_operation *op) {
    op->released = true;
    if (!op->finished)
        sc_cancel_set(&op->cancel, SC_CANCEL_USER);
    while (op->first)
        drop_first(op);
    pthread_cond_broadcast(&op->changed);
    free_if_unused(op);
}

static struct sc_operation *find(const struct sc_connect_session *s, const char *id) {
    struct sc_operation *op = s->operations;
    while (op && !sc_str_eqc(sc_str_c(id), op->id.text))
        op = op->next;
    return op;
}

static const struct sc_ended_operation *find_ended(const struct sc_connect_session *s, const char *id) {
    for (size_t i = 0; i < SC_MIN(s->n_ended, (uint64_t)SC_ENDED_OPERATIONS_MAX); i++)
        if (sc_str_eqc(sc_str_c(id), s->ended[i].id.text))
            return &s->ended[i];
    return NULL;
}

void sc_operations_release_all(struct sc_connect_session *s) {
    for (struct sc_operation *op = s->operations, *next; op; op = next) {
        next = op->next;
        release(op);
    }
}

static void end_stream_if_due(struct sc_operation *op, sc_ms now) {
    const struct sc_connect *c = op->session->server;
    if (!op->reader || !op->reader->end || !op->reattachable || op->completed || op->n_writing ||
        c->options.serves_one_program)
        return;
    const sc_ms duration_max_ms = sc_connect_setting(c, SC_K_CONNECT_STREAM_DURATION);
    const bool is_old = duration_max_ms > 0 && now - op->stream_began_ms >= duration_max_ms;
    const bool is_silent = op->silence_max_ms > 0 && now - op->written_ms >= op->silence_max_ms;
    if ((!is_old && !is_silent) || sc_cancelled(op->reader->cancel))
        return;
    op->reader->end(op->reader->self);
    op->reader = NULL;
    op->attached_ms = now;
    op->has_ended_stream = true;
    pthread_cond_broadcast(&op->changed);
}

static void begin_stream(struct sc_operation *op, const struct sc_request *r) {
    const sc_ms broke_after_ms = op->has_ended_stream ? 0 : op->attached_ms - op->written_ms;
    if (broke_after_ms >= 2 * (sc_ms)SILENCE_MIN_MS) /* probably a proxy's idle timeout */
        op->silence_max_ms = SC_MIN(op->silence_max_ms, broke_after_ms / 2);
    op->reader = r->stream;
    op->has_ended_stream = false;
    op->attached_ms = op->stream_began_ms = op->written_ms = sc_connect_now(r->server);
}

/* A client that is waiting for its first rows reattaches at once if it is alive, so its query need not run on for long.
 * One that has rows may be busy with them, and one whose stream the server has ended may not have noticed. */
void sc_operations_expire(struct sc_connect_session *s, sc_ms now) {
    for (struct sc_operation *op = s->operations, *next; op; op = next) {
        next = op->next;
        sc_ms timeout = sc_connect_setting(s->server, SC_K_CONNECT_DETACHED_TIMEOUT);
        end_stream_if_due(op, now);
        if (!op->has_rows && !op->finished && !op->has_ended_stream)
            timeout = SC_MIN(timeout, sc_connect_setting(s->server, SC_K_CONNECT_RECONNECT_TIMEOUT));
        if (op->reader && !sc_cancelled(op->reader->cancel)) {
            op->attached_ms = now;
        } else if (!op->released && now - op->attached_ms > timeout) {
            op->abandoned = true;
            release(op);
        }
    }
}

/* ---- the attached call ---- */

static void detach(struct sc_operation *op, const struct sc_request *r) {
    if (op->reader != r->stream)
        return;
    op->reader = NULL;
    op->attached_ms = sc_connect_now(r->server);
}

/* Writes the unsent responses for as long as this call is the attached one. Releases the mutex meanwhile. */
static struct sc_error *write_unsent(struct sc_operation *op, const struct sc_request *r) {
    struct sc_error *e = NULL;
    while (!e && op->reader == r->stream && op->unsent) {
        struct response *x = op->unsent;
        const struct sc_str parts[] = {sc_wire_bytes(&x->parts[0]), sc_wire_bytes(&x->parts[1])};
        x->refs++;
        op->unsent = x->next;
        op->unsent_bytes -= response_bytes(x);
        pthread_cond_broadcast(&op->changed);
        op->n_writing++;
        pthread_mutex_unlock(&r->server->mutex);
        e = r->stream->write(r->stream->self, parts, parts[1].n ? 2 : 1);
        pthread_mutex_lock(&r->server->mutex);
        op->n_writing--;
        response_unref(x);
        op->written_ms = sc_connect_now(r->server);
        if (!e)
            end_stream_if_due(op, op->written_ms);
    }
    if (e)
        detach(op, r);
    return e;
}

/* Ends this call's part in the operation, and returns the call's error: `e` unless that is NULL. */
static struct sc_error *leave(struct sc_operation *op, struct sc_request *r, struct sc_error *e) {
    if (!e && op->error) {
        e = sc_error_copy(op->error);
        if (!e->fixed && op->error->query)
            e->query = sc_arena_strdup(&e->mem, op->error->query);
        r->phase = op->phase;
    } else if (!e && op->reader != r->stream) {
        e = SC_ERR(CURSOR_DISCONNECTED, {NULL, NULL});
    } else if (!e && !op->completed) {
        e = sc_cancel_check(&op->cancel);
    }
    detach(op, r);
    op->refs--;
    free_if_unused(op);
    return e;
}

/* ---- the producer ---- */

static struct sc_error *configure(struct sc_operation *op, struct sc_request *r, const Connect__ExecutePlanRequest *m) {
    for (size_t i = 0; i < m->n_request_options; i++)
        if (m->request_options[i]->request_option_case ==
            CONNECT__EXECUTE_PLAN_REQUEST__REQUEST_OPTION__REQUEST_OPTION_REATTACH_OPTIONS)
            op->reattachable = m->request_options[i]->reattach_options->reattachable;
    for (size_t i = 0; i < m->n_tags; i++) {
        if (!*m->tags[i] || strchr(m->tags[i], ','))
            return sc_request_invalid("a tag is empty or contains a comma");
        if (!sc_map_put(&op->mem, &op->tags, sc_str_c(m->tags[i]), op))
            return sc_error_no_memory();
    }
    if (m->operation_id && !sc_uuid_parse(m->operation_id, &op->id))
        return SC_ERR(HANDLE_FORMAT, {"handle", SC_F("%s", m->operation_id)});
    op->session = r->session;
    op->cancel.parent = op->reattachable ? &r->server->shutdown : r->stream->cancel;
    op->retry_bytes_max = op->reattachable ? (size_t)sc_connect_setting(r->server, SC_K_CONNECT_RETRY_BUFFER) : 0;
    op->refs = 1;
    op->silence_max_ms = sc_connect_setting(r->server, SC_K_CONNECT_STREAM_SILENCE);
    begin_stream(op, r);
    return NULL;
}

static struct sc_error *add(struct sc_connect_session *s, struct sc_operation *op) {
    if (!op->id.text[0])
        op->id = sc_connect_new_uuid(s->server);
    op->response_id = sc_connect_new_uuid(s->server);
    const struct sc_ended_operation *ended = find_ended(s, op->id.text);
    if (s->closed)
        return SC_ERR(SESSION_CLOSED, {"handle", s->id.text});
    if (ended && ended->abandoned)
        return SC_ERR(OPERATION_ABANDONED, {"handle", op->id.text});
    if (ended || find(s, op->id.text))
        return SC_ERR(OPERATION_EXISTS, {"handle", op->id.text});
    if (s->n_operations == OPERATIONS_MAX)
        return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%u unreleased operations in a session", OPERATIONS_MAX)},
                      {"remedy", "read results to their end or close them"});
    op->next = s->operations;
    s->operations = op;
    s->n_operations++;
    return NULL;
}

struct sc_error *sc_operation_begin(struct sc_request *r, const Connect__ExecutePlanRequest *m) {
    struct sc_operation *op = calloc(1, sizeof *op);
    SC_TRY_ALLOC(op);
    sc_cond_init(&op->changed);
    struct sc_error *e = configure(op, r, m);
    if (!e) {
        pthread_mutex_lock(&r->server->mutex);
        e = add(r->session, op);
        pthread_mutex_unlock(&r->server->mutex);
    }
    if (e) {
        operation_free(op);
        return e;
    }
    r->operation = op;
    op->work.parent = &op->cancel;
    r->cancel = &op->work;
    return NULL;
}

void sc_operation_set_background(struct sc_request *r) {
    pthread_mutex_lock(&r->server->mutex);
    r->operation->is_background = true;
    pthread_mutex_unlock(&r->server->mutex);
}

const struct sc_map *sc_operation_tags(const struct sc_request *r) {
    return &r->operation->tags;
}

/* Only the producer changes n_responses, so it may read that without the mutex. */
static struct sc_error *serialize(const struct sc_operation *op, Connect__ExecutePlanResponse *m,
                                  const Connect__ExecutePlanResponse__ArrowBatch *batch, struct response *x) {
    struct sc_uuid id = response_id(op, op->n_responses);
    struct sc_buf *head = &x->parts[0];
    Connect__ExecutePlanResponse whole = *m;
    whole.session_id = op->session->id.text;
    whole.server_side_session_id = op->session->server_side_id.text;
    whole.operation_id = sc_wire_borrow(op->id.text);
    whole.response_id = id.text;
    sc_protobuf_put(head, &whole.base);
    if (batch) {
        struct sc_buf inner = {0};
        sc_protobuf_put(&inner, &batch->base);
        sc_wire_put_header(&inner, ARROW_DATA_FIELD, x->parts[1].n);
        sc_wire_put_header(head, ARROW_BATCH_FIELD, inner.n + x->parts[1].n);
        sc_put_bytes(head, inner.p, inner.n);
        head->failed |= inner.failed;
        sc_buf_free(&inner);
    }
    x->index = op->n_responses;
    return head->failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *queue(struct sc_operation *op, struct sc_request *r, struct response *x) {
    append(op, x);
    struct sc_error *broken = write_unsent(op, r);
    if (!op->reattachable)
        return broken;
    sc_error_free(broken);
    while (op->unsent_bytes > UNSENT_BYTES_MAX && !sc_cancelled(&op->cancel))
        sc_connect_wait(r->server, &op->changed);
    return NULL;
}

struct sc_error *sc_operation_send(struct sc_request *r, Connect__ExecutePlanResponse *response,
                                   const Connect__ExecutePlanResponse__ArrowBatch *batch, struct sc_buf *data) {
    struct sc_operation *op = r->operation;
    struct response *x = calloc(1, sizeof *x);
    SC_TRY_ALLOC(x);
    x->refs = 1;
    if (batch) {
        x->parts[1] = *data;
        *data = (struct sc_buf){0};
    }
    struct sc_error *e = serialize(op, response, batch, x);
    pthread_mutex_lock(&r->server->mutex);
    if (!e && (!op->has_changed || op->released))
        e = sc_cancel_check(&op->cancel);
    if (e) {
        response_unref(x);
    } else {
        op->has_rows |= batch != NULL;
        op->completed = response->response_type_case == CONNECT__EXECUTE_PLAN_RESPONSE__RESPONSE_TYPE_RESULT_COMPLETE;
        e = queue(op, r, x);
    }
    pthread_mutex_unlock(&r->server->mutex);
    return e;
}

/* The token keeps its address, by which statements find their action and their accumulators' collector. */
void sc_operation_note_change(struct sc_request *r) {
    r->operation->has_changed = true;
    r->operation->work.parent = &r->server->shutdown;
}

void sc_operation_await_release(struct sc_request *r, sc_ms timeout_ms) {
    struct sc_operation *op = r->operation;
    const sc_ms deadline = sc_connect_now(r->server) + timeout_ms;
    pthread_mutex_lock(&r->server->mutex);
    while (op->reattachable && op->first && !sc_cancelled(&op->cancel) && sc_connect_now(r->server) < deadline)
        sc_connect_wait(r->server, &op->changed);
    pthread_mutex_unlock(&r->server->mutex);
}

struct sc_error *sc_operation_complete(struct sc_request *r, Connect__ExecutePlanResponse *response) {
    Connect__ExecutePlanResponse__ResultComplete complete = CONNECT__EXECUTE_PLAN_RESPONSE__RESULT_COMPLETE__INIT;
    Connect__ExecutePlanResponse last = *response;
    if (r->operation->reattachable) {
        last.response_type_case = CONNECT__EXECUTE_PLAN_RESPONSE__RESPONSE_TYPE_RESULT_COMPLETE;
        last.result_complete = &complete;
    }
    return sc_operation_send(r, &last, NULL, NULL);
}

struct sc_error *sc_operation_end(struct sc_request *r, struct sc_error *e) {
    struct sc_operation *op = r->operation;
    pthread_mutex_lock(&r->server->mutex);
    if (e && e->cls == SC_E_CANCELLED)
        sc_cancel_set(&op->cancel, SC_CANCEL_USER);
    if (e && op->abandoned) {
        sc_error_free(e);
        e = SC_ERR(OPERATION_ABANDONED, {"handle", op->id.text});
    }
    if (op->has_changed)
        e = sc_commit_result_lost(e);
    op->cancel.parent = NULL; /* it may be the call's */
    op->error = e;
    op->phase = r->phase;
    op->finished = true;
    op->completed = !e;
    op->released |= !op->reattachable;
    pthread_cond_broadcast(&op->changed);
    e = leave(op, r, NULL);
    pthread_mutex_unlock(&r->server->mutex);
    r->operation = NULL;
    r->cancel = r->planner.cancel = r->stream->cancel;
    return e;
}

/* ---- ReattachExecute, ReleaseExecute ---- */

static struct sc_error *attach(struct sc_operation *op, struct sc_request *r, const char *last_id) {
    uint64_t last, next = 0;
    if (!op->reattachable)
        return SC_ERR(CURSOR_NOT_REATTACHABLE, {NULL, NULL});
    if (last_id) {
        if (!response_index(op, last_id, &last))
            return SC_ERR(CURSOR_POSITION_NOT_FOUND, {"responseId", SC_F("%s", last_id)});
        next = last + 1;
    }
    if (next < (op->first ? op->first->index : op->n_responses))
        return SC_ERR(CURSOR_POSITION_GONE, {"index", SC_F("%" PRIu64, next)}, {"responseId", last_id});
    while (op->first && op->first->index < next)
        drop_first(op);
    op->unsent = op->first;
    op->unsent_bytes = op->queued_bytes;
    begin_stream(op, r);
    op->refs++;
    pthread_cond_broadcast(&op->changed);
    return NULL;
}

static struct sc_error *reattach(struct sc_request *r, const Connect__ReattachExecuteRequest *m) {
    struct sc_operation *op = find(r->session, m->operation_id);
    const struct sc_ended_operation *ended = find_ended(r->session, m->operation_id);
    if (op ? op->abandoned : ended && ended->abandoned)
        return SC_ERR(OPERATION_ABANDONED, {"handle", m->operation_id});
    if (!op || op->released)
        return SC_ERR(OPERATION_NOT_FOUND, {"handle", SC_F("%s", m->operation_id ? m->operation_id : "")});
    SC_TRY(attach(op, r, m->last_response_id));
    struct sc_error *e = write_unsent(op, r);
    while (!e && op->reader == r->stream && !op->finished) {
        sc_connect_wait(r->server, &op->changed);
        e = sc_cancel_check(r->cancel);
        if (!e)
            e = write_unsent(op, r);
    }
    return leave(op, r, e);
}

struct sc_error *sc_rpc_reattach(struct sc_request *r, const Connect__ReattachExecuteRequest *m) {
    pthread_mutex_lock(&r->server->mutex);
    struct sc_error *e = reattach(r, m);
    pthread_mutex_unlock(&r->server->mutex);
    return e;
}

static struct sc_error *release_responses(struct sc_operation *op, const Connect__ReleaseExecuteRequest *m) {
    uint64_t last;
    if (m->release_case == CONNECT__RELEASE_EXECUTE_REQUEST__RELEASE_RELEASE_ALL) {
        release(op);
        return NULL;
    }
    if (m->release_case != CONNECT__RELEASE_EXECUTE_REQUEST__RELEASE_RELEASE_UNTIL)
        return sc_request_invalid("ReleaseExecute does not say what to release");
    const char *id = m->release_until->response_id;
    if (!response_index(op, id, &last))
        return SC_ERR(CURSOR_POSITION_NOT_FOUND, {"responseId", SC_F("%s", id ? id : "")});
    while (op->first != op->unsent && op->first->index <= last)
        drop_first(op);
    op->attached_ms = sc_connect_now(op->session->server);
    return NULL;
}

/* Clients release in the background, so the operation and even its session may be gone: that is no error. */
struct sc_error *sc_rpc_release_execute(struct sc_request *r, const Connect__ReleaseExecuteRequest *m) {
    Connect__ReleaseExecuteResponse response = CONNECT__RELEASE_EXECUTE_RESPONSE__INIT;
    pthread_mutex_lock(&r->server->mutex);
    struct sc_operation *op = r->session ? find(r->session, m->operation_id) : NULL;
    response.operation_id = op ? m->operation_id : NULL;
    if (op)
        pthread_cond_broadcast(&op->changed);
    struct sc_error *e = op ? release_responses(op, m) : NULL;
    pthread_mutex_unlock(&r->server->mutex);
    return e ? e : sc_request_reply(r, &response.base);
}

/* ---- Interrupt, GetStatus ---- */

#define INTERRUPT(name) CONNECT__INTERRUPT_REQUEST__INTERRUPT_TYPE__INTERRUPT_TYPE_##name

static bool is_meant(const struct sc_operation *op, const Connect__InterruptRequest *m) {
    if (m->interrupt_type == INTERRUPT(TAG))
        return sc_map_get(&op->tags, sc_str_c(m->operation_tag)) != NULL;
    return m->interrupt_type == INTERRUPT(ALL) ? !op->is_background : !strcmp(op->id.text, m->operation_id);
}

static struct sc_error *interrupt(struct sc_request *r, const Connect__InterruptRequest *m,
                                  Connect__InterruptResponse *response) {
    const size_t most = (size_t)r->session->n_operations + r->session->streams.n_active;
    SC_TRY_ALLOC(response->interrupted_ids = SC_NEW_N(&r->mem, char *, most));
    if (m->interrupt_type != INTERRUPT(OPERATION_ID))
        SC_TRY(sc_streams_interrupt(r, m->interrupt_type == INTERRUPT(TAG) ? m->operation_tag : NULL, response));
    for (struct sc_operation *op = r->session->operations; op; op = op->next) {
        if (state_of(op) != STATE(RUNNING) || !is_meant(op, m))
            continue;
        sc_cancel_set(&op->cancel, SC_CANCEL_USER);
        pthread_cond_broadcast(&op->changed);
        SC_TRY_ALLOC(response->interrupted_ids[response->n_interrupted_ids++] = sc_arena_strdup(&r->mem, op->id.text));
    }
    return NULL;
}

struct sc_error *sc_rpc_interrupt(struct sc_request *r, const Connect__InterruptRequest *m) {
    Connect__InterruptResponse response = CONNECT__INTERRUPT_RESPONSE__INIT;
    bool by_tag =
        m->interrupt_type == INTERRUPT(TAG) && m->interrupt_case == CONNECT__INTERRUPT_REQUEST__INTERRUPT_OPERATION_TAG;
    bool by_id = m->interrupt_type == INTERRUPT(OPERATION_ID) &&
                 m->interrupt_case == CONNECT__INTERRUPT_REQUEST__INTERRUPT_OPERATION_ID;
    if (m->interrupt_type != INTERRUPT(ALL) && !by_tag && !by_id)
        return sc_request_invalid("Interrupt names neither all operations, nor a tag, nor an operation");
    pthread_mutex_lock(&r->server->mutex);
    struct sc_error *e = interrupt(r, m, &response);
    pthread_mutex_unlock(&r->server->mutex);
    return e ? e : sc_request_reply(r, &response.base);
}

static struct sc_error *add_status(struct sc_request *r, const char *id, Connect__GetStatusResponse *response) {
    const struct sc_operation *op = find(r->session, id);
    const struct sc_ended_operation *ended = find_ended(r->session, id);
    Connect__GetStatusResponse__OperationStatus *status =
        sc_wire_new(&r->mem, &connect__get_status_response__operation_status__descriptor);
    SC_TRY_ALLOC(status);
    SC_TRY_ALLOC(status->operation_id = sc_arena_strdup(&r->mem, id));
    status->has_state = true;
    status->state = op ? state_of(op) : ended ? ended->state : STATE(UNKNOWN);
    response->operation_statuses[response->n_operation_statuses++] = status;
    return NULL;
}

static struct sc_error *add_statuses(struct sc_request *r, const Connect__GetStatusRequest__OperationStatusRequest *m,
                                     Connect__GetStatusResponse *response) {
    const struct sc_connect_session *s = r->session;
    size_t n_ended = SC_MIN(s->n_ended, (uint64_t)SC_ENDED_OPERATIONS_MAX);
    size_t n = m->n_operation_ids ? m->n_operation_ids : s->n_operations + n_ended;
    if (m->n_operation_ids > OPERATIONS_MAX)
        return sc_request_invalid(SC_F("GetStatus names more than %u operations", OPERATIONS_MAX));
    SC_TRY_ALLOC(response->operation_statuses = SC_NEW_N(&r->mem, Connect__GetStatusResponse__OperationStatus *, n));
    for (size_t i = 0; i < m->n_operation_ids; i++)
        SC_TRY(add_status(r, m->operation_ids[i], response));
    if (m->n_operation_ids)
        return NULL;
    for (const struct sc_operation *op = s->operations; op; op = op->next)
        SC_TRY(add_status(r, op->id.text, response));
    for (size_t i = 0; i < n_ended; i++)
        SC_TRY(add_status(r, s->ended[i].id.text, response));
    return NULL;
}

struct sc_error *sc_rpc_get_status(struct sc_request *r, const Connect__GetStatusRequest *m) {
    Connect__GetStatusResponse response = CONNECT__GET_STATUS_RESPONSE__INIT;
    pthread_mutex_lock(&r->server->mutex);
    struct sc_error *e = m->operation_status ? add_statuses(r, m->operation_status, &response) : NULL;
    pthread_mutex_unlock(&r->server->mutex);
    return e ? e : sc_request_reply(r, &response.base);
}
