/* The schemas of a table's files, where all of them count: inferred by a job, and kept for files that do not change. */
#ifndef SC_FILES_INSPECT_INFERENCE_H
#define SC_FILES_INSPECT_INFERENCE_H

#include "base/remote.h"
#include "roles/driver/catalog/catalog.h"

struct sc_inferred_file {
    uint32_t n;                     /* 0: the file has not been inferred */
    const struct sc_type **schemas; /* structs, of its splits in their order; files may share them */
    uint64_t rows;
    bool rows_known;
};

struct sc_inferred_files {
    struct sc_listing files;
    struct sc_inferred_file *v; /* by file; NULL: their schemas do not count */
    const struct sc_option *options;
    uint32_t n_options;
    struct sc_detected detected;
};

/* Copies to `a` what `earlier` has of the same files with the same options. */
struct sc_error *sc_inferred_reuse(struct sc_arena *a, const struct sc_inferred_files *earlier,
                                   struct sc_inferred_files *to);
/* Infers the other files in a job of the scope's statement, with the results in `a`. It leaves to the caller those that
 * are too little work for a job, and those that its tasks skip. */
struct sc_error *sc_inferred_run_job(struct sc_arena *a, const struct sc_scope *s, const struct sc_relation *r,
                                     struct sc_inferred_files *to);
/* What a format's `merge` takes: facts in `a` with the splits of r's files, one for each inferred schema. */
struct sc_error *sc_inferred_as_facts(struct sc_arena *a, const struct sc_inferred_files *inferred,
                                      const struct sc_relation *r, struct sc_file_facts **ret, uint32_t *ret_n);

#endif
