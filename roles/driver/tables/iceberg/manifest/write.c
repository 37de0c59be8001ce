/* Manifests and lists in the table's format version, as Avro files with field IDs. */
#include <math.h>

#include "base/uuid.h"
#include "layout.h"
#include "roles/common/formats/avro/container.h"
#include "roles/common/formats/scan/prune.h"
#include "roles/common/formats/snapshot/single_value.h"

#define BLOCK_BYTES ((size_t)1 << 20)
#define DEFLATE_LEVEL 3

struct encoder {
    struct sc_arena *a;
    const struct sc_iceberg_metadata *m;
    const struct sc_iceberg_spec *spec;
    struct sc_buf file, block;
    int64_t n_records;        /* of the block */
    char uuid[SC_UUID_CHARS]; /* its end is the sync marker */
    struct sc_error *error;
};

static char presence(const struct encoder *w, const struct sc_manifest_field *f) {
    return f->presence[w->m->version - 1];
}

static void put_string(struct sc_buf *b, struct sc_str s) {
    sc_put_svarint(b, (int64_t)s.n);
    sc_put_bytes(b, s.p, s.n);
}

/* Bytes of a partition field that Avro stores as a fixed type; else 0. */
static uint32_t fixed_size(const struct sc_iceberg_partition_field *f) {
    if (f->type->id == SC_T_DECIMAL)
        return (uint32_t)ceil((f->type->precision * log2(10) + 1) / 8);
    return f->is_of_uuid ? 16 : f->type->id == SC_T_BINARY ? sc_iceberg_fixed_size(f->source) : 0;
}

/* ---- the schema ---- */

static const char *partition_type(const struct sc_iceberg_partition_field *f) {
    switch (f->type->id) {
    case SC_T_BOOLEAN:
        return "\"boolean\"";
    case SC_T_INT:
        return "\"int\"";
    case SC_T_LONG:
        return f->is_of_time ? "{\"type\":\"long\",\"logicalType\":\"time-micros\"}" : "\"long\"";
    case SC_T_FLOAT:
        return "\"float\"";
    case SC_T_DOUBLE:
        return "\"double\"";
    case SC_T_DATE:
        return "{\"type\":\"int\",\"logicalType\":\"date\"}";
    case SC_T_TIMESTAMP:
        return "{\"type\":\"long\",\"logicalType\":\"timestamp-micros\",\"adjust-to-utc\":true}";
    case SC_T_TIMESTAMP_NTZ:
        return "{\"type\":\"long\",\"logicalType\":\"timestamp-micros\",\"adjust-to-utc\":false}";
    case SC_T_BINARY:
        return "\"bytes\"";
    default:
        return "\"string\"";
    }
}

/* As Iceberg's library spells a name that Avro does not allow. */
static void put_avro_name(struct sc_buf *b, struct sc_str name) {
    for (size_t i = 0; i < name.n; i++) {
        const char c = name.p[i];
        if (c >= '0' && c <= '9')
            sc_put_fmt(b, i ? "%c" : "_%c", c);
        else
            sc_put_fmt(b, c == '_' || (sc_lower(c) >= 'a' && sc_lower(c) <= 'z') ? "%c" : "_x%X", (unsigned char)c);
    }
}

static void describe_partition(const struct encoder *w, struct sc_buf *b) {
    sc_put_fmt(b, "{\"type\":\"record\",\"name\":\"r102\",\"fields\":[");
    for (size_t i = 0; i < w->spec->fields.n; i++) {
        const struct sc_iceberg_partition_field *f = &w->spec->fields.v[i];
        sc_put_fmt(b, "%s{\"name\":\"", i ? "," : "");
        put_avro_name(b, f->name);
        sc_put_fmt(b, "\",\"type\":[\"null\",");
        if (fixed_size(f))
            sc_put_fmt(b, "{\"type\":\"fixed\",\"name\":\"f%d\",\"size\":%u", f->id, fixed_size(f));
        if (f->type->id == SC_T_DECIMAL)
            sc_put_fmt(b, ",\"logicalType\":\"decimal\",\"precision\":%u,\"scale\":%u", f->type->precision,
                       f->type->scale);
        sc_put_fmt(b, "%s%s],\"default\":null,\"field-id\":%d}", f->is_of_uuid ? ",\"logicalType\":\"uuid\"" : "",
                   fixed_size(f) ? "}" : partition_type(f), f->id);
    }
    sc_put_fmt(b, "]}");
}

static void describe_record(const struct encoder *w, struct sc_buf *b, const char *name,
                            const struct sc_manifest_field *fields);

