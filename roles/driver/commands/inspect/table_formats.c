/* DESCRIBE and SHOW for tables whose logs have their definitions. */
#include "base/names/name.h"
#include "roles/driver/commands/shared.h"
#include "roles/driver/query/query.h"
#include "roles/driver/tables/provider.h"

struct sc_error *sc_run_find_described(struct sc_run *x, const struct sc_ast_name *name, const struct sc_table **ret) {
    SC_TRY(sc_run_find(x, name, ret));
    const struct sc_provider *format = sc_table_format_of(x->s, (*ret)->format);
    if (!format)
        return NULL;
    struct sc_table *described = SC_NEW(x->a, struct sc_table);
    SC_TRY_ALLOC(described);
    SC_TRY(format->describe(x, *ret, described));
    described->catalog = (*ret)->catalog;
    described->catalog_lacks = (*ret)->catalog_lacks;
    *ret = described;
    return NULL;
}

bool sc_is_partition_column(const struct sc_table *t, struct sc_str name) {
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (sc_str_eq(t->columns[i].name, name))
            return true;
    return false;
}

struct sc_error *sc_run_describe_transforms(struct sc_run *x, const struct sc_table *t) {
    SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR(""), SC_STR(""), SC_STR("")}));
    SC_TRY(sc_run_row(x, (struct sc_str[]){SC_STR("# Partitioning"), SC_STR(""), SC_STR("")}));
    for (uint32_t i = 0; i < t->partition_names.n; i++)
        SC_TRY(sc_run_row(x, (struct sc_str[]){sc_str_c(SC_F("Part %u", i)), t->partition_names.v[i], SC_STR("")}));
    return NULL;
}

struct sc_error *sc_run_describe_aspect(struct sc_run *x, const struct sc_ast_statement *s, bool *ret_done) {
    const bool is_history = s->describe.aspect == SC_DESCRIBE_HISTORY;
    const struct sc_table *t = NULL, *namesake = NULL;
    struct sc_metadata_rows rows;
    if (s->describe.column.n)
        SC_TRY(sc_catalog_find(x->s->env.catalog, &x->scope, &x->r->hold, s->describe.name.parts, 1, &namesake));
    struct sc_error *e = sc_run_find(x, &s->describe.subject, &t);
    const struct sc_provider *format = e ? NULL : sc_table_format_of(x->s, t->format);
    *ret_done = format || !namesake;
    if (!*ret_done) {
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    if (!format)
        return SC_ERR(TABLE_OPERATION, {"tableName", sc_table_name(x->a, t)},
                      {"operation", is_history ? "DESCRIBE HISTORY" : "DESCRIBE DETAIL"});
    SC_TRY(format->inspect(x, t, is_history ? SC_TABLE_HISTORY : SC_TABLE_DETAIL, s->describe.limit, &rows));
    const struct sc_ast_rel body = {.kind = SC_R_LOCAL, .depth = 1, .local = {rows.schema, rows.rows.n, rows.rows.v}};
    return sc_run_query(x, &(struct sc_ast_query){.depth = 2, .body = &body});
}

/* ---- SHOW PARTITIONS ---- */

/* NULL, also as an argument: out of memory. */
static const struct sc_ast_expr *binary(struct sc_arena *a, const struct sc_str *name, const struct sc_ast_expr *left,
                                        const struct sc_ast_expr *right) {
    struct sc_ast_expr *call = SC_NEW(a, struct sc_ast_expr);
    const struct sc_ast_expr **args = SC_NEW_N(a, const struct sc_ast_expr *, 2);
    if (!call || !args || !left || !right)
        return NULL;
    args[0] = left;
    args[1] = right;
    *call = (struct sc_ast_expr){.kind = SC_A_CALL,
                                 .form = SC_FORM_OPERATOR,
                                 .name = {.n = 1, .parts = name},
                                 .n_args = 2,
                                 .args = args,
                                 .depth = (uint16_t)(SC_MAX(left->depth, right->depth) + 1)};
    return call;
}

static struct sc_error *add_conditions(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t,
                                       struct sc_ast_select *select) {
    static const struct sc_str equals = {"<=>", 3}, both = {"and", 3};
    SC_TRY(sc_run_require_values(s->show.partition, s->show.n_partition));
    for (uint32_t i = 0; i < s->show.n_partition; i++) {
        uint32_t at = 0;
        while (at < t->partition_names.n && !sc_name_lower_eq(t->partition_names.v[at], s->show.partition[i].name))
            at++;
        if (at == t->partition_names.n || i == t->partition_names.n)
            return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "Invalid PARTITION clause"},
                                      {"reason", "it may name each partition column once, and no other column"}),
                               s->show.partition[i].at);
        const struct sc_ast_expr *test = binary(x->a, &equals, select->items[at], s->show.partition[i].value);
        SC_TRY_ALLOC(select->where = i ? binary(x->a, &both, select->where, test) : test);
    }
    return NULL;
}

/* As in Delta, it is SELECT DISTINCT of the partition columns, which opens no file whose rows the log has counted. */
struct sc_error *sc_run_show_logged_partitions(struct sc_run *x, const struct sc_ast_statement *s,
                                               const struct sc_table *t) {
    const uint32_t n = t->partition_names.n;
    struct sc_ast_expr *columns = SC_NEW_N(x->a, struct sc_ast_expr, n);
    const struct sc_ast_expr **items = SC_NEW_N(x->a, const struct sc_ast_expr *, n);
    struct sc_ast_sort *order = SC_NEW_N(x->a, struct sc_ast_sort, n);
    if (!columns || !items || !order)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        columns[i] =
            (struct sc_ast_expr){.kind = SC_A_COLUMN, .depth = 1, .name = {.n = 1, .parts = &t->partition_names.v[i]}};
        order[i].expr = items[i] = &columns[i];
    }
    const struct sc_ast_rel from = {.kind = SC_R_TABLE, .depth = 1, .table = {s->show.name}};
    struct sc_ast_select select = {.distinct = true, .n_items = n, .items = items, .from = &from};
    const struct sc_ast_rel body = {.kind = SC_R_SELECT, .depth = 2, .select = &select};
    SC_TRY(add_conditions(x, s, t, &select));
    return sc_run_query(x, &(struct sc_ast_query){.depth = 3, .body = &body, .n_order = n, .order = order});
}
