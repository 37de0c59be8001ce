"""PYSPARK_SUBMIT_ARGS, through which notebooks and plain Python programs pass the options of spark-submit."""

from __future__ import annotations

import os
import shlex
import sys

from . import launch

VARIABLE = "PYSPARK_SUBMIT_ARGS"
SETTINGS = {
    "--master": "spark.master",
    "--name": "spark.app.name",
    "--deploy-mode": "spark.submit.deployMode",
    "--driver-memory": "spark.driver.memory",
    "--driver-java-options": "spark.driver.extraJavaOptions",
    "--executor-memory": "spark.executor.memory",
    "--executor-cores": "spark.executor.cores",
    "--total-executor-cores": "spark.cores.max",
    "--num-executors": "spark.executor.instances",
    "--queue": "spark.yarn.queue",
    "--principal": "spark.kerberos.principal",
    "--keytab": "spark.kerberos.keytab",
    "--packages": "spark.jars.packages",
    "--repositories": "spark.jars.repositories",
    "--exclude-packages": "spark.jars.excludes",
    "--jars": "spark.jars",
    "--files": "spark.files",
    "--py-files": "spark.submit.pyFiles",
    "--archives": "spark.archives",
}
FOR_THE_JVM = ("--driver-class-path", "--driver-library-path", "--driver-cores")
WITHOUT_EFFECT = ("pyspark-shell", "--verbose", "-v")


def _parse(text: str) -> dict[str, str]:
    of_conf, of_flags = {}, {}
    words = iter(shlex.split(text))
    for word in words:
        if word in WITHOUT_EFFECT:
            continue
        flag, has_value, attached = word.partition("=")
        if flag not in (*SETTINGS, *FOR_THE_JVM, "--conf", "-c"):
            raise ValueError(f"{flag} is not supported here; use --conf, or give it to sparkc submit")
        value = attached if has_value else next(words, None)
        if value is None:
            raise ValueError(f"{flag} requires a value")
        if flag in SETTINGS:
            of_flags[SETTINGS[flag]] = value
        elif flag in FOR_THE_JVM:
            print(f"WARN: {flag} in {VARIABLE} is ignored: there is no JVM.", file=sys.stderr)
        elif "=" in value:
            key, _, setting = value.partition("=")
            of_conf[key] = setting
        else:
            raise ValueError(f"{flag} requires KEY=VALUE")
    return of_conf | of_flags


def settings() -> dict[str, str]:
    """Those that `sparkc submit` has not set."""
    try:
        given, launched = _parse(os.environ.get(VARIABLE, "")), launch.settings()
    except ValueError as error:
        raise ValueError(f"Invalid {VARIABLE}: {error}.") from None
    if overridden := [key for key, value in given.items() if launched.get(key, value) != value]:
        print(f"WARN: sparkc submit overrides these of {VARIABLE}: {', '.join(overridden)}.", file=sys.stderr)
    return {key: value for key, value in given.items() if key not in launched}
