/* CSV in strings: a record to a struct and back, and its type. */
#include "base/utf8.h"
#include "roles/common/conf/security/uses.h"
#include "roles/common/serde/csv/variant.h"
#include "roles/common/serde/csv/write.h"
#include "texts.h"

static struct sc_error *read_options(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, bool writing, const void **ret) {
    struct sc_csv_options *o = SC_NEW(a, struct sc_csv_options);
    struct sc_option *options;
    uint32_t n;
    SC_TRY_ALLOC(o);
    SC_TRY(sc_texts_options(a, e, &options, &n));
    if (!writing) SC_TRY(sc_use_check(&(struct sc_use){SC_USE_READS, NULL, {{options, n}}}, SC_STR("csv")));
    const struct sc_forms_env forms = sc_texts_env(a, e, env, writing);
    SC_TRY(sc_csv_options_read(&forms, options, n, o));
    o->one_record = !writing; /* the whole text, line ends and all */
    *ret = o;
    return NULL;
}
static struct sc_error *prepare_read(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) { return read_options(a, e, env, false, ret); }
static struct sc_error *prepare_write(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) { return read_options(a, e, env, true, ret); }

struct local {
    struct sc_local base;
    struct sc_csv_scan scan;
    struct sc_zone_cache zones;
    struct sc_buf text, out;
};

static void local_free(struct sc_local *base) {
    struct local *l = SC_CONTAINER_OF(base, struct local, base);
    sc_csv_scan_free(&l->scan);
    sc_zone_cache_free(&l->zones);
    sc_buf_free(&l->text);
    sc_buf_free(&l->out);
    free(l);
}

static struct sc_error *local_of(struct sc_call *c, struct local **ret) {
    if (!*c->local) {
        struct local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = local_free;
        sc_csv_scan_init(&l->scan, c->state);
        *c->local = &l->base;
    }
    *ret = SC_CONTAINER_OF(*c->local, struct local, base);
    return NULL;
}

/* The fields of a text, which are taken out of a copy. *found false: there is no record. */
static struct sc_error *scan_text(struct sc_call *c, struct local *l, struct sc_str s, bool *found) {
    enum sc_csv_next next;
    char *copy = sc_arena_alloc(c->heap, s.n + SC_CSV_SLACK);
    SC_TRY_ALLOC(copy);
    if (s.n) memcpy(copy, s.p, s.n);
    memset(copy + s.n, 0, SC_CSV_SLACK);
    sc_csv_scan_text(&l->scan, copy, 0, s.n, true);
    SC_TRY(sc_csv_scan_next(&l->scan, &next));
    if (next == SC_CSV_WRONG) return sc_texts_malformed(c, s);
    *found = next == SC_CSV_RECORD;
    return NULL;
}

static struct sc_error *put_variant(struct local *l, struct sc_csv_field *f, struct sc_build *to) {
    struct sc_str v;
    SC_TRY(f ? sc_csv_field_variant(to->a, &l->scan, f, &l->zones, &(uint8_t){0}, &v) : sc_csv_record_variant(to->a, &l->scan, NULL, &l->zones, NULL, &v));
    sc_build_str(to, v);
    return NULL;
}

/* Appends the record to a builder of structs. *good is false when something could not be read, or fields are missing. */
static struct sc_error *put_record(struct local *l, struct sc_build *to, bool *good) {
    const struct sc_csv_options *o = l->scan.options;
    struct sc_build *whole = o->forms.variant.n ? sc_build_child_of(to, SC_T_VARIANT) : NULL;
    uint32_t at = 0;
    if (whole) SC_TRY(put_variant(l, NULL, whole));
    for (uint32_t i = 0; i < to->n_child && !whole; i++) {
        struct sc_build *f = &to->child[i];
        struct sc_str text;
        if (f->type->id == SC_T_STRING && sc_str_eq(to->type->fields[i].name, o->forms.corrupt)) continue;
        if (at++ >= l->scan.n_fields) continue;
        if (f->type->id == SC_T_VARIANT) {
            SC_TRY(put_variant(l, &l->scan.fields[at - 1], f));
        } else if (sc_csv_present(&l->scan, &l->scan.fields[at - 1], &text)) {
            void *slot = sc_build_slot(f);
            if (!slot || sc_csv_value(o, f->type, text, &l->zones, slot)) continue;
            f->n--;
            *good = false;
        }
    }
    sc_build_close_with_nulls(to);
    *good &= whole || at == l->scan.n_fields;
    return NULL;
}

