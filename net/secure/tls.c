#include "net/secure/tls.h"

#include <pthread.h>

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sodium.h>

#include "base/buf.h"
#include "base/lazy.h"
#include "net/loop/socket.h"
#include "sonames.h"

/* A key update long before AES-GCM's limit of 2^24.5 records a key (RFC 8446, 5.5). */
#define RECORDS_PER_KEY 65536u
#define WAITING_KEPT_BYTES 16384u /* buffers that grew larger are given back when they are empty */

struct sc_openssl {
#define SC_FN(name) __typeof__(&name) name;
#include "net/lazy/openssl.def"
#undef SC_FN
};

/* Made once, then never changed. */
static struct {
    pthread_mutex_t lock;
    bool ready;
    struct sc_openssl fn;
    SSL_CTX *client, *server;
    BIO_METHOD *memory;
} lib = {.lock = PTHREAD_MUTEX_INITIALIZER};

struct sc_tls {
    SSL *ssl;
    const unsigned char *in;
    size_t in_n;
    struct sc_buf out;
    size_t out_sent;
    bool server, done, ended, asked; /* asked: the client has named a key */
    bool certified;                  /* by sc_tls_accept: there is no pre-shared key */
    uint32_t records;
    char id[SC_KEY_ID_CHARS];
    unsigned char *psk; /* client: locked memory, until the handshake is done */
    const struct sc_keyring *keys;
    sc_key_find find;
    void *find_arg;
    char peer[SC_PEER_CHARS];
};

/* ---- the transport that OpenSSL sees ---- */

static int memory_read(BIO *b, char *to, size_t cap, size_t *ret_n) {
    struct sc_tls *t = lib.fn.BIO_get_data(b);
    lib.fn.BIO_clear_flags(b, BIO_FLAGS_RWS | BIO_FLAGS_SHOULD_RETRY);
    size_t n = SC_MIN(cap, t->in_n);
    if (!n) {
        lib.fn.BIO_set_flags(b, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY);
        return 0;
    }
    memcpy(to, t->in, n);
    t->in += n;
    t->in_n -= n;
    *ret_n = n;
    return 1;
}

static int memory_write(BIO *b, const char *p, size_t n, size_t *ret_n) {
    struct sc_tls *t = lib.fn.BIO_get_data(b);
    sc_put_bytes(&t->out, p, n);
    *ret_n = n;
    return !t->out.failed;
}

static long memory_control(BIO *b, int what, long arg, void *p) {
    (void)b, (void)arg, (void)p;
    return what == BIO_CTRL_FLUSH;
}

/* ---- keys ---- */

/* NULL when memory is exhausted. The PSK's hash is that of the cipher suite; ours all have SHA-256. */
static SSL_SESSION *psk_session(SSL *ssl, const unsigned char psk[SC_KEY_BYTES]) {
    static const unsigned char aes_128_gcm_sha256[] = {0x13, 0x01};
    const struct sc_openssl *o = &lib.fn;
    SSL_SESSION *s = o->SSL_SESSION_new();
    if (s && o->SSL_SESSION_set1_master_key(s, psk, SC_KEY_BYTES) &&
        o->SSL_SESSION_set_cipher(s, o->SSL_CIPHER_find(ssl, aes_128_gcm_sha256)) &&
        o->SSL_SESSION_set_protocol_version(s, TLS1_3_VERSION))
        return s;
    o->SSL_SESSION_free(s);
    return NULL;
}

static int show_key(SSL *ssl, const EVP_MD *md, const unsigned char **id, size_t *id_n, SSL_SESSION **ret) {
    (void)md;
    struct sc_tls *t = lib.fn.SSL_get_ex_data(ssl, 0);
    *id = (const unsigned char *)t->id;
    *id_n = strlen(t->id);
    *ret = psk_session(ssl, t->psk);
    return *ret != NULL;
}

static int find_key(SSL *ssl, const unsigned char *id, size_t id_n, SSL_SESSION **ret) {
    struct sc_tls *t = lib.fn.SSL_get_ex_data(ssl, 0);
    unsigned char key[SC_KEY_BYTES];
    *ret = NULL; /* and success: another identity may follow */
    t->asked = true;
    if (id_n != SC_KEY_ID_CHARS - 1 || memchr(id, 0, id_n)) return 1;
    memcpy(t->id, id, id_n);
    t->id[id_n] = 0;
    bool found = (t->keys && sc_keyring_find(t->keys, t->id, key)) || (t->find && t->find(t->find_arg, t->id, key));
    if (!found) return 1;
    sc_key_derive(key, "tls", key);
    *ret = psk_session(ssl, key);
    sodium_memzero(key, sizeof key);
    return *ret != NULL;
}

