#include "definition.h"
#include "options.h"
#include "roles/common/conf/flag.h"
#include "roles/common/conf/storage.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/serde/forms.h"
#include "roles/common/value/text.h"
#include "roles/driver/session/variables.h"
#include "roles/driver/tables/snapshot/constants.h"

#define OVERWRITE_MODE "spark.sql.sources.partitionOverwriteMode"

/* .p NULL: neither is set. `setting` may be NULL. */
static struct sc_str text_of(const struct sc_delta_transaction *t, const char *key, const char *setting) {
    const struct sc_option *o = sc_option_find(t->change->insert->options, t->change->insert->n_options, key);
    return o ? o->value : sc_str_c(setting ? sc_conf_get(&t->x->s->conf, setting) : NULL);
}

static struct sc_error *read_flag(const struct sc_delta_transaction *t, const char *key, const char *setting,
                                  bool *value) {
    const struct sc_str text = text_of(t, key, setting);
    if (!text.p)
        return NULL;
    *value = sc_str_ieqc(text, "true");
    return *value || sc_str_ieqc(text, "false") ? NULL : SC_DELTA_ERR(t, OPTION, key, "true or false");
}

static void warn_ignored(const struct sc_delta_transaction *t, const char *key, const char *reason) {
    sc_warn(t->x->reader.warner, "The option %s of the write to %s is ignored: %s.", key, t->table.path.p, reason);
}

static bool is_one_of(struct sc_str key, const char *const *keys) {
    while (*keys && !sc_str_ieqc(key, *keys))
        keys++;
    return *keys != NULL;
}

static struct sc_error *sort_option(const struct sc_delta_transaction *t, struct sc_option o,
                                    struct sc_delta_output *to) {
    static const char *const own[] = {"mergeSchema",
                                      "overwriteSchema",
                                      "replaceWhere",
                                      "partitionOverwriteMode",
                                      "dataChange",
                                      "txnAppId",
                                      "txnVersion",
                                      "userMetadata",
                                      "optimizeWrite",
                                      "autoCompact",
                                      "replaceOn",
                                      "replaceUsing",
                                      "targetAlias",
                                      "path",
                                      "useNullIntolerantEqualityWithDPO",
                                      NULL};
    if (sc_delta_key_after(o.key, "delta.").p) {
        if (t->snapshot && t->change->kind != SC_CHANGE_CREATE &&
            !sc_str_ieq(sc_json_get_text(&t->properties, SC_DELTA_TEXT(o.key)), o.value))
            warn_ignored(t, SC_DELTA_TEXT(o.key), "the properties of an existing table change by ALTER TABLE");
    } else if (!is_one_of(o.key, own)) {
        return sc_options_append(t->a, &to->options, &to->n_options, o.key, o.value);
    }
    return NULL;
}

static struct sc_error *read_identity(struct sc_delta_transaction *t) {
    const bool has_own = text_of(t, "txnAppId", NULL).p || text_of(t, "txnVersion", NULL).p;
    const struct sc_str version = text_of(t, "txnVersion", has_own ? NULL : "spark.databricks.delta.write.txnVersion");
    t->app_id = text_of(t, "txnAppId", has_own ? NULL : "spark.databricks.delta.write.txnAppId");
    if (version.p && (!sc_parse_i64(version, false, &t->app_version) || t->app_version < 0))
        return SC_DELTA_ERR(t, OPTION, "txnVersion", "a non-negative integer");
    if (!version.p != !t->app_id.p)
        return SC_DELTA_ERR(t, IDEMPOTENT_OPTIONS, NULL);
    if (version.p && !has_own &&
        sc_conf_flag(&t->x->s->conf, "spark.databricks.delta.write.txnVersion.autoReset.enabled", false))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "resetting spark.databricks.delta.write.txnVersion after each "
                                                       "write; use RESET after the write, or the option txnVersion"});
    return NULL;
}

/* Spark plans a condition that is always true as none, so the overwrite may still be dynamic. */
static struct sc_error *read_condition(const struct sc_delta_transaction *t, sc_sql *ret) {
    const sc_sql given = *ret = t->change->insert->replace_where;
    bool is_true;
    if (!given || sc_ast_has_query(given))
        return NULL;
    const struct sc_type *row = sc_delta_column_field(t->a, t->row, SC_DELTA_AS_ROWS).type;
    SC_TRY_ALLOC(row);
    const struct sc_schema columns = {row->n_fields, (struct sc_field *)(uintptr_t)row->fields}; /* not written */
    SC_TRY(sc_constant_is_true(t->x, given, columns, &is_true));
    *ret = is_true ? NULL : given;
    return NULL;
}

