#include "base/check.h"
#include "trial.h"

#define SOURCE "CREATE TABLE s USING parquet AS SELECT id, id + 1 AS v, id % 3 AS p FROM range(6)"
#define NOTHING "'a' = 'b'"
#define ROWS(format, properties)                                                                       \
    "CREATE TABLE IF NOT EXISTS t USING " format " PARTITIONED BY (p) TBLPROPERTIES (" properties ") " \
    "AS SELECT id, 2L AS v, id % 2 AS p FROM range(4)"
#define APPEND "INSERT INTO t VALUES (4, 2, 0), (5, 1, 1)"
#define OVERWRITE "INSERT OVERWRITE t VALUES (4, 2, 0), (5, 1, 1)"
#define MERGE                                                                                 \
    "MERGE INTO t USING (SELECT id, 5L AS v, id % 2 AS p FROM range(3, 5)) s ON t.id = s.id " \
    "WHEN MATCHED THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
#define SUM_AND_FILES \
    "SELECT sum(id * v + p) + 1000 * count(DISTINCT file) FROM (SELECT *, input_file_name() AS file FROM t)"

/* `with_upkeep`: properties by which a commit tidies the log. `with_masks`: those by which a MERGE rewrites no file. */
#define WRITES_OF(format, with_upkeep, with_masks)                                                         \
    {format "-create", {NULL}, ROWS(format, NOTHING), TRIAL_NO_TABLE, 14},                                 \
        {format "-append", {ROWS(format, with_upkeep), "INSERT INTO t VALUES (0, 0, 0)"}, APPEND, 14, 28}, \
        {format "-overwrite", {ROWS(format, NOTHING)}, "INSERT OVERWRITE t VALUES (5, 1, 1)", 14, 6},      \
        {format "-merge", {ROWS(format, NOTHING)}, MERGE, 14, 43}, {                                       \
        format "-mask", {ROWS(format, with_masks)}, MERGE, 14, 43                                          \
    }

const struct scenario scenarios[] = {
    {"files-overwrite",
     {SOURCE, "CREATE TABLE t USING parquet PARTITIONED BY (p) AS SELECT id, 2L AS v, id % 2 + 2 AS p FROM range(4)"},
     "INSERT OVERWRITE t SELECT id, sum(v), p FROM s JOIN range(5) USING (id) GROUP BY id, p",
     22,
     44},
    {"files-create",
     {SOURCE},
     "CREATE TABLE IF NOT EXISTS t USING json OPTIONS (compression 'gzip') PARTITIONED BY (p) "
     "AS SELECT * FROM s ORDER BY v DESC",
     TRIAL_NO_TABLE,
     76},
    {"files-append",
     {"CREATE TABLE s USING json AS SELECT id FROM range(3)",
      "CREATE TABLE t USING csv AS SELECT 5L AS id, 2L AS v, 1L AS p"},
     "INSERT INTO t SELECT id, 3, 1 FROM s",
     11,
     23},
    {"files-view",
     {ROWS("parquet", NOTHING), "CREATE VIEW w AS SELECT 1L"},
     "CREATE OR REPLACE VIEW w AS SELECT 2L",
     1,
     2,
     "TABLE w"},
    {"files-truncate",
     {"CREATE TABLE t USING parquet AS SELECT 5L AS id, 2L AS v, 1L AS p"},
     "TRUNCATE TABLE t",
     11,
     0},
    WRITES_OF("delta", "'delta.checkpointInterval' = '1'",
              "'delta.enableDeletionVectors' = 'true', 'delta.enableChangeDataFeed' = 'true'"),
    {"delta-optimize", {ROWS("delta", NOTHING), APPEND}, "OPTIMIZE t ZORDER BY id", 4028, 2028, SUM_AND_FILES},
    {"delta-vacuum",
     {ROWS("delta", "'delta.deletedFileRetentionDuration' = 'interval 0 hours'"), OVERWRITE},
     "VACUUM t",
     14,
     14},
    WRITES_OF("iceberg",
              "'write.metadata.delete-after-commit.enabled' = 'true', "
              "'write.metadata.previous-versions-max' = '1'",
              "'write.merge.mode' = 'merge-on-read'"),
    {"iceberg-rewrite",
     {ROWS("iceberg", NOTHING), APPEND},
     "CALL here.system.rewrite_data_files('warehouse.t', options => map('rewrite-all', 'true'))",
     4028,
     2028,
     SUM_AND_FILES},
    {"iceberg-expire",
     {ROWS("iceberg", NOTHING), OVERWRITE},
     "CALL here.system.expire_snapshots('warehouse.t', TIMESTAMP '2200-01-01')",
     2014,
     1014,
     "SELECT sum(id * v + p) + 1000 * (SELECT count(*) FROM here.warehouse.t.snapshots) FROM t"},
    {"iceberg-orphans",
     {ROWS("iceberg", NOTHING), "INSERT OVERWRITE DIRECTORY 'warehouse/t/data/stray' USING json SELECT 1"},
     "CALL here.system.remove_orphan_files('warehouse.t')",
     14,
     14},
};

const size_t n_scenarios = SC_COUNTOF(scenarios);
