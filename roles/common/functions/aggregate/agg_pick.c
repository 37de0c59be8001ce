/* first and last by position. The state is that of the plain function, which here takes any row that it is given, and
 * then the position of that row. */
#include "agg.h"
#include "position.h"

enum { ORDINAL_COLUMN = 2, PREFIX_COLUMN }; /* after the value, and whether there is one */

struct held {
    uint64_t after;        /* 1 + the ordinal; 0: no row yet */
    struct sc_strv prefix; /* only if the function has one */
};

struct contest {
    struct sc_agg_rows rows;
    size_t offset;
    bool takes_last;
    const struct sc_vec *ordinals;
    const struct sc_vec *prefixes, *required; /* may be NULL */
};

static uint64_t *after_of(void *state, size_t offset) {
    return (uint64_t *)(void *)((char *)state + offset);
}

static struct sc_strv *prefix_of(void *state, size_t offset) {
    return (struct sc_strv *)(void *)((char *)state + offset + offsetof(struct held, prefix));
}

static uint64_t after_at(const struct sc_vec *ordinals, uint32_t row) {
    return ((const uint64_t *)sc_vec_values(ordinals))[sc_vec_index(ordinals, row)] + 1;
}

static const struct sc_strv *prefix_at(const struct sc_vec *prefixes, uint32_t row) {
    return (const struct sc_strv *)sc_vec_values(prefixes) + sc_vec_index(prefixes, row);
}

/* The usual case, without branches: dropDuplicates of a table. */
static uint32_t compete_by_ordinal(struct contest c, uint32_t *winners) {
    const uint64_t *ordinals = c.ordinals->data;
    uint32_t n = 0;
    for (uint32_t i = 0; i < c.rows.n; i++) {
        uint64_t *after = after_of(c.rows.states[i], c.offset);
        const uint64_t ordinal = ordinals[c.rows.sel ? c.rows.sel[i] : i];
        const bool wins = c.takes_last ? ordinal >= *after : ordinal < *after - 1;
        *after = wins ? ordinal + 1 : *after;
        winners[n] = i;
        n += wins;
    }
    return n;
}

/* The states borrow the prefixes of the batch. */
static uint32_t compete(struct contest c, uint32_t *winners) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < c.rows.n; i++) {
        const uint32_t row = c.rows.sel ? c.rows.sel[i] : i;
        if (sc_vec_is_null(c.ordinals, row) || (c.prefixes && sc_vec_is_null(c.prefixes, row)) ||
            (c.required && sc_vec_is_null(c.required, row)))
            continue;
        uint64_t *held = after_of(c.rows.states[i], c.offset), after = after_at(c.ordinals, row);
        struct sc_strv *held_prefix = prefix_of(c.rows.states[i], c.offset);
        const struct sc_strv *prefix = c.prefixes ? prefix_at(c.prefixes, row) : NULL;
        if (*held && prefix && !sc_strv_eq(prefix, held_prefix)) {
            if (sc_strv_less(prefix, held_prefix) == c.takes_last)
                continue;
        } else if (*held && (c.takes_last ? after <= *held : after >= *held)) {
            continue;
        }
        *held = after;
        if (prefix)
            *held_prefix = *prefix;
        winners[n++] = i;
    }
    return n;
}

struct sc_error *sc_agg_pick(const struct sc_agg_fn *f, const struct sc_vec *columns, bool merges,
                             struct sc_agg_rows rows, struct sc_agg_heap *heap, uint32_t *picked, uint32_t *ret_n) {
    const uint32_t own = sc_expr_own_args(f->agg);
    struct contest c = {rows, f->position, f->agg->fn == SC_F_LAST, &columns[merges ? ORDINAL_COLUMN : own + 1]};
    if (f->n_cols > PREFIX_COLUMN)
        c.prefixes = &columns[merges ? PREFIX_COLUMN : own];
    const bool skips_nulls = !merges && sc_agg_ignores_nulls(f->agg) && sc_agg_has_nulls(columns);
    if (skips_nulls)
        c.required = columns;
    const bool is_plain =
        f->n_cols <= PREFIX_COLUMN && !skips_nulls && c.ordinals->form == SC_FLAT && !sc_agg_has_nulls(c.ordinals);
    const uint32_t n_winners = is_plain ? compete_by_ordinal(c, picked) : compete(c, picked);
    uint32_t n = 0;
    for (uint32_t k = 0; k < n_winners; k++) { /* a row that a later one has beaten would only fill the heap */
        const uint32_t i = picked[k], row = rows.sel ? rows.sel[i] : i;
        struct sc_strv *prefix = prefix_of(rows.states[i], c.offset);
        if (*after_of(rows.states[i], c.offset) != after_at(c.ordinals, row) ||
            (c.prefixes && !sc_strv_eq(prefix, prefix_at(c.prefixes, row))))
            continue;
        if (c.prefixes && prefix->n > SC_STRV_INLINE)
            SC_TRY_ALLOC(prefix->ptr = heap->keep(heap, prefix->ptr, prefix->n));
        picked[n++] = i;
    }
    *ret_n = n;
    return NULL;
}

void sc_agg_save_positions(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *cols) {
    for (uint32_t i = 0; i < n; i++) {
        const uint64_t after = *after_of(states[i], f->position);
        ((uint64_t *)cols[ORDINAL_COLUMN].data)[i] = after - 1;
        if (!after)
            sc_bit_clear(cols[ORDINAL_COLUMN].valid, i);
        if (f->n_cols > PREFIX_COLUMN)
            ((struct sc_strv *)cols[PREFIX_COLUMN].data)[i] = *prefix_of(states[i], f->position);
    }
}

bool sc_agg_picking(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    if ((agg->fn != SC_F_FIRST && agg->fn != SC_F_LAST) || sc_expr_own_args(agg) != 2)
        return false;
    if (!sc_agg_value(agg, ret) && !sc_agg_nested(agg, ret))
        return false;
    if (agg->order == SC_ORDER_SAME_ROW)
        return true;
    const bool has_prefix = sc_position_has_prefix(agg);
    ret->position = (uint16_t)sc_round_up(ret->state_size, sizeof(uint64_t));
    ret->state_size = (uint16_t)(ret->position + (has_prefix ? sizeof(struct held) : offsetof(struct held, prefix)));
    ret->n_cols = has_prefix ? PREFIX_COLUMN + 1 : ORDINAL_COLUMN + 1;
    ret->cols[ORDINAL_COLUMN] = sc_type_of(SC_T_LONG);
    ret->col_phys[ORDINAL_COLUMN] = SC_P_I64;
    ret->cols[PREFIX_COLUMN] = sc_type_of(SC_T_BINARY);
    ret->col_phys[PREFIX_COLUMN] = SC_P_STR;
    return true;
}
