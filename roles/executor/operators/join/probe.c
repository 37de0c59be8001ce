/* Probing: see join.h. A batch of the probe side goes through rounds; each takes up to a batch of pairs from the chains, in the
 * order of the probe rows, keeps those that match, and puts them out. Where every probe row has at most one match the
 * columns of the probe side are passed on as they are, and build columns are written beside them; else both are gathered.
 * What depends on a row having no match, or any, comes out after the last round. */
#include "chains.h"
#include "merge.h"
#include "search.h"
#include "roles/executor/memory/each.h"

#define COPIED_ROW_BYTES 128u

struct sc_join_probe {
    struct sc_join *op;
    const struct sc_join_dir *dir;
    struct sc_arena mem;
    struct sc_run *keys_run, *condition_run;
    struct sc_vec *vals, *keys;
    void **key_buf;
    struct sc_arena *key_heap;
    uint64_t *hash;
    uint32_t cap, *ident;
    struct sc_batch *in;
    /* Probe rows whose chains are not at their end, and where they stand. */
    uint32_t *open_rows, n_open, open_at, burst;
    unsigned char **open_heads;
    struct sc_chains *chains; /* made when needed */
    struct sc_join_codes codes;
    void *cursors[2]; /* by search */
    struct sc_merge_probe *merge;
    bool refused;          /* the batch, by the merge: nothing has come of it */
    unsigned char *copies; /* of the rows that open_heads then point to */
    /* A nested loop's place: page, row in it, probe row. */
    uint32_t thread, page, page_row, outer;
    bool pinned;
    /* The pairs of a round: probe row, build row, row of the output. */
    uint32_t *rows, *at, *idx, n;
    unsigned char **ptrs;
    uint64_t *found;       /* probe rows that have met a match */
    uint64_t *overtaken;   /* probe rows whose further matches another one marks; NULL: each has to see all its own */
    bool own_found, last;  /* passes of a partition keep `found` from one to the next */
    bool started, over;    /* rounds */
    bool tail_due;         /* something comes after the last one */
    struct sc_frame frame; /* left's columns, right's, the mark */
    struct sc_batch out;
    uint32_t *out_sel;
};

struct sc_error *sc_join_frame_init(const struct sc_join *op, struct sc_arena *mem, struct sc_frame *ret) {
    uint32_t n = op->n_left + op->n_right;
    const struct sc_plan *plan = op->node.plan;
    const struct sc_type **types = SC_NEW_N(mem, const struct sc_type *, n + 1);
    SC_TRY_ALLOC(types);
    for (uint32_t c = 0; c < n; c++)
        types[c] = c < op->n_left ? plan->children[0]->out.fields[c].type : plan->children[1]->out.fields[c - op->n_left].type;
    types[n] = sc_type_of(SC_T_BOOLEAN);
    return sc_frame_init(ret, mem, types, n + 1, op->node.exec->cap_rows);
}

struct sc_error *sc_join_frame_load(const struct sc_join *j, struct sc_frame *frame, unsigned char *const *rows, uint32_t n) {
    frame->b.rows = n;
    for (uint32_t i = 0; i < j->early.n_right; i++) {
        const struct sc_join_col *c = &j->early.right[i];
        SC_TRY(sc_frame_get(frame, c->out, &j->layout->cols[c->row], j->has_null[c->row], rows, n, NULL));
    }
    return NULL;
}

/* Probe rows with equal keys then have the same effect, so that a chain is gone through once and not for each of them. */
static bool only_marks_keys(const struct sc_join *op) {
    return (op->type == SC_JOIN_RIGHT_SEMI || op->type == SC_JOIN_RIGHT_ANTI) && op->n_keys && !op->condition;
}

