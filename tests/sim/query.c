#include "query.h"

#include "base/map.h"

static void add(struct sc_arena *a, sim_rows *v, uint64_t row) {
    if (!sc_vec_push(a, v, row)) abort();
}

struct sim_sum sim_sum_of(const uint64_t *rows, size_t n) {
    struct sim_sum s = {n, 0};
    for (size_t i = 0; i < n; i++) s.sum += sc_mix64(rows[i]);
    return s;
}

/* ---- making queries ---------------------------------------------------------------------------------------------------- */

struct maker {
    struct sc_arena *a;
    struct sc_rand *r;
    struct sc_query *q;
    struct sc_field *field;
    const struct sc_expr **key;
    uint32_t splits, hosts, nodes;
    bool read[32]; /* a stage that someone reads already */
};

static uint32_t below(struct maker *m, uint32_t n) { return (uint32_t)sc_rand_below(m->r, n); }

static struct sc_plan *node(struct maker *m, enum sc_op op) {
    struct sc_plan *p = SC_NEW(m->a, struct sc_plan);
    if (!p) abort();
    *p = (struct sc_plan){.op = (uint8_t)op, .id = m->nodes++, .out = {1, m->field}, .est_rows = -1};
    return p;
}

static struct sc_plan *scan(struct maker *m) {
    struct sc_plan *p = node(m, SC_OP_SCAN);
    struct sc_scan *s = &p->scan;
    s->format = SC_STR("csv");
    s->table = p->out;
    s->columns = SC_NEW_N(m->a, uint32_t, 1);
    s->n_splits = 1 + below(m, m->splits);
    s->splits = SC_NEW_N(m->a, struct sc_split, s->n_splits);
    for (uint32_t i = 0; i < s->n_splits; i++) {
        const char *host = sc_arena_printf(m->a, "worker-%" PRIu32, below(m, m->hosts));
        struct sc_split *v = &s->splits[i];
        *v = (struct sc_split){.path = sc_str_c(sc_arena_printf(m->a, "/%" PRIu32 "/%" PRIu32, p->id, i)), .rows = below(m, 4)};
        v->len = v->file_size = (1 + sc_rand_below(m->r, 100)) << 20;
        v->hosts = SC_NEW(m->a, struct sc_str);
        if (!v->hosts || !host) abort();
        v->hosts[0] = sc_str_c(host);
        v->n_hosts = below(m, 2);
    }
    return p;
}

static struct sc_plan *read_stage(struct maker *m, uint32_t stage) {
    struct sc_plan *p = node(m, SC_OP_READ);
    p->read.stage = stage;
    p->read.whole = m->q->stages[stage].output == SC_OUT_BROADCAST;
    m->read[stage] = true;
    return p;
}

static bool is_broadcast(const struct sc_plan *p) { return p->op == SC_OP_READ && p->read.whole; }

static struct sc_plan *look_up(struct maker *m, struct sc_plan *rows, struct sc_plan *broadcast) {
    struct sc_plan *p = node(m, SC_OP_LOOP_JOIN);
    p->join.type = SC_JOIN_SEMI;
    p->children = SC_NEW_N(m->a, struct sc_plan *, 2);
    p->children[p->n_children++] = rows;
    p->children[p->n_children++] = broadcast;
    return p;
}

/* The last stage reads all that nobody has read. */
static struct sc_plan *root(struct maker *m, uint32_t stage) {
    bool last = stage + 1 == m->q->n_stages;
    struct sc_plan **v = SC_NEW_N(m->a, struct sc_plan *, stage + 1), *p;
    uint32_t n = 0;
    for (uint32_t i = 0; i < stage; i++)
        if (m->read[i] ? !below(m, 8) : last || !below(m, 3)) v[n++] = read_stage(m, i);
    if (!n || !below(m, 4)) v[n++] = scan(m);
    p = node(m, SC_OP_UNION);
    p->children = SC_NEW_N(m->a, struct sc_plan *, n);
    for (uint32_t i = 0; i < n; i++)
        if (!is_broadcast(v[i])) p->children[p->n_children++] = v[i];
    p = p->n_children > 1 ? p : p->children[0];
    for (uint32_t i = 0; i < n; i++)
        if (is_broadcast(v[i])) p = p ? look_up(m, p, v[i]) : v[i];
    return p;
}

static void make_stage(struct maker *m, uint32_t i) {
    struct sc_stage *s = &m->q->stages[i];
    *s = (struct sc_stage){.id = i, .root = root(m, i), .n_partitions = 1, .output = SC_OUT_RESULT};
    s->determinate = below(m, 4) != 0;
    if (i + 1 == m->q->n_stages) {
        s->gang = m->q->n_stages == 1 && !below(m, 2);
        return;
    }
    static const uint8_t kinds[] = {SC_OUT_HASH, SC_OUT_HASH, SC_OUT_HASH, SC_OUT_SINGLE, SC_OUT_BROADCAST, SC_OUT_ROUND_ROBIN};
    s->output = kinds[below(m, SC_COUNTOF(kinds))];
    if (s->output == SC_OUT_HASH) s->keys = m->key, s->n_keys = 1;
    if (s->output == SC_OUT_HASH || s->output == SC_OUT_ROUND_ROBIN) s->n_partitions = 1 + below(m, 8);
}

