/* Where the output of a stage lies: the driver's message, kept for as long as tasks read it. */
#include "roles/common/shuffle/locations.h"
#include "shuffle.h"

static struct sc_error *invalid(void) {
    return SC_ERR(PROTOCOL, {"peer", "the driver"}, {"reason", "the locations of a stage's output are inconsistent"});
}

/* What all maps of one storage have in common. */
static struct sc_error *take_storage(struct sc_arena *a, const Sc__MapStorage *m, struct sc_place *ret) {
    if (!m->blocks || m->blocks->port > UINT16_MAX || m->n_roots > UINT16_MAX) return invalid();
    const char **roots = SC_NEW_N(a, const char *, m->n_roots);
    SC_TRY_ALLOC(ret->roots = roots);
    for (size_t i = 0; i < m->n_roots; i++) SC_TRY_ALLOC(roots[i] = sc_arena_strdup(a, m->roots[i]));
    SC_TRY_ALLOC(ret->storage_id = sc_arena_strdup(a, m->id));
    SC_TRY_ALLOC(ret->host = sc_arena_strdup(a, m->blocks->host));
    ret->port = (uint16_t)m->blocks->port;
    ret->n_roots = (uint16_t)m->n_roots;
    return NULL;
}

static struct sc_error *take_maps(struct sc_arena *a, const Sc__MapOutputs *m, struct sc_places *p) {
    struct sc_reader r = sc_reader(m->maps.data, m->maps.len);
    if (m->n_outputs > m->maps.len) return invalid();
    struct sc_place *storages = SC_NEW_N(a, struct sc_place, m->n_storages);
    SC_TRY_ALLOC(storages);
    SC_TRY_ALLOC(p->v = SC_NEW_N(a, struct sc_place, m->n_outputs));
    for (; p->n_storages < m->n_storages; p->n_storages++) SC_TRY(take_storage(a, m->storages[p->n_storages], &storages[p->n_storages]));
    for (uint32_t next_map = 0; p->n < m->n_outputs; p->n++) {
        struct sc_location l;
        if (!sc_location_get(&r, &next_map, m->n_maps, p->n_storages, &l)) return invalid();
        struct sc_place *place = &p->v[p->n];
        *place = storages[l.storage];
        place->storage = l.storage;
        place->map = l.map;
        place->last_map = l.last_map;
        place->attempt = l.attempt;
    }
    return NULL;
}

struct sc_error *sc_places_of(const Sc__MapOutputs *m, struct sc_places **ret) {
    struct sc_arena mem = {0};
    struct sc_places *p = SC_NEW(&mem, struct sc_places);
    SC_TRY_ALLOC(p);
    p->refs = 1;
    p->stage = m->stage;
    p->stage_attempt = m->stage_attempt;
    p->generation = m->generation;
    p->partitions = m->partitions;
    p->broadcast = m->broadcast;
    p->n_maps = m->n_maps;
    struct sc_error *e = take_maps(&mem, m, p);
    p->mem = mem;
    if (e)
        sc_places_unref(p);
    else
        *ret = p;
    return e;
}

static bool overlaps(const struct sc_place *place, uint32_t from, uint32_t to) { return place->map < to && place->last_map >= from; }

struct sc_places *sc_places_slice(struct sc_arena *a, const struct sc_places *p, uint32_t from, uint32_t to) {
    uint32_t n = 0;
    for (uint32_t i = 0; i < p->n; i++) n += overlaps(&p->v[i], from, to);
    struct sc_places *slice = SC_NEW(a, struct sc_places);
    struct sc_place *v = SC_NEW_N(a, struct sc_place, n);
    if (!slice || !v) return NULL;
    *slice = (struct sc_places){.stage = p->stage, .stage_attempt = p->stage_attempt, .generation = p->generation, .partitions = p->partitions,
                                .n_storages = p->n_storages, .n_maps = p->n_maps, .map_from = from, .map_to = to, .v = v};
    for (uint32_t i = 0; i < p->n; i++)
        if (overlaps(&p->v[i], from, to)) v[slice->n++] = p->v[i];
    return slice;
}

struct sc_places *sc_places_ref(struct sc_places *p) {
    if (p) atomic_fetch_add(&p->refs, 1);
    return p;
}

void sc_places_unref(struct sc_places *p) {
    if (!p || atomic_fetch_sub(&p->refs, 1) != 1) return;
    struct sc_arena mem = p->mem; /* it lies in its own arena */
    sc_arena_free(&mem);
}
