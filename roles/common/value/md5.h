/* MD5 (RFC 1321) of several messages at once, each in a lane of the processor's vectors. One message is a chain of
 * dependent steps, so this is several times faster for the short strings that rows are hashed from. */
#ifndef SC_VALUE_MD5_H
#define SC_VALUE_MD5_H

#include "base/str.h"

#define SC_MD5_LANES 16u
#define SC_MD5_BYTES 16u

/* n is at most SC_MD5_LANES. It takes as long as the longest message. Any thread. */
void sc_md5(const struct sc_str *messages, uint32_t n, unsigned char (*digests)[SC_MD5_BYTES]);

#endif
