/* In the driver: obtains new delegation tokens before the last ones expire, and publishes them for running executors.
 * On the loop's thread. */
#ifndef SC_YARN_RENEWER_H
#define SC_YARN_RENEWER_H

#include "net/loop/loop.h"
#include "roles/driver/cluster/yarn/resource_manager.h"

/* The first five are borrowed, and the caller's to fill in. */
struct sc_yarn_renewer {
    const struct sc_manager_context *context; /* its warner is told of failures, which are retried */
    const Sc__Yarn__Orders *orders;
    const struct sc_cancel *cancel;
    void (*renewed)(void *arg);
    void *arg;
    const Sc__Yarn__Tokens *tokens; /* the latest; NULL before the first renewal */
    /* Private; zero at first. During a renewal the last three belong to a block thread. */
    struct sc_loop *loop;
    struct sc_timer *timer;
    struct sc_arena mem, next_mem;
    Sc__Yarn__Tokens *next;
    struct sc_error *failure;
};

/* Does nothing unless the orders have a file of tokens. */
struct sc_error *sc_yarn_renewer_start(struct sc_yarn_renewer *r, struct sc_loop *loop);
/* After the loop is freed. */
void sc_yarn_renewer_destroy(struct sc_yarn_renewer *r);

#endif
