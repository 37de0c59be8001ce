/* Schema evolution: ALTER TABLE of columns and identifier fields, and merging a writer's schema. */
#include "private.h"
#include "roles/common/value/text.h"

static const char *path_of(const struct sc_iceberg_table *t, const struct sc_iceberg_field *f) {
    const char *path = sc_iceberg_field_path(t->a, f);
    return path ? path : f->name.p;
}

static bool is_struct(const struct sc_iceberg_field *f) {
    return sc_str_eqc(f->type_name, "struct");
}

static bool is_in_key(const struct sc_iceberg_field *f) {
    return f->parent &&
           ((sc_str_eqc(f->parent->type_name, "map") && f == f->parent->children.v[0]) || is_in_key(f->parent));
}

static bool contains(const struct sc_iceberg_field *f, int64_t id) {
    for (size_t i = 0; i < f->children.n; i++)
        if (contains(f->children.v[i], id))
            return true;
    return f->id == id;
}

static size_t position_of(const struct sc_iceberg_field *f) {
    size_t i = 0;
    while (f->parent->children.v[i] != f)
        i++;
    return i;
}

static void detach(struct sc_iceberg_field *f) {
    struct sc_iceberg_fields *siblings = &f->parent->children;
    const size_t at = position_of(f);
    memmove(siblings->v + at, siblings->v + at + 1, (--siblings->n - at) * sizeof *siblings->v);
}

static struct sc_error *check_outside_keys(const struct sc_iceberg_table *t, const struct sc_iceberg_field *f) {
    return is_in_key(f) ? SC_ICEBERG_REFUSE(t, "%s belongs to the keys of a map", path_of(t, f)) : NULL;
}

/* Elements and values have no name, place, comment or default of their own. */
static struct sc_error *check_named(const struct sc_iceberg_table *t, const struct sc_iceberg_field *f) {
    return is_struct(f->parent) ? NULL : SC_ICEBERG_REFUSE(t, "%s is not a field of a struct", path_of(t, f));
}

static struct sc_error *check_free(const struct sc_iceberg_table *t, const struct sc_iceberg_field *parent,
                                   struct sc_str name, const struct sc_iceberg_field *self) {
    const struct sc_iceberg_field *other = sc_iceberg_child(parent, name);
    return other && other != self ? SC_ERR(DELTA_FIELD_EXISTS, {"path", t->name}, {"name", path_of(t, other)}) : NULL;
}

