/* Offsets have gaps, from compaction and transactions. So a range ends with its last offset, with a record beyond it,
 * which is kept for the next range, or when the log is known to have nothing more before its end. */
#include "metrics/account/wait.h"
#include "private.h"

#define SILENCE_MS 2000               /* after which it asks whether the range still exists */
#define MESSAGE_BYTES 400             /* what librdkafka spends on a record beside its text */
#define FETCH_MEMORY_BYTES (12 << 20) /* that one fetch should take once it is unpacked */
#define FETCH_BYTES_MIN (64 << 10)

static void drop_message(struct sc_kafka_client *c) {
    if (c->cursor.message)
        c->fn.rd_kafka_message_destroy(c->cursor.message);
    c->cursor.message = NULL;
    c->cursor.is_pending = false;
}

/* Takes many at once from librdkafka, which looks the partition up and reads the clock in every call. */
static rd_kafka_message_t *next_message(struct sc_kafka_client *c, int wait_ms) {
    struct sc_kafka_cursor *r = &c->cursor;
    if (r->next_taken == r->n_taken) {
        size_t wanted = wait_ms ? 1 : SC_COUNTOF(r->taken); /* it would wait for all of them */
        ssize_t n = c->fn.rd_kafka_consume_batch(r->topic, r->read.range.partition, wait_ms, r->taken, wanted);
        r->n_taken = n > 0 ? (size_t)n : 0;
        r->next_taken = 0;
    }
    return r->next_taken < r->n_taken ? r->taken[r->next_taken++] : NULL;
}

static void stop_fetching(struct sc_kafka_client *c) {
    struct sc_kafka_cursor *r = &c->cursor;
    drop_message(c);
    while (r->next_taken < r->n_taken)
        c->fn.rd_kafka_message_destroy(r->taken[r->next_taken++]);
    if (r->is_fetching)
        (void)c->fn.rd_kafka_consume_stop(r->topic, r->read.range.partition);
    r->is_fetching = false;
    r->log_end = 0;
}

/* What is left in the queue of a partition that has vanished from the metadata refers to the partition, and so keeps
 * its broker's thread from ending. */
void sc_kafka_cursor_close(struct sc_kafka_client *c) {
    if (!c->cursor.topic)
        return;
    const char *topic = c->fn.rd_kafka_topic_name(c->cursor.topic); /* the client's copy may be freed by now */
    rd_kafka_queue_t *queue = c->fn.rd_kafka_queue_get_partition(c->handle, topic, c->cursor.read.range.partition);
    stop_fetching(c);
    if (queue) {
        for (rd_kafka_message_t *m; (m = c->fn.rd_kafka_consume_queue(queue, 0));)
            c->fn.rd_kafka_message_destroy(m);
        c->fn.rd_kafka_queue_destroy(queue);
    }
    c->fn.rd_kafka_topic_destroy(c->cursor.topic);
}

