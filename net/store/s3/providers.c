/* AWS's sources of credentials. Each leaves *ret empty if it is not configured, and fails if it is but does not work.
 */
#include "net/loop/loop.h"
#include "s3.h"

#define CONTAINER_ENDPOINT "http://169.254.170.2"
#define INSTANCE_ENDPOINT "http://169.254.169.254"
#define INSTANCE_VARIABLE "AWS_EC2_METADATA_SERVICE_ENDPOINT"
#define PROFILE_DEPTH_MAX 4

static struct sc_error *take_pair(struct sc_remote_call *c, const char *names, struct sc_credential found,
                                  struct sc_credential *ret) {
    if (!found.id != !found.secret)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "only one of %s is set", names);
    if (found.id)
        *ret = found;
    return NULL;
}

static struct sc_error *from_settings(struct sc_remote_call *c, struct sc_credential *ret) {
    const struct sc_remote_client *client = c->client;
    struct sc_credential found = {sc_s3_setting(client, "access.key"), sc_s3_setting(client, "secret.key"),
                                  sc_s3_setting(client, "session.token")};
    const char *own_key = sc_remote_setting(client, SC_F("fs.s3a.bucket.%s.access.key", client->authority));
    if (own_key) /* the common token belongs to another key */
        found.token = sc_remote_setting(client, SC_F("fs.s3a.bucket.%s.session.token", client->authority));
    return take_pair(c, "fs.s3a.access.key and fs.s3a.secret.key", found, ret);
}

static struct sc_error *from_environment(struct sc_remote_call *c, struct sc_credential *ret) {
    const struct sc_credential found = {sc_remote_variable(c->client, "AWS_ACCESS_KEY_ID"),
                                        sc_remote_variable(c->client, "AWS_SECRET_ACCESS_KEY"),
                                        sc_remote_variable(c->client, "AWS_SESSION_TOKEN")};
    return take_pair(c, "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", found, ret);
}

/* ---- the Security Token Service ---- */

/* `key` is NULL for a request that carries its own proof. */
static struct sc_error *ask_sts(struct sc_remote_call *c, const char *action, const char *role, const char *more,
                                const struct sc_credential *key, struct sc_credential *ret) {
    struct sc_text *t = &c->text;
    const char *endpoint = sc_s3_setting(c->client, "assumed.role.sts.endpoint");
    const char *session = sc_s3_setting(c->client, "assumed.role.session.name");
    struct sc_aws_scope scope = {"sts", sc_s3_setting(c->client, "assumed.role.sts.endpoint.region")};
    const struct sc_element *root;
    const char *scheme;
    scope.region = scope.region ? scope.region : sc_s3_region(c);
    scope.time_us = sc_when(sc_system_clock()).of_day;
    endpoint = endpoint ? endpoint : sc_remote_variable(c->client, "AWS_ENDPOINT_URL_STS");
    endpoint = endpoint ? endpoint : sc_remote_variable(c->client, "AWS_ENDPOINT_URL");
    /* GovCloud has no other endpoints than those for FIPS. */
    bool is_fips = ((const struct sc_s3 *)c->client->state)->uses_fips && !strstr(scope.region, "us-gov-");
    endpoint = endpoint
                   ? endpoint
                   : sc_text_printf(t, "sts%s.%s.%s", is_fips ? "-fips" : "", scope.region, sc_s3_domain(scope.region));
    session = session ? session : sc_remote_variable(c->client, "AWS_ROLE_SESSION_NAME");
    sc_aws_split_endpoint(t, endpoint, "https", &scheme, &scope.host, &scope.resource);
    scope.resource = sc_text_printf(t, "%s/", scope.resource);
    struct sc_remote_operation o =
        sc_form_operation(sc_text_printf(t, "%s://%s%s", scheme, scope.host, scope.resource),
                          sc_text_printf(t, "Action=%s&Version=2011-06-15&RoleArn=%s&RoleSessionName=%s%s", action,
                                         sc_text_encode(t, sc_str_c(role)),
                                         sc_text_encode(t, sc_str_c(session ? session : "sparkc")), more));
    if (key)
        SC_TRY(sc_aws_sign(c->client->libraries, t, key, &scope, &o.request));
    SC_TRY(sc_credential_request(c, "fs.s3a.assumed.role.sts.endpoint", &o));
    SC_TRY(sc_element_parse(c->client->libraries, t, o.response.body, &root));
    const struct sc_element *e = sc_element_child(sc_element_child(root, SC_F("%sResult", action)), "Credentials");
    *ret =
        (struct sc_credential){sc_element_text(e, "AccessKeyId").p, sc_element_text(e, "SecretAccessKey").p,
                               sc_element_text(e, "SessionToken").p, sc_text_time_us(sc_element_text(e, "Expiration"))};
    if (*ret->id && *ret->secret && *ret->token)
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "STS returned no credential; check fs.s3a.assumed.role.sts.endpoint");
}

