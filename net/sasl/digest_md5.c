/* The mechanism DIGEST-MD5 (RFC 2831), by Cyrus SASL. */
#include <pthread.h>
#include <sasl/sasl.h>
#include <sasl/saslplug.h>
#include <sodium.h>
#include <unistd.h>

#include "base/lazy.h"
#include "private.h"
#include "sonames.h"

#define LENGTH_BYTES 4 /* Cyrus SASL puts a length before each message */
#define TRAILER_BYTES 16
/* The strength of RC4, which every server has. With OpenSSL 3 the plug-in cannot make a key for 3DES. */
#define CIPHER_BITS 128
#define CALLBACK(function) ((int (*)(void))(void (*)(void))(function))

struct library {
#define SC_FN(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
#include "net/lazy/sasl2.def"
#undef SC_FN
};

struct state {
    struct library fn;
    sasl_callback_t callbacks[5];
    sasl_secret_t *secret;
    sasl_conn_t *connection;
    bool has_started, has_responded;
};

/* ---- the library ---- */

static struct sc_error *missing(struct sc_error *why) {
    return sc_error_because(SC_ERR(UNSUPPORTED_FEATURE, {"feature", "authentication by token without Cyrus SASL; "
                                                                    "install libsasl2-modules or cyrus-sasl-md5"}),
                            why);
}

static struct sc_error *load(struct library *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/sasl2.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_SASL2, names, SC_COUNTOF(names), ret);
    return e ? missing(e) : NULL;
}

struct sc_error *sc_sasl_module_path(struct sc_arena *a, const char *module, const char **ret) {
    struct library fn;
    void *address = NULL;
    Dl_info info = {0};
    SC_TRY(load(&fn));
    memcpy(&address, &fn.sasl_client_init, sizeof address);
    const char *slash = dladdr(address, &info) ? strrchr(info.dli_fname, '/') : NULL;
    if (!slash)
        return SC_ERR(INTERNAL_ERROR, {"message", "The loader does not know Cyrus SASL."});
    SC_TRY_ALLOC(*ret = sc_arena_printf(a, "%.*s/%s", (int)(slash - info.dli_fname), info.dli_fname, module));
    return NULL;
}

void sc_sasl_use_own_modules(void) {
    struct sc_arena a = {0};
    const char *path = NULL;
    sc_error_free(sc_sasl_module_path(&a, SC_SASL_CIPHERS, &path));
    const char *directory =
        path && !access(path, R_OK) ? sc_arena_strndup(&a, path, (size_t)(strrchr(path, '/') - path)) : NULL;
    if (directory)
        (void)setenv("OPENSSL_MODULES", directory, 0);
    sc_arena_free(&a);
}

/* The library looks for plug-ins only where it was built to, which is wrong for a copy in a container or a wheel. */
static struct sc_error *add_plugin(const struct library *fn, struct sc_arena *a) {
    static const char *const names[] = {"sasl_client_plug_init"};
    sasl_client_plug_init_t *entry = NULL;
    const char *path = NULL;
    SC_TRY(sc_sasl_module_path(a, SC_SASL_PLUGIN, &path));
    struct sc_error *e = sc_lazy_load(path, names, SC_COUNTOF(names), (void *)&entry);
    if (e)
        return missing(e);
    int code = fn->sasl_client_init(NULL);
    code = code == SASL_OK ? fn->sasl_client_add_plugin("digestmd5", entry) : code;
    return code == SASL_OK
               ? NULL
               : SC_ERR(IO, {"action", "load"}, {"path", path}, {"reason", fn->sasl_errstring(code, NULL, NULL)});
}

/* The library's table of mechanisms, and the plug-in's cache of sessions, are the process's and have no lock. */
static pthread_mutex_t library_lock = PTHREAD_MUTEX_INITIALIZER;

static struct sc_error *initialize(const struct library *fn, struct sc_arena *a) {
    static bool is_initialized;
    pthread_mutex_lock(&library_lock);
    struct sc_error *e = is_initialized ? NULL : add_plugin(fn, a);
    is_initialized = !e;
    pthread_mutex_unlock(&library_lock);
    return e;
}

