/* Reads bytes through a file format and touches every value: what the fuzz targets of the formats do. */
#ifndef SC_SUPPORT_SCAN_BYTES_H
#define SC_SUPPORT_SCAN_BYTES_H

#include "roles/common/formats/format.h"

/* Rows read without filters; errors of the reader end the reading and are freed. */
uint64_t sc_scan_bytes(struct sc_str format, struct sc_str path, const void *bytes, size_t n, const struct sc_option *options, uint32_t n_options);
/* The same with what autoDetect might have found. */
uint64_t sc_scan_bytes_detected(struct sc_str format, struct sc_str path, const void *bytes, size_t n,
                                const struct sc_option *options, uint32_t n_options, struct sc_detected detected);
/* The same for a format whose files have no schema of their own. */
uint64_t sc_scan_bytes_as(struct sc_str format, const struct sc_schema *schema, const void *bytes, size_t n,
                          struct sc_option *options, uint32_t n_options);
uint64_t sc_scan_bytes_as_detected(struct sc_str format, const struct sc_schema *schema, const void *bytes, size_t n,
                                   struct sc_option *options, uint32_t n_options, struct sc_detected detected);

#endif
