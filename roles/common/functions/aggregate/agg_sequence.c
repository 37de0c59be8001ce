/* collect_list by position, and the functions that are computed from such a list.
 *
 * An item of the list is the ordinal, the prefix if there is one, and the value. A value of 64 bits is stored as it is;
 * any other is packed (column/pack.h), and has its length before it, as the prefix has. */
#include "agg.h"
#include "list.h"
#include "position.h"
#include "roles/common/column/pack.h"

#define INSERTION_SORT_MAX 12u

struct item {
    struct sc_position position;
    const char *value;
};

static bool is_word(const struct sc_expr *agg) {
    const struct sc_expr *value = agg->args[0];
    return value->phys == sc_phys_of(value->type) && (value->phys == SC_P_I64 || value->phys == SC_P_F64);
}

static const uint64_t *word_at(const struct sc_vec *v, uint32_t row) {
    return (const uint64_t *)sc_vec_values(v) + sc_vec_index(v, row);
}

static void put_packed(struct sc_buf *b, const struct sc_vec *v, uint32_t row) {
    uint32_t length = 0;
    sc_put_bytes(b, &length, sizeof length);
    const size_t start = b->n;
    sc_pack(b, v, row, false);
    length = (uint32_t)(b->n - start);
    if (!b->failed)
        memcpy(b->p + start - sizeof length, &length, sizeof length);
}

static struct sc_error *update(const struct sc_agg_fn *f, void *const *states, const struct sc_vec *args,
                               uint32_t n_args, const uint32_t *sel, uint32_t n, struct sc_agg_heap *heap) {
    const bool has_prefix = sc_position_has_prefix(f->agg), has_words = is_word(f->agg);
    struct sc_buf b = {0};
    struct sc_error *e = NULL;
    for (uint32_t i = 0; i < n && !e; i++) {
        const uint32_t row = sel ? sel[i] : i;
        struct sc_position at;
        sc_list_prefetch_ends(states, i, n);
        if (sc_vec_is_null(args, row) || !sc_position_at(args + n_args - SC_POSITION_ARGS, row, &at))
            continue;
        if (has_words && !has_prefix) {
            uint64_t item[2] = {at.ordinal};
            memcpy(&item[1], word_at(args, row), sizeof *item);
            e = sc_list_append(states[i], (const char *)item, sizeof item, heap);
            continue;
        }
        b.n = 0;
        sc_put_bytes(&b, &at.ordinal, sizeof at.ordinal);
        if (has_prefix) {
            sc_put_bytes(&b, &(uint32_t){(uint32_t)at.prefix.n}, sizeof(uint32_t));
            sc_put_bytes(&b, at.prefix.p, at.prefix.n);
        }
        if (has_words)
            sc_put_bytes(&b, word_at(args, row), sizeof(uint64_t));
        else
            put_packed(&b, args, row);
        e = b.failed ? sc_error_no_memory() : sc_list_append(states[i], (const char *)b.p, b.n, heap);
    }
    sc_buf_free(&b);
    return e;
}

/* ---- sorting ---- */

static struct sc_str counted(const char *p) {
    uint32_t length;
    memcpy(&length, p, sizeof length);
    return (struct sc_str){p + sizeof length, length};
}

/* Returns their number. With `to` NULL it only counts. */
static size_t read_items(const struct sc_expr *agg, const struct sc_agg_list *list, struct item *to) {
    const bool has_prefix = sc_position_has_prefix(agg), has_words = is_word(agg);
    size_t n = 0;
    if (!to && has_words && !has_prefix)
        return list->bytes / (2 * sizeof(uint64_t));
    for (const struct sc_list_chunk *chunk = list->first; chunk; chunk = chunk->next) {
        for (const char *p = chunk->bytes; p < chunk->bytes + chunk->used; n++) {
            struct sc_position at = {0};
            memcpy(&at.ordinal, p, sizeof at.ordinal);
            p += sizeof at.ordinal;
            if (has_prefix) {
                at.prefix = counted(p);
                p = at.prefix.p + at.prefix.n;
            }
            if (to)
                to[n] = (struct item){at, p};
            p += has_words ? sizeof(uint64_t) : sizeof(uint32_t) + counted(p).n;
        }
    }
    return n;
}

static bool precedes(const struct item *a, const struct item *b) {
    return sc_position_compare(&a->position, &b->position) < 0;
}

/* A merge sort, since each thread's items usually ascend already. `spare` has room for n / 2. */
static void sort_items(struct item *v, size_t n, struct item *spare) {
    for (size_t i = 1; n <= INSERTION_SORT_MAX && i < n; i++) {
        const struct item next = v[i];
        size_t at = i;
        for (; at && precedes(&next, &v[at - 1]); at--)
            v[at] = v[at - 1];
        v[at] = next;
    }
    if (n <= INSERTION_SORT_MAX)
        return;
    const size_t half = n / 2;
    sort_items(v, half, spare);
    sort_items(v + half, n - half, spare);
    if (!precedes(&v[half], &v[half - 1]))
        return;
    memcpy(spare, v, half * sizeof *v);
    for (size_t left = 0, right = half, to = 0; left < half; to++)
        v[to] = right < n && precedes(&v[right], &spare[left]) ? v[right++] : spare[left++];
}

