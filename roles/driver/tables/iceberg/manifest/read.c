/* Fields are found by their IDs, so that files of every format version and writer are read alike. */
#include "layout.h"
#include "roles/common/formats/avro/container.h"
#include "roles/common/formats/snapshot/single_value.h"
#include "roles/common/serde/avro/schema.h"
#include "roles/common/value/text.h"

#define UNPACK_STEP_MAX ((size_t)1 << 20) /* a buffer that fails so far below its limit lacks memory */
#define UNPACKED_MAX ((size_t)1 << 30)    /* bytes of one file */
#define SKIPS_PER_BYTE 64u                /* values that take no bytes cannot make a file costly */

struct step { /* for one field of a record in the file */
    const struct sc_avro *type;
    const struct sc_manifest_field *field; /* NULL: it is skipped */
    struct step *children;
    uint32_t n_children;
    size_t position; /* of a partition field in the spec */
};

struct decoder {
    struct sc_arena *a;
    const char *path;
    struct sc_reader file, r; /* the latter is of the block at hand */
    struct sc_str schema, table_schema, spec_id;
    const unsigned char *sync;
    uint8_t codec;
    int64_t left; /* records of the block */
    size_t unpacked, skips_left;
    const struct sc_iceberg_spec *spec;
    bool *has_other_type; /* by field of the spec; NULL: none has */
    struct step root;
    bool has_no_memory;
    struct sc_arena schema_mem; /* the parsed schema is larger than most files, whose records may be kept for long */
};

static struct sc_error *invalid(const struct decoder *d, const char *reason) {
    return SC_ERR(ICEBERG_METADATA, {"path", d->path}, {"reason", reason});
}

static struct sc_str get_bytes(struct sc_reader *r, uint64_t n) {
    const unsigned char *p = sc_get_bytes(r, n);
    return p ? (struct sc_str){(const char *)p, n} : SC_STR("");
}

static struct sc_str get_string(struct sc_reader *r) {
    return get_bytes(r, (uint64_t)sc_get_svarint(r));
}

/* The items of an array's or map's next block; 0 at its end. */
static int64_t get_block(struct sc_reader *r) {
    const int64_t n = sc_get_svarint(r);
    if (n < 0)
        sc_get_svarint(r);
    r->failed |= n == INT64_MIN || (uint64_t)llabs(n) > sc_get_left(r);
    return r->failed ? 0 : llabs(n);
}

/* ---- the container ---- */

static struct sc_error *read_header(struct decoder *d) {
    if (!sc_str_eqc(get_bytes(&d->file, strlen(SC_AVRO_MAGIC)), SC_AVRO_MAGIC))
        return invalid(d, "it is not an Avro file");
    for (int64_t n; (n = get_block(&d->file));)
        while (n--) {
            const struct sc_str key = get_string(&d->file), value = get_string(&d->file);
            d->schema = sc_str_eqc(key, "avro.schema") ? value : d->schema;
            d->table_schema = sc_str_eqc(key, "schema") ? value : d->table_schema;
            d->spec_id = sc_str_eqc(key, "partition-spec-id") ? value : d->spec_id;
            while (sc_str_eqc(key, "avro.codec") && d->codec < SC_AVRO_CODECS &&
                   !sc_str_eqc(value, sc_avro_codec_name(d->codec)))
                d->codec++;
        }
    if (!(d->sync = sc_get_bytes(&d->file, SC_AVRO_SYNC)))
        return invalid(d, "its header is truncated");
    if (d->codec == SC_AVRO_CODECS || d->codec == SC_AVRO_XZ)
        return invalid(d, "Iceberg does not use its compression codec");
    struct sc_error *e = sc_avro_parse(&d->schema_mem, d->schema, &d->root.type);
    return !e || e->cls == SC_E_OUT_OF_MEMORY ? e : sc_error_because(invalid(d, "its Avro schema is invalid"), e);
}

