/* Tables with names that differ only in the case of letters beyond ASCII (see sc_names_yield). A file may have one of
 * them and lack the other, which is then NULL there. A reader sees only the columns that the query needs, so the
 * planner tells it in its hints. */
#ifndef SC_FORMATS_NAMESAKES_H
#define SC_FORMATS_NAMESAKES_H

#include "roles/common/column/type.h"

/* Have they such names, at any depth? */
bool sc_fields_have_namesakes(struct sc_arena *a, const struct sc_field *fields, uint32_t n);

#endif
