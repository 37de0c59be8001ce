import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Runs queries through Hive's JDBC driver. Its arguments are a URL, the number of connections that
 * work at once, the number of rounds, and the queries, in which $N is the number of the connection.
 * Each round prints its seconds, its number of rows, and a hash of them that ignores their order.
 */
public final class HiveJobs {
  private record Answer(long rows, long hash) {
    Answer plus(Answer next) {
      return new Answer(rows + next.rows, 31 * hash + next.hash);
    }
  }

  private static Answer read(Connection connection, String sql) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet result = statement.executeQuery(sql)) {
      int columns = result.getMetaData().getColumnCount();
      long rows = 0;
      long hash = 0;
      for (; result.next(); rows++) {
        long row = 1;
        for (int i = 1; i <= columns; i++) {
          row = Long.rotateLeft(row, 27) * 1000003 + Objects.hashCode(result.getObject(i));
        }
        hash += row;
      }
      return new Answer(rows, hash);
    }
  }

  private static Answer readAll(Connection connection, String number, List<String> queries)
      throws SQLException {
    Answer all = new Answer(0, 0);
    for (String sql : queries) {
      all = all.plus(read(connection, sql.replace("$N", number)));
    }
    return all;
  }

  public static void main(String[] arguments) throws Exception {
    List<String> queries = Arrays.asList(arguments).subList(3, arguments.length);
    List<Connection> connections = new ArrayList<>();
    List<Callable<Answer>> clients = new ArrayList<>();
    for (int i = 0; i < Integer.parseInt(arguments[1]); i++) {
      String number = String.valueOf(i);
      Connection connection = DriverManager.getConnection(arguments[0], "user" + i, "");
      connections.add(connection);
      clients.add(() -> readAll(connection, number, queries));
    }
    ExecutorService pool = Executors.newFixedThreadPool(clients.size());
    try {
      for (int round = 0; round < Integer.parseInt(arguments[2]); round++) {
        long start = System.nanoTime();
        Answer all = new Answer(0, 0);
        for (Future<Answer> answer : pool.invokeAll(clients)) {
          all = all.plus(answer.get());
        }
        System.out.println((System.nanoTime() - start) / 1e9 + " " + all.rows + " " + all.hash);
      }
    } finally {
      pool.shutdownNow();
    }
    for (Connection connection : connections) {
      connection.close();
    }
  }
}
