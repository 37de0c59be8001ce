/* Temporary credentials become the keys of one bucket or container, which take precedence over the session's. */
#include "base/uri.h"
#include "net/store/store.h"
#include "private.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/storage/path.h"

#define AUTHORITY_BYTES_MAX 160u /* so that its keys fit SC_F */
#define SETTINGS_PROVIDER "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider"

struct grant {
    const struct sc_unity *u;
    const char *action;
    const struct sc_json_tree *json;
    struct sc_vended *vended;
};

/* An empty value hides the session's. */
static struct sc_error *put(const struct grant *g, const char *key, struct sc_str value) {
    if (value.n && memmem(value.p, value.n, "${", 2))
        return sc_unity_failure(g->u, g->action, SC_F("the value for %s refers to a variable", key));
    return sc_options_append(g->u->x->a, &g->vended->options, &g->vended->n_options, sc_str_c(key),
                             value.n ? value : SC_STR(""));
}

/* Without it, the session's own identity would silently be used. */
static struct sc_error *put_required(const struct grant *g, const char *key, const char *group, const char *member) {
    const struct sc_str value = sc_json_get_text(sc_json_get(g->json, group), member);
    return value.n ? put(g, key, value)
                   : sc_unity_failure(g->u, g->action,
                                      SC_F("the response has no %s.%s; give the server a credential for the location",
                                           group, member));
}

static struct sc_error *use_s3(const struct grant *g, const char *bucket) {
    const char *group = "aws_temp_credentials";
    SC_TRY(put_required(g, SC_F("fs.s3a.bucket.%s.access.key", bucket), group, "access_key_id"));
    SC_TRY(put_required(g, SC_F("fs.s3a.bucket.%s.secret.key", bucket), group, "secret_access_key"));
    SC_TRY(put(g, SC_F("fs.s3a.bucket.%s.session.token", bucket),
               sc_json_get_text(sc_json_get(g->json, group), "session_token")));
    return put(g, SC_F("fs.s3a.bucket.%s.aws.credentials.provider", bucket), SC_STR(SETTINGS_PROVIDER));
}

static struct sc_error *use_azure(const struct grant *g, const char *container, const char *host) {
    SC_TRY(put_required(g, SC_F("fs.azure.sas.%s.%s", container, host), "azure_user_delegation_sas", "sas_token"));
    return put(g, SC_F("fs.azure.account.auth.type.%s", host), SC_STR("SAS"));
}

static bool is_any(struct sc_str scheme, const char *a, const char *b) {
    return sc_str_ieqc(scheme, a) || sc_str_ieqc(scheme, b);
}

static struct sc_error *use(const struct grant *g, const char *location) {
    SC_TRY_ALLOC(location);
    const struct sc_uri uri = sc_uri_split(location);
    if (!uri.host.n)
        return NULL;
    if (uri.authority.n > AUTHORITY_BYTES_MAX)
        return sc_unity_failure(g->u, g->action, "the name of the bucket is too long");
    const char *host = SC_F(SC_STR_FMT, SC_STR_ARG(uri.host));
    if (is_any(uri.scheme, "s3", "s3a") || sc_str_ieqc(uri.scheme, "s3n"))
        return use_s3(g, host);
    if (is_any(uri.scheme, "abfs", "abfss") || is_any(uri.scheme, "wasb", "wasbs"))
        return use_azure(g, SC_F("%.*s", (int)uri.user.n, uri.user.n ? uri.user.p : ""), host);
    return sc_str_ieqc(uri.scheme, "gs") ? put_required(g, SC_STORE_GCS_TOKEN, "gcp_oauth_token", "oauth_token") : NULL;
}

/* Also for a location that needs no keys, since this is where the server checks the user's privileges. */
static struct sc_error *request(const struct sc_unity *u, const char *purpose, const char *resource,
                                struct sc_buf *body, struct sc_str location, struct sc_vended *ret) {
    const char *action =
        sc_arena_printf(u->x->a, "get credentials to %s " SC_STR_FMT " from", purpose, SC_STR_ARG(location));
    struct sc_unity_reply reply;
    body->failed |= !action;
    SC_TRY(
        sc_unity_send(u, (struct sc_web_service_request){action, "POST", resource, .only_reads = true}, body, &reply));
    SC_TRY(sc_unity_require_done(u, action, &reply));
    *ret = (struct sc_vended){.expiry_ms = sc_json_get_integer(reply.json, "expiration_time", 0)};
    return use(&(struct grant){u, action, reply.json, ret}, sc_arena_str(u->x->a, location).p);
}

struct sc_error *sc_unity_table_credentials(const struct sc_unity *u, struct sc_str id, struct sc_str location,
                                            enum sc_access access, struct sc_vended *ret) {
    const bool writes = access == SC_ACCESS_WRITE && !sc_trial_directory(u->x->reader.storage);
    struct sc_buf b = {0};
    if (sc_unity_is_of_trial(id))
        return sc_unity_path_credentials(u, location, ret);
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "table_id", id);
    sc_json_string(&b, "operation", writes ? "READ_WRITE" : "READ");
    sc_json_close(&b, '}');
    return request(u, writes ? "write" : "read", "/temporary-table-credentials", &b, location, ret);
}

struct sc_error *sc_unity_path_credentials(const struct sc_unity *u, struct sc_str location, struct sc_vended *ret) {
    const struct sc_str url = sc_unity_url(u->x->a, location);
    struct sc_buf b = {0};
    const struct sc_str trial = sc_str_c(sc_trial_directory(u->x->reader.storage));
    SC_TRY_ALLOC(url.p);
    *ret = (struct sc_vended){0};
    if (trial.n && (!sc_uri_root(location).n || sc_path_is_within(location, trial, NULL)))
        return NULL;
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "url", url);
    sc_json_string(&b, "operation", trial.n ? "PATH_READ" : "PATH_CREATE_TABLE");
    sc_json_close(&b, '}');
    return request(u, "create a table at", "/temporary-path-credentials", &b, location, ret);
}
