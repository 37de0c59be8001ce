/* The names that Spark generates for columns: "(a + 1)", "sum(x)", "CAST(a AS STRING)".
 *
 * They come from the syntax tree and what its names resolved to, not from the typed expression, for implicit casts and
 * rewrites do not show. A label is a rope: parts are shared, text is made once it is needed. */
#ifndef SC_ANALYZER_LABEL_H
#define SC_ANALYZER_LABEL_H

#include "base/arena.h"

struct sc_ast_expr;
struct sc_call;
struct sc_label;

struct sc_label_part {
    struct sc_str text;
    const struct sc_label *sub; /* instead of text */
};

struct sc_label {
    size_t bytes;   /* of the text, capped */
    uint32_t nodes; /* of the expression that it names, capped */
    uint32_t n;
    struct sc_label_part *parts;
};

/* All give NULL when memory is exhausted or a part is NULL, so that one check at the end is enough. */
const struct sc_label *sc_label_text(struct sc_arena *a, struct sc_str s); /* refers to s */
const struct sc_label *sc_label_join(struct sc_arena *a, const struct sc_label_part *parts, uint32_t n); /* copies the parts */
/* In `fmt`, @ stands for a label (const struct sc_label *) and $ for text (const char *, which must live as long). */
const struct sc_label *sc_label_of(struct sc_arena *a, const char *fmt, ...);
/* The text, NUL-terminated; cut at SC_LABEL_MAX bytes. .p is NULL when memory is exhausted. */
struct sc_str sc_label_str(struct sc_arena *a, const struct sc_label *l);

#define SC_LABEL_MAX ((size_t)1 << 20)

/* The name of a call from its arguments' labels, before they are cast. */
const struct sc_label *sc_label_call(const struct sc_call *c);

#endif
