/* What the analyzer's files share. Read in this order: the statement's state (sc_an), where a query stands (sc_around),
 * what a relation offers (sc_source), what an expression sees (sc_frame), what it becomes (sc_typed).
 *
 * Expressions of a query block are first resolved over its FROM; grouping (aggregates.c) and sorting (order.c) rewrite them
 * afterwards. An attribute that is passed on unchanged keeps its id through Project and Aggregate, so that subqueries, which
 * refer to it from below as SC_X_OUTER, need no rewriting. */
#ifndef SC_ANALYZER_ANALYZER_H
#define SC_ANALYZER_ANALYZER_H

#include "base/map.h"
#include "base/name_index.h"
#include "base/vec.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/compiler/analyzer/expression/label.h"
#include "roles/driver/compiler/compile.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/compiler/parser/ast.h"

struct sc_zone;

#define SC_AN_NODES_MAX 100000u       /* plan nodes: most common table expressions are expanded where they are used */
#define SC_AN_EXPR_NODES_MAX 2000000u /* nodes of one expression: CASE x WHEN … shares x in the syntax tree */
#define SC_AN_VIEW_DEPTH_MAX 100u
#define SC_AN_RESOLVED_DEPTH_MAX 10000u /* DataFrames that are built on each other; the compiler recurses that deep */
#define SC_AN_NO_ALIAS "__auto_generated_subquery_name" /* what Spark calls a subquery in a FROM that has no name */

struct sc_an_view { /* a view's text, parsed once */
    const struct sc_fact *fact;
    const struct sc_ast_statement *statement;
};

struct sc_an_routine { /* a function's text, parsed once */
    const struct sc_routine *routine;
    const struct sc_ast_statement *statement;
};

struct sc_typed;

struct sc_an_sub { /* a subquery and the columns of its enclosing block that it uses, inner subqueries included */
    const struct sc_subquery *sub;
    uint32_t n_refs;
    const struct sc_expr *const *refs;
    const struct sc_ast_select *select; /* the block that it stands in */
    uint64_t print;            /* of its text */
    bool negated;              /* an IN under NOT */
    bool is_volatile;          /* another value each time */
    bool of_function;          /* in the body of one that the block calls */
    struct sc_typed *resolved; /* the whole expression */
};

struct sc_an_char { /* a column of char(n) */
    uint32_t attr, length;
};

/* The columns that a relation with a plan ID had, and those of its inputs: what df.a is resolved by. */
struct sc_lineage_ref {
    const struct sc_lineage *node;
    uint32_t shift; /* added to the attribute ids in it and below it */
    bool is_aliased; /* the qualifiers in it are out of sight */
};

struct sc_lineage {
    uint32_t plan_id;
    bool by_position, replaces; /* as sc_ast_rel's */
    uint32_t n_cols, n_inputs;
    const struct sc_column *cols;
    const struct sc_lineage_ref *inputs;
    const struct sc_lineage *renumbers; /* in place of inputs: the same relation and columns with other ids (doubling.c) */
};

struct sc_an_missing { /* a column that a block names though its FROM has projected it away */
    const struct sc_source *from;
    struct sc_attr attr;
    const struct sc_logical *leaf; /* the relation that gets it as its _metadata; NULL: some node has it */
    const char *file_field; /* it is this field of `_metadata` in whichever tables the rows come from; else NULL */
    const struct sc_field *metadata_column; /* it is this one of the leaf's metadata_columns; else NULL */
};

struct sc_an_indexed { /* columns that a block looks names up in, and that stay as they are meanwhile */
    const struct sc_column *cols;
    uint32_t n;
    struct sc_hash_index by_name;
    struct sc_an_indexed *up; /* of the blocks around */
};

struct sc_an_doubling { /* of the sc_resolved that the plan includes (doubling.c) */
    uint32_t n_inputs;
    uint32_t n_before;          /* the most doublings of any */
    uint32_t oldest_of_largest; /* the least oldest_plan_id of those that have so many */
    bool doubles;               /* two of those have the same */
};

