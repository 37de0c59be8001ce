/* DataStreamReader: the options and the schema. */
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/value/string/regex.h"
#include "roles/driver/tables/options.h"
#include "roles/common/conf/refusals/refusals.h"

#define DEFAULT_MAX_FILES 1000

static struct sc_error *bad_option(const struct sc_delta_table *d, struct sc_str key, const char *expected) {
    return SC_ERR(DELTA_SOURCE_OPTION, {"path", d->log.root.p}, {"name", SC_F(SC_STR_FMT, SC_STR_ARG(key))},
                  {"detail", expected});
}

static bool *flag_named(struct sc_delta_input *in, struct sc_str key) {
    if (sc_str_ieqc(key, "ignoreChanges") || sc_str_ieqc(key, "ignoreFileDeletion"))
        return &in->ignores_changes;
    if (sc_str_ieqc(key, "ignoreDeletes"))
        return &in->ignores_deletes;
    if (sc_str_ieqc(key, "skipChangeCommits"))
        return &in->skips_changes;
    return sc_str_ieqc(key, "failOnDataLoss") ? &in->fails_on_loss : NULL;
}

static bool allows(struct sc_str key, enum sc_delta_change_kind kind) {
    return sc_str_ieqc(key, sc_delta_consent_names[kind]) ||
           (kind != SC_DELTA_RETYPED && sc_str_ieqc(key, SC_DELTA_RENAME_AND_DROP));
}

static struct sc_error *take_tracking_option(const struct sc_delta_table *d, struct sc_option o,
                                             struct sc_delta_tracking *t, bool *is_taken) {
    int64_t version;
    *is_taken = true;
    if (sc_str_ieqc(o.key, "streamingSourceTrackingId")) {
        t->id = o.value;
        return o.value.n && !memchr(o.value.p, '/', o.value.n) ? NULL : bad_option(d, o.key, "a name without slashes");
    }
    if (sc_str_ieqc(o.key, "schemaTrackingLocation") || sc_str_ieqc(o.key, "schemaLocation")) {
        if (t->location.p && !sc_str_eq(t->location, o.value))
            sc_warn(d->x->reader.warner,
                    "The stream from %s has a schemaTrackingLocation, so schemaLocation is ignored.", d->path.p);
        if (!t->location.p || sc_str_ieqc(o.key, "schemaTrackingLocation"))
            t->location = o.value;
        return o.value.n ? NULL : bad_option(d, o.key, "a directory under the checkpoint");
    }
    *is_taken = false;
    for (int kind = 0; kind < SC_DELTA_CHANGE_KINDS; kind++) {
        if (!allows(o.key, kind))
            continue;
        if (!sc_str_ieqc(o.value, "always") && (!sc_stream_parse_int(o.value, &version) || version < 0))
            return bad_option(d, o.key, "always or a version");
        if (!t->allowed[kind].p || !sc_str_ieqc(o.key, SC_DELTA_RENAME_AND_DROP))
            t->allowed[kind] = o.value;
        *is_taken = true;
    }
    return NULL;
}

static void warn_if_untracked(const struct sc_delta_table *d, const struct sc_delta_tracking *t) {
    const char *option = t->id.p ? "streamingSourceTrackingId" : NULL;
    for (int kind = 0; kind < SC_DELTA_CHANGE_KINDS; kind++)
        option = t->allowed[kind].p ? sc_delta_consent_names[kind] : option;
    if (option && !t->location.p)
        sc_warn(d->x->reader.warner,
                "The option %s has no effect on the stream from %s without schemaTrackingLocation.", option, d->path.p);
}

static struct sc_error *check_pattern(const struct sc_delta_table *d, struct sc_option o) {
    struct sc_regex *pattern;
    struct sc_error *e = sc_regex_open(o.value, "excludeRegex", &pattern);
    if (!e)
        sc_regex_close(pattern);
    if (!e || e->cls == SC_E_OUT_OF_MEMORY)
        return e;
    sc_error_free(e);
    return bad_option(d, o.key, "a regular expression");
}

static struct sc_error *take_option(const struct sc_delta_table *d, struct sc_option o, struct sc_delta_input *in) {
    bool *flag = flag_named(in, o.key);
    if (flag) {
        *flag = sc_str_ieqc(o.value, "true");
        return *flag || sc_str_ieqc(o.value, "false") ? NULL : bad_option(d, o.key, "true or false");
    }
    if (sc_str_ieqc(o.key, "maxFilesPerTrigger"))
        return sc_stream_parse_int(o.value, &in->max_files) && in->max_files > 0
                   ? NULL
                   : bad_option(d, o.key, "a positive integer");
    if (sc_str_ieqc(o.key, "maxBytesPerTrigger"))
        return sc_parse_bytes(o.value, 1, &in->max_bytes) && in->max_bytes > 0
                   ? NULL
                   : bad_option(d, o.key, "a positive size such as 10g");
    if (sc_str_ieqc(o.key, "excludeRegex")) {
        in->excluded = o.value;
        return check_pattern(d, o);
    }
    if (sc_str_ieqc(o.key, "withEventTimeOrder"))
        return sc_refuse_options(SC_STR("delta"), &o, 1);
    bool is_taken;
    SC_TRY(take_tracking_option(d, o, &in->tracking, &is_taken));
    return is_taken ? NULL : sc_options_append(d->x->a, &in->table.options, &in->table.n_options, o.key, o.value);
}

