/* Logical plans: what the analyzer makes, the optimiser rewrites and the physical planner consumes.
 *
 * Every column of every node is an attribute with an id that is unique in the query; expressions refer to attributes by id
 * (SC_X_COLUMN.col), so nodes can be moved without renumbering. Nodes are immutable once built, in the plan's arena; a
 * relation that occurs twice gets fresh ids for each occurrence. */
#ifndef SC_COMPILER_LOGICAL_H
#define SC_COMPILER_LOGICAL_H

#include "roles/common/formats/format.h"

enum sc_logical_op {
    SC_L_RELATION,  /* a table of files */
    SC_L_VALUES,    /* rows of literals */
    SC_L_RANGE,
    SC_L_FILTER,    /* preds: conjuncts */
    SC_L_PROJECT,   /* exprs[i] gives out[i] */
    SC_L_JOIN,      /* out: left's, then right's (SEMI, ANTI: left's; MARK: left's and the mark) */
    SC_L_AGGREGATE, /* exprs: n_groups groups, then SC_X_AGG; exprs[i] gives out[i]. No groups: one row always */
    SC_L_SORT,
    SC_L_LIMIT,
    SC_L_RECURSE,   /* children: what it begins with, and what each round makes of the rows before it; out[i] from column i of both */
    SC_L_ROUND,     /* inside the second child of a Recurse: the rows of the last round */
    SC_L_EXPAND,    /* each row n_sets times: exprs[s * n_out + i] gives out[i] of set s */
    SC_L_WINDOW,    /* fns: SC_X_WINDOW over one partitioning and order; out: the child's, then the functions' */
    SC_L_UNION,     /* UNION ALL: out[i] from column i of every child; types are equal */
    SC_L_GENERATE,  /* a row for each element of a list: out has the child's columns, the place from 0, the element (a map: key, value) */
    SC_L_SCRIPT,    /* lines of text, its one column, that a program makes of those of its child */
    SC_L_OP_COUNT
};

struct sc_attr {
    uint32_t id;
    struct sc_str name;
    const struct sc_type *type;
    bool nullable;
    bool unnamed; /* its name was made of an expression's text: no name for a column of a view */
};

/* A table as the catalog knows it: made outside the compiler, immutable, shared between queries by reference. */
struct sc_relation {
    struct sc_str name;        /* qualified, for messages */
    struct sc_str format;
    struct sc_option *options;
    uint32_t n_options;
    struct sc_schema schema;   /* declared, or the files' own */
    const bool *in_folders;    /* a column: it stands in the names of folders (formats/folders.h). NULL: none does */
    const struct sc_str *comments; /* per column of the schema, as declared; NULL: none */
    uint64_t analyzed_rows;    /* as ANALYZE TABLE counted them, where the files are still the same; 0: unknown */
    const uint64_t *distinct;  /* per column, from there too; 0: unknown. NULL: none */
    uint32_t n_files;
    struct sc_file_facts *files; /* splits and statistics, in order of path */
};

struct sc_logical {
    uint8_t op;
    uint32_t n_out;
    struct sc_attr *out;
    uint32_t n_children;
    const struct sc_logical **children;
    union {
        struct { const struct sc_relation *rel; uint32_t *columns; } relation; /* out[i] is column columns[i] of rel->schema */
        struct { const struct sc_value **rows; uint64_t n_rows; } values;
        struct { int64_t start, end, step; } range;
        struct { const struct sc_expr **preds; uint32_t n_preds; } filter;
        struct { const struct sc_expr **exprs; uint32_t n_groups; } exprs;     /* PROJECT, AGGREGATE: out->n of them */
        struct { uint8_t type; bool null_aware; const struct sc_expr *condition; } join; /* enum sc_join_type; NULL: cross */
        struct { struct sc_sort_key *keys; uint32_t n_keys; } sort;
        struct { int64_t levels, rows; uint32_t number; } recurse; /* most rounds and rows; < 0: any number */
        struct { uint32_t number; } round;                         /* of the Recurse node */
        struct { const struct sc_expr **exprs; uint32_t n_sets; } expand;
        struct { const struct sc_expr **fns; uint32_t n; uint64_t most; } window; /* most: of fns[0], a rank, as in sc_plan; 0: all */
        struct { uint64_t limit, offset; } limit;
        struct { const struct sc_expr *list; bool outer; } generate; /* outer: a row of nulls for lists that are null or empty */
        struct { const struct sc_str *words; uint32_t n; } script;   /* the program and its arguments */
    };
};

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

#endif
