/* The settings that remote storage reads (base/remote.h): Hadoop's, with or without spark.hadoop. before them, and
 * spark.sparkc.storage.*. */
#ifndef SC_CONF_STORAGE_H
#define SC_CONF_STORAGE_H

#include "base/storage.h"
#include "conf.h"
#include "option.h"

#define SC_HADOOP_PREFIX "spark.hadoop."
#define SC_MARK_SUCCESS_KEY "mapreduce.fileoutputcommitter.marksuccessfuljobs"
#define SC_TASK_STORAGE_PREFIX "storage:" /* of these settings among those of a stage */

/* Is it a key of Hadoop's for files, as a session or a table's options may have it without a prefix? */
bool sc_is_file_system_key(struct sc_str key);

/* Both give a view in `a`, or `storage` itself if it has only local files or there is nothing to add. */
struct sc_error *sc_storage_with_conf(struct sc_arena *a, const struct sc_storage *storage, const struct sc_conf *conf,
                                      const struct sc_cancel *cancel, const struct sc_storage **ret);
struct sc_error *sc_storage_with_options(struct sc_arena *a, const struct sc_storage *storage,
                                         const struct sc_option *options, uint32_t n, const struct sc_cancel *cancel,
                                         const struct sc_storage **ret);
/* What a view has for one of Hadoop's keys, in `a`; empty if nothing. */
struct sc_error *sc_storage_setting(struct sc_arena *a, const struct sc_storage *storage, const char *key,
                                    struct sc_str *ret);

/* Adds those of `options` that are for storage to the settings of a job whose tasks write a dataset's files. They
 * travel under a prefix, so that they do not apply to what the same job reads. */
struct sc_error *sc_retention_options_put(struct sc_conf *job, const struct sc_option *options, uint32_t n);
/* A task's storage with those options: a view in `a`, or `storage` itself. */
struct sc_error *sc_retention_storage(struct sc_arena *a, const struct sc_storage *storage,
                                      const struct sc_cancel *cancel, const struct sc_storage **ret);

#endif
