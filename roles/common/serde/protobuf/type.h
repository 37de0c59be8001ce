/* What messages mean as SQL types, and how each of their fields is kept.
 * https://spark.apache.org/docs/latest/sql-data-sources-protobuf.html */
#ifndef SC_PB_TYPE_H
#define SC_PB_TYPE_H

#include "roles/common/conf/option.h"
#include "descriptor.h"
#include "roles/common/column/type.h"

struct sc_pb_options {
    bool permissive;       /* mode: what cannot be read is null */
    bool json;             /* convert.any.fields.to.json */
    bool defaults;         /* emit.default.values: fields that are not written have theirs, not null */
    bool enums_as_ints;    /* enums.as.ints */
    bool wide;             /* upcast.unsigned.ints: as bigint and decimal(20,0) */
    bool unwrap;           /* unwrap.primitive.wrapper.types: Int32Value is an int, not a struct with one */
    bool keep_empty;       /* retain.empty.message.types: a message without fields has one that is always null */
    uint32_t depth;        /* recursive.fields.max.depth: how often a message may be in itself; 0: never */
};

struct sc_error *sc_pb_options_read(const struct sc_option *o, uint32_t n, struct sc_pb_options *ret);

enum sc_pb_as { SC_PB_AS_SCALAR, SC_PB_AS_STRUCT, SC_PB_AS_LIST, SC_PB_AS_MAP, SC_PB_AS_TIMESTAMP, SC_PB_AS_DURATION, SC_PB_AS_WRAPPED, SC_PB_AS_JSON };

struct sc_pb_step {
    uint8_t as;                      /* enum sc_pb_as */
    const struct sc_pb_field *field; /* NULL: the whole message */
    const struct sc_pb_message *message;
    const struct sc_type *type;
    uint32_t n;
    const struct sc_pb_step *of;     /* STRUCT: its columns; LIST: the elements; MAP: keys, values; WRAPPED: what is in it */
};

#define SC_PB_NODES_MAX 100000u /* of a type */

/* In `a`, which refers to the message. */
struct sc_error *sc_pb_plan(struct sc_arena *a, const struct sc_pb_message *m, const struct sc_pb_options *o, const struct sc_pb_step **ret);

#endif
