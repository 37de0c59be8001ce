#include "user.h"

#include <pwd.h>
#include <unistd.h>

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

/* Hadoop's variable-length integer, where it is not negative: one byte, or one that counts the big-endian ones. */
static size_t get_length(struct sc_reader *r) {
    int first = (int8_t)sc_get_u8(r);
    size_t value = first >= 0 ? (size_t)first : 0;
    r->failed |= first < 0 && (first > -113 || first < -116);
    for (int n = first < 0 ? -112 - first : 0; n > 0 && !r->failed; n--)
        value = value << 8 | sc_get_u8(r);
    return value;
}

static struct sc_str get_text(struct sc_reader *r) {
    size_t n = get_length(r);
    const char *p = (const char *)sc_get_bytes(r, n);
    return p ? (struct sc_str){p, n} : SC_STR("");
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
    struct sc_reader r = sc_reader(file.p, file.n);
    const unsigned char *mark = sc_get_bytes(&r, 5);
    const char *only = NULL;
    size_t n_of_hdfs = 0;
    *ret = NULL;
    if (!mark || memcmp(mark, "HDTS", 5) != 0)
        return false;
    for (size_t n = get_length(&r); n && !r.failed && !*ret; n--) {
        (void)get_text(&r); /* the alias */
        const unsigned char *start = r.p;
        (void)get_text(&r); /* the identifier */
        (void)get_text(&r); /* the password */
        struct sc_str kind = get_text(&r);
        struct sc_str service = get_text(&r);
        if (!sc_str_eqc(kind, "HDFS_DELEGATION_TOKEN") && !sc_str_ends(kind, SC_STR("WEBHDFS delegation")))
            continue;
        only = sc_text_base64url(t, start, (size_t)(r.p - start));
        n_of_hdfs++;
        for (size_t i = 0; i < n_hosts; i++)
            *ret = names_host(service, hosts[i]) ? only : *ret;
    }
    if (!*ret && n_of_hdfs == 1) /* its service may be an address where the path has a name */
        *ret = only;
    return !r.failed;
}
