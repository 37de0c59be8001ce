#include <pthread.h>
#include <unistd.h>

#include "net/http/gate.h"
#include "net/http/http.h"
#include "net/http/library.h"
#include "base/lazy.h"
#include "sonames.h"

enum { HEADERS_BYTES = 32768, IDLE_S = 30, HOSTS_MAX = 16 };

/* Made once, then never changed. */
static struct {
    pthread_mutex_t lock;
    bool ready;
    struct sc_microhttpd fn;
} lib = {.lock = PTHREAD_MUTEX_INITIALIZER};

struct table {
    struct table *next;
    const struct sc_http_route *routes;
    size_t n;
    void *arg;
};

struct sc_http_server {
    struct sc_loop *loop;
    struct MHD_Daemon *daemon;
    struct sc_watch *watch;
    struct sc_timer *timer;
    struct gate gate;
    const char *hosts[HOSTS_MAX + 1];
    struct sc_arena mem; /* lives as long as the server */
    struct table *first, **last;
    char cookie_name[24];            /* with the port: several servers may share a host */
    struct sc_http_server *loopback; /* a second listener, which uses our routes and gate; may be NULL */
    struct deferred *deferred;       /* those that a block thread works on */
    struct request *postponed;
};

struct request { /* from its headers to the end of its answer */
    const struct sc_http_route *route;
    void *arg;
    struct sc_buf body;
    struct deferred *finished; /* the answer, when a block thread has made it */
    sc_ms received_at;
    bool is_anonymous;
    struct sc_http_caller caller;
    char user[SC_USER_CHARS]; /* the caller's name */
    const char *challenge;    /* for a route's status 401 */
    struct request *next;              /* these two: while it is postponed */
    struct MHD_Connection *connection;
};

struct deferred { /* an answer that a block thread makes, while its connection is suspended */
    struct deferred *next;
    struct sc_http_server *server; /* NULL: it was freed meanwhile */
    struct MHD_Connection *connection;
    struct request *request;
    struct sc_http_response response;
    struct sc_error *error;
};

struct sc_error *sc_http_prepare(void) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/microhttpd.def"
#undef SC_FN
    };
    _Static_assert(sizeof lib.fn == SC_COUNTOF(names) * sizeof(void *), "microhttpd.def");
    pthread_mutex_lock(&lib.lock);
    struct sc_error *e = lib.ready ? NULL : sc_lazy_load(SC_SONAME_MICROHTTPD, names, SC_COUNTOF(names), &lib.fn);
    if (!e) lib.ready = true;
    pthread_mutex_unlock(&lib.lock);
    return e;
}

const struct sc_microhttpd *sc_microhttpd(void) { return &lib.fn; }

/* ---- answering ---- */

const char *sc_http_header(const struct sc_http_request *r, const char *name) {
    return lib.fn.MHD_lookup_connection_value(r->connection, MHD_HEADER_KIND, name);
}
const char *sc_http_query(const struct sc_http_request *r, const char *name) {
    for (size_t i = 0; i < r->n_arguments; i++)
        if (!strcmp(r->arguments[i].name, name)) return r->arguments[i].value;
    return NULL;
}

bool sc_http_number(struct sc_str text, uint64_t *ret) {
    *ret = 0;
    for (size_t i = 0; i < text.n; i++) {
        unsigned digit = (unsigned)(text.p[i] - '0');
        if (digit > 9 || *ret > (UINT64_MAX - digit) / 10) return false;
        *ret = *ret * 10 + digit;
    }
    return text.n > 0;
}

struct arguments {
    struct sc_http_argument items[SC_HTTP_ARGUMENTS_MAX];
    size_t n; /* may exceed the capacity */
};

static enum MHD_Result add_argument(void *arg, enum MHD_ValueKind kind, const char *name, const char *value) {
    struct arguments *arguments = arg;
    (void)kind;
    if (arguments->n < SC_HTTP_ARGUMENTS_MAX) arguments->items[arguments->n] = (struct sc_http_argument){name, value ? value : ""};
    arguments->n++;
    return MHD_YES;
}

