/* Which Maven coordinates (GROUP:ARTIFACT:VERSION) have to be downloaded. */
#ifndef SC_CONF_COORDINATES_H
#define SC_CONF_COORDINATES_H

#include "base/arena.h"
#include "base/str.h"

#define SC_IVY_SCHEME "ivy://"

static inline bool sc_is_ivy_uri(struct sc_str path) {
    return sc_str_starts(path, SC_STR(SC_IVY_SCHEME));
}

/* The clients of servers that the engine speaks to itself, such as JDBC drivers, count only `with_clients`. The rest of
 * what is built in never does. The coordinate may be an ivy:// URI. */
bool sc_coordinate_is_downloaded(struct sc_str coordinate, bool with_clients);
/* Is it the name of a JAR of one of those two kinds, as Maven gives it: the artifact, a version and ".jar"? */
bool sc_coordinate_has_file(struct sc_str name);
/* Those of a comma-separated list, which may be NULL, as such a list in `a`. NULL: out of memory. */
const char *sc_coordinates_to_download(struct sc_arena *a, const char *list, bool with_clients);

#endif
