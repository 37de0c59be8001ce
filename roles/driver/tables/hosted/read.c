/* Reading. A split's payload is a serialized partition, and a worker over the payloads calls the reader. */
#include "hosted.h"
#include "roles/common/column/json.h"
#include "roles/common/conf/flag.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/payload.h"
#include "roles/driver/cache/dataset.h"
#include "roles/driver/cache/fingerprint.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/session/run.h"

/* A source has no statistics, and must not pass for one that is small enough to broadcast. */
#define ASSUMED_ROWS 10000000u

/* ---- the relation; its state is the source's definition, and its instance if there is one ---- */

static struct sc_error *check_schema(const struct sc_relation *r) {
    const char *what = SC_F("Cannot read the data source " SC_STR_FMT, SC_STR_ARG(r->name));
    if (!r->schema.n)
        return SC_ERR(INVALID_ARGUMENT, {"what", what}, {"reason", "its schema has no columns"});
    for (uint32_t i = 0; i < r->schema.n; i++)
        if (sc_type_has_length(r->schema.fields[i].type))
            return SC_ERR(INVALID_ARGUMENT, {"what", what},
                          {"reason", SC_F("its column " SC_STR_FMT " has a CHAR or VARCHAR type; use STRING",
                                          SC_STR_ARG(r->schema.fields[i].name))});
    return NULL;
}

struct sc_error *sc_source_declared_schema(struct sc_arena *a, const struct sc_table *t, struct sc_schema *ret) {
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(a, struct sc_field, t->n_columns));
    for (ret->n = 0; ret->n < t->n_columns; ret->n++) {
        const struct sc_table_column *c = &t->columns[ret->n];
        ret->fields[ret->n] = (struct sc_field){c->name, c->type, c->nullable, c->comment};
    }
    return NULL;
}

struct sc_error *sc_source_parse_schema(struct sc_run *x, struct sc_str reply, struct sc_schema *ret) {
    const struct sc_type *type;
    struct sc_str text, ddl = reply;
    if (sc_record_find(&ddl, "ddl", &text)) {
        SC_TRY(sc_parse_schema(x->a, &x->s->conf, text, &type));
    } else {
        SC_TRY(sc_source_field(reply, "json", &text));
        type = sc_type_from_json(x->a, text);
    }
    const char *shown = SC_F(SC_STR_FMT, SC_STR_ARG(text));
    if (!type)
        return SC_ERR(INVALID_JSON_TYPE, {"invalidType", shown});
    if (type->id != SC_T_STRUCT)
        return SC_ERR(SCHEMA_NO_STRUCT, {"inputSchema", shown}, {"dataType", sc_type_sql(x->a, type)});
    *ret = (struct sc_schema){type->n_fields, (struct sc_field *)(uintptr_t)type->fields}; /* not written */
    return NULL;
}

static void put_source(struct sc_buf *record, const struct sc_relation *r) {
    struct sc_buf schema = {0};
    sc_put_bytes(record, r->backing.state.p, r->backing.state.n);
    if (!r->schema.n)
        return;
    sc_schema_json(&schema, &r->schema);
    sc_record_move(record, "schema", &schema);
}

/* The instance is kept, since schema() may have left in it what reader() needs. It frees `record`. */
static struct sc_error *create(struct sc_run *x, struct sc_buf *record, struct sc_relation *r) {
    struct sc_str reply, instance;
    put_source(record, r);
    SC_TRY(sc_source_call(x, SC_SOURCE_CREATE, r->name, record, &reply));
    SC_TRY(sc_source_parse_schema(x, reply, &r->schema));
    SC_TRY(sc_source_field(reply, "instance", &instance));
    return sc_record_append(x->a, &r->backing.state, "instance", instance);
}

/* Plans are equal for the cache when their sources have the same class and options. */
struct sc_error *sc_source_identify(struct sc_arena *a, struct sc_relation *r) {
    struct sc_digest digest = sc_digest_of(r->backing.state.p, r->backing.state.n);
    return sc_options_append(a, &r->options, &r->n_options, SC_STR("identity"),
                             sc_str_c(SC_F("%016" PRIx64 "%016" PRIx64, digest.high, digest.low)));
}

/* A connector decides what a declared schema means. It may take its options from settings, so two loads with equal
 * options need not have the same rows. */
