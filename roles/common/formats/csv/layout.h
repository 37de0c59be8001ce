/* Where a CSV file's header is and which columns it names. Private to the CSV format and to detection. */
#ifndef SC_CSV_LAYOUT_H
#define SC_CSV_LAYOUT_H

#include "base/name_index.h"
#include "reader.h"
#include "roles/common/serde/csv/style.h"

/* The shape of a file's first records. */
struct sc_csv_shape {
    uint32_t n_records;
    uint32_t width;           /* the most frequent number of fields */
    uint32_t n_regular;       /* records of that width */
    uint32_t n_titles;        /* records above the header, or above the data if there is no header */
    bool titles_are_wide;     /* a title has more than one value, as a row of a narrower table would */
    bool titles_are_doubtful; /* no empty line sets them off, and the record after them is like the later ones */
    bool may_be_one_column;   /* that, and the first title could be the name of a column */
    uint32_t top_width;       /* of the first record after them */
    uint32_t n_mixed;         /* fields of regular records that contain another common separator and are not numbers */
};

/* `text` is the start of a file, with SC_CSV_SLACK readable bytes after it. `complete`: it is the whole file. */
struct sc_error *sc_csv_measure(const struct sc_csv_options *o, struct sc_str text, bool complete,
                                struct sc_csv_shape *ret);

/* Moves past the title rows if the options say that there may be some. `r` is at the start of its file. */
struct sc_error *sc_csv_skip_titles(struct sc_csv_records *r);
/* Takes the current record for the header, before its fields are unescaped. Later records that equal it are
 * skipped. */
struct sc_error *sc_csv_keep_header(struct sc_csv_records *r);
/* Does it begin like a number or a date? */
bool sc_csv_is_figure(struct sc_str cell);
/* The string columns that the scan's current record names, or has if there is no header (inspect.c). */
struct sc_error *sc_csv_name_columns(struct sc_arena *a, const struct sc_csv_options *o, struct sc_csv_scan *s,
                                     struct sc_schema *ret);
/* The position of a column, whose name is compared without case and surrounding spaces; UINT32_MAX if there is none.
 * `hint` is tried first. `index` starts zeroed and serves one schema, which may grow; its storage comes from `a`. */
uint32_t sc_csv_find_column(struct sc_arena *a, struct sc_hash_index *index, const struct sc_schema *s,
                            struct sc_str name, uint32_t hint);
enum sc_csv_style sc_csv_style_of(const struct sc_detected *detected, struct sc_str column);

/* sc_format's merge. */
struct sc_error *sc_csv_merge(struct sc_arena *a, const struct sc_file_facts *files, uint32_t n,
                              const struct sc_option *options, uint32_t n_options, struct sc_schema *ret);

#endif
