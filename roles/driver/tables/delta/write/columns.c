#include "columns.h"
#include "base/names/name.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/driver/tables/columns.h"

#define LENGTHS_KEY "__CHAR_VARCHAR_TYPE_STRING"

struct sc_error *sc_delta_set_text(struct sc_arena *a, struct sc_json_tree *object, const char *key,
                                   struct sc_str text) {
    if (!text.p)
        sc_json_remove(object, sc_str_c(key));
    return text.p ? sc_json_set(a, object, sc_str_c(key), JK_STRING, text) : NULL;
}

struct sc_error *sc_delta_set_number(struct sc_arena *a, struct sc_json_tree *object, const char *key, int64_t value) {
    return sc_json_set(a, object, sc_str_c(key), JK_NUMBER, sc_str_c(SC_F("%" PRId64, value)));
}

/* ---- making trees ---- */

struct sc_delta_column *sc_delta_new_row(struct sc_arena *a) {
    static const struct sc_type type = {SC_T_STRUCT};
    struct sc_delta_column *row = SC_NEW(a, struct sc_delta_column);
    if (row)
        *row = (struct sc_delta_column){.name = SC_STR(""), .type = &type, .metadata = {JK_OBJECT}};
    return row;
}

static bool is_foreign(struct sc_str key) {
    return sc_str_starts(key, SC_STR("delta.")) || sc_str_starts(key, SC_STR("parquet.field.")) ||
           sc_str_eqc(key, LENGTHS_KEY) || sc_str_eqc(key, "EXISTS_DEFAULT");
}

struct sc_error *sc_delta_column_add(struct sc_arena *a, struct sc_delta_column *parent, const struct sc_field *field,
                                     bool is_declared, struct sc_delta_column **ret) {
    struct sc_delta_column *c = *ret = SC_NEW(a, struct sc_delta_column), *child;
    const bool is_key = parent->type->id == SC_T_MAP && !parent->children.n;
    if (!c || !field->type || !sc_vec_push(a, &parent->children, c))
        return sc_error_no_memory();
    *c = (struct sc_delta_column){parent, field->name, field->type, field->nullable || !is_declared || is_key,
                                  .is_new = true};
    if (parent->type->id != SC_T_STRUCT)
        c->name = sc_str_c(parent->type->id == SC_T_ARRAY ? "element" : is_key ? "key" : "value");
    SC_TRY(sc_json_object_parse(a, field->metadata, &c->metadata));
    for (const struct sc_json_tree *member = c->metadata.first; member; member = member->next)
        if (is_foreign(member->key))
            sc_json_remove(&c->metadata, member->key);
    if (field->comment.n)
        SC_TRY(sc_delta_set_text(a, &c->metadata, "comment", field->comment));
    for (uint32_t i = 0; i < c->type->n_fields && !c->type->udt.n; i++)
        SC_TRY(sc_delta_column_add(a, c, &c->type->fields[i], is_declared, &child));
    return NULL;
}

/* `json` is the type that c was parsed from. */
static void restore_metadata(struct sc_delta_column *c, const struct sc_json_tree *json, bool is_mapped) {
    const struct sc_json_tree *field = sc_delta_is_struct(c) ? sc_json_get_first(json, "fields") : NULL;
    SC_DELTA_EACH(child, c->children) {
        const struct sc_json_tree *metadata = sc_json_get(field, "metadata");
        child->is_new = false;
        child->metadata.first = metadata && metadata->kind == JK_OBJECT ? metadata->first : NULL;
        sc_json_remove(&child->metadata, SC_STR(LENGTHS_KEY));
        sc_json_remove(&child->metadata, SC_STR("__COLLATIONS")); /* the type has them */
        if (!is_mapped) {
            sc_json_remove(&child->metadata, SC_STR(SC_DELTA_FIELD_ID));
            sc_json_remove(&child->metadata, SC_STR(SC_DELTA_PHYSICAL_NAME));
        }
        restore_metadata(child,
                         field ? sc_json_get(field, "type")
                               : sc_json_get(json, SC_F(SC_STR_FMT "Type", SC_STR_ARG(child->name))),
                         is_mapped);
        field = field ? field->next : NULL;
    }
}

