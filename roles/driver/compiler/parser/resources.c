/* Statements that bring files in from outside: ADD, LIST and LOAD DATA. */
#include "parser.h"

static bool is_blank(char c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* The rest of the statement is text, not grammar: paths between blanks, each in quotes or not. */
static struct sc_error *paths(struct sc_parser *p, struct sc_ast_resources *ret) {
    SC_VEC(struct sc_str) v = {0};
    const struct sc_str text = p->text;
    size_t at = sc_p_is(p, SC_TK_END) ? text.n : sc_p_tok(p)->start;
    while (at < text.n) {
        char first = text.p[at];
        bool is_quote = first == '"' || first == '\'' || first == '`';
        const char *close = is_quote ? memchr(text.p + at + 1, first, text.n - at - 1) : NULL;
        size_t end = close ? (size_t)(close - text.p) : at;
        while (!close && end < text.n && !is_blank(text.p[end]))
            end++;
        struct sc_str path = sc_str_sub(text, close ? at + 1 : at, end);
        if (path.n)
            SC_TRY_ALLOC(sc_vec_push(p->a, &v, path));
        at = end + 1;
    }
    p->at = p->n - 1;
    ret->paths = v.v;
    ret->n_paths = (uint32_t)v.n;
    return NULL;
}

struct sc_error *sc_p_resources(struct sc_parser *p, struct sc_ast_statement *s) {
    static const char *const words[SC_RESOURCE_KINDS][2] = {[SC_RESOURCE_JAR] = {"jar", "jars"},
                                                            [SC_RESOURCE_FILE] = {"file", "files"},
                                                            [SC_RESOURCE_ARCHIVE] = {"archive", "archives"}};
    s->kind = SC_S_RESOURCES;
    s->resources.list = sc_p_is_kw(p, SC_KW_LIST);
    sc_p_next(p);
    for (unsigned kind = 0; kind < SC_RESOURCE_KINDS; kind++) {
        if (!sc_p_take_word(p, words[kind][0]) && !sc_p_take_word(p, words[kind][1]))
            continue;
        s->resources.kind = (uint8_t)kind;
        return paths(p, &s->resources);
    }
    return sc_p_unexpected(p);
}

/* LOAD DATA [LOCAL] INPATH 'path' [OVERWRITE] INTO TABLE t [PARTITION (a = 1)] */
struct sc_error *sc_p_load(struct sc_parser *p, struct sc_ast_statement *s) {
    struct sc_ast_load *load = &s->load;
    s->kind = SC_S_LOAD;
    sc_p_next(p);
    SC_TRY(sc_p_expect_kw(p, SC_KW_DATA));
    load->local = sc_p_take_kw(p, SC_KW_LOCAL);
    SC_TRY(sc_p_expect_kw(p, SC_KW_INPATH));
    SC_TRY(sc_p_string(p, &load->path));
    load->overwrite = sc_p_take_kw(p, SC_KW_OVERWRITE);
    SC_TRY(sc_p_expect_kw(p, SC_KW_INTO));
    SC_TRY(sc_p_expect_kw(p, SC_KW_TABLE));
    SC_TRY(sc_p_name(p, &load->name));
    SC_TRY(sc_p_partition(p, &load->partition, &load->n_partition));
    for (uint32_t i = 0; i < load->n_partition; i++) {
        const struct sc_ast_partition *part = &load->partition[i];
        if (!part->value)
            return sc_error_at(SC_ERR(PARTITION_VALUE, {"partKey", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(part->name))}),
                               part->at);
    }
    return NULL;
}
