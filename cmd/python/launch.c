#include "launch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/vec.h"
#include "cmd/api/hadoop.h"
#include "cmd/api/scratch.h"
#include "net/daemon/child.h"
#include "python_files.h"

#define CLEANUP_SIGNAL SIGUSR1 /* contrib/python/sparkc/launch.py sends it too */

struct launch {
    const struct sc_python_launch *options;
    struct sc_arena mem;
    struct sc_conf *conf;
    struct sc_scratch scratch;
    pid_t pid; /* of this process, which becomes Python */
    char binary[PATH_MAX];
    SC_VEC(const char *) argv;
};

static struct sc_error *failed(const char *action, const char *path) {
    return SC_ERR(IO, {"action", action}, {"path", path}, {"reason", strerror(errno)});
}

/* ---- settings ---- */

static struct sc_error *set(struct sc_conf *c, const char *key, const char *value, const char *source) {
    return value ? sc_conf_set(c, sc_str_c(key), sc_str_c(value), source) : NULL;
}

static struct sc_error *resolve_settings(struct launch *l) {
    if (!sc_conf_str(l->conf, SC_K_APP_NAME))
        SC_TRY(set(l->conf, "spark.app.name", l->options->default_name, "the application's name"));
    return set(l->conf, "spark.remote", l->options->remote, "--remote");
}

/* ---- the scratch directory ---- */

static struct sc_error *make_scratch(struct launch *l) {
    const char *dirs = sc_conf_str(l->conf, SC_K_LOCAL_DIR);
    struct sc_str first = sc_str_trim((struct sc_str){dirs, strcspn(dirs, ",")});
    const char *parent = sc_arena_strndup(&l->mem, first.p, first.n);
    char *absolute = sc_arena_alloc(&l->mem, PATH_MAX); /* the program may change its directory */
    SC_TRY_ALLOC(parent);
    SC_TRY_ALLOC(absolute);
    if (!realpath(parent, absolute))
        return failed("create a directory in spark.local.dir", parent);
    if (strchr(absolute, ':'))
        return SC_ERR(IO, {"action", "unpack Python files in spark.local.dir"}, {"path", absolute},
                      {"reason", "PYTHONPATH cannot hold a path with a colon"});
    return sc_scratch_make(&l->mem, absolute, &l->scratch);
}

static struct sc_error *write_file(struct launch *l, const char *name, const void *bytes, size_t n) {
    char *path = sc_arena_printf(&l->mem, "%s/%s", l->scratch.path, name);
    SC_TRY_ALLOC(path);
    for (char *slash = path + strlen(l->scratch.path); (slash = strchr(slash + 1, '/')); *slash = '/') {
        *slash = 0;
        if (mkdir(path, 0700) && errno != EEXIST)
            return failed("create", path);
    }
    FILE *f = fopen(path, "wxe");
    if (!f)
        return failed("create", path);
    bool written = !n || fwrite(bytes, 1, n, f) == n;
    return fclose(f) == 0 && written ? NULL : failed("write", path);
}

/* Settings may be secrets, so they travel in a file: keys and values, each followed by a NUL. */
static struct sc_error *write_settings(struct launch *l) {
    struct sc_buf text = {0};
    for (uint32_t i = 0; i < l->conf->values.n; i++) {
        const struct sc_map_entry *setting = &l->conf->values.entries[i];
        if (!setting->value)
            continue;
        sc_put_bytes(&text, setting->key.p, setting->key.n);
        sc_put_u8(&text, 0);
        sc_put_bytes(&text, setting->value, strlen(setting->value) + 1);
    }
    struct sc_error *e = text.failed ? sc_error_no_memory() : write_file(l, "settings", text.p, text.n);
    sc_buf_free(&text);
    return e;
}

bool sc_python_file(size_t i, const char **ret_path, const char **ret_text) {
    if (i >= SC_COUNTOF(python_files))
        return false;
    *ret_path = python_files[i].path;
    *ret_text = python_files[i].text;
    return true;
}

