package sparkc.shared;

import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.io.UncheckedIOException;
import java.net.URLClassLoader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** A session's classes on an executor. As in Spark, those of Spark and its libraries come first. */
public final class Loader extends URLClassLoader {
  static {
    registerAsParallelCapable();
  }

  private static final AtomicLong NUMBERS = new AtomicLong();

  /** Tells it from others without keeping it alive. */
  public final long number = NUMBERS.incrementAndGet();

  /** That of the calling thread's task. A thread that a task starts inherits it. */
  public static Loader current() {
    if (Thread.currentThread().getContextClassLoader() instanceof Loader loader) {
      return loader;
    }
    throw new IllegalStateException("This thread does not belong to a task.");
  }

  public Object deserialize(byte[] bytes) {
    try (ObjectInputStream in =
        new ObjectInputStream(new ByteArrayInputStream(bytes)) {
          @Override
          protected Class<?> resolveClass(ObjectStreamClass type)
              throws IOException, ClassNotFoundException {
            boolean isPrimitive = type.getName().matches("[a-z]+");
            return isPrimitive
                ? super.resolveClass(type)
                : Class.forName(type.getName(), false, Loader.this);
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
