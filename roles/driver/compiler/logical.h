/* Logical plans: what the analyzer makes, the optimiser rewrites and the physical planner consumes.
 *
 * Every column of every node is an attribute with an id that is unique in the query; expressions refer to attributes by id
 * (SC_X_COLUMN.col), so nodes can be moved without renumbering. Nodes are immutable once built, in the plan's arena; a
 * relation that occurs twice gets fresh ids for each occurrence. */
#ifndef SC_COMPILER_LOGICAL_H
#define SC_COMPILER_LOGICAL_H

#include "relation.h"

enum sc_logical_op {
#define SC_LOGICAL(id, ...) SC_L_##id,
#include "logical_ops.def"
#undef SC_LOGICAL
};

/* Where an operator's output columns come from. */
enum sc_logical_output {
    SC_L_OUTPUT_OWN,      /* it lists them itself */
    SC_L_OUTPUT_CHILD,    /* exactly its child's */
    SC_L_OUTPUT_APPENDED, /* its child's, then its own */
    SC_L_OUTPUT_JOINED,   /* its children's, by the join type */
};

/* How it reads its children. */
enum sc_logical_input {
    SC_L_INPUT_BY_ID,       /* through its expressions and the columns that it passes on */
    SC_L_INPUT_BY_POSITION, /* every column, whole and in order */
};

/* What the order of its input rows means to it. */
enum sc_logical_order {
    SC_L_ORDER_PASSES,   /* matters only if the order of its output does */
    SC_L_ORDER_NEEDS,    /* may change its result */
    SC_L_ORDER_DISCARDS, /* never matters */
};

enum sc_logical_trait {
    SC_L_SUBSET = 1,            /* returns some of its child's rows, unchanged and each at most once */
    SC_L_KEEPS_EMPTY = 2,       /* returns no rows when all its children are empty */
    SC_L_ROW_BY_ROW = 4,        /* treats each row on its own: a filter on the child's columns may run first */
    SC_L_COPIES_ROWS = 8,       /* stores or repeats rows: unused columns are cut off below it */
    SC_L_NONDETERMINISTIC = 16, /* may return other rows when it runs again, whatever its expressions are */
    SC_L_KEEPS_LAYOUT = 32,     /* what it makes of a partition is that partition, in an order that follows from its input's */
    SC_L_ANNOTATES = 64,        /* only tells the planner something: its rows are its child's, in the same layout */
};

struct sc_logical_info { /* a row of logical_ops.def */
    const char *name;
    const char *sql;
    enum sc_logical_output output;
    enum sc_logical_input input;
    enum sc_logical_order order;
    unsigned traits; /* enum sc_logical_trait */
    bool has_exprs;
};

enum sc_partitioning {
    SC_PARTITIONING_ROUND_ROBIN,
    SC_PARTITIONING_HASH,     /* pmod(hash(keys), n), as in Spark; the keys' directions mean nothing */
    SC_PARTITIONING_RANGE,    /* ranges of the keys' order, of about equal row counts */
    SC_PARTITIONING_COALESCE, /* at most n, made of adjacent input partitions */
    SC_PARTITIONING_BY_ID,    /* pmod(key, n) of one INT key; 0 for NULL */
};

struct sc_logical_repartition {
    enum sc_partitioning how;
    uint32_t n;     /* at most SC_REPARTITION_MAX; 0: spark.sql.shuffle.partitions, and small ones are merged */
    bool rebalance; /* small partitions are merged whatever n is, and oversized ones are split */
    struct sc_sort_key *keys; /* HASH, RANGE, BY_ID: at least one */
    uint32_t n_keys;
    bool is_implicit; /* as in sc_repartition */
    /* RANGE: the last key orders nothing. It is a DOUBLE in [0, 1), whose least values select the sample. */
    bool has_sample_key;
};

/* In order of precedence, when both sides of a join have one. */
enum sc_join_hint {
    SC_JOIN_HINT_BROADCAST,
    SC_JOIN_HINT_MERGE,
    SC_JOIN_HINT_SHUFFLE_HASH,
    SC_JOIN_HINT_REPLICATE,
};

struct sc_logical_hint {
    enum sc_join_hint strategy;
    const char *text; /* as in BROADCAST(t), for EXPLAIN and warnings */
};

