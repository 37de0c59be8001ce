#include "storage.h"

#include "base/remote.h"
#include "base/vec.h"

#define OWN_PREFIX "spark.sparkc.storage."
#define RETENTION_PREFIX "fs.sparkc.retention."

struct settings {
    struct sc_arena mem;
    SC_VEC(struct sc_setting) all;
};

bool sc_is_file_system_key(struct sc_str key) {
    return sc_str_starts(key, SC_STR("fs.")) || sc_str_starts(key, SC_STR("dfs.")) ||
           sc_str_starts(key, SC_STR("google.cloud.auth.")) || sc_str_ieqc(key, SC_MARK_SUCCESS_KEY) ||
           sc_str_ieqc(key, "hadoop.security.credential.provider.path");
}

/* The storage takes durations in milliseconds and sizes in bytes. What is neither stays, for it to refuse. */
static struct sc_error *add(struct settings *s, struct sc_str key, struct sc_str value) {
    bool is_duration = sc_str_ends(key, SC_STR("imeout")) || sc_str_eqc(key, OWN_PREFIX "leaseDuration") ||
                       (sc_str_starts(key, SC_STR("fs.s3a.")) && sc_str_ends(key, SC_STR(".interval")));
    int64_t number = 0;
    if ((is_duration && sc_parse_ms(value, 1, &number)) ||
        (sc_str_eqc(key, "dfs.blocksize") && sc_parse_bytes(value, 1, &number)))
        SC_TRY_ALLOC((value = sc_str_c(sc_arena_printf(&s->mem, "%" PRId64, number))).p);
    SC_TRY_ALLOC(sc_vec_push(&s->mem, &s->all, ((struct sc_setting){key, value})));
    return NULL;
}

/* The lowest layer first, since the last of equal keys counts. */
static struct sc_error *add_layers(struct settings *s, const struct sc_conf *conf) {
    if (!conf)
        return NULL;
    SC_TRY(add_layers(s, conf->below));
    for (uint32_t i = 0; i < conf->values.n; i++) {
        const struct sc_map_entry *entry = &conf->values.entries[i];
        size_t prefix = sc_str_starts(entry->key, SC_STR(SC_HADOOP_PREFIX)) ? strlen(SC_HADOOP_PREFIX) : 0;
        if (entry->value &&
            (prefix || sc_is_file_system_key(entry->key) || sc_str_starts(entry->key, SC_STR(OWN_PREFIX))))
            SC_TRY(add(s, sc_str_sub(entry->key, prefix, entry->key.n), sc_str_c(entry->value)));
    }
    return NULL;
}

struct sc_error *sc_storage_with_conf(struct sc_arena *a, const struct sc_storage *storage, const struct sc_conf *conf,
                                      const struct sc_cancel *cancel, const struct sc_storage **ret) {
    struct settings s = {0};
    *ret = storage;
    if (!storage || !storage->remote)
        return NULL;
    struct sc_error *e = add_layers(&s, conf);
    if (!e)
        e = storage->remote->bind(storage->self, a, s.all.v, s.all.n, cancel, ret);
    sc_arena_free(&s.mem);
    return e;
}

struct sc_error *sc_storage_with_options(struct sc_arena *a, const struct sc_storage *storage,
                                         const struct sc_option *options, uint32_t n, const struct sc_cancel *cancel,
                                         const struct sc_storage **ret) {
    struct settings s = {0};
    struct sc_error *e = NULL;
    *ret = storage;
    for (uint32_t i = 0; i < n && !e; i++)
        if (sc_is_file_system_key(options[i].key))
            e = add(&s, options[i].key, options[i].value);
    if (!e && s.all.n && storage->remote)
        e = storage->remote->bind(storage->self, a, s.all.v, s.all.n, cancel, ret);
    sc_arena_free(&s.mem);
    return e;
}

struct sc_error *sc_storage_setting(struct sc_arena *a, const struct sc_storage *storage, const char *key,
                                    struct sc_str *ret) {
    struct sc_arena scratch = {0};
    struct sc_setting *all = NULL;
    size_t n = 0;
    struct sc_error *e = storage->remote ? storage->remote->settings(storage->self, &scratch, false, &all, &n) : NULL;
    while (n && !sc_str_ieqc(all[n - 1].key, key))
        n--;
    *ret = n ? sc_arena_str(a, all[n - 1].value) : SC_STR("");
    sc_arena_free(&scratch);
    return e || ret->p ? e : sc_error_no_memory();
}

struct sc_error *sc_retention_options_put(struct sc_conf *job, const struct sc_option *options, uint32_t n) {
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_option *o = &options[i];
        if (!sc_is_file_system_key(o->key))
            continue;
        const char *key = sc_arena_printf(&job->mem, RETENTION_PREFIX SC_STR_FMT, SC_STR_ARG(o->key));
        SC_TRY_ALLOC(key);
        SC_TRY(sc_conf_set(job, sc_str_c(key), o->value, "the options of a table"));
    }
    return NULL;
}

struct sc_error *sc_retention_storage(struct sc_arena *a, const struct sc_storage *storage,
                                      const struct sc_cancel *cancel, const struct sc_storage **ret) {
    SC_VEC(struct sc_option) options = {0};
    struct sc_setting *all = NULL;
    size_t n = 0;
    if (storage->remote)
        SC_TRY(storage->remote->settings(storage->self, a, false, &all, &n));
    for (size_t i = 0; i < n; i++) {
        if (!sc_str_starts(all[i].key, SC_STR(RETENTION_PREFIX)))
            continue;
        const struct sc_option option = {sc_str_sub(all[i].key, strlen(RETENTION_PREFIX), all[i].key.n), all[i].value};
        SC_TRY_ALLOC(sc_vec_push(a, &options, option));
    }
    return sc_storage_with_options(a, storage, options.v, (uint32_t)options.n, cancel, ret);
}
