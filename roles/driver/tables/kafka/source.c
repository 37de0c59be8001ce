/* An offset is Spark's JSON with the next offset of each partition. Where the query first started is kept in the file
 * "0" of the source's directory: a NUL, the line "v1", and such an offset. A partition that an offset lacks is new, and
 * is read from 0. So a subscribed partition stays in the offsets even while Kafka does not list it. */
#include "roles/driver/tables/source.h"

#include "kafka.h"
#include "roles/driver/tables/log.h"

#define INITIAL "0"
#define IDLE_RETRY_MS_MAX 100
#define QUIET_LOOK_UP_MS 1000 /* a watcher sees neither new partitions nor failures */

struct kafka_source {
    struct sc_stream_source base; /* first */
    const struct sc_kafka_options *options;
    struct sc_metadata_log log;
    enum sc_trigger trigger;
    struct sc_arena mem;
    struct sc_kafka_client *client;  /* NULL until it is needed */
    struct sc_kafka_client *watcher; /* likewise */
    struct sc_str initial;           /* .p NULL until it is needed */
    struct sc_str target;            /* of AVAILABLE_NOW; likewise */
    struct sc_arena absent_mem;
    struct sc_str absent; /* the positions of partitions that were reported as gone; .p NULL: there are none */
    sc_ms last_batch_ms;
    sc_ms looked_up_ms;
    bool is_caught_up; /* the last look-up found no new offsets */
};

static struct sc_error *connect_once(struct kafka_source *s) {
    return s->client ? NULL : sc_kafka_open(SC_KAFKA_CONSUMER, s->options->settings, &s->client);
}

static struct sc_error *parse(struct kafka_source *s, struct sc_run *x, struct sc_str json, sc_kafka_offsets *ret) {
    bool is_valid;
    SC_TRY(sc_kafka_offsets_parse(x->a, json, false, 0, ret, &is_valid));
    return is_valid ? NULL
                    : SC_ERR(STREAM_CHECKPOINT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(s->log.directory))},
                             {"reason", "it has an offset that is not one of Kafka"},
                             {"remedy", "Restore the query's sources, or start it with a new checkpoint"});
}

/* ---- the initial offsets ---- */

static struct sc_error *create_initial(struct kafka_source *s, struct sc_run *x, struct sc_str *ret) {
    sc_kafka_offsets partitions, offsets;
    struct sc_buf text = {0};
    SC_TRY(connect_once(s));
    SC_TRY(sc_kafka_find_partitions(x, s->client, s->options, true, &partitions));
    SC_TRY(sc_kafka_resolve(x, s->client, s->options, &s->options->start, &partitions, &offsets));
    sc_kafka_drop_gone(&offsets);
    SC_TRY(sc_kafka_offsets_json(x->a, &offsets, ret));
    SC_TRY(sc_log_make_directory(s->log.storage, s->log.directory));
    sc_put_bytes(&text, "\0v1\n", 4);
    sc_put_bytes(&text, ret->p, ret->n);
    return sc_log_put(&s->log, INITIAL, &text);
}

static struct sc_error *load_initial(struct kafka_source *s, struct sc_run *x) {
    struct sc_str text = {0};
    struct sc_error *e = sc_log_read(&s->log, INITIAL, x->a, x->r->cancel, &text);
    if (e) {
        SC_TRY(sc_ignore_not_found(e));
        SC_TRY(create_initial(s, x, &text));
    } else {
        text = sc_str_sub(text, 1, text.n);
        if (!sc_str_starts(text, SC_STR("{"))) /* Spark 2.1.0 wrote no version */
            SC_TRY(sc_log_check_version(&s->log, INITIAL, &text, 1));
    }
    SC_TRY_ALLOC((s->initial = sc_arena_str(&s->mem, text)).p);
    return NULL;
}

static struct sc_error *parse_start(struct kafka_source *s, struct sc_run *x, struct sc_str start,
                                    sc_kafka_offsets *ret) {
    if (!start.p && !s->initial.p)
        SC_TRY(load_initial(s, x));
    return parse(s, x, start.p ? start : s->initial, ret);
}

/* ---- the range of a batch ---- */

