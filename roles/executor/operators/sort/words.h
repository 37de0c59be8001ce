/* Sorts the addresses of rows, one word of their keys at a time.
 *
 * A row's keys and its position are read as a series of 64-bit words that compare as unsigned numbers in the order
 * wanted: one for a number, and one for each seven bytes of a string. Rows are sorted by their first word with an MSD
 * radix sort, and those that tie by the next, so that a key is read only as far as it takes. Rows that are in order
 * already cost one pass. Each word is read from the row, so this is for as many rows as stay in the cache: order.h. */
#ifndef SC_EXECUTOR_SORT_WORDS_H
#define SC_EXECUTOR_SORT_WORDS_H

#include "keys.h"

/* Names a word, among rows that agree in all words before it. Zeroed: the first. */
struct sc_sort_step {
    uint32_t key; /* n_keys: the position; more: none is left */
    uint32_t part;
};

struct sc_sort_item {
    uint64_t word;
    unsigned char *row;
};

void sc_sort_load_words(const struct sc_sort_form *f, struct sc_sort_step step, struct sc_sort_item *items, size_t n);
/* The step after this one, for rows that have this word. */
struct sc_sort_step sc_sort_next_step(const struct sc_sort_form *f, struct sc_sort_step step, uint64_t word);

/* By their words alone, and stable. n < 2^32, and `spare` has as many. It stops anywhere once `cancel` is set. */
void sc_sort_items(struct sc_sort_item *items, struct sc_sort_item *spare, size_t n, const struct sc_cancel *cancel);

/* One thread's scratch memory. Zeroed but for `mem`. */
struct sc_sorter {
    struct sc_account *mem;
    struct sc_sort_item *items, *spare;
    uint32_t *common; /* how many keys each sorted row shares with the one before it; undefined for the first */
    size_t cap;
};

/* Sorts n rows, which agree in the words before `step`. MEMORY_LIMIT or CANCELLED. */
struct sc_error *sc_sorter_sort(struct sc_sorter *s, const struct sc_sort_form *f, struct sc_sort_step step,
                                unsigned char **rows, size_t n);
void sc_sorter_free(struct sc_sorter *s);

#endif
