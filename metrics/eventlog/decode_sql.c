/* SQL executions. A plan names accumulators, whose updates come from tasks and from the driver; adaptive execution
 * replaces the plan and keeps the accumulators. The execution's end gets the last plan with their totals. */
#include "base/vec.h"
#include "decoder.h"
#include "metrics/events/algorithms.h"

enum {
    RUNNING_MAX = 4096,
    RUNNING_BYTES_MAX = 128 << 20, /* beyond either, the oldest end without their metrics */
    NODES_MAX = 10000,
    NODE_METRICS_MAX = 64,
    TEXT_BYTES_MAX = 1 << 20,
    DETAIL_BYTES_MAX = 2048,
};

struct metric {
    uint32_t node;
    enum sc_log_node_metric kind;
    uint64_t unit;
    const uint64_t *total;
};

struct sc_logged_execution {
    struct sc_logged_execution *next;
    uint64_t id;
    sc_ms start;
    struct sc_arena totals_arena;
    struct sc_map totals; /* by accumulator id: uint64_t */
    struct sc_arena plan_arena;
    const char *text;
    SC_VEC(struct sc_plan_node) nodes;
    SC_VEC(struct metric) metrics;
};

static struct sc_logged_execution **find_link(struct sc_log_decoder *d, uint64_t id) {
    struct sc_logged_execution **link = &d->executions;
    while (*link && (*link)->id != id)
        link = &(*link)->next;
    return link;
}

static uint64_t execution_id(json_t *json) {
    return sc_log_u64(json, "executionId") + SC_LOG_FIRST_EXECUTION;
}

static void forget(struct sc_logged_execution **link) {
    struct sc_logged_execution *x = *link;
    if (!x)
        return;
    *link = x->next;
    sc_arena_free(&x->totals_arena);
    sc_arena_free(&x->plan_arena);
    free(x);
}

void sc_log_free_executions(struct sc_log_decoder *d) {
    while (d->executions)
        forget(&d->executions);
}

static void forget_oldest(struct sc_log_decoder *d) {
    size_t n = 0, bytes = 0;
    for (struct sc_logged_execution **link = &d->executions; *link;) {
        bytes += (*link)->totals_arena.total + (*link)->plan_arena.total;
        if (++n > RUNNING_MAX || bytes > RUNNING_BYTES_MAX)
            forget(link);
        else
            link = &(*link)->next;
    }
}

/* ---- plans; false: out of memory ---- */

static bool classify(json_t *json, struct metric *ret) {
    struct sc_str name = sc_str_c(sc_log_string(json, "name")), type = sc_str_c(sc_log_string(json, "metricType"));
    ret->unit = sc_str_eqc(type, "timing") ? 1000000 : 1;
    if (sc_str_eqc(type, "timing") || sc_str_eqc(type, "nsTiming"))
        ret->kind = SC_LOG_TIME;
    else if (sc_str_eqc(name, SC_LOG_ROWS_NAME) || sc_str_eqc(name, "shuffle records written"))
        ret->kind = SC_LOG_ROWS;
    else if (sc_str_eqc(name, SC_LOG_PEAK_MEMORY_NAME))
        ret->kind = SC_LOG_PEAK_MEMORY;
    else if (sc_str_eqc(name, SC_LOG_SPILL_NAME))
        ret->kind = SC_LOG_SPILL;
    else if (sc_str_eqc(name, SC_LOG_WRITTEN_FILES_NAME))
        ret->kind = SC_LOG_WRITTEN_FILES;
    else if (sc_str_eqc(name, SC_LOG_WRITTEN_BYTES_NAME))
        ret->kind = SC_LOG_WRITTEN_BYTES;
    else
        return false;
    return true;
}

