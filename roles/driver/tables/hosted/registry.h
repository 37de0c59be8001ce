/* The Python data sources that a session has registered. Threading is that of the session (session.h). */
#ifndef SC_TABLES_PYTHON_REGISTRY_H
#define SC_TABLES_PYTHON_REGISTRY_H

#include "base/error.h"
#include "base/str.h"

struct sc_session;

/* Copies its arguments, and replaces a source of the same name; names ignore case. `pickle` is the class, and `python`
 * the client's version. DATA_SOURCE_EXISTS for the name of a built-in format. */
struct sc_error *sc_python_source_register(struct sc_session *s, struct sc_str name, struct sc_str python,
                                           struct sc_str pickle);

struct sc_python_source {
    struct sc_str name, python, pickle;
};

/* Borrowed until the next registration; NULL: there is none. */
const struct sc_python_source *sc_python_source_find(const struct sc_session *s, struct sc_str name);

#endif
