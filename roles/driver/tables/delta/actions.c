#include "actions.h"

#include "base/uuid.h"
#include "roles/common/storage/path.h"

#define UUID_Z85_CHARS 20u
#define ROWS_MAX ((int64_t)1 << 40) /* of a file; a greater count is taken for unknown */

/* ---- deletion vectors ---- */

/* https://rfc.zeromq.org/spec/32/ */
static const char z85_digits[] =
    "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";

/* `to` has room for four bytes for every five characters. */
static bool decode_z85(struct sc_str text, unsigned char *to) {
    for (size_t at = 0; at + 5 <= text.n; at += 5) {
        uint32_t word = 0; /* it may wrap around, as in Delta */
        for (size_t i = 0; i < 5; i++) {
            const char *digit = memchr(z85_digits, text.p[at + i], sizeof z85_digits - 1);
            if (!digit)
                return false;
            word = word * 85 + (uint32_t)(digit - z85_digits);
        }
        for (int shift = 24; shift >= 0; shift -= 8)
            *to++ = (unsigned char)(word >> shift);
    }
    return text.n % 5 == 0;
}

/* `text` is a directory, which may be empty, and a UUID. *ret stays empty if it is invalid. */
static struct sc_error *path_of_uuid(struct sc_arena *a, struct sc_str root, struct sc_str text, struct sc_str *ret) {
    unsigned char uuid[16];
    struct sc_buf b = {0};
    if (text.n < UUID_Z85_CHARS || !decode_z85(sc_str_sub(text, text.n - UUID_Z85_CHARS, text.n), uuid))
        return NULL;
    text.n -= UUID_Z85_CHARS;
    sc_put_fmt(&b, "%s%s" SC_STR_FMT "%sdeletion_vector_", root.p, sc_str_ends(root, SC_STR("/")) ? "" : "/",
               SC_STR_ARG(text), text.n ? "/" : "");
    for (size_t i = 0; i < sizeof uuid; i++) {
        if (i == 4 || i == 6 || i == 8 || i == 10)
            sc_put_u8(&b, '-');
        sc_put_bytes(&b, (char[]){"0123456789abcdef"[uuid[i] >> 4], "0123456789abcdef"[uuid[i] & 15]}, 2);
    }
    sc_put_bytes(&b, ".bin", strlen(".bin"));
    return sc_buf_finish(&b, a, ret);
}

struct sc_error *sc_delta_name_vector_file(struct sc_arena *a, struct sc_str root, struct sc_str *ret_name,
                                           struct sc_str *ret_path) {
    char uuid[SC_UUID_CHARS], name[UUID_Z85_CHARS];
    const char *at = uuid;
    SC_TRY(sc_uuid_new(uuid));
    for (size_t group = 0; group < sizeof name; group += 5) {
        char hex[9] = {0};
        for (size_t i = 0; i < 8; at++)
            if (*at != '-')
                hex[i++] = *at;
        for (size_t i = 5, word = strtoul(hex, NULL, 16); i--; word /= 85)
            name[group + i] = z85_digits[word % 85];
    }
    SC_TRY_ALLOC((*ret_name = sc_arena_str(a, (struct sc_str){name, sizeof name})).p);
    return path_of_uuid(a, root, *ret_name, ret_path);
}

static struct sc_error *parse_vector(struct sc_delta_visitor *v, const struct sc_json_tree *descriptor,
                                     struct sc_arena *a, const struct sc_deletion_vector **ret) {
    const struct sc_str type = sc_json_get_text(descriptor, "storageType");
    const struct sc_str text = sc_json_get_text(descriptor, "pathOrInlineDv");
    struct sc_deletion_vector *dv = SC_NEW(a, struct sc_deletion_vector);
    SC_TRY_ALLOC(*ret = dv);
    dv->offset = (uint64_t)sc_json_get_integer(descriptor, "offset", 0);
    dv->size = (uint64_t)sc_json_get_integer(descriptor, "sizeInBytes", -1);
    dv->cardinality = (uint64_t)sc_json_get_integer(descriptor, "cardinality", -1);
    dv->is_inline = sc_str_eqc(type, "i");
    if (sc_str_eqc(type, "u"))
        SC_TRY(path_of_uuid(a, v->log->root, text, &dv->location));
    if (sc_str_eqc(type, "p"))
        SC_TRY(sc_delta_resolve(a, v->log->root, text, &dv->location));
    if (dv->is_inline && dv->size <= text.n / 5 * 4) {
        unsigned char *bytes = sc_arena_alloc(a, text.n);
        SC_TRY_ALLOC(bytes);
        dv->location = (struct sc_str){decode_z85(text, bytes) ? (const char *)bytes : NULL, dv->size};
    }
    const bool is_valid =
        dv->location.p && dv->size && dv->size <= INT32_MAX && dv->offset <= INT64_MAX && dv->cardinality <= ROWS_MAX;
    return is_valid ? NULL : sc_delta_corrupt(v, "has an invalid deletionVector");
}

/* ---- files ---- */

static struct sc_error *parse_identity(struct sc_delta_visitor *v, const struct sc_json_tree *action,
                                       struct sc_arena *a, struct sc_data_file *ret) {
    const struct sc_json_tree *descriptor = sc_json_get(action, "deletionVector");
    SC_TRY(sc_delta_resolve(a, v->log->root, sc_json_get_text(action, "path"), &ret->path));
    if (!ret->path.p)
        return sc_delta_corrupt(v, "has no valid path");
    return descriptor ? parse_vector(v, descriptor, a, &ret->deleted) : NULL;
}

