/* The session reads the real data. The trial's side is a table whose option SC_TRIAL_SETTING gives its scans, on the
 * driver and on executors, the trial's view of the files. */
#include "private.h"
#include "roles/common/column/json.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/format.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/detected.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/catalog/definition.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/recording.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/tables/diverted/diverted.h"
#include "roles/driver/tables/iceberg/catalog/pointer.h"

#define TRIAL_VIEW "__sparkc_trial"
#define REAL_VIEW "__sparkc_real"
#define RECORDS "(SELECT topic, CAST(key AS BINARY) AS key, CAST(value AS BINARY) AS value FROM "

struct opening {
    struct sc_arena *a; /* of the result */
    const struct sc_storage *trial;
    const struct sc_trial_target *target;
    const struct sc_option *more;
    uint32_t n_more;
    struct sc_trial_sides *sides;
};

static struct sc_error *add(struct sc_arena *a, struct sc_option **to, uint32_t *n, const struct sc_option *options,
                            uint32_t n_options) {
    for (uint32_t i = 0; i < n_options; i++) {
        const struct sc_option copy = {sc_arena_str(a, options[i].key), sc_arena_str(a, options[i].value)};
        SC_TRY_ALLOC(copy.key.p ? copy.value.p : NULL);
        SC_TRY(sc_options_append(a, to, n, copy.key, copy.value));
    }
    return NULL;
}

/* It comes first, so that the table's credentials do not apply to the trial's directory. */
static struct sc_error *enter_trial(const struct opening *o, struct sc_option **options, uint32_t *n) {
    const struct sc_option trial = {SC_STR(SC_TRIAL_SETTING), sc_str_c(sc_trial_directory(o->trial))};
    const struct sc_option *others = *options;
    const uint32_t n_others = *n;
    *options = NULL;
    *n = 0;
    SC_TRY(add(o->a, options, n, &trial, 1));
    return add(o->a, options, n, others, n_others);
}

static struct sc_error *define(struct sc_run *x, struct sc_table t, const char *name, struct sc_trial_side *ret) {
    t.temporary = true;
    t.schema = t.catalog = SC_STR("");
    t.name = sc_str_c(name);
    *ret = (struct sc_trial_side){true, name};
    return sc_table_set_put(&x->s->temporary, &t, true, false);
}

static struct sc_error *find_real(struct sc_run *x, const struct opening *o, const struct sc_table **ret) {
    struct sc_name_parts name;
    SC_TRY(sc_name_split(x->a, sc_str_c(o->target->object.name), &name));
    return sc_run_lookup(x, &x->scope, name.v, name.n, ret);
}

static struct sc_error *exists_really(struct sc_run *x, const struct opening *o, struct sc_str path, bool *ret) {
    const struct sc_storage *s;
    *ret = false;
    if (!path.n || sc_path_is_within(path, sc_str_c(sc_trial_directory(o->trial)), NULL))
        return NULL;
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, o->more, o->n_more, x->r->cancel, &s));
    return sc_path_exists(s, path, ret);
}

/* ---- paths ---- */

/* Jobs pass these to writers too. A reader would skip or alter something with them. */
static bool is_lenient(struct sc_str format, struct sc_str key) {
    static const char *const keys[] = {"mode",
                                       "inferSchema",
                                       "mergeSchema",
                                       "samplingRatio",
                                       "autoDetect",
                                       "comment",
                                       "multiLine",
                                       "ignoreCorruptFiles",
                                       "ignoreMissingFiles",
                                       "ignoreLeadingWhiteSpace",
                                       "ignoreTrailingWhiteSpace",
                                       "ignoreSurroundingSpaces",
                                       "excludeAttribute",
                                       "pathGlobFilter"};
    for (size_t i = 0; sc_format_find(format) && i < SC_COUNTOF(keys); i++)
        if (sc_str_ieqc(key, keys[i]))
            return true;
    return false;
}

static struct sc_error *find_written(const struct opening *o, const struct sc_type **ret) {
    const struct sc_data_object *object = &o->target->object;
    const struct sc_option *json = sc_option_find(object->options, object->n_options, SC_TRIAL_COLUMNS);
    *ret = json ? sc_type_from_json(o->a, json->value) : NULL;
    if (json && (!*ret || (*ret)->id != SC_T_STRUCT))
        return SC_ERR(STORAGE_FAILED, {"action", "read the trial"}, {"path", sc_trial_directory(o->trial)},
                      {"reason", "the columns of a target are not valid; use a new directory"});
    return NULL;
}

