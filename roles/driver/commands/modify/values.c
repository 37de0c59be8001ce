/* A NULL expression is lack of memory or, if the builder has an error, that. */
#include "modify.h"

struct builder {
    struct sc_modify *m;
    struct sc_arena *a;
    enum sc_ast_match match;
    bool is_strict, is_checked; /* by spark.sql.storeAssignmentPolicy: only up-casts; only the casts of an INSERT */
    struct sc_str column;       /* at hand */
    struct sc_error *error;
};

struct typed {
    sc_sql value;
    const struct sc_type *type; /* NULL: there is no value */
};

static const struct typed absent;

static sc_sql fail(struct builder *b, struct sc_error *e) {
    sc_error_free(b->error);
    b->error = e;
    return NULL;
}

/* Without lengths, which are applied last, and with nulls everywhere, which the format checks. */
static const struct sc_type *relaxed(struct sc_arena *a, const struct sc_type *type) {
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, type->n_fields);
    if (!copy || !fields)
        return NULL;
    *copy = sc_type_is_string(type) ? (struct sc_type){SC_T_STRING, .collation = type->collation} : *type;
    for (uint32_t i = 0; i < type->n_fields && !type->udt.n; i++) {
        fields[i] =
            (struct sc_field){type->fields[i].name, relaxed(a, type->fields[i].type), i || type->id != SC_T_MAP};
        if (!fields[i].type)
            return NULL;
        copy->fields = fields;
    }
    return copy;
}

/* ---- conversion ---- */

static struct typed field_of(struct sc_arena *a, struct typed from, struct sc_str name) {
    const uint32_t i = from.type ? sc_modify_find_field(from.type, name) : 0;
    return from.type && i < from.type->n_fields
               ? (struct typed){SC_SQL(a, FIELD, from.type->fields[i].name, from.value), from.type->fields[i].type}
               : absent;
}

static bool lacks_fields(const struct sc_type *given, const struct sc_type *own) {
    for (uint32_t i = 0; given->id == SC_T_STRUCT && own->id == SC_T_STRUCT && i < own->n_fields; i++) {
        const uint32_t at = sc_modify_find_field(given, own->fields[i].name);
        if (at == given->n_fields || lacks_fields(given->fields[at].type, own->fields[i].type))
            return true;
    }
    return false;
}

static sc_sql convert(struct builder *b, struct typed from, struct typed kept, const struct sc_type *to);

static sc_sql convert_struct(struct builder *b, struct typed from, struct typed kept, const struct sc_type *to) {
    sc_sql *args = SC_NEW_N(b->a, sc_sql, (size_t)to->n_fields * 2),
           exists = SC_SQL_CALL(b->a, "isnotnull", from.value);
    uint32_t n_given = 0;
    if (!args)
        return NULL;
    for (size_t i = 0; i < to->n_fields; i++) {
        const struct sc_field *f = &to->fields[i];
        const struct typed given = field_of(b->a, from, f->name), old = field_of(b->a, kept, f->name);
        n_given += given.type != NULL;
        args[2 * i] = sc_sql_string(b->a, f->name);
        args[2 * i + 1] = given.type ? convert(b, given, old, f->type) : convert(b, old, absent, f->type);
    }
    if (n_given < to->n_fields && !b->m->change->evolves_schema)
        return fail(b, SC_MODIFY_ERR(b->m, FIELDS, {"name", sc_arena_str(b->a, b->column).p},
                                     {"detail", sc_type_sql(b->a, from.type)}));
    if (n_given < from.type->n_fields)
        return fail(b, SC_MODIFY_ERR(b->m, EXTRA_FIELDS, {"name", sc_arena_str(b->a, b->column).p},
                                     {"detail", sc_type_sql(b->a, from.type)}));
    if (kept.type && lacks_fields(from.type, kept.type))
        exists = SC_SQL_CALL(b->a, "or", exists, SC_SQL_CALL(b->a, "isnotnull", kept.value));
    return SC_SQL(b->a, CASE, SC_STR(""), exists,
                  sc_sql_node(b->a, SC_A_CALL, SC_STR("named_struct"), args, (size_t)to->n_fields * 2));
}

static sc_sql convert_items(struct builder *b, sc_sql list, const struct sc_field *from, const struct sc_field *to) {
    const sc_sql item = convert(b, (struct typed){sc_sql_column(b->a, SC_STR("item")), from->type}, absent, to->type);
    return SC_SQL_CALL(b->a, "transform", list, SC_SQL(b->a, LAMBDA, SC_STR("item"), item));
}

