/* JSON paths such as $.a.b[2].c and $.a[*], as get_json_object has them (Hive's). */
#ifndef SC_JSON_PATH_H
#define SC_JSON_PATH_H

#include "base/buf.h"
#include "token.h"

#define SC_JSON_PATH_MAX 64u /* steps */

enum { SC_JSON_NAME, SC_JSON_INDEX, SC_JSON_EACH };

struct sc_json_step {
    uint8_t kind;
    uint64_t index;
    struct sc_str name; /* in the path's text */
};

struct sc_json_path {
    struct sc_json_step steps[SC_JSON_PATH_MAX];
    uint32_t n;
};

/* False when it is no path. */
bool sc_json_path_parse(struct sc_str text, struct sc_json_path *ret);

/* Appends what the path leads to. A string alone is written without quotes; several matches become an array. False: there is nothing
 * there, or the text is broken. `a`: for strings with escapes. */
bool sc_json_path_get(struct json *j, const struct sc_json_path *path, struct sc_arena *a, struct sc_buf *out);

/* One of several paths into a text. */
struct sc_json_match {
    struct sc_json_path path;
    struct sc_buf out; /* its owner frees it */
    bool found;
    bool comma;        /* these two are path.c's */
    size_t name_bytes;
};
/* sc_json_path_get for n paths, with one pass over the members of an object at the top. Sets `found` and `out`. */
void sc_json_paths_get(const struct json *j, struct sc_json_match *matches, uint32_t n, struct sc_arena *a);

#endif
