/* Watermarks and dropDuplicates of streams: nodes that pass their input's columns on. */
#include <jansson.h>

#include "relation.h"
#include "roles/common/plan/state/stateful.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"
#include "roles/driver/compiler/subplan.h"

static struct sc_error *mark_event_time(struct sc_arena *a, int64_t delay_ms, struct sc_attr *column) {
    struct sc_field *field = SC_NEW(a, struct sc_field);
    SC_TRY_ALLOC(field);
    *field = column->declared ? *column->declared : (struct sc_field){column->name, column->type, column->nullable};
    json_t *metadata = field->metadata.n ? json_loadb(field->metadata.p, field->metadata.n, 0, NULL) : json_object();
    const bool is_set = json_object_set_new(metadata, SC_WATERMARK_DELAY_KEY, json_integer(delay_ms)) == 0;
    char *text = is_set ? json_dumps(metadata, JSON_COMPACT) : NULL;
    field->metadata = text ? sc_arena_str(a, sc_str_c(text)) : (struct sc_str){0};
    free(text);
    json_decref(metadata);
    SC_TRY_ALLOC(field->metadata.p);
    column->declared = field;
    return NULL;
}

static struct sc_error *mark_watermark(struct sc_an *an, struct sc_logical *node, struct sc_source *source) {
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, source->n);
    struct sc_attr *time = node->out;
    SC_TRY_ALLOC(cols);
    while (time + 1 < node->out + node->n_out && time->id != node->watermark.time->col)
        time++;
    SC_TRY(mark_event_time(an->a, node->watermark.delay_ms, time));
    for (uint32_t i = 0; i < source->n; i++) {
        cols[i] = source->cols[i];
        if (cols[i].attr.id == time->id)
            cols[i].attr.declared = time->declared;
    }
    source->cols = cols;
    return NULL;
}

/* As in Spark, an event time that is not a column becomes the first one. A field gives it its name. */
static struct sc_error *add_event_time(struct sc_an *an, const struct sc_ast_rel *r, const struct sc_expr **time,
                                       struct sc_source *source) {
    const struct sc_ast_expr *written = r->streaming.columns[0];
    const struct sc_logical *plan = source->plan;
    struct sc_str name = r->streaming.name;
    if (!name.n && written->kind != SC_A_COLUMN)
        return sc_error_at(SC_ERR(INVALID_ARGUMENT, {"what", "The event time of the WATERMARK clause"},
                                  {"reason", "it is an expression, so give it a name with AS"}),
                           written->at);
    name = name.n ? name : written->name.parts[written->name.n - 1];
    const struct sc_expr **exprs = SC_NEW_N(an->a, const struct sc_expr *, plan->n_out + 1);
    struct sc_attr *out = SC_NEW_N(an->a, struct sc_attr, plan->n_out + 1);
    struct sc_column *cols = SC_NEW_N(an->a, struct sc_column, source->n + 1);
    if (!exprs || !out || !cols)
        return sc_error_no_memory();
    exprs[0] = *time;
    cols[0].attr = out[0] = sc_an_attr(an, name, (*time)->type, (*time)->nullable);
    for (uint32_t i = 0; i < plan->n_out; i++) {
        const struct sc_attr c = out[i + 1] = plan->out[i];
        SC_TRY_ALLOC(exprs[i + 1] = sc_expr_column(an->a, c.id, c.type, c.nullable, c.name));
    }
    memcpy(cols + 1, source->cols, source->n * sizeof *cols);
    source->cols = cols;
    source->n++;
    SC_TRY_ALLOC(*time = sc_expr_column(an->a, out->id, out->type, out->nullable, name));
    return sc_an_project(an, plan, exprs, out, plan->n_out + 1, &source->plan);
}

static struct sc_error *watermark(struct sc_an *an, const struct sc_ast_rel *r, const struct sc_expr *time,
                                  struct sc_source *source) {
    if (time->kind != SC_X_COLUMN || r->streaming.name.n)
        SC_TRY(add_event_time(an, r, &time, source));
    if (!sc_reads_stream(source->plan))
        return NULL;
    if (time->type->id != SC_T_TIMESTAMP)
        return sc_error_at(SC_ERR(STREAM_EVENT_TIME, {"eventName", sc_an_quote(an, &time->name, 1)},
                                  {"eventType", sc_type_sql(an->a, time->type)}),
                           r->at);
    struct sc_logical *node = sc_an_node(an, SC_L_WATERMARK, &source->plan, 1, source->plan->out, source->plan->n_out);
    SC_TRY_ALLOC(source->plan = node);
    node->watermark.time = time;
    node->watermark.delay_ms = r->streaming.delay_ms;
    return mark_watermark(an, node, source);
}

struct sc_error *sc_an_streaming(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                 struct sc_source *ret) {
    const uint32_t n = r->streaming.n_columns;
    const struct sc_expr **columns = SC_NEW_N(an->a, const struct sc_expr *, n);
    SC_TRY_ALLOC(columns);
    SC_TRY(sc_an_relation(an, around, r->streaming.input, ret));
    if (r->streaming.is_source)
        return sc_reads_stream(ret->plan)
                   ? NULL
                   : sc_an_unsupported("streaming from a view or a WITH query that does not read a stream", r->at);
    struct sc_frame f = {.an = an, .around = *around, .from = ret, .clause = SC_CL_WHERE};
    for (uint32_t i = 0; i < n; i++) {
        struct sc_typed x;
        SC_TRY(sc_an_expr(&f, r->streaming.columns[i], &x));
        if (r->streaming.is_watermark)
            return watermark(an, r, x.e, ret);
        if (x.e->kind != SC_X_COLUMN)
            return sc_an_unsupported("a nested field as a key of dropDuplicates", r->at);
        columns[i] = x.e;
    }
    struct sc_logical *node = sc_an_node(an, SC_L_DEDUPLICATE, &ret->plan, 1, ret->plan->out, ret->plan->n_out);
    SC_TRY_ALLOC(ret->plan = node);
    node->deduplicate.keys = columns;
    node->deduplicate.n_keys = n;
    node->deduplicate.within_watermark = r->streaming.within_watermark;
    return NULL;
}