/* The writer's options as far as a reader has them. Those that were redacted must be given again. */
static struct sc_error *reader_options(const struct opening *o, struct sc_trial_side *side) {
    const struct sc_data_object *object = &o->target->object;
    const struct sc_option no_header = {SC_STR("header"), SC_STR("false")};
    const struct sc_str format = sc_str_c(object->format);
    if (sc_format_knows_option(format, no_header.key))
        SC_TRY(add(o->a, &side->options, &side->n_options, &no_header, 1));
    for (const struct sc_option *p = object->options; p < object->options + object->n_options; p++)
        if (!memmem(p->value.p, p->value.n, "(redacted)", strlen("(redacted)")) && !is_lenient(format, p->key) &&
            (sc_is_file_system_key(p->key) || !sc_format_find(format) || sc_format_knows_option(format, p->key)))
            SC_TRY(add(o->a, &side->options, &side->n_options, p, 1));
    if (sc_option_is_on(side->options, side->n_options, "pretty")) /* its documents span lines */
        SC_TRY(add(o->a, &side->options, &side->n_options,
                   &(struct sc_option){SC_STR(SC_DETECTED_SEQUENCE), SC_STR("true")}, 1));
    return add(o->a, &side->options, &side->n_options, o->more, o->n_more);
}

static struct sc_error *open_paths(struct sc_run *x, const struct opening *o) {
    const struct sc_data_object *object = &o->target->object;
    struct sc_trial_sides *sides = o->sides;
    sides->real = (struct sc_trial_side){.path = object->location, .format = object->format};
    SC_TRY(reader_options(o, &sides->real));
    SC_TRY(find_written(o, &sides->real.written));
    sides->of_trial = sides->real;
    sides->of_trial.exists = true;
    if (o->target->kept)
        sides->of_trial.path = o->target->kept;
    SC_TRY(enter_trial(o, &sides->of_trial.options, &sides->of_trial.n_options));
    return exists_really(x, o, sc_str_c(object->location), &sides->real.exists);
}

/* ---- tables ---- */

/* The real table has the credentials for the files that the two share. */
static struct sc_error *open_pointed_at(struct sc_run *x, const struct opening *o, const struct sc_table *real) {
    struct sc_trial_side *own = &o->sides->of_trial;
    struct sc_iceberg_version version;
    SC_TRY(open_paths(x, o));
    if (!real)
        return NULL;
    o->sides->real = (struct sc_trial_side){true, o->target->object.name};
    if (!sc_trial_is_pointed_at(SC_F(SC_STR_FMT, SC_STR_ARG(real->format))))
        return NULL;
    SC_TRY(sc_iceberg_load(x, x->a, real, &version));
    for (uint32_t i = 0; i < version.n_options; i++)
        if (sc_is_file_system_key(version.options[i].key))
            SC_TRY(add(o->a, &own->options, &own->n_options, &version.options[i], 1));
    return NULL;
}

static bool has_default_locations(const struct sc_table *t) {
    for (uint32_t i = 0; i < t->partitions.n; i++)
        if (t->partitions.v[i].location.n && !sc_str_eq(t->partitions.v[i].location, t->partitions.v[i].name))
            return false;
    return true;
}

/* Spark does not update sparkc's own catalog, so there the directory tells what Spark has written. */
static struct sc_error *open_real_table(struct sc_run *x, const struct opening *o, const struct sc_table *real,
                                        const struct sc_table *own) {
    struct sc_table t = sc_table_borrow(real ? real : own);
    const bool is_shared = real && (real->catalog.n || real->in_metastore || real->is_view);
    if (is_shared || (real && (!real->partitions.is_tracked || !has_default_locations(real)))) {
        o->sides->real = (struct sc_trial_side){true, o->target->object.name};
        return NULL;
    }
    SC_TRY(exists_really(x, o, sc_str_c(o->target->object.location), &o->sides->real.exists));
    t.partitions.is_tracked = false;
    t.partitions.n = 0;
    return o->sides->real.exists ? define(x, t, REAL_VIEW, &o->sides->real) : NULL;
}

/* With its own options, a CSV table does not read back the empty strings and line breaks that were written to it. */
static struct sc_error *read_csv_as_written(const struct opening *o, const struct sc_table *t,
                                            struct sc_trial_side *side) {
    const struct sc_option needed[] = {{SC_STR("nullValue"), SC_STR(SC_TRIAL_CSV_NULL)},
                                       {SC_STR("multiLine"), SC_STR("true")}};
    for (size_t i = 0; i < SC_COUNTOF(needed) && sc_format_knows_option(t->format, SC_STR("header")); i++)
        if (!sc_option_find(t->options, t->n_options, needed[i].key.p))
            SC_TRY(add(o->a, &side->options, &side->n_options, &needed[i], 1));
    return NULL;
}

