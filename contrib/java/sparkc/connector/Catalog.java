package sparkc.connector;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.AnalysisException;
import org.apache.spark.sql.catalyst.analysis.NamespaceAlreadyExistsException;
import org.apache.spark.sql.catalyst.analysis.NoSuchNamespaceException;
import org.apache.spark.sql.catalyst.analysis.NonEmptyNamespaceException;
import org.apache.spark.sql.catalyst.analysis.TimeTravelSpec;
import org.apache.spark.sql.catalyst.util.CharVarcharUtils;
import org.apache.spark.sql.catalyst.util.QuotingUtils;
import org.apache.spark.sql.connector.catalog.CatalogV2Util$;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.catalog.StagingTableCatalog;
import org.apache.spark.sql.connector.catalog.SupportsNamespaces;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableWritePrivilege;
import org.apache.spark.sql.connector.catalog.ViewCatalog;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.apache.spark.util.Utils;
import scala.Option;
import sparkc.shared.Failures;
import sparkc.shared.Loader;
import sparkc.shared.Members;
import sparkc.worker.Fields;

/**
 * A namespace or a table in a catalog's plug-in (roles/driver/tables/hosted/catalog.c).
 *
 * @param name without that of the catalog
 * @param staged the ID of the table that is to take this name; may be null
 */
record Catalog(TableCatalog plugin, String[] name, String staged) {
  static final String FORMAT = "catalog plug-in";
  static final String IDENTIFIER_OPTION = "sparkc.identifier";
  static final String STAGED_OPTION = "sparkc.staged";
  private static final String PACKAGE = "org.apache.spark.sql.connector.catalog.";
  private static final Map<String, StagedTable> STAGED = new ConcurrentHashMap<>();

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
  static Catalog of(String identifier, String staged) {
    List<String> parts = Source.namesIn(identifier);
    String key = "spark.sql.catalog." + parts.get(0);
    Scope scope = Scope.current();
    Definition definition =
        new Definition(parts.get(0), scope.settings().get(key), scope.settingsBelow(key));
    Source.refusePlanners(definition.className);
    Loader classes = (Loader) Thread.currentThread().getContextClassLoader();
    Object plugin = classes.instances.computeIfAbsent(definition, same -> definition.create());
    return new Catalog(
        (TableCatalog) plugin, parts.stream().skip(1).toArray(String[]::new), staged);
  }

  String quoted() {
    return Stream.concat(Stream.of(plugin.name()), Stream.of(name))
        .map(QuotingUtils::quoteIdentifier)
        .collect(Collectors.joining("."));
  }

  private Identifier identifier() {
    return Identifier.of(Arrays.copyOf(name, name.length - 1), name[name.length - 1]);
  }

  private StagedTable stagedTable() {
    StagedTable table = STAGED.get(staged);
    if (table == null) {
      throw new IllegalStateException("The JVM that has staged " + quoted() + " has ended.");
    }
    return table;
  }

  private void refuseTransactions() {
    Class<?> transactional = Members.find(PACKAGE + "TransactionalCatalogPlugin");
    if (transactional != null && transactional.isInstance(plugin)) {
      throw Failures.unsupported(
          "The catalog "
              + plugin.name()
              + " is a TransactionalCatalogPlugin, and sparkc cannot write in its transactions.");
    }
  }

  /** A plug-in may check the privileges. None are needed to read. */
  Table table(Set<TableWritePrivilege> privileges, CaseInsensitiveStringMap options) {
    if (staged != null) {
      return stagedTable();
    }
    String zone = Scope.current().conf().sessionLocalTimeZone();
    var version = TimeTravelSpec.fromOptions(options, "timestampAsOf", "versionAsOf", zone);
    Option<String> asked = Option.empty();
    if (!privileges.isEmpty()) {
      refuseTransactions();
      asked = Option.apply(privileges.stream().map(Enum::name).collect(Collectors.joining(",")));
      if (version.isDefined()) {
        throw Failures.unsupported("A write cannot have versionAsOf or timestampAsOf.");
      }
    }
    return (Table)
        Members.call(
            CatalogV2Util$.MODULE$, "getTable", plugin, identifier(), version, asked, options);
  }

