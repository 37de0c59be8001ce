#include "sizes.h"

#include "base/map.h"

enum { ROUNDS_MAX = 8 };

/* Each round keeps the bound and hands the entries that large partitions do not need to the small ones. */
static uint64_t find_threshold(const uint64_t *sizes, uint32_t n, uint32_t max_entries) {
    uint64_t threshold = UINT64_MAX;
    uint32_t n_filled = 0;
    for (uint32_t p = 0; p < n; p++)
        n_filled += sizes[p] > 0;
    if (!max_entries || n_filled <= max_entries)
        return 1;
    for (int round = 0; round < ROUNDS_MAX; round++) {
        uint64_t small_bytes = 0;
        uint32_t left = max_entries;
        for (uint32_t p = 0; p < n; p++) {
            left -= sizes[p] >= threshold;
            small_bytes += sizes[p] < threshold ? sizes[p] : 0;
        }
        const uint64_t lower = left && small_bytes ? (small_bytes - 1) / left + 1 : threshold;
        if (lower >= threshold)
            break;
        threshold = lower;
    }
    return threshold;
}

void sc_sizes_encode(struct sc_buf *out, const uint64_t *sizes, uint32_t n, uint32_t max_entries, uint64_t seed) {
    const uint64_t threshold = find_threshold(sizes, n, max_entries);
    uint64_t carried = sc_mix64(seed + 1) % threshold;
    sc_put_varint(out, threshold);
    for (uint32_t p = 0, next = 0; p < n; p++) {
        const bool is_exact = sizes[p] >= threshold;
        carried += is_exact ? 0 : sizes[p];
        if (!is_exact && carried < threshold)
            continue;
        sc_put_varint(out, (uint64_t)(p - next) * 2 + is_exact);
        if (is_exact)
            sc_put_varint(out, sizes[p]);
        else
            carried -= threshold;
        next = p + 1;
    }
}

struct sc_sizes_reader sc_sizes_read(struct sc_str encoded, uint32_t n) {
    struct sc_sizes_reader r = {.r = sc_reader(encoded.p, encoded.n), .n = n};
    r.threshold = sc_get_varint(&r.r);
    return r;
}

bool sc_sizes_next(struct sc_sizes_reader *r, uint32_t *ret_partition, uint64_t *ret_bytes) {
    const uint64_t head = sc_get_varint(&r->r);
    *ret_bytes = head & 1 ? sc_get_varint(&r->r) : r->threshold;
    if (r->r.failed || head / 2 >= r->n - r->next)
        return false;
    *ret_partition = r->next + (uint32_t)(head / 2);
    r->next = *ret_partition + 1;
    return true;
}
