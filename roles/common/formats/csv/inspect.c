/* What planning learns of a CSV file: names from the first record, types from its records with inferSchema, byte ranges as splits. */
#include "base/name_index.h"
#include "roles/common/formats/io/recode.h"
#include "layout.h"

/* Spark's makeSafeHeader: a missing name becomes _c<place>, one that comes twice (in any case) gets its place behind it. */
struct sc_error *sc_csv_name_columns(struct sc_arena *a, const struct sc_csv_options *o, struct sc_csv_scan *s,
                                     struct sc_schema *ret) {
    *ret = (struct sc_schema){s->n_fields, SC_NEW_N(a, struct sc_field, s->n_fields)};
    struct sc_str *given = SC_NEW_N(a, struct sc_str, s->n_fields);
    if (!ret->fields || !given) return sc_error_no_memory();
    for (uint32_t i = 0; i < ret->n && o->header; i++) given[i] = sc_csv_text(s, &s->fields[i]);
    const struct sc_names names = {given, sizeof *given, ret->n};
    struct sc_hash_index index = {0};
    for (uint32_t i = 0; i < ret->n; i++) {
        bool twice = given[i].n && (sc_names_first(a, &index, names, given[i]) < i || sc_names_next(&index, names, i) < names.n);
        const char *name = !given[i].n || sc_str_eq(given[i], o->null_value) ? sc_arena_printf(a, "_c%u", i)
                           : twice ? sc_arena_printf(a, SC_STR_FMT "%u", SC_STR_ARG(given[i]), i) : sc_arena_strndup(a, given[i].p, given[i].n);
        SC_TRY_ALLOC(name);
        ret->fields[i] = (struct sc_field){sc_str_c(name), sc_type_of(SC_T_STRING), true};
    }
    return NULL;
}

static void guess_type(const struct sc_csv_options *o, enum sc_csv_style style, struct sc_str s,
                       struct sc_zone_cache *zones, struct sc_csv_guess *g) {
    char standard[SC_NUMBER_TEXT_MAX];
    if (!style || !sc_csv_standardize(style, &s, standard)) {
        sc_csv_infer(o, s, zones, g);
        return;
    }
    sc_csv_infer(&(struct sc_csv_options){.forms.zone = o->forms.zone, .prefer_date = o->prefer_date}, s, zones, g);
}

/* From the records that fall into the sample, evenly spread; `found`: the scan has the first one. */
static struct sc_error *guess_types(struct sc_csv_records *r, const struct sc_csv_options *o, bool found, struct sc_zone_cache *zones, struct sc_csv_guess *g,
                                    const enum sc_csv_style *styles, struct sc_file_facts *ret) {
    double due = 0;
    for (; found; ret->rows++) {
        uint32_t n = SC_MIN(r->scan.n_fields, ret->schema.n);
        due += o->sampling;
        for (uint32_t i = 0; i < n && due >= 1; i++) {
            struct sc_str s;
            if (g[i].type != SC_T_STRING && sc_csv_present(&r->scan, &r->scan.fields[i], &s) && s.n)
                guess_type(o, styles[i], s, zones, &g[i]);
        }
        if (due >= 1) due -= 1;
        SC_TRY(sc_csv_records_step(r, &found));
    }
    ret->rows_known = true;
    return NULL;
}

static struct sc_error *infer_types(struct sc_arena *a, struct sc_csv_records *r, const struct sc_csv_options *o, bool found,
                                    const struct sc_detected *detected, struct sc_file_facts *ret) {
    struct sc_csv_guess *g = SC_NEW_N(a, struct sc_csv_guess, ret->schema.n);
    struct sc_zone_cache zones = {.n = 0};
    SC_TRY_ALLOC(g);
    enum sc_csv_style *styles = SC_NEW_N(a, enum sc_csv_style, ret->schema.n);
    SC_TRY_ALLOC(styles);
    for (uint32_t i = 0; i < ret->schema.n; i++)
        styles[i] = sc_csv_style_of(detected, ret->schema.fields[i].name);
    struct sc_error *e = guess_types(r, o, found, &zones, g, styles, ret);
    sc_zone_cache_free(&zones);
    for (uint32_t i = 0; i < ret->schema.n && !e; i++) {
        /* A column without values stays VOID until sc_csv_merge has seen the other files. */
        ret->schema.fields[i].type = g[i].type == SC_T_VOID ? sc_type_of(SC_T_VOID) : sc_csv_guessed(a, &g[i]);
        if (!ret->schema.fields[i].type) e = sc_error_no_memory();
    }
    return e;
}

