/* Why an application that asks for executors has none. */
#include "metrics/web/ui/page.h"
#include "state.h"

struct supply {
    uint32_t workers, cores, free_cores; /* the last two: the most on one worker */
    uint64_t memory, free_memory;        /* likewise; free_memory: on a worker that has enough free cores */
};

static struct supply supply_for(const struct sc_master *m, const struct app *a, uint32_t needed_cores) {
    struct supply s = {0};
    for (const struct worker *w = m->workers; w; w = w->next) {
        if (!worker_takes_work(w) || !worker_suits(w, a))
            continue;
        const uint32_t free_cores = w->cores - SC_MIN(w->cores, w->cores_used);
        s.workers++;
        s.cores = SC_MAX(s.cores, w->cores);
        s.memory = SC_MAX(s.memory, w->memory);
        s.free_cores = SC_MAX(s.free_cores, free_cores);
        if (free_cores >= needed_cores)
            s.free_memory = SC_MAX(s.free_memory, w->memory - SC_MIN(w->memory, w->memory_used));
    }
    return s;
}

static const struct app *largest_holder(const struct sc_master *m) {
    const struct app *largest = NULL;
    uint32_t most = 0;
    for (const struct app *a = m->apps; a; a = a->next) {
        const uint32_t cores = app_cores(a);
        largest = cores > most ? a : largest;
        most = SC_MAX(most, cores);
    }
    return largest;
}

static void describe(const struct sc_master *m, const struct app *a, const struct app *holder,
                     char ret[SHORTAGE_CHARS]) {
    const uint32_t cores = SC_MAX(a->cores_each, 1u);
    const struct supply s = supply_for(m, a, cores);
    const char *memory = SC_BYTES_TEXT(a->memory_each);
    const char *held = holder ? SC_F("; %s has the most cores", holder->id) : "";
    if (!s.workers)
        snprintf(ret, SHORTAGE_CHARS, "the master has no worker that can start one");
    else if (s.memory < a->memory_each)
        snprintf(ret, SHORTAGE_CHARS, "each needs %s, but the largest worker offers %s; lower --executor-memory",
                 memory, SC_BYTES_TEXT(s.memory));
    else if (s.cores < cores)
        snprintf(ret, SHORTAGE_CHARS,
                 "each needs %" PRIu32 " cores, but the largest worker offers %" PRIu32 "; lower --executor-cores",
                 cores, s.cores);
    else if (s.free_cores < cores)
        snprintf(ret, SHORTAGE_CHARS, "each needs %" PRIu32 " core%s, but at most %" PRIu32 " are free on a worker%s",
                 cores, cores == 1 ? "" : "s", s.free_cores, held);
    else if (s.free_memory < a->memory_each)
        snprintf(ret, SHORTAGE_CHARS, "each needs %s, but at most %s is free on a worker that has free cores%s", memory,
                 SC_BYTES_TEXT(s.free_memory), held);
}

void report_shortages(struct sc_master *m) {
    const struct app *holder = largest_holder(m);
    for (struct app *a = m->apps; a; a = a->next) {
        char text[SHORTAGE_CHARS] = "";
        if (a->peer && !app_over(a) && a->executors_max && !app_executors(a))
            describe(m, a, holder, text);
        if (!strcmp(text, a->shortage))
            continue;
        memcpy(a->shortage, text, sizeof text);
        Sc__ApplicationWaiting message = SC__APPLICATION_WAITING__INIT;
        message.reason = a->shortage;
        sc_outbox_send(&m->out, a->peer, SC_MSG_ApplicationWaiting, &message.base);
    }
}
