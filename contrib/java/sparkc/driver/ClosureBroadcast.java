package sparkc.driver;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.UncheckedIOException;
import java.lang.ref.SoftReference;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.broadcast.Broadcast;
import scala.reflect.ClassTag;
import sparkc.shared.Loader;

/**
 * A broadcast variable whose bytes travel inside each function that uses it. As in Spark, the tasks
 * of an executor share one value.
 */
public final class ClosureBroadcast<T> extends Broadcast<T> {
  private static final long serialVersionUID = 1;
  private static final AtomicLong IDS = new AtomicLong();
  private static final Map<Key, SoftReference<Object>> VALUES = new HashMap<>();

  /** Each session has classes of its own. */
  private record Key(UUID broadcast, long loader) {}

  private final UUID name = UUID.randomUUID();
  private byte[] bytes;
  private transient T value;
  private transient volatile boolean hasValue;

  public ClosureBroadcast(T value, ClassTag<T> tag) {
    super(IDS.getAndIncrement(), tag);
    ByteArrayOutputStream serialized = new ByteArrayOutputStream();
    try (ObjectOutputStream out = new ObjectOutputStream(serialized)) {
      out.writeObject(value);
    } catch (IOException error) {
      throw new UncheckedIOException("The value of a broadcast must be serializable.", error);
    }
    this.bytes = serialized.toByteArray();
    this.value = value;
    hasValue = true;
  }

  @Override
  @SuppressWarnings("unchecked")
  public T getValue() {
    if (!hasValue) {
      value = (T) shared(Loader.current());
      hasValue = true;
    }
    return value;
  }

  private Object shared(Loader loader) {
    synchronized (VALUES) {
      VALUES.values().removeIf(reference -> reference.refersTo(null));
      Key key = new Key(name, loader.number);
      Object known = VALUES.containsKey(key) ? VALUES.get(key).get() : null;
      Object found = known == null ? loader.deserialize(bytes) : known;
      VALUES.put(key, new SoftReference<>(found));
      return found;
    }
  }

  /** An executor drops its copy when it needs the memory. */
  @Override
  public void doUnpersist(boolean blocks) {}

  @Override
  public void doDestroy(boolean blocks) {
    bytes = null;
    value = null;
  }
}
