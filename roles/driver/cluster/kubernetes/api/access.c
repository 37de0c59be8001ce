#include "access.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/uri.h"
#include "kubeconfig.h"

#define ACCOUNT_DIRECTORY "/var/run/secrets/kubernetes.io/serviceaccount/"
#define TIMEOUT_MS 10000

const char *sc_k8s_credential_key(enum sc_k8s_party party, enum sc_k8s_credential credential) {
    static const char *const keys[SC_K8S_PARTY_COUNT][SC_K8S_CREDENTIAL_COUNT] = {
        [SC_K8S_CLIENT] = {"spark.kubernetes.authenticate.caCertFile", "spark.kubernetes.authenticate.clientCertFile",
                           "spark.kubernetes.authenticate.clientKeyFile",
                           "spark.kubernetes.authenticate.oauthTokenFile", "spark.kubernetes.authenticate.oauthToken"},
        [SC_K8S_SUBMITTER] = {"spark.kubernetes.authenticate.submission.caCertFile",
                              "spark.kubernetes.authenticate.submission.clientCertFile",
                              "spark.kubernetes.authenticate.submission.clientKeyFile",
                              "spark.kubernetes.authenticate.submission.oauthTokenFile",
                              "spark.kubernetes.authenticate.submission.oauthToken"},
        [SC_K8S_FOR_DRIVER] = {"spark.kubernetes.authenticate.driver.caCertFile",
                               "spark.kubernetes.authenticate.driver.clientCertFile",
                               "spark.kubernetes.authenticate.driver.clientKeyFile",
                               "spark.kubernetes.authenticate.driver.oauthTokenFile",
                               "spark.kubernetes.authenticate.driver.oauthToken"},
        [SC_K8S_IN_DRIVER] = {"spark.kubernetes.authenticate.driver.mounted.caCertFile",
                              "spark.kubernetes.authenticate.driver.mounted.clientCertFile",
                              "spark.kubernetes.authenticate.driver.mounted.clientKeyFile",
                              "spark.kubernetes.authenticate.driver.mounted.oauthTokenFile"},
    };
    return keys[party][credential];
}

bool sc_k8s_split_url(const char *url, struct sc_str *ret_host, uint16_t *ret_port) {
    const struct sc_uri uri = sc_uri_split(url);
    bool is_plain = sc_str_eqc(uri.scheme, "http");
    if ((!is_plain && !sc_str_eqc(uri.scheme, "https")) || uri.user.p || strpbrk(url, " \t\r\n?#"))
        return false;
    bool is_ipv6 = sc_str_starts(uri.host, SC_STR("["));
    *ret_host = sc_str_sub(uri.host, is_ipv6, uri.host.n - is_ipv6);
    if ((is_ipv6 && !sc_str_ends(uri.host, SC_STR("]"))) || memchr(ret_host->p, is_ipv6 ? ']' : ':', ret_host->n))
        return false;
    uint64_t port = is_plain ? 80 : 443;
    if (uri.port.p && !sc_text_number(uri.port, &port))
        return false;
    *ret_port = (uint16_t)port;
    return ret_host->n && port && port <= UINT16_MAX;
}

/* NULL: the master URL is just k8s://. */
static const char *server_of(struct sc_k8s_builder *b, const char *master) {
    const char *rest = master + strlen("k8s://");
    const char *url = sc_uri_has_scheme(rest) ? rest : sc_text_printf(&b->text, "https://%s", rest);
    struct sc_str host;
    uint16_t port = 0;
    if (*rest && !sc_k8s_split_url(url, &host, &port))
        sc_k8s_check(b, SC_ERR(INVALID_ARGUMENT, {"what", "The master URL"},
                               {"reason", "expected k8s://https://HOST:PORT, k8s://HOST:PORT or k8s://"}));
    return *rest ? url : NULL;
}

static void use_service_account(struct sc_k8s_builder *b, json_t *access, const char *server) {
    const char *host = getenv("KUBERNETES_SERVICE_HOST");
    const char *port = getenv("KUBERNETES_SERVICE_PORT");
    if (!host || !port)
        return;
    const char *authority = strchr(host, ':') ? sc_text_printf(&b->text, "[%s]", host) : host;
    sc_k8s_put_string(b, access, "server", sc_text_printf(&b->text, "https://%s:%s", authority, port));
    if (faccessat(AT_FDCWD, ACCOUNT_DIRECTORY "token", F_OK, 0) || sc_str_starts(sc_str_c(server), SC_STR("http://")))
        return;
    const char *source = "the pod's service account";
    struct sc_str name = sc_k8s_read_file(b, ACCOUNT_DIRECTORY "namespace", source);
    sc_k8s_put_string(b, access, "namespace", sc_text_copy(&b->text, sc_str_trim(name)));
    sc_k8s_put_string(b, access, "ca", sc_k8s_read_file(b, ACCOUNT_DIRECTORY "ca.crt", source).p);
    sc_k8s_put_string(b, access, "tokenFile", ACCOUNT_DIRECTORY "token");
    sc_k8s_put_string(b, access, "source", source);
}