/* The file is read each time, since Kubernetes replaces it. */
static struct sc_error *assume_with_token(struct sc_remote_call *c, const char *role, const char *file,
                                          struct sc_credential *ret) {
    const char *token;
    SC_TRY(sc_credential_read_file(c, "AWS_WEB_IDENTITY_TOKEN_FILE", file, &token));
    const char *more = sc_text_printf(&c->text, "&WebIdentityToken=%s", sc_text_encode(&c->text, sc_str_c(token)));
    return ask_sts(c, "AssumeRoleWithWebIdentity", role, more, NULL, ret);
}

static struct sc_error *assume_role(struct sc_remote_call *c, const char *role, const char *external_id,
                                    struct sc_credential key, struct sc_credential *ret) {
    struct sc_text *t = &c->text;
    const char *more = external_id ? sc_text_printf(t, "&ExternalId=%s", sc_text_encode(t, sc_str_c(external_id))) : "";
    const char *policy = sc_s3_setting(c->client, "assumed.role.policy");
    if (policy)
        more = sc_text_printf(t, "%s&Policy=%s", more, sc_text_encode(t, sc_str_c(policy)));
    if (!key.id)
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED, "there is no credential with which to assume the role %s",
                                  role);
    return ask_sts(c, "AssumeRole", role, more, &key, ret);
}

static struct sc_error *from_web_identity(struct sc_remote_call *c, struct sc_credential *ret) {
    const char *file = sc_remote_variable(c->client, "AWS_WEB_IDENTITY_TOKEN_FILE");
    const char *role = sc_remote_variable(c->client, "AWS_ROLE_ARN");
    return file && role ? assume_with_token(c, role, file, ret) : NULL;
}

/* ---- profiles ---- */

static struct sc_error *from_named_profile(struct sc_remote_call *c, const char *profile, int depth,
                                           struct sc_credential *ret) {
    static const char *const unsupported[] = {"credential_process", "credential_source", "sso_session",
                                              "sso_start_url"};
    const char *role = sc_aws_profile_value(c, profile, "role_arn");
    const char *file = sc_aws_profile_value(c, profile, "web_identity_token_file");
    const char *source = sc_aws_profile_value(c, profile, "source_profile");
    struct sc_credential key = {sc_aws_profile_value(c, profile, "aws_access_key_id"),
                                sc_aws_profile_value(c, profile, "aws_secret_access_key"),
                                sc_aws_profile_value(c, profile, "aws_session_token")};
    if (role && file)
        return assume_with_token(c, role, file, ret);
    if (role && source && !(depth && key.id)) {
        key = (struct sc_credential){0};
        if (depth < PROFILE_DEPTH_MAX)
            SC_TRY(from_named_profile(c, source, depth + 1, &key));
        return assume_role(c, role, sc_aws_profile_value(c, profile, "external_id"), key, ret);
    }
    for (size_t i = 0; i < SC_COUNTOF(unsupported) && !key.id; i++)
        if (sc_aws_profile_value(c, profile, unsupported[i]))
            return sc_store_call_fail(
                c, SC_E_STORAGE_SETTING,
                "the AWS profile uses %s, which is not supported; put its keys into the environment "
                "with `aws configure export-credentials`",
                unsupported[i]);
    return take_pair(c, "the profile's aws_access_key_id and aws_secret_access_key", key, ret);
}

static struct sc_error *from_profile(struct sc_remote_call *c, struct sc_credential *ret) {
    return from_named_profile(c, NULL, 0, ret);
}

/* ---- metadata services ---- */