static bool has_static_partition(const struct sc_ast_insert *s) {
    for (uint32_t i = 0; i < s->n_partition; i++)
        if (s->partition[i].value)
            return true;
    return false;
}

/* Spark plans INSERT OVERWRITE and insertInto by the setting, before Delta sees the options. */
static bool is_planned_as_dynamic(const struct sc_delta_transaction *t) {
    const struct sc_table_change *c = t->change;
    return c->kind == SC_CHANGE_INSERT && !c->insert->replace_where && !(c->is_of_dataframe && c->insert->by_name) &&
           sc_str_ieqc(sc_str_c(sc_conf_get(&t->x->s->conf, OVERWRITE_MODE)), "dynamic");
}

static struct sc_error *read_replacement(const struct sc_delta_transaction *t, struct sc_delta_write_options *o) {
    sc_sql given;
    SC_TRY(read_condition(t, &given));
    const struct sc_str text = text_of(t, "replaceWhere", NULL);
    const bool replaces_table = t->change->kind == SC_CHANGE_CREATE;
    const struct sc_str mode =
        text_of(t, "partitionOverwriteMode", given || text.p || replaces_table ? NULL : OVERWRITE_MODE);
    if (mode.p && !sc_str_ieqc(mode, "static") && !sc_str_ieqc(mode, "dynamic"))
        return SC_DELTA_ERR(t, OPTION, "partitionOverwriteMode", "STATIC or DYNAMIC");
    o->is_dynamic = (t->change->insert && t->change->insert->overwrites_partitions) || sc_str_ieqc(mode, "dynamic");
    if (!o->is_dynamic && !text.p && is_planned_as_dynamic(t)) {
        warn_ignored(t, "partitionOverwriteMode", "the setting " OVERWRITE_MODE " is dynamic");
        o->is_dynamic = true;
    }
    if (o->is_dynamic &&
        !sc_conf_flag(&t->x->s->conf, "spark.databricks.delta.dynamicPartitionOverwrite.enabled", true))
        return SC_DELTA_ERR(
            t, NOT_ALLOWED,
            "a dynamic partition overwrite while spark.databricks.delta.dynamicPartitionOverwrite.enabled is false");
    SC_TRY(read_flag(t, "useNullIntolerantEqualityWithDPO", NULL, &o->keeps_null_partitions));
    o->predicate = (struct sc_delta_expression){SC_STR("WHERE"),
                                                given && !t->change->is_of_dataframe
                                                    ? sc_str_sub(t->x->text, given->at.start, given->at.stop)
                                                : text.p ? text
                                                         : SC_STR("the condition"),
                                                given};
    if (text.p && (given || has_static_partition(t->change->insert)))
        return SC_DELTA_ERR(t, OPTION, "replaceWhere", "left out, since the write has its own condition");
    if ((text.p || given) && o->is_dynamic && (!t->snapshot || t->partition.n))
        return SC_DELTA_ERR(t, PREDICATE_DYNAMIC, NULL);
    if (replaces_table && t->snapshot && (text.p || o->is_dynamic))
        return SC_DELTA_ERR(t, NOT_ALLOWED, "keeping some rows when it is replaced; use an overwrite");
    return text.p ? sc_delta_parse(t, text, &o->predicate.tree) : NULL;
}

/* ---- REPLACE ON and REPLACE USING ---- */

/* As the arguments of a call, they may be quoted. */
static struct sc_error *parse_columns(const struct sc_delta_transaction *t, struct sc_str text,
                                      struct sc_ast_replace *to) {
    const char *call = sc_arena_printf(t->a, "struct(" SC_STR_FMT ")", SC_STR_ARG(text));
    struct sc_texts names = {0};
    sc_sql list;
    SC_TRY_ALLOC(call);
    struct sc_error *e = sc_delta_parse(t, sc_str_c(call), &list);
    for (uint32_t i = 0; !e && i < list->n_args && list->args[i]->kind == SC_A_COLUMN && list->args[i]->name.n == 1;
         i++)
        SC_TRY_ALLOC(sc_vec_push(t->a, &names, list->args[i]->name.parts[0]));
    if (e || !names.n || names.n < list->n_args) {
        struct sc_error *refusal = SC_DELTA_ERR(t, OPTION, "replaceUsing", "names of columns, separated by commas");
        return e ? sc_error_because(refusal, e) : refusal;
    }
    to->using = names.v;
    to->n_using = (uint32_t)names.n;
    return NULL;
}

