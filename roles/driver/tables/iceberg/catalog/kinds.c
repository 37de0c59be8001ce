#include "kinds.h"

#include "base/settings/protections.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/catalog/external/external.h"

#define DEFAULT_TYPE "hive" /* as in Iceberg */

static const struct row {
    const char *type, *class_name;
    const struct sc_iceberg_catalog_kind *kind; /* NULL: not implemented */
} kinds[] = {
    {"hadoop", "org.apache.iceberg.hadoop.HadoopCatalog", &sc_iceberg_hadoop_catalog},
    {"rest", "org.apache.iceberg.rest.RESTCatalog", &sc_iceberg_rest_catalog},
    {"hive", "org.apache.iceberg.hive.HiveCatalog", &sc_iceberg_hive_catalog},
    {"glue", "org.apache.iceberg.aws.glue.GlueCatalog", &sc_iceberg_glue_catalog},
    {"nessie", "org.apache.iceberg.nessie.NessieCatalog", NULL},
    {"jdbc", "org.apache.iceberg.jdbc.JdbcCatalog", &sc_iceberg_jdbc_catalog},
};

struct sc_str sc_iceberg_catalog_option(const struct sc_open_catalog *catalog, const char *key) {
    const struct sc_option *o = sc_option_find(catalog->options, catalog->n_options, key);
    return o ? sc_str_trim(o->value) : SC_STR("");
}

static struct sc_error *unsupported(const struct sc_open_catalog *catalog, const char *what, struct sc_str value) {
    const struct sc_str name = catalog->name.n ? catalog->name : SC_STR(SC_CATALOG_NAME);
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("%s" SC_STR_FMT " for the Iceberg catalog " SC_STR_FMT, what,
                                                        SC_STR_ARG(value), SC_STR_ARG(name))});
}

/* *ret_type is the class if that is unknown, and then *ret is NULL. */
static struct sc_error *find_kind(const struct sc_open_catalog *catalog, struct sc_str *ret_type,
                                  const struct sc_iceberg_catalog_kind **ret) {
    const struct sc_str class_name = sc_iceberg_catalog_option(catalog, "catalog-impl");
    const struct sc_str type = sc_iceberg_catalog_option(catalog, "type");
    *ret_type = class_name.n ? class_name : type.n ? type : SC_STR(DEFAULT_TYPE);
    *ret = NULL;
    if (type.n && class_name.n)
        return SC_ERR(INVALID_ARGUMENT,
                      {"what", SC_F("Cannot open the catalog %s", catalog->name.n ? catalog->name.p : SC_CATALOG_NAME)},
                      {"reason", "it has both type and catalog-impl. Remove one"});
    for (const struct row *k = kinds; k < kinds + SC_COUNTOF(kinds); k++) {
        if (class_name.n ? sc_str_eqc(class_name, k->class_name) : sc_str_ieqc(*ret_type, k->type)) {
            *ret_type = sc_str_c(k->type);
            *ret = k->kind;
        }
    }
    return NULL;
}

struct sc_error *sc_iceberg_check_protection(const struct sc_open_catalog *catalog) {
    const char *name = catalog->name.n ? catalog->name.p : SC_CATALOG_NAME;
    for (const struct sc_option *o = catalog->options; o && o < catalog->options + catalog->n_options; o++)
        SC_TRY(sc_protection_check(SC_PROTECTS_ICEBERG, o->key, o->value,
                                   SC_F("the option of the Iceberg catalog %.100s", name)));
    return NULL;
}

struct sc_error *sc_iceberg_catalog_open(struct sc_open_catalog *catalog) {
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_str type;
    SC_TRY(find_kind(catalog, &type, &kind));
    if (!kind)
        return SC_ERR(
            UNSUPPORTED_FEATURE,
            {"feature",
             SC_F("the type " SC_STR_FMT
                  " for the Iceberg catalog %s; it can be rest, which Nessie serves too, hive, glue, jdbc or hadoop",
                  SC_STR_ARG(type), catalog->name.p)});
    catalog->kind = kind;
    catalog->ops = kind->ops;
    catalog->format = SC_STR(SC_ICEBERG_FORMAT);
    return sc_iceberg_check_protection(catalog);
}

struct sc_error *sc_iceberg_check_session_catalog(struct sc_run *x, const struct sc_open_catalog *catalog) {
    const struct sc_iceberg_catalog_kind *kind;
    struct sc_str type;
    SC_TRY(find_kind(catalog, &type, &kind));
    if (kind != &sc_iceberg_hive_catalog && kind != &sc_iceberg_glue_catalog)
        return unsupported(catalog, "the type ", type);
    const struct sc_str uri = sc_iceberg_catalog_option(catalog, "uri");
    const struct sc_metastore *own = NULL;
    if (x->txn.external)
        SC_TRY(sc_external_metastore(x->txn.external, &own));
    const bool is_glue = own && own->kind == SC_METASTORE_GLUE;
    const char *uris = own && !is_glue ? sc_metastore_setting(own->env.conf, SC_METASTORE_URIS) : NULL;
    if (kind == &sc_iceberg_glue_catalog ? !is_glue : uri.n && !sc_str_eq(uri, sc_str_trim(sc_str_c(uris))))
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", "Iceberg tables of " SC_CATALOG_NAME " in another metastore than its other tables; "
                                  "enable Hive support with that metastore, or give the Iceberg catalog a name"});
    return sc_iceberg_check_protection(catalog);
}

