/* RESTORE commits the difference between an old version and the newest. */
#include "maintenance.h"
#include "roles/common/storage/parallel.h"
#include "roles/driver/tables/delta/write/replace.h"

#define HIGH_WATER_MARK SC_DELTA_IDENTITY("highWaterMark")

static struct sc_error *evaluate(const struct sc_delta_transaction *t, sc_sql value, struct sc_str *ret) {
    const struct sc_value *row = SC_NEW(t->a, struct sc_value);
    struct sc_texts texts;
    SC_TRY_ALLOC(row);
    SC_TRY(sc_select_texts(t->x, (struct sc_ast_rel){SC_R_LOCAL, .local = {{0}, 1, &row}}, value, sc_sql_true(t->a),
                           &texts));
    *ret = texts.n == 1 ? texts.v[0] : SC_STR("NULL");
    return NULL;
}

static struct sc_error *set_parameter(struct sc_delta_transaction *t, const char *key, struct sc_str text) {
    return sc_json_set(t->a, &t->parameters, sc_str_c(key), text.p ? JK_STRING : JK_NULL, text.p ? text : SC_STR(""));
}

static struct sc_error *find_version(struct sc_delta_transaction *t, const struct sc_delta_snapshot **ret) {
    const struct sc_ast_maintenance *m = t->change->maintenance;
    struct sc_delta_point point = {0};
    int64_t version;
    SC_TRY(m->version ? evaluate(t, m->version, &point.version) : evaluate(t, m->timestamp, &point.timestamp));
    SC_TRY(set_parameter(t, "version", point.version));
    SC_TRY(set_parameter(t, "timestamp", point.timestamp));
    SC_TRY(sc_delta_table_history(&t->table));
    struct sc_error *e = sc_delta_table_version(&t->table, point, SC_DELTA_AT_OR_BEFORE, &version);
    if (e && (e->cls == SC_E_DELTA_TIMESTAMP_EARLY || e->cls == SC_E_DELTA_TIMESTAMP_LATE)) {
        const bool is_early = e->cls == SC_E_DELTA_TIMESTAMP_EARLY;
        sc_error_free(e);
        return is_early ? SC_DELTA_ERR(t, RESTORE_EARLY, point.timestamp.p)
                        : SC_DELTA_ERR(t, RESTORE_LATE, point.timestamp.p);
    }
    SC_TRY(e);
    const int64_t earliest = sc_delta_earliest(&t->table.log);
    if (version < earliest || version > t->snapshot->version)
        return SC_DELTA_ERR(t, RESTORE_VERSION, SC_F("%" PRId64, version),
                            SC_F("%" PRId64 " to %" PRId64, earliest, t->snapshot->version));
    return sc_delta_table_snapshot(&t->table, version, ret);
}

/* ---- the definition ---- */

/* Values that were handed out since then may live on in other tables. */
static struct sc_error *keep_identity(struct sc_arena *a, struct sc_delta_column *c, struct sc_delta_columns newest) {
    const int64_t step = sc_json_get_integer(&c->metadata, SC_DELTA_IDENTITY("step"), 0);
    if (!step)
        return NULL;
    SC_DELTA_EACH(now, newest) {
        if (!sc_json_get(&now->metadata, HIGH_WATER_MARK) ||
            !sc_str_eq(sc_delta_physical_name(now), sc_delta_physical_name(c)) ||
            sc_json_get_integer(&now->metadata, SC_DELTA_IDENTITY("step"), 0) != step)
            continue;
        const int64_t mark = sc_json_get_integer(&now->metadata, HIGH_WATER_MARK, 0);
        const int64_t old = sc_json_get_integer(&c->metadata, HIGH_WATER_MARK, mark);
        return sc_delta_set_number(a, &c->metadata, HIGH_WATER_MARK, step > 0 ? SC_MAX(mark, old) : SC_MIN(mark, old));
    }
    return NULL;
}

static struct sc_error *is_defined_alike(struct sc_arena *a, const struct sc_delta_snapshot *s,
                                         const struct sc_delta_snapshot *other, bool *ret) {
    const struct sc_delta_snapshot *both[] = {s, other};
    struct sc_str metadata[2], clustering[2];
    for (size_t i = 0; i < SC_COUNTOF(both); i++) {
        const struct sc_delta_keyed_action *domain = sc_map_get(&both[i]->domains, SC_STR(SC_DELTA_CLUSTERING_DOMAIN));
        SC_TRY(sc_json_tree_text(a, both[i]->metadata.action.tree, &metadata[i]));
        clustering[i] = domain ? sc_json_get_text(domain->action.tree, "configuration") : SC_STR("");
    }
    *ret = sc_str_eq(metadata[0], metadata[1]) && sc_str_eq(clustering[0], clustering[1]);
    return NULL;
}

