/* Arrow fields to types. */
#include "base/utf8.h"
#include "read.h"
#include "roles/common/column/json.h"
#include "roles/common/value/geo.h"

#define DEPTH_MAX 60 /* below the bound of serialized types */
#define MILLIS_PER_DAY 86400000

struct parser {
    struct sc_arena *a;
    struct sc_flat *f;
    struct sc_map *dictionaries;
    /* Tables and strings may be shared, so a small schema could unfold into a huge one. */
    size_t bytes_left;
    unsigned depth;
};

struct sc_error *sc_ipc_invalid(const char *reason) {
    return SC_ERR(INVALID_ARROW, {"reason", reason});
}

struct sc_error *sc_ipc_invalid_in(const struct sc_ipc_input *in, const char *reason) {
    struct sc_str name = sc_str_sub(in->field.name, 0, 100);
    name.n -= sc_utf8_incomplete_tail(name);
    return sc_ipc_invalid(SC_F("the field `" SC_STR_FMT "` %s", SC_STR_ARG(name), reason));
}

static struct sc_error *unsupported(const char *name) {
    return SC_ERR(UNSUPPORTED_ARROW_TYPE, {"typeName", name});
}

static struct sc_error *charge(struct parser *p, size_t bytes) {
    if (bytes > p->bytes_left)
        return sc_ipc_invalid("the schema repeats its parts too often");
    p->bytes_left -= bytes;
    return NULL;
}

static struct sc_error *set(struct sc_ipc_input *in, enum sc_type_id id, enum sc_ipc_layout layout, int64_t width) {
    if (width < 0)
        return sc_ipc_invalid_in(in, "has a negative size");
    in->field.type = sc_type_of(id);
    in->layout = (uint8_t)layout;
    in->width = (uint32_t)width;
    return NULL;
}

/* ---- atomic types ---- */

static struct sc_error *read_integer(struct parser *p, size_t type, struct sc_ipc_input *in) {
    int64_t bits = sc_flat_int(p->f, type, 0, 4, 0);
    if (bits != 8 && bits != 16 && bits != 32 && bits != 64)
        return unsupported(SC_F("Int(%" PRId64 ")", bits));
    in->is_unsigned = !sc_flat_int(p->f, type, 1, 1, false);
    int id = SC_T_BYTE + __builtin_ctz((unsigned)bits / 8) + in->is_unsigned;
    SC_TRY(set(in, (enum sc_type_id)SC_MIN(id, SC_T_LONG), LAYOUT_FIXED, bits / 8));
    if (id > SC_T_LONG)
        SC_TRY_ALLOC(in->field.type = sc_type_decimal(p->a, 20, 0));
    return NULL;
}

static struct sc_error *read_decimal(struct parser *p, size_t type, struct sc_ipc_input *in) {
    int64_t precision = sc_flat_int(p->f, type, 0, 4, 0);
    int64_t scale = sc_flat_int(p->f, type, 1, 4, 0);
    int64_t bits = sc_flat_int(p->f, type, 2, 4, 128);
    if (precision < 1 || precision > SC_DECIMAL_MAX || scale < 0 || scale > precision ||
        (bits != 32 && bits != 64 && bits != 128 && bits != 256))
        return unsupported(SC_F("Decimal(%" PRId64 ", %" PRId64 ", %" PRId64 ")", precision, scale, bits));
    SC_TRY(set(in, SC_T_DECIMAL, LAYOUT_FIXED, bits / 8));
    SC_TRY_ALLOC(in->field.type = sc_type_decimal(p->a, (unsigned)precision, (unsigned)scale));
    return NULL;
}

