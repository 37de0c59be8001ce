/* The schema of CSV, JSON or XML records that a DataFrame holds, by the rules for files. */
#include "roles/common/formats/format.h"
#include "roles/common/formats/inference/records.h"
#include "roles/driver/planner/native/job.h"
#include "sources.h"

struct inference {
    struct sc_record_rules rules;
    struct sc_record_inference *state;
    double sampling, due;
    bool is_complete; /* every partial schema has arrived */
};

static struct sc_record_rules rules_of(struct sc_df_planner *p, enum sc_record_format format,
                                       const struct sc_plan_options *options) {
    const char *zone = sc_conf_str(sc_session_conf(p->session), SC_K_TIME_ZONE);
    return (struct sc_record_rules){format, options->v, (uint32_t)options->n, sc_str_c(zone)};
}

typedef struct sc_error *add_fn(struct inference *x, struct sc_str value);

static struct sc_error *merge_partial(struct inference *x, struct sc_str partial) {
    return x->is_complete ? sc_record_inference_merge(x->state, partial, &x->is_complete) : NULL;
}

static struct sc_error *sample_record(struct inference *x, struct sc_str record) {
    x->due += x->sampling;
    if (x->due < 1)
        return NULL;
    x->due -= 1;
    return sc_record_inference_add(x->state, record);
}

static struct sc_error *add_batches(struct sc_result *r, add_fn *add, struct inference *x) {
    for (;;) {
        const struct sc_batch *b;
        SC_TRY(sc_result_next(r, &b));
        if (!b)
            return NULL;
        const struct sc_strv *values = sc_vec_values(&b->cols[0]);
        for (uint32_t i = 0; i < sc_batch_count(b); i++)
            SC_TRY(add(x, sc_strv_str(&values[sc_vec_index(&b->cols[0], sc_batch_row(b, i))])));
    }
}

static struct sc_error *add_rows(struct sc_df_planner *p, const struct sc_plan_input *rows, add_fn *add,
                                 struct inference *x) {
    struct sc_result *r;
    SC_TRY(sc_session_collect(p->session, rows->df, p->cancel, &r));
    struct sc_error *e = add_batches(r, add, x);
    sc_result_free(r);
    return e;
}

/* Whether a record is sampled depends on how many precede it in all partitions, so the driver draws a sample. */
static struct sc_error *infer(struct sc_df_planner *p, const struct sc_plan_texts *texts, struct inference *x,
                              struct sc_record_schema *ret) {
    SC_TRY(sc_record_inference_new(&x->rules, &x->state));
    const struct sc_forms *forms = sc_record_inference_forms(x->state, &x->sampling);
    x->is_complete = x->sampling >= 1;
    if (x->is_complete) {
        struct sc_buf model = {0};
        struct sc_plan_input partials;
        sc_record_rules_put(&model, &x->rules);
        SC_TRY(sc_plan_analyze(p, sc_job_map(p, &sc_native_infer_records, &model, texts->records.rel, "partial BINARY"),
                               &partials));
        SC_TRY(add_rows(p, &partials, merge_partial, x));
    }
    if (!x->is_complete)
        SC_TRY(add_rows(p, &texts->records, sample_record, x));
    SC_TRY(sc_record_inference_end(x->state, p->a, ret));
    ret->has_malformed &= forms->mode == SC_PERMISSIVE;
    return NULL;
}

/* The format's own last step, as for two files: one with the records, one with the column for malformed ones. */
static struct sc_error *settle(struct sc_df_planner *p, const struct inference *x, struct sc_record_schema found,
                               const struct sc_type **ret) {
    const struct sc_format *f = sc_format_find(x->rules.format == SC_RECORDS_JSON ? SC_STR("json") : SC_STR("xml"));
    const struct sc_type *rows = found.type;
    double sampling;
    struct sc_field extra = {sc_record_inference_forms(x->state, &sampling)->corrupt, sc_type_of(SC_T_STRING), true};
    const struct sc_file_facts files[] = {
        {.schema = {rows->id == SC_T_STRUCT ? rows->n_fields : 0, (struct sc_field *)(uintptr_t)rows->fields}},
        {.schema = {1, &extra}}};
    struct sc_schema s;
    SC_TRY(
        f->merge(p->a, files, found.has_malformed && extra.name.n ? 2 : 1, x->rules.options, x->rules.n_options, &s));
    *ret = sc_type_copy(p->a, &(struct sc_type){.id = SC_T_STRUCT, .n_fields = s.n, .fields = s.fields});
    return *ret ? NULL : sc_error_no_memory();
}

struct sc_error *sc_plan_infer_schema(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                      const struct sc_type **ret) {
    const bool is_json = texts->format == CONNECT__PARSE__PARSE_FORMAT__PARSE_FORMAT_JSON;
    struct inference x = {rules_of(p, is_json ? SC_RECORDS_JSON : SC_RECORDS_XML, &texts->options)};
    struct sc_record_schema found;
    struct sc_error *e = infer(p, texts, &x, &found);
    if (!e)
        e = settle(p, &x, found, ret);
    sc_record_inference_free(x.state);
    return e;
}

struct sc_error *sc_plan_csv_columns(struct sc_df_planner *p, const struct sc_plan_options *options,
                                     struct sc_str record, struct sc_schema *ret) {
    const struct sc_record_rules rules = rules_of(p, SC_RECORDS_CSV, options);
    return sc_record_csv_columns(p->a, &rules, record, ret);
}

struct sc_error *sc_plan_infer_csv(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                   struct sc_schema *columns) {
    struct inference x = {rules_of(p, SC_RECORDS_CSV, &texts->options)};
    struct sc_record_schema found;
    x.rules.n_columns = columns->n;
    struct sc_error *e = infer(p, texts, &x, &found);
    sc_record_inference_free(x.state);
    SC_TRY(e);
    for (uint32_t i = 0; i < columns->n; i++)
        if (found.type->fields[i].type->id != SC_T_VOID)
            columns->fields[i].type = found.type->fields[i].type;
    return NULL;
}
