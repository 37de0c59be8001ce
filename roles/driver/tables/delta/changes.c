#include "changes.h"

#include "roles/common/conf/flag.h"
#include "roles/common/value/text.h"

struct file_change { /* what one commit does to one path; each may be NULL */
    struct sc_data_file *added, *removed;
    bool lacks_partition;
};

struct reader {
    struct sc_delta_visitor visitor;
    struct sc_delta_table *table; /* NULL for a stream, which has `inspect` and `file_time_us` instead */
    struct sc_delta_changes *result;
    struct sc_arena *a;
    sc_delta_inspector *inspect;
    void *inspect_arg;
    int64_t file_time_us;
    struct commit_changes {
        struct sc_map by_path; /* of file_change */
        SC_VEC(struct sc_data_file *) change_files;
        struct sc_delta_action info;
        struct sc_str version, timestamp;
    } commit;
};

/* ---- schemas ---- */

/* Does every field of `was` still have its name and its data? The readers of files check widened types. */
static bool is_readable(const struct sc_type *was, const struct sc_column_mapping *was_mapped,
                        const struct sc_type *now, const struct sc_column_mapping *now_mapped, bool is_widened) {
    if (!was_mapped->n_children || !now_mapped->n_children)
        return sc_type_eq(was, now) || (sc_type_is_string(was) && sc_type_is_string(now)) || was->id == SC_T_VOID ||
               (is_widened && !was->n_fields && !now->n_fields) || (was->id == SC_T_STRUCT && !was->n_fields);
    for (uint32_t i = 0; i < was->n_fields; i++) {
        const struct sc_column_mapping *old = &was_mapped->children[i];
        const struct sc_column_mapping *kept = sc_column_mapping_find(now_mapped, old->name, i);
        const struct sc_field *field = kept ? &now->fields[kept - now_mapped->children] : NULL;
        if (!field || !sc_str_eq(kept->physical_name, old->physical_name) ||
            (was->fields[i].nullable && !field->nullable) ||
            !is_readable(was->fields[i].type, old, field->type, kept, is_widened))
            return false;
    }
    return was->id == now->id;
}

bool sc_delta_is_readable(const struct sc_delta_metadata *was, const struct sc_delta_metadata *now, bool may_widen) {
    const struct sc_type old_row = {SC_T_STRUCT, .n_fields = was->schema.n, .fields = was->schema.fields};
    const struct sc_type new_row = {SC_T_STRUCT, .n_fields = now->schema.n, .fields = now->schema.fields};
    bool fits = was->n_partition == now->n_partition &&
                is_readable(&old_row, &was->columns, &new_row, &now->columns, may_widen);
    for (uint32_t i = 0; fits && i < was->n_partition; i++)
        fits = sc_str_eq(was->schema.fields[was->partition[i]].name, now->schema.fields[now->partition[i]].name);
    return fits;
}

static struct sc_error *check_metadata(const struct reader *r, const struct sc_delta_metadata *was, int64_t version,
                                       enum sc_error_class incompatible) {
    const struct sc_delta_metadata *now = &r->result->snapshot->metadata;
    const struct sc_param params[] = {{"path", r->table->log.root.p},
                                      {"version", SC_F("%" PRId64, version)},
                                      {"schemaVersion", SC_F("%" PRId64, r->result->snapshot->version)}};
    if (!sc_delta_is_enabled(was, "delta.enableChangeDataFeed"))
        return SC_ERR(DELTA_MISSING_CHANGE_DATA, params[0], params[1]);
    return sc_delta_is_readable(was, now, now->is_widened) ? NULL
                                                           : sc_error_new(incompatible, params, SC_COUNTOF(params));
}

/* A protocol or metaData action within the range. */
static struct sc_error *check_action(struct reader *r, const struct sc_json_tree *action) {
    struct sc_delta_visitor *v = &r->visitor;
    struct sc_delta_metadata m = r->result->snapshot->metadata;
    const bool is_protocol = sc_str_eqc(action->key, "protocol");
    SC_TRY(sc_delta_keep_action(v, action, v->scratch, is_protocol ? &m.protocol : &m.action));
    SC_TRY(sc_delta_metadata_parse(v->scratch, v->log, &m));
    return is_protocol ? NULL : check_metadata(r, &m, v->version, SC_E_DELTA_CHANGES_SCHEMA_CHANGE);
}

