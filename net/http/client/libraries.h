/* The libraries of the HTTP client, each loaded when it is first needed. Any thread. */
#ifndef SC_HTTP_CLIENT_LIBRARIES_H
#define SC_HTTP_CLIENT_LIBRARIES_H

#include <pthread.h>

#include "base/lazy.h"

struct sc_library {
    pthread_mutex_t lock;
    void *table; /* of its functions; NULL: it is not loaded */
};

struct sc_libraries {
    struct sc_library curl, crypto, xml;
};

struct sc_library_spec {
    const char *soname, *package;
    const char *const *names;
    size_t n;
    void (*initialize)(const void *table); /* called once; may be NULL */
};

void sc_libraries_init(struct sc_libraries *l);
void sc_libraries_destroy(struct sc_libraries *l);
/* UNSUPPORTED_FEATURE, which names the package to install. */
struct sc_error *sc_library_get(struct sc_library *l, const struct sc_library_spec *spec, const void **ret);

#endif
