/* The compiler: text in, physical plan out. Pure: no files, sockets, clock, threads or globals; what it needs to know of
 * the world comes in the environment and as catalog facts. Everything it returns lives in the arena given.
 *
 *   parse    text                       -> statements (parser/ast.h)
 *   analyze  statement, env, facts      -> logical plan or command; or the facts it lacks, and is called again
 *   optimize logical plan               -> logical plan without subqueries, pushed down, joins ordered
 *   plan     logical plan, topology     -> stages of physical operators */
#ifndef SC_COMPILER_COMPILE_H
#define SC_COMPILER_COMPILE_H

#include "privileges.h"
#include "relation.h"
#include "roles/common/conf/conf.h"
#include "roles/common/plan/table_names.h"

struct sc_ast_statement; /* parser/ast.h */

/* A variable, or an argument for a parameter: a constant to the analyzer. */
struct sc_var {
    struct sc_str scope;  /* SC_SESSION_SCOPE; else the label of a script's block, maybe empty */
    struct sc_str name;   /* empty: a question mark's */
    const struct sc_type *type;
    struct sc_value value; /* of the physical type sc_phys_of(type) */
};
#define SC_SESSION_SCOPE "session"

/* Is it session.x or system.session.x: how temporary views and functions are told from others? */
static inline bool sc_names_session(const struct sc_str *parts, uint32_t n) {
    return (n == 2 || (n == 3 && sc_str_ieqc(parts[0], "system"))) && sc_str_ieqc(parts[n - 2], SC_SESSION_SCOPE);
}

struct sc_vars {
    const struct sc_vars *up; /* those around, which these hide */
    uint32_t n;
    const struct sc_var *v;
};

struct sc_python_session;

struct sc_opt; /* optimizer/optimizer.h */

struct sc_compile_env {
    const struct sc_conf *conf;  /* spark.sql.* */
    int64_t now_us;              /* when the statement began, microseconds since 1970 UTC */
    uint64_t seed;
    const char *time_zone;       /* IANA */
    struct sc_str schema;        /* current database */
    struct sc_str path;          /* where names without a schema are looked up: see sc_path_next. Empty: in the current schema */
    struct sc_str path_text;     /* as current_path() shows it */
    struct sc_str user;
    struct sc_str groups;         /* the user's, separated by newlines */
    uint16_t collation;           /* of strings that do not say theirs: a view's DEFAULT COLLATION; 0: none */
    const struct sc_vars *vars;   /* NULL: none */
    const struct sc_vars *params; /* for :name and ?, in order; NULL: none */
    const struct sc_warner *warner; /* may be NULL */
    const struct sc_str *files;   /* absolute paths of ADD FILE, for TRANSFORM */
    uint32_t n_files;
    const char *local_properties;           /* as JSON, for Python functions; may be NULL */
    const struct sc_python_session *python; /* python.h; NULL: the session has no Python client */
    /* Gives relations better statistics once their filters are known, before the rules that compare costs. May be NULL. */
    struct sc_error *(*estimate)(void *arg, struct sc_opt *o, const struct sc_logical **plan);
    void *estimate_arg;
    /* Decides on what the plan needs, from a snapshot of the grants. NULL: everything is permitted. */
    struct sc_error *(*check)(const void *arg, const struct sc_permit *p);
    const void *check_arg;
    uint64_t *fired;   /* gets a bit for each row of optimizer/rules.def that changes a plan; may be NULL */
    uint32_t used_ids; /* attribute IDs up to this one are those of an SC_R_PLAN */
};

/* The type of a new table's column: under spark.sql.charAsVarchar, with VARCHAR for CHAR. NULL: out of memory. */
const struct sc_type *sc_char_as_varchar(struct sc_arena *a, const struct sc_conf *conf, const struct sc_type *t);

struct sc_routine_column {
    struct sc_str name;
    const struct sc_type *type;
    struct sc_str default_sql; /* .n 0: none */
    struct sc_str comment;
};

