/* What the tasks of a stage have read and written, summed up for the planner and for EXPLAIN ANALYZE. */
#include "roles/common/plan/explain.h"
#include "state.h"

const Sc__OpFigures *sc_sched_find_figures(const Sc__TaskStatus *status, uint32_t op) {
    size_t low = 0;
    size_t high = status->n_figures;
    while (low < high) { /* they ascend by operator */
        size_t middle = low + (high - low) / 2;
        if (status->figures[middle]->op < op)
            low = middle + 1;
        else
            high = middle;
    }
    return low < status->n_figures && status->figures[low]->op == op ? status->figures[low] : NULL;
}

uint64_t sc_sched_input_rows(const struct sc_plan *root, const Sc__TaskStatus *status) {
    bool is_input = root->op == SC_OP_SCAN || (root->op == SC_OP_READ && !root->read.whole);
    const Sc__OpFigures *figures = is_input ? sc_sched_find_figures(status, root->id) : NULL;
    uint64_t rows = figures ? figures->rows : 0;
    for (uint32_t i = 0; i < root->n_children; i++)
        rows += sc_sched_input_rows(root->children[i], status);
    return rows;
}

void sc_sched_record_task(struct job *j, struct stage *st, const struct sc_task_info *task, sc_ms duration_ms) {
    if (!st->profile.tasks)
        st->profile.tasks = sc_diagnosis_in(&j->mem);
    if (st->profile.tasks)
        sc_diagnosis_add(st->profile.tasks, task, duration_ms);
}

static double largest_share(const struct stage *st) {
    uint64_t largest = 0;
    uint64_t total = 0;
    for (uint32_t p = 0; st->part_bytes && p < st->plan->n_partitions; p++) {
        largest = SC_MAX(largest, st->part_bytes[p]);
        total += st->part_bytes[p];
    }
    return total ? (double)largest / (double)total : 0;
}

void sc_sched_sum_up(const struct sc_sched *s, sc_ms now, struct job *j, struct stage *st, uint64_t written) {
    struct sc_op_figures *f = &j->figures[st->plan->root->id];
    uint64_t *by_executor = st->plan->gang ? NULL : calloc(s->execs.n, sizeof *by_executor);
    st->output = (struct sc_stage_output){.is_complete = true, .largest_share = largest_share(st)};
    memset(&f->stage, 0, sizeof f->stage);
    st->profile.number = st->wire;
    st->profile.slots = s->counts.slots;
    st->profile.duration_ms += now - st->started;
    f->profile = &st->profile;
    for (const struct task *t = st->tasks; t < st->tasks + st->n_tasks; t++) {
        st->output.rows += t->rows;
        st->output.data_bytes += t->data_bytes;
        if (!by_executor || t->executor >= s->execs.n)
            continue;
        by_executor[t->executor] += t->input_rows;
        f->stage.tasks++;
        f->stage.skewed_tasks += t->piece.input > 0;
        f->stage.input_rows += t->input_rows;
        f->stage.busiest_rows = SC_MAX(f->stage.busiest_rows, by_executor[t->executor]);
        f->stage.written = written;
    }
    free(by_executor);
}
