"""Every SQL setting of Spark and of Delta Lake acts, has no meaning here, or is classified in protections.def."""

import sys
from pathlib import Path

import check_delta
import real_spark
import servers

sys.path.append(str(servers.ROOT / "docs"))
import generate

CLASSES = ["internal.SQLConf$", "internal.StaticSQLConf$", "hive.HiveUtils$"]


def check(prefix, classes, settings):
    jvm = real_spark.start(Path.cwd(), settings)._jvm
    for name in classes:
        jvm.org.apache.spark.util.Utils.classForName(f"org.apache.spark.sql.{name}", True, False)
    entries = getattr(getattr(jvm.org.apache.spark.internal.config, "ConfigEntry$"), "MODULE$").knownConfigs()
    names = [name for name in entries.keySet().toArray() if name.startswith(prefix)]
    assert len(names) > 300, len(names)
    assert not (missing := generate.unclassified(names)), missing
    print(f"ok all {len(names)} settings of {prefix}* are classified", flush=True)


if __name__ == "__main__":
    if sys.argv[1:] == ["spark"]:
        check("spark.sql.", CLASSES, {})
    elif sys.argv[1:] == ["delta"]:
        class_path = {"spark.driver.extraClassPath": servers.delta_class_path()}
        check("spark.databricks.", ["delta.sources.DeltaSQLConf$"], class_path)
    else:
        check_delta.run([sys.executable, __file__, "spark"])
        check_delta.run([sys.executable, __file__, "delta"], PYTHONPATH=str(servers.delta_pyspark()))
