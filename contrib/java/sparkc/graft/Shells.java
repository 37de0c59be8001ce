package sparkc.graft;

import java.lang.reflect.Constructor;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.xbean.asm9.ClassReader;
import org.apache.xbean.asm9.ClassVisitor;
import org.apache.xbean.asm9.ClassWriter;
import org.apache.xbean.asm9.FieldVisitor;
import org.apache.xbean.asm9.MethodVisitor;
import org.apache.xbean.asm9.Opcodes;
import org.apache.xbean.asm9.Type;
import org.apache.xbean.asm9.commons.GeneratorAdapter;
import org.apache.xbean.asm9.commons.Method;
import sparkc.shared.Members;

/**
 * Libraries cast sessions and Datasets to the classes of sql.classic. So each of those becomes an
 * empty shell between the API's class and the Connect client's. Its methods that the API has too
 * call those, and the others are left to be replaced or refused.
 */
final class Shells {
  private static final String CLASSIC = "org/apache/spark/sql/classic/";
  private static final String CONNECT = "org/apache/spark/sql/connect/";
  private static final String CONSTRUCTOR = "<init>";
  private static final List<String> NAMES =
      List.of(
          "Catalog",
          "DataFrameNaFunctions",
          "DataFrameReader",
          "DataFrameStatFunctions",
          "DataFrameWriter",
          "DataFrameWriterV2",
          "DataStreamReader",
          "DataStreamWriter",
          "Dataset",
          "KeyValueGroupedDataset",
          "MergeIntoWriter",
          "RelationalGroupedDataset",
          "RuntimeConfig",
          "SQLContext",
          "SparkSession",
          "StreamingQuery",
          "StreamingQueryManager",
          "TableValuedFunction",
          "UDFRegistration");

  private Shells() {}

  static List<String> classes() {
    return NAMES.stream()
        .flatMap(name -> Stream.of(CLASSIC + name, CONNECT + name))
        .map(name -> name.replace('/', '.'))
        .toList();
  }

  static boolean isShell(String name) {
    return name.startsWith(CLASSIC) && NAMES.contains(name.substring(CLASSIC.length()));
  }

  private static String withoutResult(String name, String descriptor) {
    return name + descriptor.substring(0, descriptor.indexOf(')'));
  }

  private static final class Emptier extends ClassVisitor {
    final Set<Method> complete = new HashSet<>();
    private final Set<Method> inherited = new HashSet<>();
    private final Map<String, Method> ofApi = new HashMap<>();
    private Class<?> api;

    Emptier(ClassVisitor to) {
      super(Opcodes.ASM9, to);
    }

    private void inherit(Class<?> type) {
      List<java.lang.reflect.Method> all = new ArrayList<>(List.of(type.getMethods()));
      all.addAll(List.of(type.getDeclaredMethods()));
      all.removeIf(each -> (each.getModifiers() & (Modifier.STATIC | Modifier.PRIVATE)) != 0);
      for (java.lang.reflect.Method each : all) {
        Method method = Method.getMethod(each);
        if (type == api) {
          ofApi.put(withoutResult(method.getName(), method.getDescriptor()), method);
        }
        if (type == api || each.isDefault()) {
          inherited.add(method);
        }
      }
    }

    @Override
    public void visit(
        int version, int access, String name, String signature, String parent, String[] traits) {
      boolean isTrait = (access & Opcodes.ACC_INTERFACE) != 0;
      api = Members.find((isTrait ? traits[0] : parent).replace('/', '.'));
      inherit(api);
      Stream.of(traits).forEach(trait -> inherit(Members.find(trait.replace('/', '.'))));
      super.visit(version, access & ~Opcodes.ACC_FINAL, name, signature, parent, traits);
      for (Constructor<?> constructor : api.getConstructors()) {
        Method own = Method.getMethod(constructor);
        GeneratorAdapter body = begin(own);
        body.invokeConstructor(Type.getType(api), own);
        body.returnValue();
        body.endMethod();
        inherited.add(own);
      }
    }

    private GeneratorAdapter begin(Method method) {
      GeneratorAdapter body = new GeneratorAdapter(Opcodes.ACC_PUBLIC, method, null, null, cv);
      body.loadThis();
      body.loadArgs();
      complete.add(method);
      return body;
    }

    @Override
    public FieldVisitor visitField(int access, String name, String type, String generic, Object v) {
      return null;
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] thrown) {
      Method method = new Method(name, descriptor);
      Method same = ofApi.get(withoutResult(name, descriptor));
      String result = method.getReturnType().getInternalName();
      if ((access & Opcodes.ACC_PUBLIC) == 0 || name.startsWith("$anonfun$")) {
        return null;
      } else if ((access & Opcodes.ACC_STATIC) != 0) { // it calls the companion
        complete.add(method);
      } else if (inherited.contains(method)) {
        return null;
      } else if (same != null && (!result.startsWith(CLASSIC) || isShell(result))) {
        GeneratorAdapter body = begin(method);
        if (api.isInterface()) {
          body.invokeInterface(Type.getType(api), same);
        } else {
          body.invokeVirtual(Type.getType(api), same);
        }
        body.checkCast(method.getReturnType());
        body.returnValue();
        body.endMethod();
        return null;
      }
      int open = access & ~(Opcodes.ACC_FINAL | Opcodes.ACC_BRIDGE);
      return super.visitMethod(open, name, descriptor, signature, thrown);
    }
  }

  /** Makes a class of the client extend its shell. */
  private static final class Adopter extends ClassVisitor {
    private final String shell;
    private String api;

    Adopter(ClassVisitor to, String shell) {
      super(Opcodes.ASM9, to);
      this.shell = shell;
    }

    @Override
    public void visit(
        int version, int access, String name, String signature, String parent, String[] traits) {
      if ((access & Opcodes.ACC_INTERFACE) != 0) {
        super.visit(version, access, name, null, parent, new String[] {shell});
        return;
      }
      api = parent;
      String generic = signature == null ? null : signature.replace("L" + parent, "L" + shell);
      super.visit(version, access, name, generic, shell, traits);
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String name, String descriptor, String signature, String[] thrown) {
      MethodVisitor body = super.visitMethod(access, name, descriptor, signature, thrown);
      return !name.equals(CONSTRUCTOR)
          ? body
          : new MethodVisitor(Opcodes.ASM9, body) {
            @Override
            public void visitMethodInsn(
                int code, String owner, String called, String type, boolean isOfInterface) {
              boolean isParents = owner.equals(Adopter.this.api) && called.equals(CONSTRUCTOR);
              super.visitMethodInsn(code, isParents ? shell : owner, called, type, isOfInterface);
            }
          };
    }
  }

  /**
   * Null if the class is not one of `classes`. Adds the methods of a shell that need no other body
   * to `complete`.
   */
  static ClassReader convert(ClassReader original, Set<Method> complete) {
    String name = original.getClassName();
    String shell = name.replace(CONNECT, CLASSIC);
    if (!isShell(shell)) {
      return null;
    }
    ClassWriter writer = new ClassWriter(ClassWriter.COMPUTE_MAXS);
    if (name.equals(shell)) {
      Emptier emptier = new Emptier(writer);
      original.accept(emptier, 0);
      complete.addAll(emptier.complete);
    } else {
      original.accept(new Adopter(writer, shell), 0);
    }
    return new ClassReader(writer.toByteArray());
  }
}
