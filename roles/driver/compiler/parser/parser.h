/* Private to the parser: its state, and what its files offer each other.
 *
 * Recursive descent over tokens that were read beforehand; choices are made by looking ahead, never by trying and going back,
 * so parsing takes linear time. Every function leaves `at` behind what it read. Recursion is counted (sc_p_enter), as is the
 * height of what it builds; the deepest statement allowed takes under 3 MiB of stack. */
#ifndef SC_PARSER_PARSER_H
#define SC_PARSER_PARSER_H

#include "ast.h"
#include "base/map.h"
#include "base/vec.h"
#include "lexer.h"

struct sc_conf;

struct sc_parser {
    struct sc_arena *a;
    struct sc_str text;
    const struct sc_tok *v; /* the last one is END */
    uint32_t n, at;
    uint32_t depth, n_params, n_named;
    bool timestamp_ntz;   /* spark.sql.timestampType */
    bool double_quoted;   /* spark.sql.ansi.doubleQuotedIdentifiers */
    bool reserved;        /* spark.sql.ansi.enforceReservedKeywords */
    bool char_as_varchar; /* spark.sql.charAsVarchar */
    bool legacy_interval; /* spark.sql.legacy.interval.enabled */
    bool raw_strings;     /* spark.sql.parser.escapedStringLiterals: backslashes stay */
    bool adjacent_strings; /* 'a''b' is two literals, not one with a quote */
    bool exact_exponents; /* spark.sql.legacy.exponentLiteralAsDecimal.enabled */
    bool name_patterns;   /* spark.sql.parser.quotedRegexColumnNames: `a.*` in a select list is a regular expression */
    bool bang_is_not;     /* spark.sql.legacy.bangEqualsNot: a ! IN (1), a IS ! NULL */
    bool open_ended;      /* spark.sql.legacy.parseQueryWithoutEof: the statement may end before the text */
    bool legacy_day_time; /* spark.sql.legacy.fromDayTimeString.enabled */
    bool whole_names;     /* spark.sql.legacy.identifierClause: IDENTIFIER() names only tables, functions and the like */
    bool has_asof;        /* the text has an ASOF JOIN */
    bool in_items;        /* in a select list */
    const struct sc_conf *conf;
    bool in_script;       /* SET x = 1 sets a variable */
    bool named_groups;    /* |> AGGREGATE … GROUP BY a AS b */
    bool joins_first;     /* spark.sql.ansi.relationPrecedence: in FROM a, b JOIN c the join is of b alone */
    bool legacy_setops;   /* spark.sql.legacy.setopsPrecedence.enabled: INTERSECT binds no tighter than UNION */
};

typedef const struct sc_ast_expr *sc_expr_ref;
typedef SC_VEC(sc_expr_ref) sc_expr_list;

/* ---- tokens (tokens.c) ---- */
static inline const struct sc_tok *sc_p_ahead(const struct sc_parser *p, uint32_t i) { return &p->v[SC_MIN(p->at + i, p->n - 1)]; }
static inline const struct sc_tok *sc_p_tok(const struct sc_parser *p) { return &p->v[p->at]; }
static inline void sc_p_next(struct sc_parser *p) { p->at += p->at < p->n - 1; }
static inline bool sc_p_is(const struct sc_parser *p, enum sc_tk k) { return sc_p_tok(p)->kind == k; }
static inline bool sc_p_is_kw(const struct sc_parser *p, enum sc_kw k) { return sc_p_tok(p)->kw == k; }
static inline bool sc_p_ahead_kw(const struct sc_parser *p, uint32_t i, enum sc_kw k) { return sc_p_ahead(p, i)->kw == k; }
bool sc_p_take(struct sc_parser *p, enum sc_tk k);
bool sc_p_take_kw(struct sc_parser *p, enum sc_kw k);
bool sc_p_is_word(const struct sc_parser *p, uint32_t i, const char *word); /* i tokens ahead */
uint32_t sc_p_words(const struct sc_parser *p, const char *words); /* "NO SQL": how many they are when they are at hand; else 0 */
bool sc_p_take_word(struct sc_parser *p, const char *word); /* one that means something only here */
bool sc_p_take_kw2(struct sc_parser *p, enum sc_kw k, enum sc_kw then); /* both or neither */
struct sc_error *sc_p_expect(struct sc_parser *p, enum sc_tk k);
struct sc_error *sc_p_expect_kw(struct sc_parser *p, enum sc_kw k);
/* PARSE_SYNTAX at the token at hand. */
struct sc_error *sc_p_unexpected(const struct sc_parser *p);
struct sc_str sc_p_text(const struct sc_parser *p, const struct sc_tok *t);
/* From the token numbered `from` to the last one read. */
struct sc_error_place sc_p_place(const struct sc_parser *p, uint32_t from);
static inline struct sc_str sc_p_source(const struct sc_parser *p, uint32_t from) {
    struct sc_error_place at = sc_p_place(p, from);
    return sc_str_sub(p->text, at.start, at.stop);
}
bool sc_p_is_plain(struct sc_str name); /* letters, digits and underscores (names.c) */
/* Counts a level of recursion; every success is paired with sc_p_leave. */
struct sc_error *sc_p_enter(struct sc_parser *p);
static inline void sc_p_leave(struct sc_parser *p) { p->depth--; }
struct sc_error *sc_p_too_deep(const struct sc_parser *p);