struct sc_an {
    struct sc_arena *a;
    const struct sc_compile_env *env;
    const struct sc_compile_env *session_env; /* set once `env` has been that of a view or function */
    const struct sc_facts *facts;
    const struct sc_zone *zone;    /* by sc_an_zone: most statements need none, and it is read from a file */
    bool has_zone;
    struct sc_lattice types;       /* also tells ANSI and case sensitivity */
    uint32_t next_id;              /* of attributes */
    uint64_t n_seeds;              /* given to rand() and kin */
    uint32_t n_open_views;         /* whose text is being analyzed */
    uint32_t n_volatile;           /* calls of such functions */
    uint32_t n_nodes;
    uint32_t n_repeated;           /* of these, in further uses of common table expressions and views */
    struct sc_map definitions;     /* how often each of those is named (shared.c) */
    const struct sc_var *variable; /* of the session, that the query refers to */
    uint32_t n_rounds;             /* Recurse nodes */
    bool asks_origin;              /* something is said of the files that rows come from (origin.c) */
    bool asks_metadata_columns;    /* one of a table format's hidden columns is named (origin.c) */
    bool asks_stream_origin;       /* only the files of streaming sources count for that */
    SC_VEC(struct sc_an_view) views;
    SC_VEC(struct sc_an_sub) subs;
    SC_VEC(struct sc_an_routine) routines;
    SC_VEC(struct sc_fact_request) needs;
    SC_VEC(struct sc_an_char) chars;
    struct sc_an_join_hints *join_hints; /* of the SELECT whose FROM is being resolved (hints.c); NULL: none */
    SC_VEC(struct sc_lineage_ref) inputs; /* relations that are resolved while the ones above them are not yet */
    SC_VEC(struct sc_an_missing) missing;
    struct sc_an_indexed *indexed;
    SC_VEC(const struct sc_fact_request *) tables; /* of the catalog, that the plan reads */
    SC_VEC(const struct sc_permit *) permits; /* that the plan depends on, if it is kept */
    uint32_t depth;                       /* of the deepest sc_resolved that the plan includes */
    SC_VEC(struct sc_str) view_names;              /* as an sc_resolved's `views` */
    struct sc_str root_view;                       /* likewise */
    struct sc_an_doubling doubling;
    struct sc_map dataframe_subplans;     /* their copies, which all relations that have them share (resolved.c) */
    bool keeps;                           /* the result is an sc_resolved */
    const struct sc_ast_rel *root;        /* of that result */
    bool reads_clock;
    bool trying; /* implicit casts give null for what they cannot cast: arguments of try_add and its kin */
};

struct sc_an_mode { /* what a view's or a function's own settings change (settings.c) */
    const struct sc_compile_env *env;
    struct sc_lattice types;
    const struct sc_zone *zone;
    bool has_zone;
    uint64_t n_seeds;
};
struct sc_lattice sc_an_lattice(struct sc_arena *a, const struct sc_conf *conf);
/* From here on these settings count; empty: nothing changes. Every call, a failed one too, is followed by sc_an_leave_settings. */
struct sc_error *sc_an_enter_settings(struct sc_an *an, struct sc_str settings, struct sc_an_mode *was);
/* The same, unless spark.sql.legacy.useCurrentConfigsForView gives views the session's settings. */
struct sc_error *sc_an_enter_view_settings(struct sc_an *an, struct sc_str settings, struct sc_an_mode *was);
void sc_an_leave_settings(struct sc_an *an, const struct sc_an_mode *was);
const struct sc_compile_env *sc_an_session_env(const struct sc_an *an);
/* Records in a new call or cast the settings that it needs when it runs: executors know only the session's zone. */
void sc_an_bind_settings(const struct sc_an *an, struct sc_expr *e);
bool sc_an_depends_on_zone(const struct sc_expr *e); /* the call or cast itself, not its arguments */

struct sc_frame;
struct sc_cte_scope;
struct sc_sets;
struct sc_grouping;

