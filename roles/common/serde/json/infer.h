/* The type that JSON texts have in common, as Spark infers it. */
#ifndef SC_JSON_INFER_H
#define SC_JSON_INFER_H

#include "options.h"

struct sc_json_node;

struct sc_json_infer {
    const struct sc_json_options *options;
    struct sc_json_index index;
    struct sc_zone_cache zones;
    struct sc_arena mem;
    struct sc_json_node *root;
    struct sc_json_backoff backoff;
    bool corrupt; /* some record was none */
};

void sc_json_infer_init(struct sc_json_infer *x, const struct sc_json_options *o);
void sc_json_infer_free(struct sc_json_infer *x);
/* Widens the type by one text. records: its value is a row, or an array of them; what is no JSON is only noted. SC_JSON_SLACK readable
 * bytes behind the text. *ok false: it is no JSON. */
struct sc_error *sc_json_infer_add(struct sc_json_infer *x, struct sc_str text, bool records, bool *ok);
/* The length, with its \n or \r\n, of a line whose record would widen nothing; else 0. The text ends with SC_JSON_SLACK zeros. */
size_t sc_json_infer_skip_line(struct sc_json_infer *x, const char *line);
/* Widens it by a type inferred before: of another file. */
struct sc_error *sc_json_infer_merge(struct sc_json_infer *x, const struct sc_type *t);
/* In `a`. loose: what was only ever null stays void, for a later merge; otherwise it is a string, and empty structs are gone. */
struct sc_error *sc_json_infer_end(struct sc_json_infer *x, struct sc_arena *a, bool loose, const struct sc_type **ret);

#endif
