/* The calls of one thread, and the scratch memory that they hold. */
#include "native.h"

struct sc_scratch_lease {
    struct sc_native_scratch scratch;
    struct sc_scratch_lease *next;
    uint64_t key;
    struct sc_scratch_entry *entry; /* the group's, or `own` */
    struct sc_scratch_entry own;    /* for this partition only */
};

static void release_leases(struct sc_native_thread *t, bool is_complete) {
    for (struct sc_scratch_lease *l = t->leases; l; l = l->next) {
        l->entry->version = is_complete ? l->scratch.version : 0;
        if (l->entry == &l->own)
            sc_page_free(l->own.page);
        else if (l->scratch.data)
            sc_page_unpin(l->entry->page, true);
        sc_scratch_release(l->entry);
    }
    t->leases = NULL;
}

static struct sc_error *add_lease(struct sc_native_thread *t, uint64_t key, struct sc_scratch_lease **ret) {
    struct sc_scratch_lease *l = SC_NEW(&t->partition_mem, struct sc_scratch_lease);
    SC_TRY_ALLOC(*ret = l);
    if (t->op->group)
        SC_TRY(sc_scratch_acquire(sc_shard_group_scratch(t->op->group), key, &l->entry));
    l->entry = l->entry ? l->entry : &l->own;
    l->key = key;
    l->next = t->leases;
    t->leases = l;
    return NULL;
}

static struct sc_error *scratch(struct sc_native_call *c, uint64_t key, size_t bytes, struct sc_native_scratch **ret) {
    struct sc_native_thread *t = SC_CONTAINER_OF(c, struct sc_native_thread, call);
    struct sc_scratch_lease *l = t->leases;
    while (l && l->key != key)
        l = l->next;
    if (!l)
        SC_TRY(add_lease(t, key, &l));
    struct sc_scratch_entry *entry = l->entry;
    *ret = &l->scratch;
    if (entry->page && entry->bytes == bytes) {
        if (l->scratch.data)
            return NULL;
        SC_TRY(sc_page_pin(entry->page));
        l->scratch = (struct sc_native_scratch){entry->page->mem, entry->version};
        return NULL;
    }
    sc_page_free(entry->page);
    entry->page = NULL;
    entry->bytes = bytes;
    l->scratch = (struct sc_native_scratch){0};
    SC_TRY(sc_page_new(entry == &l->own ? &t->op->node.mem : sc_shard_group_account(t->op->group),
                       SC_MAX(bytes, (size_t)1), &entry->page));
    l->scratch.data = entry->page->mem;
    return NULL;
}

void sc_native_thread_init(struct sc_native_thread *t, struct sc_node *node, struct sc_worker *w) {
    t->op = (struct sc_native_node *)node;
    t->w = w;
    t->last_partition = UINT64_MAX;
    t->partition_mem.bank = t->batch_mem.bank = sc_pool_bank(w->exec->pool);
    t->call = t->op->call;
    t->call.arena = &t->partition_mem;
    t->call.batch_arena = &t->batch_mem;
    t->call.cancel = &w->exec->cancel;
    t->call.scratch = scratch;
}

/* An arena does not tell why it has refused. */
static struct sc_error *explain_refusal(const struct sc_native_thread *t, struct sc_error *e) {
    if (!e || e->cls != SC_E_OUT_OF_MEMORY)
        return e;
    sc_error_free(e);
    return SC_ERR(NATIVE_MEMORY, {"functionName", t->call.function->name},
                  {"limitBytes", SC_F("%zu", t->partition_mem.bank->most)});
}

struct sc_error *sc_native_thread_push(struct sc_native_thread *t, const struct sc_batch *b) {
    const struct sc_schema *schema = &t->op->node.plan->children[0]->out;
    struct sc_batch typed = *b;
    struct sc_native_batch in;
    if (!t->is_open) {
        sc_arena_reset(&t->partition_mem);
        t->repeats = t->w->partition == t->last_partition ? t->repeats + 1 : 0;
        t->last_partition = t->w->partition;
        t->call.partition = t->w->partition + (t->repeats << 32);
        t->call.state = NULL;
        t->is_open = true;
    }
    sc_arena_reset(&t->batch_mem);
    SC_TRY_ALLOC(typed.cols = SC_NEW_N(&t->batch_mem, struct sc_vec, b->n_cols));
    for (uint32_t c = 0; c < b->n_cols; c++) {
        typed.cols[c] = b->cols[c];
        typed.cols[c].type = schema->fields[c].type;
    }
    SC_TRY(sc_native_view(&t->batch_mem, t->call.function, &typed, &in));
    return explain_refusal(t, t->call.function->push(&t->call, &in));
}

struct sc_error *sc_native_thread_end(struct sc_native_thread *t, bool *ret_more) {
    *ret_more = false;
    sc_arena_reset(&t->batch_mem);
    SC_TRY(sc_cancel_check(t->call.cancel));
    if (t->call.function->end)
        SC_TRY(explain_refusal(t, t->call.function->end(&t->call, ret_more)));
    t->is_open = *ret_more;
    if (!t->is_open)
        release_leases(t, true);
    return NULL;
}

void sc_native_thread_abandon(struct sc_native_thread *t) {
    release_leases(t, false);
    t->is_open = false;
}

void sc_native_thread_free(struct sc_native_thread *t) {
    sc_native_thread_abandon(t);
    sc_arena_free(&t->partition_mem);
    sc_arena_free(&t->batch_mem);
}