static bool add_metrics(struct sc_logged_execution *x, uint32_t node, json_t *list) {
    for (size_t i = 0; i < SC_MIN(json_array_size(list), (size_t)NODE_METRICS_MAX); i++) {
        struct metric metric = {node};
        if (!classify(json_array_get(list, i), &metric))
            continue;
        uint64_t id = sc_log_u64(json_array_get(list, i), "accumulatorId");
        uint64_t *total = sc_map_get(&x->totals, sc_map_key_u64(&id));
        if (!total && !((total = SC_NEW(&x->totals_arena, uint64_t)) &&
                        sc_map_put(&x->totals_arena, &x->totals, sc_map_key_u64(&id), total)))
            return false;
        metric.total = total;
        if (!sc_vec_push(&x->plan_arena, &x->metrics, metric))
            return false;
    }
    return true;
}

static const char *keep_text(struct sc_logged_execution *x, struct sc_str text, size_t bytes_max) {
    return sc_arena_str(&x->plan_arena, sc_str_sub(text, 0, bytes_max)).p;
}

/* Spark's graph does not show these either. */
static json_t *skip_adapters(json_t *json) {
    for (;;) {
        struct sc_str name = sc_str_c(sc_log_string(json, "nodeName"));
        json_t *children = json_object_get(json, "children");
        if (json_array_size(children) != 1 ||
            !(sc_str_eqc(name, "InputAdapter") || sc_str_ends(name, SC_STR("QueryStage"))))
            return json;
        json = json_array_get(children, 0);
    }
}

/* The parser bounds the depth. */
static bool add_subtree(struct sc_logged_execution *x, json_t *json) {
    json = skip_adapters(json);
    struct sc_str name = sc_str_trim(sc_str_c(sc_log_string(json, "nodeName"))),
                  detail = sc_str_c(sc_log_string(json, "simpleString"));
    json_t *metadata = json_object_get(json, "metadata"), *stage = json_object_get(metadata, SC_LOG_STAGE_KEY);
    if (sc_str_starts(detail, name))
        detail = sc_str_trim(sc_str_sub(detail, name.n, detail.n));
    uint32_t index = (uint32_t)x->nodes.n;
    struct sc_plan_node node = {keep_text(x, name, DETAIL_BYTES_MAX), keep_text(x, detail, DETAIL_BYTES_MAX),
                                .stage = stage ? (uint32_t)sc_log_number(stage) : UINT32_MAX};
    node.algorithms = sc_algorithms_parse(sc_str_c(sc_log_string(metadata, SC_LOG_ALGORITHMS_KEY)));
    if (!node.name || !node.detail || !sc_vec_push(&x->plan_arena, &x->nodes, node) ||
        !add_metrics(x, index, json_object_get(json, "metrics")))
        return false;
    json_t *children = json_object_get(json, "children");
    for (size_t i = 0; i < json_array_size(children) && x->nodes.n < NODES_MAX; i++) {
        x->nodes.v[index].n_children++;
        if (!add_subtree(x, json_array_get(children, i)))
            return false;
    }
    return true;
}

static bool set_plan(struct sc_logged_execution *x, json_t *json) {
    json_t *root = json_object_get(json, "sparkPlanInfo");
    sc_arena_free(&x->plan_arena);
    memset(&x->nodes, 0, sizeof x->nodes);
    memset(&x->metrics, 0, sizeof x->metrics);
    x->text = keep_text(x, sc_str_c(sc_log_string(json, "physicalPlanDescription")), TEXT_BYTES_MAX);
    bool is_empty = !sc_str_c(sc_log_string(root, "nodeName")).n && !json_array_size(json_object_get(root, "children"));
    return x->text && (is_empty || add_subtree(x, root));
}

/* An operator's timers overlap, so its time is the longest of them. */
static void apply_totals(struct sc_logged_execution *x) {
    for (size_t i = 0; i < x->metrics.n; i++) {
        const struct metric *metric = &x->metrics.v[i];
        struct sc_plan_node *node = &x->nodes.v[metric->node];
        uint64_t *fields[SC_LOG_NODE_METRIC_COUNT] = {&node->rows,        &node->time_ns,       &node->peak_bytes,
                                                      &node->spill_bytes, &node->written_files, &node->written_bytes};
        *fields[metric->kind] = SC_MAX(*fields[metric->kind], *metric->total * metric->unit);
        node->has_metrics = true;
        node->has_files |= metric->kind == SC_LOG_WRITTEN_FILES;
    }
}

