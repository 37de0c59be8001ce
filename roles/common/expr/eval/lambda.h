/* Private: functions as arguments. A lambda is compiled to a program of its own whose input has its parameters as columns, and
 * behind them what it takes from around it. It runs on the elements of all rows at once, up to SC_LAMBDA_ROWS at a time. */
#ifndef SC_EXPR_LAMBDA_H
#define SC_EXPR_LAMBDA_H

#include "nested.h"

#define SC_LAMBDA_ROWS SC_BATCH_ROWS

struct sc_lambda {
    const struct sc_program *program;
    const struct sc_type *type; /* of the result */
    uint32_t n_params;
    uint32_t from, n_outer;     /* arguments of the call that have what comes from around it */
};

struct sc_lambdas { /* state of a call's step */
    uint32_t n;
    struct sc_lambda v[];
};

/* How long the bytes of the strings that a lambda computes are valid. */
enum sc_lambda_lifetime {
    SC_LAMBDA_RESULT,    /* as long as the call's result: they are in its heap */
    SC_LAMBDA_TEMPORARY, /* until the function runs again */
};

/* The function `which` of a call for n <= SC_LAMBDA_ROWS places: params are vectors of n rows, rows[k] is the row of the batch
 * that place k belongs to. *ret is valid until the function runs again. */
struct sc_error *sc_lambda_run(struct sc_call *c, uint32_t which, const struct sc_vec *params, const uint32_t *rows, uint32_t n,
                               enum sc_lambda_lifetime lifetime, struct sc_vec *ret);

#endif
