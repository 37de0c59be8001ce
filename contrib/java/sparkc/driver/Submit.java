package sparkc.driver;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.jar.JarFile;
import java.util.jar.Manifest;
import sparkc.shared.Failures;

/** Runs the main class of a JAR. The arguments are the JAR's path and then the program's own. */
public final class Submit {
  private static final int CLASS_NOT_FOUND_STATUS = 101; // spark-submit's

  private Submit() {}

  /** Why the program cannot start. */
  private static final class Refusal extends Exception {
    private static final long serialVersionUID = 1;
    private final int status;

    Refusal(int status, String message) {
      super(message);
      this.status = status;
    }
  }

  private static String mainClass(String jar) throws Refusal {
    String name = System.getProperty(Launch.MAIN_CLASS, "");
    try (JarFile file = new JarFile(jar, false)) {
      Manifest manifest = name.isEmpty() ? file.getManifest() : null;
      name = manifest == null ? name : manifest.getMainAttributes().getValue("Main-Class");
    } catch (IOException error) {
      throw new Refusal(
          1, jar + " is not a valid JAR (" + error.getMessage() + "). Build it again.");
    }
    if (name == null || name.isEmpty()) {
      throw new Refusal(1, "The manifest of " + jar + " names no main class. Add --class NAME.");
    }
    return name;
  }

  /** Such a program could fail at any later time, after it has written a part of its results. */
  private static void refuseScala212(ClassLoader loader, String name) throws IOException, Refusal {
    for (String suffix : new String[] {".class", "$.class"}) {
      try (InputStream code = loader.getResourceAsStream(name.replace('.', '/') + suffix)) {
        if (code != null
            && Failures.isOfScala212(
                new String(code.readAllBytes(), StandardCharsets.ISO_8859_1))) {
          throw new Refusal(1, "Cannot run " + name + ". " + Failures.SCALA_2_12);
        }
      }
    }
  }

  private static Method mainMethod(ClassLoader loader, String jar) throws IOException, Refusal {
    String name = mainClass(jar);
    refuseScala212(loader, name);
    System.setProperty(Launch.MAIN_CLASS, name);
    try {
      Method main = Class.forName(name, false, loader).getMethod("main", String[].class);
      if (Modifier.isStatic(main.getModifiers())) {
        main.setAccessible(true);
        return main;
      }
    } catch (ClassNotFoundException error) {
      throw new Refusal(
          CLASS_NOT_FOUND_STATUS,
          "Neither " + jar + " nor --jars has the class " + name + ". Give --class its full name.");
    } catch (NoSuchMethodException error) {
      // as for one that is not static
    }
    throw new Refusal(1, name + " has no public static main(String[]). In Scala, name an object.");
  }

  public static void main(String[] arguments) {
    try {
      Method main = mainMethod(Launch.prepare(), arguments[0]);
      main.invoke(null, (Object) Arrays.copyOfRange(arguments, 1, arguments.length));
    } catch (Refusal refusal) {
      System.err.println("sparkc: " + refusal.getMessage());
      System.exit(refusal.status);
    } catch (IOException
        | IllegalAccessException
        | InvocationTargetException
        | LinkageError error) {
      System.err.print("Exception in thread \"main\" " + Failures.describe(error));
      Application.markFailed();
      System.exit(1);
    }
  }
}
