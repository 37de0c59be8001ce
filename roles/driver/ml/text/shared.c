/* Small steps that the operators of this directory have in common. */
#include <inttypes.h>
#include <sodium.h>

#include "roles/driver/compiler/logical.h"
#include "text.h"

struct sc_error *sc_ml_words_of(struct sc_arena *a, const struct sc_value *array, struct sc_ml_words *ret) {
    *ret = (struct sc_ml_words){array->n_items, sc_ml_strings_of(a, array)};
    SC_TRY_ALLOC(ret->v);
    return NULL;
}

struct word_list {
    struct sc_arena *scratch, *a;
    SC_VEC(struct sc_str) words;
};

static struct sc_error *add_words(void *arg, const struct sc_native_batch *rows) {
    struct word_list *list = arg;
    for (uint32_t row = 0; row < rows->n; row++) {
        const struct sc_str word = sc_arena_str(list->a, sc_native_string(rows, 0, row));
        SC_TRY_ALLOC(word.p);
        SC_TRY_ALLOC(sc_vec_push(list->scratch, &list->words, word));
    }
    return list->words.n <= INT32_MAX / 2 ? NULL : sc_error_no_memory();
}

struct sc_error *sc_ml_collect_words(struct sc_df_planner *p, const struct sc_ast_rel *rel, struct sc_arena *a,
                                     struct sc_ml_words *ret) {
    struct word_list list = {&p->scratch, a};
    SC_TRY(sc_job_scan(p, rel, add_words, &list));
    *ret = (struct sc_ml_words){(uint32_t)list.words.n, SC_NEW_N(a, struct sc_str, list.words.n)};
    SC_TRY_ALLOC(ret->v);
    if (ret->n)
        memcpy(ret->v, list.words.v, ret->n * sizeof *ret->v);
    return NULL;
}

sc_tree_expr sc_ml_apply(struct sc_df_planner *p, const struct sc_native *f, struct sc_buf model,
                         const char *returns_ddl, sc_tree_expr x) {
    return sc_job_scalar(p, f, &model, sc_job_type(p, returns_ddl), &x, 1);
}

struct sc_error *sc_ml_append_output(struct sc_ml_call *c, const struct sc_plan_input *in, sc_tree_expr x,
                                     struct sc_str metadata, const struct sc_ast_rel **ret) {
    return sc_ml_append_one(c, in, (struct sc_ml_output){sc_ml_string(c, "outputCol"), x, metadata}, ret);
}

struct sc_error *sc_ml_append_vectors(struct sc_ml_call *c, const struct sc_plan_input *in, sc_tree_expr x,
                                      uint32_t size, const struct sc_ast_rel **ret) {
    return sc_ml_append_output(c, in, x, sc_ml_attributes_json(c->p, (struct sc_ml_attributes){.size = size}), ret);
}

const struct sc_ast_rel *sc_ml_select_values(struct sc_df_planner *p, const struct sc_plan_input *in, sc_tree_expr x) {
    return sc_tree_project(p, in->rel, SC_TREE_ARGS(sc_tree_alias(p, x, SC_STR("v"))));
}

const struct sc_ast_rel *sc_ml_unpivot(struct sc_df_planner *p, const struct sc_plan_input *in,
                                       const sc_tree_expr *values, size_t n, sc_tree_expr extra) {
    sc_tree_expr all = sc_tree_alias(p, n == 1 ? values[0] : sc_tree_call(p, "array", values, n), SC_STR("a"));
    const struct sc_ast_rel *rows =
        sc_tree_project(p, in->rel, SC_TREE_ARGS(all, sc_tree_alias(p, extra, SC_STR("extra"))));
    return SC_QUERY(
        p, n == 1 ? "SELECT 0 AS i, a AS v, extra FROM t0" : "SELECT posexplode(a) AS (i, v), extra FROM t0", rows);
}

const struct sc_ast_rel *sc_ml_partition(struct sc_df_planner *p, const struct sc_ast_rel *rel, uint32_t n,
                                         const char *key) {
    struct sc_ast_repartition *how = SC_TREE_NEW(p, struct sc_ast_repartition, 1);
    struct sc_ast_sort *by = SC_TREE_NEW(p, struct sc_ast_sort, 1);
    sc_tree_expr *all = SC_TREE_NEW(p, sc_tree_expr, 1);
    if (!how || !by || !all || !rel)
        return NULL;
    *all = sc_tree_star(p);
    by->expr = key ? sc_tree_named(p, sc_str_c(key)) : NULL;
    *how = (struct sc_ast_repartition){key ? SC_PARTITIONING_BY_ID : SC_PARTITIONING_ROUND_ROBIN, n, key ? 1 : 0, by};
    return sc_tree_select(p, (struct sc_ast_select){.repartition = how, .n_items = 1, .items = all, .from = rel});
}

struct sc_error *sc_ml_blank_object(struct sc_df_planner *p, const struct sc_ml_class *cls, const char *uid,
                                    struct sc_ml_object **ret) {
    SC_TRY_ALLOC(uid);
    struct sc_ml_call blank = {.p = p, .cls = cls, .params = &(struct sc_ml_params){.uid = uid}};
    return sc_ml_object_new(&blank, cls, ret);
}

struct sc_error *sc_ml_return_object(struct sc_df_planner *p, struct sc_ml_object *o, struct sc_ml_result *ret) {
    *ret = (struct sc_ml_result){.objects = SC_NEW(p->a, struct sc_ml_object *), .n_objects = 1};
    SC_TRY_ALLOC(ret->objects);
    ret->objects[0] = o;
    return NULL;
}

const char *sc_ml_unique_name(struct sc_df_planner *p, const char *prefix) {
    uint64_t bits;
    randombytes_buf(&bits, sizeof bits);
    const struct sc_str name = sc_tree_copy(p, sc_str_c(SC_F("%s_%012" PRIx64, prefix, bits >> 16)));
    return name.p ? name.p : "";
}
