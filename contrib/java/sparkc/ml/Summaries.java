package sparkc.ml;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.WeakHashMap;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.classification.ClassificationModel;
import org.apache.spark.ml.util.HasTrainingSummary;
import scala.Option;
import sparkc.shared.Failures;
import sparkc.shared.Invocation;
import sparkc.shared.Members;

/** Summaries are blank instances of Spark's classes, whose methods ask the engine. */
public final class Summaries {
  private static final Map<Object, Remote> REMOTES =
      Collections.synchronizedMap(new WeakHashMap<>());

  private Summaries() {}

  /** Spark names it after the model's. `kind` is "Training" or empty. */
  private static Class<?> classFor(Object model, String kind) {
    String stem = model.getClass().getSimpleName().replaceFirst("Model$", "");
    List<String> names =
        new ArrayList<>(
            List.of(stem + kind + "SummaryImpl", stem + kind + "Summary", stem + "Summary"));
    if (model instanceof ClassificationModel<?, ?> classifier && classifier.numClasses() <= 2) {
      names.add(0, "Binary" + names.get(0));
    }
    return names.stream()
        .map(
            name ->
                Class.forName(
                    Model.class.getModule(), model.getClass().getPackageName() + "." + name))
        .filter(Objects::nonNull)
        .findFirst()
        .orElseThrow();
  }

  private static Object create(Object model, String kind, Remote remote) {
    Object summary = Members.blank(classFor(model, kind));
    REMOTES.put(summary, remote);
    return summary;
  }

  @SuppressWarnings("unchecked")
  static <T> void attach(HasTrainingSummary<T> model, Remote remote) {
    model.setSummary(Option.apply((T) create(model, "Training", remote.member("summary"))));
  }

  public static Object evaluate(Invocation call) {
    return create(call.self(), "", Models.targetOf(call).object("evaluate", call.arguments()));
  }

  /** Spark's constructors set a reference in the topmost class before they call any method. */
  private static boolean isBlank(Object summary) {
    Class<?> top = summary.getClass();
    while (top.getSuperclass() != Object.class) {
      top = top.getSuperclass();
    }
    return Arrays.stream(top.getDeclaredFields())
        .filter(field -> !field.getType().isPrimitive() && field.trySetAccessible())
        .allMatch(field -> Members.get(field, summary) == null);
  }

  public static Object attribute(Invocation call) {
    Remote remote = REMOTES.get(call.self());
    if (remote != null) {
      return remote.forward(call);
    }
    if (isBlank(call.self())) {
      throw Failures.unsupported(
          "The summary of a model is lost when it is serialized. Read "
              + call.name()
              + " on the driver, and pass its value on.");
    }
    return call.proceed();
  }
}
