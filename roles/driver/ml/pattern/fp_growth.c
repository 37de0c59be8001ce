/* FPGrowth. The model is a cached DataFrame of frequent itemsets, from which SQL derives the association rules. */
#include <inttypes.h>

#include "mining.h"

#define RULE_RANKS_MAX ((size_t)1 << 27) /* items in all rules, which every task of a transform gets */

struct model {
    struct sc_dataframe *itemsets;
    int64_t n_rows;
    /* The model of sc_ml_apply_rules, kept because every request about a transformed DataFrame plans it again. */
    struct sc_arena *rules_arena;
    struct sc_str rules; /* .p NULL: none yet */
    double rules_confidence;
};

static struct sc_error *set_itemsets(struct sc_ml_object *model, const struct sc_plan_input *itemsets, int64_t n_rows) {
    struct model *m = model->state = SC_NEW(&model->shared.mem, struct model);
    SC_TRY_ALLOC(m);
    *m = (struct model){itemsets->df, n_rows, sc_arena_child(&model->shared.mem)};
    SC_TRY_ALLOC(m->rules_arena);
    SC_TRY(sc_ml_keep(model, itemsets->df));
    return sc_ml_set_description(model, SC_F("numTrainingRecords=%" PRId64, n_rows));
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    const struct sc_ml_mining_request request = {
        .column = sc_ml_string(c, "itemsCol"),
        .support_min = sc_ml_double(c, "minSupport"),
        .n_partitions = sc_ml_is_defined(c, "numPartitions") ? (uint32_t)sc_ml_int(c, "numPartitions") : 0,
    };
    struct sc_ml_patterns patterns;
    struct sc_plan_input itemsets;
    SC_TRY(sc_ml_mine(c, data, request, &patterns));
    SC_TRY(sc_plan_analyze(c->p, patterns.rel, &itemsets));
    return set_itemsets(model, &itemsets, patterns.n_rows);
}

static SC_ML_CALLBACK(frequent_itemsets) {
    struct sc_plan_input itemsets;
    SC_TRY(sc_plan_use(c->p, ((const struct model *)self->state)->itemsets, &itemsets));
    ret->frame = itemsets.rel;
    return NULL;
}

/* A subset of an itemset has its items in the same order, so arrays can be compared. */
static SC_ML_CALLBACK(association_rules) {
    static const char sql[] =
        "SELECT nvl(antecedent, array()) AS antecedent, nvl(consequent, array()) AS consequent, "
        "nvl(r.freq / a.freq, 0D) AS confidence, r.freq / a.freq / try_divide(c.freq, :a) AS lift, "
        "nvl(try_divide(r.freq, :a), 0D) AS support "
        "FROM (SELECT concat(slice(items, 1, i), slice(items, i + 2, size(items))) AS antecedent, "
        "slice(items, i + 1, 1) AS consequent, freq "
        "FROM (SELECT items, freq, posexplode(items) AS (i, item) FROM t0 WHERE size(items) > 1)) r "
        "JOIN t0 a ON a.items = antecedent "
        "JOIN (SELECT * FROM t0 WHERE size(items) = 1) c ON c.items = consequent "
        "WHERE try_divide(r.freq, a.freq) >= :b";
    const struct model *m = self->state;
    struct sc_df_planner *p = c->p;
    struct sc_plan_input itemsets;
    SC_TRY(sc_plan_use(p, m->itemsets, &itemsets));
    ret->frame = sc_job_query(
        p, sql, SC_TABLES(itemsets.rel),
        SC_TREE_ARGS(sc_tree_double(p, (double)m->n_rows), sc_tree_double(p, sc_ml_double(c, "minConfidence"))));
    return sc_tree_error(p);
}

/* ---- predictions ---- */

struct rule_list {
    struct sc_ml_call *c;
    struct sc_map ranks_by_key; /* an int32_t for each */
    struct sc_buf key, ranks;
};

static struct sc_error *add_items(struct rule_list *l, const struct sc_native_batch *rows, uint32_t column,
                                  uint32_t row) {
    struct sc_arena *a = &l->c->p->scratch;
    const struct sc_listv items = SC_COLUMN(rows, struct sc_listv, column)[row];
    for (uint32_t i = 0; i < items.n; i++) {
        l->key.n = 0;
        sc_ml_item_key(&l->key, rows->columns[column].child, items.off + i);
        if (l->key.failed)
            return sc_error_no_memory();
        const struct sc_str key = {(const char *)l->key.p, l->key.n};
        int32_t *rank = sc_map_get(&l->ranks_by_key, key);
        if (!rank) {
            rank = SC_NEW(a, int32_t);
            if (!rank || !sc_map_put(a, &l->ranks_by_key, key, rank))
                return sc_error_no_memory();
            *rank = (int32_t)l->ranks_by_key.n - 1;
        }
        sc_put_bytes(&l->ranks, rank, sizeof *rank);
    }
    return NULL;
}

