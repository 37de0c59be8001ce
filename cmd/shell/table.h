/* Rows as a table for people at a terminal: columns as wide as they need and the terminal has room for, numbers to the right. */
#ifndef SC_CMD_TABLE_H
#define SC_CMD_TABLE_H

#include "roles/common/value/datetime/zone.h"
#include "roles/driver/session/session.h"

struct sc_table_style {
    unsigned width; /* columns of the terminal */
    bool colour;
};

/* All rows of the result. Cells that do not fit are cut, with … at their end; numbers never are. When the columns have no room side
 * by side each row is printed from top to bottom. A single cell of several lines (a plan) is printed as it is. Control characters
 * are shown, not sent. Needs a UTF-8 locale for the width of characters. */
struct sc_error *sc_table_print(struct sc_result *r, const struct sc_zone *zone, const struct sc_table_style *style, FILE *to);

/* Cuts the widths wanted, the widest columns first and none below least[i], until they fit into `room`; false: they cannot. */
bool sc_table_fit(unsigned *width, const unsigned *least, size_t n, unsigned room);

#endif
