/* Running a program on batches: steps over registers, and filters with an order that adapts. */
#include <time.h>

#include "nested.h"

#include <errno.h>
#include "roles/common/column/validate.h"
#include "roles/common/expr/nullability.h"
#include "roles/common/column/bitmap.h"
#include "run.h"

#define ADAPT_EVERY 16u /* batches; one of them is measured */
#define CLEARED_ROWS 64u /* at a time */

/* ---- calls ---- */

struct sc_error *sc_call_fail(struct sc_call *c, uint32_t row, struct sc_error *e) {
    if (e && (c->raises || e->cls == SC_E_OUT_OF_MEMORY)) return sc_error_at(e, c->e->at);
    sc_error_free(e);
    sc_call_null(c, row);
    return NULL;
}

struct sc_error *sc_call_overflow(const struct sc_call *c, const char *message, const char *try_function) {
    (void)c;
    return SC_ERR(ARITHMETIC_OVERFLOW, {"message", message},
                  {"alternative", try_function ? SC_F("Use '%s' to get NULL instead. ", try_function) : ""}, {"config", "\"spark.sql.ansi.enabled\""});
}

/* ---- memory of values ---- */

static bool bank_take(struct sc_arena_bank *base, size_t bytes) {
    struct run_bank *b = (struct run_bank *)base;
    if (bytes > base->left || (b->from && !b->from->take(b->from, bytes))) {
        b->has_refused = true;
        return false;
    }
    base->left -= bytes;
    return true;
}

static void bank_give(struct sc_arena_bank *base, size_t bytes) {
    struct run_bank *b = (struct run_bank *)base;
    if (b->from) b->from->give(b->from, bytes);
    base->left += bytes;
}

/* What values may take that are computed for n rows together. */
static void bank_open(struct sc_run *r, uint32_t n) {
    struct run_bank *b = &r->bank;
    b->base.most = b->from && n > 1 ? SC_MIN(r->p->value_bytes, SC_RUN_BYTES) : r->p->value_bytes;
    b->base.left = b->base.most; /* beside what is kept from batch to batch */
}

static const char *name_of(const struct sc_expr *e) {
    return e->kind == SC_X_CALL ? sc_fn_info((enum sc_fn)e->fn)->name : e->kind == SC_X_CAST ? "cast" : "an expression";
}

/* A step found no memory: too much for so many rows, or for one. Runs of lambdas leave the first to the call's. */
static struct sc_error *explain(struct sc_run *r, const struct step *s, struct sc_error *e) {
    const struct sc_arena_bank *b = r->heap.bank;
    if (!b || (e->cls != SC_E_OUT_OF_MEMORY && e->cls != SC_E_VALUE_MEMORY)) return e;
    uint32_t n = sc_batch_count(r->in);
    if (r->bank.from && n > 1) {
        sc_error_free(e);
        r->gave_up = true;
        return SC_ERR(BATCH_MEMORY, {"rows", SC_F("%" PRIu32, n)}, {"limitBytes", SC_F("%zu", b->most)});
    }
    const bool is_refused_by_system = errno == ENOMEM; /* the bank is asked first, so the value was within its limit */
    errno = 0;
    if (e->cls == SC_E_VALUE_MEMORY || !s->e || is_refused_by_system) return e;
    sc_error_free(e);
    return sc_error_at(SC_ERR(VALUE_MEMORY, {"functionName", SC_F("`%s`", name_of(s->e))}, {"limitBytes", SC_F("%zu", b->most)}), s->e->at);
}

/* ---- memory of registers ---- */

/* Buffers have room for the largest batch, but are only touched as far as batches reach: a wide table has thousands of
 * them, and few rows in a batch. */
static void clear_slot(struct sc_run *r, uint32_t slot, uint32_t from, uint32_t to) {
    const size_t size = SC_MAX(r->p->slot_sizes[slot], 1);
    memset((char *)r->slots[slot] + from * size, 0, (to - from) * size);
}

static void extend_slots(struct sc_run *r, uint32_t rows) {
    const uint32_t to = SC_MIN((rows / CLEARED_ROWS + 1) * CLEARED_ROWS, r->p->batch_rows);
    for (uint32_t slot = 0; slot < r->p->n_slots; slot++)
        if (r->slots[slot]) clear_slot(r, slot, r->cleared, to);
    r->cleared = to;
}

/* For a selection, which is written before it is read. */
static uint32_t *new_rows(struct sc_run *r, uint32_t slack) {
    return sc_arena_alloc(&r->mem, ((size_t)r->p->batch_rows + slack) * sizeof(uint32_t));
}

static struct sc_error *buffer_of(struct sc_run *r, uint32_t reg, void **ret) {
    uint32_t slot = r->p->regs[reg].slot;
    if (!r->slots[slot]) {
        SC_TRY_ALLOC(r->slots[slot] = sc_arena_alloc(&r->mem, (size_t)r->p->batch_rows * SC_MAX(r->p->slot_sizes[slot], 1)));
        clear_slot(r, slot, 0, r->cleared);
    }
    *ret = r->slots[slot];
    return NULL;
}

static struct sc_error *valid_of(struct sc_run *r, uint32_t reg, uint64_t **ret) {
    if (!r->valid[reg]) r->valid[reg] = SC_NEW_N(&r->mem, uint64_t, SC_BITS_WORDS(r->p->batch_rows));
    SC_TRY_ALLOC(r->valid[reg]);
    *ret = r->valid[reg];
    return NULL;
}

static struct sc_vec empty_vec(const struct sc_run *r, uint32_t reg) {
    return (struct sc_vec){.type = r->p->regs[reg].type, .phys = r->p->regs[reg].phys};
}

static const uint64_t no_bits[1], zeros[2];

/* One null for every row. Its value is there to be read and means nothing. */
static void set_null(struct sc_run *r, uint32_t reg) {
    if (r->p->regs[reg].null) { /* with the children of its type */
        r->regs[reg] = *r->p->regs[reg].null;
        return;
    }
    r->regs[reg] = empty_vec(r, reg);
    r->regs[reg].form = SC_CONST;
    r->regs[reg].valid = (uint64_t *)(uintptr_t)no_bits;
    r->regs[reg].data = (void *)(uintptr_t)zeros;
}

static bool is_nested(unsigned phys) { return phys == SC_P_LIST || phys == SC_P_STRUCT; }

