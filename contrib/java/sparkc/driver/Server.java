package sparkc.driver;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;

/**
 * The program's private `sparkc connect` process. It stops when its standard input closes, so it
 * never outlives the program.
 */
final class Server {
  private static final int START_TIMEOUT_S = 300;
  private static final int STOP_TIMEOUT_S = 30;
  private static final int TOKEN_BYTES = 32;

  final String token = newToken();
  volatile boolean showsWarnings = true;
  private final Path properties;
  private final Process process;
  private final Thread messages;
  private final Thread output;
  private final BlockingQueue<String> address = new ArrayBlockingQueue<>(1);
  private volatile boolean isEndExpected = true;

  /** Returns at once, so that the caller can work while the server starts. */
  Server(Map<String, String> settings) throws IOException {
    StringBuilder text = new StringBuilder();
    settings.forEach((key, value) -> text.append(escape(key) + "=" + escape(value) + "\n"));
    text.append("spark.connect.authenticate.token=" + token + "\n");
    properties = Launch.DIRECTORY.resolve("server.properties"); // settings may be secrets
    Files.write(properties, text.toString().getBytes(StandardCharsets.UTF_8));
    ProcessBuilder builder =
        new ProcessBuilder(
            Launch.BINARY,
            "connect",
            "--host=127.0.0.1",
            "--port=0",
            "--properties-file=" + properties,
            "--parent-fd=0");
    // Those of systemd are addressed to the program.
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.matches("NOTIFY_SOCKET|(WATCHDOG|LISTEN)_.*"));
    builder.environment().put("SPARKC_SERVES_ITS_PARENT", "1");
    Launch.serveFunctions(); // roles/executor/jvm/process.c
    builder.environment().put("SPARKC_JVM_DIR", Launch.DIRECTORY.toString());
    process = builder.start();
    messages = Application.startThread("sparkc-stderr", this::relayMessages);
    output = Application.startThread("sparkc-stdout", this::relayOutput);
  }

  /** SecureRandom would take far longer to load. */
  private static String newToken() throws IOException {
    try (InputStream random = Files.newInputStream(Path.of("/dev/urandom"))) {
      return java.util.HexFormat.of().formatHex(random.readNBytes(TOKEN_BYTES));
    }
  }

  private static String escape(String text) {
    return text.replaceAll("[\\\\=:#! ]", "\\\\$0")
        .replace("\n", "\\n")
        .replace("\r", "\\r")
        .replace("\t", "\\t")
        .replace("\f", "\\f");
  }

  /** With its newline; empty at the end. */
  private static String readLine(InputStream in) throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int b = 0; b != '\n' && (b = in.read()) >= 0; ) {
      line.write(b);
    }
    return line.toString(StandardCharsets.UTF_8);
  }

  private void relayMessages() {
    OutputStream to = new FileOutputStream(FileDescriptor.err);
    try (InputStream in = new BufferedInputStream(process.getErrorStream())) {
      for (String line; !(line = readLine(in)).isEmpty(); ) {
        if (showsWarnings || !line.startsWith("WARN")) {
          to.write(line.getBytes(StandardCharsets.UTF_8));
        }
      }
      if (process.waitFor(1, TimeUnit.SECONDS) && !isEndExpected && process.exitValue() != 0) {
        System.err.println("sparkc: the server has ended with status " + process.exitValue() + ".");
      }
    } catch (IOException | InterruptedException error) {
      // nobody reads the messages
    }
  }

  /** After the address comes what console sinks print. */
  private void relayOutput() {
    try (InputStream in = process.getInputStream()) {
      address.add(readLine(in).trim());
      in.transferTo(System.out);
    } catch (IOException error) {
      address.offer("");
    }
  }

  /** Returns its URL. */
  String awaitAddress() throws IOException, InterruptedException {
    String url = address.poll(START_TIMEOUT_S, TimeUnit.SECONDS);
    Files.deleteIfExists(properties);
    if (url == null || !url.startsWith("sc://")) {
      stop(true);
      throw new IOException("its standard error says why");
    }
    isEndExpected = false;
    return url;
  }

  /** With `hasFailed`, the cluster manager is told that the application has failed. */
  void stop(boolean hasFailed) {
    isEndExpected = true;
    try (OutputStream lifeline = process.getOutputStream()) {
      if (!hasFailed) {
        lifeline.write('\n');
      }
    } catch (IOException error) {
      // it has ended already
    }
    try {
      if (!process.waitFor(STOP_TIMEOUT_S, TimeUnit.SECONDS)) {
        process.destroyForcibly();
      }
      messages.join(1000); // a child of the server may have inherited the pipes
      output.join(1000);
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
    }
  }
}
