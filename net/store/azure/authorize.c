/* A credential has the account's key as its `secret`, a shared access signature as its `id`, or an OAuth `token`. */
#include <time.h>

#include "azure.h"
#include "net/http/client/crypto.h"
#include "net/store/protection.h"

#define API_VERSION "2021-08-06"
#define AUTHORITY "https://login.microsoftonline.com/"
#define MANAGED_IDENTITY "http://169.254.169.254/metadata/identity/oauth2/token"
#define RESOURCE "https%3A%2F%2Fstorage.azure.com%2F"
#define OAUTH "fs.azure.account.oauth2."

/* ---- Microsoft Entra ID ---- */

static const char *setting_or_variable(struct sc_remote_call *c, const char *key, const char *variable) {
    const char *value = sc_azure_setting(c->client, key);
    return value ? value : sc_remote_variable(c->client, variable);
}

static struct sc_error *ask_authority(struct sc_remote_call *c, const char *proof, struct sc_credential *ret) {
    struct sc_text *t = &c->text;
    const char *id = setting_or_variable(c, OAUTH "client.id", "AZURE_CLIENT_ID");
    const char *url = sc_azure_setting(c->client, OAUTH "client.endpoint");
    const char *tenant = setting_or_variable(c, OAUTH "msi.tenant", "AZURE_TENANT_ID");
    const char *authority = setting_or_variable(c, OAUTH "msi.authority", "AZURE_AUTHORITY_HOST");
    authority = authority ? authority : AUTHORITY;
    if (!url && tenant)
        url = sc_text_printf(t, "%s%s%s/oauth2/v2.0/token", authority,
                             sc_str_ends(sc_str_c(authority), SC_STR("/")) ? "" : "/", tenant);
    if (!id || !url)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "OAuth requires " OAUTH "client.id and " OAUTH "client.endpoint");
    const char *audience = strstr(url, "/oauth2/v2.0/") ? "scope=" RESOURCE ".default" : "resource=" RESOURCE;
    struct sc_remote_operation o =
        sc_form_operation(url, sc_text_printf(t, "grant_type=client_credentials&client_id=%s&%s&%s",
                                              sc_text_encode(t, sc_str_c(id)), audience, proof));
    return sc_oauth_request(c, OAUTH "client.endpoint", &o, ret);
}

static struct sc_error *from_client_secret(struct sc_remote_call *c, struct sc_credential *ret) {
    const char *secret = setting_or_variable(c, OAUTH "client.secret", "AZURE_CLIENT_SECRET");
    if (!secret)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "ClientCredsTokenProvider requires " OAUTH "client.secret");
    return ask_authority(c, sc_text_printf(&c->text, "client_secret=%s", sc_text_encode(&c->text, sc_str_c(secret))),
                         ret);
}

static struct sc_error *from_workload_identity(struct sc_remote_call *c, struct sc_credential *ret) {
    const char *file = setting_or_variable(c, OAUTH "token.file", "AZURE_FEDERATED_TOKEN_FILE");
    const char *token;
    SC_TRY(sc_credential_read_file(c, OAUTH "token.file",
                                   file ? file : "/var/run/secrets/azure/tokens/azure-identity-token", &token));
    return ask_authority(c,
                         sc_text_printf(&c->text, "client_assertion_type=%s&client_assertion=%s",
                                        "urn%3Aietf%3Aparams%3Aoauth%3Aclient-assertion-type%3Ajwt-bearer",
                                        sc_text_encode(&c->text, sc_str_c(token))),
                         ret);
}

static struct sc_error *from_managed_identity(struct sc_remote_call *c, struct sc_credential *ret) {
    const char *endpoint = sc_azure_setting(c->client, OAUTH "msi.endpoint");
    const char *id = setting_or_variable(c, OAUTH "client.id", "AZURE_CLIENT_ID");
    struct sc_remote_operation o = {.request = {"GET", .bypasses_proxy = true}};
    o.request.url =
        sc_text_printf(&c->text, "%s?api-version=2018-02-01&resource=%s%s%s", endpoint ? endpoint : MANAGED_IDENTITY,
                       RESOURCE, id ? "&client_id=" : "", sc_text_encode(&c->text, sc_str_c(id)));
    o.arrival_ms = SC_METADATA_ARRIVAL_MS;
    sc_add_header(&o.request, "metadata", "true");
    return sc_oauth_request(c, OAUTH "msi.endpoint", &o, ret);
}

