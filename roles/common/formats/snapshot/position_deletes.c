#include "position_deletes.h"

#include "base/remote.h"
#include "mapping.h"

enum { PATH_COLUMN, POSITION_COLUMN, N_COLUMNS };
#define PATH_FIELD_ID 2147483546
#define POSITION_FIELD_ID 2147483545

struct collector {
    struct sc_arena mem;
    struct sc_reader_env env;
    struct sc_str data_path;
    struct sc_str whole_file; /* a payload with which the share 0 to 1 is all rows */
    struct sc_field fields[N_COLUMNS];
    struct sc_str mapping;
    const struct sc_expr *filter;
    uint64_t rows, *bits;
    sc_position_visitor *visit; /* in place of the filter and the bits; may be NULL */
    void *arg;
};

void sc_position_deletes_encode(struct sc_buf *b, const struct sc_position_deletes *deletes) {
    if (deletes->n_files)
        sc_put_str(b, deletes->data_path);
    for (uint32_t i = 0; i < deletes->n_files; i++) {
        sc_put_str(b, deletes->files[i].path);
        sc_put_str(b, deletes->files[i].format);
        sc_put_varint(b, deletes->files[i].size);
    }
}

static struct sc_error *invalid(const struct collector *c, const struct sc_delete_file *file, const char *reason) {
    return SC_ERR(DELETION_VECTOR, {"dataPath", SC_F(SC_STR_FMT, SC_STR_ARG(c->data_path))},
                  {"path", SC_F(SC_STR_FMT, SC_STR_ARG(file->path))}, {"reason", reason});
}

static struct sc_error *make_columns(struct collector *c) {
    struct sc_str names[N_COLUMNS] = {SC_STR("file_path"), SC_STR("pos")};
    struct sc_column_mapping columns[N_COLUMNS];
    struct sc_buf b = {0};
    for (int i = 0; i < N_COLUMNS; i++) {
        c->fields[i] = (struct sc_field){names[i], sc_type_of(i == PATH_COLUMN ? SC_T_STRING : SC_T_LONG), true};
        columns[i] =
            (struct sc_column_mapping){names[i], names[i], i == PATH_COLUMN ? PATH_FIELD_ID : POSITION_FIELD_ID,
                                       .n_aliases = 1, .aliases = &names[i]};
    }
    const struct sc_column_mapping root = {.n_children = N_COLUMNS, .children = columns, .has_fallback = true};
    sc_column_mapping_encode(&b, &root);
    return sc_buf_finish(&b, &c->mem, &c->mapping);
}

/* Nulls pass, so that a file without the column is refused rather than taken to delete nothing. */
static struct sc_error *make_filter(struct collector *c) {
    const struct sc_type *boolean = sc_type_of(SC_T_BOOLEAN);
    const struct sc_field *f = &c->fields[PATH_COLUMN];
    const struct sc_expr *column, *path, *is_equal, *is_null;
    SC_TRY_ALLOC(column = sc_expr_column(&c->mem, PATH_COLUMN, f->type, true, f->name));
    SC_TRY_ALLOC(path = sc_expr_literal(&c->mem, f->type, (struct sc_value){.s = c->data_path}));
    SC_TRY_ALLOC(is_equal = sc_expr_call2(&c->mem, SC_F_EQ, boolean, column, path));
    SC_TRY_ALLOC(is_null = sc_expr_call(&c->mem, SC_F_IS_NULL, boolean, &column, 1));
    SC_TRY_ALLOC(c->filter = sc_expr_call2(&c->mem, SC_F_OR, boolean, is_equal, is_null));
    return NULL;
}

static struct sc_error *set_up(struct collector *c) {
    struct sc_buf b = {0};
    sc_file_entry_encode(&b, &(struct sc_file_entry){.span = 1});
    SC_TRY(sc_buf_finish(&b, &c->mem, &c->whole_file));
    SC_TRY(make_columns(c));
    return c->visit ? NULL : make_filter(c);
}

static struct sc_error *add_batch(struct collector *c, const struct sc_delete_file *file, const struct sc_batch *b) {
    const struct sc_vec *positions = &b->cols[POSITION_COLUMN];
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        const uint32_t row = sc_batch_row(b, i);
        if (sc_vec_is_null(&b->cols[PATH_COLUMN], row) || sc_vec_is_null(positions, row))
            return invalid(c, file, "a position delete lacks its file_path or pos");
        const sc_i128 position = sc_int_at(sc_vec_values(positions), positions->phys, sc_vec_index(positions, row));
        if (position < 0)
            return invalid(c, file, "a position delete is negative");
        const struct sc_strv *paths = sc_vec_values(&b->cols[PATH_COLUMN]);
        if (c->visit)
            SC_TRY(c->visit(c->arg, sc_strv_str(&paths[sc_vec_index(&b->cols[PATH_COLUMN], row)]), (int64_t)position));
        else if (position < c->rows)
            c->bits[(uint64_t)position / 64] |= (uint64_t)1 << (uint64_t)position % 64;
    }
    return NULL;
}

