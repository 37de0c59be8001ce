/* Private to the directory: the setting with which stores renew a vended credential, in any process. Threading and
 * memory are those of rest.h. */
#ifndef SC_ICEBERG_REST_RENEWAL_H
#define SC_ICEBERG_REST_RENEWAL_H

#include "net/store/vended.h"
#include "rest.h"

/* One credential of a LoadTableResult. */
struct sc_iceberg_rest_credential {
    const char *key;                   /* the file system key of its id, or else of its token */
    const char *option_prefix;         /* of refresh-credentials-enabled and refresh-credentials-endpoint */
    struct sc_vended_parts properties; /* as in sc_vended_renewal */
    const struct sc_json_tree *source; /* which has those */
    const char *path;                  /* that it was chosen for */
};

struct sc_iceberg_rest_loaded {
    const struct sc_iceberg_rest *rest; /* before the table's config is merged into its options */
    const struct sc_namespace *ns;
    const struct sc_table *table;
    const struct sc_json_tree *result;
};

/* Appends the setting to v's options, unless it is there, renewal is turned off, or the credential is permanent. */
struct sc_error *sc_iceberg_rest_add_renewal(const struct sc_iceberg_rest_loaded *loaded,
                                             const struct sc_iceberg_rest_credential *credential,
                                             struct sc_iceberg_version *v);

#endif