/* The offset in `start` of each partition of `end`. Reports partitions that are gone or have shrunk. */
static struct sc_error *align(struct kafka_source *s, struct sc_run *x, const sc_kafka_offsets *start,
                              const sc_kafka_offsets *end, sc_kafka_offsets *ret) {
    *ret = (sc_kafka_offsets){0};
    for (size_t i = 0; i < start->n; i++)
        if (!sc_kafka_offsets_find(end, &start->v[i]))
            SC_TRY(sc_kafka_report_loss(x, s->options, &start->v[i], "is gone, or no longer subscribed to"));
    for (size_t i = 0; i < end->n; i++) {
        struct sc_kafka_offset o = end->v[i];
        const struct sc_kafka_offset *known = sc_kafka_offsets_find(start, &o);
        if (known && known->offset > o.offset)
            SC_TRY(sc_kafka_report_loss(x, s->options, &o,
                                        SC_F("ends before the query's position, at offset %" PRId64 " and not %" PRId64,
                                             o.offset, known->offset)));
        o.offset = known ? known->offset : 0;
        SC_TRY_ALLOC(sc_vec_push(x->a, ret, o));
    }
    return NULL;
}

static int64_t lag_of(const sc_kafka_offsets *from, const sc_kafka_offsets *to, size_t i) {
    return SC_MAX(to->v[i].offset - from->v[i].offset, (int64_t)0);
}

static double total_lag(const sc_kafka_offsets *from, const sc_kafka_offsets *to) {
    double total = 0;
    for (size_t i = 0; i < to->n; i++)
        total += (double)lag_of(from, to, i);
    return total;
}

/* Spark's arithmetic: each partition gets its share of the limit, rounded down, and at least one record. */
static void limit_records(int64_t limit, const sc_kafka_offsets *from, sc_kafka_offsets *to) {
    double total = total_lag(from, to);
    for (size_t i = 0; i < to->n; i++) {
        int64_t lag = lag_of(from, to, i);
        double share = lag ? (double)limit * ((double)lag / total) : 0;
        if (share < (double)lag)
            to->v[i].offset = from->v[i].offset + SC_MAX((int64_t)share, (int64_t)1);
    }
}

static bool is_same(const sc_kafka_offsets *start, const sc_kafka_offsets *end) {
    for (size_t i = 0; i < end->n; i++) {
        const struct sc_kafka_offset *known = sc_kafka_offsets_find(start, &end->v[i]);
        if (!known || known->offset != end->v[i].offset)
            return false;
    }
    return start->n == end->n;
}

/* ---- the latest offsets ---- */

/* Without the partitions that were reported as gone. */
static struct sc_error *keep_present(struct kafka_source *s, struct sc_run *x, const sc_kafka_offsets *all,
                                     sc_kafka_offsets *ret) {
    sc_kafka_offsets absent = {0};
    *ret = (sc_kafka_offsets){0};
    if (s->absent.p)
        SC_TRY(parse(s, x, s->absent, &absent));
    for (size_t i = 0; i < all->n; i++)
        if (!sc_kafka_offsets_find(&absent, &all->v[i]))
            SC_TRY_ALLOC(sc_vec_push(x->a, ret, all->v[i]));
    return NULL;
}

static struct sc_error *set_absent(struct kafka_source *s, struct sc_run *x, const sc_kafka_offsets *absent) {
    struct sc_str json;
    sc_arena_reset(&s->absent_mem);
    s->absent = (struct sc_str){0};
    if (!absent->n)
        return NULL;
    SC_TRY(sc_kafka_offsets_json(x->a, absent, &json));
    SC_TRY_ALLOC((s->absent = sc_arena_str(&s->absent_mem, json)).p);
    return NULL;
}

/* Offsets do not tell a stale reply from a log that was cut and has grown again. */
static void warn_of_doubt(struct sc_run *x, const struct sc_kafka_offset *position, const char *what) {
    sc_warn(x->s->env.warner,
            "The Kafka partition %s-%" PRId32 " %s. The query goes on at offset %" PRId64
            "; if the topic was created again or truncated, the new records before that are skipped.",
            position->topic, position->partition, what, position->offset);
}

