/* Where a bucket is and how to address it, from S3A's settings, AWS's variables and its shared files. */
#include "base/json_writer.h"
#include "base/uri.h"
#include "net/store/protection.h"
#include "net/store/vended_client.h"
#include "s3.h"

#define DEFAULT_REGION "us-east-1"

static const char *bucket_setting(const struct sc_remote_client *client, const char *name) {
    const char *in_full = sc_remote_setting(client, SC_F("fs.s3a.bucket.%s.fs.s3a.%s", client->authority, name));
    return in_full ? in_full : sc_remote_setting(client, SC_F("fs.s3a.bucket.%s.%s", client->authority, name));
}

const char *sc_s3_setting(const struct sc_remote_client *client, const char *name) {
    const char *own = bucket_setting(client, name);
    return own ? own : sc_remote_setting(client, SC_F("fs.s3a.%s", name));
}

/* What is set for the bucket wins, under either name. */
static const char *renamed_setting(const struct sc_remote_client *client, const char *name, const char *old_name) {
    const char *value = bucket_setting(client, name);
    value = value ? value : bucket_setting(client, old_name);
    value = value ? value : sc_s3_setting(client, name);
    return value ? value : sc_s3_setting(client, old_name);
}

const char *sc_s3_region(struct sc_remote_call *c) {
    pthread_mutex_lock(&c->client->lock);
    const char *region = sc_text_copy(&c->text, sc_str_c(((const struct sc_s3 *)c->client->state)->region));
    pthread_mutex_unlock(&c->client->lock);
    return region;
}

static bool has_only(struct sc_str s, const char *others) {
    for (size_t i = 0; i < s.n; i++) {
        char c = sc_lower(s.p[i]);
        if (!(c >= 'a' && c <= 'z') && !(c >= '0' && c <= '9') && !(c && strchr(others, c)))
            return false;
    }
    return s.n > 0;
}

bool sc_s3_is_region(struct sc_str name) {
    return name.n < SC_S3_REGION_CHARS && has_only(name, "-_");
}

const char *sc_s3_domain(const char *region) {
    static const char *const partitions[][2] = {
        {"cn-", "amazonaws.com.cn"}, {"eusc-", "amazonaws.eu"},     {"eu-isoe-", "cloud.adc-e.uk"},
        {"us-iso-", "c2s.ic.gov"},   {"us-isob-", "sc2s.sgov.gov"}, {"us-isof-", "csp.hci.ic.gov"},
    };
    for (size_t i = 0; i < SC_COUNTOF(partitions); i++)
        if (sc_str_starts(sc_str_c(region), sc_str_c(partitions[i][0])))
            return partitions[i][1];
    return "amazonaws.com";
}

/* ---- the shared files ---- */

static const char *value_in_file(struct sc_remote_call *c, const char *variable, const char *name, const char *section,
                                 const char *key) {
    const char *path = sc_remote_variable(c->client, variable);
    const char *home = getenv("HOME");
    struct sc_str rest;
    bool is_inside = false;
    if (!path && home)
        path = sc_text_printf(&c->text, "%s/.aws/%s", home, name);
    if (!path || sc_text_read_file(&c->text, path, &rest))
        return NULL;
    for (struct sc_str line, found; sc_text_next(&rest, '\n', &line);) {
        if (sc_str_starts(line, SC_STR("["))) {
            line = sc_str_sub(line, 1, line.n);
            is_inside = sc_text_next(&line, ']', &found) && sc_str_eqc(found, section);
        } else if (is_inside && sc_text_next(&line, '=', &found) && sc_str_ieqc(found, key) && sc_str_trim(line).n) {
            return sc_text_copy(&c->text, sc_str_trim(line));
        }
    }
    return NULL;
}

const char *sc_aws_profile_value(struct sc_remote_call *c, const char *profile, const char *key) {
    const char *chosen[] = {profile, sc_s3_setting(c->client, "auth.profile.name"),
                            sc_remote_variable(c->client, "AWS_PROFILE"), "default"};
    for (size_t i = 0; !profile; i++)
        profile = chosen[i];
    const char *value = value_in_file(c, "AWS_SHARED_CREDENTIALS_FILE", "credentials", profile, key);
    if (!value)
        value = value_in_file(c, "AWS_CONFIG_FILE", "config", sc_text_printf(&c->text, "profile %s", profile), key);
    return value || strcmp(profile, "default") ? value : value_in_file(c, "AWS_CONFIG_FILE", "config", profile, key);
}