static void put_values(const struct sc_expr *agg, const struct item *items, size_t n, struct sc_build *to) {
    const bool has_words = is_word(agg);
    for (size_t i = 0; i < n && !has_words; i++)
        sc_unpack(to, counted(items[i].value));
    for (size_t i = 0; i < n && has_words; i++) {
        void *slot = sc_build_slot(to);
        if (slot)
            memcpy(slot, items[i].value, sizeof(uint64_t));
    }
}

/* ---- results ---- */

static struct sc_error *build_lists(const struct sc_agg_fn *f, const struct sc_type *type, void *const *states,
                                    uint32_t n, struct sc_vec *ret) {
    size_t total = 0, longest = 0, bytes = 0;
    struct sc_build lists;
    for (uint32_t i = 0; i < n; i++) {
        sc_list_prefetch_starts(states, i, n);
        const size_t length = read_items(f->agg, states[i], NULL);
        longest = SC_MAX(longest, length);
        total += length;
        bytes += ((const struct sc_agg_list *)states[i])->bytes - length * sizeof(uint64_t);
    }
    SC_TRY(sc_agg_fits(f, bytes + (longest + longest / 2) * sizeof(struct item)));
    SC_TRY(sc_build_init(&lists, f->heap, type));
    sc_build_reserve(&lists.child[0], (uint32_t)SC_MIN(total, (size_t)UINT32_MAX));
    struct item *items = calloc(longest + longest / 2 + 1, sizeof *items);
    SC_TRY_ALLOC(items);
    for (uint32_t i = 0; i < n; i++) {
        sc_list_prefetch_starts(states, i, n);
        const size_t length = read_items(f->agg, states[i], items);
        sort_items(items, length, items + longest);
        put_values(f->agg, items, length, &lists.child[0]);
        sc_build_close(&lists);
    }
    free(items);
    return sc_build_end(&lists, ret);
}

static struct sc_error *finish_list(const struct sc_agg_fn *f, void *const *states, uint32_t n, struct sc_vec *out) {
    return build_lists(f, f->agg->type, states, n, out);
}

/* Gives the plain function each group's values in their order. */
static struct sc_error *finish_by_replay(const struct sc_agg_fn *f, void *const *states, uint32_t n,
                                         struct sc_vec *out) {
    struct sc_field element = {SC_STR("element"), f->agg->args[0]->type, false};
    const struct sc_type type = {.id = SC_T_ARRAY, .n_fields = 1, .fields = &element};
    struct sc_agg_lent heap = {{sc_agg_lent_keep}, f->heap};
    struct sc_expr call = *f->agg;
    struct sc_agg_fn plain;
    struct sc_vec lists;
    call.n_args = sc_expr_own_args(f->agg);
    call.order = SC_ORDER_ARRIVAL;
    SC_TRY(sc_agg_fn_get(&call, &plain));
    SC_TRY(build_lists(f, &type, states, n, &lists));
    void **by_group = SC_NEW_N(f->heap, void *, n), **by_value = SC_NEW_N(f->heap, void *, lists.child_rows);
    if (!by_group || !by_value)
        return sc_error_no_memory();
    for (uint32_t i = 0; i < n; i++) {
        const struct sc_listv list = ((const struct sc_listv *)lists.data)[i];
        SC_TRY_ALLOC(by_group[i] = sc_agg_room(&heap.base, plain.state_size));
        plain.init(by_group[i]);
        for (uint32_t k = 0; k < list.n; k++)
            by_value[list.off + k] = by_group[i];
    }
    SC_TRY(plain.update(&plain, by_value, lists.child, 1, NULL, lists.child_rows, &heap.base));
    return sc_agg_finish_states(&plain, by_group, n, f->heap, f->room, out);
}

bool sc_agg_sequence(const struct sc_expr *agg, struct sc_agg_fn *ret) {
    struct sc_expr list = *agg;
    list.fn = SC_F_COLLECT_LIST;
    if (agg->fn == SC_F_COLLECT_LIST
            ? agg->type->id != SC_T_ARRAY || !sc_type_eq(agg->type->fields[0].type, agg->args[0]->type)
            : agg->fn != SC_F_LISTAGG && agg->fn != SC_F_FIRST_BY)
        return false;
    const bool is_known = sc_agg_nested(&list, ret);
    ret->agg = agg;
    ret->update = update;
    ret->finish = agg->fn == SC_F_COLLECT_LIST ? finish_list : finish_by_replay;
    ret->large = true;
    return is_known;
}
