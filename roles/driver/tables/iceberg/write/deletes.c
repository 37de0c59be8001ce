#include "deletes.h"

#include "base/uuid.h"
#include "private.h"
#include "roles/common/formats/snapshot/position_deletes.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"

#define PUFFIN_MAGIC "PFA1"
#define PUFFIN_BYTES ((size_t)8 << 20) /* from which a file takes no further vector */
#define ROW_POSITION_ID 2147483645

static struct sc_error *name_file(struct sc_iceberg_transaction *t, const char *suffix, struct sc_iceberg_path *ret) {
    char uuid[SC_UUID_CHARS];
    SC_TRY(sc_uuid_new(uuid));
    return sc_iceberg_place(t, "data", sc_str_c(SC_F("%s-deletes.%s", uuid, suffix)), ret);
}

/* NULL without memory. */
static struct sc_iceberg_entry *new_entry(struct sc_arena *a, const struct sc_iceberg_task *task,
                                          struct sc_iceberg_path path, const char *format) {
    struct sc_iceberg_entry *e = SC_NEW(a, struct sc_iceberg_entry);
    if (!e)
        return NULL;
    *e = sc_iceberg_new_entry();
    e->file = (struct sc_data_file){path.resolved};
    e->content = SC_ICEBERG_POSITION_DELETES;
    e->path = path.written;
    e->format = sc_str_c(format);
    e->spec_id = task->entry->spec_id;
    e->partition = task->entry->partition;
    e->referenced_path = task->entry->path;
    return e;
}

/* ---- deletion vectors ---- */

struct sc_error *sc_iceberg_flush_vectors(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *p) {
    struct sc_buf *b = &p->content;
    if (!b->n && !b->failed)
        return NULL;
    sc_put_fmt(b, PUFFIN_MAGIC);
    const size_t footer = b->n;
    sc_put_fmt(b, "{\"blobs\":[");
    sc_put_bytes(b, p->blobs.p, p->blobs.n);
    sc_put_fmt(b, "],\"properties\":{\"created-by\":\"sparkc " SC_VERSION "\"}}");
    sc_put_u32(b, (uint32_t)(b->n - footer));
    sc_put_u32(b, 0); /* flags */
    sc_put_fmt(b, PUFFIN_MAGIC);
    for (size_t i = 0; i < p->entries.n; i++)
        p->entries.v[i]->file.size = b->n;
    const struct sc_iceberg_new_file file = {p->path.resolved, {(char *)b->p, b->n}};
    struct sc_error *e = b->failed || p->blobs.failed ? sc_error_no_memory() : sc_iceberg_put_files(t, &file, 1);
    sc_buf_free(b);
    sc_buf_free(&p->blobs);
    p->entries.n = 0;
    return e;
}

static void describe_blob(struct sc_buf *out, const struct sc_iceberg_entry *e) {
    sc_json_open(out, NULL, '{');
    sc_json_string(out, "type", "deletion-vector-v1");
    sc_json_literal(out, "fields", SC_F("[%d]", ROW_POSITION_ID));
    sc_json_int(out, "snapshot-id", -1);
    sc_json_int(out, "sequence-number", -1);
    sc_json_int(out, "offset", e->content_offset);
    sc_json_int(out, "length", e->content_size);
    sc_json_open(out, "properties", '{');
    sc_json_str(out, "referenced-data-file", e->referenced_path);
    sc_json_quoted_uint(out, "cardinality", (uint64_t)e->file.rows);
    sc_json_close(out, '}');
    sc_json_close(out, '}');
}

struct sc_error *sc_iceberg_add_vector(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *p,
                                       const struct sc_iceberg_task *task, struct sc_deletion_vector *v,
                                       const struct sc_iceberg_entry **ret) {
    if (v->size > INT32_MAX / 4)
        return SC_ICEBERG_LACKS(&t->table, "a deletion vector of more than 512 MB");
    if (p->content.n >= PUFFIN_BYTES)
        SC_TRY(sc_iceberg_flush_vectors(t, p));
    if (!p->content.n) {
        SC_TRY(name_file(t, "puffin", &p->path));
        sc_put_fmt(&p->content, PUFFIN_MAGIC);
    }
    struct sc_iceberg_entry *e = new_entry(t->a, task, p->path, "PUFFIN");
    if (!(*ret = e) || !sc_vec_push(t->a, &p->entries, e))
        return sc_error_no_memory();
    *v = (struct sc_deletion_vector){p->path.resolved, false, sc_deletion_vector_append(&p->content, v->location),
                                     v->size, v->cardinality};
    e->content_offset = (int64_t)v->offset;
    e->content_size = (int64_t)(p->content.n - v->offset);
    e->file.rows = (int64_t)v->cardinality;
    describe_blob(&p->blobs, e);
    return NULL;
}

