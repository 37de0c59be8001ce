#include "order.h"

#include <stdlib.h>

#define FEW 24u       /* keys, for sorting by insertion */
#define DEPTH_MAX 64u /* partitions, after which the pivots are taken to be bad */

uint64_t sc_keys_partition(int64_t *keys, uint64_t n, int64_t pivot, bool or_equal) {
    if (or_equal && pivot == INT64_MAX)
        return n;
    const int64_t bound = pivot + or_equal;
    uint64_t low = 0;
    for (uint64_t i = 0; i < n; i++) {
        int64_t key = keys[i];
        keys[i] = keys[low];
        keys[low] = key;
        low += key < bound;
    }
    return low;
}

static int compare(const void *a, const void *b) {
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static void sort_rest(int64_t *keys, uint64_t n) {
    if (n > FEW) {
        qsort(keys, n, sizeof *keys, compare);
        return;
    }
    for (uint64_t i = 1; i < n; i++) {
        int64_t key = keys[i];
        uint64_t at = i;
        for (; at && keys[at - 1] > key; at--)
            keys[at] = keys[at - 1];
        keys[at] = key;
    }
}

static int64_t median(int64_t a, int64_t b, int64_t c) {
    return SC_MAX(SC_MIN(a, b), SC_MIN(SC_MAX(a, b), c));
}

/* Returns how many keys are in the lower part, at least one; *ret_equal: they are all the same. */
static uint64_t divide(int64_t *x, uint64_t n, bool *ret_equal) {
    int64_t pivot = median(median(x[0], x[n / 8], x[n / 4]), median(x[n / 8 * 3], x[n / 2], x[n / 8 * 5]),
                           median(x[n / 4 * 3], x[n / 8 * 7], x[n - 1]));
    uint64_t low = sc_keys_partition(x, n, pivot, false);
    *ret_equal = !low;
    return low ? low : sc_keys_partition(x, n, pivot, true);
}

int64_t sc_keys_select(int64_t *keys, uint64_t n, uint64_t k) {
    for (uint32_t depth = 0; n > FEW && depth < DEPTH_MAX; depth++) {
        bool equal;
        uint64_t low = divide(keys, n, &equal);
        if (k < low && equal)
            return keys[k];
        if (k < low) {
            n = low;
            continue;
        }
        keys += low;
        n -= low;
        k -= low;
    }
    sort_rest(keys, n);
    return keys[k];
}

static void sort(int64_t *keys, uint64_t n, uint32_t depth) {
    while (n > FEW && depth++ < DEPTH_MAX) {
        bool equal;
        uint64_t low = divide(keys, n, &equal);
        if (!equal)
            sort(keys, low, depth);
        keys += low;
        n -= low;
    }
    sort_rest(keys, n);
}

void sc_keys_sort(int64_t *keys, uint64_t n) {
    sort(keys, n, 0);
}
