#include "access/changes.h"
#include "base/map.h"
#include "dispatcher.h"
#include "metrics/events/statement.h"
#include "net/store/trial/trial.h"
#include "recording.h"
#include "roles/common/column/json.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/formats/format.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/value/string/regex.h"
#include "roles/driver/app/events.h"
#include "roles/common/value/string/redactor.h"
#include "roles/driver/app/redaction.h"
#include "roles/driver/compiler/logical.h"

#define INTERNAL_OPTIONS "fs.sparkc."

struct sc_recording {
    SC_VEC(struct sc_data_object) reads;
    SC_VEC(struct sc_object_change) changes;
    struct sc_map seen; /* of reads */
    bool are_reads_closed;
    /* Of the current change. */
    struct sc_object_change current;
    struct sc_ownership_change ownership;
    enum sc_commit_outcome outcome_before; /* the transaction's */
    bool is_described, has_outcome;
};

const char *sc_object_kind_name(enum sc_object_kind kind) {
    static const char *const names[] = {
        [SC_OBJECT_OTHER] = "data source",
        [SC_OBJECT_TABLE] = "table",
        [SC_OBJECT_VIEW] = "view",
        [SC_OBJECT_SCHEMA] = "schema",
        [SC_OBJECT_FUNCTION] = "function",
        [SC_OBJECT_PATH] = "path",
        [SC_OBJECT_JDBC_TABLE] = "JDBC table",
        [SC_OBJECT_KAFKA_TOPIC] = "Kafka topic",
        [SC_OBJECT_CATALOG] = "catalog",
        [SC_OBJECT_SERVER] = "server",
    };
    return names[kind];
}

const char *sc_change_operation_name(enum sc_change_operation operation) {
    static const char *const names[] = {
        [SC_OPERATION_CREATE] = "create",     [SC_OPERATION_REPLACE] = "replace",
        [SC_OPERATION_APPEND] = "append",     [SC_OPERATION_OVERWRITE] = "overwrite",
        [SC_OPERATION_MERGE] = "merge",       [SC_OPERATION_UPDATE] = "update",
        [SC_OPERATION_DELETE] = "delete",     [SC_OPERATION_ALTER] = "alter",
        [SC_OPERATION_TRUNCATE] = "truncate", [SC_OPERATION_DROP] = "drop",
        [SC_OPERATION_RENAME] = "rename",     [SC_OPERATION_CONVERT] = "convert",
        [SC_OPERATION_ANALYZE] = "analyze",   [SC_OPERATION_OPTIMIZE] = "optimize",
        [SC_OPERATION_RESTORE] = "restore",   [SC_OPERATION_VACUUM] = "vacuum",
        [SC_OPERATION_GENERATE] = "generate", [SC_OPERATION_PROCEDURE] = "procedure",
        [SC_OPERATION_GRANT] = "grant",
    };
    return names[operation];
}

bool sc_run_is_recorded(const struct sc_run *x) {
    const struct sc_session_env *env = &x->s->env;
    return env->on_effects || sc_runner_is_observed(env->runner) || sc_trial_directory(env->storage);
}

void sc_run_note_incomplete(struct sc_run *x) {
    x->effects.is_incomplete = true;
}

/* Most statements only analyze, and allocate nothing here. */
static struct sc_recording *recording_of(struct sc_run *x) {
    if (!x->effects.recording && !(x->effects.recording = SC_NEW(x->a, struct sc_recording)))
        sc_run_note_incomplete(x);
    return x->effects.recording;
}

/* ---- copies without secrets ---- */

static const char *shown(struct sc_run *x, struct sc_str text) {
    const char *copy = text.n ? sc_redact_copy(x->a, text, SC_EFFECTS_TEXT_BYTES_MAX) : NULL;
    x->effects.is_incomplete |= text.n && !copy;
    return copy;
}

