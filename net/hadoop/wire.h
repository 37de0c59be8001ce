/* Hadoop's messages as bytes. Any thread.
 *
 *   frame: 4 bytes of length, big-endian | messages, each after its length as a varint */
#ifndef SC_HADOOP_WIRE_H
#define SC_HADOOP_WIRE_H

#include "base/buf.h"
#include "base/error.h"
#include "base/protobuf.h"
#include "net/hadoop/rpc.pb-c.h"

#define SC_HADOOP_FRAME_BYTES_MAX ((size_t)64 << 20)

/* protobuf-c's structures have no const; packing does not write through this. */
static inline char *sc_hadoop_chars(const char *s) {
    return (char *)(uintptr_t)s;
}

/* `ret` is the address of a pointer to the descriptor's structure, which is in `a`. The descriptor must not be
 * recursive. PROTOCOL names `peer`. */
struct sc_error *sc_hadoop_unpack(struct sc_arena *a, const ProtobufCMessageDescriptor *d, struct sc_str bytes,
                                  const char *peer, void *ret);
/* A deep copy in `a`; NULL when memory runs out. */
void *sc_hadoop_copy(struct sc_arena *a, const ProtobufCMessage *m);

void sc_hadoop_put_frame(struct sc_buf *b, const ProtobufCMessage *const *messages, size_t n);
/* `frame` is without its length. *ret_body points into it, and is empty unless the call has succeeded. */
struct sc_error *sc_hadoop_parse_response(struct sc_arena *a, struct sc_str frame, const char *peer,
                                          Hadoop__ResponseHeader **ret_header, struct sc_str *ret_body);

#endif
