/* The operations of Google Cloud Storage's JSON API. The parts of an upload are staged objects, and completing it
 * composes them, which moves no data. An upload's id is the staged key, and a part's tag is what follows that. */
#include "base/json.h"
#include "gcs.h"
#include "net/store/protection.h"

#define PART_BYTES ((size_t)16 << 20)
#define COMPOSE_SOURCES_MAX 32u
#define OBJECT_FIELDS "name,size,updated,generation"

static struct sc_error *prepare(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                struct sc_remote_request *request) {
    struct sc_gcs *g = c->client->state;
    struct sc_credential credential;
    const char *query = o->query ? o->query : "";
    SC_TRY(sc_credential_get(c, sc_google_find_credential, &credential));
    if (credential.token || g->key)
        SC_TRY(sc_store_call_require_tls(c, g->root, g->key ? "the encryption key" : "an OAuth token",
                                         c->client->endpoint_setting));
    if (atomic_load(&g->pays))
        query = sc_text_printf(&c->text, "%s%suserProject=%s", query, *query ? "&" : "",
                               sc_text_encode(&c->text, sc_str_c(g->payer)));
    request->url = sc_text_printf(&c->text, "%s%s%s%s", g->root, o->resource, *query ? "?" : "", query);
    if (credential.token)
        sc_add_header(request, "authorization", sc_text_printf(&c->text, "Bearer %s", credential.token));
    return NULL;
}

static struct sc_error *payment_required(struct sc_remote_call *c) {
    struct sc_gcs *g = c->client->state;
    if (g->payer) {
        atomic_store(&g->pays, true);
        c->retry = SC_RETRY_ELSEWHERE;
    }
    return sc_store_call_fail(c, SC_E_STORAGE_SETTING,
                              "the bucket bills its requesters; set fs.gs.requester.pays.mode and "
                              "fs.gs.requester.pays.project.id");
}

static struct sc_error *judge(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    if (sc_response_is_ok(&o->response))
        return NULL;
    json_t *body = sc_json_of(o->response.body);
    const char *message = sc_json_text(&c->text, json_object_get(body, "error"), "message");
    json_decref(body);
    if (o->response.status == 400 && message && strcasestr(message, "requester pays bucket"))
        return payment_required(c);
    if (o->response.status == 404 && sc_str_ends(sc_str_c(o->resource), SC_STR("/o")))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "the bucket %s does not exist; check its name and %s",
                                  c->client->authority, c->client->endpoint_setting);
    if (o->response.status == 403 && (sc_response_has(&o->response, "\"rateLimitExceeded\"") ||
                                      sc_response_has(&o->response, "\"userRateLimitExceeded\""))) {
        c->retry = SC_RETRY_THROTTLED;
        return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "the server answered with HTTP 403, %.300s",
                                  message ? message : "");
    }
    return sc_store_call_fail_status(c, &o->response, message ? message : "");
}

static const char *right_for(const struct sc_remote_call *c, const struct sc_remote_operation *o) {
    (void)c;
    if (!strcmp(o->request.method, "DELETE"))
        return "storage.objects.delete";
    if (!strcmp(o->request.method, "POST"))
        return "storage.objects.create, with storage.objects.delete to replace an object";
    return sc_str_ends(sc_str_c(o->resource), SC_STR("/o")) ? "storage.objects.list" : "storage.objects.get";
}

static struct sc_error *send_operation(struct sc_remote_call *c, struct sc_remote_operation *o) {
    static const struct sc_protocol protocol = {prepare, judge, .version_header = "x-goog-generation",
                                                .right = right_for};
    return sc_store_call_send(c, &protocol, o);
}

/* For a request that reads or writes an object's bytes. */
static struct sc_error *send_with_key(struct sc_remote_call *c, struct sc_remote_operation *o) {
    const struct sc_gcs *g = c->client->state;
    sc_add_header(&o->request, "x-goog-encryption-algorithm", g->key ? "AES256" : NULL);
    sc_add_header(&o->request, "x-goog-encryption-key", g->key);
    sc_add_header(&o->request, "x-goog-encryption-key-sha256", g->key_hash);
    return send_operation(c, o);
}

