import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;

/** Prints the user that Hive's JDBC driver is at a URL. */
public final class HiveUser {
  public static void main(String[] arguments) throws SQLException {
    try (Connection connection = DriverManager.getConnection(arguments[0])) {
      ResultSet rows = connection.createStatement().executeQuery("SELECT current_user()");
      rows.next();
      System.out.println(rows.getString(1));
    }
  }
}
