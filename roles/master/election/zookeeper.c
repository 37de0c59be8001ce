/* Recovery mode ZOOKEEPER. The lease is the data of one persistent znode, and its version makes the compare-and-swap.
 * No ephemeral znode is involved, so a takeover does not wait for a session to expire. */
#include "base/lazy.h"
#include "roles/common/proto/master_url.h"
#include "sonames.h"
#include "store.h"

#ifndef SC_SONAME_ZOOKEEPER_MT

struct sc_error *sc_zookeeper_store_open(const char *servers, const char *directory, struct sc_election_store **ret) {
    (void)servers;
    (void)directory;
    (void)ret;
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "recovery mode ZOOKEEPER in a build with ZOOKEEPER=no; use "
                                                   "FILESYSTEM, or build with libzookeeper_mt"});
}

#else

#define THREADED /* declares the synchronous calls */
#include <zookeeper/zookeeper.h>

enum {
    SESSION_MS = 4000,       /* a call to a silent server fails after two thirds of this, which is within a lease */
    CHUNK_BYTES = 512 << 10, /* a znode holds less than 1 MiB */
    DIRECTORY_MAX = 200,
    ZNODE_CHARS = 300,
    /* The library exports these as variables. */
    STATE_CONNECTED = 3,
    PERMIT_ALL = 31,
};

struct library {
#define SC_FN(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
#include "net/lazy/zookeeper.def"
#undef SC_FN
};

struct zookeeper_store {
    struct sc_election_store store;
    struct library fn;
    zhandle_t *handle; /* NULL: not connected */
    struct sc_master_address addresses[SC_MASTERS_MAX];
    uint32_t n_servers, server;
    char lease[ZNODE_CHARS], objects[ZNODE_CHARS];
    char servers[];
};

static struct sc_error *unreachable(const struct zookeeper_store *z, const char *reason) {
    return SC_ERR(UNREACHABLE, {"peer", SC_F("ZooKeeper at %s", z->servers)}, {"reason", reason});
}

static struct sc_error *failed(const struct zookeeper_store *z, const char *action, const char *path, int code) {
    if (code == ZCONNECTIONLOSS || code == ZOPERATIONTIMEOUT || code == ZSESSIONEXPIRED || code == ZINVALIDSTATE)
        return unreachable(z, "no server responds; check spark.deploy.zookeeper.url and the servers' quorum");
    return SC_ERR(IO, {"action", SC_F("%s the znode", action)}, {"path", path}, {"reason", z->fn.zerror(code)});
}

static int create_znode(const struct zookeeper_store *z, const char *path, const void *data, size_t n) {
    char scheme[] = "world", id[] = "anyone";
    struct ACL anyone = {PERMIT_ALL, {scheme, id}};
    const struct ACL_vector acl = {1, &anyone};
    return z->fn.zoo_create(z->handle, path, data, (int)n, &acl, 0, NULL, 0);
}

/* These are writes even when the znodes exist, so afterwards our server has caught up with the ensemble. */
static struct sc_error *create_parents(const struct zookeeper_store *z) {
    char path[ZNODE_CHARS];
    for (const char *end = z->objects; *end;) {
        end = strchrnul(end + 1, '/');
        snprintf(path, sizeof path, "%.*s", (int)(end - z->objects), z->objects);
        int code = create_znode(z, path, "", 0);
        bool is_other_users_parent = code == ZNOAUTH && *end;
        if (code != ZOK && code != ZNODEEXISTS && !is_other_users_parent)
            return failed(z, "create", path, code);
    }
    return NULL;
}

/* ---- the session ---- */

static void disconnect(struct zookeeper_store *z) {
    if (z->handle)
        z->fn.zookeeper_close(z->handle);
    z->handle = NULL;
}

/* A session has one server and ends with its connection. Given all servers, the library would fail if one name cannot
 * be resolved, take longer than a lease to resume a session, and be refused forever by servers that have lost data. */
