#include "spark_rank.h"

#include <math.h>

#define SORTED_MAX 50000

/* By how much the summary thinks that a value's rank may be higher than it is. */
static int64_t doubt(int64_t rank, int64_t n, double error) {
    return rank == 1 || rank == n ? 0 : (int64_t)(2 * error * (double)rank);
}

/* The summary keeps the last value, and then each time the next one that it cannot do without; also the first. */
static int64_t kept_before(int64_t rank, int64_t n, double error) {
    const int64_t gap = (int64_t)ceil(2 * error * (double)n) - 1 - doubt(rank, n, error);
    return gap <= 1 || rank == 1 ? rank - 1 : gap < rank ? rank - gap : 1;
}

uint64_t sc_spark_percentile_rank(uint64_t count, double share, int64_t accuracy) {
    const double error = 1 / (double)accuracy;
    const int64_t n = (int64_t)count, wanted = (int64_t)fmax(ceil(share * (double)n), 1);
    int64_t widest = 0, answer = n;
    if (n >= SORTED_MAX || accuracy < 1 || 2 * n < accuracy)
        return (uint64_t)wanted;
    if (share <= error || share >= 1 - error)
        return share <= error ? 1 : count;
    for (int64_t rank = n; rank; rank = kept_before(rank, n, error)) {
        const int64_t width = rank - kept_before(rank, n, error) + doubt(rank, n, error);
        widest = width > widest ? width : widest;
    }
    for (int64_t rank = n; rank && rank + widest / 2 >= wanted; rank = kept_before(rank, n, error))
        if (rank + doubt(rank, n, error) - widest / 2 <= wanted)
            answer = rank;
    return (uint64_t)answer;
}
