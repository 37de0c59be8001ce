#include "change.h"

struct sc_error *sc_table_change_commit(struct sc_run *x, const struct sc_table_change *change,
                                        struct sc_error *(*commit)(void *arg), void *arg, struct sc_str evidence) {
    struct sc_entry entry = sc_entry_of_table(change->table);
    struct sc_schema_info schema;
    const struct sc_table *current;
    if (!change->enters_catalog)
        return commit(arg);
    SC_TRY(sc_run_current(x, change->table, &current));
    SC_TRY(sc_txn_schema(&x->txn, entry.schema, &schema));
    if (current && change->kind != SC_CHANGE_CONVERT)
        return SC_ERR(TABLE_EXISTS, {"relationName", sc_table_name(x->a, current)});
    if (change->kind == SC_CHANGE_CONVERT && (!current || sc_txn_is_stale(&x->txn)))
        return SC_ERR(WRITE_CONFLICT, {"table", sc_table_name(x->a, change->table)},
                      {"reason", "the table was changed"});
    SC_TRY(sc_txn_commit(
        &x->txn, &(struct sc_change){{&entry, 1}, .decide = commit, .decide_arg = arg, .evidence = {evidence}}));
    sc_txn_unlock(&x->txn);
    return NULL;
}
