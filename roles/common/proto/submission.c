#include "submission.h"

#include <time.h>

#include "base/json.h"

static bool is_numbered_id(const char *id, const char *prefix) {
    static const char digits[] = "0123456789";
    if (!sc_str_starts(sc_str_c(id), sc_str_c(prefix)))
        return false;
    id += strlen(prefix);
    if (strspn(id, digits) != 14 || id[14] != '-')
        return false;
    size_t n = strspn(id + 15, digits);
    return n && n <= 10 && !id[15 + n];
}

bool sc_submission_id_ok(const char *id) {
    return is_numbered_id(id, "driver-");
}

bool sc_is_standalone_app_id(const char *id) {
    return is_numbered_id(id, "app-");
}

const char *sc_submission_state_name(enum sc_submission_state state) {
    static const char *const names[] = {"SUBMITTED", "RUNNING", "RELAUNCHING", "FINISHED", "FAILED", "KILLED"};
    return names[state];
}

bool sc_submission_from_proto(const Sc__DriverInfo *info, struct sc_submission *ret) {
    if (!info || !info->resources || !sc_submission_id_ok(info->driver_id))
        return false;
    if ((uint32_t)info->state > SC_SUBMISSION_KILLED || !info->lease_ms || info->submitted_us < 0)
        return false;
    if (!info->resources->cores || info->resources->cores > 65536 || info->resources->memory > INT64_MAX)
        return false;
    *ret = (struct sc_submission){.cores = info->resources->cores,
                                  .memory_bytes = info->resources->memory,
                                  .lease_ms = info->lease_ms,
                                  .attempt = info->attempt,
                                  .submitted = info->submitted_us,
                                  .supervise = info->supervise,
                                  .state = (enum sc_submission_state)info->state,
                                  .exit_code = info->exit_code};
    snprintf(ret->id, sizeof ret->id, "%s", info->driver_id);
    snprintf(ret->name, sizeof ret->name, "%s", info->name);
    snprintf(ret->user, sizeof ret->user, "%s", info->user);
    snprintf(ret->reason, sizeof ret->reason, "%s", info->reason);
    return true;
}

Sc__DriverInfo *sc_submission_to_proto(const struct sc_submission *s, struct sc_submission_message *ret) {
    Sc__DriverInfo *info = &ret->info;
    sc__resources__init(&ret->resources);
    ret->resources.cores = s->cores;
    ret->resources.memory = s->memory_bytes;
    sc__driver_info__init(info);
    info->driver_id = (char *)(uintptr_t)s->id;
    info->name = (char *)(uintptr_t)s->name;
    info->user = (char *)(uintptr_t)s->user;
    info->reason = (char *)(uintptr_t)s->reason;
    info->resources = &ret->resources;
    info->supervise = s->supervise;
    info->lease_ms = s->lease_ms;
    info->submitted_us = s->submitted;
    info->attempt = s->attempt;
    info->state = (Sc__DriverState)s->state;
    info->exit_code = s->exit_code;
    return info;
}

void sc_submission_put_json(struct sc_buf *b, const struct sc_submission *s, const char *worker_id) {
    time_t at = (time_t)(s->submitted / 1000000);
    struct tm tm;
    char date[64];
    if (!gmtime_r(&at, &tm) || !strftime(date, sizeof date, "%a %b %d %H:%M:%S UTC %Y", &tm))
        date[0] = 0;
    sc_put_fmt(b, "{ ");
    sc_put_json_field(b, "id", s->id);
    sc_put_fmt(b, "\"starttime\" : \"%" PRId64 "\", ", s->submitted / 1000); /* Spark has a string here */
    sc_put_json_field(b, "state", sc_submission_state_name(s->state));
    sc_put_fmt(b, "\"cores\" : %" PRIu32 ", \"memory\" : %" PRIu64 ", \"resources\" : { }, ", s->cores,
               s->memory_bytes >> 20);
    sc_put_json_field(b, "submitdate", date);
    sc_put_json_field(b, "worker", worker_id[0] ? worker_id : "None");
    sc_put_json_field(b, "mainclass", s->name);
    sc_put_json_field(b, "user", s->user);
    sc_put_json_field(b, "reason", s->reason);
    sc_put_fmt(b, "\"supervise\" : %s, \"attempt\" : %" PRIu32 ", ", s->supervise ? "true" : "false", s->attempt);
    if (s->exit_code < 0)
        sc_put_fmt(b, "\"exitcode\" : null }");
    else
        sc_put_fmt(b, "\"exitcode\" : %d }", s->exit_code);
}
