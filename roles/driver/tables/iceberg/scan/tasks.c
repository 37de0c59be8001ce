/* Which deletes apply to which data file, and the constants of a file's partition.
 * https://iceberg.apache.org/spec/#scan-planning */
#include "base/calendar.h"
#include "base/uuid.h"
#include "roles/common/value/text.h"
#include "roles/driver/tables/snapshot/compaction.h"
#include "roles/driver/tables/snapshot/row_change.h"
#include "scan.h"

#define VECTOR_FRAME_BYTES 8 /* its length and its checksum */

struct group { /* of delete files */
    struct sc_iceberg_entries files;
    int64_t last_sequence;
};

struct delete_index {
    const struct sc_iceberg_table *t;
    struct sc_map by_path, positions,
        equalities; /* to groups; the latter two by partition key, which is empty for all */
    struct sc_buf key;
};

/* ---- constants ---- */

struct sc_error *sc_iceberg_partition_text(struct sc_arena *a, const struct sc_iceberg_partition_field *f,
                                           const struct sc_value *v, struct sc_str *ret) {
    char text[SC_TEXT_MAX + 1];
    size_t n;
    *ret = v->null || f->transform.kind == SC_TRANSFORM_UNKNOWN ? (struct sc_str){0} : v->s;
    if (v->null || (sc_phys_of(f->type) == SC_P_STR && !(f->is_of_uuid && v->s.n == 16)))
        return NULL;
    switch (f->type->id) {
    case SC_T_BOOLEAN:
        n = (size_t)snprintf(text, sizeof text, "%s", v->i ? "true" : "false");
        break;
    case SC_T_BINARY:
        n = strlen(memcpy(text, sc_uuid_of_bytes((const unsigned char *)v->s.p).text, SC_UUID_CHARS));
        break;
    case SC_T_FLOAT:
    case SC_T_DOUBLE:
        n = sc_text_f64(text, v->f);
        break;
    case SC_T_DECIMAL:
        n = sc_text_decimal(text, v->i128, f->type->scale);
        break;
    case SC_T_DATE:
        n = sc_text_date(text, (int32_t)v->i);
        break;
    case SC_T_TIMESTAMP:
    case SC_T_TIMESTAMP_NTZ:
        n = sc_text_timestamp(text, v->i, NULL);
        break;
    default:
        n = f->is_of_time ? sc_text_time(text, v->i % SC_DAY_US * 1000) : sc_text_i64(text, v->i);
    }
    if (f->type->id == SC_T_TIMESTAMP)
        text[n++] = 'Z';
    SC_TRY_ALLOC((*ret = sc_arena_str(a, (struct sc_str){text, n})).p);
    return NULL;
}

/* Their keys are the physical names of the source columns. */
static struct sc_error *add_constants(struct sc_arena *a, struct sc_iceberg_task *task) {
    struct sc_data_file *file = &task->file;
    SC_TRY_ALLOC(file->constants = SC_NEW_N(a, struct sc_option, task->spec->fields.n));
    for (size_t i = 0; i < task->spec->fields.n; i++) {
        const struct sc_iceberg_partition_field *f = &task->spec->fields.v[i];
        char id[SC_TEXT_MAX];
        if (f->transform.kind != SC_TRANSFORM_IDENTITY || task->entry->partition[i].null)
            continue;
        struct sc_option *constant = &file->constants[file->n_constants++];
        SC_TRY_ALLOC((constant->key = sc_arena_str(a, (struct sc_str){id, sc_text_i64(id, f->source->id)})).p);
        SC_TRY(sc_iceberg_partition_text(a, f, &task->entry->partition[i], &constant->value));
    }
    return NULL;
}

struct sc_error *sc_iceberg_label(struct sc_arena *a, struct sc_str name, struct sc_str text,
                                  const struct sc_data_file **task) {
    return sc_data_file_label(a, sizeof(struct sc_iceberg_task), &(struct sc_option){name, text}, 1, task);
}

/* ---- deletes ---- */

