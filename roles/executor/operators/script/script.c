/* TRANSFORM: the rows of the one input column are written, a line each, to a program; the lines that it writes are the output.
 *
 * The input is kept first, as a sorter without keys does: in row order, on disk where it is much. Then one thread feeds one program, so that it
 * sees all rows as they come one after another, and takes what it says. Neither side can wait for the other for ever: we write only what its
 * pipe takes, and read whenever there is something. */
#include <sys/wait.h>

#include "files.h"
#include "process.h"
#include "roles/executor/operators/sort/sort.h"

#define TO_BYTES ((size_t)64 << 10)
#define FROM_BYTES ((size_t)256 << 10)
#define WAIT_MS 20        /* how soon a cancelled token is seen */
#define EXIT_MS 10000     /* how long a program may go on when it has closed its output */

struct script_op {
    struct sc_sort sort; /* first: this is also a struct sc_node */
};

struct text { /* bytes [at, n) of `p` count */
    char *p;
    size_t at, n, cap;
    size_t seen; /* up to here there is no new line */
};

struct script_state {
    struct script_op *op;
    struct sc_arena mem;
    struct sc_sort_reader reader;
    struct sc_process program;
    const char *directory; /* of the added files; NULL: there are none */
    struct sc_frame in, out;
    unsigned char **rows;
    uint32_t row, n_rows; /* of those read: the next to be written */
    struct sc_str left;   /* of the row before it */
    bool fed;             /* nothing more is wanted, or there is nothing more */
    struct text to, from;
};

static struct sc_error *start(struct sc_node *node, uint64_t *ret_morsels) {
    struct script_op *op = (struct script_op *)node;
    SC_TRY(sc_sort_start(node, ret_morsels));
    *ret_morsels = op->sort.morsels = SC_MIN(*ret_morsels, 1); /* as in Spark, no program starts without rows */
    return NULL;
}

static struct sc_error *room(struct script_state *s, struct text *t, size_t bytes) {
    void *p;
    SC_TRY(sc_mem_alloc(&s->op->sort.node.mem, bytes, &p));
    if (t->n) memcpy(p, t->p, t->n);
    sc_mem_free(&s->op->sort.node.mem, t->p, t->cap);
    t->p = p;
    t->cap = bytes;
    return NULL;
}

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct script_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    s->op = (struct script_op *)node;
    uint32_t cap = w->exec->batch_rows;
    SC_TRY(sc_frame_init_schema(&s->in, &s->mem, &node->plan->children[0]->out, cap));
    SC_TRY(sc_frame_init_schema(&s->out, &s->mem, &node->plan->out, cap));
    SC_TRY_ALLOC(s->rows = SC_NEW_N(&s->mem, unsigned char *, cap));
    SC_TRY(sc_sort_reader_open(&s->reader, &s->op->sort, &s->mem, cap));
    SC_TRY(room(s, &s->to, TO_BYTES));
    return room(s, &s->from, FROM_BYTES);
}

static void close_state(void *state) {
    struct script_state *s = state;
    struct sc_account *mem = &s->op->sort.node.mem;
    sc_process_end(&s->program);
    sc_script_files_remove(s->directory);
    sc_mem_free(mem, s->to.p, s->to.cap);
    sc_mem_free(mem, s->from.p, s->from.cap);
    sc_sort_reader_close(&s->reader);
    sc_arena_free(&s->mem);
    free(s);
}

static struct sc_error *morsel(void *state, uint64_t m) {
    struct script_state *s = state;
    const struct sc_plan *p = s->op->sort.node.plan;
    sc_process_end(&s->program);
    s->row = s->n_rows = 0;
    s->left.n = s->to.at = s->to.n = s->from.at = s->from.n = s->from.seen = 0;
    s->fed = false;
    SC_TRY(sc_sort_reader_begin(&s->reader, m, 0));
    if (p->script.n_files && !s->directory)
        SC_TRY(sc_script_files_make(&s->mem, p->script.files, p->script.n_files, &s->directory));
    return sc_process_start_in(&s->program, s->directory, p->script.words, p->script.n);
}

/* ---- to the program ------------------------------------------------------------------------------------------------------------------- */

static struct sc_error *next_rows(struct script_state *s) {
    const struct sc_sort *sort = &s->op->sort;
    uint32_t col = sort->row_of[0];
    SC_TRY(sc_sort_reader_take(&s->reader, s->in.cap, s->rows, NULL, &s->n_rows));
    s->row = 0;
    return s->n_rows ? sc_frame_get(&s->in, 0, &sort->layout->cols[col], sort->has_null[col], s->rows, s->n_rows, NULL) : NULL;
}

/* Fills the empty buffer with as much of the rows as it takes. */
static struct sc_error *fill(struct script_state *s) {
    struct text *t = &s->to;
    t->at = t->n = 0;
    for (;;) {
        size_t n = SC_MIN(s->left.n, t->cap - t->n);
        if (n) memcpy(t->p + t->n, s->left.p, n);
        t->n += n;
        s->left = sc_str_sub(s->left, n, s->left.n);
        if (t->n == t->cap) return NULL;
        if (s->row) t->p[t->n++] = '\n'; /* the line before is whole */
        if (s->row == s->n_rows) SC_TRY(next_rows(s));
        if (!s->n_rows) return NULL;
        const struct sc_vec *v = &s->in.b.cols[0];
        s->left = sc_vec_is_null(v, s->row) ? (struct sc_str){0} : sc_strv_str((const struct sc_strv *)sc_vec_values(v) + sc_vec_index(v, s->row));
        s->row++;
    }
}

