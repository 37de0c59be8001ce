#include "plugin.h"

#include <sys/wait.h>
#include <unistd.h>

#include "builder.h"
#include "net/daemon/output.h"

#define TIMEOUT_MS 120000 /* a user may have to log in with a browser */
#define OUTPUT_BYTES_MAX ((size_t)1 << 20)

static void fail(struct sc_k8s_builder *b, const json_t *access, const char *problem) {
    const char *reason = sc_text_printf(&b->text, "the credential plugin %s of %s %s",
                                        sc_k8s_string_or(access, "exec.command", "(no command)"),
                                        sc_k8s_string(access, "source"), problem);
    sc_k8s_check(b, SC_ERR(MANAGER, {"manager", "Kubernetes"}, {"action", "be reached"}, {"reason", reason}));
}

static const char *describe_request(struct sc_k8s_builder *b, const json_t *access) {
    json_t *request =
        sc_k8s_keep(b, json_pack("{ssss s{sb}}", "kind", "ExecCredential", "apiVersion",
                                 sc_k8s_string_or(access, "exec.apiVersion", ""), "spec", "interactive", false));
    if (json_is_true(sc_k8s_at(access, "exec.provideClusterInfo"))) {
        json_t *cluster = sc_k8s_object(b, sc_k8s_at(request, "spec"), "cluster");
        const char *ca = sc_k8s_string(access, "ca");
        sc_k8s_put_string(b, cluster, "server", sc_k8s_string(access, "server"));
        sc_k8s_put_string(b, cluster, "certificate-authority-data",
                          ca ? sc_text_base64(&b->text, ca, strlen(ca)) : NULL);
    }
    return sc_k8s_serialize(&b->text, request).p;
}

static const char **make_environment(struct sc_k8s_builder *b, const json_t *access) {
    const json_t *own = sc_k8s_at(access, "exec.env");
    size_t n_inherited = 0;
    while (environ[n_inherited])
        n_inherited++;
    const char **variables = SC_NEW_N(&b->text.mem, const char *, n_inherited + json_array_size(own) + 2);
    size_t n = 0;
    if (!variables)
        return NULL;
    variables[n++] = sc_text_printf(&b->text, "KUBERNETES_EXEC_INFO=%s", describe_request(b, access));
    for (size_t i = 0; i < json_array_size(own); i++)
        variables[n++] = sc_text_printf(&b->text, "%s=%s", sc_k8s_string_or(json_array_get(own, i), "name", ""),
                                        sc_k8s_string_or(json_array_get(own, i), "value", ""));
    for (size_t i = 0; i < n_inherited; i++) {
        const char *name = sc_text_copy(&b->text, (struct sc_str){environ[i], strcspn(environ[i], "=")});
        if (!sc_k8s_find(own, "name", name) && strcmp(name, "KUBERNETES_EXEC_INFO") != 0)
            variables[n++] = environ[i];
    }
    return variables;
}

static const char **make_arguments(struct sc_k8s_builder *b, const json_t *access) {
    const json_t *given = sc_k8s_at(access, "exec.args");
    const char **arguments = SC_NEW_N(&b->text.mem, const char *, json_array_size(given) + 2);
    if (!arguments)
        return NULL;
    arguments[0] = sc_k8s_string_or(access, "exec.command", "");
    for (size_t i = 0; i < json_array_size(given); i++) {
        arguments[i + 1] = json_string_value(json_array_get(given, i));
        if (!arguments[i + 1])
            fail(b, access, "has an argument that is not a string");
    }
    return arguments;
}

static struct sc_str run(struct sc_k8s_builder *b, const json_t *access, const struct sc_cancel *cancel) {
    const struct sc_command command = {make_arguments(b, access), make_environment(b, access), .timeout_ms = TIMEOUT_MS,
                                       .cancel = cancel};
    struct sc_buf output = {.limit = OUTPUT_BYTES_MAX};
    b->text.failed |= !command.arguments || !command.environment;
    if (!sc_k8s_is_ok(b))
        return SC_STR("");
    const struct sc_command_end end = sc_command_run(&command, &output);
    const char *hint = sc_k8s_string_or(access, "exec.installHint", "install it, or add it to PATH");
    sc_k8s_check(b, sc_cancel_check(cancel));
    if (!end.has_started)
        fail(b, access, sc_text_printf(&b->text, "cannot be started (%s); %s", strerror(end.failure), hint));
    else if (end.failure)
        fail(b, access, SC_F("did not finish: %s", strerror(end.failure)));
    else if (end.status)
        fail(b, access, WIFEXITED(end.status) ? SC_F("exited with status %d", WEXITSTATUS(end.status)) : "was killed");
    return sc_text_take(&b->text, &output);
}

struct sc_error *sc_k8s_run_plugin(const json_t *access, const struct sc_cancel *cancel, json_t **ret) {
    struct sc_k8s_builder b = {0};
    struct sc_str output = run(&b, access, cancel);
    json_t *credential = json_loadb(output.p, output.n, 0, NULL);
    json_t *status = sc_k8s_at(credential, "status");
    bool has_certificate = sc_k8s_string(status, "clientCertificateData") && sc_k8s_string(status, "clientKeyData");
    if (!sc_k8s_string(status, "token") && !has_certificate)
        fail(&b, access, "did not print an ExecCredential with a token or a client certificate");
    struct sc_error *e = sc_k8s_finish(&b);
    *ret = e ? NULL : json_incref(status);
    json_decref(credential);
    return e;
}
