/* libmicrohttpd, for this directory. Any thread. */
#ifndef SC_NET_HTTP_LIBRARY_H
#define SC_NET_HTTP_LIBRARY_H

#include <microhttpd.h>

struct sc_microhttpd {
#define SC_FN(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
#include "net/lazy/microhttpd.def"
#undef SC_FN
};

const struct sc_microhttpd *sc_microhttpd(void); /* after sc_http_prepare has succeeded */

#endif
