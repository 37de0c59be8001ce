/* Compaction: one query stores the rows of many bins of files in new files. A shuffle takes each row to the task of its
 * new file. Which files make a bin is each format's own rule. Threading and memory are those of select.h. */
#ifndef SC_SNAPSHOT_COMPACTION_H
#define SC_SNAPSHOT_COMPACTION_H

#include "file_set.h"
#include "select.h"

#define SC_Z_ORDER_BITS 62u /* of a place on the curve; each column needs at least one */

struct sc_bin { /* files of one partition whose rows are merged */
    struct sc_data_files files;
    uint32_t n_outputs; /* without an order, more than 1 only for a single file, which is cut by its rows */
    uint64_t rows;      /* at most */
};

struct sc_order_column {
    sc_sql value;
    const struct sc_type *type;
};

/* The query's columns that are not written. */
enum sc_compaction_column {
    SC_COMPACTION_BIN,
    SC_COMPACTION_FIRST_OUTPUT, /* of the bin's new files, among those of all bins */
    SC_COMPACTION_N_OUTPUTS,
    SC_COMPACTION_STRIDE, /* with an order, one of so many rows is sampled; else so many go to one new file */
    SC_COMPACTION_LABELS, /* how many those are, which each file has as constants */
    SC_COMPACTION_PLACE = SC_COMPACTION_LABELS, /* in the order */
    SC_COMPACTION_OUTPUT,
    SC_COMPACTION_LOW,  /* of a search among quantiles: the last that is less than the value */
    SC_COMPACTION_HIGH, /* and the last that is not greater */
    SC_COMPACTION_COLUMNS
};

struct sc_compaction {
    struct sc_run *x;
    size_t file_bytes; /* of the format's struct that begins with a sc_data_file */
    /* The columns of the new files, then the INT constants c->names up to SC_COMPACTION_LABELS and, if it is asked for,
     * SC_ROW_POSITION. */
    struct sc_error *(*scan)(const struct sc_compaction *c, struct sc_data_files labelled, bool with_position,
                             const struct sc_logical **ret);
    void *arg;
    SC_VEC(struct sc_bin) bins;
    uint64_t n_outputs;                   /* of all bins; the format refuses more than SC_REPARTITION_MAX */
    SC_VEC(struct sc_order_column) order; /* of a Z-order, at most SC_Z_ORDER_BITS; none: rows keep no order */
    /* Set by sc_compaction_plan. */
    struct sc_str names[SC_COMPACTION_COLUMNS];
    const struct sc_logical *plan;
};

struct sc_error *sc_compaction_add(struct sc_compaction *c, struct sc_bin bin);
/* Makes c->plan, with a partition for each new file. For an order it runs a job for each sample. */
struct sc_error *sc_compaction_plan(struct sc_compaction *c);

/* Appends the file to the struct sc_data_files of that key. */
struct sc_error *sc_data_files_group(struct sc_arena *a, struct sc_map *groups, struct sc_str key,
                                     const struct sc_data_file *file);
/* Replaces *file, which begins a struct of `file_bytes`, by a copy with more constants. A value may be NULL for lack of
 * memory. */
struct sc_error *sc_data_file_label(struct sc_arena *a, size_t file_bytes, const struct sc_option *labels, uint32_t n,
                                    const struct sc_data_file **file);

/* ---- zorder.c, for compaction.c ---- */

static inline sc_sql sc_compaction_column(const struct sc_compaction *c, enum sc_compaction_column column) {
    return sc_sql_column(c->x->a, c->names[column]);
}

uint32_t sc_zorder_sampling_of(const struct sc_compaction *c, const struct sc_bin *bin);
/* Adds SC_COMPACTION_PLACE and SC_COMPACTION_OUTPUT to the plan. */
struct sc_error *sc_zorder_rows(struct sc_compaction *r);

#endif
