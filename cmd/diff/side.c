/* A side of the comparison: from an argument of the command to something that FROM can name. */
#include "private.h"

#include <unistd.h>

#include "roles/common/conf/security/redact.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/format.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/table_names.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/table_formats.h"

#define LABEL_BYTES_MAX 200u
#define TIMESTAMP_DIGITS 17u /* yyyyMMddHHmmssSSS */
#define LISTINGS_MAX 64u     /* in search of a data file */

static struct sc_error *invalid(const char *label, const char *reason) {
    char shown[256];
    snprintf(shown, sizeof shown, "Cannot compare %s", label);
    sc_redact_text(shown);
    return SC_ERR(INVALID_ARGUMENT, {"what", shown}, {"reason", reason});
}

/* ---- arguments ---- */

static bool is_digits(const char *text) {
    return *text && !text[strspn(text, "0123456789")];
}

/* Cuts @v3 or @20240131120000000 from the end. */
static struct sc_error *cut_at_suffix(struct sc_arena *a, char *text, struct sc_diff_side *side) {
    char *at = strrchr(text, '@');
    if (!at)
        return NULL;
    const char *t = at + 1;
    if (sc_lower(*t) == 'v' && is_digits(t + 1)) {
        side->version = t + 1;
        *at = 0;
    } else if (is_digits(t) && strlen(t) == TIMESTAMP_DIGITS) {
        side->timestamp =
            sc_arena_printf(a, "%.4s-%.2s-%.2s %.2s:%.2s:%.2s.%.3s", t, t + 4, t + 6, t + 8, t + 10, t + 12, t + 14);
        SC_TRY_ALLOC(side->timestamp);
        *at = 0;
    }
    return NULL;
}

/* Cuts a clause whose value is a number or a plain string from the end. Any other stays, as part of a table's SQL. */
static const char *cut_clause(char *text, const char *clause) {
    const size_t n = strlen(clause);
    for (char *p = text; *p; p++) {
        if (strnlen(p, n) < n || !sc_str_ieqc((struct sc_str){p, n}, clause))
            continue;
        char *value = p + n, *quote = *value == '\'' ? strpbrk(value + 1, "'\\") : NULL;
        const bool is_string = quote && *quote == '\'' && !quote[1];
        if (!is_string && !is_digits(value))
            continue;
        if (is_string)
            *quote = 0;
        *p = 0;
        return value + is_string;
    }
    return NULL;
}

static bool is_path(const char *text) {
    return !access(text, F_OK) || (!strchr(text, '`') && strpbrk(text, "/*"));
}

struct sc_error *sc_diff_side_parse(struct sc_arena *a, const char *text, const char *format,
                                    struct sc_diff_side *ret) {
    *ret = (struct sc_diff_side){.label = text, .format = format};
    if (!*text)
        return invalid("an empty name", "specify a table, a path or a query in parentheses");
    const bool exists = !access(text, F_OK);
    if (*text == '(' && !exists) {
        ret->query = text;
        return NULL;
    }
    char *name = sc_arena_strdup(a, text);
    SC_TRY_ALLOC(name);
    if (!exists) {
        ret->version = cut_clause(name, " VERSION AS OF ");
        if (!ret->version)
            ret->timestamp = cut_clause(name, " TIMESTAMP AS OF ");
        if (!ret->version && !ret->timestamp)
            SC_TRY(cut_at_suffix(a, name, ret));
    }
    if (is_path(name) || (format && !strchr(name, '`')))
        ret->path = name;
    else
        ret->table = name;
    return NULL;
}

/* ---- detecting a format ---- */

struct search {
    struct diff *d;
    const struct sc_storage *storage;
    uint32_t listings;
    const char *format;
    bool has_tabs;
};

static void detect_by_name(struct search *s, struct sc_str path) {
    static const char *const codecs[] = {".gz", ".bz2", ".zst", ".zstd", ".lz4", ".snappy", ".deflate", ".xz"};
    static const char *const formats[][2] = {
        {".parquet", "parquet"}, {".orc", "orc"},    {".avro", "avro"},   {".csv", "csv"}, {".tsv", "csv"},
        {".json", "json"},       {".jsonl", "json"}, {".ndjson", "json"}, {".xml", "xml"}, {".txt", "text"}};
    for (size_t i = 0; i < SC_COUNTOF(codecs); i++)
        if (sc_str_ends(path, sc_str_c(codecs[i])))
            path.n -= strlen(codecs[i]);
    for (size_t i = 0; i < SC_COUNTOF(formats); i++) {
        const size_t n = strlen(formats[i][0]);
        if (path.n >= n && sc_str_ieqc(sc_str_sub(path, path.n - n, path.n), formats[i][0])) {
            s->format = formats[i][1];
            s->has_tabs = !strcmp(formats[i][0], ".tsv");
        }
    }
}

