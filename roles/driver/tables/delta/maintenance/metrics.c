/* What OPTIMIZE and REORG report, with Delta's names. */
#include "optimize.h"

#define COUNT " BIGINT NOT NULL"
#define SIZES " STRUCT<min BIGINT, max BIGINT, avg DOUBLE NOT NULL, totalFiles" COUNT ", totalSize" COUNT ">"
#define Z_FILES " STRUCT<num" COUNT ", size" COUNT ">"
#define CUBE_FILES " STRUCT<numFiles" COUNT ", size" COUNT ">"

static const char columns[] =
    "path STRING, metrics STRUCT<numFilesAdded" COUNT ", numFilesRemoved" COUNT ", filesAdded" SIZES
    ", filesRemoved" SIZES ", partitionsOptimized" COUNT
    ", zOrderStats STRUCT<strategyName STRING, inputCubeFiles" Z_FILES ", inputOtherFiles" Z_FILES
    ", inputNumCubes" COUNT ", mergedFiles" Z_FILES ", numOutputCubes" COUNT ", mergedNumCubes BIGINT>"
    ", clusteringStats STRUCT<inputZCubeFiles" CUBE_FILES ", inputOtherFiles" CUBE_FILES ", inputNumZCubes" COUNT
    ", mergedFiles" CUBE_FILES ", numOutputZCubes" COUNT ">, numBins" COUNT ", numBatches" COUNT
    ", totalConsideredFiles" COUNT ", totalFilesSkipped" COUNT
    ", preserveInsertionOrder BOOLEAN NOT NULL, numFilesSkippedToReduceWriteAmplification" COUNT
    ", numBytesSkippedToReduceWriteAmplification" COUNT ", startTimeMs" COUNT ", endTimeMs" COUNT
    ", totalClusterParallelism" COUNT ", totalScheduledTasks" COUNT
    ", autoCompactParallelismStats STRUCT<maxClusterActiveParallelism BIGINT"
    ", minClusterActiveParallelism BIGINT, maxSessionActiveParallelism BIGINT, minSessionActiveParallelism BIGINT>"
    ", deletionVectorStats STRUCT<numDeletionVectorsRemoved" COUNT ", numDeletionVectorRowsRemoved" COUNT
    ">, numTableColumns" COUNT ", numTableColumnsWithStats" COUNT ">";

struct totals {
    uint64_t min_bytes, max_bytes, vectors, deleted_rows;
};

static struct totals totals_of(struct sc_data_files files) {
    struct totals sum = {UINT64_MAX};
    for (size_t i = 0; i < files.n; i++) {
        const struct sc_data_file *file = files.v[i];
        sum.min_bytes = SC_MIN(sum.min_bytes, file->size);
        sum.max_bytes = SC_MAX(sum.max_bytes, file->size);
        sum.vectors += file->deleted != NULL;
        sum.deleted_rows += file->deleted ? file->deleted->cardinality : 0;
    }
    return sum;
}

static int ascending(const void *x, const void *y) {
    const uint64_t a = *(const uint64_t *)x, b = *(const uint64_t *)y;
    return (a > b) - (a < b);
}

struct sc_error *sc_delta_add_optimize_metrics(struct sc_delta_transaction *t) {
    static const char *const quartiles[] = {"minFileSize", "p25FileSize", "p50FileSize", "p75FileSize", "maxFileSize"};
    const size_t n = t->added.n;
    uint64_t *sizes = SC_NEW_N(t->a, uint64_t, n);
    SC_TRY_ALLOC(sizes);
    for (size_t i = 0; i < n; i++)
        sizes[i] = t->added.v[i]->size;
    qsort(sizes, n, sizeof *sizes, ascending);
    for (size_t i = 0; n && i < SC_COUNTOF(quartiles); i++)
        SC_TRY(sc_delta_add_metric(t, quartiles[i], sizes[SC_MIN(n * i / 4, n - 1)]));
    SC_TRY(sc_delta_add_metric(t, "numAddedFiles", n));
    SC_TRY(sc_delta_add_metric(t, "numAddedBytes", sc_delta_bytes_of(t->added)));
    return sc_delta_add_metric(t, "numDeletionVectorsRemoved", totals_of(t->removed).vectors);
}

