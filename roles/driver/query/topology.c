#include "topology.h"

#define LONG_TASKS_PER_SLOT 32 /* of the largest size: 4 GiB by default */

static double file_bytes(const struct sc_logical *n) {
    double bytes = 0;
    for (uint32_t i = 0; i < n->n_children; i++)
        bytes += file_bytes(n->children[i]);
    for (uint32_t i = 0; n->op == SC_L_RELATION && i < n->relation.n_splits; i++)
        if (!i || !sc_str_eq(n->relation.splits[i].path, n->relation.splits[i - 1].path))
            bytes += (double)n->relation.splits[i].file_size;
    return bytes;
}

void sc_topology_allow_growth(const struct sc_conf *conf, const struct sc_logical *plan, struct sc_topology *topology) {
    int64_t max_cores = sc_conf_int(conf, SC_K_CORES_MAX);
    if (topology->executors > 1 || sc_str_starts(sc_str_c(sc_conf_str(conf, SC_K_MASTER)), SC_STR("local")) ||
        sc_conf_int(conf, SC_K_EXECUTOR_INSTANCES) == 1 || (max_cores && max_cores <= topology->slots_each))
        return;
    double task_bytes = (double)sc_conf_int(conf, SC_K_MAX_PARTITION_BYTES);
    if (file_bytes(plan) > task_bytes * LONG_TASKS_PER_SLOT * topology->slots_each)
        topology->executors = 2;
}
