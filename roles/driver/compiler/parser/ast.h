/* The unresolved tree: what the parser makes of SQL text, and what other front ends (the C API, Spark Connect) build without
 * text. Nothing here is looked up or typed: the analyzer decides names, types and coercion.
 *
 *   statement -> query -> relation -> expression
 *
 * Nodes are immutable once built and live in one arena together with copies of all strings. A node may be shared by several
 * parents (CASE x WHEN … repeats x), so the tree is to be read, never annotated. Optional parts are NULL or count 0.
 * Depth is at most SC_AST_DEPTH_MAX, counted through expressions, relations and queries alike, so recursion over it is safe.
 *
 * Places are byte ranges in the statement's own text (sc_ast_statement.text): the original spelling of any node is
 * sc_ast_text(statement, node->at).
 *
 * Kinds that the analyzer does not know are to be refused as UNSUPPORTED_FEATURE: new kinds are added at the end. */
#ifndef SC_PARSER_AST_H
#define SC_PARSER_AST_H

#include "roles/common/plan/specs.h"
#include "roles/driver/compiler/bucketing.h"
#include "roles/driver/compiler/privileges.h"

#define SC_AST_DEPTH_MAX 1000u

struct sc_ast_expr;
struct sc_ast_rel;
struct sc_ast_column;
struct sc_ast_query;
struct sc_ast_window;
struct sc_relation; /* ../logical.h */
struct sc_logical;
struct sc_resolved; /* ../compile.h */
struct sc_python_function; /* ../python.h */

/* A function of roles/common/native with its model. */
struct sc_ast_native {
    struct sc_str bound;           /* as sc_native_bind makes it */
    const struct sc_type *returns; /* of a map or fold: a struct of its columns */
};

/* A dotted name as written, back quotes taken off, case kept: `db`.t -> {"db", "t"}. */
struct sc_ast_name {
    uint32_t n;                            /* parts; 0: no name */
    uint32_t quoted;                       /* bit i: parts[i] stood in quotes, so it is no keyword (ALL, CURRENT_DATE …) */
    const struct sc_str *parts;
    const struct sc_ast_expr *identifier;  /* IDENTIFIER(expr), unless it is a literal: the name is this constant string's value, then n is 0 */
    struct sc_error_place at;
};

/* ---- expressions ----------------------------------------------------------------------------------------------- */

enum sc_ast_expr_kind {
    SC_A_COLUMN,        /* name: a column, possibly qualified, possibly followed by fields of a struct: a.b.c */
    SC_A_STAR,          /* name: its qualifier (n 0: bare *); more->except; args[0], an ALIAS: stands for the column of its name. Also count(*)'s argument */
    SC_A_LITERAL,       /* type, value: of the physical type sc_phys_of(type); NULL has type void. Negative numbers are
                         * literals too: -1 */
    SC_A_TYPED_TEXT,    /* DATE '…', TIMESTAMP '…', TIMESTAMP_NTZ '…', TIMESTAMP_LTZ '…', TIME '…': type, value.s as written.
                         * The analyzer reads it: zone, 'now' and 'today' are its; INVALID_TYPED_LITERAL when malformed */
    SC_A_CALL,          /* name, args, form, distinct, more: functions and operators alike; see below */
    SC_A_CAST,          /* args[0] to type; try_cast */
    SC_A_CASE,          /* args: when, then, when, then, …, [else]. CASE x WHEN v is x = v already */
    SC_A_IN,            /* args[0] among args[1…] */
    SC_A_ROW,           /* (a, b, …) of two or more: a struct; args may be ALIAS */
    SC_A_SUBQUERY,      /* query: scalar */
    SC_A_EXISTS,        /* query */
    SC_A_IN_QUERY,      /* args[0], which may be a ROW, among the rows of query */
    SC_A_FIELD,         /* args[0].name.parts[0], where args[0] is no plain name: f(x).a, (a).b */
    SC_A_SUBSCRIPT,     /* args[0][args[1]] */
    SC_A_ALIAS,         /* args[0] AS name.parts[0], or AS (name.parts…) of a generator: in select lists, struct(), ROW, GROUP BY */
    SC_A_NAMED_ARG,     /* name.parts[0] => args[0]: in calls only */
    SC_A_LAMBDA,        /* name: the parameters, args[0]: the body */
    SC_A_PARAM,         /* name.parts[0]: :name; n 0: a question mark, numbered by `ordinal` from 0 */
    SC_A_TABLE_ARG,     /* TABLE(query) as an argument of a table function: query, more->over: PARTITION BY, ORDER BY */
    SC_A_KIND_COUNT
};

/* How a call was written. Only generated column names and messages need it.
 *
 * Operators are calls named by their sign in lower case: + - * / % div & | ^ ~ << >> >>> || = != < <= > >= <=> and or not
 * like ilike rlike between isnull isnotnull; == is =, <> is !=. A unary minus or plus is "negative" or "positive".
 *   and, or        two or more args: the whole chain a AND b AND c. Spark names it as the balanced tree: the first half (rounded
 *                  up) and the rest, each again so
 *   like, ilike    third arg: the ESCAPE character, a string literal
 *   like any, like all, ilike any, ilike all, not like any, not like all, not ilike any, not ilike all: value, then patterns
 *   x NOT LIKE y, NOT IN, NOT BETWEEN: "not" over the positive form
 *   IS [NOT] TRUE, FALSE     <=> with a boolean literal, [under "not"]
 *   IS [NOT] UNKNOWN         isnull, isnotnull
 *   IS [NOT] DISTINCT FROM   <=> [under "not" when there is no NOT]
 * Syntax of its own:
 *   EXTRACT(f FROM x)        extract('f', x)
 *   SUBSTRING(x FROM p FOR n)   substring(x, p, n)
 *   TRIM([BOTH] [c] FROM x)  trim(x[, c]); LEADING: ltrim, TRAILING: rtrim
 *   POSITION(a IN b)         position(a, b)
 *   OVERLAY(x PLACING r FROM p FOR n)   overlay(x, r, p, n)
 *   DATEADD(unit, n, x) and kin         timestampadd('unit', n, x);  DATEDIFF(unit, a, b): timestampdiff('unit', a, b)
 *   x COLLATE name           collate(x, 'name')
 *   x:path                   semi_structured_extract(x, 'path')
 *   CURRENT_DATE and kin without parentheses: current_date(), unless the input has a column of that name */
