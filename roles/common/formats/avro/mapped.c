/* Recursion follows the wanted type, so it ends even if a record contains itself. */
#include "mapped.h"

#include "base/uuid.h"
#include "roles/common/formats/columnar/windows.h"
#include "roles/common/formats/snapshot/mapped_values.h"

struct resolver {
    struct sc_arena *a;
    struct sc_str path;
    enum sc_field_lookup lookup;
};

struct target {
    const struct sc_type *type;
    const struct sc_column_mapping *mapping; /* may be NULL */
    struct sc_str name;                      /* for messages */
    bool is_row;
};

static struct sc_error *resolve(const struct resolver *r, const struct sc_avro *from, struct target to,
                                struct sc_avro_step *step);

static struct sc_error *mismatch(const struct resolver *r, const struct sc_avro *from, struct target to) {
    const char *wanted = sc_type_name(r->a, to.type);
    SC_TRY_ALLOC(wanted);
    return sc_file_unsupported(r->path, SC_F("%s for the field " SC_STR_FMT ", where the query expects %s",
                                             sc_avro_kind_name(from->kind), SC_STR_ARG(to.name), wanted));
}

/* Steps that pass over all n parts. */
static struct sc_error *add_parts(const struct resolver *r, struct sc_avro_step *step, struct sc_avro_step **ret) {
    const struct sc_avro *from = step->from;
    SC_TRY_ALLOC(step->of = *ret = SC_NEW_N(r->a, struct sc_avro_step, from->n));
    step->n = from->n;
    for (uint32_t i = 0; i < from->n; i++) {
        const struct sc_avro *part = from->kind == SC_AVRO_RECORD ? from->fields[i].type : from->of[i];
        (*ret)[i] = (struct sc_avro_step){part->kind, .wrap = SC_AVRO_NOWHERE, .child = SC_AVRO_NOWHERE, .from = part};
    }
    return NULL;
}

static bool choose_timestamp(const struct sc_avro *from, const struct sc_type *type, struct sc_avro_step *step) {
    const bool is_millis = from->logical == SC_AVRO_TIMESTAMP_MILLIS || from->logical == SC_AVRO_LOCAL_MILLIS;
    step->as = from->logical == SC_AVRO_DATE ? SC_AVRO_AS_MIDNIGHT : is_millis ? SC_AVRO_AS_THOUSANDS : SC_AVRO_AS_INT;
    if (from->logical == SC_AVRO_DATE)
        return type->id == SC_T_TIMESTAMP_NTZ;
    /* adjust-to-utc only tells the two types apart, which the table's schema does too. */
    return is_millis || from->logical == SC_AVRO_TIMESTAMP_MICROS || from->logical == SC_AVRO_LOCAL_MICROS;
}

/* False if the types do not go together. */
static bool choose_scalar(const struct sc_avro *from, struct target to, struct sc_avro_step *step) {
    const bool is_bytes = from->kind == SC_AVRO_BYTES || from->kind == SC_AVRO_STRING;
    if (sc_type_is_string(to.type) && to.mapping && to.mapping->is_uuid && from->kind == SC_AVRO_FIXED) {
        step->as = SC_AVRO_AS_UUID;
        return from->size == SC_UUID_BYTES;
    }
    switch (to.type->id) {
    case SC_T_BOOLEAN:
        return from->kind == SC_AVRO_BOOLEAN;
    case SC_T_INT:
    case SC_T_DATE:
        return from->kind == SC_AVRO_INT;
    case SC_T_LONG:
        return from->kind == SC_AVRO_INT || from->kind == SC_AVRO_LONG;
    case SC_T_FLOAT:
        return from->kind == SC_AVRO_FLOAT;
    case SC_T_DOUBLE:
        return from->kind == SC_AVRO_FLOAT || from->kind == SC_AVRO_DOUBLE;
    case SC_T_DECIMAL:
        step->as = SC_AVRO_AS_DECIMAL;
        step->scale = to.type->scale;
        return from->logical == SC_AVRO_DECIMAL && from->scale == to.type->scale;
    case SC_T_TIME:
        step->as = SC_AVRO_AS_THOUSANDS;
        return from->logical == SC_AVRO_TIME_MICROS;
    case SC_T_TIMESTAMP:
    case SC_T_TIMESTAMP_NTZ:
        return choose_timestamp(from, to.type, step);
    case SC_T_BINARY:
        return is_bytes || from->kind == SC_AVRO_FIXED;
    default:
        return is_bytes && sc_type_is_string(to.type);
    }
}

/* from->n if the record has none. */
static uint32_t find_field(const struct resolver *r, const struct sc_avro *from, struct target field, bool is_column) {
    uint32_t at = 0;
    for (; at < from->n; at++) {
        const struct sc_avro_field *f = &from->fields[at];
        const struct sc_stored_field stored = {f->name, f->id, is_column ? at + 1 : 0};
        if (field.mapping ? sc_column_mapping_matches(field.mapping, r->lookup, stored)
                          : sc_str_eq(f->name, field.name))
            break;
    }
    return at;
}

