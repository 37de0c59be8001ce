/* JSON in strings: to values and back, its type, and parts of it by path. */
#include "base/utf8.h"
#include "roles/common/serde/json/infer.h"
#include "roles/common/serde/json/lookup.h"
#include "roles/common/serde/json/read.h"
#include "roles/common/serde/json/write.h"
#include "texts.h"

/* ---- tools ---- */

static struct sc_error *read_options(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, bool writing, const void **ret) {
    struct sc_json_options *o = SC_NEW(a, struct sc_json_options);
    struct sc_option *options;
    uint32_t n;
    SC_TRY_ALLOC(o);
    SC_TRY(sc_texts_options(a, e, &options, &n));
    const struct sc_forms_env forms = sc_texts_env(a, e, env, writing);
    *ret = o;
    return sc_json_options_read(&forms, options, n, o);
}
static struct sc_error *prepare_read(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) { return read_options(a, e, env, false, ret); }
static struct sc_error *prepare_write(struct sc_arena *a, const struct sc_expr *e, struct sc_program_env *env, const void **ret) { return read_options(a, e, env, true, ret); }

/* Texts with the slack that their index wants. */
static struct sc_str with_slack(struct sc_call *c, struct sc_str s) {
    char *p = sc_arena_alloc(c->heap, s.n + 1 + SC_JSON_SLACK); /* one more for a line end */
    if (!p) return (struct sc_str){0};
    if (s.n) memcpy(p, s.p, s.n);
    memset(p + s.n, 0, 1 + SC_JSON_SLACK);
    return (struct sc_str){p, s.n};
}

/* What these kernels keep from batch to batch. */
struct local {
    struct sc_local base;
    struct sc_json_reader reader;
    struct sc_json_syntax plain;
    struct sc_buf out;
    struct sc_json_match match; /* of the path at path_text */
    struct sc_json_lookup lookup;
    struct sc_str path_text;
    bool is_path;
    struct sc_json_match *matches; /* several paths: the valid ones */
    uint32_t *fields, n_matches;   /* of the result, by match */
    struct sc_buf text;            /* the row's, with slack */
};

static void local_free(struct sc_local *base) {
    struct local *l = SC_CONTAINER_OF(base, struct local, base);
    sc_json_reader_free(&l->reader);
    sc_buf_free(&l->out);
    free((void *)(uintptr_t)l->path_text.p);
    for (uint32_t i = 0; i < l->n_matches; i++) sc_buf_free(&l->matches[i].out);
    sc_buf_free(&l->text);
    sc_buf_free(&l->match.out);
    sc_json_lookup_free(&l->lookup);
    free(l->matches);
    free(l->fields);
    free(l);
}

static struct sc_error *local_of(struct sc_call *c, struct local **ret) {
    if (!*c->local) {
        struct local *l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = local_free;
        /* Unlike from_json, the functions without options accept raw control characters and reject NaN. */
        l->plain = (struct sc_json_syntax){.control_chars = true, .no_word_numbers = true};
        sc_json_reader_init(&l->reader, c->state, c->heap);
        *c->local = &l->base;
    }
    *ret = SC_CONTAINER_OF(*c->local, struct local, base);
    (*ret)->reader.heap = c->heap;
    return NULL;
}

/* Sets *j on a text; *ok false when it is none. */
static struct sc_error *index_text(struct sc_call *c, struct local *l, struct sc_str s, struct json *j, bool *ok) {
    s = with_slack(c, s);
    SC_TRY_ALLOC(s.p);
    SC_TRY(sc_json_index_make(&l->reader.index, &l->plain, &s.p, s.n, ok));
    *j = json_start(&l->reader.index, s.p, s.n, &l->plain);
    return NULL;
}

/* ---- whole values ---- */

