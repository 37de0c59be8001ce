package sparkc.worker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import sparkc.connector.Commits;
import sparkc.connector.Link;
import sparkc.shared.Causes;
import sparkc.shared.Failures;
import sparkc.shared.Logs;

/**
 * The JVM of an executor (roles/executor/jvm/process.h). Each worker is a thread. In local mode
 * they run in the application's JVM.
 */
public final class Main {
  private static final int GRACE_MS = 10_000; // for a function that its executor has given up
  private static final int STUCK_STATUS = 70;

  /** The workers that run a job which their executor still wants. */
  private static final Set<Thread> BUSY = ConcurrentHashMap.newKeySet();

  private static volatile boolean isApplication;

  private Main() {}

  static Thread newThread(String name, Runnable work) {
    Thread thread = new Thread(null, work, name, 4 << 20, false); // the stack of Spark's tasks
    thread.setDaemon(true);
    return thread;
  }

  private static Thread start(String name, Runnable work) {
    Thread thread = newThread(name, work);
    thread.start();
    return thread;
  }

  /** The executor never writes to such a connection. */
  private static void awaitEnd(SocketChannel connection) {
    try (connection) {
      connection.read(ByteBuffer.allocate(1));
    } catch (IOException error) {
      // that is an end too
    }
  }

  /** Returns the bytes of its last frame. `link` is null for the job of a task. */
  private static byte[] work(Channel channel, Fields record, Link link) throws Throwable {
    if (link != null) {
      SessionFiles.of(record).enter(channel, record);
      return link.answer(record);
    }
    try (Job job = new Job(channel, record)) {
      job.run();
      return job.updates.toByteArray();
    }
  }

  /** False if it has failed, after which the executor uses this worker no more. */
  @SuppressWarnings("try")
  private static boolean run(Channel channel, Fields record, Link link) throws IOException {
    long timeoutMs =
        record.has("connector") ? record.records("connector").get(0).number("timeout ms") : 0;
    byte[] result;
    try (Watchdog watchdog = timeoutMs > 0 ? new Watchdog(channel, timeoutMs) : null) {
      result = work(channel, record, link);
    } catch (Channel.Closed closed) {
      return false;
    } catch (Throwable error) { // whatever the function throws
      Thread.interrupted(); // or the channel would close
      String summary = Failures.summarize(error);
      String serialized = Causes.serialize(error);
      channel.send(Channel.FAILED, serialized == null ? summary : summary + '\0' + serialized);
      return false;
    }
    Thread.interrupted();
    channel.send(Channel.DONE, ByteBuffer.wrap(result));
    return true;
  }

  private static void serve(SocketChannel socket) {
    Link link = null; // once the driver has taken this worker for the calls of connectors
    try (Channel channel = new Channel(socket)) {
      for (boolean goesOn = true; goesOn; ) {
        Fields record = new Fields(channel.receiveBytes());
        link = link == null && record.has("guest") ? new Link(record) : link;
        BUSY.add(Thread.currentThread());
        try {
          goesOn = run(channel, record, link);
        } finally {
          BUSY.remove(Thread.currentThread());
        }
      }
    } catch (IOException | Channel.Closed error) {
      // the executor wants no more
    } finally {
      if (link != null) {
        link.close();
      }
    }
  }

  /** A thread cannot be killed. One that goes on ends the JVM, as soon as that hurts no job. */
  private static void watch(SocketChannel lifeline, Thread worker) {
    awaitEnd(lifeline);
    BUSY.remove(worker);
    Attempt.interrupt(worker);
    worker.interrupt();
    if (isApplication) {
      return;
    }
    try {
      for (worker.join(GRACE_MS); worker.isAlive(); worker.join(GRACE_MS / 10)) {
        BUSY.remove(worker);
        if (BUSY.isEmpty() && !Commits.arePending()) {
          System.err.println("WARN: A cancelled Java or Scala function goes on; its JVM ends.");
          Runtime.getRuntime().halt(STUCK_STATUS);
        }
      }
    } catch (InterruptedException error) {
      Thread.currentThread().interrupt();
    }
  }

  private static void accept(ServerSocketChannel listener) throws IOException {
    for (int number = 0; ; number++) {
      SocketChannel socket = listener.accept();
      SocketChannel lifeline = listener.accept();
      Thread worker = start("sparkc-worker-" + number, () -> serve(socket));
      start("sparkc-lifeline-" + number, () -> watch(lifeline, worker));
    }
  }

  /** Returns at once. A cancelled function that goes on is left to run, as in Spark. */
  public static void serveInApplication(ServerSocketChannel listener) {
    isApplication = true;
    start(
        "sparkc-workers",
        () -> {
          try (listener) {
            accept(listener);
          } catch (IOException error) {
            throw new UncheckedIOException("No more functions can run.", error);
          }
        });
  }

  public static void main(String[] arguments) throws IOException {
    ServerSocketChannel listener = (ServerSocketChannel) System.inheritedChannel();
    SocketChannel tie = listener.accept();
    start(
        "sparkc-tie",
        () -> {
          awaitEnd(tie);
          System.exit(0);
        });
    try {
      Logs.configure(Main.class.getClassLoader());
      accept(listener);
    } catch (IOException | RuntimeException | Error error) {
      error.printStackTrace();
      Runtime.getRuntime().halt(1); // a thread of the user's must not keep it alive
    }
  }
}
