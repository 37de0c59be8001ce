/* The settings by which a driver logs in to Kerberos. */
#ifndef SC_CONF_KERBEROS_H
#define SC_CONF_KERBEROS_H

#include "conf.h"

/* Borrowed from the settings. */
struct sc_login {
    const char *principal, *keytab; /* both NULL: there is no login. The keytab is a path, without a scheme */
    bool is_installed;              /* it is named by local:, and so is a file of the driver's machine */
};

/* CONFIG_INVALID if only one of the two is set. */
struct sc_error *sc_conf_login(const struct sc_conf *conf, struct sc_login *ret);

#endif
