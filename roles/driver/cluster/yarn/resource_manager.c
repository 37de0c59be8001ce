#include "resource_manager.h"

#include "diagnostics.h"
#include "net/http/client/text.h"
#include "net/loop/loop.h"

#define POLL_MS 20
#define CONTAINER_NUMBER_BITS 40

/* ---- IDs ---- */

const char *sc_yarn_application_name(const Yarn__ApplicationId *id, char buf[SC_APP_ID_CHARS]) {
    return sc_fmt_into(buf, SC_APP_ID_CHARS, "application_%" PRId64 "_%04d", id->cluster_timestamp, id->id);
}

const char *sc_yarn_container_name(const Yarn__ContainerId *id, char buf[SC_YARN_ID_CHARS]) {
    const Yarn__ApplicationId *application = id->attempt->application;
    uint64_t epoch = (uint64_t)id->id >> CONTAINER_NUMBER_BITS;
    return sc_fmt_into(buf, SC_YARN_ID_CHARS, "container_%s%" PRId64 "_%04d_%02d_%06" PRIu64,
                       epoch ? SC_F("e%02" PRIu64 "_", epoch) : "", application->cluster_timestamp, application->id,
                       id->attempt->attempt, (uint64_t)id->id - (epoch << CONTAINER_NUMBER_BITS));
}

bool sc_yarn_parse_application(struct sc_str name, Yarn__ApplicationId *ret) {
    struct sc_str part;
    uint64_t timestamp;
    uint64_t number;
    if (!sc_text_next(&name, '_', &part) || !sc_str_eqc(part, "application") || !sc_text_next(&name, '_', &part) ||
        !sc_text_number(part, &timestamp) || !sc_text_number(name, &number) || timestamp > INT64_MAX ||
        number > INT32_MAX)
        return false;
    yarn__application_id__init(ret);
    ret->cluster_timestamp = (int64_t)timestamp;
    ret->id = (int32_t)number;
    return true;
}

/* ---- calls ---- */

struct sc_hadoop_client sc_yarn_client(const Sc__Yarn__Orders *orders, const struct sc_cancel *cancel,
                                       const struct sc_warner *warner) {
    return (struct sc_hadoop_client){
        .service = {"the ResourceManager", SC_YARN_PROTOCOL("ApplicationClient"), .user = orders->user,
                    .principal = orders->principal, .protections = orders->protections},
        .addresses = orders->client_addresses,
        .n_addresses = orders->n_client_addresses,
        .retry_ms = orders->retry_ms,
        .remedy = "check that it runs, and its address in yarn-site.xml of HADOOP_CONF_DIR",
        .cancel = cancel,
        .warner = warner};
}

static struct sc_error *call_about(struct sc_hadoop_client *c, Yarn__ApplicationId *id, const char *diagnostics,
                                   struct sc_hadoop_call call) {
    char name[SC_APP_ID_CHARS];
    Yarn__ApplicationRequest request = YARN__APPLICATION_REQUEST__INIT;
    request.id = id;
    request.diagnostics = sc_hadoop_chars(diagnostics);
    call.request = &request.base;
    struct sc_error *e = sc_hadoop_call(c, &call);
    if (!sc_hadoop_threw(e, "ApplicationNotFoundException"))
        return e;
    sc_error_free(e);
    return SC_ERR(SUBMISSION_NOT_FOUND, {"manager", "YARN"}, {"id", sc_yarn_application_name(id, name)},
                  {"remedy", "check the ID; a ResourceManager without recovery forgets applications when it restarts"});
}

struct sc_error *sc_yarn_new_application(struct sc_hadoop_client *c, struct sc_arena *a, Yarn__NewApplication **ret) {
    const Hadoop__Empty request = HADOOP__EMPTY__INIT;
    return sc_hadoop_call(c, &(struct sc_hadoop_call){"getNewApplication", "create an application", &request.base,
                                                      &yarn__new_application__descriptor, ret, a});
}

struct sc_error *sc_yarn_nodes(struct sc_hadoop_client *c, struct sc_arena *a, Yarn__Nodes **ret) {
    const Hadoop__Empty request = HADOOP__EMPTY__INIT;
    return sc_hadoop_call(c, &(struct sc_hadoop_call){"getClusterNodes", "list its nodes", &request.base,
                                                      &yarn__nodes__descriptor, ret, a});
}