static void copy_options(struct sc_run *x, const struct sc_data_object *from, struct sc_data_object *to) {
    const uint32_t n = sc_run_is_recorded(x) ? SC_MIN(from->n_options, SC_EFFECTS_OPTIONS_MAX) : 0;
    struct sc_option *options = n ? SC_NEW_N(x->a, struct sc_option, n) : NULL;
    to->options = options;
    to->n_options = 0;
    for (uint32_t i = 0; options && i < n; i++) {
        const struct sc_option given = from->options[i];
        if (sc_str_starts(given.key, SC_STR(INTERNAL_OPTIONS)) || sc_str_ieqc(given.key, "path"))
            continue;
        struct sc_option copy = {0};
        if (given.key.n + given.value.n <= SC_EFFECTS_TEXT_BYTES_MAX)
            copy = (struct sc_option){sc_arena_str(x->a, given.key),
                                      sc_arena_str(x->a, sc_run_redact_option(x, given.key, given.value))};
        if (copy.key.p && copy.value.p)
            options[to->n_options++] = copy;
    }
}

static struct sc_data_object copy_object(struct sc_run *x, const struct sc_data_object *from) {
    struct sc_data_object copy = *from;
    copy.name = shown(x, sc_str_c(from->name));
    copy.format = shown(x, sc_str_c(from->format));
    copy.location = shown(x, sc_str_c(from->location));
    copy.external_name = shown(x, sc_str_c(from->external_name));
    copy_options(x, from, &copy);
    return copy;
}

void sc_run_redact_setting(struct sc_run *x, struct sc_str key, struct sc_str value) {
    struct sc_regex *pattern = NULL;
    if (!sc_run_is_recorded(x))
        return;
    struct sc_error *e = sc_redaction_pattern(&x->s->conf, &pattern);
    if (e || sc_is_secret_setting(x->a, pattern, key, value))
        x->own.text = sc_str_c(sc_arena_printf(x->a, "SET " SC_STR_FMT " = " SC_REDACTED, SC_STR_ARG(key)));
    if (pattern)
        sc_regex_close(pattern);
    sc_error_free(e);
}

/* ---- changes ---- */

struct sc_object_change *sc_change_current(const struct sc_run *x) {
    return x->effects.depth && x->effects.recording ? &x->effects.recording->current : NULL;
}

bool sc_change_claims_name(const struct sc_run *x) {
    return sc_change_current(x) && x->effects.recording->ownership.how == SC_OWNERSHIP_NEW;
}

struct sc_error *sc_change_begin(struct sc_run *x, enum sc_change_operation operation,
                                 const struct sc_data_object *object) {
    if (x->effects.depth) {
        x->effects.depth++;
        return NULL;
    }
    struct sc_recording *r = recording_of(x);
    SC_TRY_ALLOC(r);
    x->effects.depth++;
    r->current =
        (struct sc_object_change){copy_object(x, object), operation, NULL, SC_NOT_COMMITTED, -1, -1, -1, -1, -1, -1};
    r->outcome_before = x->txn.outcome;
    r->is_described = r->has_outcome = false;
    struct sc_error *e = sc_run_check_change(x, operation, object, &r->ownership);
    return e ? sc_change_end(x, e) : NULL;
}

struct sc_error *sc_change_end(struct sc_run *x, struct sc_error *e) {
    struct sc_recording *r = x->effects.recording;
    if (--x->effects.depth || !r)
        return e;
    if (!r->has_outcome && !e)
        r->current.outcome = SC_COMMITTED;
    else if (!r->has_outcome && x->txn.outcome != r->outcome_before)
        r->current.outcome = x->txn.outcome;
    if (r->current.outcome == SC_COMMITTED)
        sc_run_follow_change(x, &r->ownership, r->current.detail);
    if (r->changes.n == SC_EFFECTS_CHANGES_MAX || !sc_vec_push(x->a, &r->changes, r->current))
        sc_run_note_incomplete(x);
    return e;
}

void sc_change_describe(struct sc_run *x, const struct sc_data_object *object) {
    struct sc_object_change *c = sc_change_current(x);
    if (!c || x->effects.recording->is_described)
        return;
    const struct sc_data_object before = c->object;
    x->effects.recording->is_described = true;
    c->object = copy_object(x, object);
    if (before.name)
        c->object.name = before.name;
    if (before.name && object->kind == SC_OBJECT_PATH)
        c->object.kind = before.kind;
}

void sc_change_locate(struct sc_run *x, struct sc_str location) {
    struct sc_object_change *c = sc_change_current(x);
    if (c && location.n)
        c->object.location = shown(x, location);
}

void sc_change_note_outcome(struct sc_run *x, enum sc_commit_outcome outcome) {
    struct sc_object_change *c = sc_change_current(x);
    if (!c)
        return;
    x->effects.recording->has_outcome = true;
    if (outcome != SC_NOT_COMMITTED)
        c->outcome = outcome;
}

