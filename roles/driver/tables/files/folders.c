#include "folders.h"

#include "acid.h"
#include "base/buf.h"
#include "base/names/name.h"
#include "base/remote.h"
#include "base/vec.h"
#include "partitions.h"
#include "remote.h"
#include "roles/common/conf/flag.h"
#include "roles/common/serde/forms.h"
#include "roles/common/value/text.h"
#include "roles/common/value/datetime/zone.h"
#include "roles/common/formats/scan/folders.h"
#include "roles/common/storage/glob.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"
#include "serde.h"
#include "stream/sink_log.h"

#define MAX_COLUMNS 64u

static struct sc_str option(const struct sc_table *t, const char *key) {
    const struct sc_option *o = sc_option_find(t->options, t->n_options, key);
    return o ? o->value : (struct sc_str){0};
}

/* ---- what lies below the table's root ---- */

/* Components of a path, a scheme and its host aside. */
static uint32_t depth_of(struct sc_str path) {
    uint32_t n = 0;
    size_t i = 0;
    while (i < path.n && path.p[i] != ':' && path.p[i] != '/') i++;
    i = i < path.n && path.p[i] == ':' ? i + 1 : 0;
    for (size_t first = i; i < path.n; i++) n += path.p[i] != '/' && (i == first || path.p[i - 1] == '/');
    return n;
}

/* The folders between the root and the file: "a=1/b=2/". With patterns each path that matches is a root. */
static struct sc_str below(struct sc_str file, uint32_t root_depth) {
    size_t end = file.n, from;
    while (end && file.p[end - 1] != '/') end--;
    uint32_t extra = depth_of(file) - SC_MIN(depth_of(file), root_depth);
    for (from = end; extra > 1; extra--) {
        while (from && file.p[from - 1] == '/') from--;
        while (from && file.p[from - 1] != '/') from--;
    }
    return sc_str_sub(file, from, end);
}

struct parts {
    uint32_t n, plain; /* columns; folders that name none */
    struct sc_str names[MAX_COLUMNS], texts[MAX_COLUMNS];
};

static struct sc_error *take_apart(struct sc_arena *a, struct sc_str folders, struct parts *ret) {
    ret->n = ret->plain = 0;
    for (size_t from = 0, to; from < folders.n; from = to + 1) {
        bool no_memory;
        for (to = from; to < folders.n && folders.p[to] != '/'; to++) {}
        if (to == from) continue;
        if (ret->n == MAX_COLUMNS) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables partitioned by more than 64 columns"});
        if (sc_partition_parse(a, sc_str_sub(folders, from, to), &ret->names[ret->n], &ret->texts[ret->n], &no_memory)) ret->n++;
        else if (no_memory) return sc_error_no_memory();
        else ret->plain++;
    }
    return NULL;
}

static struct sc_error *conflict(struct sc_str path, const struct parts *p, const struct sc_folders *x) {
    struct sc_buf b = {0};
    for (uint32_t i = 0; i < x->n; i++) sc_put_fmt(&b, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(x->fields[i].name));
    sc_put_fmt(&b, " and ");
    for (uint32_t i = 0; i < p->n; i++) sc_put_fmt(&b, "%s" SC_STR_FMT, i ? ", " : "", SC_STR_ARG(p->names[i]));
    struct sc_error *e = SC_ERR(PARTITION_COLUMNS, {"distinctPartColLists", SC_F("%.*s", (int)b.n, b.p ? (char *)b.p : "")},
                                {"suspiciousPaths", SC_F(SC_STR_FMT, SC_STR_ARG(path))});
    sc_buf_free(&b);
    return e;
}

