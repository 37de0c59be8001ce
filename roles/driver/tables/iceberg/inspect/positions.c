/* The rows of position delete files and deletion vectors. */
#include "private.h"
#include "roles/common/formats/snapshot/position_deletes.h"

#define AT(member) offsetof(struct position_row, member)

struct position_row {
    const struct sc_iceberg_entry *deletes;
    struct sc_str data_path, path;
    int64_t position, spec_id, content_offset, content_size;
};

struct lister {
    struct sc_iceberg_inspection *in;
    struct sc_reader_env env;
    struct position_row row; /* the last one */
};

struct sc_error *sc_iceberg_positions_columns(const struct sc_iceberg_inspection *in, struct sc_iceberg_column *root) {
    static const struct sc_iceberg_column_spec before[] = {{"file_path", SC_CELL_STRING, AT(data_path), true},
                                                           {"pos", SC_CELL_LONG, AT(position), true},
                                                           {"row", SC_CELL_NULL},
                                                           {0}};
    const struct sc_iceberg_table *t = &in->table;
    const struct sc_iceberg_column_spec after[] = {
        {"spec_id", SC_CELL_INT, AT(spec_id), true},
        {"delete_file_path", SC_CELL_STRING, AT(path), true},
        {t->metadata.version >= 3 ? "content_offset" : NULL, SC_CELL_LONG, AT(content_offset)},
        {"content_size_in_bytes", SC_CELL_LONG, AT(content_size)},
        {0}};
    SC_TRY(sc_iceberg_add_columns(t->a, root, before));
    root->children.v[root->children.n - 1]->type = t->metadata.schema->root.type;
    SC_TRY(sc_iceberg_add_partition_column(t, root, AT(deletes)));
    return sc_iceberg_add_columns(t->a, root, after);
}

static void begin_file(struct lister *l, const struct sc_iceberg_entry *e) {
    l->row = (struct position_row){e, {0}, e->path, 0, e->spec_id, e->content_offset, e->content_size};
}

static struct sc_error *add_position(void *lister, struct sc_str data_path, int64_t position) {
    struct lister *l = lister;
    if (!l->row.data_path.p || !sc_str_eq(l->row.data_path, data_path))
        SC_TRY_ALLOC((l->row.data_path = sc_arena_str(l->in->table.a, data_path)).p);
    l->row.position = position;
    return sc_iceberg_add_row(l->in, &l->row, sizeof l->row);
}

static struct sc_error *add_file(struct lister *l, const struct sc_iceberg_entry *e) {
    struct sc_iceberg_cursor sizes = sc_iceberg_cursor(e->column_sizes);
    for (int64_t id, size; sc_iceberg_next_count(&sizes, &id, &size);)
        if (id != SC_ICEBERG_DELETE_PATH_ID && id != SC_ICEBERG_DELETE_POSITION_ID)
            return SC_ICEBERG_LACKS(&l->in->table, "listing position delete files that store the deleted rows");
    begin_file(l, e);
    return sc_position_deletes_each(&l->env, &(struct sc_delete_file){e->file.path, e->format, e->file.size},
                                    add_position, l);
}

static struct sc_error *add_vector(struct lister *l, const struct sc_iceberg_task *task) {
    const struct sc_file_entry deletes = {.deleted = *task->file.deleted};
    uint64_t *bits;
    struct sc_error *e = NULL;
    SC_TRY(sc_file_entry_deleted_rows(&l->env, &deletes, task->file.path, (uint64_t)task->file.rows, &bits));
    begin_file(l, task->positions.v[0]);
    for (int64_t i = 0; !e && i < task->file.rows; i++)
        if (bits[i / 64] >> i % 64 & 1)
            e = add_position(l, task->entry->path, i);
    free(bits);
    return e;
}

struct sc_error *sc_iceberg_positions_rows(struct sc_iceberg_inspection *in) {
    const struct sc_iceberg_table *t = &in->table;
    struct lister l = {in, t->x->reader};
    struct sc_data_files tasks = {0};
    struct sc_iceberg_files live;
    size_t n_vectors = 0;
    l.env.storage = t->version.storage;
    SC_TRY(sc_iceberg_live_files(t, in->snapshot, &live));
    for (size_t i = 0; i < live.deletes.n; i++)
        if (sc_iceberg_is_vector(live.deletes.v[i]))
            n_vectors++;
        else if (live.deletes.v[i]->content == SC_ICEBERG_POSITION_DELETES)
            SC_TRY(add_file(&l, live.deletes.v[i]));
    if (n_vectors) /* only its data file says how long a vector may be */
        SC_TRY(sc_iceberg_make_tasks(t, live, &tasks));
    for (size_t i = 0; i < tasks.n; i++)
        if (tasks.v[i]->deleted) {
            SC_TRY(add_vector(&l, sc_iceberg_task_of(tasks.v[i])));
            n_vectors--;
        }
    return n_vectors ? SC_ICEBERG_LACKS(t, "listing a deletion vector whose data file is gone") : NULL;
}
