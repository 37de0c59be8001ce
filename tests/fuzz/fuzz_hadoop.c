/* What Hadoop's daemons send: credentials, responses, and the diagnostics in them. The first byte picks the parser.
 * Secrets must round-trip, and summaries must be one line. */
#include "net/hadoop/credentials.h"
#include "roles/driver/cluster/yarn/allocator.h"
#include "roles/driver/cluster/yarn/diagnostics.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_credentials(struct sc_arena *a, struct sc_str input) {
    struct sc_buf file = {0};
    const Hadoop__Credentials *parsed = sc_hadoop_parse_credentials(a, input);
    const Hadoop__Token *token = parsed ? sc_hadoop_token_of_kind(parsed, "YARN_AM_RM_TOKEN") : NULL;
    const Hadoop__Token *single = sc_hadoop_parse_token(a, input);
    int64_t dates[2];
    if (single)
        (void)sc_hadoop_token_dates(single, &dates[0], &dates[1]);
    if (token)
        sc_hadoop_put_token(&file, token);
    if (parsed)
        (void)sc_hadoop_secret(parsed, "key");
    file.n = 0;
    sc_hadoop_put_credentials(&file, NULL, 0, "key", input);
    parsed = sc_hadoop_parse_credentials(a, (struct sc_str){(const char *)file.p, file.n});
    if (!parsed || !sc_str_eq(sc_hadoop_secret(parsed, "key"), input))
        abort();
    sc_buf_free(&file);
}

static void check_text(struct sc_arena *a, struct sc_str input) {
    char summary[SC_YARN_SUMMARY_CHARS];
    Yarn__Report report = YARN__REPORT__INIT;
    Yarn__ApplicationId id;
    struct sc_driver_status status;
    report.state = YARN__REPORT__STATE__FAILED;
    report.diagnostics = sc_arena_strndup(a, input.p, input.n);
    if (!report.diagnostics)
        return;
    if (strchr(sc_yarn_summarize(report.diagnostics, summary), '\n'))
        abort();
    sc_error_free(sc_yarn_driver_status(&report, a, &status));
    sc_error_free(sc_hadoop_exception("", report.diagnostics, report.diagnostics));
    (void)sc_yarn_parse_application(input, &id);
}

static struct sc_error *granted(void *arg, const Yarn__Container *container, const Sc__Yarn__ExecutorOrders *orders) {
    (void)arg;
    (void)orders;
    (void)sc_yarn_container_name(container->id, (char[SC_YARN_ID_CHARS]){0});
    return NULL;
}

static void exited(void *arg, uint32_t executor, enum sc_executor_exit how, const char *reason) {
    (void)how;
    if (!*reason || ((bool *)arg)[executor]) /* at most once */
        abort();
    ((bool *)arg)[executor] = true;
}

static void preempting(void *arg, uint32_t executor) {
    if (((bool *)arg)[executor])
        abort();
}

static void allocate(struct sc_arena *a, const Yarn__AllocateResponse *response) {
    const Sc__Yarn__Orders orders = SC__YARN__ORDERS__INIT;
    Sc__Yarn__ExecutorOrders own = SC__YARN__EXECUTOR_ORDERS__INIT;
    Sc__Yarn__Launch launch = SC__YARN__LAUNCH__INIT;
    bool has_exited[3] = {false};
    struct sc_yarn_allocator *al =
        sc_yarn_allocator_new(&orders, (struct sc_yarn_allocator_events){granted, exited, preempting, has_exited});
    own.name = sc_hadoop_chars("name");
    launch.orders = &own;
    launch.hosts = (char *[]){sc_hadoop_chars("a")};
    for (; al && launch.executor < SC_COUNTOF(has_exited); launch.executor++) {
        launch.n_hosts = launch.executor % 2;
        sc_error_free(sc_yarn_allocator_add(al, &launch));
    }
    for (int i = 0; al && i < 2; i++) {
        Yarn__AllocateRequest request = YARN__ALLOCATE_REQUEST__INIT;
        sc_error_free(sc_yarn_allocator_apply(al, response));
        sc_error_free(sc_yarn_allocator_request(al, a, &request));
        (void)sc_protobuf_pack(a, &request.base);
    }
    sc_yarn_allocator_free(al);
}

static void check_response(struct sc_arena *a, struct sc_str frame) {
    Hadoop__ResponseHeader *header;
    Yarn__AllocateResponse *response = NULL;
    struct sc_str body;
    struct sc_error *e = sc_hadoop_parse_response(a, frame, "", &header, &body);
    sc_error_free(e ? e : sc_hadoop_unpack(a, &yarn__allocate_response__descriptor, body, "", &response));
    if (response)
        allocate(a, response);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static void (*const parsers[])(struct sc_arena *, struct sc_str) = {check_credentials, check_text, check_response};
    struct sc_arena a = {0};
    if (size)
        parsers[data[0] % SC_COUNTOF(parsers)](&a, (struct sc_str){(const char *)data + 1, size - 1});
    sc_arena_free(&a);
    return 0;
}
