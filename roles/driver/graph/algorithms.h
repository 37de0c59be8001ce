/* Private to this directory: a graph during one algorithm, and the algorithms. */
#ifndef SC_DRIVER_GRAPH_ALGORITHMS_H
#define SC_DRIVER_GRAPH_ALGORITHMS_H

#include "roles/common/graph/graph.h"
#include "roles/driver/planner/native/job.h"

struct sc_graph {
    /* The caller sets these, zeroes the rest and calls sc_graph_begin. */
    struct sc_df_planner *p; /* of the result */
    const char *algorithm;
    struct sc_plan_input vertices, edges;

    const struct sc_type *id_type;
    bool is_integral;
    struct sc_df_planner work; /* holds what only the computation needs, until sc_graph_end */

    /* Set by sc_graph_number. The key of a vertex is its ID if that is an integer, and else its number. */
    uint32_t n;
    const int64_t *ids;              /* integer IDs, ascending; NULL: they are not integers */
    struct sc_plan_input keys;       /* (id, key) for the others */
    bool may_grow;                   /* ends of edges that are not vertices have yet to be added */
    const struct sc_ast_rel *packed; /* rows of edge pairs */

    const double *degrees; /* set by sc_graph_cache_edges: n out-degrees, then n in-degrees */
};

/* ---- numbering.c ---- */

struct sc_error *sc_graph_begin(struct sc_graph *g);
void sc_graph_end(struct sc_graph *g); /* also if sc_graph_begin has failed */
SC_PRINTF(2, 3) struct sc_error *sc_graph_invalid(const struct sc_graph *g, const char *reason, ...);
#define SC_GRAPH_NEW(g, T, n) SC_NEW_N(&(g)->work.scratch, T, (n))

/* With `keeps_unknown`, an end of an edge that is not among the vertices takes part like one, but is not in the result.
 * Without, its edge is skipped, as those with a null end always are. */
struct sc_error *sc_graph_number(struct sc_graph *g, bool keeps_unknown);
/* Integer IDs are first numbered as if there were no unknown ones. After a pass that has found some, and if
 * g->may_grow, this numbers them all. */
struct sc_error *sc_graph_grow(struct sc_graph *g);

struct sc_graph_numbers {
    uint32_t *v;
    size_t n, cap;
};
/* The numbers of the IDs in (pos, id), ordered by pos; SC_GRAPH_NONE for unknown ones. `ids` is a tree of g->work. */
struct sc_error *sc_graph_find(struct sc_graph *g, const struct sc_ast_rel *ids, struct sc_graph_numbers *ret);
/* The same for an array of IDs, which is an expression of g->p. */
struct sc_error *sc_graph_find_each(struct sc_graph *g, sc_tree_expr array, struct sc_graph_numbers *ret);
struct sc_error *sc_graph_sort(uint64_t *v, size_t n);

/* ---- results.c ---- */

typedef void sc_graph_value_fn(const struct sc_graph *g, const void *arg, uint32_t vertex, struct sc_build *to);
/* (key, value) for each vertex, with a value of the type `ddl`. */
struct sc_error *sc_graph_table(struct sc_graph *g, const char *ddl, sc_graph_value_fn *value, const void *arg,
                                const struct sc_ast_rel **ret);
/* The vertices' columns, followed by `columns`: constant SQL over `t1.value` of such a table. */
const struct sc_ast_rel *sc_graph_join(struct sc_graph *g, const struct sc_ast_rel *table, const char *columns);
/* The vertices' columns and one of this name for a vertex number: its key, or with `as_id` its ID; NULL for g->n. */
struct sc_error *sc_graph_join_labels(struct sc_graph *g, const uint32_t *labels, const char *name, bool as_id,
                                      const struct sc_ast_rel **ret);
void sc_graph_int_value(const struct sc_graph *g, const void *values, uint32_t vertex, struct sc_build *to);

/* ---- blocks.c ---- */

/* g->packed in a partition for each core, since some passes have a result of the size of all vertices for each. */
struct sc_error *sc_graph_coalesce_edges(struct sc_graph *g, const struct sc_ast_rel **ret);
/* Follows sc_graph_number, and may change g->n. */
struct sc_error *sc_graph_cache_edges(struct sc_graph *g);
/* Runs a map, and frees its model. */
struct sc_error *sc_graph_scan(struct sc_graph *g, const struct sc_native *f, struct sc_buf *model,
                               const struct sc_ast_rel *input, const char *columns_ddl, sc_job_rows_fn *each,
                               void *arg);

