/* The settings of YARN, checked: a bad one is CONFIG_INVALID. Results are in `a`, or borrowed from `conf`. */
#ifndef SC_YARN_SETTINGS_H
#define SC_YARN_SETTINGS_H

#include "resource_manager.h"
#include "roles/driver/cluster/manager.h"

struct sc_error *sc_yarn_invalid_setting(const char *key, struct sc_str value, const char *reason);
/* NULL if it is unset or empty. */
const char *sc_yarn_setting(const struct sc_conf *conf, const char *key);

/* New orders with what sc_yarn_client needs. With Kerberos it needs a ticket, or HADOOP_USER_NAME. */
struct sc_error *sc_yarn_read_cluster(const struct sc_conf *conf, struct sc_arena *a, Sc__Yarn__Orders **ret);
/* Adds what the master needs of the settings. */
struct sc_error *sc_yarn_read_master(const struct sc_conf *conf, bool has_driver, struct sc_arena *a,
                                     Sc__Yarn__Orders *orders);
/* All but the ID and the master's launch context. */
struct sc_error *sc_yarn_read_submission(const struct sc_conf *conf, const char *name, bool has_driver,
                                         struct sc_arena *a, Yarn__Submission **ret);
struct sc_error *sc_yarn_preserves_staging(const struct sc_conf *conf, bool *ret);
Yarn__Resource sc_yarn_executor_size(const struct sc_manager_context *c, uint32_t cores, uint64_t memory_bytes);

struct sc_yarn_renewal_settings {
    const char *file_systems; /* comma-separated */
    double ratio;             /* of the life of tokens, after which new ones are obtained */
    bool has_keytab, renews;
};
struct sc_error *sc_yarn_read_renewal(const struct sc_conf *conf, struct sc_yarn_renewal_settings *ret);

#endif
