/* Row pages: where joins, aggregates and sorts keep rows.
 *
 * A row is `head` bytes of its owner's, the columns, one null bit a column and `tail` bytes of its owner's (aggregate
 * states), all in fixed places; long strings lie in heap pages of the same collection, or those of copied rows at the end of
 * their own page. A collection that keeps its pages pinned is a table in memory, and owners keep pointers to its rows. Any other
 * one unpins each page once it is full, so that the memory manager may write it to disk, and is read page by page: its rows and
 * strings may have other addresses after each pin.
 *
 * One thread appends; when that is over any threads may read. */
#ifndef SC_EXECUTOR_ROWS_H
#define SC_EXECUTOR_ROWS_H

#include "memory.h"
#include "roles/common/column/pack.h"

struct sc_rowcol {
    const struct sc_type *type;
    uint8_t phys;      /* vectors of other widths are converted; nested values are strings: column/pack.h */
    uint8_t null_mask; /* in the byte at null_off: set when null */
    uint32_t off, null_off;
};

struct sc_layout {
    uint32_t n;
    struct sc_rowcol *cols;
    uint32_t nulls, null_bytes; /* the null bits */
    uint32_t tail;              /* offset, aligned to 8 */
    uint32_t row_bytes;         /* a multiple of 8 */
};

/* `phys` NULL: the types' own. `head` is a multiple of 8. */
struct sc_error *sc_layout_new(struct sc_arena *a, const struct sc_type *const *types, const uint8_t *phys, uint32_t n,
                               uint32_t head, uint32_t tail, const struct sc_layout **ret);

struct sc_rowpage {
    struct sc_page *page;
    uint32_t n;                    /* rows */
    uint64_t at;                   /* rows of the pages before it */
    uint32_t heap_from, heap_to;   /* heap pages that its rows point into: [from, to) */
};

struct sc_rows {
    const struct sc_layout *layout;
    struct sc_account *mem;
    bool keep;       /* pages stay pinned */
    uint64_t n;      /* rows */
    struct sc_rowpage *pages;
    struct sc_page **heap;
    uint32_t n_pages, cap_pages, n_heap, cap_heap;
    uint32_t done_pages, done_heap; /* unpinned already */
    uint32_t open_page;             /* first one that the last call of sc_rows_extend gave rows from */
    uint32_t per_page;              /* rows that fit one; pages whose rows have long strings end earlier, when they may be unpinned */
    size_t page_heap;               /* bytes of heap pages since the last page began */
    size_t page_tail, tails;        /* bytes of strings at the end of the last page, and of all */
    bool uneven;                    /* some page but the last has fewer rows than fit */
    unsigned char *heap_at, *heap_end;
    struct sc_dict **dicts; /* whose strings rows point to: held */
    uint32_t n_dicts, cap_dicts;
    bool *has_null;         /* per column: some row has null there */
    struct sc_buf packed;   /* one nested value */
};

/* The layout outlives the rows. sc_rows_free undoes it at any point after. */
struct sc_error *sc_rows_init(struct sc_rows *r, const struct sc_layout *l, struct sc_account *mem, bool keep);
void sc_rows_free(struct sc_rows *r); /* zeroed is fine */
size_t sc_rows_bytes(const struct sc_rows *r);

/* n new rows: ptrs[i] for each, null bits clear, the rest undefined. Writable until the next call. */
struct sc_error *sc_rows_extend(struct sc_rows *r, uint32_t n, unsigned char **ptrs);
/* Rows one by one: the place of the next ones, side by side in one page, and how many fit there (at least 1) … */
struct sc_error *sc_rows_room(struct sc_rows *r, unsigned char **ret, uint32_t *ret_room);
/* … of which the first n are now rows, their null bits clear. Put columns after that. */
void sc_rows_commit(struct sc_rows *r, uint32_t n);
/* Column c of ptrs[i] = row sel[i] of v (sel NULL: row i), converted to the column's width. Strings are copied. */
struct sc_error *sc_rows_put(struct sc_rows *r, uint32_t c, const struct sc_vec *v, const uint32_t *sel, uint32_t n,
                             unsigned char *const *ptrs);
