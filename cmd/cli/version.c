/* sparkc version */
#include "sparkc.h"

#include "cmd/cmd.h"
#include "commit.h"

const char *sparkc_version(void) { return SC_VERSION; }

int sc_cmd_version(int argc, char **argv) {
    if (argc > 1) return sc_cmd_usage(argv[0], "takes no arguments");
    printf("sparkc %s (commit %s)\n", sparkc_version(), SC_COMMIT);
    return 0;
}
