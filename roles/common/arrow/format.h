/* Private: the numbers of Arrow's Schema.fbs and Message.fbs.
 *
 * A stream is a sequence of messages: 0xFFFFFFFF, the 32-bit size of the metadata, the metadata (a Message table,
 * padded to 8 bytes), and a body of aligned buffers. A size of 0 ends the stream. The first message is the schema. */
#ifndef SC_ARROW_FORMAT_H
#define SC_ARROW_FORMAT_H

#define IPC_CONTINUATION 0xFFFFFFFFu
#define IPC_METADATA_KEY "SPARK::metadata::json" /* of a field's Spark metadata */

enum { IPC_V4 = 3, IPC_V5 };
enum ipc_header { IPC_SCHEMA = 1, IPC_DICTIONARY_BATCH, IPC_RECORD_BATCH };
enum ipc_codec { IPC_UNCOMPRESSED = -1, IPC_LZ4_FRAME, IPC_ZSTD };
enum { IPC_SECOND, IPC_MILLISECOND, IPC_MICROSECOND, IPC_NANOSECOND };
enum { IPC_YEAR_MONTH, IPC_DAY_TIME, IPC_MONTH_DAY_NANO };
enum { IPC_HALF, IPC_SINGLE, IPC_DOUBLE };
enum { IPC_DATE_DAY, IPC_DATE_MILLISECOND };

/* In the comments, the slots of each type's table. */
enum ipc_type {
    IPC_NULL = 1,
    IPC_INT,   /* bits, is signed */
    IPC_FLOAT, /* precision */
    IPC_BINARY,
    IPC_UTF8,
    IPC_BOOL,
    IPC_DECIMAL,   /* precision, scale, bits */
    IPC_DATE,      /* unit */
    IPC_TIME,      /* unit, bits */
    IPC_TIMESTAMP, /* unit, time zone */
    IPC_INTERVAL,  /* unit */
    IPC_LIST,
    IPC_STRUCT,
    IPC_UNION,
    IPC_FIXED_BINARY, /* bytes */
    IPC_FIXED_LIST,   /* elements */
    IPC_MAP,
    IPC_DURATION, /* unit */
    IPC_LARGE_BINARY,
    IPC_LARGE_UTF8,
    IPC_LARGE_LIST,
    IPC_RUN_END_ENCODED,
    IPC_BINARY_VIEW,
    IPC_UTF8_VIEW,
    IPC_LIST_VIEW,
    IPC_LARGE_LIST_VIEW,
};

/* Slots of the other tables. */
enum { MESSAGE_VERSION, MESSAGE_HEADER_TYPE, MESSAGE_HEADER, MESSAGE_BODY_BYTES, MESSAGE_SLOTS };
enum { SCHEMA_ENDIANNESS, SCHEMA_FIELDS, SCHEMA_SLOTS };
enum {
    FIELD_NAME,
    FIELD_NULLABLE,
    FIELD_TYPE_KIND,
    FIELD_TYPE,
    FIELD_DICTIONARY,
    FIELD_CHILDREN,
    FIELD_METADATA,
    FIELD_SLOTS
};
enum { PAIR_KEY, PAIR_VALUE, PAIR_SLOTS };
enum { ENCODING_ID, ENCODING_INDEX_TYPE };
enum { DICTIONARY_ID, DICTIONARY_DATA, DICTIONARY_IS_DELTA };
enum { BATCH_ROWS, BATCH_NODES, BATCH_BUFFERS, BATCH_COMPRESSION, BATCH_VARIADIC_COUNTS, BATCH_SLOTS };
enum { COMPRESSION_CODEC, COMPRESSION_METHOD };

#endif