/* The same for a vector that is not nested, but long strings are still v's. */
void sc_rows_refer(struct sc_rows *r, uint32_t c, const struct sc_vec *v, const uint32_t *sel, uint32_t n, unsigned char *const *ptrs);
/* Copies rows of another collection with the same layout, head and tail included. */
struct sc_error *sc_rows_copy(struct sc_rows *r, unsigned char *const *from, uint32_t n, unsigned char **ptrs);
/* Bytes in the heap, those at p or (NULL) any; NULL when memory is exhausted. */
struct sc_error *sc_rows_keep(struct sc_rows *r, const char *p, uint32_t n, const char **ret);
/* Makes n strings, which were taken from `from`, last as long as the rows. */
struct sc_error *sc_rows_keep_strings(struct sc_rows *r, const struct sc_vec *from, struct sc_strv *strings, uint32_t n);
/* No more rows come: the last pages are unpinned too, unless pages are kept. */
void sc_rows_seal(struct sc_rows *r);
/* Moves the pages of `from` behind those of r, and leaves it empty. Both are sealed, keep no pages, and were filled by sc_rows_copy. */
struct sc_error *sc_rows_concatenate(struct sc_rows *r, struct sc_rows *from);
/* Pins the last pages again, so that rows can be added. Does nothing unless the rows are sealed. */
struct sc_error *sc_rows_unseal(struct sc_rows *r);

/* Page i in memory with all that its rows refer to. Rows lie side by side from sc_rows_first. */
struct sc_error *sc_rows_pin(struct sc_rows *r, uint32_t i);
void sc_rows_unpin(struct sc_rows *r, uint32_t i, bool written);
struct sc_error *sc_rows_pin_all(struct sc_rows *r); /* sealed ones; undone by sc_rows_free */
uint32_t sc_rows_page(const struct sc_rows *r, uint64_t row); /* that has this row */
static inline unsigned char *sc_rows_first(const struct sc_rows *r, uint32_t page) { return r->pages[page].page->mem; }

/* Brings a byte into the cache. For bursts of many addresses, of which the processor would drop prefetches.
 * Other threads may write the byte, since its value is not used. */
__attribute__((no_sanitize("thread"))) static inline void sc_touch(const void *p) { (void)*(const volatile char *)p; }

/* memcpy for a multiple of 8 bytes, without a call. */
static inline unsigned char *sc_row_copy(unsigned char *to, const unsigned char *from, size_t bytes) {
    size_t at = bytes % 16;
    memcpy(to, from, 8);
    for (; at < bytes; at += 16) memcpy(to + at, from + at, 16);
    return to;
}

/* Gives a long string a copy at `to`, and returns the end of that. */
static inline char *sc_move_string(struct sc_strv *s, char *to) {
    const size_t n = s->n;
    const char *from = s->ptr;
    s->ptr = to;
    __builtin_prefetch((const void *)((uintptr_t)to + 192), 1);
    if (n < 32 || n > 96) return (char *)memcpy(to, from, n) + n;
    memcpy(to, from, 32);
    memcpy(to + (n - 32) / 2, from + (n - 32) / 2, 32);
    memcpy(to + n - 32, from + n - 32, 32);
    return to + n;
}

static inline bool sc_row_null(const struct sc_rowcol *c, const unsigned char *row) { return row[c->null_off] & c->null_mask; }
/* NULL unless the column is a string that lies outside the row. */
static inline struct sc_strv *sc_row_long_string(const struct sc_rowcol *c, unsigned char *row) {
    struct sc_strv *s = (struct sc_strv *)(void *)(row + c->off);
    return c->phys == SC_P_STR && !sc_row_null(c, row) && s->n > SC_STRV_INLINE ? s : NULL;
}
static inline bool sc_rowcol_is_integer(const struct sc_rowcol *c) { return c->phys == SC_P_I8 || c->phys == SC_P_I16 || c->phys == SC_P_I32 || c->phys == SC_P_I64; }
/* Of such a column. */
static inline int64_t sc_row_integer(const struct sc_rowcol *c, const unsigned char *row) {
    const void *p = row + c->off;
    return c->phys == SC_P_I64 ? *(const int64_t *)p : c->phys == SC_P_I32 ? *(const int32_t *)p : c->phys == SC_P_I16 ? *(const int16_t *)p : *(const int8_t *)p;
}

