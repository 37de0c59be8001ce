package sparkc.ml;

import org.apache.spark.connect.proto.Command;
import org.apache.spark.connect.proto.MlCommand;
import org.apache.spark.connect.proto.MlCommandResult;
import org.apache.spark.connect.proto.MlRelation;
import org.apache.spark.connect.proto.Relation;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import scala.runtime.BoxedUnit;
import sparkc.driver.Session;

/** The commands and relations of Spark Connect's ml.proto. */
final class Requests {
  private Requests() {}

  static Session sessionOf(Object dataset) {
    return Session.of(((Dataset<?>) dataset).sparkSession());
  }

  static Relation relationOf(Object dataset) {
    return ((org.apache.spark.sql.connect.Dataset<?>) dataset).plan().getRoot();
  }

  static MlCommandResult run(Session session, MlCommand.Builder command) {
    return session
        .execute(Command.newBuilder().setMlCommand(command).build())
        .find(response -> response.hasMlCommandResult())
        .get()
        .getMlCommandResult();
  }

  static Dataset<Row> frame(Session session, MlRelation.Builder relation) {
    return session.newDataFrame(
        builder -> {
          builder.setMlRelation(relation);
          return BoxedUnit.UNIT;
        });
  }
}