struct sc_graph_blocks {
    const struct sc_ast_rel *rel;
    uint64_t version; /* of the values in their scratch memory */
};
struct sc_error *sc_graph_build_blocks(struct sc_graph *g, enum sc_graph_direction direction,
                                       struct sc_graph_blocks *ret);

struct sc_graph_rounds {
    const struct sc_native *function; /* one that keeps values in scratch memory */
    uint32_t step;
    uint64_t limit;          /* of rounds; 0: until no value changes */
    uint32_t *values;        /* of each vertex: at the start, and then at the end */
    const uint32_t *classes; /* may be NULL */
    uint64_t *updates;       /* capacity for each vertex; begins with the seeds of sc_graph_relax */
    size_t n_updates;
};
struct sc_error *sc_graph_run_rounds(struct sc_graph *g, struct sc_graph_blocks *blocks, struct sc_graph_rounds r);

/* ---- the algorithms; results are trees of g->p ---- */

struct sc_graph_rank {
    double reset_probability;
    bool has_tolerance; /* instead of a number of iterations */
    double tolerance;
    int64_t iterations;
    sc_tree_expr sources; /* an array of IDs; NULL: it is not personalized */
    bool is_parallel;     /* the result is a vector with a rank for each source */
};
struct sc_error *sc_graph_page_rank(struct sc_graph *g, const struct sc_graph_rank *how, const struct sc_ast_rel **ret);

/* components.c */
struct sc_error *sc_graph_components(struct sc_graph *g, bool as_id, const struct sc_ast_rel **ret);
struct sc_error *sc_graph_strong_components(struct sc_graph *g, bool as_id, const struct sc_ast_rel **ret);

/* communities.c. `is_graphx` chooses between GraphFrames' two algorithms, which differ in more than speed. */
struct sc_error *sc_graph_check_iterations(const struct sc_graph *g, int64_t iterations);
struct sc_error *sc_graph_label_propagation(struct sc_graph *g, int64_t iterations, bool is_graphx, bool as_id,
                                            const struct sc_ast_rel **ret);
struct sc_error *sc_graph_cores(struct sc_graph *g, const struct sc_ast_rel **ret);
struct sc_error *sc_graph_triangles(struct sc_graph *g, const struct sc_ast_rel **ret);

/* paths.c */
struct sc_error *sc_graph_shortest_paths(struct sc_graph *g, sc_tree_expr landmarks, bool is_directed, bool is_graphx,
                                         const struct sc_ast_rel **ret);
struct sc_error *sc_graph_bfs(struct sc_graph *g, sc_tree_expr from, sc_tree_expr to, int32_t max_length,
                              const struct sc_ast_rel **ret);

/* motif.c */
struct sc_error *sc_graph_find_motif(struct sc_graph *g, struct sc_str pattern, const struct sc_ast_rel **ret);

/* messages.c */
/* (id, v) and (src, dst, e), where v and e are structs of all columns. */
const struct sc_ast_rel *sc_graph_nest_vertices(struct sc_df_planner *p, const struct sc_ast_rel *vertices);
const struct sc_ast_rel *sc_graph_nest_edges(struct sc_df_planner *p, const struct sc_ast_rel *edges);
/* (src, edge, dst), from nested edges. */
const struct sc_ast_rel *sc_graph_triplets(struct sc_df_planner *p, const struct sc_ast_rel *vertices,
                                           const struct sc_ast_rel *nested_edges);

struct sc_graph_messages {
    struct sc_tree_list to_src, to_dst, aggregates;
};
struct sc_error *sc_graph_aggregate(struct sc_graph *g, const struct sc_graph_messages *m,
                                    const struct sc_ast_rel **ret);

struct sc_graph_pregel {
    struct sc_graph_messages messages; /* with one aggregate */
    struct sc_str column;
    sc_tree_expr initial, update, initial_active, update_active;
    int32_t iterations;
    bool stops_without_messages, stops_when_inactive, skips_inactive;
    bool is_reliable; /* checkpoints are files */
};
struct sc_error *sc_graph_pregel(struct sc_graph *g, const struct sc_graph_pregel *how, const struct sc_ast_rel **ret);

#endif
