/* Matching a query's columns to the table's, which may change to take them. */
#include "base/json_writer.h"
#include "definition.h"
#include "expressions.h"
#include "roles/common/column/json.h"

static bool is_small_integer(const struct sc_type *type) {
    return sc_type_is_integral(type) && type->id != SC_T_LONG;
}

bool sc_delta_may_widen(const struct sc_delta_transaction *t, const struct sc_type *from, const struct sc_type *to) {
    if (!sc_delta_is_on(t, "delta.enableTypeWidening") || sc_type_eq(from, to))
        return false;
    if (to->id == SC_T_DECIMAL && from->id == SC_T_DECIMAL)
        return to->scale >= from->scale && to->precision - to->scale >= from->precision - from->scale;
    if (to->id == SC_T_DECIMAL)
        return sc_type_is_integral(from) && to->precision - to->scale >= (from->id == SC_T_LONG ? 20 : 10);
    if (to->id == SC_T_DOUBLE)
        return is_small_integer(from) || from->id == SC_T_FLOAT;
    return (sc_type_is_integral(from) && sc_type_is_integral(to) && from->id < to->id) ||
           (from->id == SC_T_DATE && to->id == SC_T_TIMESTAMP_NTZ);
}

/* In the metadata of the nearest field of a struct. */
static struct sc_error *record_widening(struct sc_arena *a, struct sc_delta_column *c, const struct sc_type *type) {
    struct sc_delta_column *field = c;
    struct sc_json_tree *entry = SC_NEW(a, struct sc_json_tree);
    const char *path = NULL;
    struct sc_buf b = {0};
    struct sc_str text;
    SC_TRY_ALLOC(entry);
    for (; !sc_delta_is_struct(field->parent); field = field->parent)
        SC_TRY_ALLOC(
            path = sc_arena_printf(a, SC_STR_FMT "%s%s", SC_STR_ARG(field->name), path ? "." : "", path ? path : ""));
    sc_json_open(&b, NULL, '{');
    sc_json_key(&b, SC_STR("fromType"));
    sc_type_json(&b, c->type);
    sc_json_key(&b, SC_STR("toType"));
    sc_type_json(&b, type);
    sc_json_optional(&b, "fieldPath", path);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, a, &text));
    SC_TRY(sc_json_object_parse(a, text, entry));
    if (!sc_json_get_first(&field->metadata, SC_DELTA_TYPE_CHANGES))
        SC_TRY(sc_json_set(a, &field->metadata, SC_STR(SC_DELTA_TYPE_CHANGES), JK_ARRAY, SC_STR("")));
    struct sc_json_tree **link = &field->metadata.first;
    while (!sc_str_eqc((*link)->key, SC_DELTA_TYPE_CHANGES))
        link = &(*link)->next;
    for (link = &(*link)->first; *link;)
        link = &(*link)->next;
    *link = entry;
    return NULL;
}

struct sc_error *sc_delta_change_type(struct sc_delta_transaction *t, struct sc_delta_column *c,
                                      const struct sc_type *type) {
    struct sc_delta_column *child;
    if (sc_delta_may_widen(t, c->type, type))
        SC_TRY(record_widening(t->a, c, type));
    c->is_new |= c->type->id == SC_T_VOID;
    c->type = type;
    for (uint32_t i = 0; i < type->n_fields && !type->udt.n; i++)
        SC_TRY(sc_delta_column_add(t->a, c, &type->fields[i], false, &child));
    return NULL;
}

struct matcher {
    struct sc_delta_transaction *t;
    struct sc_delta_matching how;
    const struct sc_delta_column *changed; /* the first; reported last, since evolution mends no other error */
};

static struct sc_error *match(struct matcher *m, struct sc_delta_column *to, struct sc_delta_column *from);

static struct sc_error *match_children(struct matcher *m, struct sc_delta_column *to, struct sc_delta_column *from) {
    struct sc_delta_transaction *t = m->t;
    const bool is_by_name = !to->parent || m->how.matches_fields_by_name;
    SC_DELTA_EACH(c, to->children)
        c->source = NULL;
    if (!is_by_name && from->children.n < to->children.n)
        return SC_DELTA_COLUMN_ERR(t, INSERT_ARITY, to->children.v[from->children.n]);
    for (size_t i = 0; i < from->children.n; i++) {
        struct sc_delta_column *given = from->children.v[i];
        struct sc_delta_column *c =
            !is_by_name && i < to->children.n ? to->children.v[i] : sc_delta_child(t->a, to, given->name);
        if (c && c->source)
            return SC_DELTA_COLUMN_ERR(t, DUPLICATE_COLUMNS, c);
        if (!c) {
            const struct sc_field field = sc_delta_column_field(t->a, given, SC_DELTA_AS_DECLARED);
            SC_TRY(sc_delta_column_add(t->a, to, &field, false, &c));
            m->changed = m->changed ? m->changed : c;
        }
        SC_TRY(match(m, c, given));
    }
    return NULL;
}

static struct sc_error *match_types(struct matcher *m, struct sc_delta_column *to, struct sc_delta_column *from) {
    struct sc_delta_transaction *t = m->t;
    const struct sc_type *own = sc_delta_column_field(t->a, to, SC_DELTA_AS_DECLARED).type,
                         *given = sc_delta_column_field(t->a, from, SC_DELTA_AS_DECLARED).type;
    if (!own || !given)
        return sc_error_no_memory();
    const bool are_small = is_small_integer(own) && is_small_integer(given); /* all are INT32 in files */
    if (sc_type_eq(own, given) || (sc_type_is_string(own) && sc_type_is_string(given)))
        return NULL;
    if (own->id == SC_T_VOID || (sc_delta_may_widen(t, own, given) && (m->how.evolves || !m->how.casts)) ||
        (are_small && own->id < given->id && !m->how.casts)) {
        m->changed = m->changed ? m->changed : to;
        SC_TRY(sc_delta_check_unused(t, to, SC_E_DELTA_CHECK_TYPE, SC_E_DELTA_GENERATED_INPUT_TYPE));
        SC_TRY(sc_delta_change_type(t, to, given));
        return match_children(m, to, from);
    }
    if (m->how.casts || are_small)
        return NULL;
    const char *names[] = {sc_type_sql(t->a, own), sc_type_sql(t->a, given)};
    if (!names[0] || !names[1])
        return sc_error_no_memory();
    return SC_DELTA_ERR(t, MERGE_FIELDS, sc_delta_column_path(t->a, to),
                        SC_F("%s, but the rows have %s", names[0], names[1]));
}

static struct sc_error *match(struct matcher *m, struct sc_delta_column *to, struct sc_delta_column *from) {
    to->source = from;
    if (from->type->id == SC_T_VOID)
        return NULL;
    return to->children.n && from->children.n && to->type->id == from->type->id ? match_children(m, to, from)
                                                                                : match_types(m, to, from);
}

struct sc_error *sc_delta_match(struct sc_delta_transaction *t, struct sc_delta_column *rows,
                                struct sc_delta_matching how) {
    struct matcher m = {t, how};
    SC_TRY(match_children(&m, t->row, rows));
    t->is_redefined |= m.changed != NULL;
    return m.changed && !how.evolves ? SC_DELTA_COLUMN_ERR(t, SCHEMA_MISMATCH, m.changed) : NULL;
}