/* Where a query stands: what its table names and outer references can mean. */
struct sc_around {
    const struct sc_cte_scope *ctes; /* innermost first */
    struct sc_frame *outer;          /* the expression that holds it; NULL at the top */
    struct sc_str schema;            /* of unqualified tables */
    uint32_t cte_depth;              /* in how many definitions of common table expressions */
    bool lasting;                    /* in a view that outlives the session: it sees nothing temporary */
    struct sc_str definer;           /* as in sc_fact_request */
    uint32_t view_depth;             /* > 0: places are those of a view's text, not the statement's */
};

struct sc_an_round { /* a common table expression that refers to itself */
    const struct sc_attr *rows; /* while its recursive part is resolved: the columns of the rows that came last */
    uint32_t n;
    uint32_t number;            /* of the Recurse node */
};

struct sc_cte_use {
    bool used;
    uint64_t n_seeds; /* when it was first named: rand() in it begins from there each time, so that all its uses have the same rows */
};

struct sc_cte_scope {
    const struct sc_ast_cte *cte;
    const struct sc_cte_scope *up;
    struct sc_around around; /* what its own query sees */
    struct sc_cte_use *use;
    struct sc_an_round *round;
};

/* One column of a relation, as names reach it. */
struct sc_column {
    struct sc_attr attr;
    struct sc_str qualifier[3]; /* catalog, schema, table: the last n_qualifier are set */
    uint8_t n_qualifier;
    bool hidden;                /* a key of JOIN … USING: only its qualified name reaches it, and * leaves it out */
    bool time_window;           /* what window() stands for: * leaves it out */
    bool origin;                /* _metadata: hidden, but for who names it */
    bool is_metadata_column;    /* with `origin`: not _metadata, but one of its relation's hidden.metadata */
    bool measure;               /* of a metric view: only measure() reads it (metrics.c) */
    bool is_replacement;        /* fillna() or replace() has put it in the place of the column that had its qualifier */
    uint32_t same;              /* columns with the same number are the same value: no ambiguity between them */
    /* Spark's expression ID: equal in all DataFrames that have the column without an alias in between, also in the
     * copies that a self-join makes. 0: none. */
    uint64_t identity;
};

/* A relation: its plan, which may have further columns in another order, and the columns that it shows. */
struct sc_source {
    const struct sc_logical *plan;
    uint32_t n;
    struct sc_column *cols;
    uint32_t n_origin; /* of a plain SELECT: the columns _metadata of its FROM, which the plan has too (origin.c) */
    struct sc_column *origin;
    const struct sc_an_metrics *metrics; /* a metric view, itself: what measure() knows of it; NULL: none */
};

struct sc_resolved {
    struct sc_source source; /* the visible columns come first */
    struct sc_lineage_ref lineage;
    uint32_t next_id, n_nodes, n_rounds, depth;
    uint32_t n_doublings;    /* how often a DataFrame was combined with itself on the way to this one (doubling.c) */
    uint32_t oldest_plan_id; /* among the sources of its most doubled part: equal ones tell a common descent */
    bool reads_clock;
    const char *time_zone; /* of the session when it was analyzed */
    uint32_t n_chars, n_tables, n_views, n_permits;
    const struct sc_permit *const *permits;
    const struct sc_an_char *chars;
    const struct sc_fact_request *const *tables;
    const struct sc_str *views; /* the names of those that it reads, without their schemas */
    struct sc_str root_view;    /* the one that it is, as spark.table() gives it; else empty */
};

/* Makes the columns of `to`, which lies in `a` and is not shared yet, the same attributes as those of `from`. */
struct sc_error *sc_resolved_adopt_columns(struct sc_arena *a, const struct sc_resolved *from,
                                           const struct sc_resolved *to);

/* A resolved expression with the name that Spark would generate for it. */
struct sc_typed {
    const struct sc_expr *e;
    const struct sc_label *label;
    struct sc_error_place at;
    const struct sc_label *shown; /* its name as a column of a result, when that is not the label; NULL: it is */
};

struct sc_item { /* of a select list */
    struct sc_typed x;
    struct sc_str name;
    bool aliased; /* a column of its own, though it may be equal to another */
    bool unnamed; /* as an attribute's */
    bool lateral; /* it names an item before it */
    const struct sc_expr *list; /* a generator's column: what that goes through; else NULL */
    const struct sc_field *declared; /* as an attribute's; NULL: that of the column that it is */
};

