/* Weighted fair sharing with minimum shares, as Spark has it: a free slot goes to the pool that is furthest below its
 * minimum share, or else to the one with the fewest running tasks for its weight. Running tasks are never preempted.
 * Ties go to whoever was served longest ago, where Spark compares names, so nobody starves with more pools than slots.
 */
#include "state.h"

struct pool { /* it exists while it has jobs */
    struct pool *next;
    uint32_t weight, min_share;
    bool is_fair;
    uint32_t n_jobs;
    struct usage usage;
    struct job *candidate;
    char name[];
};

const struct sc_fair_pool *sc_fair_find_pool(const struct sc_fair_limits *limits, const char *name) {
    for (uint32_t i = 0; i < limits->n_pools; i++)
        if (!strcmp(limits->pools[i].name, name))
            return &limits->pools[i];
    return NULL;
}

static struct pool *add_pool(struct sc_sched *s, const char *name) {
    static const struct sc_fair_pool undeclared = {.weight = 1};
    const struct sc_fair_pool *declared = sc_fair_find_pool(&s->limits.fair, name);
    const struct sc_fair_pool *spec = declared ? declared : &undeclared;
    struct pool *p = malloc(sizeof *p + strlen(name) + 1);
    if (!p)
        return NULL;
    *p = (struct pool){s->pools, spec->weight, spec->min_share, spec->is_fair};
    memcpy(p->name, name, strlen(name) + 1);
    return s->pools = p;
}

struct sc_error *sc_sched_join_pool(struct sc_sched *s, struct job *j) {
    const char *name = j->labels.pool && *j->labels.pool ? j->labels.pool : SC_DEFAULT_POOL;
    j->labels.pool = NULL;
    if (!s->limits.fair.is_on)
        return NULL;
    struct pool *p = s->pools;
    while (p && strcmp(p->name, name) != 0)
        p = p->next;
    SC_TRY_ALLOC(j->pool = p ? p : add_pool(s, name));
    j->pool->n_jobs++;
    j->labels.pool = s->limits.fair.is_by_user ? NULL : j->pool->name;
    return NULL;
}

void sc_sched_leave_pool(struct sc_sched *s, struct job *j) {
    if (!j->pool || --j->pool->n_jobs)
        return;
    struct pool **link = &s->pools;
    while (*link != j->pool)
        link = &(*link)->next;
    *link = j->pool->next;
    free(j->pool);
}

void sc_sched_count_usage(struct sc_sched *s) {
    for (struct pool *p = s->pools; p; p = p->next)
        p->usage.n_running = 0;
    for (struct job *j = s->jobs; j; j = j->next) {
        j->usage.n_running = 0;
        j->is_satisfied = true;
        for (const struct stage *st = j->stages; st < j->stages + j->n_stages; st++) {
            j->usage.n_running += st->n_on;
            j->is_satisfied &= j->ended || st->state != STAGE_RUNNING || st->n_done + st->n_on == st->n_tasks;
        }
        j->pool->usage.n_running += j->usage.n_running;
    }
}

void sc_sched_charge(struct sc_sched *s, struct job *j) {
    j->usage = (struct usage){j->usage.n_running + 1, s->next_attempt};
    j->pool->usage = (struct usage){j->pool->usage.n_running + 1, s->next_attempt};
}

/* Is a's part of its share smaller than b's? */
static bool uses_less(struct usage a, uint64_t a_share, struct usage b, uint64_t b_share) {
    const uint64_t left = a.n_running * b_share;
    const uint64_t right = b.n_running * a_share;
    return left != right ? left < right : a.served < b.served;
}

static bool precedes(const struct pool *a, const struct pool *b) {
    const bool is_needy = a->usage.n_running < a->min_share;
    if (is_needy != (b->usage.n_running < b->min_share))
        return is_needy;
    return is_needy ? uses_less(a->usage, a->min_share, b->usage, b->min_share)
                    : uses_less(a->usage, a->weight, b->usage, b->weight);
}

struct job *sc_sched_next_in_line(struct sc_sched *s, bool has_room) {
    struct pool *best = NULL;
    for (struct pool *p = s->pools; p; p = p->next)
        p->candidate = NULL;
    for (struct job *j = s->jobs; j; j = j->next) {
        struct pool *p = j->pool;
        if (j->is_satisfied || !(has_room || sc_sched_may_overtake(j)))
            continue;
        if (!p->candidate || (p->is_fair && uses_less(j->usage, 1, p->candidate->usage, 1)))
            p->candidate = j;
        if (!best || precedes(p, best))
            best = p;
    }
    return best ? best->candidate : NULL;
}
