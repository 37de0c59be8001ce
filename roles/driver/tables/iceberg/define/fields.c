/* Finding and declaring the fields of a schema. */
#include <math.h>

#include "private.h"
#include "roles/common/value/text.h"
#include "roles/driver/session/variables.h"
#include "roles/driver/tables/columns.h"

#define FIELD_ID_MAX (INT32_MAX / 2) /* the highest IDs are those of metadata columns */

struct sc_error *sc_iceberg_draft_schema(const struct sc_iceberg_table *t, struct sc_iceberg_schema **ret) {
    const struct sc_iceberg_metadata *m = &t->metadata;
    const struct sc_json_tree *json = sc_json_get_first(m->document, "schemas");
    for (size_t i = 0; m->schemas.v[i] != m->schema; i++)
        json = json->next;
    return sc_iceberg_schema_parse(t->a, m->path, json, ret);
}

static bool has_zero_id(const struct sc_iceberg_schema *s) {
    return s && sc_iceberg_field_by_id(s, 0);
}

struct sc_error *sc_iceberg_store_schema(struct sc_iceberg_table *t, struct sc_iceberg_schema *s,
                                         const struct sc_iceberg_field *old) {
    struct sc_iceberg_metadata *m = &t->metadata;
    int64_t highest = SC_MAX(sc_json_get_integer(m->document, "last-column-id", 0), 0);
    for (size_t i = 0; i < m->schemas.n; i++)
        highest = SC_MAX(highest, m->schemas.v[i]->highest_id);
    if (highest > FIELD_ID_MAX || has_zero_id(m->schema)) /* 0 marks a field that is yet to get its ID */
        return SC_ICEBERG_LACKS(t, "changing a schema with a field ID of 0 or of more than 2^30");
    if (!s->root.children.n)
        return SC_ICEBERG_REFUSE(t, "it needs at least one column");
    sc_iceberg_assign_ids(&s->root, old, &(int32_t){(int32_t)highest});
    SC_TRY(sc_iceberg_schema_finish(t->a, m->path, s));
    return sc_iceberg_set_schema(t->a, m, s);
}

/* ---- look-ups ---- */

struct sc_iceberg_field *sc_iceberg_field_at(const struct sc_iceberg_schema *s, const struct sc_ast_name *name) {
    struct sc_iceberg_field *f = name->n ? sc_iceberg_child(&s->root, name->parts[0]) : NULL;
    for (uint32_t i = 1; f && i < name->n; i++)
        f = sc_iceberg_child(f, name->parts[i]);
    return f;
}

struct sc_iceberg_field *sc_iceberg_field_at_path(struct sc_arena *a, const struct sc_iceberg_schema *s,
                                                  struct sc_str path) {
    for (uint32_t i = 0; i < s->by_id.n; i++) {
        struct sc_iceberg_field *f = s->by_id.entries[i].value;
        if (sc_str_ends(path, f->name) && sc_str_eqc(path, sc_iceberg_field_path(a, f)))
            return f;
    }
    return NULL;
}

struct sc_error *sc_iceberg_find_field(const struct sc_iceberg_table *t, const struct sc_iceberg_schema *s,
                                       const struct sc_ast_name *name, struct sc_iceberg_field **ret) {
    struct sc_buf wanted = {0}, known = {0};
    struct sc_str wanted_text, known_text;
    if ((*ret = sc_iceberg_field_at(s, name)))
        return NULL;
    for (uint32_t i = 0; i < name->n; i++)
        sc_put_fmt(&wanted, "%s`" SC_STR_FMT "`", i ? "." : "", SC_STR_ARG(name->parts[i]));
    SC_TRY(sc_buf_finish(&wanted, t->a, &wanted_text));
    for (size_t i = 0; i < SC_MIN(s->root.children.n, (size_t)5); i++)
        sc_put_fmt(&known, "%s`%s`", i ? ", " : "", s->root.children.v[i]->name.p);
    SC_TRY(sc_buf_finish(&known, t->a, &known_text));
    return sc_error_at(SC_ERR(COLUMN_NOT_FOUND, {"objectName", SC_F(SC_STR_FMT, SC_STR_ARG(wanted_text))},
                              {"proposal", SC_F("[" SC_STR_FMT "]", SC_STR_ARG(known_text))}),
                       name->at);
}

/* ---- defaults ---- */

/* Iceberg stores a value, so current_date() would stay the day of the statement. */
static bool is_literal(const struct sc_ast_expr *e) {
    return e->kind == SC_A_CAST ? is_literal(e->args[0]) : e->kind == SC_A_LITERAL || e->kind == SC_A_TYPED_TEXT;
}

