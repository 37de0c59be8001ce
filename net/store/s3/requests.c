/* Addressing and signing a request to a bucket, and what its errors mean. */
#include "net/loop/loop.h"
#include "net/http/client/crypto.h"
#include "net/store/vended_client.h"
#include "s3.h"

#define INVALID_TOKEN_CODES "ExpiredToken InvalidToken TokenRefreshRequired InvalidTokenId"

struct sc_remote_operation sc_s3_operation(struct sc_remote_call *c, const char *method, struct sc_str key,
                                           const char *query) {
    return (struct sc_remote_operation){{method}, sc_text_encode_path(&c->text, key), query};
}

static struct sc_error *add_md5(struct sc_remote_call *c, struct sc_remote_request *request) {
    unsigned char md5[SC_MD5_BYTES];
    bool has_md5;
    SC_TRY(sc_digest_md5(c->client->libraries, (struct sc_str){request->body.bytes, (size_t)request->body.size}, md5,
                         &has_md5));
    if (!has_md5)
        return sc_store_call_fail(
            c, SC_E_STORAGE_SETTING,
            "the bucket requires Content-MD5, as with Object Lock, but this machine's FIPS policy "
            "forbids MD5; write to another bucket");
    sc_add_header(request, "content-md5", sc_text_base64(&c->text, md5, sizeof md5));
    return NULL;
}

static struct sc_error *prepare(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                struct sc_remote_request *request) {
    struct sc_s3 *s = c->client->state;
    struct sc_text *t = &c->text;
    struct sc_credential key;
    SC_TRY(sc_credential_get(c, sc_aws_find_credential, &key));
    struct sc_aws_scope scope = {"s3", sc_s3_region(c), s->host, .query = o->query};
    scope.time_us = sc_when(sc_system_clock()).of_day;
    if (!scope.host)
        scope.host =
            sc_text_printf(t, "s3%s.%s.%s", s->uses_fips ? "-fips" : "", scope.region, sc_s3_domain(scope.region));
    if (s->is_path_style) {
        scope.resource = sc_text_printf(t, "%s/%s%s%s", s->base, s->bucket, *o->resource ? "/" : "", o->resource);
    } else {
        scope.host = sc_text_printf(t, "%s.%s", s->bucket, scope.host);
        scope.resource = sc_text_printf(t, "%s/%s", s->base, o->resource);
    }
    request->url = sc_text_printf(t, "%s://%s%s%s%s", s->scheme, scope.host, scope.resource, o->query ? "?" : "",
                                  o->query ? o->query : "");
    sc_add_header(request, "x-amz-request-payer", s->requester_pays ? "requester" : NULL);
    if (atomic_load(&s->requires_md5) && !strcmp(request->method, "PUT"))
        SC_TRY(add_md5(c, request));
    return key.id ? sc_aws_sign(c->client->libraries, t, &key, &scope, request) : NULL;
}

static struct sc_error *wrong_region(struct sc_remote_call *c, struct sc_str region) {
    struct sc_s3 *s = c->client->state;
    if (!s->has_fixed_region) {
        pthread_mutex_lock(&c->client->lock);
        (void)snprintf(s->region, sizeof s->region, SC_STR_FMT, SC_STR_ARG(region));
        pthread_mutex_unlock(&c->client->lock);
        c->retry = SC_RETRY_ELSEWHERE;
    }
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "the bucket is in the region " SC_STR_FMT
                              "; check fs.s3a.endpoint.region and fs.s3a.endpoint",
                              SC_STR_ARG(region));
}

/* MD5 is slow, so it is computed only for a bucket that asks for it, as one with Object Lock does. */
static bool asks_for_md5(const struct sc_remote_response *r, struct sc_str code) {
    return sc_str_eqc(code, "MissingContentMD5") ||
           (sc_str_eqc(code, "InvalidRequest") && sc_response_has(r, "Content-MD5"));
}

static struct sc_error *fail_by_code(struct sc_remote_call *c, const struct sc_remote_response *r, struct sc_str code,
                                     const char *detail) {
    static const char lasting[] =
        "AccessDenied EntityTooSmall EntityTooLarge InvalidPart InvalidPartOrder NoSuchUpload";
    bool is_late = sc_response_is_ok(r);
    if (is_late && sc_str_eqc(code, "NoSuchUpload"))
        return sc_store_call_not_found(c);
    struct sc_error *e = sc_store_call_fail_status(c, r, detail);
    if (sc_text_is_one_of(code, "SlowDown Throttling ThrottlingException KMS.ThrottlingException RequestLimitExceeded"))
        c->retry = SC_RETRY_THROTTLED;
    else if (sc_text_is_one_of(code, "InternalError RequestTimeout OperationAborted IncompleteBody BadDigest") ||
             sc_str_eqc(code, "ConditionalRequestConflict") || (is_late && !sc_text_is_one_of(code, lasting)))
        c->retry = SC_RETRY_LATER;
    if (asks_for_md5(r, code)) {
        atomic_store(&((struct sc_s3 *)c->client->state)->requires_md5, true);
        c->retry = SC_RETRY_ELSEWHERE;
    }
    return e;
}

