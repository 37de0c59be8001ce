/* The executors' part of graph algorithms, and what it agrees on with the driver.
 *
 * The n vertices are numbered from 0 in the order of their IDs; the number n stands for an unknown ID. A pair is two
 * 32-bit numbers in a BIGINT: an edge (source, destination) or an update (value, vertex).
 *
 * A block is a row with the neighbors of a range of vertices, which it owns, in compressed sparse row form: those of
 * vertex first + i are neighbors[offsets[i]] to neighbors[offsets[i + 1] - 1]. A range without edges has no block.
 *
 * Models are made of sc_put_u32, sc_put_u64 and sc_put_array, in the order given here. */
#ifndef SC_COMMON_GRAPH_H
#define SC_COMMON_GRAPH_H

#include "roles/common/native/native.h"

#define SC_GRAPH_VERTICES_MAX 50000000u
#define SC_GRAPH_BLOCK_EDGES_MAX ((uint32_t)1 << 27)
#define SC_GRAPH_NONE UINT32_MAX /* no value, distance or class */
#define SC_GRAPH_BLOCK_COLUMNS "first INT, offsets ARRAY<INT>, neighbors ARRAY<INT>"
#define SC_GRAPH_PAIRS_COLUMN "pairs ARRAY<BIGINT>"

static inline uint64_t sc_graph_pair(uint32_t high, uint32_t low) {
    return (uint64_t)high << 32 | low;
}
static inline uint32_t sc_graph_high(uint64_t pair) {
    return (uint32_t)(pair >> 32);
}
static inline uint32_t sc_graph_low(uint64_t pair) {
    return (uint32_t)pair;
}

/* Results with a value for each vertex are divided into rows, since a row is limited to 256 MiB. This is the length
 * of the row that begins at `from` of n values. */
uint32_t sc_graph_row_length(uint32_t from, uint32_t n);

/* The neighbors of a vertex in a block. */
enum sc_graph_direction {
    SC_GRAPH_SUCCESSORS = 1,
    SC_GRAPH_PREDECESSORS = 2,
    SC_GRAPH_BOTH = 3,
};

/* ---- numbering.c ---- */

/* A map from (src BIGINT, dst BIGINT) to rows of edge pairs. */
extern const struct sc_native sc_graph_number_edges;
/* Its model, for n ascending IDs; ids NULL: they are 0 to n - 1. */
void sc_graph_put_numbering(struct sc_buf *model, const int64_t *ids, uint32_t n);

/* ---- adjacency.c: over rows of edge pairs; edges with an unknown end are skipped ---- */

/* A fold: n out-degrees, n in-degrees, and the count of skipped edges. Model: n. */
extern const struct sc_native sc_graph_count_degrees;
/* A map to (block INT, pairs), with the owner first in each pair. Model: the direction, and the array of the first
 * vertices of the blocks, followed by n. */
extern const struct sc_native sc_graph_route_edges;
/* A map from all those rows of one block to the block. The same model. */
extern const struct sc_native sc_graph_build_block;
/* A map to pairs that connect the same vertices as the partition, at most one for each vertex; (n, n) reports skipped
 * edges. Model: n. */
extern const struct sc_native sc_graph_spanning_forest;

/* Union-find in which the root of a set is its least vertex. */
static inline uint32_t sc_graph_root(uint32_t *parents, uint32_t v) {
    while (parents[v] != v) {
        const uint32_t grandparent = parents[parents[v]];
        if (grandparent == parents[v])
            return grandparent;
        parents[v] = grandparent;
        v = grandparent;
    }
    return v;
}
static inline void sc_graph_unite(uint32_t *parents, uint32_t u, uint32_t v) {
    if (parents[u] == parents[v])
        return;
    u = sc_graph_root(parents, u);
    v = sc_graph_root(parents, v);
    parents[SC_MAX(u, v)] = SC_MIN(u, v);
}

/* ---- rounds.c: maps over blocks ---- */

/* To (first INT, sums ARRAY<DOUBLE>): for each owned vertex, the sum of its neighbors' values. Model: n, an array of
 * vertices and one of their values. Without vertices the values are those of all n; others have 0. */
extern const struct sc_native sc_graph_sum_neighbors;

/* These keep a value for every vertex in scratch memory, and return rows of updates for each block, or NULL if that
 * memory is not of the expected version. Model: n, the step, the expected version (0: none), the new version, the
 * arrays of all values and of all classes (empty unless the expected version is 0; classes are optional), whether there
 * are classes, and the array of the last round's updates. */

/* Lowers values to that of a vertex plus the step (0 or 1) along edges within a class, as far as the block's own edges
 * lead. It starts from the updates, which must be ascending. */
extern const struct sc_native sc_graph_relax;
/* Each owned vertex takes the most frequent value among its neighbors, the least of equally frequent ones.
 * The value n has no vote. A vertex without votes keeps its value, or takes n if the step is 1. */
extern const struct sc_native sc_graph_vote_labels;
/* Lowers owned values to the h-index of their neighbors' values until none changes. The graph must be symmetric. */
extern const struct sc_native sc_graph_lower_cores;

#endif
