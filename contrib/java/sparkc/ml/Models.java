package sparkc.ml;

import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Predicate;
import org.apache.spark.connect.proto.MlParams;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.util.MLWritable;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import sparkc.driver.Session;
import sparkc.shared.Invocation;

/** The engine's copy of each model. One that was loaded or constructed gets it at its first use. */
public final class Models {
  private static final Map<Object, Copy> COPIES = Collections.synchronizedMap(new WeakHashMap<>());

  /** Only the parameters of a model can change. These were set when the copy was made. */
  private record Copy(Remote remote, MlParams params) {
    /** An application's own engine shares models among its sessions. */
    boolean isKnownTo(Session session) {
      return session == remote.session()
          || (session.application() == remote.session().application()
              && !session.application().isRemote());
    }
  }

  private Models() {}

  static Remote register(Params model, Remote remote) {
    COPIES.put(model, new Copy(remote, Literals.paramsOf(model)));
    return remote;
  }

  /** Returns `duplicate`, which has the data of `model`. */
  public static Object share(Object model, Object duplicate) {
    Copy copy = COPIES.get(model);
    if (copy != null) {
      COPIES.put(duplicate, copy);
    }
    return duplicate;
  }

  private static Remote find(Session session, Params model, Predicate<MlParams> isUsable) {
    Copy copy = COPIES.get(model);
    return copy != null && copy.isKnownTo(session) && isUsable.test(copy.params)
        ? new Remote(session, copy.remote.id(), null)
        : register(model, Bundle.upload(session, (MLWritable) model));
  }

  /** For a request that carries `params`, which override those of the copy but clear none. */
  static Remote toOverride(Session session, Params model, MlParams params) {
    return find(
        session,
        model,
        old -> params.getParamsMap().keySet().containsAll(old.getParamsMap().keySet()));
  }

  /** The model of the call, with its current parameters. */
  static Remote targetOf(Invocation call) {
    Params model = (Params) call.self();
    boolean hasInput = call.arguments().length > 0 && call.arguments()[0] instanceof Dataset;
    Session session =
        hasInput ? Requests.sessionOf(call.arguments()[0]) : Session.of(SparkSession.active());
    return find(session, model, Literals.paramsOf(model)::equals);
  }

  public static Object query(Invocation call) {
    return targetOf(call).forward(call);
  }
}
