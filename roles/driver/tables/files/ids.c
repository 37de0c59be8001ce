#include "ids.h"

#include "base/names/name.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/common/formats/snapshot/mapping.h"
#include "roles/common/serde/forms.h"
#include "roles/common/serde/json/tree.h"

/* What the table calls column i of f; empty when its own name is another column's there. */
static struct sc_str name_of(const struct sc_file_facts *first, const struct sc_file_facts *f, uint32_t i) {
    struct sc_str name = f->schema.fields[i].name;
    for (uint32_t k = 0; k < first->schema.n; k++) {
        if (first->ids[k] == SC_NO_ID) continue;
        if (f->ids && f->ids[i] == first->ids[k]) return first->schema.fields[k].name;
        if (sc_names_match(SC_NAMES(first->schema.fields, first->schema.n, name), k, name)) name = SC_STR("");
    }
    return name;
}

static struct sc_error *check(const struct sc_relation *r, const struct sc_file_facts *f, struct sc_str path) {
    const char *reason = !f->ids && f->schema.n && !sc_option_is_on(r->options, r->n_options, SC_IDS_MAY_LACK) ? "its columns have no field IDs; set " SC_IDS_MAY_LACK " to read them as null" : NULL;
    for (uint32_t i = 0; f->ids && i < f->schema.n; i++)
        for (uint32_t k = 0; k < i; k++)
            if (f->ids[i] != SC_NO_ID && f->ids[i] == f->ids[k]) reason = "two columns have the same field ID; unset " SC_BY_IDS " to read them by name";
    return reason ? SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot read the file " SC_STR_FMT, SC_STR_ARG(path))}, {"reason", reason}) : NULL;
}

/* *ret_depth becomes that of the deepest field with an ID. */
static struct sc_error *map_declared(struct sc_arena *a, const struct sc_field *f, unsigned depth, struct sc_column_mapping *ret, unsigned *ret_depth) {
    struct sc_json_tree metadata;
    SC_TRY(sc_json_object_parse(a, f->metadata.n ? f->metadata : SC_STR("{}"), &metadata));
    *ret = (struct sc_column_mapping){f->name, f->name, sc_json_get_integer(&metadata, SC_FIELD_ID_KEY, SC_NO_ID), f->type->n_fields};
    *ret_depth = ret->id == SC_NO_ID ? *ret_depth : SC_MAX(*ret_depth, depth);
    SC_TRY_ALLOC(ret->children = SC_NEW_N(a, struct sc_column_mapping, ret->n_children));
    for (uint32_t i = 0; i < ret->n_children; i++) SC_TRY(map_declared(a, &f->type->fields[i], depth + 1, &ret->children[i], ret_depth));
    return NULL;
}

/* The declared schema as if a file had it. Readers get the IDs of nested fields as a column mapping. */
static struct sc_error *take_declared(struct sc_arena *a, struct sc_relation *r, struct sc_file_facts *ret) {
    const struct sc_type row = {SC_T_STRUCT, .n_fields = r->schema.n, .fields = r->schema.fields};
    struct sc_column_mapping mapping;
    struct sc_buf b = {0};
    unsigned depth = 0;
    SC_TRY(map_declared(a, &(struct sc_field){SC_STR(""), &row}, 0, &mapping, &depth));
    *ret = (struct sc_file_facts){r->schema};
    if (depth) SC_TRY_ALLOC(ret->ids = SC_NEW_N(a, int64_t, row.n_fields));
    for (uint32_t i = 0; depth && i < row.n_fields; i++) ret->ids[i] = mapping.children[i].id;
    if (depth < 2) return NULL;
    sc_column_mapping_encode(&b, &mapping);
    r->hints.is_snapshot = true;
    return sc_buf_finish(&b, a, &r->hints.mapping);
}

struct sc_error *sc_match_ids(struct sc_arena *a, const struct sc_file_info *files, bool is_declared, struct sc_relation *r) {
    struct sc_file_facts declared;
    const struct sc_file_facts *first = is_declared ? &declared : r->files;
    if (!sc_option_is_on(r->options, r->n_options, SC_BY_IDS)) return NULL;
    if (is_declared) SC_TRY(take_declared(a, r, &declared));
    while (!is_declared && first + 1 < r->files + r->n_files && !first->schema.n) first++; /* skipped as damaged */
    if (!first->ids) return NULL;
    for (uint32_t i = 0; i < r->n_files; i++) {
        struct sc_file_facts *f = &r->files[i];
        SC_TRY(check(r, f, files[i].path));
        for (uint32_t c = 0; f != first && c < f->schema.n; c++) f->schema.fields[c].name = name_of(first, f, c);
    }
    SC_TRY_ALLOC(r->hints.ids = SC_NEW_N(a, int64_t, first->schema.n));
    for (uint32_t c = 0; c < first->schema.n; c++) {
        r->hints.ids[c] = first->ids[c];
        if (first->ids[c] != SC_NO_ID) r->hints.n_ids = c + 1;
    }
    return NULL;
}