enum sc_ast_form {
    SC_FORM_CALL,     /* f(a, b) */
    SC_FORM_OPERATOR, /* sign or word between or before operands */
    SC_FORM_KEYWORD,  /* syntax of its own, from the list above */
};

enum sc_ast_nulls { SC_NULLS_DEFAULT, SC_NULLS_IGNORE, SC_NULLS_RESPECT };

struct sc_ast_sort {
    const struct sc_ast_expr *expr;
    bool desc;
    bool nulls_last; /* Spark's default applied: ascending puts nulls first, descending last */
    struct sc_error_place at;
};

/* Rarer parts of STAR, CALL and TABLE_ARG. */
struct sc_ast_more {
    const struct sc_ast_expr *filter;    /* FILTER (WHERE …) */
    uint8_t nulls;                       /* enum sc_ast_nulls: IGNORE NULLS, inside or behind the parentheses */
    uint32_t n_within;                   /* WITHIN GROUP (ORDER BY …) */
    const struct sc_ast_sort *within;
    const struct sc_ast_window *over;    /* OVER …: a window function */
    uint32_t n_except;                   /* * EXCEPT (a, s.b) */
    const struct sc_ast_name *except;
    struct sc_str pattern;               /* STAR: only columns whose whole name fits this regular expression; .p NULL: all */
    bool single_partition;               /* TABLE_ARG … WITH SINGLE PARTITION */
    const struct sc_field *declared;     /* ALIAS: the column's comment and metadata, in place of those that it inherits */
    const struct sc_lineage_ref *owner;  /* COLUMN with a plan_id: the lineage of that DataFrame, if it is known */
    bool is_dropped;                     /* COLUMN with an owner: it is an argument of drop() */
    const struct sc_python_function *python; /* CALL: what is called, whatever the name */
    const struct sc_ast_native *native;      /* likewise */
};

struct sc_ast_expr {
    uint8_t kind;     /* enum sc_ast_expr_kind */
    uint8_t form;     /* CALL: enum sc_ast_form */
    bool distinct;    /* CALL: f(DISTINCT …) */
    bool try_cast;    /* CAST: TRY_CAST */
    uint16_t depth;   /* height of the tree from here down, 1 for a leaf; so too in relations and queries */
    uint32_t n_args;
    const struct sc_ast_expr *const *args;
    struct sc_error_place at;
    uint32_t plan_id; /* COLUMN, STAR: means the relation of this plan_id (clients' data frames); 0: whichever has it */
    uint32_t ordinal; /* PARAM. COLUMN: its position from 1 in a FROM that is SC_R_RESOLVED, whatever the name; 0: by name */
    uint64_t print;   /* SUBQUERY, EXISTS, IN_QUERY: equal for equal words, to know a subquery that is written twice */
    struct sc_ast_name name;
    const struct sc_ast_more *more; /* NULL: none */
    const struct sc_type *type;     /* LITERAL, TYPED_TEXT, CAST */
    union {
        struct sc_value value;            /* LITERAL, TYPED_TEXT */
        const struct sc_ast_query *query; /* SUBQUERY, EXISTS, IN_QUERY, TABLE_ARG */
    };
};

struct sc_ast_bound {
    uint8_t kind;                    /* enum sc_bound_kind */
    const struct sc_ast_expr *offset; /* PRECEDING, FOLLOWING */
};

/* OVER w, OVER (…) and WINDOW w AS (…). */
struct sc_ast_window {
    struct sc_str name;     /* the window defined, in a WINDOW clause; else empty */
    struct sc_str base;     /* the window referred to: OVER w, OVER (w), w2 AS w; else empty */
    uint32_t n_partition;
    const struct sc_ast_expr *const *partition;
    uint32_t n_order;
    const struct sc_ast_sort *order;
    enum { SC_FRAME_NONE, SC_FRAME_ROWS, SC_FRAME_RANGE } frame; /* NONE: the default of the function */
    struct sc_ast_bound start, end; /* without BETWEEN: end is CURRENT_ROW */
    struct sc_error_place at;
};

/* ---- relations ------------------------------------------------------------------------------------------------- */

enum sc_ast_rel_kind {
    SC_R_TABLE,        /* table: a table, view or CTE; parquet.`/path` has two parts */
    SC_R_QUERY,        /* query: (SELECT …), also a parenthesised query that is a part of another */
    SC_R_JOIN,         /* join */
    SC_R_VALUES,       /* values: n rows; a row of several columns is a ROW, else one column. Names: col1, col2, … */
    SC_R_FUNCTION,     /* function: a CALL: range(10), explode(x) */
    SC_R_SELECT,       /* select */
    SC_R_SETOP,        /* setop */
    SC_R_LATERAL_VIEW, /* lateral_view: the input's rows joined with what a generator makes of each; alias: the view's */
    SC_R_PIVOT,        /* pivot */
    SC_R_UNPIVOT,      /* unpivot */
    SC_R_TRANSFORM,    /* transform: rows that a program makes of the input's */
    SC_R_RESOLVED,     /* resolved: a relation that was analyzed earlier, such as a DataFrame */
    SC_R_LOCAL,        /* local: rows that the driver holds */
    SC_R_RELATION,     /* relation: files that have been listed already */
    SC_R_PYTHON,       /* python: rows that a function makes of the input's */
    SC_R_STREAMING,    /* streaming: a watermark, dropDuplicates of a stream, or STREAM before a name */
    SC_R_NATIVE,       /* native: rows that a native map or fold makes of the input's */
    SC_R_PLAN,         /* plan: one that this statement has analyzed; see sc_compile_env.used_ids */
    SC_R_KIND_COUNT
};

struct sc_ast_alias {
    struct sc_str name;             /* empty: none, and the qualifiers below shine through, but those of a QUERY do not */
    uint32_t n_columns;             /* 0: as they are */
    const struct sc_str *columns;
};

