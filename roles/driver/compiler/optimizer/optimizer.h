/* What the optimiser's rules share: building, walking and renaming logical plans. Private to the optimiser and the
 * physical planner.
 *
 * A rule takes a plan and gives an equivalent one with the same output: the same attributes in the same order. Nodes are
 * immutable: a rule builds new ones and shares what it leaves alone. Everything lives in the query's arena. */
#ifndef SC_OPTIMIZER_H
#define SC_OPTIMIZER_H

#include "base/hash_index.h"
#include "base/map.h"
#include "base/vec.h"
#include "roles/common/expr/function.h"
#include "roles/common/expr/eval/program.h"
#include "roles/driver/compiler/compile.h"
#include "roles/driver/compiler/logical.h"

/* A set of attribute ids. */
struct sc_ids {
    uint64_t *w;
    uint32_t n; /* words */
};

struct sc_opt {
    struct sc_arena *a;
    const struct sc_compile_env *env;
    uint32_t next_id;        /* the next free attribute id */
    struct sc_error *error;  /* make.h; NULL: none is noted */
    struct sc_map *stats;    /* properties/properties.h, by the address of the node; made on first use, and copies share it */
    struct sc_map *contents; /* likewise */
    bool has_references;     /* to shared subplans, when sc_opt_init saw the plan */
    bool has_watermark;      /* likewise */
    bool has_window;         /* likewise */
    struct sc_ids unnested;  /* the first column of each subquery that has become a join */
    uint64_t n_copied;       /* nodes that sc_opt_fresh has made */
};

/* Ready for the rules and their helpers on this plan; refuses plans beyond the limits below. */
struct sc_error *sc_opt_init(struct sc_opt *o, struct sc_arena *a, const struct sc_compile_env *env, const struct sc_logical *plan);

typedef const struct sc_logical *(*sc_opt_rule)(struct sc_opt *o, const struct sc_logical *n); /* notes errors, as in make.h */

#define SC_RULE(name, phase, need, op, fn, doc) const struct sc_logical *fn(struct sc_opt *o, const struct sc_logical *n);
#include "rules.def"
#undef SC_RULE

/* The steps of sc_optimize, for callers that work in between. */
enum sc_rule_phase { SC_RULES_REWRITE, SC_RULES_COST };
struct sc_error *sc_opt_expand_subplans(struct sc_opt *o, const struct sc_logical **plan); /* reuse/expand.c */
struct sc_error *sc_opt_run_rules(struct sc_opt *o, enum sc_rule_phase phase, const struct sc_logical **plan);
struct sc_error *sc_opt_name_output(struct sc_opt *o, const struct sc_logical *like, const struct sc_logical **plan);
bool sc_opt_is_excluded(const struct sc_compile_env *env, const char *rule); /* by spark.sql.optimizer.excludedRules */

/* Most attribute ids of a query and the deepest plan: beyond them the query is refused. */
#define SC_OPT_IDS_MAX (1u << 24)
#define SC_OPT_DEPTH_MAX 2000u

/* ---- sets of attribute ids (ids.c) ---- */
static inline bool sc_ids_has(const struct sc_ids *s, uint32_t id) { return id / 64 < s->n && s->w[id / 64] >> (id % 64) & 1; }
SC_NODISCARD bool sc_ids_add(struct sc_arena *a, struct sc_ids *s, uint32_t id); /* false: out of memory */
SC_NODISCARD bool sc_ids_add_all(struct sc_arena *a, struct sc_ids *s, const struct sc_ids *more);
SC_NODISCARD bool sc_ids_add_out(struct sc_arena *a, struct sc_ids *s, const struct sc_logical *n);
void sc_ids_remove(struct sc_ids *s, const struct sc_ids *less);
bool sc_ids_meet(const struct sc_ids *a, const struct sc_ids *b);
bool sc_ids_within(const struct sc_ids *a, const struct sc_ids *b); /* every member of a is in b */
bool sc_ids_empty(const struct sc_ids *s);

struct sc_exprs { /* a list, as SC_VEC */
    const struct sc_expr **v;
    size_t n, cap;
};

/* ---- expressions (expr.c) ---- */
/* Attributes that e refers to: its own columns, and those that subqueries in it take from here. Attributes of farther
 * queries (SC_X_OUTER outside a subquery of e) come with `outer`, which may be NULL. */