/* Takes the body. */
static enum MHD_Result reply(struct MHD_Connection *c, const struct sc_http_response *a, const char *extra, const char *extra_value) {
    const struct sc_microhttpd *m = &lib.fn;
    struct MHD_Response *r = m->MHD_create_response_from_buffer(a->body.n, a->body.p, MHD_RESPMEM_MUST_FREE);
    if (!r) {
        free(a->body.p);
        return MHD_NO;
    }
    m->MHD_add_response_header(r, "Content-Type", a->content_type);
    m->MHD_add_response_header(r, "Cache-Control", "no-store");
    m->MHD_add_response_header(r, "X-Content-Type-Options", "nosniff");
    m->MHD_add_response_header(r, "Content-Security-Policy", "default-src 'self' 'unsafe-inline' data:; frame-ancestors 'none'");
    if (extra) m->MHD_add_response_header(r, extra, extra_value);
    if (a->status == 303) m->MHD_add_response_header(r, "Location", a->location ? a->location : "/");
    enum MHD_Result ok = m->MHD_queue_response(c, a->status, r);
    m->MHD_destroy_response(r);
    return ok;
}

static enum MHD_Result reply_text(struct MHD_Connection *c, unsigned status, const char *text, const char *extra, const char *value) {
    struct sc_http_response a = {.status = status, .content_type = "text/plain; charset=utf-8"};
    sc_put_fmt(&a.body, "%s\n", text);
    return reply(c, &a, extra, value);
}

static enum MHD_Result reply_error(struct MHD_Connection *c, struct sc_error *e) {
    char text[4096], line[4200];
    unsigned status = e->cls == SC_E_PATH_NOT_FOUND ? 404 : e->cls == SC_E_INVALID_ARGUMENT ? 400 : 500;
    sc_error_message(e, text, sizeof text);
    snprintf(line, sizeof line, "[%s] %s", sc_error_name(e), text);
    sc_error_free(e);
    return reply_text(c, status, line, NULL, NULL);
}

static size_t prefix_of(const char *pattern) {
    size_t n = strlen(pattern);
    return n && pattern[n - 1] == '*' ? n - 1 : 0;
}

/* Takes the body and the error. */
static enum MHD_Result conclude(struct MHD_Connection *c, struct sc_http_response *a, struct sc_error *e) {
    if (!e && a->body.failed) e = sc_error_no_memory();
    if (!e) return reply(c, a, NULL, NULL);
    sc_buf_free(&a->body);
    return reply_error(c, e);
}

static void run(struct sc_http_server *s);

static void free_deferred(struct deferred *d) {
    if (!d) return;
    sc_buf_free(&d->response.body);
    sc_error_free(d->error);
    free(d);
}

static void finish_deferred(void *arg) {
    struct deferred *d = arg;
    d->error = d->response.finish(d->response.job, &d->response);
    free(d->response.job);
}

static void resume_deferred(void *arg) {
    struct deferred *d = arg, **at;
    struct sc_http_server *s = d->server;
    if (!s) {
        free_deferred(d);
        return;
    }
    for (at = &s->deferred; *at != d;) at = &(*at)->next;
    *at = d->next;
    d->request->finished = d;
    lib.fn.MHD_resume_connection(d->connection);
    run(s);
    if (s->loopback) run(s->loopback);
}

/* False: out of memory. */
static bool defer(struct sc_http_server *s, struct MHD_Connection *c, struct request *q, const struct sc_http_response *a) {
    struct deferred *d = malloc(sizeof *d);
    if (d) *d = (struct deferred){s->deferred, s, c, q, *a};
    if (!d || !sc_loop_work(s->loop, finish_deferred, resume_deferred, d)) {
        free(d);
        return false;
    }
    s->deferred = d;
    lib.fn.MHD_suspend_connection(c);
    return true;
}

static enum MHD_Result postpone(struct sc_http_server *s, struct MHD_Connection *c, struct request *q, struct sc_http_response *a) {
    sc_buf_free(&a->body);
    q->connection = c;
    q->next = s->postponed;
    s->postponed = q;
    lib.fn.MHD_suspend_connection(c);
    return MHD_YES;
}

static void resume_postponed(struct sc_http_server *s) {
    for (; s->postponed; s->postponed = s->postponed->next) lib.fn.MHD_resume_connection(s->postponed->connection);
}

void sc_http_retry(struct sc_http_server *s) {
    if (!s->postponed) return;
    resume_postponed(s);
    run(s);
    if (s->loopback) run(s->loopback);
}

