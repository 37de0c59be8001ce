/* Sets of code points as lists of ranges. */
#include "regex_set.h"

#include "chars.h"

#define PATTERN_BYTES_MAX ((size_t)256 << 20)

void sc_rx_fail(struct sc_rx_context *cx, struct sc_error *e) {
    if (cx->error)
        sc_error_free(e);
    else
        cx->error = e;
}

void *sc_rx_alloc(struct sc_rx_context *cx, size_t count, size_t each) {
    if (cx->error)
        return NULL;
    if (count > PATTERN_BYTES_MAX / each || cx->pattern_arena.total + count * each > PATTERN_BYTES_MAX) {
        sc_rx_fail(cx, SC_ERR(INVALID_ARGUMENT, {"what", "Cannot compile a regular expression"},
                              {"reason", "it needs more than 256 MiB; split it into several"}));
        return NULL;
    }
    void *p = sc_arena_zalloc(&cx->pattern_arena, count, each);
    if (!p)
        sc_rx_fail(cx, sc_error_no_memory());
    return p;
}

void sc_rx_set_add(struct sc_rx_context *cx, struct sc_rx_set *s, uint32_t first, uint32_t last) {
    if (s->n == s->cap) {
        uint32_t cap = s->cap ? s->cap * 2 : 2;
        struct sc_rx_range *v = sc_rx_alloc(cx, cap, sizeof *v);
        if (!v)
            return;
        if (s->n)
            memcpy(v, s->v, s->n * sizeof *v);
        s->v = v;
        s->cap = cap;
    }
    s->v[s->n++] = (struct sc_rx_range){first, last};
    for (uint32_t c = first; c <= last && c < 128; c++)
        s->ascii[c >> 6] |= UINT64_C(1) << (c & 63);
}

void sc_rx_set_add_all(struct sc_rx_context *cx, struct sc_rx_set *s, const struct sc_rx_set *other) {
    for (uint32_t i = 0; i < other->n && !cx->error; i++)
        sc_rx_set_add(cx, s, other->v[i].first, other->v[i].last);
}

void sc_rx_set_add_pairs(struct sc_rx_context *cx, struct sc_rx_set *s, const char *pairs) {
    for (struct sc_str rest = {pairs, strlen(pairs)}; rest.n;) {
        uint32_t first = sc_next_char(&rest);
        sc_rx_set_add(cx, s, first, sc_next_char(&rest));
    }
}

static int by_first(const void *a, const void *b) {
    uint32_t x = ((const struct sc_rx_range *)a)->first;
    uint32_t y = ((const struct sc_rx_range *)b)->first;
    return (x > y) - (x < y);
}

void sc_rx_set_finish(struct sc_rx_set *s) {
    if (s->n < 2)
        return;
    qsort(s->v, s->n, sizeof *s->v, by_first);
    uint32_t kept = 0;
    for (uint32_t i = 1; i < s->n; i++) {
        if (s->v[i].first <= s->v[kept].last + 1)
            s->v[kept].last = SC_MAX(s->v[kept].last, s->v[i].last);
        else
            s->v[++kept] = s->v[i];
    }
    s->n = kept + 1;
}

void sc_rx_set_invert(struct sc_rx_context *cx, struct sc_rx_set *s) {
    struct sc_rx_set rest = {0};
    uint32_t from = 0;
    sc_rx_set_finish(s);
    for (uint32_t i = 0; i < s->n; i++) {
        if (s->v[i].first > from)
            sc_rx_set_add(cx, &rest, from, s->v[i].first - 1);
        from = s->v[i].last + 1;
    }
    if (from <= SC_RX_CHAR_MAX)
        sc_rx_set_add(cx, &rest, from, SC_RX_CHAR_MAX);
    *s = rest;
}

void sc_rx_set_intersect(struct sc_rx_context *cx, struct sc_rx_set *s, struct sc_rx_set *other) {
    struct sc_rx_set both = {0};
    sc_rx_set_finish(s);
    sc_rx_set_finish(other);
    for (uint32_t i = 0, k = 0; i < s->n && k < other->n;) {
        uint32_t first = SC_MAX(s->v[i].first, other->v[k].first);
        uint32_t last = SC_MIN(s->v[i].last, other->v[k].last);
        if (first <= last)
            sc_rx_set_add(cx, &both, first, last);
        if (s->v[i].last == last)
            i++;
        else
            k++;
    }
    *s = both;
}

bool sc_rx_set_covers(const struct sc_rx_set *s, uint32_t first, uint32_t last) {
    uint32_t low = 0;
    uint32_t high = s->n;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (s->v[middle].last < first)
            low = middle + 1;
        else
            high = middle;
    }
    return low < s->n && s->v[low].first <= first && last <= s->v[low].last;
}
