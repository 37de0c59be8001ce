/* Storage by scheme: S3, HDFS, Azure, Google Cloud Storage and HTTP, and local files through a storage that is given.
 *
 * Until a remote path is used it loads no library, starts no thread and opens no socket. Any thread. */
#ifndef SC_STORE_STORE_H
#define SC_STORE_STORE_H

#include "base/remote.h"

/* A setting for `bind`: if true, the directories that are made on HDFS are for their owner alone. */
#define SC_STORE_PRIVATE_DIRECTORIES "sparkc.hdfs.private"

/* A setting for `bind`: an access token for Google Cloud Storage, which takes the place of all other credentials. */
#define SC_STORE_GCS_TOKEN "fs.gs.sparkc.access.token"

/* The only setting for `bind`, whatever its value, of a view for work that must be finished: `cancel` does not stop
 * its requests, but only their retries. */
#define SC_STORE_FINISHES "sparkc.storage.finishes"

struct sc_file_modes; /* base/file_modes.h */
struct sc_kafka_pool; /* net/kafka/kafka.h */
struct sc_stores;

struct sc_stores_options {
    const struct sc_storage *local;  /* borrowed */
    const char *temporary_directory; /* copied; for unnamed files that hold uploads and downloads */
    uint64_t memory_bytes;           /* of the process; an eighth, within 16 and 256 MiB, may hold prefetched data */
};

struct sc_error *sc_stores_new(const struct sc_stores_options *o, struct sc_stores **ret);
/* After all files, sinks, locks and prefetches are released. NULL is fine. */
void sc_stores_free(struct sc_stores *s);
/* It has no settings: see `bind` in base/remote.h. */
const struct sc_storage *sc_stores_root(struct sc_stores *s);
/* What fs.permissions.umask-mode of a view asks of new local files; nothing for another storage, or NULL.
 * STORAGE_SETTING, which names `path`, if it is not valid. */
struct sc_error *sc_stores_file_modes(const struct sc_storage *storage, struct sc_str path, struct sc_file_modes *ret);
/* The idle Kafka clients that are kept with the other connections of a storage; NULL if it is not one of these. */
struct sc_kafka_pool *sc_stores_kafka_pool(const struct sc_storage *storage);

/* For a storage that is built on these. */
enum sc_storage_kind sc_stores_kind(struct sc_str path);
struct sc_str sc_stores_remote_path(const struct sc_file *f); /* empty for a local file */
struct sc_error *sc_stores_cannot_move(void);                 /* in an object store, or between file systems */

#define SC_HIVE_SITE "hive-site.xml"

/* What the *-site.xml files in `directory` say about file systems, ResourceManagers and metastores, variables expanded.
 * In `a`. `only` names one of them, or is NULL. With a `prefix`, the keys that begin with it instead. */
struct sc_error *sc_stores_read_hadoop_conf(struct sc_stores *s, struct sc_arena *a, const char *directory,
                                            const char *only, const char *prefix, struct sc_setting **ret,
                                            size_t *ret_n);

#endif