/* ---- columns and literals ---- */

/* The column's integers in the width that the expression counts on. */
static struct sc_error *change_width(struct sc_run *r, const struct sc_vec *from, unsigned phys, struct sc_vec *v) {
    if (from->phys < SC_P_I8 || from->phys > SC_P_I128 || phys < SC_P_I8 || phys > SC_P_I128)
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("A column of type %u has the unexpected physical type %u.", from->type ? from->type->id : 0, from->phys)});
    uint32_t n = from->form == SC_CONST ? 1 : r->sels[0].n;
    const uint32_t *sel = from->form == SC_CONST ? NULL : r->sels[0].rows;
    const void *p = sc_vec_values(from);
    void *out = sc_arena_alloc(&r->heap, (size_t)r->rows * sc_phys_size((enum sc_phys)phys) + 16);
    SC_TRY_ALLOC(out);
    for (uint32_t k = 0; k < n; k++) {
        uint32_t i = sel ? sel[k] : k;
        if (sc_vec_is_null(from, i)) continue;
        sc_i128 x = sc_int_at(p, from->phys, sc_vec_index(from, i));
        if (phys == SC_P_I64) ((int64_t *)out)[i] = (int64_t)x;
        else if (phys == SC_P_I128) ((sc_i128 *)out)[i] = x;
        else if (phys == SC_P_I32) ((int32_t *)out)[i] = (int32_t)x;
        else if (phys == SC_P_I16) ((int16_t *)out)[i] = (int16_t)x;
        else ((int8_t *)out)[i] = (int8_t)x;
    }
    v->data = out;
    v->phys = (uint8_t)phys;
    v->codes = NULL;
    v->dict = NULL;
    if (v->form == SC_DICT) v->form = SC_FLAT;
    return NULL;
}

static struct sc_error *run_column(struct sc_run *r, const struct step *s) {
    if (s->e->col >= r->in->n_cols)
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("Column %" PRIu32 " of a batch with %" PRIu32 " columns was requested.", s->e->col, r->in->n_cols)});
    const struct sc_vec *from = &r->in->cols[s->e->col];
    struct sc_vec *v = &r->regs[s->out];
    if (from->phys == SC_P_NONE || (from->form == SC_DICT && !from->dict->n)) {
        set_null(r, s->out);
        return NULL;
    }
    *v = *from;
    v->type = s->e->type;
    return from->phys == s->e->phys ? NULL : change_width(r, from, s->e->phys, v);
}

/* Literals of lists and structs: one row whose children are built from the items. */
static struct sc_error *literal_vec(struct sc_arena *a, const struct sc_type *t, unsigned phys, const struct sc_value *const *values, uint32_t n,
                                    struct sc_vec *v) {
    *v = (struct sc_vec){.type = t, .phys = (uint8_t)phys, .data = sc_arena_zalloc(a, SC_MAX(n, 1), 16), .valid = SC_NEW_N(a, uint64_t, SC_BITS_WORDS(n) + 1),
                         .n_child = t->n_fields};
    if (!v->data || !v->valid) return sc_error_no_memory();
    uint32_t elements = 0, all = 0;
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_value *x = values[i];
        if (x->null) continue;
        sc_bit_set(v->valid, i);
        all++;
        switch (phys) {
        case SC_P_BOOL:
        case SC_P_I8: ((int8_t *)v->data)[i] = (int8_t)x->i; break;
        case SC_P_I16: ((int16_t *)v->data)[i] = (int16_t)x->i; break;
        case SC_P_I32: ((int32_t *)v->data)[i] = (int32_t)x->i; break;
        case SC_P_I64: ((int64_t *)v->data)[i] = x->i; break;
        case SC_P_I128: ((sc_i128 *)v->data)[i] = x->i128; break;
        case SC_P_F32: ((float *)v->data)[i] = (float)x->f; break;
        case SC_P_F64: ((double *)v->data)[i] = x->f; break;
        case SC_P_STR: ((struct sc_strv *)v->data)[i] = sc_strv_make(x->s.p, (uint32_t)x->s.n); break;
        case SC_P_INTERVAL: ((struct sc_interval *)v->data)[i] = x->interval; break;
        case SC_P_LIST: {
            uint32_t len = x->n_items / t->n_fields;
            ((struct sc_listv *)v->data)[i] = (struct sc_listv){elements, len};
            elements += len;
            break;
        }
        default: break;
        }
    }
    if (all == n) v->valid = NULL;
    if (!t->n_fields) return NULL;
    uint32_t child_rows = phys == SC_P_LIST ? elements : n;
    static const struct sc_value null = {.null = true};
    const struct sc_value **items = SC_NEW_N(a, const struct sc_value *, child_rows);
    v->child = SC_NEW_N(a, struct sc_vec, t->n_fields);
    if (!items || !v->child) return sc_error_no_memory();
    v->child_rows = child_rows;
    for (uint32_t f = 0; f < t->n_fields; f++) {
        uint32_t k = 0;
        for (uint32_t i = 0; i < n; i++) {
            uint32_t len = phys == SC_P_STRUCT ? 1 : values[i]->null ? 0 : values[i]->n_items / t->n_fields;
            for (uint32_t j = 0; j < len; j++) items[k++] = values[i]->null ? &null : &values[i]->items[j * t->n_fields + f];
        }
        SC_TRY(literal_vec(a, t->fields[f].type, sc_phys_of(t->fields[f].type), items, child_rows, &v->child[f]));
    }
    return NULL;
}

struct sc_error *sc_literal_vec(struct sc_arena *a, const struct sc_type *t, const struct sc_value *const *values, uint32_t n, struct sc_vec *ret) {
    return literal_vec(a, t, sc_phys_of(t), values, n, ret);
}

static struct sc_error *run_literal(struct sc_run *r, const struct step *s) {
    struct sc_vec *v = &r->regs[s->out];
    if (v->form == SC_CONST && v->type) return NULL; /* made by an earlier batch: nothing else writes this register */
    if (s->e->value->null || s->e->phys == SC_P_NONE) {
        set_null(r, s->out);
        return NULL;
    }
    SC_TRY(literal_vec(&r->mem, s->e->type, s->e->phys, &s->e->value, 1, v));
    v->form = SC_CONST;
    return NULL;
}

/* ---- kernels ---- */

