/* Rows that wait to be grouped. Private to aggregate/.
 *
 * In a table that exceeds the core's cache every row costs several cache misses. So from then on a thread only keeps
 * the keys and arguments of its rows, in small chunks for each part of groups.h, and they are grouped part by part,
 * when the groups of one are in the cache. Within a part rows stay in their order.
 *
 * A buffer takes at most a few times the memory that its groups would, by a HyperLogLog estimate of their number. A
 * full one is grouped into the thread's table or, if that cannot hold the groups, moved to disk as it is. What is left
 * when all rows have come is grouped for all threads at once (result.c). One thread fills a buffer; then any may read
 * it. */
#ifndef SC_EXECUTOR_AGGREGATE_BUFFER_H
#define SC_EXECUTOR_AGGREGATE_BUFFER_H

#include "aggregate.h"

#define SC_BUFFER_REGISTERS 1024u

struct sc_agg_buffer {
    bool is_on;  /* no row may reach the thread's table but through it */
    bool spills; /* nor at all, since earlier ones are on disk */
    bool has_flushed;
    struct sc_rows rows;
    uint64_t n; /* rows; `rows` also counts the room in chunks */
    struct sc_buffer_part {
        unsigned char *next, *end;  /* room in its last chunk */
        char *next_char, *end_char; /* likewise for strings */
        uint32_t first, last;       /* chunks, from 1 on */
        uint64_t n;                 /* rows of all chunks, with that room */
    } parts[SC_GROUP_PARTS];
    struct sc_buffer_chunk *chunks;
    uint32_t n_chunks, cap_chunks;
    double groups;    /* estimated, of all rows that it has had */
    double shortfall; /* SC_BUFFER_REGISTERS less the sum of 2^-register */
    uint8_t registers[SC_BUFFER_REGISTERS];
};

/* exprs: what op->program computes. op->buffers stays NULL for an aggregate whose rows cannot wait. */
struct sc_error *sc_agg_buffers_new(struct sc_exec *x, struct sc_aggregate *op, const struct sc_expr *const *exprs);
void sc_agg_buffers_free(struct sc_aggregate *op);

/* Should it be turned on, since the table has outgrown the cache? One that did not pay gets another chance when memory
 * has run out. */
bool sc_agg_buffer_pays(const struct sc_agg_buffer *b, const struct sc_groups *g, bool was_saved);
/* Takes the rows sel (NULL: the first n), with their fitted keys and the program's results. */
struct sc_error *sc_agg_buffer_add(struct sc_agg_mover *m, uint32_t thread, const struct sc_vec *keys,
                                   const struct sc_vec *values, const uint32_t *sel, uint32_t n);
/* Moves all rows to the thread's spill, behind the groups of its table. */
struct sc_error *sc_agg_buffer_spill(struct sc_agg_mover *m, uint32_t thread);
/* Groups the parts that have far more rows than others into the thread's table, so that no morsel gets them. */
struct sc_error *sc_agg_buffer_level(struct sc_agg_mover *m, uint32_t thread);

/* Groups the rows of one part into g. If `to` is not NULL, groups are saved there when memory is tight. */
struct sc_error *sc_agg_buffer_group(struct sc_agg_mover *m, const struct sc_agg_buffer *b, uint32_t part,
                                     struct sc_groups *g, struct sc_agg_spill *to);
/* The same for rows of a buffer that were moved to a spill. */
struct sc_error *sc_agg_group_waiting(struct sc_agg_mover *m, struct sc_rows *from, struct sc_groups *g,
                                      struct sc_agg_spill *to);

#endif
