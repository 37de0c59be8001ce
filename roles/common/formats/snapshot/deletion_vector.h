/* Deletion vectors: sets of a data file's row positions. Any thread.
 * https://github.com/delta-io/delta/blob/master/PROTOCOL.md#deletion-vector-format */
#ifndef SC_SNAPSHOT_DELETION_VECTOR_H
#define SC_SNAPSHOT_DELETION_VECTOR_H

#include "roles/common/formats/format.h"

struct sc_deletion_vector { /* zeroed: there is none */
    struct sc_str location; /* the path of its file or, if inline, its bytes */
    bool is_inline;
    uint64_t offset, size; /* bytes: where its length stands in the file, and that length */
    uint64_t cardinality;
};

/* Sets the bit of each position in `bits`, which has SC_BITS_WORDS(rows) words. As in Delta, positions beyond the rows
 * of `data_path` are ignored. Damage is DELETION_VECTOR: ignoreCorruptFiles and ignoreMissingFiles do not apply to it.
 */
struct sc_error *sc_deletion_vector_read(const struct sc_reader_env *env, const struct sc_deletion_vector *v,
                                         struct sc_str data_path, uint64_t rows, uint64_t *bits);
/* Makes v inline, with its bytes in `a`; the errors are the same. */
struct sc_error *sc_deletion_vector_fetch(struct sc_arena *a, const struct sc_reader_env *env, struct sc_str data_path,
                                          struct sc_deletion_vector *v);

/* Appends the bytes of an inline vector with these bits. */
struct sc_error *sc_deletion_vector_encode(const uint64_t *bits, size_t n_words, struct sc_buf *to);
/* Adds such bytes, at most INT32_MAX, to the content of a file of vectors, and returns their `offset`. */
uint64_t sc_deletion_vector_append(struct sc_buf *file, struct sc_str encoded);

/* Writes those of sel[0 … n) (NULL: 0 … n-1) to `out` whose bit `first` + row is clear, and returns their number. */
uint32_t sc_select_undeleted(const uint64_t *bits, uint64_t first, const uint32_t *sel, uint32_t n, uint32_t *out);

#endif
