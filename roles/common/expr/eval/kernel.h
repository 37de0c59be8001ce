/* Private: what a kernel is, how it is called, and the loops that most of them are made of.
 *
 * A kernel computes one function for many rows. Each file kernels_*.c has a table of them by function and argument types.
 * What is common to all happens outside, in run.c: nulls of strict functions, constant and dictionary arguments, the choice
 * between all rows one after another (fast, vectorised) and the selected ones only.
 *
 * Numeric kernels run on any bytes, null and unselected rows included (SC_K_DENSE). One that may fail collects that in `bad`
 * instead of raising an error, since the row may not count; it is then called again with `exact` for the rows that do. */
#ifndef SC_EXPR_KERNEL_H
#define SC_EXPR_KERNEL_H

#include "roles/common/expr/function.h"
#include "program.h"
#include "roles/common/column/loops.h"

struct sc_build;
struct sc_zone;
struct sc_call;

/* What a step keeps in one run from batch to batch; made by the kernel on its first call. */
struct sc_local {
    void (*free)(struct sc_local *l);
};

#define SC_K_ARGS 8u
#define SC_TEXT_BYTES_MAX ((size_t)1 << 30)

struct sc_call {
    const struct sc_expr *e;
    const void *state;       /* of `prepare`; shared by threads */
    struct sc_local **local;
    uint64_t part;           /* of the rows: sc_run_follow */
    uint32_t turn;           /* number of the evaluation */
    bool again;              /* the one before gave up for want of memory, and this is a part of it */
    struct sc_arena *heap;   /* for strings of the result */
    const struct sc_vec *args; /* flat or constant, in the width that the expression says */
    uint32_t n_args;
    const void *v[SC_K_ARGS]; /* values of the first arguments, at row & mask */
    uint32_t mask[SC_K_ARGS];
    const uint32_t *rows;    /* to compute; NULL: 0 … n - 1 */
    uint32_t n;
    void *out;
    uint64_t *valid;         /* of the result: bits set where no argument is null, or all with SC_K_NULLS */
    bool exact;              /* dense kernels: rows are those that count */
    bool bad;
    bool made_null;          /* set by sc_call_null */
    bool raises;             /* a row that fails is an error, not a null */
    uint32_t total;          /* rows of the batch */
    /* Results that are arrays, maps or structs: see nested.h. */
    struct sc_build *items;
    uint32_t open, from;     /* the row in the making, + 1, and where its items begin */
    struct sc_vec *child;
    uint32_t child_rows;
};

typedef struct sc_error *(*sc_kernel_fn)(struct sc_call *c);
/* Appends the rows for which a comparison holds (or does not) to sel, ascending; returns their number. */
typedef uint32_t (*sc_select_fn)(const struct sc_call *c, uint32_t *sel);

enum {
    SC_K_DENSE = 1,      /* may run on rows that are null or not selected */
    SC_K_NULLS = 2,      /* wants to see nulls; otherwise the result is null where an argument is */
    SC_K_WRAPS = 4,      /* in LEGACY mode what `bad` tells is no failure: the value is right as it is */
    SC_K_VARIADIC = 8,   /* further arguments are of the last type given */
    SC_K_ANY_FORM = 32,  /* takes dictionary vectors as they are */
    SC_K_RAISES = 64,    /* raises its errors in LEGACY mode as well: arithmetic of intervals */
    SC_K_ROWWISE = 16,   /* never once for each dictionary entry: the result depends on more than the values */
};

/* Bits of type ids. */
#define SC_M(id) (UINT32_C(1) << SC_T_##id)
#define SC_M_STR (SC_M(STRING) | SC_M(CHAR) | SC_M(VARCHAR))
#define SC_M_INT (SC_M(BYTE) | SC_M(SHORT) | SC_M(INT) | SC_M(LONG))
#define SC_M_REAL (SC_M(FLOAT) | SC_M(DOUBLE))
#define SC_M_ANY UINT32_MAX

