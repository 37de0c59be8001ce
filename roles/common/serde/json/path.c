#include "path.h"

#include "write.h"

/* Spark's path grammar skips whitespace before a name or a number. */
static struct sc_str skip_whitespace(struct sc_str s) {
    while (s.n && json_is_blank(s.p[0])) s = sc_str_sub(s, 1, s.n);
    return s;
}

/* The bracket that closes the one at s[i]; a quoted name may contain others. */
static const char *closing_bracket(struct sc_str s, size_t i) {
    const char *end = s.p + s.n;
    const char *from = s.p + i;
    if (s.n - i > 2 && from[1] == '\'') from = memchr(from + 2, '\'', s.n - i - 2);
    return from ? memchr(from, ']', (size_t)(end - from)) : NULL;
}

/* '$' ( '.' name | "['" name "']" | '[' number ']' | '[*]' )* */
bool sc_json_path_parse(struct sc_str s, struct sc_json_path *ret) {
    size_t i = 1;
    ret->n = 0;
    if (!s.n || s.p[0] != '$') return false;
    while (i < s.n) {
        struct sc_json_step *step = &ret->steps[ret->n];
        size_t from = i + 1;
        if (ret->n++ == SC_JSON_PATH_MAX) return false;
        if (s.p[i] == '.') {
            for (i++; i < s.n && s.p[i] != '.' && s.p[i] != '['; i++) {}
            *step = (struct sc_json_step){.kind = SC_JSON_NAME, .name = skip_whitespace(sc_str_sub(s, from, i))};
            if (!step->name.n || s.p[from] == '*') return false;
            continue;
        }
        const char *end = s.p[i] == '[' ? closing_bracket(s, i) : NULL;
        if (!end) return false;
        struct sc_str in = {s.p + from, (size_t)(end - s.p) - from};
        i = (size_t)(end - s.p) + 1;
        *step = (struct sc_json_step){.kind = SC_JSON_INDEX};
        if (in.n > 2 && in.p[0] == '\'' && in.p[in.n - 1] == '\'') {
            *step = (struct sc_json_step){.kind = SC_JSON_NAME, .name = skip_whitespace(sc_str_sub(in, 1, in.n - 1))};
            if (sc_str_eqc(in, "'*'")) return false;
        } else if (sc_str_eqc(in, "*")) {
            step->kind = SC_JSON_EACH;
        } else {
            in = skip_whitespace(in);
            for (size_t k = 0; k < in.n; k++) {
                if (in.p[k] < '0' || in.p[k] > '9' || step->index > UINT32_MAX) return false;
                step->index = step->index * 10 + (uint64_t)(in.p[k] - '0');
            }
            if (!in.n) return false;
        }
    }
    return true;
}

/* How matches are written: RAW, alone at the top; QUOTED, inside an array; FLAT, arrays among them dissolved. */
enum style { RAW, QUOTED, FLAT };

struct walk {
    struct json *j;
    const struct sc_json_path *path;
    struct sc_arena *a;
    struct sc_buf *out;
    bool comma; /* a value was written at this level */
    bool is_buffered; /* below a wildcard whose matches Spark collects in a Java string */
};

static bool walk(struct walk *w, const struct json_token *t, enum style style, uint32_t step);

static void open_value(struct walk *w) {
    if (w->comma) sc_put_u8(w->out, ',');
    w->comma = true;
}

static bool put_match(struct walk *w, const struct json_token *t, enum style style) {
    bool first = true, any = false;
    if (t->kind == JK_STRING && style == RAW) {
        struct sc_str s = json_text(w->j, t, w->a);
        sc_put_bytes(w->out, s.p, s.n);
        w->out->failed |= !s.p;
        return true;
    }
    if (t->kind != JK_ARRAY || style != FLAT) {
        open_value(w);
        (w->is_buffered ? sc_json_copy_unescaped : sc_json_copy)(w->j, t, w->a, w->out);
        return true;
    }
    while (json_more(w->j, ']', &first)) {
        struct json_token item = json_next(w->j);
        if (w->j->broken) return false;
        any |= put_match(w, &item, style);
    }
    return any;
}

/* The first member of the name that leads to something. */
static bool walk_object(struct walk *w, enum style style, uint32_t step) {
    bool first = true, found = false;
    struct json_token name;
    while (json_more(w->j, '}', &first) && json_name(w->j, &name)) {
        struct sc_str s = name.escaped ? json_text(w->j, &name, w->a) : name.text;
        struct json_token t = {0};
        json_read(w->j, &t);
        if (w->j->broken) return false;
        if (found || t.kind == JK_NULL || !sc_str_eq(s, w->path->steps[step].name)) json_skip(w->j, &t, NULL);
        else found = walk(w, &t, style, step + 1);
    }
    return found;
}

