package sparkc.connector;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.catalyst.util.CaseInsensitiveMap$;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.connector.catalog.CatalogV2Util;
import org.apache.spark.sql.connector.catalog.SessionConfigSupport;
import org.apache.spark.sql.connector.catalog.SupportsCatalogOptions;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.catalog.TableWritePrivilege;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.errors.QueryExecutionErrors;
import org.apache.spark.sql.execution.datasources.FileFormat;
import org.apache.spark.sql.execution.datasources.v2.FileDataSourceV2;
import org.apache.spark.sql.sources.BaseRelation;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.sources.RelationProvider;
import org.apache.spark.sql.sources.SchemaRelationProvider;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.sparkproject.com.google.gson.JsonParser;
import scala.jdk.javaapi.CollectionConverters;
import sparkc.driver.Session;
import sparkc.shared.Failures;
import sparkc.worker.Fields;

/** A connector's entry point with the options of one read or write. */
final class Source {
  /** They cannot work without their rules in Spark's planner. */
  private static final List<String> OF_PLANNER =
      List.of("hudi", "org.apache.hudi", "org.apache.paimon", "org.apache.carbondata");

  final String name;
  final Session session;
  final Object provider;
  final Map<String, String> options = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  Source(Fields request, Session session) {
    this.session = session;
    List<String> values = request.texts("value");
    int i = 0;
    for (String key : request.texts("option")) {
      options.put(key, values.get(i++));
    }
    if (request.text("name").equals(Catalog.FORMAT)) {
      name = String.join(".", namesIn(options.get(Catalog.IDENTIFIER_OPTION)));
      provider =
          Catalog.of(
              options.remove(Catalog.IDENTIFIER_OPTION), options.remove(Catalog.STAGED_OPTION));
      return;
    }
    name = request.text("name");
    provider = name.equalsIgnoreCase("jdbc") ? new Jdbc() : find(name);
    if (provider instanceof SessionConfigSupport configured) {
      Scope.current()
          .settingsBelow("spark.datasource." + configured.keyPrefix())
          .forEach(options::putIfAbsent);
    }
  }

  /** Of a JSON array. */
  static List<String> namesIn(String json) {
    List<String> names = new ArrayList<>();
    JsonParser.parseString(json).getAsJsonArray().forEach(name -> names.add(name.getAsString()));
    return names;
  }

  /** Null if the record has none. */
  static StructType schemaIn(Fields record) {
    return record.has("schema") ? (StructType) DataType.fromJson(record.text("schema")) : null;
  }

  static RuntimeException analysisError(String condition, Map<String, String> parameters) {
    return Failures.unchecked(new AnalysisException(condition, toScala(parameters)));
  }

  static scala.collection.immutable.Map<String, String> toScala(Map<String, String> map) {
    return scala.collection.immutable.Map.from(CollectionConverters.asScala(map));
  }

  String quotedName() {
    return provider instanceof Catalog named ? named.quoted() : QuotingUtils.quoteIdentifier(name);
  }

  RuntimeException unable(String what) {
    return Failures.unsupported("The data source " + name + " cannot " + what + ".");
  }

  // ---- finding it ----

  private static Object byClass(String name) {
    for (String candidate : List.of(name, name + ".DefaultSource")) {
      try {
        return Services.create(candidate);
      } catch (ClassNotFoundException absent) {
        // the next spelling
      }
    }
    return null;
  }

  static void refusePlanners(String name) {
    if (OF_PLANNER.stream()
        .anyMatch(known -> (name.toLowerCase(Locale.ROOT) + ".").startsWith(known + "."))) {
      throw Failures.unsupported(
          "The data source "
              + name
              + " extends Spark's planner, which sparkc does not use. Use Delta or Iceberg.");
    }
  }

  private static Object find(String name) {
    refusePlanners(name);
    List<Throwable> broken = new ArrayList<>();
    List<DataSourceRegister> named = Services.load(DataSourceRegister.class, broken);
    named.removeIf(each -> !each.shortName().equalsIgnoreCase(name));
    if (named.size() > 1) {
      throw new IllegalArgumentException(
          "Several data sources are named "
              + name
              + ". Use one of these as the format: "
              + named.stream().map(each -> each.getClass().getName()).toList());
    }
    Object found = named.isEmpty() ? byClass(name) : named.get(0);
    if (found == null) {
      throw Failures.unchecked(
          QueryExecutionErrors.dataSourceNotFoundError(
              name, broken.isEmpty() ? null : broken.get(0)));
    }
    refusePlanners(found.getClass().getName());
    if (found instanceof FileFormat || found instanceof FileDataSourceV2) {
      throw Failures.unsupported(
          "The data source "
              + name
              + " is a FileFormat, which is a part of Spark's own scans. Read its files with"
              + " binaryFile, and parse them in a function.");
    }
    if (found instanceof SupportsCatalogOptions) {
      throw Failures.unsupported(
          "The data source "
              + name
              + " takes its tables from a catalog. Name them as catalog.namespace.table.");
    }
    return found;
  }

  // ---- version 2 ----

  CaseInsensitiveStringMap optionsV2() {
    return new CaseInsensitiveStringMap(options);
  }

  /** Null for version 1. The schema may be null, and counts only if the connector takes one. */
  Table table(StructType schema, List<String> partitionBy, Set<TableWritePrivilege> privileges) {
    if (provider instanceof Catalog named) {
      return named.table(privileges, optionsV2());
    }
    if (!(provider instanceof TableProvider tables)) {
      return null;
    }
    CaseInsensitiveStringMap all = optionsV2();
    if (schema == null || !tables.supportsExternalMetadata()) {
      return tables.getTable(
          tables.inferSchema(all), tables.inferPartitioning(all), all.asCaseSensitiveMap());
    }
    Transform[] partitioning =
        partitionBy == null ? tables.inferPartitioning(all) : identities(partitionBy);
    return tables.getTable(schema, partitioning, all.asCaseSensitiveMap());
  }

  static Transform[] identities(List<String> columns) {
    return columns.stream()
        .map(QuotingUtils::quoteIfNeeded)
        .map(Expressions::identity)
        .toArray(Transform[]::new);
  }

  static boolean can(Table table, TableCapability capability) {
    return table != null && table.capabilities().contains(capability);
  }

  static StructType schemaOf(Table table) {
    return CatalogV2Util.v2ColumnsToStructType(table.columns());
  }

  // ---- version 1 ----

  scala.collection.immutable.Map<String, String> optionsV1() {
    return CaseInsensitiveMap$.MODULE$.apply(toScala(options));
  }

  /** Null if it has none. The schema may be null, and counts only if the connector takes one. */
  BaseRelation relation(StructType schema) {
    if (schema != null && provider instanceof SchemaRelationProvider relations) {
      return relations.createRelation(session.sqlContext(), optionsV1(), schema);
    }
    return provider instanceof RelationProvider relations
        ? relations.createRelation(session.sqlContext(), optionsV1())
        : null;
  }
}