/* ---- position deletes ---- */

static struct sc_error *put_positions(const struct sc_format *parquet, struct sc_file_writer *w,
                                      const struct sc_iceberg_entry *data, const uint64_t *bits) {
    int64_t positions[SC_BATCH_ROWS];
    struct sc_strv path = sc_strv_make(data->path.p, (uint32_t)data->path.n);
    struct sc_vec columns[] = {{sc_type_of(SC_T_STRING), SC_P_STR, SC_CONST, &path},
                               {sc_type_of(SC_T_LONG), SC_P_I64, SC_FLAT, positions}};
    struct sc_batch b = {0, SC_COUNTOF(columns), columns};
    for (size_t i = 0; i < SC_BITS_WORDS((size_t)data->file.rows); i++)
        for (uint64_t word = bits[i]; word; word &= word - 1) {
            positions[b.rows++] = (int64_t)i * 64 + __builtin_ctzll(word);
            if (b.rows < SC_COUNTOF(positions))
                continue;
            SC_TRY(parquet->put(w, &b));
            b.rows = 0;
        }
    return b.rows ? parquet->put(w, &b) : NULL;
}

struct position_files { /* one for each removal */
    struct sc_writer_env env;
    struct sc_schema schema;
    struct sc_option *options;
    uint32_t n_options;
    const struct sc_removal *removals;
    struct sc_iceberg_entry **entries;
};

static struct sc_error *write_parquet(const struct position_files *f, const struct sc_removal *r, struct sc_sink *sink,
                                      struct sc_written *ret) {
    const struct sc_format *parquet = sc_format_find(SC_STR("parquet"));
    struct sc_file_writer *w;
    SC_TRY(parquet->create(&f->env, &f->schema, f->options, f->n_options, sink, &w));
    struct sc_error *e = put_positions(parquet, w, sc_iceberg_task_of(r->file)->entry, r->bits);
    if (e)
        parquet->discard(w);
    return e ? e : parquet->finish(w, ret);
}

static struct sc_error *write_position_file(struct sc_arena *a, void *arg, size_t i) {
    const struct position_files *f = arg;
    const struct sc_storage *s = f->env.storage;
    struct sc_data_file *file = &f->entries[i]->file;
    struct sc_written written;
    struct sc_sink *sink;
    (void)a;
    SC_TRY(s->create(s->self, file->path, &sink));
    struct sc_error *e = write_parquet(f, &f->removals[i], sink, &written);
    if (e) {
        s->abort(s->self, sink);
        return e;
    }
    file->size = written.bytes;
    file->rows = (int64_t)written.rows;
    return s->commit(s->self, sink, SC_DURABLE);
}

/* Readers that are older than referenced_data_file find the data file by these. */
static struct sc_error *add_bounds(struct sc_arena *a, struct sc_iceberg_entry *e) {
    struct sc_buf b = {0};
    sc_put_svarint(&b, 1);
    sc_put_svarint(&b, SC_ICEBERG_DELETE_PATH_ID);
    sc_put_svarint(&b, (int64_t)e->referenced_path.n);
    sc_put_bytes(&b, e->referenced_path.p, e->referenced_path.n);
    sc_put_u8(&b, 0);
    SC_TRY(sc_buf_finish(&b, a, &e->lower_bounds));
    e->upper_bounds = e->lower_bounds;
    return NULL;
}

static struct sc_error *add_position_file(struct sc_iceberg_transaction *t, const struct sc_iceberg_task *task,
                                          struct sc_iceberg_entry **ret) {
    struct sc_iceberg_path path;
    SC_TRY(name_file(t, "parquet", &path));
    if (!(*ret = new_entry(t->a, task, path, "PARQUET")) || !sc_vec_push(t->a, &t->written, path.resolved) ||
        !sc_vec_push(t->a, &t->added, *ret))
        return sc_error_no_memory();
    return add_bounds(t->a, *ret);
}

