/* The schema of CSV, JSON or XML records that a DataFrame holds, by the rules for files. */
#include "roles/common/formats/csv/layout.h"
#include "roles/common/formats/format.h"
#include "roles/common/serde/csv/values.h"
#include "roles/common/serde/json/infer.h"
#include "roles/common/serde/xml/read.h"
#include "sources.h"

/* ---- the sample ---- */

struct sample {
    double ratio, due;
    /* `record` is a copy in `scratch`, followed by the slack that the parsers need. */
    struct sc_error *(*add)(struct sample *s, char *record, size_t n);
    struct sc_arena scratch; /* of one record */
};

static char *with_slack(struct sc_arena *a, struct sc_str text) {
    size_t slack = (size_t)SC_JSON_SLACK + SC_CSV_SLACK;
    char *copy = sc_arena_alloc(a, text.n + slack);
    if (copy && text.n)
        memcpy(copy, text.p, text.n);
    if (copy)
        memset(copy + text.n, 0, slack);
    return copy;
}

static struct sc_error *add_batches(struct sc_result *r, struct sample *s) {
    for (;;) {
        const struct sc_batch *b;
        SC_TRY(sc_result_next(r, &b));
        if (!b)
            return NULL;
        const struct sc_strv *values = sc_vec_values(&b->cols[0]);
        for (uint32_t i = 0; i < sc_batch_count(b); i++) {
            s->due += s->ratio;
            if (s->due < 1)
                continue;
            s->due -= 1;
            sc_arena_reset(&s->scratch);
            struct sc_str text = sc_strv_str(&values[sc_vec_index(&b->cols[0], sc_batch_row(b, i))]);
            char *record = with_slack(&s->scratch, text);
            SC_TRY_ALLOC(record);
            SC_TRY(s->add(s, record, text.n));
        }
    }
}

static struct sc_error *take_sample(struct sc_df_planner *p, const struct sc_plan_texts *texts, struct sample *s) {
    struct sc_result *r;
    SC_TRY(sc_session_collect(p->session, texts->records.df, p->cancel, &r));
    struct sc_error *e = add_batches(r, s);
    sc_result_free(r);
    sc_arena_free(&s->scratch);
    return e;
}

static struct sc_forms_env forms_env(struct sc_df_planner *p) {
    const char *zone = sc_conf_str(sc_session_conf(p->session), SC_K_TIME_ZONE);
    return (struct sc_forms_env){.a = p->a, .zone_name = sc_str_c(zone)};
}

static struct sc_error *malformed(const char *record, size_t n) {
    return SC_ERR(MALFORMED_RECORD, {"badRecord", SC_F("%.*s", (int)SC_MIN(n, (size_t)200), record)},
                  {"path", "the DataFrame"});
}

/* The format's own last step, as for two files: one with the records, one with the column for malformed ones. */
static struct sc_error *settle(struct sc_df_planner *p, const struct sc_plan_texts *texts, const struct sc_type *rows,
                               struct sc_str corrupt, const struct sc_type **ret) {
    bool is_json = texts->format == CONNECT__PARSE__PARSE_FORMAT__PARSE_FORMAT_JSON;
    const struct sc_format *f = sc_format_find(is_json ? SC_STR("json") : SC_STR("xml"));
    struct sc_field extra = {.name = corrupt, .type = sc_type_of(SC_T_STRING), .nullable = true};
    const struct sc_file_facts files[] = {
        {.schema = {rows->id == SC_T_STRUCT ? rows->n_fields : 0, (struct sc_field *)(uintptr_t)rows->fields}},
        {.schema = {1, &extra}}};
    struct sc_schema s;
    SC_TRY(f->merge(p->a, files, corrupt.n ? 2 : 1, texts->options.v, (uint32_t)texts->options.n, &s));
    *ret = sc_type_copy(p->a, &(struct sc_type){.id = SC_T_STRUCT, .n_fields = s.n, .fields = s.fields});
    return *ret ? NULL : sc_error_no_memory();
}

/* ---- JSON ---- */

struct json_sample {
    struct sample base;
    struct sc_json_options options;
    struct sc_json_infer infer;
};

static struct sc_error *add_json(struct sample *base, char *record, size_t n) {
    struct json_sample *s = SC_CONTAINER_OF(base, struct json_sample, base);
    bool ok;
    SC_TRY(sc_json_infer_add(&s->infer, (struct sc_str){record, n}, true, &ok));
    return ok || s->options.forms.mode != SC_FAILFAST ? NULL : malformed(record, n);
}

static struct sc_error *infer_json(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                   const struct sc_type **ret) {
    const struct sc_forms_env env = forms_env(p);
    struct json_sample s = {.base.add = add_json};
    const struct sc_type *rows = NULL;
    SC_TRY(sc_json_options_read(&env, texts->options.v, (uint32_t)texts->options.n, &s.options));
    s.base.ratio = s.options.sampling;
    sc_json_infer_init(&s.infer, &s.options);
    struct sc_error *e = take_sample(p, texts, &s.base);
    if (!e)
        e = sc_json_infer_end(&s.infer, p->a, true, &rows);
    bool keeps_corrupt = s.infer.corrupt && s.options.forms.mode == SC_PERMISSIVE;
    sc_json_infer_free(&s.infer);
    return e ? e : settle(p, texts, rows, keeps_corrupt ? s.options.forms.corrupt : SC_STR(""), ret);
}

/* ---- XML ---- */

