/* Variants from texts of standard JSON in one pass. The documents of a column mostly have the same names in the same
 * order, so a parser remembers their order by name, the sizes of headers and the last dictionary. Its bytes are those
 * of sc_variant_from_json, which judges every text that it declines. One thread at a time. */
#ifndef SC_VARIANT_PARSE_H
#define SC_VARIANT_PARSE_H

#include "build.h"

struct sc_variant_parser;

struct sc_variant_parser *sc_variant_parser_new(void);    /* NULL: out of memory */
void sc_variant_parser_free(struct sc_variant_parser *p); /* NULL is fine */

/* The value as a column holds it, valid until the next call; .p is NULL for a text that is declined. */
struct sc_str sc_variant_parse(struct sc_variant_parser *p, struct sc_str text);

#endif
