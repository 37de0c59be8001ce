#include "parallel.h"

#include "base/remote.h"

struct work {
    sc_storage_item_fn *fn;
    void *arg;
    size_t n;
    atomic_size_t next;
};

struct lane {
    struct sc_io_job job;
    struct work *work;
    struct sc_arena *mem;
    size_t item;
    struct sc_error *failure;
};

static void run_lane(struct sc_io_job *job) {
    struct lane *lane = SC_CONTAINER_OF(job, struct lane, job);
    struct work *w = lane->work;
    while (!lane->failure && (lane->item = atomic_fetch_add(&w->next, 1)) < w->n)
        lane->failure = w->fn(lane->mem, w->arg, lane->item);
    if (lane->failure)
        atomic_store(&w->next, w->n);
}

struct sc_error *sc_storage_for_each(struct sc_arena *a, const struct sc_storage *s, struct sc_str example, size_t n,
                                     sc_storage_item_fn *fn, void *arg) {
    struct work work = {fn, arg, n};
    struct lane lanes[SC_REMOTE_WIDTH];
    size_t width = n > 1 && sc_storage_is_remote(s, example) ? SC_MIN(n, (size_t)SC_REMOTE_WIDTH) : 1;
    for (size_t i = 0; i < width; i++) {
        lanes[i] = (struct lane){{run_lane}, &work, i ? sc_arena_child(a) : a};
        SC_TRY_ALLOC(lanes[i].mem);
    }
    for (size_t i = 1; i < width; i++)
        s->remote->submit(s->self, &lanes[i].job);
    struct lane *first = &lanes[0];
    run_lane(&first->job);
    for (struct lane *lane = lanes + 1; lane < lanes + width; lane++) {
        s->remote->join(s->self, &lane->job);
        bool is_earlier = lane->failure && (!first->failure || lane->item < first->item);
        sc_error_free(is_earlier ? first->failure : lane->failure);
        first = is_earlier ? lane : first;
    }
    return first->failure;
}

struct path_work {
    void *self;
    const struct sc_str *paths;
    struct sc_error *(*fn)(void *self, struct sc_str path);
};

static struct sc_error *call_with_path(struct sc_arena *a, void *arg, size_t i) {
    const struct path_work *w = arg;
    (void)a;
    return w->fn(w->self, w->paths[i]);
}

struct sc_error *sc_storage_for_each_path(const struct sc_storage *s, const struct sc_str *paths, size_t n,
                                          struct sc_error *(*fn)(void *self, struct sc_str path)) {
    struct sc_arena lanes = {0};
    struct path_work w = {s->self, paths, fn};
    struct sc_error *e = n ? sc_storage_for_each(&lanes, s, paths[0], n, call_with_path, &w) : NULL;
    sc_arena_free(&lanes);
    return e;
}