/* Rows of the selection where every argument has a value. */
static void drop_nulls(const struct selection *sel, uint32_t *not_null, struct sc_call *c) {
    const uint64_t *valid = c->valid;
    c->rows = sel->rows;
    c->n = sel->n;
    if (!not_null) return;
    uint32_t n = sel->rows ? 0 : sc_bitmap_select(NULL, valid, sel->n, true, not_null);
    for (uint32_t k = 0; sel->rows && k < sel->n; k++) {
        not_null[n] = sel->rows[k];
        n += sc_bit(valid, sel->rows[k]);
    }
    c->rows = not_null;
    c->n = n;
}

static void bind_args(struct sc_call *c) {
    for (uint32_t i = 0; i < SC_MIN(c->n_args, SC_K_ARGS); i++) {
        c->v[i] = c->args[i].data;
        c->mask[i] = c->args[i].form == SC_CONST ? 0 : UINT32_MAX;
    }
}

/* Runs the kernel over `rows` rows of which `sel` count. valid: bits for the result, holding where no argument is null;
 * not_null: NULL if all of them are set, else scratch for sel->n rows and SC_BITMAP_SLACK. */
static struct sc_error *apply_kernel(const struct step *s, struct sc_call *c, const struct selection *sel, uint32_t rows, uint32_t *not_null) {
    bool dense = s->kernel.flags & SC_K_DENSE;
    bind_args(c);
    c->total = rows;
    if (is_nested(s->e->phys)) SC_TRY(sc_call_begin(c));
    if (dense) {
        if (sel->rows && sel->n < rows / 2) { /* few rows: reading around them costs more than picking them */
            c->rows = sel->rows;
            c->n = sel->n;
        } else {
            c->rows = NULL;
            c->n = rows;
        }
        SC_TRY(s->kernel.run(c));
        if (!c->bad || (s->e->mode == SC_LEGACY && s->kernel.flags & SC_K_WRAPS)) return NULL;
    }
    c->exact = true;
    drop_nulls(sel, s->kernel.flags & SC_K_NULLS ? NULL : not_null, c);
    return s->kernel.run(c);
}

/* The same, but fails for lack of memory whenever the bank refused some. A kernel may take such a refusal for a bad value,
 * and return another error or a null, where fewer rows at a time would succeed. */
static struct sc_error *call_kernel(const struct step *s, struct sc_call *c, const struct selection *sel, uint32_t rows, uint32_t *not_null) {
    struct run_bank *bank = (struct run_bank *)c->heap->bank;
    if (!bank) return apply_kernel(s, c, sel, rows, not_null);
    const bool had_refused = bank->has_refused; /* the call whose lambda this is */
    bank->has_refused = false;
    struct sc_error *e = apply_kernel(s, c, sel, rows, not_null);
    const bool has_refused = bank->has_refused;
    bank->has_refused = had_refused;
    if (!has_refused || (e && e->cls == SC_E_VALUE_MEMORY)) return e;
    sc_error_free(e);
    return sc_error_no_memory();
}

static struct sc_call call_of(struct sc_run *r, const struct step *s, const struct sc_vec *args) {
    /* A failure cannot become a null where the schema promises none. */
    bool raises = s->e->mode == SC_ANSI || (s->e->mode == SC_LEGACY && (s->kernel.flags & SC_K_RAISES || !s->e->nullable ||
                                                                        (s->e->kind == SC_X_CALL && sc_call_only_passes_nulls(s->e))));
    return (struct sc_call){.turn = r->turn, .again = r->again, .part = r->part ? *r->part : 0, .raises = raises, .e = s->e, .state = s->state, .local = &r->locals[s - r->p->steps], .heap = &r->heap, .args = args, .n_args = s->n_args};
}

/* All arguments are constant: one row, and the result is constant. */
static struct sc_error *call_once(struct sc_run *r, const struct step *s, const struct sc_vec *args) {
    struct sc_vec *out = &r->regs[s->out];
    struct sc_call c = call_of(r, s, args);
    struct selection one = {.n = 1};
    SC_TRY(buffer_of(r, s->out, &c.out));
    SC_TRY(valid_of(r, s->out, &c.valid));
    c.valid[0] = 1;
    SC_TRY(call_kernel(s, &c, &one, 1, NULL));
    *out = empty_vec(r, s->out);
    out->form = SC_CONST;
    out->data = c.out;
    out->valid = c.made_null ? c.valid : NULL;
    return is_nested(out->phys) ? sc_call_end(&c, out) : NULL;
}

/* Computes the function for every entry of the dictionary. An error only says that rows have to be computed one by one:
 * no row may refer to the entry that raised it. */
static struct sc_error *compute_entries(struct sc_run *r, const struct step *s, uint32_t which, const struct entries *from, struct per_entry *d) {
    struct sc_vec *flat = sc_arena_alloc(&d->mem, s->n_args * sizeof *flat);
    uint32_t size = sc_phys_size((enum sc_phys)s->e->phys);
    d->v = (struct sc_vec){.type = s->e->type, .phys = s->e->phys, .data = sc_arena_zalloc(&d->mem, from->n, size), .valid = SC_NEW_N(&d->mem, uint64_t, SC_BITS_WORDS(from->n))};
    if (!flat || !d->v.data || !d->v.valid) return sc_error_no_memory();
    memcpy(flat, r->args, s->n_args * sizeof *flat);
    flat[which] = from->values;
    bool nulls = sc_merge_valid(&from->values, 1, from->n, d->v.valid);
    struct sc_call c = call_of(r, s, flat);
    c.heap = &d->mem;
    c.out = d->v.data;
    c.valid = d->v.valid;
    uint32_t *not_null = NULL; /* not the run's: there may be more entries than a batch has rows */
    if (nulls) SC_TRY_ALLOC(not_null = SC_NEW_N(&d->mem, uint32_t, (size_t)from->n + SC_BITMAP_SLACK));
    struct sc_error *e = call_kernel(s, &c, &(struct selection){.n = from->n}, from->n, not_null);
    if (!e && is_nested(d->v.phys)) e = sc_call_end(&c, &d->v);
    if (e && e->cls == SC_E_OUT_OF_MEMORY && !d->mem.bank) return e;
    d->failed = e != NULL;
    sc_error_free(e);
    if (!c.made_null && !nulls) d->v.valid = NULL;
    d->ready = !d->failed;
    d->results_id = sc_dict_next_id();
    if (d->ready && d->v.phys == SC_P_STR && !r->keeps) sc_entries_publish(d, from->n);
    return NULL;
}