struct sc_error *sc_opt_refs(struct sc_opt *o, const struct sc_expr *e, struct sc_ids *columns, struct sc_ids *outer);
bool sc_opt_has_subquery(const struct sc_expr *e);
/* May be run on rows where the query would not have run it: sc_expr_is_safe, and subqueries that cannot fail by row. */
bool sc_opt_is_movable(const struct sc_expr *e);
static inline bool sc_opt_can_fail(const struct sc_expr *e) { return !sc_expr_is_safe(e); }
/* Splits nested ANDs, or ORs; appends to `to`. */
SC_NODISCARD bool sc_opt_split(struct sc_arena *a, const struct sc_expr *e, struct sc_exprs *to);
SC_NODISCARD bool sc_opt_split_or(struct sc_arena *a, const struct sc_expr *e, struct sc_exprs *to);
/* AND or OR over a list; of an empty one the neutral literal. */
const struct sc_expr *sc_opt_join_bool(struct sc_arena *a, enum sc_fn fn, const struct sc_expr *const *v, size_t n);
bool sc_opt_contains(const struct sc_exprs *l, const struct sc_expr *e);
/* Has putting expressions in place of columns made one too large? Through a chain of projections it would double at each. */
bool sc_opt_outgrows(const struct sc_expr *was, const struct sc_expr *now);
bool sc_opt_is_true(const struct sc_expr *e);
bool sc_opt_is_false(const struct sc_expr *e); /* or null: as a condition both drop the row */
const struct sc_expr *sc_opt_attr(struct sc_arena *a, const struct sc_attr *t); /* a column expression */
const struct sc_expr *sc_opt_null(struct sc_arena *a, const struct sc_type *t);
const struct sc_expr *sc_opt_case(struct sc_arena *a, const struct sc_expr *when, const struct sc_expr *then, const struct sc_expr *otherwise);
/* first(value) by a position, which is SC_POSITION_ARGS expressions. NULL if out of memory. */
struct sc_expr *sc_opt_first_by_position(struct sc_arena *a, const struct sc_expr *value, const struct sc_expr *const *position);
bool sc_opt_may_be_key(const struct sc_expr *e); /* an equality without a literal side or a subquery */
/* Is e an equality of something over `left` only and something over `right` only? Then its sides in that order; else left is NULL. */
struct sc_equi {
    const struct sc_expr *left, *right;
    bool null_safe; /* <=> */
};
struct sc_error *sc_opt_equi(struct sc_opt *o, const struct sc_expr *e, const struct sc_ids *left, const struct sc_ids *right, struct sc_equi *ret);

/* Replaces attribute from[i].id by to[i], in columns and in what subqueries take from here. */
struct sc_subst {
    const struct sc_attr *from;
    const struct sc_expr *const *to;
    uint32_t n;
    bool outer; /* replaces SC_X_OUTER (outside subqueries of the expression) instead of columns */
    const struct sc_hash_index *by_id; /* of `from`; may be NULL */
};
struct sc_error *sc_opt_subst(struct sc_opt *o, const struct sc_expr *e, const struct sc_subst *s, const struct sc_expr **ret);

/* ---- plans (tree.c); constructors return NULL when memory is exhausted ---- */
const struct sc_logical *sc_opt_filter(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *const *preds, size_t n);
const struct sc_logical *sc_opt_project(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *const *exprs, const struct sc_attr *out,
                                        uint32_t n);
const struct sc_logical *sc_opt_join(struct sc_opt *o, enum sc_join_type type, const struct sc_logical *l, const struct sc_logical *r,
                                     const struct sc_expr *condition);
const struct sc_logical *sc_opt_mark_join(struct sc_opt *o, const struct sc_logical *l, const struct sc_logical *r, const struct sc_expr *condition,
                                          bool null_aware, const struct sc_expr **ret_mark);
const struct sc_logical *sc_opt_aggregate(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *const *exprs, const struct sc_attr *out,
                                          uint32_t n, uint32_t n_groups);
