#include "libraries.h"

void sc_libraries_init(struct sc_libraries *l) {
    const struct sc_library unloaded = {.lock = PTHREAD_MUTEX_INITIALIZER};
    *l = (struct sc_libraries){unloaded, unloaded, unloaded};
}

void sc_libraries_destroy(struct sc_libraries *l) {
    free(l->curl.table);
    free(l->crypto.table);
    free(l->xml.table);
}

static struct sc_error *load(struct sc_library *l, const struct sc_library_spec *spec) {
    void *table = calloc(spec->n, sizeof(void *));
    SC_TRY_ALLOC(table);
    struct sc_error *e = sc_lazy_load(spec->soname, spec->names, spec->n, table);
    if (e) {
        free(table);
        const char *feature = SC_F("remote storage without %s (install the package %s)", spec->soname, spec->package);
        return sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", feature}), e);
    }
    if (spec->initialize)
        spec->initialize(table);
    l->table = table;
    return NULL;
}

struct sc_error *sc_library_get(struct sc_library *l, const struct sc_library_spec *spec, const void **ret) {
    pthread_mutex_lock(&l->lock);
    struct sc_error *e = l->table ? NULL : load(l, spec);
    *ret = l->table;
    pthread_mutex_unlock(&l->lock);
    return e;
}