/* Sets the columns' names by the first file; the others must have the same. */
static struct sc_error *collect(struct sc_arena *a, const struct sc_file_info *files, uint32_t n, const uint32_t *root_depths, struct sc_folders *ret) {
    struct parts *p = SC_NEW(a, struct parts);
    SC_TRY_ALLOC(p);
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY(take_apart(a, below(files[i].path, root_depths[i]), p));
        if (!i) {
            ret->n = p->n;
            ret->fields = SC_NEW_N(a, struct sc_field, p->n);
            ret->texts = SC_NEW_N(a, struct sc_str, (size_t)p->n * n);
            if (!ret->fields || !ret->texts) return sc_error_no_memory();
            for (uint32_t c = 0; c < p->n; c++) ret->fields[c] = (struct sc_field){.name = p->names[c], .nullable = true};
        }
        bool same = p->n == ret->n;
        for (uint32_t c = 0; same && c < p->n; c++) same = sc_name_lower_eq(p->names[c], ret->fields[c].name);
        if (!same) return conflict(files[i].path, p, ret);
        if (p->n) memcpy(ret->texts + (size_t)i * p->n, p->texts, p->n * sizeof *p->texts);
    }
    return NULL;
}

/* Types from the values, or from the table's declaration. */
struct sc_error *sc_folders_choose_types(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, uint32_t n_files, struct sc_folders *x) {
    const char *infer = s->conf ? sc_conf_get(s->conf, "spark.sql.sources.partitionColumnTypeInference.enabled") : NULL;
    bool guess = !infer || !sc_str_ieqc(sc_str_c(infer), "false");
    const struct sc_zone *zone;
    SC_TRY(sc_zone_load(a, sc_str_c(s->env->time_zone ? s->env->time_zone : "UTC"), &zone));
    for (uint32_t c = 0; c < x->n; c++) {
        const struct sc_type *type = NULL;
        for (uint32_t i = 0; i < t->n_columns; i++)
            if (sc_names_match(SC_NAMES(t->columns, t->n_columns, name), i, x->fields[c].name)) type = sc_type_copy(a, t->columns[i].type);
        bool declared = type != NULL;
        for (uint32_t i = 0; guess && !declared && i < n_files; i++) {
            struct sc_str text = x->texts[(size_t)i * x->n + c];
            if (!text.p || (type && type->id == SC_T_STRING)) continue;
            if (i && text.n && sc_str_eq(text, x->texts[(size_t)(i - 1) * x->n + c])) continue;
            const struct sc_type *one = sc_folder_type(a, text, zone);
            SC_TRY_ALLOC(one);
            SC_TRY_ALLOC(type = sc_folder_wider(a, type, one));
        }
        x->fields[c].type = type ? type : sc_type_of(SC_T_STRING);
    }
    return NULL;
}

/* ---- listing ---- */

/* modifiedAfter, modifiedBefore: files changed later, or earlier, than this. */
static struct sc_error *choose_times(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, struct sc_file_info *files, uint32_t *n) {
    static const char *const keys[] = {"modifiedAfter", "modifiedBefore"};
    struct sc_str zone_name = option(t, "timeZone");
    const struct sc_zone *zone = NULL;
    for (uint32_t i = 0; i < SC_COUNTOF(keys); i++) {
        const struct sc_option *o = sc_option_find(t->options, t->n_options, keys[i]);
        uint32_t k = 0;
        int64_t at;
        if (!o) continue;
        if (!zone) SC_TRY(sc_zone_load(a, zone_name.n ? zone_name : sc_str_c(s->env->time_zone ? s->env->time_zone : "UTC"), &zone));
        if (!sc_parse_timestamp(o->value, zone, &at)) return sc_option_bad(o, "it must be a timestamp such as 2024-01-31T12:00:00");
        for (uint32_t f = 0; f < *n; f++)
            if (i ? files[f].mtime_us < at : files[f].mtime_us > at) files[k++] = files[f];
        *n = k;
    }
    return NULL;
}

/* By pathGlobFilter and the times of modification. */
static struct sc_error *filter_files(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, struct sc_file_info *files, uint32_t *n) {
    struct sc_str glob = option(t, "pathGlobFilter"), *patterns;
    size_t n_patterns;
    if (glob.n) {
        uint32_t kept = 0;
        SC_TRY(sc_glob_braces(a, glob, &patterns, &n_patterns));
        for (uint32_t i = 0; i < *n; i++) {
            bool matches = false;
            for (size_t k = 0; k < n_patterns && !matches; k++) matches = sc_glob_match(patterns[k], sc_path_base(files[i].path));
            if (matches) files[kept++] = files[i];
        }
        *n = kept;
    }
    return choose_times(a, s, t, files, n);
}