static struct sc_error *restore_definition(struct sc_delta_transaction *t, const struct sc_delta_snapshot *old) {
    static const char *const ascending[] = {SC_DELTA_MAX_COLUMN_ID, SC_DELTA_PROTECTED_BEFORE};
    const struct sc_json_tree *properties = t->snapshot->metadata.properties;
    const struct sc_delta_columns newest = t->row->children;
    bool is_unchanged = false;
    if (t->table.log.committer) /* such a table cannot be redefined */
        SC_TRY(is_defined_alike(t->a, t->snapshot, old, &is_unchanged));
    if (is_unchanged)
        return NULL;
    SC_TRY(sc_delta_load_definition(t, old));
    SC_DELTA_EACH(c, t->row->children)
        SC_TRY(keep_identity(t->a, c, newest));
    for (size_t i = 0; i < SC_COUNTOF(ascending); i++)
        if (sc_json_get_integer(properties, ascending[i], 0) > sc_json_get_integer(&t->properties, ascending[i], 0))
            SC_TRY(sc_delta_set_text(t->a, &t->properties, ascending[i], sc_json_get_text(properties, ascending[i])));
    t->is_redefined = t->is_reclustered = true;
    return sc_delta_finish_definition(t);
}

/* ---- the files ---- */

static struct sc_error *subtract(struct sc_arena *a, const struct sc_delta_snapshot *all,
                                 const struct sc_delta_snapshot *except, struct sc_data_files *to) {
    struct sc_map keys = {0};
    struct sc_str key;
    for (uint32_t i = 0; i < except->n_files; i++) {
        SC_TRY(sc_delta_data_file_key(a, except->files[i], &key));
        if (!sc_map_put(a, &keys, key, to))
            return sc_error_no_memory();
    }
    for (uint32_t i = 0; i < all->n_files; i++) {
        SC_TRY(sc_delta_data_file_key(a, all->files[i], &key));
        if (!sc_map_get(&keys, key))
            SC_TRY_ALLOC(sc_vec_push(a, to, all->files[i]));
    }
    return NULL;
}

struct needed_files {
    const struct sc_delta_transaction *t;
    struct sc_map paths; /* many vectors share a file */
};

static struct sc_error *require_file(struct sc_arena *a, void *arg, size_t i) {
    const struct needed_files *needed = arg;
    const struct sc_str path = needed->paths.entries[i].key;
    struct sc_delta_log log = needed->t->table.log;
    struct sc_file_info info = {0};
    log.a = a;
    SC_TRY(sc_cancel_check(log.env.cancel));
    struct sc_error *e = sc_delta_stat(&log, path, &info);
    if (!e)
        return NULL;
    SC_TRY(sc_ignore_not_found(e));
    return SC_DELTA_ERR(needed->t, RESTORE_MISSING, SC_DELTA_TEXT(path));
}

static struct sc_error *require_added_files(struct sc_delta_transaction *t) {
    struct needed_files needed = {t};
    for (size_t i = 0; i < t->added.n; i++) {
        const struct sc_deletion_vector *v = t->added.v[i]->deleted;
        if (!sc_map_put(t->a, &needed.paths, t->added.v[i]->path, t) ||
            (v && !v->is_inline && !sc_map_put(t->a, &needed.paths, v->location, t)))
            return sc_error_no_memory();
    }
    return sc_storage_for_each(t->a, t->table.log.env.storage, t->table.log.root, needed.paths.n, require_file,
                               &needed);
}

static struct sc_error *restore_files(struct sc_delta_transaction *t, const struct sc_delta_snapshot *old) {
    SC_TRY(subtract(t->a, old, t->snapshot, &t->added));
    SC_TRY(subtract(t->a, t->snapshot, old, &t->removed));
    if (!sc_conf_flag(&t->x->s->conf, "spark.sql.files.ignoreMissingFiles", false))
        SC_TRY(require_added_files(t));
    return t->removed.n ? sc_delta_check_removable(t) : NULL;
}

static struct sc_error *commit_and_report(struct sc_delta_transaction *t, struct sc_data_files after) {
    const struct {
        const char *metric, *column;
        uint64_t value;
    } counts[] = {
        {"tableSizeAfterRestore", "table_size_after_restore", sc_delta_bytes_of(after)},
        {"numOfFilesAfterRestore", "num_of_files_after_restore", after.n},
        {"numRemovedFiles", "num_removed_files", t->removed.n},
        {"numRestoredFiles", "num_restored_files", t->added.n},
        {"removedFilesSize", "removed_files_size", sc_delta_bytes_of(t->removed)},
        {"restoredFilesSize", "restored_files_size", sc_delta_bytes_of(t->added)},
    };
    struct sc_named_count row[SC_COUNTOF(counts)];
    for (size_t i = 0; i < SC_COUNTOF(counts); i++) {
        SC_TRY(sc_delta_add_metric(t, counts[i].metric, counts[i].value));
        row[i] = (struct sc_named_count){counts[i].column, counts[i].value};
    }
    SC_TRY(sc_delta_end(t, NULL));
    return sc_select_counts(t->x, row, SC_COUNTOF(row));
}

struct sc_error *sc_delta_restore(struct sc_delta_transaction *t) {
    const struct sc_delta_snapshot *old = t->snapshot;
    t->operation = "RESTORE";
    t->reads_all = true;
    SC_TRY(find_version(t, &old));
    SC_TRY(restore_definition(t, old));
    SC_TRY(restore_files(t, old));
    return commit_and_report(t, (struct sc_data_files){old->files, old->n_files});
}
