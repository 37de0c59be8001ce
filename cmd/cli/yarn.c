/* sparkc yarn-master, yarn-executor and yarn-tokens: they run in containers of YARN only. */
#include "cmd/api/warnings.h"
#include "cmd/cmd.h"
#include "roles/driver/cluster/yarn/run.h"

static int refuse_arguments(const char *command) {
    return sc_cmd_usage(command, "internal command started by YARN; expected no arguments");
}

int sc_cmd_yarn_master(int argc, char **argv) {
    int status = 0;
    if (argc != 1)
        return refuse_arguments(argv[0]);
    struct sc_error *e = sc_yarn_master_run(&status);
    return e ? sc_cmd_fail(e) : status;
}

int sc_cmd_yarn_executor(int argc, char **argv) {
    return argc == 1 ? sc_cmd_fail(sc_yarn_executor_run()) : refuse_arguments(argv[0]);
}

int sc_cmd_yarn_tokens(int argc, char **argv) {
    struct sc_warnings *warnings = NULL;
    if (argc != 1)
        return refuse_arguments(argv[0]);
    struct sc_error *e = sc_warnings_new(stderr, &warnings);
    e = e ? e : sc_yarn_tokens_run(sc_warnings_sink(warnings));
    sc_warnings_free(warnings);
    return sc_cmd_fail(e);
}