static void describe_type(const struct encoder *w, struct sc_buf *b, const struct sc_manifest_field *f) {
    static const char *const names[] = {"boolean", "int",  "long",  "long", "string",
                                        "bytes",   "long", "bytes", "long", "int"};
    const int32_t id = f->item_id;
    if (f->kind <= SC_MANIFEST_BYTES) {
        sc_put_fmt(b, "\"%s\"", names[f->kind]);
    } else if (f->kind <= SC_MANIFEST_BOUNDS) {
        sc_put_fmt(b,
                   "{\"type\":\"array\",\"items\":{\"type\":\"record\",\"name\":\"k%d_v%d\",\"fields\":["
                   "{\"name\":\"key\",\"type\":\"int\",\"field-id\":%d},"
                   "{\"name\":\"value\",\"type\":\"%s\",\"field-id\":%d}]},\"logicalType\":\"map\"}",
                   id, id + 1, id, names[f->kind], id + 1);
    } else if (f->kind <= SC_MANIFEST_INTS) {
        sc_put_fmt(b, "{\"type\":\"array\",\"items\":\"%s\",\"element-id\":%d}", names[f->kind], id);
    } else if (f->kind == SC_MANIFEST_FILE) {
        describe_record(w, b, "r2", sc_manifest_file_fields);
    } else if (f->kind == SC_MANIFEST_PARTITION) {
        describe_partition(w, b);
    } else {
        sc_put_fmt(b, "{\"type\":\"array\",\"items\":");
        describe_record(w, b, "r508", sc_manifest_summary_fields);
        sc_put_fmt(b, ",\"element-id\":%d}", id);
    }
}

static void describe_record(const struct encoder *w, struct sc_buf *b, const char *name,
                            const struct sc_manifest_field *fields) {
    const char *comma = "";
    sc_put_fmt(b, "{\"type\":\"record\",\"name\":\"%s\",\"fields\":[", name);
    for (const struct sc_manifest_field *f = fields; f->name; f++) {
        const bool is_optional = presence(w, f) == 'o';
        if (presence(w, f) == '-')
            continue;
        sc_put_fmt(b, "%s{\"name\":\"%s\",\"type\":%s", comma, f->name, is_optional ? "[\"null\"," : "");
        describe_type(w, b, f);
        sc_put_fmt(b, "%s,\"field-id\":%d}", is_optional ? "],\"default\":null" : "", f->id);
        comma = ",";
    }
    sc_put_fmt(b, "]}");
}

/* ---- records ---- */

static void put_partition_value(struct encoder *w, const struct sc_iceberg_partition_field *f,
                                const struct sc_value *v) {
    struct sc_buf *b = &w->block;
    const enum sc_phys phys = sc_phys_of(f->type);
    sc_put_svarint(b, !v->null);
    if (v->null)
        return;
    if (f->transform.kind == SC_TRANSFORM_UNKNOWN || (phys == SC_P_STR && fixed_size(f) && v->s.n != fixed_size(f))) {
        sc_error_free(w->error);
        w->error = SC_ERR(ICEBERG_UNSUPPORTED, {"tableName", w->m->name},
                          {"feature", SC_F("writing the values of the partition field %s", f->name.p)});
    } else if (f->type->id == SC_T_DECIMAL) {
        for (uint32_t i = fixed_size(f); i--;)
            sc_put_u8(b, (uint8_t)(v->i128 >> 8 * i));
    } else if (phys == SC_P_STR && !fixed_size(f)) {
        put_string(b, v->s);
    } else if (phys == SC_P_I32 || phys == SC_P_I64) {
        sc_put_svarint(b, v->i);
    } else {
        sc_single_value_encode(b, f->type, v);
    }
}

static bool is_absent(const struct sc_manifest_field *f, const void *member) {
    if (f->kind <= SC_MANIFEST_LONG)
        return *(const int64_t *)member == SC_ICEBERG_NONE;
    if (f->kind == SC_MANIFEST_SUMMARIES)
        return false;
    return f->kind >= SC_MANIFEST_STRING && f->kind <= SC_MANIFEST_INTS && !((const struct sc_str *)member)->p;
}

