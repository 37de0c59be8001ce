#include "modify.h"

#include "base/names/name.h"
#include "roles/driver/session/analyze.h"

#define QUALIFIERS_MAX 3u /* catalog, schema and table */
#define TEXT(text) SC_F(SC_STR_FMT, SC_STR_ARG(text))

struct assignment {
    struct sc_ast_name column;    /* without qualifiers */
    struct sc_modify_value value; /* .expr NULL: DEFAULT */
};

struct assignments { /* as SC_VEC */
    struct assignment *v;
    size_t n, cap;
};

uint32_t sc_modify_find_field(const struct sc_type *type, struct sc_str name) {
    return sc_names_find(SC_NAMES(type->fields, type->n_fields, name), name);
}

static bool is_column(const struct sc_modify *m, struct sc_str name) {
    return sc_modify_find_field(&m->change->row, name) < m->change->row.n_fields;
}

/* ---- names ---- */

static bool is_same_name(struct sc_ast_name x, struct sc_ast_name y) {
    bool is_same = x.n == y.n;
    for (uint32_t i = 0; is_same && i < x.n; i++)
        is_same = sc_str_eq(x.parts[i], y.parts[i]);
    return is_same;
}

/* Does it name the target? The assigned column may be new, so the analyzer is asked about the table's first one. */
static struct sc_error *is_qualifier(struct sc_modify *m, struct sc_ast_name prefix, bool *ret) {
    struct sc_str parts[QUALIFIERS_MAX + 1];
    const struct sc_expr *column;
    for (size_t i = 0; i < m->prefixes.n; i++)
        if (is_same_name(m->prefixes.v[i].name, prefix)) {
            *ret = m->prefixes.v[i].is_qualifier;
            return NULL;
        }
    memcpy(parts, prefix.parts, prefix.n * sizeof *parts);
    parts[prefix.n] = m->target->out->name;
    struct sc_error *e = sc_modify_resolve_column(m, (struct sc_ast_name){prefix.n + 1, .parts = parts}, &column);
    if (e && e->cls == SC_E_OUT_OF_MEMORY)
        return e;
    *ret = !e && column->kind == SC_X_COLUMN;
    sc_error_free(e);
    return sc_vec_push(m->a, &m->prefixes, ((struct sc_modify_prefix){prefix, *ret})) ? NULL : sc_error_no_memory();
}

static struct sc_error *strip_qualifiers(struct sc_modify *m, struct sc_ast_name *name) {
    for (uint32_t n = 1; n < name->n && n <= QUALIFIERS_MAX; n++) {
        bool is_found = false;
        if (!is_column(m, name->parts[0]) || is_column(m, name->parts[n]))
            SC_TRY(is_qualifier(m, (struct sc_ast_name){n, .parts = name->parts}, &is_found));
        /* In db.db.column, the first part alone names the table too. */
        if (is_found && (is_column(m, name->parts[n]) || !sc_name_lower_eq(name->parts[n], name->parts[n - 1]))) {
            name->parts += n;
            name->n -= n;
            break;
        }
    }
    return NULL;
}

static struct sc_error *list_explicit(struct sc_modify *m, uint32_t clause, const struct sc_expr *const *values,
                                      struct assignments *to) {
    const struct sc_ast_clause *c = &m->s->clauses[clause];
    const struct sc_type *row = &m->change->row;
    for (uint32_t i = 0; i < c->n_assignments; i++) {
        struct assignment one = {c->assignments[i].column,
                                 {sc_modify_is_default(m, c->assignments[i].value) ? NULL : values[i], clause}};
        if (!one.column.n && c->n_assignments != row->n_fields)
            return SC_ERR(MERGE_INSERT_ARITY, {"expectedCount", SC_F("%u", row->n_fields)},
                          {"actualCount", SC_F("%u", c->n_assignments)});
        if (!one.column.n)
            one.column = (struct sc_ast_name){1, .parts = &row->fields[i].name};
        SC_TRY(strip_qualifiers(m, &one.column));
        SC_TRY_ALLOC(sc_vec_push(m->a, to, one));
    }
    return NULL;
}

