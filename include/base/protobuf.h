/* Messages of protobuf-c in arenas and buffers. Any thread. */
#ifndef SC_BASE_PROTOBUF_H
#define SC_BASE_PROTOBUF_H

#include <protobuf-c/protobuf-c.h>

#include "base/arena.h"
#include "base/buf.h"

static inline struct sc_str sc_protobuf_str(ProtobufCBinaryData b) {
    return b.len ? (struct sc_str){(const char *)b.data, b.len} : SC_STR("");
}

/* protobuf-c's structures have no const; packing does not write through these. */
static inline ProtobufCBinaryData sc_protobuf_bytes(struct sc_str s) {
    return (ProtobufCBinaryData){s.n, (uint8_t *)(uintptr_t)s.p};
}

/* Copies the message to `a`, and subtracts what that takes from *budget_bytes. NULL if it is malformed, or if memory or
 * the budget ran out, which sets the budget to 0. protobuf-c recurses without limit: check the depth of a recursive
 * type first. */
void *sc_protobuf_unpack(struct sc_arena *a, const ProtobufCMessageDescriptor *type, struct sc_str bytes,
                         size_t *budget_bytes);
/* .p is NULL when out of memory. */
struct sc_str sc_protobuf_pack(struct sc_arena *a, const ProtobufCMessage *m);
/* Appends it. Readers merge consecutive messages of one type, so a repeated field can be written piece by piece. */
void sc_protobuf_put(struct sc_buf *out, const ProtobufCMessage *m);

#endif