/* Makes d->r stand at a record, unless the file has ended. */
static struct sc_error *next_record(struct decoder *d, bool *ret) {
    if (d->has_no_memory)
        return sc_error_no_memory();
    while (!d->left) {
        if (d->r.failed || sc_get_left(&d->r))
            return invalid(d, "a record does not match the file's schema");
        if (!(*ret = sc_get_left(&d->file)))
            return NULL;
        struct sc_buf unpacked = {.limit = UNPACKED_MAX - d->unpacked + 1};
        d->left = sc_get_svarint(&d->file);
        struct sc_str block = get_string(&d->file);
        const unsigned char *sync = sc_get_bytes(&d->file, SC_AVRO_SYNC);
        if (!sync || memcmp(sync, d->sync, SC_AVRO_SYNC) != 0)
            return invalid(d, "a block is truncated");
        const bool is_valid = sc_avro_unpack(d->codec, block, &unpacked, &block) && d->left >= 0 &&
                              (uint64_t)d->left <= block.n && (d->unpacked += block.n) <= UNPACKED_MAX;
        block = is_valid ? sc_arena_str(d->a, block) : block;
        const bool has_no_memory = unpacked.failed && unpacked.n + UNPACK_STEP_MAX < SC_AVRO_BLOCK_MAX;
        sc_buf_free(&unpacked);
        if (has_no_memory)
            return sc_error_no_memory();
        if (!is_valid)
            return invalid(d, "a block is corrupt, or the file has more than 1 GiB");
        SC_TRY_ALLOC(block.p);
        d->r = sc_reader(block.p, block.n);
        d->skips_left = block.n * SKIPS_PER_BYTE;
    }
    d->left--;
    *ret = true;
    return NULL;
}

/* ---- matching the schema ---- */

/* The one type that a field has when it is not null; NULL if it has several. */
static const struct sc_avro *without_null(const struct sc_avro *t) {
    if (t->kind != SC_AVRO_UNION)
        return t;
    if (t->n == 1)
        return t->of[0];
    return t->n == 2 && t->of[0]->kind == SC_AVRO_NULL   ? t->of[1]
           : t->n == 2 && t->of[1]->kind == SC_AVRO_NULL ? t->of[0]
                                                         : NULL;
}

static bool is_number(const struct sc_avro *t) {
    return t->kind == SC_AVRO_INT || t->kind == SC_AVRO_LONG;
}

static bool is_text(const struct sc_avro *t) {
    return t->kind == SC_AVRO_STRING || t->kind == SC_AVRO_BYTES;
}

static bool fits(enum sc_manifest_kind kind, const struct sc_avro *t) {
    const struct sc_avro *item = t->kind == SC_AVRO_ARRAY ? t->of[0] : NULL;
    switch (kind) {
    case SC_MANIFEST_BOOLEAN:
        return t->kind == SC_AVRO_BOOLEAN;
    case SC_MANIFEST_STRING:
    case SC_MANIFEST_BYTES:
        return is_text(t);
    case SC_MANIFEST_COUNTS:
    case SC_MANIFEST_BOUNDS:
        return item && item->kind == SC_AVRO_RECORD && item->n == 2 && is_number(item->fields[0].type) &&
               (kind == SC_MANIFEST_COUNTS ? is_number : is_text)(item->fields[1].type);
    case SC_MANIFEST_LONGS:
    case SC_MANIFEST_INTS:
        return item && is_number(item);
    case SC_MANIFEST_FILE:
    case SC_MANIFEST_PARTITION:
        return t->kind == SC_AVRO_RECORD;
    case SC_MANIFEST_SUMMARIES:
        return item && item->kind == SC_AVRO_RECORD;
    default:
        return is_number(t);
    }
}

