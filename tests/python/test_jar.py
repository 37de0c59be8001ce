"""One short Java application. `make interop ONLY=jvm` has the rest, and compares it with Spark."""

import sys

from server import BUILD, ROOT, SPARKC, WAIT_S
from support.harness import cache_directory

sys.path.insert(0, str(ROOT / "tests/external"))
import jvm_programs

SOURCE = """
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.sql.*;

public class Labels {
    public static void main(String[] args) {
        SparkSession spark = SparkSession.builder().getOrCreate();
        String prefix = args[0];
        var labels = spark.range(5000).map((MapFunction<Long, String>) n -> prefix + n % 3, Encoders.STRING());
        System.out.println(labels.groupBy("value").count().orderBy("value").collectAsList());
        int rows = 0;
        for (var ids = spark.range(5000).toLocalIterator(); ids.hasNext(); ids.next()) rows++;
        try {
            spark.range(5000).collectAsList();
        } catch (Exception e) {
            System.out.println(rows + " " + e.getMessage().contains("spark.driver.maxResultSize"));
        }
        var seen = spark.sparkContext().longAccumulator();
        var counts = labels.javaRDD().mapToPair(label -> { seen.add(1); return new scala.Tuple2<>(label, 1); });
        System.out.println(counts.reduceByKey(Integer::sum).sortByKey().values().collect() + " " + seen.sum());
        String url = "jdbc:derby:memory:db;create=true";
        spark.range(100).write().jdbc(url, "t", new java.util.Properties());
        System.out.println(spark.read().jdbc(url, "t", new java.util.Properties()).where("id > 97").collectAsList());
        spark.stop();
    }
}
"""


def test_a_jar_runs_its_main_class_a_function_an_rdd_and_a_connector(sandbox):
    jar = jvm_programs.build(sandbox.directory / "labels.jar", [sandbox.write("Labels.java", SOURCE)])
    variables = {"XDG_CACHE_HOME": str(cache_directory(BUILD)), "JAVA_TOOL_OPTIONS": "-XX:TieredStopAtLevel=1"}
    options = "--conf", "spark.driver.maxResultSize=20k", "--class", "Labels"
    done = sandbox.run(SPARKC, "submit", *options, jar, "a long label ", timeout=3 * WAIT_S, **variables)
    assert done.returncode == 0, done.stderr
    labels = "[[a long label 0,1667], [a long label 1,1667], [a long label 2,1666]]"
    assert done.stdout.splitlines() == [labels, "5000 true", "[1667, 1667, 1666] 5000", "[[98], [99]]"]
