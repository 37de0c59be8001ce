/* What the parser does with clauses of CREATE, for front ends that build statements without text. Pure. */
#ifndef SC_PARSER_CLAUSES_H
#define SC_PARSER_CLAUSES_H

#include "ast.h"
#include "roles/common/conf/conf.h"

/* An error if one of the keys is reserved. */
struct sc_error *sc_check_properties(const struct sc_option *v, uint32_t n, bool of_table);
/* If the format is "hive", replaces it and its options by the file format and SerDe properties that they select. */
struct sc_error *sc_resolve_hive_format(struct sc_arena *a, const struct sc_conf *conf, struct sc_ast_create *c);

const char *sc_maintenance_word(const struct sc_ast_maintenance *m); /* the first of its statement */

#endif
