package io.unitycatalog.spark;

import java.util.Set;
import org.apache.spark.sql.catalyst.analysis.NoSuchTableException;
import org.apache.spark.sql.connector.catalog.DelegatingCatalogExtension;
import org.apache.spark.sql.connector.catalog.Identifier;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCatalogCapability;
import org.apache.spark.sql.delta.catalog.DeltaCatalog;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/**
 * Stands in for Unity Catalog's connector. Delta has its own client for managed tables, and uses it
 * in a catalog of this class, whose delegate is in this package.
 */
public class UCSingleCatalog extends DeltaCatalog {
  @Override
  public void initialize(String name, CaseInsensitiveStringMap options) {
    setDelegateCatalog(new Empty(name));
    super.initialize(name, options);
  }

  /** Whatever Delta does not ask the server for is missing. */
  static class Empty extends DelegatingCatalogExtension {
    private final String name;

    Empty(String name) {
      this.name = name;
    }

    @Override
    public String name() {
      return name;
    }

    @Override
    public String[] defaultNamespace() {
      return new String[0];
    }

    @Override
    public Set<TableCatalogCapability> capabilities() {
      return Set.of();
    }

    @Override
    public Table loadTable(Identifier table) throws NoSuchTableException {
      throw new NoSuchTableException(table);
    }

    @Override
    public boolean tableExists(Identifier table) {
      return false;
    }

    @Override
    public void invalidateTable(Identifier table) {}
  }
}
