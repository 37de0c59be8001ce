/* Any bytes as SQL text: statement after statement, under each setting that changes the grammar. Never crashes, never hangs, always
 * gets to the end; a tree's own texts lie inside of its statement. And the same bytes as an argument: they stay one string. */
#include "roles/driver/compiler/compile.h"
#include "roles/driver/compiler/parser/ast.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_place(const struct sc_ast_statement *s, struct sc_error_place at) {
    if (at.start > at.stop || at.stop > s->text.n) abort();
}

static void check_markers(const struct sc_conf *conf, struct sc_str text) {
    const struct sc_var arg = {.name = SC_STR("a"), .type = sc_type_of(SC_T_STRING), .value = {.s = text}};
    const struct sc_vars args = {.n = 1, .v = &arg};
    struct sc_arena a = {0};
    struct sc_bound b;
    struct sc_ast_statement *s;
    size_t end;
    if (text.n <= 1024) sc_error_free(sc_bind_markers(&a, text, &args, &b)); /* into itself it grows by the square */
    if (sc_bind_markers(&a, SC_STR("SELECT :a"), &args, &b) || sc_parse(&a, conf, b.text, 0, &s, &end)) abort();
    const struct sc_ast_select *select = s->query->body->select;
    if (end != b.text.n || select->n_items != 1 || select->items[0]->kind != SC_A_LITERAL || !sc_str_eq(select->items[0]->value.s, text)) abort();
    sc_arena_free(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    static const char *const keys[] = {"spark.sql.ansi.doubleQuotedIdentifiers", "spark.sql.ansi.enforceReservedKeywords",
                                       "spark.sql.legacy.interval.enabled", "spark.sql.parser.escapedStringLiterals"};
    struct sc_conf conf = {0};
    struct sc_str text = {(const char *)data, size};
    for (size_t i = 0; size && i < SC_COUNTOF(keys); i++)
        if (data[0] >> i & 1) sc_error_free(sc_conf_set(&conf, sc_str_c(keys[i]), SC_STR("true"), "fuzz"));
    for (size_t at = 0, end; at < size; at = end) {
        struct sc_arena a = {0};
        struct sc_ast_statement *s;
        struct sc_error *e = sc_parse(&a, &conf, text, at, &s, &end);
        if (end <= at) abort();
        if (!e) check_place(s, s->at);
        if (!e && s->kind == SC_S_QUERY) check_place(s, s->query->body->at);
        if (e && e->at.set && (e->at.start > e->at.stop || (e->query && e->at.stop > size - at))) abort();
        sc_error_free(e);
        sc_arena_free(&a);
    }
    check_markers(&conf, text);
    sc_conf_free(&conf);
    return 0;
}
