package sparkc.connector;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ConcurrentHashMap;
import sparkc.worker.Fields;

/** Connections that the engine uses itself (roles/driver/tables/hosted/database.c). Any thread. */
final class Database {
  private static final Map<String, Connection> OPEN = new ConcurrentHashMap<>();

  private Database() {}

  private static Connection connect(Map<String, String> options) throws SQLException {
    String url = options.remove("url");
    Properties properties = new Properties();
    properties.putAll(options);
    return Jdbc.driver(Jdbc.findDriver(url)).connect(url, properties);
  }

  private static void putRows(ResultSet rows, Fields.Builder reply) throws SQLException {
    int count = rows.getMetaData().getColumnCount();
    for (int i = 1; i <= count; i++) {
      reply.put("column", rows.getMetaData().getColumnLabel(i));
    }
    while (rows.next()) {
      Fields.Builder row = new Fields.Builder();
      for (int i = 1; i <= count; i++) {
        String text = rows.getString(i);
        row.put(text == null ? "null" : "text", text == null ? "" : text);
      }
      reply.put("row", row.toBytes());
    }
  }

  private static void execute(Connection connection, Fields request, Fields.Builder reply)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(request.text("sql"))) {
      List<String> parameters = request.texts("parameter");
      for (int i = 0; i < parameters.size(); i++) {
        statement.setString(i + 1, parameters.get(i));
      }
      if (statement.execute()) {
        putRows(statement.getResultSet(), reply);
      }
    }
  }

  /** Some drivers would commit. */
  private static void close(Connection given) throws SQLException {
    try (Connection connection = given) {
      if (connection != null && !connection.getAutoCommit()) {
        connection.rollback();
      }
    }
  }

  private static Connection open(String id) throws SQLException {
    Connection connection = OPEN.get(id);
    if (connection == null) {
      throw new SQLException("The JVM that had the connection has ended.", "08003");
    }
    return connection;
  }

  static Fields.Builder answer(Fields request) throws SQLException {
    String id = request.text("connection");
    Fields.Builder reply = new Fields.Builder();
    switch (request.text("method")) {
      case "connect" -> OPEN.put(id, connect(Scope.pairsIn(request)));
      case "close" -> close(OPEN.remove(id));
      case "begin" -> open(id).setAutoCommit(false);
      case "commit" -> {
        open(id).commit();
        open(id).setAutoCommit(true);
      }
      case "probe" -> {
        try {
          execute(open(id), request, reply);
        } catch (SQLException error) { // drivers do not agree on the state for a missing table
          reply.put("has failed", true);
        }
      }
      default -> execute(open(id), request, reply);
    }
    return reply;
  }
}