struct sc_error *sc_join_probe_new(struct sc_join *op, struct sc_join_probe **ret) {
    struct sc_join_probe *p = calloc(1, sizeof *p);
    SC_TRY_ALLOC(p);
    *ret = p;
    uint32_t cap = op->node.exec->cap_rows;
    *p = (struct sc_join_probe){.op = op, .dir = &op->dir, .cap = cap, .own_found = true, .last = true};
    SC_TRY(sc_join_frame_init(op, &p->mem, &p->frame));
    for (uint32_t i = 0; i < op->n_searches; i++) SC_TRY(op->searches[i]->open(op->searches[i], op, &p->mem, &p->cursors[i]));
    SC_TRY_ALLOC(p->vals = SC_NEW_N(&p->mem, struct sc_vec, op->n_keys));
    SC_TRY_ALLOC(p->keys = SC_NEW_N(&p->mem, struct sc_vec, op->n_keys));
    SC_TRY_ALLOC(p->key_heap = sc_arena_child(&p->mem));
    SC_TRY_ALLOC(p->key_buf = SC_NEW_N(&p->mem, void *, op->n_keys));
    for (uint32_t k = 0; k < op->n_keys; k++) SC_TRY_ALLOC(p->key_buf[k] = sc_arena_alloc(&p->mem, (size_t)cap * sizeof(sc_i128)));
    SC_TRY_ALLOC(p->hash = SC_NEW_N(&p->mem, uint64_t, cap));
    SC_TRY_ALLOC(p->open_heads = SC_NEW_N(&p->mem, unsigned char *, cap));
    SC_TRY_ALLOC(p->ptrs = SC_NEW_N(&p->mem, unsigned char *, cap));
    SC_TRY_ALLOC(p->found = SC_NEW_N(&p->mem, uint64_t, SC_BITS_WORDS(cap)));
    if (only_marks_keys(op)) SC_TRY_ALLOC(p->overtaken = SC_NEW_N(&p->mem, uint64_t, SC_BITS_WORDS(cap)));
    uint32_t **lists[] = {&p->ident, &p->open_rows, &p->rows, &p->at, &p->idx, &p->out_sel};
    for (uint32_t i = 0; i < SC_COUNTOF(lists); i++) SC_TRY_ALLOC(*lists[i] = SC_NEW_N(&p->mem, uint32_t, cap));
    for (uint32_t i = 0; i < cap; i++) p->ident[i] = i;
    if (op->n_keys) SC_TRY(sc_run_new(op->left_keys, &p->keys_run));
    return op->condition ? sc_run_new(op->condition, &p->condition_run) : NULL;
}

static void loop_unpin(struct sc_join_probe *p) {
    if (p->pinned) sc_rows_unpin(&p->op->sides[p->thread].rows, p->page, p->op->met);
    p->pinned = false;
}

void sc_join_probe_free(struct sc_join_probe *p) {
    if (!p) return;
    loop_unpin(p);
    sc_join_codes_free(&p->codes);
    sc_chains_forget(p->chains);
    for (uint32_t i = 0; i < SC_COUNTOF(p->cursors) && p->cursors[i]; i++) p->op->searches[i]->close(p->cursors[i]);
    sc_merge_probe_free(p->merge);
    sc_run_free(p->keys_run);
    sc_run_free(p->condition_run);
    sc_arena_free(&p->mem);
    free(p);
}

void sc_join_probe_pass(struct sc_join_probe *p, const struct sc_join_dir *d, uint64_t *found, bool last) {
    p->dir = d;
    p->codes.id = 0;
    sc_chains_forget(p->chains);
    p->found = found;
    p->own_found = false;
    p->last = last;
}

/* ---- Pairs ---- */

/* The selected rows without a null in a key that is not null-safe. */
static uint32_t with_keys(struct sc_join_probe *p, const uint32_t *sel, uint32_t n, uint32_t *out) {
    const struct sc_join *op = p->op;
    memcpy(out, sel, n * sizeof *out);
    for (uint32_t k = 0; k < op->n_keys; k++) {
        const struct sc_vec *v = &p->keys[k];
        if (op->null_safe && op->null_safe[k]) continue;
        if (sc_vec_all_null(v)) return 0;
        if (!sc_vec_some_null(v)) continue;
        uint32_t m = 0;
        for (uint32_t i = 0; i < n; i++) {
            out[m] = out[i];
            m += sc_bit(v->valid, out[i]);
        }
        n = m;
    }
    return n;
}

