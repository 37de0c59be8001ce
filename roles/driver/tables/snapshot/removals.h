/* Files that lose rows, collected so that the deletes that they already have are read together, and not in one request
 * after another. One thread at a time. */
#ifndef SC_TABLES_REMOVALS_H
#define SC_TABLES_REMOVALS_H

#include "base/vec.h"
#include "roles/common/formats/format.h"
#include "roles/driver/tables/snapshot/file_set.h"

struct sc_removal {
    const struct sc_data_file *file;
    uint64_t *bits; /* one for each row that goes */
    size_t n_words;
};

struct sc_removals { /* zeroed at first */
    struct sc_arena mem;
    SC_VEC(struct sc_removal) files;
    size_t bytes;
};

/* Copies the bits, and pads them to n_least words. If the file has deletes, that must cover all of its rows. */
struct sc_error *sc_removals_add(struct sc_removals *r, const struct sc_data_file *file, const uint64_t *bits,
                                 size_t n_words, size_t n_least);
bool sc_removals_are_full(const struct sc_removals *r);
/* Adds the rows of each file's deletion vector and position deletes to its bits. */
struct sc_error *sc_removals_add_earlier(struct sc_removals *r, const struct sc_reader_env *env);
void sc_removals_clear(struct sc_removals *r); /* frees all */

#endif
