import java.io.ByteArrayOutputStream

import Cases._

/** Prints a line for each case, whatever it throws. */
object Library {
  def run(name: String)(value: => Any): Unit = println(name + ": " + (try text(value) catch {
    case e: Throwable => e.printStackTrace(); "fails with " + e
  }).replace("\n", "/"))

  /** The lines that a library's own example prints, sorted, since it shows maps and unordered rows. */
  def example(name: String, args: String*): Unit = run(name.split('.').last) {
    val out = new ByteArrayOutputStream
    Console.withOut(out)(Class.forName(name).getMethod("main", classOf[Array[String]]).invoke(null, args.toArray))
    out.toString.linesIterator.toSeq.sorted
  }
}
