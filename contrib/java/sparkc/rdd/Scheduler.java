package sparkc.rdd;

import java.io.NotSerializableException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.spark.ShuffleDependency;
import org.apache.spark.SparkThrowable;
import org.apache.spark.connect.proto.Command;
import org.apache.spark.connect.proto.DataType;
import org.apache.spark.connect.proto.ExecutePlanResponse;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.rdd.RDD;
import org.apache.spark.storage.StorageLevel;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.driver.Application;
import sparkc.driver.Session;
import sparkc.shared.Accumulators;
import sparkc.shared.Failures;

/**
 * Turns the stages of an RDD into queries, parents first. Any thread.
 *
 * <p>The engine keeps the output of a map stage, and persisted partitions, as checkpoints with
 * lineage: it computes again what an executor has lost. Only when such a chain has been cut does a
 * loss come back here, and the job is planned anew.
 */
final class Scheduler {
  private static final String OF_RDD = "sparkc:rdd"; // roles/driver/connect/commands/caching.c
  private static final String CHECKPOINT_LOST = "CHECKPOINT_RDD_BLOCK_ID_NOT_FOUND";
  private static final int ATTEMPTS_MAX = 4;

  /** Of a chain of lineage, all of whose rows the engine holds on to. */
  private static final int DEPTH_MAX = 48;

  /** After so many jobs that want a few partitions each, as of toLocalIterator, one does all. */
  private static final int PARTIAL_USES_MAX = 8;

  /** The last stage of a job. `needs` must stay reachable while its query may run. */
  record Query(Relation relation, Object needs) {}

  final Application application;
  final boolean isLocal;
  private final Map<ShuffleDependency<?, ?, ?>, Store> shuffles =
      Collections.synchronizedMap(new WeakHashMap<>());
  private final Map<RDD<?>, Store> persisted = Collections.synchronizedMap(new WeakHashMap<>());
  private final AtomicInteger losses = new AtomicInteger();

  Scheduler(Application application) {
    this.application = application;
    isLocal = application.isLocal();
  }

  // ---- what is kept ----

  Store storeOf(ShuffleDependency<?, ?, ?> shuffle) {
    return shuffles.computeIfAbsent(shuffle, key -> new Store());
  }

  Store storeOf(RDD<?> rdd) {
    return persisted.computeIfAbsent(rdd, key -> new Store());
  }

  boolean isUsable(Kept kept) {
    return kept != null && (!kept.isFragile() || kept.losses() >= losses.get());
  }

  /** Null if the engine does not have the partition. */
  Kept find(Store store, int part) {
    Kept kept = store.parts.get(part);
    return isUsable(kept) ? kept : null;
  }

  void unpersist(RDD<?> rdd) {
    Store store = persisted.remove(rdd);
    if (store != null) {
      Blocks.remove(key -> key.store() == store.id);
      store.parts.values().stream().distinct().forEach(kept -> kept.release().clean());
    }
  }

  /** How a query's rows are kept. */
  record Keeping(boolean hasLineage, boolean isEager, boolean isOnDisk) {}

  /** The result has nothing that it needs, and the depth 0. */
  Kept checkpoint(Session session, Relation rows, Keeping how) {
    Command.Builder command = Command.newBuilder();
    var checkpoint = command.getCheckpointCommandBuilder().setLocal(true).setEager(how.isEager());
    checkpoint.setRelation(rows);
    checkpoint.getStorageLevelBuilder().setUseDisk(true).setUseMemory(!how.isOnDisk());
    checkpoint.getStorageLevelBuilder().setReplication(1);
    if (how.hasLineage()) {
      Session.mark(checkpoint.getRelationBuilder(), OF_RDD);
    }
    for (ExecutePlanResponse response :
        CollectionConverters.asJava(session.execute(command.build()))) {
      if (response.hasCheckpointCommandResult()) {
        String id = response.getCheckpointCommandResult().getRelation().getRelationId();
        Relation reference = Plans.reference(id);
        var release = application.releases.later(reference, id, true);
        return new Kept(reference, release, 0, false, 0, null);
      }
    }
    throw new IllegalStateException("The server has not named the rows of a stage.");
  }

  /** Of rows that the engine computes from `inputs`, with `needs` of their own. */
  private Kept keep(Relation rows, Collection<Kept> inputs, Collection<Object> needs, Keeping how) {
    int before = losses.get();
    int depth = 1 + inputs.stream().mapToInt(Kept::depth).max().orElse(0);
    boolean hasLineage = how.hasLineage() && !isLocal && depth <= DEPTH_MAX;
    Keeping actual = new Keeping(hasLineage, how.isEager(), how.isOnDisk());
    Kept kept = checkpoint(application.session(), rows, actual);
    boolean isFragile = !hasLineage || inputs.stream().anyMatch(Kept::isFragile);
    return new Kept(
        kept.relation(),
        kept.release(),
        hasLineage ? depth : 0,
        isFragile && !isLocal,
        how.hasLineage() ? before : Integer.MAX_VALUE,
        hasLineage || !how.isEager() ? Kept.needsOf(needs, inputs) : null);
  }

  // ---- stages ----

  private Relation plan(Walk.Step step, Walk walk, Packing packing, DataType results) {
    HashMap<Integer, Integer> stores = new HashMap<>();
    int last;
    synchronized (persisted) {
      persisted.forEach((rdd, store) -> stores.put(rdd.id(), store.id));
      last = Store.lastId();
    }
    Stage stage = packing.stage(step, walk.specs, stores, last);
    int cores = application.defaultParallelism();
    return Plans.apply(Plans.input(walk.routes.values(), walk.specs.size(), cores), stage, results);
  }