static void forget_entries(struct per_entry *d) {
    sc_arena_free(&d->mem);
    sc_dict_unref(d->dict);
}

/* Argument `which` as entries: a dictionary, the result of a function of one, or dates. Only the first is worth it for
 * dense kernels, or lasts as long as the results of a run that keeps its heap must. */
static struct sc_error *entries_of(struct sc_run *r, const struct step *s, uint32_t which, struct entries *ret) {
    const struct sc_vec *v = &r->args[which];
    struct step_entries **kept = &r->entries[s - r->p->steps];
    bool derives = !(s->kernel.flags & SC_K_DENSE) && !r->keeps && !is_nested(s->e->phys);
    bool is_date = v->type->id == SC_T_DATE && v->phys == SC_P_I32;
    *ret = derives ? r->views[s->args[which]] : (struct entries){0};
    if (v->form == SC_DICT) *ret = (struct entries){v->dict->id, v->dict->n, v->codes, {.type = v->type, .phys = v->phys, .data = v->dict->data}};
    if (!ret->id && !(derives && is_date)) return NULL;
    if (!*kept) SC_TRY_ALLOC(*kept = SC_NEW(&r->mem, struct step_entries));
    return ret->id ? NULL : sc_entries_of_dates(r, &(*kept)->days, v, &r->sels[s->sel], ret);
}

/* The step's register from the results for each entry: a dictionary vector of strings, else a flat one. */
static struct sc_error *gather_entries(struct sc_run *r, const struct step *s, const struct entries *from, struct step_entries *kept) {
    const struct selection *sel = &r->sels[s->sel];
    const struct per_entry *d = &kept->last;
    struct sc_vec *out = &r->regs[s->out];
    struct sc_dict results = {.n = from->n, .data = d->dict ? (void *)d->code_of : d->v.data};
    struct sc_vec by_code = {.phys = d->dict ? SC_P_I32 : s->e->phys, .form = SC_DICT, .codes = from->codes, .dict = &results};
    *out = empty_vec(r, s->out);
    if (d->dict) {
        if (!kept->codes) SC_TRY_ALLOC(kept->codes = SC_NEW_N(&r->mem, uint32_t, r->p->batch_rows));
        if (sel->rows) memset(kept->codes, 0, r->rows * sizeof *kept->codes);
        sc_vec_gather(&by_code, sel->rows, sel->n, kept->codes, false);
        out->form = SC_DICT;
        out->codes = kept->codes;
        out->dict = d->dict;
        return NULL;
    }
    if (out->phys == SC_P_STRUCT) { /* its fields have the same rows as it has */
        uint32_t *codes = SC_NEW_N(&r->heap, uint32_t, r->rows);
        SC_TRY_ALLOC(codes);
        for (uint32_t k = 0; k < sel->n; k++) {
            uint32_t i = sel->rows ? sel->rows[k] : k;
            codes[i] = from->codes[i];
        }
        return sc_vec_take(&r->heap, &d->v, codes, r->rows, out);
    }
    out->child = d->v.child; /* of lists */
    out->n_child = d->v.n_child;
    out->child_rows = d->v.child_rows;
    SC_TRY(buffer_of(r, s->out, &out->data));
    sc_vec_gather(&by_code, sel->rows, sel->n, out->data, false);
    if (!is_nested(out->phys)) r->views[s->out] = (struct entries){d->results_id, from->n, from->codes, d->v};
    return NULL;
}

/* Constants and one other argument: *ret_done when the result came from what was computed for its entries. */
static struct sc_error *call_by_entry(struct sc_run *r, const struct step *s, uint32_t which, bool *ret_done) {
    const struct selection *sel = &r->sels[s->sel];
    const struct sc_vec *v = &r->args[which];
    struct entries from;
    SC_TRY(entries_of(r, s, which, &from));
    if (!from.id) return NULL;
    struct step_entries *kept = r->entries[s - r->p->steps];
    struct per_entry *d = &kept->last;
    if (d->id != from.id) {
        forget_entries(d);
        *d = (struct per_entry){.id = from.id, .mem.bank = r->heap.bank};
    }
    d->seen += sel->n;
    if (!d->ready && !d->failed && d->seen >= from.n / 2) SC_TRY(compute_entries(r, s, which, &from, d));
    *ret_done = d->ready;
    if (!d->ready) return NULL;
    SC_TRY(gather_entries(r, s, &from, kept));
    if (!v->valid && !d->v.valid) return NULL;
    struct sc_vec *out = &r->regs[s->out];
    SC_TRY(valid_of(r, s->out, &out->valid));
    sc_merge_valid(v, 1, r->rows, out->valid);
    for (uint32_t k = 0; (d->v.valid || d->dict) && k < sel->n; k++) {
        uint32_t i = sel->rows ? sel->rows[k] : k;
        if (d->v.valid && !sc_bit(d->v.valid, from.codes[i])) sc_bit_clear(out->valid, i);
        if (d->dict && !sc_bit(out->valid, i)) kept->codes[i] = 0;
    }
    return NULL;
}

/* Copies of the arguments' vectors, dictionaries turned flat; strict functions end here when one is null throughout. */
struct prepared {
    uint32_t constant, dicts, last_varying;
    bool null;
};

static struct prepared look_at_args(struct sc_run *r, const struct step *s) {
    struct prepared p = {0};
    for (uint32_t i = 0; i < s->n_args; i++) {
        r->args[i] = r->regs[s->args[i]];
        p.constant += r->args[i].form == SC_CONST;
        p.null |= r->args[i].form == SC_CONST && sc_vec_is_null(&r->args[i], 0);
        p.dicts += r->args[i].form == SC_DICT;
        if (r->args[i].form != SC_CONST) p.last_varying = i;
    }
    return p;
}

static struct sc_error *flatten_args(struct sc_run *r, const struct step *s, const struct selection *sel) {
    for (uint32_t i = 0; i < s->n_args; i++)
        if (r->args[i].form == SC_DICT) SC_TRY(sc_vec_flatten(&r->heap, &r->args[i], r->rows, sel->rows, sel->n, &r->args[i]));
    return NULL;
}

