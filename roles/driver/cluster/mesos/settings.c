#include "settings.h"

#include <pwd.h>
#include <sodium.h>
#include <unistd.h>

#include "base/json.h"
#include "base/utf8.h"
#include "roles/common/proto/environment.h"

#define SCHEME "mesos://"
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[],"
#define IMAGE_BINARY "/usr/bin/sparkc"
#define REFUSE_MS 120000
#define SHUTDOWN_MS 10000
#define FAILOVER_S_MAX 1e9
#define KILL_GRACE_NS ((json_int_t)30000000000) /* from SIGTERM to SIGKILL; the default, 3 s, hands few blocks over */

static struct sc_error *invalid(const char *key, const char *value, const char *reason) {
    return SC_ERR(CONFIG_INVALID, {"confName", key}, {"confValue", value}, {"source", "the application's settings"},
                  {"reason", reason});
}

static const char *nonempty(const char *value) {
    return value && *value ? value : NULL;
}

static const char *setting(const struct sc_conf *conf, const char *key) {
    return nonempty(sc_conf_get(conf, key));
}

/* These travel as JSON. */
static struct sc_error *check_encodings(const struct sc_conf *conf) {
    for (; conf; conf = conf->below) {
        for (uint32_t i = 0; i < conf->values.n; i++) {
            const struct sc_map_entry *entry = &conf->values.entries[i];
            bool is_sent = sc_str_starts(entry->key, SC_STR("spark.mesos.")) ||
                           sc_str_starts(entry->key, SC_STR("spark.executorEnv."));
            if (is_sent && !(sc_utf8_is_valid(entry->key) && sc_utf8_is_valid(sc_str_c(entry->value))))
                return invalid(SC_F(SC_STR_FMT, SC_STR_ARG(entry->key)), "...", "Mesos requires UTF-8");
        }
    }
    return NULL;
}

/* For names that are only shown: invalid UTF-8 is replaced. */
static json_t *lenient_string(const char *text) {
    struct sc_buf quoted = {0};
    sc_put_json(&quoted, sc_str_c(text));
    json_t *string = quoted.failed ? NULL : json_loadb((const char *)quoted.p, quoted.n, JSON_DECODE_ANY, NULL);
    sc_buf_free(&quoted);
    return string;
}

/* ---- the connection ---- */

struct sc_error *sc_mesos_masters(const char *url, struct sc_master_address ret[SC_MASTERS_MAX], uint32_t *ret_n) {
    const char *list = url + strlen(SCHEME);
    const char *shown = strchr(url, '@') ? SCHEME "..." : url; /* it has a password */
    char standalone[SC_MASTERS_MAX * sizeof *ret * 2];
    if (sc_str_starts(sc_str_c(list), SC_STR("zk://")))
        return invalid("spark.master", shown,
                       "ZooKeeper is not supported; list the masters instead, as in mesos://host1:5050,host2:5050");
    size_t n = strspn(list, HOST_CHARACTERS);
    struct sc_error *e = sc_master_url_parse(sc_fmt_into(standalone, sizeof standalone, "spark://%.*s", (int)n, list),
                                             "spark.master", ret, ret_n);
    bool is_valid = !e && (!list[n] || !strcmp(list + n, "/"));
    sc_error_free(e);
    return is_valid ? NULL : invalid("spark.master", shown, "expected mesos://HOST:PORT[,HOST:PORT]...");
}

struct credential_source {
    const char *key, *variable, *file_key, *file_variable;
};

/* In Spark's order. */
static struct sc_error *read_credential(const struct sc_conf *conf, struct credential_source from, struct sc_text *t,
                                        const char **ret) {
    const char *path = setting(conf, from.file_key);
    struct sc_str content = {0};
    *ret = setting(conf, from.key) ? setting(conf, from.key) : nonempty(getenv(from.variable));
    if (*ret || !(path || nonempty(getenv(from.file_variable))))
        return NULL;
    const char *name = path ? from.file_key : from.file_variable;
    path = path ? path : getenv(from.file_variable);
    int failure = sc_text_read_file(t, path, &content);
    if (failure)
        return invalid(name, path, strerror(failure));
    while (content.n && (content.p[content.n - 1] == '\n' || content.p[content.n - 1] == '\r'))
        content.n--;
    if (!content.n || memchr(content.p, 0, content.n))
        return invalid(name, path, "the file is empty or is not text");
    *ret = sc_text_copy(t, content);
    return NULL;
}

