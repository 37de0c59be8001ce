/* What the files of string kernels share, such as the converters of character sets that a kernel keeps from row to row.
 */
#ifndef SC_FUNCTIONS_CONVERTERS_H
#define SC_FUNCTIONS_CONVERTERS_H

#include "base/charset.h"

struct sc_call;

/* Valid until the next call; it occupies c->local. NULL if the name is unknown, or errno is ENOMEM. */
struct sc_charset *sc_call_charset(struct sc_call *c, struct sc_str name, enum sc_charset_direction direction);
/* Makes the first argument the result. False, with the result undefined, if a row is not valid UTF-8. */
bool sc_call_pass_utf8(struct sc_call *c);
struct sc_error *sc_kernel_replace(struct sc_call *c); /* of the first three arguments */

#endif
