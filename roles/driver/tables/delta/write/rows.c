#include "definition.h"
#include "roles/common/conf/spark3.h"
#include "roles/driver/tables/snapshot/widening.h"
#include "rows.h"

/* ---- nested values ---- */

/* Would a cast, which takes fields by position, put the source's in wrong places? */
static bool needs_arranging(const struct sc_delta_column *c) {
    const struct sc_delta_column *from = c->source;
    if (!c->children.n || !from->children.n || from->type->id != c->type->id)
        return false;
    for (size_t i = 0; i < c->children.n; i++) {
        const struct sc_delta_column *child = c->children.v[i];
        if (i == from->children.n || child->source != from->children.v[i] || child->type->id == SC_T_VOID ||
            needs_arranging(child))
            return true;
    }
    return false;
}

static sc_sql cast_to(struct sc_arena *a, sc_sql value, const struct sc_delta_column *c) {
    return sc_sql_cast(a, value, sc_delta_column_field(a, c, SC_DELTA_AS_ROWS).type);
}

static sc_sql null_of(struct sc_arena *a, const struct sc_delta_column *c) {
    return sc_sql_null(a, sc_delta_column_field(a, c, SC_DELTA_AS_ROWS).type);
}

static sc_sql arrange(struct sc_arena *a, const struct sc_delta_column *c, sc_sql value);

static sc_sql arrange_fields(struct sc_arena *a, const struct sc_delta_column *c, sc_sql value) {
    sc_sql *args = SC_NEW_N(a, sc_sql, c->children.n * 2);
    size_t n = 0;
    if (!args)
        return NULL;
    SC_DELTA_EACH(field, c->children) {
        if (field->type->id == SC_T_VOID)
            continue;
        args[n++] = sc_sql_string(a, field->name);
        args[n++] = field->source ? arrange(a, field, SC_SQL(a, FIELD, field->source->name, value)) : null_of(a, field);
    }
    if (!n) /* sc_delta_write_files refuses it */
        return null_of(a, c);
    const sc_sql exists = SC_SQL_CALL(a, "isnotnull", value);
    return SC_SQL(a, CASE, SC_STR(""), exists, sc_sql_node(a, SC_A_CALL, SC_STR("named_struct"), args, n));
}

static sc_sql arrange_items(struct sc_arena *a, const struct sc_delta_column *item, sc_sql list) {
    if (!needs_arranging(item))
        return list;
    const sc_sql each = SC_SQL(a, LAMBDA, item->name, arrange(a, item, sc_sql_column(a, item->name)));
    return SC_SQL_CALL(a, "transform", list, each);
}

static sc_sql arrange(struct sc_arena *a, const struct sc_delta_column *c, sc_sql value) {
    if (!needs_arranging(c))
        return value;
    if (sc_delta_is_struct(c))
        return arrange_fields(a, c, value);
    if (c->type->id == SC_T_ARRAY)
        return arrange_items(a, c->children.v[0], value);
    const sc_sql keys = arrange_items(a, c->children.v[0], SC_SQL_CALL(a, "map_keys", value));
    const sc_sql values = arrange_items(a, c->children.v[1], SC_SQL_CALL(a, "map_values", value));
    return SC_SQL_CALL(a, "map_from_arrays", keys, values);
}

/* ---- identity columns ---- */

static int64_t step_of(const struct sc_delta_column *c) {
    return sc_json_get_integer(&c->metadata, SC_DELTA_IDENTITY("step"), 0);
}

/* The value of the row with this index. */
static struct sc_error *identity_at(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                    int64_t index, int64_t *ret) {
    const bool is_used = sc_json_get(&c->metadata, SC_DELTA_IDENTITY("highWaterMark"));
    const int64_t base =
        sc_json_get_integer(&c->metadata, is_used ? SC_DELTA_IDENTITY("highWaterMark") : SC_DELTA_IDENTITY("start"), 1);
    return __builtin_add_overflow(base, (sc_i128)step_of(c) * (index + is_used), ret)
               ? SC_DELTA_COLUMN_ERR(t, IDENTITY_OVERFLOW, c)
               : NULL;
}

static struct sc_error *number_rows(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                    sc_sql *ret) {
    int64_t first;
    SC_TRY(identity_at(t, c, 0, &first));
    return sc_delta_parse(t,
                          sc_str_c(SC_F("%" PRId64 "L + (count(1) OVER (ROWS UNBOUNDED PRECEDING) - 1) * %" PRId64 "L",
                                        first, step_of(c))),
                          ret);
}

