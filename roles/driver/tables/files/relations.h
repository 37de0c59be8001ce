/* What the files of a table hold, cached until they change. */
#ifndef SC_TABLES_FILES_RELATIONS_H
#define SC_TABLES_FILES_RELATIONS_H

#include "base/remote.h"
#include "folders.h"

/* Is there such a format, and is it switched on? Avro's files want the package that Spark has them in. */
struct sc_error *sc_catalog_check_format(const struct sc_conf *conf, struct sc_str format);
/* What the files of a table hold. Listed each time, looked into when they changed. Held by `hold`. */
struct sc_error *sc_catalog_relation(struct sc_catalog *c, const struct sc_scope *s, struct sc_hold *hold,
                                     const struct sc_table *t, const struct sc_relation **ret);

/* Thread-safe, and bounded in bytes. Each catalog has one, and each file source of a stream. */
struct sc_relation_cache;
struct sc_error *sc_relation_cache_new(struct sc_relation_cache **ret);
void sc_relation_cache_free(struct sc_relation_cache *c);
struct sc_error *sc_catalog_relation_cache(struct sc_catalog *catalog, struct sc_relation_cache **ret); /* borrowed */

/* Each is cached apart from the others. Of a micro-batch, every footer is read. */
enum sc_files_choice { SC_FILES_ALL, SC_FILES_SAMPLED, SC_FILES_PRUNED, SC_FILES_BATCH };

/* The relation of a table that has exactly these files. Held by `hold`. */
struct sc_error *sc_relation_of_files(struct sc_relation_cache *c, const struct sc_scope *s, struct sc_hold *hold,
                                      const struct sc_table *t, const struct sc_listing *files,
                                      const struct sc_folders *folders, enum sc_files_choice choice,
                                      const struct sc_relation **ret);
/* Is the table's schema declared, or that of its first file whatever the others have? */
bool sc_relation_follows_first_file(const struct sc_scope *s, const struct sc_table *t);
/* Counts REFRESH statements, after which a deferred table is taken to have changed. */
uint64_t sc_relation_cache_refreshes(struct sc_relation_cache *c);

#endif
