/* The privileged service of a packaged worker, `sparkc launcher`: runs executors as a user of their own and loads the eBPF programs.
 * systemd starts one for each connection to its socket; it ends with the connection, and all that it started ends with it.
 *
 * A request is one message of a SOCK_SEQPACKET socket, with descriptors; both ends are the same program on the same machine. What the
 * service does for its peer, the peer could do as the executors' user, but for metering: so it never touches a path on its behalf. */
#ifndef SC_WORKER_SERVICE_H
#define SC_WORKER_SERVICE_H

#include "metrics/bpf/meter.h"
#include "roles/worker/forker.h"

enum sc_service_what { SC_SERVICE_MARK, SC_SERVICE_START, SC_SERVICE_SIGNAL, SC_SERVICE_BURY, SC_SERVICE_METER, SC_SERVICE_ASSIGN,
                       SC_SERVICE_RELEASE };

#define SC_SERVICE_FDS 7u

struct sc_service_request {
    uint32_t what;
    int32_t pid;
    uint32_t value;         /* SIGNAL: which; ASSIGN, RELEASE: target; START: how many of its strings are arguments */
    uint64_t number;        /* START */
    char mark[136];         /* MARK */
};

struct sc_service_reply { /* to all but SIGNAL and RELEASE */
    int32_t result;  /* negative: an errno; START: the pid; BURY: the exit code, whatever its sign */
    uint32_t n_cpus, up; /* METER */
    union {
        char why[200];
        struct rusage used; /* BURY */
    };
};

/* -1 with errno. */
int sc_service_connect(const char *path);
/* One message with up to SC_SERVICE_FDS descriptors, on any Unix socket. */
bool sc_service_send(int to, const void *data, size_t n, const int *fds, size_t n_fds);
/* False: the service is gone, or silent for half a minute. Descriptors that came are in fds[*n_fds], the caller's. */
bool sc_service_ask(int fd, const struct sc_service_request *q, const int *fds, size_t n_fds, struct sc_service_reply *ret, int *ret_fds, size_t n_ret_fds);

/* Has the programs loaded there, and the meter read them; through a connection of its own, which the meter keeps. */
struct sc_error *sc_service_meter(const char *path, struct sc_meter *m);

/* Serves one connection until it ends. peer: the only user, besides root, who may be at its other end. */
struct sc_error *sc_service_run(int fd, uid_t peer, const struct sc_forker_for *whom);

#endif
