/* Python: each morsel through a job in a Python worker. */
#include "roles/common/plan/methods.h"

enum { ROW_BY_ROW = 1, SKIPS_REPEATS = 2, DETERMINISTIC = 4 };

static void encode(const struct sc_plan *n, struct sc_buf *b) {
    const struct sc_python_job *job = &n->python;
    sc_put_str(b, job->name);
    sc_put_str(b, job->record);
    sc_put_str(b, job->interpreter);
    sc_put_str(b, job->session);
    sc_put_u32(b, job->n_passed);
    sc_put_u32(b, job->batch_rows);
    sc_put_varint(b, job->batch_bytes);
    sc_put_u8(b, (uint8_t)((job->row_by_row ? ROW_BY_ROW : 0) | (job->skips_repeats ? SKIPS_REPEATS : 0) |
                           (job->is_deterministic ? DETERMINISTIC : 0)));
}

static bool decode(struct sc_plan *n, struct sc_arena *a, struct sc_reader *r) {
    struct sc_python_job *job = &n->python;
    job->name = sc_arena_str(a, sc_get_str(r));
    job->record = sc_arena_str(a, sc_get_str(r));
    job->interpreter = sc_arena_str(a, sc_get_str(r));
    job->session = sc_arena_str(a, sc_get_str(r));
    job->n_passed = sc_get_u32(r);
    job->batch_rows = sc_get_u32(r);
    job->batch_bytes = sc_get_varint(r);
    unsigned flags = sc_get_u8(r);
    r->failed |= flags > (ROW_BY_ROW | SKIPS_REPEATS | DETERMINISTIC);
    job->row_by_row = flags & ROW_BY_ROW;
    job->skips_repeats = flags & SKIPS_REPEATS;
    job->is_deterministic = flags & DETERMINISTIC;
    return job->name.p && job->record.p && job->interpreter.p && job->session.p;
}

static const char *check(const struct sc_plan *n) {
    const struct sc_python_job *job = &n->python;
    const struct sc_schema *in = &n->children[0]->out;
    if (!job->batch_rows)
        return "a Python job has batches without rows";
    if (job->n_passed > in->n || (job->n_passed && !job->row_by_row))
        return "a Python job passes on columns that it cannot";
    if (job->skips_repeats && (in->n != job->n_passed + 1 || in->fields[job->n_passed].type->id != SC_T_ARRAY))
        return "a Python aggregate does not have one list";
    if (!sc_plan_starts_with(&n->out, &(struct sc_schema){job->n_passed, in->fields}))
        return "a Python job does not return the columns that it passes on";
    return NULL;
}

static void explain(const struct sc_plan *n, struct sc_arena *a, struct sc_buf *b) {
    (void)a;
    sc_put_fmt(b, " " SC_STR_FMT, SC_STR_ARG(n->python.name));
}

/* A function of a whole partition may depend on the order of its rows. */
static bool is_deterministic(const struct sc_plan *n) {
    return n->python.is_deterministic && n->python.row_by_row;
}

const struct sc_op_methods sc_op_python = {encode, decode, check, explain, is_deterministic};