struct sc_ast_sample {
    enum { SC_SAMPLE_PERCENT, SC_SAMPLE_ROWS, SC_SAMPLE_BUCKET } kind;
    double percent;
    const struct sc_ast_expr *rows; /* ROWS */
    uint64_t bucket, of;
    bool has_seed;
    int64_t seed;
};

struct sc_ast_hint { /* a hint: /…+ BROADCAST(a) …/ */
    struct sc_str name;
    uint32_t n_args;
    const struct sc_ast_expr *const *args;
};

enum sc_ast_group_kind {
    SC_G_EXPR,   /* expr, which may be an ALIAS */
    SC_G_SET,    /* (a, b), (): parts are EXPR; only inside the others */
    SC_G_ROLLUP, /* parts: EXPR, SET */
    SC_G_CUBE,   /* the same */
    SC_G_SETS    /* GROUPING SETS: parts of any kind. GROUP BY a, b GROUPING SETS (…) keeps a and b as EXPR before it and sets
                  * `grouping_columns` in the select */
};

struct sc_ast_group {
    uint8_t kind; /* enum sc_ast_group_kind */
    const struct sc_ast_expr *expr;
    uint32_t n_parts;
    const struct sc_ast_group *parts;
    struct sc_error_place at;
};

enum sc_ast_pipe { SC_PIPE_NONE, SC_PIPE_SELECT, SC_PIPE_EXTEND, SC_PIPE_SET, SC_PIPE_AGGREGATE };

struct sc_ast_repartition { /* DataFrame.repartition, repartitionByRange and coalesce */
    uint8_t how; /* enum sc_partitioning */
    uint32_t n;  /* as in sc_logical_repartition */
    uint32_t n_keys;
    const struct sc_ast_sort *keys;
};

struct sc_ast_select {
    bool dataframe;                         /* WHERE and the sort and partition keys may name columns that were projected away */
    bool deduplicates;                      /* dropDuplicates(): an aliased item is first() of the column that it declares */
    bool with_columns;                      /* only ALIAS items, which replace or follow the columns of an SC_R_RESOLVED */
    const struct sc_ast_repartition *repartition; /* of the result; NULL: none */
    uint8_t pipe;                           /* enum sc_ast_pipe: it was written as |> SELECT … */
    uint32_t n_pipe_groups;                 /* AGGREGATE: the first items are groups, the others must aggregate */
    bool implied_star;                      /* FROM t alone */
    bool nearest;                           /* the right side of a NEAREST … BY: what a name says must not be on its left, too */
    bool distinct;
    uint32_t n_hints;
    const struct sc_ast_hint *hints;
    uint32_t n_items;
    const struct sc_ast_expr *const *items; /* expressions, ALIAS, STAR */
    const struct sc_ast_rel *from;          /* NULL: one row without columns */
    const struct sc_ast_expr *where;
    bool has_group;                         /* there is a GROUP BY */
    bool group_all;                         /* GROUP BY ALL, unless the input has a column `all`: then groups[0] is it */
    bool grouping_columns;                  /* Hive's GROUP BY a, b GROUPING SETS ((a), (b)): the EXPR groups only declare */
    uint32_t n_groups;
    const struct sc_ast_group *groups;
    const struct sc_ast_expr *having;
    const struct sc_ast_expr *qualify;      /* a condition on window functions */
    uint32_t n_windows;                     /* WINDOW w AS (…) */
    const struct sc_ast_window *const *windows;
};

enum sc_ast_setop_kind { SC_SET_UNION, SC_SET_INTERSECT, SC_SET_EXCEPT };

struct sc_ast_lines { /* ROW FORMAT DELIMITED: how a row is a line of text */
    struct sc_str field, null; /* what parts columns; what stands for null */
};

struct sc_ast_rel {
    uint8_t kind;                       /* enum sc_ast_rel_kind */
    bool see_through;                   /* QUERY: a step of a pipe, whose columns keep the names of their tables */
    bool lateral;                       /* LATERAL before it: sees the relations to its left */
    bool read_only;                     /* RESOLVED: what reads it does not change its columns, so they need no copy */
    bool names_path;                    /* RELATION: the user has named its path or data source */
    uint16_t depth;
    uint32_t plan_id;                   /* given by clients; 0: none */
    bool by_position;                   /* with plan_id: its column i stands for column i of its first input, if the names agree */
    bool replaces;                      /* with by_position: those that it does not pass on have other values */
    struct sc_error_place at;
    struct sc_ast_alias alias;
    const struct sc_ast_sample *sample; /* TABLESAMPLE, applied below the alias; NULL: none */
    union {
        struct {
            struct sc_ast_name name;
            uint32_t n_options;               /* t WITH (k = v) */
            const struct sc_option *options;
            const struct sc_ast_expr *version, *timestamp; /* VERSION AS OF, TIMESTAMP AS OF */
            bool reads_changes;               /* it stands for a call of table_changes */
            bool is_stream; /* STREAM t, or readStream.table */
        } table;
        const struct sc_ast_query *query;
        const struct sc_resolved *resolved;
        const struct sc_relation *relation;
        const struct sc_logical *plan;
        struct { const struct sc_ast_rel *input; const struct sc_python_function *function; } python;
        struct { const struct sc_ast_rel *input; const struct sc_ast_native *function; } native;
        struct {
            const struct sc_ast_rel *input;
            const struct sc_ast_expr *const *columns; /* the event time, or the keys */
            uint32_t n_columns;
            bool is_watermark, within_watermark;
            int64_t delay_ms;
            struct sc_str name; /* of a new first column for the event time; empty: none is given */
            bool is_source;     /* STREAM */
        } streaming;
        struct { struct sc_schema schema; uint64_t n_rows; const struct sc_value **rows; } local; /* rows[r][column] */
        struct {
            uint8_t type;                     /* enum sc_join_type: INNER, LEFT, RIGHT, FULL, SEMI, ANTI */
            bool comma;                       /* FROM a, b: INNER without a condition */
            bool cross;                       /* CROSS JOIN: the same */
            bool natural;
            bool zip;                         /* no join: the columns of two projections of the same rows */
            const struct sc_ast_rel *left, *right; /* right->lateral: LATERAL */
            const struct sc_ast_expr *on;     /* NULL: none */
            const struct sc_ast_expr *match;  /* of an ASOF JOIN; else NULL */
            uint32_t n_using;
            const struct sc_str *using;
        } join;
        struct { uint32_t n; const struct sc_ast_expr *const *rows; } values;
        const struct sc_ast_expr *function;
        const struct sc_ast_select *select;
        struct {
            uint8_t op;                       /* enum sc_ast_setop_kind */
            bool all;
            uint32_t n;                       /* two or more: a UNION b UNION c is one node; INTERSECT, EXCEPT always have 2 */
            const struct sc_ast_rel *const *inputs; /* SELECT, VALUES, TABLE, SETOP, or QUERY where it had clauses of its own */
        } setop;
        struct { const struct sc_ast_rel *input; const struct sc_ast_expr *generator; bool outer; } lateral_view;
        struct {
            const struct sc_ast_rel *input;
            uint32_t n_aggs, n_columns, n_values;
            const struct sc_ast_expr *const *aggs;   /* maybe ALIAS */
            const struct sc_ast_expr *const *columns;
            const struct sc_ast_expr *const *values; /* maybe ALIAS; ROW where there are several columns */
            bool has_groups;                         /* else the groups are all columns that nothing else uses */
            uint32_t n_groups;
            const struct sc_ast_expr *const *groups; /* maybe ALIAS */
        } pivot;
        struct {
            const struct sc_ast_rel *input;
            bool include_nulls;
            uint32_t n_values, n_groups;      /* value columns; groups of so many columns each */
            const struct sc_str *values;      /* names of the value columns */
            struct sc_str name;               /* of the column of names */
            const struct sc_ast_expr *const *groups; /* COLUMN or ROW of them; maybe ALIAS */
        } unpivot;
        struct {
            const struct sc_ast_rel *input;       /* SELECT */
            uint32_t n_words, n_columns;
            const struct sc_str *words;           /* the program and its arguments */
            const struct sc_ast_column *columns;  /* type NULL: string; none: the first two, `key` and `value` */
            struct sc_ast_lines in, out;
        } transform;
    };
};

