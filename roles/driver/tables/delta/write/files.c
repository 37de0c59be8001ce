/* Tasks stage their files as for a plain table, so that failed attempts and dead writers leave nothing for VACUUM. The
 * log is the commit point, so the files are moved without a journal. */
#include "files.h"
#include "base/uri.h"
#include "roles/common/column/json.h"
#include "roles/common/conf/flag.h"
#include "roles/common/serde/forms.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/formats/snapshot/data_file.h"
#include "roles/common/storage/path.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/query/query.h"
#include "roles/driver/tables/files/write.h"
#include "statistics.h"

/* No more is escaped than must be: delta-rs spells a path anew when it removes the file, and compares the texts. */
static bool stays_in_uri(unsigned char byte) {
    return sc_uri_is_unreserved_or_slash(byte) || (byte && strchr("!$&'()*+,;=@", byte));
}

static struct sc_error *make_uri(struct sc_arena *a, struct sc_str start, struct sc_str path, struct sc_str *ret) {
    struct sc_buf b = {0};
    sc_put_bytes(&b, start.p, start.n);
    sc_uri_put_encoded(&b, path, stays_in_uri);
    return sc_buf_finish(&b, a, ret);
}

struct sc_error *sc_delta_absolute_uri(struct sc_arena *a, struct sc_str path, struct sc_str *ret) {
    const struct sc_str root = sc_uri_root(path);
    return make_uri(a, root.n ? root : SC_STR("file:"), sc_str_sub(path, root.n, path.n), ret);
}

struct sc_error *sc_delta_new_file(const struct sc_delta_transaction *t, struct sc_data_file file,
                                   struct sc_delta_file **ret) {
    struct sc_str uri;
    SC_TRY_ALLOC(file.path.p);
    SC_TRY(sc_path_normalize(t->a, &file.path));
    SC_TRY_ALLOC((file.path = sc_arena_str(t->a, file.path)).p);
    SC_TRY_ALLOC(*ret = SC_NEW(t->a, struct sc_delta_file));
    SC_TRY(sc_path_is_within(file.path, t->table.log.root, &uri) ? make_uri(t->a, SC_STR(""), uri, &uri)
                                                                 : sc_delta_absolute_uri(t->a, file.path, &uri));
    **ret = (struct sc_delta_file){file, uri.p};
    return NULL;
}

struct job {
    struct sc_publisher publisher; /* first */
    struct sc_delta_transaction *t;
    struct sc_data_files *files;
};

static struct sc_error *publish(struct sc_publisher *publisher, struct sc_run *x, struct sc_commit *c,
                                const char *suffix) {
    const struct job *job = (struct job *)publisher;
    struct sc_delta_transaction *t = job->t;
    const int64_t now_us = sc_delta_now_ms(t) * 1000;
    if (!c->files.n)
        return NULL;
    c->omits_success = c->journal.omits_stamp = true;
    SC_TRY(sc_commit_plan(c, suffix));
    for (size_t i = 0; i < c->files.n; i++) {
        const struct sc_commit_file *staged = &c->files.v[i];
        struct sc_delta_file *f;
        SC_TRY(sc_delta_new_file(t,
                                 (struct sc_data_file){sc_path_join(x->a, c->path, c->journal.moves.v[i].to),
                                                       staged->bytes, now_us, (int64_t)staged->rows},
                                 &f));
        SC_TRY(sc_delta_set_partition(t, staged->partition, NULL, &f->file));
        SC_TRY(sc_delta_take_statistics(t, staged->statistics));
        SC_TRY(sc_delta_statistics_json(t, staged->rows, &f->file.statistics));
        if (!sc_vec_push(x->a, job->files, &f->file) || !sc_vec_push(x->a, &t->written, f->file.path))
            return sc_error_no_memory();
    }
    return sc_commit_apply(c);
}

static bool has_empty_struct(const struct sc_type *type) {
    bool has = type->id == SC_T_STRUCT && !type->n_fields;
    for (uint32_t i = 0; i < type->n_fields && !has; i++)
        has = has_empty_struct(type->fields[i].type);
    return has;
}

/* A local time may stand for two instants, so timestamps name their directories in UTC. */
static const struct sc_expr *as_directory(struct sc_arena *a, const struct sc_expr *value) {
    if (!value || value->type->id != SC_T_TIMESTAMP)
        return value;
    struct sc_expr *text = sc_expr_cast(a, value, sc_type_of(SC_T_STRING), SC_ANSI);
    if (text)
        text->zone = "UTC";
    return text;
}

/* Moves the partition columns to the end, and gives the schema of the others as JSON. */
static struct sc_error *lay_out(const struct sc_delta_transaction *t, const struct sc_logical **plan,
                                struct sc_str *ret_schema) {
    const uint32_t n = (*plan)->n_out, n_data = n - (uint32_t)t->partition.n;
    const struct sc_expr **exprs = SC_NEW_N(t->a, const struct sc_expr *, n);
    struct sc_attr *out = SC_NEW_N(t->a, struct sc_attr, n);
    struct sc_field *fields = SC_NEW_N(t->a, struct sc_field, n);
    struct sc_type stored = {SC_T_STRUCT, .fields = fields};
    struct sc_buf b = {0};
    struct sc_opt o;
    if (!exprs || !out || !fields)
        return sc_error_no_memory();
    SC_TRY(sc_opt_init(&o, t->a, &t->x->env, *plan));
    for (const struct sc_attr *in = (*plan)->out; in < (*plan)->out + n; in++) {
        const struct sc_delta_column *c = sc_delta_child(t->a, t->row, in->name);
        const size_t level = sc_delta_position(t->partition, c),
                     at = level < t->partition.n ? n_data + level : stored.n_fields++;
        fields[at] =
            c ? sc_delta_column_field(t->a, c, SC_DELTA_AS_STORED) : (struct sc_field){in->name, in->type, true};
        exprs[at] = at < n_data ? sc_opt_attr(t->a, in) : as_directory(t->a, sc_opt_attr(t->a, in));
        if (!fields[at].type || !exprs[at])
            return sc_error_no_memory();
        out[at] = (struct sc_attr){o.next_id++, at < n_data ? in->name : fields[at].name, exprs[at]->type, true};
    }
    if (has_empty_struct(&stored))
        return SC_DELTA_ERR(t, EMPTY_SCHEMA, NULL);
    SC_TRY_ALLOC(*plan = sc_opt_project(&o, *plan, exprs, out, n));
    sc_type_json(&b, &stored);
    return sc_buf_finish(&b, t->a, ret_schema);
}

