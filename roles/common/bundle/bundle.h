/* An application as one file, for cluster deploy mode: its settings, its arguments, and those of its files that lie on
 * the submitting machine. `sparkc driver FILE` unpacks it and runs the application in client mode. It holds secrets.
 *
 * Paths in the application's name, spark.submit.pyFiles, spark.files, spark.archives, spark.kerberos.keytab and, for a
 * JAR, spark.jars are packed unless they are remote URIs or start with local:, which names a file that the driver's
 * machine or image has. */
#ifndef SC_BUNDLE_BUNDLE_H
#define SC_BUNDLE_BUNDLE_H

#include "roles/common/conf/conf.h"

/* Appends the bundle to `ret`. All layers of `conf` count, so a manager puts a layer above the user's to add settings;
 * an empty value there leaves the key out. `argv` is as for sc_driver_ops.submit. A bundle of more than `limit_bytes`
 * is BUNDLE_TOO_LARGE, with `remedy` in its message. */
struct sc_error *sc_bundle_pack(const struct sc_conf *conf, char *const *argv, size_t limit_bytes, const char *remedy,
                                struct sc_buf *ret);

/* The same without opening any file: every path and file: URI counts as local:. */
struct sc_error *sc_bundle_pack_references(const struct sc_conf *conf, char *const *argv, size_t limit_bytes,
                                           const char *remedy, struct sc_buf *ret);

/* A setting with this prefix is a variable for the driver's environment. */
#define SC_BUNDLE_ENVIRONMENT "environment:"

/* Writes the files into the working directory, and adds the settings to `conf` with the files' new paths. *ret_argv is
 * NULL-terminated, in `a`. */
struct sc_error *sc_bundle_unpack(struct sc_str bundle, struct sc_arena *a, struct sc_conf *conf, char ***ret_argv);

#endif
