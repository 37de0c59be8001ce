#include "net/http/site.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <unistd.h>

#include "net/loop/socket.h"
#include "net/secure/users.h"

#define PEM_MAX_BYTES ((size_t)256 << 10)

/* The text is NUL-terminated, and read into a single allocation so that one wipe removes a private key. */
static struct sc_error *read_pem(const char *path, struct sc_buf *ret) {
    unsigned char *text = sc_buf_reserve(ret, PEM_MAX_BYTES + 1);
    SC_TRY_ALLOC(text);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    ssize_t n = fd < 0 ? -1 : read(fd, text, PEM_MAX_BYTES + 1);
    int error = errno;
    if (fd >= 0)
        close(fd);
    if (n < 0)
        return SC_ERR(IO, {"action", "read the TLS file"}, {"path", path}, {"reason", strerror(error)});
    ret->n = (size_t)n;
    if (ret->n > PEM_MAX_BYTES || !memmem(text, ret->n, "-----BEGIN ", strlen("-----BEGIN ")))
        return SC_ERR(IO, {"action", "read the TLS file"}, {"path", path},
                      {"reason", "not a PEM file of at most 256 KiB"});
    text[n] = 0;
    return NULL;
}

static void forget_pem(struct sc_site *s) {
    if (s->key.p)
        sodium_memzero(s->key.p, s->key.n);
    sc_buf_free(&s->key);
    sc_buf_free(&s->certificate);
}

struct sc_error *sc_site_prepare(struct sc_site *s) {
    const char *certificate = s->settings.certificate_file, *key = s->settings.key_file;
    if (!certificate != !key)
        return SC_ERR(INVALID_ARGUMENT, {"what", "TLS for the web UI"},
                      {"reason", "set both spark.sparkc.ui.tls.certificateFile and spark.sparkc.ui.tls.keyFile"});
    if (certificate) {
        SC_TRY(read_pem(certificate, &s->certificate));
        SC_TRY(read_pem(key, &s->key));
    }
    if (s->settings.access.acl_mode != SC_ACLS_OFF && s->settings.users_file)
        SC_TRY(sc_users_open(s->settings.users_file, &s->users));
    return sc_http_prepare();
}

/* That the loop answers is the proof of health. */
static struct sc_error *answer_health(void *arg, const struct sc_http_request *request, struct sc_http_response *ret) {
    (void)arg;
    (void)request;
    sc_put_fmt(&ret->body, "ok\n");
    return NULL;
}

struct sc_error *sc_site_listen(struct sc_site *s, struct sc_loop *loop, const struct sc_keyring *keys, uint16_t port) {
    static const struct sc_http_route routes[] = {{"GET", "/healthz", answer_health, true, 0}};
    char machine[256] = "", address[SC_PEER_CHARS];
    const char *hosts[] = {s->host, s->public_host, gethostname(machine, sizeof machine - 1) ? NULL : machine, NULL};
    const struct sc_http_options options = {
        .loop = loop,
        .hosts = hosts,
        .certificate = (const char *)s->certificate.p,
        .key = (const char *)s->key.p,
        .keys = keys,
        .access = s->settings.access,
        .also_loopback = true,
        .option = s->option,
        .forms = s->forms,
        .purpose = s->purpose,
        .users = s->users,
    };
    s->tls = options.certificate != NULL;
    struct sc_error *e =
        (s->fixed_port ? sc_http_listen : sc_http_listen_near)(&options, s->host, port, &s->server, &s->port);
    forget_pem(s);
    SC_TRY(e);
    sc_peer_name(address, s->public_host, s->port);
    snprintf(s->url, sizeof s->url, "%s://%s", s->tls ? "https" : "http", address);
    return sc_http_add(s->server, routes, SC_COUNTOF(routes), NULL);
}

void sc_site_close(struct sc_site *s) {
    sc_http_server_free(s->server);
    s->server = NULL;
    sc_users_free(s->users);
    s->users = NULL;
    forget_pem(s);
}