  private SupportsNamespaces namespaces() {
    if (plugin instanceof SupportsNamespaces namespaces) {
      return namespaces;
    }
    throw Failures.unsupported("The catalog " + plugin.name() + " has no namespaces.");
  }

  private boolean exists() {
    boolean isTable = plugin.tableExists(identifier());
    if (!isTable && plugin instanceof ViewCatalog views && views.viewExists(identifier())) {
      throw Failures.unsupported(
          quoted() + " is a view, and sparkc cannot use those of a ViewCatalog.");
    }
    return isTable;
  }

  /** Calls createTable, or a method that stages one. Their form is that of the release. */
  private Object define(String method, Fields request) {
    refuseTransactions();
    StructType schema = CharVarcharUtils.getRawSchema(Source.schemaIn(request));
    boolean isNullable = request.number("has query") != 0 && plugin.useNullableQuerySchema();
    Column[] columns =
        Stream.of((isNullable ? schema.asNullable() : schema).fields())
            .map(Catalog::column)
            .toArray(Column[]::new);
    Transform[] partitions = Source.identities(request.texts("partition by"));
    Map<String, String> properties = Scope.pairsIn(request);
    properties.putIfAbsent(TableCatalog.PROP_OWNER, Utils.getCurrentUserName());
    Class<?> builder = Members.find(PACKAGE + "TableInfo$Builder");
    if (builder == null) {
      return Members.call(plugin, method, identifier(), columns, partitions, properties);
    }
    Object info = Members.create(builder);
    Members.call(info, "withColumns", (Object) columns);
    Members.call(info, "withPartitions", (Object) partitions);
    Members.call(info, "withProperties", properties);
    return Members.call(plugin, method, identifier(), Members.call(info, "build"));
  }

  private static Column column(StructField field) {
    String comment = field.getComment().getOrElse(() -> null);
    return Column.create(
        field.name(), field.dataType(), field.nullable(), comment, field.metadata().json());
  }

  /** The engine aborts it after a failure, but must not while it may still commit. */
  private void commitStaged() {
    StagedTable table = stagedTable();
    STAGED.remove(staged);
    try {
      table.commitStagedChanges();
    } catch (Throwable error) { // whatever the connector throws
      STAGED.put(staged, table);
      throw error;
    }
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
      case "defaultNamespace" ->
          Stream.of(plugin.defaultNamespace()).forEach(part -> reply.put("name", part));
      case "tableExists" ->
          reply.put("stages", plugin instanceof StagingTableCatalog).put("exists", exists());
      case "invalidateTable" -> plugin.invalidateTable(identifier());
      case "createTable" -> define(method, request);
      case "stageCreate", "stageReplace", "stageCreateOrReplace" -> {
        String id = UUID.randomUUID().toString();
        STAGED.put(id, (StagedTable) define(method, request));
        reply.put("staged", id);
      }
      case "commitStagedChanges" -> commitStaged();
      case "abortStagedChanges" -> {
        StagedTable table = STAGED.remove(staged);
        if (table != null) {
          table.abortStagedChanges();
        }
      }
      case "dropTable" -> plugin.dropTable(identifier());
      case "purgeTable" -> plugin.purgeTable(identifier());
      case "renameTable" ->
          plugin.renameTable(identifier(), of(request.text("target"), null).identifier());
      default -> throw new IllegalArgumentException("Unknown method: " + method);
    }
  }

  /** IF EXISTS and its kin depend on the errors that are flags here. */
  static Fields.Builder answer(Fields request) throws AnalysisException {
    Fields.Builder reply = new Fields.Builder();
    try {
      of(request.text("identifier"), request.text("staged"))
          .run(request.text("method"), request, reply);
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