/* A failure is met again when fetching resumes. */
void sc_kafka_cursor_rest(struct sc_kafka_client *c) {
    struct sc_kafka_cursor *r = &c->cursor;
    while (r->is_fetching && !r->is_pending) {
        drop_message(c);
        r->message = next_message(c, 0);
        if (r->message && !r->message->err)
            r->is_pending = r->message->offset >= r->read.range.from;
        else if (r->message && r->message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
            r->log_end = r->message->offset;
        else
            stop_fetching(c);
    }
}

static struct sc_error *read_failure(const struct sc_kafka_client *c, const char *reason) {
    const struct sc_kafka_range *r = &c->cursor.read.range;
    return sc_kafka_failure(c, SC_F("read offset %" PRId64 " of %s-%" PRId32, r->from, r->topic, r->partition), reason);
}

static struct sc_error *start_fetching(struct sc_kafka_client *c) {
    struct sc_kafka_cursor *r = &c->cursor;
    stop_fetching(c);
    if (!r->topic)
        r->topic = c->fn.rd_kafka_topic_new(c->handle, r->read.range.topic, NULL);
    if (!r->topic || c->fn.rd_kafka_consume_start(r->topic, r->read.range.partition, r->read.range.from))
        return read_failure(c, c->fn.rd_kafka_err2str(c->fn.rd_kafka_last_error()));
    r->is_fetching = true;
    return NULL;
}

struct sc_error *sc_kafka_read_begin(struct sc_kafka_client *c, const struct sc_kafka_read *read) {
    struct sc_kafka_cursor *r = &c->cursor;
    bool continues = r->is_fetching && r->read.range.from == read->range.from;
    const char *topic = r->read.range.topic ? r->read.range.topic : sc_arena_strdup(&c->mem, read->range.topic);
    SC_TRY_ALLOC(topic);
    r->read = *read;
    r->read.range.topic = topic;
    return continues ? NULL : start_fetching(c);
}

/* The offsets that the partition has; none if it is gone. */
static struct sc_error *find_bounds(struct sc_kafka_client *c, const struct sc_cancel *cancel, int64_t *ret_first,
                                    int64_t *ret_end) {
    const struct sc_kafka_range *range = &c->cursor.read.range;
    struct sc_kafka_offset first = {range->topic, range->partition, SC_KAFKA_EARLIEST}, end = first;
    struct sc_arena mem = {0};
    sc_kafka_offsets partitions = {0};
    struct sc_error *e = sc_kafka_partitions(c, &mem, range->topic, cancel, &partitions);
    sc_arena_free(&mem);
    *ret_first = *ret_end = 0;
    if (e || partitions.n <= (size_t)range->partition)
        return e;
    end.offset = SC_KAFKA_LATEST;
    SC_TRY(sc_kafka_look_up(c, &first, 1, cancel));
    SC_TRY(sc_kafka_look_up(c, &end, 1, cancel));
    if (first.offset == SC_KAFKA_GONE || end.offset == SC_KAFKA_GONE)
        return NULL;
    *ret_first = first.offset;
    *ret_end = end.offset;
    return NULL;
}

struct sc_error *sc_kafka_loss(bool fails, const struct sc_warner *warner, const char *reason) {
    if (fails)
        return SC_ERR(KAFKA_DATA_LOSS, {"reason", reason});
    sc_warn(warner, "Kafka records may have been lost: %s. The query goes on, as failOnDataLoss is false.", reason);
    return NULL;
}

struct wait {
    sc_ms deadline_ms, check_ms; /* 0: it has not waited yet */
};

/* For when there is a sign that the range is gone. Fails if part of its rest is, or narrows it to what is left.
 * A log's start never moves back, so only a missing partition or end is worth waiting for. */
static struct sc_error *confirm_loss(struct sc_kafka_client *c, struct wait *w, const struct sc_cancel *cancel) {
    const struct sc_kafka_read *read = &c->cursor.read;
    struct sc_kafka_range *r = &c->cursor.read.range;
    int64_t first = 0, end = -1;
    for (int64_t attempt = 0; attempt <= read->patience.retries && end < r->to; attempt++) {
        SC_TRY(sc_kafka_reconnect(c, attempt ? read->patience.interval_ms : SC_KAFKA_POLL_MS, cancel));
        SC_TRY(find_bounds(c, cancel, &first, &end));
    }
    if (first <= r->from && r->to <= end)
        return NULL;
    char reason[512];
    (void)snprintf(reason, sizeof reason,
                   "the offsets from %" PRId64 " to %" PRId64 " of %s-%" PRId32 " are required, but Kafka has %s",
                   r->from, r->to, r->topic, r->partition,
                   first < end ? SC_F("only those from %" PRId64 " to %" PRId64, first, end) : "none");
    SC_TRY(sc_kafka_loss(read->fails_on_loss, read->warner, reason));
    r->from = SC_MAX(r->from, first);
    r->to = SC_MIN(r->to, end);
    *w = (struct wait){0};
    return NULL;
}

/* Keeps the connections unless the range seems to be gone, since a large fetch may be on its way. */
static struct sc_error *check_silence(struct sc_kafka_client *c, struct wait *w, const struct sc_cancel *cancel) {
    const struct sc_kafka_range *r = &c->cursor.read.range;
    int64_t first, end;
    SC_TRY(find_bounds(c, cancel, &first, &end));
    return first <= r->from && r->to <= end ? NULL : confirm_loss(c, w, cancel);
}

#define AUTO_OFFSET_RESET (-140) /* RD_KAFKA_RESP_ERR__AUTO_OFFSET_RESET, which the header of 1.6.0 lacks */

/* A message that is not a record. */
static struct sc_error *take_event(struct sc_kafka_client *c, struct wait *w, const struct sc_cancel *cancel) {
    const rd_kafka_message_t *m = c->cursor.message;
    switch ((int)m->err) {
    case RD_KAFKA_RESP_ERR__PARTITION_EOF:
        c->cursor.log_end = m->offset;
        return NULL;
    case AUTO_OFFSET_RESET:
    case RD_KAFKA_RESP_ERR_OFFSET_OUT_OF_RANGE:
    case RD_KAFKA_RESP_ERR_BROKER_NOT_AVAILABLE:
    case RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE:
    case RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION:
    case RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT:
    case RD_KAFKA_RESP_ERR_UNKNOWN_LEADER_EPOCH:
        return confirm_loss(c, w, cancel);
    default:
        return sc_kafka_is_denial(m->err) ? confirm_loss(c, w, cancel)
                                          : read_failure(c, c->fn.rd_kafka_message_errstr(m));
    }
}

/* After its queue has been full, librdkafka before 2.2 fetches again only a second later, unless another request wakes
 * the broker's thread. */
static void resume_fetching(struct sc_kafka_client *c) {
    struct sc_kafka_cursor *r = &c->cursor;
    if (r->run_records >= SC_KAFKA_AHEAD_RECORDS || r->run_bytes >= (size_t)SC_KAFKA_AHEAD_KIB * 1000) {
        rd_kafka_topic_partition_list_t *list = c->fn.rd_kafka_topic_partition_list_new(1);
        c->fn.rd_kafka_topic_partition_list_add(list, r->read.range.topic, r->read.range.partition)->offset =
            SC_KAFKA_LATEST;
        (void)c->fn.rd_kafka_offsets_for_times(c->handle, list, SC_KAFKA_POLL_MS);
        c->fn.rd_kafka_topic_partition_list_destroy(list);
    }
    r->run_records = r->run_bytes = 0;
}

/* What a fetch would best ask for, judged by the one that has just arrived in an empty queue. Large fetches save the
 * broker work, but one of small or compressed records takes a hundred times its size in memory. */
static int64_t choose_fetch_size(struct sc_kafka_client *c) {
    const struct sc_kafka_cursor *r = &c->cursor;
    const struct sc_kafka_range *range = &r->read.range;
    rd_kafka_queue_t *queue = c->fn.rd_kafka_queue_get_partition(c->handle, range->topic, range->partition);
    if (!queue)
        return c->fetch.bytes;
    const size_t n_taken = r->n_taken, records = n_taken + c->fn.rd_kafka_queue_length(queue);
    size_t sample = 0;
    c->fn.rd_kafka_queue_destroy(queue);
    for (size_t i = 0; i < n_taken; i++)
        sample += MESSAGE_BYTES + (r->taken[i]->err ? 0 : r->taken[i]->key_len + r->taken[i]->len);
    const double memory_bytes = (double)sample / (double)n_taken * (double)records;
    int64_t fitting = (int64_t)((double)c->fetch.bytes * FETCH_MEMORY_BYTES / memory_bytes);
    fitting = SC_MIN(SC_MAX(fitting, (int64_t)FETCH_BYTES_MIN), c->fetch.bytes_max);
    bool has_backlog = (range->to - range->from) / 16 > (int64_t)records;
    return fitting <= c->fetch.bytes / 3 || (has_backlog && fitting >= c->fetch.bytes * 3) ? fitting : c->fetch.bytes;
}

/* A handle keeps its size of fetches. One that has shrunk never grows again, so the changes come to an end. */
static struct sc_error *fit_fetches(struct sc_kafka_client *c, const struct sc_cancel *cancel) {
    int64_t bytes = choose_fetch_size(c);
    if (bytes == c->fetch.bytes)
        return NULL;
    if (bytes < c->fetch.bytes)
        c->fetch.bytes_max = bytes;
    c->fetch.bytes = bytes;
    return sc_kafka_reconnect(c, 0, cancel);
}

/* May return without a message. */
static struct sc_error *receive(struct sc_kafka_client *c, struct wait *w, const struct sc_cancel *cancel) {
    struct sc_kafka_cursor *r = &c->cursor;
    drop_message(c);
    if (!r->is_fetching) /* and goes on to the deadline, in case each new attempt fails at once */
        SC_TRY(start_fetching(c));
    else if ((r->message = next_message(c, 0)))
        return c->fetch.bytes && r->run_records == 1 && r->next_taken == 1 && !r->message->err ? fit_fetches(c, cancel)
                                                                                               : NULL;
    sc_ms now = sc_kafka_now_ms();
    if (!w->deadline_ms)
        *w = (struct wait){now + r->read.timeout_ms, now + SILENCE_MS};
    SC_TRY(sc_kafka_poll(c, "read records", 0, cancel));
    if (now > w->deadline_ms)
        return read_failure(c, "no record has arrived within kafkaConsumer.pollTimeoutMs");
    if (now > w->check_ms) {
        w->check_ms = now + 5 * SILENCE_MS;
        return check_silence(c, w, cancel);
    }
    resume_fetching(c);
    sc_wait_begin(SC_WAIT_NETWORK);
    r->message = next_message(c, SC_KAFKA_POLL_MS);
    sc_wait_end(0);
    return NULL;
}

struct sc_error *sc_kafka_take_headers(struct sc_kafka_client *c, struct sc_arena *a, const rd_kafka_message_t *m,
                                       struct sc_kafka_record *record) {
    SC_VEC(struct sc_kafka_header) headers = {0};
    rd_kafka_headers_t *all;
    rd_kafka_resp_err_t code = c->fn.rd_kafka_message_headers(m, &all);
    if (code == RD_KAFKA_RESP_ERR__NOENT)
        return NULL;
    if (code)
        return sc_kafka_failure(
            c,
            SC_F("read offset %" PRId64 " of %s-%" PRId32, m->offset, c->fn.rd_kafka_topic_name(m->rkt), m->partition),
            "the record's headers are corrupt");
    const char *key;
    const void *value;
    for (size_t size; !c->fn.rd_kafka_header_get_all(all, headers.n, &key, &value, &size);) {
        const struct sc_kafka_header header = {sc_str_c(key), {value, value ? size : 0}};
        SC_TRY_ALLOC(sc_vec_push(a, &headers, header));
    }
    record->headers = headers.v;
    record->n_headers = headers.n;
    return NULL;
}

static struct sc_error *take_record(struct sc_kafka_client *c) {
    struct sc_kafka_cursor *r = &c->cursor;
    const rd_kafka_message_t *m = r->message;
    rd_kafka_timestamp_type_t type;
    r->record = (struct sc_kafka_record){.key = {m->key, m->key_len}, .value = {m->payload, m->len}};
    r->record.offset = m->offset;
    r->record.timestamp_ms = c->fn.rd_kafka_message_timestamp(m, &type);
    r->record.timestamp_type = (int32_t)type - 1;
    r->is_pending = false;
    r->read.range.from = m->offset + 1;
    r->run_records++;
    r->run_bytes += m->len;
    if (!r->read.has_headers)
        return NULL;
    sc_arena_reset(&c->header_mem);
    return sc_kafka_take_headers(c, &c->header_mem, m, &r->record);
}

struct sc_error *sc_kafka_read_next(struct sc_kafka_client *c, const struct sc_cancel *cancel,
                                    const struct sc_kafka_record **ret) {
    struct sc_kafka_cursor *r = &c->cursor;
    struct sc_kafka_range *range = &r->read.range;
    struct wait wait = {0};
    *ret = NULL;
    while (range->from < range->to) {
        const rd_kafka_message_t *pending = r->is_pending ? r->message : NULL;
        if (pending ? pending->offset >= range->to : r->log_end >= range->to) {
            range->from = range->to;
        } else if (pending) {
            *ret = &r->record;
            return take_record(c);
        } else {
            SC_TRY(receive(c, &wait, cancel));
            if (r->message && r->message->err)
                SC_TRY(take_event(c, &wait, cancel));
            else if (r->message)
                r->is_pending = r->message->offset >= range->from;
        }
    }
    return NULL;
}