static struct sc_error *check_alone(const struct sc_delta_transaction *t, const struct sc_delta_write_options *o,
                                    const char *name) {
    const struct sc_table_change *c = t->change;
    if (c->kind == SC_CHANGE_CREATE)
        return SC_DELTA_ERR(t, REPLACE_CREATES, name);
    if (c->insert->replace_where || text_of(t, "replaceWhere", NULL).p || has_static_partition(c->insert))
        return SC_DELTA_ERR(t, REPLACE_FILTER, name);
    if (c->insert->overwrites_partitions || sc_str_ieqc(text_of(t, "partitionOverwriteMode", NULL), "dynamic"))
        return SC_DELTA_ERR(t, REPLACE_DYNAMIC, name);
    if (o->overwrites_schema || t->only_rearranges)
        return SC_DELTA_ERR(t, REPLACE_OPTIONS, name, o->overwrites_schema ? "overwriteSchema" : "dataChange=false");
    return t->snapshot ? NULL : SC_DELTA_ERR(t, REPLACE_NO_TABLE, name);
}

static struct sc_error *read_matching(const struct sc_delta_transaction *t, struct sc_delta_write_options *o) {
    const struct sc_str on = text_of(t, "replaceOn", NULL), using = text_of(t, "replaceUsing", NULL);
    const struct sc_ast_replace *given = t->change->insert->replace;
    const char *option = on.p ? "replaceOn" : using.p ? "replaceUsing" : NULL;
    const char *name = !given ? option : given->on ? "REPLACE ON" : "REPLACE USING";
    if (!on.p && text_of(t, "targetAlias", NULL).p)
        warn_ignored(t, "targetAlias", "it needs the option replaceOn");
    if (option && !t->change->insert->overwrite && t->change->kind != SC_CHANGE_CREATE)
        warn_ignored(t, option, "it needs the mode overwrite");
    if (!name || (!t->change->insert->overwrite && t->change->kind != SC_CHANGE_CREATE))
        return NULL;
    if (given ? option != NULL : on.p && using.p)
        return SC_DELTA_ERR(t, REPLACE_OPTIONS, name, given ? option : "replaceUsing");
    SC_TRY(check_alone(t, o, name));
    o->replace_text = given && given->on ? sc_str_sub(t->x->text, given->on->at.start, given->on->at.stop) : on;
    if ((o->replace = given))
        return NULL;
    struct sc_ast_replace *r = SC_NEW(t->a, struct sc_ast_replace);
    SC_TRY_ALLOC(o->replace = r);
    r->alias = text_of(t, "targetAlias", NULL);
    return on.p ? sc_delta_parse(t, on, &r->on) : parse_columns(t, using, r);
}

struct sc_error *sc_delta_read_options(struct sc_delta_transaction *t, struct sc_delta_write_options *ret) {
    const struct sc_ast_insert *insert = t->change->insert;
    bool changes_data = true;
    *ret = (struct sc_delta_write_options){0};
    for (uint32_t i = 0; i < insert->n_options; i++)
        if (!sc_is_file_system_key(insert->options[i].key)) /* the table has them */
            SC_TRY(sort_option(t, insert->options[i], &ret->output));
    for (size_t i = 0; i < t->table.options.n; i++)
        SC_TRY(sort_option(t, t->table.options.v[i], &ret->output));
    SC_TRY(read_flag(t, "mergeSchema", "spark.databricks.delta.schema.autoMerge.enabled", &ret->merges_schema));
    SC_TRY(read_flag(t, "overwriteSchema", NULL, &ret->overwrites_schema));
    SC_TRY(read_flag(t, "dataChange", NULL, &changes_data));
    ret->merges_schema |= insert->evolves_schema;
    t->only_rearranges = !changes_data;
    if (text_of(t, "userMetadata", NULL).p)
        t->user_metadata = text_of(t, "userMetadata", NULL);
    SC_TRY(read_matching(t, ret));
    if (insert->overwrite && !ret->replace)
        SC_TRY(read_replacement(t, ret));
    else if (text_of(t, "replaceWhere", NULL).p)
        warn_ignored(t, "replaceWhere", "it needs the mode overwrite");
    if (ret->overwrites_schema && (!insert->overwrite || ret->predicate.tree || t->change->kind == SC_CHANGE_INSERT)) {
        warn_ignored(t, "overwriteSchema", "it needs save or saveAsTable to overwrite all rows");
        ret->overwrites_schema = false;
    }
    return read_identity(t);
}
