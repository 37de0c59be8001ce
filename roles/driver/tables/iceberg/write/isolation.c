/* The options isolation-level and validate-from-snapshot-id: an overwrite fails if the rows that it replaces have
 * changed since the snapshot from which its own were computed. */
#include "private.h"
#include "roles/common/value/text.h"
#include "roles/driver/tables/iceberg/changes/ancestry.h"

#define LEVEL "isolation-level"
#define START "validate-from-snapshot-id"

struct sc_error *sc_iceberg_read_isolation(const struct sc_iceberg_transaction *t, struct sc_iceberg_isolation *ret) {
    const struct sc_str level = sc_iceberg_write_option(t, LEVEL), start = sc_iceberg_write_option(t, START);
    *ret = (struct sc_iceberg_isolation){level.p != NULL, sc_str_ieqc(level, "serializable"), SC_ICEBERG_NONE};
    if (level.p && !ret->is_serializable && !sc_str_ieqc(level, "snapshot"))
        return SC_ICEBERG_ERR(&t->table, "write to", "the option " LEVEL " must be serializable or snapshot");
    if (start.p && !sc_parse_i64(start, false, &ret->start_id))
        return SC_ICEBERG_ERR(&t->table, "write to", "the option " START " must be an integer");
    if (start.p && !level.p)
        sc_warn(t->table.x->reader.warner, "The option " START " is ignored in a write to %s without " LEVEL ".",
                t->table.name);
    return NULL;
}

static struct sc_error *check_deletes(const struct sc_iceberg_transaction *t, int64_t first_sequence) {
    struct sc_iceberg_files live;
    struct sc_data_files tasks;
    SC_TRY(sc_iceberg_live_files(&t->table, sc_iceberg_branch_head(t), &live));
    SC_TRY(sc_iceberg_make_tasks(&t->table, (struct sc_iceberg_files){t->removed, live.deletes}, &tasks));
    for (size_t i = 0; i < tasks.n; i++) {
        const struct sc_iceberg_task *task = sc_iceberg_task_of(tasks.v[i]);
        const struct sc_iceberg_entries *lists[] = {&task->positions, task->equalities[0], task->equalities[1]};
        for (size_t k = 0; k < SC_COUNTOF(lists); k++)
            for (size_t n = 0; lists[k] && n < lists[k]->n; n++)
                if (lists[k]->v[n]->sequence >= first_sequence)
                    return SC_ICEBERG_CONFLICT(t, "rows that it replaces were deleted after the snapshot of " START);
    }
    return NULL;
}

struct sc_error *sc_iceberg_changes_since(const struct sc_iceberg_transaction *t, struct sc_iceberg_isolation isolation,
                                          struct sc_iceberg_entries *ret) {
    const struct sc_iceberg_snapshot *head = sc_iceberg_branch_head(t);
    struct sc_iceberg_ancestry later;
    *ret = (struct sc_iceberg_entries){0};
    SC_TRY(sc_iceberg_ancestry_after(&t->table, isolation.start_id, head, &later));
    if ((later.n ? later.v[0]->parent_id : head ? head->id : SC_ICEBERG_NONE) != isolation.start_id)
        return SC_ICEBERG_ERR(&t->table, "overwrite",
                              "its history does not reach back to the snapshot of " START
                              " or, without that option, to "
                              "its creation; give a snapshot from the metadata table `history`");
    SC_TRY(sc_iceberg_fetch_changes(&t->table, later, false));
    for (size_t i = 0; i < later.n; i++) {
        if (sc_str_eqc(later.v[i]->operation, "replace"))
            continue;
        SC_TRY(sc_iceberg_changed_files(&t->table, later.v[i], SC_ICEBERG_DELETED, ret));
        if (isolation.is_serializable)
            SC_TRY(sc_iceberg_changed_files(&t->table, later.v[i], SC_ICEBERG_ADDED, ret));
    }
    return later.n ? check_deletes(t, later.v[0]->sequence) : NULL;
}