/* Fields go by name. Those that `from` lacks come from `kept`, or are null. */
static sc_sql convert(struct builder *b, struct typed from, struct typed kept, const struct sc_type *to) {
    if (!from.type)
        return sc_sql_null(b->a, to);
    if (sc_type_eq(from.type, to) || from.type->id != to->id || !sc_type_has(to, SC_T_STRUCT) || to->udt.n ||
        from.type->udt.n) {
        if (b->is_strict ? !sc_type_is_string(to) && !sc_up_casts(from.type, to)
                         : b->is_checked && !sc_can_store(from.type, to))
            return fail(b, SC_ERR(INSERT_CANNOT_CAST, {"tableName", b->m->name},
                                  {"colName", sc_arena_str(b->a, b->column).p},
                                  {"srcType", sc_type_sql(b->a, from.type)}, {"targetType", sc_type_sql(b->a, to)}));
        return sc_sql_cast(b->a, from.value, to);
    }
    if (to->id == SC_T_STRUCT)
        return convert_struct(b, from, kept, to);
    if (to->id == SC_T_ARRAY)
        return convert_items(b, from.value, from.type->fields, to->fields);
    const sc_sql keys = convert_items(b, SC_SQL_CALL(b->a, "map_keys", from.value), from.type->fields, to->fields);
    const sc_sql values =
        convert_items(b, SC_SQL_CALL(b->a, "map_values", from.value), from.type->fields + 1, to->fields + 1);
    return SC_SQL_CALL(b->a, "map_from_arrays", keys, values);
}

static sc_sql apply_slot(struct builder *b, const struct sc_modify_slot *slot, struct typed old,
                         const struct sc_type *to) {
    if (!slot->fields)
        return convert(b, slot->is_assigned ? (struct typed){slot->value, slot->type} : old, absent, to);
    sc_sql *args = SC_NEW_N(b->a, sc_sql, (size_t)to->n_fields * 2);
    for (size_t i = 0; args && i < to->n_fields; i++) {
        args[2 * i] = sc_sql_string(b->a, to->fields[i].name);
        args[2 * i + 1] = apply_slot(b, &slot->fields[i], field_of(b->a, old, to->fields[i].name), to->fields[i].type);
    }
    return args ? sc_sql_node(b->a, SC_A_CALL, SC_STR("named_struct"), args, (size_t)to->n_fields * 2) : NULL;
}

/* ---- columns ---- */

static struct sc_str old_name(struct sc_arena *a, uint32_t column) {
    return sc_str_c(sc_arena_printf(a, SC_ROW_OLD_FORMAT, column));
}

static struct typed old_value(const struct builder *b, uint32_t column) {
    const struct sc_row_change *change = b->m->change;
    if (b->match == SC_NOT_MATCHED || column >= change->n_columns)
        return absent;
    return (struct typed){sc_sql_column(b->a, old_name(b->a, column)), change->scan->out[column].type};
}

typedef sc_sql clause_value(struct builder *b, uint32_t clause, uint32_t column, const struct sc_type *type);

static sc_sql assigned_value(struct builder *b, uint32_t clause, uint32_t column, const struct sc_type *type) {
    const struct sc_ast_clause *c = &b->m->s->clauses[clause];
    const struct sc_modify_slot *slot = &b->m->rows[clause].fields[column];
    const sc_sql default_value = b->m->change->rules[column].default_value;
    if (c->deletes)
        return sc_sql_null(b->a, type);
    if (default_value && !slot->value && (slot->is_assigned || c->match == SC_NOT_MATCHED))
        return sc_sql_cast(b->a, default_value, type);
    if (c->is_star && slot->value)
        return convert(b, (struct typed){slot->value, slot->type}, old_value(b, column), type);
    return apply_slot(b, slot, old_value(b, column), type);
}

static sc_sql generated_value(struct builder *b, uint32_t clause, uint32_t column, const struct sc_type *type) {
    const struct sc_modify_slot *slot = &b->m->rows[clause].fields[column];
    const struct sc_row_rule *rule = &b->m->change->rules[column];
    if (slot->value || slot->fields || b->m->s->clauses[clause].deletes)
        return sc_sql_column(b->a, b->column);
    b->m->change->uses_identities |= rule->identity != NULL;
    return sc_sql_cast(b->a, rule->identity ? rule->identity : rule->generation, type);
}

static sc_sql action_of(struct builder *b, uint32_t clause, uint32_t column, const struct sc_type *type) {
    static const enum sc_row_action actions[][2] = {
        [SC_MATCHED] = {SC_ROW_UPDATE, SC_ROW_DELETE},
        [SC_NOT_MATCHED] = {SC_ROW_INSERT},
        [SC_NOT_MATCHED_BY_SOURCE] = {SC_ROW_UPDATE_UNMATCHED, SC_ROW_DELETE_UNMATCHED}};
    (void)column, (void)type;
    return sc_sql_int(b->a, actions[b->match][b->m->s->clauses[clause].deletes]);
}

