/* Where a bucket is and what its requests carry, from the connector's settings. */
#include "base/uri.h"
#include "gcs.h"
#include "net/http/client/crypto.h"
#include "net/store/protection.h"
#include "net/store/store.h"
#include "net/store/vended_client.h"

#define ENDPOINT "https://storage.googleapis.com"
#define KEY_BYTES 32u

static const struct sc_retry_keys retries = {"fs.gs.http.max.retry", NULL, NULL, 500, 30000};

static void read_endpoint(struct sc_remote_client *client, struct sc_gcs *g) {
    const char *endpoint = sc_remote_setting(client, "fs.gs.storage.root.url");
    const char *proxy = sc_remote_setting(client, "fs.gs.proxy.address");
    endpoint = endpoint ? endpoint : sc_remote_variable(client, "STORAGE_EMULATOR_HOST");
    struct sc_str root = sc_str_c(endpoint ? endpoint : ENDPOINT);
    root.n -= sc_str_ends(root, SC_STR("/"));
    g->root =
        sc_text_printf(&client->text, "%s" SC_STR_FMT, sc_uri_has_scheme(root.p) ? "" : "http://", SC_STR_ARG(root));
    if (proxy)
        client->route.proxy = sc_text_printf(&client->text, "%s%s", sc_uri_has_scheme(proxy) ? "" : "http://", proxy);
    client->route.proxy_user = sc_remote_setting(client, "fs.gs.proxy.username");
    client->route.proxy_password = sc_remote_setting(client, "fs.gs.proxy.password");
}

static struct sc_error *read_encryption(struct sc_remote_call *c, struct sc_gcs *g) {
    const char *given_hash = sc_remote_setting(c->client, "fs.gs.encryption.key.hash");
    unsigned char hash[SC_SHA256_BYTES];
    struct sc_str key;
    g->key = sc_remote_setting(c->client, "fs.gs.encryption.key");
    if (!g->key && !given_hash && !sc_remote_setting(c->client, "fs.gs.encryption.algorithm"))
        return NULL;
    if (!g->key || !sc_text_from_base64(&c->text, sc_str_c(g->key), &key) || key.n != KEY_BYTES)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "encryption requires fs.gs.encryption.key to be %u bytes in base64", KEY_BYTES);
    SC_TRY(sc_sha256(c->client->libraries, key, hash));
    g->key_hash = sc_text_base64(&c->client->text, hash, sizeof hash);
    if (given_hash && strcmp(given_hash, g->key_hash) != 0)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "fs.gs.encryption.key.hash is not the SHA-256 of fs.gs.encryption.key");
    return NULL;
}

static bool lists_bucket(const struct sc_remote_client *client) {
    struct sc_str rest = sc_str_c(sc_remote_setting(client, "fs.gs.requester.pays.buckets"));
    for (struct sc_str name; sc_text_next(&rest, ',', &name);)
        if (sc_str_eqc(name, client->authority))
            return true;
    return false;
}

static struct sc_error *read_payer(struct sc_remote_call *c, struct sc_gcs *g) {
    struct sc_str mode = sc_str_c(sc_remote_setting(c->client, "fs.gs.requester.pays.mode"));
    bool is_custom = sc_str_ieqc(mode, "CUSTOM");
    if (!mode.n || sc_str_ieqc(mode, "DISABLED") || (is_custom && !lists_bucket(c->client)))
        return NULL;
    g->pays = is_custom || sc_str_ieqc(mode, "ENABLED");
    if (!g->pays && !sc_str_ieqc(mode, "AUTO"))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "fs.gs.requester.pays.mode must be AUTO, CUSTOM, DISABLED or ENABLED");
    g->payer = sc_remote_setting(c->client, "fs.gs.requester.pays.project.id");
    g->payer = g->payer ? g->payer : sc_remote_setting(c->client, "fs.gs.project.id");
    if (g->pays && !g->payer)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "fs.gs.requester.pays.mode requires fs.gs.requester.pays.project.id");
    return NULL;
}

struct sc_error *sc_gcs_open(struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    struct sc_gcs *g = SC_NEW(&client->text.mem, struct sc_gcs);
    SC_TRY_ALLOC(client->state = g);
    client->endpoint_setting = "fs.gs.storage.root.url";
    client->credential_settings = "fs.gs.auth.* or GOOGLE_APPLICATION_CREDENTIALS, and the account's roles";
    if (!*client->authority)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "it names no bucket");
    SC_TRY(sc_store_call_refuse_settings(c, sc_remote_setting, "", SC_PROTECTS_GCS));
    read_endpoint(client, g);
    SC_TRY(sc_retry_read_keys(c, sc_remote_setting, "", &retries, &client->retries.failed));
    client->retries.throttled = client->retries.failed;
    SC_TRY(read_encryption(c, g));
    SC_TRY(sc_vended_open(c, SC_STORE_GCS_TOKEN));
    return read_payer(c, g);
}
