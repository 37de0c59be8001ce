#include "base/calendar.h"
#include "private.h"
#include "roles/common/formats/snapshot/single_value.h"

#define UUID_BYTES 16

/* ---- the tree ---- */

struct sc_iceberg_column *sc_iceberg_add_column(struct sc_arena *a, struct sc_iceberg_column *parent,
                                                struct sc_iceberg_column_spec spec) {
    struct sc_iceberg_column *c = SC_NEW(a, struct sc_iceberg_column);
    if (!c || !parent || !spec.name || !sc_vec_push(a, &parent->children, c))
        return NULL;
    c->spec = spec;
    return c;
}

struct sc_error *sc_iceberg_add_columns(struct sc_arena *a, struct sc_iceberg_column *parent,
                                        const struct sc_iceberg_column_spec *specs) {
    for (; specs->name; specs++)
        SC_TRY_ALLOC(sc_iceberg_add_column(a, parent, *specs));
    return NULL;
}

struct sc_error *sc_iceberg_add_partition_column(const struct sc_iceberg_table *t, struct sc_iceberg_column *parent,
                                                 uint32_t offset) {
    struct sc_iceberg_partition_fields fields;
    const struct sc_type *type;
    SC_TRY(sc_iceberg_partition_type(t->a, &t->metadata, &fields, &type));
    if (fields.n)
        parent =
            sc_iceberg_add_column(t->a, parent, (struct sc_iceberg_column_spec){"partition", SC_CELL_STRUCT, 0, true});
    for (size_t i = 0; i < fields.n; i++) {
        struct sc_iceberg_column *c = sc_iceberg_add_column(
            t->a, parent, (struct sc_iceberg_column_spec){fields.v[i]->name.p, SC_CELL_PARTITION_FIELD, offset});
        SC_TRY_ALLOC(c);
        c->partition_field = fields.v[i];
        c->type = type->fields[i].type;
    }
    return NULL;
}

/* A map if it has values, else an array. */
static struct sc_error *make_collection(struct sc_arena *a, enum sc_type_id first, enum sc_type_id value,
                                        const struct sc_type **ret) {
    const bool is_map = value != SC_T_VOID;
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, 2);
    struct sc_type *type = SC_NEW(a, struct sc_type);
    if (!fields || !(*ret = type))
        return sc_error_no_memory();
    fields[0] = (struct sc_field){sc_str_c(is_map ? "key" : "element"), sc_type_of(first)};
    fields[1] = (struct sc_field){SC_STR("value"), sc_type_of(value)};
    *type = (struct sc_type){is_map ? SC_T_MAP : SC_T_ARRAY, .n_fields = is_map ? 2 : 1, .fields = fields};
    return NULL;
}

static struct sc_error *finish_struct(struct sc_arena *a, struct sc_iceberg_column *c) {
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, c->children.n);
    struct sc_type *type = SC_NEW(a, struct sc_type);
    if (!fields || !(c->type = type))
        return sc_error_no_memory();
    for (size_t i = 0; i < c->children.n; i++) {
        struct sc_iceberg_column *child = c->children.v[i];
        SC_TRY(sc_iceberg_finish_column(a, child));
        fields[i] = (struct sc_field){sc_str_c(child->spec.name), child->type, !child->spec.is_required};
    }
    *type = (struct sc_type){SC_T_STRUCT, .n_fields = (uint32_t)c->children.n, .fields = fields};
    return NULL;
}

struct sc_error *sc_iceberg_finish_column(struct sc_arena *a, struct sc_iceberg_column *c) {
    static const enum sc_type_id scalars[SC_CELL_STRUCT] = {
        [SC_CELL_BOOLEAN] = SC_T_BOOLEAN,   [SC_CELL_INT] = SC_T_INT,       [SC_CELL_LONG] = SC_T_LONG,
        [SC_CELL_TIME_MS] = SC_T_TIMESTAMP, [SC_CELL_STRING] = SC_T_STRING, [SC_CELL_UPPER_CASE] = SC_T_STRING,
        [SC_CELL_BINARY] = SC_T_BINARY,     [SC_CELL_COUNT_OF] = SC_T_LONG};
    switch (c->spec.cell) {
    case SC_CELL_INTS:
        return make_collection(a, SC_T_INT, SC_T_VOID, &c->type);
    case SC_CELL_LONGS:
        return make_collection(a, SC_T_LONG, SC_T_VOID, &c->type);
    case SC_CELL_COUNTS:
        return make_collection(a, SC_T_INT, SC_T_LONG, &c->type);
    case SC_CELL_BOUNDS:
        return make_collection(a, SC_T_INT, SC_T_BINARY, &c->type);
    case SC_CELL_SUMMARY:
        return make_collection(a, SC_T_STRING, SC_T_STRING, &c->type);
    case SC_CELL_FIELD_SUMMARIES:
        return sc_iceberg_field_summaries_type(a, &c->type);
    case SC_CELL_STRUCT:
        return finish_struct(a, c);
    case SC_CELL_BOUND_OF:
        c->type = c->field->type;
        return NULL;
    case SC_CELL_NULL:
    case SC_CELL_PARTITION_FIELD:
        return NULL;
    default:
        c->type = sc_type_of(scalars[c->spec.cell]);
        return NULL;
    }
}

