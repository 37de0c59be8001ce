/* A statement's use of a Delta table. Threading and memory are those of tables/provider.h. */
#ifndef SC_DELTA_TABLE_H
#define SC_DELTA_TABLE_H

#include "history.h"
#include "snapshot.h"

struct sc_delta_point { /* in a table's history, as the user wrote it; .p NULL: not given */
    struct sc_str version, timestamp;
};

struct sc_delta_table {
    struct sc_run *x;
    struct sc_delta_log log;
    struct sc_str path;                 /* the root, with the directories of `partition`; NUL-terminated */
    SC_VEC(struct sc_option) partition; /* the only values that are read, by column; .p NULL: null */
    const struct sc_zone *zone;         /* the session's */
    struct sc_delta_point as_of, start, end;
    bool reads_changes;
    SC_VEC(struct sc_option) options; /* those that are not Delta's own */
    /* After sc_delta_table_history. */
    const struct sc_delta_snapshot *latest;
    struct sc_delta_history history;
};

/* Takes t's options apart. *ret must stay in place. */
struct sc_error *sc_delta_table_locate(struct sc_run *x, const struct sc_table *t, struct sc_delta_table *ret);
/* The same, and the end of the path may name a version or a partition. */
struct sc_error *sc_delta_table_open(struct sc_run *x, const struct sc_table *t, struct sc_delta_table *ret);
struct sc_error *sc_delta_table_history(struct sc_delta_table *d);
/* SC_DELTA_LATEST if the point is not given. */
struct sc_error *sc_delta_table_version(struct sc_delta_table *d, struct sc_delta_point point,
                                        enum sc_delta_rounding rounding, int64_t *ret);
struct sc_error *sc_delta_table_snapshot(struct sc_delta_table *d, int64_t version,
                                         const struct sc_delta_snapshot **ret);
struct sc_error *sc_delta_table_as_of(struct sc_delta_table *d, const struct sc_delta_snapshot **ret);

/* The provider's methods (inspect.c). */
struct sc_error *sc_delta_describe(struct sc_run *x, const struct sc_table *t, struct sc_table *ret);
struct sc_error *sc_delta_inspect(struct sc_run *x, const struct sc_table *t, enum sc_metadata_table what,
                                  uint64_t limit, struct sc_metadata_rows *ret);
/* Makes a JSON array of objects, which it frees, the statement's result, with the columns of `ddl`. */
struct sc_error *sc_delta_report(struct sc_run *x, const char *ddl, struct sc_buf *json);

struct sc_error *sc_delta_maintain(struct sc_run *x, const struct sc_table_change *change); /* maintenance/ */
struct sc_error *sc_delta_change(struct sc_run *x, const struct sc_table_change *change);   /* write/transaction.c */

#endif
