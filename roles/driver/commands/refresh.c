/* REFRESH TABLE, REFRESH FUNCTION and REFRESH of a path. */
#include "commands.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/commit/directory.h"
#include "roles/driver/session/catalogs.h"

static struct sc_error *refresh_in_catalog(struct sc_run *x, const struct sc_ast_name *name) {
    struct sc_namespace ns;
    bool is_v1;
    SC_TRY(sc_run_catalog_has(x, name, SC_CATALOG_V1_OUTPUT, &is_v1));
    if (is_v1)
        return NULL;
    SC_TRY(sc_run_namespace_for(x, name, &ns));
    return ns.catalog->ops->refresh_table ? ns.catalog->ops->refresh_table(x, &ns, name->parts[name->n - 1]) : NULL;
}

/* Tables are listed for each statement, so only cached rows have to be forgotten. */
struct sc_error *sc_run_refresh(struct sc_run *x, const struct sc_ast_statement *s) {
    sc_catalog_refresh(x->s->env.catalog);
    if (s->refresh.what == SC_O_PATH) { /* completes a commit that was interrupted there */
        struct sc_lock *lock = NULL;
        struct sc_str path = s->refresh.path;
        SC_TRY(sc_run_locate(x, &path));
        if (s->refresh.path.n)
            SC_TRY(sc_directory_lock_to_read(&x->txn.locker, path, SC_RECOVER_INSIDE, &lock));
        x->reader.storage->unlock(x->reader.storage->self, lock);
        sc_cache_refresh_path(x->s->env.runner->cache, path);
        return NULL;
    }
    if (s->refresh.what == SC_O_FUNCTION)
        return sc_run_refresh_function(x, &s->refresh.name);
    SC_TRY(refresh_in_catalog(x, &s->refresh.name));
    return sc_run_refresh_table(x, &s->refresh.name);
}
