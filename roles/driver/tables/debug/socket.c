/* The socket source: lines of UTF-8 from a TCP server, for trying things out. It cannot read a line twice, so a query
 * over it does not survive a restart. An offset is the number of the last line, from 0.
 *
 * The query's own thread reads, one batch at a time, so a fast sender is held back by TCP and not by our memory. */
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/tables/generated.h"
#include "roles/driver/tables/options.h"

#define BATCH_BYTES_MAX ((size_t)1 << 20)
#define LINE_BYTES_MAX ((size_t)8 << 20)
#define READ_BYTES ((size_t)1 << 16)
#define CANCEL_POLL_MS 50

struct socket_options {
    const char *host, *port;
    bool has_timestamps;
};

struct socket {
    struct sc_stream_source source;
    const struct sc_stream_input *input;
    int fd;               /* -1 once the server has closed it */
    struct sc_buf buffer; /* what has come and was not committed */
    size_t offered_bytes;
    int64_t n_committed, n_offered; /* lines before the buffer, and in offered_bytes */
    char description[320];
};

struct socket_batch {
    struct sc_generator generator;
    struct sc_str *lines;
    int64_t time_us;
};

static struct sc_error *describe(struct sc_run *x, struct sc_stream_input *input) {
    const struct sc_stream_options given = {"the socket source", input->read.options, input->read.n_options};
    const struct sc_field fields[] = {{SC_STR("value"), sc_type_of(SC_T_STRING), true},
                                      {SC_STR("timestamp"), sc_type_of(SC_T_TIMESTAMP), true}};
    struct sc_str host = sc_stream_option(&given, "host");
    struct socket_options *o = SC_NEW(x->a, struct socket_options);
    int64_t port = 0;
    SC_TRY_ALLOC(input->details = o);
    sc_stream_options_check(&given, x->env.warner, (const char *const[]){"host", "port", "includeTimestamp", NULL});
    SC_TRY(sc_stream_option_int(&given, "port", 1, UINT16_MAX, &port));
    SC_TRY(sc_stream_option_bool(&given, "includeTimestamp", &o->has_timestamps));
    if (!host.n || !port)
        return sc_stream_option_error(&given, host.n ? "port" : "host", "must be specified");
    SC_TRY_ALLOC(o->host = sc_arena_strndup(x->a, host.p, host.n));
    SC_TRY_ALLOC(o->port = sc_arena_printf(x->a, "%" PRId64, port));
    return sc_describe_generated(x, input, fields, o->has_timestamps ? 2 : 1);
}

static struct sc_error *failure(const struct socket *s, const char *action, const char *reason) {
    return SC_ERR(STREAM_SOURCE, {"source", s->description}, {"action", action}, {"reason", reason});
}

/* ---- receiving ---- */

static void disconnect(struct socket *s) {
    if (s->fd >= 0)
        close(s->fd);
    s->fd = -1;
}

static struct sc_error *receive(struct socket *s, sc_ms wait_ms) {
    struct pollfd readable = {s->fd, POLLIN, 0};
    for (size_t total = 0; s->fd >= 0 && total < BATCH_BYTES_MAX && poll(&readable, 1, total ? 0 : (int)wait_ms) > 0;) {
        unsigned char *to = sc_buf_reserve(&s->buffer, READ_BYTES);
        SC_TRY_ALLOC(to);
        ssize_t n = read(s->fd, to, READ_BYTES);
        if (n < 0)
            return errno == EAGAIN || errno == EINTR ? NULL : failure(s, "read", strerror(errno));
        if (!n)
            disconnect(s);
        s->buffer.n += (size_t)n;
        total += (size_t)n;
    }
    if (s->fd < 0 && s->buffer.n && s->buffer.p[s->buffer.n - 1] != '\n')
        sc_put_u8(&s->buffer, '\n');
    return s->buffer.failed ? sc_error_no_memory() : NULL;
}

static struct sc_error *check_start(const struct socket *s, struct sc_str start) {
    int64_t last = -1;
    if ((!start.p || sc_stream_parse_int(start, &last)) && last == s->n_committed - 1)
        return NULL;
    return failure(s, "resume", "it does not keep the lines of an earlier run; start with a new checkpoint");
}

static struct sc_error *offer(struct sc_stream_source *source, struct sc_run *x, struct sc_str start, sc_ms wait_ms,
                              struct sc_source_offer *ret) {
    struct socket *s = (struct socket *)source;
    SC_TRY(check_start(s, start));
    size_t scanned = s->buffer.n;
    SC_TRY(receive(s, wait_ms));
    for (size_t i = scanned; i < s->buffer.n; i++) {
        s->n_offered += s->buffer.p[i] == '\n';
        s->offered_bytes = s->buffer.p[i] == '\n' ? i + 1 : s->offered_bytes;
    }
    if (s->buffer.n - s->offered_bytes > LINE_BYTES_MAX)
        return failure(s, "read", "a line is longer than 8 MiB");
    ret->end = ret->latest = sc_str_c(sc_arena_printf(x->a, "%" PRId64, s->n_committed + s->n_offered - 1));
    SC_TRY_ALLOC(ret->end.p);
    return NULL;
}

