/* ORC's messages (orc.proto), and the values of their enumerations. */
#ifndef SC_ORC_PROTO_H
#define SC_ORC_PROTO_H

#include "base/protobuf.h"
#include "roles/common/formats/orc/meta/orc.pb-c.h"

#define SC_ORC_MAGIC "ORC"
#define SC_ORC_SPARK_TYPE "spark.sql.catalyst.type" /* an attribute of types */

enum sc_orc_kind {
    SC_ORC_BOOLEAN,
    SC_ORC_BYTE,
    SC_ORC_SHORT,
    SC_ORC_INT,
    SC_ORC_LONG,
    SC_ORC_FLOAT,
    SC_ORC_DOUBLE,
    SC_ORC_STRING,
    SC_ORC_BINARY,
    SC_ORC_TIMESTAMP,
    SC_ORC_LIST,
    SC_ORC_MAP,
    SC_ORC_STRUCT,
    SC_ORC_UNION,
    SC_ORC_DECIMAL,
    SC_ORC_DATE,
    SC_ORC_VARCHAR,
    SC_ORC_CHAR,
    SC_ORC_INSTANT,
    SC_ORC_UNKNOWN_KIND
};

enum sc_orc_stream_kind {
    SC_ORC_PRESENT,
    SC_ORC_DATA,
    SC_ORC_LENGTH,
    SC_ORC_DICTIONARY_DATA,
    SC_ORC_SECONDARY = 5,
    SC_ORC_ROW_INDEX,
    SC_ORC_BLOOM_FILTER_UTF8 = 8,
    SC_ORC_STREAM_KINDS
};

enum sc_orc_encoding { SC_ORC_DIRECT_V1, SC_ORC_DICTIONARY_V1, SC_ORC_DIRECT_V2, SC_ORC_DICTIONARY_V2 };
enum sc_orc_writer_id { SC_ORC_BY_JAVA, SC_ORC_BY_CPP, SC_ORC_BY_SPARKC = 0x7363 /* not registered: "sc" */ };
enum { SC_ORC_PROLEPTIC_CALENDAR = 2 };

/* Sets an optional field. */
#define SC_ORC_SET(message, field, value) ((message).has_##field = true, (message).field = (value))

/* Initializes a message that has just one element of a repeated field, to be appended to others (sc_protobuf_put). */
#define SC_ORC_ONE(message, field, element)                                                                        \
    {                                                                                                              \
        PROTOBUF_C_MESSAGE_INIT(&orc__##message##__descriptor), .n_##field = 1, .field = (__typeof__(element)[]) { \
            element                                                                                                \
        }                                                                                                          \
    }

/* No type is recursive, so only memory needs a bound: an empty submessage of 2 bytes takes up to 200. */
static inline size_t sc_orc_budget(struct sc_str message) {
    return message.n + ((size_t)512 << 20);
}

#endif
