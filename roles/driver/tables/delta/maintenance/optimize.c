#include "optimize.h"

#include "roles/common/value/text.h"
#include "roles/driver/session/variables.h"
#include "roles/driver/tables/delta/labels.h"
#include "roles/driver/tables/delta/write/expressions.h"
#include "roles/driver/tables/delta/write/replace.h"
#include "roles/driver/tables/delta/write/rows.h"

#define FILE_BYTES ((int64_t)1 << 30)
#define CUBE_BYTES (100 * FILE_BYTES)
#define DELETED_RATIO 0.05

struct sc_error *sc_delta_size_setting(const struct sc_conf *conf, const char *key, int64_t bytes, uint64_t *ret) {
    const char *text = sc_conf_get(conf, key);
    if (text && (!sc_parse_bytes(sc_str_c(text), 1, &bytes) || bytes < 0))
        return SC_ERR(CONF_REQUIREMENT, {"confName", key}, {"confValue", text},
                      {"confRequirement", "it must be a number of bytes"});
    *ret = (uint64_t)SC_MAX(bytes, 1);
    return NULL;
}

static struct sc_error *read_settings(struct sc_delta_optimization *o) {
    const struct sc_conf *conf = &o->t->x->s->conf;
    const char *key = "spark.databricks.delta.optimize.maxDeletedRowsRatio", *text = sc_conf_get(conf, key);
    double ratio = DELETED_RATIO;
    if (text && !(sc_parse_f64(sc_str_c(text), &ratio) && ratio >= 0 && ratio <= 1))
        return SC_ERR(CONF_REQUIREMENT, {"confName", key}, {"confValue", text},
                      {"confRequirement", "it must be from 0 to 1"});
    o->max_deleted_ratio = ratio;
    SC_TRY(sc_delta_size_setting(conf, "spark.databricks.delta.optimize.minFileSize", FILE_BYTES, &o->min_file_bytes));
    SC_TRY(sc_delta_size_setting(conf, "spark.databricks.delta.optimize.maxFileSize", FILE_BYTES, &o->max_file_bytes));
    return sc_delta_size_setting(conf, "spark.databricks.delta.optimize.clustering.mergeStrategy.minCubeSize.threshold",
                                 CUBE_BYTES, &o->min_cube_bytes);
}

static struct sc_error *add_zorder_column(struct sc_delta_optimization *o, const struct sc_ast_name *name) {
    const struct sc_delta_transaction *t = o->t;
    struct sc_delta_column *c = sc_delta_column_find(t->a, t->row, name);
    if (!c || sc_delta_is_in_collection(c))
        return SC_DELTA_ERR(t, ZORDER_COLUMN, SC_DELTA_TEXT(name->parts[name->n - 1]));
    if (sc_delta_is_among(t->partition, c))
        return SC_DELTA_COLUMN_ERR(t, ZORDER_PARTITION, c);
    if ((!c->is_indexed || c->children.n || c->type->id == SC_T_VARIANT) &&
        sc_conf_flag(&t->x->s->conf, "spark.databricks.delta.optimize.zorder.checkStatsCollection.enabled", true))
        return SC_DELTA_COLUMN_ERR(t, ZORDER_STATISTICS, c);
    return sc_vec_push(t->a, &o->order, c) ? NULL : sc_error_no_memory();
}

static struct sc_error *choose_order(struct sc_delta_optimization *o, const struct sc_ast_maintenance *m,
                                     bool is_automatic) {
    struct sc_delta_transaction *t = o->t;
    if (t->features & SC_DELTA_BIT(CLUSTERING) && (m->where || m->n_zorder))
        return m->where ? SC_DELTA_ERR(t, CLUSTER_PREDICATE, NULL) : SC_DELTA_ERR(t, CLUSTER_ZORDER, NULL);
    if (m->is_full && !t->clustering.n)
        return SC_DELTA_ERR(t, OPTIMIZE_FULL, NULL);
    for (uint32_t i = 0; i < m->n_zorder; i++)
        SC_TRY(add_zorder_column(o, &m->zorder[i]));
    SC_TRY(sc_delta_add_columns_parameter(t, "zOrderBy", o->order));
    SC_TRY(sc_delta_add_columns_parameter(t, "clusterBy", t->clustering));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "auto", sc_str_c(is_automatic ? "true" : "false")));
    if (t->clustering.n)
        SC_TRY(sc_delta_set_text(t->a, &t->parameters, "isFull", sc_str_c(m->is_full ? "true" : "false")));
    return NULL;
}

