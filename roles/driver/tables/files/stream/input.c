/* The options and the schema of a stream of files, which a path or a table names. */
#include "base/remote.h"
#include "roles/driver/session/catalogs.h"
#include "base/uri.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/names.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/path.h"
#include "roles/driver/tables/columns.h"
#include "roles/driver/tables/files/files.h"
#include "roles/driver/tables/files/relations.h"
#include "roles/driver/tables/files/serde.h"
#include "roles/driver/tables/options.h"
#include "roles/driver/tables/provider.h"
#include "roles/driver/tables/files/partitions.h"
#include "source.h"

#define OWNER "the file source"
#define DEFAULT_MAX_AGE_MS (INT64_C(7) * 24 * 3600 * 1000)
#define DEFAULT_MAX_CACHED 10000

/* ---- options ---- */

static bool is_own_option(struct sc_str key) {
    static const char *const own[] = {"maxFilesPerTrigger", "maxBytesPerTrigger", "maxFileAge",
                                      "maxCachedFiles",     "latestFirst",        "fileNameOnly",
                                      "cleanSource",        "sourceArchiveDir",   "path"};
    for (size_t i = 0; i < SC_COUNTOF(own); i++)
        if (sc_str_ieqc(key, own[i]))
            return true;
    return false;
}

/* Appends the format's options to those in *v. */
static struct sc_error *add_format_options(struct sc_arena *a, const struct sc_stream_read *read, struct sc_option **v,
                                           uint32_t *n) {
    struct sc_option *all = SC_NEW_N(a, struct sc_option, (size_t)*n + read->n_options);
    SC_TRY_ALLOC(all);
    for (uint32_t i = 0; i < *n; i++)
        all[i] = (*v)[i];
    for (uint32_t i = 0; i < read->n_options; i++)
        if (!is_own_option(read->options[i].key))
            all[(*n)++] = read->options[i];
    *v = all;
    return NULL;
}

static struct sc_error *read_limits(const struct sc_stream_options *o, struct sc_file_input *in) {
    struct sc_str age = sc_stream_option(o, "maxFileAge");
    in->max_files = INT64_MAX;
    in->max_bytes = INT64_MAX;
    in->max_cached = DEFAULT_MAX_CACHED;
    in->max_age_ms = DEFAULT_MAX_AGE_MS;
    SC_TRY(sc_stream_option_int(o, "maxFilesPerTrigger", 1, INT32_MAX, &in->max_files));
    SC_TRY(sc_stream_option_int(o, "maxBytesPerTrigger", 1, INT64_MAX, &in->max_bytes));
    SC_TRY(sc_stream_option_int(o, "maxCachedFiles", 0, INT32_MAX, &in->max_cached));
    SC_TRY(sc_stream_option_bool(o, "latestFirst", &in->latest_first));
    SC_TRY(sc_stream_option_bool(o, "fileNameOnly", &in->name_only));
    if (in->max_files < INT64_MAX && in->max_bytes < INT64_MAX)
        return sc_stream_option_error(o, "maxBytesPerTrigger", "cannot be set together with maxFilesPerTrigger");
    if (age.p && (!sc_parse_ms(age, 1, &in->max_age_ms) || in->max_age_ms < 0))
        return sc_stream_option_error(o, "maxFileAge", "must be a time such as 7d");
    if (in->latest_first && (in->max_files < INT64_MAX || in->max_bytes < INT64_MAX))
        in->max_age_ms = INT64_MAX; /* the first batch would make the older files expire */
    for (size_t i = 0; i < 2; i++) {
        const char *key = i ? "modifiedAfter" : "modifiedBefore";
        if (sc_stream_option(o, key).p)
            return sc_stream_option_error(o, key, "is not allowed in streaming queries");
    }
    return NULL;
}

static struct sc_str without_pattern(struct sc_str path) {
    while (sc_glob_has(path))
        path = sc_path_parent(path);
    return path;
}

/* Do the names match as far as both go? Archived files lie at any depth below their directory. */
static bool may_match(struct sc_str pattern, struct sc_str directory) {
    while (pattern.n && directory.n) {
        const char *ends[2] = {memchr(pattern.p, '/', pattern.n), memchr(directory.p, '/', directory.n)};
        const size_t n_pattern = ends[0] ? (size_t)(ends[0] - pattern.p) : pattern.n;
        const size_t n_name = ends[1] ? (size_t)(ends[1] - directory.p) : directory.n;
        if (!sc_glob_match(sc_str_sub(pattern, 0, n_pattern), sc_str_sub(directory, 0, n_name)))
            return false;
        pattern = sc_str_sub(pattern, SC_MIN(n_pattern + 1, pattern.n), pattern.n);
        directory = sc_str_sub(directory, SC_MIN(n_name + 1, directory.n), directory.n);
    }
    return true;
}

