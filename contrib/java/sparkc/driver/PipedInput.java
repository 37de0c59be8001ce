package sparkc.driver;

import ammonite.compiler.Parsers$;
import ammonite.repl.api.FrontEnd;
import ammonite.util.Colors;
import ammonite.util.Res;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Reader;
import java.io.UncheckedIOException;
import scala.Function1;
import scala.Function2;
import scala.Option;
import scala.Tuple2;
import scala.Tuple3;
import scala.collection.immutable.IndexedSeq;
import scala.collection.immutable.Seq;
import scala.runtime.BoxedUnit;
import scala.util.Either;

/** Reads the shell's statements when there is no terminal, which Ammonite's own editors need. */
public final class PipedInput implements FrontEnd {
  private BufferedReader lines;

  @Override
  public int width() {
    return 120;
  }

  @Override
  public int height() {
    return 100;
  }

  /** A line that starts with a dot continues a statement. It does not wait for one. */
  private boolean continues() throws IOException {
    int next = ' ';
    lines.mark(width());
    for (int n = 1; n < width() && (next == ' ' || next == '\t') && lines.ready(); n++) {
      next = lines.read();
    }
    lines.reset();
    return next == '.';
  }

  private Res<?> read() throws IOException {
    StringBuilder code = new StringBuilder();
    for (String line; (line = lines.readLine()) != null; ) {
      code.append(line).append('\n');
      Option<Either<String, Seq<String>>> parsed =
          Parsers$.MODULE$.split(code.toString(), true, "(console)");
      if (parsed.isDefined() && !continues()) {
        return parsed
            .get()
            .<Res<?>>fold(
                Res.Failure::new, parts -> new Res.Success<>(new Tuple2<>(code.toString(), parts)));
      }
    }
    return code.isEmpty()
        ? new Res.Exit(BoxedUnit.UNIT)
        : new Res.Failure("The input ends inside a statement.");
  }

  @Override
  @SuppressWarnings("unchecked")
  public Res<Tuple2<String, Seq<String>>> action(
      InputStream input,
      Reader reader,
      OutputStream output,
      String prompt,
      Colors colors,
      Function2<Object, String, Tuple3<Object, Seq<String>, Seq<String>>> complete,
      IndexedSeq<String> history,
      Function1<String, BoxedUnit> remember) {
    lines = lines == null ? new BufferedReader(reader) : lines;
    try {
      return (Res<Tuple2<String, Seq<String>>>) read();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