static struct sc_error *match_partition(struct decoder *d, const struct sc_avro *record, struct step *step) {
    size_t n_found = 0;
    SC_TRY_ALLOC(step->children = SC_NEW_N(&d->schema_mem, struct step, step->n_children = record->n));
    for (uint32_t i = 0; i < record->n; i++) {
        struct step *child = &step->children[i];
        *child = (struct step){record->fields[i].type, .position = record->fields[i].id == INT64_MIN ? i : 0};
        while (record->fields[i].id != INT64_MIN && child->position < d->spec->fields.n &&
               d->spec->fields.v[child->position].id != record->fields[i].id)
            child->position++;
        n_found += child->position < d->spec->fields.n &&
                   d->spec->fields.v[child->position].transform.kind != SC_TRANSFORM_VOID;
    }
    for (size_t i = 0; i < d->spec->fields.n; i++)
        n_found += d->spec->fields.v[i].transform.kind == SC_TRANSFORM_VOID;
    return n_found == d->spec->fields.n ? NULL : invalid(d, "its partition fields are not those of its spec");
}

static struct sc_error *match(struct decoder *d, const struct sc_avro *record, const struct sc_manifest_field *fields,
                              struct step *step) {
    uint64_t seen = 0;
    if (record->kind != SC_AVRO_RECORD)
        return invalid(d, "its rows are not records");
    SC_TRY_ALLOC(step->children = SC_NEW_N(&d->schema_mem, struct step, step->n_children = record->n));
    for (uint32_t i = 0; i < record->n; i++) {
        const struct sc_avro_field *own = &record->fields[i];
        const struct sc_manifest_field *f = fields;
        while (f->name && !(own->id == INT64_MIN ? sc_str_eqc(own->name, f->name) : own->id == f->id))
            f++;
        struct step *child = &step->children[i];
        *child = (struct step){own->type, f->name && f->kind != SC_MANIFEST_ZERO ? f : NULL};
        const struct sc_avro *type = without_null(own->type);
        if (child->field && (!type || !fits(f->kind, type) || seen >> (f - fields) & 1))
            return invalid(d, SC_F("its field %s has another type, or occurs twice", f->name));
        seen |= (uint64_t)1 << (f - fields);
        if (child->field && f->kind == SC_MANIFEST_FILE)
            SC_TRY(match(d, type, sc_manifest_file_fields, child));
        else if (child->field && f->kind == SC_MANIFEST_SUMMARIES)
            SC_TRY(match(d, type->of[0], sc_manifest_summary_fields, child));
        else if (child->field && f->kind == SC_MANIFEST_PARTITION)
            SC_TRY(match_partition(d, type, child));
    }
    return NULL;
}

/* ---- values ---- */

static const struct sc_avro *get_branch(struct decoder *d, const struct sc_avro *t) {
    static const struct sc_avro null = {SC_AVRO_NULL};
    if (t->kind != SC_AVRO_UNION)
        return t;
    const uint64_t i = (uint64_t)sc_get_svarint(&d->r);
    d->r.failed |= i >= t->n;
    return d->r.failed ? &null : t->of[i];
}

static void skip(struct decoder *d, const struct sc_avro *t, unsigned depth) {
    static const uint8_t sizes[SC_AVRO_KINDS] = {[SC_AVRO_BOOLEAN] = 1, [SC_AVRO_FLOAT] = 4, [SC_AVRO_DOUBLE] = 8};
    d->r.failed |= depth > SC_AVRO_DEPTH_MAX || !d->skips_left--;
    if (d->r.failed)
        return;
    t = get_branch(d, t);
    if (is_number(t) || t->kind == SC_AVRO_ENUM)
        sc_get_varint(&d->r);
    else if (is_text(t))
        get_string(&d->r);
    else
        sc_get_bytes(&d->r, t->kind == SC_AVRO_FIXED ? t->size : sizes[t->kind]);
    for (uint32_t i = 0; t->kind == SC_AVRO_RECORD && i < t->n; i++)
        skip(d, t->fields[i].type, depth + 1);
    for (int64_t n; (t->kind == SC_AVRO_ARRAY || t->kind == SC_AVRO_MAP) && (n = get_block(&d->r));)
        while (n-- && !d->r.failed) {
            if (t->kind == SC_AVRO_MAP)
                get_string(&d->r);
            skip(d, t->of[0], depth + 1);
        }
}