/* Borrows exprs (n_sets times n) and out. */
const struct sc_logical *sc_opt_expand(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr **exprs, uint32_t n_sets, struct sc_attr *out, uint32_t n);
/* fns: SC_X_WINDOW, borrowed; own: their attributes. */
const struct sc_logical *sc_opt_window(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr **fns, const struct sc_attr *own, uint32_t n);
/* own: the place, then the element, or key and value. */
const struct sc_logical *sc_opt_generate(struct sc_opt *o, const struct sc_logical *child, const struct sc_expr *list, bool outer, const struct sc_attr *own, uint32_t n_own);
const struct sc_logical *sc_opt_limit(struct sc_opt *o, const struct sc_logical *child, uint64_t limit, uint64_t offset);
const struct sc_logical *sc_opt_empty(struct sc_opt *o, const struct sc_logical *like); /* no rows, the output of `like` */
/* `n` over other children; the output is derived anew where it comes from them. */
const struct sc_logical *sc_opt_with_children(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *const *children);
/* Replaces *plan by a copy of `node` over it, with its columns. */
struct sc_error *sc_opt_put_above(struct sc_opt *o, struct sc_logical node, const struct sc_logical **plan);
bool sc_opt_passes_on(const struct sc_logical *n); /* a projection that only leaves columns out */
const struct sc_logical *sc_opt_below_passing(const struct sc_logical *n); /* the first node that is not such */
bool sc_opt_has_join(const struct sc_logical *n);
/* Is it a join whose comparison tells null from false? That must not be simplified or added to. */
bool sc_opt_compares_nulls(const struct sc_logical *n);
bool sc_opt_is_cheap_scan(const struct sc_relation *r); /* it skips the columns that nobody reads, and needs no parsing */
bool sc_opt_same_out(const struct sc_logical *a, const struct sc_logical *b); /* same attributes in the same order */
/* Gives `n` the output of `like`, by a projection when it differs. Attributes of `like` must be in n's output. */
const struct sc_logical *sc_opt_shape(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical *like);
/* n with more columns behind its own. */
struct sc_error *sc_opt_extend(struct sc_opt *o, const struct sc_logical *n, const struct sc_expr *const *exprs, const struct sc_attr *attrs, size_t count,
                               const struct sc_logical **ret);

/* Applies `fn` to every expression of one node. */
typedef struct sc_error *(*sc_opt_expr_fn)(struct sc_opt *o, const struct sc_expr *e, void *ctx, const struct sc_expr **ret);
struct sc_error *sc_opt_map_exprs(struct sc_opt *o, const struct sc_logical *n, sc_opt_expr_fn fn, void *ctx, const struct sc_logical **ret);
struct sc_error *sc_opt_node_refs(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *columns); /* of all its expressions */
/* Every node below and at n, children first: `fn` gets it with its children mapped. Subqueries are not entered. */
typedef struct sc_error *(*sc_opt_node_fn)(struct sc_opt *o, const struct sc_logical *n, void *ctx, const struct sc_logical **ret);
struct sc_error *sc_opt_map_plan(struct sc_opt *o, const struct sc_logical *n, sc_opt_node_fn fn, void *ctx, const struct sc_logical **ret);
/* A subquery expression with other left expressions and another plan: `plan` is called once, with the root. */
struct sc_error *sc_opt_map_subquery(struct sc_opt *o, const struct sc_expr *e, sc_opt_expr_fn left, sc_opt_node_fn plan, void *ctx, const struct sc_expr **ret);
/* Attributes of other queries that the plan takes (SC_X_OUTER), nested subqueries counted, less those it defines itself. */
struct sc_error *sc_opt_plan_outer(struct sc_opt *o, const struct sc_logical *n, struct sc_ids *ret);
/* A copy with new ids for every attribute that it defines; out[i] stays at place i. Without subqueries only.
 * Copies of copies grow exponentially, so a statement has a budget. A rule that can do without asks first; beyond a far larger one
 * the statement is refused. */
bool sc_opt_may_copy(const struct sc_opt *o, const struct sc_logical *n, uint32_t times);
struct sc_error *sc_opt_fresh(struct sc_opt *o, const struct sc_logical *n, const struct sc_logical **ret);

/* ---- shared between rules ---- */
/* simplify.c: one expression, folded and simplified. */
struct sc_error *sc_opt_simplify(struct sc_opt *o, const struct sc_expr *e, const struct sc_expr **ret);
/* Every value of `from` has one of its own in `to`, in the same order. */
bool sc_opt_widens(const struct sc_type *from, const struct sc_type *to);
/* outer_join.c: the condition is never true when attribute `id` is null. */
bool sc_opt_rejects_null(const struct sc_expr *e, uint32_t id);
/* grouping/partial.c: may this sum or avg be null although it has had values? Then no rule may take its null for that of no rows. */
bool sc_opt_overflows_to_null(const struct sc_expr *call);
bool sc_opt_calls_python(const struct sc_expr *e); /* python.c */
/* keys.c: are values that are equal as keys the same in all that can be computed from them? Not so 0.0 and -0.0, or collated strings. */
bool sc_opt_is_plain_key(const struct sc_type *t);

#endif
