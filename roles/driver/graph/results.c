/* From the driver's value for each vertex to a DataFrame. */
#include "algorithms.h"

struct table {
    const struct sc_graph *g;
    sc_graph_value_fn *value;
    const void *arg;
};

static void put_key(const struct sc_graph *g, uint32_t vertex, struct sc_build *to) {
    SC_BUILD_PUT(to, int64_t, g->ids ? g->ids[vertex] : vertex);
}

static struct sc_error *fill(void *arg, uint64_t from, uint32_t n, struct sc_build *columns) {
    const struct table *t = arg;
    for (uint32_t v = (uint32_t)from; v < from + n; v++) {
        put_key(t->g, v, &columns[0]);
        t->value(t->g, t->arg, v, &columns[1]);
    }
    return NULL;
}

struct sc_error *sc_graph_table(struct sc_graph *g, const char *ddl, sc_graph_value_fn *value, const void *arg,
                                const struct sc_ast_rel **ret) {
    struct sc_plan_input table;
    SC_TRY(sc_job_table(g->p, SC_F("key BIGINT, value %s", ddl), g->n, fill, &(struct table){g, value, arg}, &table));
    *ret = table.rel;
    return NULL;
}

const struct sc_ast_rel *sc_graph_join(struct sc_graph *g, const struct sc_ast_rel *table, const char *columns) {
    if (g->is_integral)
        return SC_QUERY(g->p, SC_F("SELECT t0.*, %s FROM t0 JOIN t1 ON t0.id = t1.key", columns), g->vertices.rel,
                        table);
    return SC_QUERY(g->p, SC_F("SELECT t0.*, %s FROM t0 JOIN t2 ON t0.id = t2.id JOIN t1 ON t2.key = t1.key", columns),
                    g->vertices.rel, table, g->keys.rel);
}

void sc_graph_int_value(const struct sc_graph *g, const void *values, uint32_t vertex, struct sc_build *to) {
    (void)g;
    SC_BUILD_PUT(to, uint32_t, ((const uint32_t *)values)[vertex]);
}

static void label_value(const struct sc_graph *g, const void *labels, uint32_t vertex, struct sc_build *to) {
    const uint32_t label = ((const uint32_t *)labels)[vertex];
    if (label == g->n)
        sc_build_null(to);
    else
        put_key(g, label, to);
}

struct sc_error *sc_graph_join_labels(struct sc_graph *g, const uint32_t *labels, const char *name, bool as_id,
                                      const struct sc_ast_rel **ret) {
    struct sc_df_planner *p = g->p;
    const struct sc_ast_rel *table;
    SC_TRY(sc_graph_table(g, "BIGINT", label_value, labels, &table));
    if (as_id && g->is_integral) {
        sc_tree_expr id = sc_tree_cast(p, sc_tree_named(p, SC_STR("value")), g->id_type);
        table = sc_tree_project(p, table,
                                SC_TREE_ARGS(sc_tree_named(p, SC_STR("key")), sc_tree_alias(p, id, SC_STR("value"))));
    } else if (as_id) {
        table =
            SC_QUERY(p, "SELECT t0.key, t1.id AS value FROM t0 LEFT JOIN t1 ON t0.value = t1.key", table, g->keys.rel);
    }
    *ret = sc_graph_join(g, table, SC_F("t1.value AS %s", name));
    return NULL;
}