/* One match is all that these need; rows that have it leave their chain. */
static bool one_is_enough(uint8_t type) {
    return type == SC_JOIN_SEMI || type == SC_JOIN_ANTI || type == SC_JOIN_ANTI_NULL || type == SC_JOIN_MARK;
}

static struct sc_error *eval_keys(struct sc_join_probe *p, const struct sc_batch *in) {
    if (p->op->n_keys) SC_TRY(sc_run_eval(p->keys_run, in, p->vals));
    sc_arena_reset(p->key_heap);
    for (uint32_t k = 0; k < p->op->n_keys; k++)
        SC_TRY(sc_vec_fit(&p->vals[k], in->sel, sc_batch_count(in), true, p->key_buf[k], p->key_heap, &p->keys[k]));
    return NULL;
}

/* The build row that comes after b for a probe row. */
static inline unsigned char *follow(struct sc_join_probe *p, bool searches, uint32_t row, const unsigned char *b) {
    if (!searches) return sc_join_next(b);
    const struct sc_join_index *index = p->dir->index;
    return p->op->searches[index->search]->next(p->cursors[index->search], index, row);
}

/* As sc_join_dir_look, in the index, for the first n rows of p->idx. */
static struct sc_error *search(struct sc_join_probe *p, uint32_t n) {
    const struct sc_join_index *index = p->dir->index;
    struct sc_batch part = *p->in;
    part.sel = p->idx;
    part.n_sel = n;
    for (uint32_t k = 0; k < p->op->n_keys; k++) sc_vec_hash(&p->keys[k], p->idx, n, k > 0, p->hash);
    if (n) SC_TRY(p->op->searches[index->search]->seek(p->cursors[index->search], index, &part, p->hash));
    for (uint32_t i = 0; i < n; i++) {
        p->open_rows[p->n_open] = p->idx[i];
        p->open_heads[p->n_open] = follow(p, true, p->idx[i], NULL);
        p->n_open += p->open_heads[p->n_open] != NULL;
    }
    return NULL;
}

/* Finds the chains of the first n rows of p->idx. The rows of a whole batch lie in more pages than the TLB holds, and each column would
 * miss it again: so those of a large table are copied side by side, unless they are to be marked. */
static struct sc_error *look_up(struct sc_join_probe *p, uint32_t n) {
    const struct sc_join *op = p->op;
    const size_t row_bytes = op->layout->row_bytes;
    const bool copies = p->dir->is_large && !op->met && row_bytes <= COPIED_ROW_BYTES && op->out.n_right + op->early.n_right;
    if (copies && !p->copies) SC_TRY_ALLOC(p->copies = sc_arena_alloc(&p->mem, p->cap * row_bytes));
    for (uint32_t from = 0, k; from < n; from += k) {
        unsigned char **heads = p->open_heads + p->n_open;
        k = SC_MIN(n - from, SC_HASH_BLOCK_ROWS);
        const uint32_t found = sc_join_dir_look(p->dir, op, p->keys, p->idx + from, k, p->open_rows + p->n_open, heads);
        for (uint32_t i = 0; copies && i < found; i++) heads[i] = sc_row_copy(p->copies + (p->n_open + i) * row_bytes, heads[i], row_bytes);
        p->n_open += found;
    }
    return NULL;
}

