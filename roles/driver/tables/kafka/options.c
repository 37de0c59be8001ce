#include "base/remote.h"
#include "kafka.h"
#include "roles/common/value/string/regex.h"
#include "roles/driver/session/run.h"

#define PREFIX "kafka."
#define COMMON_OPTIONS                                                                                               \
    "subscribe", "subscribePattern", "assign", "startingOffsets", "startingOffsetsByTimestamp", "startingTimestamp", \
        "startingOffsetsByTimestampStrategy", "failOnDataLoss", "includeHeaders", "minPartitions",                   \
        "maxRecordsPerPartition", SC_KAFKA_POLL_TIMEOUT, SC_KAFKA_RETRIES, SC_KAFKA_RETRY_INTERVAL

struct bound_names {
    const char *time, *times, *offsets; /* by falling precedence */
};

static const struct bound_names start_names = {"startingTimestamp", "startingOffsetsByTimestamp", "startingOffsets"};
static const struct bound_names end_names = {"endingTimestamp", "endingOffsetsByTimestamp", "endingOffsets"};

struct sc_error *sc_kafka_client_settings(struct sc_run *x, enum sc_kafka_role role, const struct sc_stream_options *o,
                                          const char *const *known, struct sc_str *ret) {
    SC_VEC(struct sc_setting) properties = {0};
    for (const struct sc_option *v = o->v; o->n && v < o->v + o->n; v++) {
        const struct sc_setting property = {sc_str_sub(v->key, strlen(PREFIX), v->key.n), v->value};
        if (sc_str_ieqc(sc_str_sub(v->key, 0, strlen(PREFIX)), PREFIX))
            SC_TRY_ALLOC(sc_vec_push(x->a, &properties, property));
        else
            sc_stream_options_check(&(struct sc_stream_options){o->owner, v, 1}, x->s->env.warner, known);
    }
    return sc_kafka_translate(x->a, role, properties.v, properties.n, x->s->env.warner, ret);
}

static struct sc_error *add_topic(struct sc_arena *a, struct sc_str name, struct sc_kafka_options *ret) {
    for (size_t i = 0; i < ret->topics.n; i++)
        if (sc_str_eqc(name, ret->topics.v[i]))
            return NULL;
    const char *copy = sc_arena_str(a, name).p;
    SC_TRY_ALLOC(copy);
    SC_TRY_ALLOC(sc_vec_push(a, &ret->topics, copy));
    return NULL;
}

static struct sc_error *parse_topics(struct sc_arena *a, const struct sc_stream_options *o, struct sc_str list,
                                     struct sc_buf *shown, struct sc_kafka_options *ret) {
    while (list.n) {
        const char *comma = memchr(list.p, ',', list.n);
        size_t n = comma ? (size_t)(comma - list.p) : list.n;
        struct sc_str name = sc_str_trim(sc_str_sub(list, 0, n));
        list = sc_str_sub(list, n + 1, list.n);
        if (name.n && !sc_kafka_is_topic(name))
            return sc_stream_option_error(o, "subscribe", "must list topics, whose names have only A-Z a-z 0-9 . _ -");
        if (name.n)
            SC_TRY(add_topic(a, name, ret));
    }
    sc_put_fmt(shown, "Subscribe[");
    for (size_t i = 0; i < ret->topics.n; i++)
        sc_put_fmt(shown, "%s%s", i ? ", " : "", ret->topics.v[i]);
    return ret->topics.n ? NULL : sc_stream_option_error(o, "subscribe", "must name a topic");
}

static struct sc_error *parse_pattern(struct sc_arena *a, const struct sc_stream_options *o, struct sc_str pattern,
                                      struct sc_buf *shown, struct sc_kafka_options *ret) {
    struct sc_regex *regex;
    if (!(pattern = sc_str_trim(pattern)).n)
        return sc_stream_option_error(o, "subscribePattern", "is empty");
    SC_TRY(sc_regex_open(pattern, "subscribePattern", &regex));
    sc_regex_close(regex);
    sc_put_fmt(shown, "SubscribePattern[" SC_STR_FMT, SC_STR_ARG(pattern));
    SC_TRY_ALLOC((ret->pattern = sc_str_c(sc_arena_printf(a, "\\A(?:" SC_STR_FMT ")\\z", SC_STR_ARG(pattern)))).p);
    return NULL;
}

