/* Heavy libraries, loaded when they are first needed: a process that never speaks TLS or HTTP does not pay for them at its
 * start (OpenSSL 1.2 ms, libmicrohttpd with GnuTLS 2 ms of the 15 that `sparkc sql -e 'select 1'` has).
 *
 * Each library is a structure of function pointers made from a table: `struct sc_openssl` from openssl.def and so on. The
 * headers of the library are used as always, but its functions are called through the structure: `o->SSL_new(ctx)`; macros
 * that call functions by name (SSL_CTX_set_mode) are written out as what they stand for (SSL_CTX_ctrl). Once loaded a library
 * stays, and its table never changes: any thread may load and use it. */
#ifndef SC_BASE_LAZY_H
#define SC_BASE_LAZY_H

#include <dlfcn.h>

#include "base/error.h"

_Static_assert(sizeof(void *) == sizeof(void (*)(void)), "POSIX: dlsym gives functions as data pointers");

/* Loads `soname` and writes the addresses of the functions named to ret_table, one pointer each. IO names what is missing. */
struct sc_error *sc_lazy_load(const char *soname, const char *const *names, size_t n, void *ret_table);

#endif