static struct sc_error *begin(struct sc_join_probe *p, struct sc_batch *in) {
    const struct sc_join *op = p->op;
    const uint32_t *sel = in->sel ? in->sel : p->ident;
    uint32_t n = sc_batch_count(in);
    p->in = in;
    p->started = p->over = false;
    p->n_open = p->open_at = 0;
    p->burst = 1;
    p->tail_due = p->last && (sc_join_keeps_left(op->type) || one_is_enough(op->type));
    if (p->own_found) memset(p->found, 0, SC_BITS_WORDS(in->rows) * sizeof *p->found);
    if (p->overtaken) memset(p->overtaken, 0, SC_BITS_WORDS(in->rows) * sizeof *p->overtaken);
    if (op->loop) {
        loop_unpin(p);
        p->thread = p->page = p->page_row = p->outer = 0;
        return NULL;
    }
    SC_TRY(eval_keys(p, in));
    if (p->dir->table.mode == SC_HASH_NONE && !p->dir->index && !p->merge) return NULL;
    n = with_keys(p, sel, n, p->idx);
    if (p->merge) {
        p->over = p->refused = !sc_merge_begin(p->merge, p->keys, p->idx, n);
        p->tail_due &= !p->refused;
        return NULL;
    }
    if (op->n_keys == 1 && !op->null_safe && !sc_join_dir_is_direct(p->dir) && !p->dir->index && sc_join_codes_begin(&p->codes, &p->keys[0])) {
        sc_node_uses(&p->op->node, SC_ALGORITHM_DICTIONARY_LOOKUP);
        p->n_open = sc_join_codes_look(&p->codes, p->dir, op, &p->keys[0], p->idx, n, p->open_rows, p->open_heads);
        return NULL;
    }
    return p->dir->index ? search(p, n) : look_up(p, n);
}

/* A few rows of every chain, and twice as many in the next round: most chains end with the first. */
static void next_few_pairs(struct sc_join_probe *p, const uint64_t *done) {
    bool searches = p->dir->index != NULL;
    uint32_t n = 0, open = 0;
    for (uint32_t i = 0; i < p->n_open; i++) {
        uint32_t row = p->open_rows[i];
        unsigned char *b = p->open_heads[i];
        if (sc_bit(done, row)) continue;
        for (uint32_t k = 0; b && k < p->burst && n < p->cap; k++, n++) {
            p->rows[n] = row;
            p->ptrs[n] = b;
            b = follow(p, searches, row, b);
        }
        p->open_rows[open] = row;
        p->open_heads[open] = b;
        open += b != NULL;
    }
    p->burst = SC_MIN(p->burst * 2, p->cap);
    p->n = n;
    p->n_open = open;
    p->over = !open;
}

static struct sc_error *next_far_pairs(struct sc_join_probe *p) {
    if (!p->chains) SC_TRY_ALLOC(p->chains = SC_NEW(&p->mem, struct sc_chains));
    struct sc_chains *c = p->chains;
    c->mem = &p->op->node.mem;
    if (!p->started) c->at = c->n = 0;
    for (p->n = 0; p->n < p->cap && (c->at < c->n || p->open_at < p->n_open);) {
        if (c->at == c->n) SC_TRY(sc_chains_walk(c, p->open_rows + p->open_at, p->open_heads + p->open_at, p->n_open - p->open_at, &p->open_at));
        p->n += sc_chains_take(c, p->cap - p->n, p->rows + p->n, p->ptrs + p->n);
    }
    p->over = c->at == c->n && p->open_at == p->n_open;
    sc_rows_fetch(p->op->layout, p->op->layout->n, p->ptrs, p->n);
    return NULL;
}

static void next_pairs(struct sc_join_probe *p) {
    bool searches = p->dir->index != NULL;
    uint32_t n = 0, i = p->open_at;
    for (; i < p->n_open && n < p->cap; i++) {
        unsigned char *b = p->open_heads[i];
        for (; b && n < p->cap; b = follow(p, searches, p->open_rows[i], b), n++) {
            p->rows[n] = p->open_rows[i];
            p->ptrs[n] = b;
        }
        if (b) { /* the round is full: go on here */
            p->open_heads[i] = b;
            break;
        }
    }
    p->open_at = i;
    p->n = n;
    p->over = i == p->n_open;
}

/* Is the first row of a slot all there is to look at? Then what follows it need not even be read. */
static bool heads_suffice(const struct sc_join_probe *p) {
    const struct sc_join *op = p->op;
    return p->dir->table.mode != SC_HASH_NONE && (!p->dir->chained || (one_is_enough(op->type) && !op->condition));
}

static void next_heads(struct sc_join_probe *p) {
    memcpy(p->rows, p->open_rows, p->n_open * sizeof *p->rows);
    memcpy(p->ptrs, p->open_heads, p->n_open * sizeof *p->ptrs);
    p->n = p->n_open;
    p->over = true;
}