/* ---- the library ---- */

static SSL_CTX *new_context(const struct sc_openssl *o, const SSL_METHOD *method) {
    SSL_CTX *c = o->SSL_CTX_new(method);
    if (!c) return NULL;
    o->SSL_CTX_set_options(c, SSL_OP_NO_TICKET);
    o->SSL_CTX_ctrl(c, SSL_CTRL_MODE, SSL_MODE_RELEASE_BUFFERS, NULL);
    o->SSL_CTX_ctrl(c, SSL_CTRL_SET_SESS_CACHE_MODE, SSL_SESS_CACHE_OFF, NULL);
    o->SSL_CTX_set_psk_use_session_callback(c, show_key);
    o->SSL_CTX_set_psk_find_session_callback(c, find_key);
    char groups[] = "X25519:P-256";
    if (o->SSL_CTX_ctrl(c, SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_3_VERSION, NULL) &&
        o->SSL_CTX_ctrl(c, SSL_CTRL_SET_GROUPS_LIST, 0, groups) && o->SSL_CTX_set_num_tickets(c, 0) &&
        o->SSL_CTX_set_ciphersuites(c, "TLS_AES_128_GCM_SHA256:TLS_CHACHA20_POLY1305_SHA256"))
        return c;
    o->SSL_CTX_free(c);
    return NULL;
}

static struct sc_error *load(void) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/openssl.def"
#undef SC_FN
    };
    struct sc_openssl *o = &lib.fn;
    _Static_assert(sizeof *o == SC_COUNTOF(names) * sizeof(void *), "openssl.def");
    SC_TRY(sc_lazy_load(SC_SONAME_SSL, names, SC_COUNTOF(names), o));
    /* No clean-up at exit: other threads may still be talking. */
    if (!o->OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL)) return sc_error_no_memory();
    if (!lib.memory) {
        lib.memory = o->BIO_meth_new(BIO_TYPE_SOURCE_SINK | 127, "sparkc");
        SC_TRY_ALLOC(lib.memory);
        o->BIO_meth_set_read_ex(lib.memory, memory_read);
        o->BIO_meth_set_write_ex(lib.memory, memory_write);
        o->BIO_meth_set_ctrl(lib.memory, memory_control);
    }
    if (!lib.client) SC_TRY_ALLOC(lib.client = new_context(o, o->TLS_client_method()));
    if (!lib.server) SC_TRY_ALLOC(lib.server = new_context(o, o->TLS_server_method()));
    /* Nobody is trusted by certificate: a server that does not take our key cannot fall back to one. */
    o->SSL_CTX_set_verify(lib.client, SSL_VERIFY_PEER, NULL);
    lib.ready = true;
    return NULL;
}

static struct sc_error *need_library(void) {
    pthread_mutex_lock(&lib.lock);
    struct sc_error *e = lib.ready ? NULL : load();
    pthread_mutex_unlock(&lib.lock);
    return e;
}

/* ---- connections ---- */

static struct sc_error *new_connection(SSL_CTX *context, bool server, const char *peer, struct sc_tls **ret) {
    const struct sc_openssl *o = &lib.fn;
    struct sc_tls *t = calloc(1, sizeof *t);
    SC_TRY_ALLOC(t);
    snprintf(t->peer, sizeof t->peer, "%s", peer);
    t->server = server;
    t->ssl = o->SSL_new(context);
    BIO *b = t->ssl ? o->BIO_new(lib.memory) : NULL;
    if (!b || !o->SSL_set_ex_data(t->ssl, 0, t)) {
        sc_tls_free(t);
        return sc_error_no_memory();
    }
    o->BIO_set_data(b, t);
    o->BIO_set_init(b, 1);
    o->SSL_set_bio(t->ssl, b, b);
    if (server)
        o->SSL_set_accept_state(t->ssl);
    else
        o->SSL_set_connect_state(t->ssl);
    *ret = t;
    return NULL;
}

struct sc_error *sc_tls_client(const struct sc_keyring *keys, const char *peer, struct sc_tls **ret) {
    struct sc_tls *t = NULL;
    SC_TRY(need_library());
    SC_TRY(new_connection(lib.client, false, peer, &t));
    t->psk = sodium_malloc(SC_KEY_BYTES);
    if (!t->psk) {
        sc_tls_free(t);
        return sc_error_no_memory();
    }
    sc_key_id(sc_keyring_key(keys, 0), t->id);
    sc_key_derive(sc_keyring_key(keys, 0), "tls", t->psk);
    *ret = t;
    return NULL;
}

