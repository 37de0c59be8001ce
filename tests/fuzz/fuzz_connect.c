/* Bytes as each request of Spark Connect, in a session of a server that does not listen. Plans are analyzed and
 * optimized, but neither run nor given any files. The session's ID is appended to the bytes, so that they reach it. */
#include "cmd/api/scratch.h"
#include "net/loop/loop.h"
#include "roles/driver/connect/service/service.h"
#include "tests/support/no_engine.h"

#define SESSION_ID "00112233-4455-6677-8899-aabbccddeeff"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct call {
    struct sc_str request;
    unsigned n_answers;
};

static struct sc_error *read_request(void *self, struct sc_str *ret) {
    struct call *c = self;
    *ret = c->request;
    c->request = (struct sc_str){0};
    return NULL;
}

static struct sc_error *write_response(void *self, const struct sc_str *parts, size_t n_parts) {
    (void)parts, (void)n_parts;
    ((struct call *)self)->n_answers++;
    return NULL;
}

static void set_status(void *self, enum sc_grpc_code code, const char *message, struct sc_str details) {
    (void)code, (void)details;
    ((struct call *)self)->n_answers++;
    if (getenv("FUZZ_SHOW"))
        (void)fprintf(stderr, "%s\n", message);
    if (sc_str_starts(sc_str_c(message), SC_STR("[INTERNAL_ERROR]")))
        abort();
}

static void call_each_method(struct sc_connect *server, struct sc_str request) {
    static const char *const methods[] = {"AddArtifacts",      "ArtifactStatus",  "Config",         "AnalyzePlan",
                                          "ExecutePlan",       "ReattachExecute", "Interrupt",      "GetStatus",
                                          "FetchErrorDetails", "CloneSession",    "ReleaseExecute", "ReleaseSession"};
    for (size_t i = 0; i < SC_COUNTOF(methods); i++) {
        struct sc_cancel cancel = {0};
        struct call call = {request, 0};
        const struct sc_call_stream stream = {read_request, write_response, set_status, &cancel, &call};
        sc_connect_serve(server, SC_F("/spark.connect.SparkConnectService/%s", methods[i]), &stream);
        if (!call.n_answers && strcmp(methods[i], "ReattachExecute") != 0)
            abort();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct sc_storage storage = no_storage();
    struct sc_runner runner = no_runner();
    struct sc_connect_options o = {.env = {.runner = &runner, .storage = &storage, .clock = sc_system_clock()}};
    struct sc_arena a = {0};
    struct sc_scratch scratch;
    struct sc_buf request = {0};
    struct sc_connect *server;
    if (sc_scratch_make(&a, "/tmp", &scratch) || sc_catalog_new(&o.env.catalog))
        abort();
    o.env.user = SC_STR("fuzz");
    o.scratch_dir = scratch.path;
    sc_put_bytes(&request, data, size);
    sc_wire_put_field(&request, 1, SC_STR(SESSION_ID));
    if (request.failed || sc_connect_new(&o, &server))
        abort();
    call_each_method(server, sc_wire_bytes(&request));
    sc_connect_stop(server);
    sc_catalog_free(o.env.catalog);
    sc_scratch_remove(&scratch, true);
    sc_buf_free(&request);
    sc_arena_free(&a);
    return 0;
}
