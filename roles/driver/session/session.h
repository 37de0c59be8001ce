/* A session: settings, temporary views, the current schema; and statements run in it, commands and queries alike.
 *
 * A session belongs to one thread at a time. A result is independent of the thread and of later statements, but not of the session's
 * life: free results first. Cancelling works from any thread by the token given. */
#ifndef SC_DRIVER_SESSION_H
#define SC_DRIVER_SESSION_H

#include "roles/driver/catalog/catalog.h"
#include "roles/driver/app/runner.h"

struct sc_effects;     /* effects.h */
struct sc_grants_file; /* access/grants.h */
struct sc_users;       /* net/secure/users.h */

/* What a session works with; all of it outlives the session. */
struct sc_session_env {
    struct sc_catalog *catalog;  /* shared with other sessions */
    struct sc_runner *runner;
    const struct sc_storage *storage;
    struct sc_file_cache *files; /* may be NULL */
    const struct sc_clock *clock;
    const struct sc_conf *conf;  /* below the session's own settings; may be NULL */
    struct sc_str user;
    bool is_verified;              /* a server has authenticated `user`, so permissions apply; else it is an administrator */
    struct sc_grants_file *grants; /* may be NULL unless the user is verified */
    struct sc_users *users;        /* for their groups; may be NULL */
    const struct sc_warner *warner; /* may be NULL */
    struct sc_arena_bank *memory;   /* the driver's, for statements and their results; thread-safe; may be NULL */
    struct sc_connector_host *connectors; /* tables/hosted/host.h; may be NULL */
    /* Called when a statement ends, also if it has failed, on the thread that ran it: so on several at once. It must not use
     * the session. May be NULL. */
    void (*on_effects)(void *effects_arg, const struct sc_effects *effects);
    void *effects_arg;
    struct sc_package_resolver *packages; /* java.h; NULL: none are downloaded */
};

struct sc_session; /* made by sc_session_new (dispatch/dispatch.h) */
void sc_session_free(struct sc_session *s);
const struct sc_conf *sc_session_conf(const struct sc_session *s);
/* What current_catalog() and current_schema() return, in `a`. */
struct sc_error *sc_session_current(const struct sc_session *s, struct sc_arena *a, struct sc_str *ret_catalog,
                                    struct sc_str *ret_namespace);
/* What the session was created with. */
const struct sc_session_env *sc_session_env(const struct sc_session *s);
/* Statements that begin from now on get the owner's properties. If it has a text, their jobs are also its own, except
 * those of SQL statements. It is borrowed until the next call, and may be NULL. */
void sc_session_set_owner(struct sc_session *s, struct sc_job_owner *owner);

/* PERMISSION_DENIED unless its user has this privilege on the server. `purpose` is as in sc_permit. Any thread. */
struct sc_error *sc_session_check(const struct sc_session *s, enum sc_privilege privilege, const char *purpose);
/* A number that changes whenever its user's rights, or a view or function that has an owner, may have. Any thread. */
uint64_t sc_session_rights_version(const struct sc_session *s);

/* For shells that read line by line: does the statement that begins at text[from] end in the text, which closes with a newline?
 * *ret_end: where it does, behind its semicolon. */
bool sc_statement_end(struct sc_str text, size_t from, size_t *ret_end);

/* How the spark-sql command prints the rows; other clients need not care. */
enum sc_result_style {
    SC_RESULT_ROWS,
    SC_RESULT_PADDED, /* DESCRIBE: columns padded to 20 characters */
    SC_RESULT_NAMES,  /* SHOW TABLES, SHOW VIEWS: the second column only */
};

struct sc_result;

/* Runs the statement that begins at text[from]; *ret_end: where the next one begins, also on error. PARSE_EMPTY when none is left.
 * `cancel` must outlive the result. A query has finished when this returns; its rows are fetched by sc_result_next. */
struct sc_error *sc_session_run(struct sc_session *s, struct sc_str text, size_t from, const struct sc_cancel *cancel,
                                struct sc_result **ret, size_t *ret_end);
/* Only parses that statement, into `a`. */
struct sc_error *sc_session_parse(struct sc_session *s, struct sc_arena *a, struct sc_str text, size_t from,
                                  struct sc_ast_statement **ret, size_t *ret_end);
/* PARSE_SYNTAX unless only semicolons and comments follow text[end]. Uses `a` for scratch. */
struct sc_error *sc_session_require_end(struct sc_session *s, struct sc_arena *a, struct sc_str text, size_t end);
/* As sc_session_run, for a text that must have one statement. *ret_is_parsed: an error is not the parser's. */
struct sc_error *sc_session_run_only(struct sc_session *s, struct sc_str text, const struct sc_cancel *cancel,
                                     struct sc_result **ret, bool *ret_is_parsed);
/* Runs a tree as sc_session_run does. It must outlive the result. */
struct sc_error *sc_session_run_tree(struct sc_session *s, const struct sc_ast_statement *tree, const struct sc_cancel *cancel,
                                     struct sc_result **ret);

/* No columns: a command that answers nothing. */
const struct sc_schema *sc_result_schema(const struct sc_result *r);
enum sc_result_style sc_result_style(const struct sc_result *r);
/* *ret NULL at the end; valid until the next call. */
struct sc_error *sc_result_next(struct sc_result *r, const struct sc_batch **ret);
void sc_result_rewind(struct sc_result *r);         /* its rows come again, without running the statement again */
size_t sc_result_memory_bytes(struct sc_result *r); /* that it holds in the driver now; NULL is fine */
/* A field of its schema. If that is a table's column, it has the comment, and a type of CHAR or VARCHAR as declared. */
struct sc_field sc_result_declared_field(const struct sc_result *r, uint32_t i);
bool sc_result_has_committed(const struct sc_result *r); /* then a cancellation no longer ends it */
uint64_t sc_result_rows(const struct sc_result *r);  /* fetched so far */
sc_ms sc_result_elapsed_ms(const struct sc_result *r); /* from the statement's start to the last call of sc_result_next */
void sc_result_free(struct sc_result *r);

#endif
