/* Results: a query's batches from its cursor, a command's rows made into batches. */
#include "analyze.h"
#include "roles/driver/compiler/logical.h"
#include "run.h"

#include "roles/common/expr/eval/program.h"
#include "roles/common/value/text.h"

#define ROWS 1024u

struct sc_error *sc_run_columns(struct sc_run *x, const char *const *names) {
    struct sc_schema *s = &x->r->schema;
    s->fields = SC_NEW_N(x->a, struct sc_field, 8);
    SC_TRY_ALLOC(s->fields);
    for (s->n = 0; names[s->n]; s->n++) {
        const char *name = names[s->n];
        bool boolean = *name == '?';
        bool nullable = *name == '~';
        s->fields[s->n] = (struct sc_field){sc_str_c(name + boolean + nullable), sc_type_of(boolean ? SC_T_BOOLEAN : SC_T_STRING), nullable};
    }
    return NULL;
}

struct sc_error *sc_run_row(struct sc_run *x, const struct sc_str *cells) {
    for (uint32_t i = 0; i < x->r->schema.n; i++) {
        struct sc_str copy = cells[i].p ? sc_arena_str(x->a, cells[i]) : cells[i];
        if (cells[i].p && !copy.p) return sc_error_no_memory();
        x->r->schema.fields[i].nullable |= !copy.p;
        SC_TRY_ALLOC(sc_vec_push(x->a, &x->r->cells, copy));
    }
    return NULL;
}

static struct sc_error *integer_column(struct sc_result *r, uint32_t c, uint32_t rows, struct sc_vec *v) {
    int64_t *values = SC_NEW_N(&r->batch_mem, int64_t, rows);
    *v = (struct sc_vec){r->schema.fields[c].type, SC_P_I64, SC_FLAT, values, SC_NEW_N(&r->batch_mem, uint64_t, SC_BITS_WORDS(rows))};
    if (!values || !v->valid)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < rows; i++) {
        const struct sc_str cell = r->cells.v[r->next_cell + (size_t)i * r->schema.n + c];
        if (cell.p && sc_parse_i64(cell, false, &values[i]))
            sc_bit_set(v->valid, i);
    }
    return NULL;
}

static struct sc_error *column(struct sc_result *r, uint32_t c, uint32_t rows, struct sc_vec *v) {
    const struct sc_type *t = r->schema.fields[c].type;
    if (sc_type_is_integral(t))
        return integer_column(r, c, rows, v);
    bool boolean = t->id == SC_T_BOOLEAN;
    struct sc_strv *strings = boolean ? NULL : SC_NEW_N(&r->batch_mem, struct sc_strv, rows);
    uint8_t *bools = boolean ? SC_NEW_N(&r->batch_mem, uint8_t, rows) : NULL;
    *v = (struct sc_vec){.type = t, .phys = boolean ? SC_P_BOOL : SC_P_STR, .form = SC_FLAT, .data = boolean ? (void *)bools : strings,
                         .valid = SC_NEW_N(&r->batch_mem, uint64_t, SC_BITS_WORDS(rows))};
    if (!v->data || !v->valid) return sc_error_no_memory();
    for (uint32_t i = 0; i < rows; i++) {
        struct sc_str s = r->cells.v[r->next_cell + (size_t)i * r->schema.n + c];
        if (!s.p) continue;
        if (s.n > UINT32_MAX) return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "strings larger than 4 GiB"});
        if (boolean) bools[i] = sc_str_eqc(s, "true");
        else strings[i] = sc_strv_make(s.p, (uint32_t)s.n);
        sc_bit_set(v->valid, i);
    }
    return NULL;
}

static struct sc_error *next_rows(struct sc_result *r, const struct sc_batch **ret) {
    size_t left = r->schema.n ? (r->cells.n - r->next_cell) / r->schema.n : 0;
    *ret = NULL;
    if (!left) return NULL;
    sc_arena_reset(&r->batch_mem);
    r->batch = (struct sc_batch){.rows = (uint32_t)SC_MIN(left, (size_t)ROWS), .n_cols = r->schema.n, .cols = SC_NEW_N(&r->batch_mem, struct sc_vec, r->schema.n)};
    SC_TRY_ALLOC(r->batch.cols);
    for (uint32_t c = 0; c < r->schema.n; c++) SC_TRY(column(r, c, r->batch.rows, &r->batch.cols[c]));
    r->next_cell += (size_t)r->batch.rows * r->schema.n;
    *ret = &r->batch;
    return NULL;
}

struct value_cursor {
    struct sc_cursor cursor; /* first */
    struct sc_result *r;
    const struct sc_value *const *rows;
    size_t n, n_given;
};

