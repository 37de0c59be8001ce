#include "web.h"

#include "protections.h"

/* A mistyped value must not open the pages. */
static bool asks_for(const struct sc_conf *c, const char *key) {
    const struct sc_str value = sc_str_trim(sc_str_c(sc_conf_get(c, key)));
    return value.n && !sc_str_ieqc(value, "false");
}

struct sc_error *sc_conf_web(const struct sc_conf *c, struct sc_web_settings *ret) {
    const char *users_file = sc_conf_str(c, SC_K_USERS_FILE);
    *ret = (struct sc_web_settings){
        .access.public_pages = sc_conf_bool(c, SC_K_UI_PUBLIC),
        .access.protect_metrics = sc_conf_bool(c, SC_K_UI_PROTECT_METRICS),
        .access.plaintext_token = sc_conf_bool(c, SC_K_UI_PLAINTEXT_TOKEN),
        .access.acl_mode = asks_for(c, "spark.acls.enable") ? SC_ACLS_OF_SERVER : SC_ACLS_OFF,
        .access.acls = {getenv("USER"), sc_conf_get(c, SC_ADMIN_ACLS), sc_conf_get(c, SC_VIEW_ACLS),
                        sc_conf_get(c, "spark.modify.acls")},
        .certificate_file = sc_conf_str(c, SC_K_UI_CERTIFICATE),
        .key_file = sc_conf_str(c, SC_K_UI_PRIVATE_KEY),
        .users_file = users_file && *users_file ? users_file : NULL,
    };
    return sc_protections_check_conf(SC_PROTECTS_WEB_UI, c);
}

struct sc_error *sc_conf_history_web(const struct sc_conf *c, struct sc_web_settings *ret) {
    SC_TRY(sc_conf_web(c, ret));
    if (ret->access.acl_mode != SC_ACLS_OFF || asks_for(c, "spark.history.ui.acls.enable"))
        ret->access.acl_mode = SC_ACLS_OF_ROUTES;
    ret->access.acls = (struct sc_web_acls){getenv("USER"), sc_conf_get(c, "spark.history.ui.admin.acls")};
    return NULL;
}
