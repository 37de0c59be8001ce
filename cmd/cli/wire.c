/* sparkc wire */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include "cmd/cmd.h"
#include "daemons.h"
#include "net/gossip/wire.h"
#include "options.h"

int sc_cmd_wire(int argc, char **argv) {
    const char *near = NULL;
    const struct sc_opt opts[] = {{"--near", NULL, NULL, NULL, "use the next free port if this one is in use", &near}};
    int n, status = sc_cmd_options(argc, argv, "HOST PORT [--near]", opts, SC_COUNTOF(opts), &n), kind = 0;
    socklen_t size = sizeof kind;
    uint16_t port = 0;
    if (status >= 0) return status;
    if (n != 2) return sc_cmd_usage(argv[0], "expected a host and a port");
    if (!sc_cmd_port(argv[0], "PORT", argv[2], &port)) return 2;
    if (getsockopt(SC_WIRE_FD, SOL_SOCKET, SO_TYPE, &kind, &size) != 0 || kind != SOCK_SEQPACKET)
        return sc_cmd_usage(argv[0], "internal command started by masters and workers; file descriptor %d is not a socket", SC_WIRE_FD);
    /* A signal to the whole group is for the parent, which has to say farewell first; its end is ours. */
    signal(SIGTERM, SIG_IGN);
    signal(SIGINT, SIG_IGN);
    signal(SIGHUP, SIG_IGN);
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    sc_cmd_daemon_begin();
    struct sc_error *e = sc_wire_run(SC_WIRE_FD, argv[1], port, near != NULL);
    status = e != NULL;
    sc_error_free(e); /* the parent has been told */
    return status;
}
