/* Reading. A split's payload is a pickled InputPartition, and a Python operator over the payloads calls the reader. */
#include "python.h"
#include "roles/common/column/json.h"
#include "roles/common/conf/flag.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/plan/dataset.h"
#include "roles/common/plan/payload.h"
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

static struct sc_error *declared_schema(struct sc_arena *a, const struct sc_table *t, struct sc_schema *ret) {
    SC_TRY_ALLOC(ret->fields = SC_NEW_N(a, struct sc_field, t->n_columns));
    for (ret->n = 0; ret->n < t->n_columns; ret->n++) {
        const struct sc_table_column *c = &t->columns[ret->n];
        ret->fields[ret->n] = (struct sc_field){c->name, c->type, c->nullable, c->comment};
    }
    return NULL;
}

static struct sc_error *parse_schema(struct sc_run *x, struct sc_str reply, struct sc_schema *ret) {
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

/* The instance is kept, since schema() may have left in it what reader() needs. */
static struct sc_error *infer_schema(struct sc_run *x, struct sc_relation *r) {
    struct sc_buf record = {0};
    struct sc_str reply, instance;
    sc_put_bytes(&record, r->provider_state.p, r->provider_state.n);
    SC_TRY(sc_source_call(x, SC_SOURCE_CREATE, r->name, &record, &reply));
    SC_TRY(parse_schema(x, reply, &r->schema));
    SC_TRY(sc_source_field(reply, "instance", &instance));
    return sc_record_append(x->a, &r->provider_state, "instance", instance);
}

/* Plans are equal for the cache when their sources have the same class and options. */
struct sc_error *sc_source_identify(struct sc_arena *a, struct sc_relation *r) {
    struct sc_digest digest = sc_digest_of(r->provider_state.p, r->provider_state.n);
    return sc_options_append(a, &r->options, &r->n_options, SC_STR("identity"),
                             sc_str_c(SC_F("%016" PRIx64 "%016" PRIx64, digest.high, digest.low)));
}

struct sc_error *sc_source_open(struct sc_run *x, const struct sc_table *t, const struct sc_relation **ret) {
    struct sc_relation *r = SC_NEW(x->a, struct sc_relation);
    SC_TRY_ALLOC(*ret = r);
    *r = (struct sc_relation){
        .format = SC_STR("python"), .analyzed_rows = ASSUMED_ROWS, .provider = &sc_provider_python};
    r->name = t->name.n ? sc_str_c(sc_table_name(x->a, t)) : sc_arena_str(x->a, t->format);
    SC_TRY_ALLOC(r->name.p);
    SC_TRY(sc_source_define(x, t->format, t->options, t->n_options, &r->provider_state));
    SC_TRY(sc_source_identify(x->a, r));
    SC_TRY(t->n_columns ? declared_schema(x->a, t, &r->schema) : infer_schema(x, r));
    return check_schema(r);
}

/* ---- scans ---- */

static struct sc_error *plan_read(struct sc_run *x, const struct sc_scan_request *request, struct sc_str *ret) {
    const struct sc_relation *r = request->relation->relation.rel;
    bool pushes = sc_conf_flag(&x->s->conf, "spark.sql.python.filterPushdown.enabled", false);
    struct sc_buf record = {0}, schema = {0};
    sc_put_bytes(&record, r->provider_state.p, r->provider_state.n);
    sc_schema_json(&schema, &r->schema);
    sc_record_move(&record, "schema", &schema);
    sc_record_put_number(&record, "pushdown", pushes);
    if (pushes)
        sc_source_put_filters(&record, request);
    return sc_source_call(x, SC_SOURCE_PLAN_READ, r->name, &record, ret);
}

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
    return sc_options_append(request->opt->a, &leaf->relation.options, &leaf->relation.n_options,
                             SC_STR(SC_DATASET_PARTITIONS), sc_str_c(SC_F("%" PRIu32, leaf->node.relation.n_splits)));
}

static struct sc_error *reader_record(struct sc_arena *a, const struct sc_logical *relation, struct sc_str plan,
                                      struct sc_str *ret) {
    struct sc_buf record = {0};
    struct sc_str python, reader;
    SC_TRY(sc_source_field(relation->relation.rel->provider_state, "python", &python));
    SC_TRY(sc_source_field(plan, "reader", &reader));
    sc_record_put_number(&record, "type", SC_SOURCE_READ);
    sc_record_put(&record, "python", python);
    sc_record_put(&record, "command", reader);
    for (uint32_t i = 0; i < relation->n_out; i++)
        sc_record_put_number(&record, "column", relation->relation.columns[i]);
    return sc_record_end(&record, a, ret);
}

struct sc_error *sc_source_scan(struct sc_run *x, const struct sc_scan_request *request, struct sc_scan_reply *reply) {
    struct sc_str plan;
    SC_TRY(plan_read(x, request, &plan));
    return sc_source_scan_planned(x, request, plan, reply);
}

struct sc_error *sc_source_scan_planned(struct sc_run *x, const struct sc_scan_request *request, struct sc_str plan,
                                        struct sc_scan_reply *reply) {
    const struct sc_logical *relation = request->relation, *partitions = NULL;
    struct sc_str record;
    SC_TRY(scan_partitions(request, plan, &partitions));
    SC_TRY(reader_record(x->a, relation, plan, &record));
    struct sc_logical *map = sc_source_map(x->a, relation->relation.rel->name, record, partitions);
    SC_TRY_ALLOC(reply->plan = map);
    map->python_map.is_deterministic = true; /* as in Spark, a partition that is read again must have the same rows */
    map->n_out = relation->n_out;
    map->out = relation->out;
    note_applied(plan, request, reply->applied);
    return NULL;
}
