package sparkc.shared;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;

/** Private members of Spark's classes. A release that lacks one gives an IllegalStateException. */
public final class Members {
  private Members() {}

  /** Scala puts the name of the class before that of a field which other classes use. */
  public static Field field(Class<?> type, String name) {
    for (Field field : type.getDeclaredFields()) {
      if (field.getName().equals(name) || field.getName().endsWith("$$" + name)) {
        field.setAccessible(true);
        return field;
      }
    }
    throw new IllegalStateException("In these jars, " + type.getName() + " lacks " + name + ".");
  }

  public static Object get(Field field, Object instance) {
    try {
      return field.get(instance);
    } catch (IllegalAccessException error) {
      throw new IllegalStateException(error);
    }
  }

  static void put(Field field, Object instance, Object value) {
    try {
      field.set(instance, value);
    } catch (IllegalAccessException error) {
      throw new IllegalStateException(error);
    }
  }

  /** `pairs` are names and values of fields that the instance's own class declares. */
  public static <T> T set(T instance, Object... pairs) {
    for (int i = 0; i < pairs.length; i += 2) {
      put(field(instance.getClass(), (String) pairs[i]), instance, pairs[i + 1]);
    }
    return instance;
  }

  /** An instance whose constructor has not run, since that would start a part of Spark's engine. */
  public static <T> T blank(Class<T> type) {
    try {
      Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
      Object constructor =
          factory
              .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
              .invoke(
                  factory.getMethod("getReflectionFactory").invoke(null),
                  type,
                  Object.class.getConstructor());
      return type.cast(((Constructor<?>) constructor).newInstance());
    } catch (ReflectiveOperationException error) {
      throw new IllegalStateException("Cannot make a " + type.getName() + ".", error);
    }
  }
}
