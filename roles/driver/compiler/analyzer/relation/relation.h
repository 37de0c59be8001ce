/* Private to the analyzer: queries and FROM clauses. Results live in the statement's arena (sc_an.a). */
#ifndef SC_ANALYZER_RELATION_H
#define SC_ANALYZER_RELATION_H

#include "roles/driver/compiler/analyzer/analyzer.h"

/* It grows while a relation that refers to the enclosing block is resolved. */
static inline size_t sc_an_count_outer_refs(const struct sc_around *around) {
    return around->outer ? around->outer->outer_refs.n : 0;
}

/* ---- origin.c ---- */
bool sc_an_asks_origin(const struct sc_ast_expr *x);          /* of itself, not of what is in it */
bool sc_an_asks_metadata_column(const struct sc_ast_expr *x); /* likewise */
/* the relation with a column more, unless it has one of that name */
struct sc_error *sc_an_add_origin(struct sc_an *an, const struct sc_relation **rel);
struct sc_error *sc_an_origin_call(struct sc_call *c);
/* A plain SELECT passes the columns on to the query around it. Appends those of `from` to the arrays, which have room
 * for them. */
struct sc_error *sc_an_pass_origin(struct sc_an *an, const struct sc_source *from, const struct sc_expr **exprs,
                                   struct sc_attr *out, uint32_t *n, struct sc_source *ret);
struct sc_error *sc_an_take_origin(struct sc_an *an, struct sc_source *s); /* shows what was passed */

/* ---- resolved.c ---- */
/* The result of an analysis, for later ones. */
struct sc_error *sc_an_keep(struct sc_an *an, const struct sc_source *s, const struct sc_resolved **ret);
/* One more occurrence of it, with attribute ids of its own. */
struct sc_error *sc_an_import(struct sc_an *an, const struct sc_resolved *r, bool read_only, struct sc_source *ret);
/* ../doubling.c: the first for each relation that is imported; the second may turn what is kept into a shared subplan.
 */
void sc_an_count_doublings(struct sc_an *an, const struct sc_resolved *input);
struct sc_error *sc_an_limit_doublings(struct sc_an *an, struct sc_resolved *r);
/* Notes that the plan reads this catalog table; *ret is for the RELATION node. */
struct sc_error *sc_an_note_table(struct sc_an *an, const struct sc_fact_request *table,
                                  const struct sc_fact_request **ret);
struct sc_error *sc_an_note_view(struct sc_an *an, struct sc_str name); /* which must live as long as the result */
struct sc_error *sc_an_local(struct sc_an *an, const struct sc_ast_rel *r, struct sc_source *ret);

/* ---- with_columns.c ---- */
struct sc_error *sc_an_with_columns(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s,
                                    const struct sc_ast_query *q, struct sc_source *ret);

/* ---- generate.c ---- */
struct sc_generated { /* a generator: the list it goes through, and what it gives */
    const struct sc_expr *list;
    bool outer;
    struct sc_attr own[3]; /* the Generate node's columns behind its child's */
    uint32_t n_own;
    SC_VEC(struct sc_item) cols; /* over those */
    const struct sc_label *label;
    struct sc_error_place at;
};
bool sc_an_is_generator(const struct sc_ast_expr *x); /* an alias of one, too */
struct sc_error *sc_an_generator(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_generated *ret);
/* its names too */
struct sc_error *sc_an_select_generator(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_generated *ret);
struct sc_error *sc_an_generate(struct sc_an *an, const struct sc_logical *child, const struct sc_generated *g,
                                const struct sc_logical **ret);
struct sc_error *sc_an_lateral_view(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                    struct sc_source *ret);
struct sc_error *sc_an_table_generator(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x,
                                       struct sc_source *ret);
/* The rows of an array of structs, as inline() in a FROM returns them. `x` is for errors. */
struct sc_error *sc_an_inline(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed list,
                              struct sc_source *ret);
struct sc_error *sc_an_one_row(struct sc_an *an, struct sc_source *ret); /* without columns */

/* ---- timewindows.c ---- */
struct sc_time_window {                /* of a block */
    struct sc_attr column;             /* "window" or "session_window" */
    const struct sc_expr *start, *end; /* a row's own session; NULL: there are none */
};
/* Finds the block's window(…) or session_window(…): its column comes behind those of `from`, and for a window into the
 * plan, too. */