static struct sc_error *resolve_struct(const struct resolver *r, const struct sc_avro *from, struct target to,
                                       struct sc_avro_step *step) {
    struct sc_avro_step *parts;
    struct sc_avro_default *defaults = SC_NEW_N(r->a, struct sc_avro_default, to.type->n_fields);
    SC_TRY_ALLOC(step->defaults = defaults);
    SC_TRY(add_parts(r, step, &parts));
    for (uint32_t i = 0; i < to.type->n_fields; i++) {
        const struct sc_field *f = &to.type->fields[i];
        const struct target field = {f->type, sc_column_mapping_find(to.mapping, f->name, i), f->name};
        const uint32_t at = find_field(r, from, field, to.is_row);
        if (at == from->n) {
            struct sc_vec *value = SC_NEW(r->a, struct sc_vec);
            SC_TRY_ALLOC(value);
            SC_TRY(sc_mapped_default(r->a, field.mapping, f->type, r->path, value));
            defaults[step->n_defaults++] = (struct sc_avro_default){.child = i, .value = value};
        } else if (parts[at].child == SC_AVRO_NOWHERE) {
            parts[at].child = i;
            SC_TRY(resolve(r, parts[at].from, field, &parts[at]));
        } else {
            return sc_file_unsupported(r->path,
                                       SC_F("one field for both " SC_STR_FMT " and " SC_STR_FMT,
                                            SC_STR_ARG(to.type->fields[parts[at].child].name), SC_STR_ARG(f->name)));
        }
    }
    return NULL;
}

/* Of an array or map. */
static struct target child_of(struct target to, uint32_t i) {
    const bool is_mapped = to.mapping && i < to.mapping->n_children;
    return (struct target){to.type->fields[i].type, is_mapped ? &to.mapping->children[i] : NULL, to.name};
}

/* A map whose keys are not strings is an array of records with a key and a value. */
static struct sc_error *resolve_entries(const struct resolver *r, struct target to, struct sc_avro_step *entry) {
    struct sc_avro_step *parts;
    if (entry->kind != SC_AVRO_RECORD || entry->from->n != 2)
        return mismatch(r, entry->from, to);
    SC_TRY(add_parts(r, entry, &parts));
    for (uint32_t i = 0; i < 2; i++)
        SC_TRY(resolve(r, parts[i].from, child_of(to, i), &parts[i]));
    return NULL;
}

static struct sc_error *resolve_items(const struct resolver *r, const struct sc_avro *from, struct target to,
                                      struct sc_avro_step *step) {
    struct sc_avro_step *item;
    SC_TRY(add_parts(r, step, &item));
    if (from->kind == SC_AVRO_ARRAY && to.type->id == SC_T_ARRAY)
        return resolve(r, item->from, child_of(to, 0), item);
    if (to.type->id != SC_T_MAP || (from->kind == SC_AVRO_MAP && !sc_type_is_string(to.type->fields[0].type)))
        return mismatch(r, from, to);
    if (from->kind == SC_AVRO_MAP)
        return resolve(r, item->from, child_of(to, 1), item);
    step->as = SC_AVRO_AS_ENTRIES;
    return resolve_entries(r, to, item);
}

static bool is_bytes_field(const struct sc_avro_field *f, const char *name) {
    return sc_str_eqc(f->name, name) && f->type->kind == SC_AVRO_BYTES;
}

static struct sc_error *resolve(const struct resolver *r, const struct sc_avro *from, struct target to,
                                struct sc_avro_step *step) {
    struct sc_avro_step *branches;
    switch (from->kind) {
    case SC_AVRO_NULL:
        return NULL;
    case SC_AVRO_UNION:
        SC_TRY(add_parts(r, step, &branches));
        if (from->n > 2 || (from->n == 2 && branches[0].kind != SC_AVRO_NULL && branches[1].kind != SC_AVRO_NULL))
            return mismatch(r, from, to);
        for (uint32_t i = 0; i < from->n; i++)
            SC_TRY(resolve(r, from->of[i], to, &branches[i]));
        return NULL;
    case SC_AVRO_RECORD:
        if (to.type->id == SC_T_STRUCT)
            return resolve_struct(r, from, to, step);
        step->as = SC_AVRO_AS_VARIANT;
        return to.type->id == SC_T_VARIANT && from->n == 2 && is_bytes_field(&from->fields[0], "metadata") &&
                       is_bytes_field(&from->fields[1], "value")
                   ? NULL
                   : mismatch(r, from, to);
    case SC_AVRO_ARRAY:
    case SC_AVRO_MAP:
        return resolve_items(r, from, to, step);
    default:
        return choose_scalar(from, to, step) ? NULL : mismatch(r, from, to);
    }
}

struct sc_error *sc_avro_resolve_mapped(struct sc_arena *a, struct sc_str path, const struct sc_avro *written,
                                        const struct sc_column_mapping *mapping, const struct sc_type *row,
                                        const struct sc_avro_step **ret) {
    struct resolver r = {a, path};
    struct sc_avro_step *step = SC_NEW(a, struct sc_avro_step);
    bool has_ids = false;
    SC_TRY_ALLOC(*ret = step);
    *step = (struct sc_avro_step){SC_AVRO_RECORD, .wrap = SC_AVRO_NOWHERE, .from = written};
    for (uint32_t i = 0; i < written->n; i++)
        has_ids |= written->fields[i].id != SC_NO_ID;
    SC_TRY(sc_column_mapping_lookup(mapping, path, has_ids, &r.lookup));
    return resolve_struct(&r, written, (struct target){row, mapping, .is_row = true}, step);
}
