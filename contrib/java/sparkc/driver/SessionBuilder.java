package sparkc.driver;

import java.util.Map;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.SparkSession$;
import org.apache.spark.sql.SparkSessionBuilder;
import org.apache.spark.sql.SparkSessionCompanion;
import org.apache.spark.sql.SparkSessionExtensions;
import scala.Function1;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;
import scala.runtime.BoxedUnit;
import sparkc.shared.Failures;

/** What SparkSession.builder() passes its options to. The first session starts the server. */
public final class SessionBuilder extends SparkSessionBuilder {
  /** It stands for that of classic Spark, which SparkSession.builder() uses by default. */
  public static final SparkSessionCompanion COMPANION =
      new SparkSessionCompanion() {
        @Override
        public Option<SparkSession> tryCastToImplementation(SparkSession session) {
          return Option.apply(session);
        }

        @Override
        public SparkSessionBuilder builder() {
          return new SessionBuilder();
        }
      };

  /** With the options of a builder of sql.classic. */
  public static SparkSessionBuilder like(SparkSessionBuilder other) {
    SessionBuilder own = new SessionBuilder();
    own.options().addAll(other.options());
    return own;
  }

  @Override
  public boolean handleBuilderConfig(String key, String value) {
    return false;
  }

  @Override
  public SparkSessionBuilder withExtensions(Function1<SparkSessionExtensions, BoxedUnit> changes) {
    throw Failures.unsupported("Extensions change Spark's planner, which sparkc does not use.");
  }

  /** There is only one context, and it has started the application. */
  @Override
  public SparkSessionBuilder sparkContext(SparkContext context) {
    return this;
  }

  private static Session usable(Option<SparkSession> found) {
    return found.isDefined() && found.get() instanceof Session ours ? ours : null;
  }

  @Override
  public SparkSession getOrCreate() {
    if (TaskContext.get() != null) {
      throw Failures.unsupported(Failures.ONLY_DRIVER);
    }
    synchronized (SessionBuilder.class) {
      Session active = usable(SparkSession$.MODULE$.getActiveSession());
      Session found = active == null ? usable(SparkSession$.MODULE$.getDefaultSession()) : active;
      if (found == null) {
        return create();
      }
      found.application().apply(found, CollectionConverters.asJava(options()), true);
      return found;
    }
  }

  @Override
  public SparkSession create() {
    Map<String, String> options = CollectionConverters.asJava(options());
    Application application = Application.start(options);
    Session session = application.newSession();
    application.apply(session, application.changed(options), true);
    session.internals().addConfigured(application.settings());
    SparkSession$.MODULE$.setDefaultAndActiveSession(session);
    return session;
  }
}