static struct sc_remote_operation metadata_operation(const char *method, const char *url) {
    return (struct sc_remote_operation){
        .request = {method, url, .bypasses_proxy = true, .timeout_ms = SC_METADATA_TIMEOUT_MS}};
}

static struct sc_error *ask_for_json(struct sc_remote_call *c, const char *setting, struct sc_remote_operation *o,
                                     struct sc_credential *ret) {
    SC_TRY(sc_credential_request(c, setting, o));
    json_t *body = sc_json_of(o->response.body);
    *ret = (struct sc_credential){
        sc_json_text(&c->text, body, "AccessKeyId"), sc_json_text(&c->text, body, "SecretAccessKey"),
        sc_json_text(&c->text, body, "Token"), sc_text_time_us(sc_str_c(sc_json_text(&c->text, body, "Expiration")))};
    json_decref(body);
    if (ret->id && ret->secret)
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "the metadata service returned no credential; check %s",
                              setting);
}

static struct sc_error *from_container(struct sc_remote_call *c, struct sc_credential *ret) {
    static const char base_key[] = "spark.sparkc.storage.s3.containerEndpoint";
    const char *relative = sc_remote_variable(c->client, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    const char *url = sc_remote_variable(c->client, "AWS_CONTAINER_CREDENTIALS_FULL_URI");
    const char *token = sc_remote_variable(c->client, "AWS_CONTAINER_AUTHORIZATION_TOKEN");
    const char *file = sc_remote_variable(c->client, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
    const char *base = sc_remote_setting(c->client, base_key);
    if (relative)
        url = sc_text_printf(&c->text, "%s%s", base ? base : CONTAINER_ENDPOINT, relative);
    if (!url)
        return NULL;
    if (file)
        SC_TRY(sc_credential_read_file(c, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", file, &token));
    struct sc_remote_operation o = metadata_operation("GET", url);
    o.request.timeout_ms = 0; /* it was configured, so it is there */
    o.arrival_ms = SC_METADATA_ARRIVAL_MS;
    sc_add_header(&o.request, "authorization", token);
    return ask_for_json(c, relative ? base_key : "AWS_CONTAINER_CREDENTIALS_FULL_URI", &o, ret);
}

static struct sc_remote_operation session_operation(struct sc_remote_call *c, struct sc_str base) {
    struct sc_remote_operation o =
        metadata_operation("PUT", sc_text_printf(&c->text, SC_STR_FMT "/latest/api/token", SC_STR_ARG(base)));
    sc_add_header(&o.request, "x-aws-ec2-metadata-token-ttl-seconds", "300");
    return o;
}

/* For a service that has refused version 1. `was_silent`: the first request for a session got no answer. */
static struct sc_error *insist_on_session(struct sc_remote_call *c, struct sc_str base, bool was_silent,
                                          const char **ret) {
    struct sc_remote_operation o = session_operation(c, base);
    o.request.timeout_ms = SC_METADATA_SLOW_MS;
    o.max_attempts = was_silent ? 1 : 0;
    struct sc_error *e = sc_credential_request(c, INSTANCE_VARIABLE, &o);
    *ret = o.response.body.p;
    if (!e || e->cls != SC_E_STORAGE_FAILED || o.response.status || !was_silent)
        return e;
    sc_error_free(e);
    return sc_store_call_fail(
        c, SC_E_STORAGE_DENIED,
        "the instance's metadata service requires a session, but its answer does not arrive; in a "
        "container, raise the instance's HttpPutResponseHopLimit to 2");
}

/* IMDSv2, or version 1 where no session is granted or its answer does not reach a container. An address that takes no
 * connection means that this is not EC2, unless the machine or earlier requests say otherwise. */
static struct sc_error *from_instance(struct sc_remote_call *c, struct sc_credential *ret) {
    struct sc_str base = sc_uri_root(sc_str_c(sc_remote_variable(c->client, INSTANCE_VARIABLE)));
    struct sc_str role = SC_STR("");
    if (sc_setting_is_true(sc_remote_variable(c->client, "AWS_EC2_METADATA_DISABLED")))
        return NULL;
    if (!base.n && sc_remote_variable(c->client, INSTANCE_VARIABLE))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, INSTANCE_VARIABLE " is not a valid URL");
    base = base.n ? base : SC_STR(INSTANCE_ENDPOINT);
    bool has_worked = atomic_load(&c->client->has_answered);
    struct sc_remote_operation first = session_operation(c, base);
    first.max_attempts = 1;
    struct sc_error *e = sc_credential_request(c, INSTANCE_VARIABLE, &first);
    const char *session = e ? NULL : first.response.body.p;
    if (e && e->cls == SC_E_CANCELLED)
        return e;
    sc_error_free(e);
    if (!first.response.n_sent && !has_worked && !sc_machine_is_of(&c->text, "sys_vendor", "Amazon EC2"))
        return NULL;
    const char *roles =
        sc_text_printf(&c->text, SC_STR_FMT "/latest/meta-data/iam/security-credentials/", SC_STR_ARG(base));
    struct sc_remote_operation o = metadata_operation("GET", roles);
    o.request.timeout_ms = first.response.n_sent ? SC_METADATA_SLOW_MS : SC_METADATA_TIMEOUT_MS;
    o.max_attempts = first.response.status || has_worked || !first.response.n_sent ? 0 : 1;
    sc_add_header(&o.request, "x-aws-ec2-metadata-token", session);
    e = sc_credential_request(c, INSTANCE_VARIABLE, &o);
    if (o.response.status == 401 && !session) {
        sc_error_free(e);
        SC_TRY(insist_on_session(c, base, !first.response.status, &session));
        sc_add_header(&o.request, "x-aws-ec2-metadata-token", session);
        e = sc_credential_request(c, INSTANCE_VARIABLE, &o);
    }
    bool is_absent = e && e->cls == SC_E_STORAGE_FAILED && !o.response.status && !first.response.status && !has_worked;
    if (is_absent || o.response.status == 404) { /* or the instance has no role */
        sc_error_free(e);
        return NULL;
    }
    SC_TRY(e);
    (void)sc_text_next(&o.response.body, '\n', &role);
    o.request.url = sc_text_printf(&c->text, "%s" SC_STR_FMT, roles, SC_STR_ARG(role));
    o.max_attempts = 0;
    o.arrival_ms = SC_METADATA_ARRIVAL_MS;
    return ask_for_json(c, INSTANCE_VARIABLE, &o, ret);
}

/* ---- chains ---- */

static struct sc_error *from_machine(struct sc_remote_call *c, struct sc_credential *ret) {
    SC_TRY(from_container(c, ret));
    return ret->id ? NULL : from_instance(c, ret);
}

static struct sc_error *from_sdk_chain(struct sc_remote_call *c, struct sc_credential *ret) {
    static sc_credential_source *const sources[] = {from_environment, from_web_identity, from_profile, from_machine};
    for (size_t i = 0; i < SC_COUNTOF(sources) && !ret->id; i++)
        SC_TRY(sources[i](c, ret));
    return NULL;
}

static struct sc_error *from_anywhere(struct sc_remote_call *c, struct sc_credential *ret) {
    SC_TRY(from_settings(c, ret));
    return from_sdk_chain(c, ret);
}

/* The sources that only the SDKs have. */
static struct sc_error *from_beyond_hadoop(struct sc_remote_call *c, struct sc_credential *ret) {
    SC_TRY(from_web_identity(c, ret));
    return ret->id ? NULL : from_profile(c, ret);
}

/* A metadata service that refuses from the start gives nothing, as where pods are kept from their node's role. One that
 * fails for the moment must not change the identity. Once the others have stood in, it is not waited for again. */
static struct sc_error *from_instance_or_beyond(struct sc_remote_call *c, struct sc_credential *ret) {
    const bool is_first = !atomic_load(&c->client->has_answered);
    if (atomic_load(c->client->lacks_instance_role))
        SC_TRY(from_beyond_hadoop(c, ret));
    struct sc_error *refusal = ret->id ? NULL : from_instance(c, ret);
    if (refusal ? refusal->cls != SC_E_STORAGE_DENIED || !is_first : ret->id != NULL)
        return refusal;
    struct sc_error *e = from_beyond_hadoop(c, ret);
    if (!e && !ret->id)
        return refusal;
    sc_error_free(refusal);
    if (!e)
        atomic_store(c->client->lacks_instance_role, true);
    return e;
}

/* The default: first the sources of Hadoop's core-default.xml, so that a job has the identity that it has in Spark. */
static struct sc_error *from_hadoop_chain(struct sc_remote_call *c, struct sc_credential *ret) {
    static sc_credential_source *const sources[] = {from_settings, from_environment, from_container,
                                                    from_instance_or_beyond};
    for (size_t i = 0; i < SC_COUNTOF(sources) && !ret->id; i++)
        SC_TRY(sources[i](c, ret));
    return NULL;
}

static struct sc_error *from_classes(struct sc_remote_call *c, const char *setting, bool may_assume,
                                     bool *ret_is_anonymous, struct sc_credential *ret);

static struct sc_error *from_assumed_role(struct sc_remote_call *c, struct sc_credential *ret) {
    const char *role = sc_s3_setting(c->client, "assumed.role.arn");
    struct sc_credential key = {0};
    bool is_anonymous = false;
    if (!role)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "AssumedRoleCredentialProvider requires fs.s3a.assumed.role.arn");
    SC_TRY(from_classes(c, "assumed.role.credentials.provider", false, &is_anonymous, &key));
    return assume_role(c, role, sc_s3_setting(c->client, "assumed.role.external.id"), key, ret);
}

/* By how the names of Hadoop's and both SDKs' classes begin. */
static const struct {
    const char *name;
    sc_credential_source *source;
} classes[] = {
    {"AssumedRoleCredentialProvider", from_assumed_role},
    {"ContainerCredentialsProvider", from_container},
    {"DefaultAWSCredentialsProviderChain", from_anywhere},
    {"DefaultCredentialsProvider", from_anywhere},
    {"EC2ContainerCredentialsProviderWrapper", from_machine},
    {"EnvironmentVariableCredentialsProvider", from_environment},
    {"IAMInstanceCredentialsProvider", from_machine},
    {"InstanceProfileCredentialsProvider", from_instance},
    {"Profile", from_profile},
    {"SimpleAWSCredentialsProvider", from_settings},
    {"TemporaryAWSCredentialsProvider", from_settings},
    {"WebIdentityToken", from_web_identity},
};

static struct sc_error *from_classes(struct sc_remote_call *c, const char *setting, bool may_assume,
                                     bool *ret_is_anonymous, struct sc_credential *ret) {
    struct sc_str rest = sc_str_c(sc_s3_setting(c->client, setting));
    if (!rest.n)
        return from_hadoop_chain(c, ret);
    for (struct sc_str class; !ret->id && !*ret_is_anonymous && sc_text_next(&rest, ',', &class);) {
        struct sc_str name = sc_str_c(sc_class_name(sc_text_copy(&c->text, class)));
        size_t i = 0;
        while (i < SC_COUNTOF(classes) && !sc_str_starts(name, sc_str_c(classes[i].name)))
            i++;
        *ret_is_anonymous = sc_str_starts(name, SC_STR("Anonymous"));
        if (i < SC_COUNTOF(classes) && (may_assume || classes[i].source != from_assumed_role))
            SC_TRY(classes[i].source(c, ret));
        else if (name.n && !*ret_is_anonymous)
            return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "fs.s3a.%s names %.200s, which is not supported there",
                                      setting, name.p);
    }
    return NULL;
}

static struct sc_error *none_found(struct sc_remote_call *c) {
    return sc_store_call_fail(
        c, SC_E_STORAGE_DENIED,
        "no AWS credential was found; set fs.s3a.access.key and fs.s3a.secret.key, or for a public "
        "bucket set fs.s3a.aws.credentials.provider to org.apache.hadoop.fs.s3a.AnonymousAWSCredentialsProvider");
}

struct sc_error *sc_aws_find_credential(struct sc_remote_call *c, struct sc_credential *ret) {
    bool is_anonymous = false;
    SC_TRY(from_classes(c, "aws.credentials.provider", true, &is_anonymous, ret));
    return ret->id || is_anonymous ? NULL : none_found(c);
}

struct sc_error *sc_aws_find_service_credential(struct sc_remote_call *c, struct sc_credential *ret) {
    SC_TRY(from_sdk_chain(c, ret));
    if (!ret->id && !sc_s3_setting(c->client, "aws.credentials.provider"))
        SC_TRY(from_settings(c, ret));
    else if (!ret->id)
        return sc_aws_find_credential(c, ret);
    return ret->id ? NULL : none_found(c);
}
