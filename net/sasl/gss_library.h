/* MIT's GSSAPI library, for this directory. Any thread. */
#ifndef SC_SASL_GSS_LIBRARY_H
#define SC_SASL_GSS_LIBRARY_H

#include <gssapi/gssapi_ext.h>

#include "base/error.h"

#define SC_GSS_REASON_CHARS 640

struct sc_gss {
#define SC_FN(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
#include "net/lazy/gssapi.def"
#undef SC_FN
};

enum sc_gss_oid { SC_GSS_KERBEROS, SC_GSS_PRINCIPAL_NAME, SC_GSS_SERVICE_NAME, SC_GSS_SPNEGO };

struct sc_error *sc_gss_load(struct sc_gss *ret);
gss_OID sc_gss_oid(enum sc_gss_oid which);
/* The library's words for a status, then `remedy`; NULL stands for the one that fits a failure with a ticket. Call it
 * before the next call of the library on this thread. Returns `buf`. */
const char *sc_gss_reason(const struct sc_gss *g, OM_uint32 major, OM_uint32 minor, const char *remedy,
                          char buf[SC_GSS_REASON_CHARS]);

static inline gss_buffer_desc sc_gss_buffer(struct sc_str s) {
    return (gss_buffer_desc){s.n, (void *)(uintptr_t)s.p};
}

#endif
