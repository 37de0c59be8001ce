package sparkc.connector;

import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.connect.Dataset;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import sparkc.driver.Session;
import sparkc.shared.Failures;

/** The connector of a Table that the program itself has, such as that of a MemoryStream. */
public final class LentTable implements TableProvider {
  /** A query may outlast every reference of the program's, so they stay. */
  private static final Map<String, Table> TABLES = new ConcurrentHashMap<>();

  public LentTable() {}

  public static Dataset<Row> readStream(Session session, Table table) {
    if (session.application().isRemote()) {
      throw Failures.unsupported(table.name() + " is in this JVM. Submit without --remote.");
    }
    String id = UUID.randomUUID().toString();
    TABLES.put(id, table);
    return session.readStream().format(LentTable.class.getName()).option("table", id).load();
  }

  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    return Source.schemaOf(TABLES.get(options.get("table")));
  }

  @Override
  public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> options) {
    return TABLES.get(options.get("table"));
  }
}
