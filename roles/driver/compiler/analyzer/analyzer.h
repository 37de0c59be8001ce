/* What the analyzer's files share. Read in this order: the statement's state (sc_an), where a query stands (sc_around),
 * what a relation offers (sc_source), what an expression sees (sc_frame), what it becomes (sc_typed).
 *
 * Expressions of a query block are first resolved over its FROM; grouping (aggregates.c) and sorting (order.c) rewrite them
 * afterwards. An attribute that is passed on unchanged keeps its id through Project and Aggregate, so that subqueries, which
 * refer to it from below as SC_X_OUTER, need no rewriting. */
#ifndef SC_ANALYZER_ANALYZER_H
#define SC_ANALYZER_ANALYZER_H

#include "base/vec.h"
#include "roles/driver/compiler/analyzer/types/coerce.h"
#include "roles/driver/compiler/analyzer/expression/label.h"
#include "roles/driver/compiler/compile.h"
#include "roles/driver/compiler/parser/ast.h"

struct sc_zone;

#define SC_AN_NODES_MAX 100000u       /* plan nodes: common table expressions are expanded where they are used */
#define SC_AN_EXPR_NODES_MAX 2000000u /* nodes of one expression: CASE x WHEN … shares x in the syntax tree */
#define SC_AN_VIEW_DEPTH_MAX 100u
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

struct sc_an {
    struct sc_arena *a;
    const struct sc_compile_env *env;
    const struct sc_facts *facts;
    const struct sc_zone *zone;    /* by sc_an_zone: most statements need none, and it is read from a file */
    bool has_zone;
    struct sc_lattice types;       /* also tells ANSI and case sensitivity */
    uint32_t next_id;              /* of attributes */
    uint64_t n_seeds;              /* given to rand() and kin */
    uint32_t n_volatile;           /* calls of such functions */
    uint32_t n_nodes;
    const struct sc_var *variable; /* of the session, that the query refers to */
    uint32_t n_rounds;             /* Recurse nodes */
    bool asks_origin;              /* something is said of the files that rows come from (origin.c) */
    SC_VEC(struct sc_an_view) views;
    SC_VEC(struct sc_an_sub) subs;
    SC_VEC(struct sc_an_routine) routines;
    SC_VEC(struct sc_fact_request) needs;
    SC_VEC(struct sc_an_char) chars;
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
void sc_an_leave_settings(struct sc_an *an, const struct sc_an_mode *was);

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
    bool measure;               /* of a metric view: only measure() reads it (metrics.c) */
    uint32_t same;              /* columns with the same number are the same value: no ambiguity between them */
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
    bool negated;                  /* the next IN (query) stands under NOT */
    bool in_aggregate;
    bool in_filter;                /* of that aggregate */
    bool in_window;                /* in a call with OVER, or in its window */
    bool has_aggregate;            /* set when one was resolved */
    bool has_lateral;              /* set when a select item named another */
    uint32_t n_items;              /* select list so far: aliases */
    const struct sc_item *items;
    const struct sc_source *grouped; /* HAVING, ORDER BY: those columns of the FROM that are grouped by, or NULL */
    SC_VEC(const struct sc_expr *) outer_refs; /* columns of this block that subqueries in it refer to */
    const struct sc_an_args *args;             /* in the body of a function */
    const struct sc_ast_select *select;        /* with the named windows, or NULL */
    size_t first_sub;                          /* of an->subs: those before may be of the same text, in another use of a view */
    const struct sc_ast_expr *shared;          /* the x of CASE x WHEN …, resolved once */
    struct sc_typed shared_typed;
    const struct sc_an_vars *vars;             /* parameters of the lambdas around the expression, innermost first */
};

/* ---- the files that rows come from (origin.c) ---- */
struct sc_call;
bool sc_an_asks_origin(const struct sc_ast_expr *x); /* of itself, not of what is in it */
struct sc_error *sc_an_add_origin(struct sc_an *an, const struct sc_relation **rel); /* the relation with a column more, unless it has one of that name */
struct sc_error *sc_an_origin_call(struct sc_call *c);
/* A plain SELECT passes the columns on to the query around it. Appends those of `from` to the arrays, which have room for them. */
struct sc_error *sc_an_pass_origin(struct sc_an *an, const struct sc_source *from, const struct sc_expr **exprs, struct sc_attr *out, uint32_t *n, struct sc_source *ret);
struct sc_error *sc_an_take_origin(struct sc_an *an, struct sc_source *s); /* shows what was passed */