static struct sc_error *from_oauth(struct sc_remote_call *c, struct sc_credential *ret) {
    const char *provider = sc_azure_setting(c->client, "fs.azure.account.oauth.provider.type");
    const char *name = provider ? sc_class_name(provider) : "";
    if ((ret->token = sc_azure_setting(c->client, OAUTH "sparkc.access.token"))) /* vended by a catalog */
        return NULL;
    if (!strcmp(name, "ClientCredsTokenProvider"))
        return from_client_secret(c, ret);
    if (!strcmp(name, "WorkloadIdentityTokenProvider"))
        return from_workload_identity(c, ret);
    if (!strcmp(name, "MsiTokenProvider"))
        return from_managed_identity(c, ret);
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "fs.azure.account.oauth.provider.type must name ClientCredsTokenProvider, "
                              "WorkloadIdentityTokenProvider or MsiTokenProvider");
}

/* ---- choosing ---- */

static const char *configured_signature(struct sc_remote_call *c) {
    const struct sc_azure *z = c->client->state;
    const char *own = sc_azure_setting(c->client, SC_F("fs.azure.sas.%s", z->container));
    own = own ? own : sc_azure_setting(c->client, SC_F("fs.azure.sas.fixed.token.%s", z->container));
    return own ? own : sc_azure_setting(c->client, "fs.azure.sas.fixed.token");
}

static struct sc_error *from_environment(struct sc_remote_call *c, struct sc_credential *ret) {
    const struct sc_azure *z = c->client->state;
    const char *account = sc_remote_variable(c->client, "AZURE_STORAGE_ACCOUNT");
    bool applies = !account || !strcmp(account, z->account);
    ret->secret = sc_azure_connection_value(c, "AccountKey");
    ret->id = sc_azure_connection_value(c, "SharedAccessSignature");
    if (applies && !ret->secret && !ret->id) {
        ret->secret = sc_remote_variable(c->client, "AZURE_STORAGE_KEY");
        ret->id = sc_remote_variable(c->client, "AZURE_STORAGE_SAS_TOKEN");
    }
    if (ret->secret || ret->id)
        return NULL;
    if (sc_remote_variable(c->client, "AZURE_CLIENT_SECRET"))
        return from_client_secret(c, ret);
    return sc_remote_variable(c->client, "AZURE_FEDERATED_TOKEN_FILE") ? from_workload_identity(c, ret) : NULL;
}

/* Without any credential, a public container can still be read. */
static struct sc_error *find_credential(struct sc_remote_call *c, struct sc_credential *ret) {
    struct sc_str type = sc_str_c(sc_azure_setting(c->client, "fs.azure.account.auth.type"));
    if (sc_str_ieqc(type, "OAuth"))
        return from_oauth(c, ret);
    if (type.n && !sc_str_ieqc(type, "SAS") && !sc_str_ieqc(type, "SharedKey"))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "fs.azure.account.auth.type must be SharedKey, SAS or OAuth");
    ret->secret = sc_str_ieqc(type, "SAS") ? NULL : sc_azure_setting(c->client, "fs.azure.account.key");
    ret->id = ret->secret ? NULL : configured_signature(c);
    if (ret->secret || ret->id)
        return NULL;
    if (sc_remote_setting(c->client, SC_CREDENTIAL_STORE_KEY))
        return sc_store_call_refuse_credential_store(c, SC_CREDENTIAL_STORE_KEY,
                                                     "fs.azure.account.key or another credential");
    return from_environment(c, ret);
}

/* ---- signing ---- */

static const char *header_of(const struct sc_remote_request *r, const char *name) {
    for (uint32_t i = 0; i < r->n_headers; i++)
        if (!strcmp(r->headers[i].name, name))
            return r->headers[i].value;
    return "";
}

