/* withWatermark and dropDuplicates of streaming DataFrames: nodes that pass their input's columns on. */
#include <jansson.h>

#include "relation.h"
#include "roles/common/plan/state/stateful.h"
#include "roles/driver/compiler/analyzer/expression/expression.h"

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

struct sc_error *sc_an_streaming(struct sc_an *an, const struct sc_around *around, const struct sc_ast_rel *r,
                                 struct sc_source *ret) {
    const uint32_t n = r->streaming.n_columns;
    const struct sc_expr **columns = SC_NEW_N(an->a, const struct sc_expr *, n);
    SC_TRY_ALLOC(columns);
    SC_TRY(sc_an_relation(an, around, r->streaming.input, ret));
    struct sc_frame f = {.an = an, .around = *around, .from = ret, .clause = SC_CL_WHERE};
    for (uint32_t i = 0; i < n; i++) {
        struct sc_typed x;
        SC_TRY(sc_an_expr(&f, r->streaming.columns[i], &x));
        if (x.e->kind != SC_X_COLUMN)
            return sc_an_unsupported("a nested field as an event time or as a key of dropDuplicates", r->at);
        columns[i] = x.e;
    }
    const enum sc_logical_op op = r->streaming.is_watermark ? SC_L_WATERMARK : SC_L_DEDUPLICATE;
    struct sc_logical *node = sc_an_node(an, op, &ret->plan, 1, ret->plan->out, ret->plan->n_out);
    SC_TRY_ALLOC(node);
    if (r->streaming.is_watermark) {
        node->watermark.time = columns[0];
        node->watermark.delay_ms = r->streaming.delay_ms;
        SC_TRY(mark_watermark(an, node, ret));
    } else {
        node->deduplicate.keys = columns;
        node->deduplicate.n_keys = n;
        node->deduplicate.within_watermark = r->streaming.within_watermark;
    }
    ret->plan = node;
    return NULL;
}