/* Keeps the header. */
static struct sc_error *reopen(struct sc_csv_records *r, const struct sc_csv_options *o, const struct sc_reader_env *env, const struct sc_split *split) {
    const struct sc_buf header = r->header;
    r->header = (struct sc_buf){0};
    sc_csv_records_close(r);
    struct sc_error *e = sc_csv_records_open(r, o, env, split);
    r->header = header;
    return e;
}

/* Places in the text say nothing of those in the file, so even the first split is opened anew. */
static struct sc_error *enter_bzip2_split(struct sc_csv_records *r, const struct sc_csv_options *o, const struct sc_reader_env *env,
                                          const struct sc_split *split, bool *found) {
    SC_TRY(reopen(r, o, env, split));
    if (!split->off) SC_TRY(sc_csv_skip_titles(r));
    if (!split->off && o->header && !r->header.n) SC_TRY(sc_csv_records_step(r, found)); /* one that is kept is skipped anyway */
    return sc_csv_records_step(r, found);
}

/* From the file's first record, which is the header or else belongs to the first split, to the split's first record of data. */
static struct sc_error *enter_split(struct sc_csv_records *r, const struct sc_csv_options *o, const struct sc_reader_env *env, struct sc_split split, bool *found) {
    const uint64_t end = split.off + split.len;
    if (split.len < split.file_size && sc_pack_of(split.path) == SC_PACK_BZIP2) return enter_bzip2_split(r, o, env, &split, found);
    if (!split.off) {
        if (!r->window.whole) r->window.end = end;
        return o->header ? sc_csv_records_step(r, found) : NULL;
    }
    split.off = SC_MAX(split.off, r->window.base + r->scan.at);
    *found = split.off < end;
    if (!*found) return NULL;
    split.len = end - split.off;
    SC_TRY(reopen(r, o, env, &split));
    return sc_csv_records_step(r, found);
}

static struct sc_error *infer_split(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_csv_options *o, const struct sc_split *split,
                                    struct sc_file_facts *ret) {
    struct sc_csv_records r = {0};
    struct sc_split whole = *split;
    bool found = false;
    whole.off = 0;
    whole.len = split->file_size;
    struct sc_error *e = sc_csv_records_open(&r, o, env, &whole);
    if (!e) e = sc_csv_skip_titles(&r);
    if (!e) e = sc_csv_records_step(&r, &found);
    if (!e && found && (o->skip_headers || (o->header && !o->multi_line))) e = sc_csv_keep_header(&r); /* Spark infers from no line that equals it */
    if (!e && found) e = sc_csv_name_columns(a, o, &r.scan, &ret->schema);
    if (!e && found && o->infer) e = enter_split(&r, o, env, *split, &found);
    if (!e && o->infer) e = infer_types(a, &r, o, found, &env->detected, ret);
    sc_csv_records_close(&r);
    return e;
}

struct sc_error *sc_csv_infer_split(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_split *split, const struct sc_option *options,
                                    uint32_t n_options, struct sc_file_facts *ret) {
    struct sc_csv_options o;
    *ret = (struct sc_file_facts){0};
    SC_TRY(sc_csv_options_read(&(struct sc_forms_env){.a = a, .zone_name = sc_str_c(env->time_zone), .detected = env->detected}, options, n_options, &o));
    return infer_split(a, env, &o, split, ret);
}

struct sc_error *sc_csv_inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file, const struct sc_option *options,
                                uint32_t n_options, struct sc_file_facts *ret) {
    const struct sc_forms_env forms = {.a = a, .zone_name = sc_str_c(env->time_zone), .detected = env->detected};
    struct sc_csv_options o;
    *ret = (struct sc_file_facts){0};
    SC_TRY(sc_csv_options_read(&forms, options, n_options, &o));
    SC_TRY(sc_window_splits(a, file, !o.multi_line && sc_window_splittable(file->path, o.encoding), ret));
    if (env->schema_known) return NULL;
    if (o.forms.variant.n) return sc_forms_variant_schema(a, &o.forms, &ret->schema);
    const struct sc_split whole = {.path = file->path, .len = file->size, .file_size = file->size, .mtime_us = file->mtime_us};
    return infer_split(a, env, &o, &whole, ret);
}