static struct sc_error *sign(struct sc_remote_call *c, const char *encoded_key, const char *resource, const char *query,
                             struct sc_remote_request *request) {
    const struct sc_azure *z = c->client->state;
    unsigned char signature[SC_SHA256_BYTES];
    struct sc_str rest = sc_str_c(query);
    struct sc_buf text = {0};
    struct sc_str key;
    if (!sc_text_from_base64(&c->text, sc_str_c(encoded_key), &key))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "the value of fs.azure.account.key is not valid base64");
    sc_sort_headers(request);
    /* The standard headers that are never sent stand as empty lines. */
    sc_put_fmt(&text, "%s\n\n\n%s\n\n%s\n\n\n\n%s\n\n\n", request->method,
               request->body.size ? SC_F("%" PRIu64, request->body.size) : "", header_of(request, "content-type"),
               header_of(request, "if-none-match"));
    for (uint32_t i = 0; i < request->n_headers; i++)
        if (!strncmp(request->headers[i].name, "x-ms-", strlen("x-ms-")))
            sc_put_fmt(&text, "%s:%s\n", request->headers[i].name, request->headers[i].value);
    sc_put_fmt(&text, "/%s%s", z->account, resource);
    for (struct sc_str pair, name; sc_text_next(&rest, '&', &pair) && sc_text_next(&pair, '=', &name);)
        sc_put_fmt(&text, "\n" SC_STR_FMT ":%s", SC_STR_ARG(name), sc_text_decode(&c->text, pair, false).p);
    sc_hmac_sha256(key, sc_text_take(&c->text, &text), signature);
    sc_add_header(
        request, "authorization",
        sc_text_printf(&c->text, "SharedKey %s:%s", z->account, sc_text_base64(&c->text, signature, sizeof signature)));
    return NULL;
}

static const char *http_date(struct sc_text *t) {
    const time_t now = time(NULL);
    struct tm parts;
    gmtime_r(&now, &parts);
    return sc_text_printf(t, "%.3s, %02d %.3s %d %02d:%02d:%02d GMT", &"SunMonTueWedThuFriSat"[3 * parts.tm_wday],
                          parts.tm_mday, &"JanFebMarAprMayJunJulAugSepOctNovDec"[3 * parts.tm_mon],
                          parts.tm_year + 1900, parts.tm_hour, parts.tm_min, parts.tm_sec);
}

/* A rename goes to the Data Lake service, and its source needs the signature (may be NULL) too. Gives the origin. */
static const char *route(struct sc_text *t, const char *origin, const char *signature,
                         struct sc_remote_request *request) {
    const char *service = strstr(origin, ".blob.");
    for (uint32_t i = 0; i < request->n_headers; i++) {
        if (strcmp(request->headers[i].name, SC_AZURE_RENAME_SOURCE) != 0)
            continue;
        if (signature)
            request->headers[i].value = sc_text_printf(t, "%s?%s", request->headers[i].value, signature);
        if (service)
            return sc_text_printf(t, "%.*s.dfs.%s", (int)(service - origin), origin, service + strlen(".blob."));
    }
    return origin;
}

struct sc_error *sc_azure_authorize(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                    struct sc_remote_request *request) {
    const struct sc_azure *z = c->client->state;
    struct sc_text *t = &c->text;
    struct sc_credential credential;
    SC_TRY(sc_credential_get(c, find_credential, &credential));
    const char *resource = sc_text_printf(t, "%s/%s%s%s", z->base, sc_text_encode(t, sc_str_c(z->container)),
                                          *o->resource ? "/" : "", o->resource);
    const char *query = o->query ? o->query : "";
    bool has_signature = credential.id && !credential.secret;
    const char *signature = has_signature ? credential.id + (credential.id[0] == '?') : NULL;
    if (signature)
        query = sc_text_printf(t, "%s%s%s", query, *query ? "&" : "", signature);
    /* Whoever sees either can use it, unlike what is signed with the account's key. */
    bool needs_tls = credential.token || (has_signature && sc_origin_is_exposed(z->origin));
    if (needs_tls)
        SC_TRY(sc_store_call_require_tls(c, z->token_origin,
                                         credential.token ? "an OAuth token" : "a shared access signature",
                                         "fs.azure.abfs.endpoint"));
    const char *origin = route(t, needs_tls ? z->token_origin : z->origin, signature, request);
    request->url = sc_text_printf(t, "%s%s%s%s", origin, resource, *query ? "?" : "", query);
    sc_add_header(request, "x-ms-date", http_date(t));
    sc_add_header(request, "x-ms-version", API_VERSION);
    if (credential.token)
        sc_add_header(request, "authorization", sc_text_printf(t, "Bearer %s", credential.token));
    return credential.secret ? sign(c, credential.secret, resource, query, request) : NULL;
}