static struct sc_error *explain(struct sc_remote_call *c, const struct sc_remote_response *r,
                                const struct sc_element *error) {
    struct sc_str code = sc_element_text(error, "Code");
    struct sc_str region = sc_response_header(r, "x-amz-bucket-region");
    struct sc_str message = sc_element_text(error, "Message");
    const char *detail = code.n && message.n ? sc_text_printf(&c->text, "%s: %s", code.p, message.p) : code.p;
    bool is_misdirected =
        r->status == 301 || r->status == 307 ||
        sc_text_is_one_of(code, "AuthorizationHeaderMalformed IllegalLocationConstraintException InvalidRegion");
    region = region.n ? region : sc_element_text(error, "Region");
    if (is_misdirected && sc_s3_is_region(region))
        return wrong_region(c, region);
    if (is_misdirected)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "the server answered with HTTP %ld, %.300s; check fs.s3a.endpoint.region "
                                  "and fs.s3a.endpoint",
                                  r->status, detail);
    if (sc_text_is_one_of(code, "NoSuchBucket InvalidBucketName"))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "the bucket %s does not exist; check its name, %s",
                                  c->client->authority, c->client->endpoint_setting);
    if (sc_text_is_one_of(code, INVALID_TOKEN_CODES)) {
        c->retry = SC_RETRY_CREDENTIAL;
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED,
                                  "the session token has expired or is not valid (%s); renew "
                                  "fs.s3a.session.token or AWS_SESSION_TOKEN",
                                  code.p);
    }
    if (sc_text_is_one_of(code, "InvalidAccessKeyId SignatureDoesNotMatch"))
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED, "%s (%s); check %s",
                                  code.p[0] == 'I' ? "the access key is unknown" : "the secret key is wrong", code.p,
                                  code.p[0] == 'I' ? "fs.s3a.access.key or AWS_ACCESS_KEY_ID"
                                                   : "fs.s3a.secret.key or AWS_SECRET_ACCESS_KEY");
    if (sc_str_eqc(code, "RequestTimeTooSkewed"))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                                  "this machine's clock is too far from the server's; synchronize it");
    return fail_by_code(c, r, code, detail);
}

/* Other stores than Amazon's forget a key that has expired. The answer to HEAD has no code, so it gets one more try. */
static bool may_have_expired(struct sc_remote_call *c, const struct sc_remote_operation *o, struct sc_str code) {
    const struct sc_remote_response *r = &o->response;
    const struct sc_str region = sc_response_header(r, "x-amz-bucket-region");
    if (strcmp(o->request.method, "HEAD") != 0)
        return sc_text_is_one_of(code, INVALID_TOKEN_CODES " InvalidAccessKeyId");
    if (c->has_doubted_key || (r->status != 400 && r->status != 403) ||
        (region.n && !sc_str_eqc(region, sc_s3_region(c))))
        return false;
    c->has_doubted_key = true;
    return true;
}

/* Any request for a document may fail after the status 200 was sent. */
static struct sc_error *judge(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    const struct sc_remote_response *r = &o->response;
    const struct sc_element *root = o->xml;
    bool is_ok = sc_response_is_ok(r);
    if (!is_ok && !root)
        SC_TRY(sc_element_parse(c->client->libraries, &c->text, r->body, &root));
    const struct sc_element *error = root && !strcmp(root->name, "Error") ? root : NULL;
    if (is_ok && !error)
        return NULL;
    const struct sc_str code = sc_element_text(error, "Code");
    if (c->client->vended && may_have_expired(c, o, code))
        return sc_vended_rejected(c, code.n ? code.p : SC_F("HTTP %ld", r->status));
    return explain(c, r, error);
}

static const char *right_for(const struct sc_remote_call *c, const struct sc_remote_operation *o) {
    const struct sc_s3 *s = c->client->state;
    const char *method = o->request.method;
    bool uses_kms = (s->encryption && strstr(s->encryption, "kms")) || sc_response_has(&o->response, "kms:");
    if (!sc_response_has(&o->response, "<Code>AccessDenied</Code>"))
        return NULL;
    if (!strcmp(method, "DELETE"))
        return o->query ? "s3:AbortMultipartUpload" : "s3:DeleteObject";
    if (!strcmp(method, "GET") && o->query)
        return strstr(o->query, "list-type=") ? "s3:ListBucket" : "s3:ListBucketMultipartUploads";
    if (!strcmp(method, "GET"))
        return uses_kms ? "s3:GetObject and kms:Decrypt" : "s3:GetObject";
    if (!*o->resource)
        return "s3:DeleteObject";
    if (uses_kms)
        return "s3:PutObject, kms:GenerateDataKey and kms:Decrypt";
    return s->acl ? "s3:PutObject and s3:PutObjectAcl" : "s3:PutObject";
}

struct sc_error *sc_s3_send(struct sc_remote_call *c, struct sc_remote_operation *o) {
    static const struct sc_protocol protocol = {prepare, judge, .version_header = "etag", .right = right_for};
    return sc_store_call_send(c, &protocol, o);
}

struct sc_error *sc_s3_query(struct sc_remote_call *c, struct sc_remote_operation *o, const char *root,
                             const struct sc_element **ret) {
    o->expects = SC_DOCUMENT_XML;
    SC_TRY(sc_s3_send(c, o));
    *ret = o->xml;
    return *ret && !strcmp((*ret)->name, root) ? NULL : sc_store_call_invalid_response(c);
}
