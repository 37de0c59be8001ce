/* Iceberg's partition transforms. Any thread. https://iceberg.apache.org/spec/#partition-transforms */
#ifndef SC_VALUE_TRANSFORM_H
#define SC_VALUE_TRANSFORM_H

#include "roles/common/column/vector.h"
#include "value.h"

enum sc_transform_kind {
    SC_TRANSFORM_UNKNOWN,
    SC_TRANSFORM_IDENTITY,
    SC_TRANSFORM_BUCKET,
    SC_TRANSFORM_TRUNCATE,
    SC_TRANSFORM_YEAR,
    SC_TRANSFORM_MONTH,
    SC_TRANSFORM_DAY,
    SC_TRANSFORM_HOUR,
    SC_TRANSFORM_VOID,
};

struct sc_transform {
    enum sc_transform_kind kind;
    int32_t width; /* of BUCKET and TRUNCATE; positive */
};

/* From the name in table metadata: "bucket[16]", "day". */
struct sc_transform sc_transform_parse(struct sc_str text);
/* NULL if it does not apply to that type. DAY gives a DATE, and UNKNOWN a STRING. TINYINT and SMALLINT count as INT. */
const struct sc_type *sc_transform_type(struct sc_transform t, const struct sc_type *source);
/* For a type that it applies to. A string borrows from v. UNKNOWN gives a null. A truncated negative decimal can exceed
 * its precision, and a truncated integer near the minimum wraps around. */
struct sc_value sc_transform_apply(struct sc_transform t, const struct sc_type *source, struct sc_value v);

#endif