struct sc_logical {
    uint8_t op;
    uint32_t n_out;
    struct sc_attr *out;
    uint32_t n_children;
    const struct sc_logical **children;
    union {
        struct {
            const struct sc_relation *rel;
            uint32_t *columns;                   /* out[i] is column columns[i] of rel->schema */
            const struct sc_fact_request *table; /* how a plan that is kept asks for its table again; NULL: it is none */
            struct sc_split *splits;             /* as the provider chose them, after optimization; NULL until then */
            uint32_t n_splits;
            uint32_t n_numbered; /* if the provider has numbered them: with those that it skipped */
            /* Where each split has only rows of one bucket, which is pmod(hash(out[bucket_column]), n_buckets); else 0. */
            uint32_t n_buckets, bucket_column;
            const uint32_t *buckets; /* by split */
            const struct sc_logical *lineage; /* the analyzed plan whose cached rows these are, or NULL */
            const struct sc_frequent_column *frequent; /* frequent.h; NULL: none are known */
            bool is_unordered;                /* operators above it restore the order that the lineage states */
        } relation;
        struct { const struct sc_value **rows; uint64_t n_rows; } values;
        struct { int64_t start, end, step; uint32_t partitions; /* 0: any */ } range;
        struct { const struct sc_expr **preds; uint32_t n_preds; } filter;
        struct {
            const struct sc_expr **exprs; /* PROJECT, AGGREGATE: out->n of them */
            uint32_t n_groups;
            uint32_t n_recovered; /* an analyzed PROJECT: its last so many columns were added for operators above it */
            bool pads_chars; /* an analyzed PROJECT: out[i] is its child's column i with CHAR values padded */
        } exprs;
        struct { uint8_t type; bool null_aware; const struct sc_expr *condition; } join; /* enum sc_join_type; NULL: cross */
        struct {
            struct sc_sort_key *keys;
            uint32_t n_keys;
            bool local; /* within each partition */
            uint32_t n_ranges;              /* if its keys were sampled, after optimization; else 0 */
            const struct sc_expr *range_id; /* an INT below n_ranges that ascends with the keys */
        } sort;
        struct sc_logical_repartition repartition;
        struct sc_logical_hint hint;
        struct { uint32_t n_partitions; } pin;
        struct { int64_t levels, rows; uint32_t number; } recurse; /* most rounds and rows; < 0: any number */
        struct { uint32_t number; } round;                         /* of the Recurse node */
        struct { const struct sc_expr **exprs; uint32_t n_sets; } expand;
        struct { const struct sc_expr **fns; uint32_t n; uint64_t most; } window; /* most: of fns[0], a rank, as in sc_plan; 0: all */
        struct { uint64_t limit, offset; } limit;
        struct { const struct sc_expr *list; bool outer; } generate; /* outer: a row of nulls for lists that are null or empty */
        struct { const struct sc_str *words, *files; uint32_t n, n_files; } script; /* as in sc_plan */
        struct { struct sc_str name, record; bool is_deterministic; } python_map; /* as in sc_python_function */
        struct { const struct sc_expr **calls; uint32_t n; } python_eval;
        struct sc_str native; /* as in sc_plan */
        struct {
            const struct sc_expr *time; /* a column */
            int64_t delay_ms;
            const struct sc_state_op *op; /* NULL outside a micro-batch */
        } watermark;
        struct { const struct sc_expr **keys; uint32_t n_keys; bool within_watermark; } deduplicate;
        /* is_partial: only the partial aggregation that precedes op, over op->n_keys keys and then the arguments */
        struct { const struct sc_state_op *op; bool is_partial; } stateful;
    };
};

/* Static; never NULL. */
const struct sc_logical_info *sc_logical_info(const struct sc_logical *n);
bool sc_logical_is(const struct sc_logical *n, enum sc_logical_trait trait);
/* SC_L_KEEPS_LAYOUT, where that depends on the node too. */
bool sc_logical_keeps_layout(const struct sc_logical *n);
/* Must the input of n keep its partitions and order, given whether its output must? */
bool sc_logical_pins_input(const struct sc_logical *n, bool is_pinned);
/* Is it true of any expression of the node itself? */
bool sc_logical_any_expr(const struct sc_logical *n, bool (*test)(const struct sc_expr *e));
/* Does the node itself return the same rows whenever it gets the same rows in the same order? */
bool sc_logical_is_deterministic(const struct sc_logical *n);
/* May a job of its own compute it once more, for a sample? Streaming state would change, and a program may do anything. */
bool sc_logical_can_run_again(const struct sc_logical *n);
/* Is its result the same set of rows for any order of its input? For an AGGREGATE or a WINDOW. */
bool sc_logical_ignores_order(const struct sc_logical *n);
/* The position of an attribute in n->out; n->n_out: it has none. */
uint32_t sc_logical_position(const struct sc_logical *n, uint32_t id);
/* The position in n->out of the first column that is not simply its child's. Not for joins. */
uint32_t sc_logical_first_own(const struct sc_logical *n);

/* Replaces each expression of *n, the caller's own copy of a node, by what `fn` makes of it. Changed lists are copied
 * into `a`. */
typedef struct sc_error *(*sc_logical_expr_fn)(const struct sc_expr *e, void *ctx, const struct sc_expr **ret);
struct sc_error *sc_logical_map_exprs(struct sc_arena *a, struct sc_logical *n, sc_logical_expr_fn fn, void *ctx);

enum sc_subquery_kind { SC_SUB_SCALAR, SC_SUB_EXISTS, SC_SUB_IN };

/* A JOIN may be lateral: its right side then refers to columns of the left one as SC_X_OUTER, until the optimiser's rule for
 * subqueries. */

/* In an expression of kind SC_X_SUBQUERY. `plan` refers to columns of the enclosing query as SC_X_OUTER with their
 * attribute id. NOT is outside, as SC_F_NOT. The optimiser turns all of them into joins. */
struct sc_subquery {
    uint8_t kind;
    bool aggregates; /* for the analyzer: it refers to an aggregate of the enclosing query */
    const struct sc_logical *plan;
    uint32_t n_left;
    const struct sc_expr **left; /* IN: as many as plan->n_out, of equal types */
};

static inline const struct sc_logical *sc_logical_below_projections(const struct sc_logical *n) {
    while (n->op == SC_L_PROJECT)
        n = n->children[0];
    return n;
}

/* Is it a Python function of groups that takes their rows, which it has partitioned and sorted by the keys? */
bool sc_logical_sorts_groups(const struct sc_logical *n);

#endif