/* What `prepare` may ask for. */
struct sc_program_env {
    struct sc_arena *a;
    const char *zone_name;
    const struct sc_zone *zone;
    bool zone_loaded;
};
/* The session's time zone, loaded when the first kernel needs it. NULL is UTC. */
struct sc_error *sc_env_zone(struct sc_program_env *env, const struct sc_zone **ret);

struct sc_kernel {
    uint16_t fn;       /* enum sc_fn, or one of these */
#define SC_K_CAST (SC_FN_TOTAL + 0u)
#define SC_K_IN (SC_FN_TOTAL + 1u) /* its one argument is what is looked for */
    uint8_t flags;
    uint32_t args[3];  /* masks of types; 0: no such argument */
    uint32_t result;   /* mask; 0: arguments and result are as the function's signature says */
    sc_kernel_fn run;
    /* Picks run by physical types and the like when the row covers several; NULL when nothing fits. May change flags. */
    sc_kernel_fn (*choose)(const struct sc_expr *e, uint8_t *flags);
    struct sc_error *(*prepare)(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret);
    /* Optional: a fast path for filters, which selects rows without making booleans. Returns NULL when the types have none. */
    sc_select_fn (*choose_select)(const struct sc_expr *e);
};

struct sc_kernels {
    const struct sc_kernel *v;
    size_t n;
};
#define SC_KERNELS(name) const struct sc_kernels name = {name##_table, SC_COUNTOF(name##_table)}
#define SC_KERNEL_FILE(name) extern const struct sc_kernels sc_kernels_##name;
#include "kernels.def"
#undef SC_KERNEL_FILE

/* The kernel for a call or cast, flags and run settled. False when there is none for these types. */
bool sc_kernel_find(const struct sc_expr *e, struct sc_kernel *ret);

static inline void sc_call_null(struct sc_call *c, uint32_t row) {
    c->made_null = true;
    sc_bit_clear(c->valid, row);
}
/* A row cannot have a value: returns `e` where that is an error, else (or when it is NULL) frees it and makes the row null. */
struct sc_error *sc_call_fail(struct sc_call *c, uint32_t row, struct sc_error *e);
/* Likewise, but the error is made only if it is raised: that takes a microsecond, and try_cast may fail in every row. */
#define SC_CALL_FAIL(c, row, make_error) sc_call_fail(c, row, (c)->raises ? (make_error) : NULL)
struct sc_error *sc_call_overflow(const struct sc_call *c, const char *message, const char *try_function);

/* Bytes as a value of the result: kept in the heap when they are long; false when memory is exhausted. */
static inline bool sc_call_text(struct sc_call *c, uint32_t row, const char *p, size_t n) {
    if (n > SC_STRV_INLINE) {
        char *copy = n <= INT32_MAX ? sc_arena_alloc(c->heap, n) : NULL;
        if (!copy) return false;
        memcpy(copy, p, n);
        p = copy;
    }
    ((struct sc_strv *)c->out)[row] = sc_strv_make(p, (uint32_t)n);
    return true;
}

/* For each row `f` appends the result's bytes to b, which is empty before, or calls sc_call_null. */
struct sc_buf;
struct sc_error *sc_call_texts(struct sc_call *c, struct sc_error *(*f)(struct sc_call *c, uint32_t row, struct sc_buf *b));
#define SC_TEXTS(name, f) \
    static struct sc_error *name(struct sc_call *c) { return sc_call_texts(c, f); }

/* For SC_K_NULLS: runs `plain`, which takes no notice of nulls and accepts any bytes, and then `general` for the rows that have one. */
struct sc_error *sc_call_patch_nulls(struct sc_call *c, sc_kernel_fn plain, sc_kernel_fn general);
/* ANDs the validity of the arguments that are not constant; false when there are no nulls. */
bool sc_merge_valid(const struct sc_vec *args, uint32_t n, uint32_t rows, uint64_t *valid);

