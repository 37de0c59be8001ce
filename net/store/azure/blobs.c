/* The operations of Azure's Blob service. An upload is a blob's uncommitted blocks, which no listing shows and the
 * service discards after a week; there is no request that aborts one. */
#include "azure.h"
#include "net/store/store.h"
#include "net/store/vended_client.h"
#include "net/http/client/xml.h"

#define BLOCK_BYTES ((size_t)8 << 20)

/* Only the code is shown, since the message may quote a signature. */
static struct sc_error *judge(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    const struct sc_remote_response *r = &o->response;
    const char *code = sc_text_copy(&c->text, sc_response_header(r, "x-ms-error-code"));
    if (sc_response_is_ok(r))
        return NULL;
    if (c->client->vended && !strcmp(code, "AuthenticationFailed")) /* also the answer to an expired signature */
        return sc_vended_rejected(c, code);
    if (!strcmp(code, "ContainerNotFound"))
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "the container %s does not exist; check its name, %s",
                                  ((const struct sc_azure *)c->client->state)->container, c->client->endpoint_setting);
    if (!strcmp(code, "ResourceNotFound") || !strcmp(code, "PublicAccessNotPermitted")) /* to anonymous requests */
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED, "the container is not public (%s); check %s", code,
                                  c->client->credential_settings);
    if (!strcmp(code, "SnapshotsPresent"))
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED,
                                  "a blob has snapshots, which would go with it (SnapshotsPresent); keep it, or delete "
                                  "the snapshots with Azure's tools if nobody needs them");
    if (!strcmp(code, "AuthorizationFailure")) /* the answer of the account's network rules */
        return sc_store_call_fail(c, SC_E_STORAGE_DENIED,
                                  "the server answered with HTTP 403, %s; check the account's firewall, that it has a "
                                  "private endpoint for blob, which abfss:// uses too, and %s",
                                  code, c->client->credential_settings);
    return sc_store_call_fail_status(c, r, code);
}

static bool has_code(const struct sc_remote_operation *o, const char *code) {
    return sc_str_eqc(sc_response_header(&o->response, "x-ms-error-code"), code);
}

static const char *right_for(const struct sc_remote_call *c, const struct sc_remote_operation *o) {
    (void)c;
    if (!has_code(o, "AuthorizationPermissionMismatch"))
        return NULL;
    if (!strcmp(o->request.method, "DELETE"))
        return "the role Storage Blob Data Contributor or a signature's permission to delete";
    if (!strcmp(o->request.method, "PUT"))
        return "the role Storage Blob Data Contributor or a signature's permission to write";
    return o->query ? "the role Storage Blob Data Reader or a signature's permission to list"
                    : "the role Storage Blob Data Reader or a signature's permission to read";
}

static struct sc_error *send_to(struct sc_remote_call *c, struct sc_str key, struct sc_remote_operation *o) {
    static const struct sc_protocol protocol = {sc_azure_authorize, judge, .version_header = "etag",
                                                .right = right_for};
    o->resource = sc_text_encode_path(&c->text, key);
    return sc_store_call_send(c, &protocol, o);
}

/* ---- reading ---- */

static struct sc_error *stat_at(struct sc_remote_call *c, struct sc_str key, struct sc_file_info *ret) {
    struct sc_remote_operation o = {{"HEAD"}};
    SC_TRY(send_to(c, key, &o));
    ret->is_dir = sc_str_ieqc(sc_response_header(&o.response, "x-ms-meta-hdi_isfolder"), "true");
    return sc_file_info_of(&o.response, ret) ? NULL : sc_store_call_invalid_response(c);
}

static struct sc_error *stat_blob(struct sc_remote_call *c, struct sc_file_info *ret) {
    return stat_at(c, c->key, ret);
}

static struct sc_error *read_range(struct sc_remote_call *c, const struct sc_file_info *file,
                                   struct sc_byte_range range, void *to) {
    struct sc_remote_operation o = sc_read_operation(c, "x-ms-range", file, range, to);
    return send_to(c, c->key, &o);
}

static bool is_directory(const struct sc_element *blob) {
    const struct sc_element *metadata = sc_element_child(blob, "Metadata");
    for (const struct sc_element *e = metadata ? metadata->child : NULL; e; e = e->next)
        if (sc_str_ieqc(sc_str_c(e->name), "hdi_isfolder") && sc_str_ieqc(e->text, "true"))
            return true;
    return sc_str_eqc(sc_element_text(sc_element_child(blob, "Properties"), "ResourceType"), "directory");
}

