#include "packages.h"

#include <pthread.h>

#include "ivy.h"
#include "net/loop/blocking.h"

#define POLL_MS 20

struct packages {
    struct sc_package_resolver base;
    const struct sc_conf *conf;
    pthread_mutex_t turn; /* held while Ivy runs */
    pthread_mutex_t lock; /* of the rest, so that what is known does not wait for a download */
    struct sc_arena mem;
    struct sc_map jars; /* by request */
};

static const char *find(struct packages *p, const char *request) {
    pthread_mutex_lock(&p->lock);
    const char *jars = sc_map_get(&p->jars, sc_str_c(request));
    pthread_mutex_unlock(&p->lock);
    return jars;
}

static struct sc_error *keep(struct packages *p, const char *request, const char *jars) {
    pthread_mutex_lock(&p->lock);
    const struct sc_str key = sc_arena_str(&p->mem, sc_str_c(request));
    char *copy = sc_arena_strndup(&p->mem, jars, strlen(jars));
    const bool is_kept = key.p && copy && sc_map_put(&p->mem, &p->jars, key, copy);
    pthread_mutex_unlock(&p->lock);
    return is_kept ? NULL : sc_error_no_memory();
}

static struct sc_error *download(struct packages *p, const char *request, const struct sc_cancel *cancel) {
    struct sc_arena a = {0};
    const char *jars;
    struct sc_error *e = sc_ivy_resolve(&a, p->conf, request, cancel, &jars);
    if (!e)
        e = keep(p, request, jars);
    sc_arena_free(&a);
    return e;
}

static struct sc_error *resolve(struct sc_package_resolver *self, const char *request, const struct sc_cancel *cancel,
                                const char **ret) {
    struct packages *p = (struct packages *)self;
    while (!(*ret = find(p, request))) {
        if (!pthread_mutex_trylock(&p->turn)) {
            struct sc_error *e = find(p, request) ? NULL : download(p, request, cancel);
            pthread_mutex_unlock(&p->turn);
            SC_TRY(e);
        } else if (!sc_sleep(POLL_MS, cancel)) {
            SC_TRY(sc_cancel_check(cancel));
        }
    }
    return NULL;
}

struct sc_error *sc_packages_new(const struct sc_conf *conf, struct sc_package_resolver **ret) {
    struct packages *p = malloc(sizeof *p);
    SC_TRY_ALLOC(p);
    *p = (struct packages){{resolve}, conf, PTHREAD_MUTEX_INITIALIZER, PTHREAD_MUTEX_INITIALIZER};
    *ret = &p->base;
    return NULL;
}

void sc_packages_free(struct sc_package_resolver *resolver) {
    struct packages *p = (struct packages *)resolver;
    if (!p)
        return;
    pthread_mutex_destroy(&p->turn);
    pthread_mutex_destroy(&p->lock);
    sc_arena_free(&p->mem);
    free(p);
}
