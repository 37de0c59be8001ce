/* What is known of the files behind a table: listed for each statement, looked into once for each state of theirs. */
#include <pthread.h>

#include "base/buf.h"
#include "base/name_index.h"
#include "base/remote.h"
#include "deferred.h"
#include "folders.h"
#include "ids.h"
#include "inspect/inspection.h"
#include "merge.h"
#include "partitions.h"
#include "relations.h"
#include "remote.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/packages.h"
#include "roles/common/formats/detect/detect.h"
#include "roles/common/formats/names.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/avro/type.h"
#include "roles/common/serde/forms.h"
#include "roles/common/serde/xml/options.h"
#include "roles/common/storage/parallel.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "files.h"
#include "roles/driver/catalog/caches.h"
#include "serde.h"
#include "roles/driver/catalog/store.h"

#define ENTRIES 256u
#define CACHE_BYTES ((size_t)256 << 20)
#define RESPECT_SUMMARIES "spark.sql.parquet.respectSummaryFiles"

struct entry {
    struct sc_shared shared;
    struct sc_relation rel;
    struct sc_table *table;     /* rel.table, with a reference */
    struct sc_str key;          /* table, format, options, path, columns */
    uint64_t used;              /* the cache's clock when last asked for */
    size_t bytes;               /* of its memory */
    uint32_t n_files;
    struct sc_file_info *files; /* as listed */
    struct sc_inspection inspection;
};

struct sc_relation_cache {
    pthread_mutex_t lock;
    uint64_t clock;
    struct entry *v[ENTRIES];
    atomic_uint_fast64_t refreshes;
};

struct sc_error *sc_relation_cache_new(struct sc_relation_cache **ret) {
    struct sc_relation_cache *c = calloc(1, sizeof *c);
    if (c && pthread_mutex_init(&c->lock, NULL) == 0) {
        *ret = c;
        return NULL;
    }
    free(c);
    return sc_error_no_memory();
}

void sc_relation_cache_free(struct sc_relation_cache *c) {
    if (!c) return;
    for (uint32_t i = 0; i < ENTRIES; i++) sc_shared_unref(c->v[i]);
    pthread_mutex_destroy(&c->lock);
    free(c);
}

static struct sc_error *create_cache(void **ret) { return sc_relation_cache_new((struct sc_relation_cache **)ret); }
static void refresh_cache(void *c) { atomic_fetch_add(&((struct sc_relation_cache *)c)->refreshes, 1); }
static void destroy_cache(void *c) { sc_relation_cache_free(c); }

static void forget_table(void *arg, struct sc_str directory) {
    struct sc_relation_cache *c = arg;
    pthread_mutex_lock(&c->lock);
    for (uint32_t i = 0; i < ENTRIES; i++) {
        if (!c->v[i] || !sc_path_is_within(c->v[i]->table->path, directory, NULL)) continue;
        sc_shared_unref(c->v[i]);
        c->v[i] = NULL;
    }
    pthread_mutex_unlock(&c->lock);
}

static const struct sc_catalog_cache_kind cache_kind = {create_cache, refresh_cache, destroy_cache, forget_table};

struct sc_error *sc_catalog_relation_cache(struct sc_catalog *catalog, struct sc_relation_cache **ret) {
    return sc_catalog_cache(catalog, &cache_kind, (void **)ret);
}

uint64_t sc_relation_cache_refreshes(struct sc_relation_cache *c) {
    return atomic_load(&c->refreshes);
}

/* ---- schemas ---- */

/* Whatever a file promises, another may hold a null: columns read are nullable, as in Spark. */
static struct sc_error *as_nullable(struct sc_arena *a, const struct sc_type *t, const struct sc_type **ret) {
    *ret = t;
    if (!t->n_fields) return NULL;
    struct sc_type *copy = SC_NEW(a, struct sc_type);
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, t->n_fields);
    SC_TRY_ALLOC(copy);
    SC_TRY_ALLOC(fields);
    *copy = *t;
    copy->fields = fields;
    for (uint32_t i = 0; i < t->n_fields; i++) {
        fields[i] = t->fields[i];
        fields[i].nullable = !(t->id == SC_T_MAP && i == 0);
        SC_TRY(as_nullable(a, fields[i].type, &fields[i].type));
    }
    *ret = copy;
    return NULL;
}

