import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.Serializable;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.SparkThrowable;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.*;
import org.apache.spark.sql.catalyst.plans.logical.*;
import org.apache.spark.sql.classic.Dataset;
import org.apache.spark.sql.types.*;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Spark's side of answers.py: a request and an answer are each one line of JSON.
 *
 * <p>A scalar call is analyzed, optimized and compiled as in a job, but then applied to one row at
 * a time. So each row has its own error, and no job is scheduled.
 */
public class ValuesOracle {
  static final SparkSession spark = SparkSession.builder().getOrCreate();
  // After these errors, a cached pattern or a half-built map or document would change the next
  // row's value.
  static final Pattern LEAVES_STATE = Pattern.compile("PATTERN|MAP_KEY|LEGACY|^!$");
  static InternalRow[] rows;
  static Dataset<Row> edges;

  static Dataset<Row> sql(String text) {
    return (Dataset<Row>) spark.sql(text);
  }

  /** Makes the view `edges` of only these columns, since planning takes time for each. */
  static void narrow(JsonNode names) {
    List<Attribute> kept = new ArrayList<>();
    List<Integer> positions = new ArrayList<>();
    for (JsonNode name : names) {
      positions.add(edges.schema().fieldIndex(name.asText()));
      kept.add(edges.logicalPlan().output().apply(edges.schema().fieldIndex(name.asText())));
    }
    List<InternalRow> data = new ArrayList<>();
    for (InternalRow row : rows)
      data.add(
          new GenericInternalRow(
              positions.stream()
                  .map(i -> row.get(i, edges.schema().apply(i).dataType()))
                  .toArray()));
    LocalRelation table =
        new LocalRelation(
            CollectionConverters.asScala(kept).toList(),
            CollectionConverters.asScala(data).toList(),
            false,
            scala.Option.empty());
    Dataset.ofRows(edges.sparkSession(), table).createOrReplaceTempView("edges");
  }

  static String errorOf(Throwable thrown) {
    for (Throwable e = thrown; e != null; e = e.getCause())
      if (e instanceof SparkThrowable s && s.getCondition() != null) return "!" + s.getCondition();
    return "!";
  }

  static String textOf(byte[] value) {
    return value == null ? null : "=" + new String(value, StandardCharsets.ISO_8859_1);
  }

  static String nullability(boolean isNullable, DataType type) {
    StringBuilder flags = new StringBuilder(isNullable ? "?" : "!");
    if (type instanceof ArrayType a) flags.append(nullability(a.containsNull(), a.elementType()));
    if (type instanceof MapType m) flags.append(nullability(m.valueContainsNull(), m.valueType()));
    if (type instanceof StructType s)
      for (StructField f : s.fields()) flags.append(nullability(f.nullable(), f.dataType()));
    return flags.toString();
  }

  static String nullability(Dataset<Row> query) {
    return nullability(query.schema().apply(1).nullable(), query.schema().apply(1).dataType());
  }

  static UnsafeProjection projectionOf(Project p) {
    UnsafeProjection projection =
        UnsafeProjection.create(
            CollectionConverters.asScala(
                    CollectionConverters.asJava(p.projectList()).stream()
                        .map(e -> (Expression) e)
                        .toList())
                .toList(),
            p.child().output());
    projection.initialize(0);
    return projection;
  }

  static Function<InternalRow, InternalRow> compile(LogicalPlan plan) {
    return plan instanceof LocalRelation
        ? row -> row
        : compile(((Project) plan).child()).andThen(projectionOf((Project) plan)::apply);
  }

  static List<String> eachRow(LogicalPlan plan, JsonNode wanted) {
    Function<InternalRow, InternalRow> call = compile(plan);
    LocalRelation table = (LocalRelation) plan.collectLeaves().head();
    List<String> values = new ArrayList<>();
    for (JsonNode id : wanted) {
      try {
        values.add(textOf(call.apply(table.data().apply(id.asInt())).getBinary(1)));
      } catch (Exception | AssertionError e) {
        values.add(errorOf(e));
        if (LEAVES_STATE.matcher(errorOf(e)).find())
          call = compile((LogicalPlan) SerializationUtils.clone((Serializable) plan));
      }
    }
    return values;
  }

  static List<String> allRows(Dataset<Row> query) {
    List<Row> found = new ArrayList<>(query.collectAsList());
    found.sort(Comparator.comparingLong(row -> row.getLong(0)));
    return found.stream().map(row -> textOf((byte[]) row.get(1))).toList();
  }

  static void answer(JsonNode request, Map<String, Object> answer) {
    Dataset<Row> query = sql(request.get("query").asText());
    DataType type = query.schema().apply(1).dataType();
    answer.put("type", type.catalogString());
    answer.put("nullable", nullability(query));
    if (request.has("withoutNulls"))
      answer.put(
          "nullable",
          nullability(query) + " " + nullability(sql(request.get("withoutNulls").asText())));
    query =
        query.selectExpr(
            "id", request.get(type instanceof TimestampType ? "instant" : "text").asText());
    answer.put(
        "values",
        request.has("rows")
            ? eachRow(query.queryExecution().optimizedPlan(), request.get("rows"))
            : allRows(query));
  }

  public static void main(String[] arguments) throws Exception {
    ObjectMapper json = new ObjectMapper();
    BufferedReader input =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    edges = sql(json.readTree(input.readLine()).asText());
    rows = edges.queryExecution().executedPlan().executeCollect();
    for (String line; (line = input.readLine()) != null; ) {
      JsonNode request = json.readTree(line);
      for (var setting : request.get("settings").properties())
        spark.conf().set(setting.getKey(), setting.getValue().asText());
      if (request.has("columns")) narrow(request.get("columns"));
      Map<String, Object> answer = new LinkedHashMap<>();
      try {
        answer(request, answer);
      } catch (Exception | AssertionError e) {
        answer.put("error", errorOf(e));
      }
      System.out.write(json.writeValueAsBytes(answer));
      System.out.println();
    }
    spark.stop();
  }
}