/* Every build row with every probe row, a page of build rows at a time. */
static struct sc_error *next_loop_pairs(struct sc_join_probe *p) {
    const struct sc_join *op = p->op;
    const uint32_t *sel = p->in->sel ? p->in->sel : p->ident;
    uint32_t count = sc_batch_count(p->in);
    bool skip = one_is_enough(op->type);
    p->n = 0;
    for (; p->thread < op->node.exec->width; p->thread++, p->page = 0) {
        struct sc_rows *r = &op->sides[p->thread].rows;
        for (; p->page < r->n_pages; p->page++) {
            if (!p->pinned) SC_TRY(sc_rows_pin(r, p->page));
            p->pinned = true;
            for (; p->outer < count; p->outer++, p->page_row = 0) {
                if (skip && sc_bit(p->found, sel[p->outer])) continue;
                unsigned char *row = sc_rows_first(r, p->page) + (size_t)p->page_row * op->layout->row_bytes;
                for (; p->page_row < r->pages[p->page].n; p->page_row++, row += op->layout->row_bytes) {
                    if (p->n == p->cap) return NULL;
                    p->rows[p->n] = sel[p->outer];
                    p->ptrs[p->n++] = row;
                }
            }
            p->outer = 0;
            if (p->n) { /* their page must stay until they are out */
                p->page_row = 0;
                p->outer = count;
                return NULL;
            }
            loop_unpin(p);
        }
    }
    p->over = true;
    return NULL;
}

/* Drops the pairs of an index or a merge whose keys differ. */
static void match(struct sc_join_probe *p) {
    const struct sc_join *op = p->op;
    if (op->loop || p->dir->table.mode != SC_HASH_NONE || (p->merge && op->n_keys == 1) || !p->n) return;
    bool differs[SC_BATCH_ROWS_MAX];
    uint32_t n = sc_join_compare(op, p->keys, p->rows, p->ptrs, p->n, differs);
    for (uint32_t i = n; i < p->n; i++) {
        p->rows[n] = p->rows[i];
        p->ptrs[n] = p->ptrs[i];
        n += !differs[i];
    }
    p->n = n;
}

/* ---- Output ---- */

/* Loads columns for the pairs: beside the probe rows, or, `dense`, gathered. */
static struct sc_error *load(struct sc_join_probe *p, const struct sc_join_cols *cols, bool dense, bool nulls) {
    const struct sc_join *op = p->op;
    struct sc_vec *to = p->frame.b.cols;
    for (uint32_t i = 0; i < cols->n_left; i++) {
        uint32_t c = cols->left[i].out;
        if (dense)
            SC_TRY(sc_frame_take(&p->frame, c, &p->in->cols[c], p->rows, p->n, p->at));
        else
            to[c] = p->in->cols[c];
    }
    for (uint32_t i = 0; i < cols->n_right; i++) {
        const struct sc_join_col *c = &cols->right[i];
        SC_TRY(sc_frame_get(&p->frame, c->out, &op->layout->cols[c->row], nulls || op->has_null[c->row], p->ptrs, p->n, p->at));
    }
    return NULL;
}

/* Drops the pairs for which the condition is not true; those left keep their place in the output. */
static struct sc_error *apply_condition(struct sc_join_probe *p, bool dense) {
    if (!p->op->condition || !p->n) return NULL;
    struct sc_batch b = p->frame.b;
    uint32_t n, k = 0;
    SC_TRY(load(p, &p->op->early, dense, false));
    b.rows = dense ? p->n : p->in->rows;
    b.sel = dense ? NULL : p->at;
    b.n_sel = p->n;
    SC_TRY(sc_run_filter(p->condition_run, &b, p->idx, &n));
    for (uint32_t i = 0; k < n; i++) {
        if (p->at[i] != p->idx[k]) continue;
        p->rows[k] = p->rows[i];
        p->ptrs[k] = p->ptrs[i];
        p->at[k] = p->idx[k];
        k++;
    }
    p->n = n;
    return NULL;
}

