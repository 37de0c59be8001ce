#include "losses.h"

static void pass_on(void *self, const char *text) {
    const struct sc_loss_warner *l = self;
    sc_warn(l->next, "%s", text);
}

const struct sc_warner *sc_losses_init(struct sc_loss_warner *l, const struct sc_warner *next) {
    *l = (struct sc_loss_warner){{pass_on, l}, next, PTHREAD_MUTEX_INITIALIZER};
    return &l->sink;
}

void sc_losses_take(struct sc_loss_warner *l, char ret[SC_WARNING_MAX_BYTES]) {
    pthread_mutex_lock(&l->lock);
    memcpy(ret, l->first, sizeof l->first);
    *l->first = 0;
    pthread_mutex_unlock(&l->lock);
}

void sc_warn_of_loss(const struct sc_warner *w, const char *format, ...) {
    char text[SC_WARNING_MAX_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (w && w->warn == pass_on) {
        struct sc_loss_warner *l = w->self;
        pthread_mutex_lock(&l->lock);
        if (!*l->first)
            memcpy(l->first, text, strlen(text) + 1);
        pthread_mutex_unlock(&l->lock);
    }
    sc_warn(w, "%s", text);
}
