/* A sample is a few runs of adjacent rows, evenly spread over the table. In a clustered column each run has frequent
 * values of its own, so only those count that stand out in most runs. */
#include "sample.h"

#include "base/remote.h"
#include "roles/driver/catalog/caches.h"

#define RUNS 4u
#define RUNS_AGREEING 3u
#define RUN_ROWS 1024u
#define SLOTS (2 * RUNS * RUN_ROWS)
#define TIMES_AVERAGE 4u /* a value stands out if it has so many times the rows of the average other one */
#define CACHED 256u

struct sample {
    uint32_t rows, nulls, n_keys;
    struct tally {
        uint64_t key;
        uint16_t rows, rows_in_run, votes;
    } tallies[RUNS * RUN_ROWS];
    uint16_t slots[SLOTS]; /* 1 + an index of `tallies`; 0: free */
};

static struct tally *tally_of(struct sample *s, uint64_t key) {
    uint32_t at = key % SLOTS;
    while (s->slots[at] && s->tallies[s->slots[at] - 1].key != key)
        at = (at + 1) % SLOTS;
    if (!s->slots[at]) {
        s->tallies[s->n_keys++].key = key;
        s->slots[at] = (uint16_t)s->n_keys;
    }
    return &s->tallies[s->slots[at] - 1];
}

static void count(struct sample *s, const struct sc_batch *b) {
    const struct sc_vec *v = b->cols;
    for (uint32_t i = 0; i < sc_batch_count(b) && s->rows < RUNS * RUN_ROWS; i++, s->rows++) {
        const uint32_t row = sc_batch_row(b, i);
        if (sc_vec_is_null(v, row)) {
            s->nulls++;
        } else if (v->phys == SC_P_STR) {
            const struct sc_str text = sc_vec_str(v, row);
            tally_of(s, sc_hash_bytes(text.p, text.n))->rows_in_run++;
        } else {
            tally_of(s, sc_frequent_integer(sc_int_at(sc_vec_values(v), v->phys, sc_vec_index(v, row))))->rows_in_run++;
        }
    }
}

/* Ends a run, and returns the most runs that any value has stood out in. */
static uint32_t vote(struct sample *s) {
    uint32_t rows = 0, distinct = 0, most = 0;
    for (const struct tally *t = s->tallies; t < s->tallies + s->n_keys; t++) {
        rows += t->rows_in_run;
        distinct += t->rows_in_run > 0;
    }
    for (struct tally *t = s->tallies; t < s->tallies + s->n_keys; t++) {
        t->votes += t->rows_in_run && t->rows_in_run * (distinct - 1) >= TIMES_AVERAGE * (rows - t->rows_in_run);
        t->rows += t->rows_in_run;
        t->rows_in_run = 0;
        most = SC_MAX(most, (uint32_t)t->votes);
    }
    return most;
}

static void list_frequent(struct sample *s, struct sc_frequent *ret) {
    uint32_t others = s->rows - s->nulls;
    for (*ret = (struct sc_frequent){0}; ret->n < SC_FREQUENT_MAX; ret->n++) {
        struct tally *best = NULL;
        for (struct tally *t = s->tallies; t < s->tallies + s->n_keys; t++)
            best = t->votes >= RUNS_AGREEING && (!best || t->rows > best->rows) ? t : best;
        if (!best)
            break;
        ret->v[ret->n] = (struct sc_frequent_value){best->key, (double)best->rows / s->rows};
        others -= best->rows;
        best->votes = 0;
    }
    ret->rest = (others ? others : 0.5) / SC_MAX(s->rows, 1U); /* a sample cannot show that there are none */
}

static struct sc_error *read_sample(const struct sc_run *x, const struct sc_scan *scan, struct sc_frequent *ret) {
    const struct sc_format *format = sc_format_find(scan->format);
    struct sc_reader_env env = x->reader;
    env.warner = NULL;
    env.batch_rows = RUN_ROWS;
    struct sample *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    struct sc_scan_reader *reader = NULL;
    struct sc_error *e = NULL;
    for (uint32_t i = 0, votes = 0; !e && i < RUNS && votes + RUNS - i >= RUNS_AGREEING; i++) {
        struct sc_batch *b;
        e = i ? format->reopen(reader, &scan->splits[i]) : format->open(scan, scan->splits, &env, &reader);
        while (!e && !(e = format->next(reader, &b)) && b)
            count(s, b);
        votes = vote(s);
    }
    format->close(reader);
    list_frequent(s, ret);
    free(s);
    return e;
}

/* ---- where the runs lie ---- */

static uint64_t rows_of(const struct sc_run *x, const struct sc_file_facts *f) {
    return f->rows_known && f->n_splits && !sc_storage_is_remote(x->reader.storage, f->splits->path) ? f->rows : 0;
}