/* Most texts are one line of standard JSON that matches the struct, which needs no index. `s` has slack. */
static bool put_as_line(struct sc_json_reader *reader, struct sc_str s, struct sc_build *to) {
    char *behind = (char *)(uintptr_t)s.p + s.n;
    const uint32_t row = to->n;
    *behind = '\n';
    const size_t n = sc_json_read_line(reader, s.p, to);
    *behind = 0;
    if (n && n < s.n) sc_build_cut(to, row); /* more lines follow */
    return n && n >= s.n;
}

/* SC_JSON_RECORDS */
static struct sc_error *put_records(struct sc_call *c, struct sc_json_reader *reader, struct sc_str s, struct sc_build *to) {
    const struct sc_forms *forms = &reader->options->forms;
    enum sc_json_got got;
    bool is_malformed = false;
    if (forms->variant.n) {
        SC_TRY(sc_json_read_as_variant(reader, s, to, &got));
    } else {
        if (put_as_line(reader, s, to)) return NULL;
        SC_TRY(sc_json_begin(reader, s, &got));
        if (got == SC_JSON_WHOLE) SC_TRY(sc_json_has_malformed(reader, to, &is_malformed));
    }
    for (bool found = got == SC_JSON_WHOLE && !forms->variant.n; found && got != SC_JSON_BROKEN;) {
        SC_TRY(sc_json_record(reader, to, &found, &got));
        is_malformed |= got != SC_JSON_WHOLE;
        if (found && is_malformed && got != SC_JSON_BROKEN) sc_texts_mark(to, forms->corrupt, s);
    }
    if (got == SC_JSON_BROKEN) sc_texts_put_malformed(to, forms->corrupt, s);
    return (is_malformed || got == SC_JSON_BROKEN) && forms->mode == SC_FAILFAST ? sc_texts_malformed(c, s) : NULL;
}

static struct sc_error *k_from_json(struct sc_call *c) {
    const struct sc_json_options *o = c->state;
    struct sc_texts_rows r;
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_TRY(sc_texts_rows_open(c, &r));
    bool is_struct = c->e->type->id == SC_T_STRUCT;
    sc_json_forget_builder(&l->reader);
    SC_EACH(c, i) {
        enum sc_json_got got;
        struct sc_str s = sc_texts_arg(c, 0, i);
        SC_TRY(sc_utf8_repair_string(c->heap, &s));
        SC_TRY_ALLOC((s = with_slack(c, s)).p);
        r.at[i] = r.values.n;
        if (o->as_records && c->e->type->id == SC_T_ARRAY && r.values.child->type->id == SC_T_STRUCT) {
            SC_TRY(put_records(c, &l->reader, s, r.values.child));
            sc_build_close(&r.values);
            continue;
        }
        const bool is_variant = is_struct && o->forms.variant.n;
        if (is_struct && !is_variant && put_as_line(&l->reader, s, &r.values)) continue;
        SC_TRY((is_variant ? sc_json_read_as_variant : sc_json_read)(&l->reader, s, &r.values, &got));
        if (got == SC_JSON_WHOLE && is_struct && r.values.valid && !sc_bit(r.values.valid, r.at[i])) { /* the word null is no record */
            sc_build_cut(&r.values, r.at[i]);
            got = SC_JSON_BROKEN;
        }
        if ((got == SC_JSON_PART || got == SC_JSON_BROKEN) && o->forms.mode == SC_FAILFAST)
            return is_struct && sc_str_starts(sc_str_trim(s), SC_STR("[")) ? sc_error_at(SC_ERR(JSON_ARRAY_AS_STRUCT), c->e->at) : sc_texts_malformed(c, s);
        if (got == SC_JSON_BROKEN && is_struct) sc_texts_put_malformed(&r.values, o->forms.corrupt, s);
        else if (got == SC_JSON_PART && is_struct) sc_texts_mark(&r.values, o->forms.corrupt, s);
        if (r.values.n == r.at[i]) r.at[i] = SC_NO_ROW;
    }
    return sc_texts_rows_end(c, &r);
}