static struct sc_error *check_range(const struct sc_delta_table *d) {
    int64_t version;
    if (d->as_of.version.p || d->as_of.timestamp.p)
        return SC_ERR(DELTA_CHANGES_TIME_TRAVEL, {"path", d->log.root.p});
    if (d->partition.n)
        return SC_ERR(DELTA_NOT_ALLOWED, {"path", d->log.root.p},
                      {"name", "streams from a partition's directory; load its root, with a filter"});
    if (d->start.version.p && d->start.timestamp.p)
        return SC_ERR(DELTA_SOURCE_START_BOTH, {"path", d->log.root.p});
    if (d->start.version.p && !sc_str_ieqc(d->start.version, "latest") &&
        (!sc_stream_parse_int(d->start.version, &version) || version < 0))
        return bad_option(d, SC_STR(SC_STARTING_VERSION), "a non-negative integer or latest");
    if (d->end.version.p || d->end.timestamp.p)
        sc_warn(d->x->reader.warner,
                "The options " SC_ENDING_VERSION " and " SC_ENDING_TIMESTAMP " have no effect on the stream from %s.",
                d->path.p);
    return NULL;
}

static struct sc_error *read_options(struct sc_run *x, const struct sc_stream_input *input, struct sc_delta_input *in) {
    const struct sc_stream_read *read = &input->read;
    struct sc_table t = input->table ? sc_table_borrow(input->table) : (struct sc_table){.path = read->path};
    struct sc_delta_table d;
    for (uint32_t i = 0; i < read->n_options; i++)
        SC_TRY(sc_options_append(x->a, &t.options, &t.n_options, read->options[i].key, read->options[i].value));
    SC_TRY(sc_delta_table_open(x, &t, &d));
    SC_TRY(check_range(&d));
    SC_TRY(sc_run_location(x, d.log.root, &in->table.path));
    in->fails_on_loss = true;
    for (uint32_t i = 0; i < t.n_options; i++)
        SC_TRY(take_option(&d, t.options[i], in));
    warn_if_untracked(&d, &in->tracking);
    if (!in->max_files)
        in->max_files = in->max_bytes ? INT64_MAX : DEFAULT_MAX_FILES;
    if (!in->max_bytes)
        in->max_bytes = INT64_MAX;
    if (d.reads_changes && in->skips_changes)
        sc_warn(x->reader.warner, "The option skipChangeCommits has no effect on the change data feed of %s.",
                d.path.p);
    return NULL;
}

static struct sc_error *describe(struct sc_run *x, struct sc_stream_input *input) {
    struct sc_delta_input *in = SC_NEW(x->a, struct sc_delta_input);
    const struct sc_type *given = input->read.schema;
    const struct sc_delta_changes none = {0};
    struct sc_delta_table d;
    struct sc_relation r;
    SC_TRY_ALLOC(input->details = in);
    SC_TRY(read_options(x, input, in));
    SC_TRY(sc_delta_table_locate(x, &in->table, &d));
    struct sc_error *e = sc_delta_table_snapshot(&d, SC_DELTA_LATEST, &in->described);
    if (e && (e->cls == SC_E_PATH_NOT_FOUND || e->cls == SC_E_DELTA_TABLE_NOT_FOUND))
        return sc_error_because(SC_ERR(DELTA_SOURCE_MISSING, {"path", d.path.p}), e);
    SC_TRY(e);
    if (in->tracking.location.p)
        SC_TRY(sc_delta_describe_tracked(&d, in));
    if (!in->described->metadata.schema.n)
        return SC_ERR(DELTA_NO_SCHEMA, {"path", d.path.p});
    SC_TRY(sc_delta_relation(&d, in->described, d.reads_changes ? &none : NULL, &r));
    if (given && given->n_fields &&
        !sc_type_eq(given, &(struct sc_type){SC_T_STRUCT, .n_fields = r.schema.n, .fields = r.schema.fields}))
        return SC_ERR(DELTA_SOURCE_USER_SCHEMA, {"path", d.path.p});
    const char *name = sc_arena_printf(x->a, "DeltaSource[" SC_STR_FMT "]", SC_STR_ARG(in->table.path));
    SC_TRY_ALLOC(name);
    input->relation =
        (struct sc_relation){sc_str_c(name), r.format, .schema = r.schema, .hidden.origin_type = r.hidden.origin_type};
    return NULL;
}

const struct sc_source_kind sc_delta_source = {describe, sc_delta_open_source};