/* ---- commits ---- */

static struct sc_error *note_file(struct reader *r, const struct sc_json_tree *action) {
    struct sc_data_file *file;
    SC_TRY(sc_delta_data_file(&r->visitor, action, r->a, &file));
    if (sc_str_eqc(action->key, "cdc"))
        return sc_vec_push(r->a, &r->commit.change_files, file) ? NULL : sc_error_no_memory();
    struct file_change *c = sc_map_get(&r->commit.by_path, file->path);
    if (!c && (!(c = SC_NEW(r->a, struct file_change)) || !sc_map_put(r->a, &r->commit.by_path, file->path, c)))
        return sc_error_no_memory();
    *(sc_str_eqc(action->key, "add") ? &c->added : &c->removed) = file;
    c->lacks_partition |= !sc_json_get(action, "partitionValues") && r->result->snapshot->metadata.n_partition;
    return NULL;
}

static struct sc_error *visit(struct sc_delta_visitor *v, const struct sc_json_tree *action) {
    struct reader *r = SC_CONTAINER_OF(v, struct reader, visitor);
    if (r->inspect)
        SC_TRY(r->inspect(r->inspect_arg, v, action));
    if (sc_str_eqc(action->key, "add") || sc_str_eqc(action->key, "remove"))
        return sc_str_eqc(sc_json_get_text(action, "dataChange"), "false") ? NULL : note_file(r, action);
    if (sc_str_eqc(action->key, "cdc"))
        return note_file(r, action);
    if (sc_str_eqc(action->key, "commitInfo"))
        return sc_delta_keep_action(v, action, r->a, &r->commit.info);
    const bool redefines = sc_str_eqc(action->key, "metaData") || sc_str_eqc(action->key, "protocol");
    return redefines && r->table ? check_action(r, action) : NULL;
}

/* `type` is NULL for a change file. */
static struct sc_error *emit(struct reader *r, struct sc_delta_file logged, const char *type) {
    const struct sc_data_file file = logged.file;
    const struct sc_option added[] = {{SC_STR(SC_DELTA_FILE_CHANGE), sc_str_c(type)},
                                      {SC_STR(SC_DELTA_COMMIT_VERSION), r->commit.version},
                                      {SC_STR(SC_DELTA_COMMIT_TIMESTAMP), r->commit.timestamp}};
    struct sc_delta_file *kept = SC_NEW(r->a, struct sc_delta_file);
    struct sc_file_info info = {.size = file.size};
    SC_TRY_ALLOC(kept);
    if (!file.size)
        SC_TRY(sc_delta_stat(r->visitor.log, file.path, &info));
    *kept = logged;
    struct sc_data_file *copy = &kept->file;
    copy->size = info.size;
    copy->statistics = SC_STR(""); /* they need not hold for deleted rows */
    copy->n_constants += SC_COUNTOF(added);
    SC_TRY_ALLOC(copy->constants = SC_NEW_N(r->a, struct sc_option, copy->n_constants));
    memcpy(copy->constants, added, sizeof added);
    memcpy(copy->constants + SC_COUNTOF(added), file.constants, file.n_constants * sizeof *added);
    return sc_vec_push(r->a, &r->result->files, copy) ? NULL : sc_error_no_memory();
}

/* The rows that are in one vector and not in the other. */
static struct sc_error *emit_difference(struct reader *r, const struct sc_data_file *file,
                                        const struct sc_deletion_vector *in, const struct sc_deletion_vector *not_in,
                                        const char *type) {
    struct sc_delta_file part = *sc_delta_file_of(file);
    part.file.selected = in;
    part.file.deleted = not_in;
    return in ? emit(r, part, type) : NULL;
}

