#include "write.h"

#include "base/remote.h"
#include "committer.h"
#include "relations.h"
#include "base/names/name.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/security/protections.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/partition.h"
#include "roles/common/storage/upload.h"
#include "roles/common/formats/format.h"
#include "roles/common/formats/options/options.h"
#include "hive_avro.h"
#include "roles/driver/compiler/logical.h"
#include "serde.h"
#include "files.h"

#define DIRECT_ROWS_MAX 100u

enum sc_durable sc_run_durable(const struct sc_run *x, const struct sc_table *t) {
    return t->external || sc_catalog_lasts(x->s->env.catalog) ? SC_CONTENTS : SC_VOLATILE;
}

/* Options of the table, then settings of the session that the format knows by their keys. */
static struct sc_error *all_options(struct sc_run *x, const struct sc_option *v, uint32_t n, struct sc_output *ret) {
    static const char *const keys[] = {"spark.sql.parquet.compression.codec", "spark.sql.parquet.outputTimestampType", "spark.sql.parquet.writeLegacyFormat",
                                       "spark.sql.parquet.datetimeRebaseModeInWrite", "parquet.block.size", "spark.sql.parquet.variant.annotateLogicalType.enabled",
                                       "spark.sql.avro.datetimeRebaseModeInWrite", "spark.sql.avro.deflate.level",
                                       "spark.sql.avro.xz.level", "spark.sql.avro.zstandard.level",
                                       "spark.sql.parquet.int96RebaseModeInWrite", "spark.sql.avro.compression.codec",
                                       "spark.sql.orc.compression.codec", "spark.sql.parquet.fieldId.write.enabled"};
    SC_TRY_ALLOC(ret->options = SC_NEW_N(x->a, struct sc_option, n + SC_COUNTOF(keys)));
    if (n) memcpy(ret->options, v, n * sizeof *v);
    ret->n_options = n;
    for (size_t i = 0; i < SC_COUNTOF(keys); i++) {
        const char *value = sc_conf_get(&x->s->conf, keys[i]);
        if (value) ret->options[ret->n_options++] = (struct sc_option){sc_str_c(keys[i]), sc_str_c(value)};
    }
    sc_options_check_names(x->s->env.warner, ret->format, v, n);
    return sc_options_add_settings(x->a, &x->s->conf, ret->format, &ret->options, &ret->n_options);
}

static struct sc_error *choose_hints(struct sc_run *x, const struct sc_table *t, struct sc_writer_hints *ret) {
    ret->shreds_variants = sc_conf_flag(&x->s->conf, "spark.sql.variant.writeShredding.enabled", true) &&
                           sc_conf_flag(&x->s->conf, "spark.sql.variant.inferShreddingSchema", true);
    SC_TRY_ALLOC(ret->defaulted = SC_NEW_N(x->a, struct sc_str, t->n_columns));
    for (const struct sc_table_column *c = t->columns; c && c < t->columns + t->n_columns; c++)
        if (c->missing.p || c->default_sql.p)
            SC_TRY_ALLOC((ret->defaulted[ret->n_defaulted++] = sc_arena_str(x->a, c->name)).p);
    return sc_format_system_zone(x->a, &x->s->conf, t->format, &ret->system_zone);
}

struct sc_error *sc_run_output(struct sc_run *x, const struct sc_table *t, struct sc_output *ret) {
    *ret = (struct sc_output){.path = t->path, .format = t->format, .n_partition = t->n_partition, .durable = sc_run_durable(x, t), .table = t};
    ret->buckets = t->buckets.n ? &t->buckets : NULL;
    SC_TRY(sc_table_file_options(x->a, &x->s->conf, t, &ret->options, &ret->n_options));
    SC_TRY(sc_storage_with_options(x->a, x->reader.storage, t->options, t->n_options, x->r->cancel, &x->reader.storage));
    x->txn.locker.storage = x->reader.storage;
    SC_TRY(all_options(x, ret->options, ret->n_options, ret));
    return choose_hints(x, t, &ret->hints);
}

/* ---- the provider's methods ---- */

struct files_write {
    struct sc_table_write job; /* first */
    struct sc_write files;
    struct sc_buckets buckets;
    struct sc_output output;
    struct sc_schema schema; /* of a file */
    const char *suffix;
    bool exponents;
    struct sc_commit commit;
    bool is_direct; /* as in sc_write */
};

static struct sc_str text(const struct sc_batch *b, uint32_t col, uint32_t row) {
    const struct sc_vec *v = &b->cols[col];
    return sc_strv_str(&((const struct sc_strv *)sc_vec_values(v))[sc_vec_index(v, row)]);
}