static struct sc_error *k_to_json(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    const struct sc_vec *v = &c->args[0];
    const bool is_record = v->phys == SC_P_STRUCT && v->form != SC_CONST;
    const struct sc_batch fields = sc_texts_fields(c);
    struct sc_json_writing records = {0};
    struct sc_error *e = is_record ? sc_json_writing(c->state, v->type->fields, &fields, &records) : NULL;
    for (uint32_t k = 0; k < c->n && !e; k++) {
        l->out.n = 0;
        if (is_record) sc_json_put_record(&records, &l->out, k);
        else sc_json_put(c->state, &l->out, v, c->rows ? c->rows[k] : k);
        e = sc_texts_put(c, k, &l->out);
    }
    sc_json_writing_free(&records);
    return e;
}

static struct sc_error *k_schema_of_json(struct sc_call *c) {
    SC_EACH(c, i) {
        struct sc_str s = with_slack(c, sc_texts_arg(c, 0, i));
        struct sc_json_infer infer;
        const struct sc_type *t = NULL;
        bool ok = true;
        SC_TRY_ALLOC(s.p);
        sc_json_infer_init(&infer, c->state);
        struct sc_error *e = sc_json_infer_add(&infer, s, false, &ok);
        if (!e && ok) e = sc_json_infer_end(&infer, c->heap, false, &t);
        sc_json_infer_free(&infer);
        SC_TRY(e);
        if (!ok) return sc_texts_malformed(c, s);
        const char *text = sc_type_sql(c->heap, t);
        if (!text || !sc_call_text(c, i, text, strlen(text))) return sc_error_no_memory();
    }
    return NULL;
}

/* ---- parts ---- */

/* The path is mostly one for all rows. */
static struct sc_error *take_path(struct local *l, struct sc_str text) {
    if (l->path_text.p && sc_str_eq(text, l->path_text)) return NULL;
    char *copy = malloc(text.n + 1);
    SC_TRY_ALLOC(copy);
    if (text.n) memcpy(copy, text.p, text.n);
    free((void *)(uintptr_t)l->path_text.p);
    l->path_text = (struct sc_str){copy, text.n};
    l->is_path = sc_json_path_parse(l->path_text, &l->match.path);
    return NULL;
}

