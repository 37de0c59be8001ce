/* Warnings that data is not read as it is stored. Most callers show them like any other. One that must vouch for what
 * it has read puts a sc_loss_warner in front of its sink. */
#ifndef SC_STORAGE_LOSSES_H
#define SC_STORAGE_LOSSES_H

#include <pthread.h>

#include "base/warn.h"

struct sc_loss_warner {
    struct sc_warner sink; /* passes every warning on */
    const struct sc_warner *next;
    pthread_mutex_t lock; /* of `first` */
    char first[SC_WARNING_MAX_BYTES];
};

/* `l` needs no freeing, and must outlive all users of the result. `next` may be NULL. */
const struct sc_warner *sc_losses_init(struct sc_loss_warner *l, const struct sc_warner *next);
/* The first such warning since the last call; empty if there is none. Any thread. */
void sc_losses_take(struct sc_loss_warner *l, char ret[SC_WARNING_MAX_BYTES]);

/* As sc_warn. */
SC_PRINTF(2, 3) void sc_warn_of_loss(const struct sc_warner *w, const char *format, ...);

#endif