static void put_record(struct encoder *w, const struct sc_manifest_field *fields, const void *record) {
    struct sc_buf *b = &w->block;
    for (const struct sc_manifest_field *f = fields; f->name; f++) {
        const void *member = (const char *)record + f->offset;
        const struct sc_iceberg_summaries *summaries = member;
        const struct sc_str *text = member;
        if (presence(w, f) == 'o')
            sc_put_svarint(b, !is_absent(f, member));
        if (presence(w, f) == 'r' && is_absent(f, member) && !w->error)
            w->error = SC_ERR(ICEBERG_METADATA, {"path", w->m->path}, {"reason", SC_F("a manifest lacks %s", f->name)});
        if (presence(w, f) == '-' || is_absent(f, member))
            continue;
        if (f->kind == SC_MANIFEST_BOOLEAN)
            sc_put_u8(b, (uint8_t) * (const int64_t *)member);
        else if (f->kind <= SC_MANIFEST_ZERO)
            sc_put_svarint(b, f->kind == SC_MANIFEST_ZERO ? 0 : *(const int64_t *)member);
        else if (f->kind <= SC_MANIFEST_BYTES)
            put_string(b, *text);
        else if (f->kind <= SC_MANIFEST_INTS)
            sc_put_bytes(b, text->p, text->n);
        else if (f->kind == SC_MANIFEST_FILE)
            put_record(w, sc_manifest_file_fields, record);
        for (size_t i = 0; f->kind == SC_MANIFEST_PARTITION && i < w->spec->fields.n; i++)
            put_partition_value(w, &w->spec->fields.v[i], &(*(const struct sc_value *const *)member)[i]);
        if (f->kind != SC_MANIFEST_SUMMARIES)
            continue;
        if (summaries->n)
            sc_put_svarint(b, (int64_t)summaries->n);
        for (size_t i = 0; i < summaries->n; i++)
            put_record(w, sc_manifest_summary_fields, &summaries->v[i]);
        sc_put_u8(b, 0);
    }
}

/* ---- the container ---- */

static void put_sync(struct encoder *w) {
    sc_put_bytes(&w->file, w->uuid + SC_UUID_CHARS - 1 - SC_AVRO_SYNC, SC_AVRO_SYNC);
}

/* Takes the block as the value of a header's entry. */
static void put_entry(struct encoder *w, const char *key) {
    put_string(&w->file, sc_str_c(key));
    put_string(&w->file, (struct sc_str){(const char *)w->block.p, w->block.n});
    w->block.n = 0;
}

static void begin(struct encoder *w, const char *name, const struct sc_manifest_field *fields, int64_t n_own_entries) {
    w->error = sc_uuid_new(w->uuid);
    sc_put_bytes(&w->file, SC_AVRO_MAGIC, strlen(SC_AVRO_MAGIC));
    sc_put_svarint(&w->file, 3 + n_own_entries);
    describe_record(w, &w->block, name, fields);
    put_entry(w, "avro.schema");
    sc_put_fmt(&w->block, "%s", sc_avro_codec_name(SC_AVRO_DEFLATE));
    put_entry(w, "avro.codec");
    sc_put_fmt(&w->block, "%d", w->m->version);
    put_entry(w, "format-version");
}

static void end_header(struct encoder *w) {
    sc_put_u8(&w->file, 0);
    put_sync(w);
}

static void end_block(struct encoder *w) {
    struct sc_buf packed = {0};
    if (!w->n_records || w->error || w->block.failed)
        return;
    w->error = sc_avro_pack(SC_AVRO_DEFLATE, DEFLATE_LEVEL, (struct sc_str){(char *)w->block.p, w->block.n}, &packed);
    sc_put_svarint(&w->file, w->n_records);
    put_string(&w->file, (struct sc_str){(const char *)packed.p, packed.n});
    put_sync(w);
    sc_buf_free(&packed);
    w->block.n = 0;
    w->n_records = 0;
}

static void add(struct encoder *w, const struct sc_manifest_field *fields, const void *record) {
    put_record(w, fields, record);
    w->n_records++;
    if (w->block.n >= BLOCK_BYTES)
        end_block(w);
}

static struct sc_error *finish(struct encoder *w, struct sc_str *ret) {
    end_block(w);
    w->file.failed |= w->block.failed;
    sc_buf_free(&w->block);
    if (w->error)
        sc_buf_free(&w->file);
    return w->error ? w->error : sc_buf_finish(&w->file, w->a, ret);
}

/* ---- manifests ---- */

static struct sc_error *encode_bound(struct sc_arena *a, const struct sc_type *type, const struct sc_value *v,
                                     struct sc_str *ret) {
    struct sc_buf b = {0};
    if (!v)
        return NULL;
    sc_single_value_encode(&b, type, v);
    return sc_buf_finish(&b, a, ret);
}

/* Iceberg orders -0.0 before 0.0. */
static int compare(enum sc_phys phys, const struct sc_value *x, const struct sc_value *y) {
    const int order = sc_value_compare(phys, x, y);
    return order || (phys != SC_P_F32 && phys != SC_P_F64) ? order : !signbit(x->f) - !signbit(y->f);
}