/* Credentials in the settings replace all others: a server would prefer a client certificate to their token. */
static void use_settings(struct sc_k8s_builder *b, json_t *access, enum sc_k8s_party party) {
    static const char *const members[SC_K8S_CREDENTIAL_COUNT] = {"ca", "certificate", "key", "tokenFile", "token"};
    bool has_identity = false;
    for (enum sc_k8s_credential i = 0; i < SC_K8S_CREDENTIAL_COUNT; i++) {
        const char *key = sc_k8s_credential_key(party, i);
        const char *value = sc_k8s_setting(b, key);
        if (value && i == SC_K8S_CA_FILE) {
            json_object_del(access, "insecure");
        } else if (value && !has_identity) {
            has_identity = true;
            for (size_t k = SC_K8S_CERTIFICATE_FILE; k < SC_K8S_CREDENTIAL_COUNT; k++)
                json_object_del(access, members[k]);
            json_object_del(access, "exec");
            json_object_del(access, "unsupported");
            sc_k8s_put_string(b, access, "source", key);
        }
        if (value && i == SC_K8S_TOKEN && sc_k8s_at(access, "tokenFile"))
            sc_k8s_reject(b, sc_k8s_credential_key(party, SC_K8S_TOKEN_FILE), "set a token or a token file, not both");
        bool is_pem = i < SC_K8S_TOKEN_FILE;
        sc_k8s_put_string(b, access, members[i], value && is_pem ? sc_k8s_read_file(b, value, key).p : value);
    }
}

static void use_timeouts(struct sc_k8s_builder *b, json_t *access, enum sc_k8s_party party) {
    bool is_driver = party == SC_K8S_CLIENT;
    const char *connect_key =
        is_driver ? "spark.kubernetes.driver.connectionTimeout" : "spark.kubernetes.submission.connectionTimeout";
    const char *request_key =
        is_driver ? "spark.kubernetes.driver.requestTimeout" : "spark.kubernetes.submission.requestTimeout";
    sc_k8s_put(b, access, "connectTimeoutMs", json_integer(sc_k8s_count(b, connect_key, TIMEOUT_MS)));
    sc_k8s_put(b, access, "requestTimeoutMs", json_integer(sc_k8s_count(b, request_key, TIMEOUT_MS)));
}

static const char *find_problem(struct sc_k8s_builder *b, const json_t *access) {
    const char *server = sc_k8s_string(access, "server");
    const char *source = sc_k8s_string(access, "source");
    struct sc_str host;
    uint16_t port = 0;
    if (!server)
        return "there is no kubeconfig with a current context, and this process is not in a pod; set KUBECONFIG, or "
               "use --master k8s://https://HOST:PORT";
    if (!sc_k8s_split_url(server, &host, &port))
        return sc_text_printf(&b->text, "the server of %s is not a valid URL", source);
    if (!sc_k8s_string(access, "certificate") != !sc_k8s_string(access, "key"))
        return sc_text_printf(&b->text, "%s requires both a client certificate and its key", source);
    if (sc_k8s_string(access, "unsupported"))
        return sc_text_printf(&b->text,
                              "%s uses %s, which is not supported; use a token, a client certificate or an "
                              "exec plugin",
                              source, sc_k8s_string(access, "unsupported"));
    return NULL;
}

json_t *sc_k8s_access(struct sc_k8s_builder *b, const char *master, enum sc_k8s_party party) {
    json_t *access = sc_k8s_keep(b, json_pack("{ssss}", "namespace", "default", "source", "an anonymous client"));
    const char *server = server_of(b, master);
    bool trusts_all = sc_k8s_flag(b, "spark.kubernetes.trust.certificates", false);
    bool has_authority = sc_k8s_setting(b, sc_k8s_credential_key(party, SC_K8S_CA_FILE)) != NULL;
    if (!sc_k8s_use_kubeconfig(b, access, server, trusts_all || has_authority))
        use_service_account(b, access, server);
    sc_k8s_put_string(b, access, "server", server);
    sc_k8s_put_string(b, access, "namespace", sc_k8s_setting(b, "spark.kubernetes.namespace"));
    if (trusts_all)
        sc_k8s_put(b, access, "insecure", json_true());
    use_settings(b, access, party);
    use_timeouts(b, access, party);
    const char *problem = find_problem(b, access);
    if (problem)
        sc_k8s_check(b, SC_ERR(MANAGER, {"manager", "Kubernetes"}, {"action", "be reached"}, {"reason", problem}));
    return access;
}
