/* The session's spark.sql.parquet.* settings for reading, which reach a scan as options under their own keys. */
#ifndef SC_PARQUET_SETTINGS_H
#define SC_PARQUET_SETTINGS_H

#include "roles/common/formats/parquet/meta/meta.h"

/* May statistics, the page index, dictionaries and Bloom filters be trusted to skip data? */
bool sc_pq_skips_data(const struct sc_option *options, uint32_t n_options);

/* Is a struct NULL when the file has none of the fields that the query names? */
bool sc_pq_nulls_missing_structs(const struct sc_option *options, uint32_t n_options);

/* The columns' types under the settings, NULL where Spark has none. The result refers to `m` and to `a`. A schema that
 * Spark recorded in the footer takes precedence over the settings. */
struct sc_error *sc_pq_infer_schema(struct sc_arena *a, const struct sc_pq_meta *m, struct sc_str path,
                                    const struct sc_option *options, uint32_t n_options, struct sc_schema *ret);

#endif