struct sc_error *sc_delta_columns_load(struct sc_arena *a, const struct sc_delta_metadata *m,
                                       struct sc_delta_column **ret) {
    struct sc_delta_column *column;
    struct sc_json_tree json;
    SC_TRY_ALLOC(*ret = sc_delta_new_row(a));
    for (uint32_t i = 0; i < m->schema.n; i++)
        SC_TRY(sc_delta_column_add(a, *ret, &m->schema.fields[i], true, &column));
    SC_TRY(sc_json_object_parse(a, sc_json_get_text(m->action.tree, "schemaString"), &json));
    restore_metadata(*ret, &json, m->is_mapped);
    return NULL;
}

/* ---- changing them ---- */

static void forget_names(struct sc_delta_column *parent) {
    parent->names.n = 0;
    parent->by_name = (struct sc_hash_index){0};
}

void sc_delta_column_move(struct sc_delta_column *c, size_t to) {
    struct sc_delta_column **v = c->parent->children.v;
    for (size_t at = sc_delta_position(c->parent->children, c), next; at != to; at = next) {
        next = at < to ? at + 1 : at - 1;
        v[at] = v[next];
    }
    v[to] = c;
    forget_names(c->parent);
}

void sc_delta_column_remove(struct sc_delta_column *c) {
    sc_delta_column_move(c, c->parent->children.n - 1);
    c->parent->children.n--;
}

void sc_delta_column_rename(struct sc_delta_column *c, struct sc_str name) {
    c->name = name;
    forget_names(c->parent);
}

/* ---- searching them ---- */

struct sc_delta_column *sc_delta_child(struct sc_arena *a, struct sc_delta_column *parent, struct sc_str name) {
    const struct sc_delta_columns all = parent->children;
    for (size_t i = parent->names.n; i < all.n; i++)
        if (!sc_vec_push(a, &parent->names, (struct sc_option){all.v[i]->name})) {
            forget_names(parent);
            parent->names.cap = 0;
            break;
        }
    size_t at = parent->names.n ? sc_names_best(a, &parent->by_name,
                                                SC_NAMES(parent->names.v, (uint32_t)parent->names.n, key), name)
                                : 0;
    struct sc_delta_column *similar = NULL;
    for (; at < all.n; at++) { /* more than one step only without memory for the index */
        if (sc_str_ieq(all.v[at]->name, name))
            return all.v[at];
        if (!similar && sc_name_lower_eq(all.v[at]->name, name))
            similar = all.v[at];
    }
    return similar;
}

bool sc_delta_is_duplicate(struct sc_arena *a, const struct sc_delta_column *c) {
    struct sc_delta_column *parent = c->parent;
    if (sc_delta_child(a, parent, c->name) != c) /* this also completes parent->names */
        return true;
    const struct sc_names names = SC_NAMES(parent->names.v, parent->names.n, key);
    size_t at = names.n ? sc_names_first(a, &parent->by_name, names, c->name) : 0;
    while (!sc_name_lower_eq(parent->children.v[at]->name, c->name)) /* only without memory for the index */
        at++;
    return parent->children.v[at] != c;
}

struct sc_delta_column *sc_delta_column_find(struct sc_arena *a, struct sc_delta_column *row,
                                             const struct sc_ast_name *path) {
    for (uint32_t i = 0; row && i < path->n; i++)
        row = sc_delta_child(a, row, path->parts[i]);
    return row;
}

size_t sc_delta_position(struct sc_delta_columns list, const struct sc_delta_column *c) {
    size_t at = 0;
    while (at < list.n && list.v[at] != c)
        at++;
    return at;
}

bool sc_delta_is_within(const struct sc_delta_column *c, const struct sc_delta_column *outer) {
    while (c && c != outer)
        c = c->parent;
    return c != NULL;
}

bool sc_delta_is_in_collection(const struct sc_delta_column *c) {
    return c->parent && (!sc_delta_is_struct(c->parent) || sc_delta_is_in_collection(c->parent));
}

