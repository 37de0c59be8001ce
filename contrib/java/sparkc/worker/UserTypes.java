package sparkc.worker;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.UserDefinedType;
import org.apache.spark.sql.util.ArrowUtils;
import org.sparkproject.org.apache.arrow.vector.types.pojo.Field;
import org.sparkproject.org.apache.arrow.vector.types.pojo.FieldType;

/**
 * Arrow has only the type that stores a user-defined one, such as a vector. A function without an
 * encoder must still get the objects, so the declared type goes into the metadata of Arrow's field.
 */
final class UserTypes {
  private static final String KEY = "sparkc.declaredType";

  private UserTypes() {}

  /** `schema` is the JSON of the same columns. It is slow to parse, and seldom needed. */
  static List<Field> declare(List<Field> fields, String schema) {
    return schema.contains("\"udt\"") ? declareChildren(fields, DataType.fromJson(schema)) : fields;
  }

  static DataType typeOf(Field field) {
    return restore(field, ArrowUtils.fromArrowField(field));
  }

  private static DataType restore(Field field, DataType stored) {
    List<Field> children = field.getChildren();
    if (field.getMetadata().containsKey(KEY)) {
      return DataType.fromJson(field.getMetadata().get(KEY));
    } else if (stored instanceof ArrayType array) {
      return new ArrayType(restore(children.get(0), array.elementType()), array.containsNull());
    } else if (stored instanceof MapType map) {
      List<Field> entry = children.get(0).getChildren();
      return new MapType(
          restore(entry.get(0), map.keyType()),
          restore(entry.get(1), map.valueType()),
          map.valueContainsNull());
    } else if (stored instanceof StructType struct) {
      StructField[] fields = struct.fields().clone();
      for (int i = 0; i < fields.length; i++) {
        StructField f = fields[i];
        fields[i] =
            f.copy(f.name(), restore(children.get(i), f.dataType()), f.nullable(), f.metadata());
      }
      return new StructType(fields);
    }
    return stored;
  }

  /** Python's types have no class here. */
  private static boolean hasUserClass(DataType type) {
    return type instanceof UserDefinedType<?> own && own.userClass() != null;
  }

  private static Field declare(Field field, DataType type) {
    if (!hasUserClass(type)) {
      return new Field(
          field.getName(), field.getFieldType(), declareChildren(field.getChildren(), type));
    }
    var marked = new FieldType(field.isNullable(), field.getType(), null, Map.of(KEY, type.json()));
    return new Field(field.getName(), marked, field.getChildren());
  }

  private static List<Field> declareChildren(List<Field> children, DataType parent) {
    List<DataType> types = childrenOf(parent);
    List<Field> declared = new ArrayList<>(children);
    for (int i = 0; i < types.size(); i++) {
      declared.set(i, declare(children.get(i), types.get(i)));
    }
    return declared;
  }

  /** As Arrow nests them. */
  private static List<DataType> childrenOf(DataType type) {
    if (type instanceof StructType struct) {
      return Arrays.stream(struct.fields()).map(StructField::dataType).toList();
    } else if (type instanceof MapType map) {
      return List.of(new StructType().add("key", map.keyType()).add("value", map.valueType()));
    }
    return type instanceof ArrayType array ? List.of(array.elementType()) : List.of();
  }
}
