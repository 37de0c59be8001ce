#include "file_index.h"

#include "private.h"
#include "roles/driver/compiler/analyzer/relation/origin.h"
#include "roles/driver/tables/provider.h"

struct listing {
    struct sc_shared shared;
    struct sc_hold hold;
    const struct sc_relation *relation;
    struct sc_txn_read read;
    uint64_t generation; /* of the index, before the files were listed */
};

struct sc_file_index {
    struct sc_shared shared;
    struct sc_cache *cache;
    struct listing *first; /* with a reference: plans refer to it */
    atomic_uint_fast64_t n_refreshes;
    pthread_mutex_t lock;
    struct listing *latest; /* with a reference; under the lock */
};

static void release_listing(struct sc_shared *s) {
    sc_hold_release(&((struct listing *)s)->hold);
}

static void release(struct sc_shared *s) {
    struct sc_file_index *index = (struct sc_file_index *)s;
    sc_shared_unref(index->first);
    sc_shared_unref(index->latest);
    pthread_mutex_destroy(&index->lock);
}

struct sc_file_index *sc_file_index_of(struct sc_shared *s) {
    return s && s->release == release ? (struct sc_file_index *)s : NULL;
}

/* A temporary view USING a format has another index in each statement, so those are refreshed all at once. */
static uint64_t generation_of(struct sc_file_index *index) {
    const bool is_of_view = index->first->relation->backing.table->name.n != 0;
    return atomic_load(&index->n_refreshes) + (is_of_view ? atomic_load(&index->cache->n_view_refreshes) : 0);
}

void sc_file_index_refresh(struct sc_file_index *index) {
    atomic_store(&index->cache->has_leaves, true);
    atomic_fetch_add(&index->n_refreshes, 1);
}

static void take_last_read(const struct sc_run *x, struct listing *l) {
    l->read = x->txn.reads.v[x->txn.reads.n - 1];
    l->read.table = *l->relation->backing.table;
}

struct sc_error *sc_file_index_attach(struct sc_run *x, uint32_t first_held, const struct sc_relation **rel) {
    const struct sc_table *t = (*rel)->backing.table;
    struct sc_hold *held = &x->r->hold;
    if (!t || (t->schema.n && !t->temporary) || !x->s->env.runner->cache || !x->scope.txn || !x->txn.reads.n)
        return NULL;
    if (!(*rel)->backing.provider->list)
        return NULL;
    struct sc_file_index *index = sc_shared_new(sizeof *index, release);
    SC_TRY_ALLOC(index);
    pthread_mutex_init(&index->lock, NULL);
    SC_TRY(sc_hold_add(held, index));
    SC_TRY_ALLOC(index->first = sc_shared_new(sizeof *index->first, release_listing));
    for (uint32_t i = first_held; held->v[i] != index; i++)
        SC_TRY(sc_hold_add(&index->first->hold, sc_shared_ref(held->v[i])));
    struct sc_relation *indexed = SC_NEW(&index->shared.mem, struct sc_relation);
    SC_TRY_ALLOC(indexed);
    *indexed = **rel;
    indexed->backing.index = index;
    index->cache = x->s->env.runner->cache;
    index->latest = sc_shared_ref(index->first);
    index->first->relation = *rel;
    index->first->generation = generation_of(index);
    take_last_read(x, index->first);
    *rel = indexed;
    return NULL;
}

/* ---- listing again ---- */

static bool find_field(const struct sc_schema *s, const struct sc_field *f, uint32_t guess, uint32_t *ret) {
    for (uint32_t i = 0; i < s->n; i++) {
        *ret = (guess + i) % s->n;
        if (sc_str_eq(s->fields[*ret].name, f->name) && sc_type_eq(s->fields[*ret].type, f->type))
            return true;
    }
    return false;
}

static bool has_columns_of(const struct sc_relation *now, const struct sc_relation *was) {
    bool has = true;
    for (uint32_t i = 0, at; has && i < was->schema.n; i++)
        has = find_field(&now->schema, &was->schema.fields[i], i, &at);
    return has;
}

static struct sc_error *declare_columns(struct sc_arena *a, const struct sc_relation *r, struct sc_table *t) {
    SC_TRY_ALLOC(t->columns = SC_NEW_N(a, struct sc_table_column, r->schema.n));
    t->n_columns = t->n_partition = 0;
    for (uint32_t is_partition = 0; is_partition < 2; is_partition++) {
        for (uint32_t i = 0; i < r->schema.n; i++) {
            if ((r->in_folders && r->in_folders[i]) != is_partition)
                continue;
            t->columns[t->n_columns++] =
                (struct sc_table_column){r->schema.fields[i].name, r->schema.fields[i].type, true};
            t->n_partition += is_partition;
        }
    }
    return NULL;
}