static struct sc_error *run_kernel(struct sc_run *r, const struct step *s) {
    const struct selection *sel = &r->sels[s->sel];
    struct sc_vec *out = &r->regs[s->out];
    bool strict = !(s->kernel.flags & SC_K_NULLS), done = false;
    r->views[s->out].id = 0;
    if (!sel->n) { /* whatever it is, no one looks at it */
        set_null(r, s->out);
        return NULL;
    }
    struct prepared p = look_at_args(r, s);
    if (strict && p.null) {
        set_null(r, s->out);
        return NULL;
    }
    if (p.constant == s->n_args && !(s->kernel.flags & SC_K_ROWWISE)) return call_once(r, s, r->args);
    if (p.constant + 1 == s->n_args && strict && !(s->kernel.flags & SC_K_ROWWISE)) {
        SC_TRY(call_by_entry(r, s, p.last_varying, &done));
        if (done) return NULL;
    }
    if (!(s->kernel.flags & SC_K_ANY_FORM)) SC_TRY(flatten_args(r, s, sel));
    struct sc_call c = call_of(r, s, r->args);
    SC_TRY(buffer_of(r, s->out, &c.out));
    SC_TRY(valid_of(r, s->out, &c.valid));
    bool nulls = sc_merge_valid(r->args, strict ? s->n_args : 0, r->rows, c.valid);
    SC_TRY(call_kernel(s, &c, sel, r->rows, nulls ? r->not_null : NULL));
    *out = empty_vec(r, s->out);
    out->data = c.out;
    out->valid = nulls || c.made_null ? c.valid : NULL;
    return is_nested(out->phys) ? sc_call_end(&c, out) : NULL;
}

/* ---- selections ---- */

/* Rows of sel that are true, or those that are not, ascending. A null is neither true nor false. */
static uint32_t pick(const struct sc_vec *v, const uint32_t *sel, uint32_t n, enum split_test test, bool want, uint32_t *out) {
    uint32_t k = 0, m = v->form == SC_CONST ? 0 : UINT32_MAX;
    const uint8_t *x = v->data;
    const uint64_t *valid = v->valid;
    if (!sel && v->form != SC_CONST && v->phys != SC_P_NONE) {
        if (test != NOT_FALSE) return sc_bitmap_select(test == IS_TRUE ? x : NULL, valid, n, want, out);
        for (uint32_t i = 0; i < n; i += 64) {
            const uint64_t is_false = ~sc_bitmap_pack(x + i, n - i) & (valid ? valid[i / 64] : UINT64_MAX);
            k += sc_bitmap_rows((want ? ~is_false : is_false) & sc_bitmap_first(n - i), i, out + k);
        }
        return k;
    }
    if (test == NOT_NULL && v->form != SC_CONST && v->phys != SC_P_NONE) {
        for (uint32_t j = 0; j < n && (valid || want); j++) {
            out[k] = sel[j];
            k += (!valid || sc_bit(valid, sel[j])) == want;
        }
        return k;
    }
    if (v->form == SC_CONST || v->valid || test == NOT_NULL) {
        for (uint32_t j = 0; j < n; j++) {
            uint32_t i = sel ? sel[j] : j;
            bool null = sc_vec_is_null(v, i), yes = test == NOT_NULL ? !null : test == IS_TRUE ? !null && x[i & m] : null || x[i & m];
            out[k] = i;
            k += yes == want;
        }
        return k;
    }
    uint8_t flip = !want;
    for (uint32_t j = 0; j < n; j++) {
        out[k] = sel[j];
        k += x[sel[j]] ^ flip;
    }
    return k;
}

static struct sc_error *run_split(struct sc_run *r, const struct step *s) {
    const struct selection *from = &r->sels[s->sel];
    struct sc_vec flat = r->regs[s->args[0]];
    if (flat.form == SC_DICT && s->test != NOT_NULL) SC_TRY(sc_vec_flatten(&r->heap, &flat, r->rows, from->rows, from->n, &flat));
    const uint32_t to[] = {s->no, s->yes};
    for (int want = 0; want < 2; want++) {
        if (to[want] == NO_SEL) continue;
        struct selection *t = &r->sels[to[want]];
        if (want && s->test == NOT_NULL && !flat.valid && flat.phys != SC_P_NONE) { /* kernels stay dense */
            t->rows = from->rows;
            t->n = from->n;
            continue;
        }
        if (!t->buf) t->buf = new_rows(r, SC_BITMAP_SLACK);
        SC_TRY_ALLOC(t->buf);
        t->rows = t->buf;
        t->n = pick(&flat, from->rows, from->n, (enum split_test)s->test, want, t->buf);
    }
    return NULL;
}

/* A counting sort into the buffer of the first selection. */
static struct sc_error *run_dispatch(struct sc_run *r, const struct step *s) {
    const struct selection *from = &r->sels[s->sel];
    const struct sc_vec *v = &r->regs[s->args[0]];
    const uint32_t *numbers = v->data, mask = v->form == SC_CONST ? 0 : UINT32_MAX, n = s->no - s->yes + 1;
    struct selection *to = &r->sels[s->yes];
    if (!to->buf) SC_TRY_ALLOC(to->buf = new_rows(r, 0));
    for (uint32_t i = 0; i < n; i++) to[i].n = 0;
    for (uint32_t k = 0; k < from->n; k++) to[numbers[(from->rows ? from->rows[k] : k) & mask]].n++;
    for (uint32_t i = 0, at = 0; i < n; i++) {
        to[i].rows = to[i].buf = to->buf + at;
        at += to[i].n;
        to[i].n = 0;
    }
    for (uint32_t k = 0; k < from->n; k++) {
        const uint32_t row = from->rows ? from->rows[k] : k;
        struct selection *t = &to[numbers[row & mask]];
        t->buf[t->n++] = row;
    }
    return NULL;
}

/* ---- values put together from several ---- */

/* Sets the words from `first` to `last`, which cover the selection. */
static void selection_bits(const struct selection *sel, uint32_t first, uint32_t last, uint64_t *bits) {
    for (uint32_t w = first; w <= last; w++) bits[w] = sel->rows ? 0 : sc_bitmap_first(sel->n - w * 64);
    if (sel->rows) sc_bitmap_of_rows(sel->rows, sel->n, bits);
}

