#include "structs.h"

#include "base/map.h"
#include "base/vec.h"

#define BIT(id) ((uint64_t)1 << (id))

enum { COLUMN_NAME = 1, COLUMN_TYPE, COLUMN_COMMENT };
enum { SERDE_CLASS = 2, SERDE_PARAMETERS };
enum {
    STORAGE_COLUMNS = 1,
    STORAGE_LOCATION,
    STORAGE_INPUT_FORMAT,
    STORAGE_OUTPUT_FORMAT,
    STORAGE_IS_COMPRESSED,
    STORAGE_N_BUCKETS,
    STORAGE_SERDE,
    STORAGE_BUCKET_COLUMNS,
    STORAGE_SORT_COLUMNS,
    STORAGE_PARAMETERS,
    STORAGE_SKEW,
    STORAGE_HAS_SKEW_DIRECTORIES,
};
enum { DATABASE_NAME = 1, DATABASE_DESCRIPTION, DATABASE_LOCATION, DATABASE_PARAMETERS, DATABASE_OWNER = 6 };
enum { DATABASE_OWNER_TYPE = 7, OWNER_IS_USER = 1 };
enum {
    TABLE_NAME = 1,
    TABLE_DATABASE,
    TABLE_OWNER,
    TABLE_CREATED,
    TABLE_STORAGE = 7,
    TABLE_PARTITION_KEYS,
    TABLE_PARAMETERS,
    TABLE_ORIGINAL_TEXT,
    TABLE_EXPANDED_TEXT,
    TABLE_TYPE,
};
enum { PARTITION_VALUES = 1, PARTITION_DATABASE, PARTITION_TABLE, PARTITION_STORAGE = 6, PARTITION_PARAMETERS };

/* ---- reading ---- */

/* The fields with IDs up to FIELDS_MAX, found in one pass. */
#define FIELDS_MAX 12
struct fields {
    struct sc_thrift_value by_id[FIELDS_MAX + 1];
};

static struct fields split(struct sc_thrift_value value) {
    struct fields f = {0};
    struct sc_thrift_value field;
    for (int16_t id; sc_thrift_next_field(&value, &id, &field);)
        if (id > 0 && id <= FIELDS_MAX)
            f.by_id[id] = field;
    return f;
}

static struct sc_str text_of(const struct fields *f, int id) {
    return sc_thrift_string(f->by_id[id]);
}

static struct sc_error *keep(struct sc_arena *a, struct sc_thrift_value value, const void **ret) {
    struct sc_thrift_value *origin = SC_NEW(a, struct sc_thrift_value);
    SC_TRY_ALLOC(origin);
    *origin = value;
    *ret = value.type == SC_TTYPE_STRUCT ? origin : NULL;
    return NULL;
}

/* Of strings, or of structs that begin with one. */
struct sc_error *sc_hive_read_names(struct sc_arena *a, struct sc_thrift_value list, struct sc_metastore_names *ret) {
    struct sc_thrift_items items = sc_thrift_items(list);
    for (struct sc_thrift_value item; sc_thrift_next_item(&items, &item);) {
        const struct sc_str name = sc_thrift_string(item.type == SC_TTYPE_STRUCT ? sc_thrift_get(item, 1) : item);
        if (name.p)
            SC_TRY_ALLOC(sc_vec_push(a, ret, name));
    }
    return NULL;
}

static struct sc_error *read_parameters(struct sc_arena *a, struct sc_thrift_value map, struct sc_parameters *ret) {
    struct sc_thrift_items items = sc_thrift_items(map);
    for (struct sc_thrift_value key, value; sc_thrift_next_item(&items, &key) && sc_thrift_next_item(&items, &value);)
        if (key.type == SC_TTYPE_STRING && value.type == SC_TTYPE_STRING)
            SC_TRY_ALLOC(sc_vec_push(a, ret, ((struct sc_option){sc_thrift_string(key), sc_thrift_string(value)})));
    return NULL;
}

