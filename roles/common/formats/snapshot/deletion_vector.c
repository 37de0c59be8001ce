#include "deletion_vector.h"

#include <errno.h>
#include <roaring/roaring.h>
#include <zlib.h>

#include "base/lazy.h"
#include "roaring_encode.h"
#include "roles/common/formats/scan/files.h"
#include "sonames.h"

#define PORTABLE_MAGIC 1681511377u
#define NATIVE_MAGIC 1681511376u /* not in the protocol, but Delta reads it, and its early versions wrote it */
#define FILE_VERSION 1
#define FRAME_BYTES 8u /* in a file: the length before a vector and the checksum after it */

struct roaring {
#define SC_FN(name) __typeof__(name) *(name);
#include "roaring.def"
#undef SC_FN
};

static struct sc_error *load_library(struct roaring *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "roaring.def"
#undef SC_FN
    };
    return sc_lazy_load(SC_SONAME_ROARING, names, SC_COUNTOF(names), ret);
}

struct decoder {
    const struct sc_deletion_vector *vector;
    struct sc_str data_path;
    uint64_t rows;
    uint64_t *bits;
    struct roaring library;
    uint64_t high;  /* the upper half of the current bitmap's positions */
    uint64_t least; /* that the next position may be */
    uint64_t count;
    bool is_past_rows; /* the remaining positions name no row */
};

static struct sc_error *invalid(const struct decoder *d, const char *reason) {
    struct sc_arena a = {0};
    const char *path = sc_arena_str(&a, d->vector->is_inline ? SC_STR("its table") : d->vector->location).p;
    const char *data = sc_arena_str(&a, d->data_path).p;
    struct sc_error *e = path && data ? SC_ERR(DELETION_VECTOR, {"path", path}, {"dataPath", data}, {"reason", reason})
                                      : sc_error_no_memory();
    sc_arena_free(&a);
    return e;
}

/* CRoaring checks the sizes of containers but not their contents. */
static bool add_position(uint32_t low, void *arg) {
    struct decoder *d = arg;
    const uint64_t position = d->high << 32 | low;
    d->is_past_rows = position >= d->rows;
    if (position < d->least || d->is_past_rows)
        return false;
    d->bits[position / 64] |= (uint64_t)1 << position % 64;
    d->least = position + 1;
    d->count++;
    return true;
}

static struct sc_error *add_bitmap(struct decoder *d, struct sc_reader *r) {
    const char *bytes = (const char *)r->p;
    const size_t size = r->failed ? 0 : d->library.roaring_bitmap_portable_deserialize_size(bytes, sc_get_left(r));
    errno = 0;
    roaring_bitmap_t *bitmap =
        size && sc_get_bytes(r, size) ? d->library.roaring_bitmap_portable_deserialize_safe(bytes, size) : NULL;
    if (!bitmap)
        return errno == ENOMEM ? sc_error_no_memory() : invalid(d, "it is not a valid Roaring bitmap");
    const bool is_valid = d->library.roaring_iterate(bitmap, add_position, d);
    d->library.roaring_bitmap_free(bitmap);
    return is_valid || d->is_past_rows ? NULL : invalid(d, "its positions are out of order");
}

static struct sc_error *decode(struct decoder *d, struct sc_reader r) {
    struct sc_error *e = load_library(&d->library);
    if (e)
        return sc_error_because(invalid(d, "the library " SC_SONAME_ROARING " is not installed"), e);
    const uint32_t magic = sc_get_u32(&r);
    const uint64_t n_bitmaps = magic == PORTABLE_MAGIC ? sc_get_u64(&r) : sc_get_u32(&r);
    if (r.failed || (magic != PORTABLE_MAGIC && magic != NATIVE_MAGIC))
        return invalid(d, "it has an unknown magic number");
    for (uint64_t i = 0; i < n_bitmaps; i++) {
        const uint32_t key_or_size = sc_get_u32(&r);
        d->high = magic == PORTABLE_MAGIC ? key_or_size : i;
        SC_TRY(add_bitmap(d, &r));
    }
    if (d->is_past_rows ? d->count < d->vector->cardinality : d->count == d->vector->cardinality)
        return NULL;
    return invalid(d, SC_F("it has %" PRIu64 " rows, and the log says %" PRIu64, d->count, d->vector->cardinality));
}

