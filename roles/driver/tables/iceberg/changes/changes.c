#include "changes.h"

#include "ancestry.h"
#include "roles/driver/tables/iceberg/read_options.h"
#include "roles/driver/tables/iceberg/scan/scan.h"

enum label { CHANGE_TYPE, CHANGE_ORDINAL, COMMIT_SNAPSHOT, LABELS };

static const struct {
    const char *name;
    enum sc_type_id type;
} labels[LABELS] = {{"_change_type", SC_T_STRING}, {"_change_ordinal", SC_T_INT}, {"_commit_snapshot_id", SC_T_LONG}};

struct range { /* each may be SC_ICEBERG_NONE; the starts are exclusive */
    int64_t start_id, end_id, start_ms, end_ms;
};

/* ---- the range ---- */

static struct sc_error *read_range(const struct sc_iceberg_table *t, struct range *ret) {
    SC_TRY(sc_iceberg_integer_option(t, SC_ICEBERG_START_ID, &ret->start_id));
    SC_TRY(sc_iceberg_integer_option(t, SC_ICEBERG_END_ID, &ret->end_id));
    SC_TRY(sc_iceberg_integer_option(t, SC_ICEBERG_START_TIME, &ret->start_ms));
    SC_TRY(sc_iceberg_integer_option(t, SC_ICEBERG_END_TIME, &ret->end_ms));
    if (ret->start_id != SC_ICEBERG_NONE && ret->start_ms != SC_ICEBERG_NONE)
        return SC_ICEBERG_ERR(t, "read",
                              "only one of " SC_ICEBERG_START_ID " and " SC_ICEBERG_START_TIME " may be given");
    if (ret->end_id != SC_ICEBERG_NONE && ret->end_ms != SC_ICEBERG_NONE)
        return SC_ICEBERG_ERR(t, "read", "only one of " SC_ICEBERG_END_ID " and " SC_ICEBERG_END_TIME " may be given");
    return ret->end_ms != SC_ICEBERG_NONE && ret->start_ms >= ret->end_ms
               ? SC_ICEBERG_ERR(t, "read", SC_ICEBERG_START_TIME " must be before " SC_ICEBERG_END_TIME)
               : NULL;
}

/* The newest of s and its ancestors that is not later; NULL if there is none. */
static const struct sc_iceberg_snapshot *ancestor_at(const struct sc_iceberg_metadata *m,
                                                     const struct sc_iceberg_snapshot *s, int64_t time_ms) {
    while (s && s->time_ms > time_ms)
        s = sc_iceberg_parent(m, s);
    return s;
}

static struct sc_error *find_end(const struct sc_iceberg_table *t, struct range range,
                                 const struct sc_iceberg_snapshot **ret) {
    const struct sc_iceberg_metadata *m = &t->metadata;
    struct sc_iceberg_point point;
    SC_TRY(sc_iceberg_choose_point(t, &point));
    if (point.is_fixed)
        return SC_ICEBERG_ERR(t, "read", "time travel does not apply to a range of snapshots");
    *ret = range.end_ms == SC_ICEBERG_NONE ? point.snapshot : ancestor_at(m, point.snapshot, range.end_ms);
    if (range.end_id == SC_ICEBERG_NONE)
        return NULL;
    if (point.snapshot == sc_iceberg_head(m, SC_STR(SC_ICEBERG_MAIN)))
        *ret = sc_iceberg_snapshot_by_id(m, range.end_id);
    while (*ret && (*ret)->id != range.end_id)
        *ret = sc_iceberg_parent(m, *ret);
    return *ret ? NULL
                : SC_ERR(ICEBERG_SNAPSHOT_NOT_FOUND, {"tableName", t->name},
                         {"snapshot", SC_F("snapshot %" PRId64 " to end with", range.end_id)});
}

static struct sc_error *find_snapshots(const struct sc_iceberg_table *t, struct range range,
                                       struct sc_iceberg_ancestry *ret) {
    const struct sc_iceberg_snapshot *end;
    SC_TRY(find_end(t, range, &end));
    const struct sc_iceberg_snapshot *before = ancestor_at(&t->metadata, end, range.start_ms);
    SC_TRY(sc_iceberg_ancestry_after(t, before ? before->id : range.start_id, end, ret));
    if (range.start_ms != SC_ICEBERG_NONE && !before && ret->n && ret->v[0]->parent_id != SC_ICEBERG_NONE)
        return SC_ICEBERG_ERR(t, "read", "snapshots after " SC_ICEBERG_START_TIME " may have expired");
    if (range.start_id == SC_ICEBERG_NONE ||
        (ret->n ? ret->v[0]->parent_id == range.start_id : end && range.end_ms != SC_ICEBERG_NONE))
        return NULL;
    return SC_ICEBERG_ERR(t, "read",
                          SC_F("the snapshot %" PRId64 " of " SC_ICEBERG_START_ID ", which is exclusive, is not an "
                               "ancestor of the last one, or snapshots between them have expired",
                               range.start_id));
}

