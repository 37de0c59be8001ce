/* The settings of Spark 3.5 for Mesos, validated. Read-only once they are made. */
#ifndef SC_MESOS_SETTINGS_H
#define SC_MESOS_SETTINGS_H

#include <jansson.h>

#include "net/http/client/text.h"
#include "roles/common/proto/master_url.h"
#include "roles/driver/cluster/manager.h"

#define SC_MESOS_MILLI 1000 /* Mesos keeps three decimal places of a resource */

struct sc_mesos_settings {
    struct sc_text text; /* holds the strings */
    struct sc_master_address masters[SC_MASTERS_MAX];
    uint32_t n_masters;
    bool uses_tls;
    const char *ca_file, *authorization; /* may be NULL */
    const char *constraints;             /* "NAME:VALUE,VALUE;NAME:" */
    const char *binary;                  /* on the agents */
    int64_t milli_cpus, milli_mib;       /* of one task */
    sc_ms refuse_ms, refuse_unmet_ms, refuse_satisfied_ms, shutdown_ms;
    json_t *framework; /* a FrameworkInfo without its ID */
    json_t *task;      /* the members of a TaskInfo that all tasks share */
    json_t *uris, *key_variables;
};

/* mesos://HOST:PORT[,HOST:PORT]...; CONFIG_INVALID. */
struct sc_error *sc_mesos_masters(const char *url, struct sc_master_address ret[SC_MASTERS_MAX], uint32_t *ret_n);

/* *s is zeroed, and must be freed after an error too. */
struct sc_error *sc_mesos_settings_read(const struct sc_manager_context *c, const struct sc_executor_spec *spec,
                                        struct sc_mesos_settings *s);
void sc_mesos_settings_free(struct sc_mesos_settings *s);

#endif