static struct sc_error *order_by_clustering(struct sc_delta_optimization *o) {
    struct sc_buf b = {0};
    o->clusters = true;
    o->order = o->t->clustering;
    sc_json_open(&b, NULL, '[');
    SC_DELTA_EACH(c, o->order)
        sc_json_string(&b, NULL, sc_delta_column_path(o->t->a, c));
    sc_json_close(&b, ']');
    return sc_buf_finish(&b, o->t->a, &o->cube_columns);
}

static struct sc_error *choose_partitions(struct sc_delta_optimization *o, sc_sql where) {
    struct sc_delta_transaction *t = o->t;
    struct sc_delta_columns used = {0};
    if (!where) {
        o->considered = sc_delta_live_files(t);
        return sc_delta_set_text(t->a, &t->parameters, "predicate", SC_STR("[]"));
    }
    if (sc_ast_has_query(where))
        return SC_DELTA_ERR(t, PREDICATE_SUBQUERY, NULL);
    SC_TRY(sc_delta_references(t, where, &used));
    SC_DELTA_EACH(c, used)
        if (!sc_delta_is_among(t->partition, c))
            return SC_DELTA_COLUMN_ERR(t, PARTITION_PREDICATE, c);
    struct sc_json_tree text = {JK_STRING, .text = t->change->maintenance->where_text};
    if (!text.text.p)
        text.text = sc_str_sub(t->x->text, where->at.start, where->at.stop);
    SC_TRY(sc_delta_add_parameter(t, "predicate", &(struct sc_json_tree){JK_ARRAY, .first = &text}));
    struct sc_error *e = sc_delta_find_partitions(t, where, &o->considered);
    if (!e || e->cls != SC_E_COLUMN_NOT_FOUND)
        return e;
    struct sc_error *refusal = SC_DELTA_ERR(t, PARTITION_PREDICATE, sc_error_param(e, SC_STR("objectName")));
    sc_error_free(e);
    return refusal;
}

static struct sc_error *tag_cube(const struct sc_delta_optimization *o) {
    struct sc_delta_transaction *t = o->t;
    struct sc_buf b = {0};
    struct sc_str tags;
    sc_json_open(&b, NULL, '{');
    sc_json_string(&b, SC_DELTA_CUBE_ID, t->id.text);
    sc_json_str(&b, SC_DELTA_CUBE_COLUMNS, o->cube_columns);
    sc_json_close(&b, '}');
    SC_TRY(sc_buf_finish(&b, t->a, &tags));
    for (size_t i = 0; i < t->added.n; i++) {
        struct sc_delta_file *tagged = SC_NEW(t->a, struct sc_delta_file);
        SC_TRY_ALLOC(tagged);
        *tagged = *sc_delta_file_of(t->added.v[i]);
        tagged->clustering_provider = SC_DELTA_CLUSTERING_PROVIDER;
        tagged->tags = tags.p;
        t->added.v[i] = &tagged->file;
    }
    return NULL;
}

/* No bin of Delta's cuts a file by its rows. */
static struct sc_error *scan(const struct sc_compaction *c, struct sc_data_files labelled, bool with_position,
                             const struct sc_logical **ret) {
    struct sc_delta_transaction *t = c->arg, reader = *t;
    struct sc_sql_list hidden;
    struct sc_ast_rel from;
    (void)with_position;
    SC_TRY(sc_delta_row_tracking_columns(t, &hidden));
    for (uint32_t i = 0; i < SC_COMPACTION_LABELS; i++) {
        SC_TRY(sc_delta_add_label_column(t->a, c->names[i], &reader.metadata));
        SC_TRY(sc_sql_add(t->a, &hidden, sc_compaction_column(c, i)));
    }
    SC_TRY(sc_delta_rows_of(&reader, labelled, &from));
    return sc_delta_select_stored(t, from, sc_sql_true(t->a), hidden, ret);
}

