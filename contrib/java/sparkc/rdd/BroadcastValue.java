package sparkc.rdd;

import java.io.IOException;
import java.io.InputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.lang.ref.SoftReference;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.rdd.RDD;
import org.apache.spark.serializer.JavaSerializer;
import scala.reflect.ClassTag;
import sparkc.driver.Application;
import sparkc.shared.Unreachable;
import sparkc.worker.Job;

/** A broadcast variable. As in Spark, the tasks of a JVM share one value. */
public final class BroadcastValue<T> extends Broadcast<T> {
  private static final long serialVersionUID = 1;
  private static final AtomicLong IDS = new AtomicLong();
  private static final Map<UUID, WeakReference<BroadcastValue<?>>> ORIGINALS =
      new ConcurrentHashMap<>();
  private static final Map<Key, Copy> COPIES = new ConcurrentHashMap<>();
  private static final ThreadLocal<Boolean> PINS = ThreadLocal.withInitial(() -> false);

  /** Each session has classes of its own. */
  private record Key(UUID broadcast, long loader) {}

  /** An executor drops it when it needs the memory. */
  private static final class Copy {
    volatile SoftReference<Object[]> value;
  }

  private final UUID name = UUID.randomUUID();
  private Parcel parcel; // null in local mode
  private Environment.Settings settings; // null if Java's serializer has written it
  private transient Application application; // of the original
  private transient BroadcastValue<?> original; // in the application's JVM
  private transient WeakReference<Job> job; // that has deserialized it
  private transient volatile Object[] value; // its one element; null: not known, or destroyed

  private BroadcastValue(ClassTag<T> tag) {
    super(IDS.getAndIncrement(), tag);
  }

  public static <T> Broadcast<T> of(Application application, T value, ClassTag<T> tag) {
    if (value instanceof RDD) {
      throw new IllegalArgumentException(
          "Can not directly broadcast RDDs; instead, call collect() and broadcast the result.");
    }
    BroadcastValue<T> created = new BroadcastValue<>(tag);
    created.application = application;
    created.original = created;
    created.value = new Object[] {value};
    if (!application.isLocal()) {
      created.send(value);
    }
    UUID name = created.name;
    ORIGINALS.put(name, new WeakReference<>(created));
    Unreachable.then(created, () -> ORIGINALS.remove(name));
    return created;
  }

  private void send(Object value) {
    var serializer = Environment.get().serializer();
    settings = serializer instanceof JavaSerializer ? null : Environment.settings();
    Parcel.Writer out = new Parcel.Writer(application);
    serializer.newInstance().serializeStream(out).writeObject(value, RecordWriter.ANY).close();
    try {
      parcel = out.finish();
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot send a broadcast variable.", error);
    }
  }

  /**
   * While it is set, the variables that the thread serializes last until they are destroyed. The
   * function of a Dataset may run at any later time, as in a view.
   */
  public static void pinSerialized(boolean pins) {
    PINS.set(pins);
  }

  /** What must stay reachable while tasks may read the value; null if nothing. */
  Object holder() {
    return parcel != null && parcel.isInline() ? null : original;
  }

  private void writeObject(ObjectOutputStream out) throws IOException {
    assertValid();
    if (PINS.get() && holder() != null) {
      original.application.pinned.add(original);
    }
    out.defaultWriteObject();
  }

  private void readObject(ObjectInputStream in) throws IOException, ClassNotFoundException {
    in.defaultReadObject();
    WeakReference<BroadcastValue<?>> known = ORIGINALS.get(name);
    original = known == null ? null : known.get();
    job = new WeakReference<>(Job.current());
  }

  private Object[] load(Job running) {
    if (settings != null) {
      Environment.use(settings);
    }
    try (InputStream in = parcel.open(running)) {
      if (settings == null) {
        return new Object[] {sparkc.shared.Loader.read(in, running.loader)};
      }
      var stream = Environment.get().serializer().newInstance().deserializeStream(in);
      return new Object[] {stream.readObject(RecordWriter.ANY)};
    } catch (IOException error) {
      throw new UncheckedIOException("Cannot read " + this + ".", error);
    }
  }

  private Object[] fetch() {
    Job running = Job.current() == null ? job.get() : Job.current();
    if (running == null || parcel == null) {
      throw new IllegalStateException("Attempted to use " + this + " after it was destroyed.");
    }
    Copy copy = COPIES.computeIfAbsent(new Key(name, running.loader.number), key -> new Copy());
    synchronized (copy) {
      Object[] found = copy.value == null ? null : copy.value.get();
      if (found == null) {
        found = load(running);
        copy.value = new SoftReference<>(found);
        COPIES.values().removeIf(other -> other.value != null && other.value.refersTo(null));
      }
      return found;
    }
  }

  @Override
  @SuppressWarnings("unchecked")
  public T getValue() {
    if (value == null) {
      Object[] own = original == null ? null : original.value;
      value = own == null ? fetch() : own;
    }
    return (T) value[0];
  }

  @Override
  public void doUnpersist(boolean blocks) {
    if (original != null && parcel != null) {
      original.parcel.evict(original.application);
    }
  }

  @Override
  public void doDestroy(boolean blocks) {
    if (original != null) {
      original.value = null;
      original.application.pinned.remove(original);
      if (parcel != null) {
        original.parcel.destroy();
      }
    }
  }
}
