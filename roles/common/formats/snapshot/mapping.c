#include "mapping.h"

#include "entry.h"
#include "roles/common/formats/columnar/windows.h"
#include "roles/common/serde/forms.h"

#define DEPTH_MAX 128u
#define NODE_MIN_BYTES 5u

enum { IS_UUID = 1, IS_REQUIRED = 2, HAS_FALLBACK = 4, HAS_INITIAL = 8, HAS_ALIASES = 16, IS_FIXED = 32 };

static void encode_attributes(struct sc_buf *b, const struct sc_column_mapping *m) {
    sc_put_u8(b, (uint8_t)((m->is_uuid ? IS_UUID : 0) | (m->is_required ? IS_REQUIRED : 0) |
                           (m->has_fallback ? HAS_FALLBACK : 0) | (m->initial.p ? HAS_INITIAL : 0) |
                           (m->n_aliases ? HAS_ALIASES : 0) | (m->fixed_size ? IS_FIXED : 0)));
    if (m->initial.p)
        sc_put_str(b, m->initial);
    if (m->fixed_size)
        sc_put_u32(b, m->fixed_size);
    if (m->n_aliases)
        sc_put_varint(b, m->n_aliases);
    for (uint32_t i = 0; i < m->n_aliases; i++)
        sc_put_str(b, m->aliases[i]);
}

static struct sc_error *decode_attributes(struct sc_arena *a, struct sc_reader *r, struct sc_column_mapping *ret) {
    const uint8_t flags = sc_get_u8(r);
    ret->is_uuid = flags & IS_UUID;
    ret->is_required = flags & IS_REQUIRED;
    ret->has_fallback = flags & HAS_FALLBACK;
    if (flags & HAS_INITIAL) {
        const struct sc_str initial = sc_get_str(r);
        ret->initial = initial.n ? initial : SC_STR("");
    }
    if (flags & IS_FIXED)
        ret->fixed_size = sc_get_u32(r);
    if (!(flags & HAS_ALIASES))
        return NULL;
    ret->n_aliases = (uint32_t)sc_get_count(r, 1);
    SC_TRY_ALLOC(ret->aliases = SC_NEW_N(a, struct sc_str, ret->n_aliases));
    for (uint32_t i = 0; i < ret->n_aliases; i++)
        ret->aliases[i] = sc_get_str(r);
    return NULL;
}

void sc_column_mapping_encode(struct sc_buf *b, const struct sc_column_mapping *m) {
    sc_put_str(b, m->name);
    sc_put_str(b, m->physical_name);
    sc_put_svarint(b, m->id);
    encode_attributes(b, m);
    sc_put_varint(b, m->n_children);
    for (uint32_t i = 0; i < m->n_children; i++)
        sc_column_mapping_encode(b, &m->children[i]);
}

static struct sc_error *decode(struct sc_arena *a, struct sc_reader *r, unsigned depth, struct sc_column_mapping *ret) {
    ret->name = sc_get_str(r);
    ret->physical_name = sc_get_str(r);
    ret->id = sc_get_svarint(r);
    SC_TRY(decode_attributes(a, r, ret));
    ret->n_children = (uint32_t)sc_get_count(r, NODE_MIN_BYTES);
    if (r->failed || depth > DEPTH_MAX)
        return SC_ERR(INTERNAL_ERROR, {"message", "A plan has an invalid column mapping."});
    SC_TRY_ALLOC(ret->children = SC_NEW_N(a, struct sc_column_mapping, ret->n_children));
    for (uint32_t i = 0; i < ret->n_children; i++)
        SC_TRY(decode(a, r, depth + 1, &ret->children[i]));
    return NULL;
}

struct sc_error *sc_column_mapping_decode(struct sc_arena *a, struct sc_str bytes,
                                          const struct sc_column_mapping **ret) {
    struct sc_reader r = sc_reader(bytes.p, bytes.n);
    struct sc_column_mapping *root = SC_NEW(a, struct sc_column_mapping);
    SC_TRY_ALLOC(*ret = root);
    return decode(a, &r, 0, root);
}

struct sc_error *sc_column_mapping_of(struct sc_arena *a, const struct sc_scan *scan,
                                      const struct sc_column_mapping **ret) {
    *ret = NULL;
    return scan->hints.mapping.n ? sc_column_mapping_decode(a, scan->hints.mapping, ret) : NULL;
}

const struct sc_column_mapping *sc_column_mapping_find(const struct sc_column_mapping *m, struct sc_str name,
                                                       uint32_t guess) {
    for (size_t i = 0; m && i < m->n_children; i++) {
        const struct sc_column_mapping *child = &m->children[(guess + i) % m->n_children];
        if (sc_str_eq(child->name, name))
            return child;
    }
    return NULL;
}

struct sc_error *sc_column_mapping_lookup(const struct sc_column_mapping *root, struct sc_str path, bool file_has_ids,
                                          enum sc_field_lookup *ret) {
    bool needs_ids = false, has_aliases = false;
    *ret = SC_FIELDS_BY_ID;
    for (uint32_t i = 0; root && !file_has_ids && i < root->n_children; i++) {
        needs_ids |= root->children[i].id != SC_NO_ID;
        has_aliases |= root->children[i].n_aliases > 0;
    }
    if (!needs_ids)
        return NULL;
    if (!root->has_fallback)
        return sc_file_unsupported(path, "columns without field IDs, in a table that maps its columns by ID");
    *ret = has_aliases ? SC_FIELDS_BY_ALIAS : SC_FIELDS_BY_POSITION;
    return NULL;
}

bool sc_column_mapping_matches(const struct sc_column_mapping *field, enum sc_field_lookup lookup,
                               struct sc_stored_field stored) {
    if (field->id == SC_NO_ID || (lookup == SC_FIELDS_BY_POSITION && !stored.position))
        return sc_str_eq(field->physical_name, stored.name);
    if (lookup != SC_FIELDS_BY_ALIAS)
        return field->id == (lookup == SC_FIELDS_BY_ID ? stored.id : stored.position);
    for (uint32_t i = 0; i < field->n_aliases; i++)
        if (sc_str_eq(field->aliases[i], stored.name))
            return true;
    return false;
}
