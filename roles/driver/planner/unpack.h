/* Unpacking of Protocol Buffers, also for the planners of extensions, whose messages have plans as bytes. */
#ifndef SC_PLANNER_UNPACK_H
#define SC_PLANNER_UNPACK_H

#include <protobuf-c/protobuf-c.h>

#include "base/error.h"

/* Checks untrusted bytes and unpacks them into `a`. A relation must last as long as the planner that is given it. */
struct sc_error *sc_wire_unpack(struct sc_arena *a, const ProtobufCMessageDescriptor *type, struct sc_str bytes,
                                void *ret_message);

struct sc_error *sc_wire_cannot_parse(const char *reason);

#endif
