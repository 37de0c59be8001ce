/* How bytes that one schema wrote become values that another one means: found out once, followed for each value.
 * https://avro.apache.org/docs/1.12.0/specification/#schema-resolution */
#ifndef SC_AVRO_RESOLVE_H
#define SC_AVRO_RESOLVE_H

#include "type.h"

enum sc_avro_as { /* how a scalar is kept */
    SC_AVRO_AS_IS, SC_AVRO_AS_INT, SC_AVRO_AS_FLOAT, SC_AVRO_AS_DOUBLE,
    SC_AVRO_AS_THOUSANDS, /* milliseconds as microseconds, microseconds as nanoseconds */
    SC_AVRO_AS_DECIMAL,
    SC_AVRO_AS_ROUNDED, /* a decimal in a narrower type: rounded, and null if it does not fit */
    SC_AVRO_AS_DAYS,    /* a long as a date: it counts milliseconds */
    SC_AVRO_AS_MIDNIGHT, /* a date as a timestamp */
    SC_AVRO_AS_UUID,    /* 16 bytes as text */
    SC_AVRO_AS_ENTRIES, /* an array of records with a key and a value as a map */
    SC_AVRO_AS_VARIANT, /* a record with the bytes of its metadata and its value */
};

struct sc_avro_step;
struct sc_vec;

struct sc_avro_default { /* a field that the bytes lack: as if they had these */
    uint32_t child;
    struct sc_str bytes;
    const struct sc_avro_step *how;
    const struct sc_vec *value; /* a constant in place of those two; may be NULL */
};

#define SC_AVRO_NOWHERE UINT32_MAX

struct sc_avro_step {
    uint8_t kind;               /* of the bytes: enum sc_avro_kind */
    uint8_t as;                 /* enum sc_avro_as */
    uint8_t scale;              /* AS_DECIMAL, AS_ROUNDED: digits after the point in the bytes */
    uint32_t wrap;              /* the value is this field of a struct whose others are null; SC_AVRO_NOWHERE: it stands for itself */
    uint32_t child;             /* a record's field: where it goes. SC_AVRO_NOWHERE: it is passed over */
    const char *fault;          /* such bytes have no value here, and why */
    const struct sc_avro *from; /* the schema of the bytes */
    uint32_t n;                 /* fields as they were written, branches; ARRAY and MAP: 1 */
    const struct sc_avro_step *of;
    const struct sc_str *symbols; /* ENUM: texts, .p NULL: such a symbol has no value here */
    uint32_t n_defaults;
    const struct sc_avro_default *defaults;
};

/* t is what sc_avro_sql_type makes of `wanted` with these options; its structs may have other fields: some are left out, others are null.
 * In `a`, which refers to both schemas. */
struct sc_error *sc_avro_resolve(struct sc_arena *a, const struct sc_avro *written, const struct sc_avro *wanted, const struct sc_avro_options *o,
                                 const struct sc_type *t, const struct sc_avro_step **ret);

/* Which of the struct's fields a record's field is, or SC_AVRO_NOWHERE. *guess, 0 at first, is where the search starts. */
uint32_t sc_avro_find_field(const struct sc_type *t, struct sc_str name, bool has_namesakes, uint32_t *guess);

#endif
