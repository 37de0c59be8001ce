#include "runtime.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "java_files.h"
#include "net/daemon/output.h"
#include "roles/common/conf/java.h"
#include "roles/common/proto/artifacts.h"
#include "roles/common/storage/storage.h"

#define CLIENT_JAR "jars/connect-repl/spark-connect-client-jvm_2.13-*.jar"
#define RELEASES "Spark 4.0 to 4.3"
#define LAST_MINOR '3'
#define LOOKUP_TIMEOUT_MS 60000
#define BUILD_TIMEOUT_MS 300000
#define OUTPUT_BYTES_MAX ((size_t)1 << 20)
#define SHOWN_BYTES_MAX 1500
#define KEY_CHARS 24

#define INSTALL_JAVA "Install a JDK 17 or later, such as the package default-jdk-headless, or set JAVA_HOME to one."
#define INSTALL_SPARK \
    "Install pyspark 4 (not pyspark-client), and name its Python in PYSPARK_PYTHON; or set SPARK_HOME to a Spark 4."

struct lookup {
    struct sc_arena *a;
    const struct sc_jvm_request *r;
    char java[PATH_MAX], home[PATH_MAX], client_jar[PATH_MAX];
};

static struct sc_error *unusable(const struct lookup *l, const char *reason, const char *remedy) {
    return SC_ERR(JAVA_SETUP, {"host", l->r->host}, {"reason", reason}, {"remedy", remedy});
}

/* NULL if it is empty. */
static const char *variable(const struct lookup *l, const char *name) {
    const size_t n = strlen(name);
    for (const char *const *v = l->r->environment; *v; v++)
        if (!strncmp(*v, name, n) && (*v)[n] == '=')
            return (*v)[n + 1] ? *v + n + 1 : NULL;
    return NULL;
}

/* ---- Java and Spark ---- */

static bool is_java(struct lookup *l, struct sc_str directory, const char *rest) {
    const char *path = sc_arena_printf(l->a, SC_STR_FMT "%s", SC_STR_ARG(directory), rest);
    return path && !access(path, X_OK) && realpath(path, l->java);
}

static struct sc_error *find_java(struct lookup *l) {
    const char *home = variable(l, "JAVA_HOME"), *path = variable(l, "PATH");
    if (home)
        return is_java(l, sc_str_c(home), "/bin/java")
                   ? NULL
                   : unusable(l, SC_F("JAVA_HOME is %.150s, which has no bin/java", home), INSTALL_JAVA);
    for (const char *p = path ? path : "/usr/bin"; *(p += strspn(p, ":")); p += strcspn(p, ":"))
        if (is_java(l, (struct sc_str){p, strcspn(p, ":")}, "/java"))
            return NULL;
    return unusable(l, "there is no java in PATH", INSTALL_JAVA);
}

static bool is_spark(struct lookup *l, const char *home) {
    struct sc_buf pattern = {0};
    glob_t found = {0};
    if (!home || !*home || !realpath(home, l->home))
        return false;
    for (const char *p = l->home; *p; p++)
        sc_put_fmt(&pattern, strchr("*?[\\", *p) ? "\\%c" : "%c", *p);
    sc_put_fmt(&pattern, "/%s", CLIENT_JAR); /* it leaves a NUL after the text */
    const bool is = !pattern.failed && !glob((const char *)pattern.p, 0, NULL, &found);
    if (is)
        snprintf(l->client_jar, sizeof l->client_jar, "%s", found.gl_pathv[0]);
    globfree(&found);
    sc_buf_free(&pattern);
    return is;
}

static struct sc_error *find_spark(struct lookup *l) {
    static const char where[] = "import importlib.util as u;s=u.find_spec('pyspark');"
                                "print(s.submodule_search_locations[0] if s else '',end='')";
    if (is_spark(l, l->r->home) || is_spark(l, variable(l, "SPARK_HOME")))
        return NULL;
    const char *const words[] = {l->r->python, "-c", where, NULL};
    struct sc_buf output = {.limit = OUTPUT_BYTES_MAX};
    (void)sc_command_run(&(struct sc_command){words, l->r->environment, false, LOOKUP_TIMEOUT_MS, l->r->cancel},
                         &output);
    sc_put_u8(&output, 0);
    const bool is_found = !output.failed && is_spark(l, (const char *)output.p);
    sc_buf_free(&output);
    SC_TRY(sc_cancel_check(l->r->cancel));
    return is_found ? NULL
                    : unusable(l, SC_F("neither SPARK_HOME nor the pyspark of %.100s has Spark's jars", l->r->python),
                               INSTALL_SPARK);
}

