/* Auto compaction: an OPTIMIZE of the partitions in which a commit has left many small files. */
#include "optimize.h"
#include "roles/common/serde/forms.h"
#include "roles/driver/session/recording.h"
#include "roles/driver/session/statement.h"
#include "roles/driver/tables/delta/write/files.h"
#include "roles/driver/tables/objects.h"

#define SETTING(name) "spark.databricks.delta.autoCompact." name
#define FILE_BYTES ((int64_t)128 << 20)

static bool is_enabled(const struct sc_delta_transaction *t) {
    const struct sc_ast_insert *insert = t->change->insert;
    const struct sc_option *option = insert ? sc_option_find(insert->options, insert->n_options, "autoCompact") : NULL;
    struct sc_str text = option ? option->value : sc_str_c(sc_conf_get(&t->x->s->conf, SETTING("enabled")));
    if (!text.n)
        text = sc_json_get_text(&t->properties, "delta.autoOptimize.autoCompact");
    if (!text.n)
        text = sc_json_get_text(&t->properties, "delta.autoOptimize");
    return text.n && !sc_str_ieqc(text, "false");
}

static size_t least_files(const struct sc_conf *conf) {
    return (size_t)SC_MAX(sc_conf_size(conf, SETTING("minNumFiles"), 50), (int64_t)2);
}

static bool is_clustered(const struct sc_data_file *file) {
    const char *tags = sc_delta_file_of(file)->tags;
    return tags && strstr(tags, SC_DELTA_CUBE_ID);
}

static struct sc_error *choose_files(struct sc_delta_optimization *o, const struct sc_delta_transaction *written) {
    struct sc_delta_transaction *t = o->t;
    const struct sc_data_files live = sc_delta_live_files(t);
    struct sc_data_files small = {0};
    struct sc_map partitions = {0};
    for (size_t i = 0; i < live.n; i++)
        if (live.v[i]->size < o->min_file_bytes && !is_clustered(live.v[i]))
            SC_TRY_ALLOC(sc_vec_push(t->a, &small, live.v[i]));
    SC_TRY(sc_delta_in_added_partitions(written, small, &small));
    for (size_t i = 0; i < small.n; i++) {
        struct sc_str key;
        SC_TRY(sc_delta_partition_key(t, small.v[i], &key));
        SC_TRY(sc_data_files_group(t->a, &partitions, key, small.v[i]));
    }
    for (uint32_t i = 0; i < partitions.n; i++) {
        const struct sc_data_files *files = partitions.entries[i].value;
        for (size_t k = 0; files->n >= least_files(&t->x->s->conf) && k < files->n; k++)
            SC_TRY_ALLOC(sc_vec_push(t->a, &o->considered, files->v[k]));
    }
    return NULL;
}

static struct sc_error *compact(struct sc_run *x, void *arg) {
    const struct sc_delta_transaction *written = arg;
    const struct sc_ast_maintenance optimize = {SC_MAINTAIN_OPTIMIZE};
    const struct sc_table_change change = {SC_CHANGE_MAINTAIN, written->change->table,
                                           .insert = written->change->insert, .maintenance = &optimize};
    struct sc_delta_transaction t;
    struct sc_delta_optimization o;
    SC_TRY(sc_delta_begin(x, &change, &t));
    SC_TRY(sc_delta_finish_definition(&t));
    SC_TRY(sc_delta_optimization_begin(&t, &o));
    SC_TRY(sc_delta_size_setting(&x->s->conf, SETTING("maxFileSize"), FILE_BYTES, &o.max_file_bytes));
    SC_TRY(
        sc_delta_size_setting(&x->s->conf, SETTING("minFileSize"), (int64_t)(o.max_file_bytes / 2), &o.min_file_bytes));
    SC_TRY(choose_files(&o, written));
    if (!o.considered.n)
        return NULL;
    x->effects.kind = "OPTIMIZE";
    SC_TRY(sc_change_begin_table(x, SC_OPERATION_OPTIMIZE, change.table));
    return sc_change_end(x, sc_delta_optimize_automatically(&o));
}

/* A new table is not in its catalog yet. The write stands whatever happens here, and the next one tries again. */
void sc_delta_auto_compact(struct sc_delta_transaction *t) {
    if (!t->snapshot || t->only_rearranges || !t->added.n || !is_enabled(t) ||
        t->snapshot->n_files + t->added.n < t->removed.n + least_files(&t->x->s->conf))
        return;
    struct sc_job_owner *outer = t->x->s->owner;
    t->x->s->exclusive++; /* the outer statement has borrowed from the session */
    t->x->s->owner = t->x->owner;
    struct sc_error *e = sc_session_statement(t->x->s, t->x->r->cancel, SC_STR("Auto compaction"), compact, t);
    t->x->s->owner = outer;
    t->x->s->exclusive--;
    if (e && e->cls != SC_E_CANCELLED) {
        char why[SC_WARNING_MAX_BYTES];
        sc_error_message(e, why, sizeof why);
        sc_warn(t->x->reader.warner, "The write to %s is committed, but its auto compaction has failed: [%s] %s",
                t->table.path.p, sc_error_name(e), why);
    }
    sc_error_free(e);
}