static bool is_in_partition(const struct sc_file_info *file, uint32_t root_depth) {
    const struct sc_str folders = below(file->path, root_depth);
    return folders.n && memchr(folders.p, '=', folders.n);
}

/* Files directly in the root, unless a table's folders name columns or all are asked for. */
static void choose_files(const struct sc_scope *s, const struct sc_table *t, uint32_t root_depth, struct sc_file_info *files, uint32_t *n) {
    const struct sc_str lenient = option(t, "ignoreInvalidPartitionPaths");
    const bool is_recursive = sc_str_ieqc(option(t, "recursiveFileLookup"), "true");
    const bool drops_others = lenient.n ? sc_str_ieqc(lenient, "true") : sc_conf_flag(s->conf, "spark.sql.files.ignoreInvalidPartitionPaths", false);
    bool has_partitions = t->n_partition;
    uint32_t k = 0;
    if (is_recursive) return;
    for (uint32_t i = 0; i < *n && !has_partitions; i++) has_partitions = is_in_partition(&files[i], root_depth);
    for (uint32_t i = 0; i < *n; i++)
        if (has_partitions ? !drops_others || is_in_partition(&files[i], root_depth) : !below(files[i].path, root_depth).n) files[k++] = files[i];
    *n = k;
}

/* Spark fails too, except for formats that it reads by itself. */
static struct sc_error *refuse_subdirectories(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t) {
    if (!t->name.n || !sc_table_uses_input_format(s->conf, t))
        return NULL;
    const char *name = sc_table_name(a, t);
    SC_TRY_ALLOC(name);
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Cannot read %s", name)},
                  {"reason", "it has files in subdirectories. To read those too, set " SC_RECURSIVE_KEY " to true; otherwise move them away"});
}

struct partition_listing {
    struct sc_arena *a;
    const struct sc_scope *scope;
    const struct sc_table *table;
    struct sc_listing *each; /* by partition */
};

static struct sc_error *list_partitions(void *arg, uint64_t stamp) {
    const struct partition_listing *l = arg;
    bool has_skipped = false;
    (void)stamp;
    SC_TRY(sc_partitions_list_files(l->a, l->scope->env, l->table, l->scope->reads_few_partitions, l->each, &has_skipped));
    return has_skipped ? refuse_subdirectories(l->a, l->scope, l->table) : NULL;
}

/* The files of the partitions that the table has registered, wherever they are. `locker`: for a remote table. */
static struct sc_error *list_tracked(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, const struct sc_locker *locker,
                                     struct sc_file_info **ret_files, uint32_t *ret_n, struct sc_folders *ret) {
    SC_VEC(struct sc_file_info) files = {0};
    SC_VEC(struct sc_str) texts = {0};
    SC_VEC(struct sc_str) names = {0};
    struct sc_str *values = SC_NEW_N(a, struct sc_str, t->n_partition);
    SC_TRY_ALLOC(values);
    struct partition_listing found = {a, s, t, SC_NEW_N(a, struct sc_listing, t->partitions.n)};
    SC_TRY_ALLOC(found.each);
    SC_TRY(sc_partitions_warn_unregistered(a, s->env, t));
    SC_TRY(sc_list_between_commits(s, locker, t, t->path, list_partitions, &found));
    for (const struct sc_partition *p = t->partitions.v; p < t->partitions.v + t->partitions.n; p++) {
        struct sc_file_info *v = found.each[p - t->partitions.v].v;
        size_t listed = found.each[p - t->partitions.v].n;
        SC_TRY(sc_partition_values(a, t, p->name, values));
        if (files.n + listed > UINT32_MAX)
            return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables of more than 4 billion files"});
        uint32_t n = (uint32_t)listed;
        SC_TRY(filter_files(a, s, t, v, &n));
        for (uint32_t i = 0; i < n; i++) {
            SC_TRY_ALLOC(sc_vec_push(a, &files, v[i]));
            SC_TRY_ALLOC(sc_vec_push(a, &names, p->location.n ? p->name : SC_STR("")));
            for (uint32_t c = 0; c < t->n_partition; c++)
                SC_TRY_ALLOC(sc_vec_push(a, &texts, values[c]));
        }
    }
    *ret = (struct sc_folders){t->n_partition, SC_NEW_N(a, struct sc_field, t->n_partition), texts.v, names.v};
    SC_TRY_ALLOC(ret->fields);
    for (uint32_t c = 0; c < t->n_partition; c++) {
        const struct sc_table_column *column = &t->columns[t->n_columns - t->n_partition + c];
        ret->fields[c] = (struct sc_field){column->name, column->type, true};
    }
    *ret_files = files.v;
    *ret_n = (uint32_t)files.n;
    return NULL;
}