const struct sc_query *sim_query(struct sc_arena *a, struct sc_rand *r, uint32_t stages, uint32_t splits, uint32_t hosts) {
    struct maker m = {.a = a, .r = r, .q = SC_NEW(a, struct sc_query), .field = SC_NEW(a, struct sc_field), .key = SC_NEW(a, const struct sc_expr *), .splits = splits, .hosts = hosts};
    if (!m.q || !m.field || !m.key) abort();
    *m.field = (struct sc_field){SC_STR("id"), sc_type_of(SC_T_LONG), false};
    m.key[0] = sc_expr_column(a, 0, m.field->type, false, m.field->name);
    if (!m.key[0]) abort();
    m.q->n_stages = 1 + below(&m, SC_MIN(stages, (uint32_t)SC_COUNTOF(m.read)));
    m.q->stages = SC_NEW_N(a, struct sc_stage, m.q->n_stages);
    if (!m.q->stages) abort();
    m.q->out = (struct sc_schema){1, m.field};
    for (uint32_t i = 0; i < m.q->n_stages; i++) make_stage(&m, i);
    return m.q;
}

/* ---- running them ------------------------------------------------------------------------------------------------------ */

void sim_plan_reads(const struct sc_plan *p, void (*fn)(void *arg, const struct sc_plan *read), void *arg) {
    if (p->op == SC_OP_READ) fn(arg, p);
    for (uint32_t i = 0; i < p->n_children; i++) sim_plan_reads(p->children[i], fn, arg);
}

static const struct sc_plan *find_scan(const struct sc_plan *p) {
    const struct sc_plan *s = p->op == SC_OP_SCAN ? p : NULL;
    for (uint32_t i = 0; i < p->n_children && !s; i++) s = find_scan(p->children[i]);
    return s;
}

static void note_exchange(void *arg, const struct sc_plan *read) { *(bool *)arg |= !read->read.whole; }

void sim_stage_run(struct sc_arena *a, const struct sc_stage *st, const struct sc_split *splits, uint32_t n_splits, const sim_rows *rows, struct sim_sum whole,
                   sim_rows *ret) {
    uint64_t salt = sc_mix64(st->id + 1) ^ sc_mix64(whole.n ^ whole.sum);
    bool exchange = false;
    sim_plan_reads(st->root, note_exchange, &exchange);
    if (!exchange && !find_scan(st->root)) add(a, ret, sc_mix64(salt)); /* as an aggregate over nothing else */
    for (uint32_t i = 0; i < n_splits; i++)
        for (uint64_t k = 0; k < splits[i].rows; k++) add(a, ret, sc_mix64(salt ^ sc_hash_bytes(splits[i].path.p, splits[i].path.n) ^ k));
    for (size_t i = 0; i < rows->n; i++) add(a, ret, sc_mix64(salt ^ rows->v[i]));
}

uint32_t sim_partition(const struct sc_stage *st, uint64_t row, uint64_t nonce) {
    return (uint32_t)(sc_mix64(st->determinate ? row : row ^ nonce) % st->n_partitions);
}

struct answer {
    struct sc_arena a;
    sim_rows *stages, rows; /* rows: what the stage at hand reads from exchanges */
    struct sim_sum whole;
};

static void take(void *arg, const struct sc_plan *read) {
    struct answer *w = arg;
    const sim_rows *in = &w->stages[read->read.stage];
    struct sim_sum s = sim_sum_of(in->v, in->n);
    if (read->read.whole) w->whole.n += s.n, w->whole.sum += s.sum;
    for (size_t i = 0; i < in->n && !read->read.whole; i++) add(&w->a, &w->rows, in->v[i]);
}

struct sim_sum sim_query_answer(const struct sc_query *q) {
    struct answer w = {0};
    w.stages = SC_NEW_N(&w.a, sim_rows, q->n_stages);
    if (!w.stages) abort();
    for (uint32_t i = 0; i < q->n_stages; i++) {
        const struct sc_stage *st = &q->stages[i];
        const struct sc_plan *s = find_scan(st->root);
        w.rows.n = 0;
        w.whole = (struct sim_sum){0};
        sim_plan_reads(st->root, take, &w);
        sim_stage_run(&w.a, st, s ? s->scan.splits : NULL, s ? s->scan.n_splits : 0, &w.rows, w.whole, &w.stages[i]);
    }
    const sim_rows *last = &w.stages[q->n_stages - 1];
    struct sim_sum sum = sim_sum_of(last->v, last->n);
    sc_arena_free(&w.a);
    return sum;
}
