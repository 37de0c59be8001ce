/* Each line is a JSON text. What the single-pass readers accept must come out as it does from the indexed ones. */
#include <stdlib.h>

#include "roles/common/serde/json/lookup.h"
#include "roles/common/serde/variant/parse.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const paths[] = {"$.a", "$.a.b", "$.b[1]", "$[0]", "$[1].a", "$.a", "$", "$.c[0][1].a"};
#define PATHS ((uint32_t)SC_COUNTOF(paths))

struct readers {
    struct sc_arena mem;
    struct sc_json_index index;
    struct sc_json_lookup lookup;
    struct sc_variant_parser *parser;
    struct sc_json_match matches[PATHS];
    struct sc_buf expected;
};

static void require(bool holds) {
    if (!holds)
        abort();
}

static struct json indexed(struct readers *r, struct sc_str text, const struct sc_json_syntax *syntax) {
    char *copy = sc_arena_zalloc(&r->mem, text.n + SC_JSON_SLACK, 1);
    const char *p = copy;
    bool ok;
    require(copy != NULL);
    memcpy(copy, text.p, text.n);
    require(!sc_json_index_make(&r->index, syntax, &p, text.n, &ok) && ok);
    r->expected.n = 0;
    return json_start(&r->index, p, text.n, syntax);
}

static bool is_expected(const struct readers *r, const void *p, size_t n) {
    return sc_str_eq((struct sc_str){p, n}, (struct sc_str){(const char *)r->expected.p, r->expected.n});
}

static void check_variant(struct readers *r, struct sc_str text) {
    static const struct sc_json_syntax syntax = {.no_single_quotes = true, .no_word_numbers = true};
    const struct sc_str packed = sc_variant_parse(r->parser, text);
    if (!packed.p)
        return;
    struct sc_variant_build b = {0};
    struct json j = indexed(r, text, &syntax);
    const struct json_token t = json_next(&j);
    sc_variant_begin(&b, &r->mem);
    require(!j.broken && !sc_variant_from_json(&b, &j, &t) && !j.broken && !sc_variant_pack(&b, &r->expected));
    require(is_expected(r, packed.p, packed.n));
    sc_variant_build_free(&b);
}

static void check_paths(struct readers *r, struct sc_str text, struct sc_json_match *matches, uint32_t n) {
    static const struct sc_json_syntax syntax = {.control_chars = true, .no_word_numbers = true};
    r->lookup.backoff.wait = 0;
    if (!sc_json_lookup(&r->lookup, text, matches, n, &r->mem))
        return;
    for (const struct sc_json_match *m = matches; m < matches + n; m++) {
        struct json j = indexed(r, text, &syntax);
        require(m->found == sc_json_path_get(&j, &m->path, &r->mem, &r->expected));
        require(!m->found || is_expected(r, m->out.p, m->out.n));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    struct readers r = {.parser = sc_variant_parser_new()};
    require(r.parser != NULL);
    sc_json_index_init(&r.index);
    for (uint32_t i = 0; i < PATHS; i++)
        require(sc_json_path_parse(sc_str_c(paths[i]), &r.matches[i].path));
    for (size_t at = 0; at < size;) {
        const uint8_t *end = memchr(data + at, '\n', size - at);
        const struct sc_str line = {(const char *)data + at, end ? (size_t)(end - data) - at : size - at};
        check_variant(&r, line);
        check_paths(&r, line, r.matches, PATHS - 2);
        for (uint32_t i = 0; i < PATHS; i++)
            check_paths(&r, line, &r.matches[i], 1);
        at += line.n + 1;
    }
    for (uint32_t i = 0; i < PATHS; i++)
        sc_buf_free(&r.matches[i].out);
    sc_buf_free(&r.expected);
    sc_variant_parser_free(r.parser);
    sc_json_lookup_free(&r.lookup);
    sc_json_index_free(&r.index);
    sc_arena_free(&r.mem);
    return 0;
}
