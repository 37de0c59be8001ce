package toy;

import java.util.ArrayList;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SQLContext;
import org.apache.spark.sql.SaveMode;
import org.apache.spark.sql.execution.streaming.Sink;
import org.apache.spark.sql.sources.BaseRelation;
import org.apache.spark.sql.sources.CreatableRelationProvider;
import org.apache.spark.sql.sources.Filter;
import org.apache.spark.sql.sources.InsertableRelation;
import org.apache.spark.sql.sources.PrunedFilteredScan;
import org.apache.spark.sql.sources.RelationProvider;
import org.apache.spark.sql.sources.StreamSinkProvider;
import org.apache.spark.sql.streaming.OutputMode;
import org.apache.spark.sql.types.StructType;
import scala.jdk.javaapi.CollectionConverters;

/** A connector of version 1, which keeps its rows as Parquet files through the session. */
public class DefaultSource
    implements RelationProvider, CreatableRelationProvider, StreamSinkProvider {
  public BaseRelation createRelation(
      SQLContext context, scala.collection.immutable.Map<String, String> options) {
    return new Relation(context, Place.of(CollectionConverters.asJava(options)));
  }

  public BaseRelation createRelation(
      SQLContext context,
      SaveMode mode,
      scala.collection.immutable.Map<String, String> options,
      Dataset<Row> rows) {
    Place place = Place.of(CollectionConverters.asJava(options));
    place.log(
        mode
            + " "
            + place.options().get("__partition_columns")
            + " "
            + context.getConf("toy.owner", "nobody"));
    context.sparkContext().hadoopConfiguration().set("toy.mode", mode.name());
    rows.javaRDD().foreach(row -> place.pass("write " + row.get(0)));
    rows.write().mode(mode).parquet(place.file("data").getPath());
    return new Relation(context, place);
  }

  public Sink createSink(
      SQLContext context,
      scala.collection.immutable.Map<String, String> options,
      scala.collection.immutable.Seq<String> partitionBy,
      OutputMode mode) {
    Place place = Place.of(CollectionConverters.asJava(options));
    return (batch, rows) ->
        place.log(
            mode
                + " "
                + batch
                + " "
                + rows.queryExecution()
                    .toRdd()
                    .toJavaRDD()
                    .map(row -> row.getLong(0))
                    .fold(0L, Long::sum));
  }

  static class Relation extends BaseRelation implements PrunedFilteredScan, InsertableRelation {
    private final SQLContext context;
    private final Place place;

    Relation(SQLContext context, Place place) {
      this.context = context;
      this.place = place;
    }

    private Dataset<Row> rows() {
      return context.read().parquet(place.file("data").getPath());
    }

    public SQLContext sqlContext() {
      return context;
    }

    public StructType schema() {
      return rows().schema();
    }

    /** The option `via` chooses a Dataset's RDD, a shuffle of that, or an RDD without parents. */
    public RDD<Row> buildScan(String[] columns, Filter[] filters) {
      Stream.of(filters).forEach(filter -> place.log(filter.toString()));
      Dataset<Row> rows =
          rows()
              .selectExpr(Stream.concat(Stream.of(columns), Stream.of("0")).toArray(String[]::new));
      JavaSparkContext spark = new JavaSparkContext(context.sparkContext());
      String via = place.options().getOrDefault("via", "dataset");
      if (!via.equals("broadcast")) {
        return via.equals("shuffle") ? rows.javaRDD().repartition(3).rdd() : rows.rdd();
      }
      var all = spark.broadcast(new ArrayList<>(rows.collectAsList()));
      var seen = spark.sc().longAccumulator();
      return spark
          .parallelize(IntStream.range(0, all.value().size()).boxed().toList(), 3)
          .map(
              i -> {
                seen.add(1);
                return all.value().get(i);
              })
          .rdd();
    }

    public void insert(Dataset<Row> rows, boolean overwrites) {
      place.log("insert " + overwrites);
      rows.write().mode(overwrites ? "overwrite" : "append").parquet(place.file("data").getPath());
    }
  }
}
