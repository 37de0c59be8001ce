package sparkc.driver;

import ammonite.Main;
import ammonite.repl.api.FrontEnd;
import ammonite.runtime.Storage;
import ammonite.util.Bind;
import ammonite.util.Colors;
import ammonite.util.Res;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.tpolecat.typename.TypeName;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Spark's Connect REPL, put together from its parts. Spark's own main class would not take our
 * session, and fails without a terminal.
 */
public final class Shell {
  private static final String PRELUDE =
      """
      import org.apache.spark.sql.functions._
      import spark.implicits._
      import spark.sql
      val sc = spark.sparkContext
      spark.registerClassFinder(new org.apache.spark.sql.connect.client.AmmoniteClassFinder(repl.sess))
      repl.prompt() = "scala> "
      repl.frontEnd() = sparkc.driver.Shell.cancelling(repl.frontEnd(), spark)
      """;
  private static final String WITHOUT_TERMINAL =
      """
      repl.frontEnd() = new sparkc.driver.PipedInput
      """;
  private static final int PRELUDE_AT = 1; // of the parameters of Ammonite's main class
  private static final int STORAGE_AT = 4;
  private static final int BANNER_AT = 6;
  private static final int COLORS_AT = 12;
  private static final int WRAPPERS_AT = 13;

  private Shell() {}

  /** Ctrl-C interrupts the thread, which would end the editor and leave the query running. */
  public static FrontEnd cancelling(FrontEnd editor, SparkSession spark) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("action") && Thread.interrupted()) {
            spark.interruptAll();
          }
          try {
            return method.invoke(editor, arguments);
          } catch (InvocationTargetException error) {
            throw error.getCause();
          }
        };
    return (FrontEnd)
        Proxy.newProxyInstance(
            Shell.class.getClassLoader(), new Class<?>[] {FrontEnd.class}, handler);
  }

  /** The parameters that are not given get their defaults. */
  private static Main newRepl(Map<Integer, Object> given) throws ReflectiveOperationException {
    Constructor<?> constructor = Main.class.getConstructors()[0];
    Object[] arguments = new Object[constructor.getParameterCount()];
    for (int i = 1; i <= arguments.length; i++) {
      arguments[i - 1] =
          given.containsKey(i)
              ? given.get(i)
              : Main.class.getMethod("$lessinit$greater$default$" + i).invoke(null);
    }
    return (Main) constructor.newInstance(arguments);
  }

  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    Launch.prepare();
    System.setProperty(Launch.MAIN_CLASS, Shell.class.getName());
    SparkSession spark = new SessionBuilder().getOrCreate();
    String banner =
        "sparkc, with Spark's client "
            + spark.sparkContext().version()
            + ". The session is `spark`.";
    boolean hasTerminal = Boolean.getBoolean("sparkc.terminal");
    Main repl =
        newRepl(
            Map.of(
                PRELUDE_AT,
                hasTerminal ? PRELUDE : PRELUDE + WITHOUT_TERMINAL,
                STORAGE_AT,
                new Storage.InMemory(),
                BANNER_AT,
                Option.apply(banner),
                COLORS_AT,
                hasTerminal ? Colors.Default() : Colors.BlackWhite(),
                WRAPPERS_AT,
                new FinalCaseClasses(),
                WRAPPERS_AT + 1,
                new FinalCaseClasses()));
    Bind<?> session =
        new Bind<>("spark", spark, new TypeName<>("org.apache.spark.sql.connect.SparkSession"));
    Res<?> end = repl.run(CollectionConverters.asScala(List.<Bind<?>>of(session)).toSeq())._1();
    if (end instanceof Res.Failure failure) {
      System.err.println(failure.msg());
    } else if (end instanceof Res.Exception failure) {
      failure.t().printStackTrace();
    }
    System.exit(end instanceof Res.Failure || end instanceof Res.Exception ? 1 : 0);
  }
}
