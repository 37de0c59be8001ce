/* Renewing a vended credential: from the table's endpoint for credentials, or else by loading the table again. */
#include "private.h"
#include "vended_client.h"

#define ACTION "renew a credential at"
#define DELEGATION "vended-credentials"

/* ---- responses ---- */

static bool is_s3(struct sc_str scheme) {
    return sc_str_ieqc(scheme, "s3") || sc_str_ieqc(scheme, "s3a") || sc_str_ieqc(scheme, "s3n");
}

bool sc_vended_covers(struct sc_str prefix, struct sc_str path) {
    const char *p = memchr(prefix.p, ':', prefix.n), *q = memchr(path.p, ':', path.n);
    const size_t n = p ? (size_t)(p - prefix.p) : prefix.n, m = q ? (size_t)(q - path.p) : 0;
    if (is_s3(sc_str_sub(prefix, 0, n)) && is_s3(sc_str_sub(path, 0, m)))
        return sc_str_starts(sc_str_sub(path, m, path.n), sc_str_sub(prefix, n, prefix.n));
    return sc_str_starts(path, prefix);
}

/* For a credential that does not expire, servers send 0, a negative number or the largest one. */
bool sc_vended_parse_expiry(const char *text, int64_t *ret_us) {
    const size_t sign = text && *text == '-';
    uint64_t ms;
    *ret_us = 0;
    if (!text)
        return true;
    if (!text[sign] || text[sign + strspn(text + sign, "0123456789")])
        return false;
    if (sc_text_number(sc_str_c(text), &ms) && ms <= INT64_MAX / 1000)
        *ret_us = (int64_t)ms * 1000;
    return true;
}

static const json_t *longest_prefix(const json_t *response, const char *path) {
    const json_t *all = json_object_get(response, "storage-credentials"), *best = NULL;
    size_t longest = 0;
    for (size_t i = 0; i < json_array_size(all); i++) {
        const struct sc_str prefix = sc_str_c(json_string_value(json_object_get(json_array_get(all, i), "prefix")));
        if (prefix.n > longest && sc_vended_covers(prefix, sc_str_c(path))) {
            best = json_array_get(all, i);
            longest = prefix.n;
        }
    }
    return json_object_get(best, "config");
}

/* The first of `names` that is there; NULL if none. */
static const char *property(struct sc_text *t, const json_t *properties, const char *names) {
    struct sc_str rest = sc_str_c(names);
    for (struct sc_str name; sc_text_next(&rest, ' ', &name);) {
        const char *key = sc_text_copy(t, name), *text = sc_json_text(t, properties, key);
        const json_t *value = json_object_get(properties, key);
        if (text)
            return sc_text_copy(t, sc_str_trim(sc_str_c(text)));
        if (json_is_integer(value))
            return sc_text_printf(t, "%" PRId64, (int64_t)json_integer_value(value));
    }
    return NULL;
}

static bool is_found(const struct sc_credential *credential) {
    return credential->id || credential->token;
}

/* Leaves *ret as it is if the response has no credential for the path. */
static struct sc_error *take_credential(struct sc_remote_call *c, const json_t *response, struct sc_credential *ret) {
    const struct sc_vended_renewal *r = &c->client->vended->renewal;
    const struct sc_vended_parts *names = &r->properties;
    const json_t *const sources[] = {longest_prefix(response, r->path), json_object_get(response, "config")};
    struct sc_text *t = &c->text;
    for (size_t i = 0; i < SC_COUNTOF(sources); i++) {
        struct sc_credential found = {property(t, sources[i], names->id), property(t, sources[i], names->secret),
                                      property(t, sources[i], names->token)};
        if (names->id ? !found.id : !found.token)
            continue;
        if (names->secret && !found.secret)
            return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "it has sent %s without %s", names->id, names->secret);
        if (!sc_vended_parse_expiry(property(t, sources[i], names->expiry), &found.expires_us))
            return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "its %.*s is not a number of milliseconds",
                                      (int)strcspn(names->expiry, " "), names->expiry);
        *ret = found;
        break;
    }
    return NULL;
}

static bool is_same_table(const struct sc_vended_renewal *r, const json_t *metadata) {
    const json_t *mark = json_object_get(metadata, r->table_uuid ? "table-uuid" : "location");
    const struct sc_str text = sc_str_c(json_string_value(mark));
    return r->table_uuid ? sc_str_ieqc(text, r->table_uuid) : sc_str_eqc(text, r->table_location);
}

