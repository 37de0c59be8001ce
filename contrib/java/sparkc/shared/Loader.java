package sparkc.shared;

import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.io.UncheckedIOException;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A session's classes on an executor. As in Spark, those of Spark and its libraries come first. */
public final class Loader extends URLClassLoader {
  static {
    registerAsParallelCapable();
  }

  private static final AtomicLong NUMBERS = new AtomicLong();

  /** Tells it from others without keeping it alive. */
  public final long number = NUMBERS.incrementAndGet();

  /** What lives as long as the session, by what it was made of. */
  public final Map<Object, Object> instances = new ConcurrentHashMap<>();

  /** The shell compiles classes into a loader of its own. */
  private static volatile ClassLoader ofProgram;

  /** In local mode, functions have the classes that the calling thread has, with their state. */
  public static void noteProgramsClasses() {
    ClassLoader own = Thread.currentThread().getContextClassLoader();
    if (own != ClassLoader.getSystemClassLoader() && !(own instanceof Loader)) {
      ofProgram = own;
    }
  }

  @Override
  protected Class<?> findClass(String name) throws ClassNotFoundException {
    ClassLoader program = ofProgram;
    try {
      return program == null ? super.findClass(name) : program.loadClass(name);
    } catch (ClassNotFoundException error) {
      return super.findClass(name);
    }
  }

  public Object deserialize(byte[] bytes) {
    return read(new ByteArrayInputStream(bytes), this);
  }

  /** One object of Java's serialization. It closes the stream. */
  public static Object read(InputStream bytes, ClassLoader classes) {
    try (ObjectInputStream in =
        new ObjectInputStream(bytes) {
          @Override
          protected Class<?> resolveClass(ObjectStreamClass type)
              throws IOException, ClassNotFoundException {
            boolean isPrimitive = type.getName().matches("[a-z]+");
            return isPrimitive
                ? super.resolveClass(type)
                : Class.forName(type.getName(), false, classes);
          }
        }) {
      return in.readObject();
    } catch (ClassNotFoundException error) {
      throw (NoClassDefFoundError) new NoClassDefFoundError(error.getMessage()).initCause(error);
    } catch (IOException error) {
      throw new UncheckedIOException(
          "Cannot read the function. Its JARs, and the release of Spark, must be the driver's.",
          error);
    }
  }

  public Loader() {
    super(new java.net.URL[0], Loader.class.getClassLoader());
  }

  /** A JAR, or a directory that exists. Adding it again does nothing. */
  public void add(File path) {
    try {
      addURL(path.toURI().toURL());
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  /** The items of a class path as for java, where DIRECTORY/* stands for the JARs in it. */
  public static List<File> expand(String classPath) {
    List<File> all = new ArrayList<>();
    for (String item : classPath.split(File.pathSeparator)) {
      File path = new File(item).getAbsoluteFile();
      File[] jars =
          path.getName().equals("*")
              ? path.getParentFile().listFiles((parent, name) -> name.endsWith(".jar"))
              : new File[] {path};
      if (jars != null && !item.isEmpty()) {
        Arrays.stream(jars).sorted().forEach(all::add);
      }
    }
    return all;
  }
}
