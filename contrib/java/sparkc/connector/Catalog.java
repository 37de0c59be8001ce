package sparkc.connector;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.catalyst.analysis.NamespaceAlreadyExistsException;
import org.apache.spark.sql.catalyst.analysis.NoSuchNamespaceException;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.catalyst.analysis.NonEmptyNamespaceException;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.SupportsNamespaces;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableWritePrivilege;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import sparkc.shared.Failures;
import sparkc.shared.Loader;
import sparkc.worker.Fields;

/**
 * A namespace or a table in a catalog's plug-in (roles/driver/tables/hosted/catalog.c).
 *
 * @param name without that of the catalog
 */
record Catalog(TableCatalog plugin, String[] name) {
  static final String FORMAT = "catalog plug-in";
  static final String IDENTIFIER_OPTION = "sparkc.identifier";

  private record Definition(String name, String className, Map<String, String> options) {
    TableCatalog create() {
      Map<String, String> all = new HashMap<>(options);
      if (className.endsWith(".JDBCTableCatalog")) {
        all.computeIfAbsent("driver", key -> Jdbc.findDriver(all.get("url")));
      }
      try {
        if (!(Services.create(className) instanceof TableCatalog plugin)) {
          throw Failures.unsupported("The class " + className + " is not a TableCatalog.");
        }
        plugin.initialize(name, new CaseInsensitiveStringMap(all));
        return plugin;
      } catch (ClassNotFoundException error) {
        throw Failures.unchecked(error);
      }
    }
  }

  /** A session initializes a plug-in once for the same settings. */
  static Catalog of(String identifier) {
    List<String> parts = Source.namesIn(identifier);
    String key = "spark.sql.catalog." + parts.get(0);
    Scope scope = Scope.current();
    Definition definition =
        new Definition(parts.get(0), scope.settings().get(key), scope.settingsBelow(key));
    Source.refusePlanners(definition.className);
    Loader classes = (Loader) Thread.currentThread().getContextClassLoader();
    Object plugin = classes.instances.computeIfAbsent(definition, same -> definition.create());
    return new Catalog((TableCatalog) plugin, parts.stream().skip(1).toArray(String[]::new));
  }

  private Identifier identifier() {
    return Identifier.of(Arrays.copyOf(name, name.length - 1), name[name.length - 1]);
  }

  /** A plug-in may check the privileges. None are needed to read. */
  Table table(Set<TableWritePrivilege> privileges) {
    try {
      return privileges.isEmpty()
          ? plugin.loadTable(identifier())
          : plugin.loadTable(identifier(), privileges);
    } catch (NoSuchTableException error) {
      throw Failures.unchecked(error);
    }
  }

  private SupportsNamespaces namespaces() {
    if (plugin instanceof SupportsNamespaces namespaces) {
      return namespaces;
    }
    throw Failures.unsupported("The catalog " + plugin.name() + " has no namespaces.");
  }

  private static Column column(StructField field) {
    String comment = field.getComment().getOrElse(() -> null);
    return Column.create(
        field.name(), field.dataType(), field.nullable(), comment, field.metadata().json());
  }

  @SuppressWarnings("deprecation") // Spark 4.0 has no newer form
  private void createTable(Fields request) throws AnalysisException {
    plugin.createTable(
        identifier(),
        Stream.of(CharVarcharUtils.getRawSchema(Source.schemaIn(request)).fields())
            .map(Catalog::column)
            .toArray(Column[]::new),
        Source.identities(request.texts("partition by")),
        Scope.pairsIn(request));
  }

  private void run(String method, Fields request, Fields.Builder reply) throws AnalysisException {
    switch (method) {
      case "listNamespaces" ->
          Stream.of(
                  name.length == 0
                      ? namespaces().listNamespaces()
                      : namespaces().listNamespaces(name))
              .forEach(parts -> reply.put("name", parts[parts.length - 1]));
      case "loadNamespace" -> {
        if (name.length > 0 && plugin instanceof SupportsNamespaces) {
          namespaces()
              .loadNamespaceMetadata(name)
              .forEach(
                  (key, value) -> reply.put("option", key).put("value", String.valueOf(value)));
        }
      }
      case "createNamespace" -> {
        if (namespaces().namespaceExists(name)) {
          throw new NamespaceAlreadyExistsException(name);
        }
        namespaces().createNamespace(name, Scope.pairsIn(request));
      }
      case "dropNamespace", "dropNamespaceCascade" -> {
        if (!namespaces().namespaceExists(name)) {
          throw new NoSuchNamespaceException(name);
        }
        namespaces().dropNamespace(name, method.endsWith("Cascade"));
      }
      case "listTables" ->
          Stream.of(plugin.listTables(name)).forEach(table -> reply.put("name", table.name()));
      case "tableExists" -> reply.put("exists", plugin.tableExists(identifier()));
      case "createTable" -> createTable(request);
      case "dropTable" -> plugin.dropTable(identifier());
      case "purgeTable" -> plugin.purgeTable(identifier());
      case "renameTable" ->
          plugin.renameTable(identifier(), of(request.text("target")).identifier());
      default -> throw new IllegalArgumentException("Unknown method: " + method);
    }
  }

  /** IF EXISTS and its kin depend on the errors that are flags here. */
  static Fields.Builder answer(Fields request) throws AnalysisException {
    Fields.Builder reply = new Fields.Builder();
    try {
      of(request.text("identifier")).run(request.text("method"), request, reply);
    } catch (NoSuchNamespaceException error) {
      reply.put("no namespace", !request.text("method").equals("tableExists"));
    } catch (NamespaceAlreadyExistsException error) {
      reply.put("namespace exists", true);
    } catch (NonEmptyNamespaceException error) {
      reply.put("not empty", true);
    }
    return reply;
  }
}
