#include "modify.h"

#define FILE_BYTES ((size_t)2 << 20) /* from which a file of vectors takes no further one */
#define INLINE_BYTES_MAX 4096u       /* of a vector that only this statement reads: each split has a copy */

struct sc_error *sc_delta_flush_vectors(struct sc_delta_modify *m) {
    const struct sc_storage *s = m->t.table.log.env.storage;
    const struct sc_str content = {(const char *)m->vectors.content.p, m->vectors.content.n};
    bool is_created;
    if (m->vectors.content.failed)
        return sc_error_no_memory();
    if (!content.n)
        return NULL;
    m->vectors.content.n = 0;
    SC_TRY_ALLOC(sc_vec_push(m->t.a, &m->vector_paths, m->vectors.path));
    SC_TRY(s->put_if_absent(s->self, m->vectors.path, content, &is_created));
    m->vector_paths.n -= !is_created;
    return is_created ? NULL
                      : SC_ERR(IO, {"action", "create"}, {"path", m->vectors.path.p}, {"reason", "it already exists"});
}

static struct sc_error *store(struct sc_delta_modify *m, struct sc_deletion_vector *v) {
    if (v->size > INT32_MAX)
        return SC_DELTA_ERR(&m->t, NOT_ALLOWED, "a deletion vector of more than 2 GB; write it in smaller files");
    if (m->vectors.content.n >= FILE_BYTES)
        SC_TRY(sc_delta_flush_vectors(m));
    if (!m->vectors.content.n)
        SC_TRY(sc_delta_name_vector_file(m->t.a, m->t.table.log.root, &m->vectors.name, &m->vectors.path));
    v->offset = sc_deletion_vector_append(&m->vectors.content, v->location);
    v->location = m->vectors.path;
    v->is_inline = false;
    return NULL;
}

/* Its bounds may now be those of deleted rows. */
static struct sc_error *describe_masked(const struct sc_delta_modify *m, struct sc_delta_file *f) {
    const struct sc_deletion_vector *v = f->file.deleted;
    struct sc_arena *a = m->t.a;
    struct sc_json_tree statistics = {JK_OBJECT};
    if (f->file.statistics.n)
        SC_TRY(sc_json_object_parse(a, f->file.statistics, &statistics));
    SC_TRY(sc_delta_set_number(a, &statistics, "numRecords", f->file.rows));
    SC_TRY(sc_json_set(a, &statistics, SC_STR("tightBounds"), JK_FALSE, SC_STR("false")));
    SC_TRY_ALLOC(f->vector = sc_arena_printf(a,
                                             "{\"storageType\":\"u\",\"pathOrInlineDv\":\"%s\",\"offset\":%" PRIu64
                                             ",\"sizeInBytes\":%" PRIu64 ",\"cardinality\":%" PRIu64 "}",
                                             m->vectors.name.p, v->offset, v->size, v->cardinality));
    return sc_json_tree_text(a, &statistics, &f->file.statistics);
}

/* The protocol allows no vector for a file without a row count. */
static struct sc_error *keep_other_rows(struct sc_delta_modify *m, const struct sc_data_file *file,
                                        struct sc_deletion_vector encoded) {
    struct sc_delta_transaction *t = &m->t;
    const bool stays = file->rows >= 0 && t->features & SC_DELTA_BIT(DELETION_VECTORS) &&
                       sc_delta_is_on(t, "delta.enableDeletionVectors");
    struct sc_deletion_vector *v = SC_NEW(t->a, struct sc_deletion_vector);
    struct sc_delta_file *f = SC_NEW(t->a, struct sc_delta_file);
    struct sc_data_files *list = stays ? &m->masked : &m->copied;
    if (!v || !f || !sc_vec_push(t->a, list, &f->file))
        return sc_error_no_memory();
    *v = encoded;
    *f = *sc_delta_file_of(file);
    f->file.deleted = v;
    m->n_updated_vectors += stays && file->deleted;
    if (!stays && v->size <= INLINE_BYTES_MAX)
        return (v->location = sc_arena_str(t->a, v->location)).p ? NULL : sc_error_no_memory();
    SC_TRY(store(m, v));
    return stays ? describe_masked(m, f) : NULL;
}

/* `bits` has room for all rows of the file. */
static struct sc_error *add_to_vector(struct sc_delta_modify *m, const struct sc_data_file *file, uint64_t *bits,
                                      size_t n_words) {
    struct sc_buf b = {0};
    int64_t cardinality = 0;
    if (file->deleted && file->rows < 0)
        return SC_ERR(DELTA_LOG_CORRUPT, {"path", file->path.p},
                      {"reason", "the file has a deletion vector but no numRecords"});
    if (file->deleted)
        SC_TRY(sc_deletion_vector_read(&m->t.table.log.env, file->deleted, file->path, (uint64_t)file->rows, bits));
    for (size_t i = 0; i < n_words; i++)
        cardinality += __builtin_popcountll(bits[i]);
    if (cardinality == file->rows)
        return NULL;
    struct sc_error *e = sc_deletion_vector_encode(bits, n_words, &b);
    if (!e)
        e = keep_other_rows(m, file,
                            (struct sc_deletion_vector){{(const char *)b.p, b.n}, true, 0, b.n, (uint64_t)cardinality});
    sc_buf_free(&b);
    return e;
}

struct sc_error *sc_delta_remove_rows(struct sc_row_change *c, uint32_t file, const uint64_t *bits, size_t n_words) {
    struct sc_delta_modify *m = (struct sc_delta_modify *)c;
    if (file >= m->numbered.n)
        return SC_ERR(INTERNAL_ERROR, {"message", "A changed row names an unknown file."});
    const struct sc_data_file *f = m->numbered.v[file];
    SC_TRY_ALLOC(sc_vec_push(m->t.a, &m->t.removed, f));
    if (!n_words)
        return NULL;
    const size_t n_all = SC_MAX(n_words, f->deleted && f->rows > 0 ? SC_BITS_WORDS(f->rows) : 1);
    uint64_t *all = calloc(n_all, sizeof *all);
    SC_TRY_ALLOC(all);
    struct sc_error *e = add_to_vector(m, f, memcpy(all, bits, n_words * sizeof *bits), n_all);
    free(all);
    return e;
}
