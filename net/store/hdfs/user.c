#include "user.h"

#include <pwd.h>
#include <unistd.h>

#include "net/hadoop/credentials.h"
#include "net/sasl/kerberos.h"

const char *sc_hadoop_user(struct sc_text *t) {
    const char *name = getenv("HADOOP_USER_NAME");
    struct passwd entry;
    struct passwd *found = NULL;
    char strings[4096];
    if (!name || !*name)
        name =
            !getpwuid_r(geteuid(), &entry, strings, sizeof strings, &found) && found ? entry.pw_name : getenv("USER");
    return sc_text_copy(t, sc_str_c(name ? name : "nobody"));
}

struct sc_error *sc_hadoop_home_user(struct sc_text *t, struct sc_str authentication, const char **ret) {
    if (sc_str_ieqc(authentication, "kerberos") && !sc_str_c(getenv("HADOOP_USER_NAME")).n)
        return sc_kerberos_user(&t->mem, ret);
    *ret = sc_hadoop_user(t);
    return NULL;
}

const char *sc_hadoop_token_text(struct sc_text *t, const Hadoop__Token *token) {
    struct sc_buf b = {0};
    sc_hadoop_put_token(&b, token);
    struct sc_str bytes = sc_text_take(t, &b);
    return sc_text_base64url(t, bytes.p, bytes.n);
}

/* A service is HOST:PORT, or ha-hdfs:NAME and its like. */
static bool names_host(struct sc_str service, const char *host) {
    for (struct sc_str part; sc_text_next(&service, ':', &part);)
        if (sc_str_ieqc(part, host))
            return true;
    return false;
}

bool sc_hadoop_find_token(struct sc_text *t, struct sc_str file, const char *const *hosts, size_t n_hosts,
                          const char **ret) {
    const Hadoop__Credentials *all = sc_hadoop_parse_credentials(&t->mem, file);
    const char *only = NULL;
    size_t n_of_hdfs = 0;
    *ret = NULL;
    for (size_t k = 0; all && k < all->n_tokens && !*ret; k++) {
        const Hadoop__Token *token = all->tokens[k]->token;
        struct sc_str kind = sc_str_c(token ? token->kind : NULL);
        if (!token || (!sc_str_eqc(kind, "HDFS_DELEGATION_TOKEN") && !sc_str_ends(kind, SC_STR("WEBHDFS delegation"))))
            continue;
        only = sc_hadoop_token_text(t, token);
        n_of_hdfs++;
        for (size_t i = 0; i < n_hosts; i++)
            *ret = names_host(sc_str_c(token->service), hosts[i]) ? only : *ret;
    }
    if (!*ret && n_of_hdfs == 1) /* its service may be an address where the path has a name */
        *ret = only;
    return all != NULL;
}
