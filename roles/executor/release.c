/* Frees tasks, and the plans that they share. */
#include "private.h"

void sc_executor_plan_unref(struct sc_executor *x, struct plan *p) {
    pthread_mutex_lock(&x->lock);
    bool last = --p->refs == 0;
    bool last_of_job = last && p->files && --p->files->plans == 0;
    pthread_mutex_unlock(&x->lock);
    if (!last)
        return;
    if (last_of_job) {
        sc_file_cache_free(p->files->cache);
        free(p->files);
    }
    sc_broadcasts_free(p->broadcasts);
    sc_shard_group_unref(p->group);
    pthread_mutex_destroy(&p->lock);
    sc_arena_free(&p->mem);
    free(p);
}

void sc_executor_task_free(struct task *t) {
    for (uint32_t i = 0; t->places && i < t->n_places; i++)
        sc_places_unref(t->places[i]);
    for (size_t i = 0; i < t->suspension.superseded.n; i++)
        sc_places_unref(t->suspension.superseded.v[i]);
    if (t->plan)
        sc_executor_plan_unref(t->x, t->plan);
    sc_account_unref(t->account);
    sc_buf_free(&t->barrier.bytes);
    sc_arena_free(&t->mem);
    free(t);
}
