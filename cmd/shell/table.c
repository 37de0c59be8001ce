#include "table.h"

#include <errno.h>
#include <wchar.h>

#include "base/vec.h"
#include "roles/common/serde/print.h"

#define CHUNK_ROWS 1000u               /* columns are measured over so many rows at a time */
#define CHUNK_BYTES ((size_t)16 << 20)
#define LEAST 8u                       /* a text column is never cut to less */

/* ---- characters ---- */

/* One character as it is shown: its bytes, and the columns that it takes. Reads *at. */
static unsigned show(struct sc_str s, size_t *at, char ret[16], size_t *ret_n) {
    static const char names[] = "abtnvfr";
    wchar_t c = 0;
    mbstate_t st = {0};
    size_t n = mbrtowc(&c, s.p + *at, s.n - *at, &st);
    unsigned char b = (unsigned char)s.p[*at];
    int width = b < 0x20 || b == 0x7f || n == (size_t)-1 || n == (size_t)-2 ? -1 : wcwidth(c);
    if (width >= 0) {
        memcpy(ret, s.p + *at, n);
        *at += *ret_n = n;
        return (unsigned)width;
    }
    if (b >= '\a' && b <= '\r') snprintf(ret, 16, "\\%c", names[b - '\a']);
    else if (b < 0x80 || n > 8) snprintf(ret, 16, "\\x%02X", b);
    else snprintf(ret, 16, "\\u%04X", (unsigned)c);
    *at += n > 8 || !n ? 1 : n;
    return (unsigned)(*ret_n = strlen(ret));
}

/* Appends the text in at most `width` columns; the last of them is … when there is more. Returns the columns taken. */
static unsigned put(struct sc_buf *out, struct sc_str s, unsigned width) {
    unsigned taken = 0;
    size_t at = 0, cut = out->n; /* cut: where … goes, should it be needed */
    unsigned cut_taken = 0;
    while (at < s.n) {
        char c[16];
        size_t n = 0;
        unsigned w = show(s, &at, c, &n);
        if (taken + w > width) {
            out->n = SC_MIN(cut, out->n);
            if (width) sc_put_bytes(out, "…", strlen("…"));
            return width ? cut_taken + 1 : 0;
        }
        sc_put_bytes(out, c, n);
        taken += w;
        if (taken < width) cut = out->n, cut_taken = taken;
    }
    return taken;
}

/* The columns that it would take, up to `enough`. */
static unsigned measure(struct sc_str s, unsigned enough) {
    unsigned taken = 0;
    char c[16];
    size_t n;
    for (size_t at = 0; at < s.n && taken < enough;) taken += show(s, &at, c, &n);
    return SC_MIN(taken, enough);
}

/* ---- columns ---- */

struct cell {
    size_t from, n;
    bool null;
};

struct table {
    const struct sc_schema *schema;
    const struct sc_table_style *style;
    FILE *to;
    struct sc_arena mem, chunk;
    unsigned *want, *least, *width; /* of the columns: all seen so far, not to be cut below, as printed */
    SC_VEC(struct cell) cells;      /* a chunk's */
    struct sc_buf text, out;        /* of the cells; what is printed next */
    uint64_t printed;               /* rows */
    bool upright;                   /* each row from top to bottom */
};

static struct sc_str text_of(const struct table *t, size_t cell) {
    return (struct sc_str){(char *)t->text.p + t->cells.v[cell].from, t->cells.v[cell].n};
}
static bool is_number(const struct table *t, uint32_t col) { return sc_type_is_numeric(t->schema->fields[col].type); }

bool sc_table_fit(unsigned *width, const unsigned *least, size_t n, unsigned room) {
    unsigned most = 0;
    for (size_t i = 0; i < n; i++) most = SC_MAX(most, width[i]);
    for (;; most--) {
        size_t sum = 0;
        for (size_t i = 0; i < n; i++) sum += SC_MIN(width[i], SC_MAX(most, least[i]));
        if (sum <= room) break;
        if (!most) return false;
    }
    for (size_t i = 0; i < n; i++) width[i] = SC_MIN(width[i], SC_MAX(most, least[i]));
    return true;
}

