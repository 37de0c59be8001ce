package sparkc.connector;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.CatalystTypeConverters;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.sources.AlwaysFalse;
import org.apache.spark.sql.sources.And;
import org.apache.spark.sql.sources.EqualNullSafe;
import org.apache.spark.sql.sources.EqualTo;
import org.apache.spark.sql.sources.Filter;
import org.apache.spark.sql.sources.GreaterThan;
import org.apache.spark.sql.sources.GreaterThanOrEqual;
import org.apache.spark.sql.sources.In;
import org.apache.spark.sql.sources.IsNotNull;
import org.apache.spark.sql.sources.IsNull;
import org.apache.spark.sql.sources.LessThan;
import org.apache.spark.sql.sources.LessThanOrEqual;
import org.apache.spark.sql.sources.Not;
import org.apache.spark.sql.sources.Or;
import org.apache.spark.sql.sources.StringContains;
import org.apache.spark.sql.sources.StringEndsWith;
import org.apache.spark.sql.sources.StringStartsWith;
import org.apache.spark.sql.types.ByteType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.FloatType;
import org.apache.spark.sql.types.IntegerType;
import org.apache.spark.sql.types.ShortType;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.UserDefinedType;
import sparkc.worker.Fields;

/** The filters of a scan (roles/driver/tables/hosted/filters.c) as Spark's. */
final class Filters {
  private static final Set<String> IMPLY_NOTHING =
      Set.of("IsNull", "IsNotNull", "EqualNullSafe", "In");

  /** Spark has no such filter. */
  private static final class Unknown extends Exception {
    private static final long serialVersionUID = 1;
  }

  private final StructType schema;
  private final boolean takesNested;
  private boolean isComplete = true;

  /** By its position in the query: a filter, after the IsNotNull that Spark would infer from it. */
  private final Map<Integer, List<Filter>> parts = new TreeMap<>();

  Filters(List<Fields> records, StructType schema, boolean takesNested) {
    this.schema = schema;
    this.takesNested = takesNested;
    for (Fields record : records) {
      try {
        Filter filter = filter(record);
        boolean impliesValue =
            record.number("nullable") != 0 && !IMPLY_NOTHING.contains(record.text("class"));
        parts.put(
            (int) record.number("position"),
            impliesValue ? List.of(new IsNotNull(attribute(record)), filter) : List.of(filter));
      } catch (Unknown unknown) {
        isComplete = false; // in a scan, the engine evaluates it
      }
    }
  }

  Filter[] offered() {
    return parts.values().stream().flatMap(List::stream).distinct().toArray(Filter[]::new);
  }

  /** For an overwrite, whose condition is false if it has no parts. Null if any is unknown. */
  Predicate[] exactly() {
    Stream<Filter> own =
        parts.isEmpty()
            ? Stream.of(new AlwaysFalse())
            : parts.values().stream().map(filters -> filters.get(filters.size() - 1));
    return isComplete ? own.map(Filter::toV2).toArray(Predicate[]::new) : null;
  }

  /**
   * `left` is what the connector leaves to the engine, in the form of `as`. It may have split some.
   */
  void noteApplied(Object[] left, Function<Filter, Object> as, Fields.Builder reply) {
    Set<Object> unhandled = new HashSet<>(Arrays.asList(left));
    if (!Stream.of(offered()).map(as).collect(Collectors.toSet()).containsAll(unhandled)) {
      return;
    }
    parts.forEach(
        (position, filters) -> {
          if (filters.stream().map(as).noneMatch(unhandled::contains)) {
            reply.put(
                "applied",
                ByteBuffer.allocate(Integer.BYTES)
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putInt(position)
                    .array());
          }
        });
  }

  // ---- operands ----

  private String attribute(Fields record) throws Unknown {
    List<String> path = record.texts("path");
    if (takesNested) {
      return path.stream().map(QuotingUtils::quoteIfNeeded).collect(Collectors.joining("."));
    }
    require(path.size() == 1 && !path.get(0).contains("."));
    return path.get(0);
  }

  private DataType typeOf(Fields record) throws Unknown {
    DataType type = schema;
    for (String name : record.texts("path")) {
      require(type instanceof StructType);
      type = ((StructType) type).apply(name).dataType();
    }
    require(!(type instanceof UserDefinedType));
    return type;
  }

  private static void require(boolean condition) throws Unknown {
    if (!condition) {
      throw new Unknown();
    }
  }

