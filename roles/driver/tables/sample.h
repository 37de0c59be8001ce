/* The frequent values of one stored column. They depend only on its files, and are cached until those change. */
#ifndef SC_TABLES_SAMPLE_H
#define SC_TABLES_SAMPLE_H

#include "roles/driver/compiler/frequent.h"
#include "roles/driver/compiler/relation.h"
#include "roles/driver/session/run.h"

/* The rows that a sample can be taken from: those of the local files whose footers have been read. */
uint64_t sc_sample_population(const struct sc_run *x, const struct sc_relation *r);
/* `field` is the column as a scan reads it: an integer as stored, or a string. The population has thousands of rows. */
struct sc_error *sc_sample_frequent(struct sc_run *x, const struct sc_relation *r, uint32_t column,
                                    struct sc_field field, struct sc_frequent *ret);

#endif