struct sc_ast_cte {
    struct sc_ast_alias alias;
    const struct sc_ast_query *query;
    int64_t max_recursion; /* MAX RECURSION LEVEL n; -1: unset */
    struct sc_error_place at;
};

enum sc_ast_sort_scope {
    SC_SORT_ORDER,      /* ORDER BY: the whole result */
    SC_SORT_PARTITION,  /* SORT BY: each partition */
};

struct sc_ast_query {
    struct sc_error_place at;
    uint16_t depth;
    bool recursive;               /* WITH RECURSIVE */
    uint32_t n_ctes;              /* each sees those before it */
    const struct sc_ast_cte *ctes;
    /* SELECT, SETOP, VALUES, TABLE, or QUERY for a parenthesised one with clauses of its own. When it is a SELECT, ORDER BY
     * sees its input's columns as well as its items, whose names come first. */
    const struct sc_ast_rel *body;
    uint8_t sort_scope;           /* enum sc_ast_sort_scope */
    bool limit_all;               /* LIMIT ALL, which lifts the row limit of recursion */
    bool order_all;               /* ORDER BY ALL, unless there is a column `all`: then order[0] is it */
    uint32_t n_order;
    const struct sc_ast_sort *order;
    uint32_t n_distribute;        /* DISTRIBUTE BY; CLUSTER BY x is DISTRIBUTE BY x SORT BY x */
    const struct sc_ast_expr *const *distribute;
    const struct sc_ast_expr *limit, *offset; /* constants; NULL: none, LIMIT ALL too */
};

/* ---- statements ------------------------------------------------------------------------------------------------ */

enum sc_ast_statement_kind {
    SC_S_QUERY,
    SC_S_CREATE_VIEW,
    SC_S_CREATE_TABLE,
    SC_S_CREATE_SCHEMA,
    SC_S_DROP,
    SC_S_SHOW,
    SC_S_DESCRIBE,
    SC_S_EXPLAIN,
    SC_S_SET,
    SC_S_RESET,
    SC_S_USE,
    SC_S_CACHE,
    SC_S_UNCACHE,
    SC_S_REFRESH,
    SC_S_INSERT,
    SC_S_TRUNCATE,
    SC_S_DECLARE,
    SC_S_ASSIGN,
    SC_S_EXECUTE,
    SC_S_SCRIPT,
    SC_S_CREATE_FUNCTION,
    SC_S_ALTER,
    SC_S_ANALYZE,
    SC_S_MODIFY, /* UPDATE, DELETE, MERGE */
    SC_S_LOAD,
    SC_S_RESOURCES, /* ADD JAR, LIST FILES, … */
    SC_S_CONVERT,   /* CONVERT TO DELTA, as `create` with a name, a format and partition columns */
    SC_S_MAINTAIN,  /* OPTIMIZE, REORG, RESTORE, VACUUM, GENERATE */
    SC_S_CALL,      /* of a procedure */
    SC_S_GRANT,     /* also REVOKE, SHOW GRANTS and ALTER … OWNER TO */
    SC_S_DEFINE,    /* a dataset or a flow of a pipeline */
    SC_S_KIND_COUNT
};

struct sc_ast_partition { /* PARTITION (a = 1, b): one of its parts */
    struct sc_str name;
    const struct sc_ast_expr *value; /* NULL: no value, whichever the rows have */
    struct sc_error_place at;
};