/* A probe row's last pair decides: whoever is first at a build row goes on, unless another is further already. */
static void mark_or_give_way(struct sc_join_probe *p) {
    for (uint32_t i = 0; i < p->n; i++) {
        unsigned char *met = p->ptrs[i] + SC_JOIN_MET;
        if (__atomic_load_n(met, __ATOMIC_RELAXED)) {
            sc_bit_set(p->overtaken, p->rows[i]);
        } else {
            __atomic_store_n(met, 1, __ATOMIC_RELAXED);
            sc_bit_clear(p->overtaken, p->rows[i]);
        }
    }
}

/* Notes the matches on both sides. */
static struct sc_error *mark(struct sc_join_probe *p) {
    const struct sc_join *op = p->op;
    if (p->overtaken) {
        mark_or_give_way(p);
        return NULL;
    }
    if (op->met)
        for (uint32_t i = 0; i < p->n; i++) {
            unsigned char *met = p->ptrs[i] + SC_JOIN_MET;
            if (!__atomic_load_n(met, __ATOMIC_RELAXED)) __atomic_store_n(met, 1, __ATOMIC_RELAXED);
        }
    if (op->type == SC_JOIN_INNER || op->type == SC_JOIN_RIGHT) return NULL;
    const uint32_t *rows = p->rows, n = p->n;
    for (uint32_t i = 0; i < n;) { /* a word at a time, in a register */
        const uint32_t word = rows[i] / 64;
        uint64_t bits = p->found[word], twice = 0;
        for (; i < n && rows[i] / 64 == word; i++) {
            twice |= bits & (uint64_t)1 << rows[i] % 64;
            bits |= (uint64_t)1 << rows[i] % 64;
        }
        if (twice && op->type == SC_JOIN_SINGLE) return SC_ERR(SCALAR_SUBQUERY_ROWS, {0});
        p->found[word] = bits;
    }
    return NULL;
}

static void give(struct sc_join_probe *p, uint32_t rows, const uint32_t *sel, uint32_t n, struct sc_batch **out) {
    p->out = (struct sc_batch){.rows = rows, .n_cols = p->op->node.plan->out.n, .cols = p->frame.b.cols, .sel = sel, .n_sel = n};
    *out = &p->out;
}

/* Probe rows that have met a match, or have not. */
static uint32_t select_found(struct sc_join_probe *p, bool found) {
    const uint32_t *sel = p->in->sel ? p->in->sel : p->ident;
    uint32_t n = sc_batch_count(p->in), m = 0;
    for (uint32_t i = 0; i < n; i++) {
        p->out_sel[m] = sel[i];
        m += sc_bit(p->found, sel[i]) == found;
    }
    return m;
}

static void set_mark(struct sc_join_probe *p, struct sc_vec *to) {
    const struct sc_join *op = p->op;
    const uint32_t *sel = p->in->sel ? p->in->sel : p->ident;
    uint32_t n = sc_batch_count(p->in);
    uint8_t *mark = to->data;
    for (uint32_t i = 0; i < n; i++) {
        bool found = sc_bit(p->found, sel[i]);
        mark[sel[i]] = found;
        bool unknown = op->null_aware && !found && op->any && (op->null_key || sc_vec_is_null(&p->keys[0], sel[i]));
        if (!unknown) sc_bit_set(to->valid, sel[i]);
    }
}

/* The probe rows' columns as they are. Those that nobody reads stay null: they would outlive what they refer to. */
static void keep_left(struct sc_join_probe *p) {
    const struct sc_join_cols *sets[] = {&p->op->early, &p->op->out};
    for (uint32_t k = 0; k < 2; k++)
        for (uint32_t i = 0; i < sets[k]->n_left; i++) p->frame.b.cols[sets[k]->left[i].out] = p->in->cols[sets[k]->left[i].out];
}