static struct sc_str get_encoded(struct sc_reader *r, enum sc_manifest_kind kind) {
    const unsigned char *start = r->p;
    for (int64_t n; (n = get_block(r));)
        while (n--) {
            sc_get_varint(r);
            if (kind == SC_MANIFEST_COUNTS)
                sc_get_varint(r);
            else if (kind == SC_MANIFEST_BOUNDS)
                get_string(r);
        }
    return (struct sc_str){(const char *)start, (size_t)(r->p - start)};
}

static struct sc_value get_partition_value(struct decoder *d, const struct sc_avro *t,
                                           const struct sc_iceberg_partition_field *f) {
    static const struct sc_type wide = {SC_T_DECIMAL, SC_DECIMAL_MAX};
    const enum sc_phys phys = sc_phys_of(f->type);
    const bool is_float = phys == SC_P_F32 || phys == SC_P_F64, is_decimal = f->type->id == SC_T_DECIMAL;
    struct sc_value v = {.null = t->kind == SC_AVRO_NULL};
    if (is_number(t) || t->kind == SC_AVRO_BOOLEAN) {
        v.i128 = is_number(t) ? sc_get_svarint(&d->r) : sc_get_u8(&d->r) != 0;
        d->r.failed |= is_float || is_decimal || phys == SC_P_STR || (phys == SC_P_I32 && v.i != (int32_t)v.i);
    } else if (t->kind == SC_AVRO_FLOAT || t->kind == SC_AVRO_DOUBLE) {
        const struct sc_str bytes = get_bytes(&d->r, t->kind == SC_AVRO_FLOAT ? 4 : 8);
        d->r.failed |= !is_float || !sc_single_value_decode(sc_type_of(SC_T_DOUBLE), bytes, &v);
    } else if (is_text(t) || t->kind == SC_AVRO_FIXED) {
        v.s = is_text(t) ? get_string(&d->r) : get_bytes(&d->r, t->size);
        d->r.failed |= is_decimal ? !sc_single_value_decode(&wide, v.s, &v) : phys != SC_P_STR;
    } else {
        d->r.failed |= !v.null;
    }
    return v;
}

static const struct sc_value *get_partition(struct decoder *d, const struct step *step) {
    struct sc_value *values = SC_NEW_N(d->a, struct sc_value, d->spec->fields.n);
    d->has_no_memory |= !values;
    d->r.failed |= !values;
    for (size_t i = 0; values && i < d->spec->fields.n; i++)
        values[i].null = true;
    for (const struct step *s = step->children; values && s < step->children + step->n_children; s++) {
        const struct sc_iceberg_partition_field *f =
            s->position < d->spec->fields.n && !(d->has_other_type && d->has_other_type[s->position])
                ? &d->spec->fields.v[s->position]
                : NULL;
        const unsigned char *start = d->r.p;
        if (f && f->transform.kind != SC_TRANSFORM_UNKNOWN && f->transform.kind != SC_TRANSFORM_VOID) {
            values[s->position] = get_partition_value(d, get_branch(d, s->type), f);
            continue;
        }
        skip(d, s->type, 0);
        if (f && f->transform.kind == SC_TRANSFORM_UNKNOWN) /* its bytes still tell partitions apart */
            values[s->position] = (struct sc_value){.s = {(const char *)start, (size_t)(d->r.p - start)}};
    }
    return values;
}

static void get_record(struct decoder *d, const struct step *step, void *record);

static void get_summaries(struct decoder *d, const struct step *step, struct sc_iceberg_summaries *to) {
    for (int64_t n; (n = get_block(&d->r));)
        while (n-- && !d->r.failed) {
            struct sc_iceberg_summary s = {SC_ICEBERG_NONE, SC_ICEBERG_NONE};
            get_record(d, step, &s);
            d->has_no_memory |= !sc_vec_push(d->a, to, s);
            d->r.failed |= d->has_no_memory || s.contains_null == SC_ICEBERG_NONE;
        }
}