static struct sc_error *connect_to(struct zookeeper_store *z, uint32_t server) {
    char address[2 * ZNODE_CHARS];
    const struct sc_master_address *to = &z->addresses[server];
    disconnect(z);
    z->server = server;
    snprintf(address, sizeof address, strchr(to->host, ':') ? "[%s]:%u%s" : "%s:%u%s", to->host, to->port,
             strchrnul(z->servers, '/'));
    z->handle = z->fn.zookeeper_init(address, NULL, SESSION_MS, NULL, NULL, 0);
    if (!z->handle)
        return unreachable(z, "a host name cannot be resolved");
    return create_parents(z);
}

/* ---- the lease ---- */

/* A znode that does not exist has the empty text. */
static struct sc_error *get_lease(const struct zookeeper_store *z, char ret[SC_LEASE_CHARS], struct Stat *ret_stat) {
    int n = SC_LEASE_CHARS - 1;
    int code = z->fn.zoo_get(z->handle, z->lease, 0, ret, &n, ret_stat);
    if (code != ZOK && code != ZNONODE)
        return failed(z, "read", z->lease, code);
    ret[code == ZOK && n > 0 ? n : 0] = 0;
    struct sc_lease lease;
    if (code == ZOK && !sc_lease_parse(ret, &lease))
        return SC_ERR(FILE_CORRUPT, {"path", z->lease}, {"offset", "0"},
                      {"reason", "the znode does not hold a lease of this release; upgrade, or delete it"});
    return NULL;
}

static struct sc_error *read_lease(const struct zookeeper_store *z, struct sc_store_request *q) {
    char text[SC_LEASE_CHARS];
    struct Stat stat;
    SC_TRY(get_lease(z, text, &stat));
    if (!sc_lease_parse(text, &q->lease))
        q->lease = (struct sc_lease){0};
    return NULL;
}

static struct sc_error *swap_lease(const struct zookeeper_store *z, struct sc_store_request *q) {
    char from[SC_LEASE_CHARS], to[SC_LEASE_CHARS], current[SC_LEASE_CHARS];
    int code = ZBADVERSION;
    sc_lease_format(&q->lease, to);
    if (!q->expected.sequence) {
        SC_TRY(create_parents(z));
        code = create_znode(z, z->lease, to, strlen(to));
    } else {
        struct Stat stat;
        SC_TRY(get_lease(z, current, &stat));
        if (!strcmp(current, sc_lease_format(&q->expected, from)))
            code = z->fn.zoo_set(z->handle, z->lease, to, (int)strlen(to), stat.version);
    }
    q->is_conflict = code == ZBADVERSION || code == ZNODEEXISTS || code == ZNONODE;
    return code == ZOK || q->is_conflict ? NULL : failed(z, "write", z->lease, code);
}

/* ---- objects: the znodes NAME, NAME.1, NAME.2 and so on, of which only the last is shorter than a chunk ---- */

static const char *chunk_path(const struct zookeeper_store *z, struct sc_object_id id, size_t chunk,
                              char ret[2 * ZNODE_CHARS]) {
    char name[SC_OBJECT_NAME_CHARS];
    return sc_fmt_into(ret, (size_t)2 * ZNODE_CHARS, "%s/%s%s", z->objects, sc_object_name(id, name),
                       chunk ? SC_F(".%zu", chunk) : "");
}

static struct sc_error *list_objects(const struct zookeeper_store *z, struct sc_store_request *q) {
    struct String_vector names = {0};
    SC_TRY(create_parents(z));
    int code = z->fn.zoo_get_children(z->handle, z->objects, 0, &names);
    if (code != ZOK)
        return failed(z, "list", z->objects, code);
    for (int32_t i = 0; i < names.count; i++) {
        struct sc_object_id id;
        if (sc_object_parse(names.data[i], &id))
            sc_put_bytes(&q->data, &id, sizeof id);
    }
    z->fn.deallocate_String_vector(&names);
    return q->data.failed ? sc_error_no_memory() : NULL;
}

