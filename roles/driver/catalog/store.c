#include "store.h"

#include <xxhash.h>

#include "base/uri.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/formats/format.h"
#include "roles/common/storage/path.h"
#include "roles/driver/commit/record.h"

#define MARK "SCT1"
#define TABLE_MARK "SCT2"
#define ANNOTATED_TABLE_MARK "SCT3"

static const char *const kinds[] = {[SC_ENTRY_SCHEMA] = ".schema", [SC_ENTRY_TABLE] = ".table", [SC_ENTRY_FUNCTION] = ".function"};

struct sc_str sc_store_path(struct sc_arena *a, const struct sc_store *s, const struct sc_entry *e) {
    const struct sc_str names[] = {e->schema, e->name};
    struct sc_buf b = {0};
    for (size_t i = 0; i < SC_COUNTOF(names); i++) {
        sc_put_varint(&b, names[i].n);
        for (size_t k = 0; k < names[i].n; k++)
            sc_put_u8(&b, (uint8_t)sc_lower(names[i].p[k]));
    }
    XXH128_hash_t h = XXH3_128bits(b.p, b.n);
    const char *path = b.failed ? NULL : sc_arena_printf(a, "%s/%016" PRIx64 "%016" PRIx64 "%s", s->folder, (uint64_t)h.high64, (uint64_t)h.low64, kinds[e->kind]);
    sc_buf_free(&b);
    return sc_str_c(path);
}

bool sc_store_kind_of(struct sc_str path, enum sc_entry_kind *ret) {
    for (*ret = 0; *ret < SC_COUNTOF(kinds); ++*ret)
        if (sc_str_ends(path, sc_str_c(kinds[*ret])))
            return true;
    return false;
}

/* ---- parts ---- */

/* A string that may be absent. */
static void put_text(struct sc_buf *b, struct sc_str s) {
    sc_put_u8(b, s.p != NULL);
    sc_put_str(b, s);
}

static struct sc_str get_text(struct sc_reader *r) {
    bool there = sc_get_u8(r) != 0;
    struct sc_str s = sc_get_str(r);
    return there ? (struct sc_str){s.p ? s.p : "", s.n} : (struct sc_str){0};
}

static void put_options(struct sc_buf *b, const struct sc_option *v, uint32_t n) {
    sc_put_varint(b, n);
    for (uint32_t i = 0; i < n; i++) {
        sc_put_str(b, v[i].key);
        sc_put_str(b, v[i].value);
    }
}

static bool get_options(struct sc_arena *a, struct sc_reader *r, struct sc_option **ret, uint32_t *ret_n) {
    size_t n = sc_get_count(r, 2);
    if (!(*ret = SC_NEW_N(a, struct sc_option, n))) return false;
    for (*ret_n = 0; *ret_n < n; ++*ret_n) {
        (*ret)[*ret_n].key = sc_get_str(r);
        (*ret)[*ret_n].value = sc_get_str(r);
    }
    return true;
}

static bool get_names(struct sc_arena *a, struct sc_reader *r, const struct sc_str **ret, uint32_t *ret_n) {
    size_t n = sc_get_count(r, 1);
    struct sc_str *v = SC_NEW_N(a, struct sc_str, n);
    if (!(*ret = v)) return false;
    for (*ret_n = 0; *ret_n < n; ++*ret_n) v[*ret_n] = sc_get_str(r);
    return true;
}

static void put_facts(struct sc_buf *b, const struct sc_column_facts *f) {
    sc_put_u8(b, f->known);
    sc_put_varint(b, f->distinct);
    sc_put_varint(b, f->nulls);
    sc_put_varint(b, f->average_length);
    sc_put_varint(b, f->longest);
    put_text(b, f->min);
    put_text(b, f->max);
}

static void get_facts(struct sc_reader *r, struct sc_column_facts *f) {
    f->known = sc_get_u8(r) != 0;
    f->distinct = sc_get_varint(r);
    f->nulls = sc_get_varint(r);
    f->average_length = sc_get_varint(r);
    f->longest = sc_get_varint(r);
    f->min = get_text(r);
    f->max = get_text(r);
}

static bool has_annotations(struct sc_str metadata, const struct sc_type *t) {
    bool has = metadata.n || t->udt.n;
    for (uint32_t i = 0; i < t->n_fields && !has; i++) has = has_annotations(t->fields[i].metadata, t->fields[i].type);
    return has;
}

