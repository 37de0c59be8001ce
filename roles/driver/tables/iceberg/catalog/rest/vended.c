/* The credentials that a server sends with a table become the keys of one bucket or container, which take precedence
 * over those that the session has for it. */
#include "net/store/store.h"
#include "renewal.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"

#define ACTION "use the credentials of"
#define SIGNING_OPTION "s3.remote-signing-enabled"
#define SAS "adls.sas-token"
#define SAS_EXPIRY SAS "-expires-at-ms"
#define CREDENTIALS_MAX 100u
#define AUTHORITY_BYTES_MAX 160u /* so that its keys fit SC_F */
#define SETTINGS_PROVIDER "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider"

struct vending {
    struct sc_iceberg_rest *rest;
    struct sc_iceberg_version *v;
    struct sc_iceberg_rest_loaded loaded;
    uint32_t n_given;               /* of v's options, which come first */
    const struct sc_json_tree *own; /* the properties of the prefix in hand; may be NULL */
    const char *path;               /* the directory or prefix in hand */
    bool is_needed;                 /* the table writes there */
};

/* ---- prefixes ---- */

static bool is_s3(struct sc_str scheme) {
    return sc_str_ieqc(scheme, "s3") || sc_str_ieqc(scheme, "s3a") || sc_str_ieqc(scheme, "s3n");
}

static const struct sc_json_tree *longest_prefix(const struct sc_json_tree *result, struct sc_str path) {
    const struct sc_json_tree *best = NULL;
    SC_JSON_EACH(credential, result, "storage-credentials") {
        const struct sc_str prefix = sc_json_get_text(credential, "prefix");
        if (prefix.n > sc_json_get_text(best, "prefix").n && sc_vended_covers(prefix, path))
            best = credential;
    }
    return sc_json_get(best, "config");
}

/* ---- keys ---- */

/* The properties that have `key`, whose companions must come from the same place; NULL if none. */
static const struct sc_json_tree *source_of(const struct vending *d, const char *key) {
    const struct sc_json_tree *config = sc_json_get(d->loaded.result, "config");
    return sc_json_get_text(d->own, key).n ? d->own : sc_json_get_text(config, key).n ? config : NULL;
}

/* An empty value hides the session's. */
static struct sc_error *put(const struct vending *d, const char *key, struct sc_str value) {
    struct sc_iceberg_version *v = d->v;
    const struct sc_option *earlier = sc_option_find(v->options, v->n_options, key);
    if (value.n && memmem(value.p, value.n, "${", 2))
        return sc_iceberg_rest_failure(d->rest, ACTION, SC_F("the value for %s refers to a variable", key));
    if (!earlier)
        return sc_options_append(d->rest->x->a, &v->options, &v->n_options, sc_str_c(key),
                                 value.n ? value : SC_STR(""));
    if (earlier < v->options + d->n_given || !d->is_needed || sc_str_eq(earlier->value, value))
        return NULL;
    return sc_iceberg_rest_unsupported(
        d->rest,
        "different credentials for a table's data and metadata in one bucket; have the server vend one for both");
}

/* Not if the key is the user's, or that of an earlier prefix in the same bucket. */
static struct sc_error *add_renewal(const struct vending *d, const char *property,
                                    struct sc_iceberg_rest_credential c) {
    const struct sc_option *kept = sc_option_find(d->v->options, d->v->n_options, c.key);
    c.source = source_of(d, property);
    c.path = d->path;
    if (!c.source || !kept || kept < d->v->options + d->n_given ||
        !sc_str_eq(kept->value, sc_json_get_text(c.source, property)))
        return NULL;
    return sc_iceberg_rest_add_renewal(&d->loaded, &c, d->v);
}

/* A server's offer, unlike the user's demand, gives way to the user's own key. */
static bool needs_remote_signing(const struct sc_iceberg_rest *r) {
    const char *own = sc_conf_get(&r->x->s->conf, SC_F(SC_CATALOG_PREFIX "%s." SIGNING_OPTION, r->catalog.name.p));
    if (own)
        return sc_str_ieqc(sc_str_trim(sc_str_c(own)), "true");
    return sc_str_ieqc(sc_iceberg_catalog_option(&r->catalog, SIGNING_OPTION), "true") &&
           !sc_iceberg_catalog_option(&r->catalog, "s3.access-key-id").n;
}