/* A missing chunk truncates the object, which its seal reveals. */
static struct sc_error *get_object(const struct zookeeper_store *z, struct sc_store_request *q) {
    char path[2 * ZNODE_CHARS];
    int n = CHUNK_BYTES;
    for (size_t chunk = 0; n == CHUNK_BYTES && q->data.n < SC_OBJECT_MAX_BYTES; chunk++) {
        char *to = (char *)sc_buf_reserve(&q->data, CHUNK_BYTES);
        SC_TRY_ALLOC(to);
        int code = z->fn.zoo_get(z->handle, chunk_path(z, q->object, chunk, path), 0, to, &n, NULL);
        q->is_missing = code == ZNONODE && !chunk;
        if (code != ZOK)
            return code == ZNONODE ? NULL : failed(z, "read", path, code);
        q->data.n += n > 0 ? (size_t)n : 0;
    }
    return NULL;
}

static struct sc_error *put_object(const struct zookeeper_store *z, const struct sc_store_request *q) {
    char path[2 * ZNODE_CHARS];
    for (size_t chunk = 0; chunk <= q->data.n / CHUNK_BYTES; chunk++) {
        const char *data = (const char *)q->data.p + chunk * CHUNK_BYTES;
        const size_t n = SC_MIN(q->data.n - chunk * CHUNK_BYTES, (size_t)CHUNK_BYTES);
        int code = create_znode(z, chunk_path(z, q->object, chunk, path), data, n);
        if (code == ZNODEEXISTS) /* from before the lease was deleted */
            code = z->fn.zoo_set(z->handle, path, data, (int)n, -1);
        if (code != ZOK)
            return failed(z, "create", path, code);
    }
    return NULL;
}

/* From the last chunk to the first, so that an object is listed as long as any part of it exists. */
static struct sc_error *remove_object(const struct zookeeper_store *z, const struct sc_store_request *q) {
    char path[2 * ZNODE_CHARS];
    size_t chunks = 1;
    for (; chunks <= SC_OBJECT_MAX_BYTES / CHUNK_BYTES; chunks++) {
        int code = z->fn.zoo_exists(z->handle, chunk_path(z, q->object, chunks, path), 0, NULL);
        if (code == ZNONODE)
            break;
        if (code != ZOK)
            return failed(z, "read", path, code);
    }
    while (chunks--) {
        int code = z->fn.zoo_delete(z->handle, chunk_path(z, q->object, chunks, path), -1);
        if (code != ZOK && code != ZNONODE)
            return failed(z, "delete", path, code);
    }
    return NULL;
}

/* ---- the store ---- */

static struct sc_error *execute_once(const struct zookeeper_store *z, struct sc_store_request *q) {
    if (q->operation != SC_STORE_PUT)
        q->data.n = 0;
    switch (q->operation) {
    case SC_STORE_READ_LEASE:
        return read_lease(z, q);
    case SC_STORE_SWAP_LEASE:
        return swap_lease(z, q);
    case SC_STORE_LIST:
        return list_objects(z, q);
    case SC_STORE_GET:
        return get_object(z, q);
    case SC_STORE_PUT:
        return put_object(z, q);
    case SC_STORE_REMOVE:
        break;
    }
    return remove_object(z, q);
}

