/* ALSModel: the driver keeps the factors, and predictions are an expression that is bound to them. */

#include "als.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/ml/core/persist.h"

#define COLUMNS "id INT, features ARRAY<FLOAT>"
#define SIDE_VALUES_MAX ((size_t)120 << 20) /* IDs and floats, so that both sides fit into one plan */
#define TASKS_PER_CORE 2u

static const char *const id_params[] = {"userCol", "itemCol"};
static const char *const directories[] = {"userFactors", "itemFactors"};

struct sc_error *sc_als_id_column(struct sc_ml_call *c, const struct sc_plan_input *in, enum sc_als_role role,
                                  sc_tree_expr *ret) {
    struct sc_ml_column column;
    SC_TRY(sc_ml_param_column(c, in, id_params[role], SC_ML_NUMBER, &column));
    *ret = sc_job_scalar(c->p, &sc_als_id, NULL, sc_type_of(SC_T_INT), &column.x, 1);
    return NULL;
}

struct id_list {
    struct sc_ml_call *c;
    size_t rank;
    SC_VEC(int32_t) ids;
};

static struct sc_error *add_ids(void *arg, const struct sc_native_batch *rows) {
    struct id_list *list = arg;
    if (list->ids.n + rows->n > SIDE_VALUES_MAX / (list->rank + 1))
        return sc_ml_data_error(list->c, "rank %zu allows at most %zu users and as many items", list->rank,
                                SIDE_VALUES_MAX / (list->rank + 1));
    for (uint32_t row = 0; row < rows->n; row++) {
        const int32_t id = SC_COLUMN(rows, int32_t, 0)[row];
        if (list->ids.n && list->ids.v[list->ids.n - 1] >= id)
            return sc_ml_data_error(list->c, "the ID %" PRId32 " has more than one factor", id);
        SC_TRY_ALLOC(sc_vec_push(list->c->p->a, &list->ids, id));
    }
    return NULL;
}

struct sc_error *sc_als_read_ids(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_ast_rel *rows,
                                 int64_t rank, struct sc_als_side *ret) {
    struct id_list list = {c, (size_t)rank};
    if (rank < 1 || rank > SC_ALS_RANK_MAX)
        return sc_ml_input_error(c, "the rank is %" PRId64 ", but must be from 1 to %u", rank, SC_ALS_RANK_MAX);
    SC_TRY(sc_job_scan(c->p, rows, add_ids, &list));
    if (!list.ids.n)
        return sc_ml_data_error(c, "there are no users or no items");
    int32_t *ids = SC_NEW_N(&model->shared.mem, int32_t, list.ids.n);
    SC_TRY_ALLOC(ids);
    memcpy(ids, list.ids.v, list.ids.n * sizeof *ids);
    *ret = (struct sc_als_side){(uint32_t)list.ids.n, (uint32_t)rank, ids};
    SC_TRY_ALLOC(ret->factors = SC_NEW_N(&model->shared.mem, float, (list.ids.n * list.rank)));
    return NULL;
}

struct destination {
    struct sc_ml_call *c;
    const struct sc_als_side *side;
};

static struct sc_error *store_factors(void *arg, const struct sc_native_batch *rows) {
    const struct destination *to = arg;
    for (uint32_t row = 0; row < rows->n; row++) {
        const int32_t id = SC_COLUMN(rows, int32_t, 0)[row];
        const size_t position = sc_als_find(to->side, id);
        uint32_t rank;
        const float *factor = sc_native_array(rows, 1, row, &rank);
        if (position == to->side->n || rank != to->side->rank)
            return sc_ml_data_error(to->c, "the factor of ID %" PRId32 " does not fit the model", id);
        memcpy(to->side->factors + position * rank, factor, rank * sizeof *factor);
    }
    return NULL;
}

struct sc_error *sc_als_read_factors(struct sc_ml_call *c, struct sc_df_planner *p, const struct sc_ast_rel *rows,
                                     const struct sc_als_side *side) {
    return sc_job_scan(p, rows, store_factors, &(struct destination){c, side});
}

struct sc_error *sc_als_distribute(struct sc_df_planner *p, const struct sc_ast_rel *rows, uint64_t n_min,
                                   const struct sc_ast_rel **ret) {
    uint32_t n_cores;
    SC_TRY(sc_job_parallelism(p, &n_cores));
    struct sc_ast_repartition *how = SC_TREE_NEW(p, struct sc_ast_repartition, 1);
    struct sc_ast_sort *key = SC_TREE_NEW(p, struct sc_ast_sort, 1);
    sc_tree_expr *star = SC_TREE_NEW(p, sc_tree_expr, 1);
    SC_TRY(sc_tree_error(p));
    const uint64_t n = SC_MAX(n_min, (uint64_t)n_cores * TASKS_PER_CORE);
    key->expr = sc_tree_named(p, SC_STR("id"));
    *star = sc_tree_star(p);
    *how = (struct sc_ast_repartition){SC_PARTITIONING_HASH, (uint32_t)SC_MIN(n, SC_REPARTITION_MAX), 1, key};
    *ret = sc_tree_select(p, (struct sc_ast_select){.repartition = how, .n_items = 1, .items = star, .from = rows});
    return sc_tree_error(p);
}

