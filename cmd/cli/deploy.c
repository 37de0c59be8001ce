#include "deploy.h"

#include <poll.h>

#include "cmd/api/hadoop.h"
#include "cmd/api/metastore.h"
#include "cmd/api/installation.h"
#include "cmd/api/warnings.h"
#include "cmd/cmd.h"
#include "cmd/interrupt.h"
#include "net/loop/loop.h"
#include "net/store/store.h"
#include "roles/common/conf/ignored.h"
#include "roles/common/conf/java.h"
#include "roles/common/conf/storage.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/cluster/manager.h"

#define POLL_MIN_MS 100
#define POLL_MAX_MS 1000
#define LINE_CHARS 4096

struct deployment {
    struct sc_arena mem;
    struct sc_warnings *warnings;
    struct sc_stores *stores;
    struct sc_manager_context context;
    const struct sc_driver_ops *ops;
};

static struct sc_error *open_deployment(struct deployment *d, struct sc_conf *conf) {
    const char *master = sc_conf_str(conf, SC_K_MASTER);
    const struct sc_manager_class *manager = sc_manager_find(master);
    sc_interrupt_begin();
    if (!manager)
        return SC_ERR(CONFIG_INVALID, {"confValue", master}, {"confName", "spark.master"}, {"source", "configuration"},
                      {"reason", "cluster deploy mode requires --master spark://HOST:PORT, k8s://HOST:PORT or yarn"});
    if (!manager->drivers)
        return SC_ERR(UNSUPPORTED_FEATURE,
                      {"feature", SC_F("cluster deploy mode on %s (use --deploy-mode client)", manager->name)});
    d->ops = manager->drivers;
    SC_TRY(sc_warnings_new(stderr, &d->warnings));
    SC_TRY(sc_hadoop_configure(conf, false));
    SC_TRY(sc_stores_new(&(struct sc_stores_options){sc_storage_local(), "/tmp"}, &d->stores));
    d->context = (struct sc_manager_context){.conf = conf,
                                             .master = master,
                                             .app_name = "",
                                             .warner = sc_warnings_sink(d->warnings),
                                             .cancel = sc_interrupt_token(),
                                             .binary = sc_find_binary(&d->mem)};
    return sc_storage_with_conf(&d->mem, sc_stores_root(d->stores), conf, NULL, &d->context.storage);
}

static int close_deployment(struct deployment *d, struct sc_error *e, int status) {
    if (e)
        status = sc_cmd_fail(e);
    sc_stores_free(d->stores);
    sc_warnings_free(d->warnings);
    sc_arena_free(&d->mem);
    return sc_interrupt_exit(status);
}

/* The detail comes from the cluster and the application, so it must not be able to drive the terminal. */
static void describe(const char *id, const struct sc_driver_status *s, char ret[LINE_CHARS]) {
    static const char *const states[] = {"PENDING", "RUNNING", "FINISHED", "FAILED", "KILLED"};
    const bool has_code = s->state >= SC_DRIVER_FINISHED && s->exit_code >= 0;
    const bool has_detail = s->detail && *s->detail;
    snprintf(ret, LINE_CHARS, "%s %s%s%s%s", id, states[s->state],
             has_code ? SC_F(" with exit status %d", s->exit_code) : "", has_detail ? ": " : "",
             has_detail ? s->detail : "");
    for (char *p = ret; *p; p++)
        if (((unsigned char)*p < ' ' && *p != '\n') || *p == 0x7f)
            *p = ' ';
}

static void print_spark_line(struct deployment *d, const char *id, const struct sc_driver_status *s) {
    const char *line = d->ops->spark_line ? d->ops->spark_line(&d->mem, id, s) : NULL;
    fflush(stdout);
    if (line)
        fprintf(stderr, "%s\n", line);
}

static struct sc_error *read_status(struct deployment *d, const char *id, struct sc_driver_status *ret,
                                    char ret_line[LINE_CHARS]) {
    struct sc_arena scratch = {0};
    struct sc_error *e = d->ops->status(&d->context, id, &scratch, ret);
    if (!e)
        describe(id, ret, ret_line);
    ret->detail = NULL;
    sc_arena_free(&scratch);
    return e;
}

