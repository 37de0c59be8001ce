#include "store.h"

#include <xxhash.h>

#include "base/buf.h"

#define MAGIC "SCT1"
#define HEAD 16u

static const char *const kinds[] = {[SC_STORED_SCHEMA] = ".schema", [SC_STORED_TABLE] = ".table", [SC_STORED_FUNCTION] = ".function"};

static const char *path_of(struct sc_arena *a, const struct sc_store *s, enum sc_stored kind, struct sc_str schema, struct sc_str name) {
    struct sc_buf b = {0};
    sc_put_str(&b, schema);
    sc_put_str(&b, name);
    XXH128_hash_t h = XXH3_128bits(b.p, b.n);
    const char *path = b.failed ? NULL : sc_arena_printf(a, "%s/%016" PRIx64 "%016" PRIx64 "%s", s->folder, (uint64_t)h.high64, (uint64_t)h.low64, kinds[kind]);
    sc_buf_free(&b);
    return path;
}

static struct sc_error *write_file(const struct sc_store *s, enum sc_stored kind, struct sc_str schema, struct sc_str name, const struct sc_buf *body) {
    struct sc_arena a = {0};
    struct sc_buf head = {0};
    struct sc_sink *k;
    const char *path = path_of(&a, s, kind, schema, name);
    sc_put_bytes(&head, MAGIC, 4);
    sc_put_u32(&head, (uint32_t)body->n);
    sc_put_u64(&head, XXH3_64bits(body->p, body->n));
    struct sc_error *e = !path || head.failed || body->failed || body->n > UINT32_MAX ? sc_error_no_memory() : s->storage->create(s->storage->self, sc_str_c(path), &k);
    if (!e) {
        e = s->storage->write(s->storage->self, k, head.p, head.n);
        if (!e) e = s->storage->write(s->storage->self, k, body->p, body->n);
        if (e) s->storage->abort(s->storage->self, k);
        else e = s->storage->commit(s->storage->self, k, SC_DURABLE);
    }
    sc_buf_free(&head);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_store_remove(const struct sc_store *s, enum sc_stored kind, struct sc_str schema, struct sc_str name) {
    struct sc_arena a = {0};
    const char *path = path_of(&a, s, kind, schema, name);
    struct sc_error *e = path ? s->storage->remove(s->storage->self, sc_str_c(path)) : sc_error_no_memory();
    if (!e) e = s->storage->sync(s->storage->self, sc_str_c(s->folder));
    sc_arena_free(&a);
    return e;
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

static void put_names(struct sc_buf *b, const struct sc_str *v, uint32_t n) {
    sc_put_varint(b, n);
    for (uint32_t i = 0; i < n; i++) sc_put_str(b, v[i]);
}

static bool get_names(struct sc_arena *a, struct sc_reader *r, struct sc_str **ret, uint32_t *ret_n) {
    size_t n = sc_get_count(r, 1);
    if (!(*ret = SC_NEW_N(a, struct sc_str, n))) return false;
    for (*ret_n = 0; *ret_n < n; ++*ret_n) (*ret)[*ret_n] = sc_get_str(r);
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

/* ---- schemas and tables ---- */

struct sc_error *sc_store_put_schema(const struct sc_store *s, const struct sc_schema_info *i) {
    struct sc_buf b = {0};
    put_text(&b, i->name);
    put_text(&b, i->comment);
    put_text(&b, i->location);
    sc_put_varint(&b, i->collation);
    put_options(&b, i->properties, i->n_properties);
    struct sc_error *e = write_file(s, SC_STORED_SCHEMA, i->name, SC_STR(""), &b);
    sc_buf_free(&b);
    return e;
}

static bool get_schema(struct sc_arena *a, struct sc_reader *r, struct sc_schema_info *i) {
    i->name = get_text(r);
    i->comment = get_text(r);
    i->location = get_text(r);
    i->collation = (uint16_t)sc_get_varint(r);
    return get_options(a, r, &i->properties, &i->n_properties);
}

enum { IS_VIEW = 1, EXTERNAL = 2, NAMES_GIVEN = 4 };

struct sc_error *sc_store_put_table(const struct sc_store *s, const struct sc_table *t) {
    const struct sc_str texts[] = {t->schema, t->name, t->comment, t->format, t->path, t->view_text, t->view_schema};
    struct sc_buf b = {0};
    sc_put_u8(&b, (uint8_t)((t->is_view ? IS_VIEW : 0) | (t->external ? EXTERNAL : 0) | (t->names_given ? NAMES_GIVEN : 0)));
    sc_put_u8(&b, t->view_mode);
    sc_put_varint(&b, t->collation);
    sc_put_svarint(&b, t->created_us);
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) put_text(&b, texts[i]);
    put_options(&b, t->properties, t->n_properties);
    put_options(&b, t->options, t->n_options);
    sc_put_varint(&b, t->n_columns);
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const struct sc_table_column *c = &t->columns[i];
        put_text(&b, c->name);
        sc_type_encode(&b, c->type);
        sc_put_u8(&b, c->nullable);
        put_text(&b, c->comment);
        put_text(&b, c->default_sql);
        put_text(&b, c->source);
        put_facts(&b, &c->facts);
    }
    sc_put_u8(&b, t->analyzed);
    sc_put_varint(&b, t->n_rows);
    sc_put_varint(&b, t->n_bytes);
    sc_put_varint(&b, t->n_partition);
    sc_put_varint(&b, t->n_buckets);
    put_names(&b, t->bucket_columns, t->n_bucket_columns);
    put_names(&b, t->sort_columns, t->n_sort_columns);
    put_text(&b, t->view_settings);
    for (uint32_t i = 0; i < t->n_columns; i++) put_text(&b, t->columns[i].missing);
    sc_put_u8(&b, t->parts_counted);
    put_options(&b, t->part_facts, t->n_part_facts);
    for (uint32_t i = 0; i < t->n_columns; i++) put_text(&b, t->columns[i].facts.histogram);
    put_text(&b, t->metric_text);
    put_names(&b, t->cluster, t->n_cluster);
    struct sc_error *e = write_file(s, SC_STORED_TABLE, t->schema, t->name, &b);
    sc_buf_free(&b);
    return e;
}

static bool get_table(struct sc_arena *a, struct sc_reader *r, struct sc_table *t) {
    struct sc_str *texts[] = {&t->schema, &t->name, &t->comment, &t->format, &t->path, &t->view_text, &t->view_schema};
    unsigned flags = sc_get_u8(r);
    t->is_view = flags & IS_VIEW;
    t->external = flags & EXTERNAL;
    t->names_given = flags & NAMES_GIVEN;
    t->view_mode = sc_get_u8(r);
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
    t->analyzed = sc_get_u8(r) != 0;
    t->n_rows = sc_get_varint(r);
    t->n_bytes = sc_get_varint(r);
    uint64_t partition = sc_get_varint(r), buckets = sc_get_varint(r);
    if (partition > n || buckets > INT32_MAX) r->failed = true;
    t->n_partition = (uint32_t)partition;
    t->n_buckets = (uint32_t)buckets;
    if (!get_names(a, r, &t->bucket_columns, &t->n_bucket_columns) || !get_names(a, r, &t->sort_columns, &t->n_sort_columns)) return false;
    if (!sc_get_left(r)) return true; /* written before there was more */
    t->view_settings = get_text(r);
    for (uint32_t i = 0; i < t->n_columns; i++) t->columns[i].missing = get_text(r);
    if (!sc_get_left(r)) return true;
    t->parts_counted = sc_get_u8(r) != 0;
    if (!get_options(a, r, &t->part_facts, &t->n_part_facts)) return false;
    for (uint32_t i = 0; i < t->n_columns; i++) t->columns[i].facts.histogram = get_text(r);
    if (!sc_get_left(r)) return true;
    t->metric_text = get_text(r);
    return get_names(a, r, &t->cluster, &t->n_cluster);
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

struct sc_error *sc_store_put_function(const struct sc_store *s, const struct sc_routine *f) {
    const struct sc_str texts[] = {f->schema, f->name, f->comment, f->body, f->at_schema};
    struct sc_buf b = {0};
    sc_put_u8(&b, (uint8_t)((f->is_table ? IS_TABLE : 0) | (f->body_is_query ? BODY_IS_QUERY : 0) | (f->returns ? HAS_TYPE : 0)));
    for (size_t i = 0; i < SC_COUNTOF(texts); i++) put_text(&b, texts[i]);
    if (f->returns) sc_type_encode(&b, f->returns);
    put_routine_columns(&b, f->params, f->n_params);
    put_routine_columns(&b, f->columns, f->n_columns);
    put_text(&b, f->settings);
    struct sc_error *e = write_file(s, SC_STORED_FUNCTION, f->schema, f->name, &b);
    sc_buf_free(&b);
    return e;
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

/* ---- loading ---- */

static struct sc_error *read_file(const struct sc_store *s, struct sc_arena *a, const struct sc_file_info *f, struct sc_reader *ret) {
    struct sc_file *file;
    unsigned char *p = f->size <= UINT32_MAX ? sc_arena_alloc(a, (size_t)f->size) : NULL;
    SC_TRY_ALLOC(p);
    SC_TRY(s->storage->open(s->storage->self, f->path, NULL, &file));
    struct sc_error *e = s->storage->read(s->storage->self, file, 0, p, (size_t)f->size, NULL);
    s->storage->close(s->storage->self, file);
    SC_TRY(e);
    *ret = sc_reader(p, (size_t)f->size);
    const unsigned char *magic = sc_get_bytes(ret, 4);
    uint32_t n = sc_get_u32(ret);
    uint64_t sum = sc_get_u64(ret);
    if (magic && memcmp(magic, MAGIC, 4) == 0 && !ret->failed && n == sc_get_left(ret) && sum == XXH3_64bits(ret->p, n)) return NULL;
    return SC_ERR(FILE_CORRUPT, {"path", f->path.p}, {"offset", "0"}, {"reason", "it is not valid catalog metadata"});
}

static struct sc_error *load_one(const struct sc_store *s, struct sc_arena *a, const struct sc_file_info *f, enum sc_stored kind, const struct sc_store_reader *r) {
    struct sc_reader body;
    struct sc_schema_info info = {0};
    struct sc_table t = {0};
    struct sc_routine fn = {0};
    SC_TRY(read_file(s, a, f, &body));
    bool memory = kind == SC_STORED_SCHEMA ? get_schema(a, &body, &info) : kind == SC_STORED_TABLE ? get_table(a, &body, &t) : get_function(a, &body, &fn);
    if (!memory) return sc_error_no_memory();
    if (body.failed) return SC_ERR(FILE_CORRUPT, {"path", f->path.p}, {"offset", SC_F("%u", HEAD)}, {"reason", "it was written by a different version of sparkc"});
    return kind == SC_STORED_SCHEMA ? r->schema(r->arg, &info) : kind == SC_STORED_TABLE ? r->table(r->arg, &t) : r->function(r->arg, &fn);
}

struct sc_error *sc_store_load(const struct sc_store *s, struct sc_arena *a, const struct sc_store_reader *r) {
    struct sc_file_info *v;
    size_t n;
    SC_TRY(s->storage->list(s->storage->self, a, sc_str_c(s->folder), &v, &n));
    for (unsigned kind = 0; kind < SC_COUNTOF(kinds); kind++)
        for (size_t i = 0; i < n; i++)
            if (sc_str_ends(v[i].path, sc_str_c(kinds[kind]))) SC_TRY(load_one(s, a, &v[i], (enum sc_stored)kind, r));
    return NULL;
}
