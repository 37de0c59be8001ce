import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.sum;

import java.io.Serializable;
import java.util.List;
import org.apache.spark.api.java.function.FilterFunction;
import org.apache.spark.api.java.function.FlatMapFunction;
import org.apache.spark.api.java.function.ForeachFunction;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.api.java.function.MapGroupsFunction;
import org.apache.spark.api.java.function.ReduceFunction;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoder;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.KeyValueGroupedDataset;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.expressions.Aggregator;

/** Java's typed operations, on beans. */
public final class Beans {
  private Beans() {}

  public enum Size {
    SMALL,
    LARGE
  }

  public static final class Order implements Serializable {
    private static final long serialVersionUID = 1;
    private long amount;
    private Size size;

    @SuppressWarnings("serial")
    private List<String> notes;

    public long getAmount() {
      return amount;
    }

    public void setAmount(long amount) {
      this.amount = amount;
    }

    public Size getSize() {
      return size;
    }

    public void setSize(Size size) {
      this.size = size;
    }

    public List<String> getNotes() {
      return notes;
    }

    public void setNotes(List<String> notes) {
      this.notes = notes;
    }
  }

  public static final class Revenue extends Aggregator<Order, Long, Double> {
    private static final long serialVersionUID = 1;

    @Override
    public Long zero() {
      return 0L;
    }

    @Override
    public Long reduce(Long total, Order order) {
      return total + order.getAmount();
    }

    @Override
    public Long merge(Long x, Long y) {
      return x + y;
    }

    @Override
    public Double finish(Long total) {
      return total / 100.0;
    }

    @Override
    public Encoder<Long> bufferEncoder() {
      return Encoders.LONG();
    }

    @Override
    public Encoder<Double> outputEncoder() {
      return Encoders.DOUBLE();
    }
  }

  private static Order order(long number) {
    Order order = new Order();
    order.setAmount(number);
    order.setSize(number % 4 == 0 ? Size.LARGE : Size.SMALL);
    order.setNotes(List.of("n" + number % 2, "all"));
    return order;
  }

  public static void main(String[] arguments) {
    SparkSession spark = SparkSession.builder().getOrCreate();
    spark.sparkContext().setLogLevel("ERROR");
    Encoder<Order> encoder = Encoders.bean(Order.class);
    spark
        .range(0, 40000, 1, 3)
        .map((MapFunction<Long, Order>) Beans::order, encoder)
        .write()
        .json(arguments[0] + "/orders");
    Dataset<Order> orders = spark.read().json(arguments[0] + "/orders").as(encoder);
    orders.filter((FilterFunction<Order>) o -> o.getSize() == Size.LARGE).agg(sum("amount")).show();
    orders
        .flatMap((FlatMapFunction<Order, String>) o -> o.getNotes().iterator(), Encoders.STRING())
        .groupBy("value")
        .count()
        .orderBy("value")
        .show();
    KeyValueGroupedDataset<String, Order> bySize =
        orders.groupByKey((MapFunction<Order, String>) o -> o.getSize().name(), Encoders.STRING());
    bySize.agg(new Revenue().toColumn().name("revenue")).orderBy(col("key")).show();
    MapGroupsFunction<String, Order, String> first = (key, all) -> key + all.next().getSize();
    bySize.mapGroups(first, Encoders.STRING()).orderBy("value").show();
    ReduceFunction<Order> larger = (x, y) -> x.getAmount() > y.getAmount() ? x : y;
    System.out.println(orders.reduce(larger).getNotes());
    orders.foreach((ForeachFunction<Order>) o -> o.getNotes().get(1).length());
    spark
        .createDataset(List.of(order(1)), encoder)
        .map((MapFunction<Order, Order>) o -> o, encoder)
        .show();
  }
}
