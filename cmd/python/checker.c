#include "checker.h"

#include <errno.h>
#include <limits.h>
#include <sys/mman.h>
#include <unistd.h>

#include "launch.h"
#include "roles/executor/jvm/runtime.h"

#define BOOTSTRAP "sparkc_check/bootstrap.py"

static bool write_field(int fd, const char *text) {
    return dprintf(fd, "%s%c", text, 0) >= 0;
}

/* Paths and texts, each followed by a NUL. */
static struct sc_error *write_sources(int fd, const char **ret_bootstrap) {
    const char *path = NULL;
    const char *text = NULL;
    for (size_t i = 0; sc_python_file(i, &path, &text); i++) {
        if (!write_field(fd, path) || !write_field(fd, text))
            return sc_error_io("write", "the checker's sources to memory");
        if (!strcmp(path, BOOTSTRAP))
            *ret_bootstrap = text;
    }
    if (!write_field(fd, "sparkc-refusals.properties") || !write_field(fd, sc_jvm_refusals()))
        return sc_error_io("write", "the checker's sources to memory");
    return NULL;
}

static struct sc_error *become_python(struct sc_arena *a, int fd, const struct sc_python_check *check) {
    char binary[PATH_MAX];
    const char *bootstrap = "";
    if (!realpath("/proc/self/exe", binary))
        return sc_error_io("resolve", "/proc/self/exe");
    SC_TRY(write_sources(fd, &bootstrap));
    const char *chosen = getenv("PYSPARK_PYTHON");
    const char *python = chosen && *chosen ? chosen : sc_python_default_interpreter(a, binary);
    SC_TRY_ALLOC(python);
    /* Isolated and without site, it imports nothing from the project, PYTHONPATH or an environment's .pth files. */
    const char *front[] = {python,
                           "-ISB",
                           "-c",
                           bootstrap,
                           SC_F("%d", fd),
                           binary,
                           check->as_json ? "json" : "text",
                           SC_F("%zu", check->n_excluded)};
    const char **argv = SC_NEW_N(a, const char *, SC_COUNTOF(front) + check->n_excluded + check->n_paths + 1);
    SC_TRY_ALLOC(argv);
    size_t n = 0;
    for (size_t i = 0; i < SC_COUNTOF(front); i++)
        argv[n++] = front[i];
    for (size_t i = 0; i < check->n_excluded; i++)
        argv[n++] = check->excluded[i];
    for (size_t i = 0; i < check->n_paths; i++)
        argv[n++] = check->paths[i];
    argv[n] = NULL;
    execvp(python, (char *const *)(void *)argv);
    return SC_ERR(IO, {"action", "run"}, {"path", python},
                  {"reason", SC_F("%s; set PYSPARK_PYTHON to Python 3.9 or later", strerror(errno))});
}

struct sc_error *sc_python_exec_checker(const struct sc_python_check *check) {
    struct sc_arena mem = {0};
    const int fd = memfd_create("sparkc_check", 0);
    if (fd < 0)
        return sc_error_io("create", "a file in memory");
    struct sc_error *e = become_python(&mem, fd, check);
    close(fd);
    sc_arena_free(&mem);
    return e;
}
