/* Rows in memory, in order: a sample sort of their addresses.
 *
 * A sorted sample gives splitters, which divide the order into buckets of a few thousand rows. The splitters form a
 * trie over the words of words.h: a node has some words of one step, and a word that many rows share leads to a node
 * of the next step. Threads find the bucket of each row, reading rows in the order in which they lie, and put the
 * addresses there. A bucket is sorted only when it is read, so its rows come into the cache once for both, and no lists
 * are merged, however many threads there are.
 *
 * One thread calls sc_order_init; any threads classify all chunks; one places them; any scatter all chunks. Then each
 * bucket may be read by one thread at a time, or by any once `is_sorted` is set. */
#ifndef SC_EXECUTOR_SORT_ORDER_H
#define SC_EXECUTOR_SORT_ORDER_H

#include "base/vec.h"
#include "words.h"

struct sc_order_bucket {
    uint64_t start;           /* in `rows` */
    struct sc_sort_step step; /* its rows agree in the words before this one */
    uint32_t shared_keys;     /* at most so many are the same in one of its rows and one before it */
};

struct sc_order {
    const struct sc_sort_form *form;
    struct sc_account *account;
    unsigned char **rows;
    uint64_t n;
    SC_VEC(struct sc_order_bucket) buckets; /* the last one is empty */
    SC_VEC(struct sc_order_chunk) chunks;
    uint16_t *bucket_of; /* by row */
    const struct sc_order_node *root;
    bool is_sorted; /* the owner has sorted all buckets */
    struct sc_arena mem;
};

/* Seals and pins the lists, which must outlive the order, as must the form. sc_order_free undoes it, also after an
 * error. Without chunks the rows are in their bucket already. */
struct sc_error *sc_order_init(struct sc_order *o, const struct sc_sort_form *f, struct sc_account *account,
                               struct sc_rows *const *lists, uint32_t n_lists);
struct sc_error *sc_order_classify(struct sc_order *o, uint64_t chunk);
struct sc_error *sc_order_place(struct sc_order *o);
void sc_order_scatter(struct sc_order *o, uint64_t chunk);
/* All of the above, for one list and on one thread. */
struct sc_error *sc_order_of(struct sc_order *o, const struct sc_sort_form *f, struct sc_rows *list);
void sc_order_free(struct sc_order *o); /* zeroed is fine */

/* The first border of buckets from row `at` on that does not part rows which agree in `whole` keys (0: any). */
uint64_t sc_order_border(const struct sc_order *o, uint64_t at, uint32_t whole);

/* One thread's. Zeroed before its first range. */
struct sc_order_reader {
    const struct sc_order *order;
    struct sc_sorter sorter;
    uint64_t at, end;
    uint64_t sorted_from, sorted_end; /* the bucket that it is in */
    const unsigned char *last;
};

/* Rows [from, end). Both are borders of buckets, unless the order is sorted. */
void sc_order_read(struct sc_order_reader *r, const struct sc_order *o, uint64_t from, uint64_t end);
/* The next rows, up to max; none at the end. `common` (may be NULL, and must be if the order is sorted): how many keys
 * each shares with the row before it; the range's first row shares none. */
struct sc_error *sc_order_take(struct sc_order_reader *r, uint32_t max, unsigned char **rows, uint32_t *common,
                               uint32_t *ret_n);
void sc_order_reader_free(struct sc_order_reader *r);

#endif
