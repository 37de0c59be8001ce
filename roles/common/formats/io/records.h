/* The common part of readers whose records become structs: builders for a batch, the column for malformed records, the mode, filters.
 * The format's reader has it as its first member and fills the rows. */
#ifndef SC_FORMATS_RECORDS_H
#define SC_FORMATS_RECORDS_H

#include "roles/common/column/build.h"
#include "roles/common/serde/forms.h"
#include "roles/common/formats/scan/stages.h"
#include "window.h"

struct sc_records {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    struct sc_reader_env env;
    const struct sc_forms *forms;
    struct sc_arena mem;    /* of the reader */
    struct sc_arena heap;   /* of the batch: strings that are not in the window */
    struct sc_window window;
    bool in_text;           /* a text of the window has more records: it must stay */
    uint32_t batch_rows;
    uint32_t corrupt;       /* the column for malformed records, or UINT32_MAX */
    struct sc_build rows;   /* a struct of the other columns */
    struct sc_build bad;    /* the malformed records */
    struct sc_vec *vecs;
    struct sc_scan_stages stages;
    struct sc_batch batch;
    /* Adds rows up to batch_rows, at least one unless *at_end; stops short where the window has no whole record left. */
    struct sc_error *(*fill)(struct sc_records *r, bool *at_end);
};

enum sc_record { SC_RECORD_WHOLE, SC_RECORD_PART, SC_RECORD_BROKEN }; /* BROKEN: no row was put */

/* After scan, env, forms and fill are set. */
struct sc_error *sc_records_init(struct sc_records *r);
void sc_records_free(struct sc_records *r);
struct sc_error *sc_records_next(struct sc_scan_reader *base, struct sc_batch **ret); /* sc_format's next */
/* What becomes of the record that made row `row`, by the mode: kept, with its text when it is malformed, dropped, or an error. */
struct sc_error *sc_records_settle(struct sc_records *r, uint32_t row, enum sc_record got, struct sc_str text);

#endif
