/* Questions of sessions about the executors, which only the loop's thread can answer. Any other thread may ask. */
#ifndef SC_APP_SURVEY_H
#define SC_APP_SURVEY_H

#include "app.h"

/* Returns when the loop's thread has called `look`, which must not block. */
struct sc_error *sc_app_survey(struct sc_app *a, void (*look)(struct sc_app *a, void *arg), void *arg);
/* A JSON array in `mem`: the id, host and slots of the driver, and then of each registered executor. In local mode the
 * driver has the slots, and there is no executor. */
struct sc_error *sc_app_list_executors(struct sc_app *a, struct sc_arena *mem, const char **ret);
/* event_log.c. The lines of Spark's event log since the last call, in `mem`. Only a JAR application has any. */
struct sc_error *sc_app_take_events(struct sc_app *a, struct sc_arena *mem, const char **ret);

#endif