static void put_sizes(struct sc_buf *b, const char *name, struct sc_data_files files) {
    const struct totals sum = totals_of(files);
    const uint64_t bytes = sc_delta_bytes_of(files);
    sc_json_open(b, name, '{');
    if (files.n) {
        sc_json_uint(b, "min", sum.min_bytes);
        sc_json_uint(b, "max", sum.max_bytes);
    }
    sc_json_literal(b, "avg", SC_F("%.17g", files.n ? (double)bytes / (double)files.n : 0.0));
    sc_json_uint(b, "totalFiles", files.n);
    sc_json_uint(b, "totalSize", bytes);
    sc_json_close(b, '}');
}

static void put_files(struct sc_buf *b, const struct sc_delta_optimization *o, const char *name, uint64_t n,
                      uint64_t bytes) {
    sc_json_open(b, name, '{');
    sc_json_uint(b, o->clusters ? "numFiles" : "num", n);
    sc_json_uint(b, "size", bytes);
    sc_json_close(b, '}');
}

static void put_order(struct sc_buf *b, const struct sc_delta_optimization *o) {
    const uint64_t cube_bytes = sc_delta_bytes_of(o->in_cubes);
    sc_json_open(b, o->clusters ? "clusteringStats" : "zOrderStats", '{');
    sc_json_string(b, "strategyName", "all");
    put_files(b, o, o->clusters ? "inputZCubeFiles" : "inputCubeFiles", o->in_cubes.n, cube_bytes);
    put_files(b, o, "inputOtherFiles", o->considered.n - o->in_cubes.n, sc_delta_bytes_of(o->considered) - cube_bytes);
    put_files(b, o, "mergedFiles", o->t->removed.n, sc_delta_bytes_of(o->t->removed));
    sc_json_uint(b, o->clusters ? "inputNumZCubes" : "inputNumCubes", o->n_cubes);
    sc_json_uint(b, o->clusters ? "numOutputZCubes" : "numOutputCubes", o->n_partitions);
    sc_json_close(b, '}');
}

static void put_counts(struct sc_buf *b, const struct sc_delta_optimization *o) {
    const struct sc_delta_transaction *t = o->t;
    const int64_t n_indexed = sc_json_get_integer(&t->properties, "delta.dataSkippingNumIndexedCols", 32);
    sc_json_uint(b, "numFilesAdded", t->added.n);
    sc_json_uint(b, "numFilesRemoved", t->removed.n);
    sc_json_uint(b, "partitionsOptimized", o->n_partitions);
    sc_json_uint(b, "numBins", o->compaction.bins.n);
    sc_json_uint(b, "numBatches", 1);
    sc_json_uint(b, "totalConsideredFiles", o->considered.n);
    sc_json_uint(b, "totalFilesSkipped", o->considered.n - t->removed.n);
    sc_json_bool(b, "preserveInsertionOrder", false);
    sc_json_uint(b, "numFilesSkippedToReduceWriteAmplification", 0);
    sc_json_uint(b, "numBytesSkippedToReduceWriteAmplification", 0);
    sc_json_int(b, "startTimeMs", o->start_ms);
    sc_json_int(b, "endTimeMs", sc_delta_now_ms(t));
    sc_json_uint(b, "totalClusterParallelism", 0);
    sc_json_uint(b, "totalScheduledTasks", 0);
    sc_json_uint(b, "numTableColumns", t->metadata.schema.n);
    sc_json_uint(b, "numTableColumnsWithStats", SC_MIN((uint64_t)n_indexed, (uint64_t)t->metadata.schema.n));
}

struct sc_error *sc_delta_report_optimization(const struct sc_delta_optimization *o) {
    const struct sc_delta_transaction *t = o->t;
    const struct totals removed = totals_of(t->removed);
    struct sc_buf b = {0};
    struct sc_str location;
    SC_TRY(sc_run_location(t->x, t->table.log.root, &location));
    sc_json_open(&b, NULL, '[');
    sc_json_open(&b, NULL, '{');
    sc_json_str(&b, "path", location);
    sc_json_open(&b, "metrics", '{');
    put_counts(&b, o);
    put_sizes(&b, "filesAdded", t->added);
    put_sizes(&b, "filesRemoved", t->removed);
    if (o->order.n)
        put_order(&b, o);
    if (removed.vectors) {
        sc_json_open(&b, "deletionVectorStats", '{');
        sc_json_uint(&b, "numDeletionVectorsRemoved", removed.vectors);
        sc_json_uint(&b, "numDeletionVectorRowsRemoved", removed.deleted_rows);
        sc_json_close(&b, '}');
    }
    sc_json_close(&b, '}');
    sc_json_close(&b, '}');
    sc_json_close(&b, ']');
    return sc_delta_report(t->x, columns, &b);
}