/* contrib/java replaces methods of these jars, so another release could compile and then go wrong. */
static struct sc_error *check_release(const struct lookup *l) {
    const char *release = strstr(strrchr(l->client_jar, '/'), "_2.13-") + strlen("_2.13-");
    if (!strncmp(release, "4.", 2) && release[2] >= '0' && release[2] <= LAST_MINOR && release[3] == '.')
        return NULL;
    return unusable(
        l, SC_F("%.150s has the jars of Spark %.*s", l->home, (int)(strlen(release) - strlen(".jar")), release),
        "sparkc knows those of " RELEASES ": install such a pyspark, or set SPARK_HOME to such a Spark.");
}

/* ---- the cache ---- */

static void hash_text(crypto_generichash_state *hash, const char *text) {
    crypto_generichash_update(hash, (const unsigned char *)text, strlen(text) + 1);
}

/* An upgrade in place changes the time. */
static void hash_file(crypto_generichash_state *hash, const char *path) {
    struct stat s = {0};
    (void)stat(path, &s);
    hash_text(hash, path);
    hash_text(hash, SC_F("%jd %jd", (intmax_t)s.st_size, (intmax_t)s.st_mtime));
}

static struct sc_artifact_digest key_of(const struct lookup *l) {
    crypto_generichash_state hash;
    sc_artifact_digest_begin(&hash);
    for (size_t i = 0; i < SC_COUNTOF(java_files); i++)
        hash_text(&hash, java_files[i].text);
    hash_file(&hash, l->java);
    hash_file(&hash, l->client_jar);
    return sc_artifact_digest_end(&hash);
}

static struct sc_error *make_directories(const char *path, size_t n) {
    const struct sc_storage *local = sc_storage_local();
    return local->make_dir(local->self, (struct sc_str){path, n});
}

/* Code is run from it, so nobody else may be able to write there. */
static const char *cache_directory(const struct lookup *l) {
    const char *cache = variable(l, "XDG_CACHE_HOME"), *home = variable(l, "HOME");
    const char *path = cache  ? sc_arena_printf(l->a, "%s/sparkc/jvm", cache)
                       : home ? sc_arena_printf(l->a, "%s/.cache/sparkc/jvm", home)
                              : NULL;
    struct stat s;
    if (!path || *path != '/' || strchr(path, ':'))
        return l->r->scratch;
    sc_error_free(make_directories(path, strlen(path) - strlen("/jvm")));
    (void)mkdir(path, 0700);
    const bool is_ours = !stat(path, &s) && s.st_uid == geteuid() && !(s.st_mode & (S_IWGRP | S_IWOTH));
    return is_ours && !access(path, W_OK) ? path : l->r->scratch;
}

/* ---- compiling ---- */

static struct sc_error *write_source(const struct lookup *l, const char *directory, size_t i) {
    const char *path = sc_arena_printf(l->a, "%s/sources/%s", directory, java_files[i].path);
    SC_TRY_ALLOC(path);
    SC_TRY(make_directories(path, (size_t)(strrchr(path, '/') - path)));
    FILE *f = fopen(path, "we");
    if (!f)
        return sc_error_io("create", path);
    const bool is_written = fputs(java_files[i].text, f) >= 0;
    return !fclose(f) && is_written ? NULL : sc_error_io("write", path);
}

static struct sc_error *build_failure(const struct lookup *l, struct sc_command_end end, struct sc_str output) {
    SC_TRY(sc_cancel_check(l->r->cancel));
    output = sc_str_sub(sc_str_trim(output), 0, SHOWN_BYTES_MAX);
    const char *reason =
        sc_arena_printf(l->a, "%s cannot compile sparkc's Java classes against %s: %s" SC_STR_FMT, l->java,
                        l->client_jar, end.failure ? strerror(end.failure) : "\n", SC_STR_ARG(output));
    SC_TRY_ALLOC(reason);
    return unusable(l, reason, "They require a JDK 17 or later, not only a JRE, and the jars of " RELEASES ".");
}