static struct sc_error *list_star(const struct sc_modify *m, uint32_t clause, struct assignments *to) {
    const struct sc_modify_branch *b = &m->branches[m->s->clauses[clause].match];
    for (uint32_t i = b->first_source_column; i < b->plan->n_out; i++) {
        const struct assignment one = {{1, .parts = &b->plan->out[i].name}, {b->plan->exprs.exprs[i], clause}};
        if (m->change->evolves_schema || is_column(m, *one.column.parts))
            SC_TRY_ALLOC(sc_vec_push(m->a, to, one));
    }
    return NULL;
}

/* ---- schema evolution ---- */

/* The fields of a struct that the names reach with their part `depth`, and below. */
static struct sc_error *keep_assigned(struct sc_arena *a, struct assignments all, uint32_t depth,
                                      const struct sc_type **type) {
    const struct sc_type *from = *type;
    struct sc_type *to = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, from->n_fields);
    if (!to || !fields)
        return sc_error_no_memory();
    *to = (struct sc_type){SC_T_STRUCT, .fields = fields};
    for (uint32_t i = 0; from->id == SC_T_STRUCT && i < from->n_fields; i++) {
        struct sc_field field = from->fields[i];
        struct assignments inside = {0};
        bool is_whole = false;
        for (size_t k = 0; k < all.n && !is_whole; k++)
            if (sc_names_match(SC_NAMES(from->fields, from->n_fields, name), i, all.v[k].column.parts[depth]) &&
                !(is_whole = all.v[k].column.n == depth + 1))
                SC_TRY_ALLOC(sc_vec_push(a, &inside, all.v[k]));
        if (!is_whole)
            SC_TRY(keep_assigned(a, inside, depth + 1, &field.type));
        if (is_whole || field.type->n_fields)
            fields[to->n_fields++] = field;
    }
    *type = to;
    return NULL;
}

/* As in Delta, a new column has the type of the source's column of that name, whatever it is assigned. */
static struct sc_error *evolve(const struct sc_modify *m, struct assignments all) {
    const struct sc_modify_branch *b = &m->branches[m->branches[SC_MATCHED].plan ? SC_MATCHED : SC_NOT_MATCHED];
    if (!b->plan)
        return NULL;
    struct sc_field *fields = SC_NEW_N(m->a, struct sc_field, b->plan->n_out);
    struct sc_type source = {SC_T_STRUCT, .fields = fields};
    const struct sc_type *assigned = &source;
    SC_TRY_ALLOC(fields);
    for (uint32_t i = b->first_source_column; i < b->plan->n_out; i++)
        fields[source.n_fields++] =
            (struct sc_field){b->plan->out[i].name, b->plan->out[i].type, true, sc_run_comment(b->plan, i)};
    SC_TRY(keep_assigned(m->a, all, 0, &assigned));
    return m->operations->evolve(m->change, assigned);
}

/* ---- slots ---- */

static struct sc_error *not_found(struct sc_modify *m, struct sc_ast_name name) {
    const struct sc_expr *column;
    SC_TRY(sc_modify_resolve_column(m, name, &column));
    return SC_ERR(COLUMN_NOT_FOUND_BARE, {"objectName", TEXT(name.parts[0])}); /* a hidden column, or a variable */
}

