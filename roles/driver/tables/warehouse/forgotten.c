/* Tables whose files have outlived a catalog that was in memory, or that only Spark's Derby metastore has. */
#include <unistd.h>

#include "private.h"
#include "roles/common/storage/path.h"
#include "warehouse.h"

/* The schema may be forgotten too. */
static struct sc_error *has_directory(struct sc_run *x, struct sc_str text, bool *ret) {
    struct sc_name_parts name;
    struct sc_schema_info schema = {0};
    struct sc_str table, path;
    SC_TRY(sc_name_split(x->a, text, &name));
    if (!name.n)
        return NULL;
    SC_TRY(sc_run_split(x, &(struct sc_ast_name){name.n, .parts = name.v}, &schema.name, &table));
    SC_TRY(sc_run_check_name(schema.name, (struct sc_error_place){0}));
    SC_TRY(sc_run_check_name(table, (struct sc_error_place){0}));
    if (!(schema.name = sc_arena_lower(x->a, schema.name)).p || !(table = sc_arena_lower(x->a, table)).p)
        return sc_error_no_memory();
    SC_TRY(sc_run_schema_path(x, &schema, &path));
    SC_TRY_ALLOC((path = sc_path_join(x->a, path, table)).p);
    return sc_path_exists(x->reader.storage, path, ret);
}

bool sc_warehouse_is_beside_derby(void) {
    return access("metastore_db/service.properties", F_OK) == 0;
}

struct sc_error *sc_warehouse_explain_error(struct sc_run *x, struct sc_error *e) {
    bool is_left = false;
    if (!e || (e->cls != SC_E_TABLE_NOT_FOUND && e->cls != SC_E_LOCATION_EXISTS))
        return e;
    if (sc_catalog_lasts(x->s->env.catalog)) {
        if (!x->txn.external && sc_warehouse_is_beside_derby())
            e->cls = e->cls == SC_E_TABLE_NOT_FOUND ? SC_E_TABLE_IN_DERBY : SC_E_LOCATION_IN_DERBY;
        return e;
    }
    if (e->cls == SC_E_TABLE_NOT_FOUND)
        sc_error_free(has_directory(x, sc_str_c(sc_error_param(e, SC_STR("relationName"))), &is_left));
    if (is_left || e->cls == SC_E_LOCATION_EXISTS)
        e->cls = is_left ? SC_E_TABLE_FORGOTTEN : SC_E_LOCATION_FORGOTTEN;
    return e;
}
