/* Private: going through an indexed JSON text value by value. Each function leaves the cursor behind what it took, whatever it was;
 * `broken` means that the text is no JSON, and ends it all. */
#ifndef SC_JSON_TOKEN_H
#define SC_JSON_TOKEN_H

#include "index.h"

#define JSON_DEPTH_MAX 1000u /* as Jackson has it */

struct json {
    const char *p;
    uint32_t n;
    const uint32_t *at; /* of the index: the next bracket, comma, colon or quote at or behind `pos` */
    uint32_t pos;
    const struct sc_json_syntax *syntax;
    bool broken;
    bool slashes; /* there are some */
    uint32_t depth;
};

enum json_kind { JK_NONE, JK_OBJECT, JK_ARRAY, JK_STRING, JK_NUMBER, JK_TRUE, JK_FALSE, JK_NULL };

struct json_token {
    uint8_t kind;
    bool escaped;  /* STRING: has backslashes */
    bool integral; /* NUMBER: neither point nor exponent */
    bool word;     /* NUMBER: NaN, Infinity, … */
    struct sc_str text; /* STRING: between the quotes; NUMBER: as it stands */
};

static inline bool json_is_blank(char c) { return c == ' ' || c == '\n' || c == '\t' || c == '\r'; }

static inline uint32_t json_skip_blank(const struct json *j, uint32_t i) {
    while (i < j->n && json_is_blank(j->p[i])) i++;
    return i;
}

/* The mark that comes next, without anything but blanks before it; 0 when there is something, or the end. */
static inline char json_peek(struct json *j) {
    if (SC_LIKELY(j->pos == *j->at && j->pos < j->n)) return j->p[j->pos];
    j->pos = json_skip_blank(j, j->pos);
    return j->pos == *j->at && j->pos < j->n ? j->p[j->pos] : 0;
}
static inline void json_step(struct json *j) { j->pos = *j->at++ + 1; }
/* Takes that mark, or breaks. */
static inline bool json_take(struct json *j, char c) {
    if (json_peek(j) != c) return !(j->broken = true);
    json_step(j);
    return true;
}

/* Tokens are written member by member to where they are used: a copy of one just made stalls the processor. */
static inline void json_break(struct json *j, struct json_token *t) {
    j->broken = true;
    t->kind = JK_NONE;
}

/* The quote that comes next, up to its partner. */
static inline void json_string(struct json *j, struct json_token *t) {
    uint32_t from = j->at[0] + 1, end = j->at[1];
    if (end >= j->n) {
        json_break(j, t);
        return;
    }
    j->at += 2;
    j->pos = end + 1;
    t->kind = JK_STRING;
    t->word = t->integral = false;
    t->text.p = j->p + from;
    t->text.n = end - from;
    t->escaped = j->slashes && memchr(t->text.p, '\\', t->text.n) != NULL;
}

void json_scalar(struct json *j, struct json_token *t); /* numbers and words */

/* Begins a value. Of objects and arrays only the bracket is taken: go on with json_more. */
static inline void json_read(struct json *j, struct json_token *t) {
    char c = json_peek(j);
    if (c == '"' || c == '\'') {
        json_string(j, t);
    } else if (!c && j->pos < j->n) {
        json_scalar(j, t);
    } else if ((c != '{' && c != '[') || j->depth == JSON_DEPTH_MAX) {
        json_break(j, t);
    } else {
        json_step(j);
        j->depth++;
        t->kind = c == '{' ? JK_OBJECT : JK_ARRAY;
    }
}
static inline struct json_token json_next(struct json *j) { /* where speed does not matter */
    struct json_token t = {0};
    json_read(j, &t);
    return t;
}

/* Is there another member or element? first: none was taken so far. Takes the comma, or the closing bracket. */
static inline bool json_more(struct json *j, char close, bool *first) {
    char c = json_peek(j);
    bool was_first = *first;
    *first = false;
    if (j->broken) return false;
    if (c == close) {
        json_step(j);
        j->depth--;
        return false;
    }
    return was_first || json_take(j, ',');
}

bool json_bare_name(struct json *j, struct json_token *ret); /* without quotes, where that is allowed */
/* The name of an object's member, and its colon. */
static inline bool json_name(struct json *j, struct json_token *ret) {
    char c = json_peek(j);
    if (c != '"' && c != '\'') return json_bare_name(j, ret) && json_take(j, ':');
    json_string(j, ret);
    return !j->broken && json_take(j, ':');
}

/* The rest of a value of which `t` was taken, checked but thrown away. *text, when wanted: the value as it stands. */
void json_skip(struct json *j, const struct json_token *t, struct sc_str *text);
/* Nothing but blanks follows. */
bool json_ends(struct json *j);

/* A string without its escapes: itself, or a copy in `a` (p NULL: out of memory). Breaks on escapes that are none. */
struct sc_str json_text(struct json *j, const struct json_token *t, struct sc_arena *a);
bool json_number(const struct json_token *t, double *ret);

/* Starts on an indexed text. */
static inline struct json json_start(const struct sc_json_index *x, const char *p, size_t n, const struct sc_json_syntax *s) {
    return (struct json){.p = p, .n = (uint32_t)n, .at = x->at, .syntax = s, .slashes = x->slashes};
}

#endif
