/* Private to the folder: a session, a statement on its way, and what commands answer with. */
#ifndef SC_SESSION_PRIVATE_H
#define SC_SESSION_PRIVATE_H

#include "base/vec.h"
#include "memory.h"
#include "roles/driver/catalog/functions.h"
#include "roles/driver/catalog/transaction.h"
#include "roles/driver/compiler/parser/ast.h"
#include "session.h"

struct sc_variable {
    struct sc_arena mem;        /* its type, value and default */
    struct sc_var v;
    struct sc_str default_text; /* .n 0: null */
};

struct sc_var_scope { /* the session's, or a script block's */
    struct sc_var_scope *up;
    struct sc_str label;
    uint32_t n, cap;
    struct sc_variable *v; /* malloc'ed */
};

struct sc_resources { /* of ADD */
    struct sc_arena mem;
    SC_VEC(struct sc_str) paths[SC_RESOURCE_KINDS]; /* absolute */
};

struct sc_session {
    struct sc_session_env env;
    struct sc_conf base; /* what the session found out itself: the system's time zone */
    struct sc_conf conf; /* SET */
    struct sc_table_set temporary;
    struct sc_borrowed_views borrowed;
    struct sc_function_set functions; /* temporary ones */
    struct sc_str schema; /* current; malloc'ed */
    char *path;           /* SET PATH (path.c); NULL: the default one */
    uint64_t statements;
    uint64_t seed;        /* of its DataFrames; 0 before the first */
    uint32_t exclusive;   /* running statements that cannot yield the session (sharing.h) */
    struct sc_resources resources;
    const struct sc_python_session *python;
    struct sc_hold python_sources; /* registered data sources (tables/python/registry.h) */
    struct sc_var_scope variables;
    struct sc_var_scope *scope;    /* the innermost: `variables` outside of scripts */
    const struct sc_vars *params;  /* of the text that EXECUTE IMMEDIATE runs */
    const struct sc_vars *next_params; /* for the next statement alone, which takes them before it can wait */
    struct sc_job_owner *owner;        /* sc_session_set_owner */
};

struct sc_result {
    struct sc_arena mem;  /* tree, plans, a command's rows */
    struct sc_statement_memory meter; /* of `mem` */
    struct sc_hold hold;  /* tables and relations that the plan refers to */
    struct sc_schema schema;
    uint8_t style;        /* enum sc_result_style */
    const struct sc_cancel *cancel;
    const struct sc_clock *clock;
    sc_ms start, last;
    uint64_t rows;
    struct sc_query query;
    struct sc_cursor *cursor; /* of a query */
    SC_VEC(struct sc_str) cells; /* of a command: row after row; .p NULL is null */
    size_t next_cell;
    struct sc_arena batch_mem;
    struct sc_batch batch;
    struct sc_result *inner; /* EXECUTE IMMEDIATE, a script: whose rows these are */
};

/* A statement while it is being answered. */
struct sc_run {
    struct sc_session *s;
    struct sc_result *r;
    struct sc_arena *a; /* the result's */
    struct sc_compile_env env;
    struct sc_reader_env reader;
    struct sc_scope scope;
    struct sc_txn txn; /* its lock ends with the statement at the latest */
    struct sc_str text;
    const struct sc_var *variable; /* that the query analysed last refers to */
    bool caches;                   /* the view that it creates keeps its time and random numbers */
    uint64_t cache_clock;          /* when it began */
    SC_VEC(struct sc_fact) facts;
    /* Told of each of its jobs that has succeeded, with the figures of its operators. May be NULL. */
    void (*on_job)(struct sc_run *x, const struct sc_query *job, const struct sc_op_figures *figures, uint32_t n);
    void *on_job_arg;
    struct sc_job_owner *owner, own; /* of its jobs: `own`, unless it is part of an action */
};

/* ---- session.c ---- */
struct sc_result *sc_result_new(struct sc_session *s, const struct sc_cancel *cancel); /* NULL: out of memory */
/* Starts a statement whose plans go to `a`. After success, end it with sc_run_end. */
struct sc_error *sc_run_begin(struct sc_session *s, struct sc_result *r, struct sc_arena *a, struct sc_str text,
                              struct sc_run *x);
void sc_run_end(struct sc_run *x, const struct sc_error *why); /* why NULL: it has succeeded */

/* ---- sharing.c ---- */
bool sc_session_remove_view(struct sc_session *s, struct sc_str name); /* its own, or else a borrowed one */