struct listing {
    SC_VEC(struct sc_file_info) files;
    SC_VEC(uint32_t) root_depths; /* one for each file */
    struct sc_file_info any;      /* it names the partition columns if the filters leave no file */
    uint32_t any_root_depth;
    bool has_log;                 /* a streaming query writes the directory */
};

static struct sc_error *list_path(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                  const struct sc_locker *locker, struct sc_str path, struct listing *to) {
    struct sc_str base = option(t, "basePath");
    uint32_t root_depth = depth_of(base.n ? base : path);
    struct sc_file_info *files;
    size_t listed = 0;
    struct sc_map log = {0};
    struct sc_scope unprobed = *s;
    if (to->has_log) {
        SC_TRY(sc_sink_log_read(a, s, t, &log));
        unprobed.probes = NULL; /* they are older than the log */
        s = &unprobed;
    }
    struct sc_error *e = sc_storage_is_remote(s->env->storage, path) ? sc_table_expand_remote(a, s, locker, t, path, &files, &listed)
                                                                     : sc_storage_expand(a, s->env->storage, path, &files, &listed);
    if (e) /* a table's directory is missing until something is written to it */
        return t->n_columns && !t->temporary ? sc_ignore_not_found(e) : e;
    if (to->has_log) {
        struct sc_listing logged = {files, listed};
        SC_TRY(sc_sink_log_filter(a, s, t, &log, &logged));
        files = logged.v;
        listed = logged.n;
    }
    if (to->files.n + listed > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables with more than 4 billion files"});
    SC_TRY(sc_table_refuse_acid(t, files, listed));
    uint32_t n = (uint32_t)listed;
    choose_files(s, t, root_depth, files, &n);
    if (n < listed && !option(t, "pathGlobFilter").n)
        SC_TRY(refuse_subdirectories(a, s, t));
    if (n) to->any = files[0], to->any_root_depth = root_depth;
    SC_TRY(filter_files(a, s, t, files, &n));
    for (uint32_t i = 0; i < n; i++) {
        SC_TRY_ALLOC(sc_vec_push(a, &to->files, files[i]));
        SC_TRY_ALLOC(sc_vec_push(a, &to->root_depths, root_depth));
    }
    return NULL;
}

struct sc_error *sc_folders_list(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, const struct sc_locker *locker,
                                 struct sc_file_info **files, uint32_t *n_files, struct sc_folders *ret) {
    struct listing all = {0};
    *ret = (struct sc_folders){0};
    *n_files = 0;
    if (!t->path.n && t->n_columns) return NULL; /* CREATE TEMPORARY VIEW v (a int) USING parquet */
    SC_TRY(sc_sink_log_exists(a, s, t, &all.has_log));
    bool is_tracked = t->partitions.is_tracked && !all.has_log;
    struct sc_table listed = sc_table_borrow(t);
    if (is_tracked) SC_TRY(sc_external_list_partitions(s->external, NULL, &listed));
    t = &listed;
    struct sc_locker own = locker ? *locker : (struct sc_locker){0};
    own.storage = s->env->storage; /* it has the table's options */
    locker = locker ? &own : NULL;
    for (size_t i = 0; i <= t->dataframe.n_more_paths; i++) {
        struct sc_str path = sc_table_path_at(t, i);
        struct sc_lock *lock = NULL;
        SC_TRY(sc_cancel_check(s->env->cancel));
        const struct sc_locker *remote = sc_storage_is_remote(s->env->storage, path) ? locker : NULL;
        if (locker && path.n && !remote)
            SC_TRY(sc_directory_lock_to_read(locker, path, sc_table_recovery(t), &lock));
        struct sc_error *e = is_tracked ? list_tracked(a, s, t, remote, files, n_files, ret) : list_path(a, s, t, remote, path, &all);
        if (lock)
            s->env->storage->unlock(s->env->storage->self, lock);
        if (e || is_tracked)
            return e;
    }
    *files = all.files.v;
    *n_files = (uint32_t)all.files.n;
    const uint32_t n = *n_files ? *n_files : all.any.path.n != 0;
    if (!sc_str_ieqc(option(t, "recursiveFileLookup"), "true"))
        SC_TRY(collect(a, *n_files ? *files : &all.any, n, *n_files ? all.root_depths.v : &all.any_root_depth, ret));
    SC_TRY(sc_folders_choose_types(a, s, t, n, ret));
    return sc_storage_qualify(a, *files, *n_files);
}

struct sc_error *sc_folders_of_files(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t, struct sc_listing *files,
                                     struct sc_folders *ret) {
    const uint32_t root_depth = depth_of(t->path);
    uint32_t n = (uint32_t)files->n;
    *ret = (struct sc_folders){0};
    if (files->n > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "tables with more than 4 billion files"});
    uint32_t *root_depths = SC_NEW_N(a, uint32_t, n);
    SC_TRY_ALLOC(root_depths);
    for (uint32_t i = 0; i < n; i++)
        root_depths[i] = root_depth;
    SC_TRY(sc_table_refuse_acid(t, files->v, n));
    choose_files(s, t, root_depth, files->v, &n);
    SC_TRY(filter_files(a, s, t, files->v, &n));
    files->n = n;
    SC_TRY(collect(a, files->v, n, root_depths, ret));
    return sc_folders_choose_types(a, s, t, n, ret);
}