/* Iceberg's own options win over hadoop.*. */
struct sc_error *sc_iceberg_catalog_storage(struct sc_run *x, const struct sc_open_catalog *catalog,
                                            struct sc_iceberg_version *v) {
    v->forbids_s3_deletes = sc_str_ieqc(sc_iceberg_catalog_option(catalog, "s3.delete-enabled"), "false");
    for (int takes_hadoop = 0; takes_hadoop <= 1; takes_hadoop++) {
        for (uint32_t i = 0; i < catalog->n_options; i++) {
            const struct sc_option *o = &catalog->options[i];
            const struct sc_str key = sc_catalog_file_system_key(o->key);
            if (key.n && sc_str_starts(o->key, SC_STR("hadoop.")) == takes_hadoop &&
                !sc_option_find(v->options, v->n_options, key.p))
                SC_TRY(sc_options_append(x->a, &v->options, &v->n_options, key, o->value));
        }
    }
    return sc_storage_with_options(x->a, x->reader.storage, v->options, v->n_options, x->r->cancel, &v->storage);
}

static struct sc_error *named_catalog_properties(struct sc_run *x, const struct sc_table *t, struct sc_str prefix,
                                                 struct sc_option **ret, uint32_t *ret_n) {
    struct sc_namespace ns;
    SC_TRY(sc_run_namespace_of(x, t, &ns));
    const struct sc_iceberg_catalog_kind *kind = ns.catalog->kind;
    struct sc_open_catalog catalog = *ns.catalog;
    if (kind->configured)
        SC_TRY(kind->configured(x, ns.catalog, &catalog));
    for (uint32_t i = 0; i < catalog.n_options; i++) {
        const struct sc_option *o = &catalog.options[i];
        if (sc_str_starts(o->key, prefix))
            SC_TRY(sc_options_append(x->a, ret, ret_n, sc_str_sub(o->key, prefix.n, o->key.n), o->value));
    }
    return NULL;
}

struct sc_error *sc_iceberg_catalog_properties(struct sc_run *x, const struct sc_table *t, bool overrides,
                                               struct sc_option **ret, uint32_t *ret_n) {
    const struct sc_str catalog = sc_table_catalog(t);
    const char *kind = overrides ? SC_TABLE_OVERRIDE_PREFIX : SC_TABLE_DEFAULT_PREFIX;
    const char *prefix = sc_arena_printf(x->a, SC_CATALOG_PREFIX SC_STR_FMT ".%s", SC_STR_ARG(catalog), kind);
    SC_TRY_ALLOC(prefix);
    *ret = NULL;
    *ret_n = 0;
    if (!t->catalog.n && (!t->name.n || sc_names_table_path((struct sc_str[]){t->schema, t->name}, 2)))
        return NULL;
    if (!t->catalog.n)
        return sc_conf_with_prefix(x->a, &x->s->conf, sc_str_c(prefix), ret, ret_n);
    return named_catalog_properties(x, t, sc_str_c(kind), ret, ret_n);
}

static struct sc_error *change_properties(struct sc_arena *a, const struct sc_ast_alter *how,
                                          struct sc_schema_info *info) {
    struct sc_parameters all = {info->properties, info->n_properties};
    SC_TRY(sc_parameters_copy(a, &all));
    for (uint32_t i = 0; i < how->n_options; i++) {
        if (how->action == SC_ALTER_SET_PROPERTIES)
            SC_TRY(sc_parameters_set(a, &all, how->options[i].key, how->options[i].value));
        else
            sc_parameters_remove(&all, how->options[i].key);
    }
    info->properties = all.v;
    info->n_properties = (uint32_t)all.n;
    return NULL;
}

struct sc_error *sc_iceberg_alter_namespace_info(struct sc_run *x, const struct sc_ast_alter *how,
                                                 struct sc_schema_info *info) {
    if (how->action == SC_ALTER_SET_PROPERTIES || how->action == SC_ALTER_UNSET_PROPERTIES)
        return change_properties(x->a, how, info);
    if (how->action == SC_ALTER_COMMENT) {
        info->comment = how->text;
        return NULL;
    }
    if (how->action != SC_ALTER_SET_LOCATION)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "this form of ALTER NAMESPACE in an Iceberg catalog; set its "
                                                       "properties, comment or location"});
    info->location = how->text;
    return how->text.n ? sc_run_locate(x, &info->location) : SC_ERR(EMPTY_LOCATION, {"location", ""});
}
