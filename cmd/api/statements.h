/* Running the statements of a text and printing their rows as the spark-sql command does: `sparkc sql` and `sparkc submit X.sql`. */
#ifndef SC_CMD_STATEMENTS_H
#define SC_CMD_STATEMENTS_H

#include "engine.h"
#include "warnings.h"
#include "cmd/shell/progress.h"
#include "cmd/shell/table.h"
#include "roles/driver/session/session.h"

/* A session with all that it needs: engine, catalog, caches. */
struct sc_client {
    struct sc_conf conf;     /* set before sc_client_start */
    struct sc_conf running;  /* what sessions see: spark.app.id above `conf`, which the engine's threads read */
    struct sc_bus bus;       /* subscribe before sc_client_start */
    bool keeps_warnings;     /* set before sc_client_start: they wait for sc_warnings_next instead of going to stderr */
    bool prefers_metastore;  /* set before sc_client_start: see metastore.h */
    bool uses_python;        /* set before sc_client_start: executors need room for Python workers */
    bool is_shared;          /* set before sc_client_start: it serves many users */
    struct sc_warnings *warnings;
    struct sc_engine *engine;
    struct sc_connector_host *connectors;
    struct sc_catalog *catalog;
    struct sc_grants_file *grants;
    struct sc_file_cache *files;
    struct sc_package_resolver *packages;
    struct sc_session *session;
    struct sc_progress *progress; /* NULL: nobody looks */
    size_t lines_before;          /* of the file, before the text that sc_statements_run gets */
    char failed_at[512];          /* "report.sql, line 12": where the statement of a file that failed last stands; "" elsewhere */
};
struct sc_error *sc_client_start(struct sc_client *c, const char *default_name);
/* The same without a session, for a server that opens its own with *ret. */
struct sc_error *sc_client_start_engine(struct sc_client *c, const char *default_name, struct sc_session_env *ret);
void sc_client_stop(struct sc_client *c, bool failed);

/* sc_cmd_fail, with the place in a file of statements; silent when nobody reads standard output any more. Returns 1. */
int sc_client_fail(struct sc_client *c, struct sc_error *e);

/* Before sc_client_start: long queries tell on stderr how far they are, unless the settings say otherwise. */
struct sc_error *sc_client_progress(struct sc_client *c);

struct sc_print {
    FILE *rows;     /* tab-separated, Hive's spelling */
    const struct sc_table_style *table; /* as a table instead; NULL: not */
    FILE *echo;     /* the statements as they run; NULL: not */
    FILE *notes;    /* "Time taken: 0.123 seconds, Fetched 4 row(s)"; NULL: silent */
    FILE *schema;   /* the result's type, struct<a:int,b:string>, as the golden tests compare it; NULL: not told */
};

/* Runs one statement that begins at text[from]. Prints nothing of an error, returns it with the statement's text. */
struct sc_error *sc_statement_run(struct sc_client *c, struct sc_str text, size_t from, const struct sc_cancel *cancel, const struct sc_print *to,
                                  size_t *ret_end);
/* All of them, until one fails, and the commands that belong to the client: quit, exit, source FILE. *ret_quit: one of the first two
 * ended it. `file`: where the text is from, NULL when the user typed it. */
struct sc_error *sc_statements_run(struct sc_client *c, const char *file, struct sc_str text, const struct sc_cancel *cancel,
                                   const struct sc_print *to, bool *ret_quit);
/* The number of line ends: LF, CR LF or a bare CR. */
size_t sc_count_lines(struct sc_str text);
/* Nothing but blanks and lines of comments is left. */
bool sc_statements_blank(struct sc_str text, size_t from);
struct sc_error *sc_statements_run_file(struct sc_client *c, const char *file, const struct sc_cancel *cancel, const struct sc_print *to, bool *ret_quit);

#endif
