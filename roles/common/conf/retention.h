/* The options of storage with which tasks write a dataset's files. They travel among the job's settings of storage,
 * under a prefix, so that they do not apply to what the same job reads. */
#ifndef SC_CONF_RETENTION_H
#define SC_CONF_RETENTION_H

#include "storage.h"

/* Adds those of `options` that are for storage to the settings of a job. */
struct sc_error *sc_retention_options_put(struct sc_conf *job, const struct sc_option *options, uint32_t n);
/* A task's storage with those options: a view in `a`, or `storage` itself. */
struct sc_error *sc_retention_storage(struct sc_arena *a, const struct sc_storage *storage,
                                      const struct sc_cancel *cancel, const struct sc_storage **ret);

#endif