static struct sc_error *schema_of_file(struct sc_arena *a, const struct sc_schema *from, struct sc_schema *ret) {
    ret->fields = SC_NEW_N(a, struct sc_field, from->n);
    SC_TRY_ALLOC(ret->fields);
    for (ret->n = 0; ret->n < from->n; ret->n++) {
        ret->fields[ret->n] = from->fields[ret->n];
        ret->fields[ret->n].nullable = true;
        SC_TRY(as_nullable(a, from->fields[ret->n].type, &ret->fields[ret->n].type));
    }
    return NULL;
}

static struct sc_error *merge(struct sc_arena *a, const struct sc_scope *scope, struct sc_schema *s,
                              const struct sc_schema *more) {
    struct sc_schema next;
    SC_TRY(schema_of_file(a, more, &next));
    return sc_merge_schemas(a, scope->conf && sc_conf_bool(scope->conf, SC_K_CASE_SENSITIVE), s, &next);
}

static struct sc_error *declared(struct sc_arena *a, const struct sc_table *t, struct sc_schema *ret) {
    ret->fields = SC_NEW_N(a, struct sc_field, t->n_columns);
    SC_TRY_ALLOC(ret->fields);
    for (ret->n = 0; ret->n < t->n_columns; ret->n++) {
        const struct sc_table_column *c = &t->columns[ret->n];
        struct sc_field *f = &ret->fields[ret->n];
        *f = (struct sc_field){sc_arena_str(a, c->name), sc_type_copy(a, c->type), true, .metadata = sc_arena_str(a, c->metadata)};
        if (!f->name.p || !f->type || !f->metadata.p) return sc_error_no_memory();
        SC_TRY(as_nullable(a, f->type, &f->type));
    }
    return NULL;
}

static bool wants_merge(const struct sc_scope *s, const struct sc_table *t) {
    const struct sc_format *f = sc_format_find(t->format);
    const char *v = s->conf && f && f->merge_setting ? sc_conf_get(s->conf, f->merge_setting) : NULL;
    for (uint32_t i = 0; i < t->n_options; i++)
        if (sc_str_ieqc(t->options[i].key, "mergeSchema")) return sc_str_ieqc(t->options[i].value, "true");
    return v && sc_str_ieqc(sc_str_c(v), "true");
}

#define PARQUET_SETTING(key, is_on_by_default) {key, key, "parquet", is_on_by_default}

/* Settings that tables without the option of that name take. */
static const struct {
    const char *option, *key;
    const char *format;       /* the only one that it is for; NULL: any */
    bool is_on_by_default;
} fallbacks[] = {{"ignoreCorruptFiles", "spark.sql.files.ignoreCorruptFiles"}, {"ignoreMissingFiles", "spark.sql.files.ignoreMissingFiles"},
                 {"columnNameOfCorruptRecord", "spark.sql.columnNameOfCorruptRecord"},
                 {"datetimeRebaseMode", "spark.sql.parquet.datetimeRebaseModeInRead", "parquet"}, {"int96RebaseMode", "spark.sql.parquet.int96RebaseModeInRead", "parquet"},
                 {"datetimeRebaseMode", "spark.sql.avro.datetimeRebaseModeInRead", "avro"},
                 {SC_AVRO_ALLOW_INCOMPATIBLE, SC_AVRO_ALLOW_INCOMPATIBLE, "avro"},
                 {"spark.sql.orc.filterPushdown", "spark.sql.orc.filterPushdown", "orc", true},
                 PARQUET_SETTING(RESPECT_SUMMARIES, false),
                 PARQUET_SETTING("spark.sql.parquet.filterPushdown", true),
                 PARQUET_SETTING("spark.sql.parquet.inferTimestampNTZ.enabled", true),
                 PARQUET_SETTING("spark.sql.parquet.int96AsTimestamp", true),
                 PARQUET_SETTING("spark.sql.parquet.binaryAsString", false),
                 PARQUET_SETTING("spark.sql.parquet.int96TimestampConversion", false),
                 PARQUET_SETTING("spark.sql.parquet.ignoreVariantAnnotation", false),
                 PARQUET_SETTING("spark.sql.parquet.reader.respectUnknownTypeAnnotation.enabled", false),
                 PARQUET_SETTING("spark.sql.legacy.parquet.nanosAsLong", false),
                 PARQUET_SETTING("spark.sql.legacy.parquet.returnNullStructIfAllFieldsMissing", false),
                 {SC_BY_IDS, SC_BY_IDS}, {SC_IDS_MAY_LACK, SC_IDS_MAY_LACK}};