static struct sc_error *read_columns(struct sc_arena *a, struct sc_thrift_value list,
                                     struct sc_metastore_columns *ret) {
    struct sc_thrift_items items = sc_thrift_items(list);
    for (struct sc_thrift_value item; sc_thrift_next_item(&items, &item) && item.type == SC_TTYPE_STRUCT;) {
        const struct fields f = split(item);
        const struct sc_metastore_column column = {text_of(&f, COLUMN_NAME), text_of(&f, COLUMN_TYPE),
                                                   text_of(&f, COLUMN_COMMENT)};
        SC_TRY_ALLOC(sc_vec_push(a, ret, column));
    }
    return NULL;
}

static struct sc_error *read_storage(struct sc_arena *a, struct sc_thrift_value value, bool is_of_table,
                                     struct sc_metastore_storage *ret) {
    const struct fields f = split(value), serde = split(f.by_id[STORAGE_SERDE]);
    *ret = (struct sc_metastore_storage){
        .keeps_columns = true,
        .location = text_of(&f, STORAGE_LOCATION),
        .input_format = text_of(&f, STORAGE_INPUT_FORMAT),
        .output_format = text_of(&f, STORAGE_OUTPUT_FORMAT),
        .serde = text_of(&serde, SERDE_CLASS),
        .n_buckets = sc_thrift_integer(f.by_id[STORAGE_N_BUCKETS]),
        .has_skew_directories = sc_thrift_integer(f.by_id[STORAGE_HAS_SKEW_DIRECTORIES]) != 0,
    };
    if (is_of_table) {
        SC_TRY(read_columns(a, f.by_id[STORAGE_COLUMNS], &ret->columns));
        SC_TRY(sc_hive_read_names(a, f.by_id[STORAGE_BUCKET_COLUMNS], &ret->bucket_columns));
        SC_TRY(sc_hive_read_names(a, f.by_id[STORAGE_SORT_COLUMNS], &ret->sort_columns));
    }
    SC_TRY(read_parameters(a, serde.by_id[SERDE_PARAMETERS], &ret->serde_parameters));
    return keep(a, value, &ret->origin);
}

struct sc_error *sc_hive_read_database(struct sc_arena *a, struct sc_thrift_value value,
                                       struct sc_metastore_database *ret) {
    const struct fields f = split(value);
    *ret = (struct sc_metastore_database){text_of(&f, DATABASE_NAME), text_of(&f, DATABASE_DESCRIPTION),
                                          text_of(&f, DATABASE_LOCATION), .owner = text_of(&f, DATABASE_OWNER)};
    SC_TRY(read_parameters(a, f.by_id[DATABASE_PARAMETERS], &ret->parameters));
    return keep(a, value, &ret->origin);
}

struct sc_error *sc_hive_read_table(struct sc_arena *a, struct sc_thrift_value value, struct sc_metastore_table *ret) {
    const struct fields f = split(value);
    *ret = (struct sc_metastore_table){
        .database = text_of(&f, TABLE_DATABASE),
        .name = text_of(&f, TABLE_NAME),
        .type = text_of(&f, TABLE_TYPE),
        .owner = text_of(&f, TABLE_OWNER),
        .created_s = (int32_t)sc_thrift_integer(f.by_id[TABLE_CREATED]),
        .original_text = text_of(&f, TABLE_ORIGINAL_TEXT),
        .expanded_text = text_of(&f, TABLE_EXPANDED_TEXT),
        .digest = sc_hash_bytes(value.bytes.p, value.bytes.n),
    };
    SC_TRY(read_storage(a, f.by_id[TABLE_STORAGE], true, &ret->storage));
    SC_TRY(read_columns(a, f.by_id[TABLE_PARTITION_KEYS], &ret->partition_keys));
    SC_TRY(read_parameters(a, f.by_id[TABLE_PARAMETERS], &ret->parameters));
    return keep(a, value, &ret->origin);
}