struct sc_error *sc_tls_server(const struct sc_keyring *keys, sc_key_find find, void *find_arg, const char *peer, struct sc_tls **ret) {
    SC_TRY(need_library());
    SC_TRY(new_connection(lib.server, true, peer, ret));
    (*ret)->keys = keys;
    (*ret)->find = find;
    (*ret)->find_arg = find_arg;
    return NULL;
}

/* ---- certificates ---- */

struct sc_tls_identity {
    SSL_CTX *context;
};

static int select_http2(SSL *ssl, const unsigned char **ret, unsigned char *ret_n, const unsigned char *offers,
                        unsigned n, void *arg) {
    (void)ssl, (void)arg;
    for (unsigned i = 0; i < n; i += 1u + offers[i]) {
        if (n - i >= 3 && !memcmp(offers + i, "\2h2", 3)) {
            *ret = offers + i + 1;
            *ret_n = 2;
            return SSL_TLSEXT_ERR_OK;
        }
    }
    return SSL_TLSEXT_ERR_ALERT_FATAL;
}

/* OpenSSL would ask on the terminal. */
static int no_password(char *to, int capacity, int writing, void *arg) {
    (void)to, (void)capacity, (void)writing, (void)arg;
    return -1;
}

static struct sc_error *unusable_file(const char *path, const char *expected) {
    unsigned long code = lib.fn.ERR_get_error();
    const bool is_errno = ERR_GET_LIB(code) == ERR_LIB_SYS;
    const char *text = is_errno ? strerror(ERR_GET_REASON(code)) : lib.fn.ERR_reason_error_string(code);
    return SC_ERR(IO, {"action", "read the TLS file"}, {"path", path},
                  {"reason", SC_F("%s (expected %s)", text ? text : "not valid", expected)});
}

static struct sc_error *use_certificate(SSL_CTX *c, const char *certificate_file, const char *key_file) {
    const struct sc_openssl *o = &lib.fn;
    o->SSL_CTX_set_psk_find_session_callback(c, NULL);
    o->SSL_CTX_set_alpn_select_cb(c, select_http2, NULL);
    o->SSL_CTX_set_default_passwd_cb(c, no_password);
    o->ERR_clear_error();
    if (o->SSL_CTX_use_certificate_chain_file(c, certificate_file) != 1)
        return unusable_file(certificate_file, "a certificate chain in PEM format");
    if (o->SSL_CTX_use_PrivateKey_file(c, key_file, SSL_FILETYPE_PEM) != 1 || o->SSL_CTX_check_private_key(c) != 1)
        return unusable_file(key_file, "the certificate's unencrypted private key in PEM format");
    return NULL;
}

/* With the ciphers that HTTP/2 allows (RFC 9113, 9.2). */
static struct sc_error *allow_version_1_2(SSL_CTX *context) {
    lib.fn.SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
    const bool is_set = lib.fn.SSL_CTX_ctrl(context, SSL_CTRL_SET_MIN_PROTO_VERSION, TLS1_2_VERSION, NULL) &&
                        lib.fn.SSL_CTX_set_cipher_list(context, "ECDHE+AESGCM:ECDHE+CHACHA20");
    return is_set ? NULL : SC_ERR(UNSUPPORTED_FEATURE, {"feature", "TLS 1.2 with this system's OpenSSL"});
}

struct sc_error *sc_tls_identity_load(const char *certificate_file, const char *key_file, bool allows_1_2, struct sc_tls_identity **ret) {
    SC_TRY(need_library());
    struct sc_tls_identity *identity = malloc(sizeof *identity);
    SC_TRY_ALLOC(identity);
    identity->context = new_context(&lib.fn, lib.fn.TLS_server_method());
    struct sc_error *e =
        identity->context ? use_certificate(identity->context, certificate_file, key_file) : sc_error_no_memory();
    if (!e && allows_1_2) e = allow_version_1_2(identity->context);
    if (e)
        sc_tls_identity_free(identity);
    else
        *ret = identity;
    return e;
}

void sc_tls_identity_free(struct sc_tls_identity *identity) {
    if (!identity) return;
    lib.fn.SSL_CTX_free(identity->context);
    free(identity);
}

struct sc_error *sc_tls_accept(struct sc_tls_identity *identity, const char *peer, struct sc_tls **ret) {
    SC_TRY(new_connection(identity->context, true, peer, ret));
    (*ret)->certified = true;
    return NULL;
}

/* ---- both kinds of connection ---- */

void sc_tls_free(struct sc_tls *t) {
    if (!t) return;
    lib.fn.SSL_free(t->ssl);
    sodium_free(t->psk);
    sc_buf_free(&t->out);
    free(t);
}

