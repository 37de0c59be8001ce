package sparkc.rdd;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.apache.spark.connect.proto.CommonInlineUserDefinedFunction;
import org.apache.spark.connect.proto.DataType;
import org.apache.spark.connect.proto.Expression;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.connect.proto.SetOperation;
import org.sparkproject.com.google.protobuf.ByteString;
import org.sparkproject.com.google.protobuf.CodedOutputStream;
import sparkc.driver.Session;
import sparkc.worker.Work;

/** The queries that stages are made of, as those of Python's RDDs are (sparkc/rdd/plans.py). */
public final class Plans {
  static final DataType ROWS = type(Rows.SCHEMA);

  /** A partition of the engine costs about a millisecond, so many tasks share one. */
  private static final int PARTITIONS_MIN = 256;

  private static final int PARTITIONS_PER_CORE = 8;
  private static final int PARTITION_ID_FIELD = 22; // of Expression; Spark 4.0 does not know it

  private Plans() {}

  /** Of DDL or JSON. */
  public static DataType type(String text) {
    return DataType.newBuilder()
        .setUnparsed(DataType.Unparsed.newBuilder().setDataTypeString(text))
        .build();
  }

  static Relation.Builder relation() {
    Relation.Builder relation = Relation.newBuilder();
    relation.getCommonBuilder().setPlanId(Session.nextPlanId());
    return relation;
  }

  static Relation reference(String id) {
    Relation.Builder relation = relation();
    relation.getCachedRemoteRelationBuilder().setRelationId(id);
    return relation.build();
  }

  private static Expression sql(String text) {
    return Expression.newBuilder()
        .setExpressionString(Expression.ExpressionString.newBuilder().setExpression(text))
        .build();
  }

  static Relation select(Relation input, String... columns) {
    Relation.Builder relation = relation();
    for (String column : columns) {
      relation.getProjectBuilder().addExpressions(sql(column));
    }
    relation.getProjectBuilder().setInput(input);
    return relation.build();
  }

  static Relation distinct(Relation input) {
    Relation.Builder relation = relation();
    relation.getDeduplicateBuilder().setInput(input).setAllColumnsAsKeys(true);
    return relation.build();
  }

  private static Relation where(Relation input, String condition) {
    Relation.Builder relation = relation();
    relation.getFilterBuilder().setInput(input).setCondition(sql(condition));
    return relation.build();
  }

  private static Relation union(List<Relation> inputs) {
    if (inputs.size() == 1) {
      return inputs.get(0);
    }
    Relation.Builder relation = relation();
    relation
        .getSetOpBuilder()
        .setSetOpType(SetOperation.SetOpType.SET_OP_TYPE_UNION)
        .setIsAll(true)
        .setLeftInput(union(inputs.subList(0, inputs.size() / 2)))
        .setRightInput(union(inputs.subList(inputs.size() / 2, inputs.size())));
    return relation.build();
  }

  private static ByteString field(int number, ByteString value) throws IOException {
    ByteString.Output bytes = ByteString.newOutput();
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeBytes(number, value);
    out.flush();
    return bytes.toByteString();
  }

  private static Expression partitionId(String text) {
    try {
      return Expression.parseFrom(field(PARTITION_ID_FIELD, field(1, sql(text).toByteString())));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** Brings the rows together by `order[0]`, which is below `count`, and sorts them. */
  static Relation arrange(Relation input, int count, int cores, String... order) {
    int fewer = Math.min(count, Math.max(PARTITIONS_MIN, PARTITIONS_PER_CORE * cores));
    String id = "CAST(" + order[0] + " * " + fewer + "L DIV " + count + " AS INT)";
    Relation.Builder partitioned = relation();
    partitioned
        .getRepartitionByExpressionBuilder()
        .setInput(input)
        .setNumPartitions(fewer)
        .addPartitionExprs(partitionId(id));
    Relation.Builder sorted = relation();
    sorted.getSortBuilder().setInput(partitioned).setIsGlobal(false);
    for (String column : order) {
      sorted
          .getSortBuilder()
          .addOrderBuilder()
          .setChild(sql(column))
          .setDirection(Expression.SortOrder.SortDirection.SORT_DIRECTION_ASCENDING)
          .setNullOrdering(Expression.SortOrder.NullOrdering.SORT_NULLS_FIRST);
    }
    return sorted.build();
  }

  static Relation apply(Relation input, Work work, DataType results) {
    Relation.Builder relation = relation();
    CommonInlineUserDefinedFunction.Builder function =
        relation.getMapPartitionsBuilder().setInput(input).getFuncBuilder().setDeterministic(true);
    function
        .getScalarScalaUdfBuilder()
        .setPayload(ByteString.copyFrom(work.toPayload()))
        .setOutputType(results)
        .setNullable(true);
    return relation.build();
  }

  // ---- the input of a stage ----

  /** Do adjacent partitions go to adjacent tasks, one to each? */
  private static boolean isShifted(Walk.Route route) {
    int part = route.tasks().firstKey();
    int task = route.tasks().firstEntry().getValue().get(0);
    for (Map.Entry<Integer, List<Integer>> each : route.tasks().entrySet()) {
      if (each.getKey() != part++ || !each.getValue().equals(List.of(task++))) {
        return false;
      }
    }
    return true;
  }

  private static String tasksOf(Walk.Route route) {
    int first = route.tasks().firstKey();
    if (isShifted(route)) {
      return "part + " + (route.tasks().get(first).get(0) - first);
    }
    StringJoiner table = new StringJoiner(",", "[", "]");
    for (int part = first; part <= route.tasks().lastKey(); part++) {
      table.add(route.tasks().getOrDefault(part, List.of()).toString());
    }
    return "explode(get(from_json('" + table + "', 'array<array<int>>'), part - " + first + "))";
  }

  private static Relation routed(Walk.Route route) {
    String wanted = "part BETWEEN " + route.tasks().firstKey() + " AND " + route.tasks().lastKey();
    return select(
        where(route.kept().relation(), wanted),
        tasksOf(route) + " AS task",
        route.input() + " AS input",
        "part",
        "source",
        "seq",
        "data");
  }

  private static Relation markers(int tasks) {
    Relation.Builder range = relation();
    range.getRangeBuilder().setStart(0).setEnd(tasks).setStep(1).setNumPartitions(1);
    return select(
        range.build(),
        "CAST(id AS INT) AS task",
        Inputs.MARKER + " AS input",
        "0 AS part",
        "0 AS source",
        "0L AS seq",
        "CAST(NULL AS BINARY) AS data");
  }

  /** Tasks that each read one persisted partition run where that lies. Others take a shuffle. */
  static Relation input(Collection<Walk.Route> routes, int tasks, int cores) {
    String[] columns = Stage.INPUT.toArray(String[]::new);
    Walk.Route only = routes.size() == 1 ? routes.iterator().next() : null;
    if (only != null
        && Inputs.persistedOf(only.input()) >= 0
        && only.tasks().size() == tasks
        && isShifted(only)) {
      return select(routed(only), columns);
    }
    List<Relation> all = new ArrayList<>(List.of(markers(tasks)));
    routes.forEach(route -> all.add(routed(route)));
    return select(
        arrange(union(all), tasks, cores, "task", "input", "part", "source", "seq"), columns);
  }
}
