#include "maintenance.h"
#include "roles/common/storage/partition.h"

#include "roles/driver/compiler/parser/clauses.h"

struct sc_error *sc_delta_maintain(struct sc_run *x, const struct sc_table_change *change) {
    struct sc_delta_transaction t;
    struct sc_error *e = sc_delta_begin(x, change, &t);
    if (e && t.table.log.latest < 0 && (e->cls == SC_E_DELTA_TABLE_NOT_FOUND || e->cls == SC_E_PATH_NOT_FOUND)) {
        sc_error_free(e);
        /* Delta has one class for delta.`path` and another for 'path'. */
        return change->maintenance->name.quoted
                   ? SC_DELTA_ERR(&t, MISSING_TABLE, NULL)
                   : SC_DELTA_ERR(&t, TABLE_ONLY, sc_maintenance_word(change->maintenance));
    }
    SC_TRY(e);
    if (change->maintenance->action == SC_MAINTAIN_GENERATE)
        return sc_delta_generate(&t);
    SC_TRY(sc_delta_finish_definition(&t));
    if (change->maintenance->action == SC_MAINTAIN_VACUUM)
        return sc_delta_vacuum(&t);
    SC_TRY(sc_delta_check_store(&t));
    return change->maintenance->action == SC_MAINTAIN_RESTORE ? sc_delta_restore(&t) : sc_delta_optimize(&t);
}

static bool is_own(const void *table, struct sc_str name) {
    const struct sc_delta_transaction *t = table;
    struct sc_option part;
    bool no_memory; /* then it stays */
    if (sc_str_eqc(name, "_change_data") || sc_str_eqc(name, "_delta_index"))
        return true;
    if (!sc_partition_parse(t->a, name, &part.key, &part.value, &no_memory))
        return false;
    SC_DELTA_EACH(c, t->partition)
        if (sc_str_eq(sc_delta_physical_name(c), part.key))
            return true;
    return false;
}

struct sc_error *sc_delta_walk(const struct sc_delta_transaction *t, struct sc_str directory,
                               struct sc_table_entries *ret) {
    const struct sc_reader_env *env = &t->table.log.env;
    return sc_table_walk(&(struct sc_table_walker){t->a, env->storage, env->cancel, is_own, t}, directory, ret);
}
