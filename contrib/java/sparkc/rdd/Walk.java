package sparkc.rdd;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.spark.Dependency;
import org.apache.spark.NarrowDependency;
import org.apache.spark.OneToOneDependency;
import org.apache.spark.Partition;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.rdd.RDD;
import org.apache.spark.storage.StorageLevel;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.shared.Members;

/**
 * Follows the narrow dependencies of a stage's partitions to what the engine keeps. It knows
 * dependencies and not classes of RDD, so those of libraries work too.
 */
final class Walk implements AutoCloseable {
  /** GraphX overrides getStorageLevel, but RDD.iterator goes by the field. */
  private static final Field LEVEL = Members.field(RDD.class, "storageLevel");

  private static final ClassValue<List<Field>> PARTITION_FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          return Arrays.stream(type.getDeclaredFields())
              .filter(field -> Partition.class.isAssignableFrom(field.getType()))
              .filter(field -> !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible())
              .toList();
        }
      };

  /**
   * A stage to be run.
   *
   * @param sink as in Stage.Code
   * @param store keeps its rows; null for the last stage
   * @param isDeferred the engine runs it whenever a query needs it, so it cannot count on the heap
   */
  record Step(RDD<?> rdd, TreeSet<Integer> parts, Object sink, Store store, boolean isDeferred) {}

  /** The tasks that read each partition of an input. */
  record Route(int input, Kept kept, TreeMap<Integer, List<Integer>> tasks) {}

  private record Node(RDD<?> rdd, int part) {}

  final Map<Kept, Route> routes = new LinkedHashMap<>();

  /** The stages that must run first. Unless it is empty, the rest is of no use. */
  final Map<Store, Step> missing = new LinkedHashMap<>();

  final List<Stage.Spec> specs = new ArrayList<>();

  /** Those that it reads. */
  final Map<ShuffleDependency<?, ?, ?>, Kept> shuffles = new LinkedHashMap<>();

  private final Scheduler scheduler;
  private final Step step;
  private final List<Blocks.Block> pins = new ArrayList<>();
  private final Set<Long> inputs = new TreeSet<>(); // of the current task
  private final Deque<Node> pending = new ArrayDeque<>();

  Walk(Scheduler scheduler, Step step) {
    this.scheduler = scheduler;
    this.step = step;
  }

  static StorageLevel levelOf(RDD<?> rdd) {
    return (StorageLevel) Members.get(LEVEL, rdd);
  }

  static TreeSet<Integer> all(RDD<?> rdd) {
    TreeSet<Integer> parts = new TreeSet<>();
    for (int part = 0; part < rdd.getNumPartitions(); part++) {
      parts.add(part);
    }
    return parts;
  }

  private void route(int input, Kept kept, int part) {
    if (inputs.add(Inputs.key(input, part))) {
      routes
          .computeIfAbsent(kept, k -> new Route(input, kept, new TreeMap<>()))
          .tasks()
          .computeIfAbsent(part, p -> new ArrayList<>())
          .add(specs.size());
    }
  }

  private void readShuffle(ShuffleDependency<?, ?, ?> shuffle, int part) {
    Store store = scheduler.storeOf(shuffle);
    Kept kept = scheduler.find(store, Store.ALL);
    RDD<?> parent = ((Dependency<?>) shuffle).rdd();
    if (kept != null) {
      shuffles.put(shuffle, kept);
      route(Inputs.ofShuffle(shuffle.shuffleId()), kept, part);
    } else if (parent.getNumPartitions() == 0) {
      inputs.add(Inputs.key(Inputs.ofShuffle(shuffle.shuffleId()), part));
    } else {
      missing.computeIfAbsent(
          store, s -> new Step(parent, all(parent), shuffle, store, step.isDeferred()));
    }
  }

  /** False if the task is to compute the partition. */
  private boolean readPersisted(RDD<?> rdd, int part, StorageLevel level) {
    Store store = scheduler.storeOf(rdd);
    Kept kept = scheduler.find(store, part);
    boolean isInHeap =
        scheduler.isLocal && Blocks.pin(new Blocks.Key(store.id, part, 0), pins) != null;
    boolean belongsInEngine =
        !store.isUnserializable && (!scheduler.isLocal || level.useDisk() || !level.deserialized());
    if (isInHeap && !step.isDeferred() && (kept != null || !belongsInEngine)) {
      return true;
    }
    if (kept != null) {
      route(Inputs.ofPersisted(rdd.id()), kept, part);
      return true;
    }
    if (store == step.store() || !(belongsInEngine || (isInHeap && !store.isUnserializable))) {
      return false;
    }
    boolean isDeferred = step.isDeferred() && !isInHeap;
    missing
        .computeIfAbsent(store, s -> new Step(rdd, new TreeSet<>(), Stage.STORE, store, isDeferred))
        .parts()
        .add(part);
    return true;
  }

  /**
   * Some RDDs, such as that of MLlib's sliding, declare the default dependency and read other
   * partitions. Their own partition then refers to those.
   */
  private boolean followReferences(Partition own, RDD<?> parent) {
    Partition[] all = parent.partitions();
    boolean found = false;
    for (Field field : PARTITION_FIELDS.get(own.getClass())) {
      if (Members.get(field, own) instanceof Partition other
          && other.index() < all.length
          && all[other.index()] == other) {
        pending.add(new Node(parent, other.index()));
        found = true;
      }
    }
    return found;
  }

  private void follow(Node node, NarrowDependency<?> dependency) {
    RDD<?> parent = dependency.rdd();
    if (dependency instanceof OneToOneDependency
        && followReferences(node.rdd().partitions()[node.part()], parent)) {
      return;
    }
    for (Object part : CollectionConverters.asJava(dependency.getParents(node.part()))) {
      if ((int) part < parent.getNumPartitions()) {
        pending.add(new Node(parent, (int) part));
      }
    }
  }

  private void visit(Node node) {
    RDD<?> rdd = node.rdd();
    StorageLevel level = levelOf(rdd);
    if (level.isValid() && readPersisted(rdd, node.part(), level)) {
      return;
    }
    if (rdd instanceof Datasets.OfDataset<?> leaf && !rdd.isCheckpointedAndMaterialized()) {
      route(Inputs.ofDataset(rdd.id()), leaf.kept(step.isDeferred()), node.part());
      return;
    }
    for (Dependency<?> dependency : CollectionConverters.asJava(rdd.dependencies())) {
      if (dependency instanceof ShuffleDependency<?, ?, ?> shuffle) {
        readShuffle(shuffle, node.part());
      } else {
        follow(node, (NarrowDependency<?>) dependency);
      }
    }
  }

  /** `parts` are those of the tasks, in their order. */
  void run(int[] parts) {
    Partition[] partitions = step.rdd().partitions();
    for (int part : parts) {
      Set<Node> seen = new HashSet<>();
      for (pending.add(new Node(step.rdd(), part)); !pending.isEmpty(); ) {
        Node node = pending.remove();
        if (seen.add(node)) {
          visit(node);
        }
      }
      long[] keys = inputs.stream().mapToLong(Long::longValue).toArray();
      specs.add(new Stage.Spec(partitions[part], partitions.length, keys));
      inputs.clear();
    }
  }

  /** Until then, the blocks that it has found in the heap stay there. */
  void unpin() {
    Blocks.release(pins);
  }

  @Override
  public void close() {
    unpin();
  }
}