/* ---- events ---- */

void sc_log_decode_sql_start(struct sc_log_decoder *d, json_t *json) {
    forget(find_link(d, execution_id(json)));
    struct sc_logged_execution *x = malloc(sizeof *x);
    if (x) {
        *x = (struct sc_logged_execution){d->executions, execution_id(json), sc_log_time(d, json, "time")};
        d->executions = x;
    }
    if (!x || !set_plan(x, json)) {
        d->is_out_of_memory = true;
        return;
    }
    struct sc_plan_info plan = {x->text, x->nodes.v, (uint32_t)x->nodes.n};
    struct sc_event event = {SC_EV_SQL_START,
                             x->start,
                             .text = sc_log_string(json, "description"),
                             .execution = x->id,
                             .session = sc_log_string(json_object_get(json, "sparkc"), "session"),
                             .plan = &plan};
    sc_log_emit(d, &event, NULL);
    forget_oldest(d);
}

void sc_log_decode_sql_plan(struct sc_log_decoder *d, json_t *json) {
    struct sc_logged_execution *x = *find_link(d, execution_id(json));
    d->is_out_of_memory |= x && !set_plan(x, json);
    forget_oldest(d);
}

static void add_update(struct sc_logged_execution *x, json_t *id, json_t *update) {
    uint64_t *total = sc_map_get(&x->totals, sc_map_key_u64(&(uint64_t){sc_log_number(id)}));
    if (total)
        *total += sc_log_number(update);
}

void sc_log_add_accumulables(struct sc_log_decoder *d, uint64_t execution, json_t *accumulables) {
    struct sc_logged_execution *x = execution ? *find_link(d, execution) : NULL;
    json_t *json;
    for (size_t i = 0; x && (json = json_array_get(accumulables, i)); i++)
        add_update(x, json_object_get(json, "ID"), json_object_get(json, "Update"));
}

void sc_log_decode_sql_metrics(struct sc_log_decoder *d, json_t *json) {
    struct sc_logged_execution *x = *find_link(d, execution_id(json));
    json_t *updates = json_object_get(json, "accumUpdates"), *pair;
    for (size_t i = 0; x && (pair = json_array_get(updates, i)); i++)
        add_update(x, json_array_get(pair, 0), json_array_get(pair, 1));
}

void sc_log_decode_sql_progress(struct sc_log_decoder *d, json_t *json) {
    sc_log_decode_sql_plan(d, json);
    sc_log_decode_sql_metrics(d, json);
    struct sc_logged_execution *x = *find_link(d, execution_id(json));
    if (!x || d->is_out_of_memory)
        return;
    apply_totals(x);
    const struct sc_plan_info plan = {x->text, x->nodes.v, (uint32_t)x->nodes.n};
    struct sc_event event = {SC_EV_SQL_PROGRESS, sc_log_time(d, json, "time"), .execution = x->id, .plan = &plan,
                             .is_milestone = true};
    sc_log_emit(d, &event, NULL);
}

void sc_log_decode_sql_end(struct sc_log_decoder *d, json_t *json) {
    struct sc_logged_execution **link = find_link(d, execution_id(json)), *x = *link;
    struct sc_event event = {SC_EV_SQL_END, sc_log_time(d, json, "time"), .execution = execution_id(json)};
    struct sc_plan_info plan;
    if (x) {
        apply_totals(x);
        plan = (struct sc_plan_info){x->text, x->nodes.v, (uint32_t)x->nodes.n};
        event.plan = &plan;
        event.ms = event.at - x->start;
    }
    const char *message = sc_log_string(json, "errorMessage");
    sc_log_emit(d, &event, sc_log_error(json, message && *message ? message : NULL));
    forget(link);
}
