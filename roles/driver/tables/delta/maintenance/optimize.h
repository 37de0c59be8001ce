/* The state of an OPTIMIZE or REORG. Private to the directory. */
#ifndef SC_MAINTENANCE_OPTIMIZE_H
#define SC_MAINTENANCE_OPTIMIZE_H

#include "maintenance.h"

/* Files that were clustered together are a cube. Delta knows them by this provider and these tags. */
#define SC_DELTA_CLUSTERING_PROVIDER "liquid"
#define SC_DELTA_CUBE_ID "ZCUBE_ID"
#define SC_DELTA_CUBE_COLUMNS "ZCUBE_ZORDER_BY"

struct sc_delta_optimization {
    struct sc_delta_transaction *t;
    int64_t start_ms;
    bool purges, clusters;
    bool rewrites_all;             /* of the considered files */
    struct sc_delta_columns order; /* none: files are only compacted */
    struct sc_str cube_columns;    /* the value of that tag */
    uint64_t min_file_bytes, max_file_bytes, min_cube_bytes;
    double max_deleted_ratio;
    struct sc_data_files considered;
    /* After sc_delta_pack_bins. */
    struct sc_compaction compaction;
    uint64_t n_partitions, n_cubes;
    struct sc_data_files in_cubes; /* of the considered files */
};

/* optimize.c. The second reads the settings, and the third rewrites and commits the considered files. */
struct sc_error *sc_delta_size_setting(const struct sc_conf *conf, const char *key, int64_t bytes, uint64_t *ret);
struct sc_error *sc_delta_optimization_begin(struct sc_delta_transaction *t, struct sc_delta_optimization *ret);
struct sc_error *sc_delta_optimize_automatically(struct sc_delta_optimization *o);
/* Their files become t->removed (bins.c). */
struct sc_error *sc_delta_pack_bins(struct sc_delta_optimization *o);
/* For the history, and as the statement's result (metrics.c). */
struct sc_error *sc_delta_add_optimize_metrics(struct sc_delta_transaction *t);
struct sc_error *sc_delta_report_optimization(const struct sc_delta_optimization *o);

#endif