static struct sc_error *open_connector(struct sc_run *x, const struct sc_table *t, bool is_stream,
                                       struct sc_relation *r) {
    struct sc_buf record = {0};
    r->backing.provider = &sc_provider_connector;
    SC_TRY_ALLOC((r->format = sc_arena_str(x->a, t->format)).p);
    if (t->name.n)
        SC_TRY(sc_source_identify(x->a, r));
    sc_record_put_number(&record, "stream", is_stream);
    sc_record_put_number(&record, "named", t->name.n > 0);
    SC_TRY(create(x, &record, r));
    return t->name.n ? NULL : sc_source_identify(x->a, r);
}

struct sc_error *sc_source_open_for(struct sc_run *x, const struct sc_table *t, bool is_stream,
                                    const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    struct sc_option *options;
    uint32_t n_options;
    SC_TRY_ALLOC(*ret = r);
    *r = (struct sc_relation){
        .format = SC_STR("python"), .analyzed_rows = ASSUMED_ROWS, .backing.provider = &sc_provider_python};
    r->name = t->name.n ? sc_str_c(sc_table_name(x->a, t)) : sc_arena_str(x->a, t->format);
    SC_TRY_ALLOC(r->name.p);
    SC_TRY(sc_source_options(x->a, t->options, t->n_options, t->path, &options, &n_options));
    SC_TRY(sc_source_define(x, t->format, options, n_options, &r->backing.state));
    SC_TRY(sc_source_declared_schema(x->a, t, &r->schema));
    if (sc_is_java_record(r->backing.state))
        return open_connector(x, t, is_stream, r);
    SC_TRY(sc_source_identify(x->a, r));
    if (!t->n_columns)
        SC_TRY(create(x, &(struct sc_buf){0}, r));
    return check_schema(r);
}

struct sc_error *sc_source_open(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    return sc_source_open_for(x, t, false, ret);
}

/* ---- scans ---- */

static void note_applied(struct sc_str plan, const struct sc_scan_request *request, bool *applied) {
    for (struct sc_str field; sc_record_find(&plan, "applied", &field);) {
        struct sc_reader r = sc_reader(field.p, field.n);
        uint32_t i = sc_get_u32(&r);
        if (!r.failed && i < request->n_filters)
            applied[i] = true;
    }
}

static struct sc_error *list_splits(struct sc_arena *a, struct sc_str plan, struct sc_logical *scan) {
    SC_VEC(struct sc_split) splits = {0};
    for (struct sc_str payload; sc_record_find(&plan, "partition", &payload);) {
        if (splits.n == SC_REPARTITION_MAX)
            return SC_ERR(UNSUPPORTED_FEATURE,
                          {"feature", SC_F("a data source with more than %" PRIu32 " partitions", SC_REPARTITION_MAX)});
        SC_TRY_ALLOC(sc_vec_push(a, &splits, sc_payload_split((uint32_t)splits.n, payload)));
    }
    scan->relation.splits = splits.v;
    scan->relation.n_splits = (uint32_t)splits.n;
    return NULL;
}

/* The leaf whose rows are the partitions. */
static struct sc_error *scan_partitions(const struct sc_scan_request *request, struct sc_str plan,
                                        const struct sc_logical **ret) {
    struct leaf {
        struct sc_logical node;
        struct sc_relation relation;
        struct sc_field field;
        struct sc_attr attr;
        uint32_t column;
    } *leaf = SC_NEW(request->opt->a, struct leaf);
    SC_TRY_ALLOC(leaf);
    leaf->field = (struct sc_field){.name = SC_STR("partition"), .type = sc_type_of(SC_T_BINARY)};
    leaf->attr = (struct sc_attr){.id = request->opt->next_id++, .name = leaf->field.name, .type = leaf->field.type};
    leaf->relation = (struct sc_relation){
        .name = request->relation->relation.rel->name,
        .format = SC_STR(SC_PAYLOAD_FORMAT),
        .schema = {1, &leaf->field},
        .analyzed_rows = ASSUMED_ROWS, /* the operator above is estimated at its input */
    };
    leaf->node = (struct sc_logical){.op = SC_L_RELATION, .n_out = 1, .out = &leaf->attr};
    leaf->node.relation.rel = &leaf->relation;
    leaf->node.relation.columns = &leaf->column;
    *ret = &leaf->node;
    SC_TRY(list_splits(request->opt->a, plan, &leaf->node));
    struct sc_str pushed;
    if (sc_record_find(&plan, "pushed", &pushed))
        leaf->relation.hints = (struct sc_scan_hints){.is_external = true, .external_filters = pushed};
    return sc_options_append(request->opt->a, &leaf->relation.options, &leaf->relation.n_options,
                             SC_STR(SC_DATASET_PARTITIONS), sc_str_c(SC_F("%" PRIu32, leaf->node.relation.n_splits)));
}

