/* The subscribed partitions and their ends. A broker that restarts may deny topics, list only some, or report an old
 * end, so a reply that lacks something which the query knows of is not believed at once. */
#include "kafka.h"
#include "roles/common/value/string/regex.h"
#include "roles/driver/session/run.h"

static bool is_named(const struct sc_kafka_options *o, const struct sc_kafka_offset *partition) {
    if (o->assigned.n)
        return sc_kafka_offsets_find(&o->assigned, partition);
    for (size_t i = 0; i < o->topics.n; i++)
        if (!strcmp(o->topics.v[i], partition->topic))
            return true;
    return false;
}

struct sc_error *sc_kafka_select(struct sc_arena *a, const struct sc_kafka_options *o, const sc_kafka_offsets *all,
                                 sc_kafka_offsets *ret) {
    struct sc_regex *regex = NULL;
    struct sc_error *e = NULL;
    bool matches = false;
    *ret = (sc_kafka_offsets){0};
    if (o->pattern.p)
        SC_TRY(sc_regex_open(o->pattern, "subscribePattern", &regex));
    for (size_t i = 0; i < all->n && !e; i++) {
        struct sc_str topic = sc_str_c(all->v[i].topic);
        if (!regex)
            matches = is_named(o, &all->v[i]);
        else if (!i || topic.p != all->v[i - 1].topic)
            e = sc_regex_find(regex, a, &topic, &matches);
        if (!e && matches && !sc_vec_push(a, ret, all->v[i]))
            e = sc_error_no_memory();
    }
    if (regex)
        sc_regex_close(regex);
    return e;
}

/* What one round of replies says. */
struct listing {
    sc_kafka_offsets partitions;
    const char *unknown_topic; /* a subscribed one without partitions, or NULL */
};

static struct sc_error *list(struct sc_run *x, struct sc_kafka_client *c, const struct sc_kafka_options *o,
                             struct listing *ret) {
    sc_kafka_offsets all = {0}, *found = &ret->partitions;
    size_t n = 0;
    ret->unknown_topic = NULL;
    if (o->pattern.p)
        SC_TRY(sc_kafka_partitions(c, x->a, NULL, x->r->cancel, &all));
    for (size_t i = 0; i < o->topics.n; i++) {
        const size_t before = all.n;
        SC_TRY(sc_kafka_partitions(c, x->a, o->topics.v[i], x->r->cancel, &all));
        if (all.n == before)
            ret->unknown_topic = o->topics.v[i];
    }
    SC_TRY(sc_kafka_select(x->a, o, &all, found));
    for (size_t i = 0; i < found->n; i++) {
        if (found->v[i].partition < 0)
            ret->unknown_topic = found->v[i].topic;
        else
            found->v[n++] = found->v[i];
    }
    found->n = n;
    sc_kafka_offsets_sort(found);
    return NULL;
}

/* ---- the partitions to start with ---- */

/* Names a topic or a partition that the listing lacks, in `text`; NULL if it is complete. */
static const char *find_missing(const struct listing *l, const sc_kafka_offsets *expected, char *text, size_t size) {
    if (l->unknown_topic)
        return sc_fmt_into(text, size, "the topic %s", l->unknown_topic);
    for (size_t i = 0; i < expected->n; i++)
        if (!sc_kafka_offsets_find(&l->partitions, &expected->v[i]))
            return sc_fmt_into(text, size, "the partition %s-%" PRId32, expected->v[i].topic, expected->v[i].partition);
    return NULL;
}

static struct sc_error *expect(struct sc_arena *a, const struct sc_kafka_options *o, const sc_kafka_offsets *more,
                               sc_kafka_offsets *expected) {
    sc_kafka_offsets selected;
    SC_TRY(sc_kafka_select(a, o, more, &selected));
    for (size_t i = 0; i < selected.n; i++)
        SC_TRY_ALLOC(sc_vec_push(a, expected, selected.v[i]));
    sc_kafka_offsets_sort(expected);
    return NULL;
}

