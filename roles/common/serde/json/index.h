/* Where a JSON text has its brackets, colons, commas and quotes: a first pass over 64 bytes at a time, so that what follows jumps
 * from one to the next. After Langdale and Lemire, "Parsing Gigabytes of JSON per Second" (2019); closing quotes are listed too. */
#ifndef SC_JSON_INDEX_H
#define SC_JSON_INDEX_H

#include "base/error.h"

#define SC_JSON_SLACK 64u                    /* bytes behind a text that must be readable, whatever they hold */
#define SC_JSON_BYTES_MAX ((size_t)1 << 30) /* of one text */

/* Leave from the strict grammar: https://spark.apache.org/docs/latest/sql-data-sources-json.html */
struct sc_json_syntax {
    bool comments, unquoted_names, no_single_quotes, leading_zeros, any_escape, control_chars, no_word_numbers; /* zero: Spark's defaults */
};

struct sc_json_backoff { /* of the single pass over lines (strict.h) */
    uint32_t misses, wait; /* lines in a row that it did not take; lines until it is tried again */
};

struct sc_json_index {
    uint32_t *at; /* positions, ascending, then n_text */
    uint32_t n, cap;
    char *copy;   /* of a text that had to be changed: comments blanked */
    size_t copy_cap;
    bool slashes; /* the text has backslashes */
    bool simd;
};

void sc_json_index_init(struct sc_json_index *x);
void sc_json_index_free(struct sc_json_index *x);

/* *p may then point to x->copy. *ok false: quotes do not pair, or control characters are inside them. An error is lack of memory only. */
struct sc_error *sc_json_index_make(struct sc_json_index *x, const struct sc_json_syntax *s, const char **p, size_t n, bool *ok);

#endif
