/* From a path and a view's settings to the client that serves them. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "credentials.h"
#include "private.h"
#include "retry.h"

#define IDLE_CLIENTS_MAX 64u
#define DEFAULT_CONNECT_MS 5000
#define DEFAULT_SILENCE_MS 30000

static const struct {
    const char *name;
    const struct sc_store_backend *backend;
} schemes[] = {
#define SC_SCHEME(name, backend) {name, &sc_backend_##backend},
#include "schemes.def"
#undef SC_SCHEME
};

/* ---- paths ---- */

struct sc_str sc_scheme_of(struct sc_str path) {
    size_t n = 0;
    while (n < path.n && path.p[n] != ':' && path.p[n] != '/')
        n++;
    struct sc_str scheme = sc_str_sub(path, 0, n);
    bool is_uri = n + 1 < path.n && path.p[n] == ':' && path.p[n + 1] == '/';
    return is_uri && !sc_str_ieqc(scheme, "file") ? scheme : SC_STR("");
}

const struct sc_store_backend *sc_backend_of(struct sc_str scheme) {
    for (size_t i = 0; i < SC_COUNTOF(schemes); i++)
        if (sc_str_ieqc(scheme, schemes[i].name))
            return schemes[i].backend;
    return NULL;
}

struct sc_str sc_key_of(struct sc_str path) {
    size_t at = SC_MAX(sc_uri_root(path).n, sc_scheme_of(path).n + 1);
    return sc_str_sub(path, at + 1, path.n);
}

static struct sc_str authority_of(struct sc_str path) {
    struct sc_str root = sc_uri_root(sc_uri_without_query(path));
    return sc_str_sub(root, sc_scheme_of(path).n + strlen("://"), root.n);
}

/* ---- settings ---- */

static struct sc_str find_setting(const struct sc_setting *settings, size_t n, const char *key) {
    while (n--)
        if (sc_str_ieqc(settings[n].key, key))
            return settings[n].value;
    return SC_STR("");
}

struct sc_str sc_view_setting(const struct sc_storage_view *v, const char *key) {
    return find_setting(v->settings, v->n_settings, key);
}

const char *sc_remote_setting(const struct sc_remote_client *client, const char *key) {
    struct sc_str value = find_setting(client->settings, client->n_settings, key);
    return value.n ? value.p : NULL;
}

static bool has_delegated_variables(const struct sc_remote_client *client) {
    for (size_t i = 0; i < client->n_settings; i++)
        if (sc_str_ieqc(client->settings[i].key, SC_ENVIRONMENT_PREFIX "AWS_ACCESS_KEY_ID"))
            return true;
    return false;
}

const char *sc_remote_variable(const struct sc_remote_client *client, const char *name) {
    const char *value = sc_remote_setting(client, SC_F(SC_ENVIRONMENT_PREFIX "%s", name));
    bool belongs_to_other_key = !strcmp(name, "AWS_SESSION_TOKEN") && has_delegated_variables(client);
    if (!value && !belongs_to_other_key)
        value = getenv(name);
    return value && *value ? value : NULL;
}

struct sc_error *sc_store_call_parse_number(struct sc_remote_call *c, const char *key, const char *text,
                                            int64_t *value) {
    uint64_t number;
    if (!text)
        return NULL;
    if (!sc_text_number(sc_str_c(text), &number) || !number || number > INT32_MAX)
        return sc_store_call_fail(c, SC_E_STORAGE_SETTING, "the value of %s is not a valid positive number", key);
    *value = (int64_t)number;
    return NULL;
}

static struct sc_error *read_number(struct sc_remote_call *c, const char *key, int64_t *value) {
    return sc_store_call_parse_number(c, key, sc_remote_setting(c->client, key), value);
}

static struct sc_error *read_common_settings(struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    struct sc_route *route = &client->route;
    route->connect_timeout_ms = DEFAULT_CONNECT_MS;
    route->silence_timeout_ms = DEFAULT_SILENCE_MS;
    SC_TRY(sc_retry_open(c));
    SC_TRY(read_number(c, "spark.sparkc.storage.connectTimeout", &route->connect_timeout_ms));
    SC_TRY(read_number(c, "spark.sparkc.storage.timeout", &route->silence_timeout_ms));
    route->ca_file = sc_remote_setting(client, "spark.sparkc.storage.caFile");
    if (!route->ca_file)
        route->ca_file = sc_remote_variable(client, "SSL_CERT_FILE");
    if (!route->ca_file)
        route->ca_file = sc_remote_variable(client, "CURL_CA_BUNDLE");
    return NULL;
}

/* ---- the table ---- */

