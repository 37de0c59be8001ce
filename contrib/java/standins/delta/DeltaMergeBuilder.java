package io.delta.tables;

import java.util.Map;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;

/** It never changes: each clause makes another builder. */
public class DeltaMergeBuilder {
  // The fields of Merge and of Action in delta.proto.
  static final int MATCHED = 4;
  static final int NOT_MATCHED = 5;
  static final int NOT_MATCHED_BY_SOURCE = 6;
  static final int DELETE = 2;
  static final int UPDATE = 3;
  static final int UPDATE_ALL = 4;
  static final int INSERT = 5;
  static final int INSERT_ALL = 6;

  private final SparkSession session;
  private final Message merge;

  DeltaMergeBuilder(SparkSession session, Message merge) {
    this.session = session;
    this.merge = merge;
  }

  /** The start of a clause. `condition` may be null. */
  record When(DeltaMergeBuilder builder, int rows, Column condition) {
    DeltaMergeBuilder then(int action, Map<String, ?> values) {
      Message clause = new Message().add(1, condition).add(action, new Message().assign(1, values));
      return new DeltaMergeBuilder(builder.session, builder.merge.copy().add(rows, clause));
    }
  }

  public DeltaMergeMatchedActionBuilder whenMatched() {
    return whenMatched((Column) null);
  }

  public DeltaMergeMatchedActionBuilder whenMatched(String condition) {
    return whenMatched(functions.expr(condition));
  }

  public DeltaMergeMatchedActionBuilder whenMatched(Column condition) {
    return new DeltaMergeMatchedActionBuilder(new When(this, MATCHED, condition));
  }

  public DeltaMergeNotMatchedActionBuilder whenNotMatched() {
    return whenNotMatched((Column) null);
  }

  public DeltaMergeNotMatchedActionBuilder whenNotMatched(String condition) {
    return whenNotMatched(functions.expr(condition));
  }

  public DeltaMergeNotMatchedActionBuilder whenNotMatched(Column condition) {
    return new DeltaMergeNotMatchedActionBuilder(new When(this, NOT_MATCHED, condition));
  }

  public DeltaMergeNotMatchedBySourceActionBuilder whenNotMatchedBySource() {
    return whenNotMatchedBySource((Column) null);
  }

  public DeltaMergeNotMatchedBySourceActionBuilder whenNotMatchedBySource(String condition) {
    return whenNotMatchedBySource(functions.expr(condition));
  }

  public DeltaMergeNotMatchedBySourceActionBuilder whenNotMatchedBySource(Column condition) {
    return new DeltaMergeNotMatchedBySourceActionBuilder(
        new When(this, NOT_MATCHED_BY_SOURCE, condition));
  }

  public DeltaMergeBuilder withSchemaEvolution() {
    return new DeltaMergeBuilder(session, merge.copy().add(7, true));
  }

  public Dataset<Row> execute() {
    return merge.act(session, Kinds.MERGE);
  }
}