static struct sc_error *commit(struct sc_stream_source *source, struct sc_run *x, struct sc_str end) {
    struct socket *s = (struct socket *)source;
    (void)x;
    (void)end;
    if (s->offered_bytes)
        memmove(s->buffer.p, s->buffer.p + s->offered_bytes, s->buffer.n - s->offered_bytes);
    s->buffer.n -= s->offered_bytes;
    s->n_committed += s->n_offered;
    s->offered_bytes = 0;
    s->n_offered = 0;
    return NULL;
}

/* ---- rows ---- */

static struct sc_error *plan_rows(const struct sc_generator *g, struct sc_opt *o, const struct sc_logical *relation,
                                  const struct sc_logical **ret) {
    const struct socket_batch *b = (const struct socket_batch *)g;
    struct sc_logical *values = SC_NEW(o->a, struct sc_logical);
    const struct sc_value **rows = SC_NEW_N(o->a, const struct sc_value *, g->rows);
    struct sc_value *cells = SC_NEW_N(o->a, struct sc_value, g->rows * relation->n_out);
    if (!values || !rows || !cells)
        return sc_error_no_memory();
    for (uint64_t row = 0; row < g->rows; row++) {
        rows[row] = cells;
        for (uint32_t i = 0; i < relation->n_out; i++)
            *cells++ = relation->relation.columns[i] ? (struct sc_value){.i = b->time_us}
                                                     : (struct sc_value){.s = b->lines[row]};
    }
    *values = (struct sc_logical){.op = SC_L_VALUES, .n_out = relation->n_out, .out = relation->out};
    values->values.rows = rows;
    values->values.n_rows = g->rows;
    *ret = values;
    return NULL;
}

static struct sc_error *read_lines(struct sc_stream_source *source, struct sc_run *x, struct sc_str start,
                                   struct sc_str end, const struct sc_relation **ret) {
    struct socket *s = (struct socket *)source;
    struct socket_batch *b = SC_NEW(x->a, struct socket_batch);
    int64_t last = -1;
    SC_TRY_ALLOC(b);
    SC_TRY(check_start(s, start));
    if (end.p && (!sc_stream_parse_int(end, &last) || last != s->n_committed + s->n_offered - 1))
        return check_start(s, SC_STR("lost"));
    *b = (struct socket_batch){{plan_rows, (uint64_t)s->n_offered}, .time_us = x->env.now_us};
    SC_TRY_ALLOC(b->lines = SC_NEW_N(x->a, struct sc_str, (size_t)s->n_offered));
    struct sc_str rest = {(const char *)s->buffer.p, s->offered_bytes};
    for (int64_t i = 0; i < s->n_offered; i++) {
        size_t n = (size_t)((const char *)memchr(rest.p, '\n', rest.n) - rest.p);
        b->lines[i] = sc_str_sub(rest, 0, n && rest.p[n - 1] == '\r' ? n - 1 : n);
        rest = sc_str_sub(rest, n + 1, rest.n);
    }
    return sc_generated_relation(x, s->input, &b->generator, ret);
}

/* ---- connecting ---- */

/* Returns an errno value. */
static int try_address(struct socket *s, struct sc_run *x, const struct addrinfo *address) {
    int problem = 0;
    socklen_t size = sizeof problem;
    s->fd = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (s->fd < 0 || (connect(s->fd, address->ai_addr, address->ai_addrlen) < 0 && errno != EINPROGRESS))
        return errno;
    struct pollfd writable = {s->fd, POLLOUT, 0};
    sc_ms deadline = sc_now(x->r->clock) + sc_conf_int(&x->s->conf, SC_K_NETWORK_TIMEOUT);
    while (poll(&writable, 1, CANCEL_POLL_MS) <= 0)
        if (sc_cancelled(x->r->cancel) || sc_now(x->r->clock) > deadline)
            return ETIMEDOUT;
    return getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &problem, &size) < 0 ? errno : problem;
}

static struct sc_error *connect_to_server(struct socket *s, struct sc_run *x, const struct socket_options *o) {
    struct addrinfo *addresses = NULL;
    int problem = getaddrinfo(o->host, o->port, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &addresses);
    if (problem)
        return failure(s, "find its host", gai_strerror(problem));
    for (const struct addrinfo *a = addresses; a && s->fd < 0; a = a->ai_next) {
        problem = try_address(s, x, a);
        if (problem)
            disconnect(s);
    }
    freeaddrinfo(addresses);
    return problem ? failure(s, "connect", strerror(problem)) : NULL;
}

static void close_socket(struct sc_stream_source *source) {
    struct socket *s = (struct socket *)source;
    disconnect(s);
    sc_buf_free(&s->buffer);
    free(s);
}

static struct sc_error *open_socket(struct sc_run *x, const struct sc_source_context *context,
                                    struct sc_stream_source **ret) {
    const struct socket_options *o = context->input->details;
    struct socket *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *s = (struct socket){{s->description, offer, read_lines, commit, close_socket}, context->input, .fd = -1};
    (void)snprintf(s->description, sizeof s->description, "TextSocketV2[host: %s, port: %s]", o->host, o->port);
    struct sc_error *e = connect_to_server(s, x, o);
    if (e)
        close_socket(&s->source);
    else
        *ret = &s->source;
    return e;
}

static const struct sc_source_kind socket_source = {describe, open_socket};
const struct sc_provider sc_provider_socket = {.name = "socket", .source = &socket_source};