static bool is_annotated(const struct sc_table *t) {
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (has_annotations(t->columns[i].metadata, t->columns[i].type)) return true;
    return false;
}

void sc_store_put_annotations(struct sc_buf *b, struct sc_str metadata, const struct sc_type *t) {
    sc_put_str(b, metadata);
    sc_put_str(b, t->udt);
    for (uint32_t i = 0; i < t->n_fields; i++) sc_store_put_annotations(b, t->fields[i].metadata, t->fields[i].type);
}

static bool get_annotations(struct sc_arena *a, struct sc_reader *r, struct sc_str *metadata, const struct sc_type **t) {
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, (*t)->n_fields);
    if (!copy || !fields) return false;
    *metadata = sc_get_str(r);
    *copy = **t;
    copy->udt = sc_get_str(r);
    if (!metadata->n) *metadata = (struct sc_str){0};
    if (!copy->udt.n) copy->udt = (struct sc_str){0};
    for (uint32_t i = 0; i < copy->n_fields; i++) {
        fields[i] = copy->fields[i];
        if (!get_annotations(a, r, &fields[i].metadata, &fields[i].type)) return false;
    }
    if (copy->n_fields) copy->fields = fields;
    *t = copy;
    return true;
}

/* ---- schemas and tables ---- */

static void put_schema(struct sc_buf *b, const struct sc_schema_info *i) {
    put_text(b, i->name);
    put_text(b, i->comment);
    put_text(b, i->location);
    sc_put_varint(b, i->collation);
    put_options(b, i->properties, i->n_properties);
}

static bool get_schema(struct sc_arena *a, struct sc_reader *r, struct sc_schema_info *i) {
    i->name = get_text(r);
    i->comment = get_text(r);
    i->location = get_text(r);
    i->collation = (uint16_t)sc_get_varint(r);
    return get_options(a, r, &i->properties, &i->n_properties);
}

enum { IS_VIEW = 1, EXTERNAL = 2, NAMES_GIVEN = 4 };
enum { TRACKS_PARTITIONS = 1, HIVE = 2, MAY_BE_HIVE = 4, MAY_SHARE_FILES = 8, WRITES_NULLS = 16 };

static bool has_json_defaults(const struct sc_table *t) {
    bool has_default = false;
    for (uint32_t i = 0; i < t->n_columns; i++) has_default |= t->columns[i].missing.p != NULL;
    return has_default && sc_format_has(t->format, SC_FORMAT_OMITS_NULLS);
}

static void put_table(struct sc_buf *b, const struct sc_table *t, bool has_home) {
    const struct sc_str texts[] = {t->schema, t->name, t->comment, t->format, t->path, t->view.text, t->view.schema};
    sc_put_u8(b, (uint8_t)((t->is_view ? IS_VIEW : 0) | (t->external ? EXTERNAL : 0) | (t->view.names_given ? NAMES_GIVEN : 0)));
    sc_put_u8(b, t->view.mode);
    sc_put_varint(b, t->collation);
    sc_put_svarint(b, t->created_us);
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) put_text(b, texts[i]);
    put_options(b, t->properties, t->n_properties);
    put_options(b, t->options, t->n_options);
    sc_put_varint(b, t->n_columns);
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const struct sc_table_column *c = &t->columns[i];
        put_text(b, c->name);
        sc_type_encode(b, c->type);
        sc_put_u8(b, c->nullable);
        put_text(b, c->comment);
        put_text(b, c->default_sql);
        put_text(b, c->source);
        put_facts(b, &c->facts);
    }
    sc_put_u8(b, t->statistics.analyzed);
    sc_put_varint(b, t->statistics.n_rows);
    sc_put_varint(b, t->statistics.n_bytes);
    sc_put_varint(b, t->n_partition);
    sc_put_varint(b, t->buckets.n);
    sc_put_strs(b, t->buckets.columns, t->buckets.n_columns);
    sc_put_strs(b, t->buckets.sort, t->buckets.n_sort);
    put_text(b, t->view.settings);
    for (uint32_t i = 0; i < t->n_columns; i++) put_text(b, t->columns[i].missing);
    sc_put_u8(b, t->statistics.parts_counted);
    put_options(b, t->statistics.parts, t->statistics.n_parts);
    for (uint32_t i = 0; i < t->n_columns; i++) put_text(b, t->columns[i].facts.histogram);
    put_text(b, t->view.metric_text);
    sc_put_strs(b, t->cluster.v, t->cluster.n);
    sc_put_u8(b, (uint8_t)((t->partitions.is_tracked ? TRACKS_PARTITIONS : 0) | (t->hive ? HIVE : 0) | (t->may_be_hive ? MAY_BE_HIVE : 0) |
                           (t->may_share_files ? MAY_SHARE_FILES : 0) | (has_json_defaults(t) ? WRITES_NULLS : 0)));
    sc_put_varint(b, t->partitions.n);
    for (uint32_t i = 0; i < t->partitions.n; i++) {
        sc_put_str(b, t->partitions.v[i].name);
        sc_put_str(b, t->partitions.v[i].location);
    }
    if (!is_annotated(t) && !has_home) return;
    for (uint32_t i = 0; i < t->n_columns; i++) sc_store_put_annotations(b, t->columns[i].metadata, t->columns[i].type);
}