struct sc_error *sc_iceberg_narrow_column(struct sc_arena *a, const struct sc_iceberg_column *c,
                                          const struct sc_type *type, struct sc_iceberg_column **ret) {
    struct sc_iceberg_column *narrow = SC_NEW(a, struct sc_iceberg_column), *child;
    SC_TRY_ALLOC(*ret = narrow);
    *narrow = (struct sc_iceberg_column){c->spec, type, c->field, c->partition_field};
    for (size_t i = 0, at = 0; c->spec.cell == SC_CELL_STRUCT && i < type->n_fields; i++, at++) {
        while (at < c->children.n && !sc_str_eqc(type->fields[i].name, c->children.v[at]->spec.name))
            at++;
        if (at == c->children.n)
            return SC_ERR(INTERNAL_ERROR, {"message", "A scan asks for a field that its metadata table lacks."});
        SC_TRY(sc_iceberg_narrow_column(a, c->children.v[at], type->fields[i].type, &child));
        SC_TRY_ALLOC(sc_vec_push(a, &narrow->children, child));
    }
    return NULL;
}

/* ---- values ---- */

struct sc_error *sc_iceberg_add_row(struct sc_iceberg_inspection *in, const void *row, size_t size) {
    void *copy = sc_arena_alloc(in->table.a, size);
    SC_TRY_ALLOC(copy);
    SC_TRY_ALLOC(sc_vec_push(in->table.a, &in->rows, memcpy(copy, row, size)));
    return NULL;
}

static struct sc_error *new_items(struct sc_arena *a, size_t n, struct sc_value *of, struct sc_value **ret) {
    SC_TRY_ALLOC(of->items = *ret = n > UINT32_MAX ? NULL : SC_NEW_N(a, struct sc_value, n));
    of->n_items = (uint32_t)n;
    return NULL;
}

static struct sc_error *number_value(const struct sc_iceberg_table *t, const struct sc_iceberg_column *c,
                                     int64_t number, struct sc_value *ret) {
    const enum sc_iceberg_cell cell = c->spec.cell;
    if ((ret->null = number == SC_ICEBERG_NONE))
        return NULL;
    ret->i = cell == SC_CELL_BOOLEAN ? number != 0 : number;
    if (cell == SC_CELL_TIME_MS ? __builtin_mul_overflow(number, 1000, &ret->i)
                                : cell == SC_CELL_INT && number != (int32_t)number)
        return SC_ERR(ICEBERG_METADATA, {"path", t->metadata.path},
                      {"reason", SC_F("a value of %s is out of range", c->spec.name)});
    return NULL;
}

/* An element, or a key and its value. */
static bool next_items(enum sc_iceberg_cell cell, struct sc_iceberg_cursor *c, struct sc_value *ret) {
    return cell == SC_CELL_COUNTS   ? sc_iceberg_next_count(c, &ret[0].i, &ret[1].i)
           : cell == SC_CELL_BOUNDS ? sc_iceberg_next_bound(c, &ret[0].i, &ret[1].s)
                                    : sc_iceberg_next_number(c, &ret->i);
}

static struct sc_error *decode_collection(struct sc_arena *a, const struct sc_iceberg_column *c, struct sc_str encoded,
                                          struct sc_value *ret) {
    struct sc_iceberg_cursor cursor = sc_iceberg_cursor(encoded);
    struct sc_value skipped[2], *items;
    size_t n = 0;
    while (next_items(c->spec.cell, &cursor, skipped))
        n += c->type->n_fields;
    SC_TRY(new_items(a, n, ret, &items));
    cursor = sc_iceberg_cursor(encoded);
    for (size_t i = 0; i < n; i += c->type->n_fields)
        next_items(c->spec.cell, &cursor, &items[i]);
    return NULL;
}

static struct sc_error *decode_bound(const struct sc_iceberg_table *t, const struct sc_iceberg_field *f,
                                     struct sc_str bytes, struct sc_value *ret) {
    if ((ret->null = !bytes.p || f->type->id == SC_T_VOID))
        return NULL;
    if (sc_iceberg_is_uuid(f) && bytes.n == UUID_BYTES) {
        const struct sc_iceberg_partition_field identity = {
            .transform = {SC_TRANSFORM_IDENTITY}, .type = sc_type_of(SC_T_BINARY), .is_of_uuid = true};
        return sc_iceberg_partition_text(t->a, &identity, &(struct sc_value){.s = bytes}, &ret->s);
    }
    return sc_single_value_decode(f->type, bytes, ret)
               ? NULL
               : SC_ERR(ICEBERG_METADATA, {"path", t->metadata.path},
                        {"reason", SC_F("a manifest has a bound of %s that is no %s", f->name.p, f->type_name.p)});
}

