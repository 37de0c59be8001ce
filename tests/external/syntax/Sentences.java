import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import org.antlr.v4.runtime.Token;
import org.antlr.v4.runtime.atn.ATN;
import org.antlr.v4.runtime.atn.ATNState;
import org.antlr.v4.runtime.atn.RuleStopState;
import org.antlr.v4.runtime.atn.RuleTransition;
import org.antlr.v4.runtime.atn.Transition;
import org.apache.spark.sql.catalyst.parser.SqlBaseParser;
import org.apache.spark.sql.execution.SparkSqlParser;

/**
 * Prints statements that Spark's parser accepts: for each step of its grammar, the cheapest one
 * that takes it. Each round gives the tokens other random costs, and so the steps other contexts.
 */
public class Sentences {
  static final ATN GRAMMAR = SqlBaseParser._ATN;
  static final Map<String, String> SPELLINGS =
      Map.ofEntries(
          Map.entry("IDENTIFIER", "x"),
          Map.entry("BACKQUOTED_IDENTIFIER", "`y`"),
          Map.entry("STRING_LITERAL", "'1'"),
          Map.entry("DOUBLEQUOTED_STRING", "\"1\""),
          Map.entry("INTEGER_VALUE", "1"),
          Map.entry("BIGINT_LITERAL", "1L"),
          Map.entry("SMALLINT_LITERAL", "1S"),
          Map.entry("TINYINT_LITERAL", "1Y"),
          Map.entry("EXPONENT_VALUE", "1E0"),
          Map.entry("DECIMAL_VALUE", "1.0"),
          Map.entry("FLOAT_LITERAL", "1F"),
          Map.entry("DOUBLE_LITERAL", "1D"),
          Map.entry("BIGDECIMAL_LITERAL", "1BD"),
          Map.entry("EQ", "="),
          Map.entry("LTE", "<="),
          Map.entry("GTE", ">="));

  record Phrase(String text, double cost) {
    static final Phrase EMPTY = new Phrase("", 0);

    Phrase then(Phrase next) {
      return next == null ? null : new Phrase(text + next.text, cost + next.cost);
    }
  }

  /** From the start of a state's rule to the state, and from it to the rule's end. */
  final Phrase[] before = new Phrase[GRAMMAR.states.size()];

  final Phrase[] after = new Phrase[GRAMMAR.states.size()];

  /** What stands before and after a rule in a whole statement. */
  final Phrase[] left = new Phrase[SqlBaseParser.ruleNames.length];

  final Phrase[] right = new Phrase[SqlBaseParser.ruleNames.length];
  final double[] costs;

  Sentences(long seed) {
    costs = new Random(seed).doubles(GRAMMAR.maxTokenType + 1, 1, 3).toArray();
    for (int rule = 0; rule < left.length; rule++) {
      before[GRAMMAR.ruleToStartState[rule].stateNumber] = Phrase.EMPTY;
      after[GRAMMAR.ruleToStopState[rule].stateNumber] = Phrase.EMPTY;
    }
    left[SqlBaseParser.RULE_compoundOrSingleStatement] = Phrase.EMPTY;
    right[SqlBaseParser.RULE_compoundOrSingleStatement] = Phrase.EMPTY;
    while (relax()) {}
  }

  Phrase token(int type, ATNState in) {
    if (type == Token.EOF) {
      return Phrase.EMPTY;
    }
    String literal = SqlBaseParser.VOCABULARY.getLiteralName(type);
    String name = SqlBaseParser.VOCABULARY.getSymbolicName(type);
    String text =
        literal == null ? SPELLINGS.getOrDefault(name, name) : literal.replaceAll("^'|'$", "");
    boolean isKeywordAsName = SqlBaseParser.ruleNames[in.ruleIndex].matches("(?i).*nonReserved");
    return new Phrase(text + " ", isKeywordAsName ? 100 : costs[type]);
  }

  List<Phrase> phrases(ATNState from, Transition step) {
    List<Phrase> all = new ArrayList<>();
    if (step instanceof RuleTransition) {
      all.add(after[step.target.stateNumber]);
    } else if (step.isEpsilon()) {
      all.add(Phrase.EMPTY);
    } else if (step.getSerializationType() == Transition.WILDCARD) {
      all.add(token(SqlBaseParser.IDENTIFIER, from));
    } else if (step.getSerializationType() != Transition.NOT_SET) {
      step.label().toList().forEach(type -> all.add(token(type, from)));
    }
    all.remove(null);
    return all;
  }

  static int next(Transition step) {
    return (step instanceof RuleTransition call ? call.followState : step.target).stateNumber;
  }

  static Phrase join(Phrase... parts) {
    Phrase all = Phrase.EMPTY;
    for (Phrase part : parts) {
      all = all == null ? null : all.then(part);
    }
    return all;
  }

  static boolean lower(Phrase[] known, int at, Phrase found) {
    boolean isLower = found != null && (known[at] == null || found.cost < known[at].cost - 1e-9);
    known[at] = isLower ? found : known[at];
    return isLower;
  }

  static List<ATNState> states() {
    return GRAMMAR.states.stream().filter(s -> s != null && !(s instanceof RuleStopState)).toList();
  }

  boolean relax() {
    boolean changed = false;
    for (ATNState from : states()) {
      int at = from.stateNumber;
      for (Transition step : from.getTransitions()) {
        for (Phrase phrase : phrases(from, step)) {
          changed |= lower(before, next(step), join(before[at], phrase));
          changed |= lower(after, at, join(phrase, after[next(step)]));
        }
        if (step instanceof RuleTransition call) {
          Phrase ahead = join(left[from.ruleIndex], before[at]);
          Phrase behind = join(after[next(step)], right[from.ruleIndex]);
          Phrase[] known = {join(left[call.ruleIndex], right[call.ruleIndex])};
          if (lower(known, 0, join(ahead, behind))) {
            left[call.ruleIndex] = ahead;
            right[call.ruleIndex] = behind;
            changed = true;
          }
        }
      }
    }
    return changed;
  }

  void addTo(Set<String> sentences) {
    for (ATNState from : states()) {
      for (Transition step : from.getTransitions()) {
        for (Phrase phrase : phrases(from, step)) {
          Phrase inRule = join(before[from.stateNumber], phrase, after[next(step)]);
          Phrase whole = join(left[from.ruleIndex], inRule, right[from.ruleIndex]);
          if (whole != null) {
            sentences.add(whole.text.strip());
          }
        }
      }
    }
  }

  public static void main(String[] args) {
    Set<String> sentences = new TreeSet<>();
    for (int round = 0; round < Integer.parseInt(args[0]); round++) {
      new Sentences(round).addTo(sentences);
    }
    SparkSqlParser parser = new SparkSqlParser();
    for (String sentence : sentences) {
      try {
        parser.parsePlan(sentence);
        System.out.println(sentence);
      } catch (Exception | AssertionError rejected) {
        continue; // the grammar allows more than the parser
      }
    }
  }
}
