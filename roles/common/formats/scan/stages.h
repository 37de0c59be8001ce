/* The filters of a scan in stages: those over the same columns together, so that a reader decodes a stage's columns only for
 * rows that passed the stages before. The most selective and cheapest stage goes first, by what was seen so far; filters that may
 * raise an error run last and in the query's order. One thread. */
#ifndef SC_FORMATS_STAGES_H
#define SC_FORMATS_STAGES_H

#include "roles/common/formats/format.h"
#include "roles/common/expr/eval/program.h"

struct sc_scan_stage {
    uint32_t *cols; /* of the scan's output, ascending */
    uint32_t n_cols;
    uint32_t *filters; /* their numbers in the scan */
    uint32_t n_filters;
    const struct sc_row_filter *row_filter; /* instead of the scan's own; off for good when it drops little */
    bool is_safe;
    bool is_off;        /* for the rows at hand it is known to be true */
    uint64_t in, passed; /* rows seen */
    double cost;        /* relative, of one row */
    struct sc_run *run;
    /* For a safe stage over one column, whose rows come as codes of a dictionary: which entries pass? */
    uint64_t dict_id; /* of the dictionary that `passes` is for; 0: none */
    uint8_t *passes;
    uint32_t cap;
    bool null_passes, any_passes;
};

struct sc_scan_stages {
    struct sc_scan_stage *v;
    uint32_t n;
    uint32_t *sel[2]; /* room for a batch's rows; a stage reads one and writes the other */
    uint32_t batch_rows;
    struct sc_vec *entries; /* one a column: what the stages see when they judge a dictionary */
    const struct sc_field *columns; /* the scan's */
};

/* Lives in `a` but for what sc_stages_free frees (also after an error). `batch_rows`: most rows of a batch. */
struct sc_error *sc_stages_init(struct sc_arena *a, const struct sc_scan *scan, const struct sc_reader_env *env, uint32_t batch_rows,
                                struct sc_scan_stages *ret);
void sc_stages_free(struct sc_scan_stages *s);
/* Puts the stages in the order that costs least. */
void sc_stages_order(struct sc_scan_stages *s);
/* Runs stage i over the selected rows of b, which then selects those that pass (b->sel NULL: all of b->rows do). */
struct sc_error *sc_stages_run(struct sc_scan_stages *s, uint32_t i, struct sc_batch *b);
/* The same for a safe stage over one column, which is a vector of codes: judges each entry of the dictionary once. */
struct sc_error *sc_stages_run_codes(struct sc_scan_stages *s, uint32_t i, struct sc_batch *b);

#endif