/* All elements in an array of their own; outside of other arrays one match alone stands without it. */
static bool walk_each(struct walk *w, enum style style, uint32_t step) {
    bool twice = step + 1 < w->path->n && w->path->steps[step + 1].kind == SC_JSON_EACH, first = true, comma = w->comma;
    enum style inner = twice || style == FLAT ? FLAT : QUOTED;
    uint32_t found = 0;
    size_t from = w->out->n;
    open_value(w);
    size_t open = w->out->n;
    sc_put_u8(w->out, '[');
    w->comma = false;
    bool unwrap = !twice && style != QUOTED;
    w->is_buffered |= unwrap;
    while (json_more(w->j, ']', &first)) {
        struct json_token t = json_next(w->j);
        if (w->j->broken) return false;
        found += walk(w, &t, inner, step + 1 + twice);
    }
    w->comma = true;
    if (w->out->failed) return false;
    if (found == 1 && unwrap) {
        memmove(w->out->p + open, w->out->p + open + 1, w->out->n - open - 1);
        w->out->n--;
    } else if (!found && unwrap) {
        w->out->n = from;
        w->comma = comma;
    } else {
        sc_put_u8(w->out, ']');
    }
    return found != 0;
}

static bool walk_index(struct walk *w, enum style style, uint32_t step) {
    bool first = true, found = false;
    if (step + 1 < w->path->n && w->path->steps[step + 1].kind == SC_JSON_EACH) style = QUOTED;
    for (uint64_t i = 0; json_more(w->j, ']', &first); i++) {
        struct json_token t = json_next(w->j);
        if (w->j->broken) return false;
        if (i == w->path->steps[step].index) found = walk(w, &t, style, step + 1);
        else json_skip(w->j, &t, NULL);
    }
    return found;
}

/* Recursion is as deep as the path or the text's brackets. */
static bool walk(struct walk *w, const struct json_token *t, enum style style, uint32_t step) {
    if (step == w->path->n) return put_match(w, t, style);
    unsigned kind = w->path->steps[step].kind;
    if (t->kind == JK_OBJECT && kind == SC_JSON_NAME) return walk_object(w, style, step);
    if (t->kind == JK_ARRAY && kind == SC_JSON_EACH) return walk_each(w, style, step);
    if (t->kind == JK_ARRAY && kind == SC_JSON_INDEX) return walk_index(w, style, step);
    json_skip(w->j, t, NULL);
    return false;
}

bool sc_json_path_get(struct json *j, const struct sc_json_path *path, struct sc_arena *a, struct sc_buf *out) {
    struct walk w = {j, path, a, out, false};
    struct json_token t = json_next(j);
    if (t.kind == JK_NUMBER && j->pos < j->n && !json_is_blank(j->p[j->pos])) return false; /* "1,2" */
    return !j->broken && walk(&w, &t, RAW, 0) && !j->broken;
}

static bool begins_with_name(const struct sc_json_path *path) { return path->n && path->steps[0].kind == SC_JSON_NAME; }

/* walk_object's work on one member, for all paths; each that has its name reads the value from its start. */
static void match_member(struct json *j, struct sc_str name, struct sc_json_match *matches, uint32_t n, struct sc_arena *a) {
    struct json_token t = {0};
    json_read(j, &t);
    const uint32_t *at = j->at, pos = j->pos, depth = j->depth;
    bool taken = false;
    for (struct sc_json_match *m = matches; m < matches + n && !j->broken && t.kind != JK_NULL; m++) {
        if (m->name_bytes != name.n || m->found || !sc_str_eq(name, m->path.steps[0].name)) continue;
        struct walk w = {j, &m->path, a, &m->out, m->comma};
        j->at = at;
        j->pos = pos;
        j->depth = depth;
        m->found = walk(&w, &t, RAW, 1);
        m->comma = w.comma;
        taken = true;
    }
    if (!taken && !j->broken && (t.escaped || t.kind == JK_OBJECT || t.kind == JK_ARRAY)) json_skip(j, &t, NULL);
}

void sc_json_paths_get(const struct json *text, struct sc_json_match *matches, uint32_t n, struct sc_arena *a) {
    struct json j = *text;
    struct json_token name;
    bool first = true, is_object = json_next(&j).kind == JK_OBJECT;
    for (uint32_t i = 0; i < n; i++) {
        matches[i].out.n = 0;
        matches[i].name_bytes = begins_with_name(&matches[i].path) ? matches[i].path.steps[0].name.n : SIZE_MAX;
        matches[i].found = matches[i].comma = false;
    }
    while (is_object && json_more(&j, '}', &first) && json_name(&j, &name))
        match_member(&j, name.escaped ? json_text(&j, &name, a) : name.text, matches, n, a);
    for (struct sc_json_match *m = matches; m < matches + n; m++) {
        struct json own = *text;
        m->found = begins_with_name(&m->path) ? m->found && !j.broken : sc_json_path_get(&own, &m->path, a, &m->out);
    }
}