static const char *fallback(const struct sc_scope *s, const struct sc_table *t, size_t i) {
    const struct sc_format *format = sc_format_find(t->format);
    if (fallbacks[i].format && (!format || strcmp(format->name, fallbacks[i].format) != 0))
        return NULL;
    const char *v = s->conf && !sc_option_find(t->options, t->n_options, fallbacks[i].option) ? sc_conf_get(s->conf, fallbacks[i].key) : NULL;
    return v && !sc_str_ieqc(sc_str_c(v), fallbacks[i].is_on_by_default ? "true" : "false") ? v : NULL;
}

/* Names that differ in case alone are one name, unless the session tells them apart. Only ASCII counts here: files
 * that earlier releases wrote with both `année` and `ANNÉE` must stay readable. */
static struct sc_error *check_names(struct sc_arena *a, const struct sc_scope *s, const struct sc_schema *x) {
    if (s->conf && sc_conf_bool(s->conf, SC_K_CASE_SENSITIVE)) return NULL;
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < x->n; i++)
        if (sc_names_best(a, &index, SC_NAMES(x->fields, x->n, name), x->fields[i].name) < i)
            return SC_ERR(COLUMN_EXISTS, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(x->fields[i].name))});
    return NULL;
}

/* Formats whose files cannot be empty. Spark skips an empty file all the same. */
static bool has_magic(const struct sc_format *f) {
    return f->flags & SC_FORMAT_SELF_DESCRIBING;
}

bool sc_relation_follows_first_file(const struct sc_scope *s, const struct sc_table *t) {
    return t->n_columns || (has_magic(sc_format_find(t->format)) && !wants_merge(s, t) &&
                            !sc_option_find(t->options, t->n_options, SC_BY_IDS) && !sc_conf_flag(s->conf, SC_BY_IDS, false) &&
                            !sc_option_find(t->options, t->n_options, "ignoreCorruptFiles") &&
                            !sc_conf_flag(s->conf, "spark.sql.files.ignoreCorruptFiles", false));
}

/* Without merging the first file speaks for all, as in Spark. */
static struct sc_error *schema(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, struct sc_relation *r) {
    if (t->n_columns) return declared(a, t, &r->schema);
    const struct sc_format *f = sc_format_find(t->format);
    if (!r->n_files && f && f->flags & (SC_FORMAT_LINES | SC_FORMAT_WHOLE_FILES)) { /* their columns are fixed */
        struct sc_file_facts empty;
        SC_TRY(f->inspect(a, s->env, &(struct sc_file_info){t->path}, r->options, r->n_options, &empty));
        r->schema = empty.schema;
        return NULL;
    }
    bool has_schema = r->n_files && !(f && has_magic(f));
    for (uint32_t i = 0; i < r->n_files && !has_schema; i++)
        has_schema = r->files[i].schema.n || !r->files[i].rows_known; /* else it is empty: see sc_inspect_file */
    if (!has_schema)
        return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", SC_F(SC_STR_FMT, SC_STR_ARG(sc_format_title(t->format)))}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(t->path))});
    if (f && f->merge) {
        SC_TRY(f->merge(a, r->files, r->n_files, r->options, r->n_options, &r->schema));
        return check_names(a, s, &r->schema);
    }
    uint32_t first = 0;
    while (first + 1 < r->n_files && !r->files[first].schema.n) first++; /* of those that were skipped nothing is known */
    SC_TRY(schema_of_file(a, &r->files[first].schema, &r->schema));
    for (uint32_t i = first + 1; wants_merge(s, t) && i < r->n_files; i++)
        if (r->files[i].schema.fields != r->files[i - 1].schema.fields) SC_TRY(merge(a, s, &r->schema, &r->files[i].schema));
    return NULL;
}

/* ---- files ---- */

static struct sc_error *add_comments(struct entry *x, const struct sc_table *t) {
    if (!t->n_columns || x->rel.schema.n != t->n_columns) return NULL;
    struct sc_str *v = SC_NEW_N(&x->shared.mem, struct sc_str, t->n_columns);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].comment.n) SC_TRY_ALLOC((v[i] = sc_arena_str(&x->shared.mem, t->columns[i].comment)).p);
    x->rel.comments = v;
    return NULL;
}

/* What ANALYZE TABLE has found, unless the files have changed since. */
static struct sc_error *add_analyzed(struct entry *x, const struct sc_table *t) {
    uint64_t bytes = 0, *distinct = t->statistics.analyzed ? SC_NEW_N(&x->shared.mem, uint64_t, t->n_columns) : NULL;
    for (uint32_t i = 0; i < x->n_files; i++) bytes += x->files[i].size;
    if (!t->statistics.analyzed || bytes != t->statistics.n_bytes || x->rel.schema.n != t->n_columns) return NULL;
    SC_TRY_ALLOC(distinct);
    for (uint32_t i = 0; i < t->n_columns; i++) distinct[i] = t->columns[i].facts.distinct;
    x->rel.analyzed_rows = t->statistics.n_rows;
    x->rel.distinct = distinct;
    return NULL;
}

