/* Spark's mapping of its types to Arrow fields. */
#include "base/map.h"
#include "roles/common/column/json.h"
#include "write.h"

struct describer {
    struct sc_arena *a;
    const struct sc_ipc_options *options;
    struct sc_buf *out;
};

static enum ipc_type kind_of(const struct sc_type *t, bool large) {
    switch (t->id) {
    case SC_T_VOID:
        return IPC_NULL;
    case SC_T_BOOLEAN:
        return IPC_BOOL;
    case SC_T_FLOAT:
    case SC_T_DOUBLE:
        return IPC_FLOAT;
    case SC_T_DECIMAL:
        return IPC_DECIMAL;
    case SC_T_BINARY:
        return large ? IPC_LARGE_BINARY : IPC_BINARY;
    case SC_T_DATE:
        return IPC_DATE;
    case SC_T_TIMESTAMP:
    case SC_T_TIMESTAMP_NTZ:
        return IPC_TIMESTAMP;
    case SC_T_TIME:
        return IPC_TIME;
    case SC_T_INTERVAL_YM:
    case SC_T_INTERVAL:
        return IPC_INTERVAL;
    case SC_T_INTERVAL_DT:
        return IPC_DURATION;
    case SC_T_ARRAY:
        return IPC_LIST;
    case SC_T_MAP:
        return IPC_MAP;
    default:
        if (sc_type_is_string(t))
            return large ? IPC_LARGE_UTF8 : IPC_UTF8;
        return sc_type_is_integral(t) ? IPC_INT : IPC_STRUCT;
    }
}

/* ---- the tree ---- */

static struct sc_error *make_output(struct describer *d, const struct sc_field *f, struct sc_ipc_output *ret);

static struct sc_error *make_children(struct describer *d, const struct sc_field *fields, uint32_t n,
                                      struct sc_ipc_output *parent) {
    parent->children = SC_NEW_N(d->a, struct sc_ipc_output, n);
    SC_TRY_ALLOC(parent->children);
    parent->n_children = n;
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(make_output(d, &fields[i], &parent->children[i]));
    return NULL;
}

/* Clients turn a struct into a dictionary, and expect the fields that share a name as name_0, name_1, … */
static struct sc_error *number_duplicates(struct sc_arena *a, struct sc_ipc_output *parent) {
    struct use {
        uint32_t count, next;
    } *uses = SC_NEW_N(a, struct use, parent->n_children);
    struct sc_map by_name = {0};
    SC_TRY_ALLOC(uses);
    for (uint32_t i = 0; i < parent->n_children; i++) {
        struct use *first = sc_map_get(&by_name, parent->children[i].field.name);
        if (!first && !sc_map_put(a, &by_name, parent->children[i].field.name, &uses[i]))
            return sc_error_no_memory();
        (first ? first : &uses[i])->count++;
    }
    for (uint32_t i = 0; i < parent->n_children; i++) {
        struct sc_str *name = &parent->children[i].field.name;
        struct use *use = sc_map_get(&by_name, *name);
        if (use->count == 1)
            continue;
        *name = sc_str_c(sc_arena_printf(a, SC_STR_FMT "_%" PRIu32, SC_STR_ARG(*name), use->next++));
        SC_TRY_ALLOC(name->p);
    }
    return NULL;
}

static struct sc_error *make_entries(struct describer *d, const struct sc_type *map, struct sc_ipc_output *ret) {
    const struct sc_field entries = {SC_STR("entries"), sc_type_of(SC_T_STRUCT), false};
    const struct sc_field pair[] = {{SC_STR("key"), map->fields[0].type, false},
                                    {SC_STR("value"), map->fields[1].type, map->fields[1].nullable}};
    SC_TRY(make_children(d, &entries, 1, ret));
    SC_TRY(make_children(d, pair, 2, ret->children));
    ret->children->children[0].field.nullable = false; /* readers insist, also for the VOID keys of map() */
    return NULL;
}

