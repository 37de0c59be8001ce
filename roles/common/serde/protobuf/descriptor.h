/* Descriptors of Protocol Buffers: what protoc --descriptor_set_out writes, to a graph of messages.
 * https://github.com/protocolbuffers/protobuf/blob/main/src/google/protobuf/descriptor.proto */
#ifndef SC_PB_DESCRIPTOR_H
#define SC_PB_DESCRIPTOR_H

#include "base/error.h"

enum sc_pb_type { /* numbers as descriptors have them */
    SC_PB_DOUBLE = 1, SC_PB_FLOAT, SC_PB_INT64, SC_PB_UINT64, SC_PB_INT32, SC_PB_F64, SC_PB_F32, SC_PB_BOOL, SC_PB_STRING, SC_PB_GROUP_TYPE, SC_PB_MESSAGE,
    SC_PB_BYTES_TYPE, SC_PB_UINT32, SC_PB_ENUM, SC_PB_SFIXED32, SC_PB_SFIXED64, SC_PB_SINT32, SC_PB_SINT64,
};

struct sc_pb_symbol {
    struct sc_str name;
    int32_t number;
};

struct sc_pb_enum {
    struct sc_str name; /* without its package */
    bool closed;        /* numbers that it lacks are no values */
    uint32_t n;
    const struct sc_pb_symbol *symbols;
};

struct sc_map;
struct sc_pb_message;

struct sc_pb_field {
    struct sc_str name;
    uint32_t number;
    uint8_t type;       /* enum sc_pb_type */
    bool repeated, required;
    bool presence;      /* whether it is there is told even when it has its default */
    bool packed;        /* repeated numbers are written together */
    bool checked;       /* a text must be UTF-8 */
    uint32_t oneof;     /* of its fields only one is there; 0: none */
    bool has_default;
    struct sc_str otherwise; /* has_default: as text */
    const struct sc_pb_message *message;
    const struct sc_pb_enum *symbols;
};

/* Messages that mean something of their own. */
enum sc_pb_known { SC_PB_PLAIN, SC_PB_TIMESTAMP, SC_PB_DURATION, SC_PB_ANY, SC_PB_WRAPPER /* of one scalar */, SC_PB_FIELD_MASK, SC_PB_STRUCT, SC_PB_VALUE, SC_PB_LIST_VALUE };

struct sc_pb_message {
    struct sc_str full, name; /* a.b.M, M */
    uint8_t known;            /* enum sc_pb_known */
    bool entry;               /* of a map: key and value */
    bool inner;               /* defined in another message */
    uint32_t n;
    const struct sc_pb_field *fields; /* in the order of the file */
    const struct sc_pb_field **sorted; /* by number */
    const struct sc_map *all; /* every message of the set by its full name */
};

#define SC_PB_DESCRIPTOR_MAX ((size_t)16 << 20) /* bytes */

/* The message with that name, with or without its package. Everything lies in `a`, which refers to the set's bytes. Messages may contain
 * themselves. */
struct sc_error *sc_pb_find(struct sc_arena *a, struct sc_str set, struct sc_str name, const struct sc_pb_message **ret);

#endif
