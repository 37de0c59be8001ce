/* Resource profiles. They can differ only in the cores of a task, so that number is a profile's ID, in every session.
 * As in Spark, 0 is the default profile. */
#ifndef SC_PLANNER_PROFILE_H
#define SC_PLANNER_PROFILE_H

#include "planner.h"

/* Fails if the application's executors do not meet its requests. */
struct sc_error *sc_profile_id(const struct sc_conf *conf, const Connect__ResourceProfile *m, int32_t *ret);
struct sc_error *sc_profile_cpus(int32_t id, uint32_t *ret); /* 0: those of spark.task.cpus */

#endif
