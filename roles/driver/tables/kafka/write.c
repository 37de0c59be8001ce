
#include "kafka.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/compiler/optimizer/optimizer.h"
#include "roles/driver/tables/diverted/diverted.h"

static const struct input {
    const char *name, *types;
    enum sc_type_id id; /* of the null that stands for a missing column */
} inputs[SC_KAFKA_INPUTS] = {
    [SC_KAFKA_IN_TOPIC] = {"topic", "STRING", SC_T_STRING},
    [SC_KAFKA_IN_KEY] = {"key", "STRING or BINARY", SC_T_BINARY},
    [SC_KAFKA_IN_VALUE] = {"value", "STRING or BINARY", SC_T_BINARY},
    [SC_KAFKA_IN_PARTITION] = {"partition", "INT", SC_T_INT},
    [SC_KAFKA_IN_HEADERS] = {"headers", "ARRAY<STRUCT<key: STRING, value: BINARY>>", SC_T_ARRAY},
};

static struct sc_error *invalid(const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", "Cannot write to Kafka"}, {"reason", reason});
}

static bool accepts(const struct input *input, const struct sc_type *t) {
    if (input->id == SC_T_ARRAY)
        return sc_kafka_is_headers(t);
    return t->id == input->id || (input->id != SC_T_INT && sc_type_is_string(t));
}

/* As in Spark, the first column with exactly that name counts. */
static struct sc_error *input_of(struct sc_arena *a, const struct sc_logical *rows, enum sc_kafka_input which,
                                 const struct sc_expr **ret) {
    const struct input *input = &inputs[which];
    for (const struct sc_attr *c = rows->out; c < rows->out + rows->n_out; c++) {
        if (!sc_str_eqc(c->name, input->name))
            continue;
        if (!accepts(input, c->type))
            return invalid(SC_F("the column %s must have the type %s", input->name, input->types));
        SC_TRY_ALLOC(*ret = sc_expr_column(a, c->id, c->type, c->nullable, c->name));
        return NULL;
    }
    if (which == SC_KAFKA_IN_TOPIC)
        return invalid("it requires the option topic, or a column of that name");
    if (which == SC_KAFKA_IN_VALUE)
        return invalid("it requires a column named value");
    const struct sc_type *type = input->id == SC_T_ARRAY ? sc_kafka_headers_type(a) : sc_type_of(input->id);
    SC_TRY_ALLOC(type);
    SC_TRY_ALLOC(*ret = sc_expr_literal(a, type, (struct sc_value){.null = true}));
    return NULL;
}

static struct sc_error *project(struct sc_run *x, const struct sc_logical *rows, struct sc_str topic,
                                const struct sc_logical **ret) {
    struct projection {
        struct sc_logical node;
        const struct sc_logical *child;
        struct sc_attr out[SC_KAFKA_INPUTS];
        const struct sc_expr *exprs[SC_KAFKA_INPUTS];
    } *p = SC_NEW(x->a, struct projection);
    struct sc_opt ids;
    SC_TRY_ALLOC(p);
    SC_TRY(sc_opt_init(&ids, x->a, &x->env, rows));
    if (topic.p)
        SC_TRY_ALLOC(p->exprs[SC_KAFKA_IN_TOPIC] =
                         sc_expr_literal(x->a, sc_type_of(SC_T_STRING), (struct sc_value){.s = topic}));
    for (unsigned c = 0; c < SC_KAFKA_INPUTS; c++) {
        if (!p->exprs[c])
            SC_TRY(input_of(x->a, rows, c, &p->exprs[c]));
        p->out[c] = (struct sc_attr){.id = ids.next_id++,
                                     .name = sc_str_c(inputs[c].name),
                                     .type = p->exprs[c]->type,
                                     .nullable = p->exprs[c]->nullable};
    }
    p->child = rows;
    p->node = (struct sc_logical){
        .op = SC_L_PROJECT, .n_out = SC_KAFKA_INPUTS, .out = p->out, .n_children = 1, .children = &p->child};
    p->node.exprs.exprs = p->exprs;
    *ret = &p->node;
    return NULL;
}

struct sc_error *sc_kafka_plan_write(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                     struct sc_table_write **ret) {
    static const char *const known[] = {"topic", NULL};
    const struct sc_stream_options o = {"Kafka", to->options, to->n_options};
    struct sc_str settings, topic = sc_stream_option(&o, "topic");
    struct kafka_write {
        struct sc_table_write job; /* first */
        struct sc_write records;
    } *w = SC_NEW(x->a, struct kafka_write);
    SC_TRY_ALLOC(w);
    *ret = &w->job;
    if (to->replace != SC_REPLACE_NOTHING)
        return invalid("records can only be appended; use mode(\"append\")");
    if (topic.p && !sc_kafka_is_topic(topic = sc_str_trim(topic)))
        return sc_stream_option_error(&o, "topic", "is not a valid topic name");
    SC_TRY(sc_kafka_client_settings(x, SC_KAFKA_PRODUCER, &o, known, &settings));
    /* With the user's options, so that their secrets are hidden in the statement's text. */
    w->records = (struct sc_write){.format = SC_STR(SC_KAFKA_FORMAT), .options = to->options, .n_options = o.n};
    w->job.files = &w->records;
    SC_TRY(sc_options_append(x->a, &w->records.options, &w->records.n_options, SC_STR(SC_KAFKA_SETTINGS), settings));
    return project(x, rows, topic, &w->job.plan);
}

struct sc_error *sc_kafka_divert(struct sc_run *x, struct sc_table_write *w, int64_t *ret_rows) {
    const struct sc_stream_options o = {"Kafka", w->files->options, w->files->n_options};
    const struct sc_logical *records = w->plan;
    struct sc_diverted to;
    SC_TRY(sc_diverted_find(x, SC_STR(SC_KAFKA_FORMAT), sc_stream_option(&o, "kafka.bootstrap.servers"),
                            sc_stream_option(&o, "topic"), &to));
    if (!to.directory.n)
        return NULL;
    if (to.state == SC_DIVERTED_NOTHING)
        sc_warn(x->s->env.warner, "The records for Kafka go to %s. Reading their topic does not show them.",
                to.directory.p);
    w->plan = NULL;
    return sc_diverted_write(x, &to, records, false, ret_rows);
}

struct sc_error *sc_kafka_begin_write(struct sc_run *x, const struct sc_logical *rows, const struct sc_output *to,
                                      struct sc_table_write **ret) {
    SC_TRY(sc_kafka_plan_write(x, rows, to, ret));
    return sc_kafka_divert(x, *ret, NULL);
}
