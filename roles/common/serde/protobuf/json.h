/* Messages as JSON, as Java's JsonFormat writes them: what the option convert.any.fields.to.json makes of google.protobuf.Any.
 * https://protobuf.dev/programming-guides/json/ */
#ifndef SC_PB_JSON_H
#define SC_PB_JSON_H

#include "base/buf.h"
#include "descriptor.h"

/* Appends it. Returns what is wrong with the bytes, or NULL. */
const char *sc_pb_json(const struct sc_pb_message *m, struct sc_str bytes, struct sc_buf *out);

#endif