/* ---- requests ---- */

/* Without the keys of file systems, so that no vended key signs a request, and all tables share one OAuth token. */
static struct sc_error *bind_catalog(struct sc_remote_call *c, struct sc_web_service *ret) {
    const struct sc_remote_client *client = c->client;
    const struct sc_vended_client *vended = client->vended;
    const struct sc_storage *root = sc_stores_root(client->stores);
    struct sc_setting *all = SC_NEW_N(&c->text.mem, struct sc_setting, client->n_settings + vended->signer.n);
    size_t n = 0;
    SC_TRY_ALLOC(all);
    for (size_t i = 0; i < client->n_settings; i++)
        if (!sc_str_starts(client->settings[i].key, SC_STR("fs.")))
            all[n++] = client->settings[i];
    for (size_t i = 0; i < vended->signer.n; i++)
        all[n++] = vended->signer.v[i];
    *ret = vended->renewal.catalog;
    ret->cancel = c->cancel;
    return root->remote->bind(root->self, &c->text.mem, all, n, c->cancel, &ret->storage);
}

/* json_decref frees *ret, which is NULL after an error. The body is not kept: a table's metadata can be large. */
static struct sc_error *get(struct sc_remote_call *c, const struct sc_web_service *catalog,
                            struct sc_web_service_request request, long *ret_status, json_t **ret) {
    struct sc_web_service_response r;
    struct sc_arena scratch = {0};
    request.is_brief = c->purpose == SC_CALL_CLEANUP || c->purpose == SC_CALL_OPTIONAL || sc_cancelled(c->hurry);
    struct sc_error *e = sc_web_service_send(&scratch, catalog, &request, &r);
    *ret_status = r.status;
    *ret = NULL;
    if (!e && r.status / 100 != 2)
        e = sc_store_call_fail(c, SC_E_STORAGE_DENIED, "it answered with HTTP %ld%s%s%s%s", r.status,
                               r.type.n ? ", " : "", r.type.p, r.reason.n ? ": " : "", r.reason.p);
    if (!e && !(*ret = json_loadb(r.body.p, r.body.n, JSON_ALLOW_NUL, NULL)))
        e = sc_store_call_fail(c, SC_E_STORAGE_FAILED, "its response is not JSON");
    sc_arena_free(&scratch);
    return e;
}

/* Only a cancellation or a lack of memory is an error: what the endpoint does not give may come with the table. */
static struct sc_error *ask_endpoint(struct sc_remote_call *c, const struct sc_web_service *catalog,
                                     struct sc_setting delegation, struct sc_credential *ret) {
    const char *resource = c->client->vended->renewal.credentials_resource, *query = strchr(resource, '?');
    const struct sc_web_service_request request = {
        ACTION, "GET", sc_text_copy(&c->text, (struct sc_str){resource, strcspn(resource, "?")}),
        query ? query + 1 : NULL, .extra = delegation};
    json_t *response;
    long status;
    struct sc_error *e = get(c, catalog, request, &status, &response);
    if (!e)
        e = take_credential(c, response, ret);
    json_decref(response);
    if (e && !sc_error_param(e, SC_STR("reason")))
        return e;
    sc_error_free(e);
    return sc_cancel_check(c->cancel);
}

/* The endpoint knows a table only by its name, so the table is loaded after it too, to see that it is still ours. */
static struct sc_error *load_table(struct sc_remote_call *c, const struct sc_web_service *catalog,
                                   struct sc_setting delegation, struct sc_credential *credential) {
    const struct sc_vended_renewal *r = &c->client->vended->renewal;
    struct sc_web_service_request request = {ACTION, "GET", r->table_resource, "snapshots=refs"};
    if (!is_found(credential))
        request.extra = delegation;
    json_t *response;
    long status;
    struct sc_error *e = get(c, catalog, request, &status, &response);
    if (status == 400) { /* not all servers know the parameter */
        sc_error_free(e);
        request.query = NULL;
        e = get(c, catalog, request, &status, &response);
    }
    if (status == 404 && r->is_staged) {
        sc_error_free(e);
        return is_found(credential) ? NULL
                                    : sc_store_call_fail(c, SC_E_STORAGE_DENIED,
                                                         "it has none for a table that is still being created; "
                                                         "create the table first, and then insert its rows");
    }
    SC_TRY(e);
    const json_t *metadata = json_object_get(response, "metadata");
    if (!metadata)
        e = sc_store_call_fail(c, SC_E_STORAGE_FAILED, "its response has no metadata");
    else if (!is_same_table(r, metadata))
        e = sc_store_call_fail(c, SC_E_STORAGE_DENIED, "another table has taken that name; run the statement again");
    else if (!is_found(credential))
        e = take_credential(c, response, credential);
    json_decref(response);
    return e;
}