static struct sc_error *next_values(struct sc_cursor *cursor, const struct sc_batch **ret) {
    struct value_cursor *c = (struct value_cursor *)cursor;
    struct sc_result *r = c->r;
    const struct sc_value *values[ROWS];
    *ret = NULL;
    if (!c->n) return NULL;
    sc_arena_reset(&r->batch_mem);
    r->batch = (struct sc_batch){.rows = (uint32_t)SC_MIN(c->n, (size_t)ROWS), .n_cols = r->schema.n, .cols = SC_NEW_N(&r->batch_mem, struct sc_vec, r->schema.n)};
    SC_TRY_ALLOC(r->batch.cols);
    for (uint32_t k = 0; k < r->schema.n; k++) {
        for (uint32_t i = 0; i < r->batch.rows; i++) values[i] = &c->rows[i][k];
        SC_TRY(sc_literal_vec(&r->batch_mem, r->schema.fields[k].type, values, r->batch.rows, &r->batch.cols[k]));
    }
    c->rows += r->batch.rows;
    c->n -= r->batch.rows;
    c->n_given += r->batch.rows;
    *ret = &r->batch;
    return NULL;
}

static void rewind_values(struct sc_cursor *cursor) {
    struct value_cursor *c = (struct value_cursor *)cursor;
    if (c->n_given)
        c->rows -= c->n_given;
    c->n += c->n_given;
    c->n_given = 0;
}

static void close_values(struct sc_cursor *cursor) { (void)cursor; }

static const struct sc_op_figures *no_figures(struct sc_cursor *cursor, uint32_t *ret_n) {
    (void)cursor;
    *ret_n = 0;
    return NULL;
}

struct sc_error *sc_run_result(struct sc_run *x, struct sc_schema schema, const struct sc_value *const *rows, size_t n) {
    struct value_cursor *c = SC_NEW(x->a, struct value_cursor);
    SC_TRY_ALLOC(c);
    *c = (struct value_cursor){{next_values, close_values, no_figures, rewind_values}, x->r, rows, n};
    x->r->schema = schema;
    x->r->cursor = &c->cursor;
    return NULL;
}

struct sc_error *sc_result_next(struct sc_result *r, const struct sc_batch **ret) {
    if (r->inner) return sc_result_next(r->inner, ret);
    if (r->outcome != SC_COMMITTED) SC_TRY(sc_cancel_check(r->cancel));
    struct sc_error *e = r->cursor ? r->cursor->next(r->cursor, ret) : next_rows(r, ret);
    if (e) return r->outcome == SC_COMMITTED ? sc_commit_result_lost(e) : e;
    if (*ret) r->rows += sc_batch_count(*ret);
    r->last = sc_now(r->clock);
    return NULL;
}

const struct sc_schema *sc_result_schema(const struct sc_result *r) { return r->inner ? sc_result_schema(r->inner) : &r->schema; }
enum sc_result_style sc_result_style(const struct sc_result *r) { return r->inner ? sc_result_style(r->inner) : (enum sc_result_style)r->style; }
bool sc_result_has_committed(const struct sc_result *r) { return r->inner ? sc_result_has_committed(r->inner) : r->outcome == SC_COMMITTED; }
uint64_t sc_result_rows(const struct sc_result *r) { return r->inner ? sc_result_rows(r->inner) : r->rows; }
sc_ms sc_result_elapsed_ms(const struct sc_result *r) { return (r->inner ? r->inner->last : r->last) - r->start; }

void sc_result_rewind(struct sc_result *r) {
    if (r->inner)
        sc_result_rewind(r->inner);
    else if (r->cursor)
        r->cursor->rewind(r->cursor);
    r->next_cell = 0;
    r->rows = 0;
}

size_t sc_result_memory_bytes(struct sc_result *r) {
    if (!r)
        return 0;
    const size_t of_cursor = r->cursor && r->cursor->memory_bytes ? r->cursor->memory_bytes(r->cursor) : 0;
    return r->mem.total + r->batch_mem.total + of_cursor + sc_result_memory_bytes(r->inner);
}

struct sc_field sc_result_declared_field(const struct sc_result *r, uint32_t i) {
    if (r->inner)
        return sc_result_declared_field(r->inner, i);
    struct sc_field field = r->schema.fields[i];
    if (r->analyzed && i < r->analyzed->n_out) {
        field.comment = sc_run_comment(r->analyzed, i);
        if (sc_type_is_string(field.type))
            field.type = sc_run_declared_type(r->analyzed, i);
    }
    return field;
}

void sc_result_free(struct sc_result *r) {
    if (!r) return;
    sc_result_free(r->inner);
    if (r->cursor) r->cursor->close(r->cursor);
    sc_hold_release(&r->hold);
    sc_arena_free(&r->batch_mem);
    sc_statement_memory_end(&r->meter, &r->mem);
    sc_arena_free(&r->mem);
    free(r);
}