static struct sc_error *k_from_csv(struct sc_call *c) {
    const struct sc_csv_options *o = c->state;
    struct sc_texts_rows r;
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_TRY(sc_texts_rows_open(c, &r));
    SC_EACH(c, i) {
        struct sc_str s = sc_texts_arg(c, 0, i);
        bool found;
        SC_TRY(sc_utf8_repair_string(c->heap, &s));
        SC_TRY(scan_text(c, l, s, &found));
        r.at[i] = r.values.n;
        bool good = found;
        if (found) SC_TRY(put_record(l, &r.values, &good));
        else sc_build_close_with_nulls(&r.values);
        if (good) continue;
        if (o->forms.mode == SC_FAILFAST) return sc_texts_malformed(c, s);
        if (!s.n) continue;
        char *copy = sc_arena_strndup(c->heap, s.p, s.n);
        SC_TRY_ALLOC(copy);
        sc_texts_mark(&r.values, o->forms.corrupt, (struct sc_str){copy, s.n});
    }
    return sc_texts_rows_end(c, &r);
}

static struct sc_error *k_to_csv(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    const struct sc_batch fields = sc_texts_fields(c);
    struct sc_csv_writing records = sc_csv_writing(c->state, &fields);
    struct sc_error *e = NULL;
    for (uint32_t k = 0; k < c->n && !e; k++) {
        l->out.n = 0;
        e = sc_csv_put(&records, &l->text, &l->out, c->args[0].form == SC_CONST ? 0 : k);
        if (!e) e = sc_texts_put(c, k, &l->out);
    }
    sc_arena_free(&records.cells.memory);
    return e;
}

static struct sc_error *k_schema_of_csv(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        bool found;
        SC_TRY(scan_text(c, l, sc_texts_arg(c, 0, i), &found));
        uint32_t n = found ? l->scan.n_fields : 0;
        struct sc_field *fields = SC_NEW_N(c->heap, struct sc_field, n);
        SC_TRY_ALLOC(fields);
        for (uint32_t f = 0; f < n; f++) {
            struct sc_csv_guess g = {0};
            struct sc_str text;
            if (sc_csv_present(&l->scan, &l->scan.fields[f], &text)) sc_csv_infer(c->state, text, &l->zones, &g);
            const char *name = sc_arena_printf(c->heap, "_c%u", f);
            fields[f] = (struct sc_field){sc_str_c(name), sc_csv_guessed(c->heap, &g), true};
            if (!name || !fields[f].type) return sc_error_no_memory();
        }
        const struct sc_type t = {.id = SC_T_STRUCT, .n_fields = n, .fields = fields};
        const char *text = sc_type_sql(c->heap, &t);
        if (!text || !sc_call_text(c, i, text, strlen(text))) return sc_error_no_memory();
    }
    return NULL;
}

#define TEXT SC_M(STRING)
#define MAP SC_M(MAP)
#define STRUCT SC_M(STRUCT)

static const struct sc_kernel sc_kernels_csv_table[] = {
    {SC_F_FROM_CSV, SC_K_RAISES, {SC_M_STR, TEXT}, STRUCT, k_from_csv, NULL, prepare_read},
    {SC_F_FROM_CSV, SC_K_RAISES, {SC_M_STR, TEXT, MAP}, STRUCT, k_from_csv, NULL, prepare_read},
    {SC_F_TO_CSV, 0, {STRUCT}, TEXT, k_to_csv, NULL, prepare_write},
    {SC_F_TO_CSV, 0, {STRUCT, MAP}, TEXT, k_to_csv, NULL, prepare_write},
    {SC_F_SCHEMA_OF_CSV, SC_K_RAISES, {SC_M_STR}, TEXT, k_schema_of_csv, NULL, prepare_read},
    {SC_F_SCHEMA_OF_CSV, SC_K_RAISES, {SC_M_STR, MAP}, TEXT, k_schema_of_csv, NULL, prepare_read},
};
SC_KERNELS(sc_kernels_csv);