/* A function written in SQL. */
struct sc_routine {
    struct sc_str schema;       /* empty: temporary */
    struct sc_str name, comment;
    uint32_t n_params, n_columns;
    const struct sc_routine_column *params, *columns; /* columns: what a table function returns; none: the query's */
    const struct sc_type *returns; /* NULL: a table */
    bool is_table, body_is_query;
    struct sc_str body;         /* an expression or a query */
    struct sc_str at_schema;    /* where its names are looked up */
    struct sc_str settings;     /* of the session that created it: "key=value", separated as schemas are; empty: today's */
};
/* The settings of a function that is a Java class. Its body is then the class and its JARs, separated as schemas are. */
#define SC_JAVA_ROUTINE "spark.sparkc.java=true"
static inline bool sc_routine_is_java(const struct sc_routine *r) { return sc_str_eqc(r->settings, SC_JAVA_ROUTINE); }
#define SC_READS_DATA SC_PATH_PART "spark.sparkc.readsData=true" /* ends the settings of a function that is declared READS SQL DATA */
#define SC_COLLATION_SETTING "spark.sparkc.collation" /* among those of a view: its DEFAULT COLLATION */
#define SC_CACHED_SETTING "spark.sparkc.cached"       /* likewise, of CACHE TABLE … AS: "now_us seed" of that statement, which hold for good */

/* Several schemas in one string, in the order in which they are searched. Views and functions keep such a string of their own. */
#define SC_PATH_PART "\x1f"
/* Cuts the first schema off; false at the end. */
static inline bool sc_path_next(struct sc_str *path, struct sc_str *ret) {
    const char *part = path->n ? memchr(path->p, SC_PATH_PART[0], path->n) : NULL;
    size_t n = part ? (size_t)(part - path->p) : path->n;
    *ret = (struct sc_str){path->p, n};
    bool more = path->n > 0;
    *path = part ? (struct sc_str){part + 1, path->n - n - 1} : (struct sc_str){0};
    return more;
}
/* The entry that is a namespace of a named catalog, which is then the current one (plan/table_names.h); empty: none is. */
static inline struct sc_str sc_path_namespace(struct sc_str path) {
    for (struct sc_str entry; sc_path_next(&path, &entry);)
        if (sc_is_marked(entry)) return entry;
    return SC_STR("");
}
/* Is a name with this first part one of spark_catalog, whatever the current catalog? */
static inline bool sc_names_session_catalog(struct sc_str first) { return sc_str_ieqc(first, "spark_catalog") || sc_str_ieqc(first, "global_temp"); }
static inline struct sc_str sc_env_path(const struct sc_compile_env *e) { return e->path.n ? e->path : e->schema; }

/* A name that the analyzer could not resolve from the facts it was given. */
struct sc_fact_request {
    struct sc_str parts[3];      /* catalog, schema, name: the last n_parts are set; for files: format, path */
    uint32_t n_parts;
    struct sc_str schema;        /* n_parts 1: where the name is looked up after the temporary views. The current one, or a view's */
    bool is_routine;             /* a function, not a table */
    bool is_bytes;               /* a file whose bytes a function wants: its path is the last part */
    bool is_python_call;         /* with is_bytes: the reply of a call instead, whose last parts are its name and record */
    const struct sc_graph_call *graph; /* with is_bytes: the result of a graph algorithm instead, as `resolved` */
    bool lasting;                /* the name stands in a view that outlives the session: temporary views and functions do not count */
    bool is_path;                /* parquet.`/x` or an unnamed relation of CREATE VIEW … USING */
    bool needs_versions;         /* its options stand for AS OF or table_changes, and are only for a table format */
    bool is_stream;         /* it is read as a streaming source */
    uint32_t n_options;
    const struct sc_option *options; /* t WITH (k = v): for this query, on top of the table's own */
    bool is_of_named_catalog;    /* unless a temporary view has the name. Case matters, and several parts begin with the catalog */
    struct sc_str definer;       /* the owner of the view or function that it stands in, whose rights count; empty: the user's do */
    struct sc_name_parts longer; /* all parts of a table's name that has more than 3; else none */
};

static inline struct sc_name_parts sc_request_name(const struct sc_fact_request *r) {
    return r->longer.n ? r->longer : (struct sc_name_parts){r->parts + 3 - r->n_parts, r->n_parts};
}

/* How a view follows the tables below it when their columns change: WITH SCHEMA … */
enum sc_view_mode {
    SC_VIEW_PLAIN,          /* created with spark.sql.legacy.viewSchemaBindingMode off: as COMPENSATION */
    SC_VIEW_BINDING,        /* types may only get narrower */
    SC_VIEW_COMPENSATION,   /* whatever can be cast is */
    SC_VIEW_TYPE_EVOLUTION, /* types are those of the query */
    SC_VIEW_EVOLUTION,      /* columns too */
};

