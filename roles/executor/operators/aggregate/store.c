#include "store.h"

/* NOLINTNEXTLINE(misc-redundant-expression) */
_Static_assert(SC_AGG_BLOCK_BYTES == SC_PAGE_BYTES, "a block is a page of the size that is recycled");

static struct sc_page_store *of(struct sc_agg_store *base) {
    return SC_CONTAINER_OF(base, struct sc_page_store, base);
}

static struct sc_page *find(struct sc_page_store *s, uint32_t id, bool removes) {
    pthread_mutex_lock(&s->lock);
    struct sc_page *page = id < s->n ? s->pages[id] : NULL;
    if (page && removes)
        s->pages[id] = NULL;
    pthread_mutex_unlock(&s->lock);
    return page;
}

/* Called with the lock. */
static bool append(struct sc_page_store *s, struct sc_page *page, uint32_t *ret_id) {
    if (s->n == s->cap) {
        const uint32_t cap = SC_MAX(2 * s->cap, 64u);
        struct sc_page **pages = cap > s->cap ? realloc(s->pages, cap * sizeof(struct sc_page *)) : NULL;
        if (!pages)
            return false;
        s->pages = pages;
        s->cap = cap;
    }
    *ret_id = s->n;
    s->pages[s->n++] = page;
    return true;
}

static struct sc_error *add(struct sc_agg_store *base, uint32_t *ret_id, void **ret) {
    struct sc_page_store *s = of(base);
    struct sc_page *page;
    SC_TRY(sc_page_new(s->mem, SC_AGG_BLOCK_BYTES, &page));
    *ret = page->mem;
    pthread_mutex_lock(&s->lock);
    const bool is_listed = append(s, page, ret_id);
    pthread_mutex_unlock(&s->lock);
    if (is_listed)
        return NULL;
    sc_page_free(page);
    return sc_error_no_memory();
}

static struct sc_error *pin(struct sc_agg_store *base, uint32_t id, const void **ret) {
    struct sc_page *page = find(of(base), id, false);
    if (!page)
        return SC_ERR(INTERNAL_ERROR, {"message", "An aggregation state refers to a block that does not exist."});
    *ret = page->mem;
    return sc_page_pin(page);
}

static void unpin(struct sc_agg_store *base, uint32_t id, bool written) {
    sc_page_unpin(find(of(base), id, false), written);
}

void sc_page_store_init(struct sc_page_store *s, struct sc_account *mem) {
    *s = (struct sc_page_store){.base = {add, pin, unpin}, .mem = mem, .lock = PTHREAD_MUTEX_INITIALIZER};
}

void sc_page_store_drop(struct sc_page_store *s, uint32_t id) {
    sc_page_free(find(s, id, true));
}

void sc_page_store_free(struct sc_page_store *s) {
    for (uint32_t i = 0; i < s->n; i++)
        sc_page_free(s->pages[i]);
    free(s->pages);
    s->pages = NULL;
    s->n = s->cap = 0;
}
