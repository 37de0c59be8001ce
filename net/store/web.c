/* http and https: single files, read only. The path is a URL, so it is percent-encoded already. */
#include "net/store/client.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/uri.h"

#define ATTEMPTS 10u /* a web server's errors are as often those of the page as of the moment */

static struct sc_error *open_client(struct sc_remote_call *c) {
    struct sc_retry_policy *retries = &c->client->retries;
    if (!retries->has_own_budget && !retries->max_attempts)
        retries->failed.attempts = ATTEMPTS;
    c->client->endpoint_setting = "the URL";
    c->client->credential_settings = "the URL; a server that requires a login cannot be read";
    return NULL;
}

/* Spaces and other bytes that a URL cannot hold are encoded, as a browser does. */
static bool is_visible(unsigned char byte) {
    return byte > ' ' && byte < 0x7f;
}

static struct sc_error *prepare(struct sc_remote_call *c, const struct sc_remote_operation *o,
                                struct sc_remote_request *request) {
    struct sc_buf url = {0};
    size_t root = sc_uri_root(c->path).n;
    (void)o;
    sc_put_bytes(&url, c->path.p, root);
    sc_uri_put_encoded(&url, sc_str_sub(c->path, root, c->path.n), is_visible);
    request->url = sc_text_take(&c->text, &url).p;
    request->follows_redirects = true;
    return NULL;
}

static struct sc_error *judge(struct sc_remote_call *c, const struct sc_remote_operation *o) {
    if (sc_response_is_ok(&o->response) || o->response.status == 416) /* an empty file has no first byte */
        return NULL;
    if (o->response.status == 410)
        return sc_store_call_not_found(c);
    struct sc_error *e = sc_store_call_fail_status(c, &o->response, "");
    if (c->retry == SC_RETRY_CREDENTIAL)
        c->retry = SC_RETRY_NEVER;
    return e;
}

static const struct sc_protocol protocol = {prepare, judge, .version_header = "etag"};

static struct sc_error *send_for_file(struct sc_remote_call *c, int fd, struct sc_remote_response *ret) {
    struct sc_remote_operation o = {.request = {.method = "GET", .into_fd = &fd}};
    struct sc_error *e = sc_store_call_send(c, &protocol, &o);
    *ret = o.response;
    return e;
}

/* For content that is generated, and comes without a length. */
static struct sc_error *count_bytes(struct sc_remote_call *c, uint64_t *ret) {
    struct sc_remote_response r;
    int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (nowhere < 0)
        return sc_store_call_fail(c, SC_E_STORAGE_FAILED, "/dev/null cannot be opened");
    struct sc_error *e = send_for_file(c, nowhere, &r);
    close(nowhere);
    *ret = r.received;
    return e;
}

/* By GET, since a signed URL is valid for one method only. */
static struct sc_error *stat_file(struct sc_remote_call *c, struct sc_file_info *ret) {
    char first;
    struct sc_remote_operation o = sc_read_operation(c, "range", NULL, (struct sc_byte_range){0, 1}, &first);
    SC_TRY(sc_store_call_send(c, &protocol, &o));
    bool has_size = sc_file_info_of(&o.response, ret);
    if (o.response.status == 416)
        ret->size = 0;
    return has_size || o.response.status == 416 ? NULL : count_bytes(c, &ret->size);
}

/* Without an ETag, only the time tells that a file of the same size is another. */
static struct sc_error *check_time(struct sc_remote_call *c, const struct sc_file_info *file,
                                   const struct sc_remote_response *r) {
    struct sc_file_info now = {0};
    (void)sc_file_info_of(r, &now);
    bool is_other = file->version ? sc_file_is_replaced(file, now.version) : now.mtime_us != file->mtime_us;
    return is_other ? sc_store_call_changed(c) : NULL;
}

static struct sc_error *read_range(struct sc_remote_call *c, const struct sc_file_info *file,
                                   struct sc_byte_range range, void *to) {
    struct sc_remote_operation o = sc_read_operation(c, "range", file, range, to);
    SC_TRY(sc_store_call_send(c, &protocol, &o));
    return check_time(c, file, &o.response);
}

static struct sc_error *download(struct sc_remote_call *c, const struct sc_file_info *file, int fd) {
    struct sc_remote_response r;
    SC_TRY(send_for_file(c, fd, &r));
    return r.received == file->size ? check_time(c, file, &r) : sc_store_call_changed(c);
}

const struct sc_store_backend sc_backend_web = {
    .kind = SC_STORAGE_FILE_SYSTEM,
    .open = open_client,
    .stat = stat_file,
    .read = read_range,
    .download = download,
};