/* ---- names (names.c) ---- */
bool sc_p_is_name(const struct sc_parser *p, const struct sc_tok *t);
/* Could the token begin an expression? Every word can, so this only tells signs apart. */
bool sc_p_begins_operand(const struct sc_parser *p, const struct sc_tok *t);
struct sc_error *sc_p_ident(struct sc_parser *p, struct sc_str *ret);
struct sc_error *sc_p_dotted(struct sc_parser *p, struct sc_ast_name *ret); /* a.b.c: at least one part */
/* The same, or IDENTIFIER(expr), which has no parts: only for names that the analyzer or sc_run_names computes before they are read. */
struct sc_error *sc_p_name(struct sc_parser *p, struct sc_ast_name *ret);
struct sc_error *sc_p_name_in(const struct sc_parser *p, struct sc_str text, struct sc_ast_name *ret); /* a.b.c is all of another text */
struct sc_error *sc_p_push_part(struct sc_parser *p, struct sc_ast_name *n);  /* one more part, without the dot */
struct sc_error *sc_p_push_parts(struct sc_parser *p, struct sc_ast_name *n); /* or those of IDENTIFIER('a.b') */
struct sc_error *sc_p_no_dash(struct sc_parser *p, uint32_t from);            /* behind a name: the error for all of my-table */
struct sc_error *sc_p_idents(struct sc_parser *p, const struct sc_str **ret, uint32_t *ret_n); /* a, b, c */
struct sc_error *sc_p_ident_list(struct sc_parser *p, const struct sc_str **ret, uint32_t *ret_n); /* (a, b, c) */
/* Is the word at hand an alias without AS, or does it begin the next clause? */
bool sc_p_is_alias(const struct sc_parser *p, bool of_table);
struct sc_error *sc_p_table_alias(struct sc_parser *p, struct sc_ast_alias *ret); /* [AS] t [(a, b)], or nothing */

/* ---- literals (literals.c, interval.c) ---- */
bool sc_p_is_string(const struct sc_parser *p, const struct sc_tok *t);
/* One or more string literals side by side, joined and with their escapes resolved. */
struct sc_error *sc_p_string(struct sc_parser *p, struct sc_str *ret);
struct sc_error *sc_p_unescape(struct sc_parser *p, const struct sc_tok *t, struct sc_str *ret);
struct sc_error *sc_p_number(struct sc_parser *p, bool negative, struct sc_ast_expr **ret);
struct sc_error *sc_p_uint(struct sc_parser *p, uint64_t max, uint64_t *ret); /* an INT token */
struct sc_error *sc_p_literal(struct sc_parser *p, uint32_t from, const struct sc_type *t, struct sc_value v, struct sc_ast_expr **ret);
/* DATE '…', INTERVAL …, X'…': *ret stays NULL when the word at hand is just a name. */
struct sc_error *sc_p_typed_literal(struct sc_parser *p, struct sc_ast_expr **ret);
bool sc_p_begins_interval(const struct sc_parser *p);
struct sc_error *sc_p_interval(struct sc_parser *p, struct sc_ast_expr **ret);

/* ---- types (datatypes.c) ---- */
struct sc_error *sc_p_type(struct sc_parser *p, const struct sc_type **ret);
struct sc_error *sc_p_collation(struct sc_parser *p, uint32_t from, uint16_t *ret); /* its name; `from`: where errors begin */
struct sc_str sc_p_collation_name(const struct sc_parser *p, const struct sc_ast_name *n); /* without system.builtin. */
struct sc_error *sc_p_struct_fields(struct sc_parser *p, enum sc_tk end, const struct sc_type **ret); /* a INT, b: STRING, up to `end` */

