#include "kerberos.h"

static const char *either(const struct sc_conf *conf, const char *key, const char *former_key) {
    const char *value = sc_conf_get(conf, key);
    value = value && *value ? value : sc_conf_get(conf, former_key);
    return value && *value ? value : NULL;
}

struct sc_error *sc_conf_login(const struct sc_conf *conf, struct sc_login *ret) {
    const char *principal = either(conf, "spark.kerberos.principal", "spark.yarn.principal");
    const char *keytab = either(conf, "spark.kerberos.keytab", "spark.yarn.keytab");
    *ret = (struct sc_login){principal, keytab, sc_str_starts(sc_str_c(keytab), SC_STR("local:"))};
    if (!principal != !keytab)
        return SC_ERR(CONFIG_INVALID, {"confValue", keytab ? keytab : principal},
                      {"confName", keytab ? "spark.kerberos.keytab" : "spark.kerberos.principal"},
                      {"source", "configuration"}, {"reason", "give both --principal and --keytab"});
    if (keytab && (ret->is_installed || sc_str_starts(sc_str_c(keytab), SC_STR("file:"))))
        ret->keytab = strchr(keytab, ':') + 1;
    return NULL;
}