struct sc_error *sc_folders_of_chosen(struct sc_arena *a, const struct sc_scope *s, const struct sc_table *t,
                                      const struct sc_listing *files, struct sc_folders *ret) {
    struct sc_str base = option(t, "basePath");
    uint32_t *root_depths = SC_NEW_N(a, uint32_t, files->n);
    *ret = (struct sc_folders){0};
    SC_TRY_ALLOC(root_depths);
    for (size_t i = 0; i < files->n; i++)
        root_depths[i] = depth_of(base.n ? base : t->path);
    if (!sc_str_ieqc(option(t, "recursiveFileLookup"), "true"))
        SC_TRY(collect(a, files->v, (uint32_t)files->n, root_depths, ret));
    return sc_folders_choose_types(a, s, t, (uint32_t)files->n, ret);
}

/* ---- the relation ---- */

/* Is position `at` the column of the directories at depth c, and not that of a namesake at another depth? */
static bool is_column_of(const struct sc_folders *x, uint32_t c, struct sc_names names, uint32_t at) {
    return sc_names_match(names, at, x->fields[c].name) && !sc_names_yield(SC_NAMES(x->fields, x->n, name), c, sc_names_at(names, at));
}

struct sc_error *sc_folders_describe(struct sc_arena *a, const struct sc_scope *s, const struct sc_folders *x, uint32_t number, struct sc_file_facts *f) {
    uint32_t n = f->schema.n;
    if (!x->n) return NULL;
    struct sc_field *fields = SC_NEW_N(a, struct sc_field, (size_t)n + x->n);
    struct sc_col_stats *stats = SC_NEW_N(a, struct sc_col_stats, (size_t)n + x->n);
    uint64_t *bytes = SC_NEW_N(a, uint64_t, (size_t)n + x->n), rows = f->rows_known ? f->rows : 1;
    const struct sc_zone *zone;
    if (!fields || !stats || !bytes) return sc_error_no_memory();
    SC_TRY(sc_zone_load(a, sc_str_c(s->env->time_zone ? s->env->time_zone : "UTC"), &zone));
    if (n) memcpy(fields, f->schema.fields, n * sizeof *fields);
    if (n && f->stats) memcpy(stats, f->stats, n * sizeof *stats);
    if (n && f->col_bytes) memcpy(bytes, f->col_bytes, n * sizeof *bytes);
    for (uint32_t c = 0; c < x->n; c++) {
        struct sc_str text = x->texts[(size_t)number * x->n + c];
        uint32_t at = 0; /* a file's own column of that name is not looked at */
        while (at < n && !is_column_of(x, c, SC_NAMES(fields, n, name), at)) at++;
        if (at == n) n++;
        fields[at] = (struct sc_field){sc_arena_str(a, x->fields[c].name), sc_type_copy(a, x->fields[c].type), true};
        if (text.p) text = sc_arena_str(a, text);
        if (!fields[at].name.p || !fields[at].type) return sc_error_no_memory();
        stats[at] = (struct sc_col_stats){.has_nulls = true, .nulls = text.p ? 0 : rows, .distinct = 1};
        bytes[at] = 0;
        stats[at].has_minmax = text.p && sc_folder_stat(fields[at].type, text, zone, &stats[at].min);
        stats[at].max = stats[at].min;
    }
    for (uint32_t i = 0; x->partitions && x->partitions[number].n && i < f->n_splits; i++) {
        f->splits[i].partition = i ? f->splits[0].partition : sc_arena_str(a, x->partitions[number]);
        SC_TRY_ALLOC(f->splits[i].partition.p);
    }
    if (f->ids) {
        int64_t *ids = SC_NEW_N(a, int64_t, n);
        SC_TRY_ALLOC(ids);
        for (uint32_t i = 0; i < n; i++) ids[i] = i < f->schema.n ? f->ids[i] : SC_NO_ID;
        f->ids = ids;
    }
    f->schema = (struct sc_schema){n, fields};
    f->stats = stats;
    if (f->col_bytes) f->col_bytes = bytes;
    return NULL;
}