/* After the last round: rows that depend on what was found. */
static struct sc_error *tail(struct sc_join_probe *p, struct sc_batch **out) {
    struct sc_join *op = p->op;
    struct sc_vec *cols = p->frame.b.cols;
    bool keeps = sc_join_keeps_left(op->type);
    p->tail_due = false;
    if (op->type == SC_JOIN_MARK) {
        uint32_t c = op->n_left + op->n_right;
        SC_TRY(sc_frame_flat(&p->frame, c, true));
        set_mark(p, &cols[c]);
        keep_left(p);
        cols[op->n_left] = cols[c];
        give(p, p->in->rows, p->in->sel, p->in->n_sel, out);
        return NULL;
    }
    uint32_t n = select_found(p, op->type == SC_JOIN_SEMI);
    if (op->type == SC_JOIN_ANTI_NULL && op->any) { /* a null key is no match and no non-match */
        uint32_t m = 0;
        for (uint32_t i = 0; i < n; i++) {
            p->out_sel[m] = p->out_sel[i];
            m += !sc_vec_is_null(&p->keys[0], p->out_sel[i]);
        }
        n = m;
    }
    keep_left(p);
    for (uint32_t i = 0; keeps && i < op->n_right; i++) sc_frame_null(&p->frame, op->n_left + i);
    give(p, p->in->rows, p->out_sel, n, out);
    return NULL;
}

/* Strictly rising probe rows: none has two matches in this round. */
static bool is_unique(const struct sc_join_probe *p) {
    enum { BLOCK = 16 }; /* compilers vectorize a loop of fixed length */
    const uint32_t *row = p->rows, *end = row + p->n;
    uint32_t falls = 0;
    for (; end - row > BLOCK; row += BLOCK)
        for (size_t i = 0; i < BLOCK; i++) falls |= row[i] >= row[i + 1];
    for (; end - row > 1; row++) falls |= row[0] >= row[1];
    return !falls;
}

static struct sc_error *next_round(struct sc_join_probe *p, struct sc_batch **out) {
    const struct sc_join *op = p->op;
    bool first = !p->started;
    if (heads_suffice(p))
        next_heads(p);
    else if (p->merge)
        SC_TRY(sc_merge_next(p->merge, p->rows, p->ptrs, &p->n, &p->over));
    else if (op->loop)
        SC_TRY(next_loop_pairs(p));
    else if (one_is_enough(op->type) || p->overtaken)
        next_few_pairs(p, p->overtaken ? p->overtaken : p->found);
    else if (p->dir->is_large)
        SC_TRY(next_far_pairs(p));
    else
        next_pairs(p);
    p->started = true;
    match(p);
    bool dense = !is_unique(p);
    memcpy(p->at, dense ? p->ident : p->rows, p->n * sizeof *p->at);
    uint32_t rows = dense ? p->n : p->in->rows;
    SC_TRY(apply_condition(p, dense));
    SC_TRY(mark(p));
    if (!sc_join_gives_pairs(op->type) || (!p->n && !(first && p->over && sc_join_keeps_left(op->type)))) return NULL;
    if (first && p->over && !dense && p->tail_due && p->own_found) { /* all at once, in order, nulls between */
        if (op->condition) SC_TRY(load(p, &op->early, false, true));
        SC_TRY(load(p, &op->out, false, true));
        p->tail_due = false;
        give(p, p->in->rows, p->in->sel, p->in->n_sel, out);
        return NULL;
    }
    if (!p->n) return NULL;
    SC_TRY(load(p, &op->out, dense, false));
    give(p, rows, p->at, p->n, out);
    return NULL;
}

/* Nothing can come out whatever is still to come. */
static bool is_hopeless(const struct sc_join *op) {
    if (op->type == SC_JOIN_ANTI_NULL && op->null_key) return true;
    return !op->rows && !sc_join_keeps_left(op->type) && (op->type == SC_JOIN_SEMI || !one_is_enough(op->type));
}

struct sc_error *sc_join_probe_push(struct sc_join_probe *p, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    if (*flow == SC_NEED_INPUT) SC_TRY(begin(p, in));
    while (!*out && !p->over) {
        SC_TRY(sc_cancel_check(&p->op->node.exec->cancel));
        SC_TRY(next_round(p, out));
    }
    if (!*out && p->tail_due) SC_TRY(tail(p, out));
    *flow = p->over && !p->tail_due ? SC_NEED_INPUT : SC_HAVE_MORE;
    return NULL;
}