static enum MHD_Result answer(struct sc_http_server *s, struct MHD_Connection *c, struct request *q, const char *path) {
    if (q->finished) {
        struct deferred d = *q->finished;
        free(q->finished);
        q->finished = NULL;
        return conclude(c, &d.response, d.error);
    }
    size_t prefix = prefix_of(q->route->path);
    struct arguments arguments = {.n = 0};
    lib.fn.MHD_get_connection_values(c, MHD_GET_ARGUMENT_KIND, add_argument, &arguments);
    if (arguments.n > SC_HTTP_ARGUMENTS_MAX) return reply_text(c, 400, "The query has too many parameters.", NULL, NULL);
    struct sc_http_request r = {.method = q->route->method, .path = path, .rest = prefix ? path + prefix : "", .connection = c,
                                .body = {(const char *)q->body.p, q->body.n}, .arguments = arguments.items, .n_arguments = arguments.n,
                                .received_at = q->received_at, .is_anonymous = q->is_anonymous, .caller = q->caller};
    struct sc_http_response a = {.status = 200, .content_type = "text/plain; charset=utf-8"};
    struct sc_error *e = q->route->answer(q->arg, &r, &a);
    if (!e && a.is_postponed) return postpone(s, c, q, &a);
    if (!e && a.finish && defer(s, c, q, &a)) return MHD_YES;
    free(a.job);
    if (!e && a.status == 401 && !a.body.failed) return reply(c, &a, "WWW-Authenticate", q->challenge);
    return conclude(c, &a, !e && a.finish ? sc_error_no_memory() : e);
}

struct sc_error *sc_http_refuse(struct sc_http_response *ret, unsigned status, const char *text) {
    ret->status = status;
    sc_put_fmt(&ret->body, "%s\n", text);
    return NULL;
}

/* ---- asking ---- */

/* *ret_allow: the method that the path does have when it lacks this one. */
static const struct sc_http_route *find(const struct sc_http_server *s, const char *method, const char *path, void **ret_arg,
                                        const char **ret_allow) {
    if (!strcmp(method, "HEAD")) method = "GET";
    for (const struct table *t = s->first; t; t = t->next)
        for (size_t i = 0; i < t->n; i++) {
            const struct sc_http_route *r = &t->routes[i];
            size_t prefix = prefix_of(r->path);
            if (prefix ? strncmp(r->path, path, prefix) != 0 : strcmp(r->path, path) != 0) continue;
            *ret_arg = t->arg;
            if (!strcmp(r->method, method)) return r;
            *ret_allow = r->method;
        }
    return NULL;
}

/* False: the connection was closed. */
static bool describe(const struct sc_http_server *s, struct MHD_Connection *c, const char *path, const char *method,
                     struct gate_request *q) {
    const struct sc_http_request r = {.connection = c};
    q->writes = strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0;
    q->host = sc_http_header(&r, "Host");
    q->origin = sc_http_header(&r, "Origin");
    q->authorization = sc_http_header(&r, "Authorization");
    q->cookie = lib.fn.MHD_lookup_connection_value(c, MHD_COOKIE_KIND, s->cookie_name);
    q->form_key = lib.fn.MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "key");
    if (!q->writes && !strcmp(path, "/login")) {
        const char *token = lib.fn.MHD_lookup_connection_value(c, MHD_GET_ARGUMENT_KIND, "token");
        q->login = token ? token : "";
    }
    q->peer.n = q->own.n = sizeof q->own.addr;
    const union MHD_ConnectionInfo *fd = lib.fn.MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD);
    return fd && !getpeername(fd->connect_fd, (struct sockaddr *)&q->peer.addr, &q->peer.n) &&
           !getsockname(fd->connect_fd, (struct sockaddr *)&q->own.addr, &q->own.n);
}

/* Redirects, so that the token does not stay in the address bar. */
static enum MHD_Result log_in(const struct sc_http_server *s, struct MHD_Connection *c) {
    const char *secure = s->gate.tls ? "; Secure" : "";
    const char *cookie = SC_F("%s=%s; Path=/; HttpOnly; SameSite=Lax%s", s->cookie_name, s->gate.session, secure);
    const char *with_key = SC_F("/#key=%s", s->gate.form_key);
    struct sc_http_response a = {.status = 303, .content_type = "text/plain; charset=utf-8", .location = s->gate.forms ? with_key : "/"};
    sc_put_fmt(&a.body, "Logged in.\n");
    return reply(c, &a, "Set-Cookie", cookie);
}