/* Null where no clause applies. */
static sc_sql by_clause(struct builder *b, clause_value *value_of, uint32_t column) {
    const struct sc_type *type = relaxed(b->a, b->m->change->row.fields[column].type);
    sc_sql *cases = SC_NEW_N(b->a, sc_sql, (size_t)b->m->s->n_clauses * 2);
    size_t n = 0;
    if (!type || !cases)
        return NULL;
    b->column = b->m->change->row.fields[column].name;
    for (uint32_t i = 0; i < b->m->s->n_clauses; i++) {
        if (b->m->s->clauses[i].match != b->match)
            continue;
        if (b->m->s->clauses[i].condition)
            cases[n++] = SC_SQL_CALL(b->a, "=", sc_sql_column(b->a, SC_MODIFY_CLAUSE), sc_sql_int(b->a, i));
        cases[n++] = value_of(b, i, column, type);
    }
    return n == 1 ? cases[0] : sc_sql_node(b->a, SC_A_CASE, SC_STR(""), cases, n);
}

static struct sc_error *add(struct builder *b, struct sc_sql_list *items, struct sc_str name, sc_sql value) {
    return b->error ? b->error : sc_sql_add(b->a, items, SC_SQL(b->a, ALIAS, name, value));
}

static struct sc_error *add_address(struct builder *b, struct sc_sql_list *items) {
    const struct sc_row_change *change = b->m->change;
    for (uint32_t i = 0; i < SC_ROW_ADDRESS_COLUMNS; i++) {
        const struct sc_attr *c = &change->scan->out[change->n_columns + i];
        SC_TRY(add(b, items, c->name,
                   b->match == SC_NOT_MATCHED ? sc_sql_null(b->a, c->type) : sc_sql_column(b->a, c->name)));
    }
    return NULL;
}

static struct sc_error *assign_columns(struct builder *b, const struct sc_type *written,
                                       const struct sc_logical **plan) {
    const struct sc_row_change *change = b->m->change;
    struct sc_sql_list items = {0};
    for (uint32_t i = 0; i < written->n_fields; i++)
        SC_TRY(add(b, &items, written->fields[i].name, by_clause(b, assigned_value, i)));
    for (uint32_t i = 0; change->needs_old_values && i < change->row.n_fields; i++) {
        const struct sc_type *type = relaxed(b->a, change->row.fields[i].type);
        SC_TRY(add(b, &items, old_name(b->a, i), type ? convert(b, old_value(b, i), absent, type) : NULL));
    }
    SC_TRY(add_address(b, &items));
    SC_TRY(sc_sql_add(b->a, &items, sc_sql_column(b->a, SC_MODIFY_CLAUSE)));
    SC_TRY(sc_select_for_storing(b->m->x, items, plan));
    return sc_select_lengths(b->m->x, written, plan);
}

/* The last column, the clause's index, becomes the action. */
static struct sc_error *generate_columns(struct builder *b, const struct sc_type *written,
                                         const struct sc_logical **plan) {
    const struct sc_row_rule *rules = b->m->change->rules;
    struct sc_sql_list items = {0};
    for (uint32_t i = 0; i + 1 < (*plan)->n_out; i++) {
        const struct sc_str name = (*plan)->out[i].name;
        const bool is_generated =
            i < written->n_fields && (rules[i].generation || (rules[i].identity && b->match == SC_NOT_MATCHED));
        SC_TRY(add(b, &items, name, is_generated ? by_clause(b, generated_value, i) : sc_sql_column(b->a, name)));
    }
    SC_TRY(add(b, &items, SC_ROW_ACTION,
               SC_SQL_CALL(b->a, "coalesce", by_clause(b, action_of, 0), sc_sql_int(b->a, SC_ROW_KEEP))));
    SC_TRY(sc_select(b->m->x, items, plan));
    return sc_select_lengths(b->m->x, written, plan);
}

struct sc_error *sc_modify_compute_rows(struct sc_modify *m, enum sc_ast_match match, const struct sc_logical **plan) {
    struct builder b = {m, m->a, match, sc_store_policy_is(m->x, "strict")};
    struct sc_type written = {SC_T_STRUCT};
    b.is_checked = m->operations->checks_casts && !sc_store_policy_is(m->x, "legacy");
    for (uint32_t i = 0; i < m->s->n_clauses; i++)
        if (!m->s->clauses[i].deletes)
            written = m->change->row;
    SC_TRY(assign_columns(&b, &written, plan));
    return generate_columns(&b, &written, plan);
}