/* The query of a view, and what it is analyzed under. */
struct sc_view_definition {
    struct sc_str text;
    struct sc_str schema;      /* where its names are looked up */
    struct sc_str settings;    /* of the session that created it, as a routine's */
    struct sc_str metric_text; /* of a metric view: the YAML that `text` was made of; empty: it is none. The query then has the
                                  dimensions, by which it is grouped, and behind them the measures */
    uint8_t mode;              /* enum sc_view_mode */
    bool names_given;          /* the user named the columns */
};

struct sc_view_column {
    struct sc_str name;
    const struct sc_type *type;
    struct sc_str source;   /* name of the query's column */
};

/* A relation that has been analyzed, as later statements can refer to it (SC_R_RESOLVED, sc_fact.resolved). Immutable.
 * It refers to the tree, the facts and the other such relations that it was made of, which must outlive it. */
struct sc_resolved;

struct sc_fact {
    struct sc_fact_request what;
    enum { SC_FACT_ABSENT, SC_FACT_RELATION, SC_FACT_VIEW, SC_FACT_ROUTINE, SC_FACT_BYTES } kind;
    const struct sc_relation *relation;
    const struct sc_routine *routine;
    struct sc_str bytes;
    struct sc_view_definition view;
    const struct sc_resolved *resolved; /* in place of its text, for the view of a DataFrame */
    struct sc_str *view_columns; /* NULL: as the query names them */
    uint32_t n_view_columns;
    const struct sc_view_column *promise; /* in place of view_columns: what the view had when it was created; NULL: unknown */
    bool lasting;                /* the view outlives the session */
    bool of_session;             /* a temporary view that is not global: it is in no schema */
    const struct sc_permit *permit; /* by which it was answered; NULL: none was needed */
    struct sc_str definer;       /* of the requests in this view or function */
    struct sc_name_parts full_name; /* of a table of a named catalog or of Iceberg, which is asked for by name again; else none */
};

struct sc_facts {
    uint32_t n;
    const struct sc_fact *v;
};

/* Parses one statement that begins at text[from]; ret_end: where the next one begins, also on error. Errors carry their place
 * and the statement's text. Settings change the grammar (spark.sql.timestampType, spark.sql.ansi.doubleQuotedIdentifiers …);
 * conf NULL: defaults. PARSE_EMPTY when only blanks and comments are left. The tree refers to nothing of `text`. */
struct sc_error *sc_parse(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text, size_t from,
                          struct sc_ast_statement **ret, size_t *ret_end);
/* The stored query of a view. With spark.sql.legacy.parseQueryWithoutEof, the end of the text may be ignored. */
struct sc_error *sc_parse_view(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text,
                               struct sc_ast_statement **ret);

struct sc_ast_name;
/* a.`b c`: what IDENTIFIER() takes. */
struct sc_error *sc_parse_name(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text, struct sc_ast_name *ret);

struct sc_bound {
    struct sc_str text;
    struct sc_vars left;    /* arguments for the markers that remain, as sc_compile_env.params takes them */
    bool positional, named; /* the text had question marks; it had none, but the :name of an argument */
};
/* Writes the arguments into the markers of the text's first statement, as literals. Those that have none (nulls, floats, times, nested
 * values) keep their marker, as do markers without an argument. Question marks take the arguments in order, whatever their names. */
struct sc_error *sc_bind_markers(struct sc_arena *a, struct sc_str text, const struct sc_vars *args, struct sc_bound *ret);

/* Is the text one expression, which may stand in parentheses within a statement? An error tells where it is none. */
struct sc_error *sc_parse_check(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text);

struct sc_ast_expr;
/* One item of a select list: an expression, maybe with an alias, or a star. */
struct sc_error *sc_parse_expression(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text,
                                     const struct sc_ast_expr **ret);

/* The name itself, or what IDENTIFIER() makes of variables and parameters. `s`: whose it is. */
struct sc_error *sc_analyze_name(struct sc_arena *a, const struct sc_ast_statement *s, const struct sc_ast_name *n, const struct sc_compile_env *env,
                                 struct sc_ast_name *ret);
/* A type that is said where nothing checks lengths: char(n) and varchar(n) in it are an error, or what the settings make of them. */
struct sc_error *sc_unchecked_type(struct sc_arena *a, const struct sc_conf *conf, const struct sc_type **t, struct sc_error_place at);
/* The variable that a name says, and how many of its parts do; NULL: none. */
const struct sc_var *sc_var_find(const struct sc_vars *vars, const struct sc_ast_name *n, uint32_t *ret_parts);

