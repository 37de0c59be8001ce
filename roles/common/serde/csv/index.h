/* Where the fields of many records are, found 64 bytes at a time, so that they can be converted column by column.
 *
 * Only for regular records: quotes stand right at the ends of a field, with no escape between them; the line ends with \n or \r\n; it
 * begins with no blank and is no comment. The index ends before any other record, which is scan.h's to read. It changes no text. */
#ifndef SC_CSV_INDEX_H
#define SC_CSV_INDEX_H

#include "scan.h"

#define SC_CSV_INDEX_RECORDS 128u /* their text stays in the first cache from one column to the next */
#define SC_CSV_INDEX_FIELDS 8192u

struct sc_csv_index {
    char *text;
    uint32_t n;                               /* records */
    bool trimmed;                             /* some fields have quotes or \r around their value */
    uint32_t first[SC_CSV_INDEX_RECORDS + 1]; /* by record: the number of its first field */
    uint32_t at[SC_CSV_INDEX_FIELDS];         /* by field: where it begins, which is a byte behind the end of the one before */
};

/* Can there be regular records with these options? */
bool sc_csv_index_suits(const struct sc_csv_options *o);
/* Of up to `most` records from s->at on that are complete and begin within `bytes` of it. Leaves s where it is. */
void sc_csv_index_make(struct sc_csv_index *x, const struct sc_csv_scan *s, uint32_t most, uint64_t bytes);

/* The same for a reader of no column: each record is one field. */
void sc_csv_index_records(struct sc_csv_index *x, const struct sc_csv_scan *s, uint32_t most, uint64_t bytes);

/* How long the first n records are. */
static inline size_t sc_csv_index_bytes(const struct sc_csv_index *x, uint32_t n) { return x->at[x->first[n]]; }
static inline uint32_t sc_csv_index_fields(const struct sc_csv_index *x, uint32_t record) { return x->first[record + 1] - x->first[record]; }

/* Field k of a record; one that it lacks is empty. */
static inline struct sc_csv_field sc_csv_index_field(const struct sc_csv_index *x, char quote, uint32_t record, uint32_t k) {
    if (k >= sc_csv_index_fields(x, record)) return (struct sc_csv_field){.p = x->text};
    const uint32_t *at = x->at + x->first[record] + k;
    char *p = x->text + at[0];
    uint32_t n = at[1] - at[0] - 1;
    if (!x->trimmed || !n) return (struct sc_csv_field){.p = p, .n = n};
    bool quoted = quote && p[0] == quote;
    return (struct sc_csv_field){.p = p + quoted, .n = n - 2u * quoted - (p[n - 1] == '\r'), .is_quoted = quoted};
}

#endif
