/* The sources rate and rate-micro-batch: consecutive numbers with timestamps, for tests and benchmarks.
 *
 * An offset of rate is the seconds since the time in the file `0` of its directory. That of rate-micro-batch is
 * {"offset":NEXT_VALUE,"timestamp":MS_OF_THE_NEXT_BATCH}. */
#include <jansson.h>

#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/tables/generated.h"
#include "roles/driver/tables/log.h"
#include "roles/driver/tables/options.h"

#define ROWS_PER_SECOND_MAX 1000000000
#define SECONDS_MAX ((int64_t)1 << 32) /* with the above, values fit a BIGINT */
#define TIME_MS_MAX ((int64_t)1 << 52)

struct rate_options {
    bool is_by_batch;
    int64_t rows; /* of a second, or of a batch */
    int64_t partitions, ramp_up_s, first_ms, advance_ms;
};

struct rate {
    struct sc_stream_source source;
    const struct sc_source_context *context;
    const struct rate_options *o;
    int64_t created_ms;
    int64_t last_s; /* of an available-now trigger */
    bool has_offered;
    char description[128];
};

/* The values [first, first + rows), spread evenly over `span_ms` from `first_ms`. */
struct rate_batch {
    struct sc_generator generator;
    int64_t first, first_ms, span_ms;
    uint32_t partitions;
};

/* ---- options ---- */

static struct sc_error *describe(struct sc_run *x, struct sc_stream_input *input, const struct sc_stream_options *given,
                                 struct rate_options o) {
    const struct sc_field fields[] = {{SC_STR("timestamp"), sc_type_of(SC_T_TIMESTAMP), true},
                                      {SC_STR("value"), sc_type_of(SC_T_LONG), true}};
    struct rate_options *kept = SC_NEW(x->a, struct rate_options);
    SC_TRY_ALLOC(input->details = kept);
    *kept = o;
    SC_TRY(sc_stream_option_int(given, "numPartitions", 1, SC_REPARTITION_MAX, &kept->partitions));
    return sc_describe_generated(x, input, fields, SC_COUNTOF(fields));
}

static struct sc_error *describe_rate(struct sc_run *x, struct sc_stream_input *input) {
    const struct sc_stream_options given = {"the rate source", input->read.options, input->read.n_options};
    struct sc_str ramp_up = sc_stream_option(&given, "rampUpTime");
    struct rate_options o = {.rows = 1};
    int64_t ramp_up_ms = 0;
    sc_stream_options_check(&given, x->env.warner,
                            (const char *const[]){"rowsPerSecond", "rampUpTime", "numPartitions", NULL});
    SC_TRY(sc_stream_option_int(&given, "rowsPerSecond", 1, ROWS_PER_SECOND_MAX, &o.rows));
    if (ramp_up.p && (!sc_parse_ms(ramp_up, 1000, &ramp_up_ms) || ramp_up_ms < 0 || ramp_up_ms / 1000 > INT32_MAX))
        return sc_stream_option_error(&given, "rampUpTime", "must be a duration such as 10s");
    o.ramp_up_s = ramp_up_ms / 1000;
    return describe(x, input, &given, o);
}

static struct sc_error *describe_by_batch(struct sc_run *x, struct sc_stream_input *input) {
    const struct sc_stream_options given = {"the rate-micro-batch source", input->read.options, input->read.n_options};
    struct rate_options o = {.is_by_batch = true, .advance_ms = 1000};
    sc_stream_options_check(
        &given, x->env.warner,
        (const char *const[]){"rowsPerBatch", "startTimestamp", "advanceMillisPerBatch", "numPartitions", NULL});
    SC_TRY(sc_stream_option_int(&given, "rowsPerBatch", 1, TIME_MS_MAX, &o.rows));
    SC_TRY(sc_stream_option_int(&given, "startTimestamp", 0, TIME_MS_MAX, &o.first_ms));
    SC_TRY(sc_stream_option_int(&given, "advanceMillisPerBatch", 0, INT32_MAX, &o.advance_ms));
    return o.rows ? describe(x, input, &given, o) : sc_stream_option_error(&given, "rowsPerBatch", "must be specified");
}

/* ---- rows ---- */

static const struct sc_expr *with_number(struct sc_arena *a, const struct sc_expr *e, enum sc_fn fn, int64_t number) {
    const struct sc_type *type = sc_type_of(SC_T_LONG);
    const struct sc_expr *literal = e ? sc_expr_literal(a, type, (struct sc_value){.i = number}) : NULL;
    return literal ? sc_expr_call2(a, fn, type, e, literal) : NULL;
}

