#include "launch.h"

#include <errno.h>
#include <unistd.h>

#include "base/vec.h"
#include "cmd/api/hadoop.h"
#include "cmd/api/program.h"
#include "python_files.h"

struct launch {
    const struct sc_python_launch *options;
    struct sc_user_program base;
    SC_VEC(const char *) argv;
};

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
            SC_TRY(sc_user_program_write(&l->base, python_files[i].path, python_files[i].text,
                                         strlen(python_files[i].text)));
    for (size_t i = 0; i < SC_COUNTOF(python_bytecode);
         i++) /* compiling would take a sixth of a short program's time */
        SC_TRY(
            sc_user_program_write(&l->base, python_bytecode[i].path, python_bytecode[i].bytes, python_bytecode[i].n));
    return sc_user_program_write_settings(&l->base);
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
    const char *chosen[] = {sc_conf_get(l->base.conf, "spark.pyspark.driver.python"),
                            sc_conf_get(l->base.conf, "spark.pyspark.python"), variable("PYSPARK_DRIVER_PYTHON"),
                            variable("PYSPARK_PYTHON")};
    for (size_t i = 0; i < SC_COUNTOF(chosen); i++)
        if (chosen[i])
            return chosen[i];
    return sc_python_default_interpreter(&l->base.mem, l->base.binary);
}

static struct sc_error *add_argument(struct launch *l, const char *word) {
    SC_TRY_ALLOC(word);
    SC_TRY_ALLOC(sc_vec_push(&l->base.mem, &l->argv, word));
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
        SC_TRY(add_argument(l, sc_arena_strndup(&l->base.mem, p, strcspn(p, " \t"))));
    return NULL;
}

/* A remote program runs from a copy in a directory of its own, since Python imports from there first. */
static struct sc_error *add_program(struct launch *l, const char *path) {
    if (sc_is_remote_path(path))
        SC_TRY(sc_user_program_download(&l->base, path, "program", &path));
    return add_argument(l, path);
}

static struct sc_error *make_arguments(struct launch *l) {
    SC_TRY(add_argument(l, find_interpreter(l)));
    if (!l->options->argv)
        SC_TRY(add_shell_arguments(l));
    for (char **word = l->options->argv; word && *word; word++)
        SC_TRY(word == l->options->argv ? add_program(l, *word) : add_argument(l, *word));
    const char *end = NULL;
    SC_TRY_ALLOC(sc_vec_push(&l->base.mem, &l->argv, end));
    return NULL;
}

static struct sc_error *export(const char *name, const char *value, bool overwrite) {
    return value && !setenv(name, value, overwrite) ? NULL : sc_error_no_memory();
}

static struct sc_error *make_environment(struct launch *l) {
    const char *dir = l->base.scratch.path, *path = variable("PYTHONPATH"), *startup = variable("PYTHONSTARTUP");
    path = sc_arena_printf(&l->base.mem, "%s/site:%s%s%s", dir, dir, path ? ":" : "", path ? path : "");
    SC_TRY(export("PYTHONPATH", path, true));
    SC_TRY(export("SPARKC_CLEANUP_PID", sc_arena_printf(&l->base.mem, "%d", (int)l->base.cleanup), true));
    SC_TRY(export("PYTHONHASHSEED", "0", false)); /* both as spark-submit does */
    SC_TRY(export("PYTHONUNBUFFERED", "YES", false));
    if (l->options->argv)
        return NULL;
    SC_TRY(export("OLD_PYTHONSTARTUP", startup ? startup : "", true));
    return export("PYTHONSTARTUP", sc_arena_printf(&l->base.mem, "%s/site/sparkc_startup.py", dir), true);
}

static struct sc_error *become_python(struct launch *l) {
    SC_TRY(unpack(l));
    SC_TRY(make_arguments(l));
    SC_TRY(make_environment(l));
    execvp(l->argv.v[0], (char *const *)(uintptr_t)l->argv.v);
    return SC_ERR(IO, {"action", "run"}, {"path", l->argv.v[0]},
                  {"reason", SC_F("%s; set PYSPARK_PYTHON to a Python that has pyspark", strerror(errno))});
}

struct sc_error *sc_python_exec(struct sc_conf *conf, const struct sc_python_launch *options) {
    struct launch l = {.options = options};
    struct sc_error *e = sc_user_program_begin(&l.base, conf, options->default_name, options->remote);
    if (!e)
        e = become_python(&l);
    sc_user_program_abort(&l.base);
    return e;
}