/* ---- text.c ---- */
/* Puts the values of ${variables} into a statement, as Spark does before it parses. Copies to the arena only what changes. */
struct sc_error *sc_text_expand(const struct sc_conf *conf, struct sc_arena *a, struct sc_str *text);

/* ---- result.c: a command's answer ---- */
/* Names of the columns, at most 8 and a NULL; strings, or booleans when they begin with '?'. A column is
 * nullable if it begins with '~' or gets a null. */
struct sc_error *sc_run_columns(struct sc_run *x, const char *const *names);
/* One cell a column, copied; booleans as "true" and "false". */
struct sc_error *sc_run_row(struct sc_run *x, const struct sc_str *cells);

/* ---- variables.c ---- */
void sc_var_scope_clear(struct sc_var_scope *s);
struct sc_error *sc_vars_of(struct sc_arena *a, const struct sc_var_scope *s, const struct sc_vars **ret);
/* A new variable with a value of type `from`; type NULL: the value's. */
struct sc_error *sc_var_add(struct sc_run *x, struct sc_var_scope *s, struct sc_str name, const struct sc_type *from, const struct sc_value *v,
                            const struct sc_type *type, struct sc_str default_text);
/* Values for the variables named, converted to their types; all are found before the first one changes. */
struct sc_error *sc_vars_assign(struct sc_run *x, const struct sc_ast_name *names, uint32_t n, const struct sc_schema *from, const struct sc_value *v);
struct sc_error *sc_vars_targets(struct sc_run *x, const struct sc_ast_name *names, uint32_t n, struct sc_variable **ret);

/* The only row of a query for `wanted` variables; nulls when it has none. ASSIGNMENT_ARITY_MISMATCH before it runs, ROW_SUBQUERY_TOO_MANY_ROWS. */
struct sc_error *sc_run_one_row(struct sc_run *x, const struct sc_ast_statement *s, uint32_t wanted, const struct sc_schema **ret_schema, struct sc_value **ret);
/* A row of n expressions. */
struct sc_error *sc_run_values(struct sc_run *x, const struct sc_ast_expr *const *e, uint32_t n, const struct sc_schema **ret_schema, struct sc_value **ret);
bool sc_ast_has_query(const struct sc_ast_expr *e);

/* ---- query.c ---- */
/* Analyses a query, asking the catalog as often as the analyzer needs. */
struct sc_error *sc_run_analyze(struct sc_run *x, const struct sc_ast_query *q, const struct sc_logical **ret);
/* The same for a relation that is to be kept (sc_analyze_relation). */
struct sc_error *sc_run_analyze_relation(struct sc_run *x, const struct sc_ast_rel *r, struct sc_analysis *ret);
/* The same for an INSERT, whose rows become those of the table. */
struct sc_error *sc_run_analyze_insert(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_target *to, const struct sc_logical **ret);
/* The table's column that column i of a plan is: its comment, and its type where that is char(n) or varchar(n), which queries see as a
 * string. Both as column i has them when it is none. */
struct sc_str sc_run_comment(const struct sc_logical *plan, uint32_t i);
const struct sc_type *sc_run_declared_type(const struct sc_logical *plan, uint32_t i);
struct sc_error *sc_run_query(struct sc_run *x, const struct sc_ast_query *q);
/* Runs a plan for a command: its rows, or with `to` the list of the files that they went to. The cursor is the caller's to close. */
struct sc_error *sc_run_job(struct sc_run *x, const struct sc_logical *analyzed, const struct sc_write *to, const struct sc_buckets *buckets, struct sc_cursor **ret);
struct sc_error *sc_run_explain(struct sc_run *x, const struct sc_ast_statement *s);

/* ---- path.c ---- */
struct sc_error *sc_run_path(struct sc_run *x); /* fills in x->env.path and x->scope.path */
struct sc_error *sc_run_set_path(struct sc_run *x, struct sc_str value);
struct sc_error *sc_run_check_path(struct sc_run *x, struct sc_str value); /* of spark.sql.defaultPath */

