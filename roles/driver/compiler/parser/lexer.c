#include "lexer.h"

#include "base/vec.h"

static const struct sc_kw_row {
    const char *word;
    bool reserved, no_alias;
} kws[SC_KW_COUNT] = {
    [SC_KW_NO_WORD] = {"", false, false},
#define SC_KW(w, r, n) [SC_KW_##w] = {#w, r, n},
#include "keywords.def"
#undef SC_KW
};

bool sc_kw_reserved(enum sc_kw kw) { return kws[kw].reserved; }
bool sc_kw_no_alias(enum sc_kw kw) { return kws[kw].no_alias; }

static enum sc_kw kw_find(struct sc_str w) {
    int lo = 1, hi = SC_KW_COUNT - 1;
    while (lo <= hi) {
        int mid = (lo + hi) / 2, c = 0;
        const char *k = kws[mid].word;
        for (size_t i = 0; !c; i++) {
            if (i == w.n) {
                c = k[i] ? -1 : 0;
                if (!c) return (enum sc_kw)mid;
            } else {
                c = (unsigned char)sc_upper(w.p[i]) - (unsigned char)k[i];
            }
        }
        if (c < 0) hi = mid - 1;
        else lo = mid + 1;
    }
    return SC_KW_NO_WORD;
}

struct lexer {
    struct sc_arena *a;
    const char *p;
    size_t at, n;       /* in the whole text */
    size_t line_start;
    uint32_t line;
    SC_VEC(struct sc_tok) out;
    SC_VEC(uint32_t) open; /* LPARENs without partner */
    bool script;           /* it begins with BEGIN, or a label and BEGIN */
    uint32_t blocks;       /* BEGIN and CASE without their END */
    bool open_code;        /* a $tag$ has no end: the statement is wrong, and no other one's end is looked for */
};

static unsigned char peek(const struct lexer *x, size_t i) { return x->at + i < x->n ? (unsigned char)x->p[x->at + i] : 0; }
static bool is_digit(unsigned char c) { return c >= '0' && c <= '9'; }

/* Names may hold letters of any script here, so that the error for them names the whole word. */
static bool is_word(unsigned char c) {
    return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c >= 0x80;
}

/* Length in bytes of the blank `i` bytes ahead; 0: none. Unicode's blanks count, as in Spark. */
static size_t blank(const struct lexer *x, size_t i) {
    unsigned char c = peek(x, i);
    if (c < 0x80) return c == ' ' || (c >= '\t' && c <= '\r');
    unsigned char d = peek(x, i + 1), e = peek(x, i + 2);
    if (c == 0xc2 && d == 0xa0) return 2;
    if (c == 0xe1 && d == 0x9a && e == 0x80) return 3;
    if (c == 0xe2 && d == 0x80 && ((e >= 0x80 && e <= 0x8b) || e == 0xa8 || e == 0xa9 || e == 0xaf)) return 3;
    if (c == 0xe2 && d == 0x81 && e == 0x9f) return 3;
    if (c == 0xe3 && d == 0x80 && e == 0x80) return 3;
    return c == 0xef && d == 0xbb && e == 0xbf ? 3 : 0;
}

static void step(struct lexer *x, size_t n) {
    for (; n; n--, x->at++)
        if (x->p[x->at] == '\n' || (x->p[x->at] == '\r' && peek(x, 1) != '\n')) {
            x->line++;
            x->line_start = x->at + 1;
        }
}

static struct sc_error *bracketed_comment(struct lexer *x, size_t from) {
    size_t depth = 0;
    struct sc_error_place at = {true, (uint32_t)(x->at - from), (uint32_t)(x->at - from + 2), x->line, (uint32_t)(x->at - x->line_start)};
    do {
        if (x->at >= x->n) return sc_error_at(sc_error_new(SC_E_UNCLOSED_COMMENT, NULL, 0), at);
        bool open = peek(x, 0) == '/' && peek(x, 1) == '*', close = peek(x, 0) == '*' && peek(x, 1) == '/';
        depth += open;
        depth -= close;
        step(x, open || close ? 2 : 1);
    } while (depth);
    return NULL;
}