static struct sc_error *scan_file(struct collector *c, const struct sc_delete_file *file) {
    const struct sc_format *format = sc_format_find(file->format);
    if (!format || !(format->flags & SC_FORMAT_SELF_DESCRIBING))
        return invalid(c, file, "the position delete file is not Parquet, ORC or Avro");
    const struct sc_scan scan = {.format = file->format,
                                 .hints = {.is_snapshot = true, .mapping = c->mapping},
                                 .table = {N_COLUMNS, c->fields},
                                 .filters = &c->filter,
                                 .n_filters = c->filter != NULL};
    struct sc_split split = {.len = format->flags & SC_FORMAT_COLUMNAR ? 1 : file->size,
                             .file_size = file->size,
                             .version = SC_VERSION_IMMUTABLE,
                             .payload = c->whole_file};
    struct sc_scan_reader *reader;
    struct sc_batch *b;
    struct sc_error *e;
    SC_TRY_ALLOC((split.path = sc_arena_str(&c->mem, file->path)).p);
    SC_TRY(format->open(&scan, &split, &c->env, &reader));
    do
        e = format->next(reader, &b);
    while (!e && b && !(e = add_batch(c, file, b)));
    format->close(reader);
    return e;
}

static struct sc_error *add_file(struct collector *c, const struct sc_delete_file *file) {
    struct sc_error *e = scan_file(c, file);
    if (e && e->cls == SC_E_PATH_NOT_FOUND)
        return sc_error_because(invalid(c, file, "the position delete file does not exist"), e);
    if (e && (e->cls == SC_E_IO || e->cls == SC_E_FILE_CORRUPT))
        return sc_error_because(invalid(c, file, "the position delete file is unreadable"), e);
    return e;
}

static struct sc_delete_file get_file(struct sc_reader *r) {
    struct sc_delete_file file = {.path = sc_get_str(r)};
    file.format = sc_get_str(r);
    file.size = sc_get_varint(r);
    return file;
}

static struct sc_error *add_files(struct collector *c, struct sc_reader *r) {
    while (sc_get_left(r) || r->failed) {
        const struct sc_delete_file file = get_file(r);
        if (r->failed)
            return SC_ERR(INTERNAL_ERROR, {"message", "A split has invalid position deletes."});
        SC_TRY(add_file(c, &file));
    }
    return NULL;
}

struct sc_error *sc_position_deletes_read(const struct sc_reader_env *env, struct sc_str encoded, uint64_t rows,
                                          uint64_t *bits) {
    struct sc_reader r = sc_reader(encoded.p, encoded.n);
    struct collector c = {.env = {env->storage, env->files, env->cancel, .bytes_read = env->bytes_read},
                          .data_path = sc_get_str(&r),
                          .rows = rows,
                          .bits = bits};
    struct sc_error *e = set_up(&c);
    if (!e)
        e = add_files(&c, &r);
    sc_arena_free(&c.mem);
    return e;
}

void sc_delete_file_fetch(const struct sc_reader_env *env, const struct sc_delete_file *file) {
    const struct sc_storage *s = env->storage;
    const struct sc_file_info info = {file->path, file->size, .version = SC_VERSION_IMMUTABLE};
    struct sc_file *f;
    char last;
    if (!file->size || !sc_storage_is_remote(s, file->path))
        return;
    struct sc_error *e = s->remote->open_listed(s->self, &info, &f);
    if (!e) {
        e = s->read(s->self, f, file->size - 1, &last, 1, env->cancel);
        s->close(s->self, f);
    }
    sc_error_free(e);
}

void sc_position_deletes_fetch(const struct sc_reader_env *env, struct sc_str encoded) {
    struct sc_reader r = sc_reader(encoded.p, encoded.n);
    for (sc_get_str(&r); sc_get_left(&r) && !r.failed;) {
        const struct sc_delete_file file = get_file(&r);
        if (!r.failed)
            sc_delete_file_fetch(env, &file);
    }
}

struct sc_error *sc_position_deletes_each(const struct sc_reader_env *env, const struct sc_delete_file *file,
                                          sc_position_visitor *visit, void *arg) {
    struct collector c = {.env = {env->storage, env->files, env->cancel, .bytes_read = env->bytes_read},
                          .data_path = SC_STR("some data files"),
                          .visit = visit,
                          .arg = arg};
    struct sc_error *e = set_up(&c);
    if (!e)
        e = add_file(&c, file);
    sc_arena_free(&c.mem);
    return e;
}
