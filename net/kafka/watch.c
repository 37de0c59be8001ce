/* Kafka has no notifications, but it holds a fetch back until there are records. So a watcher fetches at the end of the
 * partitions and drops what it gets. It needs connections of its own, since other requests would wait behind a fetch.
 */
#include "base/buf.h"
#include "private.h"

/* While nobody waits, it fetches until its queue is full. Half of that is the sign to skip ahead. */
#define SKIP_BYTES ((size_t)512 << 10)
#define SKIP_RECORDS (SC_KAFKA_AHEAD_RECORDS / 2)

struct sc_error *sc_kafka_open_watcher(struct sc_str settings, struct sc_kafka_client **ret) {
    static const char *const overrides[] = {
        "check.crcs",      "false",   "fetch.min.bytes",           "1",     "queued.max.messages.kbytes", "1024",
        "fetch.max.bytes", "1048576", "max.partition.fetch.bytes", "65536", "fetch.wait.max.ms",          "500",
    };
    struct sc_buf all = {0};
    sc_put_bytes(&all, settings.p, settings.n);
    for (size_t i = 0; i < SC_COUNTOF(overrides); i++)
        sc_put_bytes(&all, overrides[i], strlen(overrides[i]) + 1);
    struct sc_error *e = all.failed ? sc_error_no_memory()
                                    : sc_kafka_open(SC_KAFKA_CONSUMER, (struct sc_str){(char *)all.p, all.n}, ret);
    sc_buf_free(&all);
    return e;
}

void sc_kafka_watch_stop(struct sc_kafka_client *c) {
    struct sc_kafka_watch *w = &c->watch;
    for (size_t i = 0; i < w->n; i++) {
        (void)c->fn.rd_kafka_consume_stop(w->partitions[i].topic, w->partitions[i].number);
        c->fn.rd_kafka_topic_destroy(w->partitions[i].topic);
    }
    if (w->queue)
        c->fn.rd_kafka_queue_destroy(w->queue);
    free(w->partitions);
    *w = (struct sc_kafka_watch){0};
}

/* After a failure it has fewer partitions than it should, and so starts again at the next call. */
static void start(struct sc_kafka_client *c, const struct sc_kafka_offset *v, size_t n) {
    struct sc_kafka_watch *w = &c->watch;
    sc_kafka_watch_stop(c);
    w->queue = c->fn.rd_kafka_queue_new(c->handle);
    w->partitions = calloc(n, sizeof *w->partitions);
    for (size_t i = 0; w->partitions && i < n; i++) {
        rd_kafka_topic_t *topic = c->fn.rd_kafka_topic_new(c->handle, v[i].topic, NULL);
        if (!topic)
            return;
        if (c->fn.rd_kafka_consume_start_queue(topic, v[i].partition, v[i].offset, w->queue)) {
            c->fn.rd_kafka_topic_destroy(topic);
            return;
        }
        w->partitions[w->n++] = (struct sc_kafka_watched){.topic = topic, .number = v[i].partition};
    }
}

static bool watches(const struct sc_kafka_client *c, const struct sc_kafka_offset *v, size_t n) {
    const struct sc_kafka_watched *own = c->watch.partitions;
    for (size_t i = 0; i < n && n == c->watch.n; i++)
        if (own[i].number != v[i].partition || strcmp(c->fn.rd_kafka_topic_name(own[i].topic), v[i].topic) != 0)
            return false;
    return n == c->watch.n;
}

/* w->n: none. */
static size_t partition_of(const struct sc_kafka_watch *w, const rd_kafka_message_t *m) {
    size_t i = 0;
    while (i < w->n && (w->partitions[i].number != m->partition || w->partitions[i].topic != m->rkt))
        i++;
    return i;
}

enum verdict { KNOWN, NEW, FAILED };

static enum verdict judge(struct sc_kafka_watch *w, const rd_kafka_message_t *m, const struct sc_kafka_offset *v) {
    const size_t i = partition_of(w, m);
    if (i == w->n || (m->err && m->err != RD_KAFKA_RESP_ERR__PARTITION_EOF))
        return FAILED;
    if (m->err) {
        w->n_at_end += !w->partitions[i].has_reached_end;
        w->partitions[i].has_reached_end = true;
    }
    /* The offset of an end is that of the next record. It also moves with the marker of a transaction. */
    return m->offset > v[i].offset || (m->offset == v[i].offset && !m->err) ? NEW : KNOWN;
}

bool sc_kafka_is_watching(const struct sc_kafka_client *c) {
    return c->watch.n && c->watch.n_at_end == c->watch.n;
}

bool sc_kafka_stays_quiet(struct sc_kafka_client *c, const struct sc_kafka_offset *v, size_t n, sc_ms wait_ms) {
    const sc_ms deadline_ms = sc_kafka_now_ms() + wait_ms;
    size_t records = 0, bytes = 0;
    sc_kafka_forget_errors(c);
    if (!watches(c, v, n) && !c->is_refused)
        start(c, v, n);
    if (!n || !watches(c, v, n)) {
        sc_kafka_watch_stop(c);
        return false;
    }
    while (records < SKIP_RECORDS && bytes < SKIP_BYTES) {
        const sc_ms left_ms = sc_kafka_is_watching(c) ? SC_MAX(deadline_ms - sc_kafka_now_ms(), (sc_ms)0) : 0;
        rd_kafka_message_t *m = c->fn.rd_kafka_consume_queue(c->watch.queue, (int)left_ms);
        if (!m)
            return sc_kafka_is_watching(c);
        const enum verdict verdict = judge(&c->watch, m, v);
        records++;
        bytes += m->len;
        c->fn.rd_kafka_message_destroy(m);
        if (verdict == NEW)
            return false;
        if (verdict == FAILED)
            break;
    }
    sc_kafka_watch_stop(c);
    return false;
}