/* Measures the chunk. True: the columns are other than those printed last. */
static bool lay_out(struct table *t, unsigned *next) {
    uint32_t n = t->schema->n;
    unsigned screen = t->style->width, gaps = 3 * n - 1;
    for (uint32_t c = 0; c < n && !t->printed; c++) {
        t->want[c] = measure(t->schema->fields[c].name, screen);
        t->least[c] = is_number(t, c) ? 1 : LEAST;
    }
    for (size_t i = 0; i < t->cells.n; i++) {
        uint32_t c = (uint32_t)(i % n);
        unsigned w = measure(text_of(t, i), screen);
        t->want[c] = SC_MAX(t->want[c], w);
        if (is_number(t, c)) t->least[c] = SC_MAX(t->least[c], w);
    }
    memcpy(next, t->want, n * sizeof *next);
    t->upright = !sc_table_fit(next, t->least, n, screen > gaps ? screen - gaps : 0);
    bool same = t->printed && !memcmp(next, t->width, n * sizeof *next);
    memcpy(t->width, next, n * sizeof *next);
    return !same;
}

/* ---- printing ---- */

static void put_styled(struct table *t, const char *style, struct sc_str s, unsigned width, bool right, bool pad) {
    struct sc_buf *out = &t->out;
    unsigned taken = measure(s, width);
    for (unsigned i = taken; i < width && right; i++) sc_put_u8(out, ' ');
    if (t->style->colour && style) sc_put_fmt(out, "\033[%sm", style);
    taken = put(out, s, width);
    if (t->style->colour && style) sc_put_fmt(out, "\033[0m");
    for (; taken < width && !right && pad; taken++) sc_put_u8(out, ' ');
}

static void put_line(struct table *t, unsigned n) {
    while (n--) sc_put_u8(&t->out, '-');
}

static void put_head(struct table *t) {
    uint32_t n = t->schema->n;
    for (uint32_t c = 0; c < n; c++) {
        sc_put_fmt(&t->out, c ? " | " : " ");
        put_styled(t, "1", t->schema->fields[c].name, t->width[c], is_number(t, c), c + 1 < n);
    }
    sc_put_u8(&t->out, '\n');
    for (uint32_t c = 0; c < n; c++) {
        if (c) sc_put_u8(&t->out, '+');
        put_line(t, t->width[c] + 2);
    }
    sc_put_u8(&t->out, '\n');
}

static void put_row(struct table *t, size_t first) {
    for (uint32_t c = 0; c < t->schema->n; c++) {
        sc_put_fmt(&t->out, c ? " | " : " ");
        put_styled(t, t->cells.v[first + c].null ? "2" : NULL, text_of(t, first + c), t->width[c], is_number(t, c), c + 1 < t->schema->n);
    }
    sc_put_u8(&t->out, '\n');
}

static void put_upright(struct table *t, size_t first, uint64_t row) {
    unsigned screen = t->style->width, names = 0;
    for (uint32_t c = 0; c < t->schema->n; c++) names = SC_MAX(names, measure(t->schema->fields[c].name, screen / 2));
    size_t from = t->out.n;
    sc_put_fmt(&t->out, "-[ RECORD %" PRIu64 " ]", row);
    for (size_t i = t->out.n - from; i < SC_MIN(screen, 60) && !t->out.failed; i++) sc_put_u8(&t->out, '-');
    sc_put_u8(&t->out, '\n');
    for (uint32_t c = 0; c < t->schema->n; c++) {
        put_styled(t, "1", t->schema->fields[c].name, names, false, true);
        sc_put_fmt(&t->out, " | ");
        put_styled(t, t->cells.v[first + c].null ? "2" : NULL, text_of(t, first + c), screen > names + 3 ? screen - names - 3 : 1, false, false);
        sc_put_u8(&t->out, '\n');
    }
}

