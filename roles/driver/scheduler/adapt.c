/* Adaptive execution: a job gets its stages from the planner as the sizes of earlier ones become known. */
#include "state.h"

static struct sc_error *advance(struct job *j) {
    struct sc_arena scratch = {0};
    struct sc_stage_output *outputs = SC_NEW_N(&scratch, struct sc_stage_output, j->n_stages);
    SC_TRY_ALLOC(outputs);
    for (uint32_t i = 0; i < j->n_stages; i++)
        outputs[i] = j->stages[i].output;
    struct sc_error *e = j->adaptive->advance(j->adaptive, j->settings, outputs);
    sc_arena_free(&scratch);
    return e;
}

struct sc_error *sc_sched_adapt(struct sc_sched *s, struct job *j) {
    struct sc_adaptive *adaptive = j->adaptive;
    if (!adaptive || !j->has_news || sc_sched_awaits_repair(j))
        return NULL;
    j->has_news = false;
    SC_TRY(advance(j));
    SC_TRY(sc_sched_add_stages(j, &adaptive->submitted));
    if (j->stages[j->n_stages - 1].plan->output != SC_OUT_RESULT)
        return NULL;
    j->adaptive = NULL;
    if (s->next_wire == j->first_wire + adaptive->max_stages) /* no other job has taken numbers since */
        s->next_wire = j->first_wire + SC_MAX(j->n_stages, j->n_planned);
    return NULL;
}