struct sc_error *sc_delta_data_file_key(struct sc_arena *a, const struct sc_data_file *file, struct sc_str *ret) {
    struct sc_buf b = {0};
    *ret = file->path;
    if (!file->deleted)
        return NULL;
    sc_put_bytes(&b, file->path.p, file->path.n + 1);
    sc_put_str(&b, file->deleted->location);
    sc_put_varint(&b, file->deleted->offset);
    return sc_buf_finish(&b, a, ret);
}

struct sc_error *sc_delta_file_key(struct sc_delta_visitor *v, const struct sc_json_tree *action, struct sc_str *ret) {
    struct sc_data_file file = {0};
    SC_TRY(parse_identity(v, action, v->scratch, &file));
    return sc_delta_data_file_key(v->scratch, &file, ret);
}

static struct sc_error *add_constant(struct sc_arena *a, struct sc_str name, struct sc_str value,
                                     struct sc_data_file *file) {
    SC_TRY_ALLOC(name.p);
    if (!value.p)
        return NULL;
    SC_TRY_ALLOC((value = sc_arena_str(a, value)).p);
    file->constants[file->n_constants++] = (struct sc_option){name, value};
    return NULL;
}

static struct sc_error *parse_constants(const struct sc_json_tree *action, struct sc_arena *a,
                                        struct sc_data_file *file) {
    const struct sc_json_tree *value = sc_json_get_first(action, "partitionValues");
    const struct sc_str base = sc_json_get_text(action, "baseRowId");
    const struct sc_str version = sc_json_get_text(action, "defaultRowCommitVersion");
    SC_TRY_ALLOC(file->constants =
                     SC_NEW_N(a, struct sc_option, (size_t)sc_json_count(value) + !!base.p + !!version.p));
    for (; value; value = value->next)
        SC_TRY(add_constant(a, sc_arena_str(a, value->key), value->text, file));
    SC_TRY(add_constant(a, SC_STR(SC_DELTA_BASE_ROW_ID), base, file));
    return add_constant(a, SC_STR(SC_DELTA_DEFAULT_ROW_VERSION), version, file);
}

/* Writers put the count first, which spares parsing the rest. */
static struct sc_error *count_rows(struct sc_arena *scratch, struct sc_str statistics, int64_t *ret) {
    const struct sc_str usual = SC_STR("{\"numRecords\":");
    const struct sc_json_tree *root;
    char *end;
    if (sc_str_starts(statistics, usual)) {
        *ret = strtoll(statistics.p + usual.n, &end, 10);
        if (end > statistics.p + usual.n && (*end == ',' || *end == '}'))
            return NULL;
    }
    SC_TRY(sc_json_tree_parse(scratch, statistics, &root));
    *ret = sc_json_get_integer(root, "numRecords", -1);
    return NULL;
}

static struct sc_error *keep_spelling(const struct sc_json_tree *action, struct sc_arena *a, struct sc_delta_file *f) {
    const struct sc_str uri = sc_json_get_text(action, "path"), path = f->file.path;
    struct sc_str vector = {0};
    SC_TRY_ALLOC(f->uri = sc_str_ends(path, uri) ? path.p + path.n - uri.n : sc_arena_str(a, uri).p);
    if (f->file.deleted)
        SC_TRY(sc_json_tree_text(a, sc_json_get(action, "deletionVector"), &vector));
    f->vector = vector.p;
    return NULL;
}

static struct sc_error *keep_clustering(const struct sc_json_tree *action, struct sc_arena *a,
                                        struct sc_delta_file *f) {
    const struct sc_str provider = sc_json_get_text(action, "clusteringProvider");
    const struct sc_json_tree *tags = provider.n ? sc_json_get(action, "tags") : NULL;
    struct sc_str text;
    if (!tags)
        return NULL;
    SC_TRY(sc_json_tree_text(a, tags, &text));
    SC_TRY_ALLOC(f->clustering_provider = sc_arena_str(a, provider).p);
    f->tags = text.p;
    return NULL;
}

struct sc_error *sc_delta_data_file(struct sc_delta_visitor *v, const struct sc_json_tree *action, struct sc_arena *a,
                                    struct sc_data_file **ret) {
    const struct sc_json_tree *parsed = sc_json_get(action, "stats_parsed");
    const struct sc_str statistics = sc_json_get_text(action, "stats");
    const int64_t size = sc_json_get_integer(action, "size", sc_str_eqc(action->key, "remove") ? 0 : -1);
    struct sc_delta_file *logged = SC_NEW(a, struct sc_delta_file);
    SC_TRY_ALLOC(logged);
    struct sc_data_file *file = *ret = &logged->file;
    SC_TRY(parse_identity(v, action, a, file));
    SC_TRY(keep_spelling(action, a, logged));
    SC_TRY(keep_clustering(action, a, logged));
    if (size < 0 || __builtin_mul_overflow(sc_json_get_integer(action, "modificationTime", 0), 1000, &file->mtime_us))
        return sc_delta_corrupt(v, "has no valid size or modificationTime");
    file->size = (uint64_t)size;
    if (statistics.n)
        SC_TRY_ALLOC((file->statistics = sc_arena_str(a, statistics)).p);
    else if (parsed)
        SC_TRY(sc_json_tree_text(a, parsed, &file->statistics));
    SC_TRY(count_rows(v->scratch, file->statistics, &file->rows));
    file->rows = file->rows > ROWS_MAX ? -1 : file->rows;
    return parse_constants(action, a, file);
}
