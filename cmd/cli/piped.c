#include "piped.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "cmd/interrupt.h"
#include "decoder.h"

#define NAME "standard input"
#define STATEMENT_MAX_BYTES ((size_t)256 << 20)
#define SCANNED_BYTES_PER_MS 16384u /* less than the lexer manages */

struct piped {
    struct sc_client *client;
    const struct sc_print *to;
    struct sc_decoder decoder;
    struct sc_buf text; /* what has arrived and has not run */
    size_t scanned;     /* its length when it was last found incomplete */
    bool has_semicolon; /* one has arrived since then */
    bool ended, quit;
};

static struct sc_error *unreadable(const char *reason) {
    return SC_ERR(IO, {"action", "read"}, {"path", NAME}, {"reason", reason});
}

/* Waits for input, without a limit if timeout_ms is -1: the writer decides when the next statement comes. */
static struct sc_error *read_more(struct piped *p, int timeout_ms, bool *ret_idle) {
    struct pollfd fds[] = {{.fd = STDIN_FILENO, .events = POLLIN}, {.fd = sc_interrupt_fd(), .events = POLLIN}};
    SC_TRY(sc_cancel_check(sc_interrupt_token()));
    int ready = poll(fds, SC_COUNTOF(fds), timeout_ms);
    *ret_idle = ready == 0;
    if (ready < 0 && errno != EINTR)
        return unreadable(strerror(errno));
    if (fds[1].revents)
        (void)!read(fds[1].fd, &(uint64_t){0}, sizeof(uint64_t));
    if (!fds[0].revents)
        return NULL;
    char chunk[65536];
    ssize_t n = read(STDIN_FILENO, chunk, sizeof chunk);
    if (n < 0)
        return errno == EINTR || errno == EAGAIN ? NULL : unreadable(strerror(errno));
    size_t before = p->text.n;
    p->ended = n == 0;
    SC_TRY(sc_decoder_feed(&p->decoder, (struct sc_str){chunk, (size_t)n}, p->ended, &p->text));
    if (!sc_buf_reserve(&p->text, 1))
        return unreadable(SC_F("a statement is larger than %zu bytes", STATEMENT_MAX_BYTES));
    p->has_semicolon |= memchr(p->text.p + before, ';', p->text.n - before) != NULL;
    return NULL;
}

/* The length of the complete statements at the front. */
static size_t complete_length(const struct piped *p) {
    /* sc_statement_end requires a character after the semicolon; read_more has reserved its byte. */
    p->text.p[p->text.n] = '\n';
    const struct sc_str text = {(const char *)p->text.p, p->text.n + 1};
    size_t length = 0, end;
    while (length < p->text.n && sc_statement_end(text, length, &end))
        length = end;
    return length;
}

static struct sc_error *run_complete(struct piped *p) {
    const struct sc_str text = {(const char *)p->text.p, p->ended ? p->text.n : complete_length(p)};
    SC_TRY(sc_statements_run(p->client, NAME, text, sc_interrupt_token(), p->to, &p->quit));
    p->client->lines_before += sc_count_lines(text);
    p->text.n -= text.n;
    memmove(p->text.p, p->text.p + text.n, p->text.n);
    p->scanned = p->text.n;
    p->has_semicolon = false;
    return NULL;
}

struct sc_error *sc_piped_run(struct sc_client *client, const struct sc_print *to) {
    struct piped p = {.client = client, .to = to, .decoder.name = NAME, .text.limit = STATEMENT_MAX_BYTES + 1};
    struct sc_error *e = NULL;
    while (!e && !p.ended && !p.quit) {
        /* A long statement with semicolons in its strings is scanned again only when it has doubled, or when the writer
         * has paused for as long as a scan takes. That keeps the cost linear. */
        bool idle = false;
        e = read_more(&p, p.has_semicolon ? (int)(p.scanned / SCANNED_BYTES_PER_MS) : -1, &idle);
        if (!e && (p.ended || (p.has_semicolon && (idle || p.text.n >= 2 * p.scanned))))
            e = run_complete(&p);
    }
    sc_buf_free(&p.text);
    return e;
}