static struct sc_error *parse_assignment(struct sc_arena *a, const struct sc_stream_options *o, struct sc_str json,
                                         struct sc_buf *shown, struct sc_kafka_options *ret) {
    bool is_valid;
    SC_TRY(sc_kafka_offsets_parse(a, json, true, 0, &ret->assigned, &is_valid));
    if (!is_valid || !ret->assigned.n)
        return sc_stream_option_error(o, "assign", "must be JSON such as {\"topicA\":[0,1],\"topicB\":[2]}");
    sc_put_fmt(shown, "Assign[");
    for (size_t i = 0; i < ret->assigned.n; i++) {
        sc_put_fmt(shown, "%s%s-%" PRId32, i ? ", " : "", ret->assigned.v[i].topic, ret->assigned.v[i].partition);
        SC_TRY(add_topic(a, sc_str_c(ret->assigned.v[i].topic), ret));
    }
    return NULL;
}

static struct sc_error *parse_subscription(struct sc_arena *a, const struct sc_stream_options *o,
                                           struct sc_kafka_options *ret) {
    struct sc_str topics = sc_stream_option(o, "subscribe"), pattern = sc_stream_option(o, "subscribePattern");
    struct sc_str assignment = sc_stream_option(o, "assign");
    struct sc_buf shown = {0};
    if (!!topics.p + !!pattern.p + !!assignment.p != 1)
        return SC_ERR(STREAM_OPTION, {"option", "subscribe, subscribePattern or assign"}, {"source", o->owner},
                      {"reason", "is required, and only one of them"});
    struct sc_error *e = topics.p    ? parse_topics(a, o, topics, &shown, ret)
                         : pattern.p ? parse_pattern(a, o, pattern, &shown, ret)
                                     : parse_assignment(a, o, assignment, &shown, ret);
    sc_put_u8(&shown, ']');
    if (!e && (shown.failed || !(ret->subscription = sc_arena_strndup(a, (const char *)shown.p, shown.n))))
        e = sc_error_no_memory();
    sc_buf_free(&shown);
    return e;
}

/* ret->all has the default. */
static struct sc_error *parse_bound(struct sc_arena *a, const struct sc_stream_options *o,
                                    const struct bound_names *names, struct sc_kafka_bound *ret) {
    bool is_valid;
    ret->is_time = sc_stream_option(o, names->time).p || sc_stream_option(o, names->times).p;
    if (sc_stream_option(o, names->time).p) {
        ret->option = names->time;
        return sc_stream_option_int(o, names->time, 0, INT64_MAX, &ret->all);
    }
    ret->option = ret->is_time ? names->times : names->offsets;
    struct sc_str text = sc_stream_option(o, ret->option);
    if (!text.p)
        return NULL;
    text = sc_str_trim(text);
    if (!ret->is_time && (sc_str_ieqc(text, "earliest") || sc_str_ieqc(text, "latest"))) {
        ret->all = sc_str_ieqc(text, "latest") ? SC_KAFKA_LATEST : SC_KAFKA_EARLIEST;
        return NULL;
    }
    ret->is_by_partition = true;
    SC_TRY(sc_kafka_offsets_parse(a, text, false, ret->is_time ? 0 : SC_KAFKA_EARLIEST, &ret->offsets, &is_valid));
    return is_valid ? NULL
                    : sc_stream_option_error(o, ret->option,
                                             ret->is_time ? "must be JSON such as {\"topicA\":{\"0\":1700000000000}}"
                                                          : "must be earliest, latest or JSON such as "
                                                            "{\"topicA\":{\"0\":23,\"1\":-2}}");
}

static bool mentions(const struct sc_kafka_bound *bound, int64_t edge) {
    for (size_t i = 0; i < bound->offsets.n; i++)
        if (bound->offsets.v[i].offset == edge)
            return true;
    return !bound->is_by_partition && bound->all == edge;
}

