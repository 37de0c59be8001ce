/* Apache ORC, as a row of formats.def. A split is a range of rows: a stripe, or some row groups of one. */
#ifndef SC_FORMATS_ORC_H
#define SC_FORMATS_ORC_H

#include "roles/common/formats/format.h"

/* An option of scans: the zone that Spark's JVM would have as its default (codec/timestamps.h). Else UTC. */
#define SC_ORC_ZONE_OPTION "sparkc.systemTimeZone"

extern const struct sc_format sc_format_orc;

#endif
