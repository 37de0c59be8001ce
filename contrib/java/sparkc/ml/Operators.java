package sparkc.ml;

import java.util.Objects;
import java.util.regex.Pattern;
import org.apache.spark.connect.proto.MlCommand;
import org.apache.spark.connect.proto.MlOperator;
import org.apache.spark.connect.proto.MlParams;
import org.apache.spark.connect.proto.MlRelation;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.feature.Bucketizer;
import org.apache.spark.ml.feature.HashingTF;
import org.apache.spark.ml.feature.SQLTransformer;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.util.DefaultParamsWritable;
import org.apache.spark.ml.util.HasTrainingSummary;
import org.apache.spark.sql.Dataset;
import sparkc.driver.Session;
import sparkc.shared.Invocation;

/** fit, transform and evaluate on the engine. Spark checks schemas first, for its exceptions. */
public final class Operators {
  public static final String PACKAGES =
      "classification|clustering|evaluation|feature|fpm|recommendation|regression";

  /** OneVsRest only combines other operators, as a pipeline does. */
  private static final Pattern NATIVE =
      Pattern.compile("org\\.apache\\.spark\\.ml\\.(" + PACKAGES + ")\\.(?!OneVsRest)\\w+");

  private static final int HASH_OF_SPARK_2 = 1;

  private Operators() {}

  private static boolean haveOneJar(Class<?> a, Class<?> b) {
    return Objects.equals(
        a.getProtectionDomain().getCodeSource(), b.getProtectionDomain().getCodeSource());
  }

  /**
   * Does the engine have it? A subclass may override anything, so it runs as JVM code. Libraries
   * put theirs into Spark's packages, so the name alone does not tell.
   */
  public static boolean isNative(Object operator) {
    Class<?> type = operator.getClass();
    return NATIVE.matcher(type.getName()).matches()
        && (haveOneJar(type, Model.class) || haveOneJar(type, Operators.class))
        && !(operator instanceof HashingTF hashing && hashing.hashFuncVersion() == HASH_OF_SPARK_2);
  }

  private static MlOperator.Builder describe(Params operator, MlOperator.OperatorType type) {
    return MlOperator.newBuilder()
        .setName(operator.getClass().getName())
        .setUid(operator.uid())
        .setType(type);
  }

  @SuppressWarnings("unchecked")
  public static <M extends Model<M>> Object fit(Invocation call) {
    Estimator<M> estimator = (Estimator<M>) call.self();
    Dataset<?> data = (Dataset<?>) call.arguments()[0];
    estimator.transformSchema(data.schema());
    MlCommand.Builder command = MlCommand.newBuilder();
    command
        .getFitBuilder()
        .setEstimator(describe(estimator, MlOperator.OperatorType.OPERATOR_TYPE_ESTIMATOR))
        .setParams(Literals.paramsOf(estimator))
        .setDataset(Requests.relationOf(data));
    Remote remote = Remote.create(Requests.sessionOf(data), command);
    M model = estimator.copyValues((M) Bundle.download(remote), ParamMap.empty());
    Models.register(model, remote);
    if (model instanceof HasTrainingSummary<?> summarized) {
      Summaries.attach(summarized, remote);
    }
    return model.setParent(estimator);
  }

  public static Object transform(Invocation call) {
    Transformer transformer = (Transformer) call.self();
    Dataset<?> data = (Dataset<?>) call.arguments()[0];
    if (!(transformer instanceof SQLTransformer)) { // whose check is a transformation
      transformer.transformSchema(data.schema());
    }
    Session session = Requests.sessionOf(data);
    MlParams params = Literals.paramsOf(transformer);
    MlRelation.Builder relation = MlRelation.newBuilder();
    var transform =
        relation.getTransformBuilder().setInput(Requests.relationOf(data)).setParams(params);
    if (hasData(transformer)) {
      transform.setObjRef(Models.toOverride(session, transformer, params).id());
    } else {
      transform.setTransformer(
          describe(transformer, MlOperator.OperatorType.OPERATOR_TYPE_TRANSFORMER));
    }
    return Requests.frame(session, relation);
  }

  /** Is there more to it than its parameters? */
  private static boolean hasData(Transformer transformer) {
    return transformer instanceof Model
        ? !(transformer instanceof Bucketizer)
        : !(transformer instanceof DefaultParamsWritable);
  }

  public static Object evaluate(Invocation call) {
    Params evaluator = (Params) call.self();
    Object data = call.arguments()[0];
    MlCommand.Builder command = MlCommand.newBuilder();
    command
        .getEvaluateBuilder()
        .setEvaluator(describe(evaluator, MlOperator.OperatorType.OPERATOR_TYPE_EVALUATOR))
        .setParams(Literals.paramsOf(evaluator))
        .setDataset(Requests.relationOf(data));
    return Requests.run(Requests.sessionOf(data), command).getParam().getDouble();
  }
}
