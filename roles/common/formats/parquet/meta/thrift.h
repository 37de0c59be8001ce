/* Thrift's compact protocol, read only: what Parquet's footers and page headers are written in.
 * https://github.com/apache/thrift/blob/master/doc/specs/thrift-compact-protocol.md
 *
 * A struct is a run of fields, each headed by one byte: the high half is the difference to the previous field's number (0:
 * the number follows as a zigzag varint), the low half the type; a zero byte ends it. Integers are zigzag varints, binaries
 * a varint length and the bytes, lists one byte (count, 15: a varint follows; element type) and the elements. Booleans of a
 * struct lie in the type.
 *
 *     for (struct sc_thrift_field f = {0}; sc_thrift_next(t, &f);)
 *         switch (f.id) {
 *         case 1: x = sc_thrift_int(t, &f); break;
 *         default: sc_thrift_skip(t, &f);
 *         }
 *
 * As with sc_reader a failure stays: one look at t->r.failed at the end is enough. */
#ifndef SC_PARQUET_THRIFT_H
#define SC_PARQUET_THRIFT_H

#include "base/buf.h"

struct sc_thrift {
    struct sc_reader r;
    unsigned depth; /* of structs and lists being skipped */
};

enum { SC_THRIFT_TRUE = 1, SC_THRIFT_FALSE, SC_THRIFT_I8, SC_THRIFT_I16, SC_THRIFT_I32, SC_THRIFT_I64, SC_THRIFT_DOUBLE,
       SC_THRIFT_BINARY, SC_THRIFT_LIST, SC_THRIFT_SET, SC_THRIFT_MAP, SC_THRIFT_STRUCT };

struct sc_thrift_field {
    int32_t id;
    uint8_t type;
};

/* Moves on to the struct's next field; false at its end and after a failure. */
bool sc_thrift_next(struct sc_thrift *t, struct sc_thrift_field *f);
/* The value of a field, which must have that type. Binaries are borrowed. */
int64_t sc_thrift_int(struct sc_thrift *t, const struct sc_thrift_field *f);
bool sc_thrift_bool(struct sc_thrift *t, const struct sc_thrift_field *f);
struct sc_str sc_thrift_binary(struct sc_thrift *t, const struct sc_thrift_field *f);
/* Enters a struct: true when the field is one. */
bool sc_thrift_struct(struct sc_thrift *t, const struct sc_thrift_field *f);
/* Enters a list of such elements; its count is bounded by the bytes left. */
size_t sc_thrift_list(struct sc_thrift *t, const struct sc_thrift_field *f, uint8_t element);
void sc_thrift_skip(struct sc_thrift *t, const struct sc_thrift_field *f);

#endif
