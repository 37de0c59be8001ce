/* The operations of S3. A deferred upload has a staged object that holds its key, written before the upload begins:
 * that finds it again on servers that list uploads only by their whole key. */
#include "s3.h"

#include "net/http/client/crypto.h"

#define PART_BYTES ((size_t)8 << 20)
#define PAGE_KEYS 1000u
#define KEY_BYTES_MAX 1024u

/* ---- reading ---- */

static struct sc_error *stat_object(struct sc_remote_call *c, struct sc_file_info *ret) {
    struct sc_remote_operation o = sc_s3_operation(c, "HEAD", c->key, NULL);
    struct sc_error *e = sc_s3_send(c, &o);
    if (e && (o.response.status == 400 || o.response.status == 403)) { /* only the response to a GET says why */
        char first;
        sc_error_free(e);
        struct sc_remote_operation get = sc_read_operation(c, "range", NULL, (struct sc_byte_range){0, 1}, &first);
        get.resource = o.resource;
        e = sc_s3_send(c, &get);
        if (get.response.status == 416) {
            sc_error_free(e);
            e = NULL;
        }
        e = e ? e : sc_s3_send(c, &o);
    }
    SC_TRY(e);
    return sc_file_info_of(&o.response, ret) ? NULL : sc_store_call_invalid_response(c);
}

static struct sc_error *read_range(struct sc_remote_call *c, const struct sc_file_info *file,
                                   struct sc_byte_range range, void *to) {
    struct sc_remote_operation o = sc_read_operation(c, "range", file, range, to);
    o.resource = sc_text_encode_path(&c->text, c->key);
    return sc_s3_send(c, &o);
}

/* Servers that do not know encoding-type leave keys as they are, and say nothing of it. */
static struct sc_str key_in(struct sc_remote_call *c, const struct sc_element *result, const struct sc_element *e,
                            const char *name) {
    struct sc_str key = sc_element_text(e, name);
    return sc_str_eqc(sc_element_text(result, "EncodingType"), "url") ? sc_text_decode(&c->text, key, true) : key;
}

static struct sc_error *list(struct sc_remote_call *c, struct sc_list_page *page) {
    struct sc_text *t = &c->text;
    const struct sc_element *result;
    const char *resume =
        page->token.n ? sc_text_printf(t, "continuation-token=%s&", sc_text_encode(t, page->token)) : "";
    size_t most = page->how->limit ? SC_MIN(page->how->limit + 1, (size_t)PAGE_KEYS) : PAGE_KEYS;
    const char *query = sc_text_printf(t, "%s%sencoding-type=url&list-type=2&max-keys=%zu&prefix=%s", resume,
                                       page->how->is_recursive ? "" : "delimiter=%2F&", most,
                                       sc_text_encode(t, sc_str_c(sc_list_page_prefix(c, page))));
    if (page->how->after.n && !page->token.n)
        query = sc_text_printf(t, "%s&start-after=%s", query, sc_text_encode(t, sc_list_page_start(c, page)));
    struct sc_remote_operation o = sc_s3_operation(c, "GET", SC_STR(""), query);
    struct sc_error *e = sc_s3_query(c, &o, "ListBucketResult", &result);
    if (e && e->cls == SC_E_PATH_NOT_FOUND) { /* a missing prefix has an empty listing */
        sc_error_free(e);
        return sc_store_call_invalid_response(c);
    }
    SC_TRY(e);
    for (const struct sc_element *x = sc_element_child(result, "Contents"); x; x = sc_element_sibling(x)) {
        struct sc_file_info info = {.mtime_us = sc_text_time_us(sc_element_text(x, "LastModified")),
                                    .version = sc_version_of(sc_element_text(x, "ETag"))};
        if (!sc_text_number(sc_element_text(x, "Size"), &info.size))
            return sc_store_call_invalid_response(c);
        SC_TRY(sc_list_page_add_key(c, page, key_in(c, result, x, "Key"), info));
    }
    for (const struct sc_element *x = sc_element_child(result, "CommonPrefixes"); x; x = sc_element_sibling(x))
        SC_TRY(sc_list_page_add_key(c, page, key_in(c, result, x, "Prefix"), (struct sc_file_info){0}));
    bool is_truncated = sc_str_eqc(sc_element_text(result, "IsTruncated"), "true");
    page->token = is_truncated ? sc_element_text(result, "NextContinuationToken") : SC_STR("");
    if (is_truncated && !page->token.n)
        return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "the server does not support ListObjectsV2");
    return NULL;
}

/* ---- writing ---- */

static void add_object_headers(const struct sc_remote_call *c, struct sc_remote_request *request) {
    const struct sc_s3 *s = c->client->state;
    sc_add_header(request, "content-type", "application/octet-stream");
    sc_add_header(request, "x-amz-acl", s->acl);
    sc_add_header(request, "x-amz-server-side-encryption", s->encryption);
    sc_add_header(request, "x-amz-server-side-encryption-aws-kms-key-id", s->kms_key);
    sc_add_header(request, "x-amz-server-side-encryption-context", s->kms_context);
}