/* ---- the endpoint ---- */

void sc_aws_split_endpoint(struct sc_text *t, const char *endpoint, const char *default_scheme, const char **ret_scheme,
                           const char **ret_host, const char **ret_path) {
    const struct sc_uri uri = sc_uri_split(endpoint);
    struct sc_str host = uri.authority, path = uri.path;
    *ret_scheme = uri.scheme.p ? sc_text_copy(t, uri.scheme) : default_scheme;
    struct sc_str usual_port = sc_str_ieqc(sc_str_c(*ret_scheme), "http") ? SC_STR(":80") : SC_STR(":443");
    host.n -= sc_str_ends(host, usual_port) ? usual_port.n : 0;
    while (sc_str_ends(path, SC_STR("/")))
        path.n--;
    *ret_host = sc_text_copy(t, host);
    *ret_path = sc_text_copy(t, path);
}

/* "s3.eu-west-1.amazonaws.com", also with "s3-" or "dualstack." before the region, and interface endpoints. */
static const char *region_in_host(struct sc_text *t, const char *host) {
    struct sc_str rest = sc_str_c(host);
    if (!strstr(host, ".amazonaws.com"))
        return NULL;
    for (struct sc_str label; sc_text_next(&rest, '.', &label);) {
        label = sc_str_starts(label, SC_STR("s3-")) ? sc_str_sub(label, strlen("s3-"), label.n) : label;
        if (label.n > 4 && label.p[2] == '-' && label.p[label.n - 2] == '-')
            return sc_text_copy(t, label);
    }
    return NULL;
}

static struct sc_error *read_region(struct sc_remote_call *c, struct sc_s3 *s) {
    const char *region = sc_s3_setting(c->client, "endpoint.region");
    const char *crosses = sc_s3_setting(c->client, "cross.region.access.enabled");
    /* At Amazon's own endpoints a region is only where to ask first, since clusters set one for all buckets. */
    s->has_fixed_region = region && (crosses ? !sc_setting_is_true(crosses) : s->host != NULL);
    if (!region && s->host)
        region = region_in_host(&c->text, s->host);
    if (!region)
        region = sc_remote_variable(c->client, "AWS_REGION");
    if (!region)
        region = sc_remote_variable(c->client, "AWS_DEFAULT_REGION");
    if (!region)
        region = sc_aws_profile_value(c, NULL, "region");
    if (region && !sc_s3_is_region(sc_str_c(region)))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "'%.80s' is not a valid region; check fs.s3a.endpoint.region", region);
    (void)snprintf(s->region, sizeof s->region, "%s", region ? region : DEFAULT_REGION);
    return NULL;
}

static void read_endpoint(struct sc_remote_client *client, struct sc_s3 *s) {
    const char *endpoint = sc_s3_setting(client, "endpoint");
    if (!endpoint)
        endpoint = sc_remote_variable(client, "AWS_ENDPOINT_URL_S3");
    if (!endpoint)
        endpoint = sc_remote_variable(client, "AWS_ENDPOINT_URL");
    s->scheme = sc_setting_is_false(sc_s3_setting(client, "connection.ssl.enabled")) ? "http" : "https";
    s->base = "";
    if (endpoint)
        sc_aws_split_endpoint(&client->text, endpoint, s->scheme, &s->scheme, &s->host, &s->base);
    if (s->host && !strcmp(s->host, "s3.amazonaws.com")) /* S3A's default, which stands for every region */
        s->host = NULL;
    size_t name = s->host ? strcspn(s->host, ":") : 0;
    bool has_subdomains = !s->host || (memchr(s->host, '.', name) && strspn(s->host, "0123456789.") < name);
    /* A wildcard certificate does not cover a name with dots. */
    s->is_path_style = sc_setting_is_true(sc_s3_setting(client, "path.style.access")) || !has_subdomains ||
                       s->bucket[strcspn(s->bucket, "._ABCDEFGHIJKLMNOPQRSTUVWXYZ")];
}

