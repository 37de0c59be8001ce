/* Spark Connect's operations on the cache (driver/cache/cache.h). Each runs to its end on the planner's session. */
#ifndef SC_CONNECT_CACHING_H
#define SC_CONNECT_CACHING_H

#include "roles/common/proto/connect/commands.pb-c.h"
#include "roles/driver/cache/cache.h"
#include "roles/driver/planner/planner.h"

struct sc_error *sc_connect_persist(struct sc_df_planner *p, const Connect__Relation *r,
                                    const Connect__StorageLevel *m);
struct sc_error *sc_connect_unpersist(struct sc_df_planner *p, const Connect__Relation *r);
struct sc_error *sc_connect_storage_level(struct sc_df_planner *p, const Connect__Relation *r,
                                          Connect__StorageLevel *ret);
/* The session keeps the new DataFrame as the cached_remote_relation `id`. */
struct sc_error *sc_connect_checkpoint(struct sc_df_planner *p, const Connect__CheckpointCommand *m, struct sc_str id,
                                       struct sc_dataframe **ret_observed);

#endif