/* Values for files that are older than a column. */
static struct sc_error *add_missing(struct sc_arena *a, const struct sc_table *t, struct sc_relation *r) {
    SC_TRY_ALLOC(r->hints.defaults = SC_NEW_N(a, struct sc_option, t->n_columns));
    for (uint32_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i].missing.p) continue;
        struct sc_option *o = &r->hints.defaults[r->hints.n_defaults++];
        *o = (struct sc_option){sc_arena_str(a, t->columns[i].name), sc_arena_str(a, t->columns[i].missing)};
        if (!o->key.p || !o->value.p) return sc_error_no_memory();
    }
    return NULL;
}

/* Text files have malformed records: with more or fewer values than this. ORC files without names must not have more. */
static void add_width(const struct sc_table *t, struct sc_relation *r) {
    const struct sc_option *named = sc_option_find(r->options, r->n_options, "columnNameOfCorruptRecord");
    struct sc_str corrupt = named ? named->value : SC_STR("_corrupt_record");
    uint32_t n = r->schema.n - (t->n_columns ? t->n_partition : 0);
    for (uint32_t i = 0; i < r->schema.n; i++) n -= sc_str_eq(r->schema.fields[i].name, corrupt);
    r->hints.width = n;
    r->hints.has_width = true;
}

/* The reader of Hive's text cuts longer values. */
static struct sc_error *add_lengths(struct sc_arena *a, const struct sc_table *t, struct sc_relation *r) {
    SC_TRY_ALLOC(r->hints.lengths = SC_NEW_N(a, uint32_t, t->n_columns));
    for (uint32_t i = 0; i < t->n_columns; i++) {
        const struct sc_type *type = t->columns[i].type;
        if (type->id != SC_T_CHAR && type->id != SC_T_VARCHAR) continue;
        r->hints.lengths[i] = type->length;
        r->hints.n_lengths = i + 1;
    }
    return NULL;
}

/* Completes the options from the settings and from a sample of the files, and warns about what will be misread. */
static struct sc_error *complete_options(struct entry *x, const struct sc_scope *s, const struct sc_table *t,
                                         const struct sc_format *f) {
    struct sc_arena *a = &x->shared.mem;
    struct sc_relation *r = &x->rel;
    struct sc_detect_table table = {.name = r->name, .format = f->name, .files = x->files, .n_files = x->n_files};
    sc_options_check_names(s->env->warner, r->format, t->options, t->n_options);
    SC_TRY(sc_options_add_settings(a, s->conf, r->format, &r->options, &r->n_options));
    SC_TRY(sc_format_system_zone(a, s->conf, r->format, &r->hints.system_zone));
    const struct sc_option *xsd = sc_option_find(r->options, r->n_options, SC_XML_XSD_PATH);
    if (xsd) {
        struct sc_str text = xsd->value;
        SC_TRY(sc_storage_locate(a, s->env->storage, &text));
        SC_TRY(sc_storage_read_file(a, s->env->storage, text, SC_XML_XSD_BYTES_MAX, s->env->cancel, &text));
        SC_TRY(sc_options_append(a, &r->options, &r->n_options, SC_STR(SC_XML_XSD), text));
    }
    if (t->n_columns) {
        SC_TRY(declared(a, t, &table.declared));
        table.declared.n -= t->n_partition;
    }
    return sc_detect(a, s->env, &table, &r->options, &r->n_options, &r->hints.detected);
}

struct summarized {
    struct sc_str directory;
    uint32_t n;
    struct sc_schema schemas[2];
};

struct summaries {
    const struct sc_reader_env *env;
    const struct sc_relation *relation;
    SC_VEC(struct summarized) all;
};

/* Reads the schemas of Parquet's summary files in one directory. */
static struct sc_error *read_summaries(struct sc_arena *a, void *arg, size_t item) {
    const struct summaries *w = arg;
    struct summarized *d = &w->all.v[item];
    struct sc_file_info *files;
    size_t n;
    SC_TRY(sc_list_if_exists(a, w->env->storage, d->directory, &files, &n));
    for (size_t i = 0; i < n && d->n < SC_COUNTOF(d->schemas); i++) {
        struct sc_str path = files[i].path;
        if (!sc_str_ends(path, SC_STR("/_metadata")) && !sc_str_ends(path, SC_STR("/_common_metadata")))
            continue;
        struct sc_file_facts facts;
        SC_TRY(sc_inspect_file(a, w->env, w->relation, &files[i], &facts));
        d->schemas[d->n++] = facts.schema;
    }
    return NULL;
}