struct sc_error *sc_an_time_windows(struct sc_frame *f, const struct sc_ast_select *b, const struct sc_ast_query *q,
                                    struct sc_source *from, const struct sc_logical **plan, struct sc_time_window *ret);
bool sc_an_has_time_window(const struct sc_ast_expr *x); /* not counting sessions; x may be NULL */
/* Once the groups are known: the rows' sessions. With grouping sets those of each row alone, which
 * sc_an_sessions_of_sets merges above the Expand. */
struct sc_error *sc_an_sessions(struct sc_an *an, const struct sc_time_window *w, const struct sc_typed *groups,
                                uint32_t n_groups, const struct sc_sets *sets, const struct sc_logical **plan);
struct sc_error *sc_an_sessions_of_sets(struct sc_grouping *g, const struct sc_logical **plan);
struct sc_error *sc_an_time_window_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret,
                                        bool *ret_found);
struct sc_error *sc_an_window_time(struct sc_call *c);

/* ---- relation.c ---- */
struct sc_error *sc_an_relation(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                struct sc_source *ret);
/* columns without qualifiers */
struct sc_error *sc_an_source_of(struct sc_an *an, const struct sc_logical *plan, struct sc_source *ret);

/* ---- join.c ---- */
/* zip.c. The caller has checked that both sides project equal relations. */
struct sc_error *sc_an_zip(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                           struct sc_source *ret);
struct sc_error *sc_an_join(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                            struct sc_source *ret);
/* type: enum sc_join_type */
struct sc_error *sc_an_join_on(struct sc_an *an, uint8_t type, const struct sc_logical *left,
                               const struct sc_logical *right, const struct sc_expr *condition,
                               const struct sc_logical **ret);

/* ---- values.c ---- */
struct sc_error *sc_an_values(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                              struct sc_source *ret);
struct sc_error *sc_an_table_function(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                      struct sc_source *ret);
/* (a, b) and struct(a, b) are rows of two columns, in VALUES and before IN (query) */
bool sc_an_is_row(const struct sc_ast_expr *x);
bool sc_an_names_time_window(struct sc_str name);
bool sc_an_gives_table(struct sc_str name); /* range and its like, which stand in a FROM only */

/* ---- python_table.c ---- */
/* `x` is the call of `r`, with its name resolved. *ret_found: it calls a Python table function. */
struct sc_error *sc_an_python_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                    const struct sc_ast_expr *x, struct sc_source *ret, bool *ret_found);

/* ---- setops.c ---- */
struct sc_error *sc_an_setop(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                             struct sc_source *ret);
/* UNION ALL */
struct sc_error *sc_an_unite(struct sc_an *an, const struct sc_source *in, uint32_t n, const struct sc_logical **ret);
struct sc_error *sc_an_cast_columns(struct sc_an *an, const struct sc_around *around, struct sc_source *s,
                                    const struct sc_type *const *types, struct sc_error_place at);

/* ---- multiset.c ---- */
/* INTERSECT ALL or EXCEPT ALL of two sources with equal types. */
struct sc_error *sc_an_multiset(struct sc_an *an, bool except, const struct sc_source *in,
                                const struct sc_logical **ret);

/* ---- query.c ---- */
struct sc_error *sc_an_query(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q,
                             struct sc_source *ret);

/* ---- select.c ---- */
/* `q` has the ORDER BY of this block, or is NULL. The plan may have further columns behind those shown. */
struct sc_error *sc_an_select(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s,
                              const struct sc_ast_query *q, struct sc_source *ret);

/* ---- asof.c ---- */
/* Turns the right side and the condition (NULL: none) of an ASOF JOIN into those of an ordinary one. */
struct sc_error *sc_an_asof(struct sc_frame *f, const struct sc_ast_expr *match, const struct sc_logical *left,
                            const struct sc_logical **right, const struct sc_expr **on);

/* ---- views.c ---- */
/* The columns that a view has, from those that its query gives now. */
struct sc_error *sc_an_promise(struct sc_an *an, const struct sc_fact *f, struct sc_source *s);

/* ---- metrics.c ---- */
/* A metric view in a FROM: a row for each of its source, with its dimensions; its measures wait for groups. */
struct sc_error *sc_an_metric_view(struct sc_an *an, const struct sc_around *around, const struct sc_fact *f,
                                   struct sc_source *ret);