static struct sc_error *add_entry(struct sc_remote_call *c, struct sc_list_page *page, const struct sc_element *entry) {
    const struct sc_element *name = sc_element_child(entry, "Name");
    const struct sc_element *properties = sc_element_child(entry, "Properties");
    struct sc_file_info info = {.mtime_us = sc_text_time_us(sc_element_text(properties, "Last-Modified")),
                                .version = sc_version_of(sc_element_text(properties, "Etag"))};
    bool is_blob = !strcmp(entry->name, "Blob");
    if (!name || (is_blob && !sc_text_number(sc_element_text(properties, "Content-Length"), &info.size)))
        return sc_store_call_invalid_response(c);
    struct sc_str key = sc_str_eqc(name->encoded, "true") ? sc_text_decode(&c->text, name->text, false) : name->text;
    if (is_blob && is_directory(entry) && !sc_str_ends(key, SC_STR("/")))
        key = sc_str_c(sc_text_printf(&c->text, SC_STR_FMT "/", SC_STR_ARG(key)));
    return sc_list_page_add_key(c, page, key, info);
}

static struct sc_error *list(struct sc_remote_call *c, struct sc_list_page *page) {
    struct sc_text *t = &c->text;
    struct sc_remote_operation o = {{"GET"}, .expects = SC_DOCUMENT_XML};
    const char *prefix = sc_text_encode(t, sc_str_c(sc_list_page_prefix(c, page)));
    o.query = sc_text_printf(
        t, "comp=list%s&include=metadata%s%s%s%s%s&restype=container", page->how->is_recursive ? "" : "&delimiter=%2F",
        page->token.n ? "&marker=" : "", sc_text_encode(t, page->token),
        page->how->limit ? SC_F("&maxresults=%zu", page->how->limit + 1) : "", *prefix ? "&prefix=" : "", prefix);
    SC_TRY(send_to(c, SC_STR(""), &o));
    const struct sc_element *result = o.xml;
    if (!result || strcmp(result->name, "EnumerationResults") != 0)
        return sc_store_call_invalid_response(c);
    const struct sc_element *blobs = sc_element_child(result, "Blobs");
    for (const struct sc_element *e = blobs ? blobs->child : NULL; e; e = e->next)
        SC_TRY(add_entry(c, page, e));
    page->token = sc_element_text(result, "NextMarker");
    return NULL;
}

/* ---- writing ---- */

static struct sc_error *put_new(struct sc_remote_call *c, struct sc_body body) {
    struct sc_remote_operation o = {{"PUT", .body = body}};
    sc_add_header(&o.request, "x-ms-blob-type", "BlockBlob");
    sc_add_header(&o.request, "if-none-match", "*");
    return send_to(c, c->key, &o);
}

static struct sc_error *put(struct sc_remote_call *c, struct sc_body body) {
    struct sc_remote_operation o = {{"PUT", .body = body}};
    sc_add_header(&o.request, "x-ms-blob-type", "BlockBlob");
    return send_to(c, c->key, &o);
}