/* For a listing that has stayed incomplete. What the options name must exist; anything else was listed, and is lost. */
static struct sc_error *report_missing(struct sc_run *x, const struct sc_kafka_options *o, const struct listing *l,
                                       const sc_kafka_offsets *named, const sc_kafka_offsets *listed) {
    struct listing required = {l->partitions, o->assigned.n ? l->unknown_topic : NULL};
    char text[SC_KAFKA_TOPIC_MAX + 64];
    for (size_t i = 0; i < o->topics.n && !o->assigned.n; i++)
        if (!sc_kafka_offsets_find(listed, &(struct sc_kafka_offset){.topic = o->topics.v[i]}))
            required.unknown_topic = o->topics.v[i];
    if (find_missing(&required, named, text, sizeof text))
        return SC_ERR(KAFKA, {"action", SC_F("read %s", text)},
                      {"reason", "it does not exist; check the name, or raise " SC_KAFKA_RETRIES " to wait for it"});
    for (size_t i = 0; i < listed->n; i++)
        if (!sc_kafka_offsets_find(&l->partitions, &listed->v[i]))
            SC_TRY(sc_kafka_report_loss(x, o, &listed->v[i], "is gone"));
    if (l->unknown_topic && o->pattern.p)
        return sc_kafka_loss(o->fails_on_loss, x->s->env.warner,
                             SC_F("the topic %s has no partitions", l->unknown_topic));
    if (!listed->n)
        sc_warn(x->s->env.warner, "No Kafka topic matches %s, so the query reads no records.", o->subscription);
    return NULL;
}

/* A batch would skip a partition that the listing lacks, and a stream would later read it from its beginning. Where
 * that is wrong, a second listing over new connections has to confirm the first. A batch also doubts an empty one. */
struct sc_error *sc_kafka_find_partitions(struct sc_run *x, struct sc_kafka_client *c, const struct sc_kafka_options *o,
                                          bool is_stream, sc_kafka_offsets *ret) {
    const bool starts_at_earliest = !o->start.is_by_partition && o->start.all == SC_KAFKA_EARLIEST;
    const bool needs_second = !o->assigned.n && !(is_stream && starts_at_earliest);
    const char *missing = NULL;
    char text[SC_KAFKA_TOPIC_MAX + 64];
    sc_kafka_offsets named = {0}, listed = {0};
    struct listing l;
    SC_TRY(expect(x->a, o, &o->assigned, &named));
    SC_TRY(expect(x->a, o, &o->start.offsets, &named));
    SC_TRY(expect(x->a, o, &o->end.offsets, &named));
    for (int64_t attempt = 0;; attempt++) {
        SC_TRY(list(x, c, o, &l));
        SC_TRY(expect(x->a, o, &l.partitions, &listed));
        missing = find_missing(&l, &named, text, sizeof text);
        if (!missing)
            missing = find_missing(&l, &listed, text, sizeof text);
        if (!missing && !is_stream && !listed.n)
            missing = "any topic that matches subscribePattern";
        if (attempt == o->patience.retries || (!missing && (attempt || !needs_second)))
            break;
        if (missing)
            sc_warn(x->s->env.warner, "Kafka does not list %s. In case a broker is restarting, it is asked again (%s).",
                    missing, SC_KAFKA_RETRIES);
        SC_TRY(sc_kafka_reconnect(c, missing ? o->patience.interval_ms : 0, x->r->cancel));
    }
    *ret = l.partitions;
    return missing ? report_missing(x, o, &l, &named, &listed) : NULL;
}

/* ---- their ends ---- */

struct sc_error *sc_kafka_find_latest(struct sc_run *x, struct sc_kafka_client *c, const struct sc_kafka_options *o,
                                      const sc_kafka_offsets *expected, sc_kafka_offsets *ret,
                                      sc_kafka_offsets *ret_lowest) {
    *ret_lowest = (sc_kafka_offsets){0};
    for (size_t i = 0; i < expected->n; i++)
        SC_TRY_ALLOC(sc_vec_push(x->a, ret_lowest, expected->v[i]));
    for (int64_t attempt = 0;; attempt++) {
        struct listing l;
        bool is_doubtful = false;
        SC_TRY(list(x, c, o, &l));
        SC_TRY(sc_kafka_edge(x, c, SC_KAFKA_LATEST, &l.partitions, ret));
        for (size_t i = 0; i < expected->n; i++) {
            const struct sc_kafka_offset *latest = sc_kafka_offsets_find(ret, &expected->v[i]);
            is_doubtful |= !latest || latest->offset < expected->v[i].offset;
            if (latest)
                ret_lowest->v[i].offset = SC_MIN(ret_lowest->v[i].offset, latest->offset);
        }
        if (!is_doubtful || attempt == o->patience.retries)
            return NULL;
        SC_TRY(sc_kafka_reconnect(c, o->patience.interval_ms, x->r->cancel));
    }
}