enum sc_ast_alter_action {
    SC_ALTER_RENAME,          /* to */
    SC_ALTER_ADD_COLUMNS,     /* columns */
    SC_ALTER_DROP_COLUMNS,    /* column_names */
    SC_ALTER_RENAME_COLUMN,   /* column_names[0], text */
    SC_ALTER_REPLACE_COLUMNS, /* columns */
    SC_ALTER_COLUMN,          /* column_names, and one of `changes` for each */
    SC_ALTER_SET_PROPERTIES,  /* options */
    SC_ALTER_UNSET_PROPERTIES, /* options: keys */
    SC_ALTER_SET_LOCATION,    /* text, parts[0] */
    SC_ALTER_ADD_PARTITIONS,  /* parts, if_not_exists */
    SC_ALTER_DROP_PARTITIONS, /* parts, if_exists */
    SC_ALTER_RENAME_PARTITION, /* parts[0], parts[1] */
    SC_ALTER_RECOVER,         /* RECOVER PARTITIONS, MSCK REPAIR TABLE */
    SC_ALTER_QUERY,           /* ALTER VIEW v AS: query */
    SC_ALTER_COMMENT,         /* COMMENT ON: text, .p NULL for IS NULL */
    SC_ALTER_VIEW_MODE,       /* ALTER VIEW v WITH SCHEMA …: view_mode */
    SC_ALTER_COLLATION,       /* DEFAULT COLLATION: collation */
    SC_ALTER_SERDE,           /* SET SERDEPROPERTIES: options; SET SERDE: text */
    SC_ALTER_CLUSTER,         /* CLUSTER BY: column_names, none for NONE */
    SC_ALTER_ADD_CONSTRAINT,  /* constraint */
    SC_ALTER_DROP_CONSTRAINT, /* constraint.name, if_exists */
    SC_ALTER_DROP_FEATURE,    /* text, truncates_history */
    /* Iceberg's extensions; they come last. */
    SC_ALTER_ADD_PARTITION_FIELD,     /* field; text: its name, .p NULL without AS */
    SC_ALTER_DROP_PARTITION_FIELD,    /* old_field */
    SC_ALTER_REPLACE_PARTITION_FIELD, /* old_field, field, text */
    SC_ALTER_WRITE_ORDER,             /* distribution, order; an empty order removes the table's */
    SC_ALTER_SET_IDENTIFIER_FIELDS,   /* column_names */
    SC_ALTER_DROP_IDENTIFIER_FIELDS,  /* column_names */
    SC_ALTER_PUT_REFERENCE,           /* CREATE or REPLACE BRANCH or TAG: reference, if_not_exists */
    SC_ALTER_DROP_REFERENCE,          /* reference.name, reference.is_tag, if_exists */
};

static inline bool sc_ast_alter_is_extension(unsigned action) { return action >= SC_ALTER_ADD_PARTITION_FIELD; }

/* What ALTER TABLE … WRITE makes of the property write.distribution-mode. */
enum sc_ast_distribution {
    SC_DISTRIBUTION_KEPT,  /* LOCALLY ORDERED BY alone */
    SC_DISTRIBUTION_NONE,  /* UNORDERED alone */
    SC_DISTRIBUTION_HASH,  /* DISTRIBUTED BY PARTITION, with any order */
    SC_DISTRIBUTION_RANGE, /* ORDERED BY alone */
};

struct sc_ast_reference { /* a branch or tag */
    struct sc_str name;
    bool is_tag;
    bool creates, replaces; /* both: CREATE OR REPLACE */
    bool has_snapshot;      /* AS OF VERSION */
    int64_t snapshot_id;
    /* Positive, or 0 when not given. The last two are of WITH SNAPSHOT RETENTION, which only a branch has. */
    int64_t max_age_ms; /* RETAIN */
    int64_t max_snapshot_age_ms;
    int32_t min_snapshots;
};

struct sc_ast_position { /* of a column; zero: none is given */
    bool first;
    struct sc_str after;
};

struct sc_ast_constraint {
    const char *kind;    /* "CHECK constraint" */
    struct sc_str name;  /* may be empty */
    struct sc_str check; /* the tokens of an enforced condition, with a space between each two; else empty */
};

struct sc_ast_change { /* of ALTER COLUMN: what was said */
    const struct sc_type *type;
    struct sc_str new_name;         /* Hive's CHANGE a b int; else empty */
    struct sc_str comment;          /* .p NULL: none */
    bool set_not_null, drop_not_null, drop_default, sync_identity;
    struct sc_ast_position position;
    const struct sc_ast_expr *default_value;
};

struct sc_ast_parts { /* one PARTITION (…) */
    uint32_t n;
    const struct sc_ast_partition *v;
    struct sc_str location;
};

struct sc_ast_alter {
    uint8_t what;                   /* enum sc_ast_object: TABLE, VIEW, SCHEMA */
    uint8_t action;                 /* enum sc_ast_alter_action */
    uint8_t view_mode;
    uint16_t collation;
    bool if_exists, if_not_exists;
    bool truncates_history;
    bool repair_drops, repair_only_drops; /* MSCK REPAIR TABLE … SYNC or DROP PARTITIONS; … DROP PARTITIONS */
    struct sc_ast_name name, to;
    uint32_t n_columns, n_column_names, n_options, n_parts;
    const struct sc_ast_column *columns;
    const struct sc_ast_name *column_names;
    const struct sc_option *options;
    const struct sc_ast_parts *parts;
    const struct sc_ast_change *changes;
    struct sc_ast_constraint constraint;
    struct sc_str text;
    const struct sc_ast_query *query;
    struct sc_str query_text;
    /* These and the keys of `order` are transforms: a COLUMN, or a CALL with a name of one part over COLUMNs and LITERALs. */
    const struct sc_ast_expr *field, *old_field;
    uint8_t distribution;           /* enum sc_ast_distribution */
    uint32_t n_order;
    const struct sc_ast_sort *order;
    struct sc_ast_reference reference;
};

struct sc_ast_procedure_call { /* CALL name(1, b => 2) */
    struct sc_ast_name name;
    uint32_t n_args, n_positional;
    const struct sc_ast_expr *const *args; /* NAMED_ARG from n_positional on; a name may be repeated */
};

/* INSERT INTO t, INSERT OVERWRITE t, INSERT OVERWRITE DIRECTORY. */
struct sc_ast_replace { /* REPLACE ON or USING: the rows that match a new one */
    const struct sc_ast_expr *on; /* NULL: USING */
    uint32_t n_using;
    const struct sc_str *using;
    struct sc_str alias; /* of the table; may be empty */
};

