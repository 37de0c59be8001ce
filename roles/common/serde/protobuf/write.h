/* Structs to messages. */
#ifndef SC_PB_WRITE_H
#define SC_PB_WRITE_H

#include "base/buf.h"
#include "descriptor.h"
#include "roles/common/column/vector.h"

struct sc_pb_out { /* how values of a type are written as a field: found out once */
    uint8_t as;                      /* enum sc_pb_as of type.h */
    const struct sc_pb_field *field; /* NULL: the whole message */
    uint32_t child;                  /* which field of the struct around it */
    uint32_t n;
    const struct sc_pb_out *of;      /* STRUCT: fields by number; LIST: elements; MAP: keys, values; WRAPPED: what is in it */
};

/* Checks that values of the struct can be written so: fields are found by name. In `a`, which refers to both. */
struct sc_error *sc_pb_writer(struct sc_arena *a, const struct sc_pb_message *m, const struct sc_type *t, const struct sc_pb_out **ret);

/* Appends the struct of a row that is not null. */
struct sc_error *sc_pb_write(const struct sc_pb_out *how, struct sc_buf *out, const struct sc_vec *v, uint32_t row);

#endif
