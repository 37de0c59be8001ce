package sparkc.driver;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.connect.client.RetryPolicy;
import org.apache.spark.sql.connect.client.SparkConnectClient;
import scala.collection.immutable.List$;
import sparkc.connector.Scope;
import sparkc.shared.Causes;
import sparkc.shared.Failures;
import sparkc.shared.Members;

/** The running application: one server and its sessions. It is thread-safe. */
public final class Application {
  private static final Set<String> CLIENT_SETTINGS = Set.of("spark.remote", "spark.api.mode");
  private static final Set<String> QUIET_LEVELS = Set.of("ERROR", "FATAL", "OFF");
  private static final Pattern LOCAL = Pattern.compile("local(?:\\[\\s*(\\d+|\\*).*)?");
  private static final int CORES_FRESH_MS = 1000;
  private static volatile Application running;
  private static boolean hasShutdownHook;
  private static volatile boolean hasFailed;

  public final JobLabels labels = new JobLabels(this);
  public final Releases releases = new Releases(this);
  public final SharedFiles files = new SharedFiles(this);

  /** What tasks may need at any later time. */
  public final Set<Object> pinned = ConcurrentHashMap.newKeySet();

  private final long startTimeMs = System.currentTimeMillis();
  private final Map<String, String> settings;
  private final Map<String, String> lateSettings = new ConcurrentHashMap<>(); // of all sessions
  private final Map<Session, Boolean> sessions = new WeakHashMap<>();
  private final Server server; // null with --remote, or if it is attached
  private final String url;
  private final String token; // null with --remote
  private final Path directory;
  private final Object contextLock = new Object();
  private volatile Context context;
  private Session first;
  private boolean isFirstTaken;
  private volatile int cores;
  private volatile long coresAskedMs;
  private volatile boolean isStopped;

  private Application(Map<String, String> settings) throws IOException, InterruptedException {
    this.settings = settings;
    Map<String, String> given = new TreeMap<>(settings);
    given.keySet().removeAll(CLIENT_SETTINGS);
    if (settings.containsKey("spark.remote") && System.getenv("SPARKC_TRIAL") != null) {
      throw Failures.unsupported(
          "A trial cannot use a remote server, which would make its changes for real.");
    }
    server = settings.containsKey("spark.remote") ? null : new Server(given);
    token = server == null ? null : server.token;
    directory = Launch.DIRECTORY;
    Causes.trustServer(server != null);
    setLogLevel(settings.getOrDefault("spark.log.level", "WARN"));
    url = server == null ? settings.get("spark.remote") : server.awaitAddress();
    if (server != null) {
      Warmup.connect(url);
    }
  }

  private Application(Map<String, String> settings, String url, String token, Path directory) {
    this.settings = settings;
    this.url = url;
    this.token = token;
    this.directory = directory;
    server = null;
    settings.keySet().removeAll(CLIENT_SETTINGS);
    Causes.trustServer(true);
    Warmup.beforeMain();
  }

  /** For connectors: the running one, or else that of the engine which has started this JVM. */
  public static Application attach(
      Map<String, String> settings, String url, String token, Path directory) {
    if (running == null) { // the lock may be held by a stop, which waits for the connector
      synchronized (Application.class) {
        running = running == null ? new Application(settings, url, token, directory) : running;
      }
    }
    return running;
  }

  /** Its program is in Python or SQL. */
  public boolean isAttached() {
    return server == null && token != null;
  }