  private static Object integer(long value, DataType type) throws Unknown {
    Number narrow = value;
    if (type instanceof ByteType) {
      narrow = (byte) value;
    } else if (type instanceof ShortType) {
      narrow = (short) value;
    } else if (type instanceof IntegerType) {
      narrow = (int) value;
    }
    require(narrow.longValue() == value);
    return narrow;
  }

  /** The engine compares decimals of different types as they are. */
  private static BigDecimal decimal(ByteBuffer bytes, DataType type) throws Unknown {
    require(type instanceof DecimalType);
    byte[] unscaled =
        ByteBuffer.allocate(2 * Long.BYTES)
            .putLong(bytes.getLong(1 + Long.BYTES))
            .putLong(bytes.getLong(1))
            .array();
    BigDecimal given = new BigDecimal(new BigInteger(unscaled), bytes.get(0));
    BigDecimal scaled = given.setScale(((DecimalType) type).scale(), RoundingMode.DOWN);
    require(scaled.compareTo(given) == 0 && scaled.precision() <= ((DecimalType) type).precision());
    return scaled;
  }

  private static Object value(String kind, ByteBuffer field, DataType type) throws Unknown {
    ByteBuffer bytes = field.slice().order(ByteOrder.LITTLE_ENDIAN);
    String text = Fields.decode(bytes);
    require(!kind.equals("string") || StandardCharsets.UTF_8.encode(text).equals(bytes));
    return switch (kind) {
      case "null" -> null;
      case "boolean" -> !text.equals("0");
      case "integer" -> integer(Long.parseLong(text), type);
      case "double" ->
          type instanceof FloatType
              ? (Object) (float) bytes.getDouble()
              : (Object) bytes.getDouble();
      case "decimal" -> decimal(bytes, type);
      case "string" -> text;
      case "binary" -> Fields.copy(bytes);
      case "date" -> CatalystTypeConverters.convertToScala(Integer.valueOf(text), type);
      case "timestamp", "timestamp_ntz" ->
          CatalystTypeConverters.convertToScala(Long.valueOf(text), type);
      default -> throw new Unknown();
    };
  }

  // ---- filters ----

  private Filter comparison(Fields record) throws Unknown {
    String column = attribute(record);
    Fields constants = record.records("values").get(0);
    List<Object> values = new ArrayList<>();
    for (String kind : constants.keys()) {
      for (ByteBuffer constant : constants.all(kind)) {
        values.add(value(kind, constant, typeOf(record)));
      }
    }
    require(!values.contains(null)); // many connectors get NOT IN with a null wrong
    require(!record.text("class").startsWith("String") || values.get(0) instanceof String);
    return switch (record.text("class")) {
      case "EqualTo" -> new EqualTo(column, values.get(0));
      case "EqualNullSafe" -> new EqualNullSafe(column, values.get(0));
      case "LessThan" -> new LessThan(column, values.get(0));
      case "LessThanOrEqual" -> new LessThanOrEqual(column, values.get(0));
      case "GreaterThan" -> new GreaterThan(column, values.get(0));
      case "GreaterThanOrEqual" -> new GreaterThanOrEqual(column, values.get(0));
      case "In" -> new In(column, values.toArray());
      case "IsNull" -> new IsNull(column);
      case "IsNotNull" -> new IsNotNull(column);
      case "StringStartsWith" -> new StringStartsWith(column, (String) values.get(0));
      case "StringEndsWith" -> new StringEndsWith(column, (String) values.get(0));
      case "StringContains" -> new StringContains(column, (String) values.get(0));
      default -> throw new Unknown();
    };
  }

  /** Balanced, since connectors walk it recursively. */
  private Filter connective(boolean isAnd, List<Fields> operands) throws Unknown {
    if (operands.size() == 1) {
      return filter(operands.get(0));
    }
    int middle = (operands.size() + 1) / 2;
    Filter left = connective(isAnd, operands.subList(0, middle));
    Filter right = connective(isAnd, operands.subList(middle, operands.size()));
    return isAnd ? new And(left, right) : new Or(left, right);
  }

  private Filter filter(Fields record) throws Unknown {
    Filter filter =
        record.has("operand")
            ? connective(record.text("class").equals("And"), record.records("operand"))
            : comparison(record);
    return record.number("negated") != 0 ? new Not(filter) : filter;
  }
}