void sc_change_note_detail(struct sc_run *x, struct sc_str detail) {
    struct sc_object_change *c = sc_change_current(x);
    if (c)
        c->detail = shown(x, detail);
}

void sc_change_note_columns(struct sc_run *x, const struct sc_logical *rows) {
    struct sc_object_change *c = sc_trial_directory(x->s->env.storage) ? sc_change_current(x) : NULL;
    if (!c || c->object.kind != SC_OBJECT_PATH || !sc_format_find(sc_str_c(c->object.format)))
        return;
    const struct sc_schema schema = {rows->n_out, SC_NEW_N(x->a, struct sc_field, rows->n_out)};
    struct sc_option *options = (struct sc_option *)(uintptr_t)c->object.options; /* not written */
    struct sc_buf json = {.failed = !schema.fields};
    for (uint32_t i = 0; !json.failed && i < schema.n; i++)
        schema.fields[i] = (struct sc_field){rows->out[i].name, rows->out[i].type, true};
    if (!json.failed)
        sc_schema_json(&json, &schema);
    struct sc_error *e = json.failed ? sc_error_no_memory()
                                     : sc_options_append(x->a, &options, &c->object.n_options, SC_STR(SC_TRIAL_COLUMNS),
                                                         (struct sc_str){(const char *)json.p, json.n});
    x->effects.is_incomplete |= e != NULL;
    c->object.options = options;
    sc_error_free(e);
    sc_buf_free(&json);
}

const char *sc_change_label(struct sc_run *x) {
    const struct sc_object_change *c = sc_change_current(x);
    if (!c)
        return NULL;
    const char *const parts[] = {c->object.format, c->object.name, c->object.external_name, c->object.location};
    struct sc_buf b = {0};
    struct sc_str text;
    for (size_t i = 0; i < SC_COUNTOF(parts); i++)
        if (parts[i])
            sc_put_fmt(&b, "%s%s", b.n ? " " : "", parts[i]);
    sc_put_fmt(&b, ", %s",
               c->operation == SC_OPERATION_PROCEDURE && c->detail ? c->detail
                                                                   : sc_change_operation_name(c->operation));
    struct sc_error *e = sc_buf_finish(&b, x->a, &text);
    const char *label = e ? NULL : text.p;
    sc_error_free(e);
    return label;
}

/* ---- reads ---- */

bool sc_run_wants_reads(const struct sc_run *x) {
    return sc_run_is_recorded(x) && !(x->effects.recording && x->effects.recording->are_reads_closed);
}

void sc_run_close_reads(struct sc_run *x) {
    if (sc_run_wants_reads(x) && recording_of(x))
        x->effects.recording->are_reads_closed = true;
}

static uint64_t hash_text(uint64_t seed, const char *text) {
    return sc_mix64(seed + 1) ^ (text ? sc_hash_bytes(text, strlen(text)) : 0);
}

/* A table format reads the table that it changes by its path. */
static bool is_target(const struct sc_object_change *c, const struct sc_data_object *read) {
    return c && read->kind == SC_OBJECT_PATH && read->location &&
           sc_str_eq(sc_str_c(read->location), sc_str_c(c->object.location)) &&
           sc_str_eq(sc_str_c(read->format), sc_str_c(c->object.format));
}

void sc_run_note_read(struct sc_run *x, const struct sc_data_object *object) {
    if (is_target(sc_change_current(x), object))
        object = &sc_change_current(x)->object;
    struct sc_recording *r = sc_run_wants_reads(x) ? recording_of(x) : NULL;
    const uint64_t key =
        hash_text(hash_text(hash_text(object->kind, object->name), object->location), object->external_name);
    if (!r || sc_map_get(&r->seen, sc_map_key_u64(&key)))
        return;
    if (r->reads.n < SC_EFFECTS_READS_MAX && sc_map_put(x->a, &r->seen, sc_map_key_u64(&key), r)) {
        const struct sc_data_object copy = copy_object(x, object);
        if (sc_vec_push(x->a, &r->reads, copy))
            return;
    }
    r->are_reads_closed = true;
    sc_run_note_incomplete(x);
}

/* ---- the end ---- */

static struct sc_statement_object event_object(const struct sc_data_object *o) {
    return (struct sc_statement_object){
        {sc_object_kind_name(o->kind), o->name, o->format, o->location, o->external_name},
        .is_temporary = o->is_temporary};
}

