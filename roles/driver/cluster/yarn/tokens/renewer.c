#include "renewer.h"

#include "tokens.h"

/* The timer is set again at least so often, since its clock stands still while the machine sleeps. */
#define WAIT_MS_MAX 600000

static const Sc__Yarn__Tokens *current(const struct sc_yarn_renewer *r) {
    return r->tokens ? r->tokens : r->orders->tokens;
}

static void schedule(struct sc_yarn_renewer *r) {
    const sc_ms wait_ms = SC_MAX(sc_yarn_tokens_due_ms(current(r)), sc_yarn_tokens_retry_ms(current(r)));
    sc_timer_start(r->timer, SC_MIN(wait_ms, (sc_ms)WAIT_MS_MAX), 0);
}

/* The ResourceManager knows only the tokens of the submission, so these have no renewer. */
static struct sc_error *obtain_and_publish(struct sc_yarn_renewer *r) {
    struct sc_yarn_staging staging;
    const Sc__Yarn__Orders *o = r->orders;
    SC_TRY(sc_yarn_staging_locate(r->context, r->cancel, o->user, o->application, &r->next_mem, &staging));
    SC_TRY(sc_yarn_obtain_tokens(&staging, NULL, &r->next));
    return r->next ? sc_yarn_publish_tokens(&staging, r->next)
                   : SC_YARN_ERROR("be given new tokens", "the driver's settings name no HDFS");
}

static void renew(void *arg) {
    struct sc_yarn_renewer *r = arg;
    sc_arena_reset(&r->next_mem);
    r->failure = obtain_and_publish(r);
}

static void on_renewed(void *arg) {
    struct sc_yarn_renewer *r = arg;
    char text[SC_WARNING_MAX_BYTES / 2];
    struct sc_error *e = r->failure;
    if (!e) {
        const struct sc_arena old = r->mem;
        r->mem = r->next_mem;
        r->next_mem = old;
        r->tokens = r->next;
    }
    if (!sc_cancelled(r->cancel)) {
        if (e) {
            sc_error_message(e, text, sizeof text);
            sc_warn(r->context->warner, "The application has no new delegation tokens yet. %s", text);
        } else {
            r->renewed(r->arg);
        }
        schedule(r);
    }
    sc_error_free(e);
}

static void on_timer(void *arg) {
    struct sc_yarn_renewer *r = arg;
    if (sc_yarn_tokens_due_ms(current(r)) || !sc_loop_work(r->loop, renew, on_renewed, r))
        schedule(r);
}

struct sc_error *sc_yarn_renewer_start(struct sc_yarn_renewer *r, struct sc_loop *loop) {
    if (!r->orders->token_file || !r->orders->tokens)
        return NULL;
    r->loop = loop;
    SC_TRY_ALLOC(r->timer = sc_timer_new(loop, on_timer, r));
    sc_timer_start(r->timer, 0, 0);
    return NULL;
}

void sc_yarn_renewer_destroy(struct sc_yarn_renewer *r) {
    sc_arena_free(&r->mem);
    sc_arena_free(&r->next_mem);
}
