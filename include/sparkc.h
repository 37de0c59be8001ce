/* sparkc: the public C API.
 *
 * Open a session, run SQL, read the rows as an Arrow C stream. Link with -lsparkc.
 *
 *     sparkc_error *error = NULL;
 *     sparkc_session *s = sparkc_open((const char *const[]){"spark.master", "local[*]", NULL}, &error);
 *     struct ArrowArrayStream rows;
 *     if (s && sparkc_sql(s, "SELECT 1 AS one", &rows, &error)) {
 *         …rows.get_next(&rows, &array)…
 *         rows.release(&rows);
 *     }
 *     if (error) fprintf(stderr, "[%s] %s\n", sparkc_error_class(error), sparkc_error_message(error));
 *     sparkc_error_free(error);
 *     sparkc_close(s);
 *
 * An application for `sparkc submit` is a shared object that defines sparkc_application (below).
 *
 * Threads: a session and its streams belong to one thread at a time; sparkc_cancel may be called from any thread and from a signal
 * handler. Different sessions are independent. Errors: a function that fails sets *error, which the caller frees. */
#ifndef SPARKC_H
#define SPARKC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SPARKC_API __attribute__((visibility("default")))

#ifdef __cplusplus
extern "C" {
#endif

/* ---- the Arrow C data and C stream interfaces (arrow.apache.org/docs/format/CDataInterface.html), as that page says to define them ---- */

#ifndef ARROW_C_DATA_INTERFACE
#define ARROW_C_DATA_INTERFACE
#define ARROW_FLAG_DICTIONARY_ORDERED 1
#define ARROW_FLAG_NULLABLE 2
#define ARROW_FLAG_MAP_KEYS_SORTED 4
struct ArrowSchema {
    const char *format;
    const char *name;
    const char *metadata;
    int64_t flags;
    int64_t n_children;
    struct ArrowSchema **children;
    struct ArrowSchema *dictionary;
    void (*release)(struct ArrowSchema *);
    void *private_data;
};
struct ArrowArray {
    int64_t length;
    int64_t null_count;
    int64_t offset;
    int64_t n_buffers;
    int64_t n_children;
    const void **buffers;
    struct ArrowArray **children;
    struct ArrowArray *dictionary;
    void (*release)(struct ArrowArray *);
    void *private_data;
};
#endif
#ifndef ARROW_C_STREAM_INTERFACE
#define ARROW_C_STREAM_INTERFACE
struct ArrowArrayStream {
    int (*get_schema)(struct ArrowArrayStream *, struct ArrowSchema *out);
    int (*get_next)(struct ArrowArrayStream *, struct ArrowArray *out);
    const char *(*get_last_error)(struct ArrowArrayStream *);
    void (*release)(struct ArrowArrayStream *);
    void *private_data;
};
#endif

/* ---- errors ---- */

typedef struct sparkc_error sparkc_error;

/* Spark's error class with its sub-condition: "TABLE_OR_VIEW_NOT_FOUND". Valid until the error is freed, like the texts below. */
SPARKC_API const char *sparkc_error_class(const sparkc_error *e);
SPARKC_API const char *sparkc_error_sqlstate(const sparkc_error *e); /* five characters: "42P01" */
SPARKC_API const char *sparkc_error_message(const sparkc_error *e);
/* Where in the statement, in bytes from its start: false when the error has no place. Either pointer may be NULL. */
SPARKC_API bool sparkc_error_place(const sparkc_error *e, size_t *start, size_t *stop);
SPARKC_API void sparkc_error_free(sparkc_error *e); /* NULL is fine */

/* ---- sessions ---- */

typedef struct sparkc_session sparkc_session;

/* settings: keys and values of Spark's configuration in turn, ended by NULL; or NULL for none. spark.master says where queries run:
 * in this process (local[N], the default local[*]) or on a cluster (spark://HOST:PORT). NULL: failed. */
SPARKC_API sparkc_session *sparkc_open(const char *const *settings, sparkc_error **error);

/* Runs one statement, commands too, to its end. Its rows come as batches of a struct array with one child a column (strings as utf8
 * views, decimals as decimal128, timestamps in microseconds); a command without an answer gives a stream without columns. The caller
 * releases the stream before it closes the session. False: failed, and *rows is untouched. */
SPARKC_API bool sparkc_sql(sparkc_session *s, const char *statement, struct ArrowArrayStream *rows, sparkc_error **error);

/* The oldest warning that has not been returned yet, or NULL; valid until the session is closed. Each distinct warning comes once.
 * Under `sparkc submit` warnings go to standard error instead. Since 0.2.0. */
SPARKC_API const char *sparkc_next_warning(sparkc_session *s);

/* Ends the statement that runs, or the next call that reads its rows, with OPERATION_CANCELED; the session can go on. */
SPARKC_API void sparkc_cancel(sparkc_session *s);

/* Frees the session; leaves no thread, process or file. NULL is fine. */
SPARKC_API void sparkc_close(sparkc_session *s);

/* ---- applications for `sparkc submit APP.so ARGS` ---- */

/* Defined by the application; argv[0] is its path. The session has the settings of the command line and is closed by the caller. The
 * returned value is the exit status. */
SPARKC_API int sparkc_application(sparkc_session *s, int argc, char **argv);

/* ---- the program ---- */

/* The release, such as "0.1.0". Static. */
SPARKC_API const char *sparkc_version(void);

/* The whole command line (`sparkc …`): returns the process's exit status. Call it from main only: roles own the process's signals and
 * descriptors. */
SPARKC_API int sparkc_main(int argc, char **argv);

#ifdef __cplusplus
}
#endif

#endif