static struct sc_error *make_tagged_pair(struct describer *d, const struct sc_type *t, struct sc_ipc_output *ret) {
    const struct sc_type *binary = sc_type_of(SC_T_BINARY);
    const struct sc_field variant[] = {{SC_STR("value"), binary, false}, {SC_STR("metadata"), binary, false}};
    const struct sc_field shape[] = {{SC_STR("srid"), sc_type_of(SC_T_INT), false}, {SC_STR("wkb"), binary, false}};
    SC_TRY(make_children(d, t->id == SC_T_VARIANT ? variant : shape, 2, ret));
    ret->children[1].tag = t;
    return NULL;
}

static struct sc_error *make_output(struct describer *d, const struct sc_field *f, struct sc_ipc_output *ret) {
    const struct sc_type *t = f->type;
    enum sc_phys phys = sc_phys_of(t);
    ret->field = *f;
    ret->field.nullable |= t->id == SC_T_VOID;
    ret->kind = (uint8_t)kind_of(t, d->options->large_types);
    ret->data.limit = INT32_MAX;
    if (t->id == SC_T_VARIANT || sc_type_is_geo(t))
        return make_tagged_pair(d, t, ret);
    if (phys == SC_P_STRUCT) {
        SC_TRY(make_children(d, t->fields, t->n_fields, ret));
        return number_duplicates(d->a, ret);
    }
    if (phys == SC_P_STR || phys == SC_P_LIST)
        ret->offset_bytes = phys == SC_P_STR && d->options->large_types ? 8 : 4;
    else if (phys != SC_P_BOOL)
        ret->value_bytes = t->id == SC_T_DECIMAL ? 16 : (uint8_t)sc_phys_size(phys);
    if (t->id == SC_T_ARRAY)
        return make_children(d, &(struct sc_field){SC_STR("element"), t->fields[0].type, t->fields[0].nullable}, 1,
                             ret);
    return t->id == SC_T_MAP ? make_entries(d, t, ret) : NULL;
}

/* ---- the message ---- */

static size_t put_type(struct describer *d, const struct sc_ipc_output *o) {
    const struct sc_type *t = o->field.type;
    struct sc_buf *b = d->out;
    size_t table = sc_flat_add_table(b, 3);
    if (o->kind == IPC_INT) {
        sc_flat_set(b, table, 0, (uint64_t)8 * o->value_bytes);
        sc_flat_set(b, table, 1, true);
    } else if (o->kind == IPC_FLOAT) {
        sc_flat_set(b, table, 0, t->id == SC_T_FLOAT ? IPC_SINGLE : IPC_DOUBLE);
    } else if (o->kind == IPC_DECIMAL) {
        sc_flat_set(b, table, 0, t->precision);
        sc_flat_set(b, table, 1, t->scale);
        sc_flat_set(b, table, 2, 128);
    } else if (o->kind == IPC_DATE) {
        sc_flat_set(b, table, 0, IPC_DATE_DAY);
    } else if (o->kind == IPC_TIME) {
        sc_flat_set(b, table, 0, IPC_NANOSECOND);
        sc_flat_set(b, table, 1, 64);
    } else if (o->kind == IPC_TIMESTAMP || o->kind == IPC_DURATION) {
        sc_flat_set(b, table, 0, IPC_MICROSECOND);
    } else if (o->kind == IPC_INTERVAL) {
        sc_flat_set(b, table, 0, t->id == SC_T_INTERVAL ? IPC_MONTH_DAY_NANO : IPC_YEAR_MONTH);
    }
    const char *zone = d->options->time_zone ? d->options->time_zone : "UTC";
    if (t->id == SC_T_TIMESTAMP)
        sc_flat_link(b, table, 1, sc_flat_add_string(b, sc_str_c(zone)));
    return table;
}

