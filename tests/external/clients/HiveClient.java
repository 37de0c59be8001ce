import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Timestamp;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Prints what Hive's JDBC driver gets from a URL. Its arguments are that, and a query with all
 * types.
 */
public final class HiveClient {
  private static final String ENDLESS = "SELECT sum(crc32(string(id))) FROM range(1000000000000)";

  private static void print(ResultSet rows) throws SQLException {
    ResultSetMetaData m = rows.getMetaData();
    for (int i = 1; i <= m.getColumnCount(); i++) {
      System.out.printf(
          "%s:%s:%d,%d ",
          m.getColumnLabel(i), m.getColumnTypeName(i), m.getPrecision(i), m.getScale(i));
    }
    System.out.println();
    while (rows.next()) {
      Object[] values = new Object[m.getColumnCount()];
      for (int i = 0; i < values.length; i++) {
        values[i] = rows.getObject(i + 1);
      }
      System.out.println(Arrays.deepToString(values));
    }
  }

  private static void fail(Statement statement, String sql) {
    try {
      System.out.println("no error: " + statement.execute(sql));
    } catch (SQLException e) {
      System.out.println(e.getClass() + " " + e.getSQLState() + " " + e.getMessage().split("]")[0]);
    }
  }

  private static void browse(DatabaseMetaData m) throws SQLException {
    System.out.println(m.getDatabaseProductName() + " " + m.getDatabaseProductVersion());
    print(m.getCatalogs());
    print(m.getSchemas());
    print(m.getTableTypes());
    print(m.getTypeInfo());
    print(m.getTables(null, "default", "%", new String[] {"TABLE", "VIEW"}));
    print(m.getColumns(null, "default", "visits", "%"));
    print(m.getPrimaryKeys(null, "default", "visits"));
  }

  private static void scroll(Connection connection) throws SQLException {
    Statement statement =
        connection.createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_READ_ONLY);
    statement.setFetchSize(777);
    ResultSet rows = statement.executeQuery("SELECT id FROM range(100000) ORDER BY id % 7, id");
    for (int pass = 0; pass < 2; pass++) {
      long hash = 0;
      while (rows.next()) {
        hash = 31 * hash + rows.getLong(1);
      }
      System.out.println(hash);
      rows.beforeFirst();
    }
  }

  private static void cancel(Statement statement) {
    try {
      statement.cancel();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  public static void main(String[] arguments) throws SQLException {
    try (Connection connection =
        DriverManager.getConnection(arguments[0] + "?a=1#b=2", "ada", "")) {
      Statement statement = connection.createStatement();
      print(statement.executeQuery(arguments[1]));
      print(statement.executeQuery("SELECT current_user(), ${hiveconf:a}, ${b}"));
      statement.execute("CREATE TABLE visits (name VARCHAR(9), at TIMESTAMP) USING parquet");
      PreparedStatement insert =
          connection.prepareStatement("INSERT INTO visits VALUES (?, timestamp(?))");
      insert.setString(1, "o'neil");
      insert.setTimestamp(2, Timestamp.valueOf("2024-02-29 12:00:00.25"));
      System.out.println(
          insert.executeUpdate() + " " + connection.isValid(5) + " " + connection.getSchema());
      print(statement.executeQuery("SELECT * FROM visits"));
      browse(connection.getMetaData());
      scroll(connection);
      statement.execute("DROP TABLE visits");
      fail(statement, "SELECT * FROM visits");
      fail(statement, "SELECT 1 / 0");
      CompletableFuture.delayedExecutor(3, TimeUnit.SECONDS).execute(() -> cancel(statement));
      fail(statement, ENDLESS);
      statement.setQueryTimeout(1);
      fail(statement, ENDLESS);
    }
  }
}
