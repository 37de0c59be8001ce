package sparkc.packages;

import java.io.IOException;
import java.net.URI;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.apache.ivy.core.module.id.ModuleRevisionId;
import org.apache.ivy.core.settings.IvySettings;
import org.apache.ivy.plugins.version.ChainVersionMatcher;
import org.apache.ivy.plugins.version.ExactVersionMatcher;
import org.apache.spark.util.MavenUtils;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** One request to Ivy, through the class that spark-submit uses, so with its rules and cache. */
final class Resolution {
  private final Map<String, String> request;
  private final Repositories repositories;
  private final List<String> remotes = new ArrayList<>();
  private final List<String> exclusions = new ArrayList<>();
  private final Set<ModuleRevisionId> versions = new HashSet<>();
  private String coordinates;
  private boolean isTransitive = true;
  private boolean isFixed;

  Resolution(Map<String, String> request, Repositories repositories) {
    this.request = request;
    this.repositories = repositories;
    coordinates = request.get("packages");
    remotes.addAll(items(request.get("spark.jars.repositories")));
    if (coordinates.startsWith("ivy://")) {
      URI uri = URI.create(coordinates);
      var query = MavenUtils.parseQueryParams(uri);
      coordinates = String.valueOf(uri.getAuthority());
      isTransitive = (Boolean) query._1();
      exclusions.addAll(items(query._2()));
      remotes.addAll(items(query._3()));
    } else {
      exclusions.addAll(items(request.get("spark.jars.excludes")));
    }
  }

  /** After run: would a later run find the same versions? */
  boolean isFixed() {
    return isFixed;
  }

  /** Returns the paths of the JARs. */
  List<String> run() throws IOException {
    IvySettings settings = settings(true);
    Path lock = Files.createDirectories(settings.getDefaultCache().toPath()).resolve("sparkc.lock");
    try (FileChannel channel =
        FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      channel.lock(); // Ivy does not guard its cache against other processes
      List<String> jars = resolve(settings);
      if (!removeDamaged(jars).isEmpty()) {
        jars = resolve(settings(true));
        List<String> damaged = removeDamaged(jars);
        if (!damaged.isEmpty()) {
          throw new IllegalStateException(
              damaged.get(0) + " is not a JAR; remove its package from " + lock.getParent());
        }
      }
      isFixed = List.copyOf(versions).stream().noneMatch(version -> mayChange(settings, version));
      return jars;
    }
  }

  private static boolean mayChange(IvySettings settings, ModuleRevisionId version) {
    return version.getRevision().endsWith("SNAPSHOT")
        || settings.getVersionMatcher().isDynamic(version);
  }

  private static List<String> items(String list) {
    return Stream.of(list.split(",")).map(String::trim).filter(item -> !item.isEmpty()).toList();
  }

  private IvySettings settings(boolean usesMavensCache) {
    String file = request.get("spark.jars.ivySettings");
    String directory = request.get("spark.jars.ivy");
    Option<String> more = Option.apply(String.join(",", remotes));
    Option<String> home =
        Option.apply(directory.isEmpty() ? null : Path.of(directory).toAbsolutePath().toString());
    IvySettings settings =
        file.isEmpty()
            ? MavenUtils.buildIvySettings(more, home, usesMavensCache, System.out)
            : MavenUtils.loadIvySettings(uriOf(file), more, home, System.out);
    repositories.add(settings.getDefaultResolver());
    ((ChainVersionMatcher) settings.getVersionMatcher()).add(new VersionWatcher());
    return settings;
  }

  private static String uriOf(String file) {
    return file.matches("\\w+:/.*") ? file : Path.of(file).toUri().toString();
  }

  /** The second settings are for a package of which Maven's cache has the POM but not the JAR. */
  private List<String> resolve(IvySettings settings) {
    return CollectionConverters.asJava(
        MavenUtils.resolveMavenCoordinates(
            coordinates,
            settings,
            Option.apply(request.get("spark.jars.ivySettings").isEmpty() ? settings(false) : null),
            isTransitive,
            CollectionConverters.asScala(exclusions).toSeq(),
            false,
            System.out));
  }

  /** Ivy takes the half of a copy that a killed process has left for up to date. */
  private static List<String> removeDamaged(List<String> jars) throws IOException {
    List<String> damaged = new ArrayList<>();
    for (String jar : jars) {
      try {
        new ZipFile(jar).close();
      } catch (ZipException error) {
        Files.delete(Path.of(jar));
        damaged.add(jar);
      }
    }
    return damaged;
  }

  /** It matches nothing, but Ivy shows it every version that a package or dependency asks for. */
  private final class VersionWatcher extends ExactVersionMatcher {
    @Override
    public boolean isDynamic(ModuleRevisionId version) {
      versions.add(version);
      return false;
    }
  }
}
