/* The settings that travel with a job's stages. */
#include "base/remote.h"
#include "private.h"
#include "roles/common/conf/storage.h"

static const enum sc_conf_key keys[] = {SC_K_TIME_ZONE, SC_K_BATCH_ROWS, SC_K_SHUFFLE_COMPRESS, SC_K_REDUCER_IN_FLIGHT,
                                        SC_K_SHUFFLE_HOST_LOCAL};

struct sc_error *sc_app_task_conf(const struct sc_app *a, struct wait *w) {
    const struct sc_storage *view;
    struct sc_setting *settings = NULL;
    size_t n = 0;
    SC_TRY(sc_storage_with_conf(&w->mem, a->o.storage, w->conf, NULL, &view));
    if (view && view->remote)
        SC_TRY(view->remote->settings(view->self, &w->mem, a->o.master != NULL, &settings, &n));
    SC_TRY_ALLOC(w->task_conf = SC_NEW_N(&w->mem, struct sc_option, SC_COUNTOF(keys) + n));
    for (size_t i = 0; i < SC_COUNTOF(keys); i++) {
        const char *key = sc_conf_info(keys[i])->key;
        const char *value =
            keys[i] == SC_K_SHUFFLE_COMPRESS ? sc_conf_explicit(w->conf, key) : sc_conf_str(w->conf, keys[i]);
        if (value)
            w->task_conf[w->n_task_conf++] = (struct sc_option){sc_str_c(key), sc_str_c(value)};
    }
    for (size_t i = 0; i < n; i++) {
        const char *key = sc_arena_printf(&w->mem, SC_TASK_STORAGE_PREFIX SC_STR_FMT, SC_STR_ARG(settings[i].key));
        SC_TRY_ALLOC(key);
        w->task_conf[w->n_task_conf++] = (struct sc_option){sc_str_c(key), settings[i].value};
    }
    return NULL;
}