static struct sc_error *read_frame(struct sc_arena *a, const struct decoder *d, const struct sc_reader_env *env,
                                   struct sc_file *f, struct sc_str *ret) {
    const struct sc_deletion_vector *v = d->vector;
    const uint64_t file_size = env->storage->size(env->storage->self, f);
    if (v->size > INT32_MAX || v->offset > file_size || v->size + FRAME_BYTES > file_size - v->offset)
        return invalid(d, "the file ends before the vector does");
    void *frame = sc_arena_alloc(a, v->size + FRAME_BYTES);
    SC_TRY_ALLOC(frame);
    SC_TRY(sc_reader_env_read(env, f, v->offset, frame, v->size + FRAME_BYTES));
    struct sc_reader r = sc_reader(frame, v->size + FRAME_BYTES);
    if (__builtin_bswap32(sc_get_u32(&r)) != v->size || !v->size)
        return invalid(d, "its size differs from that in the log");
    const unsigned char *bytes = sc_get_bytes(&r, v->size);
    if (__builtin_bswap32(sc_get_u32(&r)) != crc32(0, bytes, (uInt)v->size))
        return invalid(d, "its checksum does not match");
    *ret = (struct sc_str){(const char *)bytes, v->size};
    return NULL;
}

struct sc_error *sc_deletion_vector_fetch(struct sc_arena *a, const struct sc_reader_env *env, struct sc_str data_path,
                                          struct sc_deletion_vector *v) {
    const struct decoder d = {v, data_path};
    struct sc_table_file *f;
    if (v->is_inline || !v->location.n)
        return NULL;
    struct sc_error *e = sc_immutable_file_get(env, v->location, &f); /* it may have the vectors of many files */
    if (!e) {
        e = read_frame(a, &d, env, f->file, &v->location);
        sc_table_file_put(f);
    }
    v->is_inline = !e;
    if (!e || (e->cls != SC_E_PATH_NOT_FOUND && e->cls != SC_E_IO && e->cls != SC_E_FILE_CORRUPT))
        return e;
    const char *reason = e->cls == SC_E_PATH_NOT_FOUND ? "the file does not exist" : "the file is unreadable";
    return sc_error_because(invalid(&d, reason), e);
}

struct sc_error *sc_deletion_vector_read(const struct sc_reader_env *env, const struct sc_deletion_vector *v,
                                         struct sc_str data_path, uint64_t rows, uint64_t *bits) {
    struct decoder d = {v, data_path, rows, bits};
    struct sc_deletion_vector fetched = *v;
    struct sc_arena a = {0};
    struct sc_error *e = sc_deletion_vector_fetch(&a, env, data_path, &fetched);
    if (!e)
        e = decode(&d, sc_reader(fetched.location.p, fetched.location.n));
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_deletion_vector_encode(const uint64_t *bits, size_t n_words, struct sc_buf *to) {
    const size_t bitmap_words = ((uint64_t)1 << 32) / 64, n_bitmaps = (n_words + bitmap_words - 1) / bitmap_words;
    sc_put_u32(to, PORTABLE_MAGIC);
    sc_put_u64(to, n_bitmaps);
    for (uint32_t i = 0; i < n_bitmaps; i++) {
        sc_put_u32(to, i);
        sc_roaring_encode(bits + i * bitmap_words, SC_MIN(bitmap_words, n_words - i * bitmap_words), to);
    }
    return to->failed ? sc_error_no_memory() : NULL;
}

uint64_t sc_deletion_vector_append(struct sc_buf *file, struct sc_str encoded) {
    if (!file->n)
        sc_put_u8(file, FILE_VERSION);
    const uint64_t offset = file->n;
    sc_put_u32(file, __builtin_bswap32((uint32_t)encoded.n));
    sc_put_bytes(file, encoded.p, encoded.n);
    sc_put_u32(file, __builtin_bswap32((uint32_t)crc32(0, (const unsigned char *)encoded.p, (uInt)encoded.n)));
    return offset;
}

uint32_t sc_select_undeleted(const uint64_t *bits, uint64_t first, const uint32_t *sel, uint32_t n, uint32_t *out) {
    uint32_t kept = 0;
    for (uint32_t i = 0; i < n; i++) {
        const uint32_t row = sel ? sel[i] : i;
        out[kept] = row;
        kept += !(bits[(first + row) / 64] >> (first + row) % 64 & 1);
    }
    return kept;
}
