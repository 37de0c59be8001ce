/* Which implementation each class of catalogs has. */
#include "catalogs.h"

#include "net/store/trial/trial.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/plan/sources/jdbc.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/tables/hosted/hosted.h"
#include "roles/driver/tables/iceberg/catalog/trial.h"
#include "roles/driver/tables/iceberg/procedures/procedures.h"
#include "roles/driver/tables/jdbc/catalog/catalog.h"
#include "roles/driver/tables/jdbc/jdbc.h"
#include "roles/driver/tables/unity/unity.h"
#include "roles/driver/tables/warehouse/warehouse.h"

/* The connector's manual sets its class for spark_catalog too, without options. Only the use of its tables then fails
 * (protections.def). */
static struct sc_error *open_unity(struct sc_open_catalog *catalog) {
    if (catalog->name.n)
        sc_unity_catalog_open(catalog);
    else if (sc_option_find(catalog->options, catalog->n_options, "uri"))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "Unity Catalog as " SC_CATALOG_NAME "; set it under its name on "
                                                       "the server, and make that spark.sql.defaultCatalog"});
    else
        catalog->ops = &sc_warehouse_ops;
    return NULL;
}

static struct sc_error *open_jdbc(struct sc_run *x, struct sc_open_catalog *catalog) {
    bool uses_jar = false;
    SC_TRY(sc_jdbc_uses_jar(x, &(struct sc_table){.options = catalog->options, .n_options = catalog->n_options},
                            &uses_jar));
    catalog->ops = &sc_jdbc_catalog_ops;
    catalog->format = SC_STR(SC_JDBC_FORMAT);
    if (uses_jar)
        sc_connector_catalog_open(catalog);
    return NULL;
}

/* Other classes than Iceberg's for spark_catalog only extend it, or else protections.def refuses its tables. */
struct sc_error *sc_run_open_catalog(struct sc_run *x, struct sc_str class_name, struct sc_open_catalog *catalog) {
    const bool is_iceberg = sc_str_eqc(class_name, SC_ICEBERG_CATALOG_CLASS);
    const struct sc_str name = catalog->name.n ? catalog->name : SC_STR(SC_CATALOG_NAME);
    if (sc_str_eqc(class_name, SC_UNITY_CATALOG_CLASS))
        return open_unity(catalog);
    if (catalog->name.n && sc_str_eqc(class_name, SC_JDBC_CATALOG_CLASS))
        return open_jdbc(x, catalog);
    if (sc_conf_is_of_catalog_plugin(&x->s->conf, sc_str_c(SC_F(SC_CATALOG_PREFIX SC_STR_FMT, SC_STR_ARG(name)))) &&
        sc_connector_has_jars(x->s, false)) {
        sc_connector_catalog_open(catalog);
        return NULL;
    }
    if (is_iceberg || sc_str_eqc(class_name, SC_ICEBERG_SESSION_CATALOG_CLASS))
        catalog->call = sc_iceberg_call;
    if (catalog->name.n && is_iceberg) {
        SC_TRY(sc_iceberg_catalog_open(catalog));
        if (sc_trial_directory(x->reader.storage))
            sc_iceberg_wrap_in_trial(catalog);
        return NULL;
    }
    if (catalog->name.n || is_iceberg)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("the class " SC_STR_FMT " for the catalog " SC_STR_FMT "; it can be %s",
                                       SC_STR_ARG(class_name), SC_STR_ARG(name),
                                       is_iceberg ? SC_ICEBERG_SESSION_CATALOG_CLASS
                                                  : "one in --jars, " SC_ICEBERG_CATALOG_CLASS
                                                    ", " SC_UNITY_CATALOG_CLASS " or " SC_JDBC_CATALOG_CLASS)});
    catalog->ops = &sc_warehouse_ops;
    return sc_str_eqc(class_name, SC_ICEBERG_SESSION_CATALOG_CLASS) ? sc_iceberg_check_session_catalog(x, catalog)
                                                                    : NULL;
}
