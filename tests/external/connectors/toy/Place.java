package toy;

import java.io.File;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.commons.lang3.SerializationUtils;

/** A table's directory, with a log of the calls, and the fault that the option `fault` plans. */
record Place(TreeMap<String, String> options) implements Serializable {
  static Place of(Map<String, String> given) {
    Place place = new Place(new TreeMap<>(String.CASE_INSENSITIVE_ORDER));
    place.options.putAll(given);
    if (!place.has("path")) {
      throw new IllegalArgumentException("The option path is missing from " + given);
    }
    place.file("").mkdirs();
    return place;
  }

  boolean has(String option) {
    return options.containsKey(option);
  }

  File file(String name) {
    return new File(options.get("path").replaceFirst("^file:", ""), name);
  }

  void append(String name, byte[] bytes) {
    try (var out = new java.io.FileOutputStream(file(name), true)) {
      out.write(bytes);
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  <T> T load(String name) {
    try {
      return SerializationUtils.deserialize(Files.readAllBytes(file(name).toPath()));
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }

  void log(String line) {
    append("log", (line + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /** The option is as in "write 3,throw,once". */
  void pass(String point) {
    List<String> fault = List.of(options.getOrDefault("fault", "").split(","));
    if (!fault.get(0).equals(point) || (!file("reached").mkdir() && fault.contains("once"))) {
      return;
    }
    if (fault.contains("halt")) {
      Runtime.getRuntime().halt(9);
    } else if (fault.contains("kill")) {
      ProcessHandle.current().parent().orElseThrow().destroyForcibly();
    } else if (fault.contains("throw")) {
      throw new IllegalStateException("planned at " + point + " with " + options.values());
    }
    try {
      Thread.sleep(600_000);
    } catch (InterruptedException error) {
      log("interrupted");
      throw new IllegalStateException(error);
    }
  }
}
