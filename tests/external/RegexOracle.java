import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;

/**
 * Reads lines of a pattern and a subject in hexadecimal UTF-8, and prints what java.util.regex
 * finds.
 */
public class RegexOracle {
  static String decode(String hex) {
    return new String(HexFormat.of().parseHex(hex), StandardCharsets.UTF_8);
  }

  /** The offset in UTF-8 of each UTF-16 index; -1 within a surrogate pair. */
  static int[] offsets(String text) {
    int[] offsets = new int[text.length() + 1];
    for (int i = 0; i < text.length(); ) {
      int c = text.codePointAt(i);
      int next = i + Character.charCount(c);
      offsets[i + 1] = -1;
      offsets[next] = offsets[i] + (c < 0x80 ? 1 : c < 0x800 ? 2 : c < 0x10000 ? 3 : 4);
      i = next;
    }
    return offsets;
  }

  /** "skip" where Java cuts a character in two, which sparkc does not do. */
  static String matches(Pattern pattern, String subject) {
    int[] offsets = offsets(subject);
    StringBuilder answer = new StringBuilder();
    for (Matcher m = pattern.matcher(subject); m.find(); ) {
      for (int k = 0; k <= m.groupCount(); k++) {
        answer.append(k == 0 ? "" : ",");
        if (m.start(k) < 0) {
          continue;
        }
        if (offsets[m.start(k)] < 0 || offsets[m.end(k)] < 0) {
          return "skip";
        }
        answer.append(offsets[m.start(k)]).append('-').append(offsets[m.end(k)]);
      }
      answer.append(';');
    }
    return answer.length() == 0 ? "none" : answer.toString();
  }

  static String answer(String pattern, String subject) {
    try {
      return matches(Pattern.compile(pattern), subject);
    } catch (PatternSyntaxException e) {
      return "invalid";
    } catch (RuntimeException | StackOverflowError e) {
      return "skip";
    }
  }

  public static void main(String[] arguments) throws Exception {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintWriter out = new PrintWriter(System.out);
    for (String line; (line = in.readLine()) != null; ) {
      String[] fields = line.split(" ", -1);
      out.println(answer(decode(fields[0]), decode(fields[1])));
    }
    out.flush();
  }
}
