/* A session and a running statement: the context that commands and providers work in. Threading is that of session.h.
 * Results are in the statement's arena. */
#ifndef SC_SESSION_RUN_H
#define SC_SESSION_RUN_H

#include "base/vec.h"
#include "memory.h"
#include "roles/driver/catalog/functions.h"
#include "roles/driver/catalog/transaction.h"
#include "roles/driver/compiler/parser/ast.h"
#include "session.h"

struct sc_run;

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

/* Answers the analyzer's requests for tables before the catalog does, on the statement's thread. */
struct sc_name_overlay {
    /* *ret has the request, and stays SC_FACT_ABSENT for a name that is the catalog's. */
    struct sc_error *(*find)(struct sc_name_overlay *self, struct sc_run *x, struct sc_fact *ret);
};

struct sc_session {
    struct sc_session_env env;
    const struct sc_dispatcher *dispatcher;
    struct sc_conf base; /* what the session found out itself: the system's time zone */
    struct sc_conf conf; /* SET */
    struct sc_table_set temporary;
    struct sc_table_set path_options; /* catalog/path_options.h */
    struct sc_function_set functions; /* temporary ones */
    struct sc_str schema; /* current, or a marked namespace (plan/table_names.h); malloc'ed */
    bool has_chosen_catalog; /* spark.sql.defaultCatalog no longer counts */
    char *path;           /* SET PATH (path.c); NULL: the default one */
    uint64_t statements;
    uint64_t seed;        /* of its DataFrames; 0 before the first */
    uint32_t exclusive;   /* running statements that cannot yield the session (sharing.h) */
    struct sc_resources resources;
    const struct sc_python_session *python;
    struct sc_hold python_sources; /* registered data sources (tables/hosted/registry.h) */
    struct sc_hold connector_links; /* tables/hosted/host.h */
    struct sc_var_scope variables;
    struct sc_var_scope *scope;    /* the innermost: `variables` outside of scripts */
    const struct sc_vars *params;  /* of the text that EXECUTE IMMEDIATE runs */
    const struct sc_vars *next_params; /* for the next statement alone, which takes them before it can wait */
    struct sc_job_owner *owner;        /* sc_session_set_owner */
    struct sc_name_overlay *overlay;   /* borrowed, and not copied with the session; may be NULL */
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
    enum sc_commit_outcome outcome; /* the statement's, once it has ended */
    struct sc_query query;
    const struct sc_logical *analyzed; /* of a query in SQL; else NULL */
    struct sc_cursor *cursor; /* of a query */
    struct sc_early_rows *early; /* takes the rows that are ready before its job ends; may be NULL */
    SC_VEC(struct sc_str) cells; /* of a command: row after row; .p NULL is null */
    size_t next_cell;
    struct sc_arena batch_mem;
    struct sc_batch batch;
    struct sc_result *inner; /* EXECUTE IMMEDIATE, a script: whose rows these are */
};

struct sc_dataset_use { /* cache/dataset.h; the statement's result holds all of it */
    struct sc_dataset *dataset;
    const struct sc_logical *plan; /* as sc_dataset_read got it */
    const struct sc_dataset_snapshot *snapshot;
};

/* A statement while it is being answered. */
struct sc_run {
    struct sc_session *s;
    struct sc_result *r;
    struct sc_arena *a; /* the result's */
    struct sc_compile_env env;
    struct sc_reader_env reader;
    struct sc_scope scope;
    const struct sc_rights *rights; /* access/rights.h; NULL: an administrator's */
    struct sc_txn txn; /* its lock ends with the statement at the latest */
    struct sc_str text;
    const struct sc_var *variable; /* that the query analysed last refers to */
    bool caches;                   /* the view that it creates keeps its time and random numbers */
    uint64_t cache_clock;          /* when it began */
    SC_VEC(struct sc_fact) facts;
    SC_VEC(struct sc_dataset_use) datasets; /* that it has read, and may have to repair */
    /* Told of each of its jobs that has succeeded, with the figures of its operators. May be NULL. */
    void (*on_job)(struct sc_run *x, const struct sc_query *job, const struct sc_op_figures *figures, uint32_t n);
    void *on_job_arg;
    struct sc_job_owner *owner, own; /* of its jobs: `own`, unless it is part of an action */
    struct {                         /* recording.h */
        const char *kind;            /* as in sc_effects; NULL: it has a record only if it reads or changes something */
        struct sc_recording *recording;
        sc_us started_us;
        uint32_t depth; /* of changes */
        bool is_nested, is_incomplete;
    } effects;
};

/* ---- session.c ---- */
struct sc_result *sc_result_new(struct sc_session *s, const struct sc_cancel *cancel); /* NULL: out of memory */
/* Starts a statement whose plans go to `a`. After success, end it with sc_run_end. */
struct sc_error *sc_run_begin(struct sc_session *s, struct sc_result *r, struct sc_arena *a, struct sc_str text,
                              struct sc_run *x);
void sc_run_end(struct sc_run *x, const struct sc_error *why); /* why NULL: it has succeeded */