/* ---- callbacks ---- */

static int give_user(void *arg, int id, const char **ret, unsigned *ret_length) {
    *ret =
        id == SASL_CB_AUTHNAME ? ((const struct sc_sasl *)arg)->options.user : ""; /* no other identity is asked for */
    if (ret_length)
        *ret_length = (unsigned)strlen(*ret);
    return SASL_OK;
}

static int give_password(sasl_conn_t *connection, void *arg, int id, sasl_secret_t **ret) {
    (void)connection;
    (void)id;
    *ret = ((struct state *)arg)->secret;
    return SASL_OK;
}

/* Else it writes to syslog. */
static int discard_log(void *arg, int level, const char *message) {
    (void)arg;
    (void)level;
    (void)message;
    return SASL_OK;
}

/* ---- the mechanism ---- */

/* Without the library's details, which may quote the user: for a token, that is its identifier. */
static struct sc_error *check(const struct sc_sasl *s, int code) {
    const struct state *x = s->state;
    if (code == SASL_OK || code == SASL_CONTINUE)
        return NULL;
    bool may_lack_cipher = !s->is_complete && s->protection == SC_SASL_AUTH_CONF;
    return sc_sasl_failure(s, SC_F("DIGEST-MD5 has failed (%s)%s", x->fn.sasl_errstring(code, NULL, NULL),
                                   may_lack_cipher ? "; privacy requires RC4, from OpenSSL's legacy provider" : ""));
}

static struct sc_error *start(struct sc_sasl *s) {
    const size_t length = strlen(s->options.password);
    struct state *x = SC_NEW(&s->mem, struct state);
    SC_TRY_ALLOC(x);
    SC_TRY(load(&x->fn));
    SC_TRY(initialize(&x->fn, &s->mem));
    SC_TRY_ALLOC(x->secret = sc_arena_alloc(&s->mem, sizeof *x->secret + length));
    x->secret->len = length;
    memcpy(x->secret->data, s->options.password, length + 1);
    x->callbacks[0] = (sasl_callback_t){SASL_CB_AUTHNAME, CALLBACK(give_user), s};
    x->callbacks[1] = (sasl_callback_t){SASL_CB_USER, CALLBACK(give_user), s};
    x->callbacks[2] = (sasl_callback_t){SASL_CB_PASS, CALLBACK(give_password), x};
    x->callbacks[3] = (sasl_callback_t){SASL_CB_LOG, CALLBACK(discard_log), NULL};
    x->callbacks[4] = (sasl_callback_t){SASL_CB_LIST_END, NULL, NULL};
    s->state = x;
    return NULL;
}

/* The value of the challenge's qop, whose absence means auth. The library checks the syntax. */
static unsigned offered_protections(struct sc_str challenge) {
    bool is_quoted = false;
    for (size_t i = 0, begin = 0; i <= challenge.n; i++) {
        if (i < challenge.n && (is_quoted || challenge.p[i] != ',')) {
            is_quoted ^= challenge.p[i] == '"';
            i += is_quoted && challenge.p[i] == '\\';
            continue;
        }
        struct sc_str item = sc_str_trim(sc_str_sub(challenge, begin, i));
        begin = i + 1;
        if (!sc_str_starts(item, SC_STR("qop=")))
            continue;
        size_t quotes = item.n > strlen("qop=\"") && item.p[item.n - 1] == '"';
        return sc_sasl_parse_protections(sc_str_sub(item, strlen("qop=") + quotes, item.n - quotes));
    }
    return SC_SASL_AUTH;
}

static sasl_ssf_t strength_of(enum sc_sasl_protection protection) {
    return protection == SC_SASL_AUTH_CONF ? CIPHER_BITS : protection == SC_SASL_AUTH_INT;
}

