/* The real job runs after the trial, and changes what the trial's view shows through. So once a table has changed, its
 * files are frozen and its definition is saved: `sparkc diff` then needs neither the catalog nor a listing for it. */
#include <xxhash.h>

#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"
#include "roles/driver/catalog/definition.h"
#include "roles/driver/session/catalogs.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/session/vended.h"
#include "roles/driver/tables/iceberg/catalog/pointer.h"
#include "roles/driver/tables/objects.h"

#define PROBLEM_BYTES 1024

struct recorder {
    struct sc_object_change change;
    const struct sc_storage *storage; /* of the statement, with the options of its write */
    const char *kept;
};

static struct sc_error *freeze_below(struct sc_run *x, const struct sc_storage *s, struct sc_str directory,
                                     struct sc_str name) {
    const struct sc_str path = sc_path_join(x->a, directory, name);
    SC_TRY_ALLOC(path.p);
    return sc_trial_freeze(s, path);
}

/* The log of a table format names its data files, which never change. */
static struct sc_error *freeze(struct sc_run *x, const struct sc_storage *s, const struct sc_table *t,
                               struct sc_str location) {
    if (sc_table_format_of(x->s, t->format))
        return freeze_below(x, s, location, SC_STR(SC_DELTA_LOG_DIRECTORY));
    SC_TRY(sc_trial_freeze(s, location));
    for (uint32_t i = 0; i < t->partitions.n; i++)
        if (sc_path_is_absolute(t->partitions.v[i].location) &&
            !sc_path_is_within(t->partitions.v[i].location, location, NULL))
            SC_TRY(sc_trial_freeze(s, t->partitions.v[i].location));
    return NULL;
}

static struct sc_error *keep_pointer(struct sc_run *x, struct recorder *r, const struct sc_table *t) {
    struct sc_iceberg_version version;
    SC_TRY(sc_iceberg_load(x, x->a, t, &version));
    r->kept = version.path.p;
    return NULL;
}

static struct sc_error *keep_definition(struct sc_run *x, struct recorder *r, const struct sc_table *found) {
    const struct sc_str name = sc_str_c(r->change.object.name);
    const struct sc_storage *s;
    struct sc_table t = sc_table_borrow(found);
    SC_TRY(sc_run_list_partitions(x, NULL, 0, &t));
    SC_TRY(sc_run_vend(x, SC_ACCESS_READ, &found));
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, found->options, found->n_options, x->r->cancel, &s));
    SC_TRY(freeze(x, s, &t, sc_str_c(r->change.object.location)));
    r->kept = sc_arena_printf(x->a, "%s/targets/%016" PRIx64 ".table", sc_trial_directory(s),
                              (uint64_t)XXH3_64bits(name.p, name.n));
    SC_TRY_ALLOC(r->kept);
    return sc_definition_write(s, sc_str_c(r->kept), &t);
}

static struct sc_error *keep_table(struct sc_run *x, struct recorder *r) {
    const struct sc_table *t;
    struct sc_name_parts name;
    SC_TRY(sc_name_split(x->a, sc_str_c(r->change.object.name), &name));
    SC_TRY(sc_run_find(x, &(struct sc_ast_name){.n = name.n, .parts = (struct sc_str *)(uintptr_t)name.v}, &t));
    const char *location = r->change.object.location;
    r->change.object = sc_object_of_table(x, t);
    r->change.object.n_options = 0; /* they are not redacted, and the definition has them */
    if (r->change.object.kind != SC_OBJECT_TABLE) {
        r->change.object.location = location;
        return NULL;
    }
    if (!r->change.object.location)
        r->change.object.location = location;
    return sc_trial_is_pointed_at(r->change.object.format) ? keep_pointer(x, r, t) : keep_definition(x, r, t);
}

static struct sc_error *keep_path(struct sc_run *x, struct recorder *r) {
    const struct sc_data_object *o = &r->change.object;
    const struct sc_table t = {.external = true, .format = sc_str_c(o->format), .path = sc_str_c(o->location)};
    x->reader.storage = r->storage;
    return sc_trial_is_pointed_at(o->format) ? keep_pointer(x, r, &t) : freeze(x, r->storage, &t, t.path);
}

static struct sc_error *keep_and_note(struct sc_run *x, void *arg) {
    struct recorder *r = arg;
    char problem[PROBLEM_BYTES];
    struct sc_error *e = r->change.object.name ? keep_table(x, r) : keep_path(x, r);
    if (e) {
        sc_error_message(e, problem, sizeof problem);
        sc_warn(x->s->env.warner, "sparkc diff will not be able to compare %s: %s",
                r->change.object.name ? r->change.object.name : r->change.object.location, problem);
    }
    const bool has_failed = e != NULL;
    sc_error_free(e);
    return sc_trial_note_change(r->storage, &r->change, r->kept, has_failed ? problem : NULL);
}

static struct sc_error *record(struct sc_run *x, struct sc_object_change c) {
    const struct sc_storage *s = x->reader.storage;
    const enum sc_object_kind kind = c.object.kind;
    if (c.detail && sc_path_is_within(sc_str_c(c.detail), sc_str_c(sc_trial_directory(s)), NULL)) /* a sink's */
        return sc_trial_note_change(s, &c, c.detail, NULL);
    if (kind == SC_OBJECT_OTHER || (!c.object.name && !c.object.location)) /* the console, or the program's own code */
        return NULL;
    if (c.operation == SC_OPERATION_RENAME && c.detail) {
        SC_TRY(sc_trial_note_change(s, &c, NULL, NULL));
        c.object.name = c.detail;
        c.operation = SC_OPERATION_CREATE;
    }
    if ((kind != SC_OBJECT_TABLE && kind != SC_OBJECT_PATH) || c.operation == SC_OPERATION_DROP)
        return sc_trial_note_change(s, &c, NULL, NULL);
    return sc_session_statement(x->s, NULL, SC_STR(""), keep_and_note, &(struct recorder){c, s});
}

void sc_trial_record(struct sc_run *x, const struct sc_effects *effects) {
    char reason[PROBLEM_BYTES];
    for (const struct sc_object_change *c = effects->changes; c < effects->changes + effects->n_changes; c++) {
        struct sc_error *e = c->outcome == SC_NOT_COMMITTED || c->object.is_temporary ? NULL : record(x, *c);
        if (!e)
            continue;
        sc_error_message(e, reason, sizeof reason);
        sc_warn(x->s->env.warner, "A change is missing from the trial's list of targets: %s", reason);
        sc_error_free(e);
    }
    if (effects->n_changes == SC_EFFECTS_CHANGES_MAX)
        sc_warn(x->s->env.warner, "The trial lists only the first %u changes of a statement.", SC_EFFECTS_CHANGES_MAX);
}
