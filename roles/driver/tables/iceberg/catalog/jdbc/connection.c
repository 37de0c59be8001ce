#include "net/store/trial/trial.h"
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/tables/hosted/hosted.h"

#define TIMEOUT_MS 120000
#define PROPERTY_PREFIX "jdbc."
#define NAME "VARCHAR(255) NOT NULL"

struct sc_error *sc_iceberg_jdbc_refuse(const struct sc_namespace *ns, const char *feature) {
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("in the jdbc catalog %s, %s", ns->catalog->name.p, feature)});
}

struct sc_error *sc_iceberg_jdbc_namespace(struct sc_run *x, const struct sc_namespace *ns, struct sc_str *ret) {
    struct sc_buf b = {0};
    for (uint32_t i = 0; i < ns->name.n; i++)
        if (!ns->name.v[i].n || memchr(ns->name.v[i].p, '.', ns->name.v[i].n))
            return sc_iceberg_jdbc_refuse(ns,
                                          "a namespace with an empty part, or a dot within one; choose another name");
    for (uint32_t i = 0; i < ns->name.n; i++)
        sc_put_fmt(&b, "%s" SC_STR_FMT, i ? "." : "", SC_STR_ARG(ns->name.v[i]));
    return sc_buf_finish(&b, x->a, ret);
}

static bool is_own_option(struct sc_str key) {
    return sc_str_eqc(key, "jdbc.schema-version") || sc_str_eqc(key, "jdbc.strict-mode") ||
           sc_str_eqc(key, "jdbc.init-catalog-tables");
}

static struct sc_error *connect_in_jar(struct sc_iceberg_jdbc *j, struct sc_str uri, const struct sc_db_property *v,
                                       size_t n) {
    struct sc_option *options = NULL;
    uint32_t n_options = 0;
    SC_TRY(sc_options_append(j->x->a, &options, &n_options, SC_STR("url"), uri));
    for (size_t i = 0; i < n; i++)
        SC_TRY(sc_options_append(j->x->a, &options, &n_options, sc_str_c(v[i].name), sc_str_c(v[i].value)));
    return sc_connector_connect(j->x, options, n_options, &j->db);
}

static struct sc_error *connect_to(struct sc_iceberg_jdbc *j) {
    const struct sc_open_catalog *catalog = j->ns->catalog;
    const struct sc_str uri = sc_iceberg_catalog_option(catalog, "uri");
    struct sc_db_address *address = SC_NEW(j->x->a, struct sc_db_address);
    SC_VEC(struct sc_db_property) properties = {0};
    SC_TRY_ALLOC(address);
    if (!uri.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot use the catalog %s", catalog->name.p)},
                      {"reason", "its option uri is not set"});
    for (const struct sc_option *o = catalog->options; o < catalog->options + catalog->n_options; o++)
        if (sc_str_starts(o->key, SC_STR(PROPERTY_PREFIX)) && !is_own_option(o->key))
            SC_TRY_ALLOC(sc_vec_push(j->x->a, &properties,
                                     ((struct sc_db_property){o->key.p + strlen(PROPERTY_PREFIX), o->value.p})));
    bool uses_jar;
    sc_db_close(j->db);
    j->db = NULL;
    SC_TRY(sc_connector_serves_url(j->x->s, uri, &uses_jar));
    if (uses_jar)
        return connect_in_jar(j, uri, properties.v, properties.n);
    SC_TRY(sc_db_parse_url(j->x->a, uri, properties.v, (uint32_t)properties.n, address));
    SC_TRY(sc_db_add_variables(j->x->a, address));
    return sc_db_connect(address, &(struct sc_db_options){j->x->r->cancel, TIMEOUT_MS, "UTC"}, &j->db);
}

/* ---- the catalog's tables ---- */

static struct sc_error *refuse_in_trial(const struct sc_iceberg_jdbc *j) {
    return sc_trial_refuse(j->x->reader.storage, SC_F("change the database of the catalog %s", j->ns->catalog->name.p));
}

static struct sc_error *find_types(struct sc_iceberg_jdbc *j) {
    struct sc_db_column *columns;
    uint32_t n;
    SC_TRY(j->db->backend->describe(j->db, "SELECT * FROM iceberg_tables WHERE 1=0", j->x->a, &columns, &n));
    for (uint32_t i = 0; i < n; i++)
        j->has_types |= !strcasecmp(columns[i].name, "iceberg_type");
    return NULL;
}