static struct sc_error *put_at(struct sc_remote_call *c, struct sc_str key, struct sc_body body) {
    struct sc_remote_operation o = sc_s3_operation(c, "PUT", key, NULL);
    o.request.body = body;
    add_object_headers(c, &o.request);
    return sc_s3_send(c, &o);
}

static struct sc_error *put_new(struct sc_remote_call *c, struct sc_body body) {
    struct sc_remote_operation o = sc_s3_operation(c, "PUT", c->key, NULL);
    o.request.body = body;
    add_object_headers(c, &o.request);
    sc_add_header(&o.request, "if-none-match", "*");
    return sc_s3_send(c, &o);
}

static struct sc_error *put(struct sc_remote_call *c, struct sc_body body) {
    return put_at(c, c->key, body);
}

static struct sc_error *remove_object(struct sc_remote_call *c) {
    struct sc_remote_operation o = sc_s3_operation(c, "DELETE", c->key, NULL);
    return sc_ignore_not_found(sc_s3_send(c, &o));
}

static struct sc_error *remove_batch(struct sc_remote_call *c, const struct sc_str *keys, size_t n,
                                     bool *ret_is_refused) {
    struct sc_remote_operation o = sc_s3_operation(c, "POST", SC_STR(""), "delete=");
    const struct sc_element *result;
    unsigned char md5[SC_MD5_BYTES];
    struct sc_buf xml = {0};
    bool has_md5;
    sc_put_fmt(&xml, "<Delete><Quiet>true</Quiet>");
    for (size_t i = 0; i < n; i++) {
        sc_put_fmt(&xml, "<Object>");
        sc_put_element(&xml, "Key", keys[i]);
        sc_put_fmt(&xml, "</Object>");
    }
    sc_put_fmt(&xml, "</Delete>");
    struct sc_str body = sc_text_take(&c->text, &xml);
    SC_TRY(sc_digest_md5(c->client->libraries, body, md5, &has_md5));
    *ret_is_refused = !has_md5 || sc_setting_is_false(sc_s3_setting(c->client, "multiobjectdelete.enable"));
    if (*ret_is_refused)
        return NULL;
    o.request.body = sc_body_of(body);
    sc_add_header(&o.request, "content-md5", sc_text_base64(&c->text, md5, sizeof md5));
    sc_add_header(&o.request, "content-type", "application/xml");
    struct sc_error *e = sc_s3_query(c, &o, "DeleteResult", &result);
    if (e &&
        (o.response.status == 400 || o.response.status == 501)) { /* a key that XML cannot hold, or no such request */
        sc_error_free(e);
        *ret_is_refused = true;
        return NULL;
    }
    SC_TRY(e);
    /* Keys fail one by one; alone, each is retried or explained. */
    for (const struct sc_element *x = sc_element_child(result, "Error"); x; x = sc_element_sibling(x)) {
        struct sc_str key = sc_element_text(x, "Key");
        size_t i = 0;
        while (i < n && !sc_str_eq(keys[i], key))
            i++;
        if (i == n)
            return sc_store_call_invalid_response(c);
        c->key = keys[i];
        SC_TRY(remove_object(c));
    }
    return NULL;
}

/* ---- multipart uploads ---- */

static const char *upload_query(struct sc_remote_call *c, struct sc_str id) {
    return sc_text_printf(&c->text, "uploadId=%s", sc_text_encode(&c->text, id));
}

static struct sc_error *abort_by_id(struct sc_remote_call *c, struct sc_str key, struct sc_str id) {
    struct sc_remote_operation o = sc_s3_operation(c, "DELETE", key, upload_query(c, id));
    return sc_ignore_not_found(sc_s3_send(c, &o));
}

static struct sc_error *abort_by_key(struct sc_remote_call *c, struct sc_str key) {
    const struct sc_element *result;
    const char *query = sc_text_printf(&c->text, "encoding-type=url&prefix=%s&uploads=", sc_text_encode(&c->text, key));
    struct sc_remote_operation o = sc_s3_operation(c, "GET", SC_STR(""), query);
    SC_TRY(sc_s3_query(c, &o, "ListMultipartUploadsResult", &result));
    for (const struct sc_element *x = sc_element_child(result, "Upload"); x; x = sc_element_sibling(x))
        if (sc_str_eq(key_in(c, result, x, "Key"), key) || sc_str_eq(sc_element_text(x, "Key"), key))
            SC_TRY(abort_by_id(c, key, sc_element_text(x, "UploadId")));
    return NULL;
}

