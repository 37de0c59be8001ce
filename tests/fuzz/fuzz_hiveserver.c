/* Bytes as what a client sends to the Thrift server. The first chooses: b and h send the rest over a connection of the
 * binary or the HTTP transport. Otherwise the rest are calls, in which placeholders become the latest handles. */
#include <unistd.h>

#include "net/loop/blocking.h"
#include "net/loop/loop.h"
#include "net/thrift/connection.h"
#include "roles/driver/connect/hiveserver/hiveserver.h"
#include "tests/support/no_engine.h"

#define WAIT_MS 60000
#define HOST "127.0.0.1"
#define ID_START 7      /* in the bytes of a THandleIdentifier */
#define HANDLE_BYTES 39 /* from there to the end of its secret */

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static bool succeeds(struct sc_error *e) {
    sc_error_free(e);
    return !e;
}

/* The server must end the connection when the client has. */
static void send_bytes(uint16_t port, struct sc_str bytes, sc_ms deadline) {
    struct sc_addresses addresses;
    char discarded[4096];
    int fd;
    if (sc_resolve(HOST, port, true, &addresses) || sc_connect_any(&addresses, WAIT_MS, deadline, NULL, &fd))
        abort();
    (void)sc_send_all(fd, bytes.p, bytes.n, deadline, NULL);
    shutdown(fd, SHUT_WR);
    while (!sc_receive_some(fd, discarded, &(size_t){sizeof discarded}, deadline, NULL))
        continue;
    if (sc_now(sc_system_clock()) >= deadline)
        abort();
    close(fd);
}

struct handle {
    const char *placeholder;
    int16_t field; /* of a response */
    struct sc_str bytes;
};

static void substitute(char *call, size_t n, const struct handle *h) {
    char *at = memmem(call, n, h->placeholder, strlen(h->placeholder));
    if (at && h->bytes.n == HANDLE_BYTES && call + n - at >= HANDLE_BYTES)
        memcpy(at, h->bytes.p, HANDLE_BYTES);
}

static void remember(struct sc_thrift_value reply, struct handle *h) {
    const struct sc_thrift_value identifier = sc_thrift_get(sc_thrift_get(sc_thrift_get(reply, 0), h->field), 1);
    if (identifier.type == SC_TTYPE_STRUCT)
        h->bytes = sc_str_sub(identifier.bytes, ID_START, ID_START + HANDLE_BYTES);
}

static void send_calls(uint16_t port, struct sc_str bytes, sc_ms deadline, struct sc_arena *a) {
    struct handle handles[] = {{"SESSION", 3}, {"OPERATION", 2}};
    struct sc_thrift_input in = {bytes, .peer = "fuzz"};
    struct sc_thrift_connection *c;
    const struct sc_thrift_wait wait = {deadline};
    if (sc_thrift_connect(&(struct sc_thrift_server){HOST, port, "fuzz"}, wait, &c))
        abort();
    for (struct sc_thrift_message m, reply; succeeds(sc_thrift_scan_message(&in, &m));) {
        const size_t n = m.body.bytes.n - 1;
        char *call = sc_arena_strndup(a, m.body.bytes.p, n);
        for (size_t i = 0; i < SC_COUNTOF(handles); i++)
            substitute(call, n, &handles[i]);
        struct sc_thrift_input changed = {{call, n + 1}, .peer = "fuzz"};
        if (!succeeds(sc_thrift_scan(&changed, SC_TTYPE_STRUCT)) ||
            !succeeds(
                sc_thrift_call(c, a, sc_arena_str(a, m.method).p, (struct sc_str){call, changed.at - 1}, wait, &reply)))
            break;
        for (size_t i = 0; i < SC_COUNTOF(handles); i++)
            remember(reply.body, &handles[i]);
    }
    if (sc_now(sc_system_clock()) >= deadline)
        abort();
    sc_thrift_close(c);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static uint16_t port; /* the same for all inputs, or their closed connections would soon occupy every one */
    struct sc_storage storage = no_storage();
    struct sc_runner runner = no_runner();
    struct sc_conf conf = {0};
    struct sc_arena a = {0};
    struct sc_hiveserver_options o = {
        .sessions.env = {.runner = &runner, .storage = &storage, .clock = sc_system_clock(), .conf = &conf}};
    struct sc_hiveserver *server;
    if (!size)
        return 0;
    if (!port && sc_reserve(HOST, &(int){0}, &port))
        abort();
    if (sc_catalog_new(&o.sessions.env.catalog) || sc_hiveserver_configure(&a, &conf, HOST, &port, &o))
        abort();
    o.listen.http_path = *data == 'h' ? "cliservice" : NULL;
    if (sc_hiveserver_start(&o, &server))
        abort();
    const struct sc_str rest = {(const char *)data + 1, size - 1};
    const sc_ms deadline = sc_now(sc_system_clock()) + WAIT_MS;
    if (*data == 'b' || *data == 'h')
        send_bytes(port, rest, deadline);
    else
        send_calls(port, rest, deadline, &a);
    sc_hiveserver_stop(server);
    sc_catalog_free(o.sessions.env.catalog);
    sc_arena_free(&a);
    return 0;
}
