/* sparkc token: the credentials for the web UIs of a cluster, and those of named users. */
#include "cmd/cmd.h"
#include "net/http/http.h"
#include "net/secure/driver_key.h"
#include "net/secure/users.h"
#include "options.h"

static struct sc_error *print_token(const char *key_file, bool of_drivers, const char *purpose, struct sc_str url) {
    struct sc_keyring *keys;
    char token[SC_HTTP_TOKEN_CHARS];
    SC_TRY(sc_keyring_default(key_file, &keys));
    unsigned char driver_key[SC_KEY_BYTES];
    sc_driver_key(sc_keyring_key(keys, 0), driver_key);
    sc_http_token_for(of_drivers ? driver_key : sc_keyring_key(keys, 0), purpose, token);
    sc_keyring_unref(keys);
    if (sc_str_ends(url, SC_STR("/")))
        url.n--;
    if (url.n)
        printf(SC_STR_FMT "/login?token=", SC_STR_ARG(url));
    puts(token);
    return NULL;
}

/* One of the names is NULL. */
static struct sc_error *change_users(const char *path, const char *added, const char *groups, const char *revoked) {
    char token[SC_USER_TOKEN_CHARS];
    if (!path || !*path)
        return SC_ERR(INVALID_ARGUMENT, {"what", added ? "--user" : "--revoke"},
                      {"reason", "specify the users file with --users-file or spark.sparkc.usersFile"});
    if (!added)
        return sc_users_revoke(path, revoked);
    SC_TRY(sc_users_issue(path, added, groups, token));
    puts(token);
    return NULL;
}

int sc_cmd_token(int argc, char **argv) {
    const char *properties = NULL, *key_file = NULL, *driver = NULL, *submit = NULL;
    const char *user = NULL, *groups = NULL, *revoked = NULL, *users_file = NULL;
    const struct sc_opt opts[] = {
        {"--properties-file", NULL, "FILE", NULL, "file of configuration properties (default: spark-defaults.conf)",
         &properties},
        {"--key-file", NULL, "FILE", NULL, "cluster key file (see sparkc keygen)", &key_file},
        {"--driver", NULL, NULL, NULL, "for drivers in cluster deploy mode on a standalone master", &driver},
        {"--submit", NULL, NULL, NULL, "for the master's submission API; its holder can run applications", &submit},
        {"--user", NULL, "NAME", NULL,
         "create or replace the token of a user of sparkc thriftserver and sparkc connect", &user},
        {"--groups", NULL, "A,B", NULL, "that user's groups; the members of " SC_ADMINISTRATORS " may do everything",
         &groups},
        {"--revoke", NULL, "NAME", NULL, "remove that user's token", &revoked},
        {"--users-file", NULL, "FILE", NULL, "file of those users (default: spark.sparkc.usersFile)", &users_file},
    };
    int n, status = sc_cmd_options(argc, argv, "[OPTIONS] [URL]", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (n > 1)
        return sc_cmd_usage(argv[0], "unexpected argument '%s' (expected at most one URL)", argv[2]);
    if (submit && (driver || n))
        return sc_cmd_usage(argv[0], "--submit cannot be combined with --driver or a URL");
    if ((user || revoked || users_file) && (!user == !revoked || submit || driver || key_file || n))
        return sc_cmd_usage(argv[0],
                            "a users file requires either --user or --revoke, without the options for a web UI");
    if (groups && !user)
        return sc_cmd_usage(argv[0], "--groups requires --user");
    struct sc_str url = sc_str_c(n ? argv[1] : "");
    if (n && !sc_str_starts(url, SC_STR("http://")) && !sc_str_starts(url, SC_STR("https://")))
        return sc_cmd_usage(argv[0], "'%s' is not the URL of a web UI, such as https://HOST:8080", argv[1]);
    struct sc_conf conf = {0};
    struct sc_error *e = sc_cmd_defaults(&conf, properties);
    if (!e && (user || revoked))
        e = change_users(users_file ? users_file : sc_conf_str(&conf, SC_K_USERS_FILE), user, groups, revoked);
    else if (!e)
        e = print_token(key_file ? key_file : sc_conf_str(&conf, SC_K_KEY_FILE), driver != NULL,
                        submit ? SC_HTTP_SUBMISSIONS : SC_HTTP_PAGES, url);
    sc_conf_free(&conf);
    return e ? sc_cmd_fail(e) : 0;
}