  /** The running one; else a new one, with these settings above those of the command line. */
  public static synchronized Application start(Map<String, String> options) {
    if (running != null) {
      return running;
    }
    if (System.getenv("SPARKC_LAUNCH_DIR") == null) {
      throw Failures.unsupported(Failures.ONLY_DRIVER);
    }
    Map<String, String> settings = Launch.settings();
    settings.putAll(options);
    // The program's own JAR stays, as it does in Spark's local mode.
    settings.merge("spark.jars", System.getProperty("spark.jars", ""), Application::union);
    Warmup.beforeServer();
    try {
      running = new Application(settings);
    } catch (IOException | InterruptedException error) {
      throw new IllegalStateException("sparkc did not start: " + error.getMessage());
    }
    if (!hasShutdownHook) {
      Runtime.getRuntime().addShutdownHook(new Thread(Application::stopRunning, "sparkc-stop"));
      hasShutdownHook = true;
    }
    Listeners.addConfigured(running);
    return running;
  }

  /** Null if there is none. */
  public static Application running() {
    return running;
  }

  public static Thread startThread(String name, Runnable work) {
    Thread thread = new Thread(work, name);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }

  private static String union(String first, String second) {
    return String.join(
        ",", new java.util.LinkedHashSet<>(List.of((second + "," + first).split(","))));
  }

  static void markFailed() {
    hasFailed = true;
  }

  private static void stopRunning() {
    Application application = running; // without the lock, which a start may hold for long
    if (application != null) {
      if (application.context != null) {
        application.context.stop();
      }
      application.isStopped = true;
      if (application.server != null) {
        application.server.stop(hasFailed);
      }
    }
  }

  /** Ends all sessions, and the server. A later builder starts another application. */
  public void stop() {
    if (isAttached() || Scope.guest() != null) {
      throw Failures.unsupported("A connector cannot stop the application.");
    }
    synchronized (Application.class) {
      if (running != this) {
        return;
      }
      stopRunning();
      running = null;
    }
    allSessions().forEach(session -> session.disconnect(server == null));
  }

  public boolean isStopped() {
    return isStopped;
  }

  /** With --remote, the server is not the application's own, and may be Spark's. */
  public boolean isRemote() {
    return token == null;
  }

  private Matcher localMaster() {
    return LOCAL.matcher(settings.getOrDefault("spark.master", "local[*]"));
  }

  /** Its functions then run in this JVM. */
  public boolean isLocal() {
    return !settings.containsKey("spark.remote") && localMaster().matches();
  }

  /** It does not exist yet, and goes with the program. */
  public Path temporaryFile(String name) {
    return directory.resolve(name);
  }

  // ---- sessions ----

  private Session open(SparkConnectClient.Builder builder) {
    builder.connectionString(url);
    BatchFunctions batches = new BatchFunctions();
    if (!isRemote()) { // it does not come back once it has ended
      builder.option("authorization", "Bearer " + token);
      builder.retryPolicy(List$.MODULE$.<RetryPolicy>empty());
    }
    Session session = new Session(this, builder.interceptor(new Calls(this, batches)).build());
    batches.serve(session);
    return session;
  }

  /** The session of a connector's calls. The engine gives it the state of the caller's. */
  public Session connectGuest(String id, String user) {
    return open(SparkConnectClient.builder().sessionId(id).userId(user));
  }

  /** The caller's session lacks what connectors have set, unless it is one of this JVM. */
  public void prepareGuest(Session guest) {
    if (isAttached()) {
      lateSettings.forEach((key, value) -> guest.conf().set(key, value));
    }
  }

  /** `id` is that of a session that the server has; null: it is a new one. */
  Session connect(String id) {
    Session session =
        open(
            id == null ? SparkConnectClient.builder() : SparkConnectClient.builder().sessionId(id));
    synchronized (sessions) {
      sessions.put(session, true);
    }
    if (id == null) {
      lateSettings.forEach(session.conf()::set);
      files.sendAll(session);
    }
    if (id == null && isRemote()) {
      apply(session, settings, false);
      for (Path jar : Launch.paths("spark.jars")) {
        session.addArtifact(jar.toUri());
      }
    }
    return session;
  }

  /** It runs the stages of RDDs. Executors load classes for each session. */
  public Session session() {
    Session guest = Scope.guest();
    return guest == null ? firstSession() : guest;
  }