static struct sc_error *summarize(struct sc_arena *a, const struct sc_iceberg_spec *spec, size_t field,
                                  struct sc_iceberg_entries entries, struct sc_iceberg_summary *ret) {
    const struct sc_type *type = spec->fields.v[field].type;
    const enum sc_phys phys = sc_phys_of(type);
    const struct sc_value *lower = NULL, *upper = NULL;
    *ret = (struct sc_iceberg_summary){0};
    for (size_t i = 0; i < entries.n; i++) {
        const struct sc_value *v = &entries.v[i]->partition[field];
        const bool is_nan = !v->null && (phys == SC_P_F32 || phys == SC_P_F64) && isnan(v->f);
        ret->contains_null |= v->null;
        ret->contains_nan |= is_nan;
        if (v->null || is_nan)
            continue;
        lower = !lower || compare(phys, v, lower) < 0 ? v : lower;
        upper = !upper || compare(phys, v, upper) > 0 ? v : upper;
    }
    SC_TRY(encode_bound(a, type, lower, &ret->lower));
    return encode_bound(a, type, upper, &ret->upper);
}

static void count(struct sc_iceberg_entries entries, struct sc_iceberg_manifest *manifest) {
    memset(manifest->files, 0, sizeof manifest->files);
    memset(manifest->rows, 0, sizeof manifest->rows);
    manifest->min_sequence = manifest->sequence;
    for (size_t i = 0; i < entries.n; i++) {
        const struct sc_iceberg_entry *e = entries.v[i];
        manifest->files[e->status]++;
        manifest->rows[e->status] = (int64_t)((uint64_t)manifest->rows[e->status] + (uint64_t)e->file.rows);
        if (e->status != SC_ICEBERG_DELETED && e->sequence != SC_ICEBERG_NONE)
            manifest->min_sequence = SC_MIN(manifest->min_sequence, e->sequence);
    }
}

struct sc_error *sc_iceberg_manifest_write(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                           struct sc_iceberg_entries entries, struct sc_iceberg_manifest *manifest,
                                           struct sc_str *ret) {
    struct encoder w = {a, m, sc_iceberg_spec_by_id(m, manifest->spec_id)};
    manifest->summaries = (struct sc_iceberg_summaries){0};
    for (size_t i = 0; i < w.spec->fields.n; i++) {
        struct sc_iceberg_summary summary;
        SC_TRY(summarize(a, w.spec, i, entries, &summary));
        SC_TRY_ALLOC(sc_vec_push(a, &manifest->summaries, summary));
    }
    count(entries, manifest);
    begin(&w, "manifest_entry", sc_manifest_entry_fields, 5);
    sc_iceberg_schema_write(a, &w.block, m->schema);
    put_entry(&w, "schema");
    sc_put_fmt(&w.block, "%d", m->schema->id);
    put_entry(&w, "schema-id");
    if (w.spec->fields.n)
        sc_json_write_tree(a, &w.block, NULL, sc_json_get(w.spec->json, "fields"));
    else
        sc_put_fmt(&w.block, "[]");
    put_entry(&w, "partition-spec");
    sc_put_fmt(&w.block, "%d", w.spec->id);
    put_entry(&w, "partition-spec-id");
    sc_put_fmt(&w.block, "%s", manifest->content ? "deletes" : "data");
    put_entry(&w, "content");
    end_header(&w);
    for (size_t i = 0; i < entries.n; i++)
        add(&w, sc_manifest_entry_fields, entries.v[i]);
    SC_TRY(finish(&w, ret));
    manifest->length = (int64_t)ret->n;
    return NULL;
}

struct sc_error *sc_iceberg_list_write(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                       const struct sc_iceberg_snapshot *snapshot,
                                       struct sc_iceberg_manifests manifests, struct sc_str *ret) {
    struct encoder w = {a, m};
    begin(&w, "manifest_file", sc_manifest_list_fields, 3);
    sc_put_fmt(&w.block, "%" PRId64, snapshot->id);
    put_entry(&w, "snapshot-id");
    sc_put_fmt(&w.block, "%s", snapshot->parent_id == SC_ICEBERG_NONE ? "null" : SC_F("%" PRId64, snapshot->parent_id));
    put_entry(&w, "parent-snapshot-id");
    sc_put_fmt(&w.block, "%" PRId64, snapshot->sequence);
    put_entry(&w, "sequence-number");
    end_header(&w);
    for (size_t i = 0; i < manifests.n; i++)
        add(&w, sc_manifest_list_fields, &manifests.v[i]);
    return finish(&w, ret);
}