/* ---- names.c ---- */
/* Computes the names that IDENTIFIER() stands for: *s becomes a copy if there are any. */
struct sc_error *sc_run_names(struct sc_run *x, const struct sc_ast_statement **s);
/* The table or view of a name in a statement; TABLE_NOT_FOUND. */
struct sc_error *sc_run_find(struct sc_run *x, const struct sc_ast_name *n, const struct sc_table **ret);
/* The same for changing it: unless it is temporary, the catalog is locked first. */
struct sc_error *sc_run_find_locked(struct sc_run *x, const struct sc_ast_name *n, const struct sc_table **ret);
/* Locks the catalog, and gives what it has under t's name now; NULL if nothing. */
struct sc_error *sc_run_current(struct sc_run *x, const struct sc_table *t, const struct sc_table **ret);
/* Stores a table or view under its name, in the session or in the catalog. TABLE_EXISTS unless a flag says otherwise. */
struct sc_error *sc_run_store(struct sc_run *x, const struct sc_table *t, bool or_replace, bool if_not_exists);
/* Takes a name apart: schema (the current one when not said) and last part. CATALOG_NOT_FOUND for another catalog. */
struct sc_error *sc_run_split(struct sc_run *x, const struct sc_ast_name *n, struct sc_str *schema, struct sc_str *name);
/* The name of a schema: its last part; the current one when n is 0. Checks that it exists. */
struct sc_error *sc_run_schema(struct sc_run *x, const struct sc_ast_name *n, struct sc_str *ret);
struct sc_error *sc_run_not_found(struct sc_run *x, const struct sc_ast_name *n);
/* A relative path of a local file as an absolute one: executors work in folders of their own. */
struct sc_error *sc_run_absolute(struct sc_run *x, struct sc_str *path);
/* The same for a path as the user wrote it, which without a scheme is one of fs.defaultFS. */
struct sc_error *sc_run_locate(struct sc_run *x, struct sc_str *path);
/* SHOW … LIKE: * for any text, | between alternatives, case ignored. */
bool sc_pattern_match(struct sc_str pattern, struct sc_str s);

/* ---- columns.c ---- */
struct sc_error *sc_run_check_name(struct sc_str name, struct sc_error_place at); /* of a table, view or schema that is to be */
/* DEFAULT e, as the catalog keeps it; an error unless it is constant and goes into the type. `statement`: for messages. */
struct sc_error *sc_run_default(struct sc_run *x, const char *statement, struct sc_str column, const struct sc_type *type, const struct sc_ast_expr *e, struct sc_str *ret);
/* Strings without a collation of their own get the default one; 0: none. */
/* x, session.x or system.session.x, of a temporary VIEW or FUNCTION that is being made. */
struct sc_error *sc_run_temporary_name(const char *kind, const struct sc_ast_name *n, struct sc_str *ret);
struct sc_error *sc_run_collate(struct sc_arena *a, uint16_t collation, const struct sc_type **t); /* create.c */
/* PARTITIONED BY (a, b) moves the columns of these names to the end; CLUSTERED BY is checked. */
struct sc_error *sc_run_partition_by(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t);
/* Can the table's format hold its columns? */
struct sc_error *sc_run_check_types(struct sc_run *x, const struct sc_table *t);

/* ---- views ---- */
/* The session's settings as views and functions keep them (compile.h, sc_routine). */
struct sc_error *sc_run_settings(struct sc_run *x, struct sc_str *ret); /* settings.c */
/* What was analysed last is to outlive the session: it cannot refer to the session's own variables, views and functions. */
struct sc_error *sc_run_check_lasting(struct sc_run *x, const char *obj, const char *name, struct sc_error_place at); /* create.c */
/* After the new query of the view `old` was analysed: RECURSIVE_VIEW when it reads it. */
struct sc_error *sc_run_check_cycle(struct sc_run *x, const struct sc_table *old, struct sc_error_place at); /* create.c */
/* What CREATE VIEW … WITH METRICS says, into t, and the query for the view's columns. */
struct sc_error *sc_run_metric_view(struct sc_run *x, const struct sc_ast_create *c, struct sc_table *t, const struct sc_ast_query **ret); /* metric_view.c */
/* The columns of the view t, as its query gives them; `given`: names and comments that were said for them, or NULL. */
struct sc_error *sc_run_view_columns(struct sc_run *x, const struct sc_ast_column *given, const struct sc_logical *plan, struct sc_error_place at,
                                     struct sc_table *t); /* create.c */
/* SELECT * FROM t, analysed. */
struct sc_error *sc_run_analyze_whole(struct sc_run *x, const struct sc_table *t, const struct sc_logical **ret); /* describe.c */

