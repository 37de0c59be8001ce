#include "system.h"

#include <limits.h>
#include <pwd.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "java.h"

#define ACCOUNT_BYTES 16384

/* The last -Dname=value counts. *ret stays if there is none. */
static struct sc_error *from_options(struct sc_arena *a, const char *options, const char *name, const char **ret) {
    struct sc_buf word = {0};
    const size_t end = strlen("-D") + strlen(name);
    for (struct sc_str rest = sc_str_trim(sc_str_c(options)); rest.n && !word.failed; word.n = 0) {
        sc_java_take_option(&rest, &word);
        const struct sc_str option = {(const char *)word.p, word.n};
        if (!sc_str_starts(option, SC_STR("-D")) || !sc_str_eqc(sc_str_sub(option, strlen("-D"), end), name) ||
            (option.n > end && option.p[end] != '='))
            continue;
        *ret = option.n > end ? sc_arena_str(a, sc_str_sub(option, end + 1, option.n)).p : "";
        word.failed |= !*ret;
    }
    const bool has_failed = word.failed;
    sc_buf_free(&word);
    return has_failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *from_machine(struct sc_arena *a, const char *name, const char **ret) {
    char strings[ACCOUNT_BYTES], directory[PATH_MAX];
    struct passwd entry, *account = NULL;
    struct utsname system = {0};
    (void)uname(&system);
    if (sc_str_starts(sc_str_c(name), SC_STR("user.")) &&
        getpwuid_r(getuid(), &entry, strings, sizeof strings, &account))
        account = NULL;
    const char *const properties[][2] = {
        {"file.encoding", "UTF-8"},
        {"file.separator", "/"},
        {"java.io.tmpdir", "/tmp"},
        {"line.separator", "\n"},
        {"os.arch", strcmp(system.machine, "x86_64") ? system.machine : "amd64"},
        {"os.name", system.sysname},
        {"os.version", system.release},
        {"path.separator", ":"},
        {"SPARK_SUBMIT", "true"},
        {"user.dir", getcwd(directory, sizeof directory)},
        {"user.home", account ? account->pw_dir : getenv("HOME")},
        {"user.name", account ? account->pw_name : "?"},
    };
    for (size_t i = 0; i < SC_COUNTOF(properties); i++)
        if (!strcmp(name, properties[i][0]) && properties[i][1])
            SC_TRY_ALLOC(*ret = sc_arena_strdup(a, properties[i][1]));
    return NULL;
}

struct sc_error *sc_system_property(struct sc_arena *a, const struct sc_conf *c, const char *name, const char **ret) {
    while (c->below) /* SET changes no system property */
        c = c->below;
    const char *const options[] = {getenv("JAVA_TOOL_OPTIONS"), getenv("SPARK_SUBMIT_OPTS"),
                                   sc_conf_get(c, "spark.driver.defaultJavaOptions"),
                                   sc_conf_get(c, "spark.driver.extraJavaOptions")};
    *ret = sc_str_starts(sc_str_c(name), SC_STR("spark.")) ? sc_map_get(&c->values, sc_str_c(name)) : NULL;
    if (*ret)
        return NULL;
    SC_TRY(from_machine(a, name, ret));
    for (size_t i = 0; i < SC_COUNTOF(options); i++)
        SC_TRY(from_options(a, options[i], name, ret));
    return NULL;
}