static struct sc_error *emit_change(struct reader *r, const struct file_change *c) {
    if (c->added && c->removed && (c->added->deleted || c->removed->deleted)) {
        SC_TRY(emit_difference(r, c->added, c->added->deleted, c->removed->deleted, "delete"));
        return emit_difference(r, c->added, c->removed->deleted, c->added->deleted, "insert");
    }
    if (c->lacks_partition)
        return sc_delta_corrupt(&r->visitor, "or an earlier one has no partitionValues, which the change feed needs");
    if (c->removed)
        SC_TRY(emit(r, *sc_delta_file_of(c->removed), "delete"));
    return c->added ? emit(r, *sc_delta_file_of(c->added), "insert") : NULL;
}

/* A MERGE may rewrite files in which it then changes no row, and so writes no change file. */
static bool changes_nothing(const struct sc_json_tree *info) {
    const struct sc_json_tree *metrics = sc_json_get(info, "operationMetrics");
    return sc_str_eqc(sc_json_get_text(info, "operation"), "MERGE") &&
           !sc_json_get_integer(metrics, "numTargetRowsInserted", -1) &&
           !sc_json_get_integer(metrics, "numTargetRowsUpdated", -1) &&
           !sc_json_get_integer(metrics, "numTargetRowsDeleted", -1);
}

static void reverse(const struct sc_data_file **files, size_t from, size_t to) {
    for (; from + 1 < to; from++, to--) {
        const struct sc_data_file *first = files[from];
        files[from] = files[to - 1];
        files[to - 1] = first;
    }
}

static struct sc_error *set_constants(struct reader *r, int64_t version) {
    const struct sc_json_tree *info = r->commit.info.tree;
    char text[SC_TEXT_MAX + 1];
    int64_t time_us;
    if (r->table)
        SC_TRY(sc_delta_commit_time(&r->table->history, sc_delta_find_commit(r->visitor.log, version), info, &time_us));
    else if (__builtin_mul_overflow(sc_json_get_integer(info, "inCommitTimestamp", r->file_time_us / 1000), 1000,
                                    &time_us))
        return sc_delta_corrupt(&r->visitor, "or an earlier one has an invalid inCommitTimestamp");
    const size_t n = sc_text_timestamp(text, time_us, NULL);
    text[n] = 'Z';
    SC_TRY_ALLOC((r->commit.timestamp = sc_arena_str(r->a, (struct sc_str){text, n + 1})).p);
    SC_TRY_ALLOC((r->commit.version = sc_str_c(sc_arena_printf(r->a, "%" PRId64, version))).p);
    return NULL;
}

static struct sc_error *end_commit(struct sc_delta_visitor *v) {
    struct reader *r = SC_CONTAINER_OF(v, struct reader, visitor);
    struct commit_changes *c = &r->commit;
    const size_t first = r->result->files.n;
    SC_TRY(set_constants(r, v->version));
    for (size_t i = 0; i < c->change_files.n; i++)
        SC_TRY(emit(r, *sc_delta_file_of(c->change_files.v[i]), NULL));
    const bool has_data_changes = !c->change_files.n && !changes_nothing(c->info.tree);
    for (uint32_t i = 0; has_data_changes && i < c->by_path.live; i++)
        SC_TRY(emit_change(r, c->by_path.entries[i].value));
    reverse(r->result->files.v, first, r->result->files.n); /* the whole list is reversed in the end */
    *c = (struct commit_changes){0};
    return NULL;
}

/* ---- streams ---- */

struct sc_error *sc_delta_changes_of_commit(const struct sc_delta_log *log, const struct sc_delta_commit *commit,
                                            sc_delta_inspector *inspect, void *arg, struct sc_delta_changes *ret) {
    struct reader r = {{visit, end_commit, log}, NULL, ret, log->a, inspect, arg, commit->file.mtime_us};
    SC_TRY(sc_delta_read_commits(&r.visitor, commit, 1));
    reverse(ret->files.v, 0, ret->files.n);
    return NULL;
}

