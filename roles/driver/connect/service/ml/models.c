/* The models and summaries that a client refers to by ID. */
#include "ml.h"

#define MODELS_MAX 1000000u
#define REMOVED_KEYS_MIN 128u

static void model_free(struct sc_shared *s) {
    sc_shared_unref(((struct sc_model *)s)->object);
}

static struct sc_error *insert(struct sc_session_models *to, struct sc_model *m) {
    if (!sc_map_put(&to->mem, &to->by_id, sc_str_c(m->id.text), m))
        return sc_error_no_memory();
    sc_shared_ref(m);
    return NULL;
}

struct sc_error *sc_models_copy(const struct sc_session_models *from, struct sc_session_models *to) {
    for (uint32_t i = 0; i < from->by_id.n; i++)
        if (from->by_id.entries[i].value)
            SC_TRY(insert(to, from->by_id.entries[i].value));
    return NULL;
}

void sc_models_clear(struct sc_session_models *models) {
    for (uint32_t i = 0; i < models->by_id.n; i++)
        sc_shared_unref(models->by_id.entries[i].value);
    sc_arena_free(&models->mem);
    *models = (struct sc_session_models){0};
}

struct sc_session_models *sc_models_of(struct sc_request *r) {
    return r->server->options.serves_one_program ? &r->server->common_models : &r->session->models;
}

struct sc_error *sc_models_add(struct sc_request *r, struct sc_ml_object *o, char **ret_id) {
    struct sc_session_models *models = sc_models_of(r);
    struct sc_model *m = sc_shared_new(sizeof *m, model_free);
    struct sc_error *e;
    SC_TRY_ALLOC(m);
    m->object = sc_shared_ref(o);
    m->bytes = o->shared.mem.total;
    pthread_mutex_lock(&r->server->mutex);
    m->id = sc_connect_new_uuid(r->server);
    *ret_id = sc_arena_strdup(&r->mem, m->id.text);
    if (models->by_id.live >= MODELS_MAX)
        e = SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%u models in a session", MODELS_MAX)},
                   {"remedy", "drop the references to those that are no longer needed"});
    else
        e = *ret_id ? insert(models, m) : sc_error_no_memory();
    pthread_mutex_unlock(&r->server->mutex);
    sc_shared_unref(m);
    return e;
}

/* Removed keys stay in the arena, so a long session moves the live ones to a new one now and then. */
static void compact(struct sc_session_models *models) {
    struct sc_session_models fresh = {0};
    struct sc_error *e = sc_models_copy(models, &fresh);
    sc_models_clear(e ? &fresh : models);
    if (!e)
        *models = fresh;
    sc_error_free(e);
}

bool sc_models_remove(struct sc_request *r, const char *id) {
    struct sc_session_models *models = sc_models_of(r);
    pthread_mutex_lock(&r->server->mutex);
    struct sc_model *m = sc_map_remove(&models->by_id, sc_str_c(id));
    if (m && ++models->n_removed > models->by_id.live + REMOVED_KEYS_MIN)
        compact(models);
    pthread_mutex_unlock(&r->server->mutex);
    const bool has_existed = m != NULL;
    sc_shared_unref(m);
    return has_existed;
}

static bool try_claim(struct sc_connect *c, struct sc_model *m) {
    pthread_mutex_lock(&c->mutex);
    bool was_free = !m->claimed;
    m->claimed = true;
    pthread_mutex_unlock(&c->mutex);
    return was_free;
}

struct sc_error *sc_model_claim(struct sc_request *r, const Connect__ObjectRef *ref, struct sc_model **ret) {
    const char *id = ref && ref->id ? ref->id : "";
    pthread_mutex_lock(&r->server->mutex);
    struct sc_model *m = sc_map_get(&sc_models_of(r)->by_id, sc_str_c(id));
    if (m)
        sc_shared_ref(m);
    pthread_mutex_unlock(&r->server->mutex);
    if (!m)
        return SC_ERR(ML_CACHE_INVALID, {"objectName", SC_F("the object %s", id)});
    SC_TRY(sc_hold_add(&r->planner.hold, m));
    while (!try_claim(r->server, m)) {
        sc_request_unlock(r);
        pthread_mutex_lock(&r->server->mutex);
        if (m->claimed)
            sc_connect_wait(r->server, &r->server->model_released);
        pthread_mutex_unlock(&r->server->mutex);
        SC_TRY(sc_request_lock(r));
        SC_TRY(sc_cancel_check(r->cancel));
    }
    *ret = m;
    return NULL;
}

struct sc_error *sc_ml_checked(struct sc_df_planner *p, struct sc_error *e) {
    struct sc_error *noted = sc_tree_error(p);
    if (!noted)
        return e;
    sc_error_free(e);
    return noted;
}

struct sc_error *sc_model_release(struct sc_request *r, struct sc_model *m, struct sc_error *e) {
    if (m) {
        pthread_mutex_lock(&r->server->mutex);
        m->claimed = false;
        pthread_cond_broadcast(&r->server->model_released);
        pthread_mutex_unlock(&r->server->mutex);
    }
    return sc_ml_checked(&r->planner, e);
}