static uint64_t number(const struct sc_batch *b, uint32_t col, uint32_t row) {
    const struct sc_vec *v = &b->cols[col];
    uint32_t at = sc_vec_index(v, row);
    return (uint64_t)(v->phys == SC_P_I32 ? ((const int32_t *)sc_vec_values(v))[at] : ((const int64_t *)sc_vec_values(v))[at]);
}

/* "a=1/_00003" is the folder a=1 and a bucket. */
static void split_bucket(struct sc_commit_file *f) {
    size_t at = f->partition.n;
    while (at && f->partition.p[at - 1] != '/') at--;
    if (at == f->partition.n || f->partition.p[at] != '_' || memchr(f->partition.p + at, '=', f->partition.n - at)) return;
    f->bucket = sc_str_sub(f->partition, at, f->partition.n);
    f->partition.n = at ? at - 1 : 0;
}

/* The files of the attempts that count. */
struct sc_error *sc_files_add_results(struct sc_run *x, struct sc_table_write *write, const struct sc_batch *b) {
    struct files_write *w = (struct files_write *)write;
    for (uint32_t i = 0; i < sc_batch_count(b); i++) {
        uint32_t row = sc_batch_row(b, i);
        struct sc_commit_file f = {sc_arena_str(x->a, text(b, SC_WRITTEN_FILE, row)), sc_arena_str(x->a, text(b, SC_WRITTEN_PARTITION, row)), SC_STR(""),
                                   number(b, SC_WRITTEN_ORDER, row), number(b, SC_WRITTEN_ROWS, row), number(b, SC_WRITTEN_BYTES, row)};
        f.path = sc_arena_str(x->a, text(b, SC_WRITTEN_PATH, row));
        f.upload = sc_arena_str(x->a, text(b, SC_WRITTEN_UPLOAD, row));
        f.statistics = sc_arena_str(x->a, text(b, SC_WRITTEN_STATISTICS, row));
        if (!f.statistics.p || !f.name.p || !f.partition.p || !f.path.p || !f.upload.p) return sc_error_no_memory();
        split_bucket(&f);
        if (w->exponents)
            SC_TRY(sc_partition_name_with_exponents(x->a, w->output.table, &f.partition));
        SC_TRY_ALLOC(sc_vec_push(x->a, &w->commit.files, f));
    }
    return NULL;
}

/* The error's precision and scale tell the column. */
static struct sc_error *decimal_overflow(const struct sc_logical *plan, struct sc_error *e) {
    const char *precision = sc_error_param(e, SC_STR("precision")), *scale = sc_error_param(e, SC_STR("scale"));
    struct sc_error *better = NULL;
    for (uint32_t i = 0; i < plan->n_out && plan->op == SC_L_PROJECT && precision && scale && !better; i++) {
        const struct sc_type *to = plan->out[i].type;
        const struct sc_expr *cast = plan->exprs.exprs[i];
        if (to->id != SC_T_DECIMAL || cast->kind != SC_X_CAST || strtoul(precision, NULL, 10) != to->precision || strtoul(scale, NULL, 10) != to->scale) continue;
        struct sc_arena a = {0};
        const char *from = sc_type_sql(&a, cast->args[0]->type), *type = sc_type_sql(&a, to);
        if (from && type)
            better = SC_ERR(CAST_OVERFLOW_INSERT, {"sourceType", SC_F("\"%s\"", from)}, {"targetType", SC_F("\"%s\"", type)}, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(plan->out[i].name))});
        sc_arena_free(&a);
    }
    if (!better) return e;
    sc_error_free(e);
    return better;
}

/* A value that does not fit a column: the analyzer put the cast there, nobody wrote it. */
static struct sc_error *explain_overflow(const struct sc_logical *plan, struct sc_error *e) {
    if (e && e->cls == SC_E_NUMERIC_OUT_OF_RANGE && !e->at.stop) return decimal_overflow(plan, e);
    if (!e || e->cls != SC_E_CAST_OVERFLOW || e->at.stop) return e;
    const char *from = sc_error_param(e, SC_STR("sourceType")), *to = sc_error_param(e, SC_STR("targetType"));
    struct sc_arena a = {0};
    struct sc_error *better = NULL;
    for (uint32_t i = 0; i < plan->n_out && !better && from && to; i++) {
        const char *type = sc_type_sql(&a, plan->out[i].type);
        if (type && strstr(to, type))
            better = SC_ERR(CAST_OVERFLOW_INSERT, {"sourceType", from}, {"targetType", to}, {"columnName", SC_F("`" SC_STR_FMT "`", SC_STR_ARG(plan->out[i].name))});
    }
    sc_arena_free(&a);
    if (!better) return e;
    sc_error_free(e);
    return better;
}