/* Every operation may be repeated; a repeated swap is a conflict. The server that has just failed comes last. */
static struct sc_error *execute(struct sc_election_store *s, struct sc_store_request *q) {
    struct zookeeper_store *z = SC_CONTAINER_OF(s, struct zookeeper_store, store);
    const bool is_connected = z->handle && z->fn.zoo_state(z->handle) == STATE_CONNECTED;
    const uint32_t first = z->handle && (is_connected || z->server == q->server) ? z->server + 1 : q->server;
    struct sc_error *e = is_connected ? execute_once(z, q) : unreachable(z, "not connected");
    for (uint32_t i = 0; i < z->n_servers && e && e->cls == SC_E_UNREACHABLE; i++) {
        sc_error_free(e);
        e = connect_to(z, (first + i) % z->n_servers);
        if (!e)
            e = execute_once(z, q);
    }
    if (e && e->cls == SC_E_UNREACHABLE)
        disconnect(z);
    else
        q->server = z->server;
    return e;
}

static void close_store(struct sc_election_store *s) {
    struct zookeeper_store *z = SC_CONTAINER_OF(s, struct zookeeper_store, store);
    disconnect(z);
    free(z);
}

/* Absolute, without an empty, "." or ".." component. */
static bool is_valid_path(const char *path) {
    if (path[0] != '/' || strlen(path) > DIRECTORY_MAX)
        return false;
    for (const char *p = path; *p && path[1];) {
        const char *end = strchrnul(++p, '/');
        if (end - p <= 2 && strspn(p, ".") >= (size_t)(end - p))
            return false;
        for (; p < end; p++)
            if ((unsigned char)*p < ' ')
                return false;
    }
    return true;
}

static struct sc_error *invalid(const char *key, const char *value, const char *reason) {
    return SC_ERR(CONFIG_INVALID, {"confValue", value}, {"confName", key}, {"source", "recovery mode ZOOKEEPER"},
                  {"reason", reason});
}

static struct sc_error *read_settings(struct zookeeper_store *z, const char *servers, const char *directory) {
    char url[SC_MASTERS_MAX * 264];
    const char *root = strchrnul(servers, '/');
    snprintf(url, sizeof url, "spark://%.*s", (int)SC_MIN((size_t)(root - servers), sizeof url), servers);
    struct sc_error *e = sc_master_url_parse(url, "", z->addresses, &z->n_servers);
    const bool is_valid = !e && (!*root || is_valid_path(root));
    sc_error_free(e);
    if (!is_valid)
        return invalid("spark.deploy.zookeeper.url", servers, "expected HOST:PORT[,HOST:PORT][/CHROOT]");
    if (!is_valid_path(directory))
        return invalid("spark.deploy.zookeeper.dir", directory,
                       "expected an absolute path of at most 200 characters without a trailing slash");
    return NULL;
}

static struct sc_error *load(struct library *ret) {
    static const char *const names[] = {
#define SC_FN(name) #name,
#include "net/lazy/zookeeper.def"
#undef SC_FN
    };
    struct sc_error *e = sc_lazy_load(SC_SONAME_ZOOKEEPER_MT, names, SC_COUNTOF(names), ret);
    if (e)
        return sc_error_because(
            SC_ERR(UNSUPPORTED_FEATURE, {"feature", "recovery mode ZOOKEEPER without libzookeeper_mt; install it"}), e);
    ret->zoo_set_debug_level((ZooLogLevel)0); /* it would write every failed connection to standard error */
    return NULL;
}

struct sc_error *sc_zookeeper_store_open(const char *servers, const char *directory, struct sc_election_store **ret) {
    struct zookeeper_store *z = calloc(1, sizeof *z + strlen(servers) + 1);
    SC_TRY_ALLOC(z);
    struct sc_error *e = read_settings(z, servers, directory);
    if (!e)
        e = load(&z->fn);
    if (e) {
        free(z);
        return e;
    }
    z->store = (struct sc_election_store){.execute = execute, .close = close_store, .objects = z->objects};
    memcpy(z->servers, servers, strlen(servers) + 1);
    snprintf(z->lease, sizeof z->lease, "%s/sparkc/lease", directory[1] ? directory : "");
    snprintf(z->objects, sizeof z->objects, "%s/sparkc/objects", directory[1] ? directory : "");
    *ret = &z->store;
    return NULL;
}

#endif
