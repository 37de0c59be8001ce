package sparkc.storage;

import java.io.BufferedInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileAlreadyExistsException;

/**
 * A child process with the engine's backends (cmd/cli/storage.c). One thread at a time. A wait ends
 * with its request, which has the engine's own deadlines.
 */
public final class Storage implements AutoCloseable {
  private static final String HADOOP = "spark.hadoop.";
  private static final String TRIAL = "spark.hadoop.fs.sparkc.trial"; // net/store/trial/trial.h
  private static final String OBJECT_STORE = "2"; // enum sc_storage_kind
  private static final int ABORT_TIMEOUT_S = 600;
  private static final List<String> OF_HADOOP =
      List.of("fs.", "dfs.", "google.cloud.auth.", "hadoop.security.");
  private static final List<String> OF_ENGINE =
      List.of(
          "spark.sparkc.storage.", "spark.sparkc.warehouse.lockTimeout", "spark.kerberos.", TRIAL);

  private static volatile Map<String, String> application = Map.of();

  private final Process process;
  private final InputStream in;
  private final OutputStream out;

  /** The settings of the application, in its JVM and in those of its executors. */
  public static void configure(Map<String, String> settings) {
    application = settings;
  }

  public static boolean isTrial() {
    return !System.getenv().getOrDefault("SPARKC_TRIAL", "").isEmpty()
        || application.containsKey(TRIAL);
  }

  /** What the executors of a trial must be told of it. */
  public static Map<String, String> trialSettings() {
    return isTrial() ? Map.of(TRIAL, System.getenv("SPARKC_TRIAL")) : Map.of();
  }

  /** Hadoop's own defaults are not the engine's. */
  private static boolean isDefault(Configuration conf, String key) {
    String[] sources = conf.getPropertySources(key);
    return sources != null && Stream.of(sources).allMatch(name -> name.endsWith("-default.xml"));
  }

  static Map<String, String> settingsOf(Configuration conf) {
    Map<String, String> settings = new TreeMap<>();
    application.forEach(
        (key, value) -> {
          if (OF_ENGINE.stream().anyMatch(key::startsWith)) {
            settings.put(key, value);
          }
        });
    for (Map.Entry<String, String> each : conf) {
      String key = each.getKey();
      if (OF_HADOOP.stream().anyMatch(key::startsWith) && !isDefault(conf, key)) {
        settings.put(HADOOP + key, conf.get(key));
      }
    }
    return settings;
  }

  public Storage(Configuration conf) throws IOException {
    this(settingsOf(conf));
  }

  Storage(Map<String, String> settings) throws IOException {
    process =
        new ProcessBuilder(System.getenv("SPARKC_BINARY"), "storage")
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    in = new BufferedInputStream(process.getInputStream());
    out = process.getOutputStream();
    List<Object> words = new ArrayList<>(List.of("configure"));
    settings.forEach((key, value) -> words.addAll(List.of(key, value)));
    try {
      ask(words.toArray());
    } catch (IOException error) {
      close();
      throw error;
    }
  }

  public static String text(byte[] word) {
    return new String(word, StandardCharsets.UTF_8);
  }

  private void send(int number) throws IOException {
    out.write(
        ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN).putInt(number).array());
  }

  private byte[] receive(int length) throws IOException {
    byte[] bytes = in.readNBytes(length);
    if (bytes.length < length) {
      throw new IOException(
          "[STORAGE_REQUEST_FAILED] The process that accesses remote storage has exited.");
    }
    return bytes;
  }

  private int receiveNumber() throws IOException {
    return ByteBuffer.wrap(receive(Integer.BYTES)).order(ByteOrder.LITTLE_ENDIAN).getInt();
  }

  /** A word is a byte[], or else is sent as text. */
  public List<byte[]> ask(Object... words) throws IOException {
    send(words.length);
    for (Object word : words) {
      byte[] bytes =
          word instanceof byte[] own ? own : word.toString().getBytes(StandardCharsets.UTF_8);
      send(bytes.length);
      out.write(bytes);
    }
    out.flush();
    List<byte[]> answer = new ArrayList<>();
    for (int left = receiveNumber(); left > 0; left--) {
      answer.add(receive(receiveNumber()));
    }
    String condition = text(answer.get(0));
    String message = "[" + condition + "] " + text(answer.get(1));
    return switch (condition) {
      case "" -> answer.subList(2, answer.size());
      case "PATH_NOT_FOUND" -> throw new FileNotFoundException(message);
      case "PATH_ALREADY_EXISTS" -> throw new FileAlreadyExistsException(message);
      default -> throw new IOException(message);
    };
  }

  public boolean isObjectStore(String path) throws IOException {
    return text(ask("locate", path).get(1)).equals(OBJECT_STORE);
  }

  boolean isAlive() {
    return process.isAlive();
  }

  /** The process aborts what it has not finished writing. */
  @Override
  public void close() {
    try {
      out.close();
      if (process.waitFor(ABORT_TIMEOUT_S, TimeUnit.SECONDS)) {
        return;
      }
    } catch (IOException ended) {
      return;
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
      return; // it goes on by itself
    }
    process.destroyForcibly();
  }
}