static struct sc_error *read_fips(struct sc_remote_call *c, struct sc_s3 *s) {
    const char *value = sc_s3_setting(c->client, "endpoint.fips");
    value = value ? value : sc_remote_variable(c->client, "AWS_USE_FIPS_ENDPOINT");
    s->uses_fips = sc_setting_is_true(value ? value : sc_aws_profile_value(c, NULL, "use_fips_endpoint"));
    if (!s->uses_fips || (!strcmp(s->scheme, "https") && (!s->host || strstr(s->host, "s3-fips."))))
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "fs.s3a.endpoint.fips or AWS_USE_FIPS_ENDPOINT asks for Amazon's FIPS endpoint with TLS; "
                              "unset that, or fs.s3a.endpoint and fs.s3a.connection.ssl.enabled");
}

/* "a=1, b=2" is a JSON object in a header. */
static struct sc_error *read_encryption_context(struct sc_remote_call *c, struct sc_s3 *s) {
    struct sc_str rest = sc_str_c(sc_s3_setting(c->client, "encryption.context"));
    struct sc_buf json = {0};
    for (struct sc_str pair, name; sc_text_next(&rest, ',', &pair);) {
        if (!sc_text_next(&pair, '=', &name) || !name.n || !sc_str_trim(pair).n) {
            sc_buf_free(&json);
            return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "fs.s3a.encryption.context is not a list of KEY=VALUE");
        }
        if (!json.n)
            sc_json_open(&json, NULL, '{');
        sc_json_key(&json, name);
        sc_json_str(&json, NULL, sc_str_trim(pair));
    }
    if (!json.n && !json.failed)
        return NULL;
    sc_json_close(&json, '}');
    struct sc_str text = sc_text_take(&c->text, &json);
    s->kms_context = sc_text_base64(&c->client->text, text.p, text.n);
    return NULL;
}

static struct sc_error *read_encryption(struct sc_remote_call *c, struct sc_s3 *s) {
    const char *algorithm = renamed_setting(c->client, "encryption.algorithm", "server-side-encryption-algorithm");
    if (!algorithm)
        return NULL;
    s->encryption = !strcmp(algorithm, "AES256")     ? "AES256"
                    : !strcmp(algorithm, "SSE-KMS")  ? "aws:kms"
                    : !strcmp(algorithm, "DSSE-KMS") ? "aws:kms:dsse"
                                                     : NULL;
    if (!s->encryption)
        return sc_store_call_fail(
            c, SC_E_STORAGE_SETTING,
            "fs.s3a.encryption.algorithm is %.40s, but only AES256, SSE-KMS and DSSE-KMS are supported", algorithm);
    if (!strcmp(s->encryption, "AES256"))
        return NULL;
    s->kms_key = renamed_setting(c->client, "encryption.key", "server-side-encryption.key");
    return read_encryption_context(c, s);
}

/* A store that is meant for other passwords does no harm where the settings leave nothing to look up. */
static struct sc_error *check_credential_store(struct sc_remote_call *c, const struct sc_s3 *s) {
    const char *key = sc_s3_setting(c->client, "security.credential.provider.path")
                          ? "fs.s3a.security.credential.provider.path"
                      : sc_remote_setting(c->client, SC_CREDENTIAL_STORE_KEY) ? SC_CREDENTIAL_STORE_KEY
                                                                              : NULL;
    const char *providers = sc_s3_setting(c->client, "aws.credentials.provider");
    if (providers && strstr(providers, "AssumedRole"))
        providers = sc_s3_setting(c->client, "assumed.role.credentials.provider");
    bool takes_keys = !providers || strstr(providers, "SimpleAWS") || strstr(providers, "TemporaryAWS");
    if (key && takes_keys && !sc_s3_setting(c->client, "secret.key"))
        return sc_store_call_refuse_credential_store(c, key, "fs.s3a.secret.key or fs.s3a.aws.credentials.provider");
    if (key && s->encryption && strcmp(s->encryption, "AES256") != 0 && !s->kms_key)
        return sc_store_call_refuse_credential_store(c, key, "fs.s3a.encryption.key");
    return NULL;
}

