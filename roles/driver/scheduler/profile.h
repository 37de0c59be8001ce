/* Where the time of a job's stages went, as EXPLAIN ANALYZE shows it. Pure. */
#ifndef SC_SCHEDULER_PROFILE_H
#define SC_SCHEDULER_PROFILE_H

#include "metrics/diagnosis/diagnosis.h"
#include "roles/common/plan/explain.h"

struct sc_stage_profile {
    uint32_t number;            /* as in the web UI */
    uint32_t slots;             /* of the application, when the stage ended */
    sc_ms duration_ms;          /* over all of its runs */
    struct sc_diagnosis *tasks; /* NULL: there was no memory for it */
};

/* Its name, and those of its Python functions. In `a`, or a constant. */
const char *sc_operator_label(struct sc_arena *a, const struct sc_plan *p);

/* These return a text in `a`, or NULL without memory. */

/* Its first input and its last operator that does more than pass rows on: "Scan orders → HashAggregate".
 * `hidden` is the pattern of a sc_redactor. */
const char *sc_stage_name(struct sc_arena *a, const struct sc_plan *root, const char *hidden);
/* `plan`, which may be NULL, followed by a paragraph for each stage of `q` that has run. */
const char *sc_append_profiles(struct sc_arena *a, const char *plan, const struct sc_query *q,
                               const struct sc_explain *how);

#endif
