/* Avro bytes to values of vectors. */
#ifndef SC_AVRO_READ_H
#define SC_AVRO_READ_H

#include "resolve.h"
#include "roles/common/column/build.h"

/* Puts one value, and leaves in *bytes what stands behind it. *fault: what is wrong with the bytes, and then nothing was put; NULL: nothing.
 * Long texts refer to the bytes; what else is needed lies in the builder's arena. An error is lack of memory only. */
struct sc_error *sc_avro_read(const struct sc_avro_step *how, struct sc_str *bytes, struct sc_build *to, const char **fault);

#endif