/* The headers are there, the body is not. Refusals do not wait for it. */
static enum MHD_Result begin(struct sc_http_server *s, struct MHD_Connection *c, const char *path, const char *method, void **state) {
    void *arg = NULL;
    const char *why = NULL, *allow = NULL;
    const struct sc_http_route *route = find(s, method, path, &arg, &allow);
    struct gate_request asked = {.open = route && route->open, .confidential = route && route->confidential};
    if (!describe(s, c, path, method, &asked)) return MHD_NO;
    char user[SC_USER_CHARS];
    gate_identify(&s->gate, &asked, user);
    unsigned status = gate_check(&s->gate, &asked, &why);
    /* Basic makes a browser prompt for the token, which it must not do where the token would travel in the clear. */
    const char *challenge = gate_accepts_token(&s->gate, &asked) ? "Basic realm=\"sparkc\"" : "Bearer realm=\"sparkc\"";
    if (status) return reply_text(c, status, why, status == 401 ? "WWW-Authenticate" : NULL, challenge);
    if (asked.login) return log_in(s, c);
    if (!route && allow) return reply_text(c, 405, "Method not allowed.", "Allow", allow);
    if (!route) return reply_text(c, 404, "Not found.", NULL, NULL);
    const char *length = sc_http_header(&(struct sc_http_request){.connection = c}, "Content-Length");
    if (length && strtoull(length, NULL, 10) > route->body_max) return reply_text(c, 413, "The request body is too large.", NULL, NULL);
    struct request *q = calloc(1, sizeof *q);
    if (!q) return MHD_NO;
    *q = (struct request){.route = route, .arg = arg, .body.limit = route->body_max + 1, .received_at = sc_now(sc_loop_clock(s->loop))};
    q->challenge = challenge;
    q->caller = (struct sc_http_caller){asked.caller.user ? memcpy(q->user, user, sizeof user) : NULL, asked.caller.is_own};
    asked.open = false;
    q->is_anonymous = route->open && route->confidential && gate_check(&s->gate, &asked, &why);
    *state = q;
    return MHD_YES;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *c, const char *path, const char *method, const char *version,
                                  const char *data, size_t *data_n, void **state) {
    (void)version;
    struct request *q = *state;
    if (!q) return begin(arg, c, path, method, state);
    if (!*data_n) return answer(arg, c, q, path);
    sc_put_bytes(&q->body, data, *data_n);
    *data_n = 0;
    return q->body.failed || q->body.n > q->route->body_max ? MHD_NO : MHD_YES; /* sent in chunks: its length was not known */
}

static void on_completed(void *arg, struct MHD_Connection *c, void **state, enum MHD_RequestTerminationCode how) {
    (void)arg, (void)c, (void)how;
    struct request *q = *state;
    if (!q) return;
    sc_buf_free(&q->body);
    free_deferred(q->finished);
    free(q);
    *state = NULL;
}

/* ---- the loop ---- */

static void run(struct sc_http_server *s) {
    MHD_UNSIGNED_LONG_LONG ms;
    lib.fn.MHD_run(s->daemon);
    if (lib.fn.MHD_get_timeout(s->daemon, &ms) == MHD_YES)
        sc_timer_start(s->timer, (sc_ms)SC_MIN(ms, 3600000u), 0);
    else
        sc_timer_stop(s->timer);
}
static void on_readable(void *arg, int events) {
    (void)events;
    run(arg);
}
static void on_timer(void *arg) { run(arg); }

/* ---- the server ---- */

static struct sc_error *copy_options(struct sc_http_server *s, const struct sc_http_options *o) {
    size_t n = 0;
    for (; o->hosts && o->hosts[n]; n++) {
        if (n == HOSTS_MAX) return SC_ERR(INVALID_ARGUMENT, {"what", "web server host names"}, {"reason", "at most 16 are allowed"});
        SC_TRY_ALLOC(s->hosts[n] = sc_arena_strdup(&s->mem, o->hosts[n]));
    }
    if (o->token) SC_TRY_ALLOC(s->gate.token = sc_arena_strdup(&s->mem, o->token));
    s->gate.hosts = s->hosts;
    s->gate.purpose = o->purpose;
    s->gate.tls = o->certificate != NULL;
    s->gate.access = o->access;
    s->gate.forms = o->forms;
    s->gate.users = o->users;
    gate_rekey(&s->gate, o->keys);
    return NULL;
}