struct sc_error *sc_als_publish(struct sc_ml_object *model) {
    const struct sc_als_side *sides = model->state;
    SC_TRY(sc_ml_set(model, "rank", sc_ml_int_value((int32_t)sides->rank)));
    return sc_ml_set_description(model, SC_F("rank=%" PRIu32, sides->rank));
}

/* As in Spark, the ID columns become INT. */
static const struct sc_ast_rel *with_int_ids(struct sc_ml_call *c, const struct sc_plan_input *in) {
    struct sc_df_planner *p = c->p;
    struct sc_tree_list items = {0};
    for (uint32_t i = 0; i < in->schema->n; i++) {
        const struct sc_field *field = &in->schema->fields[i];
        sc_tree_expr x = sc_tree_column(p, in, i);
        bool is_id = false;
        for (size_t role = 0; role < SC_COUNTOF(id_params); role++)
            is_id |= sc_tree_same_name(p, field->name, sc_str_c(sc_ml_string(c, id_params[role])));
        if (is_id && field->type->id != SC_T_INT)
            x = sc_tree_alias(p, sc_tree_cast(p, x, sc_type_of(SC_T_INT)), field->name);
        sc_tree_add(p, &items, x);
    }
    return sc_tree_project(p, in->rel, items.v, items.n);
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    const struct sc_als_side *sides = model->state;
    struct sc_df_planner *p = c->p;
    struct sc_plan_input out;
    struct sc_buf bytes = {0};
    sc_tree_expr ids[2];
    SC_TRY(sc_als_id_column(c, in, SC_ALS_USERS, &ids[SC_ALS_USERS]));
    SC_TRY(sc_als_id_column(c, in, SC_ALS_ITEMS, &ids[SC_ALS_ITEMS]));
    sc_als_side_put(&bytes, &sides[SC_ALS_USERS]);
    sc_als_side_put(&bytes, &sides[SC_ALS_ITEMS]);
    const struct sc_ml_output column = {sc_ml_string(c, "predictionCol"),
                                        sc_job_scalar(p, &sc_als_predict, &bytes, sc_type_of(SC_T_FLOAT), ids, 2)};
    SC_TRY(sc_ml_append(c, in, &column, 1, &out));
    SC_TRY(sc_plan_analyze(p, with_int_ids(c, &out), &out));
    *ret = out.rel;
    if (*column.name && strcmp(sc_ml_string(c, "coldStartStrategy"), "drop") == 0)
        *ret = sc_tree_filter(p, out.rel, SC_TEMPLATE(p, "NOT isnan(:a)", sc_tree_column(p, &out, in->schema->n)));
    return sc_tree_error(p);
}

static struct sc_error *fill_factors(void *arg, uint64_t from, uint32_t n, struct sc_build *columns) {
    const struct sc_als_side *side = arg;
    for (uint64_t i = from; i < from + n; i++) {
        SC_BUILD_PUT(&columns[0], int32_t, side->ids[i]);
        sc_build_array(&columns[1], side->factors + i * side->rank, side->rank);
    }
    return NULL;
}

static struct sc_error *factor_table(struct sc_ml_call *c, struct sc_ml_object *model, enum sc_als_role role,
                                     const struct sc_ast_rel **ret) {
    struct sc_als_side *side = (struct sc_als_side *)model->state + role;
    struct sc_plan_input table;
    SC_TRY(sc_job_table(c->p, COLUMNS, side->n, fill_factors, side, &table));
    *ret = table.rel;
    return NULL;
}

/* The factors of the IDs in a user's DataFrame. */
static struct sc_error *select_subset(struct sc_ml_call *c, const struct sc_ast_rel *subset, enum sc_als_role role,
                                      const struct sc_ast_rel **factors) {
    struct sc_plan_input in;
    struct sc_ml_column id;
    SC_TRY(sc_plan_analyze(c->p, subset, &in));
    SC_TRY(sc_ml_param_column(c, &in, id_params[role], SC_ML_ANY, &id));
    *factors = SC_QUERY(c->p, "SELECT * FROM t0 LEFT SEMI JOIN t1 AS t(wanted) ON id = wanted", *factors,
                        sc_tree_project(c->p, in.rel, &id.x, 1));
    return NULL;
}