static bool get_partitions(struct sc_arena *a, struct sc_reader *r, struct sc_table *t, bool *ret_writes_nulls) {
    unsigned flags = sc_get_u8(r);
    *ret_writes_nulls = flags & WRITES_NULLS;
    t->partitions.is_tracked = flags & TRACKS_PARTITIONS;
    t->hive = flags & HIVE;
    t->may_be_hive = flags & MAY_BE_HIVE;
    t->may_share_files = flags & MAY_SHARE_FILES;
    size_t n = sc_get_count(r, 2);
    t->partitions.v = SC_NEW_N(a, struct sc_partition, n);
    if (!t->partitions.v)
        return false;
    for (; t->partitions.n < n; t->partitions.n++) {
        struct sc_partition *p = &t->partitions.v[t->partitions.n];
        p->name = sc_get_str(r);
        p->location = sc_get_str(r);
        if (!p->name.n || (t->partitions.n && sc_str_cmp(p[-1].name, p->name) >= 0))
            r->failed = true;
    }
    return true;
}

static bool get_members(struct sc_arena *a, struct sc_reader *r, struct sc_table *t, bool *ret_writes_nulls) {
    struct sc_str *texts[] = {&t->schema, &t->name, &t->comment, &t->format, &t->path, &t->view.text, &t->view.schema};
    unsigned flags = sc_get_u8(r);
    t->is_view = flags & IS_VIEW;
    t->external = flags & EXTERNAL;
    t->view.names_given = flags & NAMES_GIVEN;
    t->view.mode = sc_get_u8(r);
    t->collation = (uint16_t)sc_get_varint(r);
    t->created_us = sc_get_svarint(r);
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) *texts[i] = get_text(r);
    if (!get_options(a, r, &t->properties, &t->n_properties) || !get_options(a, r, &t->options, &t->n_options)) return false;
    size_t n = sc_get_count(r, 8);
    if (!(t->columns = SC_NEW_N(a, struct sc_table_column, n))) return false;
    for (; t->n_columns < n; t->n_columns++) {
        struct sc_table_column *c = &t->columns[t->n_columns];
        c->name = get_text(r);
        if (!(c->type = sc_type_decode(a, r))) return r->failed;
        c->nullable = sc_get_u8(r) != 0;
        c->comment = get_text(r);
        c->default_sql = get_text(r);
        c->source = get_text(r);
        get_facts(r, &c->facts);
    }
    t->statistics.analyzed = sc_get_u8(r) != 0;
    t->statistics.n_rows = sc_get_varint(r);
    t->statistics.n_bytes = sc_get_varint(r);
    uint64_t partition = sc_get_varint(r), buckets = sc_get_varint(r);
    if (partition > n || buckets > INT32_MAX) r->failed = true;
    t->n_partition = (uint32_t)partition;
    t->buckets.n = (uint32_t)buckets;
    t->may_be_hive = partition > 0; /* unless the flags of version 2 follow */
    if (!get_names(a, r, &t->buckets.columns, &t->buckets.n_columns) || !get_names(a, r, &t->buckets.sort, &t->buckets.n_sort)) return false;
    if (!sc_get_left(r)) return true; /* written before there was more */
    t->view.settings = get_text(r);
    for (uint32_t i = 0; i < t->n_columns; i++) t->columns[i].missing = get_text(r);
    if (!sc_get_left(r)) return true;
    t->statistics.parts_counted = sc_get_u8(r) != 0;
    if (!get_options(a, r, &t->statistics.parts, &t->statistics.n_parts)) return false;
    for (uint32_t i = 0; i < t->n_columns; i++) t->columns[i].facts.histogram = get_text(r);
    if (!sc_get_left(r)) return true;
    t->view.metric_text = get_text(r);
    if (!get_names(a, r, &t->cluster.v, &t->cluster.n))
        return false;
    if (sc_get_left(r) && !get_partitions(a, r, t, ret_writes_nulls)) return false;
    if (!sc_get_left(r)) return true;
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (!get_annotations(a, r, &t->columns[i].metadata, &t->columns[i].type)) return false;
    return true;
}

