/* The hash aggregate. Private to aggregate/.
 *
 * Every thread groups what it reads in a table of its own (aggregate.c). Once that exceeds the core's cache, rows wait
 * in a buffer, sorted by hash, and are grouped part by part (buffer.h). When memory is tight a thread saves its groups as
 * rows of keys and state columns, spread over partitions by hash that the memory manager may write to disk, and begins anew
 * (spill.c). What comes out depends on what there is in the end (result.c):
 *
 *   FROM_TABLE   one thread had all the groups: they are the result, a morsel is a page of them.
 *   FROM_TABLES  several: each sorts the addresses of its groups by partition; a morsel takes one partition of all tables, and
 *                merges groups with the same key into the first one's row. No row is copied.
 *   FROM_BUFFERS rows still wait: likewise, but a morsel groups the tables' groups and the waiting rows in a new table.
 *   FROM_LISTS   several whose single keys rose all the way, as in a table stored by its key that threads read by turns: hardly a
 *                group is in two of them (lists.c). Those few are merged, and a morsel is a page of any table.
 *   FROM_SPILLS  somebody saved groups: everybody does; a morsel groups one partition's saved rows anew. When that does not
 *                fit memory either, it saves them over finer partitions and goes on with those one by one.
 *
 * Streaming: over a table that is stored by one of the keys (scan/owned.h) the operator is a transform and no sink. At the end of each
 * morsel the groups that no other one can have come out, and the table begins anew, still in the core's cache. The few others are
 * saved, and come out last, FROM_SPILLS. */
#ifndef SC_EXECUTOR_AGGREGATE_H
#define SC_EXECUTOR_AGGREGATE_H

#include "roles/common/expr/eval/lookup.h"
#include "roles/common/functions/aggregate/position.h"
#include "roles/executor/operators/frame.h"
#include "roles/executor/operators/hash/groups.h"
#include "roles/executor/operators/operator.h"
#include "roles/executor/operators/scan/owned.h"
#include "store.h"

#define SC_SPILL_WAYS 16u   /* partitions of one level: four bits of the hash */
#define SC_SPILL_LEVELS 9u

struct sc_agg_call {
    struct sc_agg_fn fn;
    uint32_t state;  /* offset in a row */
    uint32_t col;    /* first of its arguments in the program's results; of its state columns behind the keys */
    uint32_t n_args;
    struct sc_program *filter; /* FILTER clause: then its arguments have a program too, run on the rows that pass */
    struct sc_program *args;
    struct sc_cell cell; /* with a selector there is no program for the filter */
};

/* Groups on their way to disk. */
struct sc_agg_spill {
    struct sc_rows part[SC_SPILL_WAYS]; /* layout NULL: nothing yet */
    struct sc_rows waiting[SC_SPILL_WAYS]; /* rows of a buffer, which came after those groups */
    struct sc_account *mem;
    uint32_t level;
    bool used;
};

struct sc_aggregate {
    struct sc_node node;
    uint32_t n_groups, n_aggs, n_saved; /* columns of keys, aggregates, state columns */
    struct sc_agg_call *aggs;
    bool from_states, to_states;
    struct sc_program *program; /* keys, then arguments (or state columns) */
    uint32_t n_exprs;
    struct sc_cells cells; /* their selectors are the program's last results */
    const struct sc_layout *layout; /* hash, keys; states behind */
    const struct sc_layout *saved;  /* hash, keys, state columns */
    const struct sc_type **saved_types; /* keys, state columns */
    uint8_t *saved_phys;
    unsigned char *fresh;           /* states as they begin */
    const struct sc_owned *owned;   /* streaming: by morsel, of key `owned_key`; else NULL */
    uint32_t owned_key;
    struct sc_page_store store;     /* of all states with blocks, wherever their groups are */
    struct sc_agg_waiting {         /* rows of buffers */
        const struct sc_layout *layout; /* perhaps the hash; keys, arguments */
        const struct sc_type **types;
        uint8_t *phys;
        bool has_hash;
        uint32_t *column_of;        /* by result of the program; UINT32_MAX: it is one of … */
        struct sc_vec *literals;    /* … these */
    } waiting;
    /* By thread number. */
    struct sc_agg_buffer *buffers;  /* NULL: rows cannot wait */
    struct sc_groups *tables;
    struct sc_agg_spill *spills;
    /* The result: result.c. */
    enum { SC_FROM_TABLE, SC_FROM_TABLES, SC_FROM_BUFFERS, SC_FROM_LISTS, SC_FROM_SPILLS } how;
    uint32_t n_parts;
    uint32_t page_morsels; /* FROM_TABLE, FROM_LISTS: into how many a page is cut */
    struct sc_agg_sorted {
        unsigned char **rows; /* of a table, by partition */
        uint64_t n;
        uint64_t *ends;       /* of each partition in rows */
    } *sorted;
    bool *has_null; /* per key, in any table */
    unsigned char **dead; /* FROM_LISTS: rows that were merged into others, ascending */
    uint32_t n_dead;
};

