#include "metadata_file.h"

#include "base/buf_arena.h"
#include "roles/common/formats/io/pack.h"
#include "roles/common/storage/path.h"
#include "roles/common/value/text.h"
#include "roles/driver/tables/log.h"

#define BYTES_MAX ((size_t)1 << 30) /* of a file, and of its text */
#define STEP_BYTES ((size_t)1 << 16)
#define PREVIOUS_VERSIONS 100

static struct sc_error *invalid(struct sc_str path, const char *reason) {
    return SC_ERR(ICEBERG_METADATA, {"path", path.p}, {"reason", reason});
}

/* ---- reading ---- */

static struct sc_error *inflate_into(struct sc_unpack *u, struct sc_str path, struct sc_str in, struct sc_buf *out) {
    for (size_t n_in = 1, n_out = 1; (n_in || n_out) && (in.n || u->is_open);) {
        unsigned char part[STEP_BYTES];
        n_in = in.n;
        n_out = sizeof part;
        if (!sc_unpack_step(u, (const unsigned char *)in.p, &n_in, part, &n_out))
            return invalid(path, "its compressed data is corrupt");
        in = sc_str_sub(in, n_in, in.n);
        sc_put_bytes(out, part, n_out);
        if (out->failed)
            return sc_error_no_memory();
        if (out->n > BYTES_MAX)
            return invalid(path, "its text is larger than 1 GiB");
    }
    return in.n || u->is_open ? invalid(path, "its compressed data is truncated") : NULL;
}

static struct sc_error *decompress(struct sc_arena *a, struct sc_iceberg_version *v) {
    struct sc_unpack u;
    struct sc_buf text = {0};
    SC_TRY(sc_unpack_open(SC_PACK_GZIP, &u));
    struct sc_error *e = inflate_into(&u, v->path, v->json, &text);
    sc_unpack_close(&u);
    if (!e)
        return sc_buf_finish(&text, a, &v->json);
    sc_buf_free(&text);
    return e;
}

static struct sc_error *read_whole(struct sc_run *x, struct sc_file *file, struct sc_iceberg_version *v) {
    const struct sc_storage *s = v->storage;
    const uint64_t size = s->size(s->self, file);
    if (!size || size > BYTES_MAX)
        return invalid(v->path, size ? "it is larger than 1 GiB" : "it is empty");
    char *bytes = sc_arena_alloc(x->a, (size_t)size + 1);
    SC_TRY_ALLOC(bytes);
    bytes[size] = 0;
    v->json = (struct sc_str){bytes, (size_t)size};
    return s->read(s->self, file, 0, bytes, (size_t)size, x->r->cancel);
}

struct sc_error *sc_iceberg_read_metadata(struct sc_run *x, struct sc_iceberg_version *v) {
    struct sc_file *file;
    SC_TRY(v->storage->open(v->storage->self, v->path, x->r->cancel, &file));
    struct sc_error *e = read_whole(x, file, v);
    v->storage->close(v->storage->self, file);
    return !e && sc_str_starts(v->json, SC_STR("\x1f\x8b")) ? decompress(x->a, v) : e;
}

/* The caller owns *ret. */
static struct sc_error *parse(struct sc_str path, struct sc_str text, json_t **ret) {
    json_error_t why;
    *ret = json_loadb(text.p, text.n, JSON_ALLOW_NUL, &why);
    if (json_is_object(*ret))
        return NULL;
    struct sc_error *e = invalid(path, *ret ? "it is not a JSON object" : why.text);
    json_decref(*ret);
    *ret = NULL;
    return e;
}

struct sc_error *sc_iceberg_descends_from(const struct sc_iceberg_version *v, struct sc_str name, int64_t updated_ms,
                                          bool *ret) {
    json_t *metadata;
    SC_TRY(parse(v->path, v->json, &metadata));
    const json_t *log = json_object_get(metadata, "metadata-log");
    *ret = false;
    for (size_t i = 0; i < json_array_size(log); i++) {
        const json_t *entry = json_array_get(log, i);
        *ret |= sc_str_eq(sc_path_base(sc_log_string(json_object_get(entry, "metadata-file"))), name) &&
                json_integer_value(json_object_get(entry, "timestamp-ms")) == updated_ms;
    }
    json_decref(metadata);
    return NULL;
}

static struct sc_str property(const json_t *metadata, const char *key) {
    return sc_log_string(json_object_get(json_object_get(metadata, "properties"), key));
}

struct sc_error *sc_iceberg_version_property(struct sc_arena *a, const struct sc_iceberg_version *v, const char *key,
                                             struct sc_str *ret) {
    json_t *metadata;
    SC_TRY(parse(v->path, v->json, &metadata));
    *ret = sc_arena_str(a, property(metadata, key));
    json_decref(metadata);
    return ret->p ? NULL : sc_error_no_memory();
}

