/* Cluster deploy mode on the standalone master. */
#include "request.h"
#include "roles/common/bundle/bundle.h"

static struct sc_error *pack(const struct sc_conf *conf, char *const *argv, struct sc_buf *ret) {
    struct sc_conf remote = {.below = conf};
    /* The worker gives the driver a key of its own. */
    struct sc_error *e = sc_conf_set(&remote, SC_STR("spark.sparkc.keyFile"), SC_STR(""), "cluster deploy mode");
    if (!e)
        e = sc_bundle_pack(&remote, argv, SC_SUBMISSION_BUNDLE_MAX,
                           "put large files on remote storage, or on every worker and name them with local:", ret);
    sc_conf_free(&remote);
    return e;
}

static struct sc_error *submit_driver(const struct sc_manager_context *c, char *const *argv, struct sc_arena *a,
                                      const char **ret_id) {
    const char *user = getenv("USER");
    struct sc_submission s = {.cores = (uint32_t)sc_conf_int(c->conf, SC_K_DRIVER_CORES),
                              .memory_bytes = (uint64_t)sc_conf_int(c->conf, SC_K_DRIVER_MEMORY),
                              .supervise = sc_conf_bool(c->conf, SC_K_DRIVER_SUPERVISE)};
    snprintf(s.name, sizeof s.name, "%s", c->app_name);
    snprintf(s.user, sizeof s.user, "%s", user ? user : "");
    struct sc_buf bundle = {0};
    struct sc_error *e = pack(c->conf, argv, &bundle);
    struct sc_submission_message info;
    struct sc_submission accepted;
    Sc__SubmitDriver request = SC__SUBMIT_DRIVER__INIT;
    request.driver = sc_submission_to_proto(&s, &info);
    request.bundle = (ProtobufCBinaryData){bundle.n, bundle.p};
    if (!e)
        e = sc_standalone_request(c, SC_MSG_SubmitDriver, &request.base, &accepted);
    sc_buf_free(&bundle);
    SC_TRY(e);
    SC_TRY_ALLOC(*ret_id = sc_arena_strdup(a, accepted.id));
    return NULL;
}

static struct sc_error *ask(const struct sc_manager_context *c, const char *id, bool kill, struct sc_submission *ret) {
    if (!sc_submission_id_ok(id) && !sc_is_standalone_app_id(id))
        return SC_ERR(SUBMISSION_NOT_FOUND, {"manager", "The standalone master"}, {"id", SC_F("%s", id)},
                      {"remedy", "give the ID that sparkc submit printed, such as driver-20250131120000-0007, or that "
                                 "of an application, such as app-20250131120000-0007"});
    Sc__DriverRequest request = SC__DRIVER_REQUEST__INIT;
    request.driver_id = (char *)(uintptr_t)id;
    request.kill = kill;
    return sc_standalone_request(c, SC_MSG_DriverRequest, &request.base, ret);
}

static struct sc_error *driver_status(const struct sc_manager_context *c, const char *id, struct sc_arena *a,
                                      struct sc_driver_status *ret) {
    static const enum sc_driver_state states[] = {
        [SC_SUBMITTED] = SC_DRIVER_PENDING,
        [SC_SUBMISSION_RUNNING] = SC_DRIVER_RUNNING,
        [SC_SUBMISSION_RELAUNCHING] = SC_DRIVER_PENDING,
        [SC_SUBMISSION_FINISHED] = SC_DRIVER_FINISHED,
        [SC_SUBMISSION_FAILED] = SC_DRIVER_FAILED,
        [SC_SUBMISSION_KILLED] = SC_DRIVER_KILLED,
    };
    struct sc_submission s;
    SC_TRY(ask(c, id, false, &s));
    ret->state = states[s.state];
    ret->exit_code = sc_submission_is_over(&s) ? s.exit_code : -1;
    SC_TRY_ALLOC(ret->detail = sc_arena_strdup(a, s.reason));
    return NULL;
}

static struct sc_error *kill_driver(const struct sc_manager_context *c, const char *id) {
    struct sc_submission s;
    return ask(c, id, true, &s);
}

static const char *spark_line(struct sc_arena *a, const char *id, const struct sc_driver_status *s) {
    static const char *const names[] = {"SUBMITTED", "RUNNING", "FINISHED", "FAILED", "KILLED"};
    return s && sc_submission_id_ok(id) ? sc_arena_printf(a, "driverState : %s", names[s->state]) : NULL;
}

static const struct sc_driver_ops driver_ops = {
    .submit = submit_driver,
    .status = driver_status,
    .kill = kill_driver,
    .spark_line = spark_line,
    .wait_key = "spark.standalone.submit.waitAppCompletion",
    .waits_by_default = false,
};

const struct sc_manager_class sc_standalone_manager = {.name = "the standalone master", .drivers = &driver_ops};
