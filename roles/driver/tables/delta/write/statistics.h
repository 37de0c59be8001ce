/* The statistics of an add action. It follows transaction.h. */
#ifndef SC_WRITE_STATISTICS_H
#define SC_WRITE_STATISTICS_H

#include "transaction.h"

bool sc_delta_has_bounds(const struct sc_type *type);
/* Those of delta.dataSkippingStatsColumns. Unless the definition has changed, unknown ones are left out. */
struct sc_error *sc_delta_listed_columns(const struct sc_delta_transaction *t, struct sc_delta_columns *ret);
struct sc_error *sc_delta_index_columns(struct sc_delta_transaction *t); /* sets their is_indexed */
/* Sets the `statistics` of the columns to those that a file's writer has reported. They borrow from the report. */
struct sc_error *sc_delta_take_statistics(const struct sc_delta_transaction *t, struct sc_str report);
/* Of the columns' `statistics`. A bound that some reader could misread is left out. */
struct sc_error *sc_delta_statistics_json(const struct sc_delta_transaction *t, uint64_t rows, struct sc_str *ret);
/* 2024-01-31T12:00:00.000, with so many digits. `to` has room for SC_TEXT_MAX bytes, and is NUL-terminated. */
void sc_delta_iso_timestamp(char *to, int64_t time_us, int digits, bool is_utc);

#endif