/* Where the plan has columns of this name. Those that are not written, since they are always null, spread nothing. */
static struct sc_error *places(struct sc_run *x, const struct sc_logical *plan, const struct sc_str *names, uint32_t n, const uint32_t **ret, uint32_t *ret_n) {
    uint32_t *v = SC_NEW_N(x->a, uint32_t, n);
    SC_TRY_ALLOC(v);
    for (uint32_t i = 0; i < n; i++)
        for (uint32_t k = 0; k < plan->n_out; k++)
            if (sc_names_match(SC_NAMES(plan->out, plan->n_out, name), k, names[i])) {
                v[(*ret_n)++] = k;
                break;
            }
    *ret = v;
    return NULL;
}

static struct sc_error *buckets_of(struct sc_run *x, const struct sc_logical *plan, const struct sc_bucketing *b, struct sc_buckets *ret) {
    *ret = (struct sc_buckets){0};
    if (!b) return NULL;
    SC_TRY(places(x, plan, b->columns, b->n_columns, &ret->columns, &ret->n_columns));
    SC_TRY(places(x, plan, b->sort, b->n_sort, &ret->sort, &ret->n_sort));
    ret->n = ret->n_columns ? b->n : 0;
    return NULL;
}

/* Tasks upload to the final names, so they must know of the partitions that are located elsewhere. */
static struct sc_error *describe_uploads(struct sc_run *x, struct files_write *w) {
    struct sc_table listed = sc_table_borrow(w->output.table);
    const struct sc_table *t = &listed;
    SC_TRY(sc_run_list_partitions(x, &w->output.under, 1, &listed));
    SC_TRY_ALLOC(w->files.locations = SC_NEW_N(x->a, struct sc_option, t->partitions.n));
    w->files.is_direct = w->is_direct;
    w->files.table = w->output.path;
    w->files.suffix = sc_str_c(w->suffix);
    for (const struct sc_partition *p = t->partitions.v; t->partitions.n && p < t->partitions.v + t->partitions.n; p++) {
        struct sc_str location = p->location.n ? p->location : p->name;
        struct sc_str usual = sc_partition_location(x->a, w->output.path, p->name);
        SC_TRY_ALLOC(usual.p);
        if (sc_str_eq(location, usual))
            continue;
        w->files.locations[w->files.n_locations++] = (struct sc_option){p->name, location};
    }
    return NULL;
}

static struct sc_error *describe_job(struct sc_run *x, struct files_write *w) {
    const struct sc_output *o = &w->output;
    const struct sc_option *given = sc_option_find(o->options, o->n_options, "maxRecordsPerFile");
    const char *most = given ? sc_arena_strndup(x->a, given->value.p, given->value.n) : sc_conf_get(&x->s->conf, "spark.sql.files.maxRecordsPerFile");
    w->files = (struct sc_write){.folder = w->commit.folder, .format = o->format, .options = o->options, .n_options = o->n_options,
                                 .n_partition = o->n_partition, .max_rows = most ? strtoull(most, NULL, 10) : 0, .durable = (uint8_t)o->durable,
                                 .hints = o->hints};
    if (w->commit.uploads)
        SC_TRY(describe_uploads(x, w));
    SC_TRY(sc_run_uses_exponents(x, o->table, &w->exponents));
    return buckets_of(x, w->job.plan, o->buckets, &w->buckets);
}

/* A result without rows has a file, too: whoever reads the folder finds the columns in it. */
static struct sc_error *write_nothing(struct sc_run *x, const struct sc_format *f, const struct sc_schema *schema, const struct sc_output *o, const char *suffix,
                                      struct sc_commit *c) {
    const struct sc_storage *s = c->storage;
    const struct sc_writer_env env = {.storage = s, .cancel = x->r->cancel, .time_zone = x->reader.time_zone, .hints = o->hints};
    struct sc_commit_file file = {.name = SC_STR("empty"), .partition = SC_STR("")};
    struct sc_file_writer *writer = NULL;
    struct sc_written written;
    struct sc_sink *sink;
    SC_TRY(sc_commit_create_file(c->a, c, &file, c->path, suffix, &sink));
    struct sc_error *e = f->create(&env, schema, o->options, o->n_options, sink, &writer);
    if (!e) e = f->finish(writer, &written);
    else f->discard(writer);
    if (e) {
        s->abort(s->self, sink);
        return e;
    }
    file.bytes = written.bytes;
    return sc_commit_add_file(c, &file, sink);
}

