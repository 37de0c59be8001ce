#include "profiles.h"

#define ANSWER_MS 5000

static void ask(struct sc_profiles *p, struct sc_core *core, sc_ms now, sc_ms duration_ms) {
    Sc__SampleStacks m = SC__SAMPLE_STACKS__INIT;
    m.request = p->request;
    m.stage = p->current.stage;
    m.duration_ms = (uint32_t)duration_ms;
    p->gives_up_at = now + duration_ms + ANSWER_MS;
    sc_core_tell_executors(core, SC_MSG_SampleStacks, &m.base);
}

void sc_profiles_start(struct sc_profiles *p, struct sc_core *core, sc_ms now, uint32_t stage, sc_ms duration_ms) {
    uint32_t unused = 0;
    p->current = (struct sc_ui_profile){.stage = stage, .duration_ms = duration_ms};
    p->is_sampling = true;
    p->is_stopping = false;
    p->began_at = now;
    p->request++;
    sc_core_executors(core, &p->current.n_asked, &unused, &unused);
    ask(p, core, now, duration_ms);
}

void sc_profiles_take(struct sc_profiles *p, const Sc__StackSamples *m) {
    if (!p->is_sampling || m->request != p->request)
        return;
    sc_stacks_add_folded(&p->current.stacks, (struct sc_str){(const char *)m->folded.data, m->folded.len});
    p->current.n_answered++;
    p->current.used_ebpf |= m->used_ebpf;
    p->current.used_timer |= m->used_timer;
}

/* It replaces an earlier one of its stage, or else the oldest. */
static void keep_current(struct sc_profiles *p) {
    uint32_t at = 0;
    while (at < p->n_kept && at < SC_PROFILES_KEPT - 1 && p->kept[at].stage != p->current.stage)
        at++;
    sc_stacks_free(&p->kept[at].stacks);
    p->n_kept = SC_MAX(p->n_kept, at + 1);
    memmove(p->kept + 1, p->kept, at * sizeof *p->kept);
    p->kept[0] = p->current;
    p->current = (struct sc_ui_profile){0};
}

void sc_profiles_tick(struct sc_profiles *p, struct sc_core *core, sc_ms now, bool is_stage_running) {
    if (p->current.n_answered >= p->current.n_asked || now >= p->gives_up_at) {
        keep_current(p);
        p->is_sampling = false;
        p->ended_at = now;
    } else if (!is_stage_running && !p->is_stopping) {
        p->is_stopping = true;
        p->current.duration_ms = SC_MIN(p->current.duration_ms, now - p->began_at);
        ask(p, core, now, 0);
    }
}

void sc_profiles_free(struct sc_profiles *p) {
    sc_stacks_free(&p->current.stacks);
    for (uint32_t i = 0; i < p->n_kept; i++)
        sc_stacks_free(&p->kept[i].stacks);
}