  private synchronized Session firstSession() {
    return first == null ? first = connect(null) : first;
  }

  /** For a builder. */
  synchronized Session newSession() {
    Session session = isFirstTaken ? connect(null) : firstSession();
    isFirstTaken = true;
    return session;
  }

  void release(Session session) {
    synchronized (sessions) {
      sessions.remove(session);
    }
    session.disconnect(true);
  }

  /** Sets those of a builder's options that can still change. */
  void apply(Session session, Map<String, String> options, boolean areLate) {
    List<String> ignored = new ArrayList<>();
    options.forEach(
        (key, value) -> {
          if (key.equals("spark.app.name") || CLIENT_SETTINGS.contains(key)) {
            return;
          }
          if (!session.trySet(key, value) && areLate && !Objects.equals(value, settings.get(key))) {
            ignored.add(key);
          }
        });
    if (!ignored.isEmpty() && (server == null || server.showsWarnings)) {
      System.err.println(
          "WARN: The application already runs, so these are ignored: "
              + String.join(", ", ignored)
              + ".");
    }
  }

  /** Those of `options` that it did not start with. */
  Map<String, String> changed(Map<String, String> options) {
    Map<String, String> changed = new TreeMap<>(options);
    changed.entrySet().removeIf(option -> option.getValue().equals(settings.get(option.getKey())));
    changed.remove("spark.jars"); // it has got more of them
    return changed;
  }

  public List<Session> allSessions() {
    synchronized (sessions) {
      return List.copyOf(sessions.keySet());
    }
  }

  // ---- for SparkContext ----

  public Context context() {
    return context == null ? context(null) : context;
  }

  /** `made` is a SparkContext that the program constructs, or null. */
  public Context context(SparkContext made) {
    synchronized (contextLock) {
      if (context == null) {
        context = new Context(this, made == null ? Members.blank(SparkContext.class) : made);
      } else if (made != null) {
        context.share(made);
      }
      return context;
    }
  }

  public int defaultParallelism() {
    String configured = settings.get("spark.default.parallelism");
    Matcher local = localMaster();
    if (configured != null) {
      return Integer.parseInt(configured.trim());
    }
    if (local.matches()) {
      String slots = local.group(1) == null ? "1" : local.group(1);
      return slots.equals("*")
          ? Runtime.getRuntime().availableProcessors()
          : Integer.parseInt(slots);
    }
    if (System.currentTimeMillis() - coresAskedMs > CORES_FRESH_MS) {
      cores = Math.max(2, Integer.parseInt(ask("spark.sparkc.app.cores")));
      coresAskedMs = System.currentTimeMillis();
    }
    return cores;
  }

  public long startTimeMs() {
    return startTimeMs;
  }

  public Map<String, String> settings() {
    Map<String, String> all = new TreeMap<>(settings);
    all.putAll(lateSettings);
    return all;
  }

  /** A value that the engine has worked out, such as spark.app.id. */
  public String ask(String key) {
    return isAttached() && settings.containsKey(key)
        ? settings.get(key)
        : session().conf().get(key);
  }

  /** A null value unsets it. */
  public void setInAllSessions(String key, String value) {
    lateSettings.compute(key, (same, old) -> value);
    Runnable publish = () -> allSessions().forEach(session -> publish(session, key));
    if (Scope.guest() == null) {
      publish.run();
    } else { // one of them waits for this thread
      publish(Scope.guest(), key);
      startThread("sparkc-settings", publish);
    }
  }

  private void publish(Session session, String key) {
    String value = lateSettings.get(key);
    if (value == null) {
      session.conf().unset(key);
    } else {
      session.conf().set(key, value);
    }
  }

  /** The engine logs only warnings and errors. */
  public void setLogLevel(String level) {
    if (server != null) {
      server.showsWarnings = !QUIET_LEVELS.contains(level.toUpperCase(Locale.ROOT));
    }
  }
}
