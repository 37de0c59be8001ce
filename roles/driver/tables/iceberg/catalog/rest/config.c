/* A server's answer to GET /v1/config, which is kept between statements for each set of options. */
#include "rest.h"
#include "roles/common/conf/catalogs.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/catalog/caches.h"

#define KEPT_MAX 32u
#define KEPT_MS 600000
#define PROPERTIES_MAX 1000u
#define ACTION "get the configuration of"

struct kept {
    struct sc_arena mem;
    struct sc_str options, body;
    sc_ms fetched_at;
};

struct cache {
    pthread_mutex_t lock;
    struct kept kept[KEPT_MAX];
    uint32_t next; /* to be replaced */
};

/* ---- the cache ---- */

static struct sc_error *create_cache(void **ret) {
    struct cache *cache = malloc(sizeof *cache);
    SC_TRY_ALLOC(*ret = cache);
    *cache = (struct cache){PTHREAD_MUTEX_INITIALIZER};
    return NULL;
}

static void forget(struct kept *k) {
    sc_arena_free(&k->mem);
    *k = (struct kept){0};
}

static void refresh_cache(void *arg) {
    struct cache *cache = arg;
    pthread_mutex_lock(&cache->lock);
    for (uint32_t i = 0; i < KEPT_MAX; i++)
        forget(&cache->kept[i]);
    pthread_mutex_unlock(&cache->lock);
}

static void destroy_cache(void *cache) {
    refresh_cache(cache);
    free(cache);
}

static const struct sc_catalog_cache_kind cache_kind = {create_cache, refresh_cache, destroy_cache};

/* A copy in `a`; empty if there is none. */
static struct sc_str recall(struct cache *cache, struct sc_arena *a, struct sc_str options, sc_ms now) {
    struct sc_str body = {0};
    pthread_mutex_lock(&cache->lock);
    for (struct kept *k = cache->kept; k < cache->kept + KEPT_MAX; k++) {
        if (now - k->fetched_at > KEPT_MS)
            forget(k);
        if (k->body.p && sc_str_eq(k->options, options))
            body = sc_arena_str(a, k->body);
    }
    pthread_mutex_unlock(&cache->lock);
    return body.p ? body : SC_STR("");
}

static void keep(struct cache *cache, struct sc_str options, struct sc_str body, sc_ms now) {
    pthread_mutex_lock(&cache->lock);
    struct kept *k = &cache->kept[cache->next++ % KEPT_MAX];
    forget(k);
    k->options = sc_arena_str(&k->mem, options);
    k->body = sc_arena_str(&k->mem, body);
    k->fetched_at = now;
    if (!k->options.p || !k->body.p)
        forget(k);
    pthread_mutex_unlock(&cache->lock);
}

/* ---- options ---- */

const char *sc_iceberg_rest_option(const struct sc_iceberg_rest *r, const char *key) {
    const struct sc_str value = sc_iceberg_catalog_option(&r->catalog, key);
    return value.n ? value.p : NULL;
}

static struct sc_error *copy_trimmed(struct sc_arena *a, struct sc_option from, struct sc_option *ret) {
    *ret = (struct sc_option){from.key, sc_arena_str(a, sc_str_trim(from.value))};
    return ret->value.p ? NULL : sc_error_no_memory();
}

/* Hadoop's keys can name local files and variables, so a server does not get to set them. */
struct sc_error *sc_iceberg_rest_merge(struct sc_iceberg_rest *r, const struct sc_json_tree *properties,
                                       bool overrides) {
    struct sc_open_catalog *c = &r->catalog;
    const struct sc_json_tree *first = properties && properties->kind == JK_OBJECT ? properties->first : NULL;
    if (sc_json_count(first) > PROPERTIES_MAX)
        return sc_iceberg_rest_failure(r, ACTION, SC_F("it has more than %u properties", PROPERTIES_MAX));
    struct sc_option *all = SC_NEW_N(r->x->a, struct sc_option, (size_t)c->n_options + sc_json_count(first));
    uint32_t n = 0;
    SC_TRY_ALLOC(all);
    for (; n < c->n_options; n++)
        SC_TRY(copy_trimmed(r->x->a, c->options[n], &all[n]));
    for (const struct sc_json_tree *p = first; p; p = p->next) {
        const struct sc_str key = sc_arena_str(r->x->a, p->key);
        SC_TRY_ALLOC(key.p);
        const struct sc_option *own = sc_option_find(all, n, key.p);
        if (!p->text.p || sc_str_starts(key, SC_STR("hadoop.")) || (own && !overrides))
            continue;
        if (memmem(p->text.p, p->text.n, "${", 2) && sc_catalog_file_system_key(key).n)
            return sc_iceberg_rest_failure(r, ACTION, SC_F("its property %.100s refers to a variable", key.p));
        SC_TRY(copy_trimmed(r->x->a, (struct sc_option){key, p->text}, own ? &all[own - all] : &all[n++]));
    }
    c->options = all;
    c->n_options = n;
    return NULL;
}

