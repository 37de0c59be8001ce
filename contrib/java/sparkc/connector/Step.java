package sparkc.connector;

import sparkc.worker.Fields;

/** enum sc_source_job (roles/driver/tables/hosted/hosted.h). */
enum Step {
  CREATE,
  PLAN_READ,
  READ,
  PLAN_WRITE,
  WRITE,
  COMMIT,
  ABORT,
  OFFER,
  PLAN_BATCH,
  COMMIT_OFFSET,
  PLAN_STREAM_WRITE,
  CHECK_SINK,
  SAVE,
  FIND_JDBC_TABLE,
  CATALOG,
  LOAD_TARGET,
  STOP,
  DATABASE;

  private static final int FIRST = 1100;

  static Step of(Fields record) {
    return values()[(int) record.number("type") - FIRST];
  }
}