struct sc_error *sc_hive_read_partition(struct sc_arena *a, struct sc_thrift_value value,
                                        struct sc_metastore_partition *ret) {
    const struct fields f = split(value);
    *ret = (struct sc_metastore_partition){0};
    SC_TRY(sc_hive_read_names(a, f.by_id[PARTITION_VALUES], &ret->values));
    SC_TRY(read_storage(a, f.by_id[PARTITION_STORAGE], false, &ret->storage));
    SC_TRY(read_parameters(a, f.by_id[PARTITION_PARAMETERS], &ret->parameters));
    return keep(a, value, &ret->origin);
}

/* ---- writing ---- */

static struct sc_thrift_value value_of(const void *origin) {
    return origin ? *(const struct sc_thrift_value *)origin : (struct sc_thrift_value){0};
}

static void put_optional(struct sc_buf *b, int16_t id, struct sc_str text) {
    if (text.p)
        sc_thrift_put_string(b, id, text);
}

static void end_with(struct sc_buf *b, struct sc_thrift_value origin, uint64_t written) {
    sc_thrift_put_other_fields(b, origin, written);
    sc_thrift_end_struct(b);
}

void sc_hive_put_names(struct sc_buf *b, int16_t id, const struct sc_str *names, size_t n) {
    sc_thrift_begin_list(b, id, SC_TTYPE_STRING, n);
    for (size_t i = 0; i < n; i++)
        sc_thrift_put_string(b, SC_THRIFT_ELEMENT, names[i]);
}

void sc_hive_put_parameters(struct sc_buf *b, int16_t id, const struct sc_parameters *parameters) {
    sc_thrift_begin_string_map(b, id, parameters->n);
    for (size_t i = 0; i < parameters->n; i++) {
        sc_thrift_put_string(b, SC_THRIFT_ELEMENT, parameters->v[i].key);
        sc_thrift_put_string(b, SC_THRIFT_ELEMENT, parameters->v[i].value);
    }
}

static void put_columns(struct sc_buf *b, int16_t id, const struct sc_metastore_columns *columns) {
    sc_thrift_begin_list(b, id, SC_TTYPE_STRUCT, columns->n);
    for (size_t i = 0; i < columns->n; i++) {
        put_optional(b, COLUMN_NAME, columns->v[i].name);
        put_optional(b, COLUMN_TYPE, columns->v[i].type);
        put_optional(b, COLUMN_COMMENT, columns->v[i].comment);
        sc_thrift_end_struct(b);
    }
}

/* Hive's clients take these fields for granted. */
static void put_storage_defaults(struct sc_buf *b) {
    sc_thrift_put_integer(b, STORAGE_IS_COMPRESSED, SC_TTYPE_BOOL, false);
    sc_thrift_put_integer(b, STORAGE_N_BUCKETS, SC_TTYPE_I32, -1);
    sc_thrift_begin_list(b, STORAGE_BUCKET_COLUMNS, SC_TTYPE_STRING, 0);
    sc_thrift_begin_list(b, STORAGE_SORT_COLUMNS, SC_TTYPE_STRUCT, 0);
    sc_thrift_begin_string_map(b, STORAGE_PARAMETERS, 0);
}

