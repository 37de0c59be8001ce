/* Properties of tables and schemas, for front ends that build statements without text. Pure. */
#ifndef SC_PARSER_PROPERTIES_H
#define SC_PARSER_PROPERTIES_H

#include "base/error.h"
#include "roles/common/conf/option.h"

/* An error if one of the keys is reserved. */
struct sc_error *sc_check_properties(const struct sc_option *v, uint32_t n, bool of_table);

#endif