struct sc_error *sc_yarn_report(struct sc_hadoop_client *c, Yarn__ApplicationId *id, struct sc_arena *a,
                                Yarn__Report **ret) {
    Yarn__ReportResponse *response = NULL;
    struct sc_error *e = call_about(c, id, NULL,
                                    (struct sc_hadoop_call){"getApplicationReport", "report on the application", NULL,
                                                            &yarn__report_response__descriptor, &response, a});
    *ret = response ? response->report : NULL;
    return e;
}

static struct sc_error *pause_until(struct sc_hadoop_client *c, sc_ms began, sc_ms *pause_ms, const char *what) {
    if (sc_now(sc_system_clock()) - began > SC_MAX(c->retry_ms, (sc_ms)10000))
        return SC_ERR(DEADLINE, {"timeout", SC_F("%" PRId64 " s", (sc_now(sc_system_clock()) - began) / 1000)},
                      {"peer", c->service.name}, {"what", what});
    *pause_ms = SC_MIN(*pause_ms + POLL_MS, (sc_ms)1000);
    return sc_hadoop_pause(c, *pause_ms);
}

static struct sc_error *await_acceptance(struct sc_hadoop_client *c, Yarn__ApplicationId *id, struct sc_arena *a) {
    for (sc_ms began = sc_now(sc_system_clock()), pause_ms = 0;; sc_arena_reset(a)) {
        char summary[SC_YARN_SUMMARY_CHARS];
        Yarn__Report *report;
        SC_TRY(sc_yarn_report(c, id, a, &report));
        if (report->state == YARN__REPORT__STATE__FAILED)
            return SC_YARN_ERROR("run the application", sc_yarn_summarize(report->diagnostics, summary));
        if (report->state >= YARN__REPORT__STATE__ACCEPTED)
            return NULL;
        SC_TRY(pause_until(c, began, &pause_ms, "no queue has accepted the application"));
    }
}

struct sc_error *sc_yarn_submit_application(struct sc_hadoop_client *c, Yarn__Submission *submission) {
    Yarn__SubmitRequest request = YARN__SUBMIT_REQUEST__INIT;
    Hadoop__Empty *response;
    struct sc_arena a = {0};
    request.submission = submission;
    struct sc_error *e =
        sc_hadoop_call(c, &(struct sc_hadoop_call){"submitApplication", "run the application", &request.base,
                                                   &hadoop__empty__descriptor, &response, &a});
    if (!e)
        e = await_acceptance(c, submission->id, &a);
    sc_arena_free(&a);
    return e;
}

struct sc_error *sc_yarn_kill(struct sc_hadoop_client *c, Yarn__ApplicationId *id, const char *diagnostics) {
    for (sc_ms began = sc_now(sc_system_clock()), pause_ms = 0;;) {
        Yarn__Progress *progress = NULL;
        struct sc_arena a = {0};
        struct sc_error *e = call_about(c, id, diagnostics,
                                        (struct sc_hadoop_call){"forceKillApplication", "kill the application", NULL,
                                                                &yarn__progress__descriptor, &progress, &a});
        bool is_done = progress && progress->is_done;
        sc_arena_free(&a);
        if (e || is_done)
            return e;
        SC_TRY(pause_until(c, began, &pause_ms, "the application is still being killed"));
    }
}

struct sc_error *sc_yarn_check_size(enum sc_yarn_role role, const Yarn__Resource *size, const Yarn__Resource *maximum) {
    static const struct {
        const char *action, *memory, *cores;
    } roles[] = {
        [SC_YARN_MASTER] = {"run the application master", "spark.yarn.am.memory", "spark.yarn.am.cores"},
        [SC_YARN_DRIVER] = {"run the driver", "spark.driver.memory", "spark.driver.cores"},
        [SC_YARN_EXECUTOR] = {"run executors", "spark.executor.memory", "spark.executor.cores"},
    };
    if (size->memory_mib > maximum->memory_mib)
        return SC_YARN_ERROR(roles[role].action,
                             SC_F("%s and its overhead are %" PRId64 " MiB, above the maximum of %" PRId64
                                  " MiB for a container; lower it, or raise yarn.scheduler.maximum-allocation-mb and "
                                  "yarn.nodemanager.resource.memory-mb",
                                  roles[role].memory, size->memory_mib, maximum->memory_mib));
    if (size->cores > maximum->cores)
        return SC_YARN_ERROR(roles[role].action,
                             SC_F("%s is %d, above the maximum of %d for a container; lower it, or raise "
                                  "yarn.scheduler.maximum-allocation-vcores and yarn.nodemanager.resource.cpu-vcores",
                                  roles[role].cores, size->cores, maximum->cores));
    return NULL;
}