static struct sc_error *ask_catalog(struct sc_remote_call *c, struct sc_credential *ret) {
    const struct sc_vended_renewal *r = &c->client->vended->renewal;
    const struct sc_setting delegation = {sc_str_c(r->delegation_header), SC_STR(DELEGATION)};
    struct sc_web_service catalog;
    SC_TRY(bind_catalog(c, &catalog));
    if (r->credentials_resource)
        SC_TRY(ask_endpoint(c, &catalog, delegation, ret));
    SC_TRY(load_table(c, &catalog, delegation, ret));
    if (is_found(ret))
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_DENIED, "it has sent none for this location; check the user's rights");
}

static struct sc_error *renew(struct sc_remote_call *c, struct sc_credential *ret) {
    const struct sc_vended_renewal *r = &c->client->vended->renewal;
    struct sc_error *cause = ask_catalog(c, ret);
    const char *reason = cause && cause->cls != SC_E_CANCELLED ? sc_error_param(cause, SC_STR("reason")) : NULL;
    if (!reason)
        return cause;
    struct sc_error *e = sc_store_call_fail(
        c, cause->cls, "the credentials for %s have expired or were rejected, and %s did not renew them: %s",
        r->table_name, r->catalog.name, reason);
    sc_error_free(cause);
    return e;
}

/* ---- clients ---- */

/* The scans and writes of one statement have views with different settings, and so different clients. Clients are
 * opened under the lock of their table. */
static struct sc_credential_cache *shared_cache(const struct sc_remote_client *client, const char *setting) {
    for (const struct sc_remote_client *other = client->stores->clients; other; other = other->next)
        if (other->vended && !strcmp(other->vended->setting, setting))
            return other->credentials;
    return NULL;
}

struct sc_error *sc_vended_open(struct sc_remote_call *c, const char *key) {
    struct sc_remote_client *client = c->client;
    const char *name = sc_text_printf(&c->text, SC_VENDED_RENEWAL_PREFIX "%s", key);
    const char *setting = sc_remote_setting(client, name), *current = sc_remote_setting(client, key);
    if (!setting || !current)
        return NULL;
    struct sc_vended_client *vended = SC_NEW(&client->text.mem, struct sc_vended_client);
    SC_TRY_ALLOC(vended);
    const struct sc_vended_parts *parts = &vended->renewal.first;
    int64_t expires_us;
    if (!sc_vended_decode(&client->text, setting, vended) || !sc_vended_parse_expiry(parts->expiry, &expires_us))
        return client->text.failed
                   ? sc_error_no_memory()
                   : sc_store_call_fail(c, SC_E_STORAGE_SETTING, "%s is for sparkc's own use; unset it", name);
    if (strcmp(current, parts->id ? parts->id : parts->token) != 0)
        return NULL;
    struct sc_credential_cache *shared = shared_cache(client, setting);
    client->vended = vended;
    client->credential_settings = "the rights that the table's catalog grants";
    if (!shared)
        return sc_credential_cache_seed(
            client->credentials, (struct sc_credential){parts->id, parts->secret, parts->token, expires_us}, renew);
    sc_credential_cache_free(client->credentials);
    client->credentials = sc_credential_cache_share(shared);
    return NULL;
}

struct sc_error *sc_vended_rejected(struct sc_remote_call *c, const char *code) {
    const struct sc_vended_renewal *r = &c->client->vended->renewal;
    c->retry = SC_RETRY_CREDENTIAL;
    return sc_store_call_fail(c, SC_E_STORAGE_DENIED,
                              "the store rejects the credentials that %s vends for %s (%.100s); check the catalog's "
                              "access to the storage",
                              r->catalog.name, r->table_name, code);
}