static struct sc_error *read_temporal(struct parser *p, size_t type, struct sc_ipc_input *in) {
    int64_t unit = sc_flat_int(p->f, type, 0, 2, in->kind == IPC_TIMESTAMP ? IPC_SECOND : IPC_MILLISECOND);
    if (unit < IPC_SECOND || unit > (in->kind == IPC_DATE ? IPC_DATE_MILLISECOND : IPC_NANOSECOND))
        return sc_ipc_invalid_in(in, "has an unknown unit");
    if (in->kind == IPC_DATE) {
        in->divisor = unit == IPC_DATE_DAY ? 1 : MILLIS_PER_DAY;
        return set(in, SC_T_DATE, LAYOUT_FIXED, unit == IPC_DATE_DAY ? 4 : 8);
    }
    for (int64_t u = unit; u < (in->kind == IPC_TIME ? IPC_NANOSECOND : IPC_MICROSECOND); u++)
        in->multiplier *= 1000;
    if (in->kind == IPC_TIME)
        return set(in, SC_T_TIME, LAYOUT_FIXED, unit <= IPC_MILLISECOND ? 4 : 8);
    in->divisor = unit == IPC_NANOSECOND ? 1000 : 1;
    if (in->kind == IPC_DURATION)
        return set(in, SC_T_INTERVAL_DT, LAYOUT_FIXED, 8);
    return set(in, sc_flat_string(p->f, type, 1).n ? SC_T_TIMESTAMP : SC_T_TIMESTAMP_NTZ, LAYOUT_FIXED, 8);
}

/* Floats and intervals have three forms each, and each form is twice as wide as the one before. */
static struct sc_error *read_form(struct parser *p, size_t type, struct sc_ipc_input *in) {
    int64_t form = sc_flat_int(p->f, type, 0, 2, 0);
    if (form < 0 || form > 2)
        return sc_ipc_invalid_in(in, "has an unknown precision or unit");
    if (in->kind == IPC_FLOAT)
        return set(in, form == IPC_DOUBLE ? SC_T_DOUBLE : SC_T_FLOAT, LAYOUT_FIXED, 2 << form);
    return set(in, form == IPC_YEAR_MONTH ? SC_T_INTERVAL_YM : SC_T_INTERVAL, LAYOUT_FIXED, 4 << form);
}

static struct sc_error *read_type(struct parser *p, size_t type, struct sc_ipc_input *in) {
    static const struct {
        uint8_t kind, id, layout, width;
    } plain[] = {
        {IPC_NULL, SC_T_VOID, LAYOUT_NULL, 0},
        {IPC_BOOL, SC_T_BOOLEAN, LAYOUT_BITS, 0},
        {IPC_BINARY, SC_T_BINARY, LAYOUT_BYTES, 4},
        {IPC_LARGE_BINARY, SC_T_BINARY, LAYOUT_BYTES, 8},
        {IPC_BINARY_VIEW, SC_T_BINARY, LAYOUT_VIEWS, 16},
        {IPC_UTF8, SC_T_STRING, LAYOUT_BYTES, 4},
        {IPC_LARGE_UTF8, SC_T_STRING, LAYOUT_BYTES, 8},
        {IPC_UTF8_VIEW, SC_T_STRING, LAYOUT_VIEWS, 16},
        {IPC_LIST, SC_T_ARRAY, LAYOUT_LIST, 4},
        {IPC_LARGE_LIST, SC_T_ARRAY, LAYOUT_LIST, 8},
        {IPC_LIST_VIEW, SC_T_ARRAY, LAYOUT_LIST_VIEW, 4},
        {IPC_LARGE_LIST_VIEW, SC_T_ARRAY, LAYOUT_LIST_VIEW, 8},
        {IPC_MAP, SC_T_MAP, LAYOUT_LIST, 4},
        {IPC_STRUCT, SC_T_STRUCT, LAYOUT_STRUCT, 0},
    };
    for (size_t i = 0; i < SC_COUNTOF(plain); i++)
        if (plain[i].kind == in->kind)
            return set(in, (enum sc_type_id)plain[i].id, (enum sc_ipc_layout)plain[i].layout, plain[i].width);
    switch (in->kind) {
    case IPC_INT:
        return read_integer(p, type, in);
    case IPC_DECIMAL:
        return read_decimal(p, type, in);
    case IPC_FLOAT:
    case IPC_INTERVAL:
        return read_form(p, type, in);
    case IPC_DATE:
    case IPC_TIME:
    case IPC_TIMESTAMP:
    case IPC_DURATION:
        return read_temporal(p, type, in);
    case IPC_FIXED_BINARY:
        return set(in, SC_T_BINARY, LAYOUT_FIXED, sc_flat_int(p->f, type, 0, 4, 0));
    case IPC_FIXED_LIST:
        return set(in, SC_T_ARRAY, LAYOUT_FIXED_LIST, sc_flat_int(p->f, type, 0, 4, 0));
    case IPC_UNION:
        return unsupported("Union");
    case IPC_RUN_END_ENCODED:
        return unsupported("RunEndEncoded");
    default:
        return unsupported(SC_F("number %d", in->kind));
    }
}

