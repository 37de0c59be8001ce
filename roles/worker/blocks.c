#include "blocks.h"

#include <pthread.h>
#include <sodium.h>

#include "roles/common/shuffle/shuffle_files.h"

struct admitted {
    struct admitted *next;
    char app_id[64], key_id[SC_KEY_ID_CHARS];
    unsigned char key[SC_KEY_BYTES];
};

struct sc_shuffle_service {
    struct sc_block_server *server;
    const char *const *roots;
    size_t n_roots;
    pthread_mutex_t lock; /* of the next two: block threads look things up */
    struct sc_keyring *keys;
    struct admitted *apps;
};

static bool find_key(void *arg, const char *id, unsigned char ret[SC_KEY_BYTES]) {
    struct sc_shuffle_service *s = arg;
    pthread_mutex_lock(&s->lock);
    const struct admitted *a = s->apps;
    while (a && strcmp(a->key_id, id) != 0) a = a->next;
    if (a) memcpy(ret, a->key, SC_KEY_BYTES);
    pthread_mutex_unlock(&s->lock);
    return a != NULL;
}

static bool may_read(struct sc_shuffle_service *s, const char *key_id, const char *app_id) {
    unsigned char cluster[SC_KEY_BYTES];
    pthread_mutex_lock(&s->lock);
    bool yes = sc_keyring_find(s->keys, key_id, cluster);
    for (const struct admitted *a = s->apps; a && !yes; a = a->next) yes = !strcmp(a->key_id, key_id) && !strcmp(a->app_id, app_id);
    pthread_mutex_unlock(&s->lock);
    sodium_memzero(cluster, sizeof cluster);
    return yes;
}

static const char *resolve(void *arg, const char *key_id, struct sc_str text, struct sc_block_range *ret) {
    struct sc_shuffle_service *s = arg;
    struct sc_shuffle_id id;
    if (!sc_shuffle_id_parse(text, &id)) return "invalid block ID";
    if (!may_read(s, key_id, id.app)) return "the block belongs to another application";
    return sc_shuffle_find(s->roots, s->n_roots, &id, &ret->fd, &ret->off, &ret->len);
}

struct sc_error *sc_shuffle_service_new(const struct sc_keyring *keys, const char *host, const char *const *roots, size_t n_roots,
                                        struct sc_shuffle_service **ret, uint16_t *ret_port) {
    struct sc_shuffle_service *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->roots = roots, s->n_roots = n_roots;
    s->keys = sc_keyring_ref(keys);
    pthread_mutex_init(&s->lock, NULL);
    struct sc_block_server_options o = {.keys = keys, .find = find_key, .find_arg = s, .resolve = resolve, .resolve_arg = s};
    struct sc_error *e = sc_block_server_new(&o, host, 0, &s->server, ret_port);
    if (e) {
        sc_shuffle_service_free(s);
        return e;
    }
    *ret = s;
    return NULL;
}

static void drop(struct admitted *a) {
    sodium_memzero(a, sizeof *a);
    free(a);
}

void sc_shuffle_service_free(struct sc_shuffle_service *s) {
    if (!s) return;
    sc_block_server_free(s->server);
    for (struct admitted *a = s->apps, *next; a; a = next) {
        next = a->next;
        drop(a);
    }
    sc_keyring_unref(s->keys);
    pthread_mutex_destroy(&s->lock);
    free(s);
}

void sc_shuffle_service_rekey(struct sc_shuffle_service *s, const struct sc_keyring *keys) {
    pthread_mutex_lock(&s->lock);
    sc_keyring_unref(s->keys);
    s->keys = sc_keyring_ref(keys);
    pthread_mutex_unlock(&s->lock);
    sc_block_server_rekey(s->server, keys);
}

bool sc_shuffle_service_admit(struct sc_shuffle_service *s, const char *app_id, const unsigned char key[SC_KEY_BYTES]) {
    struct admitted *a = calloc(1, sizeof *a);
    if (!a) return false;
    snprintf(a->app_id, sizeof a->app_id, "%s", app_id);
    memcpy(a->key, key, SC_KEY_BYTES);
    sc_key_id(key, a->key_id);
    sc_shuffle_service_dismiss(s, app_id);
    pthread_mutex_lock(&s->lock);
    a->next = s->apps;
    s->apps = a;
    pthread_mutex_unlock(&s->lock);
    return true;
}

void sc_shuffle_service_dismiss(struct sc_shuffle_service *s, const char *app_id) {
    pthread_mutex_lock(&s->lock);
    struct admitted **p = &s->apps;
    while (*p && strcmp((*p)->app_id, app_id) != 0) p = &(*p)->next;
    struct admitted *a = *p;
    if (a) *p = a->next;
    pthread_mutex_unlock(&s->lock);
    if (a) drop(a);
}

struct sc_block_figures sc_shuffle_service_figures(struct sc_shuffle_service *s) { return sc_block_server_figures(s->server); }
