package sparkc.rdd;

import java.io.DataOutputStream;
import java.io.IOException;
import java.io.NotSerializableException;
import java.io.ObjectOutputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import org.apache.spark.SparkException;
import org.apache.spark.rdd.RDD;
import org.apache.spark.serializer.SerializationDebugger;
import org.apache.spark.util.AccumulatorV2;
import sparkc.driver.Application;
import sparkc.shared.Accumulators;
import sparkc.shared.Failures;

/** Serializes a stage, and notes what must stay reachable for as long as it may run. */
final class Packing {
  /** Of a parcel of partitions. With more, an executor would fetch many that it does not run. */
  private static final int GROUP_BYTES = 1 << 20;

  final Set<Object> needs = Collections.newSetFromMap(new IdentityHashMap<>());
  private final List<Parcel> parcels = new ArrayList<>();
  private final Application application;
  private final Accumulators.Tally tally;

  /** `tally` may be null. */
  Packing(Application application, Accumulators.Tally tally) {
    this.application = application;
    this.tally = tally;
  }

  private final class Stream extends ObjectOutputStream {
    Stream(OutputStream to) throws IOException {
      super(to);
      enableReplaceObject(true);
    }

    @Override
    protected Object replaceObject(Object object) {
      if (object instanceof BroadcastValue<?> broadcast && broadcast.holder() != null) {
        needs.add(broadcast.holder());
      } else if (object instanceof AccumulatorV2 && tally != null) {
        needs.add(tally);
      }
      return object;
    }
  }

  void write(Object value, OutputStream to) throws IOException {
    try (Stream out = new Stream(to)) {
      out.writeObject(value);
    } catch (NotSerializableException error) {
      Throwable cause = SerializationDebugger.improveException(value, error);
      throw Failures.unchecked(new SparkException("Task not serializable", cause));
    }
  }

  private Parcel finish(Parcel.Writer writer) throws IOException {
    Parcel parcel = writer.finish();
    if (!parcel.isInline()) {
      needs.add(parcel);
      parcels.add(parcel);
    }
    return parcel;
  }

  private Parcel pack(List<Integer> offsets, Bytes bytes) throws IOException {
    Parcel.Writer writer = new Parcel.Writer(application);
    DataOutputStream out = new DataOutputStream(writer);
    out.writeInt(offsets.size());
    for (int offset : offsets) {
      out.writeInt(offset);
    }
    out.write(bytes.array, 0, bytes.size);
    offsets.clear();
    bytes.size = 0;
    return finish(writer);
  }

  @SuppressWarnings("unchecked")
  Stage stage(Walk.Step step, List<Stage.Spec> specs, HashMap<Integer, Integer> stores, int last) {
    try {
      Parcel.Writer code = new Parcel.Writer(application);
      write(new Stage.Code((RDD<Object>) step.rdd(), step.sink()), code);
      List<Parcel> groups = new ArrayList<>();
      List<Integer> firsts = new ArrayList<>();
      List<Integer> offsets = new ArrayList<>();
      Bytes bytes = new Bytes();
      for (int task = 0; task < specs.size(); task++) {
        offsets.add(bytes.size);
        write(specs.get(task), bytes);
        if (bytes.size >= GROUP_BYTES || task + 1 == specs.size()) {
          firsts.add(task + 1 - offsets.size());
          groups.add(pack(offsets, bytes));
        }
      }
      return new Stage(
          finish(code),
          groups.toArray(Parcel[]::new),
          firsts.stream().mapToInt(Integer::intValue).toArray(),
          stores,
          last,
          tally == null ? 0 : tally.id,
          application.isLocal(),
          Environment.settings());
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot send a stage to the executors.", error);
    }
  }

  /** When the stage will not run again. */
  void discard() {
    parcels.forEach(Parcel::destroy);
  }
}