/* Hive's files have no extension. */
static struct sc_error *detect_by_magic(struct search *s, const struct sc_file_info *file) {
    static const char *const formats[][2] = {{"PAR1", "parquet"}, {"ORC", "orc"}, {"Obj\1", "avro"}};
    char head[4];
    struct sc_file *f;
    if (file->size < sizeof head)
        return NULL;
    SC_TRY(s->storage->open(s->storage->self, file->path, s->d->cancel, &f));
    struct sc_error *e = s->storage->read(s->storage->self, f, 0, head, sizeof head, s->d->cancel);
    s->storage->close(s->storage->self, f);
    for (size_t i = 0; !e && i < SC_COUNTOF(formats); i++)
        if (!memcmp(head, formats[i][0], strlen(formats[i][0])))
            s->format = formats[i][1];
    return e;
}

static struct sc_error *detect_table(struct search *s, const struct sc_file_info *directory) {
    const struct sc_str name = sc_path_base(directory->path);
    struct sc_file_info *files = NULL;
    size_t n = 0;
    if (sc_str_eqc(name, SC_DELTA_LOG_DIRECTORY))
        s->format = "delta";
    else if (sc_str_eqc(name, SC_ICEBERG_METADATA_DIRECTORY))
        SC_TRY(sc_list_if_exists(&s->d->scratch, s->storage, directory->path, &files, &n));
    for (size_t i = 0; i < n && !s->format; i++)
        if (sc_marks_iceberg_table(sc_path_base(files[i].path)))
            s->format = "iceberg";
    return NULL;
}

static struct sc_error *detect_below(struct search *s, struct sc_str path) {
    struct sc_file_info *files;
    size_t n;
    const bool is_root = !s->listings++;
    SC_TRY(s->storage->list(s->storage->self, &s->d->scratch, path, &files, &n));
    for (size_t i = 0; is_root && i < n && !s->format; i++)
        if (files[i].is_dir)
            SC_TRY(detect_table(s, &files[i]));
    for (size_t i = 0; i < n && !s->format && s->listings < LISTINGS_MAX; i++) {
        const struct sc_str name = sc_path_base(files[i].path);
        if (!name.n || *name.p == '.' || (*name.p == '_' && !memchr(name.p, '=', name.n)))
            continue;
        if (files[i].is_dir) {
            SC_TRY(detect_below(s, files[i].path));
            continue;
        }
        detect_by_name(s, name);
        s->listings++;
        if (!s->format)
            SC_TRY(detect_by_magic(s, &files[i]));
    }
    return NULL;
}

static struct sc_error *detect(struct search *s, const struct sc_diff_side *side) {
    struct diff *d = s->d;
    struct sc_str path = sc_str_c(side->path);
    if (sc_str_ends(path, SC_STR(".metadata.json"))) {
        s->format = "iceberg";
        return NULL;
    }
    SC_TRY(sc_storage_with_conf(&d->scratch, sc_session_env(d->session)->storage, sc_session_conf(d->session),
                                d->cancel, &s->storage));
    SC_TRY(sc_storage_locate(&d->scratch, s->storage, &path));
    if (sc_glob_has(path)) {
        detect_by_name(s, path);
        while (!s->format && sc_glob_has(path))
            path = sc_path_parent(path);
    }
    if (!s->format)
        SC_TRY(sc_error_hide_queries(detect_below(s, path.n ? path : SC_STR("."))));
    return s->format ? NULL : invalid(side->label, "it has no data file of a known format; specify one with --format");
}

/* ---- opening ---- */

static bool has_option(const struct sc_diff_side *side, uint32_t from, const char *key) {
    for (uint32_t i = from; i < side->n_options; i++)
        if (sc_str_ieqc(sc_str_c(side->options[i].key), key))
            return true;
    return false;
}

static void add_option(struct diff *d, struct texts *list, const char *key, const char *value) {
    diff_add(d, list, diff_sql(d, "%s = %s", diff_literal(d, sc_str_c(key)), diff_literal(d, sc_str_c(value))));
}