static struct sc_error *read_credentials(const struct sc_conf *conf, struct sc_mesos_settings *s,
                                         const char **ret_principal) {
    const struct credential_source principals = {"spark.mesos.principal", "SPARK_MESOS_PRINCIPAL",
                                                 "spark.mesos.principal.file", "SPARK_MESOS_PRINCIPAL_FILE"};
    const struct credential_source secrets = {"spark.mesos.secret", "SPARK_MESOS_SECRET", "spark.mesos.secret.file",
                                              "SPARK_MESOS_SECRET_FILE"};
    const char *secret = NULL;
    SC_TRY(read_credential(conf, principals, &s->text, ret_principal));
    SC_TRY(read_credential(conf, secrets, &s->text, &secret));
    const char *principal = *ret_principal;
    if (!sc_utf8_is_valid(sc_str_c(principal)))
        return invalid(principals.key, "...", "Mesos requires UTF-8");
    if (!secret)
        return NULL;
    if (!principal)
        return invalid(principals.key, "", "a secret requires a principal");
    if (strchr(principal, ':'))
        return invalid(principals.key, principal, "HTTP authentication does not allow a colon in it");
    const char *pair = sc_text_printf(&s->text, "%s:%s", principal, secret);
    s->authorization = sc_text_printf(&s->text, "Basic %s", sc_text_base64(&s->text, pair, strlen(pair)));
    return NULL;
}

/* The variables of Mesos's own client library. */
static void read_tls(struct sc_mesos_settings *s) {
    struct sc_str enabled = sc_str_c(getenv("LIBPROCESS_SSL_ENABLED"));
    const char *ca_file = nonempty(getenv("LIBPROCESS_SSL_CA_FILE"));
    s->uses_tls = sc_str_eqc(enabled, "true") || sc_str_eqc(enabled, "1");
    s->ca_file = ca_file ? sc_text_copy(&s->text, sc_str_c(ca_file)) : NULL;
}

/* ---- the framework ---- */

static struct sc_error *read_failover(const struct sc_conf *conf, double *ret_s) {
    const char *key = "spark.mesos.driver.failoverTimeout";
    const char *value = setting(conf, key);
    json_t *number = json_loads(value ? value : "0", JSON_DECODE_ANY, NULL); /* unlike strtod, in any locale */
    *ret_s = json_is_number(number) ? json_number_value(number) : -1;
    json_decref(number);
    return *ret_s >= 0 && *ret_s <= FAILOVER_S_MAX ? NULL : invalid(key, value, "expected a number of seconds");
}

static json_t *user_name(void) {
    struct passwd entry;
    struct passwd *found = NULL;
    char strings[4096];
    const char *name = nonempty(getenv("SPARK_USER"));
    if (!name && !getpwuid_r(geteuid(), &entry, strings, sizeof strings, &found) && found)
        name = entry.pw_name;
    name = name ? name : nonempty(getenv("USER"));
    return lenient_string(name ? name : "nobody");
}

static struct sc_error *read_framework(const struct sc_manager_context *c, const struct sc_executor_spec *spec,
                                       struct sc_mesos_settings *s) {
    const char *role = setting(c->conf, "spark.mesos.role");
    const char *web_url = setting(c->conf, "spark.mesos.driver.webui.url");
    const char *principal = NULL;
    double failover_s = 0;
    SC_TRY(read_credentials(c->conf, s, &principal));
    SC_TRY(read_failover(c->conf, &failover_s));
    s->framework = json_pack("{s:o, s:o, s:s, s:[s], s:[{s:s}], s:f, s:s*, s:s*}", "user", user_name(), "name",
                             lenient_string(c->app_name), "hostname", spec->driver_host, "roles", role ? role : "*",
                             "capabilities", "type", "MULTI_ROLE", "failover_timeout", failover_s, "principal",
                             principal, "webui_url", web_url ? web_url : spec->web_url);
    SC_TRY_ALLOC(s->framework);
    return NULL;
}

/* ---- offers ---- */

static struct sc_error *read_duration(const struct sc_conf *conf, const char *key, sc_ms unit, sc_ms otherwise,
                                      sc_ms *ret) {
    const char *value = setting(conf, key);
    *ret = otherwise;
    if (value && (!sc_parse_ms(sc_str_c(value), unit, ret) || *ret < 0))
        return invalid(key, value, "expected a duration, such as 120s");
    return NULL;
}