/* Statistics need timestamps with an order, and other readers know only one calendar. */
static struct sc_error *complete_options(const struct sc_delta_transaction *t, struct sc_str schema,
                                         struct sc_output *o) {
    const struct sc_option fixed[] = {
        {SC_STR("spark.sql.parquet.outputTimestampType"), SC_STR("TIMESTAMP_MICROS")},
        {SC_STR("spark.sql.parquet.datetimeRebaseModeInWrite"), SC_STR("CORRECTED")},
        {SC_STR("parquet.compression"), sc_json_get_text(&t->properties, "delta.parquet.compression.codec")},
    };
    o->hints.data_file_schema = schema;
    o->hints.shreds_variants &=
        t->features & SC_DELTA_BIT(SHREDDING) && sc_delta_is_on(t, "delta.enableVariantShredding");
    for (size_t i = 0; i < SC_COUNTOF(fixed); i++)
        if (fixed[i].value.n)
            SC_TRY(sc_options_append(t->a, &o->options, &o->n_options, fixed[i].key, fixed[i].value));
    return NULL;
}

static bool optimizes_writes(const struct sc_delta_transaction *t) {
    const struct sc_ast_insert *insert = t->change->insert;
    const struct sc_option *option =
        insert ? sc_option_find(insert->options, insert->n_options, "optimizeWrite") : NULL;
    const bool by_table = sc_delta_is_on(t, "delta.autoOptimize.optimizeWrite") ||
                          (sc_delta_is_on(t, "delta.autoOptimize") &&
                           !sc_json_get_text(&t->properties, "delta.autoOptimize.optimizeWrite").n);
    return option ? sc_str_ieqc(option->value, "true")
                  : sc_conf_flag(&t->x->s->conf, "spark.databricks.delta.optimizeWrite.enabled", by_table);
}

/* As the hint REBALANCE by the partition columns, which are the last. */
static struct sc_error *rebalance(const struct sc_delta_transaction *t, const struct sc_logical **plan) {
    const uint32_t n = (uint32_t)t->partition.n;
    struct sc_logical_repartition how = {n ? SC_PARTITIONING_HASH : SC_PARTITIONING_ROUND_ROBIN, .rebalance = true,
                                         SC_NEW_N(t->a, struct sc_sort_key, n), n};
    struct sc_opt o;
    SC_TRY_ALLOC(how.keys);
    for (uint32_t i = 0; i < n; i++)
        SC_TRY_ALLOC(how.keys[i].expr = sc_opt_attr(t->a, &(*plan)->out[(*plan)->n_out - n + i]));
    SC_TRY(sc_opt_init(&o, t->a, &t->x->env, *plan));
    return sc_opt_put_above(&o, (struct sc_logical){SC_L_REPARTITION, .repartition = how}, plan);
}

struct sc_error *sc_delta_write_files(struct sc_delta_transaction *t, const struct sc_logical *plan,
                                      struct sc_delta_output to) {
    struct job job = {{publish, .has_log = true}, t, to.is_change_data ? &t->changes : &t->added};
    const struct sc_table directory = {
        .external = t->change->table->external,
        .format = SC_STR("parquet"),
        .path = sc_path_join(t->a, t->table.log.root, sc_str_c(to.is_change_data ? "_change_data" : "")),
        .options = to.options,
        .n_options = to.n_options};
    struct sc_output output;
    struct sc_str schema = {0};
    SC_TRY_ALLOC(directory.path.p);
    SC_TRY(sc_table_change_check_protections(t->change, SC_STR("parquet"), &t->properties));
    SC_TRY(lay_out(t, &plan, &schema));
    if (!t->only_rearranges && optimizes_writes(t))
        SC_TRY(rebalance(t, &plan));
    SC_TRY(sc_run_output(t->x, &directory, &output));
    SC_TRY(complete_options(t, schema, &output));
    output.n_partition = (uint32_t)t->partition.n;
    output.is_auxiliary = to.is_change_data;
    output.publisher = &job.publisher;
    return sc_run_write(t->x, plan, &output);
}

struct sc_error *sc_delta_check_row_count(const struct sc_delta_transaction *t, struct sc_data_files copied,
                                          uint64_t n_new) {
    uint64_t expected = n_new, written = 0;
    for (size_t i = 0; i < copied.n; i++) {
        if (sc_data_file_live_rows(copied.v[i]) < 0)
            return NULL;
        expected += (uint64_t)sc_data_file_live_rows(copied.v[i]);
    }
    for (size_t i = 0; i < t->added.n; i++)
        written += (uint64_t)t->added.v[i]->rows;
    if (written == expected)
        return NULL;
    return SC_ERR(DELTA_LOG_CORRUPT, {"path", t->table.log.root.p},
                  {"reason", SC_F("by its numRecords, the rewritten files should have %" PRIu64 " rows, not %" PRIu64,
                                  expected, written)});
}
