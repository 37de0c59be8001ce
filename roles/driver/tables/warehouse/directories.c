/* The directories of managed tables. */
#include "private.h"
#include "roles/common/storage/path.h"

#define DROPPED "_dropped" /* in a table's folder: release 0.1.0 was dropping the table */

/* The mark of a dropped table goes last: whoever finds half of its folder after a crash knows what to make of it. */
static struct sc_error *remove_folder(struct sc_run *x, struct sc_str path) {
    const struct sc_storage *s = x->reader.storage;
    struct sc_file_info *v;
    size_t n = 0;
    struct sc_error *e = s->list(s->self, x->a, path, &v, &n);
    if (e && e->cls == SC_E_PATH_NOT_FOUND) {
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    for (size_t i = 0; i < n; i++)
        if (!sc_str_ends(v[i].path, SC_STR("/" DROPPED)))
            SC_TRY(s->remove(s->self, v[i].path));
    return s->remove(s->self, path);
}

struct sc_error *sc_warehouse_remove_leftovers(struct sc_run *x, struct sc_str directory) {
    const struct sc_storage *s = x->reader.storage;
    struct sc_file_info *v;
    struct sc_lock *lock;
    size_t n;
    bool only_staging = true;
    SC_TRY(sc_list_if_exists(x->a, s, directory, &v, &n));
    for (size_t i = 0; i < n; i++) {
        if (sc_str_ends(v[i].path, SC_STR("/" DROPPED)))
            return remove_folder(x, directory);
        only_staging &= sc_directory_is_staging(&v[i]);
    }
    if (!n || !only_staging)
        return NULL;
    SC_TRY(sc_directory_lock_to_write(&x->txn.locker, directory, SC_RECOVER_DISCARDED, &lock));
    s->unlock(s->self, lock);
    return NULL;
}

struct sc_error *sc_warehouse_vacate(struct sc_run *x, struct sc_str directory, bool *ret_occupied) {
    const struct sc_storage *s = x->reader.storage;
    SC_TRY(sc_warehouse_remove_leftovers(x, directory));
    SC_TRY(s->remove_empty(s->self, directory));
    return sc_path_exists(s, directory, ret_occupied);
}

struct sc_error *sc_warehouse_move(struct sc_run *x, struct sc_str from, struct sc_str to) {
    const struct sc_storage *s = x->reader.storage;
    SC_TRY(s->make_dir(s->self, from));
    SC_TRY(s->make_dir(s->self, sc_path_parent(to)));
    SC_TRY(s->move(s->self, from, to));
    sc_error_free(
        s->sync(s->self, sc_path_parent(to))); /* it has happened, so the catalog must follow whatever this says */
    return NULL;
}

static bool is_held(const struct sc_table **tables, uint32_t n, struct sc_str name, struct sc_str path) {
    for (uint32_t i = 0; i < n; i++)
        if (!tables[i]->external && sc_str_eq(tables[i]->path, path) && !sc_str_ieq(tables[i]->name, name))
            return true;
    return false;
}

struct sc_error *sc_warehouse_directory(struct sc_run *x, struct sc_str schema, struct sc_str name,
                                        struct sc_str *ret) {
    const struct sc_table **tables;
    uint32_t n = 0;
    bool exists = false;
    SC_TRY(sc_run_managed_path(x, schema, name, ret));
    const struct sc_str usual = *ret;
    if (!x->txn.external) /* there such tables are external */
        SC_TRY(sc_path_exists(x->reader.storage, usual, &exists));
    if (exists)
        SC_TRY(sc_txn_tables(&x->txn, &x->r->hold, schema, &tables, &n));
    for (uint32_t i = 1; n && is_held(tables, n, name, *ret); i++)
        SC_TRY_ALLOC((*ret = sc_str_c(sc_arena_printf(x->a, SC_STR_FMT "-%u", SC_STR_ARG(usual), i))).p);
    return NULL;
}

struct sc_error *sc_warehouse_place_external(struct sc_run *x, struct sc_table *t) {
    t->external = true;
    return sc_warehouse_directory(x, t->schema, t->name, &t->path);
}
