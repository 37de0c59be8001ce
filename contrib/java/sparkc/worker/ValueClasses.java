package sparkc.worker;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;
import sparkc.shared.Members;

/**
 * Fields of a case class whose type extends AnyVal. Their encoder is that of the value inside, but
 * the client reads them with productElement, which boxes them. Only its code tells which they are.
 */
final class ValueClasses {
  /** The one field of each class that productElement makes. */
  private static final ClassValue<Map<Class<?>, Field>> BOXES =
      new ClassValue<>() {
        @Override
        protected Map<Class<?>, Field> computeValue(Class<?> type) {
          return type.getName().startsWith("scala.") ? Map.of() : Finder.boxesOf(type);
        }
      };

  private static final class Finder extends ClassVisitor {
    private final Map<Class<?>, Field> boxes = new HashMap<>();
    private final ClassLoader loader;

    private Finder(ClassLoader loader) {
      super(Opcodes.ASM9);
      this.loader = loader;
    }

    static Map<Class<?>, Field> boxesOf(Class<?> type) {
      Finder finder = new Finder(type.getClassLoader());
      String name = "/" + type.getName().replace('.', '/') + ".class";
      try (InputStream code = type.getResourceAsStream(name)) {
        if (code != null) {
          new ClassReader(code).accept(finder, ClassReader.SKIP_DEBUG);
        }
      } catch (IOException error) {
        throw new java.io.UncheckedIOException(error);
      }
      return finder.boxes;
    }

    private void add(String name) {
      try {
        Class<?> box = Class.forName(name.replace('/', '.'), false, loader);
        Arrays.stream(box.getDeclaredFields())
            .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
            .forEach(field -> boxes.put(box, field));
      } catch (ClassNotFoundException error) {
        throw new NoClassDefFoundError(name);
      }
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] thrown) {
      return !name.equals("productElement")
          ? null
          : new MethodVisitor(Opcodes.ASM9) {
            @Override
            public void visitTypeInsn(int opcode, String type) {
              if (opcode == Opcodes.NEW && !type.startsWith("java/")) {
                add(type);
              }
            }
          };
    }
  }

  private ValueClasses() {}

  /** For the elements of such a product, which are not null; null if it boxes none. */
  static UnaryOperator<Object> unboxing(Class<?> product) {
    Map<Class<?>, Field> boxes = BOXES.get(product);
    return boxes.isEmpty()
        ? null
        : value ->
            boxes.containsKey(value.getClass())
                ? Members.get(boxes.get(value.getClass()), value)
                : value;
  }
}
