#include "feed.h"

#include <string.h>

static void drop_older_half(struct sc_log_feed *f) {
    struct sc_buf *lines = &f->encoder.lines;
    size_t start = 0;
    for (const unsigned char *end; start < lines->n / 2 && (end = memchr(lines->p + start, '\n', lines->n - start));) {
        start = (size_t)(end + 1 - lines->p);
        f->n_dropped++;
    }
    memmove(lines->p, lines->p + start, lines->n - start);
    lines->n -= start;
}

void sc_log_feed_event(void *feed, const struct sc_event *event) {
    struct sc_log_feed *f = feed;
    if (event->progress)
        return;
    struct sc_error *e = sc_log_encode(&f->encoder, event, event->at);
    if (e) {
        sc_error_free(e);
        sc_log_encoder_free(&f->encoder);
        f->n_dropped++;
        return;
    }
    (void)sc_log_encoder_release(&f->encoder, event->at);
    if (f->encoder.lines.n > f->bytes_max)
        drop_older_half(f);
}

void sc_log_feed_take(struct sc_log_feed *f, sc_ms now, struct sc_buf *ret) {
    (void)sc_log_encoder_release(&f->encoder, now);
    if (f->n_dropped)
        sc_log_encode_dropped(&f->encoder, f->n_dropped);
    *ret = f->encoder.lines;
    f->encoder.lines = (struct sc_buf){0};
    f->n_dropped = 0;
}

void sc_log_feed_free(struct sc_log_feed *f) {
    sc_log_encoder_free(&f->encoder);
}