/* The first table comes last, so that whoever finds it finds both. */
static struct sc_error *create_tables(struct sc_iceberg_jdbc *j) {
    static const char *const definitions[][2] = {
        {"iceberg_namespace_properties",
         "catalog_name " NAME ", namespace " NAME ", property_key VARCHAR(255), property_value VARCHAR(1000), "
         "PRIMARY KEY (catalog_name, namespace, property_key)"},
        {"iceberg_tables",
         "catalog_name " NAME ", table_namespace " NAME ", table_name " NAME ", metadata_location VARCHAR(1000), "
         "previous_metadata_location VARCHAR(1000), PRIMARY KEY (catalog_name, table_namespace, table_name)"}};
    for (size_t i = 0; i < SC_COUNTOF(definitions); i++) {
        const char *sql = sc_arena_printf(j->x->a, "CREATE TABLE %s (%s)", definitions[i][0], definitions[i][1]);
        bool exists;
        SC_TRY_ALLOC(sql);
        SC_TRY(j->db->backend->probe(j->db, SC_F("SELECT 1 FROM %s WHERE 1=0", definitions[i][0]), &exists));
        if (!exists)
            SC_TRY(j->db->backend->execute(j->db, sql));
    }
    return NULL;
}

static struct sc_error *prepare_tables(struct sc_iceberg_jdbc *j, bool *ret_has_changed) {
    const struct sc_open_catalog *catalog = j->ns->catalog;
    const struct sc_str version = sc_iceberg_catalog_option(catalog, "jdbc.schema-version");
    bool exists;
    if (version.n && !sc_str_ieqc(version, "V0") && !sc_str_ieqc(version, "V1"))
        return sc_iceberg_jdbc_refuse(j->ns, "a jdbc.schema-version other than V0 and V1");
    SC_TRY(j->db->backend->probe(j->db, "SELECT 1 FROM iceberg_tables WHERE 1=0", &exists));
    *ret_has_changed = !exists && !sc_str_ieqc(sc_iceberg_catalog_option(catalog, "jdbc.init-catalog-tables"), "false");
    if (*ret_has_changed) {
        SC_TRY(refuse_in_trial(j));
        SC_TRY(create_tables(j));
    }
    SC_TRY(find_types(j));
    if (j->has_types || !sc_str_ieqc(version, "V1"))
        return NULL;
    SC_TRY(refuse_in_trial(j));
    *ret_has_changed = true;
    SC_TRY(j->db->backend->execute(j->db, "ALTER TABLE iceberg_tables ADD COLUMN iceberg_type VARCHAR(5)"));
    j->has_types = true;
    return NULL;
}

/* Each of the three steps of preparing may lose to another process that takes it. */
static struct sc_error *open_tables(struct sc_iceberg_jdbc *j) {
    for (int lost = 0;; lost++) {
        bool has_changed = false;
        SC_TRY(connect_to(j));
        struct sc_error *e = prepare_tables(j, &has_changed);
        if (!e || !has_changed || lost == 3)
            return e;
        sc_error_free(e);
    }
}

struct sc_error *sc_iceberg_jdbc_run(struct sc_run *x, const struct sc_namespace *ns,
                                     sc_iceberg_jdbc_operation *operation, void *arg) {
    struct sc_iceberg_jdbc j = {x, ns, .key = {ns->catalog->name}};
    SC_TRY(sc_iceberg_jdbc_namespace(x, ns, &j.key[1]));
    struct sc_error *e = open_tables(&j);
    if (!e)
        e = operation(&j, arg);
    sc_db_close(j.db);
    return e;
}

struct sc_error *sc_iceberg_jdbc_commit(struct sc_iceberg_jdbc *j) {
    SC_TRY(refuse_in_trial(j));
    struct sc_error *e = j->db->backend->commit(j->db);
    j->x->txn.outcome = e ? SC_COMMIT_UNKNOWN : SC_COMMITTED;
    return e ? sc_commit_unknown(SC_F("the change to the catalog %s", j->ns->catalog->name.p), e) : NULL;
}
