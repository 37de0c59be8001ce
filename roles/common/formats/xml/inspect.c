/* What planning learns of an XML file: the type that its rows share. */
#include "roles/common/serde/xml/read.h"
#include "xml.h"

#define SCRATCH_BYTES ((size_t)64 << 10)

static const struct sc_type *one_field(struct sc_arena *a, struct sc_str name, const struct sc_type *type) {
    struct sc_type *t = SC_NEW(a, struct sc_type);
    struct sc_field *field = SC_NEW(a, struct sc_field);
    if (!t || !field)
        return NULL;
    *field = (struct sc_field){name, type, true};
    *t = (struct sc_type){.id = SC_T_STRUCT, .n_fields = 1, .fields = field};
    return t;
}

/* What a malformed record contributes to the schema: in PERMISSIVE mode, the column that receives it. */
static struct sc_error *malformed_type(struct sc_arena *a, const struct sc_window *w, const struct sc_xml_options *o,
                                       struct sc_str row, const struct sc_type **ret) {
    *ret = sc_type_of(SC_T_VOID);
    if (o->forms.mode == SC_FAILFAST)
        return SC_ERR(MALFORMED_RECORD, {"badRecord", SC_F(SC_STR_FMT, SC_STR_ARG(sc_str_sub(row, 0, 200)))},
                      {"path", SC_F(SC_STR_FMT, SC_STR_ARG(w->stream.file->path))});
    if (o->forms.mode != SC_PERMISSIVE)
        return NULL;
    *ret = one_field(a, o->forms.corrupt, sc_type_of(SC_T_STRING));
    return *ret ? NULL : sc_error_no_memory();
}

/* Of the rows so far only their type counts: it moves to a new arena, and their trees go with the old one. */
static struct sc_error *compact(struct sc_arena *a, const struct sc_type **t) {
    struct sc_arena old = *a;
    sc_arena_init(a);
    *t = sc_type_copy(a, *t);
    sc_arena_free(&old);
    return *t ? NULL : sc_error_no_memory();
}

/* `a` holds nothing else. */
static struct sc_error *add_rows(struct sc_arena *a, struct sc_window *w, const struct sc_xml_options *o, struct sc_xml *xml, struct sc_zone_cache *zones, const struct sc_type **t) {
    struct sc_str row;
    double due = 0;
    size_t type_bytes = 0;
    while (!sc_window_done(w)) {
        if (!sc_xml_element(w, o, &row)) {
            if (w->at_end) return NULL;
            SC_TRY(sc_cancel_check(w->stream.env->cancel));
            SC_TRY(sc_window_fill(w));
            continue;
        }
        due += o->sampling;
        if (due < 1) continue;
        due -= 1;
        const struct sc_xml_node *n;
        SC_TRY(sc_xml_tree(xml, a, row, &n));
        const struct sc_type *next = n ? sc_xml_infer(o, a, n, zones) : NULL;
        if (!n)
            SC_TRY(malformed_type(a, w, o, row, &next));
        else if (next && next->id != SC_T_STRUCT && next->id != SC_T_VOID)
            next = one_field(a, o->value_tag, next); /* a row of text only */
        *t = next ? sc_xml_merge(o, a, *t, next) : NULL;
        SC_TRY_ALLOC(*t);
        if (a->total < SCRATCH_BYTES + 4 * type_bytes) continue;
        SC_TRY(compact(a, t));
        type_bytes = a->total;
    }
    return NULL;
}

static struct sc_error *to_schema(struct sc_arena *a, const struct sc_xml_options *o, const struct sc_type *t, struct sc_schema *ret) {
    bool rows = t->id == SC_T_STRUCT, none = t->id == SC_T_VOID;
    *ret = (struct sc_schema){rows ? t->n_fields : !none, SC_NEW_N(a, struct sc_field, t->n_fields + 1)};
    SC_TRY_ALLOC(ret->fields);
    if (rows && t->n_fields) memcpy(ret->fields, t->fields, t->n_fields * sizeof *ret->fields);
    if (!rows) ret->fields[0] = (struct sc_field){o->value_tag, t, true}; /* rows of text only */
    return NULL;
}

struct sc_error *sc_xml_inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file, const struct sc_option *options,
                                uint32_t n_options, struct sc_file_facts *ret) {
    const struct sc_forms_env forms = {.a = a, .zone_name = sc_str_c(env->time_zone), .detected = env->detected};
    struct sc_xml_options o;
    if (!sc_option_find(options, n_options, "rowTag")) return SC_ERR(XML_ROW_TAG_MISSING, {"rowTag", "`rowTag`"});
    struct sc_window w = {0};
    struct sc_xml *xml = NULL;
    struct sc_arena scratch = {0};
    struct sc_zone_cache zones = {.n = 0};
    const struct sc_type *t = sc_type_of(SC_T_VOID);
    *ret = (struct sc_file_facts){0};
    SC_TRY(sc_xml_options_read(&forms, options, n_options, &o));
    SC_TRY(sc_window_splits(a, file, false, ret));
    if (env->schema_known) return NULL;
    if (o.forms.variant.n) return sc_forms_variant_schema(a, &o.forms, &ret->schema);
    struct sc_error *e = sc_xml_open_rows(&o, &xml);
    if (!e) e = sc_window_open(&w, env, *file, sc_xml_encoding(o.encoding),
                               (struct sc_str){0}, 0, file->size);
    if (!e) e = add_rows(&scratch, &w, &o, xml, &zones, &t);
    if (!e) e = (t = sc_type_copy(a, t)) ? to_schema(a, &o, t, &ret->schema) : sc_error_no_memory();
    sc_arena_free(&scratch);
    sc_window_close(&w);
    sc_zone_cache_free(&zones);
    sc_xml_close(xml);
    return e;
}

struct sc_error *sc_xml_merge_files(struct sc_arena *a, const struct sc_file_facts *files, uint32_t n, const struct sc_option *options, uint32_t n_options,
                                    struct sc_schema *ret) {
    const struct sc_type *t = sc_type_of(SC_T_VOID);
    struct sc_xml_options o;
    SC_TRY(sc_xml_options_read(&(struct sc_forms_env){.a = a}, options, n_options, &o));
    if (o.forms.variant.n) return sc_forms_variant_schema(a, &o.forms, ret);
    for (uint32_t i = 0; i < n; i++) {
        struct sc_type *row = SC_NEW(a, struct sc_type);
        SC_TRY_ALLOC(row);
        *row = (struct sc_type){.id = SC_T_STRUCT, .n_fields = files[i].schema.n, .fields = files[i].schema.fields};
        t = sc_xml_merge(&o, a, t, row);
        SC_TRY_ALLOC(t);
    }
    t = sc_xml_settle(a, t);
    SC_TRY_ALLOC(t);
    return to_schema(a, &o, t, ret);
}
