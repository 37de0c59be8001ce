/* Batches whose rows need no reader: a plan computes them, or the driver has them. */
#ifndef SC_TABLES_GENERATED_H
#define SC_TABLES_GENERATED_H

#include "provider.h"
#include "source.h"

struct sc_generator { /* the first member of what a batch needs, in the trigger's arena */
    /* A plan with the output of `relation`, a RELATION node that may lack some of the source's columns. */
    struct sc_error *(*plan)(const struct sc_generator *g, struct sc_opt *o, const struct sc_logical *relation,
                             const struct sc_logical **ret);
    uint64_t rows;
};

/* For the source's `read`. */
struct sc_error *sc_generated_relation(struct sc_run *x, const struct sc_stream_input *input,
                                       const struct sc_generator *g, const struct sc_relation **ret);
/* Then its analyzed_rows is exact. */
bool sc_is_generated(const struct sc_relation *r);
/* For `describe`: gives the source its own columns, which are copied, and refuses a schema or a path of the user's. */
struct sc_error *sc_describe_generated(struct sc_run *x, struct sc_stream_input *input, const struct sc_field *fields,
                                       uint32_t n);

#endif
