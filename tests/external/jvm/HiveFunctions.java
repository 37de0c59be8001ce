import org.apache.spark.sql.SparkSession;

/** CREATE FUNCTION … USING JAR. The second argument is the library's JAR. */
public final class HiveFunctions {
  private HiveFunctions() {}

  public static void main(String[] arguments) {
    SparkSession spark =
        SparkSession.builder()
            .config("spark.sql.warehouse.dir", arguments[0] + "/tables")
            .enableHiveSupport()
            .getOrCreate();
    spark.sparkContext().setLogLevel("ERROR");
    String using = "' USING JAR '" + arguments[1] + "'";
    spark.sql("CREATE TEMPORARY FUNCTION twice AS 'library.Words$Twice" + using);
    spark.sql("CREATE FUNCTION parts AS 'library.Words$Split" + using);
    String hive = "AS 'org.apache.hadoop.hive.ql.udf.generic.GenericUDF";
    spark.sql("CREATE TEMPORARY FUNCTION its_abs " + hive + "Abs'");
    spark.sql("CREATE TEMPORARY FUNCTION its_keys " + hive + "MapKeys'");
    spark.sql("CREATE TEMPORARY FUNCTION its_struct " + hive + "NamedStruct'");
    spark.sql("CREATE TEMPORARY FUNCTION its_add " + hive + "DateAdd'");
    spark.sql("CREATE VIEW listed AS SELECT parts('a-' || id, '-') AS p FROM range(2)");
    for (String query :
        new String[] {
          "SELECT twice('ab') a, twice(21) b, twice(CAST(NULL AS STRING)) c",
          "SELECT sum(twice(id)) a, max(twice('n' || id)) b FROM range(0, 50000, 1, 3)",
          "SELECT * FROM listed ORDER BY p",
          "SELECT its_abs(-1.5D) a, its_keys(map('k', 1)) b, its_struct('x', array(id)) c FROM"
              + " range(1)",
          "SELECT its_add(DATE'2024-02-28', 2) a"
        }) {
      System.out.println(spark.sql(query).schema().toDDL());
      spark.sql(query).show();
    }
    spark.sql("DESCRIBE FUNCTION parts").show(false);
    spark.sql("DROP FUNCTION parts");
    System.out.println(spark.catalog().functionExists("parts"));
  }
}