/* Compares a position with what Kafka has finally said, and adds it to `absent` if its partition is gone. `lowest` is
 * NULL if that was reported before. A log that has shrunk is read from the least end that it has had. */
static struct sc_error *reconcile(struct kafka_source *s, struct sc_run *x, const struct sc_kafka_offset *position,
                                  const struct sc_kafka_offset *lowest, sc_kafka_offsets *latest,
                                  sc_kafka_offsets *absent) {
    const struct sc_kafka_offset *end = sc_kafka_offsets_find(latest, position);
    if (!end && lowest)
        SC_TRY(sc_kafka_report_loss(x, s->options, position,
                                    SC_F("is gone, after it was read up to offset %" PRId64, position->offset)));
    if (!end)
        SC_TRY_ALLOC(sc_vec_push(x->a, absent, *position));
    else if (end->offset < position->offset && lowest)
        latest->v[end - latest->v].offset = lowest->offset;
    else if (!lowest && end->offset >= position->offset)
        warn_of_doubt(x, position, "is back");
    else if (lowest && lowest->offset < position->offset)
        warn_of_doubt(x, position, SC_F("has ended at offset %" PRId64 " for a while", lowest->offset));
    return NULL;
}

/* Does a partition that was gone end before its position? That deserves the same patience as with any other. */
static bool is_back_shorter(const sc_kafka_offsets *positions, const sc_kafka_offsets *expected,
                            const sc_kafka_offsets *latest) {
    for (size_t i = 0; i < positions->n; i++) {
        const struct sc_kafka_offset *end = sc_kafka_offsets_find(latest, &positions->v[i]);
        if (end && end->offset < positions->v[i].offset && !sc_kafka_offsets_find(expected, end))
            return true;
    }
    return false;
}

static struct sc_error *look_up_latest(struct kafka_source *s, struct sc_run *x, const sc_kafka_offsets *known,
                                       sc_kafka_offsets *ret) {
    sc_kafka_offsets positions, expected, lowest, absent = {0};
    SC_TRY(connect_once(s));
    SC_TRY(sc_kafka_select(x->a, s->options, known, &positions));
    SC_TRY(keep_present(s, x, &positions, &expected));
    SC_TRY(sc_kafka_find_latest(x, s->client, s->options, &expected, ret, &lowest));
    if (is_back_shorter(&positions, &expected, ret))
        SC_TRY(sc_kafka_find_latest(x, s->client, s->options, &positions, ret, &lowest));
    for (size_t i = 0; i < positions.n; i++)
        SC_TRY(reconcile(s, x, &positions.v[i], sc_kafka_offsets_find(&lowest, &positions.v[i]), ret, &absent));
    for (size_t i = 0; i < absent.n; i++)
        SC_TRY_ALLOC(sc_vec_push(x->a, ret, absent.v[i]));
    sc_kafka_offsets_sort(ret);
    return set_absent(s, x, &absent);
}

/* Gives up the rest of partitions that are gone, or the tasks of each micro-batch would wait for them again. */
static struct sc_error *revise_target(struct kafka_source *s, struct sc_run *x, const sc_kafka_offsets *known) {
    sc_kafka_offsets target, unread = {0}, latest, present;
    struct sc_str json;
    SC_TRY(parse(s, x, s->target, &target));
    for (size_t i = 0; i < known->n; i++) {
        const struct sc_kafka_offset *end = sc_kafka_offsets_find(&target, &known->v[i]);
        if (end && known->v[i].offset < end->offset)
            SC_TRY_ALLOC(sc_vec_push(x->a, &unread, known->v[i]));
    }
    SC_TRY(sc_kafka_edge(x, s->client, SC_KAFKA_LATEST, &unread, &latest));
    if (latest.n == unread.n)
        return NULL;
    SC_TRY(look_up_latest(s, x, known, &latest));
    SC_TRY(keep_present(s, x, &unread, &present));
    for (size_t i = 0; i < target.n; i++) {
        const struct sc_kafka_offset *position = sc_kafka_offsets_find(&unread, &target.v[i]);
        if (position && !sc_kafka_offsets_find(&present, position))
            target.v[i].offset = position->offset;
    }
    SC_TRY(sc_kafka_offsets_json(x->a, &target, &json));
    SC_TRY_ALLOC((s->target = sc_arena_str(&s->mem, json)).p);
    return NULL;
}