/* It has the directory's own name, so it must not replace a file that has appeared there. */
static struct sc_error *put_marker(struct sc_remote_call *c) {
    struct sc_remote_operation o = {{"PUT", .body = sc_body_of(SC_STR(""))}};
    struct sc_file_info info = {0};
    sc_add_header(&o.request, "x-ms-blob-type", "BlockBlob");
    sc_add_header(&o.request, "x-ms-meta-hdi_isfolder", "true");
    sc_add_header(&o.request, "if-none-match", "*");
    struct sc_error *e = send_to(c, c->key, &o);
    if (e && c->server_time_us)
        sc_error_free(stat_blob(c, &info));
    if (!info.is_dir)
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *remove_at(struct sc_remote_call *c, struct sc_str key) {
    struct sc_remote_operation o = {{"DELETE"}};
    struct sc_error *e = send_to(c, key, &o);
    /* A hierarchical namespace has no name that ends with a slash, and refuses to look for one. */
    bool cannot_exist = has_code(&o, "InvalidUri") && sc_str_ends(key, SC_STR("/"));
    if (!e || (e->cls != SC_E_PATH_NOT_FOUND && !cannot_exist && !has_code(&o, "DirectoryIsNotEmpty")))
        return e;
    sc_error_free(e);
    return NULL;
}

/* A directory's blob has no slash at the end of its name; the marker of other tools has. */
static struct sc_error *remove_blob(struct sc_remote_call *c) {
    struct sc_file_info info = {0};
    struct sc_str bare = sc_str_sub(c->key, 0, c->key.n - sc_str_ends(c->key, SC_STR("/")));
    if (bare.n < c->key.n)
        SC_TRY(sc_ignore_not_found(stat_at(c, bare, &info)));
    return remove_at(c, info.is_dir ? bare : c->key);
}

/* After a request was repeated: has its first attempt moved the source? A rename keeps the ETag. */
static bool has_arrived(struct sc_remote_call *c, struct sc_str to_key, uint64_t version) {
    struct sc_file_info moved = {0};
    struct sc_error *e = stat_at(c, to_key, &moved);
    sc_error_free(e);
    return !e && moved.version == version;
}

/* Only a hierarchical namespace renames atomically, and only there has a blob a resource type. Commits, which replace
 * their targets, work as on every object store. */
static struct sc_error *rename_to(struct sc_remote_call *c, struct sc_str to_key, bool replaces) {
    const struct sc_azure *z = c->client->state;
    struct sc_text *t = &c->text;
    struct sc_remote_operation source = {{"HEAD"}}, o = {{"PUT", .body = sc_body_of(SC_STR(""))}};
    if (replaces)
        return sc_stores_cannot_move();
    SC_TRY(sc_ignore_not_found(send_to(c, c->key, &source))); /* elsewhere a directory need not have a blob */
    if (!sc_response_header(&source.response, "x-ms-resource-type").n)
        return sc_stores_cannot_move();
    const uint64_t version = sc_version_of(sc_response_header(&source.response, "etag"));
    sc_add_header(&o.request, SC_AZURE_RENAME_SOURCE,
                  sc_text_printf(t, "/%s/%s", sc_text_encode(t, sc_str_c(z->container)), source.resource));
    sc_add_header(&o.request, "if-none-match", "*");
    struct sc_error *e = send_to(c, to_key, &o);
    if (!e || c->attempts <= 1 || !has_arrived(c, to_key, version))
        return e;
    sc_error_free(e);
    return NULL;
}

static struct sc_error *begin_upload(struct sc_remote_call *c, struct sc_upload *u) {
    u->id = sc_str_c(sc_text_unique(&c->text));
    return NULL;
}

static struct sc_error *put_part(struct sc_remote_call *c, const struct sc_upload *u, uint32_t part,
                                 struct sc_str bytes, struct sc_str *ret_tag) {
    struct sc_text *t = &c->text;
    struct sc_str id =
        sc_str_c(sc_text_printf(t, SC_STR_FMT "%04" PRIu32, SC_STR_ARG(u->id), part)); /* all of one length */
    struct sc_remote_operation o = {{"PUT", .body = sc_body_of(bytes)}};
    *ret_tag = bytes.n ? sc_str_c(sc_text_base64(t, id.p, id.n)) : SC_STR(""); /* a block cannot be empty */
    o.query = sc_text_printf(t, "blockid=%s&comp=block", sc_text_encode(t, *ret_tag));
    return bytes.n ? send_to(c, c->key, &o) : NULL;
}

static struct sc_error *complete_upload(struct sc_remote_call *c, const struct sc_upload *u) {
    struct sc_buf xml = {0};
    sc_put_fmt(&xml, "<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>");
    for (size_t i = 0; i < u->tags.n; i++)
        if (u->tags.v[i].n)
            sc_put_element(&xml, "Latest", u->tags.v[i]);
    sc_put_fmt(&xml, "</BlockList>");
    struct sc_remote_operation o = {{"PUT", .body = sc_body_of(sc_text_take(&c->text, &xml))},
                                    .query = "comp=blocklist"};
    sc_add_header(&o.request, "content-type", "application/xml");
    struct sc_error *e = u->size ? send_to(c, c->key, &o) : put(c, sc_body_of(SC_STR("")));
    if (!e || !sc_response_has(&o.response, "<Code>InvalidBlockList</Code>"))
        return e;
    sc_error_free(e); /* uncommitted blocks expire after a week */
    return sc_store_call_not_found(c);
}

static const char *const variables[] = {"AZURE_STORAGE_CONNECTION_STRING",
                                        "AZURE_STORAGE_ACCOUNT",
                                        "AZURE_STORAGE_KEY",
                                        "AZURE_STORAGE_SAS_TOKEN",
                                        "AZURE_CLIENT_ID",
                                        "AZURE_CLIENT_SECRET",
                                        "AZURE_TENANT_ID",
                                        "AZURE_AUTHORITY_HOST",
                                        NULL};

const struct sc_store_backend sc_backend_azure = {
    .kind = SC_STORAGE_OBJECTS,
    .open = sc_azure_open,
    .variables = variables,
    .stat = stat_blob,
    .list = list,
    .read = read_range,
    .put = put,
    .put_new = put_new,
    .remove = remove_blob,
    .rename = rename_to,
    .part_bytes = BLOCK_BYTES,
    .put_marker = put_marker,
    .begin_upload = begin_upload,
    .put_part = put_part,
    .complete_upload = complete_upload,
    .drops_trailing_dots = true,
};
