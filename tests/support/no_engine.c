#include "no_engine.h"

static struct sc_error *refuse(void) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "queries and files while fuzzing"});
}

static struct sc_error *topology(struct sc_runner *r, const struct sc_conf *conf, const struct sc_cancel *cancel,
                                 struct sc_topology *ret) {
    (void)r, (void)conf, (void)cancel;
    *ret = (struct sc_topology){1, 1};
    return NULL;
}

static struct sc_error *no_run(struct sc_runner *r, const struct sc_query *q, const struct sc_conf *conf,
                               struct sc_job_origin origin, const struct sc_cancel *cancel, struct sc_cursor **ret) {
    (void)r, (void)q, (void)conf, (void)origin, (void)cancel, (void)ret;
    return refuse();
}

static struct sc_error *no_list(void *self, struct sc_arena *a, struct sc_str path, struct sc_file_info **ret,
                                size_t *ret_n) {
    (void)self, (void)a, (void)path, (void)ret, (void)ret_n;
    return refuse();
}

static struct sc_error *no_open(void *self, struct sc_str path, const struct sc_cancel *cancel, struct sc_file **ret) {
    (void)self, (void)path, (void)cancel, (void)ret;
    return refuse();
}

static struct sc_error *no_create(void *self, struct sc_str path, struct sc_sink **ret) {
    (void)self, (void)path, (void)ret;
    return refuse();
}

static struct sc_error *no_change(void *self, struct sc_str path) {
    (void)self, (void)path;
    return refuse();
}

static struct sc_error *no_move(void *self, struct sc_str from, struct sc_str to) {
    (void)to;
    return no_change(self, from);
}

static struct sc_error *no_lock(void *self, struct sc_str path, unsigned flags, struct sc_lock **ret) {
    (void)flags, (void)ret;
    return no_change(self, path);
}

struct sc_runner no_runner(void) {
    return (struct sc_runner){.topology = topology, .run = no_run};
}

struct sc_storage no_storage(void) {
    struct sc_storage s = *sc_storage_local();
    s.list = no_list;
    s.open = no_open;
    s.create = no_create;
    s.make_dir = s.remove = s.remove_empty = s.sync = no_change;
    s.move = no_move;
    s.try_lock = no_lock;
    return s;
}