/* What a thread needs to move groups between tables, vectors and saved rows. */
struct sc_agg_mover {
    struct sc_aggregate *op;
    struct sc_arena *mem;
    struct sc_frame saved;       /* keys, state columns */
    struct sc_frame waiting;     /* columns of a buffer's rows, made when needed … */
    struct sc_vec *values;       /* … and the same as results of the program */
    unsigned char **rows, **to;  /* cap_rows each */
    void **states;
    uint64_t *hash;
    uint32_t *sel, *order;
    struct {                     /* by the last function with a position */
        uint32_t *sel, n;
        unsigned char **groups;
    } picked;
    uint32_t cap, *ident;        /* 0, 1, … cap - 1 */
    struct sc_agg_heap heap;     /* of `into` */
    struct sc_arena *results;    /* what states and results loaded last refer to */
    struct sc_groups *into;
    struct sc_error *heap_error;
};

struct sc_error *sc_agg_mover_init(struct sc_agg_mover *m, struct sc_aggregate *op, struct sc_arena *mem);
struct sc_error *sc_agg_table_init(struct sc_aggregate *op, struct sc_groups *g);

/* states[i] = where aggregate c has its state in rows[i]. */
void sc_agg_states(const struct sc_agg_call *c, unsigned char *const *rows, uint32_t n, void **states);

/* Updates the groups' states of c from its arguments, or merges its state columns into them. For one batch, the calls must come in their order. */
struct sc_error *sc_agg_apply(struct sc_agg_mover *m, const struct sc_agg_call *c, bool merges, const struct sc_vec *cols, const uint32_t *sel, uint32_t n,
                              unsigned char *const *groups);

/* Updates the groups of `into` with the first n rows of the program's results. No aggregate has a FILTER clause. */
struct sc_error *sc_agg_update(struct sc_agg_mover *m, struct sc_groups *into, const struct sc_vec *values, uint32_t n, unsigned char *const *groups);
/* `e`, unless a state has found no room in the heap, which knows more about that. */
struct sc_error *sc_agg_heap_error(struct sc_agg_mover *m, struct sc_error *e);

/* Loads the state columns of n groups of a table into m->saved, and the keys unless has_null, which tells about those, is NULL. */
struct sc_error *sc_agg_load(struct sc_agg_mover *m, unsigned char *const *rows, uint32_t n, const bool *has_null);
/* Merges state columns (cols[0] is the first) of the rows sel into groups; `into` keeps long strings. */
struct sc_error *sc_agg_merge(struct sc_agg_mover *m, struct sc_groups *into, const struct sc_vec *cols, const uint32_t *sel,
                              uint32_t n, unsigned char *const *groups);

/* Do states that grow (lists, strings that win) take what others need, though no new group asks for a page? Then the groups had better be saved. */
bool sc_agg_swells(const struct sc_groups *g);
/* A table of a single group never swells. If its heap is mostly values that min, max, last and the like have replaced, this frees them.
 * The group's row stays where it is. */
struct sc_error *sc_agg_compact(struct sc_agg_mover *m, struct sc_groups *g);
/* How many groups of r, at most `most`, may be copied at once: their states may be long. */
uint32_t sc_agg_few(const struct sc_rows *r, uint32_t most);
/* Saves all groups of g and empties it. */
struct sc_error *sc_agg_save(struct sc_agg_mover *m, struct sc_groups *g, struct sc_agg_spill *to);
/* Saves n groups of g, at most sc_agg_few; they stay where they are. */
struct sc_error *sc_agg_save_some(struct sc_agg_mover *m, const struct sc_groups *g, unsigned char *const *rows, uint32_t n, struct sc_agg_spill *to);
void sc_agg_spill_seal(struct sc_agg_spill *s); /* nothing more is saved there */
void sc_agg_spill_free(struct sc_agg_spill *s);

/* lists.c: merges the groups that several tables have, when these are lists and have few in common; *ret = false: they are not. */
struct sc_error *sc_agg_lists_join(struct sc_aggregate *op, bool *ret);
/* Leaves dead rows out; returns how many of the n are left. They lie side by side in one page. */
uint32_t sc_agg_lists_alive(const struct sc_aggregate *op, unsigned char **rows, uint32_t n);


extern const struct sc_source_fns sc_aggregate_source;
/* Streaming: a state of that source takes the groups of g, which is empty then. It gives out those that morsel m owns, and saves the others. */
struct sc_error *sc_aggregate_hand_over(void *state, struct sc_groups *g, uint64_t m);
struct sc_error *sc_aggregate_finish(struct sc_node *node, uint32_t round, uint64_t *ret_jobs);
struct sc_error *sc_aggregate_job(struct sc_node *node, struct sc_worker *w, uint32_t round, uint64_t i);

#endif