static struct sc_error *open_tables(struct sc_run *x, const struct opening *o) {
    const struct sc_table *real;
    struct sc_table own;
    SC_TRY(find_real(x, o, &real));
    if (sc_trial_is_pointed_at(o->target->object.format))
        return open_pointed_at(x, o, real);
    SC_TRY(sc_definition_read(x->a, o->trial, sc_str_c(o->target->kept), &own));
    SC_TRY(open_real_table(x, o, real, &own));
    SC_TRY(enter_trial(o, &own.options, &own.n_options));
    SC_TRY(define(x, own, TRIAL_VIEW, &o->sides->of_trial));
    SC_TRY(read_csv_as_written(o, real ? real : &own, &o->sides->real));
    return read_csv_as_written(o, &own, &o->sides->of_trial);
}

/* ---- sinks ---- */

static struct sc_error *open_sinks(struct sc_run *x, const struct opening *o) {
    const struct sc_data_object *object = &o->target->object;
    const struct sc_option merges = {SC_STR("mergeSchema"), SC_STR("true")};
    struct sc_table own = {.external = true, .format = SC_STR("parquet"), .path = sc_str_c(o->target->kept)};
    struct sc_table real = {.external = true, .format = sc_str_c(object->format)};
    struct sc_trial_side given = {0};
    enum sc_diverted_state state;
    SC_TRY(sc_diverted_state(o->trial, own.path, &state));
    o->sides->are_additions = state != SC_DIVERTED_ALL;
    SC_TRY(add(x->a, &own.options, &own.n_options, &merges, 1));
    SC_TRY(define(x, own, TRIAL_VIEW, &o->sides->of_trial));
    if (object->name) {
        o->sides->real = (struct sc_trial_side){true, object->name};
        return NULL;
    }
    if (object->kind == SC_OBJECT_JDBC_TABLE && object->location) /* the option itself is always redacted */
        SC_TRY(add(o->a, &given.options, &given.n_options,
                   &(struct sc_option){SC_STR("url"), sc_str_c(object->location)}, 1));
    SC_TRY(reader_options(o, &given));
    for (const struct sc_option *p = given.options; p < given.options + given.n_options; p++) {
        const bool is_topic = object->kind == SC_OBJECT_KAFKA_TOPIC && sc_str_ieqc(p->key, "topic");
        SC_TRY(
            sc_options_append(x->a, &real.options, &real.n_options, is_topic ? SC_STR("subscribe") : p->key, p->value));
    }
    SC_TRY(define(x, real, REAL_VIEW, &o->sides->real));
    if (object->kind == SC_OBJECT_KAFKA_TOPIC) { /* the broker chooses the rest of a record */
        o->sides->of_trial.table = RECORDS TRIAL_VIEW ")";
        o->sides->real.table = RECORDS REAL_VIEW ")";
    }
    return NULL;
}

/* ---- any target ---- */

static const char *why_skipped(const struct sc_trial_target *t) {
    if (t->is_model)
        return "it belongs to a saved model";
    switch (t->object.kind) {
    case SC_OBJECT_VIEW:
    case SC_OBJECT_SCHEMA:
    case SC_OBJECT_FUNCTION:
        return "it has no rows of its own";
    case SC_OBJECT_OTHER:
        return "only the program can read its data source";
    case SC_OBJECT_KAFKA_TOPIC:
        return t->object.external_name ? NULL : "each record names its own topic";
    case SC_OBJECT_PATH:
        return t->object.format || t->is_gone ? NULL : "its format is not known";
    default:
        return t->kept || t->is_gone ? NULL : "the trial has written no rows to it";
    }
}

static struct sc_error *open_sides(struct sc_run *x, void *arg) {
    const struct opening *o = arg;
    const struct sc_data_object *object = &o->target->object;
    const struct sc_table *real = NULL;
    if (!o->target->is_gone && object->kind != SC_OBJECT_PATH)
        return object->kind == SC_OBJECT_TABLE ? open_tables(x, o) : open_sinks(x, o);
    if (!o->target->is_gone)
        return open_paths(x, o);
    if (!object->name)
        return exists_really(x, o, sc_str_c(object->location), &o->sides->real.exists);
    SC_TRY(find_real(x, o, &real));
    o->sides->real.exists = real != NULL;
    return NULL;
}

struct sc_error *sc_trial_open_sides(struct sc_arena *a, struct sc_session *s, const struct sc_storage *trial,
                                     const struct sc_trial_target *target, const struct sc_option *more,
                                     uint32_t n_more, const struct sc_cancel *cancel, struct sc_trial_sides *ret) {
    *ret = (struct sc_trial_sides){.skipped = target->problem ? NULL : why_skipped(target)};
    if (target->problem)
        return SC_ERR(INVALID_ARGUMENT, {"what", "The trial could not record this target"},
                      {"reason", target->problem});
    return ret->skipped ? NULL
                        : sc_session_statement(s, cancel, SC_STR(""), open_sides,
                                               &(struct opening){a, trial, target, more, n_more, ret});
}
