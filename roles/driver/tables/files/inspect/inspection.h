/* Looking into a table's files: into all of a small table, and into as few as possible of a large one.
 *
 * A large table in a format with footers is sampled. All its files but the first are then split by their sizes, and
 * have neither row counts nor statistics, so they prove nothing to the optimizer. What the sample suggests is stated
 * only as the relation's `analyzed_rows` and `distinct`, which are estimates. Results are in the arena that is given.
 */
#ifndef SC_FILES_INSPECT_INSPECTION_H
#define SC_FILES_INSPECT_INSPECTION_H

#include "roles/driver/tables/files/folders.h"
#include "inference.h"

#define SC_FEW_FILES 256u /* so many are inspected on the driver, one by one */

struct sc_inspection {
    struct sc_listing files;
    bool is_declared;       /* the table's columns are */
    bool merges;            /* the schemas of all footers count */
    bool reads_all_footers; /* however many files there are */
    /* ---- results ---- */
    bool is_sampled;
    struct sc_inferred_files inferred;
    struct sc_folders folders; /* if it is sampled */
};

/* Sets r->files by r's format and options. `earlier` is of another state of the same table, or NULL. */
struct sc_error *sc_inspect_files(struct sc_arena *a, const struct sc_scope *s, const struct sc_inspection *earlier,
                                  struct sc_inspection *x, struct sc_relation *r);
/* Adds the columns of `folders` to r->files. */
struct sc_error *sc_inspect_folders(struct sc_arena *a, const struct sc_scope *s, const struct sc_folders *folders,
                                    struct sc_inspection *x, struct sc_relation *r);
/* One file. If it is damaged and r's options ignore that, the result is zeroed. */
struct sc_error *sc_inspect_file(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_relation *r,
                                 const struct sc_file_info *file, struct sc_file_facts *ret);

/* ---- of a sampled table ---- */

/* Reads the footers of the n files with these numbers, and describes them as those of a small table are. */
struct sc_error *sc_inspect_footers(struct sc_arena *a, const struct sc_scope *s, const struct sc_inspection *x,
                                    const struct sc_relation *r, const uint32_t *numbers, uint32_t n,
                                    struct sc_file_facts *ret);
/* Sets r's estimates, for files of so many bytes in all, from n that were inspected. */
struct sc_error *sc_extrapolate(struct sc_arena *a, const struct sc_file_facts *sample, uint32_t n, double bytes,
                                struct sc_relation *r);

#endif
