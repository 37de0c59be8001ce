package toy;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.connector.catalog.CatalogV2Util;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.StagedTable;
import org.apache.spark.sql.connector.catalog.StagingTableCatalog;
import org.apache.spark.sql.connector.catalog.SupportsCatalogOptions;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalog;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.connector.catalog.TableContext;
import org.apache.spark.sql.connector.catalog.TableInfo;
import org.apache.spark.sql.connector.catalog.TransactionalCatalogPlugin;
import org.apache.spark.sql.connector.catalog.transactions.Transaction;
import org.apache.spark.sql.connector.catalog.transactions.TransactionInfo;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/** A catalog with every Ledger. One whose name has "new" exists only once it has been created. */
public class Ledgers implements TableCatalog {
  private final Set<String> created = new HashSet<>();
  private String name;
  private String file;

  public static class Staging extends Ledgers implements StagingTableCatalog {
    public StagedTable stageCreate(Identifier table, TableInfo info) {
      return define("stageCreate", table, info);
    }

    public StagedTable stageReplace(Identifier table, TableInfo info) {
      return define("stageReplace", table, info);
    }

    public StagedTable stageCreateOrReplace(Identifier table, TableInfo info) {
      return define("stageCreateOrReplace", table, info);
    }
  }

  public static class Transactional extends Ledgers implements TransactionalCatalogPlugin {
    public Transaction beginTransaction(TransactionInfo info) {
      throw new UnsupportedOperationException();
    }
  }

  public static class Finder extends Ledger.Provider implements SupportsCatalogOptions {
    public Identifier extractIdentifier(CaseInsensitiveStringMap options) {
      return Identifier.of(new String[] {"n"}, "plain");
    }
  }

  public void initialize(String name, CaseInsensitiveStringMap options) {
    this.name = name;
    file = options.get("log");
  }

  public String name() {
    return name;
  }

  public String[] defaultNamespace() {
    return new String[] {"n"};
  }

  public Identifier[] listTables(String[] namespace) {
    return new Identifier[0];
  }

  private Ledger logged(Identifier table, String line) {
    Ledger ledger = new Ledger(table.name(), file);
    ledger.log(line);
    return ledger;
  }

  public Table loadTable(Identifier table) throws NoSuchTableException {
    Ledger ledger = new Ledger(table.name(), file);
    if (table.namespace().length != 1 || (ledger.has("new") && !created.contains(table.name()))) {
      throw new NoSuchTableException(table);
    }
    return ledger;
  }

  public Table loadTable(Identifier table, String version) {
    return logged(table, "version " + version);
  }

  public Table loadTable(Identifier table, long micros) {
    return logged(table, "timestamp " + micros);
  }

  public Set<String> tableStateOptionKeys() {
    return Set.of("branch");
  }

  public Table loadTable(Identifier table, TableContext context, CaseInsensitiveStringMap options)
      throws NoSuchTableException {
    if (!options.isEmpty()) {
      logged(table, "state " + new TreeMap<>(options) + new TreeSet<>(context.writePrivileges()));
    }
    return TableCatalog.super.loadTable(table, context, options);
  }

  public void invalidateTable(Identifier table) {
    if (table.name().equals("cached")) {
      logged(table, "invalidate");
    }
  }

  StagedTable define(String method, Identifier table, TableInfo info) {
    String columns = CatalogV2Util.v2ColumnsToStructType(info.columns()).toDDL();
    String keys = Arrays.toString(info.partitions());
    Ledger made = logged(table, method + " " + columns + keys + new TreeMap<>(info.properties()));
    return new Ledger.Staged(made, made.name(), made.columns(), made.capabilities());
  }

  public Table createTable(Identifier table, TableInfo info) {
    created.add(table.name());
    define("create", table, info);
    return new Ledger(table.name(), file);
  }

  public Table alterTable(Identifier table, TableChange... changes) {
    return logged(table, "alter");
  }

  public boolean dropTable(Identifier table) {
    logged(table, "drop");
    return created.remove(table.name());
  }

  public void renameTable(Identifier from, Identifier to) {
    logged(from, "rename");
  }
}