struct sc_ast_query;
/* The error that no column has a name, or, where the word DEFAULT stands inside an expression of the query, that it cannot. */
struct sc_error *sc_default_misplaced(struct sc_error *e, const struct sc_ast_query *q);

/* Does every value of one type fit the other, as Spark's up-cast has it? */
bool sc_up_casts(const struct sc_type *from, const struct sc_type *to);
/* May a value of one type be stored in a column of the other, by the ANSI store assignment rules? */
bool sc_can_store(const struct sc_type *from, const struct sc_type *to);

/* A schema as functions take it: a type such as ARRAY<INT>, or the columns of a struct such as "a INT, b STRING". */
struct sc_error *sc_parse_schema(struct sc_arena *a, const struct sc_conf *conf, struct sc_str text, const struct sc_type **ret);

struct sc_analysis {
    const struct sc_var *variable;         /* one that the query refers to; NULL: it does not */
    const struct sc_logical *plan;         /* NULL while facts are missing */
    const struct sc_resolved *resolved;    /* with it, from sc_analyze_relation */
    uint32_t n_needs;
    struct sc_fact_request *needs;
};

/* Analyses the query of a statement (SELECT, VALUES, the query of CREATE VIEW …). */
struct sc_error *sc_analyze(struct sc_arena *a, const struct sc_ast_statement *s, const struct sc_compile_env *env,
                            const struct sc_facts *facts, struct sc_analysis *ret);

struct sc_ast_rel;
/* Analyzes a relation for later use, at a cost that does not grow with its first SC_R_RESOLVED input. A statement that
 * uses it sees the files that its catalog tables have then, and its own current time; all else stays as it is now.
 * `text` is what the places in `r` refer to. */
struct sc_error *sc_analyze_relation(struct sc_arena *a, const struct sc_ast_rel *r, struct sc_str text,
                                     const struct sc_compile_env *env, const struct sc_facts *facts,
                                     struct sc_analysis *ret);

/* The table that an INSERT writes to. */
struct sc_target_column {
    struct sc_str name;
    const struct sc_type *type;
    struct sc_str default_sql;   /* .p NULL: NULL */
    bool is_required;            /* the query must have it, unless it has a default */
    bool is_partition;           /* for tables/snapshot/insertion.h */
};

struct sc_target {
    const char *name;            /* `spark_catalog`.`s`.`t`: for messages */
    uint32_t n;
    const struct sc_target_column *columns;
    uint32_t n_partition;        /* the last so many */
    bool only_defaults;          /* the query keeps its columns, which the table's provider matches */
    bool has_checked_partition;  /* PARTITION gives constants to any of the columns */
    bool fills_fields;           /* BY NAME: a nullable field that a struct lacks is null */
};

/* Analyses an INSERT: its query, with DEFAULT filled in, and the values of PARTITION (a = 1), become all columns of the table in
 * their order, types and names, by spark.sql.storeAssignmentPolicy. `to` NULL: a directory, which takes the columns as they are. */
struct sc_error *sc_analyze_insert(struct sc_arena *a, const struct sc_ast_statement *s, const struct sc_compile_env *env, const struct sc_facts *facts,
                                   const struct sc_target *to, struct sc_analysis *ret);

struct sc_error *sc_optimize(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env,
                             const struct sc_logical **ret);

struct sc_error *sc_plan_physical(struct sc_arena *a, const struct sc_logical *plan, const struct sc_compile_env *env,
                                  const struct sc_topology *topology, struct sc_query *ret);

/* CLUSTERED BY (columns) SORTED BY (sort) INTO n BUCKETS; columns by their places in the query's output. */
struct sc_buckets {
    uint32_t n, n_columns, n_sort;
    const uint32_t *columns, *sort;
};

/* Puts a WRITE over a query's last stage: its rows go to files, and it answers with their list (sc_written_schema). `b` NULL: no buckets. */
struct sc_error *sc_plan_write(struct sc_arena *a, const struct sc_write *w, const struct sc_buckets *b, struct sc_query *q);

/* "== Analyzed Logical Plan ==" and the like. In `a`; NULL when memory is exhausted. */
const char *sc_logical_explain(struct sc_arena *a, const struct sc_logical *plan);

#endif
