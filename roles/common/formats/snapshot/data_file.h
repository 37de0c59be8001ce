/* What a table format and the writers of its data files tell each other. Any thread. */
#ifndef SC_SNAPSHOT_DATA_FILE_H
#define SC_SNAPSHOT_DATA_FILE_H

#include "roles/common/formats/format.h"

#define SC_FIELD_ID_KEY "parquet.field.id"
#define SC_DATA_FILE_BOUND_BYTES 512u /* longer strings are reported by their prefixes, even as maxima */

/* Parses sc_writer_hints.data_file_schema into `a`; NULL if that is empty. It has the shape of the rows, with physical
 * names and with field IDs in the metadata. With it, a writer reports the statistics of each column or nested field
 * that lies only below structs and is none itself, depth first. */
struct sc_error *sc_data_file_schema(struct sc_arena *a, const struct sc_schema *rows, struct sc_str json,
                                     const struct sc_schema **ret);

/* The statistics of one field. Without bounds, it has a NaN, only nulls, or no order. */
void sc_data_file_put_statistics(struct sc_buf *b, const struct sc_type *type, const struct sc_col_stats *stats);
/* Strings borrow from the reader's bytes. */
struct sc_col_stats sc_data_file_get_statistics(struct sc_reader *r, const struct sc_type *type);

/* What a writer reports of the same fields with sc_writer_hints.data_file_mapping, which has the rows' shape too. */
struct sc_field_metrics {
    struct sc_col_stats stats; /* the bounds leave NaN out; those of a UUID are its 16 bytes */
    uint64_t nans, bytes;      /* the latter as stored */
};

void sc_data_file_put_metrics(struct sc_buf *b, const struct sc_type *type, const struct sc_field_metrics *metrics);
/* Strings borrow from the reader's bytes. */
struct sc_field_metrics sc_data_file_get_metrics(struct sc_reader *r, const struct sc_type *type);

#endif