static struct sc_error *find_latest(struct kafka_source *s, struct sc_run *x, const sc_kafka_offsets *known,
                                    struct sc_str *ret) {
    sc_kafka_offsets latest;
    if (s->target.p)
        SC_TRY(revise_target(s, x, known));
    if ((*ret = s->target).p)
        return NULL;
    SC_TRY(look_up_latest(s, x, known, &latest));
    SC_TRY(sc_kafka_offsets_json(x->a, &latest, ret));
    if (s->trigger == SC_TRIGGER_AVAILABLE_NOW)
        SC_TRY_ALLOC((s->target = sc_arena_str(&s->mem, *ret)).p);
    return NULL;
}

/* ---- offers ---- */

static struct sc_error *add_metrics(struct sc_arena *a, const sc_kafka_offsets *end, const sc_kafka_offsets *latest,
                                    struct sc_source_offer *offer) {
    int64_t least = INT64_MAX, most = 0;
    if (!latest->n)
        return NULL;
    for (size_t i = 0; i < latest->n; i++) {
        least = SC_MIN(least, lag_of(end, latest, i));
        most = SC_MAX(most, lag_of(end, latest, i));
    }
    const struct sc_option metrics[] = {
        {SC_STR("avgOffsetsBehindLatest"),
         sc_str_c(sc_arena_printf(a, "%.1f", total_lag(end, latest) / (double)latest->n))},
        {SC_STR("maxOffsetsBehindLatest"), sc_str_c(sc_arena_printf(a, "%" PRId64, most))},
        {SC_STR("minOffsetsBehindLatest"), sc_str_c(sc_arena_printf(a, "%" PRId64, least))},
    };
    struct sc_option *copy = SC_NEW_N(a, struct sc_option, SC_COUNTOF(metrics));
    if (!copy || !metrics[0].value.p || !metrics[1].value.p || !metrics[2].value.p)
        return sc_error_no_memory();
    offer->metrics = memcpy(copy, metrics, sizeof metrics);
    offer->n_metrics = SC_COUNTOF(metrics);
    return NULL;
}

/* Does minOffsetsPerTrigger hold the batch back? Not if a log has shrunk: what it gets until the position has moved to
 * its end would be skipped. */
static bool should_wait(const struct kafka_source *s, const sc_kafka_offsets *from, const sc_kafka_offsets *latest,
                        sc_ms idle_ms) {
    for (size_t i = 0; i < latest->n; i++)
        if (latest->v[i].offset < from->v[i].offset)
            return false;
    return s->trigger == SC_TRIGGER_INTERVAL && total_lag(from, latest) < (double)s->options->min_batch_records &&
           idle_ms < s->options->max_delay_ms;
}

/* Waits for a record. *ret: none has come, and the offsets need no look-up. */
static struct sc_error *stays_quiet(struct kafka_source *s, struct sc_run *x, const sc_kafka_offsets *known,
                                    sc_ms wait_ms, bool *ret) {
    sc_kafka_offsets present;
    *ret = false;
    if (!wait_ms || !s->is_caught_up)
        return NULL;
    if (!s->watcher)
        SC_TRY(sc_kafka_open_watcher(s->options->settings, &s->watcher));
    SC_TRY(keep_present(s, x, known, &present));
    *ret = sc_kafka_stays_quiet(s->watcher, present.v, present.n, wait_ms) &&
           sc_now(x->r->clock) - s->looked_up_ms < QUIET_LOOK_UP_MS;
    return NULL;
}

