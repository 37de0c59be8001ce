#include "launcher.h"

#include "container.h"
#include "diagnostics.h"
#include "net/loop/socket.h"

#define RUNNING_MAX 3u /* the loop has four block threads, and heartbeats must not wait for one */
#define RETRY_MS 10000

struct sc_yarn_start {
    struct sc_arena mem;
    struct sc_yarn_launcher *launcher;
    struct sc_yarn_start *next;
    Yarn__Container *container;
    Yarn__LaunchContext *context;
    const Hadoop__Token *node_token; /* NULL: the ResourceManager has sent none */
    struct sc_error *failure;
};

static const char *node_name(char buf[SC_PEER_CHARS], const Hadoop__Address *node) {
    return sc_peer_name(buf, node->host, (uint16_t)node->port);
}

struct sc_error *sc_yarn_launcher_learn_tokens(struct sc_yarn_launcher *l, Yarn__NodeToken *const *tokens, size_t n) {
    for (size_t i = 0; i < n; i++) {
        char name[SC_PEER_CHARS];
        void *copy = sc_hadoop_copy(&l->token_mem, &tokens[i]->token->base);
        if (!copy || !sc_map_put(&l->token_mem, &l->tokens, sc_str_c(node_name(name, tokens[i]->node)), copy))
            return sc_error_no_memory();
    }
    return NULL;
}

static void free_start(struct sc_yarn_start *s) {
    sc_error_free(s->failure);
    sc_arena_free(&s->mem);
    free(s);
}

static void call_node_manager(void *arg) {
    static const char action[] = "start the container";
    struct sc_yarn_start *s = arg;
    struct sc_hadoop_client client = {.service = {"the NodeManager", SC_YARN_PROTOCOL("ContainerManagement"),
                                                  s->node_token, .protections = s->launcher->orders->protections},
                                      .addresses = &s->container->node,
                                      .n_addresses = 1,
                                      .retry_ms = RETRY_MS,
                                      .remedy = "check that it runs, and that the nodes reach each other by name",
                                      .cancel = s->launcher->cancel};
    Yarn__ContainerStart start = YARN__CONTAINER_START__INIT;
    Yarn__StartRequest request = YARN__START_REQUEST__INIT;
    Yarn__StartResponse *response = NULL;
    start.context = s->context;
    start.token = s->container->token;
    request.containers = (Yarn__ContainerStart *[]){&start};
    request.n_containers = 1;
    s->failure =
        !s->node_token
            ? SC_YARN_ERROR(action, "the ResourceManager has sent no token for its node")
            : sc_hadoop_call(&client, &(struct sc_hadoop_call){"startContainers", action, &request.base,
                                                               &yarn__start_response__descriptor, &response, &s->mem});
    sc_hadoop_disconnect(&client);
    if (response && response->n_failures)
        s->failure = sc_hadoop_exception(action, response->failures[0]->exception->name,
                                         response->failures[0]->exception->message);
}

/* A container of a ResourceManager that has since restarted is refused, through no fault of the executor. */
static void report_failure(const struct sc_yarn_start *s) {
    char name[SC_YARN_ID_CHARS];
    char message[SC_YARN_SUMMARY_CHARS];
    char reason[SC_YARN_REASON_CHARS];
    const struct sc_error *e = s->failure->cause ? s->failure->cause : s->failure;
    size_t n = SC_MIN(sc_error_message(e, message, sizeof message), sizeof message);
    (void)snprintf(reason, sizeof reason, "%s on %.255s did not start (%.*s)",
                   sc_yarn_container_name(s->container->id, name), s->container->node->host, (int)n - 1, message);
    bool is_stale = sc_hadoop_threw(e, "InvalidContainerException");
    s->launcher->failed(s->launcher->arg, s->container->id->id, is_stale ? SC_EXIT_REMOVED : SC_EXIT_FAILED, reason);
}

static struct sc_error *run_waiting(struct sc_yarn_launcher *l);

static void on_started(void *arg) {
    struct sc_yarn_start *s = arg;
    struct sc_yarn_launcher *l = s->launcher;
    l->n_running--;
    if (s->failure && !sc_cancelled(l->cancel))
        report_failure(s);
    free_start(s);
    sc_error_free(run_waiting(l)); /* those that wait are tried again with the next container */
}

static struct sc_error *run_waiting(struct sc_yarn_launcher *l) {
    while (l->waiting && l->n_running < RUNNING_MAX && !sc_cancelled(l->cancel)) {
        struct sc_yarn_start *next = l->waiting->next;
        if (!sc_loop_work(l->loop, call_node_manager, on_started, l->waiting))
            return sc_error_no_memory();
        l->waiting = next;
        l->n_running++;
    }
    return NULL;
}

static struct sc_error *describe_start(struct sc_yarn_start *s, Sc__Yarn__ExecutorOrders own) {
    const Sc__Yarn__Orders *o = s->launcher->orders;
    if (o->token_file) {
        own.tokens = o->tokens;
        own.token_file = o->token_file;
        own.storage_settings = o->storage_settings;
        own.n_storage_settings = o->n_storage_settings;
    }
    return sc_yarn_launch_context(&s->mem, o, "yarn-executor", &own.base, o->tokens, &s->context);
}

struct sc_error *sc_yarn_launcher_start(struct sc_yarn_launcher *l, const Yarn__Container *container,
                                        const Sc__Yarn__ExecutorOrders *orders) {
    char name[SC_PEER_CHARS];
    struct sc_yarn_start *s = calloc(1, sizeof *s);
    struct sc_yarn_start **end = &l->waiting;
    SC_TRY_ALLOC(s);
    s->launcher = l;
    s->node_token = sc_map_get(&l->tokens, sc_str_c(node_name(name, container->node)));
    s->container = sc_hadoop_copy(&s->mem, &container->base);
    struct sc_error *e = s->container ? describe_start(s, *orders) : sc_error_no_memory();
    if (e) {
        free_start(s);
        return e;
    }
    while (*end)
        end = &(*end)->next;
    *end = s;
    return run_waiting(l);
}

void sc_yarn_launcher_destroy(struct sc_yarn_launcher *l) {
    while (l->waiting) {
        struct sc_yarn_start *s = l->waiting;
        l->waiting = s->next;
        free_start(s);
    }
    sc_arena_free(&l->token_mem);
}
