/* How other threads emit events: they fill one in, and the loop's thread gives it to the listener bus. Between the
 * application's start and its stop. Events of one thread keep their order. */
#ifndef SC_DRIVER_APP_EVENTS_H
#define SC_DRIVER_APP_EVENTS_H

#include "metrics/events/events.h"

struct sc_app;
struct sc_job_owner;
struct sc_runner;

struct sc_posted_event {
    struct sc_event event;
    struct sc_arena mem; /* for all that the event points to */
    struct sc_error *error;
    struct sc_app *app;
    struct sc_execution *ends; /* of SQL_END: events of this execution that are still due precede it */
    struct sc_posted_event *next;
};

/* NULL if `app` is, if the bus has no subscriber, or without memory: an event is never worth an error. */
struct sc_posted_event *sc_app_event_new(struct sc_app *app, enum sc_event_type type);
/* A copy in the event's arena. NULL if `text` is, or without memory. */
const char *sc_app_event_copy(struct sc_posted_event *e, const char *text);
void sc_app_event_free(struct sc_posted_event *e); /* instead of posting it */
/* Takes the event over and sets its time. `why`, which may be NULL, is copied. */
void sc_app_event_post(struct sc_posted_event *e, const struct sc_error *why);

/* execution.c. The runner is an application's own, one that stands before that, or any other: then nobody listens. */
bool sc_runner_is_observed(struct sc_runner *runner);
/* Copies a statement, or a step of an action, to the owner's execution. It begins one if no job has, which hides
 * what the pattern `hidden` matches (see sc_redactor). */
void sc_execution_add_statement(struct sc_runner *runner, struct sc_job_owner *owner, const char *hidden,
                                const struct sc_statement_info *statement);

#endif
