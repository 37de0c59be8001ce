#include "accumulators.h"

#define TASK_MIB_MAX 16u

void sc_accumulators_begin(struct sc_accumulators *all, const struct sc_task_spec *task, struct sc_task_updates *ret) {
    pthread_mutex_lock(&all->lock);
    *ret = (struct sc_task_updates){.next = all->tasks, .task = task, .bytes.limit = (size_t)TASK_MIB_MAX << 20};
    all->tasks = ret;
    pthread_mutex_unlock(&all->lock);
}

static bool is_same_attempt(const struct sc_task_spec *a, const struct sc_task_spec *b) {
    return a->stage_number == b->stage_number && a->index == b->index && a->attempt == b->attempt;
}

void sc_accumulators_add(struct sc_accumulators *all, const struct sc_task_spec *task, const struct sc_buf *updates) {
    if (!updates->n && !updates->failed)
        return;
    pthread_mutex_lock(&all->lock);
    for (struct sc_task_updates *u = all->tasks; u; u = u->next) {
        if (is_same_attempt(u->task, task)) {
            sc_put_bytes(&u->bytes, updates->p, updates->n);
            u->bytes.failed |= updates->failed;
        }
    }
    pthread_mutex_unlock(&all->lock);
}

struct sc_error *sc_accumulators_end(struct sc_accumulators *all, struct sc_task_updates *u, struct sc_arena *a,
                                     struct sc_str *ret) {
    pthread_mutex_lock(&all->lock);
    struct sc_task_updates **link = &all->tasks;
    while (*link != u)
        link = &(*link)->next;
    *link = u->next;
    pthread_mutex_unlock(&all->lock);
    const struct sc_str bytes = {(const char *)u->bytes.p, u->bytes.n};
    const bool is_too_large = u->bytes.failed;
    *ret = bytes.n && !is_too_large ? sc_arena_str(a, bytes) : SC_STR("");
    sc_buf_free(&u->bytes);
    if (is_too_large)
        return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%u MiB of accumulator updates of a task", TASK_MIB_MAX)},
                      {"remedy", "return large data as rows"});
    return ret->p ? NULL : sc_error_no_memory();
}
