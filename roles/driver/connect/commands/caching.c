#include "caching.h"

#include "roles/driver/cache/action.h"
#include "roles/driver/compiler/analyzer/analyzer.h"

/* The Python package marks the relations that hold the records of an RDD. */
static bool is_of_rdd(const Connect__Relation *r) {
    return r && r->common && sc_str_eqc(sc_str_c(r->common->source_info), "sparkc:rdd");
}

struct sc_error *sc_connect_persist(struct sc_df_planner *p, const Connect__Relation *r,
                                    const Connect__StorageLevel *m) {
    struct sc_storage_level level = {0};
    struct sc_dataframe *df;
    SC_TRY(sc_connect_level(p, m, &level));
    SC_TRY(sc_plan_relation(p, r, &df));
    level.is_of_rdd = is_of_rdd(r);
    return sc_session_persist(p->session, df, level);
}

struct sc_error *sc_connect_unpersist(struct sc_df_planner *p, const Connect__Relation *r) {
    struct sc_dataframe *df;
    SC_TRY(sc_plan_relation(p, r, &df));
    return sc_session_unpersist(p->session, df);
}

struct sc_error *sc_connect_storage_level(struct sc_df_planner *p, const Connect__Relation *r,
                                          Connect__StorageLevel *ret) {
    struct sc_storage_level level;
    struct sc_dataframe *df;
    SC_TRY(sc_plan_relation(p, r, &df));
    SC_TRY(sc_session_storage_level(p->session, df, &level));
    ret->use_disk = ret->has_use_disk = level.use_disk;
    ret->use_memory = ret->has_use_memory = level.use_memory;
    ret->use_off_heap = ret->has_use_off_heap = level.use_off_heap;
    ret->deserialized = ret->has_deserialized = level.deserialized;
    ret->replication = (int32_t)level.replication;
    ret->has_replication = true;
    return NULL;
}

struct sc_error *sc_connect_checkpoint(struct sc_df_planner *p, const Connect__CheckpointCommand *m, struct sc_str id,
                                       struct sc_dataframe **ret_observed) {
    struct sc_checkpoint how = {.is_local = m->local, .is_eager = m->eager, .level = {.use_memory = true}};
    struct sc_dataframe *df;
    struct sc_dataframe *checkpoint;
    how.keeps_lineage = is_of_rdd(m->relation);
    if (m->storage_level)
        SC_TRY(sc_connect_level(p, m->storage_level, &how.level));
    SC_TRY(sc_plan_relation(p, m->relation, &df));
    if (m->eager)
        SC_TRY(sc_action_observe(p->session, p->cancel, *ret_observed = df));
    SC_TRY(sc_session_checkpoint(p->session, df, &how, p->cancel, &checkpoint));
    struct sc_error *e = sc_resolved_adopt_columns(&checkpoint->shared.mem, df->resolved, checkpoint->resolved);
    if (!e)
        e = sc_plan_cache_keep(p->cache, id, checkpoint);
    sc_shared_unref(checkpoint);
    return e;
}