/* contrib/java/Build.java renames `work` to `target`, unless another process was first. */
static struct sc_error *build_in(const struct lookup *l, const char *work, const char *target) {
    for (size_t i = 0; i < SC_COUNTOF(java_files); i++)
        SC_TRY(write_source(l, work, i));
    const char *program = sc_arena_printf(l->a, "%s/sources/Build.java", work);
    SC_TRY_ALLOC(program);
    const char *const words[] = {
        l->java, "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", program, work, l->client_jar, target, NULL};
    struct sc_buf output = {.limit = OUTPUT_BYTES_MAX};
    const struct sc_command_end end =
        sc_command_run(&(struct sc_command){words, l->r->environment, true, BUILD_TIMEOUT_MS, l->r->cancel}, &output);
    struct sc_error *e =
        end.failure || end.status ? build_failure(l, end, (struct sc_str){(const char *)output.p, output.n}) : NULL;
    sc_buf_free(&output);
    return e;
}

static struct sc_error *build(const struct lookup *l, const char *target) {
    const struct sc_storage *local = sc_storage_local();
    char *work = sc_arena_printf(l->a, "%s.XXXXXX", target);
    SC_TRY_ALLOC(work);
    if (!mkdtemp(work))
        return sc_error_io("create", work);
    struct sc_error *e = build_in(l, work, target);
    sc_error_free(local->remove(local->self, sc_str_c(work)));
    return e;
}

/* ---- the command ---- */

static struct sc_error *add_word(struct sc_arena *a, struct sc_jvm_command *c, const char *word) {
    return word && sc_vec_push(a, &c->words, word) ? NULL : sc_error_no_memory();
}

static struct sc_error *add_options(struct sc_arena *a, struct sc_jvm_command *c, struct sc_str options) {
    for (options = sc_str_trim(options); options.n;) {
        struct sc_buf word = {0};
        sc_java_take_option(&options, &word);
        const char *copy = sc_buf_detach(&word, a).p;
        if (!copy || *copy)
            SC_TRY(add_word(a, c, copy));
    }
    return NULL;
}

static bool names_collector(struct sc_str options) {
    for (const char *p = options.p, *end = p + options.n; p && (p = memmem(p, (size_t)(end - p), "+Use", 4)); p++) {
        size_t n = 0;
        while (p + n < end && (p[n] == '+' || isalnum((unsigned char)p[n])))
            n++;
        if (sc_str_ends((struct sc_str){p, n}, SC_STR("GC")))
            return true;
    }
    return false;
}

/* The JVM refuses a second collector, and warns of huge pages that the kernel does not offer. */
static struct sc_error *add_tuning(const struct lookup *l, struct sc_jvm_command *c) {
    static const char *const variables[] = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"};
    bool has_collector = names_collector(l->r->options);
    char mode[64] = "";
    for (size_t i = 0; i < SC_COUNTOF(variables); i++)
        has_collector |= names_collector(sc_str_c(variable(l, variables[i])));
    if (!has_collector)
        SC_TRY(add_word(l->a, c, "-XX:+UseParallelGC"));
    FILE *f = fopen("/sys/kernel/mm/transparent_hugepage/enabled", "re");
    const bool is_on_request = f && fgets(mode, sizeof mode, f) && strstr(mode, "[madvise]");
    if (f)
        (void)fclose(f);
    return is_on_request ? add_word(l->a, c, "-XX:+UseTransparentHugePages") : NULL;
}

struct sc_error *sc_jvm_command(struct sc_arena *a, const struct sc_jvm_request *request, struct sc_jvm_command *ret) {
    struct lookup *l = SC_NEW(a, struct lookup);
    SC_TRY_ALLOC(l);
    l->a = a;
    l->r = request;
    SC_TRY(find_java(l));
    SC_TRY(find_spark(l));
    SC_TRY(check_release(l));
    const char *cache = cache_directory(l);
    if (!cache)
        return unusable(l, "there is no directory for compiled classes", "Set HOME or XDG_CACHE_HOME.");
    const char *directory = sc_arena_printf(a, "%s/%.*s", cache, KEY_CHARS, key_of(l).text);
    SC_TRY_ALLOC(directory);
    if (utimensat(AT_FDCWD, directory, NULL, 0)) /* a build removes those that have long been unused */
        SC_TRY(build(l, directory));
    *ret = (struct sc_jvm_command){.home = l->home, .directory = directory};
    SC_TRY(add_word(a, ret, l->java));
    SC_TRY(add_word(a, ret, sc_arena_printf(a, "@%s/%s.options", directory, request->role)));
    SC_TRY(add_tuning(l, ret));
    return add_options(a, ret, request->options);
}

const char *sc_jvm_refusals(void) {
    for (size_t i = 0; i < SC_COUNTOF(java_files); i++)
        if (!strcmp(java_files[i].path, "sparkc-refusals.properties"))
            return java_files[i].text;
    return "";
}