static struct sc_error *partition_key(struct delete_index *index, const struct sc_iceberg_entry *e,
                                      struct sc_str *ret) {
    index->key.n = 0;
    sc_iceberg_put_partition_key(&index->key, sc_iceberg_spec_by_id(&index->t->metadata, e->spec_id), e->partition);
    *ret = (struct sc_str){(const char *)index->key.p, index->key.n};
    return index->key.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *index_delete(struct delete_index *index, const struct sc_iceberg_entry *e) {
    struct sc_arena *a = index->t->a;
    const bool is_equality = e->content == SC_ICEBERG_EQUALITY_DELETES;
    struct sc_str key = sc_iceberg_referenced_path(e);
    struct sc_map *map = key.p ? &index->by_path : is_equality ? &index->equalities : &index->positions;
    if (!key.p)
        SC_TRY(partition_key(index, e, &key));
    if (is_equality && !sc_iceberg_spec_by_id(&index->t->metadata, e->spec_id)->is_partitioned)
        key = SC_STR("");
    struct group *group = sc_map_get(map, key);
    if (!group && !((group = SC_NEW(a, struct group)) && sc_map_put(a, map, key, group)))
        return sc_error_no_memory();
    group->last_sequence = SC_MAX(group->last_sequence, e->sequence);
    SC_TRY_ALLOC(sc_vec_push(a, &group->files, e));
    return NULL;
}

/* Its bounds of file_path may be cut. */
static bool may_name(const struct sc_iceberg_entry *deletes, struct sc_str path) {
    const struct sc_str lower = sc_iceberg_bound_of(deletes->lower_bounds, SC_ICEBERG_DELETE_PATH_ID),
                        upper = sc_iceberg_bound_of(deletes->upper_bounds, SC_ICEBERG_DELETE_PATH_ID);
    return deletes->referenced_path.p || !lower.p || !upper.p ||
           (sc_str_cmp(lower, path) <= 0 && sc_str_cmp(sc_str_sub(path, 0, upper.n), upper) <= 0);
}

static struct sc_error *add_positions(struct sc_arena *a, const struct group *group, struct sc_iceberg_task *task) {
    for (size_t i = 0; group && i < group->files.n; i++)
        if (group->files.v[i]->sequence >= task->entry->sequence && may_name(group->files.v[i], task->entry->path))
            SC_TRY_ALLOC(sc_vec_push(a, &task->positions, group->files.v[i]));
    return NULL;
}

/* A deletion vector has all positions that were deleted before it. */
static struct sc_error *describe_positions(const struct sc_iceberg_table *t, struct sc_iceberg_task *task) {
    const struct sc_iceberg_entry *vector = NULL;
    struct sc_position_deletes *deletes = SC_NEW(t->a, struct sc_position_deletes);
    struct sc_deletion_vector *v = SC_NEW(t->a, struct sc_deletion_vector);
    if (!deletes || !v || !(deletes->files = SC_NEW_N(t->a, struct sc_delete_file, task->positions.n)))
        return sc_error_no_memory();
    for (size_t i = 0; i < task->positions.n; i++) {
        const struct sc_iceberg_entry *e = task->positions.v[i];
        if (sc_iceberg_is_vector(e) && (vector || e->file.rows > task->file.rows))
            return SC_ERR(ICEBERG_METADATA, {"path", t->metadata.path},
                          {"reason", SC_F("%s has several deletion vectors, or too large a one", task->file.path.p)});
        vector = sc_iceberg_is_vector(e) ? e : vector;
        deletes->files[deletes->n_files++] = (struct sc_delete_file){e->file.path, e->format, e->file.size};
    }
    if (!vector) {
        deletes->data_path = task->entry->path;
        task->file.position_deletes = deletes;
        return NULL;
    }
    *v = (struct sc_deletion_vector){vector->file.path, false, (uint64_t)vector->content_offset,
                                     (uint64_t)vector->content_size - VECTOR_FRAME_BYTES, (uint64_t)vector->file.rows};
    task->file.deleted = v;
    task->positions.v[0] = vector;
    task->positions.n = 1;
    return NULL;
}

static struct sc_error *add_deletes(struct delete_index *index, struct sc_iceberg_task *task) {
    struct sc_arena *a = index->t->a;
    struct sc_str key = {0};
    if (index->positions.n || index->equalities.n)
        SC_TRY(partition_key(index, task->entry, &key));
    const struct group *groups[] = {sc_map_get(&index->equalities, key), sc_map_get(&index->equalities, SC_STR(""))};
    for (size_t i = 0; i < SC_COUNTOF(groups); i++)
        if (groups[i] && groups[i]->last_sequence > task->entry->sequence)
            task->equalities[i] = &groups[i]->files;
    if (task->equalities[0])
        SC_TRY_ALLOC((task->partition_key = sc_arena_str(a, key)).p);
    SC_TRY(add_positions(a, sc_map_get(&index->by_path, task->entry->path), task));
    SC_TRY(add_positions(a, sc_map_get(&index->positions, key), task));
    return task->positions.n ? describe_positions(index->t, task) : NULL;
}

static struct sc_error *make_tasks(struct delete_index *index, struct sc_iceberg_files files,
                                   struct sc_data_files *ret) {
    struct sc_arena *a = index->t->a;
    struct sc_iceberg_task *tasks = SC_NEW_N(a, struct sc_iceberg_task, files.data.n);
    *ret = (struct sc_data_files){SC_NEW_N(a, const struct sc_data_file *, files.data.n), files.data.n, files.data.n};
    if (!tasks || !ret->v)
        return sc_error_no_memory();
    for (size_t i = 0; i < files.deletes.n; i++)
        SC_TRY(index_delete(index, files.deletes.v[i]));
    for (size_t i = 0; i < files.data.n; i++) {
        const struct sc_iceberg_entry *e = files.data.v[i];
        tasks[i] = (struct sc_iceberg_task){e->file, e, sc_iceberg_spec_by_id(&index->t->metadata, e->spec_id)};
        ret->v[i] = &tasks[i].file;
        SC_TRY(add_constants(a, &tasks[i]));
        if (files.deletes.n)
            SC_TRY(add_deletes(index, &tasks[i]));
    }
    return NULL;
}

struct sc_error *sc_iceberg_make_tasks(const struct sc_iceberg_table *t, struct sc_iceberg_files files,
                                       struct sc_data_files *ret) {
    struct delete_index index = {t};
    struct sc_error *e =
        files.data.n > UINT32_MAX ? SC_ICEBERG_LACKS(t, "more than 4 billion files") : make_tasks(&index, files, ret);
    sc_buf_free(&index.key);
    return e;
}

struct sc_error *sc_iceberg_numbered_tasks(const struct sc_iceberg_table *t, const struct sc_iceberg_snapshot *snapshot,
                                           struct sc_data_files *ret) {
    struct sc_iceberg_files live;
    SC_TRY(sc_iceberg_live_files(t, snapshot, &live));
    SC_TRY(sc_iceberg_make_tasks(t, live, ret));
    for (size_t i = 0; i < ret->n; i++)
        SC_TRY(sc_iceberg_label(t->a, SC_ROW_FILE, sc_str_c(sc_arena_printf(t->a, "%zu", i)), &ret->v[i]));
    return NULL;
}
