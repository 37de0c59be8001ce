/* What the files of this directory share. */
#ifndef SC_FORMATS_DETECT_PRIVATE_H
#define SC_FORMATS_DETECT_PRIVATE_H

#include "base/hash_index.h"
#include "base/vec.h"
#include "detect.h"
#include "roles/common/formats/csv/layout.h"
#include "roles/common/serde/detected.h"

struct sc_file_sample {
    struct sc_str name; /* of the file, without its directory */
    struct sc_str text; /* its start as valid UTF-8, with SC_WINDOW_SLACK zeros after it; not empty */
    bool complete;      /* the text is the whole file */
    struct sc_str tail; /* else the last whole lines of a CSV file, with the same zeros; empty if it cannot seek */
};

struct sc_detection {
    struct sc_arena scratch;
    const struct sc_reader_env *env;
    const struct sc_detect_table *table;
    bool enabled;         /* autoDetect */
    bool has_unseen_ends; /* some file was not sampled, or only at its start */
    const struct sc_option *given;
    uint32_t n_given;
    SC_VEC(struct sc_file_sample) samples;
    SC_VEC(struct sc_str) encodings; /* that have been reported */
    uint32_t n_dropped;              /* rows, likewise */
    SC_VEC(struct sc_option) found;  /* options for autoDetect to add */
    uint8_t flags;                   /* these three become its sc_detected */
    struct sc_str skip_lines;
    SC_VEC(struct sc_detected_style) styles;
};

static inline const struct sc_option *sc_detect_given(const struct sc_detection *d, const char *key) {
    return sc_option_find(d->given, d->n_given, key);
}

static inline bool sc_detect_is_digit(char c) {
    return c >= '0' && c <= '9';
}

/* Ignores ASCII case. */
bool sc_detect_is_among(struct sc_str word, const char *const *words, size_t n);

/* Proposes an option. Both strings must outlive the detection. */
struct sc_error *sc_detect_set(struct sc_detection *d, const char *key, const char *value);
/* Warns about a cause that autoDetect mends, unless it is on. `remedy`: the options that mend it too, or NULL. */
SC_PRINTF(3, 4) void sc_detect_misread(const struct sc_detection *d, const char *remedy, const char *cause, ...);
/* Warns about what autoDetect cannot decide. */
SC_PRINTF(2, 3) void sc_detect_ambiguous(const struct sc_detection *d, const char *format, ...);

/* With autoDetect, names a row that it skips. `what`: "a row of totals". */
void sc_detect_dropped(struct sc_detection *d, const struct sc_file_sample *sample, const char *what,
                       struct sc_str line);
/* The start of a line, for a message. */
struct sc_str sc_detect_shown(struct sc_str line);

struct sc_error *sc_detect_csv(struct sc_detection *d);
struct sc_error *sc_detect_json(struct sc_detection *d);
struct sc_error *sc_detect_xml(struct sc_detection *d);

/* quotes.c: what a sample's quoted values look like if `escape` escapes quotes. */
struct sc_quoting {
    uint32_t n_errors;  /* values that do not end at a closing quote */
    uint32_t n_escapes; /* escaped quotes in the others */
    uint32_t n_breaks;  /* values with a line break */
};
struct sc_quoting sc_detect_quoting(const struct sc_file_sample *sample, const struct sc_csv_options *o, char escape);

/* rows.c: finds the rows of units and totals and the closing code fences, and adds them to o->skip_lines.
 * Decides o->skip_headers. */
struct sc_error *sc_detect_extra_rows(struct sc_detection *d, struct sc_csv_options *o);

/* columns.c: how each column's values are spelled. */
bool sc_detect_is_missing(struct sc_str value); /* NA, #DIV/0! and the like */
struct sc_spellings {
    SC_VEC(struct sc_field) columns; /* the type is NULL if it is inferred */
    SC_VEC(struct sc_spelling_counts *) counts;
    struct sc_hash_index by_name;
};
/* The counts of a column, which is added if it is new. `hint`: its likely position. */
struct sc_error *sc_spellings_column(struct sc_detection *d, struct sc_spellings *s, struct sc_field column,
                                     uint32_t hint, struct sc_spelling_counts **ret);
/* `value` must outlive the detection. */
void sc_spellings_count(struct sc_spelling_counts *counts, struct sc_str value);
struct sc_error *sc_spellings_decide(struct sc_detection *d, const struct sc_csv_options *o,
                                     const struct sc_spellings *s);

#endif