static struct sc_statement_object event_change(const struct sc_object_change *c, bool has_failed) {
    struct sc_statement_object to = event_object(&c->object);
    const int64_t figures[SC_FIGURE_COUNT] = {c->rows,          c->files,        c->bytes,
                                              c->inserted_rows, c->updated_rows, c->deleted_rows};
    memcpy(to.figures, figures, sizeof figures);
    to.fields[SC_FIELD_OPERATION] = sc_change_operation_name(c->operation);
    to.fields[SC_FIELD_DETAIL] = c->detail;
    to.fields[SC_FIELD_OUTCOME] = c->outcome == SC_COMMITTED        ? SC_STATEMENT_COMMITTED
                                  : c->outcome == SC_COMMIT_UNKNOWN ? "unknown"
                                  : has_failed                      ? "not committed"
                                                                    : "unchanged";
    return to;
}

static void hide_in_object(struct sc_redactor *r, struct sc_arena *a, struct sc_statement_object *o) {
    static const enum sc_statement_field named_by_user[] = {SC_FIELD_NAME, SC_FIELD_LOCATION, SC_FIELD_EXTERNAL_NAME,
                                                            SC_FIELD_DETAIL};
    for (size_t i = 0; i < SC_COUNTOF(named_by_user); i++) {
        const char **field = &o->fields[named_by_user[i]];
        *field = *field ? sc_redactor_apply(r, a, sc_str_c(*field)).p : NULL;
    }
}

/* For the listener bus, which gets it when the owner's execution ends. */
static void add_to_execution(struct sc_run *x, const struct sc_effects *effects) {
    const uint32_t n = effects->n_reads + effects->n_changes;
    struct sc_statement_object *objects = n ? SC_NEW_N(x->a, struct sc_statement_object, n) : NULL;
    struct sc_statement_info to = {effects->kind,
                                   effects->user,
                                   effects->text,
                                   objects,
                                   objects ? objects + effects->n_reads : NULL,
                                   .is_incomplete = effects->is_incomplete || (n && !objects)};
    for (; objects && to.n_reads < effects->n_reads; to.n_reads++)
        objects[to.n_reads] = event_object(&effects->reads[to.n_reads]);
    for (; objects && to.n_changes < effects->n_changes; to.n_changes++)
        objects[to.n_reads + to.n_changes] = event_change(&effects->changes[to.n_changes], effects->error != NULL);
    struct sc_redactor redactor = {sc_string_pattern(&x->s->conf)};
    to.text = to.text ? sc_redactor_apply(&redactor, x->a, sc_str_c(to.text)).p : NULL;
    for (uint32_t i = 0; objects && i < n; i++)
        hide_in_object(&redactor, x->a, &objects[i]);
    sc_redactor_close(&redactor);
    sc_execution_add_statement(x->s->env.runner, x->owner, redactor.pattern, &to);
}

void sc_run_report_effects(struct sc_run *x, const struct sc_error *why) {
    static const struct sc_recording nothing;
    const struct sc_recording *r = x->effects.recording ? x->effects.recording : &nothing;
    const struct sc_session_env *env = &x->s->env;
    if (!sc_run_is_recorded(x) || !(x->effects.kind || r->reads.n || r->changes.n))
        return;
    struct sc_effects effects = {
        .kind = x->effects.kind ? x->effects.kind
                : r->changes.n  ? "WRITE"
                                : "SELECT",
        .text = shown(x, sc_str_trim(x->owner->text)),
        .user = shown(x, env->user),
        .session = x->own.properties.session,
        .is_nested = x->effects.is_nested,
        .started_us = x->effects.started_us,
        .elapsed_ms = sc_now(env->clock) - x->own.started,
        .error = why,
        .reads = r->reads.v,
        .changes = r->changes.v,
        .n_reads = (uint32_t)r->reads.n,
        .n_changes = (uint32_t)r->changes.n,
    };
    effects.is_incomplete = x->effects.is_incomplete;
    if (sc_runner_is_observed(env->runner))
        add_to_execution(x, &effects);
    if (sc_trial_directory(env->storage))
        x->s->dispatcher->record_trial(x, &effects);
    if (env->on_effects)
        env->on_effects(env->effects_arg, &effects);
}