struct xml_sample {
    struct sample base;
    struct sc_xml_options options;
    struct sc_xml *parser;
    struct sc_zone_cache zones;
    struct sc_arena *a;
    const struct sc_type *rows;
    bool corrupt;
};

static struct sc_error *add_xml(struct sample *base, char *record, size_t n) {
    struct xml_sample *s = SC_CONTAINER_OF(base, struct xml_sample, base);
    const struct sc_xml_node *root;
    SC_TRY(sc_xml_tree(s->parser, &base->scratch, (struct sc_str){record, n}, &root));
    s->corrupt |= !root;
    if (!root)
        return s->options.forms.mode == SC_FAILFAST ? malformed(record, n) : NULL;
    const struct sc_type *t = sc_xml_infer(&s->options, &base->scratch, root, &s->zones);
    SC_TRY_ALLOC(t);
    const struct sc_field value = {.name = s->options.value_tag, .type = t, .nullable = true};
    const struct sc_type only_text = {.id = SC_T_STRUCT, .n_fields = 1, .fields = &value};
    t = sc_xml_merge(&s->options, &base->scratch, s->rows, t->id == SC_T_STRUCT || t->id == SC_T_VOID ? t : &only_text);
    SC_TRY_ALLOC(t);
    if (!sc_type_eq(t, s->rows))
        SC_TRY_ALLOC(s->rows = sc_type_copy(s->a, t));
    return NULL;
}

static struct sc_error *infer_xml(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                  const struct sc_type **ret) {
    const struct sc_forms_env env = forms_env(p);
    struct xml_sample s = {.base.add = add_xml, .a = p->a, .rows = sc_type_of(SC_T_VOID)};
    SC_TRY(sc_xml_options_read(&env, texts->options.v, (uint32_t)texts->options.n, &s.options));
    SC_TRY(sc_xml_open(&s.parser));
    s.base.ratio = s.options.sampling;
    struct sc_error *e = take_sample(p, texts, &s.base);
    sc_zone_cache_free(&s.zones);
    sc_xml_close(s.parser);
    bool keeps_corrupt = s.corrupt && s.options.forms.mode == SC_PERMISSIVE;
    return e ? e : settle(p, texts, s.rows, keeps_corrupt ? s.options.forms.corrupt : SC_STR(""), ret);
}

struct sc_error *sc_plan_infer_schema(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                      const struct sc_type **ret) {
    bool is_json = texts->format == CONNECT__PARSE__PARSE_FORMAT__PARSE_FORMAT_JSON;
    return is_json ? infer_json(p, texts, ret) : infer_xml(p, texts, ret);
}

/* ---- CSV ---- */

struct csv_sample {
    struct sample base;
    struct sc_csv_options options;
    struct sc_csv_scan scan;
    struct sc_zone_cache zones;
    uint32_t n_columns;
    struct sc_csv_guess *guesses;
};

static struct sc_error *open_csv(struct sc_df_planner *p, const struct sc_plan_options *options, struct csv_sample *s) {
    const struct sc_forms_env env = forms_env(p);
    SC_TRY(sc_csv_options_read(&env, options->v, (uint32_t)options->n, &s->options));
    s->options.one_record = true;
    sc_csv_scan_init(&s->scan, &s->options);
    return NULL;
}

static struct sc_error *add_csv(struct sample *base, char *record, size_t n) {
    struct csv_sample *s = SC_CONTAINER_OF(base, struct csv_sample, base);
    enum sc_csv_next next;
    sc_csv_scan_text(&s->scan, record, 0, n, true);
    SC_TRY(sc_csv_scan_next(&s->scan, &next));
    if (next == SC_CSV_WRONG)
        return malformed(record, n);
    for (uint32_t i = 0; next == SC_CSV_RECORD && i < SC_MIN(s->scan.n_fields, s->n_columns); i++) {
        struct sc_str text;
        if (s->guesses[i].type != SC_T_STRING && sc_csv_present(&s->scan, &s->scan.fields[i], &text) && text.n)
            sc_csv_infer(&s->options, text, &s->zones, &s->guesses[i]);
    }
    return NULL;
}

struct sc_error *sc_plan_csv_columns(struct sc_df_planner *p, const struct sc_plan_options *options,
                                     struct sc_str record, struct sc_schema *ret) {
    struct csv_sample s = {0};
    char *copy = with_slack(p->a, record);
    SC_TRY_ALLOC(copy);
    SC_TRY(open_csv(p, options, &s));
    struct sc_error *e = add_csv(&s.base, copy, record.n);
    if (!e)
        e = sc_csv_name_columns(p->a, &s.options, &s.scan, ret);
    sc_csv_scan_free(&s.scan);
    return e;
}

struct sc_error *sc_plan_infer_csv(struct sc_df_planner *p, const struct sc_plan_texts *texts,
                                   struct sc_schema *columns) {
    struct csv_sample s = {.base.add = add_csv, .n_columns = columns->n};
    SC_TRY_ALLOC(s.guesses = SC_NEW_N(p->a, struct sc_csv_guess, columns->n));
    SC_TRY(open_csv(p, &texts->options, &s));
    s.base.ratio = s.options.sampling;
    struct sc_error *e = take_sample(p, texts, &s.base);
    sc_csv_scan_free(&s.scan);
    sc_zone_cache_free(&s.zones);
    SC_TRY(e);
    for (uint32_t i = 0; i < columns->n; i++)
        SC_TRY_ALLOC(columns->fields[i].type = sc_csv_guessed(p->a, &s.guesses[i]));
    return NULL;
}
