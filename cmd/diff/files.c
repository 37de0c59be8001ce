/* A path as a temporary view that has all that its files hold: every file, every column, and text as it is written. */
#include "private.h"

#include "roles/common/conf/storage.h"
#include "roles/common/formats/format.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/detected.h"
#include "roles/common/serde/forms.h"
#include "roles/common/serde/json/options.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/trial/targets.h"

#define INFERS_PARTITIONS "spark.sql.sources.partitionColumnTypeInference.enabled"

struct files {
    struct diff *d;
    const struct sc_diff_side *side;
    struct sc_str format;
    struct sc_option *options;
    uint32_t n_options;
    struct diff_strings strings;
};

static const struct sc_option *given(const struct files *f, const char *key) {
    return sc_option_find(f->options, f->n_options, key);
}

static bool knows(const struct files *f, const char *key) {
    return sc_format_knows_option(f->format, sc_str_c(key));
}

static struct sc_error *set(struct files *f, struct sc_str key, struct sc_str value) {
    for (uint32_t i = 0; i < f->n_options; i++) {
        if (sc_str_ieq(f->options[i].key, key)) {
            f->options[i].value = value;
            return NULL;
        }
    }
    return sc_options_append(&f->d->scratch, &f->options, &f->n_options, key, value);
}

static struct sc_error *set_default(struct files *f, const char *key, struct sc_str value) {
    return given(f, key) ? NULL : set(f, sc_str_c(key), value);
}

static struct sc_error *create_view(const struct files *f, const char **ret) {
    struct diff *d = f->d;
    struct texts list = {0};
    for (const struct sc_option *o = f->options; o < f->options + f->n_options; o++)
        diff_add(d, &list, diff_sql(d, "%s = %s", diff_literal(d, o->key), diff_literal(d, o->value)));
    *ret = diff_new_view_name(d);
    return diff_query(d,
                      diff_sql(d, "CREATE TEMPORARY VIEW %s USING " SC_STR_FMT " OPTIONS (%s)", *ret,
                               SC_STR_ARG(f->format), diff_join(d, &list)),
                      NULL, NULL);
}

/* ---- options ---- */

/* Readers take malformed records and rare fields lightly, and warn only of what a sample shows. */
static struct sc_error *read_strictly(struct files *f) {
    static const struct {
        const char *key, *value;
        bool is_needed;     /* with another value, something can be left out */
        const char *beside; /* it is for the formats that have this option; NULL: for those that have it itself */
    } strict[] = {
        {"mergeSchema", "true", true},
        {"ignoreCorruptFiles", "false", true},
        {"ignoreMissingFiles", "false", true},
        {"mode", "FAILFAST", true},
        {"samplingRatio", "1", true},
        {"autoDetect", "false"},
        {"header", "true"},
        {"multiLine", "true", false, "header"},
        {"nullValue", SC_TRIAL_CSV_NULL, false, "header"},
        {"columnNameOfCorruptRecord",
         "sparkc diff has no malformed records"}, /* or else a column _corrupt_record would be null */
        {"ignoreSurroundingSpaces", "false"},
        {SC_JSON_VERBATIM, "true", true, "primitivesAsString"},
    };
    for (size_t i = 0; i < SC_COUNTOF(strict); i++) {
        const struct sc_option *o = given(f, strict[i].key);
        if (!knows(f, strict[i].beside ? strict[i].beside : strict[i].key))
            continue;
        if (o && strict[i].is_needed && !sc_str_ieqc(o->value, strict[i].value))
            f->d->loss = diff_sql(f->d, "The option %s can leave out data; remove it", strict[i].key);
        SC_TRY(set_default(f, strict[i].key, sc_str_c(strict[i].value)));
    }
    return NULL;
}

static struct sc_error *read_as_strings(struct files *f) {
    const struct sc_option *infers = given(f, "inferSchema"), *header = given(f, "header");
    f->strings.is_json = knows(f, "primitivesAsString");
    f->strings.is_text = knows(f, "samplingRatio");
    if (!f->strings.is_text || f->strings.is_json)
        return NULL;
    f->strings.stay_strings = infers && sc_str_ieqc(infers->value, "false");
    f->strings.is_positional = header && !sc_str_ieqc(header->value, "true");
    if (header && !f->strings.is_positional)
        SC_TRY(set(f, SC_STR(SC_DETECTED_BY_NAME), SC_STR("true")));
    return set(f, SC_STR("inferSchema"), SC_STR("false"));
}

/* ---- directories ---- */

static uint32_t depth_of(struct sc_str path) {
    uint32_t n = 0;
    for (size_t i = 0; i < path.n; i++)
        n += path.p[i] != '/' && (!i || path.p[i - 1] == '/');
    return n;
}

/* Adds the columns that the `n` directories above a file name. */
static struct sc_error *find_partitions(struct files *f, struct sc_str file, uint32_t n) {
    for (struct sc_str directory = sc_path_parent(file); n--; directory = sc_path_parent(directory)) {
        struct sc_str name, value;
        bool lacks_memory = false;
        if (sc_partition_parse(&f->d->scratch, sc_path_base(directory), &name, &value, &lacks_memory))
            diff_add(f->d, &f->strings.partitions, diff_sql(f->d, SC_STR_FMT, SC_STR_ARG(name)));
        f->d->failed |= lacks_memory;
    }
    return f->d->failed ? sc_error_no_memory() : NULL;
}

