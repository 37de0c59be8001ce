/* One session for run.py: SC_PROGRAM=build/sparkc session KEY=VALUE ...
 *
 * Standard input has scripts, each ended by a NUL. The answer to each has three parts, each ended by a NUL: the rows as
 * `sparkc sql` prints them, the error that ended the script, and its warnings. */
#include <unistd.h>

#include "cmd/api/installation.h"
#include "cmd/api/statements.h"
#include "cmd/cmd.h"

/* In place of the library's, which finds no program beside the tests' library. */
const char *sc_find_binary(struct sc_arena *a) {
    const char *path = getenv("SC_PROGRAM");
    return path ? sc_arena_strdup(a, path) : NULL;
}

static void answer(struct sc_client *c, const char *script) {
    const struct sc_print to = {.rows = stdout};
    const struct sc_cancel cancel = {0};
    bool quit;
    struct sc_error *e = sc_statements_run(c, NULL, sc_str_c(script), &cancel, &to, &quit);
    putchar(0);
    fflush(stdout);
    if (e)
        sc_cmd_fail(e);
    putchar(0);
    for (const char *warning; (warning = sc_warnings_next(c->warnings));)
        puts(warning);
    putchar(0);
}

int main(int argc, char **argv) {
    struct sc_client c = {.keeps_warnings = true};
    struct sc_error *e = NULL;
    for (int i = 1; i < argc && !e; i++) {
        const size_t n = strcspn(argv[i], "=");
        e = sc_conf_set(&c.conf, (struct sc_str){argv[i], n}, sc_str_c(argv[i] + n + !!argv[i][n]), "restart");
    }
    e = e ? e : sc_client_start(&c, "logic");
    dup2(STDOUT_FILENO, STDERR_FILENO);
    char *script = NULL;
    for (size_t capacity = 0; !e && getdelim(&script, &capacity, 0, stdin) > 0;)
        answer(&c, script);
    free(script);
    sc_client_stop(&c, e != NULL);
    return e ? sc_cmd_fail(e) : 0;
}
