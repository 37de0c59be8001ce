package sparkc.rdd;

import java.lang.ref.Cleaner;
import java.util.Collection;
import java.util.List;
import org.apache.spark.connect.proto.Relation;

/**
 * Rows that the engine keeps as a local checkpoint, until `relation` is unreachable or `release` is
 * called.
 *
 * @param depth how many stages the engine goes back to compute lost rows again
 * @param isFragile that way leads to rows without lineage, so only the driver can repair a loss
 * @param losses of such rows, before these were planned
 * @param needs null, or what must stay reachable while the engine may run those stages
 */
record Kept(
    Relation relation,
    Cleaner.Cleanable release,
    int depth,
    boolean isFragile,
    int losses,
    Object needs) {
  /** Null if there are none. */
  static Object needsOf(Collection<Object> own, Collection<Kept> inputs) {
    List<Object> all = new java.util.ArrayList<>(own);
    inputs.stream().map(Kept::needs).filter(needs -> needs != null).forEach(all::add);
    return all.isEmpty() ? null : all.toArray();
  }

  @Override
  public boolean equals(Object other) {
    return this == other;
  }

  @Override
  public int hashCode() {
    return System.identityHashCode(this);
  }
}