/* A reader skips subdirectories unless some are partitions, and drops the partitions that a pattern matches. */
static struct sc_error *read_all_directories(struct files *f) {
    struct diff *d = f->d;
    const struct sc_option *base = given(f, "basePath");
    struct sc_str path = sc_str_c(f->side->path), root = base ? base->value : path;
    const struct sc_storage *s;
    struct sc_file_info *files;
    size_t n;
    while (sc_glob_has(root))
        root = sc_path_parent(root);
    SC_TRY(sc_storage_with_conf(&d->scratch, sc_session_env(d->session)->storage, sc_session_conf(d->session),
                                d->cancel, &s));
    SC_TRY(sc_storage_with_options(&d->scratch, s, f->options, f->n_options, d->cancel, &s));
    root = root.n ? root : SC_STR(".");
    struct sc_str *const paths[] = {&path, &root};
    for (size_t i = 0; i < SC_COUNTOF(paths); i++) {
        SC_TRY(sc_storage_locate(&d->scratch, s, paths[i]));
        struct sc_file_info whole = {.path = *paths[i]};
        SC_TRY(sc_storage_qualify(&d->scratch, &whole, 1));
        *paths[i] = whole.path;
        SC_TRY(sc_path_normalize(&d->scratch, paths[i]));
    }
    SC_TRY(sc_error_hide_queries(sc_storage_expand(&d->scratch, s, path, &files, &n)));
    const uint32_t depth = depth_of(root) + 1;
    bool has_directories = false;
    for (size_t i = 0; i < n && !f->strings.partitions.n; i++) {
        const uint32_t n_directories = SC_MAX(depth_of(files[i].path), depth) - depth;
        has_directories |= n_directories > 0;
        SC_TRY(find_partitions(f, files[i].path, n_directories));
    }
    if (!f->strings.partitions.n)
        return has_directories ? set_default(f, "recursiveFileLookup", SC_STR("true")) : NULL;
    if (!base && !sc_glob_has(path))
        return NULL;
    SC_TRY(set(f, SC_STR("path"), path)); /* the reader compares their spellings */
    return set(f, SC_STR("basePath"), root);
}

/* ---- encodings ---- */

static struct sc_error *note_invalid_text(struct diff *d, const struct sc_vec *columns, uint32_t row, void *context) {
    (void)columns;
    (void)row;
    d->loss = diff_sql(d, "%s is not valid in its encoding; name that with --option encoding=NAME", (char *)context);
    return NULL;
}

/* Has the reader put U+FFFD in place of other bytes? The format `text` keeps them. */
static struct sc_error *check_encoding(const struct files *f, const char *label) {
    struct diff *d = f->d;
    struct files lines = {d, f->side, SC_STR("text")};
    const char *view;
    for (const struct sc_option *o = f->options; o < f->options + f->n_options; o++)
        if (sc_is_file_system_key(o->key) || sc_str_ieqc(o->key, "path") || sc_str_ieqc(o->key, "pathGlobFilter"))
            SC_TRY(set(&lines, o->key, o->value));
    SC_TRY(set(&lines, SC_STR("recursiveFileLookup"), SC_STR("true")));
    SC_TRY(set(&lines, SC_STR("autoDetect"), SC_STR("false")));
    SC_TRY(create_view(&lines, &view));
    return diff_query(d, diff_sql(d, "SELECT 1 FROM %s WHERE NOT is_valid_utf8(value) LIMIT 1", view),
                      note_invalid_text, (void *)(uintptr_t)label);
}

/* ---- the view ---- */

static struct sc_error *open_with_string_partitions(struct files *f, const char **ret, struct sc_schema *ret_schema) {
    struct diff *d = f->d;
    const char *before = sc_conf_get(sc_session_conf(d->session), INFERS_PARTITIONS);
    const char *restore = diff_sql(d, "SET " INFERS_PARTITIONS " = %s", before ? before : "true");
    SC_TRY(diff_query(d, "SET " INFERS_PARTITIONS " = false", NULL, NULL));
    struct sc_error *e = create_view(f, ret);
    if (!e)
        e = diff_define(d, diff_sql(d, "SELECT * FROM %s", *ret), ret, ret_schema);
    struct sc_error *later = diff_query(d, restore, NULL, NULL);
    if (e)
        sc_error_free(later);
    return e ? e : later;
}

struct sc_error *diff_open_files(struct diff *d, unsigned s, const struct sc_diff_side *side, bool has_tabs,
                                 const char **ret) {
    struct files f = {d, side, sc_str_c(d->result->sides[s].format), .strings.written = side->written};
    struct sc_schema schema;
    bool has_replacements;
    for (uint32_t i = 0; i < side->n_options; i++)
        SC_TRY(set(&f, sc_str_c(side->options[i].key), sc_str_c(side->options[i].value)));
    SC_TRY(set(&f, SC_STR("path"), sc_str_c(side->path)));
    if (side->version || side->timestamp)
        SC_TRY(set(&f, side->version ? SC_STR("versionAsOf") : SC_STR("timestampAsOf"),
                   sc_str_c(side->version ? side->version : side->timestamp)));
    if (!sc_format_find(f.format)) /* a log says which files and types the table has */
        return create_view(&f, ret);
    if (has_tabs && !given(&f, "delimiter"))
        SC_TRY(set_default(&f, "sep", SC_STR("\t")));
    SC_TRY(read_strictly(&f));
    SC_TRY(read_as_strings(&f));
    SC_TRY(read_all_directories(&f));
    SC_TRY(open_with_string_partitions(&f, ret, &schema));
    if (schema.n == f.strings.partitions.n && !side->written && knows(&f, "rowTag"))
        d->loss = diff_sql(d, "%s has no element that --option rowTag names", d->result->sides[s].label);
    SC_TRY(diff_restore_types(d, s, &f.strings, &schema, ret, &has_replacements));
    return has_replacements && f.strings.is_text ? check_encoding(&f, d->result->sides[s].label) : NULL;
}