static void free_client(struct sc_remote_client *client) {
    sc_credential_cache_free(client->credentials);
    sc_arena_free(&client->text.mem);
    free(client);
}

void sc_clients_free(struct sc_stores *s) {
    while (s->clients) {
        struct sc_remote_client *client = s->clients;
        s->clients = client->next;
        free_client(client);
    }
}

static struct sc_error *open_client(const struct sc_storage_view *v, struct sc_remote_call *c) {
    struct sc_remote_client *client = c->client;
    struct sc_text *t = &client->text;
    client->stores = v->stores;
    client->transport = &v->stores->transport;
    client->libraries = &v->stores->libraries;
    client->lacks_instance_role = &v->stores->lacks_instance_role;
    client->identity = v->identity;
    client->scheme = sc_text_copy(t, sc_scheme_of(c->path));
    client->authority = sc_text_copy(t, authority_of(c->path));
    SC_TRY_ALLOC(client->credentials = sc_credential_cache_new());
    SC_TRY_ALLOC(client->settings = SC_NEW_N(&t->mem, struct sc_setting, v->n_settings));
    for (; client->n_settings < v->n_settings; client->n_settings++) {
        const struct sc_setting *from = &v->settings[client->n_settings];
        client->settings[client->n_settings] =
            (struct sc_setting){sc_str_c(sc_text_copy(t, from->key)), sc_str_c(sc_text_copy(t, from->value))};
    }
    SC_TRY(read_common_settings(c));
    SC_TRY(client->backend->open(c));
    return t->failed || c->text.failed ? sc_error_no_memory() : NULL;
}

/* Under the lock. Takes it out of the list, and drops the idle clients beyond the limit on the way. */
static struct sc_remote_client *take_client(const struct sc_storage_view *v, struct sc_str path) {
    uint32_t idle = 0;
    for (struct sc_remote_client **at = &v->stores->clients; *at;) {
        struct sc_remote_client *client = *at;
        bool matches = client->identity == v->identity && sc_str_eqc(sc_scheme_of(path), client->scheme) &&
                       sc_str_eqc(authority_of(path), client->authority);
        if (!matches && (client->references || ++idle <= IDLE_CLIENTS_MAX)) {
            at = &client->next;
            continue;
        }
        *at = client->next;
        if (matches)
            return client;
        free_client(client);
    }
    return NULL;
}

static struct sc_error *find_client(const struct sc_storage_view *v, const struct sc_store_backend *backend,
                                    struct sc_remote_call *c) {
    c->client = take_client(v, c->path);
    if (!c->client) {
        SC_TRY_ALLOC(c->client = malloc(sizeof *c->client));
        *c->client = (struct sc_remote_client){backend, .lock = PTHREAD_MUTEX_INITIALIZER};
        struct sc_error *e = open_client(v, c);
        if (e) {
            free_client(c->client);
            c->client = NULL;
            return e;
        }
    }
    c->client->references++;
    c->client->next = v->stores->clients;
    v->stores->clients = c->client;
    return NULL;
}

/* A secret key may contain a slash, so the authority as a parser sees it may end inside the key. */
static bool has_password(struct sc_str path) {
    struct sc_str authority = authority_of(path);
    const char *colon = memchr(authority.p, ':', authority.n);
    uint64_t port;
    if (!colon || authority.p[0] == '[')
        return false;
    struct sc_str rest = sc_str_sub(authority, (size_t)(colon - authority.p) + 1, authority.n);
    return !sc_text_number(rest, &port) && memchr(colon, '@', (size_t)(path.p + path.n - colon));
}

struct sc_error *sc_store_call_begin(const struct sc_storage_view *v, const char *action, struct sc_str path,
                                     struct sc_remote_call *ret) {
    return sc_store_call_begin_with(v, sc_backend_of(sc_scheme_of(path)), action, path, ret);
}

struct sc_error *sc_store_call_begin_with(const struct sc_storage_view *v, const struct sc_store_backend *backend,
                                          const char *action, struct sc_str path, struct sc_remote_call *ret) {
    struct sc_str scheme = sc_scheme_of(path);
    *ret = (struct sc_remote_call){
        .cancel = v->cancel, .action = action, .path = path, .key = sc_key_of(path), .hurry = v->hurry};
    if (!backend)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("the file system scheme " SC_STR_FMT, SC_STR_ARG(scheme))});
    if (memchr(path.p, 0, path.n))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid path"}, {"reason", "it contains a NUL byte"});
    if (has_password(path))
        return SC_ERR(STORAGE_SETTING, {"action", action}, {"path", SC_F("a " SC_STR_FMT " path", SC_STR_ARG(scheme))},
                      {"reason", "it contains a password, which plans and pages would show; use settings instead"});
    pthread_mutex_lock(&v->stores->lock);
    struct sc_error *e = find_client(v, backend, ret);
    pthread_mutex_unlock(&v->stores->lock);
    return e;
}

