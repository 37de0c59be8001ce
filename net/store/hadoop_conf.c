/* Hadoop's configuration files. */
#include <errno.h>

#include "base/settings/protections.h"
#include "base/map.h"
#include "net/http/client/xml.h"
#include "private.h"

#define INCLUDE_DEPTH_MAX 8
#define INCLUDES_MAX 256u

struct configuration {
    struct sc_stores *stores;
    const char *directory;
    struct sc_text text;
    struct sc_map values; /* name to text */
    uint32_t n_files;
};

static struct sc_error *invalid(const char *path, const char *reason) {
    return SC_ERR(STORAGE_SETTING, {"action", "read"}, {"path", path},
                  {"reason", SC_F("%s; correct it, or remove it", reason)});
}

static struct sc_error *read_file(struct configuration *x, const char *name, int depth, bool may_be_missing);

static struct sc_error *read_elements(struct configuration *x, const struct sc_element *parent, int depth) {
    for (const struct sc_element *e = parent->child; e; e = e->next) {
        struct sc_str name = sc_str_trim(sc_element_text(e, "name"));
        if (!strcmp(e->name, "configuration"))
            SC_TRY(read_elements(x, e, depth));
        else if (!strcmp(e->name, "include"))
            SC_TRY(read_file(x, e->href.p, depth + 1, sc_element_child(e, "fallback") != NULL));
        else if (name.n &&
                 !sc_map_put(&x->text.mem, &x->values, name, (void *)(uintptr_t)sc_element_text(e, "value").p))
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *read_file(struct configuration *x, const char *name, int depth, bool may_be_missing) {
    name += strncmp(name, "file://", strlen("file://")) ? 0 : strlen("file://");
    const char *path = name[0] == '/' ? name : sc_text_printf(&x->text, "%s/%s", x->directory, name);
    const struct sc_element *root;
    struct sc_str content;
    if (depth > INCLUDE_DEPTH_MAX || ++x->n_files > INCLUDES_MAX)
        return invalid(path, "it is included too deeply or too often");
    int failure = sc_text_read_file(&x->text, path, &content);
    if (failure)
        return (failure == ENOENT || failure == ENOTDIR) && may_be_missing ? NULL : invalid(path, strerror(failure));
    SC_TRY(sc_element_parse(&x->stores->libraries, &x->text, content, &root));
    if (!root || strcmp(root->name, "configuration") != 0)
        return invalid(path, "it is not a valid Hadoop configuration");
    return read_elements(x, root, depth);
}

static const char *value_of(const void *values, struct sc_str key) {
    return sc_map_get(values, key);
}

/* The files also hold the daemons' settings, and their passwords. */
static bool concerns_clients(struct sc_str key) {
    static const char *const prefixes[] = {
        "fs.",
        "google.cloud.auth.",
        "hadoop.security.authentication",
        "hadoop.security.credential.provider.path",
        "hadoop.security.token.service.use_ip",
        "dfs.data.transfer.protection",
        "dfs.encrypt.data.transfer",
        "dfs.blocksize",
        "dfs.client.failover.max.attempts",
        "dfs.client.failover.sleep.",
        "dfs.http.client.failover.",
        "dfs.ha.namenodes.",
        "dfs.http.policy",
        "dfs.namenode.http",
        "dfs.namenode.rpc-address",
        "dfs.replication",
        "hadoop.rpc.protection",
        "mapreduce.fileoutputcommitter.marksuccessfuljobs",
        "mapreduce.input.fileinputformat.input.dir.recursive",
        "mapred.input.dir.recursive",
        "yarn.resourcemanager.address",
        "yarn.resourcemanager.connect.max-wait.ms",
        "yarn.resourcemanager.ha.enabled",
        "yarn.resourcemanager.ha.rm-ids",
        "yarn.resourcemanager.hostname",
        "yarn.resourcemanager.principal",
        "yarn.resourcemanager.scheduler.address",
#define SC_METASTORE_KEY(key) key,
#include "base/settings/metastore_keys.def"
#undef SC_METASTORE_KEY
    };
    for (size_t i = 0; i < SC_COUNTOF(prefixes); i++)
        if (sc_str_starts(key, sc_str_c(prefixes[i])))
            return true;
    return sc_protection_find(SC_PROTECTS_PARQUET, key) || sc_protection_find(SC_PROTECTS_ORC, key);
}

static struct sc_error *read_all(struct configuration *x, const char *only, const char *prefix, struct sc_arena *a,
                                 struct sc_setting **ret, size_t *ret_n) {
    static const char *const files[] = {"core-site.xml", "hdfs-site.xml", "yarn-site.xml", SC_HIVE_SITE};
    for (size_t i = 0; i < SC_COUNTOF(files); i++)
        if (!only || !strcmp(files[i], only))
            SC_TRY(read_file(x, files[i], 0, true));
    SC_TRY_ALLOC(*ret = SC_NEW_N(a, struct sc_setting, x->values.n));
    for (uint32_t i = 0; i < x->values.n; i++) {
        const struct sc_map_entry *entry = &x->values.entries[i];
        if (!entry->value || !(prefix ? sc_str_starts(entry->key, sc_str_c(prefix)) : concerns_clients(entry->key)))
            continue;
        struct sc_str key = sc_str_eqc(entry->key, "fs.default.name") ? SC_STR("fs.defaultFS") : entry->key;
        const struct sc_setting copy = {
            sc_arena_str(a, key),
            sc_arena_str(a, sc_str_trim(sc_str_c(sc_expand_variables(&x->text, entry->value, value_of, &x->values))))};
        if (!copy.key.p || !copy.value.p || x->text.failed)
            return sc_error_no_memory();
        (*ret)[(*ret_n)++] = copy;
    }
    return NULL;
}

struct sc_error *sc_stores_read_hadoop_conf(struct sc_stores *s, struct sc_arena *a, const char *directory,
                                            const char *only, const char *prefix, struct sc_setting **ret,
                                            size_t *ret_n) {
    struct configuration x = {s, directory};
    *ret_n = 0;
    struct sc_error *e = read_all(&x, only, prefix, a, ret, ret_n);
    sc_arena_free(&x.text.mem);
    return e;
}
