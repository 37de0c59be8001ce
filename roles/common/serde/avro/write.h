/* Values of vectors to Avro bytes. */
#ifndef SC_AVRO_WRITE_H
#define SC_AVRO_WRITE_H

#include "base/buf.h"
#include "roles/common/column/vector.h"
#include "type.h"

/* Changes each DATE and TIMESTAMP before it is written, as a file's calendar requires. */
struct sc_avro_rebaser {
    struct sc_error *(*rebase)(const void *self, const struct sc_type *type, int64_t *value);
    const void *self;
};

struct sc_avro_out { /* how values of a type are written by a schema: found out once */
    const struct sc_avro *to;     /* never a union with null: its other branch */
    const struct sc_type *type;
    struct sc_str name;           /* of the field, for messages */
    int8_t null, value;           /* branches of the union around it; -1: there is none */
    bool millis;                  /* microseconds are written as milliseconds, nanoseconds as microseconds */
    const struct sc_avro_rebaser *rebaser; /* NULL: values stay as they are */
    uint32_t n;
    const struct sc_avro_out *of; /* fields in the schema's order, the branches of a union, elements or values */
    const uint32_t *child;        /* RECORD, UNION: which field of the struct each of them is; SC_AVRO_LACKS: none, so null */
};
#define SC_AVRO_LACKS UINT32_MAX

/* Checks that values of the type can be written so. In `a`, which refers to both. */
struct sc_error *sc_avro_writer(struct sc_arena *a, const struct sc_avro *s, const struct sc_type *t, const struct sc_avro_out **ret);
/* The same with a rebaser, which must outlive the result and may be NULL. */
struct sc_error *sc_avro_rebasing_writer(struct sc_arena *a, const struct sc_avro *s, const struct sc_type *t,
                                         const struct sc_avro_rebaser *rebaser, const struct sc_avro_out **ret);

/* Appends the value of a row. */
struct sc_error *sc_avro_write(const struct sc_avro_out *how, struct sc_buf *out, const struct sc_vec *v, uint32_t row);

#endif