/* A plan, or the text of a view. */
static bool put_text(struct table *t) {
    if (t->printed || t->cells.n != 1 || !memchr(t->text.p, '\n', t->text.n)) return false;
    for (struct sc_str s = text_of(t, 0); s.n;) {
        const char *end = memchr(s.p, '\n', s.n);
        struct sc_str line = {s.p, end ? (size_t)(end - s.p) : s.n};
        put(&t->out, line, UINT32_MAX);
        sc_put_u8(&t->out, '\n');
        s = sc_str_sub(s, line.n + 1, s.n);
    }
    return true;
}

static struct sc_error *print_chunk(struct table *t) {
    uint32_t n = t->schema->n;
    unsigned *next = SC_NEW_N(&t->chunk, unsigned, n);
    SC_TRY_ALLOC(next);
    if (!put_text(t)) {
        bool changed = lay_out(t, next);
        if (changed && !t->upright) put_head(t);
        for (size_t i = 0; i < t->cells.n; i += n) {
            if (t->upright) put_upright(t, i, t->printed + i / n + 1);
            else put_row(t, i);
        }
    }
    t->printed += t->cells.n / n;
    if (t->out.failed) return sc_error_no_memory();
    bool ok = fwrite(t->out.p, 1, t->out.n, t->to) == t->out.n && !fflush(t->to);
    t->out.n = 0;
    return ok ? NULL : SC_ERR(IO, {"action", "write to"}, {"path", "standard output"}, {"reason", strerror(errno)});
}

static struct sc_error *take(struct table *t, const struct sc_batch *b, const struct sc_zone *zone) {
    for (uint32_t i = 0; i < sc_batch_count(b); i++)
        for (uint32_t c = 0; c < b->n_cols; c++) {
            uint32_t row = sc_batch_row(b, i);
            struct cell cell = {.from = t->text.n, .null = sc_vec_is_null(&b->cols[c], row)};
            SC_TRY(sc_value_print(&t->text, &b->cols[c], row, zone, true));
            cell.n = t->text.n - cell.from;
            SC_TRY_ALLOC(sc_vec_push(&t->chunk, &t->cells, cell));
        }
    return t->text.failed ? sc_error_no_memory() : NULL;
}

/* One chunk; *more: rows may follow. */
static struct sc_error *next_chunk(struct table *t, struct sc_result *r, const struct sc_zone *zone, bool *more) {
    const struct sc_batch *b = NULL;
    sc_arena_reset(&t->chunk);
    t->cells.v = NULL;
    t->cells.n = t->cells.cap = t->text.n = 0;
    while (*more && t->cells.n / t->schema->n < CHUNK_ROWS && t->text.n < CHUNK_BYTES) {
        SC_TRY(sc_result_next(r, &b));
        *more = b != NULL;
        if (b) SC_TRY(take(t, b, zone));
    }
    return t->cells.n || !t->printed ? print_chunk(t) : NULL;
}

struct sc_error *sc_table_print(struct sc_result *r, const struct sc_zone *zone, const struct sc_table_style *style, FILE *to) {
    struct table t = {.schema = sc_result_schema(r), .style = style, .to = to};
    bool more = t.schema->n > 0;
    t.want = SC_NEW_N(&t.mem, unsigned, t.schema->n);
    t.least = SC_NEW_N(&t.mem, unsigned, t.schema->n);
    t.width = SC_NEW_N(&t.mem, unsigned, t.schema->n);
    struct sc_error *e = t.want && t.least && t.width ? NULL : sc_error_no_memory();
    while (!e && more) e = next_chunk(&t, r, zone, &more);
    sc_arena_free(&t.mem);
    sc_arena_free(&t.chunk);
    sc_buf_free(&t.text);
    sc_buf_free(&t.out);
    return e;
}
