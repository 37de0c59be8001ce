/* One filter checks all required fields. It raises an error with the field's name, which the driver turns into Spark's.
 */
#include "private.h"

#define RAISED "A required field is null: "

/* Is `target`, which is f or lies below it, null somewhere in f's value? The fields of a null struct do not count. */
static sc_sql has_null(struct sc_arena *a, const struct sc_iceberg_field *f, sc_sql value,
                       const struct sc_iceberg_field *target) {
    if (f == target)
        return SC_SQL_CALL(a, "isnull", value);
    const struct sc_iceberg_field *child = target;
    while (child->parent != f)
        child = child->parent;
    if (!f->parent)
        return has_null(a, child, sc_sql_column(a, child->name), target);
    if (f->type->id == SC_T_STRUCT)
        return SC_SQL_CALL(a, "and", SC_SQL_CALL(a, "isnotnull", value),
                           has_null(a, child, SC_SQL(a, FIELD, child->name, value), target));
    if (f->type->id == SC_T_MAP)
        value = SC_SQL_CALL(a, child == f->children.v[0] ? "map_keys" : "map_values", value);
    return SC_SQL_CALL(a, "exists", value,
                       SC_SQL(a, LAMBDA, child->name, has_null(a, child, sc_sql_column(a, child->name), target)));
}

struct sc_error *sc_iceberg_check_required(struct sc_iceberg_transaction *t, const struct sc_logical **plan) {
    const struct sc_iceberg_schema *s = t->table.metadata.schema;
    struct sc_sql_list branches = {0};
    for (uint32_t i = 0; i < s->by_id.n; i++) {
        const struct sc_iceberg_field *f = s->by_id.entries[i].value;
        if (!f->is_required || (f->parent->type->id == SC_T_MAP && f == f->parent->children.v[0]))
            continue;
        const char *path = sc_iceberg_field_path(t->a, f);
        SC_TRY_ALLOC(path);
        SC_TRY(sc_sql_add(t->a, &branches, has_null(t->a, &s->root, NULL, f)));
        SC_TRY(sc_sql_add(
            t->a, &branches,
            SC_SQL_CALL(t->a, "raise_error", sc_sql_string(t->a, sc_str_c(sc_arena_printf(t->a, RAISED "%s", path))))));
    }
    if (!branches.n)
        return NULL;
    SC_TRY(sc_sql_add(t->a, &branches, sc_sql_true(t->a)));
    return sc_select_where(t->table.x, sc_sql_node(t->a, SC_A_CASE, SC_STR(""), branches.v, branches.n), plan);
}

struct sc_error *sc_iceberg_explain_null(const struct sc_iceberg_transaction *t, struct sc_error *e) {
    for (const struct sc_error *cause = e; cause; cause = cause->cause) {
        const char *message = sc_error_param(cause, SC_STR("errorMessage"));
        if (!message || !sc_str_starts(sc_str_c(message), SC_STR(RAISED)))
            continue;
        struct sc_error *better =
            SC_ERR(NOT_NULL_VIOLATED, {"name", message + strlen(RAISED)}, {"tableName", t->table.name});
        sc_error_free(e);
        return better;
    }
    return e;
}