static struct sc_error *k_get_json_object(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        struct json j;
        bool ok = true;
        SC_TRY(take_path(l, sc_texts_arg(c, 1, i)));
        struct sc_json_match *m = &l->match;
        if (l->is_path && !sc_json_lookup(&l->lookup, sc_texts_arg(c, 0, i), m, 1, c->heap)) {
            m->out.n = 0;
            SC_TRY(index_text(c, l, sc_texts_arg(c, 0, i), &j, &ok));
            m->found = ok && sc_json_path_get(&j, &m->path, c->heap, &m->out);
        }
        if (l->is_path && m->found) sc_utf8_repair_buffer(&m->out);
        if (m->out.failed) return sc_error_no_memory();
        if (!l->is_path || !m->found) sc_call_null(c, i);
        else if (!sc_call_text(c, i, (const char *)m->out.p, m->out.n)) return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *take_paths(const struct sc_expr *e, struct local *l) {
    if (!l->fields) SC_TRY_ALLOC(l->fields = calloc(e->n_args, sizeof *l->fields));
    SC_TRY_ALLOC(l->matches = calloc(e->n_args, sizeof *l->matches));
    for (uint32_t i = 1; i < e->n_args; i++)
        if (sc_json_path_parse(e->args[i]->value->s, &l->matches[l->n_matches].path)) l->fields[l->n_matches++] = i - 1;
    return NULL;
}

/* As index_text, but valid only until the next row: the copy stays in the cache. */
static struct sc_error *index_briefly(struct local *l, struct sc_str s, struct json *j, bool *ok) {
    l->text.limit = SC_JSON_BYTES_MAX + SC_JSON_SLACK;
    char *copy = (char *)sc_buf_reserve(&l->text, s.n + SC_JSON_SLACK);
    SC_TRY_ALLOC(copy);
    memcpy(copy, s.p, s.n);
    memset(copy + s.n, 0, SC_JSON_SLACK);
    s.p = copy;
    SC_TRY(sc_json_index_make(&l->reader.index, &l->plain, &s.p, s.n, ok));
    *j = json_start(&l->reader.index, s.p, s.n, &l->plain);
    return NULL;
}

/* get_json_object(text, path, path, …) as a struct: the compiler makes it of several calls (compile_shared.c). */
static struct sc_error *k_get_json_objects(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    if (!l->matches) SC_TRY(take_paths(c->e, l));
    SC_EACH(c, i) {
        struct json j;
        bool ok = sc_json_lookup(&l->lookup, sc_texts_arg(c, 0, i), l->matches, l->n_matches, c->heap);
        if (!ok) {
            SC_TRY(index_briefly(l, sc_texts_arg(c, 0, i), &j, &ok));
            if (ok) sc_json_paths_get(&j, l->matches, l->n_matches, c->heap);
        }
        struct sc_build *fields = sc_call_open(c, i);
        for (uint32_t f = 0, k = 0; f + 1 < c->n_args; f++) {
            const struct sc_json_match *m = k < l->n_matches && l->fields[k] == f ? &l->matches[k++] : NULL;
            if (m && m->out.failed) return sc_error_no_memory();
            if (!ok || !m || !m->found) {
                sc_build_null(&fields[f]);
                continue;
            }
            struct sc_str s = {m->out.n ? (const char *)m->out.p : "", m->out.n};
            SC_TRY(sc_utf8_repair_string(c->heap, &s));
            if (s.n > SC_STRV_INLINE) SC_TRY_ALLOC((s = sc_arena_str(c->heap, s)).p);
            sc_build_str(&fields[f], s);
        }
    }
    return NULL;
}

static sc_kernel_fn choose_paths(const struct sc_expr *e, uint8_t *flags) {
    (void)flags;
    bool fits = e->type->n_fields + 1 == e->n_args;
    for (uint32_t i = 1; fits && i < e->n_args; i++)
        fits = e->args[i]->kind == SC_X_LITERAL && !e->args[i]->value->null && e->type->fields[i - 1].type->id == SC_T_STRING;
    return fits ? k_get_json_objects : NULL;
}

static struct sc_error *k_json_array_length(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        struct json j;
        bool ok, first = true;
        int32_t n = 0;
        SC_TRY(index_text(c, l, sc_texts_arg(c, 0, i), &j, &ok));
        ok = ok && json_next(&j).kind == JK_ARRAY;
        while (ok && json_more(&j, ']', &first)) {
            struct json_token t = json_next(&j);
            if (!j.broken) json_skip(&j, &t, NULL);
            n++;
        }
        ((int32_t *)c->out)[i] = n;
        if (!ok || j.broken) sc_call_null(c, i);
    }
    return NULL;
}

static struct sc_error *k_json_object_keys(struct sc_call *c) {
    struct local *l;
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        struct json j;
        struct json_token name;
        bool ok, first = true;
        SC_TRY(index_text(c, l, sc_texts_arg(c, 0, i), &j, &ok));
        struct sc_build *to = sc_call_open(c, i);
        ok = ok && json_next(&j).kind == JK_OBJECT;
        while (ok && json_more(&j, '}', &first) && json_name(&j, &name)) {
            struct sc_str s = json_text(&j, &name, c->heap);
            SC_TRY_ALLOC(s.p);
            sc_build_str(to, s);
            struct json_token t = json_next(&j);
            if (!j.broken) json_skip(&j, &t, NULL);
        }
        if (!ok || j.broken) sc_call_null(c, i);
    }
    return NULL;
}