/* ---- Probe rows that wait for their partition ---- */

struct transform_state {
    struct sc_join_probe *probe;
    struct sc_rows *parts; /* this thread's, when the build side did not fit memory */
    uint32_t *order, *ends;
};

static struct sc_error *open(struct sc_node *node, struct sc_worker *w, void **ret) {
    struct sc_join *op = (struct sc_join *)node;
    struct transform_state *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    *ret = s;
    SC_TRY(sc_join_probe_new(op, &s->probe));
    if (!op->ways) return NULL;
    s->parts = op->probe_parts + (size_t)w->thread * op->ways;
    SC_TRY_ALLOC(s->order = SC_NEW_N(&s->probe->mem, uint32_t, w->exec->cap_rows));
    SC_TRY_ALLOC(s->ends = SC_NEW_N(&s->probe->mem, uint32_t, op->ways + 1));
    return op->dir.merge ? sc_merge_probe_new(op, &s->probe->mem, &s->probe->merge) : NULL;
}

static struct sc_error *wait(struct transform_state *s, const struct sc_batch *in) {
    struct sc_join_probe *p = s->probe;
    const struct sc_join *op = p->op;
    const uint32_t *sel = in->sel ? in->sel : p->ident;
    uint32_t n = sc_batch_count(in);
    SC_TRY(eval_keys(p, in));
    for (uint32_t k = 0; k < op->n_keys; k++) sc_vec_hash(&p->keys[k], in->sel, n, k > 0, p->hash);
    memset(s->ends, 0, (op->ways + 1) * sizeof *s->ends);
    for (uint32_t i = 0; i < n; i++) s->ends[sc_join_way(op, p->hash[i]) + 1]++;
    for (uint32_t w = 0; w < op->ways; w++) s->ends[w + 1] += s->ends[w];
    for (uint32_t i = 0; i < n; i++) s->order[s->ends[sc_join_way(op, p->hash[i])]++] = sel[i]; /* begins become ends */
    for (uint32_t w = 0, from = 0; w < op->ways; from = s->ends[w++]) {
        uint32_t k = s->ends[w] - from;
        struct sc_rows *r = &s->parts[w];
        if (!k) continue;
        if (!r->layout) SC_TRY(sc_rows_init(r, op->probe_layout, &p->op->node.mem, false));
        SC_TRY(sc_rows_extend(r, k, p->ptrs));
        for (uint32_t c = 0; c < op->probe_layout->n; c++)
            SC_TRY(sc_rows_put(r, c, &in->cols[op->probe_cols[c]], s->order + from, k, p->ptrs));
    }
    return NULL;
}

/* The scan below has had the filter too, but a reader may leave it unused. */
static void apply_filter(struct sc_join_probe *p, struct sc_batch *in, struct sc_batch **out) {
    const struct sc_key_filter *f = p->op->filters;
    p->out = *in;
    *out = &p->out;
    if (!f || !f->bits) return;
    const struct sc_vec *key = &in->cols[p->op->node.plan->join.left_keys[0]->col];
    uint32_t n = f->base.pick(&f->base, key, in->sel, sc_batch_count(in), p->out_sel);
    if (n == sc_batch_count(in)) return;
    p->out.sel = p->out_sel;
    p->out.n_sel = n;
}

static struct sc_error *push(void *state, struct sc_batch *in, struct sc_batch **out, enum sc_flow *flow) {
    struct transform_state *s = state;
    if (is_hopeless(s->probe->op)) {
        *flow = SC_DONE;
        return NULL;
    }
    if (s->probe->op->filter_only) {
        apply_filter(s->probe, in, out);
        return NULL;
    }
    if (s->parts && !s->probe->merge) return wait(s, in);
    SC_TRY(sc_join_probe_push(s->probe, in, out, flow));
    return s->probe->refused ? wait(s, in) : NULL;
}

static void close(void *state) {
    struct transform_state *s = state;
    sc_join_probe_free(s->probe);
    free(s);
}

const struct sc_transform_fns sc_join_transform = {open, push, close};
