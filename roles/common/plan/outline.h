/* The parts of one line of EXPLAIN, for whoever draws a plan in another form. Pure. */
#ifndef SC_PLAN_OUTLINE_H
#define SC_PLAN_OUTLINE_H

#include "plan.h"

/* Static strings. */
const char *sc_operator_name(const struct sc_plan *p);
const char *sc_stage_exchange_name(const struct sc_stage *s);

/* These append the line with its estimate but no figures; it begins with the name above. `scratch` gets the texts of
 * expressions. */
void sc_plan_put_line(struct sc_buf *b, struct sc_arena *scratch, const struct sc_plan *p);
void sc_stage_put_exchange(struct sc_buf *b, struct sc_arena *scratch, const struct sc_stage *s);

#endif
