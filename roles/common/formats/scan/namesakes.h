/* Tables with names that differ only in the case of letters beyond ASCII (see sc_names_yield). A file may have one of
 * them and lack the other, which is then NULL there. A reader sees only the columns that the query needs, so the
 * planner tells it with an option. */
#ifndef SC_FORMATS_NAMESAKES_H
#define SC_FORMATS_NAMESAKES_H

#include "roles/common/plan/scan.h"
#include "roles/common/serde/detected.h"

/* Gives the scan SC_ASCII_CASE_ONLY if `table`, all of its table's columns, has such names at any depth. */
struct sc_error *sc_scan_note_namesakes(struct sc_arena *a, const struct sc_schema *table, struct sc_scan *scan);

/* Whether the scan has that option. */
bool sc_scan_has_namesakes(const struct sc_scan *scan);

#endif
