#include "event_check.h"

#include <stdio.h>
#include <stdlib.h>

struct span {
    struct span *parent;
    uint32_t n_children; /* that are open */
    uint32_t executor;
    bool has_ended;
};

static void require(bool holds, const struct sc_event *e, const char *rule) {
    if (holds)
        return;
    (void)fprintf(stderr, "%s of job %u, stage %u, task %u, attempt %u: %s\n", sc_event_name(e->type), e->job, e->stage,
                  e->task, e->attempt, rule);
    abort();
}

static struct span *find_open(struct event_check *c, const struct sc_event *e, const char *key) {
    struct span *s = sc_map_get(&c->spans, sc_str_c(key));
    require(s && !s->has_ended, e, SC_F("%s is not running", key));
    return s;
}

static void begin(struct event_check *c, const struct sc_event *e, const char *key, const char *parent) {
    struct span *s = SC_NEW(&c->mem, struct span);
    const struct sc_str name = {key, strlen(key)};
    require(!sc_map_get(&c->spans, name), e, SC_F("%s has started before", key));
    require(s && sc_map_put(&c->mem, &c->spans, name, s), e, "out of memory");
    *s = (struct span){parent ? find_open(c, e, parent) : NULL, .executor = e->executor};
    if (s->parent)
        s->parent->n_children++;
    c->n_open++;
}

static void end(struct event_check *c, const struct sc_event *e, const char *key, const char *parent) {
    struct span *s = find_open(c, e, key);
    require(!s->n_children, e, "something that it contains has not ended");
    require(s->parent == (parent ? find_open(c, e, parent) : NULL), e, "it has changed its parent");
    require(s->executor == e->executor, e, "it has changed its executor");
    require(e->ms >= 0, e, "its duration is negative");
    s->has_ended = true;
    if (s->parent)
        s->parent->n_children--;
    c->n_open--;
}

void event_check(void *check, const struct sc_event *e) {
    struct event_check *c = check;
    const struct sc_task_info *t = e->task_info;
    const char *execution = SC_F("execution %" PRIu64, e->execution);
    const char *job = SC_F("job %u", e->job);
    const char *stage = SC_F("stage %u.%u", e->stage, t ? t->stage_attempt : e->attempt);
    const char *task = SC_F("task %" PRIu64, t ? t->id : 0);
    c->counts[e->type]++;
    if (e->type == SC_EV_SQL_START || e->type == SC_EV_SQL_END)
        (e->type == SC_EV_SQL_START ? begin : end)(c, e, execution, NULL);
    if (e->type == SC_EV_STATEMENT)
        require(e->statement && find_open(c, e, execution), e, "it is outside its execution");
    if (e->type == SC_EV_JOB_START || e->type == SC_EV_JOB_END)
        (e->type == SC_EV_JOB_START ? begin : end)(c, e, job, e->execution ? execution : NULL);
    if (e->type == SC_EV_STAGE_SUBMITTED || e->type == SC_EV_STAGE_COMPLETED)
        (e->type == SC_EV_STAGE_SUBMITTED ? begin : end)(c, e, stage, job);
    if (e->type == SC_EV_TASK_START || e->type == SC_EV_TASK_END)
        (e->type == SC_EV_TASK_START ? begin : end)(c, e, task, stage);
    if (e->type != SC_EV_TASK_END)
        return;
    require(t && t->host && t->slots, e, "it lacks details");
    require(!t->is_killed || e->error, e, "it was killed without a reason");
    c->n_killed += t->is_killed;
    c->n_speculative += t->is_speculative;
}

void event_check_reset(struct event_check *c) {
    sc_arena_free(&c->mem);
    *c = (struct event_check){0};
}