/* The application does not depend on this process, so the wait continues through a short outage of the manager. */
static struct sc_error *wait_for_end(struct deployment *d, const char *id, int *ret_status) {
    const sc_ms start = sc_now(sc_system_clock());
    char line[LINE_CHARS], shown[LINE_CHARS] = "";
    for (sc_ms answered = start; !sc_interrupt_signal();) {
        struct sc_driver_status s = {0};
        struct sc_error *e = read_status(d, id, &s, line);
        const sc_ms now = sc_now(sc_system_clock());
        if (e && e->cls == SC_E_SUBMISSION_NOT_FOUND) { /* killing a driver pod deletes it */
            sc_error_free(e);
            e = NULL;
            s = (struct sc_driver_status){SC_DRIVER_KILLED, -1, "the cluster no longer has it"};
            describe(id, &s, line);
        }
        if (e &&
            (e->cls == SC_E_MANAGER_DENIED || now - answered >= sc_conf_int(d->context.conf, SC_K_NETWORK_TIMEOUT)))
            return e;
        if (!e && strcmp(line, shown) != 0) {
            fprintf(stderr, "%s\n", line);
            memcpy(shown, line, sizeof shown);
        }
        if (!e && s.state >= SC_DRIVER_FINISHED) {
            const bool has_code = s.exit_code > 0 && s.exit_code <= UINT8_MAX;
            *ret_status = has_code ? s.exit_code : s.state != SC_DRIVER_FINISHED;
            print_spark_line(d, id, &s);
            return NULL;
        }
        answered = e ? answered : now;
        sc_error_free(e);
        (void)poll(NULL, 0, (int)SC_MIN(POLL_MIN_MS + (now - start) / 50, (sc_ms)POLL_MAX_MS));
    }
    fprintf(stderr, "The application goes on. To stop it, run sparkc submit with the same --master and --kill %s\n",
            id);
    return NULL;
}

static struct sc_error *set_default(struct sc_conf *conf, const char *key, const char *value) {
    if (!value || !*value || sc_conf_get(conf, key))
        return NULL;
    return sc_conf_set(conf, sc_str_c(key), sc_str_c(value), "the submission");
}

static struct sc_error *prepare(struct deployment *d, struct sc_conf *conf, const char *application) {
    static const enum sc_conf_key addresses[] = {SC_K_DRIVER_HOST, SC_K_DRIVER_BIND_ADDRESS};
    const char *slash = strrchr(application, '/');
    for (size_t i = 0; i < SC_COUNTOF(addresses); i++) {
        const char *key = sc_conf_info(addresses[i])->key;
        if (sc_conf_str(conf, addresses[i]))
            sc_warn(d->context.warner, "%s is ignored: the cluster chooses the driver's machine.", key);
        sc_conf_unset(conf, sc_str_c(key));
    }
    SC_TRY(set_default(conf, "spark.app.name", slash ? slash + 1 : application));
    d->context.app_name = sc_conf_str(conf, SC_K_APP_NAME);
    /* A JVM beside the engine needs the same allowance of memory, and finds Spark's jars through Python. */
    d->context.uses_python = sc_str_ends(sc_str_c(application), SC_STR(".py")) || sc_is_jar(application);
    return d->context.uses_python ? set_default(conf, "spark.pyspark.python", getenv("PYSPARK_PYTHON")) : NULL;
}

static struct sc_error *submit(struct deployment *d, struct sc_conf *conf, char **argv, int *ret_status) {
    const char *id = NULL;
    SC_TRY(open_deployment(d, conf));
    sc_conf_warn_all_ignored(d->context.warner, conf);
    SC_TRY(prepare(d, conf, argv[0]));
    const char *waits = sc_conf_get(conf, d->ops->wait_key);
    const struct sc_str word = sc_str_trim(sc_str_c(waits));
    if (waits && !sc_str_ieqc(word, "true") && !sc_str_ieqc(word, "false"))
        return SC_ERR(CONFIG_INVALID, {"confValue", waits}, {"confName", d->ops->wait_key}, {"source", "configuration"},
                      {"reason", "expected true or false"});
    SC_TRY(sc_metastore_delegate(&d->mem, &d->context));
    SC_TRY(d->ops->submit(&d->context, argv, &d->mem, &id));
    printf("%s\n", id);
    print_spark_line(d, id, NULL);
    return (waits ? sc_str_ieqc(word, "true") : d->ops->waits_by_default) ? wait_for_end(d, id, ret_status) : NULL;
}

int sc_deploy_submit(struct sc_conf *conf, char **argv) {
    struct deployment d = {0};
    int status = 0;
    struct sc_error *e = submit(&d, conf, argv, &status);
    return close_deployment(&d, e, status);
}

int sc_deploy_status(struct sc_conf *conf, const char *id) {
    struct deployment d = {0};
    struct sc_driver_status status = {0};
    char line[LINE_CHARS];
    struct sc_error *e = open_deployment(&d, conf);
    if (!e)
        e = read_status(&d, id, &status, line);
    if (!e) {
        printf("%s\n", line);
        print_spark_line(&d, id, &status);
    }
    return close_deployment(&d, e, 0);
}

int sc_deploy_kill(struct sc_conf *conf, const char *id) {
    struct deployment d = {0};
    struct sc_error *e = open_deployment(&d, conf);
    return close_deployment(&d, e ? e : d.ops->kill(&d.context, id), 0);
}
