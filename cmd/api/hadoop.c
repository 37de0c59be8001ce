#include "hadoop.h"

#include <limits.h>

#include "cmd/cli/options.h"
#include "metastore.h"
#include "net/http/client/text.h"
#include "net/sasl/kerberos.h"
#include "net/store/store.h"
#include "roles/common/conf/deploy.h"
#include "roles/common/conf/kerberos.h"
#include "roles/common/conf/storage.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"

#define FETCH_BYTES_MAX ((uint64_t)256 << 20)

static struct sc_error *add_directory(struct sc_stores *stores, struct sc_arena *a, const char *directory,
                                      const char *only, const char *prefix, struct sc_conf *conf) {
    struct sc_setting *settings = NULL;
    size_t n = 0;
    if (directory && *directory)
        SC_TRY(sc_stores_read_hadoop_conf(stores, a, directory, only, prefix, &settings, &n));
    for (size_t i = 0; i < n; i++) {
        const char *key = sc_arena_printf(a, SC_HADOOP_PREFIX SC_STR_FMT, SC_STR_ARG(settings[i].key));
        SC_TRY_ALLOC(key);
        if (!sc_conf_get(conf, key) && !sc_conf_get(conf, settings[i].key.p))
            SC_TRY(sc_conf_set(conf, sc_str_c(key), settings[i].value, directory));
    }
    return NULL;
}

/* In cluster mode, Spark's driver finds the files of --files on its class path. */
static struct sc_error *add_sent_hive_site(struct sc_stores *stores, struct sc_arena *a, struct sc_conf *conf) {
    struct sc_str files = sc_str_c(sc_conf_get(conf, "spark.files"));
    if (!sc_conf_deploys(conf))
        return NULL;
    for (struct sc_str file; sc_text_next(&files, ',', &file);) {
        SC_TRY(sc_path_normalize(a, &file));
        if (!sc_str_eqc(sc_path_base(file), SC_HIVE_SITE) || sc_uri_root(file).n)
            continue;
        const char *directory = sc_arena_printf(a, SC_STR_FMT ".", (int)(file.n - strlen(SC_HIVE_SITE)), file.p);
        SC_TRY_ALLOC(directory);
        SC_TRY(add_directory(stores, a, directory, SC_HIVE_SITE, NULL, conf));
    }
    return NULL;
}

/* The first value of a key counts. */
static struct sc_error *add_site_files(struct sc_stores *stores, struct sc_arena *a, const char *prefix,
                                       struct sc_conf *conf) {
    char own[PATH_MAX];
    SC_TRY(add_sent_hive_site(stores, a, conf));
    SC_TRY(add_directory(stores, a, sc_cmd_conf_directory(own, sizeof own), SC_HIVE_SITE, prefix, conf));
    SC_TRY(add_directory(stores, a, getenv("HADOOP_CONF_DIR"), NULL, prefix, conf));
    return add_directory(stores, a, getenv("YARN_CONF_DIR"), NULL, prefix, conf);
}

/* The default one stays in the working directory, as in Spark. */
static struct sc_error *locate_warehouse(struct sc_stores *stores, struct sc_arena *a, struct sc_conf *conf) {
    struct sc_str key = sc_str_c(sc_conf_info(SC_K_WAREHOUSE_DIR)->key);
    struct sc_str path = sc_str_c(sc_map_get(&conf->values, key));
    const struct sc_storage *storage;
    if (!path.n)
        return NULL;
    SC_TRY(sc_storage_with_conf(a, sc_stores_root(stores), conf, NULL, &storage));
    SC_TRY(storage->remote->qualify(storage->self, a, &path));
    return sc_storage_is_remote(storage, path) ? sc_conf_set(conf, key, path, "fs.defaultFS") : NULL;
}

/* In cluster mode, a keytab that is named by local: is on the driver's machine only. */
static struct sc_error *log_in(const struct sc_conf *conf) {
    struct sc_login login;
    SC_TRY(sc_conf_login(conf, &login));
    const bool is_elsewhere = login.is_installed && sc_conf_deploys(conf);
    return login.keytab && !is_elsewhere ? sc_kerberos_log_in(login.principal, login.keytab) : NULL;
}

struct sc_error *sc_hadoop_configure(struct sc_conf *conf, bool prefers_metastore) {
    struct sc_arena a = {0};
    struct sc_stores *stores;
    SC_TRY(log_in(conf));
    SC_TRY(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), ""}, &stores));
    struct sc_error *e = add_site_files(stores, &a, NULL, conf);
    if (!e)
        e = sc_metastore_choose(conf, prefers_metastore);
    if (!e)
        e = locate_warehouse(stores, &a, conf);
    sc_stores_free(stores);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_hadoop_add_prefixed(struct sc_conf *conf, const char *prefix) {
    struct sc_stores *stores;
    SC_TRY(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), ""}, &stores));
    struct sc_error *e = add_site_files(stores, &conf->mem, prefix, conf);
    sc_stores_free(stores);
    return e;
}

bool sc_is_remote_path(const char *path) {
    return sc_uri_root(sc_str_c(path)).n && strncmp(path, "file:", strlen("file:")) != 0;
}

static struct sc_error *fetch(const struct sc_storage *s, struct sc_str path, struct sc_buf *to) {
    struct sc_file *f;
    SC_TRY(s->open(s->self, path, NULL, &f));
    uint64_t size = s->size(s->self, f);
    unsigned char *bytes = size <= FETCH_BYTES_MAX ? sc_buf_reserve(to, (size_t)size) : NULL;
    struct sc_error *e = bytes ? s->read(s->self, f, 0, bytes, (size_t)size, NULL)
                               : SC_ERR(STORAGE_FAILED, {"action", "read"},
                                        {"path", SC_F(SC_STR_FMT, SC_STR_ARG(sc_uri_without_query(path)))},
                                        {"reason", "it is too large"});
    to->n += e ? 0 : (size_t)size;
    s->close(s->self, f);
    return e;
}

struct sc_error *sc_remote_fetch(const struct sc_conf *conf, const char *path, struct sc_buf *to) {
    struct sc_conf own = {.below = conf};
    struct sc_str located = sc_str_c(path);
    const struct sc_storage *s = NULL;
    struct sc_stores *stores;
    SC_TRY(log_in(conf));
    SC_TRY(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), "/tmp"}, &stores));
    struct sc_error *e = add_site_files(stores, &own.mem, NULL, &own);
    if (!e)
        e = sc_storage_with_conf(&own.mem, sc_stores_root(stores), &own, NULL, &s);
    if (!e)
        e = s->remote->qualify(s->self, &own.mem, &located);
    if (!e)
        e = fetch(s, located, to);
    sc_stores_free(stores);
    sc_conf_free(&own);
    return e;
}