/* The library takes a range of strengths, not a set, so it starts when the server's offer is known. */
static int connect_library(struct sc_sasl *s) {
    struct state *x = s->state;
    const sasl_ssf_t strength = strength_of(s->protection);
    const sasl_security_properties_t properties = {strength, strength, SC_SASL_MESSAGE_BYTES_MAX};
    int code = x->fn.sasl_client_new(s->options.service, s->options.host, NULL, NULL, x->callbacks, 0, &x->connection);
    code = code == SASL_OK ? x->fn.sasl_setprop(x->connection, SASL_SEC_PROPS, &properties) : code;
    return code == SASL_OK ? x->fn.sasl_client_start(x->connection, "DIGEST-MD5", NULL, NULL, NULL, NULL) : code;
}

static struct sc_error *complete(struct sc_sasl *s) {
    const struct state *x = s->state;
    const void *strength = NULL;
    const void *limit = NULL;
    SC_TRY(check(s, x->fn.sasl_getprop(x->connection, SASL_SSF, &strength)));
    SC_TRY(check(s, x->fn.sasl_getprop(x->connection, SASL_MAXOUTBUF, &limit)));
    if (*(const sasl_ssf_t *)strength != strength_of(s->protection))
        return sc_sasl_failure(s, "it does not offer the cipher RC4");
    s->wrap_bytes_max = SC_MIN(*(const unsigned *)limit, SC_SASL_MESSAGE_BYTES_MAX);
    s->is_complete = true;
    return NULL;
}

static struct sc_error *step(struct sc_sasl *s, struct sc_str challenge, struct sc_arena *a, struct sc_str *ret) {
    struct state *x = s->state;
    const bool is_first = !x->has_started;
    const char *output = NULL;
    unsigned n = 0;
    x->has_started = true;
    if (!challenge.n)
        return is_first ? NULL : sc_sasl_failure(s, "DIGEST-MD5 has failed (an empty challenge)");
    if (!x->has_responded)
        SC_TRY(sc_sasl_choose_protection(s, offered_protections(challenge)));
    pthread_mutex_lock(&library_lock);
    int code = x->has_responded ? SASL_CONTINUE : connect_library(s);
    if (code == SASL_CONTINUE)
        code = x->fn.sasl_client_step(x->connection, challenge.p, (unsigned)challenge.n, NULL, &output, &n);
    pthread_mutex_unlock(&library_lock);
    x->has_responded = true;
    SC_TRY(check(s, code));
    SC_TRY(sc_sasl_copy(a, output, n, ret));
    return code == SASL_OK ? complete(s) : NULL;
}

static struct sc_error *wrap(struct sc_sasl *s, struct sc_str plain, struct sc_arena *a, struct sc_str *ret) {
    const struct state *x = s->state;
    const char *output = NULL;
    unsigned n = 0;
    SC_TRY(check(s, x->fn.sasl_encode(x->connection, plain.p, (unsigned)plain.n, &output, &n)));
    return n > LENGTH_BYTES ? sc_sasl_copy(a, output + LENGTH_BYTES, n - LENGTH_BYTES, ret) : check(s, SASL_FAIL);
}

static struct sc_error *unwrap(struct sc_sasl *s, struct sc_str wrapped, struct sc_arena *a, struct sc_str *ret) {
    const struct state *x = s->state;
    const unsigned char length[LENGTH_BYTES] = {0, (unsigned char)(wrapped.n >> 16), (unsigned char)(wrapped.n >> 8),
                                                (unsigned char)wrapped.n};
    const char *output = NULL;
    unsigned n = 0;
    if (wrapped.n < TRAILER_BYTES) /* the plug-in relies on it */
        return check(s, SASL_BADPROT);
    SC_TRY(check(s, x->fn.sasl_decode(x->connection, (const char *)length, sizeof length, &output, &n)));
    SC_TRY(check(s, x->fn.sasl_decode(x->connection, wrapped.p, (unsigned)wrapped.n, &output, &n)));
    return sc_sasl_copy(a, output, n, ret);
}

static void end(struct sc_sasl *s) {
    struct state *x = s->state;
    pthread_mutex_lock(&library_lock);
    x->fn.sasl_dispose(&x->connection);
    pthread_mutex_unlock(&library_lock);
    sodium_memzero(x->secret->data, x->secret->len);
}

const struct sc_sasl_methods sc_sasl_digest_md5 = {start, step, wrap, unwrap, end};
