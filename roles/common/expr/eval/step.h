/* Private to program.c and run.c: the steps that expressions are compiled to.
 *
 * Steps work on registers (vectors) under a selection. Selection 0 is the input's; others are made by SPLIT steps and are
 * subsets of their parent. A value computed under a selection may be used under any subset of it. */
#ifndef SC_EXPR_STEP_H
#define SC_EXPR_STEP_H

#include "kernel.h"

enum step_kind {
    STEP_COLUMN, /* out = column e->col, in the width of e */
    STEP_LITERAL,
    STEP_KERNEL, /* out = kernel(args) */
    STEP_RETYPE, /* out = args[0] under another type of equal bits */
    STEP_SPLIT,  /* rows of `sel` by args[0] into selections yes and no; `test` says which are which */
    STEP_DISPATCH, /* rows of `sel` by the number args[0] into the selections from yes to no */
    STEP_FIRST,  /* out = args[0], or null, in a buffer of its own: begins a value that further steps add to */
    STEP_BLEND,  /* out = args[0], for the rows of `sel` only */
    STEP_SOLID,  /* ends such a value: without a null it drops its bits, so that others take their fast paths */
    STEP_MERGE,  /* arrays, maps and structs: out = args[k] for the rows of sels[k], the last that has the row; else null */
    STEP_FIELD,  /* out = field e->col of args[0] */
    STEP_AND,    /* out = out and args[0] */
    STEP_OR,
};

enum split_test { IS_TRUE, NOT_FALSE, NOT_NULL };

static inline bool step_makes_selections(unsigned kind) { return kind == STEP_SPLIT || kind == STEP_DISPATCH; }

#define NO_SEL UINT32_MAX

struct step {
    uint8_t kind;
    uint8_t test;
    uint32_t sel;       /* under which it runs */
    uint32_t out;       /* register */
    uint32_t yes, no;   /* SPLIT: selections made, or NO_SEL */
    uint32_t n_args;
    const uint32_t *args;
    const uint32_t *sels; /* MERGE */
    const struct sc_expr *e;
    struct sc_kernel kernel;
    const void *state;
};

struct reg {
    const struct sc_vec *null; /* of a nested type: one null for every row */
    const struct sc_type *type;
    uint8_t phys;
    uint32_t slot;      /* buffer, shared by registers that live one after another; NO_SEL: refers to other memory */
    uint32_t owner;     /* register whose memory it shows (RETYPE), else itself */
    uint32_t last;      /* step that reads it last */
};

/* One conjunct of a filter. */
struct conjunct {
    uint32_t from, to;  /* its steps */
    uint32_t out;
    sc_select_fn select; /* for the last step, instead of running it */
    bool safe;
};

struct sc_program {
    const struct sc_type **types;
    uint32_t n_exprs, batch_rows;
    size_t value_bytes;        /* of sc_eval_env */
    struct sc_arena_bank *bank;
    uint32_t *outs;     /* register of each expression */
    struct step *steps; /* of sc_run_eval: the first n_eval; then the conjuncts' */
    uint32_t n_steps, n_eval;
    struct reg *regs;
    uint32_t n_regs, n_slots, n_sels, max_args;
    uint8_t *slot_sizes; /* bytes a row */
    struct conjunct *conjuncts; /* safe ones first */
    uint32_t n_conjuncts, n_safe;
    bool is_filter;     /* all expressions are boolean */
};

#endif
