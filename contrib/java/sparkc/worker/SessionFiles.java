package sparkc.worker;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import sparkc.rdd.Environment;
import sparkc.shared.AddedFiles;
import sparkc.shared.Loader;
import sparkc.shared.TimeClasses;

/** A session's classes and files, in a directory that the executor removes with the session. */
final class SessionFiles {
  private static final int DIGEST_CHARS = 64;
  private static final Map<String, SessionFiles> ALL = new HashMap<>(); // by their directories

  final Loader loader = new Loader();
  final Path directory;
  private final Set<String> installed = new HashSet<>();

  private SessionFiles(Path directory, String classPath) throws IOException {
    this.directory = directory;
    Loader.expand(classPath).forEach(loader::add);
    loader.add(Files.createDirectories(directory.resolve(".classes")).toFile());
  }

  static synchronized SessionFiles of(Fields job) throws IOException {
    String directory = job.text("directory");
    if (!ALL.containsKey(directory) || !Files.exists(ALL.get(directory).directory)) {
      for (Iterator<SessionFiles> all = ALL.values().iterator(); all.hasNext(); ) {
        SessionFiles other = all.next();
        if (!Files.exists(other.directory)) {
          other.loader.close();
          all.remove();
        }
      }
      ALL.put(directory, new SessionFiles(Path.of(directory), job.text("class path")));
    }
    return ALL.get(directory);
  }

  /** Gives the calling thread the classes, the files and the settings of a job or a call. */
  void enter(Channel channel, Fields record) throws IOException {
    install(channel, record.all("artifact"));
    Thread.currentThread().setContextClassLoader(loader);
    AddedFiles.setForTask(directory.toFile());
    TimeClasses.OF_TASK.set(record.number("java 8 times") != 0);
    Environment.locate(directory.resolveSibling("jvm-spill"), record.number("remote") != 0);
  }

  /** Null for a kind that only Python uses. The driver has checked that no name leaves it. */
  private Path targetOf(String digest, String name) {
    String relative = name.substring(name.indexOf('/') + 1);
    return switch (name.substring(0, name.indexOf('/'))) {
      case "jars" -> directory.resolve(".jars").resolve(digest + ".jar");
      case "classes" -> directory.resolve(".classes").resolve(relative);
      case "files" -> directory.resolve(relative);
      default -> null;
    };
  }

  private void install(Channel channel, String digest, String name) throws IOException {
    Path target = targetOf(digest, name);
    if (target == null) {
      return;
    }
    String copy = channel.fetch(digest);
    if (copy.isEmpty()) {
      throw new IOException("The driver no longer has " + name + ".");
    }
    try {
      Files.createLink(
          Files.createDirectories(target.getParent()).resolve(target.getFileName()), Path.of(copy));
    } catch (FileAlreadyExistsException error) {
      // by Python's worker, or by an earlier JVM
    }
    if (name.startsWith("jars/")) {
      loader.add(target.toFile());
    }
  }

  /** Each field is a digest and then a name. No lock is held while the executor downloads. */
  void install(Channel channel, List<ByteBuffer> artifacts) throws IOException {
    for (ByteBuffer field : artifacts) {
      String text = Fields.decode(field);
      synchronized (installed) {
        if (installed.contains(text)) {
          continue;
        }
      }
      install(channel, text.substring(0, DIGEST_CHARS), text.substring(DIGEST_CHARS));
      synchronized (installed) {
        installed.add(text);
      }
    }
  }
}
