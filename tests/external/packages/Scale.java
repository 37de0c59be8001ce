import org.apache.spark.sql.api.java.UDF1;

public final class Scale implements UDF1<Integer, Integer> {
  @Override
  public Integer call(Integer value) {
    return value * Factor.get();
  }
}