/* ---- commands ---- */
struct sc_error *sc_run_create(struct sc_run *x, const struct sc_ast_statement *s);   /* create.c */
struct sc_error *sc_run_drop(struct sc_run *x, const struct sc_ast_statement *s);     /* drop.c */
/* The last part of a schema's name; an error of class `cls` if more than the catalog precedes it. */
struct sc_error *sc_run_schema_name(struct sc_run *x, const struct sc_ast_name *n, enum sc_error_class cls, struct sc_str *ret); /* create.c */
struct sc_error *sc_run_insert(struct sc_run *x, const struct sc_ast_statement *s);   /* insert.c */
struct sc_error *sc_run_truncate(struct sc_run *x, const struct sc_ast_statement *s); /* insert.c */
struct sc_error *sc_run_alter(struct sc_run *x, const struct sc_ast_statement *s);    /* alter.c */
struct sc_error *sc_run_modify(struct sc_run *x, const struct sc_ast_statement *s);   /* insert.c */
struct sc_error *sc_run_analyze_table(struct sc_run *x, const struct sc_ast_statement *s); /* analyze.c */
struct sc_error *sc_run_show(struct sc_run *x, const struct sc_ast_statement *s);     /* show.c */
struct sc_error *sc_run_describe(struct sc_run *x, const struct sc_ast_statement *s); /* describe.c */
/* "signature - description" of a built-in function; .p NULL: there is none of that name. */
struct sc_error *sc_run_function_usage(struct sc_run *x, struct sc_str name, struct sc_str *ret); /* describe_function.c */
struct sc_error *sc_run_describe_function(struct sc_run *x, const struct sc_ast_statement *s); /* describe_function.c */
bool sc_run_setting(const struct sc_run *x, const char *key, bool otherwise); /* a boolean of unregistered.def */
struct sc_error *sc_run_set(struct sc_run *x, const struct sc_ast_statement *s);      /* settings.c */
struct sc_error *sc_run_reset(struct sc_run *x, const struct sc_ast_statement *s);    /* settings.c */
struct sc_error *sc_run_use(struct sc_run *x, const struct sc_ast_statement *s);      /* session.c */
struct sc_error *sc_run_create_function(struct sc_run *x, const struct sc_ast_statement *s); /* functions.c */
struct sc_error *sc_run_drop_function(struct sc_run *x, const struct sc_ast_statement *s);   /* functions.c */
struct sc_error *sc_run_refresh_function(struct sc_run *x, const struct sc_ast_name *n);     /* functions.c */
struct sc_error *sc_run_routine_fact(struct sc_run *x, const struct sc_fact_request *what, struct sc_fact *ret); /* functions.c */
struct sc_error *sc_run_declare(struct sc_run *x, const struct sc_ast_statement *s);       /* variables.c */
struct sc_error *sc_run_assign(struct sc_run *x, const struct sc_ast_statement *s);        /* variables.c */
struct sc_error *sc_run_drop_variable(struct sc_run *x, const struct sc_ast_statement *s); /* variables.c */
struct sc_error *sc_run_execute(struct sc_run *x, const struct sc_ast_statement *s);       /* execute.c */
struct sc_error *sc_run_script(struct sc_run *x, const struct sc_ast_statement *s);        /* script.c */
/* Columns of a table or view, declared or as its files have them. In the run's arena. */
struct sc_error *sc_run_table_columns(struct sc_run *x, const struct sc_table *t, const struct sc_table_column **ret, uint32_t *ret_n);
/* The query for a column's histogram; NULL: it gets none. */
const char *sc_run_histogram_query(struct sc_run *x, const struct sc_table *t, const struct sc_table_column *c); /* histogram.c */
/* What descriptions share: options by key, a path with its scheme, how a view follows its tables. */
struct sc_error *sc_run_sorted(struct sc_run *x, const struct sc_option *v, uint32_t n, struct sc_option **ret);
struct sc_error *sc_run_location(struct sc_run *x, struct sc_str path, struct sc_str *ret);
const char *sc_run_view_mode(const struct sc_table *t);
struct sc_str sc_run_table_type(const struct sc_table *t);
/* What SHOW TABLE EXTENDED tells of one. */
struct sc_error *sc_run_table_information(struct sc_run *x, const struct sc_table *t, struct sc_str *ret);
struct sc_error *sc_run_partition_information(struct sc_run *x, const struct sc_ast_statement *s, const struct sc_table *t, struct sc_str *ret);
struct sc_error *sc_run_show_create(struct sc_run *x, const struct sc_table *t);      /* describe.c */
struct sc_error *sc_run_show_serde(struct sc_run *x, const struct sc_table *t);       /* show_serde.c; t has a SerDe */
bool sc_run_needs_serde_syntax(const struct sc_table *t); /* would USING and OPTIONS describe another table? */
struct sc_error *sc_run_load(struct sc_run *x, const struct sc_ast_load *s);           /* load.c */
struct sc_error *sc_run_resources(struct sc_run *x, const struct sc_ast_resources *s); /* resources.c */

#endif