static struct sc_error *is_read_again(struct sc_arena *a, struct sc_str source, struct sc_str archive, bool *ret) {
    struct sc_str *patterns;
    size_t n;
    *ret = sc_path_is_within(archive, without_pattern(source), NULL);
    if (!*ret || !sc_glob_has(source))
        return NULL;
    SC_TRY(sc_glob_braces(a, source, &patterns, &n));
    while (n && !may_match(patterns[n - 1], archive))
        n--;
    *ret = n > 0;
    return NULL;
}

static struct sc_error *read_archive(struct sc_run *x, const struct sc_stream_options *o, struct sc_file_input *in) {
    static const char key[] = "sourceArchiveDir";
    struct sc_str source = in->table.path;
    bool is_inside;
    in->archive = sc_stream_option(o, key);
    if (!in->archive.n)
        return sc_stream_option_error(o, key, "is required when cleanSource is archive");
    SC_TRY(sc_run_locate(x, &in->archive));
    SC_TRY(sc_path_normalize(x->a, &in->archive));
    if (!sc_str_eq(sc_uri_root(in->archive), sc_uri_root(source)))
        return sc_stream_option_error(o, key, "must be on the file system of the source");
    if (sc_storage_kind(x->reader.storage, source) == SC_STORAGE_OBJECTS)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "cleanSource=archive on an object store"});
    SC_TRY(is_read_again(x->a, source, in->archive, &is_inside));
    if (is_inside)
        return sc_stream_option_error(o, key, "must be outside the source, or its files would be read again");
    return NULL;
}

static struct sc_error *read_options(struct sc_run *x, const struct sc_stream_read *read, struct sc_file_input *in) {
    const struct sc_stream_options o = {OWNER, read->options, read->n_options};
    struct sc_str cleaning = sc_stream_option(&o, "cleanSource");
    SC_TRY(read_limits(&o, in));
    if (!cleaning.p || sc_str_ieqc(cleaning, "off"))
        return NULL;
    in->cleaning = sc_str_ieqc(cleaning, "delete") ? SC_CLEAN_DELETE : SC_CLEAN_ARCHIVE;
    if (in->cleaning == SC_CLEAN_DELETE)
        return NULL;
    return sc_str_ieqc(cleaning, "archive")
               ? read_archive(x, &o, in)
               : sc_stream_option_error(&o, "cleanSource", "must be archive, delete or off");
}

/* ---- the leaf ---- */

static struct sc_error *set_relation(struct sc_run *x, struct sc_stream_input *input, struct sc_file_input *in) {
    const struct sc_table *t = &in->table;
    const struct sc_type *given = input->read.schema;
    struct sc_field *fields = SC_NEW_N(x->a, struct sc_field, t->n_columns);
    const char *name = sc_arena_printf(x->a, "FileSource[" SC_STR_FMT "]", SC_STR_ARG(sc_uri_without_query(t->path)));
    if (!fields || !name)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const struct sc_table_column *c = &t->columns[i];
        fields[i] = (struct sc_field){c->name, c->type, true, .comment = c->comment};
        for (uint32_t k = 0; given && k < given->n_fields; k++)
            if (sc_str_eq(given->fields[k].name, c->name))
                fields[i].metadata = given->fields[k].metadata;
    }
    input->relation = (struct sc_relation){sc_str_c(name), t->format, .schema = {t->n_columns, fields}};
    input->details = in;
    return read_options(x, &input->read, in);
}

/* ---- a path ---- */

static struct sc_error *find_schema(struct sc_run *x, struct sc_file_source *from) {
    struct sc_type *schema = SC_NEW(x->a, struct sc_type);
    struct sc_field *value = SC_NEW(x->a, struct sc_field);
    const struct sc_relation *inferred;
    struct sc_table t;
    if (!schema || !value)
        return sc_error_no_memory();
    *value = (struct sc_field){SC_STR("value"), sc_type_of(SC_T_STRING), true};
    *schema = (struct sc_type){.id = SC_T_STRUCT, .n_fields = 1, .fields = value};
    if (!sc_format_has(from->format, SC_FORMAT_LINES)) {
        if (!sc_run_setting(x, "spark.sql.streaming.schemaInference", false))
            return SC_ERR(
                INVALID_ARGUMENT, {"what", "Schema must be specified when creating a streaming source DataFrame"},
                {"reason", "call schema() on the reader, or set spark.sql.streaming.schemaInference to true"});
        SC_TRY(sc_run_table_of_files(x, from, &t));
        SC_TRY(sc_catalog_relation(x->s->env.catalog, &x->scope, &x->r->hold, &t, &inferred));
        schema->n_fields = inferred->schema.n;
        schema->fields = inferred->schema.fields;
    }
    from->schema = schema;
    return NULL;
}

