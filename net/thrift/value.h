/* Values of Thrift's binary protocol. A value borrows its bytes, which sc_thrift_scan has checked; reading it can then
 * not fail, and a value of another type than expected counts as absent. Writing fails only as a sc_buf does. Any
 * thread.
 */
#ifndef SC_THRIFT_VALUE_H
#define SC_THRIFT_VALUE_H

#include "base/buf.h"
#include "base/error.h"

#define SC_THRIFT_DEPTH_MAX 32u
#define SC_THRIFT_MESSAGE_BYTES_MAX ((size_t)1 << 30)

enum sc_thrift_type {
    SC_TTYPE_STOP, /* ends a struct; as the type of a value, it is absent */
    SC_TTYPE_BOOL = 2,
    SC_TTYPE_BYTE,
    SC_TTYPE_DOUBLE,
    SC_TTYPE_I16 = 6,
    SC_TTYPE_I32 = 8,
    SC_TTYPE_I64 = 10,
    SC_TTYPE_STRING,
    SC_TTYPE_STRUCT,
    SC_TTYPE_MAP,
    SC_TTYPE_SET,
    SC_TTYPE_LIST,
    SC_TTYPE_UUID,
};

struct sc_thrift_value {
    enum sc_thrift_type type;
    struct sc_str bytes;
};

/* ---- checking ---- */

/* A stream has no lengths, so only scanning tells where a message ends. */
struct sc_thrift_input {
    struct sc_str bytes;
    size_t at;
    /* Replaces `bytes` by longer ones that begin alike. NULL: there are no more. */
    struct sc_error *(*extend)(struct sc_thrift_input *in);
    const char *peer; /* for messages */
};

/* Moves `at` past one value. PROTOCOL if that is malformed, truncated or nested too deeply. */
struct sc_error *sc_thrift_scan(struct sc_thrift_input *in, enum sc_thrift_type type);

enum sc_thrift_message_kind { SC_THRIFT_CALL = 1, SC_THRIFT_REPLY, SC_THRIFT_EXCEPTION };

struct sc_thrift_message {
    enum sc_thrift_message_kind kind;
    struct sc_str method;
    int32_t sequence;
    struct sc_thrift_value body;
};

/* As sc_thrift_scan. *ret borrows from in->bytes as they are afterwards. */
struct sc_error *sc_thrift_scan_message(struct sc_thrift_input *in, struct sc_thrift_message *ret);

/* ---- reading ---- */

struct sc_thrift_items {
    struct sc_str rest;
    enum sc_thrift_type types[2];
    uint64_t left; /* of a container; a map counts keys and values */
};

/* Of a list or a set; of a map, its keys and values in turn. */
struct sc_thrift_items sc_thrift_items(struct sc_thrift_value container);
bool sc_thrift_next_item(struct sc_thrift_items *items, struct sc_thrift_value *ret);
/* Cuts the first field off a struct. False at its end. */
bool sc_thrift_next_field(struct sc_thrift_value *fields, int16_t *ret_id, struct sc_thrift_value *ret);
/* Takes time for all fields before it. */
struct sc_thrift_value sc_thrift_get(struct sc_thrift_value fields, int16_t id);
struct sc_str sc_thrift_string(struct sc_thrift_value value); /* .p NULL: absent */
int64_t sc_thrift_integer(struct sc_thrift_value value);      /* also of a boolean; 0: absent */

/* ---- writing ---- */

#define SC_THRIFT_ELEMENT 0 /* as an ID: the value is in a container, and so has no field header */

void sc_thrift_put_message_header(struct sc_buf *b, enum sc_thrift_message_kind kind, const char *method,
                                  int32_t sequence);
void sc_thrift_put_integer(struct sc_buf *b, int16_t id, enum sc_thrift_type type, int64_t value);
void sc_thrift_put_string(struct sc_buf *b, int16_t id, struct sc_str text);
/* Its fields follow, and then sc_thrift_end_struct. */
void sc_thrift_begin_struct(struct sc_buf *b, int16_t id);
void sc_thrift_end_struct(struct sc_buf *b);
/* Their elements follow. */
void sc_thrift_begin_list(struct sc_buf *b, int16_t id, enum sc_thrift_type element, size_t n);
void sc_thrift_begin_string_map(struct sc_buf *b, int16_t id, size_t n);
void sc_thrift_begin_map(struct sc_buf *b, int16_t id, enum sc_thrift_type key, enum sc_thrift_type value, size_t n);
/* A reply whose result is a struct. Its fields follow, and then sc_thrift_end_struct twice. */
void sc_thrift_begin_reply(struct sc_buf *b, const struct sc_thrift_message *call);
/* A whole message with a TApplicationException. */
enum sc_thrift_fault { SC_THRIFT_UNKNOWN_METHOD = 1, SC_THRIFT_PROTOCOL_ERROR = 7 };
void sc_thrift_put_exception(struct sc_buf *b, const struct sc_thrift_message *call, enum sc_thrift_fault fault,
                             const char *text);
/* Copies the fields of a struct, which may be absent, except those whose IDs are bits of `written`. */
void sc_thrift_put_other_fields(struct sc_buf *b, struct sc_thrift_value fields, uint64_t written);

#endif
