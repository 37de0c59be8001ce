#include "stacks.h"

#include <inttypes.h>

#define MS_DIGITS_MAX 12u /* so that no sum overflows */
#define LINE_EXTRA_BYTES 8u

void sc_stacks_add(struct sc_stacks *s, struct sc_str frames, uint64_t ms) {
    if (!frames.n || !ms)
        return;
    uint64_t *sum = sc_map_get(&s->ms, frames);
    if (!sum && (s->ms.n >= SC_STACKS_MAX || s->bytes + frames.n > SC_STACKS_BYTES_MAX)) {
        frames = SC_STR(SC_STACKS_OTHER);
        sum = sc_map_get(&s->ms, frames);
    }
    if (!sum) {
        sum = SC_NEW(&s->mem, uint64_t);
        if (!sum || !sc_map_put(&s->mem, &s->ms, frames, sum))
            return;
        s->bytes += frames.n;
    }
    *sum += ms;
    s->total_ms += ms;
}

static void add_line(struct sc_stacks *s, struct sc_str line) {
    const char *space = line.n ? memrchr(line.p, ' ', line.n) : NULL;
    if (!space || (size_t)(line.p + line.n - space) > MS_DIGITS_MAX + 1)
        return;
    uint64_t ms = 0;
    for (const char *p = space + 1; p < line.p + line.n; p++) {
        if (*p < '0' || *p > '9')
            return;
        ms = ms * 10 + (uint64_t)(*p - '0');
    }
    sc_stacks_add(s, (struct sc_str){line.p, (size_t)(space - line.p)}, ms);
}

void sc_stacks_add_folded(struct sc_stacks *s, struct sc_str text) {
    while (text.n) {
        const char *end = memchr(text.p, '\n', text.n);
        const size_t n = end ? (size_t)(end - text.p) : text.n;
        add_line(s, (struct sc_str){text.p, n});
        text = sc_str_sub(text, n + 1, text.n);
    }
}

/* The separator sorts before every character, or "a;b" and "a" would have "a b" between them. */
static int compare_frames(const void *left, const void *right) {
    const struct sc_str a = ((const struct sc_stack *)left)->frames;
    const struct sc_str b = ((const struct sc_stack *)right)->frames;
    size_t i = 0;
    while (i < a.n && i < b.n && a.p[i] == b.p[i])
        i++;
    if (i == a.n || i == b.n)
        return (a.n > b.n) - (a.n < b.n);
    return (a.p[i] == ';' ? -1 : (unsigned char)a.p[i]) - (b.p[i] == ';' ? -1 : (unsigned char)b.p[i]);
}

static int compare_times(const void *left, const void *right) {
    const struct sc_stack *a = left;
    const struct sc_stack *b = right;
    return a->ms == b->ms ? compare_frames(a, b) : a->ms < b->ms ? 1 : -1;
}

static struct sc_stack *sorted_by(const struct sc_stacks *s, int (*compare)(const void *, const void *)) {
    struct sc_stack *v = calloc(s->ms.n + 1, sizeof *v);
    if (!v)
        return NULL;
    for (uint32_t i = 0; i < s->ms.n; i++)
        v[i] = (struct sc_stack){s->ms.entries[i].key, *(const uint64_t *)s->ms.entries[i].value};
    qsort(v, s->ms.n, sizeof *v, compare);
    return v;
}

struct sc_stack *sc_stacks_sorted(const struct sc_stacks *s) {
    return sorted_by(s, compare_frames);
}

void sc_stacks_put_folded(const struct sc_stacks *s, size_t bytes_max, struct sc_buf *out) {
    struct sc_stack *v = sorted_by(s, compare_times);
    uint64_t other_ms = 0;
    size_t bytes = 0;
    out->failed |= !v;
    for (uint32_t i = 0; v && i < s->ms.n; i++) {
        bytes += v[i].frames.n + LINE_EXTRA_BYTES;
        if (bytes > bytes_max) {
            other_ms += v[i].ms;
            continue;
        }
        sc_put_bytes(out, v[i].frames.p, v[i].frames.n);
        sc_put_fmt(out, " %" PRIu64 "\n", v[i].ms);
    }
    if (other_ms)
        sc_put_fmt(out, SC_STACKS_OTHER " %" PRIu64 "\n", other_ms);
    free(v);
}

void sc_stacks_free(struct sc_stacks *s) {
    sc_arena_free(&s->mem);
    *s = (struct sc_stacks){0};
}