struct sc_ast_insert {
    struct sc_ast_name name;            /* n 0 and no `identifier`: a directory */
    bool overwrite, if_not_exists, by_name;
    bool evolves_schema;                /* WITH SCHEMA EVOLUTION */
    bool overwrites_partitions;         /* only those that get rows, whatever the options and settings */
    bool hive;                          /* DIRECTORY without USING */
    bool is_local;                      /* LOCAL DIRECTORY */
    uint32_t n_partition;
    const struct sc_ast_partition *partition;
    uint32_t n_columns;                 /* INSERT INTO t (a, b); 0: all */
    const struct sc_ast_name *columns;
    const struct sc_ast_expr *replace_where;
    const struct sc_ast_replace *replace;
    struct sc_str directory, format;    /* DIRECTORY: .p NULL: the option `path` has it */
    uint32_t n_options;
    const struct sc_option *options;
    const struct sc_ast_query *query;
    const struct sc_ast_insert *more;   /* FROM t INSERT … INSERT …: the next one */
};

struct sc_ast_assignment {
    struct sc_ast_name column;       /* n 0: by position, in INSERT VALUES */
    const struct sc_ast_expr *value; /* the bare word DEFAULT included */
};

enum sc_ast_match { SC_MATCHED, SC_NOT_MATCHED, SC_NOT_MATCHED_BY_SOURCE, SC_MATCH_KINDS };

struct sc_ast_clause { /* WHEN … THEN. It inserts if it is SC_NOT_MATCHED, and else deletes or updates */
    uint8_t match;     /* enum sc_ast_match */
    bool deletes, is_star;
    uint32_t n_assignments;
    const struct sc_ast_assignment *assignments;
    const struct sc_ast_expr *condition;
};

/* MERGE. UPDATE and DELETE have no source, and one SC_MATCHED clause without a condition. */
struct sc_ast_modify {
    const struct sc_ast_rel *target, *source;
    const struct sc_ast_expr *condition; /* ON, WHERE */
    const struct sc_ast_query *with;     /* only its CTEs count */
    const struct sc_ast_clause *clauses;
    uint32_t n_clauses;
    bool evolves_schema;
};

struct sc_ast_maintenance {
    enum { SC_MAINTAIN_OPTIMIZE, SC_MAINTAIN_PURGE, SC_MAINTAIN_RESTORE, SC_MAINTAIN_VACUUM, SC_MAINTAIN_GENERATE } action;
    bool is_full, is_lite, is_dry_run, has_retention;
    struct sc_ast_name name;
    const struct sc_ast_expr *where;
    struct sc_str where_text; /* if the statement has no text; else .p NULL */
    uint32_t n_zorder;
    const struct sc_ast_name *zorder;
    const struct sc_ast_expr *version, *timestamp; /* RESTORE */
    double retention_hours;
    struct sc_str mode; /* GENERATE */
};

struct sc_ast_load { /* LOAD DATA */
    struct sc_ast_name name;
    struct sc_str path;
    bool local, overwrite;
    uint32_t n_partition;
    const struct sc_ast_partition *partition; /* each has a value */
};

enum sc_ast_resource { SC_RESOURCE_JAR, SC_RESOURCE_FILE, SC_RESOURCE_ARCHIVE, SC_RESOURCE_KINDS };

struct sc_ast_resources {
    bool list;    /* LIST; else ADD */
    uint8_t kind; /* enum sc_ast_resource */
    uint32_t n_paths;
    const struct sc_str *paths;
};

struct sc_ast_grant {
    enum { SC_GRANT_ADD, SC_GRANT_REVOKE, SC_GRANT_SHOW, SC_GRANT_SET_OWNER } action;
    enum sc_securable securable;
    struct sc_ast_name name; /* n 0: the server */
    unsigned privileges;     /* a set */
    bool has_all;            /* ALL PRIVILEGES */
    uint32_t n_principals;   /* SHOW: at most one */
    const struct sc_str *principals;
};

struct sc_ast_identity {
    int64_t start, step;
    bool is_always; /* else BY DEFAULT */
};

struct sc_ast_column { /* of CREATE TABLE and CREATE VIEW */
    struct sc_str name;
    const struct sc_type *type; /* NULL in a view that is a query */
    bool not_null;
    struct sc_str comment;
    const struct sc_ast_expr *default_value;
    const char *beyond;         /* the kind of its constraint: "CHECK constraint"; NULL: it has none */
    struct sc_error_place at;
    struct sc_str metadata;     /* as a field's */
    struct sc_str generated;    /* the expression of GENERATED ALWAYS AS, as written; else empty */
    const struct sc_ast_identity *identity;
    struct sc_ast_name parent;  /* ADD COLUMN a.b.c: a.b */
    struct sc_ast_position position;
};

/* What of it tables of files cannot have; NULL: nothing. */
static inline const char *sc_ast_column_beyond(const struct sc_ast_column *c) {
    return c->beyond ? c->beyond : c->identity ? "identity columns" : c->generated.n ? "generated columns" : NULL;
}

enum sc_ast_object { /* what SHOW, DROP, DESCRIBE, REFRESH and USE are about */
    SC_O_TABLE,     /* SHOW TABLES; DESCRIBE [TABLE] t; REFRESH TABLE t */
    SC_O_VIEW,
    SC_O_SCHEMA,    /* SHOW DATABASES, SHOW SCHEMAS; DESCRIBE SCHEMA; USE [SCHEMA] */
    SC_O_FUNCTION,
    SC_O_COLUMN,    /* SHOW COLUMNS */
    SC_O_QUERY,     /* DESCRIBE [QUERY] SELECT … */
    SC_O_CATALOG,   /* SHOW CATALOGS; SET CATALOG */
    SC_O_PATH,      /* REFRESH "path" */
    SC_O_CREATE,    /* SHOW CREATE TABLE */
    SC_O_PROPERTIES, /* SHOW TBLPROPERTIES */
    SC_O_CURRENT_SCHEMA, /* SHOW CURRENT NAMESPACE */
    SC_O_VARIABLE,  /* DROP TEMPORARY VARIABLE */
    SC_O_PARTITION, /* SHOW PARTITIONS */
    SC_O_COLLATION, /* SHOW COLLATIONS */
    SC_O_PROCEDURE, /* SHOW PROCEDURES; DESCRIBE PROCEDURE p */
};