static bool get_table(struct sc_arena *a, struct sc_reader *r, struct sc_table *t) {
    bool writes_nulls = false;
    if (!get_members(a, r, t, &writes_nulls)) return false;
    if (!writes_nulls && has_json_defaults(t)) /* up to version 4, a key that a file lacks is a null */
        for (uint32_t i = 0; i < t->n_columns; i++) t->columns[i].missing = (struct sc_str){0};
    return true;
}

/* ---- functions ---- */

static void put_routine_columns(struct sc_buf *b, const struct sc_routine_column *v, uint32_t n) {
    sc_put_varint(b, n);
    for (uint32_t i = 0; i < n; i++) {
        put_text(b, v[i].name);
        sc_type_encode(b, v[i].type);
        put_text(b, v[i].default_sql);
        put_text(b, v[i].comment);
    }
}

static bool get_routine_columns(struct sc_arena *a, struct sc_reader *r, const struct sc_routine_column **ret, uint32_t *ret_n) {
    size_t n = sc_get_count(r, 4);
    struct sc_routine_column *v = SC_NEW_N(a, struct sc_routine_column, n);
    if (!(*ret = v)) return false;
    for (*ret_n = 0; *ret_n < n; ++*ret_n) {
        struct sc_routine_column *c = &v[*ret_n];
        c->name = get_text(r);
        if (!(c->type = sc_type_decode(a, r))) return r->failed;
        c->default_sql = get_text(r);
        c->comment = get_text(r);
    }
    return true;
}

enum { IS_TABLE = 1, BODY_IS_QUERY = 2, HAS_TYPE = 4 };

static void put_function(struct sc_buf *b, const struct sc_routine *f) {
    const struct sc_str texts[] = {f->schema, f->name, f->comment, f->body, f->at_schema};
    sc_put_u8(b, (uint8_t)((f->is_table ? IS_TABLE : 0) | (f->body_is_query ? BODY_IS_QUERY : 0) | (f->returns ? HAS_TYPE : 0)));
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) put_text(b, texts[i]);
    if (f->returns) sc_type_encode(b, f->returns);
    put_routine_columns(b, f->params, f->n_params);
    put_routine_columns(b, f->columns, f->n_columns);
    put_text(b, f->settings);
}

static bool get_function(struct sc_arena *a, struct sc_reader *r, struct sc_routine *f) {
    struct sc_str *texts[] = {&f->schema, &f->name, &f->comment, &f->body, &f->at_schema};
    unsigned flags = sc_get_u8(r);
    f->is_table = flags & IS_TABLE;
    f->body_is_query = flags & BODY_IS_QUERY;
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) *texts[i] = get_text(r);
    if (flags & HAS_TYPE && !(f->returns = sc_type_decode(a, r))) return r->failed;
    if (!get_routine_columns(a, r, &f->params, &f->n_params) || !get_routine_columns(a, r, &f->columns, &f->n_columns)) return false;
    if (sc_get_left(r)) f->settings = get_text(r); /* older catalogs have none */
    return true;
}

/* ---- entries ---- */

static bool has_paths(const struct sc_entry *e) {
    if (e->kind == SC_ENTRY_SCHEMA)
        return ((const struct sc_schema_info *)e->value)->location.n > 0;
    return e->kind == SC_ENTRY_TABLE && !((const struct sc_table *)e->value)->is_view;
}