static struct sc_error *vend_s3(const struct vending *d, const char *bucket) {
    static const char *const keys[][2] = {{"s3.access-key-id", "access.key"},
                                          {"s3.secret-access-key", "secret.key"},
                                          {"s3.session-token", "session.token"}};
    static const char *const places[][2] = {{"s3.endpoint", "endpoint"},
                                            {"s3.path-style-access", "path.style.access"},
                                            {"client.region", "endpoint.region"}};
    const struct sc_json_tree *from = source_of(d, keys[0][0]);
    if (!from && d->is_needed && needs_remote_signing(d->rest))
        return sc_iceberg_rest_unsupported(d->rest, "remote signing. To use your own credentials, set the option "
                                                    "s3.access-key-id, or " SIGNING_OPTION "=false");
    if (from && !sc_json_get_text(from, keys[1][0]).n)
        return sc_iceberg_rest_failure(d->rest, ACTION, "it has sent s3.access-key-id without s3.secret-access-key");
    for (size_t i = 0; from && i < SC_COUNTOF(keys); i++)
        SC_TRY(put(d, SC_F("fs.s3a.bucket.%s.%s", bucket, keys[i][1]), sc_json_get_text(from, keys[i][0])));
    if (from)
        SC_TRY(put(d, SC_F("fs.s3a.bucket.%s.aws.credentials.provider", bucket), SC_STR(SETTINGS_PROVIDER)));
    for (size_t i = 0; i < SC_COUNTOF(places); i++) {
        const char *key = places[i][0];
        if (!source_of(d, key) && !strcmp(key, "client.region")) /* as PyIceberg calls it */
            key = "s3.region";
        if ((from = source_of(d, key)))
            SC_TRY(put(d, SC_F("fs.s3a.bucket.%s.%s", bucket, places[i][1]), sc_json_get_text(from, key)));
    }
    const struct sc_vended_parts properties = {keys[0][0], keys[1][0], keys[2][0], "s3.session-token-expires-at-ms"};
    const char *access_key = SC_F("fs.s3a.bucket.%s.%s", bucket, keys[0][1]);
    return add_renewal(d, keys[0][0], (struct sc_iceberg_rest_credential){access_key, "client.", properties});
}

/* These are not renewed, as in Iceberg. */
static struct sc_error *vend_azure_identity(const struct vending *d, const char *host) {
    static const char *const kinds[][3] = {{"adls.auth.shared-key.account.key", "fs.azure.account.key", "SharedKey"},
                                           {"adls.token", "fs.azure.account.oauth2.sparkc.access.token", "OAuth"}};
    for (size_t i = 0; i < SC_COUNTOF(kinds); i++) {
        const struct sc_json_tree *from = source_of(d, kinds[i][0]);
        if (!from)
            continue;
        SC_TRY(put(d, SC_F("%s.%s", kinds[i][1], host), sc_json_get_text(from, kinds[i][0])));
        return put(d, SC_F("fs.azure.account.auth.type.%s", host), sc_str_c(kinds[i][2]));
    }
    return NULL;
}

/* Servers name an account by its host, or by the first part of that. */
static struct sc_error *vend_azure(const struct vending *d, const char *container, const char *host) {
    const char *account = SC_F("%.*s", (int)strcspn(host, "."), host);
    const char *const keys[] = {SC_F(SAS ".%s", host), SC_F(SAS ".%s", account), SAS};
    const struct sc_vended_parts properties = {
        sc_arena_printf(d->rest->x->a, "%s %s %s", keys[0], keys[1], keys[2]),
        .expiry = sc_arena_printf(d->rest->x->a, SAS_EXPIRY ".%s " SAS_EXPIRY ".%s " SAS_EXPIRY, host, account)};
    const char *signature = SC_F("fs.azure.sas.%s.%s", container, host);
    if (!properties.id || !properties.expiry)
        return sc_error_no_memory();
    for (size_t i = 0; i < SC_COUNTOF(keys); i++) {
        const struct sc_json_tree *from = source_of(d, keys[i]);
        if (!from)
            continue;
        SC_TRY(put(d, signature, sc_json_get_text(from, keys[i])));
        SC_TRY(add_renewal(d, keys[i], (struct sc_iceberg_rest_credential){signature, "adls.", properties}));
        return put(d, SC_F("fs.azure.account.auth.type.%s", host), SC_STR("SAS"));
    }
    return vend_azure_identity(d, host);
}