enum sc_ast_explain { SC_EXPLAIN_SIMPLE, SC_EXPLAIN_EXTENDED, SC_EXPLAIN_FORMATTED, SC_EXPLAIN_COST, SC_EXPLAIN_CODEGEN };

/* CREATE VIEW, CREATE TABLE, CREATE SCHEMA */
struct sc_ast_create {
    struct sc_ast_name name;
    bool or_replace, if_not_exists;
    bool temporary, global;         /* views */
    bool external;                  /* tables */
    uint32_t n_columns;
    const struct sc_ast_column *columns;
    struct sc_str format;           /* USING; empty: none */
    uint32_t n_options;
    const struct sc_option *options; /* OPTIONS (…): keys as written */
    uint32_t n_properties;
    const struct sc_option *properties; /* TBLPROPERTIES, DBPROPERTIES */
    struct sc_str location;         /* LOCATION; .p NULL: none */
    struct sc_str comment;          /* .p NULL: none */
    uint16_t collation;             /* DEFAULT COLLATION (column/collation.h); 0: none */
    uint32_t n_partition;           /* PARTITIONED BY: names or transforms */
    const struct sc_ast_expr *const *partition;
    uint32_t n_partition_columns;   /* PARTITIONED BY (a int, b string): columns of their own */
    const struct sc_ast_column *partition_columns;
    struct sc_bucketing buckets;
    uint32_t n_cluster;             /* CLUSTER BY (…) */
    const struct sc_ast_name *cluster;
    const char *beyond;             /* as a column's: a constraint of the table; NULL: nothing */
    bool redefines;                 /* or_replace is [CREATE OR] REPLACE TABLE, and not a DataFrameWriter's overwrite */
    bool must_exist;                /* REPLACE TABLE without CREATE OR */
    bool omits_statistics;          /* CONVERT … NO STATISTICS */
    const struct sc_ast_rel *clone; /* SHALLOW CLONE: a TABLE; NULL: none */
    struct sc_str stored_as;        /* the format of a Hive table, whose SerDe properties are `options`; empty: none */
    struct sc_ast_name like;        /* CREATE TABLE … LIKE; n 0: none */
    const struct sc_ast_query *query; /* AS …; NULL: none */
    struct sc_str query_text;       /* its text, as a view keeps it */
    uint8_t view_mode;              /* WITH SCHEMA …: enum sc_view_mode (compile.h); 0: not said */
    bool is_metric;                 /* WITH METRICS: there is no query, and query_text is YAML */
};

struct sc_ast_selection { /* of columns; n 0: all */
    uint32_t n;
    const struct sc_str *names;
    bool is_exclusive; /* * EXCEPT (…) */
};

struct sc_ast_cdc { /* AUTO CDC */
    struct sc_ast_selection keys, stored, tracked;
    const struct sc_ast_expr *sequence, *deletes;
    bool keeps_history; /* SCD TYPE 2 */
};

struct sc_ast_definition {
    enum { SC_DEFINE_MATERIALIZED_VIEW, SC_DEFINE_STREAMING_TABLE, SC_DEFINE_FLOW } what;
    struct sc_ast_create create; /* a flow has only a name, a comment and a query */
    struct sc_ast_name target;   /* of a flow */
    const struct sc_ast_cdc *cdc; /* NULL: none. Its source is the query */
};

struct sc_ast_function { /* CREATE FUNCTION */
    struct sc_ast_name name;
    bool or_replace, if_not_exists, temporary;
    bool is_table;                       /* RETURNS TABLE */
    bool body_is_query;
    uint16_t collation;                  /* DEFAULT COLLATION; 0: none */
    uint32_t n_params, n_columns;
    const struct sc_ast_column *params, *columns; /* columns: of RETURNS TABLE (…) */
    const struct sc_type *returns;       /* NULL: the body's */
    struct sc_str comment, body;         /* the expression or query as written */
    struct sc_error_place body_at;
    struct sc_str java_class;            /* AS 'class'; .p NULL: it is written in SQL */
    bool contains_sql, reads_data;       /* CONTAINS SQL; READS SQL DATA */
    uint32_t n_jars;
    const struct sc_str *jars;           /* USING JAR */
};

/* ---- scripts: BEGIN … END -------------------------------------------------------------------------------------- */

struct sc_ast_step;

struct sc_ast_body {
    uint32_t n;
    const struct sc_ast_step *const *steps;
};

struct sc_ast_condition { /* what a handler waits for; DECLARE c CONDITION [FOR SQLSTATE '…'] */
    enum { SC_COND_NAME, SC_COND_SQLSTATE, SC_COND_SQLEXCEPTION, SC_COND_NOT_FOUND } kind;
    struct sc_str name;  /* of the condition, an error class; DECLARE: the name declared */
    struct sc_str state; /* SQLSTATE, DECLARE: five characters */
    struct sc_error_place at;
};

struct sc_ast_handler {
    bool goes_on; /* CONTINUE; else EXIT */
    uint32_t n_conditions;
    const struct sc_ast_condition *conditions;
    const struct sc_ast_step *action;
};

struct sc_ast_cursor {
    struct sc_str name;
    const struct sc_ast_statement *query;
};

enum sc_ast_step_kind {
    SC_C_STATEMENT, /* statement: any but a script */
    SC_C_BLOCK,     /* bodies[0]; variables are declared by its first statements */
    SC_C_IF,        /* conditions[i]: bodies[i]; one body more is the ELSE. CASE is one too */
    SC_C_WHILE,     /* conditions[0] before each round of bodies[0] */
    SC_C_REPEAT,    /* conditions[0] ends it, after each round */
    SC_C_LOOP,
    SC_C_FOR,       /* bodies[0] for each row of statement, a query; name: the row's variable, or empty */
    SC_C_LEAVE,     /* name: the label */
    SC_C_ITERATE,
    SC_C_OPEN,      /* name: the cursor; conditions: arguments of its parameters */
    SC_C_FETCH,     /* name: the cursor; targets */
    SC_C_CLOSE,
};

