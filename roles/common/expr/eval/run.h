/* Private to run*.c: what a running program keeps. */
#ifndef SC_EXPR_RUN_H
#define SC_EXPR_RUN_H

#include "step.h"

/* A vector as numbers into a list of values, which unlike a dictionary's may repeat and be null. */
struct entries {
    uint64_t id; /* of the list, as a dictionary's; 0: the vector has no such form */
    uint32_t n;
    const uint32_t *codes; /* by row; below n in every selected row, null ones too */
    struct sc_vec values;  /* flat */
};

/* The days among which a step's dates have been so far. */
struct day_range {
    uint64_t id;
    int32_t first;
    uint32_t n;
    int32_t *days;   /* from malloc */
    uint32_t *codes; /* of this batch */
};

/* What a function gave for each entry of a dictionary; of the last dictionary that a step saw. */
struct per_entry {
    uint64_t id;
    uint64_t results_id;  /* of v, as a list of entries */
    struct sc_dict *dict; /* the different strings of v, held; or NULL */
    uint32_t *code_of;    /* by entry: its result in dict */
    uint64_t seen;  /* rows that referred to it */
    bool ready, failed;
    struct sc_vec v; /* flat, one value an entry */
    struct sc_arena mem;
};

/* What a step keeps to run once for each entry. */
struct step_entries {
    struct per_entry last;
    struct day_range days;
    uint32_t *codes; /* of this batch's results in last.dict */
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
    bool has_refused; /* since the innermost running kernel began */
};

struct sc_run {
    const struct sc_program *p;
    uint32_t rows;            /* of the batch */
    const struct sc_batch *in;
    struct sc_vec *regs;
    void **slots;
    uint32_t cleared;         /* rows of each slot that have been initialized */
    uint64_t **valid;         /* a register's own bits */
    struct selection *sels;
    struct sc_local **locals; /* a step's */
    struct step_entries **entries;
    struct entries *views;    /* a register's, where a kernel computed it by entry in this batch */
    struct sc_vec *args;
    uint32_t *not_null;       /* scratch selections */
    uint32_t *pass[2];
    uint8_t *truth[2];        /* of filters: for all rows, and of one conjunct */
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

/* ---- run_entries.c ---- */
/* A flat vector of dates as entries of the range, which grows as needed. ret->id is 0 when they are too far apart. */
struct sc_error *sc_entries_of_dates(struct sc_run *r, struct day_range *range, const struct sc_vec *v,
                                     const struct selection *sel, struct entries *ret);
/* Sets d->dict and d->code_of from the n strings of d->v, unless they are too many, all null, or memory is short. */
void sc_entries_publish(struct per_entry *d, uint32_t n);

/* ---- run_nested.c ---- */
struct sc_error *sc_run_merge(struct sc_run *r, const struct step *s);
struct sc_error *sc_run_field(struct sc_run *r, const struct step *s);

#endif
