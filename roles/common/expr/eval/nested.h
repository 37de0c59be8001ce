/* Private: how kernels take and give arrays, maps and structs. README.md shows a whole function.
 *
 * Reading: sc_call_items gives the elements of a row's array, or the keys and values of its map.
 * Writing: sc_call_open begins the value of a row and gives the builders of its items: one for an array's elements, two for a map's
 * keys and values, one a field for a struct. Rows come in ascending order; the next sc_call_open, or the end, finishes the value. A
 * kernel that only shows its argument's items in another way sets c->child itself (map_keys) and writes its views to c->out.
 * All of it lives until the next batch. */
#ifndef SC_EXPR_NESTED_H
#define SC_EXPR_NESTED_H

#include "kernel.h"
#include "roles/common/column/build.h"

struct sc_items {
    const struct sc_vec *v;      /* elements, or keys */
    const struct sc_vec *values; /* of a map */
    uint32_t off, n;             /* rows off … off + n - 1 of both */
};

/* The array or map of argument k, which is not null in this row. */
static inline struct sc_items sc_call_items(const struct sc_call *c, uint32_t k, uint32_t row) {
    const struct sc_vec *v = &c->args[k];
    struct sc_listv l = ((const struct sc_listv *)v->data)[v->form == SC_CONST ? 0 : row];
    return (struct sc_items){&v->child[0], v->n_child > 1 ? &v->child[1] : NULL, l.off, l.n};
}
static inline bool sc_arg_is_null(const struct sc_call *c, uint32_t k, uint32_t row) { return sc_vec_is_null(&c->args[k], row); }

struct sc_build *sc_call_open(struct sc_call *c, uint32_t row);
/* The result's row is a row of v, which has the result's type: an array, map or struct. Rows ascending. */
void sc_call_copy(struct sc_call *c, uint32_t row, const struct sc_vec *v, uint32_t from);
/* The result has the views of the first argument, over other items with as many rows. */
static inline struct sc_error *sc_call_show(struct sc_call *c, struct sc_vec *items) {
    sc_vec_gather(c->args, c->rows, c->n, c->out, false);
    c->child = items;
    c->child_rows = c->args->child_rows;
    return NULL;
}
/* For maps, after the last key and value: a null key is an error, and so are equal keys unless the last one wins
 * (spark.sql.mapKeyDedupPolicy). */
struct sc_error *sc_call_check_keys(struct sc_call *c);
/* The result's row i is row rows[i] of v (any type), for the rows to compute; SC_NO_ROW: null. `rows` has c->total places. */
struct sc_error *sc_call_pick(struct sc_call *c, const struct sc_vec *v, const uint32_t *rows);
#define SC_NO_ROW UINT32_MAX

/* Orders rows of v, nulls first or last; stable. room: as many places. */
void sc_sort_rows(const struct sc_vec *v, uint32_t *rows, uint32_t n, bool desc, bool nulls_first, uint32_t *room);

/* A struct whose fields are the arguments; one argument more: it is null where that one is. */
struct sc_error *sc_kernel_struct(struct sc_call *c);

/* Around each kernel with a nested result: by run.c. */
struct sc_error *sc_call_begin(struct sc_call *c);
struct sc_error *sc_call_end(struct sc_call *c, struct sc_vec *out);

/* A struct's field: its values where the struct is not null. `v` has `rows` rows; of an array of structs the array of that field. */
struct sc_error *sc_struct_field(struct sc_arena *a, const struct sc_vec *v, uint32_t field, uint32_t rows, struct sc_vec *ret);

#endif
