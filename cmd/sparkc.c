/* The command table's dispatch, and what every subcommand shares. */
#include "sparkc.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>

#include "cmd.h"
#include "jvm/launch.h"
#include "roles/common/conf/security/redact.h"

struct command {
    const char *name;
    int (*run)(int argc, char **argv);
    bool hidden;
    const char *help;
};

static const struct command commands[] = {
#define SC_COMMAND(name, fn, hidden, help) {name, fn, hidden, help},
#include "commands.def"
#undef SC_COMMAND
};

static void print_help(FILE *to) {
    fputs("usage: sparkc COMMAND [OPTIONS]\n\n", to);
    for (size_t i = 0; i < SC_COUNTOF(commands); i++)
        if (!commands[i].hidden) fprintf(to, "  %-10s %s\n", commands[i].name, commands[i].help);
    fputs("\nRun `sparkc COMMAND --help` for the options of a command.\n", to);
}

/* Without this the first files and sockets opened would take the places of what the caller had closed, and get our output. */
static void hold_standard_places(void) {
    for (int fd = 0; fd <= 2; fd++)
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", fd ? O_RDONLY : O_WRONLY) < 0) return; /* using them stays an error */
}

/* What was printed last may fail as late as here. */
static int finish(int status) {
    if (!fflush(stdout) && !ferror(stdout)) return status;
    if (!status) fprintf(stderr, "sparkc: cannot write to standard output: %s\n", strerror(errno));
    return status ? status : 1;
}

static int dispatch(const char *name, int argc, char **argv) {
    for (size_t i = 0; i < SC_COUNTOF(commands); i++)
        if (!strcmp(commands[i].name, name)) return finish(commands[i].run(argc, argv));
    fprintf(stderr, "sparkc: unknown command '%s'; see `sparkc --help`\n", name);
    return 2;
}

/* The subcommand that a link with the name of one of Spark's scripts stands for; NULL for any other name. */
static char *linked_command(const char *program) {
    static char links[][2][16] = {{"spark-submit", "submit"}, {"spark-sql", "sql"}, {"spark-pipelines", "pipelines"}, {"pyspark", "shell"}, {SC_SCALA_SHELL, "shell"}};
    const char *slash = strrchr(program, '/');
    for (size_t i = 0; i < SC_COUNTOF(links); i++)
        if (!strcmp(slash ? slash + 1 : program, links[i][0])) return links[i][1];
    return NULL;
}

/* As a JVM does: the usual soft limit of 1,024 exists for select(), and is too low for a cluster's connections. Some containers have a hard
 * limit of a billion, which would stall a child that closes every possible descriptor. */
static void raise_descriptor_limit(void) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
    limit.rlim_cur = SC_MAX(limit.rlim_cur, SC_MIN(limit.rlim_max, (rlim_t)1 << 20));
    (void)setrlimit(RLIMIT_NOFILE, &limit); /* most jobs fit the old limit too */
}

int sparkc_main(int argc, char **argv) {
    hold_standard_places();
    raise_descriptor_limit();
    char *linked = argc ? linked_command(argv[0]) : NULL;
    if (linked && (argc != 2 || strcmp(argv[1], "--version") != 0)) {
        static char scala[] = SC_SCALA_SHELL;
        argv[0] = strcmp(basename(argv[0]), scala) ? linked : scala;
        return dispatch(linked, argc, argv);
    }
    if (argc < 2) {
        print_help(stderr);
        return 2;
    }
    const char *name = argv[1];
    if (!strcmp(name, "help") && argc > 2) {
        char option[] = "--help", *words[] = {argv[2], option, NULL};
        return dispatch(argv[2], 2, words);
    }
    if (!strcmp(name, "--help") || !strcmp(name, "-h") || !strcmp(name, "help")) {
        print_help(stdout);
        return finish(0);
    }
    return dispatch(strcmp(name, "--version") ? name : "version", argc - 1, argv + 1);
}

const char *sc_cmd_about(const char *cmd) {
    for (size_t i = 0; i < SC_COUNTOF(commands); i++)
        if (!strcmp(commands[i].name, cmd)) return commands[i].help;
    return "";
}

int sc_cmd_usage(const char *cmd, const char *fmt, ...) {
    va_list ap;
    fprintf(stderr, "sparkc %s: ", cmd);
    va_start(ap, fmt);
    vfprintf(stderr, fmt, ap);
    va_end(ap);
    fprintf(stderr, "; see `sparkc %s --help`\n", cmd);
    return 2;
}

/* Back to the first byte of a UTF-8 character. */
static size_t char_start(const char *s, size_t at) {
    while (at > 0 && ((unsigned char)s[at] & 0xc0) == 0x80) at--;
    return at;
}

/* The line of the statement that holds the place, with a caret below its first character; of a long line only what is around it. */
static void print_place(const struct sc_error *e) {
    enum { AROUND = 100 }; /* bytes */
    char *q = strdup(e->query);
    if (!q) return;
    sc_redact_text(q);
    size_t n = strlen(q), at = SC_MIN(e->at.start, n), from = at, to = at;
    while (from > 0 && q[from - 1] != '\n' && q[from - 1] != '\r') from--;
    while (to < n && q[to] != '\n' && q[to] != '\r') to++;
    bool cut_front = at - from > 2 * AROUND, cut_back = to - at > 2 * AROUND;
    if (cut_front) from = char_start(q, at - AROUND);
    if (cut_back) to = char_start(q, at + AROUND);
    fprintf(stderr, "%s%.*s%s\n%s", cut_front ? "…" : "", (int)(to - from), q + from, cut_back ? "…" : "", cut_front ? " " : "");
    for (size_t i = from; i < at; i++)
        if (((unsigned char)q[i] & 0xc0) != 0x80) fputc(q[i] == '\t' ? '\t' : ' ', stderr);
    fputs("^\n", stderr);
    free(q);
}

int sc_cmd_fail(struct sc_error *e) {
    char text[4096];
    for (const struct sc_error *c = e; c; c = c->cause) {
        sc_error_message(c, text, sizeof text);
        const char *lead = c == e ? "" : "  Caused by: ";
        if (c->cls == SC_E_USER_RAISED_BARE) fprintf(stderr, "%s%s\n", lead, text);
        else fprintf(stderr, "%s[%s] %s SQLSTATE: %s\n", lead, sc_error_name(c), text, sc_error_sqlstate(c));
        if (c->at.set && c->query) print_place(c);
    }
    sc_error_free(e);
    return 1;
}