/* Starts or goes on: the register has a buffer of its own and bits for every row. */
static struct sc_error *run_blend(struct sc_run *r, const struct step *s) {
    const struct selection *sel = &r->sels[s->sel];
    struct sc_vec *out = &r->regs[s->out], *v = s->n_args ? &r->regs[s->args[0]] : NULL;
    if (s->kind == STEP_FIRST) {
        *out = empty_vec(r, s->out);
        SC_TRY(buffer_of(r, s->out, &out->data));
        SC_TRY(valid_of(r, s->out, &out->valid));
        memset(out->valid, 0xff, SC_BITS_WORDS(r->rows) * 8);
    }
    if (!sel->n) return NULL;
    const bool is_null = !v || (v->form == SC_CONST && sc_vec_is_null(v, 0));
    const uint64_t *valid = is_null || v->form == SC_CONST ? NULL : v->valid;
    if (!is_null) sc_vec_gather(v, sel->rows, sel->n, out->data, false);
    if (!is_null && !valid && s->kind == STEP_FIRST) return NULL;
    uint64_t chosen[SC_BITS_WORDS(SC_BATCH_ROWS_MAX)];
    const uint32_t first = sel->rows ? sel->rows[0] / 64 : 0, last = (sel->rows ? sel->rows[sel->n - 1] : sel->n - 1) / 64;
    selection_bits(sel, first, last, chosen);
    for (uint32_t w = first; w <= last; w++) /* a COALESCE comes back to rows that were null; bits past the rows stay set, for run_logic */
        out->valid[w] = (out->valid[w] & ~chosen[w]) | (is_null ? 0 : valid ? valid[w] & chosen[w] : chosen[w]);
    return NULL;
}

static struct sc_error *run_solid(struct sc_run *r, const struct step *s) {
    struct sc_vec *out = &r->regs[s->out];
    uint64_t all = UINT64_MAX; /* bits past the rows are set: FIRST did it */
    for (size_t w = 0; w < SC_BITS_WORDS(r->rows); w++) all &= out->valid[w];
    if (all == UINT64_MAX) out->valid = NULL;
    return NULL;
}

/* Three-valued: false and anything is false; true or anything is true; else null when one is. */
static struct sc_error *run_logic(struct sc_run *r, const struct step *s) {
    const struct selection *sel = &r->sels[s->sel];
    struct sc_vec *out = &r->regs[s->out], v = r->regs[s->args[0]];
    bool is_or = s->kind == STEP_OR;
    uint8_t *o = out->data;
    if (!sel->n) return NULL;
    if (v.form == SC_DICT) SC_TRY(sc_vec_flatten(&r->heap, &v, r->rows, sel->rows, sel->n, &v));
    const uint8_t *x = v.data;
    uint32_t m = v.form == SC_CONST ? 0 : UINT32_MAX;
    bool nulls = v.valid != NULL;
    for (size_t w = 0; w < SC_BITS_WORDS(r->rows) && !nulls; w++) /* bits past the rows are set: FIRST did it */
        nulls = out->valid[w] != UINT64_MAX;
    if (!nulls && !sel->rows && m) {
        if (is_or)
            for (uint32_t i = 0; i < r->rows; i++) o[i] |= x[i];
        else
            for (uint32_t i = 0; i < r->rows; i++) o[i] &= x[i];
        return NULL;
    }
    if (m && sel->n >= r->rows / 8) { /* a row that is not selected is as if it had the value that changes nothing */
        const uint64_t flip = is_or ? 0 : UINT64_MAX;
        uint64_t chosen[SC_BITS_WORDS(SC_BATCH_ROWS_MAX)];
        selection_bits(sel, 0, (r->rows - 1) / 64, chosen);
        for (uint32_t i = 0, n = r->rows; i < n; i += 64) {
            const uint64_t a_valid = out->valid[i / 64], b_valid = (v.valid ? v.valid[i / 64] : UINT64_MAX) | ~chosen[i / 64];
            const uint64_t decided = ((sc_bitmap_pack(o + i, n - i) ^ flip) & a_valid) | ((sc_bitmap_pack(x + i, n - i) ^ flip) & b_valid & chosen[i / 64]);
            sc_bitmap_unpack(decided ^ flip, n - i, o + i);
            out->valid[i / 64] = decided | (a_valid & b_valid);
        }
        return NULL;
    }
    if (!nulls) {
        for (uint32_t k = 0; k < sel->n; k++) {
            uint32_t i = sel->rows ? sel->rows[k] : k;
            o[i] = is_or ? o[i] | x[i & m] : o[i] & x[i & m];
        }
        return NULL;
    }
    for (uint32_t k = 0; k < sel->n; k++) {
        uint32_t i = sel->rows ? sel->rows[k] : k;
        bool a_null = !sc_bit(out->valid, i), b_null = sc_vec_is_null(&v, i);
        bool decided = (!a_null && o[i] == is_or) || (!b_null && x[i & m] == is_or);
        o[i] = decided ? is_or : !is_or;
        if (decided || (!a_null && !b_null))
            sc_bit_set(out->valid, i);
        else
            sc_bit_clear(out->valid, i);
    }
    return NULL;
}

/* ---- the program ---- */

static struct sc_error *run_any(struct sc_run *r, const struct step *s) {
    switch (s->kind) {
    case STEP_COLUMN: return run_column(r, s);
    case STEP_LITERAL: return run_literal(r, s);
    case STEP_KERNEL: return run_kernel(r, s);
    case STEP_RETYPE:
        r->regs[s->out] = r->regs[s->args[0]];
        r->regs[s->out].type = s->e->type;
        return NULL;
    case STEP_SOLID: return run_solid(r, s);
    case STEP_SPLIT: return run_split(r, s);
    case STEP_DISPATCH: return run_dispatch(r, s);
    case STEP_MERGE: return sc_run_merge(r, s);
    case STEP_FIELD: return sc_run_field(r, s);
    case STEP_AND:
    case STEP_OR: return run_logic(r, s);
    default: return run_blend(r, s);
    }
}

static struct sc_error *validate_result(const struct sc_run *r, const struct step *s) {
    const struct selection *sel = &r->sels[s->sel];
    const struct sc_batch rows = {.rows = sel->rows ? r->rows : sel->n, .sel = sel->rows, .n_sel = sel->n};
    size_t bytes = 0;
    const char *problem = sc_vec_validate(&r->regs[s->out], &(struct sc_field){.type = s->e->type, .nullable = s->e->nullable}, &rows, &bytes);
    return problem ? SC_ERR(INTERNAL_ERROR, {"message", SC_F("The result of %s is not valid: %s.", name_of(s->e), problem)}) : NULL;
}

