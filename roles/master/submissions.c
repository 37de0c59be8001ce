#include "kill.h"

#define MANAGER_NAME "The standalone master"
#define REPORTS_DUE_MS 45000 /* workers need 30 s to notice a master that went silent */
#define ACTIVE_DRIVERS_MAX 10000u
/* Below what a link may queue, so that all bundles can go to one worker at once. */
#define BUNDLES_MAX_BYTES ((size_t)200 << 20)

/* ---- what a driver is doing ---- */

static const char *why_waiting(const struct sc_master *m, const struct driver *d, char *buf, size_t capacity) {
    if (!d->bundle.n)
        return d->stored_bundle.number ? "waiting for the application's files from the recovery store"
                                       : "waiting for a worker that has the application's files";
    if (d->not_before)
        return "waiting to start it again";
    if (awaiting(m, NULL))
        return "waiting for the workers to register with the new master";
    if (m->drivers_placed >= m->o.max_drivers)
        return sc_fmt_into(buf, capacity, "waiting for another driver to end (spark.deploy.maxDrivers is %" PRIu32 ")",
                           m->o.max_drivers);
    return sc_fmt_into(buf, capacity, "waiting for a worker with %" PRIu32 " free core%s and %" PRIu64 " MiB",
                       d->s.cores, d->s.cores == 1 ? "" : "s", d->s.memory_bytes >> 20);
}

struct sc_submission driver_describe(const struct sc_master *m, const struct driver *d) {
    struct sc_submission s = d->s;
    char buf[200];
    if (d->placed) {
        const char *note = !d->worker || !d->worker->peer ? ", which is not reachable" : "";
        const char *verb = d->kill_requested ? "stopping " : s.state == SC_SUBMISSION_RUNNING ? "" : "starting ";
        snprintf(s.reason, sizeof s.reason, "%son %s%s%s", verb, d->worker_id, note,
                 s.attempt > 1 ? SC_F("; attempt %" PRIu32, s.attempt) : "");
    } else if (!sc_submission_is_over(&s) && s.attempt) {
        snprintf(s.reason, sizeof s.reason, "%s; attempt %" PRIu32 " on %s: %s", why_waiting(m, d, buf, sizeof buf),
                 s.attempt, d->worker_id, d->s.reason);
    } else if (!sc_submission_is_over(&s)) {
        snprintf(s.reason, sizeof s.reason, "%s", why_waiting(m, d, buf, sizeof buf));
    } else if (s.attempt) {
        snprintf(s.reason, sizeof s.reason, "on %s%s%s", d->worker_id, d->s.reason[0] ? ": " : "", d->s.reason);
    }
    return s;
}

/* ---- answers ---- */

void driver_answer(struct sc_master *m, uint64_t peer, const struct driver *d) {
    const struct sc_submission s = driver_describe(m, d);
    struct sc_submission_message info;
    Sc__DriverAnswer message = SC__DRIVER_ANSWER__INIT;
    message.driver = sc_submission_to_proto(&s, &info);
    sc_outbox_send(&m->out, peer, SC_MSG_DriverAnswer, &message.base);
}

void driver_refuse(struct sc_master *m, uint64_t peer, struct sc_error *why, bool may_retry) {
    struct sc_arena a = {0};
    Sc__DriverAnswer message = SC__DRIVER_ANSWER__INIT;
    message.error = sc_error_to_proto(&a, why);
    message.recovering = may_retry;
    sc_outbox_send(&m->out, peer, SC_MSG_DriverAnswer, &message.base);
    sc_arena_free(&a);
    sc_error_free(why);
}

/* ---- submitting ---- */

static struct sc_error *cannot_accept(const char *reason) {
    return SC_ERR(MANAGER, {"manager", MANAGER_NAME}, {"action", "accept the driver"}, {"reason", reason});
}

