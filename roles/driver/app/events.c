/* The application's own events, and those that other threads post. None precedes APP_START or follows APP_END. */
#include "events.h"

#include "private.h"
#include "redaction.h"
#include "roles/common/conf/security/redact.h"
#include "roles/common/proto/messages.h"
#include "roles/common/value/string/redactor.h"

#define HELD_MAX 4096u

void sc_app_event_free(struct sc_posted_event *e) {
    sc_error_free(e->error);
    sc_arena_free(&e->mem);
    free(e);
}

static void emit(struct sc_posted_event *e) {
    if (e->ends)
        sc_app_emit_statement(e->app, e->ends);
    sc_bus_emit(&e->app->bus, &e->event);
}

/* Connect sessions may open while the application waits for the master to name it. */
static void emit_on_loop(void *arg) {
    struct sc_posted_event *e = arg;
    struct sc_app_events *events = &e->app->announcements;
    sc_app_emit_start(e->app);
    if (!events->has_started && events->n_held < HELD_MAX && !e->app->ending) {
        *(events->n_held++ ? &events->last_held->next : &events->held) = e;
        events->last_held = e;
        return;
    }
    if (events->has_started)
        emit(e);
    sc_app_event_free(e);
}

struct sc_posted_event *sc_app_event_new(struct sc_app *app, enum sc_event_type type) {
    struct sc_posted_event *e = app && app->announcements.is_observed ? calloc(1, sizeof *e) : NULL;
    if (e)
        *e = (struct sc_posted_event){.event = {.type = type}, .app = app};
    return e;
}

const char *sc_app_event_copy(struct sc_posted_event *e, const char *text) {
    return text ? sc_arena_strdup(&e->mem, text) : NULL;
}

/* An error may quote the statement, or a URL. The values of a copy lie in its own arena. */
static void redact_error(struct sc_error *copy) {
    for (; copy && !copy->fixed; copy = copy->cause)
        for (uint32_t i = 0; i < copy->n_params; i++)
            sc_redact_text((char *)(uintptr_t)copy->params[i].value);
}

void sc_app_event_post(struct sc_posted_event *e, const struct sc_error *why) {
    e->event.at = sc_now(sc_loop_clock(e->app->loop));
    e->event.error = e->error = why ? sc_error_copy(why) : NULL;
    redact_error(e->error);
    if (!sc_loop_post(e->app->loop, emit_on_loop, e))
        sc_app_event_free(e);
}

struct sc_error *sc_app_prepare_events(struct sc_app *a, struct sc_when started) {
    const char *user = getenv("USER");
    SC_TRY(sc_string_pattern_check(SC_STR(SC_STRING_REGEX), sc_str_c(sc_conf_get(a->o.conf, SC_STRING_REGEX))));
    SC_TRY(sc_string_pattern_check(SC_STR(SC_SQL_STRING_REGEX), sc_str_c(sc_conf_get(a->o.conf, SC_SQL_STRING_REGEX))));
    a->announcements.started = started;
    a->announcements.is_observed = a->bus.n > 0;
    SC_TRY_ALLOC(a->announcements.user = sc_arena_strdup(&a->mem, user ? user : "root"));
    return a->bus.n ? sc_app_describe_environment(&a->mem, a->o.conf, &a->announcements.environment) : NULL;
}

static void flush_held(struct sc_app *a) {
    struct sc_app_events *events = &a->announcements;
    for (struct sc_posted_event *e; (e = events->held); sc_app_event_free(e)) {
        events->held = e->next;
        if (events->has_started)
            emit(e);
    }
    events->n_held = 0;
}

void sc_app_emit_start(struct sc_app *a) {
    struct sc_app_events *events = &a->announcements;
    if (events->has_started || a->ending || !*sc_core_app_id(a->core))
        return;
    const struct sc_app_info info = {sc_core_app_id(a->core), events->user, SC_VERSION, events->started.of_day / 1000};
    const sc_ms at = events->started.ms;
    events->has_started = true;
    sc_bus_emit(&a->bus, &(struct sc_event){.type = SC_EV_APP_START, .at = at, .text = a->o.name, .app = &info});
    sc_bus_emit(&a->bus, &(struct sc_event){.type = SC_EV_ENVIRONMENT, .at = at, .environment = &events->environment});
    flush_held(a);
}

void sc_app_emit_end(struct sc_app *a) {
    sc_app_emit_start(a);
    flush_held(a);
    if (a->announcements.has_started)
        sc_bus_emit(&a->bus, &(struct sc_event){.type = SC_EV_APP_END, .at = sc_now(sc_loop_clock(a->loop))});
    a->bus.n = 0; /* the executors that stop now are not lost */
}