static struct sc_error *upper_case(struct sc_arena *a, struct sc_str *text) {
    char *copy = sc_arena_alloc(a, text->n + 1);
    SC_TRY_ALLOC(copy);
    for (size_t i = 0; i < text->n; i++)
        copy[i] = sc_upper(text->p[i]);
    text->p = copy;
    return NULL;
}

static struct sc_error *bytes_value(const struct sc_iceberg_table *t, const struct sc_iceberg_column *c,
                                    struct sc_str bytes, struct sc_value *ret) {
    if ((ret->null = !bytes.p))
        return NULL;
    switch (c->spec.cell) {
    case SC_CELL_STRING:
    case SC_CELL_BINARY:
        ret->s = bytes;
        return NULL;
    case SC_CELL_UPPER_CASE:
        ret->s = bytes;
        return upper_case(t->a, &ret->s);
    case SC_CELL_COUNT_OF:
        return number_value(t, c, sc_iceberg_count_of(bytes, c->field->id), ret);
    case SC_CELL_BOUND_OF:
        return decode_bound(t, c->field, sc_iceberg_bound_of(bytes, c->field->id), ret);
    default:
        return decode_collection(t->a, c, bytes, ret);
    }
}

/* The operation is a column of its own. */
static struct sc_error *summary_value(struct sc_arena *a, const struct sc_json_tree *summary, struct sc_value *ret) {
    struct sc_value *items;
    if ((ret->null = !summary || summary->kind != JK_OBJECT))
        return NULL;
    SC_TRY(new_items(a, 2 * (size_t)sc_json_count(summary->first), ret, &items));
    ret->n_items = 0;
    for (const struct sc_json_tree *member = summary->first; member; member = member->next)
        if (member->text.p && !sc_str_eqc(member->key, "operation")) {
            items[ret->n_items++].s = member->key;
            items[ret->n_items++].s = member->text;
        }
    return NULL;
}

const struct sc_value *sc_iceberg_partition_value(const struct sc_iceberg_metadata *m, const struct sc_iceberg_entry *e,
                                                  int32_t id) {
    const struct sc_iceberg_spec *spec = sc_iceberg_spec_by_id(m, e->spec_id);
    for (size_t i = 0; i < spec->fields.n; i++)
        if (spec->fields.v[i].id == id)
            return &e->partition[i];
    return NULL;
}

static struct sc_error *partition_value(const struct sc_iceberg_table *t, const struct sc_iceberg_partition_field *f,
                                        const struct sc_iceberg_entry *e, struct sc_value *ret) {
    const struct sc_value *stored = sc_iceberg_partition_value(&t->metadata, e, f->id);
    if ((ret->null = !stored || stored->null || f->transform.kind == SC_TRANSFORM_UNKNOWN))
        return NULL;
    *ret = *stored;
    if (f->is_of_time)
        ret->i = stored->i % SC_DAY_US * 1000;
    return f->is_of_uuid ? sc_iceberg_partition_text(t->a, f, stored, &ret->s) : NULL;
}

static struct sc_error *any_value(const struct sc_iceberg_table *t, const struct sc_iceberg_column *c, const void *row,
                                  struct sc_value *ret) {
    const bool is_entry = c->spec.offset == SC_ROW_IS_ENTRY;
    const void *member = is_entry ? row : (const char *)row + c->spec.offset;
    struct sc_value *items;
    switch (c->spec.cell) {
    case SC_CELL_SUMMARY:
        return summary_value(t->a, *(const struct sc_json_tree *const *)member, ret);
    case SC_CELL_FIELD_SUMMARIES:
        return sc_iceberg_field_summaries(t, c->type, member, ret);
    case SC_CELL_PARTITION_FIELD:
        return partition_value(t, c->partition_field, is_entry ? row : *(const struct sc_iceberg_entry *const *)member,
                               ret);
    case SC_CELL_NULL:
        ret->null = true;
        return NULL;
    case SC_CELL_STRUCT:
        SC_TRY(new_items(t->a, c->children.n, ret, &items));
        for (size_t i = 0; i < c->children.n; i++)
            SC_TRY(sc_iceberg_column_value(t, c->children.v[i], row, &items[i]));
        return NULL;
    default:
        return c->spec.cell < SC_CELL_STRING ? number_value(t, c, *(const int64_t *)member, ret)
                                             : bytes_value(t, c, *(const struct sc_str *)member, ret);
    }
}

struct sc_error *sc_iceberg_column_value(const struct sc_iceberg_table *t, const struct sc_iceberg_column *c,
                                         const void *row, struct sc_value *ret) {
    SC_TRY(any_value(t, c, row, ret));
    return ret->null && c->spec.is_required ? SC_ERR(ICEBERG_METADATA, {"path", t->metadata.path},
                                                     {"reason", SC_F("a value of %s is missing", c->spec.name)})
                                            : NULL;
}
