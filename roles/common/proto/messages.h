/* Control messages as bytes: control.proto's messages by their number in messages.def.
 *
 * Nothing from a peer reaches the unpacker before its size, nesting, field count and the memory it would take have been
 * bounded. All functions may be called from any thread. */
#ifndef SC_PROTO_MESSAGES_H
#define SC_PROTO_MESSAGES_H

#include <protobuf-c/protobuf-c.h>

#include "base/buf.h"
#include "base/error.h"
#include "base/transport.h"
#include "roles/common/proto/control.pb-c.h"

#define SC_PROTOCOL_VERSION 1u /* in every link's hello */

enum sc_msg {
#define SC_MSG(number, Name, prefix, max_bytes) SC_MSG_##Name = (number),
#include "messages.def"
#undef SC_MSG
};

#define SC_MSG_DEPTH_MAX 16u                      /* messages in one another */
#define SC_MSG_FIELDS_MAX ((size_t)1 << 20)       /* of one message, without those in it */
#define SC_MSG_MEMORY_MAX ((size_t)256 << 20)     /* bytes that unpacking may take */

/* NULL for a number that no message has. */
const char *sc_msg_name(uint32_t type);

/* Unpacks into memory of `a`, where it stays (never call free_unpacked). PROTOCOL names `peer` and what is wrong. Messages in
 * a message may be NULL: absent. */
struct sc_error *sc_msg_decode(struct sc_arena *a, uint32_t type, const void *p, size_t n, const char *peer, ProtobufCMessage **ret);

/* Appends the message's bytes. Fails when it is larger than its row allows, or memory is exhausted. */
struct sc_error *sc_msg_encode(struct sc_buf *out, uint32_t type, const ProtobufCMessage *m);

/* Sends over a link; false when the link is closed or full, or the message too large. */
bool sc_msg_send(struct sc_link *l, uint32_t type, const ProtobufCMessage *m);

/* Errors on the wire: class, parameters, place and causes, each bounded (longer values are cut, deeper causes dropped).
 * to_proto: in memory of `a`, NULL when that is exhausted (or e is NULL). from_proto: never NULL; a class of a newer version
 * becomes INTERNAL_ERROR that names it. */
Sc__Error *sc_error_to_proto(struct sc_arena *a, const struct sc_error *e);
struct sc_error *sc_error_from_proto(const Sc__Error *p);
/* Another like it, with its causes but without the text of its query. Never NULL. */
struct sc_error *sc_error_copy(const struct sc_error *e);

/* Tasks of small jobs that an executor runs beyond its slots, so that they do not wait for a long query. */
#define SC_EXPRESS_TASKS 4u

#endif