static struct sc_error *check_capacity(const struct sc_master *m, size_t bundle_bytes) {
    const size_t max_bytes = m->o.bundles_max_bytes ? m->o.bundles_max_bytes : BUNDLES_MAX_BYTES;
    size_t active = 0;
    for (const struct driver *d = m->drivers; d; d = d->next) {
        active += !sc_submission_is_over(&d->s);
        bundle_bytes += d->bundle.n;
    }
    if (active >= ACTIVE_DRIVERS_MAX)
        return cannot_accept(SC_F("it has %u drivers already; wait for some to end", ACTIVE_DRIVERS_MAX));
    if (bundle_bytes > max_bytes)
        return cannot_accept(SC_F("the files of its waiting and supervised drivers would exceed %zu MiB; wait for "
                                  "some to end, or put large files on remote storage",
                                  max_bytes >> 20));
    return NULL;
}

struct sc_error *driver_enqueue(struct sc_master *m, const Sc__SubmitDriver *request, struct driver **ret) {
    if (!request->driver || !request->bundle.len || request->bundle.len > SC_SUBMISSION_BUNDLE_MAX)
        return cannot_accept("the request has no application, or one that is too large");
    SC_TRY(check_capacity(m, request->bundle.len));
    char id[SC_SUBMISSION_ID_CHARS];
    do /* an adopted driver may have the ID, if the clock was set back */
        format_id(m, "driver", m->now.of_day, m->driver_number++, id);
    while (driver_find(m, id));
    Sc__DriverInfo info = SC__DRIVER_INFO__INIT;
    info.driver_id = id;
    info.name = request->driver->name;
    info.user = request->driver->user;
    info.resources = request->driver->resources;
    info.supervise = request->driver->supervise;
    info.lease_ms = m->o.driver_lease_ms;
    info.submitted_us = m->now.of_day;
    info.exit_code = -1;
    struct sc_submission s;
    if (!sc_submission_from_proto(&info, &s))
        return cannot_accept("its cores or memory are not valid");
    struct sc_buf bundle = {0};
    sc_put_bytes(&bundle, request->bundle.data, request->bundle.len);
    *ret = bundle.failed ? NULL : driver_add(m, &s);
    if (!*ret) {
        sc_buf_free(&bundle);
        return sc_error_no_memory();
    }
    (*ret)->bundle = bundle;
    return NULL;
}

void driver_submit(struct sc_master *m, uint64_t peer, const Sc__SubmitDriver *request) {
    struct driver *d = NULL;
    struct sc_error *e = driver_enqueue(m, request, &d);
    if (!d) {
        driver_refuse(m, peer, e, false);
        return;
    }
    schedule(m);
    driver_answer_when_saved(m, peer, d, true);
}

/* ---- --status and --kill ---- */

bool driver_may_be_recovered(const struct sc_master *m, const char *id) {
    char first[SC_SUBMISSION_ID_CHARS];
    format_id(m, "driver", m->started + 2000000, 0, first);
    return m->now.ms - m->started_ms < REPORTS_DUE_MS && sc_submission_id_ok(id) && strcmp(id, first) < 0;
}

struct sc_error *driver_not_found(const struct sc_master *m, const char *id) {
    if (driver_may_be_recovered(m, id))
        return SC_ERR(MANAGER, {"manager", MANAGER_NAME}, {"action", SC_F("find %s yet", id)},
                      {"reason", "it has just started, and workers may still report the driver; try again later"});
    return SC_ERR(SUBMISSION_NOT_FOUND, {"manager", MANAGER_NAME}, {"id", id},
                  {"remedy", "its status page lists the drivers that it knows"});
}

void driver_request(struct sc_master *m, uint64_t peer, const Sc__DriverRequest *request) {
    if (sc_is_standalone_app_id(request->driver_id)) {
        app_request(m, peer, request);
        return;
    }
    struct driver *d = driver_find(m, request->driver_id);
    if (!d) {
        driver_refuse(m, peer, driver_not_found(m, request->driver_id), driver_may_be_recovered(m, request->driver_id));
        return;
    }
    if (!request->kill) {
        driver_answer(m, peer, d);
        return;
    }
    driver_kill(m, d);
    driver_answer_when_saved(m, peer, d, false);
}
