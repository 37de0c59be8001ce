/* Hive's text formats. https://hive.apache.org/docs/latest/language/languagemanual-ddl/ ("Row Formats & SerDe") */
#ifndef SC_FORMATS_HIVETEXT_H
#define SC_FORMATS_HIVETEXT_H

#include "roles/common/column/build.h"
#include "roles/common/formats/format.h"

extern const struct sc_format sc_format_hivetext, sc_format_hivecsv;

#define SC_HIVETEXT_LEVELS_MAX 24u

/* Refers to the texts of the options it was read from. */
struct sc_hivetext_options {
    bool quoted;                             /* OpenCSVSerde */
    char delimiters[SC_HIVETEXT_LEVELS_MAX]; /* between fields, then by level of nesting; a map takes two levels */
    uint32_t n_levels;
    bool has_escape, escape_line_ends, last_takes_rest;
    char escape, quote;
    struct sc_str null, encoding;
    uint32_t header_lines, footer_lines;
};

/* ---- options.c ---- */
struct sc_error *sc_hivetext_options_read(bool quoted, const struct sc_option *v, uint32_t n,
                                          struct sc_hivetext_options *ret);
/* Can the format hold these columns? The functions that recurse over types rely on this for their depth. */
struct sc_error *sc_hivetext_check_schema(struct sc_arena *a, const struct sc_hivetext_options *o,
                                          const struct sc_schema *schema);

/* ---- values.c ---- */
struct sc_hivetext_parser {
    const struct sc_hivetext_options *options;
    const struct sc_zone *zone;
    struct sc_arena *heap; /* for strings that differ from their text; they last as long as it does */
    uint32_t length;       /* characters that strings are truncated to; 0: they are not */
    bool failed;           /* memory was exhausted */
};

/* Takes the text before the next unescaped delimiter off *rest, whose `p` becomes NULL with the last one. */
struct sc_str sc_hivetext_take(const struct sc_hivetext_options *o, struct sc_str *rest, char delimiter);
/* Appends the value of a field: null if text.p is NULL or the text is not of the builder's type. `level` is 1 for a
 * column. Strings may refer to the text. */
void sc_hivetext_parse(struct sc_hivetext_parser *p, struct sc_str text, uint32_t level, struct sc_build *to);

/* ---- opencsv.c ---- */
/* The first n fields of a line, unquoted into `room`, which has line.n bytes; those it lacks are left alone. False: the
 * line ends inside quotes. */
bool sc_hivecsv_split(const struct sc_hivetext_options *o, struct sc_str line, char *room, struct sc_str *fields,
                      uint32_t n);

/* ---- writer.c: the writing half of struct sc_format ---- */
struct sc_error *sc_hivetext_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options,
                                    uint32_t n_options, const char **ret);
struct sc_error *sc_hivecsv_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options,
                                   uint32_t n_options, const char **ret);
struct sc_error *sc_hivetext_create(const struct sc_writer_env *env, const struct sc_schema *schema,
                                    const struct sc_option *options, uint32_t n_options, struct sc_sink *sink,
                                    struct sc_file_writer **ret);
struct sc_error *sc_hivecsv_create(const struct sc_writer_env *env, const struct sc_schema *schema,
                                   const struct sc_option *options, uint32_t n_options, struct sc_sink *sink,
                                   struct sc_file_writer **ret);
struct sc_error *sc_hivetext_put(struct sc_file_writer *base, const struct sc_batch *b);
struct sc_error *sc_hivetext_finish(struct sc_file_writer *base, struct sc_written *ret);

#endif
