#include "gss_library.h"

#include <krb5.h>

#include "base/lazy.h"
#include "sonames.h"

struct sc_error *sc_gss_load(struct sc_gss *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/gssapi.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_GSSAPI_KRB5, names, SC_COUNTOF(names), ret);
    return e ? sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "Kerberos without libgssapi_krb5; install it"}),
                                e)
             : NULL;
}

/* 1.2.840.113554.1.2.2, the same with .1, 1.2.840.113554.1.2.1.4 and 1.3.6.1.5.5.2. The library's own are data, which
 * is not loaded.
 */
gss_OID sc_gss_oid(enum sc_gss_oid which) {
    static const gss_OID_desc oids[] = {[SC_GSS_KERBEROS] = {9, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02"},
                                        [SC_GSS_PRINCIPAL_NAME] = {10, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01"},
                                        [SC_GSS_SERVICE_NAME] = {10, "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04"},
                                        [SC_GSS_SPNEGO] = {6, "\x2b\x06\x01\x05\x05\x02"}};
    return (gss_OID)(uintptr_t)&oids[which];
}

static const char *usual_remedy(OM_uint32 minor) {
    if (minor == (OM_uint32)KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN)
        return "check the server's principal, and the name by which its host is addressed";
    if (minor == (OM_uint32)KRB5_KDC_UNREACH || minor == (OM_uint32)KRB5_REALM_UNKNOWN)
        return "check the realm's KDC in krb5.conf (KRB5_CONFIG)";
    return "run kinit, or give --principal and --keytab";
}

const char *sc_gss_reason(const struct sc_gss *g, OM_uint32 major, OM_uint32 minor, const char *remedy,
                          char buf[SC_GSS_REASON_CHARS]) {
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 ignored = 0;
    OM_uint32 more = 0;
    bool has_detail = minor && GSS_ROUTINE_ERROR(major) != GSS_S_CREDENTIALS_EXPIRED;
    (void)g->gss_display_status(&ignored, has_detail ? minor : major, has_detail ? GSS_C_MECH_CODE : GSS_C_GSS_CODE,
                                GSS_C_NO_OID, &more, &text);
    (void)snprintf(buf, SC_GSS_REASON_CHARS, "%.*s; %s", (int)SC_MIN(text.length, (size_t)400),
                   text.value ? (const char *)text.value : "", remedy ? remedy : usual_remedy(minor));
    (void)g->gss_release_buffer(&ignored, &text);
    return buf;
}