static struct sc_error *vend_gcs(const struct vending *d) {
    static const char *const keys[][2] = {{"gcs.oauth2.token", SC_STORE_GCS_TOKEN},
                                          {"gcs.service.host", "fs.gs.storage.root.url"}};
    for (size_t i = 0; i < SC_COUNTOF(keys); i++)
        if (source_of(d, keys[i][0]))
            SC_TRY(put(d, keys[i][1], sc_json_get_text(source_of(d, keys[i][0]), keys[i][0])));
    const struct sc_vended_parts properties = {.token = keys[0][0], .expiry = "gcs.oauth2.token-expires-at"};
    return add_renewal(d, keys[0][0], (struct sc_iceberg_rest_credential){keys[0][1], "gcs.oauth2.", properties});
}

static struct sc_error *vend(struct vending *d, const char *path) {
    SC_TRY_ALLOC(path);
    const struct sc_uri uri = sc_uri_split(path);
    if (!uri.scheme.n || !uri.host.n)
        return NULL;
    if (uri.authority.n > AUTHORITY_BYTES_MAX)
        return sc_iceberg_rest_failure(d->rest, ACTION, "the name of a bucket is too long");
    const char *host = SC_F(SC_STR_FMT, SC_STR_ARG(uri.host));
    d->path = path;
    d->own = longest_prefix(d->loaded.result, sc_str_c(path));
    if (is_s3(uri.scheme))
        return vend_s3(d, host);
    if (sc_str_ieqc(uri.scheme, "gs"))
        return vend_gcs(d);
    return uri.user.n ? vend_azure(d, SC_F(SC_STR_FMT, SC_STR_ARG(uri.user)), host) : NULL;
}

/* ---- the table ---- */

static const char *directory_of(struct sc_arena *a, const struct sc_json_tree *metadata, const char *kind) {
    const struct sc_str own = sc_json_get_text(sc_json_get(metadata, "properties"), SC_F("write.%s.path", kind));
    struct sc_str base = own.n ? own : sc_json_get_text(metadata, "location");
    while (sc_str_ends(base, SC_STR("/")))
        base.n--;
    return sc_arena_printf(a, "%.*s/%s%s", (int)base.n, base.n ? base.p : "", own.n ? "" : kind, own.n ? "" : "/");
}

static struct sc_error *check_planning(const struct sc_iceberg_rest *r) {
    const struct sc_open_catalog *c = &r->catalog;
    const bool is_required = sc_str_ieqc(sc_iceberg_catalog_option(c, "scan-planning-mode"), "server") ||
                             sc_str_ieqc(sc_iceberg_catalog_option(c, "rest-scan-planning-enabled"), "true");
    return is_required
               ? sc_iceberg_rest_unsupported(r, "server-side scan planning; have the server allow planning by clients")
               : NULL;
}

struct sc_error *sc_iceberg_rest_table_storage(struct sc_iceberg_rest *r, const struct sc_namespace *ns,
                                               const struct sc_table *t, const struct sc_json_tree *result,
                                               struct sc_iceberg_version *v) {
    const struct sc_json_tree *metadata = sc_json_get(result, "metadata");
    const struct sc_iceberg_rest unmerged = *r;
    struct vending d = {r, v, {&unmerged, ns, t, result}, t->n_options, .is_needed = true};
    struct sc_arena *a = r->x->a;
    if (sc_json_count(sc_json_get_first(result, "storage-credentials")) > CREDENTIALS_MAX)
        return sc_iceberg_rest_failure(r, ACTION, SC_F("it has sent more than %u for one table", CREDENTIALS_MAX));
    SC_TRY(sc_iceberg_rest_merge(r, sc_json_get(result, "config"), true));
    SC_TRY(sc_iceberg_check_protection(&r->catalog));
    SC_TRY(check_planning(r));
    v->options = t->options;
    v->n_options = t->n_options;
    SC_TRY(vend(&d, directory_of(a, metadata, "data")));
    SC_TRY(vend(&d, directory_of(a, metadata, "metadata")));
    d.is_needed = false; /* older files may lie in other buckets */
    SC_JSON_EACH(credential, result, "storage-credentials") {
        struct sc_iceberg_rest with_credential = *r;
        const struct sc_str prefix = sc_json_get_text(credential, "prefix");
        SC_TRY(sc_iceberg_rest_merge(&with_credential, sc_json_get(credential, "config"), true));
        SC_TRY(sc_iceberg_check_protection(&with_credential.catalog));
        if (prefix.n)
            SC_TRY(vend(&d, sc_arena_str(a, prefix).p));
    }
    return sc_iceberg_catalog_storage(r->x, &r->catalog, v);
}
