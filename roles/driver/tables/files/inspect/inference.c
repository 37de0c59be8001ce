#include "inference.h"

#include "base/map.h"
#include "inspection.h"
#include "roles/common/formats/inference/files.h"
#include "roles/common/formats/options/options.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/query/query.h"

#define JOB_BYTES_MIN ((uint64_t)4 << 20) /* the driver reads fewer in the time that a job takes to start */

/* ---- earlier results ---- */

static bool is_detected_alike(const struct sc_detected *a, const struct sc_detected *b) {
    bool same = a->flags == b->flags && sc_str_eq(a->skip_lines, b->skip_lines) && a->n_styles == b->n_styles;
    for (uint32_t i = 0; same && i < a->n_styles; i++)
        same = a->styles[i].style == b->styles[i].style && sc_str_eq(a->styles[i].column, b->styles[i].column);
    return same;
}

static bool has_same_options(const struct sc_inferred_files *a, const struct sc_inferred_files *b) {
    bool same = a->n_options == b->n_options && is_detected_alike(&a->detected, &b->detected);
    for (uint32_t i = 0; same && i < a->n_options; i++)
        same = sc_str_eq(a->options[i].key, b->options[i].key) && sc_str_eq(a->options[i].value, b->options[i].value);
    return same;
}

struct reuse {
    struct sc_arena scratch;
    struct sc_map files;  /* the earlier ones, by path */
    struct sc_map copies; /* of schemas, by the address of the original */
};