/* ---- analyze.c: errors and plan nodes ---- */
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
const char *sc_an_type(struct sc_an *an, const struct sc_type *t);                 /* "INT", with the quotes, as errors show types */
const char *sc_an_sql(struct sc_an *an, const struct sc_label *l);                 /* "(a + 1)", likewise */
const char *sc_an_ordinal(uint32_t i);                                             /* from 0: first, second … */
bool sc_an_name_eq(const struct sc_an *an, struct sc_str x, struct sc_str y);
struct sc_error_place sc_an_place(const struct sc_frame *f, struct sc_error_place at); /* for errors while running */

/* ---- needs.c ---- */
/* Collects into an->needs every table whose facts are missing, through views too. */
struct sc_error *sc_an_collect(struct sc_an *an, const struct sc_ast_query *q, const struct sc_around *around);
const struct sc_fact *sc_an_fact(const struct sc_an *an, const struct sc_fact_request *r);
struct sc_error *sc_an_request(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *table, struct sc_fact_request *ret);
const struct sc_cte_scope *sc_an_find_cte(const struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *name);
/* Makes the scopes of a WITH; *ret sees all of them. */
struct sc_error *sc_an_with(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, struct sc_around *ret);
const struct sc_ast_query *sc_an_view_query(const struct sc_an *an, const struct sc_fact *f);

