package sparkc.graft;

import java.lang.invoke.MethodHandle;
import java.util.UUID;
import org.apache.spark.SparkEnv;
import org.apache.spark.SparkEnv$;
import org.apache.spark.TaskContextImpl;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.DiskBlockManager;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.storage.TempLocalBlockId;
import org.apache.spark.storage.TempShuffleBlockId;
import org.apache.spark.util.SparkSerDeUtils$;
import scala.Function0;
import scala.Tuple2;
import scala.collection.Iterator;
import scala.reflect.ClassTag;
import scala.util.Right;
import sparkc.rdd.BroadcastValue;
import sparkc.rdd.Environment;
import sparkc.rdd.Shuffles;
import sparkc.rdd.Task;
import sparkc.shared.Failures;

/** What the code inside a task asks of Spark's executor. */
public final class TaskGrafts {
  private TaskGrafts() {}

  @Replaces
  public static SparkEnv get(SparkEnv$ self) {
    return Environment.get();
  }

  @Replaces
  public static int numPartitions(MethodHandle original, TaskContextImpl self) throws Throwable {
    int count = (int) original.invokeExact(self);
    if (count == 0) {
      throw Failures.unsupported(
          "The function of a Dataset is not told the number of partitions. Use Dataset.rdd.");
    }
    return count;
  }

  @Replaces
  public static Object shuffleManager(SparkEnv self) {
    return Shuffles.MANAGER;
  }

  @Replaces(dropsRest = true, isOptional = true)
  public static Object shuffleManagerFor(SparkEnv self) {
    return Shuffles.MANAGER;
  }

  @Replaces(dropsRest = true)
  public static Object getOrElseUpdateRDDBlock(
      BlockManager self,
      long task,
      RDDBlockId block,
      StorageLevel level,
      ClassTag<Object> tag,
      Function0<Iterator<Object>> compute) {
    return new Right<>(
        Task.current().persisted(block.rddId(), block.splitIndex(), level, tag, compute));
  }

  @Replaces
  public static Object createTempLocalBlock(DiskBlockManager self) {
    TempLocalBlockId block = new TempLocalBlockId(UUID.randomUUID());
    return new Tuple2<>(block, Environment.temporaryFile(block.name()).toFile());
  }

  @Replaces
  public static Object createTempShuffleBlock(DiskBlockManager self) {
    TempShuffleBlockId block = new TempShuffleBlockId(UUID.randomUUID());
    return new Tuple2<>(block, Environment.temporaryFile(block.name()).toFile());
  }

  /** Spark's client serializes the functions of Datasets with it. */
  @Replaces
  public static byte[] serialize(MethodHandle original, SparkSerDeUtils$ self, Object value)
      throws Throwable {
    BroadcastValue.pinSerialized(true);
    try {
      return (byte[]) original.invokeExact(self, value);
    } finally {
      BroadcastValue.pinSerialized(false);
    }
  }
}
