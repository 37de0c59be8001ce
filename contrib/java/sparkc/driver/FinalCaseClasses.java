package sparkc.driver;

import ammonite.compiler.iface.CodeWrapper;
import ammonite.util.Imports;
import ammonite.util.Name;
import ammonite.util.Util;
import java.util.regex.Pattern;
import org.apache.spark.sql.application.ExtendedCodeClassWrapper$;
import scala.Tuple3;
import scala.collection.immutable.Seq;

/**
 * Wraps the shell's input as Spark's client does, and makes its case classes final. Otherwise their
 * equals also compares the wrapper, of which each task has a copy, and equal keys would not meet.
 */
final class FinalCaseClasses extends CodeWrapper {
  private static final CodeWrapper SPARKS = ExtendedCodeClassWrapper$.MODULE$;

  /** A literal, or else a definition with what precedes it. */
  private static final Pattern DEFINITION =
      Pattern.compile(
          "(?ms)\"\"\".*?\"\"\"|\"(?:\\\\.|[^\"\\\\\\n]++)*+\"|'\\\\?\"'"
              + "|((?:^|[;{])[ \\t]*+)case\\s++class\\s++(\\w++)");

  private static String rewrite(String code) {
    return DEFINITION
        .matcher(code)
        .replaceAll(
            found ->
                found.group(2) == null
                        || Pattern.compile("extends\\s+" + found.group(2) + "\\b")
                            .matcher(code)
                            .find()
                    ? "$0"
                    : "$1final case class $2");
  }

  @Override
  public Seq<Name> wrapperPath() {
    return SPARKS.wrapperPath();
  }

  @Override
  public Tuple3<String, String, Object> apply(
      String code,
      Util.CodeSource source,
      Imports imports,
      String print,
      Name wrapper,
      String extra) {
    return SPARKS.apply(code, source, imports, print, wrapper, extra);
  }

  @Override
  public Tuple3<String, Object, Object> wrapCode(
      Util.CodeSource source,
      Name wrapper,
      String code,
      String print,
      Imports imports,
      String extra,
      boolean marks) {
    return SPARKS.wrapCode(source, wrapper, rewrite(code), print, imports, extra, marks);
  }
}
