package sparkc.packages;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.Authenticator;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Resolves packages for cmd/jvm/ivy.c. The arguments are a directory and a path.
 *
 * <p>The directory has the file "request", with entries NAME=VALUE that each end with a NUL. It
 * gets either "jars", with a path on each line, or "failure". If all versions are fixed, the path
 * gets a copy of "jars".
 */
public final class Main {
  private static final Pattern NETWORK_ERROR =
      Pattern.compile("(Server access error|(CLIENT|SERVER) ERROR|Host \\S+ not found).*");
  private static final int NETWORK_ERRORS_MAX = 3;

  private Main() {}

  private static Map<String, String> readRequest(Path file) throws IOException {
    Map<String, String> request = new HashMap<>();
    for (String entry : new String(Files.readAllBytes(file), StandardCharsets.UTF_8).split("\0")) {
      String[] parts = entry.split("=", 2);
      if (parts[0].matches("-D.+")) {
        System.setProperty(parts[0].substring(2), parts.length > 1 ? parts[1] : "");
      } else if (parts.length > 1) {
        request.put(parts[0], parts[1]);
      }
    }
    return request;
  }

  /** Ivy says "not found" also of a repository that it could not ask; only its log has why. */
  private static String describe(Exception error, String log) {
    String message =
        error instanceof IOException || error.getMessage() == null
            ? error.toString()
            : error.getMessage().replaceAll("^\\[|^requirement failed: |[].]$", "");
    return message.replaceAll("([\\w.-]+)#([\\w.-]+);", "$1:$2:")
        + (error.getCause() == null ? "" : ": " + error.getCause().getMessage())
        + NETWORK_ERROR
            .matcher(log)
            .results()
            .map(found -> "; " + found.group())
            .filter(line -> !line.contains(".jar") || message.contains("download failed"))
            .distinct()
            .limit(NETWORK_ERRORS_MAX)
            .collect(Collectors.joining());
  }

  private static void publish(Path file, List<String> lines) throws IOException {
    Path draft = Files.write(Files.createTempFile(file.getParent(), "draft", ""), lines);
    Files.move(draft, file, StandardCopyOption.ATOMIC_MOVE);
  }

  public static void main(String[] arguments) throws IOException {
    // An orphan would keep the cache locked for as long as a repository is silent.
    ProcessHandle.current()
        .parent()
        .ifPresent(parent -> parent.onExit().thenRun(() -> Runtime.getRuntime().halt(1)));
    Path directory = Path.of(arguments[0]);
    Map<String, String> request = readRequest(directory.resolve("request"));
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    PrintStream errors = System.err;
    System.setOut(new PrintStream(log));
    System.setErr(System.out);
    Repositories repositories = new Repositories();
    Authenticator.setDefault(repositories);
    try {
      Resolution resolution = new Resolution(request, repositories);
      List<String> jars = resolution.run();
      if (resolution.isFixed()) {
        publish(Path.of(arguments[1]), jars);
      }
      publish(directory.resolve("jars"), jars);
    } catch (Exception error) { // Scala declares none
      String reason = describe(error, log.toString()) + "." + repositories.describe();
      Files.writeString(directory.resolve("failure"), reason);
    } finally {
      System.setErr(errors);
    }
  }
}
