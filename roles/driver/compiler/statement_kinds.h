/* What a statement is called and what it is about, from its tree alone. Pure. */
#ifndef SC_COMPILER_STATEMENT_KINDS_H
#define SC_COMPILER_STATEMENT_KINDS_H

#include "parser/ast.h"

const char *sc_statement_kind(const struct sc_ast_statement *s); /* static: "SELECT", "DROP VIEW" */
/* The name that a command acts on or shows; NULL: it has none. */
const struct sc_ast_name *sc_statement_subject(const struct sc_ast_statement *s);

#endif