struct sc_error *sc_folders_add(struct sc_arena *a, const struct sc_table *t, const struct sc_folders *x, struct sc_relation *r) {
    struct sc_schema s = {r->schema.n, SC_NEW_N(a, struct sc_field, (size_t)r->schema.n + x->n)};
    bool *in = SC_NEW_N(a, bool, (size_t)r->schema.n + x->n);
    if (!x->n && !t->n_partition) return NULL;
    if (!s.fields || !in) return sc_error_no_memory();
    if (s.n) memcpy(s.fields, r->schema.fields, s.n * sizeof *s.fields);
    for (uint32_t i = 0; i < t->n_partition && i < s.n; i++) in[s.n - 1 - i] = true;
    for (uint32_t c = 0; c < x->n; c++) {
        uint32_t at = 0;
        while (at < s.n && !is_column_of(x, c, SC_NAMES(s.fields, s.n, name), at)) at++;
        if (at == s.n && t->n_columns) continue; /* the table was declared without it */
        if (at == s.n) s.n++;
        in[at] = true;
        if (t->n_columns) continue;
        s.fields[at] = (struct sc_field){at < r->schema.n ? s.fields[at].name : sc_arena_str(a, x->fields[c].name), sc_type_copy(a, x->fields[c].type), true};
        if (!s.fields[at].name.p || !s.fields[at].type) return sc_error_no_memory();
    }
    r->schema = s;
    r->in_folders = in;
    return NULL;
}