static struct sc_error *feed(struct script_state *s) {
    size_t done;
    if (s->to.at == s->to.n && !s->fed) {
        SC_TRY(fill(s));
        s->fed = !s->to.n;
    }
    if (s->program.in >= 0 && s->to.at < s->to.n) {
        SC_TRY(sc_process_write(&s->program, s->to.p + s->to.at, s->to.n - s->to.at, &done));
        s->to.at += done;
    }
    if (s->program.in < 0) s->fed = true; /* it has read enough */
    if (s->fed) sc_process_close_in(&s->program);
    return NULL;
}

/* ---- from the program ----------------------------------------------------------------------------------------------------------------- */

static struct sc_error *listen_to(struct script_state *s, size_t *ret) {
    const struct sc_exec *x = s->op->sort.node.exec;
    struct text *t = &s->from;
    *ret = 0;
    if (s->program.out < 0) return NULL;
    if (t->n == t->cap) {
        if (x->env.value_bytes && t->cap > x->env.value_bytes)
            return SC_ERR(VALUE_MEMORY, {"functionName", "an output line of the TRANSFORM program"}, {"limitBytes", SC_F("%zu", x->env.value_bytes)});
        SC_TRY(room(s, t, t->cap * 2));
    }
    SC_TRY(sc_process_read(&s->program, t->p + t->n, t->cap - t->n, ret));
    t->n += *ret;
    return NULL;
}

/* Lines in the buffer, as rows that refer to it. `all`: what stands behind the last new line is one, too. */
static struct sc_error *lines(struct script_state *s, bool all, uint32_t *ret) {
    struct text *t = &s->from;
    SC_TRY(sc_frame_flat(&s->out, 0, false));
    struct sc_strv *to = s->out.b.cols[0].data;
    uint32_t n = 0;
    while (n < s->out.cap && t->at < t->n) {
        const char *from = t->p + t->at;
        t->seen = SC_MAX(t->seen, t->at);
        const char *end = memchr(t->p + t->seen, '\n', t->n - t->seen);
        if (!end) t->seen = t->n;
        if (!end && !all) break;
        size_t len = end ? (size_t)(end - from) : t->n - t->at;
        t->at += len + (end != NULL);
        to[n++] = sc_strv_make(from, (uint32_t)(len && from[len - 1] == '\r' ? len - 1 : len));
    }
    *ret = n;
    return NULL;
}

/* Its output is at its end: did it go well? */
static struct sc_error *finish(struct script_state *s) {
    const struct sc_plan *p = s->op->sort.node.plan;
    int status = 0;
    bool ended = false;
    sc_process_close_in(&s->program);
    for (int ms = 0; !ended && ms < EXIT_MS; ms += ms < WAIT_MS ? 1 : WAIT_MS) {
        SC_TRY(sc_cancel_check(&s->op->sort.node.exec->cancel));
        SC_TRY(sc_process_ended(&s->program, &ended, &status));
        if (!ended) SC_TRY(sc_process_wait(&s->program, false, ms < WAIT_MS ? 1 : WAIT_MS));
    }
    sc_process_end(&s->program);
    if (!status) return NULL;
    struct sc_str said = sc_str_trim((struct sc_str){s->program.said, s->program.n_said});
    const char *how = WIFSIGNALED(status) ? SC_F("was terminated by signal %d", WTERMSIG(status)) : SC_F("exited with status %d", WEXITSTATUS(status));
    return SC_ERR(TRANSFORM_FAILED, {"command", SC_F(SC_STR_FMT, SC_STR_ARG(p->script.words[0]))}, {"how", how}, {"said", sc_arena_strndup(&s->mem, said.p, said.n)});
}

static struct sc_error *next(void *state, struct sc_batch **ret) {
    struct script_state *s = state;
    struct text *t = &s->from;
    uint32_t n = 0;
    size_t come;
    *ret = NULL;
    if (!s->program.pid) return NULL;
    for (;;) {
        bool all = s->program.out < 0;
        SC_TRY(lines(s, all, &n));
        if (n || all) break;
        if (t->at) memmove(t->p, t->p + t->at, t->n - t->at);
        t->n -= t->at;
        t->seen = SC_MAX(t->seen, t->at) - t->at;
        t->at = 0;
        SC_TRY(sc_cancel_check(&s->op->sort.node.exec->cancel));
        SC_TRY(feed(s));
        SC_TRY(listen_to(s, &come));
        if (!come && s->program.out >= 0) SC_TRY(sc_process_wait(&s->program, !s->fed, WAIT_MS));
    }
    if (!n) return finish(s);
    s->out.b.rows = n;
    *ret = &s->out.b;
    return NULL;
}

static const struct sc_source_fns source = {start, open, morsel, next, close_state};

struct sc_error *sc_script_new(struct sc_exec *x, const struct sc_plan *p, const bool *used, bool *const *child_used, struct sc_node **ret) {
    static const bool all[] = {true};
    struct script_op *op = SC_NEW(&x->arena, struct script_op);
    struct sc_plan *kept = SC_NEW(&x->arena, struct sc_plan);
    (void)used;
    SC_TRY_ALLOC(op);
    *ret = &op->sort.node;
    SC_TRY_ALLOC(kept);
    *kept = (struct sc_plan){.op = SC_OP_SORT, .out = p->children[0]->out};
    SC_TRY(sc_sort_init(x, &op->sort, kept, all, child_used[0]));
    op->sort.is_one_range = true;
    op->sort.node.source = &source;
    return NULL;
}