  private static boolean isUnserializable(Throwable error) {
    return error.getCause() instanceof NotSerializableException;
  }

  private void fill(Walk.Step step, Walk walk) {
    boolean isShuffle = step.sink() instanceof ShuffleDependency;
    StorageLevel level = Walk.levelOf(step.rdd());
    boolean isCheckpoint = !isShuffle && step.rdd().isLocallyCheckpointed();
    Keeping how = new Keeping(!isCheckpoint, !step.isDeferred(), !isShuffle && !level.useMemory());
    Packing packing = new Packing(application, step.store().tally);
    Relation rows = plan(step, walk, packing, Plans.ROWS);
    Kept kept;
    try {
      kept = keep(rows, walk.routes.keySet(), packing.needs, how);
    } catch (Exception error) { // Scala's are all unchecked
      packing.discard();
      if (isShuffle || isCheckpoint || !level.deserialized() || !isUnserializable(error)) {
        throw error;
      }
      step.store().isUnserializable = true;
      return;
    }
    if (kept.needs() == null) {
      packing.discard();
    }
    step.store().isArranged = false;
    for (int part : isShuffle ? List.of(Store.ALL) : step.parts()) {
      step.store().parts.put(part, kept);
    }
  }

  /** False if nothing is left of it to do. */
  private boolean trim(Walk.Step step) {
    if (step.sink() instanceof ShuffleDependency) {
      return find(step.store(), Store.ALL) == null;
    }
    if (step.store().uses.get() >= PARTIAL_USES_MAX) {
      step.parts().addAll(Walk.all(step.rdd()));
    }
    step.parts().removeIf(part -> find(step.store(), part) != null);
    return !step.parts().isEmpty() && !step.store().isUnserializable;
  }

  /** Runs the step, or else returns those that must run before it. */
  private Collection<Walk.Step> attempt(Walk.Step step) throws InterruptedException {
    step.store().filling.lockInterruptibly(); // its holder waits for a job that can be cancelled
    try (Walk walk = new Walk(this, step)) {
      if (trim(step)) {
        walk.run(step.parts().stream().mapToInt(Integer::intValue).toArray());
        if (walk.missing.isEmpty()) {
          fill(step, walk);
          step.store().uses.addAndGet(step.sink() instanceof ShuffleDependency ? 0 : 1);
        }
      }
      return walk.missing.values();
    } finally {
      step.store().filling.unlock();
    }
  }

  /** `check` is called between stages, and throws to end the job. */
  void prepare(Collection<Walk.Step> steps, Runnable check) {
    Deque<Walk.Step> pending = new ArrayDeque<>(steps);
    try {
      while (!pending.isEmpty()) {
        check.run();
        application.releases.flush();
        Collection<Walk.Step> earlier = attempt(pending.peek());
        if (earlier.isEmpty()) {
          pending.pop();
        }
        earlier.forEach(pending::push);
      }
    } catch (InterruptedException error) {
      throw Failures.unchecked(error);
    }
  }

  /** Otherwise each job that wants one partition would read the output of all map tasks. */
  private void arrangeIfProbed(ShuffleDependency<?, ?, ?> shuffle, Walk.Route route) {
    Store store = storeOf(shuffle);
    int count = shuffle.partitioner().numPartitions();
    if (store.isArranged
        || route.tasks().size() * PARTIAL_USES_MAX > count
        || store.uses.incrementAndGet() < PARTIAL_USES_MAX) {
      return;
    }
    int cores = application.defaultParallelism();
    Relation rows = Plans.arrange(route.kept().relation(), count, cores, "part", "source", "seq");
    Keeping how = new Keeping(true, true, false);
    store.parts.put(Store.ALL, keep(rows, List.of(route.kept()), List.of(), how));
    store.isArranged = true;
  }

  /**
   * Runs all earlier stages, and gives the last one to `finish`. That may be called again after a
   * loss. `parts` are those of its tasks, and not empty.
   */
  <T> T run(
      Walk.Step last, int[] parts, DataType results, Runnable check, Function<Query, T> finish) {
    Accumulators.Tally tally = last.isDeferred() ? null : new Accumulators.Tally();
    for (int attempts = 1; ; ) {
      int before = losses.get();
      Packing packing = new Packing(application, tally);
      try (Walk walk = new Walk(this, last)) {
        walk.run(parts);
        if (!walk.missing.isEmpty()) {
          walk.unpin();
          prepare(walk.missing.values(), check);
          continue;
        }
        check.run();
        walk.shuffles.forEach((shuffle, kept) -> arrangeIfProbed(shuffle, walk.routes.get(kept)));
        Relation relation = plan(last, walk, packing, results);
        return finish.apply(new Query(relation, Kept.needsOf(packing.needs, walk.routes.keySet())));
      } catch (Exception error) {
        if (!(error instanceof SparkThrowable typed && CHECKPOINT_LOST.equals(typed.getCondition()))
            || attempts++ == ATTEMPTS_MAX) {
          throw error;
        }
        losses.compareAndSet(before, before + 1);
      } finally {
        if (!last.isDeferred()) {
          packing.discard();
        }
        java.lang.ref.Reference.reachabilityFence(tally);
      }
    }
  }
}
