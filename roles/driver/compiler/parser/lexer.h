/* Text to tokens: one statement at a time, all of its tokens at once, so that the parser can look ahead as far as it needs. */
#ifndef SC_PARSER_LEXER_H
#define SC_PARSER_LEXER_H

#include "base/error.h"

enum sc_kw {
    SC_KW_NO_WORD,
#define SC_KW(word, reserved, no_alias) SC_KW_##word,
#include "keywords.def"
#undef SC_KW
    SC_KW_COUNT
};

enum sc_tk {
    SC_TK_END,        /* of the statement: a semicolon or the end of the text */
    SC_TK_WORD,       /* a bare name or keyword */
    SC_TK_QUOTED,     /* `a` */
    SC_TK_NAMED,      /* IDENTIFIER('a.b') of nothing but strings: one token, so that it may stand wherever a name may */
    SC_TK_STRING,     /* 'a', r'a', r"a" */
    SC_TK_DSTRING,    /* "a": a string, or a name under spark.sql.ansi.doubleQuotedIdentifiers */
    SC_TK_CODE,       /* $$a$$, $tag$a$tag$: text in another language */
    SC_TK_INT,        /* 1 */
    SC_TK_BYTE,       /* 1Y */
    SC_TK_SHORT,      /* 1S */
    SC_TK_LONG,       /* 1L */
    SC_TK_DECIMAL,    /* 1.5 */
    SC_TK_EXPONENT,   /* 1e5, 1.5e5 */
    SC_TK_FLOAT,      /* 1.5F */
    SC_TK_DOUBLE,     /* 1.5D */
    SC_TK_BIGDECIMAL, /* 1.5BD */
    SC_TK_HINT,       /* the opening of a hint */
    SC_TK_HINT_END,
    SC_TK_LPAREN, SC_TK_RPAREN, SC_TK_LBRACKET, SC_TK_RBRACKET, SC_TK_COMMA, SC_TK_DOT, SC_TK_BANG,
    SC_TK_EQ,         /* = == */
    SC_TK_NULL_EQ,    /* <=> */
    SC_TK_NE,         /* <> != */
    SC_TK_LT, SC_TK_LE, SC_TK_GT, SC_TK_GE, /* >> and >>> are GT without a gap: they also close nested types */
    SC_TK_SHIFT_LEFT,
    SC_TK_PLUS, SC_TK_MINUS, SC_TK_STAR, SC_TK_SLASH, SC_TK_PERCENT, SC_TK_TILDE, SC_TK_AMP, SC_TK_PIPE, SC_TK_CONCAT,
    SC_TK_OP_PIPE,    /* |> */
    SC_TK_SEMICOLON,  /* between the statements of a script: BEGIN … END */
    SC_TK_HAT, SC_TK_COLON, SC_TK_COLONS, SC_TK_ARROW, SC_TK_FAT_ARROW, SC_TK_QUESTION,
    SC_TK_BAD,        /* a character that begins nothing, or a quote without its partner */
};

struct sc_tok {
    uint8_t kind;         /* enum sc_tk */
    uint16_t kw;          /* WORD: enum sc_kw */
    uint32_t start, stop; /* bytes in the statement's text */
    uint32_t line, column;
    uint32_t match;       /* LPAREN: index of its RPAREN; 0: none */
};

struct sc_tokens {
    struct sc_str text; /* the statement, copied into the arena: from its first token or comment up to the semicolon */
    struct sc_tok *v;   /* the last one is END */
    uint32_t n;
};

/* Reads the statement that begins at text[from]; a script, BEGIN … END, is one. ret_end: behind its semicolon, also when it fails. UNCLOSED_COMMENT; text
 * longer than 1 GiB is refused. */
struct sc_error *sc_lex(struct sc_arena *a, struct sc_str text, size_t from, struct sc_tokens *ret, size_t *ret_end);

bool sc_kw_reserved(enum sc_kw kw);
bool sc_kw_no_alias(enum sc_kw kw);

#endif