/* ---- scope.c ---- */
struct sc_error *sc_an_name(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* Looks only among the columns of the block's FROM. */
struct sc_error *sc_an_in_from(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_star(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t *ret_n, const struct sc_column ***ret);
struct sc_error *sc_an_not_found(struct sc_an *an, const struct sc_source *from, const struct sc_ast_expr *x);
struct sc_error *sc_an_ambiguous(struct sc_an *an, const struct sc_ast_expr *x, const struct sc_column *first, const struct sc_column *second);

/* Do the last n parts of the column's qualifier read `parts`? */
bool sc_an_qualified(const struct sc_an *an, const struct sc_column *c, const struct sc_str *parts, uint32_t n);

/* ---- except.c ---- */
/* Takes the columns that EXCEPT names out of a star's; those of which it names fields stay, */
struct sc_error *sc_an_except(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_column **cols, uint32_t *n);
/* and lose these here: *e is column c. */
struct sc_error *sc_an_except_fields(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_column *c, const struct sc_expr **e);
struct sc_error *sc_an_except_of_struct(struct sc_frame *f, const struct sc_ast_expr *x, const struct sc_expr **e); /* s.* EXCEPT (a, b.c): *e is s */

/* parts[from…] of a name as fields of what the parts before it mean. */
struct sc_error *sc_an_fields(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t from, struct sc_typed *base);
/* s.*, where s is a struct: its fields, each under its name; or t.*, where t is a table of a block around this one; *ret_found: it is either. */
struct sc_error *sc_an_struct_star(struct sc_frame *f, const struct sc_ast_expr *x, uint32_t *ret_n, struct sc_typed **ret, bool *ret_found);

/* ---- expression.c ---- */
struct sc_error *sc_an_expr(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* Resolved, and true or false: for WHERE, ON, FILTER. */
struct sc_error *sc_an_condition(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_in(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* The x of CASE x WHEN …, which the syntax tree repeats in every condition; NULL for the other form. Nested ones make a tree
 * whose paths grow exponentially: resolve or walk it once. */
const struct sc_ast_expr *sc_an_case_operand(const struct sc_ast_expr *x);
/* A constant of a clause like LIMIT or VALUES, evaluated: a literal. */
struct sc_error *sc_an_fold(struct sc_an *an, const struct sc_expr *e, const struct sc_expr **ret);
bool sc_an_is_constant(const struct sc_expr *e);

/* ---- calls.c, rewrite.c, typing.c ---- */
struct sc_call {
    struct sc_frame *f;
    const struct sc_ast_expr *ast;
    enum sc_fn fn;
    uint8_t mode;            /* enum sc_expr_mode */
    bool takes_lambda;
    uint32_t n;
    struct sc_typed *args;   /* typing rules replace args[i].e by casts; labels stay */
    bool collated;           /* its strings have been brought to … */
    uint16_t collation;      /* … this collation */
    const struct sc_expr *filter;
    const struct sc_label *label;
    struct sc_typed *within; /* ORDER BY of WITHIN GROUP */
    uint32_t n_within;
    const struct sc_expr *e; /* the result */
};
/* CURRENT_DATE, USER and kin without parentheses: functions, where no column has the name. */
struct sc_error *sc_an_niladic(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* Types the arguments by the function's rule and builds the node in c->e. */
struct sc_error *sc_an_typing(struct sc_call *c);
/* Resolves the arguments, checks their number and makes the label. */
struct sc_error *sc_an_call_args(struct sc_call *c);
struct sc_error *sc_an_arithmetic(struct sc_call *c); /* the rule of + - * / div % */
struct sc_error *sc_an_check_shares(struct sc_call *c); /* ordered.c: a percentile's second argument is within 0 and 1 */
/* A setting that is true or false. */
bool sc_an_setting(const struct sc_an *an, const char *key, bool otherwise);
struct sc_error *sc_an_by_signature(struct sc_call *c); /* signature.c: the rule of functions that have one */
/* Arguments that were left out and have a default: they show in the call's name. Before it is made. */
struct sc_error *sc_an_fill_defaults(struct sc_call *c);
/* named.c: arguments from `first` on have these names, and go where their parameters stand. */
struct sc_error *sc_an_place_named(struct sc_call *c, const struct sc_str *names, uint32_t first);
struct sc_error *sc_an_has_names(const struct sc_call *c); /* an error when its parameters have none */
struct sc_error *sc_an_check_parameters(struct sc_call *c); /* is one missing of a function whose parameters have names? */
struct sc_error *sc_an_default(struct sc_call *c, uint32_t i, struct sc_typed *ret); /* of argument i, by the signature */
struct sc_error *sc_an_seed(struct sc_call *c, struct sc_typed *ret); /* a literal, another one in each call of a statement */
struct sc_error *sc_an_type_collection(struct sc_call *c); /* collections.c */
struct sc_error *sc_an_uniform(struct sc_call *c);
struct sc_error *sc_an_type_geo(struct sc_call *c); /* geo.c */
struct sc_error *sc_an_type_package(struct sc_call *c); /* packages.c: Avro and Protocol Buffers */
struct sc_error *sc_an_reflect(struct sc_call *c);  /* reflect.c */
struct sc_error *sc_an_type_template(struct sc_call *c); /* templates.c */
struct sc_error *sc_an_type_summary(struct sc_call *c); /* summaries.c */
struct sc_error *sc_an_counted_percentile(struct sc_call *c, const struct sc_type *t); /* percentile(x, share, how often x comes) */
struct sc_error *sc_an_type_top_k(struct sc_call *c);   /* top_k.c */
/* moments.c: arguments and types of dates and times that the session gives, before the call is named. */
struct sc_error *sc_an_session_args(struct sc_call *c, struct sc_str name);
/* to_date and kin where they are casts; *done tells. */
struct sc_error *sc_an_to_moment(struct sc_call *c, bool *done);
struct sc_error *sc_an_extract(struct sc_call *c);
struct sc_error *sc_an_current_time(struct sc_call *c); /* current_time(digits) */
struct sc_error *sc_an_time_arithmetic(struct sc_call *c, bool *done);
/* The node for c's function and arguments as they are. */
struct sc_error *sc_an_build(struct sc_call *c, const struct sc_type *t);
/* A call made of others: the function over these arguments, typed by its rule, with c's mode and place. */
struct sc_error *sc_an_apply(struct sc_call *c, enum sc_fn fn, const struct sc_typed *args, uint32_t n, struct sc_typed *ret);
/* Casts argument i to what the function wants. */
struct sc_error *sc_an_want(struct sc_call *c, uint32_t i, enum sc_want want, const struct sc_type *type);
/* Functions that others replace: by name (between, extract, int …), *ret_done tells whether it is one; or by c->fn (nvl, if). */
bool sc_an_is_rewritten(struct sc_str name); /* will sc_an_rewrite_name know it? */
struct sc_error *sc_an_rewrite_name(struct sc_call *c, struct sc_str name, bool *ret_done);
struct sc_error *sc_an_rewrite(struct sc_call *c);
/* An implicit cast; exact for whole-number literals, nothing when the type is right already. */
struct sc_error *sc_an_cast(struct sc_frame *f, struct sc_typed *x, const struct sc_type *t);
/* As CAST(x AS to) does; `label` is for its errors. */
struct sc_error *sc_an_explicit_cast(struct sc_frame *f, struct sc_typed *x, const struct sc_type *to, enum sc_expr_mode mode,
                                     const struct sc_label *label);
/* Casts all to the type that they have in common; *ret is NULL when there is none. */
struct sc_error *sc_an_unify(struct sc_frame *f, struct sc_typed *const *xs, uint32_t n, const struct sc_type **ret);
/* The error for that. `function` is in lower case. */
struct sc_error *sc_an_diff_types(struct sc_frame *f, struct sc_typed *const *xs, uint32_t n, const char *function, const struct sc_label *sql,
                                  struct sc_error_place at);

/* ---- nested.c: arrays, maps, structs ---- */
struct sc_error *sc_an_field(struct sc_frame *f, struct sc_typed *base, struct sc_str name, struct sc_error_place at); /* the label stays */
struct sc_error *sc_an_field_of(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_subscript(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_row(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_struct_call(struct sc_call *c);
struct sc_error *sc_an_make_struct(struct sc_call *c, const struct sc_str *names); /* of c's arguments */
const struct sc_type *sc_an_map_type(struct sc_an *an, const struct sc_type *key, const struct sc_type *value, bool nullable);
struct sc_error *sc_an_check_map_key(struct sc_call *c, const struct sc_type *key);
struct sc_error *sc_an_type_array(struct sc_call *c);
struct sc_error *sc_an_type_map(struct sc_call *c);
struct sc_error *sc_an_type_struct(struct sc_call *c);
struct sc_error *sc_an_type_item(struct sc_call *c);
struct sc_error *sc_an_type_collect(struct sc_call *c);
struct sc_error *sc_an_type_size(struct sc_call *c);
struct sc_error *sc_an_type_text(struct sc_call *c); /* texts.c */
#define SC_AN_PATH "semi_structured_extract" /* what the parser calls v:a.b */
struct sc_error *sc_an_variant_path(struct sc_call *c);
struct sc_str sc_an_path_name(const struct sc_ast_expr *x); /* of a column that is v:a.b, cast or not; empty for others */
struct sc_error *sc_an_text_rows(struct sc_call *c);  /* its first argument becomes the array of rows */

/* ---- lambda.c ---- */
struct sc_error *sc_an_type_lambda(struct sc_call *c);
struct sc_error *sc_an_no_vars(const struct sc_call *c); /* c->e is computed over rows, outside of the lambdas that it stands in */
uint32_t sc_an_next_var(const struct sc_frame *f); /* the number of the next lambda's first parameter */
struct sc_error *sc_an_var(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found); /* a lambda's parameter */

/* ---- generate.c ---- */
struct sc_generated { /* a generator: the list it goes through, and what it gives */
    const struct sc_expr *list;
    bool outer;
    struct sc_attr own[3];      /* the Generate node's columns behind its child's */
    uint32_t n_own;
    SC_VEC(struct sc_item) cols; /* over those */
    const struct sc_label *label;
    struct sc_error_place at;
};
bool sc_an_is_generator(const struct sc_ast_expr *x); /* an alias of one, too */
struct sc_error *sc_an_generator(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_generated *ret);
struct sc_error *sc_an_select_generator(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_generated *ret); /* its names too */
struct sc_error *sc_an_generate(struct sc_an *an, const struct sc_logical *child, const struct sc_generated *g, const struct sc_logical **ret);
struct sc_error *sc_an_lateral_view(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);
struct sc_error *sc_an_table_generator(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x, struct sc_source *ret);
struct sc_error *sc_an_one_row(struct sc_an *an, struct sc_source *ret); /* without columns */

/* ---- timewindows.c ---- */
struct sc_time_window { /* of a block */
    struct sc_attr column;            /* "window" or "session_window" */
    const struct sc_expr *start, *end; /* a row's own session; NULL: there are none */
};
/* Finds the block's window(…) or session_window(…): its column comes behind those of `from`, and for a window into the plan, too. */
struct sc_error *sc_an_time_windows(struct sc_frame *f, const struct sc_ast_select *b, struct sc_source *from, const struct sc_logical **plan, struct sc_time_window *ret);
/* Once the groups are known: the rows' sessions. With grouping sets those of each row alone, which sc_an_sessions_of_sets merges above the Expand. */
struct sc_error *sc_an_sessions(struct sc_an *an, const struct sc_time_window *w, const struct sc_typed *groups, uint32_t n_groups, const struct sc_sets *sets,
                                const struct sc_logical **plan);
struct sc_error *sc_an_sessions_of_sets(struct sc_grouping *g, const struct sc_logical **plan);
struct sc_error *sc_an_time_window_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_window_time(struct sc_call *c);

/* ---- literal.c ---- */
struct sc_error *sc_an_zone(struct sc_an *an); /* loads an->zone */
struct sc_error *sc_an_typed_text(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_stable(struct sc_frame *f, enum sc_fn fn, const struct sc_expr **ret);
const struct sc_label *sc_an_literal_label(struct sc_an *an, const struct sc_expr *e);
/* A whole number that takes only the digits that it has next to decimals. */
bool sc_an_is_whole_literal(const struct sc_expr *e);
/* 'now', 'today' … as a date or timestamp: *ret is the literal that they mean, or untouched when e is none of them. */
struct sc_error *sc_an_special_time(struct sc_an *an, const struct sc_expr *e, const struct sc_type *t, const struct sc_expr **ret);

/* ---- relation.c, join.c, values.c, setops.c, query.c, select.c ---- */
struct sc_error *sc_an_relation(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);
struct sc_error *sc_an_join(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);
struct sc_error *sc_an_join_on(struct sc_an *an, uint8_t type, const struct sc_logical *left, const struct sc_logical *right,
                               const struct sc_expr *condition, const struct sc_logical **ret); /* type: enum sc_join_type */
struct sc_error *sc_an_values(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);
struct sc_error *sc_an_table_function(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);
bool sc_an_is_row(const struct sc_ast_expr *x); /* (a, b) and struct(a, b) are rows of two columns, in VALUES and before IN (query) */
bool sc_an_gives_table(struct sc_str name); /* range and its like, which stand in a FROM only */
struct sc_error *sc_an_setop(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);
struct sc_error *sc_an_unite(struct sc_an *an, const struct sc_source *in, uint32_t n, const struct sc_logical **ret); /* UNION ALL */
/* INTERSECT ALL or EXCEPT ALL of two sources with equal types. */
struct sc_error *sc_an_multiset(struct sc_an *an, bool except, const struct sc_source *in, const struct sc_logical **ret);
struct sc_error *sc_an_query(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, struct sc_source *ret);
/* `q` has the ORDER BY of this block, or is NULL. The plan may have further columns behind those shown. */
struct sc_error *sc_an_select(struct sc_an *an, const struct sc_around *around, const struct sc_ast_select *s, const struct sc_ast_query *q,
                              struct sc_source *ret);
struct sc_error *sc_an_source_of(struct sc_an *an, const struct sc_logical *plan, struct sc_source *ret); /* columns without qualifiers */

/* ---- asof.c ---- */
/* Turns the right side and the condition (NULL: none) of an ASOF JOIN into those of an ordinary one. */
struct sc_error *sc_an_asof(struct sc_frame *f, const struct sc_ast_expr *match, const struct sc_logical *left, const struct sc_logical **right,
                            const struct sc_expr **on);

/* ---- chars.c ---- */
struct sc_error *sc_an_char_column(struct sc_an *an, uint32_t attr, const struct sc_type *t); /* notes a table's column when it is one */
/* char(n) and varchar(n) are what a table checks when it is written; queries see strings, however deep they lie. NULL: no memory. */
const struct sc_type *sc_an_unsized(struct sc_arena *a, const struct sc_type *t);
struct sc_error *sc_an_char_list(struct sc_an *an, struct sc_typed *v, uint32_t n); /* x IN (a, b …), x first */
struct sc_error *sc_an_char_sides(struct sc_an *an, struct sc_typed *l, struct sc_typed *r);  /* of a comparison: fills up the shorter one */

/* ---- views.c ---- */
/* The columns that a view has, from those that its query gives now. */
struct sc_error *sc_an_promise(struct sc_an *an, const struct sc_fact *f, struct sc_source *s);

/* ---- metrics.c ---- */
/* A metric view in a FROM: a row for each of its source, with its dimensions; its measures wait for groups. */
struct sc_error *sc_an_metric_view(struct sc_an *an, const struct sc_around *around, const struct sc_fact *f, struct sc_source *ret);
/* measure(c): what the view says for c, over the groups of this block. */
struct sc_error *sc_an_measure(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_no_measure(struct sc_an *an, const struct sc_column *c, struct sc_error_place at); /* the error where it is one */

/* ---- insert.c ---- */
/* The rows of an INSERT's query as the table takes them. */
struct sc_error *sc_an_insert(struct sc_an *an, const struct sc_around *around, const struct sc_ast_statement *s, const struct sc_target *to,
                              struct sc_source *ret);

/* ---- order.c ---- */
struct sc_order_key {
    struct sc_typed x;
    bool desc, nulls_last;
};
struct sc_error *sc_an_order_keys(struct sc_frame *f, const struct sc_ast_query *q, struct sc_order_key **ret, uint32_t *ret_n);
struct sc_error *sc_an_sort(struct sc_an *an, const struct sc_logical *child, const struct sc_order_key *keys, uint32_t n,
                            const struct sc_logical **ret);
struct sc_error *sc_an_limit(struct sc_an *an, const struct sc_around *around, const struct sc_ast_query *q, const struct sc_logical **plan);

/* ---- aggregates.c ---- */
struct sc_sets { /* of GROUPING SETS and kin */
    uint32_t n;
    const uint64_t *v; /* bit i: group i is in the set */
};

struct sc_grouping { /* an Aggregate node in the making */
    struct sc_an *an;
    const struct sc_generated *above; /* its columns are made above the groups */
    uint32_t n_groups;
    SC_VEC(const struct sc_expr *) exprs; /* groups, then aggregates */
    SC_VEC(struct sc_attr) out;
    bool after;                 /* HAVING, ORDER BY: a column that is not grouped by is not there at all */
    const struct sc_sets *sets; /* NULL: one, of all groups */
    const struct sc_time_window *time; /* NULL: none */
    uint32_t n_sets_groups;     /* with sets: the groups, before the set's number */
};
/* sets->n is 0 for an ordinary GROUP BY. */
struct sc_error *sc_an_groups(struct sc_frame *f, const struct sc_ast_select *s, struct sc_typed **ret, uint32_t *ret_n, struct sc_sets *sets);
bool sc_an_is_position(const struct sc_an *an, const struct sc_ast_expr *x); /* GROUP BY 2 */
/* The column of the FROM at that position: what |> AGGREGATE groups by. */
struct sc_error *sc_an_input_position(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_group(struct sc_frame *f, const struct sc_ast_select *s, const struct sc_ast_expr *x, struct sc_typed *ret); /* one of them */
struct sc_error *sc_an_group_by(struct sc_grouping *g, const struct sc_typed *groups, uint32_t n);
/* An expression over the FROM as one over the Aggregate: groups and aggregates become its columns. */
struct sc_error *sc_an_regroup(struct sc_grouping *g, struct sc_typed *x);
struct sc_error *sc_an_aggregate(struct sc_grouping *g, const struct sc_logical *child, const struct sc_logical **ret);
bool sc_an_has_aggregate(const struct sc_expr *e);
bool sc_an_has_grouping(const struct sc_expr *e); /* grouping() or grouping_id(), which have a value only over groups */
struct sc_error *sc_an_no_grouping(const struct sc_typed *x);
/* The error for an aggregate, a window function or grouping() that no clause has made a column of. Whoever puts an expression into a plan
 * node asks, so that no placing that the clauses overlook reaches an executor. */
struct sc_error *sc_an_of_row(struct sc_an *an, const struct sc_expr *e);
struct sc_error *sc_an_no_aggregates(struct sc_an *an, const struct sc_typed *x, enum sc_clause clause); /* nor grouping() */

/* ---- alike.c ---- */
bool sc_an_alike(const struct sc_expr *x, const struct sc_expr *y); /* equal, or but for the order of what commutes: a + 1 and 1 + a */

/* ---- collation.c ---- */
struct sc_error *sc_an_collate(struct sc_an *an, struct sc_typed *const *xs, uint32_t n, struct sc_error_place at, uint16_t *ret); /* to one collation */
struct sc_error *sc_an_collate_call(struct sc_call *c, bool known);
const struct sc_type *sc_an_default_string(struct sc_an *an, const struct sc_type *t); /* of a literal or cast; NULL: no memory */
const struct sc_type *sc_an_collated(const struct sc_call *c, const struct sc_type *t); /* what a call of type t has, given its arguments */
struct sc_error *sc_an_type_collate(struct sc_call *c);
struct sc_error *sc_an_key(struct sc_an *an, const struct sc_expr **e); /* what is compared in place of e */
struct sc_error *sc_an_element_keys(struct sc_frame *f, const struct sc_expr **e); /* of an array: its elements' keys; of a string its own */
struct sc_error *sc_an_keys_behind(struct sc_call *c); /* of an array's elements, where they differ from these */
struct sc_error *sc_an_collated_extreme(struct sc_call *c);
struct sc_error *sc_an_key_groups(struct sc_an *an, const struct sc_logical **aggregate);

/* ---- routines.c: functions written in SQL ---- */
void sc_an_routine_request(const struct sc_around *around, const struct sc_ast_name *name, struct sc_fact_request *ret);
const struct sc_routine *sc_an_find_routine(const struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *name);
struct sc_error *sc_an_routine_body(struct sc_an *an, const struct sc_routine *r, const struct sc_ast_statement **ret);
struct sc_error *sc_an_routine_default(struct sc_an *an, const struct sc_routine *r, uint32_t i, const struct sc_ast_statement **ret);
struct sc_error *sc_an_arg(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_routine_call(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_routine_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_expr *x, struct sc_source *ret, bool *ret_found);
bool sc_an_is_builtin(struct sc_str name); /* calls.c */

/* ---- variables.c ---- */
struct sc_error *sc_an_variable(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret, bool *ret_found);
struct sc_error *sc_an_param(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
struct sc_error *sc_an_identifier(struct sc_an *an, const struct sc_around *around, const struct sc_ast_name *n, struct sc_ast_name *ret);
struct sc_error *sc_an_named_table(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel **r); /* resolves IDENTIFIER() */
/* ---- ordered.c ---- */
struct sc_error *sc_an_within_group(struct sc_call *c); /* resolves c->within */
struct sc_error *sc_an_ordered(struct sc_call *c);
struct sc_error *sc_an_plain_mode(struct sc_call *c); /* mode(x, boolean) */      /* the typing rule of percentile, mode, listagg */

/* ---- recursion.c ---- */
bool sc_an_mentions(const struct sc_an *an, const struct sc_ast_query *q, struct sc_str name); /* as a table, however deep */
/* A table that is c: the rows of its last round inside its own recursive part, else all. */
struct sc_error *sc_an_recursive(struct sc_an *an, const struct sc_cte_scope *c, struct sc_error_place at, struct sc_source *ret);
struct sc_error *sc_an_cast_columns(struct sc_an *an, const struct sc_around *around, struct sc_source *s, const struct sc_type *const *types,
                                    struct sc_error_place at); /* setops.c */

/* Where the rows of the last round cannot be: below aggregates, windows, sorts and the optional side of a join. */
struct sc_error *sc_an_no_rounds(const struct sc_an *an, const struct sc_logical *plan, struct sc_error_place at);

/* ---- sample.c ---- */
struct sc_error *sc_an_sample(struct sc_an *an, const struct sc_around *around, const struct sc_ast_sample *s, struct sc_error_place at, struct sc_source *ret);

/* ---- pivot.c ---- */
struct sc_error *sc_an_pivot(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);
struct sc_error *sc_an_unpivot(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);

/* ---- transform.c ---- */
struct sc_error *sc_an_transform(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r, struct sc_source *ret);

/* ---- grouping.c ---- */
struct sc_error *sc_an_grouping_sets(struct sc_frame *f, const struct sc_ast_select *s, struct sc_typed **ret, uint32_t *ret_n, struct sc_sets *sets);
/* What the Aggregate of g reads instead of `child`; g's groups become columns of it. */
struct sc_error *sc_an_expand(struct sc_grouping *g, const struct sc_logical *child, const struct sc_logical **ret);
int64_t sc_an_set_id(const struct sc_grouping *g, uint32_t k);
/* grouping(…) or grouping_id(…) over the Aggregate's output. */
struct sc_error *sc_an_grouping_value(struct sc_grouping *g, const struct sc_expr *e, struct sc_error_place at, const struct sc_expr **ret);

/* ---- window.c ---- */
/* Makes a window function of c->e, a call that OVER follows. */
struct sc_error *sc_an_over(struct sc_call *c);
struct sc_error *sc_an_place_function(struct sc_call *c); /* the typing rule of rank, lag … */
/* A call just made as call OVER (PARTITION BY keys [ORDER BY order] frame). NULL when memory is exhausted, or `call` is. */
const struct sc_expr *sc_an_window_of(struct sc_an *an, struct sc_expr *call, const struct sc_expr *const *keys, uint32_t n, const struct sc_expr *order,
                                      struct sc_frame_spec frame);
bool sc_an_has_window(const struct sc_expr *e);
/* Takes the window functions out of n expressions, which then refer to columns of *ret: `child` below as many Window nodes as needed. */
struct sc_error *sc_an_windows(struct sc_an *an, const struct sc_logical *child, struct sc_typed *const *xs, size_t n, const struct sc_logical **ret);

/* ---- subqueries.c ---- */
struct sc_error *sc_an_subquery(struct sc_frame *f, const struct sc_ast_expr *x, struct sc_typed *ret);
/* The error for columns of the query around this one where a subquery can have none: among its groups, aggregates, windows and sort keys. */
struct sc_error *sc_an_no_outer(struct sc_an *an, const struct sc_typed *x);
/* As sc_expr_walk, and through the left sides of IN (query), which are expressions of the block like any other. */
bool sc_an_walk(const struct sc_expr *e, bool (*visit)(const struct sc_expr *e, void *ctx), void *ctx);
bool sc_an_visit_kind(const struct sc_expr *e, void *ctx); /* sets bit e->kind of a uint32_t */
struct sc_error *sc_an_check_sort_key(struct sc_an *an, const struct sc_typed *x); /* nor subqueries that depend on the row */
/* A subquery whose left side, if it is an IN, has passed through `map`; NULL where that gives NULL, or memory is exhausted. */
const struct sc_expr *sc_an_map_left(struct sc_arena *a, const struct sc_expr *subquery, const struct sc_expr *(*map)(const struct sc_expr *e, void *ctx), void *ctx);
bool sc_an_is_correlated(const struct sc_an *an, const struct sc_expr *subquery);
/* `e` seen from a subquery in the block it belongs to: columns become SC_X_OUTER and are noted there. */
struct sc_error *sc_an_outer(struct sc_frame *block, const struct sc_typed *x, struct sc_typed *ret);
/* c->e, an aggregate of nothing but columns of the block around c->f, as that block's: an SC_X_OUTER to a column of its groups. The
 * block's notes from `before` on came from its arguments; one note of the aggregate, whose col is the column's id, replaces them. */
struct sc_error *sc_an_outer_aggregate(struct sc_call *c, size_t before);

#endif
