package sparkc.connector;

import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.catalyst.CatalystTypeConverters;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import scala.Function1;
import scala.jdk.javaapi.CollectionConverters;

/** Between Catalyst's rows and types, and those that programs see. */
public final class Conversion {
  private Conversion() {}

  /** Apart from nullability, metadata and the lengths of strings. */
  static boolean isSame(DataType first, DataType second) {
    return first.equals(second)
        || CharVarcharUtils.replaceCharVarcharWithString(first)
            .catalogString()
            .equals(CharVarcharUtils.replaceCharVarcharWithString(second).catalogString());
  }

  /** The ordinal of a column of the query among those that a connector has now. */
  static int find(StructType schema, StructField wanted) {
    var ordinal = schema.getFieldIndex(wanted.name());
    if (ordinal.isEmpty()
        || !isSame(schema.apply((int) ordinal.get()).dataType(), wanted.dataType())) {
      throw new IllegalStateException(
          "The query reads the column "
              + wanted.toDDL()
              + ", but the data source has "
              + schema.catalogString()
              + ". Load it again.");
    }
    return (int) ordinal.get();
  }

  /**
   * Only the fields at `ordinals` are set. A Row may be longer than its schema. The result is
   * reused.
   */
  static Function<Object, InternalRow> toInternal(StructType schema, int[] ordinals) {
    List<Function1<Object, Object>> converters =
        IntStream.of(ordinals)
            .mapToObj(
                i ->
                    CatalystTypeConverters.createToCatalystConverter(
                        CharVarcharUtils.replaceCharVarcharWithString(schema.apply(i).dataType())))
            .toList();
    InternalRow result = new GenericInternalRow(schema.length());
    return row -> {
      for (int i = 0; i < ordinals.length; i++) {
        result.update(ordinals[i], converters.get(i).apply(((Row) row).get(ordinals[i])));
      }
      return result;
    };
  }

  /** QueryExecution.toRdd. */
  public static RDD<InternalRow> toInternal(RDD<Row> rows, StructType schema) {
    return rows.toJavaRDD()
        .mapPartitions(
            part -> {
              var convert = toInternal(schema, IntStream.range(0, schema.length()).toArray());
              return CollectionConverters.asJava(
                  CollectionConverters.asScala(part).map(convert::apply));
            })
        .rdd();
  }

  /** SparkSession.internalCreateDataFrame. */
  public static RDD<Row> toRows(RDD<?> rows, StructType schema) {
    return toRows(rows, schema, IntStream.range(0, schema.length()).toArray(), false);
  }

  /** The fields at `ordinals`, and then a null. */
  @SuppressWarnings("unchecked")
  static RDD<Row> toRows(RDD<?> rows, StructType schema, int[] ordinals, boolean areRows) {
    return ((RDD<Object>) rows)
        .toJavaRDD()
        .mapPartitions(
            part -> {
              Function<Object, InternalRow> internal =
                  areRows ? toInternal(schema, ordinals) : InternalRow.class::cast;
              List<DataType> types =
                  IntStream.of(ordinals)
                      .mapToObj(
                          i ->
                              CharVarcharUtils.replaceCharVarcharWithString(
                                  schema.apply(i).dataType()))
                      .toList();
              var converters =
                  types.stream().map(CatalystTypeConverters::createToScalaConverter).toList();
              return CollectionConverters.asJava(
                  CollectionConverters.asScala(part)
                      .map(
                          given -> {
                            InternalRow row = internal.apply(given);
                            Object[] values = new Object[ordinals.length + 1];
                            for (int i = 0; i < ordinals.length; i++) {
                              values[i] =
                                  row.isNullAt(ordinals[i])
                                      ? null
                                      : converters.get(i).apply(row.get(ordinals[i], types.get(i)));
                            }
                            return RowFactory.create(values);
                          }));
            })
        .rdd();
  }
}