static struct sc_error *offer(struct sc_stream_source *source, struct sc_run *x, struct sc_str start, sc_ms wait_ms,
                              struct sc_source_offer *ret) {
    struct kafka_source *s = (struct kafka_source *)source;
    sc_kafka_offsets known, latest, from, end;
    bool is_quiet;
    *ret = (struct sc_source_offer){.end = start};
    SC_TRY(parse_start(s, x, start, &known));
    SC_TRY(stays_quiet(s, x, &known, wait_ms, &is_quiet));
    if (is_quiet) {
        ret->latest = start;
        return add_metrics(x->a, &known, &known, ret);
    }
    const sc_ms now = sc_now(x->r->clock), idle_ms = now - s->last_batch_ms;
    SC_TRY(find_latest(s, x, &known, &ret->latest));
    SC_TRY(parse(s, x, ret->latest, &latest));
    SC_TRY(align(s, x, &known, &latest, &from));
    s->is_caught_up = start.p && is_same(&known, &latest);
    s->looked_up_ms = now;
    if (s->is_caught_up || should_wait(s, &from, &latest, idle_ms)) {
        ret->would_wait = s->is_caught_up && s->watcher && sc_kafka_is_watching(s->watcher);
        /* Without a watcher: the longer it has been idle, the less often it asks. */
        ret->retry_ms = idle_ms < IDLE_RETRY_MS_MAX ? 0 : SC_MIN(idle_ms / 10, (sc_ms)IDLE_RETRY_MS_MAX);
        return add_metrics(x->a, &from, &latest, ret);
    }
    SC_TRY(sc_kafka_skip_dropped(x, s->client, s->options, &latest, &from));
    SC_TRY(parse(s, x, ret->latest, &end));
    if (s->options->max_batch_records && s->trigger != SC_TRIGGER_ONCE)
        limit_records(s->options->max_batch_records, &from, &end);
    s->last_batch_ms = now;
    SC_TRY(sc_kafka_offsets_json(x->a, &end, &ret->end));
    return add_metrics(x->a, &end, &latest, ret);
}

static struct sc_error *read_batch(struct sc_stream_source *source, struct sc_run *x, struct sc_str start,
                                   struct sc_str end, const struct sc_relation **ret) {
    struct kafka_source *s = (struct kafka_source *)source;
    sc_kafka_offsets known, from = {0}, to = {0};
    if (end.p) {
        SC_TRY(parse_start(s, x, start, &known));
        SC_TRY(parse(s, x, end, &to));
        SC_TRY(align(s, x, &known, &to, &from));
    }
    const char *batch = sc_arena_printf(x->a, SC_STR_FMT SC_STR_FMT, (int)start.n, start.p ? start.p : "", (int)end.n,
                                        end.p ? end.p : "");
    SC_TRY_ALLOC(batch);
    return sc_kafka_relation(x, s->options, &from, &to, sc_str_c(batch), ret);
}

static void close_source(struct sc_stream_source *source) {
    struct kafka_source *s = (struct kafka_source *)source;
    sc_kafka_close(s->watcher);
    sc_kafka_close(s->client);
    sc_arena_free(&s->absent_mem);
    sc_arena_free(&s->mem);
    free(s);
}

static struct sc_error *open_source(struct sc_run *x, const struct sc_source_context *context,
                                    struct sc_stream_source **ret) {
    struct kafka_source *s = malloc(sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct kafka_source){
        .base = {.description = context->input->relation.name.p,
                 .offer = offer,
                 .read = read_batch,
                 .close = close_source},
        .options = context->input->details,
        .log = {.storage = context->storage, .directory = context->directory},
        .trigger = context->trigger,
        .last_batch_ms = sc_now(x->r->clock),
    };
    *ret = &s->base;
    return NULL;
}

static struct sc_error *describe(struct sc_run *x, struct sc_stream_input *input) {
    struct sc_kafka_options *options = SC_NEW(x->a, struct sc_kafka_options);
    SC_TRY_ALLOC(input->details = options);
    if (input->read.schema || input->read.path.n)
        return SC_ERR(
            INVALID_ARGUMENT, {"what", "Cannot read Kafka"},
            {"reason", "it takes neither a schema nor a path; use the option subscribe, and parse the column value"});
    SC_TRY(sc_kafka_parse_options(x, input->read.options, input->read.n_options, true, options));
    return sc_kafka_describe(x->a, options, &input->relation);
}

const struct sc_source_kind sc_kafka_source = {describe, open_source};
