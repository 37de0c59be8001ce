/* A client's credential: fetched once for all threads, and again before it expires. */
#ifndef SC_STORE_CREDENTIALS_H
#define SC_STORE_CREDENTIALS_H

#include "client.h"

#define SC_METADATA_TIMEOUT_MS 1000 /* outside its cloud, a metadata address may never answer */
#define SC_METADATA_SLOW_MS 5000    /* for one that is known to be there */
/* How long a service is waited for that settings name, and that of the machine's own cloud: both may start after a pod.
 */
#define SC_METADATA_ARRIVAL_MS 10000
#define SC_OWN_CLOUD_ARRIVAL_MS 60000

struct sc_credential {
    const char *id, *secret, *token; /* what each means is the backend's; NULL: none */
    int64_t expires_us;              /* since 1970; 0: never */
};

/* Its results lie in c->text. */
typedef struct sc_error *sc_credential_source(struct sc_remote_call *c, struct sc_credential *ret);

struct sc_credential_cache *sc_credential_cache_new(void); /* NULL: out of memory */
/* One more reference, for another client. Both are called under the lock of the table of clients. */
struct sc_credential_cache *sc_credential_cache_share(struct sc_credential_cache *cache);
void sc_credential_cache_free(struct sc_credential_cache *cache);
/* Before any use: it begins with a copy of `first`, and `source` takes the place of every caller's `fetch`. */
struct sc_error *sc_credential_cache_seed(struct sc_credential_cache *cache, struct sc_credential first,
                                          sc_credential_source *source);

/* A copy in c->text. */
struct sc_error *sc_credential_get(struct sc_remote_call *c, sc_credential_source *fetch, struct sc_credential *ret);
/* What the cache holds, however old; all NULL if nothing. */
void sc_credential_peek(struct sc_remote_call *c, struct sc_credential *ret);
/* The server has rejected the one that c got last. */
void sc_credential_expire(struct sc_remote_call *c);

/* ---- for sources ---- */

/* A request to a service that issues credentials; `setting` names its address. A refusal is STORAGE_DENIED. */
struct sc_error *sc_credential_request(struct sc_remote_call *c, const char *setting, struct sc_remote_operation *o);
struct sc_remote_operation sc_form_operation(const char *url, const char *form);
/* The access token of an OAuth 2.0 response. */
struct sc_error *sc_oauth_request(struct sc_remote_call *c, const char *setting, struct sc_remote_operation *o,
                                  struct sc_credential *ret);
/* Without whitespace around it. */
struct sc_error *sc_credential_read_file(struct sc_remote_call *c, const char *setting, const char *path,
                                         const char **ret);
/* Whether the firmware's `field` in /sys/class/dmi/id begins with a cloud's `name`. */
bool sc_machine_is_of(struct sc_text *t, const char *field, const char *name);
/* What follows the last dot: users name a provider by its Java class. */
const char *sc_class_name(const char *qualified);

json_t *sc_json_of(struct sc_str text); /* NULL if it is not JSON; json_decref frees it */
const char *sc_json_text(struct sc_text *t, const json_t *object,
                         const char *key); /* a copy; NULL if absent or empty */

#endif