struct sc_error *sc_delta_advance_identities(struct sc_delta_transaction *t, int64_t rows) {
    bool has_advanced = false;
    SC_DELTA_EACH(c, t->row->children) {
        int64_t last;
        if (!rows || c->source || !step_of(c))
            continue;
        SC_TRY(identity_at(t, c, rows - 1, &last));
        SC_TRY(sc_delta_set_number(t->a, &c->metadata, SC_DELTA_IDENTITY("highWaterMark"), last));
        t->is_redefined = has_advanced = true;
    }
    return has_advanced ? sc_delta_finish_definition(t) : NULL;
}

/* ---- columns ---- */

static bool allows_explicit_identity(const struct sc_delta_column *c) {
    return sc_str_eqc(sc_json_get_text(&c->metadata, SC_DELTA_IDENTITY("allowExplicitInsert")), "true");
}

struct sc_error *sc_delta_rule_of(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                  struct sc_row_rule *ret) {
    const struct sc_str usual = sc_json_get_text(&c->metadata, SC_DELTA_DEFAULT),
                        generation = sc_json_get_text(&c->metadata, SC_DELTA_GENERATION);
    *ret = (struct sc_row_rule){.allows_explicit_identity = allows_explicit_identity(c)};
    if (step_of(c))
        return number_rows(t, c, &ret->identity);
    if (usual.n && t->features & SC_DELTA_BIT(COLUMN_DEFAULTS))
        return sc_delta_parse(t, usual, &ret->default_value);
    return generation.p ? sc_delta_parse(t, generation, &ret->generation) : NULL;
}

static struct sc_error *fill_in(const struct sc_delta_transaction *t, const struct sc_delta_column *c, sc_sql *ret) {
    struct sc_row_rule rule;
    SC_TRY(sc_delta_rule_of(t, c, &rule));
    *ret = rule.identity ? rule.identity : rule.default_value ? rule.default_value : null_of(t->a, c);
    if (rule.identity || rule.default_value || rule.generation)
        return NULL;
    if (t->change->kind == SC_CHANGE_SAVE && sc_delta_is_among(t->partition, c))
        return SC_DELTA_COLUMN_ERR(t, NO_PARTITION_COLUMN, c);
    return c->nullable                  ? NULL
           : t->change->is_of_dataframe ? SC_DELTA_COLUMN_ERR(t, MISSING_NOT_NULL, c)
                                        : SC_DELTA_COLUMN_ERR(t, INSERT_MISSING, c);
}

/* An empty partition value is stored as null, and constraints must see it so. */
static struct sc_error *add_item(const struct sc_delta_transaction *t, const struct sc_delta_column *c, sc_sql value,
                                 struct sc_sql_list *items) {
    value = cast_to(t->a, value, c);
    if (sc_phys_of(c->type) == SC_P_STR && c->type->id != SC_T_CHAR && sc_delta_is_among(t->partition, c))
        value = SC_SQL_CALL(t->a, "nullif", value, cast_to(t->a, sc_sql_string(t->a, SC_STR("")), c));
    return c->type->id == SC_T_VOID ? NULL : sc_sql_add(t->a, items, SC_SQL(t->a, ALIAS, c->name, value));
}

static struct sc_error *list_items(const struct sc_delta_transaction *t, struct sc_sql_list *ret) {
    *ret = (struct sc_sql_list){0};
    SC_DELTA_EACH(c, t->row->children) {
        sc_sql value = c->source ? arrange(t->a, c, c->source->value) : NULL;
        if (!c->source)
            SC_TRY(fill_in(t, c, &value));
        SC_TRY(add_item(t, c, value, ret));
    }
    return ret->n ? NULL : SC_DELTA_ERR(t, EMPTY_SCHEMA, NULL);
}

/* Delta 3 adds no casts to a DataFrame whose columns go by name, unless it is a stream's. */
static bool only_widens(const struct sc_delta_transaction *t) {
    const struct sc_table_change *c = t->change;
    return c->kind == SC_CHANGE_INSERT && c->is_of_dataframe && c->insert->by_name &&
           c->insert->query->body->kind != SC_R_PLAN && sc_conf_is_spark3(&t->x->s->conf);
}

