#include "schema_change.h"

/* ---- any difference ---- */

static bool has_properties_of(const struct sc_delta_metadata *m, const struct sc_delta_metadata *other) {
    for (const struct sc_json_tree *p = other->properties ? other->properties->first : NULL; p; p = p->next) {
        const struct sc_json_tree *own = sc_json_member(m->properties, p->key);
        if (sc_str_starts(p->key, SC_STR("delta.")) && p->text.p && (!own || !sc_str_eq(own->text, p->text)))
            return false;
    }
    return true;
}

static bool have_same_protocol(const struct sc_delta_metadata *a, const struct sc_delta_metadata *b) {
    bool is_same = a->reader_version == b->reader_version && a->writer_version == b->writer_version &&
                   a->features.n == b->features.n;
    for (size_t i = 0; is_same && i < a->features.n; i++)
        is_same = sc_str_eq(a->features.v[i], b->features.v[i]);
    return is_same;
}

static bool have_same_partitioning(const struct sc_delta_metadata *a, const struct sc_delta_metadata *b) {
    return a->n_partition == b->n_partition &&
           (!a->n_partition || !memcmp(a->partition, b->partition, a->n_partition * sizeof *a->partition));
}

/* Writers differ in spacing and in the order of members. */
static struct sc_error *schemas_differ(struct sc_arena *scratch, struct sc_str a, struct sc_str b, bool *ret) {
    const struct sc_json_tree *x, *y;
    SC_TRY(sc_json_tree_parse(scratch, a, &x));
    SC_TRY(sc_json_tree_parse(scratch, b, &y));
    *ret = !sc_json_equal(x, y);
    return NULL;
}

struct sc_error *sc_delta_definitions_differ(struct sc_arena *scratch, const struct sc_delta_metadata *a,
                                             const struct sc_delta_metadata *b, bool *ret) {
    const struct sc_str x = sc_json_get_text(a->action.tree, "schemaString");
    const struct sc_str y = sc_json_get_text(b->action.tree, "schemaString");
    *ret = !have_same_protocol(a, b) || !have_same_partitioning(a, b) || !has_properties_of(a, b) ||
           !has_properties_of(b, a);
    return *ret || sc_str_eq(x, y) ? NULL : schemas_differ(scratch, x, y, ret);
}

/* ---- changes that are not additive ---- */

struct comparison {
    struct sc_arena *a;
    bool by_name; /* turning column mapping off changes every physical name, but no column */
    struct sc_delta_schema_change *result;
};

struct column {
    const struct sc_type *type;
    const struct sc_column_mapping *mapping;
};

static const struct sc_column_mapping *find_successor(const struct comparison *c, const struct sc_column_mapping *of,
                                                      const struct sc_column_mapping *in, uint32_t guess) {
    if (c->by_name)
        return sc_column_mapping_find(in, of->name, guess);
    for (uint32_t i = 0; i < in->n_children; i++) {
        const struct sc_column_mapping *candidate = &in->children[(guess + i) % in->n_children];
        if (sc_str_eq(candidate->physical_name, of->physical_name))
            return candidate;
    }
    return NULL;
}

static struct sc_error *note(const struct comparison *c, enum sc_delta_change_kind kind, const char *path,
                             const char *what) {
    if (!c->result->example[kind])
        SC_TRY_ALLOC(c->result->example[kind] = sc_arena_printf(c->a, "`%s` %s", path, what));
    return NULL;
}

/* Parsing the schemas has bounded the depth. */
static struct sc_error *compare(const struct comparison *c, const char *path, struct column was, struct column now) {
    if (was.type->id != now.type->id || !was.mapping->n_children) {
        const bool is_kept = sc_type_eq(was.type, now.type) || was.type->id == SC_T_VOID ||
                             (sc_type_is_string(was.type) && sc_type_is_string(now.type)) ||
                             (was.type->id == SC_T_STRUCT && now.type->id == SC_T_STRUCT && !was.type->n_fields);
        return is_kept ? NULL : note(c, SC_DELTA_RETYPED, path, "has another type");
    }
    for (uint32_t i = 0; i < was.mapping->n_children; i++) {
        const struct sc_column_mapping *old = &was.mapping->children[i];
        const struct sc_column_mapping *kept = find_successor(c, old, now.mapping, i);
        const char *inner = sc_arena_printf(c->a, "%s%s" SC_STR_FMT, path, *path ? "." : "", SC_STR_ARG(old->name));
        SC_TRY_ALLOC(inner);
        if (!kept) {
            SC_TRY(note(c, SC_DELTA_DROPPED, inner, "was dropped"));
            continue;
        }
        if (!sc_str_eq(old->name, kept->name))
            SC_TRY(note(c, SC_DELTA_RENAMED, inner, SC_F("was renamed to `" SC_STR_FMT "`", SC_STR_ARG(kept->name))));
        SC_TRY(compare(c, inner, (struct column){was.type->fields[i].type, old},
                       (struct column){now.type->fields[kept - now.mapping->children].type, kept}));
    }
    return NULL;
}

struct sc_error *sc_delta_find_schema_change(struct sc_arena *a, const struct sc_delta_metadata *was,
                                             const struct sc_delta_metadata *now, struct sc_delta_schema_change *ret) {
    const struct sc_type old_row = {SC_T_STRUCT, .n_fields = was->schema.n, .fields = was->schema.fields};
    const struct sc_type new_row = {SC_T_STRUCT, .n_fields = now->schema.n, .fields = now->schema.fields};
    *ret = (struct sc_delta_schema_change){0};
    return compare(&(struct comparison){a, !now->is_mapped, ret}, "", (struct column){&old_row, &was->columns},
                   (struct column){&new_row, &now->columns});
}
