import com.fasterxml.jackson.annotation.*;
import com.fasterxml.jackson.databind.*;
import com.sun.net.httpserver.*;
import java.net.*;
import java.util.*;
import org.apache.iceberg.catalog.*;
import org.apache.iceberg.jdbc.JdbcCatalog;
import org.apache.iceberg.rest.*;
import org.apache.iceberg.rest.requests.*;

/** Iceberg's own request parsers and CatalogHandlers, on loopback. Arguments: PORT WAREHOUSE. */
public class RestCatalogServer {
  static final ObjectMapper JSON = new ObjectMapper();
  static final JdbcCatalog CATALOG = new JdbcCatalog();

  static <T extends RESTRequest> T body(HttpExchange x, Class<T> type) throws Exception {
    T request = JSON.readValue(x.getRequestBody(), type);
    request.validate();
    return request;
  }

  static Object route(HttpExchange x) throws Exception {
    String[] p = x.getRequestURI().getPath().substring("/v1/".length()).split("/");
    String query = String.valueOf(x.getRequestURI().getQuery());
    Namespace ns =
        p.length > 1
            ? Namespace.of(p[1].split("\037"))
            : query.contains("parent=")
                ? Namespace.of(query.split("parent=")[1].split("\037"))
                : Namespace.empty();
    TableIdentifier id = p.length > 3 ? TableIdentifier.of(ns, p[3]) : null;
    switch (x.getRequestMethod() + " " + p[p.length > 2 ? 2 : 0] + p.length) {
      case "GET config1":
        return Map.of(
            "defaults", Map.of("view-endpoints-supported", "true"), "overrides", Map.of());
      case "GET namespaces1":
        return CatalogHandlers.listNamespaces(CATALOG, ns);
      case "POST namespaces1":
        return CatalogHandlers.createNamespace(CATALOG, body(x, CreateNamespaceRequest.class));
      case "GET namespaces2":
        return CatalogHandlers.loadNamespace(CATALOG, ns);
      case "DELETE namespaces2":
        CatalogHandlers.dropNamespace(CATALOG, ns);
        return null;
      case "POST tables2":
        CatalogHandlers.renameTable(CATALOG, body(x, RenameTableRequest.class));
        return null;
      case "POST properties3":
        return CatalogHandlers.updateNamespaceProperties(
            CATALOG, ns, body(x, UpdateNamespacePropertiesRequest.class));
      case "GET tables3":
        return CatalogHandlers.listTables(CATALOG, ns);
      case "POST tables3":
        CreateTableRequest r = body(x, CreateTableRequest.class);
        return r.stageCreate()
            ? CatalogHandlers.stageTableCreate(CATALOG, ns, r)
            : CatalogHandlers.createTable(CATALOG, ns, r);
      case "GET tables4":
        return CatalogHandlers.loadTable(CATALOG, id, RESTCatalogProperties.SnapshotMode.ALL);
      case "POST tables4":
        return CatalogHandlers.updateTable(CATALOG, id, body(x, UpdateTableRequest.class));
      case "DELETE tables4":
        CatalogHandlers.dropTable(CATALOG, id);
        return null;
      case "POST register3":
        return CatalogHandlers.registerTable(CATALOG, ns, body(x, RegisterTableRequest.class));
      case "GET views3":
        return CatalogHandlers.listViews(CATALOG, ns);
      case "POST views3":
        return CatalogHandlers.createView(CATALOG, ns, body(x, CreateViewRequest.class));
      case "GET views4":
        return CatalogHandlers.loadView(CATALOG, id);
      case "POST views4":
        return CatalogHandlers.updateView(CATALOG, id, body(x, UpdateTableRequest.class));
      case "DELETE views4":
        CatalogHandlers.dropView(CATALOG, id);
        return null;
      case "POST views2":
        CatalogHandlers.renameView(CATALOG, body(x, RenameTableRequest.class));
        return null;
      default:
        throw new IllegalArgumentException("no such route");
    }
  }

  public static void main(String[] a) throws Exception {
    JSON.setVisibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY);
    JSON.configure(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, false);
    JSON.setPropertyNamingStrategy(PropertyNamingStrategies.KEBAB_CASE);
    RESTSerializers.registerAll(JSON);
    CATALOG.setConf(new org.apache.hadoop.conf.Configuration());
    CATALOG.initialize(
        "c",
        Map.of(
            "uri",
            "jdbc:h2:mem:c;DB_CLOSE_DELAY=-1;DATABASE_TO_LOWER=TRUE",
            "warehouse",
            a[1],
            "jdbc.schema-version",
            "V1",
            "clients",
            "1"));
    HttpServer server =
        HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(a[0])), 64);
    server.createContext(
        "/",
        x -> {
          int status = 200;
          Object reply;
          try {
            reply = route(x);
          } catch (Exception e) {
            String type = e.getClass().getSimpleName();
            status =
                type.startsWith("NoSuch")
                    ? 404
                    : type.matches("(AlreadyExists|CommitFailed|NamespaceNotEmpty).*")
                        ? 409
                        : type.matches("(IllegalArgument|Validation).*") ? 400 : 500;
            reply =
                Map.of(
                    "error",
                    Map.of(
                        "code", status, "type", type, "message", String.valueOf(e.getMessage())));
          }
          byte[] bytes = JSON.writeValueAsBytes(reply);
          x.sendResponseHeaders(reply == null ? 204 : status, reply == null ? -1 : bytes.length);
          if (reply != null) x.getResponseBody().write(bytes);
          x.close();
        });
    server.start();
  }
}
