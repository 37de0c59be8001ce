import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/**
 * Compiles the other files against Spark's jars, and writes the options of the JVMs that run them.
 *
 * <p>Usage: {@code java Build.java WORK CLIENT_JAR TARGET [OPTION_OF_JAVAC ...]}. The sources are
 * in WORK/sources. WORK becomes TARGET, unless another process has made that meanwhile.
 */
public final class Build {
  /** Spark's servers and cluster managers. Grafts keep the rest of its engine from starting. */
  private static final Pattern UNWANTED =
      Pattern.compile("spark-(connect|hive|kubernetes|pipelines|repl|yarn)[-_].*");

  /** Most classes come from these, and a class is looked for in one jar after another. */
  private static final Pattern FIRST =
      Pattern.compile(
          "(scala-(library|reflect)|spark-(common|config|core|network-common|unsafe)|log4j-(api|core)"
              + "|slf4j-api|jackson-(core|databind)|hadoop-client|xbean).*");

  private static final Pattern OPENED = Pattern.compile("--add-opens=(.*)/(.*)=ALL-UNNAMED");

  /**
   * With HotSpot's own, compiling the code that only loads classes takes as much CPU time as the
   * rest of a start. A function that is called for each row still reaches these at once.
   */
  private static final List<String> COMPILER_THRESHOLDS =
      List.of(
          "-XX:Tier3InvocationThreshold=1000",
          "-XX:Tier3MinInvocationThreshold=500",
          "-XX:Tier3CompileThreshold=5000",
          "-XX:Tier4InvocationThreshold=100000",
          "-XX:Tier4MinInvocationThreshold=12000",
          "-XX:Tier4CompileThreshold=300000",
          "-XX:Tier4BackEdgeThreshold=400000");

  private static final String LOG_SETTINGS = "sparkc-log4j2.properties";
  private static final String REFUSALS = "sparkc-refusals.properties";
  private static final Duration UNUSED_MAX = Duration.ofDays(30);

  private Build() {}

  /** A Scala object is a class whose name ends with "$", which would be awkward in a file's. */
  private static final class Source extends SimpleJavaFileObject {
    Source(URI file) {
      super(file, Kind.SOURCE);
    }

    @Override
    public CharSequence getCharContent(boolean ignoresErrors) throws IOException {
      return Files.readString(Path.of(uri));
    }

    @Override
    public boolean isNameCompatible(String name, Kind other) {
      return super.isNameCompatible(name.replace("$", "Object"), other);
    }
  }

  private static List<Path> filesIn(Path directory, int depth, String suffix) throws IOException {
    try (Stream<Path> all = Files.walk(directory, depth)) {
      return all.filter(path -> path.toString().endsWith(suffix)).sorted().toList();
    }
  }

  private static List<Path> jarsIn(Path directory, Predicate<String> isWanted) throws IOException {
    return filesIn(directory, 1, ".jar").stream()
        .filter(jar -> isWanted.test(jar.getFileName().toString()))
        .collect(Collectors.toCollection(ArrayList::new));
  }

  private static List<Path> libraries(Path client) throws IOException {
    List<Path> jars =
        jarsIn(client.getParent().getParent(), name -> !UNWANTED.matcher(name).matches());
    jars.sort(Comparator.comparing(jar -> !FIRST.matcher(jar.getFileName().toString()).matches()));
    jars.add(0, client);
    return jars;
  }

  private static String join(List<Path> paths) {
    return paths.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
  }

  private static boolean compile(Path work, List<Path> libraries, List<String> more)
      throws IOException {
    List<JavaFileObject> sources = new ArrayList<>();
    for (Path file : filesIn(work.resolve("sources"), Integer.MAX_VALUE, ".java")) {
      sources.add(new Source(file.toUri()));
    }
    String classes = Files.createDirectory(work.resolve("classes")).toString();
    List<String> options = new ArrayList<>(more);
    options.addAll(List.of("-proc:none", "-implicit:none", "-sourcepath", "", "-d", classes));
    // Concatenation by invokedynamic costs a JVM tens of milliseconds to set up.
    options.addAll(List.of("-XDstringConcat=inline", "-cp", join(libraries)));
    Files.copy(work.resolve("sources").resolve(LOG_SETTINGS), Path.of(classes, LOG_SETTINGS));
    return ToolProvider.getSystemJavaCompiler()
        .getTask(null, null, null, options, null, sources)
        .call();
  }

