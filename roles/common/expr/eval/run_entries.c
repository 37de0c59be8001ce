/* What lets a function run once for each distinct value: dates as the entries of a range of days, and the strings
 * computed for a dictionary's entries as a dictionary again. */
#include "base/map.h"
#include "run.h"

#define DAYS_MAX 65536
#define DAYS_STEP 512 /* a range grows by multiples, since all its results are computed again */
#define DICTIONARY_ENTRIES_MAX 32768u
#define DICTIONARY_BYTES_MAX ((size_t)1 << 20)

/* False when no selected row has a value. */
static bool day_bounds(const struct sc_vec *v, const struct selection *sel, int64_t *ret_first, int64_t *ret_last) {
    const int32_t *days = v->data;
    int32_t first = INT32_MAX, last = INT32_MIN;
    if (sel->rows || v->valid) {
        for (uint32_t k = 0; k < sel->n; k++) {
            uint32_t i = sel->rows ? sel->rows[k] : k;
            if (v->valid && !sc_bit(v->valid, i))
                continue;
            first = SC_MIN(first, days[i]);
            last = SC_MAX(last, days[i]);
        }
    } else {
        for (uint32_t i = 0; i < sel->n; i++) {
            first = SC_MIN(first, days[i]);
            last = SC_MAX(last, days[i]);
        }
    }
    *ret_first = first;
    *ret_last = last;
    return first <= last;
}

/* Makes the range cover first … last too, unless it would be too long. */
static struct sc_error *cover(struct day_range *range, int64_t first, int64_t last, bool *ret) {
    if (range->n) {
        first = SC_MIN(first, range->first);
        last = SC_MAX(last, (int64_t)range->first + range->n - 1);
    }
    first &= ~(int64_t)(DAYS_STEP - 1);
    last |= DAYS_STEP - 1;
    *ret = last - first < DAYS_MAX;
    if (!*ret || last - first + 1 == range->n)
        return NULL;
    uint32_t n = (uint32_t)(last - first + 1);
    int32_t *days = realloc(range->days, n * sizeof *days);
    SC_TRY_ALLOC(days);
    for (uint32_t i = 0; i < n; i++)
        days[i] = (int32_t)(first + i);
    range->days = days;
    range->first = (int32_t)first;
    range->n = n;
    range->id = sc_dict_next_id();
    return NULL;
}

struct sc_error *sc_entries_of_dates(struct sc_run *r, struct day_range *range, const struct sc_vec *v,
                                     const struct selection *sel, struct entries *ret) {
    int64_t first, last;
    bool covered = false;
    *ret = (struct entries){0};
    if (day_bounds(v, sel, &first, &last))
        SC_TRY(cover(range, first, last, &covered));
    if (!covered)
        return NULL;
    if (!range->codes)
        SC_TRY_ALLOC(range->codes = SC_NEW_N(&r->mem, uint32_t, r->p->batch_rows));
    const uint32_t *days = v->data, base = (uint32_t)range->first, n = range->n, rows = r->rows;
    uint32_t *codes = range->codes;
    for (uint32_t i = 0; i < rows; i++) /* null and unselected rows hold anything */
        codes[i] = days[i] - base < n ? days[i] - base : 0;
    *ret = (struct entries){range->id, n, codes, {.type = v->type, .phys = SC_P_I32, .data = range->days}};
    return NULL;
}

static void dictionary_free(struct sc_dict *d) {
    free(d);
}

/* One allocation with room for the entries and, behind them, their bytes. */
static struct sc_dict *dictionary_new(uint32_t capacity, size_t bytes) {
    size_t header = sc_round_up(sizeof(struct sc_dict), 16);
    struct sc_dict *d = calloc(1, header + capacity * sizeof(struct sc_strv) + bytes);
    if (!d)
        return NULL;
    d->id = sc_dict_next_id();
    atomic_init(&d->refs, 1);
    d->phys = SC_P_STR;
    d->data = (char *)d + header;
    d->free = dictionary_free;
    return d;
}

static bool fill_dictionary(struct sc_dict *d, const struct sc_vec *results, uint32_t n, uint32_t *code_of) {
    const struct sc_strv *strings = results->data;
    struct sc_strv *entries = d->data;
    char *bytes = (char *)(entries + n);
    struct sc_arena scratch = {0};
    struct sc_map known = {0};
    bool ok = true;
    for (uint32_t i = 0; i < n && ok; i++) {
        if (sc_vec_is_null(results, i))
            continue;
        struct sc_str s = sc_strv_str(&strings[i]);
        struct sc_strv *entry = sc_map_get(&known, s);
        if (!entry) {
            entry = &entries[d->n++];
            memcpy(bytes, s.p, s.n);
            *entry = sc_strv_make(bytes, (uint32_t)s.n);
            bytes += s.n;
            ok = sc_map_put(&scratch, &known, s, entry);
        }
        code_of[i] = (uint32_t)(entry - entries);
    }
    sc_arena_free(&scratch);
    return ok;
}

void sc_entries_publish(struct per_entry *d, uint32_t n) {
    const struct sc_strv *strings = d->v.data;
    size_t bytes = 0;
    if (n > DICTIONARY_ENTRIES_MAX)
        return;
    for (uint32_t i = 0; i < n; i++)
        bytes += sc_vec_is_null(&d->v, i) ? 0 : strings[i].n;
    d->code_of = bytes <= DICTIONARY_BYTES_MAX ? SC_NEW_N(&d->mem, uint32_t, n) : NULL;
    struct sc_dict *dict = d->code_of ? dictionary_new(n, bytes) : NULL;
    if (dict && fill_dictionary(dict, &d->v, n, d->code_of) && dict->n)
        d->dict = dict;
    else
        sc_dict_unref(dict);
}