/* BucketOwnerFullControl is bucket-owner-full-control in a header. */
static const char *canned_acl(struct sc_text *t, const char *name) {
    struct sc_buf b = {0};
    for (const char *p = name; *p; p++) {
        if (p > name && sc_lower(*p) != *p)
            sc_put_u8(&b, '-');
        sc_put_u8(&b, (uint8_t)sc_lower(*p));
    }
    return sc_text_take(t, &b).p;
}

static struct sc_error *read_route(struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    struct sc_route *route = &client->route;
    const char *proxy = sc_s3_setting(client, "proxy.host");
    const char *port = sc_s3_setting(client, "proxy.port");
    if (proxy)
        route->proxy = sc_text_printf(&client->text, "%s://%s%s%s",
                                      sc_setting_is_true(sc_s3_setting(client, "proxy.ssl.enabled")) ? "https" : "http",
                                      proxy, port ? ":" : "", port ? port : "");
    route->proxy_user = sc_s3_setting(client, "proxy.username");
    route->proxy_password = sc_s3_setting(client, "proxy.password");
    if (!sc_remote_setting(client, "spark.sparkc.storage.caFile") && sc_remote_variable(client, "AWS_CA_BUNDLE"))
        route->ca_file = sc_remote_variable(client, "AWS_CA_BUNDLE");
    SC_TRY(sc_store_call_parse_number(c, "fs.s3a.connection.timeout", sc_s3_setting(client, "connection.timeout"),
                                      &route->silence_timeout_ms));
    return sc_store_call_parse_number(c, "fs.s3a.connection.establish.timeout",
                                      sc_s3_setting(client, "connection.establish.timeout"),
                                      &route->connect_timeout_ms);
}

static struct sc_error *read_retries(struct sc_remote_call *c) {
    static const struct sc_retry_keys failed = {"retry.limit", "retry.interval", NULL, 500, 30000};
    static const struct sc_retry_keys throttled = {"retry.throttle.limit", "retry.throttle.interval", NULL, 500, 30000};
    SC_TRY(sc_retry_read_keys(c, sc_s3_setting, "fs.s3a.", &failed, &c->client->retries.failed));
    return sc_retry_read_keys(c, sc_s3_setting, "fs.s3a.", &throttled, &c->client->retries.throttled);
}

struct sc_error *sc_s3_open(struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    struct sc_s3 *s = SC_NEW(&client->text.mem, struct sc_s3);
    SC_TRY_ALLOC(client->state = s);
    client->endpoint_setting = "fs.s3a.endpoint and fs.s3a.path.style.access";
    client->credential_settings = "fs.s3a.access.key and fs.s3a.secret.key, or the AWS role or profile, and its policy";
    s->bucket = client->authority;
    if (!has_only(sc_str_c(s->bucket), "-._"))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "its bucket's name is not valid");
    if (sc_str_ends(sc_str_c(s->bucket), SC_STR("--x-s3")))
        return sc_store_call_fail(
            c, SC_E_STORAGE_SETTING,
            "directory buckets (S3 Express One Zone) are not supported; use a general purpose bucket");
    const char *detection = sc_s3_setting(client, "change.detection.mode");
    const char *acl = sc_s3_setting(client, "acl.default");
    client->ignores_versions = detection && !strcmp(detection, "none");
    s->requester_pays = sc_setting_is_true(sc_s3_setting(client, "requester.pays.enabled"));
    s->acl = acl ? canned_acl(&client->text, acl) : NULL;
    read_endpoint(client, s);
    SC_TRY(read_region(c, s));
    SC_TRY(read_fips(c, s));
    SC_TRY(read_encryption(c, s));
    SC_TRY(check_credential_store(c, s));
    SC_TRY(sc_store_call_refuse_settings(c, sc_s3_setting, "fs.s3a.", SC_PROTECTS_S3A));
    if (strcmp(client->scheme, "s3a") != 0) /* EMR's file system has the schemes s3 and s3n */
        SC_TRY(sc_store_call_refuse_settings(c, sc_remote_setting, "", SC_PROTECTS_EMRFS));
    SC_TRY(read_retries(c));
    const char *providers = sc_s3_setting(client, "aws.credentials.provider");
    if (providers && !strcmp(sc_class_name(providers), "SimpleAWSCredentialsProvider"))
        SC_TRY(sc_vended_open(c, SC_F("fs.s3a.bucket.%s.access.key", s->bucket)));
    return read_route(c);
}