static void get_record(struct decoder *d, const struct step *step, void *record) {
    for (const struct step *s = step->children; s < step->children + step->n_children && !d->r.failed; s++) {
        if (!s->field) {
            skip(d, s->type, 0);
            continue;
        }
        void *member = (char *)record + s->field->offset;
        const enum sc_manifest_kind kind = s->field->kind;
        if (get_branch(d, s->type)->kind == SC_AVRO_NULL)
            continue;
        if (kind <= SC_MANIFEST_LONG)
            *(int64_t *)member = kind == SC_MANIFEST_BOOLEAN ? sc_get_u8(&d->r) != 0 : sc_get_svarint(&d->r);
        else if (kind <= SC_MANIFEST_INTS)
            *(struct sc_str *)member = kind <= SC_MANIFEST_BYTES ? get_string(&d->r) : get_encoded(&d->r, kind);
        else if (kind == SC_MANIFEST_FILE)
            get_record(d, s, record);
        else if (kind == SC_MANIFEST_PARTITION)
            *(const struct sc_value **)member = get_partition(d, s);
        else
            get_summaries(d, s, member);
    }
}

static struct sc_error *read_record(struct decoder *d, void *record) {
    get_record(d, &d->root, record);
    return d->has_no_memory ? sc_error_no_memory()
           : d->r.failed    ? invalid(d, "a record does not match the file's schema")
                            : NULL;
}

static int64_t or_else(int64_t number, int64_t otherwise) {
    return number == SC_ICEBERG_NONE ? otherwise : number;
}

/* ---- lists ---- */

static struct sc_error *read_list(struct decoder *d, struct sc_iceberg_manifests *to) {
    SC_TRY(read_header(d));
    SC_TRY(match(d, d->root.type, sc_manifest_list_fields, &d->root));
    for (bool has_next;;) {
        struct sc_iceberg_manifest m = {0};
        SC_TRY(next_record(d, &has_next));
        if (!has_next)
            return NULL;
        sc_manifest_clear(sc_manifest_list_fields, &m);
        SC_TRY(read_record(d, &m));
        m.content = or_else(m.content, SC_ICEBERG_DATA);
        m.sequence = or_else(m.sequence, 0);
        m.min_sequence = or_else(m.min_sequence, 0);
        if (!m.path.n || m.spec_id < 0 || m.content < 0 || m.content > 1)
            return invalid(d, "a manifest lacks its path or its spec, or has an unknown content");
        SC_TRY_ALLOC((m.path = sc_arena_str(d->a, m.path)).p);
        SC_TRY_ALLOC(sc_vec_push(d->a, to, m));
    }
}

struct sc_error *sc_iceberg_list_read(struct sc_arena *a, const char *path, struct sc_str bytes,
                                      struct sc_iceberg_manifests *to) {
    struct decoder d = {a, path, sc_reader(bytes.p, bytes.n), .schema_mem = {.bank = a->bank}};
    struct sc_error *e = read_list(&d, to);
    sc_arena_free(&d.schema_mem);
    return e;
}

/* ---- manifests ---- */

static struct sc_error *complete(const struct decoder *d, const struct sc_iceberg_manifest *manifest,
                                 int64_t *next_row_id, struct sc_iceberg_entry *e) {
    const bool inherits = e->status == SC_ICEBERG_ADDED || !manifest->sequence;
    e->spec_id = manifest->spec_id;
    e->content = or_else(e->content, SC_ICEBERG_DATA);
    e->snapshot_id = or_else(e->snapshot_id, manifest->snapshot_id);
    e->sequence = or_else(e->sequence, inherits ? manifest->sequence : SC_ICEBERG_NONE);
    e->file_sequence = or_else(e->file_sequence, inherits ? manifest->sequence : SC_ICEBERG_NONE);
    if (e->status < 0 || e->status > SC_ICEBERG_DELETED || e->content < 0 || e->content > SC_ICEBERG_EQUALITY_DELETES ||
        !e->content != !manifest->content)
        return invalid(d, "an entry has an unknown status or content");
    if (!e->path.n || !e->format.n || !e->partition || e->file.rows < 0 || e->file.size > INT64_MAX ||
        (e->sequence < 0 && e->status != SC_ICEBERG_DELETED))
        return invalid(d, "an entry lacks its path, format, partition, row count, size or sequence number");
    if (e->content == SC_ICEBERG_EQUALITY_DELETES && e->equality_ids.n <= 1)
        return invalid(d, "an equality delete file has no equality fields");
    if (sc_iceberg_is_vector(e) && (!e->referenced_path.n || e->content_offset < 0 || e->content_size < 8))
        return invalid(d, "a deletion vector lacks its data file or its place");
    if (*next_row_id == SC_ICEBERG_NONE || e->first_row_id != SC_ICEBERG_NONE || e->status == SC_ICEBERG_DELETED)
        return NULL;
    e->first_row_id = *next_row_id;
    return __builtin_add_overflow(*next_row_id, e->file.rows, next_row_id) ? invalid(d, "its row IDs overflow") : NULL;
}