enum sc_clause { SC_CL_NONE, SC_CL_SELECT, SC_CL_QUALIFY, SC_CL_WHERE, SC_CL_ON, SC_CL_GROUP, SC_CL_HAVING, SC_CL_ORDER, SC_CL_CONSTANT };

struct sc_an_args { /* what a function's parameters stand for */
    const struct sc_routine *routine;
    const struct sc_typed *v;
    struct sc_frame *caller;
    struct sc_an_fresh {
        const struct sc_ast_expr *x; /* an argument with a subquery, whose plan can stand in one place only; else NULL */
        bool used;                   /* v[i] has been handed out: from now on x is resolved anew */
    } *fresh;
    const struct sc_compile_env *env; /* the caller's settings, */
    struct sc_lattice types;          /* under which that is done */
};

/* One query block as an expression of it sees it. */
struct sc_an_vars;

struct sc_frame {
    struct sc_an *an;
    struct sc_around around;       /* for subqueries; around.outer is the enclosing block */
    const struct sc_source *from;  /* NULL: no columns */
    uint8_t clause;                /* enum sc_clause */
    bool is_dataframe_join;        /* its plan is widened afterwards, as that of a SELECT is */
    bool negated;                  /* the next IN (query) stands under NOT */
    bool in_aggregate;
    bool in_filter;                /* of that aggregate */
    bool in_window;                /* in a call with OVER, or in its window */
    bool in_pivot;                 /* whose groups are the columns that no aggregate names */
    const char *routine;           /* set when a SQL function was called: its quoted name */
    bool has_aggregate;            /* set when one was resolved */
    bool has_lateral;              /* set when a select item named another */
    uint32_t n_items;              /* select list so far: aliases */
    const struct sc_item *items;
    struct sc_hash_index *items_by_name; /* may be NULL */
    const struct sc_source *grouped; /* HAVING, ORDER BY: those columns of the FROM that are grouped by, or NULL */
    SC_VEC(const struct sc_expr *) outer_refs; /* columns of this block that subqueries in it refer to */
    const struct sc_an_args *args;             /* in the body of a function */
    const struct sc_ast_select *select;        /* with the named windows, or NULL */
    size_t first_sub;                          /* of an->subs: those before may be of the same text, in another use of a view */
    const struct sc_ast_expr *shared;          /* the x of CASE x WHEN …, resolved once */
    struct sc_typed shared_typed;
    const struct sc_an_vars *vars;             /* parameters of the lambdas around the expression, innermost first */
};

struct sc_call {
    struct sc_frame *f;
    const struct sc_ast_expr *ast;
    enum sc_fn fn;
    uint8_t mode;            /* enum sc_expr_mode */
    bool takes_lambda;
    bool is_wrapped;         /* for sc_an_unwrap_collected */
    uint32_t n;
    struct sc_typed *args;   /* typing rules replace args[i].e by casts; labels stay */
    bool collated;           /* its strings have been brought to … */
    uint16_t collation;      /* … this collation */
    const struct sc_expr *filter;
    const struct sc_label *label;
    struct sc_typed *within; /* ORDER BY of WITHIN GROUP */
    uint32_t n_within;
    const struct sc_expr *e; /* the result */
    const uint32_t *written; /* of struct(): which of ast->args each of args came from; a star gives several */
};

/* ---- analyze.c ---- */
struct sc_logical *sc_an_node(struct sc_an *an, enum sc_logical_op op, const struct sc_logical *const *children, uint32_t n_children,
                              const struct sc_attr *out, uint32_t n_out); /* copies the arrays; NULL: no memory */
struct sc_error *sc_an_too_big(const struct sc_an *an);
struct sc_error *sc_an_project(struct sc_an *an, const struct sc_logical *child, const struct sc_expr *const *exprs, const struct sc_attr *out,
                               uint32_t n, const struct sc_logical **ret);