static struct sc_error *add_rules(void *arg, const struct sc_native_batch *rows) {
    struct rule_list *l = arg;
    for (uint32_t row = 0; row < rows->n; row++) {
        SC_TRY(add_items(l, rows, 0, row));
        SC_TRY(add_items(l, rows, 1, row));
        sc_put_bytes(&l->ranks, &(int32_t){SC_ML_ITEMSET_END}, sizeof(int32_t));
    }
    if (l->ranks.n / sizeof(int32_t) > RULE_RANKS_MAX)
        return sc_ml_data_error(l->c, "the rules have more than %zu items. Increase minConfidence or minSupport",
                                RULE_RANKS_MAX);
    return l->ranks.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *keep_rules(const struct rule_list *l, struct model *m) {
    struct sc_str *keys = SC_NEW_N(&l->c->p->scratch, struct sc_str, l->ranks_by_key.n);
    SC_TRY_ALLOC(keys);
    for (uint32_t i = 0; i < l->ranks_by_key.n; i++)
        keys[i] = l->ranks_by_key.entries[i].key;
    struct sc_buf rules = sc_ml_lookup_model(false, 0, keys, l->ranks_by_key.n);
    sc_put_array(&rules, l->ranks.p, l->ranks.n / sizeof(int32_t), sizeof(int32_t));
    sc_arena_reset(m->rules_arena);
    m->rules = rules.failed ? (struct sc_str){0}
                            : sc_arena_str(m->rules_arena, (struct sc_str){(const char *)rules.p, rules.n});
    m->rules_confidence = sc_ml_double(l->c, "minConfidence");
    sc_buf_free(&rules);
    SC_TRY_ALLOC(m->rules.p);
    return NULL;
}

/* The most confident rules come first, and so do their predictions. */
static struct sc_error *collect_rules(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct rule_list list = {c};
    struct sc_ml_result rules = {0};
    SC_TRY(association_rules(c, model, NULL, 0, &rules));
    const struct sc_ast_rel *ordered =
        SC_QUERY(c->p, "SELECT consequent, antecedent FROM t0 ORDER BY confidence DESC, consequent", rules.frame);
    struct sc_error *e = sc_job_scan(c->p, ordered, add_rules, &list);
    if (!e)
        e = keep_rules(&list, model->state);
    sc_buf_free(&list.key);
    sc_buf_free(&list.ranks);
    return e;
}

static struct sc_error *transform(struct sc_ml_call *c, struct sc_ml_object *model, const struct sc_plan_input *in,
                                  const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = c->p;
    const struct model *m = model->state;
    struct sc_ml_column column;
    struct sc_buf rules = {0};
    SC_TRY(sc_ml_param_column(c, in, "itemsCol", SC_ML_ANY, &column));
    const struct sc_type *given = column.field->type, *trained = sc_type_copy(p->a, m->itemsets->schema.fields[0].type);
    SC_TRY_ALLOC(trained);
    const bool are_numbers = given->id == SC_T_ARRAY && sc_type_is_numeric(given->fields[0].type) &&
                             sc_type_is_numeric(trained->fields[0].type);
    if (!are_numbers && !sc_type_eq(given, trained))
        return sc_ml_input_error(c, "The input column must be %s, as in training, but got %s",
                                 sc_type_name(p->a, trained), sc_type_name(p->a, given));
    if (!m->rules.p || m->rules_confidence != sc_ml_double(c, "minConfidence"))
        SC_TRY(collect_rules(c, model));
    sc_put_bytes(&rules, m->rules.p, m->rules.n);
    const bool converts = !sc_type_eq(given, trained);
    sc_tree_expr items = converts ? sc_tree_cast(p, column.x, trained) : column.x;
    sc_tree_expr predicted = sc_job_scalar(p, &sc_ml_apply_rules, &rules, converts ? trained : given, &items, 1);
    predicted = converts ? sc_tree_cast(p, predicted, given) : predicted;
    return sc_ml_append_one(c, in, (struct sc_ml_output){sc_ml_string(c, "predictionCol"), predicted}, ret);
}

/* ---- persistence ---- */

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct model *m = model->state;
    struct sc_plan_input itemsets;
    if (json_object_set_new(c->metadata, "numTrainingRecords", json_integer(m->n_rows)))
        return sc_error_no_memory();
    SC_TRY(sc_plan_use(c->p, m->itemsets, &itemsets));
    return sc_ml_write(c, "data", itemsets.rel);
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct sc_df_planner *p = c->p;
    const json_t *n_rows = json_object_get(c->metadata, "numTrainingRecords");
    struct sc_plan_input data, itemsets;
    if (!json_is_integer(n_rows) || json_integer_value(n_rows) < 0)
        return sc_ml_corrupt(c, "its metadata lacks numTrainingRecords");
    SC_TRY(sc_ml_read(c, "data", NULL, &data));
    const struct sc_schema *s = data.schema;
    const uint32_t items = sc_plan_find_field(p, s->fields, s->n, SC_STR("items"));
    const uint32_t freq = sc_plan_find_field(p, s->fields, s->n, SC_STR("freq"));
    if (items == s->n || freq == s->n || s->fields[items].type->id != SC_T_ARRAY ||
        s->fields[freq].type->id != SC_T_LONG)
        return sc_ml_corrupt(c, "its data does not have the columns items and freq");
    SC_TRY(sc_job_cache(p, SC_QUERY(p, "SELECT items, freq FROM t0", data.rel), &itemsets));
    return set_itemsets(model, &itemsets, json_integer_value(n_rows));
}

const struct sc_ml_class sc_ml_fp_growth_model = {
    .name = "fpm.FPGrowthModel",
    .transform = transform,
    .save = save,
    .load = load,
    .methods = (const struct sc_ml_method[]){{"freqItemsets", "", frequent_itemsets},
                                             {"associationRules", "", association_rules},
                                             {0}},
};
const struct sc_ml_class sc_ml_fp_growth = {"fpm.FPGrowth", &sc_ml_fp_growth_model, fit};