static struct sc_error *unpack(struct launch *l) {
    for (size_t i = 0; i < SC_COUNTOF(python_files); i++)
        if (!sc_str_starts(sc_str_c(python_files[i].path), SC_STR("sparkc_check/")))
            SC_TRY(write_file(l, python_files[i].path, python_files[i].text, strlen(python_files[i].text)));
    return write_settings(l);
}

/* All signals are blocked. It keeps standard error open, so that whoever reads that to its end finds nothing left. */
static int clean_up_afterwards(void *arg) {
    struct launch *l = arg;
    sigset_t wanted;
    sigemptyset(&wanted);
    sigaddset(&wanted, CLEANUP_SIGNAL);
    for (siginfo_t info; getppid() == l->pid;)
        if (sigwaitinfo(&wanted, &info) > 0 && info.si_pid == l->pid)
            break;
    sc_scratch_remove(&l->scratch, false);
    return 0;
}

static struct sc_error *start_cleanup(struct launch *l, pid_t *ret) {
    const struct sc_child cleanup = {
        .descriptors = SC_CHILD_MAP(SC_CHILD_CLOSED, SC_CHILD_CLOSED),
        .keeps_other_descriptors = true, /* the scratch directory's lock */
        .group = SC_CHILD_NEW_SESSION,   /* a SIGKILL for the process group must not reach it */
        .signals = SC_CHILD_KEEP_SIGNALS,
        .parent_death_signal = CLEANUP_SIGNAL,
    };
    sigset_t all, before;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, &before);
    errno = sc_child_fork(&cleanup, clean_up_afterwards, l, ret);
    struct sc_error *e = errno ? failed("start a process to remove", l->scratch.path) : NULL;
    sigprocmask(SIG_SETMASK, &before, NULL);
    return e;
}

/* ---- the interpreter ---- */

static const char *variable(const char *name) {
    const char *value = getenv(name);
    return value && *value ? value : NULL;
}

const char *sc_python_default_interpreter(struct sc_arena *a, const char *binary) {
    /* Installed from a wheel, the binary uses the virtual environment that it is in, activated or not. */
    int n = (int)(strrchr(binary, '/') - binary);
    const char *marker = sc_arena_printf(a, "%.*s/../pyvenv.cfg", n, binary);
    if (!marker)
        return NULL;
    return access(marker, F_OK) ? "python3" : sc_arena_printf(a, "%.*s/python3", n, binary);
}

/* In Spark's order. NULL: out of memory. */
static const char *find_interpreter(struct launch *l) {
    const char *chosen[] = {sc_conf_get(l->conf, "spark.pyspark.driver.python"),
                            sc_conf_get(l->conf, "spark.pyspark.python"), variable("PYSPARK_DRIVER_PYTHON"),
                            variable("PYSPARK_PYTHON")};
    for (size_t i = 0; i < SC_COUNTOF(chosen); i++)
        if (chosen[i])
            return chosen[i];
    return sc_python_default_interpreter(&l->mem, l->binary);
}

static struct sc_error *add_argument(struct launch *l, const char *word) {
    SC_TRY_ALLOC(word);
    SC_TRY_ALLOC(sc_vec_push(&l->mem, &l->argv, word));
    return NULL;
}

static struct sc_error *add_shell_arguments(struct launch *l) {
    const char *options = variable("PYSPARK_DRIVER_PYTHON_OPTS"), *slash = strrchr(l->argv.v[0], '/');
    bool plain = sc_str_starts(sc_str_c(slash ? slash + 1 : l->argv.v[0]), SC_STR("python"));
    if (plain && l->options->ipython) {
        SC_TRY(add_argument(l, "-m"));
        SC_TRY(add_argument(l, "IPython"));
    } else if (plain && !options) {
        SC_TRY(add_argument(l, "-iq")); /* without -i, piped input would not get the session */
    }
    for (const char *p = options; p && *(p += strspn(p, " \t")); p += strcspn(p, " \t"))
        SC_TRY(add_argument(l, sc_arena_strndup(&l->mem, p, strcspn(p, " \t"))));
    return NULL;
}