struct sc_error *sc_delta_changes_of_snapshot(const struct sc_delta_log *log, const struct sc_delta_snapshot *s,
                                              struct sc_delta_changes *ret) {
    const struct sc_delta_commit *commit;
    const struct sc_json_tree **info;
    SC_TRY(sc_delta_commit_range(log, s->version, s->version, &commit));
    SC_TRY(sc_delta_commit_infos(log, commit, 1, &info));
    struct reader r = {{.log = log, .path = commit->file.path, .line = 1},
                       NULL,
                       ret,
                       log->a,
                       .file_time_us = commit->file.mtime_us,
                       .commit.info.tree = *info};
    SC_TRY(set_constants(&r, s->version));
    for (uint32_t i = 0; i < s->n_files; i++)
        SC_TRY(emit(&r, *sc_delta_file_of(s->files[i]), "insert"));
    return NULL;
}

/* ---- the range ---- */

static bool allows_late_bounds(const struct sc_delta_table *d) {
    return sc_conf_flag(&d->x->s->conf, "spark.databricks.delta.changeDataFeed.timestampOutOfRange.enabled", false);
}

static struct sc_error *find_bound(struct sc_delta_table *d, struct sc_delta_point point,
                                   enum sc_delta_rounding rounding, int64_t *ret) {
    struct sc_error *e = sc_delta_table_version(d, point, rounding, ret);
    if (!e || e->cls != SC_E_DELTA_TIMESTAMP_LATE || !allows_late_bounds(d))
        return e;
    sc_error_free(e);
    *ret = d->latest->version + 1;
    return NULL;
}

static struct sc_error *find_range(struct sc_delta_table *d, struct sc_delta_changes *ret) {
    const struct sc_param path = {"path", d->log.root.p};
    if (d->as_of.version.p || d->as_of.timestamp.p)
        return SC_ERR(DELTA_CHANGES_TIME_TRAVEL, path);
    if (!d->start.version.p && !d->start.timestamp.p)
        return SC_ERR(DELTA_CHANGES_NO_START, path);
    SC_TRY(sc_delta_table_history(d));
    SC_TRY(find_bound(d, d->start, SC_DELTA_AT_OR_AFTER, &ret->start));
    SC_TRY(find_bound(d, d->end, SC_DELTA_AT_OR_BEFORE, &ret->end));
    if (ret->start > d->latest->version && allows_late_bounds(d)) {
        ret->end = d->latest->version;
        ret->start = ret->end + 1;
        return NULL;
    }
    const struct sc_param start = {"start", SC_F("%" PRId64, ret->start)};
    const bool is_between_commits = !d->start.version.p && !d->end.version.p && ret->end == ret->start - 1;
    if (ret->end != SC_DELTA_LATEST && ret->end < ret->start && !is_between_commits)
        return SC_ERR(DELTA_CHANGES_RANGE, path, start, {"end", SC_F("%" PRId64, ret->end)});
    if (ret->start > d->latest->version)
        return SC_ERR(DELTA_CHANGES_LATE_START, path, start, {"latest", SC_F("%" PRId64, d->latest->version)});
    ret->end = ret->end == SC_DELTA_LATEST ? d->latest->version : SC_MIN(ret->end, d->latest->version);
    return NULL;
}

struct sc_error *sc_delta_find_changes(struct sc_delta_table *d, struct sc_delta_changes *ret) {
    struct reader r = {{visit, end_commit, &d->log}, d, ret, d->x->a};
    const struct sc_delta_snapshot *first;
    const struct sc_delta_commit *commits;
    *ret = (struct sc_delta_changes){0};
    SC_TRY(find_range(d, ret));
    ret->snapshot = d->latest;
    if (ret->start > d->latest->version)
        return NULL;
    SC_TRY(sc_delta_table_snapshot(d, ret->start, &first));
    if (d->latest->metadata.is_mapped) /* as in Delta, since columns may have been renamed or dropped after the range */
        SC_TRY(sc_delta_table_snapshot(d, ret->end, &ret->snapshot));
    SC_TRY(sc_delta_commit_range(&d->log, ret->start, ret->end, &commits));
    SC_TRY(sc_delta_read_commits(&r.visitor, commits, (size_t)(ret->end + 1 - ret->start)));
    reverse(ret->files.v, 0, ret->files.n);
    return ret->end < ret->start ? NULL : check_metadata(&r, &first->metadata, ret->start, SC_E_DELTA_CHANGES_SCHEMA);
}
