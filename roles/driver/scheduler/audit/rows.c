/* The rows that tasks have read from shuffles and broadcasts, against those that were written. */
#include "audit.h"

static struct sc_error *mismatch(const struct stage *st, const char *input, uint64_t read, uint64_t written) {
    return SC_ERR(INTERNAL_ERROR, {"message", SC_F("Stage %u has read %" PRIu64 " rows from %s that has %" PRIu64
                                                   ", so its result was discarded.",
                                                   st->wire, read, input, written)});
}

static bool agrees(uint64_t read, uint64_t written, bool is_cut_short) {
    return is_cut_short ? read <= written : read == written;
}

/* A broadcast that another task has built a join's table from has no figures, and a recursion reads again and again. */
static struct sc_error *add_reads(const struct job *j, const struct stage *st, const struct sc_plan *n, struct task *t,
                                  const Sc__TaskStatus *status) {
    for (uint32_t i = 0; n->op != SC_OP_RECURSE && i < n->n_children; i++)
        SC_TRY(add_reads(j, st, n->children[i], t, status));
    const Sc__OpFigures *f = n->op == SC_OP_READ ? sc_sched_find_figures(status, n->id) : NULL;
    if (!f)
        return NULL;
    const uint64_t written = j->stages[n->read.stage].output.rows;
    if (n->read.whole)
        return st->audit.is_void || agrees(f->rows, written, f->is_cut_short)
                   ? NULL
                   : mismatch(st, "a broadcast", f->rows, written);
    /* Each piece of a divided partition has all of it from the other inputs. */
    if (!t->piece.input || t->piece.input == n->read.stage + 1 || !t->piece.map_from) {
        t->audit.rows += f->rows;
        t->audit.is_cut_short |= f->is_cut_short;
    }
    return NULL;
}

/* A map that runs again may write other rows that mean the same, as a partial aggregate with less memory does. Readers
 * of both attempts then add up to neither. */
static void compare_attempts(struct job *j, const struct stage *st, struct task *t) {
    const uint64_t output = sc_mix64(sc_mix64(t->rows) + t->data_bytes) ^ sc_hash_bytes(t->sizes.p, t->sizes.n);
    const uint32_t index = (uint32_t)(st - j->stages);
    for (uint32_t i = index + 1; st->was_read && output != t->audit.output && i < j->n_stages; i++) {
        struct stage *reader = &j->stages[i];
        reader->audit.is_void |= reader->tasks && sc_sched_reads(reader, index);
    }
    t->audit = (struct task_audit){.output = output};
}

struct sc_error *sc_audit_task(struct job *j, struct stage *st, struct task *t, const Sc__TaskStatus *status) {
    compare_attempts(j, st, t);
    return st->n_inputs ? add_reads(j, st, st->plan->root, t, status) : NULL;
}

struct sc_error *sc_audit_rows(const struct job *j, const struct stage *st) {
    const bool runs_in_part = j->n_shares && st == &j->stages[j->n_stages - 1];
    uint64_t read = 0, written = 0;
    bool is_cut_short = runs_in_part;
    for (uint32_t i = 0; i < st->n_inputs; i++)
        written += st->audit.passes[i] * j->stages[st->inputs[i]].output.rows;
    for (const struct task *t = st->tasks; t < st->tasks + st->n_tasks; t++) {
        read += t->audit.rows;
        is_cut_short |= t->audit.is_cut_short;
    }
    return st->audit.is_void || agrees(read, written, is_cut_short) ? NULL : mismatch(st, "a shuffle", read, written);
}