/* ---- expressions (expressions.c, primary.c, calls.c) ---- */
struct sc_error *sc_p_expr(struct sc_parser *p, struct sc_ast_expr **ret);
struct sc_error *sc_p_value(struct sc_parser *p, struct sc_ast_expr **ret); /* without AND, OR, NOT, IN, LIKE, IS … */
struct sc_error *sc_p_primary(struct sc_parser *p, struct sc_ast_expr **ret);
struct sc_error *sc_p_named(struct sc_parser *p, struct sc_ast_expr **ret); /* expr [[AS] name], or AS (a, b) */
struct sc_error *sc_p_exprs(struct sc_parser *p, sc_expr_list *ret);        /* a, b, c */
struct sc_error *sc_p_named_exprs(struct sc_parser *p, sc_expr_list *ret);
struct sc_error *sc_p_sort_items(struct sc_parser *p, const struct sc_ast_sort **ret, uint32_t *ret_n);
bool sc_p_is_all(const struct sc_ast_expr *e); /* GROUP BY ALL, ORDER BY ALL: the bare word alone */
/* A call whose name has been read. */
struct sc_error *sc_p_call(struct sc_parser *p, uint32_t from, struct sc_ast_name name, struct sc_ast_expr **ret);
struct sc_error *sc_p_table_call(struct sc_parser *p, uint32_t from, struct sc_ast_name name, struct sc_ast_expr **ret);
/* EXTRACT(… FROM …) and other calls with words between their arguments: *ret stays NULL when the word at hand begins none. */
struct sc_error *sc_p_keyword_call(struct sc_parser *p, struct sc_ast_expr **ret);
struct sc_error *sc_p_window_clause(struct sc_parser *p, const struct sc_ast_window *const **ret, uint32_t *ret_n);
struct sc_error *sc_p_over(struct sc_parser *p, const struct sc_ast_window **ret);

/* Nodes. `from`: the token they begin with. Arguments are copied. */
struct sc_error *sc_p_node(struct sc_parser *p, enum sc_ast_expr_kind kind, uint32_t from, const sc_expr_ref *args, size_t n,
                           struct sc_ast_expr **ret);
struct sc_error *sc_p_fn(struct sc_parser *p, const char *name, enum sc_ast_form form, uint32_t from, const sc_expr_ref *args, size_t n,
                         struct sc_ast_expr **ret);
struct sc_error *sc_p_str_literal(struct sc_parser *p, uint32_t from, struct sc_str s, struct sc_ast_expr **ret);
/* Raises a node's height over that of a child, or PARSE_DEPTH. */
struct sc_error *sc_p_height(const struct sc_parser *p, uint16_t *depth, uint32_t child);
struct sc_error *sc_p_sort_list(struct sc_parser *p, bool several, const struct sc_ast_sort **ret, uint32_t *ret_n);
void sc_p_sort_direction(struct sc_parser *p, struct sc_ast_sort *s); /* [ASC | DESC] [NULLS FIRST | LAST] */
struct sc_error *sc_p_sort_height(struct sc_parser *p, uint16_t *depth, const struct sc_ast_sort *v, uint32_t n);
struct sc_error *sc_p_window_height(struct sc_parser *p, uint16_t *depth, const struct sc_ast_window *w);