/* A pattern may match nothing yet. An object store has no empty directories, so there the files may be still to come.
 */
static struct sc_error *check_exists(struct sc_run *x, const struct sc_table *t) {
    const struct sc_str path = t->path;
    const struct sc_storage *storage;
    bool exists = true;
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, t->options, t->n_options, x->r->cancel, &storage));
    if (!sc_glob_has(path))
        SC_TRY(sc_path_exists(storage, path, &exists));
    if (!exists && sc_storage_kind(storage, path) != SC_STORAGE_OBJECTS)
        return SC_ERR(PATH_NOT_FOUND, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
    if (!exists)
        sc_warn(x->s->env.warner, "The streaming source " SC_STR_FMT " does not exist yet. Check the path.",
                SC_STR_ARG(sc_uri_without_query(path)));
    return NULL;
}

static struct sc_error *describe_path(struct sc_run *x, struct sc_stream_input *input) {
    const struct sc_stream_read *read = &input->read;
    const struct sc_stream_options o = {OWNER, read->options, read->n_options};
    struct sc_str path = read->path.n ? read->path : sc_stream_option(&o, "path");
    struct sc_file_source from = {read->format, read->schema, .n_paths = 1, .paths = &path};
    struct sc_file_input *in = SC_NEW(x->a, struct sc_file_input);
    struct sc_option *options = NULL;
    SC_TRY_ALLOC(in);
    if (!from.format.n)
        from.format = sc_str_c(sc_conf_shown(&x->s->conf, SC_STR("spark.sql.sources.default")));
    SC_TRY_ALLOC((from.format = sc_arena_str(x->a, from.format)).p);
    SC_TRY(sc_catalog_check_format(&x->s->conf, sc_format_short_name(from.format)));
    if (!path.n)
        return SC_ERR(PATH_MISSING, {0});
    if (sc_uri_is_http(path))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "streaming from a URL, which cannot be listed"});
    SC_TRY(add_format_options(x->a, read, &options, &from.n_options));
    from.options = options;
    if (!from.schema || !from.schema->n_fields)
        SC_TRY(find_schema(x, &from));
    SC_TRY(sc_run_table_of_files(x, &from, &in->table));
    SC_TRY(check_exists(x, &in->table));
    return set_relation(x, input, in);
}

/* ---- a table ---- */

static struct sc_error *check_table(struct sc_run *x, const struct sc_table *found) {
    struct sc_table listed = sc_table_borrow(found);
    const struct sc_table *t = &listed;
    SC_TRY(sc_run_list_partitions(x, NULL, 0, &listed));
    if (!t->path.n)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "streaming from a table that does not consist of files"});
    for (uint32_t i = 0; i < t->partitions.n; i++) {
        if (t->partitions.v[i].location.n)
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "streaming from a table whose partitions were relocated"});
        SC_TRY(sc_partition_check_format(x->a, t, &t->partitions.v[i]));
    }
    return NULL;
}

/* As in Spark, the stream has all files in the table's directory, whichever partitions the catalog knows. */
static struct sc_error *describe_table(struct sc_run *x, struct sc_stream_input *input) {
    struct sc_file_input *in = SC_NEW(x->a, struct sc_file_input);
    const struct sc_table_column *columns;
    const struct sc_table *found = input->table;
    SC_TRY_ALLOC(in);
    SC_TRY(check_table(x, found));
    struct sc_table *t = &in->table;
    *t = (struct sc_table){.format = sc_format_short_name(found->format),
                           .path = found->path,
                           .external = true,
                           .temporary = true,
                           .n_partition = found->n_partition};
    SC_TRY(sc_run_absolute(x, &t->path));
    SC_TRY(sc_path_normalize(x->a, &t->path));
    SC_TRY(sc_run_table_columns(x, found, &columns, &t->n_columns));
    t->columns = (struct sc_table_column *)(uintptr_t)columns; /* not written */
    SC_TRY(sc_table_file_options(x->a, &x->s->conf, found, &t->options, &t->n_options));
    SC_TRY(add_format_options(x->a, &input->read, &t->options, &t->n_options));
    return set_relation(x, input, in);
}

const struct sc_source_kind sc_source_files = {describe_path, sc_file_source_open};
const struct sc_source_kind sc_source_table = {describe_table, sc_file_source_open};