static struct sc_error *copy_file(struct sc_arena *a, struct reuse *r, const struct sc_inferred_file *from,
                                  struct sc_inferred_file *to) {
    *to = *from;
    SC_TRY_ALLOC(to->schemas = SC_NEW_N(a, const struct sc_type *, from->n));
    for (uint32_t i = 0; i < from->n; i++) {
        const uint64_t address = (uintptr_t)from->schemas[i];
        to->schemas[i] = sc_map_get(&r->copies, sc_map_key_u64(&address));
        if (to->schemas[i])
            continue;
        SC_TRY_ALLOC(to->schemas[i] = sc_type_copy(a, from->schemas[i]));
        if (!sc_map_put(&r->scratch, &r->copies, sc_map_key_u64(&address), (void *)(uintptr_t)to->schemas[i]))
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *copy_files(struct sc_arena *a, struct reuse *r, const struct sc_inferred_files *earlier,
                                   struct sc_inferred_files *to) {
    for (size_t i = 0; i < earlier->files.n; i++)
        if (earlier->v[i].n && !sc_map_put(&r->scratch, &r->files, earlier->files.v[i].path, &earlier->files.v[i]))
            return sc_error_no_memory();
    for (size_t i = 0; i < to->files.n; i++) {
        const struct sc_file_info *now = &to->files.v[i], *was = sc_map_get(&r->files, now->path);
        if (was && was->size == now->size && was->mtime_us == now->mtime_us && was->version == now->version)
            SC_TRY(copy_file(a, r, &earlier->v[was - earlier->files.v], &to->v[i]));
    }
    return NULL;
}

struct sc_error *sc_inferred_reuse(struct sc_arena *a, const struct sc_inferred_files *earlier,
                                   struct sc_inferred_files *to) {
    struct reuse r = {0};
    if (!earlier->v || !has_same_options(earlier, to))
        return NULL;
    struct sc_error *e = copy_files(a, &r, earlier, to);
    sc_arena_free(&r.scratch);
    return e;
}

/* ---- the job ---- */

struct piece { /* the result for one split */
    uint32_t file;
    const struct sc_type *schema; /* NULL: there is none */
    uint64_t rows;
    bool rows_known;
};

struct job {
    struct sc_arena *results, scratch;
    const struct sc_scope *scope;
    const struct sc_format *format;
    enum sc_inference_extent extent;
    struct sc_inferred_files *files;
    SC_VEC(struct sc_split) splits;
    SC_VEC(struct piece) pieces; /* by split */
    struct sc_map by_split;      /* pieces */
    struct sc_map schemas;       /* by their bytes */
};

static bool is_wanted(const struct job *j, size_t file) {
    return !j->files->v[file].n && j->files->files.v[file].size;
}

static bool is_worthwhile(const struct job *j) {
    uint64_t n = 0, bytes = 0;
    for (size_t i = 0; i < j->files->files.n; i++) {
        n += is_wanted(j, i);
        bytes += is_wanted(j, i) ? j->files->files.v[i].size : 0;
    }
    return n > SC_FEW_FILES || (j->extent != SC_INFERENCE_HEAD && bytes >= JOB_BYTES_MIN);
}

static struct sc_error *add_splits(struct job *j, uint32_t number) {
    const struct sc_file_info *file = &j->files->files.v[number];
    struct sc_split whole = {
        .path = file->path, .len = file->size, .file_size = file->size, .mtime_us = file->mtime_us};
    struct sc_file_facts facts = {.n_splits = 1, .splits = &whole};
    struct sc_reader_env env = *j->scope->env;
    env.schema_known = true;
    if (j->extent == SC_INFERENCE_SPLITS)
        SC_TRY(j->format->inspect(&j->scratch, &env, file, j->files->options, j->files->n_options, &facts));
    for (uint32_t i = 0; i < facts.n_splits; i++) {
        facts.splits[i].version = file->version;
        SC_TRY_ALLOC(sc_vec_push(&j->scratch, &j->splits, facts.splits[i]));
        SC_TRY_ALLOC(sc_vec_push(&j->scratch, &j->pieces, ((struct piece){number})));
    }
    return NULL;
}

static struct sc_error *choose_splits(struct job *j) {
    for (uint32_t i = 0; i < j->files->files.n; i++)
        if (is_wanted(j, i))
            SC_TRY(add_splits(j, i));
    if (j->splits.n > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a table with more than 4 billion splits"});
    for (size_t i = 0; i < j->splits.n; i++) {
        struct sc_buf b = {0};
        sc_inference_put_split(&b, &j->splits.v[i]);
        const bool is_put =
            !b.failed && sc_map_put(&j->scratch, &j->by_split, (struct sc_str){(char *)b.p, b.n}, &j->pieces.v[i]);
        sc_buf_free(&b);
        if (!is_put)
            return sc_error_no_memory();
    }
    return NULL;
}

static struct sc_error *make_plan(struct job *j, struct sc_str name, const struct sc_logical **ret) {
    struct plan {
        struct sc_logical node;
        struct sc_attr out;
        struct sc_field field;
        uint32_t column;
        struct sc_relation relation;
        struct sc_file_facts facts;
    } *p = SC_NEW(&j->scratch, struct plan);
    SC_TRY_ALLOC(p);
    p->field = (struct sc_field){SC_STR("schema"), sc_type_of(SC_T_BINARY)};
    p->out = (struct sc_attr){1, p->field.name, p->field.type};
    p->facts = (struct sc_file_facts){.n_splits = (uint32_t)j->splits.n, .splits = j->splits.v};
    p->relation = (struct sc_relation){.name = name,
                                       .format = sc_str_c(sc_format_inference.name),
                                       .options = (struct sc_option *)(uintptr_t)j->files->options,
                                       .n_options = j->files->n_options,
                                       .schema = {1, &p->field},
                                       .analyzed_rows = j->splits.n,
                                       .n_files = 1,
                                       .files = &p->facts,
                                       .hints.inferred_format = sc_str_c(j->format->name),
                                       .hints.detected = j->files->detected};
    p->node = (struct sc_logical){SC_L_RELATION, 1, &p->out, .relation = {&p->relation, &p->column}};
    *ret = &p->node;
    return NULL;
}

static struct sc_error *take_row(struct job *j, struct sc_str value) {
    struct sc_inference_row row;
    struct piece *piece = sc_inference_read_row(value, &row) ? sc_map_get(&j->by_split, row.split) : NULL;
    if (!piece)
        return SC_ERR(INTERNAL_ERROR, {"message", "A task has inferred the schema of an unknown split."});
    *piece = (struct piece){piece->file, sc_map_get(&j->schemas, row.schema), row.rows, row.rows_known};
    if (piece->schema)
        return NULL;
    piece->schema = sc_inference_schema(j->results, j->format, row.schema);
    if (piece->schema && !sc_map_put(&j->scratch, &j->schemas, row.schema, (void *)(uintptr_t)piece->schema))
        return sc_error_no_memory();
    return NULL;
}

static struct sc_error *take_rows(struct job *j, struct sc_cursor *cursor) {
    for (;;) {
        const struct sc_batch *b;
        SC_TRY(cursor->next(cursor, &b));
        if (!b)
            return NULL;
        const struct sc_strv *values = sc_vec_values(b->cols);
        for (uint32_t i = 0; i < sc_batch_count(b); i++)
            SC_TRY(take_row(j, sc_strv_str(&values[sc_vec_index(b->cols, sc_batch_row(b, i))])));
    }
}

/* A file counts only if all of its splits do. */
static struct sc_error *finish_file(struct job *j, const struct piece *pieces, uint32_t n) {
    struct sc_inferred_file file = {.rows_known = true};
    SC_TRY_ALLOC(file.schemas = SC_NEW_N(j->results, const struct sc_type *, n));
    for (uint32_t i = 0; i < n; i++) {
        if (!pieces[i].schema)
            return NULL;
        if (!i || pieces[i].schema != pieces[i - 1].schema)
            file.schemas[file.n++] = pieces[i].schema;
        file.rows += pieces[i].rows;
        file.rows_known &= pieces[i].rows_known;
    }
    j->files->v[pieces->file] = file;
    return NULL;
}

static struct sc_error *run(struct job *j, struct sc_run *x, struct sc_str name) {
    const struct sc_logical *plan;
    struct sc_cursor *cursor;
    SC_TRY(choose_splits(j));
    SC_TRY(make_plan(j, name, &plan));
    SC_TRY(sc_run_job(x, plan, NULL, NULL, &cursor));
    struct sc_error *e = take_rows(j, cursor);
    cursor->close(cursor);
    SC_TRY(e);
    for (size_t from = 0, to = 0; from < j->pieces.n; from = to) {
        while (to < j->pieces.n && j->pieces.v[to].file == j->pieces.v[from].file)
            to++;
        SC_TRY(finish_file(j, &j->pieces.v[from], (uint32_t)(to - from)));
    }
    return NULL;
}

struct sc_error *sc_inferred_run_job(struct sc_arena *a, const struct sc_scope *s, const struct sc_relation *r,
                                     struct sc_inferred_files *to) {
    struct job j = {.results = a, .scope = s, .format = sc_format_find(r->format), .files = to};
    j.extent = sc_inference_extent_of(j.format, to->options, to->n_options);
    if (s->open != sc_provider_open || !is_worthwhile(&j))
        return NULL;
    struct sc_run *x = s->open_arg;
    void (*on_job)(struct sc_run *, const struct sc_query *, const struct sc_op_figures *, uint32_t) = x->on_job;
    x->on_job = NULL;  /* a command asks for the figures of its own jobs */
    x->s->exclusive++; /* the analysis has borrowed from the session */
    struct sc_error *e = run(&j, x, r->name);
    x->s->exclusive--;
    x->on_job = on_job;
    sc_arena_free(&j.scratch);
    return e;
}

/* ---- merging ---- */

struct sc_error *sc_inferred_as_facts(struct sc_arena *a, const struct sc_inferred_files *inferred,
                                      const struct sc_relation *r, struct sc_file_facts **ret, uint32_t *ret_n) {
    uint64_t n = 0;
    for (uint32_t i = 0; i < r->n_files; i++)
        n += SC_MAX(inferred->v[i].n, 1u);
    if (n > UINT32_MAX)
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "a table with more than 4 billion splits"});
    struct sc_file_facts *facts = SC_NEW_N(a, struct sc_file_facts, n);
    SC_TRY_ALLOC(*ret = facts);
    *ret_n = (uint32_t)n;
    for (uint32_t i = 0; i < r->n_files; i++) {
        const struct sc_inferred_file *file = &inferred->v[i];
        for (uint32_t k = 0; k < SC_MAX(file->n, 1u); k++, facts++) {
            *facts = r->files[i];
            if (file->n)
                facts->schema = (struct sc_schema){file->schemas[k]->n_fields,
                                                   (struct sc_field *)(uintptr_t)file->schemas[k]->fields};
        }
    }
    return NULL;
}
