#include "like.h"

#include "find.h"

/* `any` characters of any kind, then text. */
struct piece {
    uint32_t any;
    struct sc_str text;
};

/* What stands between two %: always as many characters, so that of several places where it fits the first is the best. */
struct segment {
    const struct piece *pieces;
    uint32_t n;
    size_t chars;
};

struct sc_like {
    uint32_t n;                  /* segments, at least one */
    const struct segment *v;
    bool open_start, open_end;   /* the pattern begins or ends with % */
};

/* ---- compiling ---- */

static size_t char_bytes(const char *p, const char *end) {
    unsigned char b = (unsigned char)*p;
    size_t n = b < 0xc0 ? 1 : b < 0xe0 ? 2 : b < 0xf0 ? 3 : 4;
    return SC_MIN(n, (size_t)(end - p));
}

struct build {
    struct segment *segments;
    struct piece *pieces;  /* of all segments */
    char *text;            /* of all pieces */
    uint32_t n, n_pieces;
    size_t n_text;
};

static struct piece *last_piece(struct build *b) { return &b->pieces[b->n_pieces - 1]; }

static void begin_segment(struct build *b) {
    b->segments[b->n++] = (struct segment){.pieces = &b->pieces[b->n_pieces], .n = 1};
    b->pieces[b->n_pieces++] = (struct piece){0, {b->text + b->n_text, 0}};
}

static void add_any(struct build *b) {
    struct segment *s = &b->segments[b->n - 1];
    if (last_piece(b)->text.n) {
        b->pieces[b->n_pieces++] = (struct piece){0, {b->text + b->n_text, 0}};
        s->n++;
    }
    last_piece(b)->any++;
    s->chars++;
}

static void add_text(struct build *b, const char *p, size_t n) {
    memcpy(b->text + b->n_text, p, n);
    b->n_text += n;
    last_piece(b)->text.n += n;
    b->segments[b->n - 1].chars++;
}

struct sc_error *sc_like_compile(struct sc_arena *a, struct sc_str pattern, struct sc_str escape, const struct sc_like **ret) {
    struct sc_like *l = SC_NEW(a, struct sc_like);
    struct build b = {SC_NEW_N(a, struct segment, pattern.n + 1), SC_NEW_N(a, struct piece, 2 * pattern.n + 2), sc_arena_alloc(a, pattern.n), 0, 0, 0};
    if (!l || !b.segments || !b.pieces || !b.text) return sc_error_no_memory();
    const char *p = pattern.p, *end = pattern.p + pattern.n;
    begin_segment(&b);
    while (p < end) {
        size_t n = char_bytes(p, end);
        if (n == escape.n && memcmp(p, escape.p, n) == 0) {
            p += n;
            if (p == end) return SC_ERR(INVALID_ESCAPE_END, {"format", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(pattern))});
            n = char_bytes(p, end);
            if (*p != '%' && *p != '_' && !(n == escape.n && memcmp(p, escape.p, n) == 0))
                return SC_ERR(INVALID_ESCAPE, {"format", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(pattern))}, {"char", SC_F("'%.*s'", (int)n, p)});
            add_text(&b, p, n);
        } else if (*p == '%') {
            if (p == pattern.p) l->open_start = true;
            if (p + 1 == end) l->open_end = true;
            if (b.segments[b.n - 1].chars) begin_segment(&b);
        } else if (*p == '_') {
            add_any(&b);
        } else {
            add_text(&b, p, n);
        }
        p += n;
    }
    if (b.n > 1 && !b.segments[b.n - 1].chars) b.n--; /* after the last % */
    l->n = b.n;
    l->v = b.segments;
    *ret = l;
    return NULL;
}

/* ---- matching ---- */

static const char *skip(const char *p, const char *end, size_t chars) { /* NULL: there are not so many */
    for (; chars; chars--) {
        if (p == end) return NULL;
        p += char_bytes(p, end);
    }
    return p;
}

/* The end of the segment when it stands at p. */
static const char *match_at(const struct segment *s, const char *p, const char *end) {
    for (uint32_t i = 0; i < s->n; i++) {
        const struct piece *c = &s->pieces[i];
        if (c->any && !(p = skip(p, end, c->any))) return NULL;
        if ((size_t)(end - p) < c->text.n || memcmp(p, c->text.p, c->text.n) != 0) return NULL;
        p += c->text.n;
    }
    return p;
}

/* The end of its first occurrence in [p, end). */
static const char *find_segment(const struct segment *s, const char *p, const char *end) {
    const struct piece *first = &s->pieces[0];
    while (p <= end) {
        if (!first->any && first->text.n && !(p = sc_find((struct sc_str){p, (size_t)(end - p)}, first->text))) return NULL;
        if (s->n == 1 && !first->any) return p + first->text.n;
        const char *to = match_at(s, p, end);
        if (to) return to;
        if (p == end) return NULL;
        p += char_bytes(p, end);
    }
    return NULL;
}

/* Does the segment end the text, beginning at p or later? */
static bool match_end(const struct segment *s, const char *p, const char *end) {
    if (s->n == 1 && !s->pieces[0].any) {
        size_t n = s->pieces[0].text.n;
        return (size_t)(end - p) >= n && memcmp(end - n, s->pieces[0].text.p, n) == 0;
    }
    const char *from = end;
    for (size_t k = s->chars; k; k--) {
        if (from == p) return false;
        do from--;
        while (from > p && ((unsigned char)*from & 0xc0) == 0x80);
    }
    return match_at(s, from, end) == end;
}

bool sc_like_match(const struct sc_like *l, struct sc_str s) {
    const char *p = s.p, *end = s.p + s.n;
    uint32_t i = 0, n = l->n;
    if (!l->open_start) {
        p = match_at(&l->v[0], p, end);
        if (!p) return false;
        if (n == 1) return l->open_end || p == end;
        i = 1;
    }
    if (!l->open_end) n--;
    for (; i < n; i++)
        if (!(p = find_segment(&l->v[i], p, end))) return false;
    return l->open_end || match_end(&l->v[n], p, end);
}