/* The summary files at the table's root and beside its data files stand for all data files. */
static struct sc_error *summarized_schema(struct entry *x, const struct sc_scope *s, const struct sc_table *t) {
    struct sc_arena *a = &x->shared.mem;
    struct summaries w = {s->env, &x->rel};
    struct sc_str last = t->path;
    if (x->n_files && !sc_str_eq(x->files[0].path, t->path))
        SC_TRY_ALLOC(sc_vec_push(a, &w.all, ((struct summarized){t->path})));
    for (uint32_t i = 0; i < x->n_files; i++) {
        struct sc_str directory = sc_path_parent(x->files[i].path);
        if (!sc_str_eq(directory, last) && !sc_str_eq(x->files[i].path, t->path))
            SC_TRY_ALLOC(sc_vec_push(a, &w.all, ((struct summarized){directory})));
        last = directory;
    }
    SC_TRY(sc_storage_for_each(a, s->env->storage, t->path, w.all.n, read_summaries, &w));
    for (size_t i = 0; i < w.all.n; i++)
        for (uint32_t k = 0; k < w.all.v[i].n; k++)
            SC_TRY(merge(a, s, &x->rel.schema, &w.all.v[i].schemas[k]));
    if (x->rel.schema.n)
        return NULL;
    return SC_ERR(UNABLE_TO_INFER_SCHEMA, {"format", "Parquet summary files (" RESPECT_SUMMARIES ")"},
                  {"path", SC_F(SC_STR_FMT, SC_STR_ARG(t->path))});
}

/* From the schemas of splits where those were inferred, else from those of the files. */
static struct sc_error *choose_schema(struct entry *x, const struct sc_scope *s, const struct sc_table *t) {
    struct sc_relation parts = x->rel;
    struct sc_arena scratch = {0};
    struct sc_error *e = x->inspection.inferred.v ? sc_inferred_as_facts(&scratch, &x->inspection.inferred, &x->rel, &parts.files, &parts.n_files) : NULL;
    if (!e)
        e = schema(&x->shared.mem, s, t, &parts);
    x->rel.schema = parts.schema;
    sc_arena_free(&scratch);
    return e;
}

/* Until a scan knows which of its files it reads, the table's first one stands for all. */
static struct sc_error *mark_sampled(struct entry *x) {
    double bytes = 0;
    for (uint32_t i = 0; i < x->n_files; i++) bytes += (double)x->files[i].size;
    x->rel.backing.provider = &sc_provider_sampled_files;
    x->rel.backing.state = (struct sc_str){(const char *)&x->inspection, sizeof x->inspection};
    return sc_extrapolate(&x->shared.mem, x->rel.files, x->n_files, bytes, &x->rel);
}

/* `earlier` is another state of the table, or NULL. */
static struct sc_error *inspect(struct entry *x, const struct sc_scope *s, const struct sc_table *t, const struct sc_folders *folders,
                                const struct entry *earlier) {
    struct sc_arena *a = &x->shared.mem;
    struct sc_relation *r = &x->rel;
    const struct sc_format *f = sc_format_find(t->format);
    r->name = t->name.n ? sc_str_c(sc_table_name(a, t)) : sc_str_c(sc_arena_printf(a, SC_STR_FMT ".`" SC_STR_FMT "`", SC_STR_ARG(t->format), SC_STR_ARG(sc_uri_without_query(t->path))));
    r->format = sc_str_c(f->name);
    r->options = SC_NEW_N(a, struct sc_option, (size_t)t->n_options + SC_COUNTOF(fallbacks));
    if (!r->name.p || !r->options) return sc_error_no_memory();
    for (; r->n_options < t->n_options; r->n_options++) {
        const struct sc_option *o = &t->options[r->n_options];
        r->options[r->n_options] = (struct sc_option){sc_arena_str(a, o->key), sc_arena_str(a, o->value)};
        if (!r->options[r->n_options].key.p || !r->options[r->n_options].value.p) return sc_error_no_memory();
    }
    SC_TRY(add_missing(a, t, r));
    for (size_t i = 0; i < SC_COUNTOF(fallbacks); i++)
        if (fallback(s, t, i)) SC_TRY_ALLOC((r->options[r->n_options++] = (struct sc_option){sc_str_c(fallbacks[i].option), sc_arena_str(a, sc_str_c(fallback(s, t, i)))}).value.p);
    SC_TRY(complete_options(x, s, t, f));
    bool summarized = !t->n_columns && wants_merge(s, t) && sc_option_is_on(r->options, r->n_options, RESPECT_SUMMARIES);
    x->inspection.files = (struct sc_listing){x->files, x->n_files};
    x->inspection.is_declared = t->n_columns != 0;
    x->inspection.merges = wants_merge(s, t) && !summarized;
    SC_TRY(sc_inspect_files(a, s, earlier ? &earlier->inspection : NULL, &x->inspection, r));
    SC_TRY(summarized ? summarized_schema(x, s, t) : choose_schema(x, s, t));
    if (f->flags & SC_FORMAT_POSITIONAL) add_width(t, r);
    if (sc_table_serde(t)) SC_TRY(add_lengths(a, t, r));
    if (f->complete_options)
        SC_TRY(f->complete_options(a, &r->schema, t->n_columns != 0, &r->options, &r->n_options));
    if (t->n_columns || !wants_merge(s, t)) SC_TRY(sc_match_ids(a, x->files, t->n_columns > 0, r));
    SC_TRY(sc_inspect_folders(a, s, folders, &x->inspection, r));
    SC_TRY(sc_folders_add(a, t, folders, r));
    if (x->inspection.is_sampled) SC_TRY(mark_sampled(x));
    SC_TRY(add_comments(x, t));
    return add_analyzed(x, t);
}