static struct sc_error *read_durations(const struct sc_conf *conf, struct sc_mesos_settings *s) {
    SC_TRY(read_duration(conf, "spark.mesos.rejectOfferDuration", 1000, REFUSE_MS, &s->refuse_ms));
    SC_TRY(read_duration(conf, "spark.mesos.rejectOfferDurationForUnmetConstraints", 1000, s->refuse_ms,
                         &s->refuse_unmet_ms));
    SC_TRY(read_duration(conf, "spark.mesos.rejectOfferDurationForReachedMaxCores", 1000, s->refuse_ms,
                         &s->refuse_satisfied_ms));
    return read_duration(conf, "spark.mesos.coarse.shutdownTimeout", 1, SHUTDOWN_MS, &s->shutdown_ms);
}

static struct sc_error *read_constraints(const struct sc_conf *conf, struct sc_mesos_settings *s) {
    const char *key = "spark.mesos.constraints";
    const char *value = setting(conf, key);
    s->constraints = value ? value : "";
    for (struct sc_str rest = sc_str_c(s->constraints), one; sc_text_next(&rest, ';', &one);)
        if (one.n && (one.p[0] == ':' || !memchr(one.p, ':', one.n)))
            return invalid(key, value, "expected NAME:VALUE[,VALUE]..., separated by semicolons");
    return NULL;
}

static struct sc_error *read_resources(const struct sc_conf *conf, const struct sc_executor_spec *spec,
                                       struct sc_mesos_settings *s) {
    const char *key = "spark.mesos.executor.memoryOverhead";
    const char *value = setting(conf, key);
    int64_t overhead = (int64_t)sc_executor_overhead_bytes(conf, false);
    if (value && (!sc_parse_bytes(sc_str_c(value), 1 << 20, &overhead) || overhead < 0))
        return invalid(key, value, "expected a number of MiB");
    s->milli_cpus = (int64_t)spec->cores * SC_MESOS_MILLI;
    s->milli_mib = ((int64_t)(spec->memory_bytes >> 20) + (overhead >> 20)) * SC_MESOS_MILLI;
    return NULL;
}

/* ---- tasks ---- */

/* Up to a colon or comma that no backslash escapes, where it leaves *at. */
static json_t *next_label_part(const char **at) {
    struct sc_buf part = {0};
    for (; **at && **at != ':' && **at != ','; ++*at) {
        *at += **at == '\\' && ((*at)[1] == ':' || (*at)[1] == ',');
        sc_put_u8(&part, (uint8_t)(*at)[0]);
    }
    json_t *string = part.failed ? NULL : json_stringn(part.n ? (const char *)part.p : "", part.n);
    sc_buf_free(&part);
    return string;
}

static struct sc_error *read_labels(const struct sc_conf *conf, json_t *labels) {
    const char *key = "spark.mesos.task.labels";
    const char *value = setting(conf, key);
    for (const char *at = value; at && *at; at += *at == ',') {
        json_t *name = next_label_part(&at);
        bool is_pair = *at == ':' && json_string_length(name);
        at += *at == ':';
        if (json_array_append_new(labels, json_pack("{s:o, s:o}", "key", name, "value", next_label_part(&at))))
            return sc_error_no_memory();
        if (!is_pair || *at == ':')
            return invalid(key, value, "expected KEY:VALUE[,KEY:VALUE]...; a backslash escapes a colon or comma");
    }
    return NULL;
}

static struct sc_error *read_flag(const struct sc_conf *conf, const char *key, bool *ret) {
    const char *value = setting(conf, key);
    struct sc_str word = sc_str_trim(sc_str_c(value));
    *ret = sc_str_ieqc(word, "true");
    return !value || *ret || sc_str_ieqc(word, "false") ? NULL : invalid(key, value, "expected true or false");
}

static struct sc_error *read_uris(const struct sc_conf *conf, struct sc_mesos_settings *s) {
    bool caches = false;
    SC_TRY(read_flag(conf, "spark.mesos.fetcherCache.enable", &caches));
    s->uris = json_array();
    SC_TRY_ALLOC(s->uris);
    for (struct sc_str rest = sc_str_c(setting(conf, "spark.mesos.uris")), uri; sc_text_next(&rest, ',', &uri);)
        if (uri.n && json_array_append_new(s->uris, json_pack("{s:s%, s:b}", "value", uri.p, uri.n, "cache", caches)))
            return sc_error_no_memory();
    return NULL;
}

