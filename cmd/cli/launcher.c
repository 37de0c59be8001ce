/* sparkc launcher */
#include <pwd.h>
#include <unistd.h>

#include "cmd/cmd.h"
#include "daemons.h"
#include "net/daemon/systemd.h"
#include "options.h"
#include "roles/worker/service.h"

static struct sc_error *find_user(const char *name, const char *option, struct passwd *ret) {
    const struct passwd *p = getpwnam(name);
    if (!p) return SC_ERR(INVALID_ARGUMENT, {"what", option}, {"reason", SC_F("user %.60s does not exist", name)});
    *ret = *p;
    return NULL;
}

static struct sc_error *serve(const char *user, const char *worker) {
    struct sc_systemd *s;
    struct passwd runs = {0}, asks = {0};
    SC_TRY(find_user(user, "--user", &runs));
    SC_TRY(find_user(worker, "--worker", &asks));
    SC_TRY(sc_systemd_open(&s));
    int fd = sc_systemd_take_socket(s, "connection");
    sc_systemd_close(s);
    if (fd < 0) return SC_ERR(INVALID_ARGUMENT, {"what", "sparkc launcher"}, {"reason", "must be started by systemd socket activation (sparkc-launcher.socket)"});
    struct sc_error *e = sc_service_run(fd, asks.pw_uid, &(struct sc_forker_for){.uid = runs.pw_uid, .gid = runs.pw_gid});
    close(fd);
    return e;
}

int sc_cmd_launcher(int argc, char **argv) {
    const char *user = "sparkc-exec", *worker = "sparkc";
    const struct sc_opt opts[] = {
        {"--user", NULL, "NAME", NULL, "user that executors run as (default: sparkc-exec)", &user},
        {"--worker", NULL, "NAME", NULL, "user that the worker runs as (default: sparkc)", &worker},
    };
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0) return status;
    if (n) return sc_cmd_usage(argv[0], "unexpected argument '%s'", argv[1]);
    sc_cmd_daemon_begin();
    return sc_cmd_daemon_end(serve(user, worker));
}
