/* A table as a directory whose newest metadata/vN.metadata.json is current. Threading and memory are those of
 * tables/provider.h. */
#ifndef SC_ICEBERG_DIRECTORY_H
#define SC_ICEBERG_DIRECTORY_H

#include "pointer.h"

#define SC_ICEBERG_FIXED_VERSION (-1) /* the `number` of a file that was named itself */

/* Has it a numbered metadata file? */
struct sc_error *sc_iceberg_directory_is_table(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory,
                                               bool *ret);
/* If a catalog keeps the table in the directory *path, replaces that by the metadata file with the highest number,
 * which is the current one unless its commit failed. */
struct sc_error *sc_iceberg_directory_guess_current(struct sc_arena *a, const struct sc_storage *s,
                                                    struct sc_str *path);
/* Removes the numbered metadata files, and so the table. After a crash it has its newest version, or is not a table. */
struct sc_error *sc_iceberg_directory_forget(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory);
/* These are pointer.h's functions, for a `v` that has its storage, and the directory as its path. */
struct sc_error *sc_iceberg_directory_load(struct sc_run *x, struct sc_iceberg_version *v);
struct sc_error *sc_iceberg_directory_swap(struct sc_run *x, struct sc_iceberg_swap *swap);

#endif
