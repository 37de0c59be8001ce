/* An application for `sparkc submit`: the customers who spent most, from TPC-H's tables.
 *
 *     cc -shared -fPIC -o top_customers.so top_customers.c
 *     sparkc submit --master local[*] top_customers.so FOLDER [HOW_MANY] */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sparkc.h"

static int fail(sparkc_error *e) {
    fprintf(stderr, "[%s] %s\n", sparkc_error_class(e), sparkc_error_message(e));
    sparkc_error_free(e);
    return 1;
}

/* Runs a statement whose rows do not matter. */
static int run(sparkc_session *s, const char *statement) {
    struct ArrowArrayStream rows;
    sparkc_error *e = NULL;
    if (!sparkc_sql(s, statement, &rows, &e)) return fail(e);
    rows.release(&rows);
    return 0;
}

/* A value of an Arrow string view column: 16 bytes, length first; up to 12 bytes lie in it, longer ones in a buffer. */
static void print_string(const struct ArrowArray *column, int64_t row) {
    const char *view = (const char *)column->buffers[1] + 16 * (row + column->offset);
    int32_t length, place[2];
    memcpy(&length, view, sizeof length);
    memcpy(place, view + 8, sizeof place);
    const char *text = length <= 12 ? view + 4 : (const char *)column->buffers[2 + place[0]] + place[1];
    printf("%.*s", (int)length, text);
}

int sparkc_application(sparkc_session *s, int argc, char **argv) {
    static const char *const tables[] = {"customer", "orders"};
    char statement[4096];
    sparkc_error *e = NULL;
    if (argc < 2) {
        fprintf(stderr, "usage: %s DIRECTORY [COUNT]\n", argv[0]);
        return 2;
    }
    for (size_t i = 0; i < sizeof tables / sizeof *tables; i++) {
        snprintf(statement, sizeof statement, "CREATE TEMPORARY VIEW %s USING parquet OPTIONS (path '%s/%s.parquet')", tables[i], argv[1], tables[i]);
        if (run(s, statement)) return 1;
    }
    snprintf(statement, sizeof statement,
             "SELECT c_name, count(*) AS orders, CAST(sum(o_totalprice) AS DOUBLE) AS spent FROM customer JOIN orders ON c_custkey = o_custkey "
             "GROUP BY c_name ORDER BY spent DESC LIMIT %d", argc > 2 ? atoi(argv[2]) : 5);
    struct ArrowArrayStream rows;
    struct ArrowArray batch;
    if (!sparkc_sql(s, statement, &rows, &e)) return fail(e);
    int code;
    while (!(code = rows.get_next(&rows, &batch)) && batch.release) {
        for (int64_t i = 0; i < batch.length; i++) {
            print_string(batch.children[0], i);
            printf("  %" PRId64 " orders  %.2f\n", ((const int64_t *)batch.children[1]->buffers[1])[i], ((const double *)batch.children[2]->buffers[1])[i]);
        }
        batch.release(&batch);
    }
    if (code) fprintf(stderr, "%s\n", rows.get_last_error(&rows));
    rows.release(&rows);
    return code != 0;
}