/* Files that would give other columns are read with those that the plans have. */
static struct sc_error *list(struct sc_run *x, const struct sc_relation *was, struct listing *l) {
    struct sc_table t = sc_table_borrow(was->backing.table);
    const size_t n_reads = x->txn.reads.n;
    struct sc_error *e = was->backing.provider->list(x, &l->hold, &t, &l->relation);
    if (e ? e->cls == SC_E_UNABLE_TO_INFER_SCHEMA : !has_columns_of(l->relation, was)) {
        sc_error_free(e);
        SC_TRY(declare_columns(x->a, was, &t));
        e = was->backing.provider->list(x, &l->hold, &t, &l->relation);
    }
    if (!e)
        take_last_read(x, l);
    x->txn.reads.n = n_reads;
    return e;
}

static struct listing *latest_of(struct sc_file_index *index) {
    pthread_mutex_lock(&index->lock);
    struct listing *l = sc_shared_ref(index->latest);
    pthread_mutex_unlock(&index->lock);
    return l;
}

/* Of statements that list at the same time, all go on with the listing that was stored. */
static struct sc_error *current(struct sc_run *x, struct sc_file_index *index, struct listing **ret) {
    const uint64_t generation = generation_of(index);
    SC_TRY(sc_hold_add(&x->r->hold, *ret = latest_of(index)));
    if ((*ret)->generation >= generation)
        return NULL;
    struct listing *spare = sc_shared_new(sizeof *spare, release_listing);
    SC_TRY_ALLOC(spare);
    spare->generation = generation;
    struct sc_error *e = list(x, index->first->relation, spare);
    pthread_mutex_lock(&index->lock);
    if (!e && index->latest->generation < generation) {
        struct listing *listed = spare;
        spare = index->latest;
        index->latest = listed;
    }
    pthread_mutex_unlock(&index->lock);
    sc_shared_unref(spare);
    return e ? e : sc_hold_add(&x->r->hold, *ret = latest_of(index));
}

struct sc_error *sc_file_index_relation(struct sc_run *x, struct sc_file_index *index, const struct sc_relation **ret) {
    struct listing *l;
    SC_TRY(current(x, index, &l));
    *ret = l->relation;
    return NULL;
}

struct sc_error *sc_file_index_note_read(struct sc_run *x, struct sc_file_index *index) {
    struct listing *l;
    if (index->first->read.is_deferred) /* this statement's scans will list it */
        sc_file_index_refresh(index);
    SC_TRY(current(x, index, &l));
    SC_TRY(sc_txn_note_read(&x->txn, &l->read.table, l->read.files));
    x->txn.reads.v[x->txn.reads.n - 1] = l->read;
    return NULL;
}

struct sc_error *sc_file_index_scan(struct sc_run *x, const struct sc_logical *n, const struct sc_logical **ret) {
    const struct sc_relation *was = n->relation.rel;
    const struct sc_relation *now;
    *ret = NULL;
    SC_TRY(sc_file_index_relation(x, was->backing.index, &now));
    if (now->files == was->files && now->backing.deferred == was->backing.deferred)
        return NULL;
    if (was->schema.n > was->backing.index->first->relation->schema.n)
        SC_TRY(sc_relation_append_origin(x->a, was->schema.fields[was->schema.n - 1], &now));
    struct sc_logical *scan = SC_NEW(x->a, struct sc_logical);
    SC_TRY_ALLOC(*ret = scan);
    *scan = *n;
    scan->relation.rel = now;
    SC_TRY_ALLOC(scan->relation.columns = SC_NEW_N(x->a, uint32_t, n->n_out));
    for (uint32_t i = 0; i < n->n_out; i++) {
        const uint32_t at = n->relation.columns[i];
        if (!find_field(&now->schema, &was->schema.fields[at], at, &scan->relation.columns[i]))
            return SC_ERR(INTERNAL_ERROR, {"message", "Files that were listed again lack a column."});
    }
    return NULL;
}

bool sc_file_index_differs(struct sc_file_index *a, struct sc_file_index *b) {
    struct listing *of_a = latest_of(a);
    struct listing *of_b = latest_of(b);
    const bool differs = of_a->generation >= generation_of(a) && of_b->generation >= generation_of(b) &&
                         of_a->read.files != of_b->read.files;
    sc_shared_unref(of_a);
    sc_shared_unref(of_b);
    return differs;
}
