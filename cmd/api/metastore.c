#include "metastore.h"

#include "roles/common/conf/flag.h"
#include "roles/common/conf/kerberos.h"
#include "roles/driver/metastore/hive/hive.h"

static bool has_hive_support(const struct sc_conf *conf) {
    return !strcmp(sc_conf_str(conf, SC_K_CATALOG_IMPLEMENTATION), "hive");
}

static bool names_metastore(const struct sc_conf *conf) {
    enum sc_metastore_kind kind;
    struct sc_error *e = sc_metastore_kind_of(conf, &kind);
    const bool is_unsupported = e != NULL; /* which sc_metastore_attach reports */
    sc_error_free(e);
    return is_unsupported || kind != SC_METASTORE_NONE;
}

void sc_metastore_warn_unused(const struct sc_warner *warner, const struct sc_conf *conf) {
    if (names_metastore(conf) && !sc_conf_explicit(conf, sc_conf_info(SC_K_CATALOG_IMPLEMENTATION)->key))
        sc_warn(warner, "A metastore is set, but " SC_CATALOG_NAME " does not use it: call enableHiveSupport(), or set "
                        "spark.sql.catalogImplementation.");
}

struct sc_error *sc_metastore_choose(struct sc_conf *conf, bool is_preferred) {
    const char *implementation = sc_conf_info(SC_K_CATALOG_IMPLEMENTATION)->key;
    const char *warehouse = sc_conf_info(SC_K_WAREHOUSE_DIR)->key;
    const char *of_hive = sc_metastore_setting(conf, "hive.metastore.warehouse.dir");
    if (!names_metastore(conf))
        return NULL;
    if (is_preferred && !sc_conf_explicit(conf, implementation))
        SC_TRY(sc_conf_set(conf, sc_str_c(implementation), SC_STR("hive"), "the metastore"));
    return has_hive_support(conf) && of_hive && !sc_conf_explicit(conf, warehouse)
               ? sc_conf_set(conf, sc_str_c(warehouse), sc_str_c(of_hive), "hive.metastore.warehouse.dir")
               : NULL;
}

struct sc_error *sc_metastore_attach(struct sc_catalog *catalog, const struct sc_conf *conf, bool *ret_has_one) {
    enum sc_metastore_kind kind;
    SC_TRY(sc_metastore_kind_of(conf, &kind));
    *ret_has_one = kind != SC_METASTORE_NONE;
    if (*ret_has_one)
        sc_catalog_use_metastore(catalog, conf, kind);
    return NULL;
}

static struct sc_error *obtain_token(struct sc_metastore_env *env, struct sc_manager_context *context) {
    const Hadoop__Token *token;
    struct sc_metastore m;
    SC_TRY(sc_metastore_pool_new(&env->pool));
    SC_TRY(sc_metastore_open(SC_METASTORE_HIVE, env, &m));
    SC_TRY(sc_hive_delegate(&m, &token));
    if (!token)
        return NULL;
    struct sc_driver_token *given = SC_NEW(env->a, struct sc_driver_token);
    SC_TRY_ALLOC(context->tokens = given);
    *given = (struct sc_driver_token){"hive.server2.delegation.token",
                                      token->kind,
                                      token->service,
                                      {(const char *)token->identifier.data, token->identifier.len},
                                      {(const char *)token->password.data, token->password.len}};
    context->n_tokens = 1;
    return NULL;
}

struct sc_error *sc_metastore_delegate(struct sc_arena *a, struct sc_manager_context *context) {
    const struct sc_conf *conf = context->conf;
    struct sc_metastore_env env = {a, context->cancel, context->storage, conf, .catalog = SC_STR(SC_CATALOG_NAME)};
    char reason[SC_WARNING_MAX_BYTES / 2];
    struct sc_login login;
    SC_TRY(sc_conf_login(conf, &login));
    if (strcmp(sc_conf_str(conf, SC_K_MASTER), "yarn") != 0 || login.keytab ||
        !sc_metastore_setting(conf, SC_METASTORE_URIS) || !sc_metastore_setting(conf, "hive.metastore.sasl.enabled") ||
        !sc_conf_flag(conf, "spark.security.credentials.hive.enabled", true))
        return NULL;
    struct sc_error *e = obtain_token(&env, context);
    sc_metastore_pool_free(env.pool);
    if (!e || sc_cancelled(context->cancel))
        return e;
    sc_error_message(e, reason, sizeof reason);
    sc_error_free(e);
    sc_warn(context->warner, "The driver will not be able to use the metastore. %s", reason);
    return NULL;
}