struct sc_error *sc_delta_descendants(struct sc_arena *a, const struct sc_delta_column *c,
                                      struct sc_delta_columns *to) {
    SC_DELTA_EACH(child, c->children) {
        SC_TRY_ALLOC(sc_vec_push(a, to, child));
        SC_TRY(sc_delta_descendants(a, child, to));
    }
    return NULL;
}

/* ---- names and types ---- */

static void put_path(struct sc_buf *b, const struct sc_delta_column *c) {
    if (c->parent && c->parent->parent) {
        put_path(b, c->parent);
        sc_put_u8(b, '.');
    }
    sc_run_put_name(b, c->name);
}

const char *sc_delta_column_path(struct sc_arena *a, const struct sc_delta_column *c) {
    struct sc_buf b = {0};
    struct sc_str text;
    put_path(&b, c);
    sc_error_free(sc_buf_finish(&b, a, &text));
    return text.p;
}

struct sc_error *sc_delta_column_list(struct sc_arena *a, struct sc_delta_columns list, const char *separator,
                                      struct sc_str *ret) {
    struct sc_buf b = {0};
    SC_DELTA_EACH(c, list) {
        sc_put_bytes(&b, separator, b.n ? strlen(separator) : 0);
        put_path(&b, c);
    }
    return sc_buf_finish(&b, a, ret);
}

struct sc_str sc_delta_physical_name(const struct sc_delta_column *c) {
    const struct sc_str name = sc_json_get_text(&c->metadata, SC_DELTA_PHYSICAL_NAME);
    return name.n ? name : c->name;
}

static const struct sc_type *type_of(struct sc_arena *a, const struct sc_delta_column *c, enum sc_delta_form form) {
    if (!c->children.n)
        return sc_type_is_string(c->type) && c->type->id != SC_T_STRING && form != SC_DELTA_AS_DECLARED &&
                       form != SC_DELTA_AS_SIZED
                   ? sc_type_of(SC_T_STRING)
                   : c->type;
    struct sc_type *type = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, c->children.n);
    if (!type || !fields)
        return NULL;
    *type = (struct sc_type){c->type->id, .fields = fields};
    SC_DELTA_EACH(child, c->children) {
        const bool is_omitted = child->type->id == SC_T_VOID && type->id == SC_T_STRUCT && form > SC_DELTA_AS_LOGGED;
        if (!is_omitted && !(fields[type->n_fields++] = sc_delta_column_field(a, child, form)).type)
            return NULL;
    }
    fields->nullable &= type->id != SC_T_MAP;
    return type;
}

static struct sc_str metadata_of(struct sc_arena *a, const struct sc_delta_column *c, enum sc_delta_form form) {
    struct sc_json_tree object = {JK_OBJECT, .first = form <= SC_DELTA_AS_LOGGED ? c->metadata.first : NULL},
                        added = {0};
    struct sc_str text = SC_STR("");
    if (form == SC_DELTA_AS_STORED)
        added = (struct sc_json_tree){JK_NUMBER, SC_STR(SC_FIELD_ID_KEY),
                                      sc_json_get_text(&c->metadata, SC_DELTA_FIELD_ID)};
    if (form == SC_DELTA_AS_LOGGED && c->parent && !c->parent->parent) {
        const struct sc_type *declared = type_of(a, c, SC_DELTA_AS_DECLARED);
        const char *lengths = !declared ? NULL : sc_type_has_length(declared) ? sc_type_name(a, declared) : "";
        if (!lengths)
            return (struct sc_str){0};
        added = (struct sc_json_tree){JK_STRING, SC_STR(LENGTHS_KEY), sc_str_c(lengths), .next = object.first};
    }
    if (added.text.n)
        object.first = &added;
    if (object.first)
        sc_error_free(sc_json_tree_text(a, &object, &text));
    return text;
}

struct sc_field sc_delta_column_field(struct sc_arena *a, const struct sc_delta_column *c, enum sc_delta_form form) {
    const struct sc_str metadata = metadata_of(a, c, form);
    return (struct sc_field){form == SC_DELTA_AS_STORED ? sc_delta_physical_name(c) : c->name,
                             metadata.p ? type_of(a, c, form) : NULL, c->nullable || form > SC_DELTA_AS_LOGGED,
                             .metadata = metadata};
}
