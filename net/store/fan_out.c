/* Many small requests at once. */
#include "private.h"

struct fan_out {
    const struct sc_remote_call *like;
    struct sc_error *(*fn)(struct sc_remote_call *c, void *arg, size_t i);
    void *arg;
    size_t n;
    atomic_size_t next;
};

struct lane {
    struct sc_io_job job;
    struct fan_out *all;
    struct sc_error *failure;
};

static void run_lane(struct sc_io_job *job) {
    struct lane *lane = SC_CONTAINER_OF(job, struct lane, job);
    struct fan_out *all = lane->all;
    for (size_t i; !lane->failure && (i = atomic_fetch_add(&all->next, 1)) < all->n;) {
        struct sc_remote_call c = sc_store_call_for_key(all->like, all->like->key);
        lane->failure = all->fn(&c, all->arg, i);
        sc_store_call_free(&c);
    }
    if (lane->failure)
        atomic_store(&all->next, all->n);
}

struct sc_error *sc_store_call_fan_out(struct sc_stores *s, const struct sc_remote_call *c, size_t n,
                                       struct sc_error *(*fn)(struct sc_remote_call *c, void *arg, size_t i),
                                       void *arg) {
    struct fan_out all = {c, fn, arg, n};
    struct lane lanes[SC_REMOTE_WIDTH];
    size_t width = SC_MIN(n, (size_t)SC_REMOTE_WIDTH);
    struct sc_error *first = NULL;
    for (size_t i = 0; i < width; i++) {
        lanes[i] = (struct lane){{run_lane}, &all};
        if (i)
            sc_io_submit(&s->pool, &lanes[i].job);
    }
    if (width)
        run_lane(&lanes[0].job);
    for (size_t i = 0; i < width; i++) {
        sc_io_join(&s->pool, &lanes[i].job);
        if (first)
            sc_error_free(lanes[i].failure);
        else
            first = lanes[i].failure;
    }
    return first;
}
