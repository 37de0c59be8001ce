package sparkc.connector;

import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.spark.Partition;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SQLContext;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.execution.datasources.jdbc.JDBCPartition;
import org.apache.spark.sql.execution.datasources.jdbc.JdbcOptionsInWrite;
import org.apache.spark.sql.execution.datasources.jdbc.JdbcRelationProvider;
import org.apache.spark.sql.execution.datasources.jdbc.JdbcUtils;
import org.apache.spark.sql.jdbc.JdbcDialects;
import org.apache.spark.sql.sources.BaseRelation;
import org.apache.spark.sql.sources.CreatableRelationProvider;
import org.apache.spark.sql.sources.RelationProvider;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.shared.Failures;
import sparkc.shared.Members;
import sparkc.worker.Fields;

/** Spark's own connector for JDBC, with the drivers of the session's JARs. */
public final class Jdbc implements RelationProvider, CreatableRelationProvider {
  private static final String PREDICATE = "sparkc.predicate."; // roles/common/plan/sources/jdbc.h

  Jdbc() {}

  /** Spark's registry keeps the first class of a name, whose session may have ended. */
  public static Driver driver(String className) {
    try {
      return (Driver) Services.create(className);
    } catch (ClassNotFoundException error) {
      throw Failures.unchecked(error);
    }
  }

  /** DriverManager knows only the JARs with which the JVM has started. */
  static String findDriver(String url) {
    Throwable broken = null;
    for (String name : Services.names(Driver.class)) {
      try {
        if (driver(name).acceptsURL(url)) {
          return name;
        }
      } catch (Exception | LinkageError error) {
        broken = broken == null ? error : broken;
      }
    }
    try {
      return java.sql.DriverManager.getDriver(url).getClass().getName();
    } catch (SQLException none) {
      String scheme = url.replaceFirst("(?s)^(\\w*:?[\\w-]*).*", "$1");
      throw Failures.unchecked(
          new SQLException(
              "No suitable driver for " + scheme + ". Name its JAR in --jars or --packages.",
              "08001",
              broken));
    }
  }

  /** Moves the predicates of DataFrameReader.jdbc to `parts`. */
  private static scala.collection.immutable.Map<String, String> complete(
      scala.collection.immutable.Map<String, String> given, List<Partition> parts) {
    Map<String, String> options = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    options.putAll(
        CollectionConverters.asJava(CaseInsensitiveMap$.MODULE$.apply(given).originalMap()));
    for (String predicate; (predicate = options.remove(PREDICATE + parts.size())) != null; ) {
      parts.add(new JDBCPartition(predicate, parts.size()));
    }
    options.computeIfAbsent("driver", key -> findDriver(options.get("url")));
    return CaseInsensitiveMap$.MODULE$.apply(Source.toScala(options));
  }

  @Override
  public BaseRelation createRelation(
      SQLContext context, scala.collection.immutable.Map<String, String> options) {
    List<Partition> parts = new ArrayList<>();
    BaseRelation relation =
        new JdbcRelationProvider().createRelation(context, complete(options, parts));
    return parts.isEmpty()
        ? relation
        : Members.set(relation, "parts", parts.toArray(Partition[]::new));
  }

  @Override
  public BaseRelation createRelation(
      SQLContext context,
      SaveMode mode,
      scala.collection.immutable.Map<String, String> options,
      Dataset<Row> rows) {
    return new JdbcRelationProvider()
        .createRelation(context, mode, complete(options, new ArrayList<>()), rows);
  }

  @Override
  public boolean supportsDataType(org.apache.spark.sql.types.DataType type) {
    return new JdbcRelationProvider().supportsDataType(type);
  }

  static Fields.Builder findTable(Source source) throws SQLException {
    var options = new JdbcOptionsInWrite(complete(source.optionsV1(), new ArrayList<>()));
    try (Connection connection =
        JdbcDialects.get(options.url()).createConnectionFactory(options).apply(-1)) {
      return new Fields.Builder().put("exists", JdbcUtils.tableExists(connection, options));
    }
  }
}