void sc_tls_feed(struct sc_tls *t, const void *p, size_t n) {
    t->in = p;
    t->in_n = n;
}

const char *sc_tls_key_id(const struct sc_tls *t) { return t->id; }
bool sc_tls_ended(const struct sc_tls *t) { return t->ended; }

/* Alerts that a peer answers with when it cannot make anything of our key. */
static bool alert_about_keys(int reason) {
    return reason == SSL_AD_REASON_OFFSET + SSL_AD_HANDSHAKE_FAILURE || reason == SSL_AD_REASON_OFFSET + SSL_AD_DECRYPT_ERROR ||
           reason == SSL_AD_REASON_OFFSET + SSL_AD_UNKNOWN_PSK_IDENTITY;
}

static struct sc_error *failure(struct sc_tls *t) {
    if (t->out.failed) return sc_error_no_memory();
    unsigned long code = lib.fn.ERR_get_error();
    int reason = ERR_GET_REASON(code);
    bool about_keys = t->server ? t->asked : alert_about_keys(reason) || reason == SSL_R_CERTIFICATE_VERIFY_FAILED;
    if (!t->done && about_keys) return SC_ERR(PEER_KEY, {"peer", t->peer});
    const char *text = lib.fn.ERR_reason_error_string(code);
    return SC_ERR(PROTOCOL, {"peer", t->peer}, {"reason", SC_F("TLS: %s", text ? text : "unexpected bytes")});
}

struct sc_error *sc_tls_handshake(struct sc_tls *t, bool *ret_done) {
    const struct sc_openssl *o = &lib.fn;
    o->ERR_clear_error();
    int r = o->SSL_do_handshake(t->ssl);
    *ret_done = r == 1;
    if (r != 1) return o->SSL_get_error(t->ssl, r) == SSL_ERROR_WANT_READ ? NULL : failure(t);
    if (!t->certified && !o->SSL_session_reused(t->ssl)) return SC_ERR(PEER_KEY, {"peer", t->peer}); /* that is how OpenSSL says "by PSK" */
    t->done = true;
    sodium_free(t->psk);
    t->psk = NULL;
    return NULL;
}

struct sc_error *sc_tls_read(struct sc_tls *t, void *to, size_t cap, size_t *ret_n) {
    const struct sc_openssl *o = &lib.fn;
    *ret_n = 0;
    if (t->ended) return NULL;
    o->ERR_clear_error();
    int r = o->SSL_read_ex(t->ssl, to, cap, ret_n);
    if (r == 1) return NULL;
    *ret_n = 0;
    int why = o->SSL_get_error(t->ssl, r);
    if (why == SSL_ERROR_ZERO_RETURN) t->ended = true;
    return why == SSL_ERROR_WANT_READ || why == SSL_ERROR_ZERO_RETURN ? NULL : failure(t);
}

struct sc_error *sc_tls_write(struct sc_tls *t, const void *p, size_t n) {
    const struct sc_openssl *o = &lib.fn;
    size_t written;
    if (!n) return NULL;
    if (t->out_sent) { /* callers write when little waits, so little moves */
        t->out.n -= t->out_sent;
        memmove(t->out.p, t->out.p + t->out_sent, t->out.n);
        t->out_sent = 0;
    }
    if (!sc_buf_reserve(&t->out, n + (n / SSL3_RT_MAX_PLAIN_LENGTH + 2) * 64)) return sc_error_no_memory();
    o->ERR_clear_error();
    t->records += 1 + (uint32_t)(n / SSL3_RT_MAX_PLAIN_LENGTH);
    if (t->records > RECORDS_PER_KEY && o->SSL_version(t->ssl) >= TLS1_3_VERSION) { /* 1.2 cannot update its keys */
        t->records = 0;
        if (o->SSL_key_update(t->ssl, SSL_KEY_UPDATE_NOT_REQUESTED) != 1) return failure(t);
    }
    return o->SSL_write_ex(t->ssl, p, n, &written) == 1 ? NULL : failure(t);
}

void sc_tls_farewell(struct sc_tls *t) {
    lib.fn.ERR_clear_error();
    if (t->done) lib.fn.SSL_shutdown(t->ssl);
}

const unsigned char *sc_tls_waiting(const struct sc_tls *t, size_t *ret_n) {
    *ret_n = t->out.n - t->out_sent;
    return t->out.p ? t->out.p + t->out_sent : NULL;
}

void sc_tls_sent(struct sc_tls *t, size_t n) {
    t->out_sent += n;
    if (t->out_sent < t->out.n) return;
    t->out_sent = t->out.n = 0;
    if (t->out.cap > WAITING_KEPT_BYTES) sc_buf_free(&t->out);
}