/* Gives the IDs the names of their columns. */
static struct sc_error *name_matches(struct sc_ml_call *c, const struct sc_ast_rel *matches, enum sc_als_role role,
                                     const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    struct sc_type *types = SC_TREE_NEW(p, struct sc_type, 2);
    struct sc_field *fields = SC_TREE_NEW(p, struct sc_field, 3);
    const struct sc_str other = sc_tree_copy(p, sc_str_c(sc_ml_string(c, id_params[!role])));
    const struct sc_str name = SC_STR("recommendations");
    SC_TRY(sc_tree_error(p));
    fields[0] = (struct sc_field){other, sc_type_of(SC_T_INT), true};
    fields[1] = (struct sc_field){SC_STR("rating"), sc_type_of(SC_T_FLOAT), true};
    fields[2] = (struct sc_field){SC_STR("element"), &types[0], true};
    types[0] = (struct sc_type){SC_T_STRUCT, .n_fields = 2, .fields = fields};
    types[1] = (struct sc_type){SC_T_ARRAY, .n_fields = 1, .fields = fields + 2};
    const sc_tree_expr items[] = {
        sc_tree_alias(p, sc_tree_named(p, SC_STR("id")), sc_str_c(sc_ml_string(c, id_params[role]))),
        sc_tree_alias(p, sc_tree_cast(p, sc_tree_named(p, name), &types[1]), name)};
    *ret = sc_tree_project(p, matches, items, SC_COUNTOF(items));
    return sc_tree_error(p);
}

/* The arguments are an optional subset and the number of recommendations. */
static struct sc_error *recommend(struct sc_ml_call *c, struct sc_ml_object *model, enum sc_als_role role,
                                  const struct sc_ml_result *args, uint32_t n_args, const struct sc_ast_rel **ret) {
    const struct sc_als_side *other = (struct sc_als_side *)model->state + !role;
    const int64_t count = args[n_args - 1].value.v.i;
    const struct sc_ast_rel *rows = NULL;
    struct sc_buf bytes = {0};
    if (count < 1)
        return sc_ml_input_error(c, "the number of recommendations is %" PRId64 ", but must be positive", count);
    SC_TRY(factor_table(c, model, role, &rows));
    if (n_args > 1)
        SC_TRY(select_subset(c, args[0].frame, role, &rows));
    SC_TRY(sc_als_distribute(c->p, rows, 0, &rows));
    sc_als_side_put(&bytes, other);
    sc_put_u32(&bytes, SC_MIN((uint32_t)count, other->n));
    rows = sc_job_map(c->p, &sc_als_recommend, &bytes, rows,
                      "id INT, recommendations ARRAY<STRUCT<id: INT, rating: FLOAT>>");
    return name_matches(c, rows, role, ret);
}

static struct sc_error *for_users(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                  uint32_t n_args, struct sc_ml_result *ret) {
    return n_args ? recommend(c, self, SC_ALS_USERS, args, n_args, &ret->frame)
                  : factor_table(c, self, SC_ALS_USERS, &ret->frame);
}

static struct sc_error *for_items(struct sc_ml_call *c, struct sc_ml_object *self, const struct sc_ml_result *args,
                                  uint32_t n_args, struct sc_ml_result *ret) {
    return n_args ? recommend(c, self, SC_ALS_ITEMS, args, n_args, &ret->frame)
                  : factor_table(c, self, SC_ALS_ITEMS, &ret->frame);
}

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct sc_als_side *sides = model->state;
    if (json_object_set_new(c->metadata, "rank", json_integer(sides->rank)))
        return sc_error_no_memory();
    for (enum sc_als_role role = SC_ALS_USERS; role <= SC_ALS_ITEMS; role++) {
        const struct sc_ast_rel *rows = NULL;
        SC_TRY(factor_table(c, model, role, &rows));
        SC_TRY(sc_ml_write(c, directories[role], rows));
    }
    return NULL;
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    const int64_t rank = json_integer_value(json_object_get(c->metadata, "rank"));
    struct sc_als_side *sides = SC_NEW_N(&model->shared.mem, struct sc_als_side, 2);
    SC_TRY_ALLOC(model->state = sides);
    for (enum sc_als_role role = SC_ALS_USERS; role <= SC_ALS_ITEMS; role++) {
        struct sc_plan_input in;
        SC_TRY(sc_ml_read(c, directories[role], COLUMNS, &in));
        SC_TRY(sc_als_read_ids(c, model, SC_QUERY(c->p, "SELECT id FROM t0 ORDER BY id", in.rel), rank, &sides[role]));
        const char *sql = "SELECT id, array_compact(features) FROM t0"; /* a null makes its factor too short */
        SC_TRY(sc_als_read_factors(c, c->p, SC_QUERY(c->p, sql, in.rel), &sides[role]));
    }
    return sc_als_publish(model);
}

static const struct sc_ml_method methods[] = {{"userFactors", "", for_users},
                                              {"itemFactors", "", for_items},
                                              {"recommendForAllUsers", "i", for_users},
                                              {"recommendForAllItems", "i", for_items},
                                              {"recommendForUserSubset", "ti", for_users},
                                              {"recommendForItemSubset", "ti", for_items},
                                              {0}};

const struct sc_ml_class sc_ml_als_model = {"recommendation.ALSModel", .transform = transform, .save = save,
                                            .load = load, .methods = methods};
