#include "fuzz_engine.h"

#include <stdlib.h>

#include "cmd/api/scratch.h"
#include "cmd/api/statements.h"

uint32_t fuzz_pick(struct fuzz_text *g, uint32_t n) { return g->at < g->end ? *g->at++ % n : 0; }
void fuzz_put(struct fuzz_text *g, const char *s) { sc_put_bytes(&g->sql, s, strlen(s)); }

static struct sc_error *run(struct sc_client *c, struct sc_str sql) {
    char *out = NULL;
    size_t n, end;
    FILE *f = open_memstream(&out, &n);
    if (!f) abort();
    struct sc_error *e = sc_statement_run(c, sql, 0, NULL, &(struct sc_print){.rows = f}, &end);
    fclose(f);
    free(out);
    return e;
}

static void fail(struct sc_str sql, const struct sc_error *e) {
    char why[1024];
    fprintf(stderr, "%.*s\n", (int)sql.n, sql.p);
    for (; e; e = e->cause) {
        sc_error_message(e, why, sizeof why);
        fprintf(stderr, "%s: %s\n", sc_error_name(e), why);
    }
    abort();
}

static struct sc_client client; /* one for all inputs: starting the engine costs more than a query */
static struct sc_scratch scratch;
static struct sc_arena arena;

static void stop(void) {
    sc_client_stop(&client, false);
    sc_scratch_remove(&scratch, true);
    sc_arena_free(&arena);
}

static void start(struct sc_client *c, const char *setup) {
    if (sc_scratch_make(&arena, "/tmp", &scratch) || atexit(stop)) abort();
    const char *const settings[][2] = {{"spark.master", "local[1]"}, {"spark.sql.shuffle.partitions", "2"}, {"spark.sql.warehouse.dir", scratch.path},
                                       {"spark.sql.join.asofJoin.enabled", "true"}, {"spark.ui.enabled", "false"}};
    for (size_t i = 0; i < SC_COUNTOF(settings); i++)
        if (sc_conf_set(&c->conf, sc_str_c(settings[i][0]), sc_str_c(settings[i][1]), "fuzz")) abort();
    struct sc_error *e = sc_client_start(c, "fuzz");
    if (!e) e = run(c, sc_str_c(setup));
    if (e) fail(sc_str_c(setup), e);
}

void fuzz_run(const char *setup, struct sc_str sql) {
    if (!client.session) start(&client, setup);
    bool show = getenv("FUZZ_SHOW");
    if (show) fprintf(stderr, "%.*s;\n", (int)sql.n, sql.p);
    struct sc_error *e = run(&client, sql);
    if (show && e) fprintf(stderr, "-- %s\n", sc_error_name(e));
    bool no_memory = e && e->cause && e->cause->cls == SC_E_OUT_OF_MEMORY;
    if (e && !no_memory && (e->cls == SC_E_INTERNAL_ERROR || e->cls == SC_E_TASK_FAILED)) fail(sql, e);
    sc_error_free(e);
}