/* Blanks and comments. A hint is neither. */
static struct sc_error *skip(struct lexer *x, size_t from) {
    for (;;) {
        size_t b = blank(x, 0);
        if (b) {
            step(x, b);
        } else if (peek(x, 0) == '-' && peek(x, 1) == '-') {
            while (x->at < x->n && peek(x, 0) != '\n' && peek(x, 0) != '\r')
                step(x, peek(x, 0) == '\\' && peek(x, 1) == '\n' ? 2 : 1);
        } else if (peek(x, 0) == '/' && peek(x, 1) == '*' && peek(x, 2) != '+') {
            SC_TRY(bracketed_comment(x, from));
        } else {
            return NULL;
        }
    }
}

/* Bytes of a quoted token whose quote stands at `i`; 0 when it has no end. A doubled quote is one inside. */
static size_t quoted(const struct lexer *x, size_t i, bool escapes, bool doubled) {
    unsigned char q = peek(x, i);
    for (i++; x->at + i < x->n; i++) {
        unsigned char c = peek(x, i);
        if (c == '\\' && escapes) {
            i++;
        } else if (c == q) {
            if (!doubled || peek(x, i + 1) != q) return i + 1;
            i++;
        }
    }
    return 0;
}

static size_t digits(const struct lexer *x, size_t i) {
    size_t from = i;
    while (is_digit(peek(x, i))) i++;
    return i - from;
}

/* The suffix or exponent behind the digits; i: their end. Returns the whole length, 0 when letters follow that do not fit. */
static size_t number_tail(const struct lexer *x, size_t i, bool point, enum sc_tk *kind) {
    *kind = point ? SC_TK_DECIMAL : SC_TK_INT;
    if (sc_upper((char)peek(x, i)) == 'E') {
        size_t sign = peek(x, i + 1) == '+' || peek(x, i + 1) == '-', d = digits(x, i + 1 + sign);
        if (d) {
            i += 1 + sign + d;
            *kind = SC_TK_EXPONENT;
        }
    }
    char c = sc_upper((char)peek(x, i)), d = sc_upper((char)peek(x, i + 1));
    enum sc_tk suffix = c == 'F' ? SC_TK_FLOAT : c == 'D' ? SC_TK_DOUBLE : c == 'B' && d == 'D' ? SC_TK_BIGDECIMAL : SC_TK_BAD;
    if (*kind == SC_TK_INT && suffix == SC_TK_BAD)
        suffix = c == 'L' ? SC_TK_LONG : c == 'S' ? SC_TK_SHORT : c == 'Y' ? SC_TK_BYTE : SC_TK_BAD;
    if (suffix != SC_TK_BAD) {
        *kind = suffix;
        i += suffix == SC_TK_BIGDECIMAL ? 2 : 1;
    }
    return is_word(peek(x, i)) && !blank(x, i) ? 0 : i;
}

/* Length of the number at hand; 0 when it is a name that begins with digits. */
static size_t number(const struct lexer *x, enum sc_tk *kind) {
    size_t n = digits(x, 0), len;
    if (peek(x, n) == '.') {
        len = number_tail(x, n + 1 + digits(x, n + 1), true, kind);
        if (len) return len;
        *kind = SC_TK_INT; /* 1.a: the field a of 1, for what it is worth */
        return n;
    }
    return number_tail(x, n, false, kind);
}

/* A bare path with a scheme (s3://bucket/x) is one word, so that the error for it names all of it. */
static size_t word(const struct lexer *x) {
    size_t n = 0;
    while (is_word(peek(x, n)) && !blank(x, n)) n++;
    if (peek(x, n) == ':' && peek(x, n + 1) == '/' && peek(x, n + 2) == '/')
        for (n += 3; is_word(peek(x, n)) || (peek(x, n) && strchr("/-.?=&#%", peek(x, n)));) n++;
    return n;
}