static size_t put_pair(struct sc_buf *b, const char *key, struct sc_str value) {
    size_t pair = sc_flat_add_table(b, PAIR_SLOTS);
    sc_flat_link(b, pair, PAIR_KEY, sc_flat_add_string(b, sc_str_c(key)));
    sc_flat_link(b, pair, PAIR_VALUE, sc_flat_add_string(b, value));
    return pair;
}

static size_t put_tag(struct sc_buf *b, const struct sc_type *t) {
    const char *key = t->id == SC_T_VARIANT ? "variant" : t->id == SC_T_GEOMETRY ? "geometry" : "geography";
    size_t pairs = sc_flat_add_vector(b, sc_type_is_geo(t) ? 2 : 1, 4);
    sc_flat_link_item(b, pairs, 0, put_pair(b, key, SC_STR("true")));
    if (sc_type_is_geo(t))
        sc_flat_link_item(b, pairs, 1, put_pair(b, "srid", sc_str_c(SC_F("%" PRId32, (int32_t)t->length))));
    return pairs;
}

static size_t put_metadata(struct sc_buf *b, const struct sc_field *f) {
    struct sc_buf json = {0};
    sc_field_metadata_json(&json, f);
    b->failed |= json.failed;
    size_t pairs = sc_flat_add_vector(b, 1, 4);
    sc_flat_link_item(b, pairs, 0, put_pair(b, IPC_METADATA_KEY, (struct sc_str){(const char *)json.p, json.n}));
    sc_buf_free(&json);
    return pairs;
}

static size_t put_fields(struct describer *d, const struct sc_ipc_output *parent) {
    struct sc_buf *b = d->out;
    size_t fields = sc_flat_add_vector(b, parent->n_children, 4);
    for (uint32_t i = 0; i < parent->n_children; i++) {
        const struct sc_ipc_output *o = &parent->children[i];
        size_t field = sc_flat_add_table(b, FIELD_SLOTS);
        sc_flat_link_item(b, fields, i, field);
        sc_flat_link(b, field, FIELD_NAME, sc_flat_add_string(b, o->field.name));
        sc_flat_set(b, field, FIELD_NULLABLE, o->field.nullable);
        sc_flat_set(b, field, FIELD_TYPE_KIND, o->kind);
        sc_flat_link(b, field, FIELD_TYPE, put_type(d, o));
        sc_flat_link(b, field, FIELD_CHILDREN, put_fields(d, o));
        if (o->tag)
            sc_flat_link(b, field, FIELD_METADATA, put_tag(b, o->tag));
        else if (o->field.metadata.n || o->field.comment.n)
            sc_flat_link(b, field, FIELD_METADATA, put_metadata(b, &o->field));
    }
    return fields;
}

size_t sc_ipc_begin_message(struct sc_buf *b, enum ipc_header header, unsigned n_slots, uint64_t body_bytes) {
    size_t message = sc_flat_begin(b, MESSAGE_SLOTS);
    size_t table = sc_flat_add_table(b, n_slots);
    sc_flat_set(b, message, MESSAGE_VERSION, IPC_V5);
    sc_flat_set(b, message, MESSAGE_HEADER_TYPE, header);
    sc_flat_link(b, message, MESSAGE_HEADER, table);
    sc_flat_set(b, message, MESSAGE_BODY_BYTES, body_bytes);
    return table;
}

struct sc_error *sc_ipc_describe(struct sc_arena *a, const struct sc_schema *schema, const struct sc_ipc_options *o,
                                 struct sc_ipc_output *root, struct sc_buf *message) {
    struct describer d = {a, o, message};
    root->kind = IPC_STRUCT;
    SC_TRY(make_children(&d, schema->fields, schema->n, root));
    size_t table = sc_ipc_begin_message(message, IPC_SCHEMA, SCHEMA_SLOTS, 0);
    sc_flat_link(message, table, SCHEMA_FIELDS, put_fields(&d, root));
    sc_flat_pad(message);
    return message->failed ? sc_error_no_memory() : NULL;
}