static void put_columns(struct sc_buf *record, const struct sc_scan_request *request) {
    for (uint32_t i = 0; i < request->relation->n_out; i++)
        sc_record_put_number(record, "column", request->relation->relation.columns[i]);
    if (request->limit <= INT32_MAX)
        sc_record_put_number(record, "limit", (int64_t)request->limit);
}

/* The connector's RDD has needed jobs of its own, which have left the wanted columns in a checkpoint. */
static struct sc_error *scan_result(struct sc_run *x, const struct sc_logical *relation, const struct sc_dataframe *df,
                                    const struct sc_logical **ret) {
    const struct sc_logical *leaf = df->plan;
    struct sc_logical *scan = SC_NEW(x->a, struct sc_logical);
    SC_TRY_ALLOC(scan);
    while (leaf->n_children)
        leaf = leaf->children[0];
    bool fits = leaf->op == SC_L_RELATION && leaf->n_out >= relation->n_out;
    for (uint32_t i = 0; fits && i < relation->n_out; i++)
        fits = sc_type_eq(leaf->out[i].type, relation->out[i].type);
    if (!fits)
        return SC_ERR(PROTOCOL, {"peer", "a connector's JVM"},
                      {"reason", "its rows have other columns than its table"});
    *scan = *leaf;
    scan->n_out = relation->n_out;
    scan->out = relation->out;
    return sc_datasets_bind(x, scan, SC_READ_FILL, ret);
}

static struct sc_error *scan_connector(struct sc_run *x, const struct sc_scan_request *request,
                                       struct sc_scan_reply *reply) {
    struct sc_connector_call call = {0};
    struct sc_buf record = {0};
    sc_record_put_number(&record, "type", SC_SOURCE_PLAN_READ);
    put_source(&record, request->relation->relation.rel);
    put_columns(&record, request);
    sc_source_put_filters(&record, request, true);
    SC_TRY(sc_buf_finish(&record, x->a, &call.record));
    SC_TRY(sc_connector_call(x, &call));
    if (!call.result)
        return sc_source_scan_planned(x, request, call.reply, reply);
    note_applied(call.reply, request, reply->applied);
    return scan_result(x, request->relation, call.result, &reply->plan);
}

struct sc_error *sc_source_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    const struct sc_relation *r = request->relation->relation.rel;
    const bool pushes = sc_conf_flag(&x->s->conf, "spark.sql.python.filterPushdown.enabled", false);
    struct sc_buf record = {0};
    struct sc_str plan;
    if (sc_is_java_record(r->backing.state))
        return scan_connector(x, request, reply);
    put_source(&record, r);
    sc_record_put_number(&record, "pushdown", pushes);
    if (pushes)
        sc_source_put_filters(&record, request, false);
    SC_TRY(sc_source_call(x, SC_SOURCE_PLAN_READ, r->name, &record, &plan));
    return sc_source_scan_planned(x, request, plan, reply);
}

struct sc_error *sc_source_scan_planned(struct sc_run *x, const struct sc_scan_request *request, struct sc_str plan,
                                        struct sc_scan_reply *reply) {
    const struct sc_logical *relation = request->relation, *partitions = NULL;
    struct sc_buf fields = {0};
    struct sc_logical *map;
    struct sc_str reader;
    SC_TRY(scan_partitions(request, plan, &partitions));
    SC_TRY(sc_source_field(plan, "reader", &reader));
    sc_record_put(&fields, "command", reader);
    put_columns(&fields, request);
    SC_TRY(sc_source_map(x, SC_SOURCE_READ, relation->relation.rel->backing.state, &fields, partitions, &map));
    map->python_map.name = relation->relation.rel->name;
    map->python_map.is_deterministic = true; /* as in Spark, a partition that is read again must have the same rows */
    map->n_out = relation->n_out;
    map->out = relation->out;
    reply->plan = map;
    note_applied(plan, request, reply->applied);
    return NULL;
}