static const struct sc_expr *time_of(struct sc_arena *a, const struct rate_batch *b, const struct sc_expr *value) {
    int64_t rows = SC_MAX((int64_t)b->generator.rows, (int64_t)1);
    const struct sc_expr *e = with_number(a, with_number(a, value, SC_F_SUB, b->first), SC_F_MUL, b->span_ms);
    e = with_number(a, with_number(a, e, SC_F_ADD, rows / 2), SC_F_IDIV, rows);
    e = with_number(a, with_number(a, e, SC_F_ADD, b->first_ms), SC_F_MUL, 1000);
    return e ? sc_expr_call(a, SC_F_TIMESTAMP_MICROS, sc_type_of(SC_T_TIMESTAMP), &e, 1) : NULL;
}

static struct sc_error *plan_rows(const struct sc_generator *g, struct sc_opt *o, const struct sc_logical *relation,
                                  const struct sc_logical **ret) {
    const struct rate_batch *b = (const struct rate_batch *)g;
    struct sc_logical *range = SC_NEW(o->a, struct sc_logical);
    struct sc_attr *id = SC_NEW(o->a, struct sc_attr);
    const struct sc_expr **exprs = SC_NEW_N(o->a, const struct sc_expr *, relation->n_out);
    if (!range || !id || !exprs)
        return sc_error_no_memory();
    *id = (struct sc_attr){.id = o->next_id++, .name = SC_STR("value"), .type = sc_type_of(SC_T_LONG)};
    *range = (struct sc_logical){.op = SC_L_RANGE, .n_out = 1, .out = id};
    range->range.start = b->first;
    range->range.end = b->first + (int64_t)g->rows;
    range->range.step = 1;
    range->range.partitions = b->partitions;
    const struct sc_expr *value = sc_opt_attr(o->a, id);
    for (uint32_t i = 0; i < relation->n_out; i++)
        SC_TRY_ALLOC(exprs[i] = relation->relation.columns[i] ? value : time_of(o->a, b, value));
    SC_TRY_ALLOC(*ret = sc_opt_project(o, range, exprs, relation->out, relation->n_out));
    return NULL;
}

static struct sc_error *bad_offset(const struct rate *r, struct sc_str offset) {
    return SC_ERR(STREAM_CHECKPOINT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(r->context->directory))},
                  {"reason", SC_F("'" SC_STR_FMT "' is not a valid offset of %s", SC_STR_ARG(offset), r->description)},
                  {"remedy", "Restore the query's sources, or start it with a new checkpoint"});
}

static struct sc_error *make_batch(const struct rate *r, struct sc_run *x, struct rate_batch batch, int64_t end,
                                   const struct sc_relation **ret) {
    struct rate_batch *b = SC_NEW(x->a, struct rate_batch);
    SC_TRY_ALLOC(b);
    *b = batch;
    b->generator = (struct sc_generator){plan_rows, (uint64_t)SC_MAX(end - batch.first, (int64_t)0)};
    b->partitions = (uint32_t)r->o->partitions;
    return sc_generated_relation(x, r->context->input, &b->generator, ret);
}

/* ---- rate ---- */

/* While it ramps up, the rate grows by the same step each second. */
static int64_t value_at(const struct rate_options *o, int64_t seconds) {
    int64_t ramp_s = SC_MIN(seconds, o->ramp_up_s);
    return o->rows / (o->ramp_up_s + 1) * (ramp_s * (ramp_s + 1) / 2) + (seconds - ramp_s) * o->rows;
}

static struct sc_error *parse_seconds(const struct rate *r, struct sc_str offset, int64_t *ret) {
    *ret = 0;
    return !offset.p || (sc_stream_parse_int(offset, ret) && *ret >= 0 && *ret < SECONDS_MAX) ? NULL
                                                                                              : bad_offset(r, offset);
}

static struct sc_error *offer_seconds(struct sc_stream_source *s, struct sc_run *x, struct sc_str start, sc_ms wait_ms,
                                      struct sc_source_offer *ret) {
    struct rate *r = (struct rate *)s;
    int64_t age_ms = SC_MAX(x->env.now_us / 1000 - r->created_ms, (int64_t)0);
    int64_t from = 0;
    (void)wait_ms;
    SC_TRY(parse_seconds(r, start, &from));
    if (!r->has_offered || r->context->trigger != SC_TRIGGER_AVAILABLE_NOW)
        r->last_s = age_ms / 1000;
    r->has_offered = true;
    ret->end = ret->latest = sc_str_c(sc_arena_printf(x->a, "%" PRId64, SC_MAX(from, r->last_s)));
    ret->retry_ms = 1000 - age_ms % 1000;
    SC_TRY_ALLOC(ret->end.p);
    return NULL;
}