/* Each row that a kernel has to compute. */
#define SC_EACH(c, i)                                                                                        \
    for (uint32_t i##_k = 0, i = 0, i##_n = (c)->n, *i##_rows = (uint32_t *)(uintptr_t)(c)->rows; i##_k < i##_n && (i = i##_rows ? i##_rows[i##_k] : i##_k, true); i##_k++)

/* Inside SC_EACH: may argument k differ from that of the row before? What follows from a constant is then found once. */
#define SC_IS_NEW(c, k, i) (!i##_k || (c)->mask[k])

#define SC_ARG(c, T, k, i) (((const T *)(c)->v[k])[(i) & (c)->mask[k]])

static inline struct sc_str sc_arg_str(const struct sc_call *c, uint32_t k, uint32_t i) {
    return sc_strv_str(&((const struct sc_strv *)c->v[k])[i & c->mask[k]]);
}

/* A kernel of two arguments made from `T_BAD op(A x, B y, O *r)`, which stores a value in any case and returns less than 0
 * when the row failed (0 always when it cannot). `why` makes the error of a failed row. */
#define SC_BINARY(name, A, B, O, BAD, op, why)                                                    \
    static struct sc_error *name(struct sc_call *c) {                                             \
        const A *restrict a = c->v[0];                                                            \
        const B *restrict b = c->v[1];                                                            \
        O *restrict o = c->out;                                                                   \
        BAD bad = 0;                                                                              \
        const uint32_t n = c->n;                                                                  \
        if (c->exact) {                                                                           \
            SC_EACH(c, i)                                                                         \
            if (op(a[i & c->mask[0]], b[i & c->mask[1]], &o[i]) < 0) SC_TRY(SC_CALL_FAIL(c, i, why(c, i))); \
            return NULL;                                                                          \
        }                                                                                         \
        if (c->rows) {                                                                            \
            uint32_t ma = c->mask[0], mb = c->mask[1];                                            \
            for (uint32_t k = 0; k < n; k++) {                                                    \
                uint32_t i = c->rows[k];                                                          \
                bad |= op(a[i & ma], b[i & mb], &o[i]);                                           \
            }                                                                                     \
        } else if (!c->mask[0]) {                                                                 \
            const A x = a[0];                                                                     \
            for (uint32_t i = 0; i < n; i++) bad |= op(x, b[i & c->mask[1]], &o[i]);           \
        } else if (!c->mask[1]) {                                                                 \
            const B y = b[0];                                                                     \
            for (uint32_t i = 0; i < n; i++) bad |= op(a[i], y, &o[i]);                        \
        } else {                                                                                  \
            for (uint32_t i = 0; i < n; i++) bad |= op(a[i], b[i], &o[i]);                     \
        }                                                                                         \
        c->bad = bad < 0;                                                                         \
        return NULL;                                                                              \
    }

#define SC_UNARY(name, A, O, BAD, op, why)                                                        \
    static struct sc_error *name(struct sc_call *c) {                                             \
        const A *restrict a = c->v[0];                                                            \
        O *restrict o = c->out;                                                                   \
        BAD bad = 0;                                                                              \
        const uint32_t n = c->n;                                                                  \
        if (c->exact) {                                                                           \
            SC_EACH(c, i)                                                                         \
            if (op(a[i & c->mask[0]], &o[i]) < 0) SC_TRY(SC_CALL_FAIL(c, i, why(c, i)));          \
            return NULL;                                                                          \
        }                                                                                         \
        if (c->rows)                                                                              \
            for (uint32_t k = 0; k < n; k++) bad |= op(a[c->rows[k] & c->mask[0]], &o[c->rows[k]]); \
        else                                                                                      \
            for (uint32_t i = 0; i < n; i++) bad |= op(a[i], &o[i]);                           \
        c->bad = bad < 0;                                                                         \
        return NULL;                                                                              \
    }

/* For `prepare`: the offsets of the session's time zone, but not its name; with the second, NULL unless the first argument is a TIMESTAMP. */
struct sc_error *sc_prepare_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret);
struct sc_error *sc_prepare_argument_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret);
struct sc_error *sc_prepare_zone_if(bool is_needed, struct sc_program_env *env, const void **ret);
/* The zone with its name, which patterns show. */
struct sc_error *sc_prepare_named_zone(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret);

#endif
