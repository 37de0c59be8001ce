/* Numbers as if from files: `range(n)` in a query for several executors becomes a scan, so that its pieces are spread over tasks as those of a
 * table are. A split's `off` and `len` are the places of its numbers in the range; options "start" and "step" tell the numbers. Made by the
 * planner alone: no file has this format. */
#include "range.h"

#include "roles/common/formats/scan/stages.h"
#include "roles/common/serde/forms.h"

struct reader {
    struct sc_scan_reader base;
    const struct sc_scan *scan;
    struct sc_reader_env env;
    struct sc_arena mem;
    uint64_t start, step, at, end; /* unsigned: sums wrap, and the range's own numbers never do */
    uint32_t batch_rows;
    int64_t *values;
    struct sc_vec *vecs;
    struct sc_scan_stages stages;
    struct sc_batch batch;
};

static struct reader *reader_of(struct sc_scan_reader *r) { return SC_CONTAINER_OF(r, struct reader, base); }

static struct sc_error *inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file, const struct sc_option *options,
                                uint32_t n_options, struct sc_file_facts *ret) {
    (void)a, (void)env, (void)file, (void)options, (void)n_options, (void)ret;
    return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "reading files with the range format"});
}

static struct sc_error *read_option(const struct sc_scan *s, const char *name, uint64_t *ret) {
    const struct sc_option *o = sc_option_find(s->options, s->n_options, name);
    char text[32], *end = text;
    if (o && o->value.n < sizeof text) {
        memcpy(text, o->value.p, o->value.n);
        text[o->value.n] = 0;
        *ret = (uint64_t)strtoll(text, &end, 10);
    }
    return end != text && !*end ? NULL : SC_ERR(INTERNAL_ERROR, {"message", "A range has no start or no step."});
}

static struct sc_error *reader_reopen(struct sc_scan_reader *base, const struct sc_split *split) {
    struct reader *r = reader_of(base);
    r->at = split->off;
    r->end = split->off + split->len;
    return NULL;
}

static void reader_close(struct sc_scan_reader *base) {
    if (!base) return;
    struct reader *r = reader_of(base);
    sc_stages_free(&r->stages);
    sc_arena_free(&r->mem);
    free(r);
}

static struct sc_error *init(struct reader *r) {
    const struct sc_schema *t = &r->scan->table;
    SC_TRY(read_option(r->scan, "start", &r->start));
    SC_TRY(read_option(r->scan, "step", &r->step));
    SC_TRY_ALLOC(r->vecs = SC_NEW_N(&r->mem, struct sc_vec, SC_MAX(t->n, 1u)));
    SC_TRY_ALLOC(r->values = SC_NEW_N(&r->mem, int64_t, r->batch_rows));
    for (uint32_t i = 0; i < t->n; i++) {
        if (t->fields[i].type->id != SC_T_LONG) return SC_ERR(INTERNAL_ERROR, {"message", "A range has a non-numeric column."});
        r->vecs[i] = (struct sc_vec){.type = t->fields[i].type, .phys = SC_P_I64, .form = SC_FLAT, .data = r->values};
    }
    return sc_stages_init(&r->mem, r->scan, &r->env, r->batch_rows, &r->stages);
}

static struct sc_error *reader_open(const struct sc_scan *scan, const struct sc_split *split, const struct sc_reader_env *env, struct sc_scan_reader **ret) {
    struct reader *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->base.format = &sc_format_range;
    r->scan = scan;
    r->env = *env;
    r->batch_rows = env->batch_rows ? SC_MIN(env->batch_rows, SC_BATCH_ROWS_MAX) : SC_BATCH_ROWS;
    struct sc_error *e = init(r);
    if (!e) e = reader_reopen(&r->base, split);
    if (e) reader_close(&r->base);
    else *ret = &r->base;
    return e;
}

static struct sc_error *reader_next(struct sc_scan_reader *base, struct sc_batch **ret) {
    struct reader *r = reader_of(base);
    *ret = NULL;
    while (r->at < r->end) {
        uint32_t n = (uint32_t)SC_MIN(r->end - r->at, (uint64_t)r->batch_rows);
        SC_TRY(sc_cancel_check(r->env.cancel));
        for (uint32_t i = 0; i < n; i++) r->values[i] = (int64_t)(r->start + (r->at + i) * r->step);
        r->at += n;
        r->batch = (struct sc_batch){.rows = n, .n_cols = r->scan->table.n, .cols = r->vecs};
        for (uint32_t s = 0; s < r->stages.n && sc_batch_count(&r->batch); s++)
            if (!r->stages.v[s].is_off) SC_TRY(sc_stages_run(&r->stages, s, &r->batch));
        if (!sc_batch_count(&r->batch)) continue;
        *ret = &r->batch;
        return NULL;
    }
    return NULL;
}

const struct sc_format sc_format_range = {
    .name = "range", .inspect = inspect, .open = reader_open, .next = reader_next, .reopen = reader_reopen, .close = reader_close,
    .flags = SC_FORMAT_GENERATED,
};
