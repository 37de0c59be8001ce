#include "kill.h"

#include "roles/common/proto/master_url.h"

#define MANAGER_NAME "The standalone master"

struct app *app_find_any(const struct sc_master *m, const char *id) {
    struct app *a = app_find(m->apps, id);
    return a ? a : app_find(m->completed, id);
}

struct sc_error *app_not_found(const char *id) {
    return SC_ERR(SUBMISSION_NOT_FOUND, {"manager", MANAGER_NAME}, {"id", SC_F("%.64s", id)},
                  {"remedy", "its status page lists the applications that it knows"});
}

struct driver *app_kill(struct sc_master *m, struct app *a, const char *origin) {
    if (a->deserted) { /* its driver may only have lost the master, and must not register again */
        a->deserted = false;
        a->state = APP_KILLED;
    }
    struct driver *d = app_over(a) ? NULL : driver_find(m, a->driver_id);
    if (d)
        driver_kill(m, d);
    app_end(m, a, APP_KILLED, SC_ERR(JOB_ABORTED, {"reason", SC_F("the application %s was killed %s", a->id, origin)}));
    return d;
}

static void answer(struct sc_master *m, uint64_t peer, const struct app *a) {
    static const enum sc_submission_state states[] = {
        [APP_UNKNOWN] = SC_SUBMISSION_RUNNING, [APP_WAITING] = SC_SUBMITTED,
        [APP_RUNNING] = SC_SUBMISSION_RUNNING, [APP_FINISHED] = SC_SUBMISSION_FINISHED,
        [APP_FAILED] = SC_SUBMISSION_FAILED,   [APP_KILLED] = SC_SUBMISSION_KILLED,
    };
    const uint32_t cores = app_cores(a);
    const char *held = SC_F("it has %" PRIu32 " core%s", cores, cores == 1 ? "" : "s");
    Sc__ApplicationStatus status = SC__APPLICATION_STATUS__INIT;
    Sc__DriverAnswer message = SC__DRIVER_ANSWER__INIT;
    status.state = (Sc__DriverState)states[a->state];
    status.detail = (char *)(uintptr_t)(app_over(a) ? "" : a->shortage[0] ? a->shortage : held);
    message.application = &status;
    sc_outbox_send(&m->out, peer, SC_MSG_DriverAnswer, &message.base);
}

void app_request(struct sc_master *m, uint64_t peer, const Sc__DriverRequest *request) {
    struct app *a = app_find_any(m, request->driver_id);
    if (!a) { /* drivers register with a new master within seconds */
        driver_refuse(m, peer, app_not_found(request->driver_id), awaiting(m, NULL));
        return;
    }
    struct driver *d = request->kill ? app_kill(m, a, "with sparkc submit --kill") : NULL;
    if (d)
        driver_answer_when_saved(m, peer, d, false);
    else
        answer(m, peer, a);
}

struct sc_error *sc_master_kill(struct sc_master *m, struct sc_when now, const char *id, const char *origin) {
    if (!master_still_leads(m, now))
        return SC_ERR(PEER_REFUSED, {"peer", m->o.url}, {"reason", SC_MASTER_STANDBY});
    struct app *a = app_find_any(m, id);
    struct driver *d = driver_find(m, id);
    if (a)
        app_kill(m, a, origin);
    else if (d)
        driver_kill(m, d);
    else
        return sc_submission_id_ok(id) ? driver_not_found(m, id) : app_not_found(id);
    sc_master_tick(m, now);
    return NULL;
}
