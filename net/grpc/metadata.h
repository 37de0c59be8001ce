/* The encodings of gRPC's header values. */
#ifndef SC_GRPC_METADATA_H
#define SC_GRPC_METADATA_H

#include "base/buf.h"
#include "base/clock.h"

/* grpc-timeout: one to eight digits and a unit (H, M, S, m, u, n), rounded up. False: it is malformed. */
bool sc_grpc_parse_timeout(struct sc_str text, sc_ms *ret);
/* application/grpc, alone or followed by a format or parameters. */
bool sc_grpc_is_content_type(struct sc_str text);
/* Whether an authorization header holds this bearer token. The comparison takes constant time. */
bool sc_grpc_has_token(struct sc_str authorization, const char *token);

void sc_grpc_put_message(struct sc_buf *b, struct sc_str text);  /* grpc-message: percent-encoded */
void sc_grpc_put_binary(struct sc_buf *b, struct sc_str bytes);  /* a -bin header: base64 without padding */
struct sc_str sc_grpc_bearer_token(struct sc_str authorization); /* empty: it has none */

#endif
