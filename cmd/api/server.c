#include "server.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "cmd/interrupt.h"
#include "roles/driver/app/app.h"
#include "roles/driver/session/access/grants.h"

struct sc_error *sc_server_open_users(struct sc_conf *conf, const char *option, struct sc_users **ret) {
    if (option) /* the web UI has the same users */
        SC_TRY(sc_conf_set(conf, sc_str_c(sc_conf_info(SC_K_USERS_FILE)->key), sc_str_c(option), "--users-file"));
    const char *path = sc_conf_str(conf, SC_K_USERS_FILE);
    const char *issuer = sc_conf_str(conf, SC_K_OIDC_ISSUER), *audience = sc_conf_str(conf, SC_K_OIDC_AUDIENCE);
    const bool has_issuer = issuer && *issuer;
    if (has_issuer != (audience && *audience))
        return SC_ERR(INVALID_ARGUMENT, {"what", "Single sign-on"},
                      {"reason", "set both spark.sparkc.oidc.issuer and spark.sparkc.oidc.audience"});
    return (path && *path) || has_issuer ? sc_users_open(path ? path : "", ret) : NULL;
}

struct sc_error *sc_server_share(struct sc_users *users, struct sc_session_env *env) {
    const struct sc_oidc_options o = {
        sc_conf_str(env->conf, SC_K_OIDC_ISSUER),     sc_conf_str(env->conf, SC_K_OIDC_AUDIENCE),
        sc_conf_str(env->conf, SC_K_OIDC_USER_CLAIM), sc_conf_str(env->conf, SC_K_OIDC_GROUPS_CLAIM),
        sc_conf_str(env->conf, SC_K_OIDC_CA_FILE),    env->warner};
    env->users = users;
    return users && o.issuer && *o.issuer ? sc_users_trust(users, &o, sc_grants_administrator(env->grants)) : NULL;
}

static bool is_at_end(int fd, bool *ret_has_read) {
    char discarded[256];
    ssize_t n = read(fd, discarded, sizeof discarded);
    *ret_has_read |= n > 0;
    return n == 0 || (n < 0 && errno != EINTR && errno != EAGAIN);
}

bool sc_server_wait_for_stop(int parent_fd, struct sc_app *app) {
    bool is_orderly = false;
    while (!sc_interrupt_signal()) {
        struct pollfd events[] = {{.fd = sc_interrupt_fd(), .events = POLLIN}, {.fd = parent_fd, .events = POLLIN}};
        if (app && sc_app_is_removed(app))
            return false;
        if (poll(events, SC_COUNTOF(events), app ? 1000 : 60000) <= 0)
            continue;
        if (events[0].revents) /* also after signals that stop nothing */
            is_at_end(events[0].fd, &(bool){false});
        if (events[1].revents && is_at_end(parent_fd, &is_orderly))
            return is_orderly;
    }
    return true;
}
