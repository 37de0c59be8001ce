/* A table's metadata files as every catalog that stores them treats them. Threading and memory are those of
 * tables/provider.h. */
#ifndef SC_ICEBERG_METADATA_FILE_H
#define SC_ICEBERG_METADATA_FILE_H

#include "pointer.h"

#define SC_ICEBERG_METADATA_SUFFIX ".metadata.json"

/* Sets v->json from v->path and v->storage, in v->a, whatever the file's compression. PATH_NOT_FOUND.
 * `listed`, that file's entry in a listing, saves a request; it may be NULL. */
struct sc_error *sc_iceberg_read_metadata(struct sc_run *x, struct sc_iceberg_version *v,
                                          const struct sc_file_info *listed);
/* A property of the table, in `a`; empty if it has none. */
struct sc_error *sc_iceberg_version_property(struct sc_arena *a, const struct sc_iceberg_version *v, const char *key,
                                             struct sc_str *ret);
/* A metadata file in `directory` whose table-uuid is not that of v, in x->a; .p NULL if there is none. Files that are
 * corrupt belong to no table. */
struct sc_error *sc_iceberg_find_other_table(struct sc_run *x, const struct sc_iceberg_version *v,
                                             struct sc_str directory, struct sc_str *ret);

struct sc_iceberg_next_file {
    struct sc_str bytes;
    bool is_gzipped;
    int64_t updated_ms;
    SC_VEC(struct sc_str) obsolete; /* files to remove after the commit, the oldest first; all beside the base */
};

/* The file for swap->next, with "metadata-log" brought up to date. The codec is that of the base, if there is one:
 * writers that compete for its successor must agree on the file's name. */
struct sc_error *sc_iceberg_next_file(struct sc_run *x, const struct sc_iceberg_swap *swap,
                                      struct sc_iceberg_next_file *ret);
/* Does the "metadata-log" of this document have a file of that base name and, unless it is negative, that time? */
bool sc_iceberg_descends_from(const struct sc_json_tree *document, struct sc_str name, int64_t updated_ms);

#endif