static struct sc_error *schema_of(struct sc_run *x, const struct sc_logical *plan, uint32_t n, struct sc_schema *ret) {
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(x->a, struct sc_field, plan->n_out));
    for (ret->n = 0; ret->n < n; ret->n++) ret->fields[ret->n] = (struct sc_field){plan->out[ret->n].name, plan->out[ret->n].type, true};
    for (uint32_t i = 0; i < n; i++) {
        if (!plan->out[i].declared)
            continue;
        ret->fields[i].comment = plan->out[i].declared->comment;
        ret->fields[i].metadata = plan->out[i].declared->metadata;
    }
    return NULL;
}

/* Only then is it known beforehand that the files are few and small. */
static bool has_few_rows(const struct sc_logical *plan) {
    while (plan->op == SC_L_PROJECT || plan->op == SC_L_FILTER || plan->op == SC_L_SORT || plan->op == SC_L_REPARTITION || sc_logical_is(plan, SC_L_ANNOTATES))
        plan = plan->children[0];
    return plan->op == SC_L_VALUES && plan->values.n_rows <= DIRECT_ROWS_MAX;
}

static struct sc_error *begin_commit(struct sc_run *x, struct files_write *w) {
    struct sc_output *o = &w->output;
    const bool only_adds = o->publisher ? o->publisher->has_log : o->replace == SC_REPLACE_NOTHING && !o->creates;
    if (!only_adds || !has_few_rows(w->job.plan) || sc_storage_kind(x->reader.storage, o->path) != SC_STORAGE_OBJECTS)
        return sc_run_write_begin(x, o, &w->commit);
    w->is_direct = true;
    return sc_run_write_begin_direct(x, o, &w->commit);
}

static struct sc_error *check_protections(const struct sc_run *x, const struct sc_format *f, const struct sc_output *o) {
    const enum sc_protection_scope scope = sc_protection_scope_of_format(sc_str_c(f->name));
    SC_TRY(sc_protections_check_options(scope, o->options, o->n_options, "the option"));
    SC_TRY(sc_protections_check_options(scope, o->table->properties, o->table->n_properties, "the table property"));
    return sc_protections_check_conf(scope, &x->s->conf);
}

struct sc_error *sc_files_begin_write(struct sc_run *x, const struct sc_logical *plan, const struct sc_output *o,
                                      struct sc_table_write **ret) {
    const struct sc_format *f = sc_format_find(o->format);
    struct files_write *w = SC_NEW(x->a, struct files_write);
    SC_TRY_ALLOC(w);
    *w = (struct files_write){.job = {plan, &w->files, &w->buckets}, .output = *o};
    o = &w->output;
    *ret = &w->job;
    SC_TRY(sc_committer_apply_conflict_mode(x, &w->output));
    if (!sc_table_serde(o->table))
        SC_TRY(sc_catalog_check_format(&x->s->conf, o->format));
    if (f && f->flags & SC_FORMAT_WHOLE_FILES) return SC_ERR(BINARY_FILES_WRITTEN, {0});
    if (!f || !f->create) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", SC_F("writing files in the format " SC_STR_FMT, SC_STR_ARG(o->format))});
    SC_TRY(check_protections(x, f, o));
    SC_TRY(schema_of(x, plan, plan->n_out - o->n_partition, &w->schema));
    if (x->txn.external)
        SC_TRY(sc_hive_avro_prepare(x->a, &w->schema, &w->output));
    SC_TRY(f->suffix(x->a, &w->schema, o->options, o->n_options, &w->suffix));
    struct sc_error *e = begin_commit(x, w);
    if (!e)
        e = describe_job(x, w);
    return e ? sc_files_abort(x, &w->job, e) : NULL;
}

struct sc_error *sc_files_commit(struct sc_run *x, struct sc_table_write *write) {
    struct files_write *w = (struct files_write *)write;
    const struct sc_output *o = &w->output;
    struct sc_error *e = NULL;
    bool whole = o->creates || o->needs_file || (o->replace == SC_REPLACE_ALL && !o->under.n);
    if (whole && !w->commit.files.n && !o->n_partition)
        e = write_nothing(x, sc_format_find(o->format), &w->schema, o, w->suffix, &w->commit);
    if (e)
        return sc_files_abort(x, write, e);
    e = o->publisher ? o->publisher->publish(o->publisher, x, &w->commit, w->suffix)
                     : sc_run_write_commit(x, o, &w->commit, w->suffix);
    sc_commit_end(&w->commit);
    return e;
}

struct sc_error *sc_files_abort(struct sc_run *x, struct sc_table_write *write, struct sc_error *cause) {
    struct files_write *w = (struct files_write *)write;
    struct sc_error *e = sc_run_write_failure(x, &w->output, explain_overflow(write->plan, cause));
    sc_commit_end(&w->commit);
    return e;
}