uint64_t sc_sample_population(const struct sc_run *x, const struct sc_relation *r) {
    uint64_t rows = 0;
    for (uint32_t i = 0; i < r->n_files && sc_format_has(r->format, SC_FORMAT_STATISTICS); i++)
        rows += rows_of(x, &r->files[i]);
    return rows;
}

/* The splits of formats with statistics are ranges of rows. */
static struct sc_split run_at(const struct sc_run *x, const struct sc_relation *r, uint64_t row) {
    const struct sc_file_facts *f = r->files;
    for (; row >= rows_of(x, f); f++)
        row -= rows_of(x, f);
    struct sc_split run = *f->splits;
    run.version = r->is_versioned ? SC_VERSION_IMMUTABLE : run.version; /* a log's times are not those of its files */
    run.off = row;
    run.len = run.rows = SC_MIN(f->rows - row, (uint64_t)RUN_ROWS);
    return run;
}

/* ---- the cache ---- */

struct cache {
    pthread_mutex_t lock;
    uint32_t oldest;
    uint64_t keys[CACHED]; /* 0: free */
    struct sc_frequent values[CACHED];
};

static struct sc_error *create_cache(void **ret) {
    struct cache *c = calloc(1, sizeof *c);
    if (!c || pthread_mutex_init(&c->lock, NULL) != 0) {
        free(c);
        return sc_error_no_memory();
    }
    *ret = c;
    return NULL;
}

static void clear_cache(void *arg) {
    struct cache *c = arg;
    pthread_mutex_lock(&c->lock);
    memset(c->keys, 0, sizeof c->keys);
    pthread_mutex_unlock(&c->lock);
}

static void destroy_cache(void *arg) {
    pthread_mutex_destroy(&((struct cache *)arg)->lock);
    free(arg);
}

static uint64_t mix(uint64_t hash, struct sc_str text) {
    return sc_mix64(hash) ^ sc_hash_bytes(text.p, text.n);
}

/* Of all that the sample depends on, so that a plan is the same with and without the cache. Never 0. */
static uint64_t key_of(const struct sc_scan *scan, struct sc_str hints) {
    const struct sc_field *f = scan->table.fields;
    uint64_t hash = mix((uint64_t)scan->columns[0] << 32 | (uint64_t)f->type->id << 8 | f->type->scale, f->name);
    for (const struct sc_option *o = scan->options; o < scan->options + scan->n_options; o++)
        hash = mix(mix(hash, o->key), o->value);
    for (const struct sc_split *s = scan->splits; s < scan->splits + scan->n_splits; s++) {
        const uint64_t state[] = {s->off, s->file_size, (uint64_t)s->mtime_us, s->version};
        hash = mix(mix(hash, s->path), (struct sc_str){(const char *)state, sizeof state});
    }
    return mix(hash, hints) | 1;
}

static bool look_up(struct cache *c, uint64_t key, struct sc_frequent *ret) {
    uint32_t at = 0;
    pthread_mutex_lock(&c->lock);
    while (at < CACHED && c->keys[at] != key)
        at++;
    if (at < CACHED)
        *ret = c->values[at];
    pthread_mutex_unlock(&c->lock);
    return at < CACHED;
}

struct sc_error *sc_sample_frequent(struct sc_run *x, const struct sc_relation *r, uint32_t column,
                                    struct sc_field field, struct sc_frequent *ret) {
    static const struct sc_catalog_cache_kind kind = {create_cache, clear_cache, destroy_cache};
    const uint64_t half_step = sc_sample_population(x, r) / RUNS / 2;
    struct sc_split runs[RUNS];
    for (uint32_t i = 0; i < RUNS; i++)
        runs[i] = run_at(x, r, (2 * i + 1) * half_step);
    const struct sc_scan scan = {.format = r->format,
                                 .options = r->options,
                                 .n_options = r->n_options,
                                 .hints = r->hints,
                                 .table = {.n = 1, .fields = &field},
                                 .columns = &column,
                                 .splits = runs,
                                 .n_splits = RUNS,
                                 .name = r->name};
    struct sc_buf b = {0};
    struct sc_str hints;
    sc_scan_hints_encode(&b, &r->hints);
    SC_TRY(sc_buf_finish(&b, x->a, &hints));
    const uint64_t key = key_of(&scan, hints);
    struct cache *c;
    SC_TRY(sc_catalog_cache(x->s->env.catalog, &kind, (void **)&c));
    if (look_up(c, key, ret))
        return NULL;
    SC_TRY(read_sample(x, &scan, ret));
    pthread_mutex_lock(&c->lock);
    c->keys[c->oldest] = key;
    c->values[c->oldest] = *ret;
    c->oldest = (c->oldest + 1) % CACHED;
    pthread_mutex_unlock(&c->lock);
    return NULL;
}
