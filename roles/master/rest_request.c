#include "rest_request.h"

#include <jansson.h>

#include "base/json.h"
#include "base/remote.h"
#include "roles/common/bundle/bundle.h"
#include "roles/common/conf/java.h"

#define SUBMIT_CLASS "org.apache.spark.deploy.SparkSubmit"
#define PYTHON_CLASS "org.apache.spark.deploy.PythonRunner"
#define SOURCE "sparkProperties"

struct parser {
    json_t *json;
    struct sc_arena mem;
    struct sc_conf conf;
    char **argv; /* the application, then its arguments */
};

static struct sc_error *invalid(const char *field, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Malformed request: %s", field)}, {"reason", reason});
}

/* NULL if it is absent or null. */
static json_t *field(const struct parser *p, const char *name) {
    json_t *value = json_object_get(p->json, name);
    return json_is_null(value) ? NULL : value;
}

static struct sc_error *string_field(const struct parser *p, const char *name, const char **ret) {
    const json_t *value = field(p, name);
    *ret = json_is_string(value) ? json_string_value(value) : "";
    return value && !json_is_string(value) ? invalid(name, "expected a string") : NULL;
}

/* Spark accepts numbers and booleans where it expects strings. */
static struct sc_error *scalar_text(struct parser *p, const json_t *value, const char *name, const char **ret) {
    if (json_is_string(value))
        *ret = json_string_value(value);
    else if (json_is_boolean(value))
        *ret = json_is_true(value) ? "true" : "false";
    else if (json_is_integer(value))
        *ret = sc_arena_printf(&p->mem, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    else if (json_is_real(value))
        *ret = sc_arena_printf(&p->mem, "%.15g", json_real_value(value));
    else
        return invalid(name, "expected strings as its values");
    return *ret ? NULL : sc_error_no_memory();
}

/* ---- settings and variables ---- */

static struct sc_error *read_map(struct parser *p, const char *name, const char *prefix) {
    json_t *map = field(p, name);
    if (map && !json_is_object(map))
        return invalid(name, "expected an object");
    for (void *at = json_object_iter(map); at; at = json_object_iter_next(map, at)) {
        const char *key = json_object_iter_key(at), *value = NULL;
        if (!*key || (*prefix && strchr(key, '=')))
            return invalid(name, SC_F("'%.100s' is not a valid name", key));
        SC_TRY(scalar_text(p, json_object_iter_value(at), name, &value));
        SC_TRY_ALLOC(key = sc_arena_printf(&p->mem, "%s%s", prefix, key));
        SC_TRY(sc_conf_set(&p->conf, sc_str_c(key), sc_str_c(value), name));
    }
    return NULL;
}

static struct sc_error *read_settings(struct parser *p) {
    /* The worker sets these for the driver. */
    static const char *const replaced[] = {"spark.master", "spark.driver.host", "spark.driver.bindAddress",
                                           "spark.sparkc.keyFile"};
    SC_TRY(read_map(p, SOURCE, ""));
    for (size_t i = 0; i < SC_COUNTOF(replaced); i++)
        sc_conf_unset(&p->conf, sc_str_c(replaced[i]));
    return read_map(p, "environmentVariables", SC_BUNDLE_ENVIRONMENT);
}

/* ---- the application ---- */

/* argv[0] stays free. */
static struct sc_error *read_arguments(struct parser *p) {
    const json_t *arguments = field(p, "appArgs");
    if (arguments && !json_is_array(arguments))
        return invalid("appArgs", "expected an array");
    SC_TRY_ALLOC(p->argv = SC_NEW_N(&p->mem, char *, json_array_size(arguments) + 2));
    for (size_t i = 0; i < json_array_size(arguments); i++) {
        const char *text = NULL;
        SC_TRY(scalar_text(p, json_array_get(arguments, i), "appArgs", &text));
        p->argv[i + 1] = (char *)(uintptr_t)text;
    }
    return NULL;
}

/* Its arguments are the program, the files for PYTHONPATH, and the program's arguments. */
static struct sc_error *unwrap_python_runner(struct parser *p) {
    if (!p->argv[1] || !p->argv[2])
        return invalid("appArgs", "PythonRunner requires a program and a list of Python files, which may be empty");
    if (*p->argv[2])
        SC_TRY(sc_conf_set(&p->conf, SC_STR("spark.submit.pyFiles"), sc_str_c(p->argv[2]), "appArgs"));
    p->argv[2] = p->argv[1];
    p->argv += 2;
    return NULL;
}

static struct sc_error *check_application(const char *path) {
    const struct sc_str text = sc_str_c(path);
    const bool is_uri = sc_str_starts(text, SC_STR("file:/")) || sc_str_starts(text, SC_STR("local:/"));
    const bool is_remote = !is_uri && sc_uri_root(text).n;
    const bool is_shared = sc_str_ends(text, SC_STR(".so"));
    if (!is_shared && !sc_is_jar(path) && !sc_str_ends(text, SC_STR(".py")) && !sc_str_ends(text, SC_STR(".sql")))
        return invalid("appResource",
                       SC_F("'%.150s' is not a .py file, a JAR, a .sql file or a shared object (.so)", path));
    if (!is_uri && !is_remote && *path != '/')
        return invalid("appResource", "expected an absolute path on the workers, or the URI of remote storage");
    return is_shared && is_remote ? invalid("appResource", "a shared object must be a file on the workers") : NULL;
}

/* Spark runs Python through one of two main classes, which take the program as their first argument. */
static struct sc_error *read_application(struct parser *p) {
    const char *resource, *main_class;
    SC_TRY(string_field(p, "appResource", &resource));
    SC_TRY(string_field(p, "mainClass", &main_class));
    SC_TRY(read_arguments(p));
    p->argv[0] = (char *)(uintptr_t)resource;
    if (!strcmp(main_class, PYTHON_CLASS)) {
        SC_TRY(unwrap_python_runner(p));
    } else if (!strcmp(main_class, SUBMIT_CLASS)) {
        if (!p->argv[1] || *p->argv[1] == '-')
            return invalid("appArgs", "the first argument must be the application; put options in " SOURCE);
        p->argv++;
    } else if (sc_is_jar(resource)) {
        SC_TRY(sc_conf_set(&p->conf, SC_STR(SC_MAIN_CLASS), sc_str_c(main_class), "mainClass"));
    } else if (*main_class) {
        return invalid("appResource", SC_F("the main class %.150s requires a JAR", main_class));
    }
    return check_application(p->argv[0]);
}

/* ---- the request ---- */

static void list_unknown_fields(const struct parser *p, struct sc_buf *ret) {
    static const char *const known[] = {"action",  "clientSparkVersion",   "appResource", "mainClass",
                                        "appArgs", "environmentVariables", SOURCE,        "message"};
    for (void *at = json_object_iter(p->json); at; at = json_object_iter_next(p->json, at)) {
        size_t i = 0;
        while (i < SC_COUNTOF(known) && strcmp(known[i], json_object_iter_key(at)) != 0)
            i++;
        if (i < SC_COUNTOF(known))
            continue;
        sc_put_fmt(ret, "%s", ret->n ? ", " : "");
        sc_put_json(ret, sc_str_c(json_object_iter_key(at)));
    }
}

static struct sc_error *describe_driver(struct parser *p, struct sc_submission *ret) {
    const char *slash = strrchr(p->argv[0], '/');
    const char *name = sc_conf_str(&p->conf, SC_K_APP_NAME);
    const char *user = sc_conf_get(&p->conf, SC_BUNDLE_ENVIRONMENT "SPARK_USER");
    if (!name || !*name) {
        name = slash ? slash + 1 : p->argv[0];
        SC_TRY(sc_conf_set(&p->conf, SC_STR("spark.app.name"), sc_str_c(name), SOURCE));
    }
    snprintf(ret->name, sizeof ret->name, "%s", name);
    snprintf(ret->user, sizeof ret->user, "%s", user ? user : "");
    ret->cores = (uint32_t)sc_conf_int(&p->conf, SC_K_DRIVER_CORES);
    ret->memory_bytes = (uint64_t)sc_conf_int(&p->conf, SC_K_DRIVER_MEMORY);
    ret->supervise = sc_conf_bool(&p->conf, SC_K_DRIVER_SUPERVISE);
    return NULL;
}

static struct sc_error *parse(struct parser *p, struct sc_rest_request *ret) {
    const char *action;
    if (!json_is_object(p->json))
        return invalid("the body", "expected a JSON object");
    SC_TRY(string_field(p, "action", &action));
    if (strcmp(action, "CreateSubmissionRequest") != 0)
        return invalid("action", "expected CreateSubmissionRequest");
    SC_TRY(read_settings(p));
    SC_TRY(read_application(p));
    SC_TRY(describe_driver(p, &ret->driver));
    list_unknown_fields(p, &ret->unknown_fields);
    if (ret->unknown_fields.failed)
        return sc_error_no_memory();
    return sc_bundle_pack_references(&p->conf, p->argv, SC_SUBMISSION_BUNDLE_MAX, "send fewer settings", &ret->bundle);
}

struct sc_error *sc_rest_request_parse(struct sc_str body, struct sc_rest_request *ret) {
    json_error_t error;
    struct parser p = {.json = json_loadb(body.n ? body.p : "", body.n, 0, &error)};
    if (!p.json)
        return invalid("the body", SC_F("it is not valid JSON (line %d: %.160s)", error.line, error.text));
    struct sc_error *e = parse(&p, ret);
    json_decref(p.json);
    sc_conf_free(&p.conf);
    sc_arena_free(&p.mem);
    return e;
}

void sc_rest_request_free(struct sc_rest_request *r) {
    sc_buf_free(&r->bundle);
    sc_buf_free(&r->unknown_fields);
}