/* ---- the cache ---- */

static struct sc_error *make_key(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, const struct sc_folders *folders,
                                 enum sc_files_choice choice, struct sc_str *ret) {
    struct sc_option *settings = NULL;
    uint32_t n_settings = 0;
    SC_TRY(sc_options_add_settings(a, s->conf, t->format, &settings, &n_settings));
    struct sc_str system_zone;
    SC_TRY(sc_format_system_zone(a, s->conf, t->format, &system_zone));
    struct sc_buf b = {0};
    sc_put_str(&b, system_zone);
    for (uint32_t i = 0; i < n_settings; i++) {
        sc_put_str(&b, settings[i].key);
        sc_put_str(&b, settings[i].value);
    }
    struct sc_str parts[] = {t->schema, t->name, t->format, t->path};
    for (size_t i = 0; i < SC_COUNTOF(parts); i++) {
        sc_put_varint(&b, parts[i].n);
        sc_put_bytes(&b, parts[i].p, parts[i].n);
    }
    sc_put_varint(&b, t->dataframe.n_more_paths);
    for (uint32_t i = 0; i < t->dataframe.n_more_paths; i++)
        sc_put_str(&b, t->dataframe.more_paths[i]);
    for (uint32_t i = 0; i < t->n_options; i++) {
        sc_put_varint(&b, t->options[i].key.n);
        sc_put_bytes(&b, t->options[i].key.p, t->options[i].key.n);
        sc_put_varint(&b, t->options[i].value.n);
        sc_put_bytes(&b, t->options[i].value.p, t->options[i].value.n);
    }
    sc_put_u8(&b, wants_merge(s, t));
    sc_put_u8(&b, s->conf && sc_conf_bool(s->conf, SC_K_CASE_SENSITIVE)); /* check_names */
    for (size_t i = 0; i < SC_COUNTOF(fallbacks); i++) sc_put_str(&b, sc_str_c(fallback(s, t, i) ? fallback(s, t, i) : ""));
    sc_put_u64(&b, t->statistics.analyzed ? t->statistics.n_rows + 1 : 0);
    const char *guess = s->conf ? sc_conf_get(s->conf, "spark.sql.sources.partitionColumnTypeInference.enabled") : NULL;
    sc_put_str(&b, sc_str_c(guess ? guess : ""));
    for (uint32_t i = 0; i < t->n_columns; i++) {
        sc_put_varint(&b, t->columns[i].name.n);
        sc_put_bytes(&b, t->columns[i].name.p, t->columns[i].name.n);
        sc_type_encode(&b, t->columns[i].type);
        sc_put_varint(&b, t->columns[i].facts.distinct);
        sc_put_str(&b, t->columns[i].comment);
        sc_put_u8(&b, t->columns[i].missing.p != NULL);
        sc_put_str(&b, t->columns[i].missing);
        sc_store_put_annotations(&b, t->columns[i].metadata, t->columns[i].type);
    }
    sc_put_varint(&b, t->n_partition);
    for (uint32_t i = 0; i < t->partitions.n; i++) { /* the same files may have become another partition's */
        if (!t->partitions.v[i].location.n)
            continue;
        sc_put_str(&b, t->partitions.v[i].name);
        sc_put_str(&b, t->partitions.v[i].location);
    }
    sc_put_u8(&b, (uint8_t)choice);
    for (uint32_t i = 0; choice == SC_FILES_SAMPLED && i < folders->n; i++) /* other files have decided them */
        sc_type_encode(&b, folders->fields[i].type);
    bool failed = b.failed;
    if (!failed) *ret = sc_arena_str(a, (struct sc_str){(char *)b.p, b.n});
    sc_buf_free(&b);
    return failed || !ret->p ? sc_error_no_memory() : NULL;
}

