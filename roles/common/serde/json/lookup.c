#include "lookup.h"

#include "strict.h"
#include "write.h"

#define TEXT_BYTES_MAX ((size_t)1 << 20)

struct search {
    struct sc_json_match *matches;
    struct sc_arena *a;
    uint64_t open; /* a bit for each path that has led to nothing so far */
};

void sc_json_lookup_free(struct sc_json_lookup *l) {
    sc_buf_free(&l->text);
}

static const char *put_match(const struct search *s, const char *at, struct sc_json_match *m) {
    static const struct sc_json_syntax syntax = {0};
    struct json j = {.syntax = &syntax};
    struct json_token t;
    if (!(at = *at == '"' ? json_strict_string(at, &t) : json_strict_scalar(at, &t)))
        return NULL;
    m->found = true;
    if (t.kind != JK_STRING) {
        sc_json_copy(&j, &t, s->a, &m->out);
        return at;
    }
    const struct sc_str text = json_text(&j, &t, s->a);
    sc_put_bytes(&m->out, text.p, text.n);
    return text.p && !j.broken ? at : NULL;
}

/* Those of `paths` whose step is this member, or with name NULL this element. */
JSON_INLINE uint64_t following(const struct search *s, uint64_t paths, uint32_t depth, const struct sc_str *name,
                               uint64_t index) {
    uint64_t some = 0;
    for (paths &= s->open; paths; paths &= paths - 1) {
        const struct sc_json_step *step = &s->matches[__builtin_ctzll(paths)].path.steps[depth];
        if (name ? step->kind == SC_JSON_NAME && sc_str_eq(step->name, *name)
                 : step->kind == SC_JSON_INDEX && step->index == index)
            some |= paths & -paths;
    }
    return some;
}

JSON_INLINE const char *skip(const char *at, uint32_t depth) {
    struct json_token t;
    return *at == '"' ? json_strict_string(at, &t) : json_strict_skip(at, depth);
}

static const char *walk(struct search *s, const char *at, uint64_t paths, uint32_t depth);

static const char *walk_container(struct search *s, const char *at, uint64_t paths, uint32_t depth) {
    const bool is_object = *at == '{';
    const char close = is_object ? '}' : ']';
    struct json_token name;
    uint64_t index = 0;
    if (at[1] == close)
        return at + 2;
    do {
        if (!(at = is_object ? json_strict_name(at + 1, &name) : json_spaces(at + 1)) || (is_object && name.escaped))
            return NULL;
        uint64_t inner = following(s, paths, depth, is_object ? &name.text : NULL, index++);
        if (is_object && *at == 'n') /* as in Spark, the search goes on past a member whose value is null */
            inner = 0;
        if (!(at = inner ? walk(s, at, inner, depth + 1) : skip(at, depth + 1)))
            return NULL;
        at = json_spaces(at);
    } while (*at == ',');
    return *at == close ? at + 1 : NULL;
}

/* `paths` have led to this value by `depth` steps. Returns what follows it, or NULL. */
static const char *walk(struct search *s, const char *at, uint64_t paths, uint32_t depth) {
    const char *end = NULL;
    for (uint64_t rest = paths; rest; rest &= rest - 1) {
        struct sc_json_match *m = &s->matches[__builtin_ctzll(rest)];
        if (m->path.n > depth)
            continue;
        if (!(end = put_match(s, at, m)))
            return NULL;
        s->open &= ~(rest & -rest);
    }
    if (end)
        return end;
    const bool descends = (*at == '{' || *at == '[') && depth < JSON_STRICT_DEPTH_MAX;
    return descends ? walk_container(s, at, paths, depth) : skip(at, depth);
}

bool sc_json_lookup(struct sc_json_lookup *l, struct sc_str text, struct sc_json_match *matches, uint32_t n,
                    struct sc_arena *a) {
    if (!n || n > SC_JSON_LOOKUP_PATHS_MAX || text.n > TEXT_BYTES_MAX || !json_is_due(&l->backoff))
        return false;
    for (struct sc_json_match *m = matches; m < matches + n; m++) {
        m->found = false;
        m->out.n = 0;
        for (uint32_t i = 0; i < m->path.n; i++)
            if (m->path.steps[i].kind == SC_JSON_EACH)
                return false;
    }
    struct search s = {matches, a, UINT64_MAX >> (64 - n)};
    const char *start = json_strict_copy(&l->text, text);
    if (!start)
        return false;
    const char *end = walk(&s, json_spaces(start), s.open, 0);
    return json_attempt(&l->backoff, start, end && json_spaces(end) == start + text.n ? end : NULL);
}
