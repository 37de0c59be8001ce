/* Calls every function of the C API of 0.1.0. It is built as a program and as an application for `sparkc submit`. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "sparkc.h"

static bool print_rows(sparkc_session *session, const char *statement) {
    sparkc_error *error = NULL;
    struct ArrowArrayStream rows;
    if (!sparkc_sql(session, statement, &rows, &error)) {
        fprintf(stderr, "%s\n", sparkc_error_message(error));
        sparkc_error_free(error);
        return false;
    }
    struct ArrowSchema schema;
    bool ok = rows.get_schema(&rows, &schema) == 0;
    if (ok) {
        for (int64_t i = 0; i < schema.n_children; i++) {
            printf("column %s %s\n", schema.children[i]->name, schema.children[i]->format);
        }
        schema.release(&schema);
    }
    while (ok) {
        struct ArrowArray batch;
        ok = rows.get_next(&rows, &batch) == 0;
        if (!ok || !batch.release) {
            break;
        }
        const struct ArrowArray *first = batch.children[0];
        const int64_t *values = first->buffers[1];
        for (int64_t i = 0; i < batch.length; i++) {
            printf("row %" PRId64 "\n", values[first->offset + batch.offset + i]);
        }
        batch.release(&batch);
    }
    rows.release(&rows);
    return ok;
}

static bool print_error(sparkc_session *session, const char *statement) {
    sparkc_error *error = NULL;
    struct ArrowArrayStream rows;
    if (sparkc_sql(session, statement, &rows, &error)) {
        rows.release(&rows);
        return false;
    }
    size_t start = 0;
    size_t stop = 0;
    bool ok = sparkc_error_place(error, &start, &stop) && strlen(sparkc_error_message(error)) > 0;
    printf("error %s %s %zu %zu\n", sparkc_error_class(error), sparkc_error_sqlstate(error), start, stop);
    sparkc_error_free(error);
    return ok;
}

static bool print_cancellation(sparkc_session *session) {
    sparkc_error *error = NULL;
    struct ArrowArrayStream rows;
    if (!sparkc_sql(session, "SELECT id FROM range(10)", &rows, &error)) {
        sparkc_error_free(error);
        return false;
    }
    sparkc_cancel(session);
    struct ArrowArray batch;
    int status = rows.get_next(&rows, &batch);
    if (status == 0 && batch.release) {
        batch.release(&batch);
    }
    printf("cancelled %s\n", status != 0 && rows.get_last_error(&rows) ? "yes" : "no");
    rows.release(&rows);
    return true;
}

int sparkc_application(sparkc_session *s, int argc, char **argv) {
    printf("argument %s\n", argv[argc - 1]);
    bool ok = print_error(s, "SELECT * FROM nowhere") && print_cancellation(s) &&
              print_rows(s, "SELECT id * id AS n, 'text' AS s, 1.50 AS d, TIMESTAMP_NTZ '2024-01-01 00:00:00' AS t "
                            "FROM range(4) ORDER BY n");
    return ok ? 0 : 1;
}

int main(int argc, char **argv) {
    if (argc > 2) {
        return sparkc_main(argc, argv);
    }
    const char *const settings[] = {"spark.master", "local[2]", "spark.ui.enabled", "false", NULL};
    sparkc_error *error = NULL;
    sparkc_session *session = sparkc_open(settings, &error);
    if (!session) {
        fprintf(stderr, "%s\n", sparkc_error_message(error));
        sparkc_error_free(error);
        return 1;
    }
    int status = strlen(sparkc_version()) > 0 ? sparkc_application(session, argc, argv) : 1;
    sparkc_close(session);
    return status;
}
