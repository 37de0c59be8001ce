/* Where a container is: abfs[s]://CONTAINER@ACCOUNT.dfs.SUFFIX and wasb[s]://CONTAINER@ACCOUNT.blob.SUFFIX. */
#include "azure.h"
#include "base/uri.h"
#include "net/store/protection.h"
#include "net/store/vended_client.h"

#define SERVICE_UMASK 027u /* of what the Blob API creates in a hierarchical namespace */

static const struct sc_retry_keys retries = {"fs.azure.io.retry.max.retries", "fs.azure.io.retry.min.backoff.interval",
                                             "fs.azure.io.retry.max.backoff.interval", 500, 25000};

const char *sc_azure_setting(const struct sc_remote_client *client, const char *key) {
    const struct sc_azure *z = client->state;
    for (size_t i = 0; i < SC_COUNTOF(z->hosts); i++) {
        const char *own = sc_remote_setting(client, SC_F("%s.%s", key, z->hosts[i]));
        if (own)
            return own;
    }
    return sc_remote_setting(client, key);
}

static const char *connection_value(struct sc_remote_call *c, const char *name) {
    struct sc_str rest = sc_str_c(sc_remote_variable(c->client, "AZURE_STORAGE_CONNECTION_STRING"));
    for (struct sc_str pair, key; sc_text_next(&rest, ';', &pair);)
        if (sc_text_next(&pair, '=', &key) && sc_str_ieqc(key, name) && pair.n)
            return sc_text_copy(&c->text, pair);
    return NULL;
}

const char *sc_azure_connection_value(struct sc_remote_call *c, const char *name) {
    const char *account = connection_value(c, "AccountName");
    const struct sc_azure *z = c->client->state;
    return account && !strcmp(account, z->account) ? connection_value(c, name) : NULL;
}

/* Both APIs reach the same data, and the Blob API works with and without a hierarchical namespace. */
static void name_hosts(struct sc_text *t, struct sc_azure *z, const char *host) {
    static const char *const services[] = {".dfs.", ".blob."};
    z->hosts[0] = z->hosts[1] = host;
    for (size_t i = 0; i < SC_COUNTOF(services); i++) {
        const char *at = strstr(host, services[i]);
        if (at)
            z->hosts[!i] =
                sc_text_printf(t, "%.*s%s%s", (int)(at - host), host, services[!i], at + strlen(services[i]));
    }
}

static struct sc_error *read_endpoint(struct sc_remote_call *c, struct sc_azure *z) {
    struct sc_remote_client *client = c->client;
    const char *endpoint = sc_azure_setting(client, "fs.azure.abfs.endpoint");
    const char *always = sc_azure_setting(client, "fs.azure.always.use.https");
    bool is_plain = (!strcmp(client->scheme, "wasb") && !sc_setting_is_true(always)) ||
                    (!strcmp(client->scheme, "abfs") && sc_setting_is_false(always));
    endpoint = endpoint ? endpoint : sc_azure_connection_value(c, "BlobEndpoint");
    endpoint = endpoint ? endpoint : z->hosts[1];
    bool has_scheme = sc_uri_has_scheme(endpoint);
    if (!has_scheme)
        endpoint = sc_text_printf(&c->text, "%s://%s", is_plain ? "http" : "https", endpoint);
    struct sc_str origin = sc_uri_root(sc_str_c(endpoint));
    struct sc_str base = sc_str_c(endpoint + origin.n);
    const char *host = sc_uri_split(endpoint).authority.p;
    base.n -= sc_str_ends(base, SC_STR("/"));
    /* An address cannot begin with the account's name, so the path does. */
    bool is_address =
        strspn(host, "0123456789.") >= strcspn(host, ":/") || !strncmp(host, "localhost", strlen("localhost"));
    z->origin = sc_text_copy(&client->text, origin);
    z->base =
        !base.n && is_address ? sc_text_printf(&client->text, "/%s", z->account) : sc_text_copy(&client->text, base);
    z->token_origin =
        has_scheme ? z->origin : sc_text_printf(&client->text, "https://%.*s", (int)strcspn(host, "/"), host);
    if (!sc_setting_is_true(always))
        return NULL;
    return sc_store_call_require_tls(c, z->origin, "despite fs.azure.always.use.https, data", "fs.azure.abfs.endpoint");
}

/* The Blob API cannot set permissions, which only ABFS gives files, and only in a hierarchical namespace. */
static struct sc_error *read_umask(struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    unsigned umask;
    if (client->scheme[0] != 'a' || sc_setting_is_false(sc_azure_setting(client, "fs.azure.account.hns.enabled")))
        return NULL;
    SC_TRY(sc_store_call_umask(c, &umask));
    if (umask & ~SERVICE_UMASK)
        client->unwritable =
            SC_UMASK_KEY " is stricter than 027, which the service applies and which cannot be changed; "
                         "set it to 027 and use a default ACL, or for an account without a hierarchical namespace set "
                         "fs.azure.account.hns.enabled to false";
    return NULL;
}

static struct sc_error *open_vended(struct sc_remote_call *c, const struct sc_azure *z) {
    if (!sc_str_ieqc(sc_str_c(sc_azure_setting(c->client, "fs.azure.account.auth.type")), "SAS"))
        return NULL;
    for (size_t i = 0; i < SC_COUNTOF(z->hosts); i++) {
        const char *key = SC_F("fs.azure.sas.%s.%s", z->container, z->hosts[i]);
        if (sc_remote_setting(c->client, key))
            return sc_vended_open(c, key);
    }
    return NULL;
}

struct sc_error *sc_azure_open(struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    struct sc_azure *z = SC_NEW(&client->text.mem, struct sc_azure);
    const char *at = strchr(client->authority, '@');
    SC_TRY_ALLOC(client->state = z);
    client->endpoint_setting = client->scheme[0] == 'a' ? "the account's name, fs.azure.abfs.endpoint, and that the "
                                                          "network reaches the account's blob endpoint besides dfs"
                                                        : "the account's name and fs.azure.abfs.endpoint";
    client->credential_settings =
        "fs.azure.account.key, fs.azure.sas.* or fs.azure.account.oauth2.*, and the account's roles";
    if (!at || at == client->authority || !at[1])
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "it is not of the form %s://CONTAINER@ACCOUNT.%s.core.windows.net/PATH",
                                  client->scheme, client->scheme[0] == 'a' ? "dfs" : "blob");
    z->container = sc_text_copy(&client->text, (struct sc_str){client->authority, (size_t)(at - client->authority)});
    z->account = sc_text_copy(&client->text, (struct sc_str){at + 1, strcspn(at + 1, ".")});
    name_hosts(&client->text, z, at + 1);
    SC_TRY(sc_store_call_refuse_settings(c, sc_azure_setting, "", SC_PROTECTS_AZURE));
    SC_TRY(read_umask(c));
    SC_TRY(sc_retry_read_keys(c, sc_azure_setting, "", &retries, &client->retries.failed));
    client->retries.throttled = client->retries.failed;
    SC_TRY(open_vended(c, z));
    return read_endpoint(c, z);
}
