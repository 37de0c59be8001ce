/* Paths by their spelling, and questions to a storage for which a missing path is an answer. */
#ifndef SC_STORAGE_PATH_H
#define SC_STORAGE_PATH_H

#include "base/storage.h"
#include "base/uri.h"

/* `name` in `directory`; `name` itself if it is absolute, `directory` if it is empty. In `a`; .p NULL: out of memory.
 */
struct sc_str sc_path_join(struct sc_arena *a, struct sc_str directory, struct sc_str name);
bool sc_path_is_absolute(struct sc_str path); /* or a URI */
struct sc_str sc_path_base(struct sc_str path);
struct sc_str sc_path_parent(struct sc_str path); /* empty if it has no slash */
/* Resolves `.`, `..` and repeated or trailing slashes in an absolute path, by its spelling; drops `file:`. Other URIs
 * stay. */
struct sc_error *sc_path_normalize(struct sc_arena *a, struct sc_str *path);
/* Is `path` the directory or below it, by their spelling? Then *ret_rest (may be NULL) is what follows the directory.
 */
bool sc_path_is_within(struct sc_str path, struct sc_str directory, struct sc_str *ret_rest);

/* A missing directory has no entries. */
struct sc_error *sc_list_if_exists(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                   struct sc_file_info **ret, size_t *ret_n);
/* The same for the storage's list_dirs. One without it gives all entries, so callers check is_dir. */
struct sc_error *sc_list_dirs_if_exists(struct sc_arena *a, const struct sc_storage *s, struct sc_str path,
                                        struct sc_str known, struct sc_file_info **ret, size_t *ret_n);
struct sc_error *sc_path_exists(const struct sc_storage *s, struct sc_str path, bool *ret);
/* What a path that a user wrote stands for where fs.defaultFS is set. A local one stays as it is. */
struct sc_error *sc_storage_locate(struct sc_arena *a, const struct sc_storage *s, struct sc_str *path);
/* Cuts the query, which may hold a signature, from the URLs that e and its causes name. Returns e. */
struct sc_error *sc_error_hide_queries(struct sc_error *e);

#endif