/* ---- writing ---- */

static struct sc_error *bad_property(const char *key, const char *wanted) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid table property %s", key)}, {"reason", wanted});
}

static struct sc_error *is_gzipped(const json_t *metadata, bool *ret) {
    const char *key = "write.metadata.compression-codec";
    const struct sc_str codec = property(metadata, key);
    *ret = sc_str_ieqc(codec, "gzip");
    return *ret || !codec.p || sc_str_ieqc(codec, "none") ? NULL : bad_property(key, "it must be none or gzip");
}

/* The log may name any file, such as one of the table that this one was copied from. */
static struct sc_error *note_obsolete(struct sc_run *x, struct sc_str base, const json_t *entry,
                                      struct sc_iceberg_next_file *next) {
    struct sc_str path = sc_arena_str(x->a, sc_log_string(json_object_get(entry, "metadata-file")));
    SC_TRY_ALLOC(path.p);
    if (!sc_path_is_absolute(path) || memchr(path.p, 0, path.n))
        return NULL;
    SC_TRY(sc_path_normalize(x->a, &path));
    if (sc_str_eq(sc_path_parent(path), sc_path_parent(base)) &&
        (sc_str_ends(path, SC_STR(SC_ICEBERG_METADATA_SUFFIX)) ||
         sc_str_ends(path, SC_STR(SC_ICEBERG_METADATA_SUFFIX ".gz"))))
        SC_TRY_ALLOC(sc_vec_push(x->a, &next->obsolete, path));
    return NULL;
}

static struct sc_error *extend_log(struct sc_run *x, struct sc_str base, const json_t *old, json_t *new,
                                   struct sc_iceberg_next_file *next) {
    const char *key = "write.metadata.previous-versions-max";
    const bool removes = sc_str_ieqc(property(new, "write.metadata.delete-after-commit.enabled"), "true");
    const json_t *before = json_object_get(old, "metadata-log");
    const size_t n = json_array_size(before);
    int64_t most = PREVIOUS_VERSIONS;
    json_t *log = json_array();
    if (json_object_set_new(new, "metadata-log", log) != 0)
        return sc_error_no_memory();
    if (property(new, key).p && !sc_parse_i64(property(new, key), false, &most))
        return bad_property(key, "it must be an integer");
    if (!old)
        return NULL;
    for (size_t i = 0; i < n; i++) {
        if (most > 0 && n - i < (uint64_t)most) {
            if (json_array_append(log, json_array_get(before, i)) != 0)
                return sc_error_no_memory();
        } else if (removes) {
            SC_TRY(note_obsolete(x, base, json_array_get(before, i), next));
        }
    }
    json_t *entry = json_pack("{sIss}", "timestamp-ms", json_integer_value(json_object_get(old, "last-updated-ms")),
                              "metadata-file", base.p);
    return json_array_append_new(log, entry) == 0 ? NULL : sc_error_no_memory();
}

static struct sc_error *encode(struct sc_arena *a, const json_t *metadata, struct sc_iceberg_next_file *next) {
    struct sc_packer packer = {0};
    struct sc_buf out = {0};
    struct sc_error *e = NULL;
    char *text = json_dumps(metadata, JSON_COMPACT);
    SC_TRY_ALLOC(text);
    if (!next->is_gzipped) {
        sc_put_bytes(&out, text, strlen(text));
    } else if (!(e = sc_packer_open(SC_PACK_GZIP, &packer))) {
        e = sc_packer_put(&packer, text, strlen(text), true, &out);
        sc_packer_close(&packer);
    }
    free(text);
    if (!e)
        return sc_buf_finish(&out, a, &next->bytes);
    sc_buf_free(&out);
    return e;
}

struct sc_error *sc_iceberg_next_file(struct sc_run *x, const struct sc_iceberg_version *base, struct sc_str json,
                                      struct sc_iceberg_next_file *ret) {
    json_t *old = NULL;
    json_t *new;
    *ret = (struct sc_iceberg_next_file){0};
    SC_TRY(parse(base->path, json, &new));
    struct sc_error *e = is_gzipped(new, &ret->is_gzipped);
    if (!e && base->json.n)
        e = parse(base->path, base->json, &old);
    if (!e && old)
        sc_error_free(is_gzipped(old, &ret->is_gzipped)); /* this commit may be the one that repairs it */
    if (!e)
        e = extend_log(x, base->path, old, new, ret);
    if (!e)
        e = encode(x->a, new, ret);
    ret->updated_ms = json_integer_value(json_object_get(new, "last-updated-ms"));
    json_decref(old);
    json_decref(new);
    return e;
}
