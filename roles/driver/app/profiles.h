/* Flame graphs: asks the executors to sample a running stage, and keeps the latest results. On the loop's thread. */
#ifndef SC_APP_PROFILES_H
#define SC_APP_PROFILES_H

#include "core.h"
#include "metrics/web/ui/app.h"

#define SC_PROFILES_KEPT 8u

struct sc_profiles {                             /* zeroed at first */
    struct sc_ui_profile kept[SC_PROFILES_KEPT]; /* the newest first */
    uint32_t n_kept;
    /* The one that is being taken. */
    bool is_sampling, is_stopping;
    struct sc_ui_profile current;
    uint64_t request;
    sc_ms began_at, gives_up_at;
    sc_ms ended_at; /* of the last one */
};

void sc_profiles_start(struct sc_profiles *p, struct sc_core *core, sc_ms now, uint32_t stage, sc_ms duration_ms);
void sc_profiles_take(struct sc_profiles *p, const Sc__StackSamples *m);
/* While is_sampling, several times a second. Ends it when all executors have answered, or are overdue. */
void sc_profiles_tick(struct sc_profiles *p, struct sc_core *core, sc_ms now, bool is_stage_running);
void sc_profiles_free(struct sc_profiles *p);

#endif
