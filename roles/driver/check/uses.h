/* What a syntax tree names that may be missing. Each use is a JSON object with "kind", "at" and "words":
 *
 *     function    the parts of a name that is not built in
 *     definition  the parts of the name of a function that the statement creates
 *     table       the parts of a name of two, which may be a format and a path
 *     catalog     a catalog other than the session's
 *     source      a format, then the names of its options
 *     refused     the message of a refusal (conf/refusals/refusals.def)
 *     path        a location
 *     setting     a key and its value
 *     required_jar  a path after USING JAR
 *     jar, archive  a path that is added
 */
#ifndef SC_CHECK_USES_H
#define SC_CHECK_USES_H

#include "base/buf.h"
#include "roles/driver/compiler/parser/ast.h"

/* Both append to an open array. `text` is what was parsed. The caller checks out->failed. */
void sc_check_statement_uses(const struct sc_ast_statement *s, struct sc_str text, struct sc_buf *out);
void sc_check_expression_uses(const struct sc_ast_expr *x, struct sc_buf *out);

/* Where a parsed part, which is a copy, begins in the text at or after `from`; `from` if it is not there. */
size_t sc_check_offset(struct sc_str text, size_t from, struct sc_str part);

#endif