static struct sc_error *read_seconds(struct sc_stream_source *s, struct sc_run *x, struct sc_str start,
                                     struct sc_str end, const struct sc_relation **ret) {
    const struct rate *r = (struct rate *)s;
    int64_t from = 0;
    int64_t to = 0;
    SC_TRY(parse_seconds(r, start, &from));
    SC_TRY(parse_seconds(r, end, &to));
    const struct rate_batch b = {
        .first = value_at(r->o, from), .first_ms = r->created_ms + from * 1000, .span_ms = (to - from) * 1000};
    return make_batch(r, x, b, value_at(r->o, to), ret);
}

/* ---- rate-micro-batch ---- */

static struct sc_error *parse_position(const struct rate *r, struct sc_str offset, struct rate_batch *ret) {
    json_int_t value = 0;
    json_int_t time_ms = r->o->first_ms;
    json_t *json = offset.p ? json_loadb(offset.p, offset.n, 0, NULL) : NULL;
    bool is_valid = !offset.p || (json && !json_unpack(json, "{sIsI}", "offset", &value, "timestamp", &time_ms));
    json_decref(json);
    *ret = (struct rate_batch){.first = value, .first_ms = time_ms};
    is_valid &= value >= 0 && value < INT64_MAX - TIME_MS_MAX && time_ms >= 0 && time_ms <= TIME_MS_MAX;
    return is_valid ? NULL : bad_offset(r, offset);
}

static struct sc_error *offer_batch(struct sc_stream_source *s, struct sc_run *x, struct sc_str start, sc_ms wait_ms,
                                    struct sc_source_offer *ret) {
    struct rate *r = (struct rate *)s;
    struct rate_batch from;
    (void)wait_ms;
    if (r->has_offered && r->context->trigger == SC_TRIGGER_AVAILABLE_NOW)
        return NULL;
    r->has_offered = true;
    SC_TRY(parse_position(r, start, &from));
    ret->end = ret->latest = sc_str_c(sc_arena_printf(x->a, "{\"offset\":%" PRId64 ",\"timestamp\":%" PRId64 "}",
                                                      from.first + r->o->rows, from.first_ms + r->o->advance_ms));
    SC_TRY_ALLOC(ret->end.p);
    return NULL;
}

static struct sc_error *read_batch(struct sc_stream_source *s, struct sc_run *x, struct sc_str start, struct sc_str end,
                                   const struct sc_relation **ret) {
    const struct rate *r = (struct rate *)s;
    struct rate_batch from;
    struct rate_batch to;
    SC_TRY(parse_position(r, start, &from));
    SC_TRY(parse_position(r, end, &to));
    return make_batch(r, x, from, to.first, ret);
}

/* ---- opening ---- */

static void close_rate(struct sc_stream_source *s) {
    free(s);
}

static struct sc_error *find_creation_time(struct rate *r, struct sc_run *x) {
    const struct sc_metadata_log log = {r->context->storage, r->context->directory};
    struct sc_str text = {0};
    struct sc_buf file = {0};
    SC_TRY(sc_ignore_not_found(sc_log_read(&log, "0", x->a, x->r->cancel, &text)));
    if (text.p) {
        SC_TRY(sc_log_check_version(&log, "0", &text, 1));
        bool is_valid = sc_stream_parse_int(text, &r->created_ms) && r->created_ms >= 0 && r->created_ms < TIME_MS_MAX;
        return is_valid ? NULL : sc_log_corrupt(&log, "0", "it does not hold a time");
    }
    r->created_ms = x->env.now_us / 1000;
    SC_TRY(sc_log_make_directory(log.storage, log.directory));
    sc_put_fmt(&file, "v1\n%" PRId64, r->created_ms);
    return sc_log_put(&log, "0", &file);
}

static struct sc_error *open_rate(struct sc_run *x, const struct sc_source_context *context,
                                  struct sc_stream_source **ret) {
    const struct rate_options *o = context->input->details;
    struct rate *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    *r = (struct rate){{r->description, o->is_by_batch ? offer_batch : offer_seconds,
                        o->is_by_batch ? read_batch : read_seconds, NULL, close_rate},
                       context,
                       o};
    (void)snprintf(r->description, sizeof r->description,
                   o->is_by_batch ? "RatePerMicroBatchStream[rowsPerBatch=%" PRId64 "]"
                                  : "RateStreamV2[rowsPerSecond=%" PRId64 "]",
                   o->rows);
    struct sc_error *e = o->is_by_batch ? NULL : find_creation_time(r, x);
    if (e)
        free(r);
    else
        *ret = &r->source;
    return e;
}

static const struct sc_source_kind rate_source = {describe_rate, open_rate};
const struct sc_provider sc_provider_rate = {.name = "rate", .source = &rate_source};

static const struct sc_source_kind rate_micro_batch_source = {describe_by_batch, open_rate};
const struct sc_provider sc_provider_rate_micro_batch = {.name = "rate-micro-batch",
                                                         .source = &rate_micro_batch_source};