static struct sc_error *check_assignment(const struct sc_delta_transaction *t, const struct sc_delta_column *c,
                                         bool is_strict) {
    if (!c->source)
        return NULL;
    if (step_of(c) && !allows_explicit_identity(c))
        return SC_DELTA_COLUMN_ERR(t, IDENTITY_GIVEN, c);
    if (is_strict && !c->children.n && !sc_type_is_string(c->type) && !sc_up_casts(c->source->type, c->type))
        return SC_ERR(INSERT_CANNOT_CAST, {"tableName", t->table.path.p}, {"colName", sc_delta_column_path(t->a, c)},
                      {"srcType", sc_type_sql(t->a, c->source->type)}, {"targetType", sc_type_sql(t->a, c->type)});
    if ((!c->children.n || c->source->type->id != c->type->id) && only_widens(t) &&
        !sc_type_widens(c->source->type, c->type)) {
        const char *own = sc_type_sql(t->a, c->type), *given = sc_type_sql(t->a, c->source->type);
        return own && given ? SC_DELTA_ERR(t, MERGE_FIELDS, sc_delta_column_path(t->a, c),
                                           SC_F("%s, but the rows have %s", own, given))
                            : sc_error_no_memory();
    }
    SC_DELTA_EACH(child, c->children)
        SC_TRY(check_assignment(t, child, is_strict));
    return NULL;
}

static struct sc_error *convert(const struct sc_delta_transaction *t, const struct sc_logical **plan) {
    struct sc_sql_list items;
    SC_DELTA_EACH(c, t->row->children)
        SC_TRY(check_assignment(t, c, sc_store_policy_is(t->x, "strict")));
    SC_TRY(list_items(t, &items));
    return sc_select_for_storing(t->x, items, plan);
}

struct sc_error *sc_delta_apply_lengths(const struct sc_delta_transaction *t, const struct sc_logical **plan) {
    const struct sc_type *row = sc_delta_column_field(t->a, t->row, SC_DELTA_AS_SIZED).type;
    SC_TRY_ALLOC(row);
    return sc_select_lengths(t->x, row, plan);
}

static struct sc_error *generate(const struct sc_delta_transaction *t, const struct sc_logical **plan) {
    struct sc_sql_list items = {0};
    bool is_needed = false;
    SC_DELTA_EACH(c, t->row->children) {
        const struct sc_str text = sc_json_get_text(&c->metadata, SC_DELTA_GENERATION);
        sc_sql value = sc_sql_column(t->a, c->name);
        if (text.p && !c->source) {
            SC_TRY(sc_delta_parse(t, text, &value));
            is_needed = true;
        }
        SC_TRY(add_item(t, c, value, &items));
    }
    if (!is_needed)
        return NULL;
    SC_TRY(sc_select(t->x, items, plan));
    return sc_delta_apply_lengths(t, plan);
}

struct sc_error *sc_delta_write_rows(struct sc_delta_transaction *t, const struct sc_logical *plan,
                                     const struct sc_delta_expression *predicate, struct sc_delta_output to) {
    const size_t first = t->added.n;
    struct sc_delta_checks checks;
    int64_t rows = 0;
    SC_TRY(convert(t, &plan));
    SC_TRY(sc_delta_apply_lengths(t, &plan));
    SC_TRY(generate(t, &plan));
    SC_TRY(sc_delta_check_rows(t, predicate, &plan, &checks));
    SC_TRY(sc_delta_explain_violation(&checks, sc_delta_write_files(t, plan, to)));
    for (size_t i = first; i < t->added.n; i++)
        rows += t->added.v[i]->rows;
    return sc_delta_advance_identities(t, rows);
}

struct sc_error *sc_delta_select_stored(struct sc_delta_transaction *t, struct sc_ast_rel from, sc_sql condition,
                                        struct sc_sql_list hidden, const struct sc_logical **ret) {
    struct sc_delta_column *rows;
    struct sc_sql_list items;
    SC_TRY_ALLOC(condition);
    SC_TRY(sc_delta_columns_load(t->a, &t->metadata, &rows));
    SC_DELTA_EACH(c, rows->children)
        c->value = sc_sql_column(t->a, c->name);
    SC_TRY(sc_delta_match(t, rows, (struct sc_delta_matching){0}));
    SC_TRY(list_items(t, &items));
    for (size_t i = 0; i < hidden.n; i++)
        SC_TRY(sc_sql_add(t->a, &items, hidden.v[i]));
    return sc_select_from(
        t->x, from, (struct sc_ast_select){.n_items = (uint32_t)items.n, .items = items.v, .where = condition}, ret);
}

struct sc_error *sc_delta_copy_rows(struct sc_delta_transaction *t, struct sc_data_files files, sc_sql condition,
                                    struct sc_sql_list hidden, struct sc_delta_output to) {
    const struct sc_logical *plan;
    struct sc_ast_rel from;
    SC_TRY(sc_delta_rows_of(t, files, &from));
    SC_TRY(sc_delta_select_stored(t, from, condition, hidden, &plan));
    return sc_delta_write_files(t, plan, to);
}
