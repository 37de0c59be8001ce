/* A queue of rows that wait for the results of a Python function. Its pages can spill, since a function over an
 * iterator may read a whole partition before it returns anything. One thread. */
#ifndef SC_EXECUTOR_PYTHON_HELD_H
#define SC_EXECUTOR_PYTHON_HELD_H

#include "base/buf.h"
#include "roles/common/column/vector.h"
#include "roles/executor/memory/memory.h"

struct sc_held_block;

struct sc_held { /* the caller sets the first two, and zeroes the rest */
    struct sc_account *account;
    struct sc_schema schema;
    struct sc_held_block *first, *last;
    struct sc_buf scratch;
    struct sc_arena front_mem, part_mem;
    struct sc_batch front; /* the oldest rows, deserialized */
    uint32_t taken;        /* of those */
};

/* Copies the selected rows. */
struct sc_error *sc_held_add(struct sc_held *h, const struct sc_batch *b);
/* How many rows the next sc_held_take may have; 0: the queue is empty. */
uint32_t sc_held_ready(const struct sc_held *h);
/* Removes the oldest rows, and sets schema.n vectors that last until the next call. */
struct sc_error *sc_held_take(struct sc_held *h, uint32_t rows, struct sc_vec *cols);
/* Frees everything; the queue is then empty. */
void sc_held_clear(struct sc_held *h);

#endif