/* Projects the plan's first n columns, and e as `attr` behind them. */
struct sc_error *sc_an_add_column(struct sc_an *an, uint32_t n, const struct sc_attr *attr, const struct sc_expr *e, const struct sc_logical **plan);
/* One Filter for all conjuncts of a condition. */
struct sc_error *sc_an_filter(struct sc_an *an, const struct sc_logical *child, const struct sc_expr *condition, const struct sc_logical **ret);
/* Makes the plan put out exactly the columns shown, in order and under their names. */
struct sc_error *sc_an_exact(struct sc_an *an, struct sc_source *s);
struct sc_error *sc_an_check_set(struct sc_an *an, const struct sc_logical *plan); /* can its rows be compared, as sets do? */
/* Removes duplicate rows; the columns keep their ids. */
struct sc_error *sc_an_distinct(struct sc_an *an, const struct sc_logical *child, const struct sc_logical **ret);
struct sc_attr sc_an_attr(struct sc_an *an, struct sc_str name, const struct sc_type *t, bool nullable); /* with a fresh id */
const struct sc_expr *sc_an_column(struct sc_an *an, const struct sc_attr *a);
struct sc_error *sc_an_unsupported(const char *feature, struct sc_error_place at);
const char *sc_an_quote(struct sc_an *an, const struct sc_str *parts, uint32_t n); /* `a`.`b` */
const char *sc_an_quote_all(struct sc_an *an, struct sc_names names);              /* `a`, `b` */
const char *sc_an_type(struct sc_an *an, const struct sc_type *t);                 /* "INT", with the quotes, as errors show types */
const char *sc_an_sql(struct sc_an *an, const struct sc_label *l);                 /* "(a + 1)", likewise */
const char *sc_an_ordinal(uint32_t i);                                             /* from 0: first, second … */
bool sc_an_name_eq(const struct sc_an *an, struct sc_str x, struct sc_str y);
/* Whether `name` means position i: as above, unless that yields to another (sc_names_yield). */
bool sc_an_name_means(const struct sc_an *an, struct sc_names names, uint32_t i, struct sc_str name);
struct sc_error_place sc_an_place(const struct sc_frame *f, struct sc_error_place at); /* for errors while running */

/* ---- functions/routines.c ---- */
/* The error for a SQL function in a place where Spark takes none; NULL if `routine`, a frame's, is NULL. */
struct sc_error *sc_an_no_routine(const char *routine, const char *place, struct sc_error_place at);

/* ---- needs.c ---- */
/* Collects into an->needs every table whose facts are missing, through views too. */
struct sc_error *sc_an_collect(struct sc_an *an, const struct sc_ast_query *q, const struct sc_around *around);
bool sc_an_same_request(const struct sc_fact_request *x, const struct sc_fact_request *y);
/* Checks a permit, which outlives the plan and may be NULL, and notes it for a plan that is kept. */
struct sc_error *sc_an_permit(struct sc_an *an, const struct sc_permit *p);
struct sc_error *sc_an_permit_code(struct sc_an *an); /* the user's, also within a view */
/* Where the text of a view or function stands. */
struct sc_around sc_an_inside(const struct sc_fact *f, uint32_t view_depth);
/* Puts SC_L_BARRIER above the plan of a definition, if that reads with another user's rights. */
struct sc_error *sc_an_put_barrier(struct sc_an *an, const struct sc_around *inside, const struct sc_logical **plan);
const struct sc_fact *sc_an_fact(const struct sc_an *an, const struct sc_fact_request *r);
struct sc_error *sc_an_request(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *table, struct sc_fact_request *ret);
const struct sc_cte_scope *sc_an_find_cte(const struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *name);
/* Makes the scopes of a WITH; *ret sees all of them. */
struct sc_error *sc_an_with(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, struct sc_around *ret);
const struct sc_ast_query *sc_an_view_query(const struct sc_an *an, const struct sc_fact *f);

/* The errors for an argument that is not of the required type, and for operands of different types. */
struct sc_error *sc_an_unexpected_type(struct sc_call *c, uint32_t i, const char *required);
struct sc_error *sc_an_different_types(struct sc_call *c);

#endif
