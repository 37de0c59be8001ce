/* One DELETE, UPDATE or MERGE. It follows write/transaction.h. */
#ifndef SC_MODIFY_MODIFY_H
#define SC_MODIFY_MODIFY_H

#include "roles/driver/tables/delta/write/options.h"
#include "roles/driver/tables/delta/write/rows.h"
#include "roles/driver/tables/snapshot/removals.h"

extern const struct sc_row_operations sc_delta_row_operations;

struct sc_delta_modify {
    struct sc_row_change change; /* first */
    const struct sc_ast_modify *s;
    struct sc_table_change request;
    struct sc_delta_transaction t;
    struct sc_delta_output output;
    struct sc_delta_checks checks;
    struct sc_data_files numbered; /* the live files, with their index as the constant SC_ROW_FILE */
    struct sc_data_files copied;   /* of those: to be written again, with vectors that hide the removed rows */
    struct sc_data_files masked;   /* they stay, with new vectors */
    struct sc_removals removals;   /* not yet in either list */
    size_t n_updated_vectors;      /* that those had before */
    struct {                       /* the file of vectors that is being filled */
        struct sc_buf content;
        struct sc_str name, path;
    } vectors;
    struct sc_texts vector_paths; /* of all that are written */
    sc_ms begun_ms, scanned_ms;
};

/* vectors.c */
struct sc_error *sc_delta_remove_rows(struct sc_row_change *c, uint32_t file, const uint64_t *bits, size_t n_words);
struct sc_error *sc_delta_finish_vectors(struct sc_delta_modify *m); /* after the last call of that */

struct sc_error *sc_delta_rewrite(struct sc_delta_modify *m);         /* rewrite.c */
struct sc_error *sc_delta_describe_modify(struct sc_delta_modify *m); /* history.c: before `masked` is added */

#endif