/* ---- nested types ---- */

/* The value of a key of a field's metadata; empty if it has none. */
static struct sc_str metadata_value(struct parser *p, size_t field, const char *key) {
    struct sc_flat_vector pairs = sc_flat_vector(p->f, field, FIELD_METADATA, 4);
    for (uint32_t i = 0; i < pairs.n; i++) {
        size_t pair = sc_flat_item(p->f, pairs, i);
        if (sc_str_eqc(sc_flat_string(p->f, pair, PAIR_KEY), key))
            return sc_flat_string(p->f, pair, PAIR_VALUE);
    }
    return SC_STR("");
}

static bool is_part(const struct sc_ipc_input *in, const char *name, enum sc_type_id id) {
    return sc_str_eqc(in->field.name, name) && in->field.type->id == id && !in->dictionary && !in->is_unsigned;
}

static struct sc_error *read_shape(struct parser *p, size_t wkb, enum sc_type_id id, struct sc_ipc_input *in) {
    struct sc_str text = sc_str_sub(metadata_value(p, wkb, "srid"), 0, 12);
    char *end;
    long long srid = strtoll(SC_F(SC_STR_FMT, SC_STR_ARG(text)), &end, 10);
    if (!text.n || *end || (srid != -1 && !sc_srid_known(srid, id == SC_T_GEOGRAPHY)))
        return sc_ipc_invalid_in(in, "has an unknown SRID");
    struct sc_type *t = SC_NEW(p->a, struct sc_type);
    SC_TRY_ALLOC(t);
    *t = (struct sc_type){.id = (uint8_t)id, .length = (uint32_t)srid};
    in->field.type = t;
    return NULL;
}

/* Variants and shapes are structs of two fields, the second of which says so in its metadata. */
static struct sc_error *read_tag(struct parser *p, size_t second, struct sc_ipc_input *in) {
    const struct sc_ipc_input *parts = in->children;
    if (is_part(&parts[0], "value", SC_T_BINARY) && is_part(&parts[1], "metadata", SC_T_BINARY) &&
        sc_str_eqc(metadata_value(p, second, "variant"), "true"))
        in->field.type = sc_type_of(SC_T_VARIANT);
    if (!is_part(&parts[0], "srid", SC_T_INT) || !is_part(&parts[1], "wkb", SC_T_BINARY))
        return NULL;
    if (sc_str_eqc(metadata_value(p, second, "geometry"), "true"))
        return read_shape(p, second, SC_T_GEOMETRY, in);
    if (sc_str_eqc(metadata_value(p, second, "geography"), "true"))
        return read_shape(p, second, SC_T_GEOGRAPHY, in);
    return NULL;
}

static struct sc_error *compose_type(struct parser *p, struct sc_ipc_input *in) {
    enum sc_type_id id = (enum sc_type_id)in->field.type->id;
    struct sc_ipc_input *parent = id == SC_T_MAP ? in->children : in;
    if (id == SC_T_MAP && (parent->field.type->id != SC_T_STRUCT || parent->dictionary || parent->n_children != 2))
        return sc_ipc_invalid_in(in, "is a map without keys and values");
    if (id == SC_T_MAP)
        parent->children[0].field.nullable = false;
    struct sc_type *t = SC_NEW(p->a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(p->a, struct sc_field, parent->n_children);
    if (!t || !fields)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < parent->n_children; i++) {
        fields[i] = parent->children[i].field;
        if (id != SC_T_STRUCT)
            fields[i] = (struct sc_field){sc_str_c(id == SC_T_ARRAY ? "element"
                                                   : i              ? "value"
                                                                    : "key"),
                                          fields[i].type, fields[i].nullable};
    }
    *t = (struct sc_type){.id = (uint8_t)id, .n_fields = parent->n_children, .fields = fields};
    in->field.type = t;
    return NULL;
}

static struct sc_error *read_field(struct parser *p, size_t field, struct sc_ipc_input *in);