static void put_storage(struct sc_buf *b, int16_t id, const struct sc_metastore_storage *s) {
    const struct sc_thrift_value origin = value_of(s->origin);
    const bool writes_columns = !s->keeps_columns || !s->origin;
    sc_thrift_begin_struct(b, id);
    if (writes_columns)
        put_columns(b, STORAGE_COLUMNS, &s->columns);
    put_optional(b, STORAGE_LOCATION, s->location);
    put_optional(b, STORAGE_INPUT_FORMAT, s->input_format);
    put_optional(b, STORAGE_OUTPUT_FORMAT, s->output_format);
    sc_thrift_begin_struct(b, STORAGE_SERDE);
    put_optional(b, SERDE_CLASS, s->serde);
    sc_hive_put_parameters(b, SERDE_PARAMETERS, &s->serde_parameters);
    end_with(b, sc_thrift_get(origin, STORAGE_SERDE), BIT(SERDE_CLASS) | BIT(SERDE_PARAMETERS));
    if (!s->origin)
        put_storage_defaults(b);
    end_with(b, origin,
             (writes_columns ? BIT(STORAGE_COLUMNS) : 0) | BIT(STORAGE_LOCATION) | BIT(STORAGE_INPUT_FORMAT) |
                 BIT(STORAGE_OUTPUT_FORMAT) | BIT(STORAGE_SERDE));
}

void sc_hive_put_database(struct sc_buf *b, int16_t id, const struct sc_metastore_database *d, const char *owner) {
    sc_thrift_begin_struct(b, id);
    put_optional(b, DATABASE_NAME, d->name);
    put_optional(b, DATABASE_DESCRIPTION, d->description);
    put_optional(b, DATABASE_LOCATION, d->location);
    sc_hive_put_parameters(b, DATABASE_PARAMETERS, &d->parameters);
    if (!d->origin) {
        sc_thrift_put_string(b, DATABASE_OWNER, sc_str_c(owner));
        sc_thrift_put_integer(b, DATABASE_OWNER_TYPE, SC_TTYPE_I32, OWNER_IS_USER);
    }
    end_with(b, value_of(d->origin),
             BIT(DATABASE_NAME) | BIT(DATABASE_DESCRIPTION) | BIT(DATABASE_LOCATION) | BIT(DATABASE_PARAMETERS));
}

void sc_hive_put_table(struct sc_buf *b, int16_t id, const struct sc_metastore_table *t, const char *owner) {
    sc_thrift_begin_struct(b, id);
    put_optional(b, TABLE_NAME, t->name);
    put_optional(b, TABLE_DATABASE, t->database);
    if (!t->origin) {
        sc_thrift_put_string(b, TABLE_OWNER, sc_str_c(owner));
        put_columns(b, TABLE_PARTITION_KEYS, &t->partition_keys);
    }
    put_storage(b, TABLE_STORAGE, &t->storage);
    sc_hive_put_parameters(b, TABLE_PARAMETERS, &t->parameters);
    put_optional(b, TABLE_ORIGINAL_TEXT, t->original_text);
    put_optional(b, TABLE_EXPANDED_TEXT, t->expanded_text);
    put_optional(b, TABLE_TYPE, t->type);
    end_with(b, value_of(t->origin),
             BIT(TABLE_NAME) | BIT(TABLE_DATABASE) | BIT(TABLE_STORAGE) | BIT(TABLE_PARAMETERS) |
                 BIT(TABLE_ORIGINAL_TEXT) | BIT(TABLE_EXPANDED_TEXT) | BIT(TABLE_TYPE));
}

void sc_hive_put_partition(struct sc_buf *b, int16_t id, const struct sc_metastore_table *t,
                           const struct sc_metastore_partition *p) {
    sc_thrift_begin_struct(b, id);
    sc_hive_put_names(b, PARTITION_VALUES, p->values.v, p->values.n);
    sc_thrift_put_string(b, PARTITION_DATABASE, t->database);
    sc_thrift_put_string(b, PARTITION_TABLE, t->name);
    put_storage(b, PARTITION_STORAGE, &p->storage);
    sc_hive_put_parameters(b, PARTITION_PARAMETERS, &p->parameters);
    end_with(b, value_of(p->origin),
             BIT(PARTITION_VALUES) | BIT(PARTITION_DATABASE) | BIT(PARTITION_TABLE) | BIT(PARTITION_STORAGE) |
                 BIT(PARTITION_PARAMETERS));
}