static size_t sign(const struct lexer *x, enum sc_tk *kind) {
    static const struct {
        char s[4];
        uint8_t kind;
    } signs[] = { /* the longest first */
        {"<=>", SC_TK_NULL_EQ}, {"/*+", SC_TK_HINT}, {"*/", SC_TK_HINT_END}, {"==", SC_TK_EQ}, {"<>", SC_TK_NE}, {"!=", SC_TK_NE},
        {"<=", SC_TK_LE}, {"!>", SC_TK_LE}, {">=", SC_TK_GE}, {"!<", SC_TK_GE}, {"<<", SC_TK_SHIFT_LEFT}, {"||", SC_TK_CONCAT},
        {"|>", SC_TK_OP_PIPE}, {"::", SC_TK_COLONS}, {"->", SC_TK_ARROW}, {"=>", SC_TK_FAT_ARROW},
        {"(", SC_TK_LPAREN}, {")", SC_TK_RPAREN}, {"[", SC_TK_LBRACKET}, {"]", SC_TK_RBRACKET}, {",", SC_TK_COMMA}, {".", SC_TK_DOT},
        {"!", SC_TK_BANG}, {"=", SC_TK_EQ}, {"<", SC_TK_LT}, {">", SC_TK_GT}, {"+", SC_TK_PLUS}, {"-", SC_TK_MINUS}, {"*", SC_TK_STAR},
        {"/", SC_TK_SLASH}, {"%", SC_TK_PERCENT}, {"~", SC_TK_TILDE}, {"&", SC_TK_AMP}, {"|", SC_TK_PIPE}, {"^", SC_TK_HAT}, {";", SC_TK_SEMICOLON},
        {":", SC_TK_COLON}, {"?", SC_TK_QUESTION},
    };
    char first = x->p[x->at];
    for (size_t i = 0; i < SC_COUNTOF(signs); i++) {
        if (signs[i].s[0] != first) continue;
        size_t n = strlen(signs[i].s);
        if (x->n - x->at >= n && memcmp(x->p + x->at, signs[i].s, n) == 0) {
            *kind = signs[i].kind;
            return n;
        }
    }
    *kind = SC_TK_BAD;
    return 1;
}

/* Length of $$…$$ or $tag$…$tag$; 0: none begins here, or it has no end. */
static size_t dollars(struct lexer *x) {
    size_t tag = 1;
    if (x->open_code) return 0;
    while (is_word(peek(x, tag)) && peek(x, tag) < 0x80) tag++;
    if (peek(x, tag++) != '$') return 0;
    for (size_t i = tag; x->at + i + tag <= x->n; i++)
        if (peek(x, i) == '$' && memcmp(x->p + x->at + i, x->p + x->at, tag) == 0) return i + tag;
    x->open_code = true;
    return 0;
}

/* The token at hand: its length; kind in *ret. */
static size_t scan(struct lexer *x, enum sc_tk *ret) {
    unsigned char c = peek(x, 0), d = peek(x, 1);
    size_t n = c == '$' ? dollars(x) : 0;
    *ret = SC_TK_CODE;
    if (n) return n;
    bool raw = (c == 'r' || c == 'R') && (d == '\'' || d == '"');
    if (raw || c == '\'' || c == '"' || c == '`') {
        n = quoted(x, raw, !raw && c != '`', !raw);
        *ret = !n ? SC_TK_BAD : c == '"' ? SC_TK_DSTRING : c == '`' ? SC_TK_QUOTED : SC_TK_STRING;
        if (n) return n;
        if (!raw) return 1;
    }
    if (is_digit(c) || (c == '.' && is_digit(d))) n = number(x, ret);
    if (n) return n;
    if (is_word(c)) {
        *ret = SC_TK_WORD;
        return word(x);
    }
    return sign(x, ret);
}

/* Semicolons inside a script end nothing. Which END closes a block is told by the word behind it: END IF and END WHILE close what was not
 * counted, since IF, LOOP, REPEAT and FOR are more than statements. */