static struct texts given_options(struct diff *d, const struct sc_diff_side *side) {
    struct texts list = {0};
    for (uint32_t i = 0; i < side->n_options; i++)
        if (!has_option(side, i + 1, side->options[i].key))
            add_option(d, &list, side->options[i].key, side->options[i].value);
    return list;
}

static bool is_format_name(const char *name) {
    for (const char *p = name; *p; p++)
        if (!strchr("abcdefghijklmnopqrstuvwxyz0123456789_.", sc_lower(*p)))
            return false;
    return *name != 0;
}

static struct sc_error *open_path(struct diff *d, unsigned s, const struct sc_diff_side *side, const char **ret) {
    struct search found = {.d = d, .format = side->format};
    if (!found.format)
        SC_TRY(detect(&found, side));
    if (!is_format_name(found.format))
        return invalid(side->label, SC_F("'%s' is not a valid name of a format", found.format));
    const struct sc_str format = sc_arena_lower(d->result_arena, sc_str_c(found.format));
    SC_TRY_ALLOC(d->result->sides[s].format = format.p);
    if ((side->version || side->timestamp) && sc_format_find(format))
        return invalid(side->label, "only Delta and Iceberg tables have versions");
    return diff_open_files(d, s, side, found.has_tabs, ret);
}

/* parquet.`/x` is a path too, and must be read as carefully. Leaves any other side as it is. */
static struct sc_error *unwrap_path(struct diff *d, struct sc_diff_side *side) {
    struct sc_name_parts name = {0};
    if (!side->table || !sc_str_ends(sc_str_c(side->table), SC_STR("`")))
        return NULL;
    struct sc_error *e = sc_name_split(&d->scratch, sc_str_c(side->table), &name);
    const bool is_path = !e && name.n == 2 && sc_format_find(name.v[0]);
    sc_error_free(e);
    if (!is_path)
        return NULL;
    side->format = diff_sql(d, SC_STR_FMT, SC_STR_ARG(name.v[0]));
    side->path = diff_sql(d, SC_STR_FMT, SC_STR_ARG(name.v[1]));
    side->table = NULL;
    if (!sc_format_knows_option(name.v[0], SC_STR("header")) || has_option(side, 0, "header"))
        return NULL;
    struct sc_diff_reader_option *options = SC_NEW_N(&d->scratch, struct sc_diff_reader_option, side->n_options + 1);
    SC_TRY_ALLOC(options);
    for (uint32_t i = 0; i < side->n_options; i++)
        options[i] = side->options[i];
    options[side->n_options++] = (struct sc_diff_reader_option){"header", "false"}; /* as SQL reads it */
    side->options = options;
    return NULL;
}

static const char *version_value(struct diff *d, const char *text) {
    return is_digits(text) ? text : diff_literal(d, sc_str_c(text));
}

static const char *table_source(struct diff *d, const struct sc_diff_side *side) {
    const struct texts options = given_options(d, side);
    const char *source = side->table;
    if (side->version)
        source = diff_sql(d, "%s VERSION AS OF %s", source, version_value(d, side->version));
    if (side->timestamp)
        source = diff_sql(d, "%s TIMESTAMP AS OF %s", source, version_value(d, side->timestamp));
    return options.n ? diff_sql(d, "%s WITH (%s)", source, diff_join(d, &options)) : source;
}

struct sc_error *diff_open_side(struct diff *d, unsigned s, const struct sc_diff_side *side) {
    const char *source = NULL;
    SC_TRY_ALLOC(d->result->sides[s].label = sc_redact_copy(d->result_arena, sc_str_c(side->label), LABEL_BYTES_MAX));
    if (side->format && !side->path)
        return invalid(side->label, "a format applies only to a path; use --format-a or --format-b for one side");
    if (side->query && side->n_options)
        return invalid(side->label, "a query takes no reader options; use --option-a or --option-b for one side");
    struct sc_diff_side files = *side;
    SC_TRY(unwrap_path(d, &files));
    if (files.path)
        SC_TRY(open_path(d, s, &files, &source));
    else
        source = side->query ? diff_sql(d, "(%s\n)", side->query) : table_source(d, side);
    /* The newlines end a comment in the user's SQL. */
    const char *filter = d->options->where ? diff_sql(d, "WHERE (%s\n)", d->options->where) : "";
    return diff_define(d, diff_sql(d, "SELECT * FROM %s\n%s", source, filter), &d->sources[s], &d->schemas[s]);
}
