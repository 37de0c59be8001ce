/* Private: what kernels over JSON and CSV texts share. */
#ifndef SC_EXPR_TEXTS_H
#define SC_EXPR_TEXTS_H

#include "roles/common/serde/forms.h"
#include "roles/common/expr/eval/nested.h"

/* The options of a call: its last argument when that is a map, a literal of strings. In `a`. */
struct sc_error *sc_texts_options(struct sc_arena *a, const struct sc_expr *e, struct sc_option **ret, uint32_t *ret_n);
struct sc_forms_env sc_texts_env(struct sc_arena *a, const struct sc_expr *e, const struct sc_program_env *env, bool writing);

/* A string argument that is not null. */
static inline struct sc_str sc_texts_arg(const struct sc_call *c, uint32_t k, uint32_t row) {
    return sc_strv_str(&((const struct sc_strv *)c->args[k].data)[c->args[k].form == SC_CONST ? 0 : row]);
}

/* The fields of the first argument, a struct, in the rows of the call; one row if it is constant. */
struct sc_batch sc_texts_fields(const struct sc_call *c);
/* `text`, repaired if it is not UTF-8, becomes the result of the k-th row of the call. */
struct sc_error *sc_texts_put(struct sc_call *c, uint32_t k, struct sc_buf *text);

/* Values of any type in the making, one for each row that has one, for kernels whose result is made from texts. */
struct sc_texts_rows {
    struct sc_build values;
    uint32_t *at; /* by row: its value, or SC_NO_ROW */
};
struct sc_error *sc_texts_rows_open(struct sc_call *c, struct sc_texts_rows *ret);
struct sc_error *sc_texts_rows_end(struct sc_call *c, struct sc_texts_rows *r);
/* A struct with nulls only, and the text in the column for malformed ones, when there is one. */
void sc_texts_put_malformed(struct sc_build *to, struct sc_str corrupt, struct sc_str text);
/* Sets that column of the struct that was put last. */
void sc_texts_mark(struct sc_build *to, struct sc_str corrupt, struct sc_str text);

struct sc_error *sc_texts_malformed(const struct sc_call *c, struct sc_str text);

#endif