static bool unchanged(const struct entry *x, const struct sc_file_info *files, uint32_t n) {
    if (x->n_files != n) return false;
    for (uint32_t i = 0; i < n; i++)
        if (x->files[i].size != files[i].size || x->files[i].mtime_us != files[i].mtime_us || x->files[i].version != files[i].version ||
            !sc_str_eq(x->files[i].path, files[i].path)) return false;
    return true;
}

/* A new reference to the last state of the table that is cached, or NULL. */
static struct entry *cached(struct sc_relation_cache *c, struct sc_str key) {
    struct entry *hit = NULL;
    pthread_mutex_lock(&c->lock);
    for (uint32_t i = 0; i < ENTRIES && !hit; i++)
        if (c->v[i] && sc_str_eq(c->v[i]->key, key)) hit = sc_shared_ref(c->v[i]);
    if (hit) hit->used = ++c->clock;
    pthread_mutex_unlock(&c->lock);
    return hit;
}

static size_t bytes_of(const struct sc_arena *a) {
    size_t bytes = a->total;
    for (const struct sc_arena_child *child = a->children; child; child = child->next) bytes += bytes_of(&child->arena);
    return bytes;
}

/* A free place, if x fits; else that of the entry that was not asked for longest. */
static struct entry **place_for(struct sc_relation_cache *c, const struct entry *x) {
    struct entry **vacant = NULL, **oldest = NULL;
    size_t bytes = x->bytes;
    for (struct entry **at = c->v; at < c->v + ENTRIES; at++) {
        bytes += *at ? (*at)->bytes : 0;
        if (!*at) vacant = at;
        else if (!oldest || (*at)->used < (*oldest)->used) oldest = at;
    }
    return !oldest || (vacant && bytes <= CACHE_BYTES) ? vacant : oldest;
}

/* In place of an older state of the same table, and of as many others as it takes. */
static void keep(struct sc_relation_cache *c, struct entry *x) {
    struct entry *dropped[ENTRIES], **at;
    uint32_t n = 0;
    x->bytes = bytes_of(&x->shared.mem);
    pthread_mutex_lock(&c->lock);
    for (at = c->v; at < c->v + ENTRIES; at++) {
        if (!*at || !sc_str_eq((*at)->key, x->key)) continue;
        dropped[n++] = *at;
        *at = NULL;
    }
    if (x->bytes <= CACHE_BYTES) {
        for (; *(at = place_for(c, x)); *at = NULL) dropped[n++] = *at;
        x->used = ++c->clock;
        *at = sc_shared_ref(x);
    }
    pthread_mutex_unlock(&c->lock);
    while (n) sc_shared_unref(dropped[--n]);
}

static void release_entry(struct sc_shared *shared) {
    sc_shared_unref(((struct entry *)shared)->table);
}

static struct sc_error *fill(struct entry *x, const struct sc_scope *s, const struct sc_table *t, struct sc_str key, const struct sc_file_info *files, uint32_t n,
                             const struct sc_folders *folders, const struct entry *earlier) {
    struct sc_arena *a = &x->shared.mem;
    x->shared.release = release_entry;
    x->rel.backing.provider = &sc_provider_files;
    SC_TRY_ALLOC(x->rel.backing.table = x->table = sc_table_copy(t));
    x->key = sc_arena_str(a, key);
    x->files = SC_NEW_N(a, struct sc_file_info, n);
    if (!x->key.p || !x->files) return sc_error_no_memory();
    for (; x->n_files < n; x->n_files++) {
        x->files[x->n_files] = files[x->n_files];
        x->files[x->n_files].path = sc_arena_str(a, files[x->n_files].path);
        if (!x->files[x->n_files].path.p) return sc_error_no_memory();
    }
    return inspect(x, s, t, folders, earlier);
}

