/* What a scan reads: its splits, columns and filters. Immutable once planned, and in the arena of the plan. */
#ifndef SC_PLAN_SCAN_H
#define SC_PLAN_SCAN_H

#include "hints.h"
#include "roles/common/conf/option.h"
#include "roles/common/expr/expr.h"

/* A piece of a table that one thread reads: some rows or a byte range. Splits have an order: their place in the list.
 */
struct sc_split {
    struct sc_str path;
    uint64_t off, len;  /* bytes; parquet: off = number of the first row, len = how many */
    uint64_t file_size; /* as planned: a file that changed since is an error */
    int64_t mtime_us;
    uint64_t version;     /* as in sc_file_info */
    uint64_t rows;        /* 0: unknown */
    struct sc_str *hosts; /* where its bytes are local; may be none */
    uint32_t n_hosts;
    struct sc_str partition; /* "a=1/b=2" where the path does not spell it; else empty */
    struct sc_str payload;   /* from the table's provider to the scan's reader; opaque to all between them */
    uint32_t number;         /* 1 + the partition that it is, if its scan is pinned or has stated partitions */
    uint32_t affinity;       /* prefers the executor that last read a split with this key; 0: none. Not serialized */
    /* The rest is set only in sc_stage.splits. */
    uint32_t scan;            /* id of the node that reads it */
    uint32_t key_range;       /* from 1: splits with the same number are one task; 0: it is in no key range */
    int64_t key_min, key_max; /* only rows whose sc_scan.range_key lies in [key_min, key_max] are read */
    bool repeated;            /* it is in the previous key range too */
};

#define SC_COLUMN_IN_FOLDERS UINT32_MAX

struct sc_scan {
    struct sc_str format; /* "parquet", "csv": formats/format.h */
    struct sc_option *options;
    uint32_t n_options;
    struct sc_schema table; /* columns of the table that are read, in output order; types as the query sees them */
    uint32_t *columns;      /* their ordinals in the file's schema as planned; names decide, ordinals help;
                             * SC_COLUMN_IN_FOLDERS: in no file, but in the names of its directories (formats/folders.h) */
    const struct sc_expr **filters; /* conjuncts over the scan's output; the scan applies them all exactly */
    uint32_t n_filters;
    struct sc_split *splits; /* all of them in one-stage plans; in a stage for several executors the tasks carry them */
    uint32_t n_splits;
    struct sc_str name;    /* of the table, for EXPLAIN and messages */
    uint32_t range_key;    /* 1 + the output column, of whose values or buckets each task reads a range; 0: none */
    uint32_t n_partitions; /* its splits, with those that were skipped. For the planner, and not serialized */
    struct sc_scan_hints hints;
};

void sc_split_encode(struct sc_buf *b, const struct sc_split *s);
bool sc_split_decode(struct sc_arena *a, struct sc_reader *r, struct sc_split *ret);

#endif
