#include "sql_run.h"

#include <pthread.h>

#include "roles/common/serde/print.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/executor/memory/memory.h"
#include "roles/executor/task/task.h"

struct chunk {
    uint64_t order;
    size_t seq; /* as they came: a thread's batches of one order stay in theirs */
    struct sc_buf text;
};

struct collector {
    struct sc_task_output base;
    pthread_mutex_t lock;
    const struct sc_zone *zone;
    struct sc_arena a;
    SC_VEC(struct chunk) chunks;
};

static struct sc_error *put(struct sc_task_output *o, uint32_t thread, uint64_t order, const struct sc_batch *b) {
    struct collector *c = SC_CONTAINER_OF(o, struct collector, base);
    struct chunk k = {.order = order};
    (void)thread;
    for (uint32_t i = 0; i < sc_batch_count(b); i++)
        for (uint32_t j = 0; j <= b->n_cols; j++) {
            if (j == b->n_cols || j) sc_put_u8(&k.text, j == b->n_cols ? '\n' : '\t');
            if (j < b->n_cols) SC_TRY(sc_value_print(&k.text, &b->cols[j], sc_batch_row(b, i), c->zone, true));
        }
    pthread_mutex_lock(&c->lock);
    k.seq = c->chunks.n;
    bool ok = sc_vec_push(&c->a, &c->chunks, k) != NULL;
    pthread_mutex_unlock(&c->lock);
    return ok && !k.text.failed ? NULL : sc_error_no_memory();
}

static int by_order(const void *x, const void *y) {
    const struct chunk *a = x, *b = y;
    if (a->order != b->order) return a->order < b->order ? -1 : 1;
    return a->seq < b->seq ? -1 : 1;
}

static const char *rows(struct sql_catalog *c, struct collector *all) {
    struct sc_buf text = {0};
    if (all->chunks.n) qsort(all->chunks.v, all->chunks.n, sizeof *all->chunks.v, by_order);
    for (size_t i = 0; i < all->chunks.n; i++) {
        sc_put_bytes(&text, all->chunks.v[i].text.p, all->chunks.v[i].text.n);
        sc_buf_free(&all->chunks.v[i].text);
    }
    const char *s = text.failed ? NULL : sc_arena_strndup(&c->a, (const char *)text.p, text.n);
    sc_buf_free(&text);
    return s;
}

struct sc_error *sql_run_plan(struct sql_catalog *c, const struct sc_logical *plan, const char **ret) {
    static const char *const dirs[] = {"/tmp", NULL};
    struct sc_query q = {0};
    struct sc_memory *memory;
    struct sc_cancel cancel = {0};
    struct collector all = {.base.put = put, .lock = PTHREAD_MUTEX_INITIALIZER};
    SC_TRY(sc_optimize(&c->a, plan, &c->env, &plan));
    SC_TRY(sc_plan_physical(&c->a, plan, &c->env, &(struct sc_topology){1, 2}, &q));
    SC_TRY(sc_zone_load(&c->a, sc_str_c(c->env.time_zone), &all.zone));
    SC_TRY(sc_memory_new((size_t)256 << 20, &memory));
    struct sc_task_spec task = {.stage = &q.stages[0], .width = 2, .output = &all.base, .memory = memory, .cancel = &cancel,
                                .time_zone = c->env.time_zone, .local_dirs = dirs};
    struct sc_error *e = q.n_stages == 1 ? sc_task_run(&task) : SC_ERR(INTERNAL_ERROR, {"message", "More than one stage for one executor."});
    sc_memory_free(memory);
    *ret = rows(c, &all);
    sc_arena_free(&all.a);
    pthread_mutex_destroy(&all.lock);
    return e || *ret ? e : sc_error_no_memory();
}

struct sc_error *sql_run(struct sql_catalog *c, const char *sql, const char **ret) {
    const struct sc_logical *plan;
    *ret = NULL;
    SC_TRY(sql_catalog_run(c, sql, &plan));
    return plan ? sql_run_plan(c, plan, ret) : NULL;
}
