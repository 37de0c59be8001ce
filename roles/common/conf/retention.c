#include "retention.h"

#include "base/remote.h"
#include "base/vec.h"

#define PREFIX "fs.sparkc.retention."

struct sc_error *sc_retention_options_put(struct sc_conf *job, const struct sc_option *options, uint32_t n) {
    for (const struct sc_option *o = options; o < options + n; o++) {
        if (!sc_is_file_system_key(o->key))
            continue;
        const char *key = sc_arena_printf(&job->mem, PREFIX SC_STR_FMT, SC_STR_ARG(o->key));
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
        if (!sc_str_starts(all[i].key, SC_STR(PREFIX)))
            continue;
        const struct sc_option option = {sc_str_sub(all[i].key, strlen(PREFIX), all[i].key.n), all[i].value};
        SC_TRY_ALLOC(sc_vec_push(a, &options, option));
    }
    return sc_storage_with_options(a, storage, options.v, (uint32_t)options.n, cancel, ret);
}
