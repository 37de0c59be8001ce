"""Settings that reach classic Spark through its JVM or Hadoop act, and surprising answers come with a warning."""

import pytest
from programs import SESSION, output

EPOCH = "print(*spark.sql('SELECT string(timestamp_seconds(0))').first(), spark.conf.get('spark.mine', None))"
OPTIONS = "-Duser.timezone=Asia/Tokyo -Dspark.mine=1 -Xss4m"
IN_TOKYO = ["1970-01-01 09:00:00 1"]


@pytest.mark.nightly
def test_java_options(sandbox):
    in_builder = SESSION.replace("builder", f"builder.config('spark.driver.extraJavaOptions', '{OPTIONS}')")
    option = ["--conf", f"spark.driver.extraJavaOptions={OPTIONS}"]
    for done in sandbox.submit(in_builder, EPOCH), sandbox.submit(SESSION, EPOCH, options=option):
        assert output(done) == IN_TOKYO
        assert done.stderr.count("-Xss4m") == 1
    done = sandbox.submit(
        SESSION, EPOCH, options=["--conf", "spark.sql.session.timeZone=UTC"], JAVA_TOOL_OPTIONS=OPTIONS
    )
    assert output(done) == ["1970-01-01 00:00:00 1"]


@pytest.mark.nightly
def test_submit_arguments(sandbox):
    sandbox.write("lib/extra.py", "VALUE = 7")
    arguments = f"--master local[3] --py-files lib/extra.py --driver-java-options '{OPTIONS}' pyspark-shell"
    program = "\nimport extra\nprint(spark.sparkContext.master, extra.VALUE)"
    done = sandbox.submit(f'import os\nos.environ["PYSPARK_SUBMIT_ARGS"] = "{arguments}"\n', SESSION, EPOCH, program)
    assert output(done) == [*IN_TOKYO, "local[3] 7"]
    assert "Invalid PYSPARK_SUBMIT_ARGS: --cnof" in sandbox.submit(SESSION, PYSPARK_SUBMIT_ARGS="--cnof a=b").stderr


@pytest.mark.nightly
def test_record_delimiter(sandbox):
    program = r"""
        import gzip
        sc = spark.sparkContext
        records = [f"{i}\n{'é' * (i % 5)}x" for i in range(30)]
        for delimiter in "\n\n", "<end>", ";":
            sc._jsc.hadoopConfiguration().set("textinputformat.record.delimiter", delimiter)
            for name, opener in ("a", open), ("a.gz", gzip.open):
                with opener(name, "wb") as file:
                    file.write(delimiter.join(records).encode())
                print(all(sc.textFile(name, n).collect() == records for n in (1, 7, 90)))
        """
    done = sandbox.submit(SESSION, program)
    assert output(done) == ["True"] * 6
    assert "WARN" not in done.stderr


def test_warnings(sandbox):
    program = """
        import glob, shutil
        df = spark.range(3)
        other = df.where("id > 0")
        print(df.join(other, df.id < other.id).count())
        df.coalesce(1).write.parquet("t")
        print(spark.read.parquet("t").cache().count())
        shutil.copy(glob.glob("t/part-*")[0], "t/copy.parquet")
        print(spark.read.parquet("t").count())
        """
    done = sandbox.submit(SESSION, program)
    assert output(done) == ["3", "3", "3"]
    assert "ambiguous" in done.stderr
    assert "refreshByPath" in done.stderr