void sc_clients_hold(struct sc_stores *s, struct sc_remote_client *client) {
    pthread_mutex_lock(&s->lock);
    client->references++;
    pthread_mutex_unlock(&s->lock);
}

void sc_clients_release(struct sc_stores *s, struct sc_remote_client *client) {
    if (!client)
        return;
    pthread_mutex_lock(&s->lock);
    client->references--;
    pthread_mutex_unlock(&s->lock);
}

struct sc_error *sc_store_call_end(struct sc_stores *s, struct sc_remote_call *c, struct sc_error *e) {
    if (!e && c->text.failed)
        e = sc_error_no_memory();
    sc_clients_release(s, c->client);
    sc_store_call_free(c);
    return e;
}

struct sc_error *sc_store_call_require_writable(struct sc_remote_call *c) {
    if (c->client->backend->put)
        return NULL;
    return SC_ERR(UNSUPPORTED_FEATURE,
                  {"feature", SC_F("writing to %s paths, which are read-only", c->client->scheme)});
}

struct sc_error *sc_store_call_temporary_file(struct sc_stores *s, struct sc_remote_call *c, int *ret) {
    char name[4096];
    (void)snprintf(name, sizeof name, "%s/sparkc-transfer-XXXXXX", s->temporary_directory);
    *ret = mkostemp(name, O_CLOEXEC);
    if (*ret >= 0 && unlink(name) == 0)
        return NULL;
    return sc_store_call_fail(c, SC_E_STORAGE_FAILED,
                              "no temporary file can be created in %s (%s); check spark.local.dir",
                              s->temporary_directory, strerror(errno));
}

/* ---- for executors ---- */

struct delegation {
    struct sc_arena *mem;
    SC_VEC(struct sc_setting) settings;
};

static struct sc_error *add_setting(struct delegation *d, struct sc_setting setting) {
    setting = (struct sc_setting){sc_arena_str(d->mem, setting.key), sc_arena_str(d->mem, setting.value)};
    return setting.key.p && setting.value.p && sc_vec_push(d->mem, &d->settings, setting) ? NULL : sc_error_no_memory();
}

static struct sc_error *add_variables(struct delegation *d, const struct sc_store_backend *backend) {
    for (const char *const *name = backend->variables; name && *name; name++) {
        const char *value = getenv(*name);
        if (value && *value)
            SC_TRY(add_setting(
                d, (struct sc_setting){sc_str_c(SC_F(SC_ENVIRONMENT_PREFIX "%s", *name)), sc_str_c(value)}));
    }
    return NULL;
}

/* Under the lock. Executors get nothing of a kind of storage that this process has not used. */
static struct sc_error *add_clients(struct delegation *d, struct sc_stores *s) {
    for (struct sc_remote_client *client = s->clients; client; client = client->next) {
        struct sc_remote_call c = {.client = client};
        struct sc_setting own = {0};
        const struct sc_remote_client *first = s->clients;
        while (first->backend != client->backend)
            first = first->next;
        if (first == client)
            SC_TRY(add_variables(d, client->backend));
        if (client->backend->delegate)
            client->backend->delegate(&c, &own);
        bool is_new = own.key.n && !find_setting(d->settings.v, d->settings.n, own.key.p).n;
        struct sc_error *e = c.text.failed ? sc_error_no_memory() : is_new ? add_setting(d, own) : NULL;
        sc_store_call_free(&c);
        SC_TRY(e);
    }
    return NULL;
}

static int by_key(const void *left, const void *right) {
    return sc_str_cmp(((const struct sc_setting *)left)->key, ((const struct sc_setting *)right)->key);
}

struct sc_error *sc_view_settings(void *self, struct sc_arena *a, bool delegates, struct sc_setting **ret,
                                  size_t *ret_n) {
    const struct sc_storage_view *v = self;
    struct delegation d = {a};
    pthread_mutex_lock(&v->stores->lock);
    struct sc_error *e = delegates ? add_clients(&d, v->stores) : NULL;
    pthread_mutex_unlock(&v->stores->lock);
    SC_TRY(e);
    if (d.settings.n) /* the same settings in another order would be other clients, with other connections */
        qsort(d.settings.v, d.settings.n, sizeof *d.settings.v, by_key);
    for (size_t i = 0; i < v->n_settings; i++)
        SC_TRY(add_setting(&d, v->settings[i]));
    *ret = d.settings.v;
    *ret_n = d.settings.n;
    return NULL;
}
