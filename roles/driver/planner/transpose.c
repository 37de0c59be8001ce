/* transpose(): its columns depend on the rows, so it runs when it is planned. */
#include "roles/driver/compiler/logical.h"
#include "step.h"

#define MAX_VALUES_KEY "spark.sql.transposeMaxValues"
#define MAX_VALUES_DEFAULT 500

static struct sc_error *index_of(struct sc_df_planner *p, const Connect__Transpose *m, const struct sc_plan_input *in,
                                 struct sc_plan_input *ret) {
    sc_tree_expr x = in->schema->n ? sc_tree_column(p, in, 0) : NULL;
    if (m->n_index_columns > 1 || !x)
        return SC_ERR(TRANSPOSE_INDEX, {"reason", "Index column must be a single column"});
    if (m->n_index_columns)
        SC_TRY(sc_plan_expr(p, m->index_columns[0], &x));
    if (x->kind != SC_A_COLUMN)
        return SC_ERR(TRANSPOSE_INDEX, {"reason", "Index column must be an atomic attribute"});
    SC_TRY(sc_plan_analyze(p, sc_tree_project(p, in->rel, &x, 1), ret));
    const struct sc_type *type = ret->schema->fields[0].type;
    if (type->n_fields || type->id == SC_T_STRUCT)
        return SC_ERR(TRANSPOSE_INDEX, {"reason", SC_F("Index column must be of atomic type, but found: %s",
                                                       sc_type_name(&p->scratch, type))});
    return NULL;
}

static struct sc_error *check_common_type(struct sc_df_planner *p, const struct sc_type *x, const struct sc_type *y) {
    bool alike = x->id == y->id || x->id == SC_T_VOID || y->id == SC_T_VOID ||
                 (!sc_type_is_string(x) && !sc_type_is_string(y) && (sc_can_store(x, y) || sc_can_store(y, x)));
    if (alike)
        return NULL;
    return SC_ERR(TRANSPOSE_TYPES, {"dt1", SC_F("\"%s\"", sc_type_sql(&p->scratch, x))},
                  {"dt2", SC_F("\"%s\"", sc_type_sql(&p->scratch, y))});
}

/* Rows of (index as a string, array of the other columns), in the order of the index. *names gets those columns. */
static struct sc_error *collect(struct sc_df_planner *p, const struct sc_plan_input *in,
                                const struct sc_plan_input *index, struct sc_tree_list *columns,
                                struct sc_plan_rows *ret) {
    const char *said = sc_conf_get(sc_session_conf(p->session), MAX_VALUES_KEY);
    long most = said ? SC_MIN(SC_MAX(strtol(said, NULL, 10), 0), INT32_MAX - 1) : MAX_VALUES_DEFAULT;
    const struct sc_type *first = NULL;
    for (uint32_t i = 0; i < in->schema->n; i++) {
        if (in->df->plan->out[i].id == index->df->plan->out[0].id)
            continue;
        first = first ? first : in->schema->fields[i].type;
        SC_TRY(check_common_type(p, first, in->schema->fields[i].type));
        sc_tree_add(p, columns, sc_tree_column(p, in, i));
    }
    const struct sc_ast_sort order = {.expr = index->df->tree->select->items[0]};
    const struct sc_ast_rel *r =
        sc_tree_sort(p, sc_tree_filter(p, in->rel, SC_CALL(p, "isnotnull", order.expr)), &order, 1);
    r = sc_tree_project(p, sc_tree_limit(p, r, (int32_t)most + 1),
                        SC_TREE_ARGS(sc_tree_cast(p, order.expr, sc_type_of(SC_T_STRING)),
                                     sc_tree_call(p, "array", columns->v, columns->n)));
    SC_TRY(sc_plan_collect(p, r, ret));
    if (ret->n > (uint64_t)most)
        return SC_ERR(TRANSPOSE_ROWS, {"maxValues", SC_F("%ld", most)}, {"config", MAX_VALUES_KEY});
    return NULL;
}

struct sc_error *sc_plan_transpose(struct sc_df_planner *p, const Connect__Transpose *m,
                                   const struct sc_ast_rel **ret) {
    struct sc_plan_input in;
    struct sc_plan_input index;
    struct sc_plan_rows from;
    struct sc_tree_list columns = {0};
    SC_TRY(sc_plan_input(p, m->input, &in));
    SC_TRY(index_of(p, m, &in, &index));
    SC_TRY(collect(p, &in, &index, &columns, &from));
    uint32_t width = (uint32_t)from.n + 1;
    struct sc_plan_rows to = {.schema = {width, SC_TREE_NEW(p, struct sc_field, width)},
                              .n = columns.n,
                              .v = SC_TREE_NEW(p, const struct sc_value *, columns.n)};
    struct sc_value *cells = SC_TREE_NEW(p, struct sc_value, columns.n * width);
    SC_TRY(sc_tree_error(p));
    to.schema.fields[0] = (struct sc_field){SC_STR("key"), sc_type_of(SC_T_STRING), false};
    const struct sc_type *type = columns.n ? from.schema.fields[1].type->fields[0].type : sc_type_of(SC_T_STRING);
    for (uint32_t c = 1; c < width; c++)
        to.schema.fields[c] = (struct sc_field){from.v[c - 1][0].s, type, true};
    for (size_t r = 0; r < columns.n; r++) {
        struct sc_value *row = &cells[r * width];
        row[0].s = columns.v[r]->name.parts[0];
        for (uint32_t c = 1; c < width; c++)
            row[c] = from.v[c - 1][1].items[r];
        to.v[r] = row;
    }
    *ret = sc_tree_rows(p, &to);
    return NULL;
}
