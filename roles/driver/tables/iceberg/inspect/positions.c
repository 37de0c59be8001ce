/* The rows of position delete files and deletion vectors. */
#include "private.h"
#include "roles/common/formats/snapshot/position_deletes.h"
#include "roles/common/storage/parallel.h"
#include "roles/driver/tables/snapshot/removals.h"

#define FILES_AHEAD ((size_t)256) /* whose ends the storage keeps at once */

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

struct fetching {
    const struct sc_reader_env *env;
    const struct sc_iceberg_entry *const *files;
};

static bool is_position_file(const struct sc_iceberg_entry *e) {
    return e->content == SC_ICEBERG_POSITION_DELETES && !sc_iceberg_is_vector(e);
}

static struct sc_error *fetch_file(struct sc_arena *a, void *arg, size_t i) {
    const struct fetching *f = arg;
    const struct sc_iceberg_entry *e = f->files[i];
    (void)a;
    if (is_position_file(e))
        sc_delete_file_fetch(f->env, &(struct sc_delete_file){e->file.path, e->format, e->file.size});
    return NULL;
}

static struct sc_error *add_files(struct lister *l, struct sc_iceberg_entries deletes) {
    for (size_t i = 0; i < deletes.n; i++) {
        struct fetching next = {&l->env, deletes.v + i};
        if (i % FILES_AHEAD == 0)
            SC_TRY(sc_storage_for_each(l->in->table.a, l->env.storage, deletes.v[i]->file.path,
                                       SC_MIN(deletes.n - i, FILES_AHEAD), fetch_file, &next));
        if (is_position_file(deletes.v[i]))
            SC_TRY(add_file(l, deletes.v[i]));
    }
    return NULL;
}

static struct sc_error *add_vectors(struct lister *l, struct sc_removals *vectors) {
    SC_TRY(sc_removals_add_earlier(vectors, &l->env));
    for (size_t i = 0; i < vectors->files.n; i++) {
        const struct sc_removal *v = &vectors->files.v[i];
        const struct sc_iceberg_task *task = sc_iceberg_task_of(v->file);
        begin_file(l, task->positions.v[0]);
        for (int64_t row = 0; row < task->file.rows; row++)
            if (v->bits[row / 64] >> row % 64 & 1)
                SC_TRY(add_position(l, task->entry->path, row));
    }
    sc_removals_clear(vectors);
    return NULL;
}

static struct sc_error *add_vectors_of(struct lister *l, struct sc_data_files tasks, struct sc_removals *vectors) {
    for (size_t i = 0; i < tasks.n; i++) {
        if (tasks.v[i]->deleted)
            SC_TRY(sc_removals_add(vectors, tasks.v[i], NULL, 0, SC_BITS_WORDS((size_t)tasks.v[i]->rows)));
        if (sc_removals_are_full(vectors))
            SC_TRY(add_vectors(l, vectors));
    }
    return add_vectors(l, vectors);
}

struct sc_error *sc_iceberg_positions_rows(struct sc_iceberg_inspection *in) {
    const struct sc_iceberg_table *t = &in->table;
    struct lister l = {in, t->x->reader};
    struct sc_data_files tasks = {0};
    struct sc_iceberg_files live;
    size_t n_vectors = 0;
    l.env.storage = t->version.storage;
    SC_TRY(sc_iceberg_live_files(t, in->snapshot, &live));
    SC_TRY(add_files(&l, live.deletes));
    for (size_t i = 0; i < live.deletes.n; i++)
        n_vectors += sc_iceberg_is_vector(live.deletes.v[i]);
    if (n_vectors) /* only its data file says how long a vector may be */
        SC_TRY(sc_iceberg_make_tasks(t, live, &tasks));
    for (size_t i = 0; i < tasks.n; i++)
        n_vectors -= tasks.v[i]->deleted != NULL;
    if (n_vectors)
        return SC_ICEBERG_LACKS(t, "listing a deletion vector whose data file is gone");
    struct sc_removals vectors = {0};
    struct sc_error *e = add_vectors_of(&l, tasks, &vectors);
    sc_removals_clear(&vectors);
    return e;
}
