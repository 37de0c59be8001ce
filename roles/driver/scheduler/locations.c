/* Telling an executor where the output of a stage lies. Each storage is named once, and an output takes about two
 * bytes. That part is encoded once for all executors. */
#include "roles/common/proto/messages.h"
#include "roles/common/shuffle/locations.h"
#include "state.h"

static bool encode(struct sc_sched *s, struct job *j, struct stage *st) {
    struct locations *l = &st->locations;
    struct sc_buf b = {0};
    uint32_t *numbers = calloc(s->places.n + 1, sizeof *numbers); /* by place: 1 + its index in l->places */
    bool ok = numbers != NULL;
    uint32_t next_map = 0;
    l->places.n = l->n_outputs = 0;
    for (const struct task *t = st->tasks; ok && t < st->tasks + st->n_tasks; t++) {
        if (!sc_sched_names_output(st, t))
            continue;
        if (!numbers[t->place]) {
            ok = sc_vec_push(&j->mem, &l->places, t->place) != NULL;
            numbers[t->place] = (uint32_t)l->places.n;
        }
        const uint32_t map = (uint32_t)(t - st->tasks);
        sc_location_put(
            &b, &next_map,
            (struct sc_location){map, t->merged.last_map, sc_sched_output_attempt(t), numbers[t->place] - 1});
        l->n_outputs++;
    }
    l->maps = ok && !b.failed ? sc_arena_str(&j->mem, (struct sc_str){(char *)b.p, b.n}) : (struct sc_str){0};
    l->generation = st->generation;
    sc_buf_free(&b);
    free(numbers);
    return l->maps.p != NULL;
}

static Sc__MapStorage *describe_storage(struct sc_arena *a, const struct place *p, const struct place *receiver) {
    Sc__MapStorage *m = SC_NEW(a, Sc__MapStorage);
    Sc__Address *address = SC_NEW(a, Sc__Address);
    if (!m || !address)
        return NULL;
    sc__map_storage__init(m);
    sc__address__init(address);
    address->host = (char *)(uintptr_t)p->host;
    address->port = p->port;
    m->id = (char *)(uintptr_t)p->id;
    m->blocks = address;
    if (p != receiver && !strcmp(p->host, receiver->host)) {
        m->roots = p->roots;
        m->n_roots = p->n_roots;
    }
    return m;
}

bool sc_sched_send_locations(struct sc_sched *s, struct job *j, struct stage *st, uint32_t executor) {
    const struct locations *l = &st->locations;
    const struct executor *to = &s->execs.v[executor];
    if ((!l->maps.p || l->generation != st->generation) && !encode(s, j, st))
        return false;
    struct sc_arena scratch = {0};
    Sc__MapOutputs m = SC__MAP_OUTPUTS__INIT;
    m.job = j->id;
    m.stage = st->wire;
    m.stage_attempt = st->attempt;
    m.generation = st->generation;
    m.partitions = st->plan->n_partitions;
    m.broadcast = st->plan->output == SC_OUT_BROADCAST;
    m.n_maps = st->n_tasks;
    m.n_outputs = l->n_outputs;
    m.maps = (ProtobufCBinaryData){l->maps.n, (uint8_t *)(uintptr_t)l->maps.p};
    m.n_storages = l->places.n;
    m.storages = SC_NEW_N(&scratch, Sc__MapStorage *, m.n_storages);
    bool ok = m.storages != NULL;
    for (size_t i = 0; ok && i < m.n_storages; i++) {
        m.storages[i] = describe_storage(&scratch, &s->places.v[l->places.v[i]], &s->places.v[to->place]);
        ok = m.storages[i] != NULL;
    }
    if (ok)
        s->act.send(s->act.arg, to->id, SC_MSG_MapOutputs, &m.base);
    sc_arena_free(&scratch);
    return ok;
}