/* For a part of a statement that makes at most one commit which counts, and does nothing essential after it: its error
 * obeys that commit's outcome (commit/protocol.c). */
struct sc_error *sc_run_committing(struct sc_run *x, const struct sc_ast_statement *s,
                                   struct sc_error *(*part)(struct sc_run *x, const struct sc_ast_statement *s));

/* ---- current.c ---- */
/* `schema` is of sc_session_current_schema. Nothing is checked. */
struct sc_error *sc_session_set_schema(struct sc_session *s, struct sc_str schema);
struct sc_error *sc_run_use(struct sc_run *x, const struct sc_ast_statement *s);

/* ---- text.c ---- */
/* Puts the values of ${variables} into a statement, as Spark does before it parses. Copies to the arena only what changes. */
struct sc_error *sc_text_expand(const struct sc_session *s, struct sc_arena *a, struct sc_str *text);

/* ---- result.c: a command's answer ---- */
/* Names of the columns, at most 8 and a NULL; strings, or booleans when they begin with '?'. A column is
 * nullable if it begins with '~' or gets a null. */
struct sc_error *sc_run_columns(struct sc_run *x, const char *const *names);
/* One cell a column, copied; booleans as "true" and "false", integers in decimal. */
struct sc_error *sc_run_row(struct sc_run *x, const struct sc_str *cells);
/* Instead of both: rows of any types, which are borrowed. No job runs, so a statement that has committed can give them. */
struct sc_error *sc_run_result(struct sc_run *x, struct sc_schema schema, const struct sc_value *const *rows, size_t n);

/* ---- settings.c ---- */
/* The session's settings as views and functions keep them (compile.h, sc_routine). */
struct sc_error *sc_run_settings(struct sc_run *x, struct sc_str *ret);
/* An option or a property as DESCRIBE and SHOW print it: by sc_redact, and by the settings for redaction. */
struct sc_str sc_run_redact_option(struct sc_run *x, struct sc_str key, struct sc_str value);
bool sc_run_setting(const struct sc_run *x, const char *key, bool otherwise); /* a boolean of unregistered.def */
struct sc_error *sc_run_set(struct sc_run *x, const struct sc_ast_statement *s);
struct sc_error *sc_run_reset(struct sc_run *x, const struct sc_ast_statement *s);

/* ---- path.c ---- */
struct sc_error *sc_run_path(struct sc_run *x); /* fills in x->env.path and x->scope.path */
struct sc_error *sc_run_set_path(struct sc_run *x, struct sc_str value);
struct sc_error *sc_run_check_path(struct sc_run *x, struct sc_str value); /* of spark.sql.defaultPath */

/* ---- names.c ---- */
/* Computes the names that IDENTIFIER() stands for: *s becomes a copy if there are any. */
struct sc_error *sc_run_names(struct sc_run *x, const struct sc_ast_statement **s);
/* The table or view of a name in a statement; TABLE_NOT_FOUND. A table format's path gives one that is not stored, nor counted. */
struct sc_error *sc_run_find(struct sc_run *x, const struct sc_ast_name *n, const struct sc_table **ret);
/* The same for changing it: if it is stored in spark_catalog, that is locked first. */
struct sc_error *sc_run_find_locked(struct sc_run *x, const struct sc_ast_name *n, const struct sc_table **ret);
/* Locks the catalog, and gives what it has under t's name now; NULL if nothing. */
struct sc_error *sc_run_current(struct sc_run *x, const struct sc_table *t, const struct sc_table **ret);
/* Stores a table or view under its name, in the session or in the catalog. TABLE_EXISTS unless a flag says otherwise. */
struct sc_error *sc_run_store(struct sc_run *x, const struct sc_table *t, bool or_replace, bool if_not_exists);
/* Takes a name apart: schema (the current one when not said) and last part. Like the next, only for spark_catalog (catalogs.h). */
struct sc_error *sc_run_split(struct sc_run *x, const struct sc_ast_name *n, struct sc_str *schema, struct sc_str *name);
/* The name of a schema: its last part; the current one when n is 0. Checks that it exists. */
struct sc_error *sc_run_schema(struct sc_run *x, const struct sc_ast_name *n, struct sc_str *ret);
struct sc_error *sc_run_not_found(struct sc_run *x, const struct sc_ast_name *n);
/* A relative path of a local file as an absolute one: executors work in folders of their own. */
struct sc_error *sc_run_absolute(struct sc_run *x, struct sc_str *path);
/* The same for a path as the user wrote it, which without a scheme is one of fs.defaultFS. */
struct sc_error *sc_run_locate(struct sc_run *x, struct sc_str *path);
struct sc_error *sc_run_location(struct sc_run *x, struct sc_str path, struct sc_str *ret); /* with its scheme, for display */
/* x, session.x or system.session.x, of a temporary VIEW or FUNCTION that is being made. */
struct sc_error *sc_run_temporary_name(const char *kind, const struct sc_ast_name *n, struct sc_str *ret);
/* SHOW … LIKE: * for any text, | between alternatives, case ignored. */
bool sc_pattern_match(struct sc_str pattern, struct sc_str s);

#endif