/* `owner` answers the requests. */
static struct sc_error *start(struct sc_http_server *s, struct sc_http_server *owner, const struct sc_http_options *o,
                              int fd) {
    const struct sc_microhttpd *m = &lib.fn;
    struct MHD_OptionItem tls[] = {{MHD_OPTION_HTTPS_MEM_CERT, 0, (void *)(uintptr_t)o->certificate},
                                   {MHD_OPTION_HTTPS_MEM_KEY, 0, (void *)(uintptr_t)o->key},
                                   {MHD_OPTION_END, 0, NULL}};
    s->daemon = m->MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | (o->certificate ? MHD_USE_TLS : 0), 0, NULL, NULL, on_request, owner,
                                    MHD_OPTION_LISTEN_SOCKET, fd, MHD_OPTION_NOTIFY_COMPLETED, on_completed, s,
                                    MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HEADERS_BYTES, MHD_OPTION_CONNECTION_TIMEOUT,
                                    (unsigned)IDLE_S, MHD_OPTION_CONNECTION_LIMIT, o->connections_max ? o->connections_max : 256u,
                                    MHD_OPTION_ARRAY, o->certificate ? tls : &tls[2], MHD_OPTION_END);
    if (!s->daemon) /* which has closed fd */
        return SC_ERR(INVALID_ARGUMENT, {"what", "web server"},
                      {"reason", o->certificate ? "failed to start with this TLS certificate and key" : "failed to start"});
    const union MHD_DaemonInfo *epoll = m->MHD_get_daemon_info(s->daemon, MHD_DAEMON_INFO_EPOLL_FD);
    s->timer = sc_timer_new(s->loop, on_timer, s);
    s->watch = epoll ? sc_watch_new(s->loop, epoll->epoll_fd, on_readable, s) : NULL;
    if (!s->timer || !s->watch) return sc_error_no_memory();
    sc_watch_set(s->watch, SC_READABLE);
    return NULL;
}

/* Best effort, for agents and SSH tunnels that connect to localhost. */
static void listen_on_loopback(struct sc_http_server *s, const struct sc_http_options *o, int main_fd, uint16_t port) {
    struct sc_address own = {.n = sizeof own.addr};
    int fd;
    if (getsockname(main_fd, (struct sockaddr *)&own.addr, &own.n)) return;
    if (sc_address_is_loopback(&own) || sc_address_is_wildcard(&own)) return;
    s->loopback = calloc(1, sizeof *s);
    if (!s->loopback) return;
    s->loopback->loop = s->loop;
    struct sc_error *e = sc_listen(NULL, port, "", &fd, NULL);
    if (!e) e = start(s->loopback, s, o, fd);
    if (!e) return;
    sc_error_free(e);
    sc_http_server_free(s->loopback);
    s->loopback = NULL;
}

struct sc_error *sc_http_listen(const struct sc_http_options *o, const char *host, uint16_t port, struct sc_http_server **ret,
                                uint16_t *ret_port) {
    int fd;
    uint16_t bound = 0;
    SC_TRY(sc_http_prepare());
    struct sc_http_server *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->loop = o->loop;
    s->last = &s->first;
    struct sc_error *e = copy_options(s, o);
    if (!e) e = sc_listen(host, port, o->option ? o->option : "--webui-port", &fd, &bound);
    snprintf(s->cookie_name, sizeof s->cookie_name, "sparkc-session-%u", bound);
    if (!e) e = start(s, s, o, fd);
    if (!e && o->also_loopback) listen_on_loopback(s, o, fd, bound);
    if (!e && ret_port) *ret_port = bound;
    if (e)
        sc_http_server_free(s);
    else
        *ret = s;
    return e;
}

struct sc_error *sc_http_listen_near(const struct sc_http_options *o, const char *host, uint16_t port, struct sc_http_server **ret,
                                     uint16_t *ret_port) {
    struct sc_error *e;
    for (unsigned tries = 0;; tries++) {
        bool last = tries > 16 || port + tries > 65535;
        e = sc_http_listen(o, host, last ? 0 : (uint16_t)(port + tries), ret, ret_port);
        if (!e || e->cls != SC_E_ADDRESS_IN_USE || !port || last) return e;
        sc_error_free(e);
    }
}

struct sc_error *sc_http_add(struct sc_http_server *s, const struct sc_http_route *routes, size_t n, void *arg) {
    struct table *t = SC_NEW(&s->mem, struct table);
    SC_TRY_ALLOC(t);
    *t = (struct table){NULL, routes, n, arg};
    *s->last = t;
    s->last = &t->next;
    return NULL;
}

void sc_http_rekey(struct sc_http_server *s, const struct sc_keyring *keys) { gate_rekey(&s->gate, keys); }

void sc_http_server_free(struct sc_http_server *s) {
    if (!s) return;
    for (struct deferred *d = s->deferred; d; d = d->next) { /* the library does not stop with suspended connections */
        d->server = NULL;
        lib.fn.MHD_resume_connection(d->connection);
    }
    resume_postponed(s);
    sc_http_server_free(s->loopback);
    sc_watch_free(s->watch);
    sc_timer_free(s->timer);
    if (s->daemon) lib.fn.MHD_stop_daemon(s->daemon);
    sc_arena_free(&s->mem);
    free(s);
}