static struct sc_error *parse_bounds(struct sc_arena *a, const struct sc_stream_options *o, bool is_stream,
                                     struct sc_kafka_options *ret) {
    struct sc_str strategy = sc_stream_option(o, "startingOffsetsByTimestampStrategy");
    ret->start.all = is_stream ? SC_KAFKA_LATEST : SC_KAFKA_EARLIEST;
    ret->end.all = SC_KAFKA_LATEST;
    SC_TRY(parse_bound(a, o, &start_names, &ret->start));
    SC_TRY(parse_bound(a, o, &end_names, &ret->end));
    ret->start.requires_record = !strategy.p || sc_str_ieqc(strategy, "error");
    if (!ret->start.requires_record && !sc_str_ieqc(strategy, "latest"))
        return sc_stream_option_error(o, "startingOffsetsByTimestampStrategy", "must be error or latest");
    if (is_stream && sc_stream_option(o, ret->end.option).p)
        return sc_stream_option_error(o, ret->end.option, "is only for batch queries");
    if (!is_stream && mentions(&ret->start, SC_KAFKA_LATEST))
        return sc_stream_option_error(o, ret->start.option, "cannot be the latest offset in a batch query");
    if (mentions(&ret->end, SC_KAFKA_EARLIEST))
        return sc_stream_option_error(o, ret->end.option, "cannot be the earliest offset");
    return NULL;
}

static struct sc_error *parse_delay(const struct sc_stream_options *o, int64_t *ret_ms) {
    struct sc_str text = sc_stream_option(o, "maxTriggerDelay");
    if (!text.p || (sc_parse_ms(text, 1, ret_ms) && *ret_ms >= 0))
        return NULL;
    return sc_stream_option_error(o, "maxTriggerDelay", "must be a duration such as 30s or 15m");
}

static struct sc_error *parse_batch_limits(const struct sc_stream_options *o, struct sc_kafka_options *ret) {
    SC_TRY(sc_stream_option_int(o, "maxOffsetsPerTrigger", 1, INT64_MAX, &ret->max_batch_records));
    SC_TRY(sc_stream_option_int(o, "minOffsetsPerTrigger", 0, INT64_MAX, &ret->min_batch_records));
    if (ret->max_batch_records && ret->min_batch_records > ret->max_batch_records)
        return sc_stream_option_error(o, "minOffsetsPerTrigger", "exceeds maxOffsetsPerTrigger");
    return parse_delay(o, &ret->max_delay_ms);
}

struct sc_error *sc_kafka_parse_options(struct sc_run *x, const struct sc_option *v, uint32_t n, bool is_stream,
                                        struct sc_kafka_options *ret) {
    static const char *const of_streams[] = {COMMON_OPTIONS, "maxOffsetsPerTrigger", "minOffsetsPerTrigger",
                                             "maxTriggerDelay", NULL};
    static const char *const of_batches[] = {COMMON_OPTIONS, "endingOffsets", "endingOffsetsByTimestamp",
                                             "endingTimestamp", NULL};
    const struct sc_stream_options o = {"Kafka", v, n};
    *ret = (struct sc_kafka_options){
        .fails_on_loss = true,
        .patience = {.retries = 30, .interval_ms = 1000},
        .poll_timeout_ms = 120000,
        .max_partition_records = INT64_MAX,
        .max_delay_ms = 15 * 60000,
    };
    SC_TRY(parse_subscription(x->a, &o, ret));
    SC_TRY(parse_bounds(x->a, &o, is_stream, ret));
    SC_TRY(sc_stream_option_bool(&o, "failOnDataLoss", &ret->fails_on_loss));
    SC_TRY(sc_stream_option_bool(&o, "includeHeaders", &ret->has_headers));
    SC_TRY(sc_stream_option_int(&o, SC_KAFKA_POLL_TIMEOUT, 1, INT32_MAX, &ret->poll_timeout_ms));
    SC_TRY(sc_stream_option_int(&o, SC_KAFKA_RETRIES, 0, INT32_MAX, &ret->patience.retries));
    SC_TRY(sc_stream_option_int(&o, SC_KAFKA_RETRY_INTERVAL, 0, INT32_MAX, &ret->patience.interval_ms));
    SC_TRY(sc_stream_option_int(&o, "minPartitions", 1, SC_REPARTITION_MAX / 2, &ret->min_partitions));
    SC_TRY(sc_stream_option_int(&o, "maxRecordsPerPartition", 1, INT64_MAX, &ret->max_partition_records));
    if (is_stream)
        SC_TRY(parse_batch_limits(&o, ret));
    return sc_kafka_client_settings(x, SC_KAFKA_CONSUMER, &o, is_stream ? of_streams : of_batches, &ret->settings);
}