  private static URLClassLoader loaderOf(List<Path> paths) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (Path path : paths) {
      urls.add(path.toUri().toURL());
    }
    return new URLClassLoader(urls.toArray(URL[]::new));
  }

  /** Adds the copies of Spark's classes that sparkc/graft changes. */
  private static boolean graft(Path work, List<Path> libraries)
      throws IOException, ReflectiveOperationException {
    Path classes = work.resolve("classes");
    try (URLClassLoader loader =
        loaderOf(Stream.concat(Stream.of(classes), libraries.stream()).toList())) {
      loader
          .loadClass("sparkc.graft.Grafter")
          .getMethod("run", Path.class, Path.class)
          .invoke(null, work.resolve("sources").resolve(REFUSALS), classes);
      return true;
    } catch (InvocationTargetException error) {
      System.out.println(error.getCause());
      return false;
    }
  }

  private static boolean archive(Path work) {
    String[] words = {
      "-cf", work.resolve("sparkc.jar").toString(), "-C", work.resolve("classes").toString(), "."
    };
    return java.util.spi.ToolProvider.findFirst("jar")
            .orElseThrow()
            .run(System.out, System.err, words)
        == 0;
  }

  /** Java warns of a package that it does not have. */
  private static boolean opensKnownPackage(String option) {
    Matcher parts = OPENED.matcher(option);
    return parts.matches()
        && ModuleLayer.boot()
            .findModule(parts.group(1))
            .filter(module -> module.getPackages().contains(parts.group(2)))
            .isPresent();
  }

  /** What spark-submit opens of the JDK: Spark's classes and the program's may count on it. */
  private static List<String> sparksOptions(List<Path> libraries)
      throws IOException, ReflectiveOperationException {
    try (URLClassLoader loader = loaderOf(libraries)) {
      Object all =
          loader
              .loadClass("org.apache.spark.launcher.JavaModuleOptions")
              .getMethod("defaultModuleOptions")
              .invoke(null);
      return Stream.of(all.toString().split(" "))
          .filter(option -> opensKnownPackage(option) || option.startsWith("-Djdk."))
          .toList();
    }
  }

  private static void writeOptions(Path file, List<Path> classPath, List<String> sparks)
      throws IOException {
    List<String> options = new ArrayList<>(List.of("-XX:+IgnoreUnrecognizedVMOptions"));
    options.addAll(sparks);
    options.add("--add-opens=java.base/jdk.internal.loader=ALL-UNNAMED"); // driver/Launch.java
    options.add("--enable-native-access=ALL-UNNAMED");
    if (Runtime.version().feature() >= 24) { // Arrow's memory needs it
      options.add("--sun-misc-unsafe-memory-access=allow");
      options.add("-Dorg.sparkproject.io.netty.noUnsafe=false");
    }
    options.add("-Dio.netty.tryReflectionSetAccessible=true");
    options.add("-Dorg.sparkproject.io.netty.tryReflectionSetAccessible=true");
    options.add("-Dorg.sparkproject.io.netty.jfr.enabled=false");
    options.addAll(COMPILER_THRESHOLDS);
    // Both spaces grow only through full collections. -Xmx still limits the heap's first size.
    options.addAll(List.of("-XX:MetaspaceSize=256m", "-XX:InitialRAMPercentage=5"));
    options.add("-Darrow.struct.conflict.policy=CONFLICT_APPEND");
    options.add("-Darrow.enable_null_check_for_get=false");
    options.add("-Darrow.enable_unsafe_memory_access=true");
    options.addAll(List.of("-cp", join(classPath)));
    options.replaceAll(text -> '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"');
    Files.write(file, options, StandardCharsets.UTF_8);
  }

  private static void remove(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      all.sorted(Comparator.reverseOrder()).forEach(path -> path.toFile().delete());
    }
  }

  /** Each use of a build renews the time of its directory. */
  private static void removeUnused(Path cache) throws IOException {
    for (Path other : filesIn(cache, 1, "")) {
      if (other.getFileName().toString().matches("[0-9a-f]{24}(\\.\\w{6})?")
          && other.toFile().lastModified() < Instant.now().minus(UNUSED_MAX).toEpochMilli()) {
        remove(other);
      }
    }
  }

  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    Path work = Path.of(arguments[0]);
    Path client = Path.of(arguments[1]);
    Path target = Path.of(arguments[2]);
    List<Path> classPath = libraries(client);
    List<Path> ofShell = jarsIn(client.getParent(), name -> !name.startsWith("spark-"));
    List<Path> all = Stream.concat(classPath.stream(), ofShell.stream()).toList();
    if (!compile(work, all, List.of(arguments).subList(3, arguments.length))
        || !graft(work, classPath)
        || !archive(work)) {
      System.exit(1);
    }
    remove(work.resolve("classes"));
    remove(work.resolve("sources"));
    List<String> sparks = sparksOptions(classPath);
    classPath.add(0, target.resolve("sparkc.jar"));
    writeOptions(work.resolve("worker.options"), classPath, sparks);
    writeOptions(work.resolve("driver.options"), classPath, sparks);
    classPath.addAll(ofShell);
    writeOptions(work.resolve("shell.options"), classPath, sparks);
    try {
      Files.move(work, target, StandardCopyOption.ATOMIC_MOVE);
      removeUnused(target.getParent());
    } catch (IOException | java.io.UncheckedIOException error) {
      if (!Files.isDirectory(target)) {
        throw error;
      }
    }
  }
}
