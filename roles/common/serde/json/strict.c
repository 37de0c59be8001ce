#include "strict.h"

#include <ctype.h>

#define KEYS_BYTES_MAX ((size_t)16 << 20) /* names may be data, and never repeat */

const char *json_strict_escape(const char *backslash) {
    const char *p = backslash + 1;
    if (*p != 'u')
        return *p && strchr("\"\\/bfnrt", *p) ? p + 1 : NULL;
    for (int i = 1; i <= 4; i++)
        if (!isxdigit((unsigned char)p[i]))
            return NULL;
    return p + 5;
}

/* One or more. */
static const char *digits(const char *p) {
    const char *from = p;
    while ((unsigned)(*p - '0') <= 9)
        p++;
    return p > from ? p : NULL;
}

static const char *number(const char *p, bool *ret_integral) {
    p += *p == '-';
    const char *whole = p = *p == '0' ? p + 1 : digits(p);
    if (p && *p == '.')
        p = digits(p + 1);
    if (p && (*p == 'e' || *p == 'E'))
        p = digits(p + 1 + (p[1] == '+' || p[1] == '-'));
    *ret_integral = p == whole;
    return p;
}

const char *json_strict_scalar(const char *p, struct json_token *t) {
    *t = (struct json_token){.kind = JK_NUMBER, .text.p = p};
    if (!memcmp(p, "null", 4))
        t->kind = JK_NULL;
    else if (!memcmp(p, "true", 4))
        t->kind = JK_TRUE;
    else if (!memcmp(p, "false", 5))
        t->kind = JK_FALSE;
    const char *end = t->kind == JK_NUMBER ? number(p, &t->integral) : p + 4 + (t->kind == JK_FALSE);
    t->text.n = end ? (size_t)(end - p) : 0;
    return end;
}

const char *json_strict_copy(struct sc_buf *room, struct sc_str text) {
    char *copy = (char *)sc_buf_reserve(room, text.n + 1 + SC_JSON_SLACK);
    if (!copy)
        return NULL;
    if (text.n)
        memcpy(copy, text.p, text.n);
    memset(copy + text.n, 0, 1 + SC_JSON_SLACK);
    return copy;
}

const char *json_strict_skip(const char *p, uint32_t depth) {
    struct json_token t;
    if (*p != '{' && *p != '[')
        return *p == '"' ? json_strict_string(p, &t) : json_strict_scalar(p, &t);
    const char close = *p == '{' ? '}' : ']';
    if (depth == JSON_STRICT_DEPTH_MAX)
        return NULL;
    if (p[1] == close)
        return p + 2;
    do {
        p = close == '}' ? json_strict_name(p + 1, &t) : json_spaces(p + 1);
        if (!p || !(p = *p == '"' ? json_strict_string(p, &t) : json_strict_skip(p, depth + 1)))
            return NULL;
        p = json_spaces(p);
    } while (*p == ',');
    return *p == close ? p + 1 : NULL;
}

static struct json_key *add_key(struct sc_arena *a, struct json_keys *keys, struct sc_str text) {
    struct json_key *k = a->total < KEYS_BYTES_MAX ? SC_NEW(a, struct json_key) : NULL;
    if (!k || !sc_map_put(a, &keys->by_name, text, k))
        return NULL;
    k->name = keys->by_name.entries[keys->by_name.n - 1].key;
    return k;
}

const char *json_find_key(struct sc_arena *a, struct json_keys *keys, const char *p, struct json_key **key) {
    struct json_token t;
    const char *value = json_strict_name(p, &t);
    if (!value || t.escaped)
        return NULL;
    struct json_key *k = sc_map_get(&keys->by_name, t.text);
    if (!k && !(k = add_key(a, keys, t.text)))
        return NULL;
    k->n = (size_t)(value - p) <= JSON_KEY_BYTES ? (uint32_t)(value - p) : 0;
    k->mask = (uint32_t)(((uint64_t)1 << k->n) - 1);
    memcpy(k->text, p, JSON_KEY_BYTES);
    (*key)->next = k;
    *key = k;
    return value;
}
