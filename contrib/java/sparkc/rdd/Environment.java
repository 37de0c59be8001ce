package sparkc.rdd;

import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.memory.MemoryManager;
import org.apache.spark.memory.UnifiedMemoryManager;
import org.apache.spark.security.CryptoStreamUtils;
import org.apache.spark.serializer.JavaSerializer;
import org.apache.spark.serializer.Serializer;
import org.apache.spark.serializer.SerializerManager;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.DiskBlockManager;
import org.apache.spark.util.Utils;
import scala.Option;
import sparkc.shared.Members;
import sparkc.storage.Storage;

/** This JVM's SparkEnv: settings, serializers, and the memory and files for spills. Any thread. */
public final class Environment {
  /** Without what Spark's and the program's classes hold. */
  private static final long HEAP_BYTES =
      Runtime.getRuntime().maxMemory() - Math.min(Runtime.getRuntime().maxMemory() / 4, 100 << 20);

  /** For what tasks sort and aggregate, together. */
  private static final long EXECUTION_BYTES = HEAP_BYTES * 3 / 10;

  /** For the objects of persisted partitions. */
  static final long STORAGE_BYTES = HEAP_BYTES * 4 / 10;

  private static volatile Settings settings;
  private static volatile SparkEnv env;
  private static volatile Path directory;
  private static volatile boolean isDriver = true;

  /** Those of an application, as they travel to its executors. */
  public record Settings(UUID application, TreeMap<String, String> values) implements Serializable {
    public Settings(Map<String, String> values) {
      this(UUID.randomUUID(), new TreeMap<>(values));
    }
  }

  private Environment() {}

  public static synchronized void use(Settings wanted) {
    if (settings == null || !settings.application().equals(wanted.application())) {
      settings = wanted;
      env = null;
      Storage.configure(wanted.values());
    }
  }

  /** For connectors, which may run before any RDD does. */
  public static synchronized void useUnlessKnown(Map<String, String> values) {
    if (settings == null) {
      use(new Settings(values));
    }
  }

  /** Null outside a task, unless the program has a SparkContext. */
  public static SparkEnv get() {
    SparkEnv known = env;
    if (known != null || (settings == null && TaskContext.get() == null)) {
      return known;
    }
    return isInitializingUtils() ? null : create();
  }

  /** The initializer of Spark's Utils asks for the environment, which cannot be made without it. */
  private static boolean isInitializingUtils() {
    return StackWalker.getInstance()
        .walk(
            frames ->
                frames.anyMatch(
                    frame ->
                        frame.getMethodName().equals("<clinit>")
                            && frame.getClassName().equals("org.apache.spark.util.Utils$")));
  }

  static Settings settings() {
    return settings;
  }

  /** Before each job of a worker. `own` is a directory that goes with the executor. */
  public static void locate(Path own, boolean isOfExecutor) {
    directory = own;
    isDriver = !isOfExecutor;
  }

  /** The file does not exist yet. */
  public static Path temporaryFile(String name) {
    try {
      return Files.createDirectories(directory).resolve(name);
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot spill to " + directory + ".", error);
    }
  }

  /** What one task may hold of each of its own buffers, if all cores run such tasks. */
  static long bufferBytes() {
    long share = EXECUTION_BYTES / Runtime.getRuntime().availableProcessors() / 4;
    return Math.max(1 << 20, Math.min(share, 256 << 20));
  }

  private static synchronized SparkEnv create() {
    if (env != null) {
      return env;
    }
    SparkConf conf = new SparkConf(false);
    if (settings != null) {
      settings.values().forEach(conf::set);
    }
    conf.set("spark.hadoop.outputCommitCoordination.enabled", "false");
    Serializer closures = new JavaSerializer(conf);
    String name = conf.get("spark.serializer", JavaSerializer.class.getName());
    Serializer data = Utils.instantiateSerializerOrShuffleManager(name, conf, true);
    boolean encrypts = conf.getBoolean("spark.io.encryption.enabled", false);
    SerializerManager serializers =
        new SerializerManager(
            data, conf, Option.apply(encrypts ? CryptoStreamUtils.createKey(conf) : null));
    BlockManager blocks =
        Members.set(
            Members.blank(BlockManager.class),
            "conf",
            conf,
            "serializerManager",
            serializers,
            "diskBlockManager",
            Members.blank(DiskBlockManager.class));
    int cores = Runtime.getRuntime().availableProcessors();
    MemoryManager memory = new UnifiedMemoryManager(conf, EXECUTION_BYTES, 0, cores);
    String executorId = isDriver ? "driver" : String.valueOf(ProcessHandle.current().pid());
    SparkEnv created =
        new SparkEnv(
            executorId,
            null,
            data,
            closures,
            serializers,
            null,
            null,
            blocks,
            null,
            null,
            null,
            conf);
    return env = Members.set(created, "_memoryManager", memory);
  }
}
