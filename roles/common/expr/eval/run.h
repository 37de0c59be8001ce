/* Private to run*.c: what a running program keeps. */
#ifndef SC_EXPR_RUN_H
#define SC_EXPR_RUN_H

#include "step.h"

/* What a function gave for each entry of a dictionary; of the last dictionary that a step saw. */
struct per_entry {
    uint64_t id;
    uint64_t seen;  /* rows that referred to it */
    bool ready, failed;
    struct sc_vec v; /* flat, one value an entry */
    struct sc_arena mem;
};

struct selection {
    const uint32_t *rows; /* NULL: all */
    uint32_t n;
    uint32_t *buf;
};

/* What a conjunct has cost and rejected of late. */
struct cost {
    double in, out, ns;
};

/* What a batch's values may take. */
struct run_bank {
    struct sc_arena_bank base; /* first */
    struct sc_arena_bank *from;
};

struct sc_run {
    const struct sc_program *p;
    uint32_t rows;            /* of the batch */
    const struct sc_batch *in;
    struct sc_vec *regs;
    void **slots;
    uint64_t **valid;         /* a register's own bits */
    struct selection *sels;
    struct sc_local **locals; /* a step's */
    struct per_entry **entries;
    struct sc_vec *args;
    uint32_t *not_null;       /* scratch selections */
    uint32_t *pass[2];
    uint8_t *truth[2];        /* of filters: for all rows, and of one conjunct */
    struct sc_pick_table *pick;
    uint32_t *order;          /* of safe conjuncts */
    struct cost *costs;
    uint32_t batches;
    const uint64_t *part;     /* sc_run_follow */
    struct sc_arena heap;     /* strings and converted columns of this batch */
    struct run_bank bank;     /* of the heap, when values are bounded; a lambda's run has that of the call's */
    uint32_t turn;            /* of sc_call */
    bool again, gave_up;
    uint32_t *ident;          /* 0, 1, …: filters that go on with parts */
    bool keeps;               /* the heap stays when the next batch comes: its owner empties it */
    struct sc_arena mem;
};

/* ---- run_nested.c ---- */
struct sc_error *sc_run_merge(struct sc_run *r, const struct step *s);
struct sc_error *sc_run_field(struct sc_run *r, const struct step *s);

#endif