static void count_blocks(struct lexer *x) {
    const struct sc_tok *v = x->out.v;
    size_t i = x->out.n - 1;
    uint16_t kw = v[i].kw, before = i ? v[i - 1].kw : SC_KW_NO_WORD;
    if (i && v[i - 1].kind == SC_TK_DOT) return;
    if (kw == SC_KW_BEGIN && (i == 0 || (i == 2 && v[1].kind == SC_TK_COLON))) x->script = true;
    if (!x->script) return;
    if (before == SC_KW_END) x->blocks += kw == SC_KW_IF || kw == SC_KW_LOOP || kw == SC_KW_WHILE || kw == SC_KW_REPEAT || kw == SC_KW_FOR;
    else if (kw == SC_KW_BEGIN || kw == SC_KW_CASE) x->blocks++;
    if (kw == SC_KW_END && x->blocks) x->blocks--;
}

/* At a closing parenthesis: makes one token of IDENTIFIER('…'), if that is what it ends. */
static bool close_named(struct lexer *x, uint32_t stop) {
    uint32_t open = x->open.n ? x->open.v[x->open.n - 1] : 0;
    if (!open || x->out.v[open - 1].kw != SC_KW_IDENTIFIER || open + 1 == x->out.n) return false;
    for (size_t i = open + 1; i < x->out.n; i++)
        if (x->out.v[i].kind != SC_TK_STRING && x->out.v[i].kind != SC_TK_DSTRING) return false;
    struct sc_tok *t = &x->out.v[open - 1];
    t->kind = SC_TK_NAMED;
    t->kw = SC_KW_NO_WORD;
    t->stop = stop;
    x->out.n = open;
    x->open.n--;
    return true;
}

static struct sc_error *emit(struct lexer *x, size_t from, enum sc_tk kind, size_t len) {
    struct sc_tok t = {.kind = (uint8_t)kind, .start = (uint32_t)(x->at - from), .stop = (uint32_t)(x->at - from + len),
                       .line = x->line, .column = (uint32_t)(x->at - x->line_start)};
    uint32_t i = (uint32_t)x->out.n;
    if (kind == SC_TK_RPAREN && close_named(x, t.stop)) return NULL;
    if (kind == SC_TK_WORD) t.kw = (uint16_t)kw_find((struct sc_str){x->p + x->at, len});
    if (kind == SC_TK_LPAREN) SC_TRY_ALLOC(sc_vec_push(x->a, &x->open, i));
    if (kind == SC_TK_RPAREN && x->open.n) x->out.v[x->open.v[--x->open.n]].match = i;
    SC_TRY_ALLOC(sc_vec_push(x->a, &x->out, t));
    if (t.kw) count_blocks(x);
    return NULL;
}

/* Where to go on after a statement that cannot be read: behind the next semicolon that is outside of quotes. */
static size_t resync(struct lexer *x) {
    enum sc_tk kind;
    while (x->at < x->n && peek(x, 0) != ';') x->at += SC_MAX(scan(x, &kind), (size_t)1);
    return SC_MIN(x->at + 1, x->n);
}

struct sc_error *sc_lex(struct sc_arena *a, struct sc_str text, size_t from, struct sc_tokens *ret, size_t *ret_end) {
    struct lexer x = {.a = a, .p = text.p, .at = SC_MIN(from, text.n), .n = text.n, .line = 1};
    size_t b;
    while ((b = blank(&x, 0))) x.at += b; /* comments in front belong to the statement */
    from = x.line_start = x.at;
    *ret_end = text.n;
    struct sc_error *e = NULL;
    while (!(e = skip(&x, from)) && x.at < x.n && (x.blocks || peek(&x, 0) != ';')) {
        enum sc_tk kind;
        size_t len = scan(&x, &kind);
        if (x.at + len - from > (size_t)1 << 30) {
            *ret_end = resync(&x);
            return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid statement"}, {"reason", "it is longer than 1 GiB"});
        }
        if ((e = emit(&x, from, kind, len))) {
            if (!x.script) *ret_end = resync(&x); /* the statements behind it can still run */
            return e;
        }
        step(&x, len);
    }
    if (e) return e; /* an open comment reaches to the end of the text */
    *ret_end = SC_MIN(x.at + 1, x.n);
    SC_TRY(emit(&x, from, SC_TK_END, 0));
    ret->text = sc_arena_str(a, sc_str_sub(text, from, x.at));
    SC_TRY_ALLOC(ret->text.p);
    ret->v = x.out.v;
    ret->n = (uint32_t)x.out.n;
    return NULL;
}