/* `key` is empty for the bucket's objects. */
static const char *resource_of(struct sc_remote_call *c, const char *api, struct sc_str key) {
    return sc_text_printf(&c->text, "%s/storage/v1/b/%s/o%s%s", api,
                          sc_text_encode(&c->text, sc_str_c(c->client->authority)), key.n ? "/" : "",
                          sc_text_encode(&c->text, key));
}

/* ---- reading ---- */

static bool parse_object(const json_t *object, struct sc_file_info *ret) {
    /* Hadoop's connector keeps the milliseconds, and YARN compares them with those of a staged file. */
    ret->mtime_us = sc_text_exact_time_us(sc_str_c(json_string_value(json_object_get(object, "updated"))));
    ret->version = sc_version_of(sc_str_c(json_string_value(json_object_get(object, "generation"))));
    return sc_text_number(sc_str_c(json_string_value(json_object_get(object, "size"))), &ret->size);
}

static struct sc_error *stat_object(struct sc_remote_call *c, struct sc_file_info *ret) {
    struct sc_remote_operation o = {
        {"GET"}, resource_of(c, "", c->key), "fields=" OBJECT_FIELDS, .expects = SC_DOCUMENT_JSON};
    SC_TRY(send_operation(c, &o));
    bool is_valid = parse_object(o.json, ret);
    json_decref(o.json);
    return is_valid ? NULL : sc_store_call_invalid_response(c);
}

static struct sc_error *read_range(struct sc_remote_call *c, const struct sc_file_info *file,
                                   struct sc_byte_range range, void *to) {
    struct sc_remote_operation o = sc_read_operation(c, "range", file, range, to);
    o.resource = resource_of(c, "/download", c->key);
    o.query = "alt=media";
    sc_add_header(&o.request, "accept-encoding", "gzip"); /* or the server would decompress what is stored so */
    return send_with_key(c, &o);
}

static struct sc_error *add_entries(struct sc_remote_call *c, struct sc_list_page *page, const json_t *result) {
    const json_t *items = json_object_get(result, "items");
    const json_t *prefixes = json_object_get(result, "prefixes");
    if (!json_is_object(result))
        return sc_store_call_invalid_response(c);
    for (size_t i = 0; i < json_array_size(items); i++) {
        struct sc_file_info info = {0};
        const json_t *item = json_array_get(items, i);
        if (!parse_object(item, &info))
            return sc_store_call_invalid_response(c);
        SC_TRY(sc_list_page_add_key(c, page, sc_str_c(json_string_value(json_object_get(item, "name"))), info));
    }
    for (size_t i = 0; i < json_array_size(prefixes); i++)
        SC_TRY(sc_list_page_add_key(c, page, sc_str_c(json_string_value(json_array_get(prefixes, i))),
                                    (struct sc_file_info){0}));
    page->token = sc_str_c(sc_json_text(&c->text, result, "nextPageToken"));
    return NULL;
}

static struct sc_error *list(struct sc_remote_call *c, struct sc_list_page *page) {
    struct sc_text *t = &c->text;
    struct sc_remote_operation o = {{"GET"}, resource_of(c, "", SC_STR("")), .expects = SC_DOCUMENT_JSON};
    o.query = sc_text_printf(t, "fields=nextPageToken,prefixes,items(" OBJECT_FIELDS ")&prefix=%s%s%s%s",
                             sc_text_encode(t, sc_str_c(sc_list_page_prefix(c, page))),
                             page->how->is_recursive ? "" : "&delimiter=%2F", page->token.n ? "&pageToken=" : "",
                             sc_text_encode(t, page->token));
    if (page->how->after.n)
        o.query = sc_text_printf(t, "%s&startOffset=%s", o.query, sc_text_encode(t, sc_list_page_start(c, page)));
    SC_TRY(send_operation(c, &o));
    struct sc_error *e = add_entries(c, page, o.json);
    json_decref(o.json);
    return e;
}

/* ---- writing ---- */