/* False if the type or the value has no such form. https://iceberg.apache.org/spec/#json-single-value-serialization */
static bool put_value(struct sc_buf *b, const struct sc_type *type, const struct sc_value *v) {
    char text[SC_TEXT_MAX];
    if (type->id == SC_T_BOOLEAN) {
        sc_put_fmt(b, "%s", v->i ? "true" : "false");
    } else if (sc_type_is_integral(type)) {
        sc_put_fmt(b, "%" PRId64, v->i);
    } else if (type->id == SC_T_FLOAT || type->id == SC_T_DOUBLE) {
        sc_put_bytes(b, text, type->id == SC_T_FLOAT ? sc_text_f32(text, (float)v->f) : sc_text_f64(text, v->f));
        return isfinite(v->f);
    } else if (type->id == SC_T_DECIMAL) {
        sc_put_bytes(b, text, sc_text_decimal(text, sc_phys_of(type) == SC_P_I128 ? v->i128 : v->i, type->scale));
    } else if (type->id == SC_T_DATE) {
        sc_put_bytes(b, text, sc_text_date(text, (int32_t)v->i));
    } else if (type->id == SC_T_TIMESTAMP || type->id == SC_T_TIMESTAMP_NTZ) {
        const size_t n = sc_text_timestamp(text, v->i, NULL);
        for (size_t i = 0; i < n; i++)
            sc_put_u8(b, (uint8_t)(text[i] == ' ' ? 'T' : text[i]));
        sc_put_fmt(b, "%s", type->id == SC_T_TIMESTAMP ? "+00:00" : "");
    } else if (type->id == SC_T_BINARY) {
        for (size_t i = 0; i < v->s.n; i++)
            sc_put_fmt(b, "%02X", (unsigned char)v->s.p[i]);
    } else if (type->id == SC_T_STRING) {
        sc_put_bytes(b, v->s.p, v->s.n);
    } else {
        return false;
    }
    return true;
}

struct sc_error *sc_iceberg_set_default(const struct sc_iceberg_table *t, struct sc_iceberg_field *f,
                                        const struct sc_ast_expr *value) {
    const struct sc_type *type = sc_type_is_string(f->type) ? sc_type_of(SC_T_STRING) : f->type;
    const struct sc_ast_expr *cast = &(struct sc_ast_expr){
        .kind = SC_A_CAST, .depth = value->depth + 1, .at = value->at, .type = type, .n_args = 1, .args = &value};
    struct sc_json_tree holder = {JK_OBJECT};
    const struct sc_schema *schema;
    struct sc_buf b = {0};
    struct sc_value *v;
    struct sc_str text;
    SC_TRY(sc_run_default(t->x, t->version.json.n ? "ALTER TABLE" : "CREATE TABLE", f->name, type, value, &text));
    if (!is_literal(value))
        return SC_ICEBERG_REFUSE(t, "the default value of %s must be a literal", f->name.p);
    SC_TRY(sc_run_values(t->x, &cast, 1, &schema, &v));
    f->write_default = NULL;
    if (v->null)
        return f->is_required ? SC_ICEBERG_REFUSE(t, "%s is NOT NULL, so its default cannot be NULL", f->name.p) : NULL;
    const bool is_valid = put_value(&b, type, v) && !sc_iceberg_is_uuid(f) && !sc_iceberg_fixed_size(f);
    SC_TRY(sc_buf_finish(&b, t->a, &text));
    if (!is_valid)
        return SC_ICEBERG_LACKS(t, SC_F("this default value for the %s field %s", f->type_name.p, f->name.p));
    const enum json_kind kind = type->id == SC_T_BOOLEAN                               ? (v->i ? JK_TRUE : JK_FALSE)
                                : sc_type_is_numeric(type) && type->id != SC_T_DECIMAL ? JK_NUMBER
                                                                                       : JK_STRING;
    SC_TRY(sc_json_set(t->a, &holder, SC_STR("default"), kind, text.p ? text : SC_STR("")));
    f->write_default = holder.first;
    return NULL;
}

/* ---- new fields ---- */

struct sc_error *sc_iceberg_declare_field(const struct sc_iceberg_table *t, struct sc_iceberg_field *parent,
                                          const struct sc_ast_column *c, struct sc_iceberg_field **ret) {
    if (sc_ast_column_beyond(c))
        return SC_ERR(TABLE_OPERATION, {"tableName", t->name}, {"operation", sc_ast_column_beyond(c)});
    SC_TRY(sc_iceberg_field_add(t->a, parent, &(struct sc_field){c->name, c->type, !c->not_null, c->comment}, ret));
    return c->default_value ? sc_iceberg_set_default(t, *ret, c->default_value) : NULL;
}

static void make_optional(struct sc_iceberg_field *f) {
    f->is_required = sc_str_eqc(f->parent->type_name, "map") && f == f->parent->children.v[0];
    for (size_t i = 0; i < f->children.n; i++)
        make_optional(f->children.v[i]);
}

struct sc_error *sc_iceberg_add_optional(struct sc_arena *a, struct sc_iceberg_field *parent,
                                         const struct sc_field *from) {
    struct sc_iceberg_field *f;
    SC_TRY(sc_iceberg_field_add(a, parent, from, &f));
    make_optional(f);
    return NULL;
}
