package sparkc.ml;

import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.spark.connect.proto.Fetch;
import org.apache.spark.connect.proto.MlCommand;
import org.apache.spark.connect.proto.MlRelation;
import org.apache.spark.connect.proto.ObjectRef;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import sparkc.driver.Session;
import sparkc.shared.Invocation;
import sparkc.shared.Unreachable;

/**
 * An object of the engine: a model, a summary or a bundle. It is freed once `id` is unreachable,
 * which the messages that name it prevent. `member` is the attribute that leads from that ID to the
 * object, or null.
 */
record Remote(Session session, ObjectRef id, String member) {
  private static final Queue<Dropped> DROPPED = new ConcurrentLinkedQueue<>();

  private record Dropped(Session session, String id) {}

  /** It has the functions that belong to no model. */
  static Remote helper(Session session) {
    return new Remote(
        session, ObjectRef.newBuilder().setId("______ML_CONNECT_HELPER______").build(), null);
  }

  /** The object that the command returns. */
  static Remote create(Session session, MlCommand.Builder command) {
    freeDropped();
    ObjectRef id = Requests.run(session, command).getOperatorInfo().getObjRef();
    Dropped dropped = new Dropped(session, id.getId());
    Unreachable.then(id, () -> DROPPED.add(dropped));
    return new Remote(session, id, null);
  }

  private static void freeDropped() {
    Map<Session, MlCommand.Builder> commands = new HashMap<>();
    for (Dropped each; (each = DROPPED.poll()) != null; ) {
      if (!each.session.application().isStopped()) {
        commands
            .computeIfAbsent(each.session, session -> MlCommand.newBuilder())
            .getDeleteBuilder()
            .addObjRefsBuilder()
            .setId(each.id);
      }
    }
    commands.forEach(Requests::run);
  }

  Remote member(String name) {
    return new Remote(session, id, name);
  }

  private Fetch fetch(String name, Object... arguments) {
    Fetch.Builder fetch = Fetch.newBuilder().setObjRef(id);
    if (member != null) {
      fetch.addMethodsBuilder().setMethod(member);
    }
    Fetch.Method.Builder method = fetch.addMethodsBuilder().setMethod(name);
    for (Object argument : arguments) {
      if (argument instanceof Dataset) {
        method.addArgsBuilder().setInput(Requests.relationOf(argument));
      } else {
        method.addArgsBuilder().setParam(Literals.of(argument));
      }
    }
    return fetch.build();
  }

  Remote object(String method, Object... arguments) {
    return create(session, MlCommand.newBuilder().setFetch(fetch(method, arguments)));
  }

  Dataset<Row> frame(String method, Object... arguments) {
    return Requests.frame(session, MlRelation.newBuilder().setFetch(fetch(method, arguments)));
  }

  /** Calls the engine's method of the same name, which returns a value or a DataFrame. */
  Object forward(Invocation call) {
    if (call.resultType() == Dataset.class) {
      return frame(call.name(), call.arguments());
    }
    var command = MlCommand.newBuilder().setFetch(fetch(call.name(), call.arguments()));
    return Literals.valueOf(Requests.run(session, command).getParam(), call.resultType());
  }
}
