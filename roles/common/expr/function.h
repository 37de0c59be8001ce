/* What functions.def says of each function. The analyzer asks for typing and argument counts, properties.c for
 * nulls and determinism, program.c and the aggregate operators for kernels. */
#ifndef SC_EXPR_FUNCTION_H
#define SC_EXPR_FUNCTION_H

#include "properties.h"

enum sc_fn_class {
    SC_FC_SCALAR,
    SC_FC_AGG,
    SC_FC_STABLE,   /* scalar, one value for a statement: current_date; the analyzer folds it from the compile environment */
    SC_FC_VOLATILE, /* scalar, another value for each row: rand, uuid */
    SC_FC_WINDOW,   /* only with OVER: rank, lag; the window operator has them */
    SC_FC_GENERATOR, /* gives rows: the analyzer makes a Generate of it */
    SC_FC_REWRITE,  /* the analyzer replaces it by other expressions: between, nvl, if, … ; it has no kernel */
};

/* How nulls pass through. */
enum sc_fn_nulls {
    SC_FN_STRICT,  /* null when any argument is null; kernels see non-null rows only */
    SC_FN_NEVER,   /* never null: is null, <=>, count */
    SC_FN_SPECIAL, /* the function decides: and, or, coalesce, concat_ws */
    SC_FN_MAYBE,   /* strict, and may give null for non-null arguments: try_divide, element_at */
};

/* Typing rules: the analyzer has one function for each (driver/compiler/analyzer/typing.c). */
enum sc_fn_typing {
    SC_TY_ARITH,     /* + - * / % div: numeric widening, decimal rules, dates and intervals */
    SC_TY_COMPARE,   /* both sides to one type -> boolean */
    SC_TY_BOOL,      /* booleans -> boolean */
    SC_TY_ANY_BOOL,  /* anything -> boolean */
    SC_TY_SAME,      /* all arguments to one type, the result too: coalesce, greatest */
    SC_TY_NUMERIC,   /* one number -> the same type: abs, negative */
    SC_TY_ROUND,     /* round, bround, ceil, floor: number [, int] */
    SC_TY_DOUBLE,    /* doubles -> double */
    SC_TY_BITS,      /* whole numbers -> their type: & | ^ ~ */
    SC_TY_STR,       /* strings -> string */
    SC_TY_STR_BOOL,  /* strings -> boolean: like, starts_with */
    SC_TY_STR_INT,   /* strings -> int: length, instr */
    SC_TY_SUBSTR,    /* string, int [, int] -> string */
    SC_TY_PAD,       /* string, int [, string] -> string */
    SC_TY_CONCAT,    /* strings, binaries or arrays of one type */
    SC_TY_DATE_INT,  /* date -> int: year, month, day … */
    SC_TY_TIME_INT,  /* timestamp -> int: hour, minute, second */
    SC_TY_DATE_ADD,  /* date, int -> date */
    SC_TY_DATE_DIFF, /* date, date -> int */
    SC_TY_TRUNC,     /* date, string -> date */
    SC_TY_SUM, SC_TY_AVG, SC_TY_COUNT, SC_TY_MINMAX, SC_TY_STAT, SC_TY_FIRST,
    /* analyzer/nested.c */
    SC_TY_FIELD, SC_TY_ITEM, SC_TY_ARRAY, SC_TY_MAP, SC_TY_STRUCT, SC_TY_SIZE, SC_TY_COLLECT,
    SC_TY_LAMBDA,    /* analyzer/lambda.c */
    SC_TY_TEXT,      /* analyzer/texts.c: JSON, CSV and their kin */
    SC_TY_ORDERED,   /* analyzer/ordered.c */
    SC_TY_WINDOW,    /* functions of a row's place in its window */
    SC_TY_NONE,      /* no arguments; the type is the function's own */
    SC_TY_COLLATE,   /* analyzer/collation.c */
    SC_TY_SIG,       /* what the row's signature says (signature.h) */
    SC_TY_BOOL_AGG, SC_TY_COUNT_DISTINCT, SC_TY_HISTOGRAM, SC_TY_BY, /* analyzer/summaries.c: aggregates */
    SC_TY_COLLECTION, /* analyzer/collections.c: arrays and maps */
    SC_TY_TOP_K,     /* analyzer/top_k.c */
    SC_TY_GEO,       /* st_…: analyzer/geo.c */
    SC_TY_TEMPLATE,  /* to_number, to_char: analyzer/templates.c */
    SC_TY_PACKAGE,   /* Avro and Protocol Buffers: analyzer/packages.c */
};

struct sc_fn_info {
    const char *name;  /* lower case; operators by their sign */
    uint8_t cls, typing, nulls;
    uint8_t args_min, args_max; /* 255: any number */
    const char *sig;   /* SC_TY_SIG: what it takes and gives (signature.h); else NULL */
};

const struct sc_fn_info *sc_fn_info(enum sc_fn fn);
/* row_number, rank, dense_rank: rows behind a row do not change them. */
static inline bool sc_fn_is_rank(enum sc_fn fn) { return fn == SC_F_ROW_NUMBER || fn == SC_F_RANK || fn == SC_F_DENSE_RANK; }
/* By any of its names (aliases.def), ASCII case ignored. False when there is none. */
bool sc_fn_find(struct sc_str name, enum sc_fn *ret);

#endif