/* json_tuple(text, name, …): an array of one struct, which the generator makes a row. */
static struct sc_error *k_json_tuple(struct sc_call *c) {
    struct local *l;
    uint32_t n = c->n_args - 1;
    struct sc_str *values = SC_NEW_N(c->heap, struct sc_str, n);
    SC_TRY_ALLOC(values);
    SC_TRY(local_of(c, &l));
    SC_EACH(c, i) {
        struct json j;
        struct json_token name;
        bool ok = !sc_arg_is_null(c, 0, i), first = true;
        struct sc_build *row = sc_call_open(c, i);
        memset(values, 0, n * sizeof *values);
        if (ok) SC_TRY(index_text(c, l, sc_texts_arg(c, 0, i), &j, &ok));
        ok = ok && json_next(&j).kind == JK_OBJECT;
        while (ok && json_more(&j, '}', &first) && json_name(&j, &name)) {
            struct sc_str s = json_text(&j, &name, c->heap), value = {0};
            struct json_token t = json_next(&j);
            if (j.broken) break;
            l->out.n = 0;
            if (t.kind == JK_STRING) {
                value = json_text(&j, &t, c->heap);
            } else if (t.kind != JK_NULL) {
                sc_json_copy(&j, &t, c->heap, &l->out);
                value = sc_arena_str(c->heap, (struct sc_str){(const char *)l->out.p, l->out.n});
            }
            for (uint32_t k = 0; k < n && t.kind != JK_NULL; k++)
                if (!sc_arg_is_null(c, k + 1, i) && sc_str_eq(sc_texts_arg(c, k + 1, i), s)) values[k] = value;
        }
        for (uint32_t k = 0; k < n; k++) {
            SC_TRY(sc_utf8_repair_string(c->heap, &values[k]));
            if (ok && !j.broken && values[k].p) sc_build_str(&row->child[k], values[k]);
            else sc_build_null(&row->child[k]);
        }
        sc_build_close(row);
    }
    return NULL;
}

#define TEXT SC_M(STRING)
#define MAP SC_M(MAP)
#define NESTED (SC_M(STRUCT) | SC_M(ARRAY) | SC_M(MAP) | SC_M(VARIANT))

static const struct sc_kernel sc_kernels_json_table[] = {
    {SC_F_FROM_JSON, SC_K_RAISES, {SC_M_STR, TEXT}, NESTED, k_from_json, NULL, prepare_read},
    {SC_F_FROM_JSON, SC_K_RAISES, {SC_M_STR, TEXT, MAP}, NESTED, k_from_json, NULL, prepare_read},
    {SC_F_TO_JSON, 0, {NESTED}, TEXT, k_to_json, NULL, prepare_write},
    {SC_F_TO_JSON, 0, {NESTED, MAP}, TEXT, k_to_json, NULL, prepare_write},
    {SC_F_SCHEMA_OF_JSON, SC_K_RAISES, {SC_M_STR}, TEXT, k_schema_of_json, NULL, prepare_read},
    {SC_F_SCHEMA_OF_JSON, SC_K_RAISES, {SC_M_STR, MAP}, TEXT, k_schema_of_json, NULL, prepare_read},
    {SC_F_JSON_TUPLE, SC_K_NULLS | SC_K_VARIADIC, {SC_M_STR, SC_M_STR}, SC_M(ARRAY), k_json_tuple, NULL, NULL},
    {SC_F_GET_JSON_OBJECT, SC_K_VARIADIC, {SC_M_STR, SC_M_STR}, SC_M(STRUCT), .choose = choose_paths},
    {.fn = SC_F_GET_JSON_OBJECT, .run = k_get_json_object},
    {.fn = SC_F_JSON_ARRAY_LENGTH, .run = k_json_array_length},
    {.fn = SC_F_JSON_OBJECT_KEYS, .run = k_json_object_keys},
};
SC_KERNELS(sc_kernels_json);
