#include "manager.h"

#include "roles/common/conf/java.h"
#include "roles/common/proto/environment.h"

#define OVERHEAD_FACTOR_PYTHON 0.4 /* Spark's for applications outside the JVM, whose workers share the limit */

const struct sc_manager_class *sc_manager_find(const char *master) {
    static const struct {
        const char *prefix;
        const struct sc_manager_class *manager;
    } managers[] = {
#define SC_MANAGER(prefix, symbol) {prefix, &(symbol)},
#include "managers.def"
#undef SC_MANAGER
    };
    for (size_t i = 0; i < SC_COUNTOF(managers); i++) {
        struct sc_str prefix = sc_str_c(managers[i].prefix);
        const bool is_open = sc_str_ends(prefix, SC_STR("://")) || sc_str_ends(prefix, SC_STR("["));
        if (is_open ? sc_str_starts(sc_str_c(master), prefix) : sc_str_eqc(prefix, master))
            return managers[i].manager;
    }
    return NULL;
}

struct sc_error *sc_executor_environment(struct sc_arena *a, const struct sc_conf *conf,
                                         const struct sc_executor_spec *spec, const char *app_id, uint32_t executor,
                                         struct sc_option **ret, uint32_t *ret_n) {
    const struct sc_str prefix = SC_STR("spark.executorEnv.");
    const char *const own[][2] = {
        {SC_ENV_DRIVER_HOST, spec->driver_host},
        {SC_ENV_DRIVER_PORT, sc_arena_printf(a, "%u", spec->driver_port)},
        {SC_ENV_APP_ID, app_id},
        {SC_ENV_EXECUTOR_ID, sc_arena_printf(a, "%u", executor)},
        {SC_ENV_CORES, sc_arena_printf(a, "%u", spec->cores)},
        {SC_ENV_MEMORY_BYTES, sc_arena_printf(a, "%" PRId64, sc_conf_executor_share(conf))},
        {SC_ENV_UNREACHABLE_MS, sc_arena_printf(a, "%" PRId64, sc_conf_int(conf, SC_K_SHUFFLE_UNREACHABLE))},
    };
    struct sc_option *v = SC_NEW_N(a, struct sc_option, SC_COUNTOF(own) + conf->values.n);
    uint32_t n = 0;
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < conf->values.n; i++) {
        const struct sc_map_entry *entry = &conf->values.entries[i];
        if (!entry->value || !sc_str_starts(entry->key, prefix))
            continue;
        struct sc_str name = sc_arena_str(a, sc_str_sub(entry->key, prefix.n, entry->key.n));
        SC_TRY_ALLOC(name.p);
        bool is_own = false;
        for (size_t k = 0; k < SC_COUNTOF(own); k++)
            is_own |= sc_str_eqc(name, own[k][0]);
        if (!name.n || is_own || memchr(name.p, '=', name.n))
            return SC_ERR(INVALID_ARGUMENT, {"what", SC_F(SC_STR_FMT, SC_STR_ARG(entry->key))},
                          {"reason", is_own ? "sparkc sets this variable" : "not a valid environment variable name"});
        v[n++] = (struct sc_option){name, sc_str_c(entry->value)};
    }
    for (size_t i = 0; i < SC_COUNTOF(own); i++) {
        SC_TRY_ALLOC(own[i][1]);
        v[n++] = (struct sc_option){sc_str_c(own[i][0]), sc_str_c(own[i][1])};
    }
    *ret = v;
    *ret_n = n;
    return NULL;
}

struct overhead_keys {
    enum sc_conf_key memory, overhead, factor, minimum;
};

static uint64_t overhead_bytes(const struct sc_conf *conf, struct overhead_keys keys, bool uses_python) {
    if (sc_conf_str(conf, keys.overhead))
        return (uint64_t)sc_conf_int(conf, keys.overhead);
    double factor = uses_python ? OVERHEAD_FACTOR_PYTHON : 0.1;
    if (sc_conf_str(conf, keys.factor))
        factor = sc_conf_double(conf, keys.factor);
    double mib = (double)(sc_conf_int(conf, keys.memory) >> 20) * factor;
    uint64_t bytes = mib > 0 ? (uint64_t)SC_MIN(mib, 1e12) << 20 : 0;
    return SC_MAX(bytes, (uint64_t)sc_conf_int(conf, keys.minimum));
}

uint64_t sc_driver_overhead_bytes(const struct sc_conf *conf, bool uses_python) {
    const struct overhead_keys keys = {SC_K_DRIVER_MEMORY, SC_K_DRIVER_OVERHEAD, SC_K_DRIVER_OVERHEAD_FACTOR,
                                       SC_K_DRIVER_MIN_OVERHEAD};
    return overhead_bytes(conf, keys, uses_python);
}

uint64_t sc_executor_overhead_bytes(const struct sc_conf *conf, bool uses_python) {
    const struct overhead_keys keys = {SC_K_EXECUTOR_MEMORY, SC_K_EXECUTOR_OVERHEAD, SC_K_EXECUTOR_OVERHEAD_FACTOR,
                                       SC_K_EXECUTOR_MIN_OVERHEAD};
    return overhead_bytes(conf, keys, uses_python);
}

uint64_t sc_executor_extra_bytes(const struct sc_conf *conf, bool uses_python) {
    const int64_t off_heap = sc_conf_bool(conf, SC_K_OFF_HEAP_ENABLED) ? sc_conf_int(conf, SC_K_OFF_HEAP_SIZE) : 0;
    const bool has_python = uses_python && sc_conf_str(conf, SC_K_PYSPARK_MEMORY);
    return (uint64_t)(off_heap >> 20 << 20) + (has_python ? (uint64_t)sc_conf_int(conf, SC_K_PYSPARK_MEMORY) : 0);
}