/* measure(c): what the view says for c, over the groups of this block. */
struct sc_error *sc_an_measure(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* the error where it is one */
struct sc_error *sc_an_no_measure(struct sc_an *an, const struct sc_column *c, struct sc_error_place at);

/* ---- insert.c ---- */
/* The rows of an INSERT's query as the table takes them. */
struct sc_error *sc_an_insert(struct sc_an *an, const struct sc_around *around, const struct sc_ast_statement *s,
                              const struct sc_target *to, struct sc_source *ret);

/* ---- order.c ---- */
struct sc_order_key {
    struct sc_typed x;
    bool desc, nulls_last;
};
struct sc_error *sc_an_order_keys(struct sc_frame *f, const struct sc_ast_query *q, struct sc_order_key **ret,
                                  uint32_t *ret_n);
struct sc_error *sc_an_sort(struct sc_an *an, const struct sc_logical *child, const struct sc_order_key *keys,
                            uint32_t n, bool local, const struct sc_logical **ret);
struct sc_error *sc_an_limit(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q,
                             const struct sc_logical **plan);

/* ---- hints.c ---- */
/* Resolves the FROM of `s`, with its join hints on the relations that they name. */
struct sc_error *sc_an_hinted_from(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s,
                                   struct sc_source *ret);
/* For every relation of a FROM, once it has its alias. */
struct sc_error *sc_an_hint_relation(struct sc_an *an, const struct sc_ast_rel *r, struct sc_source *s);
/* Any hint but a repartitioning one, over the result of its SELECT: a join hint without parameters applies there. */
struct sc_error *sc_an_hint_result(struct sc_an *an, const struct sc_ast_hint *h, const struct sc_logical **plan);

/* ---- repartition.c ---- */
/* Appends to the sort keys the expressions that the hints of `s` and the DISTRIBUTE BY of `q` partition by; either may
 * be NULL. Like sort keys, they may need columns that the select list lacks. */
struct sc_error *sc_an_partition_keys(struct sc_frame *f, const struct sc_ast_select *s, const struct sc_ast_query *q,
                                      struct sc_order_key **keys, uint32_t *n_keys);
/* Applies the hints, then DISTRIBUTE BY, then ORDER BY or SORT BY, whose keys are the first n_sort. */
struct sc_error *sc_an_organize(struct sc_an *an, const struct sc_ast_select *s, const struct sc_ast_query *q,
                                const struct sc_order_key *keys, uint32_t n_sort, const struct sc_logical **plan);

/* ---- aggregates.c ---- */
struct sc_sets { /* of GROUPING SETS and kin */
    uint32_t n;
    const uint64_t *v; /* bit i: group i is in the set */
    bool has_twins;    /* two are equal, and each gives its rows */
};
struct sc_grouping { /* an Aggregate node in the making */
    struct sc_an *an;
    const struct sc_generated *above; /* its columns are made above the groups */
    uint32_t n_groups;
    SC_VEC(const struct sc_expr *) exprs; /* groups, then aggregates */
    struct sc_hash_index index;           /* of exprs */
    SC_VEC(struct sc_attr) out;
    bool after;                        /* HAVING, ORDER BY: a column that is not grouped by is not there at all */
    const struct sc_sets *sets;        /* NULL: one, of all groups */
    const struct sc_time_window *time; /* NULL: none */
    uint32_t n_sets_groups;            /* with sets: the groups, before the set's number */
};
/* sets->n is 0 for an ordinary GROUP BY. */
struct sc_error *sc_an_groups(struct sc_frame *f, const struct sc_ast_select *s, struct sc_typed **ret, uint32_t *ret_n,
                              struct sc_sets *sets);
bool sc_an_is_position(const struct sc_an *an, const struct sc_ast_expr *x); /* GROUP BY 2 */
/* The column of the FROM at that position: what |> AGGREGATE groups by. */
struct sc_error *sc_an_input_position(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* one of them */
struct sc_error *sc_an_group(struct sc_frame *f, const struct sc_ast_select *s, const struct sc_ast_expr *x,
                             struct sc_typed *ret);
struct sc_error *sc_an_group_by(struct sc_grouping *g, const struct sc_typed *groups, uint32_t n);
/* An expression over the FROM as one over the Aggregate: groups and aggregates become its columns. */
struct sc_error *sc_an_regroup(struct sc_grouping *g, struct sc_typed *x);
struct sc_error *sc_an_aggregate(struct sc_grouping *g, const struct sc_logical *child, const struct sc_logical **ret);
bool sc_an_has_aggregate(const struct sc_expr *e);
bool sc_an_has_grouping(const struct sc_expr *e); /* grouping() or grouping_id(), which have a value only over groups */
struct sc_error *sc_an_no_grouping(const struct sc_typed *x);
/* The error for an aggregate, a window function or grouping() that no clause has made a column of. Whoever puts an
 * expression into a plan node asks, so that no placing that the clauses overlook reaches an executor. */
struct sc_error *sc_an_of_row(struct sc_an *an, const struct sc_expr *e);
/* nor grouping() */
struct sc_error *sc_an_no_aggregates(struct sc_an *an, const struct sc_typed *x, enum sc_clause clause);

/* ---- recursion.c ---- */
/* as a table, however deep */
bool sc_an_mentions(const struct sc_an *an, const struct sc_ast_query *q, struct sc_str name);
/* A table that is c: the rows of its last round inside its own recursive part, else all. */
struct sc_error *sc_an_recursive(struct sc_an *an, const struct sc_cte_scope *c, struct sc_error_place at,
                                 struct sc_source *ret);
/* Where the rows of the last round cannot be: below aggregates, windows, sorts and the optional side of a join. */
struct sc_error *sc_an_no_rounds(const struct sc_an *an, const struct sc_logical *plan, struct sc_error_place at);

/* ---- sample.c ---- */
struct sc_error *sc_an_sample(struct sc_an *an, const struct sc_around *around, const struct sc_ast_sample *s,
                              struct sc_error_place at, struct sc_source *ret);

/* ---- pivot.c ---- */
struct sc_error *sc_an_pivot(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                             struct sc_source *ret);
struct sc_error *sc_an_unpivot(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                               struct sc_source *ret);

/* ---- transform.c ---- */
struct sc_error *sc_an_transform(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                 struct sc_source *ret);

/* ---- grouping.c ---- */
struct sc_error *sc_an_grouping_sets(struct sc_frame *f, const struct sc_ast_select *s, struct sc_typed **ret,
                                     uint32_t *ret_n, struct sc_sets *sets);
/* What the Aggregate of g reads instead of `child`; g's groups become columns of it. */
struct sc_error *sc_an_expand(struct sc_grouping *g, const struct sc_logical *child, const struct sc_logical **ret);
int64_t sc_an_set_id(const struct sc_grouping *g, uint32_t k);
/* grouping(…) or grouping_id(…) over the Aggregate's output. */
const struct sc_type *sc_an_grouping_id_type(const struct sc_an *an);
struct sc_error *sc_an_grouping_value(struct sc_grouping *g, const struct sc_expr *e, struct sc_error_place at,
                                      const struct sc_expr **ret);

/* ---- shared.c ---- */
struct sc_an_use {          /* of a common table expression or a view */
    const void *definition; /* its syntax tree or its fact */
    const void *scope;      /* uses in the same one mean the same rows */
    struct sc_str name;
    bool has_one_result; /* even if it is not deterministic */
    struct sc_error *(*expand)(struct sc_an *an, const struct sc_an_use *use, struct sc_source *ret);
    const struct sc_around *around; /* for `expand` */
};
/* Counts a place that names the definition, before anything is analyzed. */
struct sc_error *sc_an_note_named(struct sc_an *an, const void *definition);
/* Its expansion, or a reference to a shared subplan. It must not refer to outer columns. */
struct sc_error *sc_an_use(struct sc_an *an, const struct sc_an_use *use, struct sc_source *ret);
bool sc_an_has_round(const struct sc_logical *plan); /* recursion.c: it reads the previous iteration */
/* Exempts the recursive queries below a LIMIT, or a LIMIT ALL, from spark.sql.cteRecursionRowLimit. */
struct sc_error *sc_an_lift_row_limit(struct sc_an *an, bool is_all, const struct sc_logical **plan);

/* streaming.c */
struct sc_error *sc_an_streaming(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                 struct sc_source *ret);

#endif
