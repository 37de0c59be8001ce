/* Private: as much of FlatBuffers as Arrow's metadata needs. Tables, vectors and strings are named by their position in
 * the buffer, where 0 means absent; a table's fields by their slot, which is their place in the .fbs declaration. */
#ifndef SC_ARROW_FLAT_H
#define SC_ARROW_FLAT_H

#include "base/buf.h"

/* ---- reading: anything out of bounds sets `failed` and reads as absent ---- */

struct sc_flat {
    struct sc_str bytes;
    bool failed;
};

struct sc_flat_vector {
    size_t at; /* of the first element */
    uint32_t n;
};

/* The signed little-endian integer of `size` bytes at a position. */
int64_t sc_flat_at(struct sc_flat *f, size_t at, unsigned size);
size_t sc_flat_root(struct sc_flat *f);
int64_t sc_flat_int(struct sc_flat *f, size_t table, unsigned slot, unsigned size, int64_t if_absent);
size_t sc_flat_child(struct sc_flat *f, size_t table, unsigned slot);
/* All of its elements, of `each` bytes, are in bounds. */
struct sc_flat_vector sc_flat_vector(struct sc_flat *f, size_t table, unsigned slot, size_t each);
size_t sc_flat_item(struct sc_flat *f, struct sc_flat_vector tables, uint32_t i);
struct sc_str sc_flat_string(struct sc_flat *f, size_t table, unsigned slot); /* borrowed */

/* ---- building, from the root down: a thing is added after the one that links to it. Check b->failed at the end ----
 */

/* Empties b and adds the root table. */
size_t sc_flat_begin(struct sc_buf *b, unsigned n_slots);
size_t sc_flat_add_table(struct sc_buf *b, unsigned n_slots);
size_t sc_flat_add_string(struct sc_buf *b, struct sc_str s);
/* Zeroed elements; those of a vector of tables have 4 bytes. */
size_t sc_flat_add_vector(struct sc_buf *b, uint32_t n, size_t each);
void sc_flat_set(struct sc_buf *b, size_t table, unsigned slot, uint64_t value);
void sc_flat_link(struct sc_buf *b, size_t table, unsigned slot, size_t target);
void sc_flat_link_item(struct sc_buf *b, size_t vector, uint32_t i, size_t target);
/* Word i of a vector of structures that consist of 64-bit words. */
void sc_flat_set_word(struct sc_buf *b, size_t vector, size_t i, uint64_t value);
/* Appends zeros up to a multiple of 8 bytes. */
void sc_flat_pad(struct sc_buf *b);

#endif
