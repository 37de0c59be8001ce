/* Apache ORC, as a row of formats.def. A split is a range of rows: a stripe, or some row groups of one. */
#ifndef SC_FORMATS_ORC_H
#define SC_FORMATS_ORC_H

#include "roles/common/formats/format.h"

extern const struct sc_format sc_format_orc;

#endif
