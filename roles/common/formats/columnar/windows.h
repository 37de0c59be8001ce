/* Late materialization over the columns of a file.
 *
 * Rows are taken in windows of at most a batch. The filters' columns come first, stage by stage (../scan/stages.h); the
 * others are read only for rows that passed. When nearly all pass, the window leaves as a batch with a selection. When
 * few do, their values are gathered, and several windows fill one dense batch: what comes after a selective filter sees
 * full batches.
 *
 * A group is what a format starts its columns on: a row group of Parquet, a stripe of ORC. No batch spans two.
 * One thread. */
#ifndef SC_COLUMNAR_WINDOWS_H
#define SC_COLUMNAR_WINDOWS_H

#include "roles/common/formats/parquet/read/out.h"
#include "roles/common/formats/scan/stages.h"
#include "roles/common/formats/snapshot/mapping.h"

#define SC_WINDOW_BYTES ((uint64_t)4 << 20) /* of large values in a window */
/* Average bytes of a row's value from which a column counts as large. Smaller ones are left out, so that a table of
 * many ordinary columns keeps full batches. */
#define SC_LARGE_VALUE_BYTES 256u

struct sc_row_span {
    uint64_t from, to; /* rows of a group */
};

/* One column of the scan's output. */
struct sc_window_column {
    bool is_missing;  /* the file has no such column: all null, or the value that it was added with */
    bool is_nested;   /* it is read by `read_vector`, always for whole windows */
    bool has_value;   /* the value of a missing column is not null */
    bool is_filtered; /* a filter names it */
    bool is_used;     /* it leaves the scan */
    bool is_read;     /* `window` has the rows of this window */
    struct sc_pq_out window, out;
    const struct sc_column_mapping *mapping; /* may be NULL */
};

struct sc_scan_windows;

/* `column` is a position in the scan's output, and never that of a missing column. */
struct sc_window_ops {
    /* Calls sc_windows_start for the split's next group that may have rows, if there is one. */
    struct sc_error *(*next_group)(struct sc_scan_windows *w);
    /* Moves n rows on, and appends the rows sel[] among them to `out`; all of them if `sel` is NULL. */
    struct sc_error *(*read)(struct sc_scan_windows *w, uint32_t column, uint32_t n, const uint32_t *sel,
                             uint32_t n_sel, struct sc_pq_out *out);
    /* The next n rows, valid until the column's next call. */
    struct sc_error *(*read_vector)(struct sc_scan_windows *w, uint32_t column, uint32_t n, struct sc_vec *ret);
    void (*skip)(struct sc_scan_windows *w, uint32_t column, uint64_t n);
    /* NULL if none has been read in this group. *ret_is_complete: it encodes all rows of the group. */
    const struct sc_dict *(*dictionary)(struct sc_scan_windows *w, uint32_t column, bool *ret_is_complete);
    /* The last batch is gone, with its references to the columns' buffers. */
    void (*release)(struct sc_scan_windows *w);
    /* Does the batch that is being filled refer to so many buffers that it must leave? */
    bool (*holds_too_much)(struct sc_scan_windows *w);
    /* Narrows the selection of a window that begins at row `first` of the file. Required with `has_deleted_rows`. */
    struct sc_error *(*drop_deleted)(struct sc_scan_windows *w, uint64_t first, struct sc_batch *b);
    /* Lowers *rows, to no less than 1, if the next so many would take too much memory. May be NULL. */
    struct sc_error *(*limit_window)(struct sc_scan_windows *w, uint32_t *rows);
};

struct sc_scan_windows {
    const struct sc_window_ops *ops;
    const struct sc_scan *scan;
    struct sc_reader_env env;
    struct sc_arena mem; /* lasts as long as the reader */
    uint32_t batch_rows;
    bool skips_data;                         /* by statistics, indexes and dictionaries */
    bool has_deleted_rows;                   /* set by the format for each split */
    const struct sc_column_mapping *mapping; /* of the table; may be NULL */
    struct sc_window_column *cols;
    struct sc_col_stats *stats; /* one for each column, filled by the format for sc_windows_may_pass */
    struct sc_scan_stages stages;

    /* The current group. */
    uint64_t group_start;            /* rows of the file before it */
    uint64_t rows;                   /* left to read; a format resets it with each split */
    uint64_t end;                    /* row behind the split's last */
    uint64_t few;                    /* entries that a dictionary may have for filters to judge them, not the rows */
    const struct sc_row_span *spans; /* rows that indexes leave */
    uint32_t n_spans, span;

    bool has_nested;
    struct sc_vec *window, *out, *missing; /* one for each column */
    uint32_t *all;                         /* a selection of every row */
    struct sc_batch batch;
};

/* `path` is for messages. Call sc_windows_free also after an error. */
struct sc_error *sc_windows_init(struct sc_scan_windows *w, const struct sc_window_ops *ops, const struct sc_scan *scan,
                                 const struct sc_reader_env *env, struct sc_str path, bool skips_data);
void sc_windows_free(struct sc_scan_windows *w);

/* Specifies how a column is read from the file that comes next. */
void sc_windows_bind(struct sc_scan_windows *w, uint32_t column, bool is_missing, bool is_nested);

/* May one of `rows` rows pass all filters? The format has filled w->stats for the filtered columns that are neither
 * missing nor nested. With `is_whole_group`, stages that the statistics prove true are turned off for the group. */
bool sc_windows_may_pass(struct sc_scan_windows *w, uint64_t rows, bool is_whole_group);

/* Begins a group whose columns stand at its first row: the rows `range` are read, as far as they lie in `spans`
 * (ascending and borrowed until the next group; NULL: all do). */
void sc_windows_start(struct sc_scan_windows *w, uint64_t group_start, struct sc_row_span range,
                      const struct sc_row_span *spans, uint32_t n_spans);

/* As sc_format.next. */
struct sc_error *sc_windows_next(struct sc_scan_windows *w, struct sc_batch **ret);

/* The field of that name: spelt exactly so, else in another case if only one is; n if there is none. `guess` is tried
 * first. `has_namesakes`: scan/namesakes.h. */
struct sc_error *sc_find_file_field(struct sc_str path, const struct sc_field *fields, uint32_t n, struct sc_str name,
                                    uint32_t guess, bool has_namesakes, uint32_t *ret);
/* FORMAT_UNSUPPORTED: "… because it uses <feature>". */
struct sc_error *sc_file_unsupported(struct sc_str path, const char *feature);

#endif