/* Cached plans are told apart by the name. */
static struct sc_error *make_relation(const struct sc_iceberg_table *t, struct sc_iceberg_ancestry snapshots,
                                      struct sc_iceberg_rows rows, struct sc_relation **ret) {
    SC_TRY(sc_iceberg_relation(t, rows, ret));
    const int64_t first = snapshots.n ? snapshots.v[0]->id : 0,
                  last = snapshots.n ? snapshots.v[snapshots.n - 1]->id : 0;
    const int64_t identity[] = {first, last, rows.schema->id};
    (*ret)->backing.hash = sc_hash_bytes(identity, sizeof identity) | 1;
    (*ret)->name = sc_str_c(sc_arena_printf(t->a, "%s (snapshots %" PRId64 " to %" PRId64 ")", t->name, first, last));
    return (*ret)->name.p ? NULL : sc_error_no_memory();
}

/* ---- appends ---- */

struct sc_error *sc_iceberg_read_appends(const struct sc_iceberg_table *t, struct sc_relation **ret,
                                         bool *ret_is_fixed) {
    struct sc_iceberg_rows rows = {t->metadata.schema};
    struct sc_iceberg_ancestry snapshots;
    struct sc_iceberg_files files = {0};
    struct range range;
    SC_TRY(read_range(t, &range));
    if (range.start_id == SC_ICEBERG_NONE)
        return SC_ICEBERG_ERR(t, "read", "the option " SC_ICEBERG_END_ID " needs " SC_ICEBERG_START_ID);
    SC_TRY(find_snapshots(t, range, &snapshots));
    SC_TRY(sc_iceberg_fetch_changes(t, snapshots, true));
    for (size_t i = 0; i < snapshots.n; i++)
        if (sc_str_eqc(snapshots.v[i]->operation, "append"))
            SC_TRY(sc_iceberg_changed_files(t, snapshots.v[i], SC_ICEBERG_ADDED, &files.data));
    SC_TRY(sc_iceberg_make_tasks(t, files, &rows.tasks));
    *ret_is_fixed = range.end_id != SC_ICEBERG_NONE;
    return make_relation(t, snapshots, rows, ret);
}

/* ---- changes ---- */

static struct sc_error *refuse_delete_files(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *s) {
    struct sc_iceberg_manifests manifests;
    SC_TRY(sc_iceberg_manifests_of(t, s, &manifests));
    for (size_t i = 0; i < manifests.n; i++)
        if (manifests.v[i].content)
            return SC_ICEBERG_LACKS(t, SC_F("the changes of the snapshot %" PRId64 ", which has delete files", s->id));
    return NULL;
}

static struct sc_error *add_changes(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *s,
                                    size_t ordinal, enum sc_iceberg_status status, struct sc_data_files *to) {
    const char *const texts[LABELS] = {status == SC_ICEBERG_ADDED ? "INSERT" : "DELETE",
                                       sc_arena_printf(t->a, "%zu", ordinal), sc_arena_printf(t->a, "%" PRId64, s->id)};
    struct sc_iceberg_files files = {0};
    struct sc_data_files tasks;
    SC_TRY(sc_iceberg_changed_files(t, s, status, &files.data));
    SC_TRY(sc_iceberg_make_tasks(t, files, &tasks));
    for (size_t i = 0; i < tasks.n; i++) {
        for (enum label l = 0; l < LABELS; l++)
            SC_TRY(sc_iceberg_label(t->a, sc_str_c(labels[l].name), sc_str_c(texts[l]), &tasks.v[i]));
        SC_TRY_ALLOC(sc_vec_push(t->a, to, tasks.v[i]));
    }
    return NULL;
}

struct sc_error *sc_iceberg_read_changes(const struct sc_iceberg_table *t, struct sc_relation **ret,
                                         bool *ret_is_fixed) {
    struct sc_field extra[LABELS];
    struct sc_iceberg_rows rows = {t->metadata.schema, .extra = {LABELS, extra}};
    struct sc_iceberg_ancestry snapshots;
    struct range range;
    for (enum label l = 0; l < LABELS; l++) {
        extra[l] = (struct sc_field){sc_str_c(labels[l].name), sc_type_of(labels[l].type)};
        if (sc_iceberg_child(&rows.schema->root, extra[l].name))
            return SC_ICEBERG_ERR(t, "read", SC_F("it has a column %s of its own", labels[l].name));
    }
    SC_TRY(read_range(t, &range));
    SC_TRY(find_snapshots(t, range, &snapshots));
    SC_TRY(sc_iceberg_fetch_changes(t, snapshots, false));
    for (size_t i = 0, ordinal = 0; i < snapshots.n; i++) {
        if (sc_str_eqc(snapshots.v[i]->operation, "replace"))
            continue;
        SC_TRY(refuse_delete_files(t, snapshots.v[i]));
        SC_TRY(add_changes(t, snapshots.v[i], ordinal, SC_ICEBERG_DELETED, &rows.tasks));
        SC_TRY(add_changes(t, snapshots.v[i], ordinal++, SC_ICEBERG_ADDED, &rows.tasks));
    }
    *ret_is_fixed = range.end_id != SC_ICEBERG_NONE;
    return make_relation(t, snapshots, rows, ret);
}
