/* Join types, sort keys and writes, which syntax trees, logical plans and physical plans have in common. */
#ifndef SC_PLAN_SPECS_H
#define SC_PLAN_SPECS_H

#include "hints.h"
#include "roles/common/conf/option.h"
#include "roles/common/expr/expr.h"

enum sc_join_type {
    SC_JOIN_INNER,
    SC_JOIN_LEFT,  /* every row of children[0] */
    SC_JOIN_RIGHT, /* every row of children[1] */
    SC_JOIN_FULL,
    SC_JOIN_SEMI, /* rows of children[0] that have a match; only their columns come out */
    SC_JOIN_ANTI, /* rows of children[0] that have none */
    /* NOT IN, one key and no condition: without rows in children[1] every row of children[0] comes out; else none when
     * a key there is null, and none whose own key is null. (The compiler turns wider forms into ANTI with a condition.)
     */
    SC_JOIN_ANTI_NULL,
    /* Rows of children[0] and a last column: boolean, has it a match? With `null_aware` (one key, no condition) as IN
     * answers: null where there is no match but a key of either side is null; false when children[1] is empty. */
    SC_JOIN_MARK,
    SC_JOIN_SINGLE,     /* as LEFT, but a second match is the error SCALAR_SUBQUERY_TOO_MANY_ROWS */
    SC_JOIN_RIGHT_SEMI, /* rows of children[1] that have a match in children[0]: semi join that builds the kept side */
    SC_JOIN_RIGHT_ANTI,
    SC_JOIN_TYPE_COUNT
};

struct sc_sort_key {
    const struct sc_expr *expr;
    bool desc;
    bool nulls_last;
};

#define SC_REPARTITION_MAX ((uint32_t)1 << 20) /* partitions */

/* Files that tasks write for a table. They appear below `folder`, which the driver has made and will remove, under
 * names that no other attempt uses; the rows that come out tell of them, so that the driver can move those of the
 * attempts that count to their places (driver/commit). */
struct sc_write {
    struct sc_str folder, format;
    struct sc_option *options;
    uint32_t n_options;
    uint32_t n_partition; /* the last so many columns, strings all, name directories and stand in no file */
    bool buckets;         /* one more behind them, an INT: each of its values has files of its own */
    uint64_t max_rows;    /* of a file; 0: no bound */
    uint8_t durable;      /* enum sc_durable */
    /* Set for an object store: the files are uploaded below `table` under their final names, which end with `suffix`.
     */
    struct sc_str table, suffix;
    struct sc_option *locations; /* with `table`: the names and directories of partitions that are located elsewhere */
    uint32_t n_locations;
    bool is_direct; /* with `table`: tasks upload nothing, and return each file's content in place of a token */
    /* Only for EXPLAIN: the format, table and path of the target, without credentials; may be empty. `format` and
     * `folder` are those of staged files. */
    struct sc_str label;
    struct sc_writer_hints hints;
};

/* Columns that come out of it: a row for each file. */
enum {
    SC_WRITTEN_ORDER,
    SC_WRITTEN_FILE,
    SC_WRITTEN_PARTITION,
    SC_WRITTEN_ROWS,
    SC_WRITTEN_BYTES,
    SC_WRITTEN_PATH,
    SC_WRITTEN_UPLOAD,
    SC_WRITTEN_STATISTICS,
    SC_WRITTEN_COLUMNS
};
/* Where its first row stood among all, name in `folder`, "a=1/b=2" ("a=1/b=2/_00003", "_00003" for bucket 3), rows,
 * bytes; of an upload also its final path and its token; of a table format's data file its statistics. In `a`. */
struct sc_error *sc_written_schema(struct sc_arena *a, struct sc_schema *ret);
bool sc_written_is(const struct sc_schema *s);

#endif