static struct sc_error *write_bins(struct sc_delta_optimization *o) {
    struct sc_delta_transaction *t = o->t;
    if (o->compaction.n_outputs > SC_REPARTITION_MAX)
        return SC_DELTA_ERR(
            t, NOT_ALLOWED,
            SC_F("writing more than %" PRIu32 " files at once; select fewer partitions", SC_REPARTITION_MAX));
    SC_DELTA_EACH(c, o->order)
        SC_TRY_ALLOC(
            sc_vec_push(t->a, &o->compaction.order, ((struct sc_order_column){sc_delta_value_of(t->a, c), c->type})));
    SC_TRY(sc_compaction_plan(&o->compaction));
    return sc_delta_write_files(t, o->compaction.plan,
                                (struct sc_delta_output){t->table.options.v, (uint32_t)t->table.options.n});
}

static struct sc_error *rewrite(struct sc_delta_optimization *o) {
    o->t->operation = o->purges ? "REORG" : "OPTIMIZE";
    o->t->only_rearranges = true;
    SC_TRY(write_bins(o));
    SC_TRY(sc_delta_check_row_count(o->t, o->t->removed, 0));
    if (o->clusters)
        SC_TRY(tag_cube(o));
    return sc_delta_add_optimize_metrics(o->t);
}

struct sc_error *sc_delta_purge(struct sc_delta_transaction *t, struct sc_data_files files) {
    struct sc_delta_optimization o = {t, .purges = true, .rewrites_all = true, .considered = files,
                                      .compaction = {t->x, sizeof(struct sc_delta_file), scan, t}};
    SC_TRY(read_settings(&o));
    SC_TRY(sc_delta_set_text(t->a, &t->parameters, "applyPurge", SC_STR("true")));
    if (t->clustering.n)
        SC_TRY(order_by_clustering(&o));
    SC_TRY(sc_delta_pack_bins(&o));
    return o.compaction.bins.n ? rewrite(&o) : NULL;
}

struct sc_error *sc_delta_optimization_begin(struct sc_delta_transaction *t, struct sc_delta_optimization *ret) {
    *ret = (struct sc_delta_optimization){t, sc_delta_now_ms(t),
                                          .compaction = {t->x, sizeof(struct sc_delta_file), scan, t}};
    return read_settings(ret);
}

/* It does not cluster, so that a write costs no sort. A later OPTIMIZE clusters the files that it has made. */
struct sc_error *sc_delta_optimize_automatically(struct sc_delta_optimization *o) {
    SC_TRY(choose_order(o, o->t->change->maintenance, true));
    SC_TRY(sc_delta_set_text(o->t->a, &o->t->parameters, "predicate", SC_STR("[]")));
    SC_TRY(sc_delta_pack_bins(o));
    return o->compaction.bins.n ? sc_delta_end(o->t, rewrite(o)) : NULL;
}

struct sc_error *sc_delta_optimize(struct sc_delta_transaction *t) {
    const struct sc_ast_maintenance *m = t->change->maintenance;
    struct sc_delta_optimization o;
    SC_TRY(sc_delta_optimization_begin(t, &o));
    o.purges = m->action == SC_MAINTAIN_PURGE;
    SC_TRY(o.purges ? sc_delta_set_text(t->a, &t->parameters, "applyPurge", SC_STR("true"))
                    : choose_order(&o, m, false));
    if (t->clustering.n)
        SC_TRY(order_by_clustering(&o));
    if (o.order.n > SC_Z_ORDER_BITS)
        return SC_DELTA_ERR(t, NOT_ALLOWED, SC_F("an order by more than %u columns", SC_Z_ORDER_BITS));
    SC_TRY(choose_partitions(&o, m->where));
    SC_TRY(sc_delta_pack_bins(&o));
    if (o.compaction.bins.n)
        SC_TRY(sc_delta_end(t, rewrite(&o)));
    return sc_delta_report_optimization(&o);
}