/* ---- queries (queries.c, select.c, transform.c, relations.c) ---- */
/* Does a query begin `i` tokens ahead (parentheses before it allowed)? */
bool sc_p_begins_query(const struct sc_parser *p, uint32_t i);
struct sc_error *sc_p_query(struct sc_parser *p, struct sc_ast_query **ret);
struct sc_error *sc_p_ctes(struct sc_parser *p, struct sc_ast_query *q); /* WITH …, into q */
struct sc_error *sc_p_select(struct sc_parser *p, struct sc_ast_rel **ret);
struct sc_error *sc_p_from(struct sc_parser *p, struct sc_ast_rel **ret); /* behind FROM */
struct sc_error *sc_p_primary_relation(struct sc_parser *p, struct sc_ast_rel **ret); /* one table, query or function, with its alias */
struct sc_error *sc_p_time_travel(struct sc_parser *p, struct sc_ast_rel *table); /* VERSION AS OF 1, or nothing */
struct sc_error *sc_p_values(struct sc_parser *p, struct sc_ast_rel **ret); /* behind VALUES */
struct sc_error *sc_p_join(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret); /* *ret NULL: no join follows */
bool sc_p_begins_nearest(const struct sc_parser *p);
/* EXACT NEAREST 3 BY DISTANCE x, behind a join's right side, which becomes a lateral query (nearest.c). `join` says of what kind the join is. */
struct sc_error *sc_p_nearest(struct sc_parser *p, const struct sc_ast_rel *join, struct sc_ast_rel **right);
bool sc_p_begins_sample(const struct sc_parser *p);
struct sc_error *sc_p_sample(struct sc_parser *p, struct sc_ast_rel *r); /* TABLESAMPLE (…), or nothing */
struct sc_error *sc_p_extension(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret); /* PIVOT, UNPIVOT, JOIN; *ret NULL: nothing */
/* Parts of SELECT and of a query that pipe operators have too. */
struct sc_error *sc_p_select_items(struct sc_parser *p, struct sc_ast_select *s);
/* Does TRANSFORM(…) … USING '…' begin `i` tokens ahead, SELECT before it allowed, or one of its older forms? Reads it up to its FROM; s: the rows it reads. */
bool sc_p_begins_transform(const struct sc_parser *p, uint32_t i);
struct sc_error *sc_p_transform(struct sc_parser *p, struct sc_ast_select *s, struct sc_ast_rel **ret);
struct sc_error *sc_p_group_by(struct sc_parser *p, struct sc_ast_select *s); /* behind GROUP BY */
struct sc_error *sc_p_select_height(struct sc_parser *p, struct sc_ast_rel *r);
struct sc_error *sc_p_organisation(struct sc_parser *p, struct sc_ast_query *q, struct sc_ast_rel *body); /* ORDER BY … LIMIT … */
struct sc_error *sc_p_pipe_setop(struct sc_parser *p, struct sc_ast_rel *left, struct sc_ast_rel **ret);
struct sc_error *sc_p_pipes(struct sc_parser *p, struct sc_ast_rel **rel); /* |> …, or nothing */
void sc_p_short_pipes(struct sc_tok *v, uint32_t n);                       /* before parsing: a | that a step follows becomes |> */
struct sc_error *sc_p_rel(struct sc_parser *p, enum sc_ast_rel_kind kind, uint32_t from, struct sc_ast_rel **ret);