/* REPLACE TABLE keeps the ID of a spec whose columns change their types. The header has the schema of the writer. */
static struct sc_error *find_other_types(struct decoder *d, struct sc_iceberg_manifest *manifest) {
    const struct sc_json_tree *json = NULL;
    struct sc_iceberg_schema *schema;
    manifest->has_other_types = false;
    if (d->spec->is_retyped && d->table_schema.n)
        SC_TRY(sc_json_tree_parse(d->a, d->table_schema, &json));
    if (!json)
        return NULL;
    SC_TRY(sc_iceberg_schema_parse(d->a, d->path, json, &schema));
    SC_TRY_ALLOC(d->has_other_type = SC_NEW_N(d->a, bool, d->spec->fields.n));
    for (size_t i = 0; i < d->spec->fields.n; i++) {
        const struct sc_iceberg_partition_field *f = &d->spec->fields.v[i];
        const struct sc_iceberg_partition_field written = sc_iceberg_partition_field_in(d->spec, i, schema);
        d->has_other_type[i] = f->is_retyped && !sc_iceberg_partition_fits(&written, f);
        manifest->has_other_types |= d->has_other_type[i];
    }
    return NULL;
}

static struct sc_error *read_manifest(struct decoder *d, const struct sc_iceberg_metadata *m,
                                      struct sc_iceberg_manifest *manifest, struct sc_iceberg_entries *to) {
    const struct sc_iceberg_entry blank = sc_iceberg_new_entry();
    int64_t next_row_id = manifest->content ? SC_ICEBERG_NONE : manifest->first_row_id;
    SC_TRY(read_header(d));
    if (manifest->spec_id == SC_ICEBERG_NONE && !(d->spec_id.p && sc_parse_i64(d->spec_id, false, &manifest->spec_id)))
        manifest->spec_id = 0;
    if (!(d->spec = sc_iceberg_spec_by_id(m, manifest->spec_id)))
        return invalid(d, SC_F("the table has no partition spec %" PRId64, manifest->spec_id));
    SC_TRY(find_other_types(d, manifest));
    SC_TRY(match(d, d->root.type, sc_manifest_entry_fields, &d->root));
    for (bool has_next;;) {
        SC_TRY(next_record(d, &has_next));
        if (!has_next)
            return NULL;
        struct sc_iceberg_entry *e = sc_arena_alloc(d->a, sizeof *e);
        if (!e || !sc_vec_push(d->a, to, e))
            return sc_error_no_memory();
        *e = blank;
        e->status = SC_ICEBERG_NONE;
        SC_TRY(read_record(d, e));
        SC_TRY(complete(d, manifest, &next_row_id, e));
    }
}

struct sc_error *sc_iceberg_manifest_read(struct sc_arena *a, const struct sc_iceberg_metadata *m,
                                          struct sc_iceberg_manifest *manifest, struct sc_str bytes,
                                          struct sc_iceberg_entries *to) {
    struct decoder d = {a, manifest->path.p, sc_reader(bytes.p, bytes.n), .schema_mem = {.bank = a->bank}};
    struct sc_error *e = read_manifest(&d, m, manifest, to);
    sc_arena_free(&d.schema_mem);
    return e;
}
