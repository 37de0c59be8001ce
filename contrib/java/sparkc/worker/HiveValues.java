package sparkc.worker;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.hive.common.type.HiveBaseChar;
import org.apache.hadoop.hive.common.type.HiveDecimal;
import org.apache.hadoop.hive.serde2.objectinspector.ListObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.MapObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.ObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.ObjectInspectorConverters;
import org.apache.hadoop.hive.serde2.objectinspector.PrimitiveObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.StructField;
import org.apache.hadoop.hive.serde2.objectinspector.StructObjectInspector;
import org.apache.hadoop.hive.serde2.objectinspector.primitive.PrimitiveObjectInspectorFactory;
import org.apache.hadoop.hive.serde2.typeinfo.PrimitiveTypeInfo;
import org.apache.hadoop.hive.serde2.typeinfo.TypeInfo;
import org.apache.hadoop.hive.serde2.typeinfo.TypeInfoUtils;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.IntegralType;
import org.apache.spark.sql.types.StringType;
import scala.jdk.javaapi.CollectionConverters;

/** Between the types and values of a Row and Hive's. */
final class HiveValues {
  private HiveValues() {}

  /** `constant` is the text of a literal, or null. */
  static ObjectInspector inspector(DataType type, String constant) {
    TypeInfo info = TypeInfoUtils.getTypeInfoFromTypeString(type.catalogString());
    if (constant == null || !(type instanceof StringType || type instanceof IntegralType)) {
      return TypeInfoUtils.getStandardJavaObjectInspectorFromTypeInfo(info);
    }
    Object value =
        ObjectInspectorConverters.getConverter(
                PrimitiveObjectInspectorFactory.javaStringObjectInspector,
                TypeInfoUtils.getStandardWritableObjectInspectorFromTypeInfo(info))
            .convert(constant);
    return PrimitiveObjectInspectorFactory.getPrimitiveWritableConstantObjectInspector(
        (PrimitiveTypeInfo) info, value);
  }

  static DataType typeOf(ObjectInspector inspector) {
    return DataType.fromDDL(
        inspector.getTypeName().replaceAll("\\b(var)?char\\(\\d+\\)", "string"));
  }

  static Object toHive(Object value) {
    if (value instanceof BigDecimal decimal) {
      return HiveDecimal.create(decimal);
    } else if (value instanceof LocalDate date) {
      return java.sql.Date.valueOf(date);
    } else if (value instanceof Instant instant) {
      return java.sql.Timestamp.from(instant);
    } else if (value instanceof Row row) {
      return toHive(row.toSeq());
    } else if (value instanceof scala.collection.Map<?, ?> map) {
      Map<Object, Object> entries = new LinkedHashMap<>();
      CollectionConverters.asJava(map).forEach((k, v) -> entries.put(toHive(k), toHive(v)));
      return entries;
    } else if (value instanceof scala.collection.Seq<?> sequence) {
      List<Object> elements = new ArrayList<>();
      CollectionConverters.asJava(sequence).forEach(element -> elements.add(toHive(element)));
      return elements;
    }
    return value;
  }

  private static Object fromPrimitive(Object value) {
    if (value instanceof HiveDecimal decimal) {
      return decimal.bigDecimalValue();
    }
    return value instanceof HiveBaseChar text ? text.getValue() : value;
  }

  static Object fromHive(Object value, ObjectInspector inspector) {
    List<Object> parts = new ArrayList<>();
    if (value == null) {
      return null;
    } else if (inspector instanceof ListObjectInspector list) {
      list.getList(value)
          .forEach(x -> parts.add(fromHive(x, list.getListElementObjectInspector())));
      return CollectionConverters.asScala(parts);
    } else if (inspector instanceof MapObjectInspector map) {
      Map<Object, Object> entries = new LinkedHashMap<>();
      for (Map.Entry<?, ?> entry : map.getMap(value).entrySet()) {
        entries.put(
            fromHive(entry.getKey(), map.getMapKeyObjectInspector()),
            fromHive(entry.getValue(), map.getMapValueObjectInspector()));
      }
      return CollectionConverters.asScala(entries);
    } else if (inspector instanceof StructObjectInspector struct) {
      for (StructField field : struct.getAllStructFieldRefs()) {
        parts.add(
            fromHive(struct.getStructFieldData(value, field), field.getFieldObjectInspector()));
      }
      return RowFactory.create(parts.toArray());
    }
    return fromPrimitive(((PrimitiveObjectInspector) inspector).getPrimitiveJavaObject(value));
  }
}