struct sc_ast_step {
    uint8_t kind;               /* enum sc_ast_step_kind */
    uint16_t depth;
    struct sc_str label, name;
    struct sc_str of;           /* OPEN, FETCH, CLOSE: the label of the cursor's block, when said */
    struct sc_error_place at;
    const struct sc_ast_statement *statement; /* with a text of its own, in which its places count */
    uint32_t n_conditions, n_bodies, n_targets;
    const struct sc_ast_expr *const *conditions; /* places count in the script */
    const struct sc_ast_body *bodies;
    const struct sc_ast_name *targets;
    /* BLOCK */
    uint32_t n_handlers, n_cursors;
    const struct sc_ast_handler *handlers;
    const struct sc_ast_cursor *cursors;
};

struct sc_ast_statement {
    uint8_t kind;                   /* enum sc_ast_statement_kind */
    struct sc_str text;             /* from its first character to its last, without the semicolon; places count from here */
    struct sc_error_place at;
    uint32_t n_params;              /* question marks in it */
    uint32_t n_named_params;        /* uses of :name */
    bool is_of_catalog_api;         /* it stands for a method of spark.catalog, which may uncache other plans than its SQL does */
    union {
        const struct sc_ast_query *query;
        struct sc_ast_create create;
        struct sc_ast_insert insert;
        struct sc_ast_alter alter;
        struct sc_ast_procedure_call call;
        struct sc_ast_load load;
        struct sc_ast_grant grant;
        const struct sc_ast_definition *definition;
        struct sc_ast_resources resources;
        struct {
            struct sc_ast_name name;     /* n 0: ANALYZE TABLES, of `schema` */
            struct sc_ast_name schema;
            bool noscan, all_columns;
            uint32_t n_columns;
            const struct sc_str *columns; /* FOR COLUMNS a, b */
            uint32_t n_partition;
            const struct sc_ast_partition *partition;
        } analyze;
        struct sc_ast_modify modify;
        struct sc_ast_maintenance maintenance;
        struct {
            struct sc_ast_name name;
            uint32_t n_partition;
            const struct sc_ast_partition *partition;
        } truncate;
        struct {
            uint8_t what;           /* TABLE, VIEW, SCHEMA */
            struct sc_ast_name name;
            bool if_exists, purge, cascade, temporary;
        } drop;
        struct {
            uint8_t what;           /* enum sc_ast_object */
            struct sc_ast_name name;    /* COLUMNS, CREATE, PROPERTIES: the table */
            struct sc_ast_name schema;  /* IN or FROM; n 0: the current one */
            bool has_pattern;
            struct sc_str pattern;      /* [LIKE] '…'; FUNCTIONS: also a bare name. PROPERTIES: the key */
            bool extended;              /* SHOW TABLE EXTENDED */
            bool as_serde;              /* SHOW CREATE TABLE t AS SERDE */
            uint32_t n_partition;       /* SHOW PARTITIONS t PARTITION (…) */
            const struct sc_ast_partition *partition;
            enum { SC_SHOW_ALL, SC_SHOW_SYSTEM, SC_SHOW_USER } functions;
        } show;
        struct {
            uint8_t what;           /* TABLE, SCHEMA, FUNCTION, QUERY */
            struct sc_ast_name name;
            struct sc_ast_name column; /* DESCRIBE t c */
            bool extended;          /* EXTENDED or FORMATTED */
            bool as_json;
            uint32_t n_partition;
            const struct sc_ast_partition *partition;
            const struct sc_ast_query *query;
            /* DESCRIBE HISTORY or DETAIL of `subject`. If `column` is set too, the words can also mean DESCRIBE t c. */
            enum { SC_DESCRIBE_PLAIN, SC_DESCRIBE_HISTORY, SC_DESCRIBE_DETAIL } aspect;
            struct sc_ast_name subject;
            uint64_t limit;
        } describe;
        struct {
            uint8_t mode;           /* enum sc_ast_explain */
            const struct sc_ast_statement *of; /* its text and places are those of the whole */
        } explain;
        struct {
            enum { SC_SET_LIST, SC_SET_VERBOSE, SC_SET_GET, SC_SET_PUT } mode; /* SET; SET -v; SET k; SET k = v */
            struct sc_str key, value; /* SET TIME ZONE x is spark.sql.session.timeZone = x */
        } set;
        struct { struct sc_str key; } reset; /* .n 0: all */
        struct {
            uint8_t what;           /* SCHEMA, CATALOG */
            struct sc_ast_name name;
        } use;
        struct {
            struct sc_ast_name name; /* UNCACHE: n 0 is CLEAR CACHE */
            bool lazy, if_exists;
            uint32_t n_options;
            const struct sc_option *options;
            const struct sc_ast_query *query; /* CACHE TABLE t AS … */
            struct sc_str query_text;
        } cache;
        struct {
            uint8_t what;           /* TABLE, FUNCTION, PATH */
            struct sc_ast_name name;
            struct sc_str path;
        } refresh;
        struct {                    /* DECLARE [OR REPLACE] [VARIABLE] a, b INT DEFAULT 1 */
            bool or_replace;
            uint32_t n_names;
            const struct sc_ast_name *names;
            const struct sc_type *type;      /* NULL: the value's */
            const struct sc_ast_expr *value; /* NULL: null */
        } declare;
        struct {                    /* SET VARIABLE a = 1, b = 2; SET VARIABLE (a, b) = (SELECT 1, 2) */
            uint32_t n_names;
            const struct sc_ast_name *names;
            const struct sc_ast_expr *const *values; /* one each, the bare word DEFAULT included; or NULL with … */
            const struct sc_ast_query *query;        /* … a query of so many columns and at most one row */
        } assign;
        struct {                    /* EXECUTE IMMEDIATE text [INTO a, b] [USING 1 AS x, 2 AS y] */
            const struct sc_ast_expr *text;
            uint32_t n_into, n_args;
            const struct sc_ast_name *into;
            const struct sc_ast_expr *const *args;   /* maybe ALIAS */
        } execute;
        const struct sc_ast_step *script; /* a BLOCK */
        struct sc_ast_function function;
    };
};

static inline struct sc_str sc_ast_text(const struct sc_ast_statement *s, struct sc_error_place at) {
    return sc_str_sub(s->text, at.start, at.stop);
}

#endif
