package sparkc.connector;

import java.util.Set;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.sources.BaseRelation;
import org.apache.spark.sql.sources.SchemaRelationProvider;
import org.apache.spark.sql.types.StructType;
import sparkc.shared.Failures;
import sparkc.worker.Fields;

/** What a load has opened: a table of version 2, or else a relation of version 1. */
record Instance(Source source, SupportsRead table, BaseRelation relation, StructType schema) {
  /** `known` is the schema that it had when it was first opened; null: that is now. */
  static Instance open(Source source, Fields how, StructType known) {
    StructType declared = Source.schemaIn(how);
    boolean isStream = how.number("stream") != 0;
    Instance opened = open(source, declared, known, isStream);
    boolean takesSchema =
        opened.table != null
            ? source.provider instanceof TableProvider tables && tables.supportsExternalMetadata()
            : source.provider instanceof SchemaRelationProvider;
    // The catalog stores the columns of a table, whether or not the user has declared them.
    if (declared != null
        && !takesSchema
        && how.number("named") == 0
        && !Conversion.isSame(declared, opened.schema)) {
      throw Failures.unsupported(
          source.name
              + " does not support user-specified schemas. Its own is "
              + opened.schema.toDDL()
              + ".");
    }
    return opened;
  }

  private static Instance open(
      Source source, StructType declared, StructType known, boolean isStream) {
    Table table = source.table(declared == null ? known : declared, null, Set.of());
    if (table instanceof SupportsRead readable
        && Source.can(
            table, isStream ? TableCapability.MICRO_BATCH_READ : TableCapability.BATCH_READ)) {
      return new Instance(source, readable, null, Source.schemaOf(table));
    }
    if (isStream) {
      throw source.unable("be read as a stream, which requires a MicroBatchStream");
    }
    BaseRelation relation = source.relation(declared);
    if (relation == null) {
      throw source.unable(
          source.provider instanceof SchemaRelationProvider
              ? "be read without a schema"
              : "be read");
    }
    return new Instance(source, null, relation, relation.schema());
  }
}
