#include "modify.h"

#define FILE_BYTES ((size_t)2 << 20) /* from which a file of vectors takes no further one */
#define INLINE_BYTES_MAX 4096u       /* of a vector that only this statement reads: each split has a copy */

static struct sc_error *flush_vectors(struct sc_delta_modify *m) {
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
        SC_TRY(flush_vectors(m));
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

static struct sc_error *replace_vector(struct sc_delta_modify *m, const struct sc_data_file *file, const uint64_t *bits,
                                       size_t n_words) {
    struct sc_buf b = {0};
    int64_t cardinality = 0;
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

static struct sc_error *apply_removals(struct sc_delta_modify *m) {
    SC_TRY(sc_removals_add_earlier(&m->removals, &m->t.table.log.env));
    for (size_t i = 0; i < m->removals.files.n; i++) {
        const struct sc_removal *r = &m->removals.files.v[i];
        SC_TRY(replace_vector(m, r->file, r->bits, r->n_words));
    }
    sc_removals_clear(&m->removals);
    return NULL;
}

struct sc_error *sc_delta_remove_rows(struct sc_row_change *c, uint32_t file, const uint64_t *bits, size_t n_words) {
    struct sc_delta_modify *m = (struct sc_delta_modify *)c;
    if (file >= m->numbered.n)
        return SC_ERR(INTERNAL_ERROR, {"message", "A changed row names an unknown file."});
    const struct sc_data_file *f = m->numbered.v[file];
    SC_TRY_ALLOC(sc_vec_push(m->t.a, &m->t.removed, f));
    if (!n_words)
        return NULL;
    if (f->deleted && f->rows < 0)
        return SC_ERR(DELTA_LOG_CORRUPT, {"path", f->path.p},
                      {"reason", "the file has a deletion vector but no numRecords"});
    SC_TRY(sc_removals_add(&m->removals, f, bits, n_words, f->deleted ? SC_BITS_WORDS(f->rows) : 1));
    return sc_removals_are_full(&m->removals) ? apply_removals(m) : NULL;
}

struct sc_error *sc_delta_finish_vectors(struct sc_delta_modify *m) {
    SC_TRY(apply_removals(m));
    return flush_vectors(m);
}