static struct sc_error *assign(struct sc_modify *m, const struct assignment *one) {
    const struct sc_ast_clause *c = &m->s->clauses[one->value.clause];
    const struct sc_str *parts = one->column.parts;
    const struct sc_type *type = &m->change->row;
    struct sc_modify_branch *b = &m->branches[c->match];
    struct sc_modify_slot *slot = &m->rows[one->value.clause];
    for (uint32_t depth = 0; depth < one->column.n && !slot->is_assigned; depth++) {
        if (depth && c->match == SC_NOT_MATCHED)
            return SC_MODIFY_ERR(m, NESTED_INSERT, {"name", TEXT(parts[0])});
        if (depth && type->n_fields && (type->id != SC_T_STRUCT || type->udt.n))
            return SC_MODIFY_ERR(m, NOT_STRUCT, {"name", TEXT(parts[depth - 1])});
        const uint32_t i = sc_modify_find_field(type, parts[depth]);
        if (i == type->n_fields)
            return not_found(m, one->column);
        if (!slot->fields)
            SC_TRY_ALLOC(slot->fields = SC_NEW_N(m->a, struct sc_modify_slot, type->n_fields));
        slot = &slot->fields[i];
        type = type->fields[i].type;
    }
    if (slot->is_assigned && c->is_star)
        return SC_ERR(AMBIGUOUS_REFERENCE, {"name", TEXT(parts[0])},
                      {"referenceNames", "several columns of the source"});
    if (slot->is_assigned && c->match == SC_NOT_MATCHED)
        return SC_MODIFY_ERR(m, INSERT_TWICE, {"name", TEXT(parts[0])});
    if (slot->is_assigned || slot->fields)
        return SC_MODIFY_ERR(m, CONFLICT, {"name", TEXT(parts[0])});
    slot->is_assigned = true;
    if (!one->value.expr)
        return NULL;
    slot->type = one->value.expr->type;
    SC_TRY_ALLOC(slot->value = sc_sql_column(
                     m->a, sc_str_c(sc_arena_printf(m->a, SC_MODIFY_VALUE_FORMAT, (uint32_t)b->values.n))));
    return sc_vec_push(m->a, &b->values, one->value) ? NULL : sc_error_no_memory();
}

static struct sc_error *check_row(const struct sc_modify *m, const struct sc_ast_clause *c,
                                  const struct sc_modify_slot *slots) {
    for (uint32_t i = 0; i < m->change->row.n_fields; i++) {
        const struct sc_row_rule *rule = &m->change->rules[i];
        const struct sc_str name = m->change->row.fields[i].name;
        if (rule->identity && slots[i].is_assigned && c->match != SC_NOT_MATCHED)
            return SC_MODIFY_ERR(m, IDENTITY, {"name", TEXT(name)});
        if (rule->identity && slots[i].value && !rule->allows_explicit_identity)
            return SC_ERR(DELTA_IDENTITY_GIVEN, {"path", m->name}, {"name", TEXT(name)});
        if (c->is_star && !slots[i].is_assigned && !m->change->evolves_schema && !rule->identity && !rule->generation)
            return SC_MODIFY_ERR(m, UNRESOLVED, {"name", TEXT(name)},
                                 {"clause", c->match == SC_NOT_MATCHED ? "INSERT" : "UPDATE"});
    }
    return NULL;
}

struct sc_error *sc_modify_assign(struct sc_modify *m) {
    uint32_t n_listed[SC_MATCH_KINDS] = {0};
    struct assignments all = {0};
    for (uint32_t i = 0; i < m->s->n_clauses; i++) {
        const struct sc_ast_clause *c = &m->s->clauses[i];
        SC_TRY(c->is_star
                   ? list_star(m, i, &all)
                   : list_explicit(m, i, m->branches[c->match].plan->exprs.exprs + 1 + n_listed[c->match], &all));
        n_listed[c->match] += c->n_assignments;
    }
    if (m->change->evolves_schema)
        SC_TRY(evolve(m, all));
    SC_TRY_ALLOC(m->rows = SC_NEW_N(m->a, struct sc_modify_slot, m->s->n_clauses));
    for (uint32_t i = 0; i < m->s->n_clauses; i++)
        SC_TRY_ALLOC(m->rows[i].fields = SC_NEW_N(m->a, struct sc_modify_slot, m->change->row.n_fields));
    for (size_t i = 0; i < all.n; i++)
        SC_TRY(sc_error_at(assign(m, &all.v[i]), all.v[i].column.at));
    for (uint32_t i = 0; i < m->s->n_clauses; i++)
        SC_TRY(check_row(m, &m->s->clauses[i], m->rows[i].fields));
    return NULL;
}
