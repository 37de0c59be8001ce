#include "process.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "net/daemon/child.h"
#include "net/loop/blocking.h"
#include "roles/common/storage/storage.h"

#define SOCKET_NAME "socket"
#define SOCKET_BUFFER_BYTES (4 << 20) /* or what the kernel grants */
#define CONNECT_TIMEOUT_S 120         /* it waits only while the backlog is full */
#define EXIT_WAIT_MS 2000
#define EXIT_POLL_MS 2

struct sc_jvm {
    pthread_mutex_t lock;         /* of all below */
    pid_t pid;                    /* 0: none runs */
    int directory, tie;           /* that of the socket, and the first connection; -1: none */
    struct sc_python_usage usage; /* of the process */
    char last_end[SC_JVM_END_CHARS];
};

/* Through the descriptor, since the directory's path may be too long for a socket. */
static struct sockaddr_un address_of(const struct sc_jvm *jvm) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/" SOCKET_NAME, jvm->directory);
    return address;
}

/* Returns an errno value, or 0. */
static int open_socket(int *ret) {
    const struct timeval timeout = {.tv_sec = CONNECT_TIMEOUT_S};
    const int bytes = SOCKET_BUFFER_BYTES;
    if ((*ret = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) < 0)
        return errno;
    (void)setsockopt(*ret, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
    (void)setsockopt(*ret, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
    return 0;
}

/* Returns an errno value, or 0. An *fd of -1 is opened, and is the caller's in either case. */
static int connect_to(const struct sc_jvm *jvm, int *fd) {
    const struct sockaddr_un address = address_of(jvm);
    int failure = *fd < 0 ? open_socket(fd) : 0;
    while (!failure && connect(*fd, (const struct sockaddr *)&address, sizeof address))
        failure = errno == EINTR ? 0 : errno;
    return failure;
}

static void close_descriptor(int *fd) {
    if (*fd >= 0)
        close(*fd);
    *fd = -1;
}

/* False: it still runs after `wait_ms`. What it has started goes with it. */
static bool reap(struct sc_jvm *jvm, int wait_ms) {
    siginfo_t end = {0};
    for (int waited_ms = 0; jvm->pid; waited_ms += EXIT_POLL_MS) {
        if (waitid(P_PID, (id_t)jvm->pid, &end, WEXITED | WNOHANG | WNOWAIT) || end.si_pid)
            break;
        if (waited_ms >= wait_ms)
            return false;
        (void)sc_sleep(EXIT_POLL_MS, NULL);
    }
    if (!jvm->pid)
        return true;
    if (end.si_code == CLD_EXITED)
        snprintf(jvm->last_end, sizeof jvm->last_end, "exited with status %d", end.si_status);
    else
        snprintf(jvm->last_end, sizeof jvm->last_end, "was killed by %s",
                 end.si_status == SIGKILL ? "SIGKILL" : SC_F("signal %d", end.si_status));
    kill(-jvm->pid, SIGKILL);
    sc_child_kill(jvm->pid);
    jvm->pid = 0;
    jvm->usage.worker = 0;
    return true;
}

static struct sc_error *not_started(const struct sc_jvm_request *r, const char *what, int failure) {
    return SC_ERR(JAVA_SETUP, {"host", r->host}, {"reason", SC_F("%s: %s", what, strerror(failure))},
                  {"remedy", "Check the executor's limits of processes and open files, and spark.local.dir."});
}

/* In a process group of its own, since Ctrl-C is for the driver. Returns an errno value, or 0. */
static int spawn(struct sc_jvm *jvm, const char *const *words, const char *const *environment, bool shares_output) {
    const struct sockaddr_un address = address_of(jvm);
    int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    (void)unlinkat(jvm->directory, SOCKET_NAME, 0);
    const bool listens = listener >= 0 && !bind(listener, (const struct sockaddr *)&address, sizeof address) &&
                         !listen(listener, SOMAXCONN);
    const struct sc_child child = {words, environment,
                                   SC_CHILD_MAP(listener, shares_output ? STDOUT_FILENO : STDERR_FILENO),
                                   .group = SC_CHILD_NEW_GROUP};
    pid_t pid = 0;
    int failure = listens ? connect_to(jvm, &jvm->tie) : errno;
    if (!failure)
        failure = sc_child_spawn(&child, &pid);
    close_descriptor(&listener);
    jvm->pid = failure ? 0 : pid;
    jvm->usage = (struct sc_python_usage){.worker = jvm->pid};
    return failure;
}

static struct sc_error *start(struct sc_jvm *jvm, struct sc_arena *a, const struct sc_jvm_request *r,
                              bool shares_output) {
    const struct sc_storage *local = sc_storage_local();
    const char *const rest[] = {"sparkc.worker.Main", NULL};
    struct sc_jvm_command command;
    close_descriptor(&jvm->tie);
    close_descriptor(&jvm->directory);
    SC_TRY(local->make_dir(local->self, sc_str_c(r->scratch)));
    SC_TRY(sc_jvm_command(a, r, &command));
    for (size_t i = 0; i < SC_COUNTOF(rest); i++)
        SC_TRY_ALLOC(sc_vec_push(a, &command.words, rest[i]));
    if ((jvm->directory = open(r->scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return not_started(r, "its directory cannot be opened", errno);
    const int failure = spawn(jvm, command.words.v, r->environment, shares_output);
    return failure ? not_started(r, "java cannot be started", failure) : NULL;
}

/* Its threads are charged from now on, and it is never killed. */
static struct sc_error *attach(struct sc_jvm *jvm, const struct sc_jvm_request *r, const char *directory) {
    if (jvm->directory >= 0)
        return NULL;
    if ((jvm->directory = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
        return not_started(r, "the application's directory cannot be opened", errno);
    jvm->usage = (struct sc_python_usage){.daemon = getppid(), .worker = getppid()};
    sc_python_usage_requested(&jvm->usage);
    return NULL;
}

/* Returns an errno value, or 0. After half a pair, the JVM would match the wrong connections. */
static int connect_worker(struct sc_jvm *jvm, struct sc_python_worker *w) {
    int failure = open_socket(&w->lifeline); /* so that a lack of descriptors shows before the first half */
    if (!failure)
        failure = connect_to(jvm, &w->socket);
    if (!failure && (failure = connect_to(jvm, &w->lifeline)) && failure != ECONNREFUSED && jvm->pid) {
        kill(jvm->pid, SIGKILL);
        (void)reap(jvm, EXIT_WAIT_MS);
    }
    return failure;
}

struct sc_error *sc_jvm_connect(struct sc_jvm *jvm, const struct sc_jvm_request *request, bool is_local,
                                struct sc_python_worker *w) {
    const char *own = is_local ? getenv(SC_OWN_JVM_VARIABLE) : NULL;
    struct sc_arena mem = {0};
    pthread_mutex_lock(&jvm->lock);
    struct sc_error *e = own ? attach(jvm, request, own) : reap(jvm, 0) ? start(jvm, &mem, request, is_local) : NULL;
    const int failure = e ? 0 : connect_worker(jvm, w);
    if (failure == ECONNREFUSED && !own && reap(jvm, EXIT_WAIT_MS))
        e = SC_ERR(JAVA_SETUP, {"host", request->host}, {"reason", SC_F("the JVM %s", jvm->last_end)},
                   {"remedy", "The executor's standard error may say why."});
    else if (failure)
        e = not_started(request, "the JVM cannot be reached", failure);
    pthread_mutex_unlock(&jvm->lock);
    sc_arena_free(&mem);
    return e;
}

void sc_jvm_describe_end(struct sc_jvm *jvm, char ret[SC_JVM_END_CHARS]) {
    pthread_mutex_lock(&jvm->lock);
    (void)reap(jvm, EXIT_WAIT_MS); /* another thread may have started the next one already */
    snprintf(ret, SC_JVM_END_CHARS, "%s", *jvm->last_end ? jvm->last_end : "closed its connection");
    pthread_mutex_unlock(&jvm->lock);
}

void sc_jvm_charge(struct sc_jvm *jvm) {
    pthread_mutex_lock(&jvm->lock);
    sc_python_usage_charge(&jvm->usage);
    pthread_mutex_unlock(&jvm->lock);
}

struct sc_jvm *sc_jvm_new(void) {
    struct sc_jvm *jvm = calloc(1, sizeof *jvm);
    if (!jvm)
        return NULL;
    jvm->directory = jvm->tie = -1;
    pthread_mutex_init(&jvm->lock, NULL);
    return jvm;
}

void sc_jvm_free(struct sc_jvm *jvm) {
    if (!jvm)
        return;
    close_descriptor(&jvm->tie);
    if (!reap(jvm, EXIT_WAIT_MS)) { /* the time for its shutdown hooks */
        kill(-jvm->pid, SIGKILL);
        sc_child_kill(jvm->pid);
    }
    close_descriptor(&jvm->directory);
    pthread_mutex_destroy(&jvm->lock);
    free(jvm);
}
