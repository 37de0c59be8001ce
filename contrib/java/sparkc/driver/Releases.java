package sparkc.driver;

import java.lang.ref.Cleaner;
import java.util.ArrayList;
import java.util.List;
import org.apache.spark.connect.proto.Command;
import sparkc.shared.Unreachable;

/** Frees what the server keeps for objects that the program has dropped. Any thread. */
public final class Releases {
  /** So many plans are released in one request. */
  private static final int PLANS_MAX = 128;

  private final Application application;
  private final List<String> ids = new ArrayList<>();
  private boolean isDue;

  Releases(Application application) {
    this.application = application;
  }

  private synchronized void add(String id, boolean holdsData) {
    ids.add(id);
    isDue |= holdsData || ids.size() >= PLANS_MAX;
  }

  /** Releases the ID when `owner` is unreachable, or at `clean`. */
  public Cleaner.Cleanable later(Object owner, String id, boolean holdsData) {
    return Unreachable.then(owner, () -> add(id, holdsData));
  }

  public void now(String id) {
    add(id, true);
    flush();
  }

  private synchronized List<String> take() {
    List<String> due = isDue ? List.copyOf(ids) : List.of();
    ids.subList(0, due.size()).clear();
    isDue = false;
    return due;
  }

  public void flush() {
    List<String> due = take();
    if (due.isEmpty() || application.isStopped()) {
      return;
    }
    Command.Builder command = Command.newBuilder();
    command
        .getRemoveCachedRemoteRelationCommandBuilder()
        .getRelationBuilder()
        .setRelationId(String.join(",", due));
    try {
      application.session().execute(command.build());
    } catch (Exception error) { // it was cancelled; the next request reports anything worse
      due.forEach(id -> add(id, false));
    }
  }
}
