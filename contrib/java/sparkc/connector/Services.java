package sparkc.connector;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/** The classes that the session's JARs offer. */
final class Services {
  /** The engine has their formats, and their classes would take a second to load. */
  private static final java.util.regex.Pattern OF_SPARK =
      java.util.regex.Pattern.compile(
          "org\\.apache\\.spark\\.(ml\\.source|sql\\.(execution\\.(streaming|python|datasources\\.(v2|jdbc|noop|orc|xml|binaryfile))|avro|v2\\.avro|kafka010|delta|hive))\\..*");

  private Services() {}

  static Object create(String className) throws ClassNotFoundException {
    Class<?> type = Class.forName(className, true, Thread.currentThread().getContextClassLoader());
    try {
      return type.getConstructor().newInstance();
    } catch (ReflectiveOperationException error) {
      throw new IllegalArgumentException("Cannot create an instance of " + className + ".", error);
    }
  }

  /** Those of the session's own JARs come first. */
  static Set<String> names(Class<?> service) {
    Set<String> names = new LinkedHashSet<>();
    ClassLoader loader = Thread.currentThread().getContextClassLoader();
    try {
      var files = Collections.list(loader.getResources("META-INF/services/" + service.getName()));
      Collections.reverse(files);
      for (java.net.URL file : files) {
        var connection = file.openConnection();
        connection.setUseCaches(false); // or the JAR would stay open after its session
        try (var in = connection.getInputStream()) {
          new String(in.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .forEach(line -> names.add(line.replaceFirst("#.*", "").trim()));
        }
      }
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
    names.removeIf(name -> name.isEmpty() || OF_SPARK.matcher(name).matches());
    return names;
  }

  /** Unlike with ServiceLoader, one that cannot be loaded leaves the others usable. */
  static <T> List<T> load(Class<T> service, List<Throwable> failures) {
    List<T> all = new ArrayList<>();
    for (String name : names(service)) {
      try {
        all.add(service.cast(create(name)));
      } catch (ClassNotFoundException | LinkageError | RuntimeException error) {
        failures.add(error);
      }
    }
    return all;
  }
}