void sc_store_encode(const struct sc_entry *e, struct sc_str home, struct sc_buf *body) {
    const bool has_home = home.n && has_paths(e);
    if (e->kind == SC_ENTRY_SCHEMA)
        put_schema(body, e->value);
    else if (e->kind == SC_ENTRY_TABLE)
        put_table(body, e->value, has_home);
    else
        put_function(body, e->value);
    if (has_home)
        sc_put_str(body, home);
}

static struct sc_error *corrupt(struct sc_str path, unsigned offset, const char *reason) {
    return SC_ERR(FILE_CORRUPT, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))}, {"offset", SC_F("%u", offset)}, {"reason", reason});
}

struct sc_error *sc_store_decode(struct sc_arena *a, struct sc_reader body, struct sc_str path, struct sc_entry *e, struct sc_str *ret_home) {
    union value {
        struct sc_schema_info schema;
        struct sc_table table;
        struct sc_routine function;
    } *v = SC_NEW(a, union value);
    SC_TRY_ALLOC(v);
    if (e->kind == SC_ENTRY_SCHEMA) {
        SC_TRY_ALLOC(get_schema(a, &body, &v->schema) ? v : NULL);
        *e = sc_entry_of_schema(&v->schema);
    } else if (e->kind == SC_ENTRY_TABLE) {
        SC_TRY_ALLOC(get_table(a, &body, &v->table) ? v : NULL);
        *e = sc_entry_of_table(&v->table);
    } else {
        SC_TRY_ALLOC(get_function(a, &body, &v->function) ? v : NULL);
        *e = sc_entry_of_function(&v->function);
    }
    *ret_home = has_paths(e) && sc_get_left(&body) ? sc_get_str(&body) : SC_STR("");
    return body.failed ? corrupt(path, SC_RECORD_HEAD_BYTES, "it was written by an incompatible version of sparkc") : NULL;
}

struct sc_str sc_entry_secret(const struct sc_entry *e) {
    const struct sc_table *t = e->kind == SC_ENTRY_TABLE ? e->value : NULL;
    struct sc_str found = {0};
    for (uint32_t i = 0; t && !found.n && i < t->n_options; i++)
        if (sc_has_secret(t->options[i].key, t->options[i].value))
            found = t->options[i].key;
    for (uint32_t i = 0; t && !found.n && i < t->n_properties; i++)
        if (sc_has_secret(t->properties[i].key, t->properties[i].value))
            found = t->properties[i].key;
    if (t && !found.n && sc_uri_root(t->path).n && sc_has_secret(SC_STR(""), t->path))
        found = SC_STR("LOCATION");
    return found;
}

struct sc_error *sc_store_write_file(const struct sc_storage *s, struct sc_str path, const struct sc_entry *e, struct sc_str home) {
    struct sc_buf body = {0};
    sc_store_encode(e, home, &body);
    const char *mark = e->kind != SC_ENTRY_TABLE ? MARK : is_annotated(e->value) ? ANNOTATED_TABLE_MARK : TABLE_MARK;
    struct sc_error *err = (sc_entry_secret(e).n ? sc_record_write_secret : sc_record_write)(s, path, mark, &body, SC_DURABLE);
    sc_buf_free(&body);
    return err;
}

struct sc_error *sc_store_write(const struct sc_store *s, const struct sc_entry *e, struct sc_str home) {
    struct sc_arena a = {0};
    struct sc_str path = sc_store_path(&a, s, e);
    struct sc_error *err = path.p ? NULL : sc_error_no_memory();
    if (!err && e->value) {
        err = sc_store_write_file(s->storage, path, e, home);
    } else if (!err) {
        err = s->storage->remove(s->storage->self, path);
        if (!err)
            err = s->storage->sync(s->storage->self, sc_str_c(s->folder));
    }
    sc_arena_free(&a);
    return err;
}

struct sc_error *sc_store_read(struct sc_arena *a, const struct sc_store *s, struct sc_str path, struct sc_entry *e, struct sc_str *ret_home) {
    struct sc_str file;
    struct sc_reader body;
    SC_TRY(sc_record_load(a, s->storage, path, &file));
    if (!sc_record_open(file, MARK, &body) &&
        !(e->kind == SC_ENTRY_TABLE && (sc_record_open(file, TABLE_MARK, &body) || sc_record_open(file, ANNOTATED_TABLE_MARK, &body))))
        return corrupt(path, 0, "it is not valid catalog metadata");
    return sc_store_decode(a, body, path, e, ret_home);
}