/* Do the rows and their strings exceed the core's cache? */
static inline bool sc_rows_are_many(const struct sc_rows *r) { return r->n_pages + r->n_heap > 8; }
/* Brings rows that lie anywhere into the cache, with the strings of their first n_cols columns. Each
 * miss of a later loop would wait for the one before it, while here they overlap. For up to about a thousand rows. */
void sc_rows_fetch(const struct sc_layout *l, uint32_t n_cols, unsigned char *const *rows, uint32_t n);

/* Reads rows [at, end) in order, a page at a time. Zeroed but for rows, at and end. */
struct sc_row_cursor {
    struct sc_rows *rows;
    uint64_t at, end;
    uint32_t page;
    bool pinned;
};
/* Up to `max` next rows; *ret_n = 0 at the end. They stay pinned until the next call. */
struct sc_error *sc_row_cursor_next(struct sc_row_cursor *c, uint32_t max, unsigned char **ptrs, uint32_t *ret_n);
void sc_row_cursor_end(struct sc_row_cursor *c); /* any time; again is fine */

/* out row at[i] (NULL: i) = column c of ptrs[i]. `out` is flat with the column's physical type and room in data; with
 * out->valid its bit is written too; without, no row may be null there. Strings refer to the rows' pages. */
void sc_rows_get(const struct sc_rowcol *c, unsigned char *const *ptrs, uint32_t n, const uint32_t *at, struct sc_vec *out);

/* Is it an array, map or struct, which rows keep as a string? */
static inline bool sc_type_is_packed(const struct sc_type *t) { return t->id >= SC_T_ARRAY && t->id <= SC_T_STRUCT; }
static inline bool sc_rowcol_packed(const struct sc_rowcol *c) { return sc_type_is_packed(c->type); }
/* sc_rows_get for these: makes the vector in memory of `a`. With `at` it has `total` rows, and those that are not named are null. */
struct sc_error *sc_rows_unpack(const struct sc_rowcol *c, unsigned char *const *ptrs, uint32_t n, const uint32_t *at, uint32_t total, struct sc_arena *a,
                                struct sc_vec *out);

/* Sets differs[i] where row sel[i] of v is not equal to column c of rows[i], and leaves it elsewhere. Null equals null. v has the
 * column's physical type (sc_vec_fit). */
void sc_rows_compare(const struct sc_rowcol *c, bool has_null, const struct sc_vec *v, const uint32_t *sel, unsigned char *const *rows,
                     uint32_t n, bool *differs);

/* Are two rows equal in their first n_cols columns? Null equals null. */
static inline bool sc_rows_same(const struct sc_layout *l, uint32_t n_cols, const unsigned char *a, const unsigned char *b) {
    for (const struct sc_rowcol *c = l->cols; c < l->cols + n_cols; c++) {
        const unsigned char *x = a + c->off, *y = b + c->off;
        const bool null = sc_row_null(c, a);
        if (null != sc_row_null(c, b)) return false;
        if (null) continue;
        const bool same = c->phys == SC_P_STR   ? sc_strv_eq((const void *)x, (const void *)y)
                          : c->phys == SC_P_I64 ? memcmp(x, y, 8) == 0
                          : c->phys == SC_P_I32 ? memcmp(x, y, 4) == 0
                                                : memcmp(x, y, sc_phys_size(c->phys)) == 0;
        if (!same) return false;
    }
    return true;
}

/* v as a vector of the physical type that rows hold; `buf` has room for v's rows, 16 bytes each, and is used only when a conversion
 * is due; n rows sel count. With `key`, floating-point zeros and NaNs become one value each, so that equal keys have equal bits.
 * Bytes of nested values lie in `heap`, which the caller resets before each batch. */
struct sc_error *sc_vec_fit(const struct sc_vec *v, const uint32_t *sel, uint32_t n, bool key, void *buf, struct sc_arena *heap, struct sc_vec *ret);

#endif
