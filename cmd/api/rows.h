/* A result as the lines of `sparkc sql`. */
#ifndef SC_API_ROWS_H
#define SC_API_ROWS_H

#include <stdio.h>

#include "roles/driver/session/session.h"

struct sc_zone;

/* Fetches the rest of `r`, and writes a line for each row, in order; `conf` says whether a header comes first. A long
 * result is formatted on several threads, which have ended on return. IO if `to` cannot be written. */
struct sc_error *sc_rows_print(struct sc_result *r, const struct sc_conf *conf, const struct sc_zone *zone, FILE *to);

#endif
