#include "transient.h"

#include <sys/stat.h>

#include "base/remote.h"
#include "places.h"
#include "warehouse.h"

/* A volume that is mounted below the directory outlives it. */
static struct sc_error *is_inside(struct sc_arena *a, const struct sc_store *s, const char *directory, bool *ret) {
    struct sc_str home;
    struct stat outer, inner;
    SC_TRY(sc_warehouse_home(a, s, &home));
    SC_TRY(sc_place_is_within(a, s->storage, home, sc_str_c(directory), ret, NULL));
    SC_TRY(sc_place_of(a, s->storage, home, &home));
    SC_TRY_ALLOC((home = sc_arena_str(a, home)).p);
    if (*ret && !stat(directory, &outer) && !stat(home.p, &inner))
        *ret = outer.st_dev == inner.st_dev;
    return NULL;
}

struct sc_error *sc_catalog_note_transient(struct sc_catalog *c, const char *driver_directory) {
    struct sc_warehouse *w = sc_catalog_warehouse(c);
    struct sc_arena a = {0};
    if (!driver_directory || sc_storage_is_remote(w->store.storage, sc_str_c(w->store.folder)))
        return NULL;
    struct sc_error *e = is_inside(&a, &w->store, driver_directory, &w->is_transient);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_catalog_refuse_transient(struct sc_catalog *c) {
    const struct sc_warehouse *w = sc_catalog_warehouse(c);
    return w->is_transient ? SC_ERR(TRANSIENT_CATALOG, {"path", w->store.folder}) : NULL;
}
