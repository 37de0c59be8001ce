#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <unistd.h>

#include "container.h"
#include "net/daemon/child.h"
#include "net/http/client/text.h"
#include "roles/common/proto/environment.h"
#include "run.h"

/* It ends with this process, which stays the same through execve. Returns an errno. */
static int start_token_follower(const char *binary) {
    const struct sc_child child = {(const char *const[]){binary, "yarn-tokens", NULL}, .keeps_other_descriptors = true,
                                   .parent_death_signal = SIGKILL};
    pid_t pid = 0;
    return sc_child_spawn(&child, &pid);
}

/* A new process, since the loader and the allocator read some of spark.executorEnv.* only at the start. */
static struct sc_error *become_executor(struct sc_text *t) {
    struct sc_arena *a = &t->mem;
    Sc__Yarn__ExecutorOrders *orders = NULL;
    const char *directories = NULL;
    char binary[PATH_MAX];
    char **environment;
    SC_TRY(sc_yarn_read_orders(a, &sc__yarn__executor_orders__descriptor, &orders, NULL));
    SC_TRY(sc_yarn_local_directories(a, &directories));
    SC_TRY_ALLOC(orders);
    const char *const own[][2] = {{SC_ENV_KEY, sc_text_hex(t, orders->key.data, orders->key.len)},
                                  {SC_ENV_LOCAL_DIRS, directories},
                                  {SC_ENV_HOST, getenv("NM_HOST")}};
    Yarn__Pair **variables = SC_NEW_N(a, Yarn__Pair *, orders->n_environment + SC_COUNTOF(own));
    size_t n = 0;
    SC_TRY_ALLOC(variables);
    for (; n < orders->n_environment; n++)
        variables[n] = orders->environment[n];
    for (size_t i = 0; i < SC_COUNTOF(own); i++)
        SC_TRY_ALLOC(variables[n++] = sc_yarn_pair(a, sc_str_c(own[i][0]), sc_str_c(own[i][1])));
    SC_TRY(sc_yarn_environment(a, variables, n, orders->n_environment, &environment));
    int failure = realpath("/proc/self/exe", binary) ? 0 : errno;
    if (!failure && orders->token_file)
        failure = start_token_follower(binary);
    if (!failure &&
        execve(binary, (char *const[]){binary, sc_hadoop_chars("executor"), orders->name, NULL}, environment))
        failure = errno;
    return SC_ERR(IO, {"action", "run"}, {"path", "sparkc executor"}, {"reason", strerror(failure)});
}

struct sc_error *sc_yarn_executor_run(void) {
    struct sc_text t = {0};
    struct sc_error *e = become_executor(&t);
    sc_arena_free(&t.mem);
    return e;
}
