/* Drivers on the status page and in /json. */
#include "drivers.h"
#include "metrics/web/ui/page.h"

void drivers_put_json(struct sc_buf *b, const struct sc_master *m, const char *name, bool over) {
    bool first = true;
    sc_put_fmt(b, "  \"%s\" : [", name);
    for (const struct driver *d = m->drivers; d; d = d->next) {
        if (sc_submission_is_over(&d->s) != over)
            continue;
        const struct sc_submission s = driver_describe(m, d);
        sc_put_fmt(b, first ? "\n    " : ",\n    ");
        sc_submission_put_json(b, &s, driver_is_waiting(d) ? "" : d->worker_id);
        first = false;
    }
    sc_put_fmt(b, first ? " ],\n" : "\n  ],\n");
}

/* Of its current or last attempt; NULL if the master does not know that worker any more. */
static const struct worker *last_worker(const struct sc_master *m, const struct driver *d) {
    const struct worker *w = m->workers;
    while (w && strcmp(w->id, d->worker_id) != 0)
        w = w->next;
    return w;
}

static void put_row(struct sc_buf *b, const struct sc_submission *s, const struct worker *w, bool can_kill) {
    static const enum sc_page_tone tones[] = {
        [SC_SUBMITTED] = SC_TONE_WARN,
        [SC_SUBMISSION_RUNNING] = SC_TONE_GOOD,
        [SC_SUBMISSION_RELAUNCHING] = SC_TONE_WARN,
        [SC_SUBMISSION_FINISHED] = SC_TONE_PLAIN,
        [SC_SUBMISSION_FAILED] = SC_TONE_BAD,
        [SC_SUBMISSION_KILLED] = SC_TONE_WARN,
    };
    sc_page_row(b);
    sc_page_cell(b, "%s", s->id);
    put_log_links(b, w, s->id, SC_LOG_OF_DRIVER);
    sc_page_name(b, NULL, s->name);
    sc_page_name(b, NULL, s->user);
    sc_page_state(b, tones[s->state], sc_submission_state_name(s->state), "driver", can_kill ? s->id : NULL);
    sc_page_number(b, "%" PRIu32, s->cores);
    sc_page_number(b, "%s", SC_BYTES_TEXT(s->memory_bytes));
    sc_page_long(b, "%s", s->reason);
}

void drivers_put_table(struct sc_buf *b, const struct sc_master *m, const char *heading, bool over) {
    size_t n = 0;
    for (const struct driver *d = m->drivers; d; d = d->next)
        n += sc_submission_is_over(&d->s) == over;
    if (!n || !sc_page_table(b, heading, n, "", "Driver|Logs|Name|User|State|#Cores|#Memory|Details"))
        return;
    for (const struct driver *d = m->drivers; d; d = d->next) {
        if (sc_submission_is_over(&d->s) != over)
            continue;
        const struct sc_submission s = driver_describe(m, d);
        put_row(b, &s, last_worker(m, d), m->o.can_kill && !over);
    }
    sc_page_table_end(b);
}