/* All of a commit or none of it. Inspecting the files may take long, so the locks end here. */
static struct sc_error *list(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                             struct sc_file_info **files, uint32_t *n, struct sc_folders *folders) {
    struct sc_error *e = sc_folders_list(a, s, t, s->txn ? &s->txn->locker : NULL, files, n, folders);
    if (!e)
        e = sc_txn_note_read(s->txn, t, sc_files_hash(*files, *n));
    sc_txn_read_end(s->txn);
    return e;
}

static struct sc_error *new_entry(struct sc_relation_cache *c, const struct sc_scope *s, const struct sc_table *t, struct sc_str key,
                                  const struct sc_listing *files, const struct sc_folders *folders, enum sc_files_choice choice,
                                  const struct entry *earlier, struct entry **ret) {
    struct sc_arena a = {0};
    struct entry *x = SC_NEW(&a, struct entry);
    SC_TRY_ALLOC(x);
    x->shared.mem = a;
    atomic_init(&x->shared.refs, 1);
    x->inspection.reads_all_footers = choice == SC_FILES_BATCH;
    struct sc_error *e = fill(x, s, t, key, files->v, (uint32_t)files->n, folders, earlier);
    if (e) {
        sc_shared_unref(x);
        return e;
    }
    keep(c, x);
    *ret = x;
    return NULL;
}

struct sc_error *sc_relation_of_files(struct sc_relation_cache *c, const struct sc_scope *s, struct sc_hold *hold,
                                      const struct sc_table *t, const struct sc_listing *files,
                                      const struct sc_folders *folders, enum sc_files_choice choice,
                                      const struct sc_relation **ret) {
    struct sc_arena scratch = {0};
    struct sc_str key = {0};
    struct entry *x = NULL;
    struct sc_error *e = make_key(&scratch, s, t, folders, choice, &key);
    struct entry *earlier = e ? NULL : cached(c, key);
    if (earlier && unchanged(earlier, files->v, (uint32_t)files->n))
        x = sc_shared_ref(earlier);
    else if (!e)
        e = new_entry(c, s, t, key, files, folders, choice, earlier, &x);
    sc_shared_unref(earlier);
    sc_arena_free(&scratch);
    SC_TRY(e);
    *ret = &x->rel;
    return sc_hold_add(hold, x);
}

static struct sc_error *get(struct sc_relation_cache *c, struct sc_arena *scratch, const struct sc_scope *s, struct sc_hold *hold,
                            const struct sc_table *t, const struct sc_relation **ret) {
    struct sc_file_info *files = NULL;
    struct sc_folders folders;
    uint32_t n = 0;
    SC_TRY(sc_scope_for_table(scratch, s, t, &s));
    SC_TRY(sc_deferred_open(c, s, hold, t, ret));
    if (*ret)
        return NULL;
    SC_TRY(list(scratch, s, t, &files, &n, &folders));
    SC_TRY(sc_relation_of_files(c, s, hold, t, &(struct sc_listing){files, n}, &folders, SC_FILES_ALL, ret));
    if (s->txn) {
        struct sc_txn_read *read = &s->txn->reads.v[s->txn->reads.n - 1];
        read->listed = ((const struct entry *)hold->v[hold->n - 1])->files;
        read->n_listed = n;
    }
    return NULL;
}

struct sc_error *sc_catalog_check_format(const struct sc_conf *conf, struct sc_str format) {
    const struct sc_format *f = sc_format_find(format);
    const char *name = SC_F("%.*s", (int)SC_MIN(format.n, (size_t)200), format.p);
    if (!f) return SC_ERR(DATA_SOURCE_NOT_FOUND, {"provider", name});
    return !f->package || (conf && sc_conf_has_package(conf, f->package)) ? NULL : SC_ERR(AVRO_FILES, {"provider", name});
}

struct sc_error *sc_catalog_relation(struct sc_catalog *catalog, const struct sc_scope *s, struct sc_hold *hold, const struct sc_table *t,
                                     const struct sc_relation **ret) {
    struct sc_relation_cache *c;
    SC_TRY(sc_catalog_relation_cache(catalog, &c));
    struct sc_arena scratch = {0};
    if (!sc_table_serde(t)) /* Hive's Avro needs no package */
        SC_TRY(sc_catalog_check_format(s->conf, t->format));
    struct sc_table files = sc_table_borrow(t);
    files.format = sc_format_short_name(t->format);
    struct sc_error *e = sc_table_file_options(&scratch, s->conf, t, &files.options, &files.n_options);
    if (!e)
        e = get(c, &scratch, s, hold, &files, ret);
    sc_arena_free(&scratch);
    return sc_error_hide_queries(e);
}