static struct sc_error *read_children(struct parser *p, struct sc_flat_vector fields, struct sc_ipc_input *in) {
    if (in->layout != LAYOUT_STRUCT && fields.n != (in->layout >= LAYOUT_LIST))
        return sc_ipc_invalid_in(in, "has the wrong number of children");
    if (in->layout < LAYOUT_LIST)
        return NULL;
    if (p->depth++ > DEPTH_MAX)
        return sc_ipc_invalid(SC_F("its types are nested more than %d deep", DEPTH_MAX));
    SC_TRY(charge(p, (size_t)16 * fields.n));
    in->children = SC_NEW_N(p->a, struct sc_ipc_input, fields.n);
    SC_TRY_ALLOC(in->children);
    in->n_children = fields.n;
    for (uint32_t i = 0; i < fields.n; i++)
        SC_TRY(read_field(p, sc_flat_item(p->f, fields, i), &in->children[i]));
    p->depth--;
    return compose_type(p, in);
}

/* What has been read so far describes the dictionary; the field itself holds indexes. */
static struct sc_error *read_encoding(struct parser *p, size_t encoding, struct sc_ipc_input *in) {
    struct sc_ipc_dictionary *d = SC_NEW(p->a, struct sc_ipc_dictionary);
    SC_TRY_ALLOC(d);
    SC_TRY_ALLOC(d->mem = sc_arena_child(p->a));
    d->id = sc_flat_int(p->f, encoding, ENCODING_ID, 8, 0);
    d->values = *in;
    const struct sc_str key = {(const char *)&d->id, sizeof d->id};
    if (sc_map_get(p->dictionaries, key))
        return sc_ipc_invalid_in(in, "shares its dictionary with another field");
    if (!sc_map_put(p->a, p->dictionaries, key, d))
        return sc_error_no_memory();
    *in =
        (struct sc_ipc_input){.field = in->field, .kind = IPC_INT, .layout = LAYOUT_FIXED, .width = 4, .dictionary = d};
    size_t index_type = sc_flat_child(p->f, encoding, ENCODING_INDEX_TYPE);
    if (index_type)
        SC_TRY(read_integer(p, index_type, in));
    in->field.type = d->values.field.type;
    return NULL;
}

static struct sc_error *read_field(struct parser *p, size_t field, struct sc_ipc_input *in) {
    struct sc_str name = sc_flat_string(p->f, field, FIELD_NAME);
    struct sc_str metadata = metadata_value(p, field, IPC_METADATA_KEY);
    struct sc_flat_vector children = sc_flat_vector(p->f, field, FIELD_CHILDREN, 4);
    size_t encoding = sc_flat_child(p->f, field, FIELD_DICTIONARY);
    SC_TRY(charge(p, name.n + metadata.n + sc_flat_vector(p->f, field, FIELD_METADATA, 4).n));
    if (p->f->failed || !sc_utf8_is_valid(name))
        return sc_ipc_invalid("the schema is corrupt");
    in->field.name = sc_arena_str(p->a, name);
    SC_TRY_ALLOC(in->field.name.p);
    if (metadata.n && !sc_field_set_metadata(p->a, metadata, &in->field))
        return sc_ipc_invalid_in(in, "has metadata that is not a JSON object");
    in->kind = (uint8_t)sc_flat_int(p->f, field, FIELD_TYPE_KIND, 1, 0);
    in->field.nullable = sc_flat_int(p->f, field, FIELD_NULLABLE, 1, false) || in->kind == IPC_NULL;
    in->multiplier = in->divisor = 1;
    SC_TRY(read_type(p, sc_flat_child(p->f, field, FIELD_TYPE), in));
    SC_TRY(read_children(p, children, in));
    if (in->kind == IPC_STRUCT && children.n == 2)
        SC_TRY(read_tag(p, sc_flat_item(p->f, children, 1), in));
    return encoding ? read_encoding(p, encoding, in) : NULL;
}

struct sc_error *sc_ipc_read_schema(struct sc_arena *a, struct sc_flat *f, size_t schema, struct sc_ipc_input *root,
                                    struct sc_map *dictionaries) {
    struct parser p = {.a = a, .f = f, .dictionaries = dictionaries, .bytes_left = 4 * f->bytes.n};
    if (sc_flat_int(f, schema, SCHEMA_ENDIANNESS, 2, 0))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "big-endian Arrow data"});
    SC_TRY(set(root, SC_T_STRUCT, LAYOUT_STRUCT, 0));
    SC_TRY(read_children(&p, sc_flat_vector(f, schema, SCHEMA_FIELDS, 4), root));
    return f->failed ? sc_ipc_invalid("the schema is corrupt") : NULL;
}