bool sc_iceberg_rest_has_endpoint(const struct sc_iceberg_rest *r, const char *endpoint) {
    for (const struct sc_json_tree *e = r->endpoints; e; e = e->next)
        if (sc_str_eqc(e->text, endpoint))
            return true;
    return false;
}

/* ---- opening ---- */

static struct sc_error *fetch(const struct sc_iceberg_rest *r, struct sc_str *ret) {
    const char *warehouse = sc_iceberg_rest_option(r, "warehouse");
    struct sc_web_service_request request = {ACTION, "GET", "/v1/config"};
    struct sc_iceberg_rest_reply reply;
    if (warehouse) {
        SC_TRY(sc_iceberg_rest_encode(r, sc_str_c(warehouse), &warehouse));
        SC_TRY_ALLOC(request.query = sc_arena_printf(r->x->a, "warehouse=%s", warehouse));
    }
    SC_TRY(sc_iceberg_rest_send(r, &request, &reply));
    if (!sc_iceberg_rest_is_ok(&reply))
        return sc_iceberg_rest_refused(r, ACTION, &reply);
    *ret = reply.response.body;
    return sc_json_get(reply.json, "defaults") || sc_json_get(reply.json, "overrides")
               ? NULL
               : sc_iceberg_rest_failure(r, ACTION,
                                         "the response is not that of an Iceberg catalog; check its option uri");
}

static struct sc_error *find_config(const struct sc_iceberg_rest *r, const struct sc_json_tree **ret) {
    const sc_ms now = sc_now(r->x->s->env.clock);
    struct sc_buf b = {0};
    struct sc_str options;
    void *cache;
    SC_TRY(sc_catalog_cache(r->x->s->env.catalog, &cache_kind, &cache));
    for (const struct sc_option *o = r->catalog.options; o < r->catalog.options + r->catalog.n_options; o++)
        sc_put_fmt(&b, "%zu %zu %s%s", o->key.n, o->value.n, o->key.p, o->value.p);
    SC_TRY(sc_buf_finish(&b, r->x->a, &options));
    struct sc_str body = recall(cache, r->x->a, options, now);
    if (!body.n) {
        SC_TRY(fetch(r, &body));
        keep(cache, options, body, now);
    }
    return sc_json_tree_parse(r->x->a, body, ret);
}

/* Servers send a prefix that is encoded already, or one with slashes. */
static struct sc_error *set_root(struct sc_iceberg_rest *r) {
    struct sc_str prefix = sc_iceberg_catalog_option(&r->catalog, "prefix");
    struct sc_buf b = {0};
    struct sc_str root;
    while (sc_str_ends(prefix, SC_STR("/")))
        prefix.n--;
    sc_put_fmt(&b, "/v1%s", prefix.n && prefix.p[0] != '/' ? "/" : "");
    for (size_t i = 0; i < prefix.n; i++) {
        const unsigned char c = (unsigned char)prefix.p[i];
        if (c <= ' ' || c >= 0x7f || strchr("\"#<>?[\\]^`{|}", c))
            sc_put_fmt(&b, "%%%02X", c);
        else
            sc_put_u8(&b, c);
    }
    SC_TRY(sc_buf_finish(&b, r->x->a, &root));
    SC_TRY_ALLOC(r->root = sc_arena_str(r->x->a, root).p);
    return NULL;
}

static bool has_tls(const struct sc_iceberg_rest *r) {
    return sc_str_ieqc(sc_str_sub(sc_str_c(r->service.uri), 0, strlen("https:")), "https:");
}

struct sc_error *sc_iceberg_rest_open(struct sc_run *x, const struct sc_open_catalog *catalog,
                                      struct sc_iceberg_rest *ret) {
    const struct sc_json_tree *config;
    *ret = (struct sc_iceberg_rest){x, *catalog, .replies = x->a};
    SC_TRY(sc_iceberg_rest_merge(ret, NULL, false));
    SC_TRY(sc_iceberg_rest_configure(ret));
    const bool had_tls = has_tls(ret);
    SC_TRY(find_config(ret, &config));
    SC_TRY(sc_iceberg_rest_merge(ret, sc_json_get(config, "defaults"), false));
    SC_TRY(sc_iceberg_rest_merge(ret, sc_json_get(config, "overrides"), true));
    SC_TRY(sc_iceberg_rest_configure(ret));
    if (had_tls && !has_tls(ret))
        return sc_iceberg_rest_invalid_option(ret, "the server replaces its uri by one without TLS");
    ret->endpoints = sc_json_get_first(config, "endpoints");
    return set_root(ret);
}
