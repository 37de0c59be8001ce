/* Native functions: the steps of machine learning and graph algorithms that run on executors.
 *
 * The driver binds a function to a model, which is any bytes, and puts it into a plan
 * (roles/driver/planner/native/job.h) as
 *
 *   a scalar   an expression: one value for each row;
 *   a map      an operator: any number of rows for each partition;
 *   a fold     an operator: an array of doubles for each partition. These are merged on the executors and then on the
 *              driver, in the order of the partitions, so a fold of a cached input gives the same bits every time.
 *
 * To add one, define it in the directory of its algorithm with an extern declaration in a header there, and list it in
 * that natives.def. Functions run on many
 * threads at once, each with a call of its own. */
#ifndef SC_NATIVE_NATIVE_H
#define SC_NATIVE_NATIVE_H

#include "base/cancel.h"
#include "roles/common/linalg/vector.h"

/* Rows 0 to n - 1, n >= 1, valid during one call. Columns and their children are flat and have the physical type
 * sc_phys_of(type). */
struct sc_native_batch {
    uint32_t n, n_columns;
    const struct sc_vec *columns;
    const struct sc_vector *const *vectors; /* [column][row] for columns of vectors, which are validated */
};

#define SC_COLUMN(batch, T, c) ((const T *)(batch)->columns[c].data)

static inline struct sc_str sc_native_string(const struct sc_native_batch *in, uint32_t c, uint32_t row) {
    return sc_strv_str(&SC_COLUMN(in, struct sc_strv, c)[row]);
}
/* The elements of an array, in the C type of their physical type. */
static inline const void *sc_native_array(const struct sc_native_batch *in, uint32_t c, uint32_t row, uint32_t *ret_n) {
    const struct sc_vec *elements = in->columns[c].child;
    const struct sc_listv list = SC_COLUMN(in, struct sc_listv, c)[row];
    *ret_n = list.n;
    return list.n ? (const char *)elements->data + (size_t)list.off * sc_phys_size((enum sc_phys)elements->phys) : "";
}

/* Memory that an executor keeps from one job to the next, for as long as the dataset that the job scans. It counts
 * against the memory limit and spills. It is only a cache: it is missing after a failure, and on another executor.
 * Sizes are rounded up to 256 KiB. */
struct sc_native_scratch {
    void *data; /* the caller's alone until the partition ends; aligned to 64 bytes */
    /* What the content is. 0: undefined, as it is at first. The caller sets it to another value; that is kept if the
     * partition ends without an error. */
    uint64_t version;
};

struct sc_native_call {
    const struct sc_native *function;
    const void *model;              /* what `load` returned; shared by threads */
    void *state;                    /* the function's; NULL when a partition begins. Of a scalar: when a batch begins */
    struct sc_arena *arena;         /* lasts as long as `state`; bounded by the executor's memory limit */
    struct sc_arena *batch_arena;   /* until the output of this call has been read: for long strings in `out` */
    struct sc_build *out;           /* scalar: one builder; map: one for each column. Empty at each call */
    double *sums;                   /* fold: of this partition; zeros at first; aligned to 64 bytes */
    uint64_t partition;             /* differs between the partitions of a job; not between attempts */
    const struct sc_cancel *cancel; /* NULL for a scalar */
    /* Maps and folds. `key` must identify the rows that the memory is about, and is scoped to the dataset. Asking for
     * another size discards the content. */
    struct sc_error *(*scratch)(struct sc_native_call *c, uint64_t key, size_t bytes, struct sc_native_scratch **ret);
};

enum sc_native_kind { SC_NATIVE_SCALAR, SC_NATIVE_MAP, SC_NATIVE_FOLD };

struct sc_native {
    const char *name; /* unique; shown in plans and errors: "KMeans.assign" */
    enum sc_native_kind kind;
    /* A letter for each column: v vector, d double, f float, i int, l long, z boolean, s string, b binary, a anything;
     * D, F, I, L, S: arrays of those, without null elements. A null is an error unless '?' follows the letter. A last
     * '*' repeats the last letter any number of times. The caller casts. */
    const char *columns;
    /* Reads the model, once for each task. The bytes start at a multiple of 8 and last as long as `a`, so the result
     * may point into them. If the reader fails or has bytes left, that is an error. NULL: there is no model. */
    struct sc_error *(*load)(struct sc_arena *a, struct sc_reader *r, const void **ret_model);
    /* A scalar appends in->n values to c->out, a map the same number to each builder, and a fold adds to c->sums. */
    struct sc_error *(*push)(struct sc_native_call *c, const struct sc_native_batch *in);
    /* Maps and folds, after the last batch of a partition that has any. A map may append rows, and is called again
     * while it sets *ret_more. May be NULL. */
    struct sc_error *(*end)(struct sc_native_call *c, bool *ret_more);
    /* Folds: how many doubles there are. Required. */
    size_t (*fold_size)(const void *model);
    /* Folds: adds those of a later partition, both from at least one row. NULL: element by element. */
    void (*merge)(const void *model, double *into, const double *from);
    bool is_not_nullable; /* of a scalar's result, where Spark declares it so */
};

#define SC_NATIVE_FOLD_MAX ((size_t)1 << 27) /* doubles */

/* ML_INVALID_DATA about the running function; `reason` is a printf format without a final period. */
SC_PRINTF(2, 3) struct sc_error *sc_native_error(const struct sc_native_call *c, const char *reason, ...);
/* That error unless the vector has this size. */
struct sc_error *sc_native_size_error(const struct sc_native_call *c, uint32_t actual, uint32_t expected);
static inline struct sc_error *sc_native_check_size(const struct sc_native_call *c, const struct sc_vector *v,
                                                    uint32_t size) {
    return v->size == size ? NULL : sc_native_size_error(c, v->size, size);
}

#endif