static struct sc_error *run_step(struct sc_run *r, const struct step *s) {
    struct sc_error *e = run_any(r, s);
    if (SC_CHECKED && !e && s->kind == STEP_KERNEL) return validate_result(r, s);
    return e ? explain(r, s, e) : NULL;
}

static struct sc_error *begin(struct sc_run *r, const struct sc_batch *in) {
    if (in->rows > r->p->batch_rows)
        return SC_ERR(INTERNAL_ERROR, {"message", SC_F("A batch has %" PRIu32 " rows where %" PRIu32 " were expected.", in->rows, r->p->batch_rows)});
    if (in->rows > r->cleared || !r->cleared) extend_slots(r, in->rows);
    if (!r->keeps) sc_arena_reset(&r->heap);
    if (r->bank.base.take) bank_open(r, sc_batch_count(in));
    r->turn++;
    r->again = r->gave_up;
    r->gave_up = false;
    r->in = in;
    r->rows = in->rows;
    r->sels[0] = (struct selection){.rows = in->sel, .n = sc_batch_count(in)};
    return NULL;
}

struct sc_error *sc_run_eval(struct sc_run *r, const struct sc_batch *in, struct sc_vec *out) {
    SC_TRY(begin(r, in));
    for (uint32_t i = 0; i < r->p->n_eval; i++) SC_TRY(run_step(r, &r->p->steps[i]));
    for (uint32_t i = 0; i < r->p->n_exprs; i++) {
        out[i] = r->regs[r->p->outs[i]];
        out[i].type = r->p->types[i];
    }
    return NULL;
}

/* A comparison whose arguments stand in r->args, flat or constant, and need no look at nulls before. */
static bool is_plain(struct sc_run *r, const struct conjunct *c, struct prepared *p) {
    const struct step *last = &r->p->steps[c->to - 1];
    if (!c->select) return false;
    *p = look_at_args(r, last);
    /* Nulls are dropped after selecting: not so for strings, where a null leads nowhere. */
    bool wild = !p->null && r->args[0].phys == SC_P_STR && (r->args[0].valid || r->args[1].valid);
    return !p->dicts && !wild && (p->null || p->constant < last->n_args);
}

/* Of the rows found, those where v is not null. */
static uint32_t drop_null_rows(const struct sc_vec *v, uint32_t *rows, uint32_t n) {
    uint32_t k = 0;
    if (v->form == SC_CONST || !v->valid) return n;
    for (uint32_t j = 0; j < n; j++) {
        rows[k] = rows[j];
        k += sc_bit(v->valid, rows[j]);
    }
    return k;
}

static struct sc_error *run_compare(struct sc_run *r, const struct step *s, uint8_t *truth) {
    struct sc_call c = call_of(r, s, r->args);
    bind_args(&c);
    c.n = r->rows;
    c.out = truth;
    return s->kernel.run(&c);
}

/* Rows of sel that pass one conjunct. */
static struct sc_error *run_conjunct(struct sc_run *r, const struct conjunct *c, uint32_t *to, uint32_t *ret_n) {
    const struct selection *sel = &r->sels[0];
    const struct step *last = &r->p->steps[c->to - 1];
    struct prepared p;
    for (uint32_t i = c->from; i + 1 < c->to; i++) SC_TRY(run_step(r, &r->p->steps[i]));
    *ret_n = 0;
    if (is_plain(r, c, &p)) {
        if (p.null) return NULL;
        if (!sel->rows && last->kernel.flags & SC_K_DENSE) {
            SC_TRY(run_compare(r, last, r->truth[1]));
            uint64_t valid[SC_BITS_WORDS(SC_BATCH_ROWS_MAX)];
            *ret_n = sc_bitmap_select(r->truth[1], sc_merge_valid(r->args, last->n_args, r->rows, valid) ? valid : NULL, r->rows, true, to);
            return NULL;
        }
        struct sc_call call = call_of(r, last, r->args);
        bind_args(&call);
        call.rows = sel->rows;
        call.n = sel->n;
        *ret_n = c->select(&call, to);
        for (uint32_t a = 0; a < last->n_args; a++) *ret_n = drop_null_rows(&r->args[a], to, *ret_n);
        return NULL;
    }
    SC_TRY(run_step(r, last));
    struct sc_vec v = r->regs[c->out];
    if (v.form == SC_DICT) SC_TRY(sc_vec_flatten(&r->heap, &v, r->rows, sel->rows, sel->n, &v));
    *ret_n = pick(&v, sel->rows, sel->n, IS_TRUE, true, to);
    return NULL;
}

/* While most rows pass, comparing all of them is cheaper than picking rows after each conjunct: their truth values are
 * joined and rows are picked once. Returns how many conjuncts were done so. */
static struct sc_error *run_together(struct sc_run *r, uint32_t *to, uint32_t *ret_done) {
    double left = 1; /* part of the rows, as far as was measured */
    uint32_t i = 0;
    for (; i < r->p->n_safe && left > 0.2; i++) {
        const struct conjunct *c = &r->p->conjuncts[r->order[i]];
        const struct step *last = &r->p->steps[c->to - 1];
        const struct cost *cost = &r->costs[r->order[i]];
        struct prepared p;
        if (!c->select || !(last->kernel.flags & SC_K_DENSE) || last->e->args[0]->phys == SC_P_I128) break;
        for (uint32_t k = c->from; k + 1 < c->to; k++) SC_TRY(run_step(r, &r->p->steps[k]));
        if (!is_plain(r, c, &p) || p.null || r->args[0].valid || r->args[1].valid) break;
        SC_TRY(run_compare(r, last, r->truth[i > 0]));
        uint8_t *restrict all = r->truth[0], *restrict one = r->truth[1];
        for (uint32_t k = 0; i && k < r->rows; k++) all[k] &= one[k];
        left *= cost->in > 0 ? cost->out / cost->in : 0.5;
    }
    *ret_done = i;
    if (!i) return NULL;
    r->sels[0].rows = to;
    r->sels[0].n = sc_bitmap_select(r->truth[0], NULL, r->rows, true, to);
    return NULL;
}