static struct sc_error *put_at(struct sc_remote_call *c, struct sc_str key, struct sc_body body,
                               const char *condition) {
    struct sc_remote_operation o = {{"POST", .body = body}, resource_of(c, "/upload", SC_STR(""))};
    o.query = sc_text_printf(&c->text, "uploadType=media&name=%s%s", sc_text_encode(&c->text, key), condition);
    sc_add_header(&o.request, "content-type", "application/octet-stream");
    return send_with_key(c, &o);
}

static struct sc_error *put_new(struct sc_remote_call *c, struct sc_body body) {
    return put_at(c, c->key, body, "&ifGenerationMatch=0");
}

static struct sc_error *put(struct sc_remote_call *c, struct sc_body body) {
    return put_at(c, c->key, body, "");
}

static struct sc_error *remove_object(struct sc_remote_call *c) {
    struct sc_remote_operation o = {{"DELETE"}, resource_of(c, "", c->key)};
    return sc_ignore_not_found(send_operation(c, &o));
}

static struct sc_error *begin_upload(struct sc_remote_call *c, struct sc_upload *u) {
    (void)c;
    u->id = u->staged;
    return NULL;
}

static struct sc_str part_key(struct sc_remote_call *c, const struct sc_upload *u, struct sc_str tag) {
    return sc_str_c(sc_text_printf(&c->text, SC_STR_FMT SC_STR_FMT, SC_STR_ARG(u->id), SC_STR_ARG(tag)));
}

static struct sc_error *put_part(struct sc_remote_call *c, const struct sc_upload *u, uint32_t part,
                                 struct sc_str bytes, struct sc_str *ret_tag) {
    *ret_tag = sc_str_c(sc_text_printf(&c->text, ".%" PRIu32, part));
    return put_at(c, part_key(c, u, *ret_tag), sc_body_of(bytes), "");
}

static struct sc_error *compose(struct sc_remote_call *c, const struct sc_upload *u, size_t from, size_t n,
                                struct sc_str to) {
    struct sc_buf json = {0};
    sc_put_fmt(&json, "{\"destination\": {\"contentType\": \"application/octet-stream\"}, \"sourceObjects\": [");
    for (size_t i = 0; i < n; i++) {
        sc_put_fmt(&json, "%s{\"name\": ", i ? ", " : "");
        sc_put_json(&json, part_key(c, u, u->tags.v[from + i]));
        sc_put_fmt(&json, "}");
    }
    sc_put_fmt(&json, "]}");
    struct sc_remote_operation o = {{"POST", .body = sc_body_of(sc_text_take(&c->text, &json))},
                                    sc_text_printf(&c->text, "%s/compose", resource_of(c, "", to))};
    sc_add_header(&o.request, "content-type", "application/json");
    return send_with_key(c, &o);
}

/* Leaves as many parts as one request can compose. */
static struct sc_error *seal_upload(struct sc_remote_call *c, struct sc_upload *u) {
    for (unsigned level = 1; u->tags.n > COMPOSE_SOURCES_MAX; level++) {
        size_t n = 0;
        for (size_t from = 0; from < u->tags.n; from += COMPOSE_SOURCES_MAX) {
            struct sc_str tag = sc_str_c(sc_text_printf(&c->text, ".%u.%zu", level, n));
            SC_TRY(compose(c, u, from, SC_MIN(u->tags.n - from, (size_t)COMPOSE_SOURCES_MAX), part_key(c, u, tag)));
            u->tags.v[n++] = tag;
        }
        u->tags.n = n;
    }
    return NULL;
}

static struct sc_error *complete_upload(struct sc_remote_call *c, const struct sc_upload *u) {
    return compose(c, u, 0, u->tags.n, c->key);
}

static const char *const variables[] = {"STORAGE_EMULATOR_HOST", "NO_GCE_CHECK", "GCE_METADATA_HOST", NULL};

const struct sc_store_backend sc_backend_gcs = {
    .kind = SC_STORAGE_OBJECTS,
    .open = sc_gcs_open,
    .variables = variables,
    .stat = stat_object,
    .list = list,
    .read = read_range,
    .put = put,
    .put_new = put_new,
    .remove = remove_object,
    .part_bytes = PART_BYTES,
    .begin_upload = begin_upload,
    .put_part = put_part,
    .seal_upload = seal_upload,
    .complete_upload = complete_upload,
    .stages_parts = true,
};