static struct sc_error *read_image(const struct sc_conf *conf, const char *image, struct sc_mesos_settings *s) {
    const char *key = "spark.mesos.containerizer";
    const char *containerizer = setting(conf, key);
    bool pulls = false;
    if (containerizer && strcmp(containerizer, "mesos") != 0)
        return invalid(key, containerizer,
                       "only 'mesos' is supported, since the Docker containerizer cannot pass secrets");
    SC_TRY(read_flag(conf, "spark.mesos.executor.docker.forcePullImage", &pulls));
    json_t *container = json_pack("{s:s, s:{s:{s:s, s:{s:s}, s:b}}}", "type", "MESOS", "mesos", "image", "type",
                                  "DOCKER", "docker", "name", image, "cached", !pulls);
    return json_object_set_new(s->task, "container", container) ? sc_error_no_memory() : NULL;
}

static struct sc_error *read_program(const struct sc_manager_context *c, struct sc_mesos_settings *s) {
    const char *key = "spark.mesos.executor.home";
    const char *home = setting(c->conf, key);
    const char *image = setting(c->conf, "spark.mesos.executor.docker.image");
    s->binary = image ? IMAGE_BINARY : c->binary;
    if (home)
        s->binary = sc_text_printf(&s->text, "%s/bin/sparkc", home);
    if (!s->binary || !sc_utf8_is_valid(sc_str_c(s->binary)))
        return invalid(key, "", "set it to the directory on the agents that has bin/sparkc");
    return image ? read_image(c->conf, image, s) : NULL;
}

/* An agent writes a task's secrets on the command line of mesos-executor, where every local user can read them, but
 * not its plain variables. So the key travels in two shares, one of each kind; neither reveals anything alone. */
static struct sc_error *split_key(const struct sc_executor_spec *spec, struct sc_mesos_settings *s) {
    unsigned char mask[SC_KEY_BYTES];
    unsigned char masked[SC_KEY_BYTES];
    randombytes_buf(mask, sizeof mask);
    for (size_t i = 0; i < SC_KEY_BYTES; i++)
        masked[i] = spec->key[i] ^ mask[i];
    const char *secret = sc_text_hex(&s->text, masked, sizeof masked);
    s->key_variables =
        json_pack("[{s:s, s:s, s:{s:s, s:{s:s}}}, {s:s, s:s}]", "name", SC_ENV_KEY, "type", "SECRET", "secret", "type",
                  "VALUE", "value", "data", sc_text_base64(&s->text, secret, strlen(secret)), "name", SC_ENV_KEY_MASK,
                  "value", sc_text_hex(&s->text, mask, sizeof mask));
    SC_TRY_ALLOC(s->key_variables);
    return NULL;
}

static struct sc_error *read_task(const struct sc_manager_context *c, struct sc_mesos_settings *s) {
    s->task = json_pack("{s:{s:{s:I}}, s:{s:[]}}", "kill_policy", "grace_period", "nanoseconds", KILL_GRACE_NS,
                        "labels", "labels");
    SC_TRY_ALLOC(s->task);
    SC_TRY(read_labels(c->conf, json_object_get(json_object_get(s->task, "labels"), "labels")));
    SC_TRY(read_uris(c->conf, s));
    return read_program(c, s);
}

struct sc_error *sc_mesos_settings_read(const struct sc_manager_context *c, const struct sc_executor_spec *spec,
                                        struct sc_mesos_settings *s) {
    SC_TRY(sc_mesos_masters(c->master, s->masters, &s->n_masters));
    SC_TRY(check_encodings(c->conf));
    read_tls(s);
    SC_TRY(read_framework(c, spec, s));
    SC_TRY(read_durations(c->conf, s));
    SC_TRY(read_constraints(c->conf, s));
    SC_TRY(read_resources(c->conf, spec, s));
    SC_TRY(read_task(c, s));
    SC_TRY(split_key(spec, s));
    return s->text.failed ? sc_error_no_memory() : NULL;
}

void sc_mesos_settings_free(struct sc_mesos_settings *s) {
    json_decref(s->framework);
    json_decref(s->task);
    json_decref(s->uris);
    json_decref(s->key_variables);
    sc_arena_free(&s->text.mem);
}