/* If the response to an attempt is lost, its upload stays open; its key is unique, so it can be found and aborted. */
static struct sc_error *begin_upload(struct sc_remote_call *c, struct sc_upload *u) {
    struct sc_remote_operation o = sc_s3_operation(c, "POST", c->key, "uploads=");
    const struct sc_element *result;
    if (u->is_deferred)
        SC_TRY(put_at(c, u->staged, sc_body_of(c->key)));
    add_object_headers(c, &o.request);
    SC_TRY(sc_s3_query(c, &o, "InitiateMultipartUploadResult", &result));
    u->id = sc_element_text(result, "UploadId");
    if (c->attempts > 1 && u->is_deferred) /* a second staged object is not among those that the commit accounts for */
        SC_TRY(put_at(c, sc_str_c(sc_text_printf(&c->text, SC_STR_FMT "-retried", SC_STR_ARG(u->staged))),
                      sc_body_of(c->key)));
    return u->id.n ? NULL : sc_store_call_invalid_response(c);
}

static struct sc_error *upload_is_gone(struct sc_remote_call *c, struct sc_error *e) {
    if (!e || e->cls != SC_E_PATH_NOT_FOUND)
        return e;
    sc_error_free(e);
    return sc_store_call_fail(c, SC_E_STORAGE_FAILED,
                              "its multipart upload was aborted, by another writer or a lifecycle rule");
}

static struct sc_error *put_part(struct sc_remote_call *c, const struct sc_upload *u, uint32_t part,
                                 struct sc_str bytes, struct sc_str *ret_tag) {
    const char *query = sc_text_printf(&c->text, "partNumber=%" PRIu32 "&%s", part + 1, upload_query(c, u->id));
    struct sc_remote_operation o = sc_s3_operation(c, "PUT", c->key, query);
    o.request.body = sc_body_of(bytes);
    SC_TRY(upload_is_gone(c, sc_s3_send(c, &o)));
    *ret_tag = sc_response_header(&o.response, "etag");
    return ret_tag->n ? NULL : sc_store_call_invalid_response(c);
}

static struct sc_error *complete_upload(struct sc_remote_call *c, const struct sc_upload *u) {
    struct sc_remote_operation o = sc_s3_operation(c, "POST", c->key, upload_query(c, u->id));
    const struct sc_element *result;
    struct sc_file_info done = {0};
    struct sc_buf xml = {0};
    sc_put_fmt(&xml, "<CompleteMultipartUpload>");
    for (size_t i = 0; i < u->tags.n; i++) {
        sc_put_fmt(&xml, "<Part><PartNumber>%zu</PartNumber>", i + 1);
        sc_put_element(&xml, "ETag", u->tags.v[i]);
        sc_put_fmt(&xml, "</Part>");
    }
    sc_put_fmt(&xml, "</CompleteMultipartUpload>");
    o.request.body = sc_body_of(sc_text_take(&c->text, &xml));
    sc_add_header(&o.request, "content-type", "application/xml");
    struct sc_error *e = sc_s3_query(c, &o, "CompleteMultipartUploadResult", &result);
    /* MinIO drops the parts of an upload whose client disconnects while it is being completed. */
    if (!e || (e->cls != SC_E_PATH_NOT_FOUND && !sc_response_has(&o.response, "<Code>InvalidPart</Code>")))
        return e;
    sc_error_free(e); /* an earlier attempt may have completed it */
    e = stat_object(c, &done);
    return e || done.size == u->size ? e : sc_store_call_not_found(c);
}

static struct sc_error *abort_upload(struct sc_remote_call *c, const struct sc_upload *u) {
    return abort_by_id(c, c->key, u->id);
}

static struct sc_error *abort_staged(struct sc_remote_call *c) {
    char key[KEY_BYTES_MAX];
    struct sc_remote_operation o = sc_s3_operation(c, "GET", c->key, NULL);
    o.request.into = key;
    o.request.capacity = sizeof key;
    struct sc_error *e = sc_s3_send(c, &o);
    if (e || o.response.transfer != SC_TRANSFER_DONE || !o.response.received)
        return sc_ignore_not_found(e);
    return abort_by_key(c, (struct sc_str){key, (size_t)o.response.received});
}

static const char *const variables[] = {"AWS_ACCESS_KEY_ID",
                                        "AWS_SECRET_ACCESS_KEY",
                                        "AWS_SESSION_TOKEN",
                                        "AWS_REGION",
                                        "AWS_DEFAULT_REGION",
                                        "AWS_ENDPOINT_URL",
                                        "AWS_ENDPOINT_URL_S3",
                                        "AWS_ENDPOINT_URL_STS",
                                        "AWS_PROFILE",
                                        "AWS_USE_FIPS_ENDPOINT",
                                        "AWS_EC2_METADATA_DISABLED",
                                        "AWS_EC2_METADATA_SERVICE_ENDPOINT",
                                        NULL};

const struct sc_store_backend sc_backend_s3 = {
    .kind = SC_STORAGE_OBJECTS,
    .open = sc_s3_open,
    .variables = variables,
    .stat = stat_object,
    .list = list,
    .read = read_range,
    .put = put,
    .put_new = put_new,
    .remove = remove_object,
    .part_bytes = PART_BYTES,
    .remove_batch = remove_batch,
    .begin_upload = begin_upload,
    .put_part = put_part,
    .complete_upload = complete_upload,
    .abort_upload = abort_upload,
    .abort_staged = abort_staged,
};