static struct sc_error *write_positions(struct sc_iceberg_transaction *t, struct sc_removals *r) {
    struct sc_field fields[] = {{SC_STR("file_path"), sc_type_of(SC_T_STRING)}, {SC_STR("pos"), sc_type_of(SC_T_LONG)}};
    struct sc_column_mapping ids[] = {
        {fields[0].name, fields[0].name, SC_ICEBERG_DELETE_PATH_ID, .is_required = true},
        {fields[1].name, fields[1].name, SC_ICEBERG_DELETE_POSITION_ID, .is_required = true}};
    const struct sc_column_mapping root = {SC_STR(""), SC_STR(""), SC_NO_ID, SC_COUNTOF(ids), ids};
    const struct sc_storage *s = t->table.version.storage;
    struct position_files f = {{s, t->table.x->r->cancel},
                               {SC_COUNTOF(fields), fields},
                               .removals = r->files.v,
                               .entries = SC_NEW_N(&r->mem, struct sc_iceberg_entry *, r->files.n)};
    SC_TRY_ALLOC(f.entries);
    SC_TRY(sc_iceberg_parquet_options(t, &root, &f.options, &f.n_options, &f.env.hints));
    for (size_t i = 0; i < r->files.n; i++)
        SC_TRY(add_position_file(t, sc_iceberg_task_of(r->files.v[i].file), &f.entries[i]));
    const struct sc_str directory = sc_path_parent(f.entries[0]->file.path);
    SC_TRY(s->make_dir(s->self, directory));
    return sc_storage_for_each(&r->mem, s, directory, r->files.n, write_position_file, &f);
}

/* ---- either ---- */

struct sc_error *sc_iceberg_add_earlier_deletes(const struct sc_iceberg_transaction *t, struct sc_removals *r) {
    struct sc_reader_env env = t->table.x->reader;
    env.storage = t->table.version.storage;
    return sc_removals_add_earlier(r, &env);
}

struct sc_error *sc_iceberg_encode_rows(const struct sc_iceberg_task *task, const uint64_t *bits, struct sc_buf *to,
                                        struct sc_deletion_vector *ret) {
    const size_t n_words = SC_BITS_WORDS((size_t)task->file.rows);
    SC_TRY(sc_deletion_vector_encode(bits, n_words, to));
    *ret = (struct sc_deletion_vector){{(const char *)to->p, to->n}, true, 0, to->n};
    for (size_t i = 0; i < n_words; i++)
        ret->cardinality += (uint64_t)__builtin_popcountll(bits[i]);
    return NULL;
}

static struct sc_error *write_vector(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *p,
                                     const struct sc_iceberg_task *task, const uint64_t *bits) {
    const struct sc_iceberg_entry *entry = NULL;
    struct sc_deletion_vector v;
    struct sc_buf b = {0};
    struct sc_error *e = sc_iceberg_encode_rows(task, bits, &b, &v);
    if (!e)
        e = sc_iceberg_add_vector(t, p, task, &v, &entry);
    sc_buf_free(&b);
    return e || sc_vec_push(t->a, &t->added, entry) ? e : sc_error_no_memory();
}

struct sc_error *sc_iceberg_mask(struct sc_iceberg_transaction *t, struct sc_iceberg_puffin *p, struct sc_removals *r) {
    const bool has_vectors = t->table.metadata.version >= 3;
    for (size_t i = 0; i < r->files.n; i++) {
        const struct sc_iceberg_task *task = sc_iceberg_task_of(r->files.v[i].file);
        if (has_vectors)
            SC_TRY(write_vector(t, p, task, r->files.v[i].bits));
        for (size_t k = 0; k < task->positions.n; k++)
            if (sc_iceberg_referenced_path(task->positions.v[k]).p)
                SC_TRY_ALLOC(sc_vec_push(t->a, &t->removed, task->positions.v[k]));
    }
    return has_vectors || !r->files.n ? NULL : write_positions(t, r);
}