static struct sc_error *move(const struct sc_iceberg_table *t, struct sc_iceberg_field *f, struct sc_ast_position to) {
    struct sc_iceberg_fields *siblings = &f->parent->children;
    if (!to.first && !to.after.n)
        return NULL;
    SC_TRY(check_named(t, f));
    const struct sc_iceberg_field *before = to.first ? NULL : sc_iceberg_child(f->parent, to.after);
    if (before == f)
        return SC_ICEBERG_REFUSE(t, "%s cannot follow itself", path_of(t, f));
    if (!to.first && !before)
        return SC_ERR(FIELD_NOT_FOUND, {"fieldName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(to.after))},
                      {"fields", SC_F("those beside %s", path_of(t, f))});
    detach(f);
    const size_t at = before ? position_of(before) + 1 : 0;
    memmove(siblings->v + at + 1, siblings->v + at, (siblings->n++ - at) * sizeof *siblings->v);
    siblings->v[at] = f;
    return NULL;
}

/* ---- adding and dropping ---- */

static struct sc_error *add(const struct sc_iceberg_table *t, struct sc_iceberg_schema *s,
                            const struct sc_ast_column *c) {
    struct sc_iceberg_field *parent = &s->root, *f;
    if (c->parent.n)
        SC_TRY(sc_iceberg_find_field(t, s, &c->parent, &parent));
    if (!is_struct(parent) && parent->children.n) /* a list or map stands for its elements or values */
        parent = parent->children.v[parent->children.n - 1];
    if (!is_struct(parent))
        return SC_ICEBERG_REFUSE(t, "%s is not a struct", path_of(t, parent));
    SC_TRY(check_outside_keys(t, parent));
    SC_TRY(check_free(t, parent, c->name, NULL));
    SC_TRY(sc_iceberg_declare_field(t, parent, c, &f));
    f->initial_default = f->write_default;
    if (f->is_required && !f->initial_default)
        return SC_ICEBERG_REFUSE(t, "the new column %s is NOT NULL, but has no default for the existing rows",
                                 path_of(t, f));
    return move(t, f, c->position);
}

static bool has_identifier(const struct sc_iceberg_schema *s, const struct sc_iceberg_field *f) {
    for (size_t i = 0; i < s->identifier_ids.n; i++)
        if (contains(f, s->identifier_ids.v[i]))
            return true;
    return false;
}

static struct sc_error *drop(const struct sc_iceberg_table *t, struct sc_iceberg_schema *s,
                             struct sc_iceberg_field *f) {
    const char *user = has_identifier(s, f) ? "identifier fields use" : NULL;
    SC_TRY(check_named(t, f));
    SC_JSON_EACH(field, t->metadata.spec->json, "fields")
        if (!sc_str_ieqc(sc_json_get_text(field, "transform"), "void") &&
            contains(f, sc_json_get_integer(field, "source-id", -1)))
            user = "partitioning uses";
    SC_JSON_EACH(field, t->metadata.sort_order, "fields")
        if (contains(f, sc_json_get_integer(field, "source-id", -1)))
            user = "sort order uses";
    if (user)
        return SC_ICEBERG_REFUSE(t, "its %s %s, which therefore cannot be dropped", user, path_of(t, f));
    if (f->parent->parent && f->parent->children.n == 1)
        return SC_ICEBERG_REFUSE(t, "%s is the only field of its struct", path_of(t, f));
    detach(f);
    return NULL;
}

/* ---- changing ---- */

/* A float's default has to keep its value, which has other digits as a double. */
static struct sc_error *widen_default(struct sc_arena *a, const struct sc_json_tree **json) {
    struct sc_json_tree holder = {JK_OBJECT};
    char text[SC_TEXT_MAX];
    double value;
    if (!*json || (*json)->kind != JK_NUMBER || !sc_parse_f64((*json)->text, &value))
        return NULL;
    SC_TRY(sc_json_set(a, &holder, SC_STR("default"), JK_NUMBER,
                       (struct sc_str){text, sc_text_f64(text, (double)(float)value)}));
    *json = holder.first;
    return NULL;
}

/* *ret_done: f has that type now. */
static struct sc_error *promote(struct sc_arena *a, struct sc_iceberg_field *f, const struct sc_type *type,
                                bool *ret_done) {
    struct sc_iceberg_field holder = {0}, *to;
    *ret_done = sc_type_eq(f->type, type);
    if (*ret_done || (type->id != SC_T_LONG && type->id != SC_T_DOUBLE && type->id != SC_T_DECIMAL))
        return NULL;
    SC_TRY(sc_iceberg_field_add(a, &holder, &(struct sc_field){f->name, type, true}, &to));
    if (!(*ret_done = sc_iceberg_promotes(f, to)))
        return NULL;
    if (type->id == SC_T_DOUBLE) {
        SC_TRY(widen_default(a, &f->initial_default));
        SC_TRY(widen_default(a, &f->write_default));
    }
    f->type_name = to->type_name;
    f->type = type;
    return NULL;
}

static struct sc_error *change(const struct sc_iceberg_table *t, const struct sc_iceberg_schema *s,
                               struct sc_iceberg_field *f, const struct sc_ast_change *c) {
    const bool annotates = c->comment.p || c->default_value || c->drop_default;
    bool has_type = true;
    if (!c->type && !annotates && !c->set_not_null && !c->drop_not_null && !c->position.first && !c->position.after.n)
        return SC_ICEBERG_REFUSE(t, "ALTER COLUMN needs a type, a comment, a position, a default or NOT NULL");
    if (annotates)
        SC_TRY(check_named(t, f));
    if (c->type)
        SC_TRY(promote(t->a, f, c->type, &has_type));
    if (!has_type)
        return SC_ERR(CHANGE_COLUMN, {"table", t->name}, {"originName", path_of(t, f)},
                      {"originType", sc_type_sql(t->a, f->type)}, {"newName", path_of(t, f)},
                      {"newType", sc_type_sql(t->a, c->type)});
    if (c->set_not_null && !f->is_required)
        return SC_ICEBERG_REFUSE(t, "%s may have nulls, so it cannot become NOT NULL", path_of(t, f));
    if (c->drop_not_null && has_identifier(s, f))
        return SC_ICEBERG_REFUSE(t, "its identifier fields need %s to stay NOT NULL", path_of(t, f));
    f->is_required &= !c->drop_not_null;
    f->doc = c->comment.p ? c->comment : f->doc;
    f->write_default = c->drop_default ? NULL : f->write_default;
    if (c->default_value)
        SC_TRY(sc_iceberg_set_default(t, f, c->default_value));
    return move(t, f, c->position);
}

static struct sc_error *rename_field(const struct sc_iceberg_table *t, struct sc_iceberg_field *f, struct sc_str name) {
    SC_TRY(check_named(t, f));
    SC_TRY(check_free(t, f->parent, name, f));
    SC_TRY_ALLOC((f->name = sc_arena_str(t->a, name)).p);
    return NULL;
}

/* ---- identifier fields ---- */

static size_t identifier_position(const struct sc_iceberg_schema *s, const struct sc_iceberg_field *f) {
    size_t i = 0;
    while (i < s->identifier_ids.n && s->identifier_ids.v[i] != f->id)
        i++;
    return i;
}

static struct sc_error *add_identifier(const struct sc_iceberg_table *t, struct sc_iceberg_schema *s,
                                       const struct sc_iceberg_field *f) {
    const enum sc_type_id type = f->type->id;
    if (f->children.n || type == SC_T_FLOAT || type == SC_T_DOUBLE || type == SC_T_VARIANT ||
        sc_iceberg_is_in_collection(f))
        return SC_ICEBERG_REFUSE(t,
                                 "%s cannot be an identifier field: those have a primitive type other than FLOAT and "
                                 "DOUBLE, and are in no list or map",
                                 path_of(t, f));
    for (const struct sc_iceberg_field *above = f; above->parent; above = above->parent)
        if (!above->is_required)
            return SC_ICEBERG_REFUSE(t, "an identifier field needs %s to be NOT NULL", path_of(t, above));
    if (identifier_position(s, f) == s->identifier_ids.n)
        SC_TRY_ALLOC(sc_vec_push(t->a, &s->identifier_ids, f->id));
    return NULL;
}

static struct sc_error *drop_identifier(const struct sc_iceberg_table *t, struct sc_iceberg_schema *s,
                                        const struct sc_iceberg_field *f) {
    const size_t at = identifier_position(s, f);
    int32_t *ids = s->identifier_ids.v;
    if (at == s->identifier_ids.n)
        return SC_ICEBERG_REFUSE(t, "%s is not an identifier field", path_of(t, f));
    memmove(ids + at, ids + at + 1, (--s->identifier_ids.n - at) * sizeof *ids);
    return NULL;
}

/* ---- statements ---- */

static struct sc_error *alter_one(const struct sc_iceberg_table *t, struct sc_iceberg_schema *schema,
                                  const struct sc_ast_alter *s, uint32_t i) {
    struct sc_iceberg_field *f;
    if (s->if_exists && !sc_iceberg_field_at(schema, &s->column_names[i]))
        return NULL;
    SC_TRY(sc_iceberg_find_field(t, schema, &s->column_names[i], &f));
    SC_TRY(check_outside_keys(t, f));
    switch (s->action) {
    case SC_ALTER_DROP_COLUMNS:
        return drop(t, schema, f);
    case SC_ALTER_RENAME_COLUMN:
        return i ? SC_ICEBERG_REFUSE(t, "RENAME COLUMN takes one column") : rename_field(t, f, s->text);
    case SC_ALTER_SET_IDENTIFIER_FIELDS:
        return add_identifier(t, schema, f);
    case SC_ALTER_DROP_IDENTIFIER_FIELDS:
        return drop_identifier(t, schema, f);
    default:
        return change(t, schema, f, &s->changes[i]);
    }
}

struct sc_error *sc_iceberg_alter_columns(struct sc_iceberg_table *t, const struct sc_ast_alter *s) {
    const struct sc_iceberg_schema *before = t->metadata.schema;
    struct sc_iceberg_schema *schema;
    SC_TRY(sc_iceberg_draft_schema(t, &schema));
    if (s->action == SC_ALTER_SET_IDENTIFIER_FIELDS)
        schema->identifier_ids.n = 0;
    /* As in Spark, all columns are dropped, so those that come back have new IDs and are null in the existing rows. */
    while (s->action == SC_ALTER_REPLACE_COLUMNS && schema->root.children.n)
        SC_TRY(drop(t, schema, schema->root.children.v[0]));
    for (uint32_t i = 0; i < s->n_columns; i++)
        SC_TRY(add(t, schema, &s->columns[i]));
    for (uint32_t i = 0; i < s->n_column_names; i++)
        SC_TRY(alter_one(t, schema, s, i));
    SC_TRY(sc_iceberg_store_schema(t, schema, NULL));
    return sc_iceberg_follow_columns(t, before);
}

/* Types that do not fit are left to the write, which casts or refuses them. */
static struct sc_error *merge(struct sc_arena *a, struct sc_iceberg_field *f, const struct sc_type *type,
                              bool *is_changed) {
    if (!f->children.n && !is_struct(f)) {
        const struct sc_type *before = f->type;
        SC_TRY(promote(a, f, type, &(bool){false}));
        *is_changed |= f->type != before;
        return NULL;
    }
    for (uint32_t i = 0; type->id == f->type->id && i < type->n_fields; i++) {
        struct sc_iceberg_field *child = is_struct(f) ? sc_iceberg_child(f, type->fields[i].name) : f->children.v[i];
        *is_changed |= !child;
        if (!child)
            SC_TRY(sc_iceberg_add_optional(a, f, &type->fields[i]));
        else if (!is_in_key(child))
            SC_TRY(merge(a, child, type->fields[i].type, is_changed));
    }
    return NULL;
}

struct sc_error *sc_iceberg_merge_schema(struct sc_iceberg_table *t, const struct sc_type *columns,
                                         bool *ret_is_changed) {
    struct sc_iceberg_schema *schema;
    *ret_is_changed = false;
    SC_TRY(sc_iceberg_draft_schema(t, &schema));
    SC_TRY(merge(t->a, &schema->root, columns, ret_is_changed));
    return *ret_is_changed ? sc_iceberg_store_schema(t, schema, NULL) : NULL;
}