/* A remote program runs from a copy in a directory of its own, since Python imports from there first. */
static struct sc_error *add_program(struct launch *l, const char *path) {
    struct sc_buf text = {0};
    if (!sc_is_remote_path(path))
        return add_argument(l, path);
    const char *name = sc_arena_printf(&l->mem, "program%s", strrchr(path, '/'));
    SC_TRY_ALLOC(name);
    struct sc_error *e = sc_remote_fetch(l->conf, path, &text);
    if (!e)
        e = write_file(l, name, text.p, text.n);
    sc_buf_free(&text);
    return e ? e : add_argument(l, sc_arena_printf(&l->mem, "%s/%s", l->scratch.path, name));
}

static struct sc_error *make_arguments(struct launch *l) {
    SC_TRY(add_argument(l, find_interpreter(l)));
    if (!l->options->argv)
        SC_TRY(add_shell_arguments(l));
    for (char **word = l->options->argv; word && *word; word++)
        SC_TRY(word == l->options->argv ? add_program(l, *word) : add_argument(l, *word));
    const char *end = NULL;
    SC_TRY_ALLOC(sc_vec_push(&l->mem, &l->argv, end));
    return NULL;
}

static struct sc_error *export(const char *name, const char *value, bool overwrite) {
    return value && !setenv(name, value, overwrite) ? NULL : sc_error_no_memory();
}

static struct sc_error *make_environment(struct launch *l, pid_t cleanup) {
    const char *dir = l->scratch.path, *path = variable("PYTHONPATH"), *startup = variable("PYTHONSTARTUP");
    path = sc_arena_printf(&l->mem, "%s/site:%s%s%s", dir, dir, path ? ":" : "", path ? path : "");
    SC_TRY(export("PYTHONPATH", path, true));
    SC_TRY(export("SPARKC_BINARY", l->binary, true));
    SC_TRY(export("SPARKC_LAUNCH_DIR", dir, true));
    SC_TRY(export("SPARKC_CLEANUP_PID", sc_arena_printf(&l->mem, "%d", (int)cleanup), true));
    SC_TRY(export("PYTHONHASHSEED", "0", false)); /* both as spark-submit does */
    SC_TRY(export("PYTHONUNBUFFERED", "YES", false));
    if (l->options->argv)
        return NULL;
    SC_TRY(export("OLD_PYTHONSTARTUP", startup ? startup : "", true));
    return export("PYTHONSTARTUP", sc_arena_printf(&l->mem, "%s/site/sparkc_startup.py", dir), true);
}

static struct sc_error *become_python(struct launch *l, pid_t *ret_cleanup) {
    if (!realpath("/proc/self/exe", l->binary))
        return failed("resolve", "/proc/self/exe");
    SC_TRY(resolve_settings(l));
    SC_TRY(make_scratch(l));
    SC_TRY(start_cleanup(l, ret_cleanup));
    SC_TRY(unpack(l));
    SC_TRY(make_arguments(l));
    SC_TRY(make_environment(l, *ret_cleanup));
    execvp(l->argv.v[0], (char *const *)(uintptr_t)l->argv.v);
    return SC_ERR(IO, {"action", "run"}, {"path", l->argv.v[0]},
                  {"reason", SC_F("%s; set PYSPARK_PYTHON to a Python that has pyspark", strerror(errno))});
}

struct sc_error *sc_python_exec(struct sc_conf *conf, const struct sc_python_launch *options) {
    struct launch l = {.options = options, .conf = conf, .scratch = {.lock = -1}, .pid = getpid()};
    pid_t cleanup = -1;
    struct sc_error *e = become_python(&l, &cleanup);
    if (cleanup > 0)
        sc_child_kill(cleanup);
    sc_scratch_remove(&l.scratch, false);
    sc_arena_free(&l.mem);
    return e;
}
