#include "profile.h"

#include "step.h"

#define CPUS_MAX 4096

static struct sc_error *check_executor_request(const struct sc_conf *conf, const char *name, int64_t amount) {
    if (!strcmp(name, "cores") && amount == sc_conf_int(conf, SC_K_EXECUTOR_CORES))
        return NULL;
    if (!strcmp(name, "memory") && amount == sc_conf_int(conf, SC_K_EXECUTOR_MEMORY) >> 20)
        return NULL;
    return SC_ERR(UNSUPPORTED_FEATURE,
                  {"feature", SC_F("the executor request %.40s=%" PRId64 " in a resource profile (all executors have "
                                   "spark.executor.cores and spark.executor.memory)",
                                   name, amount)});
}

static struct sc_error *read_task_request(const char *name, double amount, int32_t *ret_cpus) {
    if (strcmp(name, "cpus") != 0 || !(amount >= 1 && amount <= CPUS_MAX) || amount > (int32_t)amount)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("the task request %.40s=%g in a resource profile (a task can request only "
                                       "cpus, an integer from 1 to %d)",
                                       name, amount, CPUS_MAX)});
    *ret_cpus = (int32_t)amount;
    return NULL;
}

struct sc_error *sc_profile_id(const struct sc_conf *conf, const Connect__ResourceProfile *m, int32_t *ret) {
    *ret = 0;
    if (!m)
        return sc_plan_invalid("a resource profile is missing");
    for (size_t i = 0; i < m->n_executor_resources; i++) {
        const Connect__ResourceProfile__ExecutorResourcesEntry *entry = m->executor_resources[i];
        if (!entry->key || !entry->value)
            return sc_plan_invalid("an executor request is incomplete");
        SC_TRY(check_executor_request(conf, entry->key, entry->value->amount));
    }
    for (size_t i = 0; i < m->n_task_resources; i++) {
        const Connect__ResourceProfile__TaskResourcesEntry *entry = m->task_resources[i];
        if (!entry->key || !entry->value)
            return sc_plan_invalid("a task request is incomplete");
        SC_TRY(read_task_request(entry->key, entry->value->amount, ret));
    }
    return NULL;
}

struct sc_error *sc_profile_cpus(int32_t id, uint32_t *ret) {
    *ret = (uint32_t)id;
    return *ret <= CPUS_MAX ? NULL : sc_plan_invalid(SC_F("there is no resource profile %" PRId32, id));
}