/* ---- statements (statements.c, create.c, alter.c, insert.c, show.c) ---- */
struct sc_error *sc_p_statement(struct sc_parser *p, struct sc_ast_statement *ret);
bool sc_p_begins_grant(const struct sc_parser *p); /* access/grants.c */
struct sc_error *sc_p_grant(struct sc_parser *p, struct sc_ast_statement *s);
/* Errors when one of Hive's own statements begins here, or one of its ALTER TABLE t [PARTITION (…)] … (native.c). */
struct sc_error *sc_p_native(const struct sc_parser *p);
struct sc_error *sc_p_native_alter(const struct sc_parser *p, bool of_partition);
bool sc_p_take_schema(struct sc_parser *p); /* SCHEMA, DATABASE, NAMESPACE */
bool sc_p_take_if_exists(struct sc_parser *p);
struct sc_error *sc_p_create(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_table_definition(struct sc_parser *p, struct sc_ast_create *c); /* behind CREATE TABLE */
bool sc_p_begins_definition(const struct sc_parser *p); /* pipelines/definitions.c */
struct sc_error *sc_p_definition(struct sc_parser *p, struct sc_ast_statement *s);
struct sc_error *sc_p_convert(struct sc_parser *p, struct sc_ast_statement *ret);
/* a int NOT NULL COMMENT 'x', or without a type for a view that is a query; and a list of them in parentheses */
struct sc_error *sc_p_column(struct sc_parser *p, bool typed, struct sc_ast_column *ret);
struct sc_error *sc_p_columns(struct sc_parser *p, bool typed, const struct sc_ast_column **ret, uint32_t *ret_n);
/* The same with constraints between them; *constraint: what the last one is called, or left alone. */
struct sc_error *sc_p_table_elements(struct sc_parser *p, bool typed, const struct sc_ast_column **ret, uint32_t *ret_n, const char **constraint);
struct sc_error *sc_p_constraint(struct sc_parser *p, bool of_table, struct sc_ast_constraint *ret); /* ret->kind stays NULL when none begins here */
struct sc_error *sc_p_view_mode(struct sc_parser *p, uint8_t *ret); /* WITH SCHEMA BINDING | COMPENSATION | [TYPE] EVOLUTION, or nothing */
struct sc_error *sc_p_default_collation(struct sc_parser *p, uint16_t *ret); /* DEFAULT COLLATION name, or nothing */
bool sc_p_begins_insert(const struct sc_parser *p);
struct sc_error *sc_p_insert(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_truncate(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_alter(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_column_names(struct sc_parser *p, struct sc_ast_alter *s); /* a, b.c, with or without parentheses */
struct sc_error *sc_p_comment_on(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_repair(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_analyze(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_modify(struct sc_parser *p, struct sc_ast_statement *ret); /* UPDATE, DELETE, MERGE */
struct sc_error *sc_p_partition(struct sc_parser *p, const struct sc_ast_partition **ret, uint32_t *ret_n); /* PARTITION (…), or nothing */
struct sc_error *sc_p_show(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_describe(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_create_function(struct sc_parser *p, struct sc_ast_statement *ret); /* functions.c */
bool sc_p_begins_function(const struct sc_parser *p);
struct sc_error *sc_p_declare(struct sc_parser *p, struct sc_ast_statement *ret);  /* scripts.c, as the next ones */
struct sc_error *sc_p_assign(struct sc_parser *p, struct sc_ast_statement *ret);   /* behind SET [VARIABLE] */
struct sc_error *sc_p_execute(struct sc_parser *p, struct sc_ast_statement *ret);
struct sc_error *sc_p_script(struct sc_parser *p, struct sc_ast_statement *ret);
/* A statement of a script: parsed from its own text. */
struct sc_error *sc_p_inner(struct sc_parser *p, struct sc_str text, struct sc_ast_statement **ret); /* parse.c */
bool sc_p_begins_script(const struct sc_parser *p);
struct sc_error *sc_p_no_cursor(const struct sc_parser *p); /* the error when a statement on a cursor begins here, outside of a script */
struct sc_error *sc_p_options(struct sc_parser *p, const struct sc_option **ret, uint32_t *ret_n); /* (k = v, k2 v2), each key once */
struct sc_error *sc_p_table_options(struct sc_parser *p, const struct sc_option **ret, uint32_t *ret_n); /* where Spark takes expressions too */
struct sc_error *sc_p_keys(struct sc_parser *p, const struct sc_option **ret, uint32_t *ret_n);    /* (k, k2) */
/* Options that become properties of a table or schema: some names are taken. */
struct sc_error *sc_p_properties(struct sc_parser *p, bool of_table, const struct sc_option **ret, uint32_t *ret_n);

/* Takes an error; one of syntax becomes UNSUPPORTED_FEATURE if the text has a form of Spark's that is missing here (missing.c). */
struct sc_error *sc_p_name_missing(const struct sc_parser *p, struct sc_error *e);

/* ---- serde.c ---- */
struct sc_p_storage { /* the ROW FORMAT and STORED AS clauses of a statement; zeroed: none */
    bool present, delimited;
    struct sc_str class_name;                        /* ROW FORMAT SERDE; .p NULL: none, as for the next */
    struct sc_str word, input_format, output_format; /* STORED AS */
    SC_VEC(struct sc_option) properties;
    struct sc_error_place at;
};
struct sc_error *sc_p_storage_clause(struct sc_parser *p, struct sc_p_storage *s, bool *ret); /* *ret: one was read */
/* After the last clause: set the statement's format and options. */
struct sc_error *sc_p_storage_table(struct sc_parser *p, struct sc_p_storage *s, struct sc_ast_create *c);
struct sc_error *sc_p_storage_directory(const struct sc_p_storage *s, struct sc_ast_insert *insert);
struct sc_error *sc_p_format(struct sc_parser *p, struct sc_str *ret); /* after USING; a class name is shortened */

/* ---- resources.c ---- */
struct sc_error *sc_p_resources(struct sc_parser *p, struct sc_ast_statement *s); /* ADD, LIST */
struct sc_error *sc_p_load(struct sc_parser *p, struct sc_ast_statement *s);

/* ---- table_formats.c ---- */
bool sc_p_begins_maintenance(const struct sc_parser *p);
struct sc_error *sc_p_maintenance(struct sc_parser *p, struct sc_ast_statement *s);
struct sc_error *sc_p_name_or_path(struct sc_parser *p, struct sc_ast_name *ret); /* 'path' is delta.`path` */

/* Behind ALTER TABLE t. *ret_found: one of Iceberg's extensions begins here, and has been read. */
struct sc_error *sc_p_iceberg_alter(struct sc_parser *p, struct sc_ast_alter *s, bool *ret_found);

/* ---- asof.c ---- */
bool sc_p_has_asof(const struct sc_parser *p);                /* before the first token is taken */
bool sc_p_begins_asof(const struct sc_parser *p, uint32_t i); /* ASOF JOIN, i tokens ahead */
bool sc_p_begins_match(const struct sc_parser *p);
struct sc_error *sc_p_match(struct sc_parser *p, struct sc_ast_rel *join); /* MATCH_CONDITION (…) */

/* A dotted name as an expression. */
struct sc_error *sc_p_column_reference(struct sc_parser *p, struct sc_ast_expr **ret);

/* Consumes them if they are next; see sc_p_words. */
bool sc_p_take_words(struct sc_parser *p, const char *words);

#endif