static double now_ns(void) {
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
}

/* Safe conjuncts by rows rejected for each nanosecond, the best first. */
static void reorder(struct sc_run *r) {
    for (uint32_t i = 1; i < r->p->n_safe; i++)
        for (uint32_t k = i; k > 0; k--) {
            const struct cost *a = &r->costs[r->order[k - 1]], *b = &r->costs[r->order[k]];
            if ((b->in - b->out) * a->ns <= (a->in - a->out) * b->ns) break;
            uint32_t t = r->order[k];
            r->order[k] = r->order[k - 1];
            r->order[k - 1] = t;
        }
}

static struct sc_error *filter(struct sc_run *r, const struct sc_batch *in, uint32_t *sel, uint32_t *ret_n) {
    SC_TRY(begin(r, in));
    bool measure = r->p->n_safe > 1 && r->batches++ % ADAPT_EVERY == 0;
    uint32_t first = 0;
    if (!measure && !in->sel) SC_TRY(run_together(r, r->pass[1], &first));
    for (uint32_t i = first, turn = 0; i < r->p->n_conjuncts && r->sels[0].n; i++, turn ^= 1) {
        uint32_t which = r->order[i], n = 0, *to = r->pass[turn];
        double start = measure ? now_ns() : 0;
        SC_TRY(run_conjunct(r, &r->p->conjuncts[which], to, &n));
        if (measure) {
            struct cost *c = &r->costs[which];
            *c = (struct cost){c->in / 2 + r->sels[0].n, c->out / 2 + n, c->ns / 2 + now_ns() - start};
        }
        r->sels[0].rows = to;
        r->sels[0].n = n;
    }
    if (measure) reorder(r);
    *ret_n = r->sels[0].n;
    if (r->sels[0].rows)
        memcpy(sel, r->sels[0].rows, *ret_n * sizeof *sel);
    else
        for (uint32_t i = 0; i < *ret_n; i++) sel[i] = i;
    return NULL;
}

/* Half of the rows, and then the other half. */
static struct sc_error *filter_parts(struct sc_run *r, const struct sc_batch *in, uint32_t *sel, uint32_t *ret_n) {
    struct sc_batch part = *in;
    uint32_t n = sc_batch_count(in), half = n / 2, second;
    if (!in->sel && !r->ident) {
        SC_TRY_ALLOC(r->ident = SC_NEW_N(&r->mem, uint32_t, r->p->batch_rows));
        for (uint32_t i = 0; i < r->p->batch_rows; i++) r->ident[i] = i;
    }
    const uint32_t *rows = in->sel ? in->sel : r->ident;
    part.sel = rows;
    part.n_sel = half;
    SC_TRY(sc_run_filter(r, &part, sel, ret_n));
    part.sel = rows + half;
    part.n_sel = n - half;
    SC_TRY(sc_run_filter(r, &part, sel + *ret_n, &second));
    *ret_n += second;
    return NULL;
}

struct sc_error *sc_run_filter(struct sc_run *r, const struct sc_batch *in, uint32_t *sel, uint32_t *ret_n) {
    if (!r->p->is_filter) return SC_ERR(INTERNAL_ERROR, {"message", "A filter has an expression that is not boolean."});
    struct sc_error *e = filter(r, in, sel, ret_n);
    if (!e || e->cls != SC_E_BATCH_MEMORY) return e;
    sc_error_free(e);
    return filter_parts(r, in, sel, ret_n);
}

/* What only filters need: most runs are none, and begin quickly. */
static bool allocate_selections(struct sc_run *r, const struct sc_program *p) {
    struct sc_arena *a = &r->mem;
    if (!p->is_filter) return true;
    r->order = SC_NEW_N(a, uint32_t, p->n_conjuncts);
    r->costs = SC_NEW_N(a, struct cost, p->n_conjuncts);
    for (int i = 0; i < 2; i++) {
        r->pass[i] = new_rows(r, SC_BITMAP_SLACK);
        r->truth[i] = sc_arena_alloc(a, p->batch_rows);
        if (!r->pass[i] || !r->truth[i]) return false;
    }
    return r->order && r->costs;
}

static bool allocate(struct sc_run *r, const struct sc_program *p) {
    struct sc_arena *a = &r->mem;
    r->regs = SC_NEW_N(a, struct sc_vec, p->n_regs);
    r->slots = SC_NEW_N(a, void *, p->n_slots);
    r->valid = SC_NEW_N(a, uint64_t *, p->n_regs);
    r->sels = SC_NEW_N(a, struct selection, p->n_sels);
    r->locals = SC_NEW_N(a, struct sc_local *, p->n_steps);
    r->entries = SC_NEW_N(a, struct step_entries *, p->n_steps);
    r->views = SC_NEW_N(a, struct entries, p->n_regs);
    r->args = SC_NEW_N(a, struct sc_vec, p->max_args);
    r->not_null = new_rows(r, SC_BITMAP_SLACK);
    return r->regs && r->slots && r->valid && r->sels && r->locals && r->entries && r->views && r->args && r->not_null && allocate_selections(r, p);
}

struct sc_error *sc_run_new(const struct sc_program *p, struct sc_run **ret) {
    struct sc_run *r = calloc(1, sizeof *r);
    SC_TRY_ALLOC(r);
    r->p = p;
    if (!allocate(r, p)) {
        sc_arena_free(&r->mem);
        free(r);
        return sc_error_no_memory();
    }
    for (uint32_t i = 0; i < p->n_conjuncts; i++) r->order[i] = i;
    if (p->value_bytes) {
        r->bank = (struct run_bank){.base = {.take = bank_take, .give = bank_give}, .from = p->bank};
        r->heap.bank = &r->bank.base;
    }
    *ret = r;
    return NULL;
}

void sc_run_follow(struct sc_run *r, const uint64_t *part) { r->part = part; }

void sc_run_free(struct sc_run *r) {
    if (!r) return;
    for (uint32_t i = 0; i < r->p->n_steps; i++) {
        if (r->locals[i]) r->locals[i]->free(r->locals[i]);
        if (!r->entries[i]) continue;
        forget_entries(&r->entries[i]->last);
        free(r->entries[i]->days.days);
    }
    sc_arena_free(&r->heap);
    sc_arena_free(&r->mem);
    free(r);
}
